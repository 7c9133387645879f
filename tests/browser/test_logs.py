"""Logs of any program: dropped on the page, graded, explained and replayed."""

import base64
import io
import re
import urllib.request
import zipfile
from collections.abc import Callable, Mapping
from pathlib import Path

import pytest
from playwright.sync_api import Browser, Page, expect
from tests.browser.diagnostics import serving
from tests.browser.workbench import action, expect_text, selected, visit
from tests.cli.test_grade_program import BROKEN
from tests.grading.submissions.programs.conftest import NEEDS_MAKE
from tests.waiting import PATIENCE

from ringscope.checking.course.debug_log import DebugLog
from ringscope.checking.course.official import TESTS
from ringscope.simulation.scenario import load_scenario, shipped
from shortcuts import run

from .test_access import serious, serious_in_both_themes, tab_to

OpenPage = Callable[..., Page]
RunAt = Callable[..., str]
#: Logs by the names of their files.
Logs = Mapping[str, str]

DROP = """files => {
    const transfer = new DataTransfer();
    for (const [name, content] of files) {
        const bytes = Uint8Array.from(atob(content), c => c.charCodeAt(0));
        transfer.items.add(new File([bytes], name));
    }
    for (const kind of ["dragover", "drop"])
        document.body.dispatchEvent(
            new DragEvent(kind, { dataTransfer: transfer, bubbles: true, cancelable: true }));
}"""


def drop(page: Page, files: Mapping[str, str | bytes]) -> None:
    """Drop files on the page."""
    content = {n: c.encode() if isinstance(c, str) else c for n, c in files.items()}
    page.evaluate(DROP, [[n, base64.b64encode(c).decode()] for n, c in content.items()])


def begin_new_class(page: Page) -> None:
    """Answer the form's question, which it has if another test has uploaded the same students."""
    for choice in page.get_by_label("Begin a new class").all():
        choice.check()


def confirm(page: Page) -> None:
    """Confirm the settings of a dropped class."""
    button = page.get_by_role("dialog").get_by_role("button", name="Grade", exact=True)
    button.wait_for()
    begin_new_class(page)
    button.click()


def without(log: str, *words: str) -> str:
    """Return the log without the lines that contain all words."""
    kept = (line for line in log.split("\n") if not all(word in line for word in words))
    return "\n".join(kept)


def zipped(submissions: Mapping[str, Logs]) -> bytes:
    content = io.BytesIO()
    with zipfile.ZipFile(content, "w", zipfile.ZIP_DEFLATED) as archive:
        for name, logs in submissions.items():
            for file, text in logs.items():
                archive.writestr(f"class/{name}/{file}", text)
    return content.getvalue()


@pytest.fixture(scope="module")
def perfect() -> Logs:
    """Logs with full marks: Ringscope's runs of the second assignment's scenarios."""
    logs = {}
    for name in TESTS["mp2"]:
        log = DebugLog(store=True)
        run(load_scenario(shipped()[name]), observers=[log], trace=False)
        logs[f"{name}.log"] = log.text()
    return logs


@pytest.fixture(scope="module")
def student(perfect: Logs) -> Logs:
    """Logs with 74 points: the fourth read never fails, and unknown keys are not rejected."""
    return {
        **perfect,
        "read.log": without(perfect["read.log"], "[235] coordinator: read fail"),
        "delete.log": without(perfect["delete.log"], "delete fail", "invalidKey"),
        "update.log": without(perfect["update.log"], "update fail", "invalidKey"),
    }


@pytest.fixture(scope="module")
def graded(address: str, perfect: Logs, student: Logs) -> str:
    """Address of a graded class with three submissions."""
    content = zipped({"ada": perfect, "bob": student, "eve": {"notes.log": "nothing"}})
    head = '--x\r\nContent-Disposition: form-data; name="log"; filename="class.zip"\r\n\r\n'
    request = urllib.request.Request(
        f"{address}/api/grade-log",
        head.encode() + content + b"\r\n--x--\r\n",
        {"Content-Type": "multipart/form-data; boundary=x"},
    )
    with urllib.request.urlopen(request, timeout=PATIENCE) as answer:
        return str(answer.headers["Location"]).replace("/api/grade-log/", "/grade/")


def test_a_dropped_log_explains_lost_points_within_two_clicks(
    open_page: OpenPage, student: Logs
) -> None:
    page = open_page("/")
    drop(page, student)
    expect(page).to_have_url(re.compile(r"/grade/\w+"))
    expect(page.get_by_role("tab", name="Official")).to_contain_text("74 / 90")

    # Without a click: what to fix, and explanations of all 16 lost points.
    causes = page.get_by_role("region", name="What to fix")
    expect(causes.get_by_role("listitem").first).to_contain_text(
        "Too few replicas answer: 7 points"
    )
    expect(causes).to_contain_text(
        "Coordinators do not log a failure when replies are missing: 9 points"
    )
    lost = page.locator("li.failed", has=page.locator("[data-check]"))
    expect(lost).to_have_count(3)
    texts = "".join(lost.all_inner_texts())
    assert [int(points) for points in re.findall(r"\b0\s*/ (\d+)", texts)] == [4, 9, 3]
    read = page.locator("li", has=page.locator('[data-check="read.3.1"]'))
    expect(read).to_contain_text("Two replicas are down, so the read must fail")
    expect(read).to_contain_text("1 read fail line about key")
    expect(read).to_contain_text("logged no result in time")

    # One click: the log around the line.
    number = read.get_by_role("button", name=re.compile("^Line ")).first
    line = int(number.inner_text())
    number.click()
    around = page.get_by_role("region", name=f"Log around line {line}")
    expect(around).to_contain_text(f"{line} ")
    expect(around).to_contain_text("READ OPERATION KEY")

    # If a request for more lines fails, the same button tries again.
    viewer = page.locator(".viewer")
    page.route(re.compile(r"/lines\?"), lambda route: route.abort(), times=1)
    viewer.get_by_role("button", name="Earlier").click()
    expect(viewer.get_by_role("alert")).to_be_visible()
    viewer.get_by_role("button", name="Earlier").click()
    expect(around.locator(".number").first).to_have_text(str(line - 112))
    expect(viewer.get_by_role("alert")).to_have_count(0)


@pytest.mark.release
def test_a_lost_check_opens_the_replay_at_its_tick(page: Page, graded: str) -> None:
    visit(page, f"{graded}?submission=2")
    read = page.locator("li", has=page.locator('[data-check="read.3.1"]'))
    read.get_by_role("link", name=re.compile("Show in the replay")).click()
    expect(page).to_have_url(re.compile(r"/runs/log-.*tick=225"))
    expect(page.locator("[data-tick]")).to_have_attribute("data-tick", "225")
    expect(page.get_by_role("group", name="Ring at tick 225", exact=True)).to_be_visible()
    expect(page.locator('[data-peer][data-status="crashed"]')).to_have_count(2)
    expect(page.get_by_role("region", name="Grade")).to_contain_text("0/9")
    page.get_by_role("link", name="Back to its grade").click()
    expect(page.get_by_role("link", name="All 3 submissions")).to_be_visible()
    assert graded not in page.url
    page.reload()  # as the student who gets this address
    expect(page.get_by_role("heading", name="bob")).to_be_visible()
    expect(page.get_by_role("navigation", name="Submissions")).to_have_text("Grade other logs")


@pytest.mark.release
def test_a_dropped_log_is_replayed_as_a_story_and_the_workbench_opens_at_its_tick(
    open_page: OpenPage, perfect: Logs
) -> None:
    page = open_page("/", reduced_motion="reduce")
    drop(page, {"dbg.log": perfect["read.log"]})
    page.get_by_role("link", name="Replay", exact=True).click()
    heading = page.get_by_role("heading", level=1)
    expect(heading).to_have_text("Ten peers have found each other.")
    page.get_by_role("button", name=re.compile(r"^Crash of \d$")).first.click()
    expect(heading).to_have_text(re.compile(r"^Peer \d crashes\.$"))
    expect_text(page, "tick 175", exact=True)
    page.get_by_role("button", name="Open the workbench here").click()
    expect_text(page, re.compile("^Replay of a log: read"))
    expect(page.locator("[data-tick]")).to_have_attribute("data-tick", "175")


def replay(page: Page) -> None:
    """Open the workbench of the replay of the log of read."""
    page.get_by_role("region", name="Log of read").get_by_role(
        "link", name="Replay", exact=True
    ).click()
    page.get_by_role("button", name="Open the workbench here").click()


@pytest.mark.release
def test_replay_is_read_only_and_names_the_data_missing_from_the_log(
    open_page: OpenPage, graded: str
) -> None:
    page = open_page(f"{graded}?submission=1")
    replay(page)
    expect_text(page, re.compile("^Replay of a log: read of"))
    expect_text(page, "messages: not in the log")
    expect_text(page, "positions: not in the log, spaced evenly")
    expect(page.get_by_role("group", name="Break it")).to_have_count(0)
    expect(page.get_by_label("Operation to send")).to_have_count(0)
    page.locator('[data-peer="1"]').click()
    expect(selected(page)).to_contain_text("Peer 1")
    expect(action(page, "Crash")).to_have_count(0)
    page.locator("body").press("f")
    expect(page.get_by_role("status").filter(has_text="Not done")).to_contain_text("read-only")
    page.get_by_role("button", name="Enlarge Membership").click()
    expect_text(page, "Each row is one peer's member list. A log does not contain the ages")
    expect(page.get_by_text("over T_fail")).to_have_count(0)
    assert serious(page, "#view") == []
    a_replay_is_played_and_paused(page)


def a_replay_is_played_and_paused(page: Page) -> None:
    cursor = page.locator("[data-tick]")
    page.get_by_label("Speed").select_option("slow")  # it must not come to its end
    page.evaluate("document.activeElement.blur()")  # a button would take the space bar
    page.locator("body").press("Home")
    expect(cursor).to_have_attribute("data-tick", "0")
    page.locator("body").press(" ")
    # The page presses the key itself, so that the replay cannot end while this process is held up.
    page.wait_for_function("""() => {
        if (+document.querySelector("[data-tick]").dataset.tick <= 2) return false;
        document.body.dispatchEvent(new KeyboardEvent("keydown", { key: " ", bubbles: true }));
        return true;
    }""")
    expect(page.get_by_role("button", name="Play from here")).to_be_visible()


@pytest.mark.release
def test_single_log_is_graded_as_the_guessed_or_a_chosen_scenario(
    open_page: OpenPage, perfect: Logs
) -> None:
    page = open_page("/grade")
    drop(page, {"pasted.txt": perfect["read.log"].replace("\n", "\n> ").encode("utf-16")})
    expect(page.get_by_role("tab", name="Official")).to_contain_text("40 / 40")
    page.get_by_text("Choose another scenario").click()
    expect(page.get_by_role("radio", name=re.compile("^read "))).to_be_checked()
    page.get_by_role("radio", name=re.compile("^update ")).check()
    page.get_by_role("button", name="Grade as update").click()
    expect(page.get_by_role("tab", name="Official")).to_contain_text("0 / 40")
    expect(page.locator('[data-check="update.1"]')).to_be_visible()
    page.reload()
    page.get_by_text("Graded as a log of update").click()
    expect(page.get_by_role("radio", name=re.compile("^update "))).to_be_checked()

    drop(page, {"a.conf": "MAX_NNB: 3", "b.cfg": "# é\nMAX_NNB: 4\nTICKS: 30".encode("cp1252")})
    page.get_by_role("button", name="b.cfg scenario").click()
    expect_text(page, "read as Windows-1252")
    expect(page.locator("[data-peer]")).to_have_count(4)


@pytest.mark.release
def test_the_page_asks_for_the_scenario_of_an_unclear_log(page: Page) -> None:
    visit(page, "/")
    drop(page, {"dbg.log": "hello\n"})
    expect(page.get_by_role("alert")).to_contain_text("scenario is not known")
    expect(page.get_by_role("radio")).to_have_count(7)
    page.get_by_role("radio", name=re.compile("^read ")).check()
    page.get_by_role("button", name="Grade as read").click()
    expect(page.get_by_role("tab", name="Official")).to_contain_text("0 / 40")


@pytest.mark.release
def test_files_that_cannot_be_graded_are_rejected_with_a_reason(
    open_page: OpenPage, run_at: RunAt
) -> None:
    page = open_page(run_at(20))
    expect(page.locator("[data-peer]")).to_have_count(10)
    drop(page, {"class.zip": b"PK\x03\x04 no zip at all"})
    dialog = page.get_by_role("dialog", name=re.compile("Not graded: class.zip"))
    expect(dialog.get_by_role("alert")).to_contain_text("zip")
    page.keyboard.press("Escape")
    expect(dialog).to_have_count(0)
    drop(page, {"MP1Node.cpp": "int main", "Makefile": "all:"})
    expect(page.get_by_role("dialog")).to_contain_text("ringscope grade-program FOLDER")
    page.keyboard.press("Escape")
    drop(page, {"a.cpp": "int main", "b.cpp": "int main"})
    expect(page.get_by_role("alert")).to_contain_text("no log or program among the files")
    expect(page.locator("[data-peer]")).to_have_count(10)


@pytest.mark.release
@NEEDS_MAKE
def test_nested_zip_is_graded_from_its_programs_or_else_from_its_logs(
    browser: Browser, tmp_path: Path, student: Logs
) -> None:
    def download(files: Logs) -> dict[str, bytes]:
        content = io.BytesIO()
        with zipfile.ZipFile(content, "w", zipfile.ZIP_DEFLATED) as archive:
            inner = zipped({"mp2": {"README": "x" * 9999, **files}})
            archive.writestr("ann_1001_5001_mp2.zip", inner)
        assert not any(name.encode() in content.getvalue() for name in files)
        return {"submissions.zip": content.getvalue()}

    with (
        serving(tmp_path / "instance", "--grade-programs") as address,
        browser.new_context() as context,
    ):
        page = context.new_page()
        page.goto(address)
        expect(page.get_by_role("main")).to_be_visible()
        drop(page, download({"MP2Node.cpp": "", "Makefile": BROKEN}))
        confirm(page)
        expect(page.get_by_role("main")).to_contain_text("MP2Node.cpp:3: error")
        drop(page, download(student))
        confirm(page)
        expect(page.get_by_role("tab", name="Official")).to_contain_text("74 / 90")

        names = (
            "ann_101_501_MP2Node.cpp",
            "bob_102_502_MP2Node.cpp",
            "bob_102_503_read.log",
            "a.txt",
        )
        with zipfile.ZipFile(content := io.BytesIO(), "w") as archive:
            for name in names:
                archive.writestr(name, f"// {name}")
            archive.writestr("ann_101_504_Makefile", BROKEN)
        roster = b"Student,ID,Section\nAnn,101,A\nBob,102,A\nCy,103,A\n"
        drop(page, {"submissions.zip": content.getvalue(), "grades.csv": roster})
        confirm(page)
        account = page.get_by_role("region", name="Files and students")
        expect(account).to_contain_text(re.compile(r"no student: a.txt.*Cy \(103\).*Canvas", re.S))
        with page.expect_download() as saved:
            page.get_by_role("button", name="For Canvas").click()
        assert saved.value.path().read_text().splitlines()[1:] == ["Ann,101,A,0"]
        expect(account).to_contain_text("bob: there are source files but no Makefile")


def test_staff_choose_a_column_and_correct_a_grade(page: Page, perfect: Logs) -> None:
    with zipfile.ZipFile(content := io.BytesIO(), "w") as archive:
        for student in "ann_101_501", "bob_102_502":
            archive.writestr(f"{student}_read.log", perfect["read.log"])
    roster = b"Student,ID,Section,Store (7),MP2 Report (8)\nPoints Possible,,,45,100\n"
    roster += b"Ann,101,A,12,88\nBob,102,A,EX,81\n"
    files = {"submissions.zip": content.getvalue(), "grades.csv": roster}
    visit(page, "/grade")
    drop(page, files)
    confirm(page)
    page.get_by_label("Column for MP2").select_option("Store (7)")
    export = page.get_by_role("region", name="Table for Canvas")
    expect(export.get_by_role("listitem")).to_have_text(["Ann (101): 12 in Canvas, 21.5 here"])
    page.get_by_text("Correct a grade").click()
    page.get_by_role("combobox", name="Student").select_option("Ann (101)")
    page.get_by_role("textbox", name="Points out of 90").fill("67,5")
    page.get_by_label("Reason").fill("on appeal")
    page.get_by_role("button", name="Correct", exact=True).click()
    expect(export.get_by_role("listitem")).to_have_text(["Ann (101): from 12 to 33.75"])
    with page.expect_download() as saved:
        page.get_by_role("button", name="Download corrections.csv").click()
    table = saved.value.path().read_text().replace('"', "")
    assert re.search("mp2,67.5 of 90 for [0-9a-f]{8}:43,on appeal", table)

    # A class that release 0.13 has stored does not say which work its corrections are for.
    address = re.compile(r"/api/grade-log/\w+$")
    page.route(
        address, lambda route: route.fulfill(json=route.fetch().json() | {"corrected_work": []})
    )
    page.reload()
    with page.expect_download() as saved:
        page.get_by_role("button", name="Download corrections.csv").click()
    assert saved.value.path().read_text().replace('"', "") == table
    page.unroute(address)

    # This page does not undo a correction from another window.
    choices = page.url.replace("/grade/", "/api/grade-log/") + "/choices"
    stored = page.request.get(choices.removesuffix("/choices")).json()["sheet"]["choices"]
    other = {"student": "102", "points": 5, "reason": "late"}
    assert page.request.post(choices, data=stored | {"corrections": [other]}).ok
    with page.expect_response(choices) as refused:
        page.get_by_role("button", name="Undo the correction for Ann").click()
    assert refused.value.status == 409
    assert page.request.post(choices, data=stored).ok

    visit(page, "/grade")
    drop(page, files | {"corrections.csv": saved.value.path().read_bytes()})
    confirm(page)
    expect(page.get_by_role("list", name="Corrections")).to_contain_text("67.5 of 90. on appeal")

    # The message about a changed maximum recommends this form.
    page.get_by_role("combobox", name="Student").select_option("Ann (101)")
    page.get_by_role("textbox", name="Points out of 90").fill("60 of 90")
    page.get_by_label("Reason").fill("again")
    page.get_by_role("button", name="Correct", exact=True).click()
    expect(page.get_by_role("list", name="Corrections")).to_contain_text("60 of 90. again")


def test_markup_in_logs_is_shown_as_text(page: Page, perfect: Logs) -> None:
    evil = "<img src=x onerror=document.title='owned'>"
    visit(page, "/grade")
    drop(
        page, {"read.log": perfect["read.log"].replace("READ OPERATION", f"{evil} READ OPERATION")}
    )
    expect(page.get_by_role("tab", name="Official")).to_be_visible()
    page.get_by_role("button", name=re.compile("^Line ")).first.click()
    expect(page.get_by_role("region", name=re.compile("Log around"))).to_contain_text(evil)
    assert page.locator("main img").count() == 0
    expect(page).not_to_have_title(re.compile("owned"))


@pytest.mark.release
def test_class_table_can_be_sorted_and_filtered_and_links_to_submissions(
    open_page: OpenPage, perfect: Logs, student: Logs
) -> None:
    page = open_page("/")
    drop(page, {"class.zip": zipped({"ada": perfect, "bob": student, "cyd": perfect})})
    confirm(page)
    expect(page.get_by_role("heading", name="3 submissions")).to_be_visible()
    expect_text(page, "2 of 3 submissions")
    names = page.locator("tbody th")
    expect(names).to_have_text(["ada", "bob", "cyd"])
    official = page.get_by_role("columnheader", name="Official", exact=True)
    tab_to(page, official.get_by_role("button"))
    page.keyboard.press("Enter")
    expect(official).to_have_attribute("aria-sort", "ascending")
    expect(names).to_have_text(["bob", "ada", "cyd"])
    page.get_by_role("button", name="Read, 2 down: must fail").click()
    expect(names).to_have_text(["bob"])
    expect(page).to_have_url(re.compile("find=read.3.1"))
    page.get_by_role("link", name="bob").click()
    expect(page.get_by_role("tab", name="Official")).to_contain_text("74 / 90")
    page.go_back()
    expect(names).to_have_text(["bob"])
    page.get_by_role("link", name="read.3.1").click()
    expect(page).to_have_url(re.compile(r"/runs/log-.*tick=225"))


@pytest.mark.release
def test_distribution_of_points_is_shown_as_bars_or_a_table(page: Page, graded: str) -> None:
    visit(page, graded)
    bars = page.get_by_role("list", name=re.compile("^Points, "))
    expect(bars.get_by_role("listitem")).to_have_count(10)
    page.get_by_role("button", name=re.compile("^Points as a table")).click()
    expect(page.get_by_role("row", name="70–79 1")).to_be_visible()
    expect(page.get_by_role("row", name="90 1", exact=True)).to_be_visible()
    expect(page.get_by_role("row", name=re.compile("^eve "))).to_contain_text("no logs")


@pytest.mark.release
def test_strict_grade_above_the_official_grade_is_explained(page: Page) -> None:
    log = DebugLog(store=False)
    run(load_scenario(shipped()["singlefailure"]), observers=[log])
    visit(page, "/grade")
    expect(page.get_by_role("heading", level=1)).to_be_visible()
    drop(page, {"singlefailure.log": without(log.text(), " 1.0.0.0:0 [", "removed")})
    expect(page.get_by_role("tab", name="Official")).to_contain_text("20 / 30")
    expect(page.get_by_role("tab", name="Strict")).to_contain_text(re.compile("2[1-9] / 30"))
    expect_text(page, "Why can Strict give more points?")


def test_each_rubric_tab_shows_only_its_own_checks(page: Page, graded: str) -> None:
    visit(page, f"{graded}?submission=2")
    expect(page.locator('[data-check^="strict."]')).to_have_count(0)
    page.get_by_role("tab", name="Official").focus()
    page.keyboard.press("ArrowRight")
    expect(page.get_by_role("tab", name="Strict")).to_be_focused()
    expect(page.locator('[data-check="read.3.1"]')).to_have_count(0)
    expect(page.locator('[data-check="strict.read.must-fail"]')).to_be_visible()
    expect(page).to_have_url(re.compile("rubric=strict"))
    page.reload()
    expect(page.locator('[data-check="strict.read.must-fail"]')).to_be_visible()


@pytest.mark.release
def test_a_folder_is_chosen_by_keyboard_and_keeps_its_paths(
    open_page: OpenPage, perfect: Logs, student: Logs, tmp_path: Path
) -> None:
    for name, logs in {"ada": perfect, "bob": student}.items():
        (tmp_path / "autumn" / name).mkdir(parents=True)
        for file, text in logs.items():
            (tmp_path / "autumn" / name / file).write_text(text)
    page = open_page("/grade")
    tab_to(page, page.get_by_role("button", name="Choose a folder", exact=True))
    chooser = page.get_by_label("Choose a folder of logs")
    # Do not open the browser's dialog, which would wait for a user.
    chooser.evaluate("e => e.onclick = () => (e.dataset.asked = 'yes', false)")
    page.keyboard.press("Enter")
    expect(chooser).to_have_attribute("data-asked", "yes")
    chooser.set_input_files(tmp_path / "autumn")
    confirm(page)
    expect(page.get_by_role("heading", name="2 submissions")).to_be_visible()
    expect(page.locator("tbody th")).to_have_text(["ada", "bob"])


@pytest.mark.release
def test_deleted_logs_are_reported_with_a_link_to_the_upload(page: Page) -> None:
    visit(page, "/grade/nosuch")
    expect(page.get_by_role("alert")).to_contain_text("These logs have been deleted")
    page.get_by_role("link", name="Grade logs").click()
    expect(page.get_by_role("heading", name="What can be graded")).to_be_visible()


@pytest.mark.release
def test_graded_logs_have_no_serious_accessibility_violations(
    open_page: OpenPage, graded: str
) -> None:
    page = open_page("/grade")
    expect(page.get_by_role("heading", name="What can be graded")).to_be_visible()
    assert serious_in_both_themes(page) == []
    visit(page, graded)
    expect(page.get_by_role("heading", name="3 submissions")).to_be_visible()
    assert serious_in_both_themes(page) == []
    page.get_by_role("link", name="bob").click()
    page.get_by_role("button", name=re.compile("^Line ")).first.click()
    expect(page.get_by_role("region", name=re.compile("Log around"))).to_be_visible()
    assert serious_in_both_themes(page) == []
    page.get_by_role("link", name="Show in the replay").first.click()
    expect(page.locator("[data-peer]")).to_have_count(10)
    assert serious_in_both_themes(page) == []


def test_a_phone_shows_graded_logs_without_horizontal_scrolling(
    open_page: OpenPage, graded: str
) -> None:
    page = open_page("/nowhere", viewport={"width": 360, "height": 740})
    for query in "", "?submission=2", "?submission=2&rubric=strict":
        visit(page, graded + query)
        expect(
            page.get_by_role("heading", name="bob" if query else "3 submissions")
        ).to_be_visible()
        assert page.evaluate("document.documentElement.scrollWidth") <= 360, query

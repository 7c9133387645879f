"""Staff confirm the settings of a dropped class, and get the same grades as in a shell."""

import pytest
from click.testing import CliRunner
from playwright.sync_api import expect
from tests.browser.diagnostics import serving
from tests.grading.submissions.programs.conftest import NEEDS_MAKE
from tests.grading.submissions.programs.test_script_edition import IGNORES_CRASH
from tests.server.jobs.test_class_settings import (
    DELETE,
    LOGS,
    PROJECT,
    ROSTER,
    SKELETON,
    SOLUTION,
    canvas,
    points_in,
    zipped,
)

from ringscope.cli import main

from .test_access import serious_in_both_themes, tab_to
from .test_hand_ins import cancel_when_sent
from .test_logs import begin_new_class, confirm, drop

pytestmark = NEEDS_MAKE


@pytest.fixture(scope="module")
def address(tmp_path_factory):
    with serving(tmp_path_factory.mktemp("server") / "instance", "--grade-programs") as found:
        yield found


def write(folder, files):
    for name, data in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_bytes(data.encode() if isinstance(data, str) else data)


def assert_same_as_shell(page, points, *arguments):
    with page.expect_download() as saved:
        page.get_by_role("button", name="For Canvas").click()
    options = "--roster=grades.csv", "--format=canvas", "--runs=1"
    shell = CliRunner().invoke(main, ["grade-program", *arguments, *options])
    assert saved.value.path().read_text() == shell.stdout
    assert points_in(shell.stdout) == points


@pytest.mark.release
def test_attached_log_changes_no_grade_of_a_dropped_zip(open_page, tmp_path, monkeypatch):
    download = canvas(PROJECT, PROJECT, PROJECT) | {"coxcy_103_504_read.log": LOGS["read.log"]}
    write(tmp_path, files := {"submissions.zip": zipped(download), "grades.csv": ROSTER})
    monkeypatch.chdir(tmp_path)
    page = open_page("/grade")
    drop(page, files)
    confirm(page)
    expect(page.get_by_role("region", name="Settings")).to_contain_text("Skeleton: none")
    assert_same_as_shell(page, ["50", "50", "50"], "submissions.zip")
    page.get_by_text("Submitted files").click()
    listed = page.get_by_role("list", name="Files of Cox")
    expect(listed).to_contain_text("MP2Node.cpp Used")
    expect(listed).to_contain_text("read.log Not used")


@pytest.mark.release
def test_folder_is_graded_with_a_skeleton_after_a_refusal(open_page, tmp_path, monkeypatch):
    folders = {"class/101": SOLUTION, "class/102": SOLUTION | {"MP2Node.cpp": "// delete"}}
    folders |= {"class/103": LOGS, "": {"grades.csv": ROSTER}}
    folders["starter"] = SKELETON | {"KVStoreGrader.sh": IGNORES_CRASH}
    for folder, files in folders.items():
        write(tmp_path / folder, files)
    monkeypatch.chdir(tmp_path)
    page = open_page("/grade", viewport={"width": 360, "height": 740})
    page.get_by_label("Choose a folder of logs").set_input_files("class")
    expect(page.get_by_label("Attempt that counts")).to_be_visible()
    begin_new_class(page)
    page.get_by_label("Attempt that counts").select_option("best")
    page.get_by_label("Roster file").set_input_files("grades.csv")
    tab_to(page, page.get_by_role("button", name="Grade", exact=True))
    page.keyboard.press("Enter")
    dialog = page.get_by_role("dialog", name="Settings for class")
    expect(dialog.get_by_role("alert")).to_contain_text("--skeleton")
    expect(dialog.get_by_role("alert")).to_be_in_viewport()
    expect(page.get_by_label("Attempt that counts")).to_have_value("best")
    assert dialog.evaluate("dialog => dialog.scrollWidth <= dialog.clientWidth")
    assert serious_in_both_themes(page) == []
    page.get_by_label("Skeleton folder").set_input_files("starter")
    confirm(page)
    expect(page.get_by_role("region", name="Files and students")).to_contain_text("--logs")
    settings = page.get_by_role("region", name="Settings")
    expect(settings).to_contain_text("Edition: 2015, as in the skeleton's script.")
    assert_same_as_shell(page, ["50", "10"], "class", "--skeleton=starter")

    page.get_by_role("button", name="Grade with other settings").click()
    page.get_by_label("Logs in place of a program").select_option("true")
    page.get_by_label("Edition").select_option("2023")
    confirm(page)
    expect(settings).to_contain_text("or logs")
    expect(settings).to_contain_text("Edition: 2023, although the skeleton's script is like 2015.")
    options = "--skeleton=starter", "--logs", "--edition=2023"
    assert_same_as_shell(page, ["50", "10", "40"], "class", *options)


def test_staff_confirm_a_correction_for_new_work_and_keep_a_change_in_canvas(open_page):
    def upload(first_work, second_grade, number):
        rows = f"Points Possible,,,90\nEve,201,A,\nFay,202,A,{second_grade}\n"
        works = {f"eve_201_{number}_a.zip": zipped(first_work), "fay_202_502_a.zip": zipped(LOGS)}
        drop(page, {
            "submissions.zip": zipped(works),
            "grades.csv": f"Student,ID,Section,MP2 (5)\n{rows}".encode(),
            "corrections.csv": b"student,assignment,points,reason\n201,,20,Late\n",
        })  # fmt: skip
        page.get_by_role("dialog").get_by_role("button", name="Grade", exact=True).click()
        expect(page.get_by_role("region", name="Table for Canvas")).to_be_visible()

    page = open_page("/grade")
    upload(LOGS, "", 501)
    upload(LOGS | {"delete.log": DELETE}, 70, 503)
    kept = page.get_by_role("list", name="Grades that stay in Canvas")
    expect(kept).to_have_text("Fay (202): 70 in Canvas, 43 here")
    doubt = page.get_by_role("group", name="Correction for 201")
    expect(doubt).to_contain_text("20 of 90")
    assert serious_in_both_themes(page) == []
    doubt.get_by_role("button", name="Confirm for the current work").press("Enter")
    expect(doubt).to_be_hidden()
    with page.expect_download() as saved:
        page.get_by_role("button", name="For Canvas").click()
    assert points_in(saved.value.path().read_text()) == ["20"]


@pytest.mark.release
def test_staff_continue_a_class_from_its_page_or_by_choosing_it(open_page, tmp_path):
    def download(work, upload):
        works = {"gus_301_501_a.zip": zipped(weak), f"hal_302_{upload}02_a.zip": zipped(work)}
        return {"submissions.zip": zipped(works)}

    def grade(page, points):
        page.get_by_role("dialog").get_by_role("button", name="Grade", exact=True).press("Enter")
        expect(page.get_by_role("dialog")).to_be_hidden()
        with page.expect_download() as saved:
            page.get_by_role("button", name="For Canvas").click()
        assert sorted(points_in(saved.value.path().read_text())) == points

    weak = SOLUTION | {"MP2Node.cpp": "// delete"}
    roster = b"Student,ID,SIS Login ID,Section\nGus,301,gus,A\nHal,302,hal,A\nIda,303,ida,A\n"
    write(tmp_path / "starter", SKELETON)
    write(tmp_path / "ida", SOLUTION)
    page = open_page("/grade")
    drop(page, download(weak, 5) | {"grades.csv": roster})
    page.get_by_label("Skeleton folder").set_input_files(tmp_path / "starter")
    grade(page, ["10", "10"])
    address = page.url

    page.get_by_label("Add a folder of work").set_input_files(tmp_path / "ida")
    expect(page.get_by_role("radio", name="Continue this class")).to_be_checked()
    grade(page, ["10", "10", "50"])
    expect(page.get_by_role("heading", name="3 submissions")).to_be_visible()

    page = open_page("/grade", viewport={"width": 360, "height": 740})
    drop(page, download(SOLUTION, 6))
    choice = page.get_by_role("radio", name="Continue MP2: submissions.zip")
    expect(choice).to_be_focused()
    expect(page.get_by_role("radio", checked=True)).to_have_count(0)
    page.keyboard.press("Space")
    assert serious_in_both_themes(page) == []
    grade(page, ["10", "50", "50"])
    assert page.url == address


@pytest.mark.release
def test_cancel_ends_the_job_that_grades_programs(open_page):
    page = open_page("/grade")
    drop(page, {"cancelled.zip": zipped(canvas(PROJECT, PROJECT))})
    page.get_by_role("dialog").get_by_role("button", name="Grade", exact=True).wait_for()
    cancel_when_sent(page)
    with page.expect_request(lambda request: request.method == "DELETE") as cancellation:
        confirm(page)
    expect(page.get_by_text("Upload cancelled")).to_be_visible()
    assert page.request.get(cancellation.value.url).json()["state"] == "cancelled"


@pytest.mark.release
def test_own_project_is_graded_without_a_question(open_page):
    page = open_page("/grade")
    drop(page, {"mine.zip": zipped(PROJECT)})
    expect(page.get_by_role("tab", name="Official")).to_contain_text("50 / 90")


@pytest.mark.release
def test_server_without_builds_grades_leftover_logs_only_for_one_student(open_page, shared_address):
    page = open_page("/nowhere")
    page.goto(f"{shared_address}/grade")
    drop(page, {"submissions.zip": zipped(canvas(PROJECT, PROJECT | LOGS))})
    expect(page.get_by_role("dialog")).to_contain_text("--grade-programs")
    expect(page.get_by_role("button", name="Grade", exact=True)).to_be_disabled()
    page.keyboard.press("Escape")
    drop(page, {"mine.zip": zipped(PROJECT)})
    expect(page.get_by_role("tab", name="Official")).to_contain_text("40 / 40")

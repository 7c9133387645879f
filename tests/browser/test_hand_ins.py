"""Staff see what each upload into a class has changed, and can take back a mistake."""

import csv
import io
import re
from collections.abc import Callable, Iterator
from contextlib import closing

import pytest
from playwright.sync_api import Browser, Locator, Page, Route, expect
from tests.browser.conftest import Tabs
from tests.browser.diagnostics import serving
from tests.browser.workbench import visit
from tests.server.jobs.test_class_settings import DELETE, LOGS, zipped

from .test_access import serious_in_both_themes
from .test_logs import confirm, drop

#: Work with 43 points, and work with 50.
WEAK = LOGS
GOOD = LOGS | {"delete.log": DELETE}
FIRST = {"ann_101_511_a.zip": zipped(GOOD), "bob_102_512_a.zip": zipped(WEAK)}
SECOND = {"ann_101_521_a.zip": zipped(WEAK), "cy_103_522_a.zip": zipped(GOOD)}
ROSTER = "Student,ID,Section,MP2 (5)\nPoints Possible,,,90\nAnn,101,A,{}\nBob,102,A,{}\nCy,103,A,\n"

#: The observer runs before the page can receive the server's answer, so the order is certain.
_CANCEL_WHEN_SENT = """() => new MutationObserver((_, observer) => {
    const dialog = document.querySelector("dialog");
    if (!dialog?.textContent.includes("Upload complete; grading")) return;
    observer.disconnect();
    [...dialog.querySelectorAll("button")].find(button => button.textContent === "Cancel").click();
}).observe(document.body, { subtree: true, childList: true, characterData: true })"""


def cancel_when_sent(page: Page) -> None:
    """Press Cancel as soon as the server has the whole of the next upload."""
    page.evaluate(_CANCEL_WHEN_SENT)


@pytest.fixture(scope="module")
def address(tmp_path_factory: pytest.TempPathFactory) -> Iterator[str]:
    with serving(tmp_path_factory.mktemp("hand-ins") / "instance") as found:
        yield found


@pytest.fixture(scope="module")
def shared_tab(browser: Browser, address: str) -> Iterator[tuple[Tabs, Page]]:
    with closing(Tabs(browser, address)) as tabs:
        yield tabs, tabs.open("/nowhere")


@pytest.fixture
def open_class(page: Page, address: str) -> Callable[..., None]:
    """Store the class `FIRST`, whose students have the given grades in Canvas, and open it."""

    def open_class(ann: str = "", bob: str = "") -> None:
        files = {"log": zipped(FIRST), "roster": ROSTER.format(ann, bob).encode()}
        names = {"log": "first.zip", "roster": "grades.csv"}
        form = {
            field: {"name": names[field], "mimeType": "application/octet-stream", "buffer": content}
            for field, content in files.items()
        }
        stored = page.request.post(f"{address}/api/grade-log", multipart=form).json()  # type: ignore[arg-type]
        visit(page, f"/grade/{stored['id']}")
        expect(page.get_by_role("heading", name="2 submissions")).to_be_visible()

    return open_class


def button(page: Page, name: str) -> Locator:
    return page.get_by_role("button", name=name, exact=True)


def add(page: Page, name: str) -> None:
    """Upload the work `SECOND` into the shown class, in a file called `name`."""
    file = {"name": name, "mimeType": "application/zip", "buffer": zipped(SECOND)}
    page.get_by_label("Add a newer download").set_input_files(file)  # type: ignore[arg-type]
    button(page, "Grade").click()


def download(page: Page, name: str) -> str:
    with page.expect_download() as saved:
        button(page, name).click()
    return saved.value.path().read_text()


def points_for_canvas(page: Page) -> dict[str, str]:
    rows = csv.DictReader(io.StringIO(download(page, "For Canvas")))
    return {row["Student"]: row["MP2 (5)"] for row in rows}


@pytest.mark.release
def test_hand_in_shows_its_changes_and_is_withdrawn(
    page: Page, open_class: Callable[..., None]
) -> None:
    page.set_viewport_size({"width": 360, "height": 800})
    open_class()
    hand_ins = page.get_by_role("region", name="Hand-ins")
    expect(hand_ins).to_be_hidden()
    before = download(page, "CSV")

    add(page, "second.zip")
    second = hand_ins.get_by_role("listitem", name="Hand-in 2")
    expect(second).to_contain_text(re.compile("just added.*second.zip.*1 lower", re.S))
    expect(second.get_by_role("listitem")).to_have_text(["↓ Ann (101): from 50 to 43"])
    second.get_by_text("First work of 1 student").click()
    expect(second.get_by_role("list", name="First grades")).to_have_text("Cy (103): 50")
    assert page.evaluate("document.documentElement.scrollWidth") <= 360
    assert serious_in_both_themes(page) == []

    add(page, "second (1).zip")
    expect(page.get_by_text("same work as hand-in 2")).to_be_visible()

    held: list[Route] = []
    page.route("**/withdraw", lambda route: held.append(route), times=1)
    button(page, "Withdraw hand-in 2").press("Enter")
    expect(button(page, "Keep the hand-in")).to_be_focused()
    with page.expect_request("**/withdraw"):
        button(page, "Withdraw the hand-in").press("Enter")
    page.keyboard.press("Escape")
    expect(page.get_by_role("dialog", name="Withdrawing hand-in 2")).to_be_visible()
    held[0].abort()
    expect(page.get_by_role("dialog").get_by_role("alert")).to_contain_text("does not answer")
    button(page, "Withdraw the hand-in").press("Enter")
    expect(second).to_contain_text("withdrawn")
    expect(hand_ins.get_by_role("heading")).to_be_focused()
    expect(hand_ins.get_by_role("button", name="Withdraw")).to_have_count(0)
    expect(page.get_by_role("heading", name="2 submissions")).to_be_visible()
    assert download(page, "CSV") == before


def test_cancel_withdraws_an_upload_that_the_server_has_stored(
    page: Page, open_class: Callable[..., None]
) -> None:
    open_class()
    before = download(page, "CSV")
    cancel_when_sent(page)
    add(page, "second.zip")
    expect(page.get_by_text("Upload cancelled")).to_be_visible()
    expect(page.get_by_role("listitem", name="Hand-in 2")).to_contain_text("withdrawn")
    expect(page.get_by_role("heading", name="2 submissions")).to_be_visible()
    assert download(page, "CSV") == before
    assert points_for_canvas(page) == {"Ann": "50", "Bob": "43"}


@pytest.mark.release
def test_cancel_deletes_the_class_that_the_upload_began(page: Page, address: str) -> None:
    before = page.request.get(f"{address}/api/classes").json()
    visit(page, "/grade")
    cancel_when_sent(page)
    drop(page, {"first.zip": zipped(FIRST)})
    confirm(page)
    expect(page.get_by_text("Upload cancelled")).to_be_visible()
    assert page.request.get(f"{address}/api/classes").json() == before


@pytest.mark.release
def test_escape_aborts_an_upload_that_is_not_sent_yet(
    page: Page, open_class: Callable[..., None]
) -> None:
    open_class()
    upload = re.compile(r"/api/grade-log\?")
    page.route(upload, lambda _: None)
    with page.expect_request(upload):
        add(page, "second.zip")
    with page.expect_event("requestfailed"):
        page.keyboard.press("Escape")
    expect(page.get_by_role("dialog")).to_be_hidden()


def test_grades_in_canvas_are_replaced_only_after_a_decision(
    page: Page, open_class: Callable[..., None]
) -> None:
    open_class(ann="50", bob="70")
    export = page.get_by_role("region", name="Table for Canvas")
    expect(export.get_by_role("listitem")).to_have_text(["Bob (102): 70 in Canvas, 43 here"])
    expect(export).to_contain_text("The table has no rows")
    expect(page.get_by_role("main")).not_to_contain_text("--replace-grades")
    assert points_for_canvas(page) == {}

    button(page, "Replace these grades").click()
    expect(export.get_by_role("listitem")).to_have_text(["Bob (102): from 70 to 43"])
    expect(export).not_to_contain_text("no rows")
    assert points_for_canvas(page) == {"Bob": "43"}


def test_corrections_are_checked_and_marked_and_each_click_acts_once(
    page: Page, open_class: Callable[..., None]
) -> None:
    open_class()
    page.get_by_text("Correct a grade").click()
    points = page.get_by_role("textbox", name="Points out of 90")
    reason = page.get_by_label("Reason")
    page.get_by_role("combobox", name="Student").select_option("Ann (101)")
    points.fill("180,5")
    reason.fill("  ")
    button(page, "Correct").click()
    expect(points).to_be_focused()
    expect(points).to_have_accessible_description(re.compile("at most 180 points"))
    expect(reason).to_have_accessible_description("Write a reason for the student.")

    # Both clicks come before the server's answer.
    points.fill("180")
    reason.fill("bonus")
    button(page, "Correct").evaluate("button => { button.click(); button.click(); }")
    expect(page.get_by_role("rowheader", name="Ann")).to_contain_text("corrected by staff")
    page.get_by_role("combobox", name="Student").select_option("Bob (102)")
    points.fill("60")
    reason.fill("appeal")
    reason.press("Enter")
    corrections = page.get_by_role("list", name="Corrections").get_by_role("listitem")
    expect(corrections).to_have_count(2)

    # The second click comes after the answer, when Bob's button is under the pointer.
    button(page, "Undo the correction for Ann (101)").click()
    expect(corrections).to_have_count(1)
    button(page, "Undo the correction for Bob (102)").dispatch_event("click", {"detail": 2})
    assert points_for_canvas(page) == {"Ann": "50", "Bob": "60"}
    assert page.get_by_text("Not changed").count() == 0

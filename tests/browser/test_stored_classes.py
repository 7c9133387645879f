"""The list of stored classes on the page for grading."""

from collections.abc import Callable, Iterator

import pytest
from playwright.sync_api import Page, expect
from tests.browser.diagnostics import serving
from tests.server.commands.test_classes import CLASS

from .test_access import serious_in_both_themes


@pytest.fixture(scope="module")
def address(tmp_path_factory: pytest.TempPathFactory) -> Iterator[str]:
    with serving(tmp_path_factory.mktemp("classes") / "instance") as found:
        yield found


@pytest.mark.release
def test_a_class_is_opened_and_deleted_with_the_keyboard(
    open_page: Callable[..., Page], address: str
) -> None:
    page = open_page("/grade")
    file = {"name": "fall.zip", "mimeType": "application/zip", "buffer": CLASS}
    stored = page.request.post(f"{address}/api/grade-log", multipart={"log": file}).json()["id"]
    page.set_viewport_size({"width": 360, "height": 800})
    page.reload()
    classes = page.get_by_role("region", name="Your classes")
    expect(classes.get_by_role("listitem")).to_contain_text("2 students · 0 corrections")
    assert page.evaluate("document.documentElement.scrollWidth") <= 360
    assert not serious_in_both_themes(page)

    classes.get_by_role("link", name="MP2: fall.zip").press("Enter")
    expect(page).to_have_title("2 submissions · Ringscope")
    page.go_back()

    delete = classes.get_by_role("button", name="Delete MP2: fall.zip")
    delete.press("Enter")
    expect(page.get_by_role("button", name="Keep the class")).to_be_focused()
    page.keyboard.press("Enter")
    expect(delete).to_be_focused()
    assert page.request.get(f"{address}/api/grade-log/{stored}").ok

    delete.press("Enter")
    page.get_by_role("button", name="Delete the class").press("Enter")
    expect(classes).to_contain_text("You have no stored classes")
    expect(classes.get_by_role("heading")).to_be_focused()
    assert page.request.get(f"{address}/api/grade-log/{stored}").status == 404

"""A student with the page, an editor and a folder of C++."""

import json
import re
import shutil
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
from click.testing import CliRunner
from playwright.sync_api import Page, expect
from tests.browser.diagnostics import serving
from tests.browser.workbench import expect_text
from tests.grading.submissions.official_runs.test_confirmation import (
    FREES_MEMBER,
    OVERDUE,
    mp1_with_framework,
    store_with_framework,
)
from tests.grading.submissions.official_runs.test_memory_advice import LOGS_ERASED_ENTRY
from tests.grading.submissions.official_runs.test_our_limits import (
    CHATTY,
    IS_LIVE,
    store_that,
    with_other_interface,
)
from tests.peers.cpp.conftest import edited, line_of

from ringscope.benchmarks.browser import ask
from ringscope.cli import main

pytestmark = [
    pytest.mark.skipif(not any(map(shutil.which, ("g++", "clang++"))), reason="needs a compiler"),
]


@pytest.fixture(scope="module")
def folder(tmp_path_factory: pytest.TempPathFactory) -> Path:
    return edited(tmp_path_factory.mktemp("student") / "my-mp2")


@pytest.fixture(scope="module")
def address(folder: Path) -> Iterator[str]:
    with serving(folder.parent / "instance", str(folder)) as found:
        yield found


@pytest.mark.release
def test_page_shows_the_students_messages_and_variables_and_follows_each_save(
    open_page: Callable[..., Page], address: str, folder: Path
) -> None:
    run = json.loads(ask(f"{address}/api/runs", {"scenario": "my-mp2", "tick": 200}))["id"]
    page = open_page(f"/runs/{run}?tick=113")
    expect_text(page, "C++ in my-mp2/")
    expect_text(page, "who lists whom")
    page.keyboard.press("t")
    expect_text(page, "my ring has 10 peers")
    page.keyboard.press("m")
    legend = page.get_by_role("list", name="Legend").filter(has_text="not running")
    expect(legend).to_contain_text("REPLY")
    expect(legend).not_to_contain_text(re.compile("DELETE|membership"))

    page.goto(f"{address}/runs/{run}?tick=113&peer=3")
    card = page.locator("[data-panel=variables]")
    expect(card.get_by_role("row", name="3 113 113")).to_be_visible()
    card.get_by_role("button", name="Debug this peer at tick 113").click()
    expect(card.get_by_role("textbox")).to_have_value(re.compile("debug .* --tick 113 --peer 3$"))
    page.get_by_text("1 warning from the compiler").click()
    expect_text(page, "ends a function without `return`")

    edited(folder, old="value = table[key];", new="value = tabel[key];")
    where = f"MP2Node.cpp:{line_of(folder, 'tabel')}: "
    expect_text(page, where)
    assert run in page.url

    edited(folder, old="tabel[key];", new="table.at(value);")
    expect(page).not_to_have_url(re.compile(run))
    crash = page.get_by_text(re.compile(f"{where}.*throws std::out_of_range"))
    expect(crash.first).to_be_visible()


@pytest.mark.release
def test_points_are_provisional_until_the_official_runs_decide(
    open_page: Callable[..., Page], tmp_path: Path
) -> None:
    folder = store_with_framework(tmp_path / "store")
    with serving(tmp_path / "instance", str(folder)) as address:
        run = json.loads(ask(f"{address}/api/runs", {"scenario": "store", "tick": 200}))["id"]
        page = open_page()
        page.goto(f"{address}/runs/{run}")
        advice = page.get_by_role("region", name="Your progress")
        expect(advice).to_contain_text("Passed (90 of 90 points)")
        expect(advice).to_contain_text("All 32 runs with the course's driver")

        edited(folder, *FREES_MEMBER)
        expect(advice).to_contain_text("90 of 90 points (provisional)")
        expect(advice).not_to_contain_text("Passed")
        expect(advice).to_contain_text("crash in")
        expect(advice).to_contain_text(
            f"MP1Node.cpp:{line_of(folder, 'delete member', 'MP1Node.cpp')}"
        )
        advice.get_by_role("link", name="All course tests: Failed (0 of 90 points)").click()
        heading = page.get_by_role("heading", level=1)
        expect(heading).to_have_text("Failed (0 of 90 points)")


def lose_points_only_in_live_runs(folder: Path) -> None:
    # Only the course's network tells a sender that its message is lost.
    edited(folder, "MP1Node.cpp", "  net->ENsend", "  has_seen_loss |= !net->ENsend")
    flags = "bool has_seen_loss, was_lossy;\n"
    edited(folder, "MP1Node.cpp", "const int TREMOVE", f"{flags}const int TREMOVE")
    edited(folder, "MP1Node.cpp", "  auto &list", "  was_lossy |= par->dropmsg;\n  auto &list")
    edited(folder, "MP1Node.cpp", OVERDUE, f"if (has_seen_loss || !was_lossy) {OVERDUE}")


def prevent_official_runs(folder: Path) -> None:
    (folder / "Application.cpp").unlink()


@pytest.mark.slow
@pytest.mark.parametrize(
    ("change", "headline"),
    [
        pytest.param(
            lose_points_only_in_live_runs, "Passed (90 of 90 points)", marks=pytest.mark.release
        ),
        (prevent_official_runs, "Not decided (90 of 90 points)"),
    ],
)
def test_course_page_shows_the_result_of_the_shell(open_page, tmp_path, change, headline):
    folder = mp1_with_framework(tmp_path / "mine")
    change(folder)
    result = CliRunner().invoke(main, ["grade", str(folder)]).stdout.splitlines()[-1]
    with serving(tmp_path / "instance", str(folder)) as address:
        page = open_page()
        page.goto(f"{address}/course?node=mine")
        expect(page.get_by_role("heading", level=1)).to_have_text(headline)
        assert f"{headline}. {page.locator('[data-course-result]').inner_text()}" == result
        expect(page.locator("[data-points-of]")).to_have_text(["30/30"] * 3)
        expect(page.locator("main")).not_to_contain_text(re.compile("Fix next|`"))


@pytest.mark.release
@pytest.mark.parametrize("is_refused", [False, True], ids=["stopped", "refused"])
def test_page_shows_the_official_points_of_code_without_a_live_run(
    open_page: Callable[..., Page], tmp_path: Path, is_refused: bool
) -> None:
    folder = store_that(tmp_path / "mine", f"if ({IS_LIVE}) {CHATTY}")
    if is_refused:
        with_other_interface(folder)
    with serving(tmp_path / "instance", str(folder)) as address:
        page = open_page()
        page.goto(f"{address}/course")
        expect(page.locator("h1")).to_have_attribute("data-outcome", "passed")
        expect(page.locator("[data-course-result]")).to_contain_text("live run, because")
        expect(page.locator("[data-points-of=read]")).to_contain_text("40/40")
        assert page.locator("[data-check='read.1'][href]").count() == int(not is_refused)
        if not is_refused:
            page.locator("[data-check='read.1']").click()
            expect(page.locator("[data-check='read.1']")).to_contain_text("no result")
            with_other_interface(folder)
            page.get_by_role("link", name="Grade it with the course's driver").click()
            expect(page.locator("[data-course-result]")).to_contain_text("cannot simulate")


@pytest.mark.release
def test_page_grades_code_whose_runs_depend_on_freed_memory(
    open_page: Callable[..., Page], tmp_path: Path
) -> None:
    folder = edited(mp1_with_framework(tmp_path / "mine"), *LOGS_ERASED_ENTRY)
    with serving(tmp_path / "instance", str(folder)) as address:
        page = open_page()
        page.goto(f"{address}/course")
        expect(page.locator("h1")).to_have_attribute("data-outcome", "failed")
        expect(page.get_by_role("region", name="Your progress")).to_contain_text("Fix next")

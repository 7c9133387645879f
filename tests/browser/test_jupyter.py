"""The main job in a real JupyterLab, where cells and the page drive the same run."""

import json
import re
import shutil
import subprocess
import sys
from pathlib import Path

import psutil
import pytest
from playwright.sync_api import expect
from tests.browser.jupyter import SMALL_LAPTOP, jupyterlab
from tests.waiting import PATIENCE, wait_until

pytestmark = pytest.mark.release

TOUR = Path(__file__).parents[2] / "docs/notebooks/tour.ipynb"
READ = "MAX_NNB: 10\nCRUD_TEST: READ\n"
ACTIONS = "[str(action) for action in live.run.scenario.timeline]"
ADVICE = "Run the cell with rs.serve again"


@pytest.fixture(scope="module")
def lab(tmp_path_factory):
    with jupyterlab(tmp_path_factory.mktemp("jupyter")) as started:
        (started.folder / "read.conf").write_text(READ)
        yield started


@pytest.fixture
def tab(browser):
    with browser.new_context(viewport=SMALL_LAPTOP) as context:
        context.set_default_timeout(PATIENCE * 1000)
        yield context.new_page()


@pytest.fixture
def new_notebook(lab, tab, tmp_path):
    def create(first, *others):
        lab.write(name := f"{tmp_path.name}.ipynb", f"import os, ringscope as rs\n{first}", *others)
        return lab.open(tab, name)

    return create


def expect_tick(page, tick):
    expect(page.locator("[data-tick]")).to_have_attribute("data-tick", str(tick))


def servers_of(kernel):
    return [child for child in kernel.children() if "ringscope.notebook.serving" in child.cmdline()]


def has_exited(process):
    try:
        return process.status() == psutil.STATUS_ZOMBIE
    except psutil.NoSuchProcess:
        return True


@pytest.mark.parametrize("is_proxied", [False, True], ids=["direct", "jupyter-server-proxy"])
def test_cells_and_page_drive_the_run_that_the_shell_computes(new_notebook, lab, is_proxied):
    hub = f"{lab.url}/lab" if is_proxied else None
    notebook = new_notebook(
        f"live = rs.serve('read.conf', paused=True, hub={hub!r})\nlive",
        "live.step(140)\nlive.inject('FAIL 8')",
        "live.step(260)",
        "live.finish()\nlive.run.verdict",
    )
    notebook.run(0)
    page = notebook.dashboard(0)
    assert notebook.evaluate("live.url").startswith(f"{lab.url}/proxy/") == is_proxied
    notebook.run(1)
    expect(notebook.dashboard(0).get_by_text("planned for tick 140")).to_contain_text("FAIL 8")
    notebook.run(2)
    expect_tick(notebook.dashboard(0), 399)
    expect(page.locator("[data-peer='8']")).to_have_attribute("data-status", "removed")

    peer = page.locator("[data-peer][data-status=alive]").first
    number = peer.get_attribute("data-peer")
    peer.click()
    page.get_by_role("group", name="Actions for peer").get_by_role("button", name="Crash").click()
    expect(page.locator(f"[data-peer='{number}']")).not_to_have_attribute("data-status", "alive")
    actions = ["AT 140 FAIL 8", f"AT 400 FAIL {number}"]
    assert notebook.evaluate(ACTIONS) == actions

    expect(notebook.run(3)).to_contain_text("Passed")
    expect_tick(notebook.dashboard(0), 699)
    expect(page.locator("[data-tolerance=survived]")).to_be_visible()
    (conf := lab.folder / "same.conf").write_text(READ + "\n".join(actions))
    command = [sys.executable, "-m", "ringscope.cli", "grade", conf, "--json"]
    graded = json.loads(subprocess.run(command, capture_output=True, timeout=PATIENCE).stdout)
    assert graded["runs"] == {"same": notebook.evaluate("live.run.id")}


def test_a_branch_on_the_page_is_followed_by_its_own_cell_even_after_a_reload(new_notebook):
    notebook = new_notebook(
        "live = rs.serve('read.conf', paused=True)\nlive.step(141)\nlive",
        "other = rs.serve('read.conf', paused=True, height=555)\nother",
        "live",
    )
    for cell in range(3):
        notebook.run(cell)
        notebook.dashboard(cell)
    page = notebook.dashboard(0)
    expect_tick(page, 140)
    page.locator("[data-tick]").click()
    notebook.page.keyboard.press("ArrowLeft")
    expect_tick(page, 139)
    page.get_by_role("button", name="Crash a peer").click()
    [action] = wait_until(lambda: notebook.evaluate(ACTIONS), "live.run has the crash")
    assert action.startswith("AT 140 FAIL ")
    assert notebook.evaluate("[other.tick, len(other.run.scenario.timeline)]") == [0, 0]
    expect(notebook.dashboard(2).locator("[data-tolerance]")).to_contain_text("your crash")

    notebook.reload()
    expect(notebook.dashboard(0).locator("[data-tolerance]")).to_contain_text("your crash")
    assert notebook.evaluate(ACTIONS) == [action]
    notebook.dashboard(1)
    assert notebook.output(1).locator("iframe").bounding_box()["height"] == 555


def test_a_command_from_a_cell_brings_a_rewound_page_to_the_newest_tick(new_notebook):
    notebook = new_notebook("live = rs.serve('read.conf')\nlive.step(50)\nlive")
    notebook.run(0)
    expect_tick(page := notebook.dashboard(0), 49)
    page.locator("[data-tick]").click()
    notebook.page.keyboard.press("ArrowLeft")
    expect_tick(page, 48)
    notebook.evaluate("live.step(10)")
    expect_tick(page, 59)
    page.get_by_role("link", name="Ringscope").click()
    expect(page.get_by_role("link", name="Back to the run of this cell")).to_be_visible()
    notebook.evaluate("live.step(10)")
    expect_tick(page, 69)


def test_shift_enter_does_not_press_a_button_of_the_page(new_notebook):
    notebook = new_notebook("live = rs.serve('read.conf')\nlive.step(50)\nlive")
    notebook.run(0)
    expect_tick(page := notebook.dashboard(0), 49)
    page.get_by_role("button", name="Crash a peer").press("Shift+Enter")
    expect(page.get_by_text("To run a cell, click it first")).to_be_visible()
    assert notebook.evaluate(ACTIONS) == []


def test_a_cell_keeps_its_version_of_a_class_until_the_user_takes_the_new_version(new_notebook):
    cell = "class Mine(rs.Node):\n    word = '{0}'\n{0} = rs.serve(Mine, paused=True)\n{0}"
    notebook = new_notebook(cell.format("old"), cell.format("new"))
    for number in 0, 1:
        notebook.run(number)
        expect(notebook.dashboard(number).locator("[data-peer]")).to_have_count(10)
    renew = notebook.dashboard(0).get_by_role("button", name="Run with the current version")
    expect(renew).to_be_visible()
    assert notebook.evaluate("old.run.id != new.run.id")
    renew.click()
    wait_until(lambda: notebook.evaluate("old.run.id == new.run.id"), "the cell has the new code")


def test_the_run_waits_for_a_frame_that_fits_the_window_and_follows_the_theme(new_notebook):
    notebook = new_notebook("live = rs.serve('read.conf', ticks=10_000)", "live")
    notebook.run(0)
    notebook.save()
    assert notebook.evaluate("live.tick") == 0
    notebook.run(1)
    page = notebook.dashboard(1)
    expect(page.get_by_role("button", name="Pause", exact=True)).to_be_in_viewport(ratio=1)
    expect(page.get_by_role("region", name="Status")).to_be_in_viewport(ratio=1)
    expect(notebook.output(1).get_by_text(ADVICE)).to_be_hidden()
    for theme in "Dark", "Light":
        notebook.command("apputils:change-theme", theme=f"JupyterLab {theme}")
        expect(page.locator("html")).to_have_attribute("data-theme", theme.lower())
    notebook.evaluate("live.pause()")


def test_one_server_lasts_until_a_restart_and_then_the_cell_says_what_to_do(new_notebook):
    notebook = new_notebook("live = rs.serve('read.conf', paused=True)\nlive", "rs.serve()")
    for cell in 0, 1, 0:
        notebook.run(cell)
        notebook.interrupt()
    [server] = servers_of(psutil.Process(notebook.evaluate("os.getpid()")))
    notebook.evaluate("live.step(10)")
    expect_tick(notebook.dashboard(0), 9)

    for event in notebook.restart, notebook.reload:
        event()
        expect(notebook.output(0).get_by_text(ADVICE)).to_be_visible()
        expect(notebook.output(0).locator("iframe")).to_be_hidden()
    wait_until(lambda: has_exited(server), "the server has exited")
    notebook.run(0)
    expect(notebook.dashboard(0).locator("[data-peer]")).to_have_count(10)


def test_a_saved_notebook_shows_the_newest_ring_and_answer_without_its_server(new_notebook, lab):
    notebook = new_notebook(
        "live = rs.serve('read.conf', paused=True)\ndisplay(live)",
        "live.step(140)\nlive.inject('FAIL 8')\nlive.finish()",
        "live.inject('FAIL 1')\nlive.step(60)",
    )
    output = notebook.run(0)
    expect(notebook.dashboard(0).locator("[data-peer]")).to_have_count(10)
    notebook.run(1)
    expect(output.get_by_alt_text("read at tick 699")).to_be_attached()
    expect(output.locator("img")).to_be_hidden()
    notebook.run(2)
    expect_tick(page := notebook.dashboard(0), 759)
    page.locator("[data-tick]").click()
    notebook.page.keyboard.press("ArrowRight")
    picture = output.get_by_alt_text("read at tick 760")
    expect(picture).to_be_attached()

    notebook.restart()
    notebook.reload()
    expect(picture).to_be_visible()
    expect(output.get_by_text("Faults: Survived")).to_be_visible()


def test_the_shipped_tour_is_small_and_shows_its_run_without_being_trusted(lab, tab):
    text = TOUR.read_text("utf-8")
    assert len(text) < 150_000
    assert not re.search(r"127\.0\.0\.1|<iframe|<script", text)
    shutil.copy(TOUR, lab.folder / "unread.ipynb")
    output = lab.open(tab, "unread.ipynb").output(1)
    expect(output.get_by_text("survived your crash of peer 8")).to_be_visible()
    expect(output.locator("img")).to_have_js_property("naturalWidth", 360)


def test_an_interrupt_while_the_server_starts_stops_that_server(new_notebook):
    notebook = new_notebook("", "rs.serve('read.conf')")
    notebook.run(0)
    kernel = psutil.Process(notebook.evaluate("os.getpid()"))
    notebook.page.locator(".jp-Cell").nth(1).click()
    notebook.page.keyboard.press("Control+Enter")
    [server] = wait_until(lambda: servers_of(kernel), "the server starts")
    server.suspend()
    notebook.interrupt()
    server.resume()
    expect(notebook.output(1)).to_contain_text("KeyboardInterrupt")
    assert has_exited(server)


def test_the_cell_suggests_a_proxy_if_the_browser_cannot_reach_the_server(new_notebook):
    notebook = new_notebook("live = rs.serve('read.conf')", "live")
    notebook.run(0)
    notebook.page.route(url := notebook.evaluate("live.url"), lambda route: route.abort())
    with notebook.page.expect_event("requestfailed", lambda request: request.url == url):
        output = notebook.run(1)
    expect(output.locator("iframe")).to_have_js_property("loaded.signal.aborted", False)
    expect(output.get_by_text("jupyter-server-proxy")).to_be_visible()
    expect(output.locator("iframe")).to_be_hidden()


def test_the_tour_runs_from_top_to_bottom(lab, tab):
    copy = Path(shutil.copy(TOUR, lab.folder))
    notebook = lab.open(tab, copy.name)
    notebook.command("notebook:run-all-cells")
    notebook.save()
    cells = [cell for cell in json.loads(copy.read_text("utf-8"))["cells"] if "outputs" in cell]
    assert all(cell["execution_count"] for cell in cells)
    assert "error" not in {output["output_type"] for cell in cells for output in cell["outputs"]}
    expect(notebook.dashboard(1).locator("[data-tolerance=survived]")).to_be_visible()
    expect(notebook.run(8).locator(".plotly .scatterlayer .trace").first).to_be_attached()

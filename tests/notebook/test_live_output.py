"""A notebook shows a live dashboard as a frame, and keeps a still of the run for saving."""

import pickle
from html.parser import HTMLParser

import pytest

import ringscope as rs
from ringscope.notebook import dashboard, live_output
from ringscope.notebook.iframe import iframe_html

SMALL = "MAX_NNB: 3\nTICKS: 40\n"


def attributes_of(tag, html):
    """Return the attributes of the only element `tag` in `html`."""
    elements = []
    parser = HTMLParser()
    parser.handle_starttag = lambda name, attributes: elements.append((name, dict(attributes)))
    parser.feed(html)
    [found] = [attributes for name, attributes in elements if name == tag]
    return found


@pytest.fixture
def displayed(fake_server, fake_kernel):
    """A dashboard whose cell has ended, and whose page is connected."""
    live = rs.serve(SMALL, paused=True)
    live._ipython_display_()
    fake_kernel.trigger("post_run_cell")
    fake_server.shown_cells = [fake_server.cell_id]
    return live


@pytest.fixture
def poll(fake_kernel, monkeypatch):
    """Return a function that lets the kernel's thread check once, and returns the first still."""

    def check_once():
        pauses = [None]  # The second pause raises `IndexError`, which ends the thread's loop.
        monkeypatch.setattr(live_output, "sleep", lambda _: pauses.pop())
        with pytest.raises(IndexError, match="pop from empty list"):
            fake_kernel.threads[0]()
        return fake_kernel.outputs[0]["text/plain"]

    return check_once


# --- the frame ------------------------------------------------------------------------------------


def test_the_frame_opens_the_run_joins_its_cell_and_names_its_still(fake_server):
    live = rs.serve(SMALL, paused=True)
    live.step(7)
    html = live._repr_html_()
    frame = attributes_of("iframe", html)
    assert frame["src"] == attributes_of("a", html)["href"] == live.url
    assert frame["name"] == f"ringscope-cell-{fake_server.cell_id}"
    assert html.startswith(f'<div class="{frame["data-still"]}"><p>tick 7</p></div>')
    assert "visibility: hidden" in frame["style"], "until the page is connected"
    assert "data.connected" in frame["onload"]


@pytest.mark.parametrize(("height", "style"), [(900, "height: 900px;"), (None, "100vh")])
def test_the_frame_fits_the_window_unless_it_has_a_height(fake_server, fake_kernel, height, style):
    live = rs.serve(SMALL, height=height)
    live._ipython_display_()
    for html in live._repr_html_(), fake_kernel.outputs[-1]["text/html"]:
        assert style in attributes_of("iframe", html)["style"]


def test_a_frame_is_one_line_and_keeps_the_text_of_its_attributes():
    page = '<p title="a">\n\tb & c</p>'
    html = iframe_html("<b>still</b>", srcdoc=page)
    assert not {"\n", "\t"} & set(html)
    assert attributes_of("iframe", html)["srcdoc"] == page
    assert "</iframe><div><b>still</b>" in html


def test_in_a_notebook_the_still_is_an_output_of_its_own(displayed, fake_server, fake_kernel):
    still, page = fake_kernel.outputs
    frame = attributes_of("iframe", page["text/html"])
    assert still["text/html"] == f'<div class="{frame["data-still"]}"><p>tick 0</p></div>'
    assert frame["name"] == f"ringscope-cell-{fake_server.cell_id}"
    assert page["text/plain"] == repr(displayed)


def test_outside_a_notebook_one_output_has_the_still_and_the_frame(
    fake_server, fake_kernel, monkeypatch
):
    monkeypatch.setattr(dashboard, "is_in_notebook", lambda: False)
    rs.serve(SMALL, paused=True)._ipython_display_()
    [output] = fake_kernel.outputs
    assert "<p>tick 0</p></div><iframe" in output["text/html"]
    assert fake_kernel.threads == []


# --- the still ------------------------------------------------------------------------------------


def test_a_new_output_starts_with_the_newest_tick(displayed, fake_kernel):
    displayed.step(7)
    displayed._ipython_display_()
    assert fake_kernel.outputs[2]["text/plain"] == "tick 7"


def test_after_a_cell_all_stills_of_a_run_show_its_newest_tick(displayed, fake_server, fake_kernel):
    displayed._ipython_display_()
    displayed.resume()
    fake_server.run.tick = 7
    fake_server.requests.clear()
    fake_kernel.trigger("post_run_cell")
    first, _, second, _ = fake_kernel.outputs
    assert first["text/plain"] == second["text/plain"] == "tick 7"
    assert attributes_of("div", first["text/html"]) != attributes_of("div", second["text/html"])
    assert fake_server.requests == ["progress", "still"]
    assert (len(fake_kernel.hooks), len(fake_kernel.threads)) == (2, 1)


def test_the_still_of_an_unchanged_run_is_not_fetched_again(displayed, fake_server, fake_kernel):
    fake_kernel.trigger("post_run_cell")
    assert fake_server.requests.count("still") == 1


def test_between_cells_the_still_follows_a_step_on_the_page(displayed, fake_server, poll):
    fake_server.run.tick = 1
    assert poll() == "tick 1"


def test_the_still_of_a_playing_run_is_renewed_every_100_ticks(displayed, fake_server, poll):
    displayed.resume()
    shown = []
    for tick in 99, 100, 199, 200, 50:  # At last, the page opens a branch at an earlier tick.
        fake_server.run.tick = tick
        shown.append(poll())
    assert shown == ["tick 0", "tick 100", "tick 100", "tick 200", "tick 50"]


def test_the_thread_does_not_renew_a_still_while_a_cell_runs(
    displayed, fake_server, fake_kernel, poll
):
    fake_kernel.trigger("pre_run_cell")
    fake_server.run.tick = 7
    assert poll() == "tick 0"


def test_the_thread_waits_for_the_end_of_the_first_cell(fake_server, poll):
    rs.serve(SMALL, paused=True)._ipython_display_()
    fake_server.shown_cells = [fake_server.cell_id]
    fake_server.run.tick = 7
    assert poll() == "tick 0"


def test_the_thread_skips_an_output_without_a_page(displayed, fake_server, poll):
    fake_server.shown_cells = []
    fake_server.run.tick = 7
    assert poll() == "tick 0"


def test_the_last_still_remains_after_the_server_has_stopped(displayed, fake_server, poll):
    fake_server.is_running = False
    assert poll() == "tick 0"
    assert "<p>tick 0</p>" in displayed._repr_html_()


def test_a_cell_that_the_server_does_not_know_is_no_longer_watched(
    displayed, fake_server, fake_kernel
):
    fake_server.refuse("progress", "unknown-run")
    fake_kernel.trigger("post_run_cell")
    fake_server.requests.clear()
    fake_kernel.trigger("post_run_cell")
    assert fake_server.requests == []


def test_a_refused_still_is_not_requested_again_until_the_run_changes(displayed, fake_server, poll):
    fake_server.run.tick = 7
    fake_server.refuse("still", "busy")
    assert [poll(), poll()] == ["tick 0", "tick 0"]
    fake_server.run.tick = 8
    assert poll() == "tick 8"


def test_a_pickled_dashboard_controls_and_shows_the_same_run(displayed):
    copy = pickle.loads(pickle.dumps(displayed))
    copy.step(7)
    assert displayed.tick == 7
    assert "<p>tick 7</p>" in copy._repr_html_()

"""`rs.serve` and the commands of its result, as docs/how-to/jupyter.md describes them."""

import os
from pathlib import Path

import pytest

import ringscope as rs
from ringscope.peers.python.loading.files import stored_text_of
from ringscope.simulation.scenario.rules import NEWEST_RULES

SMALL = "MAX_NNB: 3\nTICKS: 40\n"


class Tree(rs.Node):
    HEIGHT = 2


@pytest.fixture(autouse=True)
def skip_determinism_check(monkeypatch):
    """The check runs a node several times, and `test_live.py` covers it."""
    monkeypatch.setattr("ringscope.notebook.run.check_determinism", lambda _: None)


@pytest.fixture
def live(fake_server):
    return rs.serve(SMALL, paused=True)


@pytest.fixture
def finished(live):
    live.finish()
    return live


# --- serve ----------------------------------------------------------------------------------------


def test_serve_starts_the_scenario_with_its_timeline_and_settings(fake_server):
    live = rs.serve(SMALL, "AT 20 FAIL 3", seed=7, name="a: b")
    assert fake_server.run.conf == SMALL + "SEED: 7\nAT 20 FAIL 3\n"
    assert fake_server.run.name == "a- b"
    assert live.url == "http://server.example/runs/r1"


def test_serve_passes_on_the_address_of_the_server(fake_server):
    address = {"hub": "https://hub.example", "port": 5001, "public_url": "https://own.example"}
    rs.serve(**address)
    assert fake_server.address == address


def test_serve_without_a_scenario_shows_the_start_page_and_has_no_run(fake_server):
    live = rs.serve()
    assert (live.url, fake_server.runs) == ("http://server.example/", {})
    with pytest.raises(rs.ScenarioError, match="no run yet"):
        live.step()


@pytest.mark.parametrize(
    ("paused", "state"), [(None, "running"), (False, "running"), (True, "paused")]
)
def test_in_a_script_the_run_plays_at_once_unless_it_is_paused(fake_server, paused, state):
    rs.serve(SMALL, paused=paused)
    assert (fake_server.run.state, fake_server.cell.plays_when_seen) == (state, False)


@pytest.mark.parametrize(("paused", "plays_when_seen"), [(None, True), (True, False)])
def test_in_a_notebook_the_run_waits_for_its_page(
    fake_server, fake_kernel, paused, plays_when_seen
):
    rs.serve(SMALL, paused=paused)
    assert fake_server.run.state == "paused"
    assert fake_server.cell.plays_when_seen is plays_when_seen


@pytest.mark.parametrize("height", [0, -1, 1.5, "tall"])
def test_an_invalid_height_starts_nothing(fake_server, height):
    with pytest.raises(ValueError, match=f"height must be .* found {height!r}"):
        rs.serve(SMALL, height=height)
    assert fake_server.requests == []


def test_height_changes_the_constant_of_a_node_that_has_one(fake_server):
    live = rs.serve(SMALL, node=Tree, height=7)
    assert "HEIGHT: 7\n" in fake_server.run.conf
    assert "height: 7px" not in live._repr_html_()


def test_a_changed_constant_stays_if_height_is_not_given(fake_server):
    rs.serve(SMALL + "HEIGHT: 7\n", node=Tree)
    assert "HEIGHT: 7\n" in fake_server.run.conf


def test_the_server_gets_a_rules_line_only_for_older_rules(fake_server):
    rs.serve(rs.Scenario(SMALL, default_rules=NEWEST_RULES))
    assert fake_server.run.conf == SMALL
    rs.serve(rs.Scenario(SMALL, default_rules=7))
    assert fake_server.run.conf == SMALL + "RULES: 7\n"


@pytest.mark.parametrize(
    ("kind", "message"),
    [("busy", "No. To close a dashboard, clear the output of its cell."), ("invalid", "No.")],
)
def test_only_a_busy_server_advises_to_close_a_dashboard(fake_server, kind, message):
    fake_server.refuse("runs", kind, "No.")
    with pytest.raises(rs.ScenarioError) as raised:
        rs.serve(SMALL)
    assert str(raised.value) == message


# --- the user's code ------------------------------------------------------------------------------


def test_the_server_loads_a_users_class_before_it_starts_the_run(fake_server):
    code = rs.load(SMALL, node=Tree).code
    rs.serve(SMALL, node=Tree)
    assert os.listdir(fake_server.folder) == ["Tree.py"]
    assert (fake_server.folder / "Tree.py").read_text() == stored_text_of(code)
    assert fake_server.requests[:2] == ["Tree", "runs"]
    assert f"NODE: {code.reference}\n" in fake_server.run.conf


def test_an_example_is_not_sent_to_the_server(fake_server):
    rs.serve(SMALL, node="gossip")
    assert os.listdir(fake_server.folder) == []


def test_serving_a_class_replaces_its_earlier_version(fake_server):
    current = fake_server.folder / "Tree.py"
    current.write_text("earlier")
    rs.serve(SMALL, node=Tree)
    assert current.read_text() != "earlier"


def test_the_code_of_a_run_becomes_the_current_version_if_there_is_none(fake_server):
    rs.serve(rs.run(SMALL, node=Tree))
    assert os.listdir(fake_server.folder) == ["Tree.py"]


def test_serving_a_run_keeps_the_current_version_and_ignores_its_error(fake_server):
    current = fake_server.folder / "Tree.py"
    current.write_text("newer")
    fake_server.node_error = "Tree.py has a syntax error"
    run = rs.run(SMALL, node=Tree)
    rs.serve(run)
    assert current.read_text() == "newer"
    assert os.listdir(fake_server.folder / "legacy") == [f"{run.scenario.code.reference}.py"]


def test_code_that_the_server_cannot_load_starts_no_run(fake_server):
    fake_server.node_error = "no module named helpers"
    with pytest.raises(rs.ScenarioError, match="no module named helpers"):
        rs.serve(SMALL, node=Tree)
    assert fake_server.runs == {}


def test_the_server_is_told_the_folder_of_a_solution(fake_server, monkeypatch):
    scenario = rs.load(SMALL, node=Tree)
    monkeypatch.setitem(vars(scenario.code), "_solution_path", Path("mp2"))
    rs.serve(scenario)
    assert (fake_server.folder / f"{scenario.code.reference}.folder").read_text() == "mp2"


# --- step and finish ------------------------------------------------------------------------------


def test_step_computes_more_ticks_from_the_current_one(live):
    assert live.tick == 0
    live.step(10)
    live.step(15)
    assert live.tick == 25
    live.step()
    live.step(1)
    assert live.tick == 27


def test_step_leaves_a_playing_run_paused(live, fake_server):
    live.resume()
    live.step(5)
    assert (live.tick, fake_server.run.state) == (5, "paused")


def test_step_stops_at_the_end_of_the_run(live, fake_server):
    live.step(100)
    assert (live.tick, fake_server.run.state, len(fake_server.runs)) == (40, "finished", 1)


def test_step_goes_on_if_the_page_ends_it_early(live, fake_server):
    fake_server.longest_step = 4
    live.step(10)
    assert live.tick == 10


@pytest.mark.parametrize("ticks", [0, -1, 1.5, "3"])
def test_step_needs_a_whole_positive_number(live, ticks):
    with pytest.raises(ValueError, match=f"ticks must be .* found {ticks!r}"):
        live.step(ticks)


def test_finish_computes_the_rest_and_does_not_continue_a_finished_run(live, fake_server):
    live.step(10)
    live.finish()
    live.finish()
    assert (live.tick, fake_server.run.state, len(fake_server.runs)) == (40, "finished", 1)


def test_an_interrupt_pauses_the_run(live, fake_server):
    fake_server.failures["step"] = KeyboardInterrupt()
    with pytest.raises(KeyboardInterrupt):
        live.finish()
    assert fake_server.requests[-3:] == ["pause", "step", "pause"]


def test_it_is_no_error_if_the_page_finishes_the_run_during_a_step(live, fake_server):
    fake_server.refuse("step", "ended")
    live.step()
    fake_server.refuse("step", "busy", "Try later.")
    with pytest.raises(rs.ScenarioError, match="Try later"):
        live.step()


def test_a_run_that_breaks_reports_the_tick_and_the_error(live, fake_server):
    fake_server.breaks_at = 12
    with pytest.raises(rs.ScenarioError, match="stopped at tick 12: division by zero"):
        live.finish()
    assert fake_server.requests.count("step") == 1


# --- pause, resume and inject ---------------------------------------------------------------------


def test_resume_and_pause_start_and_stop_playing(live, fake_server):
    live.resume()
    assert fake_server.run.state == "running"
    live.pause()
    assert fake_server.run.state == "paused"


def test_inject_adds_each_line_to_the_next_tick_and_keeps_the_run_paused(live, fake_server):
    live.step(20)
    live.inject("FAIL 1", "", "FAIL 2\n \nJOIN 4\n")
    assert fake_server.run.actions == ["AT 20 FAIL 1", "AT 20 FAIL 2", "AT 20 JOIN 4"]
    assert fake_server.run.state == "paused"


@pytest.mark.parametrize("actions", [(), ("",), (" \n",), (8,), ("FAIL 1", 8), (["FAIL 1"],)])
def test_inject_needs_actions_as_strings(live, fake_server, actions):
    with pytest.raises(TypeError, match="pass each action as a string"):
        live.inject(*actions)
    assert fake_server.run.actions == []


def test_only_a_command_for_playback_stops_the_run_from_playing_when_seen(fake_server, fake_kernel):
    live = rs.serve(SMALL)
    live.inject("FAIL 1")
    assert fake_server.cell.plays_when_seen
    live.pause()
    assert not fake_server.cell.plays_when_seen


@pytest.mark.parametrize(
    ("command", "tick", "actions", "state"),
    [
        (lambda live: live.inject("FAIL 2"), 40, ["AT 40 FAIL 2"], "paused"),
        (lambda live: live.step(5), 45, [], "paused"),
        (lambda live: live.resume(), 40, [], "running"),
    ],
    ids=["inject", "step", "resume"],
)
def test_a_finished_run_continues_in_a_branch_with_500_more_ticks(
    finished, fake_server, command, tick, actions, state
):
    command(finished)
    branch = fake_server.run
    assert (branch.parent, branch.ticks) == ("r1", 540)
    assert (branch.tick, branch.actions, branch.state) == (tick, actions, state)
    assert finished.url == "http://server.example/runs/r2"


def test_pause_does_not_continue_a_finished_run(finished, fake_server):
    finished.pause()
    assert list(fake_server.runs) == ["r1"]


def test_an_invalid_action_does_not_continue_a_finished_run(finished, fake_server):
    fake_server.refuse("actions", "invalid", "There is no peer 99.")
    with pytest.raises(rs.ScenarioError, match="no peer 99"):
        finished.inject("FAIL 99")
    assert list(fake_server.runs) == ["r1"]


def test_a_broken_run_is_not_continued(live, fake_server):
    fake_server.run.state = "broken"
    with pytest.raises(rs.ScenarioError, match="has ended"):
        live.resume()
    assert list(fake_server.runs) == ["r1"]


# --- run, tick and url ----------------------------------------------------------------------------


def test_run_is_kept_until_the_text_or_the_name_on_the_page_changes(live, fake_server):
    first = live.run
    live.step(10)
    assert live.run is first

    fake_server.run.conf += "AT 10 FAIL 3\n"
    with_fault = live.run
    assert with_fault.scenario.text == SMALL + "AT 10 FAIL 3\n"
    assert live.run is with_fault
    assert first.scenario.text == SMALL

    fake_server.run.name = "renamed"
    assert live.run.scenario.name == "renamed"


def test_the_replay_of_a_log_has_no_run(live, fake_server):
    fake_server.run.origin = "log"
    with pytest.raises(rs.ScenarioError, match="replay of a log"):
        _ = live.run


def test_a_dashboard_follows_only_the_page_in_its_own_cell(fake_server):
    other = rs.serve(SMALL, paused=True)
    live = rs.serve(SMALL, paused=True)
    fake_server.cell.run = fake_server.add_run("opened", SMALL).id
    live.step(5)
    assert (live.url, live.tick) == ("http://server.example/runs/r3", 5)
    assert live.run.scenario.name == "opened"
    assert (other.url, other.tick) == ("http://server.example/runs/r1", 0)


def test_a_changed_url_stays_while_the_page_shows_the_first_run(live):
    live.url += "?tab=messages"
    assert repr(live) == "Ringscope is at http://server.example/runs/r1?tab=messages"


def test_without_its_server_a_dashboard_has_only_its_url(live, fake_server):
    fake_server.refuse(fake_server.cell_id, "unknown-run")
    assert live.url == "http://server.example/runs/r1"
    fake_server.is_running = False
    assert live.url == "http://server.example/runs/r1"
    with pytest.raises(ConnectionError):
        live.step()


def test_only_an_attribute_of_a_run_gets_the_advice_to_use_live_run(live):
    with pytest.raises(AttributeError, match=r"no attribute verdict; use live\.run\.verdict$"):
        _ = live.verdict
    with pytest.raises(AttributeError, match=r"no attribute colour$"):
        _ = live.colour

"""The result of `rs.serve` drives one run together with its page, which REST calls imitate here."""

import pickle
import re
import signal
from concurrent.futures import ThreadPoolExecutor
from threading import main_thread

import pytest
import requests
import socketio
from tests.notebook.test_run import pictures_in
from tests.waiting import PATIENCE, wait_until

import ringscope as rs
from ringscope.notebook import dashboard
from ringscope.notebook.serving import process

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("notebook_server")]

LONG = "MAX_NNB: 5\nTICKS: 10000\n"


def read(live, topic=""):
    return requests.get(live.url.replace("/runs/", "/api/runs/") + topic, timeout=PATIENCE).json()


def post(live, command, **body):
    url = f"{live.url.replace('/runs/', '/api/runs/')}/{command}"
    return requests.post(url, json=body, timeout=PATIENCE).json()


def report(live, event, *arguments):
    """Send an event as the page in the cell of `live` does."""
    cell = re.search(r'name="ringscope-cell-(\w+)"', live._repr_html_())[1]
    with requests.Session() as session, socketio.SimpleClient(http_session=session) as page:
        page.connect(live.url, namespace="/cell", transports=["polling"], wait_timeout=PATIENCE)
        page.call(event, (cell, *arguments), timeout=PATIENCE)


def test_run_has_the_faults_from_cells_and_from_the_page():
    live = rs.serve("read", paused=True)
    live.step(140)
    live.inject("FAIL 8")
    assert (live.tick, read(live)["actions"]) == (140, ["AT 140 FAIL 8"])
    before = live.run
    live.step(260)
    assert live.run is before, "its results are not computed again"
    post(live, "actions", line="DROP 0.1 UNTIL 405")
    live.finish()
    live.finish()
    expected = rs.run("read", "AT 140 FAIL 8\nAT 400 DROP 0.1 UNTIL 405")
    assert live.run.id == read(live)["run_id"] == expected.id != before.id
    assert live.run.verdict == expected.verdict
    assert (live.tick, read(live)["state"]) == (700, "finished")


def test_a_fault_may_come_before_the_same_fault_of_the_scenario():
    live = rs.serve("MAX_NNB: 5\nTICKS: 90\nAT 50 FAIL 3\nAT 60 LEAVE 4\nAT 70 JOIN 6", paused=True)
    live.step(20)
    live.inject("FAIL 3", "FAIL 4\nJOIN 6\n")
    assert live.run.id == read(live)["run_id"]


def test_only_the_dashboard_whose_page_opens_a_branch_follows_it():
    live, other = rs.serve("read", paused=True), rs.serve("read", paused=True)
    live.step(200)
    parent, branch = read(live), post(live, "branches", tick=120, line="FAIL 3")
    assert live.tick == 200, "a branch from another client is not this cell's"
    report(live, "opened", branch["id"])
    live.step(10)
    assert (live.tick, live.run.id) == (130, rs.run("read", "AT 120 FAIL 3").id)
    assert live.url.endswith(branch["id"])
    assert (other.tick, other.run.id) == (0, rs.run("read").id)
    report(live, "opened", parent["id"])
    assert live.tick == 200


@pytest.mark.parametrize(
    ("command", "actions", "state"),
    [
        (lambda live: live.inject("FAIL 2", "FAIL 3"), ["AT 40 FAIL 2", "AT 40 FAIL 3"], "paused"),
        (lambda live: live.step(5), [], "paused"),
        (lambda live: live.resume(), [], "running"),
    ],
    ids=["inject", "step", "resume"],
)
def test_a_command_continues_a_finished_run_in_a_longer_branch(command, actions, state):
    live = rs.serve("MAX_NNB: 5\nTICKS: 40\n", paused=True)
    live.finish()
    finished = read(live)
    command(live)
    branch = read(live)
    assert (branch["parent"], branch["forked_at"], branch["ticks"]) == (finished["id"], 40, 540)
    assert (branch["actions"], branch["state"]) == (actions, state)
    live.finish()
    assert (live.tick, live.run.id) == (540, branch["run_id"])


def test_the_output_has_the_ring_and_the_answer_of_the_newest_tick():
    live = rs.serve("read", paused=True)
    assert "before tick 0" in live._repr_html_()
    live.step(120)
    live.inject("FAIL 10", "FAIL 5", "FAIL 2")
    live.step(29)
    still, _ = live._repr_html_().split("<iframe")
    assert "are lost after your crash of peers 2, 5 and 10" in still
    [picture] = pictures_in(still)
    for shown in still, picture:
        assert "at tick 148" in shown
        assert "13 of 100 keys are on no running peer" in shown


def test_in_a_script_the_run_plays_at_once_and_can_be_paused_and_resumed():
    live = rs.serve(LONG)
    states = [read(live)["state"]]
    for command in live.pause, live.resume, live.step:
        command()
        states.append(read(live)["state"])
    assert states == ["running", "paused", "running", "paused"]


def test_in_a_notebook_the_run_plays_when_seen_unless_a_cell_controls_it(monkeypatch):
    monkeypatch.setattr(dashboard, "is_in_notebook", lambda: True)
    plain, stepped, paused = rs.serve(LONG), rs.serve(LONG), rs.serve(LONG, paused=True)
    stepped.step(5)
    assert (plain.tick, read(plain)["state"]) == (0, "paused")
    for live, state in (plain, "running"), (stepped, "paused"), (paused, "paused"):
        report(live, "seen")
        assert read(live)["state"] == state
    plain.pause()


@pytest.mark.parametrize("values", [{"seed": 7}, {"rules": 7}, {"name": "a/b: 100%"}])
def test_an_existing_run_keeps_its_id(values):
    run = rs.run("read", "AT 120 FAIL 3", **values)
    live = rs.serve(run, paused=True)
    assert live.run.id == read(live)["run_id"] == run.id


@pytest.mark.parametrize("peers", [3, 20], ids=["in the server", "in a worker"])
def test_a_class_from_a_cell_has_the_same_run_on_the_page(peers):
    class Tree(rs.Node):
        HEIGHT = 2

        def start(self):
            self.levels = f"{self.HEIGHT} levels"

    # Until release 0.12, `height` could only mean the node's constant.
    text, values = f"MAX_NNB: {peers}\nTICKS: 30\n", {"node": Tree, "height": 7}
    live = rs.serve(text, paused=True, **values)
    live.step(10)
    live.inject("FAIL 2")
    live.finish()
    assert live.run.id == read(live)["run_id"] == rs.run(text, "AT 10 FAIL 2", **values).id
    assert "7 levels" in str(read(live, "/snapshot"))
    assert read(live, "/determinism") == {"difference": None}


def test_serving_an_old_run_does_not_make_its_code_the_current_version():
    old, new = (rs.run(LONG, node=type("Mine", (rs.Node,), {"word": word})) for word in "ab")
    current = rs.serve(new.scenario, paused=True)
    assert read(rs.serve(old, paused=True))["run_id"] == old.id != new.id
    assert post(current, "renew")["run_id"] == new.id


@pytest.mark.parametrize(
    ("mistake", "kind", "cause"),
    [
        (lambda live: live.inject("FAIL 2", "FAIL 99"), rs.ScenarioError, "99"),
        (lambda live: live.inject(8), TypeError, "string"),
        (lambda live: live.inject(""), TypeError, "FAIL 3"),
        (lambda live: live.step(-1), ValueError, "-1"),
        (lambda live: live.step(1.5), ValueError, "1.5"),
        (lambda live: (live.finish(), live.inject("FAIL 99")), rs.ScenarioError, "99"),
        (lambda live: live.verdict, AttributeError, "live.run.verdict"),
        (lambda live: rs.serve().step(), rs.ScenarioError, "no run"),
        (lambda live: rs.serve("read", height="tall"), ValueError, "tall"),
        (lambda live: rs.serve("read", hub="localhost"), ValueError, "localhost"),
    ],
)
def test_a_mistake_gives_a_short_message_and_keeps_the_run(mistake, kind, cause):
    live = rs.serve("MAX_NNB: 5\nTICKS: 40\n", paused=True)
    live.step(20)
    with pytest.raises(kind, match=cause) as raised:
        mistake(live)
    assert len(raised.value._render_traceback_()) <= 3
    assert read(live)["actions"] == []


@pytest.mark.posix("signals to a thread")
def test_an_interrupt_pauses_the_run_and_keeps_the_server():
    live = rs.serve("MAX_NNB: 2000\nTICKS: 10000\n", paused=True)

    def interrupt():
        wait_until(lambda: live.tick, "the run advances")
        signal.pthread_kill(main_thread().ident, signal.SIGINT)

    # A process that a shell starts in the background ignores this signal.
    handler = signal.signal(signal.SIGINT, signal.default_int_handler)
    with ThreadPoolExecutor(1) as pool:
        pool.submit(interrupt)
        with pytest.raises(KeyboardInterrupt):
            live.finish()
    signal.signal(signal.SIGINT, handler)
    tick = live.tick
    assert read(live, "/snapshot")["tick"] == live.tick == tick < 10000


def test_without_its_server_a_dashboard_keeps_its_url_and_refuses_commands():
    live = rs.serve("read", paused=True)
    url = live.url = f"{live.url}?tab=messages"
    assert pickle.loads(pickle.dumps(live)).url == url
    process._server.stop()
    assert url in live._repr_html_()
    with pytest.raises(ConnectionError, match=r"rs\.serve"):
        live.step()
    rs.serve(port=process._server.port)
    with pytest.raises(rs.ScenarioError, match="earlier server"):
        live.step()

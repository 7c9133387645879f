"""A node of an assignment that floods the network is stopped, except in a grade book."""

from pathlib import Path

import pytest

from ringscope.checking.history.node_errors import NodeErrors
from ringscope.checking.result.campaign import grade_seed
from ringscope.grading.submissions.programs import node_main
from ringscope.peers.python.runaway import MAX_IN_WINDOW
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario.with_node import course_scenarios, node_code, parse_with_node

NODE = """from ringscope import Node

class Mine(Node):
    def start(self):
        self.members = dict.fromkeys(self.peers)

    def tick(self):
        {tick}

    def on_hello(self, sender):
        {hello}
"""
HELLO = 'self.send(self.peers, "hello")'


def written(tmp_path: Path, tick: str, hello: str = "pass") -> Path:
    (file := tmp_path / "mine.py").write_text(NODE.format(tick=tick, hello=hello), "utf-8")
    return file


def errors_of(file: Path, settings: str = "MAX_NNB: 10") -> NodeErrors:
    scenario = parse_with_node(f"{settings}\nTICKS: 45\n", "test", "test", node_code(file))
    RunInputs.of(scenario).run([errors := NodeErrors()])
    return errors


def test_a_run_is_stopped_when_all_peers_together_exceed_the_message_limit(tmp_path, monkeypatch):
    monkeypatch.setitem(MAX_IN_WINDOW, "messages", 500)
    stop = errors_of(written(tmp_path, HELLO)).stop
    # Once all peers have started, they send 100 messages per tick. The run stops at 1,000 too many.
    assert (stop.limit, stop.line, stop.tick) == ("messages", 8, 15)


@pytest.mark.slow
def test_a_message_flood_is_reported_with_its_line_and_amplification(tmp_path):
    scenarios = course_scenarios(node_code(written(tmp_path, HELLO, HELLO)))
    [check] = grade_seed(scenarios[:1], 1).properties
    [cause] = check.explanation.defects
    assert (cause.id, cause.place) == ("flood", "mine.py:11")
    assert (
        'incoming "hello". The number of new messages for each incoming message was 10'
        in cause.finding
    )
    assert "These are the points earned before the run was stopped" in check.reason


@pytest.mark.slow
@pytest.mark.parametrize(
    ("times", "settings", "is_stopped"),
    [
        (24, "MAX_NNB: 10", False),
        (28, "MAX_NNB: 10", True),
        (28, "MAX_NNB: 11", False),
        (28, "MAX_NNB: 10\nRULES: 9", False),
    ],
)
def test_the_flood_limit_grows_with_the_group_and_is_off_under_rules_9(
    tmp_path, times, settings, is_stopped
):
    file = written(tmp_path, f"for _ in range({times}): {HELLO}")
    assert bool(errors_of(file, settings).stop) == is_stopped


@pytest.mark.slow
def test_the_second_endless_loop_stops_the_run(tmp_path):
    errors = errors_of(written(tmp_path, "while self.now > 5: pass"))
    assert [event.limit for event in errors.events] == [None, "time"]
    assert errors.text.endswith("Ringscope stopped all peers at tick 6.")


@pytest.mark.slow
def test_a_grade_book_run_is_not_stopped_by_a_message_flood(tmp_path, monkeypatch):
    file = written(tmp_path, f"for _ in range(28 * (self.now < 50)): {HELLO}")
    (conf := tmp_path / "short.conf").write_text("MAX_NNB: 10\nTICKS: 60\nAT 55 FAIL 2\n", "utf-8")
    assert errors_of(file).stop
    monkeypatch.chdir(tmp_path)
    node_main.run_node(str(file), "1", str(conf))
    assert "Node failed at time=55" in Path("dbg.log").read_text("utf-8")

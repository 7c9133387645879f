"""In IPython, a mistake is one message with the right line, and a bug keeps its traceback."""

import pickle

import pytest

import ringscope as rs
from ringscope.simulation.rerun import QueryError
from ringscope.support.tracebacks import brief

SMALL = "MAX_NNB: 4\nTICKS: 50\nAT 20 FAIL 1\n"


@pytest.fixture(autouse=True)
def without_full_tracebacks(monkeypatch):
    monkeypatch.delenv("RINGSCOPE_TRACEBACK", raising=False)


@pytest.mark.parametrize(
    ("call", "kind", "words"),
    [
        ("rs.run('raed.conf')", rs.ScenarioError, "raed.conf"),
        ("rs.run(run, fanout=0)", rs.ScenarioError, "^FANOUT"),
        ("rs.run(run, ticks=10)", rs.ScenarioError, "`AT 20 FAIL 1`"),
        ("rs.run(run, fanuot=1)", TypeError, "fanuot"),
        ("rs.run(run, ['AT 30 FAIL 3'])", TypeError, "timeline"),
        ("rs.run(run, node=5)", TypeError, "node"),
        ("rs.run(None)", TypeError, "scenario"),
        ("rs.run(rs.Node())", TypeError, "class Node"),
        ("run.branch(30, 'FAIL 2', 'FIAL 3')", rs.ScenarioError, "^action 2"),
        ("run.why(99)", QueryError, "99"),
        ("run.why()", TypeError, "one question"),
        ("run.why(removed='1', by=2)", TypeError, "removed"),
        ("run.at(99)", ValueError, "99"),
        ("run.compare('read')", TypeError, "other"),
        ("run.save('no/such/folder.conf')", FileNotFoundError, "folder.conf"),
        ("rs.sweep(run, rs.Measure, seed=1)", NotImplementedError, "on_event"),
        ("rs.grade(run, executor=4)", TypeError, "executor"),
        ("rs.hunt(5)", TypeError, "5"),
        ("rs.Cluster('read')", TypeError, "rs.load"),
        ("rs.judge_run('read', 1)", TypeError, "rs.load"),
        ("rs.Assumptions(loss='x')", ValueError, "loss"),
    ],
)
def test_mistake_is_shown_as_its_message_and_the_users_lines(call, kind, words):
    with pytest.raises(kind, match=words) as caught:
        eval(compile(call, "cell", "eval"), {"rs": rs, "run": rs.run(SMALL)})
    message, cell, this_test = caught.value._render_traceback_()
    assert message == f"{kind.__name__}: {caught.value}"
    assert "cell, line 1" in cell
    assert "eval(compile(" in this_test


def test_errors_in_a_timeline_count_its_own_lines():
    with pytest.raises(rs.ScenarioError) as caught:
        rs.load(SMALL, "AT 30 FAIL 2\nAT 31 FAIL 2\nAT 32 FAIL 1", seed=3)
    first, second = str(caught.value).splitlines()
    assert caught.value.line == 2
    assert first.startswith("timeline, line 2: peer 2 failed at tick 30 (timeline, line 1)")
    assert second.startswith("timeline, line 3:")
    assert "`AT 20 FAIL 1`" in second


def test_warning_about_a_timeline_counts_its_own_lines_and_is_logged_once(caplog):
    rs.run(rs.run(SMALL, "AT 30 CREATE tea hot\nAT 35 READ Tea")).branch(40, "FAIL 2")
    [warning] = caplog.messages
    assert "timeline, line 2" in warning


def test_error_in_the_scenario_itself_keeps_its_line():
    with pytest.raises(rs.ScenarioError, match=r"^scenario\.conf, line 4"):
        rs.load(SMALL + "FANOUT: 0", "AT 30 FAIL 2", seed=3)


def test_branch_warns_if_an_action_is_given_in_place_of_the_tick(caplog):
    rs.run(SMALL).branch("FAIL 2")
    assert len(caplog.records) == 1


def test_run_stands_for_its_scenario_but_a_live_dashboard_does_not():
    class Live:
        run = property(lambda self: pytest.fail("the server must not be asked"))

    run = rs.run(SMALL, seed=3)
    assert rs.run(run).id == run.id
    with pytest.raises(TypeError, match=r"use live\.run"):
        rs.run(Live())


def test_bug_in_a_users_measure_keeps_its_traceback():
    class Faulty(rs.Measure):
        def on_event(self, event):
            int("x")

    with pytest.raises(ValueError, match="'x'") as caught:
        rs.sweep(SMALL, Faulty, seed=1)
    assert not hasattr(caught.value, "_render_traceback_")


def test_brief_error_can_come_from_a_worker_process():
    copy = pickle.loads(pickle.dumps(brief(ValueError("wrong"))))
    assert (type(copy), copy._render_traceback_()) == (ValueError, ["ValueError: wrong"])


def test_environment_variable_restores_the_traceback(monkeypatch):
    monkeypatch.setenv("RINGSCOPE_TRACEBACK", "1")
    with pytest.raises(rs.ScenarioError) as caught:
        rs.load("raed")
    assert caught.value._render_traceback_()[0].startswith("Traceback")

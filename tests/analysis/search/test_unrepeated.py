"""A violation that has been seen is reported, whatever happens when it is played again."""

import sys
from concurrent.futures import ThreadPoolExecutor
from threading import current_thread, main_thread

import pytest
from click.testing import CliRunner

import ringscope as rs
from ringscope.analysis.search import attempts
from ringscope.analysis.search.schedules import RandomSchedules
from ringscope.analysis.search.search import search
from ringscope.analysis.search.shrink import ShrinkState
from ringscope.analysis.search.swarm import Swarm
from ringscope.checking.audit.violation import Violation
from ringscope.cli import main

SEEN = Violation("invariant", 7, "It is false.")
LINES = "MAX_NNB: 2\nTICKS: 30\nAT 9 PAUSE 1 UNTIL 12\n"


class Idle(rs.Node):
    def tick(self):
        pass


def checked_by(monkeypatch, find_violation):
    """Let `find_violation` decide on each run, by its scenario and whether it is lean."""
    original = attempts.first_violation

    def first_violation(scenario, *arguments, is_lean=False, reached=None, on_checked=None):
        original(scenario, *arguments[:3])
        return find_violation(scenario, is_lean)

    monkeypatch.setattr(attempts, "first_violation", first_violation)


def hunt(faults="swarm", **options):
    return [*rs.hunt(LINES, node=Idle, faults=faults, schedules=2, **options)]


@pytest.mark.parametrize("faults", ["swarm", "pause"])
def test_unrepeatable_violation_is_reported_with_its_whole_schedule(monkeypatch, faults):
    checked_by(monkeypatch, lambda _, is_lean: SEEN if is_lean else None)
    [finding] = hunt(faults, findings=2)
    assert (finding.broken, finding.schedule, finding.is_repeatable) == (SEEN, 0, False)
    assert "when schedule 0 was run again, it violated nothing" in finding.advice[0]
    assert "AT 9 PAUSE 1 UNTIL 12" in finding.actions
    assert [*map(str, rs.load(finding.conf).timeline)] == finding.actions


@pytest.mark.slow
def test_violation_lost_in_shrinking_is_reported_with_the_lines_that_caused_it(monkeypatch):
    checked_by(monkeypatch, lambda run, is_lean: SEEN if is_lean or run.timeline else None)
    [finding] = hunt()
    assert (finding.is_repeatable, bool(finding.actions)) == (False, True)
    assert "after shrinking" in finding.advice[0]


@pytest.mark.slow
@pytest.mark.parametrize("is_repeatable", [True, False])
def test_violation_seen_only_in_a_worker_is_reported_as_unrepeatable(monkeypatch, is_repeatable):
    checked_by(
        monkeypatch, lambda *_: SEEN if is_repeatable or current_thread() != main_thread() else None
    )
    with ThreadPoolExecutor(1) as executor:
        [finding] = hunt(executor=executor)
    assert finding.is_repeatable == is_repeatable
    assert ("in another process" in "".join(finding.advice)) != is_repeatable


@pytest.mark.parametrize(("repeats", "findings"), [(True, 0), (False, 1)])
def test_liveness_violation_explained_by_message_replays_is_not_a_finding(
    monkeypatch, repeats, findings
):
    early = [Violation("eventually", 7, "It is still false.")]
    monkeypatch.setattr(Swarm, "replayed", property(lambda swarm: [*swarm.scenario.timeline]))
    checked_by(
        monkeypatch,
        lambda _, is_lean: (early[0] if repeats else early.pop()) if is_lean and early else None,
    )
    assert len(hunt()) == findings


def test_error_in_shrinking_does_not_lose_the_violation(monkeypatch):
    def refuse(_):
        raise rs.ScenarioError("the process of a peer has died")

    checked_by(monkeypatch, lambda *_: SEEN)
    monkeypatch.setattr(ShrinkState, "take_step", refuse)
    [finding] = hunt()
    assert finding.advice[0].endswith("the process of a peer has died")


def test_error_in_a_later_schedule_does_not_lose_the_violation(monkeypatch):
    module = sys.modules[search.__module__]

    def attempt(plan, number, *arguments):
        if number:
            raise rs.ScenarioError("the process of a peer has died")
        return attempts.attempt(plan, number, *arguments)

    checked_by(monkeypatch, lambda *_: SEEN)
    monkeypatch.setattr(module, "attempt", attempt)
    searching = search(RandomSchedules(rs.load(LINES, node=Idle)), findings=0)
    assert next(searching).broken == {("swarm", "invariant"): [0]}
    with pytest.raises(rs.ScenarioError, match="has died"):
        next(searching)
    done = CliRunner().invoke(main, "hunt --count --jobs 1")
    assert (done.exit_code, "Violated invariant" in done.output) == (2, True)

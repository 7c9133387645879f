"""The work for a result is in proportion to the run, and saving that work changes no result."""

from collections import Counter

import pytest
from tests.checking.audit.conftest import report_on

import ringscope as rs
from ringscope.analysis.runs.engine import RunEngine
from ringscope.checking.audit.damage_blame import DamageBlame
from ringscope.checking.audit.known_answers import KnownAnswers
from ringscope.checking.audit.run_blame import RunBlame
from ringscope.checking.audit.saved_states import SavedStates
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.inputs import RunInputs

PERIOD = 100


def scenario_for(faults, clients=""):
    return f"MAX_NNB: 4\nTICKS: {40 + faults * PERIOD}\nAT 20 CREATE tea green\n{clients}"


def splits(count):
    ticks = range(40, 40 + count * PERIOD, PERIOD)
    return {tick: f"AT {tick} PARTITION 1,2 | 3,4 UNTIL {tick + 35}" for tick in ticks}


def clients_in_splits(count):
    """Write on one side of each split, and read the old value on the other side."""
    return "".join(
        f"AT {tick + 5} READ tea VIA 1\nAT {tick + 5} READ tea VIA 3\n"
        f"AT {tick + 25} UPDATE tea at{tick} VIA 1\nAT {tick + 31} READ tea VIA 3\n"
        for tick in splits(count)
    )


@pytest.fixture
def work(monkeypatch):
    """Count the ticks that all clusters compute."""
    counts = Counter()
    advance = Cluster.advance

    def counted(cluster, until):
        counts["ticks"] -= cluster.tick
        events = advance(cluster, until)
        counts["ticks"] += cluster.tick
        return events

    monkeypatch.setattr(Cluster, "advance", counted)
    return counts


@pytest.mark.parametrize("has_clients", [False, pytest.param(True, marks=pytest.mark.slow)])
def test_a_late_fault_costs_no_more_ticks_than_an_early_one(work, has_clients):
    ticks = []
    for count in (2, 6):
        work.clear()
        clients = clients_in_splits(count) if has_clients else ""
        report = report_on(scenario_for(count, clients), "\n".join(splits(count).values()))
        assert [fault.blame for fault in report.faults] == ["added" if has_clients else ""] * count
        ticks.append(work["ticks"] / count)
    assert ticks[1] < 1.2 * ticks[0]


@pytest.mark.slow
def test_each_wrong_answer_is_examined_once(monkeypatch):
    examined = []
    examine = DamageBlame._examine_answer

    def recorded(blame, answer):
        examined.append(answer.tick)
        return examine(blame, answer)

    monkeypatch.setattr(DamageBlame, "_examine_answer", recorded)
    report_on(scenario_for(4, clients_in_splits(4)), "\n".join(splits(4).values()))
    assert len(examined) == len(set(examined)) == 4


def play_live(count):
    """Click the splits, and return the grades on the way."""
    engine = RunEngine(RunInputs.of(rs.load(scenario_for(count, clients_in_splits(count)))), "")
    grades = []
    for tick in range(20, engine.cluster.ticks + 1, 20):
        while engine.cluster.tick < tick:
            assert engine.advance(tick) is None
        grades.append(engine.grade(tick, injected=True))
        if line := splits(count).get(tick):
            engine.inject(line)
    return grades


@pytest.mark.slow
def test_a_live_run_has_the_same_grades_if_nothing_is_reused(monkeypatch, work):
    grades = play_live(3)
    ticks = work.pop("ticks")
    monkeypatch.setattr(SavedStates, "find", lambda *arguments: None)
    monkeypatch.setattr(RunBlame, "adopt", lambda *arguments: None)
    monkeypatch.setattr(RunBlame, "_hides_no_removal", lambda *arguments: False)
    monkeypatch.setattr(KnownAnswers, "copy_before", lambda *arguments: KnownAnswers())
    assert play_live(3) == grades
    assert work["ticks"] > ticks

"""Cross the course's scenarios with the page's faults: correct code is never blamed."""

from collections import Counter
from itertools import cycle
from random import Random

import pytest
from tests.checking.audit.conftest import COURSE

import ringscope as rs
from ringscope.analysis.runs.engine import RunEngine
from ringscope.analysis.search.schedules import RandomSchedules, quiet_scenario
from ringscope.simulation.faults.palette import palette
from ringscope.simulation.inputs import RunInputs
from shortcuts import fill_form

pytestmark = pytest.mark.slow

#: The page offers a crash within a step only for Python nodes.
FORMS = [form for form in palette() if not form.words.startswith(("FAIL AFTER", "FAIL BEFORE"))]
#: What must have happened before a line, for it to have an effect.
PREPARATIONS = {
    "RESTART": "FAIL {peer}",
    "FORGET": "FAIL {peer}",
    "RESUME": "PAUSE {peer}",
    "HEAL": "PARTITION HALVES",
    "HEAL PARTITION": "PARTITION MAJORITY",
    "HEAL DROP": "DROP 0.5",
}


def timeline_of(form, tick, key, random):
    peer = "11" if form.words == "JOIN" else str(random.randint(1, 10))
    until = random.choice([str(tick + 8), str(tick + 30), str(tick + 90), ""])
    entries = {field.name: field.example for field in form.fields}
    line = fill_form(form, entries | {"peer": peer, "sources": peer, "until": until, "key": key})
    if before := PREPARATIONS.get(form.words):
        return f"AT {tick} {before.format(peer=peer)}\nAT {tick + random.randint(1, 60)} {line}"
    return f"AT {tick} {line}"


def finish(scenario):
    engine = RunEngine(RunInputs.of(scenario), "")
    engine.finish()
    return engine


def count_unanswered(engine):
    return sum(op.outcome in ("timeout", "lost") for op in engine.history().operations)


#: The ticks in which a fault may begin: before the test, at its start, and during it.
PHASES = [(5, 90), (98, 102), (140, 330)]


@pytest.mark.parametrize(("name", "ticks"), [*zip(COURSE, cycle(PHASES))], ids=str)
@pytest.mark.release
def test_built_in_store_is_never_broken(name, ticks):
    random, results = Random(f"{name} {ticks}"), Counter()
    key = RunInputs.of(rs.load(name)).tested_key or "key"
    for form in FORMS:
        timeline = timeline_of(form, tick := random.randint(*ticks), key, random)
        engine = finish(rs.load(name, timeline))
        report = engine.grade(700, False).verdict.tolerance
        meanwhile = engine.grade(tick + random.randint(1, 120), False).tolerance
        results[report.result] += 1
        assert "broken" not in (report.result, meanwhile.result), timeline
        assert bool(report.limit) == (report.result == "beyond_limits"), timeline
        if report.result == "survived":
            final = {change.name: change.standing for change in engine.history().properties}
            assert final["completeness"] == "holds", timeline
            assert "violated" not in (final["durability"], final["consistency"]), timeline
            # Only these two scenarios have keys, and no fault of their own that costs an answer.
            assert name not in ("create", "delete") or not count_unanswered(engine), timeline
    assert results["unchecked"] < len(FORMS) / 2


def test_built_in_store_is_not_broken_by_the_schedules_of_the_search():
    schedules, results = RandomSchedules(quiet_scenario()), set()
    for number in range(25):
        schedule = schedules.schedule(number)
        results.add(rs.run(schedule.scenario, seed=schedule.seed).verdict.fault_tolerance)
    assert results == {"survived", "beyond_limits", "unchecked"}

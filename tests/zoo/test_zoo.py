"""Every bug of the zoo is seen by its property, and nothing is wrong without it.

If a bug has to be caught anew because the protocol changed: ``python -m zoo.hunt NAME`` in tests.
"""

import pytest

from ringscope.analysis.search.guarantees import first_violation
from ringscope.simulation.scenario import load_scenario
from zoo.bugs import BUGS
from zoo.hunt import CAUGHT
from zoo.planting import planted


@pytest.mark.slow
@pytest.mark.parametrize("name", BUGS)
def test_zoo_bug_violates_its_property_and_the_correct_code_does_not(name: str) -> None:
    bug, scenario = BUGS[name], load_scenario(CAUGHT / f"{name}.conf")
    with planted(*bug.changes):
        broken = first_violation(scenario, scenario.seed, bug.promise)
    assert broken is not None
    assert broken.property == bug.seen_by
    assert first_violation(scenario.with_(store=None), scenario.seed, bug.promise) is None


def test_zoo_scenarios_and_bugs_have_the_same_names() -> None:
    assert {path.stem for path in CAUGHT.iterdir()} == set(BUGS)


@pytest.mark.slow
def test_the_first_protocol_loses_a_write_in_eight_lines() -> None:
    text = (CAUGHT / "first-protocol.conf").read_text(encoding="utf-8")
    assert len([line for line in text.splitlines() if line and line[0] != "#"]) <= 8

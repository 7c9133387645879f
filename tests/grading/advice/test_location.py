"""The heading of advice names a function only if the mistake is likely to be in it."""

import pytest

import ringscope as rs
from ringscope.grading.advice import defects
from ringscope.grading.advice.live_run import LiveRun
from ringscope.grading.advice.location import with_location
from ringscope.simulation.inputs import RunInputs


@pytest.mark.parametrize(
    ("defect", "function"),
    [
        # A peer also falls silent if another function has left it without a live target.
        (defects.NO_HEARTBEATS, ""),
        (defects.NOT_RAISED, "tick"),
    ],
)
def test_function_in_which_a_defect_shows_is_not_always_blamed(defect, function):
    scenario = rs.load("MAX_NNB: 2\nSINGLE_FAILURE: 1\nTICKS: 105\n", node="gossip")
    run = LiveRun(RunInputs.of(scenario))
    shows_at = run.function("tick").location
    cause = with_location(defect.cause("It shows here.", shows_at=shows_at), run)
    assert shows_at
    assert (cause.place, cause.function, cause.shows_at) == ("", function, shows_at)

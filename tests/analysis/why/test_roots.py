"""A root is what it comes down to: the simulator itself says so, without the line of the root."""

import pytest
from tests.analysis.why.answer_checker import check_answers_of_run

from ringscope.analysis.why.minimal_causes import Actions, minimal_causes
from ringscope.checking.history.incidents import Incident
from ringscope.simulation.faults.peers import Fail


@pytest.mark.slow
@pytest.mark.release
def test_root_causes_in_random_runs_are_confirmed_by_independent_reruns() -> None:
    checked = [answer for seed in range(8) for answer in check_answers_of_run(seed, 7)]
    assert [answer.explanation for answer in checked if not answer.is_true] == []
    kinds = {"success", "failure", "timeout", "complete", "detection", "message"}
    assert {answer.kind for answer in checked} >= kinds


def crash(tick: int) -> Incident:
    return Incident("crashed", tick, None, 1, Fail(tick, 1))


def test_minimal_causes_finds_jointly_needed_and_individually_sufficient_faults() -> None:
    a, b, c = (crash(tick) for tick in (10, 20, 30))
    assert minimal_causes(lambda missing: not missing & {a.action, b.action}, [a, b, c]) == [a, b]
    assert minimal_causes(lambda missing: not missing >= {a.action, b.action}, [a, b, c]) == [a, b]
    assert minimal_causes(lambda missing: len(missing) < 2, [a, b, c]) == [a, b, c]


def test_minimal_causes_searches_all_faults_if_the_candidates_are_not_the_cause() -> None:
    many = [crash(tick) for tick in range(10, 42)]
    wanted = {many[5].action, many[20].action}
    tried: list[Actions] = []

    def happens(missing: Actions) -> bool:
        tried.append(missing)
        return not missing >= wanted

    assert minimal_causes(happens, [many[3]], many) == [many[5], many[20]]
    assert len(tried) < 32
    assert minimal_causes(lambda _: True, [many[3]], many) == []

"""A hunt finds what breaks a promise, and makes it small."""

import sys
from collections.abc import Generator, Iterator
from concurrent.futures import Executor, Future, ThreadPoolExecutor
from contextlib import contextmanager

import pytest

from ringscope.history.properties import judge_run
from ringscope.hunting import Finding, RandomSchedules, hunt, quiet_scenario, search
from ringscope.hunting.guarantees import first_violation
from ringscope.scenario import parse_scenario
from ringscope.scenario.run_id import run_id

#: Half of the group crashes at once, and so do, now and then, all who hold a key.
LOSSES = RandomSchedules(quiet_scenario(), faults=["fail half"])


@pytest.fixture(scope="module")
def loss() -> Finding:
    [finding] = hunt(LOSSES, promise=["durability"], schedules=16)
    return finding


@pytest.mark.slow
def test_a_finding_is_small_and_reads_as_a_sentence(loss: Finding) -> None:
    scenario = parse_scenario(loss.conf, "loss")
    create, *crashes = [action.text for action in scenario.timeline]
    assert create.split()[0] == "CREATE"
    assert create.split()[2] == "old"
    assert 1 <= len(crashes) <= 3
    assert all(words.startswith("FAIL ") for words in crashes)
    assert scenario.peers <= 4


def test_it_says_what_is_wrong_and_shows_it_when_run(loss: Finding) -> None:
    assert loss.conf.startswith(f"# Durability is violated at tick {loss.broken.tick}. No running")
    scenario = parse_scenario(loss.conf, "loss")
    assert run_id(scenario, scenario.seed) == loss.run
    [durability] = [one for one in judge_run(scenario) if one.name == "durability"]
    assert (durability.kept, durability.violated_at) == (False, loss.broken.tick)


@pytest.mark.slow
def test_findings_are_a_generator_as_in_release_0_8(loss: Finding) -> None:
    findings, closed = (hunt(LOSSES, promise=["durability"], schedules=16) for _ in range(2))
    assert isinstance(findings, Generator)
    assert findings.send(None) == loss
    with pytest.raises(KeyboardInterrupt):
        findings.throw(KeyboardInterrupt())
    closed.close()
    assert [*findings, *closed] == []


@pytest.mark.slow
def test_who_shares_the_work_makes_no_difference(loss: Finding) -> None:
    with ThreadPoolExecutor(1) as executor:
        assert [*hunt(LOSSES, promise=["durability"], schedules=16, executor=executor)] == [loss]


@pytest.mark.slow
def test_a_first_finding_waits_for_few_other_schedules(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(sys.modules[search.__module__], "AHEAD", 8)
    submitted: list[object] = []

    class Counting(Executor):
        def submit(self, work, /, *arguments):
            submitted.append(arguments)
            (future := Future()).set_result(work(*arguments))
            return future

    plan = RandomSchedules(quiet_scenario(), faults=["none"], operations=1)
    ahead = [
        len(submitted) - number
        for number, _ in enumerate(search(plan, schedules=128, executor=Counting()))
    ]
    assert (ahead[0], max(ahead), len(submitted)) == (2, 8, 16)


def test_the_store_promises_nothing_about_a_key_whose_holders_all_crash() -> None:
    *_, tried = search(LOSSES, schedules=16)
    assert tried.schedules == {"fail half": 16}
    assert (tried.broken, tried.findings) == ({}, [])


def test_nor_about_a_value_that_was_read_but_never_confirmed() -> None:
    """The client of the create heard nothing, as its peer had crashed."""
    lines = ["16 CREATE tea old VIA 1", "19 FAIL 1", "19 READ tea VIA 3", "20 FAIL 2", "22 FAIL 3"]
    lines += ["22 FAIL 4", "22 RESTART 2", "22 RESTART 3", "22 RESTART 1", "22 RESTART 4"]
    lines += ["50 READ tea VIA 3"]
    text = "MAX_NNB: 4\nTICKS: 60\n" + "".join(f"AT {line}\n" for line in lines)
    assert first_violation(parse_scenario(text, "all"), 425) is None
    broken = first_violation(parse_scenario(text, "all"), 425, ["consistency"])
    assert broken is not None
    assert broken.excuse_name == "lost-replicas"


def test_without_findings_it_only_counts(loss: Finding) -> None:
    *_, tried = search(LOSSES, findings=0, promise=["durability"], schedules=16)
    assert tried.findings == []
    assert tried.broken["fail half", "durability"][0] == loss.schedule


def test_a_bug_can_be_planted() -> None:
    """Crashed peers that nobody removes any more: lists are wrong for ever."""

    @contextmanager
    def planted() -> Iterator[None]:
        with pytest.MonkeyPatch.context() as patch:
            patch.setattr("ringscope.simulation.member_lists.MemberLists.leave", lambda *_: None)
            yield

    plan = RandomSchedules(quiet_scenario(), faults=["leave"], operations=0)
    assert [*hunt(plan, schedules=4)] == []
    [finding] = hunt(plan, schedules=4, within=planted)
    [leave] = parse_scenario(finding.conf, "found").timeline
    assert leave.verb() == "LEAVE"


def test_it_ends_in_time() -> None:
    assert len([*search(LOSSES, schedules=None, seconds=0)]) == 1

"""A hunt finds what breaks a promise, and makes it small."""

import sys
from collections.abc import Generator, Iterator
from concurrent.futures import Executor, Future, ThreadPoolExecutor
from contextlib import contextmanager

import pytest

import ringscope as rs
from ringscope import hunt
from ringscope.analysis.search.finding import Finding
from ringscope.analysis.search.guarantees import first_violation
from ringscope.analysis.search.profiles.profile import StoreProfile
from ringscope.analysis.search.schedules import ExhaustiveSchedules, RandomSchedules, quiet_scenario
from ringscope.analysis.search.search import search
from ringscope.analysis.search.shrink import ShrinkState, _drop_bystanders
from ringscope.checking.audit.violation import Violation
from ringscope.checking.properties import judge_run
from ringscope.simulation.scenario import ScenarioError, parse_scenario
from ringscope.simulation.scenario.run_id import run_id

#: Peers restart without their disks, and so do, now and then, all who hold a key.
LOSSES = RandomSchedules(quiet_scenario(), faults=["stranded"])


@pytest.fixture(scope="module")
def loss() -> Finding:
    [finding] = hunt(LOSSES, promise=["durability"], schedules=16)
    return finding


@pytest.mark.slow
def test_durability_finding_shrinks_to_a_create_and_a_few_crashes(loss: Finding) -> None:
    scenario = parse_scenario(loss.conf, "loss")
    create, *crashes = [action.text for action in scenario.timeline]
    assert create.split()[0] == "CREATE"
    assert create.split()[2] == "old"
    assert 2 <= len(crashes) <= 6
    assert {words.split()[0] for words in crashes} == {"FAIL", "RESTART"}
    assert scenario.peers <= 4


def test_finding_states_the_violation_and_reproduces_the_violation_when_run(loss: Finding) -> None:
    assert loss.conf.startswith(f"# Durability is violated at tick {loss.broken.tick}. A write")
    scenario = parse_scenario(loss.conf, "loss")
    assert run_id(scenario, scenario.seed) == loss.run
    [durability] = [verdict for verdict in judge_run(scenario) if verdict.name == "durability"]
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
def test_hunt_gives_the_same_finding_with_an_executor(loss: Finding) -> None:
    with ThreadPoolExecutor(1) as executor:
        assert [*hunt(LOSSES, promise=["durability"], schedules=16, executor=executor)] == [loss]


@pytest.mark.slow
def test_search_submits_few_schedules_ahead_at_first_and_more_later(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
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


@pytest.mark.slow
def test_the_store_promises_nothing_about_a_key_whose_holders_all_crash() -> None:
    *_, tried = search(LOSSES, schedules=16)
    assert tried.schedules == {"stranded": 16}
    assert (tried.broken, tried.findings) == ({}, [])


def test_loss_of_an_unconfirmed_value_is_exempt_if_all_holders_crash() -> None:
    """The client of the create heard nothing, as its peer had crashed."""
    lines = ["16 CREATE tea old VIA 1", "19 FAIL 1", "19 READ tea VIA 3", "20 FAIL 2", "22 FAIL 3"]
    lines += ["22 FAIL 4", "22 RESTART 2", "22 RESTART 3", "22 RESTART 1", "22 RESTART 4"]
    lines += ["50 READ tea VIA 3"]
    text = "MAX_NNB: 4\nTICKS: 60\n" + "".join(f"AT {line}\n" for line in lines)
    assert first_violation(parse_scenario(text, "all"), 425) is None
    broken = first_violation(parse_scenario(text, "all"), 425, ["consistency"])
    assert broken is not None
    assert broken.excuse_name == "lost-replicas"


@pytest.mark.slow
def test_search_with_zero_findings_only_counts_violations(loss: Finding) -> None:
    *_, tried = search(LOSSES, findings=0, promise=["durability"], schedules=16)
    assert tried.findings == []
    assert tried.broken["stranded", "durability"][0] == loss.schedule


@pytest.mark.slow
def test_hunt_finds_a_bug_planted_through_the_within_argument() -> None:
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


@pytest.mark.slow
@pytest.mark.parametrize("promise", ["durability", ["Durability"], "replicas, DURABILITY"])
def test_promise_argument_accepts_the_same_spellings_as_the_shell(promise: str | list[str]) -> None:
    *_, tried = search(LOSSES, findings=0, promise=promise, schedules=8)
    assert ("stranded", "durability") in tried.broken


@pytest.mark.parametrize("faults", ["loss,crash", "Loss, CRASH,", ["LOSS", "crash"]])
def test_faults_argument_accepts_the_same_spellings_as_the_shell(faults: str | list[str]) -> None:
    assert RandomSchedules(quiet_scenario(), faults=faults).faults == ("loss", "crash")


def test_empty_list_of_fault_classes_selects_the_defaults() -> None:
    assert RandomSchedules(quiet_scenario(), faults=[]) == RandomSchedules(quiet_scenario())


@pytest.mark.parametrize(
    ("given", "message"),
    [
        ({"promise": ["durabilty"]}, "no property 'durabilty'; the properties are replicas"),
        ({"promise": [1]}, "`promise` must be a name or a list of names, found 1"),
        ({"faults": ["loss", "storm"]}, "no fault class 'storm'"),
        ({"allow": "loss"}, "no assumption 'loss' to switch off"),
        ({"operations": "5"}, "`operations` must be a whole number of at least 0, found '5'"),
        ({"first": 1.5}, "`first` must be a whole number of at least 0"),
        ({"findings": -1}, "`findings` must be"),
        ({"schedules": 0}, "`schedules` must be a whole number of at least 1, found 0"),
        ({"schedules": "20"}, "found '20'"),
        ({"seconds": "1"}, "`seconds` must be a number"),
        ({"plan": LOSSES, "faults": ["loss"]}, "a plan has its own faults"),
    ],
)
def test_library_hunt_refuses_invalid_arguments_immediately(given: dict, message: str) -> None:
    with pytest.raises(ValueError, match=message):
        rs.hunt(**given)


def test_exhaustive_search_refuses_an_empty_range() -> None:
    last = ExhaustiveSchedules(quiet_scenario(), "FAIL", first=199)
    assert [*search(last, first=9)][-1].schedules.total() == 1
    with pytest.raises(ScenarioError, match="`first` must be a whole number from 0 to 9"):
        search(last, first=10)
    with pytest.raises(ScenarioError, match="ends at tick 199"):
        ExhaustiveSchedules(quiet_scenario(), "FAIL", first=200)
    with pytest.raises(ScenarioError, match="`last` must be a whole number of at least 9"):
        ExhaustiveSchedules(quiet_scenario(), "FAIL", first=9, last=1)


@pytest.mark.slow
@pytest.mark.parametrize("steps", [0, 3])
def test_ctrl_c_during_shrinking_keeps_the_smallest_run_so_far(
    monkeypatch: pytest.MonkeyPatch, steps: int
) -> None:
    take_step, allowed = ShrinkState.take_step, iter(range(steps))

    def until_ctrl_c(small: ShrinkState) -> None:
        if next(allowed, None) is None:
            raise KeyboardInterrupt
        take_step(small)

    monkeypatch.setattr(ShrinkState, "take_step", until_ctrl_c)
    start = parse_scenario("# AT rest\nMAX_NNB: 10\nTICKS: 200\nSEED: 7\n", "start")
    findings = rs.hunt(start, faults="stranded", promise="durability", findings=2)
    finding = next(findings)
    with pytest.raises(KeyboardInterrupt) as stop:
        next(findings)
    assert finding.conf in stop.value.__notes__[0]
    assert (len(finding.actions) > 10) == (steps == 0)
    scenario = parse_scenario(finding.conf, "found")
    assert first_violation(scenario, scenario.seed, ["durability"]) == finding.broken


@pytest.mark.parametrize(("shrinks_group", "peers"), [(True, 2), (False, 3)])
def test_shrinking_drops_a_bystander_only_if_the_group_may_shrink(
    shrinks_group: bool, peers: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(StoreProfile, "shrinks_group", shrinks_group)
    scenario = parse_scenario("MAX_NNB: 3\nTICKS: 50\nAT 20 CUT FROM 1 TO 2,3 UNTIL 25\n", "cut")
    violation = Violation("consistency", 30, "Every schedule shows this.")
    state = ShrinkState(scenario, 1, violation, lambda *_: violation)
    _drop_bystanders(state)
    assert state.scenario.peers == peers

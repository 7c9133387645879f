"""What a hunt tries: ordinary scenarios, the same wherever they are made."""

import pytest

from ringscope.actions.operations import ClientOperation
from ringscope.actions.param_types import Until
from ringscope.analysis.search.aimed import AIMED
from ringscope.analysis.search.schedules import (
    CLASSES,
    DEFAULT_CLASSES,
    MIXED,
    ExhaustiveSchedules,
    RandomSchedules,
    examples,
    quiet_scenario,
)
from ringscope.simulation.faults.fault import SpeedFault
from ringscope.simulation.faults.registry import VERBS, register
from ringscope.simulation.scenario import ScenarioError, load_scenario, parse_scenario, shipped

BASE = "MAX_NNB: 6\nTICKS: 200\nAT 50 CREATE tea hot VIA 2\nAT 90 FAIL 3\nAT 95 READ tea VIA 1\n"


@pytest.mark.slow
@pytest.mark.parametrize("scenario", [quiet_scenario(), parse_scenario(BASE, "base")])
def test_schedule_equals_the_scenario_parsed_from_its_text(scenario: object) -> None:
    plan = RandomSchedules(scenario)  # type: ignore[arg-type]
    for number in range(4 * len(DEFAULT_CLASSES)):
        made = plan.schedule(number).scenario
        assert parse_scenario(made.text, made.name) == made


def test_schedule_depends_only_on_the_hunt_seed_and_the_schedule_number() -> None:
    plan = RandomSchedules(quiet_scenario(), seed=3)
    later = plan.schedule(20)
    assert plan.schedule(20) == later == RandomSchedules(quiet_scenario(), seed=3).schedule(20)
    assert RandomSchedules(quiet_scenario(), seed=4).schedule(20) != later != plan.schedule(34)


def test_schedule_keeps_the_lines_of_the_base_scenario() -> None:
    base = parse_scenario(BASE, "base")
    made = RandomSchedules(base, operations=5).schedule(5).scenario
    assert made.text.startswith(BASE)
    assert set(base.timeline) < set(made.timeline)


def test_clients_contend_for_a_few_keys_in_a_course_scenario() -> None:
    plan = RandomSchedules(load_scenario(shipped()["read"]))
    keys = {
        line.key for line in plan.schedule(0).scenario.timeline if isinstance(line, ClientOperation)
    }
    assert 1 <= len(keys) <= 4


def test_disk_fault_class_restarts_the_crashed_peer_with_its_disk() -> None:
    plan = RandomSchedules(quiet_scenario(), faults=["disk"])
    faults = [
        [
            line.text
            for line in plan.schedule(number).scenario.timeline
            if line.verb() not in "CREATE"
        ]
        for number in range(3)
    ]
    for words in faults:
        crash, restart = [word for word in words if word.startswith(("FAIL", "RESTART"))][:2]
        assert restart == crash.replace("FAIL", "RESTART") + " KEEP"


def test_members_fault_class_adds_new_peers_and_brings_back_old_peers() -> None:
    plan = RandomSchedules(quiet_scenario(), faults=["members"])
    lines = [str(line) for n in range(20) for line in plan.schedule(n).scenario.timeline]
    joining = {int(line.split()[3]) for line in lines if " JOIN " in line}
    assert 11 in joining
    assert min(joining) <= 10


def test_faults_can_be_selected_by_class_or_by_verb() -> None:
    assert all(examples(name) for name in (*CLASSES, MIXED) if name != "none")
    assert {fault.verb() for fault in examples("flap")} == {"FLAP"}
    with pytest.raises(ScenarioError, match="no fault class 'storm'; choose from none, pause"):
        examples("storm")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("text", "peers", "replicas"),
    [
        ("MAX_NNB: 6\nTICKS: 200\n", {2, 3, 4, 5, 6}, {1, 2, 3, 4, 5}),
        ("MAX_NNB: 4\nTICKS: 200\nREPLICAS: 3\n", {2, 3, 4}, {3}),
        ("MAX_NNB: 1\nTICKS: 12\nREAD_QUORUM: 3\n", {1}, {3}),
        (BASE, {6}, {3}),
    ],
)
def test_aimed_fault_classes_vary_only_settings_that_the_scenario_leaves_open(
    text: str, peers: set[int], replicas: set[int]
) -> None:
    plan = RandomSchedules(parse_scenario(text, "base"), faults=[*AIMED], operations=5)
    made = [plan.schedule(number).scenario for number in range(70)]
    assert ({drawn.peers for drawn in made}, {drawn.replicas for drawn in made}) == (
        peers,
        replicas,
    )
    assert all(parse_scenario(drawn.text, drawn.name) == drawn for drawn in made)


def test_third_party_fault_is_used_in_schedules(monkeypatch: pytest.MonkeyPatch) -> None:
    class Doze(SpeedFault):
        """The peer dozes."""

        until: Until = None
        title, does = "Doze", "stops"
        says = ended = "peer {peer} dozes"

    monkeypatch.setattr("ringscope.simulation.faults.registry.VERBS", VERBS)
    register(Doze)
    try:
        assert "DOZE" in {fault.verb() for fault in examples(MIXED)}
        assert (
            "DOZE" in RandomSchedules(quiet_scenario(), faults=["doze"]).schedule(0).scenario.text
        )
    finally:
        del VERBS["DOZE"]
    assert "doze" not in CLASSES


@pytest.mark.parametrize(
    ("fault", "lines"),
    [
        ("FAIL", ["AT 61 FAIL 2"]),
        ("RESTART 3 KEEP", ["AT 61 FAIL 2", "AT 76 RESTART 2 KEEP"]),
        ("PAUSE", ["AT 61 PAUSE 2 UNTIL 76"]),
        ("CUT BETWEEN 3 AND OTHERS", ["AT 61 CUT BETWEEN 2 AND OTHERS UNTIL 76"]),
    ],
)
def test_exhaustive_search_applies_the_fault_to_each_peer_at_each_tick(
    fault: str, lines: list[str]
) -> None:
    plan = ExhaustiveSchedules(quiet_scenario(), fault, 60, 64)
    assert plan.count == 5 * 10
    assert plan.schedule(11).scenario.text.splitlines()[2:] == lines
    assert len({plan.schedule(number).scenario.text for number in range(50)}) == 50


def test_exhaustive_search_refuses_an_action_that_is_not_a_fault() -> None:
    with pytest.raises(ScenarioError, match="READ is not a fault; write for example FAIL 3"):
        ExhaustiveSchedules(quiet_scenario(), "READ tea").schedule(0)

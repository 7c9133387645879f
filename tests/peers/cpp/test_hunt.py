"""The search asks of a solution what the assignment asks, and says whose fault a finding is."""

import pytest
from tests.peers.cpp.conftest import SOLUTION, edited, events_of, scenario_of

from ringscope import hunt
from ringscope.actions.operations import ClientOperation, Create
from ringscope.analysis.search.assignment import is_contended
from ringscope.analysis.search.guarantees import first_violation
from ringscope.analysis.search.profiles.cpp import assess_finding
from ringscope.analysis.search.schedules import RandomSchedules
from ringscope.events import OperationStarted
from ringscope.simulation.faults.fault import Fault
from ringscope.simulation.scenario.recorded import load_run

BROKEN, ALLOWED = (
    "This breaks a requirement of the assignment",
    "The assignment allows this behaviour",
)


def verdict_on(scenario) -> tuple[str, str]:
    broken = first_violation(scenario, 1)
    return broken.property, " ".join(
        assess_finding(scenario, 1, broken.property, broken.tick, broken.excuse)
    )


@pytest.mark.parametrize(("faults", "verbs"), [(None, {"FAIL", "DROP"}), (["pause"], None)])
def test_schedules_have_the_faults_and_the_clients_of_the_course(faults, verbs) -> None:
    plan = RandomSchedules(load_run(SOLUTION), **({"faults": faults} if faults else {}))
    schedules = [plan.schedule(number).scenario for number in range(12)]
    used = {a.verb() for scenario in schedules for a in scenario.timeline if isinstance(a, Fault)}
    assert used == (verbs or {"PAUSE", "SLOW"})
    for scenario in schedules:
        created = [action.key for action in scenario.timeline if isinstance(action, Create)]
        assert len(created) == len({*created}) > 0
        assert min(a.tick for a in scenario.timeline if isinstance(a, ClientOperation)) >= 100
        assert (scenario.peers, is_contended(scenario)) == (10, False)


def test_a_race_with_re_replication_is_found_shrunk_and_allowed() -> None:
    [finding] = hunt(RandomSchedules(load_run(SOLUTION)), schedules=16)
    note = " ".join(line[2:] for line in finding.conf.splitlines() if line.startswith("#"))
    assert "updateRing → stabilizationProtocol → send, MP2Node.cpp:8" in note
    assert f"{ALLOWED}, and its tests do not notice it" in note
    assert "MAX_NNB: 10\n" in finding.conf
    assert finding.conf.count("\nAT ") == 4


def test_an_old_value_after_a_lost_message_is_allowed() -> None:
    """The one replica that misses the update is the first to answer."""
    timeline = "AT 55 CREATE a old VIA 1\nAT 60 CUT FROM 1 TO {} UNTIL 61\nAT 60 UPDATE a new VIA 1"
    scenarios = [
        scenario_of(SOLUTION, timeline.format(n) + "\nAT 65 READ a", 70) for n in range(2, 6)
    ]
    [(name, verdict)] = [
        verdict_on(scenario) for scenario in scenarios if first_violation(scenario, 1)
    ]
    assert name == "consistency"
    assert f"{ALLOWED}, and its tests do not notice it" in verdict
    assert "has missed a message" in verdict


def test_write_overwritten_by_an_old_copy_gets_no_crash_exemption() -> None:
    """The replica that has missed the update re-replicates last."""
    timeline = "AT 55 CREATE a old\nAT 58 FAIL {}\nAT 60 CUT FROM 1 TO {} UNTIL 61\n"
    timeline += "AT 60 UPDATE a new VIA 1\nAT 90 READ a"
    replicas = events_of(scenario_of(SOLUTION, "AT 55 CREATE a old", 56), OperationStarted)[
        0
    ].replicas
    bystander = max({2, 3, 4, 5} - {*replicas})
    scenarios = [
        scenario_of(SOLUTION, timeline.format(bystander, n), 95) for n in replicas if n != 1
    ]
    found = [first_violation(scenario, 1, ["consistency"]) for scenario in scenarios]
    assert {violation.excuse for violation in found if violation} == {""}


def test_crash_violates_the_assignment_unless_it_needs_a_fault_outside_the_course(faulty) -> None:
    assert BROKEN in verdict_on(scenario_of(faulty, "AT 55 READ null", 60))[1]
    _, verdict = verdict_on(scenario_of(faulty, "AT 50 DUPLICATE 0.5\nAT 55 READ null", 60))
    assert "its tests do not use DUPLICATE. If a message contains a pointer" in verdict


def test_wrong_key_value_and_unrestored_copies_violate_the_assignment(tmp_path) -> None:
    folder = edited(
        tmp_path / "mine", old="value = table[key];", new="value = table.begin()->second;"
    )
    edited(folder, old="  stabilizationProtocol();\n", new="")
    mixed = scenario_of(folder, "AT 55 CREATE a 1\nAT 55 CREATE b 2\nAT 60 READ b", 65, peers=3)
    assert (
        f"{BROKEN}: a read has to return a value that belongs to the requested key."
        in verdict_on(mixed)[1]
    )
    name, verdict = verdict_on(
        scenario_of(folder, "AT 55 CREATE a 1\nAT 60 FAIL REPLICAS 1 a", 220)
    )
    assert name == "replicas"
    assert verdict.startswith(f"{BROKEN}: after a crash, stabilizationProtocol has to restore")

"""The search asks of a solution what the assignment asks, and shows the result of each finding."""

import pytest
from tests.peers.cpp.conftest import SOLUTION, edited, events_of, scenario_of

from ringscope import hunt, run
from ringscope.actions.operations import ClientOperation, Create
from ringscope.analysis.search.assignment import is_contended
from ringscope.analysis.search.guarantees import first_violation
from ringscope.analysis.search.schedules import RandomSchedules
from ringscope.events import OperationStarted
from ringscope.simulation.faults.fault import Fault
from ringscope.simulation.scenario.recorded import load_run

pytestmark = pytest.mark.slow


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


@pytest.mark.release
def test_a_race_with_re_replication_is_found_shrunk_and_beyond_the_assignment() -> None:
    search = hunt(RandomSchedules(load_run(SOLUTION)), schedules=16)
    [finding] = search
    note = " ".join(line[2:] for line in finding.conf.splitlines() if line.startswith("#"))
    assert "updateRing → stabilizationProtocol → send, MP2Node.cpp:8" in note
    assert "No bug was found within the assignment, in 16 schedules." in repr(search)
    assert not finding.is_within_assignment
    assert finding.verdict.cause != "bug"
    assert finding.verdict.answers == run(finding.conf).verdict.answers
    assert "MAX_NNB: 10\n" in finding.conf
    assert finding.conf.count("\nAT ") == 4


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


@pytest.mark.release
@pytest.mark.parametrize(("old", "new"), [
    ("value = table[key];", "value = table.begin()->second;"),
    ("  stabilizationProtocol();\n", ""),
], ids=["value of another key", "no stabilisation"])  # fmt: skip
def test_first_finding_of_a_wrong_solution_is_a_bug_within_the_assignment(tmp_path, old, new):
    [finding] = hunt(load_run(edited(tmp_path / "mine", old=old, new=new)), schedules=4)
    assert (finding.is_within_assignment, finding.verdict.cause) == (True, "bug")

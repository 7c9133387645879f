"""An operation that is added to a course test costs no points, unless it uses the test's keys."""

from random import Random

import pytest
from tests.peers.cpp.conftest import SOLUTION, compiler  # noqa: F401

import ringscope as rs
from ringscope.checking.course.debug_log import DebugLog
from ringscope.checking.course.official import grade_run, read_log
from ringscope.checking.course.premises import list_operation_premises
from ringscope.events import OperationStarted
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario import parse_scenario

needs_cpp = pytest.mark.posix("C++ and programs with sockets")

STORE_POINTS = {"create": 3, "delete": 7, "read": 40, "update": 40}
#: The course's scripts search whole lines, so they would take these for the test's keys, ticks and
#: results. The keys of the read and update tests are banut and batuv.
WORDS = ["coffee", "a", "banut2", "batuvs", "invalidKey2", "150", "removed", '"read success"']


class Starts(list):
    def on_event(self, event):
        if isinstance(event, OperationStarted):
            self.append(event)


def simulate(scenario):
    """Return the text of dbg.log, and the operations."""
    log, starts = DebugLog(store=scenario.crud_test is not None), Starts()
    RunInputs.of(scenario).run([log, starts])
    return log.text(), starts


def points_of(scenario):
    text, _ = simulate(scenario)
    return sum(section.total for section in grade_run(scenario, read_log(text)))


def draw_operations(random):
    lines = []
    for tick in random.choices([60, 100, 150, 151, 175, 226, 275, 285, 300], k=12):
        form = random.choice(
            ["CREATE {} {}", "CREATE {} {}", "READ {}", "UPDATE {} {}", "DELETE {}"]
        )
        lines.append(f"AT {tick} {form.format(*random.choices(WORDS, k=2))}")
    return "\n".join(lines)


@pytest.mark.parametrize(("rules", "points"), [(12, 6), (13, 40)])
def test_a_read_of_an_own_key_costs_points_only_under_older_rules(rules, points):
    lines = "AT 151 CREATE coffee black\nAT 156 READ coffee"
    assert points_of(rs.load("read", lines, rules=rules, ticks=300)) == points


def test_the_log_marks_the_lines_of_an_added_operation():
    text, _ = simulate(rs.load("read", "AT 120 READ coffee VIA 3", ticks=130, keys=2))
    lines = [line for line in text.split("\n") if "coffee" in line]
    assert lines[0] == " 3.0.0.0:0 [120] READ (added) OPERATION KEY: coffee at time: 120"
    assert [" read (added) fail " in line for line in lines[1:]] == [True] * 4


def test_an_added_operation_leaves_the_coordinators_of_the_test_unchanged():
    _, plain = simulate(rs.load("read", ticks=300, keys=4))
    _, starts = simulate(rs.load("read", "AT 90 CREATE coffee black", ticks=300, keys=4))
    assert [start.is_uncounted for start in starts] == [True] + [False] * len(plain)
    assert [start.coordinator for start in starts[1:]] == [start.coordinator for start in plain]


def test_the_log_of_a_scenario_without_a_course_test_has_no_marks():
    text, _ = simulate(rs.load("MAX_NNB: 3\nTICKS: 30\nAT 20 CREATE tea hot"))
    assert text.count("create success") == 4


@pytest.mark.slow
@pytest.mark.parametrize("test", STORE_POINTS)
@pytest.mark.parametrize("node", [None, "store", pytest.param(SOLUTION, marks=needs_cpp)])
def test_operations_on_other_keys_cost_no_points_in_a_store_test(node, test):
    settings = {"node": node} if node else {}
    lines = draw_operations(Random(f"{test} 0"))
    # Unlike `rs.load`, the parser lets C++ create a key twice, as a saved run may do.
    text = rs.load(test, ticks=330, **settings).text
    assert points_of(parse_scenario(f"{text}\n{lines}", test)) == STORE_POINTS[test], lines


@pytest.mark.slow
@pytest.mark.parametrize("test", ["singlefailure", "multifailure", "msgdropsinglefailure"])
def test_operations_cost_no_points_in_a_membership_test(test):
    lines = f"{draw_operations(Random(test))}\nAT 70 CREATE removed joined"
    assert points_of(rs.load(test, lines)) == 30


@pytest.mark.slow
@pytest.mark.parametrize("test", STORE_POINTS)
def test_every_operation_that_costs_points_has_a_warning(test):
    premises = list_operation_premises(rs.load(test, keys=3), 425)
    _, starts = simulate(rs.load(test, keys=3, ticks=300))
    costly = 0
    for key in {start.key for start in starts} | {"coffee"}:
        for line in f"CREATE {key} x", f"READ {key}", f"UPDATE {key} x", f"DELETE {key}":
            verb = line.split()[0]
            is_warned = any(verb in premise.verbs and key in premise.keys for premise in premises)
            for tick in 90, 130:
                scenario = rs.load(test, f"AT {tick} {line}", keys=3, ticks=300)
                is_costly = points_of(scenario) < STORE_POINTS[test]
                assert is_warned or not is_costly, (tick, line)
                costly += is_costly
            assert not (is_warned and key == "coffee")
    assert costly


def test_an_operation_on_another_key_does_not_excuse_a_failed_check():
    run = rs.run("read", "AT 120 READ coffee", replicas=2, ticks=300, keys=2)
    assert run.verdict.check.id.startswith("read.")
    assert not run.verdict.check.changed_premise

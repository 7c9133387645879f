"""Which properties a run has, what the monitor records, and which evidence a pass needs."""

import pytest
from tests.checking.properties.scripts import check, node, store

from ringscope.checking.properties import (
    PropertyChange,
    PropertyMonitor,
    PropertySummary,
    properties_of,
    summarize_properties,
    violated_liveness,
)
from ringscope.checking.properties.evidence import Requests, find_unproven, lacking_evidence
from ringscope.checking.properties.store import Durability
from ringscope.events import ActionRejected
from ringscope.peers.python.assumptions import Assumptions
from ringscope.simulation.faults.registry import parse_line
from ringscope.simulation.scenario import ScenarioError


@pytest.mark.parametrize(
    ("scenario", "required", "names"),
    [
        (store(), None, "replicas durability consistency completeness accuracy agreement progress"),
        (store(), ["progress", "convergence"], "progress"),
        (node(properties=[]), None, "code"),
        (node(properties=["convergence"], invariants=["a"]), None, "code invariant convergence"),
        (node(properties=[], eventualities=["a"]), None, "code eventually"),
        (node(properties=[], detects_within=(1, 2)), None, "code detection"),
        (node(properties=[], flawed_conditions={"invariant": "Fix it."}), None, "code invariant"),
        (node(properties=["progress"]), ["accuracy", "invariant"], "accuracy"),
    ],
)
def test_run_has_the_properties_of_its_peers_or_those_that_are_required(scenario, required, names):
    assert [prop.name for prop in properties_of(scenario, required)] == names.split()


def test_rule_of_a_property_is_the_first_paragraph_of_its_docstring():
    monitor = PropertyMonitor(None, None, [], store())
    assert monitor.rule_of("durability") == Durability.rule == Durability.__doc__.split("\n\n")[0]


def test_unknown_property_of_a_node_is_refused():
    with pytest.raises(ScenarioError, match="no property 'speed'"):
        properties_of(node(properties=["progress", "speed"]))


def test_summary_has_the_last_verdict_and_the_first_violation():
    changes = [
        PropertyChange(5, "progress", "violated", "first"),
        PropertyChange(6, "accuracy", "violated", "other"),
        PropertyChange(7, "eventually", "violated", "for now"),
        PropertyChange(8, "eventually", "open", "undecided"),
        PropertyChange(9, "progress", "violated", "last", "k", (), "timeout", (2,), 3, checked=4),
    ]
    progress = PropertySummary(
        "progress", "violated", "last", 4, False, "timeout", "k", (2,), 3, checked=4
    )
    assert summarize_properties(changes) == [
        progress,
        PropertySummary("accuracy", "violated", "other", 5, False),
        PropertySummary("eventually", "open", "undecided", 6, True),
    ]
    assert violated_liveness(changes) == [progress]


@pytest.mark.parametrize(
    ("standing", "fields", "status", "passed", "text"),
    [
        ("holds", {"checked": 2}, "holds", True, "So."),
        ("violated", {"checked": 2}, "violated", False, "So. 2 keys were checked."),
        ("open", {}, "not yet decided", None, "So."),
        ("open", {"kind": "unchecked"}, "not checked", None, "So."),
        ("open", {"kind": "unchecked", "unchanged": ("a",)}, "never at stake", None, "So."),
    ],
)
def test_summary_tells_a_pass_from_an_undecided_or_unchecked_property(
    standing, fields, status, passed, text
):
    [summary] = summarize_properties([PropertyChange(1, "replicas", standing, "So.", **fields)])
    assert (summary.status, summary.passed, summary.text_with_count) == (status, passed, text)


def test_growing_count_is_recorded_in_steps_of_half_a_percent_and_at_the_end():
    reads = "; ".join(f"{tick}-{tick} read k a" for tick in range(1, 207))
    script = f"0-0 create k a; {reads}"
    counts = [change.checked for change in check("consistency", script, store(ticks=210)).changes]
    assert counts == [*range(202), 203, 205, 206]
    checked = check("consistency", script, store(ticks=210), counts_along=False)
    assert [change.checked for change in checked.changes] == [0, 1, 206]


def test_only_a_later_violation_refers_to_the_first_and_gets_no_mark():
    script = "10 unlist 1 2; 60 unlist 3 2; 70 list 1,3 2; 80 unlist 1 2"
    checked = check("completeness", script)
    assert "earlier" not in checked.at(60).text
    assert checked.last.text.endswith(f"began at tick {checked.violated_at}.")
    assert [(mark.kind, mark.tick) for mark in checked.marks] == [("violated", checked.violated_at)]
    assert checked.monitor.status("completeness") == "violated"
    assert checked.monitor.status("accuracy") is None


@pytest.mark.parametrize(
    ("name", "action", "is_mentioned"),
    [
        ("completeness", "FAIL 3", True),
        ("completeness", "KILL 3", False),
        ("code", "FAIL 3", True),
        ("replicas", "FAIL 3", False),
    ],
)
def test_power_cut_is_mentioned_with_a_problem_and_with_code(name, action, is_mentioned):
    words = store().capabilities.words._replace(power_cut="{line} cuts the power.")
    checked = check(name, f"1 act; 10 crash 3; 10 do {action}", node(words=words))
    assert checked.last.text.endswith(" cuts the power.") == is_mentioned


# --- assumptions ----------------------------------------------------------------------------------

ASSUMING = node(assumptions=Assumptions(loss=False, crashes=0))


@pytest.mark.parametrize(
    ("script", "required", "status", "kind"),
    [
        ("10 crash 3; 20 unlist 1 2", None, "open", "outside"),
        ("10 crash 3; 20 unlist 1 2", ["accuracy"], "violated", "removed-alive"),
        ("20 unlist 1 2; 30 crash 3; 40 unlist 2 1", None, "violated", "removed-alive"),
        ("10 arm DROP 0.5; 20 unlist 1 2", None, "violated", "removed-alive"),
        ("10 crash 3", None, "holds", ""),
    ],
)
def test_broken_assumption_excuses_only_a_later_violation(script, required, status, kind):
    verdict = check("accuracy", script, ASSUMING, required=required).last
    assert (verdict.standing, verdict.kind) == (status, kind)


def test_each_broken_assumption_is_reported_once_with_the_line_that_allows_it():
    checked = check("assumptions", "10 crash 3; 20 crash 2; 30 begin DROP 0.5", ASSUMING)
    assert [(mark.kind, mark.tick) for mark in checked.marks] == [("outside", 10), ("outside", 30)]
    assert "ALLOW: crashes in" in checked.at(10).text
    assert "ALLOW: crashes,loss in" in checked.at(30).text


# --- faults without effect ------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("lines", "script", "words"),
    [
        ("", "10 begin DROP 0.5; 10 begin PAUSE 1; 11 end", None),
        ("", "10 arm DROP 0.5", "DROP 0.5 never took effect. The fault affected no message"),
        ("", "10 arm DROP MESSAGE read", "No message matched"),
        ("", "10 arm SKEW 1 BY 2", "clock"),
        ("", "10 arm FAIL AFTER REPLY FROM 1", "never reached the step"),
        ("", "10 begin PAUSE 1; 10 end", "same tick"),
        ("", "10 begin CHURN EVERY 25", "fewer than two"),
        ("", "10 begin CHURN EVERY 25; 35 crash 2", None),
        ("", "10 reject FAIL 3", "FAIL 3 never took effect. No."),
        ("AT 10 READ k", "10 reject READ k", "READ k never began. No."),
        ("", "10 reject READ k", None),
        ("AT 20 HEAL", "", "no active fault"),
        ("AT 20 HEAL", "10 begin PAUSE 1; 20 end", None),
        ("AT 20 HEAL", "10 begin PAUSE 1 UNTIL 20; 20 end", "no active fault"),
        ("AT 20 HEAL", "5 begin CHURN EVERY 5; 10 crash 2; 12 end", None),
        ("AT 10 DROP 0", "", "Its probability is 0."),
        ("SINGLE_FAILURE: 1", "", "Increase TICKS."),
        ("DROP_MSG: 1\nMSG_DROP_PROB: 0", "", "Set MSG_DROP_PROB"),
    ],
)
def test_fault_or_operation_without_effect_is_reported_at_the_end(lines, script, words):
    checked = check("faults", script, store(ticks=100, settings=lines))
    assert checked.statuses == ({99: "unchecked"} if words else {})
    assert [mark.kind for mark in checked.marks] == (["never-struck"] if words else [])
    assert words is None or words in checked.last.text


@pytest.mark.parametrize(
    ("reasons", "ending"), [(6, "Reason 6."), (8, "Reason 6. 2 more faults never took effect.")]
)
def test_at_most_six_reasons_for_faults_without_effect_are_listed(reasons, ending):
    rejected = [
        ActionRejected(tick, parse_line(f"AT {tick} FAIL 1"), f"Reason {tick}.")
        for tick in range(1, reasons + 1)
    ]
    assert check("faults", "", extra=rejected).last.text.endswith(ending)


# --- evidence -------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("lines", "requests"),
    [
        (["FAIL 1"], Requests.NONE),
        (["CREATE k a", "FAIL 1"], Requests.ONLY_WRITES),
        (["CREATE k a", "READ k", "DELETE k"], Requests.READS),
    ],
)
def test_requests_are_classified_by_the_most_demanding_one(lines, requests):
    assert Requests.of(parse_line(f"AT 5 {line}") for line in lines) is requests


@pytest.mark.parametrize(
    ("proven", "unproven", "requests", "options", "needed"),
    [
        ("code", "", "NONE", {}, "invariant"),
        ("code", "", "NONE", {"checks_itself": lambda: True}, ""),
        ("code", "accuracy progress", "NONE", {}, "accuracy progress"),
        ("accuracy", "invariant eventually progress", "NONE", {}, "invariant eventually"),
        ("accuracy", "detection", "NONE", {"flawed_conditions": {"detection": ""}}, "detection"),
        ("accuracy", "consistency", "NONE", {}, ""),
        ("accuracy", "consistency", "ONLY_WRITES", {}, "consistency"),
        ("replicas", "consistency", "ONLY_WRITES", {}, ""),
        ("replicas", "consistency", "READS", {}, "consistency"),
    ],
)
def test_pass_needs_evidence_for_conditions_and_answers(
    proven, unproven, requests, options, needed
):
    names = [proven, *unproven.split()]
    assert find_unproven(node(**options), names, [proven], Requests[requests]) == needed.split()


@pytest.mark.parametrize(
    ("proven", "requests", "operations", "needed"),
    [
        ("accuracy", "READS", None, "agreement durability progress convergence"),
        ("accuracy", "NONE", None, "agreement"),
        ("accuracy", "NONE", [], "agreement durability progress convergence"),
        ("consistency", "READS", None, "agreement"),
    ],
)
def test_listed_property_needs_evidence_unless_clients_or_answers_make_it_needless(
    proven, requests, operations, needed
):
    listed = ["agreement", "durability", "progress", "convergence"]
    scenario = node(listed_properties=listed, operations=operations)
    found = find_unproven(scenario, [proven, *listed], [proven], Requests[requests])
    assert found == needed.split()


def test_promised_property_needs_evidence():
    names = ["consistency", "progress", "accuracy"]
    found = find_unproven(node(), names, ["consistency"], Requests.READS, promised=["progress"])
    assert found == ["progress"]


def test_only_an_unchecked_property_lacks_evidence():
    code = PropertySummary("code", "holds", "", None, True)
    undecided = PropertySummary("eventually", "open", "", None, True, "false-claim")
    unchecked = PropertySummary("progress", "open", "", None, True, "unchecked")
    note = PropertySummary("faults", "open", "", None, True, "unchecked")
    assert lacking_evidence(node(), [code, undecided, unchecked, note]) == [unchecked]
    assert [summary.name for summary in lacking_evidence(node(), [code, note])] == ["invariant"]

"""Completeness, agreement, accuracy and detection, tick by tick."""

import pytest
from tests.checking.properties.scripts import STRICT, check, node, store

from ringscope.checking.properties.property import recovery_limits
from ringscope.peers.python.assumptions import Assumptions

#: The ticks that the member lists of three peers have to recover.
LIMIT = recovery_limits(store()).members


@pytest.mark.parametrize(
    ("script", "changes"),
    [
        ("", {}),
        ("10 crash 3", {10: "open", 11 + LIMIT: "violated"}),
        (f"10 crash 3; {11 + LIMIT} unlist 1,2 3", {10: "open", 11 + LIMIT: "holds"}),
        ("10 crash 3; 90 unlist 1,2 3", {10: "open", 11 + LIMIT: "violated", 90: "holds"}),
        ("10 crash 3; 30 begin DUPLICATE 0.5", {10: "open", 31 + LIMIT: "violated"}),
        ("10 crash 3; 30 arm DROP 0.5; 40 end", {10: "open", 11 + LIMIT: "violated"}),
        (
            "10 unlist 1 2; 20 list 1 2; 100 unlist 1 2",
            {10: "open", 20: "holds", 100: "open", 101 + LIMIT: "violated"},
        ),
        ("10 crash 2,3; 20 unlist 1 2,3", {10: "open", 20: "holds"}),
        ("10 crash 1,2,3", {10: "unchecked"}),
    ],
)
def test_completeness_is_violated_if_a_list_stays_wrong_beyond_the_deadline(script, changes):
    assert check("completeness", script).statuses == {0: "holds", **changes}


@pytest.mark.parametrize(
    ("script", "kind", "peers", "words"),
    [
        ("10 unlist 2 3", "unlisted", (2, 3), "Peer 2 does not list peer 3, a live member. "),
        ("10 crash 3", "still-listed", (1, 3), "1 lists peer 3, which is down (2 lists are wrong)"),
        ("10 leaving 1", "still-listed", (2, 1), "Peer 2 lists peer 1, which is leaving"),
        ("10 boot 4; 10 list 2 4", "still-listed", (2, 4), "peer 4, which has not joined yet"),
        ("10 boot 4", "outsider", (4,), "Peer 4 is running"),
        ("10 crash 1,2,3; 10 boot 1,2", "no-group", (), "2 peers are running"),
    ],
)
def test_completeness_names_the_first_wrong_list_and_its_entry(script, kind, peers, words):
    verdict = check("completeness", script).at(10)
    assert (verdict.kind, verdict.peers, verdict.deadline) == (kind, peers, 10 + LIMIT)
    assert words in verdict.text


@pytest.mark.parametrize("name", ["completeness", "agreement", "accuracy"])
def test_list_properties_need_two_members_and_count_the_lists(name):
    assert check(name, "", store(peers=1)).statuses == {0: "unchecked"}
    assert check(name, "0 boot 1", is_formed=False).statuses == {0: "unchecked"}
    for peers in 2, 3:
        verdict = check(name, "", store(peers=peers)).last
        assert (verdict.standing, verdict.checked) == ("holds", peers)


@pytest.mark.parametrize("name", ["completeness", "agreement", "accuracy"])
def test_lists_of_a_node_are_unchecked_until_it_acts(name):
    assert check(name, "5 act", node(membership="NODE")).statuses == {0: "unchecked", 5: "holds"}
    assert check(name, "", node()).statuses == {0: "holds"}


def test_agreement_compares_the_lists_with_each_other_and_not_with_the_truth():
    checked = check("agreement", "10 crash 2; 20 unlist 3 2; 90 unlist 1 2")
    assert checked.statuses == {0: "holds", 20: "open", 21 + LIMIT: "violated", 90: "holds"}
    verdict = checked.at(20)
    assert (verdict.kind, verdict.peers) == ("different-lists", (1, 3))
    assert "Peer 1's ring has 3 members, and peer 3's ring has 2." in verdict.text


@pytest.mark.parametrize(
    ("script", "violated_at"),
    [
        ("10 unlist 1 2; 11 list 1 2; 30 unlist 3 1", 10),
        ("9 crash 2; 10 unlist 1 2", None),
        ("9 leaving 2; 10 unlist 1 2", None),
        ("10 crash 2; 12 start 2; 32 unlist 1 2", None),  # T_CLEANUP is 20.
        ("10 crash 2; 12 start 2; 33 unlist 1 2", 33),
        ("9 crash 3; 10 unlist 1 3,2", 10),
    ],
)
def test_accuracy_is_violated_for_good_when_a_live_member_is_removed(script, violated_at):
    checked = check("accuracy", script)
    assert checked.violated_at == violated_at
    if violated_at:
        assert checked.subject == ("removed-alive", None, (1, 2), None)
        assert [mark.why for mark in checked.marks] == [f"removed=2&by=1&tick={violated_at + 1}"]
    else:
        assert (checked.status, checked.last.checked) == ("holds", 3)


@pytest.mark.parametrize(
    ("script", "ending"),
    [
        ("10 unlist 1,3 2", "alive. There were 2 such removals in that tick."),
        ("5 begin CUT BETWEEN 1 AND 2; 10 unlist 1 2", "cut off from each other."),
        ("5 begin CUT FROM 1 TO 2; 10 unlist 1 2", "CUT FROM 1 TO 2 was active."),
        ("5 arm CUT BETWEEN 1 AND 2; 10 unlist 1 2", "was alive."),
    ],
)
def test_false_removal_is_explained_by_the_faults_of_its_tick(script, ending):
    assert check("accuracy", script).last.text.endswith(ending)


def test_accuracy_is_unchecked_while_peers_list_only_themselves():
    checked = check("accuracy", "0 start 1,2; 5 list 1 2", is_formed=False)
    assert checked.statuses == {0: "unchecked", 5: "holds"}


# --- lists that have to stay correct --------------------------------------------------------------


def strict(**options):
    return node(**{"membership": "NODE", "recovery": STRICT, "ticks": 400} | options)


NODE_LIMITS = recovery_limits(strict())
DUE = NODE_LIMITS.members


@pytest.mark.parametrize("name", ["completeness", "agreement"])
@pytest.mark.parametrize(
    ("fault", "tick", "is_relapse"),
    [
        ("", DUE, False),
        ("", DUE + 1, True),
        ("10 begin PAUSE 3; 20 end", 20 + DUE, False),
        ("10 begin PAUSE 3; 20 end", 21 + DUE, True),
        ("10 begin DROP 0.01", 300, False),
    ],
)
def test_list_that_goes_wrong_long_after_the_last_fault_is_a_permanent_violation(
    name, fault, tick, is_relapse
):
    checked = check(name, f"1 act; {fault}; {tick} unlist 1 2; {tick + 1} list 1 2", strict())
    changes = {tick: "violated"} if is_relapse else {tick: "open", tick + 1: "holds"}
    assert checked.statuses == {0: "unchecked", 1: "holds", **changes}


@pytest.mark.parametrize(
    "scenario", [strict(membership="GOSSIP"), strict(recovery=STRICT._replace(ticks=300))]
)
def test_wrong_list_is_no_relapse_with_built_in_gossip_or_within_the_recovery_time(scenario):
    assert check("completeness", "1 act; 300 unlist 1 2; 301 list 1 2", scenario).status == "holds"


def test_listing_a_crashed_peer_again_is_a_relapse_even_under_message_loss():
    script = "1 act; 5 begin DROP 0.01; 10 crash 3; 20 unlist 1,2 3; 300 list 1 3"
    assert check("completeness", script, strict()).violated_at == 300


def test_first_removal_of_a_crashed_peer_is_no_relapse_of_agreement():
    script = "1 act; 10 crash 3; 300 unlist 1 3; 301 unlist 2 3"
    assert check("agreement", script, strict()).violated_at is None


@pytest.mark.parametrize(
    ("fault", "problem", "assumed", "has_deadline"),
    [
        ("begin CUT FROM 1 TO 2", "unlist 1 2", {}, False),
        ("begin CUT FROM 2 TO 4", "unlist 1 2", {}, False),
        ("begin CUT FROM 3 TO 4", "unlist 1 2", {}, True),
        ("begin DROP 0.1", "unlist 1 2", {}, True),
        ("begin DELAY 1", "unlist 1 2", {}, False),
        ("begin DELAY 1", "unlist 1 2", {"delay": 5}, True),
        ("begin DELAY 1", "crash 2", {}, True),
        ("begin SKEW 1 BY 3", "unlist 1 2", {}, False),
        ("arm SKEW 1 BY 3", "unlist 1 2", {}, True),
        ("begin SKEW 1 BY 3", "unlist 1 2", {"skew": 5}, True),
        ("begin CHURN EVERY 25", "unlist 1 2", {}, False),
        ("begin CHURN EVERY 25; 15 end", "unlist 1 2", {}, True),
    ],
)
def test_list_of_a_node_has_no_deadline_while_a_fault_blocks_its_peers(
    fault, problem, assumed, has_deadline
):
    scenario = strict(peers=4, assumptions=Assumptions(**assumed))
    checked = check("completeness", f"1 act; 10 {fault}; 20 {problem}", scenario)
    assert checked.status == ("violated" if has_deadline else "open")


@pytest.mark.parametrize(("fault", "shift"), [("DROP 0.01", 10), ("DUPLICATE 0.5", 0)])
def test_each_wrong_entry_gets_its_own_deadline_only_under_an_obstacle(fault, shift):
    script = f"1 act; 10 begin {fault}; 20 unlist 1 2; 30 list 1 2; 30 unlist 2 3"
    checked = check("completeness", script, strict())
    assert checked.at(30).deadline == checked.at(20).deadline + shift


@pytest.mark.parametrize(
    ("script", "ticks", "was_due"),
    [("", DUE + 1, False), ("", DUE + 2, True), ("5 begin PAUSE 1", 400, False)],
)
def test_lists_were_due_only_if_the_run_went_on_beyond_their_deadline(script, ticks, was_due):
    assert check("completeness", script, strict(ticks=ticks)).due_record.was_due == was_due


# --- detection ------------------------------------------------------------------------------------

DETECTOR = node(detects_within=(10, 30), tick_ms=1000)


@pytest.mark.parametrize(
    ("script", "changes"),
    [
        ("", {30: "violated"}),
        ("31 unlist 1,2 3", {30: "violated"}),
        ("30 unlist 1,2 3", {30: "holds"}),
        ("30 unlist 1 3; 50 unlist 2 3", {50: "holds"}),
        ("30 unlist 1 3; 51 unlist 2 3", {50: "violated"}),
        ("30 start 3", {30: "unchecked"}),
        ("25 unlist 1 3; 40 start 3", {40: "unchecked"}),
        ("25 unlist 1,2 3; 40 start 3", {25: "holds"}),
        ("25 unlist 1,2 3; 49 list 1 3", {25: "holds", 49: "open", 50: "violated"}),
        ("25 unlist 1,2 3; 51 list 1 3", {25: "holds"}),
        ("25 unlist 1 3; 26 crash 2; 26 start 2; 26 list 2 3", {26: "holds"}),
    ],
)
def test_crash_must_be_detected_by_one_peer_and_then_by_all_within_the_limits(script, changes):
    checked = check("detection", f"20 crash 3; {script}", DETECTOR)
    assert checked.statuses == {0: "unchecked", 20: "open", **changes}


def test_detection_blames_the_crash_with_the_earliest_deadline():
    checked = check("detection", "20 crash 3; 21 unlist 2 3; 25 crash 2", DETECTOR)
    assert (checked.violated_at, checked.last.checked) == (35, 2)
    assert checked.subject == ("still-listed", None, (1, 2), None)


def test_detection_reports_the_slowest_first_and_last_removals():
    script = "20 crash 3; 22 unlist 1 3; 35 unlist 2 3; 60 crash 2; 67 unlist 1 2"
    verdict = check("detection", script, DETECTOR).last
    assert verdict.checked == 2
    assert "one list within 7 s, and from all lists within 15 s" in verdict.text

"""When there is enough evidence for "survived", and how the answers for single faults add up."""

import pytest
from tests.checking.audit.made_up import (
    ASSIGNMENT,
    MadeUpRun,
    OffRing,
    OnRing,
    WithOwnLists,
    added,
    intact,
    listed,
    lost,
    operation,
    removed,
    status,
    stored,
    timeout,
    written,
)
from tests.checking.audit.stores import WithoutClients, WithoutRead

from ringscope.checking.audit.key_audit import Audit
from ringscope.checking.audit.recovery import Doubt
from ringscope.checking.audit.report import KeyCounts
from ringscope.events import CopyDropped

CRASH = "AT 40 FAIL 5"
SURVIVED = ("survived", False)
RECOVERING = ("unchecked", True)
UNCHECKED = ("unchecked", False)
WITHOUT_LISTS = {"node": OffRing, "holding": ("consistency", "progress")}


def outline(report):
    return report.result, report.is_recovering


def is_open(name, first, until=None, **details):
    later = status(until, name, "holds") if until else []
    return status(first, name, "open", **details) + later


# --- the faults of the scenario -------------------------------------------------------------------


@pytest.mark.parametrize(
    ("fault", "options", "last_doubt"),
    [
        (CRASH, {}, 41),
        ("AT 40 PAUSE 5 UNTIL 50", {}, 50 + 10),  # A suspicion takes T_FAIL.
        ("AT 40 DELAY 15 UNTIL 50", {}, 50 + 15),
        ("AT 40 DROP 0.1", {}, 40 + 48),  # The member lists have 48 ticks.
        ("AT 40 PAUSE 5 UNTIL 100", WITHOUT_LISTS, 150),
    ],
)
def test_a_run_has_survived_only_once_the_effects_of_a_fault_had_time_to_show(
    fault, options, last_doubt
):
    run = MadeUpRun(fault, **options)
    assert outline(run.report(last_doubt)) == RECOVERING
    assert outline(run.report(last_doubt + 1)) == SURVIVED


@pytest.mark.parametrize(
    ("parts", "expected"),
    [
        ([], UNCHECKED),
        (["AT 40 DROP MESSAGE reply NUMBER 999"], UNCHECKED),
        ([f"AT 40 FAIL {peer}" for peer in range(1, 6)], UNCHECKED),
        (["AT 40 PARTITION HALVES"], RECOVERING),
        (["AT 40 DELAY 3"], SURVIVED),
        ([CRASH, is_open("replicas", 40)], RECOVERING),
        ([CRASH, is_open("replicas", 40, kind="unchecked")], SURVIVED),
        ([CRASH, is_open("accuracy", 40)], SURVIVED),
        ([CRASH, is_open("invariant", 40, kind="unchecked")], UNCHECKED),
        ([CRASH, is_open("assumptions", 40, kind="outside")], UNCHECKED),
        ([CRASH, is_open("consistency", 40, kind="too-hard")], UNCHECKED),
        ([CRASH, is_open("progress", 40, kind="waiting-client")], RECOVERING),
        ([CRASH, is_open("progress", 40)], SURVIVED),  # The audit got its answers.
        ([CRASH, operation(199, "read")[:1]], RECOVERING),
    ],
)
def test_survival_needs_a_fault_that_is_over_and_guarantees_that_hold(parts, expected):
    assert outline(MadeUpRun(*parts).report()) == expected


@pytest.mark.parametrize(("tick", "expected"), [(45, SURVIVED), (50, RECOVERING), (51, SURVIVED)])
def test_a_waiting_client_is_a_doubt_for_one_timeout_after_the_fault(tick, expected):
    run = MadeUpRun(CRASH, operation(45, "read", outcome="failure", took=8))
    assert outline(run.report(tick)) == expected


@pytest.mark.parametrize(
    ("audit", "expected"),
    [
        (intact(), SURVIVED),
        (Audit(0), SURVIVED),
        (intact(doubt=Doubt("a copy is corrupt.")), UNCHECKED),
        (Audit(0, KeyCounts(intact=1, unchecked=1)), UNCHECKED),
    ],
)
def test_survival_needs_an_audit_without_doubt(audit, expected):
    assert outline(MadeUpRun(CRASH, audits={0: audit}).report()) == expected


@pytest.mark.parametrize(
    ("holding", "unchecked", "result"),
    [
        (["code"], [], "unchecked"),
        (["code", "invariant"], [], "survived"),
        (["invariant"], ["completeness"], "unchecked"),
        (["invariant", "eventually"], ["completeness"], "survived"),
    ],
)
def test_survival_needs_a_checked_guarantee_and_one_that_shows_recovery(holding, unchecked, result):
    changes = [is_open(name, 1, kind="unchecked") for name in unchecked]
    assert MadeUpRun(CRASH, *changes, holding=holding).report().result == result


@pytest.mark.parametrize(
    ("fault", "result"),
    [
        ("AT 40 PAUSE 5 UNTIL 55", "survived"),  # Gossip may add a quarter of T_CLEANUP.
        ("AT 40 PAUSE 5 UNTIL 54", "unchecked"),
        ("AT 40 DELAY 15 UNTIL 45", "survived"),
        ("AT 40 DELAY 14 UNTIL 70", "unchecked"),
        ("AT 40 DROP 0.5 UNTIL 70", "unchecked"),
        ("AT 40 SKEW 5 BY 30 UNTIL 70", "survived"),
    ],
)
def test_a_detector_may_remove_a_live_peer_only_after_a_silence_of_t_cleanup(fault, result):
    removal = status(56, "accuracy", kind="removed-alive", peers=(1, 5))
    assert MadeUpRun(fault, removal, node=WithOwnLists).report().result == result


def test_a_built_in_detector_is_trusted_to_have_waited_for_t_cleanup():
    removal = status(56, "accuracy", kind="removed-alive", peers=(1, 5))
    assert MadeUpRun("AT 40 DROP 0.5 UNTIL 70", removal).report().result == "survived"


@pytest.mark.parametrize(
    ("audit", "parts", "claim"),
    [
        (intact(), [], "copies not checked"),
        (intact(), [status(1, "replicas", "holds")], "copies not checked"),
        (intact(), [written(10)], "repair not tested (no copy was lost)"),
        (intact(), [written(10, peers=[2, 3])], "lacks a copy"),
        (intact(differing=1), [written(10)], "differ"),
    ],
)
def test_the_evidence_claims_restored_copies_only_if_it_has_seen_them(audit, parts, claim):
    assert claim in MadeUpRun(CRASH, *parts, node=OnRing, audits={0: audit}).report().evidence


def test_the_time_of_a_removal_is_that_of_the_last_peer():
    run = MadeUpRun(CRASH, removed(60, 5, by=[1, 2]), removed(63, 5, by=[3, 4]), removed(70, 4))
    assert " 23 ticks" in run.report().evidence
    assert " 20 ticks" in run.report(63).evidence


# --- added faults ---------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("parts", "closed"),
    [
        # The harm shows within T_FAIL ticks. Then the peers must look recovered for three ticks.
        ([added(CRASH)], 52),
        ([added(CRASH), added("AT 52 FAIL 4")], 64),
        ([added(CRASH), is_open("completeness", 40, until=70)], 72),
        ([added(CRASH), is_open("replicas", 40, 51), is_open("agreement", 53, 70)], 72),
        ([added(CRASH), is_open("replicas", 40, kind="unchecked")], 52),
        ([added(CRASH), is_open("progress", 40)], 52),
        ([added(CRASH), operation(49, "read", outcome="failure", took=8)], 57),
        ([added(CRASH), operation(49, "read")[:1]], 63),
        ([added(CRASH), is_open("replicas", 40)], 40 + 2 * 73),
        ([added(CRASH), is_open("replicas", 40), "AT 30 PAUSE 4"], None),
        ([added("AT 40 PAUSE 5 UNTIL 90")], 102),
        ([added("AT 40 DELAY 15 UNTIL 90")], 107),
        ([added("AT 40 LEAVE 5")], 55),
        ([added("AT 40 PAUSE 5")], None),
        ([added("AT 40 DROP 0.1")], None),
        ([added(CRASH), "AT 30 PAUSE 4"], 52),
    ],
)
def test_an_answer_closes_when_its_faults_have_ended_and_the_peers_have_recovered(parts, closed):
    [answer] = MadeUpRun(*parts).report().faults
    assert (answer.began, answer.closed) == (40, closed)


BACK = [added("AT 45 RESTART 5"), *(listed(46, peer, by=[5]) for peer in (1, 2, 3, 4))]


@pytest.mark.parametrize(
    ("parts", "options", "closed"),
    [
        ([written(10)], WITHOUT_LISTS, 40 + 50 + 2),
        ([written(120)], WITHOUT_LISTS, 122),  # An unused store shows nothing.
        (BACK, {"node": WithOwnLists}, 45 + 48 + 2),
        (BACK, {}, 45 + 10 + 2),
        ([removed(70, 5)], {"node": OnRing}, 72),
        ([written(10, peers=[2, 3]), removed(60, 5), stored(80, "green", [4])], ASSIGNMENT, 82),
        ([written(10, peers=[2, 3]), removed(60, 5)], {"node": OnRing}, 62),
        ([written(10), removed(60, 5), is_open("replicas", 40)], ASSIGNMENT, 62),
    ],
)
def test_the_recovery_of_a_node_shows_in_what_can_be_seen_of_it(parts, options, closed):
    [answer] = MadeUpRun(added(CRASH), *parts, **options).report().faults
    assert answer.closed == closed


def test_a_fault_after_the_close_gets_its_own_answer():
    run = MadeUpRun(added(CRASH), added("AT 53 FAIL 4"), added("AT 100 HEAL"))
    assert [answer.lines for answer in run.report().faults] == [(CRASH,), ("AT 53 FAIL 4",)]
    assert [len(run.report(tick).faults) for tick in (40, 41, 53, 54)] == [0, 1, 1, 2]


@pytest.mark.parametrize(("fault", "settled"), [(CRASH, 53), ("AT 40 DROP 0.1", 40 + 48 + 3)])
def test_an_added_fault_is_survived_from_its_audit_on(fault, settled):
    run = MadeUpRun(added(fault))
    assert (outline(run.report(settled - 1)), run.report(settled - 1).keys) == (RECOVERING, None)
    assert (outline(run.report(settled)), run.report(settled).keys) == (SURVIVED, KeyCounts(1))


@pytest.mark.parametrize(
    ("fault", "headline"),
    [
        (CRASH, "Survived your crash of peer 5"),
        ("AT 40 DROP 0.1 UNTIL 60", "Survived your message loss"),
        ("AT 40 DROP 0.1", "Survived your message loss so far"),
        ("AT 199 FAIL 5", "Too little evidence about your crash of peer 5"),
        ("AT 40 DROP MESSAGE reply NUMBER 999", "Fault tolerance was not tested"),
    ],
)
def test_the_headline_names_the_fault_and_says_whether_it_still_lasts(fault, headline):
    report = MadeUpRun(added(fault)).report()
    assert report.headline == report.faults[0].headline == headline


def test_a_fault_without_effect_does_not_take_back_an_earlier_survival():
    report = MadeUpRun(added(CRASH), added("AT 100 DROP MESSAGE reply NUMBER 999")).report()
    assert [answer.result for answer in report.faults] == ["survived", "unchecked"]
    assert report.result == "survived"


def test_a_later_survival_does_not_decide_an_earlier_fault():
    audits = {0: intact(doubt=Doubt("a copy is corrupt.", kind="suspicion")), 100: intact()}
    report = MadeUpRun(added(CRASH), added("AT 100 FAIL 4"), audits=audits).report()
    assert [answer.result for answer in report.faults] == ["unchecked", "survived"]
    assert report.result == "unchecked"


def test_a_late_fault_of_the_scenario_leaves_only_the_whole_run_undecided():
    run = MadeUpRun(added(CRASH), "AT 190 PAUSE 4")
    assert [run.report(tick).result for tick in (199, 200)] == ["survived", "unchecked"]
    assert run.report().faults[0].result == "survived"


def test_peers_that_have_used_up_their_time_are_no_longer_recovering():
    [answer] = MadeUpRun(added(CRASH), is_open("replicas", 40)).report().faults
    assert (outline(answer), answer.guarantee) == (UNCHECKED, "replicas")


TWO_DOWN = ["AT 30 FAIL 2", "AT 30 FAIL 3"]


def test_a_timeout_that_the_run_has_anyway_is_harm_only_for_the_whole_run():
    own = [*TWO_DOWN, timeout(35)]
    report = MadeUpRun(*own, added(CRASH), control=own).report()
    assert (report.result, report.limit, report.blame) == ("beyond_limits", "no-quorum", "other")
    assert "also without" in report.headline
    assert (report.faults[0].result, report.faults[0].blame) == ("survived", "")


def test_a_bug_that_the_run_has_anyway_is_not_survived():
    own = [status(45, "progress")]
    [answer] = MadeUpRun(*own, added(CRASH), control=own).report().faults
    assert (answer.result, answer.blame) == ("broken", "other")


def test_the_planned_timeout_stays_planned_if_the_user_crashes_one_of_its_replicas_first():
    parts = added("AT 29 FAIL 2"), "AT 30 FAIL 3", timeout(30)
    run = MadeUpRun(*parts, is_course_test=True, control=[*TWO_DOWN, timeout(30)])
    assert run.report().result == "survived"


def test_harm_after_the_last_answer_has_no_blame_and_names_no_fault():
    report = MadeUpRun(added(CRASH), audits={100: lost("tea")}).report()
    assert (report.result, report.blame, report.keys) == ("beyond_limits", "", KeyCounts(lost=1))
    assert report.headline == "1 key is lost"
    assert report.faults[0].keys == KeyCounts(intact=1)


@pytest.mark.parametrize(
    ("later", "expected", "at_end"),
    [
        ([], ("beyond_limits", "added", "lost-replicas"), ("survived", "", "")),
        (
            [*TWO_DOWN, timeout(150)],
            ("beyond_limits", "added", "lost-replicas"),
            ("beyond_limits", "", "no-quorum"),
        ),
        ([status(150, "invariant")], ("broken", "", ""), ("broken", "", "")),
    ],
)
def test_the_users_harm_leads_until_the_last_audit_unless_other_harm_is_worse(
    later, expected, at_end
):
    run = MadeUpRun(added(CRASH), *later, audits={40: lost("tea"), 100: intact()})
    so_far, last = run.report(199), run.report()
    assert (so_far.result, so_far.blame, so_far.limit) == expected
    assert (last.result, last.blame, last.limit) == at_end
    assert last.keys == KeyCounts(intact=1)


@pytest.mark.parametrize(
    ("before", "after", "meanwhile", "result", "restored"),
    [
        (lost("jam", "tea"), intact(2), [], "survived", 2),
        (lost("jam", "tea"), lost("jam"), [], "beyond_limits", 1),
        (lost("tea"), lost("tea"), [], "beyond_limits", 0),
        (lost("tea", limit=None), intact(), [], "broken", 1),
        (lost("tea"), intact(), written(102), "beyond_limits", 0),
        (lost("tea"), intact(), written(102, kind="update"), "survived", 1),
        (lost("tea"), Audit(0, KeyCounts(unchecked=1)), [], "beyond_limits", 0),
        (lost("tea")._replace(damaged={"tea": "wrong"}), intact(), [], "beyond_limits", 0),
    ],
)
def test_a_restart_undoes_the_harm_if_it_brings_all_lost_keys_back(
    before, after, meanwhile, result, restored
):
    faults = added(CRASH), added("AT 100 RESTART 5 KEEP")
    audits = {41: before, 101: after}
    report = MadeUpRun(*faults, meanwhile, audits=audits, control_audits={101: before}).report(199)
    assert (report.result, report.restored) == (result, restored)
    assert [answer.restored for answer in report.faults] == [0, restored]
    assert ("brought" in report.faults[1].text) == bool(restored)


@pytest.mark.parametrize(("between", "restored"), [([], 2), ([added("AT 103 FAIL 3")], 1)])
def test_restarts_count_together_unless_a_crash_comes_between_them(between, restored):
    restarts = added("AT 100 RESTART 5 KEEP"), *between, added("AT 105 RESTART 4 KEEP")
    audits = {41: lost("jam", "tea"), 101: lost("tea"), 106: intact(2)}
    run = MadeUpRun(CRASH, "AT 40 FAIL 4", *restarts, audits=audits, control_audits={0: audits[41]})
    assert run.report().restored == restored


# --- the copies of a node's keys ------------------------------------------------------------------


@pytest.mark.parametrize(
    ("parts", "expected"),
    [
        ([written(10)], {"has_keys": True, "incomplete": 0, "lost": None, "is_hidden": False}),
        ([written(10, peers=[1, 3])], {"incomplete": 1, "missing": (("tea", (2, 4)),)}),
        ([written(10), stored(20, "other", [2])], {"incomplete": 0}),
        ([operation(10, "delete")], {"has_keys": False, "is_hidden": False}),
        ([written(10, peers=[])], {"has_keys": False, "is_hidden": True, "lost": None}),
        ([timeout(10, "create", "green"), stored(11, "green", [2])], {"has_keys": False}),
        ([written(10, peers=[2]), timeout(20, "delete")], {"has_keys": False, "incomplete": 0}),
        ([written(10, peers=[2]), "AT 20 FAIL 2"], {"lost": "tea", "is_lost_in_crash": True}),
        (
            [written(10, peers=[2]), [CopyDropped(20, 2, "tea")]],
            {"lost": "tea", "is_lost_in_crash": False, "incomplete": 0},
        ),
        ([written(10, peers=[2]), "AT 20 FAIL 2", stored(25, "green", [3])], {"lost": None}),
    ],
)
def test_only_confirmed_keys_that_nobody_deletes_need_their_copies(parts, expected):
    copies = MadeUpRun(*parts, node=OnRing).record.copies_before(200)
    assert {name: getattr(copies, name) for name in expected} == expected


@pytest.mark.parametrize(("loss_at", "expected"), [(100, RECOVERING), (101, SURVIVED)])
def test_peers_survive_lasting_loss_only_if_no_violation_has_followed_it(loss_at, expected):
    removal = status(100, "accuracy", kind="removed-alive", peers=(1, 5))
    run = MadeUpRun("AT 70 PAUSE 5 UNTIL 99", removal, f"AT {loss_at} DROP 0.1")
    assert outline(run.report()) == expected


@pytest.mark.parametrize("pause", ["AT 5 PAUSE 5 UNTIL 35", "AT 121 PAUSE 5 UNTIL 150"])
def test_a_pause_long_before_a_removal_or_after_it_is_not_its_reason(pause):
    removal = status(120, "accuracy", kind="removed-alive", peers=(1, 5))
    run = MadeUpRun(pause, "AT 110 DROP 0.5 UNTIL 125", removal, node=WithOwnLists)
    assert outline(run.report()) == UNCHECKED


@pytest.mark.parametrize(
    ("parts", "holding", "evidence"),
    [
        (
            [],
            ["completeness", "accuracy", "progress"],
            "all member lists correct, no live peer removed.",
        ),
        ([], ["consistency", "progress"], "no wrong answer."),
        (
            [status(60, "accuracy", kind="removed-alive", peers=(1, 5))],
            ["completeness"],
            "all member lists correct again after a live peer was removed.",
        ),
    ],
)
def test_the_evidence_lists_only_what_was_checked(parts, holding, evidence):
    run = MadeUpRun("AT 40 PAUSE 5 UNTIL 70", *parts, holding=holding, audits={0: Audit(0)})
    assert run.report().evidence == evidence


#: The key is lost from tick 41 on. It is back at tick 101, but not in the run without the restart.
BROUGHT_BACK = {"audits": {41: lost("tea"), 101: intact()}, "control_audits": {101: lost("tea")}}


def test_a_restart_that_brings_keys_back_says_so_instead_of_survived():
    faults = added("AT 100 RESTART 5 KEEP"), added("AT 101 PAUSE 4 UNTIL 105")
    run = MadeUpRun(CRASH, *faults, **BROUGHT_BACK)
    assert run.report().faults[0].headline == "Your restart of peer 5 brought 1 key back"


def test_a_restart_has_not_brought_a_key_back_that_returns_without_it_too():
    run = MadeUpRun(CRASH, added("AT 100 RESTART 5 KEEP"), audits=BROUGHT_BACK["audits"])
    assert run.report().restored == 0


def test_a_restart_that_brings_back_only_some_keys_is_named_for_that_and_not_blamed():
    audits = {41: lost("jam", "tea"), 101: lost("jam")}
    run = MadeUpRun(
        CRASH, added("AT 100 RESTART 5 KEEP"), audits=audits, control_audits={0: audits[41]}
    )
    [answer] = run.report().faults
    assert (answer.result, answer.blame, answer.restored) == ("beyond_limits", "other", 1)
    assert "brought" in answer.headline


def test_a_loss_that_has_healed_stays_the_harm_of_its_fault():
    missing = status(40, "durability", "open", kind="missing-write", key="tea", peers=(4, 5))
    healed = status(100, "durability", "holds")
    report = MadeUpRun(added(CRASH), missing, healed, audits={0: Audit(0)}).report()
    assert report.faults[0].result == "beyond_limits"
    assert (report.result, report.ending.harms) == ("survived", ())


@pytest.mark.parametrize(
    ("without", "phrase"),
    [
        (0, "after your crash"),
        (3, "4 keys are lost after your crash"),
        (4, "also without your crash"),
    ],
)
def test_lost_keys_are_compared_with_the_run_without_the_fault(without, phrase):
    loss = "AT 20 DROP 0.1"
    control = lost(*"abcd"[:without]) if without else intact()
    run = MadeUpRun(
        loss, added(CRASH), audits={0: lost(*"abcd")}, control=[loss], control_audits={0: control}
    )
    assert phrase in run.report().headline
    counts = f"{without} of {without} keys are lost" if without else "1 of 1 key is intact"
    assert f"(see key a). Without your fault, {counts}." in run.report().evidence


@pytest.mark.parametrize(
    ("replicas", "audit", "options", "result"),
    [
        ("", intact(), ASSIGNMENT, "survived"),  # The assignment allows spare copies.
        ("", intact(), {"node": OnRing}, "unchecked"),
        ("", intact(), {"node": OffRing, "is_course_test": True}, "unchecked"),
        ("unchecked", intact(), {}, "survived"),
        ("unchecked", Audit(0), {"holding": ["invariant"]}, "unchecked"),
    ],
)
def test_undecided_replicas_are_a_doubt_unless_there_is_other_evidence(
    replicas, audit, options, result
):
    parts = written(10), CRASH, is_open("replicas", 40, kind=replicas)
    assert MadeUpRun(*parts, audits={0: audit}, **options).report().result == result


def test_an_episode_does_not_inherit_an_older_problem_of_the_answers():
    run = MadeUpRun(is_open("consistency", 10), added(CRASH), audits={0: Audit(0)})
    assert (run.report().result, run.report().faults[0].result) == ("unchecked", "survived")


def test_damage_that_the_run_has_anyway_is_not_survived():
    audits = {0: lost("tea")}
    [answer] = MadeUpRun(added(CRASH), audits=audits, control_audits=audits).report().faults
    assert (answer.result, answer.blame) == ("beyond_limits", "other")


def test_an_answer_that_stays_open_covers_the_ticks_after_its_audit():
    run = MadeUpRun(added("AT 40 DROP 0.1"), added("AT 41 FAIL 4"), timeout(120))
    before, after = run.report(110), run.report(140)
    assert "so far" in before.headline
    assert "intact at tick 90" in before.evidence
    assert (after.faults[0].result, after.faults[0].transaction) == ("beyond_limits", 120)


@pytest.mark.parametrize(
    ("tick", "audit", "words"),
    [
        (45, intact(), "Still checking"),
        (60, intact(doubt=Doubt("a doubt.")), "Too little evidence"),
    ],
)
def test_an_answer_says_still_only_if_waiting_can_change_it(tick, audit, words):
    assert MadeUpRun(added(CRASH), audits={0: audit}).report(tick).headline.startswith(words)


@pytest.mark.parametrize(
    ("parts", "node", "headline", "is_beyond_limits"),
    [
        ([status(50, "code")], OnRing, "The code had an error", False),
        ([status(50, "invariant")], OnRing, "The guarantee “invariant” was violated", False),
        ([*TWO_DOWN, timeout(50)], OnRing, "An operation did not succeed", True),
        ([*TWO_DOWN, timeout(50)], None, "An operation did not succeed", True),
        ([timeout(50)], None, "An operation did not succeed", True),
        ([timeout(50)], OnRing, "An operation did not succeed", False),
    ],
)
def test_an_answer_states_the_harm_and_its_limit_but_no_verdict(
    parts, node, headline, is_beyond_limits
):
    report = MadeUpRun(CRASH, *parts, node=node).report()
    assert report.headline.startswith(headline)
    assert ("This is beyond the limits: " in report.evidence) == is_beyond_limits
    assert "bug" not in report.text


@pytest.mark.parametrize(
    ("holding", "result"), [("eventually", "survived"), ("detection", "unchecked")]
)
def test_a_node_without_a_read_needs_rules_of_its_own(holding, result):
    audits = {0: Audit(0, KeyCounts(unchecked=1))}
    assert (
        MadeUpRun(CRASH, node=WithoutRead, holding=[holding], audits=audits).report().result
        == result
    )


def test_a_node_without_clients_does_not_wait_for_one():
    [answer] = MadeUpRun(added(CRASH), node=WithoutClients, holding=["invariant"]).report().faults
    assert answer.closed == 40 + 50 + 2


def test_the_headline_of_a_live_run_names_all_survived_faults():
    report = MadeUpRun(added(CRASH), added("AT 100 FAIL 4")).report(150)
    assert report.headline == "Survived your crash of peers 4 and 5"


def test_the_headline_names_only_the_faults_before_the_harm():
    report = MadeUpRun(CRASH, status(60, "invariant"), "AT 60 FAIL 3", "AT 61 FAIL 4").report()
    assert (
        report.headline == "The guarantee “invariant” was violated after the crash of peers 3 and 5"
    )


def test_a_wrong_clock_explains_a_removal_also_beside_another_fault():
    removal = status(56, "accuracy", kind="removed-alive", peers=(1, 5))
    faults = "AT 40 SKEW 5 BY 30 UNTIL 70", "AT 40 DROP 0.5 UNTIL 70"
    assert MadeUpRun(*faults, removal, node=WithOwnLists).report().result == "survived"


def test_an_exempt_answer_that_the_run_has_anyway_does_not_count_against_the_users_fault():
    wrong = status(47, "consistency", kind="wrong-answer", key="tea", transaction=45)
    own = [written(10), *TWO_DOWN, "AT 30 FAIL 4", operation(45, "read", outcome="failure"), wrong]
    assert MadeUpRun(*own, added(CRASH), control=own).report().faults[0].result == "survived"


def test_an_added_fault_that_changes_nothing_in_the_planned_timeout_is_survived():
    own = [*TWO_DOWN, timeout(35)]
    control = ["AT 30 FAIL 2", added("AT 30 FAIL 3"), timeout(35)]
    run = MadeUpRun(*own, added(CRASH), is_course_test=True, control=control)
    [answer] = run.checker._answer_episodes(200)
    assert (answer.harms, answer.planned) == ([], {35})


def test_harm_in_the_last_episode_is_not_summarised_as_survived():
    faults = added(CRASH), added("AT 100 RESTART 5 KEEP"), added("AT 150 PAUSE 4")
    run = MadeUpRun(*faults, **BROUGHT_BACK)
    assert outline(run.report(160)) == RECOVERING


def test_a_live_run_with_restored_keys_is_not_summarised_as_survived():
    faults = added(CRASH), added("AT 100 RESTART 5 KEEP")
    report = MadeUpRun(*faults, **BROUGHT_BACK).report(199)
    assert report.headline == report.faults[1].headline


def test_a_split_that_still_lasts_gets_no_audit():
    assert MadeUpRun(added("AT 40 PARTITION HALVES")).report(199).keys is None


def test_the_assignment_does_not_vouch_for_copies_that_were_never_seen():
    assert MadeUpRun(CRASH, is_open("replicas", 40), **ASSIGNMENT).report().result == "unchecked"

"""Which facts the sentences of an answer on faults have."""

import pytest
from tests.checking.audit.made_up import (
    MadeUpRun,
    OffRing,
    added,
    effects_of,
    intact,
    lost,
    operation,
    removed,
    status,
    stored,
    timeout,
    written,
)
from tests.checking.audit.stores import WithoutRead

from ringscope.checking.audit.answers import report_harm
from ringscope.checking.audit.attribution import Harm
from ringscope.checking.audit.episodes import list_incidents
from ringscope.checking.audit.finding import DAMAGED_KEYS, Finding
from ringscope.checking.audit.key_audit import Audit
from ringscope.checking.audit.report import KeyCounts, ToleranceReport
from ringscope.checking.audit.unanswered import Limit, Unanswered
from ringscope.checking.audit.wording import (
    as_clause,
    count_missing_answers,
    describe_active_fault,
    describe_final_read,
    describe_missing_answer,
    name_harm,
)

CRASH = "AT 40 FAIL 5"
LIMIT = Limit("name", "LIMIT")
BEYOND = "This is beyond the limits: LIMIT."
UNANSWERED = Unanswered(60, timeout(50)[0], None, False)
WRONG = Finding("consistency", "beyond_limits", "Harm.", LIMIT)
DAMAGE = WRONG._replace(kind=DAMAGED_KEYS, text="Damage.")
INTACT = "After the time to recover, 1 of 1 key is intact."


def incidents_of(*lines):
    return list_incidents(MadeUpRun(*lines).record.faults_before(200))


@pytest.mark.parametrize(
    ("harm", "other", "audit", "evidence"),
    [
        (Harm(WRONG, "added"), None, Audit(0), f"Harm. {BEYOND}"),
        (Harm(WRONG, "other"), None, Audit(0), "Harm."),
        (Harm(WRONG._replace(timeouts=(UNANSWERED,)), "other"), None, Audit(0), f"Harm. {BEYOND}"),
        (Harm(WRONG, "other"), None, intact(), f"Harm. {INTACT}"),
        (Harm(WRONG, "other"), None, Audit(0, KeyCounts(unchecked=1)), "Harm."),
        (Harm(WRONG, "other"), Harm(DAMAGE), intact(), "Harm. Damage."),
        (Harm(DAMAGE, "other"), None, intact(), "Damage."),
    ],
)
def test_the_evidence_has_the_harm_its_limit_other_harm_and_the_state_of_the_keys(
    harm, other, audit, evidence
):
    period = MadeUpRun(audits={0: audit}).period()
    assert report_harm(period, harm, [], is_added=True, other=other).evidence == evidence


def test_an_answer_also_states_the_harm_of_the_users_fault_if_older_harm_is_worse():
    bug = status(30, "invariant")
    run = MadeUpRun(bug, added(CRASH), control=[bug], audits={0: lost("tea")})
    [answer] = run.report().faults
    assert (answer.guarantee, answer.blame) == ("invariant", "other")
    assert "Without your fault, 1 of 1 key is intact" in answer.evidence


def test_a_survived_fault_mentions_a_timeout_that_the_run_has_anyway():
    own = "AT 30 FAIL 2", "AT 30 FAIL 3", timeout(35)
    [answer] = MadeUpRun(*own, added(CRASH), control=own).report().faults
    assert (answer.result, "by tick 45" in answer.evidence) == ("survived", True)


@pytest.mark.parametrize(
    ("keys", "cases", "headline"),
    [
        (KeyCounts(lost=2, intact=2), 2, "2 keys are lost"),
        (KeyCounts(unanswered=1), 1, "1 key is unreadable"),
        (KeyCounts(lost=1, wrong=2), 3, "3 keys are damaged"),
        (None, 1, "1 key is damaged"),
    ],
)
def test_damage_is_named_by_its_state_if_all_damaged_keys_share_it(keys, cases, headline):
    assert name_harm(DAMAGE._replace(cases=cases), keys) == headline


@pytest.mark.parametrize(
    ("line", "words"), [("AT 40 PAUSE 5", "still active"), ("AT 40 PAUSE 5 UNTIL 300", "tick 300")]
)
def test_an_active_fault_is_described_with_its_end_if_it_has_one(line, words):
    assert words in describe_active_fault(incidents_of(effects_of(line)[:2])[0])


def test_missing_answers_are_counted_by_what_was_logged():
    entries = [UNANSWERED._replace(logged=logged) for logged in ("fail", "", "")]
    assert count_missing_answers(entries, 3, 9) == (
        "from tick 3 to 9, 2 operations got no answer in time and 1 was logged as failed"
    )


def test_a_log_line_that_was_not_matched_is_quoted():
    assert "“LINE”" in describe_missing_answer(UNANSWERED._replace(line="LINE"))


@pytest.mark.parametrize(("key", "subject"), [("tea", "key tea"), ("", "the data")])
def test_a_final_read_is_described_by_its_key_and_its_coordinator(key, subject):
    _, end = timeout(50, key=key, via=3)
    assert describe_final_read(end).startswith(f"A read of {subject} through peer 3 ")


def test_a_name_that_is_no_word_keeps_its_capital_after_a_colon():
    assert as_clause("Node.Tick failed.") == "Node.Tick failed."


def test_an_answer_without_evidence_is_only_its_headline():
    answer = ToleranceReport("survived", "Survived", "")
    assert (answer.text, answer.with_sentence("More.").text) == ("Survived.", "Survived: More.")


# --- the evidence for survival --------------------------------------------------------------------

COMPUTED = Audit(0, KeyCounts(unchecked=1), computes_values=True)


@pytest.mark.parametrize(
    ("audit", "holding", "node", "evidence"),
    [
        (
            COMPUTED,
            "convergence",
            OffRing,
            "values not checked (the node computes them), all copies equal.",
        ),
        (COMPUTED, "detection", OffRing, "the value of 1 key could not be checked."),
        (intact(), "convergence", OffRing, "1 of 1 key intact, all copies equal."),
        (
            intact(),
            "detection",
            OffRing,
            "1 of 1 key intact, copies not checked, crashes detected in time.",
        ),
        (
            Audit(0, KeyCounts(unchecked=1)),
            "eventually",
            WithoutRead,
            "data not checked (the node has no read), liveness conditions hold.",
        ),
    ],
)
def test_the_evidence_says_what_is_known_about_the_data(audit, holding, node, evidence):
    run = MadeUpRun(written(10), CRASH, node=node, holding=[holding], audits={0: audit})
    assert run.report().evidence == evidence


def test_the_evidence_for_a_fault_counts_only_the_copies_that_were_restored_since():
    repair = "AT 20 FAIL 2", removed(40, 2), stored(41, "green", [5], cause="stabilisation")
    run = MadeUpRun(written(10), *repair, added("AT 100 FAIL 1"))
    report = run.report()
    assert "1 lost copy restored" in report.evidence
    assert "no copy was lost" in report.faults[0].evidence


@pytest.mark.parametrize(
    ("write", "cause", "restored"),
    [
        ([], "write", 1),
        (operation(37, "update", "red"), "write", 1),
        (operation(38, "update", "red"), "write", 0),
        (operation(30, "update", "red")[:1], "write", 0),
        (operation(38, "update", "red"), "stabilisation", 1),
        (operation(50, "delete"), "stabilisation", 0),
    ],
)
def test_a_new_copy_is_a_repair_unless_a_write_since_the_loss_may_have_made_it(
    write, cause, restored
):
    parts = written(10), "AT 40 FAIL 2", write, stored(60, "green", [5], cause=cause)
    record = MadeUpRun(*parts).record
    assert record.repairs_before(200).restored[40] == restored
    assert record.repairs_before(60).restored[40] == 0


def test_a_broken_assumption_is_a_doubt_about_an_added_fault():
    outside = status(40, "assumptions", "open", kind="outside")
    [answer] = MadeUpRun(added(CRASH), outside).report().faults
    assert (answer.result, answer.guarantee) == ("unchecked", "assumptions")


def test_a_restart_that_brings_a_key_back_does_not_hide_a_bug_in_its_headline():
    audits = {41: lost("tea"), 101: intact()}
    bug = status(30, "invariant")
    parts = bug, CRASH, added("AT 100 RESTART 5 KEEP")
    run = MadeUpRun(*parts, audits=audits, control=[bug], control_audits={0: lost("tea")})
    [answer] = run.report().faults
    assert ("brought" in answer.headline, "brought 1 key back" in answer.evidence) == (False, True)


@pytest.mark.parametrize(
    ("writes", "restored"),
    [
        ([operation(20, "delete")], 0),
        ([operation(20, "delete", outcome="failure")], 1),
        ([operation(20, "delete"), operation(25, "read")], 0),
        ([operation(20, "delete"), operation(25, "create", "red")], 1),
        ([operation(150, "delete"), operation(160, "create", "red")], 1),
    ],
)
def test_a_key_that_a_client_has_deleted_has_not_come_back(writes, restored):
    audits = {41: lost("tea"), 101: intact()}
    parts = *writes, CRASH, added("AT 100 RESTART 5 KEEP")
    run = MadeUpRun(*parts, audits=audits, control_audits={0: lost("tea")})
    assert run.report().restored == restored


def test_the_counts_of_keys_are_from_the_latest_audit_that_had_keys():
    run = MadeUpRun(added(CRASH), audits={0: intact(3), 100: Audit(0)})
    assert run.report().keys == KeyCounts(intact=3)


@pytest.mark.parametrize(
    ("replicas", "words"), [((2, 3, 4), "2 of 3 replicas"), ((2, 3), "the key had only 2")]
)
def test_a_missing_quorum_says_if_the_key_had_too_few_replicas(replicas, words):
    run = MadeUpRun("AT 40 FAIL 2", "AT 40 PAUSE 3", timeout(50, replicas=replicas))
    clause = run.record.unanswered[0].limit.clause
    assert words in clause
    assert "peers 2 and 3 were down or not reliably reachable" in clause

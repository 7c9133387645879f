"""The list of all detectors (functions that diagnose lost points), in the order in which they run.

They are grouped into stages, and within a stage the most specific come first. Each detector is
mapped to the checks that it can explain, such as "join" or "accuracy".
"""

from ringscope.checking.course.official_mp1 import MEMBERSHIP_TESTS
from ringscope.grading.advice.detectors import (
    answer_lines,
    any_log,
    coordinator_results,
    member_defects,
    members,
    replica_replies,
    requests,
    store_defects,
    store_log,
    store_targets,
)
from ringscope.grading.advice.detectors.stages import LiveStage, LogStage, RequestStage
from ringscope.grading.advice.lost_check import LostCheck
from ringscope.grading.advice.steps.heartbeat import heartbeat
from ringscope.grading.advice.steps.operation import operation
from ringscope.grading.dbg_log.course_log import STEPS

#: Groups of check parts that lose points for the same causes. `ANY` matches every part.
ANY = ()
REMOVALS = ("completeness", "accuracy", "latency", "once")
VALUES = ("value", "stored")
REPLICAS = ("replicas", "repair", "stabilisation")
INVALID = ("invalid", "invalid.coordinator")
REFUSALS = ("invalid", "invalid.replicas")
#: The check parts that lose points if replicas do not find an existing key.
EXISTING = (*STEPS, *VALUES, *REPLICAS, "coordinator")


def _always(lost: LostCheck) -> bool:
    return True


def _is_membership_check(lost: LostCheck) -> bool:
    return lost.log.test in MEMBERSHIP_TESTS


def _is_due_membership_check(lost: LostCheck) -> bool:
    """Return whether this is a membership check and the program ran long enough to pass it.

    If the program stopped earlier, that alone explains the missing joins or removals.
    """
    wait = 0 if lost.part == "join" else member_defects.TREMOVE
    due = lost.log.conditions.crash_tick + wait
    return _is_membership_check(lost) and not lost.log.stopped_before(due)


def _is_store_check(lost: LostCheck) -> bool:
    return not _is_membership_check(lost)


def _is_store_end_check(lost: LostCheck) -> bool:
    return _is_store_check(lost) and lost.part in ("end", "silence")


def _is_operation_check(lost: LostCheck) -> bool:
    return _is_store_check(lost) and not _is_store_end_check(lost)


def _is_step_check(lost: LostCheck) -> bool:
    return _is_operation_check(lost) and lost.log.test in ("read", "update")


STAGES = (
    # A live run shows more than the log, so its diagnosis is final.
    LiveStage(_is_membership_check, settles=True, detectors={heartbeat: ANY}),
    LiveStage(_is_store_check, settles=True, detectors={operation: ANY}),

    # Problems that any log can have.
    LogStage(_always, settles=True, detectors={any_log.changed_driver: ANY}),
    LogStage(_always, detectors={
        any_log.nothing_logged: ANY,
        any_log.aborted: ANY,
        any_log.stopped: ANY,
        any_log.not_utf8: ANY,
    }),

    # Membership logs: first defects that affect the whole log, then those of single members.
    LogStage(_is_due_membership_check, settles=True, detectors={
        member_defects.no_group: ANY,
        member_defects.short_addresses: REMOVALS,
        member_defects.unknown_members: ("join", *REMOVALS),
        member_defects.swapped_addresses: (*REMOVALS, "silence"),
        member_defects.self_removals: REMOVALS,
        member_defects.never_in_group: ("join", *REMOVALS),
        member_defects.only_first_members: ("join",),
        member_defects.short_timeout: REMOVALS,
        member_defects.never_renewed: REMOVALS,
        member_defects.never_erased: ("accuracy", "once"),
    # Repeated removals never follow from another defect, so they are always reported.
    }, besides=LogStage(members.counts_repetitions, {member_defects.never_erased: ANY})),
    LogStage(_is_due_membership_check, detectors={
        members.other_number_of_peers: (*REMOVALS, "join"),
        members.lost_beginning: ("join",),
        members.no_joins: ("join",),
        members.unnamed_observers: ("join",),
        members.peers_without_members: ("join",),
        members.missing_pairs: ("join",),
        members.late_joins: ("join",),
        members.debug_joins: ("join",),
        members.no_failure: (*REMOVALS, "silence"),
        members.many_failures: REMOVALS,
        members.no_removals: REMOVALS,
        members.late_removals: ("latency",),
        members.added_again: ("accuracy", "once"),
        members.early_removals: REMOVALS,
        members.false_removals: ("accuracy",),
        members.debug_removals: ("accuracy",),
        members.removed_twice: ("accuracy", "once"),
        members.added_twice: ("once",),
        members.uneven_removals: ("accuracy",),
        members.lines_after_failure: ("silence",),
        members.unnoticed: ("completeness", "accuracy", "latency"),
    }),

    # Store logs: first defects that affect the whole log, then those of single requests.
    LogStage(_is_store_end_check, detectors={
        store_log.no_operations: ANY,
        members.lines_after_failure: ANY,
        store_defects.no_answers: ANY,
    }),
    LogStage(_is_step_check, detectors={
        store_log.too_few_operations: ANY,
        store_log.too_many_operations: ANY,
        store_log.sorted_as_text: ANY,
        store_log.misread_times: ANY,
    }),
    LogStage(_is_operation_check, settles=True, detectors={
        store_defects.no_answers: ANY,
        store_defects.other_kind: ANY,
        store_defects.keyless_fail: EXISTING,
        store_defects.other_key: ANY,
        store_defects.wrong_role: ANY,
        store_defects.silent_replicas: ANY,
        store_targets.asks_itself: ANY,
        store_targets.asks_one_replica: ANY,
        store_targets.asks_replica_twice: ANY,
        store_targets.asks_too_few: ANY,
        store_defects.mixed_up_keys: ANY,
        store_targets.asks_other_peers: EXISTING,
        store_targets.stores_nothing: EXISTING,
        store_defects.shared_transactions: ANY,
    }),
    LogStage(_is_operation_check, detectors={
        store_log.no_operations: ANY,
        store_log.never_created: ANY,
        store_log.redundant_copies: ("stabilisation",),
        store_log.stale_copies: ("stored",),
        store_log.misaddressed_creates: ("replicas",),
    }),
    RequestStage(_is_operation_check, requests=requests.unfinished, detectors={
        answer_lines.wrong_value: ANY,
    }),
    RequestStage(_is_operation_check, requests=requests.finished, detectors={
        answer_lines.copies_as_answers: (*REPLICAS, "coordinator"),
        answer_lines.repeated_answers: (
            *REPLICAS, *REFUSALS, *INVALID, "coordinator", "must-fail"
        ),
        answer_lines.slow_replica: REPLICAS,
        coordinator_results.success_without_quorum: ("coordinator", "must-fail"),
        replica_replies.quorum_survives: ("coordinator", "must-fail"),
        coordinator_results.wrong_result_of_other_key: (
            *VALUES, *INVALID, "coordinator", "must-fail"
        ),
        coordinator_results.no_timeout: ("coordinator", "must-fail"),
        replica_replies.different_rings: (*VALUES, *REPLICAS),
        replica_replies.stale_ring: (*VALUES, *REPLICAS, *REFUSALS),
        replica_replies.unanswered: ANY,
        answer_lines.wrong_address: (*REPLICAS, *REFUSALS, "coordinator"),
        answer_lines.replies_after_failure: REPLICAS,
        replica_replies.success_for_nothing: (*REFUSALS, *INVALID),
        coordinator_results.success_of_invalid: INVALID,
        answer_lines.wrong_value: VALUES,
        answer_lines.late_answer: ANY,
        answer_lines.earlier_answer: ANY,
        replica_replies.honest_fails: ANY,
        replica_replies.early_repair: ANY,
        replica_replies.lacking_replicas: (*VALUES, *REPLICAS),
        coordinator_results.success_too_soon: ("coordinator",),
        coordinator_results.wrong_failure: (*VALUES, "coordinator"),
        coordinator_results.wrong_coordinator: ("coordinator",),
        replica_replies.other_replicas: REPLICAS,
        coordinator_results.silent_coordinator: (*VALUES, *INVALID, "coordinator"),
        replica_replies.missing_replicas: (*VALUES, *REPLICAS, "coordinator"),
        replica_replies.few_refusals: REFUSALS,
    }),
    LogStage(_is_operation_check, detectors={
        store_log.debug_lines: ANY,
        store_log.results_without_request: ANY,
    }),
)  # fmt: skip

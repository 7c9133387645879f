"""Decide from its final reads whether a key is intact, and name the damage if it is not.

The checkers of the property "consistency" decide which answers are wrong. So a write without an
answer may or may not have taken effect.
"""

from collections.abc import Collection, Sequence
from heapq import merge
from operator import attrgetter
from typing import Literal, NamedTuple

from ringscope.actions.operations import OPERATIONS
from ringscope.checking.audit.invented import list_invented_reads
from ringscope.checking.audit.known_answers import KnownAnswers
from ringscope.checking.properties.answers import AnswerTracker
from ringscope.checking.properties.single_copy import CALL_RULES, Call
from ringscope.events import AnyEvent, OperationEnded, OperationStarted
from ringscope.simulation.scenario import Scenario
from ringscope.workloads.workload import Convergent

OperationEvent = OperationStarted | OperationEnded
#: The fields of `KeyCounts` explain these states.
KeyState = Literal["intact", "lost", "wrong", "returned", "unanswered", "unchecked"]


class CheckedKey(NamedTuple):
    """The state of a key.

    Attributes:
        read: The final read that shows the damage, if there is one.
        is_invented: Whether that read has returned a value that nobody wrote to the key.
        is_allowed: Whether the node's workload allows the loss, because the writer has crashed.
        wrong_answers: The wrong answers about the key that the run's own clients got.
    """

    key: str
    state: KeyState
    read: OperationEnded | None = None
    is_invented: bool = False
    is_allowed: bool = False
    wrong_answers: Sequence[OperationEnded] = ()


def check_key(
    scenario: Scenario,
    history: Sequence[OperationEvent],
    reads: Sequence[OperationEnded],
    faults: Sequence[AnyEvent],
    known: KnownAnswers,
    tick: int,
) -> CheckedKey | None:
    """Return the state of a key, or None if it has no confirmed write and no wrong answer.

    Args:
        history: The operations on the key, including the final `reads`.
        faults: The events about faults and peers, which some workloads take into account.
        known: The finds of earlier audits. New finds are added.
        tick: The tick of the audit.
    """
    key = history[0].key
    if reads and not scenario.workload and _is_plainly_right(history):
        return CheckedKey(key, "intact")
    wrong, is_complete = _find_wrong_answers(scenario, history, faults, known, tick)
    checked = _find_damage(scenario, history, reads, wrong)
    if checked is None:
        if not _list_confirmed_writes(history):
            return None
        checked = _check_without_damage(key, reads, is_complete=is_complete)
    ends = (event for event in history if type(event) is OperationEnded)
    return checked._replace(
        wrong_answers=[end for end in ends if end.transaction in wrong and end not in reads]
    )


def _is_plainly_right(history: Sequence[OperationEvent]) -> bool:
    """Return whether all operations have run one after the other, with the right result.

    That is true of most keys, and much faster to check than linearizability.
    """
    if len(history) % 2:
        return False
    value = None
    was_written = False
    for start, end in zip(history[::2], history[1::2], strict=True):
        rule = CALL_RULES[start.kind]
        if type(end) is not OperationEnded or not rule.is_plain:
            return False
        is_possible = rule.exists == (value is not None)
        if end.outcome != ("success" if is_possible else "failure"):
            return False
        if is_possible and not rule.reads:
            value = start.value if rule.stores else None
            was_written = True
        elif is_possible and end.value != value:
            return False
    return was_written


def _find_wrong_answers(
    scenario: Scenario,
    history: Sequence[OperationEvent],
    faults: Sequence[AnyEvent],
    known: KnownAnswers,
    tick: int,
) -> tuple[Collection[int], bool]:
    """Return the transactions with a wrong answer, and whether all answers were checked."""
    if scenario.workload:
        tracker = AnswerTracker(scenario)
        for event in merge(faults, history, key=attrgetter("tick")):
            tracker.on_event(event)
        [found] = tracker.objects.values()
        return found.mistakes, found.unchecked is None and not scenario.workload.judge_fix
    calls: dict[int, Call] = {}
    for event in history:
        if isinstance(event, OperationStarted):
            calls[event.transaction] = Call.from_event(event)
        else:
            calls[event.transaction] = calls[event.transaction].completed(event)
    key = history[0].key
    answers = known.check(key, calls.values(), (), tick)
    # After a wrong answer to a write, the checker allows that the write took effect. But a delete
    # that was refused, because its key was already lost, must not make that key intact.
    refused = {number for number in answers.wrong if calls[number].outcome == "failure"}
    if any(not calls[number].reads for number in refused):
        answers = known.check(key, calls.values(), refused, tick)
    return {*refused, *answers.wrong}, answers.unchecked is None


def _find_damage(
    scenario: Scenario,
    history: Sequence[OperationEvent],
    reads: Sequence[OperationEnded],
    wrong: Collection[int],
) -> CheckedKey | None:
    invented = {found.transaction for found in list_invented_reads(scenario, history)}
    for read in reads:
        if read.transaction in invented:
            return CheckedKey(read.key, "wrong", read, is_invented=True)
    for read in reads:
        if read.transaction in wrong:
            return CheckedKey(read.key, _name_damage(history, reads, read), read)
    if incomplete := _find_incomplete_read(scenario, history, reads):
        return CheckedKey(incomplete.key, "lost", incomplete, is_allowed=True)
    return None


def _name_damage(
    history: Sequence[OperationEvent], reads: Sequence[OperationEnded], wrong_read: OperationEnded
) -> KeyState:
    if not any(map(_has_value, reads)):
        return "lost"
    writes = _list_confirmed_writes(history)
    is_deleted = bool(writes) and OPERATIONS[writes[-1].kind].deletes
    # Some stores report success with an empty value for a key that none of their peers has.
    if is_deleted and _has_value(wrong_read) and wrong_read.value:
        return "returned"
    return "wrong"


def _has_value(read: OperationEnded) -> bool:
    return read.outcome == "success" and read.value not in (None, "null")


def _find_incomplete_read(
    scenario: Scenario, history: Sequence[OperationEvent], reads: Sequence[OperationEnded]
) -> OperationEnded | None:
    """Return a read of a counter or a set that lacks a confirmed write.

    Such a workload lets a write die with the peer that confirmed it. But the data is not intact
    then, so we check the reads again as if no peer had crashed.
    """
    if not (scenario.workload and issubclass(scenario.workload.cls, Convergent)):
        return None
    tracker = AnswerTracker(scenario)
    tracker._conditions = tracker._conditions._replace(remembers=lambda peer, tick: True)
    used = {op.transaction for op in history if type(op) is OperationStarted and op.writes}
    used.update(read.transaction for read in reads)
    for event in history:
        if event.transaction in used:
            tracker.on_event(event)
    [found] = tracker.objects.values()
    return next((read for read in reads if read.transaction in found.mistakes), None)


def _check_without_damage(
    key: str, reads: Sequence[OperationEnded], *, is_complete: bool
) -> CheckedKey:
    if any(read.outcome in ("success", "failure") for read in reads):
        return CheckedKey(key, "intact" if is_complete else "unchecked")
    # The "fail" of C++ may be the right answer if a delete of the key has timed out.
    if any(read.logged == "unclear" for read in reads):
        return CheckedKey(key, "unchecked")
    # A logged failure tells the user more than a silence.
    logged = [read for read in reads if read.logged] or reads
    return CheckedKey(key, "unanswered", logged[-1] if logged else None)


def _list_confirmed_writes(history: Sequence[OperationEvent]) -> list[OperationEnded]:
    writes = {op.transaction for op in history if type(op) is OperationStarted and op.writes}
    ends = (event for event in history if type(event) is OperationEnded)
    return [end for end in ends if end.outcome == "success" and end.transaction in writes]

"""Check that each logged join or removal matches what the peer did to its member list."""

from collections.abc import Sequence
from functools import partial

from ringscope.checking.course.debug_log import address
from ringscope.grading.advice import defects
from ringscope.grading.advice.live_run import LiveRun, Sent, Turn
from ringscope.grading.advice.lost_check import LossCause, peer_cause
from ringscope.grading.advice.steps.entries import TFAIL
from ringscope.grading.advice.steps.messages import (
    described,
    has_number,
    has_ping_answers,
    is_readable,
)
from ringscope.grading.dbg_log.records import JoinedRecord, RemovedRecord, quote_line
from ringscope.support.phrasing import peer_set

AboutMember = JoinedRecord | RemovedRecord
#: A message of up to this many bytes may not be meant to contain a member list.
_MAX_BYTES_WITHOUT_LIST = 24
_MISREAD = (
    "the sender and the receiver use a different message layout or a different number of entries",
    "fewer bytes are copied or sent than the message needs",
)
_SWAPPED = (
    "the two addresses in the line are in the wrong order; the logging peer's own address must "
    "come first"
)


def find_wrong_line(run: LiveRun, records: Sequence[AboutMember]) -> LossCause | None:
    """Diagnose the first join or removal line in `records` that has a wrong address.

    An address is wrong if no peer has it, or if it does not match the change that the logging peer
    made to its member list. Returns None if no line is found to be wrong.
    """
    for record in records:
        turn = run.turn_of(record)
        if turn is None:
            continue
        if cause := _find_stranger(run, record, turn) or _find_mismatch(run, record, turn):
            return cause
    return None


def _find_stranger(run: LiveRun, record: AboutMember, turn: Turn) -> LossCause | None:
    """Diagnose an address that no peer has, in `record` or in the entries that `turn` added."""
    members = run.log.group.members
    is_join = isinstance(record, JoinedRecord)
    if record.member not in members:
        if record.member in _unsigned([*turn.before.ids, *turn.after.ids]):
            return _trace_bogus_entry(run, turn.peer, record.member)
        if is_join and turn.handled and not run.shows_lists:
            finding = (
                f"{turn.doing}, with {len(turn.handled.payload)} bytes, and logs "
                f"{quote_line(record.line)}. No peer has that address."
            )
            reasons = [*_MISREAD, "the address is built incorrectly for the log"]
            return LossCause(
                defects.STRANGER, finding, reasons, [record], location=run.logger(record)
            )
    if is_join and (strangers := _changed_members(record, turn) - set(members)):
        return _trace_bogus_entry(run, turn.peer, min(strangers) % 2**32)
    return None


def _changed_members(record: AboutMember, turn: Turn) -> set[int]:
    """Return the members that `turn` added if `record` is a join, and else those that it erased."""
    if isinstance(record, JoinedRecord):
        return set(turn.after.ids) - set(turn.before.ids)
    return set(turn.before.ids) - set(turn.after.ids)


def _names_other_member(run: LiveRun, record: AboutMember, turn: Turn, changed: set[int]) -> bool:
    """Return whether `record` names another member than those that `turn` added or erased."""
    group = run.log.group
    logged = {line.member for line in turn.logged if isinstance(line, type(record))}
    unlogged = changed - logged - {turn.peer}
    if not unlogged or record.member in changed:
        return False
    if isinstance(record, JoinedRecord):
        if record.member == turn.peer:
            # Some solutions log their own join on the JOINREP, and the joins of its members later.
            return not unlogged <= set(group.joins.get(turn.peer, ()))
    elif not group.is_alive(record.member, turn.tick):
        # Some solutions log a removal long before they erase the entry.
        return any(group.is_alive(listed, turn.tick) for listed in unlogged)
    return True


def _find_mismatch(run: LiveRun, record: AboutMember, turn: Turn) -> LossCause | None:
    """Diagnose a `record` whose addresses do not match what the peer did in `turn`."""
    group = run.log.group
    changed = _changed_members(record, turn)
    is_other = _names_other_member(run, record, turn, changed)
    is_valid = record.member in group.members and f" {address(record.member)} " in record.line.text
    if is_valid and not is_other and record.line.text.split()[0] == address(turn.peer):
        return None

    if isinstance(record, JoinedRecord):
        defect = defects.WRONG_JOINED
        action = "adds"
    else:
        defect = defects.WRONG_REMOVED
        action = "erases"
    did = f" It {action} {peer_set(changed)}, and" if changed else " It"
    finding = f"{turn.doing}.{did} logs {quote_line(record.line)}."
    if not is_valid:
        finding += f" Valid peer addresses range from {address(1)} to {address(group.peers)}."
    names_itself = record.member == turn.peer
    is_swapped = names_itself and record.peer != turn.peer and record.peer in changed
    reasons = [_SWAPPED] if is_swapped else []
    location = run.logger(record)
    # Any other wrong address may have been built long before the call.
    faulty = location if is_swapped or (names_itself and is_other) else ""
    return LossCause(
        defect, finding, reasons, [record], [turn.peer], location=location, faulty=faulty
    )


def find_wrong_erasure(run: LiveRun, until: int) -> LossCause | None:
    """Diagnose a peer that erases a live member from its list instead of a failed one.

    Returns None if this is not seen by tick `until`.
    """
    if not run.is_lossless:
        return None
    start = run.log.group.first_failure or until
    changing = [
        turn
        for history in run.turns.values()
        for turn in history
        if start < turn.tick <= until and turn.before is not turn.after
    ]
    for turn in sorted(changing, key=lambda turn: turn.tick):
        if cause := _find_wrong_erasure_in(run, turn):
            return cause
    return None


def _find_wrong_erasure_in(run: LiveRun, turn: Turn) -> LossCause | None:
    group = run.log.group
    erased = set(turn.before.ids) - set(turn.after.ids)
    alive = [
        listed for listed in erased if listed in group.members and group.is_alive(listed, turn.tick)
    ]
    staying = [listed for listed in group.failed if listed in turn.after.ids]
    if not alive or not staying:
        return None
    member = min(alive)
    failed = min(staying, key=partial(_timestamp, turn))
    logged = [record for record in turn.logged if isinstance(record, RemovedRecord)]
    logs_failed_member = any(record.member in staying for record in logged)
    if not logs_failed_member and not _is_too_fresh_to_erase(run, turn, member, failed):
        return None
    finding = (
        f"{turn.doing}. It erases the live peer {member} ({turn.before.entry(member)}), "
        f"but keeps the failed peer {failed} ({turn.before.entry(failed)})."
    )
    location = run.logger(logged[0]) if logged else run.function("tick").location
    return peer_cause(defects.WRONG_ERASED, finding, turn.peer, turn.tick, location)


def _is_too_fresh_to_erase(run: LiveRun, turn: Turn, member: int, failed: int) -> bool:
    """Return whether the entry of `member` is recent, and clearly newer than that of `failed`.

    This proves nothing if the protocol uses pings, which may fail whatever the timestamp is.
    """
    timestamp = _timestamp(turn, member)
    is_newer = timestamp > _timestamp(turn, failed) + TFAIL
    is_recent = timestamp >= turn.tick - 2 * TFAIL
    return is_newer and is_recent and not has_ping_answers(run)


def find_bogus_target(run: LiveRun, until: int) -> LossCause | None:
    """Diagnose a peer that has a nonexistent address in its member list and sends to it.

    Returns None if this does not happen by tick `until`.
    """
    for message in run.refused:
        if message.tick > until or message.is_too_large:
            continue
        if message.target in run.view(message.tick, message.source).ids:
            return _trace_bogus_entry(run, message.source, message.target % 2**32)
    return None


def _timestamp(turn: Turn, member: int) -> int:
    return entry.timestamp if (entry := turn.before.entry(member)) else turn.tick


def _unsigned(numbers: Sequence[int]) -> list[int]:
    return [number % 2**32 for number in numbers]


def _trace_bogus_entry(run: LiveRun, peer: int, member: int) -> LossCause:
    """Diagnose how the nonexistent `member` got into the member list of `peer`.

    The entry is followed back through the messages to the peer that first added it.
    """
    turn = _first_turn_with(run, peer, member)
    while turn.handled and member in _unsigned(turn.handled.view.ids):
        turn = _first_turn_with(run, turn.handled.source, member)
    signed_id = next(listed for listed in turn.after.ids if listed % 2**32 == member)
    added = f"{turn.doing}, and adds an entry with the id {signed_id}. No peer has this id."
    location = _locate_join(run, turn, member)
    message = turn.handled
    if message is None:
        function = run.function("tick" if turn.before.in_group else "join")
        return peer_cause(
            defects.STRANGER, added, turn.peer, turn.tick, location or function.location
        )
    example = _find_incomplete_example(run, message, turn.tick + 1)
    if example and len(example.payload) > _MAX_BYTES_WITHOUT_LIST:
        finding = (
            f"{added} At tick {example.tick} peer {example.source} sends {described(example)}. "
            f"This message leaves out {peer_set(_left_out(run, example))}, which the sender knows."
        )
        return peer_cause(
            defects.LEFT_OUT, finding, turn.peer, turn.tick, run.writer(example), _MISREAD[::-1]
        )
    finding = (
        f"{added} The sender does not have this entry. It sent {len(message.payload)} bytes in "
        f"{run.writer(message)}."
    )
    return peer_cause(
        defects.STRANGER,
        finding,
        turn.peer,
        turn.tick,
        location or run.function("receive").location,
        _MISREAD,
    )


def _first_turn_with(run: LiveRun, peer: int, member: int) -> Turn:
    return next(turn for turn in run.turns[peer] if member in _unsigned(turn.after.ids))


def _locate_join(run: LiveRun, turn: Turn, member: int) -> str:
    """Return the `file:line` that logged the join of `member` in `turn`, or "" if none did."""
    for record in turn.logged:
        if isinstance(record, JoinedRecord) and record.member == member:
            return run.logger(record)
    return ""


def _find_incomplete_example(run: LiveRun, message: Sent, until: int) -> Sent | None:
    """Return a message that leaves out members, if most from the same code as `message` do."""
    alike = [sent for sent in run.gossip if sent.stack == message.stack and sent.tick <= until]
    lacking = [sent for sent in alike if _left_out(run, sent)]
    if 2 * len(lacking) <= len(alike):
        return None
    return message if message in lacking else lacking[0]


def _left_out(run: LiveRun, message: Sent) -> set[int]:
    """Return the members that were in the sender's list, but whose ids are not in `message`."""
    before = message.origin.before.ids if message.origin and is_readable(message) else ()
    known = set(before) & set(run.log.group.members) - {message.target}
    return {listed for listed in known if not has_number(message, listed)}

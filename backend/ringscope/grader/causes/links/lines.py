"""Compare each logged join or removal with what the peer did to its list in the same turn."""

from collections.abc import Sequence
from functools import partial

from ringscope.exports.debug_log import address
from ringscope.grader.causes import defects
from ringscope.grader.causes.links.entries import TFAIL
from ringscope.grader.causes.links.messages import described, has_answers, has_number, is_readable
from ringscope.grader.causes.live_run import LiveRun, Sent, Turn
from ringscope.grader.causes.lost_check import LossCause
from ringscope.grader.logs.records import JoinedRecord, RemovedRecord, quote_line
from ringscope.phrasing import peer_set

AboutMember = JoinedRecord | RemovedRecord
#: A message of up to this many bytes may not be meant to contain a member list.
_WITHOUT_LIST = 24
_MISREAD = (
    "the message is read with another layout or count than it was written with",
    "fewer bytes are copied or sent than the message needs",
)


def wrong_line(live: LiveRun, records: Sequence[AboutMember]) -> LossCause | None:
    """Return the cause of the first join or removal line in `records` with a wrong address.

    An address is wrong if no peer has it, or if it does not fit what the logging peer did in that
    turn. Returns None if no line is found to be wrong.
    """
    found = (_checked(live, one, turn) for one in records if (turn := live.turn_of(one)))
    return next(filter(None, found), None)


def _checked(live: LiveRun, record: AboutMember, turn: Turn) -> LossCause | None:
    group, member, is_join = live.log.group, record.member, isinstance(record, JoinedRecord)
    if member not in group.members and member in _unsigned([*turn.before.ids, *turn.after.ids]):
        return _stranger(live, turn.peer, member)
    if member not in group.members and is_join and turn.handled and not live.shows_lists:
        finding = (
            f"{turn.doing}, with {len(turn.handled.payload)} bytes, and logs "
            f"{quote_line(record.line)}. No peer has that address."
        )
        reasons = [*_MISREAD, "the address is put together wrongly for the log"]
        return LossCause(defects.STRANGER, finding, reasons, [record], place=live.logger(record))
    old, new = (turn.before, turn.after) if is_join else (turn.after, turn.before)
    logged = {one.member for one in turn.logged if isinstance(one, type(record))}
    changed = {*new.ids} - {*old.ids}
    if is_join and (strangers := changed - {*group.members}):
        return _stranger(live, turn.peer, min(strangers) % 2**32)
    unlogged = changed - logged - {turn.peer}
    is_other = bool(unlogged) and member not in changed
    if is_join and member == turn.peer:
        # Some solutions log their own join on the JOINREP, and the joins of its members later.
        is_other = is_other and not unlogged <= {*group.joins.get(turn.peer, ())}
    if not (is_join or group.is_alive(member, turn.tick)):
        # Some solutions log a removal long before they erase the entry.
        is_other = is_other and any(group.is_alive(one, turn.tick) for one in unlogged)
    is_named = member in group.members and f" {address(member)} " in record.line.text
    if is_named and not is_other and record.line.text.split()[0] == address(turn.peer):
        return None
    did = f" It {'adds' if is_join else 'erases'} {peer_set(changed)}, and" if changed else " It"
    finding = f"{turn.doing}.{did} logs {quote_line(record.line)}."
    if not is_named:
        finding += f" The addresses of peers are {address(1)} to {address(group.peers)}."
    is_swapped = member == turn.peer != record.peer and record.peer in changed
    reason = ["the line has the two addresses in the wrong order; the peer's own comes first"]
    defect = defects.WRONG_JOINED if is_join else defects.WRONG_REMOVED
    place = live.logger(record)
    return LossCause(defect, finding, reason * is_swapped, [record], [turn.peer], place=place)


def wrong_erasure(live: LiveRun, until: int) -> LossCause | None:
    """Return the cause if a peer erases a live member instead of a failed one by tick `until`."""
    group, start = live.log.group, live.log.group.first_failure or until
    turns = (one for own in live.turns.values() for one in own if start < one.tick <= until)
    for turn in sorted((one for one in turns if one.before is not one.after), key=_tick):
        erased = {*turn.before.ids} - {*turn.after.ids}
        alive = {one for one in erased if one in group.members and group.is_alive(one, turn.tick)}
        staying = [one for one in group.failed if one in turn.after.ids]
        if not (alive and staying and live.is_calm):
            continue
        member, failed = min(alive), min(staying, key=partial(_timestamp, turn))
        logged = [one for one in turn.logged if isinstance(one, RemovedRecord)]
        is_meant = any(one.member in staying for one in logged)
        fresh = _timestamp(turn, member)
        is_younger = fresh > _timestamp(turn, failed) + TFAIL and fresh >= turn.tick - 2 * TFAIL
        if is_meant or (is_younger and not has_answers(live)):
            finding = (
                f"{turn.doing}. It erases the live peer {member}, with "
                f"{turn.before.entry(member)}, and keeps the failed peer {failed}, with "
                f"{turn.before.entry(failed)}."
            )
            place = live.logger(logged[0]) if logged else live.function("tick").place
            peers = [turn.peer]
            return LossCause(
                defects.WRONG_ERASED, finding, peers=peers, place=place, tick=turn.tick
            )
    return None


def misaddressed(live: LiveRun, until: int) -> LossCause | None:
    """Return the cause if a peer lists a nonexistent address and sends to it by tick `until`."""
    refused = (one for one in live.refused if one.tick <= until and not one.is_too_large)
    one = next((one for one in refused if one.target in live.view(one.tick, one.source).ids), None)
    return _stranger(live, one.source, one.target % 2**32) if one else None


def _tick(turn: Turn) -> int:
    return turn.tick


def _timestamp(turn: Turn, member: int) -> int:
    return entry.timestamp if (entry := turn.before.entry(member)) else turn.tick


def _unsigned(numbers: Sequence[int]) -> list[int]:
    return [one % 2**32 for one in numbers]


def _stranger(live: LiveRun, peer: int, member: int) -> LossCause:
    """Trace the nonexistent `member` in the list of `peer` back to the turn that first added it."""
    turn = next(one for one in live.turns[peer] if member in _unsigned(one.after.ids))
    while (message := turn.handled) and member in _unsigned(message.view.ids):
        turn = next(one for one in live.turns[message.source] if member in _unsigned(one.after.ids))
    shown = next(one for one in turn.after.ids if one % 2**32 == member)
    added = f"{turn.doing}, and adds an entry with the id {shown}, which no peer has."
    cause = partial(LossCause, peers=[turn.peer], tick=turn.tick)
    logged = (one for one in turn.logged if isinstance(one, JoinedRecord) and one.member == member)
    place = next(map(live.logger, logged), "")
    if message is None:
        function = live.function("tick" if turn.before.in_group else "join")
        return cause(defects.STRANGER, added, place=place or function.place)
    alike = [one for one in live.gossip if one.stack == message.stack and one.tick <= turn.tick + 1]
    lacking = [one for one in alike if _left_out(live, one)]
    if 2 * len(lacking) > len(alike):
        one = message if message in lacking else lacking[0]
        finding = (
            f"{added} At tick {one.tick} peer {one.source} knows {peer_set(_left_out(live, one))}, "
            f"but no such id is in the {described(one)} that it sends."
        )
        if len(one.payload) > _WITHOUT_LIST:
            return cause(defects.LEFT_OUT, finding, _MISREAD[::-1], place=live.writer(one))
    finding = (
        f"{added} The sender has no such entry, and has sent {len(message.payload)} bytes in "
        f"{live.writer(message)}."
    )
    return cause(defects.STRANGER, finding, _MISREAD, place=place or live.function("receive").place)


def _left_out(live: LiveRun, message: Sent) -> set[int]:
    """Return the members that the sender already knew, but whose ids are not in `message`."""
    before = message.origin.before.ids if message.origin and is_readable(message) else ()
    known = {*before} & {*live.log.group.members} - {message.target}
    return {one for one in known if not has_number(message, one)}

"""Helpers for examining `memberList` entries, used for both live and failed members."""

from collections.abc import Iterator, Sequence

from ringscope.grading.advice import defects
from ringscope.grading.advice.live_run import Line, LiveRun, Turn, View
from ringscope.grading.advice.lost_check import LossCause, peer_cause
from ringscope.grading.advice.steps.messages import described, has_number, is_readable
from ringscope.support.phrasing import join_words

#: The template's TFAIL, in ticks. Many correct solutions ignore updates for an older entry.
TFAIL = 5
_HEARTBEAT = r"(?i:heart_?beat|\bhb)"
_LESS = r"(?<![-<>])[<>]=?(?![<>=])"
#: Patterns for conditions that compare heartbeats. The first needs a heartbeat on both sides of `<`
#: or `>`. The second is a fallback that accepts one anywhere.
_COMPARES = (
    rf"\bif\b.*{_HEARTBEAT}[^&|]*{_LESS}[^&|]*{_HEARTBEAT}",
    rf"\bif\b(?!.*(?i:type))(?=.*{_HEARTBEAT})(?=.*{_LESS})",
)
#: Matches code that increases a heartbeat.
RAISES_HEARTBEAT = r"(?i)heart_?beat\w*(?:\(\))?\)?\s*\+|\+\+[\w\s(>.\[\]-]*heart_?beat"
#: The maximum number of comparing lines that advice names.
_MAX_NAMED_LINES = 3
#: The smallest heartbeat worth searching for. Most messages have lower numbers as ids or counts.
_MIN_DISTINCT_HEARTBEAT = 11


def own_heartbeats(view: View, peer: int) -> list[int]:
    """Return the values of `peer`'s own heartbeat in `view`, which holds that peer's variables.

    There are up to two: `Member.heartbeat`, and the heartbeat in the peer's own list entry.
    """
    entry = view.entry(peer)
    return [value for value in (view.heartbeat, entry.heartbeat if entry else -1) if value != -1]


def is_refresh(turn: Turn, member: int) -> bool:
    """Return whether a peer adds `member` to its list, or renews its timestamp, during `turn`.

    A turn is one call into the peer's code. Lowering the timestamp outside a message handler is no
    renewal, because a student may do that to mark the member as failed.
    """
    old = turn.before.entry(member)
    new = turn.after.entry(member)
    if old is None or new is None:
        return new is not None
    return new.timestamp > old.timestamp or (new.timestamp < old.timestamp and bool(turn.handled))


def locate_heartbeat_store(run: LiveRun, is_handling: bool = True) -> tuple[str, str]:
    """Guess where the student's code stores heartbeats, and return (`file:line`, hint).

    If the heartbeat was stored while handling a message (`is_handling`), the guess is a line that
    compares heartbeats, or else the message handler. Otherwise it is the function run in each tick.
    The hint is a sentence for the student that names the comparing lines, or "".
    """
    lines = _find_comparing_lines(run)
    if is_handling and 0 < len(lines) <= _MAX_NAMED_LINES:
        where = lines[0].quote if len(lines) == 1 else join_words(line.location for line in lines)
        return lines[0].location, f" Heartbeats are compared in {where}."
    return run.function("receive" if is_handling else "tick").location, ""


def _find_comparing_lines(run: LiveRun) -> Sequence[Line]:
    for pattern in _COMPARES:
        if lines := run.lines_with(pattern):
            return lines
    return ()


def locate_lenient_comparison(run: LiveRun) -> str:
    """Return the `file:line` of the only comparison of heartbeats, if it accepts an equal one.

    Otherwise the result is "".
    """
    lines = run.lines_with(_COMPARES[0])
    # Before a `return` or `continue`, the same operators reject an equal heartbeat.
    lenient = run.lines_with(rf"{_HEARTBEAT}[^&|]*[<>]=[^&|]*{_HEARTBEAT}(?!.*(?:return|continue))")
    return lines[0].location if len(lines) == 1 and lines[0] in lenient else ""


def find_inflated_heartbeat(run: LiveRun, member: int, until: int) -> LossCause | None:
    """Diagnose a peer that stores a higher heartbeat for `member` than the member itself has.

    Returns None if this does not happen by tick `until`.
    """
    earlier = (turn for turn in _inflating_turns(run, member) if turn.tick <= until)
    if not (turns := sorted(earlier, key=lambda turn: turn.tick)):
        return None
    turn = next((turn for turn in turns if turn.tick >= _MIN_DISTINCT_HEARTBEAT + TFAIL), turns[0])
    old = turn.before.entry(member)
    new = turn.after.entry(member)
    message = turn.handled
    assert new is not None
    actual = max(own_heartbeats(run.view(turn.tick, member), member))
    finding = (
        f"{turn.doing}, and stores heartbeat {new.heartbeat} for peer {member}. But peer "
        f"{member}'s own heartbeat has only reached {actual}."
    )
    defect = defects.WRONG_HEARTBEAT
    location = run.function("receive" if message else "tick").location
    if message and (sender_entry := message.view.entry(member)) and is_readable(message):
        if not has_number(message, sender_entry.heartbeat) and has_number(message, new.heartbeat):
            finding += (
                f" The sender has stored heartbeat {sender_entry.heartbeat} for that peer, but "
                f"the sender's {described(message)} contains {new.heartbeat} instead."
            )
            defect = defects.NOT_CARRIED
            location = run.writer(message)
    elif old and new.heartbeat == old.heartbeat + 1 and not message:
        defect = defects.RAISED_BY_OTHERS
    return peer_cause(defect, finding, turn.peer, turn.tick, location)


def _inflating_turns(run: LiveRun, member: int) -> Iterator[Turn]:
    """Yield the calls in which a peer invents a heartbeat for `member`.

    Such a heartbeat is higher than the member's own, and than any that the peer or the sender knew.
    """
    for peer in run.log.group.members:
        if peer == member:
            continue
        for turn in run.changes(peer, member):
            actual = own_heartbeats(run.view(turn.tick, member), member)
            new = turn.after.entry(member)
            if not actual or new is None:
                continue
            plausible = [0, max(actual) + 1]
            if old := turn.before.entry(member):
                plausible.append(old.heartbeat)
            if turn.handled and (sender_entry := turn.handled.view.entry(member)):
                plausible.append(sender_entry.heartbeat)
            if new.heartbeat > max(plausible):
                yield turn

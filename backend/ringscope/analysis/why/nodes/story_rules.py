"""The rules that find out why the calls of a violation could go wrong, and keep more calls.

A story uses one of two lists of rules: `keep_causes_of_wrong_value` or `keep_causes_of_stuck_run`.
The order in a list is a priority. Each rule starts from the calls that are essential by then, and
some rules apply only while the story is short. The rules and their limits are heuristic.
Both lists take the results of `calls_affected_by` and `messages_blocked_by`.
"""

from collections.abc import Collection, Iterable, Iterator, Sequence
from typing import NamedTuple

from ringscope.analysis.why.causes import CauseTracker
from ringscope.analysis.why.missing_messages import MissingMessages
from ringscope.analysis.why.nodes.data_flow import DataFlow, find_sender, is_request
from ringscope.analysis.why.nodes.handler_calls import HandlerCall, SentMessage
from ringscope.analysis.why.nodes.omissions import overtaking_calls
from ringscope.analysis.why.nodes.selection import SUSPECTS, Selection
from ringscope.analysis.why.nodes.state import copy_value
from ringscope.analysis.why.nodes.suspects import losses, unusual
from ringscope.analysis.why.nodes.writes import contains
from ringscope.checking.history.incidents import Incident

#: The most calls that are essential only because a fault affected them.
_AFFECTED_CALLS = 2
#: The most calls that are essential only because the recovery from a fault stopped at them.
_DEAD_END_CALLS = 2
#: The most calls that are essential only because they wrote between two shown writes. Without a
#: bound, a heartbeat or a clock would fill the story.
_SKIPPED_WRITES = 4


def keep_causes_of_wrong_value(
    selection: Selection, affected: Sequence[HandlerCall], blocked: Sequence[SentMessage]
) -> None:
    """Keep the calls that show how a wrong answer, a false invariant or an exception came about."""
    affected = _keep_affected(selection, affected, may_be_idle=False)
    _keep_races(selection, affected)
    _keep_disturbed_sender(selection, blocked)

    dependencies = list(selection.flow.distances(selection.essential))
    _keep_unusual_suspects(selection, dependencies)
    _keep_best_writer(selection)
    _keep_other_code(selection, dependencies)
    _keep_link(selection)


def keep_causes_of_stuck_run(
    selection: Selection,
    affected: Sequence[HandlerCall],
    blocked: Sequence[SentMessage],
    symptoms: Sequence[HandlerCall],
) -> None:
    """Keep the calls that show why something failed to happen.

    Here the cause is often a message that did not arrive, or a call that did nothing. No value
    leads to those, so this list also looks for the calls at which the code stopped.
    """
    affected = _keep_affected(selection, affected, may_be_idle=True)
    _keep_races(selection, affected)
    if sender := _keep_blocked_sender(selection, blocked):
        affected.append(sender)
        if sender.setter:
            affected.append(sender.setter)

    _keep_failed_recovery(selection, affected)
    _keep_last_cancellation(selection)
    selection.keep_best_new(_dead_ends(selection.flow, [*selection.essential, *symptoms]))

    dependencies = list(selection.flow.distances(selection.essential))
    last_changes = [call for call in _dead_ends(selection.flow, dependencies) if call.changes]
    _keep_unusual_suspects(selection, dependencies)
    _keep_best_writer(selection)
    _keep_other_code(selection, dependencies + last_changes)
    _keep_link(selection)


# --- the effects of faults ------------------------------------------------------------------------


def calls_affected_by(
    calls: Iterable[HandlerCall], roots: Collection[Incident], causes: CauseTracker
) -> Iterator[HandlerCall]:
    """Yield the calls that one of the root causes `roots` triggered or affected.

    These are:

    - a restart that is a root cause;
    - a call whose message a root cause delayed, or whose sender crashed while sending it;
    - a call that handles a duplicate message, if any root cause is a lasting fault.
    """
    last_words = {(root.peer, root.began, root.within.kind) for root in roots if root.within}
    restarts = {(root.peer, root.began) for root in roots if root.kind == "returned"}
    has_faults = any(root.fault for root in roots)
    for call in calls:
        is_root_restart = call.is_restart and (call.peer, call.tick) in restarts
        sent = call.cause
        # A peer's "last word" is the message during whose sending it crashed.
        is_last_word = (
            sent and (sent.sender.peer, sent.sender.tick, sent.content.kind) in last_words
        )
        if is_root_restart or is_last_word:
            yield call
        elif sent and has_faults:
            faults = causes.faults_blocking([sent.traced], call.tick)
            if call.is_repeated or any(fault in roots for fault in faults):
                yield call


def messages_blocked_by(
    calls: Iterable[HandlerCall], roots: Collection[Incident], causes: CauseTracker, until: int
) -> list[SentMessage]:
    """Return the messages sent by `calls` that a fault in `roots` stopped, as of tick `until`."""
    if not roots:
        return []
    blocked = []
    for call in calls:
        for message in call.sent:
            if message.receiver is None or message.receiver.tick > until:
                incidents = MissingMessages([message.traced], causes, until).incidents
                if any(incident in roots for incident in incidents):
                    blocked.append(message)
    return blocked


def _keep_affected(
    selection: Selection, affected: Sequence[HandlerCall], *, may_be_idle: bool
) -> list[HandlerCall]:
    """Keep a few of the calls that a fault affected, and return all of them that are essential.

    With `may_be_idle`, the last resort is a call that changed and sent nothing.
    """
    dependencies = selection.flow.distances(selection.essential)
    used = [call for call in affected if call in dependencies or (call.is_restart and losses(call))]
    for _ in range(_AFFECTED_CALLS):
        selection.keep_best_new(used)
    # The violation needs these faults, so a call matters even if no value leads to it.
    if not selection.has_essential(affected):
        active = [call for call in affected if call.changes or call.sent]
        if used:
            selection.keep(selection.find_best(used))
        elif active:
            selection.keep(selection.find_best(active))
        elif may_be_idle:
            selection.keep(selection.find_best(affected))
    return [call for call in affected if call in selection.essential]


def _keep_races(selection: Selection, affected: Iterable[HandlerCall]) -> None:
    """For each late message, keep a call of another handler that overtook it, and its sender."""
    for late in affected:
        is_race = late.changes and not late.is_repeated
        if not (is_race and selection.is_short):
            continue
        rivals = [call for call in overtaking_calls(selection.flow, late) if call.name != late.name]
        if not selection.has_essential(rivals):
            selection.keep_best_new(rivals)
        if selection.is_short:  # The rival may have taken the last spare step.
            selection.keep(find_sender(late))


def _keep_disturbed_sender(selection: Selection, blocked: Sequence[SentMessage]) -> None:
    """Keep a call whose messages a root cause stopped, and the changes that its others made.

    Without these calls, the story would not show what the root cause did.
    """
    if not blocked:
        return
    senders = [message.sender for message in blocked]
    dependencies = selection.flow.distances(selection.essential)
    sender = next((call for call in senders if call in selection.essential), None)
    sender = sender or next((call for call in reversed(senders) if call in dependencies), None)
    sender = sender or selection.find_best(senders)
    if sender:
        selection.keep(sender)
        receivers = (message.receiver for message in sender.sent if message.receiver)
        used = [call for call in receivers if call in dependencies]
        if not selection.has_essential(used):
            selection.keep(*used[:1])


def _keep_blocked_sender(
    selection: Selection, blocked: Sequence[SentMessage]
) -> HandlerCall | None:
    """Keep and return the most suspicious sender of a blocked message, unless one is shown."""
    if selection.with_shown_sender(blocked):
        return None
    sender = selection.find_best(message.sender for message in blocked)
    selection.keep(sender)
    return sender


# --- where the code stopped -----------------------------------------------------------------------


def _keep_failed_recovery(selection: Selection, affected: Sequence[HandlerCall]) -> None:
    """Keep the calls at which the code stopped, when it should have recovered from a fault."""
    first_by_handler: dict[str, HandlerCall] = {}
    for call in _dead_ends(selection.flow, affected):
        first_by_handler.setdefault(call.name, call)
    first_calls = list(first_by_handler.values())
    selection.keep(*first_calls[:_DEAD_END_CALLS])


def _keep_last_cancellation(selection: Selection) -> None:
    """Keep the last call that cancelled a timer of a kind that an essential call set.

    Nothing is kept if an essential call already cancels a timer.
    """
    if any(call.cancelled for call in selection.essential):
        return
    timers = {(call.peer, name) for call in selection.essential for name in call.timers}
    for call in reversed(selection.flow.calls):
        if any((call.peer, name) in timers for name in call.cancelled):
            selection.keep(call)
            return


def _dead_ends(flow: DataFlow, origins: Iterable[HandlerCall]) -> list[HandlerCall]:
    """Return the calls at which the messages and timers that `origins` started ended."""
    reached = set(origins)
    for call in flow.calls:
        if (find_sender(call) or call.setter) in reached:
            reached.add(call)
    return [call for call in flow.calls if call in reached and not (call.sent or call.timers)]


# --- other calls that the violation depends on ----------------------------------------------------


def _keep_unusual_suspects(selection: Selection, dependencies: Collection[HandlerCall]) -> None:
    for call in selection.ranking.first(SUSPECTS):
        if call.is_handler and call in dependencies and unusual(call):
            selection.keep(call)


def _keep_best_writer(selection: Selection) -> None:
    """Keep the most suspicious call that wrote what an essential call read.

    This call may take one step more than a short story has to spare.
    """
    if selection.spare_steps >= 0:
        writers = [other for call in selection.essential for other in selection.flow.writers(call)]
        selection.keep_best_new(call for call in writers if not is_request(call))


def _keep_other_code(selection: Selection, calls: Iterable[HandlerCall]) -> None:
    """Use the spare steps for `calls` that ran code which the story does not show yet."""
    candidates = [call for call in calls if not only_forwards(call)]
    # The bug may be in any handler that the violation depends on, so even a long story gets one.
    for _ in range(max(1, selection.spare_steps)):
        _keep_another_handler(selection, candidates)
    # The sender of a shown message may have taken a wrong branch.
    if selection.is_short:
        senders = _essential_senders(selection)
        selection.keep_best_new(call for call in candidates if call in senders)


def _keep_another_handler(selection: Selection, calls: Sequence[HandlerCall]) -> None:
    """Keep a call of the most suspicious handler in `calls` that has no essential call yet."""
    names = {call.name for call in selection.essential}
    best = selection.find_best(
        call for call in calls if call.name not in names and (call.changes or call.handled)
    )
    if best is None:
        return
    # Another call of its handler would be mistaken for the sender of a shown message.
    senders = [sender for sender in _essential_senders(selection) if sender.name == best.name]
    selection.keep(senders[0] if senders else best)


def _keep_link(selection: Selection) -> None:
    """Keep a call that got one shown message and sent another, if its handler is not shown."""
    names = {call.name for call in selection.essential}
    senders = _essential_senders(selection)
    links = (call for call in senders if find_sender(call) in selection.essential)
    selection.keep_best_new(call for call in links if call.name not in names)


def _essential_senders(selection: Selection) -> list[HandlerCall]:
    """Return the calls that sent the messages which the essential calls handled."""
    return [call.cause.sender for call in selection.essential if call.cause]


def only_forwards(call: HandlerCall) -> bool:
    """Return whether a call passed a client's request on without adding anything to it."""
    fields = (field for message in call.sent for field in message.content.fields().values())
    given = [*call.arguments.values(), call.name, call.peer, None]
    is_plain = is_request(call) and not call.changes
    return is_plain and all(contains(given, copy_value(field)) for field in fields)


# --- the last rule of every story -----------------------------------------------------------------


class _Entry(NamedTuple):
    """A variable of a peer, or one entry in it. `name` and `path` are those of a `Write`."""

    peer: int
    name: str
    path: tuple[tuple[str, object], ...]


class _Gap(NamedTuple):
    """The value of an entry after its last kept write, and the calls that have written it since."""

    shown_value: object
    writers: list[HandlerCall]


def keep_skipped_writes(selection: Selection) -> None:
    """Keep the writes of an entry between two kept writes, so that its value does not jump."""
    open_gaps: dict[_Entry, _Gap] = {}
    jumps: list[_Gap] = []
    for write in selection.flow.all_writes():
        entry = _Entry(write.call.peer, write.name, write.path)
        gap = open_gaps.get(entry)
        if write.call in selection.essential:
            if gap and write.old != gap.shown_value:
                jumps.append(gap)
            open_gaps[entry] = _Gap(write.new, [])
        elif gap:
            gap.writers.append(write.call)
    # A gap that is only partly filled still jumps, so we fill whole gaps, the shortest first.
    capacity = _SKIPPED_WRITES
    for gap in sorted(jumps, key=lambda gap: len(gap.writers)):
        missing = [call for call in gap.writers if call not in selection.essential]
        if len(missing) <= capacity:
            capacity -= len(missing)
            selection.keep(*missing)

"""Find the calls that could have written a value or sent a message, but did not.

No data flows from such a call, so following the values of a violation back never reaches it.
"""

from collections.abc import Collection, Iterable, Iterator

from ringscope.analysis.why.nodes.data_flow import DataFlow, find_sender, inputs_of, named_variables
from ringscope.analysis.why.nodes.handler_calls import HandlerCall
from ringscope.analysis.why.nodes.writes import Write


def skipped_writes(
    flow: DataFlow, writes: Iterable[Write], peers: Collection[int]
) -> Iterator[HandlerCall]:
    """Yield calls of `peers` that left an entry of `writes` alone, unlike their twin elsewhere.

    Twins are calls of one handler on two peers that made the same change to another entry, or
    else got the same message.
    """
    entries = {(write.name, write.path) for write in writes}
    last = {
        (write.call.peer, write.name, write.path): write
        for write in flow.all_writes()
        if (write.name, write.path) in entries and write.call.handled
    }
    last_by_call = {write.call: write for write in last.values()}
    for model, write in last_by_call.items():
        for peer in peers:
            if peer == model.peer:
                continue
            twins = _twins(flow, model, peer)
            written = {(w.name, w.path) for call in twins for w in flow.writes[call]}
            if (write.name, write.path) not in written:
                yield from twins[:1]


def _twins(flow: DataFlow, model: HandlerCall, peer: int) -> list[HandlerCall]:
    """Return the calls of `peer` that made a change of `model`, or else that had its inputs."""
    changes = {(w.name, w.path): (w.old, w.new) for w in flow.writes[model] if w.path}
    inputs = inputs_of(model)

    def has_same_change(call: HandlerCall) -> bool:
        return any(changes.get((w.name, w.path)) == (w.old, w.new) for w in flow.writes[call])

    calls = [call for call in flow.calls if call.peer == peer and call.name == model.name]
    twins = [call for call in calls if has_same_change(call)]
    if twins:
        return twins
    return [call for call in calls if inputs_of(call) == inputs]


def dropped_input(flow: DataFlow, total: Write) -> list[HandlerCall | None]:
    """If a handler accumulated the number in `total`, find the last message that it ignored.

    Returns that call, the last writer of what it read, and the sender of that writer's message.
    """
    if type(total.new) not in (int, float):
        return []
    trail = flow.trail(total.call, total.new)
    if not trail or not _accumulates(flow, trail[-1]):
        return []
    adder = trail[-1]
    for call in reversed(flow.calls):
        is_same_handler = call.peer == adder.peer and call.name == adder.name
        if is_same_handler and call.number < total.call.number and _ignores_input(call):
            guards = flow.writers(call)[:1]
            return [call, *guards, *map(find_sender, guards)]
    return []


def _accumulates(flow: DataFlow, call: HandlerCall) -> bool:
    """Return whether `call` handled a message, and read what its own handler wrote before."""
    return bool(call.handled) and any(writer.name == call.name for writer in flow.writers(call))


def _ignores_input(call: HandlerCall) -> bool:
    return not (call.changes or call.sent or call.events or call.is_repeated)


def overtaking_calls(flow: DataFlow, late: HandlerCall) -> list[HandlerCall]:
    """Return the calls whose message overtook that of `late`, and that use a variable it wrote."""
    written = {write.name for write in flow.writes[late]}
    sender = find_sender(late)
    if sender is None:
        return []
    found = []
    for call in flow.calls:
        if call.peer == late.peer and call.number < late.number:
            other = find_sender(call)
            is_sent_later = other and other.peer == sender.peer and other.number > sender.number
            if is_sent_later and written & named_variables(call):
                found.append(call)
    return found


def stalled_request(flow: DataFlow, peer: int) -> list[HandlerCall]:
    """Follow the last message of a stuck `peer` to the call that did not pass it on.

    Returns that call and, if it stored the request, the last call that read it and sent something.
    """
    senders = [call for call in flow.calls if call.peer == peer and call.sent]
    call = senders[-1] if senders else None
    while call and call.sent:
        call = _find_receiver(flow, call)
    if call is None:
        return []
    stored = {write.name for write in flow.writes[call]}
    readers = [
        later
        for later in flow.calls
        if later.peer == call.peer and later.number > call.number
        if later.sent and stored & named_variables(later)
    ]
    return [call, *readers[-1:]]


def _find_receiver(flow: DataFlow, sender: HandlerCall) -> HandlerCall | None:
    """Return the call that handled the first message of `sender` which arrived within `flow`."""
    for message in sender.sent:
        if message.receiver in flow.writes:
            return message.receiver
    return None

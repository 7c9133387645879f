"""Find the calls that could have written a value or sent a message, but did not.

No data flows from such a call, so following the values of a violation back never reaches it.
"""

from collections.abc import Collection, Iterable, Iterator

from ringscope.why.nodes.data_flow import DataFlow, find_sender, inputs_of, named_variables
from ringscope.why.nodes.handler_calls import HandlerCall
from ringscope.why.nodes.writes import Write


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
    for write in {write.call: write for write in last.values()}.values():
        model = write.call
        changes = {(w.name, w.path): (w.old, w.new) for w in flow.writes[model] if w.path}
        inputs = inputs_of(model)
        for peer in (peer for peer in peers if peer != model.peer):
            calls = [call for call in flow.calls if (call.peer, call.name) == (peer, model.name)]
            twins = [
                call
                for call in calls
                if any(changes.get((w.name, w.path)) == (w.old, w.new) for w in flow.writes[call])
            ]
            twins = twins or [call for call in calls if inputs_of(call) == inputs]
            written = {(w.name, w.path) for call in twins for w in flow.writes[call]}
            if (write.name, write.path) not in written:
                yield from twins[:1]


def dropped_input(flow: DataFlow, total: Write) -> list[HandlerCall | None]:
    """If a handler accumulated the number in `total`, find the last message that it ignored.

    Returns that call, the last writer of what it read, and the sender of that writer's message.
    """
    adder = flow.trail(total.call, total.new)[-1:] if type(total.new) in (int, float) else []
    handlers = {
        (call.peer, call.name)
        for call in adder
        if call.handled and any(writer.name == call.name for writer in flow.writers(call))
    }
    for call in reversed(flow.calls):
        is_ignored = not (call.changes or call.sent or call.events or call.is_repeated)
        if is_ignored and (call.peer, call.name) in handlers and call.number < total.call.number:
            guards = flow.writers(call)[:1]
            return [call, *guards, *map(find_sender, guards)]
    return []


def overtaking_calls(flow: DataFlow, late: HandlerCall) -> list[HandlerCall]:
    """Return the calls whose message overtook that of `late`, and that use a variable it wrote."""
    sender, written = find_sender(late), {write.name for write in flow.writes[late]}
    return [
        call
        for call in flow.calls
        if sender and call.peer == late.peer and call.number < late.number
        if (other := find_sender(call)) and other.peer == sender.peer
        if other.number > sender.number and written & named_variables(call)
    ]


def stalled_request(flow: DataFlow, peer: int) -> list[HandlerCall]:
    """Follow the last message of a stuck `peer` to the call that did not pass it on.

    Returns that call and, if it stored the request, the last call that read it and sent something.
    """
    call = next((c for c in reversed(flow.calls) if c.peer == peer and c.sent), None)
    while call and call.sent:
        call = next((sent.receiver for sent in call.sent if sent.receiver in flow.writes), None)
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

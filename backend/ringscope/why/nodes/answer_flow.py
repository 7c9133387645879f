"""Find where the value of a wrong answer came from, and where the right value was lost."""

import json
from collections.abc import Iterator, Sequence

from ringscope.events import OperationEnded, OperationStarted
from ringscope.why.nodes.data_flow import DataFlow, find_sender, named_variables
from ringscope.why.nodes.handler_calls import HandlerCall, Lineage
from ringscope.why.nodes.writes import Write, contains


def answer_trail(
    flow: DataFlow, started: OperationStarted, answer: HandlerCall
) -> list[HandlerCall]:
    """Return the call that answered an operation, and the calls that the answer came through."""
    trail = flow.trail(answer, _answered_value(started, answer))
    # A message such as `not_found` carries an answer without containing its value.
    return [*dict.fromkeys(filter(None, [*trail, flow.find_trigger(answer)]))]


def overlooked_calls(
    flow: DataFlow, trail: Sequence[HandlerCall], started: OperationStarted, lineage: Lineage
) -> Iterator[HandlerCall | None]:
    """Yield the calls that show why a wrong answer does not reflect the operation `started`.

    Args:
        trail: The calls that the wrong answer came through.
        lineage: The calls of `started`.
    """
    calls, answer = lineage
    if not calls:
        return
    values = [value for name, value in [*calls[0].arguments.items()][1:] if value != started.key]
    value = values[-1] if values else answer and _answered_value(started, answer)
    read = {write.name for call in trail for write in flow.reads(call)}
    read = read.union(*map(named_variables, trail))
    later = [write for write in flow.all_writes() if write.call.number >= calls[0].number]

    def has_value(write: Write, content: object) -> bool:
        entry = [content, *(key for _, key in write.path)]
        has_key = not started.key or contains(entry, started.key) or repr(started.key) in write.name
        return has_key and contains(content, value)

    lost = [
        write
        for write in later
        if write.name in read and has_value(write, write.old) and not has_value(write, write.new)
    ]
    # An operation deletes its own bookkeeping when it ends.
    routine = {write.name for write in lost if write.call in calls and not write.call.is_repeated}
    losing = [write.call for write in lost if write.name not in routine]
    storing = [
        write.call
        for write in later
        if write.name in read - routine and has_value(write, write.new)
    ]
    yield from (answer, *storing[:1], *losing[:1], *losing[-1:])
    if answer:  # The sender may have decided too early that the operation was complete.
        yield find_sender(answer)
    # A peer that gave the old value may have handled the operation without storing the new one.
    for reader in () if losing else trail:
        passing = [
            call
            for call in calls
            if call.peer == reader.peer and call.handled and call not in (answer, *trail)
            if named_variables(call) & named_variables(reader) - routine
        ]
        if passing:
            yield passing[-1]
            return


def _answered_value(started: OperationStarted, answer: HandlerCall) -> object:
    ends = (event for event in answer.events if isinstance(event, OperationEnded))
    text = next(end.value for end in ends if end.transaction == started.transaction)
    try:
        return json.loads(text) if text and started.request else text
    except ValueError:  # The text is not the JSON of a value.
        return text

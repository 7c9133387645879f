"""Find where the value of a wrong answer came from, and where the right value was lost."""

import json
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from ringscope.analysis.why.nodes.data_flow import DataFlow, find_sender, named_variables
from ringscope.analysis.why.nodes.handler_calls import HandlerCall, Lineage
from ringscope.analysis.why.nodes.writes import Write, contains
from ringscope.events import OperationEnded, OperationStarted


def answer_trail(
    flow: DataFlow, started: OperationStarted, answer: HandlerCall
) -> list[HandlerCall]:
    """Return the call that answered an operation, and the calls that the answer came through."""
    trail = flow.trail(answer, _answered_value(started, answer))
    # A message such as `not_found` carries an answer without containing its value.
    return list(dict.fromkeys(filter(None, [*trail, flow.find_trigger(answer)])))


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
    read = {write.name for call in trail for write in flow.reads(call)}
    read = read.union(*map(named_variables, trail))
    writes = [
        write
        for write in flow.all_writes()
        if write.call.number >= calls[0].number and write.name in read
    ]
    storing, losing, routine = _value_writes(writes, started, lineage)
    yield from (answer, *storing[:1], *losing[:1], *losing[-1:])
    if answer:  # The sender may have decided too early that the operation was complete.
        yield find_sender(answer)
    if not losing:
        yield from _passed_without_storing(trail, lineage, routine)


class _ValueWrites(NamedTuple):
    """The calls that stored and removed the value of an operation.

    Attributes:
        routine: The variables that only hold the operation's own bookkeeping. Writes to them count
            neither as `storing` nor as `losing`.
    """

    storing: list[HandlerCall]
    losing: list[HandlerCall]
    routine: set[str]


def _value_writes(
    writes: Sequence[Write], started: OperationStarted, lineage: Lineage
) -> _ValueWrites:
    value = _operation_value(started, lineage)

    def has_value(write: Write, content: object) -> bool:
        entry = [content, *(key for _, key in write.path)]
        has_key = not started.key or contains(entry, started.key) or repr(started.key) in write.name
        return has_key and contains(content, value)

    lost = [
        write for write in writes if has_value(write, write.old) and not has_value(write, write.new)
    ]
    # An operation deletes its own bookkeeping when it ends.
    routine = {
        write.name for write in lost if write.call in lineage.calls and not write.call.is_repeated
    }
    storing = [
        write.call for write in writes if write.name not in routine and has_value(write, write.new)
    ]
    losing = [write.call for write in lost if write.name not in routine]
    return _ValueWrites(storing, losing, routine)


def _operation_value(started: OperationStarted, lineage: Lineage) -> object:
    """Return the last argument of an operation except for its key, or else its result, or None."""
    arguments = list(lineage.calls[0].arguments.values())[1:]  # The first one is the client.
    values = [argument for argument in arguments if argument != started.key]
    if values:
        return values[-1]
    return _answered_value(started, lineage.answer) if lineage.answer else None


def _passed_without_storing(
    trail: Sequence[HandlerCall], lineage: Lineage, routine: set[str]
) -> list[HandlerCall]:
    """Return at most one call in which a peer of `trail` handled the operation of `lineage`.

    A peer that gave the old value may have handled the operation without storing the new one.
    """
    candidates = [
        call for call in lineage.calls if call.handled and call not in (lineage.answer, *trail)
    ]
    for reader in trail:
        read = named_variables(reader) - routine
        for call in reversed(candidates):
            if call.peer == reader.peer and named_variables(call) & read:
                return [call]
    return []


def _answered_value(started: OperationStarted, answer: HandlerCall) -> object:
    ends = (event for event in answer.events if isinstance(event, OperationEnded))
    text = next(end.value for end in ends if end.transaction == started.transaction)
    try:
        return json.loads(text) if text and started.request else text
    except ValueError:  # The text is not the JSON of a value.
        return text

"""Tables of a run for notebooks and CSV files: messages, operations, and counts per tick."""

import csv
from collections.abc import Callable, Iterable, Iterator
from io import StringIO
from typing import NamedTuple

from ringscope.checking.history.message_tracker import (
    MessageTracker,
    TracedMessage,
    all_message_numbers,
)
from ringscope.checking.history.operations import OperationTracker, OperationView
from ringscope.checking.history.run_history import HistoryBuilder
from ringscope.emulnet.effect import LOST
from ringscope.events import AnyEvent, MessagesSent, OperationEnded, TickEnded
from ringscope.simulation.rerun import Rerun
from ringscope.simulation.scenario import Scenario

#: A spreadsheet treats a cell as a formula if it starts with one of these characters.
_FORMULA_PREFIXES = ("=", "+", "-", "@", "\t", "\r")

type TableRow = tuple[object, ...]


class RunTable(NamedTuple):
    """A table that can be exported for any run: its column names, and a function for its rows.

    `rows` takes a run and a range of ticks, and yields the table's rows in batches.
    """

    columns: tuple[str, ...]
    rows: Callable[[Rerun, range], Iterator[list[TableRow]]]

    def csv(self, rerun: Rerun, span: range) -> Iterator[bytes]:
        """Yield the table for the ticks in `span` as chunks of CSV (RFC 4180), with a header."""
        yield _lines([self.columns])
        yield from map(_lines, self.rows(rerun, span))


def _messages(rerun: Rerun, span: range) -> Iterator[list[TableRow]]:
    """Yield batches of rows for the messages sent in `span`, ordered by arrival or loss.

    Messages that are still in flight at the end come last.
    """

    def in_span(event: MessagesSent) -> Iterable[int]:
        return all_message_numbers(event) if event.tick in span else ()

    def row(message: TracedMessage, outcome: str, arrival: int | None) -> TableRow:
        keys = tuple(message.keys_concerned(rerun.cache.operations))
        return (
            message.id, message.tick, message.layer, message.kind, message.source, message.target,
            outcome, arrival, keys, message.transaction or None,
        )  # fmt: skip

    tracker = MessageTracker(in_span)
    for tick in rerun.ticks(traced=range(span.start, rerun.until)):
        if tick.number >= span.stop and not tracker.in_flight:
            break
        sent, received, undelivered = tracker.on_tick(tick)
        lost = [message for message in sent if message.is_lost]
        yield [
            *(row(message, "received", tick.number) for message in received),
            *(row(message, "unheard", tick.number) for message in undelivered),
            *(row(message, "lost" if message.fate == LOST else "cut", None) for message in lost),
        ]
    yield [row(message, "under way", None) for message in tracker.in_flight.values()]


def _events_until(rerun: Rerun, tick: int) -> Iterator[AnyEvent]:
    for computed in rerun.ticks(tick):
        yield from computed.events


def _operations(rerun: Rerun, span: range) -> Iterator[list[TableRow]]:
    return tabulate_operations(_events_until(rerun, span.stop), span)


def tabulate_operations(events: Iterable[AnyEvent], span: range) -> Iterator[list[TableRow]]:
    """Yield batches of table rows, with one row for each client operation that ends in `span`.

    `events` are those of all ticks up to the end of `span`. The operations that are still running
    then come last.
    """
    tracker = OperationTracker()
    ended = []
    for event in events:
        tracker.on_event(event)
        if isinstance(event, OperationEnded):
            ended.append(tracker.take(event.transaction))
        elif isinstance(event, TickEnded):
            if event.tick in span:
                yield list(map(_operation, ended))
            ended = []
    yield list(map(_operation, tracker.operations.values()))


def _operation(operation: OperationView) -> TableRow:
    yes = tuple(answer.peer for answer in operation.answers if answer.ok)
    no = tuple(answer.peer for answer in operation.answers if answer.peer not in yes)
    value = operation.value
    if operation.request and operation.operands:
        value = " ".join(operation.operands) + ("" if value is None else f" → {value}")
    return (
        operation.transaction, operation.kind, operation.key, value,
        operation.coordinator, tuple(operation.replicas), operation.quorum, yes, no,
        operation.started, operation.ended, operation.outcome,
    )  # fmt: skip


def _series(rerun: Rerun, span: range) -> Iterator[list[TableRow]]:
    return tabulate_series(rerun.scenario, _events_until(rerun, span.stop), span)


def tabulate_series(
    scenario: Scenario, events: Iterable[AnyEvent], span: range
) -> Iterator[list[TableRow]]:
    """Yield a table row for each tick in `span`, with counts of messages, live peers and more.

    `events` are those of all ticks up to the end of `span`.
    """
    builder = HistoryBuilder(scenario.placement)
    for event in events:
        builder.on_event(event)
        if isinstance(event, TickEnded):
            series = builder.changes().series
            if event.tick in span:
                yield [(event.tick, *(getattr(series, name)[0] for name in SERIES.columns[1:]))]


MESSAGES = RunTable(
    (
        "id", "tick", "layer", "kind", "source", "target", "fate", "arrival", "keys", "transaction",
    ),
    _messages,
)  # fmt: skip
OPERATIONS = RunTable(
    (
        "transaction", "kind", "key", "value", "coordinator", "replicas", "quorum", "yes", "no",
        "started", "ended", "outcome",
    ),
    _operations,
)  # fmt: skip
SERIES = RunTable(
    ("tick", "sent", "received", "lost", "live", "listed", "suspected", "copies", "missing"),
    _series,
)


def _lines(rows: Iterable[TableRow]) -> bytes:
    return "".join(map(_line, rows)).encode()


def _line(row: TableRow) -> str:
    text = StringIO()
    csv.writer(text, lineterminator="\n").writerow([_cell(value) for value in row])
    return text.getvalue()


def _cell(value: object) -> object:
    """Convert `value` to a CSV cell, escaping text that a spreadsheet would treat as a formula.

    A tuple of numbers is joined by spaces, and a tuple of texts becomes a CSV line within the cell.
    """
    if isinstance(value, tuple):
        numbers = all(isinstance(item, int) for item in value)
        return " ".join(map(str, value)) if numbers else _line(value).rstrip("\n")
    return f"'{value}" if isinstance(value, str) and value.startswith(_FORMULA_PREFIXES) else value

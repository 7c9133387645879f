"""Track individual messages from sending to delivery, and answer queries about them."""

import re
from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from itertools import repeat
from typing import Literal, NamedTuple

import msgspec
import numpy as np
from numpy.typing import NDArray

from ringscope.emulnet.effect import CUT, LOST
from ringscope.events import (
    AnyEvent,
    Layer,
    MembershipEvent,
    MembersRemoved,
    MembersSuspected,
    MembersTrusted,
    MessagesHeld,
    MessagesReleased,
    MessagesSent,
    OperationStarted,
)
from ringscope.simulation.rerun import ComputedTick, Rerun
from ringscope.support.intake.values import folded

_LETTERS: dict[Layer, str] = {"membership": "m", "store": "s"}
_LAYERS: dict[str, Layer] = {letter: layer for layer, letter in _LETTERS.items()}
_ID = re.compile(r"([0-9]{1,9})([ms])([0-9]{1,9})(?:\+([1-9][0-9]{0,3}))?")

#: Identifies a message in the event stream by its layer, send tick and number within that tick.
type EventPosition = tuple[str, int, int]
#: The start events of client operations, by transaction number.
type Operations = Mapping[int, OperationStarted]


class TracedMessage(msgspec.Struct, gc=False):
    """One message that was sent in `tick`, with its delivery outcome.

    Attributes:
        id: A name such as `100m5`. `MessageWindow` describes the format.
        number: The index among the messages of its layer in that tick.
        fate: The delivery outcome: `IN_FLIGHT`, `LOST`, `CUT` or `HELD`.
        arrival: The tick in which it reaches its target, or None if never or not known yet.
        keys: The keys in the message. It is empty for a reply, whose operation has the key.
        original: For a duplicate, the `number` of the original. Otherwise its own `number`.
        waits_since: The tick in which it began to wait at a paused or slow target, if it did.
    """

    id: str
    tick: int
    layer: Layer
    number: int
    kind: str
    source: int
    target: int
    fate: int
    arrival: int | None
    keys: Sequence[str]
    transaction: int
    original: int
    waits_since: int | None = None

    @property
    def is_copy(self) -> bool:
        """Whether this message is a duplicate that the network made of another message."""
        return self.original != self.number

    @property
    def is_lost(self) -> bool:
        """Whether the message was lost at random or on a cut link."""
        return self.fate in (LOST, CUT)

    @property
    def outcome_text(self) -> str:
        """The reason why the message did not arrive in time, such as "lost" or "held back".

        It is only meaningful for a message that did not arrive in time.
        """
        if self.is_lost:
            return "lost" if self.fate == LOST else "cut off"
        return "sent too late" if self.arrival == self.tick + 1 else "held back"

    @property
    def position(self) -> EventPosition:
        """The tuple (layer, send tick, number), which identifies the message in a run."""
        return self.layer, self.tick, self.number

    def keys_concerned(self, operations: Operations) -> Sequence[str]:
        """Return the message's keys or, if it has none, the key of its client operation."""
        operation = None if self.keys else operations.get(self.transaction)
        return self.keys if operation is None else (operation.key,)


def traced_message(event: MessagesSent, number: int) -> TracedMessage:
    """Build a `TracedMessage` from the message at index `number` in `event`."""
    arrival = event.arrivals[number]
    original, name = _origin(event, number) if event.copies else (number, str(number))
    return TracedMessage(
        f"{event.tick}{_LETTERS[event.layer]}{name}",
        event.tick,
        event.layer,
        number,
        event.kinds[number],
        event.sources[number],
        event.targets[number],
        event.fates[number],
        arrival if arrival > 0 else None,
        event.keys[number] if event.keys else (),
        event.transactions[number] if event.transactions else 0,
        original,
    )


def _traced_messages(event: MessagesSent, numbers: Iterable[int]) -> Iterator[TracedMessage]:
    """Build the messages with these `numbers`. For speed, a whole batch is built by columns."""
    if numbers != all_message_numbers(event) or event.copies:
        return map(traced_message, repeat(event), numbers)
    prefix = f"{event.tick}{_LETTERS[event.layer]}"
    return map(
        TracedMessage, [f"{prefix}{number}" for number in numbers], repeat(event.tick),
        repeat(event.layer), numbers, event.kinds, event.sources, event.targets, event.fates,
        [arrival if arrival > 0 else None for arrival in event.arrivals],
        event.keys or repeat(()), event.transactions or repeat(0), numbers,
    )  # fmt: skip


def _origin(event: MessagesSent, number: int) -> tuple[int, str]:
    """Return the number of the message's original, and the last part of the message's id.

    This is `(5, "5")` for message 5 itself, and `(5, "5+1")` for its first duplicate.
    """
    copy = number - (len(event.kinds) - len(event.copies))
    if copy < 0:
        return number, str(number)
    original = event.copies[copy]
    return original, f"{original}+{list(event.copies[: copy + 1]).count(original)}"


def parse_id(text: str) -> tuple[int, Layer]:
    """Return the tick and layer of a message id such as `100m5`. Raises `ValueError` if invalid."""
    found = _ID.fullmatch(text)
    if found is None:
        raise ValueError(f"{text[:40]!r} is not a message id; ids look like 100m5 or 100s5")
    return int(found[1]), _LAYERS[found[2]]


# --- tracking -------------------------------------------------------------------------------------


class TickMessages(NamedTuple):
    """The messages that were sent in one tick, and those that reached their targets in it.

    An arriving message is in `received` if its target was up, and in `undelivered` otherwise.
    """

    sent: list[TracedMessage]
    received: list[TracedMessage]
    undelivered: list[TracedMessage]


def all_message_numbers(event: MessagesSent) -> Iterable[int]:
    """Return the numbers of all messages in `event`."""
    return range(len(event.kinds))


def on_layer(layer: Layer) -> Callable[[MessagesSent], Iterable[int]]:
    """Return a `select` function for `MessageTracker` that selects all messages of `layer`."""
    return lambda event: all_message_numbers(event) if event.layer == layer else ()


class MessageTracker:
    """Tracks messages from sending to arrival. `in_flight` holds those that may still arrive.

    Call `on_tick` for every tick of a run that has message tracing enabled. To track just some
    messages, pass a function `select` that takes a batch of messages and returns their indexes.
    """

    def __init__(
        self, select: Callable[[MessagesSent], Iterable[int]] = all_message_numbers
    ) -> None:
        self.in_flight: dict[EventPosition, TracedMessage] = {}
        self._select = select
        self._due: dict[int, dict[EventPosition, None]] = defaultdict(dict)

    def on_tick(self, tick: ComputedTick) -> TickMessages:
        """Return the tracked messages that were sent or arrived in `tick`."""
        arrived = self._take_arrivals(tick)
        sent: list[TracedMessage] = []
        for event in tick.traffic:
            if type(event) is MessagesSent:
                sent += _traced_messages(event, self._select(event))
        now = tick.number
        for message in sent:
            # `CourseNet` can deliver a message in the tick in which it is sent.
            if message.arrival == now:
                arrived.append(message)
            elif message.fate not in (LOST, CUT):
                position = message.layer, message.tick, message.number
                self.in_flight[position] = message
                if message.arrival is not None:
                    self._due[message.arrival][position] = None
        received: list[TracedMessage] = []
        undelivered: list[TracedMessage] = []
        for message in arrived:
            if tick.peers_up[message.target - 1]:
                received.append(message)
            else:
                undelivered.append(message)
        return TickMessages(sent, received, undelivered)

    def _take_arrivals(self, tick: ComputedTick) -> list[TracedMessage]:
        """Return the messages that arrive in `tick`, and remove them from `in_flight`.

        A message that is held back when it is due arrives in the tick in which it is released.
        """
        due = self._due.pop(tick.number, {})
        for event in tick.traffic:
            if type(event) is MessagesHeld:
                for position in _positions(event):
                    due.pop(position, None)
                    if held := self.in_flight.get(position):
                        held.arrival = None
                        held.waits_since = held.waits_since or tick.number
            elif type(event) is MessagesReleased:
                due |= dict.fromkeys(_positions(event))
        arrivals = []
        for position in due:
            if message := self.in_flight.pop(position, None):
                message.arrival = tick.number
                arrivals.append(message)
        return arrivals


def _positions(event: MessagesHeld | MessagesReleased) -> Iterator[EventPosition]:
    for sent, number in zip(event.ticks, event.numbers, strict=True):
        yield event.layer, sent, number


# --- queries --------------------------------------------------------------------------------------

#: The maximum number of keys listed per message. Queries still match the other keys.
KEYS_LISTED = 8
#: The maximum number of membership changes listed. A mass failure can cause a million of them.
CHANGES_LISTED = 2_000


class MessageQuery(msgspec.Struct, frozen=True, tag=True):
    """A query for the messages sent in ticks `first` to `until` - 1.

    A message must match all filter fields that are not None.

    Attributes:
        peer: Matches the source or the target.
        key: Matches any of the message's keys.
        limit: The maximum number of messages to list.
    """

    first: int
    until: int
    layer: Layer | None = None
    kind: str | None = None
    peer: int | None = None
    source: int | None = None
    target: int | None = None
    key: str | None = None
    transaction: int | None = None
    limit: int = 5000

    def answer(self, rerun: Rerun) -> "MessageWindow":
        """Recompute the run with message tracing, and return the messages that match this query."""
        selection = MessageSelection(self, rerun)
        first = selection.span.start
        for tick in rerun.ticks(traced=range(first, rerun.until), since=first):
            if selection.on_tick(tick):
                break
        return selection.window()


class MembershipChange(msgspec.Struct, frozen=True, gc=False):
    """A change in a member list: in `tick`, `observer` suspects, trusts or removes `member`."""

    tick: int
    observer: int
    member: int
    how: Literal["suspects", "trusts", "removes"]


class MessageWindow(msgspec.Struct, frozen=True):
    """The messages sent in ticks `first` to `until` - 1 that match a query.

    The fields from `ids` to `transactions` are parallel lists with one entry per listed message.

    Attributes:
        total: The number of matching messages.
        every: The sampling step. If too many messages match, only one in `every` is listed.
        counts: The number of matching messages per tick, including those that are not listed.
        ids: Names such as `100m5`: the send tick, `m` (membership) or `s` (store), and the index
            among the messages of that layer and tick. Its duplicates are `100m5+1`, `100m5+2` etc.
        fates: The delivery outcomes: 0 normal, 1 lost, 2 cut off, 3 held back.
        arrivals: The arrival ticks. Null means that the message has not arrived, or never will.
        keys: The first 8 keys of each message. `more_keys` has the number of further keys.
        transactions: The number of each message's client operation, or 0 if it has none.
        moments: The changes of member lists in these ticks, other than joins. If the query names a
            `peer`, only those that involve it. `more_moments` counts the changes that did not fit.
    """

    first: int
    until: int
    total: int
    every: int
    counts: Sequence[int]
    ids: Sequence[str]
    kinds: Sequence[str]
    sources: Sequence[int]
    targets: Sequence[int]
    fates: Sequence[int]
    arrivals: Sequence[int | None]
    keys: Sequence[Sequence[str]]
    more_keys: Sequence[int]
    transactions: Sequence[int]
    moments: Sequence[MembershipChange] = ()
    more_moments: int = 0


class MessageSelection:
    """Collects the messages that match a query, tick by tick.

    If there are more than the query's limit, an evenly spaced sample is kept. `span` is the range
    of ticks in which the messages must have been sent.
    """

    def __init__(self, query: MessageQuery, rerun: Rerun) -> None:
        until = min(query.until, rerun.until)
        self.span = span = range(min(query.first, until), until)
        self._query = query
        self._operations = rerun.cache.operations
        self._has_filter = query != MessageQuery(query.first, query.until, limit=query.limit)
        self._tracker = MessageTracker(self._select)
        self._messages: list[TracedMessage] = []
        self._total = 0
        self._every = 1
        self._counts = [0] * len(span)
        self._changes: list[MembershipChange] = []
        self._more_changes = 0

    def on_tick(self, tick: ComputedTick) -> bool:
        """Process the next traced tick, and return whether the result is complete."""
        self._keep(self._tracker.on_tick(tick).sent)
        if tick.number in self.span:
            self._add_changes(tick.events)
        return tick.number + 1 >= self.span.stop and not self._tracker.in_flight

    def _select(self, event: MessagesSent) -> Sequence[int]:
        """Count the matching messages in `event`, and return the indexes of those to list."""
        if event.tick not in self.span:
            return []
        matching: Sequence[int] = range(len(event.kinds))
        if self._has_filter:
            matching = self._matching(event).nonzero()[0].tolist()
        chosen = matching[-self._total % self._every :: self._every]
        self._total += len(matching)
        self._counts[event.tick - self.span.start] += len(matching)
        return chosen

    def _keep(self, messages: list[TracedMessage]) -> None:
        """Add `messages` to the sample, and halve the sample until it fits the query's limit."""
        self._messages += messages
        while len(self._messages) > self._query.limit:
            self._messages = self._messages[::2]
            self._every *= 2

    def _add_changes(self, events: Iterable[AnyEvent]) -> None:
        """Record the suspicions, their withdrawals and the removals of members in `events`.

        If the query names a peer, only the changes that involve it are recorded.
        """
        for event in events:
            if type(event) not in _HOW:
                continue
            assert isinstance(event, MembershipEvent)
            pairs = [
                (int(observer), int(member))
                for observer, member in zip(event.observers, event.members, strict=True)
                if self._query.peer in (None, observer, member)
            ]
            capacity = CHANGES_LISTED - len(self._changes)
            how = _HOW[type(event)]
            self._changes += [MembershipChange(event.tick, *pair, how) for pair in pairs[:capacity]]
            self._more_changes += max(0, len(pairs) - capacity)

    def window(self) -> MessageWindow:
        """Return the messages collected so far as the result of the query."""
        messages = self._messages
        keys = [message.keys_concerned(self._operations) for message in messages]
        return MessageWindow(
            first=self.span.start,
            until=self.span.stop,
            total=self._total,
            every=self._every,
            counts=self._counts,
            ids=[message.id for message in messages],
            kinds=[message.kind for message in messages],
            sources=[message.source for message in messages],
            targets=[message.target for message in messages],
            fates=[message.fate for message in messages],
            arrivals=[message.arrival for message in messages],
            keys=[all_keys[:KEYS_LISTED] for all_keys in keys],
            more_keys=[len(all_keys[KEYS_LISTED:]) for all_keys in keys],
            transactions=[message.transaction for message in messages],
            moments=self._changes,
            more_moments=self._more_changes,
        )

    def _matching(self, event: MessagesSent) -> NDArray[np.bool_]:
        query = self._query
        found = np.full(len(event.kinds), query.layer in (None, event.layer))
        if query.kind is not None:
            matches = {
                kind: folded(kind) == folded(query.kind) for kind in dict.fromkeys(event.kinds)
            }
            found &= np.array([matches[kind] for kind in event.kinds], bool)
        if (query.peer, query.source, query.target) != (None, None, None):
            sources = np.array(event.sources)
            targets = np.array(event.targets)
            if query.peer is not None:
                found &= (sources == query.peer) | (targets == query.peer)
            if query.source is not None:
                found &= sources == query.source
            if query.target is not None:
                found &= targets == query.target
        if query.transaction is not None:
            found &= np.array(event.transactions or [0] * len(found)) == query.transaction
        if query.key is not None:
            found &= bool(event.keys)
            for number in np.flatnonzero(found).tolist():
                keys = traced_message(event, number).keys_concerned(self._operations)
                found[number] = query.key in keys
        return found


_HOW: dict[type, Literal["suspects", "trusts", "removes"]] = {
    MembersSuspected: "suspects",
    MembersTrusted: "trusts",
    MembersRemoved: "removes",
}

"""Single messages of a run: their fates, and queries for them."""

import re
from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from typing import Literal, NamedTuple, TypeAlias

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
from ringscope.intake.values import folded
from ringscope.simulation.rerun import ComputedTick, Rerun

_LETTERS: dict[Layer, str] = {"membership": "m", "store": "s"}
_LAYERS: dict[str, Layer] = {letter: layer for layer, letter in _LETTERS.items()}
_ID = re.compile(r"([0-9]{1,9})([ms])([0-9]{1,9})(?:\+([1-9][0-9]{0,3}))?")

#: Position of a message in the event stream: layer, tick in which it was sent, number.
EventPosition: TypeAlias = tuple[str, int, int]
#: By transaction.
Operations: TypeAlias = Mapping[int, OperationStarted]


class TracedMessage(msgspec.Struct, gc=False):
    """A message that was sent in `tick`; for its `id` see `MessageWindow`.

    number: index among the messages of its layer in that tick.
    arrival: tick in which it reaches its target; None: never, or not known yet.
    keys: empty for a reply, since its operation has the key.
    original: number of the message that it is a duplicate of, else its own.
    waits_since: tick in which it reached a target that took no turn; None: it did not wait there.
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
        """Whether the network duplicated another message."""
        return self.original != self.number

    @property
    def is_lost(self) -> bool:
        """Whether it can never arrive."""
        return self.fate in (LOST, CUT)

    @property
    def fate_text(self) -> str:
        """Its fate in words, if it did not arrive in time."""
        if self.is_lost:
            return "lost" if self.fate == LOST else "cut off"
        return "sent too late" if self.arrival == self.tick + 1 else "held back"

    @property
    def position(self) -> EventPosition:
        """Its position in the event stream."""
        return self.layer, self.tick, self.number

    def keys_concerned(self, operations: Operations) -> Sequence[str]:
        """Return its keys, or the key of its operation if it has none."""
        operation = None if self.keys else operations.get(self.transaction)
        return self.keys if operation is None else (operation.key,)


def traced_message(event: MessagesSent, number: int) -> TracedMessage:
    """Return message `number` of `event`."""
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


def _origin(event: MessagesSent, number: int) -> tuple[int, str]:
    """Return the number of the original, and the last part of the id, such as `5+1`."""
    copy = number - (len(event.kinds) - len(event.copies))
    if copy < 0:
        return number, str(number)
    original = event.copies[copy]
    return original, f"{original}+{list(event.copies[: copy + 1]).count(original)}"


def parse_id(text: str) -> tuple[int, Layer]:
    """Return tick and layer of a message id; raises ValueError if it is not one."""
    found = _ID.fullmatch(text)
    if found is None:
        raise ValueError(f"{text[:40]!r} is not the id of a message; ids look like 100m5 or 100s5")
    return int(found[1]), _LAYERS[found[2]]


# --- tracking -------------------------------------------------------------------------------------


class TickMessages(NamedTuple):
    """The messages sent in a tick, and those that reached their targets in it.

    received: the target was up; undelivered: it was down.
    """

    sent: list[TracedMessage]
    received: list[TracedMessage]
    undelivered: list[TracedMessage]


def all_message_numbers(event: MessagesSent) -> Iterable[int]:
    """Return the numbers of all messages in `event`."""
    return range(len(event.kinds))


def on_layer(layer: Layer) -> Callable[[MessagesSent], Iterable[int]]:
    """Return a function for `MessageTracker` that selects all messages of one layer."""
    return lambda event: all_message_numbers(event) if event.layer == layer else ()


class MessageTracker:
    """Tracks messages from sending to arrival; receives every tick, with events about messages.

    select: returns the numbers of the messages to track.
    in_flight: tracked messages that may still arrive.
    """

    def __init__(
        self, select: Callable[[MessagesSent], Iterable[int]] = all_message_numbers
    ) -> None:
        self.in_flight: dict[EventPosition, TracedMessage] = {}
        self._select = select
        self._due: dict[int, dict[EventPosition, None]] = defaultdict(dict)

    def on_tick(self, tick: ComputedTick) -> TickMessages:
        """Return the tracked messages that were sent or arrived in `tick`."""
        received: list[TracedMessage] = []
        undelivered: list[TracedMessage] = []
        for message in self._arrivals(tick):
            (received if tick.peers_up[message.target - 1] else undelivered).append(message)
        sent = [
            traced_message(event, number)
            for event in tick.traffic
            if type(event) is MessagesSent
            for number in self._select(event)
        ]
        for message in sent:
            if message.arrival == tick.number:  # see `CourseNet`
                (received if tick.peers_up[message.target - 1] else undelivered).append(message)
            elif not message.is_lost:
                self.in_flight[position := message.position] = message
                if message.arrival is not None:
                    self._due[message.arrival][position] = None
        return TickMessages(sent, received, undelivered)

    def _arrivals(self, tick: ComputedTick) -> Iterator[TracedMessage]:
        """Yield messages that are due and not held back now, and held ones that are released."""
        due = self._due.pop(tick.number, {})
        for event in tick.traffic:
            if type(event) is MessagesHeld:
                for position in _positions(event):
                    due.pop(position, None)
                    if held := self.in_flight.get(position):
                        held.arrival, held.waits_since = None, held.waits_since or tick.number
            elif type(event) is MessagesReleased:
                due |= dict.fromkeys(_positions(event))
        for position in due:
            if message := self.in_flight.pop(position, None):
                message.arrival = tick.number
                yield message


def _positions(event: MessagesHeld | MessagesReleased) -> Iterator[EventPosition]:
    for sent, number in zip(event.ticks, event.numbers, strict=True):
        yield event.layer, sent, number


# --- queries --------------------------------------------------------------------------------------

#: At most this many keys of a message are listed; queries find it by the others too.
KEYS_LISTED = 8
#: At most this many changes are listed; a mass failure in a large cluster has a million.
CHANGES_LISTED = 2_000


class MessageQuery(msgspec.Struct, frozen=True, tag=True):
    """Query for the messages sent in ticks `first` to `until` - 1 that match all other fields.

    peer: source or target.
    key: one of its keys.
    limit: how many messages are listed at most.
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
        """Return the matching messages."""
        selection = MessageSelection(self, rerun)
        first = selection.span.start
        for tick in rerun.ticks(traced=range(first, rerun.until), since=first):
            if selection.on_tick(tick):
                break
        return selection.window()


class MembershipChange(msgspec.Struct, frozen=True, gc=False):
    """In `tick` peer `observer` suspects, trusts or removes peer `member`."""

    tick: int
    observer: int
    member: int
    how: Literal["suspects", "trusts", "removes"]


class MessageWindow(msgspec.Struct, frozen=True):
    """The messages sent in ticks `first` to `until` - 1 that match a query, in columns.

    total: number of matching messages.
    every: if there are more than the limit, only every `every`-th is listed.
    counts: matching messages per tick, including those that are not listed.
    ids: `<tick sent><m or s><number>`, with m for the membership layer and s for the store; the
    number counts the messages of that layer and tick from 0. A duplicate has the id of the original
    followed by `+1`.
    fates: as in the event `MessagesSent`.
    arrivals: tick of arrival; null: never, or not yet.
    keys: the first 8; `more_keys` is the number of others.
    transactions: 0 if the message belongs to no operation.
    moments: suspicions and removals in these ticks, by or of `peer` if the query has one;
    `more_moments` is the number of those not listed.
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
    """The messages that match a query, thinned out evenly if there are more than the limit.

    span: the ticks in which they were sent.
    """

    def __init__(self, query: MessageQuery, rerun: Rerun) -> None:
        until = min(query.until, rerun.until)
        self.span = span = range(min(query.first, until), until)
        self._query, self._operations = query, rerun.cache.operations
        self._tracker = MessageTracker(self._select)
        self._messages: list[TracedMessage] = []
        self._total = 0
        self._every = 1
        self._counts = [0] * len(span)
        self._changes: list[MembershipChange] = []
        self._more_changes = 0

    def on_tick(self, tick: ComputedTick) -> bool:
        """Process the next tick, with its events about messages; return whether all is known."""
        self._keep(self._tracker.on_tick(tick).sent)
        if tick.number in self.span:
            self._add_changes(tick.events)
        return tick.number + 1 >= self.span.stop and not self._tracker.in_flight

    def _select(self, event: MessagesSent) -> list[int]:
        """Return the numbers of the messages to list."""
        if event.tick not in self.span:
            return []
        matching: list[int] = self._matching(event).nonzero()[0].tolist()
        chosen = matching[-self._total % self._every :: self._every]
        self._total += len(matching)
        self._counts[event.tick - self.span.start] += len(matching)
        return chosen

    def _keep(self, messages: list[TracedMessage]) -> None:
        """Add selected messages; drop every second one while there are too many."""
        self._messages += messages
        while len(self._messages) > self._query.limit:
            self._messages = self._messages[::2]
            self._every *= 2

    def _add_changes(self, events: Iterable[AnyEvent]) -> None:
        """Add the suspicions and removals among `events`."""
        for event in events:
            if type(event) not in _HOW:
                continue
            assert isinstance(event, MembershipEvent)
            pairs = [
                (int(observer), int(member))
                for observer, member in zip(event.observers, event.members, strict=True)
                if self._query.peer in (None, observer, member)
            ]
            room = CHANGES_LISTED - len(self._changes)
            how = _HOW[type(event)]
            self._changes += [MembershipChange(event.tick, *pair, how) for pair in pairs[:room]]
            self._more_changes += max(0, len(pairs) - room)

    def window(self) -> MessageWindow:
        """Return the answer to the query."""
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
            keys=[some[:KEYS_LISTED] for some in keys],
            more_keys=[max(0, len(some) - KEYS_LISTED) for some in keys],
            transactions=[message.transaction for message in messages],
            moments=self._changes,
            more_moments=self._more_changes,
        )

    def _matching(self, event: MessagesSent) -> NDArray[np.bool_]:
        query = self._query
        found = np.full(len(event.kinds), query.layer in (None, event.layer))
        if query.kind is not None:
            alike = {
                kind: folded(kind) == folded(query.kind) for kind in dict.fromkeys(event.kinds)
            }
            found &= np.array([alike[kind] for kind in event.kinds], bool)
        if (query.peer, query.source, query.target) != (None, None, None):
            sources, targets = np.array(event.sources), np.array(event.targets)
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
                found[number] = query.key in traced_message(event, number).keys_concerned(
                    self._operations
                )
        return found


_HOW: dict[type, Literal["suspects", "trusts", "removes"]] = {
    MembersSuspected: "suspects",
    MembersTrusted: "trusts",
    MembersRemoved: "removes",
}

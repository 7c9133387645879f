"""Explain messages that did not reach their receivers in time, grouped by delivery outcome."""

from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator

from msgspec.structs import replace

from ringscope.analysis.why.causes import CauseTracker, lines_of
from ringscope.analysis.why.explanation import ExplanationStep, new_step
from ringscope.analysis.why.facts.messages import MessagesMissed
from ringscope.checking.history.incidents import ABSENCES, STARTS, Incident
from ringscope.checking.history.message_tracker import MessageTracker, TracedMessage
from ringscope.events import MessagesSent
from ringscope.simulation.rerun import Rerun


def trace_messages(
    rerun: Rerun, ticks: range, select: Callable[[MessagesSent], Iterable[int]]
) -> tuple[list[TracedMessage], set[str]]:
    """Return the messages sent in `ticks` that `select` chooses, and the ids of those received."""
    tracker = MessageTracker(select)
    sent = []
    received = set()
    for tick in rerun.ticks(ticks.stop, traced=ticks, since=ticks.start):
        messages = tracker.on_tick(tick)
        sent += messages.sent
        received |= {message.id for message in messages.received}
    return sent, received


def naming_key(key: str) -> Callable[[MessagesSent], Iterable[int]]:
    """Return a `select` function for `MessageTracker` that selects the messages about `key`."""
    return lambda event: [number for number, keys in enumerate(event.keys) if key in keys]


class MissingMessages:
    """Explains why `messages` were not handled by tick `until`, grouping them by reason.

    Duplicates made by the network are ignored, and so are messages sent too late to arrive. The
    attribute `incidents` lists the faults, crashes and leaves that stopped the messages.
    """

    def __init__(self, messages: Iterable[TracedMessage], causes: CauseTracker, until: int) -> None:
        self._causes = causes
        self._until = until
        self.incidents: list[Incident] = []
        self._by_outcome: dict[MessagesMissed, list[TracedMessage]] = defaultdict(list)
        for message in sorted(messages, key=lambda message: message.tick):
            if not message.is_copy and message.tick < until:
                self._by_outcome[self._delivery_outcome(message)].append(message)
        self.incidents = list(dict.fromkeys(self.incidents))

    def steps(self, transaction: int = 0, meanwhile: bool = False) -> Iterator[ExplanationStep]:
        """Yield one line of explanation per group of messages that failed for the same reason.

        Args:
            transaction: If not 0, the text says that the messages belong to this operation.
            meanwhile: Word the text for unrelated messages that were sent while the operation being
                explained was running.
        """
        for delivery_outcome, sent in self._by_outcome.items():
            fact = replace(
                delivery_outcome,
                tick=sent[0].tick,
                peers=tuple(sorted({message.target for message in sent})),
                sources=tuple(sorted({message.source for message in sent})),
                names=tuple(dict.fromkeys(message.kind for message in sent)),
                count=len(sent),
                transaction=transaction,
                meanwhile=meanwhile,
            )
            yield new_step(fact, "missing", sent)

    def _delivery_outcome(self, message: TracedMessage) -> MessagesMissed:
        """Return the reason why `message` was not handled, for use as a key to group messages by.

        Fields such as the tick and the peers are left blank. The faults, crashes or leaves that
        stopped the message are added to `self.incidents`.
        """
        delivery_outcome = MessagesMissed(0, (), (), (), 0, self._until, "down")
        if message.arrival is None or message.arrival > self._until:
            faults = self._causes.faults_blocking([message], self._until)
            self.incidents += faults
            return replace(delivery_outcome, fate=message.outcome_text, lines=lines_of(faults))
        down = self._causes.last(message.target, message.arrival, *ABSENCES)
        if down is not None and down.is_active(message.arrival, message.arrival):
            self.incidents.append(down)
            return replace(delivery_outcome, down=(down.kind, down.began))
        has_started = self._causes.last(message.target, message.arrival, *STARTS) is not None
        return (
            replace(delivery_outcome, fate="received, but not handled")
            if has_started
            else delivery_outcome
        )

"""Faults that lose, delay or duplicate a single message, or all messages of one kind."""

from collections.abc import Sequence
from typing import Annotated

from ringscope.actions.line_parser import ScenarioError
from ringscope.actions.param_types import (
    Chance,
    Lateness,
    Links,
    LinkSet,
    MessageKind,
    Ordinal,
    Until,
)
from ringscope.emulnet.effect import LOST, Effect
from ringscope.simulation.faults.fault import FaultContext, NetworkFault, Peers
from ringscope.simulation.faults.validation import TimelineValidator
from ringscope.support.intake.values import shown, suggest
from ringscope.support.phrasing import as_sentence

By = Annotated[Lateness, "The extra delay in ticks, as a number or a range."]
After = Annotated[Lateness, "The number of ticks between the original message and its copy."]


def unknown_kind(kind: str, kinds: Sequence[str] | None) -> str | None:
    """Return an error text if `kind` is not one of the message kinds in `kinds`, else None.

    If `kinds` is None, every kind is accepted.
    """
    if kinds is None or kind in kinds:
        return None
    close = suggest(kind, kinds)
    advice = f"did you mean {close}?" if close else f"the kinds are {', '.join(kinds)}"
    return f"there is no kind of message called {shown(kind)}" + (f"; {advice}" if kinds else "")


class MessageFault(NetworkFault):
    """A fault that affects only messages of the kind `message`."""

    message: MessageKind

    demo = "single-messages"

    @property
    def random_stream(self) -> str:
        # The name omits the links and the end tick, so changing those keeps the same random draws.
        return f"{self.verb()} {self.message} {self.tick}"

    def rejection_reason(self, cluster: FaultContext) -> str | None:
        if problem := unknown_kind(self.message, cluster.message_kinds):
            return as_sentence(problem)
        return super().rejection_reason(cluster)

    def validate(self, timeline: TimelineValidator) -> None:
        if problem := unknown_kind(self.message, timeline.message_kinds):
            raise ScenarioError(problem)
        super().validate(timeline)

    def _restrict(self, effect: Effect) -> Effect:
        """Return `effect` limited to the messages that this fault selects.

        A fault selects them by kind and links, and perhaps by chance or by taking only the n-th.
        """
        fields = vars(self)
        return effect._replace(
            kind=self.message,
            links=fields["links"],
            probability=fields.get("chance", 1.0),
            only=fields.get("number", 0),
        )


class DropMessage(MessageFault):
    """Only the next message of this kind is lost. It simulates a single lost packet. Watch whether
    the message is sent again.
    """

    number: Ordinal = 1
    links: Links | None = None

    title = "Lose one message"
    deed = "dropped one message"
    says = "the {number} '{message}' message{links} is lost"
    ended = "No further '{message}' message{links} is lost."

    def effect(self, peers: Peers) -> Effect:
        return self._restrict(Effect(outcome=LOST))


class DelayMessage(MessageFault):
    """Only the next message of this kind is delayed by some ticks. It simulates a packet that waits
    in a long queue. Watch what happens when the message arrives late: an old reply must not count
    for a new request.
    """

    by: By
    number: Ordinal = 1
    links: Links | None = None

    title = "Delay one message"
    deed = "delayed one message"
    says = "the {number} '{message}' message{links} takes {by} longer"
    ended = "No further '{message}' message{links} is delayed."

    def effect(self, peers: Peers) -> Effect:
        return self._restrict(Effect(late=self.by))


class DuplicateMessage(MessageFault):
    """The next message of this kind arrives twice; the copy arrives immediately or some ticks
    later. It simulates an unnecessary retransmission. Watch whether the message counts twice, or
    undoes newer work.
    """

    after: After = (0, 0)
    number: Ordinal = 1
    links: Links | None = None

    title = "Duplicate one message"
    deed = "duplicated one message"
    says = "the {number} '{message}' message{links} arrives twice"
    ended = "No further '{message}' message{links} arrives twice."

    def effect(self, peers: Peers) -> Effect:
        return self._restrict(Effect(copies=1, late=self.after))


class DropMessages(MessageFault):
    """Messages of this kind are lost, either all of them or each with a given probability. It
    simulates a service whose queue is full, or packets that are too large for the route. Watch how
    a protocol gets stuck in one phase while its heartbeats continue.
    """

    chance: Chance = 1.0
    links: Links | None = None
    until: Until = None

    title = "Lose one kind"
    deed = "dropped messages of one kind"
    says = "{chance} of the '{message}' messages{links} are lost"
    ended = "No more '{message}' messages{links} are lost."

    def effect(self, peers: Peers) -> Effect:
        return self._restrict(Effect(outcome=LOST))


class DelayMessages(MessageFault):
    """Messages of this kind are delayed by some ticks, either all of them or each with a given
    probability. It simulates a handler that waits for its disk. Watch how messages of all other
    kinds overtake the delayed messages.
    """

    by: By
    chance: Chance = 1.0
    links: Links | None = None
    until: Until = None

    title = "Delay one kind"
    deed = "delayed messages of one kind"
    says = "{chance} of the '{message}' messages{links} take {by} longer"
    ended = "The '{message}' messages{links} are no longer delayed."

    def effect(self, peers: Peers) -> Effect:
        return self._restrict(Effect(late=self.by))


class DuplicateMessages(MessageFault):
    """Messages of this kind arrive twice, either all of them or each with a given probability. The
    copy may arrive some ticks later. It simulates a proxy that retries requests. Watch whether the
    handler is idempotent: handling a message twice should have the same effect as handling it once.
    """

    after: After = (0, 0)
    chance: Chance = 1.0
    links: Links | None = None
    until: Until = None

    title = "Duplicate one kind"
    deed = "duplicated messages of one kind"
    says = "{chance} of the '{message}' messages{links} arrive twice"
    ended = "No more '{message}' messages{links} arrive twice."

    def effect(self, peers: Peers) -> Effect:
        return self._restrict(Effect(copies=1, late=self.after))


def single_message_faults(
    tick: int, kind: str, source: int, target: int, number: int, late: int = 10
) -> tuple[DropMessage, DelayMessage, DuplicateMessage]:
    """Return three faults that lose, delay and duplicate one particular message.

    It is the `number`-th message of this kind from `source` to `target`, counted from `tick` on and
    starting at 1. The delayed message and the duplicate arrive `late` ticks later than usual.
    """
    link = LinkSet((source,), (target,))
    return (
        DropMessage(tick, kind, number, link),
        DelayMessage(tick, kind, (late, late), number, link),
        DuplicateMessage(tick, kind, (late, late), number, link),
    )

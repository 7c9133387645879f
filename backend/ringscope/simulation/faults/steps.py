"""Faults that crash a peer in the middle of a handler (a "step"), at one of its sends."""

from collections import Counter
from collections.abc import Callable, Hashable, Sequence
from typing import Annotated, ClassVar

from ringscope.actions.line_parser import ScenarioError
from ringscope.actions.param_types import MessageKind, Ordinal, Receivers, Sender
from ringscope.simulation.faults.fault import FaultContext, LastingFault, not_running_reason
from ringscope.simulation.faults.messages import unknown_kind
from ringscope.simulation.faults.validation import TimelineValidator
from ringscope.support.phrasing import as_sentence

#: The message kind that represents a reply to a client.
REPLY = ""
NO_STEPS = (
    "a peer can crash in the middle of a handler only if its node is a Python class; instead, use "
    "DROP MESSAGE so that the peer's last messages are lost, and then crash the peer with FAIL"
)

Number = Annotated[
    Ordinal,
    "Which of the matching messages triggers the crash: 1 is the first from this tick on, 2 is "
    "the second, and so on. The default is 1.",
]


class StepCrash(LastingFault):
    """Base class of faults that wait for a certain send of a peer, and crash the peer there.

    If `is_before` is true, the peer crashes just before that send, so nobody gets the message.
    """

    is_before: ClassVar[bool] = False
    may_miss = True
    deed = "prepared a crash of peer {peer}"
    ended = "The crash of peer {peer} is no longer planned."

    @property
    def sender(self) -> int:
        """The peer that crashes."""
        peer: int = vars(self)["peer"]
        return peer

    @property
    def kind(self) -> str:
        """The kind of message that triggers the crash, or `REPLY` for a reply to a client."""
        kind: str = vars(self).get("message", REPLY)
        return kind

    @property
    def exclusion_key(self) -> Hashable:
        return "step", self.sender

    def rejection_reason(self, cluster: FaultContext) -> str | None:
        if problem := self.problem(cluster.has_steps, cluster.message_kinds):
            return as_sentence(problem)
        return super().rejection_reason(cluster) or not_running_reason(cluster, self.sender)

    def validate(self, timeline: TimelineValidator) -> None:
        if problem := self.problem(timeline.has_steps, timeline.message_kinds):
            raise ScenarioError(problem)
        timeline.require_running(self.sender)
        timeline.random_failures = True  # The lines do not show when the peer will crash.
        super().validate(timeline)

    def problem(self, has_steps: bool, kinds: Sequence[str] | None) -> str | None:
        """Return the reason why this crash can never take effect, or None if it can.

        Args:
            has_steps: Whether the peers can be crashed in the middle of a handler.
            kinds: The kinds of messages that the peers can send, or None if any is possible.
        """
        if not has_steps:
            return NO_STEPS
        return unknown_kind(self.kind, kinds) if self.kind != REPLY else None


class FailAfterSending(StepCrash):
    """The peer crashes in the middle of a handler, right after it next sends a message of this
    kind. With TO, the peer crashes as soon as it has sent the message to these peers, and the
    remaining peers do not get it. It simulates a crash during a broadcast, or before a write to
    disk. Watch for information that only some peers have, and for promises that the crashed peer
    forgets.
    """

    message: MessageKind
    peer: Sender
    to: Receivers | None = None
    number: Number = 1

    title = "Crash after a send"
    example = "FAIL AFTER SENDING vote FROM 3"
    says = "peer {peer} is going to crash after sending its {number} '{message}' message{to}"


class FailBeforeSending(StepCrash):
    """The peer crashes in the middle of a handler, just before it next sends a message of this
    kind. It simulates a crash after a peer makes a decision but before it tells the others. Watch
    for changes that the peer has made but that no other peer knows about.
    """

    message: MessageKind
    peer: Sender
    number: Number = 1

    title = "Crash before a send"
    example = "FAIL BEFORE SENDING vote FROM 3"
    is_before = True
    says = "peer {peer} is going to crash before sending its {number} '{message}' message"


class FailAfterReply(StepCrash):
    """The peer crashes in the middle of a handler, right after its next answer to a client. It
    simulates a crash after a write is confirmed but before it is saved to disk. Watch whether the
    confirmed write survives.
    """

    peer: Sender
    number: Number = 1

    title = "Crash after a reply"
    says = "peer {peer} is going to crash after its {number} answer to a client"


class SendCount:
    """Counts the sends of one peer, to find the send at which a `StepCrash` takes effect."""

    def __init__(self) -> None:
        # The keys are (kind, receiver). Receiver 0 counts the calls of `send`.
        self._counts = Counter[tuple[str, int]]()

    def add(self, kind: str, targets: Sequence[int]) -> None:
        """Count one send of a message to `targets`, or one reply to a client."""
        self._counts.update((kind, peer) for peer in {0, *targets})

    def of(self, kind: str, to: Sequence[int] | None) -> int:
        """Return how many messages of `kind` have been sent to each of the peers in `to`.

        If the peers got different numbers, this is the smallest. If `to` is None or empty, the
        result is the number of sends of that kind, whoever received them.
        """
        return min(self._counts[kind, peer] for peer in to or (0,))


class Countdown:
    """A callback for each send of a peer, which decides when `fault` crashes that peer.

    At the send that triggers the crash, it calls `on_effect` with the fault.
    """

    def __init__(self, fault: StepCrash, on_effect: Callable[[StepCrash], None]) -> None:
        self._fault = fault
        self._on_effect = on_effect
        self._sent = SendCount()

    def __call__(self, peer: int, kind: str, targets: Sequence[int]) -> Sequence[int] | None:
        """Count one send of a message, and decide whether `peer` crashes at this send.

        Returns None if the peer keeps running. If it crashes, returns the `targets` that still get
        the message.
        """
        fault = self._fault
        to = vars(self._fault).get("to")
        self._sent.add(kind, targets)
        if self._sent.of(fault.kind, to) < vars(fault)["number"]:
            return None
        self._on_effect(fault)
        if fault.is_before:
            return ()
        return [target for target in targets if not to or target in to]

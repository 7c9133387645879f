"""Base classes of faults, and the interface through which a fault changes the cluster.

To add a fault, write one subclass and register it in `registry`.
"""

from collections.abc import Callable, Hashable, Sequence
from typing import ClassVar, Literal, NamedTuple, Protocol

import numpy as np

from ringscope.actions.action import Action
from ringscope.actions.param_types import Peer
from ringscope.emulnet.delivery import Column, applies_to_link, compile_effects
from ringscope.emulnet.effect import HELD, Effect, FaultImpact
from ringscope.simulation.faults.validation import TimelineValidator


class FaultControl(Protocol):
    """The interface for beginning and ending faults that last for some time."""

    def begin(self, fault: "LastingFault") -> str | None:
        """Begin `fault`, and end the active faults that it replaces.

        Returns None on success, or a sentence that explains why the fault cannot begin.
        """

    def end(self, which: "Callable[[LastingFault], bool]") -> bool:
        """End the active faults that match the predicate, and return whether there were any."""

    def schedule_restart(self, peer: int, tick: int) -> None:
        """Restart a crashed peer at `tick`, unless `heal` is called before then."""

    def heal(self) -> None:
        """End all active faults. Crashed peers stay down."""


class FaultContext(Protocol):
    """The interface through which a fault reads and changes the cluster.

    Peers are numbered from 1 to `size`.
    """

    tick: int
    size: int

    @property
    def active_faults(self) -> FaultControl:
        """The object that manages the cluster's lasting faults."""

    @property
    def message_kinds(self) -> Sequence[str] | None:
        """The kinds of messages that the peers can send, or None if any kind is possible."""

    @property
    def has_steps(self) -> bool:
        """Whether a fault can crash these peers in the middle of handling a message or request."""

    def live_members(self) -> list[int]:
        """Return the peers that are up and in the group."""

    def state_of(self, peer: int) -> str:
        """Return the state of a peer: `member`, `joining`, `failed` and so on."""

    def replicas(self, key: str) -> Sequence[int]:
        """Return the live members that are responsible for `key`, with the primary first."""

    def randbelow(self, bound: int) -> int:
        """Return a random number from 0 to `bound` - 1, from the random stream for faults."""

    def fail(self, peer: int, group_failure: bool = False) -> None:
        """Crash `peer`.

        Set `group_failure` if half of the group crashes together. The course's log uses a slightly
        different line for such a crash.
        """

    def start_or_join(self, peer: int, keep: bool = False) -> str | None:
        """Start a peer that is down, or add a new peer with the next free number.

        If `keep` is true, the peer keeps its stored data. Returns None on success, or a sentence
        that explains why the peer cannot start.
        """

    def leave(self, peer: int) -> None:
        """Make a member leave: it says goodbye, hands over its keys, and stops."""

    def forget(self, peer: int) -> str | None:
        """Declare the crashed `peer` gone for good, so that the store stops waiting for its data.

        Returns None on success, or a sentence that explains why this is not possible.
        """


def not_running_reason(cluster: FaultContext, peer: int) -> str | None:
    """Return a sentence that explains why `peer` is not running, or None if it is running."""
    if not 1 <= peer <= cluster.size:
        return f"There is no peer {peer}; peers are numbered from 1 to {cluster.size}."
    state = cluster.state_of(peer)
    down = state in ("waiting", "failed", "left")
    return f"Peer {peer} is not running ({state})." if down else None


def _keywords(line: str) -> set[str]:
    words = {word for word in line.split() if word.isalpha() and word.isupper()}
    return words - {"UNTIL", "ALL", "OTHERS"}


class FaultVariant(NamedTuple):
    """An extra entry for a fault class in the dashboard's list of faults, with other arguments.

    For example, "Jitter" (`DELAY 1-4`) is a variant of "Delay".

    Attributes:
        line: An example of the scenario line, without its tick.
        demo: The name of the shipped scenario that demonstrates the variant.
        paragraph: The description for the dashboard and the manual.
    """

    title: str
    line: str
    demo: str
    paragraph: str


class Fault(Action):
    """Base class of all faults. The docstring of each registered subclass is shown to users.

    The texts `ended_by`, `deed` and `offer` may contain field names in braces, such as `{peer}`.

    Attributes:
        title: The name in the dashboard's list of faults.
        demo: The name of the shipped scenario that demonstrates the fault.
        ended_by: The scenario line that ends the fault early, such as "RESTART {peer}".
        deed: The verb phrase for explanations, such as "crashed" in "You crashed peer 3". The
            fault's `peer` is appended if the phrase does not name it. If empty, explanations quote
            the fault's scenario line.
        undone: The past participle of `deed`, if it differs, as in "Had you not given up on".
        offer: The label of a button that injects the fault. If empty, the fault's line is used.
        on: Whether the fault affects peers or the network.
        does: The kind of effect, such as "crashes" or "slows".
    """

    title: ClassVar[str]
    demo: ClassVar[str] = ""
    ended_by: ClassVar[str] = ""
    deed: ClassVar[str] = ""
    undone: ClassVar[str] = ""
    offer: ClassVar[str] = ""
    on: ClassVar[Literal["peers", "network"]] = "peers"
    does: ClassVar[FaultImpact] = "crashes"
    variants: ClassVar[Sequence[FaultVariant]] = ()

    def button_label(self) -> str:
        """Return the label of a button that injects this fault."""
        return self.offer.format_map(vars(self)) or self.text

    @classmethod
    def usage(cls) -> tuple[str, ...]:
        """Return example scenario lines for this fault class and its variants."""
        first, *last = super().usage()
        return tuple(dict.fromkeys((first, *(variant.line for variant in cls.variants), *last)))

    @property
    def name(self) -> str:
        """The name to show for this fault, such as "Loss".

        Some forms of a fault have their own name, such as "Loss one way" for `DROP ... FROM`.
        """
        words = _keywords(self.text)
        variants = ((variant.line, variant.title) for variant in self.variants)
        titles = (self.usage()[0], self.title), *variants
        return next((title for line, title in titles if _keywords(line) == words), self.title)

    def apply(self, cluster: FaultContext) -> str | None:
        """Apply the fault to `cluster`.

        Returns None on success, or a sentence that explains why the fault cannot be applied.
        """
        raise NotImplementedError

    def validate(self, timeline: TimelineValidator) -> None:
        """Check the fault against the earlier scenario lines, and record it in `timeline`.

        Raises `ScenarioError` if the fault contradicts those lines.
        """


class LastingFault(Fault):
    """A fault that stays active until its `until` tick, or until another action ends it.

    Attributes:
        says: The template of a clause that describes the active fault to users.
        ended: The template of the sentence that is shown when the fault ends.
        may_miss: Whether the fault may never take effect, for example because no message matches. A
            `FaultStruck` event reports when such a fault first takes effect.
    """

    ended_by = "HEAL"
    says: ClassVar[str]
    ended: ClassVar[str]
    may_miss: ClassVar[bool] = False

    @property
    def end_tick(self) -> int | None:
        """The first tick in which the fault is no longer active, or None if it has no UNTIL."""
        until: int | None = vars(self).get("until")
        return until

    @property
    def label(self) -> str:
        """A very short text for the strength of the fault, such as `30 %`. It may be empty."""
        for field in self.parameters():
            if label := field.kind.short_label(vars(self)[field.name]):
                return label
        return ""

    @property
    def random_stream(self) -> str | None:
        """A name that selects the fault's random numbers. Faults with the same name share them.

        None gives the fault random numbers of its own.
        """
        return None

    def apply(self, cluster: FaultContext) -> str | None:
        return cluster.active_faults.begin(self)

    def rejection_reason(self, cluster: FaultContext) -> str | None:
        """Return a sentence that explains why the fault cannot begin now, or None if it can."""
        unknown = next((peer for peer in self.peers if not 1 <= peer <= cluster.size), None)
        return None if unknown is None else not_running_reason(cluster, unknown)

    def validate(self, timeline: TimelineValidator) -> None:
        timeline.begin_fault(
            self, self.exclusion_key, self.end_tick, self.format_sentence(self.ended_by)
        )

    @property
    def exclusion_key(self) -> Hashable:
        """A key that makes faults mutually exclusive: only one fault per key can be active.

        None means that this fault excludes no other.
        """
        return None

    def replaces(self, other: Action) -> bool:
        """Return whether beginning this fault ends the active fault `other`."""
        return self.exclusion_key is not None and self.exclusion_key == getattr(
            other, "exclusion_key", None
        )

    def on_tick(self, cluster: FaultContext, key: int) -> None:
        """Called in each tick while the fault is active. `key` seeds the fault's random choices."""


class SpeedFault(LastingFault):
    """A fault that pauses or slows a peer. Only one such fault can be active per peer."""

    peer: Peer

    ended_by = "RESUME {peer}"

    @property
    def pace(self) -> int:
        """The number of ticks from one turn of the peer to the next, or 0 if it is paused."""
        return 0

    def skips_turn(self, now: int) -> bool:
        """Return whether the peer takes no turn in tick `now`."""
        return not self.pace or (now - self.tick) % self.pace > 0

    def rejection_reason(self, cluster: FaultContext) -> str | None:
        return not_running_reason(cluster, self.peer)

    def validate(self, timeline: TimelineValidator) -> None:
        timeline.require_running(self.peer)
        super().validate(timeline)

    @property
    def exclusion_key(self) -> Hashable:
        return "pace", self.peer


class Peers(NamedTuple):
    """The numbers of all peers (`every`), and of the live members when a fault began (`live`)."""

    every: Column
    live: Column


class NetworkFault(LastingFault):
    """A fault that affects messages. Subclasses describe how by implementing `effect`."""

    on = "network"
    may_miss = True

    def effect(self, peers: Peers) -> Effect:
        """Return what the fault does to messages in a cluster with the given peers."""
        raise NotImplementedError

    def can_explain(
        self, outcome: int, source: int, target: int, tick: int, live: Sequence[int]
    ) -> bool:
        """Return whether this fault could have caused the delivery outcome of a message.

        Args:
            outcome: The delivery outcome, such as `LOST`, `CUT` or `HELD`.
            tick: The tick in which `source` sent the message to `target`.
            live: The live members at the time when the fault began.
        """
        peers = np.arange(1, max(source, target, *live) + 1)
        effect = self.effect(Peers(peers, np.array(live)))
        rows, ends, _ = compile_effects([(0, effect)], peers)
        if not applies_to_link(rows, ends, 0, source - 1, target - 1, tick):
            return False
        return effect.holds if outcome == HELD else effect.outcome == outcome

"""Defines `Effect`, which describes what a fault does to messages, and outcomes such as `LOST`."""

from typing import Any, Literal, NamedTuple

from numpy.typing import NDArray

from ringscope.actions.param_types import LinkSet

#: The delivery outcomes of a message: it arrives in the next tick, is lost by chance, is
#: cut off, or is held for a later tick. If several effects set an `outcome`, the highest wins.
IN_FLIGHT, LOST, CUT, HELD = range(4)

#: The position of each peer on a line or circle, for effects that depend on distance.
type Positions = NDArray[Any]

#: What a fault does to messages or peers. The dashboard draws each impact differently.
FaultImpact = Literal[
    "cuts",
    "loses",
    "holds",
    "alters",
    "stops",
    "slows",
    "skews",
    "crashes",
    "starts",
    "leaves",
    "ends",
]


class Effect(NamedTuple):
    """What a fault does to messages, and which messages it applies to.

    Attributes:
        outcome: The delivery outcome of an affected message, such as `LOST`.
        copies: The number of duplicates of an affected message.
        overtaken: Whether messages that were sent later may arrive first.
        clogged: Whether the message is held on its link until the fault ends.
        late: The minimum and maximum delay in ticks. Each duplicate draws its own delay.
        probability: The chance that a matching message is affected.
        links: The affected links, or None for all links.
        positions: A position for each peer, on a line or on a circle of length `circle`. If set,
            `links` is ignored, and messages between peers more than `reach` apart are affected.
        rhythm: A tuple (since, first, every). The effect is active in the first `first` ticks of
            each period of `every` ticks. The periods start at tick `since`.
        kind: If set, only messages of this kind are affected. If such an effect has both `late` and
            `copies`, only the duplicate is delayed.
        only: If n > 0, only the n-th matching message since the fault began is affected.
    """

    outcome: int = IN_FLIGHT
    copies: int = 0
    overtaken: bool = False
    clogged: bool = False
    late: tuple[int, int] = (0, 0)
    probability: float = 1.0
    links: LinkSet | None = None
    positions: Positions | None = None
    reach: int = 0
    circle: int = 1 << 30
    rhythm: tuple[int, int, int] = (0, 1, 1)
    kind: str = ""
    only: int = 0

    @property
    def holds(self) -> bool:
        """Whether this effect delays messages, by a number of ticks or until the fault ends."""
        return self.clogged or self.late != (0, 0)

    @property
    def does(self) -> FaultImpact:
        """The category of this effect: "cuts", "loses", "holds" or "alters"."""
        if self.outcome:
            return "cuts" if self.outcome == CUT else "loses"
        return "holds" if self.holds and not self.copies else "alters"

    def is_active(self, now: int) -> bool:
        """Return whether this effect is on in tick `now`. Only a periodic effect is ever off."""
        since, first, every = self.rhythm
        return (now - since) % every < first

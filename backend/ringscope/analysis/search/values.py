"""Generate values for fault parameters: random ones for tests, milder ones to simplify a test."""

from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import Any, NamedTuple

from ringscope.actions.param_types import (
    CountType,
    FlagType,
    GroupsType,
    LinkSet,
    LinksType,
    MessageKindType,
    NewcomerType,
    OffsetType,
    OrdinalType,
    ParamType,
    PeerType,
    ProbabilityType,
    ReceiversType,
    SpanType,
    TextType,
    TicksType,
    UntilType,
)
from ringscope.peers.membership.registry import PROTOCOLS
from ringscope.simulation.scenario import Scenario
from ringscope.simulation.scenario.scenario import INSERT_TICK

#: Returns the next random integer below its argument.
type RandBelow = Callable[[int], int]


class Dice:
    """The source of random choices for one test run.

    `ticks` multiplies durations by a factor, so that they also suit protocols with long timeouts.
    The factor is chosen once, at random, from the argument `stretches`.

    Attributes:
        ending: The length of a short fault-free period at the end of a run, in ticks.
        lull: A number of ticks that is longer than the usual gap between two heartbeats.
    """

    def __init__(self, randbelow: RandBelow, stretches: Sequence[int] = (1,)) -> None:
        self.randbelow = randbelow
        self._scale = self.choose(stretches)
        self.ending = 14 * self._scale
        self.lull = 6 * self._scale

    def choose[T](self, items: Sequence[T]) -> T:
        """Return a random element of `items`."""
        return items[self.randbelow(len(items))]

    def sample[T](self, items: Iterable[T], count: int) -> list[T]:
        """Return `count` distinct random elements of `items`, or all if there are fewer."""
        rest = list(items)
        return [rest.pop(self.randbelow(len(rest))) for _ in range(min(count, len(rest)))]

    def chance(self, percent: int) -> bool:
        """Return True with a probability of `percent` in 100."""
        return self.randbelow(100) < percent

    def ticks(self, *durations: int) -> int:
        """Return a random one of `durations`, scaled up if the protocol has long timeouts."""
        return self.choose(durations) * self._scale

    def span(self) -> tuple[int, int]:
        """Return a random (minimum, maximum) range for a message delay, in ticks."""
        return 1, self.ticks(4, 8, 20, 20, 40)


def settle_tick(scenario: Scenario) -> int:
    """Return a tick by which the initial peers should know each other, if there are no faults."""
    # These peers expect no clients before the course's tests send them.
    if scenario.first_client_tick:
        return INSERT_TICK + scenario.schedule_delay
    spread = PROTOCOLS[scenario.membership].spread(scenario.peers)
    return max(scenario.start_tick(scenario.peers) + 2 * spread, scenario.capabilities.settle_ticks)


class GenerationContext(NamedTuple):
    """The facts about a run that are needed to generate valid parameters for an action.

    Attributes:
        tick: The tick of the action.
        ticks: The tick by which the action should end.
        peers: The number of peers.
        keys: The keys that the store may contain.
        messages: The kinds of messages that the peers send.
    """

    tick: int
    ticks: int
    peers: int
    keys: Sequence[str] = ("key",)
    messages: Sequence[str] = ()


def random_value(param: ParamType, randbelow: RandBelow, at: GenerationContext) -> Any:
    """Return a random value for a parameter of type `param`, suitable for the context `at`."""
    match param:
        case PeerType():
            return 1 + randbelow(at.peers)
        case NewcomerType():
            return at.peers + 1
        case ProbabilityType():
            return (1 + randbelow(10)) / 20
        case TicksType():
            return param.least + randbelow(25)
        case OffsetType():
            return (1 + randbelow(50)) * (2 * randbelow(2) - 1)
        case UntilType():
            return at.tick + 1 + randbelow(max(1, min(60, at.ticks - at.tick - 1)))
        case SpanType():
            least = randbelow(6)
            return least, least + 1 + randbelow(6)
        case CountType():
            return 1 + randbelow(min(2, at.peers))
        case MessageKindType():  # This must come before its base class, `TextType`.
            return at.messages[randbelow(len(at.messages))] if at.messages else param.example
        case TextType():
            return at.keys[randbelow(len(at.keys))]
        case OrdinalType():
            return 1 + randbelow(3)
        case FlagType():
            return True
        case LinksType():
            return _random_links(randbelow, at.peers)
        case GroupsType():
            group = tuple(peer for peer in range(1, at.peers + 1) if randbelow(2))
            return (group or (1,),)
        case ReceiversType():
            return (1 + randbelow(at.peers),)
    raise NotImplementedError


def _random_links(randbelow: RandBelow, peers: int) -> LinkSet:
    if peers == 1:
        return LinkSet(None, None)
    source = 1 + randbelow(peers)
    target = 1 + randbelow(peers)
    both = randbelow(2) == 1
    if source == target:
        return LinkSet((source,), None, both, "targets")
    return LinkSet((source,), (target,), both)


# --- less effect ----------------------------------------------------------------------------------


def smaller_values(param: ParamType, value: Any, at: GenerationContext) -> Iterator[Any]:
    """Yield values to try in place of `value` when shrinking, which make an action weaker.

    For example, the values for a probability are lower probabilities, starting with the lowest.
    """
    match param:
        case ProbabilityType():
            yield from (less for less in (0.01, 0.05, 0.1, 0.2, 0.3, 0.5) if less < value)
        case TicksType():
            yield from _between(param.least, value)
        case OffsetType():
            yield from (less if value > 0 else -less for less in _between(1, abs(value)))
        case UntilType():
            yield from _between(at.tick + 1, at.ticks if value is None else value)
        case SpanType():
            least, most = value
            yield from ((ticks, ticks) for ticks in _between(1, most))
            if least < most:
                yield most, most
        case OrdinalType() if value > 1:
            yield 1
        case CountType():
            yield from range(1, value)
        case LinksType():
            yield from _fewer_links(value, at.peers)
        case GroupsType():
            yield from _smaller_partitions(value)
        case ReceiversType() if value:
            yield None  # The simplest last send of a crashing peer reaches all its receivers.
            if len(value) > 1:
                yield from _subsets(value)


def _fewer_links(value: LinkSet | None, peers: int) -> Iterator[LinkSet]:
    """Yield subsets of the links: those of one peer, one direction, or fewer peers on a side."""
    all_peers = range(1, peers + 1)
    if value is None:
        yield from (LinkSet((peer,), None, both=True, others="targets") for peer in all_peers)
        return
    here = value.sources or [peer for peer in all_peers if peer not in (value.targets or ())]
    there = value.targets or [peer for peer in all_peers if peer not in (value.sources or ())]
    if value.both:
        yield LinkSet(tuple(here), tuple(there))
        yield LinkSet(tuple(there), tuple(here))
    if len(there) > 1:
        yield from (LinkSet(tuple(here), part, value.both) for part in _subsets(there))
    if len(here) > 1:
        yield from (LinkSet(part, tuple(there), value.both) for part in _subsets(here))


def _smaller_partitions(value: Sequence[Sequence[int]]) -> Iterator[tuple[Sequence[int], ...]]:
    """Yield variants of a partition with fewer groups, or with fewer peers in one group."""
    if len(value) > 1:
        yield from _subsets(value)
    for index, group in enumerate(value):
        if len(group) > 1:
            for fewer in _subsets(group):
                yield (*value[:index], fewer, *value[index + 1 :])


def _between(least: int, value: int) -> Iterator[int]:
    """Yield numbers from `least` up to `value - 1` in halving steps: 1, 5, 7, 8 for (1, 9)."""
    while least < value:
        yield least
        least += max(1, (value - least) // 2)


def _subsets(items: Sequence[Any]) -> Iterator[tuple[Any, ...]]:
    """Yield smaller versions of `items`: its two halves, then `items` without each single item.

    The halves are skipped if there are fewer than four items.
    """
    half = len(items) // 2
    if half > 1:
        yield tuple(items[:half])
        yield tuple(items[half:])
    yield from (tuple(items[:i]) + tuple(items[i + 1 :]) for i in range(len(items)))

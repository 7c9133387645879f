"""Determine which of a node's `Assumptions` a lasting fault violates.

For example, a node may assume that no message is lost or more than 3 ticks late. For a network
fault, the answer is derived from its `Effect`.
"""

from collections.abc import Iterable, Iterator, Sequence
from itertools import product
from math import inf

import numpy as np

from ringscope.emulnet.effect import Effect
from ringscope.peers.python.assumptions import Assumptions
from ringscope.simulation.faults.fault import Fault, NetworkFault, Peers, SpeedFault
from ringscope.simulation.faults.peers import Skew

#: Four peers are enough for every shape of partition. Their numbers do not matter, because we only
#: look at what an effect does and not at whom it hits.
_SAMPLE_PEERS = Peers(np.arange(1, 5), np.arange(1, 5))


def effect_of(fault: Fault) -> Effect:
    """Return what `fault` does to messages, or an empty `Effect` if it is not a network fault."""
    return fault.effect(_SAMPLE_PEERS) if isinstance(fault, NetworkFault) else Effect()


def lateness(fault: Fault) -> float:
    """Return the maximum number of ticks by which `fault` delays a message or a peer's turn.

    The result is infinite for a pause or a clogged link that has no end tick.
    """
    effect = effect_of(fault)
    until = vars(fault).get("until")
    if isinstance(fault, SpeedFault) and fault.pace:
        return fault.pace - 1
    if effect.clogged or isinstance(fault, SpeedFault):
        return inf if until is None else until - fault.tick
    return effect.late[1]


def total_lateness(fault: Fault, others: Iterable[Fault]) -> float:
    """Return the worst total delay, in ticks, of a message that `fault` delays.

    The total includes the delays that the faults in `others` add to the same message.
    """
    faults = [other for other in (fault, *others) if lateness(other)]
    if len(faults) < 2 or not lateness(fault):
        return lateness(fault)
    named = {peer for other in faults for peer in other.peers}
    # Two extra peers represent all the peers that no fault names.
    peers = [*sorted(named), max(named, default=0) + 1, max(named, default=0) + 2]
    kinds = sorted({effect_of(other).kind for other in faults})
    return max(
        sum(lateness(other) for other in faults if _affects_message(other, *message))
        for message in product(kinds, peers, peers)
        if _affects_message(fault, *message)
    )


def _affects_message(fault: Fault, kind: str, source: int, target: int) -> bool:
    if isinstance(fault, SpeedFault):
        return fault.peer in (source, target)
    links = vars(fault).get("links")
    fault_kind = vars(fault).get("message")
    return fault_kind in (None, kind) and (links is None or links.connects(source, target))


def is_steady_delay(fault: Fault) -> bool:
    """Return whether `fault` delays all messages on its links by the same number of ticks.

    Such a delay keeps messages in order. They can overtake each other only when it ends.
    """
    effect = effect_of(fault)
    return 0 < effect.late[0] == effect.late[1] and not effect.kind and effect.probability == 1


def breached_by(fault: Fault, assumed: Assumptions, others: Sequence[Fault] = ()) -> Iterator[str]:
    """Yield the names of the assumptions that `fault` violates when it begins, such as "loss".

    `others` are the faults whose delays may add to the delay of `fault`.
    """
    effect = effect_of(fault)
    if not effect.probability:
        return
    if effect.outcome and not assumed.loss:
        yield "loss"
    if effect.copies and not assumed.duplication:
        yield "duplication"
    overtakes = effect.overtaken or (effect.late[1] and not is_steady_delay(fault))
    if overtakes and not assumed.reordering:
        yield "reordering"
    if assumed.delay is not None and total_lateness(fault, others) > assumed.delay:
        yield "delay"
    if assumed.skew is not None and isinstance(fault, Skew) and abs(fault.by) > assumed.skew:
        yield "skew"


def still_delaying(faults: Iterable[tuple[Fault, int | None]], now: int) -> list[Fault]:
    """Return the faults that are active at tick `now`, or whose delayed messages may be in flight.

    Each item of `faults` is (fault, end tick or None). A 3-tick delay that ends at tick 50 counts
    through tick 53, because a new fault can still delay a message in the tick of its arrival.
    """
    return [fault for fault, end in faults if end is None or now <= end + effect_of(fault).late[1]]

"""Which `Assumptions` a lasting fault leaves; that follows from its `Effect`."""

from collections.abc import Iterable, Iterator, Sequence
from itertools import product
from math import inf

import numpy as np

from ringscope.emulnet.effect import Effect
from ringscope.faults.fault import Fault, NetworkFault, Peers, SpeedFault
from ringscope.faults.peers import Skew
from ringscope.nodes.assumptions import Assumptions

#: Enough for every shape of partition; only the kind of an effect is read.
_SOME_PEERS = Peers(np.arange(1, 5), np.arange(1, 5))


def effect_of(fault: Fault) -> Effect:
    """Return what a fault does to messages; nothing if it is no fault of the network."""
    return fault.effect(_SOME_PEERS) if isinstance(fault, NetworkFault) else Effect()


def lateness(fault: Fault) -> float:
    """Return the most ticks for which a fault holds up a message or a peer."""
    effect, until = effect_of(fault), vars(fault).get("until")
    if isinstance(fault, SpeedFault) and fault.pace:
        return fault.pace - 1
    if effect.clogged or isinstance(fault, SpeedFault):
        return inf if until is None else until - fault.tick
    return effect.late[1]


def total_lateness(fault: Fault, others: Iterable[Fault]) -> float:
    """Return the most ticks by which a message is late under `fault` and `others` together."""
    faults = [one for one in (fault, *others) if lateness(one)]
    if len(faults) < 2 or not lateness(fault):
        return lateness(fault)
    named = {peer for one in faults for peer in one.peers}
    peers = [
        *sorted(named),
        max(named, default=0) + 1,
        max(named, default=0) + 2,
    ]  # two for the rest
    kinds = sorted({effect_of(one).kind for one in faults})
    return max(
        sum(lateness(one) for one in faults if _meets(one, *message))
        for message in product(kinds, peers, peers)
        if _meets(fault, *message)
    )


def _meets(fault: Fault, kind: str, source: int, target: int) -> bool:
    if isinstance(fault, SpeedFault):
        return fault.peer in (source, target)
    links, own = vars(fault).get("links"), vars(fault).get("message")
    return own in (None, kind) and (links is None or links.connects(source, target))


def is_steady_delay(fault: Fault) -> bool:
    """Return whether it delays all messages of its links alike; they overtake only when it ends."""
    effect = effect_of(fault)
    return 0 < effect.late[0] == effect.late[1] and not effect.kind and effect.probability == 1


def breached_by(fault: Fault, assumed: Assumptions, others: Sequence[Fault] = ()) -> Iterator[str]:
    """Yield the assumptions that a lasting fault leaves when it begins, beside these `others`."""
    effect = effect_of(fault)
    if not effect.probability:
        return
    if effect.fate and not assumed.loss:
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
    """Return those of these faults, each with its end, whose late messages may be under way.

    A fault that begins in the tick of their arrival can hold them up again.
    """
    return [one for one, end in faults if end is None or now <= end + effect_of(one).late[1]]

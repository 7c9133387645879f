"""Compute the delivery outcome of each message from the effects of all active faults.

Most functions here are compiled to machine code, and number peers from 0. They take the effects as
two arrays, `rows` and `ends`, which `compile_effects` builds. A message is identified by its tick,
its layer (membership or store), and its index among that layer's messages of the tick.

A random decision is computed from the effect's key and the message's identity. So one fault does
not use up the random numbers of another.
"""

from collections.abc import Sequence
from typing import NamedTuple

import numpy as np
from numpy.typing import NDArray

from ringscope.actions.param_types import LinkSet
from ringscope.emulnet.codes import PEER_BITS, PEER_MASK, Codes, copy_into
from ringscope.emulnet.effect import HELD, IN_FLIGHT, Effect, Positions
from ringscope.support.kernel import borrowed, kernel
from ringscope.support.randomness import draw, draw_below

#: The fields of a message, which are the rows of `Messages`:
#:
#: - CODE: its kind, source and target (see `codes`).
#: - SENT, NUMBER: the tick in which it was sent, and its index within that tick.
#: - ORIGINAL: the NUMBER of the message that it duplicates, or else its own NUMBER.
#: - DUE: the tick in which it arrives.
#: - OVERTAKEN: whether it is delivered after the other messages that are due in that tick.
#: - CLOGGED: whether it is held until its link is free.
#: - ANNOUNCED: the arrival tick that events have reported, `UNKNOWN`, or 0 if it is lost.
CODE, SENT, NUMBER, ORIGINAL, DUE, OVERTAKEN, CLOGGED, ANNOUNCED = range(8)
FIELDS = 8
#: An arrival tick that is not known yet, in ANNOUNCED and in `events.MessagesSent.arrivals`.
UNKNOWN = -1

#: A table of messages, indexed by [field, message].
type Messages = NDArray[np.int64]

type Column = NDArray[np.int64]
type Outcomes = NDArray[np.int8]


#: The columns of `CompiledEffects.rows`. KEY identifies the random stream, and BOUND is the
#: probability times 2**32. The other columns are the fields of `Effect`.
KEY, BOUND, OUTCOME, COPIES, OVERTAKES, CLOGS, LEAST, MOST = range(8)
BOTH, REACH, CIRCLE, SINCE, FIRST, EVERY = range(8, 14)


class CompiledEffects(NamedTuple):
    """The effects of the active network faults as integer arrays, which compiled code can read.

    Attributes:
        rows: One row of settings per effect. The constants `KEY` to `EVERY` name the columns.
        ends: `ends[effect, 0, peer]` is 1 if the peer is an affected sender, and index 1 is for
            receivers. A partition instead stores each peer's location, such as its group number.
        may_delay: Whether any effect delays, reorders or duplicates messages.
    """

    rows: Column
    ends: NDArray[np.int32]
    may_delay: bool


def compile_effects(effects: Sequence[tuple[int, Effect]], peers: Column) -> CompiledEffects:
    """Convert the `effects` of network faults into integer arrays, which compiled code can read.

    Each item of `effects` is (key for its random numbers, effect). `peers` has all peer numbers.
    """
    rows = []
    ends = np.empty((len(effects), 2, len(peers)), np.int32)
    may_delay = False
    for index, (key, effect) in enumerate(effects):
        links = effect.links
        positions = effect.positions
        both = links is not None and links.both
        reach = -1 if positions is None else effect.reach
        rows.append(
            (key, int(effect.probability * (1 << 32)), effect.outcome, effect.copies,
             effect.overtaken, effect.clogged, *effect.late, both, reach, effect.circle,
             *effect.rhythm)
        )  # fmt: skip
        if positions is None and links is not None:
            ends[index, 0], ends[index, 1] = link_masks(links, peers)
        else:
            ends[index] = 1 if positions is None else positions
        may_delay |= bool(effect.copies or effect.overtaken or effect.clogged or effect.late[1])
    return CompiledEffects(np.array(rows, np.int64).reshape(-1, EVERY + 1), ends, may_delay)


def link_masks(links: LinkSet | None, peers: Column) -> tuple[Positions, Positions]:
    """Return two boolean masks over `peers`: the sources of `links`, and their targets.

    If `links` is None, which means all links, both masks are true everywhere.
    """
    if links is None:
        return np.ones(len(peers), bool), np.ones(len(peers), bool)
    is_source = _among(peers, links.sources)
    is_target = _among(peers, links.targets)
    if links.others:
        return (~is_target, is_target) if links.others == "sources" else (is_source, ~is_source)
    return is_source, is_target


def _among(peers: Column, side: Sequence[int] | None) -> Positions:
    """Return a mask of the `peers` that are in `side`, or of all peers if `side` is None.

    `np.isin` would be much slower.
    """
    if side is None:
        return np.ones(len(peers), bool)
    return np.fromiter(map(set(side).__contains__, peers.tolist()), bool, len(peers))


@kernel
def applies_to_link(
    rows: Column, ends: NDArray[np.int32], rule: int, source: int, target: int, now: int
) -> bool:
    """Return whether a fault's effect covers the link from `source` to `target` in tick `now`.

    `rows` and `ends` are the arrays of `CompiledEffects`, and `rule` is the effect's index in them.
    The effect's probability is ignored.
    """
    if source == target:
        return False
    if rows[rule, REACH] >= 0:
        apart = abs(ends[rule, 0, source] - ends[rule, 0, target])
        touched = min(apart, rows[rule, CIRCLE] - apart) > rows[rule, REACH]
    else:
        there = ends[rule, 0, source] and ends[rule, 1, target]
        touched = there or (rows[rule, BOTH] and ends[rule, 0, target] and ends[rule, 1, source])
    if not touched or rows[rule, EVERY] == 1:
        return bool(touched)
    return bool((now - rows[rule, SINCE]) % rows[rule, EVERY] < rows[rule, FIRST])


@kernel
def applies_to_message(
    rows: Column,
    ends: NDArray[np.int32],
    rule: int,
    source: int,
    target: int,
    now: int,
    number: int,
    layer: int,
) -> bool:
    """Return whether a fault's effect hits one message, taking its probability into account.

    `rows` and `ends` are the arrays of `CompiledEffects`, and `rule` is the effect's index in them.
    `number` is the index of the message among those that `layer` sends in tick `now`.
    """
    if not applies_to_link(rows, ends, rule, source, target, now):
        return False
    if rows[rule, BOUND] >> 32:
        return True
    # `compute_delay` draws the delay with `layer`, so this draw must use another word.
    word = layer + 2 if rows[rule, MOST] else layer
    return bool(draw(int(rows[rule, KEY]), now, number, word) < rows[rule, BOUND])


@kernel
def worst_outcome(
    rows: Column,
    ends: NDArray[np.int32],
    source: int,
    target: int,
    now: int,
    number: int,
    layer: int,
) -> int:
    """Return the delivery outcome of one message: `CUT`, `LOST` or `IN_FLIGHT`.

    `rows` and `ends` are the arrays of `CompiledEffects`. If several effects apply, `CUT` wins over
    `LOST`. `number` is the index of the message among those that `layer` sends in tick `now`.
    """
    outcome = 0
    for rule in range(rows.shape[0]):
        if rows[rule, OUTCOME] > outcome and applies_to_message(
            rows, ends, rule, source, target, now, number, layer
        ):
            outcome = rows[rule, OUTCOME]
    return int(outcome)


@kernel
def drop_messages(
    codes: Codes, now: int, layer: int, rows: Column, ends: NDArray[np.int32], outcomes: Outcomes
) -> Codes:
    """Return the messages in `codes` (packed as integers) that no fault drops in tick `now`.

    Each message's delivery outcome is written to `outcomes`. `rows` and `ends` are the arrays of
    `CompiledEffects`. Delays and duplicates are ignored here, so use `delay_messages` for them.
    """
    rows = borrowed(rows)
    ends = borrowed(ends)
    codes = borrowed(codes)
    outcomes = borrowed(outcomes)
    in_flight = np.empty(len(codes), np.int64)
    passed = 0
    for number in range(len(codes)):
        source = (codes[number] >> PEER_BITS) & PEER_MASK
        target = codes[number] & PEER_MASK
        outcomes[number] = worst_outcome(rows, ends, source, target, now, number, layer)
        if outcomes[number] == IN_FLIGHT:
            in_flight[passed] = codes[number]
            passed += 1
    return in_flight[:passed]


@kernel
def compute_delay(
    rows: Column,
    ends: NDArray[np.int32],
    source: int,
    target: int,
    now: int,
    number: int,
    index: int,
    layer: int,
) -> int:
    """Return the total delay in ticks that the active faults add to one copy of a message.

    `rows` has the faults' settings, and `ends` the peers that they affect. `number` identifies the
    message within its tick, and `index` the copy. For the original, the two are equal.
    """
    ticks = 0
    for rule in range(rows.shape[0]):
        if rows[rule, MOST] and applies_to_message(
            rows, ends, rule, source, target, now, number, layer
        ):
            choices = rows[rule, MOST] - rows[rule, LEAST] + 1
            # Without `int`, numpy would warn of an overflow when this runs uncompiled.
            key = int(rows[rule, KEY])
            ticks += rows[rule, LEAST] + draw_below(choices, key, now, index, layer)
    return int(ticks)


@kernel
def delay_messages(
    codes: Codes, now: int, layer: int, rows: Column, ends: NDArray[np.int32], held: Messages
) -> tuple[Outcomes, Messages, Codes, Messages]:
    """Drop, delay, reorder or duplicate the messages `codes`, which are sent in tick `now`.

    `layer` is 0 for membership and 1 for the store. `rows` has the faults' settings, and `ends` the
    peers that they affect. `held` is the table of the messages that are already in transit.

    Returns:
        Four arrays. In the first two, duplicates come after all originals.

        1. The delivery outcome of each new message.
        2. The table of the new messages, including the dropped ones.
        3. The `codes` that were not dropped.
        4. The table `held`, extended by the new messages that were not dropped.
    """
    rows = borrowed(rows)
    ends = borrowed(ends)
    codes = borrowed(codes)
    capacity = len(codes) * (1 + rows[:, COPIES].sum())
    outcomes = np.zeros(capacity, np.int8)
    messages = np.zeros((FIELDS, capacity), np.int64)
    total = len(codes)
    for number in range(len(codes)):
        source = (codes[number] >> PEER_BITS) & PEER_MASK
        target = codes[number] & PEER_MASK
        outcome = worst_outcome(rows, ends, source, target, now, number, layer)
        copies = 0
        overtaken = 0
        clogged = 0
        if outcome == IN_FLIGHT:
            for rule in range(rows.shape[0]):
                if (
                    rows[rule, COPIES] or rows[rule, OVERTAKES] or rows[rule, CLOGS]
                ) and applies_to_message(rows, ends, rule, source, target, now, number, layer):
                    copies += rows[rule, COPIES]
                    overtaken |= rows[rule, OVERTAKES]
                    clogged |= rows[rule, CLOGS]
        for copy in range(copies + 1):
            index = number if copy == 0 else total
            total += copy > 0
            due = now + 1 + compute_delay(rows, ends, source, target, now, number, index, layer)
            passes = outcome == IN_FLIGHT
            outcomes[index] = HELD if passes and (clogged or due > now + 1) else outcome
            messages[CODE, index] = codes[number]
            messages[SENT, index] = now
            messages[NUMBER, index] = index
            messages[ORIGINAL, index] = number
            messages[DUE, index] = due
            messages[OVERTAKEN, index] = overtaken
            messages[CLOGGED, index] = clogged
            if passes:
                messages[ANNOUNCED, index] = UNKNOWN if clogged else due
    passed = np.empty(len(codes), np.int64)
    before = held.shape[1]
    all_held = np.empty((FIELDS, before + total), np.int64)
    count = before
    for field in range(FIELDS):
        copy_into(all_held[field], held[field])
    originals = 0
    for index in range(total):
        if outcomes[index] in (IN_FLIGHT, HELD):
            copy_into(all_held[:, count], messages[:, index])
            count += 1
            if index < len(codes):
                passed[originals] = codes[index]
                originals += 1
    return outcomes[:total], messages[:, :total], passed[:originals], all_held[:, :count].copy()


@kernel
def clogged_mask(
    codes: Codes, now: int, rows: Column, ends: NDArray[np.int32]
) -> NDArray[np.bool_]:
    """Return for each message in `codes` whether a fault blocks its link in tick `now`.

    `rows` and `ends` are the arrays of `CompiledEffects`.
    """
    rows = borrowed(rows)
    ends = borrowed(ends)
    codes = borrowed(codes)
    is_clogged = np.zeros(len(codes), np.bool_)
    for number in range(len(codes)):
        source = (codes[number] >> PEER_BITS) & PEER_MASK
        target = codes[number] & PEER_MASK
        for rule in range(rows.shape[0]):
            if rows[rule, CLOGS] and applies_to_link(rows, ends, rule, source, target, now):
                is_clogged[number] = True
    return is_clogged

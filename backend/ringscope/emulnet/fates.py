"""Decide the fate of the messages of a tick: kernels that combine the effects of all active faults.

What an effect decides by chance depends only on its own random stream, the tick and the message, so
no fault changes what another one draws.  Peers are numbered from 0 in kernels.
"""

from collections.abc import Sequence
from typing import NamedTuple, TypeAlias

import numpy as np
from numpy.typing import NDArray

from ringscope.actions.param_types import LinkSet
from ringscope.emulnet.codes import PEER_BITS, PEER_MASK, Codes, copy_into
from ringscope.emulnet.effect import HELD, IN_FLIGHT, Effect, Places
from ringscope.kernel import borrowed, kernel
from ringscope.randomness import draw, draw_below

#: Fields of a message: code (see `codes`), tick of sending, number in that tick, number of its
#: original (its own if it is no copy), tick of arrival, whether other messages of that tick
#: overtake it, whether it is clogged, and the tick of arrival announced in events (`UNKNOWN`:
#: none).
CODE, SENT, NUMBER, ORIGINAL, DUE, OVERTAKEN, CLOGGED, ANNOUNCED = range(8)
FIELDS = 8
#: In ANNOUNCED and in `events.MessagesSent.arrivals`.
UNKNOWN = -1

#: [field, message]
Messages: TypeAlias = NDArray[np.int64]

Column: TypeAlias = NDArray[np.int64]
Fates: TypeAlias = NDArray[np.int8]


#: Columns of an effect: key of its random stream, bound of its draws, then the fields of `Effect`.
KEY, BOUND, FATE, COPIES, OVERTAKES, CLOGS, LEAST, MOST = range(8)
BOTH, REACH, CIRCLE, SINCE, FIRST, EVERY = range(8, 14)


class CompiledEffects(NamedTuple):
    """Effects as the kernels need them.

    rows: one per effect, with the columns below.
    ends: by effect and end of a link, whether each peer is there; or the `places` of all peers.
    may_delay: whether some messages may arrive later or more than once.
    """

    rows: Column
    ends: NDArray[np.int32]
    may_delay: bool


def compile_effects(effects: Sequence[tuple[int, Effect]], peers: Column) -> CompiledEffects:
    """Return effects, each with the key of its random stream, in the form for kernels."""
    rows, ends, may_delay = [], np.empty((len(effects), 2, len(peers)), np.int32), False
    for place, (key, effect) in enumerate(effects):
        links, places = effect.links, effect.places
        both, reach = links is not None and links.both, -1 if places is None else effect.reach
        rows.append(
            (key, int(effect.probability * (1 << 32)), effect.fate, effect.copies, effect.overtaken,
             effect.clogged, *effect.late, both, reach, effect.circle, *effect.rhythm)
        )  # fmt: skip
        if places is None and links is not None:
            ends[place, 0], ends[place, 1] = link_masks(links, peers)
        else:
            ends[place] = 1 if places is None else places
        may_delay |= bool(effect.copies or effect.overtaken or effect.clogged or effect.late[1])
    return CompiledEffects(np.array(rows, np.int64).reshape(-1, EVERY + 1), ends, may_delay)


def link_masks(links: LinkSet | None, peers: Column) -> tuple[Places, Places]:
    """Return for each peer whether it is a source of `links`, and whether it is a target."""
    if links is None:
        return np.ones(len(peers), bool), np.ones(len(peers), bool)
    here, there = _among(peers, links.sources), _among(peers, links.targets)
    if links.others:
        return (~there, there) if links.others == "sources" else (here, ~here)
    return here, there


def _among(peers: Column, side: Sequence[int] | None) -> Places:
    """Return for each peer whether it is on this side, None for all; `isin` takes far longer."""
    if side is None:
        return np.ones(len(peers), bool)
    return np.fromiter(map({*side}.__contains__, peers.tolist()), bool, len(peers))


@kernel
def applies_to_link(
    rows: Column, ends: NDArray[np.int32], rule: int, source: int, target: int, now: int
) -> bool:
    """Return whether an effect applies to messages from `source` to `target` in tick `now`."""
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
    """Return whether an effect applies to message `number` of a layer and tick, by chance too."""
    if not applies_to_link(rows, ends, rule, source, target, now):
        return False
    if rows[rule, BOUND] >> 32:
        return True
    word = layer + 2 if rows[rule, MOST] else layer  # how late is a draw of its own
    return bool(draw(int(rows[rule, KEY]), now, number, word) < rows[rule, BOUND])


@kernel
def worst_fate(
    rows: Column,
    ends: NDArray[np.int32],
    source: int,
    target: int,
    now: int,
    number: int,
    layer: int,
) -> int:
    """Return the worst fate that any active effect gives a message.

    From harmless to worst: IN_FLIGHT, LOST, CUT, HELD.
    """
    fate = 0
    for rule in range(rows.shape[0]):
        if rows[rule, FATE] > fate and applies_to_message(
            rows, ends, rule, source, target, now, number, layer
        ):
            fate = rows[rule, FATE]
    return int(fate)


@kernel
def drop_messages(
    codes: Codes, now: int, layer: int, rows: Column, ends: NDArray[np.int32], fates: Fates
) -> Codes:
    """Write the fate of each message sent in tick `now` into `fates`; return those in flight.

    Only for effects that do nothing but stop messages.
    """
    rows, ends, codes, fates = borrowed(rows), borrowed(ends), borrowed(codes), borrowed(fates)
    under_way = np.empty(len(codes), np.int64)
    passed = 0
    for number in range(len(codes)):
        source, target = (codes[number] >> PEER_BITS) & PEER_MASK, codes[number] & PEER_MASK
        fates[number] = worst_fate(rows, ends, source, target, now, number, layer)
        if fates[number] == IN_FLIGHT:
            under_way[passed] = codes[number]
            passed += 1
    return under_way[:passed]


@kernel
def extra_ticks(
    rows: Column,
    ends: NDArray[np.int32],
    source: int,
    target: int,
    now: int,
    number: int,
    place: int,
    layer: int,
) -> int:
    """Return by how many ticks copy `place` of message `number` is delayed."""
    ticks = 0
    for rule in range(rows.shape[0]):
        if rows[rule, MOST] and applies_to_message(
            rows, ends, rule, source, target, now, number, layer
        ):
            choices = rows[rule, MOST] - rows[rule, LEAST] + 1
            key = int(rows[rule, KEY])  # or numpy, uncompiled, warns of what overflows in a draw
            ticks += rows[rule, LEAST] + draw_below(choices, key, now, place, layer)
    return int(ticks)


@kernel
def delay_messages(
    codes: Codes, now: int, layer: int, rows: Column, ends: NDArray[np.int32], held: Messages
) -> tuple[Fates, Messages, Codes, Messages]:
    """Return the fates of all messages sent in tick `now`, the messages, the codes of the originals
    in flight, and all messages now held.

    Copies come after the originals.  The last result includes `held`.
    """
    rows, ends, codes = borrowed(rows), borrowed(ends), borrowed(codes)
    most = len(codes) * (1 + rows[:, COPIES].sum())
    fates = np.zeros(most, np.int8)
    messages = np.zeros((FIELDS, most), np.int64)
    total = len(codes)
    for number in range(len(codes)):
        source, target = (codes[number] >> PEER_BITS) & PEER_MASK, codes[number] & PEER_MASK
        fate = worst_fate(rows, ends, source, target, now, number, layer)
        copies, overtaken, clogged = 0, 0, 0
        if fate == IN_FLIGHT:
            for rule in range(rows.shape[0]):
                if (
                    rows[rule, COPIES] or rows[rule, OVERTAKES] or rows[rule, CLOGS]
                ) and applies_to_message(rows, ends, rule, source, target, now, number, layer):
                    copies += rows[rule, COPIES]
                    overtaken |= rows[rule, OVERTAKES]
                    clogged |= rows[rule, CLOGS]
        for copy in range(copies + 1):
            place = number if copy == 0 else total
            total += copy > 0
            due = now + 1 + extra_ticks(rows, ends, source, target, now, number, place, layer)
            passes = fate == IN_FLIGHT
            fates[place] = HELD if passes and (clogged or due > now + 1) else fate
            messages[CODE, place] = codes[number]
            messages[SENT, place] = now
            messages[NUMBER, place] = place
            messages[ORIGINAL, place] = number
            messages[DUE, place] = due
            messages[OVERTAKEN, place] = overtaken
            messages[CLOGGED, place] = clogged
            messages[ANNOUNCED, place] = (UNKNOWN if clogged else due) if passes else 0
    passed, before = np.empty(len(codes), np.int64), held.shape[1]
    more, count = np.empty((FIELDS, before + total), np.int64), before
    for field in range(FIELDS):
        copy_into(more[field], held[field])
    originals = 0
    for place in range(total):
        if fates[place] in (IN_FLIGHT, HELD):
            copy_into(more[:, count], messages[:, place])
            count += 1
            if place < len(codes):
                passed[originals] = codes[place]
                originals += 1
    return fates[:total], messages[:, :total], passed[:originals], more[:, :count].copy()


@kernel
def clogged_mask(
    codes: Codes, now: int, rows: Column, ends: NDArray[np.int32]
) -> NDArray[np.bool_]:
    """Return for each message whether its link is clogged."""
    rows, ends, codes = borrowed(rows), borrowed(ends), borrowed(codes)
    still = np.zeros(len(codes), np.bool_)
    for number in range(len(codes)):
        source, target = (codes[number] >> PEER_BITS) & PEER_MASK, codes[number] & PEER_MASK
        for rule in range(rows.shape[0]):
            if rows[rule, CLOGS] and applies_to_link(rows, ends, rule, source, target, now):
                still[number] = True
    return still

"""Draw the ring of peers and keys at one tick as an SVG picture."""

from base64 import b64encode
from collections.abc import Iterator, Sequence
from html import escape
from math import atan2, cos, degrees, pi, sin
from textwrap import wrap

from ringscope.checking.history.operations import OperationView
from ringscope.checking.history.plots import AMBER, BLUE, GREY, RED, TEAL
from ringscope.emulnet.effect import CUT, LOST
from ringscope.notebook.damaged_keys import NO_DAMAGE, Damage
from ringscope.simulation.snapshot import KeyView, PeerView, Snapshot
from ringscope.support.phrasing import blank_unprintable, clip, pluralize, verb

#: The picture's width, and the radii of the circles that the peers and keys lie on, in pixels.
SIDE = 360
PEERS = 160
KEYS = 124
#: The smallest radius, in pixels, at which a peer's disc shows its number.
_MIN_NUMBERED_RADIUS = 9
#: The maximum number of characters in a caption line, a line in the centre, and a peer's label.
_CAPTION_CHARS = 54
_CENTRE_CHARS = 26
_LABEL_CHARS = 12
#: Labels are drawn only if there are at most this many peers.
_MAX_LABELLED_PEERS = 9
_MAX_NAMED_FAULTS = 4
_ENDINGS = {None: "waiting", "timeout": "timed out", "failure": "failed"}
_TURN = 2 * pi
#: For each state of a reply: the colour of its line, the share of the way that the line covers, and
#: the text at its end. Only a reply that has arrived gets an arrow head.
_REPLY_LOOKS = {
    "arrived": (TEAL, 1, ""),
    "unsent": (GREY, 1, ""),
    "unknown": (GREY, 1, ""),
    "underway": (BLUE, 0.5, "●"),
    "lost": (RED, 0.5, "✕"),
    "late": (GREY, 0.5, "late"),
    "ignored": (GREY, 0.5, "not counted"),
}


class SvgPicture:
    """A picture that notebooks display. `svg` is its SVG source, and `title` describes it."""

    def __init__(self, title: str, svg: str) -> None:
        self.title = title
        self.svg = svg

    def __repr__(self) -> str:
        """Return a description for consoles that cannot display the picture."""
        return f"Picture of {self.title}; to see it, save its svg attribute to a file"

    def _repr_svg_(self) -> str:
        return self.svg

    def _repr_html_(self) -> str:
        # An untrusted notebook shows neither SVG outputs nor inline SVG, but it shows images.
        data = b64encode(self.svg.encode()).decode()
        source = f"data:image/svg+xml;base64,{data}"
        style = "display: inline-block; vertical-align: top; max-width: 100%; margin: 0 1em 0 0"
        return f'<img alt="{escape(self.title)}" src="{source}" style="{style}">'


def ring(
    snapshot: Snapshot,
    title: str,
    operation: OperationView | None = None,
    *,
    damage: Damage = NO_DAMAGE,
    only_key: str | None = None,
) -> SvgPicture:
    """Draw a snapshot, with peers as discs, keys as strokes and lost messages as dashed lines.

    A peer is teal normally, amber if others suspect it, red if it has crashed, and grey if it is
    not running. A key is amber if it has fewer up-to-date copies than replicas, and red and longer
    if it is in `damage`. The caption counts these problems and names up to four active faults. It
    counts all keys, even if `only_key` names the one key to draw.

    If `operation` is given, it is drawn instead of the lost messages. Its request and result appear
    in the centre, with lines to its replicas and along its route.
    """
    lines = _caption_lines(snapshot, title, damage)
    labels = _labels_of(snapshot)
    gap = _TURN / _MAX_LABELLED_PEERS if labels else (2 * _radius(snapshot.peers) + 3) / PEERS
    angles = spread_angles([peer.position * _TURN for peer in snapshot.peers], gap)
    inside = _operation(operation, angles) if operation else _lost(snapshot, angles)
    height = SIDE + 18 * len(lines)
    return SvgPicture(
        title,
        f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {SIDE} {height}" width="{SIDE}" '
        f'height="{height}" font-family="system-ui, sans-serif" font-size="13" '
        f'text-anchor="middle" role="img" aria-label="{escape(title)}">'
        f'<circle cx="{SIDE / 2}" cy="{SIDE / 2}" r="{KEYS}" fill="none" stroke="{GREY}" '
        'stroke-opacity="0.5"/>'
        + "".join([*_keys(snapshot, damage, only_key), *inside, *_labels(labels, angles)])
        + "".join(_peers(snapshot.peers, angles))
        + "".join(
            f'<text x="{SIDE / 2}" y="{SIDE + 14 + 18 * i}" fill="{ink}">{escape(line)}</text>'
            for i, (line, ink) in enumerate(lines)
        )
        + "</svg>",
    )


def _caption_lines(snapshot: Snapshot, title: str, damage: Damage) -> list[tuple[str, str]]:
    """Return the lines below the ring, each with its colour."""
    captions = [(title, GREY)]
    captions += [(clause, RED) for clause in damage.describe()]
    captions.append((_summarize_problems(snapshot, damage), GREY))
    captions += [(fault.says, GREY) for fault in snapshot.faults[:_MAX_NAMED_FAULTS]]
    if len(snapshot.faults) > _MAX_NAMED_FAULTS:
        captions.append((f"and {len(snapshot.faults) - _MAX_NAMED_FAULTS} more faults", GREY))
    return [(line, ink) for text, ink in captions for line in wrap(text, _CAPTION_CHARS)]


def spread_angles(wanted: Sequence[float], gap: float) -> list[float]:
    """Move the `wanted` angles apart, aiming for `gap` radians between neighbours.

    The order of the angles is kept. `gap` is reduced if the circle is too small for it. The number
    of passes is limited, so a large cluster of angles may stay closer.
    """
    angles = list(wanted)
    gap = min(gap, 0.95 * _TURN / max(1, len(wanted)))
    order = sorted(range(len(angles)), key=angles.__getitem__)
    for _ in range(100):
        moved = False
        for rank, current in enumerate(order):
            previous = order[rank - 1]  # For the first angle, this wraps around to the last.
            between = angles[current] - angles[previous] + (_TURN if rank == 0 else 0)
            if len(order) > 1 and between < gap - 1e-3:
                angles[current] += (gap - between) / 2
                angles[previous] -= (gap - between) / 2
                moved = True
        if not moved:
            break
    return angles


def _peers(peers: Sequence[PeerView], angles: Sequence[float]) -> Iterator[str]:
    radius = _radius(peers)
    for peer, angle in zip(peers, angles, strict=True):
        x, y = _at(angle, PEERS)
        is_running = peer.state in ("joining", "member", "leaving")
        colour = _colour_of(peer, is_running=is_running)
        fill = colour if is_running else "none"
        yield (
            f'<circle cx="{x}" cy="{y}" r="{radius:.1f}" fill="{fill}" stroke="{colour}" '
            f'stroke-width="2"><title>Peer {peer.peer}: {peer.state}, {peer.copies} copies, '
            f"suspected by {peer.suspected_by}</title></circle>"
        )
        if radius >= _MIN_NUMBERED_RADIUS:
            ink = "white" if is_running else colour
            yield f'<text x="{x}" y="{y + 4.5}" fill="{ink}">{peer.peer}</text>'


def _colour_of(peer: PeerView, *, is_running: bool) -> str:
    if is_running:
        return AMBER if peer.suspected_by else TEAL
    return RED if peer.state == "failed" else GREY


def _labels_of(snapshot: Snapshot) -> dict[int, str]:
    """Return the first line of each node's custom label, keyed by the peer's index.

    The result is empty if there are too many peers to label.
    """
    looks = snapshot.looks if len(snapshot.peers) <= _MAX_LABELLED_PEERS else ()
    return {i: look.label[0] for i, look in enumerate(looks) if look.label}


def _labels(labels: dict[int, str], angles: Sequence[float]) -> Iterator[str]:
    for i, label in labels.items():
        x, y = _at(angles[i], KEYS - 14)
        yield f'<text x="{x}" y="{y}" fill="{GREY}">{_cut(label, _LABEL_CHARS)}</text>'


def _operation(operation: OperationView, angles: Sequence[float]) -> Iterator[str]:
    states = _reply_states(operation)
    # Clip the lines around the centre, where they would look like a strike-through of the text.
    outside = f"M0 0H{SIDE}V{SIDE}H0ZM{SIDE / 2 - 85} {SIDE / 2 - 36}h170v84h-170Z"
    yield f'<clipPath id="outside"><path clip-rule="evenodd" d="{outside}"/></clipPath>'
    targets = {reply.source: reply.target for reply in operation.replies or ()}
    for replica, state in states.items():
        if target := targets.get(replica, operation.coordinator):
            line = _reply_line(state, angles[replica - 1], angles[target - 1])
            yield f'<g data-reply="{replica}" data-delivery="{state}">{line}</g>'
    yield from _route(operation, angles)
    yield from _request_and_result(operation, list(states.values()))


def _route(operation: OperationView, angles: Sequence[float]) -> Iterator[str]:
    ticks = sorted({hop.tick for hop in operation.path})
    for hop in operation.path:
        (x1, y1), (x2, y2) = (_at(angles[peer - 1], PEERS) for peer in (hop.source, hop.target))
        yield (
            f'<path d="M{x1} {y1}L{x2} {y2}" clip-path="url(#outside)" stroke="{BLUE}"/>'
            f'<text x="{(x1 + 3 * x2) / 4:.1f}" y="{(y1 + 3 * y2) / 4:.1f}" fill="{BLUE}">'
            f"{ticks.index(hop.tick) + 1}</text>"
        )


def _request_and_result(operation: OperationView, reply_states: Sequence[str]) -> Iterator[str]:
    outcome = operation.outcome
    result = _ENDINGS.get(outcome, outcome or "")
    # A failed operation's value may be the one that it tried to write, so it is not a result.
    if operation.value and outcome == "success":
        result = operation.value
    lines = [
        (operation.asked, 13, BLUE),
        (result, 17, BLUE if outcome in (None, "success") else RED),
        (f"through peer {operation.coordinator}", 13, GREY),
        (_count_replies(reply_states), 13, GREY),
    ]
    for i, (text, size, ink) in enumerate(lines):
        yield (
            f'<text x="{SIDE / 2}" y="{SIDE / 2 + 21 * (i - 1)}" font-size="{size}" fill="{ink}">'
            f"{_cut(text, _CENTRE_CHARS)}</text>"
        )


def _reply_states(operation: OperationView) -> dict[int, str]:
    """Return the state of each replica's reply, or "unknown" if only its log line is known."""
    if operation.tallies:
        tally = operation.tallies[-1]
        return dict(zip(tally.replicas or operation.replicas, tally.states, strict=True))
    logged = {answer.peer for answer in operation.answers if operation.tallies is None}
    return {peer: "unknown" if peer in logged else "unsent" for peer in operation.replicas}


def _count_replies(states: Sequence[str]) -> str:
    if "unknown" in states:
        return f"{states.count('unknown')} of {len(states)} logged a result"
    is_silent = set(states) <= {"unsent"}
    return "" if is_silent else f"{states.count('arrived')} of {len(states)} replies arrived"


def _reply_line(state: str, source: float, target: float) -> str:
    """Draw a reply between the peers at two angles. It bends around the text in the centre."""
    ink, share, sign = _REPLY_LOOKS[state]
    turn = (target - source + pi) % _TURN - pi
    if not turn:  # The coordinator's reply to itself is a loop.
        source = source - 0.07
        turn = 0.14
    # Longer lines run further inside, so that lines to the same coordinator stay apart.
    depth = 26 + 9 * abs(turn)
    steps = 40
    points = [
        _at(source + turn * i / steps, PEERS - 16 - depth * abs(sin(pi * i / steps)) ** 0.6)
        for i in range(round(share * steps) + 1)
    ]
    (before_x, before_y), (x, y) = points[-2:]
    dashes = "none" if state in ("arrived", "underway", "unknown") else "2 4"
    path = "L".join(f"{point[0]} {point[1]}" for point in points)
    line = f'<path d="M{path}" fill="none" stroke="{ink}" stroke-dasharray="{dashes}"/>'
    if state == "arrived":
        pose = f"translate({x} {y}) rotate({degrees(atan2(y - before_y, x - before_x)):.0f})"
        return f'{line}<path d="M0 0l-8 -4v8Z" fill="{ink}" transform="{pose}"/>'
    return line + (f'<text x="{x}" y="{y + 4.5}" fill="{ink}">{sign}</text>' if sign else "")


def _cut(text: str, letters: int) -> str:
    """Shorten `text` to at most `letters` characters, and make it safe to use in XML."""
    return escape(blank_unprintable(clip(text, letters)))


def _keys(snapshot: Snapshot, damage: Damage, only_key: str | None) -> Iterator[str]:
    for key in snapshot.keys or ():
        if only_key in (None, key.key) and key.key not in damage.keys:
            holders = ", ".join(map(str, key.holders)) or "none"
            colour = AMBER if _lacks_copies(key) else BLUE
            yield _key_mark(
                key.position, 5, colour, f"{key.key} = {key.value}, held by peers {holders}"
            )
    for name, damaged in damage.keys.items():
        if only_key in (None, name) and damaged.position is not None:
            yield _key_mark(damaged.position, 11, RED, damaged.describe(name))


def _key_mark(position: float, reach: int, colour: str, title: str) -> str:
    (x1, y1), (x2, y2) = (_at(position * _TURN, KEYS + side) for side in (-reach, reach))
    return (
        f'<path d="M{x1} {y1}L{x2} {y2}" stroke="{colour}" stroke-width="2">'
        f"<title>{escape(blank_unprintable(title))}</title></path>"
    )


def _lacks_copies(key: KeyView) -> bool:
    return len(key.holders) < len(key.replicas)


def _summarize_problems(snapshot: Snapshot, damage: Damage) -> str:
    """Return a summary such as "1 crashed, 2 suspected", or "" if there is nothing to report."""
    peers = snapshot.peers
    counts = {
        "crashed": sum(peer.state == "failed" for peer in peers),
        "suspected": sum(peer.state != "failed" and peer.suspected_by > 0 for peer in peers),
    }
    problems = [f"{count:,} {problem}" for problem, count in counts.items() if count]
    keys = snapshot.keys or ()
    if lacking := sum(_lacks_copies(key) and key.key not in damage.keys for key in keys):
        if len(keys) < snapshot.key_count:
            counted = f"{lacking:,} of the first {len(keys):,} keys"
        elif damage.keys:
            counted = pluralize(lacking, "other key")
        else:
            counted = f"{lacking:,} of {pluralize(len(keys), 'key')}"
        problems.append(f"{counted} {verb(lacking, 'lacks', 'lack')} a copy")
    return ", ".join(problems)


def _lost(snapshot: Snapshot, angles: Sequence[float]) -> Iterator[str]:
    messages = snapshot.messages
    pairs = zip(messages.sources, messages.targets, messages.fates, strict=True)
    for source, target in sorted({(a, b) for a, b, outcome in pairs if outcome in (LOST, CUT)}):
        (x1, y1), (x2, y2) = (_at(angles[peer - 1], PEERS) for peer in (source, target))
        yield (
            f'<path d="M{x1} {y1}L{x2} {y2}" stroke="{RED}" stroke-opacity="0.5" '
            'stroke-dasharray="4 3"/>'
        )


def _radius(peers: Sequence[PeerView]) -> float:
    return max(2.0, min(14.0, 2.4 * PEERS / max(1, len(peers))))


def _at(angle: float, radius: float) -> tuple[float, float]:
    """Return the (x, y) pixel position for polar coordinates. Angles run clockwise from the top."""
    return round(SIDE / 2 + radius * sin(angle), 1), round(SIDE / 2 - radius * cos(angle), 1)

"""All short stories of faults on three and four peers, each under the independent judge.

A story is a few *moves* with pauses between them.  Peers with the same past are interchangeable, so
a move takes only the first of them; the names of the peers rotate from story to story instead.
Clients write and read on both sides of every long pause.  In the end the network heals, just after
a write that one replica has missed, and much later a last read shows whether the store answers.

Stories of more than three moves are too many, and are drawn at random.

`cd tests && python -m models.enumeration --help` lists the deeper settings.
"""

import argparse
import random
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from itertools import islice, pairwise, product

from models.reference_checker import check_with_invariants
from ringscope.analysis.search.guarantees import first_violation
from ringscope.simulation.scenario import Scenario, parse_scenario
from ringscope.simulation.scenario.rules import NEWEST_RULES

#: The tick of the first move.
BEGIN = 30
#: A pause in which a crashed peer is removed, or restarted ones go on, and clients are served.
LONG = 60
#: The ticks that matter: at once; suspected; around removal and a new term; and long after.
PAUSES = (1, 12, 22, 24, 26, 28, LONG)
#: Ticks from the healing of the network to the last read.
FAULT_FREE_TICKS = 95
#: With four peers these have different replica sets.
KEYS = ("coffee", "tea")
#: Ways to put the peers `near` out of the reach of those `far`.
ABSENCES = {
    "paused": "PAUSE {first}",
    "cut off": "CUT BETWEEN {near} AND {far}",
    "mute": "CUT FROM {near} TO {far}",
    "deaf": "CUT FROM {far} TO {near}",
    "clogged": "CLOG BETWEEN {near} AND {far}",
}


@dataclass(frozen=True)
class Story:
    """The moves so far, and what has become of the peers.

    past: by peer, the moves that hit it, each with its tick.
    near: the peers that are out of reach in the way `absence`; sides: `near` from each tick on.
    probes: the ticks before which clients write and read, each with their coordinators.
    """

    past: dict[int, tuple[tuple[int, str], ...]]
    size: int
    tick: int = BEGIN
    lines: tuple[tuple[int, str, int], ...] = ()
    down: frozenset[int] = frozenset()
    gone: frozenset[int] = frozenset()
    absence: str = ""
    near: frozenset[int] = frozenset()
    sides: tuple[tuple[int, frozenset[int]], ...] = ()
    probes: tuple[tuple[int, Sequence[int]], ...] = ()

    @property
    def running(self) -> list[int]:
        return [peer for peer in self.past if peer not in self.down | self.gone]

    def is_paused(self, peer: int) -> bool:
        return self.absence == "paused" and peer in self.near

    def hit(self, move: str, peers: Iterable[int], *verbs: str, **changes: object) -> "Story":
        """Return the story in which `verbs` hit these peers, in one tick after the other."""
        past = {**self.past, **{p: (*self.past.get(p, ()), (self.tick, move)) for p in peers}}
        lines = [(self.tick + n, verb, p) for n, verb in enumerate(verbs) for p in peers]
        tick = self.tick + max(len(verbs) - 1, 0)
        return replace(self, past=past, tick=tick, lines=(*self.lines, *lines), **changes)

    def with_near(self, peer: int) -> "Story":
        """Return the story in which `peer` is out of reach, too, from this tick on."""
        near = self.near | {peer}
        return replace(self, near=near, sides=(*self.sides, (self.tick, near)))

    def after(self, pause: int) -> "Story":
        """Return the story `pause` ticks later."""
        probes = [(self.tick + pause, self.coordinators)] if pause >= LONG else []
        return replace(self, tick=self.tick + pause, probes=(*self.probes, *probes))

    @property
    def coordinators(self) -> list[int]:
        """One peer of each side that can take a client."""
        near = [peer for peer in self.running if peer in self.near and not self.is_paused(peer)]
        return near[:1] + [peer for peer in self.running if peer not in self.near][-1:]

    def groups(self, peers: Iterable[int]) -> list[list[int]]:
        """Return `peers` by their past."""
        found: dict[object, list[int]] = {}
        for peer in peers:
            found.setdefault(self.past[peer], []).append(peer)
        return list(found.values())

    def subsets(self, peers: Iterable[int]) -> Iterator[frozenset[int]]:
        """Yield the subsets of `peers` that differ in their past, but for the empty one."""
        groups = self.groups(peers)
        for counts in islice(product(*(range(len(group) + 1) for group in groups)), 1, None):
            yield frozenset(p for group, n in zip(groups, counts, strict=True) for p in group[:n])

    def moves(self) -> Iterator["Story"]:
        """Yield the story after each possible move."""
        free = [peer for peer in self.running if not self.is_paused(peer)]
        for some in self.subsets(free):
            yield self.hit("crash", some, "FAIL {}", down=self.down | some)
            yield self.hit("reboot", some, "FAIL {}", "RESTART {} KEEP")
        for some in self.subsets(self.down):
            yield self.hit("restart", some, "RESTART {} KEEP", down=self.down - some)
        can_cross = self.absence not in ("", "paused")
        for peer, *_ in self.groups(free):
            yield self.hit("wipe", [peer], "FAIL {}", "RESTART {}")
            if len(self.running) > 1:
                yield self.hit("leave", [peer], "LEAVE {}", gone=self.gone | {peer})
            if can_cross and peer not in self.near:
                yield self.with_near(peer).hit("cross", [peer], "FAIL {}", "RESTART {} KEEP")
                yield self.with_near(peer).hit("wipe", [peer], "FAIL {}", "RESTART {}")
            for absence in () if self.absence else ABSENCES:
                yield self.with_near(peer).hit("away", [peer], absence=absence)
        for peer, *_ in self.groups(self.down):
            down = self.down - {peer}
            yield self.hit("wipe", [peer], "RESTART {}", down=down)
            yield self.hit("forget", [peer], "FORGET {}", down=down, gone=self.gone | {peer})
        newcomer = len(self.past) + 1
        yield self.hit("join", [newcomer], "JOIN {}")
        if can_cross:
            yield self.with_near(newcomer).hit("join", [newcomer], "JOIN {}")

    def ticks_of(self, *moves: str, peers: Iterable[int] | None = None) -> list[int]:
        """Return the ticks in which one of `moves` hit one of `peers`, or any peer."""
        pasts = (self.past[peer] for peer in (self.past if peers is None else peers))
        return [tick for past in pasts for tick, move in past if move in moves]

    @property
    def is_split(self) -> bool:
        """Whether the peer out of reach and another one have to take each other for dead.

        The store promises no consistency from then on.
        """
        if not self.absence:
            return False
        away = min(self.ticks_of("away"))
        stops = ("crash", "reboot", "wipe", "cross", "leave")
        return self.tick - away > 20 and any(
            not any(tick <= away + 20 for tick in self.ticks_of(*stops, peers=[peer]))
            for peer in range(1, self.size + 1)
            if not self.ticks_of("away", peers=[peer])
        )

    @property
    def is_outage(self) -> bool:
        """Whether fewer peers than a quorum have run all the time."""
        return sum(all(move == "away" for _, move in past) for past in self.past.values()) < 2

    @property
    def needs_all_names(self) -> bool:
        """Whether the group may go on without a live peer, whose place on the ring matters."""
        if len(self.near) != 1 or not self.probes or self.probes[-1][0] != self.tick:
            return False
        back = [peer for peer in self.running if self.ticks_of("reboot", "restart", peers=[peer])]
        others = self.past.keys() - self.near - self.gone
        return len(others) > 1 and others <= {*back}

    @property
    def is_answer_promised(self) -> bool:
        """Whether docs/reference/outages.md promises that the last read is answered."""
        running, down = self.running, self.down
        if not down or len(running) < 2:
            return not down and bool(running)
        first = [peer for peer in running if peer <= self.size]
        if any(not self.past[peer] for peer in running):
            return True
        if self.ticks_of("wipe"):
            return False
        if departures := self.ticks_of("leave", "forget"):
            # The peers that stay must have had their time to take the keys over, newcomers too.
            stayers = self.past.keys() - self.gone
            disturbed = min(tick for peer in stayers for tick, _ in self.past[peer])
            return len(down) == 1 and max(departures) + LONG <= disturbed and first == running
        disturbed = min(tick for peer in running for tick, _ in self.past[peer])
        were_removed = max(tick for peer in down for tick, _ in self.past[peer]) + LONG <= disturbed
        return len(down) == 1 or (were_removed and len(first) >= 2)

    def scenario(self, number: int, rules: int) -> Scenario:
        """Return the scenario in which the network heals now; `number` rotates the names."""
        names = {p: (p + number) % self.size + 1 if p <= self.size else p for p in self.past}
        lines = [(20, f"CREATE {key} first") for key in KEYS]
        lines += [(tick, verb.format(names[peer])) for tick, verb, peer in self.lines]
        lines += self._absences(names)
        for tick, coordinators in self.probes:
            for peer, key in product(map(names.get, coordinators), KEYS):
                lines.append((tick - 20, f"UPDATE {key} v{tick}-{peer} VIA {peer}"))
                lines.append((tick - 13, f"READ {key} VIA {peer}"))
        lines += [*self._fresh_keys(names), *self._ending(names)]
        head = f"MAX_NNB: {self.size}\nTICKS: {self.tick + FAULT_FREE_TICKS + 12}\nRULES: {rules}\n"
        timeline = (f"AT {tick} {line}\n" for tick, line in sorted(lines, key=lambda line: line[0]))
        return parse_scenario(head + "".join(timeline), "story")

    def _absences(self, names: dict[int, int]) -> Iterator[tuple[int, str]]:
        joins = [tick for tick, verb, _ in self.lines if verb.startswith("JOIN")]
        begins = sorted({tick for tick, _ in self.sides} | {*joins})
        for tick, until in zip(begins, [*begins[1:], self.tick], strict=False):
            near = max((side for since, side in self.sides if since <= tick), default=frozenset())
            far = [
                p for p in self.past.keys() - near if p <= self.size or self.past[p][0][0] <= tick
            ]
            if near and far:
                sides = [
                    ",".join(str(names[peer]) for peer in sorted(side)) for side in (near, far)
                ]
                line = ABSENCES[self.absence].format(first=sides[0], near=sides[0], far=sides[1])
                yield tick, f"{line} UNTIL {until}"

    def _fresh_keys(self, names: dict[int, int]) -> Iterator[tuple[int, str]]:
        """Yield writes of new keys in long stories: the judge gives up on a key that was lost."""
        if len(self.probes) <= 3:
            return
        for (tick, writers), (later, readers) in pairwise(self.probes):
            for peer in writers:
                yield tick - 20, f"CREATE k{tick} v{peer} VIA {names[peer]}"
            for peer in readers:
                yield later - 13, f"READ k{tick} VIA {names[peer]}"

    def _ending(self, names: dict[int, int]) -> Iterator[tuple[int, str]]:
        end, far = self.tick, sorted(names[p] for p in self.running if p not in self.near)
        if len(far) > 2 and self.probes and self.probes[-1][0] == end:
            yield end - 7, f"CUT BETWEEN {far[0]} AND {far[-1]} UNTIL {end + 5}"
            yield from ((end - 7, f"UPDATE {key} last VIA {far[-1]}") for key in KEYS)
        readers = [names[p] for p in self.running if p in self.near][:1] or far[:1]
        for peer, key in product(readers, KEYS):
            yield from ((end + later, f"READ {key} VIA {peer}") for later in (1, FAULT_FREE_TICKS))


def stories(size: int, depth: int, pauses: Sequence[int]) -> Iterator[Story]:
    """Yield the stories of `depth` moves, with each of `pauses` between two moves.

    Stories with a split are left out.  From three moves on, so are those without an outage.
    """

    def continued(story: Story, left: int) -> Iterator[Story]:
        for moved in story.moves():
            # Without an absence, nothing heals in the end, and the last pause makes no difference.
            is_fixed = left == 1 and (depth > 2 or not moved.absence)
            for pause in (LONG,) if is_fixed else pauses:
                later = moved.after(pause)
                if later.is_split:
                    continue
                if left > 1:
                    yield from continued(later, left - 1)
                elif depth <= 2 or later.is_outage:
                    yield later

    return continued(Story(dict.fromkeys(range(1, size + 1), ()), size), depth)


def with_all_names(stories: Iterable[Story]) -> Iterator[Story]:
    """Yield the stories, and repeat some so that the names of their peers rotate fully."""
    for story in stories:
        yield from [story] * (story.size if story.needs_all_names else 1)


def drawn(size: int, depth: int, pauses: Sequence[int], count: int) -> Iterator[Story]:
    """Yield `count` random stories of `depth` moves; all kinds of moves are equally likely."""
    for number in range(count):
        dice = random.Random(f"{size} {depth} {number}")
        story = Story(dict.fromkeys(range(1, size + 1), ()), size)
        for left in reversed(range(depth)):
            pause = dice.choice([1, LONG, dice.choice(pauses)]) if left else LONG
            by_kind: dict[object, list[Story]] = {}
            for moved in story.moves():
                if not (later := moved.after(pause)).is_split:
                    _, kind = max(past[-1] for past in later.past.values() if past)
                    by_kind.setdefault(kind, []).append(later)
            story = dice.choice(dice.choice([*by_kind.values()] or [[story.after(pause)]]))
        yield story


def broken(story: Story, scenario: Scenario, with_properties: bool = False) -> set[str]:
    """Return the promises and invariants that the store breaks in the scenario of `story`."""
    checker = check_with_invariants(scenario)
    found = checker.broken()
    last = [
        operation.outcome
        for key in checker.keys.values()
        for operation in key.operations.values()
        if operation.started == story.tick + FAULT_FREE_TICKS
    ]
    if story.is_answer_promised and (not last or "timeout" in last):
        found.add("answer")
    if with_properties and (violation := first_violation(scenario, scenario.seed)):
        found.add(f"the property {violation.property}")
    return found


def main(words: Sequence[str] | None = None) -> int:
    """Print the broken stories and the sums; return 1 if there are any."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--peers", type=int, nargs="+", default=[3, 4])
    parser.add_argument("--moves", type=int, default=2)
    parser.add_argument("--pauses", type=int, nargs="+", default=PAUSES)
    parser.add_argument("--rules", type=int, default=NEWEST_RULES)
    parser.add_argument("--every", type=int, default=1, help="play only every so many stories")
    parser.add_argument("--draw", type=int, help="draw this many stories for each number of peers")
    parser.add_argument("--properties", action="store_true", help="ask the search's judge, too")
    parser.add_argument("--show", type=int, help="print the scenario of this number")
    given = parser.parse_args(words)
    chosen_stories = enumerate(
        story
        for size in given.peers
        for story in (
            drawn(size, given.moves, given.pauses, given.draw)
            if given.draw
            else with_all_names(stories(size, given.moves, given.pauses))
        )
    )
    if given.show is not None:
        number, story = next(islice(chosen_stories, given.show, None))
        print(story.scenario(number, given.rules).text)
        return 0
    counts: Counter[str] = Counter()
    for number, story in islice(chosen_stories, 0, None, given.every):
        found = broken(story, story.scenario(number, given.rules), given.properties)
        counts.update(found, stories=1, promised=story.is_answer_promised, broken=int(bool(found)))
        if found:
            print(number, ", ".join(sorted(found)), story.absence, story.past, flush=True)
    print(", ".join(f"{count} {name}" for name, count in counts.items()))
    return int(counts["broken"] > 0)


if __name__ == "__main__":
    raise SystemExit(main())

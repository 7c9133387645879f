"""Every sentence of a story is checked against the events of its run.

`sentence` registers the check for each form of sentence.  A story must not have other ones.
"""

import re
from collections import defaultdict
from collections.abc import Callable
from itertools import islice
from pathlib import Path
from typing import Any

import pytest
from hypothesis import given, settings
from tests.history.runs import HEAD, events_of, run_of, scenarios
from tests.why.judge import Result, fits_one_copy

from ringscope.events import (
    AnyEvent,
    CopyDropped,
    CopyStored,
    FaultBegan,
    FaultEnded,
    FaultStruck,
    MembersJoined,
    MembersRemoved,
    MembersSuspected,
    MembersTrusted,
    MessagesSent,
    OperationEnded,
    OperationStarted,
    PeerFailed,
    PeerLeaving,
    PeerLeft,
    PeerStarted,
    TickEnded,
)
from ringscope.faults.fault import LastingFault
from ringscope.history.properties import judge_run
from ringscope.protocol.ring import Ring
from ringscope.simulation.rerun import Rerun
from ringscope.teaching.lessons.lesson_file import Lesson, LessonStep, read_lesson
from ringscope.teaching.lessons.resolve import resolve_lesson
from ringscope.teaching.story.build import build_story, story_to_toml


class GroupState:
    """Peers, member lists and copies after a tick, as plain sets."""

    def __init__(self, before: "GroupState | None" = None) -> None:
        self.up = set(before.up) if before else set()
        self.members = set(before.members) if before else set()
        self.leaving = set(before.leaving) if before else set()
        self.lists = {o: set(m) for o, m in before.lists.items()} if before else defaultdict(set)
        self.lists = defaultdict(set, self.lists)
        self.suspects = defaultdict(
            set, {o: set(m) for o, m in before.suspects.items()} if before else {}
        )
        self.copies: dict[str, dict[int, str]] = defaultdict(
            dict, {key: dict(held) for key, held in before.copies.items()} if before else {}
        )

    @property
    def live(self) -> set[int]:
        return self.members - self.leaving

    def down(self, peer: int) -> None:
        for some in (self.up, self.members, self.leaving):
            some.discard(peer)
        self.lists.pop(peer, None)
        self.suspects.pop(peer, None)
        for held in self.copies.values():
            held.pop(peer, None)

    def on_event(self, event: AnyEvent) -> None:
        match event:
            case PeerStarted(peer=peer, starts_group=alone):
                self.down(peer)
                self.up.add(peer)
                self.members |= {peer} if alone else set()
            case PeerFailed(peer=peer) | PeerLeft(peer=peer):
                self.down(peer)
            case PeerLeaving(peer=peer):
                self.leaving.add(peer)
            case MembersJoined(observers=observers, members=members):
                for observer, member in zip(observers, members, strict=True):
                    self.members.add(observer)
                    self.lists[observer] |= {member} - {observer}
            case MembersRemoved(observers=observers, members=members):
                for observer, member in zip(observers, members, strict=True):
                    self.lists[observer].discard(member)
                    self.suspects[observer].discard(member)
            case MembersSuspected(observers=observers, members=members):
                for observer, member in zip(observers, members, strict=True):
                    self.suspects[observer].add(member)
            case MembersTrusted(observers=observers, members=members):
                for observer, member in zip(observers, members, strict=True):
                    self.suspects[observer].discard(member)
            case CopyStored(peer=peer, key=key, value=value):
                self.copies[key].pop(peer, None)
                if value is not None:
                    self.copies[key][peer] = value
            case CopyDropped(peer=peer, key=key):
                self.copies[key].pop(peer, None)
            case _:
                pass


class Case:
    """A scene, with all events of the run and the state after each tick."""

    def __init__(self, rerun: Rerun) -> None:
        self.events = list(events_of(rerun))
        self.scenario = rerun.scenario
        self.states = [GroupState()]
        now = GroupState()
        for event in self.events:
            now.on_event(event)
            if isinstance(event, TickEnded):
                self.states.append(now)
                now = GroupState(now)
        self.started = {e.transaction: e for e in self.events if isinstance(e, OperationStarted)}
        self.ended = {e.transaction: e for e in self.events if isinstance(e, OperationEnded)}
        self.step: LessonStep

    @property
    def now(self) -> GroupState:
        return self.states[self.step.tick]

    @property
    def before(self) -> GroupState:
        return self.states[self.step.tick - 1]

    def shown(self, kind: str) -> list[str]:
        return [highlight.what for highlight in self.step.highlights if highlight.kind == kind]

    @property
    def key(self) -> str:
        return self.shown("key")[0]

    @property
    def split(self) -> FaultBegan:
        """The last partition before this scene."""
        begun = [e for e in self.events if isinstance(e, FaultBegan) and "|" in str(e.fault)]
        return [event for event in begun if event.tick < self.step.tick][-1]

    @property
    def sides(self) -> list[set[int]]:
        """The live members of each side when the network was split."""
        parts = str(self.split.fault).partition("PARTITION")[2].split("UNTIL")[0].split("|")
        return [side for part in parts if (side := peers_in(part) & {*self.split.live})]

    @property
    def operations(self) -> list[OperationStarted]:
        return [self.started[int(what)] for what in self.shown("operation")]

    def end(self, operation: OperationStarted) -> OperationEnded:
        """Return the end of an operation, which must come before the end of the scene."""
        ended = self.ended[operation.transaction]
        assert ended.tick < self.step.tick
        return ended

    def of(self, kind: type[Any], tick: int | None = None) -> list[Any]:
        """Return the events of a type in the last tick of the scene, or in `tick`."""
        tick = self.step.tick - 1 if tick is None else tick
        return [event for event in self.events if type(event) is kind and event.tick == tick]

    def last(self, kind: type[Any], peers: set[int]) -> int:
        """Return the tick in which the last event of a type happened to all `peers`."""
        [tick] = {
            max(
                e.tick
                for e in self.events
                if type(e) is kind and e.peer == peer and e.tick < self.step.tick
            )
            for peer in peers
        }
        return tick

    def heard(self, operation: OperationStarted) -> set[int]:
        """Return the peers whose replies have arrived at the coordinator."""
        return {
            source
            for event in self.events
            if isinstance(event, MessagesSent) and event.layer == "store"
            for kind, source, number, arrival in zip(
                event.kinds, event.sources, event.transactions, event.arrivals, strict=True
            )
            if kind == "reply" and number == operation.transaction and 0 < arrival < self.step.tick
        }


# --- sentences ------------------------------------------------------------------------------------

_WORDS = ["no", "one", "two", "three", "four", "five", "six", "seven", "eight", "nine", "ten"]
_MARKS = {"N": r"(\w+)", "WHO": r"([Pp]eers? [\d, and]*\d)", "K": r"`(k\d)`", "V": r"`(\w)`"}
SENTENCES: list[tuple[re.Pattern[str], Callable[..., object]]] = []
Check = Callable[..., object]


def number(text: str) -> int:
    return _WORDS.index(text.lower()) if text.lower() in _WORDS else int(text)


def peers_in(text: str) -> set[int]:
    """Return the peers in a text such as `peers 1 to 3 and 5`, or in a line of a scenario."""
    some = re.findall(r"(\d+)(?:(?: to |-)(\d+))?", text)
    return {peer for first, last in some for peer in range(int(first), int(last or first) + 1)}


def sentence(*sentences: str) -> Callable[[Check], Check]:
    """Register a check for sentences of these forms; it receives the values of `N`, `WHO`, …."""

    def register(check: Check) -> Check:
        for text in sentences:
            form = re.sub(r"\b(WHO|N|K|V)\b", lambda mark: _MARKS[mark[1]], text)
            SENTENCES.append((re.compile(form), check))
        return check

    return register


@sentence(
    r"A peer is a computer\.",
    r"Each peer has a list of the peers that are alive, and together they store data\.",
    r"Time passes in steps called ticks\.",
    r"A key's name decides its position on the ring\.",
    r"The other peers are not told about a crash\.",
    r"They need time to notice it\.",
    r"No peer can see a crash\.",
    r"Silence is the only sign of it\.",
    r"A peer that is silent for more than ten ticks is suspected\.",
    r"This is not a crash: all peers keep running, but no message gets from (?:one side to the "
    r"other|one part to another)\.",
    r"To the peers, a broken network looks just like a crash\.",
    r"This fault simulates .*",
    r"Something has gone wrong\.",
    r"The property says: .*",
    r"",
    r"To the other peers, silence looks just like a crash\.",
    r"Their heartbeats came too late, or not at all\.",
    r"A timeout does not mean that the request failed\.",
    r"The client cannot know whether it was carried out\.",
)
def explains(case: Case) -> bool:
    return True


@sentence(r"N peers have found each other\.")
def found_each_other(case: Case, n: str) -> bool:
    live = case.now.live
    return len(live) == number(n) and all(live - {o} <= case.now.lists[o] for o in live)


@sentence(r"N peers? (?:is|are) in the group\.", r"At the end, N peers? (?:is|are) in the group\.")
def in_the_group(case: Case, n: str) -> bool:
    return len(case.now.live) == number(n)


@sentence(r"At the end, N peers are in the group, and each peer lists all the others\.")
def all_agree(case: Case, n: str) -> bool:
    return found_each_other(case, n)


@sentence(r"(No|N) (?:copy is|copies are) missing\.")
def missing(case: Case, _: str, n: str | None = None) -> bool:
    ring = Ring(case.now.live, 3)
    wanted = min(3, len(case.now.live))
    lost = sum(max(0, wanted - len(held)) for held in case.now.copies.values() if held)
    return bool(ring.members) and (lost == 0 if n is None else lost <= number(n))


@sentence(r"N keys? (?:is|are) missing: no running peer has a copy any more\.")
def keys_lost(case: Case, n: str) -> bool:
    saved = {e.key for e in case.events if isinstance(e, CopyStored) and e.value is not None}
    return 0 < number(n) <= sum(not case.now.copies[key] for key in saved)


@sentence(r"WHO crash(?:es)?\.", r"WHO crash at the same moment\.")
def crashed(case: Case, some: str) -> bool:
    return {event.peer for event in case.of(PeerFailed)} == peers_in(some)


@sentence(r"N keys? (?:is|are) lost: no other peer had a copy\.")
def lost_with_them(case: Case, n: str) -> bool:
    held = [key for key, copies in case.before.copies.items() if copies]
    return number(n) == sum(not case.now.copies[key] for key in held)


@sentence(r"N cop(?:y|ies) of K (?:is|are) left\.")
def left(case: Case, n: str, key: str) -> bool:
    return len(case.now.copies[key]) == number(n) < len(case.before.copies[key])


@sentence(r"(?:It|They) held no copy of K\.")
def held_none(case: Case, key: str) -> bool:
    return not {event.peer for event in case.of(PeerFailed)} & case.before.copies[key].keys()


@sentence(
    r"N ticks? after the crash, (?:all|both) (?:N )?other peers suspect WHO\.",
    r"N ticks? after the crash, the only other peer()? suspects WHO\.",
)
def suspected(case: Case, after: str, others: str | None, some: str) -> bool:
    observers = case.now.members - peers_in(some)
    return (
        len(observers) == (number(others) if others else len(observers)) > 0
        and all(peers_in(some) <= case.now.suspects[observer] for observer in observers)
        and case.last(PeerFailed, peers_in(some)) == case.step.tick - 1 - number(after)
    )


@sentence(
    r"N ticks? after the crash, most other peers suspect WHO\.",
    r"N ticks? after the crash, N of N other peers suspect WHO\.",
)
def mostly_suspected(case: Case, after: str, *texts: str) -> bool:
    observers = case.now.members - peers_in(texts[-1])
    suspected_by = [sum(p in case.now.suspects[o] for o in observers) for p in peers_in(texts[-1])]
    exact = len(texts) < 3 or (suspected_by, len(observers)) == (
        [number(texts[0])],
        number(texts[1]),
    )
    since = case.last(PeerFailed, peers_in(texts[-1]))
    return (
        min(suspected_by) > len(observers) / 2
        and exact
        and since == case.step.tick - 1 - number(after)
    )


@sentence(
    r"(?:All|Both) (?:N )?other peers suspect WHO, although (?:it is|they are) alive\.",
    r"The only other peer()? suspects WHO, although (?:it is|they are) alive\.",
)
def suspected_alive(case: Case, others: str | None, some: str) -> bool:
    observers = case.now.members - peers_in(some)
    return (
        peers_in(some) <= case.now.members
        and len(observers) == (number(others) if others else len(observers)) > 0
        and all(peers_in(some) <= case.now.suspects[observer] for observer in observers)
    )


@sentence(r"N of N other peers? suspects? WHO, although it is alive\.")
def suspected_by_some(case: Case, n: str, of: str, some: str) -> bool:
    observers = case.now.members - peers_in(some)
    doubting = [o for o in observers if peers_in(some) <= case.now.suspects[o]]
    return peers_in(some) <= case.now.up and (len(doubting), len(observers)) == (
        number(n),
        number(of),
    )


@sentence(r"N live peers? (?:is|are) suspected\.", r"Again N live peers? (?:is|are) suspected\.")
def live_suspected(case: Case, n: str) -> bool:
    return len(set().union(*case.now.suspects.values()) & case.now.live) == number(n)


@sentence(r"N ticks? after the crash, no peer lists WHO any more\.")
def unlisted(case: Case, after: str, some: str) -> bool:
    since = case.last(PeerFailed, peers_in(some)) + 1 + number(after)
    lists = case.states[since].lists
    return since <= case.step.tick and not any(peers_in(some) & lists[o] for o in [*lists])


@sentence(
    r"Now no peer lists WHO any more\.",
    r"The group continues without (?:it|them), although (?:it is|they are) alive\.",
)
def unlisted_alive(case: Case, some: str = "") -> bool:
    gone = peers_in(some) or {int(peer) for peer in case.shown("peer")}
    return gone <= case.now.up and not any(
        gone & listed for o, listed in case.now.lists.items() if o not in gone
    )


@sentence(r"N ticks? later, no peer lists (?:it|them) any more\.")
def left_the_lists(case: Case, _: str) -> bool:
    gone = {int(peer) for peer in case.shown("peer")}
    return not any(gone & listed for listed in case.now.lists.values())


@sentence(r"The group continues without (?:it|them)\.")
def continues(case: Case) -> bool:
    return bool(case.now.live)


@sentence(r"So K now belongs to WHO\.")
def belongs(case: Case, key: str, some: str) -> bool:
    return set(Ring(case.now.live, 3).replicas(key)) == peers_in(some)


@sentence(r"WHO gets? a copy of K\.")
def got_copies(case: Case, some: str, key: str) -> bool:
    made = [e for e in case.events if isinstance(e, CopyStored) and e.key == key]
    return peers_in(some) <= {
        e.peer for e in made if e.cause == "stabilisation" and e.tick < case.step.tick
    }


@sentence(r"WHO drops? (?:its copy, which is|their copies, which are) no longer needed\.")
def dropped(case: Case, some: str) -> bool:
    gone = {e.peer for e in case.of(CopyDropped) if e.key == case.key}
    return gone == peers_in(some) and not gone & case.now.copies[case.key].keys()


@sentence(r"N peers? (?:has|have) a copy now\.")
def have_it(case: Case, n: str) -> bool:
    return len(case.now.copies[case.key]) == number(n)


@sentence(r"The peers did this without a request from a client\.")
def by_themselves(case: Case) -> bool:
    made = [e for e in case.events if isinstance(e, CopyStored) and e.key == case.key]
    return any(e.cause == "stabilisation" and e.tick < case.step.tick for e in made)


@sentence(r"WHO begins? to leave\.")
def leaves(case: Case, some: str) -> bool:
    return case.last(PeerLeaving, peers_in(some)) < case.step.tick


@sentence(
    r"WHO comes? back with an empty memory\.", r"WHO comes? back with the data that was on disk\."
)
def returned(case: Case, some: str) -> bool:
    return case.last(PeerStarted, peers_in(some)) < case.step.tick


@sentence(r"N cop(?:y|ies) of K (?:is|are) back\.")
def copies_back(case: Case, n: str, key: str) -> bool:
    back = {int(peer) for peer in case.shown("peer")}
    return len(back & case.now.copies[key].keys()) == number(n)


@sentence(r"The others had never removed (?:it|them) from their lists\.")
def never_unlisted(case: Case) -> bool:
    back = {int(peer) for peer in case.shown("peer")}
    since = max(e.tick for e in case.events if isinstance(e, PeerFailed) and e.peer in back)
    return all(
        back <= case.states[tick].lists[other]
        for tick in range(since + 1, case.last(PeerStarted, back) + 1)
        for other in case.states[tick].members - back
    )


@sentence(r"N ticks? later, all other peers list (?:it|them)\.")
def known_again(case: Case, after: str) -> bool:
    back = {int(peer) for peer in case.shown("peer")}
    others = case.now.members - back
    return all(back <= case.now.lists[other] for other in others)


@sentence(r"From now on, (.*)\.")
def fault_began(case: Case, what: str) -> bool:
    ticks = range(case.step.tick - 4, case.step.tick)  # the next scene may cut it short
    faults = [e.fault for tick in ticks for e in case.of(FaultBegan, tick)]
    return what in [f.format_sentence(f.says) for f in faults if isinstance(f, LastingFault)]


@sentence(r"Again, (.*)\.")
def fault_began_again(case: Case, what: str) -> bool:
    since = case.step.tick - 1
    faults = [e.fault for e in case.events if isinstance(e, FaultEnded) and e.tick <= since]
    before = [f.format_sentence(f.says) for f in faults if isinstance(f, LastingFault)]
    return what in before and fault_began(case, what)


@sentence(r"Until the end of the run, (.*)\.")
def fault_goes_on(case: Case, what: str) -> bool:
    began = [e.fault for e in case.events if isinstance(e, FaultBegan)]
    over = [e.fault for e in case.events if isinstance(e, FaultEnded)]
    texts = [
        [f.format_sentence(f.says) for f in some if isinstance(f, LastingFault)]
        for some in (began, over)
    ]
    return texts[0].count(what) > texts[1].count(what)


@sentence(
    r"The network splits: (.*) on one side, (.*) on the other\.",
    r"The network splits into three parts: .*",
)
def splits(case: Case, *sides: str) -> bool:
    return case.split.tick == case.step.tick - 1 and (
        not sides or [*map(peers_in, sides)] == case.sides
    )


def across(case: Case, lists: dict[int, set[int]]) -> list[bool]:
    """Return for each live peer and each one on another side whether the first lists the second."""
    live = case.now.live & {*case.split.live}  # `sides` does not know those that came later
    return [
        other in lists[peer] for side in case.sides for peer in side & live for other in live - side
    ]


@sentence(
    r"Each side suspects all peers on the other side\.",
    r"Each part suspects all peers in the other parts\.",
)
def suspect_each_other(case: Case) -> bool:
    return all(across(case, case.now.suspects))


@sentence(
    r"N ticks? after the split, neither side lists the other any more\.",
    r"N ticks? after the split, no part lists the others any more\.",
)
def apart(case: Case, after: str) -> bool:
    passed = case.step.tick - 1 - case.split.tick
    return not any(across(case, case.now.lists)) and passed == number(after)


@sentence(r"Now there are N separate rings, with no peer in common\.")
def rings(case: Case, n: str) -> bool:
    return len(case.sides) == number(n)


@sentence(r"Each (?:side|part) has N cop(?:y|ies) now\.")
def own_copies(case: Case, n: str) -> bool:
    held = case.now.copies[case.key].keys()
    return {len(held & side) for side in case.sides} == {number(n)}


@sentence(r"The network is connected again\.")
def whole_again(case: Case) -> bool:
    return not any("PARTITION" in str(event.fault) for event in case.of(FaultBegan))


@sentence(r"N ticks? later, all N peers list each other again\.")
def list_again(case: Case, _: str, n: str) -> bool:
    return found_each_other(case, n)


@sentence(r"But K has N values: (.*)\.")
def values(case: Case, key: str, n: str, some: str) -> bool:
    held = re.findall(r"`(\w)` on (peers? [\d, and]*\d|\w+ peers)", some)
    copies = case.now.copies[key]
    on = {
        value: {peer for peer, copy in copies.items() if copy == value} for value in copies.values()
    }
    return len(held) == len(on) == number(n) and all(
        peers_in(peers) == on[value]
        if peers_in(peers)
        else number(peers.split()[0]) == len(on[value])
        for value, peers in held
    )


@sentence(
    r"The newest value wins: V replaces (?:.* )?V\.",
    r"The winner is V, although V was written later\.",
)
def wins(case: Case, new: str, old: str) -> bool:
    written = {
        e.value: e.tick for e in case.started.values() if (e.key, e.kind) != (case.key, "read")
    }
    is_newest = written[new] >= written[old]
    texts = "newest" in case.step.text
    return set(case.now.copies[case.key].values()) == {new} != {old} and is_newest == texts


@sentence(r"The client that wrote V had been told that this value was saved\.")
def had_been_told(case: Case, value: str) -> bool:
    return any(
        e.key == case.key and e.outcome == "success" and case.started[e.transaction].value == value
        for e in case.ended.values()
    )


# --- what clients hear ----------------------------------------------------------------------------


@sentence(r"A client asks WHO (?:for|to change|to delete) K(?: to V)?\.")
def asks(case: Case, some: str, key: str, value: str | None = None) -> bool:
    [op] = case.operations
    texts = (op.key, value and op.value) == (key, value)
    return {op.coordinator} == peers_in(some) and texts and op.tick < case.step.tick


@sentence(r"A client asks WHO to save V under the key K\.")
def asks_to_save(case: Case, some: str, value: str, key: str) -> bool:
    return asks(case, some, key, value)


@sentence(r"A client changes K to V\.", r"A client deletes K()\.")
def wrote(case: Case, key: str, value: str) -> bool:
    [op] = case.operations
    return (op.key, op.value or "") == (key, value) and case.end(op).outcome == "success"


@sentence(r"A client saves V under the key K\.")
def saved(case: Case, value: str, key: str) -> bool:
    return wrote(case, key, value)


@sentence(r"WHO stores? a record that the key was deleted, so that no old copy comes back\.")
def remember(case: Case, some: str) -> bool:
    stored = [e for e in case.events if isinstance(e, CopyStored) and e.tick < case.step.tick]
    gone = {e.peer for e in stored if e.key == case.key and e.value is None}
    return peers_in(some) <= gone and not peers_in(some) & case.now.copies[case.key].keys()


@sentence(r"WHO now keeps? it\.")
def keep_it(case: Case, some: str) -> bool:
    [op] = case.operations
    return {p for p, v in case.now.copies[op.key].items() if v == op.value} == peers_in(some)


@sentence(r"The next N peers clockwise each keep a copy\.")
def clockwise(case: Case, n: str) -> bool:
    [op] = case.operations
    home = Ring(case.states[op.tick].live, 3).replicas(op.key)
    return set(home) == case.now.copies[op.key].keys() and len(home) == number(n)


@sentence(r"The next N peers clockwise should each keep a copy, but WHO (?:has|have) crashed\.")
def but_crashed(case: Case, n: str, some: str) -> bool:
    [op] = case.operations
    home = Ring(case.states[op.tick].live | peers_in(some), 3).replicas(op.key)
    down = {e.peer for e in case.events if isinstance(e, PeerFailed) and e.tick <= op.tick}
    return (
        len(home) == number(n)
        and {*home} - peers_in(some) == case.now.copies[op.key].keys()
        and peers_in(some) <= down - case.states[op.tick + 1].live
    )


@sentence(r"In the meantime (.*)\.")
def in_the_meantime(case: Case, texts: str) -> bool:
    kinds = {"crashed": PeerFailed, "left": PeerLeaving, "joined": PeerStarted, "come": PeerStarted}
    found = re.findall(r"(peers? [\d, and]*\d) (?:has|have) (\w+)(?: back)?(?: and (\w+))?", texts)
    return bool(found) and all(
        peers_in(some)
        <= {e.peer for e in case.events if type(e) is kinds[did] and e.tick < case.step.tick}
        for some, *verbs in found
        for did in verbs
        if did in kinds
    )


@sentence(r"A client asks for K\.")
def asks_for(case: Case, key: str) -> bool:
    return case.operations[0].key == key


@sentence(r"A client asks for K once more\.")
def once_more(case: Case, key: str) -> bool:
    [op] = case.operations
    before = [o for o in case.started.values() if o.key == key and o.tick < op.tick]
    return op.key == key and bool(before)


@sentence(
    r"It gets V\.",
    r"It gets V, although WHO (?:is|are) silent\.",
    r"It gets V, without waiting for WHO\.",
)
def gets(case: Case, value: str, some: str = "") -> bool:
    [op] = case.operations
    asked, end = case.step.asked[0], case.end(op)
    silent = {*asked.replicas} - {answer.peer for answer in asked.answers}
    return (end.outcome, end.value) == ("success", value) and (not some or peers_in(some) == silent)


@sentence(r"WHO has asked WHO(, and looked at its own copy)?\.")
def has_asked(case: Case, sender: str, some: str, own: str | None) -> bool:
    asked = peers_in(some) | (peers_in(sender) if own else set())
    return {case.operations[0].coordinator} == peers_in(sender) and {
        *case.step.asked[0].replicas
    } == asked


@sentence(r"WHO has looked at its own copy\.")
def has_looked(case: Case, peer: str) -> bool:
    return {*case.step.asked[0].replicas} == {case.operations[0].coordinator} == peers_in(peer)


@sentence(
    r"It needs N answer\.",
    r"It needs N equal answers, because a single answer could be out of date\.",
    r"WHO needs N (?:answer|confirmation)s?, because a single peer could (?:crash|be out of "
    r"date)\.",
    r"WHO needs N (?:answer|confirmation)\.",
    r"Each request needs N answers\.",
)
def needs(case: Case, *texts: str) -> bool:
    return case.operations[0].quorum == number(texts[-1])


@sentence(
    r"N peers? (?:has|have) answered, and N (?:is|are) needed\.",
    r"N of N peers have answered, and N are enough\.",
)
def have_answered(case: Case, n: str, *more: str) -> bool:
    [op] = case.operations
    heard = {answer.peer for answer in case.step.asked[0].answers}
    return len(heard) == number(n) >= number(more[-1]) == op.quorum and heard <= case.heard(op) | {
        op.coordinator
    }


@sentence(r"Only N of N peers? (?:answer|confirm)s?(?: it)?(?:, and N are needed)?\.")
def only(case: Case, n: str, of: str, quorum: str | None) -> bool:
    [op] = case.operations
    needed = quorum is None or number(quorum) == op.quorum
    return needed and number(n) < op.quorum and number(n) <= len(case.heard(op)) <= number(of)


@sentence(r"No peer answers(?:, and N are needed)?\.")
def no_answer(case: Case, quorum: str | None) -> bool:
    return not case.heard(case.operations[0])


@sentence(r"No peer confirms it(?:, and N are needed)?\.")
def no_confirmation(case: Case, quorum: str | None) -> bool:
    return not case.step.asked[0].answers or case.step.asked[0].answers[0].tick > case.step.tick


@sentence(r"The request is refused\.")
def no(case: Case) -> bool:
    return case.end(case.operations[0]).outcome == "failure"


@sentence(r"But WHO stops, so there will be no answer\.")
def lost(case: Case, some: str) -> bool:
    [op] = case.operations
    return {op.coordinator} == peers_in(some) and case.end(op).outcome == "lost"


@sentence(
    r"After N ticks?, (?:the operation times out: the client gets|the client still has) no "
    r"answer\.",
    r"Again there is no answer in time\.",
)
def timed_out(case: Case, after: str = "") -> bool:
    [op] = case.operations
    end = case.end(op)
    return end.outcome == "timeout" and (not after or end.tick - op.tick == number(after))


@sentence(r"But K was saved anyway: WHO (?:has|have) it\.")
def saved_yet(case: Case, key: str, some: str) -> bool:
    return case.now.copies[key].keys() >= peers_in(some)


# --- both sides of a split ------------------------------------------------------------------------


@sentence(r"Clients on (?:both|all N) sides (?:ask for|save|change|delete) K(?:, to [^.]*)?\.")
def all_sides(case: Case, _: str | None, key: str) -> bool:
    asked = [{op.coordinator} for op in case.operations if op.key == key]
    return len(asked) == len(case.sides) and all(map(set.__le__, asked, case.sides))


@sentence(r"(?:Both|All three) get V\.", r"One gets V, the other V\.", r"They get V, V and V\.")
def all_get(case: Case, *some: str) -> bool:
    return {case.end(op).value for op in case.operations} == set(some)


@sentence(
    r"Only (N) (?:gets? an answer|succeeds?)\.", r"(Neither|None) (?:gets? an answer|succeeds?)\.",
    r"(Both|All N) are told that it is (?:saved|done)\.",
)  # fmt: skip
def outcomes(case: Case, word: str, n: str | None = None) -> bool:
    good = sum(case.end(op).outcome == "success" for op in case.operations)
    every = len(case.operations)
    return good == {"Neither": 0, "None": 0, "Both": 2}.get(word, number(n) if n else every)


@sentence(
    r"Neither side can know what the other has done\.",
    r"No side can know what the others have done\.",
)
def cannot_know(case: Case) -> bool:
    return len({case.end(op).value for op in case.operations}) > 1


@sentence(r"(Peer.* have (?:no|one|two|three) cop.*(?:no|one|two|three))\.")
def copies_on_sides(case: Case, texts: str) -> bool:
    held = case.states[case.operations[0].tick].copies[case.operations[0].key].keys()
    counts = re.findall(r"\b(?:no|one|two|three)\b", texts)
    return [len(held & side) for side in case.sides] == [*map(number, counts)]


@sentence(r"Each request needs N answers?, and each side has N cop(?:y|ies)\.")
def enough_on_sides(case: Case, quorum: str, n: str) -> bool:
    held = case.states[case.operations[0].tick].copies[case.operations[0].key].keys()
    return needs(case, quorum) and {len(held & side) for side in case.sides} == {number(n)}


@sentence(r"N of N requests got no answer\.", r"The only request got no answer\.")
def unheard(case: Case, n: str = "one", of: str = "one") -> bool:
    bad = sum(end.outcome in ("timeout", "lost") for end in case.ended.values())
    return (bad, len(case.ended)) == (number(n), number(of))


@sentence(r"(?:Both|All N) requests got an answer\.")
def heard(case: Case, n: str | None) -> bool:
    return unheard(case, "no", n or "two") and not contradicted_keys(case)


@sentence(r"No live peer was ever removed from a list\.")
def never_removed(case: Case) -> bool:
    removed = [(e.tick, {*e.members}) for e in case.events if isinstance(e, MembersRemoved)]
    return not any(members & case.states[tick + 1].live for tick, members in removed)


@sentence(r"No peer is left in the group\.", r"At the end, no peer is left in the group\.")
def nobody_left(case: Case) -> bool:
    return not case.now.live


@sentence(r"Each value gets its time from a peer's clock, and the clock of peer N is .*")
def clock_is_wrong(case: Case, peer: str) -> bool:
    return any(f"SKEW {peer} " in str(e.fault) for e in case.events if isinstance(e, FaultBegan))


@sentence(
    r"The client is told that (the request succeeded|the key exists|the key does not exist)\."
)
def is_told(case: Case, what: str) -> bool:
    end = case.end(case.operations[0])
    refusal = "the key exists" if end.kind == "create" else "the key does not exist"
    return what == {"success": "the request succeeded", "failure": refusal}[end.outcome]


def contradicted_keys(case: Case) -> set[str]:
    results = defaultdict(list)
    for op in case.started.values():
        result = Result(op.transaction, op.kind, op.value, op.tick)
        if end := case.ended.get(op.transaction):
            result = result._replace(value=end.value, ended=end.tick, outcome=end.outcome)
        results[op.key].append(result)
    return {key for key, some in results.items() if not fits_one_copy(some)}


@sentence(r"That is wrong: (.*)\.")
def is_wrong(case: Case, why: str) -> bool:
    confirmed = {(e.value, str(e.tick)) for e in case.ended.values() if e.outcome == "success"}
    named = {*re.findall(r"`(\w)` (?:had been confirmed )?at tick (\d+)", why)}
    return case.step.wrong and case.key in contradicted_keys(case) and named <= confirmed


@sentence(r"N answers? (?:was|were) wrong\.")
def were_wrong(case: Case, n: str) -> bool:
    return 0 < len(contradicted_keys(case)) <= number(n)


@sentence(r"The property N is violated(?: for K)?\.")
def is_violated(case: Case, name: str, key: str | None) -> bool:
    return any(verdict.name == name and not verdict.kept for verdict in judge_run(case.scenario))


@sentence(r"(.*)")
def is_about_a_fault(case: Case, text: str) -> bool:
    """All other sentences are those of faults about their end, or say that one never struck."""
    if any(
        verdict.name == "faults" and text in verdict.text for verdict in judge_run(case.scenario)
    ):
        return not any(f"{e.fault} never" in text for e in case.events if type(e) is FaultStruck)
    over = [e for e in case.events if isinstance(e, FaultEnded)]
    faults = [e.fault for e in over if e.tick < case.step.tick]
    texts = [f.format_sentence(f.ended) for f in faults if isinstance(f, LastingFault)]
    return case.step.text.partition("\n")[0] in texts


# --- the tests ------------------------------------------------------------------------------------


def check(case: Case, sentence: str) -> None:
    found, test = next((m, test) for form, test in SENTENCES if (m := form.fullmatch(sentence)))
    assert test(case, *found.groups()), f"tick {case.step.tick}: {sentence}"


def test_a_story_can_be_edited_as_a_lesson(tmp_path: Path) -> None:
    text = "RULES: 7\nMAX_NNB: 6\nTICKS: 110\nSEED: 1\nAT 30 CREATE tea green VIA 1\n"
    *_, story = build_story(run_of(f"{text}AT 50 FAIL REPLICAS 2 tea\nAT 51 READ tea VIA 1\n"))
    file = tmp_path / "test.toml"
    file.write_text(story_to_toml(story).replace("crash at the same moment", "are gone"))
    lesson = resolve_lesson(read_lesson(file))
    assert [step.text.replace("are gone", "crash at the same moment") for step in lesson.steps] == [
        step.text for step in story.steps
    ]
    assert [step.asked for step in lesson.steps] == [step.asked for step in story.steps]
    assert [step.question for step in lesson.steps] == [step.question for step in story.steps]
    for edited, step in zip(lesson.steps, story.steps, strict=True):
        assert [*edited.suggest] == [*step.suggest]
        assert {*edited.values} >= {*step.values}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("lines", "tick", "actions"),
    [
        ("", 35, ("FAIL 8", "RESTART 8 KEEP")),
        ("AT 40 FAIL 2\nAT 50 FAIL 7\nAT 50 FAIL 8\n", 51, ("FAIL 4", "RESTART 4 KEEP")),
        ("AT 50 PARTITION 1-4 | 5-8\n", 51, ("HEAL",)),
    ],
)
def test_the_turning_point_suggests_an_action(lines: str, tick: int, actions: tuple[str]) -> None:
    text = "MAX_NNB: 8\nTICKS: 70\nAT 30 CREATE dinner pizza VIA 1\n"  # on peers 4, 7 and 8
    _, story = islice(build_story(run_of(f"{text}{lines}AT 52 READ dinner VIA 1\n")), 2)
    assert [(step.tick, step.suggest) for step in story.steps if step.suggest] == [(tick, actions)]


def test_an_interrupted_chapter_is_continued_later() -> None:
    text = "MAX_NNB: 6\nTICKS: 110\nSEED: 1\nAT 30 FAIL 5\nAT 32 CREATE tea green VIA 1\n"
    *_, story = build_story(run_of(text))
    chapters = [step.chapter for step in story.steps if step.chapter]
    assert chapters == ["The group", "Crash of 5", "A key", "Crash of 5, continued", "The end"]
    continued = next(step for step in story.steps if step.chapter == chapters[3])
    assert "after the crash, all five other peers suspect peer 5" in continued.text


def told(text: str) -> list[str]:
    *_, story = build_story(run_of(text))
    return [step.text.replace("\n\n", " ") for step in story.steps]


@pytest.mark.parametrize("last", ["30 FAIL", "35 FAIL", "35 LEAVE"])
def test_the_story_reports_an_empty_group_when_all_peers_are_gone(last: str) -> None:
    *_, gone, end = texts = told(f"MAX_NNB: 2\nTICKS: 60\nAT 30 FAIL 1\nAT {last} 2\n")
    assert gone.endswith("No peer is left in the group.")
    assert end == "At the end, no peer is left in the group."
    assert not any("no peer lists" in text for text in texts)


@pytest.mark.parametrize(
    ("line", "caption"),
    [
        ("AT 125 CREATE tea early VIA 1", "The newest value wins: `late` replaces `early`."),
        ("AT 50 SKEW 1 BY 3", "The newest value wins: `late` replaces `early`."),
        ("AT 50 SKEW 1 BY 50", "and the clock of peer 1 is 50 ticks ahead."),
        ("AT 50 SKEW 6 BY -50", "and the clock of peer 6 is 50 ticks behind."),
    ],
)
def test_the_story_gives_the_true_reason_for_the_winning_value_after_a_split(
    line: str, caption: str
) -> None:
    split = "MAX_NNB: 6\nTICKS: 200\nAT 20 CREATE tea old\nAT 30 PARTITION 1-3 | 4-6 UNTIL 140\n"
    writes = "AT 105 UPDATE tea early VIA 1\nAT 115 UPDATE tea late VIA 6\n"
    [winner] = [text for text in told(f"{split}{writes}{line}\n") if " win" in text]
    assert caption in winner


#: Together they have each form of sentence that 200 random scenarios had.
VARIED = [
    (
        "ALL_TO_ALL",
        "17 CHURN EVERY 20 UNTIL 38; 42 CREATE k1 v; 55 HEAL; 63 PARTITION RING UNTIL 79",
    ),
    (
        "ALL_TO_ALL",
        "17 UPDATE k2 w; 19 CHURN EVERY 20 UNTIL 22; 34 PARTITION 1-3 | 4-6 UNTIL 51; "
        "62 RESTART 4 KEEP; 66 PARTITION 1-3 | 4-6 UNTIL 97",
    ),
    (
        "GOSSIP",
        "27 DELAY 12 FROM 4 TO OTHERS UNTIL 42; 47 DELAY 12 FROM 6 TO OTHERS UNTIL 71; "
        "47 DELAY 12 FROM 6 TO OTHERS UNTIL 71; 53 READ k3; 68 DUPLICATE 0.5 UNTIL 88",
    ),
    ("ALL_TO_ALL", "15 FLAP 1 DOWN 12 UP 8 UNTIL 36"),
    (
        "ALL_TO_ALL",
        "15 DELETE k1; 18 PAUSE 3 UNTIL 53; 24 DUPLICATE 0.5 UNTIL 58; "
        "35 CUT BETWEEN 1 AND 2 UNTIL 74; 35 CUT BETWEEN 1 AND 2 UNTIL 74; 69 DROP 0.4 UNTIL 95",
    ),
    (
        "ALL_TO_ALL",
        "15 DELETE k1; 16 FAIL RANDOM; 18 PAUSE 3 UNTIL 53; 24 DUPLICATE 0.5 UNTIL 58; "
        "35 CUT BETWEEN 1 AND 2 UNTIL 74; 58 PARTITION RING UNTIL 67; 69 DROP 0.4 UNTIL 95",
    ),
    ("GOSSIP", "17 LEAVE 1"),
    ("GOSSIP", "15 SLOW 5 EVERY 4 UNTIL 39; 58 SLOW 5 EVERY 4 UNTIL 82"),
    ("ALL_TO_ALL", "43 CREATE k6 v; 43 DELAY 1-6 UNTIL 82; 46 DELAY 1-6 UNTIL 55"),
    ("GOSSIP", "24 CLOG FROM 5 TO OTHERS UNTIL 58; 31 FLAP 4 DOWN 12 UP 8 UNTIL 60; 60 HEAL"),
    (
        "ALL_TO_ALL",
        "15 DELAY 12 FROM 4 TO OTHERS UNTIL 55; 15 UPDATE k5 w; 26 FAIL RANDOM; "
        "26 FAIL RANDOM; 44 SLOW 1 EVERY 4 UNTIL 76; 45 FAIL 6",
    ),
]


@pytest.mark.slow
@pytest.mark.parametrize(("protocol", "lines"), VARIED, ids=range(len(VARIED)))
def test_rare_story_sentences_agree_with_the_events(protocol: str, lines: str) -> None:
    timeline = "".join(f"AT {line}\n" for line in ("12 CREATE k1 v", *lines.split("; ")))
    check_story(f"{HEAD}MEMBERSHIP: {protocol}\n{timeline}")


@pytest.mark.slow
@settings(max_examples=40)
@given(text=scenarios)
def test_every_story_sentence_agrees_with_the_events(text: str) -> None:
    check_story(text)


def check_story(text: str) -> None:
    rerun = run_of(text)
    story: Lesson
    *_, story = islice(build_story(rerun), 2)  # reasons, which come third, are tested with `why`
    ticks = [step.tick for step in story.steps]
    assert ticks == sorted(ticks)
    case = Case(rerun)
    for case.step in story.steps:
        for sentence in re.split(r"(?<=[.]) (?=[A-Z\d])|\n\n", case.step.text):
            check(case, sentence)


def test_a_paused_peer_crashes_in_the_same_scene_as_other_peers() -> None:
    texts = told("MAX_NNB: 6\nTICKS: 60\nAT 49 PAUSE 4\nAT 54 FAIL 4\nAT 54 FAIL 2\n")
    assert any(text.startswith("Peers 2 and 4 crash at the same moment.") for text in texts)


def test_the_story_claims_no_mutual_suspicion_if_a_peer_restarted_during_the_split() -> None:
    lines = "AT 10 FAIL 6\nAT 45 PARTITION 1-3 | 4-6\nAT 46 RESTART 6\n"
    assert not any("suspects all" in text for text in told(f"MAX_NNB: 6\nTICKS: 80\n{lines}"))


def test_a_replaced_partition_is_not_reported_as_healed() -> None:
    lines = "AT 45 PARTITION 1-2 | 3-6\nAT 45 PARTITION HALVES\n"
    assert not any("connected again" in text for text in told(f"MAX_NNB: 6\nTICKS: 80\n{lines}"))

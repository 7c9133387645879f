"""The forms of sentence that a story may have, each with a check against the events of its run.

`sentence` registers the check for each form of sentence.  A story must not have other ones.
"""

import re
from collections import defaultdict
from collections.abc import Callable

from tests.analysis.stories.story_case import Case, peers_in
from tests.analysis.why.answer_checker import Result, fits_one_copy

from ringscope.checking.properties import judge_run
from ringscope.events import (
    CopyDropped,
    CopyStored,
    FaultBegan,
    FaultEnded,
    FaultStruck,
    MembersRemoved,
    PeerFailed,
    PeerLeaving,
    PeerStarted,
)
from ringscope.peers.ring import Ring
from ringscope.simulation.faults.fault import LastingFault

_WORDS = ["no", "one", "two", "three", "four", "five", "six", "seven", "eight", "nine", "ten"]
_MARKS = {"N": r"(\w+)", "WHO": r"([Pp]eers? [\d, and]*\d)", "K": r"`(k\d)`", "V": r"`(\w)`"}
SENTENCES: list[tuple[re.Pattern[str], Callable[..., object]]] = []
Check = Callable[..., object]


def number(text: str) -> int:
    return _WORDS.index(text.lower()) if text.lower() in _WORDS else int(text)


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
    return len(asked) == len(case.sides) and all(map(set.__le__, asked, case.sides, strict=False))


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


def check(case: Case, sentence: str) -> None:
    found, test = next((m, test) for form, test in SENTENCES if (m := form.fullmatch(sentence)))
    assert test(case, *found.groups()), f"tick {case.step.tick}: {sentence}"

"""Narrate how peers react to a crash or fault: they suspect and remove a peer, and copy keys."""

from collections.abc import Iterator, Sequence
from itertools import pairwise

from ringscope.analysis.stories.facts import GroupChange, ListingCounts
from ringscope.analysis.stories.scene import (
    AFTERMATH_TICKS,
    MAJOR,
    Scene,
    StoryContext,
    highlight_peers,
)
from ringscope.support.phrasing import (
    capitalize,
    count,
    join_words,
    name_peers,
    name_peers_again,
    number_word,
    peer_list,
    pronoun,
    quote_names,
    verb,
)

#: The maximum number of peers that a chapter title lists.
_MAX_IN_TITLE = 3


class Reactions:
    """Builds the captioned steps in which peers suspect or remove a peer, or copy a key."""

    def __init__(self, story: StoryContext) -> None:
        self._story = story
        self._run = story.run

    # --- when ------------------------------------------------------------------------------------

    def detection_times(self, change: GroupChange) -> tuple[int | None, int | None]:
        """Return when all others suspect `change.peers`, and when all have removed them.

        `change` is a crash, leave or fault. A time is None if that point is never reached. If a
        crashed peer is never suspected by all at once, the time of the largest majority is used.
        """
        suspected = removed = mostly_suspected = None
        largest_share = 0.5  # Only a majority counts.
        until = self.end_of(change)
        for time in self.count_times(change):
            now = self.counts(change, time)
            other_members = set(self._run.members(time)) - set(change.peers)
            if time > until or removed or not other_members:
                break
            if all(counts.listed == 0 for counts in now):
                removed = time
            elif suspected is None and all(c.suspected == c.listed == c.others for c in now):
                suspected = time
            share = min(counts.suspected / max(1, counts.others) for counts in now)
            if change.what == "crashed" and share > largest_share:
                largest_share = share
                mostly_suspected = time
        return suspected or mostly_suspected, removed

    def end_of(self, change: GroupChange) -> int:
        """Return the tick in which the situation that `change` began is over.

        That is the tick of the next change to the same peers or fault, or else the end of the run.
        """
        ends = []
        for later in self._run.changes:
            if later.tick <= change.tick:
                continue
            has_same_peer = not set(later.peers).isdisjoint(change.peers)
            has_same_fault = change.fault and later.fault == change.fault
            if has_same_peer or has_same_fault:
                ends.append(later.tick)
        return min(ends, default=self._run.tick)

    def count_times(self, change: GroupChange) -> list[int]:
        """Return the times after `change` at which the result of `counts` changes, in order."""
        histories = (self._run.listing_counts(peer, change.tick + 1) for peer in change.peers)
        return sorted({counts.snapshot for history in histories for counts in history})

    def counts(self, change: GroupChange, time: int) -> list[ListingCounts]:
        """For each peer in `change.peers`, count the members that list or suspect it at `time`."""
        found = []
        for peer in change.peers:
            known = [
                counts
                for counts in self._run.listing_counts(peer, change.tick + 1)
                if counts.snapshot <= time
            ]
            found.append(known[-1] if known else ListingCounts(time, 1, 0, 1))
        return found

    # --- scenes ----------------------------------------------------------------------------------

    def suspected(self, change: GroupChange, time: int) -> Scene:
        """Return a captioned step that shows the group suspecting `change.peers` at `time`."""
        suspect = _describe_suspecting(self.counts(change, time))
        peers = name_peers_again(change.peers)
        if change.fault:
            title = f"{capitalize(suspect)} {peers}, although {_alive(change.peers)}."
            note = "To the other peers, silence looks just like a crash."
        else:
            title = f"{ticks_after(change.tick + 1, time)} after the crash, {suspect} {peers}."
            note = "No peer can see a crash. Silence is the only sign of it."
        first = next(
            counts.snapshot
            for counts in self._run.listing_counts(change.peers[0], change.tick + 1)
            if counts.suspected
        )
        shown = highlight_peers(change.peers)
        note += self.explain_suspicion()
        return Scene(first - 1, time, title, note, MAJOR, "", shown, part_of=chapter_title(change))

    def explain_suspicion(self) -> str:
        """Return a sentence, with a leading space, that explains the suspicion timeout `T_FAIL`.

        Returns "" if the story has already explained the timeout, or if it is unknown.
        """
        t_fail = self._story.t_fail
        if not t_fail or not self._story.is_new("t_fail"):
            return ""
        return f" A peer that is silent for more than {count(t_fail, 'tick')} is suspected."

    def removed(self, change: GroupChange, time: int) -> Scene:
        """Return a captioned step that shows the group removing `change.peers` by `time`."""
        peers = name_peers_again(change.peers)
        key = self._story.key
        replicas = self._run.replica_set(key, time)
        note = f"The group continues without {pronoun(change.peers)}"
        shown = change.peers
        if change.fault:
            title = f"Now no peer lists {peers} any more."
            note = f"{note}, although {_alive(change.peers)}."
        else:
            since = ticks_after(change.tick + 1, time)
            title = f"{since} after the crash, no peer lists {peers} any more."
            note = f"{note}."
            is_on_ring = self._run.has_ring and self._story.values(time)
            if is_on_ring and replicas != self._run.replica_set(key, change.tick):
                note = f"So {quote_names(key)} now belongs to {peer_list(sorted(replicas))}."
                shown = (*replicas, *shown)
        highlights = self._story.highlights(shown)
        return Scene(
            time - 3, time, title, note, MAJOR, "", highlights, part_of=chapter_title(change)
        )

    def copied(self, since: int, until: int) -> Iterator[Scene]:
        """Yield a scene if stabilisation made new copies of the key that the story follows.

        Only the times after `since`, up to and including `until`, are considered. Each copy is
        reported only once per story.
        """
        made = self._take_new_copies(since, until)
        if not made:
            return
        last, dropped = self._find_dropped_copies(max(made.values()))
        note = ""
        if dropped:
            drop = verb(len(dropped), "drops its copy, which is", "drop their copies, which are")
            note = f"{capitalize(name_peers(list(dropped)))} {drop} no longer needed. "
        holders = capitalize(count(len(self._story.values(last)), "peer has", "peers have"))
        note += f"{holders} a copy now. The peers did this without a request from a client."
        peers = list(made)
        key = quote_names(self._story.key)
        get = verb(len(peers), "gets", "get")
        title = f"{capitalize(name_peers(peers))} {get} a copy of {key}."
        highlights = self._story.highlights(peers)
        yield Scene(min(made.values()) - 2, last, title, note, highlights=highlights)

    def _take_new_copies(self, since: int, until: int) -> dict[int, int]:
        """Return when stabilisation gave each peer a copy, and mark these copies as mentioned."""
        made: dict[int, int] = {}
        for (_, before), (time, copies) in pairwise(self._story.key_history):
            if not since < time <= until:
                continue
            for peer in copies.keys() - before.keys():
                copy = copies[peer]
                is_repair = copy.cause == "stabilisation" and copy.value is not None
                if is_repair and self._story.is_new(f"copy {peer} {time}"):
                    made[peer] = time
        return made

    def _find_dropped_copies(self, since: int) -> tuple[int, set[int]]:
        """Return the first time soon after `since` at which copies are dropped, and by which peers.

        Only peers that are still members are returned. If nothing is dropped, the time is `since`.
        """
        for (_, before), (time, copies) in pairwise(self._story.key_history):
            gone = before.keys() - copies.keys() - self._crashed_in(time - 1)
            if gone and since < time <= since + AFTERMATH_TICKS // 2:
                return time, gone & set(self._run.members(time))
        return since, set()

    def _crashed_in(self, tick: int) -> set[int]:
        crashes = (c.peers for c in self._run.changes if (c.tick, c.what) == (tick, "crashed"))
        return {peer for peers in crashes for peer in peers}


def ticks_after(since: int, time: int) -> str:
    """Return the duration from `since` to `time` as a capitalised phrase, such as `Three ticks`."""
    return capitalize(count(time - since, "tick"))


def chapter_title(change: GroupChange) -> str:
    """Return a heading such as "Crash of 2 and 5" for the captions about a crash or fault."""
    if change.fault:
        return f"{change.fault.name} {change.fault.label}".strip()
    return f"Crash of {short_list(change.peers)}"


def short_list(peers: Sequence[int]) -> str:
    """Return the peers for a title, as in "2 and 5", or only their count if there are many."""
    return join_words(peers) if len(peers) <= _MAX_IN_TITLE else count(len(peers), "peer")


def _alive(peers: Sequence[int]) -> str:
    return verb(len(peers), "it is alive", "they are alive")


def _describe_suspecting(counts: Sequence[ListingCounts]) -> str:
    """Return a phrase such as `all five other peers suspect`, given the counts of each suspect."""
    first = counts[0]
    others = first.others
    if any(entry.suspected < others for entry in counts):
        if len(counts) > 1:
            return "most other peers suspect"
        return f"{number_word(first.suspected)} of {number_word(others)} other peers suspect"
    if others == 1:
        return "the only other peer suspects"
    if others == 2:
        return "both other peers suspect"
    return f"all {number_word(others)} other peers suspect"

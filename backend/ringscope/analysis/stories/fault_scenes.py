"""Build the scenes of faults and partitions, and of the false suspicions that they cause."""

import re
from collections.abc import Iterator, Sequence

from ringscope.analysis.stories.facts import (
    CrossSplitCounts,
    GroupChange,
    ListingCounts,
    StoredCopy,
    StoryFacts,
)
from ringscope.analysis.stories.reactions import Reactions, chapter_title, ticks_after
from ringscope.analysis.stories.scene import (
    AFTERMATH_TICKS,
    MAJOR,
    MINOR,
    NORMAL,
    Scene,
    StoryContext,
)
from ringscope.checking.history.operations import OperationView
from ringscope.peers.store.messages import is_repair_version
from ringscope.simulation.faults.fault import LastingFault, NetworkFault
from ringscope.simulation.faults.network import Split
from ringscope.simulation.faults.peers import Skew
from ringscope.support.phrasing import (
    NAMED,
    capitalize,
    count,
    join_words,
    name_peers,
    name_span,
    number_word,
    quote_names,
    verb,
)


class FaultScenes:
    """Builds the captioned steps (scenes) that narrate the start and the end of a fault."""

    def __init__(self, story: StoryContext) -> None:
        self._story = story
        self._run = story.run
        self._reactions = Reactions(story)

    def began(self, change: GroupChange) -> Iterator[Scene]:
        """Yield the scenes that show the start of a fault and the peers' reactions to it."""
        fault = change.fault
        tick = change.tick
        assert fault is not None
        if change.sides:
            yield from self._partition_scenes(change)
            return
        # Some faults' docstrings have a sentence "It simulates ...", which names a real cause.
        purpose = re.search(r"\sIt\s+simulates\s([^.;]*)", fault.__doc__ or "")
        note = ""
        if purpose and not vars(fault).get("links") and self._story.is_new(fault.name):
            note = f"This fault simulates {' '.join(purpose[1].split())}."
        effect = fault.format_sentence(fault.says)
        active = [other.format_sentence(other.says) for other in active_faults(self._run, tick)]
        is_new = self._story.is_new(f"fault {effect}") or active.count(effect) > 1
        title = f"{'From now on' if is_new else 'Again'}, {effect}."
        highlights = tuple(("peer", peer) for peer in fault.peers)
        yield Scene(tick, tick + 4, title, note, MAJOR, chapter_title(change), highlights)
        yield from self._suspicions(change)

    def _suspicions(self, change: GroupChange) -> Iterator[Scene]:
        """Yield captions on the live peers that get suspected after `change` starts a fault."""
        assert change.fault is not None
        live = set(self._run.members(change.tick + 1))
        live_targets = [peer for peer in change.fault.peers if peer in live]
        # Maps the times of the suspicion and of the removal (0 for never) to the peers.
        found: dict[tuple[int, int], list[int]] = {}
        for peer in live_targets[:NAMED]:
            suspected, removed = self._reactions.detection_times(change._replace(peers=(peer,)))
            if suspected:
                found.setdefault((suspected, removed or 0), []).append(peer)
        if found:
            (suspected, removed), peers = min(found.items())
            victims = change._replace(peers=tuple(peers))
            yield self._reactions.suspected(victims, suspected)
            if removed:
                yield self._reactions.removed(victims, removed)
                yield from self._reactions.copied(change.tick, removed + AFTERMATH_TICKS)
        elif change.fault.peers:
            yield from self._suspected_by_some(change)
        elif isinstance(change.fault, NetworkFault):
            yield from self.false_suspicions(change.tick, self._next_fault_tick(change))

    def false_suspicions(self, since: int, until: int) -> Iterator[Scene]:
        """Yield a scene for the moment at which the number of wrongly suspected peers peaks.

        Only the times after `since`, up to and including `until`, are considered. Yields nothing if
        no live peer is suspected then.
        """
        during = [entry for entry in self._run.false_suspicions if since < entry[0] <= until]
        time, number = max(during, key=lambda entry: entry[1], default=(0, 0))
        if not number:
            return
        peers = count(number, "live peer is", "live peers are")
        note = "Their heartbeats came too late, or not at all."
        if self._run.keeps_lists:
            note = (
                "A peer cannot tell whether a message is late or lost, or whether its sender has "
                "crashed."
            )
        note += self._reactions.explain_suspicion()
        is_new = self._story.is_new("unfounded")
        subject = capitalize(peers) if is_new else f"Again {peers}"
        title = f"{subject} suspected."
        yield Scene(time - 4, time, title, note, NORMAL, "", (("view", "members"),))

    def _suspected_by_some(self, change: GroupChange) -> Iterator[Scene]:
        """Yield a caption such as "Two of nine others suspect peer 3, although it is alive."

        It shows the peak of suspicion against a peer that is the target of `change.fault`.
        """
        suspicions = list(self._listings_of_targets(change))
        if not suspicions:
            return
        # We show the earliest moment with the most suspicions.
        peer, peak = max(suspicions, key=_rank_suspicion)
        if peak.suspected:
            number = capitalize(number_word(peak.suspected))
            subject = f"{number} of {count(peak.others, 'other peer')}"
            suspect = verb(peak.suspected, "suspects", "suspect")
            title = f"{subject} {suspect} peer {peer}, although it is alive."
            note = "To the other peers, silence looks just like a crash."
            time = peak.snapshot
            yield Scene(time - 3, time, title, note, NORMAL, "", (("peer", peer),))

    def _listings_of_targets(self, change: GroupChange) -> Iterator[tuple[int, ListingCounts]]:
        """Yield how the others list each live target of `change.fault`, until the next change."""
        assert change.fault is not None
        live = self._run.members(change.tick + 1)
        for peer in change.fault.peers[:NAMED]:
            if peer not in live:
                continue
            end = self._reactions.end_of(change._replace(peers=(peer,)))
            until = min(self._next_fault_tick(change), end)
            for counts in self._run.listing_counts(peer, change.tick + 1):
                if counts.snapshot <= until:
                    yield peer, counts

    def _next_fault_tick(self, change: GroupChange) -> int:
        """Return the next tick in which any fault begins or ends, or else the end of the run."""
        others = (c.tick for c in self._run.changes if c.tick > change.tick and c.fault)
        return min(others, default=self._run.tick)

    # --- partitions ------------------------------------------------------------------------------

    def _partition_scenes(self, change: GroupChange) -> Iterator[Scene]:
        sides = change.sides
        tick = change.tick
        yield _split_scene(change)
        until = self._next_fault_tick(change)
        across = [counts for counts in self._run.across if tick < counts.snapshot <= until]
        if suspected := self._find_mutual_suspicion(sides, across):
            if len(sides) == 2:
                title = "Each side suspects all peers on the other side."
            else:
                title = "Each part suspects all peers in the other parts."
            note = "To the peers, a broken network looks just like a crash."
            yield Scene(suspected - 3, suspected, title, note, MAJOR)

        removed = next((counts.snapshot for counts in across if counts.listed == 0), None)
        if removed is None:
            return
        lists = "neither side lists the other" if len(sides) == 2 else "no part lists the others"
        title = f"{ticks_after(tick + 1, removed)} after the split, {lists} any more."
        rings = "rings" if self._run.has_ring else "groups"
        note = f"Now there are {number_word(len(sides))} separate {rings}, with no peer in common."
        yield Scene(removed - 3, removed, title, note, MAJOR, "", self._story.highlights())
        for scene in self._reactions.copied(tick, min(until, removed + AFTERMATH_TICKS)):
            yield self._with_copies_per_side(scene, sides)

    def _find_mutual_suspicion(
        self, sides: Sequence[Sequence[int]], across: Sequence[CrossSplitCounts]
    ) -> int | None:
        """Return the first time in `across` at which each side suspects all others, or None."""
        peers = {peer for side in sides for peer in side}
        pairs = sum(len(side) * (len(peers) - len(side)) for side in sides)
        for counts in across:
            if counts.listed == counts.suspected == pairs:
                # A peer that started after the split is unknown to the other side, so it is not
                # suspected.
                has_no_newcomer = peers.issuperset(self._run.members(counts.snapshot))
                return counts.snapshot if has_no_newcomer else None
        return None

    def _with_copies_per_side(self, scene: Scene, sides: Sequence[Sequence[int]]) -> Scene:
        """Return a `scene` about new copies, with a new title if all sides have equally many."""
        holders = self._story.values(scene.tick).keys()
        numbers = {len(holders & set(side)) for side in sides}
        if len(numbers) > 1:
            return scene
        side = "side" if len(sides) == 2 else "part"
        return scene._replace(
            title=f"Each {side} has {count(numbers.pop(), 'copy', 'copies')} now.",
            note=f"{scene.title} The peers did this without a request from a client.",
        )

    def ended(self, change: GroupChange) -> Iterator[Scene]:
        """Yield the scenes that show the end of a fault, unless a similar fault is still active."""
        fault = change.fault
        tick = change.tick
        assert fault is not None
        others = active_faults(self._run, tick)
        if isinstance(fault, Split) and any(isinstance(other, Split) for other in others):
            return  # Another partition has replaced this one.
        if not fault.peers and any(type(other) is type(fault) for other in others):
            return  # Another fault of the same kind is still active.
        complete = self._find_complete_soon_after(change)
        note = ""
        if complete:
            peers = count(len(self._run.members(complete)), "peer")
            note = f"{ticks_after(tick, complete)} later, all {peers} list each other again."
        if change.sides:
            yield from self._merge_scenes(tick, complete, note)
        else:
            title = fault.format_sentence(fault.ended)
            yield Scene(tick, complete or tick + 1, title, note, NORMAL if complete else MINOR)

    def _find_complete_soon_after(self, change: GroupChange) -> int | None:
        """Return when all peers list each other again if that is soon after `change`, or None."""
        latest = min(self._next_fault_tick(change), change.tick + 2 * AFTERMATH_TICKS)
        for time, is_complete in self._run.complete_since:
            if is_complete and change.tick < time <= latest:
                return time
        return None

    def _merge_scenes(self, tick: int, complete: int | None, note: str) -> Iterator[Scene]:
        """Yield captioned steps that narrate the end of a network partition in `tick`.

        `complete` is the time at which all peers list each other again. It is None if that does not
        happen soon. `note` is the default second sentence of the first caption.
        """
        story = self._story
        key = quote_names(self._story.key)
        settled = self._settled_since(tick)
        time = min(complete or tick + 1, settled - 1 if settled else self._run.tick)
        copies = story.values(time)
        values = sorted(set(copies.values()))
        if len(values) > 1:
            clauses = []
            for value in values:
                holders = [peer for peer, held in copies.items() if held == value]
                clauses.append(f"{quote_names(value)} on {name_peers(holders)}")
            note = f"But {key} has {number_word(len(values))} values: {', and '.join(clauses)}."
        elif time != complete:
            note = ""
        # Start after the scenes of operations that began during the partition and have ended.
        ends = [(o.ended or 0) + 1 for o in story.operations if o.started < tick]
        since = max([tick, *(end for end in ends if end < time)])
        title = "The network is connected again."
        yield Scene(since, time, title, note, MAJOR, "Together again", story.highlights())
        if len(values) > 1 and settled:
            yield from self._winner_scenes(time, settled)

    def _winner_scenes(self, before: int, time: int) -> Iterator[Scene]:
        """Yield a caption that says which of a key's conflicting values won after a partition.

        The copies of the narrated key still differ at time `before`, and agree at `time`.
        """
        story = self._story
        winner = max(story.stored(time).values(), key=lambda copy: copy.version)
        if winner.value is None:
            return  # The key is being deleted.
        if not self._run.offered.has_versions:  # A user's node may not pick the newest version.
            [value] = set(story.values(time).values())
            title = f"All copies of {quote_names(story.key)} are {quote_names(value)} now."
            yield Scene(time - 2, time, title, "", MAJOR, "", story.highlights())
            return
        copies = sorted(story.stored(before).values(), key=lambda copy: copy.version)
        losers = [copy for copy in copies if copy.value not in (None, winner.value)]
        writers = list(map(self._writer, losers))
        last = max(writers, key=lambda writer: writer.started)
        won = quote_names(winner.value)
        lost = quote_names(*dict.fromkeys(copy.value for copy in losers))
        title = f"The newest value wins: {won} replaces {lost}."
        note = ""
        if losers[-1].version > winner.version:
            title = f"Only {won} is left: all copies of {quote_names(losers[-1].value)} are gone."
        elif last.started > self._writer(winner).started:
            title = f"The winner is {won}, although {quote_names(last.value)} was written later."
            note = self._explain_version(winner, last)
        elif saved := [writer.value for writer in writers if writer.outcome == "success"]:
            client = f"The client that wrote {quote_names(saved[-1])}"
            note = f"{client} had been told that this value was saved."
        yield Scene(time - 2, time, title, note, MAJOR, "", story.highlights())

    def _writer(self, copy: StoredCopy) -> OperationView:
        """Return the client operation that originally wrote the value in `copy`."""
        versions = [
            stored.version
            for _, copies in self._story.key_history
            for stored in copies.values()
            if stored.cause == "write"
            and stored.value == copy.value
            and stored.version <= copy.version
        ]
        _, transaction, _ = max(versions, default=copy.version)
        return self._run.operation(transaction)

    def _explain_version(self, winner: StoredCopy, loser: OperationView) -> str:
        """Return a sentence on why `winner` has a higher version than the later write `loser`."""
        if is_repair_version(winner.version):
            return "Since then, a repair has given the winning value a new version."
        _, transaction, _ = winner.version
        source = self._run.operation(transaction)
        if source.started >= loser.started:
            return (
                f"Since then, peer {source.coordinator} has repaired the copies of the winning "
                "value, with a new version."
            )
        ahead = [skew for skew in self._skews_of_coordinator(source) if skew.by > 0]
        behind = [skew for skew in self._skews_of_coordinator(loser) if skew.by < 0]
        clocks = ahead + behind
        if sum(abs(clock.by) for clock in clocks) > loser.started - source.started:
            wrong = join_words(clock.format_sentence(clock.says) for clock in clocks)
            return f"Each value gets its time from a peer's clock, and {wrong}."
        return (
            "The winning value has a higher version, because the store had to raise that version "
            "above the version of another write."
        )

    def _skews_of_coordinator(self, operation: OperationView) -> list[Skew]:
        return [
            fault
            for fault in active_faults(self._run, operation.started)
            if isinstance(fault, Skew) and fault.peer == operation.coordinator
        ]

    def _settled_since(self, tick: int) -> int | None:
        """Return the first time after `tick` at which the copies of the story's key become equal.

        Returns None if that never happens.
        """
        for time, _ in self._story.key_history:
            if time > tick and len(set(self._story.values(time).values())) == 1:
                return time
        return None


def _split_scene(change: GroupChange) -> Scene:
    """Return the scene in which a partition begins."""
    sides = change.sides
    if len(sides) == 2:
        title = (
            f"The network splits: {name_span(sides[0])} on one side, {name_span(sides[1])} on "
            "the other."
        )
        link = "one side to the other"
    else:
        parts = join_words([name_span(side) for side in sides])
        title = f"The network splits into {number_word(len(sides))} parts"
        title += f": {parts}." if len(sides) <= NAMED else "."
        link = "one part to another"
    note = f"This is not a crash: all peers keep running, but no message gets from {link}."
    return Scene(change.tick, change.tick + 1, title, note, MAJOR, "The network splits")


def _rank_suspicion(listing: tuple[int, ListingCounts]) -> tuple[int, ...]:
    peer, counts = listing
    return counts.suspected, -counts.snapshot, peer, counts.others


def active_faults(run: StoryFacts, tick: int) -> list[LastingFault]:
    """Return the faults that are active at the end of `tick`."""
    return [
        incident.fault for incident in run.incidents.faults_during(tick, tick) if incident.fault
    ]

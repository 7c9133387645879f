"""Write the captions that narrate how peers crash, leave, join or return."""

from collections.abc import Iterator

from ringscope.analysis.stories.facts import GroupChange
from ringscope.analysis.stories.node_scenes import describe_states, with_error
from ringscope.analysis.stories.reactions import Reactions, chapter_title, short_list, ticks_after
from ringscope.analysis.stories.scene import (
    AFTERMATH_TICKS,
    MAJOR,
    MINOR,
    NORMAL,
    OMITTED,
    Scene,
    StoryContext,
    highlight_peers,
)
from ringscope.support.phrasing import (
    capitalize,
    count,
    name_peers,
    name_peers_again,
    pronoun,
    quote_names,
    verb,
)

_NOBODY = "No peer is left in the group."


class PeerScenes:
    """Builds the scenes of peers that crash, leave, join or return."""

    def __init__(self, story: StoryContext) -> None:
        self._story = story
        self._run = story.run
        self._reactions = Reactions(story)
        self._main_crash = self._choose_main_crash()

    def _choose_main_crash(self) -> GroupChange | None:
        """Choose the one crash to narrate in full detail. Return None if no peer crashes.

        A *holder* is a peer with a copy of the narrated key. In order of preference:

        1. The last crash of a holder before an operation on that key ends without an answer.
        2. The first crash of a holder.
        3. The first crash of any peer.
        """
        story = self._story
        crashes = [change for change in self._run.changes if change.what == "crashed"]
        of_holders = [
            crash for crash in crashes if set(crash.peers) & story.values(crash.tick).keys()
        ]
        for operation in story.operations:
            if operation.key == story.key and operation.outcome in ("timeout", "lost"):
                before = [crash for crash in of_holders if crash.tick <= (operation.ended or 0)]
                if before:
                    return before[-1]
        if of_holders:
            return of_holders[0]
        return crashes[0] if crashes else None

    def crashed(self, change: GroupChange) -> Iterator[Scene]:
        """Yield captioned steps that narrate the crash `change` and the others' reactions."""
        story = self._story
        peers = change.peers
        tick = change.tick
        is_main = change == self._main_crash
        loses_copy = self._loses_copy(change)
        if is_main or self._ends_group(change):
            weight = MAJOR
        elif loses_copy and story.is_new("crash"):
            weight = NORMAL
        else:
            weight = MINOR
        crash = verb(len(peers), "crashes", "crash at the same moment")
        title = f"{capitalize(name_peers(peers))} {crash}."
        states = describe_states(self._run, peers, tick, "had")
        note = " ".join([*states, self._describe_crash(change)])
        highlights = story.highlights(peers) if story.values(tick) else highlight_peers(peers)
        chapter = chapter_title(change)
        crash_scene = Scene(tick, tick + 1, title, note, weight, chapter, highlights, change=change)
        yield with_error(story, crash_scene, change)

        suspected, removed = self._reactions.detection_times(change)
        if is_main and suspected:
            yield self._reactions.suspected(change, suspected)
        # A removal at once means that no peer had listed the crashed peer yet.
        if is_main and removed and removed > tick + 1:
            yield self._reactions.removed(change, removed)
        yield from self._relisted(change)
        if removed and (is_main or loses_copy):
            yield from self._copied_after_crash(change, removed, NORMAL if is_main else weight)

    def _loses_copy(self, crash: GroupChange) -> bool:
        """Return whether a peer has lost its copy of the narrated key in `crash`."""
        before = self._story.values(crash.tick)
        after = self._story.values(crash.tick + 1)
        return any(peer in before and peer not in after for peer in crash.peers)

    def _describe_crash(self, crash: GroupChange) -> str:
        """Return sentences on the most important consequence of `crash`."""
        if self._ends_group(crash):
            return _NOBODY
        lost_keys = self._run.lost_keys_at(crash.tick + 1) - self._run.lost_keys_at(crash.tick)
        if lost_keys and not self._loses_copy(crash):
            keys_are = capitalize(count(lost_keys, "key is", "keys are"))
            return f"{keys_are} lost: no other peer had a copy."
        note = self._describe_copies_left(crash)
        for peer in crash.peers:
            incident = self._run.incidents.last(peer, crash.tick, "crashed")
            if incident and incident.within:
                clause = incident.within.clause
                note = f"Peer {incident.peer} stops in the middle of a step, {clause}. {note}"
        return note

    def _describe_copies_left(self, crash: GroupChange) -> str:
        """Return sentences on what `crash` means for the narrated key, and for the other peers."""
        key = quote_names(self._story.key)
        before = self._story.values(crash.tick)
        after = self._story.values(crash.tick + 1)
        if before and before.keys().isdisjoint(crash.peers):
            return f"{verb(len(crash.peers), 'It', 'They')} held no copy of {key}."
        note = "The other peers are not told about a crash."
        if self._run.has_lists:
            note += " They need time to notice it."
        if self._loses_copy(crash) and len(after) < len(before):
            copies = capitalize(count(len(after), "copy", "copies"))
            return f"{copies} of {key} {verb(len(after), 'is', 'are')} left. {note}"
        return note

    def _copied_after_crash(self, crash: GroupChange, removed: int, weight: int) -> Iterator[Scene]:
        """Yield the scenes of new copies after `crash`, whose peers are unlisted from `removed`."""
        since = ticks_after(crash.tick + 1, removed)
        peers = name_peers_again(crash.peers)
        unlisted = f"{since} after the crash, no peer lists {peers} any more."
        for scene in self._reactions.copied(crash.tick + 1, removed + AFTERMATH_TICKS):
            # Only the main crash has a scene of its own for the removal.
            is_explained = crash == self._main_crash or scene.tick < removed
            note = scene.note if is_explained else f"{unlisted} {scene.note}"
            yield scene._replace(note=note, weight=weight)

    def _relisted(self, change: GroupChange) -> Iterator[Scene]:
        """Yield a caption if a peer that crashed in `change` is listed again, once per run."""
        ticks = range(change.tick, self._reactions.end_of(change))
        found = [
            relisting
            for relisting in self._run.relistings
            if relisting.member in change.peers and relisting.tick in ticks
        ]
        if not found or not self._story.is_new("relisted"):
            return
        tick, observer, member, removed = found[0]
        title = f"Peer {observer} adds peer {member} again, although peer {member} is down."
        note = f"Peer {observer} had removed peer {member} at tick {removed}."
        if later := [relisting.tick for relisting in found[1:] if relisting.member == member]:
            times = count(len(later), "more time")
            note += (
                f" After this, peer {member} is added to a member list {times}. The last time is "
                f"at tick {later[-1]}."
            )
        shown = highlight_peers((observer, member))
        chapter = chapter_title(change)
        yield Scene(
            removed, tick + 1, title, note, MAJOR, "", shown, part_of=chapter, is_wrong=True
        )

    def left(self, change: GroupChange) -> Iterator[Scene]:
        """Yield the scenes of peers that leave, and of any copies that are made as a result."""
        _, removed = self._reactions.detection_times(change)
        peers = change.peers
        tick = change.tick
        leave = verb(len(peers), "begins to leave", "begin to leave")
        title = f"{capitalize(name_peers(peers))} {leave}."
        note = ""
        if removed:
            note = f"{ticks_after(tick, removed)} later, no peer lists {pronoun(peers)} any more."
        was_holder = bool(set(peers) & self._story.values(tick).keys())
        weight = NORMAL if was_holder or self._story.is_new("left") else OMITTED
        if self._ends_group(change):
            note = _NOBODY
            weight = MAJOR
        chapter = f"Departure of {short_list(peers)}"
        highlights = self._story.highlights(peers)
        end = removed or tick + 1
        yield Scene(tick, end, title, note, weight, chapter, highlights, change=change)
        yield from self._reactions.copied(tick, (removed or tick) + AFTERMATH_TICKS)

    def joined(self, change: GroupChange) -> Iterator[Scene]:
        """Yield the scenes of peers that join or restart, and of any copies made as a result."""
        story = self._story
        peers = change.peers
        tick = change.tick
        next_change = min(
            (later.tick for later in self._run.changes if later.tick > tick), default=self._run.tick
        )
        known = self._known_since(change)
        if known and known > next_change:
            known = None
        note = self._describe_listing(change, known) if known else ""
        restored = set(peers) & story.values(tick + 1).keys() if change.with_disk else ()
        if restored:
            copies = capitalize(count(len(restored), "copy", "copies"))
            are = verb(len(restored), "is", "are")
            note = f"{copies} of {quote_names(story.key)} {are} back. {note}".strip()
        # A copy that a user's node restores from disk in this tick did not come from another peer.
        since = tick + 1 if restored and not self._run.offered.has_versions else tick
        copied = list(self._reactions.copied(since, min(next_change, tick + AFTERMATH_TICKS)))
        weight = NORMAL if story.is_new(change.what) or copied or restored else OMITTED
        chapter = f"{'Return' if change.what == 'returned' else 'Join'} of {short_list(peers)}"
        title = _describe_arrival(change)
        highlights = story.highlights(peers)
        end = known or tick + 1
        yield Scene(tick, end, title, note, weight, chapter, highlights, change=change)
        yield from copied

    def _describe_listing(self, change: GroupChange, known: int) -> str:
        """Return a sentence that says that all others list `change.peers` at time `known`."""
        them = pronoun(change.peers)
        if all(self._was_always_listed(peer, change.tick) for peer in change.peers):
            return f"The others had never removed {them} from their lists."
        return f"{ticks_after(change.tick, known)} later, all other peers list {them}."

    def _ends_group(self, change: GroupChange) -> bool:
        return not self._run.members(change.tick + 1)

    def _known_since(self, change: GroupChange) -> int | None:
        """Return the first time at which all other members list the new peers, or None."""
        for time in self._reactions.count_times(change):
            if all(c.listed == c.others > 0 for c in self._reactions.counts(change, time)):
                return time
        return None

    def _was_always_listed(self, peer: int, time: int) -> bool:
        """Return whether all other members kept listing `peer` from its last crash until `time`."""
        crashes = [
            change.tick
            for change in self._run.changes
            if change.what == "crashed" and peer in change.peers and change.tick < time
        ]
        since = max(crashes, default=time)
        known = [
            counts
            for counts in self._run.listing_counts(peer, since + 1)
            if counts.snapshot <= time
        ]
        # At least one member must have stayed up. A member that was down has removed nobody, but
        # has not listed the peer either.
        stops = (stop for stop in self._run.changes if stop.what in ("crashed", "left"))
        stopped = {other for stop in stops if since <= stop.tick <= time for other in stop.peers}
        stayed = set(self._run.members(since)) - stopped
        return (
            since < time
            and bool(stayed)
            and all(counts.listed == counts.others for counts in known)
        )


def _describe_arrival(change: GroupChange) -> str:
    peers = change.peers
    if change.what == "returned":
        memory = "the data that was on disk" if change.with_disk else "an empty memory"
        does = f"{verb(len(peers), 'comes', 'come')} back with {memory}"
    else:
        does = verb(len(peers), "is new and joins", "are new and join")
    return f"{capitalize(name_peers(peers))} {does}."

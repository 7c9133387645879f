"""Scenes of a story, and what all of them share: the run, the key that they follow, and the topics.

Times are numbers of ticks that are over, as in snapshots: what happens in tick t is visible from
time t + 1 on.
"""

from bisect import bisect_right
from collections import Counter, defaultdict
from collections.abc import Mapping, Sequence
from typing import NamedTuple

from ringscope.actions.operations import OPERATIONS
from ringscope.history.operations import OperationView
from ringscope.phrasing import NAMED
from ringscope.teaching.story.facts import GroupChange, StoredCopy, StoryFacts

#: More operations than these that start in one tick are a crowd, of which one is followed.
_CROWD = 8
#: Copies that are made within this number of ticks after a change are its consequence.
AFTERMATH_TICKS = 20

#: What the page highlights, such as `("peer", 3)`.
Highlights = tuple[tuple[str, object], ...]


class Scene(NamedTuple):
    """A turning point of a run, which is played from time `since` to `tick`.

    title, note: the caption.
    weight: 3 for the main events, 2 for what concerns the story's key, 1 for all else, 0 for scenes
    that are left out.
    chapter: title of the chapter that begins with it; part_of: of the one to which it belongs.
    operations: those that it is about; reveals_outcome: whether the caption has that of the first.
    change: what happened to peers; a later scene mentions it if this one is left out.
    is_wrong: whether it shows a wrong answer or a mistake.
    violates: the name of the property whose violation it shows.
    suggest, values: see `LessonStep`.
    is_said: whether its title is a sentence of a node.
    states: the new values of its peers that it shows, such as `role = leader`.
    """

    since: int
    tick: int
    title: str
    note: str = ""
    weight: int = 2
    chapter: str = ""
    highlights: Highlights = ()
    operations: tuple[OperationView, ...] = ()
    reveals_outcome: bool = False
    change: GroupChange | None = None
    part_of: str = ""
    is_wrong: bool = False
    suggest: tuple[str, ...] = ()
    values: tuple[tuple[int, str], ...] = ()
    violates: str = ""
    is_said: bool = False
    states: tuple[str, ...] = ()

    @property
    def order(self) -> tuple[int, int]:
        """The sort key: its end or, if it opens a chapter, its beginning.

        A scene that ends at a time comes before one that begins there, and what a peer says
        before the answer that follows from it.
        """
        if self.is_said:
            return self.tick, -1
        if self.operations:
            return self.tick, 0
        return (self.since, 2) if self.chapter else (self.tick, 1)


class StoryContext:
    """What the scenes of one story share.

    run: facts of the finished run.
    key: the one that the story follows, "" without operations.
    key_history: times from which on the key had other copies, and these by peer.
    crowds: by tick in which many operations started, these.
    t_fail: ticks of silence after which a peer is suspected; 0: unknown.
    wrong: by transaction, a sentence about what is wrong with its answer.
    """

    def __init__(self, run: StoryFacts, t_fail: int, wrong: Mapping[int, str]) -> None:
        self.wrong = wrong
        self.run = run
        self.t_fail = t_fail
        self.operations = run.operations
        starts: dict[int, list[OperationView]] = defaultdict(list)
        for operation in self.operations:
            starts[operation.started].append(operation)
        self.crowds = {tick: some for tick, some in sorted(starts.items()) if len(some) > _CROWD}
        self.key = self._choose_key()
        self.key_history = run.copies_over_time(self.key)
        self._topics: set[str] = set()

    def _choose_key(self) -> str:
        """Return the key of the first wrong answer, else the key with most operations.

        Those without an answer count four times.  If there are only crowds: a key with a timeout,
        else one with a crashed replica, else one that was changed.
        """
        if self.wrong:
            return next(one.key for one in self.operations if one.transaction in self.wrong)
        score: Counter[str] = Counter()
        for operation in self.operations:
            if operation.started not in self.crowds:
                score[operation.key] += 4 if operation.outcome in ("timeout", "lost") else 1
        if score:
            return score.most_common(1)[0][0]
        crashed = {peer for change in self.run.changes for peer in change.peers}
        candidates = [
            *(one for one in self.operations if one.outcome == "timeout" and one.answers),
            *(one for one in self.operations if one.outcome == "timeout"),
            *(one for one in self.operations if crashed & {*one.replicas}),
            *(one for one in self.operations if _changes_old_key(one)),
            *self.operations,
        ]
        return candidates[0].key if candidates else ""

    def is_followed(self, operation: OperationView) -> bool:
        """Return whether an operation can have a scene; in a crowd only writes of the key do."""
        return operation.started not in self.crowds or (
            operation.key == self.key and operation.writes
        )

    def stored(self, time: int) -> Mapping[int, StoredCopy]:
        """Return the copies of the key by peer, tombstones included."""
        index = bisect_right(self.key_history, time, key=lambda change: change[0]) - 1
        return self.key_history[index][1]

    def values(self, time: int) -> dict[int, str]:
        """Return the value of the key by peer that holds a copy."""
        copies = self.stored(time).items()
        return {peer: copy.value for peer, copy in copies if copy.value is not None}

    def highlights(self, peers: Sequence[int] = ()) -> Highlights:
        """Return the highlights of the key, if there is one, and of the first peers."""
        key = [("key", self.key)] if self.key else []
        return (*key, *highlight_peers(peers))

    def is_new(self, topic: str) -> bool:
        """Return whether the story comes to `topic` for the first time."""
        is_new = topic not in self._topics
        self._topics.add(topic)
        return is_new


def highlight_peers(peers: Sequence[int]) -> Highlights:
    """Return the highlights of the first `NAMED` peers."""
    return tuple(("peer", peer) for peer in peers[:NAMED])


def _changes_old_key(operation: OperationView) -> bool:
    kind = OPERATIONS[operation.kind]
    return kind.writes and kind.needs_key

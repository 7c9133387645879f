"""Define a story's `Scene`, and the `StoryContext` that all scene builders share.

A *time* is a number of completed ticks. So an event in tick t is visible from time t + 1 on.
"""

from bisect import bisect_right
from collections import Counter, defaultdict
from collections.abc import Mapping, Sequence
from typing import NamedTuple

from ringscope.actions.operations import OPERATIONS
from ringscope.analysis.stories.facts import GroupChange, StoredCopy, StoryFacts
from ringscope.checking.history.operations import OperationView
from ringscope.support.phrasing import NAMED

#: If more than this many operations start in one tick, they form a *crowd*. The story follows only
#: one key in a crowd.
_CROWD_THRESHOLD = 8
#: Copies that are made within this many ticks after a change count as its consequence.
AFTERMATH_TICKS = 20
#: The weights of scenes. An `OMITTED` scene is never shown, and a `MAJOR` one always is. `NORMAL`
#: is mainly for scenes about the story's key, and `MINOR` is for all others.
OMITTED = 0
MINOR = 1
NORMAL = 2
MAJOR = 3

#: The things that the page highlights in a scene, such as `("peer", 3)`.
type Highlights = tuple[tuple[str, object], ...]


class Scene(NamedTuple):
    """One captioned part of a story, which shows the run from time `since` to time `tick`.

    Attributes:
        title: The headline of the caption.
        note: The rest of the caption.
        weight: The importance, from `OMITTED` to `MAJOR`. A long story drops low weights first.
        chapter: The title of the chapter that begins with this scene, or "".
        operations: The client operations that the scene is about.
        reveals_outcome: Whether the caption gives the outcome of the first operation.
        change: The crash, leave or join that the scene shows. If the scene is dropped, a later
            scene mentions this change.
        part_of: The title of the chapter that the scene belongs to, or "".
        is_wrong: Whether the scene shows a wrong answer or a mistake.
        suggest: Actions, such as `HEAL`, that the viewer can try from here.
        values: The copies of the highlighted key, as (peer, value) pairs.
        violates: The name of the property whose violation the scene shows, or "".
        is_narration: Whether the title is a sentence that a node reported with `Node.say`.
        states: The new attribute values that the scene shows, such as `role = leader`.
    """

    since: int
    tick: int
    title: str
    note: str = ""
    weight: int = NORMAL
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
    is_narration: bool = False
    states: tuple[str, ...] = ()

    @property
    def order(self) -> tuple[int, int]:
        """The key by which the scenes of a story are sorted: (time, rank among equal times).

        The time is `tick`, or `since` if the scene has a `chapter` heading and no operations. At
        equal times, nodes' own sentences come first, then operations, and new headings last.
        """
        if self.is_narration:
            return self.tick, -1
        if self.operations:
            return self.tick, 0
        return (self.since, 2) if self.chapter else (self.tick, 1)


class StoryContext:
    """The data needed to narrate one run in captions.

    Attributes:
        run: The facts of the finished run.
        key: The one key of the store that the captions focus on, or "" if there are no operations.
        key_history: (time, copies by peer) for each change of that key's copies.
        crowds: The operations of each tick in which many operations started.
        t_fail: The ticks of silence after which a peer is suspected, or 0 if unknown.
        wrong: Maps the transaction number of each wrong answer to a description of the mistake.
    """

    def __init__(self, run: StoryFacts, t_fail: int, wrong: Mapping[int, str]) -> None:
        self.wrong = wrong
        self.run = run
        self.t_fail = t_fail
        self.operations = run.operations
        starts: dict[int, list[OperationView]] = defaultdict(list)
        for operation in self.operations:
            starts[operation.started].append(operation)
        self.crowds = {
            tick: batch for tick, batch in sorted(starts.items()) if len(batch) > _CROWD_THRESHOLD
        }
        self.key = self._choose_key()
        self.key_history = run.copies_over_time(self.key)
        self._topics: set[str] = set()

    def _choose_key(self) -> str:
        """Choose the most interesting key, which the story then follows. The first match wins:

        1. The key of the first wrong answer.
        2. The key with the most operations, not counting large batches that start in one tick. An
           unanswered operation counts four times.
        3. A key with a timeout, with a replica that stopped or started, or with an update or
           delete.
        4. The first key.
        """
        if self.wrong:
            return next(
                operation.key
                for operation in self.operations
                if operation.transaction in self.wrong
            )
        score: Counter[str] = Counter()
        for operation in self.operations:
            if operation.started not in self.crowds:
                score[operation.key] += 4 if operation.outcome in ("timeout", "lost") else 1
        if score:
            [(key, _)] = score.most_common(1)
            return key
        crashed = {peer for change in self.run.changes for peer in change.peers}
        candidates = [
            *(op for op in self.operations if op.outcome == "timeout" and op.answers),
            *(op for op in self.operations if op.outcome == "timeout"),
            *(op for op in self.operations if crashed & set(op.replicas)),
            *(op for op in self.operations if _changes_old_key(op)),
            *self.operations,
        ]
        return candidates[0].key if candidates else ""

    def is_followed(self, operation: OperationView) -> bool:
        """Return whether the operation may get its own caption.

        If more than eight operations start in one tick, only the writes of `self.key` among them
        may.
        """
        if operation.started not in self.crowds:
            return True
        return operation.key == self.key and operation.writes

    def stored(self, time: int) -> Mapping[int, StoredCopy]:
        """Return each peer's copy of the story's key at `time`, including tombstones."""
        index = bisect_right(self.key_history, time, key=lambda change: change[0]) - 1
        return self.key_history[index][1]

    def values(self, time: int) -> dict[int, str]:
        """Return each peer's value of the story's key at `time`, leaving out tombstones."""
        copies = self.stored(time).items()
        return {peer: copy.value for peer, copy in copies if copy.value is not None}

    def highlights(self, peers: Sequence[int] = ()) -> Highlights:
        """Return what the page should point out: the stored key `self.key`, and some `peers`."""
        key = [("key", self.key)] if self.key else []
        return (*key, *highlight_peers(peers))

    def is_new(self, topic: str) -> bool:
        """Return whether this is the story's first mention of `topic`, and mark it as mentioned."""
        is_new = topic not in self._topics
        self._topics.add(topic)
        return is_new


def outcome_scene(
    operation: OperationView, title: str, note: str, weight: int, highlights: Highlights
) -> Scene:
    """Return a scene that shows a finished operation from its start, and reveals its outcome."""
    start = operation.started + 1
    end = (operation.ended or 0) + 1
    return Scene(
        start, end, title, note, weight, "", highlights, (operation,), reveals_outcome=True
    )


def highlight_peers(peers: Sequence[int]) -> Highlights:
    """Return items such as `("peer", 3)` that make the page point out the first few `peers`."""
    return tuple(("peer", peer) for peer in peers[:NAMED])


def _changes_old_key(operation: OperationView) -> bool:
    kind = OPERATIONS[operation.kind]
    return kind.writes and kind.needs_key

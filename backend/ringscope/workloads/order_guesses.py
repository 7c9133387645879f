"""Guess which write comes next in a linearizable order, from the values that answers show.

If a read returns `[3, 1]`, then `append 3` probably came before `append 1`. The guesses only decide
what `order_search` tries first. A wrong guess costs steps, but never causes a wrong verdict.
"""

import json
from bisect import bisect_left
from collections.abc import Iterator, Sequence
from math import inf
from typing import Any, NamedTuple

from ringscope.workloads.model_states import IMPOSSIBLE, Effect
from ringscope.workloads.workload import Operation

#: The maximum length of a chain of writes, such as `write 1`, `cas 1 2`, `cas 2 3`, to follow.
_MAX_CHAIN = 8


class Hint(NamedTuple):
    """Clues about when a write took effect, taken from later replies that contain its value.

    The written value is taken to be the write's last argument.

    Attributes:
        shown: A sort key for the first reply with the value: its tick, its operation number, and
            the value's position in it. It is `(inf,)` if there is no such reply yet.
        ahead: A threshold. A write `other` probably came earlier if `other.hint.shown < ahead`.
        not_before: The earliest tick in which the write probably took effect.
        wanted_until: The start tick of the latest operation whose reply contained the value.
    """

    shown: tuple[float, ...] = (inf,)
    ahead: tuple[float, ...] = (inf,)
    not_before: int = 0
    wanted_until: int = -1


class Entry:
    """An operation, with the data that the search for a sequential order needs about it.

    Attributes:
        ended: The tick of its answer, or infinity if it has none.
        effect: The state transitions of the model that are consistent with its answer.
        is_read: Whether it changes nothing. This is also true of a refused write.
        is_required: Whether the order must contain it. If False, it may be left out.
        sources: The writes whose values it has returned or compared against.
    """

    hint = Hint()
    sources: Sequence["Entry"] = ()
    is_required = True

    def __init__(self, operation: Operation, effect: Effect, is_read: bool) -> None:
        self.operation = operation
        self.effect = effect
        self.is_read = is_read
        self.started = operation.started
        self.ended: float = inf


class Guesses:
    """Collects hints from the answers about one object, to guess the order of its writes."""

    def __init__(self) -> None:
        self._writers: dict[Any, Entry] = {}  # the latest write of each value
        self._unseen_texts: dict[str, None] = {}
        self._overwrites: dict[tuple[str, str], bool] = {}  # by the kinds of two writes
        # Pairs of a tick and the latest start of the writes that had been shown by then.
        self._latest_shown: list[tuple[float, int]] = [(-inf, 0)]

    def add_write(self, entry: Entry) -> None:
        """Remember a write's value, so that we can recognise it in later replies to clients."""
        if arguments := entry.operation.arguments:
            entry.sources = [self._writers[v] for v in arguments[:-1] if v in self._writers]
            self._writers[arguments[-1]] = entry
            if isinstance(arguments[-1], str):
                self._unseen_texts[arguments[-1]] = None

    def add_answer(self, entry: Entry, text: str) -> dict[Entry, Hint]:
        """Use the JSON reply `text` to the operation `entry` as a clue to the order of writes.

        This updates `Entry.hint` of the writes whose values it contains. Returns their previous
        hints, so that the caller can undo the update.
        """
        if text != "null":
            values = [int(text)] if text.isdigit() else self._values_in(json.loads(text))
            shown = [self._writers[v] for v in values if v in self._writers]
            entry.sources = [write for write in shown if write is not entry] or entry.sources
        earlier: dict[Entry, Hint] = {}
        last_before_start = bisect_left(self._latest_shown, (entry.started,)) - 1
        _, not_before = self._latest_shown[last_before_start]
        for index, write in enumerate(entry.sources):
            not_before = max(not_before, write.started)
            for depth in range(_MAX_CHAIN):
                hint = earlier[write] = earlier.get(write, write.hint)
                if hint.shown[0] == inf:
                    position = entry.ended, entry.operation.number, index, -depth
                    # Concurrent operations that remove values, such as `pop`, may be swapped.
                    ahead = position if entry.is_read or index else (entry.started,)
                    earliest = not_before if depth == 0 else 0
                    write.hint = Hint(position, ahead, earliest, entry.started)
                    self._unseen_texts.pop(write.operation.arguments[-1], None)  # type: ignore[arg-type]
                elif hint.wanted_until < entry.started:
                    write.hint = Hint(hint.shown, hint.ahead, hint.not_before, entry.started)
                # A write such as `cas 1 2` has one source, which the reply reveals as well.
                if len(write.sources) != 1 or len(write.operation.arguments) < 2:
                    break
                write = write.sources[0]
        _, latest = self._latest_shown[-1]
        if not_before > latest:
            self._latest_shown.append((entry.ended, not_before))
        return earlier

    def rank(self, writes: list[Entry], due: Entry, state: int) -> Iterator[Entry]:
        """Yield all `writes`, beginning with the one that most likely takes effect next.

        `state` is the number of the object's current state. `due` is the next operation whose reply
        must be explained, so writes that lead to that reply are preferred. `writes` is sorted in
        place.
        """
        writes.sort(key=lambda entry: (entry.hint.shown, entry.ended))
        if best := self._find_needed(writes, due, state):
            for _ in range(2):  # The earlier write may itself have to follow another write.
                earlier = (e for e in writes if self._precedes(e, best, due, state))
                first = next(earlier, None)
                if first is None:
                    break
                best = first
            yield best
        yield from (entry for entry in writes if entry is not best)

    def _find_needed(self, writes: list[Entry], due: Entry, state: int) -> Entry | None:
        """Return the one of `writes` to run next so that `due` gets its actual reply, or None.

        For example, if `due` is a read that returned 3, this is `write 3`. It is `due` itself if
        that is a write whose reply is already right in `state`.
        """
        target: Entry | None = due
        for _ in range(_MAX_CHAIN):
            if target is None or target.effect[state] != IMPOSSIBLE:
                break
            sources = [write for write in target.sources if write in writes]
            for write in sources[:1] or writes:
                after = write.effect[state]
                if after != IMPOSSIBLE and target.effect[after] != IMPOSSIBLE:
                    return write
            target = sources[0] if sources else None
        return target if target in writes else None

    def _precedes(self, write: Entry, target: Entry, due: Entry, state: int) -> bool:
        hint = write.hint
        is_answered = write.ended < inf
        if write is target or hint.not_before > due.ended:
            return False
        if not (is_answered or due.ended <= hint.shown[0] < inf):
            return False
        kinds = write.operation.kind, target.operation.kind
        if kinds not in self._overwrites:
            after = write.effect[state]
            alone = target.effect[state]
            if after in (IMPOSSIBLE, state) or IMPOSSIBLE in (alone, target.effect[after]):
                return False
            self._overwrites[kinds] = target.effect[after] == alone
        if self._overwrites[kinds]:
            is_likely = hint.wanted_until <= due.ended
        else:
            is_likely = hint.shown < target.hint.ahead or (is_answered and bool(write.sources))
        return is_likely and write.effect[state] != IMPOSSIBLE

    def _values_in(self, answer: Any) -> list[Any]:
        if isinstance(answer, list | dict):
            parts = answer.values() if isinstance(answer, dict) else answer
            return [value for part in parts for value in self._values_in(part)]
        if not isinstance(answer, str) or answer in self._writers:
            return [answer]
        return sorted((text for text in self._unseen_texts if text in answer), key=answer.find)

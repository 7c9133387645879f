"""Which calls of a run are unusual, and near to a violation; from that one run alone."""

import re
from collections import Counter, defaultdict
from collections.abc import Collection, Container, Iterable, Iterator, Sequence
from functools import lru_cache
from math import exp, log
from typing import Any

from ringscope.why.facts.code import Oddity, StateChange, Unusual
from ringscope.why.nodes.handler_calls import HandlerCall
from ringscope.why.nodes.handler_steps import store_changes
from ringscope.why.nodes.state import is_word, show

#: What each trait of a call adds to its score; set by hand.
WEIGHTS = {
    "near": 1.5,  # the violation depends on it, the more the more directly
    "recent": 1.0,
    "rare": 1.0,  # few calls took its way through the code
    "loses": 0.7,
    "loses-write": 2.0,  # what it lost is a value that the violation is about
    "odd": 1.0,  # it acted on a message that came late or twice
    "stale": 1.0,  # it acted on a field that is less than its own value of that name
    "restart": 1.0,
    "role": 0.3,
    "idle": -0.5,
    "idle-stuck": 0.7,  # it sent nothing, and something is awaited
    "timer-ends": 0.5,  # it is a timer that set no further one, and something is awaited
    # A story should show many different things, so these depend on the calls that it has already.
    "same-path": -2.0,
    "same-handler": -0.4,
    "new-lines": 0.5,
}
#: A loss counts less if more calls than these take its way through the code: it is housekeeping.
_ROUTINE = 4


@lru_cache(maxsize=4096)
def stem(name: str) -> str:
    """Return the word by which code reaches a value: `term` for `disk['term']` or `len(term)`."""
    words: list[str] = re.findall(r"[^\W\d]\w*", name) or [name]
    return words[1] if words[0] in ("disk", "len") and len(words) > 1 else words[0]


def losses(call: HandlerCall) -> list[StateChange]:
    """Return the changes by which a call forgot something, or took a number back."""
    given = [f"[{one!r}]" for one in _given(call).values() if isinstance(one, int | str)]
    compacted, lowered = compaction(call), {*_lowered(call)}
    return [
        one
        for one in (*call.changes, *store_changes(call))
        if one not in compacted
        # An entry that a handler was called for is done with, and not lost.
        if (one.how == "deleted" and not one.entry.endswith(tuple(given)))
        or one.how in ("cut", "replaced", "removed", "dropped")
        or (one.how == "changed" and one.name + one.entry in lowered)
    ]


def compaction(call: HandlerCall) -> list[StateChange]:
    """Return the removal of the first entries of a list, and a number that grew by their count.

    That is how a log is compacted, so nothing need be lost.
    """
    for cut in call.changes:
        if cut.how == "cut" and not (cut.entry or call.is_restart):
            old, new = call.before[cut.name], call.after[cut.name]
            count = len(old) - len(new)
            for one in call.changes if count > 1 and old[count:] == new else ():
                if one.old.isdecimal() and one.new == str(int(one.old) + count):
                    return [cut, one]
    return []


def _lowered(call: HandlerCall) -> Iterator[str]:
    """Yield the places whose value became less.

    Of the entries of a dict only tuples count, as with a version; numbers are often counters.
    """
    for name in {one.name for one in call.changes if one.how == "changed"}:
        old, new = call.before[name], call.after[name]
        if isinstance(old, dict) and isinstance(new, dict):
            keys = (
                k for k, one in old.items() if type(one) is tuple and _is_lower(one, new.get(k))
            )
            yield from (f"{name}[{show(key)}]" for key in keys)
        elif _is_lower(old, new):
            yield name


def _is_lower(old: Any, new: Any) -> bool:
    try:
        return not is_word(old) and bool(new < old)
    except TypeError:
        return False


def _acts(call: HandlerCall) -> bool:
    return bool(call.changes or call.sent or call.events)


def _given(call: HandlerCall) -> dict[str, object]:
    return call.handled[2].fields() if call.handled else dict(call.arguments)


def unusual(call: HandlerCall) -> Unusual | None:
    """Return why a call that ranks high is marked as a suspect; None if it is not.

    Each reason points at the faulty line of planted bugs more often than not.  A late message, a
    loss, a rare way through the code or mere dependence does not, so these only choose the steps.
    """
    acts = _acts(call)
    field = _stale_field(call) if acts else ""
    # Only a version in a dict counts: a lower plain number is mostly the id of another peer.
    lowered = (one for one in losses(call) if one.how == "changed" and one.entry)
    place = "" if call.is_restart else next((one.name + one.entry for one in lowered), "")
    found: dict[Oddity, object] = {
        "forgets" if losses(call) else "restart": call.is_restart,
        "copy": acts and call.is_repeated,
        "stale": field,
        "lowers": place,
    }
    reasons = tuple(one for one, applies in found.items() if applies)
    return Unusual(reasons, field, place) if reasons else None


class Ranking:
    """Scores `calls`, which are in order; the other parameters are those of `Story`."""

    def __init__(
        self,
        calls: Sequence[HandlerCall],
        symptoms: Sequence[HandlerCall],
        written: Collection[str],
        is_stuck: bool,
        aside: Container[HandlerCall],
    ) -> None:
        self._written, self._is_stuck = written, is_stuck
        self._paths = {one: (one.name, frozenset(one.lines)) for one in calls}
        self._counts = Counter(self._paths.values())
        self._writers: dict[HandlerCall, dict[str, HandlerCall]] = {}
        self._distances = self._slice(calls, symptoms)
        self._end = calls[-1].tick if calls else 0
        self._scores = {
            call: sum(WEIGHTS[name] * value for name, value in self._traits(call).items())
            for call in calls
            if (call.name != "start" or call.is_restart) and call not in aside
        }
        self._told: list[HandlerCall] = []

    def first(self, most: int) -> list[HandlerCall]:
        """Return the `most` most unusual calls, which took different ways through the code."""
        found: list[HandlerCall] = []
        while len(found) < most and (best := self._best(self._scores, found)):
            found.append(best)
        return found

    def count_as_told(self, call: HandlerCall) -> None:
        """Let calls like this one count less from now on."""
        self._told.append(call)

    def best_of(self, calls: Iterable[HandlerCall]) -> Iterator[HandlerCall]:
        """Yield `calls`, each time the one that adds most to those that have been told."""
        rest = {one: None for one in calls if one in self._scores}
        while best := self._best(rest, self._told):
            del rest[best]
            yield best

    def untold(self) -> Iterator[HandlerCall]:
        """Yield `best_of` all calls, until a timer does nothing in a way that has been told."""
        for call in self.best_of(self._scores):
            told = (self._paths.get(one) for one in self._told)
            if not (call.handled or _acts(call)) and self._paths[call] in told:
                return
            yield call

    def writer_of_loss(self, call: HandlerCall) -> HandlerCall | None:
        """Return the call that had last changed what `call` lost."""
        writers = self._writers.get(call, {})
        return next((writers[one.name] for one in losses(call) if one.name in writers), None)

    def _best(
        self, calls: Iterable[HandlerCall], told: Sequence[HandlerCall]
    ) -> HandlerCall | None:
        paths = Counter(self._paths[one] for one in told if one in self._paths)
        names = Counter(one.name for one in told)
        lines = {line for one in told for line in one.lines}
        bonus = {
            path: WEIGHTS["same-path"] * paths[path]
            + WEIGHTS["same-handler"] * names[path[0]]
            + WEIGHTS["new-lines"] * log(1 + len(path[1] - lines))
            for path in self._counts
        }
        rest = (one for one in calls if one not in told)
        return max(rest, key=lambda one: self._scores[one] + bonus[self._paths[one]], default=None)

    def _slice(
        self, calls: Sequence[HandlerCall], symptoms: Sequence[HandlerCall]
    ) -> dict[HandlerCall, int]:
        """Return the calls that the symptoms depend on by values and messages, with distances."""
        writers: dict[int, dict[str, HandlerCall]] = defaultdict(dict)
        for call in calls:
            self._writers[call] = writers[call.peer]
            if changed := [one.name for one in (*call.changes, *store_changes(call))]:
                writers[call.peer] = writers[call.peer] | dict.fromkeys(changed, call)
        distances, queue = dict.fromkeys(symptoms, 0), [*symptoms]
        for call in queue:
            words = {word for line in call.lines for word in line.mentions.words}
            needed = [
                one
                for name, one in self._writers.get(call, {}).items()
                if call.is_restart
                or stem(name) in words
                or (name.startswith("disk") and "disk" in words)
            ]
            for one in (*needed, call.cause.sender if call.cause else call.setter):
                if one and one not in distances:
                    distances[one] = distances[call] + 1
                    queue.append(one)
        return distances

    def _traits(self, call: HandlerCall) -> dict[str, float]:
        lost, distance = losses(call), self._distances.get(call)
        acts = _acts(call)
        sent = call.cause.traced.tick if call.cause else call.tick
        is_odd = call.is_repeated or call.tick > sent + 1
        return {
            "near": 0 if distance is None else 0.5 + 1 / (2 + distance),
            "recent": exp((call.tick - self._end) / 30),
            "rare": self._counts[self._paths[call]] ** -0.5,
            "loses": bool(lost) * min(1, _ROUTINE / self._counts[self._paths[call]]),
            "loses-write": any(text in one.old for one in lost for text in self._written),
            "odd": is_odd and acts,
            "stale": acts and bool(_stale_field(call)),
            "restart": call.is_restart,
            "role": any(is_word(call.before.get(one.name)) for one in call.changes),
            "idle": not acts and not self._is_stuck,
            "idle-stuck": not call.sent and self._is_stuck,
            "timer-ends": self._is_stuck and call.setter is not None and not call.timers,
        }


def _stale_field(call: HandlerCall) -> str:
    """Return a field of its message that is less than the peer's own value of that name, if any."""
    own = {stem(name): value for name, value in call.before.items()}
    for name, value in _given(call).items() if call.handled else ():
        if type(value) in (int, tuple) and type(own.get(name)) is type(value):
            try:
                if value < own[name]:
                    return name
            except TypeError:
                continue
    return ""

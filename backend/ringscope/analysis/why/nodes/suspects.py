"""Rank the handler calls of a run by how likely they are to explain a violation.

A call scores higher if the violation depends on it, and if it is unusual, for example because it
lost data or acted on an old message. Only the failing run is used, with no reference run.
"""

from collections import Counter
from collections.abc import Collection, Container, Iterable, Iterator, Sequence
from math import exp, log
from typing import Any

from ringscope.analysis.why.facts.code import Oddity, StateChange, Unusual
from ringscope.analysis.why.nodes.data_flow import DataFlow
from ringscope.analysis.why.nodes.handler_calls import HandlerCall
from ringscope.analysis.why.nodes.handler_steps import store_changes
from ringscope.analysis.why.nodes.state import is_word, show, stem

#: What each trait of a call adds to its score. The weights are heuristic, not fitted.
WEIGHTS = {
    "near": 1.5,  # The violation depends on the call. A closer dependency scores more.
    "recent": 1.0,
    "rare": 1.0,  # Few calls took the same path through the code.
    "loses": 0.7,
    "loses-write": 2.0,  # The call lost a value that the violation is about.
    "odd": 1.0,  # The call acted on a late or duplicated message.
    "stale": 1.0,  # A message field was lower than the peer's variable of that name.
    "restart": 1.0,
    "role": 0.3,
    "idle": -0.5,
    "idle-stuck": 0.7,  # The call sent nothing, and the run is stuck.
    "timer-ends": 0.5,  # A timer call set no new timer, and the run is stuck.
    # A story should show a variety of calls, so these depend on the calls that are already
    # selected.
    "same-path": -2.0,
    "same-handler": -0.4,
    "new-lines": 0.5,
}
#: If more calls than this take the same code path, their losses are probably housekeeping and count
#: less.
_ROUTINE = 4


def losses(call: HandlerCall) -> list[StateChange]:
    """Return the changes in which a call removed data or lowered a value.

    Two harmless cases are left out: compacting a log, and deleting a dict entry whose key was an
    argument of the handler.
    """
    given = tuple(
        f"[{value!r}]" for value in _inputs(call).values() if isinstance(value, int | str)
    )
    compacted = compaction(call)
    lowered = set(_lowered(call))
    lost = []
    for change in (*call.changes, *store_changes(call)):
        if change.how == "deleted":
            # If the handler received the entry's key, it has probably finished with that entry.
            is_loss = not change.entry.endswith(given)
        elif change.how == "changed":
            is_loss = change.name + change.entry in lowered
        else:
            is_loss = change.how in ("cut", "replaced", "removed", "dropped")
        if is_loss and change not in compacted:
            lost.append(change)
    return lost


def compaction(call: HandlerCall) -> list[StateChange]:
    """If the call compacted a log, return the two changes that did so, and otherwise [].

    The first change removes several entries from the start of a list. The second increases a number
    by their count.
    """
    for cut in call.changes:
        if cut.how != "cut" or cut.entry or call.is_restart:
            continue
        old = call.before[cut.name]
        new = call.after[cut.name]
        count = len(old) - len(new)
        if count > 1 and old[count:] == new:
            for change in call.changes:
                if change.old.isdecimal() and change.new == str(int(change.old) + count):
                    return [cut, change]
    return []


def _lowered(call: HandlerCall) -> Iterator[str]:
    """Yield the variables and dict entries whose value the call decreased.

    In a dict we look only at tuples, such as versions. Numbers there are often harmless counters.
    """
    for name in {change.name for change in call.changes if change.how == "changed"}:
        old = call.before[name]
        new = call.after[name]
        if isinstance(old, dict) and isinstance(new, dict):
            for key, value in old.items():
                if type(value) is tuple and _is_lower(value, new.get(key)):
                    yield f"{name}[{show(key)}]"
        elif _is_lower(old, new):
            yield name


def _is_lower(old: Any, new: Any) -> bool:
    if type(old) is tuple and type(new) is tuple:
        for old_item, new_item in zip(old, new, strict=False):
            if old_item != new_item:
                return _is_lower(old_item, new_item)
        return False
    try:
        # Words and containers can be compared too, but they are not versions.
        return not isinstance(old, str | bool | frozenset | list) and bool(new < old)
    except TypeError:
        return False


def _has_effect(call: HandlerCall) -> bool:
    return bool(call.changes or call.sent or call.events)


def _inputs(call: HandlerCall) -> dict[str, object]:
    return call.handled[2].fields() if call.handled else dict(call.arguments)


def unusual(call: HandlerCall) -> Unusual | None:
    """Return the reasons why a call looks suspicious, or None if there are none.

    The reasons are a restart, acting on a duplicate or stale message, and lowering a version. In
    tests with planted bugs, each pointed at the faulty line more often than not. Weaker signs, such
    as a late message or a rare code path, only affect the `Ranking`.
    """
    acts = _has_effect(call)
    field = _stale_field(call) if acts else ""
    lost = losses(call)
    reasons: list[Oddity] = []
    location = ""
    if call.is_restart:
        reasons.append("forgets" if lost else "restart")
    else:
        # Only a version in a dict counts. A plain number that decreases is usually a peer's id.
        lowered = [change for change in lost if change.how == "changed" and change.entry]
        if lowered:
            location = lowered[0].name + lowered[0].entry
    if acts and call.is_repeated:
        reasons.append("copy")
    if field:
        reasons.append("stale")
    if location:
        reasons.append("lowers")
    return Unusual(tuple(reasons), field, location) if reasons else None


class Ranking:
    """Scores handler calls by how likely they are to explain a violation.

    Args:
        flow: The data flow of all candidate calls.
        symptoms: The calls in which the violation becomes visible.
        written: Values that should have been kept, as text. A call that removes one scores higher.
        is_stuck: Whether something failed to happen. Then calls that sent nothing score higher.
        aside: Calls that are unrelated to the violation, and get no score.
    """

    def __init__(
        self,
        flow: DataFlow,
        symptoms: Sequence[HandlerCall],
        written: Collection[str],
        is_stuck: bool,
        aside: Container[HandlerCall],
    ) -> None:
        calls = flow.calls
        self._written = written
        self._is_stuck = is_stuck
        self._paths = {call: (call.name, frozenset(call.lines)) for call in calls}
        self._counts = Counter(self._paths.values())
        self._flow = flow
        self._distances = self._flow.distances(symptoms)
        self._end = calls[-1].tick if calls else 0
        self._scores = {
            call: sum(WEIGHTS[name] * value for name, value in self._traits(call).items())
            for call in calls
            if (call.name != "start" or call.is_restart) and call not in aside
        }
        self._shown: list[HandlerCall] = []

    def first(self, most: int) -> list[HandlerCall]:
        """Return the `most` highest-scoring calls, preferring calls with different code paths."""
        found: list[HandlerCall] = []
        while len(found) < most and (best := self._best(self._scores, found)):
            found.append(best)
        return found

    def mark_as_shown(self, call: HandlerCall) -> None:
        """Record that `call` is shown in the explanation, so that similar calls score lower."""
        self._shown.append(call)

    def best_of(self, calls: Iterable[HandlerCall]) -> Iterator[HandlerCall]:
        """Yield `calls`, the most suspicious first, except those passed to `mark_as_shown`.

        Calls that resemble a marked call come later, even if it was marked during the iteration.
        """
        rest = {call: None for call in calls if call in self._scores}
        while best := self._best(rest, self._shown):
            del rest[best]
            yield best

    def not_yet_shown(self) -> Iterator[HandlerCall]:
        """Yield the handler calls that the explanation does not show yet, most suspicious first.

        Stops at a call that would add nothing: it handled no message, had no effect, and ran the
        same lines as a shown call.
        """
        for call in self.best_of(self._scores):
            shown_paths = (self._paths.get(shown_call) for shown_call in self._shown)
            if not (call.handled or _has_effect(call)) and self._paths[call] in shown_paths:
                return
            yield call

    def writer_of_loss(self, call: HandlerCall) -> HandlerCall | None:
        """If `call` lost data from a variable, return the previous call that changed that variable.

        Returns None if there is no such call.
        """
        names = {change.name for change in losses(call)}
        earlier = [
            write.call
            for write in self._flow.all_writes()
            if write.name in names and write.call.peer == call.peer
            if write.call.number < call.number
        ]
        return earlier[-1] if earlier else None

    def _best(
        self, calls: Iterable[HandlerCall], shown: Sequence[HandlerCall]
    ) -> HandlerCall | None:
        paths = Counter(self._paths[call] for call in shown if call in self._paths)
        names = Counter(call.name for call in shown)
        lines = {line for call in shown for line in call.lines}
        bonus = {}
        for path in self._counts:
            handler, path_lines = path
            bonus[path] = (
                WEIGHTS["same-path"] * paths[path]
                + WEIGHTS["same-handler"] * names[handler]
                + WEIGHTS["new-lines"] * log(1 + len(path_lines - lines))
            )
        rest = (call for call in calls if call not in shown)
        return max(
            rest, key=lambda call: self._scores[call] + bonus[self._paths[call]], default=None
        )

    def _traits(self, call: HandlerCall) -> dict[str, float]:
        lost = losses(call)
        distance = self._distances.get(call)
        acts = _has_effect(call)
        sent = call.cause.traced.tick if call.cause else call.tick
        is_odd = call.is_repeated or call.tick > sent + 1
        same_path = self._counts[self._paths[call]]
        return {
            "near": 0 if distance is None else 0.5 + 1 / (2 + distance),
            "recent": exp((call.tick - self._end) / 30),
            "rare": same_path**-0.5,
            "loses": min(1, _ROUTINE / same_path) if lost else 0,
            "loses-write": any(text in change.old for change in lost for text in self._written),
            "odd": is_odd and acts,
            "stale": acts and bool(_stale_field(call)),
            "restart": call.is_restart,
            "role": any(is_word(call.before.get(change.name)) for change in call.changes),
            "idle": not acts and not self._is_stuck,
            "idle-stuck": not call.sent and self._is_stuck,
            "timer-ends": self._is_stuck and call.setter is not None and not call.timers,
        }


def _stale_field(call: HandlerCall) -> str:
    """Return the name of a message field that shows the handled message is outdated, or "".

    For example, return "term" if the message's `term` is lower than the peer's own `term`.
    """
    if not call.handled:
        return ""
    variables = {stem(name): value for name, value in call.before.items()}
    for name, value in _inputs(call).items():
        if type(value) in (int, tuple) and type(variables.get(name)) is type(value):
            try:
                if value < variables[name]:
                    return name
            except TypeError:
                continue
    return ""

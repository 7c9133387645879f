"""Keep old lessons working after a release has changed how a property is checked.

For example, a step waits for `property durability is violated`, but the new check finds no
violation in the same run. If a lesson fails like this, `resolve_lesson` tries the checks of earlier
releases. Each affected step gets a note with the result of the current check.

When a release changes a check, add the previous one to `EARLIER_STATES`.
"""

import re
from collections.abc import Iterator, Sequence

from ringscope.analysis.lessons.forms import LessonStep
from ringscope.analysis.lessons.lesson_file import ParsedLesson, ParsedStep
from ringscope.checking.expectations.state import ConditionState
from ringscope.checking.history.copies import CopyState, CopyTracker
from ringscope.checking.properties import PropertyChange, PropertyStatus
from ringscope.events import AnyEvent, CopyStored, OperationEnded, TickEnded
from ringscope.simulation.scenario import Scenario
from ringscope.simulation.scenario.conditions import PROPERTY_NAMES

#: The first sentence of every note that is added to a step's text.
NOTE_PREFIX = "This step relies on a verdict of an earlier release of Ringscope."

_ANY_PROPERTY_PATTERN = "|".join(PROPERTY_NAMES)
_PROPERTY_CONDITION = re.compile(rf"(?i)\bproperty\s+({_ANY_PROPERTY_PATTERN})\b")
#: The condition "all list each other" also requires that the completeness property holds.
_COMPLETE_CONDITION = re.compile(r"(?i)\ball\s+list\s+each\s+other\b")
_VIOLATION_CAPTION = re.compile(rf"(?i)\b({_ANY_PROPERTY_PATTERN})[*`]* is violated\b")
_STATUS_WORDS = {"holds": "holds", "open": "is not yet decided", "violated": "is violated"}


class _RunningCopiesDurability:
    """Checks durability as releases up to 0.10 defined it.

    Durability was violated permanently as soon as no running peer had an acknowledged write, even
    if the write was still on a crashed peer's disk. The newest write was the one with the highest
    version.
    """

    def __init__(self, copies: CopyTracker) -> None:
        self.is_violated = False
        self._copies = copies
        self._pending_by_transaction: dict[int, CopyState] = {}
        self._acknowledged_by_key: dict[str, CopyState] = {}

    def on_event(self, event: AnyEvent) -> None:
        """Update `is_violated`. The copy tracker must have received `event` already."""
        if isinstance(event, CopyStored) and event.cause == "write":
            _, transaction, _ = event.version
            self._pending_by_transaction[transaction] = event.version, event.value is not None
        elif isinstance(event, OperationEnded):
            write = self._pending_by_transaction.pop(event.transaction, None)
            if write and event.outcome == "success":
                known = self._acknowledged_by_key.get(event.key, write)
                self._acknowledged_by_key[event.key] = max(write, known)
        elif isinstance(event, TickEnded) and not self.is_violated:
            self.is_violated = any(map(self._is_missing, self._acknowledged_by_key))

    def _is_missing(self, key: str) -> bool:
        write = self._acknowledged_by_key[key]
        newest = self._copies.newest(key)
        _, has_value = write
        return has_value if newest is None else newest < write


class _Release10State(ConditionState):
    """The state that a lesson's conditions test, with durability defined as in release 0.10."""

    def __init__(self, scenario: Scenario) -> None:
        super().__init__(scenario)
        self._durability = _RunningCopiesDurability(self.copies)

    def on_event(self, event: AnyEvent) -> None:
        super().on_event(event)
        self._durability.on_event(event)

    def status(self, name: str) -> PropertyStatus | None:
        current = super().status(name)
        if name != "durability" or current is None:
            return current
        if self._durability.is_violated:
            return "violated"
        return "open" if self._is_unchecked(name) else "holds"

    def _is_unchecked(self, name: str) -> bool:
        change = _find_last_change(self.properties.changes, name, self.tick)
        return change is not None and change.kind == "unchecked"


class _Release9State(_Release10State):
    """The state of a run as lessons saw it in release 0.9 and earlier.

    Those releases reported "holds" even for a property that the run had not tested.
    """

    def status(self, name: str) -> PropertyStatus | None:
        status = super().status(name)
        return "holds" if status == "open" and self._is_unchecked(name) else status


#: For each earlier release, newest first: its highest rules version, and the state class that
#: reproduces its verdicts.
EARLIER_STATES: Sequence[tuple[int, type[ConditionState]]] = (
    (9, _Release10State),
    (9, _Release9State),
)


def earlier_states(lesson: ParsedLesson) -> list[type[ConditionState]]:
    """Return classes that evaluate a lesson's conditions as earlier releases did, newest first.

    For example, durability used to be stricter. Releases that are too old for the lesson's
    simulation rules are left out. The list is empty if the lesson tests no property.
    """
    if not depends_on_verdicts(lesson):
        return []
    return [state for rules, state in EARLIER_STATES if lesson.scenario.rules <= rules]


def depends_on_verdicts(lesson: ParsedLesson) -> bool:
    """Return whether a step waits for, or asks about, a checked property such as durability."""
    return any(properties_tested_by(step) for step in lesson.steps)


def properties_tested_by(step: ParsedStep) -> list[str]:
    """Return the names of the properties in the condition and the predictions of a step."""
    text = " ".join([step.source.wait, *(prediction.text for prediction in step.predictions)])
    names = [name.lower() for name in _PROPERTY_CONDITION.findall(text)]
    if _COMPLETE_CONDITION.search(text):
        names.append("completeness")
    return list(dict.fromkeys(names))


def outdated_violations(
    lesson: ParsedLesson, step: LessonStep, changes: Sequence[PropertyChange]
) -> Iterator[str]:
    """Yield the properties that a step's text calls violated but the current release does not.

    An earlier release may have generated that text. `changes` are the current release's results for
    the run. Only steps that show a failure (`step.wrong`) are checked.
    """
    highest_earlier_rules, _ = EARLIER_STATES[0]
    if not step.wrong or lesson.scenario.rules > highest_earlier_rules:
        return
    for name in map(str.lower, _VIOLATION_CAPTION.findall(step.text)):
        # A story shows a violation in the last tick one tick early, so check the next tick too.
        around = [_find_last_change(changes, name, tick) for tick in (step.tick, step.tick + 1)]
        if all(change and change.standing != "violated" for change in around):
            yield name


def describe_verdicts(names: Sequence[str], changes: Sequence[PropertyChange], tick: int) -> str:
    """Return a note that warns the reader of a lesson about outdated property checks.

    It gives the status of each property in `names` after `tick` ticks, taken from `changes`.
    """
    sentences = [NOTE_PREFIX]
    for name in dict.fromkeys(names):
        if change := _find_last_change(changes, name, tick):
            status = _STATUS_WORDS[change.standing]
            if change.kind == "unchecked":
                status = "is not checked"
            sentences.append(
                f"With the current definition, the property {name} {status} here. {change.text}"
            )
    return " ".join(sentences)


def _find_last_change(
    changes: Sequence[PropertyChange], name: str, tick: int
) -> PropertyChange | None:
    matching = (change for change in reversed(changes) if change.name == name)
    return next((change for change in matching if change.tick <= tick), None)

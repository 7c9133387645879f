"""Describe the calls that were selected for a story as the steps of an explanation.

A step says what a call did. It may also show the variables that the call tested, its timers, and
the line at which it looks suspicious. Nothing here changes the selection.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from enum import IntEnum
from typing import NamedTuple

from msgspec.structs import replace

from ringscope.analysis.why.explanation import ExplanationStep
from ringscope.analysis.why.facts.code import HandlerRan, StateChange
from ringscope.analysis.why.facts.long_values import LONG
from ringscope.analysis.why.nodes.code_lines import CodeLine, LineMentions
from ringscope.analysis.why.nodes.handler_calls import HandlerCall
from ringscope.analysis.why.nodes.handler_steps import call_fact, group_step
from ringscope.analysis.why.nodes.selection import Selection
from ringscope.analysis.why.nodes.state import is_alias, show, stem
from ringscope.analysis.why.nodes.suspects import compaction, losses, unusual
from ringscope.events import OperationStarted

#: The most variables that are shown with a call, and the most characters in the value of each.
_SHOWN_VARIABLES = 4
_VALUE_CHARACTERS = 40


@dataclass(frozen=True)
class Timeline:
    """Turns a finished selection into steps.

    Attributes:
        suspects: The calls that may be marked as suspicious, the most suspicious first.
        operations: The client operations of the run, to describe the answers to them.
        shows_all_timers: Whether every step lists the timers that its call set and cancelled.
    """

    selection: Selection
    suspects: Sequence[HandlerCall]
    operations: Mapping[int, OperationStarted]
    shows_all_timers: bool

    def steps(self) -> list[ExplanationStep]:
        """Return the steps in the order in which their calls ran."""
        in_order = sorted(self.selection.steps, key=lambda call: call.number)
        return [self._step(call) for call in in_order]

    def _step(self, call: HandlerCall) -> ExplanationStep:
        """Return the step for a selected call, and for the calls of all peers that did the same."""
        alike = self.selection.steps[call]
        is_essential = self.selection.has_essential(alike)
        is_detail = bool(self.selection.essential) and not is_essential
        suspect = next((candidate for candidate in self.suspects if candidate in alike), None)
        fact = self._detailed_fact(call, suspect)
        location = ""
        if suspect and not is_detail and not self._is_harmless(suspect):
            fact = replace(fact, unusual=unusual(suspect))
            if fact.unusual:
                location = location_of(suspect)
        step = group_step(alike, fact, location)
        if is_essential:
            return replace(step, importance="essential")
        # Too little is known about the data flow of a program to rule a step out.
        if is_detail and call.is_handler:
            return replace(step, importance="detail")
        return step

    def _is_harmless(self, call: HandlerCall) -> bool:
        """Return whether `call` is a restart that lost nothing, and that no essential call read."""
        if not call.is_restart or losses(call):
            return False
        flow = self.selection.flow
        return not any(call in flow.writers(kept) for kept in self.selection.essential)

    def _detailed_fact(self, call: HandlerCall, suspect: HandlerCall | None) -> HandlerRan:
        """Describe a selected call, with its variables and timers if they help the reader.

        `suspect` is the suspicious call among those that did the same as `call`, if any.
        """
        essential = self.selection.essential
        described = suspect or call
        fact = self._fact(described)
        values = _relevant_values(described)
        needs_values = suspect or call.handled or call in essential
        alike = self.selection.steps[call]
        if needs_values and all(_relevant_values(other) == values for other in alike):
            fact = replace(fact, kept=values)
        sets_shown_timer = any(other.setter is call for other in essential)
        if self.shows_all_timers or call.cancelled or sets_shown_timer:
            fact = _with_timers(fact, call)
        return fact

    def _fact(self, call: HandlerCall) -> HandlerRan:
        """Describe a handler call for the user, listing removed or lowered values first."""
        fact = call_fact(call, self.operations)
        if not (fact.changes or fact.sendings or fact.answers):
            return _with_timers(fact, call)
        # A long list of changes is cut, which must not hide the entry that the violation is about.
        writes = self.selection.essential.get(call, [])
        lost = losses(call)
        first = [*lost, *compaction(call)]

        def rank(change: StateChange) -> tuple[bool, bool]:
            is_named = any(write.overlaps(change.name + change.entry) for write in writes)
            return not is_named, change not in first

        changes = []
        for change in sorted(fact.changes, key=rank):
            is_routine_deletion = change.how == "deleted" and change not in lost
            if is_routine_deletion and len(change.old) >= LONG:
                # The long value was shown when it was set.
                changes.append(replace(change, old=""))
            else:
                changes.append(change)
        return replace(fact, changes=tuple(changes))


def _with_timers(fact: HandlerRan, call: HandlerCall) -> HandlerRan:
    timers = tuple(dict.fromkeys(call.timers))
    cancelled = tuple(dict.fromkeys(call.cancelled))
    return replace(fact, timers=timers, cancelled=cancelled)


# --- the line to point to -------------------------------------------------------------------------


def location_of(call: HandlerCall, name: str = "") -> str:
    """Return the code location where a call changed the variable `name`: `handler, file:line`.

    Without a name, prefer a line that removed data, then one that changed or sent something. If no
    lines were recorded, return just the handler's name, or "" if the peer's code has no handlers.
    """
    line = _deciding_line(call, name)
    if line is None:
        return call.name if call.is_handler else ""
    inner = line.code.co_name
    function = call.name if inner == call.name or "<" in inner else f"{call.name} → {inner}"
    return f"{function}, {line.file}:{line.number}"


def _deciding_line(call: HandlerCall, name: str) -> CodeLine | None:
    """Return the executed line that best shows what a call did.

    The first choice is a line that wrote a changed variable, and the second is one that mentions a
    change, a message or an answer. Otherwise the last test probably decided what the call did.
    """
    changed = [name] if name else [stem(change.name) for change in (*losses(call), *call.changes)]
    for word in changed:
        if line := _find_writing_line(call, word):
            return line
    doing = {"reply", "refuse", *(message.traced.kind for message in call.sent), *changed}
    for line in call.lines:
        if line.mentions.words & doing:
            return line
    for line in reversed(call.lines):
        if line.mentions.tests:
            return line
    return call.lines[0] if call.lines else None


def _find_writing_line(call: HandlerCall, word: str) -> CodeLine | None:
    writing = [line for line in call.lines if line.mentions.writes and word in line.mentions.words]
    # Prefer the line that assigns to a property over the line inside its setter.
    for line in writing:
        if line.code.co_name != word:
            return line
    return writing[0] if writing else None


# --- the variables to show ------------------------------------------------------------------------


class _Relevance(IntEnum):
    """Why a variable is worth showing with a call. The lowest values are shown first."""

    DIFFERS_FROM_MESSAGE = 0
    TESTED = 1
    TESTED_AND_VISIBLE = 2  # The step already shows the variable, as a change or in the message.


class _Variable(NamedTuple):
    relevance: _Relevance
    name: str
    shown: str


def _relevant_values(call: HandlerCall) -> tuple[tuple[str, str], ...]:
    """Return (name, value before the call) for the few variables that best explain a call.

    First come mismatches with the handled message, such as a `term` that differs from the message's
    `term`, since a missing comparison is a common bug. Then come variables that the call tested.
    Long values and overwritten variables are left out.
    """
    if call.is_restart:
        return ()
    fields = {}
    if call.handled and call.lines:
        _, _, message = call.handled
        fields = message.fields()
    tests = {line.mentions for line in call.lines if line.mentions.tests}
    changed = {change.name for change in call.changes}
    # Keyed by (base name, value), so that a variable and its copy on the disk count once.
    found: dict[tuple[str, str], _Variable] = {}
    for name, shown in _showable_variables(call):
        word = stem(name)
        if word in fields and show(fields[word]) != shown:
            relevance = _Relevance.DIFFERS_FROM_MESSAGE
        elif not _is_tested(name, tests):
            continue
        elif name in changed or word in fields:
            relevance = _Relevance.TESTED_AND_VISIBLE
        else:
            relevance = _Relevance.TESTED
        found.setdefault((word, shown), _Variable(relevance, name, shown))
    best = sorted(found.values(), key=lambda variable: variable.relevance)[:_SHOWN_VARIABLES]
    return tuple((variable.name, variable.shown) for variable in best)


def _showable_variables(call: HandlerCall) -> Iterator[tuple[str, str]]:
    """Yield (name, value before the call) for the short variables that it did not overwrite."""
    replaced = {
        change.name for change in call.changes if change.how == "changed" and not change.entry
    }
    for name, value in call.before.items():
        shown = show(value)
        is_short = len(shown) <= _VALUE_CHARACTERS
        if is_short and name not in replaced and not is_alias(call.before, name):
            yield name, shown


def _is_tested(name: str, tests: Iterable[LineMentions]) -> bool:
    """Return whether a test uses a variable. A disk entry or a length matches by its base name."""
    word = stem(name)
    if word == name:
        return any(word in test.names for test in tests)
    return any(word in test.words for test in tests)

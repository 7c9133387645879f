"""Turn the arguments of `rs.load` into a `Scenario`, with errors that point at those arguments."""

__lazy_modules__ = [
    "ringscope.peers.python.loading.code",
    "ringscope.peers.python.node",
    "ringscope.simulation.scenario.template",
]

import logging
import re
from collections.abc import Callable, Mapping
from os import PathLike
from typing import Any, NamedTuple

from ringscope.notebook.errors import check_types, wrong_type
from ringscope.peers.python.loading.code import NodeCode
from ringscope.peers.python.node import Node
from ringscope.simulation.run_name import ConfText, RunName
from ringscope.simulation.scenario import Scenario, ScenarioError, parse_scenario
from ringscope.simulation.scenario.conf_syntax import normalize_text, with_final_newline
from ringscope.simulation.scenario.framework_limits import check_scenario
from ringscope.simulation.scenario.template import (
    UnfilledError,
    mention_numbers,
    read_template,
    read_value,
)
from ringscope.support.testcases import Named
from ringscope.support.tracebacks import brief

#: Matches the text of a `.conf` but not a name: the text starts with a setting or has a newline.
_TEXT = re.compile(r"\n|^\s*\w+\s*:\s|^\s*(?i:MAX_NNB)\s*[:=]\s*\d+(?![\w./])")
#: The keyword arguments that are passed to `RunName`. The seed is not one of them, because a `Run`
#: reads its seed from the scenario's text.
_RUN_NAME_FIELDS = ("node", "membership", "rules")

_Source = Scenario | PathLike[str] | str | type
#: Matches how the parser refers to a second line, such as that of an earlier crash.
_OTHER_LINE = re.compile(r"(?<=\()line (\d+)(?=\))|(?<=already given on )line (\d+)")


class Loaded(NamedTuple):
    """A scenario that was loaded from a source, with a timeline and keyword arguments.

    Attributes:
        notes: The warnings of the parser that the source does not already have.
        numbers: The values of those keywords that have filled a name such as `$loss`.
    """

    scenario: Scenario
    notes: tuple[str, ...]
    numbers: Mapping[str, int | float]


def load_with_notes(
    source: _Source | RunName, timeline: str, values: Mapping[str, object]
) -> Loaded:
    """Load `source`. Each of the `values` fills a name, or else changes a setting."""
    if isinstance(source, RunName):
        return _load_named(source, timeline, values)
    _check_source("scenario", source, "a name, a path, a text, a Scenario, a Run or a node class")
    if node := values.get("node"):
        _check_source("node", node, "a subclass of rs.Node, a name or a path")
    if timeline:
        check_types(str, 'one text with lines such as "AT 150 FAIL 3"', timeline=timeline)
    name, settings = _parse_name(source, values)
    numbers = _take_numbers(settings, name, timeline or "")
    try:
        scenario, notes = _load(source, name.with_numbers(numbers), timeline, settings, numbers)
    except ScenarioError as error:
        if isinstance(error, UnfilledError):
            keywords = ", ".join(f"{unfilled}=…" for unfilled in error.names)
            if settings:  # One of them may be a misspelled name.
                error.add_advice(f"These keywords fill no name: {', '.join(settings)}.")
            error.add_advice(
                f"Pass numbers as in rs.load(scenario, {keywords}). rs.run and rs.serve take the "
                "same keywords, and rs.sweep also takes lists."
            )
        raise
    known_notes = source.notes if isinstance(source, Scenario) else ()
    return Loaded(scenario, tuple(note for note in notes if note not in known_notes), numbers)


def _load_named(name: RunName, timeline: str, values: Mapping[str, object]) -> Loaded:
    """Load a run that the shell has named. Its own node and settings apply before `values`."""
    settings = dict(values)
    numbers = _take_numbers(settings, name, "")
    filled = name.with_numbers(numbers)
    filled.check_keeps_names(list(settings))
    scenario, notes, _ = load_with_notes(filled.scenario, timeline, settings)
    return Loaded(scenario, (*filled.scenario.notes, *notes), numbers)


def _take_numbers(values: dict[str, Any], name: RunName, timeline: str) -> dict[str, int | float]:
    """Remove the `values` for the names of the scenario or of the `timeline`, and return them."""
    numbers: dict[str, int | float] = {}
    for keyword in list(values):
        if name.has_name(keyword, timeline):
            if keyword.lower() in map(str.lower, numbers):
                raise ScenarioError(f"${keyword.lower()} has two values; pass only one keyword")
            numbers[keyword] = read_value(keyword, values.pop(keyword))
    return numbers


def _load(
    source: _Source,
    name: RunName,
    timeline: str,
    settings: Mapping[str, Any],
    numbers: Mapping[str, int | float],
) -> tuple[Scenario, list[str]]:
    """Return the scenario of `name` with `settings` and the filled `timeline`, and its warnings."""
    name.check_keeps_names(list(settings))
    # Errors in the user's own file or text keep their lines.
    original = source if isinstance(source, Scenario) else name.scenario
    try:
        original = name.scenario
        scenario = original.with_(**settings) if settings else original
        check_scenario(scenario, known=original)
    except ScenarioError as error:
        AddedLines(original).relocate_setting_error(error)
        raise
    except TypeError as error:  # A keyword is unknown, and may be a misspelled name.
        if numbers:
            names = ", ".join(f"${keyword.lower()}" for keyword in numbers)
            error.args = (f"{error}; the names in this scenario are {names}",)
        raise
    last_notes = scenario.notes
    if timeline:
        scenario, last_notes = _with_timeline(scenario, timeline, numbers)
    # Only the first parse has notes about spelling, because it normalizes the text.
    spelling_notes = [note for note in original.notes if note not in original.idle_words]
    return scenario, list(dict.fromkeys([*spelling_notes, *last_notes]))


def _with_timeline(
    scenario: Scenario, timeline: str, numbers: Mapping[str, int | float]
) -> tuple[Scenario, tuple[str, ...]]:
    by_name = {keyword.lower(): number for keyword, number in numbers.items()}
    if by_name:
        timeline = read_template(timeline).fill(by_name)
    try:
        return with_lines(scenario, timeline, "timeline, line")
    except ScenarioError as error:
        mention_numbers(error, by_name)
        raise


def _parse_name(source: _Source, values: Mapping[str, object]) -> tuple[RunName, dict[str, Any]]:
    """Return the `RunName` of `source`, and the `values` that the name does not include."""
    settings: dict[str, Any] = dict(values)
    name_values = {}
    # With `node=None`, the membership must not be checked against the node that is being removed.
    removes_node = "node" in settings and settings["node"] is None
    if not removes_node:
        for field in _RUN_NAME_FIELDS:
            if settings.get(field):
                name_values[field] = settings.pop(field)
    is_text = isinstance(source, str) and _TEXT.search(source)
    named = ConfText("scenario", str(source)) if is_text else source
    name = RunName.parse(named, name_values.pop("node", None), **name_values)
    for file in name.files:
        if file.note:
            logging.getLogger("ringscope.support.intake").warning("%s", file.note)
    return name, settings


def _check_source(name: str, source: object, expected: str) -> None:
    """Raise `TypeError` unless the argument `name` can stand for a scenario or a node."""
    if isinstance(source, str | Scenario | type | PathLike | Named | ConfText):
        return
    if isinstance(source, NodeCode):
        return
    if isinstance(source, Node):
        raise brief(TypeError(f"pass the class {type(source).__name__} itself, without ()"))
    # The class of a dashboard cannot be imported here, because its module imports this one.
    if isinstance(getattr(type(source), "run", None), property):
        raise brief(TypeError("a live dashboard is not a scenario; use live.run"))
    raise wrong_type(name, source, expected)


def with_lines(scenario: Scenario, lines: str, label: str) -> tuple[Scenario, tuple[str, ...]]:
    """Return `scenario` with `lines` appended, and the parser's warnings.

    Errors and warnings call an added line by `label` and its number in `lines`.
    """
    added = AddedLines(scenario, label)
    text = with_final_newline(normalize_text(scenario.text)) + with_final_newline(lines)
    try:
        extended = parse_scenario(text, scenario.name, rules=scenario.rules)
        check_scenario(extended, known=scenario)
    except ScenarioError as error:
        added.relocate_action_error(error)
        raise
    notes = tuple(map(added.relocate_note, extended.notes))
    appended = scenario._appended | (set(extended.timeline) - set(scenario.timeline))
    extended = extended._with_attributes(_appended=appended)
    return extended._with_versions(scenario._versions, chooses=False), notes


# Point errors and warnings at the argument that the user wrote, not at a line of generated text.
# `load` appends its settings and its `timeline` to the text of a scenario, and parses the result.
# The parser's line numbers count in that text, which the user has never seen.


class AddedLines:
    """Translates the line numbers of a text that consists of `scenario` and added lines.

    Args:
        label: The words before the number of an added line, such as "timeline, line".
    """

    def __init__(self, scenario: Scenario, label: str = "") -> None:
        self._scenario = scenario
        self._label = label
        self._lines = with_final_newline(normalize_text(scenario.text)).split("\n")[:-1]

    def relocate_action_error(self, error: ScenarioError) -> None:
        """Change `error` so that it counts lines from the first added line."""
        self._relocate(error, lambda line: f"{self._name(line)}: ")
        if error.line and error.line > len(self._lines):
            error.line -= len(self._lines)

    def relocate_setting_error(self, error: ScenarioError) -> None:
        """Remove the lines of settings from `error`, whose message already names the settings."""
        actions = self._scenario.lines
        self._relocate(error, lambda line: f"{self._name(line)}: " if line in actions else "")
        if error.line not in actions:
            error.line = None

    def relocate_note(self, note: str) -> str:
        """Return the parser's warning `note`, with a new location if it is about an added line."""
        found = re.match(r"line (\d+)", note)
        if found is None or int(found[1]) <= len(self._lines):
            return note
        return f"{self._scenario.name}: {self._name(int(found[1]))}{note[found.end() :]}"

    def _relocate(self, error: ScenarioError, prefix_of: Callable[[int], str]) -> None:
        def rename(text: str) -> str:
            return _OTHER_LINE.sub(lambda found: self._name(int(found[1] or found[2])), text)

        if error.line is not None:
            location = re.compile(r"^.*?, line (\d+): ", re.MULTILINE)
            message = location.sub(lambda found: prefix_of(int(found[1])), rename(str(error)))
            error.args, error.reason = (message,), rename(error.reason)

    def _name(self, line: int) -> str:
        if line > len(self._lines):
            return f"{self._label or 'added line'} {line - len(self._lines)}"
        # We quote the line, because an earlier call may have added it, so that no file has it.
        return f"the scenario's line `{self._lines[line - 1].strip()}`"

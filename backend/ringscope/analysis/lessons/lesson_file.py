"""Read and check lesson files.

`parse_source` turns the TOML text into a `LessonSource`. `parse_lesson` also parses the scenario
and the conditions, and returns a `ParsedLesson`.
"""

import re
import tomllib
from collections.abc import Container, Iterable, Sequence
from pathlib import Path

import msgspec

from ringscope.analysis.lessons.conditions import (
    LessonError,
    Prediction,
    StepLocation,
    parse_condition,
    parse_prediction,
)
from ringscope.analysis.lessons.forms import (
    ChoiceSource,
    Highlight,
    LessonSource,
    QuestionSource,
    StepSource,
)
from ringscope.analysis.lessons.toml_spelling import read_toml, split_lines
from ringscope.peers.store.buggy_stores import BUGGY_STORES
from ringscope.simulation.scenario import Scenario, ScenarioError, parse_scenario, shipped
from ringscope.simulation.scenario.conditions import PROPERTY_NAMES, Condition
from ringscope.simulation.scenario.rules import OLDEST_RULES
from ringscope.support.intake.decoding import read_file
from ringscope.support.intake.files import IntakeError
from ringscope.support.intake.unwrapping import unwrap
from ringscope.support.intake.values import read_word

# --- source: the content of a TOML file -----------------------------------------------------------


def parse_source(text: str) -> LessonSource:
    """Read the fields of a lesson from TOML text, without parsing its conditions or scenario.

    Raises `LessonError`, with the line of the mistake if it is known.
    """
    try:
        return msgspec.convert(read_toml(text, LessonSource), LessonSource)
    except tomllib.TOMLDecodeError as error:
        raise _convert_toml_error(text, str(error)) from None
    except msgspec.ValidationError as error:
        raise _convert_validation_error(text, str(error)) from None
    except RecursionError, ValueError:
        raise LessonError(
            "the lesson has brackets that are nested too deeply, or a number with too many "
            f"digits\n{_SYNTAX_HELP}"
        ) from None


def step_location(text: str, number: int) -> StepLocation:
    """Return the location of step `number`, counted from 1, in the text of a lesson file."""
    lines = enumerate(text.split("\n"), start=1)
    header_lines = [number for number, line in lines if line.strip().startswith("[[steps]]")]
    return StepLocation(number, header_lines[number - 1] if number <= len(header_lines) else None)


_SYNTAX_HELP = (
    'Put text in double quotes ("..."), and text with several lines in triple quotes ("""..."""). '
    "Begin each step with [[steps]], its question with [steps.question], and each choice with "
    "[[steps.question.choices]]."
)


def _convert_toml_error(text: str, error: str) -> LessonError:
    """Convert a TOML parser error to a `LessonError` that quotes the line and adds syntax help."""
    message, _, location = error.partition(" (at ")
    if found := re.match(r"line (\d+)", location):
        line = split_lines(text)[int(found[1]) - 1]
        message = f"{found[0]} cannot be read ({message}): {line.strip()}"
    return LessonError(f"{message}\n{_SYNTAX_HELP}", line=int(found[1]) if found else None)


_UNKNOWN_FIELD = "Object contains unknown field"
#: Phrases in msgspec's errors, and the plainer words that lesson authors see instead.
_PHRASES = {
    "Object missing required field": "missing field",
    _UNKNOWN_FIELD: "there is no field",
    "Expected": "expected",
    "got": "found",
    "`int`": "a number",
    "`str`": "a text",
    "`array`": "a list between [ and ]",
    "`object`": "a table",
}
_TABLES = {"choices": ChoiceSource, "question": QuestionSource, "steps": StepSource}


def _convert_validation_error(text: str, error: str) -> LessonError:
    """Convert a msgspec validation error to a `LessonError` in plain words.

    A path such as `$.steps[2].wait` is replaced by the step's number and line, and the field.
    """
    message, _, path = error.partition(" - at `$")
    for phrase, words in _PHRASES.items():
        message = message.replace(phrase, words)
    if error.startswith(_UNKNOWN_FIELD):
        table = next((table for name, table in _TABLES.items() if name in path), LessonSource)
        message += f"; the fields are {', '.join(table.__struct_fields__)}"
    step = None
    if found := re.match(r"\.steps\[(\d+)\]", path):
        step = step_location(text, int(found[1]) + 1)
        path = path[found.end() :]
    path = re.sub(r"choices\[(\d+)\]", lambda choice: f"choice {int(choice[1]) + 1}", path)
    return LessonError(
        ": ".join(filter(None, (path.strip(".`").replace(".", ", "), message))), step
    )


# --- parsed: conditions and scenario are valid ----------------------------------------------------


#: The maximum size of a lesson file, in bytes.
MAX_LESSON_BYTES = 200_000
#: The default rules version for a lesson that runs a user's node. It is the version of the first
#: release that supported nodes.
_NODE_RULES = 7
#: The views and panels that a step can highlight.
VIEWS = ("ring", "attributes", "members", "messages", "history", "counts")
PANELS = ("selected", "faults", "grade", "properties", "operations", "timeline")


class ParsedStep(msgspec.Struct, frozen=True):
    """A lesson step whose fields have been parsed.

    Attributes:
        location: Where the step is in the file, for error messages.
        wait: The condition to wait for, or None if the learner must find a bug instead.
        predictions: For each answer to the step's question, what must happen for it to be right.
    """

    location: StepLocation
    source: StepSource
    wait: Condition | None
    highlights: Sequence[Highlight]
    predictions: Sequence[Prediction]


class ParsedLesson(msgspec.Struct, frozen=True):
    """A lesson whose scenario and steps have been parsed, but whose scenario has not been run."""

    name: str
    source: LessonSource
    scenario: Scenario
    steps: Sequence[ParsedStep]


def read_lesson(path: Path) -> ParsedLesson:
    """Read and parse a lesson file. Raises `LessonError` if it is invalid or unreadable."""
    try:
        text = read_file(path, MAX_LESSON_BYTES).log_notes(path.name)
    except OSError as error:
        raise LessonError(
            f"{path}: cannot be read ({error.strerror}); pass the path of a .toml file"
        ) from None
    except IntakeError as error:
        raise LessonError(f"{path.name}: {error}") from None
    return parse_lesson(unwrap(text).log_notes(path.name), path.stem.removesuffix(".toml"))


def parse_lesson(text: str, name: str) -> ParsedLesson:
    """Parse the TOML text of the lesson called `name`. Raises `LessonError` if it is invalid."""
    try:
        return _parse(name, unwrap(text.removeprefix("\ufeff")).text)
    except LessonError as error:
        raise error.at(f"{name}.toml") from None


def _parse(name: str, text: str) -> ParsedLesson:
    source = parse_source(text)
    if not source.steps:
        raise LessonError(
            "the lesson has no steps; add a [[steps]] table with the fields `wait` and `text`"
        )
    steps = [
        _parse_step(step_location(text, number), step)
        for number, step in enumerate(source.steps, start=1)
    ]
    if source.form == "story" and any(step.hunt for step in source.steps):
        raise LessonError(
            'a step of a story cannot have the field `hunt`; remove the line `form = "story"`'
        )
    scenario = _load_scenario(name, source)
    keys = {vars(action).get("key") for action in scenario.timeline}
    return ParsedLesson(
        name, source, scenario, [_normalize_highlighted_keys(step, keys) for step in steps]
    )


def _normalize_highlighted_keys(step: ParsedStep, keys: Container[object]) -> ParsedStep:
    """Return `step` with the keys that it highlights cleaned up: `"coffee"` becomes `coffee`.

    A key that is spelled exactly like one of the scenario's `keys` is left unchanged.
    """
    highlights = []
    for highlight in step.highlights:
        if highlight.what in keys:
            highlights.append(highlight)
        else:
            highlights.append(Highlight(highlight.kind, read_word(highlight.what)))
    return msgspec.structs.replace(step, highlights=highlights)


def _parse_step(location: StepLocation, source: StepSource) -> ParsedStep:
    try:
        if bool(source.wait) == bool(source.hunt):
            raise LessonError(
                "a step needs exactly one of these fields: `wait` (a condition) or `hunt` (the "
                "name of a store)"
            )
        wait = parse_condition(source.wait) if source.wait else None
        highlights = [_parse_highlight(text) for text in source.highlight]
        predictions = []
        if source.hunt:
            _check_hunt(source)
        elif question := source.question:
            if question.rules:
                raise LessonError(
                    "a question can have the field `rules` only if its step has the field `hunt`"
                )
            if len(question.choices) < 2:
                raise LessonError("a question needs at least two choices")
            predictions = [parse_prediction(choice.when) for choice in question.choices]
    except LessonError as error:
        raise error.at(location) from None
    return ParsedStep(location, source, wait, highlights, predictions)


def _check_hunt(source: StepSource) -> None:
    """Validate a step in which the learner searches for a bug. Raises `LessonError` if invalid.

    `source.hunt` must name a buggy store. The step's question must list known protocol rules,
    including the rule that this store lacks.
    """
    if source.hunt not in BUGGY_STORES:
        raise LessonError(
            f"hunt: there is no store {source.hunt!r}; use one of {_quoted(BUGGY_STORES)}"
        )
    if source.question is None or source.question.choices:
        raise LessonError(
            "a step with the field `hunt` needs a question with the field `rules` instead of "
            '`choices`, such as rules = ["quorum", ...]'
        )
    known = [case.rule for case in BUGGY_STORES.values()]
    if unknown := [rule for rule in source.question.rules if rule not in known]:
        raise LessonError(f"there is no rule {unknown[0]!r}; choose from {_quoted(known)}")
    if BUGGY_STORES[source.hunt].rule not in source.question.rules:
        raise LessonError(
            f"the question's field `rules` must include the rule that the store {source.hunt} "
            "breaks"
        )


def _quoted(names: Iterable[str]) -> str:
    return ", ".join(map(repr, names))


def _parse_highlight(text: str) -> Highlight:
    kind, name = (*text.split(maxsplit=1), "", "")[:2]
    kind = kind.lower()
    name = name if kind == "key" else read_word(name).lower()
    known = {"view": VIEWS, "panel": PANELS, "property": PROPERTY_NAMES}
    if kind in known and name in known[kind]:
        return Highlight(kind, name)  # type: ignore[arg-type]
    if (kind in ("peer", "observer", "operation") and name.isdecimal()) or (kind == "key" and name):
        return Highlight(kind, name)  # type: ignore[arg-type]
    raise LessonError(
        f"{text!r} cannot be highlighted; use one of these forms: peer 3, observer 3, key coffee, "
        f"operation 3, property accuracy, view {'|'.join(VIEWS)} or panel {'|'.join(PANELS)}"
    )


def _load_scenario(name: str, source: LessonSource) -> Scenario:
    text = source.scenario
    if "\n" not in text.strip() and not re.search("[:=]", text):
        files = shipped()
        text = text.strip().lower().removesuffix(".conf")
        if text not in files:
            raise LessonError(
                f"there is no built-in scenario {text!r}; use one of {', '.join(files)}, or write "
                'the text of your scenario between """ and """'
            )
        name = text
        text = files[text].read_text(encoding="utf-8")
    if source.seed is not None:
        text = f"{text.rstrip()}\nSEED: {source.seed}\n"
    elif not re.search(r"(?im)^[^\w#/;%\n]*SEED[^\w#]+\d", text):
        raise LessonError("the scenario has no seed; add a line such as seed = 7 before [[steps]]")
    try:
        # The steps fit only one particular run. Lessons from release 0.6 name no rules version, so
        # the default must be the oldest version.
        scenario = parse_scenario(text, name, "scenario", OLDEST_RULES)
        return parse_scenario(text, name, "scenario", _NODE_RULES) if scenario.code else scenario
    except ScenarioError as error:
        raise LessonError(str(error)) from None

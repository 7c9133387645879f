"""Lessons: their TOML files, the parsed form, and the resolved form that the page shows."""

import json
import re
import tomllib
from collections.abc import Container, Iterable, Iterator, Sequence
from pathlib import Path
from typing import Literal

import msgspec

from ringscope.faults.fault import Fault
from ringscope.faults.registry import parse_action
from ringscope.intake import IntakeError, read_file, unwrap
from ringscope.intake.values import read_word
from ringscope.protocol.store.buggy_stores import BUGGY_STORES
from ringscope.scenario import Scenario, ScenarioError, parse_scenario, shipped
from ringscope.scenario.rules import OLDEST_RULES
from ringscope.teaching.lessons.conditions import (
    PROPERTY_NAMES,
    Condition,
    LessonError,
    Prediction,
    StepPlace,
    parse_condition,
    parse_prediction,
)
from ringscope.teaching.lessons.toml_spelling import read_toml, split_lines
from ringscope.why.operation_trace import OperationTrace

# --- resolved: the simulator has decided ticks, answers and figures -------------------------------


#: What the stage shows: also the highlighted views and panels of the workbench, or only the ring.
LessonForm = Literal["workbench", "story"]


class Choice(msgspec.Struct, frozen=True):
    """A possible answer: whether the simulator did this, and the explanation after answering."""

    text: str
    right: bool
    because: str


class QuizQuestion(msgspec.Struct, frozen=True, omit_defaults=True):
    """A question to answer before the run continues; exactly one choice is right.

    decided: number of ticks that are over when the run has shown the answer; left out if that is
    at the next step, or if the question is no prediction.
    """

    ask: str
    choices: Sequence[Choice]
    decided: int | None = None


class Highlight(msgspec.Struct, frozen=True):
    """Something to highlight, such as `peer`, `3`."""

    kind: Literal["peer", "key", "operation", "observer", "view", "panel", "property"]
    what: str


class Carrier(msgspec.Struct, frozen=True):
    """A message of `kind` from `source`, after which `target` listed `member`."""

    kind: str
    source: int
    target: int
    member: int


class LessonStep(msgspec.Struct, frozen=True):
    """A step: the run plays until `tick` ticks are over, then text and question are shown.

    text: paragraphs, with `*emphasis*` and code between backticks.
    question: to be answered before the next step.
    chapter: title of the chapter that begins here, else "".
    since: a story plays the run from this number of ticks to `tick`; None: it only shows `tick`.
    asked: messages and answers of the highlighted operations.
    hunt: scenario in which the learner has to find a failure before the question; else None.
    wrong: whether it shows a wrong answer or a mistake, in the colour of failure.
    suggest: action lines without `AT <tick>`, for the learner to try in a branch from here.
    values: peers and the values of their copies of the highlighted key.
    offers: the label of a button for each line of `suggest`.
    carrier: the message that has just made the highlighted observer list the highlighted peer;
    null if there is none. It is known only for users' code.
    warnings: for the lesson's author, about highlights that change nothing.
    """

    tick: int
    text: str
    highlights: Sequence[Highlight]
    question: QuizQuestion | None
    chapter: str = ""
    since: int | None = None
    asked: Sequence[OperationTrace] = ()
    hunt: str | None = None
    wrong: bool = False
    suggest: Sequence[str] = ()
    values: Sequence[tuple[int, str]] = ()
    offers: Sequence[str] = ()
    carrier: Carrier | None = None
    warnings: Sequence[str] = ()


def button_labels(lines: Iterable[str]) -> list[str]:
    """Return the label of a button for each action line; an operation is its own label."""

    def label(line: str) -> str:
        try:
            action = parse_action(line, 0)
        except ScenarioError:  # the operation of a workload
            return line
        return action.button_label() if isinstance(action, Fault) else line

    return [*map(label, lines)]


class LessonInfo(msgspec.Struct, frozen=True):
    """An entry in the list of lessons.  `minutes`: roughly how long it takes."""

    name: str
    title: str
    summary: str
    minutes: int
    steps: int


class Lesson(msgspec.Struct, frozen=True):
    """A lesson.  `conf`: text of its scenario, with a seed."""

    name: str
    title: str
    summary: str
    minutes: int
    conf: str
    steps: Sequence[LessonStep]
    form: LessonForm = "workbench"


# --- source: the content of a TOML file -----------------------------------------------------------


class ChoiceSource(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A possible answer, right if the prediction `when` comes true."""

    text: str
    when: str
    because: str


class QuestionSource(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A question with choices or, in a step with a `hunt`, with rules: the store lacks one."""

    ask: str
    choices: Sequence[ChoiceSource] = ()
    rules: Sequence[str] = ()


class StepSource(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A step.

    wait: condition that the run has to reach; "" if there is a `hunt`.
    name: for placeholders `{name}` in later texts.
    chapter: title of the chapter that begins here.
    span: number of ticks that are played before the step.
    hunt: name of a store in which the learner has to find a failure.
    wrong: the step has the colour of failure.
    suggest: action lines without `AT <tick>`; *Try it yourself* begins at this step.
    """

    text: str
    wait: str = ""
    name: str = ""
    chapter: str = ""
    span: int = 0
    highlight: Sequence[str] = ()
    question: QuestionSource | None = None
    hunt: str = ""
    wrong: bool = False
    suggest: Sequence[str] = ()


class LessonSource(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """The content of a lesson's file.  `scenario`: a text, or the name of a shipped one."""

    title: str
    summary: str
    minutes: int
    scenario: str
    steps: Sequence[StepSource]
    seed: int | None = None
    form: LessonForm = "workbench"


class EditedLesson(msgspec.Struct, frozen=True):
    """A lesson for an editor: its file as `text` and as values, and what the run makes of it."""

    text: str
    source: LessonSource
    lesson: Lesson


def parse_source(text: str) -> LessonSource:
    """Return the content of a lesson's file; raises `LessonError` with the line of the mistake."""
    try:
        return msgspec.convert(read_toml(text, LessonSource), LessonSource)
    except tomllib.TOMLDecodeError as error:
        raise _toml_mistake(text, str(error)) from None
    except msgspec.ValidationError as error:
        raise _field_mistake(text, str(error)) from None
    except (RecursionError, ValueError):
        raise LessonError(f"it has too many brackets or digits in a row\n{_SYNTAX}") from None


def format_source(source: LessonSource) -> str:
    """Return the TOML file of a lesson."""
    lines = [*_assignments(source, "steps")]
    for step in source.steps:
        lines += ["", "[[steps]]", *_assignments(step, "question")]
        if step.question:
            lines += ["", "[steps.question]", *_assignments(step.question, "choices")]
            for choice in step.question.choices:
                lines += ["", "[[steps.question.choices]]", *_assignments(choice, "")]
    return "\n".join(lines) + "\n"


def _assignments(table: msgspec.Struct, without: str) -> Iterator[str]:
    """Yield `name = value` for each field, except for default values and the field `without`."""
    for field in msgspec.structs.fields(table):
        value = getattr(table, field.name)
        if field.name == without or value in (field.default, []):
            continue
        # JSON strings and lists are valid in TOML, but for one control character.
        text = json.dumps(value, ensure_ascii=False).replace("\x7f", "\\u007f")
        if isinstance(value, str) and "\n" in value:
            quotes = '\\"' if '"""' in value or value.endswith('"') else '"'
            parts = text[1:-1].split("\\\\")  # the n after an escaped backslash is a letter
            text = "\\\\".join(part.replace("\\n", "\n").replace('\\"', quotes) for part in parts)
            text = f'"""\n{text}"""'
        yield f"{field.name} = {text}"


def step_location(text: str, number: int) -> StepPlace:
    """Return the place of a step in the text of its lesson."""
    lines = enumerate(text.split("\n"), start=1)
    heads = [number for number, line in lines if line.strip().startswith("[[steps]]")]
    return StepPlace(number, heads[number - 1] if number <= len(heads) else None)


_SYNTAX = (
    'Write texts between " and ", longer ones between """ and """.  Each step begins with '
    "[[steps]], its question with [steps.question], each choice with [[steps.question.choices]]."
)


def _toml_mistake(text: str, error: str) -> LessonError:
    """Return the error of the TOML parser with the line that it is about, and the usual syntax."""
    message, _, location = error.partition(" (at ")
    if found := re.match(r"line (\d+)", location):
        line = split_lines(text)[int(found[1]) - 1]
        message = f"{found[0]} cannot be read ({message}): {line.strip()}"
    return LessonError(f"{message}\n{_SYNTAX}", line=int(found[1]) if found else None)


_UNKNOWN_FIELD = "Object contains unknown field"
#: Phrases of msgspec, and what stands for them in messages to authors of lessons.
_PHRASES = {
    "Object missing required field": "there is no",
    _UNKNOWN_FIELD: "there is no field",
    "Expected": "expected",
    "got": "found",
    "`int`": "a number",
    "`str`": "a text",
    "`array`": "a list between [ and ]",
    "`object`": "a table",
}
_TABLES = {"choices": ChoiceSource, "question": QuestionSource, "steps": StepSource}


def _field_mistake(text: str, error: str) -> LessonError:
    """Return msgspec's error in plain words, with the step in place of `$.steps[2].wait`."""
    message, _, path = error.partition(" - at `$")
    for phrase, words in _PHRASES.items():
        message = message.replace(phrase, words)
    if error.startswith(_UNKNOWN_FIELD):
        table = next((table for name, table in _TABLES.items() if name in path), LessonSource)
        message += f"; the fields are {', '.join(table.__struct_fields__)}"
    step = None
    if found := re.match(r"\.steps\[(\d+)\]", path):
        step, path = step_location(text, int(found[1]) + 1), path[found.end() :]
    path = re.sub(r"choices\[(\d+)\]", lambda choice: f"choice {int(choice[1]) + 1}", path)
    return LessonError(
        ": ".join(filter(None, (path.strip(".`").replace(".", ", "), message))), step
    )


# --- parsed: conditions and scenario are valid ----------------------------------------------------


#: The largest lesson, in bytes.
MAX_FILE = 200_000
#: Of a lesson with a node that names no rules: those of the first release with nodes.
_NODE_RULES = 7
#: What a step can highlight on the page.
VIEWS = ("ring", "attributes", "members", "messages", "history", "counts")
PANELS = ("selected", "faults", "grade", "properties", "operations", "timeline")


class ParsedStep(msgspec.Struct, frozen=True):
    """A step with parsed conditions.

    location: for error messages.
    wait: None for a hunt.
    predictions: of the question's choices.
    """

    location: StepPlace
    source: StepSource
    wait: Condition | None
    highlights: Sequence[Highlight]
    predictions: Sequence[Prediction]


class ParsedLesson(msgspec.Struct, frozen=True):
    """A lesson that is ready to be resolved by a run."""

    name: str
    source: LessonSource
    scenario: Scenario
    steps: Sequence[ParsedStep]


def read_lesson(path: Path) -> ParsedLesson:
    """Read the lesson at `path`; raises `LessonError`, also if the file cannot be read."""
    try:
        text = read_file(path, MAX_FILE).reported(path.name)
    except OSError as error:
        raise LessonError(f"{path}: cannot be read ({error.strerror}); name a .toml file") from None
    except IntakeError as error:
        raise LessonError(f"{path.name}: {error}") from None
    return parse_lesson(unwrap(text).reported(path.name), path.stem.removesuffix(".toml"))


def parse_lesson(text: str, name: str) -> ParsedLesson:
    """Parse the text of the file `name`.toml; raises `LessonError`."""
    try:
        return _parse(name, unwrap(text.removeprefix("\ufeff")).text)
    except LessonError as error:
        raise error.at(f"{name}.toml") from None


def _parse(name: str, text: str) -> ParsedLesson:
    source = parse_source(text)
    if not source.steps:
        raise LessonError("there are no steps; write a table [[steps]] with wait and text")
    steps = [
        _parse_step(step_location(text, number), step)
        for number, step in enumerate(source.steps, start=1)
    ]
    if source.form == "story" and any(step.hunt for step in source.steps):
        raise LessonError("a story cannot hunt for failures; leave out its form")
    scenario = _scenario(name, source)
    keys = {vars(action).get("key") for action in scenario.timeline}
    return ParsedLesson(name, source, scenario, [_with_keys(step, keys) for step in steps])


def _with_keys(step: ParsedStep, keys: Container[object]) -> ParsedStep:
    """Return the step with its highlighted keys as the scenario has read them."""
    highlights = [
        one if one.what in keys else Highlight(one.kind, read_word(one.what))
        for one in step.highlights
    ]
    return msgspec.structs.replace(step, highlights=highlights)


def _parse_step(location: StepPlace, source: StepSource) -> ParsedStep:
    try:
        if bool(source.wait) == bool(source.hunt):
            raise LessonError("a step needs a condition in wait, or else a store in hunt")
        wait = parse_condition(source.wait) if source.wait else None
        highlights = [_parse_highlight(text) for text in source.highlight]
        predictions = []
        if source.hunt:
            _check_hunt(source)
        elif question := source.question:
            if question.rules:
                raise LessonError("a question can have rules only in a step with a hunt")
            if len(question.choices) < 2:
                raise LessonError("a question needs at least two choices")
            predictions = [parse_prediction(choice.when) for choice in question.choices]
    except LessonError as error:
        raise error.at(location) from None
    return ParsedStep(location, source, wait, highlights, predictions)


def _check_hunt(source: StepSource) -> None:
    """Raise `LessonError` unless the store of a step lacks one of the rules in its question."""
    if source.hunt not in BUGGY_STORES:
        raise LessonError(
            f"there is no store {source.hunt!r} to hunt; name one of {_quoted(BUGGY_STORES)}"
        )
    if source.question is None or source.question.choices:
        raise LessonError('a hunt needs a question with rules, such as rules = ["quorum", ...]')
    known = [case.rule for case in BUGGY_STORES.values()]
    if unknown := [rule for rule in source.question.rules if rule not in known]:
        raise LessonError(f"there is no rule {unknown[0]!r}; name some of {_quoted(known)}")
    if BUGGY_STORES[source.hunt].rule not in source.question.rules:
        raise LessonError(f"the rule that {source.hunt} lacks is not among the rules")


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
        f"{text!r} cannot be highlighted; write peer 3, observer 3, key coffee, operation 3, "
        f"property accuracy, view {'|'.join(VIEWS)} or panel {'|'.join(PANELS)}"
    )


def _scenario(name: str, source: LessonSource) -> Scenario:
    text = source.scenario
    if "\n" not in text.strip() and not re.search("[:=]", text):
        files, text = shipped(), text.strip().lower().removesuffix(".conf")
        if text not in files:
            raise LessonError(
                f"there is no shipped scenario {text!r}; name one of {', '.join(files)}, or write "
                'its text between """'
            )
        name, text = text, files[text].read_text(encoding="utf-8")
    if source.seed is not None:
        text = f"{text.rstrip()}\nSEED: {source.seed}\n"
    elif not re.search(r"(?im)^[^\w#/;%\n]*SEED[^\w#]+\d", text):
        raise LessonError("the scenario has no seed; add a line such as seed = 7 before [[steps]]")
    try:
        # The steps fit one run only, and lessons of release 0.6 do not name its rules.
        scenario = parse_scenario(text, name, "scenario", OLDEST_RULES)
        return parse_scenario(text, name, "scenario", _NODE_RULES) if scenario.code else scenario
    except ScenarioError as error:
        raise LessonError(str(error)) from None

"""The two forms of a lesson that are stored or sent. `lesson_file` reads them from a file.

`LessonSource` mirrors the TOML file. `Lesson` is the resolved form that the page shows, in which a
run has determined the tick of each step and the right answers.
"""

import json
from collections.abc import Iterable, Iterator, Sequence
from typing import Literal

import msgspec

from ringscope.analysis.why.operation_trace import OperationTrace
from ringscope.simulation.faults.fault import Fault
from ringscope.simulation.faults.registry import parse_action
from ringscope.simulation.scenario import ScenarioError

# --- resolved: the simulator has decided ticks, answers and figures -------------------------------


#: The layout of a lesson. "workbench" can show highlighted views and panels, while "story" shows
#: only the ring.
LessonForm = Literal["workbench", "story"]


class Choice(msgspec.Struct, frozen=True):
    """One possible answer to a question in a lesson.

    Attributes:
        right: Whether this is the correct answer.
        because: The explanation that is shown after the learner has answered.
    """

    text: str
    right: bool
    because: str


class QuizQuestion(msgspec.Struct, frozen=True, omit_defaults=True):
    """A multiple-choice question in a lesson. Exactly one choice is right.

    Attributes:
        ask: The text of the question.
        decided: How many ticks must have run before the answer is visible. It is omitted if the
            lesson's next step shows the answer, or if the question is not about what happens next.
    """

    ask: str
    choices: Sequence[Choice]
    decided: int | None = None


class Highlight(msgspec.Struct, frozen=True):
    """Something that a lesson step points out on the page, such as a peer or a key.

    `what` names it. For example, peer 3 has the `kind` "peer" and the `what` "3".
    """

    kind: Literal["peer", "key", "operation", "observer", "view", "panel", "property"]
    what: str


class Carrier(msgspec.Struct, frozen=True):
    """The message that caused peer `target` to add `member` to its member list.

    `kind` is the type of the message, and `source` is its sender.
    """

    kind: str
    source: int
    target: int
    member: int


class LessonStep(msgspec.Struct, frozen=True):
    """One step of a lesson: the run advances to `tick`, then the text and question are shown.

    Attributes:
        tick: The number of completed ticks at this step.
        text: Paragraphs that may contain `*emphasis*` and code between backticks.
        question: A question that the learner must answer before the next step.
        chapter: The title of the chapter that begins here, or "".
        since: The tick from which the run is animated up to `tick`, or null for no animation.
        asked: For each highlighted client operation, its messages and the replicas' answers.
        hunt: The text of a scenario in which the learner must find a failure before the question.
        wrong: Whether the step shows a wrong answer or a mistake, and is coloured as a failure.
        suggest: Actions, such as `FAIL 3`, that the learner can try in a copy of the run.
        values: The copies of the highlighted key, as (peer, value) pairs.
        offers: The button label for each line of `suggest`.
        carrier: If the step shows one peer adding another to its member list, the message that
            caused this. It is known only for users' code.
        warnings: Warnings for the author, such as about highlights that have no effect.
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
    """Return a button label for each action line. A client operation's label is the line itself."""

    def label(line: str) -> str:
        try:
            action = parse_action(line, 0)
        except ScenarioError:  # A workload's operation cannot be parsed without the workload.
            return line
        return action.button_label() if isinstance(action, Fault) else line

    return list(map(label, lines))


class LessonInfo(msgspec.Struct, frozen=True):
    """An entry in the list of lessons. `minutes` is the estimated time to take the lesson."""

    name: str
    title: str
    summary: str
    minutes: int
    steps: int


class Lesson(msgspec.Struct, frozen=True):
    """A lesson that is ready to be shown.

    `conf` is the text of its scenario. It is empty for a lesson that was generated from a log.
    """

    name: str
    title: str
    summary: str
    minutes: int
    conf: str
    steps: Sequence[LessonStep]
    form: LessonForm = "workbench"


# --- source: the content of a TOML file -----------------------------------------------------------


class ChoiceSource(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A possible answer in a lesson file. It is right if the prediction `when` comes true."""

    text: str
    when: str
    because: str


class QuestionSource(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A question as it is written in a lesson file.

    Attributes:
        ask: The text of the question.
        choices: The possible answers to an ordinary question.
        rules: Names of protocol rules, used instead of `choices` if the step shows a buggy store.
            The learner must pick the rule that this store lacks.
    """

    ask: str
    choices: Sequence[ChoiceSource] = ()
    rules: Sequence[str] = ()


class StepSource(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A step as it is written in a lesson file. It must have either `wait` or `hunt`.

    Attributes:
        wait: The run advances until this condition is true, such as `peer 3 is down`.
        hunt: The name of a buggy store in which the learner must find a failure.
        name: Lets this and later texts refer to the step's tick with the placeholder `{name}`.
        chapter: The title of the chapter that begins here.
        span: How many of the ticks leading up to this step are shown as an animation.
        wrong: Whether the step is coloured as a failure.
        suggest: Actions, such as `FAIL 3`, that the learner is invited to try at this step.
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
    """The content of a lesson file. `scenario` is a scenario's text, or a shipped one's name."""

    title: str
    summary: str
    minutes: int
    scenario: str
    steps: Sequence[StepSource]
    seed: int | None = None
    form: LessonForm = "workbench"


class EditedLesson(msgspec.Struct, frozen=True):
    """A lesson in the three forms that the editor needs.

    Attributes:
        text: The TOML file.
        source: The fields of that file.
        lesson: The result of running the lesson's scenario.
    """

    text: str
    source: LessonSource
    lesson: Lesson


def format_source(source: LessonSource) -> str:
    """Return the text of a TOML file for `source`, leaving out fields with default values."""
    lines = list(_assignments(source, "steps"))
    for step in source.steps:
        lines += ["", "[[steps]]", *_assignments(step, "question")]
        if step.question:
            lines += ["", "[steps.question]", *_assignments(step.question, "choices")]
            for choice in step.question.choices:
                lines += ["", "[[steps.question.choices]]", *_assignments(choice, "")]
    return "\n".join(lines) + "\n"


def _assignments(table: msgspec.Struct, without: str) -> Iterator[str]:
    """Yield a TOML line `name = value` for each field of `table` that differs from its default.

    The field named `without` is skipped.
    """
    for field in msgspec.structs.fields(table):
        value = getattr(table, field.name)
        if field.name == without or value in (field.default, []):
            continue
        # JSON strings and lists are valid TOML, except that TOML requires DEL to be escaped.
        text = json.dumps(value, ensure_ascii=False).replace("\x7f", "\\u007f")
        if isinstance(value, str) and "\n" in value:
            quotes = '\\"' if '"""' in value or value.endswith('"') else '"'
            # Split at escaped backslashes, so that an "n" after one is not read as a newline.
            parts = text[1:-1].split("\\\\")
            text = "\\\\".join(part.replace("\\n", "\n").replace('\\"', quotes) for part in parts)
            text = f'"""\n{text}"""'
        yield f"{field.name} = {text}"

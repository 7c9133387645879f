"""Open a lesson that was shared with an earlier release, leaving out the parts that now fail.

A release may change how a property such as durability is checked, which can break a lesson. Its
link may be printed in a handout, and its readers cannot fix it. So if the old checks in
`old_rules` do not help, we drop the failing parts. New lessons do not get this treatment.
"""

from contextlib import suppress

from msgspec.structs import replace

from ringscope.analysis.lessons.conditions import LessonError, parse_condition
from ringscope.analysis.lessons.forms import Lesson
from ringscope.analysis.lessons.lesson_file import ParsedLesson, ParsedStep
from ringscope.analysis.lessons.old_rules import NOTE_PREFIX, depends_on_verdicts
from ringscope.analysis.lessons.resolve import NeverTrueError, resolve_lesson
from ringscope.simulation.scenario import ScenarioError

_NO_QUESTION = "The step's question is left out, because it no longer has exactly one right answer."
_NO_CONDITION = (
    "The event that this step describes no longer happens in this run. So the lesson shows the "
    "step without waiting for the event."
)


def resolve_stored_lesson(lesson: ParsedLesson, node: str | None = None) -> Lesson:
    """Like `resolve_lesson`, but tolerate steps that a newer release may have broken.

    If a step waits for something that never happens, or its question has no single right answer,
    that part is replaced by a note. This applies only to lessons that test a property such as
    durability. Other errors raise `LessonError`.

    `node` is the reference of the code that the lesson was shared with, if that is known.
    """
    if node and node != lesson.scenario.node:
        # A lesson follows its author's edits of their own node, for as long as its steps fit.
        if not lesson.scenario._versions:
            with suppress(LessonError):
                return resolve_lesson(lesson)
        with suppress(ScenarioError):
            lesson = replace(lesson, scenario=lesson.scenario.with_(node=node))
    may_be_outdated = depends_on_verdicts(lesson)
    while True:
        try:
            return resolve_lesson(lesson)
        except LessonError as error:
            if error.step is None or not may_be_outdated:
                raise
            steps = list(lesson.steps)
            index = error.step.number - 1
            simpler = _simplify(steps[index], is_never_reached=isinstance(error, NeverTrueError))
            if simpler is None:
                raise
            steps[index] = simpler
            lesson = replace(lesson, steps=steps)


def _simplify(step: ParsedStep, *, is_never_reached: bool) -> ParsedStep | None:
    """Return `step` with its failing part replaced by a note, or None if there is no such part.

    That part is the condition that it waits for if `is_never_reached`, and otherwise its question.
    """
    if is_never_reached:
        # "tick 0" is always true, so the step is shown at the same tick as the previous step.
        step = replace(step, wait=parse_condition("tick 0"))
        note = _NO_CONDITION
    elif step.predictions:
        step = replace(step, source=replace(step.source, question=None), predictions=())
        note = _NO_QUESTION
    else:
        return None
    text = f"{step.source.text.strip()}\n\n{NOTE_PREFIX} {note}"
    return replace(step, source=replace(step.source, text=text))

"""Open a lesson that a server has stored, even if the current property verdicts do not fit it.

The lesson was valid when it was shared, and its address may be printed in a handout. Its readers
cannot fix it. `_earlier_verdicts` reproduces the known changes of verdicts exactly, and this module
is the last resort for all other changes. It is never used for a lesson that is being written or
shared.
"""

from msgspec.structs import replace

from ringscope.teaching.lessons._earlier_verdicts import NOTE_PREFIX, depends_on_verdicts
from ringscope.teaching.lessons.conditions import LessonError, parse_condition
from ringscope.teaching.lessons.lesson_file import Lesson, ParsedLesson, ParsedStep
from ringscope.teaching.lessons.resolve import _NeverTrueError, resolve_lesson

_NO_QUESTION = "Its question is left out, because it no longer has one right answer."
_NO_CONDITION = "What it describes no longer happens in this run, so it is shown without waiting."


def resolve_stored_lesson(lesson: ParsedLesson) -> Lesson:
    """Run a stored lesson's scenario and build its steps, dropping parts that no longer fit.

    A condition that is never reached, or a question without one right answer, is replaced by a
    note. This is done only for lessons that test a property, whose definition may have changed. Any
    other mistake raises `LessonError`.
    """
    may_be_outdated = depends_on_verdicts(lesson)
    while True:
        try:
            return resolve_lesson(lesson)
        except LessonError as error:
            if error.step is None or not may_be_outdated:
                raise
            steps, index = list(lesson.steps), error.step.number - 1
            simpler = _simplify(steps[index], is_never_reached=isinstance(error, _NeverTrueError))
            if simpler is None:
                raise
            steps[index] = simpler
            lesson = replace(lesson, steps=steps)


def _simplify(step: ParsedStep, *, is_never_reached: bool) -> ParsedStep | None:
    """Return a copy of a lesson step without the part that no longer fits the run, or None.

    If `is_never_reached` is True, the condition that the step waits for is removed. Otherwise its
    question is removed. None means that it has no question about the run to remove.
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

"""Extend the advice for a student with the C++ condition, jump or argument that explains a defect.

The text reports what the code did in a traced run. A line goes into the heading only if it made the
wrong decision from plausible values. A condition that only got wrong values is not blamed.
"""

from msgspec.structs import replace

from ringscope.checking.course.report import Cause
from ringscope.grading.advice.branches.missing_step import explain_missing_step
from ringscope.grading.advice.branches.questions import WrongStep, find_question
from ringscope.grading.advice.branches.trace import instrument
from ringscope.grading.advice.branches.wrong_step import explain_wrong_step
from ringscope.grading.advice.crash_notes import split_crash_note
from ringscope.grading.advice.live_run import LiveRun
from ringscope.grading.advice.location import describe_related_code


def with_branch(cause: Cause, live: LiveRun) -> Cause:
    """Return `cause` extended by the C++ condition or jump that explains it, if one is found.

    This compiles the student's files once more and repeats the run, which takes some seconds.
    """
    question = find_question(cause, live)
    if question is None or cause.place or not cause.shows_at or not live.is_plain:
        return cause
    code = instrument(live, cause.shows_at.rpartition(":")[0])
    # What the trace shows replaces the general pointer to the code.
    bare, note = split_crash_note(cause)
    bare = replace(bare, finding=bare.finding.removesuffix(describe_related_code(cause, live)))
    if isinstance(question, WrongStep):
        explained = explain_wrong_step(bare, live, code, question)
    else:
        explained = explain_missing_step(bare, live, code, question)
    if explained.finding == bare.finding:
        return cause
    return replace(explained, finding=explained.finding + note)

"""Tasks that explain a run by computing it again: messages, causes, stories and saved pages."""

from collections.abc import Iterator

import msgspec
from msgspec.structs import replace

from ringscope.analysis.exports.traces import ExportTooLargeError
from ringscope.analysis.lessons.forms import Lesson
from ringscope.analysis.runs.engine import RunGrade
from ringscope.analysis.runs.saved_page import SaveError, save_run, saved_page
from ringscope.analysis.stories.build import build_story, story_to_toml
from ringscope.analysis.why.check import explain_check
from ringscope.analysis.why.explanation import Explanation
from ringscope.analysis.why.other_run import with_other_run
from ringscope.analysis.why.programs import with_output
from ringscope.analysis.why.queries import Query
from ringscope.grading.submissions.current_grade import causes_of_check
from ringscope.server.jobs.task import TaskContext, task
from ringscope.server.problems import as_invalid, conflict, invalid
from ringscope.server.runs.given_grade import complete_given_grade
from ringscope.server.runs.tasks import cached_rerun
from ringscope.server.storage.stored_run import StoredRun
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.rerun import QueryError
from ringscope.support.private_code import hide_code_in_json


@task("inquiries")
def answer_query(
    context: TaskContext, inputs: RunInputs, query: Query, until: int
) -> Iterator[bytes]:
    """Yield the answer to `query` as JSON, considering only the ticks before `until`."""
    with as_invalid(QueryError):
        answer = query.answer(rerun := cached_rerun(inputs, until, context))
        if isinstance(answer, Explanation):
            answer = with_other_run(with_output(answer, rerun), inputs)
        yield msgspec.json.encode(answer)


@task("inquiries")
def answer_about_check(
    context: TaskContext, inputs: RunInputs, check: str, until: int, is_final: bool
) -> Iterator[bytes]:
    """Yield an explanation, as JSON, of why a grading check passes or fails after `until` ticks.

    If `is_final` is true, the run is graded as if it ended at that tick.
    """
    with as_invalid(QueryError):
        answer = explain_check(inputs, check, until, is_final, context.yield_now, causes_of_check)
        answer = with_output(answer, inputs.rerun(until, context.yield_now))
        yield msgspec.json.encode(with_other_run(answer, inputs))


@task("inquiries")
def stream_story(context: TaskContext, inputs: RunInputs) -> Iterator[bytes]:
    """Yield the run's story (scenes with captions) in increasingly complete versions.

    Each version is a `Lesson`, encoded as one line of JSON.
    """
    for lesson in build_story(cached_rerun(inputs, inputs.ticks, context)):
        yield msgspec.json.encode(lesson) + b"\n"


@task("inquiries")
def write_lesson(context: TaskContext, inputs: RunInputs) -> Iterator[bytes]:
    """Yield the run's story (scenes with captions) as a lesson file in TOML."""
    *_, lesson = build_story(cached_rerun(inputs, inputs.ticks, context))
    if inputs.scenario.code:
        lesson = msgspec.json.decode(hide_code_in_json(msgspec.json.encode(lesson)), type=Lesson)
    yield story_to_toml(replace(lesson, conf=inputs.conf)).encode()


@task()
def save_page(
    context: TaskContext, run: StoredRun, given: RunGrade | None = None, with_code: bool = False
) -> Iterator[bytes]:
    """Yield a single HTML file that shows the run without a server.

    `given` is the final grade, if an earlier release has stored one.
    """
    try:
        saved = save_run(run.inputs, run.info(), context.yield_now)
        *earlier, last = saved.grades
        if given and last.final:
            saved = replace(saved, grades=[*earlier, complete_given_grade(given, last)])
        yield saved_page(saved, with_code=with_code).encode()
    except ExportTooLargeError as error:
        raise invalid(str(error), "too-large") from None
    except SaveError as error:
        raise conflict(str(error), "not-computable") from None

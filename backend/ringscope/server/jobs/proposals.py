"""The task that proposes how to grade an upload. It opens archives, so it runs in a worker."""

from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path

from ringscope.grading.books.mark_sheet import StaffChoices
from ringscope.grading.books.proposal import Proposal, propose_settings
from ringscope.server.jobs.log_grader import zip_limits
from ringscope.server.jobs.staff_choices import ClassFacts, uploaded_tables
from ringscope.server.jobs.task import TaskContext, task
from ringscope.server.limits import ServerLimits
from ringscope.server.problems import as_invalid
from ringscope.support.intake.files import IntakeError


@task("logs")
def propose(
    context: TaskContext,
    saved: Mapping[str, Mapping[str, str]],
    limits: ServerLimits,
    classes: Sequence[bytes] = (),
) -> Iterator[Proposal]:
    """Yield the proposal. `saved` has the saved paths by file name, for each form field.

    `classes` has the stored content of the uploader's classes, newest first.
    """
    stored = map(ClassFacts.read, classes)
    sheets = {facts.id: facts.sheet for facts in stored if facts.sheet}
    files = {name: Path(path) for name, path in saved["file"].items()}
    with as_invalid(IntakeError):
        roster, _ = uploaded_tables(saved, StaffChoices())
        yield propose_settings(files, zip_limits(limits), roster, sheets)

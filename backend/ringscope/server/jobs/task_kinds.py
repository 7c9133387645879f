"""The kinds of tasks that worker processes run, and the limits of each."""

from typing import NamedTuple

from ringscope.server.limits import ServerLimits
from ringscope.support.phrasing import verb

#: Extra processes for reading past states, because a comparison needs one for each of its runs.
_COMPARISON_PROCESSES = 2
#: Extra seconds after the time limit of a log grading, in which the worker returns its results.
_GRACE_SECONDS = 10.0
#: How long the grading process is kept between two saves of a student, in seconds. Starting a new
#: process would delay the advice by a second.
_SECONDS_BETWEEN_SAVES = 1800.0
#: How many gradings may wait for a free process. Each of them keeps its scenarios in memory.
_MAX_QUEUED_GRADINGS = 20


class TaskKind(NamedTuple):
    """The limits for the worker processes that run one kind of task.

    Attributes:
        does: Completes the phrase "the process that ..." in error messages.
        max_processes: How many of these processes may be busy at the same time.
        busy_message: The error if no process is free. `{}` is replaced by `max_processes`.
        wait: How many seconds a task waits for a free process.
        seconds: The processor time per process, or 0 for no limit.
        memory: The bytes of memory per process, or 0 for no limit.
        caches: Whether an idle process is kept, because its cache speeds up the next task about the
            same run.
        takes_spare: Whether it may use the spare process that the pool has started in advance.
        lingers: How many seconds longer than usual an idle process is kept.
        max_queued: How many jobs may wait in the background for a free process.
        needs_machine_code: Whether its tasks simulate, and so must wait for the compilation.
    """

    does: str
    max_processes: int
    busy_message: str
    wait: float = 0.0
    seconds: float = 0.0
    memory: int = 4_000_000_000
    caches: bool = False
    takes_spare: bool = True
    lingers: float = 0.0
    max_queued: int = 0
    needs_machine_code: bool = True


def task_kinds(limits: ServerLimits) -> dict[str, TaskKind]:
    """Return the limits for each kind of task, by the name used in `@task` and in `/metrics`."""
    return {
        "runs": TaskKind("computed the run", limits.large, "{} large runs are already open"),
        "looks": TaskKind(
            "computed the run", limits.large + _COMPARISON_PROCESSES,
            "earlier ticks of {} large runs are already being computed", wait=20.0, caches=True,
        ),
        "inquiries": TaskKind(
            "looked for the answer", limits.inquiries,
            "questions about {} large runs are already being answered", caches=True,
        ),
        "texts": TaskKind(
            "wrote the log", limits.transcripts, "{} logs of large runs are already being written"
        ),
        "gradings": TaskKind(
            "graded", limits.jobs,
            f"{{}} gradings are already running and {_MAX_QUEUED_GRADINGS} are waiting",
            seconds=limits.grade_seconds, max_queued=_MAX_QUEUED_GRADINGS,
        ),
        "hunts": TaskKind(
            "searched", limits.hunts,
            f"{{}} failure {verb(limits.hunts, 'search is', 'searches are')} already running",
            seconds=2 * limits.hunt_seconds,
        ),
        "experiments": TaskKind(
            "ran the experiment", limits.experiments, "{} experiments are already running",
            wait=2.0, seconds=limits.experiment_seconds,
        ),
        "checks": TaskKind("checked the node", 1, "{} node is already being checked", caches=True),
        "standings": TaskKind(
            "graded the node", 1, "{} node is already being graded", caches=True, takes_spare=False,
            lingers=_SECONDS_BETWEEN_SAVES,
        ),
        "confirmations": TaskKind(
            "ran the course's driver", 1, "{} solution is already being confirmed",
            takes_spare=False, memory=0,  # no limit, as for "programs" below
        ),
        "programs": TaskKind(
            "graded the upload", limits.program_jobs,
            "{} uploads of programs are already being graded",
            wait=limits.log_wait, seconds=limits.grade_seconds,
            memory=0,  # programs would inherit a limit, and sanitizers reserve terabytes
        ),
        "logs": TaskKind(
            "graded the upload", limits.log_jobs, "{} uploads of logs are already being graded",
            wait=limits.log_wait, seconds=limits.log_seconds + _GRACE_SECONDS,
            needs_machine_code=False,
        ),
    }  # fmt: skip

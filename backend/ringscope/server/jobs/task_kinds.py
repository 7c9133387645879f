"""The kinds of tasks that worker processes run, and the limits of each."""

from typing import NamedTuple

from ringscope.server.limits import ServerLimits

#: Large runs whose past a comparison reads.
_COMPARED = 2
#: Seconds beyond the time of a log grading, for the worker to return what it has by then.
_GRACE = 10.0
#: Seconds for which a student may think; a new process would delay the advice by a second.
_BETWEEN_SAVES = 1800.0


class TaskKind(NamedTuple):
    """The limits of one kind of task.

    `does`: completes "the process that …", for messages. `max_processes`: how many run
    concurrently. `busy_message`: the error when there is no free one after `wait` seconds; `{}`
    stands for that number. `seconds` of processor time and bytes of `memory` are per process; 0:
    unlimited. `caches`: the process is kept for a while, since its cache makes the next task about
    the same run faster. `takes_spare`: it may have the process that was started ahead for a run.
    `lingers`: seconds for which it is kept longer than other idle processes.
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


def task_kinds(limits: ServerLimits) -> dict[str, TaskKind]:
    """Return the kinds by the names that `task` takes; `/metrics` shows these names."""
    return {
        "runs": TaskKind("computed it", limits.large, "{} large runs are open already"),
        "looks": TaskKind(
            "computed it", limits.large + _COMPARED, "{} large runs are looked back at already",
            wait=20.0, caches=True,
        ),
        "inquiries": TaskKind(
            "looked for the answer", limits.inquiries, "{} large runs are asked about already",
            caches=True,
        ),
        "texts": TaskKind(
            "wrote the log", limits.transcripts, "{} logs of large runs are being written already"
        ),
        "gradings": TaskKind(
            "graded", limits.jobs, "{} gradings run already", seconds=limits.grade_seconds
        ),
        "hunts": TaskKind(
            "searched", limits.hunts, "{} search for failures runs already",
            seconds=2 * limits.hunt_seconds,
        ),
        "experiments": TaskKind(
            "ran the experiment", limits.experiments, "{} experiments run already",
            wait=2.0, seconds=limits.experiment_seconds,
        ),
        "checks": TaskKind("checked the node", 1, "{} node is being checked already", caches=True),
        "standings": TaskKind(
            "graded the node", 1, "{} node is being graded already", caches=True, takes_spare=False,
            lingers=_BETWEEN_SAVES,
        ),
        "confirmations": TaskKind(
            "ran the course's driver", 1, "{} solution is being confirmed already",
            takes_spare=False, memory=0,  # as for programs
        ),
        "programs": TaskKind(
            "graded them", limits.program_jobs, "programs of {} uploads are being graded already",
            wait=limits.log_wait, seconds=limits.grade_seconds,
            memory=0,  # programs would inherit it, and sanitizers reserve terabytes
        ),
        "logs": TaskKind(
            "graded them", limits.log_jobs, "logs of {} uploads are being graded already",
            wait=limits.log_wait, seconds=limits.log_seconds + _GRACE,
        ),
    }  # fmt: skip

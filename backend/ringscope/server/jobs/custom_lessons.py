"""Compute user-written lessons, and cache them because a whole class may open one at once."""

from collections.abc import Iterator
from dataclasses import dataclass, field
from functools import lru_cache
from threading import Lock
from typing import TYPE_CHECKING

import msgspec

from ringscope.analysis.lessons.conditions import LessonError
from ringscope.analysis.lessons.lesson_file import parse_lesson
from ringscope.analysis.lessons.resolve import resolve_lesson
from ringscope.analysis.lessons.stored import resolve_stored_lesson
from ringscope.server.access import Caller, check_code
from ringscope.server.jobs.task import TaskContext, task
from ringscope.server.jobs.worker_pool import WorkerPool
from ringscope.server.limits import ServerLimits
from ringscope.server.problems import ProblemError, invalid

if TYPE_CHECKING:  # Worker processes import this module, and do not need these.
    from ringscope.server.storage.served_files import ServedFiles

_MAX_CACHED = 32


def invalid_lesson(error: LessonError, by_scenes: bool = False) -> ProblemError:
    """Convert an error in a lesson into an error for the client.

    The error normally names a line of the lesson file. With `by_scenes` it names a scene (a step of
    the lesson) instead, for authors who use the visual editor.
    """
    if by_scenes:
        message = f"Scene {error.step.number}: {error.reason}" if error.step else str(error)
        return invalid(message, "invalid-lesson")
    return invalid(str(error), "invalid-lesson", error.line)


@task("inquiries")
def run_lesson(
    context: TaskContext,
    text: str,
    name: str,
    trusted: bool,
    limits: ServerLimits,
    by_scenes: bool,
    is_stored: bool = False,
    node: str | None = None,
) -> Iterator[bytes]:
    """Parse the lesson file `text`, run its scenario, and yield the finished `Lesson` as JSON.

    Only a `trusted` caller may exceed `limits` or run user code. With `by_scenes`, errors name a
    scene instead of a line. With `is_stored`, parts that no longer fit the run are left out,
    and `node` is the reference of the code that the lesson was shared with.
    """
    try:
        lesson = parse_lesson(text, name)
        check_code(lesson.scenario, trusted)
        if not trusted:
            limits.check(lesson.scenario)
        resolved = resolve_stored_lesson(lesson, node) if is_stored else resolve_lesson(lesson)
        yield msgspec.json.encode(resolved)
    except LessonError as error:
        raise invalid_lesson(error, by_scenes) from None


@dataclass(slots=True)
class _Entry:
    computing: Lock = field(default_factory=Lock)
    lesson: bytes = b""


class CustomLessons:
    """Computes user-written lessons in worker processes, and caches the most recently used."""

    def __init__(self, workers: WorkerPool, files: "ServedFiles", limits: ServerLimits) -> None:
        self._workers = workers
        self._files = files
        self._limits = limits
        self._entry = lru_cache(_MAX_CACHED)(lambda *key: _Entry())

    def run(
        self,
        text: str,
        name: str,
        caller: Caller,
        by_scenes: bool = False,
        *,
        is_stored: bool = False,
        node: str | None = None,
    ) -> bytes:
        """Run the lesson file `text`, and return the lesson as JSON, with the run's results.

        Raises `ProblemError` if the lesson is invalid.

        Args:
            by_scenes: Whether errors should name the step of the lesson instead of the file's line.
            is_stored: Whether the lesson was stored earlier, perhaps by an older release. Parts
                that no longer fit the run's results are then left out, instead of causing an error.
            node: The reference of the code that a stored lesson was shared with, if known.
        """
        # The served files are part of the cache key, because saving a node changes its lessons.
        nodes = msgspec.json.encode(self._files.all())
        entry = self._entry(text, name, nodes)
        if is_stored and (node or not entry.lesson):
            # This result may lack a step's condition, so it is cached separately and is never
            # returned to a request for validation.
            entry = self._entry(text, name, nodes, "stored", node)
        with entry.computing:
            if not entry.lesson:
                task = run_lesson(
                    text, name, caller.trusted, self._limits, by_scenes, is_stored, node
                )
                [entry.lesson] = self._workers.results(task, wanted=caller.is_connected)
        return entry.lesson

"""Confirm the points of a served C++ solution in the background, with the course's own driver.

A *driver* is the main program that runs a solution through the tests. Ringscope's own driver first
gives provisional *live* points. A *confirmation* repeats the grading with the course's driver. A
`Standing` is the current grade.
"""

from collections.abc import Iterator
from pathlib import Path
from threading import Lock

from ringscope.grading.submissions.current_grade import Standing
from ringscope.grading.submissions.official_runs.grading import (
    confirm_current_grade,
    give_up_confirmation,
)
from ringscope.peers.python.loading.code import NodeCode
from ringscope.peers.python.loading.files import find_node
from ringscope.server.access import refuse_code
from ringscope.server.jobs.task import TaskContext, task
from ringscope.server.jobs.worker_pool import WorkerPool
from ringscope.server.problems import ProblemError
from ringscope.server.runtime import ClientDisconnectedError, Runtime
from ringscope.server.storage.served_files import SavedFolder, ServedFiles

#: The folder has changed since this version was loaded.
_NO_FOLDER = "the server has no folder with this version of the code"


@task("confirmations")
def confirm_node(
    context: TaskContext, node: str, folder: str, live: Standing
) -> Iterator[Standing]:
    """Grade a C++ solution with the course's driver, and yield its updated grade after each step.

    Args:
        node: The reference of the solution, in the form `name@digest`.
        folder: The path from which the solution was loaded.
        live: The provisional grade from Ringscope's own driver.
    """
    yield from confirm_current_grade(live, find_node(node), Path(folder))


class Confirmations:
    """Checks provisional C++ grades by running the course's own test program in the background.

    One solution is checked at a time. Saving one of its files again cancels the check.
    """

    def __init__(self, workers: WorkerPool, runtime: Runtime, files: ServedFiles) -> None:
        self._workers = workers
        self._runtime = runtime
        self._files = files
        self._latest: dict[str, tuple[SavedFolder, Standing]] = {}  # by node name
        self._one_at_a_time = Lock()

    def follow(self, code: NodeCode, live: Standing, *, trusted: bool = True) -> Standing:
        """Return the best grade of `code` known so far, without waiting.

        The first call for each saved version starts grading it with the course's own test program,
        in the background. Until that has a result, the provisional grade `live` is returned. For a
        caller that is not `trusted`, this raises `ProblemError` instead of starting the grading.
        """
        # Starting a confirmation would slow down the build that is in progress.
        if self._files.is_loading(code.name):
            return live
        if (saved := self._files.find_folder(code)) is None:
            return give_up_confirmation(live, code, _NO_FOLDER)
        known = self._latest.get(code.name)
        if known is None or known[0] != saved:
            if not trusted:
                raise refuse_code()
            known = self._latest[code.name] = saved, live
            self._runtime.spawn(lambda: self._run(code, saved, live))
        return known[1]

    def _run(self, code: NodeCode, saved: SavedFolder, live: Standing) -> None:
        def is_wanted() -> bool:
            return not self._files.is_loading(code.name) and self._files.find_folder(code) == saved

        def publish(current_grade: Standing | None) -> None:
            if (known := self._latest.get(code.name)) is None or known[0] is not saved:
                return
            if current_grade is None:
                del self._latest[code.name]
            else:
                self._latest[code.name] = saved, current_grade

        steps = confirm_node(code.reference, str(saved.path), live)
        try:
            with self._one_at_a_time:
                if not is_wanted():
                    raise ClientDisconnectedError
                for current_grade in self._workers.results(steps, wanted=is_wanted):
                    publish(current_grade)
        except ClientDisconnectedError:
            publish(None)
        except ProblemError as error:
            publish(give_up_confirmation(live, code, error.problem.detail))

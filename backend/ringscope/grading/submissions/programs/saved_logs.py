"""Save the logs of a batch's runs: all of them for the server, and the worst ones for `--keep`."""

import hashlib
import shutil
from collections.abc import Sequence
from pathlib import Path
from typing import BinaryIO, NamedTuple

from ringscope.grading.submissions.programs.program import ProgramRun, log_of
from ringscope.grading.submissions.programs.program_grade import Runs
from ringscope.grading.submissions.programs.run_grade import ProgramTest
from ringscope.support.output import writing_log


def log_path(logs: Path, submission: str, scenario: str, run: int) -> Path:
    """Return the path in the folder `logs` at which the log of a run is saved.

    `submission` is the name of the submission, and `run` counts from 1.
    """
    return logs / hashlib.sha256(submission.encode()).hexdigest() / f"{scenario}-{run}.log"


class SavedLogs(NamedTuple):
    """The folders `keep` and `logs` of `BatchOptions`. Nothing is saved for None."""

    keep: Path | None = None
    logs: Path | None = None

    def add(self, name: str, test: ProgramTest, sandbox: Path, done: Sequence[ProgramRun]) -> None:
        """Save the log in `sandbox`, which is from the last of the runs `done` of `test`.

        `name` is the name of the submission.
        """
        scenario = test.scenario.name
        *earlier, last = done
        is_worst = all(last.section.total < run.section.total for run in earlier)
        if self.keep is not None and is_worst:
            kept = self.keep / name / f"{scenario}.log"
            with writing_log(kept), log_of(sandbox) as log:
                _save(log, kept)
        if self.logs is not None and test.own is None and not last.stopped:
            with log_of(sandbox) as log:
                _save(log, log_path(self.logs, name, scenario, len(done)))

    def copy(self, owner: str, name: str, runs: Runs) -> None:
        """Give the submission `name` the logs of the `runs` of the submission `owner`."""
        for scenario, done in runs.items():
            if self.keep is not None:
                kept = self.keep / name / f"{scenario}.log"
                with writing_log(kept):
                    _copy_if_saved(self.keep / owner / kept.name, kept)
            if self.logs is not None:
                for number in range(1, len(done) + 1):
                    source = log_path(self.logs, owner, scenario, number)
                    _copy_if_saved(source, log_path(self.logs, name, scenario, number))


def _copy_if_saved(source: Path, path: Path) -> None:
    if source.exists() and source != path:
        with source.open("rb") as log:
            _save(log, path)


def _save(log: BinaryIO, path: Path) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    with open(path, "wb") as saved:
        shutil.copyfileobj(log, saved)

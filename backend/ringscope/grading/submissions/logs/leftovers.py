"""Recognise logs that a run has left among source files, so that they do not become a grade.

Many projects contain the dbg.log of their last run. It shows one scenario, perhaps with old code.
"""

from collections.abc import Collection, Iterable, Sequence
from posixpath import basename

from ringscope.checking.course.official import TESTS
from ringscope.grading.submissions.logs.log_scenarios import FoundLog
from ringscope.support.intake.trees import parent_of


def is_source(path: str) -> bool:
    """Return whether the name of a file shows that it is part of a program."""
    return path.lower().endswith(("makefile", ".cpp", ".h", ".py"))


def find_source_folders(paths: Iterable[str]) -> set[str]:
    """Return the folders that directly contain a source file."""
    return {parent_of(path) for path in paths if is_source(path)}


def list_leftovers(logs: Sequence[FoundLog], source_folders: Collection[str]) -> list[FoundLog]:
    """Return the logs among sources that are not named after a scenario, nor in a full series."""
    if not source_folders:
        return []
    unnamed = [log for log in logs if not log.is_named]
    if len(logs) == 1:
        suspects = unnamed
    else:
        suspects = [log for log in unnamed if _lies_where_program_ran(log, source_folders)]
    # A series that is complete without the more doubtful logs does not need them.
    candidates = (
        [log for log in logs if log not in suspects],
        [log for log in unnamed if log.rank],
        [log for log in unnamed if basename(log.path) != "dbg.log"],
        unnamed,
    )
    for tests in TESTS.values():
        series = _find_series(tests, candidates)
        suspects = [log for log in suspects if log not in series]
    return suspects


def _lies_where_program_ran(log: FoundLog, source_folders: Collection[str]) -> bool:
    if parent_of(log.submitted_as) in source_folders:
        return True
    # A program also writes its log where it is started, for example in `build`.
    return basename(log.path).lower().startswith("dbg.log")


def _find_series(tests: Collection[str], candidates: Iterable[list[FoundLog]]) -> list[FoundLog]:
    """Return the logs of `tests` from the first of `candidates` that covers all these tests."""
    for logs in candidates:
        if {log.test for log in logs} >= set(tests):
            return [log for log in logs if log.test in tests]
    return []


def describe_leftover(log: FoundLog) -> str:
    """Return the doubt that a leftover log causes, and how to resolve it."""
    return (
        f"{log.path} lies among source files, so it may be left over from an earlier run; to grade "
        f"the log, name it after its scenario, such as {log.test or 'read'}.log; to grade the "
        "source code, use `ringscope grade-program`"
    )

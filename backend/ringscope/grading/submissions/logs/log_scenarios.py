"""Determine which of the course's scenarios a log belongs to, using the log's name and content.

A name such as read.log or read/dbg.log is trusted if the file has one run. A name such as
ann_read.log or dbg.2.log is a hint, which counts if the content agrees.
"""

import re
from collections.abc import Iterable, Mapping, Sequence
from itertools import product
from typing import BinaryIO, NamedTuple

from ringscope.checking.course.official import TESTS, Assignment
from ringscope.grading.dbg_log.log_file import read_log_file
from ringscope.grading.dbg_log.log_runs import runs_in
from ringscope.grading.dbg_log.records import CreatedRecord, FailedRecord, OperationRecord, Records
from ringscope.simulation.scenario.course_driver import TEST_TICKS
from ringscope.support.intake.files import IntakeError, UserFile
from ringscope.support.phrasing import pluralize

ASSIGNMENT_OF: Mapping[str, Assignment] = {
    name: kind for kind, tests in TESTS.items() for name in tests
}
#: The scenarios in which one peer fails. Their logs cannot be distinguished by content, because a
#: log does not show whether messages were lost.
ONE_FAILURE = ("singlefailure", "msgdropsinglefailure")

_ENDING = r"(?:\.log){1,2}(?:\.txt)?"
_NAMED = re.compile(rf"({'|'.join(ASSIGNMENT_OF)}){_ENDING}")
_PLAIN = re.compile(rf"dbg{_ENDING}")
_NUMBERED = re.compile(rf"dbg[._-]?([0-4]){_ENDING}")
#: For each scenario, a pattern for the ways in which file names spell it.
_WORDS = {
    "msgdropsinglefailure": r"(single.?(failure)?.?)?(msg|message)?.?drop(.?single)?(.?failure)?",
    "singlefailure": r"single(.?fail(ure)?)?",
    "multifailure": r"multi(ple)?(.?fail(ure)?)?",
    **{test: test for test in TESTS["mp2"]},
}
#: The parts of a file name that identify neither a scenario nor a student.
_FILLERS = r"(dbg|debug|log|txt|conf|out|output|run|test|copy|mp)([ ._-]?\d\d?(?!\d))?|\(\d+\)"


class Guess(NamedTuple):
    """The scenarios that a log may belong to, based on its content.

    Attributes:
        tests: The possible scenarios, most likely first. If this is empty, any scenario is
            possible.
        why: The reason for the guess, as part of a sentence.
        is_store: Whether the log seems to come from the key-value store assignment.
    """

    tests: tuple[str, ...] = ()
    why: str = ""
    is_store: bool = False

    def allows(self, test: str | None) -> bool:
        """Return whether the log may belong to the scenario `test`. For None, this is False."""
        return test is not None and (not self.tests or test in self.tests)


class UnreadableLog(NamedTuple):
    """A placeholder for a log that cannot be read. Grading it reports `problem`."""

    problem: str
    size: int = 0

    def open(self) -> BinaryIO:
        """Always raise `IntakeError`, with the reason why the log cannot be read."""
        raise IntakeError(self.problem)


class FoundLog(NamedTuple):
    """The log of one run, found in the file at `path`. A file may contain several runs.

    Attributes:
        test: The name of the log's scenario, or None if it is unknown.
        rank: How clearly the path names the scenario, from 0 for dbg.log to 3 for read.log. A log
            with a higher rank is preferred for grading.
        run: The number of the run if the file has several, and otherwise 0.
        folder: The folder that the log is grouped under, such as `ann` for ann/read/dbg.log.
        origin: The submitted folder or file that the log comes from.
        submitted_as: The path of the file in the student's folder.
    """

    path: str
    file: UserFile
    test: str | None
    rank: int = 0
    guess: Guess = Guess()
    run: int = 0
    folder: str = ""
    origin: str = ""
    submitted_as: str = ""

    @property
    def is_named(self) -> bool:
        """Whether the path has the scenario's name, and not just its number."""
        return bool(self.rank) and not _NUMBERED.fullmatch(_base(self.path))

    @property
    def name(self) -> str:
        """The name of the log in messages, such as "read.log" or "run 2 of dbg.log"."""
        return f"run {self.run} of {self.path}" if self.run else self.path


#: The values of `FoundLog.rank`: `HINTED` for ann_read.log or dbg.2.log, `IN_FOLDER` for
#: read/dbg.log, and `NAMED` for read.log.
HINTED = 1
IN_FOLDER = 2
NAMED = 3


def has_log_name(path: str) -> bool:
    """Return whether the name alone marks a file as a log, like dbg.log or read.log."""
    return any(name.fullmatch(_base(path)) for name in (_NAMED, _PLAIN, _NUMBERED))


def scenario_of_folder(path: str) -> str | None:
    """Return the scenario for a path such as read/dbg.log, or None for any other form of path.

    This is the layout that `ringscope run` writes.
    """
    folder = _base(path.rpartition("/")[0])
    return folder if folder in ASSIGNMENT_OF and _PLAIN.fullmatch(_base(path)) else None


def scenario_hinted_by_folder(path: str) -> str | None:
    """Return the scenario that a log's folder suggests, or None if there is no clear hint.

    For example, read_test/output.txt gives "read". Both read_test/update.log and ann_read/dbg.log
    give None, because they also name another scenario or a student.
    """
    folder = path.rpartition("/")[0]
    test = _scenario_in(folder)
    names_nothing_else = not owner_of(folder) and not owner_of(path)
    return test if test and names_nothing_else and _scenario_in(path) in (None, test) else None


def scenarios_in_names(paths: Iterable[str]) -> set[str]:
    """Return a label for each scenario that the log `paths` name, so that they can be counted.

    The label is "read" for read.log. For a numbered log such as dbg.2.log, it is the file name.
    """
    labels = set()
    for path in paths:
        if _NUMBERED.fullmatch(_base(path)):
            labels.add(_base(path))
        elif test := _scenario_and_rank(path, by_folder=True)[0]:
            labels.add(test)
    return labels


def owner_of(path: str) -> str:
    """Return the part of a log's file name that may name a student, such as "ann" for ann_read.log.

    The result is empty if the name has only a scenario and common words such as "dbg".
    """
    rest = re.sub(_as_word("|".join([*_WORDS.values(), _FILLERS])), " ", _words(path))
    return "_".join(re.findall(r"[^\W_]+", re.sub(r"\(\d+\)", "", rest)))


def identify_folder_logs(
    folder: str, files: Mapping[str, UserFile], by_folder: bool = True
) -> list[FoundLog]:
    """Split the log files of one folder into runs, and determine the scenario of each run.

    If `by_folder` is true, a folder's name can determine the scenario, as in read/dbg.log.
    """
    found = [log for path in sorted(files) for log in _identify(path, files[path], by_folder)]
    return [log._replace(folder=folder) for log in _by_numbers(found)]


def identify_as(kind: Assignment, logs: Sequence[FoundLog]) -> list[FoundLog]:
    """Determine the scenarios of one student's logs again, knowing that `kind` is graded.

    MP1 can be run with the framework of MP2, which adds the store's lines to every log. Logs stay
    with the other assignment only if they name it, or show several of its scenarios.
    """
    others = [log for log in logs if log.test not in TESTS[kind]]
    shown = {log.guess.tests for log in others if len(log.guess.tests) == 1}
    if not others or len(shown) > 1 or any(log.is_named for log in others):
        return list(logs)
    folders = {log.folder for log in logs if log.test in TESTS[kind]}

    def identify_again(log: FoundLog) -> FoundLog:
        named_test, rank = _scenario_and_rank(log.path, by_folder=True)
        has_hint = rank or _NUMBERED.fullmatch(_base(log.path))
        # Beside logs of the right assignment, a plain dbg.log is more likely a stray file.
        if log not in others or (folders and not (has_hint and log.folder in folders)):
            return log
        guess = guess_scenario(log.file, ignore_store=kind == "mp1")
        if guess.allows(named_test):
            return log._replace(test=named_test, rank=rank, guess=guess)
        return log._replace(test=next(iter(guess.tests), None), rank=0, guess=guess)

    found = []
    for folder in dict.fromkeys(log.folder for log in logs):
        inside = [identify_again(log) for log in logs if log.folder == folder]
        if folder in folders or not folders:
            inside = _by_numbers(inside, kind)
        found += inside
    return found


def guess_scenario(file: UserFile, ignore_store: bool = False) -> Guess:
    """Read a log, and return the scenarios that are consistent with its content.

    With `ignore_store`, the operations of the key-value store do not count as evidence.
    """
    try:
        with file.open() as stream:
            return guess_from_records(Records(read_log_file(stream).lines), ignore_store)
    except (IntakeError, OSError) as error:
        return Guess((), getattr(error, "strerror", None) or str(error))


def guess_from_records(records: Records, ignore_store: bool = False) -> Guess:
    """Like `guess_scenario`, for a log that is already parsed."""
    operations = records.of(OperationRecord)
    failures = records.of(FailedRecord)
    kinds = {operation.kind for operation in operations if not ignore_store}
    for kind in ("update", "read", "delete"):
        if kind in kinds:
            return Guess((kind,), f"a client asks to {kind} keys", True)
    # Check failures before creates. The course's singlefailure.conf has creates too, whereas no
    # peer fails in the create test.
    failed = len({failure.peer for failure in failures})
    if failed > 1 or any(failure.group for failure in failures):
        return Guess(("multifailure",), f"{pluralize(failed, 'peer')} failed")
    if failed:
        return Guess(
            ONE_FAILURE, "one peer failed (a log does not show whether messages were lost)"
        )
    if kinds and records.last_tick > TEST_TICKS[0]:
        return Guess(("create",), "the clients only create keys", True)
    if kinds:
        why = (
            "it ends after the keys are created, and every test of the store begins by creating "
            "keys"
        )
        return Guess(tuple(TESTS["mp2"]), why, True)
    if not any(records):
        why = "it has no line in the format of the course's program"
    elif operations:
        why = f"it ends at tick {records.last_tick} without a failure"
    else:
        why = f"it ends at tick {records.last_tick} without a failure or an operation"
    is_store = any(created.store for created in records.of(CreatedRecord))
    return Guess((), why, is_store)


def _identify(path: str, file: UserFile, by_folder: bool) -> list[FoundLog]:
    named_test, rank = _scenario_and_rank(path, by_folder)
    try:
        runs = runs_in(file)
    except IntakeError as error:
        runs = [UnreadableLog(str(error))]
    except OSError:
        runs = [file]  # Grading the log will report the error.
    # Like the course's scripts, we trust an explicit name more than the content.
    if len(runs) == 1 and rank > HINTED:
        return [FoundLog(path, runs[0], named_test, rank)]
    found = []
    first_number = 1 if len(runs) > 1 else 0
    for number, run in enumerate(runs, first_number):
        guess = guess_scenario(run)
        if guess.allows(named_test):
            found.append(FoundLog(path, run, named_test, rank, guess, number))
        else:
            found.append(FoundLog(path, run, next(iter(guess.tests), None), 0, guess, number))
    return found


def _scenario_and_rank(path: str, by_folder: bool) -> tuple[str | None, int]:
    if named := _NAMED.fullmatch(_base(path)):
        return named[1], NAMED
    if by_folder and (test := scenario_of_folder(path)):
        return test, IN_FOLDER
    if test := _scenario_in(path):
        return test, HINTED
    if by_folder and (test := scenario_hinted_by_folder(path)):
        return test, HINTED
    return None, 0


def _scenario_in(path: str) -> str | None:
    name = _words(path)
    return next((test for test, word in _WORDS.items() if re.search(_as_word(word), name)), None)


def _by_numbers(found: Sequence[FoundLog], only: Assignment | None = None) -> list[FoundLog]:
    """Assign scenarios to numbered logs such as dbg.2.log, in the order of the course's tests.

    The course counts from 0. We count from 1 instead if that matches the content of more logs.
    """
    numbers = {}
    for log in found:
        if match := _NUMBERED.fullmatch(_base(log.path)):
            numbers[log.path] = int(match[1])

    def numbered(kind: Assignment, first: int) -> list[FoundLog]:
        order = dict(enumerate(TESTS[kind], first))
        tests = (order.get(numbers.get(log.path, -1)) for log in found)
        return [
            log._replace(test=test, rank=HINTED) if log.guess.allows(test) else log
            for log, test in zip(found, tests, strict=True)
        ]

    kinds: list[Assignment] = ["mp1", "mp2"]
    if only:
        kinds = [only]
    elif any(log.guess.is_store for log in found if log.path in numbers):
        kinds = ["mp2"]
    candidates = (numbered(kind, first) for first, kind in product((0, 1), kinds))
    return max(candidates, key=lambda logs: sum(log.rank for log in logs))


def in_course_order(found: Sequence[FoundLog]) -> list[FoundLog]:
    """Sort a student's logs by file name, and guess which is from the test with message loss.

    The two MP1 tests with one failure write logs that look alike. If the file names do not help and
    all MP1 logs seem present, the last such log is assigned to the test with message loss.
    """
    logs = sorted(found, key=lambda log: (_base(log.path), log.path, log.run))
    single = [log for log in logs if log.test in ONE_FAILURE]
    is_complete = len(single) > sum(log.test == "multifailure" for log in logs) > 0
    if is_complete and not any(log.rank or log.test == ONE_FAILURE[1] for log in single):
        guess = single[-1].guess._replace(why="it is the last log in which one peer failed")
        logs[logs.index(single[-1])] = single[-1]._replace(test=ONE_FAILURE[1], guess=guess)
    return logs


def _base(path: str) -> str:
    return path.rpartition("/")[2].lower()


def _words(path: str) -> str:
    """Return the file name in lower-case words, such as "read test" for ReadTest."""
    return _base(re.sub(r"(?<=[a-z])(?=[A-Z])", " ", path))


def _as_word(pattern: str) -> str:
    return rf"(?<![^\W\d_])({pattern})(?![^\W\d_])"

"""Decide which of a student's logs is graded for each scenario.

The logs may be in any of the student's folders. The candidates for one scenario are called its
`Evidence`, which is in one of four states:

- present: There is exactly one candidate. A log that is named after the scenario takes precedence
  over the other logs in its folder and subfolders.
- duplicate: There are several equally good candidates. The one with the most points counts. In a
  class, the grade is in doubt if their points differ.
- missing: There is no log. This counts as an empty log, or as 0 points in some editions of MP2.
- unreadable: The log, or a file that may contain it, cannot be read. There is no grade.
"""

import re
from collections import Counter, defaultdict
from collections.abc import Collection, Iterator, Mapping, Sequence
from posixpath import basename
from typing import Literal, NamedTuple

from msgspec import Struct
from msgspec.structs import replace

from ringscope.checking.course.debug_log import MAGIC
from ringscope.checking.course.official import TESTS, Assignment, course_test
from ringscope.grading.dbg_log.log_runs import MAX_RESTORED
from ringscope.grading.submissions.file_use import FileUse
from ringscope.grading.submissions.logs.leftovers import describe_leftover, list_leftovers
from ringscope.grading.submissions.logs.log_scenarios import (
    ASSIGNMENT_OF,
    HINTED,
    ONE_FAILURE,
    FoundLog,
    UnreadableLog,
    guess_scenario,
    has_log_name,
    in_course_order,
)
from ringscope.simulation.scenario import Scenario
from ringscope.support.intake.files import IntakeError, UserFile, head_of
from ringscope.support.intake.trees import Student, parent_of, upwards
from ringscope.support.phrasing import join_words

#: The note about identical logs begins with this. `PersonMark` finds the note by it.
IDENTICAL_LOGS = "warning: identical logs"
_LEFTOVER = "it lies among source files, and is not named after a scenario"


class Evidence(NamedTuple):
    """The logs of one student that are candidates for being graded in one scenario.

    `outranked` are the logs with a less exact name, such as read_fixed.log beside read.log.
    """

    logs: tuple[FoundLog, ...] = ()
    outranked: tuple[FoundLog, ...] = ()

    @property
    def state(self) -> Literal["present", "missing", "unreadable", "duplicate"]:
        """Whether the scenario has one log, no log, an unreadable log, or several logs."""
        if any(isinstance(log.file, UnreadableLog) for log in self.logs):
            return "unreadable"
        if len(self.logs) > 1:
            return "duplicate"
        return "present" if self.logs else "missing"


class LogSet(Struct, frozen=True):
    """The logs of one student or group for one assignment.

    Attributes:
        path: The name of the set in messages and results.
        kind: The assignment. It may be None if there is a `problem`.
        evidence: The candidate logs for each scenario that is graded.
        scenario: The scenario that the user specified for a set with a single log. None means that
            the course's scenarios apply.
        problem: The reason why the set cannot be graded at all, or None.
        needs_scenario: Whether grading is impossible until the user specifies the scenario.
        files: Each submitted file, with the reason why it is unused unless it gets graded.
        owner: The student's name for a folder of results. It is "" if no class is graded.
    """

    path: str
    kind: Assignment | None
    evidence: Mapping[str, Evidence] = {}
    notes: tuple[str, ...] = ()
    scenario: Scenario | None = None
    problem: str | None = None
    student: Student = Student("", "", "")
    needs_scenario: bool = False
    files: Sequence[FileUse] = ()
    owner: str = ""

    @property
    def logs(self) -> dict[str, UserFile]:
        """One log file per scenario, by the scenario's name. If there are several, the first."""
        return {test: found.logs[0].file for test, found in self.evidence.items() if found.logs}

    @property
    def size(self) -> int:
        """The total size of the files in `logs`, in bytes."""
        return sum(log.size for log in self.logs.values())

    def with_logs(self, files: Mapping[str, UserFile]) -> "LogSet":
        """Return a copy in which each scenario in `files` has that file as its only log."""
        given = {test: Evidence((FoundLog(test, file, test),)) for test, file in files.items()}
        return replace(self, evidence={**self.evidence, **given})


def scenario_assignment(scenario: Scenario) -> Assignment:
    """Return the assignment of `scenario`, or raise `IntakeError` if it is not a course test."""
    test = course_test(scenario)
    if test is None:
        raise IntakeError(
            f"{scenario.name} has neither SINGLE_FAILURE nor CRUD_TEST, so the course's rules "
            "cannot grade it"
        )
    return ASSIGNMENT_OF[test]


def collect_evidence(
    path: str,
    found: Sequence[FoundLog],
    unread: Sequence[str],
    scenario: Scenario | None,
    is_whole: bool | None,
    source_folders: Collection[str] = (),
    wanted: Collection[Assignment] = (),
) -> list[LogSet]:
    """Group one student's logs into a `LogSet` for each assignment.

    Logs that are not graded are listed in the notes of the sets.

    Args:
        path: The student's folder.
        found: The student's logs. There must be at least one.
        unread: A sentence about each other file that may contain logs but could not be read.
        scenario: The scenario that the user specified for logs whose names do not give one.
        is_whole: Whether scenarios without a log are graded too. None means yes, except for a
            single log whose name gives no scenario.
        source_folders: The folders with source files, if leftover logs must not count.
        wanted: The assignments that staff have asked for, if they are known.
    """
    logs = _StudentLogs(path, found, unread)
    logs.identify_by_order()
    logs.set_aside_leftovers(source_folders)
    if logs.leftovers and not any(log.test for log in logs.kept):
        return [LogSet(path, None, problem=describe_leftover(logs.leftovers[0]))]

    if scenario is not None:
        requested = logs.find_unnamed_log(scenario)
        is_course_test = scenario.name in ASSIGNMENT_OF
        if requested and is_whole and is_course_test:
            # A grade for the course covers all scenarios, so the name only identifies a log.
            logs.assign(requested, scenario.name)
        elif requested:
            return logs.account_for([set_of_scenario(path, requested, scenario)], [requested])
        elif is_whole and not is_course_test:
            problem = (
                f"you asked to grade the scenario {scenario.name}, but these logs belong to the "
                "course's standard scenarios; rename the log, or leave out --conf"
            )
            return [LogSet(path, None, problem=problem)]

    by_kind = logs.group_by_assignment()
    if not by_kind:
        return [_set_of_unidentified_log(path, logs.kept[0])]
    sets = []
    used = []
    for kind, candidates in by_kind.items():
        log_set = _build_set(path, kind, candidates, logs.doubts, scenario, is_whole)
        sets.append(_doubt_leftovers(log_set, logs.leftovers))
        used += candidates
    sets += logs.list_sets_with_only_leftovers([kind for kind in wanted if kind not in by_kind])
    return logs.account_for(sets, used)


class _StudentLogs:
    """One student's logs, from which copies and leftovers are removed step by step.

    Attributes:
        kept: The logs that may still be graded.
        leftovers: The logs that an earlier run has probably left among the source files.
        doubts: The reasons why a scenario that seems to have no log may have one after all.
    """

    def __init__(self, path: str, found: Sequence[FoundLog], unread: Sequence[str]) -> None:
        self._path = path
        self._found = found
        self._unread = unread
        self._notes: list[str] = []
        self.kept = _with_short_paths(found)
        self.leftovers: list[FoundLog] = []
        self.doubts = list(unread)

    def identify_by_order(self) -> None:
        """Drop copies, and identify the logs of a complete series by the course's order."""
        folders = {folder for log in self.kept for folder in upwards(log.folder)}
        # Start with the innermost folders, because each may contain a complete series of runs.
        for folder in sorted(folders, reverse=True):
            inside = [log for log in self.kept if folder in upwards(log.folder)]
            outside = [log for log in self.kept if folder not in upwards(log.folder)]
            self.kept = outside + self._identify_series(_drop_copies(inside, self._notes))
        for log in self.kept:
            if _is_unidentified(log):
                self.doubts.append(f"{log.name}: {log.guess.why}")

    def _identify_series(self, logs: list[FoundLog]) -> list[FoundLog]:
        identified = in_course_order(logs)
        has_several_origins = len({log.origin for log in logs}) > 1
        if has_several_origins and set(identified) != set(logs):
            self.doubts.append(
                "the order of the logs does not identify their scenarios, because they may come "
                "from different gradings; name each log after its scenario"
            )
            return logs
        return identified

    def set_aside_leftovers(self, source_folders: Collection[str]) -> None:
        self.leftovers = list_leftovers(self.kept, source_folders)
        self.kept = [log for log in self.kept if log not in self.leftovers]
        for log in self.leftovers:
            self._notes.append(f"{log.name} is not graded: {_LEFTOVER}")

    def find_unnamed_log(self, scenario: Scenario) -> FoundLog | None:
        """Return the last log that fits `scenario`, unless any log's name gives a scenario."""
        if any(log.rank for log in self.kept):
            return None
        fitting = [log for log in self.kept if fits_scenario(log, scenario)]
        return fitting[-1] if fitting else None

    def assign(self, chosen: FoundLog, test: str) -> None:
        """Treat the log `chosen` as a run of the scenario `test`."""
        self.kept = [log._replace(test=test) if log is chosen else log for log in self.kept]

    def group_by_assignment(self) -> dict[Assignment, list[FoundLog]]:
        """Return the logs of each assignment that the student has submitted."""
        # If a folder has logs named after their scenarios, a plain dbg.log in it is probably left
        # over from an earlier run. It must not add another assignment.
        named_folders = {log.folder for log in self.kept if log.rank}
        kinds = set()
        for log in self.kept:
            if log.test and (log.rank or named_folders.isdisjoint(upwards(log.folder))):
                kinds.add(ASSIGNMENT_OF[log.test])
        by_kind = {}
        for kind in sorted(kinds):
            by_kind[kind] = [log for log in self.kept if log.test in TESTS[kind]]
        return by_kind

    def list_sets_with_only_leftovers(self, absent: Collection[Assignment]) -> list[LogSet]:
        """Return a set with a problem for each `absent` assignment that has a leftover log."""
        leftovers = {ASSIGNMENT_OF[log.test]: log for log in self.leftovers if log.test}
        return [
            LogSet(self._path, kind, problem=describe_leftover(log))
            for kind, log in leftovers.items()
            if kind in absent
        ]

    def account_for(self, sets: Sequence[LogSet], used: Sequence[FoundLog]) -> list[LogSet]:
        """Return `sets` with notes on the logs that are not `used`, and with their `files`."""
        first, *others = sets
        notes = [*first.notes, *self._notes]
        for log in self.kept:
            if log not in used:
                notes.append(f"{log.name} is not graded: {log.guess.why}")
        notes += self._unread
        return self._with_files([replace(first, notes=tuple(notes)), *others])

    def _with_files(self, sets: Sequence[LogSet]) -> list[LogSet]:
        """List each log in the `files` of its assignment's set, or else of the first set."""
        uses = self._describe_uses({test for log_set in sets for test in log_set.evidence})
        indexes = {log_set.kind: index for index, log_set in enumerate(sets)}
        files: list[dict[str, FileUse]] = [{} for _ in sets]
        for log in self._found:
            index = indexes.get(ASSIGNMENT_OF.get(log.test or ""), 0)
            files[index][log.submitted_as] = uses[log.submitted_as]
        return [
            replace(log_set, files=tuple(files[index].values()))
            for index, log_set in enumerate(sets)
        ]

    def _describe_uses(self, graded_tests: Collection[str]) -> dict[str, FileUse]:
        """Return for each submitted file why it is unused, in case that it does not get graded."""
        uses = {}
        for log in self._found:
            uses[log.submitted_as] = FileUse(log.submitted_as, False, "a copy of another log")
        for log in self.leftovers:
            uses[log.submitted_as] = FileUse(log.submitted_as, False, _LEFTOVER)
        for log in self.kept:
            if log.test in graded_tests:
                reason = f"another log counts for {log.test}"
            else:
                reason = "it fits no graded scenario"
            has_records = log.file.size > len(f"{MAGIC}\r\n")
            uses[log.submitted_as] = FileUse(log.submitted_as, False, reason, has_records)
        return uses


def _set_of_unidentified_log(path: str, log: FoundLog) -> LogSet:
    if isinstance(log.file, UnreadableLog):
        return LogSet(path, None, problem=log.file.problem)
    advice = "the log's scenario is not known; specify it, for example with --conf read"
    return LogSet(path, None, problem=f"{advice} ({log.guess.why})", needs_scenario=True)


def _doubt_leftovers(log_set: LogSet, leftovers: Sequence[FoundLog]) -> LogSet:
    """Give the set a problem if a leftover log may be the only log of one of its scenarios."""
    if not log_set.kind:
        return log_set
    tests_without_log = set(TESTS[log_set.kind]) - set(log_set.logs)
    for log in leftovers:
        if {log.test, *log.guess.tests} & tests_without_log:
            return replace(log_set, problem=describe_leftover(log))
    return log_set


def set_of_scenario(path: str, log: FoundLog, scenario: Scenario) -> LogSet:
    """Return a set with the single `log`, to be graded as a run of the user's `scenario`.

    The set gets a note if the content of the log suggests another scenario.
    """
    kind = scenario_assignment(scenario)
    name = scenario.name
    guess = log.guess if log.guess.why else guess_scenario(log.file)
    notes = []
    if not fits_scenario(log._replace(guess=guess), scenario):
        notes.append(
            f"graded as {name}, as you asked, but the log looks like {guess.tests[0]}, because "
            f"{guess.why}"
        )
    return LogSet(path, kind, {name: Evidence((log,))}, tuple(notes), scenario)


def fits_scenario(log: FoundLog, scenario: Scenario) -> bool:
    """Return whether the content of `log` is consistent with a run of `scenario`.

    Any log fits a scenario that schedules its own faults or operations with `AT` lines.
    """
    return bool(scenario.timeline) or log.guess.allows(course_test(scenario))


def _is_unidentified(log: FoundLog) -> bool:
    return log.test is None and isinstance(log.file, UnreadableLog)


def _with_short_paths(logs: Sequence[FoundLog]) -> list[FoundLog]:
    top = next(up for up in upwards(parent_of(logs[0].path)) if _are_in(up, logs))
    return [log._replace(path=log.path.removeprefix(f"{top}/")) for log in logs]


def _are_in(folder: str, logs: Sequence[FoundLog]) -> bool:
    return all(folder in upwards(log.path) for log in logs)


def _group_identical(logs: Sequence[FoundLog]) -> list[list[FoundLog]]:
    sizes = Counter(log.file.size for log in logs)
    by_content = defaultdict(list)
    for log in logs:
        if sizes[log.file.size] > 1:
            by_content[log.file.size, head_of(log.file, MAX_RESTORED)].append(log)
    return [group for group in by_content.values() if len(group) > 1]


def _drop_copies(logs: Sequence[FoundLog], notes: list[str]) -> list[FoundLog]:
    """Return `logs` without those that seem to be byte-for-byte copies of another log.

    A faulty program can write the same log in two scenarios, so a log stays if its name suggests a
    separate run. A sentence about each dropped log is appended to `notes`.
    """
    kept = list(logs)
    for group in _group_identical(logs):
        # These may not be copies: a program that stops early writes the same log in every scenario.
        guess = guess_scenario(group[0].file)
        if len(guess.tests) not in (1, 2):
            continue
        original = min(
            group, key=lambda log: (not guess.allows(log.test), -log.rank, len(log.path))
        )
        for copy in (log for log in group if log is not original):
            names_other_test = copy.rank and copy.test != original.test
            # Message loss does not always change a log. So run1.log and run3.log may be the two
            # single-failure scenarios, whereas "dbg (1).log" is a second download of dbg.log.
            is_of_series = not original.rank and _without_digits(copy) == _without_digits(original)
            if not (names_other_test or (guess.tests == ONE_FAILURE and is_of_series)):
                kept.remove(copy)
                notes.append(f"{copy.name} is not graded: it is identical to {original.name}")
    return kept


def _without_digits(log: FoundLog) -> str:
    return re.sub(r"\d+", "", basename(log.path))


def _warn_of_identical(counted: Sequence[FoundLog]) -> Iterator[str]:
    for group in _group_identical([log for log in counted if log.file.size]):
        if len({log.test for log in group}) > 1:
            yield (
                f"{IDENTICAL_LOGS} are graded for different scenarios "
                f"({join_words([log.name for log in group])}); a program can write the same log "
                "twice, but if you copied a log, run its scenario again"
            )


def _build_set(
    path: str,
    kind: Assignment,
    logs: Sequence[FoundLog],
    doubts: Sequence[str],
    requested: Scenario | None,
    is_whole: bool | None,
) -> LogSet:
    evidence = {test: _select(test, logs) for test in TESTS[kind]}
    counted = [log for found in evidence.values() for log in found.logs]
    if is_whole is None:
        is_whole = any(log.rank for log in logs) or len({log.path for log in counted}) > 1
    missing = [test for test, found in evidence.items() if found.state == "missing"]
    for test in missing:
        if not is_whole:
            del evidence[test]
        elif doubts:
            problem = f"no usable log was found for this scenario, but {doubts[0]}"
            evidence[test] = Evidence((FoundLog(test, UnreadableLog(problem), test),))
    folder = min(log.folder for log in logs)
    is_in_one_folder = all(folder in upwards(log.folder) for log in logs)
    notes = (*_describe_choice(counted, logs, requested), *_warn_of_identical(counted))
    return LogSet(folder if is_in_one_folder else path, kind, evidence, notes)


def _select(test: str, logs: Sequence[FoundLog]) -> Evidence:
    rivals = [log for log in logs if log.test == test]
    # Runs within one file are in chronological order, so only the last one counts. Different files
    # have no such order, so each remains a candidate.
    last_runs = {log.path: log for log in rivals if not _is_outranked(log, rivals)}
    outranked = {log.path: log for log in rivals if log.is_named and log.path not in last_runs}
    return Evidence(tuple(reversed(last_runs.values())), tuple(outranked.values()))


def _is_outranked(log: FoundLog, rivals: Sequence[FoundLog]) -> bool:
    """Return whether a log with a more exact name is in the folder of `log`, or above it."""
    return any(rival.rank > log.rank and rival.folder in upwards(log.folder) for rival in rivals)


def _describe_choice(
    counted: Collection[FoundLog], logs: Sequence[FoundLog], requested: Scenario | None
) -> Iterator[str]:
    for log in counted:
        if not log.rank:
            subject = "the log" if len(logs) == 1 else log.name
            other = ""
            if requested and not fits_scenario(log, requested):
                other = f" and not as {requested.name}"
            yield (
                f"{subject} is not named after a scenario; it was graded as {log.test}{other}, "
                f"because {log.guess.why}"
            )
        elif log.rank == HINTED and not has_log_name(log.path):
            yield f"{log.name} is graded as {log.test}"
        for rival in logs:
            if rival.test == log.test and rival not in counted:
                yield f"{log.name} is graded instead of {rival.name}"

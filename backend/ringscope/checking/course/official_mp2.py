"""The official rules of the key-value store assignment (MP2), including the quirks of its script.

The script counts the log lines that contain certain words. The read and update tests each send six
operations, and the script counts result lines in the time windows between them.
"""

from collections.abc import Sequence
from typing import NamedTuple

from msgspec.structs import replace

from ringscope.actions.operations import OperationKind
from ringscope.checking.course.debug_log import LogLine
from ringscope.checking.course.rubric import OfficialResult, official_result, ticks_of
from ringscope.checking.course.shell import (
    before_binary_data,
    between,
    containing,
    count_matches,
    cut,
    grep,
    grep_file,
    grep_unquoted,
    number,
    read_lines,
    split_words,
    without_brackets,
)
from ringscope.simulation.scenario.course_driver import INVALID_KEY
from ringscope.support.phrasing import pluralize

#: The scenarios of this assignment, in the order of its grader.
STORE_TESTS: tuple[OperationKind, ...] = ("create", "delete", "read", "update")
#: The number of result lines per operation: one from each of three replicas and the coordinator.
RESULT_LINES = 4
#: The default time after which a coordinator gives up an operation, in ticks.
OPERATION_TIMEOUT = 10


def grade_store(
    test: OperationKind, lines: Sequence[LogLine], timeout: int = OPERATION_TIMEOUT
) -> list[OfficialResult]:
    """Apply the official MP2 rules to the lines of a dbg.log, and return one result per check.

    `timeout` is the number of ticks after which a coordinator gives up an operation.
    """
    lines = before_binary_data(lines)
    if test == "create":
        return _grade_create(lines, timeout)
    if test == "delete":
        return _grade_delete(lines, timeout)
    return _SixOperations(test, lines, timeout).results()


def _lines_containing(lines: Sequence[LogLine], words: str) -> list[LogLine]:
    return grep_file(containing(words), lines)


def _grade_create(lines: Sequence[LogLine], timeout: int) -> list[OfficialResult]:
    operations = _lines_containing(lines, "create operation")
    successes = _lines_containing(lines, "create success")
    result = _success_per_key("create.1", operations, successes, len(operations), timeout)
    if operations or successes:
        return [result]
    # The course's rule awards its points even for an empty log. We keep the points, but a pass
    # needs evidence.
    reason = (
        "The course's grader finds no create operations in the log. Its rule still gives the "
        "points, but the check does not count as passed."
    )
    check = replace(result.check, passed=False, reason=reason)
    return [OfficialResult(check, None, "create operations", "none")]


def _grade_delete(lines: Sequence[LogLine], timeout: int) -> list[OfficialResult]:
    operations = _lines_containing(lines, "delete operation")
    successes = _lines_containing(lines, "delete success")
    failures = [
        line for line in _lines_containing(lines, "delete fail") if INVALID_KEY in line.text
    ]
    reason = (
        f"exactly {RESULT_LINES} delete fail lines about {INVALID_KEY} (three replicas and the "
        "coordinator)",
        f"{len(failures)}{ticks_of(failures)}",
    )
    passed = len(failures) == RESULT_LINES
    decided = _end_tick(operations, timeout)
    return [
        _success_per_key("delete.1", operations, successes, len(operations) - 1, timeout),
        official_result("delete.2", passed, reason, failures, decided=decided),
    ]


def _end_tick(operations: Sequence[LogLine], timeout: int) -> int | None:
    """Return the tick by which all `operations` must have ended, or None if there are none."""
    return max(line.tick for line in operations) + timeout + 1 if operations else None


def _success_per_key(
    check: str,
    operations: Sequence[LogLine],
    successes: Sequence[LogLine],
    expected: int,
    timeout: int,
) -> OfficialResult:
    """Check that each operation's key has four success lines: three replicas and a coordinator.

    The total must also be four times `expected`, the number of operations that should succeed.
    `check` is the id of the check, such as "create.1".
    """
    verb = check.split(".")[0]
    keys = [key for line in operations for key in split_words(cut(line.text, 7))]
    if verb == "delete":
        keys = [key for key in keys if key != INVALID_KEY]
    wrong = _miscounted_key(keys, successes)
    total = RESULT_LINES * expected
    passed = len(successes) == total and wrong is None
    reason: str | tuple[str, str]
    if passed:
        reason = (
            f"Each of the {expected:,} {verb} operations has {RESULT_LINES} success "
            f"lines{ticks_of(successes)}: three from replicas and one from the coordinator."
        )
    elif not operations:
        reason = (
            f"The log has no {verb} operations for the rule to count; it has "
            f"{pluralize(len(successes), f'{verb} success line')}."
        )
    else:
        found = f"{len(successes):,}{ticks_of(successes)}"
        if wrong:
            found += f"; key {wrong.key} has {wrong.lines:,}"
        reason = (
            f"{total:,} {verb} success lines, {RESULT_LINES} for each of "
            f"{pluralize(expected, f'{verb} operation')}",
            found,
        )
    evidence: Sequence[LogLine] = successes[-RESULT_LINES:]
    if wrong is not None:
        about = grep(wrong.key)
        evidence = [line for line in (*operations, *successes) if about(line.text)]
    return official_result(check, passed, reason, evidence, decided=_end_tick(operations, timeout))


class _KeyCount(NamedTuple):
    key: str
    lines: int


def _miscounted_key(keys: Sequence[str], successes: Sequence[LogLine]) -> _KeyCount | None:
    """Return the first key that is not in exactly four `successes`, or None.

    A successful operation logs four lines: one on each of three replicas, and the coordinator's.
    """
    counts = count_matches(keys, [line.text for line in successes])
    for key in keys:
        if counts[key] != RESULT_LINES:
            return _KeyCount(key, counts[key])
    return None


class _SixOperations:
    """Grades the course's read or update test, which sends six operations one after another.

    Each check counts the success or failure lines in the log after one of these operations.
    """

    def __init__(self, test: OperationKind, lines: Sequence[LogLine], timeout: int) -> None:
        self.test = test
        self.timeout = timeout
        # Most lines are about other things. This saves searching them three times.
        lines = [line for line in lines if test in line.text.lower() or not line.text.isascii()]
        self.operations = _lines_containing(lines, f"{test} operation")
        fields = sorted(without_brackets(cut(line.text, 3)) for line in self.operations)
        #: The ticks of the operations, sorted as text because the script orders them that way.
        self.times = [word for field in fields for word in split_words(field)]
        first = self._lines_with_time(0)
        self.key = "\n".join(cut(line.text, 7) for line in first).rstrip("\n")
        self.value = "\n".join(cut(line.text, 9) for line in first).rstrip("\n")
        third = self._lines_with_time(2)
        self.failing_key = "\n".join(cut(line.text, 7) for line in third).rstrip("\n")
        about_key = grep_unquoted(self.key)
        about_value = grep_unquoted(self.value)
        self.successes = [
            line
            for line in _lines_containing(lines, f"{test} success")
            if about_key(line.text) and about_value(line.text)
        ]
        self.failures = _lines_containing(lines, f"{test} fail")

    def _lines_with_time(self, index: int) -> list[LogLine]:
        """Find the log line that starts operation `index` (from 0), by searching for its tick.

        As in the course's grading script, other operations match too if they contain these digits.
        """
        if index >= len(self.times):
            return []
        has_time = grep(self.times[index])
        return [line for line in self.operations if has_time(line.text)]

    def _time(self, index: int) -> int | None:
        return number(self.times[index]) if index < len(self.times) else None

    def results(self) -> list[OfficialResult]:
        n1, n2, n32, n4 = self._successes_by_window()
        n31, n5 = self._failures_by_window()
        enough = (RESULT_LINES - 1, RESULT_LINES)
        return [
            self._result("1", n1, enough, 0, 1),
            self._result("2", n2, (RESULT_LINES - 1,), 1, 2),
            self._result("3.1", n31, (1,), 2, 3),
            self._result("3.2", n32, enough, 3, 4),
            self._result("4", n4, enough, 4, None),
            self._result("5", n5, enough, 5, None),
        ]

    def _successes_by_window(self) -> list[list[LogLine]]:
        t1, t2, t31, t32, t4 = (self._time(index) for index in range(5))
        windows: list[list[LogLine]] = [[], [], [], []]
        for line, text in read_lines(self.successes):
            tick = _result_tick(text)
            if between(t1, tick, t2):
                windows[0].append(line)
            elif between(t2, tick, t31):
                windows[1].append(line)
            elif between(t32, tick, t4):
                windows[2].append(line)
            elif t4 is not None and tick is not None and tick >= t4:
                windows[3].append(line)
        return windows

    def _failures_by_window(self) -> tuple[list[LogLine], list[LogLine]]:
        t31 = self._time(2)
        t32 = self._time(3)
        t5 = self._time(5)
        about_key = grep(self.failing_key)
        about_invalid = grep(INVALID_KEY)
        failing = []
        invalid = []
        for line, text in read_lines(self.failures):
            tick = _result_tick(text)
            if between(t31, tick, t32):
                if about_key(text):
                    failing.append(line)
            elif t5 is not None and tick is not None and tick >= t5 and about_invalid(text):
                invalid.append(line)
        return failing, invalid

    def _result(
        self,
        part: str,
        seen: Sequence[LogLine],
        allowed: tuple[int, ...],
        first: int,
        following: int | None,
    ) -> OfficialResult:
        issued = [line for line in self.operations if _operation_tick(line) == self._time(first)]
        return official_result(
            f"{self.test}.{part}",
            len(seen) in allowed,
            self._reason(part, seen, allowed, first, following),
            [*issued[:2], *seen],
            decided=self._decided(following),
        )

    def _decided(self, following: int | None) -> int | None:
        if following is not None:
            return self._time(following)
        last = self._time(5)
        return None if last is None else last + self.timeout + 1

    def _reason(
        self,
        part: str,
        seen: Sequence[LogLine],
        allowed: tuple[int, ...],
        first: int,
        following: int | None,
    ) -> tuple[str, str]:
        """Return two texts: what the check `part`, such as "3.1", expected and what it saw.

        The check counts log lines from operation `first` until operation `following`, or until the
        end if that is None. `seen` has these lines, and `allowed` has the line counts that pass.
        """
        start = self._time(first)
        end = None if following is None else self._time(following)
        if start is None or (following is not None and end is None):
            return (
                f"six {self.test} operations in the log",
                f"{len(self.times)}, so the rule cannot tell which ticks belong to check {part}",
            )
        window = f"from tick {start}" + (f" to {end - 1}" if end is not None else " to the end")
        expected = " or ".join(map(str, allowed))
        return f"{expected} {self._wanted_lines(part)} {window}", f"{len(seen)}{ticks_of(seen)}"

    def _wanted_lines(self, part: str) -> str:
        if part == "5":
            return f"{self.test} fail lines about {INVALID_KEY}"
        if part == "3.1":
            return f"{self.test} fail line about key {' '.join(self.failing_key.split())}"
        about = f"key {' '.join(self.key.split())} and value {' '.join(self.value.split())}"
        return f"{self.test} success lines about {about}"


def _result_tick(text: str) -> int | None:
    """Return the tick of a log line such as `1.0.0.0:0 [151] ...`, or None if it is unreadable.

    `text` must not begin with a space.
    """
    return number(without_brackets(cut(text, 2)))


def _operation_tick(line: LogLine) -> int | None:
    return number(without_brackets(cut(line.text, 3)))

"""List the tests of an assignment, and grade a single run of a program in one of them."""

from collections.abc import Sequence
from threading import Lock
from typing import BinaryIO, NamedTuple

import msgspec

from ringscope.checking.course.debug_log import LogLine
from ringscope.checking.course.editions import EDITIONS, NEWEST_EDITION, EditionName
from ringscope.checking.course.official import TESTS, Assignment, course_test
from ringscope.checking.course.report import Section
from ringscope.grading.advice import defects
from ringscope.grading.dbg_log.course_log import CourseLog, RunConditions
from ringscope.grading.dbg_log.log_file import read_log_file
from ringscope.grading.dbg_log.strict import grade_strict
from ringscope.grading.submissions.logs.grade import with_causes, without_points
from ringscope.grading.submissions.logs.official_grade import grade_official
from ringscope.grading.submissions.programs.course_framework import find_framework_text
from ringscope.grading.submissions.programs.expectation_results import (
    ExpectationResults,
    grade_expectations,
)
from ringscope.grading.submissions.programs.own_tests import OwnTest, OwnTests
from ringscope.simulation.scenario import Scenario, load_scenario, parse_scenario, shipped
from ringscope.simulation.scenario.settings import MAX_SEED
from ringscope.support.intake.files import IntakeError

#: Logs are graded one at a time, because each may need much memory and threads would not be faster.
_GRADING_LOCK = Lock()


class ProgramTest(NamedTuple):
    """A scenario in which programs are tested, together with the rules for grading it.

    `own` is the staff's custom test, or None for one of the course's seven standard tests.
    """

    scenario: Scenario
    edition: EditionName = NEWEST_EDITION
    own: OwnTest | None = None

    @property
    def punishes_crash(self) -> bool:
        """Whether a run gets no points if it crashes or writes no log."""
        is_mp2 = self.scenario.single_failure is None
        return self.own is not None or (is_mp2 and EDITIONS[self.edition].punishes_crash)

    @property
    def needs_simulation(self) -> bool:
        """Whether the course's framework cannot run this test, so C++ needs Ringscope's driver."""
        return self.own is not None and find_framework_text(self.scenario) is None

    def get_seed(self, number: int, first_seed: int = 1) -> int:
        """Return the seed of the run `number`, which counts from 1.

        A test with expectations counts from its own seed. So with the default `first_seed`, its
        first run is the same as in `ringscope grade`.
        """
        seed = first_seed + number - 1
        if self.scenario.expectations:
            seed += self.scenario.seed - 1
        return seed % (MAX_SEED + 1)

    def grade(self, log: BinaryIO) -> Section:
        """Grade the log of one run, and return the checks with the causes of any lost points.

        For a test with expectations, `log` has `ExpectationResults` as JSON.
        """
        with _GRADING_LOCK:
            try:
                if self.own and self.scenario.expectations:
                    results = msgspec.json.decode(log.read(), type=ExpectationResults)
                    return Section.of([grade_expectations(self.own, self.scenario, results)])
                text = read_log_file(log)
                section = self._of_lines(text.lines, text.printed)
            except (IntakeError, msgspec.DecodeError, UnicodeDecodeError) as error:
                return self.without_points(defects.A_READABLE_LOG, str(error))
        if self.own is None:
            return section
        return Section.of([self.own.check(section)])

    def without_points(self, need: defects.Need, seen: str, causes: Sequence[str] = ()) -> Section:
        """Return this test's checks with zero points, for a run that cannot be graded.

        Args:
            need: The basic requirement that was not met, such as a readable log.
            seen: What happened instead.
            causes: Further sentences for the explanation of the lost points.
        """
        checks = [self.own.check(Section(0, 1, ()))] if self.own else self._of_lines([], 0).checks
        return without_points(checks, need, seen, causes)

    def _of_lines(self, lines: Sequence[LogLine], printed: int | None) -> Section:
        conditions = RunConditions.of(self.scenario) if self.own else None
        log = CourseLog(str(course_test(self.scenario)), lines, conditions, printed)
        if self.own and self.own.rubric == "strict":
            return with_causes(grade_strict(log), log)
        return with_causes(grade_official(log, self.scenario, self.edition), log)


def program_tests(
    kind: Assignment | None, is_node: bool, edition: EditionName, own: OwnTests
) -> list[ProgramTest]:
    """Return the tests for the assignment `kind`: first the official ones, then the custom ones.

    `own` holds the staff's custom tests, and can turn the official tests off. Custom tests that
    require a Python node are included only if `is_node` is true.
    """
    tests = []
    if kind and own.official:
        tests += [ProgramTest(load_scenario(shipped()[name]), edition) for name in TESTS[kind]]
    for test in own.test:
        if test.applies_to(kind, is_node=is_node):
            tests.append(ProgramTest(parse_scenario(test.text, test.name), edition, test))
    return tests

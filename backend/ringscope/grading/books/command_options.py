"""The options of the commands that grade programs, and the settings that follow from them."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Literal

from ringscope.checking.course.editions import EditionName
from ringscope.checking.course.official import Assignment
from ringscope.grading.submissions.assignment import CountedAttempt, Language
from ringscope.grading.submissions.programs.batch_options import BatchOptions
from ringscope.grading.submissions.programs.discovery import read_skeleton
from ringscope.grading.submissions.programs.own_test_files import read_own_tests
from ringscope.grading.submissions.programs.own_tests import OwnTests
from ringscope.grading.submissions.programs.program_grade import CountedRun
from ringscope.grading.submissions.programs.staff_mp1 import read_staff_mp1

#: The values of `--kind`.
ChosenKind = Literal["mp1", "mp2", "both", "auto"]


class OptionConflictError(Exception):
    """Two options contradict each other.

    This is no `IntakeError`, because reading the files again with a book's options cannot help.
    """


@dataclass(frozen=True, kw_only=True)
class CommandOptions:
    """The values of the options of `grade-program`. Its `--help` describes them.

    The fields have the names of the options, except for `seconds` (`--time`) and `columns`
    (`--column`). The command `autograder` has only the options up to `language`.
    """

    kind: ChosenKind
    skeleton: Path | None
    staff_mp1: Path | None
    tests: Path | None
    edition: EditionName
    runs: int
    count: CountedRun
    seconds: float
    memory: int
    output: int
    processes: int
    seed: int = 1
    language: Language = "auto"

    student: str | None = None
    logs: bool | None = None
    roster: Path | None = None
    columns: Sequence[str] = ()
    corrections: Path | None = None
    attempt: CountedAttempt = "last"
    book: Path | None = None
    withdraw: Sequence[int] = ()
    replace_grades: bool = False
    regrade: bool = False
    keep: Path | None = None

    def list_differences(self, stored: Mapping[str, object]) -> list[str]:
        """Return the names of a book's `stored` options that have another value here."""
        return [name for name, value in stored.items() if value != getattr(self, name)]

    def make_batch_options(self) -> BatchOptions:
        """Return the settings for building and running. This reads the files of the staff.

        Raises:
            IntakeError: One of these files is invalid.
            OptionConflictError: The staff's MP1 or the skeleton does not fit the assignment.
        """
        has_staff_mp1 = bool(read_staff_mp1(self.staff_mp1))
        if has_staff_mp1 and list_assignments(self.kind, self.skeleton) == ["mp1"]:
            raise OptionConflictError(
                "--staff-mp1 is only used to grade MP2, but only MP1 is being graded; leave out "
                "this option"
            )
        options = BatchOptions.of(
            None if self.kind == "auto" or self.kind == "both" else self.kind,
            self.runs,
            self.skeleton,
            self.keep,
            seconds=self.seconds,
            memory=self.memory,
            output=self.output,
            processes=self.processes,
        )
        tests = OwnTests()
        secrets: list[Path] = []
        if self.tests:
            tests = read_own_tests(self.tests)
            folder = self.tests if self.tests.is_dir() else self.tests.parent
            scenarios = [folder / test.conf for test in tests.test]
            secrets = list(dict.fromkeys([self.tests, *scenarios]))
        return options._replace(
            seed=self.seed,
            counted=self.count,
            edition=self.edition,
            tests=tests,
            secrets=tuple(secrets),
            staff_mp1=self.staff_mp1,
        )


def list_assignments(kind: ChosenKind, skeleton: Path | None) -> list[Assignment]:
    """Return the assignments to grade, such as `["mp1"]`, given the option `--kind`.

    For "auto", they are those in `skeleton`, the course's starter code. Without it, this is [].
    """
    if kind == "auto":
        return [assignment for assignment in read_skeleton(skeleton) if assignment]
    if kind != "both":
        return [kind]
    if list(read_skeleton(skeleton)) in (["mp1"], ["mp2"]):
        raise OptionConflictError(
            "--kind both needs a --skeleton with a folder for each assignment"
        )
    return ["mp1", "mp2"]

"""The settings of an assignment, which decide what is graded and how many points it is worth.

The files of a class do not show what the staff asked for. So the settings are stored with the
grades, and every class report begins with them. The shell, REST and the page all use this type.

A CSV table has no place for the settings, so the command prints them to stderr.
"""

from collections import Counter
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from typing import Literal

import msgspec

from ringscope.checking.course.editions import EDITIONS, EditionName
from ringscope.checking.course.official import Assignment
from ringscope.support.phrasing import blank_unprintable, join_words

#: Which attempt counts if a student has submitted several times.
CountedAttempt = Literal["last", "best"]
#: The submissions that a course accepts: programs built by make, Python nodes, or both. "auto"
#: means "cpp" if there is a skeleton, and "any" otherwise.
Language = Literal["auto", "cpp", "python", "any"]

_PROGRAMS = {"cpp": "C++ programs", "python": "Python nodes", "any": "C++ programs or Python nodes"}
_ATTEMPTS = {
    "last": "The last attempt counts (the best one, if their order is not known).",
    "best": "The best attempt counts.",
}


class AssignmentSettings(msgspec.Struct, frozen=True):
    """What the students of a class must submit, and how it is graded.

    Attributes:
        work: Whether programs are run, or submitted logs are graded.
        kinds: The graded assignments. It is empty if they are not known yet.
        maxima: The full marks of each of `kinds`. They follow from the edition and the tests.
        skeleton: The name of the folder or archive with the starter code, or "" if there is none.
        tests: The name of the file with the course's own tests, or "" if there is none.
        logs: Whether logs count in place of a program. None means that staff have not decided.
        edition: The edition of the course's grading scripts that is used. Like `count` and
            `has_staff_mp1`, it is None if it does not apply, or if an older release stored these
            settings.
        script_edition: The edition of the skeleton's grading script, or None if it is not known.
        count: Which run of a program determines the points.
        has_staff_mp1: Whether staff supplied their own MP1 to run the students' stores with.
    """

    work: Literal["programs", "logs"]
    kinds: Sequence[Assignment] = ()
    maxima: Mapping[Assignment, int] = {}
    skeleton: str = ""
    tests: str = ""
    attempt: CountedAttempt = "last"
    language: Language = "auto"
    logs: bool | None = None
    edition: EditionName | None = None
    script_edition: EditionName | None = None
    count: Literal["median", "worst", "best"] | None = None
    has_staff_mp1: bool | None = None

    def describe(self) -> str:
        """Return the settings as a paragraph for the top of a report."""
        return blank_unprintable(" ".join(self._list_sentences()))

    def _list_sentences(self) -> Iterator[str]:
        titles = [
            f"{kind.upper()} ({self.maxima[kind]} points)" if kind in self.maxima else kind.upper()
            for kind in self.kinds
        ]
        yield f"Assignment: {join_words(titles) if titles else 'not known yet'}."
        if self.work == "logs":
            yield "Students submit logs."
        else:
            default = "cpp" if self.skeleton else "any"
            programs = _PROGRAMS[default if self.language == "auto" else self.language]
            yield f"Students submit {programs}{', or logs' if self.logs else ''}."
            yield f"Skeleton: {self.skeleton or 'none'}."
        yield f"Tests: {self.tests or 'official'}."
        if self.edition:
            yield f"Edition: {self.edition}{self._compare_with_script(self.edition)}."
        yield _ATTEMPTS[self.attempt]

    def _compare_with_script(self, edition: EditionName) -> str:
        if self.script_edition is None:
            return ""
        used = EDITIONS[edition]
        script = EDITIONS[self.script_edition]
        # One script fits several editions, so only the rules of the graded assignments matter.
        is_mp1_same = used._replace(punishes_crash=script.punishes_crash) == script
        is_same = {"mp1": is_mp1_same, "mp2": used.punishes_crash == script.punishes_crash}
        graded = self.kinds or ("mp1", "mp2")
        if all(is_same[kind] for kind in graded):
            return ", as in the skeleton's script"
        return f", although the skeleton's script is like {self.script_edition}"


def list_common_kinds(submitted: Iterable[Collection[Assignment]]) -> list[Assignment]:
    """Return the assignments that most students submitted, or all if none has a majority.

    `submitted` has the assignments of each student. Students without any are not counted.
    """
    students = [kinds for kinds in submitted if kinds]
    counts = Counter(kind for kinds in students for kind in kinds)
    of_majority = [kind for kind, count in counts.items() if 2 * count > len(students)]
    return sorted(of_majority or counts)

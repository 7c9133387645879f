"""The tests that course staff add to the course's seven, and the points that each one gives.

A test is a scenario. If it has expectations, they decide, as in `ringscope grade`. Otherwise it
has one of the course's rubrics. `own_test_files` reads the tests.
"""

import re
from pathlib import Path
from typing import Annotated, Literal

import msgspec

from ringscope.checking.course.official import Assignment
from ringscope.checking.course.report import Check, LostPoints, Section
from ringscope.grading.advice.summary import with_unknown_cause
from ringscope.grading.submissions.assignment import Language
from ringscope.peers.python.assumptions import Recovery
from ringscope.simulation.scenario.settings import MAX_POINTS

#: The prefix of the id of a hidden check, for which students see only the points.
HIDDEN = "hidden."


class OwnTest(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A custom test, with the fields of a `[[test]]` table in docs/reference/submissions.md.

    `read_own_tests` loads the scenario file `conf` into `text`, and fills in the omitted fields. It
    moves `properties` and `succeed` into `text`, as expectations. If `assignment` is still None,
    the test counts for both assignments.
    """

    conf: str
    points: Annotated[int, msgspec.Meta(ge=0, le=MAX_POINTS)]
    rubric: Literal["strict", "official"] = "strict"
    hidden: bool = True
    nodes: bool = False
    assignment: Assignment | None = None
    text: str = ""
    properties: tuple[str, ...] | None = None
    succeed: tuple[int, ...] | Literal["all"] | None = None
    tolerates: Annotated[int, msgspec.Meta(ge=0)] | Literal["minority"] = 0
    recovers_within: Annotated[int, msgspec.Meta(ge=1)] | None = None

    @property
    def recovery(self) -> Recovery:
        """When the peers must recover in this test, whatever a student's node declares."""
        return Recovery(self.tolerates, self.recovers_within)

    @property
    def name(self) -> str:
        """The name of the scenario: the stem of `conf`, with unsafe characters replaced by "_"."""
        return name_of_test(self.conf)

    def applies_to(self, kind: Assignment | None, *, is_node: bool) -> bool:
        """Return whether a solution of the assignment `kind` gets this test."""
        is_for_kind = kind is not None and self.assignment in (kind, None)
        return is_for_kind and (is_node or not self.nodes)

    def check(self, section: Section) -> Check:
        """Combine the checks of a rubric in `section` into the single check of this test.

        The points of `section` are scaled to the points of the test, and rounded down.
        """
        share = int(section.total) * self.points // section.max
        lost = [check for check in section.checks if check.points < check.max]
        if not lost:
            return Check(self.check_id, self.title, share, self.points, True, "All checks passed.")
        first = lost[0]
        reason = " ".join(dict.fromkeys(check.reason for check in lost))
        why = self._explain(section, first, reason)
        return Check(
            self.check_id, self.title, share, self.points, False, reason, first.evidence,
            first.tick, why,
        )  # fmt: skip

    @property
    def check_id(self) -> str:
        """The id of this test's single check. It shows whether the test is hidden."""
        prefix = HIDDEN if self.hidden else "own."
        return prefix + self.name

    @property
    def title(self) -> str:
        """The title of this test's single check. Students see it even if the test is hidden."""
        return f"Scenario {self.name}"

    def _explain(self, section: Section, first_lost: Check, reason: str) -> LostPoints | None:
        known = first_lost.explanation
        if known is None:
            known = with_unknown_cause(first_lost, first_lost.title).explanation
        if known is None:
            return None
        return LostPoints(
            self._describe_scaling(),
            f"{section.max} of {section.max}",
            f"{section.total}. {reason}",
            causes=known.causes,
            specific=known.specific,
            defects=known.defects,
        )

    def _describe_scaling(self) -> str:
        rubric = f"The run is graded with the {self.rubric} rubric."
        if self.points == 1:  # Any share of one point is rounded down to 0.
            return f"{rubric} This test gives full points or 0: the run must pass every check."
        return (
            f"{rubric} If the run earns, for example, half of the rubric's points, it earns half "
            "of this test's points, rounded down."
        )


class OwnTests(msgspec.Struct, frozen=True):
    """All custom tests of a course.

    Attributes:
        official: Whether the course's seven tests count too.
        trial: Whether the tests run on the built-in store before any student is graded.
        is_suite: Whether the tests are `.conf` files that no `[[test]]` table lists.
        unlisted: The `.conf` files next to the tests that are not used, because tables list others.
    """

    test: tuple[OwnTest, ...] = ()
    official: bool = True
    trial: bool = True
    is_suite: bool = False
    unlisted: tuple[str, ...] = ()

    @property
    def language(self) -> Language:
        """The language of submissions to accept by default.

        "any" accepts C++ and Python. "auto" does too, unless the course provides C++ starter code.
        """
        return "any" if any(test.nodes for test in self.test) else "auto"


def name_of_test(conf: str) -> str:
    """Return the stem of the file name `conf`, with unsafe characters replaced by "_"."""
    return re.sub(r"[^A-Za-z0-9_-]", "_", Path(conf.replace(".conf.txt", ".conf")).stem)

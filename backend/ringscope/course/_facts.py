"""What the result of a run rests on, besides its checks."""

import msgspec

from ringscope.course._subject import Subject
from ringscope.tolerance._ending import Ending
from ringscope.tolerance.report import ToleranceReport


class RunFacts(msgspec.Struct, frozen=True):
    """The kind of a graded run, and what was measured in it.

    Attributes:
        run: The run id. The run's checks have it as their `owner`.
        scenario: The name of the scenario.
        is_course_test: Whether the run is a test of the course without added actions.
        requires_all: Whether the user has asked for every guarantee, as with `run --properties`.
        tolerance: The answer on faults, or null if the run was not examined for it.
        warning: A sentence on a setting that keeps the test from testing its fault, or "".
        listed: The guarantees that the node lists in `properties`.
        is_one_of_several: Whether other scenarios were graded together with this one.
    """

    run: str
    scenario: str
    subject: Subject
    is_course_test: bool
    requires_all: bool = False
    tolerance: ToleranceReport | None = None
    warning: str = ""
    listed: tuple[str, ...] = ()
    is_one_of_several: bool = False

    @property
    def ending(self) -> Ending:
        """The harm and the doubts at the end. There are none if the run was not examined."""
        if self.tolerance is None or self.tolerance.ending is None:
            return Ending("")
        return self.tolerance.ending

"""Find the operations that the course's tests expect to fail, so they are not mistaken for bugs."""

from collections.abc import Sequence

from msgspec.structs import replace

from ringscope.course.official_mp2 import INVALID_KEY
from ringscope.course.report import Check, Section
from ringscope.events import OperationStarted

#: The checks that use a nonexistent key. Maps each check id to the kind of operation.
_OF_INVALID_KEY = {"delete.2": "delete", "read.5": "read", "update.5": "update"}
#: The checks of the third operation, which is sent just after two replicas have crashed. Maps each
#: check id to the kind of operation.
_WITHOUT_QUORUM = {"read.3.1": "read", "update.3.1": "update"}


def with_expected_failures(
    section: Section, operations: Sequence[OperationStarted], crash_tick: int | None = None
) -> Section:
    """Return `section` with each check listing the `operations` that it expects to fail.

    These are operations on a nonexistent key, and the third read or update, which has no quorum.
    Checks that did not pass and are already decided list nothing.

    Args:
        crash_tick: The tick at which the test crashes two replicas. If given, the third read or
            update is listed only if it starts in that tick. This excludes operations that a user
            added. Pass None for a log file.
    """

    def expected(check: Check) -> Sequence[OperationStarted]:
        if check.passed is False:
            return ()
        if kind := _OF_INVALID_KEY.get(check.id):
            return [op for op in operations if op.kind == kind and op.key == INVALID_KEY]
        if kind := _WITHOUT_QUORUM.get(check.id):
            third = [op for op in operations if op.kind == kind][2:3]
            return [op for op in third if crash_tick in (None, op.tick)]
        return ()

    return Section.of(
        [
            replace(check, expected_failures=tuple(op.transaction for op in expected(check)))
            for check in section.checks
        ]
    )

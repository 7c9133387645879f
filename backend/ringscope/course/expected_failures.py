"""Finds the operations that the course's tests want to fail, so that nobody takes them for bugs."""

from collections.abc import Sequence

from msgspec.structs import replace

from ringscope.course.official_mp2 import INVALID_KEY
from ringscope.course.report import Check, Section
from ringscope.events import OperationStarted

#: The checks of an operation on the key that does not exist, with the kind of that operation.
_OF_INVALID_KEY = {"delete.2": "delete", "read.5": "read", "update.5": "update"}
#: The checks of the third operation, which is sent just after two replicas have crashed.
_WITHOUT_QUORUM = {"read.3.1": "read", "update.3.1": "update"}


def with_expected_failures(
    section: Section, operations: Sequence[OperationStarted], crash_tick: int | None = None
) -> Section:
    """Return `section` with the transactions that each check expects to fail; a lost one has none.

    crash_tick: when the schedule crashes two replicas; None for a log, whose checks are decided.
    An operation that a person injects earlier may be the third one, but has no reason to fail.
    """

    def expected(check: Check) -> Sequence[OperationStarted]:
        if check.passed is False:
            return ()
        if kind := _OF_INVALID_KEY.get(check.id):
            return [one for one in operations if one.kind == kind and one.key == INVALID_KEY]
        if kind := _WITHOUT_QUORUM.get(check.id):
            third = [one for one in operations if one.kind == kind][2:3]
            return [one for one in third if crash_tick in (None, one.tick)]
        return ()

    return Section.of(
        [
            replace(check, expected_failures=tuple(one.transaction for one in expected(check)))
            for check in section.checks
        ]
    )

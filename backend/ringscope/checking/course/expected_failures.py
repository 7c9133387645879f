"""Find the operations that the course's tests expect to fail, so they are not mistaken for bugs."""

from collections.abc import Sequence

from msgspec.structs import replace

from ringscope.checking.course.report import Check, Section
from ringscope.events import OperationStarted
from ringscope.simulation.scenario.course_driver import INVALID_KEY

#: The checks that use a nonexistent key. Maps each check id to the kind of operation.
_OF_INVALID_KEY = {"delete.2": "delete", "read.5": "read", "update.5": "update"}
#: The checks of the third operation, which is sent just after two replicas have crashed. Maps each
#: check id to the kind of operation.
_WITHOUT_QUORUM = {"read.3.1": "read", "update.3.1": "update"}


def with_expected_failures(
    section: Section, operations: Sequence[OperationStarted], crash_tick: int | None = None
) -> Section:
    """Return `section` with each check listing the `operations` that are supposed to fail.

    The course's tests make two kinds of operations fail: those on a nonexistent key, and one that
    is sent just after two of its three replicas crash. A failed check lists no operations.

    Args:
        crash_tick: The tick of that crash, or None if unknown. It keeps an operation that a user
            added in another tick from being mistaken for the test's.
    """
    checks = []
    for check in section.checks:
        if check.id in _OF_INVALID_KEY or check.id in _WITHOUT_QUORUM:
            expected = _list_expected(check, operations, crash_tick)
            checks.append(
                replace(check, expected_failures=tuple(op.transaction for op in expected))
            )
        else:
            checks.append(check)
    return Section.of(checks)


def _list_expected(
    check: Check, operations: Sequence[OperationStarted], crash_tick: int | None
) -> list[OperationStarted]:
    if check.passed is False:
        return []
    if kind := _OF_INVALID_KEY.get(check.id):
        return [op for op in operations if op.kind == kind and op.key == INVALID_KEY]
    third = [op for op in operations if op.kind == _WITHOUT_QUORUM[check.id]][2:3]
    return [op for op in third if crash_tick in (None, op.tick)]

"""What a check of the course is about: one of the test's operations, or a pair of peers."""

from collections.abc import Iterable, Iterator
from typing import Literal, NamedTuple

from ringscope.course.report import Check
from ringscope.events import AnyEvent, MembersJoined, MembersRemoved
from ringscope.history.incidents import ABSENCES, STARTS, IncidentTracker
from ringscope.history.operations import OperationView
from ringscope.scenario import Scenario
from ringscope.scenario.course_driver import INVALID_KEY, TEST_TICKS
from ringscope.scenario.scenario import INSERT_TICK

#: By the part of its id after the kind, the tick of the operation that a check counts.
_TICKS = dict(zip(("1", "2", "3.1", "3.2", "4", "5"), (*TEST_TICKS, TEST_TICKS[-1]), strict=True))


def operation_behind(
    check: Check, scenario: Scenario, operations: Iterable[OperationView]
) -> OperationView | None:
    """Return the test's operation that fits a lost check worst; None if the check is about none."""
    kind, _, part = check.id.partition(".")
    tick = {"create": INSERT_TICK, "delete": TEST_TICKS[0]}.get(kind, _TICKS.get(part, 0))
    asked = tick + scenario.schedule_delay, kind, _is_about_invalid_key(check)
    own = [one for one in operations if (one.started, one.kind, one.key == INVALID_KEY) == asked]

    def fit(one: OperationView) -> tuple[bool, int]:
        return (one.outcome == "success") == needs_success(check), len(
            {a.peer for a in one.answers}
        )

    return min(own, key=fit, default=None)


def needs_success(check: Check) -> bool:
    """Return whether the operation behind a check has to succeed; otherwise it has to fail."""
    return not _is_about_invalid_key(check) and not has_to_fail_by_crashes(check.id)


def has_to_fail_by_crashes(check_id: str) -> bool:
    """Return whether the test crashes replicas so that the operation of a check has no quorum."""
    return check_id.endswith(".3.1")


def _is_about_invalid_key(check: Check) -> bool:
    kind, _, part = check.id.partition(".")
    return part == ("2" if kind == "delete" else "5")


class Pair(NamedTuple):
    """An observer and a member, and the tick in which the observer's list was wrong about it."""

    how: Literal["removed-alive", "listed", "unlisted"]
    observer: int
    member: int
    tick: int


class PairTracker:
    """Finds the mistakes of member lists that cost points."""

    def __init__(self, incidents: IncidentTracker) -> None:
        self.handlers = dict.fromkeys((MembersJoined, MembersRemoved), self.on_event)
        self._incidents = incidents
        self._events: list[MembersJoined | MembersRemoved] = []

    def on_event(self, event: AnyEvent) -> None:
        """Record a change of lists."""
        if isinstance(event, MembersJoined | MembersRemoved):
            self._events.append(event)

    def pair_behind(self, check: Check, last: int) -> Pair | None:
        """Return the first mistake up to tick `last` of the kind that a check is about."""
        order = {
            "join": ("unlisted",),
            "completeness": ("listed", "unlisted", "removed-alive"),
            "accuracy": ("removed-alive", "listed", "unlisted"),
        }.get(check.id.partition(".")[2], ())
        first = {one.how: one for one in reversed([*self._mistakes(last)])} if order else {}
        return next((one for how in order for key, one in first.items() if key == how), None)

    def _mistakes(self, last: int) -> Iterator[Pair]:
        incidents = self._incidents
        listed: dict[tuple[int, int], bool] = {}
        for event in self._events:
            is_added = isinstance(event, MembersJoined)
            for by, of in zip(map(int, event.observers), map(int, event.members), strict=True):
                is_down = incidents.absence(of, event.tick) is not None
                if by != of and not (is_added or is_down):
                    yield Pair("removed-alive", by, of, event.tick)
                elif is_added and is_down and listed.get((by, of)) is False:
                    yield Pair("listed", by, of, event.tick)
                listed[by, of] = is_added
        peers = sorted({one.peer for one in incidents.all if one.peer and one.kind in STARTS})
        stops = {peer: incidents.last(peer, last, *ABSENCES) for peer in peers}
        for by, of in ((by, of) for by in peers for of in peers if by != of):
            if (by, of) not in listed:
                both_ran = min([last, *(one.began - 1 for one in (stops[by], stops[of]) if one)])
                yield Pair("unlisted", by, of, both_ran)
            elif listed[by, of] and incidents.absence(of, last) and not stops[by]:
                yield Pair("listed", by, of, last)

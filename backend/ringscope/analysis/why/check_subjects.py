"""Find what a failed grading check is about: a client operation, or a pair of peers."""

from collections.abc import Iterable, Iterator, Mapping
from itertools import permutations
from typing import Literal, NamedTuple

from ringscope.checking.course.report import Check
from ringscope.checking.history.incidents import ABSENCES, STARTS, IncidentTracker
from ringscope.checking.history.operations import OperationView
from ringscope.events import AnyEvent, MembersJoined, MembersRemoved
from ringscope.simulation.scenario import Scenario
from ringscope.simulation.scenario.course_driver import INVALID_KEY, TEST_TICKS
from ringscope.simulation.scenario.scenario import INSERT_TICK

#: The tick of the operation that a check grades, by the end of the check's id ("3.1" in
#: "read.3.1").
_TICKS = dict(zip(("1", "2", "3.1", "3.2", "4", "5"), (*TEST_TICKS, TEST_TICKS[-1]), strict=True))


def operation_behind(
    check: Check, scenario: Scenario, operations: Iterable[OperationView]
) -> OperationView | None:
    """Return the test's operation that is most likely to blame for a failed check.

    Operations with the wrong outcome come first, then those that the fewest replicas answered.
    Returns None if the check is not about an operation.
    """
    kind, _, part = check.id.partition(".")
    tick = {"create": INSERT_TICK, "delete": TEST_TICKS[0]}.get(kind, _TICKS.get(part, 0))
    asked = tick + scenario.schedule_delay, kind, _is_about_invalid_key(check)
    candidates = [
        view for view in operations if (view.started, view.kind, view.key == INVALID_KEY) == asked
    ]

    def fit(view: OperationView) -> tuple[bool, int]:
        has_right_outcome = (view.outcome == "success") == needs_success(check)
        return has_right_outcome, len({answer.peer for answer in view.answers})

    return min(candidates, key=fit, default=None)


def needs_success(check: Check) -> bool:
    """Return True if the check expects its operation to succeed, and False if it has to fail."""
    return not _is_about_invalid_key(check) and not has_to_fail_by_crashes(check.id)


def has_to_fail_by_crashes(check_id: str) -> bool:
    """Return whether the check expects a failure because the test crashes too many replicas."""
    return check_id.endswith(".3.1")


def _is_about_invalid_key(check: Check) -> bool:
    kind, _, part = check.id.partition(".")
    return part == ("2" if kind == "delete" else "5")


class Pair(NamedTuple):
    """A mistake in the member list of `observer`, concerning `member`, at `tick`.

    `how` is the kind of mistake: removed while alive, listed while down, or never listed.
    """

    how: Literal["removed-alive", "listed", "unlisted"]
    observer: int
    member: int
    tick: int


def pair_behind(
    check: Check, events: Iterable[AnyEvent], incidents: IncidentTracker, last: int
) -> Pair | None:
    """Return the mistake in a member list that best explains why `check` failed.

    `last` must be the last tick of `events`. An accuracy check, for example, prefers the first
    removal of a live peer. Returns None if no mistake fits, or for other kinds of checks.
    """
    order = {
        "join": ("unlisted",),
        "completeness": ("listed", "unlisted", "removed-alive"),
        "accuracy": ("removed-alive", "listed", "unlisted"),
    }.get(check.id.partition(".")[2], ())
    if not order:
        return None
    mistakes = list(_mistakes(events, incidents, last))
    for how in order:
        for mistake in mistakes:
            if mistake.how == how:
                return mistake
    return None


def _mistakes(events: Iterable[AnyEvent], incidents: IncidentTracker, last: int) -> Iterator[Pair]:
    """Yield the wrong changes of the lists in order, and then the entries that stayed wrong."""
    # Whether the last change of the entry (observer, member) added the member.
    listed: dict[tuple[int, int], bool] = {}
    for event in events:
        if not isinstance(event, MembersJoined | MembersRemoved):
            continue
        is_added = isinstance(event, MembersJoined)
        for observer, member in zip(
            map(int, event.observers), map(int, event.members), strict=True
        ):
            is_down = incidents.absence(member, event.tick) is not None
            was_removed = listed.get((observer, member)) is False
            if observer != member and not is_added and not is_down:
                yield Pair("removed-alive", observer, member, event.tick)
            elif is_added and is_down and was_removed:
                yield Pair("listed", observer, member, event.tick)
            listed[observer, member] = is_added
    yield from _final_mistakes(listed, incidents, last)


def _final_mistakes(
    listed: Mapping[tuple[int, int], bool], incidents: IncidentTracker, last: int
) -> Iterator[Pair]:
    """Yield the members that were never listed, and those still listed while they are down."""
    starts = [incident for incident in incidents.all if incident.kind in STARTS]
    peers = sorted({start.peer for start in starts if start.peer})
    stops = {peer: incidents.last(peer, last, *ABSENCES) for peer in peers}
    for observer, member in permutations(peers, 2):
        if (observer, member) not in listed:
            ends = [stop.began - 1 for stop in (stops[observer], stops[member]) if stop]
            yield Pair("unlisted", observer, member, min([last, *ends]))
        elif listed[observer, member] and incidents.absence(member, last):
            if not stops[observer]:
                yield Pair("listed", observer, member, last)

"""Hold a student's store to what the course's assignment requires.

The failure search also reports flaws of C++ that the assignment allows, so that a student can learn
from them. The verdict on a run must not call them bugs. On the other hand, the assignment requires
three copies of each key, which a Python node does not promise by default.
"""

from collections.abc import Iterator
from itertools import groupby, takewhile

from msgspec.structs import replace

from ringscope.checking.audit.copies import CopiesState
from ringscope.checking.audit.exemptions.course import CourseLimits
from ringscope.checking.audit.exemptions.evidence import Evidence
from ringscope.checking.audit.exemptions.table import (
    CPP_EXEMPTIONS,
    RACE,
    exemptions_of,
    with_exemption,
)
from ringscope.checking.audit.record import RunRecord
from ringscope.checking.audit.unanswered import Limit
from ringscope.checking.audit.violation import Violation
from ringscope.checking.history.incidents import ABSENCES, STARTS, Incident
from ringscope.checking.properties import PropertySummary
from ringscope.checking.properties.fault_free import find_fault_free_start, recovery_ticks
from ringscope.checking.properties.property import Disturbances
from ringscope.events import NodeFailed, OperationStarted
from ringscope.simulation.scenario.course_driver import INTRODUCER
from ringscope.support.phrasing import peer_set, pluralize, verb

#: The ticks that a join request needs to reach the introducer.
_REQUEST_TICKS = 1
#: The course's `findNodes` returns no replica if the ring has fewer peers.
_MIN_RING_PEERS = 3
SMALL_RING = "small-ring"
_NEEDS_THREE = "and the assignment needs three replicas"


def follows_assignment(record: RunRecord) -> bool:
    """Return whether the peers are a student's C++, or a Python store in one of the course's tests.

    A Python store that lists its own properties is held to those instead.
    """
    scenario = record.scenario
    if exemptions_of(scenario) == CPP_EXEMPTIONS:
        return True
    is_tested_store = record.is_course_test and scenario.capabilities.uses_ring
    return bool(is_tested_store and scenario.code and scenario.code.cls.properties is None)


def find_start_without_introducer(record: RunRecord, tick: int) -> Incident | None:
    """Return the first start before `tick` of a student's peer whose introducer was down, or None.

    In the assignment, peers join only through the introducer, so such a peer need not get in. A
    restart of the introducer counts too, because the course's code then starts a new group.
    """
    if record.scenario.membership != "NODE" or not follows_assignment(record):
        return None
    incidents = record.faults_before(tick).incidents
    for start in incidents.all:
        if start.kind in STARTS and start.peer == INTRODUCER and start.action is not None:
            return start
        if start.kind in STARTS and start.peer != INTRODUCER:
            arrival = start.began + _REQUEST_TICKS
            absence = incidents.last(INTRODUCER, arrival, *ABSENCES)
            if absence and absence.is_active(arrival, arrival):
                return start
    return None


def find_small_ring(
    record: RunRecord, tick: int, subject: OperationStarted | NodeFailed | None = None
) -> Limit | None:
    """Return the limit for harm in `tick` if a student's store had a ring of under three peers.

    If the whole group was that small, the limit also covers later harm, because keys may have been
    lost meanwhile. Otherwise it covers only the `subject`, if a fault has shrunk its peer's ring.
    """
    if not (follows_assignment(record) and record.scenario.capabilities.uses_ring):
        return None
    faults = record.faults_before(tick + 1)
    first_use = record.operations[0].tick if record.operations else tick
    if _count_fewest_peers(faults, min(first_use, tick)) < _MIN_RING_PEERS:
        return Limit(SMALL_RING, f"fewer than three peers were running, {_NEEDS_THREE}")
    actions = (incident.action for incident in faults.incidents.all)
    if subject is None or not any(action and not record.is_scripted(action) for action in actions):
        return None
    if isinstance(subject, OperationStarted):
        peer = subject.coordinator
        is_small = len(subject.replicas) < min(_MIN_RING_PEERS, record.scenario.replicas)
    else:
        peer = subject.peer
        is_small = record.is_complete(tick) and _count_listed(record, subject) < _MIN_RING_PEERS
    if is_small:
        return Limit(SMALL_RING, f"peer {peer} knew fewer than three peers, {_NEEDS_THREE}")
    return None


def _count_fewest_peers(faults: Disturbances, since: int) -> int:
    """Return the smallest size of the group from tick `since` on.

    A peer that has crashed with an error still counts, so that no bug excuses the next one.
    """
    running = set(range(1, faults.scenario.peers + 1))
    sizes = []
    for tick, incidents in groupby(faults.incidents.all, key=lambda incident: incident.began):
        if tick > since:
            sizes.append(len(running))
        for incident in incidents:
            if incident.peer and incident.kind in STARTS:
                running.add(incident.peer)
            elif incident.peer and incident.kind in ABSENCES and not incident.error:
                running.discard(incident.peer)
    return min([*sizes, len(running)])


def _count_listed(record: RunRecord, error: NodeFailed) -> int:
    """Return how many peers, including itself, the peer of `error` listed just before it."""
    earlier = list(takewhile(lambda event: event is not error, record.events))
    return len({error.peer, *Evidence(record.scenario, earlier).group.listed_by(error.peer)})


def find_required_replicas(record: RunRecord, tick: int) -> PropertySummary | None:
    """Return the property "replicas" after `tick` ticks, if only the assignment requires it.

    Returns None otherwise, and if the peers show no copies.
    """
    scenario = record.scenario
    copies = record.copies_before(tick)
    if not (copies.has_keys and follows_assignment(record)):
        return None
    if "replicas" in (scenario.capabilities.properties or ()):
        return None
    if not copies.incomplete:
        return PropertySummary("replicas", "holds", "", None, kept=True)
    since = max(copies.tick, find_fault_free_start(record.faults_before(tick)))
    due = since + recovery_ticks(scenario)
    if tick <= due:
        return PropertySummary("replicas", "open", "", None, kept=True, kind="misplaced")
    return PropertySummary("replicas", "violated", "", due, kept=False, kind="misplaced")


def examine_missing_copies(
    violation: Violation, run: Evidence, copies: CopiesState
) -> Iterator[Violation]:
    """Yield a `violation` of "replicas" for keys that lack a copy, each with its exemption, if any.

    Nothing is yielded if the only flaw is a spare copy, which a solution need not delete.
    """
    for key, peers in copies.missing:
        text = (
            f"{pluralize(copies.incomplete, 'key')} {verb(copies.incomplete, 'lacks', 'lack')} a "
            "copy after the time to recover. "
            f"The newest value of {key} is missing on {peer_set(peers)}."
        )
        yield with_exemption(replace(violation, key=key, text=text), run, (*CPP_EXEMPTIONS, RACE))


def exempt_outdated_answer(violation: Violation, run: Evidence) -> Violation:
    """Exempt a wrong answer of C++ during a fault or a repair, or after a replica has come back.

    The assignment requires neither. A value that no client wrote to the key is never exempt.
    """
    is_cpp = run.scenario.capabilities.kind == "C++"
    if not is_cpp or violation.excuse or violation.kind != "wrong-answer":
        return violation
    names = []
    limits = run.show(CourseLimits(run.scenario), violation.tick)
    if limits.disturbed_operation(violation.transaction) is not None:
        names.append("replicas-disagree")
    if any(
        incarnation.origin != "first"
        for incarnation in run.disturbances.presence.incarnations.values()
    ):
        names.append("left-or-returned")
    exempt = with_exemption(replace(violation, property="progress"), run, names)
    return replace(exempt, property=violation.property)

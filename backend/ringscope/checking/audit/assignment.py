"""Hold a student's store to what the course's assignment requires.

The failure search also reports flaws of C++ that the assignment allows, so that a student can learn
from them. The verdict on a run must not call them bugs. On the other hand, the assignment requires
three copies of each key, which a Python node does not promise by default.
"""

from collections.abc import Iterator

from msgspec.structs import replace

from ringscope.checking.audit.copies import CopiesState
from ringscope.checking.audit.exemptions.course import CourseLimits
from ringscope.checking.audit.exemptions.evidence import Evidence
from ringscope.checking.audit.exemptions.table import CPP_EXEMPTIONS, exemptions_of, with_exemption
from ringscope.checking.audit.record import RunRecord
from ringscope.checking.audit.violation import Violation
from ringscope.checking.history.incidents import ABSENCES, STARTS, Incident
from ringscope.checking.properties import PropertySummary
from ringscope.checking.properties.fault_free import find_fault_free_start, recovery_ticks
from ringscope.simulation.scenario.course_driver import INTRODUCER
from ringscope.support.phrasing import peer_set, pluralize

#: The ticks that a join request needs to reach the introducer.
_REQUEST_TICKS = 1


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
            f"The copies of {pluralize(copies.incomplete, 'key')} were not restored in time. "
            f"The newest value of {key} is missing on {peer_set(peers)}."
        )
        yield with_exemption(replace(violation, key=key, text=text), run, CPP_EXEMPTIONS)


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

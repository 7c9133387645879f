"""Hold a student's C++ only to what the course's assignment requires.

The failure search also reports flaws that the assignment allows, so that a student can learn from
them. The verdict on a run must not call them bugs.
"""

from collections.abc import Iterator

from msgspec.structs import replace

from ringscope.events import CopyStored, OperationEnded, OperationStarted
from ringscope.history.copies import CopyTracker
from ringscope.history.membership_matrix import MembershipMatrix
from ringscope.phrasing import peer_set, pluralize
from ringscope.simulation.play import EventDispatcher
from ringscope.tolerance.blame import with_hidden_violations
from ringscope.tolerance.excuses.evidence import Evidence
from ringscope.tolerance.excuses.table import CPP_EXCUSES, with_excuse
from ringscope.tolerance.violation import Violation

#: The most keys with a missing copy that are examined. Each takes several replays of the run.
_MAX_EXAMINED_KEYS = 10


def examine_for_assignment(violation: Violation, run: Evidence) -> Iterator[Violation]:
    """Yield `violation` and those that it may hide, each with its exemption if it has one.

    Nothing is yielded if the only flaw is a spare copy, which a solution need not delete.
    """
    if violation.property != "replicas":
        for found in with_hidden_violations(violation, run, CPP_EXCUSES):
            yield _exempt_outdated_answer(found, run)
        return
    missing = _find_missing_copies(run)
    for key in [*missing][:_MAX_EXAMINED_KEYS]:
        text = (
            f"The copies of {pluralize(len(missing), 'key')} were not restored in time. "
            f"The newest value of {key} is missing on {peer_set(missing[key])}."
        )
        yield with_excuse(replace(violation, key=key, text=text), run, CPP_EXCUSES)


def _find_missing_copies(run: Evidence) -> dict[str, list[int]]:
    """Return, by key, the replicas that lack its newest value at the end of `run`."""
    membership = MembershipMatrix()
    copies = CopyTracker(membership, run.scenario.placement)
    EventDispatcher([membership, copies]).dispatch(run.events)
    values = {(copy.key, copy.peer): copy.value for copy in run.events if type(copy) is CopyStored}
    missing = {}
    for key, held in copies.held.items():
        newest = values[key, max(held, key=held.__getitem__)]
        holders = {peer for peer in held if values[key, peer] == newest}
        if newest is not None and (peers := sorted({*copies.replica_set(key)} - holders)):
            missing[key] = peers
    return missing


def _exempt_outdated_answer(violation: Violation, run: Evidence) -> Violation:
    """Exempt a wrong answer if the operation was allowed to fail because its replicas disagreed.

    The assignment's design has no versions, so old copies can then form a quorum. A value that no
    client wrote to the key is never exempt.
    """
    if violation.excuse or violation.kind != "wrong-answer":
        return violation
    of_key = [event for event in run.events if getattr(event, "key", None) == violation.key]
    written = {event.value for event in of_key if type(event) is OperationStarted and event.writes}
    reads = (event for event in of_key if type(event) is OperationEnded and event.kind == "read")
    if any(read.outcome == "success" and read.value not in written for read in reads):
        return violation
    exempt = with_excuse(replace(violation, property="progress"), run, CPP_EXCUSES)
    return replace(exempt, property=violation.property)

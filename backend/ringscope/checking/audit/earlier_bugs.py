"""Find a bug after a scenario's own faults that no longer shows at the end of the run.

A client's write can replace a damaged key, and a later fault can start the repair that an earlier
one has not got. A fault that a user adds has its own answer, which sees such a bug in time. The
same fault must not get another result as a line of a file.
"""

from collections.abc import Collection

from ringscope.checking.audit.checked_run import CheckedRun
from ringscope.checking.audit.episodes import EpisodeTracker
from ringscope.checking.audit.finding import DAMAGED_KEYS, Finding
from ringscope.checking.audit.harm import Period
from ringscope.checking.audit.record import is_users_ring_store
from ringscope.events import OperationStarted
from ringscope.simulation.faults.fault import Fault


def find_earlier_bug(run: CheckedRun, recovered: Collection[str]) -> Finding | None:
    """Return the first such bug of a finished `run`, or None.

    `recovered` has the names of the properties that were violated, and hold again.
    """
    scenario = run.scenario
    record = run.record
    faults = [
        action
        for action in scenario.timeline
        if isinstance(action, Fault) and action.does != "ends" and action not in record.added
    ]
    if not faults:
        return None
    # Each audit repeats the run, so we leave out those that the last audit can replace.
    last_audit = 0
    if is_users_ring_store(scenario):
        starts = (op for op in record.operations if type(op) is OperationStarted)
        last_audit = max((op.tick + 1 for op in starts if op.writes), default=0)
    until = scenario.ticks if recovered else last_audit
    for episode in EpisodeTracker(run, faults).list_episodes(until):
        if not episode.is_settled:
            continue
        audit = run.audit(episode.tick) if episode.tick <= last_audit else None
        for finding in Period(run, episode.began, episode.tick, audit).findings:
            if finding.result == "broken" and finding.kind in (DAMAGED_KEYS, *recovered):
                return finding
    return None

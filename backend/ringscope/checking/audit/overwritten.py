"""Find damage after a scenario's own faults that the audit at the end of the run cannot see.

A client's later write can replace a damaged key. A fault that a user adds has its own audit, which
sees the damage in time. The same fault must not get another result as a line of a file.
"""

from ringscope.checking.audit.checked_run import CheckedRun
from ringscope.checking.audit.episodes import EpisodeTracker
from ringscope.checking.audit.finding import DAMAGED_KEYS, Finding
from ringscope.checking.audit.harm import Period
from ringscope.events import OperationStarted
from ringscope.simulation.faults.fault import Fault


def find_overwritten_damage(run: CheckedRun) -> Finding | None:
    """Return the first bug of a finished `run` that has damaged keys before a write, or None."""
    scenario = run.scenario
    record = run.record
    faults = [
        action
        for action in scenario.timeline
        if isinstance(action, Fault) and action.does != "ends" and action not in record.added
    ]
    writes = [op.tick for op in record.operations if type(op) is OperationStarted and op.writes]
    if not (faults and writes):
        return None
    # Each audit repeats the run, so we leave out those after the last write.
    for episode in EpisodeTracker(run, faults).list_episodes(writes[-1] + 1):
        if not episode.is_settled:
            continue
        period = Period(run, episode.began, episode.tick, run.audit(episode.tick))
        for finding in period.findings:
            if finding.kind == DAMAGED_KEYS and finding.result == "broken":
                return finding
    return None

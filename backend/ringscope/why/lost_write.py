"""Explain how an acknowledged write was lost: which peers stored it, and how each lost it."""

from collections.abc import Iterator

from ringscope.events import CopyDropped, CopyStored, OperationStarted
from ringscope.history.incidents import ABSENCES, STARTS, Incident
from ringscope.history.properties.missing_writes import find_lost_write
from ringscope.protocol.store.messages import NO_VERSION, Version
from ringscope.simulation.rerun import Rerun
from ringscope.why.causes import CauseTracker, incident_steps, merge_facts
from ringscope.why.explanation import ExplanationStep, in_order, new_step
from ringscope.why.facts.clients import ClientAsked, CopiesChanged
from ringscope.why.facts.store import WriteLost
from ringscope.why.store.repairs import find_repair

#: The most steps about the write's copies, not counting the first step.
_CHANGES = 6


def lost_write_steps(
    rerun: Rerun, key: str, last: int, incidents: CauseTracker
) -> list[ExplanationStep]:
    """Return the steps that show how a write of `key` came to be lost by tick `last`."""
    events = [event for span in rerun.spans(last + 1) for event in span.events]
    lost = find_lost_write(rerun.scenario, events, key)
    number, gone = lost.write.transaction, lost.gone or last
    started = next(e for e in events if isinstance(e, OperationStarted) and e.transaction == number)
    asked = ClientAsked(
        started.tick, (started.coordinator,), number, started.kind, key, started.request
    )
    changes = [e for e in events if isinstance(e, CopyStored | CopyDropped) and e.key == key]
    stored = [e for e in changes if isinstance(e, CopyStored)]
    values = {e.value for e in stored if e.cause == "write" and e.version[1] == number}
    copies = [e for e in stored if e.value in values and started.tick <= e.tick <= gone]
    facts: list[CopiesChanged | WriteLost] = []
    stops: list[Incident] = []
    winners = set[Version]()
    for copy in copies:
        facts.append(CopiesChanged(copy.tick, (copy.peer,), key, copy.value))
        later = changes[changes.index(copy) + 1 :]
        change = next((e for e in later if e.peer == copy.peer and e.tick <= gone), None)
        if absence := [*_absence(copy, change.tick if change else gone, incidents)]:
            stops += absence
        elif change and (loss := _loss(copy, change)):
            facts.append(loss)
            winners |= {change.version} if isinstance(change, CopyStored) else set()
    changes_by_tick = sorted(merge_facts(facts), key=lambda fact: fact.tick)
    steps = map(new_step, [asked, *changes_by_tick[:1], *changes_by_tick[1:][-_CHANGES:]])
    if not copies:  # The write was confirmed only because a higher version already existed.
        winners.add(max((e.version for e in stored if e.tick <= gone), default=NO_VERSION))
    winners -= {e.version for e in stored if e.cause == "write"}
    repaired = {e.version: e for e in stored if e.cause == "repair" and e.version in winners}
    repairs = filter(None, (find_repair(rerun, copy) for copy in repaired.values()))
    return in_order(steps, map(new_step, repairs), incident_steps(stops, "cause"))


def _absence(copy: CopyStored, until: int, incidents: CauseTracker) -> Iterator[Incident]:
    """Yield the last crash or leave of the peer that stored `copy`, and then its restart, if any.

    Only the time from the storing of the copy to tick `until` is searched.
    """
    stop = incidents.last(copy.peer, until, *ABSENCES)
    if stop and stop.began >= copy.tick + (copy.cause == "disk"):
        yield stop
        if (back := incidents.last(copy.peer, until, *STARTS)) and back.began == stop.ended:
            yield back


def _loss(copy: CopyStored, change: CopyStored | CopyDropped) -> WriteLost | None:
    """Return a fact on how `change` dropped or replaced `copy`, or None if the value stayed."""
    subject = change.tick, (copy.peer,), copy.key, copy.value
    if isinstance(change, CopyDropped):
        return WriteLost(*subject, "dropped")
    if change.value == copy.value:
        return None
    return WriteLost(*subject, "higher" if change.version > copy.version else "lower", change.value)

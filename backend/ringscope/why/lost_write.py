"""Explain how an acknowledged write was lost: which peers stored it, and how each lost it."""

from collections.abc import Iterator, Sequence

from ringscope.events import CopyDropped, CopyStored, OperationStarted
from ringscope.history.incidents import ABSENCES, STARTS, Incident
from ringscope.history.properties.missing_writes import find_lost_write
from ringscope.protocol.store.messages import NO_VERSION, TRANSACTION, Version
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
    number = lost.write.transaction
    started = next(e for e in events if isinstance(e, OperationStarted) and e.transaction == number)
    asked = ClientAsked(
        started.tick, (started.coordinator,), number, started.kind, key, started.request
    )
    changes = [e for e in events if isinstance(e, CopyStored | CopyDropped) and e.key == key]
    history = _WriteHistory(started, changes, lost.gone or last, incidents)
    facts = sorted(merge_facts(history.facts), key=lambda fact: fact.tick)
    steps = [new_step(fact) for fact in (asked, *facts[:1], *facts[1:][-_CHANGES:])]
    repairs = [find_repair(rerun, copy) for copy in history.winning_repairs()]
    repair_steps = [new_step(repair) for repair in repairs if repair]
    return in_order(steps, repair_steps, incident_steps(history.stops, "cause"))


class _WriteHistory:
    """The history of each copy of the write `started`, up to tick `until`.

    `changes` holds all events in which a peer stored or dropped the write's key.

    Attributes:
        facts: The statements that a peer stored, dropped or replaced a copy.
        stops: The crashes and leaves of peers while they had a copy, and their restarts.
    """

    def __init__(
        self,
        started: OperationStarted,
        changes: Sequence[CopyStored | CopyDropped],
        until: int,
        incidents: CauseTracker,
    ) -> None:
        self.facts: list[CopiesChanged | WriteLost] = []
        self.stops: list[Incident] = []
        self._changes = changes
        self._stored = [event for event in changes if isinstance(event, CopyStored)]
        self._until = until
        self._incidents = incidents
        # The versions that took the place of the write.
        self._winners: set[Version] = set()

        copies = self._copies_of(started)
        for copy in copies:
            self._follow(copy)
        if not copies:  # The write was confirmed only because a higher version already existed.
            versions = (event.version for event in self._stored if event.tick <= until)
            self._winners.add(max(versions, default=NO_VERSION))

    def winning_repairs(self) -> list[CopyStored]:
        """Return the last copy of each version that replaced the write, if a repair created it."""
        written = {event.version for event in self._stored if event.cause == "write"}
        versions = self._winners - written
        last_by_version = {
            event.version: event
            for event in self._stored
            if event.cause == "repair" and event.version in versions
        }
        return list(last_by_version.values())

    def _copies_of(self, write: OperationStarted) -> list[CopyStored]:
        # Copies are matched by value, because a repair may give a copy a new version.
        values = {
            event.value
            for event in self._stored
            if event.cause == "write" and event.version[TRANSACTION] == write.transaction
        }
        return [
            event
            for event in self._stored
            if event.value in values and write.tick <= event.tick <= self._until
        ]

    def _follow(self, copy: CopyStored) -> None:
        """Record that a peer stored `copy`, and how the peer lost it."""
        self.facts.append(CopiesChanged(copy.tick, (copy.peer,), copy.key, copy.value))
        change = self._find_next_change(copy)
        held_until = change.tick if change else self._until
        absence = list(_absence(copy, held_until, self._incidents))
        if absence:
            self.stops += absence
        elif change and (loss := _loss(copy, change)):
            self.facts.append(loss)
            if isinstance(change, CopyStored):
                self._winners.add(change.version)

    def _find_next_change(self, copy: CopyStored) -> CopyStored | CopyDropped | None:
        for change in self._changes[self._changes.index(copy) + 1 :]:
            if change.peer == copy.peer and change.tick <= self._until:
                return change
        return None


def _absence(copy: CopyStored, until: int, incidents: CauseTracker) -> Iterator[Incident]:
    """Yield the last crash or leave of the peer that stored `copy`, and then its restart, if any.

    Only the time from the storing of the copy to tick `until` is searched.
    """
    stop = incidents.last(copy.peer, until, *ABSENCES)
    # A peer loads a copy from its disk after a restart, so a stop in that tick came before it.
    first = copy.tick + 1 if copy.cause == "disk" else copy.tick
    if stop and stop.began >= first:
        yield stop
        back = incidents.last(copy.peer, until, *STARTS)
        if back and back.began == stop.ended:
            yield back


def _loss(copy: CopyStored, change: CopyStored | CopyDropped) -> WriteLost | None:
    """Return a fact on how `change` dropped or replaced `copy`, or None if the value stayed."""
    subject = change.tick, (copy.peer,), copy.key, copy.value
    if isinstance(change, CopyDropped):
        return WriteLost(*subject, "dropped")
    if change.value == copy.value:
        return None
    return WriteLost(*subject, "higher" if change.version > copy.version else "lower", change.value)

"""The part of explaining a suspicion or removal that is the same for every protocol."""

from collections.abc import Iterable, Sequence
from functools import partial
from typing import NamedTuple

from ringscope.analysis.why.causes import CauseTracker, change_fact, endings, lines_of
from ringscope.analysis.why.explanation import ExplanationStep
from ringscope.analysis.why.facts import AnyFact
from ringscope.analysis.why.facts.membership import DetectionJudged, DetectionVerb
from ringscope.analysis.why.minimal_causes import (
    Actions,
    Causes,
    actions_of,
    all_causes,
    minimal_causes,
)
from ringscope.checking.history.incidents import STARTS, Incident
from ringscope.events import MembersRemoved, MembersSuspected
from ringscope.simulation.rerun import ComputedTick, QueryError, Rerun


class DetectionParts(NamedTuple):
    """An explanation of why one peer suspected or removed another.

    `answer` is the summary, `steps` are the events that led to it, and `causes` its root causes.
    """

    answer: Sequence[AnyFact]
    steps: Sequence[ExplanationStep]
    causes: Causes


class FoundDetection:
    """Base class for explaining why peer `observer` suspected or removed peer `member`.

    The constructor finds the last time this happened before tick `before`, or raises `QueryError`.
    Pass the root `causes` if you know them already, to skip the search for them.
    """

    def __init__(
        self,
        rerun: Rerun,
        verb: DetectionVerb,
        observer: int,
        member: int,
        before: int | None,
        causes: Sequence[Incident] = (),
    ) -> None:
        self._given = {cause.action for cause in causes}
        self._rerun = rerun
        self._scenario = rerun.scenario
        self._verb = verb
        self._observer = observer
        self._member = member
        self._incidents = CauseTracker()
        self._tick = self._find(before, rerun.scenario.peers)

    def _on_tick(self, tick: ComputedTick) -> None:
        self._incidents.on_tick(tick)

    def _find(self, before: int | None, size: int) -> int:
        """Replay the run, and return the last tick in which the suspicion or removal happened.

        Only ticks before `before` count. `size` is the initial number of peers.
        """
        until = self._rerun.until if before is None else min(before, self._rerun.until)
        found = None
        for tick in self._rerun.ticks(until):
            self._on_tick(tick)
            size = tick.cluster.size
            if self._happens_in(tick, self._verb):
                found = tick.number
        for peer in (self._observer, self._member):
            if peer > size:
                raise QueryError(f"there is no peer {peer}; peers are numbered from 1 to {size}")
        if found is None:
            raise QueryError(
                f"peer {self._observer} did not {self._verb} peer {self._member} before tick "
                f"{until}"
            )
        return found

    def _happens_in(self, tick: ComputedTick, verb: DetectionVerb) -> bool:
        kind = MembersSuspected if verb == "suspect" else MembersRemoved
        return any(
            (observer, member) == (self._observer, self._member)
            for event in tick.events
            if isinstance(event, kind)
            for observer, member in zip(event.observers, event.members, strict=True)
        )

    def _verdict(
        self, causes: Sequence[Incident], since: int, named: Sequence[Incident] = ()
    ) -> DetectionJudged:
        """Return a statement on whether the suspected or removed peer was really down.

        Args:
            causes: The crashes and faults that caused the suspicion or removal.
            since: A restart of the peer is mentioned only if it came after this tick.
            named: The crashes and faults whose scenario lines are quoted.
        """
        detection_fact = partial(
            DetectionJudged, self._tick, (self._observer,), self._verb, self._member,
            lines=lines_of(named),
        )  # fmt: skip
        if down := self._incidents.absence(self._member, self._tick):
            return detection_fact(
                change_fact(down), any(down.action == cause.action for cause in causes)
            )
        start = self._incidents.last(self._member, self._tick, *STARTS)
        if start and start.kind == "returned" and start.began > since:
            return detection_fact(None, back=start.began)
        return detection_fact(None)

    def _needed(self, near: Iterable[Incident]) -> Causes:
        """Return the crashes and faults without which the suspicion or removal would not happen.

        `near` are the most likely candidates, which are tried first.
        """
        every = self._incidents.until(self._tick)
        if self._given:
            given = [cause for cause in every if cause.action and cause.action in self._given]
            return Causes(given, [])
        near = list(dict.fromkeys(near))
        if self._incidents.absence(self._member, self._tick):
            # A member that is down is detected sooner or later. Other lines only shift the tick.
            return Causes(minimal_causes(self._happens_without, near, every), [])
        # Leaving out any line changes the random gossip targets, which may prevent the detection by
        # coincidence. So a further cause counts only if it is in `near`.
        shown = set(actions_of(near))
        ends = endings(self._rerun, self._tick)
        return all_causes(
            self._happens_without, near, (), every, lambda actions, _: not actions <= shown, ends
        )

    def _happens_without(self, actions: Actions) -> bool:
        """Return whether the suspicion or removal also happens in a run without `actions`.

        The member list is tested in the original tick. A peer missing from it counts as removed.
        """
        spans = self._rerun.spans_without(actions, self._tick, self._tick + 1)
        cluster = next(span.cluster for span in spans if span.number == self._tick)
        if max(self._observer, self._member) > cluster.size:
            return True
        seen = int(cluster.group.last_seen[self._observer - 1, self._member - 1])
        return seen < 0 or (self._verb == "suspect" and self._tick - seen > self._scenario.t_fail)

"""Explain why a peer suspected or removed another: which heartbeats it missed, and why."""

from collections import defaultdict
from collections.abc import Iterable, Sequence
from functools import partial

import msgspec
import numpy as np

from ringscope.analysis.why.causes import blocks_turns, doubt_facts, incident_steps, lines_of
from ringscope.analysis.why.explanation import (
    Explanation,
    ExplanationStep,
    Part,
    in_order,
    new_explanation,
    new_step,
)
from ringscope.analysis.why.facts.membership import (
    DetectionVerb,
    LastHeartbeat,
    MemberDetected,
    MemberSilent,
    NoHeartbeat,
)
from ringscope.analysis.why.found_detection import DetectionParts, FoundDetection
from ringscope.analysis.why.minimal_causes import Causes, minimal_causes
from ringscope.analysis.why.missing_messages import trace_messages
from ringscope.analysis.why.nodes.node_detection import NodeDetection
from ringscope.checking.history.incidents import Incident
from ringscope.checking.history.message_tracker import TracedMessage, on_layer
from ringscope.peers.membership.lists import UNLISTED, MembershipProtocol, Row
from ringscope.peers.membership.registry import PROTOCOLS
from ringscope.simulation.rerun import ComputedTick, QueryError, Rerun

_NO_PEERS: Row = np.empty(0, np.int64)


class WhyDetection(msgspec.Struct, frozen=True, tag=True):
    """Query: why did peer `observer` suspect or remove peer `member`?

    The answer is about the last time that this happened before tick `before`. If `before` is None,
    it is about the last time in the run.
    """

    verb: DetectionVerb
    observer: int
    member: int
    before: int | None = None

    def answer(self, rerun: Rerun, causes: Sequence[Incident] = ()) -> Explanation:
        """Explain the suspicion or removal. Raises `QueryError` if it never happened.

        If `causes` is not empty, these incidents are used as the root causes instead of a search.
        """
        if self.observer == self.member:
            raise QueryError(f"a peer never {self.verb}s itself; choose two different peers")
        kind = NodeDetection if rerun.scenario.membership == "NODE" else _HeartbeatDetection
        answer, steps, found = kind(
            rerun, self.verb, self.observer, self.member, self.before, causes
        ).explain()
        question = f"Why did peer {self.observer} {self.verb} peer {self.member}?"
        doubts = doubt_facts(found, steps[-1].tick, pair=(self.observer, self.member))
        return new_explanation(
            rerun, question, answer, steps, doubts, without=lines_of(found.roots)
        )


class _HeartbeatDetection(FoundDetection):
    """Explains a suspicion or removal by one of the built-in membership protocols.

    Attributes:
        _newest: The member's newest heartbeat that the observer knew before the detection.
        _last_heartbeat_tick: The tick in which the observer received that heartbeat.
        _reached: The tick in which the member's counter reached that value.
        _late: The messages sent since then that did not arrive in time for the detection.
        _newer: The late messages that carried a newer heartbeat.
        _missing: The messages in `_newer` that were addressed to the observer.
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
        self._protocol = PROTOCOLS[rerun.scenario.membership]
        self._suspicions: list[int] = []
        self._heartbeats = HeartbeatHistory(member, self._protocol)
        self._observers_heartbeats = HeartbeatHistory(observer, self._protocol)
        super().__init__(rerun, verb, observer, member, before, causes)
        self._last_heartbeat_tick = self._heartbeats.known_since(self._observer, self._tick - 1)
        self._newest = self._heartbeats.known(self._observer, self._tick - 1)
        self._reached = self._heartbeats.reached(self._newest)
        ticks = range(self._reached, self._tick + 1)
        self._messages, _ = trace_messages(rerun, ticks, on_layer("membership"))
        self._late = [
            message
            for message in self._messages
            if message.source != message.target
            and message.tick < self._tick
            and (message.arrival is None or message.arrival > self._tick)
        ]
        self._newer = [
            message for message in self._late if self._heartbeats.carried(message) > self._newest
        ]
        self._missing = [message for message in self._newer if message.target == self._observer]

    def explain(self) -> DetectionParts:
        return self._explain_leave() or self._explain_silence()

    def _on_tick(self, tick: ComputedTick) -> None:
        super()._on_tick(tick)
        if self._happens_in(tick, "suspect"):
            self._suspicions.append(tick.number)
        self._heartbeats.on_tick(tick)
        self._observers_heartbeats.on_tick(tick)

    # --- the member left -------------------------------------------------------------------------

    def _explain_leave(self) -> DetectionParts | None:
        """Explain a removal that the member's goodbye message caused. Return None otherwise."""
        goodbyes = [
            message
            for message in self._messages
            if message.kind == "goodbye"
            and (message.source, message.target) == (self._member, self._observer)
            and message.arrival == self._tick
        ]
        leaving = self._incidents.last(self._member, self._tick, "leaving")
        if self._verb != "remove" or not goodbyes or leaving is None:
            return None
        roots = minimal_causes(self._happens_without, [leaving])
        [root] = incident_steps([leaving], "root" if roots else "cause")
        about = self._tick, (self._observer,), self._verb, self._member
        effect = new_step(MemberDetected(*about), "effect", goodbyes)
        answer = MemberDetected(*about, by_goodbye=True)
        return DetectionParts([answer], [root, effect], Causes(roots, []))

    # --- no newer heartbeat came -----------------------------------------------------------------

    def _explain_silence(self) -> DetectionParts:
        """Explain which heartbeat was the last to arrive, and why no newer heartbeat followed."""
        found = self._causes()
        causes = found.roots
        cause_steps = list(incident_steps(causes))
        down = self._incidents.absence(self._member, self._tick)
        if not causes and down:
            # The member's absence is a cause but not a root cause: without that scenario line, the
            # observer would still get no heartbeat.
            causes = [down]
            cause_steps = list(incident_steps(causes, "cause"))
        steps = [*cause_steps, self._last_heartbeat()]
        is_explained_by_absence = down and cause_steps and not self._missing
        if not is_explained_by_absence:
            steps.append(self._no_heartbeat("missing" if cause_steps or self._newer else "root"))
        silent = MemberSilent(
            self._tick,
            (self._observer,),
            self._member,
            self._last_heartbeat_tick,
            lines_of(found.roots),
        )
        answer = silent, self._verdict(causes, self._reached)
        effect = new_step(self._detected(self._verb, self._tick), "effect")
        return DetectionParts(answer, [*in_order(steps, self._suspicion()), effect], found)

    def _causes(self) -> Causes:
        """Find the root causes of the member's silence.

        The main candidates are the member's crash or leave, pauses of either peer, and faults that
        blocked newer heartbeats. Faults that blocked the observer's own gossip count too, because
        other peers then remove the observer and stop gossiping to it.
        """
        incidents = self._incidents
        tick = self._tick
        down = incidents.last(self._member, tick, "crashed", "left")
        near = [down] if down is not None and down.began > self._reached else []
        near += [
            fault
            for fault in incidents.faults_during(self._last_heartbeat_tick, tick)
            if blocks_turns(fault, self._member) or blocks_turns(fault, self._observer)
        ]
        sent_by_observer = [message for message in self._late if message.source == self._observer]
        near += incidents.faults_blocking([*self._newer, *sent_by_observer], tick)
        return self._needed(near)

    # --- steps -----------------------------------------------------------------------------------

    def _last_heartbeat(self) -> ExplanationStep:
        route = self._heartbeats.route(self._messages, self._observer, self._tick - 1)
        via = [message.source for message in route[1:]]
        fact = LastHeartbeat(self._last_heartbeat_tick, (self._observer,), self._member, via)
        return new_step(fact, "cause", route)

    def _no_heartbeat(self, part: Part) -> ExplanationStep:
        """Return the step that says why the observer got no newer heartbeat of the member.

        `part` is the role of the step in the explanation, such as "root".
        """
        observer = self._observer
        member = self._member
        tick = min(self._last_heartbeat_tick + 1, self._tick)
        about = ((observer,), observer, member)
        delivery_outcomes = partial(self._incidents.delivery_outcomes, until=self._tick)
        if missing := self._missing:
            first = max(missing[0].tick, self._last_heartbeat_tick)
            return new_step(
                NoHeartbeat(first, *about, "hindered", delivery_outcomes(missing)), part, missing
            )
        if not self._knows_newer(member):
            return new_step(NoHeartbeat(tick, (member,), observer, member, "stopped"), part)
        if not self._protocol.kind.is_list:
            return new_step(NoHeartbeat(tick, *about, "unlisted"), part)
        if stuck := [message for message in self._newer if not self._knows_newer(message.target)]:
            return new_step(
                NoHeartbeat(stuck[0].tick, *about, "far", delivery_outcomes(stuck)), part, stuck
            )
        return new_step(self._no_gossip(tick), part)

    def _no_gossip(self, first: int) -> NoHeartbeat:
        """Return a statement, dated tick `first`, on why nobody passed on a newer heartbeat.

        Either the peers that had one mostly suspected or had removed its receiver, or it was
        chance.
        """
        observer = self._observer
        heartbeats = self._heartbeats
        chances = [
            (peer, tick)
            for tick in range(self._last_heartbeat_tick, self._tick)
            for peer in range(1, heartbeats.peers(tick) + 1)
            if heartbeats.reported(peer, tick) > self._newest
            and not self._incidents.absence(peer, tick)
        ]
        unlisted = [
            chance for chance in chances if self._observers_heartbeats.reported(*chance) < 0
        ]
        fact = partial(NoHeartbeat, first, (observer,), observer, self._member)
        if chances and 2 * len(unlisted) >= len(chances):
            return fact("all-shun" if len(unlisted) == len(chances) else "most-shun")
        knowing = sorted({peer for peer, _ in chances})
        return fact("chance", knowing=knowing, fanout=self._scenario.fanout)

    def _knows_newer(self, peer: int) -> bool:
        return self._heartbeats.known(peer, self._tick - 1) > self._newest

    def _suspicion(self) -> list[ExplanationStep]:
        """Return a step for the suspicion that preceded this removal, or [] if there was none."""
        earlier = [
            tick for tick in self._suspicions if self._last_heartbeat_tick < tick < self._tick
        ]
        if self._verb == "suspect" or not earlier:
            return []
        return [new_step(self._detected("suspect", earlier[0]))]

    def _detected(self, verb: DetectionVerb, tick: int) -> MemberDetected:
        limit = self._scenario.t_fail if verb == "suspect" else self._scenario.t_cleanup
        return MemberDetected(
            tick, (self._observer,), verb, self._member, self._last_heartbeat_tick, limit
        )


class HeartbeatHistory:
    """Records, for each tick, which heartbeat of `member` each peer knew and would have gossiped.

    Pass every tick of the run to `on_tick`, starting with tick 0.
    """

    def __init__(self, member: int, protocol: MembershipProtocol) -> None:
        self.member = member
        self._lists = {kind.name for kind in protocol.kinds if kind.is_list}
        self._known: list[Row] = []
        self._reported: list[Row] = []

    def on_tick(self, tick: ComputedTick) -> None:
        """Record the heartbeats that peers know after `tick`, and the heartbeats sent in it."""
        group = tick.cluster.group
        column = self.member - 1
        exists = self.member <= group.size  # The member may join only later.
        self._known.append(group.heartbeat[:, column].copy() if exists else _NO_PEERS)
        self._reported.append(group.reports(tick.number)[:, column].copy() if exists else _NO_PEERS)

    def peers(self, tick: int) -> int:
        """Return the number of peers in `tick`, or 0 if `self.member` did not exist yet."""
        return len(self._known[tick])

    def known(self, peer: int, tick: int) -> int:
        """Return the newest heartbeat of `self.member` that `peer` had at the end of `tick`.

        The result is negative if it had none.
        """
        return _cell(self._known, peer, tick)

    def known_since(self, peer: int, tick: int) -> int:
        """Return when `peer` received the heartbeat of `self.member` that it has after `tick`."""
        value = self.known(peer, tick)
        while tick > 0 and self.known(peer, tick - 1) == value:
            tick -= 1
        return tick

    def reported(self, peer: int, tick: int) -> int:
        """Return the heartbeat of `self.member` that gossip sent by `peer` in `tick` would contain.

        The result is negative if `peer` suspected the member or did not list it.
        """
        return _cell(self._reported, peer, tick)

    def carried(self, message: TracedMessage) -> int:
        """Return the heartbeat of `self.member` that `message` contains, negative if none."""
        if message.source != self.member and message.kind not in self._lists:
            return UNLISTED
        return self.reported(message.source, message.tick)

    def reached(self, value: int) -> int:
        """Return the first tick in which the heartbeat of `self.member` was at least `value`.

        If that never happened, return the tick after the last recorded tick.
        """
        for tick, _ in enumerate(self._known):
            if self.known(self.member, tick) >= value:
                return tick
        return len(self._known)

    def route(self, messages: Iterable[TracedMessage], peer: int, tick: int) -> list[TracedMessage]:
        """Return the chain of messages that brought a heartbeat of `self.member` to `peer`.

        It is the newest heartbeat that `peer` has at the end of `tick`. The chain may be incomplete
        unless `messages` goes back to the tick in which that heartbeat was created.
        """
        value = self.known(peer, tick)
        carriers: dict[int, list[TracedMessage]] = defaultdict(list)
        for message in messages:
            if message.arrival is not None and self.carried(message) == value:
                carriers[message.target].append(message)
        route: list[TracedMessage] = []
        while peer != self.member:
            since = self.known_since(peer, tick)
            in_time = [carrier for carrier in carriers[peer] if (carrier.arrival or 0) <= since]
            if not in_time:
                break
            latest = max(
                in_time, key=lambda carrier: (carrier.arrival, -carrier.tick, -carrier.number)
            )
            route.append(latest)
            peer = latest.source
            tick = latest.tick
        return route[::-1]


def _cell(columns: list[Row], peer: int, tick: int) -> int:
    column = columns[tick] if 0 <= tick < len(columns) else _NO_PEERS
    return int(column[peer - 1]) if peer <= len(column) else UNLISTED

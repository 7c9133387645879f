"""What the course's driver does differently, for the peers that are written for it."""

from abc import abstractmethod
from bisect import bisect_left
from collections.abc import Mapping
from typing import Any

import numpy as np

from ringscope.emulnet.course_net import CourseNet
from ringscope.emulnet.layer_queue import PeerMask
from ringscope.emulnet.message import Envelope
from ringscope.emulnet.traffic import hold_events
from ringscope.events import AnyEvent
from ringscope.faults.fault import Fault
from ringscope.faults.peers import Crash
from ringscope.protocol.membership.lists import DOWN
from ringscope.scenario import Scenario
from ringscope.scenario.rules import COURSE_BUFFER
from ringscope.simulation.hosts.host import Host, Inbox, NodeT
from ringscope.simulation.member_lists import MemberLists, TickResults


class CourseHost(Host[NodeT]):
    """A host whose peers run their own membership protocol on a `CourseNet`.

    The course's driver crashes a peer after its turn, and the points of a student's program can
    depend on that last heartbeat.  So the crashes of the course's schedule are deferred.

    The course's network keeps a message until its target fetches it, and a peer first does that in
    the tick after its start.  So a greeting to all addresses reaches those that start later, too.
    """

    def __init__(self, scenario: Scenario, group: MemberLists) -> None:
        super().__init__(scenario.capabilities, group)
        self._has_course_schedule, self._defers_crashes = scenario.has_course_schedule, False
        self._has_course_buffer = scenario.rules >= COURSE_BUFFER
        early = range(1, scenario.peers + 1) if self._has_course_buffer else ()
        self._start_ticks = [*map(scenario.start_tick, early)]

    @staticmethod
    def new_network(scenario: Scenario) -> CourseNet:
        """See `Host.new_network`."""
        return CourseNet(scenario.peers)

    @abstractmethod
    def membership_turns(self, now: int, inboxes: Mapping[int, Inbox]) -> list[Envelope[Any]]:
        """Give each peer of `inboxes` its membership turn, and return what they sent in that layer.

        They may post store messages, too.
        """

    @abstractmethod
    def emit(self, event: AnyEvent) -> None:
        """Report an event."""

    def before_fault(self, fault: Fault | None) -> None:
        """See `Host.before_fault`."""
        self._defers_crashes = self._has_course_schedule and isinstance(fault, Crash)

    def defer_crash(self, peer: int, group_failure: bool) -> bool:
        """See `Host.defer_crash`."""
        if self._defers_crashes:
            self.doomed[peer] = group_failure
        return self._defers_crashes

    def own_membership_turns(
        self, now: int, network: CourseNet, resting: PeerMask | None, trace: bool
    ) -> TickResults:
        """See `Host.own_membership_turns`."""
        is_up = self.group.state != DOWN
        arrival, arriving = network.deliver_gossip(now, self._not_fetching(now, resting))
        if trace and arrival:
            for event in hold_events(now, "membership", arrival):
                self.emit(event)
        awake = (is_up if resting is None else is_up & ~resting).nonzero()[0].tolist()
        inboxes: dict[int, list[Any]] = {place + 1: [] for place in awake}
        network.fetching = [*inboxes] if self._has_course_buffer else ()
        for envelope in network.as_fetched(arriving):
            if envelope[1] in inboxes:
                inboxes[envelope[1]].append(envelope)
        network.send_gossip(now, self.membership_turns(now, inboxes))
        queue, received = network.membership, sum(map(len, inboxes.values()))
        return TickResults([[queue.sent, received, queue.lost]], {})

    def _not_fetching(self, now: int, resting: PeerMask | None) -> PeerMask | None:
        """Return the peers whose messages wait: those that rest, or have yet to start."""
        if not self._start_ticks or now > self._start_ticks[-1]:
            return resting
        mask = np.zeros(len(self.group.state), np.bool_) if resting is None else resting.copy()
        mask[bisect_left(self._start_ticks, now) : len(self._start_ticks)] = True
        return mask

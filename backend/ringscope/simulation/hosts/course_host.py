"""A base class for running peers with the timing and the network of the course's C++ framework."""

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
from ringscope.peers.membership.lists import DOWN
from ringscope.simulation.faults.fault import Fault
from ringscope.simulation.faults.peers import Crash
from ringscope.simulation.hosts.host import Host, HostedNode, Inbox
from ringscope.simulation.member_lists import MemberLists, TickResults
from ringscope.simulation.scenario import Scenario
from ringscope.simulation.scenario.rules import COURSE_BUFFER


class CourseHost[NodeT: HostedNode](Host[NodeT]):
    """A host whose peers run their own membership protocol, as in the course's C++ framework.

    It imitates two details of that framework, because a student's points can depend on them:

    - In a scenario with the course's schedule, a crashing peer still takes its turn in that tick.
    - A message waits in the network until its receiver has started. Older simulation rules lack
      this.
    """

    def __init__(self, scenario: Scenario, group: MemberLists) -> None:
        super().__init__(scenario.capabilities, group)
        self._has_course_schedule = scenario.has_course_schedule
        self._defers_crashes = False
        self._has_course_buffer = scenario.rules >= COURSE_BUFFER
        early = range(1, scenario.peers + 1) if self._has_course_buffer else ()
        self._start_ticks = list(map(scenario.start_tick, early))

    @staticmethod
    def new_network(scenario: Scenario) -> CourseNet:
        """Create a network that behaves like the course's own."""
        return CourseNet(scenario.peers)

    @abstractmethod
    def membership_turns(self, now: int, inboxes: Mapping[int, Inbox]) -> list[Envelope[Any]]:
        """Give each peer in `inboxes` its membership turn, and return the membership messages sent.

        The peers may also send store messages, which go directly to the network.
        """

    @abstractmethod
    def emit(self, event: AnyEvent) -> None:
        """Report an event."""

    def before_fault(self, fault: Fault | None) -> None:
        """Record whether `fault` is a crash that must be postponed to the end of the tick."""
        self._defers_crashes = self._has_course_schedule and isinstance(fault, Crash)

    def defer_crash(self, peer: int, group_failure: bool) -> bool:
        """Return True and queue the crash of `peer` if it must wait until the end of the tick.

        This happens in the course's tests, for faults that choose their victims (`FAIL RANDOM`).
        """
        if self._defers_crashes:
            self.deferred_crashes[peer] = group_failure
        return self._defers_crashes

    def own_membership_turns(
        self, now: int, network: CourseNet, paused_or_slowed: PeerMask | None, trace: bool
    ) -> TickResults:
        """Deliver this tick's membership messages, run the peers' turns, and send their output."""
        is_up = self.group.state != DOWN
        arrival, arriving = network.deliver_gossip(now, self._not_fetching(now, paused_or_slowed))
        if trace and arrival:
            for event in hold_events(now, "membership", arrival):
                self.emit(event)
        awake = (
            (is_up if paused_or_slowed is None else is_up & ~paused_or_slowed).nonzero()[0].tolist()
        )
        inboxes: dict[int, list[Any]] = {index + 1: [] for index in awake}
        network.fetching = list(inboxes) if self._has_course_buffer else ()
        for envelope in network.as_fetched(arriving):
            if envelope[1] in inboxes:
                inboxes[envelope[1]].append(envelope)
        network.send_gossip(now, self.membership_turns(now, inboxes))
        queue = network.membership
        received = sum(map(len, inboxes.values()))
        return TickResults([[queue.sent, received, queue.lost]], {})

    def _not_fetching(self, now: int, paused_or_slowed: PeerMask | None) -> PeerMask | None:
        """Return a mask of the peers whose messages wait in the network in this tick, or None.

        These are the `paused_or_slowed` peers. From version 10 of the simulation rules,
        peers that start in this tick or later are included too.
        """
        if not self._start_ticks or now > self._start_ticks[-1]:
            return paused_or_slowed
        mask = (
            np.zeros(len(self.group.state), np.bool_)
            if paused_or_slowed is None
            else paused_or_slowed.copy()
        )
        mask[bisect_left(self._start_ticks, now) : len(self._start_ticks)] = True
        return mask

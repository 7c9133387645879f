"""A small judge of a run's data, which shares no code with `ringscope.checking.audit`.

It appends real reads of all keys through all peers, and compares the answers with the writes.
"""

from collections import defaultdict
from contextlib import closing
from math import inf

from ringscope.actions.operations import Read
from ringscope.events import (
    MembersJoined,
    MembersRemoved,
    OperationEnded,
    OperationStarted,
    PeerStarted,
)
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.faults.network import Heal
from ringscope.simulation.scenario.course_driver import course_timeline

ANSWERS = ("success", "failure")


class Clients:
    """What the clients get if the run has no actions from `tick` on, and then reads all keys."""

    def __init__(self, scenario, clicks, tick):
        self.started, self.ended = {}, {}
        self.lists = defaultdict(set)
        longer = scenario.with_(ticks=tick + 1000)
        actions = [*course_timeline(scenario, scenario.seed), *scenario.timeline, *clicks]
        with closing(Cluster(longer, actions=clicks, trace=False)) as self.cluster:
            self.cluster.cancel_actions({action for action in actions if action.tick >= tick})
            self.wait(tick + scenario.operation_timeout + 2)
            self.own = dict(self.started)
            self.cluster.inject(Heal(0))
            self.wait(100)
            self.live = set(self.cluster.live_members())
            keys = sorted({op.key for op in self.own.values() if op.writes})
            for peer in self.cluster.live_members():
                for key in keys:
                    self.cluster.inject(Read(0, key, None, peer))
                self.wait(scenario.operation_timeout + 2)

    def wait(self, ticks):
        until = self.cluster.tick + ticks
        while self.cluster.tick < until:
            for event in self.cluster.advance(until):
                if isinstance(event, OperationStarted):
                    self.started[event.transaction] = event
                elif isinstance(event, OperationEnded) and event.outcome in ANSWERS:
                    self.ended[event.transaction] = event
                elif isinstance(event, PeerStarted):
                    self.lists[event.peer] = set()
                elif isinstance(event, MembersJoined | MembersRemoved):
                    change = set.add if isinstance(event, MembersJoined) else set.discard
                    for observer, member in zip(event.observers, event.members, strict=True):
                        change(self.lists[observer], member)

    def allowed_values(self):
        """For each key with a confirmed write, the values that no such write has replaced."""
        writes = defaultdict(list)
        for number, op in self.own.items():
            end = self.ended.get(number)
            if op.writes and (end is None or end.outcome == "success"):
                value = None if op.kind == "delete" else op.value
                writes[op.key].append((op.tick, end.tick if end else inf, value))
        allowed = {}
        for key, spans in writes.items():
            if confirmed := [start for start, end, _ in spans if end < inf]:
                allowed[key] = {value for _, end, value in spans if end >= max(confirmed)}
        return allowed

    def damaged_keys(self):
        """The keys for which some peer gives a wrong answer, or no peer gives any."""
        read = defaultdict(set)
        for number, end in self.ended.items():
            if number not in self.own:
                read[end.key].add(end.value if end.outcome == "success" else None)
        allowed = self.allowed_values()
        damaged = {key for key in allowed if len(read[key]) != 1 or read[key] - allowed[key]}
        # A key without a confirmed write may be absent, but it cannot have any other value.
        sent = {(op.key, op.value) for op in self.own.values() if op.writes}
        return damaged | {key for key in read for v in read[key] if v and (key, v) not in sent}

    def has_wrong_lists(self):
        """Whether a live peer lists a dead one at the end, or does not list a live one."""
        return any(self.lists[peer] | {peer} != self.live for peer in self.live)

    def wrong_answers(self):
        """The answers that a dictionary cannot give. The run's operations must not overlap."""
        possible = defaultdict(lambda: {None})
        wrong = []
        for number, op in self.own.items():
            end = self.ended.get(number)
            before = possible[op.key]
            written = None if op.kind == "delete" else op.value
            if end is None:  # A write without an answer may have taken effect.
                possible[op.key] = before | {written} if op.writes else before
                continue
            expects_key = (end.outcome == "success") != (op.kind == "create")
            fitting = {value for value in before if (value is not None) == expects_key}
            if op.kind == "read" and expects_key:
                fitting &= {end.value}
            if not fitting:
                wrong.append(end)
            if op.writes and end.outcome == "success":
                possible[op.key] = {written}
        return wrong

    def results(self):
        """What each of the run's own operations got, or None if it got no answer."""
        ends = (self.ended.get(number) for number in self.own)
        return [end and (end.key, end.outcome, end.value) for end in ends]

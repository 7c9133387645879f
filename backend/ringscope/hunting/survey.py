"""What the swarm learns about some peers beforehand, from runs without faults."""

from collections import defaultdict
from collections.abc import Sequence
from functools import lru_cache
from typing import NamedTuple

from ringscope.actions.param_types import LinkSet
from ringscope.faults.network import Cut
from ringscope.history.properties.calm import recovery_ticks
from ringscope.hunting.clients import Clients
from ringscope.hunting.coverage import CoverageWatcher, Reached
from ringscope.hunting.guarantees import first_violation
from ringscope.hunting.parts import Trigger, Triggers
from ringscope.hunting.profiles import profile_of
from ringscope.hunting.values import Dice
from ringscope.randomness import RandomStream
from ringscope.scenario import Scenario, ScenarioError
from ringscope.scenario.with_node import scenario_of
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.play import EventDispatcher

#: The roles of a larger group are looked at in a smaller one, if that can be.
_LARGEST_TRIAL = 5
#: Larger groups are slow, so the swarm plays one only if it is that of the scenario.
_LARGEST_DECLARED = 10


class Survey(NamedTuple):
    """sizes: of the groups that schedules may have, weighted by repetition; empty: the scenario has
    lines that were written for its group, so both stay.
    """

    sizes: Sequence[int]
    triggers: Triggers


@lru_cache(maxsize=16)
def survey(scenario: Scenario) -> Survey:
    """Return what is known of the peers of `scenario`.

    Among three peers each message decides a majority, and runs are quick.  A node may be written
    for its own group, so a smaller one counts only if all goes well there without faults, or if the
    node has declared that size.
    """
    is_free, smaller = has_only_demo_lines(scenario), _smaller_sizes(scenario)
    profile = profile_of(scenario)
    if not profile.is_unknown_code:
        sizes = [*smaller[:1] * 3, *smaller[1:] * 3, scenario.peers] if is_free else []
        kinds = profile.message_kinds()
        return Survey(sizes, Triggers(_triggers(kinds, ()), (), kinds))
    trials = {size: _Trial(scenario, size) for size in smaller or [scenario.peers]}
    fitting = [size for size in smaller if trials[size].goes_well]
    # In a larger group, the role of a follower is not taken for that of a leader.
    size = scenario.peers if scenario.peers <= _LARGEST_TRIAL else max(fitting or trials)
    triggers = (trials.get(size) or _Trial(scenario, size)).triggers()
    # A server is no replica, so the group with three replicas is the next one.
    smallest, second = (3, 8) if triggers.servers else (14, 1)
    sizes = [*fitting[:1] * smallest, *fitting[1:2] * second, *fitting[2:] * 4]
    sizes += [scenario.peers] * (2 if fitting[2:] else 5) if is_free else []
    sizes += [size for size in _declared_sizes(scenario) if size not in sizes] if is_free else []
    return Survey(sizes, triggers)


@lru_cache(maxsize=16)
def failing_sizes(scenario: Scenario) -> Sequence[int]:
    """Return the smaller groups that the swarm leaves out, since they go wrong without faults."""
    return [size for size in _smaller_sizes(scenario) if size not in survey(scenario).sizes]


def _declared_sizes(scenario: Scenario) -> range:
    """Return the sizes in the range of the assumption `peers`, but none above `_LARGEST_DECLARED`.

    Without an upper limit in the assumption, the size of the scenario is the limit.
    """
    assumed = scenario.assumptions
    if not isinstance(assumed.peers, tuple):
        return range(0)
    least, most = assumed.peers
    # A program has addresses only for the peers of its own group.
    largest = _LARGEST_DECLARED if profile_of(scenario).shrinks_group else scenario.peers
    most = min(most or scenario.peers, largest, _LARGEST_DECLARED)
    return range(max([least, *assumed.reliable]), most + 1)


def _smaller_sizes(scenario: Scenario) -> list[int]:
    least = max(3, scenario.replicas if scenario.capabilities.uses_ring else 0)
    least = scenario.assumptions.nearest_size(max([least, *scenario.assumptions.reliable]))
    may_vary = has_only_demo_lines(scenario) and profile_of(scenario).shrinks_group
    return [size for size in range(least, least + 3) if may_vary and size < scenario.peers]


@lru_cache(maxsize=256)
def bare_scenario(scenario: Scenario, peers: int, ticks: int) -> Scenario:
    """Return `scenario` with this size and length, and without any action."""
    none = {"crud_test": None, "single_failure": None, "drop_messages": None}
    return scenario.with_(name=None, peers=peers, ticks=ticks, timeline=(), **none)


@lru_cache(maxsize=16)
def has_only_demo_lines(scenario: Scenario) -> bool:
    """Return whether it has no actions other than those of its node's own `SCENARIO`."""
    if scenario.has_course_schedule or not scenario.timeline:
        return not scenario.has_course_schedule
    try:
        return bool(scenario.code and scenario.timeline == scenario_of(scenario.code).timeline)
    except ScenarioError:
        return False


def _triggers(kinds: Sequence[str], roles: Sequence[str]) -> list[Trigger]:
    triggers = [Trigger("answer"), Trigger("disk"), *(Trigger("role", role) for role in roles)]
    return [
        *triggers,
        *(Trigger("sends", kind) for kind in kinds),
        *(Trigger("gets", kind) for kind in kinds),
    ]


class _Trial:
    """A run of some peers without faults, in which each gets clients once all have settled.

    isolated: a peer that is cut off all along; 0: none.
    """

    def __init__(self, scenario: Scenario, peers: int, isolated: int = 0) -> None:
        self._scenario, self._peers = scenario, peers
        self._settled = scenario.start_tick(peers) + recovery_ticks(scenario) + 1
        self._reached, self._idle = Reached(), set[str]()
        self._regrouping: Sequence[str] = ()
        self._shown: dict[Trigger, list[set[int]]] = defaultdict(list)  # by whom, in each tick
        ticks = self._settled + 2 * scenario.operation_timeout + 2
        bare = bare_scenario(scenario, peers, ticks)
        if isolated:
            bare = bare.with_actions([Cut(0, LinkSet((isolated,), None, True, "targets"), None)])
        self.goes_well = first_violation(bare, 1, (), self._play) is None

    def _play(self, cluster: Cluster, observers: EventDispatcher) -> None:
        watcher, timeout = CoverageWatcher(cluster, self._reached), self._scenario.operation_timeout
        dice = Dice(RandomStream(1, "trial").randbelow)
        clients = Clients(self._scenario, cluster, [], dice, 4 * self._peers)
        while not cluster.finished:
            if 0 <= (peer := cluster.tick - self._settled) < min(self._peers, timeout):
                clients.ask_at(peer + 1)
            if cluster.tick == self._settled + timeout:
                clients.close()
            observers.dispatch(cluster.step())
            if self._settled * 2 // 3 < cluster.tick <= self._settled:
                self._idle.update(one[2].kind for one in cluster.network.store_sent)
            if cluster.tick > self._settled:
                self._note(cluster, watcher)
        watcher.report(0)
        self._regrouping = clients.kinds_that_name_peers()

    def _note(self, cluster: Cluster, watcher: CoverageWatcher) -> None:
        shown: dict[Trigger, set[int]] = defaultdict(set)
        for peer, roles in watcher.roles.items():
            for role in roles:
                shown[Trigger("role", role)].add(peer)
        for source, target, message in cluster.network.store_sent:
            shown[Trigger("sends", message.kind)].add(source)
            shown[Trigger("gets", message.kind)].add(target)
        for trigger, peers in shown.items():
            self._shown[trigger].append(peers)

    def triggers(self) -> Triggers:
        """Return the triggers; a prominent one is shown again and again, and only by a minority."""
        kinds = profile_of(self._scenario).message_kinds() or sorted(self._reached.messages)
        every = _triggers(kinds, sorted(self._reached.roles))
        prominent = [
            trigger
            for trigger, ticks in sorted(self._shown.items())
            if trigger.sort != "gets"
            and len(ticks) > self._peers + 2
            and 2 * (max(map(len, ticks)) if trigger.sort == "role" else len(set().union(*ticks)))
            < self._peers
        ]
        roles = [trigger for trigger in prominent if trigger.sort == "role"]
        rare = [kind for kind in kinds if Trigger("sends", kind) not in self._shown]
        return Triggers(
            every,
            roles or prominent,
            rare or kinds,
            self._servers(),
            sorted(self._idle),
            self._regrouping,
        )

    def _jobs(self, peer: int) -> set[Trigger]:
        """Return the kinds of messages that only `peer` sends or gets, again and again."""
        return {
            trigger
            for trigger, ticks in self._shown.items()
            if trigger.sort != "role" and len(ticks) > 2 and all(one == {peer} for one in ticks)
        }

    def _servers(self) -> list[int]:
        """Return the places of the first and last peer, if they keep a job even when cut off."""
        size = self._peers
        return [
            place
            for place, peer in ((0, 1), (-1, size))
            if size > 2
            and (jobs := self._jobs(peer))
            and jobs & _Trial(self._scenario, size, peer)._jobs(peer)
        ]

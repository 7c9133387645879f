"""Observe a protocol in fault-free trial runs, to find out when and where to inject faults.

The trials show which group sizes work, which roles and messages indicate a leader, and whether a
peer has a fixed special job.
"""

from collections import defaultdict
from collections.abc import Sequence
from functools import lru_cache
from typing import NamedTuple

from ringscope.actions.param_types import LinkSet
from ringscope.analysis.search.clients import Clients
from ringscope.analysis.search.coverage import CoverageWatcher, Reached
from ringscope.analysis.search.guarantees import first_violation
from ringscope.analysis.search.parts import Trigger, Triggers
from ringscope.analysis.search.profiles import profile_of
from ringscope.analysis.search.values import Dice
from ringscope.checking.properties.fault_free import recovery_ticks
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.faults.network import Cut
from ringscope.simulation.observed_run import EventDispatcher
from ringscope.simulation.scenario import Scenario, ScenarioError
from ringscope.simulation.scenario.with_node import scenario_of
from ringscope.support.randomness import RandomStream

#: For a larger group than this, roles are observed in a smaller group if possible.
_LARGEST_TRIAL = 5
#: The swarm uses a larger group than this only if the scenario has it, because such runs are slow.
_LARGEST_DECLARED = 10


class Survey(NamedTuple):
    """The results of the fault-free trial runs of a protocol.

    Attributes:
        sizes: The group sizes to test, repeated to weight the random choice. It is empty if the
            user's scenario has its own actions, because its size must then stay the same.
        triggers: The events that can be used to time faults.
    """

    sizes: Sequence[int]
    triggers: Triggers


@lru_cache(maxsize=16)
def survey(scenario: Scenario) -> Survey:
    """Find out which group sizes to test for `scenario`, and which events can trigger faults.

    Small groups are preferred, because they run quickly and a single lost vote matters more. But a
    user's node may be written for one size. So we use a smaller group only if a fault-free trial
    run passes with it, or if the node declares that it supports that size.
    """
    may_resize = has_only_demo_lines(scenario)
    smaller = _smaller_sizes(scenario)
    profile = profile_of(scenario)
    if not profile.is_unknown_code:
        sizes = [*smaller[:1] * 3, *smaller[1:] * 3, scenario.peers] if may_resize else []
        kinds = profile.message_kinds()
        return Survey(sizes, Triggers(_triggers(kinds, ()), (), kinds))
    trials = {size: _Trial(scenario, size) for size in smaller or [scenario.peers]}
    fitting = [size for size in smaller if trials[size].goes_well]
    # We observe a larger group, where a follower's role cannot be mistaken for a leader's.
    observed = scenario.peers if scenario.peers <= _LARGEST_TRIAL else max(fitting or trials)
    trial = trials.get(observed) or _Trial(scenario, observed)
    triggers = trial.triggers()
    sizes = _weighted_sizes(fitting, has_servers=bool(triggers.servers))
    if may_resize:
        own_size_weight = 2 if len(fitting) > 2 else 5
        sizes += [scenario.peers] * own_size_weight
        sizes += [size for size in declared_sizes(scenario) if size not in sizes]
    return Survey(sizes, triggers)


def _weighted_sizes(sizes: list[int], *, has_servers: bool) -> list[int]:
    """Return the ascending `sizes`, each repeated to weight the random choice."""
    # A server is not a replica, so with a server it takes the second size to get three replicas.
    smallest_weight, second_weight = (3, 8) if has_servers else (14, 1)
    return sizes[:1] * smallest_weight + sizes[1:2] * second_weight + sizes[2:] * 4


@lru_cache(maxsize=16)
def failing_sizes(scenario: Scenario) -> Sequence[int]:
    """Return the small group sizes that the search skips because they fail even without faults."""
    return [size for size in _smaller_sizes(scenario) if size not in survey(scenario).sizes]


def declared_sizes(scenario: Scenario) -> range:
    """Return the group sizes that the node says it supports, such as 3 to 7 for `peers=(3, 7)`.

    The result is empty if it declares no range. An open range ends at the size of `scenario`. Sizes
    above `_LARGEST_DECLARED` are left out.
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
    """Return a copy of `scenario` with `peers` peers, `ticks` ticks and no actions."""
    no_course_test = {"crud_test": None, "single_failure": None, "drop_messages": None}
    return scenario.with_(name=None, peers=peers, ticks=ticks, timeline=(), **no_course_test)


@lru_cache(maxsize=16)
def has_only_demo_lines(scenario: Scenario) -> bool:
    """Return whether the user has written no actions of their own in `scenario`.

    That is true for an empty timeline, and for the demo timeline in the node's `SCENARIO`.
    """
    if scenario.has_course_schedule:
        return False
    if not scenario.timeline:
        return True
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
    """A trial run that records what each peer does after start-up, such as leading or voting.

    The constructor performs the run, and sends client operations to the peers. There are no faults,
    except that the peer `isolated` is cut off throughout if it is not 0.

    Attributes:
        goes_well: Whether the run violated no guarantee.
    """

    def __init__(self, scenario: Scenario, peers: int, isolated: int = 0) -> None:
        self._scenario = scenario
        self._peers = peers
        self._settled = scenario.start_tick(peers) + recovery_ticks(scenario) + 1
        self._reached = Reached()
        self._idle = set[str]()
        self._regrouping: Sequence[str] = ()
        # For each trigger, the peers that showed it, with one set for each tick in which any did.
        self._shown: dict[Trigger, list[set[int]]] = defaultdict(list)
        ticks = self._settled + 2 * scenario.operation_timeout + 2
        bare = bare_scenario(scenario, peers, ticks)
        if isolated:
            links = LinkSet((isolated,), None, both=True, others="targets")
            bare = bare.with_actions([Cut(0, links, None)])
        self.goes_well = first_violation(bare, 1, (), self._simulate) is None

    def _simulate(self, cluster: Cluster, observers: EventDispatcher) -> None:
        watcher = CoverageWatcher(cluster, self._reached)
        timeout = self._scenario.operation_timeout
        dice = Dice(RandomStream(1, "trial").randbelow)
        clients = Clients(self._scenario, cluster, [], dice, 4 * self._peers)
        while not cluster.finished:
            # Once the group has settled, each peer in turn gets an operation.
            peer = cluster.tick - self._settled + 1
            if 1 <= peer <= min(self._peers, timeout):
                clients.inject_at(peer)
            if cluster.tick == self._settled + timeout:
                clients.close()
            observers.dispatch(cluster.step())
            if self._settled * 2 // 3 < cluster.tick <= self._settled:
                self._idle.update(envelope[2].kind for envelope in cluster.network.store_sent)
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
        """Return the events that can be used to time faults, such as a peer becoming leader.

        Events that occurred repeatedly, but on a minority of peers, go into `Triggers.prominent`.
        """
        kinds = profile_of(self._scenario).message_kinds() or sorted(self._reached.messages)
        every = _triggers(kinds, sorted(self._reached.roles))
        prominent = [trigger for trigger in sorted(self._shown) if self._is_prominent(trigger)]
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

    def _is_prominent(self, trigger: Trigger) -> bool:
        peers_by_tick = self._shown[trigger]
        is_repeated = len(peers_by_tick) > self._peers + 2
        if trigger.sort == "gets" or not is_repeated:
            return False
        if trigger.sort == "role":
            # A role may move between peers, so we count those that have it at the same time.
            peers = max(map(len, peers_by_tick))
        else:
            peers = len(set().union(*peers_by_tick))
        return 2 * peers < self._peers

    def _jobs(self, peer: int) -> set[Trigger]:
        """Return the special jobs of `peer`: kinds of messages that it alone sends or receives."""
        return {
            trigger
            for trigger, ticks in self._shown.items()
            if trigger.sort != "role" and len(ticks) > 2 and all(peers == {peer} for peers in ticks)
        }

    def _servers(self) -> list[int]:
        """Return the peers with a fixed special job, as indexes into the list of peers.

        Only the first peer (0) and the last (-1) are tested. Such a peer alone sends or receives
        some kind of message. Unlike a leader, it is not replaced when we cut it off in another run.
        """
        size = self._peers
        if size <= 2:
            return []
        servers = []
        for position, peer in ((0, 1), (-1, size)):
            jobs = self._jobs(peer)
            if jobs and jobs & _Trial(self._scenario, size, isolated=peer)._jobs(peer):
                servers.append(position)
        return servers

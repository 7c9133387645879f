"""The nemesis, which watches a running cluster and injects faults at critical moments.

It works with any protocol, and follows a plan (`parts.Tactic`). For each fault in the plan it:

1. waits for a trigger, such as a peer becoming leader,
2. chooses the target peers,
3. ends the previous fault, if that fault may end early,
4. injects the new fault, and
5. sends client operations to the target peers and to the others.
"""

from collections import defaultdict
from collections.abc import Mapping, Sequence

from ringscope.actions.action import Action
from ringscope.actions.param_types import LinkSet
from ringscope.analysis.search.clients import Clients
from ringscope.analysis.search.confinement import Confinement
from ringscope.analysis.search.coverage import Roles
from ringscope.analysis.search.parts import (
    FaultName,
    Phase,
    Sides,
    Tactic,
    Target,
    Trigger,
    Triggers,
)
from ringscope.analysis.search.profiles import profile_of
from ringscope.analysis.search.replays import Replays
from ringscope.analysis.search.values import Dice
from ringscope.analysis.search.watch import Watch
from ringscope.checking.audit.lost_state import crash_loses_state
from ringscope.events import AnyEvent
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.faults.fault import Fault
from ringscope.simulation.faults.messages import DropMessages, DuplicateMessages
from ringscope.simulation.faults.network import Clog, Cut, Delay
from ringscope.simulation.faults.peers import Fail, Pause, Restart, Skew
from ringscope.simulation.faults.steps import StepCrash

#: A tick is a flood if it has more than `_FLOOD` messages plus `_FLOOD_PER_LINK` for each link.
_FLOOD = 200
_FLOOD_PER_LINK = 10
_WINS = Trigger("wins")


class Nemesis:
    """Injects the faults of `tactic` into a running cluster, in reaction to what the peers do.

    Call `inject_due` before each tick and `observe` after it, and `withdraw` at the end.

    Args:
        actions: The list to which each injected fault is appended.
        fault_free_from: The tick at which all faults end.
        confinement: Weakens or rejects the faults that the peers' assumptions forbid.
        pivot: The peer to reboot repeatedly, if the tactic has a `reboot_chance`.
    """

    def __init__(
        self,
        cluster: Cluster,
        actions: list[Action],
        dice: Dice,
        tactic: Tactic,
        triggers: Triggers,
        clients: Clients,
        fault_free_from: int,
        confinement: Confinement,
        pivot: int,
    ) -> None:
        self._cluster = cluster
        self._actions = actions
        self._dice = dice
        self._tactic = tactic
        self._clients = clients
        self._faults_end = fault_free_from
        self._confinement = confinement
        self._watch = Watch(cluster, clients, dice, triggers)
        self._left = tactic.most
        self._phase_index = 0
        self._since = cluster.tick
        self._rebooting = pivot if tactic.weather.reboot_chance else None
        # Maps a tick to the subjects of the triggers whose faults are due then.
        self._planned: dict[int, list[int | None]] = defaultdict(list)
        self._down: dict[int, int] = {}  # The restart tick of each peer that we crashed.
        # For each targeted peer, the tick at which its fault ends.
        self._unreachable_until: dict[int, int] = {}
        self._endable: list[int] = []  # Indexes into `actions` of the faults that may end early.
        self._ends_on_trigger = False
        self._servers = clients.servers
        self._spared = self._servers if tactic.spares_servers else []
        clients.avoid(self._rebooting)
        self._targets: dict[int, Sequence[int]] = {}  # The targets of each fault, by its index.
        # The number of `step` triggers to skip before the phase starts.
        self._steps = dice.randbelow(self._phase.start.steps)
        starts = (trigger.sort for phase in tactic.phases for trigger in phase.start.triggers)
        self._follows_steps = not {"step", "settled"}.isdisjoint(starts)
        self.replays = Replays(cluster, self._watch, dice, triggers, tactic.weather.replays)
        self._rushes = dice.chance(tactic.rush)
        self._winners = list[int]()
        is_unwritten = self._follows_steps and dice.chance(20)
        if any(phase.clients.outside for phase in tactic.phases) and not is_unwritten:
            # Start with a write, so that the faults have data to endanger.
            clients.send_errand(self._others(()), 1, reads_first=False)

    @property
    def _phase(self) -> Phase:
        return self._tactic.phases[self._phase_index]

    # --- the start ------------------------------------------------------------------------------

    def observe(self, events: Sequence[AnyEvent], roles: Mapping[int, Roles]) -> None:
        """Schedule the next fault if the last tick had the awaited event, such as a new leader.

        `roles` has the state of each peer, such as `role = leader`, and is used to detect leaders.
        """
        dice = self._dice
        watch = self._watch
        start = self._phase.start
        watch.observe(events, roles)
        self.replays.observe()
        unreachable = self._out_of_reach()
        earlier_winners = self._winners
        # The old leader's lease may expire within a tick, so clients contact a likely winner before
        # it has taken its role.
        if self._rushes:
            self._winners = sorted(set(watch.triggered_peers(_WINS, 0, unreachable)))
        for peer in self._winners:
            self._clients.probe_early(peer)
        for peer in watch.new_leaders:
            if peer not in earlier_winners:
                self._clients.probe_early(peer)
        if self._follows_steps:
            watch.note_steps(unreachable)
        triggers = start.triggers if self._left else ()
        for trigger in triggers:
            has_subject = trigger.sort not in ("step", "served", "settled")
            for peer in watch.triggered_peers(trigger, start.silence, unreachable):
                if trigger.sort == "step" and self._steps:
                    self._steps -= 1
                    continue
                if has_subject and (peer in self._spared or not dice.chance(start.chance)):
                    continue
                tick = self._cluster.tick + dice.randbelow(start.delay + 1)
                self._planned[tick].append(peer if has_subject else None)
                if self._ends_on_trigger:
                    self._end_early()
        if len(watch.sent) > _FLOOD + _FLOOD_PER_LINK * self._cluster.size**2:
            self._end_duplication()

    def inject_due(self) -> None:
        """Inject the faults, restarts and replayed messages that are due in the next tick."""
        now = self._cluster.tick
        phase = self._phase
        subjects = self._planned.pop(now, [])
        if not subjects and 0 < phase.start.patience <= now - self._since:
            subjects = [None]
        for subject in subjects:
            if self._left and self._phase is phase:
                before = len(self._actions)
                self._start_phase(phase, subject)
                if len(self._actions) > before:
                    self._left -= 1
                self._turn_to_next_phase()
        # One tick after a fault, the target's last messages have arrived, so it can no longer
        # correct the effect of an old message.
        if self._since == now - 1:
            self.replays.send_to(self._others(()))
        else:
            self.replays.send_to(self._watch.expecting)
        pivot = self._rebooting
        chance = self._tactic.weather.reboot_chance
        if pivot and any(source == pivot for source, _, _ in self._watch.sent):
            if self._dice.chance(chance) and self._clients.is_available(pivot):
                self._crash(pivot, now)
        if self._down:
            for peer in [peer for peer, back in self._down.items() if back <= now]:
                self._restart(peer)

    def _turn_to_next_phase(self) -> None:
        self._since = self._cluster.tick
        count = len(self._tactic.phases)
        if count > 1:
            self._phase_index = (self._phase_index + 1) % count
            self._planned.clear()
            self._watch.forget()
        self._steps = self._dice.randbelow(self._phase.start.steps)

    def _start_phase(self, phase: Phase, subject: int | None) -> None:
        now = self._cluster.tick
        before = self._out_of_reach()
        peers = self._choose(phase.target, subject, before)
        if phase.fault == "reboot":
            self.reboot(peers)
            self._send_clients(phase.clients, [], now)
            return
        is_recent = any(self._actions[index].tick == now for index in self._endable)
        is_victim_unreachable = peers and peers[0] in before
        is_subject_down = subject and not peers
        if is_recent or is_victim_unreachable or is_subject_down:
            return
        self._end_early()
        if peers:
            self._begin_fault(phase, peers, before)

    def _begin_fault(self, phase: Phase, peers: Sequence[int], before: Sequence[int]) -> None:
        """Inject the fault of `phase` on `peers`, with the faults and clients that go with it.

        `before` are the peers that earlier faults had made unreachable.
        """
        now = self._cluster.tick
        first = len(self._actions)
        least = phase.end.ticks // 2
        until = min(now + least + 1 + self._dice.randbelow(least + 1), self._faults_end)
        affected = self._inflict(phase.fault, peers, until)
        self._unreachable_until |= affected
        self._targets[first] = list(affected)
        if phase.jam:
            self.inject(DropMessages(now, phase.jam, 1.0, None, until))
        if phase.end.early != "never":
            self._endable = list(range(first, len(self._actions)))
            self._ends_on_trigger = phase.end.early == "trigger"
        bound = self._cluster.scenario.assumptions.skew
        if affected and bound:
            self._set_clocks(list(affected), bound, until)
        if phase.target.reboots != "nobody":
            spared = list(before) if phase.target.reboots == "pivots" else []
            self.reboot(self._others([*affected, *spared, *self._spared]))
        self._send_clients(phase.clients, list(affected), min(affected.values(), default=now))

    # --- the target -----------------------------------------------------------------------------

    def _choose(self, target: Target, subject: int | None, before: Sequence[int]) -> list[int]:
        """Return the peers that the next fault should affect, starting with its main victim.

        The list is empty if the main victim is not running.

        Args:
            subject: The peer whose event triggered the fault, if any.
            before: The peers that are still unreachable because of earlier faults.
        """
        dice = self._dice
        size = self._cluster.size
        if target.peer != "subject" or subject is None:
            subject = self._draw_victim(target, before)
        if subject is None or not self._clients.is_available(subject):
            return []
        if target.company == "witnesses":
            heard = [source for source, to, _ in self._watch.heard if to == subject]
            return dice.sample(dict.fromkeys([subject, *heard]), max(1, (size - 1) // 2))
        companions = max(0, self._draw_target_count(target) - 1)
        others = dice.sample(self._others([subject, *self._spared]), size)
        # Prefer reachable peers, so that the next quorum overlaps the last as little as possible.
        if dice.chance(70):
            others.sort(key=before.__contains__)
        return [subject, *others[:companions]]

    def _draw_victim(self, target: Target, before: Sequence[int]) -> int | None:
        """Choose a running peer that fits `target` and is not in `before`, or return None."""
        peers = list(filter(self._clients.is_available, self._others([*before, *self._spared])))
        if not peers:
            return None
        if target.peer == "any":
            return self._dice.choose(peers)
        leaders = self._watch.leaders(peers)
        if target.peer == "follower":
            followers = [peer for peer in peers if peer not in leaders]
            return self._dice.choose(followers or peers)
        return self._dice.choose(leaders)

    def _draw_target_count(self, target: Target) -> int:
        """Return how many peers the fault should affect, including its main victim."""
        size = self._cluster.size
        if target.company == "minority" and self._dice.chance(70):
            return (size - 1) // 2
        return {"half": size // 2, "majority": size // 2 + 1, "all": size}.get(target.company, 1)

    def _others(self, peers: Sequence[int]) -> list[int]:
        return [other for other in range(1, self._cluster.size + 1) if other not in peers]

    def _out_of_reach(self) -> list[int]:
        return [
            peer for peer, until in self._unreachable_until.items() if until > self._cluster.tick
        ]

    # --- the fault ------------------------------------------------------------------------------

    def _inflict(self, fault: FaultName, peers: Sequence[int], until: int) -> dict[int, int]:
        """Inject `fault` on `peers`, and return the end tick for each peer that it affects."""
        now = self._cluster.tick
        clients = self._clients
        running = list(filter(clients.is_available, peers))
        if fault == "crash":
            return {peer: until for peer in running if self._crash(peer, until)}
        if fault == "pause":
            pauses = {peer: self.inject(Pause(now, peer, until)) for peer in running}
            paused = {peer: vars(pause)["until"] for peer, pause in pauses.items() if pause}
            clients.absent |= paused
            return paused
        if fault == "heal" or len(peers) == self._cluster.size:
            return {}
        if fault in ("cut", "clog", "shun"):
            peers = peers[:1]
        links = self._links(fault, peers)
        if fault == "lag":
            ticks = self._dice.ticks(10, 15, 20, 25, 30, 45)
            block = self.inject(Delay(now, (ticks, ticks), links, until))
        elif fault in ("stall", "hush", "clog"):
            block = self.inject(Clog(now, links, until))
        else:
            block = self.inject(Cut(now, links, until))
        blocked = dict.fromkeys(peers, vars(block)["until"]) if block else {}
        clients.cut_off |= blocked
        return blocked

    def _links(self, fault: FaultName, peers: Sequence[int]) -> LinkSet:
        dice = self._dice
        here = tuple(sorted(peers))
        if fault in ("cut", "clog"):
            others = self._others(peers)
            there = tuple(sorted(dice.sample(others, 1 + dice.randbelow(len(others)))))
            choices = LinkSet(here, there), LinkSet(there, here), LinkSet(here, there, both=True)
            return dice.choose(choices)
        if fault == "shun":
            others = self._others(peers)
            servers = [server for server in self._servers if server in others]
            leaders = servers or self._watch.leaders(others)
            return LinkSet(here, tuple(sorted(leaders)), both=True)
        if fault == "strand":
            replicas = self._others([*peers, *self._servers])
            if replicas:
                return LinkSet(here, tuple(replicas), both=True)
        if fault == "bridge":
            shuffled = dice.sample(self._others(peers), self._cluster.size)
            if len(shuffled) > 1:  # The first peer stays connected to both sides.
                return LinkSet(here, tuple(sorted(shuffled[1:])), both=True)
        if fault == "deafen":
            return LinkSet(None, here, others="sources")
        is_one_way = fault in ("mute", "hush")
        return LinkSet(here, None, both=not is_one_way, others="targets")

    def _set_clocks(self, affected: Sequence[int], bound: int, until: int) -> None:
        """Skew clocks until tick `until`, so that a lease seems longer on the `affected` peers.

        The clocks of `affected` may go back by `bound` ticks, and the other clocks may go forward
        by as much. Each of the two happens with a probability of one half.
        """
        for peers, by in ((affected, -bound), (self._others(affected), bound)):
            if self._dice.chance(50):
                for peer in filter(self._clients.is_available, peers):
                    self.inject(Skew(self._cluster.tick, peer, by, until))

    def reboot(self, peers: Sequence[int]) -> None:
        """Crash and restart `peers` so quickly that most messages in flight still reach them.

        A peer is skipped if it is down or paused, or if it is not allowed to crash.
        """
        if self._confinement.limits_lost_state:  # Only the first few will be admitted.
            peers = self._watch.busiest_first(peers)
        for peer in filter(self._clients.is_available, peers):
            later = self._dice.choose((0, 0, 0, 1))
            if self._crash(peer, self._cluster.tick + later) and not later:
                # Restart before the next crash, since only a few peers may be allowed to be down.
                self._restart(peer)

    def _crash(self, peer: int, back: int) -> bool:
        crash = profile_of(self._cluster.scenario).crash(self._cluster.tick, peer)
        crashed = bool(self.inject(crash))
        if crashed:
            self._down[peer] = back
            self._clients.absent[peer] = back + 1
        return crashed

    def admit_crash(self, fault: StepCrash, back: int) -> bool:
        """Return whether `fault`, a crash in the middle of a peer's turn, is allowed.

        If it is, record the crash and schedule the peer's restart for tick `back`.
        """
        is_allowed = bool(self._confinement.admit(fault))
        if is_allowed:
            self._actions.append(fault)
            self._down[fault.sender] = back
            self._clients.absent[fault.sender] = back + 1
        return is_allowed

    def inject(self, fault: Fault) -> Fault | None:
        """Inject `fault`, or a weaker form if the peers are not designed for it.

        Returns the fault that was injected, or None if nothing was.
        """
        # A new clock skew replaces an earlier one on the same peer, and the two must not overlap.
        replaced = []
        if isinstance(fault, Skew):
            replaced = [
                index for index, action in enumerate(self._actions) if fault.replaces(action)
            ]
        if any(self._actions[index].tick == fault.tick for index in replaced):
            return None
        if admitted := self._confinement.admit(fault):
            for index in replaced:
                self._end(index)
            self._actions.append(self._cluster.inject(admitted))
        return admitted

    # --- the end --------------------------------------------------------------------------------

    def _end_early(self) -> None:
        """End the most recent faults now if they may end early, and correct their end ticks."""
        now = self._cluster.tick
        clients = self._clients
        for index in self._endable:
            fault = self._actions[index]
            if isinstance(fault, Fail):
                if self._unreachable_until.get(fault.peer, 0) > now and fault.peer in self._down:
                    self._restart(fault.peer)
            elif self._end(index):
                for peer in self._targets.pop(index, ()):
                    self._unreachable_until.pop(peer, None)
                    if clients.cut_off.pop(peer, None):
                        clients.probe_returning(peer)
                if isinstance(fault, Pause):
                    clients.absent[fault.peer] = now
                    clients.plan(now, fault.peer)
        self._endable = []

    def _end(self, index: int) -> bool:
        fault = self._actions[index]
        has_ended = self._cluster.active_faults.end(fault.__eq__)
        if has_ended:
            self._actions[index] = fault.replace(until=self._cluster.tick)
        return has_ended

    def _end_duplication(self) -> None:
        """End the injected duplication faults, since they double forwarded messages at each hop."""
        for index, action in enumerate(self._actions):
            if isinstance(action, DuplicateMessages):
                self._end(index)

    def _restart(self, peer: int) -> None:
        del self._down[peer]
        capabilities = self._cluster.capabilities
        now = self._cluster.tick
        self._clients.absent[peer] = now + 1
        is_diskless = crash_loses_state(self._cluster.scenario)
        # We use KEEP for a node without a disk too, so that the finding still tests the node after
        # its author adds one.
        keep = capabilities.relies_on_disk or is_diskless or self._dice.chance(75)
        if not self.inject(Restart(now, peer, keep)):
            self._clients.give_up_on(peer)
            return
        resets_clock = self._tactic.weather.resets_clocks and capabilities.reads_clock
        if resets_clock and 0 < now < self._faults_end:
            self.inject(Skew(now, peer, -now, self._faults_end))
        self._clients.probe_early(peer, has_restarted=True)
        if self._unreachable_until.pop(peer, None):
            self._clients.probe_returning(peer)

    def withdraw(self, count: int) -> None:
        """End the period of faults, and leave up to `count` peers down for the rest of the run.

        The chosen peers are crashed now if they are running. Other crashed peers are restarted.
        """
        lost = self._choose_lost(count) if count else []
        # Restart first, so that the new crashes stay within the limit on peers that are down.
        if self._cluster.scenario.assumptions.crashes is not None:
            self._restart_all_but(lost)
        for peer in lost:
            if peer not in self._down:
                self._crash(peer, self._faults_end)
            self._clients.give_up_on(peer)
        self._restart_all_but(lost)

    def _restart_all_but(self, lost: Sequence[int]) -> None:
        for peer in [peer for peer in self._down if peer not in lost]:
            self._restart(peer)

    def _choose_lost(self, count: int) -> list[int]:
        """Choose up to `count` peers, running or crashed, that will be down until the run ends.

        The choice is random, or prefers the busiest peers, which are likely to include the leader.
        """
        size = self._cluster.size
        dice = self._dice
        peers = self._others(())
        peers = self._watch.busiest_first(peers) if dice.chance(50) else dice.sample(peers, size)
        # Peers that the user's scenario has stopped also count towards `count`.
        candidates = [
            peer for peer in peers if peer in self._down or self._clients.is_available(peer)
        ]
        crashable = list(filter(self._confinement.may_ever_crash, candidates))
        stopped = size - len(candidates)
        return crashable[: max(0, count - stopped)]

    # --- the clients ----------------------------------------------------------------------------

    def _send_clients(self, sides: Sides, affected: Sequence[int], until: int) -> None:
        if affected:
            self._send_clients_to(affected[0], sides, until)
        reachable = self._others(self._out_of_reach())
        self._clients.send_errand(reachable, sides.outside, sides.reads_first)

    def _send_clients_to(self, victim: int, sides: Sides, until: int) -> None:
        """Plan the operations through `victim`, whose fault lasts until tick `until`."""
        now = self._cluster.tick
        clients = self._clients
        if not sides.inside:
            return
        if victim in clients.absent and not clients.is_available(victim):
            clients.plan(clients.absent[victim], victim)
            return
        for index in range(sides.inside):
            later = index if sides.burst or index == 0 else self._dice.randbelow(until - now)
            clients.plan(now + later, victim, writes=sides.burst)

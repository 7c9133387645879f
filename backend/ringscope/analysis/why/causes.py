"""Find what may have caused something in a run, such as a timeout, and describe those causes.

The candidates are *incidents*: lasting faults, and crashes, leaves and starts of peers.
"""

from collections import Counter, defaultdict
from collections.abc import Container, Iterable, Iterator, Sequence
from math import inf

from msgspec.structs import replace

from ringscope.actions.action import Action
from ringscope.analysis.why.action_phrases import deed_before_peers, deed_of
from ringscope.analysis.why.explanation import ExplanationStep, Part, new_step
from ringscope.analysis.why.facts.counterfactuals import MaybeLuck
from ringscope.analysis.why.facts.fact import Fact, Fates
from ringscope.analysis.why.facts.incidents import FaultActive, PeersChanged
from ringscope.analysis.why.facts.membership import MembersNoticed, Notice
from ringscope.analysis.why.minimal_causes import Causes, actions_of, all_have_impact
from ringscope.checking.history.incidents import STARTS, Incident, IncidentTracker
from ringscope.checking.history.message_tracker import TracedMessage
from ringscope.checking.properties.obstacles import find_obstacle
from ringscope.emulnet.by_kind import Hits
from ringscope.emulnet.delivery import CLOGS, MOST, OUTCOME, CompiledEffects, applies_to_message
from ringscope.events import MembershipEvent
from ringscope.simulation.faults.fault import NetworkFault, SpeedFault
from ringscope.simulation.faults.messages import MessageFault
from ringscope.simulation.faults.peers import FailReplicas, Kill, Restart
from ringscope.simulation.faults.steps import StepCrash
from ringscope.simulation.rerun import ComputedTick, Rerun


def fault_fact(incident: Incident) -> FaultActive:
    """Return the fact that describes the start of a lasting fault."""
    fault = incident.fault
    assert fault is not None
    peers = () if incident.peer is None else (incident.peer,)
    clause = fault.format_sentence(fault.says)
    named = fault.peers if deed_before_peers(fault) else ()
    return FaultActive(incident.began, peers, str(fault), clause, deed_of(fault), tuple(named))


def change_fact(incident: Incident) -> PeersChanged:
    """Return the fact that describes the start, crash or leave of a peer."""
    assert incident.kind != "fault"
    assert incident.peer is not None
    action = incident.action
    error = incident.error
    return PeersChanged(
        incident.began,
        (incident.peer,),
        incident.kind,
        str(action or ""),
        error.handler if error else "",
        f"{error.file}:{error.line}: {error.error}" if error else "",
        lost_disk(incident),
        action.key if isinstance(action, FailReplicas) else "",
        within=incident.within,
        is_killed=isinstance(action, Kill),
    )


def lost_disk(incident: Incident) -> bool:
    """Return whether the incident is a `RESTART` without `KEEP`, which wipes the peer's disk."""
    action = incident.action
    return incident.kind == "returned" and isinstance(action, Restart) and not action.keep


def incident_steps(causes: Sequence[Incident], part: Part = "root") -> Iterator[ExplanationStep]:
    """Yield lines for an explanation that describe these crashes, restarts or faults.

    Incidents that differ only in their peer share a line. `part` marks the lines as root causes
    ("root") or as intermediate events ("cause").
    """
    leaves = {cause.action for cause in causes if cause.kind == "leaving"}
    shown = [
        incident for incident in causes if incident.kind != "left" or incident.action not in leaves
    ]
    # A `StepCrash` fault needs no step, because the crash that it causes has one.
    shown = [incident for incident in shown if not isinstance(incident.fault, StepCrash)]
    facts = [fault_fact(cause) if cause.fault else change_fact(cause) for cause in shown]
    for fact in merge_facts(facts):
        yield new_step(fact, part)


def merge_facts[FactT: Fact](facts: Iterable[FactT]) -> list[FactT]:
    """Merge facts that differ only in their peers into one fact that lists all these peers."""
    alike: dict[str, list[FactT]] = defaultdict(list)
    for fact in facts:
        alike[repr(replace(fact, peers=()))].append(fact)
    merged = []
    for group in alike.values():
        peers = {peer for fact in group for peer in fact.peers}
        merged.append(replace(group[0], peers=tuple(sorted(peers))))
    return merged


def lines_of(causes: Iterable[Incident]) -> tuple[str, ...]:
    """Return the scenario lines that caused these incidents, without duplicates."""
    return tuple(map(str, actions_of(causes)))


def doubt_facts(
    causes: Causes, tick: int, transaction: int = 0, name: str = "", pair: Sequence[int] = ()
) -> list[MaybeLuck]:
    """Return a list with one warning that some `causes` may be coincidental, or an empty list.

    The other arguments say what is being explained. It happened in `tick`, and is the operation
    `transaction`, the violated property `name`, or a suspicion or removal within `pair`, which is
    (observer, member).
    """
    lines = tuple(map(str, causes.doubtful))
    return [MaybeLuck(tick, pair, lines, bool(causes.roots), transaction, name)] if lines else []


def notice_facts(
    how: Notice,
    events: Iterable[MembershipEvent],
    members: Container[int],
    by: Container[int] | None = None,
) -> list[MembersNoticed]:
    """Return a fact that says which peers suspected, removed or added any of `members`.

    `how` says which of the three the `events` are. If `by` is given, only the peers in it count as
    observers. The list has one fact, or none if no event matches.
    """
    found = [
        (event.tick, int(observer), int(member))
        for event in events
        for observer, member in zip(event.observers, event.members, strict=True)
        if member in members and observer != member and (by is None or observer in by)
    ]
    if not found:
        return []
    ticks, observers, named = zip(*found, strict=True)
    return [MembersNoticed(min(ticks), sorted(set(observers)), how, sorted(set(named)), max(ticks))]


def disturbances(incidents: IncidentTracker, until: int) -> list[Incident]:
    """Return the incidents up to tick `until`, except for the initial starts of the peers."""
    return [incident for incident in incidents.until(until) if incident.kind != "started"]


# --- candidates -----------------------------------------------------------------------------------


def endings(rerun: Rerun, until: float = inf) -> list[Action]:
    """Return the actions up to tick `until` that end a fault, such as `HEAL` and `RESUME`."""
    actions = [*rerun.scenario.timeline, *rerun.injected]
    found = [
        action for action in actions if action.tick <= until and all_have_impact([action], "ends")
    ]
    return list(dict.fromkeys(found))


def blocks_turns(incident: Incident, peer: int) -> bool:
    """Return whether the incident is a fault that pauses or slows `peer`."""
    return isinstance(incident.action, SpeedFault) and incident.action.peer == peer


def is_random_fault(incident: Incident) -> bool:
    """Return whether the incident is a network fault that randomly loses or delays messages."""
    obstacle = find_obstacle(incident) if isinstance(incident.fault, NetworkFault) else None
    return obstacle is not None and bool(obstacle.loss or obstacle.delay)


class CauseTracker(IncidentTracker):
    """Records the incidents of a run, and finds the faults that affected a given message.

    Pass each tick of the run, or each span of ticks, to `on_tick`.
    """

    def __init__(self) -> None:
        super().__init__()
        #: For each tick, the active network effects and the fault that causes each of them.
        self._effects: dict[int, tuple[CompiledEffects, list[Incident]]] = {}
        self._hits: dict[int, dict[str, Hits]] = {}  # by tick and layer

    def on_tick(self, tick: ComputedTick) -> None:
        """Record the crashes, starts and faults in `tick`, which may also be a span of ticks."""
        for event in tick.events:
            self.on_event(event)
        if effects := tick.cluster.network.rules:
            active = (fault for fault in self.faults if fault.ended is None)
            faults = [fault for fault in active if isinstance(fault.action, NetworkFault)]
            faults = [fault for fault in faults if not isinstance(fault.action, MessageFault)]
            for number in range(tick.events[0].tick, tick.number + 1):
                self._effects[number] = effects, faults
        if tick.cluster.network.kind_effects.by_kind:
            self._hits[tick.number] = dict(tick.cluster.network.hits)

    def find_equivalents(self, incidents: Iterable[Incident]) -> list[Incident]:
        """Return this tracker's equivalents of `incidents`, which come from another tracker.

        Incidents compare by identity, so those of two passes over the same run are never equal.
        """
        wanted = {
            (incident.kind, incident.began, incident.peer, incident.action)
            for incident in incidents
        }
        return [
            incident
            for incident in self.all
            if (incident.kind, incident.began, incident.peer, incident.action) in wanted
        ]

    def faults_blocking(self, messages: Iterable[TracedMessage], until: int) -> list[Incident]:
        """Return the faults up to tick `until` that lost, cut off or delayed any of `messages`."""
        found = {fault for message in messages for fault in self._blocking(message, until)}
        return [fault for fault in self.faults if fault in found]

    def _blocking(self, message: TracedMessage, until: int) -> Iterator[Incident]:
        if message.arrival == message.tick + 1:
            return
        yield from self._blocking_by_kind(message)
        yield from self._blocking_on_link(message)
        # A message also waits while its receiver is paused or slowed.
        if message.waits_since is not None and message.waits_since <= until:
            last = until if message.arrival is None else min(until, message.arrival - 1)
            active = self.faults_during(message.waits_since, last)
            yield from (fault for fault in active if blocks_turns(fault, message.target))

    def _blocking_by_kind(self, message: TracedMessage) -> Iterator[Incident]:
        """Yield the faults that selected `message` by its kind, and lost or delayed it."""
        hits = self._hits.get(message.tick, {}).get(message.layer, {})
        for hit in hits.get(message.original, ()):
            is_late = hit.ticks and (message.is_copy or not hit.effect.copies)
            has_blocked = hit.effect.outcome if message.is_lost else is_late
            if has_blocked:
                yield from (fault for fault in self.faults if fault.action == hit.fault)

    def _blocking_on_link(self, message: TracedMessage) -> Iterator[Incident]:
        """Yield the faults between the sender and the receiver that lost or delayed `message`."""
        if message.tick not in self._effects:
            return
        (rows, ends, _), faults = self._effects[message.tick]
        link = message.source - 1, message.target - 1
        layer = 1 if message.layer == "store" else 0
        for rule, (row, fault) in enumerate(zip(rows, faults, strict=True)):
            can_block = row[OUTCOME] if message.is_lost else (row[MOST] or row[CLOGS])
            # Repeat the network's random draw to find out which of several faults hit.
            if can_block and applies_to_message(
                rows, ends, rule, *link, message.tick, message.original, layer
            ):
                yield fault

    def delivery_outcomes(self, messages: Sequence[TracedMessage], until: int) -> Fates:
        """Count late and lost `messages` by delivery outcome, and name the faults responsible."""
        counts = Counter(message.outcome_text for message in messages)
        return Fates(dict(counts), lines_of(self.faults_blocking(messages, until)))


def last_memory_loss(incidents: IncidentTracker, peer: int, until: int) -> Incident | None:
    """Return the incident that last emptied the memory of `peer`, up to tick `until`.

    That is its last crash or leave, or its start if it never stopped. Returns None if the peer has
    not started.
    """
    down = incidents.last(peer, until, "crashed", "leaving", "left")
    return down or incidents.last(peer, until, *STARTS)

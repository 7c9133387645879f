"""Shrink a run that violates a guarantee to a small scenario with the same violation.

Each step proposes simpler variants, such as fewer lines, a shorter fault or a smaller group. A
variant is kept if it still has the same kind of violation. The steps are repeated in rounds, until
a round changes nothing or the budget of runs is used up.
"""

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from copy import copy
from dataclasses import fields
from functools import partial
from itertools import combinations
from math import ceil
from types import MappingProxyType

from ringscope.actions.action import Action
from ringscope.actions.operations import OPERATIONS, ClientOperation, Read
from ringscope.actions.param_types import LinkSet
from ringscope.emulnet.effect import CUT, LOST
from ringscope.events import (
    ActionApplied,
    AnyEvent,
    FaultBegan,
    MessagesSent,
    NodeFailed,
    OperationStarted,
    PeerFailed,
    PeerLeaving,
    PeerStarted,
)
from ringscope.faults.fault import Fault, NetworkFault
from ringscope.faults.messages import MessageFault, single_message_faults
from ringscope.faults.network import Cut
from ringscope.faults.peers import Fail, Join, Kill, Leave, Restart, disturbs_leaving_peer
from ringscope.faults.steps import StepCrash
from ringscope.history.incidents import IncidentTracker
from ringscope.hunting.guarantees import violation_kind
from ringscope.hunting.profiles import profile_of
from ringscope.hunting.values import GenerationContext, settle_tick, smaller_values
from ringscope.scenario import Scenario, ScenarioError, parse_scenario
from ringscope.scenario.scenario import find_errors
from ringscope.scenario.settings import SETTINGS, ScenarioSettings, word_of
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.inputs import RunInputs
from ringscope.tolerance.blame import LIST_PROPERTIES
from ringscope.tolerance.violation import Violation

#: Returns the violation of a run of a scenario with a seed, or None.
FindViolation = Callable[[Scenario, int], Violation | None]

#: The budget for one finding: no new round starts after `ENOUGH_RUNS`, and no run after
#: `MOST_RUNS`.
ENOUGH_RUNS = 400
MOST_RUNS = 1500
#: How many lines a finding may gain when a random message fault is replaced by specific ones.
MORE_LINES = 4
#: The smallest group for a "never answered" violation. With fewer peers, even correct code may
#: never answer, and that would replace the real bug.
WORKING_GROUP = 3
#: The seeds that are tried for a user's node, in search of a shorter run.
OTHER_SEEDS = range(1, 31)
#: Readable key names. Each key gets the first name with which the violation remains.
WORDS = (
    "coffee", "tea", "milk", "sugar", "honey", "lemon", "cocoa", "bread", "butter", "salt",
    "pepper", "apple", "pear", "plum", "cherry", "olive", "onion", "rice", "corn", "bean",
    "mint", "ginger", "garlic", "carrot", "cheese", "cream", "cake", "soup", "fig", "lime",
)  # fmt: skip
#: Readable values. The first tuple that has enough words for all writes is used.
VALUES = ("old", "new"), ("first", "second", "third", "fourth", "fifth", "sixth")


class ShrinkState:
    """The smallest run found so far that has the same kind of violation as the original run.

    Attributes:
        broken: The violation of that run.
        runs: The number of variants that have been run.
        steps: The remaining shrinking steps. Each can be executed as a separate worker task.
    """

    def __init__(
        self, scenario: Scenario, seed: int, broken: Violation, judge: FindViolation
    ) -> None:
        self.scenario = scenario
        self.seed = seed
        self.broken = broken
        self.runs = 0
        self._judge = judge
        self.steps: list[Callable[[ShrinkState], None]] = [_begin]
        # We cache the results, because each round proposes many of the same variants.
        self._judged: dict[tuple[str, int], Violation | None] = {}

    def take_step(self) -> None:
        """Remove the next shrinking step from `steps` and execute it."""
        self.steps.pop(0)(self)

    def cut_short(self) -> "ShrinkState":
        """Return a copy that is marked as finished, to report the smallest scenario so far.

        Comments and default settings are removed from the scenario, if a rerun confirms the result.
        """
        state = copy(self)  # Another thread may still be taking a step.
        # The copy gets its own cache, so that it cannot affect further shrinking.
        state.steps = []
        state._judged = {}
        state.try_change()
        return state

    @property
    def spent(self) -> int:
        """The work done so far: the number of runs, weighted by how slow the peers are to run."""
        return self.runs * profile_of(self.scenario).run_cost

    @property
    def actions(self) -> Sequence[Action]:
        """The timeline of the smallest scenario so far, sorted by tick."""
        return self.scenario.timeline

    def try_change(
        self,
        actions: Iterable[Action] | None = None,
        seed: int | None = None,
        rules: Mapping[str, object] = MappingProxyType({}),
    ) -> bool:
        """Run a changed scenario, and keep it if it still has the same kind of violation.

        Returns whether the change was kept. It is also rejected if the scenario is invalid or
        unsuitable for the peers, or if the limit on runs is reached.

        Args:
            actions: The new timeline, or None to keep the current one.
            seed: The new seed, or None to keep the current one.
            rules: New values for settings, by the field names of `ScenarioSettings`.
        """
        if self.spent >= MOST_RUNS:
            return False
        seed = self.seed if seed is None else seed
        actions = self.actions if actions is None else actions
        try:
            scenario = _scenario(self.scenario, rules, actions)
        except ScenarioError:
            return False
        if (scenario.text, seed) == (self.scenario.text, self.seed):
            return False
        if not profile_of(self.scenario).may_shrink_to(scenario):
            return False
        is_tiny = scenario.peers < min(WORKING_GROUP, self.scenario.peers)
        if is_tiny and self.broken.kind == "never-answered":
            return False
        variant = (scenario.text, seed)
        if variant not in self._judged:
            self.runs += 1
            self._judged[variant] = self._judge(scenario, seed)
        broken = self._judged[variant]
        if broken is None or violation_kind(broken) != violation_kind(self.broken):
            return False
        if find_errors(scenario.text, scenario.name):
            return False  # For example, a line names a peer whose JOIN was removed.
        self.scenario = scenario
        self.seed = seed
        self.broken = broken
        return True


def _scenario(old: Scenario, rules: Mapping[str, object], actions: Iterable[Action]) -> Scenario:
    """Build a scenario from `actions` and the settings of `old`, overridden by `rules`.

    Comments, the seed and settings with default values are left out of its text.
    """
    settings = {field.name: getattr(old, field.name) for field in fields(ScenarioSettings)}
    settings.update(rules)
    names = {key.field: key.name for key in SETTINGS.values()}
    defaults = {field.name: field.default for field in fields(ScenarioSettings)}
    defaults["read_quorum"] = defaults["write_quorum"] = settings["replicas"] // 2 + 1
    if not old.capabilities.needs_protocol:
        defaults["membership"] = "NODE"
    chosen = {names[name]: value for name, value in settings.items() if value != defaults[name]}
    # A node's constants are kept unchanged, because it may be correct only with these values.
    lines = {
        name: value for name, value in chosen.items() if name not in old.capabilities.constants
    }
    lines |= dict(old.constants)
    text = "".join(f"{name}: {word_of(value)}\n" for name, value in lines.items() if name != "SEED")
    return parse_scenario(text, old.name).with_actions(
        sorted(actions, key=lambda action: action.tick),
        _while_leaving=disturbs_leaving_peer(old.timeline),
    )


def shrink(scenario: Scenario, seed: int, broken: Violation, judge: FindViolation) -> ShrinkState:
    """Simplify `scenario` step by step, for as long as it keeps the same kind of violation."""
    state = ShrinkState(scenario, seed, broken, judge)
    while state.steps:
        state.take_step()
    return state


# --- steps ----------------------------------------------------------------------------------------


def _begin(state: ShrinkState) -> None:
    """Start shrinking: remove comments, make random actions explicit, and queue the other steps."""
    state.try_change(list(state.actions))
    no_course_test = {"crud_test": None, "single_failure": None}
    state.try_change(_as_it_happened(state.scenario, state.seed), rules=no_course_test)
    state.steps += [
        _end_sooner,
        _leave_out,
        _single_out,
        _restore_assumptions,
        partial(_queue_round, before=""),
    ]
    if profile_of(state.scenario).draws_timeouts:
        state.steps += [_try_seeds]
    state.steps += [_merge_faults, _use_readable_names, _round_up_length]


def _queue_round(state: ShrinkState, before: str) -> None:
    """Queue another round of shrinking steps if the last round changed the scenario.

    `before` is the scenario's text before that round. Nothing is queued after `ENOUGH_RUNS` runs.
    """
    if before != state.scenario.text and state.spent < ENOUGH_RUNS:
        state.steps[:0] = [
            _end_sooner, _leave_out, _simplify_step_crashes, _reduce_effects, _simplify_clients,
            _cut_links, _restore_assumptions, _drop_settings, _drop_peers, _drop_bystanders,
            _close_gaps, partial(_queue_round, before=state.scenario.text),
        ]  # fmt: skip


def _as_it_happened(scenario: Scenario, seed: int) -> list[Action]:
    """Run `scenario`, and return a timeline in which randomly chosen peers are named explicitly.

    The timeline also contains the actions of the course's built-in tests.
    """
    happened: list[Action] = []
    crashed: set[int] = set()
    raised: set[tuple[int, int]] = set()  # Crashes caused by an exception need no action.

    def on_event(event: AnyEvent) -> None:
        tick = event.tick
        match event:
            case OperationStarted() if workload := scenario.workload:
                asked = event.kind, event.key, event.operands, event.coordinator
                happened.append(workload.request(tick, *asked))
            case OperationStarted():
                kind = OPERATIONS[event.kind]
                value = event.value if kind.stores else None
                happened.append(kind.of(tick, event.key, event.operands, value, event.coordinator))
            case NodeFailed():
                raised.add((tick, event.peer))
            case PeerFailed() if (tick, event.peer) not in raised:
                if not event.within:  # Otherwise a `StepCrash` fault has caused the crash.
                    happened.append(Fail(tick, event.peer))
                crashed.add(event.peer)
            case ActionApplied(action=Kill() as kill) if happened[-1:] == [Fail(tick, kill.peer)]:
                happened[-1] = kill
            case PeerLeaving():
                happened.append(Leave(tick, event.peer))
            case PeerStarted(peer=peer) if peer in crashed:
                happened.append(Restart(tick, peer, event.keeps_store))
                crashed.remove(peer)
            case PeerStarted(peer=peer):
                if peer > scenario.peers or tick != scenario.start_tick(peer):
                    happened.append(Join(tick, peer))
            case FaultBegan(fault=fault):
                causes_crashes = getattr(fault, "does", "") == "crashes"
                if isinstance(fault, NetworkFault | StepCrash) or not causes_crashes:
                    happened.append(fault)
            case ActionApplied(action=Fault(does="ends") as action):
                happened.append(action)
            case _:
                pass

    RunInputs.of(scenario, seed).play([_Callback(on_event)])
    return happened


class _Callback:
    def __init__(self, on_event: Callable[[AnyEvent], None]) -> None:
        self.on_event = on_event


def _end_sooner(state: ShrinkState) -> None:
    """Try to end the run right after the violation, or else when the last fault ends."""
    ticks = state.broken.tick + 1
    if not _try_until(state, ticks, state.actions, state.seed):
        # Changing the end of a fault changes its random draws, so try again with the ends intact.
        ends = (getattr(action, "until", None) or 0 for action in state.actions)
        _try_until(state, max([ticks, *ends]), state.actions, state.seed)


def _try_seeds(state: ShrinkState) -> None:
    """Look for a seed with which the violation occurs earlier, or without any actions.

    This helps because the seed also determines the random timeouts of a user's node.
    """
    before = state.scenario.text
    for seed in OTHER_SEEDS:
        if not (state.actions and _try_until(state, state.broken.tick + 1, [], seed)):
            _try_until(state, state.broken.tick, state.actions, seed)
    _queue_round(state, before)


def _try_until(state: ShrinkState, ticks: int, actions: Sequence[Action], seed: int) -> bool:
    shortened = []
    for action in actions:
        if action.tick < ticks:
            outlasts_run = (getattr(action, "until", None) or 0) > ticks
            shortened.append(action.replace(until=None) if outlasts_run else action)
    return state.try_change(shortened, seed, rules={"ticks": ticks})


def _leave_out(state: ShrinkState) -> None:
    """Remove the actions that the violation does not need.

    We first try all actions on one key together, and then ever smaller chunks of the timeline.
    """
    keys = [action.key for action in state.actions if isinstance(action, ClientOperation)]
    for key in dict.fromkeys(keys):
        others = [action for action in state.actions if getattr(action, "key", None) != key]
        state.try_change(others)
    _leave_out_among(state, lambda action: True)


def _leave_out_among(
    state: ShrinkState, may_go: Callable[[Action], bool], hoped: int = 1 << 30
) -> None:
    """Remove actions for which `may_go` is true, in ever smaller chunks, if the violation stays.

    We give up early if far more than `hoped` of these actions are left.
    """

    def candidates() -> list[int]:
        return [index for index, action in enumerate(state.actions) if may_go(action)]

    size = (len(candidates()) + 1) // 2
    while size and len(candidates()) <= 4 * hoped * size:
        start = 0
        while gone := set(candidates()[start : start + size]):
            rest = [action for index, action in enumerate(state.actions) if index not in gone]
            if not state.try_change(rest):
                start += size
        size //= 2


def _merge_faults(state: ShrinkState) -> None:
    """Try to replace equal faults by one, if each begins no later than the one before ends."""
    # Three lines would be reported as three causes, so this step runs even if the budget is spent.
    runs = state.runs
    state.runs = 0
    while any(map(state.try_change, _merged_timelines(state.actions))):
        pass
    state.runs += runs


def _merged_timelines(actions: Sequence[Action]) -> Iterator[list[Action]]:
    lasting = [index for index, action in enumerate(actions) if "until" in vars(action)]
    for first, second in combinations(lasting, 2):
        earlier = actions[first]
        later = actions[second]
        earlier_end = vars(earlier)["until"]
        later_end = vars(later)["until"]
        is_adjacent = earlier_end is None or later.tick <= earlier_end
        if is_adjacent and later.replace(tick=earlier.tick, until=earlier_end) == earlier:
            ends = (earlier_end, later_end)
            merged = earlier.replace(until=None if None in ends else max(ends))
            yield [*actions[:first], merged, *actions[first + 1 : second], *actions[second + 1 :]]


def _single_out(state: ShrinkState) -> None:
    """Try to replace each fault that hits messages at random by faults on specific messages."""
    for fault in [action for action in state.actions if isinstance(action, MessageFault)]:
        if fault not in state.actions or "chance" not in vars(fault):
            continue
        trial = copy(state)
        singles = _single_message_faults(state, fault)
        if _replace(trial, state.actions.index(fault), singles):
            _leave_out_among(trial, set(singles).__contains__, MORE_LINES + 1)
            if len(trial.actions) <= len(state.actions) + MORE_LINES:
                vars(state).update(vars(trial))
        state.runs = trial.runs


def _single_message_faults(state: ShrinkState, fault: MessageFault) -> list[Action]:
    """Return a separate fault for each message that `fault` drops, delays or duplicates."""
    singles: list[Action] = []
    cluster = RunInputs.of(state.scenario, state.seed).cluster(trace=True)
    while not cluster.finished:
        for event in cluster.step():
            if isinstance(event, MessagesSent):
                singles += _faults_for_hits(event, cluster, fault)
    return singles


def _faults_for_hits(event: MessagesSent, cluster: Cluster, fault: MessageFault) -> list[Action]:
    """Return a separate fault for each message of `event` that `fault` has just affected."""
    singles: list[Action] = []
    sent = list(zip(event.kinds, event.sources, event.targets, strict=True))
    for number, hits in cluster.network.hits[event.layer].items():
        ordinal = sent[: number + 1].count(sent[number])
        for hit in hits:
            if hit.fault != fault:
                continue
            lost, late, twice = single_message_faults(event.tick, *sent[number], ordinal, hit.ticks)
            if hit.effect.fate:
                singles.append(lost)
            elif hit.effect.copies:
                singles.append(twice)
            elif hit.ticks:
                singles.append(late)
    return singles


def _simplify_step_crashes(state: ShrinkState) -> None:
    """Try to replace each crash in the middle of a handler by a plain crash between two ticks."""
    for fault in [action for action in state.actions if isinstance(action, StepCrash)]:
        incidents = IncidentTracker()
        RunInputs.of(state.scenario, state.seed).play([incidents])
        crash_ticks = [
            incident.began
            for incident in incidents.all
            if incident.within and incident.action == fault
        ]
        for crash_tick in crash_ticks:
            for tick in (crash_tick, crash_tick + 1):
                if fault in state.actions:
                    _replace(state, state.actions.index(fault), [Fail(tick, fault.sender)])


def _reduce_effects(state: ShrinkState) -> None:
    """Try to weaken each fault, for example by making it shorter, rarer or affect fewer links."""
    index = 0
    while index < len(state.actions):
        # After a success, we try to weaken the same fault further.
        if not _try_weaker(state, index):
            index += 1


def _try_weaker(state: ShrinkState, index: int) -> bool:
    action = state.actions[index]
    if isinstance(action, ClientOperation):
        return False
    return any(_replace(state, index, [variant]) for variant in _variants(action, state.scenario))


def _variants(action: Action, scenario: Scenario) -> Iterator[Action]:
    at = GenerationContext(action.tick, scenario.ticks, scenario.peers)
    for field in action.parameters():
        value = vars(action)[field.name]
        if value is not None or field.is_optional:
            yield from (
                action.replace(**{field.name: less})
                for less in smaller_values(field.kind, value, at)
            )


def _simplify_clients(state: ShrinkState) -> None:
    """Try to replace each write by a read, and to reuse the coordinators of earlier operations."""
    for index, action in enumerate(state.actions):
        if isinstance(action, ClientOperation):
            read: Action | None = Read(action.tick, action.key, None, action.via)
            if workload := state.scenario.workload:
                read = workload.final_read(action.tick, action.key, action.via)
            simpler: Action = action
            if read and _replace(state, index, [read]):
                simpler = read
            for via in dict.fromkeys(vars(earlier).get("via") for earlier in state.actions[:index]):
                if via == action.via:
                    break
                if via and _replace(state, index, [simpler.replace(via=via)]):
                    break


def _cut_links(state: ShrinkState) -> None:
    """Try to replace random message loss by one-tick cuts of the links that the violation needs."""
    index = 0
    while index < len(state.actions):
        fault = state.actions[index]
        if isinstance(fault, NetworkFault) and not isinstance(fault, Cut | MessageFault):
            trial = copy(state)
            if _replace(trial, index, _cuts(state, fault)):
                _leave_out(trial)
                if len(trial.actions) <= len(state.actions) + 1:
                    vars(state).update(vars(trial))
            state.runs = trial.runs
        index += 1


def _cuts(state: ShrinkState, fault: NetworkFault) -> list[Action]:
    """Return a `CUT` fault for each tick and sender that lost store messages during `fault`."""
    lost: dict[tuple[int, int], set[int]] = {}

    def on_event(event: AnyEvent) -> None:
        if isinstance(event, MessagesSent) and event.layer == "store":
            for source, target, fate in zip(event.sources, event.targets, event.fates, strict=True):
                if fate in (LOST, CUT):
                    lost.setdefault((event.tick, source), set()).add(target)

    RunInputs.of(state.scenario, state.seed).play([_Callback(on_event)], trace=True)
    end = state.scenario.ticks if fault.end_tick is None else fault.end_tick
    return [
        Cut(tick, LinkSet((source,), tuple(sorted(targets))), tick + 1)
        for (tick, source), targets in lost.items()
        if fault.tick <= tick < end
    ]


def _replace(state: ShrinkState, index: int, actions: Iterable[Action]) -> bool:
    return state.try_change([*state.actions[:index], *actions, *state.actions[index + 1 :]])


def _restore_assumptions(state: ShrinkState) -> None:
    """Try to shorten `ALLOW`, the setting that permits faults that a node is not designed for."""
    for name in (state.scenario.allow or "").replace(",", " ").split():
        others = [other for other in (state.scenario.allow or "").split(",") if other != name]
        state.try_change(rules={"allow": ",".join(others) or None})


def _drop_settings(state: ShrinkState) -> None:
    """Try to reset the seed and each setting to its default, unless the peers rely on it."""
    quorums = "read_quorum", "write_quorum"
    kept = {"peers", "ticks", "seed", "rules", "allow"}
    kept.update(profile_of(state.scenario).kept_settings(state.broken))
    for field in fields(ScenarioSettings):
        default = state.scenario.replicas // 2 + 1 if field.name in quorums else field.default
        if field.name not in kept and getattr(state.scenario, field.name) != default:
            # Reset the quorums together with the number of replicas, so that they still overlap.
            along = quorums if field.name == "replicas" else ()
            defaults = {name: getattr(ScenarioSettings, name) for name in along}
            state.try_change(rules={field.name: default, **defaults})
    default_seed = ScenarioSettings.seed
    if state.seed != default_seed:
        state.try_change(seed=default_seed)


def _drop_peers(state: ShrinkState) -> None:
    """Try to reproduce the violation with fewer peers, starting with the smallest group.

    The peers in the actions are renumbered to fit. A smaller ring gives a key other replicas, so we
    also try a few other names for the first key.
    """
    if not profile_of(state.scenario).shrinks_group or _depends_on_size(state):
        return
    named = sorted({peer for action in state.actions for peer in action.peers})
    for peers in range(max(1, len(named)), state.scenario.peers):
        free = [peer for peer in range(1, peers + 1) if peer not in named]
        names = {peer: free.pop(0) for peer in named if peer > peers}
        actions = [action.rename_peers(names) for action in state.actions]
        if state.try_change(actions, rules={"peers": peers}):
            return
        for word in WORDS[:6]:
            if state.try_change(_with_key(actions, word), rules={"peers": peers}):
                return


def _depends_on_size(state: ShrinkState) -> bool:
    """Return whether a smaller group might be stuck even with correct code, and so hide the bug.

    For example, a node that tolerates 2 crashed peers out of 5 may be stuck if 2 of 3 are down.
    """
    crashes = sum(isinstance(action, Fail | StepCrash) for action in state.actions)
    return (
        state.scenario.capabilities.recovery.is_for_one_size
        and state.broken.property in ("progress", "convergence", "eventually")
        and crashes > sum(isinstance(action, Restart) for action in state.actions)
    )


def _drop_bystanders(state: ShrinkState) -> None:
    """Try to remove each peer that appears only in the link lists of network faults.

    The peer with the highest number takes over the number of the removed peer.
    """
    if not profile_of(state.scenario).shrinks_group or _depends_on_size(state):
        return
    for peer in range(state.scenario.peers, 0, -1):
        last = state.scenario.peers
        actions = [_without_peer(action, peer) for action in state.actions]
        is_changed = actions != list(state.actions)
        is_still_named = any(peer in action.peers for action in actions)
        if last > 2 and is_changed and not is_still_named:
            renamed = [action.rename_peers({last: peer}) for action in actions]
            state.try_change(renamed, rules={"peers": last - 1})


def _without_peer(action: Action, peer: int) -> Action:
    """Return `action` with `peer` taken out of its sources and targets, if others remain."""
    links = vars(action).get("links")
    if not links:
        return action

    def without_peer(side: tuple[int, ...] | None) -> tuple[int, ...] | None:
        if not side:
            return side
        others = tuple(other for other in side if other != peer)
        return others or side

    sources = without_peer(links.sources)
    targets = without_peer(links.targets)
    return action.replace(links=links._replace(sources=sources, targets=targets))


def _with_key(actions: Iterable[Action], word: str) -> list[Action]:
    """Return `actions` with the first key that they use renamed to `word` everywhere."""
    actions = list(actions)
    keys = [vars(action)["key"] for action in actions if "key" in vars(action)]
    return _rename_key(actions, keys[0], word) if keys else actions


def _rename_key(actions: Iterable[Action], key: str, word: str) -> list[Action]:
    return [
        action.replace(key=word) if vars(action).get("key") == key else action for action in actions
    ]


def _close_gaps(state: ShrinkState) -> None:
    """Try to shorten the idle time between actions, and before the first action."""
    index = 0
    while index < len(state.actions):
        before = state.actions[index - 1].tick if index else settle_tick(state.scenario)
        gap = state.actions[index].tick - before
        while gap > 0:
            moved = [_sooner(action, before, gap) for action in state.actions]
            if state.try_change(moved, rules={"ticks": state.scenario.ticks - gap}):
                break
            gap //= 2
        index += 1


def _sooner(action: Action, after: int, ticks: int) -> Action:
    """Move the start and end ticks of `action` `ticks` earlier, if they are later than `after`."""
    values = {}
    if action.tick > after:
        values["tick"] = action.tick - ticks
    until = getattr(action, "until", None)
    if until is not None and until > after:
        values["until"] = max(until - ticks, values.get("tick", action.tick) + 1)
    return action.replace(**values) if values else action


def _use_readable_names(state: ShrinkState) -> None:
    keys = dict.fromkeys(vars(action)["key"] for action in state.actions if "key" in vars(action))
    for key in keys:
        for word in (*WORDS, *(f"tea{number}" for number in range(2, 100))):
            if word in keys or state.try_change(_rename_key(state.actions, key, word)):
                break
    written = [action for action in state.actions if getattr(action, "value", None) is not None]
    names = next((words for words in VALUES if len(words) >= len(written)), ())
    words = dict(zip(map(id, written), names, strict=False))
    state.try_change(
        [
            action.replace(value=words[id(action)]) if id(action) in words else action
            for action in state.actions
        ]
    )


def _round_up_length(state: ShrinkState) -> None:
    """Try to end the run at a multiple of 10 that is at least 5 ticks after the violation.

    The extra ticks let the user see the consequences. Late member lists get none, because they
    could recover in these ticks, and the finding would then pass as a run.
    """
    if profile_of(state.scenario).reports_late_lists and state.broken.property in LIST_PROPERTIES:
        return
    least = state.broken.tick + 5
    state.try_change(rules={"ticks": ceil(least / 10) * 10})

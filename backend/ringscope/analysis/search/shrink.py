"""Shrink a run that violates a guarantee to a small scenario with the same violation.

Each *step* proposes simpler variants, such as fewer lines, a shorter fault or a smaller group. A
variant is kept if it still has the same kind of violation. The steps are grouped in *stages*:

1. Make the random actions exact, and remove most of the lines.
2. If the peers have random timeouts, try other seeds.
3. Make the result easy to read.

One simplification often allows another. So between two stages, a *round* of further steps is
repeated until it changes nothing or the budget of runs is used up.
"""

from collections.abc import Callable, Iterable, Mapping, Sequence
from copy import copy
from dataclasses import dataclass, field, fields
from math import ceil, inf
from types import MappingProxyType

from ringscope.actions.action import Action
from ringscope.actions.operations import ClientOperation, Read
from ringscope.analysis.search import action_edits as edits
from ringscope.analysis.search.exact_actions import (
    as_cuts,
    as_it_happened,
    as_single_messages,
    list_crash_ticks,
)
from ringscope.analysis.search.guarantees import violation_kind
from ringscope.analysis.search.profiles import profile_of
from ringscope.analysis.search.values import settle_tick
from ringscope.checking.audit.blame import LIST_PROPERTIES
from ringscope.checking.audit.violation import Violation
from ringscope.simulation.faults.fault import NetworkFault
from ringscope.simulation.faults.messages import MessageFault
from ringscope.simulation.faults.network import Cut
from ringscope.simulation.faults.peers import Fail, Restart, disturbs_leaving_peer
from ringscope.simulation.faults.steps import StepCrash
from ringscope.simulation.scenario import Scenario, ScenarioError, parse_scenario
from ringscope.simulation.scenario.scenario import find_errors
from ringscope.simulation.scenario.settings import SETTINGS, ScenarioSettings, word_of

#: Returns the violation of a run of a scenario with a seed, or None.
type FindViolation = Callable[[Scenario, int], Violation | None]
type _Step = Callable[["ShrinkState"], None]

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
#: A violation may need a key with certain replicas, so numbered names are tried after the `WORDS`.
_KEY_NAMES = (*WORDS, *(f"tea{number}" for number in range(2, 100)))
#: How many of the `WORDS` are tried to find a key with the right replicas on a smaller ring.
_KEYS_PER_RING = 6


@dataclass
class _Runner:
    """Runs the variants of one finding, and counts the runs towards its budget.

    The results are cached by scenario text and seed, because each round proposes many of the same
    variants.
    """

    violation_finder: FindViolation
    runs: int = 0
    results: dict[tuple[str, int], Violation | None] = field(default_factory=dict)

    def find_violation(self, scenario: Scenario, seed: int) -> Violation | None:
        variant = (scenario.text, seed)
        if variant not in self.results:
            self.runs += 1
            self.results[variant] = self.violation_finder(scenario, seed)
        return self.results[variant]


class ShrinkState:
    """The smallest run found so far that has the same kind of violation as the original run.

    The state can be sent to another process between two steps, so each step can be a worker task.
    A shallow copy can try changes without affecting the original, but uses the same budget.

    Attributes:
        broken: The violation of that run.
        steps: The remaining steps of the current stage or round. If empty, shrinking is finished.
    """

    def __init__(
        self, scenario: Scenario, seed: int, broken: Violation, find_violation: FindViolation
    ) -> None:
        self.scenario = scenario
        self.seed = seed
        self.broken = broken
        self._runner = _Runner(find_violation)
        stages = _list_stages(scenario)
        self.steps = stages[0]
        self._later_stages = stages[1:]
        # The scenario's text before the current steps. None ensures that there is a first round.
        self._text_before: str | None = None

    def take_step(self) -> None:
        """Remove the next shrinking step from `steps` and execute it.

        After the last step of a stage or round, `steps` is filled with the next ones.
        """
        step = self.steps.pop(0)
        step(self)
        if not self.steps and self._later_stages:
            has_changed = self.scenario.text != self._text_before
            self._text_before = self.scenario.text
            if has_changed and self.spent < ENOUGH_RUNS:
                self.steps = _list_round()
            else:
                self.steps = self._later_stages.pop(0)

    def cut_short(self) -> "ShrinkState":
        """Return a copy that is marked as finished, to report the smallest scenario so far.

        Comments and default settings are removed from the scenario, if a rerun confirms the result.
        """
        state = copy(self)  # Another thread may still be taking a step.
        state.steps = []
        # The copy gets its own budget and cache, so that it cannot affect further shrinking.
        state._runner = _Runner(self._runner.violation_finder, self.runs)
        state.try_change()
        return state

    @property
    def runs(self) -> int:
        """The number of variants that have been run."""
        return self._runner.runs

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
        settings: Mapping[str, object] = MappingProxyType({}),
        *,
        budget: int = MOST_RUNS,
    ) -> bool:
        """Run a changed scenario, and keep it if it still has the same kind of violation.

        Returns whether the change was kept. It is also rejected if the scenario is invalid or
        unsuitable for the peers.

        Args:
            actions: The new timeline, or None to keep the current one.
            seed: The new seed, or None to keep the current one.
            settings: New values for settings, by the field names of `ScenarioSettings`.
            budget: If `spent` has reached this number, the change is rejected without a run.
        """
        if self.spent >= budget:
            return False
        seed = self.seed if seed is None else seed
        actions = self.actions if actions is None else actions
        try:
            scenario = _build_scenario(self.scenario, settings, actions)
        except ScenarioError:
            return False
        if not self._is_worth_running(scenario, seed):
            return False
        broken = self._runner.find_violation(scenario, seed)
        if broken is None or violation_kind(broken) != violation_kind(self.broken):
            return False
        if find_errors(scenario.text, scenario.name):
            return False  # For example, a line names a peer whose JOIN was removed.
        self._keep(scenario, seed, broken)
        return True

    def _is_worth_running(self, variant: Scenario, seed: int) -> bool:
        """Return whether the run is a change, and a violation in it could still be the same bug."""
        if (variant.text, seed) == (self.scenario.text, self.seed):
            return False
        is_tiny = variant.peers < min(WORKING_GROUP, self.scenario.peers)
        if is_tiny and self.broken.kind == "never-answered":
            return False
        return profile_of(self.scenario).may_shrink_to(variant)

    def _keep(self, scenario: Scenario, seed: int, broken: Violation) -> None:
        self.scenario = scenario
        self.seed = seed
        self.broken = broken


def _build_scenario(
    old: Scenario, changes: Mapping[str, object], actions: Iterable[Action]
) -> Scenario:
    """Build a scenario from `actions` and the settings of `old`, overridden by `changes`.

    Comments, the seed and settings with default values are left out of its text.
    """
    names = {setting.field: setting.name for setting in SETTINGS.values()}
    values = {field_name: getattr(old, field_name) for field_name in names}
    values.update(changes)
    defaults = _default_settings(values["replicas"])
    if not old.capabilities.needs_protocol:
        defaults["membership"] = "NODE"
    lines = {}
    for field_name, value in values.items():
        name = names[field_name]
        if value != defaults[field_name] and name not in old.capabilities.constants:
            lines[name] = value
    # A node's constants are kept unchanged, because it may be correct only with these values.
    lines.update(old.constants)
    lines.pop("SEED", None)
    text = "".join(f"{name}: {word_of(value)}\n" for name, value in lines.items())
    return parse_scenario(text, old.name).with_actions(
        sorted(actions, key=lambda action: action.tick),
        _while_leaving=disturbs_leaving_peer(old.timeline),
    )


def _default_settings(replicas: int) -> dict[str, object]:
    """Return the default of each setting by field name. A quorum is a majority of `replicas`."""
    defaults = {setting.name: setting.default for setting in fields(ScenarioSettings)}
    majority = replicas // 2 + 1
    return {**defaults, "read_quorum": majority, "write_quorum": majority}


# --- the order of the steps -----------------------------------------------------------------------


def _list_stages(scenario: Scenario) -> list[list[_Step]]:
    stages: list[list[_Step]] = [
        [_make_exact, _end_sooner, _leave_out, _single_out, _restore_assumptions]
    ]
    if profile_of(scenario).draws_timeouts:
        stages.append([_try_seeds])
    stages.append([_merge_faults, _use_readable_names, _round_up_length])
    return stages


def _list_round() -> list[_Step]:
    return [
        _end_sooner, _leave_out, _simplify_step_crashes, _reduce_effects, _simplify_clients,
        _cut_links, _restore_assumptions, _drop_settings, _drop_peers, _drop_bystanders,
        _close_gaps,
    ]  # fmt: skip


# --- steps that remove actions --------------------------------------------------------------------


def _leave_out(state: ShrinkState) -> None:
    """Remove the actions that the violation does not need.

    We first try all actions on one key together, and then ever smaller chunks of the timeline.
    """
    operations = [action for action in state.actions if isinstance(action, ClientOperation)]
    for key in edits.list_keys(operations):
        others = [action for action in state.actions if edits.find_key(action) != key]
        state.try_change(others)
    _leave_out_among(state, lambda action: True)


def _leave_out_among(
    state: ShrinkState, may_go: Callable[[Action], bool], max_chunks: float = inf
) -> None:
    """Remove actions for which `may_go` is true, in ever smaller chunks, if the violation stays.

    We give up as soon as the remaining actions would make more than `max_chunks` chunks.
    """

    def candidates() -> list[int]:
        return [index for index, action in enumerate(state.actions) if may_go(action)]

    size = ceil(len(candidates()) / 2)
    while size > 0 and len(candidates()) / size <= max_chunks:
        start = 0
        while chunk := set(candidates()[start : start + size]):
            rest = [action for index, action in enumerate(state.actions) if index not in chunk]
            if not state.try_change(rest):
                start += size
        size //= 2


def _merge_faults(state: ShrinkState) -> None:
    """Try to replace equal faults by one, if each begins no later than the one before ends."""
    # Three lines would be reported as three causes, so this step has a full budget of its own.
    budget = state.spent + MOST_RUNS
    has_merged = True
    while has_merged:
        timelines = edits.merged_timelines(state.actions)
        has_merged = any(state.try_change(timeline, budget=budget) for timeline in timelines)


# --- steps that replace actions -------------------------------------------------------------------


def _replace(state: ShrinkState, index: int, actions: Iterable[Action]) -> bool:
    """Try to put `actions` in the place of the action at `index`, and return whether it worked."""
    return state.try_change([*state.actions[:index], *actions, *state.actions[index + 1 :]])


def _make_exact(state: ShrinkState) -> None:
    """Remove comments, and replace random peers and the course's tests by explicit actions."""
    state.try_change()
    no_course_test = {"crud_test": None, "single_failure": None}
    state.try_change(as_it_happened(state.scenario, state.seed), settings=no_course_test)


def _single_out(state: ShrinkState) -> None:
    """Try to replace each fault that hits messages at random by faults on specific messages."""
    # If far more messages are needed than the lines allowed, further runs would be wasted.
    max_chunks = 4 * (1 + MORE_LINES)
    faults = [action for action in state.actions if isinstance(action, MessageFault)]
    for fault in faults:
        if fault not in state.actions or not edits.has_chance(fault):
            continue
        singles = as_single_messages(fault, state.scenario, state.seed)
        trial = copy(state)
        if _replace(trial, state.actions.index(fault), singles):
            _leave_out_among(trial, set(singles).__contains__, max_chunks)
            if len(trial.actions) <= len(state.actions) + MORE_LINES:
                state._keep(trial.scenario, trial.seed, trial.broken)


def _cut_links(state: ShrinkState) -> None:
    """Try to replace random message loss by one-tick cuts of the links that the violation needs.

    The cuts are kept only if the scenario grows by at most one line.
    """
    index = 0
    while index < len(state.actions):
        fault = state.actions[index]
        if isinstance(fault, NetworkFault) and not isinstance(fault, Cut | MessageFault):
            trial = copy(state)
            if _replace(trial, index, as_cuts(fault, state.scenario, state.seed)):
                _leave_out(trial)
                if len(trial.actions) <= len(state.actions) + 1:
                    state._keep(trial.scenario, trial.seed, trial.broken)
        index += 1


def _simplify_step_crashes(state: ShrinkState) -> None:
    """Try to replace each crash in the middle of a handler by a plain crash between two ticks."""
    faults = [action for action in state.actions if isinstance(action, StepCrash)]
    for fault in faults:
        for crash_tick in list_crash_ticks(fault, state.scenario, state.seed):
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
    variants = edits.weaker_variants(action, state.scenario)
    return any(_replace(state, index, [variant]) for variant in variants)


def _simplify_clients(state: ShrinkState) -> None:
    """Try to replace each write by a read, and to reuse the coordinators of earlier operations."""
    for index, action in enumerate(state.actions):
        if not isinstance(action, ClientOperation):
            continue
        read: Action | None = Read(action.tick, action.key, None, action.via)
        if workload := state.scenario.workload:
            read = workload.final_read(action.tick, action.key, action.via)
        simpler: Action = action
        if read and _replace(state, index, [read]):
            simpler = read
        # Only a coordinator that appears earlier in the timeline than the current one is simpler.
        for via in dict.fromkeys(map(edits.find_coordinator, state.actions[:index])):
            if via == action.via:
                break
            if via and _replace(state, index, [simpler.replace(via=via)]):
                break


def _use_readable_names(state: ShrinkState) -> None:
    """Try to replace the generated keys and values by words from `WORDS` and `VALUES`."""
    keys = edits.list_keys(state.actions)
    for key in keys:
        for word in _KEY_NAMES:
            if word in keys or state.try_change(edits.rename_key(state.actions, key, word)):
                break
    actions = list(state.actions)
    writes = [index for index, action in enumerate(actions) if edits.find_value(action) is not None]
    words = next((words for words in VALUES if len(words) >= len(writes)), ())
    for index, word in zip(writes, words, strict=False):
        actions[index] = actions[index].replace(value=word)
    state.try_change(actions)


# --- steps that shorten the run -------------------------------------------------------------------


def _try_until(state: ShrinkState, ticks: int, actions: Sequence[Action], seed: int) -> bool:
    return state.try_change(edits.cut_off(actions, ticks), seed, settings={"ticks": ticks})


def _end_sooner(state: ShrinkState) -> None:
    """Try to end the run right after the violation, or else when the last fault ends."""
    ticks = state.broken.tick + 1
    if not _try_until(state, ticks, state.actions, state.seed):
        # Changing the end of a fault changes its random draws, so try again with the ends intact.
        ends = [end for end in map(edits.find_end, state.actions) if end is not None]
        _try_until(state, max([ticks, *ends]), state.actions, state.seed)


def _try_seeds(state: ShrinkState) -> None:
    """Look for a seed with which the violation occurs without any actions, or else earlier.

    This helps because the seed also determines the random timeouts of a user's node.
    """
    for seed in OTHER_SEEDS:
        if state.actions and _try_until(state, state.broken.tick + 1, [], seed):
            continue
        _try_until(state, state.broken.tick, state.actions, seed)


def _close_gaps(state: ShrinkState) -> None:
    """Try to shorten the idle time between actions, and before the first action."""
    index = 0
    while index < len(state.actions):
        before = state.actions[index - 1].tick if index else settle_tick(state.scenario)
        gap = state.actions[index].tick - before
        while gap > 0:
            moved = [edits.move_earlier(action, before, gap) for action in state.actions]
            if state.try_change(moved, settings={"ticks": state.scenario.ticks - gap}):
                break
            gap //= 2
        index += 1


def _round_up_length(state: ShrinkState) -> None:
    """Try to end the run at a multiple of 10 that is at least 5 ticks after the violation.

    The extra ticks let the user see the consequences. Late member lists get none, because they
    could recover in these ticks, and the finding would then pass as a run.
    """
    if profile_of(state.scenario).reports_late_lists and state.broken.property in LIST_PROPERTIES:
        return
    least = state.broken.tick + 5
    state.try_change(settings={"ticks": ceil(least / 10) * 10})


# --- steps that change settings -------------------------------------------------------------------


def _restore_assumptions(state: ShrinkState) -> None:
    """Try to shorten `ALLOW`, the setting that permits faults that a node is not designed for."""
    for name in (state.scenario.allow or "").replace(",", " ").split():
        others = [other for other in (state.scenario.allow or "").split(",") if other != name]
        state.try_change(settings={"allow": ",".join(others) or None})


def _drop_settings(state: ShrinkState) -> None:
    """Try to reset the seed and each setting to its default, unless the peers rely on it."""
    kept = {"peers", "ticks", "seed", "rules", "allow"}
    kept.update(profile_of(state.scenario).kept_settings(state.broken))
    for setting in fields(ScenarioSettings):
        name = setting.name
        default = _default_settings(state.scenario.replicas)[name]
        if name in kept or getattr(state.scenario, name) == default:
            continue
        changes = {name: default}
        if name == "replicas":
            # Reset the quorums together with the number of replicas, so that they still overlap.
            changes["read_quorum"] = ScenarioSettings.read_quorum
            changes["write_quorum"] = ScenarioSettings.write_quorum
        state.try_change(settings=changes)
    if state.seed != ScenarioSettings.seed:
        state.try_change(seed=ScenarioSettings.seed)


def _drop_peers(state: ShrinkState) -> None:
    """Try to reproduce the violation with fewer peers, starting with the smallest group.

    The peers in the actions are renumbered to fit. A smaller ring gives a key other replicas, so we
    also try a few other names for the first key.
    """
    if not _may_shrink_group(state):
        return
    named = sorted({peer for action in state.actions for peer in action.peers})
    keys = edits.list_keys(state.actions)
    for peers in range(max(1, len(named)), state.scenario.peers):
        free = [peer for peer in range(1, peers + 1) if peer not in named]
        names = {peer: free.pop(0) for peer in named if peer > peers}
        actions = [action.rename_peers(names) for action in state.actions]
        timelines = [actions]
        if keys:
            timelines += [edits.rename_key(actions, keys[0], key) for key in WORDS[:_KEYS_PER_RING]]
        if any(state.try_change(timeline, settings={"peers": peers}) for timeline in timelines):
            return


def _drop_bystanders(state: ShrinkState) -> None:
    """Try to remove each peer that appears only in the link lists of network faults.

    The peer with the highest number takes over the number of the removed peer.
    """
    if not _may_shrink_group(state):
        return
    for peer in range(state.scenario.peers, 0, -1):
        last = state.scenario.peers
        actions = [edits.without_peer(action, peer) for action in state.actions]
        is_changed = actions != list(state.actions)
        is_still_named = any(peer in action.peers for action in actions)
        if last > 2 and is_changed and not is_still_named:
            renamed = [action.rename_peers({last: peer}) for action in actions]
            state.try_change(renamed, settings={"peers": last - 1})


def _may_shrink_group(state: ShrinkState) -> bool:
    """Return whether a violation in a smaller group would still show the same bug.

    It would not if that group might be stuck even with correct code. For example, a node that
    tolerates 2 crashed peers out of 5 may be stuck if 2 of 3 are down.
    """
    crashes = sum(isinstance(action, Fail | StepCrash) for action in state.actions)
    restarts = sum(isinstance(action, Restart) for action in state.actions)
    may_get_stuck = (
        state.scenario.capabilities.recovery.is_for_one_size
        and state.broken.property in ("progress", "convergence", "eventually")
        and crashes > restarts
    )
    return profile_of(state.scenario).shrinks_group and not may_get_stuck

"""Shrink a run that violates a guarantee to a small scenario with the same violation.

Each step proposes simpler variants, such as fewer lines, a shorter fault or a smaller group. A
variant is kept if it still has the same kind of violation. The steps are repeated in rounds, until
a round changes nothing or the budget of runs is used up.
"""

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from copy import copy
from dataclasses import fields
from functools import partial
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
from ringscope.faults.messages import MessageFault, faults_of_one
from ringscope.faults.network import Cut
from ringscope.faults.peers import Fail, Join, Kill, Leave, Restart
from ringscope.faults.steps import StepCrash
from ringscope.history.incidents import IncidentTracker
from ringscope.hunting.guarantees import violation_kind
from ringscope.hunting.profiles import profile_of
from ringscope.hunting.values import GenerationContext, settle_tick, smaller_values
from ringscope.hunting.violation import Violation
from ringscope.scenario import Scenario, ScenarioError, parse_scenario
from ringscope.scenario.scenario import find_errors
from ringscope.scenario.settings import SETTINGS, ScenarioSettings, word_of
from ringscope.simulation.inputs import RunInputs

#: Returns the violation of a run of a scenario with a seed, or None.
FindViolation = Callable[[Scenario, int], Violation | None]

#: The budget for one finding: no new round starts after `ENOUGH_RUNS`, and no run after
#: `MOST_RUNS`.
ENOUGH_RUNS, MOST_RUNS = 400, 1500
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
        self.scenario, self.seed, self.broken = scenario, seed, broken
        self.runs = 0
        self._judge = judge
        self.steps: list[Callable[[ShrinkState], None]] = [_begin]
        # We cache the results, because each round proposes many of the same variants.
        self._judged: dict[tuple[str, int], Violation | None] = {}

    def take_step(self) -> None:
        """Remove the next shrinking step from `steps` and execute it."""
        self.steps.pop(0)(self)

    def cut_short(self) -> "ShrinkState":
        """Return a copy with no remaining steps, ready to be reported as a finding.

        The scenario is normalised, which may take one more run. This object is not changed.
        """
        small = copy(self)  # Another thread may still be taking a step.
        # The copy gets its own cache, so that it cannot affect further shrinking.
        small.steps, small._judged = [], {}
        small.try_change()
        return small

    @property
    def spent(self) -> int:
        """The budget used so far: the number of runs, times the relative cost of one run."""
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
        """Run a variant, and adopt it if it has the same kind of violation.

        Returns whether the variant was adopted. It is rejected without a run if it is invalid or
        unchanged, or if the budget is used up.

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
        if (variant := (scenario.text, seed)) not in self._judged:
            self.runs += 1
            self._judged[variant] = self._judge(scenario, seed)
        broken = self._judged[variant]
        if broken is None or violation_kind(broken) != violation_kind(self.broken):
            return False
        if find_errors(scenario.text, scenario.name):
            return False  # For example, a line names a peer whose JOIN was removed.
        self.scenario, self.seed, self.broken = scenario, seed, broken
        return True


def _scenario(old: Scenario, rules: Mapping[str, object], actions: Iterable[Action]) -> Scenario:
    """Build a scenario from `actions` and the settings of `old`, overridden by `rules`.

    Comments, the seed and settings with default values are left out of its text.
    """
    said = {one.name: getattr(old, one.name) for one in fields(ScenarioSettings)} | {**rules}
    names = {key.field: key.name for key in SETTINGS.values()}
    usual = {one.name: one.default for one in fields(ScenarioSettings)}
    usual["read_quorum"] = usual["write_quorum"] = said["replicas"] // 2 + 1
    if not old.capabilities.needs_protocol:
        usual["membership"] = "NODE"
    chosen = {names[name]: one for name, one in said.items() if one != usual[name]}
    # A node's constants are kept unchanged, because it may be correct only with these values.
    lines = {name: one for name, one in chosen.items() if name not in old.capabilities.constants}
    lines |= dict(old.constants)
    text = "".join(f"{name}: {word_of(one)}\n" for name, one in lines.items() if name != "SEED")
    return parse_scenario(text, old.name).with_actions(sorted(actions, key=lambda one: one.tick))


def shrink(scenario: Scenario, seed: int, broken: Violation, judge: FindViolation) -> ShrinkState:
    """Run all shrinking steps, and return the smallest run with the same kind of violation."""
    small = ShrinkState(scenario, seed, broken, judge)
    while small.steps:
        small.take_step()
    return small


# --- steps ----------------------------------------------------------------------------------------


def _begin(small: ShrinkState) -> None:
    """Drop the comments, replace random actions by what they did, and queue the other steps."""
    small.try_change([*small.actions])
    none = {"crud_test": None, "single_failure": None}
    small.try_change(_as_it_happened(small.scenario, small.seed), rules=none)
    small.steps += [_end_sooner, _leave_out, _single_out, _assume_more, partial(_round, before="")]
    if profile_of(small.scenario).draws_timeouts:
        small.steps += [_try_seeds]
    small.steps += [_name, _end_round]


def _round(small: ShrinkState, before: str) -> None:
    """Queue another round of steps, if the scenario's text differs from `before`.

    Nothing is queued once `ENOUGH_RUNS` have been spent.
    """
    if before != small.scenario.text and small.spent < ENOUGH_RUNS:
        small.steps[:0] = [
            _end_sooner, _leave_out, _finish_steps, _reduce_effects, _simplify_clients, _cut_links,
            _assume_more, _drop_settings, _drop_peers, _drop_bystanders, _close_gaps,
            partial(_round, before=small.scenario.text),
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
                happened.extend(() if event.within else [Fail(tick, event.peer)])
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
                if (
                    isinstance(fault, NetworkFault | StepCrash)
                    or getattr(fault, "does", "") != "crashes"
                ):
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


def _end_sooner(small: ShrinkState) -> None:
    """Try to end the run right after the violation, or else when the last fault ends."""
    ticks = small.broken.tick + 1
    if not _try_until(small, ticks, small.actions, small.seed):
        # Changing the end of a fault changes its random draws, so try again with the ends intact.
        ends = (getattr(one, "until", None) or 0 for one in small.actions)
        _try_until(small, max([ticks, *ends]), small.actions, small.seed)


def _try_seeds(small: ShrinkState) -> None:
    """Look for a seed with which the violation occurs earlier, or without any actions.

    This helps because the seed also determines the random timeouts of a user's node.
    """
    before = small.scenario.text
    for seed in OTHER_SEEDS:
        if not (small.actions and _try_until(small, small.broken.tick + 1, [], seed)):
            _try_until(small, small.broken.tick, small.actions, seed)
    _round(small, before)


def _try_until(small: ShrinkState, ticks: int, actions: Sequence[Action], seed: int) -> bool:
    return small.try_change(
        [
            one.replace(until=None) if (getattr(one, "until", None) or 0) > ticks else one
            for one in actions
            if one.tick < ticks
        ],
        seed,
        rules={"ticks": ticks},
    )


def _leave_out(small: ShrinkState) -> None:
    """Remove as many actions as possible: first all uses of a key, then ever smaller chunks."""
    for key in dict.fromkeys(one.key for one in small.actions if isinstance(one, ClientOperation)):
        small.try_change([one for one in small.actions if getattr(one, "key", None) != key])
    _leave_out_among(small, lambda action: True)


def _leave_out_among(
    small: ShrinkState, may_go: Callable[[Action], bool], hoped: int = 1 << 30
) -> None:
    """Try to remove the actions for which `may_go` is true, in chunks of halving size.

    `hoped` is the number of these actions that may remain. We give up if far more are needed.
    """

    def places() -> list[int]:
        return [place for place, action in enumerate(small.actions) if may_go(action)]

    size = (len(places()) + 1) // 2
    while size and len(places()) <= 4 * hoped * size:
        start = 0
        while gone := {*places()[start : start + size]}:
            rest = [one for place, one in enumerate(small.actions) if place not in gone]
            if not small.try_change(rest):
                start += size
        size //= 2


def _single_out(small: ShrinkState) -> None:
    """Try to replace each random message fault by faults on the few messages that matter."""
    for fault in [one for one in small.actions if isinstance(one, MessageFault)]:
        if fault not in small.actions or "chance" not in vars(fault):
            continue
        trial, singles = copy(small), _singles(small, fault)
        if _replace(trial, small.actions.index(fault), singles):
            _leave_out_among(trial, {*singles}.__contains__, MORE_LINES + 1)
            if len(trial.actions) <= len(small.actions) + MORE_LINES:
                vars(small).update(vars(trial))
        small.runs = trial.runs


def _singles(small: ShrinkState, fault: MessageFault) -> list[Action]:
    """Return one single-message fault for each message that `fault` drops, delays or duplicates."""
    singles: list[Action] = []
    cluster = RunInputs.of(small.scenario, small.seed).cluster(trace=True)
    while not cluster.finished:
        for event in cluster.step():
            if isinstance(event, MessagesSent):
                sent = [*zip(event.kinds, event.sources, event.targets, strict=True)]
                for number, hits in cluster.network.hits[event.layer].items():
                    place = sent[: number + 1].count(sent[number])
                    for hit in (hit for hit in hits if hit.fault == fault):
                        lost, late, twice = faults_of_one(
                            event.tick, *sent[number], place, hit.ticks
                        )
                        if hit.effect.fate or hit.effect.copies or hit.ticks:
                            singles.append(
                                lost if hit.effect.fate else twice if hit.effect.copies else late
                            )
    return singles


def _finish_steps(small: ShrinkState) -> None:
    """Try to replace each crash within a step by an ordinary crash in that tick or the next."""
    for fault in [one for one in small.actions if isinstance(one, StepCrash)]:
        incidents = IncidentTracker()
        RunInputs.of(small.scenario, small.seed).play([incidents])
        struck = [one.began for one in incidents.all if one.within and one.action == fault]
        for tick in (tick + later for tick in struck for later in (0, 1)):
            if fault in small.actions:
                _replace(small, small.actions.index(fault), [Fail(tick, fault.sender)])


def _reduce_effects(small: ShrinkState) -> None:
    """Try to weaken each fault, for example by making it shorter, rarer or affect fewer links."""
    place = 0
    while place < len(small.actions):
        action = small.actions[place]
        if not isinstance(action, ClientOperation) and any(
            _replace(small, place, [variant]) for variant in _variants(action, small.scenario)
        ):
            continue
        place += 1


def _variants(action: Action, scenario: Scenario) -> Iterator[Action]:
    at = GenerationContext(action.tick, scenario.ticks, scenario.peers)
    for field in action.parameters():
        value = vars(action)[field.name]
        if value is not None or field.is_optional:
            yield from (
                action.replace(**{field.name: less})
                for less in smaller_values(field.kind, value, at)
            )


def _simplify_clients(small: ShrinkState) -> None:
    """Try to replace each write by a read, and to reuse the coordinators of earlier operations."""
    for place, action in enumerate(small.actions):
        if isinstance(action, ClientOperation):
            read: Action | None = Read(action.tick, action.key, None, action.via)
            if workload := small.scenario.workload:
                read = workload.final_read(action.tick, action.key, action.via)
            simpler = read if read and _replace(small, place, [read]) else action
            for via in dict.fromkeys(vars(one).get("via") for one in small.actions[:place]):
                if via == action.via or (
                    via and _replace(small, place, [simpler.replace(via=via)])
                ):
                    break


def _cut_links(small: ShrinkState) -> None:
    """Try to replace each lossy network fault by one-tick cuts of the links that matter."""
    place = 0
    while place < len(small.actions):
        fault = small.actions[place]
        if isinstance(fault, NetworkFault) and not isinstance(fault, Cut | MessageFault):
            trial = copy(small)
            if _replace(trial, place, _cuts(small, fault)):
                _leave_out(trial)
                if len(trial.actions) <= len(small.actions) + 1:
                    vars(small).update(vars(trial))
            small.runs = trial.runs
        place += 1


def _cuts(small: ShrinkState, fault: NetworkFault) -> list[Action]:
    """Return one-tick cuts that cover the store messages lost while `fault` was active."""
    lost: dict[tuple[int, int], set[int]] = {}

    def on_event(event: AnyEvent) -> None:
        if isinstance(event, MessagesSent) and event.layer == "store":
            for source, target, fate in zip(event.sources, event.targets, event.fates, strict=True):
                if fate in (LOST, CUT):
                    lost.setdefault((event.tick, source), set()).add(target)

    RunInputs.of(small.scenario, small.seed).play([_Callback(on_event)], trace=True)
    end = small.scenario.ticks if fault.end_tick is None else fault.end_tick
    return [
        Cut(tick, LinkSet((source,), tuple(sorted(targets))), tick + 1)
        for (tick, source), targets in lost.items()
        if fault.tick <= tick < end
    ]


def _replace(small: ShrinkState, place: int, actions: Iterable[Action]) -> bool:
    """Try to replace one action of the timeline by `actions`, and return whether that was kept."""
    return small.try_change([*small.actions[:place], *actions, *small.actions[place + 1 :]])


def _assume_more(small: ShrinkState) -> None:
    """Try to restore each assumption that the scenario drops with `ALLOW`."""
    for name in (small.scenario.allow or "").replace(",", " ").split():
        others = [one for one in (small.scenario.allow or "").split(",") if one != name]
        small.try_change(rules={"allow": ",".join(others) or None})


def _drop_settings(small: ShrinkState) -> None:
    """Try to reset the seed and each setting to its default, unless the peers rely on it."""
    quorums = "read_quorum", "write_quorum"
    kept = {"peers", "ticks", "seed", "rules", "allow"}
    kept.update(profile_of(small.scenario).kept_settings(small.broken))
    for rule in fields(ScenarioSettings):
        default = small.scenario.replicas // 2 + 1 if rule.name in quorums else rule.default
        if rule.name not in kept and getattr(small.scenario, rule.name) != default:
            # Reset the quorums together with the number of replicas, so that they still overlap.
            along = quorums if rule.name == "replicas" else ()
            defaults = {name: getattr(ScenarioSettings, name) for name in along}
            small.try_change(rules={rule.name: default, **defaults})
    usual = ScenarioSettings.seed
    if small.seed != usual:
        small.try_change(seed=usual)


def _drop_peers(small: ShrinkState) -> None:
    """Try smaller groups, smallest first, and renumber the peers that the actions name to fit.

    A smaller ring gives a key other replicas, so we also try a few other names for the first key.
    """
    if not profile_of(small.scenario).shrinks_group or _rests_on_size(small):
        return
    named = sorted({peer for action in small.actions for peer in action.peers})
    for peers in range(max(1, len(named)), small.scenario.peers):
        free = [peer for peer in range(1, peers + 1) if peer not in named]
        names = {peer: free.pop(0) for peer in named if peer > peers}
        actions = [action.rename_peers(names) for action in small.actions]
        if small.try_change(actions, rules={"peers": peers}) or any(
            small.try_change(_with_key(actions, word), rules={"peers": peers}) for word in WORDS[:6]
        ):
            return


def _rests_on_size(small: ShrinkState) -> bool:
    """Return whether a liveness violation depends on the current group size.

    That is so if a peer stays down, and the node's `tolerates` applies only to this size.
    """
    crashes = sum(isinstance(one, Fail | StepCrash) for one in small.actions)
    return (
        small.scenario.capabilities.recovery.is_for_one_size
        and small.broken.property in ("progress", "convergence", "eventually")
        and crashes > sum(isinstance(one, Restart) for one in small.actions)
    )


def _drop_bystanders(small: ShrinkState) -> None:
    """Try to remove each peer that appears only in the link lists of network faults.

    The peer with the highest number takes over the number of the removed peer.
    """
    if _rests_on_size(small):
        return
    for peer in range(small.scenario.peers, 0, -1):
        last = small.scenario.peers
        actions = [_without_peer(action, peer) for action in small.actions]
        if (
            last > 2
            and actions != [*small.actions]
            and not any(peer in one.peers for one in actions)
        ):
            small.try_change(
                [one.rename_peers({last: peer}) for one in actions], rules={"peers": last - 1}
            )


def _without_peer(action: Action, peer: int) -> Action:
    """Return `action` with `peer` removed from its links, unless that would empty one side."""
    if not (links := vars(action).get("links")):
        return action
    here, there = (
        side and (tuple(one for one in side if one != peer) or side) for side in links[:2]
    )
    return action.replace(links=links._replace(sources=here, targets=there))


def _with_key(actions: Iterable[Action], word: str) -> list[Action]:
    """Return `actions` with the first key that they use renamed to `word` everywhere."""
    actions = [*actions]
    keys = [vars(one)["key"] for one in actions if "key" in vars(one)]
    return [
        one.replace(key=word) if keys and vars(one).get("key") == keys[0] else one
        for one in actions
    ]


def _close_gaps(small: ShrinkState) -> None:
    """Try to shorten the gaps between actions, without moving any before the group has formed."""
    place = 0
    while place < len(small.actions):
        before = small.actions[place - 1].tick if place else settle_tick(small.scenario)
        gap = small.actions[place].tick - before
        while gap > 0:
            if small.try_change(
                [_sooner(one, before, gap) for one in small.actions],
                rules={"ticks": small.scenario.ticks - gap},
            ):
                break
            gap //= 2
        place += 1


def _sooner(action: Action, after: int, ticks: int) -> Action:
    """Return `action` with its start and end each moved `ticks` earlier if later than `after`."""
    values = {}
    if action.tick > after:
        values["tick"] = action.tick - ticks
    until = getattr(action, "until", None)
    if until is not None and until > after:
        values["until"] = max(until - ticks, values.get("tick", action.tick) + 1)
    return action.replace(**values) if values else action


def _name(small: ShrinkState) -> None:
    """Try to replace the generated keys and values by readable words."""
    keys = dict.fromkeys(vars(one)["key"] for one in small.actions if "key" in vars(one))
    for key in keys:
        for word in (*WORDS, *(f"tea{number}" for number in range(2, 100))):
            if word in keys or small.try_change(
                [
                    one.replace(key=word) if vars(one).get("key") == key else one
                    for one in small.actions
                ]
            ):
                break
    written = [one for one in small.actions if getattr(one, "value", None) is not None]
    names = next((words for words in VALUES if len(words) >= len(written)), ())
    words = dict(zip(map(id, written), names, strict=False))
    small.try_change(
        [one.replace(value=words[id(one)]) if id(one) in words else one for one in small.actions]
    )


def _end_round(small: ShrinkState) -> None:
    """Try to end the run at a multiple of 10 that is at least 5 ticks after the violation.

    The extra ticks let the user see the consequences.
    """
    small.try_change(rules={"ticks": -(-(small.broken.tick + 5) // 10) * 10})

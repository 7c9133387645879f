"""Test whether a bug really needs the faults of the run in which it was found.

That run may contain a lost message, although another run would show the same bug without one. This
module looks for such runs. It tries a fixed number of them, so that the result is the same on every
machine unless time runs out.

The search runs the same clients without faults, with up to 100 other seeds. It also runs schedules
under each assumption that forbids the finding's faults, such as `loss=False`. These assumptions
share 30 schedules, but each gets at least 10. That number is then divided by the cost of a run.

A *need* is a kind of fault that the bug seems to need. It is *refuted* if the same kind of
violation also occurs without that kind of fault.
"""

from collections.abc import Collection, Iterator
from contextlib import suppress
from dataclasses import replace
from typing import NamedTuple

from ringscope.actions.action import Action
from ringscope.analysis.search.attempts import LIVENESS, Violated, attempt, find_violation
from ringscope.analysis.search.confinement import Confinement
from ringscope.analysis.search.coverage import Reached
from ringscope.analysis.search.guarantees import violation_kind
from ringscope.analysis.search.profiles import profile_of
from ringscope.analysis.search.required_faults import Need
from ringscope.analysis.search.schedules import RandomSchedules
from ringscope.analysis.search.shrink import FindViolation, ShrinkState
from ringscope.analysis.search.survey import bare_scenario, has_only_demo_lines
from ringscope.checking.audit.violation import Violation
from ringscope.peers.python.assumptions import Assumptions
from ringscope.simulation.faults.fault import Fault
from ringscope.simulation.faults.messages import DelayMessage, DropMessage
from ringscope.simulation.faults.network import Cut, Delay
from ringscope.simulation.faults.peers import disturbs_leaving_peer
from ringscope.simulation.scenario import Scenario, ScenarioError
from ringscope.simulation.scenario.conf_syntax import ErrorCollector, parse_entries
from ringscope.support.randomness import RandomStream
from ringscope.support.time_limit import OutOfTimeError, until

#: The number of schedules that all needs of a finding share, and the minimum for each need.
SCHEDULES = 30
LEAST_SCHEDULES = 10
#: The limits on the number of seeds and on the total ticks for `without_faults`.
FAULTLESS_SEEDS = 100
FAULTLESS_TICKS = 6_000


class _TrialResult(NamedTuple):
    """How many schedules passed under an assumption, and whether the bug still occurred."""

    passed: int
    is_refuted: bool


def without_faults(state: ShrinkState, find_violation: FindViolation) -> ShrinkState | None:
    """Look for a seed with which the violation in `state` occurs without any faults.

    Returns a new state to shrink, or None. This is tried only for peers with random timeouts. An
    unlucky timeout can have the same effect as a fault, such as an election. It usually takes
    longer, so the trial runs are twice as long.

    Args:
        find_violation: Runs a scenario with a seed, and returns its violation or None.
    """
    client_actions = [action for action in state.actions if not isinstance(action, Fault)]
    has_faults = len(client_actions) < len(state.actions)
    if not has_faults or not profile_of(state.scenario).draws_timeouts:
        return None
    with suppress(ScenarioError):  # A client may use a peer whose JOIN was removed.
        ticks = 2 * state.scenario.ticks
        fault_free = state.scenario.with_(ticks=ticks, timeline=client_actions)
        seed_count = min(FAULTLESS_SEEDS, FAULTLESS_TICKS // ticks)
        for seed in range(1, seed_count + 1):
            violation = find_violation(fault_free, seed)
            if violation and _is_same_kind(violation, state.broken):
                return ShrinkState(fault_free, seed, violation, find_violation)
    return None


def tried_needs(
    needs: list[Need],
    found: Violated,
    plan: RandomSchedules,
    promise: Collection[str],
    deadline: float,
) -> list[Need]:
    """For each kind of fault in `needs`, such as loss, test whether the bug also occurs without it.

    Returns the entries with `Need.tried` and `Need.is_refuted` filled in. If the user has forced
    faults that the node is not designed for, only those are returned, after one joint test.

    Args:
        found: The simplified run that shows the bug.
        plan: The generator of test scenarios that found the run.
        promise: The properties that must hold even under extreme faults.
    """
    run_cost = profile_of(found.scenario).run_cost
    trials = _list_trials(needs, found.scenario.capabilities.assumptions)
    tested_needs = []
    for assumed, excluded_needs in trials:
        share = max(LEAST_SCHEDULES, SCHEDULES // len(trials))
        schedule_count = max(1, share // run_cost)
        result = _try_to_refute(found, assumed, plan, promise, schedule_count, deadline)
        for need in excluded_needs:
            tested_needs.append(need._replace(tried=result.passed, is_refuted=result.is_refuted))
    return tested_needs


def _list_trials(needs: list[Need], declared: Assumptions) -> list[tuple[Assumptions, list[Need]]]:
    """Return the assumptions of each trial, with the needs whose faults they rule out."""
    forced = [need for need in needs if need.is_dropped]
    if forced:
        return [(declared, forced)]  # The node's own assumptions rule out all of these.
    trials = []
    for need in needs:
        stricter = replace(declared, **{need.name: need.value})
        trials.append((stricter, [need]))
    return trials


def _try_to_refute(
    found: Violated,
    assumed: Assumptions,
    plan: RandomSchedules,
    promise: Collection[str],
    schedule_count: int,
    deadline: float,
) -> _TrialResult:
    """Look for the violation of `found` under `assumed`: first in that run, then in random ones."""
    passed = 0
    is_refuted = False
    # If we have to stop early, the finding reports the schedules tried so far.
    with suppress(ScenarioError, OutOfTimeError), until(deadline):
        violation = _rerun_with_weaker_faults(found, assumed, promise)
        is_refuted = _is_same_kind(violation, found.broken)
        if not is_refuted:
            for violation in _run_similar_schedules(found, assumed, plan, promise, schedule_count):
                if _is_same_kind(violation, found.broken):
                    is_refuted = True
                    break
                # A run with another violation does not count, because it may have hidden ours.
                if violation is None:
                    passed += 1
    return _TrialResult(passed, is_refuted)


def _is_same_kind(violation: Violation | None, other: Violation) -> bool:
    return violation is not None and violation_kind(violation) == violation_kind(other)


def _rerun_with_weaker_faults(
    found: Violated, assumed: Assumptions, promise: Collection[str]
) -> Violation | None:
    """Repeat the run `found` with its faults weakened to fit `assumed`, and return any violation.

    `promise` names the properties that must hold even under extreme faults.
    """
    bare = _with_assumptions(found.scenario.with_(timeline=()), assumed)
    confinement = Confinement(bare, RandomStream(found.seed, "needs").randbelow)
    actions = found.scenario.timeline
    # If messages may be delayed without limit, one that arrives after the run is as good as lost.
    allows_any_delay = assumed.reordering and assumed.delay is None
    if allows_any_delay and not assumed.loss:
        actions = tuple(_delay_instead_of_loss(action, bare.ticks) for action in actions)
    while_leaving = disturbs_leaving_peer(actions)
    trial = bare.with_actions(confinement.confine(actions), _while_leaving=while_leaving)
    return find_violation(trial, found.seed, promise)


def _delay_instead_of_loss(action: Action, ticks: int) -> Action:
    """Replace a cut or a dropped message by a delay of `ticks`. Other actions are unchanged."""
    if isinstance(action, Cut):
        return Delay(action.tick, (ticks, ticks), action.links, action.until)
    if isinstance(action, DropMessage):
        kind = action.message
        number = action.number
        return DelayMessage(action.tick, kind, (ticks, ticks), number, action.links)
    return action


def _run_similar_schedules(
    found: Violated,
    assumed: Assumptions,
    plan: RandomSchedules,
    promise: Collection[str],
    count: int,
) -> Iterator[Violation | None]:
    """Run `count` random scenarios that fit `assumed`, and yield the violation of each, or None.

    They resemble the scenario of `plan` that led to the run `found`. `promise` names the properties
    that must hold even under extreme faults.
    """
    given = plan.scenario
    start = _with_assumptions(bare_scenario(given, given.peers, given.ticks), assumed)
    if not has_only_demo_lines(given):
        start = start.with_actions(
            action for action in given.timeline if not isinstance(action, Fault)
        )
    schedules = RandomSchedules(start, plan.seed, operations=plan.operations)
    # We start at the same number to get the same tactic. For liveness, `step` selects the schedules
    # that end with a fault-free period if the original one does.
    step = profile_of(start).liveness_interval() if found.broken.property in LIVENESS else 1
    for number in range(found.number, found.number + count * step, step):
        _, violated = attempt(schedules, number, promise, Reached())
        yield violated.broken if violated else None


def _with_assumptions(scenario: Scenario, assumed: Assumptions) -> Scenario:
    """Return `scenario` as if its node had declared the assumptions `assumed`.

    As with a real declaration, all peers start at once unless `STARTS_PER_TICK` is set.
    """
    peers = assumed.nearest_size(scenario.peers)
    keys = {entry.key for entry in parse_entries(scenario.text, ErrorCollector(scenario.name))}
    starts = scenario.starts_per_tick
    if "STARTS_PER_TICK" not in keys:
        starts = max(starts, peers)
    return scenario.with_(peers=peers, starts_per_tick=starts, allow=None).supposing(assumed)

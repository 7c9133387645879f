"""Generates schedules: scenarios with faults and contending clients.

A schedule depends only on its plan and its number, so every process on every machine generates the
same.  Faults are random variants of an *example*, a line as in the manual, so every registered
fault takes part.  The classes of `aimed` choose their peers and ticks instead, and those of
`swarm` react to the run.

No schedule builds on an earlier one, since that found less.  Of ten bugs in Multi-Paxos, Zab and
Kafka, with ten seconds each, independent schedules found six.  When every other one went on from an
earlier one, they found four by favouring rare branches, three by rare pairs of branches across
peers, and four by runs in which a disk had lost entries.
"""

from collections.abc import Iterator, Sequence
from functools import cached_property, lru_cache
from itertools import permutations
from math import inf
from typing import NamedTuple, Protocol

import msgspec

from ringscope.actions.action import Action
from ringscope.actions.operations import ClientOperation, Create, Delete, Read, Update
from ringscope.faults.fault import Fault
from ringscope.faults.messages import MessageFault
from ringscope.faults.network import HealOnly
from ringscope.faults.peers import Churn, Crash, Fail, Forget, Kill, Leave, Restart
from ringscope.faults.registry import VERBS, all_faults, parse_action, validate
from ringscope.faults.steps import StepCrash
from ringscope.faults.validation import TimelineValidator
from ringscope.history.properties.property import recovery_limits
from ringscope.hunting.aimed import AIMED, LATER_CLASSES, aimed_actions
from ringscope.hunting.arguments import Names, _as_whole, _read_from_zero, check_whole, read_names
from ringscope.hunting.confinement import Confinement, ruled_out_by
from ringscope.hunting.node_schedules import (
    REBOOT,
    SWARM,
    fit_faults,
    fit_operations,
    reboots,
    unfit_classes,
)
from ringscope.hunting.profiles import profile_of
from ringscope.hunting.step_crashes import draws_step_crashes, with_step_crashes
from ringscope.hunting.survey import has_only_demo_lines
from ringscope.hunting.swarm import Swarm
from ringscope.hunting.values import Dice, GenerationContext, RandBelow, random_value, settle_tick
from ringscope.nodes.assumptions import Assumptions
from ringscope.randomness import RandomStream
from ringscope.scenario import Scenario, ScenarioError, parse_scenario
from ringscope.scenario.conf_syntax import ErrorCollector, parse_entries
from ringscope.scenario.course_driver import course_timeline
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.play import EventDispatcher

#: Classes of faults that are tried one at a time; every verb is a class of its own, too.
CLASSES: dict[str, Sequence[str]] = {
    "none": (),
    "pause": ("PAUSE 3", "SLOW 3 EVERY 4"),
    "disorder": ("REORDER 0.3", "DUPLICATE 0.3"),
    "delay": ("DELAY 1-4", "DELAY 1-4 FROM 3 TO OTHERS"),
    "loss": ("DROP 0.3", "DROP 0.3 FROM 3 TO OTHERS"),
    "crash": ("FAIL 3", "RESTART 3"),
    "disk": ("RESTART 3 KEEP",),
    "replicas": ("FAIL REPLICAS 2 key",),
    "members": ("JOIN 11", "LEAVE 3", "JOIN 3"),
    "flap": ("FLAP 3 DOWN 12 UP 8",),
    "cut": ("CUT FROM 3 TO OTHERS", "CLOG FROM 3 TO OTHERS"),
    "churn": ("CHURN EVERY 25",),
    "partition": tuple(verb for verb in VERBS if verb.startswith("PARTITION")),
}
#: The class of all faults there are, several at a time.
MIXED = "mixed"
#: Classes of faults that are tried by default; for a user's node they stand for those that fit it.
DEFAULT_CLASSES = (*CLASSES, MIXED, *(name for name in AIMED if name not in LATER_CLASSES))
_NAMED_CLASSES = (*DEFAULT_CLASSES, *LATER_CLASSES, REBOOT, SWARM)
_OF_CRASHES = ("crash", "disk", REBOOT)

#: Where a search starts by default.
QUIET_CONF = "MAX_NNB: 10\nTICKS: 200\n"
#: The group in which examples are written.
_EXAMPLE_PEERS = 10
#: The share of the schedules in which no more peers lose their state than a node has to survive.
_LIMITED_PERCENT = 80


class Schedule(NamedTuple):
    """Something to try: a scenario, the seed to run it with, and the class of its faults."""

    scenario: Scenario
    seed: int
    faults: str


class SchedulePlan(Protocol):
    """Schedules by number from 0; `count`: how many there are, None: unlimited."""

    @property
    def count(self) -> int | None:
        """How many schedules there are."""

    def schedule(self, number: int) -> Schedule:
        """Return one of them."""


# --- examples -------------------------------------------------------------------------------------


def _read_classes(faults: Names) -> Sequence[str]:
    """Return these classes of faults, none: the default; raises `ScenarioError` for any other."""
    classes = read_names("faults", faults) or DEFAULT_CLASSES
    for name in classes:
        if name not in _NAMED_CLASSES:
            examples(name)
    return classes


def examples(faults: str) -> Sequence[Fault]:
    """Return the examples of a class of faults; raises `ScenarioError` if it is unknown."""
    if faults == MIXED:
        special = MessageFault | StepCrash | Forget | HealOnly | Kill
        general = (fault for fault in all_faults() if not issubclass(fault, special))
        lines = [line for fault in general for line in fault.usage()]
    elif faults in CLASSES:
        lines = [*CLASSES[faults]]
    elif issubclass(VERBS.get(faults.upper(), ClientOperation), Fault):
        lines = [*VERBS[faults.upper()].usage()]
    else:
        raise ScenarioError(
            f"there is no class of faults {faults!r}; choose among {', '.join(_NAMED_CLASSES)}, "
            "or name a verb such as FLAP"
        )
    return [example(line) for line in lines]


@lru_cache(maxsize=256)
def example(line: str) -> Fault:
    """Return the fault of `line`, which has no tick; a verb alone stands for its first example."""
    verb = VERBS.get(line.upper())
    action = parse_action(verb.usage()[0] if verb else line, 0)
    if not isinstance(action, Fault):
        raise ScenarioError(f"{action.verb()} is no fault; write for example FAIL 3")
    return action


def prerequisite_fault(fault: Fault) -> type[Fault] | None:
    """Return the fault that must precede `fault`, such as a crash before a restart, or None."""
    try:
        validate(TimelineValidator(_EXAMPLE_PEERS, lambda peer: 0, False), fault, 1)
    except ScenarioError:
        ending = fault.verb()
        ended = (one for one in all_faults() if one.ended_by.partition(" {")[0] == ending)
        return next(ended, Fail)  # a peer that is to be forgotten
    return None


def randomized_fault(fault: Fault, randbelow: RandBelow, at: GenerationContext) -> Fault:
    """Return a fault with the same parameters as `fault`, random values, and an end in time."""
    values = {
        field.name: random_value(field.kind, randbelow, at)
        for field in fault.parameters()
        if vars(fault)[field.name] != field.default or field.name == "until"
    }
    return fault.replace(tick=at.tick, **values)


# --- random schedules -----------------------------------------------------------------------------

#: Operations of clients, weighted by repetition.
_OPERATIONS: Sequence[type[ClientOperation]] = (
    *(Create,) * 4, *(Read,) * 7, *(Update,) * 6, *(Delete,) * 2,
)  # fmt: skip


class RandomSchedules(msgspec.Struct, frozen=True):
    """Random faults of one class after the other, with `operations` of contending clients.

    They are added to `scenario`.  Faults and writes end early enough for everything to recover
    before the run ends; reads continue.  The aimed classes also vary the group, see `_vary_group`.
    Raises `ScenarioError` for an unknown class or an impossible number.
    """

    scenario: Scenario
    seed: int = 1
    faults: Sequence[str] = DEFAULT_CLASSES
    operations: int = 50
    count: int | None = None

    def __post_init__(self) -> None:
        msgspec.structs.force_setattr(self, "faults", _read_classes(self.faults))
        if self.operations != inf:  # infinity stays, and is refused
            msgspec.structs.force_setattr(self, "operations", _as_whole(self.operations))
        operations = _read_from_zero("operations", self.operations)
        msgspec.structs.force_setattr(self, "operations", operations)

    def schedule(self, number: int) -> Schedule:
        """Return schedule `number`, which is also the seed of its run."""
        drawn = self.draw(number)
        if isinstance(drawn, Schedule):
            return drawn
        drawn.play(
            Cluster(drawn.scenario, seed=number, trace=False, is_lean=True), EventDispatcher(())
        )
        return Schedule(drawn.played, number, SWARM)

    def draw(self, number: int) -> Schedule | Swarm:
        """Return schedule `number`, or the swarm that makes it when it is played."""
        randbelow = RandomStream(self.seed, f"schedule {number}").randbelow
        profile = profile_of(self.scenario)
        if not (own := profile.own_classes()):
            return self._draw(number, randbelow)
        classes = own if self.faults == DEFAULT_CLASSES else self.faults
        if (faults := classes[number % len(classes)]) in own:
            drawn = profile.own_schedule(faults, self.operations, randbelow)
            return Schedule(drawn, number, faults)
        plan = msgspec.structs.replace(self, scenario=profile.starting_point(), faults=[faults])
        return plan._draw(number, randbelow)

    def _draw(self, number: int, randbelow: RandBelow) -> Schedule | Swarm:
        unfit = unfit_classes(self.scenario)
        fitting = [name for name in _NAMED_CLASSES if name not in unfit]
        is_default = self.faults == DEFAULT_CLASSES
        allowed = [name for name in fitting if not _ruled_out_by(name, self.scenario.assumptions)]
        classes = _rotation(self.scenario, allowed) if is_default else self.faults
        faults = classes[number % len(classes)]
        step_draws = RandomStream(self.seed, f"ambush {number}").randbelow
        is_limited = self._limits_lost_state(number)
        if faults == SWARM:
            later = number + profile_of(self.scenario).head_start
            return Swarm(
                self.scenario, self.operations, randbelow, later, step_draws,
                limits_lost_state=is_limited,
            )  # fmt: skip
        scenario = (
            _vary_group(self.scenario, faults, randbelow) if faults in AIMED else self.scenario
        )
        if is_limited and has_only_demo_lines(scenario):
            scenario = _without_crashes(scenario)  # They would use up the limit.
        first = min(settle_tick(scenario), scenario.ticks // 2)
        calm = max(
            scenario.ticks - recovery_limits(scenario).write - 5, (first + scenario.ticks) // 2
        )
        keys = _keys(scenario, number, randbelow)
        at = GenerationContext(first, calm, scenario.peers, keys, scenario.message_kinds or ())
        # By default only the swarm crashes peers within a step.
        if (
            not is_default
            and faults in _OF_CRASHES
            and draws_step_crashes(scenario, dice := Dice(step_draws))
        ):
            clients = _clients(self.operations, randbelow, at, scenario, ())
            by_tick = sorted(clients, key=lambda action: action.tick)
            busy = scenario.with_actions([*fit_operations(by_tick, scenario, randbelow(1 << 30))])
            return Schedule(with_step_crashes(busy, number, dice, calm), number, faults)
        if faults in AIMED:
            actions = aimed_actions(faults, self.operations, scenario, randbelow, at)
        else:
            is_reboot = faults == REBOOT
            actions = [
                *(
                    reboots(scenario, randbelow, at)
                    if is_reboot
                    else _disturbances(faults, randbelow, at)
                )
            ]
            actions += [*_clients(self.operations, randbelow, at, scenario, actions)]
        actions.sort(key=lambda action: action.tick)
        fitted = fit_faults(actions, scenario) if faults in fitting else actions
        fitted = Confinement(scenario, randbelow, limits_lost_state=is_limited).confine(fitted)
        actions = [*fit_operations(fitted, scenario, randbelow(1 << 30))]
        return Schedule(scenario.with_actions(actions), number, faults)

    def _limits_lost_state(self, number: int) -> bool:
        """Return whether this schedule keeps its crashes so few that consistency is checked.

        Some do not, because all other properties have to hold after any number of crashes.
        """
        if not profile_of(self.scenario).may_limit_lost_state():
            return False
        return RandomStream(self.seed, f"lost state {number}").randbelow(100) < _LIMITED_PERCENT


@lru_cache(maxsize=256)
def _ruled_out_by(faults: str, assumed: Assumptions) -> str:
    """Return an assumption that rules out a class, if each of its faults is; else nothing."""
    if not assumed.declared or faults in (*AIMED, REBOOT, SWARM):
        return ""
    names = [ruled_out_by(one, assumed) for one in examples(faults)]
    return names[0] if names and all(names) else ""


@lru_cache(maxsize=16)
def _without_crashes(scenario: Scenario) -> Scenario:
    of_crashes = Fail | Crash | Churn | StepCrash | Restart
    others = tuple(action for action in scenario.timeline if not isinstance(action, of_crashes))
    return scenario if others == scenario.timeline else scenario.with_(timeline=others)


def _rotation(scenario: Scenario, classes: Sequence[str]) -> Sequence[str]:
    """Return the order in which classes take turns by default.

    In users' nodes `SWARM` finds most, except for what needs peers to join and leave.
    """
    if SWARM not in classes:
        return classes
    others = [name for name in classes if name != SWARM]
    if scenario.capabilities.has_member_lists:
        return [*others, *[SWARM] * len(others)]
    return [name for other in others for name in (*[SWARM] * 19, other)]


def _vary_group(scenario: Scenario, faults: str, randbelow: RandBelow) -> Scenario:
    """Return `scenario` with fewer peers and, unless it sets them or quorums, 1 to 5 replicas.

    A scenario with actions stays as it is: they were written for its group.
    """
    has_actions = scenario.timeline or scenario.has_course_schedule
    if has_actions or not profile_of(scenario).runs_in_any_group:
        return scenario
    named = {entry.key for entry in parse_entries(scenario.text, ErrorCollector(scenario.name))}
    if named.isdisjoint(("REPLICAS", "READ_QUORUM", "WRITE_QUORUM")):
        scenario = scenario.with_(replicas=(1, 1, 2, 3, 3, 3, 3, 3, 4, 5)[randbelow(10)])
    if faults == "haste" and "OPERATION_TIMEOUT" not in named:
        scenario = scenario.with_(operation_timeout=(4, 4, 5, 6)[randbelow(4)])
    peers = scenario.replicas + (-1, 0, 1, 1, 1, 2, 2, 3, 4, 7)[randbelow(10)]
    return scenario.with_(peers=min(max(peers, 2), scenario.peers))


def _keys(scenario: Scenario, seed: int, randbelow: RandBelow) -> Sequence[str]:
    """Return the few keys that clients care for, some of them those of the scenario."""
    known = [*course_timeline(scenario, seed), *scenario.timeline]
    scenario_keys = [*dict.fromkeys(one.key for one in known if isinstance(one, ClientOperation))]
    return [
        scenario_keys[randbelow(len(scenario_keys))]
        if scenario_keys and randbelow(2)
        else f"k{randbelow(1000)}"
        for _ in range(1 + randbelow(4))
    ]


def _disturbances(faults: str, randbelow: RandBelow, at: GenerationContext) -> Iterator[Action]:
    """Yield up to three faults, one after the other, or of all kinds up to five at a time."""
    known, now, peers = examples(faults), at.tick, at.peers
    for _ in range(1 + randbelow(5 if faults == MIXED else 3) if known else 0):
        now += randbelow(20)
        if now >= at.ticks - 1:
            return
        here = at._replace(tick=now, peers=peers)
        like = known[randbelow(len(known))]
        done = [randomized_fault(like, randbelow, here)]
        if begins := prerequisite_fault(like):
            opened = randomized_fault(example(begins.usage()[0]), randbelow, here)
            opened = opened.replace(until=None) if "until" in vars(opened) else opened
            later = now + 1 + randbelow(min(at.ticks - now - 1, 60 if randbelow(2) else 8))
            done = [opened, done[0].replace(tick=later, peer=vars(opened)["peer"])]
        yield from done
        peers = max(peers, *done[0].peers, 0)
        if faults != MIXED:
            now = max(done[-1].tick, getattr(done[-1], "until", None) or 0)


def _clients(
    count: int,
    randbelow: RandBelow,
    at: GenerationContext,
    scenario: Scenario,
    disturbances: Sequence[Action],
) -> Iterator[Action]:
    """Yield operations in bursts on one key, each client with a coordinator of its own.

    Most bursts come when something changes, and some clients use peers that a fault affects.  A
    client whose coordinator is down gets no answer and uses no other one.
    """
    befallen = [peer for fault in disturbances for peer in fault.peers if peer <= at.peers]
    changes = [tick for fault in disturbances for tick in _changes(fault, scenario)]
    homes = [
        befallen[randbelow(len(befallen))] if befallen and randbelow(2) else 1 + randbelow(at.peers)
        for _ in range(2 + randbelow(4))
    ]
    done, last = 0, scenario.ticks - 10
    for key in at.keys:
        if done < count:
            done += 1
            yield Create(at.tick, key, f"v{done}", homes[0])
    while done < count:
        tick, key = at.tick + randbelow(last - at.tick), at.keys[randbelow(len(at.keys))]
        if changes and randbelow(3):
            tick = min(max(changes[randbelow(len(changes))] + randbelow(10) - 4, at.tick), last)
        apart = randbelow(4)
        for place in range(min(1 + randbelow(6), count - done)):
            done += 1
            kind = _OPERATIONS[randbelow(len(_OPERATIONS))] if tick < at.ticks else Read
            value = f"v{done}" if kind.stores else None
            later = place * apart if apart else randbelow(4)
            yield kind(
                min(tick + later, scenario.ticks - 1), key, value, homes[randbelow(len(homes))]
            )


def _changes(fault: Action, scenario: Scenario) -> Iterator[int]:
    """Yield the ticks in which a fault changes something: it begins, is over, or is noticed."""
    yield fault.tick
    noticed = fault.tick + scenario.t_cleanup + 5  # a crashed peer has been removed by then
    yield getattr(fault, "until", None) or noticed


# --- every one ------------------------------------------------------------------------------------


class ExhaustiveSchedules(msgspec.Struct, frozen=True, dict=True):
    """One fault on each peer of a scenario at each tick from `first` to `last`.

    fault: an example, such as `FAIL`, `RESTART 3 KEEP` or `CUT BETWEEN 3 AND OTHERS`.
    lasting: ticks until a lasting fault ends, or between a fault and its prerequisite.
    """

    scenario: Scenario
    fault: str
    first: int = 0
    last: int | None = None
    lasting: int = 15

    def __post_init__(self) -> None:
        fault = example(self.fault)
        msgspec.structs.force_setattr(
            self, "first", _read_from_zero("first", _as_whole(self.first))
        )
        for name in ("last", "lasting"):
            msgspec.structs.force_setattr(self, name, _as_whole(getattr(self, name)))
        if self.first > (end := self.scenario.ticks - 1):
            raise ScenarioError(f"{self.scenario.name} ends at tick {end}; choose earlier ticks")
        if self.last is not None:
            check_whole("last", self.last, self.first)
        if prerequisite_fault(fault):
            check_whole("lasting", self.lasting, 0)
        elif "until" in vars(fault):  # a fault that ends at once would let all schedules pass
            check_whole("lasting", self.lasting, 1)

    @cached_property
    def _befalling(self) -> Sequence[Fault]:
        """The fault as it affects each peer, or each pair of them."""
        one = example(self.fault)
        named = [*dict.fromkeys(one.peers)]
        # These faults name only the peer that they stop or start.
        stops_peer = isinstance(one, Fail | Restart | Leave)
        reliable = self.scenario.assumptions.reliable if stops_peer else ()
        candidates = [peer for peer in range(1, self.scenario.peers + 1) if peer not in reliable]
        others = permutations(candidates, len(named))
        renamed = (one.rename_peers(dict(zip(named, peers, strict=True))) for peers in others)
        return [*dict.fromkeys(renamed)]

    @property
    def _last(self) -> int:
        last = self.scenario.ticks - 1
        return last if self.last is None else min(self.last, last)

    @property
    def count(self) -> int:
        """How many schedules there are."""
        return len(self._befalling) * (self._last - self.first + 1)

    def schedule(self, number: int) -> Schedule:
        """Return schedule `number`: by tick, then by peer."""
        later, which = divmod(number, len(self._befalling))
        tick, fault = self.first + later, self._befalling[which]
        over = tick + self.lasting
        actions: list[Action] = [fault.at(tick)]
        if begins := prerequisite_fault(fault):
            opened = example(begins.usage()[0])
            actions = [opened.replace(tick=tick, peer=vars(fault)["peer"]), fault.at(over)]
        elif "until" in vars(fault) and over < self.scenario.ticks:
            actions = [fault.replace(tick=tick, until=over)]
        within = [action for action in actions if action.tick < self.scenario.ticks]
        return Schedule(
            self.scenario.with_actions(within), self.scenario.seed, fault.verb().lower()
        )


def allowing(scenario: Scenario, allow: Names | None) -> Scenario:
    """Return `scenario` with just these assumptions of its node dropped; None: as it is.

    Raises `ScenarioError` for one that the node does not declare.
    """
    if allow is None:
        return scenario
    names = [word for name in read_names("allow", allow) for word in name.split()]
    offered = scenario.capabilities
    declared = offered.assumptions.declared
    if unknown := [name for name in names if name not in (*declared, "all")]:
        choice = f"choose among {', '.join(declared)}" if declared else "it gets all faults anyway"
        raise ScenarioError(f"{offered.name} has no assumption {unknown[0]!r} to drop; {choice}")
    return scenario.with_(allow=",".join(names) or None)


def check_assumptions(plan: SchedulePlan) -> None:
    """Raise `ScenarioError` if the assumptions of its peers rule out all that `plan` would try."""
    if not isinstance(plan, RandomSchedules | ExhaustiveSchedules):
        return
    scenario, assumed = plan.scenario, plan.scenario.assumptions

    def refuse(name: str, but: str) -> ScenarioError:
        text = f"{scenario.capabilities.name} assumes that {assumed.describe(name)}, but {but}"
        return ScenarioError(f"{text}; drop that assumption with --allow {name} or ALLOW: {name}")

    if assumed.nearest_size(scenario.peers) != scenario.peers:
        raise refuse("peers", f"MAX_NNB is {scenario.peers}")
    if max(assumed.reliable, default=0) > scenario.peers:
        raise refuse("reliable", f"MAX_NNB is {scenario.peers}")
    _check_step_crashes(plan)
    if isinstance(plan, ExhaustiveSchedules):
        if name := ruled_out_by(example(plan.fault), assumed):
            raise refuse(name, f"the search is to try {plan.fault}")
    elif plan.faults != DEFAULT_CLASSES:
        for faults in plan.faults:
            if name := _ruled_out_by(faults, assumed):
                raise refuse(name, f"the search is to try the class {faults}")


def _check_step_crashes(plan: RandomSchedules | ExhaustiveSchedules) -> None:
    """Refuse to try crashes within a step that can never strike: all schedules would pass."""
    peers = plan.scenario.validator()
    if isinstance(plan, ExhaustiveSchedules):
        faults, kinds = [example(plan.fault)], peers.message_kinds
    else:  # their kinds are drawn
        named = (name for name in plan.faults if name not in _NAMED_CLASSES)
        faults, kinds = [one for name in named for one in examples(name)], None
    for fault in faults:
        if isinstance(fault, StepCrash) and (problem := fault.problem(peers.has_steps, kinds)):
            raise ScenarioError(problem)


def quiet_scenario() -> Scenario:
    """Return a scenario without any action, where a search starts by default."""
    return parse_scenario(QUIET_CONF, "hunt")

"""Generate *schedules*: test scenarios with random faults and competing clients.

Each schedule uses one *fault class*, such as "loss". Most classes take an example line, such as
`DROP 0.3`, and randomise its values. The classes in `aimed` choose their peers and ticks
deliberately instead, and `swarm` reacts to the run.

A schedule depends only on the generator's settings and its own number, so it is the same on every
machine. None builds on an earlier one, because that found fewer bugs. We measured this on ten bugs
in Multi-Paxos, Zab and Kafka, with ten seconds for each. Independent schedules found six. When
every second schedule continued a promising earlier one, the result depended on what was favoured:
rare branches found four, rare pairs of branches across peers three, and lost disk entries four.
"""

from collections.abc import Iterator, Sequence
from functools import cached_property, lru_cache
from itertools import permutations
from math import inf
from typing import NamedTuple, Protocol

import msgspec

from ringscope.actions.action import Action
from ringscope.actions.operations import ClientOperation, Create, Delete, Read, Update
from ringscope.analysis.search.aimed import AIMED, FULL_SIZE_CLASSES, LATER_CLASSES, aimed_actions
from ringscope.analysis.search.arguments import (
    Names,
    as_whole,
    check_whole,
    read_names,
    read_non_negative,
)
from ringscope.analysis.search.assignment import ASSIGNMENT, is_course_store, store_schedule
from ringscope.analysis.search.confinement import Confinement, ruled_out_by
from ringscope.analysis.search.node_schedules import (
    REBOOT,
    SWARM,
    fit_faults,
    fit_operations,
    reboots,
    unfit_classes,
)
from ringscope.analysis.search.profiles import profile_of
from ringscope.analysis.search.step_crashes import draws_step_crashes, with_step_crashes
from ringscope.analysis.search.survey import has_only_demo_lines
from ringscope.analysis.search.swarm import Swarm
from ringscope.analysis.search.values import (
    Dice,
    GenerationContext,
    RandBelow,
    random_value,
    settle_tick,
)
from ringscope.checking.properties.property import recovery_limits
from ringscope.peers.python.assumptions import Assumptions
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.faults.fault import Fault
from ringscope.simulation.faults.messages import MessageFault
from ringscope.simulation.faults.network import HealOnly
from ringscope.simulation.faults.peers import Churn, Crash, Fail, Forget, Kill, Leave, Restart
from ringscope.simulation.faults.registry import VERBS, all_faults, parse_action, validate
from ringscope.simulation.faults.steps import StepCrash
from ringscope.simulation.faults.validation import TimelineValidator
from ringscope.simulation.observed_run import EventDispatcher
from ringscope.simulation.scenario import Scenario, ScenarioError, parse_scenario
from ringscope.simulation.scenario.conf_syntax import ErrorCollector, parse_entries
from ringscope.simulation.scenario.course_driver import course_timeline
from ringscope.support.randomness import RandomStream

#: The example lines of each basic fault class. The verb of any fault can be used as a class too.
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
#: The fault class that mixes all general kinds of faults, several at a time.
MIXED = "mixed"
#: The default fault classes. Exactly this value means "all classes that suit the peers".
DEFAULT_CLASSES = (*CLASSES, MIXED, *(name for name in AIMED if name not in LATER_CLASSES))
_NAMED_CLASSES = (*DEFAULT_CLASSES, *LATER_CLASSES, REBOOT, SWARM)
_CRASH_CLASSES = ("crash", "disk", REBOOT)

#: The default scenario of a search.
QUIET_CONF = "MAX_NNB: 10\nTICKS: 200\n"
#: The group size that the example lines assume.
_EXAMPLE_PEERS = 10
#: The percentage of schedules that crash no more peers than `max_lost_peers` allows.
_LIMITED_PERCENT = 80


class Schedule(NamedTuple):
    """A generated scenario, the seed to run it with, and the name of its fault class."""

    scenario: Scenario
    seed: int
    faults: str


class SchedulePlan(Protocol):
    """A generator of test scenarios (*schedules*) for the failure search, numbered from 0."""

    @property
    def count(self) -> int | None:
        """The number of schedules, or None if it is unlimited."""

    def schedule(self, number: int) -> Schedule:
        """Return the test scenario with this `number`, together with the seed to run it with."""


# --- examples -------------------------------------------------------------------------------------


def _read_classes(faults: Names) -> Sequence[str]:
    """Parse the names of fault classes, and raise `ScenarioError` for an unknown name.

    If there are no names, return `DEFAULT_CLASSES`.
    """
    classes = read_names("faults", faults) or DEFAULT_CLASSES
    if ASSIGNMENT in classes:
        if len(classes) > 1:
            raise ScenarioError(
                f"the fault class {ASSIGNMENT} cannot be combined with others; give it alone"
            )
        return classes
    for name in classes:
        if name not in _NAMED_CLASSES:
            examples(name)
    return classes


def examples(faults: str) -> Sequence[Fault]:
    """Return template faults for a category name, such as `FAIL 3` and `RESTART 3` for "crash".

    `faults` may also be the verb of a fault, such as "flap". Other names raise `ScenarioError`.
    """
    if faults == MIXED:
        special = MessageFault | StepCrash | Forget | HealOnly | Kill
        general = (fault for fault in all_faults() if not issubclass(fault, special))
        lines = [line for fault in general for line in fault.usage()]
    elif faults in CLASSES:
        lines = list(CLASSES[faults])
    elif issubclass(VERBS.get(faults.upper(), ClientOperation), Fault):
        lines = list(VERBS[faults.upper()].usage())
    else:
        raise ScenarioError(
            f"there is no fault class {faults!r}; choose from {', '.join(_NAMED_CLASSES)}, or use "
            "the keyword of a fault, such as FLAP"
        )
    return [example(line) for line in lines]


@lru_cache(maxsize=256)
def example(line: str) -> Fault:
    """Parse a fault without a tick, such as `FAIL 3`.

    A bare verb such as `FAIL` gives the first usage example of that fault. Raises `ScenarioError`
    if the line is not a fault.
    """
    verb = VERBS.get(line.upper())
    action = parse_action(verb.usage()[0] if verb else line, 0)
    if not isinstance(action, Fault):
        raise ScenarioError(f"{action.verb()} is not a fault; write for example FAIL 3")
    return action


def prerequisite_fault(fault: Fault) -> type[Fault] | None:
    """Return the type of fault that must precede `fault`, such as `Fail` for a restart, or None."""
    try:
        validate(TimelineValidator(_EXAMPLE_PEERS, lambda peer: 0, False), fault, 1)
    except ScenarioError:
        ending = fault.verb()
        ended = (kind for kind in all_faults() if kind.ended_by.partition(" {")[0] == ending)
        return next(ended, Fail)  # FORGET ends no fault, but needs a crashed peer.
    return None


def randomized_fault(fault: Fault, randbelow: RandBelow, at: GenerationContext) -> Fault:
    """Return a copy of `fault` that starts at `at.tick` and has random parameter values.

    A parameter that is at its default stays unchanged. The end tick, if any, is always random.
    """
    values = {
        field.name: random_value(field.kind, randbelow, at)
        for field in fault.parameters()
        if vars(fault)[field.name] != field.default or field.name == "until"
    }
    return fault.replace(tick=at.tick, **values)


# --- random schedules -----------------------------------------------------------------------------

#: Kinds of client operations, repeated to weight the random choice.
_OPERATIONS: Sequence[type[ClientOperation]] = (
    *(Create,) * 4, *(Read,) * 7, *(Update,) * 6, *(Delete,) * 2,
)  # fmt: skip


class RandomSchedules(msgspec.Struct, frozen=True):
    """Generates test scenarios (*schedules*) by adding random faults and clients to `scenario`.

    Faults and writes normally stop some time before the run ends, so that the peers can recover.
    Reads continue. Some kinds of faults also vary the number of peers and replicas.

    Attributes:
        seed: The seed from which all schedules are generated.
        faults: The fault classes, such as "loss" or "crash", which are used in rotation.
        operations: The maximum number of client operations in a schedule.
        count: The number of schedules, or None for no limit.

    Raises:
        ScenarioError: If a fault class is unknown or `operations` is invalid.
    """

    scenario: Scenario
    seed: int = 1
    faults: Sequence[str] = DEFAULT_CLASSES
    operations: int = 50
    count: int | None = None

    def __post_init__(self) -> None:
        msgspec.structs.force_setattr(self, "faults", _read_classes(self.faults))
        if self.operations != inf:  # Infinity is not converted, so it is rejected below.
            msgspec.structs.force_setattr(self, "operations", as_whole(self.operations))
        operations = read_non_negative("operations", self.operations)
        msgspec.structs.force_setattr(self, "operations", operations)

    @property
    def is_within_assignment(self) -> bool:
        """Whether all schedules stay within the course's assignment."""
        return ASSIGNMENT in self.faults

    def schedule(self, number: int) -> Schedule:
        """Return the test scenario with this `number`. The seed of its run is `number` too.

        This can be slow, because some scenarios choose their faults by simulating the run.
        """
        drawn = self.draw(number)
        if isinstance(drawn, Schedule):
            return drawn
        drawn.run(
            Cluster(drawn.scenario, seed=number, trace=False, is_lean=True), EventDispatcher(())
        )
        return Schedule(drawn.as_scenario, number, SWARM)

    def draw(self, number: int) -> Schedule | Swarm:
        """Return the test scenario with this `number`, possibly with its faults still undecided.

        The result is a `Swarm` if the faults are chosen during the run, and else a `Schedule`.
        """
        randbelow = RandomStream(self.seed, f"schedule {number}").randbelow
        if self.is_within_assignment:
            within = store_schedule(self.scenario, number, self.operations, randbelow)
            return Schedule(within, number, ASSIGNMENT)
        profile = profile_of(self.scenario)
        profile_classes = profile.own_classes()
        if not profile_classes:
            return self._draw(number, randbelow)
        classes = profile_classes if self.faults == DEFAULT_CLASSES else self.faults
        faults = classes[number % len(classes)]
        if faults in profile_classes:
            drawn = profile.own_schedule(faults, self.operations, randbelow)
            return Schedule(drawn, number, faults)
        plan = msgspec.structs.replace(self, scenario=profile.starting_point(), faults=[faults])
        return plan._draw(number, randbelow)

    def _draw(self, number: int, randbelow: RandBelow) -> Schedule | Swarm:
        unfit = unfit_classes(self.scenario)
        fitting = [name for name in _NAMED_CLASSES if name not in unfit]
        faults = self._class_of(number, fitting)
        step_draws = RandomStream(self.seed, f"ambush {number}").randbelow
        is_limited = self._limits_lost_state(number)
        if faults == SWARM:
            later = number + profile_of(self.scenario).head_start
            return Swarm(
                self.scenario, self.operations, randbelow, later, step_draws,
                limits_lost_state=is_limited,
            )  # fmt: skip

        scenario = self.scenario
        if faults in AIMED:
            scenario = _vary_group(scenario, faults, randbelow)
        if is_limited and has_only_demo_lines(scenario):
            # The demo's crashes would use up the limit on lost state.
            scenario = _without_crashes(scenario)
        at = _draw_context(scenario, number, randbelow)

        # By default only the swarm crashes peers within a step.
        if self.faults != DEFAULT_CLASSES and faults in _CRASH_CLASSES:
            dice = Dice(step_draws)
            if draws_step_crashes(scenario, dice):
                busy = self._with_clients(scenario, randbelow, at)
                return Schedule(with_step_crashes(busy, number, dice, at.ticks), number, faults)

        actions = self._draw_actions(faults, scenario, randbelow, at)
        actions.sort(key=lambda action: action.tick)
        fitted = fit_faults(actions, scenario) if faults in fitting else actions
        confined = Confinement(scenario, randbelow, limits_lost_state=is_limited).confine(fitted)
        timeline = list(fit_operations(confined, scenario, randbelow(1 << 30)))
        return Schedule(scenario.with_actions(timeline), number, faults)

    def _class_of(self, number: int, fitting: Sequence[str]) -> str:
        """Return the fault class of schedule `number`. By default, it is one of `fitting`."""
        classes = self.faults
        if classes == DEFAULT_CLASSES:
            assumed = self.scenario.assumptions
            allowed = [name for name in fitting if not _ruled_out_by(name, assumed)]
            classes = _rotation(self.scenario, allowed)
        return classes[number % len(classes)]

    def _with_clients(
        self, scenario: Scenario, randbelow: RandBelow, at: GenerationContext
    ) -> Scenario:
        clients = _clients(self.operations, randbelow, at, scenario, ())
        by_tick = sorted(clients, key=lambda action: action.tick)
        return scenario.with_actions(list(fit_operations(by_tick, scenario, randbelow(1 << 30))))

    def _draw_actions(
        self, faults: str, scenario: Scenario, randbelow: RandBelow, at: GenerationContext
    ) -> list[Action]:
        """Return faults of the class `faults` and client operations, in no particular order."""
        if faults in AIMED:
            return aimed_actions(faults, self.operations, scenario, randbelow, at)
        if faults == REBOOT:
            drawn = list(reboots(scenario, randbelow, at))
        else:
            drawn = list(_random_faults(faults, randbelow, at))
        return [*drawn, *_clients(self.operations, randbelow, at, scenario, drawn)]

    def _limits_lost_state(self, number: int) -> bool:
        """Return whether test scenario `number` should crash only a few different peers.

        Peers without disks lose data in a crash, so many crashes make it impossible to check
        consistency. Some scenarios still get no limit, to test the other properties.
        """
        if not profile_of(self.scenario).may_limit_lost_state():
            return False
        return RandomStream(self.seed, f"lost state {number}").randbelow(100) < _LIMITED_PERCENT


@lru_cache(maxsize=256)
def _ruled_out_by(faults: str, assumed: Assumptions) -> str:
    """Return the name of an assumption that forbids the whole category `faults`, or "".

    For example, `crashes=0` forbids the category "crash", and the result is "crashes".
    """
    if not assumed.declared or faults in (*AIMED, REBOOT, SWARM):
        return ""
    names = [ruled_out_by(fault, assumed) for fault in examples(faults)]
    return names[0] if names and all(names) else ""


@lru_cache(maxsize=16)
def _without_crashes(scenario: Scenario) -> Scenario:
    of_crashes = Fail | Crash | Churn | StepCrash | Restart
    others = tuple(action for action in scenario.timeline if not isinstance(action, of_crashes))
    return scenario if others == scenario.timeline else scenario.with_(timeline=others)


def _rotation(scenario: Scenario, classes: Sequence[str]) -> Sequence[str]:
    """Return the names of the fault categories `classes` in the order in which to try them.

    "swarm" (faults timed by watching the run) is repeated many times. It finds most bugs in users'
    nodes, except those that need peers to join and leave.
    """
    if SWARM not in classes:
        return classes
    others = [name for name in classes if name != SWARM]
    if scenario.capabilities.has_member_lists:
        return [*others, *[SWARM] * len(others)]
    rotation = []
    for other in others:
        rotation += [SWARM] * 19
        rotation.append(other)
    return rotation


def _vary_group(scenario: Scenario, faults: str, randbelow: RandBelow) -> Scenario:
    """Return `scenario` with a random group size, no larger than before, and 1 to 5 replicas.

    The replicas are kept if the user has set their number or a quorum size. `faults="haste"` also
    shortens the default timeout. Nothing changes if the scenario has actions or needs its size.
    """
    has_actions = scenario.timeline or scenario.has_course_schedule
    if has_actions or not profile_of(scenario).runs_in_any_group:
        return scenario
    named = {entry.key for entry in parse_entries(scenario.text, ErrorCollector(scenario.name))}
    if named.isdisjoint(("REPLICAS", "READ_QUORUM", "WRITE_QUORUM")):
        scenario = scenario.with_(replicas=(1, 1, 2, 3, 3, 3, 3, 3, 4, 5)[randbelow(10)])
    if faults == "haste" and "OPERATION_TIMEOUT" not in named:
        scenario = scenario.with_(operation_timeout=(4, 4, 5, 6)[randbelow(4)])
    if faults in FULL_SIZE_CLASSES:
        return scenario
    peers = scenario.replicas + (-1, 0, 1, 1, 1, 2, 2, 3, 4, 7)[randbelow(10)]
    return scenario.with_(peers=min(max(peers, 2), scenario.peers))


def _draw_context(scenario: Scenario, seed: int, randbelow: RandBelow) -> GenerationContext:
    """Choose the keys of a schedule, and the ticks between which its faults happen."""
    first = min(settle_tick(scenario), scenario.ticks // 2)
    # The faults end early enough for the peers to recover, unless they would then be too short.
    in_time_to_recover = scenario.ticks - recovery_limits(scenario).write - 5
    halfway = (first + scenario.ticks) // 2
    faults_end = max(in_time_to_recover, halfway)
    keys = _keys(scenario, seed, randbelow)
    return GenerationContext(first, faults_end, scenario.peers, keys, scenario.message_kinds or ())


def _keys(scenario: Scenario, seed: int, randbelow: RandBelow) -> Sequence[str]:
    """Choose one to four keys for the clients. About half come from the scenario, if it has any."""
    known = [*course_timeline(scenario, seed), *scenario.timeline]
    scenario_keys = list(
        dict.fromkeys(action.key for action in known if isinstance(action, ClientOperation))
    )
    keys = []
    for _ in range(1 + randbelow(4)):
        if scenario_keys and randbelow(2):
            keys.append(scenario_keys[randbelow(len(scenario_keys))])
        else:
            keys.append(f"k{randbelow(1000)}")
    return keys


def _random_faults(faults: str, randbelow: RandBelow, at: GenerationContext) -> Iterator[Action]:
    """Yield up to three random faults of the class `faults`, one after the other.

    A fault such as a restart comes with the crash that it needs. The class "mixed" gets up to five
    faults, which may overlap.
    """
    known = examples(faults)
    now = at.tick
    peers = at.peers
    if not known:
        return
    most = 5 if faults == MIXED else 3
    for _ in range(1 + randbelow(most)):
        now += randbelow(20)
        if now >= at.ticks - 1:
            return
        context = at._replace(tick=now, peers=peers)
        template = known[randbelow(len(known))]
        drawn = [randomized_fault(template, randbelow, context)]
        if prerequisite := prerequisite_fault(template):
            opened = randomized_fault(example(prerequisite.usage()[0]), randbelow, context)
            if "until" in vars(opened):
                opened = opened.replace(until=None)
            longest_gap = 60 if randbelow(2) else 8
            later = now + 1 + randbelow(min(at.ticks - now - 1, longest_gap))
            drawn = [opened, drawn[0].replace(tick=later, peer=vars(opened)["peer"])]
        yield from drawn
        peers = max(peers, *drawn[0].peers, 0)
        if faults != MIXED:
            now = max(drawn[-1].tick, getattr(drawn[-1], "until", None) or 0)


def _clients(
    count: int,
    randbelow: RandBelow,
    at: GenerationContext,
    scenario: Scenario,
    disturbances: Sequence[Action],
) -> Iterator[Action]:
    """Yield `count` client operations: a create for each key, then bursts that each use one key.

    `disturbances` are the faults of the run. Most bursts come near the start or end of one of them,
    and some operations go through a peer that one of them affects.
    """
    changes = [tick for fault in disturbances for tick in _change_ticks(fault, scenario)]
    coordinators = _draw_coordinators(disturbances, at.peers, randbelow)
    done = 0
    last = scenario.ticks - 10
    for key in at.keys:
        if done < count:
            done += 1
            yield Create(at.tick, key, f"v{done}", coordinators[0])
    while done < count:
        tick = at.tick + randbelow(last - at.tick)
        key = at.keys[randbelow(len(at.keys))]
        if changes and randbelow(3):
            near_change = changes[randbelow(len(changes))] + randbelow(10) - 4
            tick = min(max(near_change, at.tick), last)
        apart = randbelow(4)
        for index in range(min(1 + randbelow(6), count - done)):
            done += 1
            kind = _OPERATIONS[randbelow(len(_OPERATIONS))] if tick < at.ticks else Read
            value = f"v{done}" if kind.stores else None
            later = index * apart if apart else randbelow(4)
            coordinator = coordinators[randbelow(len(coordinators))]
            yield kind(min(tick + later, scenario.ticks - 1), key, value, coordinator)


def _draw_coordinators(faults: Sequence[Action], peers: int, randbelow: RandBelow) -> list[int]:
    """Choose two to five coordinators. About half are peers that one of the `faults` affects."""
    affected = [peer for fault in faults for peer in fault.peers if peer <= peers]
    coordinators = []
    for _ in range(2 + randbelow(4)):
        if affected and randbelow(2):
            coordinators.append(affected[randbelow(len(affected))])
        else:
            coordinators.append(1 + randbelow(peers))
    return coordinators


def _change_ticks(fault: Action, scenario: Scenario) -> Iterator[int]:
    """Yield the tick at which `fault` begins, and the tick at which it ends or is detected."""
    yield fault.tick
    noticed = fault.tick + scenario.t_cleanup + 5  # A crashed peer has been removed by then.
    yield getattr(fault, "until", None) or noticed


# --- exhaustive schedules -------------------------------------------------------------------------


class ExhaustiveSchedules(msgspec.Struct, frozen=True, dict=True):
    """A plan that tries one fault on each peer of `scenario`, at every tick in a range.

    Attributes:
        fault: An example of the fault, such as `FAIL`, `RESTART 3 KEEP` or
            `CUT BETWEEN 3 AND OTHERS`. Peers that are declared `reliable` are not stopped.
        first: The first tick to try.
        last: The last tick to try, or None for the end of the scenario.
        lasting: The duration of a lasting fault, in ticks. For a fault with a prerequisite, such as
            a restart after a crash, it is the time between the two.
    """

    scenario: Scenario
    fault: str
    first: int = 0
    last: int | None = None
    lasting: int = 15

    def __post_init__(self) -> None:
        fault = example(self.fault)
        msgspec.structs.force_setattr(
            self, "first", read_non_negative("first", as_whole(self.first))
        )
        for name in ("last", "lasting"):
            msgspec.structs.force_setattr(self, name, as_whole(getattr(self, name)))
        end = self.scenario.ticks - 1
        if self.first > end:
            raise ScenarioError(f"{self.scenario.name} ends at tick {end}; choose earlier ticks")
        if self.last is not None:
            check_whole("last", self.last, self.first)
        if prerequisite_fault(fault):
            check_whole("lasting", self.lasting, 0)
        elif "until" in vars(fault):  # With a duration of 0, every schedule would pass.
            check_whole("lasting", self.lasting, 1)

    @cached_property
    def _variants(self) -> Sequence[Fault]:
        """The faults to try: for `self.fault = "FAIL 3"`, these are `FAIL 1`, `FAIL 2`, etc."""
        fault = example(self.fault)
        named = list(dict.fromkeys(fault.peers))
        # These faults name only the peer that they stop or start.
        stops_peer = isinstance(fault, Fail | Restart | Leave)
        reliable = self.scenario.assumptions.reliable if stops_peer else ()
        candidates = [peer for peer in range(1, self.scenario.peers + 1) if peer not in reliable]
        others = permutations(candidates, len(named))
        renamed = (fault.rename_peers(dict(zip(named, peers, strict=True))) for peers in others)
        return list(dict.fromkeys(renamed))

    @property
    def _last(self) -> int:
        last = self.scenario.ticks - 1
        return last if self.last is None else min(self.last, last)

    @property
    def count(self) -> int:
        """The number of schedules: one for each combination of tick and affected peers."""
        return len(self._variants) * (self._last - self.first + 1)

    def schedule(self, number: int) -> Schedule:
        """Return test scenario `number`. Each peer gets the fault before the next tick is tried."""
        later, which = divmod(number, len(self._variants))
        tick = self.first + later
        fault = self._variants[which]
        over = tick + self.lasting
        actions: list[Action] = [fault.at(tick)]
        if prerequisite := prerequisite_fault(fault):
            opened = example(prerequisite.usage()[0])
            actions = [opened.replace(tick=tick, peer=vars(fault)["peer"]), fault.at(over)]
        elif "until" in vars(fault) and over < self.scenario.ticks:
            actions = [fault.replace(tick=tick, until=over)]
        within = [action for action in actions if action.tick < self.scenario.ticks]
        return Schedule(
            self.scenario.with_actions(within), self.scenario.seed, fault.verb().lower()
        )


def allowing(scenario: Scenario, allow: Names | None) -> Scenario:
    """Return `scenario` with the node's assumptions in `allow` switched off.

    For example, `allow="loss"` permits lost messages although the node assumes none. `allow`
    replaces the scenario's `ALLOW` setting, and None keeps that setting. Raises `ScenarioError` for
    an assumption that the node does not declare.

    The scenario's expectations are removed, because they are not about the runs of a search.
    """
    scenario = scenario.without_expectations()
    if allow is None:
        return scenario
    names = [word for name in read_names("allow", allow) for word in name.split()]
    capabilities = scenario.capabilities
    declared = capabilities.assumptions.declared
    if unknown := [name for name in names if name not in (*declared, "all")]:
        if declared:
            choice = f"choose from {', '.join(declared)}"
        else:
            choice = "it declares no assumptions, so all faults are already allowed"
        raise ScenarioError(
            f"{capabilities.name} has no assumption {unknown[0]!r} to switch off; {choice}"
        )
    return scenario.with_(allow=",".join(names) or None)


def check_assumptions(plan: SchedulePlan) -> None:
    """Raise `ScenarioError` if `plan` asks for faults or a group size that the peers rule out.

    An example is message loss for a node that assumes none. A crash in the middle of a handler is
    rejected too if it cannot happen. The default faults adapt to the peers, so they are accepted.
    """
    if not isinstance(plan, RandomSchedules | ExhaustiveSchedules):
        return
    scenario = plan.scenario
    if isinstance(plan, RandomSchedules) and plan.is_within_assignment:
        if not is_course_store(scenario):
            raise ScenarioError(
                f"the fault class {ASSIGNMENT} needs your own store for MP2, in C++ or Python, "
                "with three replicas and without its own properties or assumptions; choose "
                "other faults"
            )
        return
    assumed = plan.scenario.assumptions

    def refuse(name: str, but: str) -> ScenarioError:
        text = f"{scenario.capabilities.name} assumes that {assumed.describe(name)}, but {but}"
        return ScenarioError(
            f"{text}; switch off that assumption with --allow {name} or ALLOW: {name}"
        )

    if assumed.nearest_size(scenario.peers) != scenario.peers:
        raise refuse("peers", f"MAX_NNB is {scenario.peers}")
    if max(assumed.reliable, default=0) > scenario.peers:
        raise refuse("reliable", f"MAX_NNB is {scenario.peers}")
    _check_step_crashes(plan)
    if isinstance(plan, ExhaustiveSchedules):
        if name := ruled_out_by(example(plan.fault), assumed):
            raise refuse(name, f"you asked the search to try {plan.fault}")
    elif plan.faults != DEFAULT_CLASSES:
        for faults in plan.faults:
            if name := _ruled_out_by(faults, assumed):
                raise refuse(name, f"you asked the search to try the fault class {faults}")


def _check_step_crashes(plan: RandomSchedules | ExhaustiveSchedules) -> None:
    """Raise `ScenarioError` if `plan` asks for an impossible crash in the middle of a handler.

    An example is a crash after a message that is never sent. Each run would misleadingly pass.
    """
    validator = plan.scenario.validator()
    if isinstance(plan, ExhaustiveSchedules):
        faults = [example(plan.fault)]
        kinds = validator.message_kinds
    else:  # The message kinds are drawn at random later, so they need no check.
        named = (name for name in plan.faults if name not in _NAMED_CLASSES)
        faults = [fault for name in named for fault in examples(name)]
        kinds = None
    for fault in faults:
        if isinstance(fault, StepCrash) and (problem := fault.problem(validator.has_steps, kinds)):
            raise ScenarioError(problem)


def quiet_scenario() -> Scenario:
    """Return the default scenario of a search: 10 peers, 200 ticks and no actions."""
    return parse_scenario(QUIET_CONF, "hunt")

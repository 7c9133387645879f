"""Generate test scenarios for a student's C++ or Python that stay within the course's assignment.

The only generated faults are crashes and lost messages. No peer joins late or leaves. As in the
course's tests, clients wait for the group to form, create each key once, and never use a key
concurrently.
"""

from collections.abc import Iterable, Iterator, Sequence
from functools import lru_cache
from itertools import pairwise

from ringscope.actions.action import Action
from ringscope.actions.operations import ClientOperation, Create, Delete, Read, Update
from ringscope.analysis.search.values import RandBelow, settle_tick
from ringscope.checking.properties.fault_free import recovery_ticks
from ringscope.checking.properties.property import recovery_limits
from ringscope.events import AnyEvent, CopyStored, MembersRemoved
from ringscope.peers.ring import Ring
from ringscope.simulation.faults.messages import DropMessage, DropMessages
from ringscope.simulation.faults.network import Cut, Drop
from ringscope.simulation.faults.peers import Fail
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario import Scenario
from ringscope.support.randomness import RandomStream

#: The minimum number of ticks between two operations on a key. An operation takes two ticks.
MIN_GAP_TICKS = 4
#: The probability of message loss in the course's tests.
_LOSS = 0.1
_KEYS = [f"k{number}" for number in range(200)]

#: The fault class whose schedules stay within the assignment, and count only if they show a bug.
ASSIGNMENT = "assignment"
_COURSE_TESTS = ("READ", "UPDATE", "DELETE", "CREATE")
#: The schedules of that class, which repeat with other random choices. The course's own tests come
#: last, because most of their failures cannot be shrunk.
_ROUND = (*("repair", "none", "crash", "loss") * 5, *_COURSE_TESTS)
ROUND_SCHEDULES = len(_ROUND)
#: Shrinking replaces random loss by the loss of single messages, or by short cuts.
_COVERED_ACTIONS = (ClientOperation, Fail, Drop, Cut, DropMessage, DropMessages)
COURSE_PEERS = 10
#: In a smaller group, no peer is left to replace a crashed replica.
_LEAST_PEERS = 4


def is_course_store(scenario: Scenario) -> bool:
    """Return whether the peers run a solution of the store assignment, with its three replicas.

    A Python node that states its own guarantees, assumptions or workload is not one.
    """
    offered = scenario.capabilities
    if scenario.code is None or scenario.replicas != Scenario.replicas:
        return False
    if offered.kind == "C++":
        return offered.has_clients
    has_own_rules = offered.listed_properties or offered.assumptions.declared or offered.workload
    has_operations = all(offered.handles(test.lower()) for test in _COURSE_TESTS)
    is_on_ring = offered.uses_ring and offered.has_member_lists
    return offered.has_course_points and has_operations and is_on_ring and not has_own_rules


def covers(scenario: Scenario) -> bool:
    """Return whether a store gets only such a group, faults and clients as the course requires.

    Each crash has to leave time for repair before the next one.
    """
    if not all(isinstance(action, _COVERED_ACTIONS) for action in scenario.timeline):
        return False
    crashes = [action.tick for action in scenario.timeline if isinstance(action, Fail)]
    if any(later - earlier < recovery_ticks(scenario) for earlier, later in pairwise(crashes)):
        return False
    return scenario.peers >= _LEAST_PEERS and not is_contended(scenario)


def store_schedule(
    scenario: Scenario, number: int, operations: int, randbelow: RandBelow
) -> Scenario:
    """Return schedule `number` of the class `ASSIGNMENT`. The actions of `scenario` are ignored."""
    no_test = {"crud_test": None, "single_failure": None, "drop_messages": None}
    bare = scenario.with_(name=None, timeline=(), peers=COURSE_PEERS, ticks=None, **no_test)
    kind = _ROUND[number % len(_ROUND)]
    if kind in _COURSE_TESTS:
        return bare.with_(crud_test=kind)
    return course_schedule(bare, kind, operations, randbelow)


def course_schedule(
    scenario: Scenario, faults: str, operations: int, randbelow: RandBelow
) -> Scenario:
    """Return `scenario` with random faults like those in the course's tests.

    A key-value store also gets client operations. The length of the run is adjusted, so that the
    peers have time to recover.

    Args:
        faults: A fault class of the assignment: "none", "crash", "repair" or "loss".
        operations: The maximum number of client operations to add.
    """
    start = settle_tick(scenario)
    crash = Fail(start + MIN_GAP_TICKS + randbelow(12), 1 + randbelow(scenario.peers))
    is_lossy = faults == "loss"
    if not scenario.capabilities.has_clients:
        actions, end = _detector_actions(scenario, crash, randbelow, is_lossy=is_lossy)
    elif faults == "none":
        keys = _choose_keys(scenario, (), operations // 4, randbelow)
        during = range(start + MIN_GAP_TICKS, start + 4 * MIN_GAP_TICKS)
        actions = list(_clients(keys, start, during, scenario, randbelow))
        end = start + 10 * MIN_GAP_TICKS
    elif faults == "repair":
        actions, end = _two_crashes(scenario, crash.tick, operations, randbelow)
    else:
        actions, end = _repair_actions(scenario, crash, operations, randbelow, is_lossy=is_lossy)
    end += 2 * MIN_GAP_TICKS + scenario.operation_timeout
    has_user_actions = scenario.timeline or scenario.has_course_schedule
    longer = scenario.with_(ticks=max(end, scenario.ticks) if has_user_actions else end)
    actions.sort(key=lambda action: action.tick)
    return longer.with_actions(one_at_a_time(actions, scenario))


def _detector_actions(
    scenario: Scenario, crash: Fail, randbelow: RandBelow, *, is_lossy: bool
) -> tuple[list[Action], int]:
    """Return crashes from the tick of `crash` on, and the tick by which they must be detected."""
    victims = [crash.peer]
    for _ in range(randbelow(scenario.peers // 2 or 1)):
        victims.append(1 + randbelow(scenario.peers))
    actions: list[Action] = []
    for peer in victims:
        # About half of the victims crash at the same moment.
        delay = randbelow(2) * randbelow(30)
        actions.append(Fail(crash.tick + delay, peer))
    faults_end = crash.tick + 50
    if is_lossy:
        actions.append(Drop(settle_tick(scenario) // 2, _LOSS, until=faults_end))
    return actions, faults_end + recovery_limits(scenario).members


def _repair_actions(
    scenario: Scenario, crash: Fail, operations: int, randbelow: RandBelow, *, is_lossy: bool
) -> tuple[list[Action], int]:
    """Return `crash` with operations on the keys of its peer, and the tick to run until."""
    start = settle_tick(scenario)
    repair = _repair_ticks(scenario.with_(timeline=[], crud_test=None, single_failure=None))
    during = range(crash.tick + repair.start, crash.tick + repair.stop)
    keys = _choose_keys(scenario, [crash.peer], operations // 4, randbelow)
    actions: list[Action] = [crash]
    end = during.stop + 3 * MIN_GAP_TICKS
    if is_lossy:
        during = range(start + MIN_GAP_TICKS, during.stop)
        actions.append(Drop(during.start, _LOSS, until=during.stop))
    elif randbelow(4) == 0:
        # Sometimes we delay the writes, so that stabilisation alone has to restore all copies.
        end = crash.tick + recovery_limits(scenario).copies + MIN_GAP_TICKS
        during = range(end, end + MIN_GAP_TICKS)
    actions += _clients(keys, start, during, scenario, randbelow)
    return actions, end


def _two_crashes(
    scenario: Scenario, tick: int, operations: int, randbelow: RandBelow
) -> tuple[list[Action], int]:
    """Return crashes of two holders of some keys, reads of these, and the tick to run until.

    The crashes leave time for repair. A key that was not repaired then has no quorum of copies.
    """
    [example] = _choose_keys(scenario, (), 1, randbelow)
    victims = list(_ring_of(scenario).replicas(example))
    del victims[randbelow(len(victims))]
    second_tick = tick + recovery_ticks(scenario) + scenario.t_cleanup
    actions: list[Action] = [Fail(tick, victims[0]), Fail(second_tick, victims[-1])]
    repaired = second_tick + recovery_ticks(scenario)
    for key in _choose_keys(scenario, victims, operations // 2, randbelow):
        actions.append(Create(settle_tick(scenario), key, f"{key}-old", None))
        actions.append(Read(repaired, key, None, None))
    return actions, repaired


def one_at_a_time(actions: Iterable[Action], scenario: Scenario) -> Iterator[Action]:
    """Yield `actions`, adjusted so that the clients behave like those in the course's tests.

    An operation is dropped if another one on the same key is fewer than `MIN_GAP_TICKS` ticks away.
    A second create of a key becomes an update. The operations already in `scenario` count too.
    """
    existing = [
        operation for operation in scenario.timeline if isinstance(operation, ClientOperation)
    ]
    created = {operation.key for operation in existing if isinstance(operation, Create)}
    used = {(operation.key, operation.tick) for operation in existing}
    for action in actions:
        if isinstance(action, ClientOperation):
            key = action.key
            tick = action.tick
            nearby = range(tick - MIN_GAP_TICKS + 1, tick + MIN_GAP_TICKS)
            if any((key, near) in used for near in nearby):
                continue
            used.add((key, tick))
            if isinstance(action, Create) and key in created:
                action = Update(tick, key, action.value, action.via)
            elif isinstance(action, Create):
                created.add(key)
        yield action


def is_contended(scenario: Scenario) -> bool:
    """Return whether two operations on one key are fewer than `MIN_GAP_TICKS` ticks apart."""
    used = sorted(
        (action.key, action.tick)
        for action in scenario.timeline
        if isinstance(action, ClientOperation)
    )
    return any(
        key == next_key and next_tick - tick < MIN_GAP_TICKS
        for (key, tick), (next_key, next_tick) in pairwise(used)
    )


def _choose_keys(
    scenario: Scenario, holders: Sequence[int], count: int, randbelow: RandBelow
) -> Sequence[str]:
    """Return up to `count` random keys, if possible keys that every peer in `holders` stores."""
    assert scenario.code is not None
    scenario.code.prepare(_KEYS)
    ring = _ring_of(scenario)
    keys = [key for key in _KEYS if set(holders) <= set(ring.replicas(key))] or _KEYS
    return list(dict.fromkeys(keys[randbelow(len(keys))] for _ in range(count)))


def _ring_of(scenario: Scenario) -> Ring:
    return Ring(range(1, scenario.peers + 1), *scenario.placement)


def _clients(
    keys: Sequence[str], start: int, during: range, scenario: Scenario, randbelow: RandBelow
) -> Iterator[ClientOperation]:
    """Yield four operations for each key: a create, a write in the ticks `during`, and two reads.

    About half of all operations use the same coordinator, so that it handles several at a time.
    """
    home = 1 + randbelow(scenario.peers)

    def via() -> int:
        return home if randbelow(2) else 1 + randbelow(scenario.peers)

    for key in keys:
        tick = during[randbelow(len(during))]
        yield Create(start, key, f"{key}-old", via())
        if randbelow(3):
            yield Update(tick, key, f"{key}-new", via())
        else:
            yield Delete(tick, key, None, via())
        for late in (MIN_GAP_TICKS, 2 * MIN_GAP_TICKS):
            yield Read(during.stop + late, key, None, via())


@lru_cache(maxsize=4)
def _repair_ticks(quiet: Scenario) -> range:
    """Return the ticks after a crash in which the student's code repairs the lost copies.

    The range is relative to the crash, and is measured in a trial run of the scenario `quiet`. It
    includes the removal of the crashed peer. Writes are aimed at these ticks to provoke races.
    """
    start = settle_tick(quiet)
    ticks = list[int]()
    crash = start + MIN_GAP_TICKS
    victim = min(4, quiet.peers)

    class Watcher:
        def on_event(self, event: AnyEvent) -> None:
            is_removal = isinstance(event, MembersRemoved) and victim in event.members
            if is_removal or isinstance(event, CopyStored):
                ticks.append(event.tick - crash)

    keys = _choose_keys(quiet, [victim], 8, RandomStream(0, "probe").randbelow)
    actions = [*(Create(start, key, "v", None) for key in keys), Fail(crash, victim)]
    probe = quiet.with_(ticks=crash + 2 * quiet.t_cleanup).with_actions(actions)
    RunInputs.of(probe).run([Watcher()])
    after = [tick for tick in ticks if tick > 0] or [1]
    return range(max(1, min(after) - 2), max(after) + 2)

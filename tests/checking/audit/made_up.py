"""Runs whose events are written by hand, so that a test can put each event on the exact tick.

Nothing is simulated. A crash has no consequences, unless the test writes them down, too:

    run = MadeUpRun("AT 40 FAIL 2", added("AT 45 FAIL 3"), timeout(50))

The group has five peers, and the run has 200 ticks. `T_FAIL` is 10, `T_CLEANUP` is 20, and
`OPERATION_TIMEOUT` is 10. Operations go through peer 1, and have the replicas 2, 3 and 4.
"""

from functools import cache
from operator import attrgetter

from tests.checking.audit.stores import Mirror
from tests.peers.cpp.conftest import SOLUTION

import ringscope as rs
from ringscope.checking.audit.assessment import ToleranceChecker
from ringscope.checking.audit.exemptions.evidence import Evidence
from ringscope.checking.audit.finding import DAMAGED_KEYS, Finding, limit_of
from ringscope.checking.audit.harm import Period
from ringscope.checking.audit.key_audit import Audit
from ringscope.checking.audit.report import KeyCounts
from ringscope.checking.properties import PropertyChange, new_monitor
from ringscope.events import (
    ActionApplied,
    CopyStored,
    FaultBegan,
    FaultEnded,
    FaultStruck,
    MembersJoined,
    MembersRemoved,
    OperationEnded,
    OperationStarted,
    PeerFailed,
    PeerLeaving,
    PeerLeft,
    PeerStarted,
    RunStarted,
    TickEnded,
)
from ringscope.notebook.run import load_quietly
from ringscope.peers.ring import Placement
from ringscope.simulation.faults.fault import LastingFault
from ringscope.simulation.faults.registry import parse_line
from ringscope.simulation.observed_run import EventDispatcher
from ringscope.simulation.scenario import Scenario

PEERS = (1, 2, 3, 4, 5)
TICKS = 200
#: With `VIRTUAL_NODES: 2`, the ring puts "tea" on these peers, and "jam" on 1, 4 and 5.
REPLICAS = (2, 3, 4)


class OnRing(rs.Node):
    """A store that uses the ring. In one of the course's tests, it is held to the assignment."""

    def create(self, client, key, value):
        self.send(self.replicas(key), "set", key=key, value=value)

    def read(self, client, key):
        self.reply(client, self.store[key])

    def on_set(self, sender, key, value):
        self.store[key] = value


class WithOwnLists(OnRing):
    def tick(self):
        self.members = set(self.peers)


class PromisesConsistency(OnRing):
    properties = ("consistency",)


OffRing = Mirror
#: A student's C++, which is never compiled here.
CPP = SOLUTION
#: The arguments of `MadeUpRun` for a store that is held to the course's assignment.
ASSIGNMENT = {"node": OnRing, "is_course_test": True}


class _WithOurRing(Scenario):
    """Has the ring of the other nodes, because only compiled C++ can compute its own."""

    placement = Placement(3, 2)


@cache
def scenario_of(node=None, settings=""):
    ring = "" if node is CPP else "VIRTUAL_NODES: 2\n"
    text = f"MAX_NNB: 5\nTICKS: {TICKS}\n{ring}{settings}"
    scenario = load_quietly(text, "", {"node": node}).scenario  # This skips the determinism check.
    if node is CPP:
        scenario = scenario._with_attributes()
        object.__setattr__(scenario, "__class__", _WithOurRing)
    return scenario


def effects_of(line, *, is_added=False):
    """Return the events with which the simulator reports the fault `line`."""
    action = parse_line(line)
    tick = action.tick
    applied = ActionApplied(tick, action, is_added)
    if isinstance(action, LastingFault):
        events = [FaultBegan(tick, action, PEERS), applied]
        if action.may_miss and "NUMBER 999" not in line:
            events.append(FaultStruck(tick, action))
        if getattr(action, "until", None):
            events.append(FaultEnded(action.until, action))
        return events
    match line.split()[2]:
        case "FAIL":
            return [PeerFailed(tick, action.peer, False), applied]
        case "RESTART" | "JOIN":
            return [PeerStarted(tick, action.peer, False, "KEEP" in line), applied]
        case "LEAVE":
            return [PeerLeaving(tick, action.peer), applied, PeerLeft(tick + 2, action.peer)]
    return [applied]


def added(line):
    return effects_of(line, is_added=True)


def operation(
    tick, kind, value=None, outcome="success", *, took=2, key="tea", via=1, replicas=REPLICAS
):
    """Return the start and the end of an operation. Its transaction number is its `tick`."""
    written = None if kind == "read" else value
    return [
        OperationStarted(tick, tick, kind, key, written, via, replicas, 2),
        OperationEnded(tick + took, tick, kind, key, value, via, outcome, 0, 0),
    ]


def timeout(tick, kind="read", value=None, **details):
    return operation(tick, kind, value, "timeout", took=10, **details)


def stored(tick, value, peers=REPLICAS, *, key="tea", cause="write"):
    """Return the copies that `peers` store for the operation that began in the previous tick."""
    return [CopyStored(tick, peer, key, value, (tick, tick - 1, 0), cause) for peer in peers]


def written(tick, value="green", peers=REPLICAS, *, key="tea", kind="create"):
    """Return a write that reaches `peers` in the next tick, and is confirmed in the one after."""
    return [*operation(tick, kind, value, key=key), *stored(tick + 1, value, peers, key=key)]


def removed(tick, member, by=None):
    observers = by or [peer for peer in PEERS if peer != member]
    return [MembersRemoved(tick, observers, [member] * len(observers))]


def listed(tick, member, by=None):
    observers = by or [peer for peer in PEERS if peer != member]
    return [MembersJoined(tick, observers, [member] * len(observers))]


def status(tick, name, status="violated", **details):
    """Return the change of a property in `tick`."""
    return [PropertyChange(tick + 1, name, status, "Text.", **details)]


def intact(keys=1, **details):
    return Audit(0, KeyCounts(intact=keys), **details)


def lost(*keys, limit="lost-replicas", **details):
    """Return an audit in which `keys` are lost. Without a `limit`, that is a bug."""
    damage = Finding(DAMAGED_KEYS, "broken", "", guarantee="durability", key=keys[0], **details)
    if limit:
        damage = damage._replace(result="beyond_limits", limit=limit_of(limit))
    return Audit(0, KeyCounts(lost=len(keys)), dict.fromkeys(keys, "lost"), damage)


def finish(steps):
    """Return the result of an experiment."""
    try:
        while True:
            next(steps)
    except StopIteration as end:
        return end.value


def events_of(*parts):
    """Return the start of the group, followed by `parts`, which are lists or lines of faults."""
    events = [RunStarted(0, "made up", "", 1, len(PEERS), TICKS, "")]
    events += [PeerStarted(0, peer, peer == 1) for peer in PEERS]
    for peer in PEERS:
        events += listed(0, peer)
    for part in parts:
        events += effects_of(part) if isinstance(part, str) else part
    return sorted(events, key=attrgetter("tick"))


def evidence_of(*parts, node=None, settings=""):
    return Evidence(scenario_of(node, settings), events_of(*parts))


class MadeUpRun:
    """The run with the events `parts`, and its judge.

    Args:
        holding: The properties that hold until a `status` among `parts` says otherwise. If this is
            None, the real properties are computed from the events.
        audits: The result of an audit, by the first tick from which it applies.
        control: The parts of the run without the user's faults.
    """

    def __init__(
        self,
        *parts,
        node=None,
        settings="",
        is_course_test=False,
        holding=("completeness", "accuracy", "consistency", "progress"),
        audits=None,
        control=(),
        control_audits=None,
    ):
        scenario = scenario_of(node, settings)
        self.checker = ToleranceChecker(scenario, is_course_test=is_course_test)
        self.checked = self.checker._run
        self.record = self.checked.record
        self._audits = {0: intact(), **(audits or {})}
        self.checked.audit = self._audit
        self.checked.measure_limit = lambda timeout: None
        same = {"node": node, "settings": settings, "is_course_test": is_course_test}
        new_control = cache(lambda: MadeUpRun(*control, **same, audits=control_audits).checked)
        self.checked.control = lambda faults, tick: new_control()

        story = events_of(*parts, [TickEnded(tick, 0, 0, 0) for tick in range(TICKS)])
        self.events = [event for event in story if not isinstance(event, PropertyChange)]
        observers = list(self.checker.observers)
        if holding is None:
            monitor, needed = new_monitor(scenario)
            self.checked.changes = monitor.changes
            observers += needed
        else:
            self.checked.changes = [PropertyChange(1, name, "holds", "") for name in holding]
            self.checked.changes += [part for part in story if isinstance(part, PropertyChange)]
        EventDispatcher(observers).dispatch(self.events)

    def _audit(self, tick):
        latest = max(first for first in self._audits if first <= tick)
        return self._audits[latest]._replace(tick=tick)

    def report(self, tick=TICKS):
        return self.checker.report(self.checked.properties_at(tick), tick)

    def period(self, since=None, tick=TICKS):
        return Period(self.checked, since, tick, self._audit(tick))

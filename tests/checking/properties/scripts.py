"""Check a property against made-up events, so that a test controls every tick and needs no run.

A script has steps with semicolons between them. A step begins with its tick:

    20 crash 1,2            also `leaving`, `left`, `start`, `restart` (with the disk), and `boot`
                            (start without joining)
    20 list 1,2 3           peers 1 and 2 add peer 3 to their lists; `unlist` removes it
    20 begin DELAY 3        the fault takes effect; with `arm`, it only begins
    20 end                  all faults end
    20 do FORGET 3          the action is applied; with `reject`, it is refused
    20 store 1,2 k a 7      the peers store the value of operation 7 (default 0; "-" is a tombstone)
    20 drop 1,2 k           the peers drop their copies
    20 act                  a node changes a variable
    20 false 0              liveness condition 0 becomes false; also `true`
    20 late 2               operation 2 succeeds after its timeout
    20-22 update k a        an operation and its value, which for a read is the result

Operations are numbered from 1, and one with the ticks `20-` never ends. The words `via 2`, `on 1,2`
(the peers that store the value) and an outcome such as `timeout` may follow. An operation of a
workload has no key, and its result follows `=`.
"""

from collections import defaultdict
from functools import cache
from itertools import count, product

from ringscope import events
from ringscope.checking.history.copies import CopyTracker
from ringscope.checking.history.membership_matrix import MembershipMatrix
from ringscope.checking.properties import PropertyMonitor
from ringscope.checking.properties.property import DISTURBANCES, PropertyContext
from ringscope.peers.python.assumptions import Recovery
from ringscope.simulation.faults.registry import parse_line
from ringscope.simulation.observed_run import EventDispatcher
from ringscope.simulation.scenario import Scenario
from ringscope.simulation.scenario.capabilities import STORE_CAPABILITIES

#: The time that a made-up node has for recovery.
RECOVERY_TICKS = 20
#: A recovery in which the node also has to stay recovered, and one with a hard deadline too.
STRICT = Recovery(ticks=RECOVERY_TICKS, is_measured=True, is_strict=True)
HARD = Recovery(ticks=RECOVERY_TICKS, is_strict=True)


class MadeUpScenario(Scenario):
    capabilities = STORE_CAPABILITIES


@cache
def _parse(text):
    return Scenario(text)


def store(peers=3, ticks=200, settings="", membership="GOSSIP", **capabilities):
    """Return a scenario of the built-in store, with other `capabilities` if any are given."""
    scenario = object.__new__(MadeUpScenario)
    vars(scenario).update(
        vars(_parse(f"MAX_NNB: {peers}\nTICKS: {ticks}\n{settings}\n")),
        membership=membership,
        capabilities=STORE_CAPABILITIES._replace(**capabilities),
    )
    return scenario


def node(**options):
    """Return a scenario of a user's node that uses neither the ring nor its disk."""
    defaults = {
        "kind": "Python",
        "may_crash": True,
        "needs_fault_free_period": True,
        "has_versions": False,
        "uses_ring": False,
        "uses_disk": False,
        "recovery": Recovery(ticks=RECOVERY_TICKS),
    }
    return store(**defaults | options)


def _numbers(word):
    return [int(number) for number in word.split(",")]


def _take_option(words, name, default):
    if name not in words:
        return default
    index = words.index(name)
    words.pop(index)
    return words.pop(index)


def _operation(scenario, number, ticks, kind, words):
    first, last = ticks.split("-")
    started = int(first)
    via = int(_take_option(words, "via", 1))
    holders = _take_option(words, "on", None)
    result = _take_option(words, "=", None)
    outcome = words.pop() if {"failure", "timeout", "lost"} & set(words) else "success"
    details = {}
    if workload := scenario.capabilities.workload:
        key = "object"
        value = None
        reads = workload.operations[kind].reads
        details = {"operands": tuple(words), "request": " ".join([kind, *words]), "reads": reads}
    else:
        key = words[0]
        result = words[1] if words[1:] else None
        value = None if kind == "read" else result
    yield events.OperationStarted(started, number, kind, key, value, via, (1, 2, 3), 2, **details)
    for peer in _numbers(holders) if holders else ():
        yield events.CopyStored(started + 1, peer, key, value, (number, number, 0), "write")
    if last:
        yield events.OperationEnded(int(last), number, kind, key, result, via, outcome, 2, 2)


def _step(scenario, tick, verb, words, active):
    match verb, words:
        case "start" | "restart" | "boot", [peers]:
            for peer in _numbers(peers):
                yield events.PeerStarted(tick, peer, False, keeps_store=verb == "restart")
                if verb != "boot":
                    yield events.MembersJoined(tick, [peer], [peer])
        case "crash", [peers]:
            yield from (events.PeerFailed(tick, peer, False) for peer in _numbers(peers))
        case "leaving" | "left", [peer]:
            yield (events.PeerLeft if verb == "left" else events.PeerLeaving)(tick, int(peer))
        case "list" | "unlist", [observers, members]:
            columns = zip(*product(_numbers(observers), _numbers(members)), strict=True)
            yield (events.MembersJoined if verb == "list" else events.MembersRemoved)(
                tick, *columns
            )
        case "begin" | "arm", _:
            fault = parse_line(f"AT {tick} {' '.join(words)}")
            active.append(fault)
            yield events.FaultBegan(tick, fault, range(1, scenario.peers + 1))
            if verb == "begin" and fault.may_miss:
                yield events.FaultStruck(tick, fault)
        case "end", []:
            while active:
                yield events.FaultEnded(tick, active.pop())
        case "do", _:
            yield events.ActionApplied(tick, parse_line(f"AT {tick} {' '.join(words)}"), False)
        case "reject", _:
            yield events.ActionRejected(tick, parse_line(f"AT {tick} {' '.join(words)}"), "No.")
        case "store", [peers, key, value, *rest]:
            number = int(rest[0]) if rest else 0
            stored = None if value == "-" else value
            for peer in _numbers(peers):
                yield events.CopyStored(tick, peer, key, stored, (number, number, 0), "repair")
        case "drop", [peers, key]:
            yield from (events.CopyDropped(tick, peer, key) for peer in _numbers(peers))
        case "act", []:
            yield events.NodeChanged(tick, 1, {"variable": tick})
        case "true" | "false", [number]:
            yield events.EventuallyChanged(tick, int(number), verb == "true")
        case "late", [number]:
            yield events.OperationAnsweredLate(tick, int(number), "success", "null")
        case _:
            raise ValueError(f"unknown step: {verb} {words}")


def events_of(script, scenario, extra=(), is_formed=True):
    """Return the events of all ticks. With `is_formed`, the group is complete in tick 0."""
    if is_formed:
        everyone = ",".join(str(peer) for peer in range(1, scenario.peers + 1))
        script = f"0 start {everyone}; 0 list {everyone} {everyone}; {script}"
    made = []
    active = []
    numbers = count(1)
    for step in filter(str.strip, script.split(";")):
        ticks, verb, *words = step.split()
        if "-" in ticks:
            made += _operation(scenario, next(numbers), ticks, verb, words)
        else:
            made += _step(scenario, int(ticks), verb, words, active)
    by_tick = defaultdict(list)
    for event in *made, *extra:
        by_tick[event.tick].append(event)
    ends = (events.TickEnded(tick, 0, 0, 0) for tick in range(scenario.ticks))
    return [event for end in ends for event in (*by_tick[end.tick], end)]


class Checked:
    """The verdicts on one property.

    Attributes:
        statuses: The new status by the tick in which it changed. "unchecked" is told from "open".
    """

    def __init__(self, name, scenario, run, **options):
        membership = MembershipMatrix()
        copies = CopyTracker(membership, scenario.placement)
        self.marks = []
        self.monitor = PropertyMonitor(
            membership, copies, self.marks, scenario, only=name, **options
        )
        EventDispatcher([membership, copies, self.monitor]).dispatch(run)
        self.changes = [change for change in self.monitor.changes if change.name == name]
        self.due_record = self.monitor.due_records().get(name)
        self.statuses = {}
        self.status = None
        for change in self.changes:
            status = "unchecked" if change.kind == "unchecked" else change.standing
            if status != self.status:
                self.status = self.statuses[change.tick - 1] = status

    @property
    def last(self):
        return self.changes[-1]

    @property
    def violated_at(self):
        return next((tick for tick, status in self.statuses.items() if status == "violated"), None)

    @property
    def subject(self):
        """The kind, key, peers and operation of the last verdict."""
        return self.last.kind, self.last.key, self.last.peers, self.last.transaction

    def at(self, tick):
        """Return the verdict after `tick`."""
        return [change for change in self.changes if change.tick <= tick + 1][-1]


def check(name, script, scenario=None, extra=(), is_formed=True, **options):
    """Check the property `name`, and assert that postponing its checks has the same result."""
    scenario = scenario or store()
    run = events_of(script, scenario, extra, is_formed)
    checked = Checked(name, scenario, run, **options)
    postponed = Checked(name, scenario, run, postpones=True, **options)
    assert (postponed.violated_at, postponed.status) == (checked.violated_at, checked.status)
    return checked


def new_context(scenario):
    membership = MembershipMatrix()
    return PropertyContext(scenario, membership, CopyTracker(membership, scenario.placement))


def update_context(context, event):
    context.membership.on_event(event)
    if isinstance(event, DISTURBANCES):
        context.on_disturbance(event)
    else:
        context.presence.on_event(event)


def context_after(script, scenario=None):
    """Return the record of faults and peers after the steps of `script`."""
    context = new_context(scenario or store())
    for event in events_of(script, context.scenario):
        update_context(context, event)
    return context

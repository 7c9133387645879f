"""Made-up events, for testing a tracker without a run."""

from copy import copy

from ringscope.events import (
    ActionApplied,
    CopyStored,
    FaultBegan,
    FaultEnded,
    MembersJoined,
    MessagesSent,
    NodeFailed,
    OperationEnded,
    OperationStarted,
    PeerFailed,
    PeerStarted,
    RunStarted,
    TickEnded,
)
from ringscope.simulation.faults.registry import parse_line
from ringscope.simulation.observed_run import EventDispatcher
from ringscope.simulation.scenario import Scenario, parse_scenario


def scenario_of(text="", peers=3, **capabilities):
    """Return a scenario of 100 ticks, whose peers differ from the store in `capabilities`."""
    # Parsed scenarios are cached, so we must change a copy.
    scenario = copy(parse_scenario(f"MAX_NNB: {peers}\nTICKS: 100\n{text}", "test"))
    changed = scenario.capabilities._replace(**capabilities)
    subclass = type("MadeUpScenario", (Scenario,), {"capabilities": changed})
    object.__setattr__(scenario, "__class__", subclass)
    return scenario


def feed(observers, events):
    """Pass `events` to `observers` as a run does, and return the last observer."""
    dispatcher = EventDispatcher(observers)
    for event in events:
        for handle in dispatcher[type(event)]:
            handle(event)
    return observers[-1]


def with_ticks(events, ticks=60):
    """Sort `events` by tick, and end each of the first `ticks` ticks."""
    ends = [TickEnded(tick, 0, 0, 0) for tick in range(ticks)]
    return sorted([*events, *ends], key=lambda event: event.tick)


def group(peers=3, *, has_lists=True):
    """Return the events of tick 0, in which all peers start and list each other."""
    everyone = range(1, peers + 1)
    events = [RunStarted(0, "test", "", 1, peers, 100, "")]
    events += [PeerStarted(0, peer, peer == 1) for peer in everyone]
    for peer in everyone:
        members = list(everyone) if has_lists else [peer]
        events.append(MembersJoined(0, [peer] * len(members), members))
    return events


def crash(tick, peer):
    return PeerFailed(tick, peer, False)


def start(tick, peer, *, keeps_store=False):
    return PeerStarted(tick, peer, False, keeps_store)


def exception(tick, peer, **fields):
    return NodeFailed(tick, peer, "node.py", 7, "tick", "", "KeyError", **fields)


def applied(line, *, injected=False):
    action = parse_line(f"AT {line}")
    return ActionApplied(action.tick, action, injected)


def began(line, peers=3):
    fault = parse_line(f"AT {line}")
    return FaultBegan(fault.tick, fault, range(1, peers + 1))


def healed(tick, line):
    return FaultEnded(tick, parse_line(f"AT {line}"))


def stored(tick, peer, value, version=1, key="k", cause="write"):
    """Return the event of a copy that the transaction `version` has written."""
    return CopyStored(tick, peer, key, value, (version, version, 1), cause)


def request(tick, transaction, kind, value=None, key="k", replicas=(1, 2, 3), **fields):
    return OperationStarted(tick, transaction, kind, key, value, 1, replicas, 2, **fields)


def answer(tick, transaction, kind, outcome="success", value=None, key="k", accepted=2, **fields):
    return OperationEnded(tick, transaction, kind, key, value, 1, outcome, accepted, 2, **fields)


def write(tick, transaction, value, peers=(1, 2, 3), key="k", outcome="success"):
    """Return a write that `peers` store in the next tick. It ends one tick later.

    A `value` of None makes it a delete.
    """
    kind = "delete" if value is None else "update"
    return [
        request(tick, transaction, kind, value, key),
        *(stored(tick + 1, peer, value, transaction, key) for peer in peers),
        answer(tick + 2, transaction, kind, outcome, key=key),
    ]


def sent(tick, *links, layer="store", **columns):
    """Return one message for each (source, target). By default, all arrive in the next tick."""
    sources, targets = zip(*links, strict=True)
    count = len(links)
    defaults = {"kinds": ["ping"] * count, "fates": [0] * count, "arrivals": [tick + 1] * count}
    return MessagesSent(tick, layer, sources=sources, targets=targets, **(defaults | columns))

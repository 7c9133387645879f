"""Measure whether a node computes its values, as a counter does, or only stores them.

A read of a value that nobody wrote is a bug in a store, but normal for a counter. A node that
promises neither consistency nor durability may be either. So we try it in the audit's copy of the
run: one client writes A, then B, then A again, and reads the key after each write.

- A store returns a written value after the second write. If it damages every value, its answer
  still depends on the last write alone.
- A node that combines its writes returns another value after the third write than after the first.
"""

from typing import Literal

from ringscope.actions.action import Action
from ringscope.actions.operations import Create, Read, Update
from ringscope.checking.audit.experiments import Steps
from ringscope.checking.audit.record import RunRecord
from ringscope.checking.properties import properties_of
from ringscope.events import OperationEnded, OperationStarted
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.scenario import Scenario

#: "unknown" means that the node has given the same answer each time, or has not answered.
ValueHandling = Literal["stores", "computes", "unknown"]
_KEY = "ringscope_audit"


def may_compute_values(scenario: Scenario) -> bool:
    """Return whether nothing says that a read returns a written value."""
    promised = {prop.name for prop in properties_of(scenario)}
    return not scenario.workload and promised.isdisjoint({"consistency", "durability"})


def measure_value_handling(copy: Cluster, record: RunRecord) -> Steps[ValueHandling]:
    """Write and read a new key in `copy`, a discarded copy of the run of `record`."""
    peers = copy.unpaused_members()
    first, second = _choose_values(record)
    handles = copy.scenario.capabilities.handles
    answers = []
    for index, value in enumerate([first, second, first]):
        is_update = handles("update") and (index > 0 or not handles("create"))
        write = Update if is_update else Create
        if not (peers and handles(write.kind)):
            return "unknown"
        yield from _ask(copy, write(0, _KEY, value, peers[0]))
        read = yield from _ask(copy, Read(0, _KEY, None, peers[0]))
        if read is None or read.outcome != "success":
            return "unknown"
        answers.append(read.value)
    if answers[1] in (first, second):
        return "stores"
    if answers[0] != answers[2]:
        return "computes"
    return "unknown" if answers[0] == answers[1] else "stores"


def _choose_values(record: RunRecord) -> tuple[str, str]:
    """Return two different values. We prefer the run's own, since a node may need numbers."""
    starts = (event for event in record.operations if type(event) is OperationStarted)
    # Adding zero would not change a counter.
    written = [op.value for op in starts if op.writes and op.value and op.value != "0"]
    first, *others = dict.fromkeys(written or ["1"])
    return first, others[0] if others else f"{first}1"


def _ask(copy: Cluster, operation: Action) -> Steps[OperationEnded | None]:
    """Send `operation`, and return its end, or None if the copy has run out of ticks."""
    copy.inject(operation)
    last_tick = min(copy.tick + copy.scenario.operation_timeout + 2, copy.ticks)
    while copy.tick < last_tick and not copy.finished:
        for event in copy.step():
            if type(event) is OperationEnded and event.key == _KEY:
                return event
        yield 1.0
    return None

"""Find reads that returned a value which no client has sent for that key.

Faults can lose a value or bring an old one back, but they cannot make one up. So such a read is a
bug under any faults. We can only tell this for operations that store their arguments unchanged.
"""

from collections import defaultdict
from collections.abc import Iterable, Iterator

import msgspec

from ringscope.checking.audit.violation import Violation
from ringscope.events import AnyEvent, OperationEnded, OperationStarted
from ringscope.simulation.scenario import Scenario
from ringscope.workloads.shipped import OPAQUE_KINDS, Broadcast, GSet, Store

_COPYING_KINDS = {**OPAQUE_KINDS, GSet: ("add", "read"), Broadcast: ("broadcast", "read")}


def list_invented_reads(scenario: Scenario, events: Iterable[AnyEvent]) -> Iterator[Violation]:
    """Yield a violation of consistency for each read of a value that nobody wrote to its key."""
    return InventedReadFinder(scenario).search(events)


class InventedReadFinder:
    """Finds the reads of values that nobody wrote, in a run whose events arrive in parts."""

    def __init__(self, scenario: Scenario) -> None:
        self._workload = scenario.workload
        self._sent: dict[str, set[str]] = defaultdict(set)
        self._computed_keys: set[str] = set()

    def search(self, events: Iterable[AnyEvent]) -> Iterator[Violation]:
        """Yield a violation for each such read in `events`, which follow all earlier events."""
        workload = self._workload
        copying_kinds = _COPYING_KINDS.get(workload.cls if workload else Store, ())
        sent = self._sent
        for event in events:
            if type(event) is OperationStarted:
                if event.kind not in copying_kinds:
                    self._computed_keys.add(event.key)
                elif workload:
                    sent[event.key].update(map(str, workload.arguments(event.kind, event.operands)))
                elif event.writes and event.value is not None:
                    sent[event.key].add(event.value)
            elif type(event) is OperationEnded and event.key not in self._computed_keys:
                invented = _returned_values(event, is_json=bool(workload)) - sent[event.key]
                if invented:
                    yield _as_violation(event, min(invented))


def _returned_values(answer: OperationEnded, *, is_json: bool) -> set[str]:
    """Return the values in the answer to a read. An empty answer only means a missing key."""
    if (answer.kind, answer.outcome) != ("read", "success") or not answer.value:
        return set()
    if not is_json:
        return {answer.value}
    try:
        decoded = msgspec.json.decode(answer.value)
    except msgspec.DecodeError:  # An example is NaN.
        return {answer.value}
    values = decoded if isinstance(decoded, list) else [decoded]
    return {str(value) for value in values if value is not None}


def _as_violation(read: OperationEnded, value: str) -> Violation:
    text = f"Peer {read.coordinator} read '{value}' at tick {read.tick}, but no client had written"
    text = f"Key {read.key}: {text} this value to the key." if read.key else f"{text} this value."
    return Violation.of_wrong_answer(read, text)

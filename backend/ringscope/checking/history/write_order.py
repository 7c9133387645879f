"""Decide whether a value is older than a confirmed write, for the measure `staleness`."""

from collections import defaultdict
from math import inf

from ringscope.actions.operations import OPERATIONS
from ringscope.events import AnyEvent, CopyStored, OperationEnded, OperationStarted
from ringscope.peers.store.messages import Version, is_repair_version
from ringscope.simulation.scenario import Scenario


class VersionOrder:
    """Orders writes by version. `confirmed` maps each key to its newest acknowledged version."""

    def __init__(self) -> None:
        self.confirmed: dict[str, Version] = {}
        self._written: dict[int, Version] = {}  # by transaction
        self._newest: dict[tuple[str, str | None], Version] = {}  # by key and value

    def on_event(self, event: AnyEvent) -> None:
        """Record the writes and their confirmations."""
        match event:
            case CopyStored(key=key, value=value, version=version):
                # A repair's version carries the transaction number of another value.
                if not is_repair_version(version):
                    self._written[version[1]] = version
                self._newest[key, value] = max(version, self._newest.get((key, value), version))
            # An update that a later write overtook is stored nowhere. The later write represents
            # it.
            case OperationEnded(key=key, outcome="success") if event.transaction in self._written:
                version = self._written[event.transaction]
                self.confirmed[key] = max(version, self.confirmed.get(key, version))
            case _:
                pass

    def is_older(self, key: str, value: str | None, confirmed: Version) -> bool:
        """Return whether `value` of `key` was written before the write `confirmed`."""
        return self._newest.get((key, value), (0, 0, 0)) < confirmed


class IntervalOrder:
    """Orders writes by when they began and ended, for peers whose values have no version numbers.

    Time is measured in operation numbers, which increase as operations begin. `confirmed` maps each
    key to the number of its latest acknowledged write.
    """

    def __init__(self, scenario: Scenario) -> None:
        self.confirmed: dict[str, int] = {}
        self._workload = scenario.workload
        self._latest = 0
        self._values: dict[int, str | None] = {}  # by transaction
        #: For each (key, value), the end time of each write of that value. A write that timed out
        #: keeps an infinite end time, because it may still take effect.
        self._ends: dict[tuple[str, str | None], dict[int, float]] = defaultdict(dict)

    def on_event(self, event: AnyEvent) -> None:
        """Record the writes and their confirmations."""
        match event:
            case OperationStarted(key=key, transaction=number):
                self._latest = number
                if event.writes:
                    value = self._values[number] = self._written(event)
                    self._ends[key, value][number] = inf
            case OperationEnded(key=key, transaction=number) if number in self._values:
                ends = self._ends[key, self._values.pop(number)]
                if event.outcome == "success":
                    ends[number] = self._latest
                    self.confirmed[key] = max(number, self.confirmed.get(key, 0))
                elif event.outcome == "failure":
                    del ends[number]
            case _:
                pass

    def is_older(self, key: str, value: str | None, confirmed: int) -> bool:
        """Return whether `value` of `key` was written before the write `confirmed`."""
        ends = self._ends[key, value].values()
        # "Missing" (None) is the initial state of a key, so it can be stale. A value that no client
        # wrote cannot be stale.
        return (value is None or bool(ends)) and all(end < confirmed for end in ends)

    def _written(self, write: OperationStarted) -> str | None:
        if self._workload:
            return self._workload.written(write.kind, write.operands)
        return write.value if OPERATIONS[write.kind].stores else None

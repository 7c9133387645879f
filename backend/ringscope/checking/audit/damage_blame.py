"""Decide whether the damage that an audit has found is a bug.

A final read is treated like a client's read: the same properties and exemptions apply to it.
"""

from collections import defaultdict
from collections.abc import Sequence
from functools import cached_property
from heapq import merge
from typing import NamedTuple

from ringscope.checking.audit.assignment import exempt_outdated_answer, find_small_ring
from ringscope.checking.audit.exemptions.evidence import Evidence
from ringscope.checking.audit.exemptions.table import with_exemption
from ringscope.checking.audit.experiments import Steps
from ringscope.checking.audit.finding import DAMAGED_KEYS, Finding, limit_of
from ringscope.checking.audit.key_states import CheckedKey
from ringscope.checking.audit.record import RunRecord, count_before
from ringscope.checking.audit.report import rank_of
from ringscope.checking.audit.run_blame import list_exemptions
from ringscope.checking.audit.unanswered import Limit
from ringscope.checking.audit.violation import Violation
from ringscope.checking.audit.wording import describe_final_read
from ringscope.checking.properties import new_monitor, properties_of
from ringscope.events import AnyEvent, CopyStored, OperationEnded, OperationStarted, TickEnded
from ringscope.simulation.observed_run import EventDispatcher
from ringscope.simulation.scenario import Scenario

#: Examining a key replays the changes of all member lists. The number of examined keys times the
#: square of the group's size stays below this number, which allows 200 keys in a group of ten.
_MAX_EXAMINED_PAIRS = 20_000
_MIN_EXAMINED_KEYS = 3
_EVENTS_PER_STEP = 500


class _ObservedCopy(NamedTuple):
    record: RunRecord
    lacks_progress: bool


class DamageBlame:
    """Applies the exemptions to the answers in a copy of the run of `real`.

    The copy departs from that run after `tick` ticks, and then has the events `later`.
    """

    def __init__(
        self, real: RunRecord, tick: int, scenario: Scenario, later: Sequence[AnyEvent]
    ) -> None:
        self._earlier = real.events[: count_before(real.events, tick)]
        self._later = later
        self._events = [*self._earlier, *real.select_kept(later)]
        # The exemptions of a user's code may also depend on what happens after an answer.
        self._examined = {} if scenario.code else real.known_answers.examined
        self._exemptions = list_exemptions(real, tick)
        self._scenario = scenario
        self._is_course_test = real.is_course_test
        self._promised = {prop.name for prop in properties_of(scenario)}
        self._most_keys = max(_MIN_EXAMINED_KEYS, _MAX_EXAMINED_PAIRS // scenario.peers**2)

    def _observe_copy(self) -> Steps[_ObservedCopy]:
        record = RunRecord(self._scenario, is_course_test=self._is_course_test)
        monitor, observers = new_monitor(self._scenario, only="progress")
        events = [*self._earlier, *self._later]
        dispatcher = EventDispatcher([record, *observers])
        for first in range(0, len(events), _EVENTS_PER_STEP):
            dispatcher.dispatch(events[first : first + _EVENTS_PER_STEP])
            yield 1.0
        return _ObservedCopy(record, lacks_progress=monitor.status("progress") == "violated")

    @cached_property
    def _indexes(self) -> dict[str | None, list[int]]:
        """Indexes into `_events`, by key. Those that matter for all keys are under None."""
        indexes: dict[str | None, list[int]] = defaultdict(list)
        last_repair = None
        for index, event in enumerate(self._events):
            key = getattr(event, "key", None)
            is_repair = type(event) is CopyStored and event.cause == "stabilisation"
            if is_repair and event.tick != last_repair:
                # The assignment's exemptions need the ticks in which any key was copied.
                last_repair = event.tick
                key = None
            if type(event) is not TickEnded:
                indexes[key].append(index)
        return indexes

    def find_worst(self, damaged: Sequence[CheckedKey]) -> Steps[Finding]:
        """Return the finding for the worst of the `damaged` keys. Its text has only a note."""
        findings = []
        ordered = sorted(damaged, key=lambda key: (not key.is_invented, key.state == "unanswered"))
        copy = None  # Observing the whole copy is slow, and only a silence needs it.
        for checked in ordered[: self._most_keys]:
            if checked.read and checked.state == "unanswered":
                copy = copy or (yield from self._observe_copy())
                finding = self._examine_silence(checked.read, copy)
            else:
                finding = self._examine(checked)
            findings.append(_with_key(finding, checked))
            if findings[-1].result == "broken":
                break
            yield 1.0
        return min(findings, key=lambda finding: rank_of(finding.result))

    def examine_answers(self, answers: Sequence[OperationEnded]) -> Steps[list[Violation]]:
        """Return a violation for the latest of the wrong `answers`, with its exemption, if any."""
        violations = []
        for answer in answers[-self._most_keys :]:
            if answer.transaction not in self._examined:
                self._examined[answer.transaction] = self._examine_answer(answer)
                yield 1.0
            violations.append(self._examined[answer.transaction])
        return violations

    def _examine(self, checked: CheckedKey) -> Finding:
        read = checked.read
        if read is None:
            return _exempt(Limit("coordinator-down", "no member was left that a client could ask"))
        if checked.is_allowed:
            return _exempt(Limit("lost-holders", "the peer that had confirmed a write has stopped"))
        guarantee = "consistency"
        if checked.state == "lost" and "durability" in self._promised:
            guarantee = "durability"
        if checked.is_invented:
            note = f"A read returns '{read.value}', which no client wrote to this key."
            if other := self._find_confused_key(read):
                note += (
                    f" A client wrote it to key {other}, which peer {read.coordinator} was reading "
                    "at the same time."
                )
            return Finding(DAMAGED_KEYS, "broken", note, guarantee=guarantee, is_invented=True)
        if exemption := self._examine_answer(read).excuse_name:
            return _exempt(limit_of(exemption, read.key))._replace(guarantee=guarantee)
        if guarantee not in self._promised:
            note = "Consistency is not a property of the node."
            return Finding(DAMAGED_KEYS, "unchecked", note)
        return Finding(DAMAGED_KEYS, "broken", "", guarantee=guarantee)

    def _find_confused_key(self, read: OperationEnded) -> str | None:
        """Return a key with the value of `read`, which its coordinator was reading, too.

        A store that confuses simultaneous reads has correct copies, and answers a single read
        correctly. Without this key, a user could not reproduce the wrong answer.
        """
        starts = [op for op in self._events if type(op) is OperationStarted]
        began = next(op.tick for op in starts if op.transaction == read.transaction)
        with_value = {op.key for op in starts if op.writes and op.value == read.value}
        for op in starts:
            if (op.tick, op.coordinator) == (began, read.coordinator) and op.key in with_value:
                return op.key
        return None

    def _examine_answer(self, answer: OperationEnded) -> Violation:
        run = self._evidence(answer.key)
        violation = run.invented_reads.get(answer.transaction) or _violation_by(answer)
        violation = with_exemption(violation, run, self._exemptions)
        return exempt_outdated_answer(violation, run)

    def _examine_silence(self, read: OperationEnded, copy: _ObservedCopy) -> Finding:
        for entry in reversed(copy.record.unanswered):
            if entry.operation.transaction != read.transaction:
                continue
            if limit := find_small_ring(copy.record, entry.tick, entry.operation) or entry.limit:
                return _exempt(limit)
        # Faults that can make the copies of a key differ or vanish can also prevent a quorum.
        if exemption := self._examine_answer(read).excuse_name:
            return _exempt(limit_of(exemption, read.key))
        # A store on the ring could reach a quorum, or else the timeout would have had a limit.
        is_on_ring = self._scenario.code is not None and self._scenario.capabilities.uses_ring
        if is_on_ring or copy.lacks_progress:
            return Finding(DAMAGED_KEYS, "broken", "", guarantee="progress")
        return Finding(DAMAGED_KEYS, "unchecked", "")

    def _evidence(self, key: str) -> Evidence:
        indexes = merge(self._indexes[None], self._indexes[key])
        return Evidence(self._scenario, [self._events[index] for index in indexes])


def _with_key(finding: Finding, checked: CheckedKey) -> Finding:
    read = checked.read
    if checked.state == "unanswered" and read:
        finding = finding._replace(text=describe_final_read(read))
    elif checked.state == "wrong" and read and read.outcome == "failure":
        note = f"Peer {read.coordinator} does not find this key, although other peers do."
        finding = finding._replace(text=f"{note} {finding.text}".rstrip())
    return finding._replace(key=checked.key)


def _exempt(limit: Limit) -> Finding:
    return Finding(DAMAGED_KEYS, "beyond_limits", "", limit)


def _violation_by(answer: OperationEnded) -> Violation:
    subject = f"key {answer.key}" if answer.key else "the data"
    text = f"Peer {answer.coordinator} gave a wrong answer about {subject} at tick {answer.tick}."
    return Violation.of_wrong_answer(answer, text)

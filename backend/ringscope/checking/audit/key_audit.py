"""Measure the state of the data at one tick of a run, by reading every key in a copy of the run.

`final_reads` gets the answers, `key_states` checks them, and `damage_blame` decides whether the
damage is a bug. The idea is that of Jepsen's final reads.
"""

import re
from collections import Counter, defaultdict
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import closing
from typing import NamedTuple

from ringscope.checking.audit.assignment import find_small_ring
from ringscope.checking.audit.computed_values import (
    ValueHandling,
    may_compute_values,
    measure_value_handling,
)
from ringscope.checking.audit.experiments import Steps, advance, as_part
from ringscope.checking.audit.final_reads import FinalReads, find_read
from ringscope.checking.audit.finding import DAMAGED_KEYS, Finding
from ringscope.checking.audit.invented import list_invented_reads
from ringscope.checking.audit.key_states import CheckedKey, KeyState, OperationEvent, check_key
from ringscope.checking.audit.known_answers import KnownAnswers
from ringscope.checking.audit.record import RunRecord, count_before
from ringscope.checking.audit.recovery import Doubt
from ringscope.checking.audit.report import KeyCounts, MisreadKey
from ringscope.checking.audit.unanswered import Limit
from ringscope.checking.audit.violation import Violation
from ringscope.checking.history.damage import find_position, list_damaged_keys
from ringscope.checking.properties import properties_of
from ringscope.checking.properties.property import DISTURBANCES
from ringscope.events import AnyEvent, NodeFailed, OperationEnded, OperationStarted
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.observed_run import EventDispatcher
from ringscope.simulation.scenario import Scenario

_KEYS_PER_STEP = 20


class Audit(NamedTuple):
    """The state of the data after `tick` ticks, once the peers have had time to recover.

    Attributes:
        damaged: The state of each key that is neither intact nor unchecked.
        damage: Whether that damage is a bug. The finding's text has only a note.
        wrong_answers: The wrong answers that the run's own clients got, with their exemptions.
        error: The first error of the user's code in the copy, if any.
        error_limit: The limit that covers this error if its peer's ring was too small, or None.
        doubt: Why the audit proves too little although it found no damage, or None.
        differing: The number of keys whose copies are not all equal.
        computes_values: Whether the node combines its writes, so that its values are not checked.
        by_key: The state of each key, with the read that shows its damage.
    """

    tick: int
    keys: KeyCounts = KeyCounts()
    damaged: Mapping[str, KeyState] = {}
    damage: Finding | None = None
    wrong_answers: Sequence[Violation] = ()
    error: NodeFailed | None = None
    error_limit: Limit | None = None
    doubt: Doubt | None = None
    differing: int = 0
    computes_values: bool = False
    by_key: Mapping[str, CheckedKey] = {}

    @property
    def is_clean(self) -> bool:
        """Whether there are keys, and all of them are intact."""
        return 0 < self.keys.intact == self.keys.total


def list_written_keys(record: RunRecord, tick: int) -> list[str]:
    """Return the keys that a client has tried to write before `tick`."""
    operations = record.operations[: count_before(record.operations, tick)]
    return sorted({op.key for op in operations if type(op) is OperationStarted and op.writes})


def list_misread_keys(audit: Audit, record: RunRecord) -> Iterator[MisreadKey]:
    """Yield the keys for which `audit` got a wrong answer, and whose copies show no damage."""
    if not audit.damaged:
        return
    visible = list_damaged_keys(record.damage_before(audit.tick), audit.tick)
    for key, state in audit.damaged.items():
        if key not in visible and state in ("lost", "wrong", "returned"):
            position = find_position(key, record.scenario.placement)
            yield MisreadKey(key, state, position, audit.tick - 1)


def run_audit(
    record: RunRecord,
    tick: int,
    new_copy: Callable[[], Cluster],
    save: Callable[[Cluster], None] = lambda copy: None,
) -> Steps[Audit]:
    """Audit the run of `record` after `tick` ticks.

    Args:
        new_copy: Returns a lengthened cluster of that run, at `tick` or earlier.
        save: Called with that cluster if it had to be advanced, when it has reached `tick`.
    """
    keys = list_written_keys(record, tick)
    unread = Audit(tick, KeyCounts(unchecked=len(keys)))
    if not keys or not find_read(record.scenario, keys[0]) or record.was_stopped(tick):
        return unread
    with closing(new_copy()) as copy:
        if copy.tick < tick:
            is_same = yield from as_part(_replay(copy, record, tick), 0.0, 0.5)
            if not is_same:
                doubt = "the keys were not checked, because the code does not repeat its answers."
                return unread._replace(doubt=Doubt(doubt))
            save(copy)
        final = FinalReads(copy, record, keys)
        yield from as_part(final.run(), 0.5, 0.9)
        errors = [event for event in final.events if type(event) is NodeFailed]
        if copy.finished or any(error.limit for error in errors):
            doubt = "reading the keys took too much time or too many messages."
            return unread._replace(doubt=Doubt(doubt, kind="too-large"))
        handling: ValueHandling = "stores"
        if may_compute_values(copy.scenario):
            handling = yield from as_part(measure_value_handling(copy, record), 0.9, 0.9)
    audit = yield from as_part(_evaluate(record, tick, final, copy.scenario, handling), 0.9, 1.0)
    if not errors:
        return audit
    extended = RunRecord(copy.scenario, is_course_test=record.is_course_test)
    EventDispatcher([extended]).dispatch(_extend(record.events, tick, final))
    limit = find_small_ring(extended, errors[0].tick, errors[0])
    return audit._replace(error=errors[0], error_limit=limit)


def _replay(copy: Cluster, record: RunRecord, tick: int) -> Steps[bool]:
    """Advance `copy` to `tick`, and return whether its clients got the same results as before."""
    repeated: list[AnyEvent] = []

    def collect(events: Sequence[AnyEvent]) -> None:
        repeated.extend(event for event in events if isinstance(event, OperationEvent))

    first = count_before(record.operations, copy.tick)
    yield from advance(copy, tick, collect)
    return repeated == record.operations[first : count_before(record.operations, tick)]


def _evaluate(
    record: RunRecord, tick: int, final: FinalReads, longer: Scenario, handling: ValueHandling
) -> Steps[Audit]:
    histories = _group_by_key(_extend(record.operations, tick, final))
    faults = [
        event for event in _extend(record.outline, tick, final) if type(event) in DISTURBANCES
    ]
    keys = yield from _check_keys(longer, final, histories, faults, record.known_answers, tick)
    computed = None
    if handling == "computes":
        keys = [
            old if old.state == "unanswered" else CheckedKey(old.key, "unchecked") for old in keys
        ]
    elif handling == "unknown":
        computed = next((checked.read for checked in keys if checked.is_invented), None)
        keys = [CheckedKey(old.key, "unchecked") if old.is_invented else old for old in keys]
    damaged = [checked for checked in keys if checked.state not in ("intact", "unchecked")]
    differing = {key: held for key, held in final.copies.items() if len(set(held.values())) > 1}
    audit = Audit(
        tick,
        KeyCounts(**Counter[str](checked.state for checked in keys)),
        {checked.key: checked.state for checked in damaged},
        doubt=_suspect_computed(computed) or _suspect_silent_peer(final.ignored),
        differing=len(differing),
        computes_values=handling == "computes",
        by_key={checked.key: checked for checked in keys},
    )
    if handling != "computes" and not computed:
        audit = audit._replace(doubt=_suspect_corrupt_copy(differing, histories) or audit.doubt)
    wrong_answers = _list_wrong_answers(longer, keys, tick)
    if handling == "stores" and may_compute_values(longer):
        wrong_answers = _list_invented_answers(record, tick)
    if not (damaged or wrong_answers):
        return audit
    if not record.is_complete(tick):
        return _with_unexamined_damage(audit)
    from ringscope.checking.audit.damage_blame import DamageBlame  # Most audits are clean.

    blame = DamageBlame(record, tick, longer, final.events)
    if damaged:
        damage = yield from blame.find_worst(damaged)
        audit = audit._replace(damage=damage)
    violations = yield from blame.examine_answers(wrong_answers)
    return audit._replace(wrong_answers=violations)


def _extend(events: Sequence[AnyEvent], tick: int, final: FinalReads) -> list[AnyEvent]:
    """Return the real run's `events` before `tick`, followed by all events of its copy."""
    return [*events[: count_before(events, tick)], *final.events]


def _group_by_key(events: Sequence[AnyEvent]) -> dict[str, list[OperationEvent]]:
    histories: dict[str, list[OperationEvent]] = defaultdict(list)
    for event in events:
        if isinstance(event, OperationEvent):
            histories[event.key].append(event)
    return histories


def _check_keys(
    scenario: Scenario,
    final: FinalReads,
    histories: Mapping[str, Sequence[OperationEvent]],
    faults: Sequence[AnyEvent],
    known: KnownAnswers,
    tick: int,
) -> Steps[list[CheckedKey]]:
    keys: list[CheckedKey] = []
    for index, (key, reads) in enumerate(final.reads.items()):
        if checked := check_key(scenario, histories[key], reads, faults, known, tick):
            keys.append(checked)
        if index % _KEYS_PER_STEP == 0:
            yield index / len(final.reads)
    return keys


def _with_unexamined_damage(audit: Audit) -> Audit:
    if not audit.damaged:
        return audit
    note = "The run is too large to find out whether the faults explain this."
    return audit._replace(damage=Finding(DAMAGED_KEYS, "unchecked", note, key=min(audit.damaged)))


def _list_wrong_answers(
    scenario: Scenario, keys: Sequence[CheckedKey], tick: int
) -> list[OperationEnded]:
    answers = [answer for key in keys for answer in key.wrong_answers if answer.tick < tick]
    if answers and all(prop.name != "consistency" for prop in properties_of(scenario)):
        return []
    return sorted(answers, key=lambda answer: answer.tick)


def _list_invented_answers(record: RunRecord, tick: int) -> list[OperationEnded]:
    """Return the reads of values that nobody wrote. They are wrong whatever a store promises."""
    operations = record.operations[: count_before(record.operations, tick)]
    invented = {read.transaction for read in list_invented_reads(record.scenario, operations)}
    return [
        end for end in operations if type(end) is OperationEnded and end.transaction in invented
    ]


def _suspect_computed(read: OperationEnded | None) -> Doubt | None:
    if read is None:
        return None
    text = f"a read of key {read.key} returns '{read.value}', which no client wrote."
    return Doubt(text, kind="values")


def _suspect_silent_peer(read: OperationEnded | None) -> Doubt | None:
    if read is None:
        return None
    subject = f"key {read.key}" if read.key else "the data"
    text = (
        f"after the time to recover, peer {read.coordinator} does not answer a read of {subject}, "
        "although other peers do."
    )
    return Doubt(text, kind="suspicion")


def _suspect_corrupt_copy(
    copies: Mapping[str, Mapping[int, str]], histories: Mapping[str, Sequence[OperationEvent]]
) -> Doubt | None:
    """Return a doubt about a copy whose value no client wrote, which a quorum hides.

    A store may encode its values, or mark a deleted key. So we only suspect a copy if another copy
    shows a written value, and if nobody has tried to delete the key.
    """
    for key, held in copies.items():
        writes = [op for op in histories[key] if type(op) is OperationStarted and op.writes]
        if any(write.request or write.kind not in ("create", "update") for write in writes):
            continue
        written = "|".join(re.escape(write.value or "") for write in writes)
        pattern = re.compile(rf"(?<![^\W_])(?:{written})(?![^\W_])")
        corrupt = [peer for peer, value in held.items() if not pattern.search(value)]
        if 0 < len(corrupt) < len(held):
            text = (
                f"peer {corrupt[0]} stores '{held[corrupt[0]]}' for key {key}, although no client "
                "wrote this value to the key."
            )
            return Doubt(text, kind="suspicion")
    return None

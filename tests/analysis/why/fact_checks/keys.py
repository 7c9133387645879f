"""Checks of the facts about damaged keys. They read the key again, without the audit's code."""

from tests.analysis.why.fact_checks.common import of, shows, were_done

from ringscope import events as e
from ringscope.analysis.why.facts import keys


def possible_values(run, key, tick):
    """The values that a key may have after a tick; None if it may be absent.

    A write is ruled out only by a confirmed write that began after its end.
    """
    writes = [op for op in run.started.values() if op.key == key and op.writes and op.tick <= tick]
    ends = {op.transaction: run.ended.get(op.transaction) for op in writes}
    ends = {number: end for number, end in ends.items() if end and end.tick <= tick}
    confirmed = [number for number, end in ends.items() if end.outcome == "success"]
    last_start = max((run.started[number].tick for number in confirmed), default=-1)
    values = set() if confirmed else {None}
    for op in writes:
        end = ends.get(op.transaction)
        is_replaced = op.transaction in confirmed and end.tick < last_start
        if not (is_replaced or (end and end.outcome == "failure")):
            values.add(None if op.kind == "delete" else op.value)
    return values


def answers_of(run, key, tick):
    """The values that the peers return after their recovery; None stands for a refusal."""
    reads = run.final_reads(key, tick)
    return {
        read.value if read.outcome == "success" else None
        for read in reads
        if read.outcome in ("success", "failure")
    }


def is_intact(run, key, tick):
    answers = answers_of(run, key, tick)
    if run.scenario.workload:  # Only the workload knows the right value.
        return bool(answers)
    return bool(answers) and answers <= possible_values(run, key, tick)


def has_damage(run, key, tick, damage):
    answers = answers_of(run, key, tick)
    if damage == "unanswered":
        return not answers
    if run.scenario.workload:
        return bool(answers)
    written = {op.value for op in run.of(e.OperationStarted, key=key) if op.tick <= tick}
    if damage == "lost":
        return answers == {None} and bool(written - {None})
    deletes = [end for end in run.of(e.OperationEnded, key=key) if end.kind == "delete"]
    return bool(answers - {None}) and (damage == "wrong" or bool(deletes))


def has_contradiction(run, key, tick):
    """Whether no single copy of a key gives the answers of the run and of the final reads."""
    # This import is here because that module imports the code under test.
    from tests.analysis.why.answer_checker import Result, fits_one_copy

    results = []
    for number, op in run.started.items():
        if op.key == key and op.tick <= tick:
            result = Result(number, op.kind, op.value, op.tick)
            if (end := run.ended.get(number)) and end.tick <= tick:
                result = result._replace(ended=end.tick, outcome=end.outcome, value=end.value)
            results.append(result)
    for read in run.final_reads(key, tick):
        late = 10**5 + 2 * len(results)
        results.append(Result(late, "read", read.value, late, late + 1, read.outcome))
    return not fits_one_copy(results)


@of(keys.KeyDamaged)
def _(fact, run, refs=()):
    assert has_damage(run, fact.key, fact.tick, fact.damage)
    if fact.damage != "unanswered" and not run.scenario.workload:
        assert has_contradiction(run, fact.key, fact.tick)


@of(keys.AuditRead)
def _(fact, run, refs=()):
    reads = run.final_reads(fact.key, fact.tick)
    if fact.outcome is None:
        assert not reads
        return
    assert any(
        (read.outcome, read.logged) == (fact.outcome, fact.logged) and shows(fact.got, read)
        for read in reads
        if read.coordinator in fact.peers
    )


@of(keys.CopiesUnseen)
def _(fact, run, refs=()):
    assert all(event.tick > fact.tick for event in run.of(e.CopyStored, key=fact.key))


@of(keys.CopiesNotRestored)
def _(fact, run, refs=()):
    def holders_after(tick):
        return {peer for peer, copy in run.copies(fact.key, tick).items() if copy.value is not None}

    stored = {event.tick for event in run.of(e.CopyStored, key=fact.key)}
    later = {tick for tick in stored if fact.since <= tick <= fact.tick}
    assert all(holders_after(tick) == {*fact.peers} for tick in {fact.since, *later, fact.tick})
    assert holders_after(fact.since - 1) != {*fact.peers}
    most = max(len(holders_after(tick)) for tick in stored if tick < fact.since)
    assert 0 < len(fact.peers) < run.scenario.replicas <= most


@of(keys.KeysOtherwise)
def _(fact, run, refs=()):
    were_done(fact, run, fact.lines)
    without = run.other(tuple(fact.lines))
    for key in fact.keys:
        assert any(has_damage(run, key, fact.tick, damage) for damage in fact.damages)
        assert is_intact(without, key, fact.tick)

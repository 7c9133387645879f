"""Check that every interleaving of a few operations on one key is linearizable.

Random schedules can miss a narrow race. This search tries all orders of the following steps, on
three replicas with quorums of two. The steps run the store's real classes (see `store_steps`), and
an independent model checks the answers (see `single_copy`).

- An operation starts on its own coordinator, or its timer fires. It may never end, as after a
  timeout or a crash of its coordinator.
- A replica gets a request. Requests stay in the network for ever, so they can be lost, delayed,
  reordered and duplicated. The reply returns at once, or is lost.
- A replica gets a `Transfer` of any copy that a replica has ever stored.
- After each step, every two replicas serve an *instant read*, unless it needs a write round.

A `Case` can add delayed replies, declined repairs, and one restart with its hand-over.

Left out are changes of the member list, terms, leases, the repairs that a replica starts by itself,
and all questions of progress. Clocks stand still, so a repeated query or a repair takes the
smallest version that its coordinator can choose.

For longer checks, run `cd tests && python -m models.interleavings` with arguments such as:

    create,delete,update --queries 1
    delete,update --has-key --queries 3 --decline
    create,create --restart without-disk --late-replies 1

Tests add 13 bugs, and the check finds each of them. The tests run these cases:

- In CI: all 32 cases of two operations, with and without the key, with 2 queries for each
  operation. Any repair can be declined.
- In CI (27 cases) and `make release` (the others): all 32 cases with 1 query. One replica restarts
  without its disk, and gets a hand-over. Five cases also keep the disk.
- In CI: one write with 1 query, a restart, and a delayed reply.
- In `make release`: all 32 cases with 1 query. One reply at a time can be delayed.
- In `make release`: three pairs with 3 queries. Any repair can be declined.
- In `make release`: seven cases of three operations with 1 query.

The check does not run the code that decides when to send digests, offers or a catch-up. A repair
needs a second query, so no case has both a repair and a restart.
"""

import argparse
from collections import deque
from collections.abc import Iterator, Sequence
from enum import StrEnum
from functools import cache
from itertools import permutations
from typing import NamedTuple

from msgspec.structs import asdict, replace

from models import single_copy, store_steps
from models.single_copy import Answer, Call, Explanations, explain_end, explain_start
from models.store_steps import (
    INSTANT_READ,
    REPLICAS,
    RESTARTING_PEER,
    Frozen,
    Idle,
    Message,
    OperationState,
    OperationStep,
    Order,
    ReplicaState,
    ReplicaStep,
    intern,
    read_instantly,
    start_operation,
    step_operation,
    step_replica,
)
from ringscope.peers.store.messages import (
    Copy,
    HandOverReply,
    HandOverRequest,
    QueryRequest,
    WriteRequest,
)

KINDS = ("create", "read", "update", "delete")
DEFAULT_MAX_STATES = 5_000_000
#: The copy of a key that exists at first. It is older than the version of every operation.
_FIRST_COPY = Copy((1, 99, 99), "v0")


class Restart(StrEnum):
    WITH_DISK = "with-disk"
    WITHOUT_DISK = "without-disk"


class Case(Frozen):
    """The operations and the bounds of one search.

    Attributes:
        kinds: The kind of each operation, in the order of their coordinators' clocks.
        has_key: Whether all replicas have the key at first.
        max_queries: An operation times out instead of querying with more versions than this.
        max_late_replies: The number of replies that can be in the network at the same time.
        can_decline: Whether a replica may decline any repair.
        restart: How one replica may restart once, or None if no replica restarts.
    """

    kinds: tuple[str, ...]
    has_key: bool = False
    max_queries: int = 2
    max_late_replies: int = 0
    can_decline: bool = False
    restart: Restart | None = None


class Action(StrEnum):
    START = "an operation starts"
    TIMER = "a timer fires"
    RESTART = "a replica restarts"
    DELIVER = "a message arrives, and no reply returns"
    ANSWER = "a message arrives, and the reply returns"
    ANSWER_LATE = "a message arrives, and the reply is delayed"
    LATE_REPLY = "a delayed reply returns"


class Step(Frozen):
    """One step of an interleaving. A field is None if it does not apply to the action.

    Attributes:
        peer: The replica that restarts, gets `message` or has sent `reply`.
        call: The operation whose coordinator takes part.
        answer: The result that the client of `call` gets in this step.
        reads: The answers of the instant reads after this step. Only set in a `Result`.
    """

    action: Action
    peer: int | None = None
    message: Message | None = None
    reply: Message | None = None
    call: Call | None = None
    answer: Answer | None = None
    reads: tuple[Answer, ...] = ()


class Verdict(StrEnum):
    HOLDS = "holds"
    VIOLATED = "violated"
    UNFINISHED = "unfinished"


class Result(NamedTuple):
    """The verdict, the number of different states found, and the fewest steps to a violation."""

    verdict: Verdict
    states: int
    steps: tuple[Step, ...] = ()


class _LateReply(Frozen):
    source: int
    reply: Message


class _State(Frozen):
    replicas: tuple[ReplicaState, ...]
    operations: tuple[OperationState | Idle, ...]
    network: frozenset[Message]
    late_replies: frozenset[_LateReply]
    explanations: Explanations


type _Successor = tuple[Step, _State]


class _Path(Frozen):
    """A state, with the last step and the earlier path by which the search first reached it."""

    state: _State
    step: Step | None = None
    earlier: "_Path | None" = None


# --- the search ---------------------------------------------------------------------------------


def explore(case: Case, max_states: int = DEFAULT_MAX_STATES) -> Result:
    """Check all interleavings of `case`. The verdict is `UNFINISHED` beyond `max_states` states."""
    try:
        return _search_breadth_first(case, max_states)
    finally:
        # The caches are large, and the next search may run other code because of a planted bug.
        for cached in list_caches():
            cached.cache_clear()


def list_caches() -> list:
    """Return the cached functions of this model."""
    names = globals() | vars(store_steps) | vars(single_copy)
    return [function for function in names.values() if hasattr(function, "cache_clear")]


def _search_breadth_first(case: Case, max_states: int) -> Result:
    first = _first_state(case)
    unvisited, seen = deque([_Path(first)]), {_normalise(first, case)}
    while unvisited:
        if len(seen) > max_states:
            return Result(Verdict.UNFINISHED, len(seen))
        path = unvisited.popleft()
        for step, state in _successors(path.state, case):
            if not state.explanations:
                return _report_violation(_Path(state, step, path), len(seen))
            if state == path.state or state in seen:
                continue  # This only saves the time for `_normalise`.
            if (normal := _normalise(state, case)) not in seen:
                seen.add(normal)
                unvisited.append(_Path(state, step, path))
    return Result(Verdict.HOLDS, len(seen))


def _first_state(case: Case) -> _State:
    copy = _FIRST_COPY if case.has_key else None
    return _State(
        replicas=(ReplicaState(copy),) * len(REPLICAS),
        operations=(Idle.NEW,) * len(case.kinds),
        network=store_steps.make_transfers(copy),
        late_replies=frozenset(),
        explanations=single_copy.explain_empty_history(copy.value if copy else None),
    )


def _report_violation(path: _Path, states: int) -> Result:
    steps = []
    while path.step:
        steps.insert(0, replace(path.step, reads=read_instantly(path.state.replicas)))
        path = path.earlier
    return Result(Verdict.VIOLATED, states, tuple(steps))


def _normalise(state: _State, case: Case) -> _State:
    """Return the same state for all states that differ only in the numbering of the replicas."""
    replicas, orders = _sort_replicas(state.replicas, case)
    candidates = [_renumber(state, replicas, order) for order in orders]
    return min(candidates, key=hash)


@cache
def _sort_replicas(
    replicas: tuple[ReplicaState, ...], case: Case
) -> tuple[tuple[ReplicaState, ...], list[Order]]:
    """Return `replicas` in a standard order, and all numberings that give this order."""
    renumbered = {
        order: store_steps.renumber_replicas(replicas, order)
        for order in permutations(REPLICAS)
        if not case.restart or store_steps.renumber_peer(RESTARTING_PEER, order) == RESTARTING_PEER
    }
    standard = intern(min(renumbered.values(), key=hash))
    return standard, [order for order in renumbered if renumbered[order] == standard]


def _renumber(state: _State, replicas: tuple[ReplicaState, ...], order: Order) -> _State:
    late_replies = state.late_replies and frozenset(
        _LateReply(store_steps.renumber_peer(late.source, order), late.reply)
        for late in state.late_replies
    )
    operations = store_steps.renumber_operations(state.operations, order)
    network = store_steps.renumber_messages(state.network, order)
    return _State(replicas, operations, network, late_replies, state.explanations)


# --- the possible steps -------------------------------------------------------------------------


def _successors(state: _State, case: Case) -> Iterator[_Successor]:
    """Yield each step that is possible in `state`, with the state after it."""
    for call, operation in zip(_list_calls(case), state.operations, strict=True):
        if operation is Idle.NEW:
            started = replace(state, explanations=explain_start(state.explanations, call))
            after = _after_operation(started, call, start_operation(call), case)
            yield Step(Action.START, call=call), after
        elif operation is not Idle.OVER:
            effects = step_operation(operation, None, None, keeps_voters=bool(case.restart))
            yield Step(Action.TIMER, call=call), _after_operation(state, call, effects, case)
    for peer, replica in zip(REPLICAS, state.replicas, strict=True):
        for message, effects in _list_deliveries(peer, replica, state.network, case):
            yield from _deliver(state, peer, message, effects, case)
    for late in sorted(state.late_replies, key=repr):
        rest = replace(state, late_replies=state.late_replies - {late})
        yield _return_reply(rest, Step(Action.LATE_REPLY, late.source, None, late.reply), case)
    replica = state.replicas[RESTARTING_PEER - 1]
    if case.restart and not replica.has_seen_restart:
        effects = store_steps.restart_replica(replica, keeps_disk=case.restart is Restart.WITH_DISK)
        yield Step(Action.RESTART, RESTARTING_PEER), _after_replica(state, RESTARTING_PEER, effects)


@cache
def _list_calls(case: Case) -> list[Call]:
    return [
        Call(transaction, kind, f"v{transaction}" if kind in ("create", "update") else None)
        for transaction, kind in enumerate(case.kinds, start=1)
    ]


@cache
def _list_deliveries(
    peer: int, replica: ReplicaState, network: frozenset[Message], case: Case
) -> list[tuple[Message, ReplicaStep]]:
    """Return the messages that can change `replica` or get a reply, each with its effects."""
    deliveries = []
    # The order of a set differs between processes, but a violation should have the same steps.
    for message in sorted(network, key=repr):
        body = message.body
        if type(body) is HandOverRequest and peer == RESTARTING_PEER:
            continue
        deliveries.append((message, step_replica(peer, replica, message)))
        if case.can_decline and type(body) is QueryRequest and body.repairs:
            deliveries.append((message, step_replica(peer, replica, message, is_at_deadline=True)))
    return [(message, step) for message, step in deliveries if step.reply or step.state != replica]


def _deliver(
    state: _State, peer: int, message: Message, effects: ReplicaStep, case: Case
) -> Iterator[_Successor]:
    """Yield the steps in which `peer` gets `message`. The reply is lost, returns or is delayed."""
    reply = effects.reply
    if effects.state != state.replicas[peer - 1]:
        state = _after_replica(state, peer, effects)
        if not _is_loss_needless(state, message, effects, case):
            yield Step(Action.DELIVER, peer, message), state
    if reply and _is_awaited(state, reply):
        yield _return_reply(state, Step(Action.ANSWER, peer, message, reply), case)
        if len(state.late_replies) < case.max_late_replies:
            delayed = replace(state, late_replies=state.late_replies | {_LateReply(peer, reply)})
            yield Step(Action.ANSWER_LATE, peer, message, reply), delayed


def _is_loss_needless(state: _State, message: Message, effects: ReplicaStep, case: Case) -> bool:
    """Return whether the search can skip the loss of a replica's reply to `message`.

    If the confirmation of a client's write is lost, the operation only ends later or never. That
    makes the history easier to explain. But after a restart, a confirmation can also make the
    coordinator discard a delayed one.
    """
    is_clients_write = type(message.body) is WriteRequest and message.body.does is not None
    if not (is_clients_write and effects.reply) or (case.restart and case.max_late_replies):
        return False
    return _is_awaited(state, effects.reply)


def _is_awaited(state: _State, reply: Message) -> bool:
    body = reply.body
    return type(body) is HandOverReply or state.operations[body.transaction - 1] is not Idle.OVER


def _return_reply(state: _State, step: Step, case: Case) -> _Successor:
    """Pass the reply of `step` to its receiver, and add any answer for a client to the step."""
    if type(step.reply.body) is HandOverReply:
        replica = state.replicas[RESTARTING_PEER - 1]
        effects = step_replica(RESTARTING_PEER, replica, step.reply, step.peer)
        return step, _after_replica(state, RESTARTING_PEER, effects)
    index = step.reply.body.transaction - 1
    call, operation = _list_calls(case)[index], state.operations[index]
    effects = step_operation(operation, step.peer, step.reply, keeps_voters=bool(case.restart))
    if effects.state is operation and not effects.sent:
        return step, state  # Most replies are repetitions, so this shortcut saves much time.
    if effects.answer:
        step = replace(step, call=call, answer=effects.answer)
    return step, _after_operation(state, call, effects, case)


def _after_replica(state: _State, peer: int, effects: ReplicaStep) -> _State:
    replicas = _with_item(state.replicas, peer - 1, effects.state)
    network = _with_messages(state.network, effects.sent)
    explanations = _explain_reads(state.explanations, read_instantly(replicas))
    return _State(replicas, state.operations, network, state.late_replies, explanations)


def _after_operation(state: _State, call: Call, effects: OperationStep, case: Case) -> _State:
    operation, sent, explanations = effects.state, effects.sent, state.explanations
    if operation is not Idle.OVER and operation.queries > case.max_queries:
        operation, sent = Idle.OVER, frozenset()
    if effects.answer:
        explanations = explain_end(explanations, call, effects.answer)
    explanations = _explain_reads(explanations, read_instantly(state.replicas))
    operations = _with_item(state.operations, call.transaction - 1, operation)
    late_replies = state.late_replies
    if late_replies and operation is Idle.OVER:
        late_replies = frozenset(
            late for late in late_replies if late.reply.body.transaction != call.transaction
        )
    network = _with_messages(state.network, sent)
    return _State(state.replicas, operations, network, late_replies, explanations)


@cache
def _with_item(items: tuple, index: int, item: object) -> tuple:
    return intern((*items[:index], item, *items[index + 1 :]))


@cache
def _with_messages(network: frozenset[Message], sent: frozenset[Message]) -> frozenset[Message]:
    return intern(network | sent)


@cache
def _explain_reads(explanations: Explanations, answers: tuple[Answer, ...]) -> Explanations:
    for answer in answers:
        started = explain_start(explanations, INSTANT_READ)
        explanations = explain_end(started, INSTANT_READ, answer)
    return intern(explanations)


# --- the command --------------------------------------------------------------------------------


def describe(steps: Sequence[Step]) -> str:
    """Return the steps as text, with a line for each field that is set."""
    lines = []
    for number, step in enumerate(steps, start=1):
        lines.append(f"{number}. {step.action}")
        fields = asdict(step).items()
        lines += [f"    {name}: {value}" for name, value in fields if value and name != "action"]
    return "\n".join(lines)


def _parse_kinds(text: str) -> tuple[str, ...]:
    kinds = tuple(text.split(","))
    if not set(kinds) <= set(KINDS):
        raise argparse.ArgumentTypeError(f"'{text}' has an unknown operation. Use {KINDS}.")
    return kinds


def main(words: Sequence[str] | None = None) -> int:
    """Check the cases of the command line. Return 0 only if all of them hold."""
    formatter = argparse.RawDescriptionHelpFormatter
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=formatter)
    add = parser.add_argument
    add("cases", nargs="+", type=_parse_kinds, help="check these operations, earliest clock first")
    add("--has-key", action="store_true", help="start with the key on all replicas")
    add("--queries", type=int, default=2, help="limit the queries of each operation")
    add("--late-replies", type=int, default=0, help="delay up to this many replies at a time")
    add("--decline", action="store_true", help="let replicas decline repairs")
    add("--restart", type=Restart, choices=list(Restart), help="let one replica restart")
    add("--states", type=int, default=DEFAULT_MAX_STATES, help="give up after this many states")
    given = parser.parse_args(words)
    if given.queries < 1:
        parser.error(f"--queries is {given.queries}, but an operation needs at least 1.")
    bounds = given.has_key, given.queries, given.late_replies, given.decline, given.restart
    verdicts = set()
    for kinds in given.cases:
        verdict, states, steps = explore(Case(kinds, *bounds), given.states)
        print(f"{','.join(kinds)}: {verdict}, {states} states", flush=True)
        if steps:
            print(describe(steps))
        verdicts.add(verdict)
    return int(verdicts != {Verdict.HOLDS})


if __name__ == "__main__":
    raise SystemExit(main())

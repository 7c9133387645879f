"""Explain why a client operation succeeded, failed, timed out or got a wrong answer."""

from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import suppress

import msgspec

from ringscope.analysis.why.alternatives import OPERATION_TICKS, WorkLimitError
from ringscope.analysis.why.causes import lines_of
from ringscope.analysis.why.explanation import Explanation, ExplanationStep, new_explanation
from ringscope.analysis.why.facts.verdicts import OutcomeFact
from ringscope.analysis.why.minimal_causes import Causes
from ringscope.analysis.why.nodes import has_handlers
from ringscope.analysis.why.outcome import ExplainedOutcome, OutcomeCauses
from ringscope.analysis.why.store import store_outcome
from ringscope.analysis.why.traced_operation import TracedOperation, TracedRun
from ringscope.simulation.rerun import Rerun
from ringscope.support.phrasing import OUTCOME_WORDS

#: The work budget, in ticks, for the reruns that explain many operations at once (a second or two).
#: A story has few scenes and needs their causes, so it gets `_SHARED_RUNS` whole runs in addition.
_SHARED_WORK = 30_000
_SHARED_RUNS = 8
#: Computing a tick of users' nodes costs about as much as this many ticks of the built-in store.
_NODE_SLOWDOWN = 4


class WhyOperation(msgspec.Struct, frozen=True, tag=True):
    """Query: why did the operation with this transaction number end as it did?"""

    transaction: int

    def answer(self, rerun: Rerun) -> Explanation:
        """Explain the operation's outcome, or why it has not ended yet.

        Raises `QueryError` if there is no such operation.
        """
        [traced] = TracedRun(rerun, [self.transaction]).traced
        return _explanation(traced)


def explain_each(rerun: Rerun, transactions: Sequence[int]) -> Iterator[Explanation]:
    """Yield an explanation for each operation. Unlike `explain`, this has no limit on work."""
    if transactions:
        yield from map(_explanation, TracedRun(rerun, transactions).traced)


def explain(rerun: Rerun, transactions: Iterable[int]) -> dict[int, Explanation]:
    """Explain several operations, and return the explanations by transaction number.

    The total number of rerun ticks is limited. Operations that need more are left out.
    """
    return _answer_all(rerun, transactions, _explanation, runs=0)


def outcome_causes(rerun: Rerun, transactions: Iterable[int]) -> dict[int, OutcomeCauses]:
    """Return the root causes of the outcomes of finished operations, by transaction number.

    The total number of rerun ticks is limited. Operations that need more are left out.
    """
    return _answer_all(rerun, transactions, lambda traced: outcome_of(traced).causes, _SHARED_RUNS)


def _answer_all[Answer](
    rerun: Rerun,
    transactions: Iterable[int],
    answer: Callable[[TracedOperation], Answer],
    runs: int,
) -> dict[int, Answer]:
    shared = _SHARED_WORK // (_NODE_SLOWDOWN if has_handlers(rerun.scenario) else 1)
    max_work = shared + runs * (rerun.until + OPERATION_TICKS * len(rerun.cache.operations))
    answers = {}
    for traced in TracedRun(rerun, transactions, max_work).traced:
        with suppress(WorkLimitError):
            answers[traced.started.transaction] = answer(traced)
    return answers


def _explanation(traced: TracedOperation) -> Explanation:
    started = traced.started
    ended = traced.ended
    number = started.transaction
    key = started.key
    operation = f"operation {number} ({started.asked} through peer {started.coordinator})"
    if ended is None:
        fact, steps = running_operation(traced)
        question = f"Why has {operation} not ended?"
        return new_explanation(
            traced.run.rerun, question, [fact], steps, key=key, transaction=number
        )
    outcome = outcome_of(traced)
    if outcome.wrong:
        question = f"Why did {operation} get a wrong answer?"
    elif ended.logged:
        question = f"Why did {operation} not succeed?"
    elif ended.outcome == "lost":
        question = f"Why was {operation} lost?"
    else:
        question = f"Why did {operation} {OUTCOME_WORDS[ended.outcome].infinitive}?"
    parts = outcome.answer(), outcome.steps(), outcome.notes()
    without = lines_of(outcome.causes.faults)
    return new_explanation(
        traced.run.rerun, question, *parts,
        key=key, transaction=number, without=without, takes_all=outcome.takes_all,
    )  # fmt: skip


def running_operation(traced: TracedOperation) -> tuple[OutcomeFact, list[ExplanationStep]]:
    """Explain an unfinished operation: return what it is waiting for, and what happened so far."""
    if traced.run.has_handlers:
        from ringscope.analysis.why.nodes import node_outcome

        return node_outcome.running_operation(traced)
    return store_outcome.running_operation(traced)


def outcome_of(
    traced: TracedOperation, found: Causes | None = None, is_stuck: bool = False
) -> ExplainedOutcome:
    """Return the object that explains a finished operation, for the store or for a user's code.

    Args:
        found: The causes, if they are already known. Otherwise they are searched for.
        is_stuck: Whether the operation timed out although it should have got an answer.
    """
    if traced.run.has_handlers:
        from ringscope.analysis.why.nodes import node_outcome

        return node_outcome.NodeOutcome(traced, found, is_stuck)
    return store_outcome.StoreOutcome(traced, found, is_stuck)

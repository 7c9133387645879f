"""Find and describe wrong answers, which contradict the results that other clients got."""

from collections.abc import Iterable, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from ringscope.actions.operations import OPERATIONS
from ringscope.checking.properties.linearizability import check_history
from ringscope.checking.properties.single_copy import Call
from ringscope.support.phrasing import capitalize, join_words

#: The maximum number of wrong answers to find for one key. Each needs a check of the whole history.
MAX_WRONG_ANSWERS = 25


class WrongAnswer(NamedTuple):
    """A call with a wrong result.

    Attributes:
        others: The calls whose results it contradicts, sorted by their ends.
        reason: Why the result is wrong, if the workload's checker has provided an explanation.
        found_at: The tick in which the calls first contradicted each other, if it is known.
    """

    call: Call
    others: Sequence[Call]
    reason: str = ""
    found_at: int | None = None

    def describe(self, quote: str) -> str:
        """Return a text on why the answer is wrong. `quote` is the quotation mark for values."""
        if self.reason:
            return f"That is wrong. {capitalize(self.reason)}"
        return f"That is wrong: {self.contradiction(quote)}"

    def contradiction(self, quote: str) -> str:
        """Return the end of a sentence that states what the answer contradicts.

        `quote` is the quotation mark for values.
        """
        if self.reason:
            return self.reason[0].lower() + self.reason[1:]
        clauses = [self._describe_other(other, quote) for other in self.others]
        if not self.call.rule.exists and self.call.outcome == "success":
            return f"the key existed. {capitalize(join_words(clauses))}."
        never = "written that value" if self.call.returns else "created the key"
        return f"{join_words(clauses) or f'no client had {never}'}."

    def _describe_other(self, other: Call, quote: str) -> str:
        value = f"{quote}{other.value}{quote}"
        when = f"at tick {other.ended}"
        if other.returns:
            return f"a client had read {value} {when}"
        if other.outcome == "success":
            return f"{f'a {other.kind}' if other.rule.deletes else value} had been confirmed {when}"
        if self.call.returns and not other.reads and other.value == self.call.value:
            return f"the {other.kind} with {value} was refused {when}"
        return f"a client had been told {when} that the key {OPERATIONS[other.kind].refusal}"


class KeyAnswers(NamedTuple):
    """The wrong answers that clients got about one key.

    Attributes:
        wrong: The wrong answers by transaction.
        unchecked: The tick in which checking stopped, or None if all answers were checked.
    """

    wrong: dict[int, WrongAnswer]
    unchecked: int | None

    def is_right(self, call: Call) -> bool:
        """Return whether `call` has an answer that was checked and found to be correct."""
        is_checked = self.unchecked is None or (call.ended or 0) < self.unchecked
        return call.answered and is_checked and call.transaction not in self.wrong


def check_answers(calls: Iterable[Call], found: Iterable[WrongAnswer] = ()) -> KeyAnswers:
    """Find the calls on one key whose answers are not linearizable, up to `MAX_WRONG_ANSWERS`.

    After each find, that answer is discarded and the check is repeated, to find the next one.
    `found` has the first finds, if a check of the same calls up to an earlier tick has made them.
    """
    known = {call.transaction: call for call in calls}
    wrong = {answer.call.transaction: answer for answer in found}
    for transaction in wrong:
        known[transaction] = _without_answer(known[transaction])
    while True:
        result = check_history("", list(known.values()))
        if not result.misplaced or len(wrong) == MAX_WRONG_ANSWERS:
            return KeyAnswers(wrong, result.since)
        *others, call = (known[transaction] for transaction in result.misplaced)
        wrong[call.transaction] = WrongAnswer(call, others, result.reason, result.since)
        known[call.transaction] = _without_answer(call)


def _without_answer(call: Call) -> Call:
    return replace(call, outcome="timeout", value=None if call.reads else call.value)

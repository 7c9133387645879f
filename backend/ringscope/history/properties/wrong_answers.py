"""Wrong answers: results that contradict what other clients were told."""

from collections.abc import Iterable, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from ringscope.actions.operations import OPERATIONS
from ringscope.history.properties.linearizability import check_history
from ringscope.history.properties.single_copy import Call
from ringscope.phrasing import capitalize, join_words

#: The search ends after this many wrong answers about one key: each takes a check of its history.
MAX_WRONG_ANSWERS = 25


class WrongAnswer(NamedTuple):
    """A call, and the `others` whose results it contradicts, in the order of their ends.

    reason: why it is wrong, if a model has said so.
    """

    call: Call
    others: Sequence[Call]
    reason: str = ""

    def describe(self, quote: str) -> str:
        """Return a sentence about why it is wrong, with each value between two `quote`s."""
        if self.reason:
            return f"That is wrong. {capitalize(self.reason)}"
        return f"That is wrong: {self.contradiction(quote)}"

    def contradiction(self, quote: str) -> str:
        """Return what it contradicts, as the end of a sentence; `quote` as in `describe`."""
        if self.reason:
            return self.reason[0].lower() + self.reason[1:]
        clauses = [self._describe_other(other, quote) for other in self.others]
        if not self.call.rule.exists and self.call.outcome == "success":
            return f"the key existed, as {join_words(clauses)}."
        never = "written that" if self.call.returns else "created the key"
        return f"{join_words(clauses) or f'no client had {never}'}."

    def _describe_other(self, other: Call, quote: str) -> str:
        value, when = f"{quote}{other.value}{quote}", f"at tick {other.ended}"
        if other.returns:
            return f"a client had read {value} {when}"
        if other.outcome == "success":
            return f"{f'a {other.kind}' if other.rule.deletes else value} had been confirmed {when}"
        if self.call.returns and not other.reads and other.value == self.call.value:
            return f"the {other.kind} with {value} was refused {when}"
        return f"a client had been told {when} that the key {OPERATIONS[other.kind].refusal}"


class KeyAnswers(NamedTuple):
    """The `wrong` answers about a key by transaction.

    unchecked: tick from which on other answers may be wrong, too; None: all are checked.
    """

    wrong: dict[int, WrongAnswer]
    unchecked: int | None

    def is_right(self, call: Call) -> bool:
        """Return whether a call has an answer that is known to fit the others."""
        is_checked = self.unchecked is None or (call.ended or 0) < self.unchecked
        return call.answered and is_checked and call.transaction not in self.wrong


def check_answers(calls: Iterable[Call]) -> KeyAnswers:
    """Find the wrong answers among the calls on one key; each counts as no answer from then on."""
    known = {call.transaction: call for call in calls}
    wrong: dict[int, WrongAnswer] = {}
    while True:
        result = check_history("", [*known.values()])
        if not result.misplaced or len(wrong) == MAX_WRONG_ANSWERS:
            return KeyAnswers(wrong, result.since)
        *others, call = (known[transaction] for transaction in result.misplaced)
        wrong[call.transaction] = WrongAnswer(call, others, result.reason)
        value = None if call.reads else call.value
        known[call.transaction] = replace(call, outcome="timeout", value=value)

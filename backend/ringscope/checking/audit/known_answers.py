"""Keep the wrong answers that one audit has found, so that later audits need not find them again.

Finding and examining a wrong answer takes a pass over the run so far. Both depend only on the
events up to the tick in which the answer proved wrong, and later audits have the same events.
"""

from collections.abc import Collection, Hashable

from ringscope.checking.audit.violation import Violation
from ringscope.checking.properties.single_copy import Call
from ringscope.checking.properties.wrong_answers import KeyAnswers, WrongAnswer, check_answers


class KnownAnswers:
    """The wrong answers to the clients of one run, as far as its audits have found them.

    Attributes:
        examined: By transaction, the violation by a wrong answer, with its exemption if it has one.
    """

    def __init__(self) -> None:
        self.examined: dict[int, Violation] = {}
        self._wrong: dict[Hashable, list[WrongAnswer]] = {}  # Each list is in order of time.

    def copy_before(self, tick: int) -> "KnownAnswers":
        """Return the answers that are also wrong in a run with the same first `tick` ticks."""
        copy = KnownAnswers()
        copy.examined = {n: found for n, found in self.examined.items() if found.tick < tick}
        copy._wrong = {name: _found_before(wrong, tick) for name, wrong in self._wrong.items()}
        return copy

    def check(
        self, key: str, calls: Collection[Call], ignored: Collection[int], tick: int
    ) -> KeyAnswers:
        """Return the wrong answers among the `calls` on `key`, as `check_answers` does.

        Args:
            ignored: The transactions to leave out.
            tick: The tick from which the calls are those of an audit's copy, and not of the run.
        """
        kept = [call for call in calls if call.transaction not in ignored]
        # A single call that is not plain changes which of two contradicting answers is blamed.
        name = key, frozenset(ignored), all(call.rule.is_plain for call in kept)
        known = self._wrong.get(name, [])
        answers = check_answers(kept, _found_before(known, tick))
        found = _found_before(answers.wrong.values(), tick)
        if len(found) > len(known):
            self._wrong[name] = found
        return answers


def _found_before(answers: Collection[WrongAnswer], tick: int) -> list[WrongAnswer]:
    return [answer for answer in answers if answer.found_at is not None and answer.found_at < tick]

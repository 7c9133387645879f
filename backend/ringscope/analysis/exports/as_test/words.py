"""Write keys, values and answers in the language of expectations."""

from ringscope.actions.line_parser import in_quotes, quote_word
from ringscope.events import OperationEnded

NO_SUCCESS = "no success"
#: Words that have a meaning after `EXPECT`.
_KEYWORDS = frozenset({"and", "or", "not", "expect", "within", "until"})


def quote(text: str) -> str:
    """Return a key or a value as one word of an expectation."""
    return in_quotes(text) if text.lower() in _KEYWORDS else quote_word(text, is_key=True)


def value_answer(value: str) -> str:
    """Return the answer of a read that finds `value`."""
    return f"value {quote(value)}"


def describe_answer(ended: OperationEnded | None, renamed: dict[str, str]) -> str:
    """Return how an operation ended, as the most exact answer that an expectation could name.

    Args:
        ended: The end of the operation, or None if it did not end.
        renamed: The values that the test spells differently from the run.
    """
    if ended is None or ended.outcome == "lost":
        return "timeout"
    if ended.outcome == "success" and ended.kind == "read":
        value = ended.value or ""
        return value_answer(renamed.get(value, value))
    return ended.outcome


def is_among(answer: str, answers: tuple[str, ...]) -> bool:
    """Return whether the exact `answer` meets an expectation of one of `answers`."""
    return answer in answers or (NO_SUCCESS in answers and answer in ("failure", "timeout"))

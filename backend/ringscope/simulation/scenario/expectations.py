"""Parse the `EXPECT` parts of a `.conf`, with which a scenario states what is right.

An expectation is about the answer to the operation on its line, or about a condition:

    AT 100 CREATE tea black EXPECT success
    AT 121 EXPECT key tea has 3 copies WITHIN 40
    AT 60 EXPECT all list each other UNTIL 120
    EXPECT property accuracy holds

Expectations never change a run. `checking.expectations` compares them with what happens.
"""

from collections.abc import Collection, Iterator, Sequence
from typing import Literal, NamedTuple

import msgspec

from ringscope.actions.action import Action
from ringscope.actions.line_parser import MAX_TEXT, ScenarioError, Token, in_quotes, quote_word
from ringscope.actions.operations import ClientOperation
from ringscope.actions.request import Request
from ringscope.simulation.scenario.conditions import Condition, parse_condition, unquote
from ringscope.support.intake.values import QUOTES, UnreadableError, read_whole, shown, suggest

#: Each expectation may be evaluated in every tick, and is a row on the page.
MAX_EXPECTATIONS = 2_000

type AnswerKind = Literal["success", "failure", "timeout", "no success", "value"]
#: - "answer": Each operation of the same line ends like this.
#: - "at", "end": The condition is true after one tick, which is the last one for "end".
#: - "within": The condition is true after some tick of a range.
#: - "until": The condition is true after each tick of a range.
type Timing = Literal["answer", "at", "end", "within", "until"]


class AnswerForm(NamedTuple):
    """One kind of expected answer, with an example and an explanation for the editor."""

    kind: AnswerKind
    example: str
    meaning: str


ANSWER_FORMS: Sequence[AnswerForm] = (
    AnswerForm("success", "success", "The operation succeeds."),
    AnswerForm("failure", "failure", "The store refuses, for example because the key is missing."),
    AnswerForm("timeout", "timeout", "The client gets no answer within OPERATION_TIMEOUT ticks."),
    AnswerForm("no success", "no success", "The operation ends in any way but a success."),
    AnswerForm("value", "value black", "The operation succeeds, and returns this value."),
)
_ANSWERS_ADVICE = "write success, failure, timeout, no success, or value and the value"


class Answer(NamedTuple):
    """An expected end of an operation. `value` is empty unless `kind` is "value"."""

    kind: AnswerKind
    value: str = ""

    def __str__(self) -> str:
        return f"value {quote_word(self.value, is_key=True)}" if self.kind == "value" else self.kind


class Expectation(msgspec.Struct, frozen=True):
    """One `EXPECT` of a scenario. It has either `operation` and `answers`, or a `condition`.

    Attributes:
        line: The line number, counted from 1.
        text: The whole line, without its comment.
        first: The first tick after which the condition is evaluated, or the operation's tick.
        last: The last such tick. For an operation, it is the last tick of the run.
        operation: The operation of the line, or the first one if the line has many.
        answers: The answers that are right. Each operation of the line must get one of them.
    """

    line: int
    text: str
    timing: Timing
    first: int
    last: int
    condition: Condition | None = None
    operation: ClientOperation | None = None
    answers: tuple[Answer, ...] = ()


def find_keywords(words: Sequence[Token]) -> Iterator[int]:
    """Yield the index of each word that may be the keyword `EXPECT`, and not a key or a value."""
    for index, word in enumerate(words):
        if word.is_keyword("EXPECT"):
            following = words[index + 1 : index + 2]
            if index == 0 or (following and not following[0].is_keyword("VIA")):
                yield index


def parse_expectation(
    words: Sequence[Token],
    line: int,
    tick: int | None,
    ticks: int,
    action: Action | None = None,
    series: str = "",
) -> Expectation:
    """Parse the `words` after the keyword `EXPECT`, or raise `ScenarioError`.

    Args:
        tick: The tick of the line, or None if the line has no `AT`.
        ticks: The length of the run.
        action: The action before the keyword, if there is one.
        series: The line before the keyword, if it has many actions. `action` is then the first.
    """
    written = _join(words)
    if not words:
        raise ScenarioError(
            "EXPECT needs a condition, found nothing; write for example EXPECT all list each other"
        )
    if len(written) > 2 * MAX_TEXT:
        raise ScenarioError(f"EXPECT is followed by more than {2 * MAX_TEXT} characters")
    if tick is not None and tick >= ticks:
        raise _outside_run(tick, ticks)
    head = "" if tick is None else f"AT {tick}"
    text = f"{series or action or head} EXPECT {written}".lstrip()
    if isinstance(action, ClientOperation):
        answers = _parse_answers(words, action)
        return Expectation(line, text, "answer", action.tick, ticks - 1, None, action, answers)
    if _find_answer(words):
        raise ScenarioError(
            f"only an operation has an answer; put EXPECT {shown(written)[1:-1]} at the end of "
            "the line of a CREATE, READ, UPDATE or DELETE"
        )
    words, timing, first, last = _split_timing(words, tick, ticks)
    return Expectation(line, text, timing, first, last, parse_condition(_join(words)))


def check_subjects(
    expectation: Expectation, peers: int, operations: int | None, keys: Collection[str] | None
) -> None:
    """Raise `ScenarioError` if a condition names a peer, operation or key that the run lacks.

    Otherwise a typing mistake could make it true, as in `key tee has 0 copies`. `operations` and
    `keys` are None if they are not known before the run.
    """
    if expectation.condition is None:
        return
    for fact in expectation.condition.facts:
        for peer in fact.peers:
            if not 1 <= peer <= peers:
                raise ScenarioError(f"there is no peer {peer}; this run has peers 1 to {peers}")
        number = fact.transaction
        if number is not None and operations is not None and not 1 <= number <= operations:
            raise ScenarioError(
                f"there is no operation {number}, because this scenario has {operations}; "
                "operations are counted from 1"
            )
        if fact.key is None or keys is None or fact.key in keys:
            continue
        if (key := unquote(fact.key)) not in keys:
            meant = suggest(key, keys)
            advice = f"did you mean {shown(meant)}?" if meant else "add a line that creates it"
            raise ScenarioError(f"no operation uses the key {shown(key)}; {advice}")


def _join(words: Sequence[Token]) -> str:
    return " ".join(in_quotes(word.text) if word.quoted else word.text for word in words)


# --- answers --------------------------------------------------------------------------------------


def _parse_answers(words: Sequence[Token], operation: ClientOperation) -> tuple[Answer, ...]:
    after_value = words[2:] if words[0].is_keyword("VALUE") else words
    for word in after_value:
        if word.is_keyword("VIA"):
            raise ScenarioError("VIA follows EXPECT; put VIA and its peer before EXPECT")
        if word.is_keyword("WITHIN") or word.is_keyword("UNTIL"):
            raise ScenarioError(
                f"{word.text.upper()} does not apply to an answer; to limit the time for an "
                "operation, set OPERATION_TIMEOUT"
            )
    alternatives: list[list[Token]] = [[]]
    for word in words:
        current = alternatives[-1]
        is_value = len(current) == 1 and current[0].is_keyword("VALUE")
        if word.is_keyword("OR") and not is_value:
            alternatives.append([])
        else:
            current.append(word)
    return tuple(_parse_answer(alternative, operation) for alternative in alternatives)


def _parse_answer(words: Sequence[Token], operation: ClientOperation) -> Answer:
    has_value = isinstance(operation, Request) or not operation.writes
    answer = _find_answer(words)
    if answer is None:
        raise ScenarioError(
            f"EXPECT needs an answer after an operation, found "
            f"{shown(_join(words)) if words else 'nothing'}; "
            f"{_suggest_answer(words, has_value=has_value)}"
        )
    if answer.kind == "value" and not has_value:
        raise ScenarioError(
            f"{operation.verb()} returns no value; write EXPECT success, and check the value "
            "with a READ"
        )
    return answer


def _find_answer(words: Sequence[Token]) -> Answer | None:
    written = _join(words).rstrip(".,;").lower()
    for form in ANSWER_FORMS:
        if form.kind != "value" and written == form.kind:
            return Answer(form.kind)
    if len(words) < 2 or not words[0].is_keyword("VALUE"):
        return None
    value = _join(words[1:])
    is_in_quotes = value[-1] in QUOTES.get(value[0], "") and not words[1].quoted
    return Answer("value", unquote(value)) if len(words) == 2 or is_in_quotes else None


def _suggest_answer(words: Sequence[Token], *, has_value: bool) -> str:
    if len(words) > 2 and words[0].is_keyword("VALUE"):
        return 'put quotes around a value that contains spaces, as in value "dark roast"'
    if meant := suggest(_join(words), [form.kind for form in ANSWER_FORMS[:-1]]):
        return f"did you mean {meant}?"
    if len(words) == 1 and has_value and not words[0].is_keyword("VALUE"):
        return f"{_ANSWERS_ADVICE}, as in EXPECT value {_join(words)[:40]}"
    return f"{_ANSWERS_ADVICE}; a condition needs a line of its own"


# --- ticks ----------------------------------------------------------------------------------------


def _split_timing(
    words: Sequence[Token], tick: int | None, ticks: int
) -> tuple[Sequence[Token], Timing, int, int]:
    """Return the words of the condition, its timing, and its first and last tick."""
    keywords = [word.is_keyword("WITHIN") or word.is_keyword("UNTIL") for word in words]
    # The first two words cannot be the keyword, but they can be "key within".
    if not any(keywords[2:]):
        if tick is None:
            return words, "end", ticks - 1, ticks - 1
        return words, "at", tick, tick
    index = keywords.index(True, 2)
    keyword = words[index].text.upper()
    if tick is None:
        raise ScenarioError(
            f"{keyword} needs a tick to start from; begin the line with AT and a tick, as in "
            "AT 60 EXPECT"
        )
    number = _read_ticks(keyword, words[index + 1 :])
    if keyword == "WITHIN":
        if tick + number >= ticks:
            raise _outside_run(tick + number, ticks)
        return words[:index], "within", tick, tick + number
    if number <= tick:
        raise ScenarioError(f"UNTIL needs a tick after {tick}, found {number}")
    if number > ticks:
        raise _outside_run(number - 1, ticks)
    return words[:index], "until", tick, number - 1


def _read_ticks(keyword: str, words: Sequence[Token]) -> int:
    texts = [word.text.rstrip(".,;") for word in words]
    texts = [text for text in texts if text.lower() not in ("tick", "ticks")]
    example = "WITHIN 40" if keyword == "WITHIN" else "UNTIL 300"
    try:
        return read_whole(" ".join(texts), 0)
    except UnreadableError:
        found = shown(_join(words)) if words else "nothing"
        raise ScenarioError(
            f"{keyword} needs one whole number, found {found}; end the line as in {example}"
        ) from None


def _outside_run(tick: int, ticks: int) -> ScenarioError:
    return ScenarioError(
        f"this expectation needs tick {tick}, but the run has ticks 0 to {ticks - 1}; choose an "
        "earlier tick or raise TICKS"
    )

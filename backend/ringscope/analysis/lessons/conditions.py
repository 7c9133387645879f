"""Parse the conditions that lesson steps wait for, and the predictions in their questions.

A *condition* tests the state of a run at one moment, such as `peer 3 is down`. It consists of one
or more facts joined by `and`, and each fact may begin with `not`. A *prediction* says whether or
when conditions become true, such as `operation 3 ends after 5-12 ticks`.

`docs/reference/lessons.md` lists all forms.
"""

import re
from bisect import bisect_left
from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import NamedTuple

from ringscope.checking.history.copies import CopyTracker
from ringscope.checking.history.membership_matrix import MembershipMatrix
from ringscope.checking.properties import (
    NODE_LIVENESS,
    NODE_PROPERTIES,
    PROPERTIES,
    PropertyMonitor,
    PropertyStatus,
)
from ringscope.events import (
    AnyEvent,
    NodeChanged,
    OperationEnded,
    OperationStarted,
    PeerStarted,
    TickEnded,
)
from ringscope.peers.ring import Placement
from ringscope.support.intake.values import (
    RANGE_SIGN,
    UnreadableError,
    read_range,
    read_whole,
    read_word,
)
from ringscope.workloads.answers import answer_text


class StepLocation(NamedTuple):
    """The location of a step in a lesson file, for error messages.

    `number` counts the steps from 1. `line` is the step's first line, or None if it is unknown.
    """

    number: int
    line: int | None

    def __str__(self) -> str:
        return f"line {self.line}, step {self.number}" if self.line else f"step {self.number}"


class LessonError(ValueError):
    """A mistake in a lesson file. The message says where it is and how to fix it.

    Attributes:
        reason: The message without the file name and the step.
        step: The step that has the mistake, if any.
        line: The line of the mistake or of its step, if it is known.
    """

    def __init__(
        self, reason: str, step: StepLocation | None = None, line: int | None = None, file: str = ""
    ) -> None:
        super().__init__(": ".join(str(part) for part in (file, step, reason) if part))
        self.reason = reason
        self.step = step
        self.line = step.line if step else line

    def at(self, location: str | StepLocation) -> "LessonError":
        """Return a copy of this error whose message begins with the given file name or step."""
        if isinstance(location, StepLocation):
            return type(self)(self.reason, location)
        return type(self)(self.reason, self.step, self.line, location)


class ConditionState:
    """The state of a run that conditions can test, built from the run's events.

    Attributes:
        tick: The number of completed ticks.
        lost: The number of messages that were lost in the last completed tick.
    """

    def __init__(self, placement: Placement) -> None:
        self.tick = 0
        self.lost = 0
        self.membership = MembershipMatrix()
        self.copies = CopyTracker(self.membership, placement)
        #: The operations that have started and ended, identified by their transaction numbers.
        self.started: set[int] = set()
        self.ended: dict[int, OperationEnded] = {}
        #: The keys of all operations that have started.
        self.keys: set[str] = set()
        #: Peers that have started at least once.
        self.ever_started: set[int] = set()
        #: The current attribute values of each peer that runs a user's node.
        self.attributes: dict[int, dict[str, object]] = {}
        self.properties = PropertyMonitor(self.membership, self.copies, [])

    def on_event(self, event: AnyEvent) -> None:
        """Update the state with the next event of the run."""
        self.membership.on_event(event)
        self.copies.on_event(event)
        self.properties.on_event(event)
        match event:
            case OperationStarted(transaction=number, key=key):
                self.started.add(number)
                self.keys.add(key)
            case PeerStarted(peer=peer):
                self.ever_started.add(peer)
                self.attributes[peer] = {}
            case NodeChanged(peer=peer, attributes=attributes):
                self.attributes[peer].update(attributes)
            case OperationEnded(transaction=number):
                self.ended[number] = event
            case TickEnded(tick=tick, lost=lost):
                self.tick = tick + 1
                self.lost = lost

    def members(self) -> list[int]:
        """Return the peer numbers of the live members."""
        return [peer + 1 for peer in self.membership.live_members().nonzero()[0].tolist()]

    def status(self, name: str) -> PropertyStatus | None:
        """Return the status of the property `name`, or None if it has none yet."""
        return self.properties.status(name)

    def observers(self, peer: int, suspecting: bool) -> list[int]:
        """Return the other live members that have `peer` in their member list.

        If `suspecting` is True, return those that suspect `peer` instead.
        """
        matrix = self.membership.suspected if suspecting else self.membership.listed
        return [
            other
            for other in self.members()
            if other != peer and 1 <= peer <= len(matrix) and matrix[other - 1, peer - 1]
        ]


# --- conditions ----------------------------------------------------------------------------------


type ConditionTest = Callable[[ConditionState], bool]
#: Tests one kind of fact. It takes the state, and then the groups of the fact's pattern.
type FactTest = Callable[..., bool]
_NEGATIONS = r"(?i)^(?:not\s+)+"
_NUMBER = r"(?>\d++(?:[,._'’]\d++)*)"


class Condition(NamedTuple):
    """A parsed condition: its text in the lesson file, and a function that evaluates it."""

    text: str
    test: ConditionTest


def parse_condition(text: str) -> Condition:
    """Parse a condition such as `peer 3 is down and not message lost`.

    Raises `LessonError`, with examples of valid forms, if `text` is not a condition.
    """
    facts = list(map(_parse_fact, _split_facts(text)))
    return Condition(text.strip(), lambda state: all(fact(state) for fact in facts))


def missing_subjects(condition: Condition, state: ConditionState, peers: int) -> Iterator[str]:
    """Yield each peer, operation or key that `condition` names but the run lacks, as in "peer 99".

    `state` is the state at the end of the run, and `peers` is the run's highest peer number.
    """
    for fact in _split_facts(condition.text):
        fact_test, arguments = _match_fact(re.sub(_NEGATIONS, "", fact))
        if fact_test in (_peer_state_test, _observers_test):
            numbers = arguments[0], *re.findall(r"peer (\d+)", arguments[-1])
            yield from (f"peer {number}" for number in numbers if not 1 <= int(number) <= peers)
        elif fact_test in (_operation_test, _returned_value_test):
            if int(arguments[0]) not in state.started:
                yield f"operation {arguments[0]}"
        elif fact_test is _copy_count_test:
            key = arguments[0]
            if state.keys.isdisjoint((key, read_word(key))):
                yield f"key {key}"


def _split_facts(text: str) -> list[str]:
    return [fact.strip() for fact in re.split(r"(?<=\s)(?:and|AND)(?=\s)", text.strip())]


def _parse_fact(text: str) -> ConditionTest:
    if negations := re.match(_NEGATIONS, text):
        test = _parse_fact(text[negations.end() :])
        is_negated = len(negations[0].split()) % 2 == 1  # "not not" cancels out.
        return lambda state: test(state) != is_negated
    fact_test, arguments = _match_fact(text)
    return lambda state: fact_test(state, *arguments)


def _match_fact(text: str) -> tuple[FactTest, list[str]]:
    for _, pattern, fact_test in _FACTS:
        lenient = pattern.replace(" ", r"\s++").replace(r"(\d+)", f"({_NUMBER})")
        lenient = lenient.replace("peer", "(?:peer|node)")
        if found := re.fullmatch(f"{lenient}[.,;]?", text, re.IGNORECASE):
            group_patterns = re.findall(r"\((?!\?)(.*?)\)", pattern)
            return fact_test, list(
                map(_normalize_group, found.groups(), group_patterns, strict=False)
            )
    similar_forms = [form for form in FORMS if form.split()[0] == text.lower().partition(" ")[0]]
    raise LessonError(
        f"{text!r} is not a condition; use a form such as {' or '.join(similar_forms or FORMS)}"
    )


def _normalize_group(text: str, pattern: str) -> str:
    """Return one argument of a condition in standard spelling, such as "peer 3" for "Node 3".

    `pattern` is the regex that matched `text`. If it matches free text, such as a key, `text` is
    returned unchanged.
    """
    if pattern in (".+", r"\S+"):
        return text
    try:
        words = re.sub(_NUMBER, lambda number: str(read_whole(number[0])), text)
    except UnreadableError as error:
        raise LessonError(f"a number in a condition {error}") from None
    return " ".join(words.upper().lower().replace("node", "peer").split())


def _tick_test(state: ConditionState, number: str) -> bool:
    return state.tick >= int(number)


def _member_count_test(state: ConditionState, count: str) -> bool:
    return len(state.members()) == int(count)


def _all_listed_test(state: ConditionState) -> bool:
    members = state.members()
    all_listed = len(members) > 1 and all(
        len(state.observers(peer, suspecting=False)) == len(members) - 1 for peer in members
    )
    return all_listed and state.status("completeness") == "holds"


def _peer_state_test(state: ConditionState, peer: str, wanted: str) -> bool:
    index = int(peer) - 1
    matrix = state.membership
    up = 0 <= index < len(matrix.up) and bool(matrix.up[index])
    if wanted == "down":  # A peer that has not started yet does not count as down.
        return not up and int(peer) in state.ever_started
    if wanted == "up":
        return up
    if wanted == "member":
        return up and bool(matrix.live_members()[index])
    return up and bool(matrix.leaving[index])


def _observers_test(state: ConditionState, peer: str, verb: str, by: str) -> bool:
    observers = state.observers(int(peer), suspecting=verb == "suspected")
    others = [member for member in state.members() if member != int(peer)]
    if verb == "removed":
        observers = [other for other in others if other not in observers]
    if by.startswith("peer "):
        return int(by.removeprefix("peer ")) in observers
    if by == "all":
        return bool(others) and len(observers) == len(others)
    if by == "any":
        return bool(observers)
    if by == "nobody":
        return not observers
    return len(observers) >= int(by.split(" ")[0])


_OUTCOMES = {"succeeds": "success", "fails": "failure", "times out": "timeout", "is lost": "lost"}


def _operation_test(state: ConditionState, number: str, verb: str) -> bool:
    if verb == "starts":
        return int(number) in state.started
    ended = state.ended.get(int(number))
    return ended is not None and (verb == "ends" or ended.outcome == _OUTCOMES[verb])


def _returned_value_test(state: ConditionState, number: str, value: str) -> bool:
    ended = state.ended.get(int(number))
    if ended is None or ended.outcome != "success":
        return False
    word = read_word(value)
    return ended.value in (value, word, answer_text(word))  # A workload's answers are JSON.


def _copy_count_test(state: ConditionState, key_text: str, count: str) -> bool:
    key = key_text if key_text in state.keys else read_word(key_text)
    newest = state.copies.newest(key)
    copies = state.copies.held.get(key, {}).values()
    holders = 0
    if newest:
        _, has_value = newest
        if has_value:
            holders = sum(copy == newest for copy in copies)
    return holders == int(count)


def _property_test(state: ConditionState, name: str, status: str) -> bool:
    return state.status(name) == status.removeprefix("is ")


def _attribute_test(state: ConditionState, count: str, name: str, value: str) -> bool:
    running = (
        attributes for peer, attributes in state.attributes.items() if state.membership.up[peer - 1]
    )
    matches = sum(str(attributes.get(name)) in (value, read_word(value)) for attributes in running)
    return matches == int(count)


def _message_lost_test(state: ConditionState) -> bool:
    return state.lost > 0


#: The properties that a lesson can wait for and highlight.
PROPERTY_NAMES = list(
    dict.fromkeys(kind.name for kind in PROPERTIES + NODE_PROPERTIES + NODE_LIVENESS)
)
#: For each kind of fact: an example for error messages, its pattern, and its test.
_FACTS: Sequence[tuple[str, str, FactTest]] = (
    ("tick 120", r"tick (\d+)", _tick_test),
    ("members 10", r"members (\d+)", _member_count_test),
    ("all list each other", r"all list each other", _all_listed_test),
    (
        "peer 3 is up (down, member, leaving)",
        r"peer (\d+) is (up|down|member|leaving)",
        _peer_state_test,
    ),
    (
        "peer 3 suspected (listed, removed) by all (any, nobody, 4 peers, peer 7)",
        r"peer (\d+) (listed|suspected|removed) by (all|any|nobody|\d+ peers?|peer \d+)",
        _observers_test,
    ),
    (
        "operation 3 ends (starts, succeeds, fails, times out, is lost)",
        r"operation (\d+) (starts|ends|succeeds|fails|times out|is lost)",
        _operation_test,
    ),
    ("operation 3 returns black", r"operation (\d+) returns (.+)", _returned_value_test),
    ("key coffee has 3 copies", r"key (.+) has (\d+) cop(?:y|ies)", _copy_count_test),
    (
        "property agreement holds (is open, is violated)",
        rf"property ({'|'.join(PROPERTY_NAMES)}) (holds|is open|is violated)",
        _property_test,
    ),
    ("message lost", r"message lost", _message_lost_test),
    ("1 peer has role leader", r"(\d+) peers? ha(?:s|ve) (\S+) (.+)", _attribute_test),
)
FORMS: Sequence[str] = tuple(form for form, _, _ in _FACTS)


# --- predictions ----------------------------------------------------------------------------------


#: Maps a condition's text to the times at which it is true, in ascending order. A time is a number
#: of completed ticks.
type ConditionTimes = Mapping[str, Sequence[int]]


class TickWindow(NamedTuple):
    """The ticks after `first`, up to and including `last`."""

    first: int
    last: int

    def first_of(self, ticks: Sequence[int]) -> int | None:
        """Return the first of the sorted `ticks` that is in the window, or None."""
        index = bisect_left(ticks, self.first + 1)
        return ticks[index] if index < len(ticks) and ticks[index] <= self.last else None


class Prediction(NamedTuple):
    """A statement about the rest of a run. A quiz choice is right if its prediction comes true.

    Attributes:
        text: The prediction as the author wrote it, in the choice's `when` field.
        conditions: The conditions that occur in it.
        comes_true: Evaluates the prediction. It takes the times at which each condition is true,
            and the range of ticks from the question to the end of the run.
    """

    text: str
    conditions: Sequence[Condition]
    comes_true: Callable[[ConditionTimes, TickWindow], bool]


def parse_prediction(text: str) -> Prediction:
    """Parse a prediction about what happens after a step. Raises `LessonError` if it is invalid.

    With conditions X and Y, the forms are:

    - `X`: X becomes true.
    - `never X`: X does not become true.
    - `X after 5-12 ticks`: X first becomes true 5 to 12 ticks after the step.
    - `X before Y`: X becomes true, and Y becomes true later or never.
    """
    text = text.strip()
    if re.match(r"(?i)never\s", text):
        never = parse_condition(text[len("never") :])
        return Prediction(
            text, (never,), lambda times, window: window.first_of(times[never.text]) is None
        )
    ticks = rf"{_NUMBER}(?:\s*{RANGE_SIGN}\s*{_NUMBER})?"
    if found := re.fullmatch(rf"(?is)(.+)\safter\s+({ticks})\s*ticks?\.?", text):
        try:
            return _after_prediction(text, parse_condition(found[1]), *read_range(found[2]))
        except UnreadableError as error:
            raise LessonError(f"{text!r} cannot become true: the number of ticks {error}") from None
    if found := re.fullmatch(r"(?s)(.+)\s(?:before|BEFORE)\s(.+)", text):
        return _before_prediction(text, parse_condition(found[1]), parse_condition(found[2]))
    plain = parse_condition(text)
    return Prediction(
        text, (plain,), lambda times, window: window.first_of(times[plain.text]) is not None
    )


def _after_prediction(text: str, condition: Condition, least: int, most: int) -> Prediction:
    def comes_true(times: ConditionTimes, window: TickWindow) -> bool:
        tick = window.first_of(times[condition.text])
        return tick is not None and least <= tick - window.first <= most

    return Prediction(text, (condition,), comes_true)


def _before_prediction(text: str, earlier: Condition, later: Condition) -> Prediction:
    def comes_true(times: ConditionTimes, window: TickWindow) -> bool:
        first = window.first_of(times[earlier.text])
        second = window.first_of(times[later.text])
        return first is not None and (second is None or first < second)

    return Prediction(text, (earlier, later), comes_true)

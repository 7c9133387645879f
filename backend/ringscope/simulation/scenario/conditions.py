"""Parse conditions, which the `EXPECT` lines of scenarios and the steps of lessons share.

A *condition* describes the state of a run at one moment, such as `peer 3 is down`. It consists of
one or more *facts* joined by `and`, and each fact may begin with `not`. This module only reads the
text. `checking.expectations.facts` evaluates it.
"""

import re
from collections.abc import Sequence
from contextlib import suppress
from typing import Literal, NamedTuple

from ringscope.actions.line_parser import ScenarioError, tokenize
from ringscope.support.intake.values import UnreadableError, read_whole, read_word, shown, suggest

type FactKind = Literal[
    "tick", "members", "all-listed", "peer", "observers", "operation", "answer", "copies",
    "all-copies", "placed", "all-placed", "property", "lost", "messages", "attribute",
]  # fmt: skip

#: The properties that a condition can name. A test compares them with `checking.properties`.
PROPERTY_NAMES = (
    "replicas", "durability", "consistency", "completeness", "accuracy", "agreement", "progress",
    "code", "invariant", "eventually", "detection", "convergence",
)  # fmt: skip
#: A whole number, which may have separators between its digits.
NUMBER = r"(?>\d++(?:[,._'’]\d++)*)"
_NEGATIONS = r"(?i)(?:not\s+)*"
_QUOTED_OR_AND = r'(?<!\S)"(?>(?:[^"\\]|\\.)*)"|(?<=\s)(and|AND)(?=\s)'
_BOUND = "(at least |at most |)"


class ConditionForm(NamedTuple):
    """One kind of fact.

    Attributes:
        example: A valid fact. The words in parentheses are alternatives.
        meaning: An explanation for the editor.
        pattern: A regular expression whose groups are the arguments of the fact.
    """

    kind: FactKind
    example: str
    meaning: str
    pattern: str


CONDITION_FORMS: Sequence[ConditionForm] = (
    ConditionForm("tick", "tick 120", "Ticks 0 to 119 are complete.", r"tick (\d+)"),
    ConditionForm(
        "members", "members 10", "Exactly this many peers are live members.", r"members (\d+)"
    ),
    ConditionForm(
        "all-listed",
        "all list each other",
        "Each running peer lists exactly the other running peers.",
        r"all list each other",
    ),
    ConditionForm(
        "peer",
        "peer 3 is up (down, member, leaving)",
        "The peer is in this state.",
        r"peer (\d+) is (up|down|member|leaving)",
    ),
    ConditionForm(
        "observers",
        "peer 3 suspected (listed, removed) by all (any, nobody, 4 peers, peer 7)",
        "What the other live members know about the peer now. A number of peers is a minimum.",
        r"peer (\d+) (?:is )?(listed|suspected|removed) by (all|any|nobody|\d+ peers?|peer \d+)",
    ),
    ConditionForm(
        "operation",
        "operation 3 ends (starts, succeeds, fails, times out, is lost)",
        "The third client operation of the run has done this.",
        r"operation (\d+) (starts|ends|succeeds|fails|times out|is lost)",
    ),
    ConditionForm(
        "answer",
        "operation 3 returns black",
        "The third client operation of the run has succeeded with this value.",
        r"operation (\d+) returns (.+)",
    ),
    ConditionForm(
        "copies",
        "key coffee has 3 copies (at least 3, at most 3)",
        "This many running peers hold the newest value of the key.",
        rf"key (.+) has {_BOUND}(\d+) cop(?:y|ies)",
    ),
    ConditionForm(
        "placed",
        "key coffee is on its replicas",
        "The live peers that follow the key on the ring hold its newest value. Others may, too.",
        r"key (.+) is on its replicas",
    ),
    ConditionForm(
        "all-copies",
        "every key has 3 copies (at least 3, at most 3)",
        "Each key that was written and not deleted has this many copies of its newest value.",
        rf"every key has {_BOUND}(\d+) cop(?:y|ies)",
    ),
    ConditionForm(
        "all-placed",
        "every key is on its replicas",
        "Each key that was written and not deleted is on the live peers that follow it.",
        r"every key is on its replicas",
    ),
    ConditionForm(
        "property",
        "property agreement holds (is open, is violated)",
        "The guarantee has this status.",
        rf"property ({'|'.join(PROPERTY_NAMES)}) (holds|is open|is violated)",
    ),
    ConditionForm("lost", "message lost", "A message was lost in the last tick.", r"message lost"),
    ConditionForm(
        "messages",
        "at most (at least) 900 store (membership) messages",
        "The messages that were sent so far, including lost ones. Without a layer, both count.",
        r"(at most|at least) (\d+) (store |membership |)messages?",
    ),
    ConditionForm(
        "attribute",
        "1 peer has role leader",
        "Exactly this many running nodes have an attribute with this value.",
        r"(\d+) peers? ha(?:s|ve) (\S+) (.+)",
    ),
)


class Fact(NamedTuple):
    """One part of a condition. `arguments` are the groups of its pattern, in standard spelling."""

    kind: FactKind
    arguments: tuple[str, ...]
    is_negated: bool = False

    @property
    def peers(self) -> list[int]:
        """The numbers of the peers that the fact names."""
        if self.kind not in ("peer", "observers"):
            return []
        return list(map(int, [self.arguments[0], *re.findall(r"peer (\d+)", self.arguments[-1])]))

    @property
    def transaction(self) -> int | None:
        """The number of the operation that the fact names, or None."""
        return int(self.arguments[0]) if self.kind in ("operation", "answer") else None

    @property
    def key(self) -> str | None:
        """The key that the fact names, as it is written, or None."""
        return self.arguments[0] if self.kind in ("copies", "placed") else None

    @property
    def guarantee(self) -> str | None:
        """The name of the property that the fact depends on, or None."""
        if self.kind == "all-listed":
            return "completeness"
        return self.arguments[0] if self.kind == "property" else None


class Condition(NamedTuple):
    """A parsed condition. It is true if all of its `facts` are."""

    text: str
    facts: tuple[Fact, ...]


def parse_condition(text: str) -> Condition:
    """Parse a condition such as `peer 3 is down and not message lost`.

    Raises `ScenarioError`, with examples of valid forms, if `text` is not a condition.
    """
    text = text.strip()
    facts = []
    start = 0
    for found in re.finditer(_QUOTED_OR_AND, text):
        if found[1]:
            facts.append(_parse_fact(text[start : found.start()].strip()))
            start = found.end()
    facts.append(_parse_fact(text[start:].strip()))
    return Condition(text, tuple(facts))


def unquote(text: str) -> str:
    """Return the key or value that `text` means, which may be in quotes of any kind."""
    with suppress(ScenarioError):
        words = tokenize(text)
        if len(words) == 1 and words[0].quoted:
            return words[0].text
    return read_word(text)


def _parse_fact(text: str) -> Fact:
    negations = re.match(_NEGATIONS, text)
    assert negations is not None
    is_negated = len(negations[0].split()) % 2 == 1  # "not not" cancels out.
    text = text[negations.end() :]
    for form in CONDITION_FORMS:
        lenient = form.pattern.replace(" ", r"\s++").replace(r"(\d+)", f"({NUMBER})")
        lenient = lenient.replace("peer", "(?:peer|node)")
        if found := re.fullmatch(f"{lenient}[.,;]?", text, re.IGNORECASE):
            group_patterns = re.findall(r"\((?!\?)(.*?)\)", form.pattern)
            arguments = map(_normalize_group, found.groups(), group_patterns, strict=False)
            return Fact(form.kind, tuple(arguments), is_negated)
    raise ScenarioError(f"{text[:200]!r} is not a condition; {_suggest_forms(text)}")


def _suggest_forms(text: str) -> str:
    words = text.lower().split() or [""]
    if words[0] in PROPERTY_NAMES:
        return f"write property {words[0]} holds"
    if words[0] == "property" and words[1:] and words[1] not in PROPERTY_NAMES:
        meant = suggest(words[1], PROPERTY_NAMES)
        advice = f"did you mean {meant}?" if meant else f"use one of {', '.join(PROPERTY_NAMES)}"
        return f"there is no property {shown(words[1])}; {advice}"
    examples = [form.example for form in CONDITION_FORMS]
    similar = [example for example in examples if example.split()[0] == words[0]]
    return f"use a form such as {' or '.join(similar or examples)}"


def _normalize_group(text: str, pattern: str) -> str:
    """Return one argument of a condition in standard spelling, such as "peer 3" for "Node 3".

    `pattern` is the regex that matched `text`. If it matches free text, such as a key, `text` is
    returned unchanged.
    """
    if pattern in (".+", r"\S+"):
        return text
    try:
        words = re.sub(NUMBER, lambda number: str(read_whole(number[0])), text)
    except UnreadableError as error:
        raise ScenarioError(f"a number in a condition {error}") from None
    return " ".join(words.upper().lower().replace("node", "peer").split())

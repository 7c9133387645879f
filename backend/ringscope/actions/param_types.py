"""The types of the parameters of timeline actions.

A type defines how a value is parsed, formatted, described and entered in a form. For example, the
field `every: Ticks` is parsed from `EVERY 4`, formatted in the same way, described as "4 ticks",
and shown as a number input in the dashboard.
"""

import re
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from typing import Annotated, Any, ClassVar, Literal, NamedTuple

import msgspec

from ringscope.actions.line_parser import LineParser, ScenarioError, quote_word
from ringscope.support.intake.values import read_peers, read_probability, read_range, read_whole
from ringscope.support.phrasing import join_words, verb

#: The maximum length of a run in ticks, which also limits every duration on a timeline line.
MAX_TICKS = 100_000

#: The kinds of input fields in a form. See `FaultField`.
FieldKind = Literal[
    "peer",
    "newcomer",
    "peers",
    "groups",
    "probability",
    "ticks",
    "offset",
    "range",
    "until",
    "key",
    "count",
    "message",
    "receivers",
]


class FaultField(msgspec.Struct, frozen=True):
    """One input field of the dashboard's form for a fault.

    The form builds a scenario line from its fields, in order. Each field adds its keyword `before`
    and its value, as in `UNTIL 200`. An empty `optional` field adds nothing. The fields `FROM` and
    `TO` must be filled in together or not at all, and so must `BETWEEN` and `AND`.

    `kind` decides what may be entered:

    - `peer`, `newcomer`: the number of an existing peer, or of a peer that joins.
    - `receivers`: peer numbers and ranges, such as `1,4-6`.
    - `peers`: the same, or ALL or OTHERS.
    - `groups`: several lists of peer numbers and ranges, separated by `|`.
    - `probability`: a number from 0 to 1.
    - `ticks`, `offset`: a number of ticks. An offset may be negative.
    - `range`: a number of ticks, or a range such as `1-4`.
    - `until`, `key`, `count`, `message`: a tick, a key, a number, or a kind of message.
    """

    name: str
    kind: FieldKind
    label: str
    before: str = ""
    example: str = ""
    optional: bool = False


class ParamType:
    """Defines how one type of parameter is parsed, formatted, described and entered in a form.

    Attributes:
        input_kind: The kind of form field for the value. None if it needs no field, or several.
        expected: A description of the value for error messages, such as "a peer".
        keyword: Whether a keyword precedes the value, as in `UNTIL 300`.
        word: That keyword. If empty, the parameter's name in upper case is used.
        meaning: An explanation of that keyword.
        leading_words: The words with which the value itself can begin, such as `FROM` for links.
        words: Maps the keywords inside a value to their explanations.
    """

    input_kind: FieldKind | None = None
    example: str
    expected: str
    label = "{name}"
    keyword = False
    word = meaning = ""
    leading_words: tuple[str, ...] = ()
    words: ClassVar[Mapping[str, str]] = {}

    def parse(self, line: LineParser) -> Any:
        """Consume a value of this type from `line`, or raise `ScenarioError` if it is invalid."""
        raise NotImplementedError

    def format(self, value: Any) -> str:
        """Format `value` as it is written on a timeline line, so that `parse` can read it back."""
        return str(value)

    def describe(self, value: Any) -> str:
        """Format `value` for use in a sentence, such as "4 ticks"."""
        return self.format(value)

    def short_label(self, value: Any) -> str:
        """Return a very short label for `value`, such as "+3", or "" if the type has none."""
        return ""

    def peers_in(self, value: Any) -> Iterable[int]:
        """Return the peers that the parsed `value` names, except for a new peer that is joining."""
        return ()

    def rename_peers(self, value: Any, names: Mapping[int, int]) -> Any:
        """Return `value` with its peer numbers replaced according to the mapping `names`."""
        return value

    def keyword_for(self, name: str) -> str:
        """Return the keyword of the parameter `name` in a scenario, such as `UNTIL`, or ""."""
        return (self.word or name.upper()) if self.keyword else ""

    def form_fields(self, name: str, value: Any, optional: bool) -> Iterator[FaultField]:
        """Yield the form fields for the parameter `name`.

        `value` is shown as the example. If it is None, the type's own example is used.
        """
        if self.input_kind is not None:
            label = self.label.format(name=name).capitalize()
            before = self.keyword_for(name)
            example = self.example if value is None else self.format(value)
            yield FaultField(name, self.input_kind, label, before, example, optional)


class PeerType(ParamType):
    input_kind = "peer"
    example = "3"
    expected = "a peer"

    def parse(self, line: LineParser) -> int:
        found = line.words[0].text if line.words else ""
        try:
            return line.take_int(1, line.peers, self.expected)
        except ScenarioError:
            # Faults of links take lists and ranges, so users expect that here too.
            if re.fullmatch(r"\d+([-,]\d+)+|ALL", found, re.IGNORECASE):
                expected = f"one peer from 1 to {line.peers}"
                raise line.error(expected, found, "write one line for each peer") from None
            raise

    def peers_in(self, value: int) -> Iterable[int]:
        return (value,)

    def rename_peers(self, value: int, names: Mapping[int, int]) -> int:
        return names.get(value, value)


class ViaType(PeerType):
    keyword = True


class SenderType(PeerType):
    keyword = True
    word = "FROM"
    meaning = "The peer that sends the message."


class NewcomerType(ParamType):
    input_kind = "newcomer"
    example = "11"
    expected = "a peer"

    def parse(self, line: LineParser) -> int:
        return line.take_int(1, line.peers + 1, self.expected)

    def rename_peers(self, value: int, names: Mapping[int, int]) -> int:
        return names.get(value, value)


class ProbabilityType(ParamType):
    input_kind = "probability"
    example = "0.3"
    expected = "a probability from 0 to 1"

    def parse(self, line: LineParser) -> float:
        return abs(line.read(line.take_token(self.expected).text, self.expected, read_probability))

    def format(self, value: float) -> str:
        return repr(value).removesuffix(".0")

    def describe(self, value: float) -> str:
        return f"{100 * value:.4g} %"

    short_label = describe


class ChanceType(ProbabilityType):
    keyword = True
    meaning = "The probability that a message is affected. By default, all messages are affected."


class TicksType(ParamType):
    input_kind = "ticks"
    example = "4"
    expected = "a number of ticks"
    keyword = True
    label = "{name} (ticks)"
    meaning = "The number of ticks."

    def __init__(self, least: int = 1) -> None:
        self.least = least

    def parse(self, line: LineParser) -> int:
        return line.take_int(self.least, MAX_TICKS, self.expected)

    def describe(self, value: int) -> str:
        return "1 tick" if value == 1 else f"{value} ticks"


class OffsetType(ParamType):
    input_kind = "offset"
    example = "-20"
    expected = "a number of ticks (negative if the clock is behind)"
    keyword = True
    label = "{name} (ticks)"

    def parse(self, line: LineParser) -> int:
        expected = f"{self.expected}, after BY"
        word = line.take_token(expected).text
        if not (offset := line.read(word, expected, read_whole, -MAX_TICKS, MAX_TICKS)):
            raise line.error(expected, word)
        return offset

    def describe(self, value: int) -> str:
        ticks = "1 tick" if abs(value) == 1 else f"{abs(value)} ticks"
        return f"{ticks} {'ahead' if value > 0 else 'behind'}"

    def short_label(self, value: int) -> str:
        return f"{value:+}"


class UntilType(ParamType):
    input_kind = "until"
    example = "200"
    expected = "a tick"
    keyword = True
    label = "Until tick"
    meaning = "The first tick without the fault. By default, the fault lasts to the end of the run."

    def parse(self, line: LineParser) -> int:
        word = line.take_token("a tick after UNTIL").text
        later = f"an UNTIL tick that is later than its first tick ({line.tick})"
        until = line.read(word, later, read_whole, line.tick + 1)
        if line.ticks is not None and until > line.ticks:
            raise line.error(f"an UNTIL tick of at most {line.ticks} (the end of the run)", word)
        return until


class SpanType(ParamType):
    input_kind = "range"
    example = "1-4"
    expected = f"a number of ticks from 1 to {MAX_TICKS}, or a range such as 1-4"
    label = "Extra ticks"

    def parse(self, line: LineParser) -> tuple[int, int]:
        word = line.take_range(self.expected)
        least, most = line.read(word, self.expected, read_range, 0, MAX_TICKS)
        if not most:
            raise line.error(self.expected, word)
        return least, most

    def format(self, value: tuple[int, int]) -> str:
        return str(value[0]) if value[0] == value[1] else f"{value[0]}-{value[1]}"

    def describe(self, value: tuple[int, int]) -> str:
        least, most = value
        amount = f"{least} to {most}" if least < most else str(most)
        return f"{amount} {verb(most, 'tick', 'ticks')}"

    def short_label(self, value: tuple[int, int]) -> str:
        return f"+{self.format(value)}"


class LatenessType(SpanType):
    example = "12"
    keyword = True


class OrdinalType(ParamType):
    input_kind = "count"
    example = "2"
    expected = "the number of a message"
    keyword = True
    meaning = (
        "Which of the matching messages is affected: 1 is the first from this tick on, 2 is the "
        "second, and so on. The default is 1."
    )

    def parse(self, line: LineParser) -> int:
        return line.take_int(1, MAX_TICKS, self.expected)

    def describe(self, value: int) -> str:
        if value // 10 % 10 == 1:
            ending = "th"
        else:
            ending = {1: "st", 2: "nd", 3: "rd"}.get(value % 10, "th")
        return "next" if value == 1 else f"{value}{ending}"


class CountType(ParamType):
    input_kind = "count"
    example = "2"
    expected = "a number of replicas"
    label = "How many"

    def parse(self, line: LineParser) -> int:
        return line.take_int(1, line.peers, self.expected)


class TextType(ParamType):
    input_kind: FieldKind | None = "key"

    def __init__(self, example: str, may_be_empty: bool = False) -> None:
        self.expected = f"a {example}"
        self.example = example
        self._may_be_empty = may_be_empty

    def parse(self, line: LineParser) -> str:
        text = line.take_text(self.expected)
        if not text and not self._may_be_empty:
            raise line.error(f"{self.expected} that is not empty", text)
        return text

    def format(self, value: str) -> str:
        return quote_word(value, is_key=not self._may_be_empty)


class MessageKindType(TextType):
    input_kind = "message"
    label = "Kind of message"

    def __init__(self) -> None:
        super().__init__("kind of message")
        self.example = "reply"


class FlagType(ParamType):
    example = ""
    expected = ""
    keyword = True

    def parse(self, line: LineParser) -> bool:
        return True

    def format(self, value: bool) -> str:
        return ""


# --- peers ----------------------------------------------------------------------------------------


class LinkSet(NamedTuple):
    """The network links from `sources` to `targets`, and also the reverse links if `both`.

    If `sources` or `targets` is None, it stands for all peers, including those that join later.
    `others` narrows this down: with `others="targets"`, the targets are all peers except the
    sources, and likewise for "sources".
    """

    sources: tuple[int, ...] | None
    targets: tuple[int, ...] | None
    both: bool = False
    others: Literal["sources", "targets"] | None = None

    def __str__(self) -> str:
        first, between = self.keywords
        here, there = self.format_sides(peer_ranges, "ALL", "OTHERS")
        return f"{first} {here} {between} {there}"

    def connects(self, source: int, target: int) -> bool:
        """Return whether this set contains the link from `source` to `target`."""
        return self._leads(source, target) or (self.both and self._leads(target, source))

    def _leads(self, source: int, target: int) -> bool:
        here, there, _, others = self
        if others:
            named = here or there or ()
            is_out = source in named and target not in named
            return is_out if others == "targets" else target in named and source not in named
        return (here is None or source in here) and (there is None or target in there)

    @property
    def keywords(self) -> tuple[str, str]:
        """The two keywords with which a scenario writes these links: FROM/TO or BETWEEN/AND."""
        return ("BETWEEN", "AND") if self.both else ("FROM", "TO")

    def format_sides(
        self, name: Callable[[Sequence[int]], str], all_peers: str, others: str
    ) -> tuple[str, str]:
        """Return the texts for the sources and for the targets.

        `name` formats a list of peers. `all_peers` and `others` are the texts for a side that means
        all peers, or all other peers.
        """

        def format_side(peers: Sequence[int] | None, side: str) -> str:
            if peers:
                return name(peers)
            return others if self.others == side else all_peers

        return format_side(self.sources, "sources"), format_side(self.targets, "targets")


class LinksType(ParamType):
    example = "FROM 3 TO OTHERS"
    expected = "links such as FROM 1 TO 2"
    leading_words = ("FROM", "BETWEEN")
    words: ClassVar[Mapping[str, str]] = {
        "FROM": "The peers that send. Only one direction of each link is affected.",
        "TO": "The peers that receive. Only one direction of each link is affected.",
        "BETWEEN": "The peers at one end of the links. Both directions are affected.",
        "AND": "The peers at the other end of the links. Both directions are affected.",
        "ALL": "All peers.",
        "OTHERS": "All peers that are not on the other side.",
    }
    _usual = LinkSet((3,), None, others="targets")

    def parse(self, line: LineParser) -> LinkSet:
        word = line.take_token(self.expected)
        if not any(map(word.is_keyword, self.leading_words)):
            raise line.error("FROM peers TO peers or BETWEEN peers AND peers", word.text)
        first = word.text.upper()
        between = "TO" if first == "FROM" else "AND"
        here = self._side(line, first, between)
        line.expect_keyword(between, "the peers on the other side")
        there = self._side(line, between, "UNTIL")
        self._must_have_links(line, here, there)
        sources, targets = (None if isinstance(side, str) else side for side in (here, there))
        others: Any = None
        if here == "OTHERS":
            others = "sources"
        elif there == "OTHERS":
            others = "targets"
        return LinkSet(sources, targets, first == "BETWEEN", others)

    @staticmethod
    def _side(line: LineParser, after: str, before: str) -> tuple[int, ...] | str:
        words = line.take_until(before)
        if words.upper() in ("ALL", "OTHERS"):
            return words.upper()
        expected = f"peers from 1 to {line.peers}, ALL or OTHERS after {after}"
        return parse_peers(line, words, expected, set())

    @staticmethod
    def _must_have_links(
        line: LineParser, here: Sequence[int] | str, there: Sequence[int] | str
    ) -> None:
        if here == there == "OTHERS":
            raise ScenarioError(
                f"{line.verb} has OTHERS on both sides; specify peers on one side, as in FROM 1 "
                "TO OTHERS"
            )
        if "OTHERS" in (here, there):
            named = there if here == "OTHERS" else here
            if named == "ALL" or len(named) == line.peers:
                raise ScenarioError(
                    f"{line.verb} has all peers on one side, so OTHERS is empty; write ALL on "
                    "both sides, or list fewer peers"
                )
        if here == there and len(here) == 1:
            raise ScenarioError(
                f"{line.verb} has peer {here[0]} on both sides, but a peer has no link to itself; "
                "use a different peer on one side"
            )

    def describe(self, value: LinkSet | None) -> str:
        if value is None:
            return ""
        here, there = value.format_sides(describe_peers, "all peers", "all others")
        return f" between {here} and {there}" if value.both else f" from {here} to {there}"

    def peers_in(self, value: LinkSet) -> Iterable[int]:
        return (*(value.sources or ()), *(value.targets or ()))

    def form_fields(self, name: str, value: LinkSet | None, optional: bool) -> Iterator[FaultField]:
        links = value or self._usual
        sides = zip(
            ("sources", "targets"),
            links.keywords,
            links.format_sides(peer_ranges, "ALL", "OTHERS"),
            strict=True,
        )
        for side, word, example in sides:
            yield FaultField(side, "peers", word.capitalize(), word, example, optional)

    def rename_peers(self, value: LinkSet, names: Mapping[int, int]) -> LinkSet:
        sources, targets = (side and _renamed(side, names) for side in value[:2])
        return value._replace(sources=sources, targets=targets)


class ReceiversType(ParamType):
    input_kind = "receivers"
    example = "1,2"
    expected = "the peers that receive the message"
    keyword = True
    meaning = "The peers that the message is sent to before the crash."

    def parse(self, line: LineParser) -> tuple[int, ...]:
        expected = f"peers from 1 to {line.peers} after TO"
        return tuple(sorted(parse_peers(line, line.take_until("NUMBER"), expected, set())))

    def format(self, value: Sequence[int]) -> str:
        return peer_ranges(value)

    def describe(self, value: Sequence[int] | None) -> str:
        return f" to {describe_peers(value)}" if value else ""

    def peers_in(self, value: Sequence[int]) -> Iterable[int]:
        return value

    def rename_peers(self, value: Sequence[int], names: Mapping[int, int]) -> tuple[int, ...]:
        return _renamed(value, names)


class GroupsType(ParamType):
    input_kind = "groups"
    example = "1-3 | 4,5"
    expected = "at least one group of peers"

    def parse(self, line: LineParser) -> tuple[tuple[int, ...], ...]:
        words = line.take_until("UNTIL")
        if not words:
            raise line.error(self.expected)
        named: set[int] = set()  # A peer can only be in one group.
        expected = f"groups of peers from 1 to {line.peers}"
        return tuple(parse_peers(line, part, expected, named) for part in re.split("[|｜]", words))

    def format(self, value: Sequence[Sequence[int]]) -> str:
        return " | ".join(map(peer_ranges, value))

    def describe(self, value: Sequence[Sequence[int]]) -> str:
        return self.format(value) if len(value) > 1 else f"{self.format(value)} | the others"

    def peers_in(self, value: Sequence[Sequence[int]]) -> Iterable[int]:
        return (peer for group in value for peer in group)

    def rename_peers(self, value: Any, names: Mapping[int, int]) -> tuple[tuple[int, ...], ...]:
        return tuple(_renamed(group, names) for group in value)


def parse_peers(line: LineParser, text: str, expected: str, named: set[int]) -> tuple[int, ...]:
    """Parse `text` as a list of peers such as `1,2,5-8`, and also add them to the set `named`.

    Raises `ScenarioError` if the list is invalid or a peer is already in `named`. `line` is the
    line that `text` came from, and `expected` describes a valid list for the error message.
    """
    if not text:
        raise line.error(expected)
    peers: list[int] = []
    for span in line.read(text, expected, read_peers, line.peers):
        if twice := named.intersection(span):
            raise ScenarioError(
                f"{line.verb} lists peer {min(twice)} twice; list each peer only once"
            )
        named.update(span)
        peers.extend(span)
    return tuple(peers)


def _renamed(peers: Iterable[int], names: Mapping[int, int]) -> tuple[int, ...]:
    return tuple(sorted(names.get(peer, peer) for peer in peers))


def _format_ranges(peers: Sequence[int]) -> list[str]:
    """Return `peers` as strings, with three or more in a row as a range: `["1-3", "7", "8"]`."""
    found: list[list[int]] = []
    for peer in peers:
        if found and peer == found[-1][-1] + 1:
            found[-1].append(peer)
        else:
            found.append([peer])
    words: list[str] = []
    for run in found:
        words += [f"{run[0]}-{run[-1]}"] if len(run) >= 3 else map(str, run)
    return words


def peer_ranges(peers: Sequence[int]) -> str:
    """Format `peers` for a timeline line, as in `1,2,5-8`."""
    return ",".join(_format_ranges(peers))


def describe_peers(peers: Sequence[int]) -> str:
    """Format `peers` for a sentence, as in `peers 1-3, 7 and 9`."""
    return f"{verb(len(peers), 'peer', 'peers')} {join_words(_format_ranges(sorted(peers)))}"


Peer = Annotated[int, PeerType()]
Newcomer = Annotated[int, NewcomerType()]
Sender = Annotated[int, SenderType()]
Receivers = Annotated[tuple[int, ...], ReceiversType()]
Via = Annotated[int, ViaType()]
Probability = Annotated[float, ProbabilityType()]
Ticks = Annotated[int, TicksType()]
TicksFromTwo = Annotated[int, TicksType(2)]
Offset = Annotated[int, OffsetType()]
Until = Annotated[int | None, UntilType()]
Span = Annotated[tuple[int, int], SpanType()]
Lateness = Annotated[tuple[int, int], LatenessType()]
Chance = Annotated[float, ChanceType()]
Ordinal = Annotated[int, OrdinalType()]
Count = Annotated[int, CountType()]
MessageKind = Annotated[str, MessageKindType()]
Key = Annotated[str, TextType("key")]
Text = Annotated[str, TextType("value", may_be_empty=True)]
Flag = Annotated[bool, FlagType()]
Links = Annotated[LinkSet, LinksType()]
Groups = Annotated[tuple[tuple[int, ...], ...], GroupsType()]

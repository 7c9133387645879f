"""The base class of all facts, and the words that several of them share."""

import re
from collections.abc import Mapping, Sequence
from typing import ClassVar, TypeAlias

import msgspec

from ringscope.phrasing import capitalize, join_words, peer_list, verb

#: A sentence names at most this many peers, lines or changes, and counts the others.
NAMED = 6
#: Root causes are named up to this number.
_CAUSES = 10

#: By injected line, what a person did with it, as in `crashed peer 3 at tick 40`.
Deeds: TypeAlias = Mapping[str, str]
NO_DEEDS: Deeds = {}


def _kind(class_name: str) -> str:
    return re.sub(r"(?<=.)(?=[A-Z])", "-", class_name).lower()


class Fact(msgspec.Struct, frozen=True, tag_field="kind", tag=_kind):
    """A statement about a run, which its events can confirm or refute.

    tick: when it happened, or until when it did not; peers: those that it is about.
    """

    tick: int
    peers: Sequence[int]

    #: Whether it tells of a run without its `deeds`.
    undoes: ClassVar[bool] = False

    @property
    def text(self) -> str:
        """The fact in words."""
        raise NotImplementedError

    @property
    def who(self) -> str:
        """Its peers as the beginning of a sentence."""
        return capitalize(peer_list(self.peers, 2 * NAMED))


class Fates(msgspec.Struct, frozen=True):
    """Messages that did not arrive in time: their number by fate, and the `lines` behind that."""

    counts: Mapping[str, int]
    lines: Sequence[str]

    @property
    def clause(self) -> str:
        """For example `of 4 messages 3 were lost and 1 was sent too late (AT 40 DROP 0.5)`."""
        total = sum(self.counts.values())
        were = {1: "the message was", 2: "both messages were"}
        text = f"{were.get(total, f'all {total} messages were')} {next(iter(self.counts))}"
        if len(self.counts) > 1:
            parts = [f"{n} {verb(n, 'was', 'were')} {fate}" for fate, n in self.counts.items()]
            text = f"of {total} messages {join_words(parts)}"
        return text + in_brackets(self.lines)


def in_brackets(lines: Sequence[str]) -> str:
    """Return ` (AT 1 FAIL 2 and AT 1 FAIL 3)`; nothing if there is no line."""
    return f" ({join_words(lines)})" if lines else ""


def because(lines: Sequence[str], deeds: Deeds) -> str:
    """Return `because of AT 1 FAIL 2`, `because you crashed peer 2 at tick 1`, or both."""
    written, done = written_and_done(lines, deeds)
    return ", and ".join(
        f"{lead} {some}" for lead, some in (("because of", written), ("because you", done)) if some
    )


def written_and_done(lines: Sequence[str], deeds: Deeds) -> tuple[str, str]:
    """Return the `lines` that nobody injected, and the deeds behind the others."""
    written = [one for one in lines if one not in deeds]
    done = [deeds[one] for one in lines if one in deeds]
    return join_words(written, _CAUSES), join_words(done, _CAUSES)


def name_copy(value: str | None) -> str:
    """Return the value of a copy in quotes, or `the tombstone`."""
    return "the tombstone" if value is None else f"'{value}'"

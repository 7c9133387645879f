"""`Fact`, the base class for the statements in an explanation, and helpers to word them."""

import re
from collections.abc import Mapping, Sequence
from typing import ClassVar

import msgspec

from ringscope.support.phrasing import capitalize, join_words, peer_list, verb

#: A sentence names at most this many peers, lines or changes, and counts the others.
NAMED = 6
#: A sentence names at most this many root causes.
_MAX_NAMED_CAUSES = 10

#: Maps each injected scenario line to what the user did, such as `crashed peer 3 at tick 40`.
type Deeds = Mapping[str, str]
NO_DEEDS: Deeds = {}


def _kind(class_name: str) -> str:
    return re.sub(r"(?<=.)(?=[A-Z])", "-", class_name).lower()


class Fact(msgspec.Struct, frozen=True, tag_field="kind", tag=_kind):
    """A statement about a run that can be checked against the run's events.

    Attributes:
        tick: When it happened. For something that did not happen, usually the last tick considered.
        peers: The peers that the statement is about.
    """

    tick: int
    peers: Sequence[int]

    #: Whether the fact describes a run without the user's actions, so that they follow "Had you
    #: not".
    undoes: ClassVar[bool] = False

    @property
    def text(self) -> str:
        """The fact as text for the user."""
        raise NotImplementedError

    @property
    def who(self) -> str:
        """The fact's peers as the subject of a sentence, such as `Peers 1 and 2`."""
        return capitalize(peer_list(self.peers, 2 * NAMED))


class Fates(msgspec.Struct, frozen=True):
    """A summary of messages that did not arrive in time.

    `counts` has their number by delivery outcome, such as "lost". `lines` has the scenario lines of
    the faults responsible.
    """

    counts: Mapping[str, int]
    lines: Sequence[str]

    @property
    def clause(self) -> str:
        """The summary as a clause, such as `both messages were lost (AT 40 DROP 0.5)`."""
        total = sum(self.counts.values())
        were = {1: "the message was", 2: "both messages were"}
        text = f"{were.get(total, f'all {total} messages were')} {next(iter(self.counts))}"
        if len(self.counts) > 1:
            parts = [
                f"{n} {verb(n, 'was', 'were')} {delivery_outcome}"
                for delivery_outcome, n in self.counts.items()
            ]
            text = f"of {total} messages, {join_words(parts)}"
        return text + in_brackets(self.lines)


def in_brackets(lines: Sequence[str]) -> str:
    """Return the lines in parentheses, as in ` (AT 1 FAIL 2 and AT 1 FAIL 3)`. Empty if none."""
    return f" ({join_words(lines)})" if lines else ""


def because(lines: Sequence[str], deeds: Deeds) -> str:
    """Return a clause that names scenario lines as the cause, such as `because of AT 1 FAIL 2`.

    Lines that the user injected (those in `deeds`) read `because you crashed peer 2 at tick 1`.
    """
    written, done = written_and_done(lines, deeds)
    return ", and ".join(
        f"{lead} {phrase}"
        for lead, phrase in (("because of", written), ("because you", done))
        if phrase
    )


def written_and_done(lines: Sequence[str], deeds: Deeds) -> tuple[str, str]:
    """Return two lists in words: the actions from the scenario file, and those the user added.

    `lines` are actions such as `AT 1 FAIL 2`. An action that is a key of `deeds` goes into the
    second text, worded as given there, such as `crashed peer 2 at tick 1`.
    """
    written = [line for line in lines if line not in deeds]
    done = [deeds[line] for line in lines if line in deeds]
    return join_words(written, _MAX_NAMED_CAUSES), join_words(done, _MAX_NAMED_CAUSES)


def name_copy(value: str | None) -> str:
    """Return the value of a copy in quotes, or `the tombstone` if it is None."""
    return "the tombstone" if value is None else f"'{value}'"

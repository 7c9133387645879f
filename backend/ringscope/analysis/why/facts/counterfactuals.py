"""Facts about what would have happened without some scenario `lines`, or with one change."""

from collections.abc import Sequence

from ringscope.analysis.why.facts.fact import NAMED, NO_DEEDS, Deeds, Fact, written_and_done
from ringscope.events import Outcome
from ringscope.support.phrasing import OUTCOME_WORDS, join_words, pluralize, verb

#: A sentence names at most this many doubtful causes.
_FEW = 4


def without_clause(lines: Sequence[str], deeds: Deeds) -> str:
    """Return the start of a sentence about a run without `lines`, as in `Without AT 1 FAIL 2,`."""
    written, done = written_and_done(lines, deeds)
    # "Not" is repeated, because in "you had not A and B" it could apply to A alone.
    added = [deeds[line] for line in lines if line in deeds]
    if len(added) == 2:
        done = " and had not ".join(added)
    if not written:
        return f"If you had not {done},"
    if not done:
        return f"Without {written},"
    return f"Without {written}, and if you had not {done},"


class OperationOtherwise(Fact, frozen=True):
    """Without the scenario `lines`, the operation would have ended in `tick` with `outcome`.

    Attributes:
        got: Its result in that run, as displayed. Only set if the actual result was wrong.
        is_right: Whether the result in that run is known to be correct.
        took: Its duration in that run, in ticks. Only set if the actual operation was slow.
    """

    lines: Sequence[str]
    transaction: int
    outcome: Outcome
    got: str = ""
    is_right: bool = False
    took: int | None = None
    deeds: Deeds = NO_DEEDS

    undoes = True

    @property
    def text(self) -> str:
        done = f"got {self.got}" if self.got else OUTCOME_WORDS[self.outcome].participle
        end = f"{done} at tick {self.tick}"
        if self.took is not None:
            end = f"taken {self.took} ticks"
        rightly = ", which is correct" if self.is_right else ""
        return f"{without_clause(self.lines, self.deeds)} the operation would have {end}{rightly}."


class OperationsUnchanged(Fact, frozen=True):
    """States which client operations end differently if the actions in `lines` are left out.

    `others` has their numbers, and is empty if nothing changes. Only operations up to `tick` count.
    """

    lines: Sequence[str]
    others: Sequence[int]

    @property
    def text(self) -> str:
        if not self.others:
            return (
                f"Without this event, every operation up to tick {self.tick} would have had the "
                "same result."
            )
        operations = (
            f"{verb(len(self.others), 'operation', 'operations')} {join_words(self.others, NAMED)}"
        )
        return f"Without this event, {operations} would have had a different result."


class PropertyOtherwise(Fact, frozen=True):
    """Without the scenario `lines`, the property `name` is not violated up to `tick`.

    `is_end` is true if `tick` is the last tick of the run.
    """

    lines: Sequence[str]
    name: str
    is_end: bool
    deeds: Deeds = NO_DEEDS

    undoes = True

    @property
    def text(self) -> str:
        until = "" if self.is_end else f" up to tick {self.tick}"
        without = without_clause(self.lines, self.deeds)
        return f"{without} the property would not have been violated{until}."


class ViolatedAnyway(Fact, frozen=True):
    """The property `name` also fails in a run without faults. `lines` are the faults left out."""

    lines: Sequence[str]
    name: str

    @property
    def text(self) -> str:
        return "The property is also violated without the faults."


class ListOtherwise(Fact, frozen=True):
    """States whether a peer would list `member` if the actions in `lines` were left out."""

    member: int
    is_listed: bool
    lines: Sequence[str]
    deeds: Deeds = NO_DEEDS

    undoes = True

    @property
    def text(self) -> str:
        would = "would" if self.is_listed else "would not"
        return (
            f"{without_clause(self.lines, self.deeds)} peer {self.peers[0]} {would} list peer "
            f"{self.member}."
        )


class CheckOtherwise(Fact, frozen=True):
    """States that a failed grading check would pass if the actions in `lines` were left out."""

    lines: Sequence[str]
    check: str
    deeds: Deeds = NO_DEEDS

    undoes = True

    @property
    def text(self) -> str:
        return f"{without_clause(self.lines, self.deeds)} the check would have passed."


class MaybeLuck(Fact, frozen=True):
    """States that omitting any one action in `lines` avoids the problem, perhaps by coincidence.

    Attributes:
        has_roots: Whether the explanation also names definite causes.
        transaction: The operation that is being explained, or 0.
        name: The property that is being explained, or empty.
        peers: If a suspicion or removal is being explained, the peer that made it and its target.
    """

    lines: Sequence[str]
    has_roots: bool
    transaction: int = 0
    name: str = ""

    @property
    def text(self) -> str:
        lines = " or without ".join(self.lines[:_FEW])
        more = len(self.lines) - _FEW
        rest = verb(more, "one other line", f"any one of {more} other lines")
        others = f", or without {rest}" if more > 0 else ""
        also = "also " if self.has_roots else ""
        return (
            f"The problem {also}disappears without {lines}{others}. But that may be a coincidence."
        )


class WithMoreTime(Fact, frozen=True):
    """With the timeout `longer` instead of `timeout`, the operation is answered in `took` ticks."""

    transaction: int
    timeout: int
    longer: int
    took: int

    @property
    def text(self) -> str:
        return (
            f"The timeout was too short. With OPERATION_TIMEOUT: {self.longer} instead of "
            f"{self.timeout}, the operation gets an answer after {self.took} ticks."
        )


class WithDisks(Fact, frozen=True):
    """If the restarts in `lines` kept their disks, the operation would end with `outcome`.

    `tick` is the tick in which it would end.
    """

    lines: Sequence[str]
    transaction: int
    outcome: Outcome

    @property
    def text(self) -> str:
        lines = join_words(self.lines, NAMED)
        done = OUTCOME_WORDS[self.outcome].participle
        return (
            f"If you add KEEP to {lines}, the disks are kept. The operation would then have "
            f"{done} at tick {self.tick}."
        )


class StillInForce(Fact, frozen=True):
    """States that only some faults blamed for a timeout, those in `lines`, were still active."""

    lines: Sequence[str]
    transaction: int

    @property
    def text(self) -> str:
        were = verb(len(self.lines), "was", "were")
        return (
            f"Several faults caused the timeout, but only {join_words(self.lines, NAMED)} {were} "
            "still active."
        )


class LongOver(Fact, frozen=True):
    """States that the faults in `lines` caused a timeout, but had ended long before, by `tick`."""

    lines: Sequence[str]

    @property
    def text(self) -> str:
        faults = verb(len(self.lines), "this fault", "these faults")
        return f"But {faults} had ended by tick {self.tick}, long before the operation began."


class CauseUnknown(Fact, frozen=True):
    """The cause is not known, because the run has more than `most` actions to search through."""

    most: int

    @property
    def text(self) -> str:
        among = pluralize(self.most, "action")
        return (
            "The cause is not known. Ringscope searches for the cause only in runs with at most "
            f"{among}."
        )


class FailsAnyway(Fact, frozen=True):
    """States that the grading check `check` still fails if the actions in `lines` are left out.

    These are the scenario's `AT` lines and the actions that the user added during the run.
    """

    lines: Sequence[str]
    check: str

    @property
    def text(self) -> str:
        if not self.lines:
            return (
                "No extra faults were added. Your code must handle the faults in the course's test."
            )
        return "The check also fails without the scenario's AT lines and the injected actions."

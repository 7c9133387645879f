"""Facts about other runs: the same one without some `lines`, or with one thing changed."""

from collections.abc import Sequence

from ringscope.events import Outcome
from ringscope.phrasing import OUTCOME_WORDS, join_words, pluralize, verb
from ringscope.why.facts.fact import NAMED, NO_DEEDS, Deeds, Fact, written_and_done

#: Doubtful causes that are named.
_FEW = 4


def _without(lines: Sequence[str], deeds: Deeds) -> str:
    written, done = written_and_done(lines, deeds)
    not_done = f"you not {done},"
    if not written:
        return f"Had {not_done}"
    return f"Without {written}" + (f", and had {not_done}" if done else "")


class OperationOtherwise(Fact, frozen=True):
    """Without `lines` the operation has this `outcome` in this tick.

    got: its result as it is shown, if that is the point; is_right: it is known to be no wrong one.
    took: its ticks, if they are the point.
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
        rightly = ", and rightly so" if self.is_right else ""
        return f"{_without(self.lines, self.deeds)} it would have {end}{rightly}."


class OperationsUnchanged(Fact, frozen=True):
    """Without `lines`, all operations before this tick end as they do but for the `others`."""

    lines: Sequence[str]
    others: Sequence[int]

    @property
    def text(self) -> str:
        if not self.others:
            return f"Without that, every operation up to tick {self.tick} has the same outcome."
        some = (
            f"{verb(len(self.others), 'operation', 'operations')} {join_words(self.others, NAMED)}"
        )
        return f"Without that, {some} would have had another outcome."


class PropertyOtherwise(Fact, frozen=True):
    """Without `lines` the property `name` is not violated up to this tick, or the end."""

    lines: Sequence[str]
    name: str
    is_end: bool
    deeds: Deeds = NO_DEEDS

    undoes = True

    @property
    def text(self) -> str:
        until = "" if self.is_end else f" until tick {self.tick}"
        without = _without(self.lines, self.deeds)
        return f"{without} the property would not have been violated{until}."


class ViolatedAnyway(Fact, frozen=True):
    """Without `lines`, which are all faults so far, the property `name` does not hold either."""

    lines: Sequence[str]
    name: str

    @property
    def text(self) -> str:
        return "It does not hold without the faults, either."


class ListOtherwise(Fact, frozen=True):
    """Without `lines` the observer lists `member` after this tick, or does not."""

    member: int
    is_listed: bool
    lines: Sequence[str]
    deeds: Deeds = NO_DEEDS

    undoes = True

    @property
    def text(self) -> str:
        would = "would" if self.is_listed else "would not"
        return f"{_without(self.lines, self.deeds)} it {would} list that peer."


class CheckOtherwise(Fact, frozen=True):
    """Without `lines` the `check` passes."""

    lines: Sequence[str]
    check: str
    deeds: Deeds = NO_DEEDS

    undoes = True

    @property
    def text(self) -> str:
        return f"{_without(self.lines, self.deeds)} the check would have passed."


class MaybeLuck(Fact, frozen=True):
    """It ends better without any one of `lines`, but maybe only since chance falls otherwise.

    It is the operation `transaction`, the property `name`, or else a detection: then its peers
    are the observer and the member.
    """

    lines: Sequence[str]
    has_roots: bool
    transaction: int = 0
    name: str = ""

    @property
    def text(self) -> str:
        lines, more = " or without ".join(self.lines[:_FEW]), len(self.lines) - _FEW
        others = f", or without any of {more} more" if more > 0 else ""
        also = "also " if self.has_roots else ""
        return f"It {also}ends better without {lines}{others}, maybe by luck."


class WithMoreTime(Fact, frozen=True):
    """With the `longer` timeout the operation gets an answer after `took` ticks."""

    transaction: int
    timeout: int
    longer: int
    took: int

    @property
    def text(self) -> str:
        return (
            f"Its time was too short: with OPERATION_TIMEOUT: {self.longer} rather than "
            f"{self.timeout} it gets an answer after {self.took} ticks."
        )


class WithDisks(Fact, frozen=True):
    """If the restarts of `lines` keep their disks, the operation has `outcome` in this tick."""

    lines: Sequence[str]
    transaction: int
    outcome: Outcome

    @property
    def text(self) -> str:
        lines, done = join_words(self.lines, NAMED), OUTCOME_WORDS[self.outcome].participle
        return f"With KEEP in {lines} it would have {done} at tick {self.tick}."


class StillInForce(Fact, frozen=True):
    """Of the root causes, only those of `lines` lasted until the operation."""

    lines: Sequence[str]
    transaction: int

    @property
    def text(self) -> str:
        were = verb(len(self.lines), "was", "were")
        return f"Of the root causes, {join_words(self.lines, NAMED)} {were} still in force."


class LongOver(Fact, frozen=True):
    """What `lines` did was over from this tick on, long before the operation."""

    lines: Sequence[str]

    @property
    def text(self) -> str:
        return (
            f"But all that had been over since tick {self.tick}: it only left the peers in a "
            "state from which they had not recovered."
        )


class CauseUnknown(Fact, frozen=True):
    """The run has more than `most` actions, which are too many to leave out in turn."""

    most: int

    @property
    def text(self) -> str:
        among = pluralize(self.most, "action")
        return f"The cause is not known: it is sought only among up to {among}."


class FailsAnyway(Fact, frozen=True):
    """The `check` also fails without `lines`, which are all written and injected ones."""

    lines: Sequence[str]
    check: str

    @property
    def text(self) -> str:
        if not self.lines:
            return "The run has only the faults of the course's test, which it has to withstand."
        return "It also fails without the scenario's AT lines and the injected actions."

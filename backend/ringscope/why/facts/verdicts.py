"""Facts about properties and the course's checks, whose words come from those who judge them."""

from collections.abc import Sequence
from typing import TypeAlias

from ringscope.phrasing import pluralize
from ringscope.why.facts.clients import CoordinatorLost, WrongResult
from ringscope.why.facts.code import NoResult, PeerAnswered, ReplicasLogged
from ringscope.why.facts.fact import Fact
from ringscope.why.facts.store import NoTimeLeft, OperationSlow, RefusalDecided, RoundTally

#: The facts that say what decided an operation.
OutcomeFact: TypeAlias = (
    CoordinatorLost
    | WrongResult
    | NoResult
    | PeerAnswered
    | ReplicasLogged
    | NoTimeLeft
    | OperationSlow
    | RefusalDecided
    | RoundTally
)


class PropertyViolated(Fact, frozen=True):
    """The property `name` was violated; `statement`: the verdict, unless another fact has it."""

    name: str
    statement: str = ""

    @property
    def text(self) -> str:
        return self.statement or f"The property {self.name} counts as violated."


class CheckJudged(Fact, frozen=True):
    """The grader's `reason` for its verdict on `check`; `lost`: the points that this cost.

    `needed`: the kind of the operation that had to succeed and did not, if that says it all.
    """

    check: str
    reason: str
    lost: int = 0
    needed: str = ""

    @property
    def text(self) -> str:
        lost = f" That cost {pluralize(self.lost, 'point')}." if self.lost else ""
        plain = f"The check needs this {self.needed} to succeed."
        return (plain if self.needed else self.reason) + lost


class OperationBehind(Fact, frozen=True):
    """A check counts the operation `transaction`, shown as `asked`; `detail`: how that ended."""

    transaction: int
    asked: str
    detail: OutcomeFact

    @property
    def text(self) -> str:
        detail = self.detail.text
        return f"Operation {self.transaction} ({self.asked}): {detail[0].lower()}{detail[1:]}"


class LogLine(Fact, frozen=True):
    """Line `number` of dbg.log, which the grader has read."""

    number: int
    content: str

    @property
    def text(self) -> str:
        return f"dbg.log, line {self.number}: {self.content}"


class CheckOutgrown(Fact, frozen=True):
    """The `properties` that a check is about hold so far; it fails only because of `lines`."""

    check: str
    lines: Sequence[str]
    properties: Sequence[str]

    @property
    def text(self) -> str:
        return "The protocol did right, but the course's test no longer fits this run."


class DefectFound(Fact, frozen=True):
    """What the grader makes of the lost points of `check`: a defect's `title`, and its `advice`."""

    check: str
    title: str
    advice: str = ""

    @property
    def text(self) -> str:
        return f"{self.title}: {self.advice}" if self.advice else f"What to mend: {self.title}."

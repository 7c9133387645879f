"""Facts about properties and the course's checks, whose words come from those who judge them."""

from collections.abc import Sequence
from typing import Literal, TypeAlias

from ringscope.phrasing import peer_list, pluralize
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

#: All that is known of a failed check whose mechanism was not found.
OTHER_LINES = "the log has other lines than the test counts on"


class PropertyViolated(Fact, frozen=True):
    """The property `name` was violated; `statement`: the verdict, unless another fact has it.

    how, key, claim, place: `kind` and the other fields of that verdict.
    """

    name: str
    statement: str = ""
    how: str = ""
    key: str = ""
    claim: str = ""
    place: str = ""

    @property
    def text(self) -> str:
        return self.statement or f"The property {self.name} counts as violated."


class CheckJudged(Fact, frozen=True):
    """The grader's `reason` for its verdict on `check`; `lost`: the points that this cost.

    `needed`: the kind of the operation that had to succeed and did not, if that says it all.
    `has_to_fail`: that operation succeeded, but had to fail.
    """

    check: str
    reason: str
    lost: int = 0
    needed: str = ""
    has_to_fail: bool = False

    @property
    def text(self) -> str:
        lost = f" That cost {pluralize(self.lost, 'point')}." if self.lost else ""
        plain = f"The check needs this {self.needed} to succeed."
        if self.has_to_fail:
            plain = f"The {self.needed} succeeded, but the test needs it to fail."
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
    """The `properties` that a check is about hold so far; it fails only because of `lines`.

    how: what the test did not reckon with: other `joins` or `removals`; a `quorum` for an
    `operation` that is to fail, where `peers` are the replicas that it has only because of `lines`;
    or another `count` of replicas that logged it, which are `peers`, than the `usual` one.
    Empty: something else in the log.
    """

    check: str
    lines: Sequence[str]
    properties: Sequence[str]
    how: Literal["", "joins", "removals", "quorum", "count"] = ""
    operation: str = ""
    usual: int = 0

    @property
    def clause(self) -> str:
        """What the test did not reckon with."""
        if self.how == "quorum":
            new = f"{peer_list(self.peers)} took over the key, and " if self.peers else ""
            return f"{new}the {self.operation} that the test needs to fail still had a quorum"
        if self.how == "count":
            logged = pluralize(len(self.peers), "replica")
            return f"{logged} logged the {self.operation}, and the test counts on {self.usual}"
        if self.how:
            return f"the peers rightly logged other {self.how} than the test counts on"
        return OTHER_LINES

    @property
    def text(self) -> str:
        return f"The protocol did right, but {self.clause}."


class DefectFound(Fact, frozen=True):
    """What the grader makes of the lost points of `check`: a defect's `title`, and its `advice`."""

    check: str
    title: str
    advice: str = ""

    @property
    def text(self) -> str:
        return f"{self.title}: {self.advice}" if self.advice else f"What to mend: {self.title}."

"""Facts about verdicts on properties and grading checks. They mostly quote the checker's text."""

from collections.abc import Mapping, Sequence
from typing import Literal

from ringscope.analysis.why.facts.clients import CoordinatorLost, WrongResult
from ringscope.analysis.why.facts.code import NoResult, PeerAnswered, ReplicasLogged
from ringscope.analysis.why.facts.fact import Fact
from ringscope.analysis.why.facts.store import NoTimeLeft, OperationSlow, RefusalDecided, RoundTally
from ringscope.support.phrasing import join_words, peer_list, pluralize

#: The facts that say what decided an operation.
type OutcomeFact = (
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
    """The property `name` was violated.

    Attributes:
        statement: The text of the verdict. Empty if another fact already states it.
        how: The kind of violation, such as "lost-write".
        key: The key that shows the violation, if any.
        claim: The text of the author's invariant or liveness condition that is false, if any.
        place: The `file:line` of the exception, if there was one.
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
    """The grader's `reason` for its verdict on a check.

    Attributes:
        lost: The points that were lost.
        needed: If the check failed because of an operation's outcome, that operation's kind, such
            as "read". Otherwise empty.
        has_to_fail: True if the test needs that operation to fail, and False if to succeed.
    """

    check: str
    reason: str
    lost: int = 0
    needed: str = ""
    has_to_fail: bool = False

    @property
    def text(self) -> str:
        lost = f" That cost {pluralize(self.lost, 'point')}." if self.lost else ""
        plain = f"The check passes only if this {self.needed} succeeds."
        if self.has_to_fail:
            plain = f"The {self.needed} succeeded, but the test requires it to fail."
        return (plain if self.needed else self.reason) + lost


class OperationBehind(Fact, frozen=True):
    """Names the client operation that a failed grading check is about.

    `asked` is its request as displayed, and `detail` says why it ended as it did.
    """

    transaction: int
    asked: str
    detail: OutcomeFact

    @property
    def text(self) -> str:
        detail = self.detail.text
        return f"Operation {self.transaction} ({self.asked}): {detail[0].lower()}{detail[1:]}"


class LogLine(Fact, frozen=True):
    """A line of dbg.log that the grader used as evidence, with its line `number`."""

    number: int
    content: str

    @property
    def text(self) -> str:
        return f"dbg.log, line {self.number}: {self.content}"


class CheckOutgrown(Fact, frozen=True):
    """States that a grading check failed because the course's test does not expect some actions.

    `lines` has these actions as scenario lines. The `properties` hold so far.
    `how` says what was unexpected:

    - `joins`, `removals`: the log has different joins or removals than the test expects.
    - `quorum`: an `operation` that should fail still had a quorum. `peers` are its new replicas.
    - `count`: `peers` logged the `operation`, but the test expects `usual` replicas to log it.
    - empty: something else in the log.
    """

    check: str
    lines: Sequence[str]
    properties: Sequence[str]
    how: Literal["", "joins", "removals", "quorum", "count"] = ""
    operation: str = ""
    usual: int = 0

    @property
    def clause(self) -> str:
        """Words for why the grading check failed, such as a different number of logged replies."""
        if self.how == "quorum":
            new = f"{peer_list(self.peers)} took over the key, and " if self.peers else ""
            return (
                f"{new}the {self.operation} still had a quorum, although the test requires it to "
                "fail"
            )
        if self.how == "count":
            logged = pluralize(len(self.peers), "replica")
            return (
                f"{logged} logged the {self.operation}, while the test expects "
                f"{pluralize(self.usual, 'replica')} to log it"
            )
        if self.how:
            return (
                f"the test expects different {self.how} in the log, although the logged "
                f"{self.how} are correct"
            )
        return "the log's lines differ from the lines that the test expects"

    @property
    def text(self) -> str:
        return (
            f"There is no violation of {join_words(self.properties, last='or')}, but {self.clause}."
        )


class DefectFound(Fact, frozen=True):
    """A defect in the peers' code that the grader blames for a failed check, with `advice`."""

    check: str
    title: str
    advice: str = ""

    @property
    def text(self) -> str:
        return f"{self.title}: {self.advice}" if self.advice else f"What to fix: {self.title}."


class ExpectationJudged(Fact, frozen=True):
    """What the `EXPECT` in this `line` of the scenario expects, and what was seen in this tick.

    Attributes:
        passed: Whether the expectation has held, or None if it is not decided.
        seen: Sentences on what was measured. It is empty while the expectation has no result.
    """

    line: int
    passed: bool | None
    expected: str
    seen: str

    @property
    def text(self) -> str:
        expected = f"Expected: {self.expected}."
        if not self.seen:
            return f"{expected} There is no result after tick {self.tick} yet."
        return f"{expected} Seen at tick {self.tick}: {self.seen}"


class MessagesByKind(Fact, frozen=True):
    """How many messages of each kind the peers have sent in one `layer`, up to this tick.

    `counts` begins with the most frequent kind.
    """

    layer: str
    counts: Mapping[str, int]

    @property
    def text(self) -> str:
        kinds = join_words(f"{count:,} {kind}" for kind, count in self.counts.items())
        return f"The {self.layer} messages by kind: {kinds}."

"""Responses about failure searches."""

from collections.abc import Sequence

import msgspec

from ringscope.analysis.search.finding import Finding
from ringscope.checking.course.subject import Subject
from ringscope.peers.python.branches.gaps import CodeCoverage
from ringscope.server.wire.common import GradingState


class Assumption(msgspec.Struct, frozen=True):
    """An assumption that a node declares about its environment, such as that no message is lost.

    `text` describes the assumption. `is_dropped` is true if the failure search may violate it.
    """

    name: str
    text: str
    is_dropped: bool


class Hunt(msgspec.Struct, frozen=True):
    """The progress and results of a search for runs of `scenario` that violate a guarantee.

    Attributes:
        tried: The number of schedules (generated scenarios) that have been run so far.
        broke: How many of them violated a guarantee.
        seconds: How long the search has taken so far.
        shrinking: Whether a failing schedule is being reduced to a smaller one.
        error: Why the search failed, or why the server cancelled it.
        lines: How many lines are left in the schedule that is being shrunk.
        variants: How many simpler forms of that schedule have been run.
        coverage: Sentences that describe what the schedules have exercised and checked.
        assumptions: The assumptions that the node declares.
        node: The `NODE` value of the node under test, or null for the built-in store.
        code: Which parts of the node's code the schedules have executed.
        smallest: The current form of the schedule that is being shrunk. If the search is cancelled,
            it becomes the last of the `findings`.
        lacking: The properties that no schedule has checked yet. The search cannot pass until they
            are checked.
        subject: Whose code is tested, and its version.
        assignment: What was found within the course's assignment, or "". This text belongs between
            the findings within the assignment, which come first, and the others.
    """

    job: str
    state: GradingState
    scenario: str
    tried: int = 0
    broke: int = 0
    seconds: float = 0.0
    shrinking: bool = False
    findings: Sequence[Finding] = ()
    error: str | None = None
    lines: int = 0
    coverage: Sequence[str] = ()
    assumptions: Sequence[Assumption] = ()
    node: str | None = None
    code: CodeCoverage = CodeCoverage()
    smallest: Finding | None = None
    lacking: Sequence[str] = ()
    subject: Subject | None = None
    assignment: str = ""
    variants: int = 0

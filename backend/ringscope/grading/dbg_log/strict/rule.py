"""Define `StrictRule`, and the two strict rules that apply to both assignments."""

from collections.abc import Callable, Sequence
from typing import NamedTuple

from ringscope.checking.course.debug_log import TIME_KEEPER, TIME_LINE_INTERVAL
from ringscope.checking.course.official_mp1 import MEMBERSHIP_TESTS
from ringscope.checking.course.report import MAX_EVIDENCE, Check, LogEvidence, LostPoints
from ringscope.grading.dbg_log.course_log import CourseLog
from ringscope.grading.dbg_log.records import Record, TimeRecord
from ringscope.support.phrasing import peer_set, pluralize

#: The maximum number of peers, pairs or keys that a result lists.
MAX_NAMED = 20


class RuleResult(NamedTuple):
    """The result of applying a strict rule to a log.

    Attributes:
        earned: Whether the log satisfies the rule, or a fraction of the points: `(3, 4)` is 3/4.
        expected: What the rule requires. The report says "Expected {expected}; saw {seen}."
        seen: What the log shows.
        peers: The peers that cost points.
        keys: The keys that cost points.
    """

    earned: bool | tuple[int, int]
    expected: str
    seen: str
    evidence: Sequence[Record] = ()
    peers: Sequence[int] = ()
    keys: Sequence[str] = ()


class StrictRule(NamedTuple):
    """A rule of the strict rubric, with its points and the function that evaluates it.

    Attributes:
        part: The last part of the check's id, such as "value" in "strict.read.value".
        title: The title of the check. `{test}` and `{Test}` are replaced with the test's name.
        text: The rule in words, with the same placeholders.
    """

    part: str
    points: int
    title: str
    text: str
    evaluate: Callable[[CourseLog], RuleResult]

    def with_points(self, points: int) -> "StrictRule":
        """Return the same rule with `points` as its maximum."""
        return self._replace(points=points)

    def check(self, log: CourseLog) -> Check:
        """Evaluate this rule on a log, and return the check. Partial points are rounded down."""
        found = self.evaluate(log)
        points = self._score(found.earned)
        # A program that does nothing breaks few rules, but must not earn points for that.
        if points and log.is_idle:
            if log.test in MEMBERSHIP_TESTS:
                activity = "adds another peer"
            else:
                activity = "answers an operation"
            points = 0
            found = RuleResult(False, f"at least one peer that {activity}", "none")
        passed = points == self.points
        names = {"test": log.test, "Test": log.test.capitalize()}
        evidence = tuple(LogEvidence(*record.line) for record in found.evidence[:MAX_EVIDENCE])
        explanation = LostPoints(
            self.text.format(**names),
            found.expected,
            found.seen,
            found.peers[:MAX_NAMED],
            found.keys[:MAX_NAMED],
            more=max(0, len(found.evidence) - MAX_EVIDENCE),
        )
        return Check(
            id=f"strict.{MEMBERSHIP_TESTS.get(log.test, log.test)}.{self.part}",
            title=self.title.format(**names),
            points=points,
            max=self.points,
            passed=passed,
            reason=f"Expected {found.expected}; saw {found.seen}.",
            evidence=evidence,
            tick=evidence[0].tick if evidence else None,
            explanation=None if passed else explanation,
        )

    def _score(self, earned: bool | tuple[int, int]) -> int:
        if not isinstance(earned, tuple):
            return self.points if earned else 0
        good, total = earned
        return self.points * good // total if total else 0


def strict_rule(
    part: str, points: int, title: str, text: str
) -> Callable[[Callable[[CourseLog], RuleResult]], StrictRule]:
    """Return a decorator that turns an evaluation function into a `StrictRule`."""
    return lambda evaluate: StrictRule(part, points, title, text, evaluate)


@strict_rule("silence", 1, "Failed peers log nothing", "A peer logs nothing after it has failed.")
def silence(log: CourseLog) -> RuleResult:
    """Check that no peer logs anything after it fails. A log without failures earns nothing."""
    lines = log.group.after_failure
    peers = sorted({record.peer for record in lines})
    seen = f"{pluralize(len(lines), 'line')} from {peer_set(peers)}" if lines else "none"
    if not log.group.failures:
        seen = "no failure in the log"
    earned = bool(log.group.failures) and not lines
    return RuleResult(earned, "no line from a peer after it has failed", seen, lines, peers)


@strict_rule(
    "end",
    2,
    "The program runs to the end",
    "The program runs to the end of the scenario, as far as the log shows.",
)
def end(log: CourseLog) -> RuleResult:
    """Check that the log shows no sign that the program stopped early."""
    expected = "a log that reaches the end of the run"
    seen = "a complete log"
    if log.stopped_at is not None and log.time_is_due:
        expected = (
            f"the line in which peer {TIME_KEEPER} logs the time at tick {TIME_LINE_INTERVAL}"
        )
        seen = f"no such line; the log ends at tick {log.stopped_at}"
    elif log.stopped_at is not None:
        seen = f"a log that ends at tick {log.stopped_at}"
    return RuleResult(log.stopped_at is None, expected, seen, log.records.of(TimeRecord)[-1:])

"""The points, title and description of every check in the course's grading scripts."""

from collections.abc import Iterable, Mapping, Sequence
from itertools import islice
from typing import NamedTuple

from msgspec.structs import replace

from ringscope.checking.course.debug_log import LogLine
from ringscope.checking.course.report import MAX_EVIDENCE, Check, LogEvidence, LostPoints


class OfficialRule(NamedTuple):
    """One check of the course's grading scripts. `text` describes what the check requires."""

    points: int
    title: str
    text: str
    #: The requirement worded to follow "Expected". It is empty if `text` says more than that.
    wants: str = ""


def _simple_rule(points: int, title: str, wants: str) -> OfficialRule:
    return OfficialRule(points, title, f"The grader expects {wants}", wants)


#: The three membership tests have the same checks. These prefixes make each title unique.
_SINGLE = "One failure"
_MULTI = "Half the group fails"
_DROP = "One failure under message loss"


def _join(points: int, test: str) -> OfficialRule:
    return _simple_rule(
        points,
        f"{test}: all peers join",
        "exactly 100 different (peer, joined member) pairs in the log, or ten peers that each log "
        "the joins of exactly nine others.",
    )


def _completeness(points: int, test: str) -> OfficialRule:
    return _simple_rule(
        points,
        f"{test}: crashed peers are removed",
        "at least nine different lines with the word 'removed' and the address of the failed peer.",
    )


def _all_written(test: str, more: str = "") -> OfficialRule:
    return _simple_rule(
        3,
        f"{test.capitalize()} three replicas of every key",
        f"four {test} success lines for each {test} operation: three from replicas and one from "
        f"the coordinator. Both the total and the count for each key must be right.{more}",
    )


def _steps(test: str) -> dict[str, OfficialRule]:
    """Return the rules of the six steps of the read or update test, by check id."""
    verb = test.capitalize()
    return {
        f"{test}.1": OfficialRule(
            3,
            f"{verb} a key",
            f"Between the first and the second {test}, the grader expects 3 or 4 success lines "
            f"with the key and value of the first {test}.",
        ),
        f"{test}.2": OfficialRule(
            9,
            f"{verb}, 1 replica down",
            f"One replica is down. Between the second and the third {test}, the grader expects "
            "exactly 3 success lines: two from replicas and one from the coordinator.",
        ),
        f"{test}.3.1": OfficialRule(
            9,
            f"{verb}, 2 down: must fail",
            f"Two replicas are down, so the {test} must fail. The grader expects exactly 1 fail "
            f"line about its key before the fourth {test}, which starts 50 ticks later.",
        ),
        f"{test}.3.2": OfficialRule(
            10,
            f"{verb} after the repair",
            f"The fourth {test} comes after stabilisation. The grader expects 3 or 4 success "
            f"lines for it before the fifth {test}, which starts 10 ticks later.",
        ),
        f"{test}.4": OfficialRule(
            6,
            f"{verb}, other peer down",
            f"A peer that is not a replica of the key fails. After the fifth {test} starts, the "
            "grader expects 3 or 4 success lines.",
        ),
        f"{test}.5": OfficialRule(
            3,
            f"{verb} a missing key",
            f"The sixth {test} uses a key that does not exist. After this {test} starts, the "
            "grader expects 3 or 4 fail lines about invalidKey.",
        ),
    }


#: All rules by check id, in the order of the course's graders.
RULES: Mapping[str, OfficialRule] = {
    "single.join": _join(10, _SINGLE),
    "single.completeness": _completeness(10, _SINGLE),
    "single.accuracy": _simple_rule(
        10,
        f"{_SINGLE}: no live peer is removed",
        "at least one line with the word 'removed', and every such line must contain the failed "
        "peer's address.",
    ),
    "multi.join": _join(10, _MULTI),
    "multi.completeness": OfficialRule(
        10,
        f"{_MULTI}: crashed peers are removed",
        "For each of the five failed peers, the grader gives 2 points if at least 5 different "
        "lines contain the word 'removed' and that peer's address.",
    ),
    "multi.accuracy": OfficialRule(
        10,
        f"{_MULTI}: no live peer is removed",
        "For each of the five failed peers, the grader gives 2 points if exactly 20 different "
        "lines contain the word 'removed' but not that peer's address.",
    ),
    "drop.join": _join(15, _DROP),
    "drop.completeness": _completeness(15, _DROP),
    "create.1": _all_written("create"),
    "delete.1": _all_written("delete", " The delete operation on invalidKey is not counted."),
    "delete.2": _simple_rule(
        4,
        "Delete a key that does not exist",
        "exactly four delete fail lines about invalidKey: three from replicas and one from the "
        "coordinator.",
    ),
    **_steps("read"),
    **_steps("update"),
}
_RULES_OF_ALL_EDITIONS = {
    **RULES,
    "drop.accuracy": RULES["single.accuracy"]._replace(title=f"{_DROP}: no live peer is removed"),
}


class OfficialResult(NamedTuple):
    """The result of one check of the course's grading scripts.

    `expected` and `seen` describe what the check required and what it found. `decided_at` is the
    tick from which the result is final, or None if that is only at the end of the run.
    """

    check: Check
    decided_at: int | None
    expected: str
    seen: str

    def worth(self, points: int) -> "OfficialResult":
        """Return a copy whose maximum is `points`, with the earned points scaled to match."""
        earned = self.check.points * points // self.check.max
        return self._replace(check=replace(self.check, points=earned, max=points))

    @property
    def with_explanation(self) -> Check:
        """This result's `check`, with the rule and what the log showed added if it did not pass."""
        if self.check.passed:
            return self.check
        explanation = LostPoints(
            _RULES_OF_ALL_EDITIONS[self.check.id].text, self.expected, self.seen
        )
        return replace(self.check, explanation=explanation)


def official_result(
    check_id: str,
    points: int | bool,
    reason: str | tuple[str, str],
    evidence: Iterable[LogLine] = (),
    *,
    decided: int | None,
) -> OfficialResult:
    """Build the result of the grading rule `check_id`. The check passes if it has full points.

    Args:
        points: The points earned, or True for full points and False for none. The check gets
            at most its maximum.
        reason: A pair of texts (expected, seen), or one complete sentence.
        evidence: The log lines that support the result. Only the first `MAX_EVIDENCE` are kept, and
            the last of these gives the check its tick.
        decided: The tick from which the result is final. None means only at the end of the run.
    """
    max_points, title, text, wants = _RULES_OF_ALL_EDITIONS[check_id]
    if isinstance(points, bool):
        points = max_points if points else 0
    # The MP1 script pays for each failed peer that it examines, even for a sixth one.
    points = min(points, max_points)
    if isinstance(reason, str):
        expected = wants or text
        seen = reason
    else:
        expected, seen = reason
        reason = f"Expected {expected}, saw {seen}."
    shown = tuple(LogEvidence(*line) for line in islice(evidence, MAX_EVIDENCE))
    tick = shown[-1].tick if shown else decided
    passed = points == max_points
    check = Check(check_id, title, points, max_points, passed, reason, shown, tick)
    return OfficialResult(check, decided, expected, seen)


def ticks_of(lines: Sequence[LogLine]) -> str:
    """Describe the ticks of `lines` as ` at tick 151` or ` at ticks 151 to 153`, or "" if empty."""
    ticks = [line.tick for line in lines]
    if not ticks:
        return ""
    first = min(ticks)
    last = max(ticks)
    return f" at tick {first}" if first == last else f" at ticks {first} to {last}"

"""A check that lost points, and the causes that detectors find for that.

A finding says only what the log shows.  Its reasons are all the usual defects that write such a
log, so there is a single one only if the log excludes the others.
"""

from collections.abc import Iterable, Iterator, Sequence, Sized
from typing import NamedTuple

from ringscope.course.official_mp2 import INVALID_KEY, RESULT_LINES
from ringscope.course.report import CauseKind, Check
from ringscope.course.shell import containing
from ringscope.exports.debug_log import LogLine
from ringscope.grader.causes import defects
from ringscope.grader.causes.defects import Defect
from ringscope.grader.causes.wording import OF_THE_COURSE, Names
from ringscope.grader.logs.course_log import CourseLog, LoggedRequest
from ringscope.grader.logs.records import (
    UNNAMED,
    AnyRecord,
    OperationRecord,
    Record,
    ResultRecord,
    at_lines,
    parse_line,
    quote_line,
)
from ringscope.phrasing import pluralize, verb

#: A coordinator with this many server lines for one request did not log them for itself: its
#: replicas log with the wrong address.
MANY_OWN_LINES = 2
#: The share of cases from which on a pattern is a defect of the code, not bad luck.
NEARLY_ALL = 0.8
#: By strict check: the steps that it is about.  The part of an official check is its step.
_STEPS = {
    "value": ("1", "2", "3.2", "4"),
    "replicas": ("1", "2"),
    "repair": ("3.2", "4"),
    "stabilisation": ("3.2", "4"),
    "coordinator": ("1", "2", "3.1", "3.2", "4", "5"),
    "must-fail": ("3.1",),
    "invalid": ("5",),
    "stored": ("1", "2", "3.2", "4"),
}


Evidence = Sequence[Record | LogLine]


class LossCause:
    """A `Cause`, and the log lines that show it.

    reasons: a text is the only one.
    peers, keys: those involved; None: those of the evidence.
    telling: the lines that show it best; by default the evidence.
    tick: where it shows, if no line does.
    """

    def __init__(
        self,
        defect: Defect,
        finding: str,
        reasons: str | Sequence[str] = (),
        evidence: Evidence = (),
        peers: Iterable[int] | None = None,
        keys: Iterable[str] | None = None,
        telling: Evidence = (),
        *,
        kind: CauseKind = "",
        place: str = "",
        tick: int | None = None,
    ) -> None:
        self.kind, self.place, self.tick = kind, place, tick
        self.defect, self.finding = defect, finding
        self.reasons = (reasons,) if isinstance(reasons, str) else tuple(reasons)
        self.lines = [one.line if isinstance(one, Record) else one for one in evidence]
        self.telling = (telling or evidence)[:1]
        if peers is None:
            peers = sorted(
                {o.peer for o in evidence if isinstance(o, Record) and o.peer != UNNAMED}
            )
        if keys is None:
            keys = dict.fromkeys(
                o.key for o in evidence if isinstance(o, ResultRecord | OperationRecord)
            )
        self.peers, self.keys = list(peers), list(keys)


class LostCheck(NamedTuple):
    """A check that lost points, and its log.  `part`: its id without the test (`join`, `3.2`)."""

    log: CourseLog
    check: Check
    is_official: bool
    part: str
    names: Names

    @classmethod
    def of(cls, log: CourseLog, check: Check, names: Names = OF_THE_COURSE) -> "LostCheck":
        """Return the lost check, with its rubric and part from the id of `check`."""
        is_official = not check.id.startswith("strict.")
        part = check.id.split(".", 1 if is_official else 2)[-1]
        return cls(log, check, is_official, part, names)

    @property
    def lines(self) -> Sequence[LogLine]:
        """The lines that its rubric reads."""
        return self.log.printed if self.is_official else self.log.lines

    @property
    def requests(self) -> Iterator[tuple[LoggedRequest, str]]:
        """The requests that it is about, each with its name for sentences."""
        log = self.log
        if log.test in ("read", "update"):
            for step in _STEPS.get(self.part, (self.part,)):
                if (request := log.steps[step]) is not None:
                    yield request, f"step {step} ({_name(request)})"
            return
        invalid = self.part in ("2", "invalid.replicas", "invalid.coordinator")
        for request in log.requests.of(log.operation_kind or "create"):
            # The official count of all successes includes those for the invalid key.
            if (request.key == INVALID_KEY) == invalid or self.part == "1":
                yield request, _name(request)

    def must_fail(self, request: LoggedRequest) -> bool:
        """Return whether the request is step 3.1, for which two of three replicas have failed."""
        return self.log.test in ("read", "update") and request is self.log.steps["3.1"]

    def wants_outcome(self, request: LoggedRequest, result: ResultRecord) -> bool:
        """Return whether the check looks at lines with this outcome; an official one has one."""
        wants_fails = self.must_fail(request) or (request.key == INVALID_KEY and self.part != "1")
        return not self.is_official or result.ok != wants_fails

    def is_counted(self, request: LoggedRequest, result: ResultRecord) -> bool:
        """Return whether the check counts this line: a success in a step needs the value, too."""
        needs_value = self.is_official and result.ok and self.log.test in ("read", "update")
        has_value = (request.operation.value or "") in result.line.text
        return self.wants_outcome(request, result) and (has_value or not needs_value)

    def replies_needed(self, request: LoggedRequest) -> int:
        """Return the number of replicas whose lines the check needs for a request."""
        log = self.log
        if self.must_fail(request):
            return 0
        after_failure = request in (log.steps["2"], log.steps["5"])
        is_lenient = self.is_official and log.test in ("read", "update")
        return log.copies - (after_failure or is_lenient or self.part in ("value", "stored"))

    def may_have_surplus(self, request: LoggedRequest) -> bool:
        """Return whether a line too many for this request can be what the check lost points for."""
        if not self.is_official:
            return True
        most = RESULT_LINES
        if self.log.test in ("read", "update"):
            most = {"2": RESULT_LINES - 1, "3.1": 1}.get(self.part, RESULT_LINES)
        return sum(self.is_counted(request, r) for r in (*request.replies, *request.results)) > most

    def lines_containing(self, phrase: str) -> list[LogLine]:
        """Return the lines with a phrase, which is in lower case; capitals do not matter."""
        found = containing(phrase)
        return [line for line in self.lines if found(line.text)]

    def stray_lines(self, phrase: str, *types: type[AnyRecord]) -> list[LogLine]:
        """Return the lines with a phrase that are not records of the given types."""
        return [
            line
            for line in self.lines_containing(phrase)
            if not isinstance(parse_line(line), types)
        ]


def _name(request: LoggedRequest) -> str:
    return f"the {request.operation.kind} of {request.key} at tick {request.tick}"


def misread_lines(
    lost: LostCheck, phrase: str, what: str, *types: type[AnyRecord]
) -> Iterator[LossCause]:
    """Yield a cause if lines that are not records of these types contain the grader's phrase."""
    strays = lost.stray_lines(phrase, *types)
    if lost.is_official and strays:
        words, them = ("words", "them") if " " in phrase else ("word", "that word")
        yield LossCause(
            defects.DEBUG_OUTPUT,
            f"{pluralize(len(strays), 'line')} with the {words} '{phrase}' "
            f"{verb(len(strays), 'is', 'are')} no {what}, such as {quote_line(strays[0])}"
            f"{at_lines(strays)}, but the grader counts every line with {them}.",
            "your own lines in dbg.log use the grader's words; choose other ones",
            strays,
        )


def request_cause(
    request: LoggedRequest,
    defect: Defect,
    finding: str,
    reasons: str | Sequence[str],
    telling: Evidence = (),
    peers: Iterable[int] | None = None,
) -> LossCause:
    """Return a cause with all lines of a request as evidence; `peers`: None for its coordinator."""
    involved = [request.coordinator] if peers is None else peers
    return LossCause(defect, finding, reasons, request.lines(), involved, telling=telling)


def has_one_address(request: LoggedRequest) -> bool:
    """Return whether the replicas' lines, several, all have the coordinator's address."""
    own = [reply for reply in request.replies if reply.peer == request.coordinator]
    return len(own) >= MANY_OWN_LINES and len(own) == len(request.replies)


def nearly_all(some: Sized, cases: Sized) -> bool:
    """Return whether `some` are nearly all of the cases, and not none."""
    return len(some) >= max(1, NEARLY_ALL * len(cases))

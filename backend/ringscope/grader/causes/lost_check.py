"""A check that lost points, the causes of that, and registries of functions that find them.

A finding says only what the log shows.  Its reasons are all the usual defects that write such a
log, so there is a single one only if the log excludes the others.
"""

from collections.abc import Callable, Iterable, Iterator, Sequence, Sized
from typing import Generic, NamedTuple, TypeVar

from ringscope.course.official_mp2 import INVALID_KEY, RESULT_LINES
from ringscope.course.report import Cause, CauseKind, Check, LogEvidence
from ringscope.course.shell import containing
from ringscope.exports.debug_log import LogLine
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
from ringscope.phrasing import escape_undecoded, pluralize, verb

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

    title: empty for a remark on how the grader counts, which is no defect of its own.
    reasons: a text is the only one.
    peers, keys: those involved; None: those of the evidence.
    telling: the lines that show it best; by default the evidence.
    tick: where it shows, if no line does.
    """

    def __init__(
        self,
        title: str,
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
        self.title, self.finding = title, finding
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

    @property
    def cause(self) -> Cause:
        """It as a part of a grade, with texts that can be encoded."""
        lines = [one.line if isinstance(one, Record) else one for one in self.telling]
        shown = (LogEvidence(number, tick, escape_undecoded(text)) for number, tick, text in lines)
        line, finding = next(shown, None), escape_undecoded(self.finding)
        peers = [one.peer for one in self.telling if isinstance(one, Record)] or self.peers
        peer = peers[0] if peers and peers[0] != UNNAMED else None
        tick = line.tick if line else self.tick
        return Cause(self.title, finding, self.reasons, line, self.kind, self.place, tick, peer)


class LostCheck(NamedTuple):
    """A check that lost points, and its log.  `part`: its id without the test (`join`, `3.2`)."""

    log: CourseLog
    check: Check
    is_official: bool
    part: str

    @classmethod
    def of(cls, log: CourseLog, check: Check) -> "LostCheck":
        """Return the lost check, with its rubric and part from the id of `check`."""
        is_official = not check.id.startswith("strict.")
        part = check.id.split(".", 1 if is_official else 2)[-1]
        return cls(log, check, is_official, part)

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


Detector = Callable[[LostCheck], Iterator[LossCause]]
#: Finds what is wrong with one request; the text is the name of the request in sentences.
RequestDetector = Callable[[LostCheck, LoggedRequest, str], Iterator[LossCause]]


D = TypeVar("D", Detector, RequestDetector)


class DetectorRegistry(Generic[D]):
    """Decorator and list of functions that each find one cause, in the order of definition.

    `@registry("join")` registers a function for checks with this `part`, `@registry()` for all.
    """

    def __init__(self) -> None:
        self._all: list[tuple[D, tuple[str, ...]]] = []

    def __call__(self, *parts: str) -> Callable[[D], D]:
        """Return a decorator that registers a function."""

        def add(detector: D) -> D:
            self._all.append((detector, parts))
            return detector

        return add

    def of(self, part: str | None = None) -> list[D]:
        """Return the functions for a part, or all."""
        return [one for one, parts in self._all if part is None or not parts or part in parts]


def misread_lines(
    lost: LostCheck, phrase: str, what: str, *types: type[AnyRecord]
) -> Iterator[LossCause]:
    """Yield a cause if lines that are not records of these types contain the grader's phrase."""
    strays = lost.stray_lines(phrase, *types)
    if lost.is_official and strays:
        words, them = ("words", "them") if " " in phrase else ("word", "that word")
        yield LossCause(
            "The grader counts debug output",
            f"{pluralize(len(strays), 'line')} with the {words} '{phrase}' "
            f"{verb(len(strays), 'is', 'are')} no {what}, such as {quote_line(strays[0])}"
            f"{at_lines(strays)}, but the grader counts every line with {them}.",
            "your own lines in dbg.log use the grader's words; choose other ones",
            strays,
        )


def causes_of_requests(
    lost: LostCheck,
    requests: Iterable[tuple[LoggedRequest, str]],
    detectors: Iterable[RequestDetector],
) -> Iterator[LossCause]:
    """Yield the causes that detectors find in requests, each with its name for sentences.

    Each detector yields at most one cause, worded for the first of its requests.  A request for
    which it finds something is not passed to later detectors: these would find consequences.
    """
    left = list(requests)
    for detector in detectors:
        found = [(one, cause) for one, name in left for cause in detector(lost, one, name)]
        if not found:
            continue
        explained = {id(one) for one, _ in found}
        left = [(one, name) for one, name in left if id(one) not in explained]
        yield _merge([cause for _, cause in found])


def _merge(causes: Sequence[LossCause]) -> LossCause:
    first, *others = causes
    finding = first.finding
    if others:
        what = "operation" if len(others) == 1 else "operations"
        finding += f" The same goes for {len(others)} more {what}."
    return LossCause(
        first.title,
        finding,
        list(dict.fromkeys(reason for cause in causes for reason in cause.reasons)),
        [line for cause in causes for line in cause.lines],
        sorted({peer for cause in causes for peer in cause.peers}),
        dict.fromkeys(key for cause in causes for key in cause.keys),
        first.telling,
        kind=first.kind,
    )


def request_cause(
    request: LoggedRequest,
    title: str,
    finding: str,
    reasons: str | Sequence[str],
    telling: Evidence = (),
    peers: Iterable[int] | None = None,
) -> LossCause:
    """Return a cause with all lines of a request as evidence; `peers`: None for its coordinator."""
    involved = [request.coordinator] if peers is None else peers
    return LossCause(title, finding, reasons, request.lines(), involved, telling=telling)


def has_one_address(request: LoggedRequest) -> bool:
    """Return whether the replicas' lines, several, all have the coordinator's address."""
    own = [reply for reply in request.replies if reply.peer == request.coordinator]
    return len(own) >= MANY_OWN_LINES and len(own) == len(request.replies)


def nearly_all(some: Sized, cases: Sized) -> bool:
    """Return whether `some` are nearly all of the cases, and not none."""
    return len(some) >= max(1, NEARLY_ALL * len(cases))

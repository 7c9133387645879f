"""The input (`LostCheck`) and output (`LossCause`) of the functions that diagnose lost points.

The *finding* of a cause states what the log shows. Its *reasons* should list all the usual mistakes
that produce such a log, because a single reason may be shown to the student as the cause.
"""

from collections.abc import Iterable, Iterator, Sequence, Sized
from typing import NamedTuple

from ringscope.checking.course.debug_log import LogLine
from ringscope.checking.course.official_mp2 import RESULT_LINES
from ringscope.checking.course.report import CauseKind, Check
from ringscope.checking.course.shell import containing
from ringscope.grading.advice import defects
from ringscope.grading.advice.defects import Defect
from ringscope.grading.advice.wording import CPP_NAMES, Names
from ringscope.grading.dbg_log.course_log import CourseLog, LoggedRequest
from ringscope.grading.dbg_log.records import (
    UNNAMED,
    OperationRecord,
    Record,
    ResultRecord,
    at_lines,
    parse_line,
    quote_line,
)
from ringscope.simulation.scenario.course_driver import INVALID_KEY
from ringscope.support.phrasing import pluralize, verb

#: If this many server lines of one request have the coordinator's address, then the replicas
#: probably log with the wrong address.
MANY_OWN_LINES = 2
#: A pattern that occurs in at least this share of the cases counts as a defect, not as chance.
NEARLY_ALL = 0.8
#: The steps of the read or update test that each strict check covers. An official check covers the
#: one step that it is named after.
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

#: Maps each step to the next one, which ends its window. The last two windows have no end.
_NEXT_STEP = {"1": "2", "2": "3.1", "3.1": "3.2", "3.2": "4"}


Evidence = Sequence[Record | LogLine]


class LossCause:
    """A detector's diagnosis of why points were lost, with the log lines that support it.

    Args:
        finding: What the log or the run shows, in sentences.
        reasons: The mistakes that could explain the finding. A string is a single reason.
        peers: The peers involved. By default, the peers that logged the evidence.
        keys: The keys involved. By default, the keys in the evidence.
        key_lines: The lines that show the problem best. The first of them, or else the first line
            of the evidence, is quoted to the student.
        location: The `file:line` of the related statement or function, if known.
        tick: The tick in which the problem shows. It is used if there is no line to quote.
        faulty: The `file:line` to change, if there is evidence such as a wrong argument.
    """

    def __init__(
        self,
        defect: Defect,
        finding: str,
        reasons: str | Sequence[str] = (),
        evidence: Evidence = (),
        peers: Iterable[int] | None = None,
        keys: Iterable[str] | None = None,
        key_lines: Evidence = (),
        *,
        kind: CauseKind = "",
        location: str = "",
        tick: int | None = None,
        faulty: str = "",
    ) -> None:
        self.faulty = faulty
        self.kind = kind
        self.location = location
        self.tick = tick
        self.defect = defect
        self.finding = finding
        self.reasons = (reasons,) if isinstance(reasons, str) else tuple(reasons)
        self.lines = [item.line if isinstance(item, Record) else item for item in evidence]
        self.key_lines = (key_lines or evidence)[:1]
        if peers is None:
            peers = sorted({item.peer for item in evidence if isinstance(item, Record)} - {UNNAMED})
        if keys is None:
            keys = dict.fromkeys(
                item.key for item in evidence if isinstance(item, ResultRecord | OperationRecord)
            )
        self.peers = list(peers)
        self.keys = list(keys)


class LostCheck(NamedTuple):
    """A grading check that lost points, together with the log that it was applied to.

    Attributes:
        is_official: Whether the check is from the official rubric rather than the strict one.
        part: The check's id without the name of the test, such as "join" or "3.2".
        names: The names of the student's functions, for use in advice.
    """

    log: CourseLog
    check: Check
    is_official: bool
    part: str
    names: Names

    @classmethod
    def of(cls, log: CourseLog, check: Check, names: Names = CPP_NAMES) -> "LostCheck":
        """Bundle a `check` that lost points with its `log`, as the input for a diagnosis."""
        is_official = not check.id.startswith("strict.")
        part = check.id.split(".", 1 if is_official else 2)[-1]
        return cls(log, check, is_official, part, names)

    @property
    def lines(self) -> Sequence[LogLine]:
        """The log lines that this check reads.

        The official grader uses `grep`, so its checks see only the lines before any binary data.
        """
        return self.log.printed if self.is_official else self.log.lines

    @property
    def requests(self) -> Iterator[tuple[LoggedRequest, str]]:
        """The client requests that this check covers, each with a description for messages."""
        log = self.log
        if log.test in ("read", "update"):
            for step in _STEPS.get(self.part, (self.part,)):
                if (request := log.steps[step]) is not None:
                    yield request, f"step {step} ({_describe_request(request)})"
            return
        is_about_invalid_key = self.part in ("2", "invalid.replicas", "invalid.coordinator")
        for request in log.tested:
            # The official count of all successes includes those for the invalid key.
            if (request.key == INVALID_KEY) == is_about_invalid_key or self.part == "1":
                yield request, _describe_request(request)

    def must_fail(self, request: LoggedRequest) -> bool:
        """Return whether the test expects `request` to fail because two of its replicas are down.

        This is step 3.1 of the read and update tests.
        """
        return self.log.test in ("read", "update") and request is self.log.steps["3.1"]

    def is_decided_at(self, tick: int) -> bool:
        """Return whether a stop of the program at `tick` comes too late to affect this check.

        This holds for the join check once the test has crashed a peer, since joins are due by then.
        """
        return self.part == "join" and tick >= self.log.conditions.crash_tick

    def wants_outcome(self, request: LoggedRequest, result: ResultRecord) -> bool:
        """Return whether `result` has an outcome (success or fail) that this check counts.

        An official check counts either the successes or the fails of `request`. A check of the
        strict rubric counts both.
        """
        wants_fails = self.must_fail(request) or (request.key == INVALID_KEY and self.part != "1")
        return not self.is_official or result.ok != wants_fails

    def is_counted(self, request: LoggedRequest, result: ResultRecord) -> bool:
        """Return whether this check counts the log line `result` for `request`.

        In the official read and update tests, a success line must also contain the right value.
        """
        needs_value = self.is_official and result.ok and self.log.test in ("read", "update")
        has_value = (request.operation.value or "") in result.line.text
        return self.wants_outcome(request, result) and (has_value or not needs_value)

    def replies_needed(self, request: LoggedRequest) -> int:
        """Return how many replicas must log a reply to `request` for this check to pass."""
        log = self.log
        if self.must_fail(request):
            return 0
        after_failure = request in (log.steps["2"], log.steps["5"])
        is_lenient = self.is_official and log.test in ("read", "update")
        may_lack_one = after_failure or is_lenient or self.part in ("value", "stored")
        return log.copies - 1 if may_lack_one else log.copies

    def lacks_replicas(self, request: LoggedRequest) -> bool:
        """Return whether too few replicas answered `request` correctly to pass this check."""
        right = sum(reply.ok != (request.key == INVALID_KEY) for reply in request.replies)
        return right < self.replies_needed(request)

    def lacks_quorum(self, request: LoggedRequest) -> bool:
        """Return whether fewer replicas than a quorum logged success for `request`."""
        quorum = self.log.conditions.quorum(request.operation.kind)
        return sum(reply.ok for reply in request.replies) < quorum

    def window_end(self, request: LoggedRequest) -> int | None:
        """Return the tick at which the test step of `request` ends, or None if it has no end."""
        for step, following in _NEXT_STEP.items():
            if request is self.log.steps[step]:
                after = self.log.steps[following]
                return None if after is None else after.tick
        return None

    def may_have_surplus(self, request: LoggedRequest) -> bool:
        """Return whether extra result lines for `request` could be why this check failed."""
        if not self.is_official:
            return True
        most = RESULT_LINES
        if self.log.test in ("read", "update"):
            most = {"2": RESULT_LINES - 1, "3.1": 1}.get(self.part, RESULT_LINES)
        lines = (*request.replies, *request.results)
        return sum(self.is_counted(request, line) for line in lines) > most

    def lines_containing(self, phrase: str) -> list[LogLine]:
        """Return the log lines that contain `phrase`, ignoring case. Pass it in lower case."""
        found = containing(phrase)
        return [line for line in self.lines if found(line.text)]

    def stray_lines(self, phrase: str, *types: type[Record]) -> list[LogLine]:
        """Return the log lines that contain `phrase` but do not parse as one of the `types`."""
        return [
            line
            for line in self.lines_containing(phrase)
            if not isinstance(parse_line(line), types)
        ]


def _describe_request(request: LoggedRequest) -> str:
    return f"the {request.operation.kind} of {request.key} at tick {request.tick}"


def misread_lines(
    lost: LostCheck, phrase: str, what: str, *types: type[Record]
) -> Iterator[LossCause]:
    """Yield a cause if the official grader miscounts debug output that contains `phrase`.

    Args:
        what: The event that the grader mistakes such a line for, such as "join".
        types: The types of log records that may rightly contain the phrase.
    """
    strays = lost.stray_lines(phrase, *types)
    if lost.is_official and strays:
        words, them = ("words", "these words") if " " in phrase else ("word", "that word")
        yield LossCause(
            defects.DEBUG_OUTPUT,
            f"{pluralize(len(strays), 'line')} {verb(len(strays), 'contains', 'contain')} the "
            f"{words} '{phrase}' but {verb(len(strays), 'does', 'do')} not report a real {what}, "
            f"for example {quote_line(strays[0])}{at_lines(strays)}. The grader counts every line "
            f"that contains {them}.",
            "your own lines in dbg.log contain words that the grader searches for; use different "
            "words",
            strays,
        )


def request_cause(
    request: LoggedRequest,
    defect: Defect,
    finding: str,
    reasons: str | Sequence[str],
    key_lines: Evidence = (),
    peers: Iterable[int] | None = None,
) -> LossCause:
    """Create a diagnosis that blames `defect` for `request`, with its log lines as evidence.

    `finding` says what the log shows, and `reasons` are the mistakes that could explain it. The
    first line of `key_lines` is quoted to the student. `peers` defaults to the request's
    coordinator.
    """
    involved = [request.coordinator] if peers is None else peers
    return LossCause(defect, finding, reasons, request.lines(), involved, key_lines=key_lines)


def peer_cause(
    defect: Defect,
    finding: str,
    peer: int,
    tick: int,
    location: str = "",
    reasons: Sequence[str] = (),
    *,
    kind: CauseKind = "",
    faulty: str = "",
) -> LossCause:
    """Create a diagnosis of what `peer` does in `tick` of a live run, with no log line to quote."""
    return LossCause(
        defect,
        finding,
        reasons,
        peers=[peer],
        kind=kind,
        location=location,
        tick=tick,
        faulty=faulty,
    )


def has_one_address(request: LoggedRequest) -> bool:
    """Return whether the replicas of `request` seem to log with the coordinator's address.

    This is assumed if there are at least two replica lines, and all of them have that address.
    """
    by_coordinator = [reply for reply in request.replies if reply.peer == request.coordinator]
    return len(by_coordinator) >= MANY_OWN_LINES and len(by_coordinator) == len(request.replies)


def nearly_all(matching: Sized, cases: Sized) -> bool:
    """Return whether `matching` is not empty and at least 80% as long as `cases`."""
    return len(matching) >= max(1, NEARLY_ALL * len(cases))


def tested_requests(log: CourseLog) -> list[LoggedRequest]:
    """Return the requests that the log's test is about, such as the reads in a read test.

    Requests that the program had no time to answer before it stopped are left out.
    """
    return [request for request in log.tested if not log.stopped_before(request.tick + 2)]


def undisturbed_requests(log: CourseLog) -> list[LoggedRequest]:
    """Return the test's requests that were sent before any peer failed or was wrongly removed.

    Until then, all peers should have the same ring. Requests for the nonexistent key are left out.
    """
    changes = [*log.group.failures, *log.group.false_removals]
    end = min((change.tick for change in changes), default=log.conditions.ticks)
    return [
        request
        for request in tested_requests(log)
        if request.tick < end and request.key != INVALID_KEY
    ]

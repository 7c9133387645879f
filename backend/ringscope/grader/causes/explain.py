"""Explains lost points: finds the causes in the log, and adds the lines that show them."""

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from itertools import islice

from msgspec.structs import replace

from ringscope.course.official_mp1 import MEMBERSHIP_TESTS
from ringscope.course.official_mp2 import INVALID_KEY, RESULT_LINES
from ringscope.course.report import MAX_EVIDENCE, Cause, Check, LogEvidence, Section
from ringscope.exports.debug_log import TIME_LINE_INTERVAL
from ringscope.grader.causes import (
    live_members,
    live_store,
    member_defects,
    members,
    requests,
    store_defects,
    store_log,
    wording,
)
from ringscope.grader.causes.live_run import LiveRun, Task
from ringscope.grader.causes.lost_check import (
    Detector,
    DetectorRegistry,
    LossCause,
    LostCheck,
    causes_of_requests,
)
from ringscope.grader.logs.course_log import ANSWER_DUE, ANSWER_LIMIT, CourseLog, LoggedRequest
from ringscope.grader.logs.records import (
    AbortRecord,
    FailedRecord,
    OperationRecord,
    at_lines,
    quote_line,
)
from ringscope.grader.strict.mp2 import coordinator_mistake
from ringscope.phrasing import pluralize, verb

#: The most causes of a check, and the most peers and keys in its explanation.
MAX_CAUSES, MAX_NAMED = 6, 20
#: The number of lines of each cause that come before all others as evidence.
LINES_PER_CAUSE = 6
#: A live run would have seen these.
_NEVER_LIVE = wording.MAY_HAVE_STOPPED, wording.CHANGED_DRIVER
#: By the title of a cause, the function whose work is missing, for when no logged line shows it.
_TASKS: Mapping[str, Task] = {
    wording.JOINS_MISSING: "receive",
    wording.NOT_REMOVED: "tick",
    wording.STALE_RING: "ring",
    wording.DIFFERENT_RINGS: "ring",
    wording.TOO_FEW_ANSWER: "serve",
    wording.QUORUM_IGNORED: "serve",
    wording.NO_FAIL: "serve",
}


def explain_section(section: Section, log: CourseLog, live: LiveRun | None = None) -> Section:
    """Return the section with causes in the explanation of each check that lost points.

    The evidence of these checks becomes the lines that show the causes, then the previous ones.
    Checks without an explanation stay as they are.
    live: the run that wrote the log; it settles what the log leaves open, and knows the code.
    """
    if any(check.explanation and LostCheck.of(log, check).is_official for check in section.checks):
        log = store_defects.with_right_roles(log)
    return Section.of([_explain(LostCheck.of(log, check), live) for check in section.checks])


def _explain(lost: LostCheck, live: LiveRun | None) -> Check:
    check, known = lost.check, lost.check.explanation
    if known is None:
        return check
    found = (live and _settled(lost, live)) or _find_causes(lost)
    causes = list({cause.finding: cause for cause in found}.values())[:MAX_CAUSES]
    said = [_in_code(one.cause, live) if live else one.cause for one in causes]
    shown, more = _evidence(causes, check.evidence)
    first = next((line for cause in causes for line in cause.lines), None)
    peers = dict.fromkeys([*known.peers, *(peer for cause in causes for peer in cause.peers)])
    keys = dict.fromkeys([*known.keys, *(key for cause in causes for key in cause.keys)])
    explanation = replace(
        known,
        peers=tuple(peers)[:MAX_NAMED],
        keys=tuple(keys)[:MAX_NAMED],
        causes=tuple(cause.text for cause in said) or (hint_for(lost),),
        defects=tuple(cause for cause in said if cause.title),
        specific=bool(causes),
        more=known.more + more,
    )
    return replace(
        check,
        evidence=shown,
        tick=check.tick if first is None else first.tick,
        explanation=explanation,
    )


def _settled(lost: LostCheck, live: LiveRun) -> list[LossCause]:
    """Return the first defect that the live run shows, if any."""
    detectors = (live_members if lost.log.test in MEMBERSHIP_TESTS else live_store).DETECTORS
    return list(islice((cause for one in detectors for cause in one(lost, live)), 1))


def _in_code(cause: Cause, live: LiveRun) -> Cause:
    """Return a cause in the words of the student's code, with its place in that code."""
    place, origin = cause.place, ""
    if cause.line and not place:
        place, origin = live.origin(cause.line)
    if not place and cause.title in _TASKS:
        place = live.function(_TASKS[cause.title]).place
    possible = [one for one in cause.reasons if live.can_have(one) and one not in _NEVER_LIVE]
    reasons = [*map(live.in_own_words, possible)]
    if len(reasons) == 1 and len(cause.reasons) > 1:  # the others were only the usual ones
        origin, reasons = f"{origin} Perhaps {reasons[0]}.".strip(), []
    finding = f"{live.in_own_words(cause.finding)} {origin}".strip()
    return replace(cause, finding=finding, reasons=reasons, place=place)


def _evidence(
    causes: Sequence[LossCause], others: Sequence[LogEvidence]
) -> tuple[tuple[LogEvidence, ...], int]:
    """Return at most `MAX_EVIDENCE` lines in the order of the file, and the number of others."""
    first = [line for cause in causes for line in cause.lines[:LINES_PER_CAUSE]]
    rest = [line for cause in causes for line in cause.lines[LINES_PER_CAUSE:]]
    wanted = [*first, *((e.line, e.tick, e.text) for e in others), *rest]
    found = {line[0]: LogEvidence(*line) for line in reversed(wanted)}
    order = list(dict.fromkeys(line[0] for line in wanted))
    shown = sorted(order[:MAX_EVIDENCE])
    return tuple(found[number] for number in shown), len(order) - len(shown)


# --- causes of any check --------------------------------------------------------------------------

#: Bytes that are not UTF-8, as Python's `surrogateescape` decodes them.
_NOT_UTF8 = re.compile("[\ud800-\udfff]")
_FAILED = "node failed at time"
_DRIVER_FINDS_NO_PEER = (
    "the membership protocol does not remove failed peers in time",
    "updateRing keeps them in the ring",
    "the ring has a peer twice, or addresses that no peer has",
)
explains = DetectorRegistry[Detector]()


def changed_driver(lost: LostCheck) -> Iterator[LossCause]:
    """Failures or steps are logged in other words, so any other cause would be a guess."""
    log = lost.log
    lines = [] if log.group.failures else lost.stray_lines(_FAILED, FailedRecord)
    if log.test in ("read", "update") and not all(log.steps.values()):
        lines += lost.stray_lines(f"{log.test} operation key:", OperationRecord)
    if lines:
        yield LossCause(
            wording.OTHER_SCENARIO,
            f"The log says {quote_line(lines[0])}{at_lines(lines)}, which is not the course's "
            "wording, so it cannot be explained.",
            "the driver was changed; run it with the original Application.cpp",
            lines,
        )


@explains()
def nothing_logged(lost: LostCheck) -> Iterator[LossCause]:
    """The log is empty or missing, or not a dbg.log."""
    records = lost.log.records
    if records.last is None:
        yield LossCause(
            wording.NO_LOG,
            "The log is empty or missing.",
            [
                "the program was not built or not run",
                "it stopped before it logged anything",
                "it wrote its log elsewhere",
            ],
            kind="unseen-stop",
        )
    elif next(iter(records), None) is None:
        yield LossCause(
            wording.OTHER_SCENARIO,
            f"No line of the log is a record of the course's logger; it begins with "
            f"{quote_line(records.samples[0]) if records.samples else 'nothing but a first line'}. "
            "Is it a dbg.log?",
        )


@explains()
def aborted(lost: LostCheck) -> Iterator[LossCause]:
    """The course's framework logged why it aborted."""
    aborts = lost.log.records.of(AbortRecord)
    if not aborts or _was_decided(lost, aborts[0].tick):
        return
    first = aborts[0]
    finding = f"At tick {first.tick} the program aborted: {first.message!r}{at_lines(aborts)}."
    if first.message.endswith("replicas vector: 0"):
        finding += " findNodes found no replicas, so a peer's ring had fewer than three members."
        reasons = store_defects.why_no_ring(lost.log, first.tick)
        title = wording.NO_ANSWERS if lost.log.is_idle else "A ring has too few members"
        yield LossCause(title, finding, reasons, aborts)
    elif first.message.lower().startswith("could not fail"):
        finding += " The driver found no live peer where findNodes had named the key's replicas."
        yield LossCause("The course's driver aborts", finding, _DRIVER_FINDS_NO_PEER, aborts)
    else:
        yield LossCause("The course's driver aborts", finding, (), aborts)


def _was_decided(lost: LostCheck, tick: int) -> bool:
    """Return whether the check had lost its points by a tick, whatever the program did then."""
    return lost.part == "join" and tick >= lost.log.conditions.crash_tick


@explains()
def stopped(lost: LostCheck) -> Iterator[LossCause]:
    """The log ends before the scenario does, so the program stopped early."""
    log = lost.log
    end = log.stopped_at
    if end is None or _was_decided(lost, end):
        return
    if log.records.last is not None and not log.records.of(AbortRecord):
        last = log.records.last
        missing = log.next_event
        before = f", before {missing}" if missing else ""
        if not missing and log.time_is_due:
            before = f", and the time line of tick {TIME_LINE_INTERVAL} is missing"
        yield LossCause(
            wording.STOPS,
            f"Your program stopped at tick {end} or later: the log ends there with "
            f"{quote_line(last)} (line {last.number}){before}.",
            ["it crashed or called exit", "it hung, as in an endless loop"],
            [last],
            kind="stop",
        )


@explains()
def not_utf8(lost: LostCheck) -> Iterator[LossCause]:
    """Relevant lines have bytes that are not UTF-8, so grep does not print them."""
    binary = [
        line
        for line in lost.lines
        if _NOT_UTF8.search(line.text) and any(word in line.text for word in _phrases(lost))
    ]
    if lost.is_official and binary:
        yield LossCause(
            "Lines of the log are not text",
            f"{pluralize(len(binary), 'line')}{at_lines(binary)} "
            f"{verb(len(binary), 'contains', 'contain')} bytes that are not text; grep does not "
            "print such lines, so the grader does not count them.",
            [
                wording.RAW_MESSAGE,
                "an uninitialised or freed string is logged",
                "a message is read beyond its end",
            ],
            binary,
        )


def _phrases(lost: LostCheck) -> tuple[str, ...]:
    if lost.log.test in MEMBERSHIP_TESTS:
        return ("joined", "removed", "failed")
    return (f"{lost.log.test} success", f"{lost.log.test} fail", lost.log.test.upper())


# --- the causes for each check --------------------------------------------------------------------


def _find_causes(lost: LostCheck) -> Iterator[LossCause]:
    """Yield the causes of a lost check, the most specific first."""
    log, part = lost.log, lost.part
    if changed := list(changed_driver(lost)):
        yield from changed
        return
    yield from _run(explains.of(), lost)
    if log.test in MEMBERSHIP_TESTS:
        # The removals of a program that stopped may only have been cut off.
        due = log.conditions.crash_tick + (0 if part == "join" else member_defects.TREMOVE)
        if not log.stopped_before(due):
            defect = _first(member_defects.explains.of(part), lost)
            yield from defect or _run(members.explains.of(part), lost)
            if defect and members.counts_repetitions(lost):  # no other defect has this consequence
                yield from member_defects.never_erased(lost)
    elif part in ("end", "silence"):
        yield from _run([store_log.no_operations, members.lines_after_failure], lost)
        yield from store_defects.no_answers(lost)
    else:
        if log.test in ("read", "update"):
            yield from _run(store_log.explains_steps.of(), lost)
        if defect := _first(store_defects.explains.of(part), lost):
            yield from defect
            return
        yield from _run(store_log.explains.of(part), lost)
        yield from _causes_in_requests(lost)
        yield from _run(store_log.explains_last.of(), lost)


def _first(detectors: Iterable[Detector], lost: LostCheck) -> list[LossCause]:
    return list(islice(_run(detectors, lost), 1))


def _run(detectors: Iterable[Detector], lost: LostCheck) -> Iterator[LossCause]:
    for detector in detectors:
        yield from detector(lost)


def _causes_in_requests(lost: LostCheck) -> Iterator[LossCause]:
    """Yield causes in the requests that cost points; for unfinished ones only wrong values."""
    finished: list[tuple[LoggedRequest, str]] = []
    unfinished: list[tuple[LoggedRequest, str]] = []
    for request, name in lost.requests:
        if _costs_points(lost, request):
            due = request.tick + (ANSWER_LIMIT if lost.must_fail(request) else ANSWER_DUE)
            goes_on = any(one and one.tick > request.tick for one in lost.log.steps.values())
            cut_off = lost.log.stopped_before(due) and not goes_on and not request.results
            (unfinished if cut_off else finished).append((request, name))
    yield from causes_of_requests(lost, unfinished, [requests.wrong_value])
    yield from causes_of_requests(
        lost, finished, requests.explains.of(None if lost.is_official else lost.part)
    )


def _costs_points(lost: LostCheck, request: LoggedRequest) -> bool:
    """Return whether a request is one of those for which the check lost points."""
    log = lost.log
    successes = [result for result in (*request.replies, *request.results) if result.ok]
    if lost.is_official and log.test in ("create", "delete"):
        if request.key == INVALID_KEY:
            return lost.part == "2" or bool(successes)
        return len(successes) != RESULT_LINES
    if lost.part in ("value", "stored"):
        written = request.operation.value
        return not request.successes or any(result.value != written for result in successes)
    if lost.part == "coordinator":
        unsuccessful = log.test in ("create", "delete") and not request.successes
        return unsuccessful or coordinator_mistake(log, request) is not None
    return True


# --- hints for checks whose causes the log does not show ------------------------------------------

_COMPARE = (
    "Compare the 'removed' lines with the 'Node failed' lines: which peer removed which, and when."
)
_WINDOW = (
    "Look at the lines about the key of this step from its operation to the next one: three "
    "replicas and the coordinator should log one line each."
)
_BALANCE = "Count the success lines of each key: three replicas and the coordinator, once each."
_INVALID = (
    "Look at the lines about invalidKey: each replica that is asked, and the coordinator, must log "
    "a fail."
)
_HINTS = {
    "join": "Compare, peer by peer, the 'joined' lines with the list of all peers.",
    **dict.fromkeys(("completeness", "accuracy", "latency", "once"), _COMPARE),
    "silence": "Look for lines of a peer after its 'Node failed' line.",
    "end": "Look at the last lines of the log and at what the program printed when it ended.",
    "stored": "Look at every line with the value of an updated key, also those of stabilisation.",
    **dict.fromkeys(("invalid", "invalid.replicas", "invalid.coordinator", "5"), _INVALID),
}


def hint_for(lost: LostCheck) -> str:
    """Return a hint for a check without causes: which lines of the log to read."""
    if lost.log.test in ("create", "delete") and lost.part not in _HINTS:
        return _INVALID if lost.check.id == "delete.2" else _BALANCE
    return _HINTS.get(lost.part, _WINDOW)

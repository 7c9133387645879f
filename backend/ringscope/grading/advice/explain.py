"""Run the detectors on each check that lost points, and attach their causes and evidence."""

from collections.abc import Iterator, Sequence

from msgspec.structs import replace

from ringscope.checking.course.official_mp1 import MEMBERSHIP_TESTS
from ringscope.checking.course.report import MAX_EVIDENCE, Cause, Check, LogEvidence, Section
from ringscope.events import NodeFailed
from ringscope.grading.advice import defects
from ringscope.grading.advice.crash_notes import with_crash_note
from ringscope.grading.advice.defects import CRASHES, DEBUG_OUTPUT
from ringscope.grading.advice.detectors import store_defects
from ringscope.grading.advice.detectors.registry import STAGES
from ringscope.grading.advice.detectors.stages import Found, id_of
from ringscope.grading.advice.live_run import LiveRun
from ringscope.grading.advice.location import with_location
from ringscope.grading.advice.lost_check import LossCause, LostCheck
from ringscope.grading.advice.steps.coordinator import RESULT_WAIT_TICKS
from ringscope.grading.advice.steps.heartbeat import diagnose_before_crash, heartbeat
from ringscope.grading.advice.steps.journey import OperationTrace
from ringscope.grading.advice.steps.operation import find_broken_steps, operation
from ringscope.grading.advice.steps.placement import find_empty_ring
from ringscope.grading.advice.wording import CPP_NAMES, OfCpp, OfLog
from ringscope.grading.dbg_log.course_log import ANSWER_DUE, CourseLog
from ringscope.grading.dbg_log.records import UNNAMED, Record
from ringscope.support.phrasing import escape_undecoded

#: The maximum number of causes per check, and of peers or keys that its explanation lists.
MAX_CAUSES = 6
MAX_NAMED = 20
#: The number of log lines per cause that have priority when the evidence is shortened.
LINES_PER_CAUSE = 6


def explain_section(section: Section, log: CourseLog, live: LiveRun | None = None) -> Section:
    """Return a copy of `section` in which the checks that lost points say why they did.

    The log lines that show each cause are added to the check's evidence. A check whose
    `explanation` field is None is left unchanged.

    Args:
        live: The recorded run that wrote `log`, if available. It allows a more precise diagnosis,
            with locations in the student's code.
    """
    explained = (check for check in section.checks if check.explanation)
    # A live run has taken the roles from the calls that wrote the lines.
    if live is None and any(LostCheck.of(log, check).is_official for check in explained):
        log = store_defects.with_right_roles(log)
    names = live.names if live else CPP_NAMES
    return Section.of([_explain(LostCheck.of(log, check, names), live) for check in section.checks])


def explain_crash(crash: Cause, live: LiveRun, checks: Sequence[Check] = ()) -> Cause:
    """Return the cause to report for a run in which the student's program crashed.

    An earlier defect may have led to the crash. If one is found, it is returned with a note about
    the crash. Otherwise the result describes only the crash.

    Args:
        checks: The run's checks in fixing order. One that was lost before the crash comes first.
    """
    is_membership = live.log.test in MEMBERSHIP_TESTS
    earlier = None
    if live.is_plain:
        earlier = diagnose_before_crash(live) if is_membership else find_empty_ring(live, crash)
        if earlier is None:
            earlier = _find_earlier_loss(checks, live, crash.tick or 0)
    if earlier:
        cause = _to_cause(Found(id_of(heartbeat if is_membership else operation), earlier), live)
        return with_crash_note(cause, crash.finding)
    if not (live.names.is_cpp and crash.id == CRASHES.id and crash.place):
        return crash
    if any(isinstance(error, NodeFailed) and error.is_endless for error in live.errors[:1]):
        return crash  # Its line is the loop that does not end.
    from ringscope.grading.advice.crash_site import with_crash_site

    return with_crash_site(crash, live)


def _find_earlier_loss(checks: Sequence[Check], live: LiveRun, tick: int) -> LossCause | None:
    """Diagnose a lost check, unless the program's crash at `tick` could have cost it."""
    if live.log.test not in MEMBERSHIP_TESTS:
        return find_step_before_crash(checks, live, tick)
    check = next((check for check in checks if check.points < check.max), None)
    if check is None:
        return None
    lost = LostCheck.of(live.log, check, live.names)
    return next(heartbeat(lost, live), None) if lost.is_decided_at(tick) else None


def _explain(lost: LostCheck, live: LiveRun | None) -> Check:
    check = lost.check
    known = lost.check.explanation
    if known is None:
        return check
    by_finding = {result.cause.finding: result for result in _find_causes(lost, live)}
    results = list(by_finding.values())[:MAX_CAUSES]
    causes = [result.cause for result in results]
    reported = [_to_cause(result, live) for result in results]
    shown, omitted = _choose_evidence(causes, check.evidence)
    first = next((line for cause in causes for line in cause.lines), None)
    peers = dict.fromkeys([*known.peers, *(peer for cause in causes for peer in cause.peers)])
    keys = dict.fromkeys([*known.keys, *(key for cause in causes for key in cause.keys)])
    explanation = replace(
        known,
        peers=tuple(peers)[:MAX_NAMED],
        keys=tuple(keys)[:MAX_NAMED],
        causes=tuple(cause.text for cause in reported) or (hint_for(lost),),
        defects=tuple(cause for cause in reported if cause.id),
        specific=bool(causes),
        more=known.more + omitted,
    )
    return replace(
        check,
        evidence=shown,
        tick=check.tick if first is None else first.tick,
        explanation=explanation,
    )


def _find_causes(lost: LostCheck, live: LiveRun | None) -> Iterator[Found]:
    """Yield the causes of a check's lost points, the most specific first."""
    for stage in STAGES:
        for found in stage.causes(lost, live):
            yield found
            if stage.settles:
                if stage.besides:
                    yield from stage.besides.causes(lost, live)
                return


def _to_cause(found: Found, live: LiveRun | None) -> Cause:
    """Convert a detector's result to the `Cause` stored in a grade, escaping invalid UTF-8."""
    detector, loss = found
    line, peer = _find_line_and_peer(loss)
    cause = loss.defect.cause(
        escape_undecoded(loss.finding),
        reasons=tuple(str(reason) for reason in loss.reasons if _is_possible(reason, live)),
        line=line,
        kind=loss.kind,
        place=loss.faulty,
        shows_at=loss.location,
        key=loss.keys[0] if detector == id_of(operation) and loss.keys else "",
        tick=line.tick if line else loss.tick,
        peer=None if peer == UNNAMED else peer,
        detector=detector,
    )
    is_proven = detector in (id_of(heartbeat), id_of(operation)) or loss.defect == DEBUG_OUTPUT
    if live is None:
        return cause
    cause = with_location(cause, live)
    if len(cause.reasons) == 1 and not is_proven:
        return replace(cause, finding=f"{cause.finding} Perhaps {cause.reasons[0]}.", reasons=())
    return cause


def _find_line_and_peer(loss: LossCause) -> tuple[LogEvidence | None, int | None]:
    """Return the log line to quote for `loss`, and the peer at which the problem shows."""
    peer = loss.peers[0] if loss.peers else None
    if not loss.key_lines:
        return None, peer
    shown = loss.key_lines[0]
    if isinstance(shown, Record):
        peer = shown.peer
        shown = shown.line
    return LogEvidence(shown.number, shown.tick, escape_undecoded(shown.text)), peer


def _is_possible(reason: str, live: LiveRun | None) -> bool:
    if live is None:
        return True
    if isinstance(reason, OfCpp):
        return live.names.is_cpp
    return not isinstance(reason, OfLog)


def _choose_evidence(
    causes: Sequence[LossCause], others: Sequence[LogEvidence]
) -> tuple[tuple[LogEvidence, ...], int]:
    """Choose at most `MAX_EVIDENCE` log lines to show, from `causes` and then from `others`.

    Returns the chosen lines in file order, and the number of lines that were left out.
    """
    first = [line for cause in causes for line in cause.lines[:LINES_PER_CAUSE]]
    rest = [line for cause in causes for line in cause.lines[LINES_PER_CAUSE:]]
    by_number: dict[int, LogEvidence] = {}
    for line in first:
        by_number.setdefault(line.number, LogEvidence(*line))
    for other in others:
        by_number.setdefault(other.line, other)
    for line in rest:
        by_number.setdefault(line.number, LogEvidence(*line))
    shown = sorted(list(by_number)[:MAX_EVIDENCE])
    return tuple(by_number[number] for number in shown), len(by_number) - len(shown)


# --- Hints for checks whose causes the log does not show ------------------------------------------

_COMPARE = (
    "Compare the 'removed' lines with the 'Node failed' lines. Check which peer removed which "
    "member, and when."
)
_WINDOW = (
    "Look at the log lines about this step's key, between this operation and the next operation. "
    "Three replicas and the coordinator should each log one line."
)
_BALANCE = (
    "Count the success lines for each key. Three replicas and the coordinator should each log one "
    "line."
)
_INVALID = (
    "Look at the lines about invalidKey. The coordinator and every replica that gets the request "
    "must log a failure."
)
_HINTS = {
    "join": "For each peer, compare its 'joined' lines with the list of all peers.",
    **dict.fromkeys(("completeness", "accuracy", "latency", "once"), _COMPARE),
    "silence": "Look for lines that a peer logged after its 'Node failed' line.",
    "end": "Look at the last lines of the log and at what the program printed when it ended.",
    "stored": (
        "Look at every line that shows the value of an updated key, including the lines logged "
        "during stabilisation."
    ),
    **dict.fromkeys(("invalid", "invalid.replicas", "invalid.coordinator", "5"), _INVALID),
}


def hint_for(lost: LostCheck) -> str:
    """Return a general hint on which log lines to read, for a check where no cause was found."""
    if lost.log.test in ("create", "delete") and lost.part not in _HINTS:
        return _INVALID if lost.check.id == "delete.2" else _BALANCE
    return _HINTS.get(lost.part, _WINDOW)


# Find a step of an operation that was broken before the program crashed. A crash cuts off the steps
# that were still to come, so a missing step proves nothing by itself. A defect counts only if its
# step was due before the tick of the crash.


def find_step_before_crash(
    checks: Sequence[Check], run: LiveRun, crash_tick: int
) -> LossCause | None:
    """Return the first broken step of the lost `checks` that the crash cannot explain, or None."""
    for check in checks:
        if check.points == check.max:
            continue
        for trace, cause in find_broken_steps(LostCheck.of(run.log, check, run.names), run):
            if trace.tick + _ticks_until_certain(trace, cause) < crash_tick:
                return cause
    return None


def _ticks_until_certain(trace: OperationTrace, cause: LossCause) -> int:
    """Return how many ticks after the start of the operation its defect `cause` is certain."""
    defect = cause.defect
    if defect == defects.WRONG_REQUEST:
        return 0
    if defect == defects.LATE_REPLIES:
        return RESULT_WAIT_TICKS  # A slow replica may still be in time.
    if defect.step == "counted" and not trace.results:
        # A coordinator may wait for its timeout, unless all replicas have reported success.
        has_all_replies = len(trace.reached) == len(trace.requests) and trace.should_succeed
        return ANSWER_DUE if has_all_replies else RESULT_WAIT_TICKS
    return 1  # The replicas handle a request in the next tick.

"""Detectors for any test: the log is missing, ends early, or is not in the course's format."""

import re
from collections.abc import Iterator

from ringscope.checking.course.debug_log import TIME_LINE_INTERVAL
from ringscope.checking.course.official_mp1 import MEMBERSHIP_TESTS
from ringscope.grading.advice import defects, wording
from ringscope.grading.advice.detectors import store_defects
from ringscope.grading.advice.lost_check import LossCause, LostCheck
from ringscope.grading.advice.wording import OfCpp
from ringscope.grading.dbg_log.records import (
    AbortRecord,
    FailedRecord,
    OperationRecord,
    at_lines,
    quote_line,
)
from ringscope.support.phrasing import pluralize, verb

#: Bytes that are not UTF-8, as Python's `surrogateescape` decodes them.
_NOT_UTF8 = re.compile("[\ud800-\udfff]")
_FAILED = "node failed at time"
_DRIVER_FINDS_NO_PEER = (
    "the membership protocol does not remove failed peers in time",
    OfCpp("updateRing keeps failed peers in the ring"),
    "the ring contains a peer twice, or contains addresses that do not belong to any peer",
)


def changed_driver(lost: LostCheck) -> Iterator[LossCause]:
    """Detect that the course's test driver was modified, because its log lines use other words.

    Such a log cannot be parsed reliably, so any other diagnosis would be a guess.
    """
    log = lost.log
    lines = [] if log.group.failures else lost.stray_lines(_FAILED, FailedRecord)
    if log.test in ("read", "update") and not all(log.steps.values()):
        lines += lost.stray_lines(f"{log.test} operation key:", OperationRecord)
    if lines:
        yield LossCause(
            defects.OTHER_SCENARIO,
            f"The log says {quote_line(lines[0])}{at_lines(lines)}. The course's driver writes "
            "this line with different words, so Ringscope cannot explain this log.",
            "the driver was changed; run the test with the original Application.cpp",
            lines,
        )


def nothing_logged(lost: LostCheck) -> Iterator[LossCause]:
    """Detect a log that is empty or missing, or that is not a `dbg.log` at all."""
    records = lost.log.records
    if records.last is None:
        yield LossCause(
            defects.NO_LOG,
            "The log is empty or missing.",
            [
                "the program was not built or not run",
                "the program stopped before it logged anything",
                "the program wrote its log to another place",
            ],
            kind="unseen-stop",
        )
    elif next(iter(records), None) is None:
        yield LossCause(
            defects.OTHER_SCENARIO,
            "No line of the log has the format of the course's logger. "
            "The log begins with "
            f"{quote_line(records.samples[0]) if records.samples else 'one line and ends there'}. "
            "Is this file a dbg.log?",
        )


def aborted(lost: LostCheck) -> Iterator[LossCause]:
    """Detect that the course's framework aborted the run, and explain its abort message."""
    aborts = lost.log.records.of(AbortRecord)
    if not aborts or lost.is_decided_at(aborts[0].tick):
        return
    first = aborts[0]
    finding = f"At tick {first.tick} the program aborted: {first.message!r}{at_lines(aborts)}."
    if first.message.endswith("replicas vector: 0"):
        finding += (
            f" {lost.names.replicas} found no replicas, so a peer's ring had fewer than three "
            "members."
        )
        reasons = store_defects.why_no_ring(lost.log, first.tick)
        defect = defects.NO_ANSWERS if lost.log.is_idle else defects.SMALL_RING
        yield LossCause(defect, finding, reasons, aborts)
    elif first.message.lower().startswith("could not fail"):
        finding += (
            f" The driver did not find a live peer among the replicas that {lost.names.replicas} "
            "returned for the key."
        )
        yield LossCause(defects.DRIVER_ABORTS, finding, _DRIVER_FINDS_NO_PEER, aborts)
    else:
        yield LossCause(defects.DRIVER_ABORTS, finding, (), aborts)


def stopped(lost: LostCheck) -> Iterator[LossCause]:
    """Detect that the program stopped early, because its log ends before the scenario does."""
    log = lost.log
    end = log.stopped_at
    if end is None or lost.is_decided_at(end):
        return
    if log.records.last is not None and not log.records.of(AbortRecord):
        last = log.records.last
        missing = log.next_event
        before = f", before {missing}" if missing else ""
        if not missing and log.time_is_due:
            before = f". The log has no line that reports the time at tick {TIME_LINE_INTERVAL}"
        yield LossCause(
            defects.STOPS,
            f"Your program stopped at tick {end} or later: the log ends there with "
            f"{quote_line(last)}{at_lines([last])}{before}.",
            [
                "the program crashed or called exit",
                "the program got stuck, for example in an endless loop",
            ],
            [last],
            kind="stop",
        )


def not_utf8(lost: LostCheck) -> Iterator[LossCause]:
    """Detect lines that the official grader misses, since `grep` skips lines with invalid UTF-8."""
    binary = [
        line
        for line in lost.lines
        if _NOT_UTF8.search(line.text) and any(word in line.text for word in _graded_phrases(lost))
    ]
    if lost.is_official and binary:
        yield LossCause(
            defects.NOT_TEXT,
            f"{pluralize(len(binary), 'line')}{at_lines(binary)} "
            f"{verb(len(binary), 'contains', 'contain')} bytes that are not text. The grader uses "
            "grep, which skips lines with these bytes, so they are not counted.",
            [
                wording.RAW_MESSAGE,
                "an uninitialised or freed string is logged",
                "your code reads past the end of a message",
            ],
            binary,
        )


def _graded_phrases(lost: LostCheck) -> tuple[str, ...]:
    if lost.log.test in MEMBERSHIP_TESTS:
        return ("joined", "removed", "failed")
    return (f"{lost.log.test} success", f"{lost.log.test} fail", lost.log.test.upper())

"""Detectors for a store test's log as a whole: missing operations, extra lines and stale copies."""

from collections.abc import Iterator

from ringscope.checking.course.shell import cut, without_brackets
from ringscope.grading.advice import defects, wording
from ringscope.grading.advice.detectors.store_defects import logged_copies
from ringscope.grading.advice.lost_check import LossCause, LostCheck, has_one_address, misread_lines
from ringscope.grading.advice.wording import OfCpp
from ringscope.grading.dbg_log.course_log import STEPS
from ringscope.grading.dbg_log.records import OperationRecord, ResultRecord, at_lines, quote_line
from ringscope.simulation.scenario.course_driver import INVALID_KEY
from ringscope.support.phrasing import capitalize, join_words, peer_set, pluralize, verb


def no_operations(lost: LostCheck) -> Iterator[LossCause]:
    """Detect a log that lacks the operations under test, such as a read test without reads."""
    log = lost.log
    if log.stopped_at is not None:
        return  # The early stop of the program is the cause.
    if not any(request.operation.kind == log.test for request in log.requests.all):
        others = sorted({str(request.operation.kind) for request in log.requests.all})
        instead = f"; it has only {join_words(others)} operations" if others else ""
        yield LossCause(defects.OTHER_SCENARIO, f"The log has no {log.test} operations{instead}.")


def never_created(lost: LostCheck) -> Iterator[LossCause]:
    """Detect keys of the test for which no replica logged a successful create."""
    log = lost.log
    missing = [request for request in log.tested_valid if not log.requests.creators(request.key)]
    matters = lost.part == "replicas" or not any(request.accepted for request in missing)
    if missing and log.test != "create" and matters:
        keys = tuple(dict.fromkeys(request.key for request in missing))
        yield LossCause(
            defects.NOT_CREATED,
            f"No replica ever logged that it stored {'key' if len(keys) == 1 else 'keys'} "
            f"{join_words(keys, 4)}. Fix the create operation first.",
            [
                "the create request does not reach the replicas",
                "the replicas do not store the key, or do not log that they stored it",
            ],
            [
                line
                for key in keys
                for create in log.requests.for_key("create", key)
                for line in create.lines()
            ],
            (),
            keys[:20],
        )


def too_few_operations(lost: LostCheck) -> Iterator[LossCause]:
    """Detect a read or update test whose log has fewer than the six expected operations.

    The official grader needs all six to know which log lines belong to which operation.
    """
    log = lost.log
    requests = [request for request in log.requests.all if request.operation.kind == log.test]
    if log.stopped_at is not None and (not lost.is_official or log.steps[lost.part] is None):
        return  # The early stop of the program is the cause.
    if requests and len(requests) < len(STEPS):
        last = requests[-1].operation
        finding = (
            f"Only {len(requests)} of the six {log.test} operations are in the log. The last one "
            f"is at tick {last.tick}{at_lines([last])}."
        )
        if lost.is_official:
            finding += (
                " The grader needs all six, because it uses their ticks to decide which log lines "
                "belong to each step."
            )
        yield LossCause(
            defects.OTHER_SCENARIO if log.stopped_at is None else defects.NOTE,
            finding,
            (),
            [request.operation.line for request in requests],
        )


def too_many_operations(lost: LostCheck) -> Iterator[LossCause]:
    """Detect a read or update test whose log seems to have more than the six expected operations.

    The official grader can mistake debug output for an operation, and then checks the wrong ticks.
    """
    lines = lost.lines_containing(f"{lost.log.test} operation")
    if lost.is_official and len(lines) > len(STEPS):
        yield LossCause(
            defects.TOO_MANY_OPERATIONS,
            f"The grader counts {len(lines)} lines as {lost.log.test} operations, but expects "
            f"six{at_lines(lines)}. Because of the extra lines, it checks the wrong range of "
            "ticks for the steps of the test.",
            [
                "your own lines in dbg.log contain words that the grader searches for",
                "the driver was changed",
            ],
            lines,
        )


def sorted_as_text(lost: LostCheck) -> Iterator[LossCause]:
    """Detect operations that the official grader misorders, as it sorts their ticks as text."""
    if not lost.is_official:
        return
    ticks = [
        request.tick for request in lost.log.requests.all if request.operation.kind == lost.log.test
    ]
    if sorted(ticks) != sorted(ticks, key=str):
        operations = lost.log.records.of(OperationRecord)
        yield LossCause(
            defects.OTHER_SCENARIO,
            "The grader sorts the ticks of the operations as text, not as numbers. So it puts "
            f"the ticks {join_words(sorted(ticks), 7)} in the wrong order: "
            f"{join_words(sorted(ticks, key=str), 7)}. All these ticks must have the same number "
            "of digits.",
            (),
            [operation.line for operation in operations if operation.kind == lost.log.test],
        )


def misread_times(lost: LostCheck) -> Iterator[LossCause]:
    """Detect a key or value that happens to contain the digits of an operation's tick.

    The official grader finds operations by searching for those digits, so it matches extra lines.
    """
    lines = lost.lines_containing(f"{lost.log.test} operation")
    times = sorted(without_brackets(cut(line.text, 3)).strip() for line in lines)
    if not lost.is_official or not times or not times[0].isdigit():
        return
    # The grader takes the key for check 3.1 from step 3.1, and for most other checks from step 1.
    index = 2 if lost.part == "3.1" else 0
    if index >= len(times):
        return
    same = [line for line in lines if times[index] in line.text]
    other = [line for line in same if f"[{times[index]}]" not in line.text]
    if other:
        yield LossCause(
            defects.UNLUCKY,
            "To find an operation's key, the grader searches the log for the operation's tick, "
            f"{times[index]}. But these digits also appear in a key or value: "
            f"{quote_line(other[0])}{at_lines(other)}. So the grader finds several keys and joins "
            "them into one long key. No line of the log contains this long key. The keys are "
            "random, so run the test again.",
            (),
            other,
        )


def redundant_copies(lost: LostCheck) -> Iterator[LossCause]:
    """Detect that stabilisation made copies of keys that were not needed."""
    log = lost.log
    copies = [
        result
        for result in log.requests.unmatched
        if result.kind == "create" and result.role == "server"
    ]
    if not copies or not log.group.failures:
        return
    _, redundant = log.requests.redundant_copies(log.group, log.conditions.replicas)
    if redundant:
        first = redundant[0]
        yield LossCause(
            defects.NEEDLESS_COPIES,
            f"Copies logged after the failures: {len(copies)}. Of these, {len(redundant)} "
            f"{verb(len(redundant), 'was', 'were')} not needed, because the receiver already had "
            f"the key or enough other peers had it. Peer {first.peer} logged the first "
            f"unnecessary copy at tick {first.tick}{at_lines([first])}. Only one peer that has "
            "the key should send copies, and it should send only the missing copies.",
            (),
            redundant,
        )


def stale_copies(lost: LostCheck) -> Iterator[LossCause]:
    """Detect that a key's old value is stored or read after the key was successfully updated."""
    found = lost.log.requests.stale_results()
    if found:
        update, first = found[0]
        stale = [line for _, line in found if (line.key, line.value) == (first.key, first.value)]
        yield LossCause(
            defects.OLD_VALUES,
            f"{capitalize(peer_set(result.peer for result in stale))} stored or read "
            f"{first.value!r} for key {first.key} after the key had been successfully updated to "
            f"{update.value!r}. This first happened at tick {first.tick}{at_lines(stale)}.",
            [
                "replicas log the update but do not store it",
                "a peer that missed the update still has the key, and stabilisation copies its "
                "old value",
            ],
            [update, *stale],
            sorted({answer.peer for answer in stale}),
            (first.key,),
        )


def misaddressed_creates(lost: LostCheck) -> Iterator[LossCause]:
    """Detect creates whose replicas all log the coordinator's address instead of their own.

    The log then does not show which peers stored the key. The official grader ignores this.
    """
    log = lost.log
    if lost.is_official or log.test == "create":
        return
    keys = dict.fromkeys(request.key for request in log.tested)
    creates = [create for key in keys for create in log.requests.for_key("create", key)]
    wrong = [create for create in creates if has_one_address(create)]
    if wrong:
        first = wrong[0]
        named = join_words((create.key for create in wrong), 4)
        yield LossCause(
            defects.WRONG_ADDRESS,
            f"The log does not show which peers stored {named}. "
            "All 'server' lines for the create operation have the address of the coordinator, "
            f"peer {first.coordinator}{at_lines(first.replies)}.",
            wording.ONE_ADDRESS,
            [reply for create in wrong for reply in create.replies],
        )


def debug_lines(lost: LostCheck) -> Iterator[LossCause]:
    """Detect debug output that the official grader counts as an operation or a result."""
    for word in ("operation", "success", "fail"):
        yield from misread_lines(
            lost, f"{lost.log.test} {word}", "record", OperationRecord, ResultRecord
        )


def results_without_request(lost: LostCheck) -> Iterator[LossCause]:
    """Detect logged results of creates or deletes that no client requested.

    They usually come from stabilisation, which copies keys to new replicas.
    """
    log = lost.log
    unmatched = [result for result in log.requests.unmatched if result.kind == log.test]
    # The official grader counts successes in its first check, and fails of the invalid key in its
    # second.
    if lost.is_official and lost.part == "1":
        unmatched = [result for result in unmatched if result.ok]
    elif lost.is_official:
        unmatched = [result for result in unmatched if not result.ok and result.key == INVALID_KEY]
    if not unmatched or log.test not in ("create", "delete"):
        return
    first = unmatched[0]
    finding = (
        f"{pluralize(len(unmatched), 'line')} about {log.test} operations "
        f"{verb(len(unmatched), 'does', 'do')} not belong to any operation that a client "
        f"requested. The first is {quote_line(first.line)}{at_lines(unmatched)}."
    )
    if not first.key:
        reasons = [
            OfCpp(
                "a reply arrives for a closed transaction, and map[transID] creates a new, empty "
                "transaction"
            ),
            "the key is taken from a reply, but a reply does not contain the key",
        ]
        yield LossCause(defects.NO_KEY, finding, reasons, unmatched)
    else:
        yield logged_copies(log, finding, unmatched)

"""Decide which C++ statements, peer and ticks to trace in order to explain each kind of defect."""

from typing import NamedTuple

from ringscope.checking.course.report import Cause
from ringscope.grading.advice import defects
from ringscope.grading.advice.live_run import LiveRun
from ringscope.grading.advice.steps.entries import RAISES_HEARTBEAT

#: The course's tests wait this many ticks for the result of an operation.
_RESULT_TICKS = 49
#: The ticks until a result is due: one for the request, one for the reply and one for counting.
_REPLY_TICKS = 3

_LOGS_REMOVAL = r"[.>]\s*logNodeRemove\b"
_LOGS_JOIN = r"[.>]\s*logNodeAdd\b"
_SENDS = r"[.>]\s*ENsend\b"
_STORES_TIME = r"(?i)\bset_?timestamp\b|timestamp\s*=(?!=)"
_TAKES_MESSAGE = r"\bmp[12]q\s*\.\s*pop\b"
_STORES_HEARTBEAT = r"(?i)\bset_?heartbeat\b|heartbeat\s*=(?!=)"
_JOINS_GROUP = r"\binGroup\s*=\s*(?:true|1)\b"
_ERASES = r"[.>]\s*(?:erase|pop_back)\b"
_STORES_KEY = r"[.>]\s*(?:create|emplace|insert)\s*\("
_STORES_RING = r"\bring\s*(?:=(?!=)|\.\s*(?:assign|swap|push_back|emplace_back|erase)\b)"


class MissingStep(NamedTuple):
    """Code that should have run on `peer` during `ticks`, but did not.

    Attributes:
        pattern: A regular expression that matches the statements which should have run.
        task: The job of the function to search, such as "receive". Its callees are searched too. If
            this is empty, all functions are searched.
        does: What the statement does, as a phrase for messages, such as "logs a join".
        is_timeout: Whether a timeout should trigger the code, or None if unknown.
        logger: The function of `Log` that should have been called, if a result is missing.
        key: The key whose messages should have triggered the code, or "" for any message.
    """

    peer: int
    ticks: range
    pattern: str
    task: str
    does: str
    is_timeout: bool | None = None
    logger: str = ""
    key: str = ""

    @property
    def is_upon_request(self) -> bool:
        """Whether the missing code belongs in the store's message handler and needs no timeout."""
        return self.task == "serve" and self.is_timeout is None

    @property
    def has_shared_helper(self) -> bool:
        """Whether the missing code sends or logs a result, which students often do in a helper."""
        return self.pattern == _SENDS or bool(self.logger)


class WrongStep(NamedTuple):
    """A statement at `location` (`file:line`) that wrongly ran on `peer` during `ticks`."""

    peer: int
    ticks: range
    location: str


#: Maps a defect's id to the `pattern`, `task` and `does` of a step that was due in the cause's
#: tick.
_DUE_AT_ONCE = {
    defects.SILENT_INTRODUCER.id: (_SENDS, "receive", "sends a message"),
    defects.NO_JOIN_REQUEST.id: (_SENDS, "join", "sends a message"),
    defects.NOT_IN_GROUP.id: (_JOINS_GROUP, "loop", "sets inGroup"),
    defects.JOIN_UNLOGGED.id: (_LOGS_JOIN, "loop", "logs a join"),
    defects.MEMBER_NOT_STORED.id: (_LOGS_JOIN, "receive", "logs a join"),
    defects.REMOVAL_UNLOGGED.id: (_LOGS_REMOVAL, "loop", "logs a removal"),
    defects.NOT_STORED.id: (_STORES_TIME, "receive", "stores a timestamp"),
    defects.OLD_TIMESTAMP.id: (_STORES_TIME, "receive", "stores a timestamp"),
    defects.OWN_ENTRY.id: (_STORES_HEARTBEAT, "tick", "stores a heartbeat"),
    defects.NOT_RAISED.id: (RAISES_HEARTBEAT, "tick", "increases the heartbeat"),
    defects.NOT_ERASED.id: (_ERASES, "loop", "erases an entry"),
    defects.BACKLOG.id: (_TAKES_MESSAGE, "", "takes a message from the queue"),
    defects.LATE_REPLIES.id: (_TAKES_MESSAGE, "", "takes a message from the queue"),
    defects.NO_REPLIES.id: (_SENDS, "serve", "sends a message"),
    defects.NOT_KEPT.id: (_STORES_KEY, "serve", "stores a key"),
    defects.COPY_NOT_KEPT.id: (_STORES_KEY, "serve", "stores a key"),
}
#: Like `_DUE_AT_ONCE`, but for steps that were due between the last failure and the cause's tick.
_REMOVAL = _LOGS_REMOVAL, "loop", "logs a removal"
_DUE_AFTER_FAILURE = {
    defects.NOT_TIMED_OUT.id: _REMOVAL,
    defects.NOT_REMOVED.id: _REMOVAL,
    defects.NOT_EVERYWHERE.id: _REMOVAL,
    defects.NOT_REPLACED.id: (_SENDS, "ring", "sends a copy"),
    defects.STALE_RING.id: (_STORES_RING, "ring", "changes the ring"),
}
#: The ids of the defects whose location is a line that should not have run.
_UNWANTED = {
    defect.id
    for defect in (
        defects.TOO_SOON, defects.REMOVED_ON_MESSAGE, defects.FALSE_FAIL, defects.FALSE_SUCCESS,
        defects.WRONG_KIND, defects.WRONG_KEY, defects.WRONG_VALUE,
        defects.LOGGED_TWICE, defects.NO_QUORUM, defects.REPEATED_RESULTS,
    )
}  # fmt: skip


def find_question(cause: Cause, live: LiveRun) -> MissingStep | WrongStep | None:
    """Return which C++ statements, peer and ticks to trace to explain the diagnosis `cause`.

    A `MissingStep` is code that should have run, and a `WrongStep` is code that should not have.
    None means that tracing cannot help.
    """
    if cause.peer is None or cause.tick is None or cause.kind:
        return None
    peer = cause.peer
    tick = cause.tick
    kind = live.log.test
    at_once = range(tick, tick + 1)
    if cause.id in _DUE_AT_ONCE:
        step = MissingStep(peer, at_once, *_DUE_AT_ONCE[cause.id])
        return step._replace(key=cause.key) if step.is_upon_request else step
    if cause.id in _DUE_AFTER_FAILURE:
        failures = [record.tick for record in live.log.group.failed.values() if record.tick < tick]
        # A store may well have repaired the first failure, so only the last one counts.
        ticks = range(max(failures, default=0) + 1, tick + 1)
        return MissingStep(peer, ticks, *_DUE_AFTER_FAILURE[cause.id])
    if cause.id == defects.LATE_RESULTS.id:  # The tick before shows whether a timeout was tested.
        return WrongStep(peer, range(tick - 1, tick + 1), cause.shows_at)
    if cause.id in _UNWANTED:
        return WrongStep(peer, at_once, cause.shows_at)
    if cause.id == defects.NO_HEARTBEATS.id:
        ticks = range(tick + 1, min(tick + _RESULT_TICKS, live.end))
        return MissingStep(peer, ticks, _SENDS, "tick", "sends a message")
    if cause.id == defects.not_sent(kind).id:
        return MissingStep(peer, at_once, _SENDS, kind, "sends a message")
    if cause.id in (defects.not_logged(kind).id, defects.not_handled(kind).id):
        return _missing_result(peer, at_once, f"log{kind.title()}Success", cause.key)
    if cause.id == defects.NO_REFUSAL.id:
        return _missing_result(peer, at_once, f"log{kind.title()}Fail", cause.key)
    return _find_coordinator_step(cause, peer, tick, live)


def _find_coordinator_step(
    cause: Cause, peer: int, tick: int, live: LiveRun
) -> MissingStep | WrongStep | None:
    started = [op for op in live.operations if op.coordinator == peer and op.tick <= tick]
    started = [op for op in started if cause.key in ("", op.key)]
    if not started:
        return None
    start = started[-1].tick
    kind = started[-1].kind.title()
    first_reply = start + 2
    upon_replies = range(first_reply, start + _REPLY_TICKS + 1)
    if cause.id == defects.QUORUM_IGNORED.id and cause.line and tick <= first_reply:
        return WrongStep(peer, range(tick, tick + 1), cause.shows_at)  # It logs a fail at once.
    if cause.id == defects.QUORUM_IGNORED.id:
        return _missing_result(peer, upon_replies, f"log{kind}Success", cause.key, is_timeout=False)
    if cause.id == defects.REFUSALS_IGNORED.id:
        return _missing_result(peer, upon_replies, f"log{kind}Fail", cause.key, is_timeout=False)
    if cause.id == defects.NO_FAIL.id:
        ticks = range(first_reply, start + _RESULT_TICKS + 1)
        # Some solutions look for timeouts in `recvLoop` or `updateRing`.
        return _missing_result(peer, ticks, f"log{kind}Fail", "", is_timeout=True)._replace(task="")
    return None


def _missing_result(
    peer: int, ticks: range, logger: str, key: str, *, is_timeout: bool | None = None
) -> MissingStep:
    does = f"calls {logger} for {'a replica' if is_timeout is None else 'the coordinator'}"
    return MissingStep(peer, ticks, rf"[.>]\s*{logger}\b", "serve", does, is_timeout, logger, key)

"""All that a student may have to mend.  Several detectors can find the same defect."""

from typing import Any, NamedTuple

from ringscope.course.report import Cause, CauseKind, Task


class Defect(NamedTuple):
    """What causes have in common that are listed as one; see `Cause` for the fields."""

    id: str
    title: str
    task: Task | None = None

    def cause(self, finding: str, **fields: Any) -> Cause:
        """Return a cause that is this defect."""
        return Cause(self.title, finding, id=self.id, task=self.task, **fields)


#: A remark on how the grader counts, which is no defect of its own.
REMARK = Defect("", "")

# --- the program ----------------------------------------------------------------------------------

NOT_BUILT = Defect("not-built", "The program was not built")
NO_MP1 = Defect("no-mp1", "The store has no MP1")
MAKE_FAILS = Defect("make-fails", "`make` fails")
MAY_NOT_BUILD = Defect("may-not-build", "It may not build when it is handed in")
MAY_DIFFER = Defect("may-differ", "It may behave differently when it is handed in")
NOT_SEPARATE = Defect("not-separate", "The peers are not separate, or not deterministic")
ENDS_DIFFERENTLY = Defect("ends-differently", "The same run ends differently")
INVARIANT = Defect("invariant", "An invariant is violated")
STOPS = Defect("stops", "The program stops early")
CRASHES = Defect("crashes", "The program crashes")
OVER_LIMIT = Defect("over-limit", "The program exceeds a limit")
DRIVER_ABORTS = Defect("driver-aborts", "The course's driver aborts")
REFUSED = Defect("refused", "The network refuses messages")

# --- its log --------------------------------------------------------------------------------------

NO_LOG = Defect("no-log", "There is no log")
OTHER_SCENARIO = Defect("other-scenario", "The log is not that of the course's test")
NOT_TEXT = Defect("not-text", "Lines of the log are not text")
REOPENED = Defect("reopened", "The log file is opened twice")
DEBUG_OUTPUT = Defect("debug-output", "The grader counts debug output")
TOO_MANY_OPERATIONS = Defect("too-many-operations", "The grader counts too many operations")
UNLUCKY = Defect("unlucky", "The grader misreads a correct log")
FAILED_LOG = Defect("failed-log", "Failed peers log lines")
NO_CAUSE = Defect("no-cause", "The log shows no cause")
UNEXPLAINED = Defect("unexplained", "Tests without an explanation")

# --- the first steps from a template --------------------------------------------------------------

FIRST_MESSAGE = Defect("first-message", "Tell the other peers that this one is alive")
FIRST_ANSWER = Defect("first-answer", "Answer the peers that ask to join")
FIRST_RING = Defect("first-ring", "Build the ring")
FIRST_REQUEST = Defect("first-request", "Send each operation to the replicas of its key")

# --- membership -----------------------------------------------------------------------------------

NO_GROUP = Defect("no-group", "The log shows no group")
NO_JOIN_REQUEST = Defect("no-join-request", "No peer asks to join")
SILENT_INTRODUCER = Defect("silent-introducer", "The introducer does not answer")
NOT_IN_GROUP = Defect("not-in-group", "Peers never enter the group")
ONLY_INTRODUCER = Defect("only-introducer", "Only the introducer takes part")
UNKNOWN_MEMBERS = Defect("unknown-members", "Members have addresses that no peer has")
JOINS_MISSING = Defect("joins-missing", "Joins are missing", "receive")
LATE_JOINS = Defect("late-joins", "Joins come late")
JOINED_AGAIN = Defect("joined-again", "Joins are logged more than once")
NO_HEARTBEATS = Defect("no-heartbeats", "Peers send no heartbeats")
LIVE_REMOVED = Defect("live-removed", "Live peers are removed")
NOT_REMOVED = Defect("not-removed", "Failed peers are not removed", "tick")
REMOVED_LATE = Defect("removed-late", "Failed peers are removed late")
LISTED_TWICE = Defect("listed-twice", "A member is listed twice")
REMOVED_AGAIN = Defect("removed-again", "Failed peers are removed more than once")
WRONG_REMOVED = Defect("wrong-removed", "Removals are logged with the wrong address")

# --- the ring -------------------------------------------------------------------------------------

NO_MEMBERS = Defect("no-members", "The store has no members")
EMPTY_RING = Defect("empty-ring", "The ring is empty")
SMALL_RING = Defect("small-ring", "A ring has too few members")
DIFFERENT_RINGS = Defect("different-rings", "Peers disagree on the replicas of a key", "ring")
STALE_RING = Defect("stale-ring", "Failed peers stay in the ring", "ring")
REPLICA_TWICE = Defect("replica-twice", "A key has the same replica more than once")

# --- replicas -------------------------------------------------------------------------------------

NO_ANSWERS = Defect("no-answers", "No replica answers")
TOO_FEW_ANSWER = Defect("too-few-answer", "Too few replicas answer", "serve")
TOO_MANY_ANSWER = Defect("too-many-answer", "Too many replicas answer")
NO_REPLIES = Defect("no-replies", "Replicas do not reply")
REPLIES_ASTRAY = Defect("replies-astray", "Replies do not reach the coordinator")
LATE_REPLIES = Defect("late-replies", "Replicas answer late")
REPEATED_REPLIES = Defect("repeated-replies", "Replicas log an operation more than once")
NO_REFUSAL = Defect("no-refusal", "Replicas log no fail for an unknown key")
FALSE_SUCCESS = Defect("false-success", "Replicas log success for a key that does not exist")
NOT_CREATED = Defect("not-created", "Keys are not created")
KEY_MISSING = Defect("key-missing", "Replicas lack the key")
NOT_REPLACED = Defect("not-replaced", "Lost copies are not replaced")
NEEDLESS_COPIES = Defect("needless-copies", "Stabilisation makes needless copies")
COPIES_LOGGED = Defect("copies-logged", "Stabilisation is logged like a client's operation")
OLD_VALUES = Defect("old-values", "Old values come back")


def not_sent(kind: str) -> Defect:
    """Return the defect that coordinators do not send a kind of operation."""
    return Defect(f"{kind}-not-sent", f"{kind.title()}s are not sent")


def not_handled(kind: str) -> Defect:
    """Return the defect that replicas ignore a kind of operation."""
    return Defect(f"{kind}-not-handled", f"Replicas do not handle {kind}s")


def not_logged(kind: str) -> Defect:
    """Return the defect that replicas do not log a kind of operation."""
    return Defect(f"{kind}-not-logged", f"Replicas do not log {kind}s")


# --- coordinators and their results ---------------------------------------------------------------

NO_QUORUM = Defect("no-quorum", "Coordinators log success without a quorum")
QUORUM_IGNORED = Defect(
    "quorum-ignored", "Coordinators do not log success although a quorum succeeded", "serve"
)
NO_FAIL = Defect("no-fail", "Coordinators log no fail when replies are missing", "serve")
REFUSALS_IGNORED = Defect("refusals-ignored", "Coordinators log no fail when replicas refuse")
LATE_RESULTS = Defect("late-results", "Coordinators answer late")
REPEATED_RESULTS = Defect("repeated-results", "Coordinators log an operation more than once")
SHARED_NUMBER = Defect("shared-number", "Operations share a transaction number")
WRONG_KIND = Defect("wrong-kind", "An operation is logged as another kind")
WRONG_TIMEOUT = Defect("wrong-timeout", "A timeout is logged as another operation")
WRONG_KEY = Defect("wrong-key", "Results are logged with the wrong key")
NO_KEY = Defect("no-key", "Results are logged without a key")
WRONG_VALUE = Defect("wrong-value", "The wrong value is logged")
WRONG_ROLE = Defect("wrong-role", "Results are logged in the wrong role")
WRONG_ADDRESS = Defect("wrong-address", "Results are logged with the wrong address")


# --- runs whose log does not count ----------------------------------------------------------------


class Need(NamedTuple):
    """What points need, in `words`, and the defect of a run that lacks it; None: it has no name."""

    words: str
    defect: Defect | None = None
    kind: CauseKind = ""


A_PROGRAM = Need("a program", NOT_BUILT)
AN_MP1 = Need("an MP1 for the store", NO_MP1)
A_LOG = Need("a log", NO_LOG, "unseen-stop")
A_READABLE_LOG = Need("a log that can be graded")
NO_CRASH = Need("a run without a crash", CRASHES, "crash")
WITHIN_LIMITS = Need("a run within the limits", OVER_LIMIT)

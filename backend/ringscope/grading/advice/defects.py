"""The catalogue of defects that a student may have to fix.

Several detectors can report the same defect. The summary then lists it only once.
"""

from typing import Any, NamedTuple

from ringscope.checking.course.report import AdviceStep, Cause, CauseKind, Task


class Defect(NamedTuple):
    """A kind of mistake in a student's solution, such as "Failed peers are not removed".

    Attributes:
        id: A stable name, which is stored in grades.
        task: The job of the student's function that usually has the mistake, such as "receive".
        step: The processing step at which the mistake shows, such as "sent" or "stored".
    """

    id: str
    title: str
    task: Task | None = None
    step: AdviceStep | None = None

    def cause(self, finding: str, **fields: Any) -> Cause:
        """Create a `Cause` that reports this defect to the student.

        `finding` describes what was observed. `fields` are passed on to `Cause`.
        """
        return Cause(self.title, finding, id=self.id, task=self.task, link=self.step, **fields)


#: The placeholder defect of a note that only explains how the grader counts.
NOTE = Defect("", "")

# --- The program ----------------------------------------------------------------------------------

NOT_BUILT = Defect("not-built", "The program was not built")
NO_MP1 = Defect("no-mp1", "The store needs an MP1 solution")
MAKE_FAILS = Defect("make-fails", "`make` fails")
MAY_NOT_BUILD = Defect("may-not-build", "The code may not build when you submit it")
WILL_NOT_BUILD = Defect("will-not-build", "The code does not build when you submit it")
CHANGED_FRAMEWORK = Defect("changed-framework", "A file that is not submitted has changed")
WARNED = Defect("warned", "The compiler gives warnings")
NOT_SEPARATE = Defect("not-separate", "The peers share state, or are not deterministic")
ENDS_DIFFERENTLY = Defect("ends-differently", "Repeating the same run gives a different result")
INVARIANT = Defect("invariant", "An invariant is violated")
STOPS = Defect("stops", "The program stops early")
CRASHES = Defect("crashes", "The program crashes")
OVER_LIMIT = Defect("over-limit", "The program exceeds a limit")
DRIVER_ABORTS = Defect("driver-aborts", "The course's driver aborts")
FULL_NETWORK = Defect("full-network", "Messages to failed peers fill the network")
MEMORY_ERROR = Defect("memory-error", "A memory checker finds an error")
ERASED_IN_LOOP = Defect("erased-in-loop", "A loop uses its iterator after `erase`")
REFUSED = Defect("refused", "The network refuses messages", step="sent")

# --- The log --------------------------------------------------------------------------------------

NO_LOG = Defect("no-log", "There is no log")
OTHER_SCENARIO = Defect("other-scenario", "The log does not come from the course's test")
NOT_TEXT = Defect("not-text", "Lines of the log are not text")
REOPENED = Defect("reopened", "The log file is opened twice")
DEBUG_OUTPUT = Defect("debug-output", "The grader counts debug output")
TOO_MANY_OPERATIONS = Defect("too-many-operations", "The grader counts too many operations")
UNLUCKY = Defect("unlucky", "The grader misreads a correct log")
FAILED_LOG = Defect("failed-log", "Peers write to the log after they have failed")
NO_CAUSE = Defect("no-cause", "The log does not show why points were lost")
UNEXPLAINED = Defect("unexplained", "Tests whose results Ringscope cannot explain")
UNMET_EXPECTATION = Defect("unmet-expectation", "An expectation of a test does not hold")
HIDDEN_TEST = Defect("hidden-test", "Hidden tests")

# --- The first steps from a template --------------------------------------------------------------

MISSING_HANDLER = Defect("missing-handler", "Write the handler for this operation")
FIRST_MESSAGE = Defect("first-message", "Tell the other peers that this peer is alive", step="sent")
FIRST_ANSWER = Defect("first-answer", "Answer the peers that ask to join", step="joined")
FIRST_RING = Defect("first-ring", "Build the ring", step="sent")
FIRST_REQUEST = Defect(
    "first-request", "Send each operation to the replicas of its key", step="sent"
)

# --- Membership -----------------------------------------------------------------------------------

NO_GROUP = Defect("no-group", "The log shows that no group was formed")
NO_JOIN_REQUEST = Defect("no-join-request", "No peer asks to join", step="joined")
SILENT_INTRODUCER = Defect("silent-introducer", "The introducer does not answer", step="joined")
NOT_IN_GROUP = Defect("not-in-group", "Peers never enter the group", step="joined")
ONLY_INTRODUCER = Defect("only-introducer", "Only the introducer takes part")
UNKNOWN_MEMBERS = Defect("unknown-members", "Member addresses do not belong to any peer")
JOINS_MISSING = Defect("joins-missing", "Joins are missing", "receive")
LATE_JOINS = Defect("late-joins", "Peers join too late")
JOINED_AGAIN = Defect("joined-again", "Joins are logged more than once")
NO_HEARTBEATS = Defect("no-heartbeats", "Peers send no heartbeats for too long", step="sent")
LIVE_REMOVED = Defect("live-removed", "Live peers are removed")
NOT_REMOVED = Defect("not-removed", "Failed peers are not removed", "tick", "removed")
REMOVED_LATE = Defect("removed-late", "Failed peers are removed late", step="timed-out")
LISTED_TWICE = Defect("listed-twice", "A member is listed twice", step="stored")
REMOVED_AGAIN = Defect("removed-again", "Failed peers are removed more than once")
WRONG_REMOVED = Defect("wrong-removed", "Removals are logged with the wrong address", step="logged")

# --- Steps of a heartbeat that only a live run shows ----------------------------------------------

NAMELESS_REQUEST = Defect(
    "nameless-request", "A join request does not contain the sender's id", step="joined"
)
ANSWER_ASTRAY = Defect(
    "answer-astray", "The introducer's answer does not go to the joining peer", step="joined"
)
NOT_RAISED = Defect("not-raised", "A peer's own heartbeat never increases", step="raised")
OWN_ENTRY = Defect("own-entry", "A peer does not update its own entry", step="raised")
RAISED_BY_OTHERS = Defect(
    "raised-by-others", "Peers increase the heartbeats of other peers", step="raised"
)
NOT_CARRIED = Defect("not-carried", "The heartbeat is not in the message", step="sent")
LEFT_OUT = Defect("left-out", "Messages leave out members", step="sent")
FEW_TARGETS = Defect(
    "few-targets", "Updates about a live peer do not reach all peers in time", step="sent"
)
NO_ACK = Defect("no-ack", "A peer does not answer the sender of a ping", step="sent")
BACKLOG = Defect("backlog", "Messages arrive but stay in the queue", step="arrived")
MEMBER_NOT_STORED = Defect(
    "member-not-stored", "A message arrives, but no member is stored", step="stored"
)
OVERWRITTEN = Defect("overwritten", "A new member overwrites another member", step="stored")
STRANGER = Defect("stranger", "An entry is stored for a peer that does not exist", step="stored")
NOT_STORED = Defect(
    "not-stored", "A message arrives, but its heartbeat is not stored", step="stored"
)
AS_IF_SILENT = Defect(
    "as-if-silent",
    "A member is removed, and the messages from this member seem to be ignored",
    step="stored",
)
WRONG_HEARTBEAT = Defect(
    "wrong-heartbeat", "A stored heartbeat is higher than the member's real one", step="stored"
)
OLD_TIMESTAMP = Defect(
    "old-timestamp", "A heartbeat is stored without the current time", step="stored"
)
KEPT_FRESH = Defect(
    "kept-fresh", "A failed peer's entry is still updated, so it never times out", step="stored"
)
COMES_BACK = Defect("comes-back", "A removed peer comes back", step="removed")
TOO_SOON = Defect("too-soon", "An entry times out too early", step="timed-out")
NOT_TIMED_OUT = Defect("not-timed-out", "A failed peer never times out", step="timed-out")
NOT_EVERYWHERE = Defect(
    "not-everywhere", "A failed peer times out at only some peers", step="timed-out"
)
REMOVED_ON_MESSAGE = Defect(
    "removed-on-message",
    "A peer removes an up-to-date entry when it handles a message",
    step="removed",
)
NOT_ERASED = Defect(
    "not-erased", "A removal is logged, but the entry is not erased", step="removed"
)
WRONG_ERASED = Defect("wrong-erased", "The wrong entry is erased", step="removed")
JOIN_UNLOGGED = Defect(
    "join-unlogged", "Members are added, but the joins are not logged", step="logged"
)
WRONG_JOINED = Defect("wrong-joined", "Joins are logged with the wrong address", step="logged")
REMOVAL_UNLOGGED = Defect(
    "removal-unlogged", "Members are erased, but the removals are not logged", step="logged"
)
LOGGED_TWICE = Defect("logged-twice", "One removal is logged twice", step="logged")

# --- Steps of an operation that only a live run shows ---------------------------------------------

WRONG_TARGETS = Defect("wrong-targets", "An operation is not sent to three replicas", step="sent")
WRONG_REQUEST = Defect(
    "wrong-request", "A request does not match the client's operation", step="sent"
)
NOT_KEPT = Defect(
    "not-kept", "A replica's store does not have the key after a create", step="stored"
)
WRONG_COPY = Defect("wrong-copy", "A replica stores the wrong value", step="stored")
FALSE_FAIL = Defect("false-fail", "Replicas log a failure for a key that they have", step="logged")
WRONG_REPLY = Defect("wrong-reply", "A reply does not match the replica's result", step="answered")
COPY_ERASED = Defect("copy-erased", "A replica erases a key that it needs", step="repaired")
COPIES_ASTRAY = Defect("copies-astray", "Copies are not sent to the new replica", step="repaired")
COPY_SPOILT = Defect("copy-spoilt", "A repaired copy has the wrong value", step="repaired")
COPY_NOT_KEPT = Defect("copy-not-kept", "A new replica does not store its copy", step="repaired")

# --- The ring -------------------------------------------------------------------------------------

NO_MEMBERS = Defect("no-members", "The store gets too few members from MP1", step="joined")
EMPTY_RING = Defect("empty-ring", "The ring is empty", step="sent")
SMALL_RING = Defect("small-ring", "A ring has too few members")
DIFFERENT_RINGS = Defect(
    "different-rings", "Peers disagree on the replicas of a key", "ring", step="sent"
)
STALE_RING = Defect("stale-ring", "Failed peers stay in the ring", "ring", step="sent")
REPLICA_TWICE = Defect("replica-twice", "A key has the same replica more than once")

# --- Replicas -------------------------------------------------------------------------------------

NO_ANSWERS = Defect("no-answers", "No replica answers")
TOO_FEW_ANSWER = Defect("too-few-answer", "Too few replicas answer", "serve")
TOO_MANY_ANSWER = Defect("too-many-answer", "Too many replicas answer")
NO_REPLIES = Defect("no-replies", "Replicas do not reply", step="answered")
REPLIES_ASTRAY = Defect("replies-astray", "Replies do not reach the coordinator", step="answered")
LATE_REPLIES = Defect("late-replies", "Replicas answer late", step="answered")
REPEATED_REPLIES = Defect(
    "repeated-replies", "Replicas log an operation more than once", step="logged"
)
NO_REFUSAL = Defect("no-refusal", "Replicas do not log a failure for an unknown key", step="logged")
FALSE_SUCCESS = Defect(
    "false-success", "Replicas log success for a key that does not exist", step="logged"
)
NOT_CREATED = Defect("not-created", "Keys are not created")
KEY_MISSING = Defect("key-missing", "Replicas do not have the key", step="stored")
NOT_REPLACED = Defect("not-replaced", "Lost copies are not replaced", step="repaired")
NEEDLESS_COPIES = Defect("needless-copies", "Stabilisation makes unnecessary copies")
COPIES_LOGGED = Defect(
    "copies-logged", "Stabilisation is logged like a client's operation", step="logged"
)
OLD_VALUES = Defect("old-values", "Old values come back")


def not_sent(kind: str) -> Defect:
    """Return the defect for coordinators that do not send operations of `kind`, such as "read"."""
    return Defect(f"{kind}-not-sent", f"{kind.title()}s are not sent", step="sent")


def not_handled(kind: str) -> Defect:
    """Return the defect for replicas that ignore operations of `kind`, such as "read"."""
    return Defect(f"{kind}-not-handled", f"Replicas do not handle {kind}s", step="stored")


def not_logged(kind: str) -> Defect:
    """Return the defect for replicas that do not log operations of `kind`, such as "read"."""
    return Defect(f"{kind}-not-logged", f"Replicas do not log {kind}s", step="logged")


# --- Coordinators and their results ---------------------------------------------------------------

NO_QUORUM = Defect("no-quorum", "Coordinators log success without a quorum", step="counted")
QUORUM_IGNORED = Defect(
    "quorum-ignored",
    "Coordinators do not log success although a quorum succeeded",
    "serve",
    step="counted",
)
NO_FAIL = Defect(
    "no-fail", "Coordinators do not log a failure when replies are missing", "serve", step="counted"
)
REFUSALS_IGNORED = Defect(
    "refusals-ignored", "Coordinators do not log a failure when replicas refuse", step="counted"
)
LATE_RESULTS = Defect("late-results", "Coordinators answer late", step="counted")
REPEATED_RESULTS = Defect(
    "repeated-results", "Coordinators log an operation more than once", step="logged"
)
SHARED_NUMBER = Defect("shared-number", "Operations share a transaction number", step="counted")
WRONG_KIND = Defect(
    "wrong-kind", "An operation is logged as the wrong kind of operation", step="logged"
)
WRONG_TIMEOUT = Defect("wrong-timeout", "A timeout is logged for the wrong kind of operation")
WRONG_KEY = Defect("wrong-key", "Results are logged with the wrong key", step="logged")
NO_KEY = Defect("no-key", "Results are logged without a key")
WRONG_VALUE = Defect("wrong-value", "The wrong value is logged", step="logged")
WRONG_ROLE = Defect("wrong-role", "Results are logged with the wrong role (coordinator or server)")
WRONG_ADDRESS = Defect("wrong-address", "Results are logged with the wrong address")


# --- Runs whose log does not count ----------------------------------------------------------------


class Need(NamedTuple):
    """A precondition for earning any points, such as a program that builds.

    Attributes:
        words: The precondition as a phrase for messages, such as "a run without a crash".
        defect: The defect to report if the precondition is not met, or None to report none.
        kind: The category of the reported cause.
    """

    words: str
    defect: Defect | None = None
    kind: CauseKind = ""


A_PROGRAM = Need("a program", NOT_BUILT)
AN_MP1 = Need("an MP1 solution for the store", NO_MP1)
A_LOG = Need("a log", NO_LOG, "unseen-stop")
A_READABLE_LOG = Need("a log that can be graded")
NO_CRASH = Need("a run without a crash", CRASHES, "crash")
WITHIN_LIMITS = Need("a run within the limits", OVER_LIMIT)

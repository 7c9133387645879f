"""The catalogue of defects that a student may have to fix.

Several detectors can report the same defect. The summary then lists it only once.
"""

from typing import Any, NamedTuple

from ringscope.course.report import Cause, CauseKind, Link, Task


class Defect(NamedTuple):
    """A kind of mistake in a student's solution, such as "Failed peers are not removed".

    Attributes:
        id: A stable name, which is stored in grades.
        task: The job of the student's function that usually has the mistake, such as "receive".
        link: The processing step at which the mistake shows, such as "sent" or "stored".
    """

    id: str
    title: str
    task: Task | None = None
    link: Link | None = None

    def cause(self, finding: str, **fields: Any) -> Cause:
        """Create a `Cause` that reports this defect to the student.

        `finding` describes what was observed. `fields` are passed on to `Cause`.
        """
        return Cause(self.title, finding, id=self.id, task=self.task, link=self.link, **fields)


#: The placeholder defect of a note that only explains how the grader counts.
REMARK = Defect("", "")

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
REFUSED = Defect("refused", "The network refuses messages", link="sent")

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
HIDDEN_TEST = Defect("hidden-test", "Hidden tests")

# --- The first steps from a template --------------------------------------------------------------

MISSING_HANDLER = Defect("missing-handler", "Write the handler for this operation")
FIRST_MESSAGE = Defect("first-message", "Tell the other peers that this peer is alive", link="sent")
FIRST_ANSWER = Defect("first-answer", "Answer the peers that ask to join", link="joined")
FIRST_RING = Defect("first-ring", "Build the ring", link="sent")
FIRST_REQUEST = Defect(
    "first-request", "Send each operation to the replicas of its key", link="sent"
)

# --- Membership -----------------------------------------------------------------------------------

NO_GROUP = Defect("no-group", "The log shows that no group was formed")
NO_JOIN_REQUEST = Defect("no-join-request", "No peer asks to join", link="joined")
SILENT_INTRODUCER = Defect("silent-introducer", "The introducer does not answer", link="joined")
NOT_IN_GROUP = Defect("not-in-group", "Peers never enter the group", link="joined")
ONLY_INTRODUCER = Defect("only-introducer", "Only the introducer takes part")
UNKNOWN_MEMBERS = Defect("unknown-members", "Member addresses do not belong to any peer")
JOINS_MISSING = Defect("joins-missing", "Joins are missing", "receive")
LATE_JOINS = Defect("late-joins", "Peers join too late")
JOINED_AGAIN = Defect("joined-again", "Joins are logged more than once")
NO_HEARTBEATS = Defect("no-heartbeats", "Peers send no heartbeats for too long", link="sent")
LIVE_REMOVED = Defect("live-removed", "Live peers are removed")
NOT_REMOVED = Defect("not-removed", "Failed peers are not removed", "tick", "removed")
REMOVED_LATE = Defect("removed-late", "Failed peers are removed late", link="timed-out")
LISTED_TWICE = Defect("listed-twice", "A member is listed twice", link="stored")
REMOVED_AGAIN = Defect("removed-again", "Failed peers are removed more than once")
WRONG_REMOVED = Defect("wrong-removed", "Removals are logged with the wrong address", link="logged")

# --- Steps of a heartbeat that only a live run shows ----------------------------------------------

NAMELESS_REQUEST = Defect(
    "nameless-request", "A join request does not contain the sender's id", link="joined"
)
ANSWER_ASTRAY = Defect(
    "answer-astray", "The introducer's answer does not go to the joining peer", link="joined"
)
NOT_RAISED = Defect("not-raised", "A peer's own heartbeat never increases", link="raised")
OWN_ENTRY = Defect("own-entry", "A peer does not update its own entry", link="raised")
RAISED_BY_OTHERS = Defect(
    "raised-by-others", "Peers increase the heartbeats of other peers", link="raised"
)
NOT_CARRIED = Defect("not-carried", "The heartbeat is not in the message", link="sent")
LEFT_OUT = Defect("left-out", "Messages leave out members", link="sent")
FEW_TARGETS = Defect(
    "few-targets", "Updates about a live peer do not reach all peers in time", link="sent"
)
NO_ACK = Defect("no-ack", "A peer does not answer the sender of a ping", link="sent")
BACKLOG = Defect("backlog", "Messages arrive but stay in the queue", link="arrived")
MEMBER_NOT_STORED = Defect(
    "member-not-stored", "A message arrives, but no member is stored", link="stored"
)
OVERWRITTEN = Defect("overwritten", "A new member overwrites another member", link="stored")
STRANGER = Defect("stranger", "An entry is stored for a peer that does not exist", link="stored")
NOT_STORED = Defect(
    "not-stored", "A message arrives, but its heartbeat is not stored", link="stored"
)
AS_IF_SILENT = Defect(
    "as-if-silent",
    "A member is removed, and the messages from this member seem to be ignored",
    link="stored",
)
WRONG_HEARTBEAT = Defect(
    "wrong-heartbeat", "A stored heartbeat is higher than the member's real one", link="stored"
)
OLD_TIMESTAMP = Defect(
    "old-timestamp", "A heartbeat is stored without the current time", link="stored"
)
KEPT_FRESH = Defect(
    "kept-fresh", "A failed peer's entry is still updated, so it never times out", link="stored"
)
COMES_BACK = Defect("comes-back", "A removed peer comes back", link="removed")
TOO_SOON = Defect("too-soon", "An entry times out too early", link="timed-out")
NOT_TIMED_OUT = Defect("not-timed-out", "A failed peer never times out", link="timed-out")
NOT_EVERYWHERE = Defect(
    "not-everywhere", "A failed peer times out at only some peers", link="timed-out"
)
REMOVED_ON_MESSAGE = Defect(
    "removed-on-message",
    "A peer removes an up-to-date entry when it handles a message",
    link="removed",
)
NOT_ERASED = Defect(
    "not-erased", "A removal is logged, but the entry is not erased", link="removed"
)
WRONG_ERASED = Defect("wrong-erased", "The wrong entry is erased", link="removed")
JOIN_UNLOGGED = Defect(
    "join-unlogged", "Members are added, but the joins are not logged", link="logged"
)
WRONG_JOINED = Defect("wrong-joined", "Joins are logged with the wrong address", link="logged")
REMOVAL_UNLOGGED = Defect(
    "removal-unlogged", "Members are erased, but the removals are not logged", link="logged"
)
LOGGED_TWICE = Defect("logged-twice", "One removal is logged twice", link="logged")

# --- Steps of an operation that only a live run shows ---------------------------------------------

WRONG_TARGETS = Defect("wrong-targets", "An operation is not sent to three replicas", link="sent")
WRONG_REQUEST = Defect(
    "wrong-request", "A request does not match the client's operation", link="sent"
)
NOT_KEPT = Defect(
    "not-kept", "A replica's store does not have the key after a create", link="stored"
)
WRONG_COPY = Defect("wrong-copy", "A replica stores the wrong value", link="stored")
FALSE_FAIL = Defect("false-fail", "Replicas log a failure for a key that they have", link="logged")
WRONG_REPLY = Defect("wrong-reply", "A reply does not match the replica's result", link="answered")
COPY_ERASED = Defect("copy-erased", "A replica erases a key that it needs", link="repaired")
COPIES_ASTRAY = Defect("copies-astray", "Copies are not sent to the new replica", link="repaired")
COPY_SPOILT = Defect("copy-spoilt", "A repaired copy has the wrong value", link="repaired")
COPY_NOT_KEPT = Defect("copy-not-kept", "A new replica does not store its copy", link="repaired")

# --- The ring -------------------------------------------------------------------------------------

NO_MEMBERS = Defect("no-members", "The store gets too few members from MP1", link="joined")
EMPTY_RING = Defect("empty-ring", "The ring is empty", link="sent")
SMALL_RING = Defect("small-ring", "A ring has too few members")
DIFFERENT_RINGS = Defect(
    "different-rings", "Peers disagree on the replicas of a key", "ring", link="sent"
)
STALE_RING = Defect("stale-ring", "Failed peers stay in the ring", "ring", link="sent")
REPLICA_TWICE = Defect("replica-twice", "A key has the same replica more than once")

# --- Replicas -------------------------------------------------------------------------------------

NO_ANSWERS = Defect("no-answers", "No replica answers")
TOO_FEW_ANSWER = Defect("too-few-answer", "Too few replicas answer", "serve")
TOO_MANY_ANSWER = Defect("too-many-answer", "Too many replicas answer")
NO_REPLIES = Defect("no-replies", "Replicas do not reply", link="answered")
REPLIES_ASTRAY = Defect("replies-astray", "Replies do not reach the coordinator", link="answered")
LATE_REPLIES = Defect("late-replies", "Replicas answer late", link="answered")
REPEATED_REPLIES = Defect(
    "repeated-replies", "Replicas log an operation more than once", link="logged"
)
NO_REFUSAL = Defect("no-refusal", "Replicas do not log a failure for an unknown key", link="logged")
FALSE_SUCCESS = Defect(
    "false-success", "Replicas log success for a key that does not exist", link="logged"
)
NOT_CREATED = Defect("not-created", "Keys are not created")
KEY_MISSING = Defect("key-missing", "Replicas do not have the key", link="stored")
NOT_REPLACED = Defect("not-replaced", "Lost copies are not replaced", link="repaired")
NEEDLESS_COPIES = Defect("needless-copies", "Stabilisation makes unnecessary copies")
COPIES_LOGGED = Defect(
    "copies-logged", "Stabilisation is logged like a client's operation", link="logged"
)
OLD_VALUES = Defect("old-values", "Old values come back")


def not_sent(kind: str) -> Defect:
    """Return the defect for coordinators that do not send operations of `kind`, such as "read"."""
    return Defect(f"{kind}-not-sent", f"{kind.title()}s are not sent", link="sent")


def not_handled(kind: str) -> Defect:
    """Return the defect for replicas that ignore operations of `kind`, such as "read"."""
    return Defect(f"{kind}-not-handled", f"Replicas do not handle {kind}s", link="stored")


def not_logged(kind: str) -> Defect:
    """Return the defect for replicas that do not log operations of `kind`, such as "read"."""
    return Defect(f"{kind}-not-logged", f"Replicas do not log {kind}s", link="logged")


# --- Coordinators and their results ---------------------------------------------------------------

NO_QUORUM = Defect("no-quorum", "Coordinators log success without a quorum", link="counted")
QUORUM_IGNORED = Defect(
    "quorum-ignored",
    "Coordinators do not log success although a quorum succeeded",
    "serve",
    link="counted",
)
NO_FAIL = Defect(
    "no-fail", "Coordinators do not log a failure when replies are missing", "serve", link="counted"
)
REFUSALS_IGNORED = Defect(
    "refusals-ignored", "Coordinators do not log a failure when replicas refuse", link="counted"
)
LATE_RESULTS = Defect("late-results", "Coordinators answer late", link="counted")
REPEATED_RESULTS = Defect(
    "repeated-results", "Coordinators log an operation more than once", link="logged"
)
SHARED_NUMBER = Defect("shared-number", "Operations share a transaction number", link="counted")
WRONG_KIND = Defect(
    "wrong-kind", "An operation is logged as the wrong kind of operation", link="logged"
)
WRONG_TIMEOUT = Defect("wrong-timeout", "A timeout is logged for the wrong kind of operation")
WRONG_KEY = Defect("wrong-key", "Results are logged with the wrong key", link="logged")
NO_KEY = Defect("no-key", "Results are logged without a key")
WRONG_VALUE = Defect("wrong-value", "The wrong value is logged", link="logged")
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

"""Titles and reasons that several detectors share.  Causes with one title are listed as one."""

# --- titles ---------------------------------------------------------------------------------------

STOPS = "The program stops early"
CRASHES = "The program crashes"
NO_LOG = "There is no log"
OTHER_SCENARIO = "The log is not that of the course's test"
UNLUCKY = "The grader misreads a correct log"
JOINS_MISSING = "Joins are missing"
LIVE_REMOVED = "Live peers are removed"
NOT_REMOVED = "Failed peers are not removed"
LISTED_TWICE = "A member is listed twice"
REMOVED_AGAIN = "Failed peers are removed more than once"
WRONG_REMOVED = "Removals are logged with the wrong address"
NO_ANSWERS = "No replica answers"
DIFFERENT_RINGS = "Peers disagree on the replicas of a key"
STALE_RING = "Failed peers stay in the ring"
KEY_MISSING = "Replicas lack the key"
COPIES_LOGGED = "Stabilisation is logged like a client's operation"
TOO_FEW_ANSWER = "Too few replicas answer"
NO_QUORUM = "Coordinators log success without a quorum"
QUORUM_IGNORED = "Coordinators do not log success although a quorum succeeded"
NO_FAIL = "Coordinators log no fail when replies are missing"
WRONG_VALUE = "The wrong value is logged"
WRONG_ADDRESS = "Results are logged with the wrong address"

# --- what points need, if a run lacks it ----------------------------------------------------------

A_LOG, NO_CRASH, WITHIN_LIMITS = "a log", "a run without a crash", "a run within the limits"

# --- reasons --------------------------------------------------------------------------------------

MAY_HAVE_STOPPED = "the program crashed or hung, which this log cannot show"
CHANGED_DRIVER = "Application.cpp was changed, and does not run it"
OTHER_ADDRESS = "logNodeRemove gets another entry's address, or the wrong entry is erased"
SLOW_GOSSIP = (
    "new heartbeats arrive too rarely for the timeout (gossip more often, to more peers that are "
    "alive, or wait longer)"
)
NOT_RENEWED = "a newer heartbeat arrives, but is not read or not stored with a new timestamp"
WRONG_AGE = "the age of an entry is computed or compared wrongly"
STAYS_FRESH = "the timestamp of a failed peer's entry is renewed without a higher heartbeat"
UNLOGGED_REMOVAL = "entries are erased, or only marked, without logNodeRemove"
NETWORK_FULL = "messages are lost because so many are sent that EmulNet's buffer is full"
RAW_MESSAGE = "a Message is sent as raw bytes, not by toString(), so its strings are freed memory"
NOT_FIND_NODES = "the request goes to other peers than findNodes returns"
RINGS_DIFFER = "peers have different rings"
NEGATIVE_COUNTED = "negative replies are sent or counted as positive ones"
BAD_COUNTER = "a counter of replies does not start at zero, or is shared between transactions"
TIMEOUT_SUCCEEDS = "the timeout logs success"
ONE_ADDRESS = (
    "replicas log with the sender's address instead of their own",
    "the coordinator asks only itself",
)

"""The words of advice: names for the parts of a student's code, and shared reasons."""

from typing import NamedTuple


class Names(NamedTuple):
    """What the student's code calls its parts."""

    is_cpp: bool
    tick: str
    stabilise: str
    serve: str
    keep: str
    replicas: str
    members: str
    store: str

    def client(self, kind: str) -> str:
        """Return the function that gets a client's operation."""
        return f"client{kind.title()}" if self.is_cpp else kind


OF_THE_COURSE = Names(
    is_cpp=True,
    tick="nodeLoopOps",
    stabilise="stabilizationProtocol",
    serve="checkMessages",
    keep="createKeyValue",
    replicas="findNodes",
    members="memberList",
    store="hash table",
)
OF_A_NODE = Names(
    is_cpp=False,
    tick="tick",
    stabilise="members_changed",
    serve="the handler",
    keep="the handler",
    replicas="self.replicas",
    members="self.members",
    store="self.store",
)


class OfCpp(str):
    """A reason that names a part of the course's C++, so that a node in Python cannot have it."""


class OfLog(str):
    """A reason that a log leaves open, and that a live run would have seen."""


def not_find_nodes(names: Names) -> str:
    """Return the reason that a coordinator does not ask the replicas."""
    return f"the request goes to other peers than {names.replicas} returns"


MAY_HAVE_STOPPED = OfLog("the program crashed or hung, which this log cannot show")
CHANGED_DRIVER = OfLog("Application.cpp was changed, and does not run it")
OTHER_ADDRESS = OfCpp("logNodeRemove gets another entry's address, or the wrong entry is erased")
SLOW_GOSSIP = (
    "new heartbeats arrive too rarely for the timeout (gossip more often, to more peers that are "
    "alive, or wait longer)"
)
NOT_RENEWED = "a newer heartbeat arrives, but is not read or not stored with a new timestamp"
WRONG_AGE = "the age of an entry is computed or compared wrongly"
STAYS_FRESH = "the timestamp of a failed peer's entry is renewed without a higher heartbeat"
UNLOGGED_REMOVAL = OfCpp("entries are erased, or only marked, without logNodeRemove")
NETWORK_FULL = OfCpp("messages are lost because so many are sent that EmulNet's buffer is full")
RAW_MESSAGE = OfCpp(
    "a Message is sent as raw bytes, not by toString(), so its strings are freed memory"
)
RINGS_DIFFER = "peers have different rings"
NEGATIVE_COUNTED = "negative replies are sent or counted as positive ones"
BAD_COUNTER = "a counter of replies does not start at zero, or is shared between transactions"
TIMEOUT_SUCCEEDS = "the timeout logs success"
ONE_ADDRESS = (
    "replicas log with the sender's address instead of their own",
    "the coordinator asks only itself",
)

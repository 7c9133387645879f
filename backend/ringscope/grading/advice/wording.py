"""Shared text for advice to students: names of their functions, and common mistakes."""

from typing import NamedTuple


class Names(NamedTuple):
    """The names of the student's functions and variables, which differ between C++ and Python.

    Attributes:
        tick: The function that does the periodic membership work.
        stabilise: The function that repairs replicas after the ring changes.
        serve: The function that handles store messages.
        keep: The function that stores a new key.
        replicas: The function that finds the replicas of a key.
        members: The member list.
        store: The table of keys and values.
    """

    is_cpp: bool
    tick: str
    stabilise: str
    serve: str
    keep: str
    replicas: str
    members: str
    store: str

    def client(self, kind: str) -> str:
        """Return the name of the function that starts a client operation of `kind`, like "read"."""
        return f"client{kind.title()}" if self.is_cpp else kind


CPP_NAMES = Names(
    is_cpp=True,
    tick="nodeLoopOps",
    stabilise="stabilizationProtocol",
    serve="checkMessages",
    keep="createKeyValue",
    replicas="findNodes",
    members="memberList",
    store="hash table",
)
PYTHON_NAMES = Names(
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
    """A possible mistake that applies only to C++. It is hidden if we ran the student's Python."""


class OfLog(str):
    """A possible mistake, such as a crash, that a log alone cannot rule out.

    It is hidden if we ran the student's code ourselves, because we would have noticed it.
    """


def wrong_targets_reason(names: Names) -> str:
    """Return the reason to show when a request goes to peers that are not its key's replicas."""
    return f"the request does not go to the peers that {names.replicas} returns"


MAY_HAVE_STOPPED = OfLog(
    "the program crashed or got stuck (Ringscope cannot tell this from the log alone)"
)
CHANGED_DRIVER = OfLog("Application.cpp was changed, and does not run the membership protocol")
OTHER_ADDRESS = OfCpp("logNodeRemove gets another entry's address, or the wrong entry is erased")
SLOW_GOSSIP = (
    "new heartbeats do not arrive often enough to prevent a timeout (gossip more often, gossip to "
    "more live peers, or use a longer timeout)"
)
NOT_RENEWED = (
    "a newer heartbeat arrives, but your code does not read it, or does not store it with a new "
    "timestamp"
)
WRONG_AGE = "the age of an entry is computed or compared wrongly"
STAYS_FRESH = (
    "the timestamp of a failed peer's entry is updated although its heartbeat has not increased"
)
UNLOGGED_REMOVAL = OfCpp(
    "entries are erased, or only marked as failed, without a call to logNodeRemove"
)
NETWORK_FULL = OfCpp(
    "your code sends so many messages that EmulNet's buffer is full and messages are lost"
)
RAW_MESSAGE = OfCpp(
    "a Message is sent as raw bytes instead of with toString(), so its strings point to freed "
    "memory"
)
RINGS_DIFFER = "peers have different rings"
NEGATIVE_COUNTED = "negative replies are sent or counted as positive ones"
BAD_COUNTER = "a reply counter does not start at zero, or is shared between transactions"
TIMEOUT_SUCCEEDS = "the coordinator logs success when the operation times out"
ONE_ADDRESS = (
    "replicas log with the sender's address instead of their own",
    "the coordinator sends the request only to itself",
)

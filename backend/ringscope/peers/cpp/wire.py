"""Define the protocol between Ringscope and the C++ driver in `driver/driver.cpp`.

Each request and reply is a four-byte length, followed by MessagePack data.

A request is `[tick, peers, options, scale, calls]`. `peers` is the number of peers, and `options`
is a sum of the option bits below. The resource limits grow with `scale`, and 0 disables them.

A reply is an array of records. Each `CALL` record is followed by the records of what happened in
that call. A stack in a record is a list of four-byte return addresses, innermost first.
"""

from collections.abc import Sequence
from typing import Any

#: `(step, peer, time on the peer's clock, arguments)`. The step says which function to call. The
#: arguments are message payloads or null-terminated strings.
type Call = tuple[int, int, int, Sequence[bytes]]
type Record = list[Any]

#: The name of the student's function for each step, as shown in messages.
FUNCTIONS = (
    "the constructor", "nodeStart", "recvLoop", "nodeLoop", "finishUpThisNode", "updateRing",
    "recvLoop", "checkMessages", "clientCreate", "clientRead", "clientUpdate", "clientDelete",
    "findNodes", "the crash", "hashFunction", "computeHashCode", "the membership", "a look",
    "a question",
)  # fmt: skip
(
    CONSTRUCT,  # With any argument, the peer keeps its previous hash table.
    NODE_START, RECEIVE_MP1, NODE_LOOP, FINISH, UPDATE_RING, RECEIVE_MP2, CHECK_MESSAGES,
    CLIENT_CREATE, CLIENT_READ, CLIENT_UPDATE, CLIENT_DELETE,
    FIND_NODES, CRASH, PLACE_KEY, PLACE_PEER,
    TAKE_MEMBERS,  # The argument has the peer ids for `memberList`, four bytes each.
    SHOW_MEMBER,  # Answers with the same numbers as a `VARIABLES` record.
    CAN_TAKE_MEMBERS,  # Answers whether `Member` has all fields that `WITHOUT_MP1` needs.
) = range(len(FUNCTIONS))  # fmt: skip
#: The course's operations, in the order of their steps and of their numbers in a `RESULT`.
KINDS = ("create", "read", "update", "delete")

(
    # These are the kinds of records. Each comment lists the fields that follow the kind.
    CALL,  # index of the call in the request, index of the message being handled or -1
    SENT,  # target, channel, payload, stack
    REFUSED,  # target, size, stack
    TEXT,  # address, text, stack
    MEMBER,  # address, the member's address, whether it is added, stack
    RESULT,  # address, kind, success, whether it is the coordinator, transID, key, value, stack
    STORED,  # key, new entry (omitted if the key was deleted)
    LISTED,  # the peer ids in `memberList`
    JOINED,  # no fields (the peer has set `inGroup`)
    PRINTED,  # text
    ANSWER,  # numbers
    CRASHED,  # reason, stacks (an endless loop has an empty reason and many sampled stacks)
    VARIABLES,  # `inGroup`, `heartbeat`, and id, heartbeat and timestamp of each entry
    RING,  # the peer ids in `ring` (like `VARIABLES`, reported only after a change)
    STOPPED,  # exceeded limit, megabytes in use, stacks (no more calls are made)
) = range(15)
#: The limits that a `STOPPED` record can name.
NETWORK_FULL, LOG_FULL, NO_TIME, NO_MEMORY = range(4)

#: The option bits of a request. In order: the network drops messages; report a `CALL` for each
#: message, even one without effect; report `LISTED`; report `PRINTED`; create peers without an
#: `MP1Node`; let clocks advance within a tick.
IS_LOSSY = 1
TELLS_ALL = 2
TELLS_LISTS = 4
TELLS_PRINTS = 8
WITHOUT_MP1 = 16
HAS_FINE_CLOCK = 32
#: The option bit that enables the records `VARIABLES` and `RING`.
TELLS_VARIABLES = 64
#: The course's two networks.
MP1 = 0
MP2 = 1
#: The limits of the course's networks: bytes per message, and messages in flight.
MAX_PAYLOAD = 3983
MAX_SENT = 30_000


def argument(text: str) -> bytes:
    """Encode `text` as a null-terminated argument for a call to the driver."""
    return text.encode() + b"\0"


def text_of(raw: bytes) -> str:
    """Decode a C string from the driver, up to its first null byte."""
    return raw.partition(b"\0")[0].decode(errors="replace")

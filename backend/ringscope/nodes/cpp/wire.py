"""What passes between Ringscope and `driver/driver.cpp`: four bytes of length, then MessagePack.

A request is `[tick, peers, options, scale, calls]`; the limits of a run grow with `scale`, and 0
turns them off.  The answer is an array of records: a `CALL`, then what happened in it.  A stack is
the addresses of the callers, innermost first, four bytes each.
"""

from collections.abc import Sequence
from typing import Any, TypeAlias

#: Step, peer, the time on its clock, and arguments: messages, or texts that end with a zero.
Call: TypeAlias = tuple[int, int, int, Sequence[bytes]]
Record: TypeAlias = list[Any]

#: By step, the student's function.
FUNCTIONS = (
    "the constructor", "nodeStart", "recvLoop", "nodeLoop", "finishUpThisNode", "updateRing",
    "recvLoop", "checkMessages", "clientCreate", "clientRead", "clientUpdate", "clientDelete",
    "findNodes", "the crash", "hashFunction", "computeHashCode", "the membership", "a look",
    "a question",
)  # fmt: skip
(
    CONSTRUCT,  # with an argument it gets back the keys that it had
    NODE_START, RECEIVE_MP1, NODE_LOOP, FINISH, UPDATE_RING, RECEIVE_MP2, CHECK_MESSAGES,
    CLIENT_CREATE, CLIENT_READ, CLIENT_UPDATE, CLIENT_DELETE,
    FIND_NODES, CRASH, PLACE_KEY, PLACE_PEER,
    TAKE_MEMBERS,  # its argument has the peers for `memberList`, four bytes each
    SHOW_MEMBER,  # answers as `VARIABLES` does
    CAN_TAKE_MEMBERS,  # answers whether `Member` has all that `WITHOUT_MP1` needs
) = range(len(FUNCTIONS))  # fmt: skip
#: The course's operations, in the order of their steps and of their numbers in a `RESULT`.
KINDS = ("create", "read", "update", "delete")

(
    CALL,  # its number in the request, and that of the message being handled; -1: none
    SENT,  # target, channel, payload, stack
    REFUSED,  # target, size, stack
    TEXT,  # address, text, stack
    MEMBER,  # address, that of the member, whether it is added, stack
    RESULT,  # address, kind, success, as coordinator, transID, key, value, stack
    STORED,  # key, and its entry unless it is deleted
    LISTED,  # the peers in its `memberList`
    JOINED,  # it has set `inGroup`
    PRINTED,  # text
    ANSWER,  # numbers
    CRASHED,  # the reason and its stack; without a reason, samples of a call that never returns
    VARIABLES,  # `inGroup`, `heartbeat`, and id, heartbeat and timestamp of each entry
    RING,  # the peers in its `ring`; both are reported when they have changed
    STOPPED,  # which limit is exceeded, the megabytes in use, and stacks; no more calls are made
) = range(15)
#: These limits.
NETWORK_FULL, LOG_FULL, NO_TIME, NO_MEMORY = range(4)

#: Options: messages get lost; report also messages without effect; `LISTED`; `PRINTED`; peers get
#: no `MP1Node`; clocks advance within a tick.
IS_LOSSY, TELLS_ALL, TELLS_LISTS, TELLS_PRINTS, WITHOUT_MP1, HAS_FINE_CLOCK = 1, 2, 4, 8, 16, 32
#: An option: report `VARIABLES` and `RING`.
TELLS_VARIABLES = 64
#: The course's two networks.
MP1, MP2 = 0, 1
#: The most bytes of a message that they take, and the most messages.
MAX_PAYLOAD, MAX_SENT = 3983, 30_000


def argument(text: str) -> bytes:
    """Return a text as the argument of a call."""
    return text.encode() + b"\0"


def text_of(raw: bytes) -> str:
    """Return a text of the program."""
    return raw.partition(b"\0")[0].decode(errors="replace")

"""Facts about single messages: their content, their delivery, and what they changed."""

from collections.abc import Sequence
from typing import Literal

from ringscope.analysis.why.facts.fact import NAMED, Fact, in_brackets
from ringscope.analysis.why.facts.incidents import FaultActive, PeersChanged
from ringscope.analysis.why.facts.store import show_copy
from ringscope.checking.history.message_tracker import KEYS_LISTED
from ringscope.events import Outcome
from ringscope.support.phrasing import join_words, peer_list, peer_set, pluralize, verb

type Reaction = Literal[
    "nothing", "began-writing", "handed-over", "lists-differ", "still-waits", "waits-no-more",
    "passed-on", "unwrapped", "refused-leaving", "replied", "goodbye-waits", "goodbye-free",
    "later-term", "in-term",
]  # fmt: skip
type Stage = Literal["sent", "arrived", "missing", "in-flight", "too-early", "unhandled"]
type ListUpdate = Literal["newer", "added", "trusted", "removed"]

#: A sentence names at most this many members. If there are more, it gives their number.
_MEMBERS_NAMED = 12
_CONTENTS = {
    "settle": (
        "a query for the receiver's copy of {key}. Operation {number} had left a "
        "contested copy. A contested copy does not count until it is repaired"
    ),
    "query": "a query for the receiver's copy of {key}, for operation {number} ({kind})",
    "repair": "the newest copy of {key} ({copy}), to repair the replicas",
    "write": "the new copy of {key} ({copy}), in the write round of operation {number}",
    "reply": "its reply to operation {number} on {key}: {copy}",
    "digest": "a digest (a summary) of the copies that both peers should have",
    "offer": "an offer that lists its versions of {key}",
    "answer": "its reply to an offer of {key}",
    "transfer": "copies of {key}",
    "hand-over-request": "a request to hand over a range of the ring",
    "hand-over": "a range of the ring, with its copies of {key}",
    "term": (
        "its term. The term is the tick at which the group last decided to continue without a "
        "missing peer"
    ),
    "relay": "a hand-over message or a missed copy that travels through a third peer",
    "leave-transfer": "copies of {key}, to hand them over before it leaves the group",
    "leave-reply": "its confirmation that it has taken over {key}",
}
_REACTIONS: dict[Reaction, str] = {
    "nothing": "The message changed nothing when it arrived at tick {tick}.",
    "began-writing": "{who} had a quorum of replies, and began the write round.",
    "handed-over": (
        "{who} handed over the part of the ring for which the two peers' member lists agree."
    ),
    "lists-differ": "{who} did not reply. The two peers' member lists did not agree yet.",
    "still-waits": "{who} was still waiting for a hand-over of that range of the ring.",
    "waits-no-more": "{who} was no longer waiting for a hand-over of that range of the ring.",
    "passed-on": "{who} passed the message on to peer {other}.",
    "unwrapped": "{who} handled the message as if peer {other} had sent it directly.",
    "refused-leaving": "{who} refused the copies. It was also leaving.",
    "later-term": "{who} replied only with its own term, which is later than the sender's term.",
    "in-term": "{who} was in term {other} after it handled the message.",
    "replied": "{who} replied.",
    "goodbye-waits": "{who} still had to wait before it could send its goodbye message.",
    "goodbye-free": "{who} no longer had to wait to send its goodbye message.",
}


class MessageCarried(Fact, frozen=True):
    """Describes the content of a message that a peer sent to `target`.

    Attributes:
        message: The id of the message.
        name: The kind of the message.
        content: The content in words. The built-in store instead sets `keys`, the keys concerned.
            If it sent its copy of a key, `has_copy` is true and `value` is the copy's value.
        trigger: For a user's code, what the sender was doing, such as `handled ping from peer 2`.
        purpose: What a message of the store is for, if `name` does not say it.
    """

    message: str
    name: str
    target: int
    transaction: int = 0
    content: str = ""
    trigger: str = ""
    purpose: Literal["", "settle", "query", "repair", "write", "reply"] = ""
    keys: Sequence[str] = ()
    has_copy: bool = False
    value: str | None = None

    @property
    def text(self) -> str:
        keys = f"{verb(len(self.keys), 'key', 'keys')} {join_words(self.keys, KEYS_LISTED)}"
        content = self.content or _CONTENTS.get(self.purpose or self.name, "{kind}").format(
            key=keys if self.keys else "no key",
            number=self.transaction,
            kind=self.name,
            copy=show_copy(self.has_copy, self.value),
        )
        if self.trigger:
            operation = f" for operation {self.transaction}" if self.transaction else ""
            content += f", when it {self.trigger}{operation}"
        return f"{self.who} sent peer {self.target} {content}."


class MessageMoved(Fact, frozen=True):
    """The message with the id `message` reached this `stage` of its delivery, such as "sent"."""

    message: str
    stage: Stage

    @property
    def text(self) -> str:
        return {
            "sent": f"{self.who} sent the message.",
            "arrived": f"The message reached {peer_list(self.peers)}.",
            "missing": f"{self.who} did not get the message.",
            "in-flight": "The message is still on its way.",
            "unhandled": "The receiver did not run a handler for the message in that tick.",
            "too-early": "The receiver had not started yet.",
        }[self.stage]


class MessageHindered(Fact, frozen=True):
    """The message with the id `message` was lost or delayed. `faults` have hit it.

    `fate` is its delivery outcome in words, such as "cut off".
    """

    message: str
    fate: str
    faults: Sequence[FaultActive]

    @property
    def text(self) -> str:
        return " ".join([f"The message was {self.fate}.", *(fault.text for fault in self.faults)])


class TargetDown(Fact, frozen=True):
    """The receiver of a message was down. `down` describes its crash or leave.

    `was_waiting` is true if the receiver went down while the message was waiting in its queue.
    """

    message: str
    down: PeersChanged
    was_waiting: bool = False

    @property
    def text(self) -> str:
        lead = "The message never arrived" if self.was_waiting else "The receiver was down"
        return f"{lead}: {self.down.clause}."


class TargetReacted(Fact, frozen=True):
    """States how a peer with a built-in protocol reacted to a message. `how` is a code for that.

    `other` is the next receiver of a forwarded message ("passed-on"), or its original sender
    ("unwrapped"). For "in-term" it is the peer's term, a kind of epoch number. Otherwise it is 0.
    """

    message: str
    how: Reaction
    other: int = 0

    @property
    def text(self) -> str:
        return _REACTIONS[self.how].format(who=self.who, tick=self.tick, other=self.other)


class ListUpdated(Fact, frozen=True):
    """A message changed the entries for `members` in its receiver's member list."""

    how: ListUpdate
    members: Sequence[int]

    @property
    def text(self) -> str:
        did = {
            "newer": "got newer heartbeats of",
            "added": "added",
            "trusted": "no longer suspected",
            "removed": "removed",
        }[self.how]
        count = len(self.members)
        members = f"{count} members" if count > _MEMBERS_NAMED else peer_list(self.members)
        where = " to its member list" if self.how == "added" else ""
        return f"{self.who} {did} {members}{where}."


class ReplyDecided(Fact, frozen=True):
    """The arrival of a replica's reply ended the operation `transaction` with this `outcome`."""

    transaction: int
    outcome: Outcome

    @property
    def text(self) -> str:
        return f"Operation {self.transaction} ended with the outcome “{self.outcome}”."


class MessagesMissed(Fact, frozen=True):
    """States that `count` messages from `sources` to `peers` were not handled by tick `until`.

    Attributes:
        names: The kinds of the messages.
        fate: Their delivery outcome in words, or "down" if the receivers were not running.
        lines: The scenario lines of the faults responsible.
        down: For "down", how and in which tick the receivers stopped. None if they had not started.
        transaction: The operation that they belong to, if it is not the operation being explained.
        meanwhile: True if they are not part of the operation being explained, but were sent during
            it.
    """

    sources: Sequence[int]
    names: Sequence[str]
    count: int
    until: int
    fate: str
    lines: Sequence[str] = ()
    down: tuple[str, int] | None = None
    transaction: int = 0
    meanwhile: bool = False

    @property
    def text(self) -> str:
        whose = f" of operation {self.transaction}" if self.transaction else ""
        if self.meanwhile:
            whose += " sent during that time"
        delivery_outcome = self.fate + in_brackets(self.lines)
        if self.fate == "down":
            had = "{} at tick {}".format(*self.down) if self.down else "not started"
            delivery_outcome = f"not received: the receiver had {had}"
        route = f"from {peer_set(self.sources)} to {peer_set(self.peers)}"
        return (
            f"{pluralize(self.count, 'message')}{whose} {route} ({join_words(self.names, NAMED)}) "
            f"{verb(self.count, 'was', 'were')} {delivery_outcome}."
        )

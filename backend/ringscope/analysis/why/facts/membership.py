"""The statements about member lists that an explanation can contain.

The *observer* is the peer that keeps the list, and is usually in the inherited field `Fact.peers`.
The *member* is the peer that an entry of the list is about.
"""

from collections.abc import Sequence
from typing import Literal

from ringscope.analysis.why.facts.fact import NAMED, NO_DEEDS, Deeds, Fact, Fates, because
from ringscope.analysis.why.facts.incidents import PeersChanged
from ringscope.support.phrasing import capitalize, peer_list, peer_set, verb

type DetectionVerb = Literal["suspect", "remove"]
type Notice = Literal["suspected", "removed", "added"]
_PAST = {"suspect": "suspected", "remove": "removed"}
_LIMITS = {"suspect": "T_fail", "remove": "T_cleanup"}


def _when_and_where(trigger: str, location: str) -> str:
    """Return a sentence ending such as `, when it handled ping from peer 2, in node.py:7`.

    `trigger` says what the peer was doing, and `location` is a code location. Either may be empty.
    """
    location = location.removeprefix(f"{trigger.removeprefix('ran ')}, ")
    return (f", when it {trigger}" if trigger else "") + (f", in {location}" if location else "")


class LastHeartbeat(Fact, frozen=True):
    """States when a peer last got a newer heartbeat of `member`, relayed by the peers `via`."""

    member: int
    via: Sequence[int]

    @property
    def text(self) -> str:
        route = f" through {peer_list(self.via)}" if self.via else ""
        return f"The last heartbeat of peer {self.member} reached {peer_list(self.peers)}{route}."


class NoHeartbeat(Fact, frozen=True):
    """States why peer `observer` got no newer heartbeat of peer `member`.

    `why` is one of:

    - `hindered`: messages to the observer were late or lost. `fates` counts them.
    - `stopped`: the member did not increase its heartbeat.
    - `unlisted`: the member did not list the observer.
    - `far`: messages to peers that could have relayed it were late or lost. `fates` counts them.
    - `all-shun`: all peers with a newer heartbeat suspected the observer or did not list it.
    - `most-shun`: those peers suspected or did not list the observer at least half of the time.
    - `chance`: the peers in `knowing` had a newer heartbeat, but randomly gossiped to others.
    """

    observer: int
    member: int
    why: Literal["hindered", "stopped", "unlisted", "far", "all-shun", "most-shun", "chance"]
    fates: Fates | None = None
    knowing: Sequence[int] = ()
    fanout: int = 0

    @property
    def text(self) -> str:
        observer = f"peer {self.observer}"
        member = f"peer {self.member}"
        newer = f"newer heartbeat of {member}"
        delivery_outcomes = self.fates.clause if self.fates else ""
        shun = (
            f"peers with a {newer} suspected {observer} or did not have it in their member "
            f"lists. These peers sent no gossip to {observer}"
        )
        text = {
            "hindered": f"no {newer} reached {observer}: {delivery_outcomes}",
            "stopped": f"{member} did not increase its heartbeat",
            "unlisted": (
                f"{member} did not have {observer} in its member list, and sent no heartbeat to "
                f"{observer}"
            ),
            "far": (
                f"some peers could have forwarded a {newer} to {observer}, but no such heartbeat "
                f"reached them: {delivery_outcomes}"
            ),
            "all-shun": f"all {shun}",
            "most-shun": f"most {shun}",
            "chance": (
                f"{peer_list(self.knowing, NAMED)} had a {newer}. But gossip goes to randomly "
                f"chosen peers (FANOUT: {self.fanout}), and {observer} was not chosen"
            ),
        }
        return f"{capitalize(text[self.why])}."


class MemberSilent(Fact, frozen=True):
    """The observer got no newer heartbeat of `member` after tick `since`.

    `lines` are the scenario lines that caused this, if any.
    """

    member: int
    since: int
    lines: Sequence[str]
    deeds: Deeds = NO_DEEDS

    @property
    def text(self) -> str:
        why = f", {because(self.lines, self.deeds)}" if self.lines else ""
        return (
            f"{self.who} got no newer heartbeat of peer {self.member} after tick {self.since}{why}."
        )


class MemberDetected(Fact, frozen=True):
    """States that a peer suspected `member`, or removed it from its member list.

    Attributes:
        since: The tick of the last new heartbeat, if a built-in protocol timed the member out.
        limit: The timeout in ticks that the member exceeded, if that was the reason.
        trigger: For a user's code, what the peer was doing, such as `handled ping from peer 2`.
        place: For a user's code, the location of the line that did it.
        by_goodbye: Whether the member's goodbye message caused the removal.
    """

    verb: DetectionVerb
    member: int
    since: int | None = None
    limit: int | None = None
    trigger: str = ""
    place: str = ""
    by_goodbye: bool = False

    @property
    def text(self) -> str:
        did = f"{peer_list(self.peers)} {_PAST[self.verb]} peer {self.member}"
        limit = f"{_LIMITS[self.verb]} = {self.limit}"
        if self.since is not None:
            silence = f"{self.tick} - {self.since} = {self.tick - self.since} ticks"
            return (
                f"{capitalize(did)} after {silence} without a newer heartbeat. That is longer "
                f"than {limit}."
            )
        how = _when_and_where(self.trigger, self.place)
        if self.by_goodbye:
            how = f", when the goodbye message of peer {self.member} arrived"
        elif self.limit is not None:
            how = f": the entry members[{self.member}] was more than {limit} ticks old"
        return f"{capitalize(did)} at tick {self.tick}{how}."


class DetectionJudged(Fact, frozen=True):
    """States whether a peer was right to suspect `member`, or to remove it from its member list.

    Attributes:
        down: The member's crash or leave. None if the member was up, so that the peer was wrong.
        is_cause: Whether that crash or leave caused the suspicion or removal.
        back: The tick of the member's recent restart, if it was up again.
        lines: The scenario lines to name as causes. Empty if the explanation names them elsewhere.
        stands_alone: Whether `text` names both peers and the tick, so that it needs no context.
    """

    verb: DetectionVerb
    member: int
    down: PeersChanged | None
    is_cause: bool = False
    back: int | None = None
    lines: Sequence[str] = ()
    deeds: Deeds = NO_DEEDS
    stands_alone: bool = False

    @property
    def text(self) -> str:
        subject = "The suspicion" if self.verb == "suspect" else "The removal"
        if self.stands_alone:
            subject += f" of peer {self.member} by {peer_list(self.peers)} at tick {self.tick}"
        due = f", and happened {because(self.lines, self.deeds)}" if self.lines else ""
        if self.down is None:
            again = "" if self.back is None else f" again since tick {self.back}"
            return f"{subject} was wrong{due}: peer {self.member} was up{again}."
        if self.is_cause:
            return f"{subject} was correct{due}."
        return f"{subject} was correct anyway: {self.down.clause}."


class LastNews(Fact, frozen=True):
    """The last sign of life of `member` that a peer received. Used if peers run a user's code.

    Attributes:
        sender: The sender of the message that the peer was handling, or 0 if there was none.
        entry: The new value of `members[member]`, if the peer updated that entry.
        message: Otherwise, the message that it received from the member, as displayed.
    """

    member: int
    sender: int
    entry: str = ""
    message: str = ""

    @property
    def text(self) -> str:
        if not self.entry:
            return (
                f"The last message from peer {self.member} reached {peer_list(self.peers)} at "
                f"tick {self.tick}: {self.message}."
            )
        on = f", when it handled a message from peer {self.sender}" if self.sender else ""
        return (
            f"{self.who} set members[{self.member}] to {self.entry} at tick {self.tick}{on}. This "
            "was its last update of that entry."
        )


class NoNews(Fact, frozen=True):
    """States that a peer handled no message from peer `member` from `tick` to tick `until`."""

    member: int
    until: int

    @property
    def text(self) -> str:
        peer = peer_list(self.peers)
        return f"No message from peer {self.member} has reached {peer} since tick {self.tick}."


class ListChanged(Fact, frozen=True):
    """The observer added `member` to its member list, or removed it.

    `again` is true if it had made the same change before. For a user's code, `trigger` says what
    the observer was handling, and `place` is the location of the line that made the change.
    """

    member: int
    is_added: bool
    again: bool = False
    trigger: str = ""
    place: str = ""

    @property
    def text(self) -> str:
        did = f"{'added' if self.is_added else 'removed'} peer {self.member}"
        how = _when_and_where(self.trigger, self.place)
        return f"{self.who} {did}{' again' if self.again else ''}{how}."


class ListState(Fact, frozen=True):
    """States whether a peer has `member` in its member list after this tick, and since when.

    Attributes:
        is_up: Whether the member is running.
        since: The tick of the last addition or removal. None if there was none since `started`.
        undid: The tick of a correct change that the last change wrongly reversed, or None. For
            example, a crashed member was removed at `undid` and added again at `since`.
        started: The tick in which the peer that keeps the list last started.
    """

    member: int
    is_listed: bool
    is_up: bool
    since: int | None = None
    undid: int | None = None
    started: int = 0

    @property
    def text(self) -> str:
        member = f"peer {self.member}"
        state = f"Peer {self.member} is {'up' if self.is_up else 'down'}."
        if self.since is None:
            since = f"Since its start at tick {self.started}"
            return f"{since}, {peer_list(self.peers)} has not added {member}. {state}"
        did, before = ("added", "removed") if self.is_listed else ("removed", "added")
        if self.undid is not None:
            return (
                f"{self.who} {before} {member} at tick {self.undid}, but {did} it again at tick "
                f"{self.since}. {state}"
            )
        if self.is_listed and not self.is_up:
            return (
                f"{self.who} still lists {member}, which is down. Peer {self.member} has been in "
                f"this member list since tick {self.since}."
            )
        return (
            f"{self.who} {did} {member} at tick {self.since}, and has not {before} it since then. "
            f"{state}"
        )


class ListSeen(Fact, frozen=True):
    """Whether the observer has `member` in its member list after this tick."""

    member: int
    is_listed: bool

    @property
    def text(self) -> str:
        return f"{self.who} {'lists' if self.is_listed else 'does not list'} peer {self.member}."


class MembersNoticed(Fact, frozen=True):
    """States that `peers` suspected, removed or added some of `members`, from `tick` to `until`."""

    how: Notice
    members: Sequence[int]
    until: int

    @property
    def text(self) -> str:
        until = f". This last happened at tick {self.until}" if self.until > self.tick else ""
        members = verb(len(self.members), "", "some of ") + peer_set(self.members)
        return f"{capitalize(peer_set(self.peers))} {self.how} {members}{until}."

"""The moment at which a peer gives up a live member, and the history of that member's entry."""

from collections.abc import Sequence
from typing import NamedTuple

from ringscope.grader.causes.defects import Defect
from ringscope.grader.causes.links.entries import renews
from ringscope.grader.causes.links.messages import to_others
from ringscope.grader.causes.live_run import LiveRun, Turn
from ringscope.grader.causes.lost_check import LossCause
from ringscope.grader.logs.records import RemovedRecord

#: No news can be expected within this many ticks.
AT_ONCE = 2


class Moment(NamedTuple):
    """At `tick`, in `turn`, a `peer` `does` something to a live `member`, and logs a `removal`."""

    tick: int
    peer: int
    member: int
    does: str
    turn: Turn | None = None
    removal: RemovedRecord | None = None


def first_given_up(live: LiveRun, until: int) -> Moment | None:
    """Return the first removal or erasure of a live member, unless the network may be to blame."""
    group = live.log.group
    logged = [
        Moment(one.tick, one.peer, one.member, "removes", live.turn_of(one), one)
        for one in group.false_removals[:1]
    ]
    # Some erase a suspect, and take it back without a line; that costs nothing.
    erased = [
        Moment(turn.tick, peer, member, "erases", turn)
        for peer in group.members
        for member in {*group.members} - {*live.view(until, peer).ids} - {peer}
        for turn in live.changes(peer, member)[-1:]
        if not logged and turn.tick <= until and group.is_alive(member, turn.tick)
        if len(turn.after.ids) < len(turn.before.ids)  # else another has taken its place
    ]
    first = min([*logged, *erased], key=lambda one: one.tick, default=None)
    return first if first and first.tick <= until and live.is_calm else None


def last_word(live: LiveRun, peer: int, until: int) -> Moment | None:
    """Return when a peer stops sending before `until`, with the member that is longest silent."""
    sent = to_others(live, range(until), peer)
    tick = sent[-1].tick + 1 if sent else 0
    view = live.view(tick, peer)
    ages = [
        (entry.timestamp, one) for one in view.ids if one != peer and (entry := view.entry(one))
    ]
    members = [one for _, one in sorted(ages) if one in live.log.group.members]
    return Moment(tick, peer, members[0], "stops sending to") if members else None


class GivenUp:
    """A `Moment`, and what led to it.

    changes: the earlier turns that have added or changed the member's entry.
    renewal: the last of them that has given it a timestamp; entry: what that has stored.
    gap: the ticks from there, or else from its join, to the moment.
    """

    def __init__(self, live: LiveRun, moment: Moment) -> None:
        self.live, self.moment = live, moment
        self.tick, self.peer, self.member, _, self.turn, _ = moment
        self.changes = [
            one
            for one in live.changes(self.peer, self.member)
            if one.tick <= self.tick and one is not self.turn and one.after.entry(self.member)
        ]
        self.renewal = next((one for one in self.changes[::-1] if renews(one, self.member)), None)
        self.entry = self.renewal.after.entry(self.member) if self.renewal else None
        joined = live.log.group.joins.get(self.peer, {}).get(self.member)
        self.gap = range((self.renewal or joined or moment).tick, self.tick)

    @property
    def place(self) -> str:
        """The line that logs the removal, or else the function that does it."""
        removal, is_handling = self.moment.removal, self.turn and self.turn.handled
        logger = self.live.logger(removal) if removal else ""
        return logger or self.live.function("receive" if is_handling else "tick").place

    def cause(
        self, defect: Defect, seen: str, reasons: Sequence[str] = (), *, place: str, tick: int
    ) -> LossCause:
        """Return the cause for what was `seen` at a link."""
        cause = LossCause(defect, seen, reasons, peers=[self.peer], place=place, tick=tick)
        return self.preceded(cause)

    def preceded(self, cause: LossCause) -> LossCause:
        """Return a cause whose finding begins with the moment."""
        whom = "itself" if self.member == self.peer else f"the live peer {self.member}"
        moment = f"Peer {self.peer} {self.moment.does} {whom} at tick {self.tick}."
        cause.finding = f"{moment} {cause.finding}"
        return cause

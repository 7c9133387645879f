"""Find the moment at which a peer wrongly treats a live member as failed, and what led to it."""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from ringscope.grading.advice.defects import Defect
from ringscope.grading.advice.live_run import LiveRun, Turn
from ringscope.grading.advice.lost_check import LossCause, peer_cause
from ringscope.grading.advice.steps.entries import is_refresh
from ringscope.grading.advice.steps.messages import sent_to_others
from ringscope.grading.dbg_log.records import RemovedRecord

#: No new heartbeat can be expected to arrive within this many ticks.
MIN_UPDATE_TICKS = 2


class Moment(NamedTuple):
    """The moment at which `peer` wrongly treats the live `member` as failed.

    Attributes:
        does: The peer's action as a verb for messages: "removes", "erases" or "stops sending to".
        turn: The call into the peer's code in which it happened, if known.
        removal: The logged removal, if there is one.
    """

    tick: int
    peer: int
    member: int
    does: str
    turn: Turn | None = None
    removal: RemovedRecord | None = None


def find_first_given_up(run: LiveRun, until: int) -> Moment | None:
    """Return the first moment at which a peer removes or erases a live member, up to `until`.

    Returns None if there is none, or if message loss or an injected fault may be to blame.
    """
    if not run.is_lossless:
        return None
    if not run.log.group.false_removals:
        return min(_lasting_erasures(run, until), key=lambda moment: moment.tick, default=None)
    line = run.log.group.false_removals[0]
    if line.tick > until:
        return None
    return Moment(line.tick, line.peer, line.member, "removes", run.turn_of(line), line)


def _lasting_erasures(run: LiveRun, until: int) -> Iterator[Moment]:
    """Yield the moments at which a peer erased a live member that is still missing at `until`.

    Some solutions erase a suspect and add it back without logging, which costs no points.
    """
    group = run.log.group
    for peer in group.members:
        for member in set(group.members) - set(run.view(until, peer).ids) - {peer}:
            changes = run.changes(peer, member)
            if not changes:
                continue
            turn = changes[-1]
            is_overwritten = len(turn.after.ids) >= len(turn.before.ids)
            if turn.tick <= until and group.is_alive(member, turn.tick) and not is_overwritten:
                yield Moment(turn.tick, peer, member, "erases", turn)


def find_last_send(run: LiveRun, peer: int, until: int) -> Moment | None:
    """Find when `peer` stopped sending messages, looking at the ticks before `until`.

    The peer may have stopped because its members timed out. So the result's `member` is the one
    with the oldest timestamp in the peer's list. Returns None if the list has no other member.
    """
    sent = sent_to_others(run, range(until), peer)
    tick = sent[-1].tick + 1 if sent else 0
    view = run.view(tick, peer)
    ages = [
        (entry.timestamp, member)
        for member in view.ids
        if member != peer and (entry := view.entry(member))
    ]
    members = [member for _, member in sorted(ages) if member in run.log.group.members]
    return Moment(tick, peer, members[0], "stops sending to") if members else None


class GivenUp:
    """The updates that a peer made to a member's list entry before wrongly treating it as failed.

    Attributes:
        changes: The calls into the peer's code that added or changed the entry.
        renewal: The last of these calls that gave the entry a new timestamp, if any.
        entry: The entry as `renewal` stored it.
        gap: The ticks from `renewal` (or else the logged join) until the member counted as failed.
    """

    def __init__(self, run: LiveRun, moment: Moment) -> None:
        self.live = run
        self.moment = moment
        self.tick = moment.tick
        self.peer = moment.peer
        self.member = moment.member
        self.turn = moment.turn
        self.changes = [
            turn
            for turn in run.changes(self.peer, self.member)
            if turn.tick <= self.tick and turn is not self.turn and turn.after.entry(self.member)
        ]
        self.renewal = next(
            (turn for turn in self.changes[::-1] if is_refresh(turn, self.member)), None
        )
        self.entry = self.renewal.after.entry(self.member) if self.renewal else None
        joined = run.log.group.joins.get(self.peer, {}).get(self.member)
        self.gap = range((self.renewal or joined or moment).tick, self.tick)

    @property
    def location(self) -> str:
        """The `file:line` in the student's code that logged the wrong removal.

        If that is unknown, this is the location of the function that probably made the removal.
        """
        removal = self.moment.removal
        is_handling = self.turn and self.turn.handled
        logger = self.live.logger(removal) if removal else ""
        return logger or self.live.function("receive" if is_handling else "tick").location

    def cause(
        self, defect: Defect, finding: str, reasons: Sequence[str] = (), *, location: str, tick: int
    ) -> LossCause:
        """Create a `LossCause` whose text names the peer and member, and then gives `finding`."""
        cause = peer_cause(defect, finding, self.peer, tick, location, reasons)
        return self.with_moment(cause)

    def with_moment(self, cause: LossCause) -> LossCause:
        """Start the text of `cause` with a sentence like "Peer 2 removes peer 5", and return it."""
        whom = "itself" if self.member == self.peer else f"the live peer {self.member}"
        moment = f"Peer {self.peer} {self.moment.does} {whom} at tick {self.tick}."
        cause.finding = f"{moment} {cause.finding}"
        return cause

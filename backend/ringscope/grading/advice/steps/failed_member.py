"""Diagnose why a peer never removed a failed member, or removed it more than once."""

from functools import partial

from ringscope.grading.advice import defects
from ringscope.grading.advice.live_run import LiveRun, Turn
from ringscope.grading.advice.lost_check import LossCause, peer_cause
from ringscope.grading.advice.steps.entries import (
    find_inflated_heartbeat,
    is_refresh,
    locate_heartbeat_store,
    locate_lenient_comparison,
    own_heartbeats,
)
from ringscope.grading.advice.steps.joining import SILENCE_TICKS
from ringscope.grading.advice.steps.new_member import diagnose_unlogged_join
from ringscope.grading.advice.steps.sending import find_silence
from ringscope.grading.dbg_log.records import JoinedRecord, RemovedRecord, quote_line
from ringscope.support.phrasing import peer_set

#: This many ticks after a failure, gossip should have no newer heartbeats of the failed peer.
_LAST_UPDATE_TICKS = 60
_LOGS_REMOVAL = r"[.>]\s*logNodeRemove\b"


def diagnose_missing_removal(run: LiveRun) -> LossCause | None:
    """Return why a surviving peer never logs the removal of a failed member.

    Only the first missing removal is examined. Returns None if there is none or no cause is found.
    """
    group = run.log.group
    for member in group.failed:
        for peer in group.survivors:
            if member not in group.removals.get(peer, ()):
                return diagnose_unremoved(run, peer, member)
    return None


def diagnose_repeated_removal(run: LiveRun, until: int) -> LossCause | None:
    """Return why a peer logs the removal of a failed member again before tick `until`, or None.

    Only runs in which several peers fail are examined, because the course counts repeated removals
    only there.
    """
    group = run.log.group
    if len(group.failed) <= 1:
        return None
    for record in run.log.records.of(RemovedRecord):
        first = group.removals[record.peer][record.member]
        is_due = record.member in group.failed and not group.is_alive(record.member, first.tick)
        if is_due and first.tick < record.tick < until:
            repeated = _RepeatedRemoval(run, first, record)
            return (
                repeated.find_new_entry() or repeated.find_renewal() or repeated.find_kept_entry()
            )
    return None


def diagnose_unremoved(run: LiveRun, peer: int, member: int) -> LossCause | None:
    """Return why `peer` never logs the removal of the failed `member`, or None if unknown."""
    group = run.log.group
    missing = _MissingRemoval(run, peer, member)
    if not missing.changes and member not in group.joins.get(peer, ()):
        return diagnose_unlogged_join(run, peer, member)
    if removal := group.removals.get(peer, {}).get(member):
        return missing.find_still_listed(removal)
    return (
        missing.find_wrong_address()
        or missing.find_unlogged_erasure()
        or find_silence(run, range(missing.failed_at - SILENCE_TICKS, missing.failed_at))
        or missing.find_late_refresh()
        or missing.find_uneven_removal()
        or missing.blame_timeout()
    )


class _MissingRemoval:
    """A failed `member` that `peer` does not remove.

    Each `find_` method checks for one mistake, and returns a diagnosis or None.

    Attributes:
        changes: The calls in which the peer added, changed or erased its entry for the member.
        about: A description of the member for messages, such as "peer 3 (which fails at tick 100)".
    """

    def __init__(self, run: LiveRun, peer: int, member: int) -> None:
        self.run = run
        self.peer = peer
        self.member = member
        self.changes = run.changes(peer, member)
        self.failed_at = run.log.group.failed[member].tick
        self.about = f"peer {member} (which fails at tick {self.failed_at})"

    def find_still_listed(self, removal: RemovedRecord) -> LossCause | None:
        """Diagnose a member that stays in the list although its `removal` was logged."""
        run = self.run
        if self.member not in run.view(run.end, self.peer).ids:
            return None
        finding = (
            f"Peer {self.peer} logs the removal of {self.about} at tick {removal.tick}, but has "
            f"this peer in its member list at tick {run.end}."
        )
        for turn in self.changes:
            if turn.tick >= removal.tick and not turn.before.entry(self.member):
                finding += f" {turn.doing}, and adds peer {self.member} again."
                location = run.function("receive").location
                return peer_cause(defects.COMES_BACK, finding, self.peer, turn.tick, location)
        return LossCause(
            defects.NOT_ERASED, finding, evidence=[removal], location=run.logger(removal)
        )

    def find_wrong_address(self) -> LossCause | None:
        """Diagnose a peer that logs the removal of a live member instead."""
        run = self.run
        if not (run.has_introducer and run.is_lossless):
            return None
        for record in run.log.group.false_removals:
            if record.peer == self.peer and record.tick > self.failed_at:
                return LossCause(
                    defects.WRONG_REMOVED,
                    f"Peer {self.peer} does not log the removal of {self.about}. Instead, it logs "
                    f"{quote_line(record.line)}.",
                    evidence=[record],
                    peers=[self.peer],
                    location=run.logger(record),
                )
        return None

    def find_unlogged_erasure(self) -> LossCause | None:
        """Diagnose a peer that erases the entry, but does not log that."""
        erasing = [turn for turn in self.changes if turn.after.entry(self.member) is None]
        if not erasing:
            return None
        turn = next((turn for turn in erasing if turn.tick > self.failed_at), erasing[-1])
        finding = (
            f"{turn.doing}. It erases the entry for {self.about}, but does not log this removal."
        )
        if named := {record.member for record in turn.logged if isinstance(record, RemovedRecord)}:
            finding += f" It logs the removal of {peer_set(named)}."
        can_log = self.run.lines_with(_LOGS_REMOVAL) or self.run.log.group.removals
        return peer_cause(
            defects.REMOVAL_UNLOGGED,
            finding,
            self.peer,
            turn.tick,
            self.run.function("receive" if turn.handled else "tick").location,
            [] if can_log else ["your code never calls logNodeRemove"],
        )

    def find_late_refresh(self) -> LossCause | None:
        """Diagnose a peer that keeps updating the entry long after the member failed."""
        run = self.run
        late = [turn for turn in self.changes if turn.tick > self.failed_at + _LAST_UPDATE_TICKS]
        if len(late) <= 2:
            return None
        turn = late[0]
        if inflated := self._find_inflation(turn, late[-1]):
            inflated.finding = f"Peer {turn.peer} never removes {self.about}. {inflated.finding}"
            return inflated
        old = turn.before.entry(self.member)
        new = turn.after.entry(self.member)
        location, compared = locate_heartbeat_store(run, bool(turn.handled))
        is_same_heartbeat = old and new and old.heartbeat == new.heartbeat
        return peer_cause(
            defects.KEPT_FRESH,
            f"{turn.doing}. Its entry for {self.about} changes from {old} to {new}.{compared}",
            turn.peer,
            turn.tick,
            location,
            faulty=locate_lenient_comparison(run) if turn.handled and is_same_heartbeat else "",
        )

    def _find_inflation(self, first: Turn, last: Turn) -> LossCause | None:
        """Diagnose a heartbeat of the failed member that still grows from `first` to `last`."""
        entries = first.after.entry(self.member), last.after.entry(self.member)
        heartbeats = [entry.heartbeat for entry in entries if entry]
        has_count = any(own_heartbeats(self.run.view(first.tick, self.member), self.member))
        if heartbeats[-1] > heartbeats[0] and has_count:
            return find_inflated_heartbeat(self.run, self.member, self.run.end)
        return None

    def find_uneven_removal(self) -> LossCause | None:
        """Diagnose a member that only other peers remove."""
        removals = self.run.log.group.removals
        others = [other for other, removed in removals.items() if self.member in removed]
        if not others:
            return None
        return peer_cause(
            defects.NOT_EVERYWHERE,
            f"{self._describe_end()} Only {peer_set(others)} logged the removal of peer "
            f"{self.member}.",
            self.peer,
            self.run.end,
            self.run.function("tick").location,
            [
                "the search for timed-out entries skips some entries",
                "only some peers monitor a member, and they do not report its failure, or the "
                "other peers ignore their reports",
            ],
        )

    def blame_timeout(self) -> LossCause:
        """Return the fallback diagnosis: the entry never times out."""
        run = self.run
        function = run.function("tick")
        calls = run.lines_with(_LOGS_REMOVAL)
        is_listed = self.member in run.view(run.end, self.peer).ids
        finding = self._describe_end()
        no_search = (
            f"{function.name} does not look for timed-out entries, or computes their age "
            "incorrectly"
        )
        if not is_listed:
            reasons = [
                no_search,
                "an old heartbeat of the failed peer is treated as proof that the peer is alive",
            ]
        elif len(calls) == 1 and not run.log.group.removals:
            finding += " No peer ever calls logNodeRemove."
            reasons = []
        else:
            reasons = [no_search, "a timed-out entry is not erased, and its removal is not logged"]
        if run.has_introducer and not calls:
            finding += " Your code contains no call to logNodeRemove."
        defect = defects.NOT_TIMED_OUT if is_listed else defects.NOT_REMOVED
        location = calls[0].location if len(calls) == 1 else function.location
        return peer_cause(defect, finding, self.peer, run.end, location, reasons)

    def _describe_end(self) -> str:
        view = self.run.view(self.run.end, self.peer)
        entry = view.entry(self.member)
        if entry is None:
            return f"Peer {self.peer} never logs the removal of {self.about}."
        return (
            f"At tick {self.run.end} peer {self.peer} still has {self.about} in its member list, "
            f"at position {view.ids.index(self.member) + 1} of {len(view.ids)}. The entry last "
            f"changed at tick {self.changes[-1].tick}, and has {entry}."
        )


class _RepeatedRemoval:
    """A peer that logs the removal of a failed member in the lines `first` and `second`.

    Each `find_` method checks for one mistake, and returns a diagnosis or None.

    Attributes:
        changes: The calls in which the peer added, changed or erased its entry for the member.
        twice: The sentence with which each diagnosis begins.
    """

    def __init__(self, run: LiveRun, first: RemovedRecord, second: RemovedRecord) -> None:
        self.run = run
        self.first = first
        self.second = second
        self.peer = first.peer
        self.member = first.member
        self.changes = run.changes(first.peer, first.member)
        self.twice = (
            f"Peer {first.peer} logs the removal of the failed peer {first.member} at tick "
            f"{first.tick}, and again at tick {second.tick}."
        )

    def find_new_entry(self) -> LossCause | None:
        """Diagnose a peer that adds the member again between the two removals."""
        run = self.run
        joined = self._find_join()
        adding = self._find_adding_turn()
        if adding is None and joined:
            adding = run.turn_of(joined)
        if adding is None:
            return None
        return peer_cause(
            defects.COMES_BACK,
            f"{self.twice} {self._describe_adding(adding)}.",
            self.peer,
            adding.tick,
            run.logger(joined) if joined else run.function("receive").location,
            [
                "peers still send entries that have timed out",
                "a peer does not remember which members it removed, so it treats an old entry as "
                "a new member",
            ],
        )

    def _find_join(self) -> JoinedRecord | None:
        between = range(self.first.line.number, self.second.line.number)
        for join in self.run.log.records.of(JoinedRecord):
            if join.line.number in between and (join.peer, join.member) == (self.peer, self.member):
                return join
        return None

    def _find_adding_turn(self) -> Turn | None:
        for turn in self.changes:
            is_between = self.first.tick <= turn.tick <= self.second.tick
            if is_between and not turn.before.entry(self.member):
                return turn
        return None

    def _describe_adding(self, adding: Turn) -> str:
        text = f"{adding.doing}, and adds peer {self.member} again"
        removing = self.run.turn_of(self.first)
        old = removing.before.entry(self.member) if removing else None
        new = adding.after.entry(self.member)
        if old and new:
            text += (
                f", with heartbeat {new.heartbeat}. The erased entry had heartbeat {old.heartbeat}"
            )
        if adding.handled and (sender_entry := adding.handled.view.entry(self.member)):
            text += f". The sender's entry has {sender_entry}"
        return text

    def find_renewal(self) -> LossCause | None:
        """Diagnose a peer that keeps the removed member's entry, and lets a message renew it."""
        for turn in self.changes:
            is_between = self.first.tick < turn.tick < self.second.tick
            if is_between and turn.handled and is_refresh(turn, self.member):
                location, compared = locate_heartbeat_store(self.run)
                old = turn.before.entry(self.member)
                new = turn.after.entry(self.member)
                finding = (
                    f"{self.twice} {turn.doing}, and its entry for peer {self.member} changes from "
                    f"{old} to {new}.{compared}"
                )
                return peer_cause(defects.COMES_BACK, finding, self.peer, turn.tick, location)
        return None

    def find_kept_entry(self) -> LossCause | None:
        """Diagnose a second removal of a member that was neither added again nor renewed."""
        run = self.run
        removing = run.turn_of(self.first)
        if removing is None:
            return None
        first_location = run.logger(self.first)
        second_location = run.logger(self.second)
        cause = partial(LossCause, evidence=[self.second])
        if removing.before.ids.count(self.member) > 1:
            finding = f"{self.twice} Its memberList contained peer {self.member} twice."
            return cause(defects.LISTED_TWICE, finding, location=run.function("receive").location)
        if first_location != second_location or not self._is_listed(run.end):
            finding = f"{self.twice} The first removal is logged at {first_location}."
            if self._is_listed(self.second.tick - 1):
                finding += f" At tick {self.second.tick - 1} the entry is still in the member list."
            return cause(defects.LOGGED_TWICE, finding, location=second_location)
        finding = (
            f"{self.twice} After the first removal, peer {self.member} is still in the member list "
            f"of peer {self.peer}."
        )
        return cause(defects.NOT_ERASED, finding, location=second_location)

    def _is_listed(self, tick: int) -> bool:
        return self.member in self.run.view(tick, self.peer).ids

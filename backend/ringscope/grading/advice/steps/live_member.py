"""Diagnose why a student's peer removed a member that was still alive.

A member stays in another peer's list only if each of these steps works:

1. The member increments its heartbeat.
2. The member sends the new heartbeat.
3. The peer stores it, with the current time as the timestamp.
4. Gossip brings a new heartbeat to the peer before the entry times out.
5. The peer removes an entry only after the timeout.

This module checks the steps against a recorded run and reports the first one that failed. A check
returns None if its step worked, but also if the run does not show enough to blame that step.

Throughout, `peer` is the one that removes, and `member` is the one that is removed.
"""

from collections.abc import Sequence
from functools import cached_property
from statistics import median_low

from ringscope.grading.advice import defects
from ringscope.grading.advice.live_run import Entry, LiveRun, Sent, Turn, View
from ringscope.grading.advice.lost_check import LossCause, nearly_all
from ringscope.grading.advice.steps.entries import (
    RAISES_HEARTBEAT,
    TFAIL,
    find_inflated_heartbeat,
    is_refresh,
    locate_heartbeat_store,
    own_heartbeats,
)
from ringscope.grading.advice.steps.given_up import (
    MIN_UPDATE_TICKS,
    GivenUp,
    Moment,
    find_first_given_up,
    find_last_send,
)
from ringscope.grading.advice.steps.joining import SILENCE_TICKS
from ringscope.grading.advice.steps.lines import find_bogus_target, find_wrong_line
from ringscope.grading.advice.steps.messages import (
    described,
    find_refusal,
    has_counter,
    has_number,
    is_readable,
    sent_to_others,
)
from ringscope.grading.advice.steps.probes import find_ignored_answer, find_unanswered_ping
from ringscope.grading.advice.steps.sending import find_silence
from ringscope.support.phrasing import peer_set, pluralize

#: If an entry is removed within this many ticks (half the template's TREMOVE), a timeout that is
#: too short is a more likely cause than slow gossip.
_SHORT_TIMEOUT_TICKS = 10
#: A larger message may contain entries for other members than its sender.
_MAX_SINGLE_ENTRY_BYTES = 40
#: How many false removals are compared to decide whether they have a common cause.
_REMOVAL_SAMPLE_SIZE = 20
#: A member seems to gossip to a fixed set of peers if it sends more than `_FEW_MESSAGES` messages
#: to at most `_FEW_TARGETS` different peers.
_FEW_MESSAGES = 10
_FEW_TARGETS = 5
#: A peer that stores other heartbeats is not blamed for ignoring up to this many messages.
_MAX_IGNORED_MESSAGES = 2


def diagnose_false_removal(run: LiveRun, until: int) -> LossCause | None:
    """Return the cause of the first removal of a live member, up to and including tick `until`.

    Returns None if there is no such removal, if the network or an injected fault may be to blame,
    or if the cause cannot be determined.
    """
    moment = find_first_given_up(run, until)
    if moment is None:
        return None
    if moment.removal and (wrong := find_wrong_line(run, [moment.removal])):
        return wrong
    return find_bogus_target(run, moment.tick) or _diagnose(run, moment)


def diagnose_group_silence(run: LiveRun) -> LossCause | None:
    """Return the reason why all peers stopped sending before the test's first crash.

    Some solutions gossip only to members that they do not suspect. If heartbeats are not stored,
    every peer ends up suspecting all others, and the group goes silent without logging a removal.
    Returns None if the group is not silent, or if the cause cannot be determined.
    """
    end = run.log.conditions.crash_tick
    if sent_to_others(run, range(end - SILENCE_TICKS // 2, end)) or not run.is_lossless:
        return None
    last_sends = (find_last_send(run, peer, end) for peer in run.log.group.members)
    moments = [moment for moment in last_sends if moment]
    for moment in sorted(moments, key=lambda moment: moment.tick):
        trace = _HeartbeatTrace(run, moment)
        if len(trace.gap) < TFAIL:
            continue
        # Use the first peer that went silent while the member was still sending.
        if sent_to_others(run, trace.gap[MIN_UPDATE_TICKS:], trace.member):
            return (
                trace.find_timestamp_defect()
                or trace.find_increment_defect()
                or trace.find_send_defect()
                or trace.find_store_defect()
            )
    return None


def _diagnose(run: LiveRun, moment: Moment) -> LossCause | None:
    trace = _HeartbeatTrace(run, moment)
    if wrong := trace.find_duplicate_entry() or find_unanswered_ping(trace):
        return wrong
    if not trace.uses_timestamps:
        return find_ignored_answer(trace) or trace.find_defect_from_log()
    if wrong := trace.find_timestamp_defect():
        return wrong
    # No new heartbeat could have arrived in so short a time.
    if len(trace.gap) <= MIN_UPDATE_TICKS:
        return trace.blame_timeout()
    if trace.member == trace.peer:
        return trace.find_stale_own_entry() or trace.blame_timeout()
    broken = (
        trace.find_increment_defect()
        or trace.find_send_defect()
        or trace.find_store_defect()
        or trace.find_neglected_own_entry()
        or trace.find_gossip_defect()
    )
    return broken or trace.blame_timeout()


class _HeartbeatTrace(GivenUp):
    """The history of a live member's entry in one peer's list, up to its wrong removal.

    `gap` is the range of ticks from the last new timestamp of the entry to the removal. Each
    `find_` method checks for one mistake, and returns a diagnosis or None.
    """

    # --- How the student's protocol behaves -------------------------------------------------------

    @property
    def _recent_ticks(self) -> range:
        if len(self.gap) <= _SHORT_TIMEOUT_TICKS:
            return range(min(self.gap.start + MIN_UPDATE_TICKS + 1, TFAIL), self.tick + TFAIL)
        return self.gap[len(self.gap) // 2 :]

    @property
    def _no_refresh(self) -> str:
        """The sentence that reports an empty `_refreshes`."""
        ticks = self._recent_ticks
        return (
            f"From tick {ticks.start} to {min(ticks.stop - 1, self.live.end)}, no peer renews the "
            f"timestamp of another peer in its {self.live.names.members}."
        )

    @cached_property
    def _refreshes(self) -> list[tuple[Entry, Entry]]:
        """The (old, new) list entries that were renewed anywhere in the group around `self.tick`.

        If there are any, then heartbeats do get through in general.
        """
        ticks = self._recent_ticks
        refreshes = []
        for turns in self.live.turns.values():
            for turn in turns:
                if turn.tick in ticks and turn.before is not turn.after:
                    refreshes += _refreshes_in(turn)
        return refreshes

    @cached_property
    def uses_timestamps(self) -> bool:
        """Whether the student's code seems to use the timestamps in `memberList` for its timeouts.

        One sign is that the code updates entries after adding them. Another is that the timestamps
        of wrongly removed members are nearly all equally old.
        """
        if self.entry is None:
            return False
        ages = []
        for removal in self.live.log.group.false_removals[:_REMOVAL_SAMPLE_SIZE]:
            turn = self.live.turn_of(removal)
            if turn and (entry := turn.before.entry(removal.member)):
                ages.append(removal.tick - entry.timestamp)
        return len(self.changes) > 1 or bool(self._refreshes) or _are_nearly_equal(ages)

    # --- The five steps, in order -----------------------------------------------------------------

    def find_increment_defect(self) -> LossCause | None:
        """Diagnose a member that does not increment its own heartbeat, or return None.

        This requires `len(self.gap) > MIN_UPDATE_TICKS`.
        """
        if self._refreshes or self._heartbeat_ever_arrives:
            return None
        first = self.live.view(self.gap[MIN_UPDATE_TICKS], self.member)
        last = self.live.view(self.gap[-1], self.member)
        if last.heartbeat > first.heartbeat:
            return self._find_outdated_own_entry(first, last)
        if own_heartbeats(last, self.member) > own_heartbeats(first, self.member):
            return None
        if len(self.gap) <= MIN_UPDATE_TICKS + 1:
            return None
        return self._find_constant_heartbeat(last)

    def _find_outdated_own_entry(self, first: View, last: View) -> LossCause | None:
        """Diagnose a member whose counter grows from `first` to `last`, unlike its own entry.

        If the member gossips its list, the other peers then never see the new value.
        """
        member = self.member
        gap = self.gap
        own_entry = last.entry(member)
        if not own_entry or own_entry.heartbeat >= first.heartbeat:
            return None
        sent = sent_to_others(self.live, gap[len(gap) // 2 :], member)
        sends_counter = any(
            len(message.payload) <= _MAX_SINGLE_ENTRY_BYTES and self._may_contain(message)
            for message in sent
        )
        if sends_counter or not sent:
            return None
        finding = (
            f"By tick {gap[-1]} peer {member} has increased its heartbeat to "
            f"{last.heartbeat}. But in its memberList, the entry for itself still has "
            f"{own_entry}. {self._no_refresh}"
        )
        location = self.live.function("tick").location
        return self.cause(defects.OWN_ENTRY, finding, location=location, tick=gap[-1])

    def _find_constant_heartbeat(self, last: View) -> LossCause | None:
        """Diagnose a member whose variables, last seen as `last`, show no growing heartbeat."""
        run = self.live
        member = self.member
        gap = self.gap
        own_entry = last.entry(member)
        heartbeats = own_heartbeats(last, member)
        # The student may keep the counter in a variable that the grader cannot see, so also look
        # for an increasing number in the bytes of the messages.
        sent = sent_to_others(run, gap[MIN_UPDATE_TICKS:], member)
        sending_ticks = {message.tick for message in sent}
        can_read = len(sending_ticks) > MIN_UPDATE_TICKS and all(map(is_readable, sent))
        if can_read and has_counter(sent) and not own_entry:
            return None
        if heartbeats:
            seen = f"peer {member}'s own heartbeat stays at {max(heartbeats)}"
        elif can_read:
            seen = f"Ringscope finds no increasing counter in the messages from peer {member}"
        else:
            return None
        finding = f"From tick {gap[MIN_UPDATE_TICKS]} to {gap[-1]}, {seen}. {self._no_refresh}"
        reasons = []
        if own_entry and last.heartbeat == -1:
            # The student has removed `Member.heartbeat`, so the only counter is in the member's own
            # entry. The code that merges lists may be discarding the increment.
            _, hint = locate_heartbeat_store(run)
            finding += hint
            reasons = [
                "your code never increases the heartbeat",
                "the code that stores heartbeats discards the higher heartbeat",
            ]
        location = run.function("tick").location
        return self.cause(defects.NOT_RAISED, finding, reasons, location=location, tick=gap[-1])

    def find_neglected_own_entry(self) -> LossCause | None:
        """Diagnose a member whose entry for itself stays unchanged, unlike those of other peers."""
        run = self.live
        member = self.member
        start = self.gap[MIN_UPDATE_TICKS]
        end = self.gap[-1] - 1
        growth = {}
        for peer in run.log.group.members:
            old = run.view(start, peer).entry(peer)
            new = run.view(end, peer).entry(peer)
            if old and new:
                growth[peer] = new.heartbeat - old.heartbeat
        last = run.view(end, member)
        is_counting = last.heartbeat - run.view(start, member).heartbeat > TFAIL
        if growth.get(member) != 0 or not is_counting or self._heartbeat_ever_arrives:
            return None
        other = max(growth, key=lambda peer: growth[peer])
        if growth[other] <= TFAIL:
            return None
        finding = (
            f"By tick {end} peer {member} has increased its heartbeat to {last.heartbeat}. "
            f"But its own entry, at index {last.ids.index(member)} of its memberList, still has "
            f"{last.entry(member)}. Peer {other} does update its own entry, which is at index "
            f"{run.view(end, other).ids.index(other)}."
        )
        return self.cause(defects.OWN_ENTRY, finding, location="", tick=end)

    def find_send_defect(self) -> LossCause | None:
        """Diagnose a member that sends no messages or omits its new heartbeat, or return None."""
        run = self.live
        member = self.member
        gap = self.gap
        if silent := find_silence(run, gap[1:], member):
            # A short pause between heartbeats is fine, unless the member never sends again.
            is_short = len(gap) <= _SHORT_TIMEOUT_TICKS
            if is_short and sent_to_others(run, range(self.tick, run.end), member):
                return None
            return self.with_moment(silent)
        if refused := find_refusal(run, gap, member):
            return self.with_moment(refused)
        if self._refreshes or self._heartbeat_ever_arrives:
            return None
        sent = [
            message
            for message in sent_to_others(run, gap[len(gap) // 2 :], member)
            if self._newer_heartbeats(message)
        ]
        is_omitted = all(
            is_readable(message) and not self._may_contain(message) for message in sent
        )
        if not sent or not is_omitted:
            return None
        message = sent[-1]
        finding = (
            f"By tick {message.tick} peer {member} has increased its heartbeat to "
            f"{max(self._newer_heartbeats(message))}, but that number is not in the "
            f"{described(message)} that it sends."
        )
        return self.cause(
            defects.NOT_CARRIED, finding, location=run.writer(message), tick=message.tick
        )

    def find_store_defect(self) -> LossCause | None:
        """Diagnose a peer that receives a newer heartbeat but does not store it, or return None."""
        run = self.live
        member = self.member
        # If the peer has stored a heartbeat that is too high, all correct ones look old to it.
        actual = own_heartbeats(run.view(self.gap[-1], member), member)
        is_ahead = self.entry is not None and self.entry.heartbeat >= max(actual, default=0) > 0
        if is_ahead and (wrong := find_inflated_heartbeat(run, member, self.tick)):
            return find_ignored_answer(self) or self.with_moment(wrong)
        ignored = self._find_ignored_updates()
        if not ignored:
            return None
        if unstored := [message for message in ignored if self._is_left_unstored(message)]:
            clear_examples = (message for message in unstored if self._may_contain(message))
            return self._blame_store(next(clear_examples, unstored[0]))
        # The entry has the heartbeat of each message, so only its timestamp can be missing.
        rising = self._rises_without_renewal
        return self._blame_timestamp(rising[-1]) if rising else None

    def _find_ignored_updates(self) -> list[Sent]:
        """Return the messages that should have renewed the member's entry, if they are evidence."""
        received = self._received_updates
        if any(new.heartbeat > old.heartbeat for old, new in self._refreshes):
            # Storing works elsewhere, so we need stronger evidence: several messages with the
            # heartbeat, starting before TFAIL. Many correct solutions ignore later ones.
            likely = [message for message in received if self._likely_contains(message)]
            if len(likely) <= _MAX_IGNORED_MESSAGES or likely[0].tick >= self.gap.start + TFAIL:
                return []
            return likely
        if received or self._refreshes:
            return received
        # This peer got no update, but no peer refreshes any entry. Use another receiver of the
        # member's messages as the example.
        return self._ignored_by_others()

    def _ignored_by_others(self) -> list[Sent]:
        """Return the member's messages after which the receiver's entry for it was unchanged."""
        ignored = []
        for message in sent_to_others(self.live, self.gap[1:], self.member):
            turn = message.turn
            if turn is None or turn.handled is None:
                continue
            old = turn.before.entry(self.member)
            if old and old == turn.after.entry(self.member):
                ignored.append(turn.handled)
        return ignored

    def _blame_store(self, message: Sent) -> LossCause:
        """Return the diagnosis that the receiver of `message` did not store its heartbeat."""
        member = self.member
        turn = message.turn
        assert turn is not None
        finding = turn.doing
        if heartbeats := self._newer_heartbeats(message):
            whose = "" if message.source == member else f" for peer {member}"
            finding += f", sent when the sender's heartbeat{whose} was {max(heartbeats)}"
        if entry := turn.after.entry(member):
            finding += f". Afterwards, the entry for peer {member} has {entry}."
        else:
            finding += f". Afterwards, it has no entry for peer {member}."
        if not self._refreshes:
            finding += f" {self._no_refresh}"
        reasons = [
            "the new heartbeat is treated as an old one, is stored only in a copy of the entry, "
            "or is stored in the wrong entry",
            "the heartbeat is not read from the message, or is read from the wrong position",
        ]
        if not self._may_contain(message):
            reasons.append("the heartbeat is not in the message")
        location, hint = locate_heartbeat_store(self.live)
        return self.cause(
            defects.NOT_STORED, finding + hint, reasons, location=location, tick=turn.tick
        )

    def find_gossip_defect(self) -> LossCause | None:
        """Diagnose gossip that is too slow or always goes to the same few peers, or return None.

        This works by elimination. Call it only if the heartbeat is incremented, sent and stored
        correctly.
        """
        run = self.live
        member = self.member
        gap = self.gap
        earlier = sent_to_others(
            run, range(min(_SHORT_TIMEOUT_TICKS, gap.start + 1), self.tick), member
        )
        targets = {message.target for message in earlier}
        sent = sent_to_others(run, gap, member)
        has_fixed_targets = (
            len(earlier) > _FEW_MESSAGES
            and len(targets) <= _FEW_TARGETS
            and self.peer not in targets
        )
        if not sent or (len(gap) <= _SHORT_TIMEOUT_TICKS and not has_fixed_targets):
            return None
        finding = (
            f"Peer {self.peer}'s entry for peer {member} was last renewed at tick {gap.start}, "
            f"with {self.entry}. From then until tick {gap[-1]}, peer {member} sends "
            f"{pluralize(len(sent), 'message')} to "
            f"{peer_set((message.target for message in sent), 9)}."
        )
        likely = (message for message in self._received_updates if self._likely_contains(message))
        if late := next(likely, None):
            finding += (
                f" A message at tick {late.arrival} seems to contain a newer heartbeat, but peer "
                f"{self.peer} does not renew the entry."
            )
        reasons = [
            "heartbeats are sent too rarely, to too few peers, or always to the same peers",
            "the peers that receive the heartbeats do not forward them, or do not store them",
            f"a timeout of {pluralize(len(gap), 'tick')} is too short, because your gossip needs "
            "longer to spread",
        ]
        location = run.sender(sent[-1])
        return self.cause(defects.FEW_TARGETS, finding, reasons, location=location, tick=gap[-1])

    def blame_timeout(self) -> LossCause:
        """Return the fallback diagnosis: the peer removed a live member after too short a time."""
        if self.entry:
            action = f"stored {self.entry} for peer {self.member}"
        else:
            action = f"added peer {self.member}"
        if self.gap:
            when = f"only {pluralize(len(self.gap), 'tick')} earlier"
        else:
            when = "in the same tick"
        finding = f"Peer {self.peer} {action} {when}."
        reasons = [
            "the age of an entry is computed or compared wrongly",
            "the timeout is too short",
        ]
        if len(self.gap) > MIN_UPDATE_TICKS:
            reasons = [*reasons[::-1], "heartbeats are sent too rarely for this timeout"]
        defect = defects.TOO_SOON
        if self.turn and (message := self.turn.handled):
            finding += (
                f" The removal happens while peer {self.peer} handles {message.name} from peer "
                f"{message.source}."
            )
            reasons.insert(0, "your code treats that message as a reason to remove the peer")
            defect = defects.REMOVED_ON_MESSAGE
        return self.cause(defect, finding, reasons, location=self.location, tick=self.tick)

    # --- Defects in the entry itself --------------------------------------------------------------

    def find_duplicate_entry(self) -> LossCause | None:
        """Diagnose a member that is listed twice, so that one entry times out, or return None."""
        if self.turn is None or self.turn.before.ids.count(self.member) < 2:
            return None
        turns = self.live.turns[self.peer]
        turn = next(turn for turn in turns if turn.after.ids.count(self.member) > 1)
        finding = f"{turn.doing}, and adds a second entry for peer {self.member}."
        location = (
            next(map(self.live.logger, turn.logged), "") or self.live.function("receive").location
        )
        return self.cause(defects.LISTED_TWICE, finding, location=location, tick=turn.tick)

    def find_timestamp_defect(self) -> LossCause | None:
        """Diagnose a peer that stores a new heartbeat without the current time, or return None."""
        entry = self.entry
        renewal = self.renewal
        if entry is None or renewal is None:
            return None
        rising = self._rises_without_renewal
        if len(rising) > 1 and len(self.gap) > MIN_UPDATE_TICKS:
            turn = rising[-1]  # The heartbeat kept increasing, but the timestamp did not.
        elif abs(renewal.tick - entry.timestamp) > max(TFAIL, len(self.gap) - TFAIL):
            turn = renewal  # The stored timestamp was far from the current time.
        else:
            return None
        return self._blame_timestamp(turn)

    @property
    def _rises_without_renewal(self) -> list[Turn]:
        """The calls that stored a higher heartbeat after the entry got its last timestamp."""
        entry = self.entry
        renewal = self.renewal
        if entry is None or renewal is None:
            return []
        later = [turn for turn in self.changes if turn.tick > renewal.tick]
        return [turn for turn in later if (new := turn.after.entry(self.member)) and new > entry]

    def _blame_timestamp(self, turn: Turn) -> LossCause:
        member = self.member
        old = turn.before.entry(member)
        finding = f"{turn.doing}, and stores {turn.after.entry(member)} for peer {member}"
        finding += f", replacing {old}." if old else "."
        location, _ = locate_heartbeat_store(self.live, bool(turn.handled))
        return self.cause(defects.OLD_TIMESTAMP, finding, location=location, tick=turn.tick)

    def find_stale_own_entry(self) -> LossCause | None:
        """Diagnose a peer that removed itself because it did not refresh its own list entry.

        Returns None if the entry was refreshed recently.
        """
        if len(self.changes) > 1 and len(self.gap) <= _SHORT_TIMEOUT_TICKS:
            return None
        finding = (
            f"The peer's entry for itself was last renewed at tick {self.gap.start}, with "
            f"{self.entry}."
        )
        return self.cause(defects.OWN_ENTRY, finding, location=self.location, tick=self.tick)

    def find_defect_from_log(self) -> LossCause | None:
        """Diagnose the removal of the live member from the logged joins and removals, if possible.

        This is for code whose timestamps are not visible: Python nodes, and C++ that does not use
        `memberList`. If most members are removed equally long after they join, then nothing resets
        their timeout.
        """
        run = self.live
        member = self.member
        gap = self.gap
        group = self.live.log.group
        if member == self.peer or member not in group.joins.get(self.peer, ()):
            return None
        if len(gap) <= MIN_UPDATE_TICKS:
            return self.blame_timeout()
        first = group.false_removals[:_REMOVAL_SAMPLE_SIZE]
        ages = [
            removal.tick - join.tick
            for removal in first
            if (join := group.joins.get(removal.peer, {}).get(removal.member))
        ]
        if not _are_nearly_equal(ages):
            return None
        if cause := self.find_increment_defect() or self.find_send_defect():
            return cause
        if not (sent := sent_to_others(run, gap, member)):
            return None
        finding = (
            f"Peer {self.peer} removes peer {member} {len(gap):,} ticks after adding it, although "
            f"peer {member} sends {pluralize(len(sent), 'message')} during those ticks."
        )
        if len(ages) > 1:
            finding += f" Other removals come about {median_low(ages):,} ticks after the join."
        if run.names.is_cpp and not run.lines_with(RAISES_HEARTBEAT):
            finding += " Ringscope found no code that increases a heartbeat."
        reasons = [
            "when a newer heartbeat arrives, it is not stored, or the entry does not get a new "
            "timestamp",
            "the heartbeat does not increase, or is not in the message",
            "the timeout is too short",
        ]
        location = run.handler("receive", sent[-1]).location
        return self.cause(defects.AS_IF_SILENT, finding, reasons, location=location, tick=self.tick)

    # --- Evidence from messages -------------------------------------------------------------------

    @property
    def _received_updates(self) -> list[Sent]:
        """The messages that could have kept `self.peer` from timing out `self.member`.

        They arrived after the member's timestamp was last renewed, from senders that knew a newer
        heartbeat of the member.
        """
        handled = (turn.handled for turn in self.live.turns[self.peer] if turn.tick in self.gap)
        return [
            message
            for message in handled
            if message and message.tick >= self.gap.start and self._newer_heartbeats(message)
        ]

    def _is_left_unstored(self, message: Sent) -> bool:
        """Return whether the receiver of `message` still lacks the sender's heartbeat afterwards.

        A peer's message to itself, or about its receiver, brings nothing new.
        """
        turn = message.turn
        if turn is None or turn.peer in (message.source, self.member):
            return False
        before = turn.before.entry(self.member)
        after = turn.after.entry(self.member)
        if after is None:
            return True
        if before and after.heartbeat > before.heartbeat:
            return False
        # The list is empty if the student keeps the heartbeat in a variable that we cannot see.
        sent = self._newer_heartbeats(message)
        return not sent or after.heartbeat < max(sent)

    def _newer_heartbeats(self, message: Sent) -> list[int]:
        """Return the sender's heartbeats of `self.member` that are newer than `self.peer`'s copy.

        The values come from the sender's variables, not from `message`. A lead of just 1 is
        ignored, as the sender may have incremented the heartbeat after sending.
        """
        entry = message.view.entry(self.member)
        known = [entry.heartbeat] if entry else []
        if message.source == self.member:
            known = own_heartbeats(message.view, self.member)
        stored = self.entry.heartbeat if self.entry else 0
        return [value for value in known if value > stored + 1]

    def _may_contain(self, message: Sent) -> bool:
        """Return whether `message` seems to have a heartbeat of `self.member` that the peer lacks.

        This searches the message's bytes for the value, so a match may be a coincidence.
        """
        # The member may have incremented its heartbeat after sending it.
        offsets = (0, 1) if message.source == self.member else (0,)
        return any(
            has_number(message, heartbeat - offset)
            for heartbeat in self._newer_heartbeats(message)
            for offset in offsets
        )

    def _likely_contains(self, message: Sent) -> bool:
        """Return whether `message` probably carries a newer heartbeat of the removed member.

        The number must occur in its bytes. In addition, the message must come from that member, or
        look like a list that has the member's id.
        """
        is_list = len(message.payload) > _MAX_SINGLE_ENTRY_BYTES and has_number(
            message, self.member
        )
        return (message.source == self.member or is_list) and self._may_contain(message)

    @cached_property
    def _heartbeat_ever_arrives(self) -> bool:
        """Whether heartbeats of `self.member` reach at least one other peer during the run.

        Some peer must store a heartbeat that exceeds the one in `self.entry` by more than `TFAIL`.
        """
        run = self.live
        member = self.member
        threshold = (self.entry.heartbeat if self.entry else 0) + TFAIL
        for peer in run.log.group.members:
            if peer == member:
                continue
            for turn in run.changes(peer, member):
                new = turn.after.entry(member)
                if new and new.heartbeat > threshold:
                    return True
        return False


def _refreshes_in(turn: Turn) -> list[tuple[Entry, Entry]]:
    """Return the (old, new) entries of the other peers whose timestamps `turn` renewed."""
    refreshes = []
    for member in set(turn.before.ids) - {turn.peer}:
        old = turn.before.entry(member)
        new = turn.after.entry(member)
        if old and new and old != new and is_refresh(turn, member):
            refreshes.append((old, new))
    return refreshes


def _are_nearly_equal(ages: Sequence[int]) -> bool:
    """Return whether nearly all `ages` are within one tick of their median (False if empty)."""
    median = median_low(ages or [0])
    return nearly_all([age for age in ages if abs(age - median) <= 1], ages)

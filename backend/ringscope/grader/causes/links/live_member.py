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

from ringscope.grader.causes import defects
from ringscope.grader.causes.links.entries import TFAIL, counts, renews, storing, too_high
from ringscope.grader.causes.links.given_up import (
    AT_ONCE,
    GivenUp,
    Moment,
    first_given_up,
    last_word,
)
from ringscope.grader.causes.links.joining import SILENCE
from ringscope.grader.causes.links.lines import misaddressed, wrong_line
from ringscope.grader.causes.links.messages import (
    described,
    has_counter,
    has_number,
    is_readable,
    refusal,
    to_others,
)
from ringscope.grader.causes.links.probes import unanswered, unnoted
from ringscope.grader.causes.links.sending import silence
from ringscope.grader.causes.live_run import Entry, LiveRun, Sent
from ringscope.grader.causes.lost_check import LossCause, nearly_all
from ringscope.phrasing import peer_set, pluralize

#: If an entry is removed within this many ticks (half the template's TREMOVE), a timeout that is
#: too short is a more likely cause than slow gossip.
_SHORT = 10
#: A larger message may contain entries for other members than its sender.
_ONE_ENTRY = 40
#: How many false removals are compared to decide whether they have a common cause.
_COMPARED = 20


def false_removal(live: LiveRun, until: int) -> LossCause | None:
    """Return the cause of the first removal of a live member, up to and including tick `until`.

    Returns None if there is no such removal, if the network or an injected fault may be to blame,
    or if the cause cannot be determined.
    """
    moment = first_given_up(live, until)
    if moment and moment.removal and (wrong := wrong_line(live, [moment.removal])):
        return wrong
    return moment and (misaddressed(live, moment.tick) or _follow(live, moment))


def before_silence(live: LiveRun) -> LossCause | None:
    """Return the reason why all peers stopped sending before the test's first crash.

    Some solutions gossip only to members that they do not suspect. If heartbeats are not stored,
    every peer ends up suspecting all others, and the group goes silent without logging a removal.
    Returns None if the group is not silent, or if the cause cannot be determined.
    """
    end = live.log.conditions.crash_tick
    if to_others(live, range(end - SILENCE // 2, end)) or not live.is_calm:
        return None
    moments = filter(None, (last_word(live, peer, end) for peer in live.log.group.members))
    for way in (_Heartbeat(live, one) for one in sorted(moments, key=lambda one: one.tick)):
        # Use the first peer that went silent while the member was still sending.
        if len(way.gap) >= TFAIL and to_others(live, way.gap[AT_ONCE:], way.member):
            return way.timestamp() or way.raised() or way.sent() or way.stored()
    return None


def _follow(live: LiveRun, moment: Moment) -> LossCause | None:
    way = _Heartbeat(live, moment)
    if wrong := way.listed_twice() or unanswered(way):
        return wrong
    if not way.expires:
        return unnoted(way) or way.without_entries()
    if wrong := way.timestamp():
        return wrong
    # No new heartbeat could have arrived in so short a time.
    if len(way.gap) <= AT_ONCE:
        return way.timed_out()
    if way.member == way.peer:
        return way.own_entry() or way.timed_out()
    broken = way.raised() or way.sent() or way.stored() or way.spread()
    return broken or way.timed_out()


class _Heartbeat(GivenUp):
    """The history of one member's entry in one peer's list, up to its removal.

    `gap` is the range of ticks from the last refresh of the entry to the removal. To *refresh* an
    entry is to give it a new timestamp. Each `find_` method returns a defect, or None.
    """

    # --- How the student's protocol behaves -------------------------------------------------------

    @cached_property
    def _renewals(self) -> list[tuple[Entry, Entry]]:
        """All refreshes by any peer of any other peer's entry, as (old, new) pairs.

        If there are some, then heartbeats do get through in general. The window is the second half
        of the gap, or a wider one if the gap is too short to tell.
        """
        ticks = self.gap[len(self.gap) // 2 :]
        if len(self.gap) <= _SHORT:
            ticks = range(min(self.gap.start + AT_ONCE + 1, TFAIL), self.tick + TFAIL)
        return [
            (old, new)
            for peer, turns in self.live.turns.items()
            for turn in turns
            if turn.tick in ticks and turn.before is not turn.after
            for member in {*turn.before.ids} - {peer}
            if (old := turn.before.entry(member)) and (new := turn.after.entry(member))
            if old != new and renews(turn, member)
        ]

    @cached_property
    def expires(self) -> bool:
        """Whether the timestamps in `memberList` seem to decide when a member is removed.

        This is assumed if entries get updated, or if they are all removed at about the same age.
        """
        if self.entry is None:
            return False
        live, first = self.live, self.live.log.group.false_removals[:_COMPARED]
        turns = ((one, turn) for one in first if (turn := live.turn_of(one)))
        entries = ((one, turn.before.entry(one.member)) for one, turn in turns)
        ages = [one.tick - entry.timestamp for one, entry in entries if entry]
        return len(self.changes) > 1 or bool(self._renewals) or _are_alike(ages)

    # --- The five steps, in order -----------------------------------------------------------------

    def raised(self) -> LossCause | None:
        """Check that the member increments its heartbeat, also in its own list entry.

        The gap must be longer than `AT_ONCE` ticks.
        """
        live, member, gap = self.live, self.member, self.gap
        if self._renewals or self._is_carried:
            return None
        first, last = (live.view(tick, member) for tick in (gap[AT_ONCE], gap[-1]))
        own, place = last.entry(member), live.function("tick").place
        if last.heartbeat > first.heartbeat:
            # The counter does increase. But if the member gossips its list, and its own entry in
            # that list is out of date, the other peers never see the new value.
            sent = to_others(live, gap[len(gap) // 2 :], member)
            is_direct = any(len(one.payload) <= _ONE_ENTRY and self._carries(one) for one in sent)
            if not own or own.heartbeat >= first.heartbeat or is_direct or not sent:
                return None
            seen = (
                f"By tick {gap[-1]} peer {member} has raised its heartbeat to {last.heartbeat}, "
                f"but its own entry in its memberList still has {own}. No peer renews an entry."
            )
            return self.cause(defects.OWN_ENTRY, seen, place=place, tick=gap[-1])
        if counts(last, member) > counts(first, member) or len(gap) <= AT_ONCE + 1:
            return None
        # The student may keep the counter in a variable that the grader cannot see, so also look
        # for an increasing number in the bytes of the messages.
        sent, known = to_others(live, gap[AT_ONCE:], member), counts(last, member)
        is_read = len({one.tick for one in sent}) > AT_ONCE and all(map(is_readable, sent))
        if (is_read and has_counter(sent) and not own) or not (known or is_read):
            return None
        seen = f"no number but the time rises in the messages of peer {member}"
        if known:
            seen = f"the heartbeat of peer {member} itself stays at {max(known)}"
        seen, reasons = f"From tick {gap[AT_ONCE]} on {seen}, and no peer renews an entry.", []
        if own and last.heartbeat == -1:
            # The student has removed `Member.heartbeat`, so the only counter is in the member's own
            # entry. The code that merges lists may be discarding the increment.
            seen += storing(live)[1]
            reasons = ["nothing increases it", "the higher one is discarded where it is stored"]
        return self.cause(defects.NOT_RAISED, seen, reasons, place=place, tick=gap[-1])

    def sent(self) -> LossCause | None:
        """Check that the member sends messages, and that they contain its new heartbeat."""
        live, member, gap = self.live, self.member, self.gap
        if silent := silence(live, gap[1:], member):
            # A short pause between heartbeats is fine, unless the member never sends again.
            is_due = len(gap) > _SHORT or not to_others(live, range(self.tick, live.end), member)
            return self.preceded(silent) if is_due else None
        if refused := refusal(live, gap, member):
            return self.preceded(refused)
        if self._renewals or self._is_carried:
            return None
        sent = [one for one in to_others(live, gap[len(gap) // 2 :], member) if self._newer(one)]
        if not sent or not all(is_readable(one) and not self._carries(one) for one in sent):
            return None
        message = sent[-1]
        seen = (
            f"By tick {message.tick} peer {member} has raised its heartbeat to "
            f"{max(self._newer(message))}, but that number is not in the {described(message)} "
            "that it sends."
        )
        return self.cause(defects.NOT_CARRIED, seen, place=live.writer(message), tick=message.tick)

    def stored(self) -> LossCause | None:
        """Check that a peer which receives a newer heartbeat of the member stores it."""
        live, member, gap = self.live, self.member, self.gap
        # If the peer has stored a heartbeat that is too high, all correct ones look old to it.
        own = counts(live.view(gap[-1], member), member)
        is_blocked = self.entry is not None and self.entry.heartbeat >= max(own, default=0) > 0
        if is_blocked and (wrong := too_high(live, member, self.tick)):
            return unnoted(self) or self.preceded(wrong)
        news = self._news
        if any(new.heartbeat > old.heartbeat for old, new in self._renewals):
            # Storing works elsewhere, so we need stronger evidence: several messages with the
            # heartbeat, starting before TFAIL. Many correct solutions ignore later ones.
            news = [one for one in news if self._surely_tells(one)]
            if len(news) <= AT_ONCE or news[0].tick >= gap.start + TFAIL:
                return None
        elif not (news or self._renewals):
            # This peer got no update, but no peer refreshes any entry. Use another receiver of the
            # member's messages as the example.
            others = to_others(live, gap[1:], member)
            turns = (one.turn for one in others if one.turn and one.turn.before.entry(member))
            idle = (one for one in turns if one.before.entry(member) == one.after.entry(member))
            news = [one.handled for one in idle if one.handled]
        if not news:
            return None
        message = next((one for one in news if self._carries(one)), news[0])
        turn, (place, compared) = message.turn, storing(live)
        assert turn is not None
        whose = "its heartbeat" if message.source == member else f"its heartbeat of peer {member}"
        had = "".join(f", sent when {whose} was {one}" for one in sorted(self._newer(message))[-1:])
        seen = f"{turn.doing}{had}. The entry of peer {member} stays at {turn.after.entry(member)}."
        seen += "" if self._renewals else " No peer renews an entry."
        reasons = [
            "the heartbeat is taken for an old one, or is stored in a copy or in another entry",
            "it is not read from the message, or not from where it was written",
        ]
        if not self._carries(message):
            reasons.append("it is not in the message")
        return self.cause(defects.NOT_STORED, seen + compared, reasons, place=place, tick=turn.tick)

    def spread(self) -> LossCause | None:
        """Blame gossip that is too slow, or that always goes to the same few peers.

        This check works by elimination, so call it only after steps 1 to 3 have passed.
        """
        live, member, gap = self.live, self.member, self.gap
        ever = to_others(live, range(min(_SHORT, gap.start + 1), self.tick), member)
        targets, sent = {one.target for one in ever}, to_others(live, gap, member)
        is_fixed = len(ever) > _SHORT and len(targets) <= TFAIL and self.peer not in targets
        if not sent or (len(gap) <= _SHORT and not is_fixed):
            return None
        seen = (
            f"Its entry has had {self.entry} since tick {gap.start}. In that time peer {member} "
            f"sends {pluralize(len(sent), 'message')}, to "
            f"{peer_set((one.target for one in sent), 9)}."
        )
        if late := next(filter(self._surely_tells, self._news), None):
            seen += f" A newer heartbeat arrives only at tick {late.tick + 1}, and is not stored."
        reasons = [
            "heartbeats go too seldom, or to too few peers, or always to the same ones",
            "those who get them do not pass them on, or do not store them",
            f"a timeout of {pluralize(len(gap), 'tick')} is too short for this gossip",
        ]
        place = live.sender(sent[-1])
        return self.cause(defects.FEW_TARGETS, seen, reasons, place=place, tick=gap[-1])

    def timed_out(self) -> LossCause:
        """Report that the entry was removed too early. This is the fallback, and never None."""
        what = f"stored {self.entry} for it" if self.entry else "added it"
        when = (
            f"only {pluralize(len(self.gap), 'tick')} before" if self.gap else "in this very tick"
        )
        seen = f"It has {what} {when}."
        reasons = [
            "the age of an entry is computed or compared wrongly",
            "the timeout is too short",
        ]
        if len(self.gap) > AT_ONCE:
            reasons = [*reasons[::-1], "heartbeats are sent too seldom for it"]
        defect = defects.TOO_SOON
        if self.turn and (message := self.turn.handled):
            seen += f" It removes it while it handles {message.name} from peer {message.source}."
            reasons.insert(0, "that message is taken for a reason to remove it")
            defect = defects.REMOVED_ON_MESSAGE
        return self.cause(defect, seen, reasons, place=self.place, tick=self.tick)

    # --- Defects in the entry itself --------------------------------------------------------------

    def listed_twice(self) -> LossCause | None:
        """Check that the member is listed only once, because a second entry would time out."""
        if self.turn is None or self.turn.before.ids.count(self.member) < 2:
            return None
        turns = self.live.turns[self.peer]
        turn = next(one for one in turns if one.after.ids.count(self.member) > 1)
        seen = f"{turn.doing}, and adds a second entry of peer {self.member}."
        place = next(map(self.live.logger, turn.logged), "") or self.live.function("receive").place
        return self.cause(defects.LISTED_TWICE, seen, place=place, tick=turn.tick)

    def timestamp(self) -> LossCause | None:
        """Check that the peer stores the current time together with each new heartbeat."""
        entry, renewal, member = self.entry, self.renewal, self.member
        if entry is None or renewal is None:
            return None
        later = [one for one in self.changes if one.tick > renewal.tick]
        rising = [one for one in later if (new := one.after.entry(member)) and new > entry]
        if len(rising) > 1 and len(self.gap) > AT_ONCE:
            turn = rising[-1]  # The heartbeat kept increasing, but the timestamp did not.
        elif abs(renewal.tick - entry.timestamp) > max(TFAIL, len(self.gap) - TFAIL):
            turn = renewal  # The stored timestamp was far from the current time.
        else:
            return None
        old = turn.before.entry(member)
        seen = f"{turn.doing}, and stores {turn.after.entry(member)} for peer {member}"
        seen += f", in place of {old}." if old else "."
        place = storing(self.live, bool(turn.handled))[0]
        return self.cause(defects.OLD_TIMESTAMP, seen, place=place, tick=turn.tick)

    def own_entry(self) -> LossCause | None:
        """For a peer that removed itself, check that it had been refreshing its own entry."""
        if len(self.changes) > 1 and len(self.gap) <= _SHORT:
            return None
        seen = f"Its own entry has had {self.entry} since tick {self.gap.start}."
        return self.cause(defects.OWN_ENTRY, seen, place=self.place, tick=self.tick)

    def without_entries(self) -> LossCause | None:
        """Diagnose from the logged joins and removals when there are no usable timestamps.

        This applies to Python nodes, and to C++ that keeps its members outside `memberList`. If
        members are always removed at the same age after joining, nothing resets their timeout.
        """
        live, member, gap, group = self.live, self.member, self.gap, self.live.log.group
        if member == self.peer or member not in group.joins.get(self.peer, ()):
            return None
        if len(gap) <= AT_ONCE:
            return self.timed_out()
        first = group.false_removals[:_COMPARED]
        joins = ((one, group.joins.get(one.peer, {}).get(one.member)) for one in first)
        if not _are_alike([one.tick - join.tick for one, join in joins if join]):
            return None
        if cause := self.raised() or self.sent():
            return cause
        if not (sent := to_others(live, gap, member)):
            return None
        seen = (
            f"That is {len(gap)} ticks after it has added it, as with the other removals, although "
            f"peer {member} sends {pluralize(len(sent), 'message')} in between."
        )
        reasons = [
            "a newer heartbeat is not stored with a new timestamp",
            "the heartbeat does not rise, or is not in the message",
            "the timeout is too short",
        ]
        place = live.handler("receive", sent[-1]).place
        return self.cause(defects.AS_IF_SILENT, seen, reasons, place=place, tick=self.tick)

    # --- Evidence from messages -------------------------------------------------------------------

    @property
    def _news(self) -> list[Sent]:
        """Messages that the peer handled in the gap, from senders that knew a newer heartbeat."""
        got = (one.handled for one in self.live.turns[self.peer] if one.tick in self.gap)
        return [one for one in got if one and one.tick >= self.gap.start and self._newer(one)]

    def _newer(self, message: Sent) -> list[int]:
        """Return the member's heartbeats that the sender knew and the peer had not stored.

        The values come from the sender's variables after its turn, not from the message. A value
        must be at least 2 above the stored one, as the sender may have incremented after sending.
        """
        entry = message.view.entry(self.member)
        known = [entry.heartbeat] if entry else []
        if message.source == self.member:
            known = counts(message.view, self.member)
        return [one for one in known if one > (self.entry.heartbeat if self.entry else 0) + 1]

    def _carries(self, message: Sent) -> bool:
        """Return whether a newer heartbeat appears in the message's bytes, perhaps by chance."""
        # The member may have incremented its heartbeat after sending it.
        late = (0, 1) if message.source == self.member else (0,)
        return any(has_number(message, one - by) for one in self._newer(message) for by in late)

    def _surely_tells(self, message: Sent) -> bool:
        """Return whether `message` has a newer heartbeat, and is from the member or has its id."""
        is_list = len(message.payload) > _ONE_ENTRY and has_number(message, self.member)
        return (message.source == self.member or is_list) and self._carries(message)

    @cached_property
    def _is_carried(self) -> bool:
        """Whether any other peer ever stores a clearly newer heartbeat of the member.

        This can happen when the member is added again. It proves that steps 1 and 2 work.
        """
        live, member = self.live, self.member
        least = (self.entry.heartbeat if self.entry else 0) + TFAIL
        others = (peer for peer in live.log.group.members if peer != member)
        turns = (turn for peer in others for turn in live.changes(peer, member))
        return any((new := one.after.entry(member)) and new.heartbeat > least for one in turns)


def _are_alike(ages: Sequence[int]) -> bool:
    """Return whether nearly all `ages` are within one tick of their median (False if empty)."""
    usual = median_low(ages or [0])
    return nearly_all([age for age in ages if abs(age - usual) <= 1], ages)

"""Follows the heartbeat of a live member to the peer that removes it."""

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

#: A timeout up to this, half the template's TREMOVE, is a likelier mistake than slow gossip.
_SHORT = 10
#: A message with more bytes than this can tell of others than its sender.
_ONE_ENTRY = 40
#: So many removals are compared to see whether they have one cause.
_COMPARED = 20


def false_removal(live: LiveRun, until: int) -> LossCause | None:
    """Return the first link that breaks before a peer removes a live member up to a tick."""
    moment = first_given_up(live, until)
    if moment and moment.removal and (wrong := wrong_line(live, [moment.removal])):
        return wrong
    return moment and (misaddressed(live, moment.tick) or _follow(live, moment))


def before_silence(live: LiveRun) -> LossCause | None:
    """Return a link that breaks before all fall silent, as peers do that trust nobody any more."""
    end = live.log.conditions.crash_tick
    if to_others(live, range(end - SILENCE // 2, end)) or not live.is_calm:
        return None
    moments = filter(None, (last_word(live, peer, end) for peer in live.log.group.members))
    for way in (_Heartbeat(live, one) for one in sorted(moments, key=lambda one: one.tick)):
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
    if len(way.gap) <= AT_ONCE:
        return way.timed_out()
    if way.member == way.peer:
        return way.own_entry() or way.timed_out()
    broken = way.raised() or way.sent() or way.stored() or way.spread()
    return broken or way.timed_out()


class _Heartbeat(GivenUp):
    """Each link returns its cause if it is broken."""

    # --- what kind of protocol it is --------------------------------------------------------------

    @cached_property
    def _renewals(self) -> list[tuple[Entry, Entry]]:
        """Any entry of another peer before and after each renewal, while this one grows old."""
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
        """Whether timestamps decide: they are renewed, or entries go at about the same age."""
        if self.entry is None:
            return False
        live, first = self.live, self.live.log.group.false_removals[:_COMPARED]
        turns = ((one, turn) for one in first if (turn := live.turn_of(one)))
        entries = ((one, turn.before.entry(one.member)) for one, turn in turns)
        ages = [one.tick - entry.timestamp for one, entry in entries if entry]
        return len(self.changes) > 1 or bool(self._renewals) or _are_alike(ages)

    # --- links, in their order --------------------------------------------------------------------

    def raised(self) -> LossCause | None:
        live, member, gap = self.live, self.member, self.gap
        if self._renewals or self._is_carried:
            return None
        first, last = (live.view(tick, member) for tick in (gap[AT_ONCE], gap[-1]))
        own, place = last.entry(member), live.function("tick").place
        if last.heartbeat > first.heartbeat:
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
        # A student may count in a variable that cannot be seen.
        sent, known = to_others(live, gap[AT_ONCE:], member), counts(last, member)
        is_read = len({one.tick for one in sent}) > AT_ONCE and all(map(is_readable, sent))
        if (is_read and has_counter(sent) and not own) or not (known or is_read):
            return None
        seen = f"no number but the time rises in the messages of peer {member}"
        if known:
            seen = f"the heartbeat of peer {member} itself stays at {max(known)}"
        seen, reasons = f"From tick {gap[AT_ONCE]} on {seen}, and no peer renews an entry.", []
        if own and last.heartbeat == -1:  # the entry is all that it has, so a merge may drop it
            seen += storing(live)[1]
            reasons = ["nothing increases it", "the higher one is discarded where it is stored"]
        return self.cause(defects.NOT_RAISED, seen, reasons, place=place, tick=gap[-1])

    def sent(self) -> LossCause | None:
        live, member, gap = self.live, self.member, self.gap
        if silent := silence(live, gap[1:], member):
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
        live, member, gap = self.live, self.member, self.gap
        own = counts(live.view(gap[-1], member), member)
        is_blocked = self.entry is not None and self.entry.heartbeat >= max(own, default=0) > 0
        if is_blocked and (wrong := too_high(live, member, self.tick)):
            return unnoted(self) or self.preceded(wrong)
        news = self._news
        if any(new.heartbeat > old.heartbeat for old, new in self._renewals):
            news = [one for one in news if self._surely_tells(one)]
            if len(news) <= AT_ONCE or news[0].tick >= gap.start + TFAIL:
                return None
        elif not (news or self._renewals):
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

    # --- entries that are wrong in themselves -----------------------------------------------------

    def listed_twice(self) -> LossCause | None:
        if self.turn is None or self.turn.before.ids.count(self.member) < 2:
            return None
        turns = self.live.turns[self.peer]
        turn = next(one for one in turns if one.after.ids.count(self.member) > 1)
        seen = f"{turn.doing}, and adds a second entry of peer {self.member}."
        place = next(map(self.live.logger, turn.logged), "") or self.live.function("receive").place
        return self.cause(defects.LISTED_TWICE, seen, place=place, tick=turn.tick)

    def timestamp(self) -> LossCause | None:
        """A heartbeat is stored with no new timestamp, or with one that is not the time."""
        entry, renewal, member = self.entry, self.renewal, self.member
        if entry is None or renewal is None:
            return None
        later = [one for one in self.changes if one.tick > renewal.tick]
        rising = [one for one in later if (new := one.after.entry(member)) and new > entry]
        if len(rising) > 1 and len(self.gap) > AT_ONCE:
            turn = rising[-1]
        elif abs(renewal.tick - entry.timestamp) > max(TFAIL, len(self.gap) - TFAIL):
            turn = renewal
        else:
            return None
        old = turn.before.entry(member)
        seen = f"{turn.doing}, and stores {turn.after.entry(member)} for peer {member}"
        seen += f", in place of {old}." if old else "."
        place = storing(self.live, bool(turn.handled))[0]
        return self.cause(defects.OLD_TIMESTAMP, seen, place=place, tick=turn.tick)

    def own_entry(self) -> LossCause | None:
        if len(self.changes) > 1 and len(self.gap) <= _SHORT:
            return None
        seen = f"Its own entry has had {self.entry} since tick {self.gap.start}."
        return self.cause(defects.OWN_ENTRY, seen, place=self.place, tick=self.tick)

    def without_entries(self) -> LossCause | None:
        """Where the entries cannot be seen, the ticks of joins and removals stand in for them."""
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

    # --- messages ---------------------------------------------------------------------------------

    @property
    def _news(self) -> list[Sent]:
        """The messages that the peer handles meanwhile, from those that know a newer heartbeat."""
        got = (one.handled for one in self.live.turns[self.peer] if one.tick in self.gap)
        return [one for one in got if one and one.tick >= self.gap.start and self._newer(one)]

    def _newer(self, message: Sent) -> list[int]:
        """Return the heartbeats of the member that a sender had, if they were news to the peer."""
        entry = message.view.entry(self.member)
        known = [entry.heartbeat] if entry else []
        if message.source == self.member:
            known = counts(message.view, self.member)
        return [one for one in known if one > (self.entry.heartbeat if self.entry else 0) + 1]

    def _carries(self, message: Sent) -> bool:
        # A peer may raise its heartbeat after it has sent it.
        late = (0, 1) if message.source == self.member else (0,)
        return any(has_number(message, one - by) for one in self._newer(message) for by in late)

    def _surely_tells(self, message: Sent) -> bool:
        is_list = len(message.payload) > _ONE_ENTRY and has_number(message, self.member)
        return (message.source == self.member or is_list) and self._carries(message)

    @cached_property
    def _is_carried(self) -> bool:
        """Whether a later heartbeat ever gets into an entry, as when its member is added again."""
        live, member = self.live, self.member
        least = (self.entry.heartbeat if self.entry else 0) + TFAIL
        others = (peer for peer in live.log.group.members if peer != member)
        turns = (turn for peer in others for turn in live.changes(peer, member))
        return any((new := one.after.entry(member)) and new.heartbeat > least for one in turns)


def _are_alike(ages: Sequence[int]) -> bool:
    usual = median_low(ages or [0])
    return nearly_all([age for age in ages if abs(age - usual) <= 1], ages)

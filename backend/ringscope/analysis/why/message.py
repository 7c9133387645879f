"""Explain what one message carried, and what it changed at its receiver."""

from collections.abc import Iterable, Iterator, Sequence
from functools import partial

import msgspec
import numpy as np
from msgspec.structs import replace

from ringscope.analysis.why.causes import CauseTracker, change_fact, fault_fact
from ringscope.analysis.why.explanation import Explanation, Part, new_explanation, new_step
from ringscope.analysis.why.facts import AnyFact
from ringscope.analysis.why.facts.clients import CopiesChanged
from ringscope.analysis.why.facts.code import Trigger
from ringscope.analysis.why.facts.messages import (
    ListUpdate,
    ListUpdated,
    MessageCarried,
    MessageHindered,
    MessageMoved,
    Reaction,
    ReplyDecided,
    Stage,
    TargetDown,
    TargetReacted,
)
from ringscope.analysis.why.facts.store import ReplicasReplied, ReplicasSilent, RepliesUseless
from ringscope.analysis.why.nodes import has_handlers
from ringscope.analysis.why.nodes.handler_calls import HandlerTracker, SentMessage
from ringscope.analysis.why.nodes.handler_steps import call_fact, trigger_of
from ringscope.analysis.why.store.missed_write import COPY_MESSAGE_TYPES
from ringscope.analysis.why.store.missing_replies import rejection
from ringscope.analysis.why.store.rounds import no_reply_reason
from ringscope.checking.history.incidents import ABSENCES, STARTS
from ringscope.checking.history.message_tracker import (
    MessageTracker,
    TracedMessage,
    all_message_numbers,
    parse_id,
)
from ringscope.events import (
    AnyEvent,
    CopyDropped,
    CopyStored,
    MembershipEvent,
    MembersJoined,
    MembersRemoved,
    MembersTrusted,
    MessagesSent,
    OperationEnded,
)
from ringscope.peers.membership.lists import UNLISTED, Row
from ringscope.peers.membership.registry import PROTOCOLS
from ringscope.peers.store.messages import (
    Copy,
    HandOverReply,
    HandOverRequest,
    LeaveReply,
    LeaveTransfer,
    QueryRequest,
    Relay,
    Reply,
    StoreMessage,
    TermNotice,
    WriteRequest,
)
from ringscope.simulation.faults.messages import single_message_faults
from ringscope.simulation.rerun import ComputedTick, QueryError, Rerun

_CHANGES: dict[type[MembershipEvent], ListUpdate] = {
    MembersJoined: "added",
    MembersTrusted: "trusted",
    MembersRemoved: "removed",
}


class WhyMessage(msgspec.Struct, frozen=True, tag=True):
    """Query: what did the message with this id carry, and what did it change?"""

    message: str

    def answer(self, rerun: Rerun) -> Explanation:
        """Explain the message's content and effect. Raises `QueryError` if the id is unknown."""
        return _Delivery(rerun, self.message).explain()


class _Delivery:
    """Follows one message from its sending to its arrival, and explains its effect.

    Attributes:
        _sent: The heartbeats in the message, by member.
        _before: The heartbeats that the receiver knew just before the message arrived.
        _at_arrival: The events of the tick in which the message arrived.
        _content: The content, if this is a message of the store layer.
        _reactions: Facts on how the built-in store reacted to the message.
    """

    def __init__(self, rerun: Rerun, wanted: str) -> None:
        try:
            self._tick, self._layer = parse_id(wanted)
        except ValueError as error:
            raise QueryError(str(error)) from None
        scenario = rerun.scenario
        self._incidents = CauseTracker()
        self._rerun = rerun
        self._until = rerun.until
        self._kinds = {kind.name: kind for kind in PROTOCOLS[scenario.membership].kinds}
        self._operations = rerun.cache.operations
        self._sent: Row = np.empty(0, np.int64)
        self._before: Row = np.empty(0, np.int64)
        self._at_arrival: list[AnyEvent] = []
        self._content: StoreMessage | None = None
        #: Whether the target was in the operation's write round before the message arrived.
        self._was_writing = False
        self._reactions: list[AnyFact] = []
        self._faults: Sequence[str] = ()
        self._has_handlers = has_handlers(scenario)
        self._message = self._follow(rerun, wanted)
        is_own = self._layer == "store" or scenario.capabilities.gossip
        self._node_message = self._watch(rerun) if self._has_handlers and is_own else None

    def _watch(self, rerun: Rerun) -> SentMessage:
        """Rerun the user's code to find the handler calls that sent and received the message."""
        message = self._message
        ticks = range(message.tick, (message.arrival or message.tick) + 1)
        handlers = HandlerTracker(ticks, detailed=[message.target])
        handlers.run(rerun, ticks.stop)
        calls = handlers.calls(message.tick, message.tick, with_routine=True)
        return next(sent for call in calls for sent in call.sent if sent.traced.id == message.id)

    def _follow(self, rerun: Rerun, wanted: str) -> TracedMessage:
        """Run until the message with the id `wanted` arrives or is lost, and return it.

        This also fills in the attributes that describe its content and its arrival.
        """
        tracker = MessageTracker(self._candidates)
        message = None
        for tick in rerun.ticks(traced=range(self._tick, rerun.until)):
            self._incidents.on_tick(tick)
            sent = tracker.on_tick(tick).sent
            if tick.number == self._tick:
                message = next((candidate for candidate in sent if candidate.id == wanted), None)
                if message is None:
                    break
                if not rerun.scenario.capabilities.gossip:
                    self._sent = self._heartbeats_in(message, tick)
                self._faults = _faults_of(message, sent)
                if message.layer == "store":
                    self._content = tick.cluster.network.store_sent[message.original][2]
            if message is None:
                continue
            if message.arrival == tick.number:
                self._at_arrival = tick.events
                self._reactions = [] if self._has_handlers else list(self._react(message, tick))
            if message.is_lost or self._at_arrival:
                break
            # Note the receiver's state, because the message may arrive in the next tick.
            self._before = tick.cluster.group.heartbeat[message.target - 1].copy()
            if not self._has_handlers:
                coordinator = tick.cluster.store_node(message.target).coordinator
                pending = coordinator.pending.get(message.transaction)
                self._was_writing = pending is not None and pending.proposal is not None
        if message is None:
            raise QueryError(f"there is no message {wanted} in the first {rerun.until} ticks")
        return message

    def _heartbeats_in(self, message: TracedMessage, tick: ComputedTick) -> Row:
        """Return the heartbeats, indexed by member, in a message that was sent in `tick`."""
        if message.layer == "store":
            return self._sent
        report: Row = tick.cluster.group.reports(tick.number)[message.source - 1].copy()
        if not self._kinds[message.kind].is_list:
            report[np.arange(len(report)) != message.source - 1] = UNLISTED
        return report

    def _candidates(self, event: MessagesSent) -> Iterable[int]:
        is_candidate = (event.tick, event.layer) == (self._tick, self._layer)
        return all_message_numbers(event) if is_candidate else ()

    def explain(self) -> Explanation:
        message = self._message
        effects = self._effects()
        hindered = []
        if len(effects) > 1 and isinstance(effects[0], MessageHindered):
            hindered.append(effects.pop(0))
        first, *further = effects
        sent = MessageMoved(message.tick, (message.source,), message.id, "sent")
        has_arrived = message.arrival is not None and bool(self._at_arrival)
        end = self._moved("arrived" if has_arrived else "missing")
        part: Part = "effect" if has_arrived else "missing"
        steps = [
            new_step(sent, "root", [message]),
            *(new_step(fact, "cause") for fact in hindered),
            *(new_step(fact, part) for fact in (end, *further)),
        ]
        question = f"What did message {message.id} carry, and what did it change?"
        return new_explanation(
            self._rerun,
            question, [self._carried(), first], steps, transaction=message.transaction,
            faults=self._faults,
        )  # fmt: skip

    @property
    def _end(self) -> tuple[int, tuple[int], str]:
        """The first fields of a fact about the delivery: (tick, (receiver,), message id).

        The tick is the arrival tick, or the sending tick if the message did not arrive.
        """
        message = self._message
        tick = message.tick
        if message.arrival is not None and self._at_arrival:
            tick = message.arrival
        return tick, (message.target,), message.id

    def _moved(self, stage: Stage) -> MessageMoved:
        return MessageMoved(*self._end, stage)

    def _carried(self) -> MessageCarried:
        message = self._message
        about = (message.source,), message.id, message.kind, message.target, message.transaction
        carried = partial(MessageCarried, message.tick, *about)
        if self._node_message:
            return carried(
                self._node_message.content.details(), trigger_of(self._node_message.sender).clause
            )
        if message.layer == "membership":
            return carried(self._kinds[message.kind].carries.format(int((self._sent >= 0).sum())))
        carried = partial(carried, keys=tuple(message.keys_concerned(self._operations)))
        match self._content:
            case QueryRequest(settles=settles):
                return carried(purpose="settle" if settles else "query")
            case WriteRequest(copy=new, does=does):
                return carried(
                    purpose="write" if does else "repair", has_copy=True, value=new.value
                )
            case Reply(copy=copy):
                value = copy.value if copy else None
                return carried(purpose="reply", has_copy=copy is not None, value=value)
        return carried()

    def _react(self, message: TracedMessage, tick: ComputedTick) -> Iterator[AnyFact]:
        """Yield facts on how the built-in store reacted to a message that arrived in `tick`."""
        peer = message.target
        content = self._content
        if message.transaction == 0:
            for how, other in self._react_to_hand_over(message, tick):
                yield TargetReacted(tick.number, (peer,), message.id, how, other)
            return
        sent = [
            reaction
            for source, _, reaction in tick.cluster.network.store_sent
            if source == peer and isinstance(reaction, QueryRequest | WriteRequest | Reply)
            if reaction.transaction == message.transaction
        ]
        replies = [reaction for reaction in sent if isinstance(reaction, Reply)]
        about = tick.number, (peer,), message.transaction
        if isinstance(content, QueryRequest | WriteRequest) and not replies:
            yield ReplicasSilent(*about, [no_reply_reason(tick, peer, content)])
        elif isinstance(content, QueryRequest):
            copy = replies[-1].copy
            yield ReplicasReplied(
                *about,
                content.key,
                is_query=True,
                has_copy=bool(copy),
                value=copy.value if copy else None,
            )
        elif isinstance(content, WriteRequest):
            if any(reply.copy == content.copy and not reply.is_contested for reply in replies):
                yield ReplicasReplied(*about, content.key, is_query=False)
            else:
                yield RepliesUseless(*about, rejection(content, replies[0]))
        elif not self._was_writing and any(isinstance(reaction, WriteRequest) for reaction in sent):
            yield TargetReacted(tick.number, (peer,), message.id, "began-writing")

    def _react_to_hand_over(
        self, message: TracedMessage, tick: ComputedTick
    ) -> Iterator[tuple[Reaction, int]]:
        """Yield what the receiver did with a message that moves keys between peers.

        Each item is a code for the reaction and a number, which is 0 if the code needs none. For
        example, `("passed-on", 3)` means that the receiver forwarded the message to peer 3.
        """
        peer = message.target
        node = tick.cluster.store_node(message.target)
        sent = tick.cluster.network.store_sent
        back = {content.kind for *ends, content in sent if ends == [peer, message.source]}
        match self._content:
            case HandOverRequest() if TermNotice.kind in back and HandOverReply.kind not in back:
                yield "later-term", 0
            case TermNotice():
                yield "in-term", node.hand_over.recovery.term
            case HandOverRequest():
                yield "handed-over" if HandOverReply.kind in back else "lists-differ", 0
            case HandOverReply(ranges=ranges) if not node.decommission:
                yield "still-waits" if ranges & node.hand_over.pending else "waits-no-more", 0
            case Relay(target=target) if target != peer:
                yield "passed-on", target
            case Relay(source=source):
                yield "unwrapped", source
            case LeaveTransfer():
                yield "refused-leaving" if node.decommission else "replied", 0
            case LeaveReply() if node.decommission:
                yield "goodbye-free" if node.may_say_goodbye else "goodbye-waits", 0

    def _effects(self) -> list[AnyFact]:
        """Return a fact for each change that the message caused, or for why it caused none."""
        message = self._message
        faults = list(map(fault_fact, self._incidents.faults_blocking([message], self._until)))
        hindered = MessageHindered(*self._end, message.outcome_text, faults)
        outcome_facts: list[AnyFact] = [hindered] if faults or message.is_lost else []
        if message.is_lost:
            return outcome_facts
        if message.arrival is None or not self._at_arrival:
            down = self._incidents.last(message.target, self._until, *ABSENCES)
            if down and message.waits_since is not None and down.began > message.waits_since:
                return [*outcome_facts, TargetDown(*self._end, change_fact(down), was_waiting=True)]
            return [*outcome_facts, self._moved("in-flight")]
        if down := self._incidents.absence(message.target, message.arrival):
            return [*outcome_facts, TargetDown(*self._end, change_fact(down))]
        if self._node_message:
            return [*outcome_facts, self._handling(self._node_message, message.arrival)]
        changes = self._list_changes() if message.layer == "membership" else self._store_changes()
        if facts := list(changes):
            return outcome_facts + facts
        return [*outcome_facts, TargetReacted(*self._end, "nothing")]

    def _handling(self, message: SentMessage, arrival: int) -> AnyFact:
        if call := message.receiver:
            fact = call_fact(call)
            return replace(fact, trigger=Trigger(call.name))
        target = message.traced.target
        down = self._incidents.last(target, arrival, *ABSENCES)
        if down and down.is_active(arrival, arrival):
            return TargetDown(*self._end, change_fact(down))
        has_started = self._incidents.last(target, arrival, *STARTS) is not None
        return self._moved("unhandled" if has_started else "too-early")

    def _list_changes(self) -> Iterator[AnyFact]:
        """Yield facts on how the message changed its receiver's member list."""
        message = self._message
        target = message.target
        tick, _, _ = self._end
        size = min(len(self._sent), len(self._before))
        newer = (np.flatnonzero(self._sent[:size] > self._before[:size]) + 1).tolist()
        if message.kind == "goodbye":
            newer = [message.source]
        elif newer:
            yield ListUpdated(tick, (target,), "newer", newer)
        members = set(newer)
        for kind, how in _CHANGES.items():
            changed = [
                int(member)
                for event in self._at_arrival
                if type(event) is kind
                for by, member in zip(event.observers, event.members, strict=True)
                if by == target and member != target and member in members
            ]
            if changed:
                yield ListUpdated(tick, (target,), how, changed)

    def _store_changes(self) -> Iterator[AnyFact]:
        """Yield facts on what the receiver did with a message of the built-in store."""
        message = self._message
        target = self._message.target
        content = self._content
        carried = set(content.copies) if isinstance(content, COPY_MESSAGE_TYPES) else set()
        if isinstance(content, WriteRequest):
            carried = {(content.key, content.copy)}
        for event in self._at_arrival:
            match event:
                case CopyStored(peer=message.target, key=key, value=value):
                    if (key, Copy(event.version, value)) in carried:
                        yield CopiesChanged.of(event)
                case CopyDropped(peer=message.target, key=key) if key in message.keys:
                    yield CopiesChanged.of(event)
                case OperationEnded(transaction=message.transaction, outcome=outcome):
                    if message.kind == "reply" and event.coordinator == target:
                        yield ReplyDecided(event.tick, (target,), message.transaction, outcome)
                case _:
                    pass
        yield from self._reactions


def _faults_of(message: TracedMessage, sent: Iterable[TracedMessage]) -> Sequence[str]:
    """Return scenario lines that a user can inject to lose, delay or duplicate just `message`.

    `sent` must hold all messages of the same tick and layer. The result is empty for a lost
    message, a duplicate, or a message that a peer sent to itself.
    """
    which = message.kind, message.source, message.target
    if message.is_lost or message.is_copy or message.source == message.target:
        return ()
    alike = [other for other in sent if (other.kind, other.source, other.target) == which]
    return [
        fault.text
        for fault in single_message_faults(message.tick, *which, alike.index(message) + 1)
    ]

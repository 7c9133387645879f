"""Facts about a user's code: its handler calls, its variables, and what it is waiting for."""

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from typing import Literal

import msgspec

from ringscope.analysis.why.facts.fact import NAMED, Fact
from ringscope.analysis.why.facts.long_values import LONG, Fields, LongValues
from ringscope.events import LoggedEnd, Outcome
from ringscope.support.phrasing import capitalize, join_words, peer_list, peer_set, pluralize, verb

type ChangeKind = Literal[
    "set", "changed", "deleted", "added", "removed", "appended", "cut", "replaced", "stored",
    "dropped",
]  # fmt: skip

_CHANGES: dict[ChangeKind, str] = {
    "set": "set {place} to {new}",
    "changed": "changed {place} from {old} to {new}",
    "deleted": "deleted {place} ({it} was {old})",
    "added": "added {new} to {place}",
    "removed": "removed {old} from {place}",
    "appended": "appended {new} to {place}",
    "cut": "removed {old} from {place}",
    "replaced": "replaced {old} with {new} in {place}",
    "stored": "stored '{new}' for key {entry}",
    "dropped": "deleted key {entry}",
}
#: The wording for changes across a restart, which may come from the crash and not from a handler.
_AFTER_RESTART: dict[ChangeKind, str] = _CHANGES | {
    "changed": "reset {place} from {old} to {new}",
    "deleted": "lost {place} ({it} was {old})",
    "removed": "lost {old} from {place}",
    "cut": "lost {old} from {place}",
}

type Oddity = Literal["restart", "forgets", "copy", "stale", "lowers"]

_ODDITIES: dict[Oddity, str] = {
    "restart": "the peer restarts",
    "forgets": "the peer restarts with less data than it had before",
    "copy": "the peer reacts to a message that it had already received once",
    "stale": "the peer reacts to a message whose {field} is lower than the peer's own {field}",
    "lowers": "the peer decreases {place}",
}


class StateChange(msgspec.Struct, frozen=True):
    """A change to one of a node's variables.

    Attributes:
        name: The name of the variable.
        entry: The part of the variable that changed, such as `[3]`. For the peer's store, the key.
        old: The old value, as displayed. It may be omitted for a deletion.
        new: The new value, as displayed.
    """

    how: ChangeKind
    name: str
    entry: str = ""
    old: str = ""
    new: str = ""


def _change_clauses(
    changes: Sequence[StateChange], is_restart: bool, long_values: LongValues
) -> Iterator[str]:
    """Describe changes to a node's variables in phrases such as `set term to 3`.

    Variables that changed in the same way share a phrase if their values are long to print.
    `long_values` shortens repeated values to "the same". With `is_restart`, verbs such as "lost"
    are used.
    """
    alike: dict[object, list[StateChange]] = defaultdict(list)
    for change in changes:
        is_long = len(change.old + change.new) >= LONG and change.how != "stored"
        alike[(change.how, change.old, change.new) if is_long else change].append(change)
    forms = _AFTER_RESTART if is_restart else _CHANGES
    for change, *more in alike.values():
        place = join_words(other.name + other.entry for other in (change, *more))
        if change.how == "deleted" and not change.old:
            form = "deleted {place}"
        else:
            form = forms[change.how]
        # A stored value is put in quotes, so it cannot be replaced by "the same".
        new = change.new if change.how == "stored" else long_values.value(change.new)
        it = "each" if more else "it"
        yield form.format(
            place=place, entry=change.entry, old=long_values.value(change.old), new=new, it=it
        )


class Unusual(msgspec.Struct, frozen=True):
    """Why a handler call is marked as suspicious. `reasons` holds codes such as "restart".

    Attributes:
        field: For "stale" (an outdated message), the message field that is lower than the peer's
            variable of the same name, such as `term`.
        place: For "lowers" (a version went down), the dict entry that holds the version.
    """

    reasons: tuple[Oddity, ...]
    field: str = ""
    place: str = ""

    @property
    def text(self) -> str:
        """One sentence that lists the reasons."""
        clauses = (
            _ODDITIES[reason].format(field=self.field, place=self.place) for reason in self.reasons
        )
        return f"This step is suspicious: {', and '.join(clauses)}."


class Sending(msgspec.Struct, frozen=True):
    """A message that a handler sent to the peers `targets`.

    `name` is its kind, and `content` is the message as displayed. `fields` holds its named fields
    as (name, displayed value) pairs, if it has any.
    """

    name: str
    content: str
    targets: tuple[int, ...]
    fields: Fields = ()

    def clause(self, long_values: LongValues) -> str:
        """Return the message and its receivers in words, such as `vote(term=3) to peer 2`.

        `long_values` remembers earlier values, so that a lengthy one is printed as "the same" next
        time.
        """
        content = long_values.call(self.name, self.fields) if self.fields else self.content
        return f"{content} to {peer_set(self.targets)}"


class Answering(msgspec.Struct, frozen=True):
    """Describes how a handler call ended a client's operation.

    `asked` and `got` are the request and the result, as displayed. If a student's C++ logged an
    invalid result, `logged` says which kind, and the outcome counts as a timeout.
    """

    transaction: int
    outcome: Outcome
    asked: str = ""
    got: str = ""
    logged: LoggedEnd = ""

    @property
    def clause(self) -> str:
        """Words for what the handler did, such as `answered operation 3 with 'a'`."""
        operation = f"operation {self.transaction}" + (f" ({self.asked})" if self.asked else "")
        if self.outcome == "failure":
            return f"refused {operation}"
        if self.outcome != "success":
            logged = "a failure" if self.logged == "fail" else "no clear result"
            return f"logged {logged} for {operation}"
        return f"answered {operation}" + (f" with {self.got}" if self.got else "")


class Trigger(msgspec.Struct, frozen=True):
    """The reason why a handler was called, such as a message, a client's request or a timer.

    Attributes:
        sender: The peer that sent the message, or 0 if the call was not for a message.
        message: The message, as displayed.
        sent: The tick in which the message was sent. Only set if it came late or for a second time.
        is_copy: Whether the peer had handled the same message before.
        name: The kind of the message, or else the name of the handler.
        fields: The named fields of the message, or else the handler's arguments.
    """

    handler: str
    sender: int = 0
    message: str = ""
    sent: int | None = None
    is_copy: bool = False
    is_restart: bool = False
    name: str = ""
    fields: Fields = ()

    @property
    def clause(self) -> str:
        """Words for what caused the handler call, such as `handled vote(term=3) from peer 2`."""
        return self.clause_in(LongValues())

    def clause_in(self, long_values: LongValues) -> str:
        """Describe the trigger, as in `handled vote(term=3) from peer 2`, for a longer sentence.

        Long values are recorded in `long_values`, so that the rest of the sentence does not repeat
        them.
        """
        if self.is_restart:
            return f"ran {self.handler} after the restart"
        call = long_values.call(self.name, self.fields) if self.fields else ""
        if not self.sender:
            return f"ran {call or self.handler}"
        copy = "a second copy of " if self.is_copy else ""
        return f"handled {copy}{call or self.message} from peer {self.sender}"


class HandlerRan(Fact, frozen=True):
    """States that each of `peers` ran a handler with the same trigger and the same effects.

    Attributes:
        changes: The changes to variables. After a restart, they are relative to the state before
            the crash.
        timers: The handlers for which the call set a timer. Left empty for most calls, for brevity.
        cancelled: The handlers whose timers the call cancelled. Also left empty for most calls.
        kept: Variables that help to understand the call, such as those that it tested. Each is a
            pair (name, value before the call).
        error: The location and text of the exception that the call raised, if any.
        is_complete: Whether all variables were compared, so that `changes` is complete.
        goes_on: Whether the exception ended only one thread of a program, and not the peer.
        unusual: Why the call is suspicious, if it is.
        refused: The sizes in bytes of the messages that the course's network did not accept.
    """

    trigger: Trigger
    changes: tuple[StateChange, ...] = ()
    sendings: tuple[Sending, ...] = ()
    answers: tuple[Answering, ...] = ()
    timers: tuple[str, ...] = ()
    cancelled: tuple[str, ...] = ()
    kept: tuple[tuple[str, str], ...] = ()
    error: str = ""
    is_complete: bool = False
    goes_on: bool = False
    unusual: Unusual | None = None
    refused: tuple[int, ...] = ()

    @property
    def text(self) -> str:
        long_values = LongValues()
        cause = self._cause_clause(long_values)
        effects = join_words(self._effect_clauses(long_values)) or self._no_effect_clause()
        text = f"{self.who} {cause}: {effects}."
        return f"{text} {self.unusual.text}" if self.unusual else text

    def _cause_clause(self, long_values: LongValues) -> str:
        clause = self.trigger.clause_in(long_values)
        sent = self.trigger.sent
        if sent is not None:
            clause += f" (sent at tick {sent}, {pluralize(self.tick - sent, 'tick')} earlier)"
        if self.kept:
            values = [f"{name} = {long_values.value(value)}" for name, value in self.kept]
            clause += f", with {join_words(values)}"
        return clause

    def _effect_clauses(self, long_values: LongValues) -> list[str]:
        clauses = list(_change_clauses(self.changes, self.trigger.is_restart, long_values))
        if len(clauses) > NAMED:
            clauses[NAMED - 1 :] = [f"made {len(clauses) - NAMED + 1} more changes"]
        clauses += [answer.clause for answer in self.answers]
        if self.sendings:
            sent = [sending.clause(long_values) for sending in self.sendings]
            clauses.append(f"sent {join_words(sent, NAMED // 2)}")
        if self.refused:
            clauses.append(
                f"tried to send {pluralize(len(self.refused), 'message')} of up to "
                f"{max(self.refused):,} bytes, which the course's network refused"
            )
        if self.timers:
            clauses.append(f"set a timer for {join_words(self.timers)}")
        if self.cancelled:
            clauses.append(f"cancelled the timer for {join_words(self.cancelled)}")
        is_silent = not (self.sendings or self.refused or self.answers or self.error)
        if clauses and is_silent and not self.is_complete:
            clauses.append("sent nothing")
        if self.error:
            ending = "one of its threads crashed" if self.goes_on else "crashed"
            clauses.append(f"{ending} ({self.error})")
        return clauses

    def _no_effect_clause(self) -> str:
        if not self.is_complete:
            return "sent nothing"
        if self.trigger.is_restart:
            return "its variables have the same values as before the crash, and it sent nothing"
        return "changed nothing and sent nothing"


class StepsOmitted(Fact, frozen=True):
    """A placeholder for `count` steps, from `tick` to `until`, that are not shown."""

    count: int
    until: int

    @property
    def text(self) -> str:
        return f"{self.count} more steps followed until tick {self.until}."


class TrailEnded(Fact, frozen=True):
    """Names the handler call at which a failed attempt to add `member` to a member list stopped.

    It is found by following the join messages for a few hops. `trigger` says why the handler ran.
    """

    member: int
    trigger: Trigger
    sent_nothing: bool

    @property
    def text(self) -> str:
        nothing = ", and sent nothing" if self.sent_nothing else ""
        return f"At tick {self.tick} {peer_list(self.peers)} {self.trigger.clause}{nothing}."


class PeerAnswered(Fact, frozen=True):
    """States that a peer's handler ended a client's operation with `outcome`.

    `trigger` says why the handler ran. `helpers` lists peers known to have worked on it.
    """

    transaction: int
    outcome: Outcome
    trigger: Trigger
    helpers: Sequence[int]

    @property
    def text(self) -> str:
        did = {"success": "answered", "failure": "refused the operation"}.get(
            self.outcome, "logged the end of the operation"
        )
        text = f"{self.who} {did} at tick {self.tick}, when it {self.trigger.clause}."
        if len(self.helpers) > 1:
            text += f" {capitalize(peer_set(self.helpers))} took part in the operation."
        return text


class NoResult(Fact, frozen=True):
    """States that no peer had answered a client's operation by this tick.

    Attributes:
        no_answer: The words with which `text` begins. They depend on the kind of peer.
        is_over: Whether the operation timed out in this tick. Otherwise it is still running.
        last: The tick of the last handler call for the operation, if any. `peers` holds its peer.
        trigger: Why that last handler ran, for example because of a message.
    """

    transaction: int
    no_answer: str
    is_over: bool
    last: int | None = None
    trigger: Trigger | None = None
    sent_nothing: bool = False

    @property
    def text(self) -> str:
        text = f"{self.no_answer} by tick {self.tick}"
        if not self.is_over:
            text = f"{self.no_answer} yet"
        if self.trigger is None:
            return (
                f"{text}. {capitalize(peer_list(self.peers))} did not run any code for the "
                "operation."
            )
        did = self.trigger.clause + (" and sent nothing" if self.sent_nothing else "")
        return (
            f"{text}. The operation's last step was at tick {self.last}, when "
            f"{peer_list(self.peers)} {did}."
        )


class ReplicasLogged(Fact, frozen=True):
    """What the replicas logged for an operation: success (`agreed`) or failure (`refused`).

    `lacking` lists the replicas in `refused` that had no copy of `key`. `silent` lists the replicas
    that logged nothing.
    """

    transaction: int
    key: str
    agreed: Sequence[int]
    refused: Sequence[int]
    lacking: Sequence[int]
    silent: Sequence[int]
    quorum: int

    @property
    def text(self) -> str:
        if list(self.lacking) == list(self.refused):
            lack = f"did not have key {self.key} and "
        else:
            lack = ""
        did = {
            "reported success": self.agreed,
            f"{lack}reported failure": self.refused,
            "reported nothing": self.silent,
        }
        parts = [f"{peer_set(peers)} {report}" for report, peers in did.items() if peers]
        return f"Among the replicas, {join_words(parts)}. The quorum is {self.quorum}."


class PeerWaits(Fact, frozen=True):
    """A peer is stuck after this tick, waiting for a message or a timer.

    Attributes:
        timers: The names of the handlers that will run without a message: those with a timer set,
            and the handler `tick` if the peer has one.
        awaited: The peers that have not responded since this peer last sent them a message.
        name: The kind of that last message.
        since: The tick in which the peer sent that message.
    """

    timers: Sequence[str]
    awaited: Sequence[int] = ()
    name: str = ""
    since: int = 0

    @property
    def text(self) -> str:
        timers = "has no timer set. Its code runs only when a message or a client's request arrives"
        if self.timers:
            named = join_words((timer for timer in self.timers if timer != "tick"), NAMED)
            clauses = [f"has a timer set for {named}"] if named else []
            if "tick" in self.timers:
                clauses.append("runs its tick handler")
            timers = (
                f"{join_words(clauses)}. Its other code runs only when a message or a client's "
                "request arrives"
            )
        if not self.awaited:
            return f"{self.who} {timers}."
        return (
            f"{self.who} has received nothing from {peer_set(self.awaited)} since it sent "
            f"{self.name} at tick {self.since}. It {timers}."
        )


class ValuesHeld(Fact, frozen=True):
    """The values that these peers hold after this tick.

    Attributes:
        values: The displayed values by variable or entry, such as `role` or `chosen['x']`. An
            element of a set has a key such as `3 in votes`, and an empty value.
        missing: The variables or entries that these peers do not have.
        at_crash: Whether these are the values that the peers held when they crashed.
    """

    values: Mapping[str, str]
    missing: Sequence[str] = ()
    at_crash: bool = False

    @property
    def text(self) -> str:
        parts = [f"{place} = {value}" if value else place for place, value in self.values.items()]
        values = join_words([*parts, *(f"no {place}" for place in self.missing)], NAMED)
        return f"{self.opening} {values}."

    @property
    def opening(self) -> str:
        """The words before the values, such as `Peers 1 and 2 have`."""
        has = "crashed with" if self.at_crash else verb(len(self.peers))
        return f"{capitalize(peer_set(self.peers))} {has}"

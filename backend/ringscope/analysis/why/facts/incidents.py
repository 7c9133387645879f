"""Facts about faults, and about crashes and starts of peers."""

from collections.abc import Sequence
from typing import Literal

from ringscope.analysis.why.facts.fact import NAMED, NO_DEEDS, Deeds, Fact
from ringscope.events import Interruption
from ringscope.support.phrasing import capitalize, count, join_words, peer_list, verb

type PeerChange = Literal["started", "joined", "returned", "crashed", "leaving", "left"]

_VERBS: dict[PeerChange, str] = {
    "started": "started",
    "joined": "started",
    "returned": "came back",
    "crashed": "crashed",
    "leaving": "began to leave",
    "left": "left",
}


class FaultActive(Fact, frozen=True):
    """States that a lasting fault, such as message loss or a partition, began in this tick.

    Attributes:
        line: The scenario line of the fault.
        says: A clause that describes what the fault does.
        deed: The fault as a user's action, to follow "you", such as `split the network`.
        named: The numbers of the peers that appear in the text of `deed`, if any.
    """

    line: str
    says: str
    deed: str = ""
    named: Sequence[int] = ()

    @property
    def clause(self) -> str:
        """The fact as a clause that can be part of a longer sentence."""
        return f"starting at tick {self.tick}, {self.says} ({self.line})"

    @property
    def text(self) -> str:
        return f"{capitalize(self.clause)}."


class FaultOver(Fact, frozen=True):
    """A lasting fault ended."""

    fault: FaultActive

    @property
    def text(self) -> str:
        return f"{capitalize(self.fault.clause)}. This fault ended at tick {self.tick}."


class PeersChanged(Fact, frozen=True):
    """Peers started, crashed or left.

    Attributes:
        line: The scenario line that caused this, if any.
        handler: The handler that raised an exception, if that caused the crash.
        error: The location and text of that exception.
        lost_disk: Whether the peers restarted without their old disks.
        replicas_of: The key, if the line crashes the replicas of a key.
        is_injected: Whether the user added the line during the run.
        within: For a crash in the middle of a handler, where it happened.
        is_killed: Whether only the processes ended, so that their machines still respond.
    """

    change: PeerChange
    line: str = ""
    handler: str = ""
    error: str = ""
    lost_disk: bool = False
    replicas_of: str = ""
    is_injected: bool = False
    within: Interruption | None = None
    is_killed: bool = False

    @property
    def verb(self) -> str:
        """The verb for the change, in the past tense, such as `crashed` or `came back`."""
        killed = f"{verb(len(self.peers), 'was', 'were')} killed"
        return killed if self.is_killed else _VERBS[self.change]

    @property
    def manner(self) -> str:
        """Extra words on how the peers crashed or restarted, such as ` without its disk`, or ""."""
        if self.within:
            return f" {self.within.clause}" if len(self.peers) == 1 else " in the middle of a step"
        if self.lost_disk:
            return f" without {verb(len(self.peers), 'its disk', 'their disks')}"
        return ""

    @property
    def clause(self) -> str:
        """The fact as a clause that can be part of a longer sentence."""
        by = f" ({self.line})" if self.line else ""
        if self.error:
            by = f" in {self.handler} ({self.error})"
        peers = peer_list(self.peers)
        if self.replicas_of:
            some = count(len(self.peers), "replica") if len(self.peers) > 1 else "a replica"
            peers += f", {some} of {self.replicas_of},"
        if within := self.within:
            where = f"in {within.handler} ({within.place}), {within.clause}"
            return f"{peers} crashed at tick {self.tick} {where}{by}"
        if self.is_injected and self.change == "crashed":
            did = "killed" if self.is_killed else "crashed"
            return f"you {did} {peers} at tick {self.tick}{by}"
        return f"{peers} {self.verb}{self.manner} at tick {self.tick}{by}"

    @property
    def text(self) -> str:
        return f"{capitalize(self.clause)}."


class LineApplied(Fact, frozen=True):
    """States that the run applied a one-off action, such as a client operation.

    Crashes, starts and lasting faults have their own classes. `line` is the action as a scenario
    line, and `deed` is the action in words, such as `sent READ x`.
    """

    line: str
    is_operation: bool
    deed: str = ""

    @property
    def text(self) -> str:
        if not self.is_operation:
            return f"This run includes the scenario line {self.line}."
        return (
            f"A client sent an extra operation ({self.line}). This operation adds lines to the "
            "log, and the grader counts those lines. The extra operation may also change which "
            "peers receive the test's own operations."
        )


class NoFaultYet(Fact, frozen=True):
    """Up to this tick no fault was active, and no peer crashed or left."""

    @property
    def text(self) -> str:
        return "No fault had happened."


class IncidentOrigin(Fact, frozen=True):
    """Says where the crashes, starts or network faults of this tick came from.

    Attributes:
        injected: The actions that the user added during the run.
        written: The actions that are written in the scenario.
        of_test: The actions that the course's test generates.
        by: The kind of origin. It is "lines" for the actions above, "code" for an exception in the
            peers' code, and "settings" for the scenario's settings.
    """

    injected: Sequence[str]
    written: Sequence[str]
    of_test: Sequence[str]
    by: Literal["lines", "code", "settings"]
    deeds: Deeds = NO_DEEDS

    @property
    def text(self) -> str:
        if self.by == "code":
            return "The peers' code had an error."
        if self.by == "settings":
            return "This event comes from the scenario's settings, not from an AT line."
        origins = {
            "you {}": [self.deeds.get(line, f"injected {line}") for line in self.injected],
            "the scenario has {}": self.written,
            "the course's test includes {}": self.of_test,
        }
        parts = [form.format(join_words(lines, NAMED)) for form, lines in origins.items() if lines]
        return f"{capitalize(join_words(parts))}."

"""Build the headline of an explanation: its effect, and the cause if a repeated run has shown it.

The form "<cause>, so <effect>" means that this effect is gone in a run without that cause. Any
other fact stands in a sentence of its own.
"""

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from ringscope.actions.operations import OPERATIONS
from ringscope.analysis.why.facts.clients import (
    CoordinatorLost,
    KeyInTheWay,
    NeverWritten,
    WrongResult,
)
from ringscope.analysis.why.facts.code import NoResult, PeerAnswered, ReplicasLogged, Trigger
from ringscope.analysis.why.facts.counterfactuals import (
    CheckOtherwise,
    FailsAnyway,
    OperationOtherwise,
    PropertyOtherwise,
    ViolatedAnyway,
    WithMoreTime,
)
from ringscope.analysis.why.facts.fact import Fact
from ringscope.analysis.why.facts.incidents import (
    FaultActive,
    IncidentOrigin,
    LineApplied,
    NoFaultYet,
    PeersChanged,
)
from ringscope.analysis.why.facts.keys import CopiesNotRestored, KeyDamaged, KeysOtherwise
from ringscope.analysis.why.facts.membership import (
    DetectionJudged,
    ListState,
    MemberDetected,
    MemberSilent,
)
from ringscope.analysis.why.facts.store import (
    NoTimeLeft,
    OperationSlow,
    RefusalDecided,
    RoundTally,
    StoreWaits,
)
from ringscope.analysis.why.facts.verdicts import CheckOutgrown, OperationBehind, PropertyViolated
from ringscope.events import OperationEnded, OperationStarted
from ringscope.support.phrasing import (
    capitalize,
    count,
    join_words,
    name_peers,
    number_word,
    peer_set,
    pluralize,
)

#: A headline names at most this many causes, and counts the others.
_NAMED = 3
_DONE_TO_PEERS = {"returned": "restarted", "leaving": "shut down", "left": "shut down"}
_FOUND = {
    "absent": "nothing",
    "exists": "that the key already existed",
    "differs": "that the key had another value",
}
_VIOLATIONS = {
    "lost-write": "a confirmed write of {key} was lost",
    "misplaced": "{key} is not stored at its replicas",
    "different-lists": "the peers' member lists did not become the same",
    "no-group": "the peers never formed a group",
}


class Headline(NamedTuple):
    """Builds the one-sentence summary of an explanation from its statements (`Fact` objects).

    Attributes:
        facts: The statements of the explanation's opening text, and then of its closing notes.
        roots: The statements about the root causes, such as a crash.
        steps: The statements of the whole timeline, in order.
        injected: The actions that the user added during the run, by scenario line.
        operation: The client operation that the explanation is about, if any.
        ended: The end of that operation, if it has ended.
        takes_all: Whether the problem needs all root causes together.
    """

    facts: Sequence[Fact]
    roots: Sequence[Fact]
    steps: Sequence[Fact]
    injected: Mapping[str, object]
    operation: OperationStarted | None = None
    ended: OperationEnded | None = None
    takes_all: bool = False

    @property
    def text(self) -> str:
        """The headline. If `self.facts[0]` is no effect, the headline is simply its text."""
        return " ".join(filter(None, [self._describe_cause_and_effect(), self._qualification()]))

    def _qualification(self) -> str:
        """Return a fact without which a fault would seem to explain everything, or ""."""
        if shortage := self._find(CopiesNotRestored):
            return shortage.text
        logged = self.facts[0]
        if isinstance(logged, ReplicasLogged) and len(logged.agreed) >= logged.quorum:
            return f"A quorum of the replicas ({peer_set(logged.agreed)}) had logged success."
        return ""

    def _describe_cause_and_effect(self) -> str:
        first = self.facts[0]
        fact = first.detail if isinstance(first, OperationBehind) else first
        effect = self._effect(fact)
        cause = capitalize(self._cause())
        if cause and (tested := self._find_tested_effect(fact)):
            detail = f" {capitalize(effect)}." if effect and effect != tested else ""
            return f"{cause}, so {tested}.{detail}"
        if not effect:
            return first.text
        if cause and not self._may_happen_anyway(fact):
            return f"{cause}, so {effect}."
        return " ".join(filter(None, [f"{capitalize(effect)}.", self._circumstance()]))

    def _find_tested_effect(self, fact: Fact) -> str | None:
        """Return the failure that the repeated runs have tested, unless `fact` is that failure.

        For example, a check may pass without the cause although its operation ends as before.
        """
        if self._find(CheckOtherwise):
            is_compared = isinstance(fact, CheckOutgrown) and fact.how in ("quorum", "count")
            return None if is_compared else "the check failed"
        otherwise = self._find(PropertyOtherwise)
        if otherwise is None or isinstance(fact, WrongResult):
            return None
        is_violation = isinstance(fact, PropertyViolated) and not self.operation
        return None if is_violation else f"{otherwise.name} was violated"

    def _may_happen_anyway(self, fact: Fact) -> bool:
        """Return whether the operation may end like this without the cause, only earlier."""
        if isinstance(fact, RoundTally):
            return fact.outcome == "success"
        otherwise = self._find(OperationOtherwise)
        has_logged_failure = self.ended is not None and self.ended.logged == "fail"
        return has_logged_failure and not (otherwise and otherwise.outcome == "success")

    def _find[FactT: Fact](self, kind: type[FactT]) -> FactT | None:
        return next((fact for fact in (*self.facts, *self.steps) if isinstance(fact, kind)), None)

    # --- the cause -------------------------------------------------------------------------------

    @property
    def _incidents(self) -> list[PeersChanged | FaultActive | LineApplied]:
        kinds = PeersChanged | FaultActive | LineApplied
        return [fact for fact in self.roots if isinstance(fact, kinds) and fact.line]

    @property
    def _changes(self) -> list[PeersChanged]:
        return [fact for fact in self._incidents if isinstance(fact, PeersChanged)]

    def _cause(self) -> str:
        """Return a clause for what a repeated run has shown to be the cause, or ""."""
        if self._incidents:
            return self._faults()
        for fact in self.roots:
            if isinstance(fact, KeyInTheWay):
                return _earlier_write(fact)
        # The run with more time shows nothing about a property.
        if (short := self._find(WithMoreTime)) and not self._find(PropertyViolated):
            return f"the timeout (OPERATION_TIMEOUT: {short.timeout}) is too short"
        return ""

    def _faults(self) -> str:
        """Return the root causes as a clause.

        For example: `you split the network, and peer 3 crashed (the problem needs both causes)`.
        """
        clauses = []
        slots_left = _NAMED
        for subject, group in self._causes_by_subject().items():
            if group and slots_left > 0:
                clauses.append(subject + join_words(group[:slots_left]))
            slots_left -= len(group)
        text = ", and ".join(clauses)
        if slots_left < 0:
            text += f", with {pluralize(-slots_left, 'more cause')}"
        return text + self._all_causes_note()

    def _causes_by_subject(self) -> dict[str, list[str]]:
        """Return a phrase for each root cause, grouped by the words that begin their clause."""
        yours = [fact for fact in self._incidents if fact.line in self.injected]
        changes = [fact for fact in self._changes if fact not in yours]
        others = [fact for fact in self._incidents if fact not in yours and fact not in changes]
        return {
            "you ": list(self._deeds(yours)),
            "the scenario ": list(self._deeds(others)),
            "": [f"{peers} {_did(group)}" for peers, group in self._by_peers(changes).items()],
        }

    def _all_causes_note(self) -> str:
        """Return a note in parentheses if the problem needs several causes together, or ""."""
        # It is obvious that a peer's restart needs its crash, so the note is omitted then.
        is_one_peer = len(self._named) == 1 and len(self._changes) == len(self._incidents)
        lines = len({fact.line for fact in self._incidents})
        if not self.takes_all or lines <= 1 or is_one_peer:
            return ""
        if lines == 2:
            return " (the problem needs both causes)"
        return f" (the problem needs all {number_word(lines)} causes)"

    def _deeds(self, facts: Sequence[PeersChanged | FaultActive | LineApplied]) -> Iterator[str]:
        changes = [fact for fact in facts if isinstance(fact, PeersChanged)]
        for peers, group in self._by_peers(changes).items():
            did = join_words(_DONE_TO_PEERS.get(fact.change, fact.verb) for fact in group)
            yield f"{did} {peers}{group[-1].manner}"
        deeds = {fact.line: fact.deed for fact in facts if not isinstance(fact, PeersChanged)}
        for deed, times in Counter(deeds.values()).items():
            yield deed.replace("one message", count(times, "message"))

    def _by_peers(self, facts: Sequence[PeersChanged]) -> dict[str, list[PeersChanged]]:
        """Merge changes of one kind, such as crashes, and key them by text like `peers 1 and 2`."""
        found: dict[str, list[PeersChanged]] = {}
        by_kind: dict[tuple[str, bool], list[PeersChanged]] = {}
        for fact in facts:
            by_kind.setdefault((fact.change, bool(fact.within)), []).append(fact)
        for alike in by_kind.values():
            peers = sorted({peer for fact in alike for peer in fact.peers})
            combined = replace(
                alike[0], peers=peers, lost_disk=all(fact.lost_disk for fact in alike)
            )
            found.setdefault(name_peers(peers), []).append(combined)
        return found

    def _circumstance(self) -> str:
        """Return a sentence to put beside an effect that has no known cause, or ""."""
        if self.operation:
            for fact in self.steps:
                if isinstance(fact, PeersChanged) and fact.error:
                    peers = capitalize(name_peers(fact.peers))
                    return f"{peers} had raised an exception in {fact.handler}."
        if (earlier := self._find(KeyInTheWay)) and earlier.writer:
            return f"{capitalize(_earlier_write(earlier))}."
        # The crashes of the course's test stay in every run that is compared for a check.
        if (anyway := self._find(FailsAnyway)) and anyway.lines:
            return "The check also fails without the added actions."
        found = self._find(NeverWritten) or self._find(NoFaultYet) or self._find(ViolatedAnyway)
        return found.text if found else ""

    # --- the effect ------------------------------------------------------------------------------

    @property
    def _named(self) -> set[int]:
        """The peers that the root causes affect."""
        peers: set[int] = set()
        for fact in self._incidents:
            peers.update(fact.peers)
            if isinstance(fact, FaultActive):
                peers.update(fact.named)
        return peers

    def _peer(self, peer: int) -> str:
        """Return `peer N`, or `it` if the headline's first half names just this peer."""
        return "it" if self._named == {peer} and not self.operation else f"peer {peer}"

    @property
    def _asked(self) -> str:
        return f"the {self.operation.kind if self.operation else 'operation'}"

    def _effect(self, fact: Fact) -> str:
        """Return `fact` as a clause that can follow "so", or "" if it describes no effect."""
        match fact:
            case CheckOutgrown() if fact.how:
                return fact.clause
            case KeyDamaged():
                return fact.clause
            case IncidentOrigin():
                cost = self._find(KeysOtherwise)
                return cost.clause if cost else ""
            case PropertyViolated():
                return self._violation(fact)
            case ListState():
                return self._listing(fact)
            case DetectionJudged() | MemberDetected() | MemberSilent():
                detection = self._find(DetectionJudged)
                return self._detection(is_wrong=bool(detection and detection.down is None))
        return self._outcome(fact)

    def _listing(self, fact: ListState) -> str:
        member = self._peer(fact.member)
        if fact.undid is None:
            lists = f"lists {member}" if fact.is_listed else f"does not list {member}"
        elif fact.is_listed:
            lists = f"removed {member} and later added it again"
        else:
            lists = f"removed {member} again"
        joint = "and" if fact.is_listed == fact.is_up else "although"
        state = "up" if fact.is_up else "down"
        return f"{self._peer(fact.peers[0])} {lists}, {joint} {member} is {state}"

    def _detection(self, is_wrong: bool) -> str:
        """Describe the explanation's last suspicion or removal, as in `peer 1 removed peer 2`.

        Returns "" if there is none. `is_wrong` adds the word "wrongly".
        """
        found = [fact for fact in (*self.steps, *self.facts) if isinstance(fact, MemberDetected)]
        if not found:
            return ""
        last = found[-1]
        how = ""
        if last.by_goodbye:
            how = " when its goodbye message arrived"
        elif last.since is not None:
            how = f" after {pluralize(last.tick - last.since, 'tick')} without a new heartbeat"
        elif last.place:
            how = f" in {last.place}"
        did = "suspected" if last.verb == "suspect" else "removed"
        if is_wrong:
            did = f"wrongly {did}"
        return f"{self._peer(last.peers[0])} {did} {self._peer(last.member)}{how}"

    def _violation(self, fact: PropertyViolated) -> str:
        if fact.how == "removed-alive" and (removal := self._detection(is_wrong=True)):
            return removal
        if fact.claim:
            if fact.how == "relapse":
                became = "did not stay true"
            elif fact.name == "invariant":
                became = "became false"
            else:
                became = "did not become true in time"
            return f"“{fact.claim.removesuffix('.')}” {became}"
        if fact.how == "exception":
            return f"the code of peer {fact.peers[0]} raised an exception in {fact.place}"
        if self.operation and (outcome := self._outcome(self.steps[-1])):
            return outcome
        return _VIOLATIONS.get(fact.how, f"{fact.name} was violated").format(key=fact.key)

    def _outcome(self, fact: Fact) -> str:
        """Return a clause on how the operation ended, or "" if `fact` is not about that."""
        asked = self._asked
        match fact:
            case RoundTally():
                return self._tally(fact)
            case NoResult(is_over=False):
                return f"{asked} has no answer yet"
            case ReplicasLogged() | NoResult() | PeerAnswered(outcome="timeout"):
                return self._without_success()
            case WrongResult():
                after = f" after a confirmed {fact.after}" if fact.after else ""
                return f"peer {fact.peers[0]} wrongly {fact.deed}{after}"
            case RefusalDecided():
                return f"{asked} found {_FOUND[fact.state]}"
            case CoordinatorLost():
                return f"the coordinator stopped, and {asked} got no answer"
            case NoTimeLeft():
                return f"{asked} had no time left for its last round of messages"
            case OperationSlow():
                return f"{asked} took {fact.took:,} ticks rather than {fact.usual:,}"
            case PeerAnswered():
                did = "answered" if fact.outcome == "success" else "refused"
                return f"peer {fact.peers[0]} {did} {asked} {_when(fact.trigger)}"
        return ""

    def _without_success(self) -> str:
        ended = self.ended
        assert ended is not None
        if ended.outcome == "failure" or ended.logged == "fail":
            return f"the coordinator reported a failure for {self._asked}"
        if ended.logged:
            return f"the log has no clear result for {self._asked}"
        return f"{self._asked} got no answer in time"

    def _tally(self, fact: RoundTally) -> str:
        asked = self._asked
        replies = len(fact.replied)
        noun = "answer" if fact.round == "query" else "confirmation"
        got = pluralize(replies, noun)
        if fact.outcome is None:
            return f"{asked} has not ended: it has {got} and needs {fact.quorum}"
        if (waits := self._find(StoreWaits)) and waits.peers:
            return f"the store waited for {name_peers(waits.peers)}, and {asked} timed out"
        tally = f"{asked} got {got} and needed {fact.quorum}"
        if fact.outcome == "timeout":
            return tally
        if fact.outcome == "success" and replies >= fact.quorum:
            return f"{tally}, and it succeeded"
        reported = "a success" if fact.outcome == "success" else "a failure"
        return f"{tally}, but the store reported {reported}"


def _did(changes: Sequence[PeersChanged]) -> str:
    deeds = [change.verb + change.manner for change in changes]
    return ", and ".join(deeds) if any(change.within for change in changes) else join_words(deeds)


def _earlier_write(fact: KeyInTheWay) -> str:
    did = OPERATIONS[fact.operation].participle
    return f"operation {fact.writer} {did} {fact.key} at tick {fact.tick}"


def _when(trigger: Trigger) -> str:
    if trigger.sender:
        return f"when it handled the message {trigger.name}"
    return f"in {trigger.handler}"

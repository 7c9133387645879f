"""Facts about what the audit finds when it reads the keys after `tick`, in a copy of the run."""

from collections.abc import Sequence
from typing import Literal

from ringscope.analysis.why.facts.counterfactuals import without_clause
from ringscope.analysis.why.facts.fact import NAMED, NO_DEEDS, Deeds, Fact
from ringscope.events import LoggedEnd, Outcome
from ringscope.support.phrasing import capitalize, join_words, peer_list, pluralize, verb

type KeyDamage = Literal["lost", "wrong", "returned", "unanswered"]

#: The words that follow "is" or "are".
DAMAGE_WORDS: dict[KeyDamage, str] = {
    "lost": "lost",
    "wrong": "wrong",
    "returned": "back after a delete",
    "unanswered": "unreadable",
}


def name_key(key: str) -> str:
    """Return `key x`. A workload with only one object has no key, so that is `the data`."""
    return f"key {key}" if key else "the data"


class KeyDamaged(Fact, frozen=True):
    """The audit finds this `damage` when it reads `key`."""

    key: str
    damage: KeyDamage

    @property
    def clause(self) -> str:
        """The fact as a clause that can be part of a longer sentence."""
        return f"{name_key(self.key)} is {DAMAGE_WORDS[self.damage]}"

    @property
    def text(self) -> str:
        return f"{capitalize(self.clause)} after tick {self.tick}."


class AuditRead(Fact, frozen=True):
    """The audit read `key` through the peer in `peers`, and that read ended with `outcome`.

    Attributes:
        peers: Empty if no peer could be asked.
        got: The value that the read returned, as displayed, if any.
        logged: For a timeout, what a student's C++ logged instead of a valid result.
    """

    key: str
    outcome: Outcome | None
    got: str = ""
    logged: LoggedEnd = ""

    @property
    def text(self) -> str:
        if self.outcome is None:
            result = "No peer could be asked"
        elif self.got:
            result = f"{self.who} answered with {self.got}"
        elif self.outcome == "failure" or self.logged == "fail":
            result = f"{self.who} reported that the read had failed"
        else:
            result = f"No value came from {peer_list(self.peers)}"
        return (
            "In a copy of the run, the audit ended all faults, let the running peers recover, and "
            f"read {name_key(self.key)}. {result}."
        )


class CopiesUnseen(Fact, frozen=True):
    """Up to this tick, no peer has had `key` in the store that Ringscope can see."""

    key: str

    @property
    def text(self) -> str:
        return (
            f"No peer has had {name_key(self.key)} in `ht` (C++) or `self.store` (Python). "
            "Ringscope cannot see copies that are kept elsewhere."
        )


class CopiesNotRestored(Fact, frozen=True):
    """From tick `since` to `tick`, only `peers` had `key`, which once had all of its replicas."""

    key: str
    since: int

    @property
    def text(self) -> str:
        return (
            f"From tick {self.since} on, only {peer_list(self.peers)} had {name_key(self.key)}, "
            f"and no other peer got a copy in {pluralize(self.tick - self.since, 'tick')}."
        )


class KeysOtherwise(Fact, frozen=True):
    """The audit finds these `keys` damaged. Without the scenario `lines`, it finds them intact.

    `damages` has the kinds of their damage, without duplicates.
    """

    lines: Sequence[str]
    keys: Sequence[str]
    damages: Sequence[KeyDamage]
    deeds: Deeds = NO_DEEDS

    undoes = True

    @property
    def clause(self) -> str:
        """The damage in the actual run as a clause, such as `2 keys are lost (a and b)`."""
        damage = join_words((DAMAGE_WORDS[damage] for damage in self.damages), last="or")
        if len(self.keys) == 1:
            return f"{name_key(self.keys[0])} is {damage}"
        return f"{pluralize(len(self.keys), 'key')} are {damage} ({join_words(self.keys, NAMED)})"

    @property
    def text(self) -> str:
        keys = verb(len(self.keys), name_key(self.keys[0]), f"{len(self.keys):,} more keys")
        without = without_clause(self.lines, self.deeds)
        return f"{without} {keys} would be intact after tick {self.tick}."

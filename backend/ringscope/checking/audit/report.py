"""The answer to the question "Did the system survive?", as the verdict and the page report it."""

from typing import Literal, Self

import msgspec

from ringscope.checking.audit.ending import Ending

#: - "survived": The guarantees were checked and hold, and the system has recovered.
#: - "beyond_limits": A client or data was harmed, by faults that exceed a stated limit.
#: - "broken": A guarantee failed within the limits.
#: - "unchecked": There is too little evidence, recovery is not over, or harm has no known reason.
FaultTolerance = Literal["survived", "beyond_limits", "broken", "unchecked"]
#: What has caused the harm that an answer reports:
#: - "added": The run has less of this harm without the faults that the user added.
#: - "other": The run has as much of it without them.
#: - "uncertain": The run has a little less of it without them, but the random draws differ, too.
#: - "": There is no harm or no added fault, or the cause is not known.
Blame = Literal["added", "other", "uncertain", ""]

_WORST_FIRST = ("broken", "beyond_limits", "unchecked", "survived")


def rank_of(result: FaultTolerance) -> int:
    """Return a sort key that puts the worst result first."""
    return _WORST_FIRST.index(result)


class KeyCounts(msgspec.Struct, frozen=True):
    """How many of the written keys were in each state when a copy of the run read them all.

    Attributes:
        intact: The reads gave the right answer. For a deleted key, that is a refusal.
        lost: The store said that the key does not exist.
        wrong: A read gave an old value, a value that nobody wrote, or another wrong answer.
        returned: The key was back after a delete.
        unanswered: The key is unreadable: each read timed out, or C++ logged a failure for it.
        unchecked: The key could not be read, or the right answer is not known.
    """

    intact: int = 0
    lost: int = 0
    wrong: int = 0
    returned: int = 0
    unanswered: int = 0
    unchecked: int = 0

    @property
    def total(self) -> int:
        """The number of all keys."""
        return sum(msgspec.structs.astuple(self))


class MisreadKey(msgspec.Struct, frozen=True):
    """A key for which an audit got a wrong answer, although its stored copies show no damage.

    Attributes:
        kind: The field of `KeyCounts` that counts the key.
        position: The key's position on the ring, from 0 to 1.
        tick: The last tick before the audit.
    """

    key: str
    kind: Literal["lost", "wrong", "returned"]
    position: float
    tick: int


class _Answer(msgspec.Struct, frozen=True):
    result: FaultTolerance
    headline: str
    evidence: str
    limit: str = ""
    guarantee: str = ""
    tick: int | None = None
    key: str | None = None
    transaction: int | None = None
    exempt: tuple[str, ...] = ()
    is_recovering: bool = False
    keys: KeyCounts | None = None
    blame: Blame = ""
    restored: int = 0

    @property
    def text(self) -> str:
        """The headline and the evidence as one text."""
        return f"{self.headline}: {self.evidence}" if self.evidence else f"{self.headline}."

    def with_sentence(self, sentence: str) -> Self:
        """Return a copy whose evidence ends with `sentence`."""
        return msgspec.structs.replace(self, evidence=f"{self.evidence} {sentence}".lstrip())


class FaultAnswer(_Answer, frozen=True, kw_only=True):
    """The answer for one added fault, or for several that overlap.

    The other fields have the same meaning as in `ToleranceReport`.

    Attributes:
        lines: The faults, as `AT` lines.
        began: The tick of the first fault.
        closed: The tick in which the answer became final, or null if it has not.
        name: The faults in a few words, such as "crash of peer 9". It is empty if none had effect.
    """

    lines: tuple[str, ...]
    began: int
    closed: int | None
    name: str = ""


class ToleranceReport(_Answer, frozen=True):
    """Whether the peers have survived the faults of a run so far, with the evidence.

    Attributes:
        headline: The main fact in a few words, such as "Survived your crash of peer 9".
        evidence: What the result is based on, as text that follows `headline` after a colon.
        limit: The name of the limit that the faults exceeded, such as "no-quorum", or "".
        guarantee: The name of the property that is violated or undecided, or "".
        tick: The tick of the violation or the harm, if there is one.
        key: The key concerned, if any.
        transaction: The operation concerned, if any.
        exempt: The names of the violated properties that do not apply under these faults.
        is_recovering: Whether the result is "unchecked" because recovery is not over.
        keys: The counts of the latest audit. It is null before the first audit, and without keys.
        blame: Whether the user's faults have caused the harm: "added", "other", "uncertain" or "".
        restored: How many lost or unanswered keys a restart has brought back.
        faults: The answers for the faults that the user has added, in order of time.
        misread: The damaged keys of the latest audit that `History.damage` does not list.
        ending: All harm and all doubts. It is null before the end of the run.
    """

    faults: tuple[FaultAnswer, ...] = ()
    misread: tuple[MisreadKey, ...] = ()
    ending: Ending | None = None

"""What was measured by the end of a run. `checking.result` decides the result from this."""

from typing import Literal

import msgspec

#: - "code": The user's code has crashed.
#: - "data": A key or a confirmed write is lost or wrong.
#: - "unreadable": No read of a key succeeds, even after the time to recover.
#: - "wrong-answer": A client got a wrong answer.
#: - "lists": The member lists stay wrong.
#: - "guarantee": Another guarantee is violated.
#: - "timeout": An operation got no answer.
HarmKind = Literal["code", "data", "unreadable", "wrong-answer", "lists", "guarantee", "timeout"]
#: - "no-effect": No fault has taken effect.
#: - "active-fault": A fault still keeps the peers from recovering.
#: - "too-early": The peers still have time to recover.
#: - "too-many-down": The node does not have to recover while so many peers are down.
#: - "timeout": An operation got no answer, for no known reason.
#: - "removal": A live peer was removed, perhaps too early.
#: - "suspicion": Something else looks like a bug, but has not harmed a client.
#: - "values": Reads return values that nobody wrote, which the node may have computed.
#: - "outside": The run has broken the node's assumptions.
#: - "too-large": The run is too large to be examined.
#: - "unmatched": A result that C++ has logged could not be matched to its operation.
#: - "unsupported": The course's C++ framework cannot handle an operation of the run.
#: - "unchecked": The run has not tested something that a pass needs.
DoubtKind = Literal[
    "no-effect", "active-fault", "too-early", "too-many-down", "timeout", "removal", "suspicion",
    "values", "outside", "too-large", "unmatched", "unsupported", "unchecked",
]  # fmt: skip


class FinalHarm(msgspec.Struct, frozen=True):
    """One kind of harm in a finished run.

    Attributes:
        text: The harm, followed by the same measurement in the run without the user's faults.
        is_bug: Whether the faults do not explain the harm.
        limit: A clause on how the faults have exceeded the limits, or "". If there is none and
            `is_bug` is false, the reason for the harm is not known.
        guarantee: The name of the violated property, or "".
        key: An example of a harmed key, if the harm is about keys.
        tick: The tick of that example. For the keys that an audit has read, it is the last tick
            before the audit.
        transaction: The client's operation in that example, if there is one.
    """

    kind: HarmKind
    text: str
    is_bug: bool = False
    limit: str = ""
    guarantee: str = ""
    key: str | None = None
    tick: int | None = None
    transaction: int | None = None


class FinalDoubt(msgspec.Struct, frozen=True):
    """A reason why a finished run has not shown that the peers survive."""

    kind: DoubtKind
    text: str


class Ending(msgspec.Struct, frozen=True):
    """The harm and the doubts at the end of a run.

    Attributes:
        faults: The name of the faults that took effect, such as "your crash of peer 3", or "".
        harms: All harm. Bugs come first.
        doubts: The missing evidence, the main doubt first. Harm does not hide a doubt.
        evidence: What shows that the peers have recovered. It is empty if there is a doubt.
    """

    faults: str
    harms: tuple[FinalHarm, ...] = ()
    doubts: tuple[FinalDoubt, ...] = ()
    evidence: str = ""

"""The answer to the question "Did the system survive?", as the verdict and the page report it."""

from typing import Literal

import msgspec

#: - "survived": The guarantees were checked and hold, and the system has recovered.
#: - "beyond_limits": A client or data was harmed, by faults that exceed a stated limit.
#: - "broken": A guarantee failed within the limits.
#: - "unchecked": There is too little evidence, or recovery is not over.
FaultTolerance = Literal["survived", "beyond_limits", "broken", "unchecked"]


class ToleranceReport(msgspec.Struct, frozen=True):
    """Whether the peers have survived the faults of a run so far, with the evidence.

    Attributes:
        headline: The result in a few words, such as "Survived your crash of peer 9".
        evidence: What the result is based on, as text that follows `headline` after a colon.
        limit: The name of the limit that the faults exceeded, such as "no-quorum", or "".
        guarantee: The name of the property that is violated or undecided, or "".
        tick: The tick of the violation or the harm, if there is one.
        key: The key concerned, if any.
        transaction: The operation concerned, if any.
        exempt: The names of the violated properties for which the peers are not to blame.
        is_recovering: Whether the result is "unchecked" because recovery is not over.
    """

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

    @property
    def text(self) -> str:
        """The headline and the evidence as one text."""
        return f"{self.headline}: {self.evidence}"

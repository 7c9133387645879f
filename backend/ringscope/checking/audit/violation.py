"""A violation of a property, as the failure search reports it."""

import msgspec

from ringscope.checking.properties import PropertySummary
from ringscope.checking.properties.property import VerdictKind
from ringscope.events import OperationEnded


class Violation(msgspec.Struct, frozen=True):
    """A violation of a property in a run.

    Attributes:
        property: The name of the property.
        tick: The tick of the violation.
        text: A description of the problem.
        excuse: A sentence that says why the violated guarantee does not apply, or "" if it does.
        excuse_name: The name of the limit that the faults have exceeded, such as "split".
        kind: The category of the problem, such as "wrong-answer".
        key: The key concerned, if any.
        peers: The peers concerned, if any.
        transaction: The operation concerned, if any.
        claim: The node's invariant or liveness condition that is false, if any.
        place: The location of an exception, as `file:line`.
    """

    property: str
    tick: int
    text: str
    excuse: str = ""
    excuse_name: str = ""
    kind: VerdictKind = ""
    key: str | None = None
    peers: tuple[int, ...] = ()
    transaction: int | None = None
    claim: str = ""
    place: str = ""

    @classmethod
    def of(cls, verdict: PropertySummary, tick: int) -> "Violation":
        """Create a violation at `tick` from a property's failed `verdict`, with no exemption."""
        names = "kind", "key", "peers", "transaction", "claim", "place"
        subjects = {name: getattr(verdict, name) for name in names}
        return cls(verdict.name, tick, verdict.text, **subjects)

    @classmethod
    def of_wrong_answer(cls, answer: OperationEnded, text: str) -> "Violation":
        """Create a violation of consistency by `answer`, with no exemption."""
        return cls(
            "consistency",
            answer.tick,
            text,
            kind="wrong-answer",
            key=answer.key,
            peers=(answer.coordinator,),
            transaction=answer.transaction,
        )

"""A violation of a property, as the failure search reports it."""

import msgspec

from ringscope.history.properties import PropertySummary
from ringscope.history.properties.property import VerdictKind


class Violation(msgspec.Struct, frozen=True):
    """A property that a run violated first at `tick`; `text` states the problem.

    excuse: why no guarantee covers it, in a sentence; empty if one is broken.
    excuse_name: the name of that excuse.
    kind: what is wrong; key, peers, transaction: what that is about, if anything.
    claim: the author's claim that is false; place: the `file:line` of an exception.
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
        """Return the violation that `verdict` states, without an excuse."""
        names = "kind", "key", "peers", "transaction", "claim", "place"
        subjects = {name: getattr(verdict, name) for name in names}
        return cls(verdict.name, tick, verdict.text, **subjects)

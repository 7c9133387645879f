"""One kind of harm in a run, and whether a limit explains it."""

from typing import NamedTuple

from ringscope.checking.audit.exemptions.table import LOST_STATE, OUTSIDE, REASONS
from ringscope.checking.audit.report import FaultTolerance
from ringscope.checking.audit.unanswered import Limit, Unanswered
from ringscope.checking.audit.violation import Violation
from ringscope.support.phrasing import as_sentence

#: The kinds of findings that are not named after a property.
AUDIT_ERROR = "audit-error"
DAMAGED_KEYS = "damaged-keys"
UNHELD_KEYS = "unheld-keys"
TIMEOUTS = "timeouts"
TEST_TIMEOUTS = "test-timeouts"

#: What an exempt violation of each property means for the user. `{key}` is its key.
HARM = {
    "consistency": "a client got a wrong answer about {key}",
    "durability": "a write to {key} was lost",
    "replicas": "a replica of {key} lacks its copy",
    "progress": "an operation on {key} did not succeed",
    "completeness": "the member lists stay wrong",
    "agreement": "the member lists stay different",
}
#: The limits whose reason in a search is a guess, or names no key, as facts about a single run.
_LIMITS = {
    "lost-replicas": "all replicas that had {key} had crashed",
    "lost-holders": "all peers that had the last write to {key} had crashed",
    LOST_STATE: "more peers had lost their state than the node has to tolerate",
    "missed-write": "a write or a repair coincided with a fault or a change of the ring",
    "replicas-disagree": "an operation or a repair coincided with a fault or a change of the ring",
    "removed-for-good": "a live peer was removed after a fault",
}


class Finding(NamedTuple):
    """One kind of harm, with its first or worst example.

    Attributes:
        kind: Findings of the same kind are compared between a run and its control.
        result: "broken" for a bug, "beyond_limits" if `limit` explains the harm, and "unchecked" if
            neither is known.
        text: The harm, in one or more sentences.
        cases: How many keys or operations are harmed. It is 1 if they are not counted.
        timeouts: For missing answers, all these operations. The example comes first.
        is_invented: Whether a key has a value that nobody wrote, for which there is no exemption.
        is_unreadable: Whether the only damage is that keys get no answer.
        is_only_slow: Whether the missing answer comes after the scenario's timeout.
    """

    kind: str
    result: FaultTolerance
    text: str
    limit: Limit | None = None
    guarantee: str = ""
    tick: int | None = None
    key: str | None = None
    transaction: int | None = None
    cases: int = 1
    timeouts: tuple[Unanswered, ...] = ()
    is_invented: bool = False
    is_unreadable: bool = False
    is_only_slow: bool = False

    @classmethod
    def of(cls, violation: Violation) -> "Finding":
        """Return the finding for `violation`, which is a bug unless it has an exemption."""
        bug = cls(
            violation.property,
            "broken",
            violation.text,
            guarantee=violation.property,
            tick=violation.tick,
            key=violation.key,
            transaction=violation.transaction,
        )
        if not violation.excuse:
            return bug
        text = describe_harm(violation.property, violation.key)
        limit = limit_of(violation.excuse_name, violation.key)
        return bug._replace(result="beyond_limits", text=text, limit=limit)

    @property
    def is_measured(self) -> bool:
        """Whether this harm counts for the result of the run even if it is no bug."""
        # Outside the node's assumptions, a property gives no verdict. Damage is still measured.
        is_outside = self.limit is not None and self.limit.name == OUTSIDE
        return self.kind == DAMAGED_KEYS or not is_outside

    @property
    def is_planned(self) -> bool:
        """Whether these are timeouts of the course's test that its own faults explain."""
        return bool(self.timeouts) and all(entry.is_scripted for entry in self.timeouts)


def limit_of(exemption: str, key: str | None = None) -> Limit:
    """Return the limit that the exemption with this name stands for. `key` is the harmed key."""
    clause = _LIMITS.get(exemption, REASONS[exemption])
    return Limit(exemption, clause.format(key=_name_key(key)))


def describe_harm(guarantee: str, key: str | None) -> str:
    """Return the sentence of `HARM` for a violation of `guarantee` that is no bug."""
    return as_sentence(HARM[guarantee].format(key=_name_key(key)))


def _name_key(key: str | None) -> str:
    return f"key {key}" if key else "the data"

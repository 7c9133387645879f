"""`Step`, one action of a test while the test is being made."""

from dataclasses import dataclass, field

from ringscope.actions.action import Action
from ringscope.actions.operations import ClientOperation
from ringscope.analysis.exports.as_test.seen import SeenAction
from ringscope.simulation.faults.peers import Crash, Fail, Join, Leave, Restart

#: The course's tests give a store this many ticks to notice a crash and to repair its copies.
SETTLE_TICKS = 50
#: For this many ticks after a crash, no store has replaced the crashed replica yet.
EARLY_TICKS = 8
#: The course's parameters, which C++ cannot change.
REPLICAS = 3
QUORUM = 2


@dataclass
class Step:
    """One action of a test, and what is expected of it.

    Attributes:
        action: The action as the test has it.
        seen: The action of the saved run from which this step was made.
        is_early: Whether the action must happen before the latest crash is noticed.
        is_left_out: Whether the test only mentions the action in a comment.
        answers: The answers of which an operation must get one, such as "value black".
        conditions: The conditions that must become true within `SETTLE_TICKS`.
        notes: Comments that say why something is left out or not expected.
    """

    action: Action
    seen: SeenAction
    is_early: bool = False
    is_left_out: bool = False
    answers: tuple[str, ...] = ()
    conditions: list[str] = field(default_factory=list)
    notes: list[str] = field(default_factory=list)

    @property
    def key(self) -> str | None:
        """The key of an operation, or None for a fault."""
        return self.action.key if isinstance(self.action, ClientOperation) else None

    @property
    def is_crash(self) -> bool:
        """Whether the action crashes peers at once."""
        return isinstance(self.action, Fail | Crash)

    @property
    def changes_members(self) -> bool:
        """Whether the action adds peers to the group, or takes peers from it."""
        return self.is_crash or isinstance(self.action, Restart | Join | Leave)

    def leave_out(self, reason: str) -> None:
        """Replace the action by a comment. `reason` is a clause that can follow "because"."""
        self.is_left_out = True
        self.notes.append(f"{self.action.text} is left out, because {reason}.")


def list_kept(steps: list[Step]) -> list[Step]:
    """Return the steps that are not left out."""
    return [step for step in steps if not step.is_left_out]

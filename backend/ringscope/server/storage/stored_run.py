"""The database record of a run: its inputs, its progress, and the run that it branched from."""

from collections.abc import Iterable, Sequence
from typing import NamedTuple

import msgspec

from ringscope.analysis.runs.info import ActionInfo, RunInfo, RunState, run_info
from ringscope.server.ids import new_id, now
from ringscope.server.problems import invalid
from ringscope.simulation.inputs import RunInputs

#: The longest label, in characters.
MAX_LABEL = 80


class StoredRun(msgspec.Struct, frozen=True):
    """The database record of a run.

    Attributes:
        tick: The number of ticks that have been computed.
        speed: The requested ticks per second, where 0 means as fast as possible.
        error: Why the run is broken, or why the server paused it.
        parent: The id of the run that this run branched from, if any.
        forked_at: The number of ticks that it shares with its parent.
        label: A name for the run, given by a user or a lesson.
        owner: The hashed key of the guest who started it, or "" if no guest did.
        of_lesson: Whether a lesson started and labelled it.
    """

    id: str
    inputs: RunInputs
    tick: int
    state: RunState
    speed: float
    created: str
    error: str | None = None
    parent: str | None = None
    forked_at: int | None = None
    label: str = ""
    owner: str = ""
    of_lesson: bool = False

    def info(self, with_text: bool = True, injected: Sequence[ActionInfo] | None = None) -> RunInfo:
        """Return the run's settings and progress for clients.

        If `with_text` is false, long fields such as the scenario text are left empty. A caller
        that has already described the injected actions passes them as `injected`.
        """
        return run_info(
            self.inputs, self.id, self.tick, self.state, speed=self.speed, created=self.created,
            error=self.error, parent=self.parent, forked_at=self.forked_at, label=self.label,
            of_lesson=self.of_lesson, with_text=with_text, injected=injected,
        )  # fmt: skip


class RunEntry(NamedTuple):
    """A few fields of a `StoredRun`, and the `size` of its scenario and summary in bytes."""

    id: str
    owner: str
    parent: str | None
    size: int


def new_run(
    inputs: RunInputs,
    tick: int = 0,
    speed: float = 0.0,
    parent: str | None = None,
    forked_at: int | None = None,
    label: str = "",
    owner: str = "",
    of_lesson: bool = False,
) -> StoredRun:
    """Return the record of a new run that is paused at `tick`. Nothing is computed or stored.

    Raises `ProblemError` if the tick, speed or label is invalid.
    """
    if not 0 <= tick <= inputs.ticks:
        raise invalid(f"tick {tick} is not between 0 and {inputs.ticks}, the end of the run")
    return StoredRun(
        new_id(), inputs, tick, "paused", check_speed(speed), now(), None, parent, forked_at,
        check_label(label), owner, of_lesson,
    )  # fmt: skip


def family[Run: (StoredRun, RunEntry)](run: str, runs: Iterable[Run], guest: str = "") -> list[Run]:
    """Return the tree of branches that `run` belongs to, oldest first, starting with its root.

    Args:
        runs: Stored runs that include the whole tree, oldest first.
        guest: Identifies a caller without the token. Other guests' branches are left out, unless
            those guests own `run` or a run that it descends from.
    """
    by_id = {stored.id: stored for stored in runs}
    root = by_id[run]
    owners = {"", guest, root.owner}
    while root.parent in by_id:
        root = by_id[root.parent]
        owners.add(root.owner)
    members = {root.id: root}
    # One pass is enough, because a branch is younger than its parent.
    for stored in by_id.values():
        if stored.parent in members and stored.owner in owners:
            members[stored.id] = stored
    return list(members.values())


def check_label(label: str) -> str:
    """Return `label` without surrounding whitespace.

    Raises `ProblemError` if it is too long or contains unprintable characters.
    """
    label = label.strip()
    if len(label) > MAX_LABEL:
        raise invalid(f"a label can have at most {MAX_LABEL} characters, not {len(label)}")
    if not label.isprintable():
        raise invalid("a label must be a single line of printable characters")
    return label


def check_speed(speed: float) -> float:
    """Return `speed` unchanged, or raise `ProblemError` if it is out of range.

    A speed is in ticks per second, where 0 means as fast as possible.
    """
    if not 0 <= speed <= 10_000 or 0 < speed < 0.01:
        raise invalid(
            f"the speed must be 0, or between 0.01 and 10000 ticks per second, not {speed:g}"
        )
    return speed

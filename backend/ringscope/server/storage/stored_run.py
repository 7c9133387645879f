"""A run as the server stores it: its inputs, how far it has come, and its place in a family."""

from collections.abc import Iterable

import msgspec

from ringscope.runs.info import RunInfo, RunState, run_info
from ringscope.server.ids import new_id, now
from ringscope.server.problems import invalid
from ringscope.simulation.inputs import RunInputs

#: The longest label, in characters.
MAX_LABEL = 80


class StoredRun(msgspec.Struct, frozen=True):
    """A run of this server.

    `parent`: the run that it branched off after `forked_at` ticks. `label`: its name, given by a
    user. `error`: why it broke, or why the server paused it. `owner`: see `Caller.owner`.
    `of_lesson`: a lesson has started and labelled it.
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

    def info(self, with_text: bool = True) -> RunInfo:
        """Return what the page shows of the run; see `run_info`."""
        return run_info(
            self.inputs, self.id, self.tick, self.state, speed=self.speed, created=self.created,
            error=self.error, parent=self.parent, forked_at=self.forked_at, label=self.label,
            of_lesson=self.of_lesson, with_text=with_text,
        )  # fmt: skip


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
    """Return a new run, to be computed up to `tick` and paused there; raises `ProblemError`."""
    if not 0 <= tick <= inputs.ticks:
        raise invalid(f"tick {tick} is not between 0 and {inputs.ticks}, the end of the run")
    return StoredRun(
        new_id(), inputs, tick, "paused", check_speed(speed), now(), None, parent, forked_at,
        check_label(label), owner, of_lesson,
    )  # fmt: skip


def family(run: str, runs: Iterable[StoredRun], guest: str = "") -> list[StoredRun]:
    """Return the family of `run` among `runs`, which are sorted by age: the root, then branches.

    Without the branches of other guests than `guest`, unless `run` descends from one of theirs.
    """
    by_id = {one.id: one for one in runs}
    root = by_id[run]
    owners = {"", guest, root.owner}
    while root.parent in by_id:
        root = by_id[root.parent]
        owners.add(root.owner)
    members = {root.id: root}
    for one in by_id.values():  # a branch is younger than its parent
        if one.parent in members and one.owner in owners:
            members[one.id] = one
    return list(members.values())


def check_label(label: str) -> str:
    """Return `label` without blanks around it; raises `ProblemError` if it is not a label."""
    label = label.strip()
    if len(label) > MAX_LABEL:
        raise invalid(f"a label has at most {MAX_LABEL} characters, not {len(label)}")
    if not label.isprintable():
        raise invalid("a label consists of printable characters on one line")
    return label


def check_speed(speed: float) -> float:
    """Return `speed`, in ticks per second; raises `ProblemError` if it is not a speed.

    0: as fast as possible.
    """
    if not 0 <= speed <= 10_000 or 0 < speed < 0.01:
        raise invalid(f"a speed is 0 or from 0.01 to 10000 ticks a second, not {speed:g}")
    return speed

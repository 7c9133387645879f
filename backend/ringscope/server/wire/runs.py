"""Responses and Socket.IO events about live runs."""

import msgspec

from ringscope.analysis.runs.engine import RunGrade
from ringscope.analysis.runs.info import RunInfo, RunState
from ringscope.checking.history.run_history import History
from ringscope.server.wire.common import Problem
from ringscope.server.wire.scenarios import ServedFileList
from ringscope.simulation.snapshot import Snapshot


class Frame(msgspec.Struct, frozen=True, gc=False):
    """An update of a run's state, which is sent to the clients that watch the run.

    Attributes:
        number: The sequence number of the frame in its run. A client that misses a frame must send
            `watch` again.
        complete: Whether the frame stands alone. If not, `history` has only the changes since the
            previous frame, and `snapshot.keys` is null if the keys are unchanged. In a large group,
            `snapshot.ages` may then be null too.
        history: Null in the response to `seek`.
    """

    run: str
    number: int
    complete: bool
    state: RunState
    snapshot: Snapshot
    history: History | None


class StateHash(msgspec.Struct, frozen=True):
    """A hash of the whole state of peers and network after `tick` ticks."""

    tick: int
    hash: str


#: Payloads of the events that the server sends, by name.
SERVER_EVENTS: dict[str, type[msgspec.Struct]] = {
    "frame": Frame,
    "run": RunInfo,
    "grade": RunGrade,
    "gone": Problem,
    "files": ServedFileList,
}

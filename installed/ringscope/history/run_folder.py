"""The folder of a run: the three logs of the course's program, and a complete recording."""

from collections.abc import Iterable
from contextlib import ExitStack
from pathlib import Path

from ringscope.history.debug_log import DebugLog
from ringscope.history.message_counts import MessageCounts
from ringscope.history.recording import EventRecorder
from ringscope.output import check_output
from ringscope.scenario import Scenario
from ringscope.simulation.run import EventObserver, run

#: The files of a run, each with its kind of output.
_FILES = {"dbg.log": "log", "events.jsonl": "jsonl", "msgcount.log": "counts", "stats.log": "none"}


def write_run(
    scenario: Scenario,
    seed: int,
    folder: Path,
    observers: Iterable[EventObserver] = (),
    recorded: bool = True,
    until: int | None = None,
) -> None:
    """Run `scenario` and write dbg.log, stats.log, msgcount.log and events.jsonl to `folder`.

    Those of an earlier run are replaced.  stats.log is empty, as in the course's program.
    recorded: whether to write events.jsonl.
    until: first tick that is not run; None: run to the end.
    Raises `OSError` if a file cannot be written, or is none of such a run.
    """
    folder.mkdir(parents=True, exist_ok=True)
    for name, kind in _FILES.items():
        check_output(folder / name, kind)
    store = scenario.crud_test is not None
    counts = MessageCounts(store or scenario.membership == "NODE")  # nodes send in that layer
    with ExitStack() as files:
        log = files.enter_context(open(folder / "dbg.log", "w", encoding="utf-8", newline="\n"))
        all_observers: list[EventObserver] = [DebugLog(store, log), counts, *observers]
        # A recording of another run would mislead.
        (folder / "events.jsonl").unlink(missing_ok=True)
        if recorded:
            all_observers.append(
                EventRecorder(files.enter_context(open(folder / "events.jsonl", "wb")))
            )
        run(scenario, seed, all_observers, trace=recorded, counted=counts.layer, until=until)
    (folder / "stats.log").write_bytes(b"")
    (folder / "msgcount.log").write_text(counts.text(), encoding="utf-8", newline="\n")

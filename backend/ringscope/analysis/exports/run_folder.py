"""Write a run's output folder: the three logs of the course's program, and a recording."""

from collections.abc import Iterable
from contextlib import ExitStack, nullcontext, suppress
from pathlib import Path

from ringscope.analysis.exports.message_counts import MessageCounts
from ringscope.analysis.exports.recording import EventRecorder
from ringscope.checking.course.debug_log import DebugLog
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.observed_run import EventObserver, deferred_gc
from ringscope.simulation.scenario import Scenario, ScenarioError
from ringscope.simulation.scenario.recorded import load_run
from ringscope.support.output import check_output, writing_log

_LOGS = ("dbg.log", "msgcount.log", "stats.log")


def write_run(
    scenario: Scenario,
    seed: int,
    folder: Path,
    observers: Iterable[EventObserver] = (),
    recorded: bool = True,
    until: int | None = None,
) -> None:
    """Run `scenario` and write dbg.log, stats.log, msgcount.log and events.jsonl to `folder`.

    The files of an earlier run are replaced. stats.log is empty, as in the course's program.

    Args:
        recorded: Whether to write events.jsonl. If false, an old events.jsonl is deleted.
        until: The tick before which the run stops, or None to run to the end.

    Raises:
        OSError: If a file cannot be written, or if it exists and Ringscope did not write it.
    """
    folder.mkdir(parents=True, exist_ok=True)
    _check_folder(folder, scenario, seed)
    store = scenario.crud_test is not None
    # Users' nodes send all their messages in the store's layer.
    counts = MessageCounts(store or scenario.membership == "NODE")
    # A user's code may create reference cycles in every tick, which would fill a long run's memory.
    collector = nullcontext() if scenario.code else deferred_gc()
    with collector, ExitStack() as files:
        files.enter_context(writing_log(folder / "dbg.log"))
        log = files.enter_context(open(folder / "dbg.log", "w", encoding="utf-8", newline="\n"))
        all_observers: list[EventObserver] = [DebugLog(store, log), counts, *observers]
        # A recording from an earlier run could be mistaken for a recording of this run.
        (folder / "events.jsonl").unlink(missing_ok=True)
        if recorded:
            recording = files.enter_context(open(folder / "events.jsonl", "wb"))
            all_observers.append(EventRecorder(recording, hides_code=scenario.code is not None))
        RunInputs.of(scenario, seed).run(all_observers, until, trace=recorded, counted=counts.layer)
    (folder / "stats.log").write_bytes(b"")
    with writing_log(folder / "msgcount.log"):
        (folder / "msgcount.log").write_text(counts.text(), encoding="utf-8", newline="\n")


def _check_folder(folder: Path, scenario: Scenario, seed: int) -> None:
    """Raise `FileExistsError` if a run would overwrite files in `folder` that are not Ringscope's.

    Logs are normally recognised by their checksums, but releases before 0.8 stored none. So we also
    accept a log if a rerun reproduces it. We rerun the folder's recording, or `scenario` with
    `seed` if there is no usable recording.
    """
    check_output(recording := folder / "events.jsonl", "jsonl")
    unknown: dict[str, FileExistsError] = {}
    for name in _LOGS:
        try:
            check_output(folder / name, "log")
        except FileExistsError as error:
            unknown[name] = error
    if not unknown:
        return
    with suppress(ScenarioError):
        if recording.is_file() and (earlier := load_run(recording)):
            scenario = earlier
            seed = earlier.seed
    from filecmp import cmp
    from tempfile import TemporaryDirectory

    with TemporaryDirectory() as temporary:
        write_run(scenario, seed, Path(temporary), recorded=False)
        for name, refusal in unknown.items():
            if not cmp(folder / name, Path(temporary, name), shallow=False):
                raise refusal

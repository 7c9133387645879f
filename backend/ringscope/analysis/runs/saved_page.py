"""Save a run as a single HTML file that works without a server or a network.

The file holds the history, and the snapshot and grade after every tick. To save space, each
snapshot after the first is stored as a difference from the previous one, and a grade is stored only
when it changes. `frontend/src/run/savedSource.ts` reconstructs them.

The data is compressed JSON in base64, so nothing in it can be mistaken for markup. A content
security policy in the file allows only the page's own script, and blocks all network requests.
"""

import hashlib
import zlib
from base64 import b64encode
from collections.abc import Callable, Iterator, Sequence
from contextlib import closing
from html import escape
from pathlib import Path
from typing import Any

import msgspec
from msgspec.structs import asdict, replace

from ringscope.analysis.exports.traces import ExportTooLargeError
from ringscope.analysis.lessons.forms import Lesson
from ringscope.analysis.runs.engine import RunEngine, RunGrade
from ringscope.analysis.runs.info import RunInfo, run_info
from ringscope.analysis.stories.build import build_story
from ringscope.analysis.why.explanation import Explanation
from ringscope.analysis.why.operation import explain
from ringscope.analysis.why.other_run import conf_without
from ringscope.analysis.why.programs import with_output
from ringscope.checking.course.official import GRADED_PEERS
from ringscope.checking.history.message_tracker import MessageQuery, MessageSelection, MessageWindow
from ringscope.checking.history.plots import PLOTS, PlotlyFigure
from ringscope.checking.history.run_history import History
from ringscope.checking.properties.key_histories import KeyHistories
from ringscope.events import AnyEvent
from ringscope.simulation.checkpoints import CHECKPOINT_INTERVAL
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.observed_run import deferred_gc
from ringscope.simulation.rerun import ComputedTick, Rerun
from ringscope.simulation.scenario import parse_scenario
from ringscope.simulation.snapshot import KeyViewCache, Snapshot
from ringscope.support.private_code import hide_code_in_json
from ringscope.support.system.files import holding_lock, is_locked
from ringscope.support.yielding import yielding

#: The directory that contains the built frontend.
STATIC_DIR = Path(__file__).parents[2] / "server" / "static"
#: The limit on peers squared times ticks. More would make a file of tens of megabytes.
MAX_CELLS = 2_000_000
#: The maximum number of keys whose histories are saved. Keys that violate consistency come first.
MAX_SAVED_KEYS = 1_000
#: If a run has more messages than this, none of them are saved.
MAX_SAVED_MESSAGES = 50_000
#: The maximum number of explained operations. Wrong answers come first, then unsuccessful ones.
MAX_EXPLAINED = 300
#: The maximum number of explained expectations. Those that have not passed come first.
MAX_EXPLAINED_EXPECTATIONS = 30
#: The maximum number of saved "what if" runs, each of which omits the causes in an explanation.
#: Those for violated properties come first, then those for the worst operations.
MAX_OTHER_RUNS = 4
#: Fields of a `Snapshot` that are lists with few changes per tick.
_LISTS = ("peers", "keys")


class SaveError(ValueError):
    """Raised if a run cannot be saved as an HTML file. The message explains why."""


class SavedOtherRun(msgspec.Struct, frozen=True):
    """A "what if" version of a saved run, without the faults that caused some problem in it.

    `pictures` holds snapshots as in `SavedRun`, but only for the start and the ticks that matter to
    the problem.
    """

    history: History
    pictures: Sequence[dict[str, Any]]


class SavedRun(msgspec.Struct, frozen=True):
    """All data of a run that is embedded in its saved HTML file.

    Attributes:
        pictures: The fields of the first `Snapshot`, then the changed fields for each tick.
        grades: The first grade and each changed grade, in chronological order.
        messages: The messages of the run, or None if there are too many.
        plots: Plotly figures by name, for programs that read the file.
        why: Explanations, by the query string that would request them from the server.
        other_runs: The "what if" runs, by the `other_run` field of their explanations.
    """

    info: RunInfo
    history: History
    pictures: Sequence[dict[str, Any]]
    grades: Sequence[RunGrade]
    consistency: KeyHistories
    story: Lesson
    messages: MessageWindow | None
    plots: dict[str, PlotlyFigure]
    why: dict[str, Explanation]
    other_runs: dict[str, SavedOtherRun] = {}


def save_run(
    inputs: RunInputs, info: RunInfo, yield_now: Callable[[], object] = lambda: None
) -> SavedRun:
    """Compute the run `inputs` up to `info.tick`, and return the data for its saved HTML file.

    `yield_now` is called after every tick. Raises `ExportTooLargeError` if the run is too large,
    and `SaveError` if a tick fails.
    """
    check_size(inputs.peers, info.tick)
    rerun = inputs.rerun(info.tick, yield_now)
    # The story and the explanations examine the same operations, so they share this cache.
    rerun.cache.alternatives = {}
    recorder = _Recorder(inputs, info.id, rerun)
    *_, story = build_story(rerun, recorder.ticks(), recorder.engine.history_builder.monitor)
    history = recorder.engine.history()
    keys = recorder.engine.keys(info.tick, max_keys=MAX_SAVED_KEYS)
    wrong = {key.misplaced[-1] for key in keys.keys if key.misplaced}
    worst_first = sorted(
        history.operations,
        key=lambda op: (op.transaction not in wrong, op.outcome in (None, "success")),
    )
    explanations = explain(rerun, [op.transaction for op in worst_first[:MAX_EXPLAINED]])
    why = {f"operation={transaction}": answer for transaction, answer in explanations.items()}
    violated = {change.name for change in history.properties if change.standing == "violated"}
    for name in sorted(violated):
        from ringscope.analysis.why.violation import WhyProperty  # Most runs need not import this.

        why[f"violated={name}"] = with_output(WhyProperty(name).answer(rerun), rerun)
    why = _explain_expectations(recorder.grades[-1], rerun) | why
    why, other_runs = _with_other_runs(why, inputs, history, yield_now)
    return SavedRun(
        info, history, recorder.pictures, recorder.grades, keys, story, recorder.messages,
        {name: draw(history) for name, draw in PLOTS.items()},
        why, other_runs,
    )  # fmt: skip


def _explain_expectations(grade: RunGrade, rerun: Rerun) -> dict[str, Explanation]:
    """Explain the expectations that have a result, and return the answers by their queries."""
    decided = [check for check in grade.expectations.checks if check.result_at is not None]
    decided.sort(key=lambda check: check.passed is True)
    why = {}
    for check in decided[:MAX_EXPLAINED_EXPECTATIONS]:
        from ringscope.analysis.why.expectation import explain_expectation

        assert check.expectation is not None
        answer = explain_expectation(check, rerun)
        why[f"check=line-{check.expectation.line}"] = with_output(answer, rerun)
    return why


def _with_other_runs(
    why: dict[str, Explanation],
    inputs: RunInputs,
    history: History,
    yield_now: Callable[[], object],
) -> tuple[dict[str, Explanation], dict[str, SavedOtherRun]]:
    """Compute up to `MAX_OTHER_RUNS` "what if" runs, each without the causes of one problem.

    Returns a copy of `why` whose explanations refer to these runs, and the runs by scenario text.
    """
    ends = {op.transaction: op.ended for op in history.operations}
    confs: dict[tuple[str, ...], str] = {}  # The scenario text for each set of causes.
    ticks: dict[str, set[int]] = {}
    found = dict(why)
    for query, answer in sorted(why.items(), key=lambda item: item[0].startswith("operation=")):
        causes = tuple(answer.without)
        if causes and causes not in confs and len(ticks) < MAX_OTHER_RUNS:
            confs[causes] = conf_without(inputs, causes)
        if conf := confs.get(causes):
            shown = answer.tick, ends.get(answer.transaction), *(step.tick for step in answer.steps)
            ticks.setdefault(conf, set()).update(tick for tick in shown if tick is not None)
            found[query] = replace(answer, other_run=conf)
    others = {
        conf: _other_run(RunInputs.of(parse_scenario(conf, inputs.name)), shown, yield_now)
        for conf, shown in ticks.items()
    }
    return found, others


def _other_run(
    inputs: RunInputs, ticks: set[int], yield_now: Callable[[], object]
) -> SavedOtherRun:
    engine = RunEngine(inputs, "")
    with closing(engine.cluster) as cluster:
        before = cluster.snapshot()
        pictures = [asdict(before)]
        end = min(max(ticks) + 1, inputs.ticks)
        while cluster.tick < end:
            # Ticks without a picture are computed in batches, which is faster.
            next_picture = min(tick for tick in ticks if tick >= cluster.tick)
            if error := engine.advance(min(next_picture + 1, end)):
                raise SaveError(
                    "The run cannot be saved. Ringscope repeated the run without one of the root "
                    f"causes in the explanation, and this repeated run failed: {error}."
                )
            if cluster.tick - 1 in ticks:
                after = cluster.snapshot()
                pictures.append(difference(before, after))
                before = after
            yield_now()
        return SavedOtherRun(engine.history(), pictures)


class _Recorder:
    """Computes a run once, and records the `pictures`, `grades` and `messages` for `SavedRun`."""

    def __init__(self, inputs: RunInputs, run: str, rerun: Rerun) -> None:
        self._rerun = rerun
        self._injected = bool(inputs.lines)
        self._events: list[AnyEvent] = []  # The events of the current tick.
        self.engine = RunEngine(inputs, run, also=[self])
        self.engine.report_prints()
        self._snapshot = self.engine.cluster.snapshot()
        self._key_views = KeyViewCache()
        self.pictures = [asdict(self._snapshot)]
        self.grades = [self.engine.grade(0, self._injected)]
        self.messages: MessageWindow | None = None

    def on_event(self, event: AnyEvent) -> None:
        self._events.append(event)

    def ticks(self) -> Iterator[ComputedTick]:
        """Compute, record and yield each tick. Raises `SaveError` if a tick fails."""
        rerun = self._rerun
        cluster = self.engine.cluster
        sent = 0
        messages = MessageSelection(MessageQuery(0, rerun.until, limit=MAX_SAVED_MESSAGES), rerun)
        for number in range(rerun.until):
            cluster.trace = sent <= MAX_SAVED_MESSAGES
            self._events = []
            if error := self.engine.advance(number + 1):
                raise SaveError(f"The run cannot be saved: {error}.")
            tick = ComputedTick(cluster, number, self._events)
            # Explanations go back to notable events, so a long quiet phase needs no checkpoints.
            rerun.cache.on_tick(tick, self.engine.ticks_since_mark <= 2 * CHECKPOINT_INTERVAL)
            if cluster.trace:
                messages.on_tick(tick)
                sent += cluster.network.sent + cluster.network.lost
            self._record(number + 1)
            yield tick
            rerun.yield_now()
        if sent <= MAX_SAVED_MESSAGES:
            window = messages.window()
            if window.every == 1:
                self.messages = window

    def _record(self, tick: int) -> None:
        before = self._snapshot
        self._snapshot = self.engine.cluster.snapshot(keys=self._key_views)
        self.pictures.append(difference(before, self._snapshot))
        with yielding(self._rerun.yield_now):
            grade = self.engine.grade(tick, self._injected)
        if replace(grade, tick=self.grades[-1].tick) != self.grades[-1]:
            self.grades.append(grade)


def check_size(peers: int, ticks: int) -> None:
    """Raise `ExportTooLargeError` if a run of `ticks` ticks with `peers` peers cannot be saved."""
    if peers > GRADED_PEERS:
        raise ExportTooLargeError(
            f"A run of {peers} peers does not fit in one HTML file. The limit is {GRADED_PEERS} "
            "peers. Save the run as .conf or events.jsonl instead."
        )
    max_ticks = MAX_CELLS // max(1, peers) ** 2
    if ticks > max_ticks:
        raise ExportTooLargeError(
            f"{ticks} ticks of {peers} peers do not fit in one HTML file. The limit for this many "
            f"peers is {max_ticks} ticks. Save the run as .conf or events.jsonl instead."
        )


def difference(before: Snapshot, after: Snapshot) -> dict[str, Any]:
    """Return the fields of `after` that differ from `before`, by name.

    A changed `peers` or `keys` list is encoded as `{"at": indexes, "to": new elements}` if its
    length is unchanged, and as `{"all": elements}` otherwise.
    """
    changed: dict[str, Any] = {}
    for field in Snapshot.__struct_fields__:
        old = getattr(before, field)
        new = getattr(after, field)
        if old != new:
            changed[field] = _elements(old, new) if field in _LISTS else new
    return changed


def _elements(old: Sequence[Any] | None, new: Sequence[Any] | None) -> dict[str, Any]:
    if old is None or new is None or len(old) != len(new):
        return {"all": new}
    at = [i for i in range(len(new)) if old[i] != new[i]]
    return {"at": at, "to": [new[i] for i in at]}


# --- the file -------------------------------------------------------------------------------------


#: This level is a third faster than the default, and makes the file 2 % larger.
_ZLIB_LEVEL = 5

_PAGE = """<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'; \
img-src data: blob:; script-src 'sha256-{digest}'; base-uri 'none'; form-action 'none'">
<title>{title}</title>
<style>{style}</style>
</head>
<body>
<div id="app"></div>
<noscript>Please enable JavaScript to see this saved run.</noscript>
<script id="run" type="text/plain">{run}</script>
<script type="module">{script}</script>
</body>
</html>
"""


def saved_page(saved: SavedRun, static: Path = STATIC_DIR, *, with_code: bool = False) -> str:
    """Return a self-contained HTML page for `saved`.

    Only `with_code` keeps the source lines and local paths in its messages.
    Raises `SaveError` if the directory `static` does not contain the built frontend.
    """
    script = _read_built(static, "page.js")
    style = _read_built(static, "page.css")
    # The script and the style must not contain their closing tag, or an HTML comment that hides it.
    script = script.replace("<!--", r"\x3C!--").replace("</script", r"\x3C/script")
    data = msgspec.json.encode(saved)
    if saved.info.node and not with_code:
        data = hide_code_in_json(data)
    return _PAGE.format(
        digest=b64encode(hashlib.sha256(script.encode()).digest()).decode(),
        title=escape(f"{saved.info.name} · Ringscope"),
        style=style.replace("</style", r"\3C/style"),
        run=b64encode(zlib.compress(data, _ZLIB_LEVEL)).decode(),
        script=script,
    )


def is_saved_page_building() -> bool:
    """Return whether `make run` is still building the script that saved pages contain."""
    return is_locked(STATIC_DIR / "offline")


def _read_built(static: Path, name: str) -> str:
    try:
        return (static / "offline" / name).read_text(encoding="utf-8")
    except FileNotFoundError:
        raise SaveError(
            "The run cannot be saved as HTML, because the dashboard has not been built; build it "
            "with `make setup`."
        ) from None


def whole_page(inputs: RunInputs, static: Path = STATIC_DIR, *, with_code: bool = False) -> str:
    """Compute the run `inputs` to its end, and return it as a self-contained HTML page.

    Raises `ExportTooLargeError` if the run is too large, and `SaveError` if a tick fails or the
    frontend has not been built.
    """
    if is_locked(static / "offline"):
        with holding_lock(static / "offline", "Waiting until the page for saved runs is built ..."):
            pass
    info = run_info(inputs, inputs.run_id, inputs.ticks, "finished")
    with deferred_gc():
        return saved_page(save_run(inputs, info), static, with_code=with_code)

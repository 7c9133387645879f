"""A run as one HTML file that opens anywhere, without a server and without a network.

It holds the snapshot after every tick, the history, and the grade at every tick. Of each snapshot
but the first, only what differs from the one before is stored, and of the grades only those that
differ from the last. The page puts them together again (`frontend/src/run/savedSource.ts`).

The data are JSON, compressed, in base64, so nothing in them can be taken for markup. A content
security policy inside the file allows no script but the page's own, and loads nothing.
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
from msgspec.structs import replace

from ringscope.course.official import GRADED_PEERS
from ringscope.events import AnyEvent
from ringscope.exports.traces import ExportTooLargeError
from ringscope.history.message_tracker import MessageQuery, MessageSelection, MessageWindow
from ringscope.history.plots import PLOTS, PlotlyFigure
from ringscope.history.properties.key_histories import KeyHistories
from ringscope.history.run_history import History
from ringscope.runs.engine import RunEngine, RunGrade
from ringscope.runs.info import RunInfo, run_info
from ringscope.scenario import parse_scenario
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.play import deferred_gc
from ringscope.simulation.rerun import ComputedTick, Rerun
from ringscope.simulation.snapshot import KeyViewCache, Snapshot
from ringscope.teaching.lessons.lesson_file import Lesson
from ringscope.teaching.story.build import build_story
from ringscope.why.explanation import Explanation
from ringscope.why.operation import explain
from ringscope.why.other_run import with_other_run
from ringscope.why.programs import with_output
from ringscope.why.violation import WhyProperty

#: Where the frontend is built to.
STATIC_DIR = Path(__file__).parents[1] / "server" / "static"
#: Cells of all member matrices together; more would make a file of tens of megabytes.
MAX_CELLS = 2_000_000
#: Keys whose order of operations is stored, those that violate consistency first.
MAX_SAVED_KEYS = 1_000
#: The messages of a run that has more are left out.
MAX_SAVED_MESSAGES = 50_000
#: Operations that are explained, those with a wrong answer or without success first.
MAX_EXPLAINED = 300
#: Runs without the causes of an explanation that are stored, those of the worst operations first.
MAX_OTHER_RUNS = 4
#: Fields of a `Snapshot` that are lists with few changes per tick.
_LISTS = ("peers", "keys")


class SaveError(ValueError):
    """The run cannot be saved now; the message says why."""


class SavedOtherRun(msgspec.Struct, frozen=True):
    """A run without some causes. `pictures`: as in `SavedRun`, but only for the ticks of steps."""

    history: History
    pictures: Sequence[dict[str, Any]]


class SavedRun(msgspec.Struct, frozen=True):
    """The content of the file.

    `pictures`: a `Snapshot`, then one `difference` per tick. `grades`: in order of tick.
    `messages`: None if there are too many. `plots`: figures by name, for programs that read the
    file. `why`: explanations by the query that asks the server for them. `other_runs`: by their
    `other_run`.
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
    """Compute the run `inputs` up to the tick of its `info`, and return what its page contains.

    `yield_now` is called after every tick. Raises `ExportTooLargeError` and `SaveError`.
    """
    check_size(inputs.peers, info.tick)
    rerun = inputs.rerun(info.tick, yield_now)
    rerun.cache.alternatives = {}  # story and explanations ask about the same operations
    recorder = _Recorder(inputs, info.id, rerun)
    *_, story = build_story(rerun, recorder.ticks(), recorder.engine.history_builder.monitor)
    history, keys = (
        recorder.engine.history(),
        recorder.engine.keys(info.tick, max_keys=MAX_SAVED_KEYS),
    )
    wrong = {key.misplaced[-1] for key in keys.keys if key.misplaced}
    worst_first = sorted(
        history.operations,
        key=lambda one: (one.transaction not in wrong, one.outcome in (None, "success")),
    )
    explanations = explain(rerun, [one.transaction for one in worst_first[:MAX_EXPLAINED]])
    why = {f"operation={transaction}": answer for transaction, answer in explanations.items()}
    violated = {one.name for one in history.properties if one.standing == "violated"}
    for name in sorted(violated):
        why[f"violated={name}"] = with_output(WhyProperty(name).answer(rerun), rerun)
    why, other_runs = _with_other_runs(why, inputs, history, yield_now)
    return SavedRun(
        info, history, recorder.pictures, recorder.grades, keys, story, recorder.messages,
        {name: draw(history) for name, draw in PLOTS.items()},
        why, other_runs,
    )  # fmt: skip


def _with_other_runs(
    why: dict[str, Explanation],
    inputs: RunInputs,
    history: History,
    yield_now: Callable[[], object],
) -> tuple[dict[str, Explanation], dict[str, SavedOtherRun]]:
    """Return the explanations with their `other_run`, as far as these are stored, and the runs."""
    ends = {one.transaction: one.ended for one in history.operations}
    confs: dict[tuple[str, ...], str] = {}  # by the causes
    ticks: dict[str, set[int]] = {}
    found = dict(why)
    for query, one in sorted(why.items(), key=lambda item: item[0].startswith("operation=")):
        causes = tuple(one.without)
        if causes and causes not in confs and len(ticks) < MAX_OTHER_RUNS:
            confs[causes] = with_other_run(one, inputs).other_run
        if conf := confs.get(causes):
            shown = one.tick, ends.get(one.transaction), *(step.tick for step in one.steps)
            ticks.setdefault(conf, set()).update(tick for tick in shown if tick is not None)
            found[query] = replace(one, other_run=conf)
    others = {
        conf: _other_run(RunInputs.of(parse_scenario(conf, inputs.name)), shown, yield_now)
        for conf, shown in ticks.items()
    }
    return found, others


def _other_run(
    inputs: RunInputs, ticks: set[int], yield_now: Callable[[], object]
) -> SavedOtherRun:
    engine = RunEngine(inputs, "")
    with closing(cluster := engine.cluster):
        before = cluster.snapshot()
        pictures = [_fields(before)]
        for tick in range(min(max(ticks) + 1, inputs.ticks)):
            if error := engine.advance(tick + 1):
                raise SaveError(f"The run cannot be saved: without a root cause, {error}.")
            if tick in ticks:
                pictures.append(difference(before, before := cluster.snapshot()))
            yield_now()
        return SavedOtherRun(engine.history(), pictures)


class _Recorder:
    """Computes a run once for the `pictures`, `grades` and `messages` of a `SavedRun`."""

    def __init__(self, inputs: RunInputs, run: str, rerun: Rerun) -> None:
        self._rerun, self._injected = rerun, bool(inputs.lines)
        self._events: list[AnyEvent] = []  # of this tick
        self.engine = RunEngine(inputs, run, also=[self])
        self.engine.report_prints()
        self._snapshot, self._key_views = self.engine.cluster.snapshot(), KeyViewCache()
        self.pictures = [_fields(self._snapshot)]
        self.grades = [self.engine.grade(0, self._injected)]
        self.messages: MessageWindow | None = None

    def on_event(self, event: AnyEvent) -> None:
        """Keep `event` for the end of its tick."""
        self._events.append(event)

    def ticks(self) -> Iterator[ComputedTick]:
        """Compute and record the ticks, and yield each; raises `SaveError`."""
        rerun, cluster, sent = self._rerun, self.engine.cluster, 0
        messages = MessageSelection(MessageQuery(0, rerun.until, limit=MAX_SAVED_MESSAGES), rerun)
        for number in range(rerun.until):
            cluster.trace, self._events = sent <= MAX_SAVED_MESSAGES, []
            if error := self.engine.advance(number + 1):
                raise SaveError(f"The run cannot be saved: {error}.")
            tick = ComputedTick(cluster, number, self._events)
            rerun.cache.on_tick(tick)
            if cluster.trace:
                messages.on_tick(tick)
                sent += cluster.network.sent + cluster.network.lost
            self._record(number + 1)
            yield tick
            rerun.yield_now()
        if sent <= MAX_SAVED_MESSAGES and (window := messages.window()).every == 1:
            self.messages = window

    def _record(self, tick: int) -> None:
        before, self._snapshot = self._snapshot, self.engine.cluster.snapshot(keys=self._key_views)
        self.pictures.append(difference(before, self._snapshot))
        grade = self.engine.grade(tick, self._injected)
        if replace(grade, tick=self.grades[-1].tick) != self.grades[-1]:
            self.grades.append(grade)


def check_size(peers: int, ticks: int) -> None:
    """Raise `ExportTooLargeError` if a run of `ticks` ticks with `peers` peers cannot be saved."""
    if peers > GRADED_PEERS:
        raise ExportTooLargeError(
            f"A run of {peers} peers does not fit in one HTML file, which takes at most "
            f"{GRADED_PEERS}; keep its .conf or its events.jsonl instead."
        )
    max_ticks = MAX_CELLS // max(1, peers) ** 2
    if ticks > max_ticks:
        raise ExportTooLargeError(
            f"{ticks} ticks of {peers} peers do not fit in one HTML file, which takes {max_ticks} "
            "of them; keep its .conf or its events.jsonl instead."
        )


def difference(before: Snapshot, after: Snapshot) -> dict[str, Any]:
    """Return the fields of `after` that differ from `before`.

    Lists of peers and keys that are as long as before are `{"at": indices, "to": new elements}`,
    others `{"all": elements}`.
    """
    changed: dict[str, Any] = {}
    for field in Snapshot.__struct_fields__:
        old, new = getattr(before, field), getattr(after, field)
        if old != new:
            changed[field] = _elements(old, new) if field in _LISTS else new
    return changed


def _elements(old: Sequence[Any] | None, new: Sequence[Any] | None) -> dict[str, Any]:
    if old is None or new is None or len(old) != len(new):
        return {"all": new}
    at = [i for i, pair in enumerate(zip(old, new, strict=True)) if pair[0] != pair[1]]
    return {"at": at, "to": [new[i] for i in at]}


def _fields(snapshot: Snapshot) -> dict[str, Any]:
    return {field: getattr(snapshot, field) for field in Snapshot.__struct_fields__}


# --- the file -------------------------------------------------------------------------------------


#: A third faster than the default, for a file that is 2 % larger.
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
<noscript>This saved run is drawn with JavaScript; please switch it on.</noscript>
<script id="run" type="text/plain">{run}</script>
<script type="module">{script}</script>
</body>
</html>
"""


def saved_page(saved: SavedRun, static: Path = STATIC_DIR) -> str:
    """Return `saved` as HTML; raises `SaveError` if the page has not been built."""
    script, style = _read_built(static, "page.js"), _read_built(static, "page.css")
    # Neither may contain the end of its element, or a comment that hides it.
    script = script.replace("<!--", r"\x3C!--").replace("</script", r"\x3C/script")
    return _PAGE.format(
        digest=b64encode(hashlib.sha256(script.encode()).digest()).decode(),
        title=escape(f"{saved.info.name} · Ringscope"),
        style=style.replace("</style", r"\3C/style"),
        run=b64encode(zlib.compress(msgspec.json.encode(saved), _ZLIB_LEVEL)).decode(),
        script=script,
    )


def _read_built(static: Path, name: str) -> str:
    try:
        return (static / "offline" / name).read_text(encoding="utf-8")
    except FileNotFoundError:
        raise SaveError(
            "This copy of Ringscope has no page to put a run in; build it with `make setup`."
        ) from None


def whole_page(inputs: RunInputs, static: Path = STATIC_DIR) -> str:
    """Return the run `inputs`, played to its end, as HTML.

    Raises `ExportTooLargeError`, and `SaveError` if the page has not been built.
    """
    info = run_info(inputs, inputs.run_id, inputs.ticks, "finished")
    with deferred_gc():
        return saved_page(save_run(inputs, info), static)

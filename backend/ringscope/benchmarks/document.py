"""Update the tables and plots in a Markdown document with the results of a benchmark run.

`ringscope bench --document FILE` replaces the text between a marker and the next `<!-- end -->`.
The markers are `<!-- figures -->`, `<!-- machine -->` and `<!-- versus -->`. The plots go to the
document's folder. To use results that were saved with `--json`, run:

    python -m ringscope.benchmarks.document RESULTS.json FILE
"""

import re
import sys
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any, NamedTuple

import msgspec
import plotly.graph_objects as go
from plotly.offline import get_plotlyjs

from ringscope.benchmarks.browser import CannotMeasureError, browsing
from ringscope.benchmarks.measure import FULL, BenchmarkResults, Measurement, number
from ringscope.support.output import check_output

# --- Tables ---------------------------------------------------------------------------------------

_BLOCK = re.compile(r"(<!-- (figures|machine|versus) -->\n).*?<!-- end -->", re.DOTALL)
#: The benchmarks that the table and the plots need.
NEEDED = (
    "scenario", "store", "campaign", "membership", "operations", "grading", "search", "nodes",
    "viewers", "lecture", "abuse", "rewind", "page", "waits", "results", "injection", "solutions",
)  # fmt: skip


class Headline(NamedTuple):
    """The names of the measurements to show in one row of the results table. "" is an empty cell.

    Attributes:
        warm: The measurement of Ringscope without its start-up, such as "scenario.10".
        command: The measurement of the whole `ringscope` command, including start-up.
        reference: The measurement of the course's C++ program.
        ratio: The measurement of Ringscope's speed relative to the C++ program.
    """

    warm: str = ""
    command: str = ""
    reference: str = ""
    ratio: str = ""


_COLUMNS = ("work", "warm", "whole command", "C++ process", "times as fast as C++")
#: The rows of the table, by label. They show the measurements that matter most to users.
HEADLINES = {
    **{
        f"run of {peers} peers": Headline(
            f"scenario.{peers}", f"command.{peers}", f"reference.scenario.{peers}",
            f"ratio.scenario.{peers}",
        )
        for peers in FULL.versus
    },
    "9,000 creates": Headline(
        "store.9000.rate", "", "reference.store.9000.rate", "ratio.store.9000"
    ),
    "1,000 graded runs (Ringscope on all cores, C++ on one)": Headline(
        "", "campaign", "reference.campaign", "ratio.campaign"
    ),
    "`run read`": Headline(command="wait.run"),
    "`grade read`": Headline(command="wait.grade.read"),
    "`grade`": Headline("grade.seed", "wait.grade"),
    "`grade gossip`, a node in Python": Headline(command="wait.grade.node"),
    "`why --failed`, 32 operations": Headline(command="wait.why"),
    "`hunt`; the command tries 84 schedules": Headline("search", "wait.hunt"),
    "`hunt store`; the command shrinks a finding": Headline("node.search", "wait.finding"),
    "`export read` as HTML": Headline(command="wait.export"),
    "`export` of 1,000 operations as HTML": Headline(command="wait.export.busy"),
    "`sweep` of 40 runs": Headline(command="wait.sweep"),
    "ten jumps in a run of 1,000 operations": Headline(command="wait.jumps"),
    **{
        f"`grade {name}/` after an edit, relative to the course's script": Headline(
            command=f"solution.{name}.edited.share"
        )
        for name in ("mp1", "mp2")
    },
    "`grade mp2/` once more, relative to that grading": Headline(
        command="solution.mp2.unchanged.share"
    ),
    "result per tick after 40 splits, relative to 10": Headline("result.splits.growth"),
    "the same with busy clients": Headline("result.load.growth"),
    "one of 1,000 injected actions, relative to one of 100": Headline("injection.growth"),
    "run of 1,000 peers": Headline("scenario.1000.default"),
    "tick of 1,000 peers": Headline("membership.1000.default"),
    "tick of 10,000 peers": Headline("membership.10000.default"),
    "memory of 10,000 peers": Headline("membership.10000.memory"),
    "10,000 operations": Headline("store.10000"),
    "speed with many more operations, relative to 10,000": Headline("store.linear"),
    "the example `store.py`": Headline("node.store"),
    "delay of a frame for 50 viewers, 95th percentile": Headline("viewers.p95"),
    "counting the answers of 200 phones, 95th percentile": Headline("lecture.p95"),
    "answer during a flood of requests, 95th percentile": Headline("abuse.p95"),
    "rewinding 1,000 peers": Headline("rewind.1000"),
    "drawing 1,000 peers": Headline("page.ring"),
}  # fmt: skip


def has_marks(text: str) -> bool:
    """Return whether a document has a block for results, such as `<!-- figures -->`."""
    return bool(_BLOCK.search(text))


def rewritten(text: str, results: BenchmarkResults) -> str:
    """Return the Markdown `text` with its result blocks updated from `results`.

    A block starts with a marker such as `<!-- figures -->`, and ends with `<!-- end -->`.
    """

    def renew(block: re.Match[str]) -> str:
        new = _WRITERS[block[2]](results)
        return f"{block[1]}{new}\n<!-- end -->" if new else block[0]

    return _BLOCK.sub(renew, text)


def _figures_table(results: BenchmarkResults) -> str:
    """Return a Markdown table of the main measurements, and of any that miss their targets."""
    shown = {name for row in HEADLINES.values() for name in row}
    missed = [
        figure.name
        for figure in results.figures
        if figure.met is False and figure.name not in shown
    ]
    headlines = HEADLINES | {f"`{name}`": Headline(name) for name in missed}
    column_count = 4 if _has_ratios(results) else 3
    return _table(results, headlines, _COLUMNS[:column_count])


def _versus_table(results: BenchmarkResults) -> str:
    """Return a description of the machine, and a table of the speed relative to the C++ program.

    Returns "" if the C++ program was not measured, so that the document keeps its old table.
    """
    if not _has_ratios(results):
        return ""
    headlines = {label: Headline(row.ratio) for label, row in HEADLINES.items() if row.ratio}
    return f"{_machine(results)}\n\n{_table(results, headlines, (_COLUMNS[0], _COLUMNS[-1]))}"


def _has_ratios(results: BenchmarkResults) -> bool:
    return any(figure.name == row.ratio for figure in results.figures for row in HEADLINES.values())


def _table(
    results: BenchmarkResults, headlines: dict[str, Headline], columns: tuple[str, ...]
) -> str:
    measured = {figure.name: figure for figure in results.figures}
    rows = [f"| {' | '.join(columns)} |", "|---" * len(columns) + "|"]
    for label, row in headlines.items():
        cells = (_cell(measured.get(name)) if name else "" for name in row[: len(columns) - 1])
        rows.append(f"| {' | '.join((label, *cells))} |")
    return "\n".join(rows)


def _cell(figure: Measurement | None) -> str:
    if figure is None:
        return "not measured"
    unit = "" if figure.unit == "times" else f" {figure.unit}"
    if figure.repeats > 1:
        spread = f" ({number(figure.low, 3)}\N{EN DASH}{number(figure.high, 3)})"
    else:
        spread = ""
    return f"{number(figure.median, 3)}{unit}{spread}"


def _machine(results: BenchmarkResults) -> str:
    machine = results.machine
    kernels = "compiled kernels" if machine.compiled else "kernels that are not compiled"
    size = "a quick run, so the results are unreliable" if results.quick else "a full run"
    return (
        f"Measured with Ringscope {results.ringscope} on {machine.cores} cores "
        f"({machine.processor}, {machine.system}), {machine.memory:g} GB of memory, Python "
        f"{machine.python}, numpy {machine.numpy}, {kernels}; {size}."
    )


_WRITERS = {"figures": _figures_table, "machine": _machine, "versus": _versus_table}

# --- Plots ----------------------------------------------------------------------------------------

_BLUE = "#1f6fbf"
_AMBER = "#b36b00"
_GREY = "#808890"
_DOTTED = {"color": _GREY, "dash": "dot", "width": 1.5}


def growth(results: BenchmarkResults) -> go.Figure | None:
    """Plot the time per tick against the number of peers, or return None if data is lacking.

    A dotted line shows quadratic growth for comparison.
    """
    default = _by_peers(results, r"membership\.(\d+)\.default")
    large = sorted(peers for peers in default if peers >= 100)
    if len(large) < 2:
        return None
    square = [default[large[-1]].median * (peers / large[-1]) ** 2 for peers in large]
    single = _by_peers(results, r"membership\.(\d+)\.fanout1")
    return _plot(
        "Time per tick in a stable group, by messages sent per peer",
        ("peers", "milliseconds"),
        go.Scatter(name="growing as N²", x=large, y=square, mode="lines", line=_DOTTED),
        _points("3 messages", default, _BLUE, "circle"),
        _points("1 message", single, _AMBER, "square"),
    )


def memory(results: BenchmarkResults) -> go.Figure | None:
    """Plot the peak memory against the number of peers, or return None if data is lacking."""
    points = _by_peers(results, r"membership\.(\d+)\.memory")
    if len(points) < 2:
        return None
    trace = _points("peak memory", points, _BLUE, "circle")
    return _plot("Memory used by a stable group", ("peers", "GB"), trace)


def ratios(results: BenchmarkResults) -> go.Figure | None:
    """Plot the speed relative to the course's C++ program, or return None if data is lacking."""
    found = {figure.name: figure for figure in results.figures if figure.name.startswith("ratio.")}
    if not found:
        return None
    medians = [figure.median for figure in found.values()]
    plot = _plot(
        "Speed compared with the C++ reference",
        ("times as fast as the reference (1: the same)", ""),
        go.Scatter(
            name="measured", x=medians, y=list(found), error_x=_spread(found), mode="markers+text",
            marker={"color": _BLUE, "size": 10}, text=[f"{median:.3g}" for median in medians],
            textposition="top center",
        ),
    )  # fmt: skip
    plot.add_vline(1, line=_DOTTED)
    return plot.update_yaxes(type="category", autorange="reversed")


#: The function that creates each plot, by file name. It returns None if there is too little data.
PLOTS: dict[str, Callable[[BenchmarkResults], go.Figure | None]] = {
    "performance-growth": growth,
    "performance-memory": memory,
    "performance-ratios": ratios,
}


def _by_peers(results: BenchmarkResults, pattern: str) -> dict[int, Measurement]:
    found = ((re.fullmatch(pattern, figure.name), figure) for figure in results.figures)
    return {int(match[1]): figure for match, figure in found if match}


def _points(name: str, points: dict[int, Measurement], colour: str, symbol: str) -> go.Scatter:
    """Return a trace of the medians, with error bars from the lowest to the highest value."""
    marker = {"color": colour, "size": 8, "symbol": symbol}
    x = list(points)
    y = [point.median for point in points.values()]
    style = {"mode": "markers+lines", "marker": marker, "line": {"width": 1}}
    return go.Scatter(name=name, x=x, y=y, error_y=_spread(points), **style)


def _spread(figures: Mapping[Any, Measurement]) -> dict[str, Any]:
    above = [figure.high - figure.median for figure in figures.values()]
    below = [figure.median - figure.low for figure in figures.values()]
    return {"type": "data", "symmetric": False, "array": above, "arrayminus": below, "thickness": 1}


def _plot(title: str, axes: tuple[str, str], *traces: go.Scatter) -> go.Figure:
    """Return a log-log plot. Its opaque, light background keeps it readable in dark mode."""
    legend = {"orientation": "h", "y": 1.1, "x": 1, "xanchor": "right"}
    plot = go.Figure(traces)
    plot.update_layout(template="plotly_white", title=title, legend=legend, width=760, height=440)
    plot.update_xaxes(type="log", dtick=1, exponentformat="none", title=axes[0], automargin=True)
    plot.update_yaxes(type="log", dtick=1, exponentformat="none", title=axes[1], automargin=True)
    return plot


_RENDER_SVG_JS = """figure =>
  Plotly.toImage(JSON.parse(figure), {format: 'svg', width: 760, height: 440})
  .then(address => decodeURIComponent(address.slice(address.indexOf(',') + 1)))"""


def draw(results: BenchmarkResults, folder: Path) -> list[Path]:
    """Write each plot for which there is enough data to `folder`, and return the paths.

    The files are SVG if a browser is available to render them, and HTML otherwise. Using the
    browser avoids a dependency on Plotly's export package.
    """
    folder.mkdir(parents=True, exist_ok=True)
    drawn = {folder / name: plot(results) for name, plot in PLOTS.items()}
    plots = {path: plot for path, plot in drawn.items() if plot is not None}
    for path in plots:
        for ending in (".svg", ".html"):
            check_output(path.with_suffix(ending), "plot")
    try:
        with browsing() as browser:
            page = browser.new_page()
            page.add_script_tag(content=get_plotlyjs())
            for path, plot in plots.items():
                svg = page.evaluate(_RENDER_SVG_JS, plot.to_json())
                path.with_suffix(".svg").write_text(svg, encoding="utf-8")
        return [path.with_suffix(".svg") for path in plots]
    except CannotMeasureError:
        for path, plot in plots.items():
            plot.write_html(path.with_suffix(".html"), div_id="ringscope-plot")
        return [path.with_suffix(".html") for path in plots]


def renew(document: Path, results: BenchmarkResults) -> None:
    """Update the result tables in `document`, and write the plots to the same folder."""
    document.write_text(rewritten(document.read_text("utf-8"), results), encoding="utf-8")
    draw(results, document.parent)


def main(results_file: str, document: str) -> None:
    """Update a document and its plots from the saved output of `ringscope bench --json`."""
    results = msgspec.json.decode(Path(results_file).read_bytes(), type=BenchmarkResults)
    renew(Path(document), results)


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit("pass two files: the output of ringscope bench --json, and the document to update")
    try:
        main(*sys.argv[1:])
    except (OSError, msgspec.DecodeError) as error:
        sys.exit(str(error))

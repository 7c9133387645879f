"""Inserts results into a document, so that its tables and plots are those of one real run.

`python -m ringscope.benchmarks.document RESULTS.json DOCUMENT.md` replaces the text between
`<!-- figures -->` or `<!-- machine -->` and the next `<!-- end -->`, and draws the plots beside the
document.
"""

import re
import sys
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any

import msgspec
import plotly.graph_objects as go
from plotly.offline import get_plotlyjs

from ringscope.benchmarks.browser import CannotMeasureError, browsing
from ringscope.benchmarks.measure import AT_LEAST, BenchmarkResults, Measurement, number
from ringscope.output import check_output

# --- Tables ---------------------------------------------------------------------------------------

_BLOCK = re.compile(r"(<!-- (figures|machine) -->\n).*?<!-- end -->", re.DOTALL)
#: The figures that matter to users, in their words; `ringscope bench` prints all others.
HEADLINES = {
    "ratio.scenario.10": "run of 10 peers, against C++",
    "ratio.scenario.100": "run of 100 peers, against C++",
    "ratio.scenario.160": "run of 160 peers, against C++",
    "ratio.store.9000": "9,000 creates, against C++",
    "ratio.campaign": "1,000 graded runs on all cores, against C++ on one",
    "scenario.1000.default": "run of 1,000 peers",
    "membership.1000.default": "tick of 1,000 peers",
    "membership.10000.default": "tick of 10,000 peers",
    "membership.10000.memory": "memory of 10,000 peers",
    "store.10000": "10,000 operations",
    "store.linear": "speed of a million operations, relative to that",
    "grade.cold": "`ringscope grade`",
    "search.cores": "failure search on all cores",
    "node.store": "the example `store.py`",
    "viewers.p95": "delay of a frame for 50 viewers, 95th percentile",
    "abuse.p95": "answer during a flood of requests, 95th percentile",
    "rewind.1000": "rewinding 1,000 peers",
    "page.ring": "drawing 1,000 peers",
}


def rewritten(text: str, results: BenchmarkResults) -> str:
    """Return the document `text` with the tables of these results."""
    return _BLOCK.sub(lambda found: f"{found[1]}{_WRITERS[found[2]](results)}\n<!-- end -->", text)


def _figures(results: BenchmarkResults) -> str:
    """The headlines, and every other figure that misses its target: the choice hides no miss."""
    measured = {one.name: one for one in results.figures}
    missed = [one.name for one in results.figures if one.met is False]
    rows = ["| figure | median (range) | target |", "|---|---|---|"]
    for name in dict.fromkeys([*HEADLINES, *missed]):
        cells = _cells(measured[name]) if name in measured else ("not measured", "")
        rows.append(f"| {' | '.join((HEADLINES.get(name, f'`{name}`'), *cells))} |")
    return "\n".join(rows)


def _cells(one: Measurement) -> tuple[str, str]:
    """The value and the target, which is bold if it is missed."""
    spread = f" ({number(one.low, 3)}\N{EN DASH}{number(one.high, 3)})" * (one.repeats > 1)
    target = f"**{one.target}**" if one.met is False else one.target or ""
    return f"{number(one.median, 3)} {one.unit}{spread}", target


def _machine(results: BenchmarkResults) -> str:
    machine = results.machine
    kernels = "compiled kernels" if machine.compiled else "kernels that are not compiled"
    size = "a quick run, little to rely on" if results.quick else "a full run"
    return (
        f"Measured with Ringscope {results.ringscope} on {machine.cores} cores "
        f"({machine.processor}, {machine.system}), {machine.memory:g} GB of memory, Python "
        f"{machine.python}, numpy {machine.numpy}, {kernels}; {size}."
    )


_WRITERS = {"figures": _figures, "machine": _machine}

# --- Plots ----------------------------------------------------------------------------------------

_BLUE, _AMBER, _GREY = "#1f6fbf", "#b36b00", "#808890"
_DOTTED = {"color": _GREY, "dash": "dot", "width": 1.5}


def growth(results: BenchmarkResults) -> go.Figure | None:
    """Draw the time of a tick against the size of the group, and what N² would be."""
    default = _by_peers(results, r"membership\.(\d+)\.default")
    large = sorted(peers for peers in default if peers >= 100)
    if len(large) < 2:
        return None
    square = [default[large[-1]].median * (peers / large[-1]) ** 2 for peers in large]
    single = _by_peers(results, r"membership\.(\d+)\.fanout1")
    return _plot(
        "A tick of a settled group, by messages sent per peer",
        ("peers", "milliseconds"),
        go.Scatter(name="growing as N²", x=large, y=square, mode="lines", line=_DOTTED),
        _points("3 messages", default, _BLUE, "circle"),
        _points("1 message", single, _AMBER, "square"),
    )


def memory(results: BenchmarkResults) -> go.Figure | None:
    """Draw what a group needs in memory against its size."""
    points = _by_peers(results, r"membership\.(\d+)\.memory")
    if len(points) < 2:
        return None
    trace = _points("at its peak", points, _BLUE, "circle")
    return _plot("Memory of a settled group", ("peers", "GB"), trace)


def ratios(results: BenchmarkResults) -> go.Figure | None:
    """Plot the speed relative to the reference, and the targets."""
    found = {name: one for one in results.figures if (name := one.name).startswith("ratio.")}
    if not found:
        return None
    medians = [one.median for one in found.values()]
    aims = {name: AT_LEAST[name] for name in found if name in AT_LEAST}
    upright = {"symbol": "line-ns", "size": 14, "line": {"width": 2, "color": _AMBER}}
    plot = _plot(
        "Against the C++ reference, turn by turn",
        ("times as fast as the reference (1: the same)", ""),
        go.Scatter(
            name="measured", x=medians, y=list(found), error_x=_spread(found), mode="markers+text",
            marker={"color": _BLUE, "size": 10}, text=[f"{one:.3g}" for one in medians],
            textposition="top center",
        ),
        go.Scatter(
            name="target", x=list(aims.values()), y=list(aims), mode="markers", marker=upright
        ),
    )  # fmt: skip
    plot.add_vline(1, line=_DOTTED)
    return plot.update_yaxes(type="category", autorange="reversed")


#: Every plot by the name of its file; None where there are too few figures for it.
PLOTS: dict[str, Callable[[BenchmarkResults], go.Figure | None]] = {
    "performance-growth": growth,
    "performance-memory": memory,
    "performance-ratios": ratios,
}


def _by_peers(results: BenchmarkResults, pattern: str) -> dict[int, Measurement]:
    found = ((re.fullmatch(pattern, one.name), one) for one in results.figures)
    return {int(match[1]): one for match, one in found if match}


def _points(name: str, points: dict[int, Measurement], colour: str, symbol: str) -> go.Scatter:
    """Points at the medians, with bars from the lowest to the highest value."""
    marker = {"color": colour, "size": 8, "symbol": symbol}
    x, y = list(points), [one.median for one in points.values()]
    look = {"mode": "markers+lines", "marker": marker, "line": {"width": 1}}
    return go.Scatter(name=name, x=x, y=y, error_y=_spread(points), **look)


def _spread(figures: Mapping[Any, Measurement]) -> dict[str, Any]:
    above = [one.high - one.median for one in figures.values()]
    below = [one.median - one.low for one in figures.values()]
    return {"type": "data", "symmetric": False, "array": above, "arrayminus": below, "thickness": 1}


def _plot(title: str, axes: tuple[str, str], *traces: go.Scatter) -> go.Figure:
    """The background is light and opaque, so that a document may be read in the dark, too."""
    legend = {"orientation": "h", "y": 1.1, "x": 1, "xanchor": "right"}
    plot = go.Figure(traces)
    plot.update_layout(template="plotly_white", title=title, legend=legend, width=760, height=440)
    plot.update_xaxes(type="log", dtick=1, exponentformat="none", title=axes[0], automargin=True)
    plot.update_yaxes(type="log", dtick=1, exponentformat="none", title=axes[1], automargin=True)
    return plot


_DRAW = """figure => Plotly.toImage(JSON.parse(figure), {format: 'svg', width: 760, height: 440})
  .then(address => decodeURIComponent(address.slice(address.indexOf(',') + 1)))"""


def draw(results: BenchmarkResults, folder: Path) -> list[Path]:
    """Write all plots for which there are figures; return the files.

    They are SVG if there is a browser to draw them in, which saves plotly's own exporter, a package
    that nothing else needs; otherwise HTML pages.
    """
    folder.mkdir(parents=True, exist_ok=True)
    drawn = {folder / name: plot(results) for name, plot in PLOTS.items()}
    plots = {place: plot for place, plot in drawn.items() if plot is not None}
    for place in plots:
        for ending in (".svg", ".html"):
            check_output(place.with_suffix(ending), "plot")
    try:
        with browsing() as browser:
            page = browser.new_page()
            page.add_script_tag(content=get_plotlyjs())
            for place, plot in plots.items():
                svg = page.evaluate(_DRAW, plot.to_json())
                place.with_suffix(".svg").write_text(svg, encoding="utf-8")
        return [place.with_suffix(".svg") for place in plots]
    except CannotMeasureError:
        for place, plot in plots.items():
            plot.write_html(place.with_suffix(".html"), div_id="ringscope-plot")
        return [place.with_suffix(".html") for place in plots]


def main(results_file: str, document: str) -> None:
    """Rewrite the document and draw the plots beside it."""
    results = msgspec.json.decode(Path(results_file).read_bytes(), type=BenchmarkResults)
    path = Path(document)
    path.write_text(rewritten(path.read_text(encoding="utf-8"), results), encoding="utf-8")
    draw(results, path.parent)


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit("give the file that ringscope bench --json wrote, and the document to renew")
    try:
        main(*sys.argv[1:])
    except (OSError, msgspec.DecodeError) as error:
        sys.exit(str(error))

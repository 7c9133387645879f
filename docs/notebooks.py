"""The manual's notebooks: `make notebooks` renews their outputs, and `make docs` runs the tour.

    python docs/notebooks.py renew          run those whose outputs are stale, and save them

Running all takes minutes, so outputs are saved in the notebooks, beside a hash of a trial with two
seeds.  A test repeats the trial, and so notices when a cell or the engine gives something else.
"""

import ast
import json
import re
import runpy
import sys
from contextlib import chdir
from hashlib import sha256
from html import escape
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

import pandas as pd
import plotly.graph_objects as go
from plotly.offline import get_plotlyjs

from ringscope.checking.history.plots import GREY
from ringscope.notebook.dashboard import Dashboard
from ringscope.notebook.ring_svg import SvgPicture
from ringscope.notebook.run import Run

NOTEBOOKS = sorted(Path(__file__).absolute().with_name("notebooks").glob("*.ipynb"))
#: Its saved outputs lack the dashboards, which are large. So `make docs` runs it.
TOUR = "tour"
_PAGES = runpy.run_path(str(Path(__file__).with_name("tools") / "notebook_pages.py"))
PLOTLY = _PAGES["PLOTLY"]
is_live_frame = _PAGES["is_live_frame"]
ERASED = {"text/plain": ""}


def trial(path: Path) -> str:
    """Run a notebook with two seeds; return a hash of its code and of what its cells give."""
    names: dict[str, object] = {}
    found = []
    for number, cell in enumerate(json.loads(path.read_text("utf-8"))["cells"]):
        if cell["cell_type"] != "code":
            continue
        source = "".join(cell["source"])
        place = f"{path.name}, cell {number}"
        tree = ast.parse(re.sub(r"^SEEDS = .*", "SEEDS = range(2)", source, flags=re.M))
        last = tree.body.pop().value if isinstance(tree.body[-1], ast.Expr) else None
        exec(compile(tree, place, "exec"), names)
        shown = last and eval(compile(ast.Expression(last), place, "eval"), names)
        found += [source, numbers_of(shown)]
    return sha256(repr(found).encode()).hexdigest()[:16]


def numbers_of(shown: Any) -> str:
    """Return what a cell shows as text, without the last digits, in which machines differ."""
    if isinstance(shown, go.Figure):
        return "".join(
            numbers_of(pd.DataFrame({"x": trace.x, "y": trace.y})) for trace in shown.data
        )
    if isinstance(shown, pd.DataFrame):
        return shown.to_csv(float_format="%.5g", lineterminator="\n")
    if isinstance(shown, Dashboard):  # Its own text has a port.
        return without_frame(shown._repr_html_())
    if isinstance(shown, Run):  # Its HTML depends on whether the dashboard has been built.
        return f"{shown}{shown.verdict}{shown.at(shown.scenario.ticks).ring().svg}"
    if hasattr(shown, "_repr_html_"):
        return str(shown) + without_frame(shown._repr_html_())
    return str(shown)


def without_frame(html: str) -> str:
    """Return an output without its dashboard, the advice on that, and its random names."""
    html = re.sub(r"<iframe .*?</iframe>", "", html, flags=re.S)
    html = re.sub(r"<p><small>(The live dashboard|Trust this notebook).*?</p>", "", html)
    return re.sub(r' class="ringscope-still-\w+"', "", html)


def is_stale(path: Path) -> bool:
    """Return whether the saved outputs are not those that the notebook would give now."""
    saved = json.loads(path.read_text("utf-8"))["metadata"].get("trial")
    now = trial(path)
    return bool(saved != now)


def executed(path: Path) -> Any:
    """Return the notebook with new outputs."""
    import nbformat
    from nbclient import NotebookClient

    notebook = nbformat.read(path, as_version=4)
    metadata = {**notebook.metadata}  # without the versions of this machine
    quiet = ["--IPKernelApp.log_level=ERROR"]  # it warns of unencrypted local sockets
    client = NotebookClient(notebook, timeout=None, extra_arguments=quiet, record_timing=False)
    with TemporaryDirectory() as folder:  # The tour writes a file.
        client.execute(cwd=folder)
    notebook.metadata = nbformat.from_dict(metadata)
    for cell in notebook.cells:
        if cell.cell_type == "code":  # such as the notice that kernels are being compiled
            cell.outputs = [output for output in cell.outputs if output.get("name") != "stderr"]
    return notebook


def shrink(notebook: Any) -> None:
    """Reduce the outputs to small ones, which are the same on every machine and need no script."""
    for cell in notebook.cells:
        if cell.cell_type != "code":
            continue
        cell.outputs = [output for output in cell.outputs if not is_live_frame(output)]
        # An erased line of progress leaves an empty output, but only on a slow machine.
        cell.outputs = [output for output in cell.outputs if output.get("data") != ERASED]
        for forms in (output.data for output in cell.outputs if "data" in output):
            if PLOTLY in forms:
                picture = draw_lines(forms.pop(PLOTLY))
                forms.update({"text/plain": picture.title, "text/html": picture._repr_html_()})
            elif "text/html" in forms:
                forms["text/html"] = without_frame(forms["text/html"])
                forms.pop("image/svg+xml", None)  # The HTML has the same picture.


def draw_lines(figure: Any) -> SvgPicture:
    """Draw the lines of a figure from `Run.plot`, because GitHub cannot run Plotly."""
    title = figure["layout"]["title"]["text"]
    last_tick = max(max(line["x"]) for line in figure["data"])
    highest = max(max(line["y"]) for line in figure["data"])
    parts = [
        f'<text x="50" y="20" font-size="16">{escape(title)}</text>',
        f'<path d="M50 40V240H650" fill="none" stroke="{GREY}"/>',
        f'<text x="44" y="45" text-anchor="end">{highest}</text>',
        '<text x="44" y="250" text-anchor="end">0</text>',
        f'<text x="650" y="258" text-anchor="end">tick {last_tick}</text>',
    ]
    for number, line in enumerate(figure["data"]):
        colour = line["line"]["color"]
        pairs = zip(line["x"], line["y"], strict=True)
        points = [f"{50 + 600 * x // last_tick},{240 - 200 * y // highest}" for x, y in pairs]
        parts += [
            f'<polyline points="{" ".join(points)}" fill="none" stroke="{colour}"/>',
            f'<text x="{50 + 200 * number}" y="280" fill="{colour}">{escape(line["name"])}</text>',
        ]
    return SvgPicture(
        title,
        '<svg xmlns="http://www.w3.org/2000/svg" width="660" height="290" viewBox="0 0 660 290" '
        f'font-family="system-ui, sans-serif" font-size="13" fill="{GREY}">{"".join(parts)}</svg>',
    )


def renew() -> None:
    """Run the notebooks whose outputs are stale, and save them."""
    import nbformat

    for path in NOTEBOOKS:
        with TemporaryDirectory() as folder, chdir(folder):  # The tour writes a file.
            if not is_stale(path):
                continue
            print(f"Running {path.name} ...", flush=True)
            notebook = executed(path)
            if path.stem == TOUR:
                shrink(notebook)
            notebook.metadata["trial"] = trial(path)
        nbformat.write(notebook, path)


def make_standalone(sources: Path) -> None:
    """Add the tour's dashboards and plotly.js to a copy of the manual's sources."""
    import nbformat

    tour = sources / f"docs/notebooks/{TOUR}.ipynb"
    nbformat.write(executed(tour), tour)
    (sources / "docs/plotly.min.js").write_text(get_plotlyjs(), encoding="utf-8")


if __name__ == "__main__":
    if sys.argv[1:] != ["renew"]:
        sys.exit(__doc__)
    renew()

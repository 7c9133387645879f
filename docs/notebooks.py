"""The manual's notebooks: `make notebooks` renews their outputs, `make docs` turns them into pages.

    python docs/notebooks.py renew          run those whose outputs are stale, and save them
    python docs/notebooks.py pages FOLDER   write the pages in this copy of the sources

Running all takes minutes, so outputs are saved in the notebooks, beside a hash of a trial with two
seeds.  A test repeats the trial, and so notices when a cell or the engine gives something else.
"""

import ast
import json
import re
import sys
from hashlib import sha256
from html import escape
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

import pandas as pd
import plotly.graph_objects as go
from plotly.offline import get_plotlyjs

NOTEBOOKS = sorted(Path(__file__).with_name("notebooks").glob("*.ipynb"))
#: It is short and shows the whole dashboard, which is large and changes often: each build runs it.
UNSAVED = "tour"
PLOTLY = "application/vnd.plotly.v1+json"
LIBRARY = '<script src="../plotly.min.js"></script>\n\n'

# --- Outputs --------------------------------------------------------------------------------------


def trial(path: Path) -> str:
    """Run a notebook with two seeds; return a hash of its code and of what its cells give."""
    names: dict[str, object] = {}
    found = []
    for number, cell in enumerate(json.loads(path.read_text("utf-8"))["cells"]):
        if cell["cell_type"] != "code":
            continue
        source, place = "".join(cell["source"]), f"{path.name}, cell {number}"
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
    return str(shown)


def is_stale(path: Path) -> bool:
    """Return whether the saved outputs are not those that the notebook would give now."""
    saved, now = json.loads(path.read_text("utf-8"))["metadata"].get("trial"), trial(path)
    return path.stem != UNSAVED and saved != now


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


def renew() -> None:
    """Run the notebooks whose outputs are stale, and save them."""
    import nbformat

    for path in NOTEBOOKS:
        if path.stem != UNSAVED and is_stale(path):
            print(f"Running {path.name} ...", flush=True)
            notebook = executed(path)
            notebook.metadata["trial"] = trial(path)
            nbformat.write(notebook, path)


# --- Pages ----------------------------------------------------------------------------------------


def page(notebook: Any) -> str:
    """Return a notebook as Markdown."""
    parts = []
    for number, cell in enumerate(notebook.cells):
        if cell.cell_type == "markdown":
            parts.append(cell.source)
            continue
        parts.append(f"```python\n{cell.source}\n```")
        shown = (show(output, f"cell-{number}") for output in cell.outputs)
        parts += [f'<div class="output">\n{output}\n</div>' for output in shown if output]
    text = "\n\n".join(parts)
    return LIBRARY + text if "Plotly.newPlot" in text else text


def show(output: Any, place: str) -> str:
    """Return an output of a cell as HTML, in the richest format that it has."""
    forms = output.get("data") or {"text/plain": output.text}
    if PLOTLY in forms:
        figure = json.dumps({**forms[PLOTLY], "config": {"responsive": True}})
        script = f'Plotly.newPlot("{place}", {figure})'.replace("</", "<\\/")
        return f'<div id="{place}"></div><script>{script}</script>'
    if 'name="ringscope-cell-' in forms.get("text/html", ""):  # Its server ends with the build.
        return '<img src="../images/jupyter.png" alt="The live dashboard in JupyterLab">'
    if "text/html" in forms:  # without pandas' own border
        return forms["text/html"].replace('<table border="1" class="dataframe">', "<table>")
    text = forms["text/plain"]
    return forms.get("image/svg+xml") or (f"<pre>{escape(text)}</pre>" if text else "")


def write_pages(site: Path) -> None:
    """Replace the notebooks in `site` by pages, which share one copy of plotly.js."""
    import nbformat

    for path in site.glob("docs/notebooks/*.ipynb"):
        notebook = executed(path) if path.stem == UNSAVED else nbformat.read(path, as_version=4)
        path.with_suffix(".md").write_text(page(notebook), encoding="utf-8")
        path.unlink()
    for path in site.rglob("*.md"):
        path.write_text(path.read_text("utf-8").replace(".ipynb)", ".md)"), encoding="utf-8")
    (site / "docs/plotly.min.js").write_text(get_plotlyjs(), encoding="utf-8")


if __name__ == "__main__":
    match sys.argv[1:]:
        case ["renew"]:
            renew()
        case ["pages", folder]:
            write_pages(Path(folder))
        case _:
            sys.exit(__doc__)

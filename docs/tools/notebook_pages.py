"""Turn a notebook and its saved outputs into a page of the manual.

This reads the notebook as plain JSON, so that building a package does not need Jupyter.
"""

import json
from html import escape
from typing import Any

PLOTLY = "application/vnd.plotly.v1+json"
_LIBRARY = '<script src="../plotly.min.js"></script>'


def format_page(notebook: dict[str, Any], file_name: str) -> str:
    """Return the notebook as Markdown, with a link to download the file `file_name`."""
    parts = []
    for number, cell in enumerate(notebook["cells"]):
        source = "".join(cell["source"])
        if cell["cell_type"] == "markdown":
            parts.append(source.replace(".ipynb)", ".md)"))
            continue
        parts.append(f"```python\n{source}\n```")
        shown = (_format_output(output, f"cell-{number}") for output in cell["outputs"])
        parts += [f'<div class="output">\n{output}\n</div>' for output in shown if output]
    parts.insert(1, f'To run this notebook, download <a href="{file_name}">{file_name}</a>.')
    if any("Plotly.newPlot" in part for part in parts):
        parts.insert(0, _LIBRARY)
    return "\n\n".join(parts)


def is_live_frame(output: dict[str, Any]) -> bool:
    """Return whether `output` is the frame of a live dashboard, whose server has ended."""
    return 'name="ringscope-cell-' in "".join(output.get("data", {}).get("text/html", ""))


def _format_output(output: dict[str, Any], element_id: str) -> str:
    """Return an output of a cell as HTML, in the richest format that it has."""
    forms = output.get("data") or {"text/plain": output["text"]}
    if PLOTLY in forms:
        figure = json.dumps({**forms[PLOTLY], "config": {"responsive": True}})
        script = f'Plotly.newPlot("{element_id}", {figure})'.replace("</", "<\\/")
        return f'<div id="{element_id}"></div><script>{script}</script>'
    if is_live_frame(output):  # The output before it shows the run.
        return ""
    if "text/html" in forms:  # We remove pandas' own border.
        html = "".join(forms["text/html"])
        return html.replace('<table border="1" class="dataframe">', "<table>")
    if "image/svg+xml" in forms:
        return "".join(forms["image/svg+xml"])
    text = "".join(forms["text/plain"])
    return f"<pre>{escape(text)}</pre>" if text else ""

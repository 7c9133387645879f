"""A page in a notebook, in the colours of the notebook."""

from html import escape

#: Pixels that a dashboard is high in a notebook.
_HEIGHT = 780
#: Jupyter removes frames from notebooks of other people; then this remains.
_UNTRUSTED = "Trust this notebook, or run this cell again, to see the dashboard."
#: Tells the page in the frame whether the notebook is dark, that is, has light text.
_THEME = (
    "const [, green] = getComputedStyle(this).color.match(/\\d+/g); "
    "this.contentWindow.postMessage({ dark: green > 127 }, '*')"
)


def iframe_html(**attributes: str) -> str:
    """Return the HTML of a frame as wide as its cell, in the colours of the notebook.

    It is one line: converters to Markdown would change its white space, and browsers reject scripts
    that differ from their hash.
    """
    given = "".join(f' {name}="{_in_line(value)}"' for name, value in attributes.items())
    style = f"display: block; width: 100%; height: {_HEIGHT}px; border: 0"
    onload = escape(f"this.nextSibling.style.display = 'none'; {_THEME}")
    return f'<iframe{given} onload="{onload}" style="{style}"></iframe><p>{_UNTRUSTED}</p>'


def _in_line(value: str) -> str:
    return escape(value).replace("\n", "&#10;").replace("\t", "&#9;")

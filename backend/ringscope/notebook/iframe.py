"""Embed a page in a notebook as an iframe that follows the notebook's light or dark theme."""

from html import escape

#: The height of the iframe, in pixels.
_HEIGHT = 780
#: The text that remains when Jupyter removes the iframe from an untrusted notebook.
_UNTRUSTED = "Trust this notebook, or run this cell again, to see the dashboard."
#: A script that reports the theme to the embedded page. Light text means a dark notebook.
_THEME = (
    "const [, green] = getComputedStyle(this).color.match(/\\d+/g); "
    "this.contentWindow.postMessage({ dark: green > 127 }, '*')"
)


def iframe_html(**attributes: str) -> str:
    """Return the HTML of a full-width iframe with the given HTML attributes.

    Newlines and tabs in the attributes are escaped, so the result is one line. Otherwise Markdown
    converters would change the whitespace, and browsers would reject the page's scripts because
    their hashes no longer match.
    """
    given = "".join(f' {name}="{_escape_attribute(value)}"' for name, value in attributes.items())
    style = f"display: block; width: 100%; height: {_HEIGHT}px; border: 0"
    onload = escape(f"this.nextSibling.style.display = 'none'; {_THEME}")
    return f'<iframe{given} onload="{onload}" style="{style}"></iframe><p>{_UNTRUSTED}</p>'


def _escape_attribute(value: str) -> str:
    return escape(value).replace("\n", "&#10;").replace("\t", "&#9;")

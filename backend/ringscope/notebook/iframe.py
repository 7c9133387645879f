"""Embed a page in a notebook, as an iframe that fits the window and follows the notebook's theme.

Each iframe comes with a still of the run (see `still`) and a paragraph of advice. A script hides
them once the page works. So they remain if Jupyter removes the iframe and the script, as it does in
an untrusted notebook.
"""

from html import escape

#: JupyterLab's menus and bars take about 125 pixels of the window. The bounds also help in editors
#: that put outputs into a frame of their own, whose height is not that of the window.
_FITTING_HEIGHT = "clamp(520px, 100vh - 128px, 780px)"
_UNTRUSTED = "Trust this notebook, or run this cell again, to see the dashboard."
#: Reports the theme to the page. Light text means a dark notebook. Hosts have no common event for a
#: change of theme, so we poll. `signal` aborts when the iframe is removed or loaded again.
_FOLLOW_THEME = """
this.loaded?.abort();
const { signal } = this.loaded = new AbortController();
let wasDark;
const poll = () => {
  if (!this.isConnected) this.loaded.abort();
  if (signal.aborted) return;
  const dark = getComputedStyle(this).color.match(/\\d+/g)?.[1] > 127;
  if (dark !== wasDark) this.contentWindow.postMessage({ dark: wasDark = dark }, '*');
  setTimeout(poll, 500);
};
poll();
"""
_HIDE_ADVICE = "this.nextSibling.style.display = 'none';"
#: Shows the iframe only while its page reports a connection. The `load` event proves nothing,
#: because the browser's error page fires it too. The still is another output, which the kernel
#: replaces from time to time, so it is hidden by a style sheet.
_SHOW_IF_CONNECTED = """
const sheet = this.sheet ??= this.parentNode.appendChild(document.createElement('style'));
const show = (isConnected) => {
  this.style.maxHeight = isConnected ? 'none' : '0';
  this.style.visibility = isConnected ? 'inherit' : 'hidden';
  this.nextSibling.style.display = isConnected ? 'none' : '';
  sheet.textContent = isConnected ? '.' + this.dataset.still + ' { display: none }' : '';
};
show(false);
window.addEventListener('message', ({ source, data }) => {
  if (source === this.contentWindow && typeof data?.connected === 'boolean') show(data.connected);
}, { signal });
"""
_NOT_CONNECTED = (
    "<p><small>The live dashboard is not connected. Run the cell with <code>rs.serve</code> again "
    'to get it. If the kernel is on another machine, your browser may not reach <a href="{url}" '
    'target="_blank">the dashboard</a>. Then install jupyter-server-proxy there, and pass the '
    'address in your browser, as in <code>rs.serve(..., hub="https://hub.example")</code>.'
    "</small></p>"
)


def iframe_html(still: str, /, **attributes: str) -> str:
    """Return the HTML of a full-width iframe with the given HTML attributes.

    The HTML `still` is shown if the iframe is removed.

    Newlines and tabs in the attributes are escaped, so the result is one line. Otherwise Markdown
    converters would change the whitespace, and browsers would reject the page's scripts because
    their hashes no longer match.
    """
    frame = _iframe(attributes, _HIDE_ADVICE, f"height: {_FITTING_HEIGHT}")
    return f"{frame}<div>{still}<p><small>{_UNTRUSTED}</small></p></div>"


def mark_as_still(html: str, name: str) -> str:
    """Wrap `html`, so that the live iframe whose `still` is `name` can hide it."""
    return f'<div class="{name}">{html}</div>'


def live_iframe_html(url: str, cell: str, height: int | None, still: str) -> str:
    """Return the HTML of the dashboard at `url`, which gives way to advice without its server.

    Args:
        cell: The id of the cell that the page joins (see `serving.cells`).
        height: The height in pixels, or None to fit the window.
        still: The name of the still to hide while the page is connected. See `mark_as_still`.
    """
    attributes = {"title": "Ringscope", "src": url, "allow": "clipboard-write; fullscreen"}
    # Unlike a part of the URL, the name of a frame stays when the user opens another page in it.
    attributes["name"] = f"ringscope-cell-{cell}"
    attributes["data-still"] = still
    size = f"{height}px" if height else _FITTING_HEIGHT
    style = f"height: {size}; max-height: 0; visibility: hidden"
    return _iframe(attributes, _SHOW_IF_CONNECTED, style) + _NOT_CONNECTED.format(url=escape(url))


def _iframe(attributes: dict[str, str], script: str, style: str) -> str:
    attributes = attributes | {
        "onload": " ".join((_FOLLOW_THEME + script).split()),
        "style": f"display: block; width: 100%; border: 0; {style}",
    }
    given = "".join(f' {name}="{_escape_attribute(value)}"' for name, value in attributes.items())
    return f"<iframe{given}></iframe>"


def _escape_attribute(value: str) -> str:
    return escape(value).replace("\n", "&#10;").replace("\t", "&#9;")

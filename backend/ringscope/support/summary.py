"""Lay out a result, such as a verdict or a grade, as short text and as HTML for a notebook.

The HTML has no colours, scripts or style sheets. So it follows the notebook's theme, and looks the
same after Jupyter has sanitised an untrusted notebook.
"""

from collections.abc import Iterator, Sequence
from html import escape
from typing import NamedTuple

from ringscope.support.phrasing import escape_unprintable


class Summary(NamedTuple):
    """The content to show for a result. All texts are plain, and none is ever shortened.

    Attributes:
        paragraphs: The text below the headline. Empty paragraphs are left out.
        columns: The headings of the table.
        rows: The cells of the table. The last cell of a row is a reason, and may have many lines.
        footnote: A hint below the table.
        has_text_heading: Whether the text form needs the headings, too.
    """

    headline: str
    paragraphs: Sequence[str] = ()
    columns: Sequence[str] = ()
    rows: Sequence[Sequence[str]] = ()
    footnote: str = ""
    has_text_heading: bool = False

    def as_text(self) -> str:
        """Return the summary as lines of text, with each reason indented below its row."""
        parts = filter(None, [self.headline, *self.paragraphs, *self._row_lines(), self.footnote])
        return "\n".join(escape_unprintable(line) for part in parts for line in part.split("\n"))

    def _row_lines(self) -> Iterator[str]:
        rows = [(*self.columns[:-1], ""), *self.rows] if self.has_text_heading else self.rows
        widths = [max(map(len, column)) for column in zip(*rows, strict=True)]
        for *cells, reason in rows:
            yield "  ".join(map(str.ljust, cells, widths, strict=False)).rstrip()
            yield from (f"    {line}" for line in reason.splitlines())

    def as_html(self) -> str:
        """Return the summary as HTML, with all text escaped."""
        parts = [f'<p style="font-size: 1.3em"><strong>{_html(self.headline)}</strong></p>']
        parts += [f"<p>{_html(text)}</p>" for text in self.paragraphs if text]
        if self.rows:
            head = _row_html("th", self.columns)
            body = "".join(_row_html("td", row) for row in self.rows)
            parts.append(f"<table><thead>{head}</thead><tbody>{body}</tbody></table>")
        if self.footnote:
            parts.append(f"<p><small>{_html(self.footnote)}</small></p>")
        # Without these classes, Jupyter takes the text between two dollar signs for a formula.
        return f'<div class="tex2jax_ignore mathjax_ignore">{"".join(parts)}</div>'


def _row_html(tag: str, cells: Sequence[str]) -> str:
    # Jupyter aligns cells to the right, and a long reason would squeeze the other columns.
    style = "text-align: left; vertical-align: top"
    *labels, reason = map(_html, cells)
    start = "".join(
        f'<{tag} style="{style}; white-space: nowrap">{text}</{tag}>' for text in labels
    )
    return f'<tr>{start}<{tag} style="{style}">{reason}</{tag}></tr>'


def _html(text: str) -> str:
    return "<br>".join(escape(escape_unprintable(line)) for line in text.split("\n"))

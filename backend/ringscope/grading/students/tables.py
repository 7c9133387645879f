"""Read CSV tables from learning platforms and spreadsheets, detecting delimiter and heading row."""

import csv
import re
import unicodedata
from collections.abc import Collection
from io import StringIO
from itertools import islice
from pathlib import Path
from typing import NamedTuple

from ringscope.support.intake.decoding import NotedText, decode, find_encoding, read_bytes
from ringscope.support.intake.unwrapping import unwrap

#: The largest table, in bytes.
MAX_TABLE = 20 << 20
#: How many lines at the start of a file are searched for the heading row.
_TITLE_LINES = 20
_DELIMITERS = ",;\t|"


class Row(NamedTuple):
    """A table row, with its stripped cells and the number of the line on which it ends."""

    line: int
    cells: list[str]


def plain_key(text: str) -> str:
    """Reduce text to its lowercase letters and digits, without accents, for comparisons."""
    return "".join(filter(str.isalnum, unicodedata.normalize("NFKD", text).casefold()))


def table_text(path: Path) -> str:
    """Read a table file as text, logging any guessed encoding. May raise `IntakeError`."""
    text = decode_table(read_bytes(path, MAX_TABLE)).log_notes(path.name)
    return text if '"' in text else unwrap(text).text


def decode_table(content: bytes) -> NotedText:
    """Decode a table whose rows may differ in their encoding. May raise `IntakeError`.

    Grade books have such tables: they append corrections in UTF-8, even if a spreadsheet has saved
    the earlier rows in Windows-1252.
    """
    if find_encoding(content) not in ("cp1252", None) or b"\0" in content:
        return decode(content)
    rows = [decode(line) for line in content.splitlines(keepends=True)]
    notes = {note for row in rows for note in row.notes}
    return NotedText("".join(row.text for row in rows), tuple(notes))


def rows_of(text: str, headings: Collection[str]) -> list[Row]:
    """Parse a CSV table into its non-empty rows, skipping any title lines above the heading row.

    The heading row is the line, among the first 20, that contains the most `headings`. On a tie,
    the line with more cells wins. A list of names without a heading is read from its first line.

    `headings` must be normalised by `plain_key`. May raise `csv.Error`.
    """
    text = re.sub(r'\A(\s*)"?sep=.(?:"|\b|(?=\s))', r"\1", text)
    best = (-1, -1)
    start = 0
    delimiter = ","
    for number, line in enumerate(islice(StringIO(text, newline=""), _TITLE_LINES)):
        for sign in _DELIMITERS:
            cells = list(filter(str.strip, next(csv.reader([line], delimiter=sign), ())))
            known = len({plain_key(cell) for cell in cells}.intersection(headings))
            if cells and (score := (known, len(cells))) > best:
                best = score
                start = number
                delimiter = sign
    # This is a plain list, in which a line with two cells is a name with a comma.
    if best < (0, 3):
        start = 0
    lines = islice(StringIO(text, newline=""), start, None)
    table = csv.reader(lines, delimiter=delimiter, skipinitialspace=True)
    rows = (Row(start + table.line_num, list(map(_clean_cell, cells))) for cells in table)
    return [row for row in rows if any(map(plain_key, row.cells))]


def _clean_cell(cell: str) -> str:
    """Strip a cell, and remove the `="..."` or `'` with which spreadsheets mark digits as text."""
    return re.sub(r"""\A(?:="(.*)"|'(\d+))\Z""", r"\1\2", cell.strip())

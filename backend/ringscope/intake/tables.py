"""Reads a table as platforms export it and spreadsheets save it."""

import csv
import re
import unicodedata
from collections.abc import Collection
from io import StringIO
from itertools import islice
from pathlib import Path
from typing import NamedTuple

from ringscope.intake.decoding import read_file
from ringscope.intake.unwrapping import unwrap

#: The largest table, in bytes.
MAX_TABLE = 20 << 20
#: The headings are among this many first lines.
_TITLE_LINES = 20
_DELIMITERS = ",;\t|"


class Row(NamedTuple):
    """The cells of a row, without blanks around them, and its last line in the file."""

    line: int
    cells: list[str]


def plain_key(text: str) -> str:
    """Return what all spellings of a name share: its letters and digits, without accents."""
    return "".join(filter(str.isalnum, unicodedata.normalize("NFKD", text).casefold()))


def table_text(path: Path) -> str:
    """Return the text of a table's file; raises `IntakeError`."""
    text = read_file(path, MAX_TABLE).reported(path.name)
    return text if '"' in text else unwrap(text).text


def rows_of(text: str, headings: Collection[str]) -> list[Row]:
    """Return the rows that are not empty, without the titles above the table; raises `csv.Error`.

    The first is the row with the most `headings`, which are plain keys.  If no row has any, it is
    the first of those with the most cells.
    """
    text = re.sub(r'\A(\s*)"?sep=.(?:"|\b|(?=\s))', r"\1", text)
    best, start, delimiter = (-1, -1), 0, ","
    for number, line in enumerate(islice(StringIO(text, newline=""), _TITLE_LINES)):
        for sign in _DELIMITERS:
            cells = [*filter(str.strip, next(csv.reader([line], delimiter=sign), ()))]
            known = len({plain_key(cell) for cell in cells}.intersection(headings))
            if cells and (merit := (known, len(cells))) > best:
                best, start, delimiter = merit, number, sign
    if best < (0, 3):  # a list, in which a longer line is a name with a comma
        start = 0
    lines = islice(StringIO(text, newline=""), start, None)
    table = csv.reader(lines, delimiter=delimiter, skipinitialspace=True)
    rows = (Row(start + table.line_num, [*map(_bare, cells)]) for cells in table)
    return [row for row in rows if any(map(plain_key, row.cells))]


def _bare(cell: str) -> str:
    """Take off the marks that keep a spreadsheet from reading digits as a number."""
    return re.sub(r"""\A(?:="(.*)"|'(\d+))\Z""", r"\1\2", cell.strip())

"""Add the rows of a colleague's table of corrections to a grade book's own table.

A book remembers only the path of one table that staff keep themselves. A table from a copy of the
book is different: several colleagues may each send one, and staff delete it afterwards.
"""

from collections.abc import Sequence
from pathlib import Path

from ringscope.grader.reports._stamped_table import is_stamped
from ringscope.grader.reports.corrections import Correction, read_corrections
from ringscope.grader.reports.stored_book import StoredBook, _name_row


def is_sent_table(table: Path, book: StoredBook) -> bool:
    """Return whether another book has written `table`, and `book` does not use it yet."""
    own_tables = book.corrections.resolve(), book.options.get("corrections")
    return bool(book.kinds) and table.resolve() not in own_tables and is_stamped(table)


def list_new_rows(table: Path, book: StoredBook, own: Sequence[Correction]) -> list[Correction]:
    """Return the rows of `table` that `book`, whose rows are `own`, has never had.

    A copy also has the rows that staff have changed or deleted since. They must not return.
    """
    known = book._entered | {_name_row(row) for row in own}
    rows = read_corrections(table)
    return [row for row in rows if _name_row(row) not in known or book.memory.is_news(row)]

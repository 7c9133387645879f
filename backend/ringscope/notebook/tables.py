"""Build result tables, as pandas data frames or as plain dicts if pandas is not installed."""

from collections.abc import Iterable, Sequence
from typing import Any

import msgspec


class Table(dict[str, list[object]]):
    """A dict of equally long columns, which replaces a data frame if pandas is not installed.

    As with a data frame, `len` gives the number of rows, while `columns` and iteration give the
    column names. You can pass it to `polars.DataFrame`, `pyarrow.table` or `pandas.DataFrame`.
    """

    def __len__(self) -> int:
        return len(next(iter(self.values()), ()))

    def __bool__(self) -> bool:
        return True

    @property
    def columns(self) -> list[str]:
        """The names of the columns."""
        return list(self)

    def __repr__(self) -> str:
        """Show the number of rows, the column names and the first ten rows."""
        rows = [*zip(*self.values(), strict=True)]
        lines = [", ".join(map(str, row)) for row in [self.keys(), *rows[:10]]]
        return "\n".join([f"{len(rows)} rows; install pandas to see them as a DataFrame", *lines])


def table(columns: Sequence[str], rows: Iterable[Sequence[object]]) -> Any:
    """Return a `pandas.DataFrame`, or a `Table` if pandas is not installed."""
    values = [*zip(*rows, strict=True)] or [()] * len(columns)
    found = Table(zip(columns, map(list, values), strict=True))
    try:
        import pandas as pd
    except ImportError:
        return found
    return pd.DataFrame({name: _typed(column) for name, column in found.items()})


def table_of(kind: type[msgspec.Struct], values: Iterable[msgspec.Struct]) -> Any:
    """Return a table with one row per struct in `values` and one column per field of `kind`."""
    return table(kind.__struct_fields__, map(msgspec.structs.astuple, values))


def _typed(column: list[object]) -> object:
    """Convert a column of integers and Nones to pandas' `Int64`, so that it does not become float.

    Any other column is returned unchanged.
    """
    import pandas as pd

    is_integer = all(value is None or type(value) is int for value in column)
    has_gaps = None in column and any(value is not None for value in column)
    return pd.array(column, dtype="Int64") if is_integer and has_gaps else column

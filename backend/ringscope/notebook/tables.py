"""Build result tables, as pandas data frames or as plain dicts if pandas is not installed."""

from collections.abc import Callable, Iterable, Sequence
from functools import cache
from typing import TYPE_CHECKING, Any

import msgspec

from ringscope.support.phrasing import join_words, pluralize

if TYPE_CHECKING:
    from ringscope.support.summary import Summary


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
        rows = list(zip(*self.values(), strict=True))
        lines = [", ".join(map(str, row)) for row in [self.keys(), *rows[:10]]]
        return "\n".join([f"{len(rows)} rows; install pandas to see them as a DataFrame", *lines])


class _SummarizedTable(Table):
    """A `Table` that is displayed as a summary for as long as it has its original content."""

    def __init__(self, original: Table, summarize: "Callable[[], Summary]") -> None:
        super().__init__({name: list(column) for name, column in original.items()})
        self._original = original
        self._summarize = summarize

    def __bool__(self) -> bool:
        # `assert rs.grade(...)` must not succeed after a failure. A DataFrame raises an error.
        return bool(vars(self).get("has_passed", True))

    def __reduce__(self) -> tuple[object, ...]:
        return Table, (dict(self),)

    def __repr__(self) -> str:
        return self._summarize().as_text() if self == self._original else super().__repr__()

    def _repr_html_(self) -> str | None:
        return self._summarize().as_html() if self == self._original else None


def with_summary(plain: Any, summarize: "Callable[[], Summary]") -> Any:
    """Return a copy of the table `plain` that is displayed as a summary until it is changed.

    `summarize` is called when the table is first displayed, so scripts do not pay for it.
    """

    @cache
    def with_footnote() -> "Summary":
        rows = pluralize(len(plain), "row")
        columns = join_words(plain.columns)
        footnote = f"As data: {rows} with the columns {columns}." if len(plain) else ""
        return summarize()._replace(footnote=footnote)

    if isinstance(plain, Table):
        return _SummarizedTable(plain, with_footnote)
    from ringscope.notebook.summarized_frame import summarize_frame

    return summarize_frame(plain, with_footnote)


def with_result(summarized: Any, **attributes: object) -> Any:
    """Give a table from `with_summary` attributes such as `has_passed`. Its copies lack them."""
    # With an assignment, pandas would warn that attributes do not create columns.
    vars(summarized).update(attributes)
    return summarized


def table(columns: Sequence[str], rows: Iterable[Sequence[object]]) -> Any:
    """Return a `pandas.DataFrame`, or a `Table` if pandas is not installed."""
    values = list(zip(*rows, strict=True)) or [()] * len(columns)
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

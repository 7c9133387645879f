"""A pandas data frame that is displayed as a summary. Importing this module needs pandas."""

from collections.abc import Callable
from typing import Any

import pandas as pd

from ringscope.support.summary import Summary


class _AcceptsAnyFrame(type):
    """Lets `assert_frame_equal(plain, summarized)` pass, which tests `isinstance(a, type(b))`."""

    def __instancecheck__(cls, instance: object) -> bool:
        return isinstance(instance, pd.DataFrame)


class SummarizedFrame(pd.DataFrame, metaclass=_AcceptsAnyFrame):  # type: ignore[misc]
    """A data frame that is displayed as a summary for as long as it has its original content.

    Copies, selections and pickles are plain data frames, so they cannot show a wrong total.
    """

    _original: Any = None
    _summarize: Callable[[], Summary]

    def __reduce__(self) -> tuple[object, ...]:
        return pd.DataFrame.copy, (self.copy(),)

    def __repr__(self) -> str:
        return self._summarize().as_text() if self.equals(self._original) else repr(self.copy())

    def _repr_html_(self) -> Any:
        return self._summarize().as_html() if self.equals(self._original) else super()._repr_html_()


def summarize_frame(frame: Any, summarize: Callable[[], Summary]) -> SummarizedFrame:
    """Return a copy of `frame` that is displayed as the result of `summarize`."""
    summarized = SummarizedFrame(frame.copy())
    # With an assignment, pandas would warn that attributes do not create columns.
    summarized.__dict__.update(_original=frame, _summarize=summarize)
    return summarized

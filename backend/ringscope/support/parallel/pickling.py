"""Pickle the functions and classes of a script or a notebook with their code."""

from functools import cache, lru_cache
from io import BytesIO
from typing import Any

import cloudpickle

#: The type of a function with the decorator `cache` or `lru_cache`.
CACHED_FUNCTION: Any = type(cache(len))


def pickle_by_value(value: object) -> bytes:
    """Return a pickle of `value` for a process that has not run the user's script."""
    file = BytesIO()
    _Pickler(file).dump(value)
    return file.getvalue()


class _Pickler(cloudpickle.Pickler):  # type: ignore[misc]
    def reducer_override(self, value: Any) -> Any:
        # cloudpickle alone would send only the name of a cached function.
        if type(value) is CACHED_FUNCTION and value.__module__ == "__main__":
            return _with_cache, (value.__wrapped__, value.cache_parameters())
        return super().reducer_override(value)


def _with_cache(function: Any, parameters: dict[str, Any]) -> Any:
    return lru_cache(**parameters)(function)

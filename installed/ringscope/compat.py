"""Other releases: old names of methods that users' classes define, and workers of a cluster.

Renamed functions and classes have an alias at the end of their module, a moved module one at its
old path.  `tests/compatibility/` runs the programs that the manual of each release showed.
"""

from collections.abc import Callable
from functools import partial
from typing import TypeVar

import ringscope

Result = TypeVar("Result")


class ReleaseError(RuntimeError):
    """A worker has another release of Ringscope than its client."""


def same_release(work: Callable[..., Result]) -> Callable[..., Result]:
    """Return `work` for an executor; a worker with another release raises `ReleaseError`."""
    return partial(_call_in_release, ringscope.__version__, work)


def _call_in_release(release: str, work: Callable[..., Result], *arguments: object) -> Result:
    if release != ringscope.__version__:
        raise ReleaseError(
            f"a worker has Ringscope {ringscope.__version__} and its client {release}; "
            "install the same release on all machines"
        )
    return work(*arguments)


def link_method_names(cls: type, old: str, new: str) -> None:
    """Let `old` and `new` both name the method that `cls` has under either of them."""
    for defined in map(vars, cls.__mro__):
        if new in defined or old in defined:
            method = defined[new] if new in defined else defined[old]
            setattr(cls, old, method)
            setattr(cls, new, method)
            return

"""The door of a package whose modules are imported at their first use.

Importing takes most of the time of a short command, and a command needs few modules of a package.
"""

from collections.abc import Callable, Collection, Sequence
from importlib import import_module


def lazy_names(
    package: str, names: Collection[str], modules: Sequence[str]
) -> Callable[[str], object]:
    """Return the `__getattr__` of a package whose `names` are in its `modules`.

    The modules are imported in their order until one has the name, so the cheap ones come first.
    """

    def find(name: str) -> object:
        for module in modules if name in names else ():
            if name in (found := vars(import_module(f"{package}.{module}"))):
                return found[name]
        raise AttributeError(f"module {package!r} has no attribute {name!r}")

    return find

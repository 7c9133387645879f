"""Tells the code of a node's author from that of libraries."""

import sys
from functools import cache
from pathlib import PurePath

#: Libraries that offer no clock, no randomness and no code of the user.
PURE_LIBRARIES = frozenset({
    "__future__", "abc", "bisect", "builtins", "collections", "contextlib", "copy", "dataclasses",
    "decimal", "enum", "fractions", "functools", "hashlib", "heapq", "itertools", "json",
    "logging", "math", "operator", "pprint", "re", "ringscope", "string", "struct", "textwrap",
    "types", "typing", "zlib",
})  # fmt: skip


def is_of_file(module: str) -> bool:
    """Return whether a module is a file of a node; its name has the digest, see `NodeImporter`."""
    return "@" in module


@cache
def is_own(module: str) -> bool:
    """Return whether the author wrote a module: a file of a node, a notebook, or one beside it."""
    if library_of(module) == "ringscope" or module.partition(".")[0] in sys.stdlib_module_names:
        return False
    file = getattr(sys.modules.get(module), "__file__", None) or ""
    is_installed = {"site-packages", "dist-packages"} & {*PurePath(file).parts}
    return is_of_file(module) or not is_installed


def library_of(module: str) -> str:
    """Return the package of a module; `_heapq` is a part of `heapq`."""
    top = module.partition(".")[0]
    return top if top.endswith("__") else top.lstrip("_")

"""Distinguish the user's own code from library code."""

import sys
from functools import cache
from pathlib import PurePath

#: Libraries that give no access to a clock, to randomness or to the user's code.
PURE_LIBRARIES = frozenset({
    "__future__", "abc", "bisect", "builtins", "collections", "contextlib", "copy", "dataclasses",
    "decimal", "enum", "fractions", "functools", "hashlib", "heapq", "itertools", "json",
    "logging", "math", "operator", "pprint", "re", "ringscope", "string", "struct", "textwrap",
    "types", "typing", "zlib",
})  # fmt: skip


def is_of_file(module: str) -> bool:
    """Return whether `module` was loaded by `NodeImporter`, which puts "@DIGEST" in its name."""
    return "@" in module


@cache
def is_own(module: str) -> bool:
    """Return whether `module` is the user's code, not Ringscope, stdlib or an installed package."""
    if library_of(module) == "ringscope" or module.partition(".")[0] in sys.stdlib_module_names:
        return False
    file = getattr(sys.modules.get(module), "__file__", None) or ""
    is_installed = {"site-packages", "dist-packages"} & set(PurePath(file).parts)
    return is_of_file(module) or not is_installed


def library_of(module: str) -> str:
    """Return the top-level package of a module. `_heapq` counts as part of `heapq`."""
    top = module.partition(".")[0]
    return top if top.endswith("__") else top.lstrip("_")

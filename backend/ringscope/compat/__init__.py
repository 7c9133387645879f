"""Keep the names of earlier releases working, so that other modules contain only today's names.

`names` lists the modules that have moved, and the names and arguments that have changed. The import
hook `OldPaths` applies both lists, with the help of `aliases`. `wrappers` has the names that need
code of their own. `tests/compatibility/test_signatures.py` fails if a released name is missing.
"""

import sys
from collections.abc import Callable
from functools import partial
from importlib import import_module
from importlib.machinery import ModuleSpec, PathFinder
from types import ModuleType
from typing import Any, TypeVar, cast

import ringscope
from ringscope.compat.names import ALIASES
from ringscope.compat.names import MOVED as MOVED

Result = TypeVar("Result")


def new_path(path: str) -> str | None:
    """Return the current path of the module that was at `path`, or None if it has not moved."""
    old = path
    while old and old not in MOVED:
        old = old.rpartition(".")[0]
    return MOVED[old] + path.removeprefix(old) if old else None


class OldPaths:
    """An import hook that makes the old path of a moved module an alias of the current module.

    It also adds the old names to each module in `ALIASES`. It must be first in `sys.meta_path`.
    Otherwise the files of a moved package would be executed a second time under their old names.
    """

    def find_spec(self, name: str, path: Any = None, *_: object, **__: object) -> ModuleSpec | None:
        """Return a spec if `name` is an old module path or a module with aliases, else None."""
        if name in ALIASES and (found := PathFinder.find_spec(name, path)):
            found.loader = cast(Any, _AliasLoader(found.loader))
            return found
        if (new := new_path(name)) is None or (spec := _find_spec(new)) is None:
            return None
        is_package = spec.submodule_search_locations is not None
        loader: Any = self
        return ModuleSpec(name, loader, origin=spec.origin, is_package=is_package)

    def create_module(self, spec: ModuleSpec) -> None:
        """Return None, so that Python creates a placeholder module for `exec_module` to replace."""

    def exec_module(self, placeholder: ModuleType) -> None:
        """Replace `placeholder` in `sys.modules` with the module at its current path."""
        old = placeholder.__name__
        new = str(new_path(old))
        sys.modules[old] = import_module(new)
        # Alias the loaded submodules too. Otherwise a later import of `old.run` would overwrite a
        # function `run` in the package with that module.
        for name, module in list(sys.modules.items()):
            if name.startswith(f"{new}.") and new_path(path := old + name[len(new) :]) == name:
                sys.modules.setdefault(path, module)
        # `from old import part` looks only in the current package, so import the moved parts.
        for path in MOVED:
            if path.rpartition(".")[0] == old:
                import_module(path)

    def get_code(self, name: str) -> Any:
        """Return the code of the moved module, so that `python -m` works with its old path."""
        spec: Any = _find_spec(str(new_path(name)))
        return spec.loader.get_code(spec.name)


class _AliasLoader:
    """Wraps the loader of one module, and adds the module's aliases after executing it.

    We cannot change the loader itself, because all modules in a folder of a zip share theirs.
    """

    def __init__(self, loader: Any) -> None:
        self._loader = loader

    def __getattr__(self, name: str) -> Any:
        return getattr(self._loader, name)

    def exec_module(self, module: Any) -> None:
        from ringscope.compat.aliases import add_aliases

        module.__loader__ = module.__spec__.loader = self._loader
        self._loader.exec_module(module)
        add_aliases(module, ALIASES[module.__name__])


def _find_spec(name: str) -> ModuleSpec | None:
    from importlib.util import find_spec  # Only programs with old paths pay for this import.

    return find_spec(name)


class ReleaseError(RuntimeError):
    """A remote worker has a different Ringscope release than the process that sent it the work."""


def same_release(work: Callable[..., Result]) -> Callable[..., Result]:
    """Wrap `work`, a function for remote workers, so that it first checks the worker's release.

    The wrapper raises `ReleaseError` if that Ringscope release differs from the one running here.
    """
    return partial(_call_in_release, ringscope.__version__, work)


def _call_in_release(release: str, work: Callable[..., Result], *arguments: object) -> Result:
    if release != ringscope.__version__:
        raise ReleaseError(
            f"a worker has Ringscope {ringscope.__version__} and its client {release}; "
            "install the same release on all machines"
        )
    return work(*arguments)


def link_method_names(cls: type, old: str, new: str) -> None:
    """Make a renamed method of `cls` available under both its `old` and its `new` name.

    The definition in the most derived class wins, so a user's subclass may override either name.
    """
    for defined in map(vars, cls.__mro__):
        if new in defined or old in defined:
            method = defined[new] if new in defined else defined[old]
            setattr(cls, old, method)
            setattr(cls, new, method)
            return

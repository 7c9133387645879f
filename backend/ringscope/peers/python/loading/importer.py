"""Import a node's files from memory, under module names that are unique to its version.

A helper `timing.py` becomes the module `raft@DIGEST.timing`, and only the node's own
`import timing` resolves to it. Helpers of different nodes therefore never clash, and saving a file
does not change a version that is already loaded.
"""

import builtins
import importlib
import sys
from collections.abc import Callable, Sequence
from contextlib import nullcontext
from importlib.machinery import ModuleSpec
from pathlib import Path
from posixpath import splitext
from types import ModuleType
from typing import Any

from ringscope.peers.python.inspection.outside import OutsideWatch
from ringscope.peers.python.loading.loop_guard import compile_guarded
from ringscope.peers.python.loading.sources import NodeSources


class NodeImporter:
    """The import finder and loader for one version of a node.

    `folder` is the directory that the modules' `__file__` points into.

    Attributes:
        on_missing: Called for each import that is not one of the node's files, with the parts of
            its dotted name and whether that name is relative to `folder`.
        on_loaded: Called with each module after it has been executed.
        outside: Records uses of the real clock and of randomness while the modules are executed.
    """

    def __init__(self, reference: str, sources: NodeSources, folder: Path) -> None:
        self._reference = reference
        self._sources = sources
        self._folder = folder
        self.on_missing: Callable[[list[str], bool], None] | None = None
        self.on_loaded: Callable[[ModuleType], None] | None = None
        self.outside = OutsideWatch(is_loading=True)
        self._builtins = {**vars(builtins), "__import__": self._import, "open": _open}
        self._importlib = ModuleType("importlib")
        vars(self._importlib).update(
            import_module=self._import_module, __getattr__=lambda name: getattr(importlib, name)
        )
        #: Maps each module name to its file, or to "" for a folder without `__init__.py`.
        self._files = {reference: sources.main}
        if not sources.is_one_file:
            self._files = self._files_by_name()

    def load(self) -> ModuleType:
        """Execute the main file, and return its module."""
        _IMPORTERS[self._reference] = self
        if _Finder not in sys.meta_path:
            sys.meta_path.insert(0, _Finder)
        main = next(name for name, file in self._files.items() if file == self._sources.main)
        search_path = list(sys.path)
        try:
            return importlib.import_module(main)
        finally:
            if self._sources.mention("__file__") or not self._sources.is_one_file:
                # Undo the node's additions to `sys.path`, or the next node would find its helpers.
                around = (self._folder / self._sources.main).parent.parent
                sys.path[:] = [
                    entry
                    for entry in sys.path
                    if entry in search_path or not Path(entry).resolve().is_relative_to(around)
                ]

    @property
    def modules(self) -> list[ModuleType]:
        """The node's modules that have been imported so far."""
        return [sys.modules[name] for name in self._files if name in sys.modules]

    def unload(self) -> None:
        """Unregister this importer, and remove its modules from `sys.modules`."""
        del _IMPORTERS[self._reference]
        for name in self._files:
            sys.modules.pop(name, None)

    def _files_by_name(self) -> dict[str, str]:
        files = {self._reference: ""}
        main = self._sources.main
        folders = [
            *self._sources.modules,
            *(f"{location}/" for location in self._sources.names.values()),
        ]
        for path in folders:
            parts = path.split("/")
            for end in range(1, len(parts)):
                files[self._name_of("/".join(parts[:end]))] = ""
        # A package takes precedence over a module with the same name, so it has to come last.
        for path in sorted(self._sources.modules, key=lambda path: path.endswith("__init__.py")):
            location = f"/{splitext(path)[0]}".removesuffix("/__init__").removeprefix("/")
            files[self._name_of(location)] = path
        if main not in files.values():  # A package has the same name as the main file.
            files[self._name_of(f"{splitext(main)[0]}-main")] = main
        return files

    def _name_of(self, location: str) -> str:
        parts = (part.replace(".", "-") for part in location.split("/") if part)
        return ".".join((self._reference, *parts))

    # --- for Python -------------------------------------------------------------------------

    def find_spec(self, name: str) -> ModuleSpec | None:
        """Return the spec of the module `name`, or None if it is not one of the node's modules."""
        if (file := self._files.get(name)) is None:
            if self.on_missing:
                self.on_missing(name.split(".")[1:], True)
            return None
        is_init_file = file.rpartition("/")[2] == "__init__.py" and not self._sources.is_one_file
        is_package = not file or is_init_file
        return ModuleSpec(name, self, origin=file, is_package=is_package)  # type: ignore[arg-type]

    def create_module(self, spec: ModuleSpec) -> None:
        """Return None, so that Python creates the module in the default way."""

    def exec_module(self, module: ModuleType) -> None:
        """Execute the file of a module."""
        if file := self._files[module.__name__]:
            vars(module).update(__file__=str(self._folder / file), __builtins__=self._builtins)
            with self.outside.watching(is_on=False):
                code = compile_guarded(self._sources.modules[file], file)
            with self.outside.watching():
                exec(code, vars(module))
            if self.on_loaded:
                self.on_loaded(module)

    def get_source(self, name: str) -> str | None:
        """Return the text of a module, for tracebacks."""
        return self._sources.modules.get(self._files.get(name, ""))

    # --- for the node -----------------------------------------------------------------------

    def _import(
        self,
        name: str,
        globals: Any = None,
        locals: Any = None,
        fromlist: Sequence[str] = (),
        level: int = 0,
    ) -> ModuleType:
        real = name if level else self._resolve_name(name)
        may_load_library = not level and real not in sys.modules
        with self.outside.watching(is_on=False) if may_load_library else nullcontext():
            module = builtins.__import__(real, globals, locals, fromlist, level)
        if real != name and not fromlist:
            return sys.modules[self._resolve_name(name.partition(".")[0])]
        return self._importlib if module is importlib else module

    def _import_module(self, name: str, package: str | None = None) -> ModuleType:
        return importlib.import_module(
            name if name[:1] == "." else self._resolve_name(name), package
        )

    def _resolve_name(self, name: str) -> str:
        top, dot, rest = name.partition(".")
        if (location := self._sources.names.get(top)) is None:
            if self.on_missing:
                self.on_missing(name.split("."), False)
            return name
        return self._name_of(location) + dot + rest


def _open(*arguments: Any, **options: Any) -> Any:
    """Call the current `builtins.open`, which `NodeFolder.watching` may have replaced."""
    return builtins.open(*arguments, **options)


#: The active importers, keyed by the reference of their node.
_IMPORTERS: dict[str, NodeImporter] = {}


def folder_of(reference: str) -> Path:
    """Return the folder that `__file__` points into, for the loaded node with this reference."""
    return _IMPORTERS[reference]._folder


class _Finder:
    """The single entry in `sys.meta_path` for all nodes. It delegates to their importers."""

    @staticmethod
    def find_spec(name: str, path: object = None, target: object = None) -> ModuleSpec | None:
        importer = _IMPORTERS.get(name.partition(".")[0])
        return importer.find_spec(name) if importer else None

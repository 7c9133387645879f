"""Find the files in the user's folder that belong to a node.

Import statements name most of them. The others are discovered while the node is loading: modules
with computed names, folders added to `sys.path`, and files opened relative to `__file__`.
"""

import builtins
import codecs
import io
import locale
import os
import sys
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager, suppress
from pathlib import Path
from posixpath import join
from typing import Any

from ringscope.actions.line_parser import ScenarioError
from ringscope.peers.python.loading.outline import Outline
from ringscope.peers.python.loading.sources import NodeSources
from ringscope.peers.python.loading.whole_folder import read_folder
from ringscope.support.intake.decoding import find_encoding


class MoreFiles(BaseException):
    """Raised to restart loading because the node needs more files.

    This is a `BaseException` so that `except Exception` in the user's code does not catch it.
    """


class NodeFolder:
    """Collects the files of the node at `path`. More may be found while the node is loading.

    Args:
        read: Returns the text of a Python file.
        looked_at: A set to fill with the paths that the caller should watch for changes.
        max_bytes: The size limit for a node with several files.
    """

    def __init__(
        self, path: Path, read: Callable[[Path], str], looked_at: set[Path], max_bytes: int
    ) -> None:
        self._path = path
        self._read = read
        self._looked_at = looked_at
        self._max_bytes = max_bytes
        self._main = Path(os.path.realpath(path)).as_posix()
        self._data: dict[str, bytes] = {}
        # These two are like the fields of `NodeSources`, but with absolute paths.
        self._folders: dict[str, str] = {}
        self._listed: list[str] = []
        self._without_encoding: set[Path] = set()
        self._search_path = list(sys.path)
        self.outline = Outline(self._main, self._listing, self._text)

    @property
    def top(self) -> Path:
        """The innermost folder that contains all files."""
        paths = *self.outline.modules, *self._data, *self._imported_names().values()
        return Path(os.path.commonpath([*map(os.path.dirname, paths), *self._folders.values()]))

    def sources(self) -> NodeSources:
        """Return the files as a `NodeSources`. Raise `ScenarioError` if they are too large."""
        top = self.top

        def inside(path: str) -> str:
            return Path(path).relative_to(top).as_posix()

        self._looked_at.update(Path(path) for path in self.outline.tried if path.endswith(".py"))
        sources = NodeSources(
            inside(self._main),
            {inside(path): text for path, text in self.outline.modules.items()},
            {name: inside(location) for name, location in self._imported_names().items()},
            {inside(path): content for path, content in self._data.items()},
            {name: inside(location) for name, location in self._folders.items()},
            tuple(inside(path) + "/" * path.endswith("/") for path in self._listed),
        )
        if not sources.is_one_file and len(sources.text.encode()) > self._max_bytes:
            sizes = {
                path: len(content) for path, content in {**sources.modules, **sources.data}.items()
            }
            fix = "make that file smaller"
            if self._folders:
                fix = "use smaller folders, and install large libraries with pip instead"
            raise ScenarioError(
                f"{self._path}: the node's files together are larger than {self._max_bytes:,} "
                f"bytes, and the largest is {max(sizes, key=sizes.__getitem__)}; {fix}"
            )
        return sources

    def include(self, folders: Sequence[str]) -> None:
        """Add `folders`, which are relative to the node's main file, with the files in them.

        Raises `MoreFiles` to restart loading if a folder is new, or `ScenarioError` if it is
        missing.
        """
        new = [name for name in folders if name not in self._folders]
        for name in new:
            directory = Path(os.path.realpath(Path(self._main).parent / os.path.expanduser(name)))
            self._looked_at.add(directory)
            if not directory.is_dir():
                raise ScenarioError(f"{self._path}: there is no folder {directory}; check the path")
            # Base64 makes the files a third larger in the packed text.
            found = read_folder(
                directory, self._max_bytes * 2 // 3 - sum(map(len, self._data.values()))
            )
            modules = self.outline.modules
            self._data |= {path: data for path, data in found.files.items() if path not in modules}
            self._folders[name] = directory.as_posix()
            self._listed += found.listed
            self._looked_at.update(found.paths)
        if new:
            raise MoreFiles

    def on_missing(self, parts: list[str], is_inside: bool) -> None:
        """Search the user's folder for an imported module that is not among the collected files.

        If it is found, add it and raise `MoreFiles` to restart loading. `parts` is the module's
        name, split at the dots. `is_inside` means that the name is relative to the node's top
        folder.
        """
        outline = self.outline
        known = len(self.outline.modules)
        added = (entry for entry in sys.path if entry not in self._search_path)
        near = [path.as_posix() for path in map(_absolute, added) if self._is_near(path)]
        if roots := [root for root in near if root not in outline.roots]:
            outline.roots += roots
            for path in list(outline.modules):
                outline.follow(path)
        if is_inside:
            outline.descend(self.top.as_posix(), parts, is_folder=True)
        elif parts[0].isidentifier():
            outline.find(parts)
        if len(outline.modules) > known:
            raise MoreFiles

    @contextmanager
    def watching(self) -> Iterator[None]:
        """Collect the data files in or near the node's folder that are read in the `with` block.

        If a file had not been collected before, raise `MoreFiles` at the end to restart loading.
        """
        real_open = io.open
        opened = list[Path]()
        without_encoding = set[Path]()

        def recording_open(file: Any, mode: str = "r", *arguments: Any, **options: Any) -> Any:
            if isinstance(file, str | os.PathLike) and not set("wax+") & set(mode):
                opened.append(Path(os.path.normpath(file)))
                encoding = options.get("encoding", arguments[1] if len(arguments) > 1 else None)
                if "b" not in mode and encoding in (None, "locale"):
                    without_encoding.add(opened[-1])
            return real_open(file, mode, *arguments, **options)

        before = builtins.open
        builtins.open = io.open = recording_open
        try:
            yield
        finally:
            builtins.open = before
            io.open = real_open
            nearby = [path for path in opened if path.is_absolute() and self._is_near(path)]
            self._looked_at.update(nearby)
        self._without_encoding.update(without_encoding.intersection(nearby))
        known = {*self._data, *self.outline.modules}
        if new := [path for path in nearby if path.is_file() and path.as_posix() not in known]:
            for path in new:
                with path.open("rb") as file:
                    self._data[path.as_posix()] = file.read(self._max_bytes)
            raise MoreFiles

    def _imported_names(self) -> dict[str, str]:
        """Map each top-level name that the node imports from the user's files to its path."""
        files = self.outline.modules
        return {
            name: location
            for name, location in self.outline.names.items()
            if f"{location}.py" in files
            or any(file.startswith(join(location, "")) for file in files)
        }

    def find_default_encodings(self) -> Iterator[tuple[str, bool]]:
        """Yield `(warning, is_misread)` for each data file that the node may have decoded wrongly.

        These are the non-ASCII files that it opened without an encoding, on a system whose default
        is not UTF-8. `is_misread` is True if the file is valid UTF-8.
        """
        usual = codecs.lookup(locale.getpreferredencoding(False)).name
        for path in sorted(self._without_encoding):
            content = self._data.get(path.as_posix(), b"")
            if usual != "utf-8" and not content.isascii():
                sentence = (
                    f"{path.name}: is opened without an encoding, so this system reads it as "
                    f'{usual}; add encoding="utf-8", or the encoding in which the file was saved'
                )
                yield sentence, find_encoding(content) == "utf_8"

    def _is_near(self, path: Path) -> bool:
        """Return whether `path` is in or beside the node's folder, and not part of a library."""
        around = Path(self._main).parent.parent
        if not path.is_relative_to(around) or path.is_relative_to(Path(os.__file__).parent):
            return False
        below = path.relative_to(around).parts
        return "site-packages" not in below and not any(part[0] == "." for part in below[1:])

    def _listing(self, folder: str) -> set[str]:
        with suppress(OSError, ValueError):
            # Add a slash, because on Windows `E:` alone means the current folder of that drive.
            return set(os.listdir(join(folder, "")))
        return set()

    def _text(self, path: str) -> str:
        self._looked_at.add(Path(path))
        return self._read(self._path if path == self._main else Path(path))


def _absolute(entry: object) -> Path:
    return Path(os.path.realpath(str(entry)))

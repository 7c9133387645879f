"""Select and read the files in a program's folder that make up a version of the program."""

import os
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

from ringscope.actions.line_parser import ScenarioError

#: The maximum number of files in a folder, and the maximum size in bytes of a non-Python file.
MAX_FILES = 2_000
MAX_DATA = 100_000
#: Suffixes of files that programs and tools write, and that no program needs to read.
_OUTPUT = (".log", ".pyc", ".out", ".pdf", ".swp", "~")


class FolderContent(NamedTuple):
    """The result of `read_folder`.

    Attributes:
        files: The contents of each file that was read, by path.
        listed: The directories, with a trailing slash, and the files that were too large to read.
        paths: All files and directories that were considered.
    """

    files: dict[str, bytes]
    listed: list[str]
    paths: list[Path]


def read_folder(folder: Path, capacity: int) -> FolderContent:
    """Read the Python files below `folder`, then as many small files as fit in `capacity` bytes.

    Hidden files, output, scenarios, tool folders and unreadable folders are skipped. Python files
    count towards `capacity`. Raises `ScenarioError` for an unreadable file or for too many files.
    """
    try:
        paths = list(_paths(folder))
        sizes = {path: path.stat().st_size for path in paths if path.is_file()}
        found = FolderContent(
            {}, [f"{path.as_posix()}/" for path in paths if path not in sizes], paths
        )
        # Sort by `parts`, because on Windows the paths themselves compare case-insensitively.
        for path in sorted(sizes, key=lambda file: (file.suffix != ".py", sizes[file], file.parts)):
            if path.suffix != ".py" and sizes[path] > min(MAX_DATA, capacity):
                found.listed.append(path.as_posix())
            elif not _is_scenario(path, content := path.read_bytes()):
                found.files[path.as_posix()] = content
                capacity = capacity - len(content)
    except OSError as error:
        raise ScenarioError(f"{error.filename}: cannot be read ({error.strerror})") from None
    return found


def _paths(top: Path) -> Iterator[Path]:
    count = 0
    for parent, folders, files in os.walk(top):
        folders[:] = sorted(name for name in folders if not _is_foreign(Path(parent, name)))
        names = sorted(name for name in files if _is_plain(name) and not name.endswith(_OUTPUT))
        if (count := count + 1 + len(names)) > MAX_FILES:
            raise ScenarioError(f"{top}: has more than {MAX_FILES:,} files; use a smaller folder")
        yield Path(parent)
        yield from filter(Path.is_file, (Path(parent, name) for name in names))


def _is_plain(name: str) -> bool:
    return name[0] != "." and not {"\\", ":"} & set(name)


def _is_foreign(folder: Path) -> bool:
    """Return whether a folder belongs to a tool, or holds runs that Ringscope has written."""
    if not _is_plain(folder.name) or folder.name in ("__pycache__", "node_modules", "runs"):
        return True
    return (folder / "pyvenv.cfg").exists()


def _is_scenario(path: Path, content: bytes) -> bool:
    """Detect a scenario file, which is skipped so that saving one makes no new program version."""
    return path.suffix == ".conf" and b"MAX_NNB" in content.upper()

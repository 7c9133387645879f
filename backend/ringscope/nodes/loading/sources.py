"""The files of a node as one value, and as one text.

That text is what a digest covers, and what travels to workers and into stored runs.  For a node of
one file it is that file, so such a node needs no other form.
"""

from collections.abc import Mapping, Sequence
from pathlib import Path

import msgspec

from ringscope.actions.line_parser import ScenarioError
from ringscope.testcases import CPP_FILES

_HEADER = "# The files of a node of Ringscope\n"


class NodeSources(msgspec.Struct, frozen=True, omit_defaults=True):
    """Paths have slashes, and begin in the innermost folder that contains all files.

    main: the path of the file with the node.
    modules: by path the text of each file of Python, also of `main`.
    names: by the name that imports it, the path of a module or package, without `.py`.
    data: by path the content of each other file that the node reads.
    folders: by the name that the class of a program gives it, the path of each of its folders.
    listed: the folders in these, with a final slash, and the files that are too large for `data`.
    """

    main: str
    modules: Mapping[str, str]
    names: Mapping[str, str] = {}
    data: Mapping[str, bytes] = {}
    folders: Mapping[str, str] = {}
    listed: Sequence[str] = ()

    @classmethod
    def of(cls, file: str, text: str) -> "NodeSources":
        """Return the sources in `text`; `file` names a single one.  Raises `ScenarioError`."""
        if not is_packed(text):
            return cls(file, {file: text})
        try:
            found = msgspec.json.decode(text.removeprefix(_HEADER), type=cls)
            paths = (*found.modules, *found.data, *found.folders.values())
            paths += tuple(one.removesuffix("/") for one in found.listed)
            if found.main in found.modules and all(map(_is_inside, paths)):
                return found
        except msgspec.DecodeError:
            pass
        raise ScenarioError(f"{file}: this copy of a node is damaged; name the original file")

    @property
    def is_one_file(self) -> bool:
        """Whether `main` needs no other file."""
        return len(self.modules) == 1 and not (self.names or self.data or self.folders)

    def mention(self, word: str) -> bool:
        """Return whether a module contains the word."""
        return any(word in text for text in self.modules.values())

    def write(self, folder: Path) -> None:
        """Write all files into `folder`."""
        encoded = {path: text.encode() for path, text in self.modules.items()}
        for path, content in {**encoded, **self.data}.items():
            (folder / path).parent.mkdir(parents=True, exist_ok=True)
            (folder / path).write_bytes(content)
        for path in self.listed:
            if path.endswith("/"):
                (folder / path).mkdir(parents=True, exist_ok=True)

    @property
    def text(self) -> str:
        """All of it."""
        if self.is_one_file and not self.main.endswith(CPP_FILES):  # a plain text is Python
            return self.modules[self.main]
        return _HEADER + msgspec.json.encode(self, order="sorted").decode() + "\n"


def is_packed(text: str) -> bool:
    """Return whether `text` is that of several files."""
    return text.startswith(_HEADER)


def may_hide_files(text: str) -> bool:
    """Return whether a module may need files that no import statement names."""
    return any(word in text for word in ("__file__", "__import__", "import_module", "sys.path"))


def _is_inside(path: str) -> bool:
    return not {"", ".."} & {*path.split("/")} and not {"\\", ":"} & {*path}

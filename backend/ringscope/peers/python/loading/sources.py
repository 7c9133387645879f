"""`NodeSources` holds all files of a node, and packs them into a single text.

That text is hashed for the digest, sent to workers and saved with stored runs. If a node is a
single Python file, the text is simply the contents of that file.
"""

from collections.abc import Mapping, Sequence
from pathlib import Path

import msgspec

from ringscope.actions.line_parser import ScenarioError
from ringscope.support.lazy import lazy_pattern
from ringscope.support.testcases import CPP_FILES

_HEADER = "# The files of a node of Ringscope\n"
_ASSERTION = lazy_pattern(r"(?m)(^|[:;])[ \t]*(assert\b|raise AssertionError)")


class NodeSources(msgspec.Struct, frozen=True, omit_defaults=True):
    """All files of one version of a node.

    Paths use forward slashes, and are relative to the innermost folder that contains all files.

    Attributes:
        main: The path of the file that defines the node.
        modules: The text of each source file, including `main`, by path.
        names: Maps each top-level import name to the path of its module or package, without `.py`.
        data: The contents of each other file that the node reads, by path.
        folders: The paths of a `Program`'s `folder` and `libraries`, by their names in the class.
        listed: Paths in these folders without stored content: directories (`logs/`) and big files.
    """

    main: str
    modules: Mapping[str, str]
    names: Mapping[str, str] = {}
    data: Mapping[str, bytes] = {}
    folders: Mapping[str, str] = {}
    listed: Sequence[str] = ()

    @classmethod
    def of(cls, file: str, text: str) -> "NodeSources":
        """Unpack `text`, or treat it as the single file `file` if it is not packed.

        Raises `ScenarioError` if a packed text is damaged.
        """
        if not is_packed(text):
            return cls(file, {file: text})
        try:
            found = msgspec.json.decode(text.removeprefix(_HEADER), type=cls)
            paths = (*found.modules, *found.data, *found.folders.values())
            paths += tuple(path.removesuffix("/") for path in found.listed)
            if found.main in found.modules and all(map(_is_inside, paths)):
                return found
        except msgspec.DecodeError:
            pass
        raise ScenarioError(
            f"{file}: this saved copy of a node's code is damaged; use the node's original file"
        )

    @property
    def is_one_file(self) -> bool:
        """Whether `main` needs no other file."""
        return len(self.modules) == 1 and not (self.names or self.data or self.folders)

    def mention(self, word: str) -> bool:
        """Return whether the text of any source file contains `word`."""
        return any(word in text for text in self.modules.values())

    def has_assertion(self) -> bool:
        """Return whether one of the Python files contains an assertion."""
        others = (data for path, data in self.data.items() if path.endswith(".py"))
        texts = [*self.modules.values(), *(data.decode(errors="replace") for data in others)]
        return any(map(_ASSERTION.search, texts))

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
        """The node as one string. A single Python file stays as it is; other nodes become JSON."""
        # An unpacked text is always read as Python.
        if self.is_one_file and not self.main.endswith(CPP_FILES):
            return self.modules[self.main]
        return _HEADER + msgspec.json.encode(self, order="sorted").decode() + "\n"


def is_packed(text: str) -> bool:
    """Return whether `text` holds a node's files packed as JSON, instead of plain Python source."""
    return text.startswith(_HEADER)


def may_hide_files(text: str) -> bool:
    """Return whether the source `text` may need files that its import statements do not name."""
    return any(word in text for word in ("__file__", "__import__", "import_module", "sys.path"))


def _is_inside(path: str) -> bool:
    return not {"", ".."} & set(path.split("/")) and not {"\\", ":"} & set(path)

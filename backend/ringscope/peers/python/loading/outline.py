"""Find the imports and node classes of Python files without executing them.

A grader must not execute the files that it reads. Paths use forward slashes, and may refer to files
inside an archive.
"""

import ast
import re
import sys
import warnings
from collections.abc import Callable, Collection, Iterator, Sequence
from functools import cache
from importlib.machinery import FrozenImporter
from importlib.util import find_spec
from posixpath import dirname, join

#: Matches the usual definition of a node class, even in a file that has a syntax error.
_NODE_CLASS = re.compile(
    r"^class \w+\([^)]*\b(Node|rs\.Program|ringscope\.Program)\b", re.MULTILINE
)
_BASES = ("Node", "Program")
#: The maximum number of aliases and base classes to follow from a class to `Node`. This ends
#: cycles.
_MAX_STEPS = 12


class Outline:
    """Finds the user's files that the Python file `main` imports, without executing anything.

    `listing` is a function that returns the names in a folder, and `read` returns the text of a
    file.

    Attributes:
        modules: The text of `main` and of each file that it imports, directly or not, by path.
        names: Maps each top-level import name to the path of its module or package, without `.py`.
        roots: The folders in which top-level names are looked up.
        tried: Every path that was checked for existence.
    """

    def __init__(
        self, main: str, listing: Callable[[str], Collection[str]], read: Callable[[str], str]
    ) -> None:
        self.main = main
        self._listing = cache(listing)
        self._read = cache(read)
        self.modules: dict[str, str] = {}
        self.names: dict[str, str] = {}
        self.tried: set[str] = set()
        self._syntax: dict[str, ast.Module] = {}
        top = dirname(main)
        while top != dirname(top) and self._is_package(top):
            top = dirname(top)
        self.roots = list(dict.fromkeys((dirname(main), top)))
        self.add_file(main)

    def add_file(self, path: str) -> None:
        """Add a Python file and, recursively, the files that it imports."""
        if path not in self.modules:
            self.modules[path] = text = self._read(path)
            self._syntax[path] = _parse(text)
            self.follow(path)

    def follow(self, path: str) -> None:
        """Add the files that the file at `path` imports, including imports inside functions."""
        for node in ast.walk(self._syntax[path]):
            if isinstance(node, ast.Import | ast.ImportFrom):
                for _, level, parts in _imports(node):
                    self.find(parts, level, path)

    def find(self, parts: Sequence[str], level: int = 0, origin: str = "") -> tuple[str, list[str]]:
        """Find the file that an import refers to, and add it and its packages to `modules`.

        `parts` is the imported name, split at the dots. For a relative import, `level` is the
        number of leading dots and `origin` is the importing file. Returns the file ("" if there is
        none) and the rest of `parts`, such as a class name.
        """
        if not level:
            location = self._find_location(parts[0])
            return self.descend(location, parts[1:]) if location else ("", list(parts))
        for _ in range(level):
            origin = dirname(origin)
        return self.descend(origin, parts, is_folder=True)

    def descend(
        self, location: str, parts: Sequence[str], is_folder: bool = False
    ) -> tuple[str, list[str]]:
        """Find and collect the file for the name `parts` in the package or module at `location`.

        Returns the file ("" if none) and the unused parts: `["util", "Timer"]` may give
        `("pkg/util.py", ["Timer"])`. With `is_folder`, a file `location.py` is ignored.
        """
        is_package = self._is_package(location)
        if not (is_package or is_folder) and self._has(f"{location}.py"):
            self.add_file(f"{location}.py")
            return f"{location}.py", list(parts)
        file = join(location, "__init__.py") if is_package else ""
        if file:
            self.add_file(file)
        if parts and any(self._has(join(location, parts[0] + end)) for end in (".py", "")):
            inner, rest = self.descend(join(location, parts[0]), parts[1:])
            if inner:
                return inner, rest
        return file, list(parts)

    def lineage(self) -> list[str]:
        """Return the user's files that define the node class and its base classes.

        The node class is the last one in the main file. The list is empty if there is none.
        """
        classes = [
            stmt for stmt in _statements(self._syntax[self.main]) if type(stmt) is ast.ClassDef
        ]
        found = (self._lineage(self.main, [cls.name], _MAX_STEPS) for cls in reversed(classes))
        files = next((paths for paths in found if paths is not None), None)
        text = self.modules[self.main]
        if files is None and "ringscope" in text and _NODE_CLASS.search(text):
            return [self.main]
        return list(dict.fromkeys(files or ()))

    def _lineage(self, path: str, name: Sequence[str], steps: int) -> list[str] | None:
        """Return the files that define the class `name` and its bases, or None if it is not a node.

        `name` is looked up in the file `path`. At most `steps` aliases and base classes are
        followed.
        """
        if not name or not steps:
            return None
        for stmt in _statements(self._syntax[path]):
            # Each candidate is a file and a name in it, which is a base or the meaning of `name`.
            candidates: list[tuple[str, list[str]]] = []
            match stmt:
                case ast.ClassDef() if [stmt.name] == name:
                    candidates = [(path, _dotted(base)) for base in stmt.bases]
                case ast.Assign(targets=[ast.Name(id=alias)]) if alias == name[0]:
                    candidates = [(path, [*_dotted(stmt.value), *name[1:]])]
                case ast.Import() | ast.ImportFrom():
                    for level, full_name in _imported_as(stmt, name):
                        if not level and full_name[0] == "ringscope" and full_name[-1] in _BASES:
                            return []
                        candidates.append(self.find(full_name, level, path))
            for file, inner in candidates:
                found = self._lineage(file, inner, steps - 1) if file else None
                if found is not None:
                    return [path, *found] if isinstance(stmt, ast.ClassDef) else found
        return None

    def _is_package(self, folder: str) -> bool:
        return self._has(join(folder, "__init__.py"))

    def _has(self, path: str) -> bool:
        self.tried.add(path)
        return path.rpartition("/")[2] in self._listing(dirname(path))

    def _find_location(self, name: str) -> str | None:
        """Return the path that `import name` resolves to, or None if it is not the user's code."""
        if name in self.names or _is_built_in(name):
            return self.names.get(name)
        locations = [join(root, name) for root in self.roots]
        for location in locations:
            file = f"{location}.py"
            if self._is_package(location) or (
                self._has(file) and not self._only_has_name_of_library(name, file)
            ):
                return self.names.setdefault(name, location)
        for location in locations:  # As in Python, a folder without `__init__.py` comes last.
            if self._has(location) and self._listing(location) and not _is_installed(name):
                return self.names.setdefault(name, location)
        return None

    def _only_has_name_of_library(self, name: str, file: str) -> bool:
        """Return whether `file` is a node that is named like a standard module, as in `queue.py`.

        Such a file must not hide the standard module from itself or from other nodes.
        """
        return name in sys.stdlib_module_names and (
            file == self.main or _NODE_CLASS.search(self._read(file)) is not None
        )


def _is_built_in(name: str) -> bool:
    is_ours = name in ("ringscope", "__future__", "__main__")
    return is_ours or name in sys.builtin_module_names or bool(FrozenImporter.find_spec(name))


def _is_installed(name: str) -> bool:
    try:
        spec = find_spec(name)
    except ImportError, ValueError:
        return name in sys.modules
    return spec is not None and spec.origin is not None


def _parse(text: str) -> ast.Module:
    """Parse `text`. On an error, return an empty module; executing the file will report it."""
    try:
        with warnings.catch_warnings(action="ignore"):
            return ast.parse(text)
    except SyntaxError, ValueError, RecursionError, MemoryError:
        return ast.Module([], [])


def _imports(statement: ast.Import | ast.ImportFrom) -> Iterator[tuple[str, int, list[str]]]:
    """Yield (bound name, relative import level, parts of the dotted target) for each import."""
    for alias in statement.names:
        if isinstance(statement, ast.Import):
            yield alias.asname or alias.name.partition(".")[0], 0, alias.name.split(".")
        else:
            module = statement.module.split(".") if statement.module else []
            target = module if alias.name == "*" else [*module, alias.name]
            yield alias.asname or alias.name, statement.level, target


def _imported_as(
    statement: ast.Import | ast.ImportFrom, name: Sequence[str]
) -> Iterator[tuple[int, list[str]]]:
    """Yield (relative import level, full name) for each import that may define the dotted `name`.

    For example, after `import ringscope as rs`, the full name of `rs.Node` is `ringscope.Node`.
    """
    for alias, level, parts in _imports(statement):
        if alias == "*":
            yield level, [*parts, *name]
        elif alias == name[0]:
            is_plain = isinstance(statement, ast.Import) and alias == parts[0]
            yield level, list(name) if is_plain else [*parts, *name[1:]]


def _statements(block: ast.AST) -> Iterator[ast.AST]:
    """Yield the top-level statements of a module, including those inside `if` and `try`."""
    for child in ast.iter_child_nodes(block):
        yield child
        if isinstance(child, ast.If | ast.Try | ast.ExceptHandler):
            yield from _statements(child)


def _dotted(expression: ast.expr) -> list[str]:
    match expression:
        case ast.Name():
            return [expression.id]
        case ast.Attribute():
            return [*_dotted(expression.value), expression.attr]
        case ast.Subscript():
            return _dotted(expression.value)
    return ["?"]

"""Find students' Python nodes and the files that they need, without executing any code."""

import re
from collections import Counter, defaultdict
from collections.abc import Iterable, Sequence
from functools import cache
from posixpath import basename, commonpath

from ringscope.checking.course.official import Assignment
from ringscope.peers.python.loading.files import MAX_SOURCE
from ringscope.peers.python.loading.outline import Outline
from ringscope.peers.python.loading.sources import may_hide_files
from ringscope.support.intake.decoding import decode_leniently
from ringscope.support.intake.files import UserFile, head_of
from ringscope.support.intake.trees import FileTree, parent_of, upwards
from ringscope.support.phrasing import join_words

_C_SOURCE_ENDINGS = (".c", ".cc", ".cpp")
_TEST = re.compile(r"(test_.*|.*_test|tests?|conftest)\.py")


def guess_node_kind(sources: Iterable[str]) -> Assignment:
    """Guess a node's assignment from its source code: MP2 if it defines `read`, otherwise MP1."""
    return "mp2" if any("def read(" in source for source in sources) else "mp1"


class NodeFiles:
    """Finds the files among `paths` in `tree` that define a Python node.

    Attributes:
        mains: The files with a node to grade. A base class of the same student's node is excluded.
    """

    def __init__(self, tree: FileTree, paths: Sequence[str]) -> None:
        self._tree = tree
        self._paths = paths
        self._text = cache(self._read)
        self._names: dict[str, set[str]] = defaultdict(set)  # The entries of each folder.
        self._with_c = {
            up for path in paths if path.endswith(_C_SOURCE_ENDINGS) for up in upwards(path)
        }
        for path in paths:
            for entry in filter(None, upwards(path)):
                self._names[parent_of(entry)].add(basename(entry))
        #: For each file that defines a node, that file and then the files of its base classes.
        self._lineages: dict[str, Sequence[str]] = {}
        for path in paths:
            if lineage := self._find_lineage(path):
                self._lineages[path] = lineage
        self.mains = set(self._lineages) - self._bases()
        self._with_nodes = {up for path in self.mains for up in upwards(path)}

    def is_only_python(self, folder: str) -> bool:
        """Return whether `folder` contains a Python node and no C or C++ source files."""
        return folder in self._with_nodes and folder not in self._with_c

    def likely_kind(self, main: str) -> Assignment:
        """Guess the assignment of the node in `main`."""
        return guess_node_kind(map(self._text, self._lineages[main]))

    def files(self, main: str, home: str) -> dict[str, UserFile]:
        """Return the files that the node in `main` needs, by relative path, with `main` first.

        The search stays within `home`, the student's folder. If there is none, pass `main` again.
        """
        modules = self._outline(main, parent_of(main) if home == main else home).modules
        paths = list(modules)
        if any(map(may_hide_files, modules.values())):
            in_home = (path for path in self._paths if home in upwards(path))
            paths += [path for path in in_home if self._tree.files[path].size <= MAX_SOURCE]
        top = commonpath(list(map(parent_of, paths)))
        if f"{top}/__init__.py" in paths:  # Imports may use the name of the package.
            top = parent_of(top)
        return {path[len(top) :].lstrip("/"): self._tree.files[path] for path in paths}

    def notes(self, main: str) -> list[str]:
        """Return a note that names the files with the base classes of the node in `main`.

        Files that get a grade of their own are not named. If none is left, the list is empty.
        """
        bases = [basename(path) for path in self._lineages[main] if path not in self.mains]
        if not bases:
            return []
        return [
            (
                f"{basename(main)} is graded, together with the code that it inherits from "
                f"{join_words(bases)}."
            )
        ]

    def _find_lineage(self, path: str) -> Sequence[str]:
        if not path.endswith(".py") or "class" not in self._text(path):
            return []
        lineage = self._outline(path, self._student_of(path)).lineage()
        # A test may extend the student's node, but is not a node to grade.
        is_test = len(lineage) > 1 and _TEST.fullmatch(basename(path))
        return [] if is_test else lineage

    def _bases(self) -> set[str]:
        """Return the files that need no grade, as they define a base class of the student's node.

        A base class that several students may have extended is not in the result.
        """
        pairs = [(main, base) for main, (_, *bases) in self._lineages.items() for base in bases]
        bases = {base for _, base in pairs}
        derived = [path for path in self._lineages if path not in bases]
        # How many nodes of each assignment are in each folder, at any depth.
        kinds = Counter((up, self.likely_kind(path)) for path in derived for up in upwards(path))

        def is_shared(main: str, base: str) -> bool:
            # A student has at most one node for each assignment.
            folder = commonpath([main, base])
            return kinds[folder, "mp1"] > 1 or kinds[folder, "mp2"] > 1

        return {base for main, base in pairs if self._student_of(main) or not is_shared(main, base)}

    def _student_of(self, path: str) -> str:
        """Return the folder of the student who submitted `path`, or "" if it is unknown.

        It is known if the files were downloaded from a learning platform.
        """
        return next((up for up in upwards(path) if up in self._tree.students), "")

    def _outline(self, main: str, home: str) -> Outline:
        """Analyse the file `main` and its imports, following no import that leads out of `home`."""
        towards = {parent_of(up): {basename(up)} for up in upwards(home) if up}

        def listing(folder: str) -> set[str]:
            is_own = home in upwards(folder)
            return self._names.get(folder, set()) if is_own else towards.get(folder, set())

        return Outline(main, listing, self._text)

    def _read(self, path: str) -> str:
        file = self._tree.files.get(path)
        return decode_leniently(head_of(file, MAX_SOURCE)) if file else ""

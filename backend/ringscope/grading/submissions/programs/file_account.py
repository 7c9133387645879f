"""List every file of a student, with its role in a program or the reason why it was not used."""

import re
from collections import Counter
from collections.abc import Collection, Iterator, Mapping, Sequence
from fnmatch import fnmatchcase
from functools import cached_property
from posixpath import basename, splitext

from ringscope.grading.submissions.file_use import FileUse
from ringscope.grading.submissions.programs.program_grade import ProgramGrade
from ringscope.grading.submissions.programs.source_files import SourceFile
from ringscope.grading.submissions.programs.submission import (
    MAKEFILES,
    SOLUTION,
    Skeleton,
    Submission,
)
from ringscope.grading.submissions.programs.workspace import MAX_FILE, files_to_build, files_to_copy
from ringscope.peers.cpp.folder import included
from ringscope.peers.cpp.hand_in import SUBMITTED_FILES, is_framework_file
from ringscope.support.intake.files import IntakeError
from ringscope.support.intake.trees import parent_of, upwards
from ringscope.support.phrasing import blank_unprintable, pluralize

REPLACED = "changed, but replaced by the skeleton's version"
#: The course's script unpacks its own copy of the template into `mp2-regen-data`.
_TOOL_FOLDER = re.compile(
    r"venv|site-packages|node_modules|__pycache__|CMakeFiles|mp[12]-regen-data\b.*"
)
#: How compilers, make and Python report a missing file.
_NOT_FOUND = re.compile("No such file|file not found|No rule to make|No module named|ImportError")
_WILDCARDS = {"*.c", "*.cc", "*.cpp", "*.cxx"}


class StarterCode:
    """The sources and build scripts of a `skeleton`, which are read once for a whole class."""

    def __init__(self, skeleton: Skeleton) -> None:
        self.skeleton = skeleton
        self.sources = {
            kind: {name: SourceFile(name, file) for name, file in files.items()}
            for kind, files in skeleton.items()
        }
        self.build_files = set[str]()
        self.contents = set[str]()
        for given in self.sources.values():
            scripts = (name for name in list_makefile_words(given) if name.endswith(".sh"))
            self.build_files |= given.keys() & {*MAKEFILES, *scripts}
            self.contents.update(
                file.content
                for file in given.values()
                if file.language or file.name in self.build_files
            )


class FileAccount:
    """The use of a student's files for the `grade` of the submission `work`.

    `restored` has the names of the framework's files in which the student's edits were undone.

    Attributes:
        others: The other graded programs in the student's folder.
        sources: The student's files, by their paths in that folder.
        given: The skeleton's files for this assignment.
        not_found: The error messages in which the program misses a file, or "".
        used: The role of each of `sources` that this program uses.
        used_by_others: For each of `sources` that one of `others` uses, that program's name.
    """

    def __init__(
        self,
        grade: ProgramGrade,
        work: Submission,
        others: Sequence[Submission],
        starter: StarterCode,
        restored: Collection[str] = (),
    ) -> None:
        self._starter = starter
        skeleton = starter.skeleton
        self.grade = grade
        self.work = work
        self.others = others
        self.skeleton = skeleton
        submitted = work.home.files or work.files
        self.sources = {path: SourceFile(path, file) for path, file in submitted.items()}
        self._paths = {id(file): path for path, file in submitted.items()}
        self.given = starter.sources.get(work.kind) or next(iter(starter.sources.values()), {})
        messages = [grade.reason, grade.error, *grade.compiler]
        if work.is_node:
            messages += grade.notes
        self.not_found = "\n".join(filter(_NOT_FOUND.search, messages))
        self.used = {
            self._paths[id(work.files[name])]: role
            for name, role in find_used_files(work, skeleton, is_built=grade.built).items()
            # A header in a subfolder is copied, even if the compiler does not search there.
            if "/" not in name or basename(name) not in self.not_found
        }
        for name in restored:
            self.used[self._paths[id(work.files[name])]] = "restored to the course's version"
        self.used_by_others = {
            self._paths[id(other.files[name])]: other.name
            for other in others
            for name in find_used_files(other, skeleton, is_built=True)
        }

    def find_source(self, name: str) -> SourceFile | None:
        """Return the student's file at the path `name` in the graded folder."""
        file = self.work.files.get(name)
        return None if file is None else self.sources[self._paths[id(file)]]

    def is_starter_code(self, source: SourceFile) -> bool:
        """Return whether the student wrote nothing in this file."""
        # A spare copy of the template may be from another edition than the skeleton.
        graded = self.find_source(source.name)
        if source.name in SUBMITTED_FILES and graded not in (None, source):
            unit = self.sources.get(f"{source.path.removesuffix('.h')}.cpp")
            if unit and unit.is_blank:
                return True
        return (bool(source.text) and source.content in self._starter.contents) or source.is_blank

    def is_for_other_assignment(self, source: SourceFile) -> bool:
        """Return whether the file is in a separate folder with the other assignment's solution."""
        folder = f"{parent_of(source.path)}/".lstrip("/")
        kinds = [kind for kind, name in SOLUTION.items() if folder + name in self.sources]
        if not (kinds and self.grade.kind) or self.find_source(source.name) is source:
            return False
        if kinds[-1] == self.grade.kind:
            return False
        # A file of the store belongs to MP2, even if it lies in the folder of MP1.
        is_of_store = self.grade.kind == "mp2" and any(
            role.startswith("MP2") for role in source.roles
        )
        return not is_of_store

    @cached_property
    def uses(self) -> dict[str, FileUse]:
        """The use of each file, by its path. The folder of a tool has a single entry."""
        uses: dict[str, FileUse] = {}
        tools: Counter[str] = Counter()
        for path, source in self.sources.items():
            if folder := self._find_tool_folder(source):
                tools[folder] += 1
            else:
                uses[path] = self._describe_use(source)
        for folder, count in tools.items():
            reason = f"a tool's folder with {pluralize(count, 'file')}"
            uses[f"{folder}/"] = _make_use(f"{folder}/", reason)
        for path, why in self.work.home.unopened.items():
            if not any(folder in tools for folder in upwards(path)):
                uses[path] = _make_use(path, f"not opened: {why}", is_own_work=True)
        return {path: uses[path] for path in sorted(uses)}

    def _describe_use(self, source: SourceFile) -> FileUse:
        path = source.path
        if path in self.used:
            if self.grade.staff_mp1 and source.name.startswith("MP1Node."):
                return _make_use(path, "tried, but the staff's MP1 counts")
            return _make_use(path, self.used[path], is_used=True)
        if path in self.used_by_others:
            return _make_use(path, f"graded separately, in {self.used_by_others[path]}")
        reason, is_own_work = self._explain_unused(source)
        return _make_use(path, reason, is_own_work=is_own_work)

    def _find_tool_folder(self, source: SourceFile) -> str | None:
        for folder in reversed(list(upwards(parent_of(source.path)))):
            if _TOOL_FOLDER.fullmatch(basename(folder)) or f"{folder}/pyvenv.cfg" in self.sources:
                is_solution = source.name in SUBMITTED_FILES and (
                    source.path in self.used or source.name not in self.work.files
                )
                return None if is_solution else folder
        return None

    def _explain_unused(self, source: SourceFile) -> tuple[str, bool]:
        """Return why a file was not used, and whether it is the student's own work."""
        if source.file.size > MAX_FILE:
            return f"larger than {MAX_FILE >> 20} MB", bool(source.language)
        if not (source.language or source.name in self._starter.build_files):
            return "not source code", False
        if self.is_starter_code(source):
            return "starter code, or empty", False
        if source.text and source.content in self._used_contents:
            return "a copy of a file that was used", False
        if self.is_for_other_assignment(source):
            return "belongs to the other assignment", False
        if source.language == "python" and not (self.work.is_node or source.is_like_node):
            return "a script, not a node", False
        if self.used and source.name in self.given and source.name not in SUBMITTED_FILES:
            return REPLACED, True
        if not self.work.home.is_accepted(source.language):
            return "not in the assignment's language", True
        return "not part of the program" if self.used else "no program could be built", True

    @cached_property
    def _used_contents(self) -> set[str]:
        used = (self.sources[path] for path in (*self.used, *self.used_by_others))
        return {source.content for source in used if source.language}


def _make_use(
    path: str, reason: str, *, is_used: bool = False, is_own_work: bool = False
) -> FileUse:
    return FileUse(blank_unprintable(path), is_used, blank_unprintable(reason), is_own_work)


def find_used_files(work: Submission, skeleton: Skeleton, *, is_built: bool) -> dict[str, str]:
    """Return the role of each file that the program uses, by its path in `work.files`."""
    if work.problem:
        return {}
    try:
        built = work.files if work.is_node else files_to_build(work.files, work.kind, skeleton)
        submitted = {name: file for name, file in built.items() if file is work.files.get(name)}
        files = files_to_copy(submitted)
    except IntakeError:
        return {}
    sources = {name: SourceFile(name, file) for name, file in files.items()}
    if work.is_node:
        code = {name for name in files if name.endswith(".py")}
    elif skeleton:
        code = set(files)
    else:
        code = _find_code_of_makefile(sources, is_built=is_built)
    roles = {}
    for name, source in sources.items():
        if name in code:
            roles[name] = "part of the program"
        elif source.language != "cpp" and not source.is_like_node:
            roles[name] = "copied with the program"
    return roles


def _find_code_of_makefile(sources: Mapping[str, SourceFile], *, is_built: bool) -> set[str]:
    """Return the files that the student's own Makefile seems to compile, and their includes."""
    unread = dict(sources)

    def read_once(name: str) -> str:
        return unread.pop(name).text if name in unread else ""

    code: set[str] = set()
    for unit in _list_compiled(sources, is_built=is_built):
        code.update(included(unit, sources, read_once))
    return code


def list_makefile_words(sources: Mapping[str, SourceFile]) -> set[str]:
    """Return the words in a project's Makefile, which include the names of the files it builds."""
    text = "\n".join(sources[name].text for name in MAKEFILES if name in sources)
    without_comments = re.sub("#.*", "", text)
    return {word.removeprefix("./") for word in re.findall(r"[\w./*+-]+", without_comments)}


def _list_compiled(sources: Mapping[str, SourceFile], *, is_built: bool) -> Iterator[str]:
    """Yield the files that the student's own Makefile seems to use."""
    words = list_makefile_words(sources)
    names = {basename(word) for word in words}
    taken: set[str] = set()
    for path in sorted(sources, key=_rank_solutions_first):
        source = sources[path]
        is_framework = path == source.name and is_framework_file(path)
        is_used = path in words or path in SUBMITTED_FILES or is_framework
        # Variables and wildcards hide paths. But a program that builds has each file only once.
        if is_built and not is_used and source.ending and _is_named(source.name, names):
            is_used = taken.isdisjoint({source.name, *source.roles})
        if is_used and (path in MAKEFILES or source.language):
            taken.add(source.name)
            yield path


def _rank_solutions_first(path: str) -> tuple[bool, int]:
    return basename(path) not in SUBMITTED_FILES, len(path)


def _is_named(file_name: str, names: set[str]) -> bool:
    """Return whether the `names` in a Makefile include the file, its object file or a wildcard."""
    if file_name in names or f"{splitext(file_name)[0]}.o" in names:
        return True
    return any(fnmatchcase(file_name, pattern) for pattern in _WILDCARDS & names)

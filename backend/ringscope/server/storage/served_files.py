"""Load the nodes and scenarios that were passed to `ringscope serve`, and reload them when saved.

Clients cannot upload nodes for live runs. Each version of a node is copied to a folder of the
server, as `name@digest.py`. Worker processes load it from there, and so do old runs after a
restart. Changes are detected by comparing *stamps*, which are made of file metadata.
"""

import logging
import re
from collections.abc import Callable, Iterable, Sequence
from contextlib import ExitStack, suppress
from dataclasses import dataclass
from pathlib import Path
from threading import RLock
from time import monotonic
from typing import NamedTuple

from ringscope.analysis.lessons.resolve import clear_lesson_caches
from ringscope.checking.properties import properties_of
from ringscope.peers.cpp.folder import REPLACED
from ringscope.peers.python.loading.code import NodeCode, reference_of
from ringscope.peers.python.loading.files import (
    has_node,
    load_node,
    offering,
    stored_text_of,
    write_source,
)
from ringscope.server.wire.scenarios import ServedFile, ServedFileList
from ringscope.simulation.run_name import RunName
from ringscope.simulation.scenario import Scenario, ScenarioError
from ringscope.simulation.scenario.conf_syntax import with_value
from ringscope.simulation.scenario.scenario import cached_scenario, read_conf
from ringscope.simulation.scenario.with_node import course_scenarios
from ringscope.support.system.files import make_private_folder
from ringscope.support.testcases import is_node_file, is_solution, shipped, shipped_nodes

_log = logging.getLogger(__name__)

#: Seconds until a file is loaded again after a system error, such as a full disk.
RETRY_SECONDS = 5.0

#: The files of the course's driver, which Ringscope's own runs replace.
_DRIVER_FILES = [f"{stem}{ending}" for stem in REPLACED for ending in (".cpp", ".h")]
#: Finds the name of the node in a scenario that has not been parsed yet.
_NODE_LINE = re.compile(r"^[^#\n]*\bNODE\s*:\s*([\w-]+)", re.MULTILINE)


class FileOffer(NamedTuple):
    """The local files that a server should serve.

    Attributes:
        files: Node and scenario files. A scenario without a `NODE` line uses the first node.
        folders: Folders in which to look for additional nodes.
        is_public: Whether other machines can reach the server. A public server runs only the nodes
            that it serves, and not the shipped examples.
        membership: A built-in membership protocol to use for `files`, or None to use their own.
    """

    files: Sequence[Path] = ()
    folders: Sequence[Path] = ()
    is_public: bool = False
    membership: str | None = None


class SavedFolder(NamedTuple):
    """The folder or zip of a C++ solution, and a `stamp` that changes whenever it is saved."""

    path: Path
    stamp: object


@dataclass
class _WatchedFile:
    """A node or scenario file that the server has tried to load.

    Attributes:
        state: The result of the last load, as clients see it. It is None during the first load.
        dependencies: For a node, the paths that were accessed while loading it. Otherwise None.
        node_name: For a scenario, the name of the node that it runs, or "".
        retry_at: The `monotonic` time of the next attempt after a system error, or None.
    """

    path: Path
    state: ServedFile | None = None
    dependencies: set[Path] | None = None
    node_name: str = ""
    retry_at: float | None = None


class ServedFiles:
    """Loads the local files given to `ringscope serve`, and reloads them when they change.

    If a reload fails, the last good version stays available by its digest. Copies of the nodes'
    code are written to `folder`. The constructor raises `ScenarioError` if two nodes in
    `offer.files` have the same name.

    Attributes:
        scenarios: The last scenario that could be loaded from each file, by path.
        listeners: For each client id, a function that is called when the state of a file changes.
        before_build: Called before a C++ solution is compiled, to start other work on an idle core.
    """

    def __init__(self, offer: FileOffer, folder: Path) -> None:
        self._offer = offer
        self.folder = folder.absolute()
        self.scenarios: dict[Path, Scenario] = {}
        self.listeners: dict[str, Callable[[ServedFileList], object]] = {}
        self.before_build: Callable[[], object] = lambda: None
        self._files: dict[Path, _WatchedFile] = {}
        # The disk as `refresh` last saw it. This includes Python files that are not served.
        self._stamps: dict[Path, dict[Path, object]] = {}
        # For the (name, text) of every version of a scenario, the file that it came from.
        self._origins: dict[tuple[str, str], _WatchedFile] = {}
        # By reference, the folders of C++ solutions that a notebook has sent as a single file.
        self._linked_folders: dict[str, SavedFolder] = {}
        # By reference, why Ringscope cannot simulate a version of a C++ solution.
        self._refusals: dict[str, str] = {}
        self._lock = RLock()
        self._is_building = False
        _check_names(offer.files)
        for path in self.folder.glob("*.py"):
            # A file without a digest means that an earlier server was serving this node.
            if "@" not in path.stem:
                path.unlink()
        self._exit = ExitStack()
        self._exit.enter_context(offering(self.folder, only=offer.is_public))
        _forget_parsed()
        self.refresh()

    def close(self) -> None:
        """Stop making the served nodes available to scenarios."""
        self._exit.close()
        _forget_parsed()

    # --- the served files and their nodes ---------------------------------------------------------

    def all(self) -> ServedFileList:
        """Return the current version and any load error of each served file."""
        return ServedFileList(list(self._states().values()))

    def named(self) -> list[ServedFile]:
        """Return the served files that were given individually, rather than through a folder."""
        states = self._states()
        return [states[path] for path in self._offer.files if path in states]

    def _states(self) -> dict[Path, ServedFile]:
        files = list(self._files.values())  # Another thread may add a file meanwhile.
        return {file.path: file.state for file in files if file.state}

    @property
    def examples(self) -> dict[str, Path]:
        """The paths of the shipped example nodes, by name.

        A user's file of the same name hides an example. A public server has no examples.
        """
        names = {state.name for state in self._states().values()}
        found = {} if self._offer.is_public else shipped_nodes()
        return {name: path for name, path in found.items() if name not in names}

    def find_code(self, name: str) -> NodeCode | None:
        """Return the last loaded version of the served node `name`, or None if there is none."""
        for path, scenario in self.scenarios.items():
            if is_node_file(path) and scenario.code and scenario.code.name == name:
                return scenario.code
        return None

    def find_folder(self, code: NodeCode) -> SavedFolder | None:
        """Return the folder or zip from which the C++ solution `code` was loaded.

        Returns None if `code` is not the current version of a served C++ solution, or if the last
        reload of that solution failed.
        """
        for path, state in self._states().items():
            if state.node == code.reference and not state.error and is_solution(path):
                # The stamp includes the course's driver, because official runs use it. Ringscope's
                # own runs do not.
                homes = sorted({needed.parent for needed in self._dependencies_of(path)})
                driver = [_stamp(home / name) for home in homes for name in _DRIVER_FILES]
                return SavedFolder(path, (code.reference, self._stamps.get(path), driver))
        return self._linked_folders.get(code.reference)

    def link_folder(self, reference: str, path: Path) -> None:
        """Make `find_folder` return `path` for a C++ solution that a notebook sent as one file.

        The folder is not watched, so each call counts as a new save.
        """
        self._linked_folders[reference] = SavedFolder(path, object())

    def name_of(self, code: NodeCode) -> RunName:
        """Return a description of a run of the node `code` in its default scenario.

        The run uses the server's `--membership` option if the node was named on the command line.
        """
        is_named = code.name in _list_node_names(self._offer.files)
        return RunName(code, membership=self._offer.membership if is_named else None)

    def renew(self, old: Scenario) -> str:
        """Return the text of the scenario `old`, updated with the user's latest edits on disk.

        - If `old` came from a file that the server watches, this is the file's current scenario.
        - If only its node comes from such a file, the text is changed to use the newest code.
        - Any other text is returned unchanged.
        """
        self.refresh()
        if origin := self._origins.get((old.name, old.text)):
            return self.scenarios[origin.path].text
        if old.code is None or (code := self.find_code(old.code.name)) is None:
            return old.text
        with suppress(ScenarioError):
            # The node's default scenario is missing from `_origins` after a restart.
            if old.text == self.name_of(old.code).scenario.text:
                return self.name_of(code).scenario.text
        return with_value(old.text, "NODE", code.reference)

    # --- the files that a request depends on ------------------------------------------------------

    def list_files_of_node(self, node: str) -> list[Path]:
        """Return the served files that define `node`, even if they are broken or deleted."""
        nodes = [file.path for file in self._files.values() if file.dependencies is not None]
        return [path for path in nodes if _name(path) == node]

    def list_files_of_scenario(self, name: str, node: str | None) -> list[Path]:
        """Return the served files whose current content the scenario `name` stands for.

        `node` is the code that a request runs in place of the scenario's own, if any.
        """
        for path, state in self._states().items():
            if state.name != name:
                continue
            if not node:
                return self._list_with_node(self._files[path])
            is_named_by_digest = "@" in node and node.partition("@")[0] == _name(path)
            return [] if is_named_by_digest else [path]
        return []

    def list_files_of_run(self, scenario: Scenario) -> list[Path]:
        """Return the served files from which `renew` takes the new text of `scenario`."""
        if origin := self._origins.get((scenario.name, scenario.text)):
            return self._list_with_node(origin)
        return self.list_files_of_node(scenario.code.name) if scenario.code else []

    def _list_with_node(self, file: _WatchedFile) -> list[Path]:
        return [*self.list_files_of_node(file.node_name), file.path]

    def is_loading(self, name: str) -> bool:
        """Return whether the node `name` has changed on disk and still has to be reloaded.

        This is also True while any served node is being built.
        """
        if self._is_building:
            return True
        paths = [path for path in self._states() if _name(path) == name]
        return any(self._read_stamps(path) != self._stamps.get(path) for path in paths)

    def is_loading_any(self, paths: Sequence[Path]) -> bool:
        """Return whether `is_loading` is true of any of the served files `paths`."""
        return any(self.is_loading(_name(path)) for path in paths)

    def find_failed(self, paths: Sequence[Path]) -> ServedFile | None:
        """Return the first of the served files `paths` whose last load has failed, or None."""
        if not paths:
            return None
        # A reload that has just left the compiler has not recorded its error yet.
        with self._lock:
            states = self._states()
        for path in paths:
            if path in states and states[path].error:
                return states[path]
        return None

    def find_lookalike(self, example: str) -> Path | None:
        """Return a file in the served folders that has the name of an `example`, but no node.

        It is probably the user's unfinished node, unless a served node imports it.
        """
        if example not in self.examples:
            return None
        imported = {
            needed.resolve() for path in self._files for needed in self._dependencies_of(path)
        }
        for folder in self._offer.folders:
            path = folder / f"{example}.py"
            if path.is_file() and path.resolve() not in imported:
                return path
        return None

    def find_renamed(self, name: str) -> ServedFile | None:
        """Return the served file that would be called `name`, if that name were not in use.

        Of two served files with the same file name, the first one keeps both names.
        """
        states = self._states()
        holders = {state.file for state in states.values() if state.name == name}
        for path, state in states.items():
            if _name(path) == name and state.file not in holders:
                return state
        return None

    # --- noticing changes -------------------------------------------------------------------------

    def serve(self, path: Path) -> ServedFile:
        """Add a file to the served files, or reload it if already served. Return its state."""
        self._offer = self._offer._replace(files=list(dict.fromkeys([*self._offer.files, path])))
        self._mark_as_changed(path)
        self.refresh()
        return self._states()[path]

    def refresh(self, may_build: bool = True) -> None:
        """Reload the files that have changed on disk, and notify `listeners` of the result.

        Pass `may_build=False` to avoid waiting for the compiler. If a C++ solution has changed, the
        call then leaves all reloading to the background watcher.
        """
        # Compiling takes seconds. The previous version is used until it has finished.
        if self._is_building:
            return
        with self._lock:
            for file in self._files.values():
                if file.retry_at is not None and file.retry_at <= monotonic():
                    file.retry_at = None
                    self._mark_as_changed(file.path)
            stamps = {path: self._read_stamps(path) for path in self._list_candidates()}
            if stamps == self._stamps:
                return
            changed = {path for path in stamps if stamps[path] != self._stamps.get(path)}
            if not may_build and any(map(is_solution, changed)):
                return
            before = self.all()
            self._stamps = stamps
            # Scenarios are always reloaded, after the nodes, because they depend on them.
            for path in sorted(stamps, key=is_node_file, reverse=True):
                if not is_node_file(path) or (path in changed and self._should_serve(path)):
                    self._load(path)
        if (after := self.all()) != before:
            for listener in list(self.listeners.values()):
                listener(after)

    def _mark_as_changed(self, path: Path) -> None:
        self._stamps.pop(path, None)

    def _list_candidates(self) -> list[Path]:
        """Return the served files, and the Python files in the folders, which may become nodes."""
        paths = [*self._offer.files, *self._states()]
        for folder in self._offer.folders:
            paths += sorted(folder.glob("[!.]*.py"))
            paths += sorted(folder.glob("legacy/[!.]*@*.py"))  # The examples have this subfolder.
        return paths

    def _dependencies_of(self, path: Path) -> set[Path]:
        file = self._files.get(path)
        return file.dependencies if file and file.dependencies else set()

    def _read_stamps(self, path: Path) -> dict[Path, object]:
        """Map a file and each of its dependencies to a value that changes when it is saved."""
        return {needed: _stamp(needed) for needed in (path, *self._dependencies_of(path))}

    def _should_serve(self, path: Path) -> bool:
        """Return whether to load the node file at `path` and offer it to clients.

        Of several nodes with one name, only the first is offered. An old version, `name@digest.py`,
        is not offered. As a side effect it is copied to `folder`, so that old runs can use it.
        """
        served = self._states()
        if path in self._offer.files or path in served:
            return True
        with suppress(ScenarioError, OSError):
            if "@" in path.stem:
                self.keep(load_node(path))
            # A folder may contain other Python programs, which must not be executed.
            elif has_node(path):
                return _name(path) not in _list_node_names(served)
        return False

    # --- loading one file -------------------------------------------------------------------------

    def _load(self, path: Path) -> None:
        """Load a file and update its state. After an error, its last good scenario stays."""
        file = self._files.setdefault(path, _WatchedFile(path))
        name = self._free_name(path)
        try:
            scenario = self._load_node(file) if is_node_file(path) else self._load_conf(file)
            self.scenarios[path] = scenario.with_(name=name)
        except Exception as failure:  # Catch every error, so that the other files are still loaded.
            error = _describe(failure, path)
            if isinstance(failure, OSError) or isinstance(failure.__cause__, OSError):
                file.retry_at = monotonic() + RETRY_SECONDS
            if not self._has_reported(file, error):
                is_bug = not isinstance(failure, ScenarioError | OSError)
                _log.warning("%s", error, exc_info=is_bug)
            file.state = self._make_state(path, name, error, _blamed_line(failure, path))
        else:
            self._origins[name, scenario.text] = file
            file.state = self._make_state(path, name)

    def _has_reported(self, file: _WatchedFile, error: str) -> bool:
        if file.state is None:
            # `ringscope serve` itself prints the first error of a file that it was given.
            return file.path in self._offer.files
        return file.state.error == error

    def _make_state(
        self, path: Path, name: str, error: str | None = None, line: int | None = None
    ) -> ServedFile:
        """Describe the last good version of a file, and the `error` of its current content."""
        last = self.scenarios.get(path)
        if last is None:
            return ServedFile(
                path.name, name, node=None, version="", error=error, tests=[], line=line
            )
        node = last.node if is_node_file(path) else None
        is_named_node = bool(node) and path in self._offer.files
        return ServedFile(
            file=path.name,
            name=name,
            node=node,
            version=reference_of(name, last.text),
            error=error,
            source=last.capabilities.words.source if is_named_node else "",
            tests=_list_course_tests(last) if is_named_node else [],
            line=line,
            refusal=self._refusals.get(node or "", ""),
        )

    def _load_node(self, file: _WatchedFile) -> Scenario:
        """Load, build and check a node, and return its default scenario."""
        file.dependencies = set()
        try:
            code = load_node(file.path, file.dependencies)
        finally:
            # Keep the stamps from before loading, so that a file saved meanwhile is read again.
            before = self._stamps[file.path]
            now = self._read_stamps(file.path)
            self._stamps[file.path] = {path: before.get(path, now[path]) for path in now}
        self._is_building = True
        try:
            if is_solution(file.path):
                self.before_build()
            if refusal := code._find_refusal():
                self._refusals[code.reference] = refusal
            else:
                code.prepare()
        finally:
            self._is_building = False
        self.keep(code)
        # A public server can only parse the node's scenario if this file exists.
        if self.find_code(code.name) is None:
            self._write(code.name, code)
        scenario = self.name_of(code).scenario
        properties_of(scenario)  # This raises an error if the node names an unknown property.
        self._write(code.name, code)
        _forget_parsed()
        return scenario

    def _load_conf(self, file: _WatchedFile) -> Scenario:
        """Load a scenario file, using the latest version of its node if the server watches that."""
        is_recording = file.path.suffix == ".jsonl"
        node_line = None if is_recording else _NODE_LINE.search(read_conf(file.path))
        if node_line:
            file.node_name = node_line[1]
        else:
            file.node_name = next(iter(_list_node_names(self._offer.files)), "")
        code = self.find_code(file.node_name)
        return RunName.parse(file.path, code, membership=self._offer.membership).scenario

    def _free_name(self, path: Path) -> str:
        """Return a scenario name for `path` that no shipped scenario or other served file uses."""
        taken = set(shipped())
        taken.update(state.name for other, state in self._states().items() if other != path)
        name = _name(path).lstrip("_-") or "node"
        while name in taken:
            name += "-py" if is_node_file(path) else "-conf"
        return name

    def keep(self, code: NodeCode) -> None:
        """Save a copy of this version of a node, so that workers and later reruns can load it.

        Raises `ScenarioError` if the copy cannot be written.
        """
        if not (self.folder / f"{code.reference}.py").exists():
            self._write(code.reference, code)

    def _write(self, stem: str, code: NodeCode) -> None:
        with suppress(OSError):  # The next line reports it.
            make_private_folder(self.folder)
        write_source(self.folder / f"{stem}.py", stored_text_of(code))


def _list_course_tests(scenario: Scenario) -> list[str]:
    """Return the names of the course's test scenarios for the node that `scenario` runs, if any."""
    with suppress(ScenarioError):
        if scenario.code:
            return [test.name for test in course_scenarios(scenario.code)]
    return []


def _describe(failure: Exception, path: Path) -> str:
    if isinstance(failure, ScenarioError):
        text = str(failure)
        # The folders of a path are hidden from visitors only if the path is absolute.
        if len(path.parts) > 1 and text.startswith(str(path)):
            return text.replace(str(path), str(path.absolute()), 1)
        return text
    if isinstance(failure, OSError):
        where = f" ({failure.filename})" if failure.filename else ""
        return (
            f"{path.name} cannot be loaded now: {failure.strerror or failure}{where}. This is not "
            "a problem in your code. The server will keep trying."
        )
    return f"{path.name} cannot be loaded, because of a bug in Ringscope: {failure!r}"


def _blamed_line(failure: Exception, path: Path) -> int | None:
    """Return the line of the file `path` that has caused `failure`, or None if it is not known."""
    if not isinstance(failure, ScenarioError) or not failure.raised_at:
        return None
    file_name, line = failure.raised_at
    return line if file_name == path.name else None


def _forget_parsed() -> None:
    """Clear the caches of parsed scenarios and lessons, which may refer to outdated node code."""
    cached_scenario.cache_clear()
    clear_lesson_caches()


def _name(path: Path) -> str:
    """Return the name of a file as in a reference: `my node@1a2b.py` has the name `my-node`."""
    return reference_of(path.stem.partition("@")[0], "").partition("@")[0]


def _list_node_names(paths: Iterable[Path]) -> list[str]:
    return [_name(path) for path in paths if is_node_file(path)]


def _check_names(files: Sequence[Path]) -> None:
    first: dict[str, Path] = {}
    for path in filter(is_node_file, files):
        if (other := first.setdefault(_name(path), path)) != path:
            raise ScenarioError(
                f"the nodes {other} and {path} have the same name; rename one of them"
            )


def _stamp(path: Path) -> object:
    """Return a value that changes when the file is saved."""
    try:
        status = path.stat()
    except OSError as error:
        return error.errno
    return status.st_mtime_ns, status.st_ctime_ns, status.st_size, status.st_ino

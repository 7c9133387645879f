"""Load the nodes and scenarios that were passed to `ringscope serve`, and reload them when saved.

Clients cannot upload nodes for live runs. Each version of a node is copied to a folder of the
server, as `name@digest.py`. Worker processes load it from there, and so do old runs after a
restart. Changes are detected by comparing *stamps*, which are made of file metadata.
"""

import logging
import re
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack, suppress
from pathlib import Path
from threading import RLock
from time import monotonic
from typing import NamedTuple

from ringscope.history.properties import properties_of
from ringscope.nodes.cpp.folder import REPLACED
from ringscope.nodes.loading.code import NodeCode, reference_of
from ringscope.nodes.loading.files import (
    has_node,
    load_node,
    offering,
    stored_text_of,
    write_source,
)
from ringscope.scenario import Scenario, ScenarioError
from ringscope.scenario.conf_syntax import with_value
from ringscope.scenario.scenario import cached_scenario, read_conf
from ringscope.scenario.with_node import course_scenarios
from ringscope.server.wire.scenarios import ServedFile, ServedFileList
from ringscope.simulation.run_name import RunName
from ringscope.teaching.lessons.resolve import clear_lesson_caches
from ringscope.testcases import is_node_file, is_solution, shipped, shipped_nodes

_log = logging.getLogger(__name__)

#: Seconds until a file is loaded again after a system error, such as a full disk.
RETRY_SECONDS = 5.0

_DRIVER_FILES = [f"{stem}{ending}" for stem in REPLACED for ending in (".cpp", ".h")]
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


class ServedFiles:
    """Loads the local files given to `ringscope serve`, and reloads them when they change.

    If a reload fails, the last good version stays available by its digest. Copies of the nodes'
    code are written to `folder`. The constructor raises `ScenarioError` if two nodes in
    `offer.files` have the same name.

    Attributes:
        scenarios: The scenario of each file, by path.
        listeners: For each client id, a function that is called when the state of a file changes.
        before_build: Called before a C++ solution is compiled, to start other work on an idle core.
    """

    def __init__(self, offer: FileOffer, folder: Path) -> None:
        self._offer = offer
        self.folder = folder.absolute()
        self.scenarios: dict[Path, Scenario] = {}
        self.listeners: dict[str, Callable[[ServedFileList], object]] = {}
        self.before_build: Callable[[], object] = lambda: None
        self._files: dict[Path, ServedFile] = {}
        self._stamps: dict[Path, dict[Path, object]] = {}
        # For each node, the paths that were accessed while loading it.
        self._needed: dict[Path, set[Path]] = {}
        # For the (name, text) of every version of a scenario, the file that it came from.
        self._origins: dict[tuple[str, str], Path] = {}
        # For each scenario file, the name of the node that it runs, or "".
        self._node_names: dict[Path, str] = {}
        # By reference, the folders of C++ solutions that a notebook has sent as a single file.
        self._linked_folders: dict[str, SavedFolder] = {}
        # For each file that failed with a system error, the time of the next attempt.
        self._retries: dict[Path, float] = {}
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

    def all(self) -> ServedFileList:
        """Return the current version and any load error of each served file."""
        return ServedFileList(list(self._files.values()))

    def named(self) -> list[ServedFile]:
        """Return the served files that were given individually, rather than through a folder."""
        return [self._files[path] for path in self._offer.files if path in self._files]

    @property
    def examples(self) -> dict[str, Path]:
        """The paths of the shipped example nodes, by name.

        A user's file of the same name hides an example. A public server has no examples.
        """
        names = {file.name for file in self._files.values()}
        found = {} if self._offer.is_public else shipped_nodes()
        return {name: path for name, path in found.items() if name not in names}

    def find_code(self, name: str) -> NodeCode | None:
        """Return the last loaded version of the served node `name`, or None if there is none."""
        codes = (scenario.code for path, scenario in self.scenarios.items() if is_node_file(path))
        return next((code for code in filter(None, codes) if code.name == name), None)

    def find_folder(self, code: NodeCode) -> SavedFolder | None:
        """Return the folder or zip from which the C++ solution `code` was loaded.

        Returns None if `code` is not the current version of a served C++ solution, or if the last
        reload of that solution failed.
        """
        for path, file in self._files.items():
            if file.node == code.reference and not file.error and is_solution(path):
                # The stamp includes the course's driver, because official runs use it. Ringscope's
                # own runs do not.
                homes = sorted({needed.parent for needed in self._needed.get(path, ())})
                driver = [_stamp(home / name) for home in homes for name in _DRIVER_FILES]
                return SavedFolder(path, (code.reference, self._stamps.get(path), driver))
        return self._linked_folders.get(code.reference)

    def _link_folder(self, reference: str, path: Path) -> None:
        # The folder is not watched, so each call counts as a new save.
        self._linked_folders[reference] = SavedFolder(path, object())

    def is_loading(self, name: str) -> bool:
        """Return whether the node `name` has changed on disk and still has to be reloaded.

        This is also True while any served node is being built.
        """
        paths = (path for path in self._files if _name(path) == name)
        return self._is_building or any(self._stamp(p) != self._stamps.get(p) for p in paths)

    def _list_files_of_node(self, node: str) -> list[Path]:
        """Return the served files that define `node`, even if they are broken or deleted."""
        return [path for path in self._needed if _name(path) == node]

    def _list_files_of_scenario(self, name: str, node: str | None) -> list[Path]:
        """Return the served files whose current content the scenario `name` stands for.

        `node` is the code that a request runs in place of the scenario's own, if any.
        """
        for path, file in self._files.items():
            if file.name != name:
                continue
            if not node:
                return [*self._list_files_of_node(self._node_names.get(path, "")), path]
            is_named_by_digest = "@" in node and node.partition("@")[0] == _name(path)
            return [] if is_named_by_digest else [path]
        return []

    def _list_files_of_run(self, scenario: Scenario) -> list[Path]:
        """Return the served files from which `renew` takes the new text of `scenario`."""
        origin = self._origins.get((scenario.name, scenario.text))
        if origin:
            return [*self._list_files_of_node(self._node_names.get(origin, "")), origin]
        return self._list_files_of_node(scenario.code.name) if scenario.code else []

    def _find_lookalike(self, example: str) -> Path | None:
        """Return a file in the served folders that has the name of an `example`, but no node.

        It is probably the user's unfinished node, unless a served node imports it.
        """
        if example not in self.examples:
            return None
        imported = {path.resolve() for paths in self._needed.values() for path in paths}
        for folder in self._offer.folders:
            path = folder / f"{example}.py"
            if path.is_file() and path.resolve() not in imported:
                return path
        return None

    def _find_renamed(self, name: str) -> ServedFile | None:
        """Return the served file that would be called `name`, if that name were not in use.

        Of two served files with the same file name, the first one keeps both names.
        """
        holders = {file.file for file in self._files.values() if file.name == name}
        for path, file in self._files.items():
            if _name(path) == name and file.file not in holders:
                return file
        return None

    def _is_reloading(self, paths: Sequence[Path]) -> bool:
        return any(self.is_loading(_name(path)) for path in paths)

    def _find_failed(self, paths: Sequence[Path]) -> ServedFile | None:
        if not paths:
            return None
        # A reload that has just left the compiler has not recorded its error yet.
        with self._lock:
            files = [self._files[path] for path in paths if path in self._files]
        return next((file for file in files if file.error), None)

    def name_of(self, code: NodeCode) -> RunName:
        """Return a description of a run of the node `code` in its default scenario.

        The run uses the server's `--membership` option if the node was named on the command line.
        """
        is_named = code.name in map(_name, filter(is_node_file, self._offer.files))
        return RunName(code, membership=self._offer.membership if is_named else None)

    def renew(self, old: Scenario) -> str:
        """Return the text of the scenario `old`, updated with the user's latest edits on disk.

        - If `old` came from a file that the server watches, this is the file's current scenario.
        - If only its node comes from such a file, the text is changed to use the newest code.
        - Any other text is returned unchanged.
        """
        self.refresh()
        if path := self._origins.get((old.name, old.text)):
            return self.scenarios[path].text
        if old.code is None or (code := self.find_code(old.code.name)) is None:
            return old.text
        with suppress(ScenarioError):
            # The node's default scenario is missing from `_origins` after a restart.
            if old.text == self.name_of(old.code).scenario.text:
                return self.name_of(code).scenario.text
        return with_value(old.text, "NODE", code.reference)

    def keep(self, code: NodeCode) -> None:
        """Save a copy of this version of a node, so that workers and later reruns can load it.

        Raises `ScenarioError` if the copy cannot be written.
        """
        if not (self.folder / f"{code.reference}.py").exists():
            self._write(code.reference, code)

    def serve(self, path: Path) -> ServedFile:
        """Add a file to the served files, or reload it if already served. Return its state."""
        self._offer = self._offer._replace(files=list(dict.fromkeys([*self._offer.files, path])))
        self._stamps.pop(path, None)
        self.refresh()
        return self._files[path]

    def refresh(self, may_build: bool = True) -> None:
        """Reload the files that have changed on disk, and notify `listeners` of the result.

        Pass `may_build=False` to avoid waiting for the compiler. If a C++ solution has changed, the
        call then leaves all reloading to the background watcher.
        """
        # Compiling takes seconds. The previous version is used until it has finished.
        if self._is_building:
            return
        with self._lock:
            for path in [path for path, due in self._retries.items() if due <= monotonic()]:
                del self._retries[path]
                self._stamps.pop(path, None)
            stamps = {path: self._stamp(path) for path in self._paths()}
            if stamps == self._stamps:
                return
            changed = (path for path in stamps if stamps[path] != self._stamps.get(path))
            if not may_build and any(map(is_solution, changed)):
                return
            before = self.all()
            old = self._stamps
            self._stamps = stamps
            for path in sorted(stamps, key=lambda path: not is_node_file(path)):
                # Scenarios are always reloaded, after the nodes, because they depend on them.
                if not is_node_file(path) or (
                    stamps[path] != old.get(path) and self._should_serve(path)
                ):
                    self._load(path)
        if (files := self.all()) != before:
            for listener in list(self.listeners.values()):
                listener(files)

    def _stamp(self, path: Path) -> dict[Path, object]:
        """Map a file and each of its dependencies to a value that changes when it is saved."""
        return {file: _stamp(file) for file in (path, *self._needed.get(path, ()))}

    def _paths(self) -> Iterator[Path]:
        yield from self._offer.files
        yield from self._files
        for folder in self._offer.folders:
            yield from sorted(folder.glob("[!.]*.py"))
            yield from sorted(folder.glob("legacy/[!.]*@*.py"))  # The examples have this subfolder.

    def _should_serve(self, path: Path) -> bool:
        """Return whether to load the node file at `path` and offer it to clients.

        Of several nodes with one name, only the first is offered. An old version, `name@digest.py`,
        is not offered. As a side effect it is copied to `folder`, so that old runs can use it.
        """
        if path in self._offer.files or path in self._files:
            return True
        with suppress(ScenarioError, OSError):
            if "@" in path.stem:
                self.keep(load_node(path))
            # A folder may contain other Python programs, which must not be executed.
            elif has_node(path):
                return _name(path) not in map(_name, filter(is_node_file, self._files))
        return False

    def _load(self, path: Path) -> None:
        name = self._free_name(path)
        error = None
        line = None
        try:
            scenario = self._load_node(path) if is_node_file(path) else self._load_conf(path)
            self.scenarios[path] = scenario.with_(name=name)
            self._origins[name, scenario.text] = path
        except Exception as failure:  # Catch every error, so that the other files are still loaded.
            error, line = _describe(failure, path), _blamed_line(failure, path)
            if isinstance(failure, OSError) or isinstance(failure.__cause__, OSError):
                self._retries[path] = monotonic() + RETRY_SECONDS
            known = self._files.get(path)
            if known.error != error if known else path not in self._offer.files:
                # `serve` itself prints the first error of a file that it was given.
                is_bug = not isinstance(failure, ScenarioError | OSError)
                _log.warning("%s", error, exc_info=is_bug)
        last = self.scenarios.get(path)
        node = last.node if last and is_node_file(path) else None
        version = reference_of(name, last.text) if last else ""
        named = last if node and path in self._offer.files else None
        source = named.capabilities.words.source if named else ""
        refusal = self._refusals.get(node or "", "")
        self._files[path] = ServedFile(
            path.name, name, node, version, error, source, _tests(named), line, refusal
        )

    def _load_node(self, path: Path) -> Scenario:
        needed = self._needed[path] = set()
        try:
            code = load_node(path, needed)
        # Keep the stamps from before loading, so that a file saved meanwhile is read again.
        finally:
            before = self._stamps[path]
            self._stamps[path] = {
                file: before.get(file, current) for file, current in self._stamp(path).items()
            }
        self._is_building = True
        try:
            if is_solution(path):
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
        properties_of(scenario)
        self._write(code.name, code)
        _forget_parsed()
        return scenario

    def _load_conf(self, path: Path) -> Scenario:
        """Load a scenario file, using the latest version of its node if the server watches that."""
        named = _NODE_LINE.search(read_conf(path)) if path.suffix != ".jsonl" else None
        first = next(map(_name, filter(is_node_file, self._offer.files)), "")
        self._node_names[path] = named[1] if named else first
        code = self.find_code(self._node_names[path])
        return RunName.parse(path, code, membership=self._offer.membership).scenario

    def _free_name(self, path: Path) -> str:
        """Return a scenario name for `path` that no shipped scenario or other served file uses."""
        taken = {*shipped(), *(file.name for other, file in self._files.items() if other != path)}
        name = _name(path).lstrip("_-") or "node"
        while name in taken:
            name += "-py" if is_node_file(path) else "-conf"
        return name

    def _write(self, stem: str, code: NodeCode) -> None:
        write_source(self.folder / f"{stem}.py", stored_text_of(code))


def _tests(of_node: Scenario | None) -> list[str]:
    """Return the names of the course's test scenarios for the node that `of_node` runs, if any."""
    with suppress(ScenarioError):
        if of_node and of_node.code:
            return [test.name for test in course_scenarios(of_node.code)]
    return []


def _describe(failure: Exception, path: Path) -> str:
    if isinstance(failure, ScenarioError):
        return str(failure)
    if isinstance(failure, OSError):
        where = f" ({failure.filename})" if failure.filename else ""
        return (
            f"{path.name} cannot be loaded now: {failure.strerror or failure}{where}. This is not "
            "a problem in your code. The server will keep trying."
        )
    return f"{path.name} cannot be loaded, because of a bug in Ringscope: {failure!r}"


def _blamed_line(failure: Exception, path: Path) -> int | None:
    where = failure.raised_at if isinstance(failure, ScenarioError) else None
    return where[1] if where and where[0] == path.name else None


def _forget_parsed() -> None:
    """Clear the caches of parsed scenarios and lessons, which may refer to outdated node code."""
    cached_scenario.cache_clear()
    clear_lesson_caches()


def _name(path: Path) -> str:
    return reference_of(path.stem.partition("@")[0], "").partition("@")[0]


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

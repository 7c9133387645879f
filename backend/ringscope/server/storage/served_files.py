"""The nodes and scenarios that the operator has named, read again whenever they are saved.

Only here does a server execute new code.  It keeps each version in a folder of its own, where
worker processes find it, and old runs after a restart.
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
from ringscope.nodes.loading.files import has_node, load_node, offering, write_source
from ringscope.scenario import Scenario, ScenarioError
from ringscope.scenario.conf_syntax import with_value
from ringscope.scenario.scenario import cached_scenario, read_conf
from ringscope.scenario.with_node import course_scenarios
from ringscope.server.wire import ServedFile, ServedFileList
from ringscope.simulation.run_name import RunName
from ringscope.teaching.lessons.resolve import forget_lessons
from ringscope.testcases import is_node_file, is_solution, shipped, shipped_nodes

_log = logging.getLogger(__name__)

#: Seconds after which a file is loaded again if the machine was to blame, as for a full disk.
RETRY_SECONDS = 5.0

_DRIVER_FILES = [f"{stem}{ending}" for stem in REPLACED for ending in (".cpp", ".h")]
_NODE_LINE = re.compile(r"^[^#\n]*\bNODE\s*:\s*([\w-]+)", re.MULTILINE)


class FileOffer(NamedTuple):
    """What a server offers.

    files: nodes and scenarios; one that names no node is played with the first of these.
    folders: of nodes.  is_public: other machines reach the server, so it offers nothing else.
    membership: a built-in protocol that keeps the member lists in `files`; None: as they say.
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
    """The last version that could be loaded of each file of `offer`; code is kept in `folder`.

    scenarios: of these files, by path.
    listeners: by client, what is called after a change.
    before_build: is called before a saved solution is compiled, which leaves a core idle.
    Raises `ScenarioError` if two files have one name.
    """

    def __init__(self, offer: FileOffer, folder: Path) -> None:
        self._offer, self.folder = offer, folder.absolute()
        self.scenarios: dict[Path, Scenario] = {}
        self.listeners: dict[str, Callable[[ServedFileList], object]] = {}
        self.before_build: Callable[[], object] = lambda: None
        self._files: dict[Path, ServedFile] = {}
        self._stamps: dict[Path, dict[Path, object]] = {}
        self._needed: dict[Path, set[Path]] = {}  # by node, the paths that its loading looked at
        self._origins: dict[tuple[str, str], Path] = {}  # by name and text, of all versions
        self._retries: dict[Path, float] = {}  # when to load again what the machine has spoilt
        self._lock = RLock()
        self._is_building = False
        _check_names(offer.files)
        for path in self.folder.glob("*.py"):
            if "@" not in path.stem:  # an earlier server offered it
                path.unlink()
        self._exit = ExitStack()
        self._exit.enter_context(offering(self.folder, only=offer.is_public))
        _forget_parsed()
        self.refresh()

    def close(self) -> None:
        """Offer nothing any more."""
        self._exit.close()
        _forget_parsed()

    def all(self) -> ServedFileList:
        """Return the state of each file."""
        return ServedFileList(list(self._files.values()))

    def named(self) -> list[ServedFile]:
        """Return the state of the files that were named, without those in folders of nodes."""
        return [self._files[path] for path in self._offer.files if path in self._files]

    @property
    def examples(self) -> dict[str, Path]:
        """The files of the shipped nodes by name, but for those that a served file hides."""
        names = {file.name for file in self._files.values()}
        found = {} if self._offer.is_public else shipped_nodes()
        return {name: path for name, path in found.items() if name not in names}

    def find_code(self, name: str) -> NodeCode | None:
        """Return today's version of the served node `name`."""
        codes = (one.code for path, one in self.scenarios.items() if is_node_file(path))
        return next((code for code in filter(None, codes) if code.name == name), None)

    def find_folder(self, code: NodeCode) -> SavedFolder | None:
        """Return where a C++ solution is, or None unless `code` is what was last saved there."""
        for path, file in self._files.items():
            if file.node == code.reference and not file.error and is_solution(path):
                # Live runs do not read the course's driver, but the official runs do.
                homes = sorted({needed.parent for needed in self._needed.get(path, ())})
                driver = [_stamp(home / name) for home in homes for name in _DRIVER_FILES]
                return SavedFolder(path, (code.reference, self._stamps.get(path), driver))
        return None

    def is_loading(self, name: str) -> bool:
        """Return whether a solution is being built, or the node `name` has an unread save."""
        paths = (path for path in self._files if _name(path) == name)
        return self._is_building or any(self._stamp(p) != self._stamps.get(p) for p in paths)

    def name_of(self, code: NodeCode) -> RunName:
        """Return the run of a node's own scenario; a named node has the membership of the offer."""
        is_named = code.name in map(_name, filter(is_node_file, self._offer.files))
        return RunName(code, membership=self._offer.membership if is_named else None)

    def renew(self, old: Scenario) -> str:
        """Return the text that `old` has with today's files."""
        self.refresh()
        if path := self._origins.get((old.name, old.text)):
            return self.scenarios[path].text
        if old.code is None or (code := self.find_code(old.code.name)) is None:
            return old.text
        with suppress(ScenarioError):
            if old.text == self.name_of(old.code).scenario.text:  # from before a restart
                return self.name_of(code).scenario.text
        return with_value(old.text, "NODE", code.reference)

    def keep(self, code: NodeCode) -> None:
        """Keep this version; raises `ScenarioError` if it cannot be written."""
        if not (self.folder / f"{code.reference}.py").exists():
            self._write(code.reference, code)

    def serve(self, path: Path) -> ServedFile:
        """Serve one more file, or load it again; return its state."""
        self._offer = self._offer._replace(files=[*dict.fromkeys([*self._offer.files, path])])
        self._stamps.pop(path, None)
        self.refresh()
        return self._files[path]

    def refresh(self, may_build: bool = True) -> None:
        """Load the files that have changed, and tell the listeners.

        may_build: whether to wait for a compiler; else the watcher of the files will do it all.
        """
        if self._is_building:  # a compiler takes seconds; until then, the last version counts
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
            before, old, self._stamps = self.all(), self._stamps, stamps
            for path in sorted(stamps, key=lambda path: not is_node_file(path)):
                # A scenario changes with its node.
                if not is_node_file(path) or (stamps[path] != old.get(path) and self._wants(path)):
                    self._load(path)
        if (files := self.all()) != before:
            for listener in list(self.listeners.values()):
                listener(files)

    def _stamp(self, path: Path) -> dict[Path, object]:
        """Return a value that changes when the file is saved, or one that it needs."""
        return {one: _stamp(one) for one in (path, *self._needed.get(path, ()))}

    def _paths(self) -> Iterator[Path]:
        yield from self._offer.files
        yield from self._files
        for folder in self._offer.folders:
            yield from sorted(folder.glob("[!.]*.py"))

    def _wants(self, path: Path) -> bool:
        """Return whether a `.py` is served: of several with one name, the first."""
        if path in self._offer.files or path in self._files:
            return True
        with suppress(ScenarioError, OSError):
            if "@" in path.stem:
                self.keep(load_node(path))
            elif has_node(path):  # a folder may have other programs, which must not be executed
                return _name(path) not in map(_name, filter(is_node_file, self._files))
        return False

    def _load(self, path: Path) -> None:
        name, error, line = self._free_name(path), None, None
        try:
            scenario = self._load_node(path) if is_node_file(path) else self._load_conf(path)
            self.scenarios[path] = scenario.with_(name=name)
            self._origins[name, scenario.text] = path
        except Exception as failure:  # of any kind, or the other files would not be loaded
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
        own = last if node and path in self._offer.files else None
        source = own.capabilities.words.source if own else ""
        self._files[path] = ServedFile(
            path.name, name, node, version, error, source, _tests(own), line
        )

    def _load_node(self, path: Path) -> Scenario:
        needed = self._needed[path] = set()
        try:
            code = load_node(path, needed)
        finally:  # with the stamps from before, so that a file saved meanwhile is read again
            before = self._stamps[path]
            self._stamps[path] = {
                one: before.get(one, now) for one, now in self._stamp(path).items()
            }
        self._is_building = True
        try:
            if is_solution(path):
                self.before_build()
            code.prepare()
        finally:
            self._is_building = False
        self.keep(code)
        if self.find_code(code.name) is None:  # else a public server could not parse its scenario
            self._write(code.name, code)
        scenario = self.name_of(code).scenario
        properties_of(scenario)
        self._write(code.name, code)
        _forget_parsed()
        return scenario

    def _load_conf(self, path: Path) -> Scenario:
        """Return a scenario with today's version of its node, even if it names an older one."""
        named = _NODE_LINE.search(read_conf(path)) if path.suffix != ".jsonl" else None
        first = next(map(_name, filter(is_node_file, self._offer.files)), "")
        code = self.find_code(named[1] if named else first)
        return RunName.parse(path, code, membership=self._offer.membership).scenario

    def _free_name(self, path: Path) -> str:
        """Return the name in the library, where a shipped scenario keeps its own."""
        taken = {*shipped(), *(one.name for other, one in self._files.items() if other != path)}
        name = _name(path).lstrip("_-") or "node"
        while name in taken:
            name += "-py" if is_node_file(path) else "-conf"
        return name

    def _write(self, stem: str, code: NodeCode) -> None:
        assert code.sources is not None
        write_source(self.folder / f"{stem}.py", code.sources.text)


def _tests(of_node: Scenario | None) -> list[str]:
    """Return the names of the course's scenarios that grade the node of a scenario."""
    with suppress(ScenarioError):
        if of_node and of_node.code:
            return [one.name for one in course_scenarios(of_node.code)]
    return []


def _describe(failure: Exception, path: Path) -> str:
    if isinstance(failure, ScenarioError):
        return str(failure)
    if isinstance(failure, OSError):
        where = f" ({failure.filename})" if failure.filename else ""
        return (
            f"{path.name} cannot be loaded now: {failure.strerror or failure}{where}. Your code is "
            "not to blame, and the server keeps trying."
        )
    return f"{path.name} cannot be loaded, because of a bug in Ringscope: {failure!r}"


def _blamed_line(failure: Exception, path: Path) -> int | None:
    where = failure.raised_at if isinstance(failure, ScenarioError) else None
    return where[1] if where and where[0] == path.name else None


def _forget_parsed() -> None:
    """Let all texts be parsed again: their `NODE` may mean other code now, or none."""
    cached_scenario.cache_clear()
    forget_lessons()


def _name(path: Path) -> str:
    return reference_of(path.stem.partition("@")[0], "").partition("@")[0]


def _check_names(files: Sequence[Path]) -> None:
    first: dict[str, Path] = {}
    for path in filter(is_node_file, files):
        if (other := first.setdefault(_name(path), path)) != path:
            raise ScenarioError(f"{other} and {path} are nodes of one name; rename one of them")


def _stamp(path: Path) -> object:
    """Return a value that changes when the file is saved."""
    try:
        found = path.stat()
    except OSError as error:
        return error.errno
    return found.st_mtime_ns, found.st_ctime_ns, found.st_size, found.st_ino

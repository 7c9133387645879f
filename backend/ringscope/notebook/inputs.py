"""Record what a user's code reads from outside, so that a resumed sweep can notice changes.

A run's id covers its scenario and the text of its node. But the node and the measures may also
read files and environment variables, and import modules. Each of these is an *input*. Its key is
a string such as `file:/data/timeout.txt`, and its *state* is a string that changes with it.

`InputRecorder` collects the inputs, and `read_state` returns the state that one has now. Reads by
C code, including C++ nodes, and by the processes of a program's peers are not visible here.
"""

import os
import sys
from collections.abc import Callable, Collection, Iterator
from contextlib import ExitStack, contextmanager, suppress
from functools import cache, wraps
from hashlib import blake2b, file_digest
from importlib import metadata
from importlib.util import find_spec
from stat import S_ISREG
from threading import Lock
from types import FrameType
from typing import Any, cast

import ringscope
from ringscope.peers.python.inspection.own_code import is_of_file, is_own
from ringscope.support.scratch import spare_root

#: The states of inputs, by key.
type Inputs = dict[str, str]

RELEASE = "release:ringscope"
#: The state of an input that had several states, or that cannot be read. It matches no other.
CHANGED = "changed"
UNKNOWN = "unknown"
_MISSING = "missing"
#: These folders describe the machine, and their files change all the time.
_SYSTEM_FOLDERS = "/proc/", "/sys/", "/dev/"
#: The kind of input for each audit event whose first argument is a path.
_PATH_EVENTS = {
    "open": "file",
    "sqlite3.connect": "file",
    "os.listdir": "folder",
    "os.scandir": "folder",
}
#: After one of these audit events, the code may have read anything.
_OPAQUE_EVENTS = ("subprocess.Popen", "os.system", "os.posix_spawn", "os.fork", "socket.connect")
_EVENTS = frozenset({*_PATH_EVENTS, *_OPAQUE_EVENTS})
#: Functions that have no audit event. On Windows, those of `os.path` do not call `os.stat`.
_PATH_TESTS = (
    (os, "stat"), (os, "access"), (os.path, "exists"), (os.path, "isfile"), (os.path, "isdir"),
)  # fmt: skip
#: The search for the user's code on the stack ends at these modules. Further out is the caller of
#: the sweep, or an import, which is recorded as a module.
_BOUNDARIES = frozenset({
    __name__, "ringscope.notebook.resuming", "ringscope.notebook.sweep",
    "importlib._bootstrap", "importlib._bootstrap_external", "linecache",
})  # fmt: skip
_RUN_MODULE = "ringscope.notebook.run"

_lock = Lock()
#: The recorders whose `recording` block is running, in any thread.
_active: list["InputRecorder"] = []
_patches = ExitStack()
#: The inputs of each module, as they were when it was imported or first seen. A module stays in
#: memory if they change. The key has the module's name and the id of its spec, which is new after a
#: reload. The spec is kept, so that its id is not reused.
_module_inputs: dict[tuple[str, int], tuple[object, Inputs]] = {}


class InputRecorder:
    """Collects the inputs of the user's code in this process, over any number of runs.

    A later run keeps the inputs of the earlier ones, because it may use what they have cached.

    Args:
        packages: Installed packages that count as the user's code, because they define a measure.
        ignored_modules: Modules of the user that are no input.
    """

    def __init__(self, packages: Collection[str], ignored_modules: Collection[str]) -> None:
        self._packages = packages
        self._inputs: Inputs = {}
        self._seen_modules = set(ignored_modules)
        self._written: set[str] = set()
        self._signatures: dict[str, object] = {}

    @contextmanager
    def recording(self) -> Iterator[None]:
        """Record what the user's code reads during the `with` block."""
        with _lock:
            _add_audit_hook()
            if not _active:
                _patch_unaudited_functions()
            _active.append(self)
        try:
            yield
        finally:
            with _lock:
                _active.remove(self)
                if not _active:
                    _patches.close()

    def collect(self) -> Inputs:
        """Return the inputs so far, including the modules that this process has imported."""
        for name in sys.modules.copy().keys() - self._seen_modules:
            if _is_input_module(name):
                inputs = _inputs_of_module(name)
                key = f"module:{name}:{_find_loaded_file(name)}"
                if key not in inputs:
                    inputs[key] = read_state(key)
                self._inputs = inputs | self._inputs
            self._seen_modules.add(name)
        return dict(self._inputs)

    def _is_called_by_user(self, frame: FrameType | None) -> bool:
        while frame:
            module = str(frame.f_globals.get("__name__"))
            # A script's top level is below every call in its main thread, even those of a server.
            is_top_level = module == "__main__" and frame.f_code.co_name == "<module>"
            # A measure may use `run.verdict`, for which Ringscope reads its own caches.
            is_in_run = module == _RUN_MODULE and frame.f_code.co_qualname.startswith("Run")
            if module in _BOUNDARIES or is_top_level or is_in_run:
                return False
            if is_own(module) or module.partition(".")[0] in self._packages:
                return True
            frame = frame.f_back
        return False

    def _note(self, kind: str, name: str) -> None:
        if kind == "output":
            # Code may check whether its own log exists, or read it back.
            self._inputs.pop(f"path:{name}", None)
            if f"file:{name}" not in self._inputs:
                self._written.add(name)
        elif kind in ("variable", "process"):
            self._store(f"{kind}:{name}")
        elif name not in self._written:
            # In another working folder, the same code may read other files.
            self._store("directory:")
            self._store_path(f"{kind}:{name}", name)

    def _store_path(self, key: str, path: str) -> None:
        signature = None
        with suppress(OSError):
            status = os.stat(path)
            signature = status.st_mtime_ns, status.st_size, status.st_ino
        # A node may open a large file in every tick.
        if key not in self._inputs or self._signatures.get(key) != signature:
            self._store(key)
            self._signatures[key] = signature

    def _store(self, key: str) -> None:
        state = read_state(key)
        if self._inputs.setdefault(key, state) != state:
            self._inputs[key] = CHANGED


def read_state(key: str) -> str:
    """Return the state that the input `key` has now. It never contains a variable's value."""
    kind, _, name = key.partition(":")
    try:
        match kind:
            case "release":
                return ringscope.__version__
            case "directory":
                return os.getcwd()
            case "variable":
                return _digest(os.environ[name]) if name in os.environ else _MISSING
            case "file":
                return _digest_file(name)
            case "path":
                status = os.stat(name)
                return str(status.st_size) if S_ISREG(status.st_mode) else "no file"
            case "folder":
                return _digest(repr(sorted(set(os.listdir(name)) - {"__pycache__"})))
            case "module":
                return _read_module_state(*name.split(":", 1))
    except OSError, ValueError:
        return _MISSING
    return UNKNOWN


def _digest(text: str) -> str:
    return blake2b(text.encode(errors="backslashreplace"), digest_size=8).hexdigest()


def _digest_file(path: str) -> str:
    if not S_ISREG(os.stat(path).st_mode):  # Reading a pipe would take its data away.
        return UNKNOWN
    with open(path, "rb") as file:
        return file_digest(file, lambda: blake2b(digest_size=8)).hexdigest()


# --- modules --------------------------------------------------------------------------------------


def _is_input_module(name: str) -> bool:
    """Return whether `name` is a module of the user, or the top of an installed package."""
    package = name.partition(".")[0]
    is_known = package in sys.stdlib_module_names or package == "ringscope" or is_of_file(name)
    if is_known or package.startswith("__") or not _find_loaded_file(name):
        return False
    return name == package or is_own(name)


def _find_loaded_file(module: str) -> str | None:
    file = _variables_of(module).get("__file__")
    return file if isinstance(file, str) else None


def _variables_of(module: str) -> dict[str, object]:
    with suppress(KeyError, AttributeError):
        # `vars` could run the code of a lazy module.
        return cast(dict[str, object], object.__getattribute__(sys.modules[module], "__dict__"))
    return {}


def _inputs_of_module(name: str) -> Inputs:
    spec = _variables_of(name).get("__spec__")
    return _module_inputs.setdefault((name, id(spec)), (spec, {}))[1]


def _list_importing_modules(frame: FrameType | None) -> Iterator[str]:
    """Yield the names of the modules whose import has led to the call in `frame`."""
    while frame and frame.f_globals.get("__name__") != "ringscope.notebook.resuming":
        if frame.f_code.co_name == "<module>":
            yield str(frame.f_globals.get("__name__"))
        frame = frame.f_back


def _read_module_state(name: str, recorded_file: str = "") -> str:
    file = _find_loaded_file(name)
    if file is None:
        with suppress(ImportError, ValueError):
            file = getattr(find_spec(name), "origin", None)
    file = file or recorded_file  # Code may load a module that is not on the import path.
    version = ""
    if "." not in name:
        try:
            version = metadata.version(name)
        except metadata.PackageNotFoundError:
            # The package has another name than its module. Searching for that name is slow, and
            # an upgrade also changes the time of the file.
            if "site-packages" in file or "dist-packages" in file:
                version = str(os.stat(file).st_mtime_ns)
    return f"{_digest_file(file)} {version}".strip()


# --- hooks ----------------------------------------------------------------------------------------


@cache  # A hook cannot be removed, so it is added once.
def _add_audit_hook() -> None:
    sys.addaudithook(_on_audit_event)


def _on_audit_event(event: str, arguments: tuple[Any, ...]) -> None:
    if event not in _EVENTS or not _active:
        return
    caller = sys._getframe().f_back
    if event in _OPAQUE_EVENTS:
        _report(caller, "process", "")
    elif event == "open" and arguments[2] & (os.O_WRONLY | os.O_TRUNC | os.O_EXCL):
        _report(caller, "output", arguments[0])
    else:
        _report(caller, _PATH_EVENTS[event], arguments[0] or os.curdir)


def _patch_unaudited_functions() -> None:
    for owner, name in _PATH_TESTS:
        _patch(owner, name, "path", index=0)
    _patch(type(os.environ), "__getitem__", "variable", index=1)


def _patch(owner: object, name: str, kind: str, index: int) -> None:
    """Make the function `owner.name` report its argument at `index` as an input of this `kind`."""
    function: Callable[..., object] = getattr(owner, name)

    @wraps(function)
    def reporting(*arguments: object, **options: object) -> object:
        if len(arguments) > index:
            _report(sys._getframe().f_back, kind, arguments[index])
        return function(*arguments, **options)

    setattr(owner, name, reporting)
    _patches.callback(setattr, owner, name, function)


def _report(caller: FrameType | None, kind: str, subject: object) -> None:
    if not isinstance(subject, str | bytes | os.PathLike):  # An open file is known already.
        return
    recorders = [recorder for recorder in set(_active) if recorder._is_called_by_user(caller)]
    if not recorders:
        return
    name = os.fsdecode(subject)
    if kind not in ("variable", "process"):
        name = os.path.abspath(name)
        # The scratch folder has copies of a node's files, which are part of the run's id.
        if "\0" in name or name.startswith((*_SYSTEM_FOLDERS, str(spare_root()))):
            return
    for recorder in recorders:
        recorder._note(kind, name)
    key = f"{kind}:{name}"
    if state := recorders[0]._inputs.get(key):
        for module in filter(_is_input_module, _list_importing_modules(caller)):
            _inputs_of_module(module).setdefault(key, state)

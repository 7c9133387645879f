"""Manage the processes of a user's program, one for each peer.

To save start-up time, each is forked from a running Python process, the *template*.
"""

import marshal
import os
import shutil
import socket
import subprocess
import sys
import weakref
from contextlib import suppress
from hashlib import sha256
from pathlib import Path
from posixpath import dirname, join
from tempfile import gettempdir, mkdtemp
from typing import NamedTuple

from ringscope.actions.line_parser import ScenarioError
from ringscope.peers.programs.guest.journal import FORMAT
from ringscope.peers.programs.interpreter import find_interpreter
from ringscope.peers.programs.settings import Settings
from ringscope.peers.programs.tape import TapeFile
from ringscope.peers.python.loading.sources import NodeSources
from ringscope.support.parallel.start import package_folders
from ringscope.support.system.isolation import Isolation

GUEST = Path(__file__).with_name("guest")
#: The maximum wall-clock time of one turn, in seconds.
PATIENCE = 60
#: The number of hash seeds in use. As on real machines, `hash` of a string differs between peers.
#: Each seed needs its own template process.
_HASH_SEEDS = 4
_START = """
import os, sys
for name in "PWD", "OLDPWD", "SHLVL", "_", "TMPDIR":  # The sandbox sets these.
    os.environ.pop(name, None)
from importlib.util import find_spec, module_from_spec, spec_from_file_location
if not find_spec("greenlet"):
    sys.path += {folders!r}
if sys.version_info < (3, 11) or not find_spec("greenlet"):
    sys.exit(3)
sys.path[:] = filter(None, sys.path)
spec = spec_from_file_location("ringscope_guest", {init!r})
sys.modules[spec.name] = module_from_spec(spec)
from ringscope_guest.template import main
main(*{arguments!r})
"""


def encode(value: object) -> bytes:
    """Serialise a request for a peer's process."""
    return marshal.dumps(value, FORMAT)  # type: ignore[arg-type]


def _family(reference: str) -> str:
    """Return the name prefix of the temporary folders for the program version `reference`.

    All worker processes with the same parent get the same prefix, so they can find each other's
    folders.
    """
    same = reference, os.getppid(), sys.executable
    return f"ringscope-program-{sha256(repr(same).encode()).hexdigest()[:12]}"


def folders_of_siblings(reference: str) -> list[Path]:
    """Return the temporary folders of other workers that run the same version of a program.

    `reference` is the version's `name@digest`. The folders hold cached results that can be reused.
    """
    family = _family(reference)
    top = gettempdir()
    with suppress(OSError):
        names = [name for name in os.listdir(top) if name.startswith(family)]
        return [
            Path(top, name) for name in names if not name.startswith(f"{family}-{os.getpid()}-")
        ]
    return []


class _Template(NamedTuple):
    """A running template process, which receives the pipes of new peers through `channel`."""

    channel: socket.socket
    process: "subprocess.Popen[bytes]"
    isolation: Isolation


class Machine:
    """Starts the peer processes of one program version, in the sandbox, from a copy of its files.

    Closing or garbage-collecting the machine stops its processes and removes the copy.
    """

    def __init__(self, reference: str, sources: NodeSources, settings: Settings) -> None:
        self._root = Path(mkdtemp(prefix=f"{_family(reference)}-{os.getpid()}-")).resolve()
        self._settings = settings
        self._file = sources.main
        self._templates: dict[int, _Template] = {}
        self.close = weakref.finalize(self, _end, self._templates, self._root, os.getpid())
        sources.write(self._root / "files")
        (self._root / "compiled").mkdir()
        folders = [*(sources.folders[name] for name in settings.folders), dirname(sources.main)]
        self._roots = [os.path.normpath(self._root / "files" / path) for path in folders]
        self.folder = self._roots[0]
        self.tape = TapeFile(self._root)

    def start(self, peer: int) -> "Process":
        """Return a new process for a peer."""
        channel, template, _ = self._template(1 + (peer - 1) % _HASH_SEEDS)
        ours, theirs = socket.socketpair()
        with theirs, suppress(OSError):  # A failure shows up when `ours` is read.
            socket.send_fds(channel, [b"."], [theirs.fileno()])
        return Process(ours, self, template)

    def _template(self, seed: int) -> _Template:
        if seed not in self._templates:
            ours, theirs = socket.socketpair()
            scripts = [join(self.folder, script) for script in self._settings.scripts]
            arguments = theirs.fileno(), str(self._root), PATIENCE, self._roots, scripts
            # Our packages may not fit another Python.
            folders = package_folders() if self._settings.python == sys.executable else []
            init = str(GUEST / "__init__.py")
            start = _START.format(init=init, folders=folders, arguments=arguments)
            python = shutil.which(self._settings.python) or self._settings.python
            try:
                with theirs:
                    program, variables, isolation = find_interpreter(os.path.abspath(python))
                    command = isolation.wrap_service([program, "-c", start], self._root, [GUEST])
                    process = subprocess.Popen(
                        command, pass_fds=[theirs.fileno()], stdin=subprocess.DEVNULL,
                        stdout=subprocess.DEVNULL, cwd=self._root, start_new_session=True,
                        env={**variables, "PYTHONHASHSEED": str(seed)},
                    )  # fmt: skip
                    self._templates[seed] = _Template(ours, process, isolation)
            except OSError as error:
                ours.close()
                reason = (
                    f"{python} cannot be started ({error.strerror}); check the setting `python`"
                )
                raise ScenarioError(f"{self._file}: {reason}") from None
        return self._templates[seed]

    def describe_loss(self, template: "subprocess.Popen[bytes]") -> str:
        """Return an error message that explains why a peer's process has not replied.

        `template` is the process from which the peer's process was to be forked.
        """
        with suppress(subprocess.TimeoutExpired):
            if template.wait(1) == 3:
                python = self._settings.python
                return (
                    f"{self._file}: {python} must be Python 3.11 or later, with the package "
                    "greenlet installed"
                )
        return (
            f"{self._file}: a peer's process has died or is stuck; does the program use a C "
            "library that blocks or starts its own threads?"
        )


#: The machines of the two most recently used versions, by (reference, process id). An older machine
#: is closed when its last peer is gone.
_MACHINES: dict[tuple[str, int], Machine] = {}


def machine_of(reference: str, sources: NodeSources, settings: Settings) -> Machine:
    """Return the cached launcher of peer processes for the program version `reference`."""
    key = reference, os.getpid()
    machine = _MACHINES.pop(key) if key in _MACHINES else Machine(reference, sources, settings)
    _MACHINES[key] = machine
    for old in list(_MACHINES)[:-2]:
        del _MACHINES[old]
    return machine


class Process:
    """A connection to the process of one peer.

    When this object is closed or garbage-collected, the process exits without any clean-up by the
    user's program.
    """

    def __init__(
        self, pipe: socket.socket, machine: Machine, template: "subprocess.Popen[bytes]"
    ) -> None:
        self._pipe = pipe
        self.machine = machine
        self._template = template
        self.close = weakref.finalize(self, _hang_up, pipe, os.getpid())
        pipe.settimeout(2 * PATIENCE)

    def ask(self, request: bytes) -> bytes:
        """Send a request and return the reply. Raise `ScenarioError` if none arrives."""
        try:
            self._pipe.sendall(len(request).to_bytes(4, "big") + request)
            data = bytearray()
            while len(data) < 4 or len(data) - 4 < int.from_bytes(data[:4], "big"):
                if not (part := self._pipe.recv(65536)):
                    raise ConnectionError
                data += part
        except OSError:
            raise ScenarioError(self.machine.describe_loss(self._template)) from None
        return bytes(data[4:])


def _hang_up(pipe: socket.socket, owner: int) -> None:
    if os.getpid() == owner:  # A forked worker may also have the pipe open.
        with suppress(OSError):
            pipe.shutdown(socket.SHUT_RDWR)
    pipe.close()


def _end(templates: dict[int, _Template], root: Path, owner: int) -> None:
    for template in templates.values():
        _hang_up(template.channel, owner)
    if os.getpid() == owner:
        for template in templates.values():
            try:
                template.process.wait(5)
            except subprocess.TimeoutExpired:
                template.isolation.kill_service(template.process)
        shutil.rmtree(root, ignore_errors=True)

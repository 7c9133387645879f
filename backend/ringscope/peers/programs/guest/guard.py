"""Keep a peer's program away from the real network, other processes, and files outside its folder.

This explains accidents. C extensions and malicious code can bypass it, and only the sandbox around
the process stops those.
"""

import os
import sys
from collections.abc import Collection
from typing import Any

from .journal import FIRST_FD, tolerate, unsupported

#: Libraries whose C code has sockets, clocks or threads of its own.
REFUSED_LIBRARIES = (
    "grpc", "zmq", "uvloop", "gevent", "eventlet", "pycurl", "pynng", "nanomsg", "curl_cffi",
    "pycares", "aiodns", "psycopg", "psycopg2", "MySQLdb", "confluent_kafka", "mpi4py", "ray",
    "pyuv", "netifaces",
)  # fmt: skip
#: The forbidden audit events, each with a description for the error message.
_REFUSED = {
    **dict.fromkeys(("os.fork", "os.forkpty", "os.system", "os.exec"), "start a process"),
    **dict.fromkeys(("os.posix_spawn", "subprocess.Popen"), "start a process"),
    **dict.fromkeys(("os.kill", "os.killpg"), "signal a process"),
    **dict.fromkeys(("socket.__new__", "socket.bind", "socket.connect"), "use a real socket"),
    **dict.fromkeys(("socket.sendto", "socket.sendmsg"), "use a real socket"),
    **dict.fromkeys(("socket.getaddrinfo", "socket.gethostbyname"), "ask a real name server"),
    **dict.fromkeys(("socket.gethostbyaddr", "socket.getnameinfo"), "ask a real name server"),
}
#: For each audit event that modifies files, the indexes of the arguments that are modified paths.
_CHANGING = {
    **dict.fromkeys(("open", "os.remove", "os.rmdir", "os.mkdir", "os.truncate"), (0,)),
    "os.chmod": (0,),
    "shutil.rmtree": (0,),
    "os.rename": (0, 1),
    **dict.fromkeys(("os.link", "os.symlink"), (1,)),
}
#: Audit events that would pass the descriptor of a virtual socket to the real system.
_CONTROLLING = ("fcntl.fcntl", "fcntl.ioctl")
_WATCHED = frozenset({*_REFUSED, *_CHANGING, *_CONTROLLING, "ctypes.dlsym"})


class RefusedLibraryError(ImportError):
    """Raised when a program imports a library that would bypass the virtual system."""


class Guard:
    """Keeps the user's program away from the real system, with an audit hook and an import hook.

    Attributes:
        is_on: Whether the audit hook is active. It is off while Ringscope itself forks the peers.
        folders: The folders in which the program may modify files.
        left_out: The files that were too large to give to the peer. Reading one is rejected.
        virtual_files: The file descriptors of the virtual sockets and of standard input.
    """

    def __init__(self) -> None:
        self.is_on = True
        self.folders: Collection[str] = ()
        self.left_out: Collection[str] = ()
        self.virtual_files: Collection[int] = ()

    def install(self) -> None:
        """Install the audit hook and the import hook in this process."""

        # A plain function is faster to call than a method.
        def hook(event: str, arguments: tuple[Any, ...]) -> None:
            if event in _WATCHED and self.is_on:
                self._check(event, arguments)

        sys.meta_path.insert(0, self)
        sys.addaudithook(hook)

    def find_spec(self, name: str, *_: object) -> None:
        """An import hook that raises `RefusedLibraryError` for a library such as `zmq`.

        Such libraries would use the real network. A user's own module with the same name is
        allowed.
        """
        user_paths = (
            os.path.join(folder, name + end) for folder in sys.path[:1] for end in ("", ".py")
        )
        if name in REFUSED_LIBRARIES and not any(map(os.path.exists, user_paths)):
            raise RefusedLibraryError(
                f"{name} would bypass the virtual network and reach the real one, so Ringscope "
                "cannot run a program that needs it",
                name=name,
            )

    def _check(self, event: str, arguments: tuple[Any, ...]) -> None:
        if action := _REFUSED.get(event):
            unsupported(action)
        elif event == "ctypes.dlsym":
            if arguments[1] == "PyThreadState_SetAsyncExc":
                unsupported("raise an exception in another thread")
        elif event in _CONTROLLING:
            if arguments[0] >= FIRST_FD:
                unsupported(f"call {event} on a socket")
        elif event == "open":
            file = arguments[0]
            flags = arguments[2]
            if file in ("/dev/stdin", *self.virtual_files):
                _check_opening_virtual(file)
            if flags & (os.O_WRONLY | os.O_RDWR):
                self._check_change(event, file)
            elif self.left_out:
                self._check_read(file)
        else:
            for index in _CHANGING[event]:
                self._check_change(event, arguments[index])

    def _check_read(self, file: Any) -> None:
        path = _absolute_path(file)
        if path in self.left_out and not os.path.exists(path):
            unsupported(f"read {file}", "that file is too large to be copied, so make it smaller")

    def _check_change(self, event: str, file: Any) -> None:
        path = _absolute_path(file)
        is_inside = any(f"{path}/".startswith(f"{folder}/") for folder in self.folders)
        has_no_effect = path == os.devnull or (event == "os.mkdir" and os.path.isdir(path))
        if not is_inside and not has_no_effect:
            unsupported(f"change {file} outside its folder", "use a relative path")


def _check_opening_virtual(file: str | int) -> None:
    if file in ("/dev/stdin", 0):
        # This is harmless unless the program needs the typed input.
        tolerate("open a socket or its input as a file")
    else:
        unsupported("open a socket or its input as a file")


def _absolute_path(file: Any) -> str:
    """Return the absolute path of `file`. A file descriptor is harmless, so it gives `devnull`."""
    return os.devnull if isinstance(file, int) else os.path.abspath(os.fsdecode(file))


GUARD = Guard()

"""Provide the version of `ringscope.Program` that exists inside a peer's process.

The file with the user's subclass is executed again in each peer, so that its methods can run there.
"""

import sys
from types import ModuleType
from typing import Any, NoReturn

from .inspection import variables
from .network import NETWORK
from .system import TERMINAL


class RefusedError(Exception):
    """Raised by `Program.refuse` to report that a client operation was not carried out."""


class Program:
    """Replaces `ringscope.Program` in a peer's process, and implements helpers such as `find`."""

    command: Any
    types: Any = ""
    leaves: Any = ""
    environment: Any = None

    def __init__(self, setup: dict[str, Any]) -> None:
        self.id = NETWORK.me
        self.peers = setup["peers"]
        self._ports = setup["ports"]
        self._found = dict[str, object]()
        self.host = self.host_of(self.id)
        self.ip = self.ip_of(self.id)
        self.port = self.port_of(self.id)
        self.main = ModuleType("__main__")

    def host_of(self, peer: int) -> str:
        """Return the host name of `peer`."""
        return NETWORK.hosts[peer]

    def ip_of(self, peer: int) -> str:
        """Return the IP address of `peer`."""
        return NETWORK.ips[peer]

    def port_of(self, peer: int) -> int:
        """Return the first port of `peer`, or 0 if the class declares no `ports`."""
        return self._ports[peer - 1][0] if self._ports else 0

    def prepare(self) -> None:
        """Called before the program starts. Subclasses may override this."""

    def view(self) -> dict[str, object]:
        """Return the values that the dashboard shows for this peer. The default is empty."""
        return {}

    def find(self, name: str) -> Any:
        """Return the program's instance of the class called `name`, or raise `LookupError`."""
        if name not in self._found:
            every = (value for holder, names in variables() for value in (holder, *names.values()))
            fitting = (
                value for value in every if name in (cls.__name__ for cls in type(value).__mro__)
            )
            if (first := next(fitting, None)) is None:
                raise LookupError(
                    f"no variable of the program contains an object of the class {name}"
                )
            self._found[name] = first
        return self._found[name]

    def type(self, text: str) -> None:
        """Send the lines of `text` to the program's standard input."""
        TERMINAL.type(text)

    def refuse(self) -> NoReturn:
        """End the current client operation as refused, by raising `RefusedError`."""
        raise RefusedError

    def leave(self) -> None:
        """Make the program leave, by sending the user's `leaves` setting to its standard input."""
        self.type(self._text(self.leaves))

    def _text(self, setting: Any) -> str:
        """Return the text of a `setting` such as `command`, with placeholders like `{port}` filled.

        If `setting` is a method, return its result unchanged.
        """
        if callable(setting):
            if not isinstance(given := setting() or "", str):
                raise TypeError(f"{setting.__name__}() must return a string, not {given!r}")
            return given
        text: str = setting.format(n=self.id, host=self.host, ip=self.ip, port=self.port)
        return text


class _Anything(ModuleType):
    """A dummy `ringscope` module. It has `Program`, and other public names return the dummy itself.

    It lets the user's file mention names such as `Assumptions`, which a peer does not need.
    """

    __path__: Any = ()
    __all__ = ("Program",)
    Program = Program

    def __getattr__(self, name: str) -> "_Anything":
        if name.startswith("__"):
            raise AttributeError(name)
        return self

    def __call__(self, *_: object, **__: object) -> "_Anything":
        return self

    def __mro_entries__(self, bases: object) -> tuple[type, ...]:
        return ()


def hide_ringscope() -> None:
    """Make `import ringscope` return a dummy module in which only `Program` works."""
    dummy = _Anything("ringscope")
    sys.modules.update({"ringscope": dummy, "ringscope.workloads": dummy})

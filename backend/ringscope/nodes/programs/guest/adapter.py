"""`Program` as it is inside a peer, where the user's file is executed for its methods."""

import sys
from types import ModuleType
from typing import Any, NoReturn

from .inspection import variables
from .network import NETWORK
from .system import TERMINAL


class RefusedError(Exception):
    """An operation is not possible, and not done."""


class Program:
    """See `ringscope.Program`."""

    command: Any
    types: Any = ""
    leaves: Any = ""
    environment: Any = None

    def __init__(self, setup: dict[str, Any]) -> None:
        self.id, self.peers = NETWORK.me, setup["peers"]
        self._ports, self._found = setup["ports"], dict[str, object]()
        self.host, self.ip = self.host_of(self.id), self.ip_of(self.id)
        self.port, self.main = self.port_of(self.id), ModuleType("__main__")

    def host_of(self, peer: int) -> str:
        """Return the name of a peer."""
        return NETWORK.hosts[peer]

    def ip_of(self, peer: int) -> str:
        """Return the address of a peer."""
        return NETWORK.ips[peer]

    def port_of(self, peer: int) -> int:
        """Return the first of the `ports` of a peer; 0 if there are none."""
        return self._ports[peer - 1][0] if self._ports else 0

    def prepare(self) -> None:
        """Run before the program."""

    def view(self) -> dict[str, object]:
        """Return what is to be seen of the peer."""
        return {}

    def find(self, name: str) -> Any:
        """Return the program's object of the class with this name."""
        if name not in self._found:
            every = (one for holder, names in variables() for one in (holder, *names.values()))
            fitting = (one for one in every if name in (cls.__name__ for cls in type(one).__mro__))
            if (first := next(fitting, None)) is None:
                raise LookupError(f"no variable of the program has an object of the class {name}")
            self._found[name] = first
        return self._found[name]

    def type(self, text: str) -> None:
        """Type these lines at the program's prompt."""
        TERMINAL.type(text)

    def refuse(self) -> NoReturn:
        """End an operation as one that is not possible."""
        raise RefusedError

    def leave(self) -> None:
        """Make the program leave its group."""
        self.type(self._text(self.leaves))

    def _text(self, setting: Any) -> str:
        """Return a setting with the values of this peer."""
        if callable(setting):
            if not isinstance(given := setting() or "", str):
                raise TypeError(f"{setting.__name__} must return a text, not {given!r}")
            return given
        text: str = setting.format(n=self.id, host=self.host, ip=self.ip, port=self.port)
        return text


class _Anything(ModuleType):
    """Stands for all of Ringscope that only the process outside needs, such as `Assumptions`."""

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
    """Let the user's file import the stand-ins."""
    stand_in = _Anything("ringscope")
    sys.modules.update({"ringscope": stand_in, "ringscope.workloads": stand_in})

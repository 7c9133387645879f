"""Define the supported socket options and flags. Other options are ignored with a note."""

import _socket
import errno
import struct
from operator import index
from typing import Any

from .journal import failure, observe, refuse, unsupported_with_note

#: The options that the virtual system implements, each with its default on Linux.
_IMPLEMENTED_OPTIONS: dict[str, Any] = {
    "SO_REUSEADDR": False, "SO_REUSEPORT": False, "SO_BROADCAST": False, "SO_RCVBUF": 212_992,
    "SO_RCVTIMEO": (0, 0), "SO_SNDTIMEO": (0, 0), "SO_LINGER": (0, 0), "SO_KEEPALIVE": False,
    "TCP_KEEPIDLE": 7200, "TCP_KEEPINTVL": 75, "TCP_KEEPCNT": 9, "TCP_USER_TIMEOUT": 0,
    "TCP_SYNCNT": 6, "SO_SNDBUF": 212_992,
}  # fmt: skip
#: The options that are stored but have no effect. They concern how a stream is split into packets
#: (which no program can rely on), routers (which no run has), or urgent data and multicast (which
#: are refused).
_KEPT: dict[str, Any] = {
    "TCP_NODELAY": False, "TCP_QUICKACK": True, "TCP_CORK": False, "TCP_MAXSEG": 536,
    "TCP_FASTOPEN": 0, "IP_TTL": 64, "IP_TOS": 0, "SO_PRIORITY": 0,
    "SO_DONTROUTE": False, "SO_OOBINLINE": False, "IP_MULTICAST_TTL": 1, "IP_MULTICAST_LOOP": True,
}  # fmt: skip
#: The options that are ignored, with a note unless they are set to their default.
_FIXED: dict[str, Any] = {"SO_RCVLOWAT": 1, "SO_DEBUG": False, "TCP_DEFER_ACCEPT": 0}
DEFAULTS = _IMPLEMENTED_OPTIONS | _KEPT | _FIXED
#: The read-only options.
_FACTS = ("SO_TYPE", "SO_ERROR", "SO_ACCEPTCONN", "SO_DOMAIN", "SO_PROTOCOL")
_RANGES = {
    "TCP_KEEPIDLE": range(1, 32768), "TCP_KEEPINTVL": range(1, 32768), "TCP_KEEPCNT": range(1, 128),
    "TCP_SYNCNT": range(1, 128), "TCP_USER_TIMEOUT": range(2**31), "IP_TTL": range(1, 256),
}  # fmt: skip
#: The `struct` formats of the options whose value is a C structure.
_LAYOUTS = {"SO_RCVTIMEO": "ll", "SO_SNDTIMEO": "ll", "SO_LINGER": "ii"}
#: The minimum buffer sizes and the largest size that can be requested, in bytes. As on Linux, a
#: requested size is doubled.
_SMALLEST = {"SO_RCVBUF": 2304, "SO_SNDBUF": 4608}
_LARGEST = 4 * 2**20

_LEVELS = {"SO": _socket.SOL_SOCKET, "IP": _socket.IPPROTO_IP, "TCP": _socket.IPPROTO_TCP}
#: The option names by `(level, number)`. Some names share a number, so the supported ones come last
#: and take precedence.
_NAMES = {
    (_LEVELS[prefix], getattr(_socket, name)): name.replace("TCP_KEEPALIVE", "TCP_KEEPIDLE")
    for name in (*dir(_socket), *DEFAULTS, *_FACTS)
    if (prefix := name.partition("_")[0]) in _LEVELS and hasattr(_socket, name)
}


def _flags(*names: str) -> int:
    return sum(getattr(_socket, f"MSG_{name}", 0) for name in names)


NO_SIGNAL = _flags("NOSIGNAL")
_MORE = _flags("MORE")
#: Ignoring one of these flags would give the program other data than it gets on Linux.
_REFUSED_FLAGS = _flags("OOB", "ERRQUEUE", "FASTOPEN")


def check_flags(flags: int, is_stream: bool) -> None:
    """End the run if `send` or `recv` got a flag that Ringscope cannot simulate, like `MSG_OOB`.

    `is_stream` is True for TCP.
    """
    refused = _REFUSED_FLAGS | (_socket.MSG_TRUNC if is_stream else _MORE)
    if others := index(flags) & refused:
        names = (flag for flag in dir(_socket) if flag.startswith("MSG_"))
        name = next((flag for flag in names if getattr(_socket, flag) & others), others)
        refuse(f"use the flag {name}")


def name_of(level: int, number: int) -> str:
    """Return the name of a socket option, and warn the user if Ringscope ignores the option.

    Joining a multicast group ends the run, or raises `UnsupportedError` if a library tries it.
    """
    name = _NAMES.get((index(level), index(number)), f"{number} of level {level}")
    if name in ("IP_ADD_MEMBERSHIP", "IP_ADD_SOURCE_MEMBERSHIP"):
        unsupported_with_note("use multicast")
    if not _is_known(name):
        _note_ignored(name)
    return name


def _is_known(name: str) -> bool:
    return name in DEFAULTS or name in _FACTS


def _note_ignored(name: str) -> None:
    observe("option", f"Ringscope does not simulate the socket option {name}, and ignores it.")


def decode(name: str, given: Any) -> Any:
    """Validate and convert the value `given` to `setsockopt`, raising `OSError` as Linux would."""
    if name in _FACTS:
        raise failure(errno.ENOPROTOOPT)
    data = struct.pack("i", given) if isinstance(given, int) else bytes(memoryview(given))
    if not _is_known(name):
        return data
    values = _unpack(name, data)
    if name in _LAYOUTS:
        return values
    [number] = values
    if name in _RANGES and number not in _RANGES[name]:
        raise failure(errno.EINVAL)
    if name in _FIXED and number != _FIXED[name]:
        _note_ignored(name)
    if name in _SMALLEST:
        return max(_SMALLEST[name], 2 * min(number % 2**32, _LARGEST))
    return type(DEFAULTS[name])(number)


def _unpack(name: str, data: bytes) -> tuple[int, ...]:
    """Return the numbers in `data`, the C value of the option `name`."""
    layout = "B" if name.startswith("IP_") and len(data) < 4 else _LAYOUTS.get(name, "i")
    if len(data) < struct.calcsize(layout):
        raise failure(errno.EINVAL)
    values = struct.unpack_from(layout, data)
    if layout == "ll" and not 0 <= values[1] < 10**6:  # These are seconds and microseconds.
        raise failure(errno.EDOM)
    return values


def encode(name: str, value: Any, size: int) -> int | bytes:
    """Encode an option's value for `getsockopt`: at most `size` bytes, or an int if `size` is 0.

    `value` is None for an unsupported option that was never set. Then the int result is 0. A
    request for bytes ends the run, because Ringscope cannot invent a structure like `TCP_INFO`.
    """
    if not _is_known(name):
        if value is None and size:
            refuse(f"read the socket option {name}")
        given: bytes = value or b""
        return given[:size] if size else int(struct.unpack_from("i", given + bytes(4))[0])
    data = struct.pack(_LAYOUTS[name], *value) if name in _LAYOUTS else struct.pack("i", value)
    return data[:size] if size else int(struct.unpack_from("i", data)[0])

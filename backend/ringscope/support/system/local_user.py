"""Find out whether a TCP connection comes from a process of the user who runs this one.

Every user of a machine can connect to 127.0.0.1. But both ends of such a connection are on this
machine, so the operating system knows who owns the other end.

Linux answers that for one socket, in microseconds. Elsewhere, and on a Linux without that
interface, psutil searches the user's processes for the socket.
"""

import os
import socket
import struct
import sys
from contextlib import suppress
from ipaddress import IPv4Address, IPv6Address, ip_address

#: An IP address and a port. Addresses of IPv6 sockets have two more numbers, which are ignored.
Endpoint = tuple[str, int]

# These are from `man 7 sock_diag`.
_NETLINK_SOCK_DIAG = 4
_SOCK_DIAG_BY_FAMILY = 20
_NLM_F_REQUEST = 1
_ALL_STATES = 0xFFFFFFFF
_NO_COOKIE = b"\xff" * 8
_HEADER = struct.Struct("=IHHII")
_REQUEST = struct.Struct("=BBxxI36s4x8s")
_SOCKET_ID = struct.Struct("!HH16s16s")
#: The fields are the two ports, the user id and the inode.
_ANSWER = struct.Struct("=4x4s56xII")


def is_own_connection(client: Endpoint, server: Endpoint) -> bool:
    """Return whether this user has the socket at `client` that is connected to `server`.

    The result is False if that cannot be known, for example after the client has closed the socket.
    """
    if sys.platform == "linux":
        if _is_wsl() and os.geteuid() == 0:
            return False  # WSL relays the connections of all users of Windows as root.
        with suppress(OSError):
            if (user := _find_user_in_kernel(client, server)) is not None:
                return user == os.geteuid()
    return _is_in_own_process(client, server)


def is_browser_recognized() -> bool:
    """Return whether we can rely on `is_own_connection` for this user's browser.

    With WSL, the browser runs on Windows. Other systems may hide the sockets of its processes.
    """
    return sys.platform == "linux" and not _is_wsl()


def _is_wsl() -> bool:
    return "WSL_DISTRO_NAME" in os.environ


if sys.platform == "linux":

    def _find_user_in_kernel(client: Endpoint, server: Endpoint) -> int | None:
        """Return the user id of the client's socket, or -1 if no process has the socket any more.

        Returns None if the kernel does not know the socket, or lacks the module for this question.
        """
        source = _parse(client[0])
        socket_id = _SOCKET_ID.pack(client[1], server[1], source.packed, _parse(server[0]).packed)
        family = socket.AF_INET if source.version == 4 else socket.AF_INET6
        request = _REQUEST.pack(family, socket.IPPROTO_TCP, _ALL_STATES, socket_id, _NO_COOKIE)
        size = _HEADER.size + len(request)
        with socket.socket(socket.AF_NETLINK, socket.SOCK_DGRAM, _NETLINK_SOCK_DIAG) as kernel:
            kernel.send(_HEADER.pack(size, _SOCK_DIAG_BY_FAMILY, _NLM_F_REQUEST, 0, 0) + request)
            answer = kernel.recv(4096)
        if _HEADER.unpack_from(answer)[1] != _SOCK_DIAG_BY_FAMILY:
            return None
        ports, user, inode = _ANSWER.unpack_from(answer, _HEADER.size)
        # A closed socket is reported as root's. Without a connection, the kernel may report a
        # socket that listens on the client's port.
        if inode == 0 or not socket_id.startswith(ports):
            return -1
        return int(user)


def _is_in_own_process(client: Endpoint, server: Endpoint) -> bool:
    import psutil

    wanted = _normalize(client), _normalize(server)
    try:
        user = psutil.Process().username()
        # A command such as curl has just started, so it usually has one of the highest ids.
        process_ids = sorted(psutil.pids(), reverse=True)
    except psutil.Error, OSError:
        return False
    for process_id in process_ids:
        with suppress(psutil.Error, OSError):
            process = psutil.Process(process_id)
            if process.username() != user:
                continue
            for found in process.net_connections("tcp"):
                if found.raddr and (_normalize(found.laddr), _normalize(found.raddr)) == wanted:
                    return True
    return False


def _normalize(endpoint: Endpoint) -> tuple[IPv4Address | IPv6Address, int]:
    return _parse(endpoint[0]), endpoint[1]


def _parse(host: str) -> IPv4Address | IPv6Address:
    """Parse an address. Some programs reach an IPv4 address through an IPv6 socket."""
    address = ip_address(host)
    return getattr(address, "ipv4_mapped", None) or address

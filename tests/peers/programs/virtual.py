"""Drive the virtual system of a program's peer inside the test's own process.

The fixture `guest` resets the system. The network is a mirror: a packet that the peer sends to peer
2 comes back as a packet from peer 2. So a test holds both ends of a connection, and decides which
packets arrive.
"""

import errno
import socket
import struct
from math import inf
from textwrap import dedent

from ringscope.peers.programs.guest import errors, journal, loops, sockets, tcp
from ringscope.peers.programs.guest.journal import OWN_FILES, PIPE, RECORDS
from ringscope.peers.programs.guest.network import NETWORK, TCP, UDP
from ringscope.peers.programs.guest.sockets import Socket
from ringscope.peers.programs.guest.threads import SCHEDULER

HERE, ME, OTHER = "127.0.0.1", "10.0.0.1", "10.0.0.2"
TICK_SECONDS = 0.1


class GaveUpError(BaseException):
    """Stands for the end of the run, with the message that Ringscope would show."""


def _raise(error, *_):
    raise error


def configure(me=1, ports=()):
    hosts = ["localhost"] * 3 if ports else [f"vm{n}.example.org" for n in (1, 2, 3)]
    ips = [HERE] * 3 if ports else [ME, OTHER, "10.0.0.3"]
    NETWORK.configure({"id": me, "peers": [1, 2, 3], "hosts": hosts, "ips": ips, "ports": ports})


def start(monkeypatch):
    SCHEDULER.__init__()
    SCHEDULER.until = TICK_SECONDS
    SCHEDULER.on_error = _raise
    NETWORK.__init__()
    configure()
    for collection in (RECORDS, OWN_FILES, journal._noted, errors._UNREAD, loops._polling):
        collection.clear()
    for table in (tcp._STREAMS, tcp._GREETED, tcp._BUSY, tcp._ENDED):
        table.clear()
    sockets._STORMS.__init__()
    monkeypatch.setattr(PIPE, "send", lambda message: _raise(GaveUpError(message)))


def stop():
    """Keep this test's sockets and threads from acting when they are collected in a later test."""
    for task in filter(None, list(SCHEDULER.tasks)):
        task.throw(SystemExit)
    SCHEDULER.tasks.clear()
    for end in NETWORK.open.values():
        end.close = lambda: None


def as_user(source, **names):
    """Execute `source` as the user's file main.py, and return its variables."""
    OWN_FILES.add("main.py")
    names |= {"_is_own_": True, "__name__": "main"}
    exec(compile(dedent(source).lstrip("\n"), "main.py", "exec"), names)
    return names


def outcome(function, *arguments):
    """Return the result of a call, or the name of its error number or exception."""
    try:
        return function(*arguments)
    except Exception as error:
        if isinstance(error, socket.gaierror | socket.herror | journal.UnsupportedError):
            return type(error).__name__
        return errno.errorcode.get(getattr(error, "errno", None), type(error).__name__)


def notes():
    """Return the kinds of the notes that the user has been shown."""
    return [record[1] for record in RECORDS if record[0] == "observed"]


def take_sent():
    """Remove the packets that were sent to other peers, and return them as (peer, packet) pairs."""
    sent = [record[1:3] for record in RECORDS if record[0] == "sent"]
    RECORDS[:] = [record for record in RECORDS if record[0] != "sent"]
    return sent


def deliver(sent):
    for peer, packet in sent:
        if packet[0] in ("udp", "refused"):
            NETWORK.receive(peer, packet, NETWORK.ips[peer])
        else:
            tcp.receive(peer, packet)


def exchange():
    """Deliver packets until none is left, without letting time pass. Return their kinds."""
    kinds = []
    for _ in range(20):
        tcp.flush()
        sent = take_sent()
        kinds += (packet[0] for _, packet in sent)
        deliver(sent)
    return kinds


def elapse(seconds, *, has_network=False):
    """Run ticks. Return the packets that were lost, as (end of the tick, kind) pairs."""
    lost = []
    for _ in range(round(seconds / TICK_SECONDS)):
        SCHEDULER.run(SCHEDULER.until)
        tcp.flush()
        if has_network:
            exchange()
        lost += ((round(SCHEDULER.until, 1), packet[0]) for _, packet in take_sent())
        SCHEDULER.now = max(SCHEDULER.now, SCHEDULER.until)
        SCHEDULER.until += TICK_SECONDS
    return lost


def in_thread(function, *arguments):
    """Start a call that may block. The returned list gets its outcome and the time of its end."""
    ended = []

    def run():
        ended.extend([outcome(function, *arguments), round(SCHEDULER.now, 2)])

    SCHEDULER.spawn(run, None, "worker")
    SCHEDULER.run(SCHEDULER.now + 0.001)
    return ended


def finish(function, *arguments):
    """Return the outcome of a call that may block and the time of its end, or [] if it hangs."""
    ended = in_thread(function, *arguments)
    SCHEDULER.run(inf)
    return ended


def address_of_option(name):
    levels = {"SO": socket.SOL_SOCKET, "IP": socket.IPPROTO_IP, "TCP": socket.IPPROTO_TCP}
    return levels[name.partition("_")[0]], getattr(socket, name)


def set_options(sock, **options):
    for name, value in options.items():
        if isinstance(value, tuple):
            value = struct.pack("ii" if name == "SO_LINGER" else "ll", *value)
        sock.setsockopt(*address_of_option(name), value)
    return sock


def new_socket(kind=TCP, port=None, host="", **options):
    """Return a non-blocking socket, which is bound if there is a `port`."""
    sock = set_options(Socket(type=kind), **options)
    sock.setblocking(False)
    if port is not None:
        sock.bind((host, port))
    return sock


def udp(port=None, host="", **options):
    return new_socket(UDP, port, host, **options)


def listening(port=80, backlog=5, **options):
    server = new_socket(TCP, port, **options)
    server.listen(backlog)
    return server


def accept(server):
    connection = Socket(fileno=server._accept()[0])
    connection.setblocking(False)
    return connection


def connected(ip=OTHER, **options):
    """Return the client's and the server's end of a connection to port 80."""
    server = listening(**options)
    client = new_socket()
    client.connect_ex((ip, 80))
    exchange()
    assert client.connect_ex((ip, 80)) == 0
    return client, accept(server)


def events(sock):
    return sockets.events_of(sock.fileno())

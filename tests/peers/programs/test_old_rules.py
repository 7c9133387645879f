"""The virtual system of rules 9 keeps its results, although it is built from today's functions."""

import pytest
from tests.peers.programs.forked import ForkedPeer

from ringscope.peers.programs.incarnation import Incarnation
from ringscope.peers.programs.old_rules import Incarnation9

PREAMBLE = """
def udp():
    sock = socket.socket(type=socket.SOCK_DGRAM)
    sock.bind(("127.0.0.1", 0))
    sock.sendto(b"abcdef", sock.getsockname())
    return sock
def option(number, *value):
    sock = udp()
    if value:
        sock.setsockopt(socket.SOL_SOCKET, number, *value)
    return sock.getsockopt(socket.SOL_SOCKET, number)
def broadcast():
    (sock := udp()).setsockopt(socket.SOL_SOCKET, socket.SO_BROADCAST, 1)
    return sock.sendto(b"x", ("<broadcast>", 7))
def after_shutdown(how):
    a, b = socket.socketpair()
    a.shutdown(how)
    return [len(ready) for ready in select.select([a, b], [a], [], 0)]
def show(call):
    try:
        print(repr(call()))
    except Exception as error:
        print(type(error).__name__, getattr(error, "errno", ""))
"""
#: Calls, each with what it gives under rules 9 and under today's rules.
CALLS = {
    "socket.socket(proto=17).proto": ("0", "OSError 93"),
    "socket.socket(socket.AF_INET6)": ("UnsupportedError 97", "OSError 97"),
    "udp().accept()": ("OSError 22", "OSError 95"),
    "udp().listen()": ("OSError 95", "OSError 95"),
    "socket.socketpair()[0].listen()": ("None", "OSError 22"),
    "udp().sendto(b'x', ('127.0.0.1', 0))": ("1", "OSError 22"),
    "socket.socket().sendto(b'x', None)": ("BrokenPipeError 32", "TypeError"),
    "udp().recv(-1)": ("b'abcde'", "ValueError"),
    "udp().recv_into(bytearray(9), 10)": ("6", "ValueError"),
    "udp().recv_into(bytearray(9), 2)": ("2", "2"),
    "len(socket.socketpair(socket.AF_INET))": ("2", "OSError 95"),
    "after_shutdown(7)": ("[2, 1, 0]", "OSError 22"),
    "after_shutdown(socket.SHUT_WR)": ("[1, 1, 0]", "[1, 1, 0]"),
    "option(socket.SO_RCVBUF), option(socket.SO_RCVBUF, 5)": ("(212992, 5)", "(212992, 2304)"),
    "option(socket.SO_TYPE), option(socket.SO_ERROR), broadcast()": ("(2, 0, 1)", "(2, 0, 1)"),
    "socket.gethostbyname('127.1')": ("'127.1'", "'127.0.0.1'"),
    "socket.gethostbyname(''), socket.gethostbyname(b'vm2')": ("('0.0.0.0', '10.0.0.2')",) * 2,
    "socket.gethostbyaddr('192.0.2.1')[0]": ("'192.0.2.1'", "herror 1"),
    "socket.gethostbyname_ex('127.0.0.1')[0]": ("'localhost'", "'127.0.0.1'"),
    "socket.getnameinfo(('10.0.0.2', 80), 3)": ("('vm2', '80')", "('10.0.0.2', '80')"),
    "len(socket.getaddrinfo('vm2', 80, proto=6))": ("2", "1"),
    "socket.getaddrinfo(None, 80, 0, 2, 0, 1)[0][2:]": ("(17, '', ('0.0.0.0', 80))",) * 2,
    "select.select([], [], [], -1)": ("([], [], [])", "ValueError"),
    "select.poll().modify(udp(), 1)": ("None", "FileNotFoundError 2"),
    "threading.Lock().acquire(False, 1)": ("True", "ValueError"),
    "threading.active_count(), threading.Thread().name": ("(2, 'Thread-2')", "(1, 'Thread-1')"),
    "int(time.clock_gettime(2)), int(time.clock_gettime(0))": (
        "(86400, 1760000000)",
        "(0, 1760000000)",
    ),
    "time.sleep(2) or int(time.process_time())": ("2", "0"),
}


@pytest.mark.skipif("sys.platform != 'linux'", reason="The error numbers are those of Linux.")
@pytest.mark.parametrize(("kind", "column"), [(Incarnation9, 0), (Incarnation, 1)])
def test_rules_9_skip_the_checks_of_todays_virtual_system(kind, column):
    program = PREAMBLE + "".join(f"show(lambda: ({call}))\n" for call in CALLS)
    printed = [line.strip() for line in ForkedPeer(program, kind=kind).run().printed]
    assert printed == [results[column] for results in CALLS.values()]


MORE_HELPERS = """
def bound_twice(*names):
    for sock in (socks := [socket.socket(type=socket.SOCK_DGRAM) for _ in range(2)]):
        for name in names:
            sock.setsockopt(socket.SOL_SOCKET, getattr(socket, name), 1)
        sock.bind(("127.0.0.1", 7000 + sum(map(len, names))))
    return len(socks)
def to_closed_port():
    (sock := socket.socket(type=socket.SOCK_DGRAM)).connect(("127.0.0.1", 9))
    return sock.send(b"x"), sock.send(b"y")
def connect_all(count):
    (server := socket.socket()).bind(("127.0.0.1", 0))
    server.listen(1)
    return len([socket.create_connection(server.getsockname(), 1) for _ in range(count)])
def send_unread(size):
    a, b = socket.socketpair()
    a.setblocking(False)
    return a.send(bytes(size))
def poll_half_closed():
    a, b = socket.socketpair()
    a.shutdown(socket.SHUT_WR)
    (poll := select.poll()).register(b, select.POLLIN | select.POLLRDHUP)
    return poll.poll(0)[0][1]
def read_into(size, limit):
    count, sender = udp().recvfrom_into(buffer := bytearray(size), limit)
    return count, bytes(buffer), sender and sender[0]
"""
#: Calls, each with what it gives under rules 9.
OLD_CALLS = {
    "option(socket.SO_SNDBUF), option(socket.SO_SNDBUF, 5)": "(212992, 5)",
    "option(socket.SO_KEEPALIVE), option(socket.SO_KEEPALIVE, 7)": "(0, 7)",
    "udp().getsockopt(socket.IPPROTO_TCP, socket.SO_RCVBUF)": "0",
    "bound_twice()": "OSError 98",
    "bound_twice('SO_REUSEADDR')": "2",
    "bound_twice('SO_REUSEPORT', 'SO_BROADCAST'), bound_twice(*['SO_REUSEPORT'] * 3)": "(2, 2)",
    "socket.socket(type=socket.SOCK_DGRAM | socket.SOCK_CLOEXEC).getsockopt(1, 3)": "2",
    "to_closed_port()": "(1, 1)",
    "connect_all(5)": "5",
    "send_unread(2**24) == 2**24": "True",
    "poll_half_closed() == select.POLLIN": "True",
    "after_shutdown(socket.SHUT_RD)": "[1, 1, 0]",
    "udp().recv(9, socket.MSG_OOB)": "b'abcdef'",
    "udp().recv(2, socket.MSG_TRUNC)": "b'ab'",
    "udp().recv(1.5)": "TypeError",
    "read_into(7, 8)": "(6, b'abcdef\\x00', '127.0.0.1')",
    "read_into(0, 1)": "(0, b'', None)",
    "socket.getaddrinfo(None, None, 0, socket.SOCK_STREAM)[0][2:]": "(6, '', ('127.0.0.1', 0))",
    "socket.getaddrinfo('vm2', '80', 0, 0, 0, socket.AI_PASSIVE)[1][4]": "('10.0.0.2', 80)",
    "socket.getaddrinfo('vm2', 80, socket.AF_INET6)": "gaierror -6",
    "socket.gethostbyname_ex('vm2')": "('vm2', [], ['10.0.0.2'])",
    "[signal.signal(signal.SIGTERM, print).name for _ in range(2)]": "['SIG_DFL', 'SIG_DFL']",
}


@pytest.mark.skipif("sys.platform != 'linux'", reason="The error numbers are those of Linux.")
def test_rules_9_keep_their_simple_options_names_and_unlimited_connections():
    calls = "".join(f"show(lambda: ({call}))\n" for call in OLD_CALLS)
    peer = ForkedPeer(PREAMBLE + MORE_HELPERS + calls, kind=Incarnation9).run()
    assert dict(zip(OLD_CALLS, map(str.strip, peer.printed), strict=True)) == OLD_CALLS

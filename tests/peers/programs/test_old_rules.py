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

"""The virtual system of rules 9 keeps its results, although it is built from today's functions."""

import pytest

pytestmark = pytest.mark.slow

PREAMBLE = """
def udp():
    sock = socket.socket(type=socket.SOCK_DGRAM)
    sock.bind(("127.0.0.1", 0))
    sock.sendto(b"abcdef", sock.getsockname())
    return sock
def show(call):
    try:
        print(repr(call()))
    except Exception as error:
        print(type(error).__name__, getattr(error, "errno", ""))
"""
#: Calls, each with what it gives under rules 9 and under today's rules.
CALLS = {
    "socket.socket(proto=17).proto": ("0", "OSError 93"),
    "udp().accept()": ("OSError 22", "OSError 95"),
    "udp().sendto(b'x', ('127.0.0.1', 0))": ("1", "OSError 22"),
    "udp().recv_into(bytearray(9), 10)": ("6", "ValueError"),
    "len(socket.socketpair(socket.AF_INET))": ("2", "OSError 95"),
    "socket.gethostbyname('127.1')": ("'127.1'", "'127.0.0.1'"),
    "select.select([], [], [], -1)": ("([], [], [])", "ValueError"),
    "threading.Lock().acquire(False, 1)": ("True", "ValueError"),
    "threading.active_count()": ("2", "1"),
}


@pytest.mark.skipif("sys.platform != 'linux'", reason="The error numbers are those of Linux.")
@pytest.mark.parametrize(("rules", "column"), [(9, 0), (13, 1)])
def test_rules_9_skip_the_checks_of_todays_virtual_system(write, run_program, rules, column):
    program = PREAMBLE + "".join(f"show(lambda: {call})\n" for call in CALLS) + "input()"
    printed = run_program(write(program), rules=rules).printed
    assert [line.strip() for line in printed] == [results[column] for results in CALLS.values()]

"""A stored run of a program with sockets opens, even if it uses what Ringscope does not simulate.

The expected output and hashes were recorded with release 0.10.0.
"""

import pytest
from click.testing import CliRunner
from tests.peers.programs.conftest import own_cache as own_cache
from tests.peers.programs.conftest import run_program as run_program
from tests.peers.programs.conftest import write as write
from tests.server.conftest import application

import ringscope as rs
from ringscope.cli import main
from ringscope.server.web.factory import Config

pytestmark = [pytest.mark.slow, pytest.mark.posix("a program with sockets")]

FRAGMENTS = r"""import ringscope as rs

SCENARIO = "MAX_NNB: 5\nTICKS: 200\nT_CLEANUP: 40\nAT 100 FAIL 4\nRULES: 9\n"


class Beat(rs.Program):
    folder, command = "beat", "main.py"
    hosts = "box{n}"
"""
BEAT = '''\
"""Heartbeats to all, with threads and UDP.  With `renews`, any datagram renews every entry."""
import json, socket, sys, threading, time

ME, RENEWS = socket.gethostname(), "renews" in sys.argv
member_list, lock = {ME: time.time()}, threading.Lock()
port = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
port.setsockopt(socket.IPPROTO_IP, 10, 0)  # IP_MTU_DISCOVER: allow fragments
port.bind(("", 7000))


def listen():
    while True:
        sender = json.loads(port.recvfrom(1024)[0])
        with lock:
            for host in [sender, *(member_list if RENEWS else ())]:
                member_list[host] = time.time()


threading.Thread(target=listen, daemon=True).start()
while True:
    for n in range(1, 6):
        port.sendto(json.dumps(ME).encode(), (f"box{n}", 7000))
    with lock:
        for host in [h for h, seen in member_list.items() if h != ME and time.time() - seen > 1.2]:
            del member_list[host]
    time.sleep(0.3)
'''


@pytest.fixture
def fragments(tmp_path):
    (tmp_path / "beat").mkdir()
    (tmp_path / "beat" / "main.py").write_text(BEAT)
    (tmp_path / "fragments.py").write_text(FRAGMENTS)
    return tmp_path / "fragments.py"


def test_a_stored_run_with_an_unknown_socket_option_opens(fragments):
    instance = fragments.with_name("instance")
    with application(Config(instance, files=(fragments,))) as client:
        run = client.post("/api/runs", json={"scenario": "fragments", "tick": 150, "paused": True})
    address = f"/api/runs/{run.json['id']}"
    with application(Config(instance)) as client:
        assert client.get(f"{address}/snapshot?tick=120").status_code == 200
        assert client.get(f"{address}/history").status_code == 200
        assert client.get(address).json["run_id"] == "6ab9be4b86230f80"
        assert client.get(f"{address}/hash?tick=150").json["hash"] == "f5c8f3dfe90b2264"


def test_a_program_with_an_unknown_socket_option_passes(fragments, monkeypatch):
    monkeypatch.chdir(fragments.parent)
    fragments.write_text(FRAGMENTS.replace("RULES: 9", ""))
    done = CliRunner().invoke(main, "run fragments.py")
    assert done.exit_code == 0, done.output
    assert "does not simulate the socket option" in done.output


#: Each call is evaluated, and its result or the class of its exception is printed.
CALLER = """
    import ctypes, library, signal
    def udp(): return socket.socket(type=socket.SOCK_DGRAM)
    def with_option(*option): (one := udp()).setsockopt(*option); return one
    def echo(flags, size=9):
        (one := udp()).bind(("", 7))
        one.sendto(b"abc", ("localhost", 7))
        return one.recv(size, flags)
    def stream(flags=0, least=1):
        a, b = socket.socketpair()
        b.setsockopt(socket.SOL_SOCKET, socket.SO_RCVLOWAT, least)
        a.send(b"abc", flags)
        return b.recv(9)
    def poll(events):
        a, b = socket.socketpair()
        (poller := select.poll()).register(b, events)
        a.send(b"abc")
        return poller.poll()[0][1]
    def broken_pipe(handler): signal.signal(signal.SIGPIPE, handler); socket.socket().send(b"x")
    for call in {calls!r}:
        try:
            print(eval(call))
        except Exception as error:
            print("OSError" if isinstance(error, OSError) else type(error).__name__)
    input()
"""
#: Code that is compiled from a text is not the user's own, just like an installed library.
LIBRARY = """
    import signal, socket, ssl
    def attempt(call):
        try:
            eval(call)
        except OSError:
            return "did without"
"""
#: By call, its correct result in release 0.10.0.
CORRECT = {
    "with_option(0, 10, 0).getsockopt(0, 10)": "0",
    "with_option(0, socket.IP_MULTICAST_IF, bytes(4)).type.name": "SOCK_DGRAM",
    "udp().getsockopt(socket.SOL_SOCKET, 29)": "0",
    "socket.socket().setsockopt(6, socket.TCP_DEFER_ACCEPT, 1)": "None",
    "stream(least=2)": "b'abc'",
    "stream(socket.MSG_EOR)": "b'abc'",
    "echo(socket.MSG_TRUNC)": "b'abc'",
    "poll(select.POLLIN | select.POLLRDHUP)": "1",
    "broken_pipe(lambda *_: None)": "OSError",
    "socket.socket(proto=262).type.name": "SOCK_STREAM",
    "socket.socket(socket.AF_UNIX)": "OSError",
    "socket.socket(socket.AF_INET6)": "OSError",
    "select.epoll()": "AttributeError",
    "udp().ioctl(1, 0)": "AttributeError",
    "socket.getaddrinfo('vm1', None, proto=1)[0][4]": "('10.0.0.1', 0)",
    "open('new', 'w').close() or os.path.getmtime('new') > 0": "True",
    "time.clock_gettime(6) > 0": "True",
    "threading.settrace(lambda *_: None)": "None",
    "callable(ctypes.pythonapi.PyThreadState_SetAsyncExc)": "True",
    "library.attempt('signal.alarm(5)')": "did without",
    """library.attempt('socket.socket(type=2).sendto(b"", ("224.0.0.1", 7))')""": "did without",
    "library.attempt('ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER).wrap_socket(0)')": "did without",
}
#: By call, a result of release 0.10.0 that Linux does not give, and that stored runs keep.
INCORRECT = {
    "socket.socket().getsockopt(6, 11, 8)": "0",
    "udp().setsockopt(6, socket.TCP_NODELAY, 1)": "None",
    "with_option(socket.SOL_SOCKET, socket.SO_RCVTIMEO, 5).type.name": "SOCK_DGRAM",
    "stream(least=8)": "b'abc'",
    "stream(socket.MSG_OOB)": "b'abc'",
    "echo(socket.MSG_TRUNC, 2)": "b'ab'",
    "broken_pipe(signal.SIG_DFL)": "OSError",
    "time.clock_gettime(99) > 0": "True",
    "ctypes.pythonapi.PyThreadState_SetAsyncExc(1, None)": "0",
    "socket.getaddrinfo('vm1', None, type=socket.SOCK_RAW)": "[]",
    "socket.gethostbyaddr('10.9.9.9')[0]": "10.9.9.9",
    "socket.socket(proto=132).type.name": "SOCK_STREAM",
    "udp().sendto(b'', ('vm1', 0))": "0",
    "select.select([], [], [], -1)": "([], [], [])",
    "threading.Lock().acquire(False, 1)": "True",
    "signal.signal(signal.SIGKILL, print)": "0",
    "socket.socketpair(socket.AF_INET)[0].shutdown(7)": "None",
}


def write_caller(write, calls):
    return write(CALLER.format(calls=[*calls]), library=LIBRARY)


@pytest.mark.parametrize("rules", [9, 10])
def test_system_calls_that_were_correct_in_release_0_10_give_the_same_results(
    write, run_program, rules
):
    simulated = run_program(write_caller(write, CORRECT), rules=rules)
    assert dict(zip(CORRECT, simulated.printed, strict=True)) == CORRECT
    assert {kind for kind, _ in simulated.observed} == (
        set() if rules == 9 else {"option", "limit"}
    )


def test_rules_9_keep_the_results_that_rules_10_refuse_or_correct(write, run_program):
    simulated = run_program(write_caller(write, INCORRECT), rules=9)
    assert dict(zip(INCORRECT, simulated.printed, strict=True)) == INCORRECT


@pytest.mark.parametrize(
    ("call", "limit"), [("stream(least=8)", "SO_RCVLOWAT"), ("echo(socket.MSG_TRUNC, 2)", "TRUNC")]
)
def test_socket_option_or_flag_that_would_change_the_data_is_refused(write, call, limit):
    with pytest.raises(rs.ScenarioError, match=f"{limit}, which is a limit of Ringscope"):
        _ = rs.run(write_caller(write, [call])).history


def test_program_that_only_swallows_an_unsupported_call_runs_under_rules_9(write, caplog):
    file = write("try: socket.socket().sendmsg([])\nexcept Exception: input()", peers=2)
    assert rs.run(file, rules=9).properties.kept.all()
    assert "a peer cannot use sendmsg" in caplog.text


@pytest.mark.parametrize("name", ["detects_within", "detect_within"])
def test_user_attribute_named_like_detects_within_is_not_refused(write, name):
    settings = f"{name} = '5 s'\ndef prepare(self): print(self.{name})"
    assert rs.run(write("input()", settings)).properties.kept.all()

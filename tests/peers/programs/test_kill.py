"""A killed process is noticed by the sockets of its peers as on Linux; a power cut is not."""

import signal
import socket
import subprocess
import sys
import time

import pytest

import ringscope as rs

pytestmark = pytest.mark.slow

#: The victim reads from no connection, and never accepts the last one.
VICTIM = """
def victim(host, port):
    server, datagrams = socket.create_server((host, port)), socket.socket(type=socket.SOCK_DGRAM)
    datagrams.bind((host, 0))
    links = [server.getsockname()[1], datagrams.getsockname()[1]]
    print(*links, flush=True)
    try:
        for _ in range(5):
            links.append(server.accept()[0])
            links[-1].sendall(b"%d" % links[1])
        time.sleep(99)
    finally:
        links[2].sendall(b"goodbye")
"""
SURVIVOR = """
def outcome(act):
    try:
        return repr(act())
    except OSError as error:
        return type(error).__name__

def survivor(address, await_kill):
    connect = lambda: socket.create_connection(address, timeout=1)
    quiet, written, unread, unread_written, last_words, waiting = [connect() for _ in range(6)]
    [port] = {int(one.recv(9)) for one in (quiet, written, unread, unread_written)}
    last_words.recv(1, socket.MSG_PEEK)
    unread.sendall(b"x"), unread_written.sendall(b"x")
    connected, loose = (socket.socket(type=socket.SOCK_DGRAM) for _ in range(2))
    connected.connect((address[0], port)), connected.settimeout(1), loose.settimeout(0.3)
    await_kill()
    pause = lambda: time.sleep(0.2)  # until a reset has come
    return {
        "end of file": outcome(lambda: quiet.recv(9)),
        "last words": outcome(lambda: [int(last_words.recv(9)) == port, last_words.recv(9)]),
        "writing": [outcome(lambda: pause() or written.send(b"x")) for _ in range(2)],
        "unread data": [outcome(lambda: unread.recv(9)) for _ in range(2)],
        "unread, writing": [outcome(lambda: unread_written.send(b"x")) for _ in range(2)],
        "not accepted": outcome(lambda: waiting.recv(9)),
        "connecting": outcome(connect),
        "connected UDP": outcome(lambda: connected.send(b"x") and connected.recv(9)),
        "other UDP": outcome(lambda: loose.sendto(b"x", (address[0], port)) and loose.recv(9)),
    }
"""
MAIN = """
if sys.argv[1] == "1":
    victim("", 80)
print(survivor(("vm1", 80), lambda: time.sleep(4)))
"""
ON_LINUX = {
    "end of file": "b''",
    "last words": "[True, b'']",
    "writing": ["1", "BrokenPipeError"],
    "unread data": ["ConnectionResetError", "b''"],
    "unread, writing": ["ConnectionResetError", "BrokenPipeError"],
    "not accepted": "ConnectionResetError",
    "connecting": "ConnectionRefusedError",
    "connected UDP": "ConnectionRefusedError",
    "other UDP": "TimeoutError",
}


@pytest.fixture
def seen(write, run_program):
    file = write(VICTIM + SURVIVOR + MAIN, peers=2)
    return lambda *lines, **settings: eval(
        run_program(file, "\n".join(lines), **settings).printed[-1]
    )


@pytest.mark.filterwarnings("ignore::ResourceWarning")
@pytest.mark.skipif(sys.platform != "linux", reason="the virtual system stands for Linux")
def test_real_sockets_see_a_killed_process_as_expected_on_linux():
    text = f"import socket, time\n{VICTIM}\nvictim('127.0.0.1', 0)"
    names = {"socket": socket, "time": time}
    exec(SURVIVOR, names)
    with subprocess.Popen([sys.executable, "-c", text], stdout=subprocess.PIPE) as victim:

        def kill():
            victim.send_signal(signal.SIGKILL)
            victim.wait()

        try:
            address = "127.0.0.1", int(victim.stdout.readline().split()[0])
            assert names["survivor"](address, kill) == ON_LINUX
        finally:
            victim.kill()


@pytest.mark.parametrize(
    "lines",
    [
        ["AT 40 KILL 1"],
        ["AT 40 LEAVE 1"],
        ["AT 38 PAUSE 1", "AT 40 KILL 1"],
    ],
)
def test_virtual_sockets_see_a_killed_process_as_real_linux_sockets_do(seen, lines):
    assert seen(*lines) == ON_LINUX


def test_a_lost_end_of_file_of_a_killed_process_is_sent_again(seen):
    assert seen("AT 39 DROP 1.0 UNTIL 45", "AT 40 KILL 1")["end of file"] == "b''"


@pytest.mark.parametrize(("line", "rules"), [("FAIL 1", 10), ("LEAVE 1", 9)])
def test_a_machine_without_power_is_silent(seen, line, rules):
    found = seen(f"AT 40 {line}", rules=rules)
    assert {found[case] for case in ("end of file", "connecting", "connected UDP")} == {
        "TimeoutError"
    }


@pytest.mark.parametrize("again", ["AT 90 KILL 1\nAT 90 RESTART 1", "AT 90 LEAVE 1\nAT 91 JOIN 1"])
def test_a_program_can_start_again_at_once(write, run_program, again):
    program = """
        server = socket.create_server(("", 80))
        while sys.argv[1] == "2":
            try:
                link = socket.create_connection(("vm1", 80))
                print(link.recv(9), link.recv(9))
            except ConnectionRefusedError:
                time.sleep(1)
        link = server.accept()[0]
        link.sendall(b"up"), time.sleep(99)
    """
    lines = f"AT 30 KILL 1\nAT 50 RESTART 1\n{again}"
    assert run_program(write(program, peers=2), lines).printed == ["b'up' b''"] * 2


def test_kill_equals_fail_for_peers_without_sockets():
    killed, failed = (
        rs.run("MAX_NNB: 4\nTICKS: 80", f"AT 20 {verb} 2") for verb in ("KILL", "FAIL")
    )
    assert killed.members.equals(failed.members)
    assert killed.series.equals(failed.series)

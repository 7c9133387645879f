"""The virtual system says what it sees, with file and line, and whose fault that is."""

import os
import socket
import subprocess
import sys

import pytest
from click.testing import CliRunner

import ringscope as rs
from ringscope.cli import main
from ringscope.peers.programs import machine
from ringscope.support.system.isolation import has_bubblewrap

pytestmark = pytest.mark.slow

UDP = "socket.socket(type=socket.SOCK_DGRAM)"


def test_common_socket_and_lock_mistakes_are_reported_with_their_lines(write, run_program):
    program = f"""
        (mine := {UDP}).bind(("", 7))
        first, second = threading.Lock(), threading.Lock()
        def take(one, other):
            with one:
                time.sleep(1)
                other.acquire()
        if sys.argv[1] == "2":
            {UDP}.sendto(bytes(2000), ("vm1", 7))
            threading.Thread(target=take, args=[first, second]).start()
            take(second, first)
        if sys.argv[1] == "3":
            mine.sendto(b"join", ("vm1", 8))
            mine.sendto(b"join", ("192.0.2.1", 7))
            threading.Event().wait()
        while True:
            mine.sendto(b"ack", mine.recvfrom(1024)[1])
    """
    simulated = run_program(write(program, peers=3))
    assert {key: event.peer for key, event in simulated.observed.items()} == {
        ("cut", "main.py:17"): 1,
        ("closed", "main.py:9"): 2,
        ("lock", "main.py:7"): 2,
        ("nobody", ""): 1,
        ("unknown-host", "main.py:14"): 3,
        ("unanswered", "main.py:13"): 3,
    }
    assert (
        "acquired at main.py:5. The thread that holds the lock is waiting at main.py:7"
        in simulated.observed["lock", "main.py:7"].text
    )
    assert simulated.errors == []


def test_an_exception_in_a_thread_is_an_error_but_does_not_crash_the_peer(write, run_program):
    program = """
        def lose_connection():
            raise ConnectionResetError
        async def main():
            asyncio.get_running_loop().call_later(2, lambda: [][0])
            await asyncio.sleep(9)
            print("alive")
            await asyncio.Event().wait()
        threading.Timer(1, lambda: 1 / 0).start()
        threading.Thread(target=lose_connection).start()
        threading.Thread(target=lose_connection, args=["one too many"]).start()
        asyncio.run(main())
    """
    simulated = run_program(write(program))
    assert [(error.line, error.tick, error.peer_goes_on) for error in simulated.errors] == [
        (11, 0, True),
        (9, 10, True),
        (5, 20, True),
    ]
    assert (simulated.printed[-1], [*simulated.observed]) == (
        "alive",
        [("dead-thread", "main.py:3")],
    )
    assert not any(type(event) is rs.events.PeerFailed for event in simulated.events)


def test_unanswered_clients_are_attributed_to_a_dead_thread_not_to_the_class(write):
    program = "threading.Thread(target=lambda: 1 / 0).start(); input()"
    file = write(program, "workload = 'g-set'\ndef read(self): return self.main.elements")
    result = CliRunner().invoke(main, ["run", str(file), "--out", str(file.parent / "runs")])
    assert result.exit_code == 1
    assert result.output.startswith(
        "mine: in a trial run, clients got no answers after a thread died"
    )
    assert "at main.py:2: ZeroDivisionError" in result.output


@pytest.mark.parametrize(
    ("program", "settings", "message"),
    [
        ("import absent", "", "main.py:2: the program needs the module absent"),
        (
            "try: os.system('true')\nexcept OSError: pass",
            "",
            "main.py:2: a peer cannot start a pro",
        ),
        ("__import__('selectors').EpollSelector", "", "main.py:2: a peer cannot use EpollSelector"),
        (
            "",
            "command = 'main.py \"'",
            "mine.py: ValueError: No closing quotation; this error is in",
        ),
        ("sys.exit('Usage: main.py PORT')", "", "ends before it has sent .* Usage: main.py PORT"),
        (
            "input()",
            "def view(self): return self.main.typo",
            r"mine.py:5: .* view\(\) failed every time",
        ),
        (
            "input()",
            "workload = 'g-set'\ndef read(self): self.typo",
            "mine.py:6: .* no read operation has",
        ),
        ("", "folder = 'typo'", "there is no folder"),
        ("", "python = 'absent'", "absent cannot be started"),
    ],
)
def test_setup_mistakes_and_unsupported_features_are_refused_on_loading(
    write, program, settings, message
):
    with pytest.raises(rs.ScenarioError, match=message):
        rs.load(write(program, settings))


def test_a_typo_in_an_invariant_gets_no_verdict_and_a_failed_assertion_does(write, run_program):
    condition = "@staticmethod\ndef invariant(nodes): assert nodes[0].{} == 7"
    with pytest.raises(
        rs.ScenarioError, match=r"mine.py:6: AttributeError.* in your Program class, not"
    ):
        run_program(write("input()", condition.format("typo")))
    assert rs.events.InvariantViolated in map(
        type, run_program(write("input()", condition.format("id"))).events
    )


def test_a_too_large_module_is_refused_with_advice_to_use_pip(write):
    with pytest.raises(rs.ScenarioError, match="install large libraries with pip"):
        rs.load(write("", large="#" * 1_000_000))


def test_a_tick_taking_too_much_real_time_is_reported(write, monkeypatch):
    monkeypatch.setattr(machine, "PATIENCE", 2)
    monkeypatch.setattr(socket.socket, "settimeout", lambda *_: None)  # the machine may be busy
    with pytest.raises(rs.ScenarioError, match="one tick took 2 seconds of real time"):
        rs.load(write("open(os.pipe()[0]).read()"))


def test_a_program_never_reaches_a_real_socket(write, run_program):
    with (
        socket.create_server(("127.0.0.1", 0)) as tcp,
        socket.socket(type=socket.SOCK_DGRAM) as udp,
    ):
        udp.bind(("127.0.0.1", 0))
        program = f"""
            {UDP}.sendto(b"x", {udp.getsockname()})
            print(socket.socket().connect_ex({tcp.getsockname()}) != 0)
            threading.Event().wait()
        """
        assert run_program(write(program)).printed == ["True"]
        real = "next(c for c in object.__subclasses__() if c.__module__ == '_socket')"
        with pytest.raises(rs.ScenarioError, match=r"main.py:2: a peer cannot use a real socket"):
            rs.load(write(f"{real}().connect({tcp.getsockname()})"))
        for listener, take in ((tcp, tcp.accept), (udp, lambda: udp.recv(1))):
            listener.setblocking(False)
            with pytest.raises(BlockingIOError):
                take()


def test_no_process_and_no_folder_outlives_a_killed_ringscope(write, tmp_path):
    (scratch := tmp_path / "scratch").mkdir()
    script = f"""
import os, ringscope as rs
cluster = rs.Cluster(rs.load({str(write("input()", peers=2))!r}, seed=7))
cluster.step()
print(len(os.listdir({str(scratch)!r})), flush=True)
os.kill(os.getpid(), 9)
"""
    # The pipe for errors closes when the last process that has inherited it has ended.
    ended = subprocess.run(
        [sys.executable, "-c", script], capture_output=True, env={**os.environ, "TMPDIR": scratch}
    )
    assert (ended.stdout, ended.stderr, [*scratch.iterdir()]) == (b"1\n", b"", [])


def test_a_program_version_covers_its_files_but_not_ringscope_output(write, run_program, tmp_path):
    file = write("print(open('data.txt').read()); input()")
    (tmp_path / "app" / "data.txt").write_text("old")
    old = rs.load(file)
    for name in ("runs/mine/dbg.txt", "found.conf", "node.log", ".git/HEAD"):
        (path := tmp_path / "app" / name).parent.mkdir(parents=True, exist_ok=True)
        path.write_text("MAX_NNB: 3")
    assert rs.load(file).node == old.node
    (tmp_path / "app" / "data.txt").write_text("new")
    assert rs.load(file).node != old.node
    assert (run_program(old, seed=9).printed, run_program(file, seed=9).printed) == (
        ["old"],
        ["new"],
    )
    (tmp_path / "app" / "data.txt").write_text("x" * 200_000)
    with pytest.raises(rs.ScenarioError, match="too large to be copied"):
        rs.load(file)


def test_a_program_cannot_reach_the_files_of_the_user(write, run_program, tmp_path):
    if not has_bubblewrap():
        pytest.skip("bubblewrap is not installed, or not allowed to work here")
    (tmp_path / "secret").touch()
    program = f"""
        import ctypes
        ctypes.CDLL(None).creat({bytes(tmp_path / "by-c")!r}, 0o600)
        print(os.path.exists({str(tmp_path / "secret")!r})); input()
    """
    assert run_program(write(program)).printed == ["False"]
    assert not (tmp_path / "by-c").exists()

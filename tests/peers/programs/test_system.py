"""The virtual system behaves as the real one, and repeats."""

import os
import subprocess
import sys
from pathlib import Path

import pytest

import ringscope as rs
from ringscope.peers.programs import incarnation, machine

pytestmark = pytest.mark.slow

BOTH_WAYS = Path(__file__).with_name("both_ways.py")
#: Further interpreters with greenlet, separated as in `PATH`.
PYTHONS = [sys.executable, *filter(None, os.environ.get("RINGSCOPE_TEST_PYTHONS", "").split(":"))]
FOREVER = "\nthreading.Event().wait()\n"


@pytest.mark.parametrize("python", PYTHONS)
def test_sockets_threads_and_asyncio_behave_as_in_a_real_process(write, run_program, python):
    real = subprocess.check_output([python, "-W", "ignore", BOTH_WAYS], text=True).splitlines()
    file = write(f"import both{FOREVER}", f"python = {python!r}", both=BOTH_WAYS.read_text())
    assert run_program(file).printed == real
    assert real[-1] == r"streams_of_asyncio (b'HELLO\n', 6)"


CHANCES = """
    import datetime, secrets, uuid
    class Plain: pass
    def work(n):
        time.sleep(1)
        print(n, random.random(), random.Random().random(), uuid.uuid4(), secrets.token_hex(2))
    things = [Plain() for _ in range(20)]
    print([things.index(one) for one in set(things)], [*{"a", "b", "c"}], datetime.datetime.now())
    for n in range(4):
        threading.Thread(target=work, args=[n]).start()
    threading.Event().wait()
"""


@pytest.mark.parametrize("python", PYTHONS)
def test_the_seed_determines_all_randomness_of_a_program(write, run_program, python, monkeypatch):
    file = write(CHANCES, f"python = {python!r}")
    first = run_program(file, seed=1).printed
    monkeypatch.setattr(incarnation, "_TAPE", incarnation.Tape())
    monkeypatch.setattr(machine, "_MACHINES", {})
    assert run_program(file, seed=1).printed == first != run_program(file, seed=2).printed
    assert len(first) == 5


def test_a_nondeterministic_program_is_refused_with_the_sending_line(write):
    program = """
        socket.socket(type=socket.SOCK_DGRAM).sendto(os.getcwd().encode(), ("vm2", 7))
        threading.Event().wait()
    """
    with pytest.raises(
        rs.ScenarioError,
        match=r"same run is repeated: .* a difference in what peer 1 sends at main.py:2",
    ):
        rs.load(write(program, peers=2))


def test_output_does_not_depend_on_which_peer_has_compiled_a_file(write, run_program):
    file = write("print(sys.argv is 1); input()", "command = '-m main'", peers=2)
    assert run_program(file).printed == ["False", "False"]


def test_a_worker_replays_the_run_of_another_worker_without_starting_a_process(
    write, run_program, monkeypatch
):
    file = write(f"{CHANCES}    # of two workers")
    first = run_program(file, seed=3).events
    with monkeypatch.context() as other:
        other.setattr(os, "getpid", lambda: 0)
        [folder] = machine.folders_of_siblings(rs.load(file).node)
    with open(folder / "tape", "ab") as tape:
        tape.write(bytes(16) + bytes([9, 0, 0, 0, 1]))  # one byte of a reply of nine
    monkeypatch.setattr(incarnation, "folders_of_siblings", lambda _: [folder / "gone", folder])
    monkeypatch.setattr(incarnation, "_TAPE", incarnation.Tape())
    monkeypatch.setattr(incarnation, "machine_of", None)
    assert run_program(file, seed=3).events == first
    assert bytes(16) not in incarnation._TAPE.replies


STREAM = """
    if sys.argv[1] == "1":
        server = socket.create_server(("", 80))
        while True:
            with server.accept()[0] as connection:
                print(connection.makefile().read())
    time.sleep(1)
    with socket.create_connection(("vm1", 80)) as connection:
        for n in range(30):
            connection.sendall(b"%d," % n)
            time.sleep(0.05)
    threading.Event().wait()
"""


def test_tcp_delivers_each_byte_once_and_in_order_under_all_faults(write, run_program):
    faults = "AT 0 DROP 0.3\nAT 0 DUPLICATE 0.3\nAT 0 DELAY 0-6\nAT 25 CUT FROM 2 TO 1 UNTIL 60"
    file = write(STREAM, peers=2)
    for seed in range(12):
        sent = "".join(f"{n}," for n in range(30))
        assert run_program(file, faults, seed=seed, ticks=1500).printed == [sent]


def test_a_connection_to_a_restarted_peer_is_reset(write, run_program):
    [error] = run_program(write(STREAM, peers=2), "AT 25 FAIL 1\nAT 27 RESTART 1").errors
    assert (error.peer, error.line, error.error[:20]) == (2, 10, "ConnectionResetError")


ASKING = """
    mine = socket.socket(type=socket.SOCK_DGRAM)
    mine.settimeout(1)
    time.sleep(3)
    if sys.argv[1] == "1":
        try:
            {}
            mine.recv(1)
        except OSError as error:
            print(type(error).__name__)
    input()
"""
CONNECTED = "mine.connect(('vm2', 7)); mine.send(b'?')"


@pytest.mark.parametrize(
    ("sending", "timeline", "rules", "error"),
    [
        (CONNECTED, "", 10, "ConnectionRefusedError"),
        (CONNECTED, "AT 20 FAIL 2", 10, "TimeoutError"),
        (CONNECTED, "AT 0 DROP MESSAGE udp-refused", 10, "TimeoutError"),
        (CONNECTED, "", 9, "TimeoutError"),
        ("mine.sendto(b'?', ('vm2', 7))", "", 10, "TimeoutError"),
    ],
)
def test_a_closed_port_of_a_live_peer_refuses_a_connected_udp_socket(
    write, run_program, sending, timeline, rules, error
):
    assert run_program(write(ASKING.format(sending), peers=2), timeline, rules=rules).printed == [
        error
    ]


@pytest.mark.parametrize("python", PYTHONS)
def test_a_thread_waits_for_a_module_being_imported_by_another_thread(write, run_program, python):
    program = """
        def work():
            import slow
            print(slow.age < 9)
        threading.Thread(target=work).start(), work(), input()
    """
    slow = "import os, time; time.sleep(1); age = abs(time.time() - os.path.getmtime(__file__))"
    assert run_program(write(program, f"python = {python!r}", slow=slow)).printed == [
        "True",
        "True",
    ]


def test_each_peer_has_its_files_which_survive_only_with_keep(write, run_program, tmp_path):
    program = """
        with open("starts", "a") as file:
            file.write(sys.argv[1])
        print(open("starts").read(), os.path.isdir("empty"))
        try:
            threading.Event().wait()
        finally:
            os.remove("starts")
    """
    file = write(program, peers=2)
    (tmp_path / "app" / "empty").mkdir()
    lines = "AT 30 FAIL 1\nAT 31 RESTART 1 KEEP\nAT 40 FAIL 1\nAT 41 RESTART 1"
    assert run_program(file, lines).printed == ["1 True", "2 True", "11 True", "1 True"]
    assert not (tmp_path / "app" / "starts").exists()


def test_peers_may_differ_only_by_their_port(write, run_program):
    program = """
        n = int(sys.argv[1])
        near, far = (socket.socket(type=socket.SOCK_DGRAM) for _ in "12")
        near.bind(("localhost", 5000 + n))
        far.bind(("localhost", 6000 + n))
        if n == 1:
            time.sleep(2)
            for port in (5002, 6002):
                (asking := socket.socket(type=socket.SOCK_DGRAM)).sendto(b"?", ("127.0.0.1", port))
                print(*asking.recvfrom(9))
        for one in (near, far):
            one.sendto(b"%d" % n, one.recvfrom(9)[1])
        threading.Event().wait()
    """
    printed = run_program(write(program, "ports = range(5001, 5003)", peers=2)).printed
    assert printed == ["b'2' ('127.0.0.1', 5002)", "b'2' ('127.0.0.1', 6002)"]


def test_a_polling_loop_lets_time_pass_and_still_processes_all_jobs(write, run_program):
    program = """
        jobs, done = [], []
        def poll():
            while True:
                if jobs:
                    done.append(jobs.pop())
        threading.Thread(target=poll).start()
        time.sleep(1)
        jobs += range(5000)
        time.sleep(0.001)
        x = 1.0
        while x < 9000:
            x += 1
        print(len(done))
    """
    simulated = run_program(write(program))
    assert (simulated.printed, [*simulated.observed]) == (["5000"], [("polling", "main.py:4")])

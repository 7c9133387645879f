"""A peer's process starts the program, patches its standard library, and reports each turn."""

import pytest
from tests.peers.programs.forked import UDP, ForkedPeer

from ringscope import ScenarioError
from ringscope.peers.programs import incarnation, machine
from ringscope.peers.programs.incarnation import KILL

HELPERS = """
def outcome(call):
    try:
        return call()
    except Exception as error:
        return type(error).__name__
def started(target):
    (thread := threading.Thread(target=target)).start()
    return thread
def seconds_of(call):
    before = time.monotonic()
    call()
    return round(time.monotonic() - before, 2)
def through_pipe():
    there, here = os.pipe()
    threading.Timer(1, os.write, [here, b"x"]).start()
    return os.read(there, 1)
def held(lock):
    lock.acquire()
    return lock
def through_semaphore():
    semaphore = __import__("multiprocessing").get_context("fork").Semaphore(0)
    threading.Timer(1, semaphore.release).start()
    return semaphore.acquire(False), semaphore.acquire(timeout=0.5), semaphore.acquire()
"""
#: Expressions with their values in the first second of a run, whose wall clock starts at
#: 2025-10-09 08:53:20 UTC.
STANDARD_LIBRARY = {
    "int(time.time()), time.time_ns() // 10**9": (1_760_000_000, 1_760_000_000),
    "int(time.monotonic()), int(time.perf_counter()), int(os.times()[4])": (86_400,) * 3,
    "int(time.clock_gettime(time.CLOCK_REALTIME))": 1_760_000_000,
    "time.clock_gettime_ns(time.CLOCK_MONOTONIC) // 10**9": 86_400,
    "time.gmtime()[:3], time.localtime(0)[:3]": ((2025, 10, 9), (1970, 1, 1)),
    "time.strftime('%Y %H'), time.asctime()[-4:], time.ctime()[-4:]": ("2025 08", "2025", "2025"),
    "str(datetime.date.today()), datetime.datetime.now().minute": ("2025-10-09", 53),
    "str(datetime.datetime.now(datetime.UTC).tzinfo)": "UTC",
    "seconds_of(lambda: time.sleep(1.25)), time.sleep(0)": (1.25, None),
    "time.sleep(-1)": "ValueError",
    "int(time.process_time()), int(time.clock_gettime(time.CLOCK_THREAD_CPUTIME_ID))": (0, 0),
    "time.clock_settime(0, 0)": "PermissionError",
    "started(int).start()": "RuntimeError",
    "threading.Thread().join()": "RuntimeError",
    "threading.current_thread().join()": "RuntimeError",
    "threading.Thread().is_alive(), (t := started(int)).is_alive(), t.join(), t.is_alive()": (
        False, True, None, False,
    ),
    "threading.active_count(), threading.enumerate() == [threading.main_thread()]": (1, True),
    "seconds_of(lambda: started(lambda: time.sleep(2)).join(1))": 1.0,
    "seconds_of(lambda: threading.Event().wait(2))": 2.0,
    "seconds_of(lambda: held(_thread.allocate_lock()).acquire(timeout=1))": 1.0,
    "held(threading.RLock()).acquire()": True,
    "_thread.start_new_thread((q := queue.Queue()).put, (7,)) != _thread.get_ident(), q.get()": (
        True, 7,
    ),
    "started(lambda: q.put(threading.get_ident())).ident == q.get() != threading.get_ident()": True,
    "started(lambda: setattr(local, 'x', 1)).join(), vars(local)": (None, {}),
    "through_pipe()": b"x",
    "through_semaphore()": (False, False, True),
    "socket.gethostname(), platform.node(), os.environ['HOSTNAME']": ("vm1",) * 3,
    "socket.gethostbyname('vm2'), socket.has_ipv6": ("10.0.0.2", False),
    "os.getpid(), os.getppid(), os.cpu_count()": (4201, 4200, 2),
    "os.listdir(), os.environ['HOME'] == os.getcwd()": (
        ["data.txt", "empty", "helper.py", "main.py"], True,
    ),
    "os.path.getmtime('data.txt')": 1_760_000_000.0,
    "sys.stdout.name, sys.stderr.fileno(), sys.stdin.readable(), sys.stdin.writable()": (
        "<stdout>", 2, True, False,
    ),
    "sys.stdout.write(b'x')": "TypeError",
    "os.set_blocking(0, False), sys.stdin.read()": (None, ""),
    "os.read(0, 1)": "BlockingIOError",
    "signal.alarm(0), signal.setitimer(0, 0)": (0, (0.0, 0.0)),
    "signal.getsignal(signal.SIGPIPE).name": "SIG_IGN",
    "asyncio.run(asyncio.wait_for(asyncio.to_thread(abs, -1), 1))": 1,
    "'colorsys' in sys.modules, 'helper' in sys.modules, __name__": (True, False, "__main__"),
    "os.getcwd()": "~",
}  # fmt: skip


def test_the_standard_library_uses_the_virtual_clock_threads_and_host():
    lines = "".join(f"print(repr(outcome(lambda: ({call}))))\n" for call in STANDARD_LIBRARY)
    peer = ForkedPeer(f"{HELPERS}q, local = queue.Queue(), threading.local()\n{lines}").run()
    assert dict(zip(STANDARD_LIBRARY, map(eval, peer.printed), strict=True)) == STANDARD_LIBRARY
    assert [kind for kind, _ in peer.notes] == ["limit"]  # It is about setting the clock.


def test_the_seed_decides_each_source_of_randomness(monkeypatch):
    def draw(seed):
        monkeypatch.setattr(incarnation, "_TAPE", incarnation.Tape())
        monkeypatch.setattr(incarnation, "folders_of_siblings", lambda _: [])
        draws = "random.random(), random.Random().random(), uuid.uuid4(), time.time()"
        program = f"print({draws}, random.SystemRandom().random(), random.Random(7).random())"
        return ForkedPeer(program, seed=seed).run().printed[0].split()

    first, again, other = draw(1), draw(1), draw(2)
    assert first == again
    assert [a == b for a, b in zip(first, other, strict=True)] == [False] * 5 + [True]


def test_a_peer_wakes_when_its_sleep_ends_and_skew_moves_only_the_wall_clock():
    program = """
        time.sleep(2)
        print(int(time.time() % 100), int(time.monotonic() % 100))
        input()
    """
    peer = ForkedPeer(program, tick=30).run(50)
    assert (peer.wake, peer.printed) == (50, [])
    assert (peer.turn(skew=20).printed, peer.wake) == (["7 5"], None)


def test_a_later_peer_starts_later_and_types_its_lines_half_a_second_apart():
    program = "print(sys.argv, os.environ['ID'])\nwhile True: print(input())"
    members = """
        command, types = "python3 -u helper.py & main.py {host} 'a b'", "join {n}\\n\\nlist"
        environment = {"ID": "id{n}"}
    """
    peer = ForkedPeer(program, members, {"helper.py": "print(__name__)"}, peer=5).run()
    assert peer.records("printed") == [
        (16, "__main__\n"),
        (21, "['main.py', 'vm5', 'a b'] id5\n"),
        (26, "join 5\n"),
        (31, "\n"),
        (36, "list\n"),
    ]


@pytest.mark.parametrize(
    ("command", "printed"),
    [("-m pkg 7", "__main__.py ['7'] pkg"), ("pkg/python.py 7", "python.py ['7'] None")],
)
def test_a_command_may_name_a_package_or_a_script_in_a_folder(command, printed):
    show = "import sys; print(sys.argv[0].split('/')[-1], sys.argv[1:], __package__)"
    files = {"pkg/__main__.py": show, "pkg/python.py": f"import near; {show}", "pkg/near.py": ""}
    assert ForkedPeer("", f"command = {command!r}", files).run().printed == [printed]


def test_the_program_ends_after_its_last_ordinary_thread_and_then_runs_atexit():
    program = """
        atexit.register(print, "bye")
        threading.Thread(target=time.sleep, args=[9], daemon=True).start()
        threading.Thread(target=lambda: print(sys.stdin.read(2), os.read(0, 1), input())).start()
        concurrent.futures.ThreadPoolExecutor().submit(int)
        sys.exit("usage")
    """
    peer = ForkedPeer(program, "types = 'abcde'").run()
    assert (peer.printed, peer.records("ended")) == (["usage", "ab b'c' de", "bye"], [(5,)])


def test_os_exit_stops_all_threads_and_long_output_is_cut():
    program = "threading.Timer(1, print).start(); print('x' * 20_000); os._exit(1); print('more')"
    peer = ForkedPeer(program).run()
    assert (peer.printed, peer.records("ended")) == (["x" * 10_000], [(0,)])


def test_a_storm_of_equal_datagrams_is_an_error_that_ends_the_program():
    peer = ForkedPeer(f"mine = {UDP}\nwhile True: mine.sendto(b'same', ('vm2', 7))").run(9)
    assert [(error[1], error[-1]) for error in peer.records("error")] == [("main.py:3", False)]
    assert (len(peer.records("sent")), len(peer.records("ended"))) == (2001, 1)


def test_each_packet_gets_its_own_step_and_a_killed_program_refuses_packets():
    program = f"""
        (mine := {UDP}).bind(("", 7))
        while True:
            mine.sendto(*mine.recvfrom(9))
    """
    peer = ForkedPeer(program).run(9)
    packets = [(2, ("udp", 8, 7, b"a", (1,))), (3, ("udp", 9, 7, b"b", ()))]
    assert peer.turn(packets).steps == [
        ("packet", 0, ["main"], [("sent", 2, ("udp", 7, 8, b"a", ()), "main.py:4")]),
        ("packet", 1, ["main"], [("sent", 3, ("udp", 7, 9, b"b", ()), "main.py:4")]),
    ]
    assert peer.wake is None
    assert peer.turn([(2, ("udp", 8, 6, b"", ()))]).notes == [("nobody", "")]
    for requests in ([KILL], []):
        assert peer.turn(packets, requests).steps == [
            ("packet", 0, [], [("sent", 2, ("refused", 7, 8, b"", ()), "")]),
            ("packet", 1, [], []),
        ]


@pytest.mark.parametrize(
    ("kind", "notes"), [("refused", [("unanswered", "main.py:2")]), ("udp", [])]
)
def test_a_refusal_does_not_count_as_an_answer(kind, notes):
    peer = ForkedPeer(f"(s := {UDP}).bind(('', 7)); s.sendto(b'', ('vm2', 7)); input()").run(9)
    assert peer.turn([(2, (kind, 7, 7, b"", ()))]).run().notes == notes


def test_the_machine_of_a_killed_program_closes_its_connections_until_that_is_acknowledged():
    program = "link = socket.create_connection(('vm2', 80)); input()"
    peer = ForkedPeer(program).run(11)
    [_, (tick, _, (kind, port, _, _, (token, *_)), _)] = peer.records("sent")
    assert (tick, kind) == (10, "syn")
    peer.turn([(2, ("syn-ack", 80, port, b"", (5, token, 0, 0)))]).turn(requests=[KILL]).run(17)
    sent = [(tick, packet[0]) for tick, _, packet, _ in peer.records("sent")[2:]]
    assert sent == [(11, "ack"), (12, "fin"), (15, "fin")]  # The first retry is after three ticks.


def test_an_operation_answers_is_refused_or_has_an_unknown_outcome():
    members = """
        def prepare(self): __import__("time").sleep(0.2)
        def read(self, key): return {key: self.main.sys.argv}
        def cas(self): self.refuse()
        def write(self): 1 / 0
        async def add(self): return await self.main.asyncio.sleep(1, "added")
    """
    peer = ForkedPeer("asyncio.run(asyncio.sleep(99))", members)
    peer.turn(requests=[(1, "cas", []), (2, "add", [])]).run(5)
    peer.turn(requests=[(3, "read", ["x"]), (4, "write", [])])
    assert [step[:3] for step in peer.steps] == [("client", 3, ["read"]), ("client", 4, ["write"])]
    assert peer.run().records("answer") == [
        (2, 1, False, None),
        (5, 3, True, {"x": ["main.py"]}),
        (12, 2, True, "added"),
    ]
    assert peer.records("unknown") == [(5, 4, "mine.py:7", "ZeroDivisionError: division by zero")]


def test_an_exception_is_an_error_unless_it_is_a_broken_connection_of_a_helper_thread():
    program = """
        def lose(): raise ConnectionResetError
        threading.excepthook = lambda ended: print("hook", ended.exc_type.__name__)
        sys.excepthook = lambda kind, *_: print("main hook")
        threading.Timer(1, lambda: [][0]).start()
        threading.Timer(2, lose).start()
        threading.Timer(3, lose, ["one too many"]).start()
        time.sleep(4), lose()
    """
    peer = ForkedPeer(program).run()
    assert [(tick, *rest[:2], rest[3]) for tick, *rest in peer.records("error")] == [
        (10, "main.py:5", "<lambda>", True),
        (30, "main.py:7", "lose", True),
        (40, "main.py:2", "main", True),
    ]
    assert peer.notes == [("dead-thread", "main.py:2")]
    hooks = "hook IndexError", "hook ConnectionResetError", "hook TypeError", "main hook"
    assert tuple(peer.printed[1::2]) == hooks


def test_exceptions_swallowed_by_tasks_pools_and_servers_are_reported():
    program = f"""
        async def call(function): function()
        async def main():
            kept = asyncio.create_task(call(lambda: 1 / 0))
            asyncio.create_task(call(lambda: 1 / 0))
            await asyncio.gather(asyncio.to_thread(lambda: 1 / 0), return_exceptions=True)
            await asyncio.Event().wait()
        (pool := concurrent.futures.ThreadPoolExecutor()).submit(lambda: 1 / 0)
        pool.submit(lambda: 1 / 0).exception()
        server = socketserver.UDPServer(("", 7), lambda *_: 1 / 0)
        {UDP}.sendto(b"x", ("vm1", 7))
        server.handle_request()
        asyncio.run(main())
    """
    peer = ForkedPeer(program).run()
    assert set(peer.notes) == {("dead-thread", f"main.py:{line}") for line in (4, 8, 10)}
    assert [error[1] for error in peer.records("error")] == ["main.py:5"]


def test_lists_are_reported_when_they_change_between_joining_and_leaving():
    program = """
        members = ["vm1"]
        while line := input():
            members.append(line)
            1 / (line != "vm4")
            time.sleep(1)
            members.append("vm5")
    """
    peer = ForkedPeer(program, "types, leaves = 'vm2', 'vm4'", member_list="*").run(30)
    peer.turn(requests=[(0, "leave", [])])
    assert peer.records("lists") == [
        (10, {"members": ([1, 2], [])}),
        (15, {"members": ([1, 2, 5], [])}),
    ]
    assert (peer.notes, peer.records("error")) == ([("dead-thread", "main.py:5")], [])


def test_a_view_may_give_the_member_list_and_gets_a_note_if_it_fails_after_a_success():
    program = """
        time.sleep(1)
        shown = {"members": [2, "vm3"], "suspects": [3], "beat": 1}
        time.sleep(1)
        del shown
        input()
    """
    peer = ForkedPeer(program, "def view(self): return self.main.shown").run(20)
    assert (peer.records("view"), peer.notes) == ([(10, {"beat": 1})], [])
    assert peer.records("no view")[0][1].startswith("mine.py:4: AttributeError")
    assert peer.run().records("lists") == [(0, {}), (10, {"view": ([2, 3], [3])})]
    assert peer.notes == [("view", "mine.py:4")]


def test_a_variable_of_a_coroutine_may_be_the_member_list():
    program = "async def main(members): await asyncio.sleep(99)\nasyncio.run(main(['vm2']))"
    lists = ForkedPeer(program, member_list="*").run().records("lists")
    assert lists[-1][1] == {"members (local)": ([2], [])}


def test_the_disk_has_only_the_changes_and_is_restored_in_a_new_incarnation():
    program = "os.remove('data.txt'); os.makedirs('a/b'); open('a/c', 'w').write('new')"
    disk = ForkedPeer(program).run().incarnation.disk()
    del disk["main.py"]
    assert disk == {"data.txt": None, "a/": b"", "a/b/": b"", "a/c": b"new"}
    files = {path: None if data is None else data.decode() for path, data in disk.items()}
    program = "print(os.path.exists('data.txt'), os.listdir('a'), open('a/c').read())"
    assert ForkedPeer(program, files=files).run().printed == ["False ['b', 'c'] new"]


def test_a_thread_waits_for_a_module_that_another_thread_is_importing():
    program = """
        def work():
            import slow
            print(slow.value)
        threading.Thread(target=work).start(), work()
    """
    files = {"slow.py": "import time; time.sleep(1); value = 7"}
    assert ForkedPeer(program, files=files).run().printed == ["7", "7"]


def test_limits_that_a_program_survives_get_a_note_with_their_line():
    program = """
        with contextlib.suppress(Exception): select.epoll()
        try: socket.socket().sendmsg([])
        except Exception: pass
        os.path.getmtime("main.py")
        threading.settrace(print)
        open(0, closefd=False)
        with contextlib.suppress(OSError): socket.socket(socket.AF_INET6)
        with contextlib.suppress(AttributeError): select.epoll()
        threading.settrace(None), os.stat("data.txt").st_mtime_ns
    """
    lines = 2, 3, 5, 6, 7, 8
    assert ForkedPeer(program).run().notes == [("limit", f"main.py:{line}") for line in lines]


@pytest.mark.parametrize(
    ("program", "members", "message"),
    [
        ("import zmq", "", "main.py:2: zmq would bypass the virtual network"),
        ("os.system('true')", "", "main.py:2: a peer cannot start a process"),
        ("open('../outside', 'w')", "", "main.py:2: a peer cannot change ../outside"),
        ("open('large.bin')", "", "main.py:2: a peer cannot read large.bin"),
        ("s = socket.socket(); os.write(s.fileno(), b'x')", "", "cannot call os.write on a socket"),
        ("time.clock_gettime(99)", "", "cannot read the clock 99"),
        ("_thread.interrupt_main()", "", "cannot receive signals"),
        ("import fcntl; fcntl.fcntl(socket.socket(), 1)", "", "cannot call fcntl.fcntl"),
        ("from select import epoll", "", "main.py:2: a peer cannot use epoll"),
        ("sys.stdin.buffer", "", "cannot use buffer"),
        ("socket.socket(socket.AF_INET6)", "", "only UDP and TCP over IPv4"),
        ("socket.create_server(('vm2', 7))", "", "peer 1 binds to 10.0.0.2, which"),
        ("signal.alarm(1)", "", "cannot receive signals"),
        ("", "command = 'typo.py'", "mine.py: the command 'typo.py' does not start a file"),
        ("", "def prepare(self): self.typo", "mine.py:4: AttributeError.* in your Program class"),
        ("", "def prepare(self): import absent", "mine.py:4: the program needs the module absent"),
        ("time.f()", "def prepare(self): __import__('time').f = lambda: 1 / 0", "mine.py:4: Zero"),
        ("input()", "def read(self): import absent", "mine.py:4: the program needs the module"),
    ],
)
def test_a_limit_or_a_mistake_in_the_class_ends_the_run(program, members, message):
    with pytest.raises(ScenarioError, match=message):
        ForkedPeer(program, members).turn().turn(requests=[(1, "read", [])])


def test_cached_turns_need_no_process_and_a_new_process_catches_up(monkeypatch):
    program = "for n in range(9): print('cached', n); time.sleep(0.1)"
    first = ForkedPeer(program).run(2)
    with monkeypatch.context() as patched:
        patched.setattr(incarnation, "machine_of", None)
        second = ForkedPeer(program).run(2)
    assert (second.log, second.incarnation.digest) == (first.log, first.incarnation.digest)
    second.run(3).incarnation.close()
    assert second.run(5).printed == [f"cached {n}" for n in range(5)]


@pytest.mark.parametrize("is_sent", [True, False])
def test_a_repeated_peer_may_print_something_else_but_must_send_the_same(is_sent):
    use = f"{UDP}.sendto(name.encode(), ('vm2', 7))" if is_sent else "print(name)"
    peer = ForkedPeer(f"time.sleep(0.5); name = os.path.basename(os.getcwd()); {use}").run(9)
    version = peer.incarnation._version
    shared = machine.machine_of(version.reference, version.files, version.settings)
    if is_sent:
        with pytest.raises(ScenarioError, match=r"after 0.5 s, .* peer 1 sends at main.py:2"):
            peer.incarnation.repeat(shared)
    else:
        peer.incarnation.repeat(shared)
        assert len(peer.printed) == 1


def test_a_run_needs_an_address_for_each_peer():
    assert ForkedPeer("", size=50).log == []
    with pytest.raises(ScenarioError, match="addresses for 50 peers, but the run has 51"):
        ForkedPeer("", size=51)


def test_the_first_three_thread_switches_of_a_tick_are_separate_steps():
    program = "for n in range(6): print(n); time.sleep(0.001)\ninput()"
    texts = [records[0][1] for *_, records in ForkedPeer(f"time.sleep(1)\n{program}").run(11).steps]
    assert texts == ["0\n", "1\n", "2\n", "3\n4\n5\n"]


def test_an_arriving_packet_ends_the_doze_of_a_polling_loop():
    program = f"""
        (mine := {UDP}).bind(("", 7))
        while not select.select([mine], [], [], 0)[0]: pass
        print("arrived"), input()
    """
    peer = ForkedPeer(program).run(9).turn([(2, ("udp", 8, 7, b"a", ()))])
    assert ([tick for tick, _ in peer.records("printed")], peer.notes) == (
        [9],
        [("polling", "main.py:3")],
    )


@pytest.mark.parametrize("command", ["main.py 7", "-m main 7", "table.py 7 & main.py 7"])
def test_prepare_and_the_first_operation_import_the_programs_modules(command):
    members = f"""
        command = {command!r}
        def prepare(self):
            import table
            __import__("time").sleep(0.2)
            table.values.append("prepared")
        def read(self):
            import helper, table
            return table.values
    """
    peer = ForkedPeer("input()", members, {"table.py": "import sys; values = sys.argv[1:]"})
    [answer] = peer.turn(requests=[(1, "read", [])]).run().records("answer")
    assert answer[-1] == ["7", "prepared"]


def test_garbage_is_collected_only_in_every_fiftieth_turn():
    program = """
        class Cycle:
            def __del__(self): print("collected")
        cycle = Cycle(); cycle.me = cycle; del cycle
        lists = [[] for _ in range(9000)]
        while True: time.sleep(0.1)
    """
    assert ForkedPeer(program).run(60).records("printed") == [(49, "collected\n")]

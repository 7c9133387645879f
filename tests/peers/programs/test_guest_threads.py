"""Virtual threads take turns in simulated time, and a busy loop does not stop the clock."""

import sys
from math import inf

import pytest
from tests.peers.programs.virtual import as_user, elapse, finish, in_thread, notes, outcome

from ringscope.peers.programs.guest.journal import RECORDS
from ringscope.peers.programs.guest.loops import Compiler, numbered
from ringscope.peers.programs.guest.threads import SCHEDULER, Lock, note_progress, wait

pytestmark = pytest.mark.usefixtures("guest")


def test_sleeping_threads_wake_in_order_and_run_returns_the_next_deadline():
    late, early = in_thread(wait, None, 3), in_thread(wait, None, 1)
    assert SCHEDULER.run(0.5) == pytest.approx(1, abs=0.001)
    assert SCHEDULER.run(2) == pytest.approx(3, abs=0.001)
    assert (early, late) == ([False, 1], [])
    assert (SCHEDULER.run(9), late, SCHEDULER.tasks) == (inf, [False, 3], [])


def test_a_wait_ends_as_soon_as_its_condition_holds():
    jobs = []
    ended = in_thread(wait, lambda: jobs, 9)
    elapse(2)
    jobs.append(1)
    elapse(0.1)
    assert ended == [True, 2]


def test_outside_a_thread_a_wait_may_only_poll():
    assert (wait(lambda: True), wait(lambda: False, 0)) == (True, False)
    assert outcome(wait, lambda: False, 0.5) == "RuntimeError"


def test_polling_keeps_the_turn_until_the_tick_ends_and_sleep_zero_gives_it_up():
    SCHEDULER.spawn(lambda: wait(None, 0), None, "sleeps")
    SCHEDULER.run(1, once=True)
    assert len(SCHEDULER.tasks) == 1
    SCHEDULER.run(1)
    for SCHEDULER.until, unfinished in (1, 0), (0, 1):
        SCHEDULER.spawn(lambda: wait(lambda: False, 0), None, "polls")
        SCHEDULER.run(1, once=True)
        assert len(SCHEDULER.tasks) == unfinished
    assert list(SCHEDULER.ran) == ["sleeps", "polls"]


def test_the_seed_decides_the_order_of_ready_threads():
    def order(seed):
        SCHEDULER.random.seed(seed)
        ran = []
        for number in range(2):
            SCHEDULER.spawn(lambda number=number: ran.append(number), None, "")
        SCHEDULER.run(9)
        return tuple(ran)

    orders = list(map(order, range(9)))
    assert (set(orders), list(map(order, range(9)))) == ({(0, 1), (1, 0)}, orders)


def test_an_exception_ends_only_its_thread_and_sys_exit_is_no_error():
    failed = []
    SCHEDULER.on_error = lambda error, title: failed.append((type(error), title))
    SCHEDULER.spawn(lambda: 1 / 0, None, "divides")
    SCHEDULER.spawn(sys.exit, None, "exits")
    assert (SCHEDULER.run(1), failed) == (inf, [(ZeroDivisionError, "divides")])
    assert SCHEDULER.updates == 2


def test_each_reading_of_a_clock_is_later_and_sleeping_takes_no_processor_time():
    assert 0 < SCHEDULER.clock() < SCHEDULER.clock() < 0.001
    finish(wait, None, 5)
    assert 0 < SCHEDULER.busy_clock() < SCHEDULER.busy_clock() < 0.001


@pytest.mark.parametrize(
    ("arguments", "ended", "expected"),
    [
        ((False,), [False, 0], []),
        ((True, 0), [False, 0], []),
        ((True, 20), [False, 20], []),
        ((False, 1), ["ValueError", 0], []),
        ((True, -2), ["ValueError", 0], []),
        ((), [], ["lock"]),
    ],
)
def test_acquiring_a_held_lock_waits_as_long_as_its_arguments_say(arguments, ended, expected):
    lock = Lock()
    assert (lock.locked(), outcome(lock.release)) == (False, "RuntimeError")
    assert (lock.acquire(), lock.locked()) == (True, True)
    assert (finish(lock.acquire, *arguments), notes()) == (ended, expected)


@pytest.mark.parametrize(("seconds", "expected"), [(9.9, []), (10.1, ["lock"])])
def test_a_lock_passes_to_its_waiter_with_a_note_after_ten_seconds(seconds, expected):
    lock = Lock()
    in_thread(lambda: (lock.acquire(), wait(None, seconds), lock.release()))
    assert (finish(lock.acquire), lock.locked(), notes()) == ([True, seconds], True, expected)


@pytest.mark.parametrize(
    ("holds", "said"),
    [
        ("pass", "acquired at main.py:2. The thread that holds the lock has ended"),
        ("wait()", "acquired at main.py:2. The thread that holds the lock is waiting at main.py:3"),
        ("lock.acquire()", "this same thread has already acquired at main.py:2"),
    ],
)
def test_the_note_about_a_lock_says_what_its_holder_does(holds, said):
    lock = Lock()
    in_thread(as_user(f"def hold():\n lock.acquire()\n {holds}", lock=lock, wait=wait)["hold"])
    finish(lock.acquire)
    assert said in RECORDS[0][3]


@pytest.fixture
def start_program(tmp_path):
    """Compile a program with the hooks, start it as a thread, and return its variables."""

    def start_program(source):
        compiler = Compiler()
        compiler.roots, compiler.cache = [str(tmp_path)], str(tmp_path)
        (tmp_path / "main.py").write_text(source)
        names = {
            "wait": wait,
            "note_progress": note_progress,
            "clock": SCHEDULER.clock,
            "caught": [],
        }
        names["_on_caught_"] = names["caught"].append
        code = compiler.code_of(str(tmp_path / "main.py"))
        SCHEDULER.spawn(lambda: exec(code, names), None, "main")
        return names

    return start_program


@pytest.mark.parametrize(
    ("before", "step", "is_polling"),
    [
        ("", "pass", True),
        ("", "now = clock()", True),
        ("n = 0", "n += 1", False),
        ("n = 0.0", "n += 0.5", False),
        ("jobs = []", "jobs.append(1)", False),
        ("q = __import__('queue').Queue()", "q.put(1)", False),
        ("", "note_progress()", False),
        ("", "wait(None, 1e-6)", False),
    ],
)
def test_a_loop_polls_if_it_neither_waits_nor_changes_anything(
    start_program, before, step, is_polling
):
    names = start_program(
        f"it = iter(range(1, 1100)); {before}\nwhile next(it, 0):\n {step}\nend = 1"
    )
    elapse(0.1)
    assert [record[1:3] for record in RECORDS] == [("polling", "main.py:2")] * is_polling
    assert ("end" in names) != is_polling


def test_the_rounds_of_an_inner_loop_are_counted_anew_each_time(start_program):
    start_program("for _ in 'ab':\n it = iter(range(1, 900))\n while next(it, 0): pass")
    elapse(0.1)
    assert (notes(), SCHEDULER.tasks) == ([], [])


def test_a_polling_loop_uses_processor_time_and_notices_a_change_at_once(start_program):
    names = start_program("jobs = []\nwhile not jobs: pass\nend = clock()")
    in_thread(lambda: (wait(None, 0.55), names["jobs"].append(1)))
    elapse(1)
    assert (names["end"], SCHEDULER.busy_clock()) == pytest.approx((0.55, 0.55), abs=0.01)


def test_a_loop_that_only_computes_is_continued_in_the_next_tick(start_program):
    names = start_program("n = 0\nwhile n < 100_500: n += 1\nend = clock()")
    elapse(0.1)
    assert names["n"] == 100_000
    elapse(0.1)
    assert names["end"] == pytest.approx(0.1, abs=0.01)


def test_each_except_clause_reports_whether_it_tests_for_an_attribute(start_program):
    clauses = "", "Exception", "(OSError, AttributeError)"
    names = start_program("".join(f"try: None.x\nexcept {clause}: pass\n" for clause in clauses))
    elapse(0.1)
    assert names["caught"] == [False, False, True]


def test_the_users_objects_are_hashed_by_serial_numbers(start_program):
    names = start_program("class Plain: pass\nclass Own:\n def __hash__(self): return -7")
    elapse(0.1)
    first, second = names["Plain"](), names["Plain"]()
    assert (hash(first) + 1, hash(first) + 1) == (hash(second), hash(second))
    assert hash(names["Own"]()) == -7
    assert numbered(type("Slim", (), {"__slots__": ()})).__hash__ is object.__hash__


def test_only_a_file_inside_the_users_folders_has_a_name():
    compiler = Compiler()
    compiler.roots = ["/a/app", "/a"]
    paths = "/a/app/x/y.py", "/a/apple.py", "/ab/c.py"
    assert list(map(compiler.name_of, paths)) == ["x/y.py", "apple.py", ""]

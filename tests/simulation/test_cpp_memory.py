"""A C++ solution gets a warning if scrambled memory changes what its peers do."""

import pytest

from ringscope.peers.cpp import wire
from ringscope.simulation import cpp_memory
from ringscope.simulation.determinism import find_memory_dependence
from simulation.scripted_cpp import STACK, UnbuiltCode, crashed, sent, use_script
from simulation.tiny_runs import tiny


@pytest.fixture(autouse=True)
def without_disk_cache_or_valgrind(monkeypatch):
    cache = {}
    monkeypatch.setattr(cpp_memory, "recall", lambda *inputs: cache.get(inputs))
    monkeypatch.setattr(cpp_memory, "remember", lambda text, *inputs: cache.update({inputs: text}))
    monkeypatch.setattr(cpp_memory.shutil, "which", lambda name: None)


def scenario(peers=2, ticks=5):
    return tiny(peers=peers, ticks=ticks, code=UnbuiltCode("MP1"))


def differing(plain, scrambled):
    """Return a script that gives peer 1 these records in tick 2."""

    def script(call):
        if call[:3] == (2, wire.NODE_LOOP, 1):
            return scrambled if call.launch.is_scrambled else plain
        return ()

    return script


def member(peer, is_added):
    return [wire.MEMBER, bytes(6), bytes([peer, 0, 0, 0, 0, 0]), is_added, STACK]


def result(is_success, transaction):
    return [wire.RESULT, bytes(6), 1, is_success, 0, transaction, b"k", b"v", STACK]


def test_other_peers_than_cpp_get_no_warning():
    assert find_memory_dependence(tiny()) is None


@pytest.mark.parametrize(
    ("plain", "scrambled"),
    [
        ([sent(2, b"ping")], [sent(2, b"ping")]),
        ([sent(2, b"ping")], [sent(2, b"ping", stack=b"")]),
        ([sent(2, b"\0\1\2")], [sent(2, b"\0\7\7")]),
        ([sent(2, b"1::1:0::0::k::v::0")], [sent(2, b"1::1:0::0::k::v::977")]),
        ([[wire.PRINTED, b"0x10\n"]], [[wire.PRINTED, b"0x20\n"]]),
        ([crashed(), sent(2, b"ping")], [crashed(), sent(2, b"pong")]),
    ],
    ids=["same", "stack", "padding", "unset replica", "printed", "after a crash"],
)
def test_a_difference_that_cannot_affect_a_grade_is_ignored(monkeypatch, plain, scrambled):
    processes = use_script(monkeypatch, differing(plain, scrambled))
    assert find_memory_dependence(scenario()) is None
    assert [process.launch.is_scrambled for process in processes] == [False, True, True, True]
    assert all(process.is_closed for process in processes)


@pytest.mark.parametrize(
    ("plain", "scrambled", "first", "second"),
    [
        ([sent(2, b"ping")], [sent(2, b"pong")], "sends peer 2 “ping”", "sends peer 2 “pong”"),
        ([sent(2, b"\0\1")], [sent(1, b"\0\1")], "sends peer 2 2 bytes", "sends peer 1 2 bytes"),
        ([sent(2, b"ping")], [], "sends peer 2 “ping”", "does not"),
        ([], [crashed()], "crashes", "does not"),
        ([[wire.CRASHED, b"", []]], [sent(2, b"ping")], "crashes", "sends peer 2 “ping”"),
        ([member(2, 1)], [member(2, 0)], "logs that peer 2 joined", "logs that peer 2 was removed"),
        (
            [result(1, 5)],
            [result(0, 5)],
            "logs read success, transID=5, key=k, value=v",
            "logs read fail, transID=5, key=k, value=v",
        ),
    ],
)
def test_the_warning_shows_the_first_difference(monkeypatch, plain, scrambled, first, second):
    use_script(monkeypatch, differing(plain, scrambled))
    warning = find_memory_dependence(scenario())
    difference = f"at tick 2 peer 1 {first} in one run, and {second} in another (MP1Node.cpp:2)"
    assert f"course's driver: {difference}. The code probably" in warning
    assert "install valgrind" in warning


@pytest.mark.parametrize("late_is_scrambled", [True, False])
def test_of_two_ticks_the_warning_names_the_earlier(monkeypatch, late_is_scrambled):
    def script(call):
        tick = 3 if call.launch.is_scrambled == late_is_scrambled else 2
        return [sent(2, b"ping")] if call[:3] == (tick, wire.NODE_LOOP, 1) else ()

    use_script(monkeypatch, script)
    warning = find_memory_dependence(scenario())
    assert "at tick 2 peer 1 sends peer 2 “ping” in one run, and does not" in warning


@pytest.mark.parametrize(
    ("other", "is_named"), [(b"9::1:0::1::k", True), (b"9::1:0::1::other", False)]
)
def test_the_warning_names_a_field_if_it_is_the_only_one_that_differs(monkeypatch, other, is_named):
    use_script(monkeypatch, differing([sent(2, b"1::1:0::1::k")], [sent(2, other)]))
    assert ("The field transID differs" in find_memory_dependence(scenario())) == is_named


def test_a_difference_between_two_plain_runs_is_blamed_on_repeating(monkeypatch):
    processes = use_script(monkeypatch, lambda call: [sent(2, b"run %d" % len(processes))])
    assert "when the same run is repeated" in find_memory_dependence(scenario())


@pytest.mark.parametrize("scrambled", [[], [crashed()]])
def test_the_result_is_cached(monkeypatch, scrambled):
    processes = use_script(monkeypatch, differing([], scrambled))
    checked = scenario()
    first = find_memory_dependence(checked)
    processes.clear()
    assert (find_memory_dependence(checked), processes) == (first, [])


def test_a_solution_that_exceeds_a_limit_is_skipped_from_then_on(monkeypatch):
    processes = use_script(monkeypatch, differing([], [[wire.STOPPED, wire.NO_TIME, 1, []]]))
    checked = scenario()
    assert find_memory_dependence(checked) is None
    assert find_memory_dependence(checked.with_(ticks=6)) is None
    assert len(processes) == 2


@pytest.mark.parametrize(("turns", "ticks", "checked"), [(50, 40, 25), (10, 40, 20), (50, 5, 5)])
def test_the_check_covers_its_turns_but_at_least_20_ticks(monkeypatch, turns, ticks, checked):
    monkeypatch.setattr(cpp_memory, "CHECKED_TURNS", turns)
    processes = use_script(monkeypatch)
    find_memory_dependence(scenario(ticks=ticks))
    assert [request.tick for request in processes[0].requests] == list(range(checked))


@pytest.mark.parametrize(
    ("junk", "until", "tick"), [([1, 2], 5, 2), ([1], 5, None), ([2], 2, None), ([2], 3, 2)]
)
def test_the_first_difference_is_searched_with_each_junk_byte(monkeypatch, junk, until, tick):
    script = differing([], [crashed()])
    use_script(monkeypatch, lambda call: script(call) if call.launch.junk == 2 else ())
    assert cpp_memory._find_first_difference(scenario(), junk, until) == tick


# --- valgrind -------------------------------------------------------------------------------------

OWN = "MP1Node::nodeLoop() (MP1Node.cpp:2)"
LIBRARY = "std::copy(char*) (string.h:9)"
UNSET_REPLICA = "Conditional jump", LIBRARY, "Message::toString() (MP1Node.cpp:3)"


def use_valgrind(monkeypatch, reports_by_tick):
    """Let the runs differ in tick 2, and let valgrind write these reports, each as its lines."""
    monkeypatch.setattr(cpp_memory.shutil, "which", lambda name: name)
    differs = differing([sent(2, b"ping")], [])

    def script(call):
        if call.launch.tool and call[1:3] == (wire.RECEIVE_MP1, 1):
            with call.launch.tool_log.open("a", encoding="utf-8", newline="") as log:
                for report in reports_by_tick.get(call.tick, ()):
                    log.writelines(f"==7== {line}\n" for line in (*report, ""))
        return differs(call)

    use_script(monkeypatch, script)


@pytest.mark.parametrize(
    ("reports", "does"),
    [
        ([("Conditional jump", OWN)], "uses a value that was never set"),
        ([("Invalid read of size 4", LIBRARY, OWN)], "reads memory"),
        ([("Invalid write of size 4", OWN), ("Invalid read", OWN)], "writes to memory"),
        ([UNSET_REPLICA, ("Invalid read", OWN)], "reads memory"),
        ([UNSET_REPLICA, ("Invalid read", LIBRARY, OWN)], None),
        ([(*UNSET_REPLICA[:1], OWN, *UNSET_REPLICA[1:])], None),
        ([("Invalid read", OWN, "ringscope_taking() (driver.cpp:1)")], None),
        ([("Invalid read", LIBRARY, " Address 0x10 was freed", OWN)], None),
        ([("Invalid read", "MP1Node::other() (MP1Node.cpp:2)")], None),
        ([("Syscall param", OWN)], None),
    ],
)
def test_valgrind_blames_a_line_only_for_a_certain_error_in_the_differing_function(
    monkeypatch, reports, does
):
    use_valgrind(monkeypatch, {2: reports})
    warning = find_memory_dependence(scenario())
    if does:
        assert f"MP1Node.cpp:2: `if (unset) send();` {does}" in warning
    else:
        assert warning.endswith("depends on a memory address.")


def test_an_error_after_the_first_difference_is_not_its_cause(monkeypatch):
    use_valgrind(monkeypatch, {3: [("Invalid read", OWN)]})
    assert "valgrind" not in find_memory_dependence(scenario())


def test_each_error_of_valgrind_has_the_tick_in_which_it_was_reported(monkeypatch):
    use_valgrind(monkeypatch, {tick: [("Invalid read", OWN)] for tick in (0, 3)})
    errors = cpp_memory._run_valgrind(scenario(), cpp_memory.Launch(), 4)
    assert [error.tick for error in errors] == [0, 3]

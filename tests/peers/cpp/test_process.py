"""Requests and replies are exchanged with the driver, which two pipes imitate here."""

import os
import signal
import subprocess
from pathlib import Path
from unittest.mock import Mock

import msgspec
import pytest

from ringscope.peers.cpp import process, wire
from ringscope.peers.cpp.process import Launch, Process, ProcessEndedError, ask
from ringscope.simulation.scenario import ScenarioError

PROGRAM = Path("/peers")


def framed(value):
    data = msgspec.msgpack.encode(value)
    return len(data).to_bytes(4) + data


class FakeDriver:
    """Replaces `Popen`. It writes `reply`, and then ends with `status` unless that is None."""

    def __init__(self):
        self.reply = b""
        self.status = 0
        self.pipes = []
        self.isolation = Mock(wrap_service=lambda words, *_: words, exit_code=lambda code: code)

    def __call__(self, command, cwd, env, **_):
        self.command = command
        self.folder = cwd
        self.variables = env
        self.pipes += [os.dup(int(env[f"RINGSCOPE_{end}"])) for end in ("FROM", "TO")]
        os.write(self.pipes[-1], self.reply)
        if self.status is not None:
            os.close(self.pipes.pop())
        return Mock(wait=lambda _: self.status)

    def read_request(self):
        return os.read(self.pipes[0], 1000)


@pytest.fixture
def driver(monkeypatch):
    fake = FakeDriver()
    monkeypatch.setattr(process, "cpp_isolation", lambda: fake.isolation)
    monkeypatch.setattr(process, "MAX_SECONDS", 0)
    monkeypatch.setattr(subprocess, "Popen", fake)
    yield fake
    for pipe in fake.pipes:
        os.close(pipe)


def test_a_request_is_sent_and_taped_and_a_reply_may_arrive_in_parts(driver, monkeypatch):
    driver.reply = framed([[wire.PRINTED, b"hello"]])
    tapes = []
    child = Process(PROGRAM, 1, "", Launch(tapes=tapes))
    read = os.read
    with monkeypatch.context() as patch:
        patch.setattr(os, "read", lambda pipe, _: read(pipe, 1))
        assert child.exchange(60, 5, 2, [(3, 1, 60, ())]) == [[wire.PRINTED, b"hello"]]
    request = framed([60, 5, 2, 0, [[3, 1, 60, []]]])
    assert (driver.read_request(), tapes) == (request, [[request]])


def test_a_process_has_its_own_folder_until_it_is_closed(driver):
    child = Process(PROGRAM, 1, "MAX_NNB: 3", Launch())
    assert (driver.folder / "course.conf").read_text() == "MAX_NNB: 3"
    child.close()
    driver.isolation.kill_service.assert_called_once()
    assert not driver.folder.exists()


@pytest.mark.parametrize(
    ("launch", "command", "settings"),
    [
        (Launch(), [PROGRAM], {}),
        (Launch(tool=["valgrind"]), ["valgrind", PROGRAM], {"TOOL": 1}),
        (Launch(is_scrambled=True, junk=3), [PROGRAM], {"SCRAMBLED": 1, "JUNK": 3}),
        (Launch(is_patient=True), [PROGRAM], {"LONG_CALLS": 1}),
        (Launch(program=Path("/probed"), trace=Path("7")), [Path("/probed")], {"TRACE": 7}),
    ],
)
def test_the_options_of_a_launch_reach_the_driver(driver, launch, command, settings):
    Process(PROGRAM, -1, "", launch).close()
    found = {
        name.removeprefix("RINGSCOPE_"): int(value)
        for name, value in driver.variables.items()
        if name.startswith("RINGSCOPE_") and not name.endswith(("_FROM", "_TO"))
    }
    assert found == {"SEED": 2**64 - 1, "SCRAMBLED": 0, "TOOL": 0, **settings}
    assert driver.command == command
    assert driver.variables.get("MALLOC_PERTURB_") == ("252" if launch.is_scrambled else None)


@pytest.mark.parametrize(
    ("status", "error", "words"),
    [
        (-signal.SIGSEGV, ProcessEndedError, "has ended"),
        (None, ProcessEndedError, "has not answered"),
        (-signal.SIGKILL, ScenarioError, "killed from outside"),
        (71, ScenarioError, "not get enough memory"),
    ],
)
def test_the_end_of_the_process_is_blamed_on_the_code_or_the_machine(driver, status, error, words):
    driver.status = status
    child = Process(PROGRAM, 1, "", Launch())
    with pytest.raises(error, match=words):
        child.exchange(0, 1, 0, [])
    assert driver.folder.exists() == (error is ProcessEndedError)


def test_a_process_that_cannot_start_is_a_fault_of_the_machine(driver, monkeypatch):
    monkeypatch.setattr(subprocess, "Popen", Mock(side_effect=OSError(11, "no more processes")))
    with pytest.raises(ScenarioError, match="cannot start the peers now: no more processes"):
        Process(PROGRAM, 1, "", Launch())
    assert not subprocess.Popen.call_args.kwargs["cwd"].exists()


@pytest.mark.parametrize(
    ("reply", "answers"), [(framed([[wire.CALL, 1, -1], [wire.ANSWER, [4]]]), [[4]]), (b"", [])]
)
def test_a_question_goes_to_a_new_peer_and_has_no_answer_after_a_crash(driver, reply, answers):
    driver.reply = reply
    call = wire.PLACE_KEY, 1, 0, ()
    assert ask(PROGRAM, [call]) == answers
    assert driver.read_request() == framed([0, 1, 0, 0, [(wire.CONSTRUCT, 1, 0, ()), call]])

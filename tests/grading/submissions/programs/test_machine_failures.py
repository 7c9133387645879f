"""A fault of the grader's machine is never a student's zero, and a sandbox shows no secret."""

import errno
import os
import signal
import subprocess
import sys
from pathlib import Path

import pytest
from tests.grading.submissions.programs.conftest import LIMITS, MAKEFILE, PERFECT, UNDER_BUBBLEWRAP
from tests.grading.submissions.programs.test_batch import OPTIONS, grade
from tests.grading.submissions.programs.test_sandbox import closed_detector
from tests.support.intake.forms import written, zipped
from tests.waiting import ENDLESS_SECONDS

from ringscope.grading.submissions.programs import sandbox as sandbox_module
from ringscope.grading.submissions.programs.batch import Batch
from ringscope.grading.submissions.programs.janitor import remove
from ringscope.grading.submissions.programs.machine_failures import (
    GraderError,
    find_machine_problem,
)
from ringscope.grading.submissions.programs.sandbox import Sandboxes, Users, new_sandbox
from ringscope.peers.cpp.machine import DISK_FULL, KILLED
from ringscope.support.system.visible import Visible
from shortcuts import find_submissions

ONCE = OPTIONS._replace(runs=1)
as_root = pytest.mark.skipif(os.geteuid() != 0, reason="only root has users for programs")


@as_root
def test_no_two_slots_of_any_graders_share_a_user():
    first, second = Users(), Users()
    users = [grader.of(slot) for slot in range(40) for grader in (first, second)]
    assert len({*users}) == 80
    assert first.of(33) == users[66]


@as_root
@pytest.mark.slow
def test_many_parallel_jobs_cost_no_points(submission, tmp_path):
    for number in range(7):
        submission(f"s{number}", f"sleep 0.{number}\n{PERFECT}")
    batch = Batch(find_submissions([tmp_path / "class"], None), ONCE, 32, bubblewrap=False)
    assert [(result.points, result.doubt) for result in batch.grades()] == [(90, "")] * 7


def test_time_limit_of_a_run_grows_with_the_number_of_runs_per_core(monkeypatch):
    monkeypatch.setattr(sandbox_module, "_cores", lambda: 2)
    assert sandbox_module._slowdown(64) == 32


@pytest.fixture
def disturb(monkeypatch):
    """Replace the first `times` runs of a program by a script, or all builds if `word` is make."""
    real = Sandboxes.run

    def disturb(script, times, word="./Application"):
        left = [script] * times

        def run(self, command, *rest, **named):
            if command[-1] == word or word in command[:-1]:
                command = ["/bin/sh", "-c", left.pop()] if left else command
            return real(self, command, *rest, **named)

        monkeypatch.setattr(Sandboxes, "run", run)

    return disturb


@pytest.mark.slow
@pytest.mark.parametrize(("script", "word"), [
    ("kill -9 $$", "./Application"),
    ("echo 'g++: fatal error: Killed signal terminated program cc1plus'; exit 2", "make"),
    ("echo 'make: fork: Resource temporarily unavailable'; exit 2", "make"),
])  # fmt: skip
def test_submission_is_graded_again_after_a_machine_failure(submission, disturb, script, word):
    disturb(script, 1, word)
    [ann] = grade(submission("ann"), options=ONCE, jobs=2).values()
    assert (ann.points, ann.doubt) == (90, "")


@pytest.mark.slow
def test_grade_after_two_machine_failures_is_uncertain_and_not_cached(submission, tmp_path):
    (results := tmp_path / "results").mkdir()
    submission("ann", "kill -9 $$")
    submission("bob", makefile="all:\n\tfalse\nclean:\n")
    ann, bob = grade(tmp_path / "class", options=ONCE._replace(results=results)).values()
    assert (ann.doubt, bob.doubt, [*results.iterdir()]) == (KILLED, "", [])


def with_capacity(monkeypatch, blocks):
    real = os.statvfs

    def statvfs(path):
        disk = real(path)
        return os.statvfs_result((*disk[:4], blocks() // disk.f_frsize, *disk[5:]))

    monkeypatch.setattr(os, "statvfs", statvfs)


@pytest.mark.slow
def test_a_full_disk_stops_the_grading(submission, tmp_path, monkeypatch):
    """A program does not notice that its log is cut off."""
    (results := tmp_path / "results").mkdir()
    options = ONCE._replace(results=results)
    batch = Batch(find_submissions([submission("ann", "touch dbg.log")], None), options, 2)
    with_capacity(monkeypatch, lambda: 0 if [*batch.base.glob("*/*/*/dbg.log")] else 1 << 40)
    with pytest.raises(GraderError, match="is full"):
        list(batch.grades())
    assert ([*results.iterdir()], batch.base.exists()) == ([], False)


@pytest.mark.slow
def test_linker_without_disk_space_stops_the_grading(submission, monkeypatch):
    message = "ld: final link failed: No space left on device"
    with_capacity(monkeypatch, lambda: LIMITS.space - 1)
    with pytest.raises(GraderError, match="is full"):
        grade(submission("ann", makefile=f"all:\n\t@echo '{message}'; false\nclean:\n"))


@pytest.mark.slow
@pytest.mark.parametrize("number", [errno.ENOSPC, errno.EMFILE])
def test_an_error_of_the_machine_is_not_blamed_on_a_file(submission, tmp_path, monkeypatch, number):
    def fail(*_):
        raise OSError(number, os.strerror(number))

    folder = submission("ann")
    written(tmp_path, {"class.zip": zipped({"bob.zip": zipped({"Makefile": MAKEFILE})})})
    monkeypatch.setattr("shutil.copyfileobj", fail)
    with pytest.raises(GraderError, match=os.strerror(number)):
        grade(folder)
    with pytest.raises(OSError, match=os.strerror(number)):
        find_submissions([tmp_path / "class.zip"], None)


@pytest.mark.slow
def test_a_sandbox_that_stops_working_stops_the_grading(submission, monkeypatch):
    batch = Batch(find_submissions([submission("ann")], None), ONCE, 1, bubblewrap=True)
    refusing = ["/bin/sh", "-c", "echo 'bwrap: Permission denied'; exit 1"]
    monkeypatch.setattr(sandbox_module, "_bubblewrap", lambda *_: refusing)
    with pytest.raises(GraderError, match="bwrap: Permission denied"):
        list(batch.grades())


def test_machine_failures_are_distinguished_from_student_errors_in_the_output(monkeypatch):
    monkeypatch.setattr("shutil.which", lambda _: None)
    assert (
        find_machine_problem(-signal.SIGSEGV, "MP1Node.cpp:1: fatal error: a.h: No such file") == ""
    )
    assert (
        find_machine_problem(1, "fatal error: error writing to /tmp/a.s: Disk quota exceeded")
        == DISK_FULL
    )
    assert find_machine_problem(2, "/bin/sh: 1: g++-9: not found") == "this machine has no g++-9"
    with pytest.raises(GraderError, match=r"no g\+\+"):
        find_machine_problem(2, "make: g++: No such file or directory")


@pytest.mark.slow
@pytest.mark.parametrize("bubblewrap", [None, False])
def test_a_killed_grader_leaves_no_process_and_no_file(needs_make, bubblewrap):
    grader = f"""
import sys, tempfile
from pathlib import Path
from ringscope.grading.submissions.programs.janitor import Janitor
from ringscope.grading.submissions.programs.sandbox import Sandboxes, SandboxLimits, new_sandbox
base = Path(tempfile.mkdtemp())
sandboxes = Sandboxes(base, {bubblewrap}, janitor=Janitor(base))
print(new_sandbox(base / "box"), flush=True)
input()
sleep = "sleep {ENDLESS_SECONDS}"
command = ["/bin/sh", "-c", "exec 9> fifo; echo > begun; " + sleep + " & " + sleep]
sandboxes.run(command, base / "box", {LIMITS!r}, base / "printed")
"""
    pipes = dict.fromkeys(("stdin", "stdout", "stderr"), subprocess.PIPE)
    with subprocess.Popen([sys.executable, "-c", grader], text=True, **pipes) as process:
        work = Path(process.stdout.readline().strip())
        os.mkfifo(work / "begun")
        with closed_detector(work / "fifo") as gone:
            print(file=process.stdin, flush=True)
            (work / "begun").read_text()
            process.kill()
            process.stderr.read()  # until the janitor has ended, too
            assert gone()
    assert not work.parents[1].exists()


@pytest.mark.slow
def test_command_does_not_start_before_being_registered_with_the_janitor(needs_make):
    grader = f"""
import os, tempfile
from pathlib import Path
from ringscope.grading.submissions.programs.sandbox import Sandboxes, SandboxLimits, new_sandbox
class TooLate:
    def report(self, runs, group, user):
        if not os.fork():  # keeps only the pipe from the command, and reads it to its end
            process, = sandboxes._running
            process.stdin and process.stdin.close()
            print("printed:", process.stdout.read(), flush=True)
        os._exit(0)
base = Path(tempfile.mkdtemp())
print(new_sandbox(base / "box").parents[1], flush=True)
sandboxes = Sandboxes(base, False, janitor=TooLate())
sandboxes.run(["echo", "begun"], base / "box", {LIMITS!r}, base / "printed")
"""
    base, printed = subprocess.check_output([sys.executable, "-c", grader], text=True).splitlines()
    remove(Path(base))
    assert printed == "printed: b''"


# --- secrets --------------------------------------------------------------------------------------


def printed_by(sandboxes, base, script, name="box"):
    new_sandbox(base / name)
    sandboxes.run(["/bin/sh", "-c", script], base / name, LIMITS, base / "printed")
    return (base / "printed").read_text()


@UNDER_BUBBLEWRAP
def test_secrets_are_hidden_within_the_folders_that_are_shown(sandboxes, tmp_path):
    files = {"token": "SECRET", "data/runs": "SECRET", "data/tests/a": "SECRET", "lib": "public"}
    shown = written(tmp_path / "system", files)
    secrets = [shown / name for name in ("token", "data", "data/tests", "gone")]
    hiding = Sandboxes(tmp_path / "base", True, secrets)
    location = hiding.share(shown)
    message = printed_by(
        hiding, tmp_path / "base", f"cd {location}; cat token data/runs data/*/a lib"
    )
    assert ("SECRET" in message, "public" in message) == (False, True)


def test_sandbox_shows_only_tools_from_etc_and_opt(monkeypatch):
    monkeypatch.setenv("PATH", "/opt/go/bin:/opt/course/venv/bin:/opt/ringscope/bin:/usr/bin")
    monkeypatch.setattr(sys, "prefix", "/opt/ringscope")
    monkeypatch.setattr("ringscope.support.system.visible._is_reachable", lambda _: True)
    options = Visible([Path("/opt/course"), Path("/usr/share/token")]).options({})
    assert {option for option in options if option.startswith("/opt")} == {"/opt/go"}
    assert ("/etc" in options, "/usr/share/token" in options) == (False, True)


@pytest.mark.slow
@as_root
def test_program_cannot_read_files_of_the_previous_program_with_the_same_user(sandboxes, tmp_path):
    base = tmp_path / "base"
    printed_by(sandboxes, base, "echo SECRET > own; chmod -R a+rx ..", "ann")
    assert "SECRET" not in printed_by(sandboxes, base, f"cat {base}/ann/work/own", "bob")

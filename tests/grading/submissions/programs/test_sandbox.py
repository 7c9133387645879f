"""Untrusted commands in a sandbox: environment, limits, isolation, and how they end."""

import os
import shutil
import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest
from tests.grading.submissions.programs.conftest import LIMITS, UNDER_BUBBLEWRAP
from tests.waiting import ENDLESS_SECONDS, PATIENCE, wait_until

from ringscope.grading.submissions.programs.janitor import remove
from ringscope.grading.submissions.programs.sandbox import (
    KEPT_OUTPUT,
    CommandResult,
    Sandboxes,
    disk_usage,
    new_sandbox,
)
from ringscope.support.intake.files import IntakeError

if sys.platform == "win32":
    pytest.skip("there are no such limits on Windows", allow_module_level=True)

#: Runs a shell command in the sandbox; its output is in `printed`.
Shell = Callable[..., CommandResult]


@pytest.fixture
def sandbox(tmp_path: Path) -> Path:
    folder = tmp_path / "base" / "sandbox"
    new_sandbox(folder)
    return folder


@pytest.fixture
def printed(tmp_path: Path) -> Path:
    return tmp_path / "printed"


@pytest.fixture
def shell(sandboxes: Sandboxes, sandbox: Path, printed: Path) -> Shell:
    def shell(command: str, **limits: float) -> CommandResult:
        changed = LIMITS._replace(**limits)  # type: ignore[arg-type]
        return sandboxes.run(["/bin/sh", "-c", command], sandbox, changed, printed)

    return shell


@contextmanager
def closed_detector(fifo: Path) -> Iterator[Callable[[], bool]]:
    """Yield a function that waits until no process has `fifo` open for writing."""
    os.mkfifo(fifo)
    fifo.chmod(0o666)
    reader = os.open(fifo, os.O_RDONLY | os.O_NONBLOCK)

    def gone() -> bool:
        try:
            while os.read(reader, 100):
                pass
        except BlockingIOError:
            return False
        return True

    # The kernel needs a little time to end the processes.
    yield lambda: wait_until(gone, "all processes have ended")
    os.close(reader)


@pytest.mark.slow
def test_a_command_runs_in_its_folder_and_prints_into_a_file(
    shell: Shell, sandbox: Path, printed: Path
) -> None:
    outcome = shell("echo hello; echo oh >&2; echo kept > left; exit 3")
    assert (outcome.code, outcome.stopped) == (3, "")
    assert printed.read_text() == "hello\noh\n"
    assert (sandbox / "work" / "left").read_text() == "kept\n"


@pytest.mark.slow
def test_the_environment_has_no_secrets(
    shell: Shell, printed: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("SECRET_TOKEN", "s3cret")
    assert shell("env; cd $HOME && touch home && touch $TMPDIR/temporary").code == 0
    text = printed.read_text()
    assert "s3cret" not in text
    names = {line.partition("=")[0] for line in text.splitlines()}
    of_the_system = {"PWD", "OLDPWD", "SHLVL", "_", "__CF_USER_TEXT_ENCODING"}
    assert names - of_the_system == {"PATH", "HOME", "TMPDIR", "LC_ALL"}


@pytest.mark.slow
def test_standard_input_is_empty(shell: Shell) -> None:
    assert shell("if read line; then exit 1; else exit 5; fi").code == 5


@pytest.mark.slow
def test_a_crash_is_reported_as_a_signal(shell: Shell, printed: Path) -> None:
    assert shell("echo last words >&2; kill -SEGV $$").code == -11
    assert printed.read_text() == "last words\n"


@pytest.mark.slow
def test_a_command_that_ignores_signals_is_killed_at_its_time_limit(shell: Shell) -> None:
    outcome = shell("trap '' TERM INT HUP; while :; do sleep 60; done", wall=0.2)
    assert outcome.stopped == "time"
    assert outcome.seconds < PATIENCE


@pytest.mark.slow
def test_time_limit_is_extended_on_a_busy_machine(
    shell: Shell, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("os.getloadavg", lambda: (1e6, 0, 0))
    outcome = shell(f"sleep {ENDLESS_SECONDS}", wall=0.05)
    assert (outcome.stopped, outcome.seconds >= 0.49) == ("time", True)


@pytest.mark.slow
def test_processor_time_is_limited(shell: Shell) -> None:
    outcome = shell("while :; do :; done", cpu=0.1)
    assert (outcome.code, outcome.stopped) == (-24, "")  # SIGXCPU


@pytest.mark.slow
def test_beginning_and_end_of_long_output_are_kept(shell: Shell, printed: Path) -> None:
    assert shell(f"echo first; head -c {2 * LIMITS.space} /dev/zero; echo last").code == 0
    kept = printed.read_bytes()
    assert (len(kept), kept.replace(b"\0", b"")) == (2 * KEPT_OUTPUT, b"first\nlast\n")


@pytest.mark.slow
def test_a_link_in_place_of_the_folder_is_not_followed(shell: Shell, sandbox: Path) -> None:
    assert shell("cd ..; mv work other; touch other/file; ln -s other work").code == 0
    assert [*(sandbox / "work").iterdir()] == []


@pytest.mark.slow
def test_the_size_of_a_file_is_limited(shell: Shell, sandbox: Path) -> None:
    assert shell("exec yes > dbg.log").code == -25  # SIGXFSZ
    assert (sandbox / "work" / "dbg.log").stat().st_size == LIMITS.output


@pytest.mark.slow
def test_disk_space_used_by_many_files_is_limited(shell: Shell) -> None:
    endless = "i=0; while :; do i=$((i+1)); : > file-$i; done"
    assert shell(endless, space=1 << 18).stopped == "output"


@pytest.mark.slow
@pytest.mark.skipif(sys.platform == "darwin", reason="macOS does not limit memory")
def test_memory_is_limited(shell: Shell, printed: Path) -> None:
    outcome = shell("exec /usr/bin/env sort --buffer-size=1G /dev/zero", memory=1 << 28)
    assert outcome.code != 0
    assert "memory" in printed.read_text()


@pytest.mark.slow
def test_more_processes_than_allowed_cannot_be_started(shell: Shell) -> None:
    if os.geteuid() != 0:
        pytest.skip("the kernel counts all processes of an ordinary user together")
    many = f"i=0; while [ $i -lt 200 ]; do i=$((i+1)); sleep {ENDLESS_SECONDS} & done; wait"
    outcome = shell(many, processes=5)
    assert outcome.code != 0
    assert outcome.seconds < PATIENCE


@pytest.mark.slow
def test_no_process_survives_its_command(shell: Shell, sandboxes: Sandboxes, sandbox: Path) -> None:
    """Processes outside its process group are found by bubblewrap, or by their user."""
    fifo = sandbox / "work" / "fifo"
    hide = "setsid" if sandboxes.bubblewrap or os.geteuid() == 0 else ""
    hidden = f"trap '' HUP TERM; echo here >&9; exec sleep {ENDLESS_SECONDS}"
    with closed_detector(fifo) as gone:
        outcome = shell(
            f'exec 9> fifo; ({hide} sh -c "{hidden}" &) ; (nohup sh -c "{hidden}" &) ; exit 0'
        )
        assert outcome.code == 0
        assert outcome.seconds < PATIENCE
        assert gone()


@pytest.mark.slow
def test_a_missing_program_is_an_error_in_the_output(
    sandboxes: Sandboxes, sandbox: Path, printed: Path
) -> None:
    outcome = sandboxes.run(["./Application"], sandbox, LIMITS, printed)
    assert outcome.code > 0
    assert "./Application" in printed.read_text()


@pytest.mark.slow
def test_exit_code_255_is_not_a_signal(shell: Shell) -> None:
    assert shell("exit 255").code == 255  # which C programs call -1


@pytest.mark.slow
def test_stopping_the_sandboxes_stops_all_commands(shell: Shell, sandboxes: Sandboxes) -> None:
    sandboxes.stop()
    assert shell(f"sleep {ENDLESS_SECONDS}").stopped == "interrupted"


@pytest.mark.slow
@UNDER_BUBBLEWRAP
def test_a_command_cannot_write_outside_its_folder(
    shell: Shell, tmp_path: Path, sandbox: Path
) -> None:
    (tmp_path / "secret").write_text("of another student")
    tmp_path.chmod(0o777)
    assert shell(f"cat {tmp_path}/secret").code != 0
    assert shell(f"echo > {tmp_path}/outside").code != 0
    assert shell("echo > /usr/outside || echo > /outside || echo > /dev/shm/outside").code != 0
    assert shell("echo > /tmp/inside").code == 0
    assert (sandbox / "tmp" / "inside").exists()
    assert not (tmp_path / "outside").exists()


@UNDER_BUBBLEWRAP
def test_a_command_has_no_network_and_sees_no_other_processes(shell: Shell, printed: Path) -> None:
    assert shell("cat /proc/net/dev; echo /proc/[0-9]*").code == 0
    *network, processes = printed.read_text().splitlines()
    assert [line.split(":")[0].strip() for line in network if ":" in line] == ["lo"]
    assert len(processes.split()) == 2


@pytest.mark.slow
def test_a_command_cannot_get_new_privileges(shell: Shell, printed: Path) -> None:
    if not Path("/proc/self/status").exists() or not shutil.which("setpriv"):
        pytest.skip("this machine has no setpriv")
    shell("grep NoNewPrivs /proc/self/status")
    assert printed.read_text().split() == ["NoNewPrivs:", "1"]


def test_missing_protections_are_reported(sandboxes: Sandboxes) -> None:
    words = sandboxes.protections()
    if sandboxes.bubblewrap:
        assert words["network"] == "blocked"
        assert "read-only" in words["files"]
    else:
        assert "same files as its user" in words["files"]


@pytest.mark.slow
def test_the_network_is_reported_as_blocked_only_if_it_is(
    sandboxes: Sandboxes, shell: Shell, printed: Path
) -> None:
    shell("readlink /proc/self/ns/net")
    is_blocked = sys.platform == "linux" and printed.read_text().strip() != os.readlink(
        "/proc/self/ns/net"
    )
    assert sandboxes.protections()["network"].startswith("blocked") == is_blocked


@pytest.mark.slow
def test_bubblewrap_that_does_not_work_is_not_used(
    tmp_path: Path, needs_make: None, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Many containers forbid the namespaces that it needs."""
    (tmp_path / "bin").mkdir()
    (tmp_path / "bin" / "bwrap").write_text("#!/bin/sh\necho no permissions >&2; exit 1\n")
    (tmp_path / "bin" / "bwrap").chmod(0o755)
    monkeypatch.setenv("PATH", f"{tmp_path / 'bin'}:{os.environ['PATH']}")
    (tmp_path / "base").mkdir()
    assert not Sandboxes(tmp_path / "base").bubblewrap


def test_a_machine_without_make_is_an_error(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("PATH", str(tmp_path))
    (tmp_path / "base").mkdir()
    with pytest.raises(IntakeError, match="install make"):
        Sandboxes(tmp_path / "base")


def test_a_folder_made_unreadable_is_removed(tmp_path: Path) -> None:
    locked = tmp_path / "sandbox" / "locked"
    (locked / "inside").mkdir(parents=True)
    (locked / "file").touch()
    locked.chmod(0)
    outside = tmp_path / "outside"
    outside.mkdir(mode=0o755)
    (tmp_path / "sandbox" / "link").symlink_to(outside)
    remove(tmp_path / "sandbox")
    assert not (tmp_path / "sandbox").exists()
    assert outside.stat().st_mode & 0o777 == 0o755


def test_disk_usage_is_counted_up_to_a_limit(tmp_path: Path) -> None:
    (tmp_path / "sub").mkdir()
    for name in "abc":
        (tmp_path / "sub" / name).write_bytes(b"x" * 10_000)
    assert 30_000 <= disk_usage(tmp_path, 1 << 30) < 100_000
    assert 5_000 < disk_usage(tmp_path, 5_000) < 30_000


def test_disk_usage_counts_empty_files_and_does_not_follow_links(tmp_path: Path) -> None:
    for number in range(10):
        (tmp_path / str(number)).touch()
    (tmp_path / "round").symlink_to(tmp_path)
    assert 40_000 <= disk_usage(tmp_path, 1 << 30) < 80_000
    assert disk_usage(tmp_path / "missing", 1) == 0


@pytest.mark.slow
def test_error_message_of_a_failing_bubblewrap_is_reported(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    refusing = ["/bin/sh", "-c", "echo 'bwrap: Permission denied'; exit 1"]
    monkeypatch.setattr(
        "ringscope.grading.submissions.programs.sandbox._bubblewrap", lambda *_: refusing
    )
    monkeypatch.setattr(shutil, "which", lambda name: name == "bwrap")
    assert "failed (bwrap: Permission denied)" in Sandboxes(tmp_path).protections()["network"]

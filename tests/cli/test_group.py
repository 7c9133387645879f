"""What all commands share: ``--help`` at once, a sentence for each failure, and exit codes."""

import os
import re
import signal
import subprocess
import sys
from collections.abc import Iterable
from pathlib import Path

import pytest
from tests.cli.conftest import Invoke, process

from ringscope import __version__
from ringscope.checking.course.report import Report
from ringscope.cli.group import COMMANDS, EVERYDAY, main


@pytest.mark.parametrize(
    "arguments",
    [
        ["run"],
        ["run", "no-such-scenario"],
        ["run", "."],
        ["run", "read", "--seed", "-1"],
        ["run", "read", "--seed", "x"],
        ["grade", "--seed", "1", "--seeds", "1-2"],
        ["grade", "--seeds", "2-1"],
        ["grade", "--seeds", "1-2-3"],
        ["grade", "--seeds", "0-99999999"],
        ["grade", "nothing.conf"],
        ["verify"],
        ["verify", "nothing.conf"],
        ["serve", "--demo", "nothing"],
        ["serve", "--port", "70000"],
        ["dance"],
    ],
)
def test_bad_input_exits_with_2_and_an_error_message(arguments: list[str], invoke: Invoke) -> None:
    result = invoke(*arguments)
    assert result.exit_code == 2
    assert "Error: " in result.stderr
    assert "Traceback" not in result.output


def test_internal_error_is_reported_as_a_bug_with_a_traceback_only_on_request(
    invoke: Invoke, monkeypatch: pytest.MonkeyPatch, small: Path
) -> None:
    def broken(*_: object, **options: object) -> Report:
        raise ValueError("of ours")

    monkeypatch.setattr("ringscope.cli.grade.grade_seed", broken)
    result = invoke("grade", str(small))
    assert result.exit_code == 2
    assert "this is a bug in Ringscope (ValueError: of ours)" in result.stderr
    monkeypatch.setenv("RINGSCOPE_TRACEBACK", "1")
    with pytest.raises(ValueError, match="of ours"):
        invoke("grade", str(small))


def test_serve_hands_its_options_to_the_server(
    invoke: Invoke, monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    calls: list[dict[str, object]] = []
    monkeypatch.setattr("ringscope.server.web.app.serve", lambda **options: calls.append(options))
    assert invoke("serve").exit_code == 0
    arguments = ["--host", "0.0.0.0", "--port", "0", "--instance", str(tmp_path), "--demo"]
    monkeypatch.setenv("RINGSCOPE_TOKEN", "secret")
    assert invoke("serve", *arguments).exit_code == 0
    (tmp_path / "token").write_text("from a file\n")
    proxied = ["--public-url", "https://host/ringscope", "--embed-from", "https://course.example"]
    result = invoke(
        "serve", "--demo", "partition", "--token-file", str(tmp_path / "token"), *proxied
    )
    assert result.exit_code == 0
    plain = {
        "host": "127.0.0.1",
        "port": None,
        "token": None,
        "public_url": None,
        "trusted_proxies": (),
        "embed_from": (),
        "instance": None,
        "demo": None,
        "files": [],
        "node_folders": (),
        "membership": None,
        "guests": True,
        "grade_programs": False,
        "guest_programs": False,
        "secrets": [],
        "log_format": "text",
        "log_level": "warning",
    }
    assert calls[0] == plain
    elsewhere = {"host": "0.0.0.0", "port": 0, "token": "secret", "instance": tmp_path}
    assert calls[1] == plain | elsewhere | {"demo": "read"}
    assert calls[2] == plain | {
        "token": "from a file",
        "secrets": [tmp_path / "token"],
        "public_url": "https://host/ringscope",
        "embed_from": ("https://course.example",),
        "demo": "partition",
    }


def test_token_is_refused_as_a_command_line_argument(invoke: Invoke) -> None:
    """Everybody on the machine can list the commands that run."""
    result = invoke("serve", "--token", "secret")
    assert result.exit_code == 2
    assert "--token-file" in result.stderr


@pytest.mark.slow
def test_version_and_help_are_printed() -> None:
    assert process("--version").stdout == f"ringscope, version {__version__}\n"
    text = process("--help").stdout
    assert all(command in text for command in ("run", "grade", "verify", "serve"))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("commands", "heavy"),
    [([], "numpy numba flask eventlet rich plotly mmh3"), (COMMANDS, "numba flask plotly")],
)
def test_help_imports_no_heavy_package(commands: Iterable[str], heavy: str) -> None:
    code = (
        "import sys, ringscope.cli\n"
        f"for words in [[], *([one] for one in {list(commands)})]:\n"
        "    ringscope.cli.main([*words, '--help'], standalone_mode=False)\n"
        f"print(sorted(set({heavy.split()}) & set(sys.modules)))"
    )
    command = [sys.executable, "-c", code]
    output = subprocess.run(command, capture_output=True, text=True, check=True).stdout
    assert output.splitlines()[-1] == "[]"


@pytest.mark.slow
def test_closed_output_pipe_causes_no_traceback(small: Path) -> None:
    command = [sys.executable, "-m", "ringscope.cli", "grade", str(small), "--json"]
    child = subprocess.Popen(
        [*command, "--seeds", "1-30"], stdout=subprocess.PIPE, stderr=subprocess.PIPE
    )
    assert child.stdout is not None
    assert child.stderr is not None
    child.stdout.close()
    complaint = child.stderr.read()
    child.stderr.close()
    assert child.wait() == 1
    assert complaint == b""


@pytest.mark.slow
@pytest.mark.posix("a signal to a group of processes")
def test_grading_stopped_by_ctrl_c_prints_one_line_and_exits_with_130(small: Path) -> None:
    command = [sys.executable, "-m", "ringscope.cli", "grade", str(small), "--json"]
    child = subprocess.Popen(
        [*command, "--seeds", "1-100000", "--jobs", "2"],
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        start_new_session=True,  # so that its own processes, too, hear what we send
    )
    assert child.stdout is not None
    assert child.stdout.readline().startswith(b'{"seed":1,')
    os.killpg(child.pid, signal.SIGINT)
    _, complaint = child.communicate()
    assert child.returncode == 130
    assert complaint == b"Error: stopped by Ctrl-C; the output written so far is incomplete\n"


@pytest.mark.release
@pytest.mark.posix("a signal to a group of processes")
def test_a_search_stopped_by_ctrl_c_still_counts_its_schedules(tmp_path: Path) -> None:
    words = "hunt --rules 6 --faults growth --findings 99 --schedules 99999 --jobs 2 --json"
    child = subprocess.Popen(
        [sys.executable, "-m", "ringscope.cli", *words.split()],
        stdout=subprocess.PIPE, stderr=subprocess.PIPE, cwd=tmp_path, start_new_session=True,
    )  # fmt: skip
    assert child.stdout is not None
    assert child.stdout.readline().startswith(b"{")
    os.killpg(child.pid, signal.SIGINT)
    _, complaint = child.communicate()  # waits for the workers too, which hold the pipes
    assert child.returncode == 130
    assert re.match(rb"stopped by Ctrl-C\n\d+ schedules? in", complaint)
    assert b"Traceback" not in complaint


def test_the_help_describes_the_everyday_commands_and_names_the_others(invoke: Invoke) -> None:
    described, named = invoke("--help").stdout.split("More commands")
    everyday = re.findall(r"(?m)^  ([a-z-]+)  +[A-Z]", described.partition("Watch")[2])
    assert " ".join(everyday) == "serve run why grade grade-program new hunt debug manual"
    assert sorted([*everyday, *named.partition(":")[2].replace(",", " ").split()]) == [*COMMANDS]


@pytest.mark.parametrize("name", COMMANDS)
def test_the_help_of_a_command_has_each_option_once(name: str, invoke: Invoke) -> None:
    listed = re.findall(r"(?m)^  (--[\w-]+)", invoke(name, "--help").stdout.split("Options:")[1])
    flags = [
        param.opts[0] for param in main.get_command(None, name).params if param.opts[0][0] == "-"
    ]
    assert sorted(listed) == sorted(flags)
    first = next((some[name] for some in EVERYDAY.values() if name in some), ())
    assert listed[: len(first)] == [*first]

"""What commands print: the same bytes into a pipe, and commands that the shell reads back."""

import json
import os
import shutil
import subprocess
import sys
from base64 import b64encode

import pytest

from ringscope.support.parallel.start import python_command
from ringscope.support.system import shell

WORDS = [
    "read", "--seed", "7", "-7", r"C:\Users\Zoë\store.py", r".\my node.py", "Ann's.conf", "Ann’s",
    "$HOME", "a,b", "@all", "(1).conf", "a;b", "a&b", "#1", "`n", "-x.conf", "T_FAIL=5", "{x}",
    "007", "1e3", "0x10", "1kb", "~", "*.conf", "日本.conf",
]  # fmt: skip
ARGUMENTS = "import json, sys; print(json.dumps(sys.argv[1:]))"
POWERSHELL = shutil.which("pwsh")


@pytest.fixture
def on_windows(monkeypatch):
    monkeypatch.setattr(shell, "IS_WINDOWS", True)


@pytest.mark.usefixtures("on_windows")
@pytest.mark.parametrize(
    ("word", "written"),
    [
        (r"C:\Users\Zoë\store.py", r"C:\Users\Zoë\store.py"),
        ("--seed", "--seed"),
        (r"my nodes\store.py", r"'my nodes\store.py'"),
        ("Ann's ’$x", "'Ann''s ’’$x'"),
        ("-x.conf", "'-x.conf'"),
        ("my logs\\", "'my logs/'"),
    ],
)
def test_word_is_quoted_for_powershell_only_if_needed(word, written):
    assert shell.command_line(["ringscope", word]) == f"ringscope {written}"


@pytest.mark.release
@pytest.mark.skipif(not POWERSHELL, reason="PowerShell 7 is not installed")
@pytest.mark.usefixtures("on_windows")
def test_powershell_reads_back_each_word():
    line = "& " + shell.command_line([sys.executable, "-c", ARGUMENTS, *WORDS])
    command = [POWERSHELL, "-NoProfile", "-EncodedCommand", b64encode(line.encode("utf-16-le"))]
    assert json.loads(subprocess.check_output(map(os.fsdecode, command))) == WORDS


@pytest.mark.posix("sh")
def test_sh_reads_back_each_word():
    line = shell.command_line([sys.executable, "-c", ARGUMENTS, *WORDS])
    assert json.loads(subprocess.check_output(["sh", "-c", line])) == WORDS


@pytest.mark.slow
@pytest.mark.parametrize("code_page", ["cp1252", "cp437"])
def test_a_pipe_gets_utf_8_and_line_feeds_whatever_the_code_page(code_page, tmp_path):
    (conf := tmp_path / "Zoë 日本.conf").write_bytes(b"MAX_NNB: 10\r\nCRUD_TEST: CREATE\r\n")
    graded, refused = (
        subprocess.run(
            python_command("ringscope.cli", "grade", "--table", str(file)),
            env=os.environ | {"PYTHONIOENCODING": code_page}, capture_output=True,
        )
        for file in (conf, tmp_path / "Zoë 日本 2.conf")
    )  # fmt: skip
    assert (graded.returncode, refused.returncode) == (0, 2)
    assert {*"┏日ë"} <= {*graded.stdout.decode()}
    assert "Zoë 日本 2.conf" in refused.stderr.decode()
    assert b"\r" not in graded.stdout + refused.stderr


@pytest.mark.slow
def test_closing_the_output_pipe_early_prints_no_error():
    command = python_command("ringscope.cli", "export", "read", "--format", "jsonl")
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE) as export:
        assert export.stdout.readline().startswith(b'{"event"')
        export.stdout.close()
        assert b"rror" not in export.stderr.read()
    assert export.returncode == 1

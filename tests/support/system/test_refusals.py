"""What needs POSIX says so on Windows, in one sentence and before any work."""

import shutil
import subprocess
import sys
from pathlib import Path

import pytest
from click.testing import CliRunner

from ringscope.cli import main
from ringscope.grading.submissions.programs.batch import Batch
from ringscope.grading.submissions.programs.machine_failures import GraderError
from ringscope.support import system

ADVICE = "needs Linux or macOS; on Windows, use WSL or a Linux container"
PROGRAM = 'import ringscope as rs\n\nclass Peer(rs.Program):\n    command = "peer.py"\n'


@pytest.fixture(autouse=True)
def on_windows(tmp_path, monkeypatch):
    """Copies that no other test has loaded, since a process keeps the code that it has built."""
    monkeypatch.setattr(system, "IS_WINDOWS", True)
    monkeypatch.chdir(tmp_path)
    shutil.copytree(
        Path(__file__).parents[2] / "peers/cpp" / "solution", "cpp", copy_function=shutil.copy
    )
    with open("cpp/MP1Node.cpp", "a") as source:
        source.write("// refused\n")
    Path("peer.py").write_text("import socket\n")
    Path("program.py").write_text(PROGRAM)


@pytest.mark.parametrize(
    "command",
    [
        "run cpp", "grade cpp", "why cpp --failed", "hunt cpp", "verify cpp",
        "debug cpp", "run read --node cpp", "run program.py", "hunt program.py",
        "grade-program cpp", "serve --grade-programs", "serve --guest-programs", "bench",
    ],
)  # fmt: skip
def test_posix_only_command_on_windows_points_to_wsl(command):
    result = CliRunner().invoke(main, command.split())
    assert result.exit_code == 2
    [sentence] = result.output.splitlines()
    assert sentence.endswith(ADVICE)


def test_new_program_writes_its_files_and_points_to_wsl():
    result = CliRunner().invoke(main, ["new", "program", "--example"])
    assert (result.exit_code, Path("heartbeat").is_dir()) == (0, True)
    assert ADVICE in result.stderr


def test_grader_library_on_windows_points_to_wsl():
    with pytest.raises(GraderError, match=ADVICE):
        Batch([], options=None, jobs=1)


#: These run only behind a refusal, or only in a browser.
NOT_ON_WINDOWS = ("benchmarks.", "peers.programs.guest.", "server.static_site.browser.")
IMPORT_ALL = f"""
import importlib, pathlib, ringscope
top = pathlib.Path(ringscope.__file__).parent
for file in sorted(top.rglob("[!_]*.py")):
    name = ".".join(file.relative_to(top).with_suffix("").parts)
    if not name.startswith(("testcases.", "manual.", *{NOT_ON_WINDOWS})):
        importlib.import_module("ringscope." + name)
        print(name)
"""


@pytest.mark.slow
@pytest.mark.skipif(sys.platform != "win32", reason="only Windows lacks the modules of POSIX")
def test_all_portable_modules_can_be_imported_on_windows():
    assert b"server.web.app" in subprocess.check_output([sys.executable, "-c", IMPORT_ALL])


@pytest.mark.slow
def test_the_code_for_windows_has_the_right_types(tmp_path):
    """`make test` checks the types as on Linux, where mypy skips that code."""
    api = pytest.importorskip("mypy.api")
    package = str(Path(system.__file__).parent)
    options = [
        "--strict",
        "--platform=win32",
        "--follow-imports=skip",
        f"--config-file={Path(__file__).parents[3] / 'pyproject.toml'}",
    ]
    assert api.run([*options, package])[0].startswith("Success")

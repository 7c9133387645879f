"""A cache, a full disk or a kill costs time or gets a sentence; the student is never blamed."""

import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

import psutil
import pytest
from tests.peers.cpp.conftest import SOLUTION, edited, events_of, scenario_of

from ringscope.events import NodeFailed, OperationEnded
from ringscope.peers.cpp import cache
from ringscope.peers.cpp.build import build
from ringscope.peers.cpp.compiler_errors import BuildError
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario import ScenarioError
from ringscope.simulation.scenario.with_node import node_code
from ringscope.support.scratch import ScratchFolder

pytestmark = pytest.mark.slow
FULL = "echo 'fatal error: cannot write PCH file: No space left on device'; exit 1"


def use_compiler(folder: Path, monkeypatch: pytest.MonkeyPatch, first: str) -> None:
    """Let the shell's commands `first` precede each call of the compiler."""
    script = folder / "compiler"
    script.write_text(f'#!/bin/sh\n[ "$1" = -v ] || {{ {first}; }}\nexec c++ "$@"\n')
    script.chmod(0o755)
    monkeypatch.setenv("CXX", str(script))


@pytest.mark.release
def test_damaged_cache_files_are_rebuilt(tmp_path: Path, monkeypatch) -> None:
    monkeypatch.setenv(cache.CACHE_VARIABLE, str(tmp_path / "cache"))
    folder = edited(tmp_path / "damaged")
    node_code(folder).prepare()
    for file in (tmp_path / "cache").glob("*/*"):
        if file.suffix != ".seal":
            os.truncate(file, file.stat().st_size // 2)
    build("damaged", node_code(folder).sources)
    [ended] = events_of(scenario_of(folder, "AT 55 CREATE a 1", 60), OperationEnded, NodeFailed)
    assert ended.outcome == "success"


@pytest.mark.parametrize(
    ("fault", "why"), [(FULL, "disk was full"), ("kill -9 $$", "from outside")]
)
def test_machine_failure_while_compiling_is_not_reported_as_a_build_error(
    tmp_path, monkeypatch, fault, why
) -> None:
    use_compiler(tmp_path, monkeypatch, fault)
    with pytest.raises(ScenarioError, match=f"this machine cannot .*{why}.*TMPDIR") as raised:
        build("mine", node_code(SOLUTION).sources)
    assert not isinstance(raised.value, BuildError)


@pytest.mark.release
@pytest.mark.skipif(not shutil.which("clang++"), reason="needs clang")
def test_a_header_that_is_older_than_the_system_is_precompiled_again(tmp_path, monkeypatch):
    (system := tmp_path / "system").mkdir()
    (system / "math.h").write_text("#include_next <math.h>\n")
    monkeypatch.setenv("CXX", f"clang++ -I{system}")
    monkeypatch.setenv(cache.CACHE_VARIABLE, str(tmp_path / "cache"))
    build("mine", node_code(SOLUTION).sources)
    (system / "math.h").write_text("// updated\n#include_next <math.h>\n")
    changed = edited(tmp_path / "mine", old="TIMEOUT = 10", new="TIMEOUT = 12")
    assert tmp_path in build("mine", node_code(changed).sources).program.parents


def test_folder_of_a_killed_build_is_removed_by_the_next_build(tmp_path: Path, monkeypatch) -> None:
    monkeypatch.setattr(tempfile, "tempdir", str(tmp_path))
    script = (
        "import os; from ringscope.support.scratch import ScratchFolder\n"
        "with ScratchFolder() as folder: (folder / 'a.cpp').touch(); os.kill(os.getpid(), 9)"
    )
    with ScratchFolder() as in_use:
        (in_use / "a.cpp").touch()
        subprocess.run([sys.executable, "-c", script], env=os.environ | {"TMPDIR": str(tmp_path)})
        assert len([*tmp_path.glob("ringscope-scratch-*")]) == 2
        with ScratchFolder() as new:
            assert {*tmp_path.glob("ringscope-scratch-*")} == {in_use, new}


def test_a_kill_from_outside_is_no_crash_of_the_code() -> None:
    cluster = RunInputs.of(scenario_of(SOLUTION)).cluster()
    cluster.step()
    started = psutil.Process(cluster.hosting._process._processes[0].pid)
    *_, program = started, *started.children(recursive=True)  # It may be in a sandbox.
    program.kill()
    with pytest.raises(ScenarioError, match="code is not the cause: it was killed from outside"):
        cluster.step()

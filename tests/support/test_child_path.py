"""A child process finds Ringscope and its packages where its parent does, and nothing else."""

import json
import subprocess
import sys
import sysconfig
import venv
from pathlib import Path

import pytest

import ringscope
from ringscope.support.parallel.start import python_command

HOME = str(Path(ringscope.__file__).parents[1])
USER = """
import sys
sys.path += sys.argv[1:]
import ringscope as rs
from ringscope.support.parallel.pool import ProcessPool
with ProcessPool(1) as pool:
    assert pool.submit(abs, -1).result() == 1
rs.serve("MAX_NNB: 251\\nTICKS: 5\\n", paused=True).step()  # A large run has its own process.
"""


@pytest.mark.slow
@pytest.mark.release
def test_workers_and_servers_start_if_the_packages_were_appended_to_the_path(tmp_path):
    venv.create(tmp_path / "bare")
    python = Path(sysconfig.get_path("scripts", "venv", {"base": tmp_path / "bare"}), "python")
    command = [python, "-c", USER, HOME, sysconfig.get_path("purelib")]
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True)
    assert done.returncode == 0, done.stderr


def test_child_gets_only_installation_folders_and_keeps_their_order(tmp_path, monkeypatch):
    work, solution, early, late = (tmp_path / name for name in ("work", "solution", "a b", "late"))
    solution.mkdir()
    for folder in work, early, late:
        (folder / "package-1.dist-info").mkdir(parents=True)
    (late / "show.py").write_text("import json, sys; print(json.dumps([sys.argv[1:], sys.path]))")
    monkeypatch.chdir(work)
    path = ["", str(work), str(solution), "../a b", *sys.path, str(late), str(tmp_path / "gone")]
    monkeypatch.setattr(sys, "path", path)
    arguments, found = json.loads(subprocess.check_output(python_command("show", "-m", "")))
    assert arguments == ["-m", ""]
    order = [sysconfig.get_path("stdlib"), str(early), sysconfig.get_path("purelib"), str(late)]
    assert [entry for entry in found if entry in order or str(tmp_path) in entry] == order
    assert "" not in found

"""A save that the machine spoils is shown, loses no other save, and is tried again."""

import errno
import os
import subprocess
import sys
from contextlib import closing

import pytest
from tests.server.conftest import full_disk

from ringscope.server.jobs.gradings import grade_seeds
from ringscope.server.jobs.worker import as_problems
from ringscope.server.problems import ProblemError
from ringscope.server.storage import served_files
from ringscope.server.storage.served_files import FileOffer, ServedFiles

NODE = "import ringscope as rs\nclass Own(rs.Node):\n    def tick(self): self.version = {}\n"
WITH_DATA = "from pathlib import Path\nPath(__file__).with_name('data.txt').read_text()\n" + NODE


@pytest.mark.parametrize("source", [NODE, WITH_DATA])
@pytest.mark.posix("a limit on the size of files")
def test_file_saved_on_a_full_disk_is_loaded_once_space_is_free(tmp_path, monkeypatch, source):
    monkeypatch.setattr(served_files, "RETRY_SECONDS", 0)
    node, conf = tmp_path / "own.py", tmp_path / "plain.conf"
    (tmp_path / "data.txt").write_text("data")
    node.write_text(source.format(1))
    conf.write_text("MAX_NNB: 2\n")
    with closing(ServedFiles(FileOffer([node, conf]), tmp_path / "kept")) as files:
        before = files.all().files
        node.write_text(source.format(22))
        conf.write_text("MAX_NNB: 3\n\n")
        with full_disk():
            files.refresh()
        spoilt, other = files.all().files
        assert "File too large" in spoilt.error
        assert (spoilt.node, files.scenarios[conf].peers) == (before[0].node, 3)
        files.refresh()
        fixed, _ = files.all().files
        assert fixed.error is other.error is None
        assert fixed.node != before[0].node


@pytest.mark.parametrize(
    ("source", "line"),
    [
        (NODE.format("= 1"), 3),
        (NODE.format(1) + "1 / 0\n", 4),
        (NODE.format(1) + "    async def start(self): pass\n", 4),
        (NODE.format(1) + "    def on_tick(self): pass\n", 4),
        ("import helper\n" + NODE.format(1), None),
        ("# own.py:1 has no node\n", None),
    ],
)
def test_load_error_includes_the_faulty_line_of_the_served_file(tmp_path, source, line):
    (tmp_path / "helper.py").write_text("raise ValueError('see own.py:2')\n")
    (node := tmp_path / "own.py").write_text(source)
    with closing(ServedFiles(FileOffer([node]), tmp_path / "kept")) as files:
        [file] = files.all().files
    assert file.error
    assert file.line == line


def test_load_error_is_logged_once_unless_the_serve_command_prints_it(tmp_path, caplog):
    named = tmp_path / "named.py"
    found = tmp_path / "found.py"
    for path in named, found:
        path.write_text(NODE.format(1) + "1 / 0\n")
    with closing(ServedFiles(FileOffer([named], [tmp_path]), tmp_path / "kept")) as files:
        logged = [files.all().files[1].error]
        assert caplog.messages == logged
        named.write_text(NODE.format(22) + "1 / 0\n")
        files.refresh()
        assert caplog.messages == logged
        named.write_text(NODE.format("= 1"))
        files.refresh()
        assert caplog.messages == [*logged, files.named()[0].error]


def test_scenario_depends_on_the_file_of_its_node_even_if_that_never_loaded(tmp_path):
    paths = [tmp_path / name for name in ("first.py", "other.py", "plain.conf", "chosen.conf")]
    first, other, plain, chosen = paths
    first.write_text(NODE.format(1))
    plain.write_text("MAX_NNB: 2\n")
    chosen.write_text("MAX_NNB: 2\nNODE: other\n")
    with closing(ServedFiles(FileOffer(paths), tmp_path / "kept")) as files:
        assert files.list_files_of_scenario("plain", None) == [first, plain]
        assert files.list_files_of_run(files.scenarios[plain]) == [first, plain]
        assert files.list_files_of_scenario("chosen", None) == [other, chosen]
        assert files.list_files_of_scenario("chosen", "first") == [chosen]
        assert files.list_files_of_node("plain") == []
        assert files.find_failed(paths).file == "other.py"


LOAD = """
import os, pathlib, sys
from ringscope.peers.python.loading.files import load_node
load_node(pathlib.Path("own.py"))
if sys.argv[1:]:
    os.kill(os.getpid(), 9)
"""


@pytest.mark.slow
def test_new_process_removes_the_temporary_copies_of_a_killed_process(tmp_path):
    (tmp_path / "data.txt").write_text("data")
    (tmp_path / "own.py").write_text(WITH_DATA.format(1))
    (temporary := tmp_path / "temporary").mkdir()
    options = {"cwd": tmp_path, "env": os.environ | {"TMPDIR": str(temporary)}, "check": False}
    subprocess.run([sys.executable, "-c", LOAD, "kill"], **options)
    assert [*temporary.rglob("data.txt")]
    subprocess.run([sys.executable, "-c", LOAD], **options)
    assert [*temporary.iterdir()] == []


def test_full_disk_in_a_worker_is_reported_as_status_507():
    with pytest.raises(ProblemError) as raised, as_problems(grade_seeds([], 1, 1)):
        raise OSError(errno.ENOSPC, "No space left on device")
    assert raised.value.problem.status == 507

"""Files that others hold, locks on folders, and the user's cache."""

import os
import subprocess
import sys
from pathlib import Path

import pytest

from ringscope import system
from ringscope.nodes.scratch import ScratchFolder
from ringscope.output import replace_file
from ringscope.system import files

only_windows = pytest.mark.skipif(not system.IS_WINDOWS, reason="POSIX replaces an open file")


@only_windows
def test_file_is_replaced_as_soon_as_its_reader_closes(tmp_path, monkeypatch):
    (file := tmp_path / "grades.csv").write_bytes(b"old")
    with file.open("rb") as reader:
        monkeypatch.setattr(files.time, "sleep", lambda _: reader.close())
        replace_file(file, b"new")
        assert reader.closed
    assert file.read_bytes() == b"new"


@only_windows
def test_a_file_that_stays_open_is_kept_and_named(tmp_path, monkeypatch):
    (file := tmp_path / "grades.csv").write_bytes(b"old")
    monkeypatch.setattr(files.time, "sleep", lambda _: None)
    with file.open("rb"), pytest.raises(PermissionError) as refusal:
        replace_file(file, b"new")
    assert refusal.value.filename == str(file)
    assert files.describe_os_error(refusal.value).endswith("has the file open, close it")
    assert {path.name: path.read_bytes() for path in tmp_path.iterdir()} == {"grades.csv": b"old"}


def test_a_folder_has_one_lock_at_a_time(tmp_path):
    lock = files.lock_folder(tmp_path)
    with pytest.raises(BlockingIOError):
        files.lock_folder(tmp_path)
    os.close(lock)
    os.close(files.lock_folder(tmp_path))
    assert [*tmp_path.iterdir()] == []


def test_can_create_in_leaves_no_file_behind(tmp_path):
    assert files.can_create_in(tmp_path)
    assert not files.can_create_in(tmp_path / "missing")
    assert [*tmp_path.iterdir()] == []


KILLED = """
import os
from ringscope.nodes.scratch import ScratchFolder
with ScratchFolder() as folder:
    (folder / "left").touch()
    os._exit(0)
"""


def test_scratch_folder_of_a_killed_process_is_removed_but_a_used_folder_is_kept(
    tmp_path, monkeypatch
):
    monkeypatch.setenv("TMPDIR", str(tmp_path))
    monkeypatch.setattr("tempfile.tempdir", str(tmp_path))
    with ScratchFolder() as in_use:
        (in_use / "mine").touch()
        subprocess.run([sys.executable, "-c", KILLED], check=True)
        assert len([*tmp_path.glob("*/left")]) == 1
        with ScratchFolder() as new:
            assert {*tmp_path.iterdir()} == {in_use, new}
    assert [*tmp_path.iterdir()] == []


@pytest.mark.parametrize("is_windows", [True, False])
def test_the_cache_is_where_the_system_keeps_caches(is_windows, tmp_path, monkeypatch):
    monkeypatch.setattr(files, "IS_WINDOWS", is_windows)
    monkeypatch.setenv("LOCALAPPDATA", str(tmp_path))
    monkeypatch.setenv("XDG_CACHE_HOME", "relative")
    assert files.user_cache() == (tmp_path if is_windows else Path.home() / ".cache")
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "moved"))
    assert files.user_cache() == tmp_path / "moved"


def test_a_second_holder_of_a_lock_waits_for_the_first_and_says_so(tmp_path, capsys):
    first, sleeps = files.lock_folder(tmp_path), []

    def sleep(seconds):
        sleeps.append(seconds)
        if len(sleeps) == 3:
            os.close(first)

    with files.holding_lock(tmp_path, "notice", sleep):
        assert (files.is_locked(tmp_path), len(sleeps)) == (True, 3)
    assert capsys.readouterr().err == "notice\n"
    assert not files.is_locked(tmp_path)


def test_a_lock_file_without_an_owner_and_a_missing_folder_are_not_locked(tmp_path):
    (tmp_path / ".lock").touch()
    assert (files.is_locked(tmp_path), files.is_locked(tmp_path / "missing")) == (False, False)
    os.close(files.lock_folder(tmp_path))

"""Files that others hold, locks on folders, and the user's cache."""

import runpy
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from tests.waiting import wait_until

from ringscope.support import system
from ringscope.support.output import replace_file
from ringscope.support.scratch import ScratchFolder
from ringscope.support.system import files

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


def test_a_file_has_one_lock_at_a_time(tmp_path):
    lock = files.lock_file(tmp_path / "lock")
    with pytest.raises(TimeoutError):
        files.lock_file(tmp_path / "lock")
    lock.release()
    files.lock_file(tmp_path / "lock").release()


def test_can_create_in_leaves_no_file_behind(tmp_path):
    assert files.can_create_in(tmp_path)
    assert not files.can_create_in(tmp_path / "missing")
    assert [*tmp_path.iterdir()] == []


KILLED = """
import os
from ringscope.support.scratch import ScratchFolder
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


@pytest.mark.slow
def test_a_second_holder_of_a_lock_waits_for_the_first_and_says_so(tmp_path, capsys):
    def hold():
        with files.holding_lock(tmp_path, "notice"):
            return files.is_locked(tmp_path)

    with ThreadPoolExecutor() as pool, files.holding_lock(tmp_path, "no notice"):
        second = pool.submit(hold)
        wait_until(lambda: capsys.readouterr().err.startswith("notice"), "the second holder waits")
        assert not second.done()
    assert second.result()
    assert not files.is_locked(tmp_path)


def test_a_lock_file_without_an_owner_and_a_missing_folder_are_not_locked(tmp_path):
    (tmp_path / ".lock").touch()
    assert (files.is_locked(tmp_path), files.is_locked(tmp_path / "missing")) == (False, False)
    files.lock_file(tmp_path / ".lock").release()


def test_checking_for_a_lock_leaves_no_file_behind(tmp_path):
    assert not files.is_locked(tmp_path)
    assert [*tmp_path.iterdir()] == []


@pytest.mark.slow
def test_the_lock_of_make_py_and_the_lock_of_the_package_exclude_each_other(tmp_path):
    make = runpy.run_path(str(Path(__file__).parents[3] / "make.py"))
    with make["locked"](tmp_path, "working"):
        assert files.is_locked(tmp_path)
    assert not files.is_locked(tmp_path)
    with files.holding_lock(tmp_path, ""), (tmp_path / files.LOCK_FILE).open("rb") as file:
        assert not make["try_lock"](file)

"""The replies of peers are cached in memory, and shared with other workers through files."""

import os

import pytest

from ringscope.peers.programs import machine, tape
from ringscope.peers.programs.tape import Tape, TapeFile

A, B, C = (letter * 16 for letter in (b"a", b"b", b"c"))


def test_a_full_tape_evicts_its_oldest_replies(monkeypatch):
    monkeypatch.setattr(tape, "_CAPACITY_BYTES", 2 * (200 + 3))
    cache = Tape()
    for key, reply in (A, b"one"), (A, b"other"), (B, b"two"):
        cache.add(key, reply)
    assert cache.replies == {A: b"one", B: b"two"}
    cache.add(C, b"six")
    assert list(cache.replies) == [B, C]


def test_a_tape_reads_each_complete_entry_of_a_file_once(tmp_path):
    file, cache = TapeFile(tmp_path), Tape()
    file.add(A, b"one")
    file.add(B, b"two")
    whole = (tmp_path / "tape").read_bytes()
    (tmp_path / "tape").write_bytes(whole[:-1])
    cache.read([tmp_path / "gone", tmp_path])
    assert cache.replies == {A: b"one"}
    cache.replies.clear()
    (tmp_path / "tape").write_bytes(whole)
    cache.read([tmp_path])
    assert cache.replies == {B: b"two"}


def test_the_file_of_another_user_is_not_read(tmp_path, monkeypatch):
    TapeFile(tmp_path).add(A, b"one")
    monkeypatch.setattr(os, "geteuid", lambda: -1)
    (cache := Tape()).read([tmp_path])
    assert cache.replies == {}


@pytest.mark.parametrize(("second", "keys"), [(b"two", [A, B]), (b"four", [A])])
def test_nothing_follows_a_reply_that_does_not_fit_into_the_file(
    tmp_path, monkeypatch, second, keys
):
    monkeypatch.setattr(tape, "_FILE_CAPACITY_BYTES", 2 * (20 + 3))
    file = TapeFile(tmp_path)
    for key, reply in (A, b"one"), (B, second), (C, b""):
        file.add(key, reply)
    (cache := Tape()).read([tmp_path])
    assert list(cache.replies) == keys


def test_siblings_are_other_workers_with_the_same_version(tmp_path, monkeypatch):
    monkeypatch.setattr(machine, "gettempdir", lambda: str(tmp_path))
    workers = ("a@1", 0), ("a@1", os.getpid()), ("a@2", 0)
    folders = [tmp_path / f"{machine._family(version)}-{pid}-x" for version, pid in workers]
    for folder in folders:
        folder.mkdir()
    assert machine.folders_of_siblings("a@1") == folders[:1]


def test_the_machines_of_the_two_most_recently_used_versions_are_kept(monkeypatch):
    started = []
    monkeypatch.setattr(machine, "_MACHINES", {})
    monkeypatch.setattr(machine, "Machine", lambda reference, *_: started.append(reference))
    for reference in "abacab":
        machine.machine_of(reference, None, None)
    assert started == list("abcb")

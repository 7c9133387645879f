"""The cache of compiled files can make a build slower, but never wrong."""

import os
from pathlib import Path

import pytest

from ringscope.peers.cpp import cache


@pytest.fixture(autouse=True)
def empty_cache(tmp_path, monkeypatch):
    monkeypatch.setenv(cache.CACHE_VARIABLE, str(tmp_path))


@pytest.mark.parametrize("damaged", ["unit.o", "unit.o.seal"])
def test_a_note_is_returned_only_while_its_file_and_its_seal_are_intact(tmp_path, damaged):
    path = tmp_path / "unit.o"
    assert cache.read_note(path) is None
    draft = cache.draft_of(path)
    draft.write_bytes(b"code")
    cache.keep(draft, path, "a warning")
    assert cache.read_note(path) == "a warning"
    assert sorted(os.listdir(tmp_path)) == ["unit.o", "unit.o.seal"]
    with (tmp_path / damaged).open("ab") as file:
        file.write(b"!")
    assert cache.read_note(path) is None


def test_a_text_is_recalled_only_with_the_same_inputs():
    cache.remember("text", "layouts", 1)
    assert (cache.recall("layouts", 1), cache.recall("layouts", 2)) == ("text", None)


def test_an_entry_is_in_the_given_root_or_else_in_the_cache(tmp_path):
    assert cache.entry("key").parent == tmp_path
    assert cache.entry("key", root=tmp_path / "spare").parent == tmp_path / "spare"


@pytest.mark.parametrize(("capacity", "is_kept"), [(4106, True), (4105, False)])
def test_an_entry_takes_the_size_of_its_files_and_one_block(capacity, is_kept):
    folder = cache.entry("key")
    (folder / "unit.o").write_bytes(bytes(10))
    cache.trim(capacity)
    assert folder.exists() == is_kept


def test_cache_evicts_the_least_recently_used_entries(tmp_path: Path, monkeypatch) -> None:
    monkeypatch.setenv(cache.CACHE_VARIABLE, str(tmp_path))
    (tmp_path / "notes").mkdir()
    entries = [cache.entry(number) for number in range(4)]
    for age, folder in enumerate(entries):
        (folder / "unit.o").write_bytes(bytes(100_000))
        os.utime(folder, (age, age))
    cache.entry(0)
    cache.trim(250_000)
    assert sorted(tmp_path.iterdir()) == sorted([entries[0], entries[3], tmp_path / "notes"])


def test_the_cache_is_where_the_system_keeps_caches(tmp_path: Path, monkeypatch) -> None:
    for name in cache.CACHE_VARIABLE, "NUMBA_CACHE_DIR":
        monkeypatch.delenv(name, raising=False)
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))
    assert cache.cache_root() == tmp_path / "ringscope" / "cpp"

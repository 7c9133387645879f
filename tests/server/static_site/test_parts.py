"""The parts of the static site that need no browser."""

import subprocess
import sys
from contextlib import closing, suppress
from pathlib import Path

import mmh3
import msgspec
import numpy as np
import pytest
from hypothesis import given
from hypothesis import strategies as st

from ringscope.server.limits import ServerLimits
from ringscope.server.runtime import Runtime
from ringscope.server.static_site.browser import mmh3 as stand_in
from ringscope.server.static_site.browser.journal import restore_database
from ringscope.server.static_site.browser.workers import InlineWorkerPool
from ringscope.server.static_site.javascript import TranslationError, all_kernels, translate
from ringscope.server.storage.open_database import open_database


@pytest.mark.slow
@given(st.binary(min_size=40, max_size=40), st.integers(0, 40), st.integers(0, 2**32 - 1))
def test_browser_hashes_equal_the_hashes_of_mmh3(data: bytes, length: int, seed: int) -> None:
    key = data[:length]
    assert stand_in.hash(key, seed, signed=False) == mmh3.hash(key, seed, signed=False)
    assert stand_in.hash64(key, seed, signed=False) == mmh3.hash64(key, seed, signed=False)


#: Imports the site's engine as a browser does, but with dummies for the bridge to JavaScript.
LOAD_ENGINE = """
import sys
from unittest.mock import MagicMock
sys.modules |= dict.fromkeys(["bridge", "pyodide", "pyodide.ffi"], MagicMock())
from ringscope.server.static_site.browser.start import load_engine
load_engine()
"""


@pytest.mark.slow
def test_the_engine_can_be_imported_without_the_kernel_package() -> None:
    subprocess.run([sys.executable, "-c", LOAD_ENGINE], check=True)


@pytest.mark.slow
def test_every_kernel_can_be_translated_to_javascript() -> None:
    script = translate(all_kernels())
    for protocol in "gossip", "all_to_all":
        assert f"run_ticks-ringscope.peers.membership.{protocol}" in script


#: Looks up each protocol's loops as a browser does, in the translation that is read from stdin.
FIND_LOOPS = """
script = sys.stdin.read()
sys.modules["bridge"].findKernel = lambda name: f'"{name}":' in script
from ringscope.peers.membership.registry import PROTOCOLS
from ringscope.simulation.member_lists import _ticks
from ringscope.simulation.old_rules.member_lists import get_old_loop
for name in PROTOCOLS:
    _ticks(name)
    get_old_loop(name)
"""


@pytest.mark.slow
def test_the_browser_finds_the_translated_loop_of_each_protocol() -> None:
    command = [sys.executable, "-c", LOAD_ENGINE + FIND_LOOPS]
    subprocess.run(command, input=translate(all_kernels()), text=True, check=True)


def halve(row):
    return row[0] / 2


def accumulate(row):
    return np.cumsum(row)


@pytest.mark.parametrize(("kernel", "named"), [(halve, "/ 2"), (accumulate, "np.cumsum")])
def test_translation_error_names_the_unsupported_code(kernel: object, named: str) -> None:
    with pytest.raises(TranslationError, match=named):
        translate([kernel])


def test_the_commits_of_two_tabs_are_both_kept(tmp_path: Path) -> None:
    journal: list[bytes] = []
    add = "INSERT INTO scenarios (name, text) VALUES (?, ?)"
    for tab in ("first", "second"):
        with closing(open_database(tmp_path / tab)) as database:
            database.on_commit = lambda changes: journal.append(msgspec.msgpack.encode(changes))
            database.write(add, "both", tab)
            with suppress(KeyError), database.transaction():
                database.write(add, "rolled back", tab)
                raise KeyError
            database.write(add, tab, tab)
    open_database(tmp_path).close()
    file = tmp_path / "ringscope.sqlite"
    restore_database(file, file.read_bytes(), journal)
    with closing(open_database(tmp_path)) as database:
        found = dict(database.rows("SELECT name, text FROM scenarios"))
    assert found == {"both": "first", "first": "first", "second": "second"}


def test_the_site_grades_a_node_only_between_its_checks() -> None:
    pool = InlineWorkerPool(ServerLimits(), Runtime(float, lambda _: None, lambda _: None))
    assert pool.start("standings", "nodes") is pool.start("checks", "nodes")

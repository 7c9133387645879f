"""``ringscope run`` and ``ringscope verify``: what a run leaves, and that two are the same."""

import json
import os
import re
import sys
from itertools import count
from pathlib import Path

import pytest
from tests.cli.conftest import Invoke

from ringscope.checking.properties import PROPERTIES
from ringscope.cli import parallel
from ringscope.cli.run import FILES, first_difference
from ringscope.events import TickEnded
from ringscope.support.testcases import NODES_DIR

#: The only holder of the key comes back without its disk.
GONE = "MAX_NNB: 1\nTICKS: 150\nAT 40 CREATE k v\nAT 60 FAIL 1\nAT 70 RESTART 1\n"


def test_run_writes_three_logs_and_the_recording(
    invoke: Invoke, small: Path, tmp_path: Path
) -> None:
    result = invoke("run", str(small))
    assert result.exit_code == 0
    escaped_folder = re.escape(os.path.join("runs", "small", ""))
    assert re.search(
        f"small: seed 7, run [0-9a-f]{{16}}, writing to {escaped_folder}", result.output
    )
    folder = tmp_path / "runs" / "small"
    assert {path.name for path in folder.glob("[!.]*")} == {
        "dbg.log",
        "stats.log",
        "msgcount.log",
        "events.jsonl",
    }
    assert (folder / "dbg.log").read_bytes().startswith(b"131\n\n [0] APP\n 1.0.0.0:0 [0] APP MP2")
    assert (folder / "stats.log").read_bytes() == b""
    assert (folder / "msgcount.log").read_bytes().startswith(b"node   1  (   0,    0)")
    started = json.loads((folder / "events.jsonl").read_bytes().splitlines()[0])
    assert (started["seed"], started["scenario"]) == (7, small.read_text())


def test_run_takes_names_seeds_and_a_folder(invoke: Invoke, small: Path, tmp_path: Path) -> None:
    result = invoke("run", str(small), "small-group", "--seed", "3", "--out", "deep/er")
    assert result.exit_code == 0
    assert "small-group: seed 3" in result.output
    for name in "small", "small-group":
        assert (tmp_path / "deep" / "er" / name / "dbg.log").stat().st_size > 0


def test_without_a_recording_the_logs_are_the_same(
    invoke: Invoke, small: Path, tmp_path: Path
) -> None:
    assert invoke("run", str(small), "--out", "full").exit_code == 0
    assert invoke("run", str(small), "--out", "bare").exit_code == 0
    assert invoke("run", str(small), "--out", "bare", "--no-recording").exit_code == 0
    full, bare = tmp_path / "full" / "small", tmp_path / "bare" / "small"
    assert not (bare / "events.jsonl").exists()  # nor one of an earlier run
    for name in "dbg.log", "stats.log", "msgcount.log":
        assert (bare / name).read_bytes() == (full / name).read_bytes()


def test_a_run_stopped_by_ctrl_c_leaves_whole_lines_and_says_so(
    invoke: Invoke, small: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    def on_event(_: object, event: object) -> None:
        if isinstance(event, TickEnded) and event.tick == 105:
            raise KeyboardInterrupt

    monkeypatch.setattr("ringscope.cli.run.TickCounter.on_event", on_event)
    result = invoke("run", str(small))
    assert result.exit_code == 130
    assert result.stderr == "Error: stopped by Ctrl-C; the output written so far is incomplete\n"
    folder = tmp_path / "runs" / "small"
    lines = (folder / "events.jsonl").read_bytes().splitlines(keepends=True)
    assert max(json.loads(line)["tick"] for line in lines) == 105
    assert lines[-1].endswith(b"\n")
    assert "coordinator: create success at time" in (folder / "dbg.log").read_text()


def test_nothing_runs_when_one_of_the_files_is_bad(
    invoke: Invoke, small: Path, tmp_path: Path
) -> None:
    (tmp_path / "bad.conf").write_text("MAX_NNB: 0\n")
    result = invoke("run", str(small), "bad.conf")
    assert result.exit_code == 2
    assert result.output == (
        "Error: bad.conf, line 1: MAX_NNB must be a whole number from 1 to 30000, found '0'; "
        "write for example MAX_NNB: 10\n"
    )
    assert not (tmp_path / "runs").exists()


def test_two_files_with_the_same_name_are_refused(
    invoke: Invoke, small: Path, tmp_path: Path
) -> None:
    (tmp_path / "other").mkdir()
    (tmp_path / "other" / "small.conf").write_text(small.read_text())
    result = invoke("run", "small.conf", "other/small.conf")
    assert result.exit_code == 2
    assert "called small.conf" in result.output


def test_unwritable_output_folder_exits_with_2_and_an_error_message(
    invoke: Invoke, small: Path, tmp_path: Path
) -> None:
    (tmp_path / "taken").write_text("")
    result = invoke("run", str(small), "--out", "taken/here")
    assert result.exit_code == 2
    assert result.stderr.startswith("Error: ")
    assert "taken" in result.stderr


@pytest.mark.slow
def test_verify_finds_two_equal_runs(invoke: Invoke, small: Path) -> None:
    result = invoke("verify", str(small), "--seed", "3")
    assert result.exit_code == 0
    assert result.output == "small, seed 3: both runs are the same, byte by byte\n"


@pytest.mark.slow
def test_verify_reports_a_difference_with_exit_code_1(
    invoke: Invoke, small: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(
        "ringscope.cli.run.first_difference",
        lambda *_: "the first difference in events.jsonl is on line 9",
    )
    result = invoke("verify", str(small))
    assert result.exit_code == 1
    assert result.output == "small, seed 7: the first difference in events.jsonl is on line 9\n"


def test_run_says_which_properties_hold(invoke: Invoke, small: Path) -> None:
    result = invoke("run", str(small), "--properties")
    assert result.exit_code == 0
    assert result.output.count("holds") + result.output.count("not checked") == len(PROPERTIES)
    assert re.search(r"consistency +│ not checked", result.output)  # no client reads
    assert result.output.count("never") == len(PROPERTIES)


def test_run_exits_with_1_if_a_property_is_violated(invoke: Invoke, tmp_path: Path) -> None:
    conf = tmp_path / "gone.conf"
    conf.write_text(GONE, encoding="utf-8")
    result = invoke("run", str(conf), "--properties", "--json")
    assert result.exit_code == 1
    [checked] = json.loads(result.stdout)
    found = {prop["name"]: prop for prop in checked["properties"]}
    assert checked["name"] == "gone"
    assert (found["durability"]["standing"], found["durability"]["violated_at"]) == ("violated", 70)
    assert found["completeness"]["violated_at"] is None


def test_many_seeds_say_how_many_runs_kept_each_property(
    invoke: Invoke, small: Path, tmp_path: Path
) -> None:
    result = invoke("run", str(small), "--properties", "--seeds", "1-3")
    assert result.exit_code == 0
    assert result.output.count("3/3 = 100.0%") == len(PROPERTIES) - result.output.count(
        "not checked"
    )
    assert re.search(r"consistency +│ not checked in 3", result.output)
    assert "See it again" not in result.output
    assert not (tmp_path / "runs").exists()

    conf = tmp_path / "gone.conf"
    conf.write_text(GONE)
    result = invoke("run", str(conf), "--properties", "--seeds", "4-5")
    assert result.exit_code == 1
    assert "0/2 = 0.0%" in result.output
    assert "Failed with 2 of 2 seeds, for example seed 4" in result.output
    lines = invoke("run", str(conf), "--properties", "--seeds", "4-5", "--json").output.splitlines()
    assert [json.loads(line)["seed"] for line in lines] == [4, 5]


@pytest.mark.parametrize("more", [(), ("--properties", "--seed", "1")])
def test_seeds_option_requires_properties_and_excludes_the_seed_option(
    invoke: Invoke, small: Path, more: tuple[str, ...]
) -> None:
    assert invoke("run", str(small), "--seeds", "1-3", *more).exit_code == 2


def test_json_option_requires_the_properties_option(invoke: Invoke, small: Path) -> None:
    result = invoke("run", str(small), "--json")
    assert result.exit_code == 2
    assert "add --properties" in result.output


# --- Two folders of one run -----------------------------------------------------------------------

SAME = b'{"event":"RunStarted","tick":0}\n{"event":"TickEnded","tick":151,"sent":3}\n'


@pytest.fixture
def folders(tmp_path: Path) -> tuple[Path, Path]:
    first, other = tmp_path / "one", tmp_path / "other"
    for folder in first, other:
        folder.mkdir()
        for name in FILES:
            (folder / name).write_bytes(SAME)
    return first, other


def test_equal_folders_have_no_difference(folders: tuple[Path, Path]) -> None:
    assert first_difference(*folders) is None


def test_the_first_differing_event_is_named(folders: tuple[Path, Path]) -> None:
    (folders[1] / "events.jsonl").write_bytes(SAME.replace(b'"sent":3', b'"sent":4'))
    difference = first_difference(*folders)
    assert difference is not None
    assert difference.startswith(
        "the first difference in events.jsonl is on line 2 (TickEnded at tick 151): "
    )
    assert '"sent":3' in difference
    assert '"sent":4' in difference


def test_shorter_recording_differs_at_its_first_missing_line(folders: tuple[Path, Path]) -> None:
    (folders[1] / "events.jsonl").write_bytes(SAME.splitlines(keepends=True)[0])
    assert "line 2 (TickEnded at tick 151)" in (first_difference(*folders) or "")
    assert "nothing in the other" in (first_difference(*folders) or "")


def test_first_difference_also_compares_the_logs(folders: tuple[Path, Path]) -> None:
    (folders[0] / "dbg.log").write_bytes(b"131\n\xff")
    assert (first_difference(*folders) or "").startswith(
        "the first difference in dbg.log is on line 1"
    )


def test_progress_bar_appears_only_for_a_slow_run(monkeypatch, capsys) -> None:
    monkeypatch.setattr(sys.stderr, "isatty", lambda: True)
    monkeypatch.setenv("TTY_COMPATIBLE", "1")
    monkeypatch.setenv("TERM", "xterm")
    for seconds_per_tick, is_shown in (0.01, False), (0.1, True):
        monkeypatch.setattr(parallel, "monotonic", count(step=seconds_per_tick).__next__)
        with parallel.late_progress("read", 20) as advance:
            for _ in range(20):
                advance()
        assert ("20/20" in capsys.readouterr().err) == is_shown


def test_emoji_code_in_a_key_is_printed_literally(invoke: Invoke, tmp_path: Path) -> None:
    (tmp_path / "gone.conf").write_text(GONE.replace(" k ", ' ":smile:" '))
    assert ":smile:" in invoke("run", "gone.conf", "--properties").output


@pytest.mark.slow
def test_plain_run_of_a_solution_prints_no_points(invoke: Invoke) -> None:
    Path("mine.py").write_bytes((NODES_DIR / "gossip.py").read_bytes())
    result = invoke("run", "mine.py", "--no-recording")
    assert result.exit_code == 0
    assert re.fullmatch(r"mine: seed \d+, run \w+, writing to \S+\n", result.output)

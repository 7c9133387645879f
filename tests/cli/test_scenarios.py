"""What is said on stderr before a run: memory of large groups, and missing compilers."""

import os
import subprocess
import sys
from pathlib import Path

import pytest
from click.testing import CliRunner, Result

from models.scenarios import scenario_of
from ringscope.cli import main, scenarios
from ringscope.cli.group import BadInput
from ringscope.simulation.member_lists import memory_needed
from ringscope.support.kernel import uncompiled_notice

LARGE = scenario_of(30_000, name="large")


def invoke(*arguments: str) -> Result:
    return CliRunner().invoke(main, arguments)


@pytest.fixture
def large(tmp_path: Path) -> str:
    """A large group that hardly starts."""
    path = tmp_path / "large.conf"
    path.write_text("MAX_NNB: 2001\nTICKS: 1\nSTARTS_PER_TICK: 2001\nSINGLE_FAILURE: 1\n")
    return str(path)


@pytest.mark.parametrize(
    ("there", "machine"), [(23_400_000_000, "; this machine has 23.4 GB"), (None, "")]
)
def test_needed_and_physical_memory_are_announced_in_one_line(
    there: int | None,
    machine: str,
    monkeypatch: pytest.MonkeyPatch,
    capsys: pytest.CaptureFixture[str],
) -> None:
    monkeypatch.setattr(scenarios, "physical_memory", lambda: there)
    scenarios.announce([LARGE])
    need = "30,000 peers: about 7.2 GB of memory for the member lists"
    assert capsys.readouterr().err == f"{need}{machine}\n"


def test_scenario_too_large_for_the_memory_is_refused_with_advice(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(scenarios, "physical_memory", lambda: 8_000_000_000)
    with pytest.raises(BadInput) as caught:
        scenarios.announce([LARGE], at_once=2, graded=True)
    assert str(caught.value) == (
        "large: 30,000 peers need about 824.4 GB of memory for the member lists and the log, in 2 "
        "processes together, but this machine has 8.0 GB; lower MAX_NNB or --jobs"
    )


def test_memory_estimate_of_a_graded_run_includes_the_log() -> None:
    lists = memory_needed(30_000, 700 + 7450)  # four start per tick
    assert scenarios.memory_of(LARGE, graded=False) == lists
    assert scenarios.memory_of(LARGE, graded=True) == lists + scenarios.GRADED_LOG_BYTES * 30_000**2


def test_physical_memory_is_plausible_or_unknown() -> None:
    there = scenarios.physical_memory()
    assert there is None or there > 100_000_000


@pytest.mark.parametrize("error", [AttributeError, OSError, ValueError])
@pytest.mark.posix("os.sysconf")
def test_physical_memory_is_none_if_sysconf_fails(
    error: type[Exception], monkeypatch: pytest.MonkeyPatch
) -> None:
    def sysconf(_: str) -> int:
        raise error

    monkeypatch.setattr(os, "sysconf", sysconf)
    assert scenarios.physical_memory() is None


def test_small_groups_print_no_memory_notice(tmp_path: Path) -> None:
    (tmp_path / "small.conf").write_text("MAX_NNB: 3\nTICKS: 5\n")
    result = invoke("run", str(tmp_path / "small.conf"), "--out", str(tmp_path))
    assert (result.exit_code, result.stderr) == (0, "")


@pytest.mark.slow
def test_run_announces_a_large_group_once(large: str, tmp_path: Path) -> None:
    result = invoke("run", large, "small-group", "--out", str(tmp_path), "--no-recording")
    assert result.exit_code == 0
    memory, crash_after_the_end = result.stderr.splitlines()
    assert memory.startswith("2,001 peers: about 0.0 GB of memory for the member lists")
    assert crash_after_the_end.startswith("AT 100 FAIL RANDOM never took effect.")


@pytest.mark.parametrize("command", [["run"], ["grade"], ["verify"]])
def test_commands_refuse_a_scenario_too_large_for_the_memory(
    command: list[str], large: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(scenarios, "physical_memory", lambda: 1_000_000)
    result = invoke(*command, large)
    assert result.exit_code == 2
    assert result.stdout == ""
    assert result.stderr.startswith("Error: large: 2,001 peers need about ")
    assert result.stderr.endswith("this machine has 0.0 GB; lower MAX_NNB\n")
    assert [path.name for path in tmp_path.iterdir()] == ["large.conf"]


# --- without a compiler ---------------------------------------------------------------------------

EVENTFUL = """\
MAX_NNB: 6
TICKS: 190
FANOUT: 2
CRUD_TEST: UPDATE
KEYS: 5
DROP_MSG: 1
MSG_DROP_PROB: 0.2
AT 20 PARTITION 1 | 2,3,4,5,6 UNTIL 70
AT 25 FAIL 1
AT 30 RESTART 1
AT 60 LEAVE 3
AT 90 JOIN 7
"""
FILES = ("dbg.log", "msgcount.log", "events.jsonl")


def run_in(
    folder: Path, conf: Path, *python: str, **environment: str
) -> "subprocess.CompletedProcess[str]":
    return subprocess.run(
        [sys.executable, *python, "run", str(conf), "--out", str(folder)],
        env=os.environ | environment,
        capture_output=True,
        text=True,
        check=True,
    )


@pytest.mark.release
def test_uncompiled_runs_give_the_same_files_and_print_one_notice(tmp_path: Path) -> None:
    conf = tmp_path / "eventful.conf"
    conf.write_text(EVENTFUL)
    without_numba = (
        "import sys, importlib.machinery as m; m.EXTENSION_SUFFIXES.insert(0, '.none');"
        "sys.modules['numba'] = None; import ringscope.cli; ringscope.cli.main()"
    )
    compiled = run_in(tmp_path / "compiled", conf, "-m", "ringscope.cli")
    plain = run_in(tmp_path / "plain", conf, "-m", "ringscope.cli", NUMBA_DISABLE_JIT="1")
    missing = run_in(tmp_path / "missing", conf, "-c", without_numba)
    assert plain.stderr == missing.stderr
    notice, *rest = plain.stderr.splitlines()
    assert notice.startswith("numba is missing, switched off or too new, so nothing is compiled: ")
    assert rest == compiled.stderr.splitlines()
    assert "numba" not in compiled.stderr
    for name in FILES:
        expected = (tmp_path / "compiled" / "eventful" / name).read_bytes()
        for other in "plain", "missing":
            assert (tmp_path / other / "eventful" / name).read_bytes() == expected, name


def test_no_notice_is_given_when_kernels_are_compiled() -> None:
    assert uncompiled_notice() is None

"""An empty name, as from an unset variable, is refused only if the wrong work could pass."""

from pathlib import Path

import pytest
from click.testing import CliRunner

import ringscope as rs
from ringscope.cli import main

pytestmark = pytest.mark.slow


@pytest.fixture(autouse=True)
def in_folder_of_solution(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Change to a folder that an empty path would stand for."""
    monkeypatch.chdir(tmp_path)
    Path("MP1Node.cpp").touch()


@pytest.mark.parametrize(
    "command",
    [
        *(
            f"{verb} {words}"
            for verb in ("grade", "hunt", "run --properties", "verify")
            for words in ("", "read --node")
        ),
        "grade --node",
        "grade gossip read --node",
        "grade-log",
    ],
)
def test_command_with_a_verdict_refuses_an_empty_name_of_the_work(command: str) -> None:
    result = CliRunner().invoke(main, [*command.split(), ""])
    assert (result.exit_code, result.stdout) == (2, "")
    assert "is empty" in result.stderr


@pytest.mark.parametrize(
    "command",
    [
        "run small.conf --node",
        "run small.conf --membership",
        "export small.conf --format conf --node",
        "sweep small.conf --measure traffic --seeds 1 --node",
        "run abd --properties --node",
        "grade create --membership",
        "hunt small.conf --schedules 1 --jobs 1 --json --faults",
        "hunt small.conf --schedules 1 --jobs 1 --json --every FAIL --ticks",
        "grade-log create.log --conf",
        "grade-log create.log --column",
    ],
)
def test_any_other_empty_option_is_ignored_with_a_note(command: str) -> None:
    Path("small.conf").write_text("MAX_NNB: 3\nTICKS: 30\n")
    Path("create.log").touch()
    *words, option = command.split()
    without, result = (CliRunner().invoke(main, [*words, *more]) for more in ([], [option, ""]))
    assert (result.exit_code, result.stdout) == (without.exit_code, without.stdout)
    assert result.exit_code != 2
    assert f"{option} is empty" in result.stderr


@pytest.mark.parametrize("function", ["grade", "hunt"])
def test_library_refuses_an_empty_scenario(function: str) -> None:
    with pytest.raises(rs.ScenarioError, match="the name of the scenario is empty"):
        getattr(rs, function)("")


@pytest.mark.parametrize("setting", ["node", "membership"])
def test_library_refuses_an_empty_setting(setting: str) -> None:
    with pytest.raises(rs.ScenarioError, match="has no value"):
        rs.load("read", **{setting: ""})

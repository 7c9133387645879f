"""An empty name, as from an unset variable, never selects a default in the shell or the library."""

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
            for verb in ("debug", "export", "grade", "hunt", "run", "sweep", "verify", "why")
            for words in ("", "read --node", "read --membership")
        ),
        "grade --node",
        "grade --membership",
        "hunt --faults",
        "hunt --every FAIL --ticks",
        "serve",
        "serve --membership",
    ],
)
def test_command_refuses_an_empty_last_argument(command: str) -> None:
    result = CliRunner().invoke(main, [*command.split(), ""])
    assert (result.exit_code, result.stdout) == (2, "")
    assert "the value is empty; give a value, or leave out this argument" in result.stderr


@pytest.mark.parametrize("function", ["load", "run", "grade", "hunt"])
def test_library_refuses_an_empty_scenario(function: str) -> None:
    with pytest.raises(rs.ScenarioError, match="the name of the scenario is empty"):
        getattr(rs, function)("")


@pytest.mark.parametrize("setting", ["node", "membership"])
def test_library_refuses_an_empty_setting(setting: str) -> None:
    with pytest.raises(rs.ScenarioError, match="has no value"):
        rs.load("read", **{setting: ""})

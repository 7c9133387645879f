"""Unusual points reach the table for Canvas unchanged, unless they must be a typing mistake."""

from pathlib import Path

import pytest
from click.testing import CliRunner, Result

from ringscope.cli import main


@pytest.fixture(autouse=True)
def in_empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def ringscope(command: str) -> Result:
    return CliRunner().invoke(main, command.split())


def grade_for_canvas(maximum: str, options: str = "") -> Result:
    """Grade a class of one student, whose only log earns 3 points."""
    Path("class").mkdir()
    assert ringscope("run create --no-recording").exit_code == 0
    Path("runs/create/dbg.log").rename("class/studenta_101_7001_dbg.log")
    Path("roster.csv").write_text(
        "Student,ID,SIS User ID,SIS Login ID,Section,MP2 (501)\n"
        f'    Points Possible,,,,,{maximum}\n"Student, A",101,,a,A,\n'
    )
    return ringscope(f"grade-log class --roster roster.csv --format canvas --jobs 1 {options}")


def test_column_for_extra_credit_gets_the_unscaled_points():
    result = grade_for_canvas("0.00")
    assert (result.exit_code, result.stdout.splitlines()[-1]) == (1, '"Student, A",101,A,3')
    assert "cannot be scaled" in result.stderr


def test_correction_above_twice_the_maximum_is_not_applied():
    Path("corrections.csv").write_text("student,points,reason\n101,200,bonus\n")
    result = grade_for_canvas("", "--corrections corrections.csv")
    assert (result.exit_code, "Student, A" in result.stdout) == (2, False)
    assert "gives 200 of 90 points, but even with a bonus it may give at most 180" in result.stderr

"""A solution that plays here is told what `make` and the course's script would make of it."""

import json
from pathlib import Path

import pytest
from tests.cli.conftest import Invoke
from tests.cli.conftest import invoke as invoke
from tests.peers.cpp.conftest import READ, SOLUTION, edited, line_of

from ringscope.simulation.scenario.with_node import node_code

pytestmark = pytest.mark.slow
RANDOM = READ.replace("{", "{ mt19937 chance;")


def test_review_of_the_sample_solution_finds_only_a_missing_return() -> None:
    code = node_code(SOLUTION)
    review = code.review
    line = line_of(SOLUTION, "finishUpThisNode", "MP1Node.h")
    warnings = code.built().warnings
    assert [warning[:3] for warning in warnings] == [("MP1Node.h", line, "return-type")]
    assert not review.errors
    assert not review.hand_in


@pytest.mark.release
def test_solution_with_a_missing_include_runs_with_a_warning(
    invoke: Invoke, tmp_path: Path
) -> None:
    folder = edited(tmp_path / "mine", old=READ, new=RANDOM)
    [error] = node_code(folder).review.errors
    assert error[:3] == ("MP2Node.cpp", line_of(folder, "mt19937"), "error")
    result = invoke("run", str(folder), "--out", str(tmp_path))
    assert result.exit_code == 0
    assert f"MP2Node.cpp:{error.line}" in result.stderr
    assert "points" not in result.stdout
    assert result.output.count(error.text) == 1
    assert " and -std=c++11." in result.stderr


@pytest.mark.release
def test_header_forced_by_the_makefile_is_not_reported_as_missing(tmp_path: Path) -> None:
    folder = edited(tmp_path / "mine", old=READ, new=RANDOM)
    edited(folder, "Makefile", "Application:", "CFLAGS += -include random\nApplication:")
    assert not node_code(folder).review.errors


def test_grade_fails_if_make_fails_even_with_full_points(invoke: Invoke, tmp_path: Path) -> None:
    folder = edited(tmp_path / "mine", old=READ, new=RANDOM)
    result = invoke("grade", "create", "--node", str(folder))
    assert result.exit_code == 1
    assert result.stdout.startswith("Fix next: `make` fails")
    verdict = result.stdout.splitlines()[-1]
    assert verdict.startswith("Failed. Build of mine")
    assert verdict.count("`make` fails, so the course gives no points.") == 1
    report = json.loads(invoke("grade", "create", "--node", str(folder), "--json").stdout)
    assert (report["verdict"], report["properties"][0]["id"]) == ("failed", "mine.make")
    report = json.loads(invoke("grade", "create", "--node", str(SOLUTION), "--json").stdout)
    assert [check["id"] for check in report["properties"]] == ["solution.official"]


@pytest.mark.release
def test_review_reports_reliance_on_an_include_added_to_the_framework(tmp_path: Path) -> None:
    """It is told once.  One that only replaces a header of the course is not missed."""
    folder = edited(tmp_path / "mine", old=READ, new=f"{RANDOM}\nmt19937 another;")
    edited(folder, "Framework.h", "<string.h>", "<cstring>")
    (folder / "Framework.h").rename(folder / "stdincludes.h")
    edited(folder, "stdincludes.h", "#include <map>", "#include <map>\n#include <random>")
    for header in "MP1Node.h", "MP2Node.h":
        edited(folder, header, "Framework.h", "stdincludes.h")
    review = node_code(folder).review
    assert not review.errors
    assert [note.line for note in review.hand_in if "#include" in note.text] == [
        line_of(folder, "mt19937")
    ]


def test_a_store_with_the_makefile_of_mp1_is_not_taken_for_mp1(tmp_path: Path) -> None:
    folder = edited(tmp_path / "mine", "Makefile", " MP2Node.o", "")
    (folder / "Application.h").write_text("MP1Node **mp1;  // no MP2Node yet")
    assert not node_code(folder).operations
    (folder / "Application.h").write_text("MP2Node **mp2;")
    assert node_code(folder).operations
    assert [error.file for error in node_code(folder).review.errors] == ["Makefile"]


def test_include_needed_only_by_new_libraries_is_a_note_and_not_an_error(tmp_path: Path) -> None:
    folder = edited(tmp_path / "mine", old="#include", new="uint32_t early;\n#include")
    review = node_code(folder).review
    assert (review.errors, [note[:2] for note in review.hand_in]) == ([], [("MP2Node.cpp", 1)])

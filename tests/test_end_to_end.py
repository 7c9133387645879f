"""One short test for each part that `make test` otherwise leaves to the slow lane.

`tests/browser/test_main_job.py` does the same for the dashboard.
"""

import csv
import shutil
from pathlib import Path

import pytest
from tests.cli.conftest import invoke as invoke
from tests.grading.submissions.programs.conftest import NEEDS_MAKE
from tests.peers.cpp.conftest import SOLUTION
from tests.server.conftest import application
from tests.stored.releases import RELEASES
from tests.stored.store import write_class
from tests.stored.test_stored_server import seen

from ringscope.server.web.factory import Config


@pytest.mark.posix("C++")
@pytest.mark.skipif(
    not any(map(shutil.which, ("g++", "clang++"))),
    reason="C++ was NOT tested: install g++ or clang++",
)
def test_a_store_in_cpp_is_built_run_and_graded(invoke):
    result = invoke("grade", "read", "--node", str(SOLUTION))
    # This folder lacks the course's driver, so nothing confirms the points.
    assert result.exit_code == 1, result.output
    assert "Not decided (40 of 40 points)" in result.output


@NEEDS_MAKE
def test_the_programs_of_a_class_become_a_grade_book(invoke):
    write_class(Path("class"))
    result = invoke("grade-program", "class", "--runs=1", "--book=book")
    assert result.exit_code == 1, result.output
    rows = csv.DictReader(Path("book/grades.csv").read_text("utf-8-sig").splitlines())
    assert {row["student"]: row["total"] for row in rows} == {"first": "40", "second": "0"}
    assert "make failed" in Path("book/students/second.html").read_text("utf-8")


def test_the_oldest_database_is_migrated_and_its_runs_are_unchanged(tmp_path):
    oldest = RELEASES[0]
    runs = {run: then for run, then in oldest.expected["runs"].items() if then["actions"]}
    assert runs
    with application(
        Config(shutil.copytree(oldest.folder / "instance", tmp_path / "old"))
    ) as client:
        assert {run: seen(client, run) for run in runs} == runs

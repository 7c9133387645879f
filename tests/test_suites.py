"""make.py divides the tests by their markers, and a slow test without one is named."""

import re
import runpy
import subprocess
import sys
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[1]
EXAMPLES = """
import pytest

def test_fast(): pass
def test_long_but_unmarked(): pass

@pytest.mark.slow
def test_long_and_marked(): pass

@pytest.mark.slow
@pytest.mark.release
def test_long_before_a_release(): pass
"""
#: Lets the tests with "long" in their names report a minute, without waiting for it.
PRETEND = """
@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(item, call):
    report = yield
    report.duration = 60 if "long" in item.name and call.when == "call" else 0
    return report
"""


@pytest.fixture
def run(tmp_path):
    (tmp_path / "tests/browser").mkdir(parents=True)
    (tmp_path / "pytest.ini").write_text("[pytest]\nmarkers =\n slow\n release\n")
    (tmp_path / "tests/conftest.py").write_text((ROOT / "tests/conftest.py").read_text() + PRETEND)
    (tmp_path / "tests/test_examples.py").write_text(EXAMPLES)
    (tmp_path / "tests/browser/test_page.py").write_text("def test_long_in_a_browser(): pass")
    (tmp_path / "tests/browser/test_main_job.py").write_text("def test_long_main_job(): pass")
    command = [sys.executable, "-m", "pytest", "--disable-plugin-autoload", "-v"]
    return lambda *options: subprocess.check_output([*command, *options], cwd=tmp_path, text=True)


@pytest.mark.slow
def test_test_and_release_together_run_each_test_once(run):
    make = runpy.run_path(str(ROOT / "make.py"))
    targets = make["QUICK"], make["SLOW"], make["NOT_QUICK"]
    passed = [{*re.findall(r"::test_(\w+) PASSED", run("-m", one))} for one in targets]
    assert passed == [
        {"fast", "long_but_unmarked", "long_main_job"},
        {"long_and_marked", "long_in_a_browser"},
        {"long_and_marked", "long_in_a_browser", "long_before_a_release"},
    ]


@pytest.mark.slow
def test_only_a_slow_test_without_a_marker_is_named(run):
    named = run().partition("without @pytest.mark.slow")[2]
    assert re.findall(r"::test_(\w+)", named) == ["long_but_unmarked"]

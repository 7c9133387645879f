"""The lanes divide the tests, CI refuses unexpected skips, and each failure leaves a report."""

import os
import re
import runpy
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
from tests.sampling import read_sampled_tests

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

pytestmark = pytest.mark.slow


@pytest.fixture
def run(tmp_path):
    """A function that runs pytest in a small project with our plugins."""
    (tmp_path / "tests/browser").mkdir(parents=True)
    (tmp_path / "pytest.ini").write_text("[pytest]\nmarkers =\n slow\n release\n")
    (tmp_path / "tests/conftest.py").write_text((ROOT / "tests/conftest.py").read_text() + PRETEND)
    for plugin in "failures.py", "sampling.py", "sampling.toml", "skips.py":
        shutil.copy(ROOT / "tests" / plugin, tmp_path / "tests")
    (tmp_path / "tests/test_examples.py").write_text(EXAMPLES)
    (tmp_path / "tests/browser/test_page.py").write_text("def test_long_in_a_browser(): pass")
    (tmp_path / "tests/browser/test_main_job.py").write_text("def test_long_main_job(): pass")
    outside = {name: value for name, value in os.environ.items() if "XDIST" not in name}

    def run(*options, ci=""):
        command = [sys.executable, "-m", "pytest", "--disable-plugin-autoload", "-v", *options]
        environment = outside | {"CI": ci}
        return subprocess.run(
            command, cwd=tmp_path, env=environment, capture_output=True, text=True
        )

    return run


@pytest.mark.release
def test_each_test_is_in_exactly_one_lane(run):
    passed = {
        lane: {*re.findall(r"::test_(\w+) PASSED", run("-m", markers).stdout)}
        for lane, markers in runpy.run_path(str(ROOT / "make.py"))["LANES"].items()
    }
    assert passed == {
        "quick": {"fast", "long_but_unmarked", "long_main_job"},
        "slow": {"long_and_marked", "long_in_a_browser"},
        "release": {"long_before_a_release"},
    }


@pytest.mark.release
def test_each_slow_test_is_in_exactly_one_shard(run):
    outputs = (run("-m", "slow and not release", f"--shard={part}/2").stdout for part in (1, 2))
    passed = [re.findall(r"::test_(\w+) PASSED", output) for output in outputs]
    assert passed == [["long_in_a_browser"], ["long_and_marked"]]
    assert run("--shard=3/2").returncode == pytest.ExitCode.USAGE_ERROR


@pytest.mark.release
def test_cases_outside_the_sample_run_in_the_release_lane(run, tmp_path):
    code = "@pytest.mark.slow\n@pytest.mark.parametrize('n', range(7))\ndef test_many(n): pass"
    (tmp_path / "tests/test_cases.py").write_text(f"import pytest\n{code}")
    (tmp_path / "tests/sampling.toml").write_text('["test_cases.py"]\ntest_many = 3')
    slow, release = (
        re.findall(r"test_many\[(\d)] PASSED", run("-m", markers).stdout)
        for markers in ("slow and not release", "release")
    )
    assert (len(slow), sorted(slow + release)) == (3, list("0123456"))


def test_every_sampled_test_exists():
    for test in read_sampled_tests():
        path, _, name = test.partition("::")
        assert f"\ndef {name}(" in (ROOT / path).read_text("utf-8"), test


def test_workflow_has_a_job_for_every_shard():
    workflow = (ROOT / ".github/workflows/tests.yml").read_text()
    quick, *shards = re.findall(r"- run (\S+)\n", workflow)
    assert (quick, len(shards) > 1) == ("quick", True)
    assert shards == [f"{index + 1}/{len(shards)}" for index in range(len(shards))]


def test_summary_lists_only_slow_tests_without_the_slow_marker(run):
    named = run().stdout.partition("without @pytest.mark.slow")[2]
    assert re.findall(r"::test_(\w+)", named) == ["long_but_unmarked"]


def test_a_skip_fails_only_in_ci_and_only_if_it_is_not_listed(run, tmp_path):
    listed = "needs POSIX" if sys.platform == "win32" else "POSIX replaces an open file"
    (tmp_path / "tests/test_skipped.py").write_text(
        "import pytest\n"
        "def test_skips_itself(): pytest.skip('needs a tool')\n"
        "@pytest.mark.skipif(True, reason='needs a tool')\ndef test_marked(): pass\n"
        "@pytest.mark.xfail\ndef test_expected_to_fail(): assert False\n"
        f"def test_listed(): pytest.skip({listed!r})\n"
    )
    (tmp_path / "tests/test_file.py").write_text("import pytest; pytest.importorskip('missing')")
    assert run().returncode == 0
    in_ci = run("--continue-on-collection-errors", ci="true")
    assert in_ci.returncode == pytest.ExitCode.TESTS_FAILED
    assert "2 failed, 6 passed, 1 skipped, 2 errors" in in_ci.stdout
    assert "CI does not expect this skip" in in_ci.stdout


@pytest.mark.release
def test_a_failure_in_a_worker_is_saved_with_its_seed_and_output(run, tmp_path):
    (tmp_path / "tests/test_failing.py").write_text(
        "import pytest\n@pytest.mark.parametrize('seed', [7])\n"
        "def test_it(seed): print('clicked', 'Stop'); assert seed == 8"
    )
    assert run("-pxdist", "-n1").returncode == 1
    [report] = tmp_path.glob("build/test-failures/*/report.txt")
    assert report.read_text().count("seed = 7") == 1
    assert "clicked Stop" in report.read_text()

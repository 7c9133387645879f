"""Each release's own examples give today the results that the release recorded.

`record.py` makes the records. `accepted.toml` lists the differences that we chose to make.
Results are exit codes, points, violated properties and run ids, but not the wording of messages.
Notebooks are skipped, as are commands that serve, debug, measure speed or need another machine.
"""

import json
import re
import shutil
import tomllib
from functools import cache
from pathlib import Path

import pytest
from tests.compatibility.releases import RELEASES, Release
from tests.upgrade.examples import ROOT, extract_release, list_examples, run_example
from tests.upgrade.pages import run_page
from tests.upgrade.results import list_differences

ACCEPTED = tomllib.loads(Path(__file__).with_name("accepted.toml").read_text("utf-8"))["change"]
RECORDS = {
    release: json.loads((release.folder / "examples.json").read_text("utf-8"))
    for release in RELEASES
}
# The releases of one example are neighbours, so that one worker runs them and can reuse results.
CASES = sorted((example, release) for release, record in RECORDS.items() for example in record)
NEEDS_BASH = pytest.mark.posix("bash")


@pytest.fixture(scope="module")
def source_of(tmp_path_factory):
    """A function that returns the folder with the manual and the examples of a release."""
    return cache(lambda release: extract_release(release, tmp_path_factory.mktemp(release.name)))


def list_accepted(release: Release, example: str) -> list[str]:
    return [
        line
        for change in ACCEPTED
        for case in change["cases"]
        if release.name in case["releases"] and example == case["example"]
        for line in case["differences"]
    ]


def as_parameter(example: str, release: Release):
    marks = [NEEDS_BASH] if example.endswith(".md") else []
    # CI runs only the last release, so that it does not grow with each release.
    if release != RELEASES[-1]:
        marks.append(pytest.mark.release)
    return pytest.param(example, release, id=f"{release.name}-{example}", marks=marks)


@pytest.mark.slow
@pytest.mark.parametrize(("example", "release"), [as_parameter(*case) for case in CASES])
def test_an_example_gives_the_results_of_its_release(example, release, source_of, tmp_path):
    source = source_of(release)
    has_compiler = any(map(shutil.which, ("g++", "clang++")))
    if "<!-- folder " in (source / example).read_text("utf-8") and not has_compiler:
        pytest.skip("needs a C++ compiler")
    today = run_example(release, source, example, tmp_path)
    for output in sorted(tmp_path.glob("*.output")):
        print(output.read_text("utf-8", "replace")[-2000:])
    differences = list_differences(RECORDS[release][example], today)
    accepted = list_accepted(release, example)
    problems = [f"Not accepted: {line}" for line in differences if line not in accepted]
    problems += [f"Accepted, but not found: {line}" for line in accepted if line not in differences]
    if problems:
        pytest.fail("\n".join(problems), pytrace=False)


@pytest.mark.slow
@pytest.mark.parametrize("release", RELEASES, ids=lambda release: release.name)
def test_every_example_of_a_release_is_recorded(release, source_of):
    assert [*RECORDS[release]] == list_examples(source_of(release))


@pytest.mark.parametrize("change", ACCEPTED, ids=lambda change: change["notice"][:40])
def test_an_accepted_difference_has_a_reason_and_is_on_the_upgrade_page(change):
    page = re.sub(r"\s+", " ", (ROOT / "docs/how-to/upgrade.md").read_text("utf-8"))
    assert change["reason"]
    assert change["notice"] in page
    known = {(example, release.name) for example, release in CASES}
    assert {
        (case["example"], name) for case in change["cases"] for name in case["releases"]
    } <= known


@pytest.mark.slow
@NEEDS_BASH
def test_a_new_refusal_is_noticed_behind_a_pipe_and_in_python(source_of, tmp_path):
    page = tmp_path / "page.md"
    page.write_text(
        "```console\n$ ringscope grade create --gone | cat\n$ ringscope run create --out new\n```\n"
        "```python\nimport ringscope as rs\nrs.gone\n```\n"
    )
    then = {
        "ringscope grade create --gone | cat": {"exit code": "0", "points": ["3/3"]},
        "ringscope run create --out new": {"files": ["new/create/dbg.log", "new/create/old.log"]},
        "rs.gone": {"exit code": "0"},
    }
    assert list_differences(then, run_page(page, source_of(RELEASES[-1]), tmp_path)) == [
        "ringscope grade create --gone | cat -> exit code: was 0, is 2",
        "ringscope grade create --gone | cat -> points: lacks 3/3",
        "ringscope run create --out new -> files: lacks new/create/old.log",
        "rs.gone -> exit code: was 0, is traceback",
    ]

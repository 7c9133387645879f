"""The examples of an earlier release give today the results that the release recorded.

`record.py` makes the record. Results are exit codes, points, violated properties and run ids, but
not the wording of messages.
"""

import json
import shutil

import pytest
from tests.upgrade.examples import (
    PAGE_SUFFIXES,
    RECORD,
    RELEASE,
    extract_release,
    list_examples,
    run_example,
)
from tests.upgrade.pages import run_page
from tests.upgrade.results import list_differences

RECORDED = json.loads(RECORD.read_text("utf-8"))
#: The results that the changelog lists as corrected.
CORRECTED = {
    # This folder lacks the course's driver, so official runs cannot confirm its points.
    "docs/reference/cpp.md": [
        "ringscope grade my-mp2/ -> exit code: was 0, is 1",
        "ringscope grade read --node my-mp2/ -> exit code: was 0, is 1",
    ],
}
#: Each of these takes as long as many other examples together.
LONG_EXAMPLES = ("lessons/detective.toml", "benchmark/backup.py")
NEEDS_BASH = pytest.mark.posix("bash")

pytestmark = pytest.mark.slow


@pytest.fixture(scope="module")
def source(tmp_path_factory):
    """The folder with the manual and the examples of the recorded release."""
    return extract_release(RELEASE, tmp_path_factory.mktemp("release"))


def as_parameter(example: str):
    """A page starts many processes, and `test_manuals.py` runs today's pages in the slow lane."""
    marks = [NEEDS_BASH, pytest.mark.release] if example.endswith(PAGE_SUFFIXES) else []
    if example.endswith(LONG_EXAMPLES):
        marks.append(pytest.mark.release)
    return pytest.param(example, marks=marks)


@pytest.mark.parametrize("example", [as_parameter(example) for example in RECORDED])
def test_an_example_gives_the_results_of_its_release(example, source, tmp_path):
    has_compiler = any(map(shutil.which, ("g++", "clang++")))
    text = (source / example).read_text("utf-8")
    if ("<!-- folder " in text or "my-mp2/" in text) and not has_compiler:
        pytest.skip("needs a C++ compiler")
    today = run_example(RELEASE, source, example, tmp_path)
    for output in sorted(tmp_path.glob("*.output")):
        print(output.read_text("utf-8", "replace")[-2000:])
    assert list_differences(RECORDED[example], today) == CORRECTED.get(example, [])


def test_every_example_of_the_release_is_recorded(source):
    assert [*RECORDED] == list_examples(source)


@NEEDS_BASH
@pytest.mark.release
def test_a_new_refusal_is_noticed_behind_a_pipe_and_in_python(tmp_path):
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
    assert list_differences(then, run_page(page, tmp_path, tmp_path)) == [
        "ringscope grade create --gone | cat -> exit code: was 0, is 2",
        "ringscope grade create --gone | cat -> points: lacks 3/3",
        "ringscope run create --out new -> files: lacks new/create/old.log",
        "rs.gone -> exit code: was 0, is traceback",
    ]

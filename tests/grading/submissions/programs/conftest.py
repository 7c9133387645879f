"""Small submissions whose Makefile copies a shell script instead of compiling anything."""

import shutil
from collections.abc import Callable
from pathlib import Path

import pytest
from tests.waiting import PATIENCE

import ringscope
from ringscope.grading.submissions.programs.sandbox import Sandboxes, SandboxLimits
from ringscope.simulation.scenario import COURSE_SCENARIOS
from ringscope.support.system import IS_WINDOWS

GOLDEN = Path(__file__).parents[3] / "golden"
MAKEFILE = (
    "all:\n\tcp program.sh Application\n\tchmod +x Application\nclean:\n\trm -f Application\n"
)
#: Writes the golden log of the scenario, which gets full marks.
PERFECT = 'name=${1##*/}\ncat "golden/${name%.conf}.log" > dbg.log\n'
#: Limits that are just enough for a shell script.
LIMITS = SandboxLimits(
    cpu=PATIENCE, wall=PATIENCE, memory=1 << 30, output=1 << 20, space=8 << 20, processes=16
)
NEEDS_MAKE = (
    pytest.mark.posix("the sandbox")
    if IS_WINDOWS or shutil.which("make")
    else pytest.mark.skip("make is not installed")
)

#: Creates a submission with a name, script, Makefile and source file; returns its folder.
MakeSubmission = Callable[..., Path]


def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    for item in items:
        if "needs_make" in item.fixturenames:  # type: ignore[attr-defined]
            item.add_marker(NEEDS_MAKE)


@pytest.fixture
def needs_make() -> None:
    """Skip the test where make cannot be used; see `pytest_collection_modifyitems`."""


@pytest.fixture
def submission(tmp_path: Path, needs_make: None) -> MakeSubmission:
    def make(
        name: str, script: str = PERFECT, makefile: str = MAKEFILE, source: str = "MP1Node.cpp"
    ) -> Path:
        folder = tmp_path / "class" / name
        (folder / "golden").mkdir(parents=True)
        for scenario in COURSE_SCENARIOS:
            shutil.copy(GOLDEN / f"{scenario}.log", folder / "golden")
        (folder / source).write_text("// the student's own work\n")
        (folder / "Makefile").write_text(makefile)
        (folder / "program.sh").write_text("#!/bin/sh\n" + script)
        return folder

    return make


@pytest.fixture
def small_ringscope(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Make the grader copy a package of a few files, because the real one has hundreds."""
    package = tmp_path / "installed" / "ringscope"
    for name in (
        "__init__.py", "support/kernel/_built_gossip.so", "__pycache__/events.pyc",
        "kernels/cached.nbi",
        "server/static/index.html", "manual/index.html", "testcases/nodes/solution.py",
    ):  # fmt: skip
        (package / name).parent.mkdir(parents=True, exist_ok=True)
        (package / name).touch()
    monkeypatch.setattr(ringscope, "__file__", str(package / "__init__.py"))


#: For a test of what only bubblewrap can prevent.
UNDER_BUBBLEWRAP = pytest.mark.parametrize("sandboxes", ["under bubblewrap"], indirect=True)


@pytest.fixture(params=["under bubblewrap", "by limits only"])
def sandboxes(request: pytest.FixtureRequest, tmp_path: Path, needs_make: None) -> Sandboxes:
    """Sandboxes with bubblewrap, and without it."""
    base = tmp_path / "base"
    base.mkdir()
    for folder in (tmp_path, *tmp_path.parents):  # other users must be able to pass through
        if folder.stat().st_mode & 0o001:
            break
        folder.chmod(0o711)
    best = Sandboxes(base)
    if request.param == "by limits only":
        return Sandboxes(base, bubblewrap=False)
    if not best.bubblewrap:
        pytest.skip("bubblewrap is not installed, or not allowed to work here")
    return best

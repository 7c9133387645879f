"""What goes into an autograder's zip, and into the Python of a grading sandbox."""

import os
import sys
import tomllib
from importlib.util import spec_from_file_location
from io import BytesIO
from pathlib import Path
from types import SimpleNamespace
from zipfile import ZipFile

import pytest

from ringscope.grading.autograder import PLATFORMS, autograder_zip
from ringscope.grading.submissions.programs import node_python
from ringscope.grading.submissions.programs.batch_options import BatchOptions
from ringscope.grading.submissions.programs.own_tests import OwnTest, OwnTests
from ringscope.support.intake.files import DiskFile, IntakeError

pytestmark = pytest.mark.usefixtures("small_ringscope")

TESTCASES = Path(__file__).parents[4] / "testcases"
SCENARIOS = {
    "singlefailure.conf", "multifailure.conf", "msgdropsinglefailure.conf",
    "create.conf", "delete.conf", "read.conf", "update.conf",
}  # fmt: skip
SCENARIO_PATHS = {f"ringscope/testcases/{name}" for name in SCENARIOS}
HIDDEN = OwnTest("secret.conf", 5, text="MAX_NNB: 4\n")
VISIBLE = OwnTest("open.conf", 3, hidden=False, text="MAX_NNB: 6\n")


def package_for(platform, *tests, options=(), skeleton=None, staff_mp1=None):
    packed = autograder_zip(
        PLATFORMS[platform], options, skeleton or {}, OwnTests(tests), staff_mp1
    )
    return ZipFile(BytesIO(packed))


def packed_tests(package):
    [path] = [name for name in package.namelist() if name.endswith("tests.toml")]
    tables = tomllib.loads(package.read(path).decode())["test"]
    return [(table["conf"], table["points"], table["hidden"], table["text"]) for table in tables]


def files_in(folder):
    return {file.relative_to(folder).as_posix() for file in folder.rglob("*") if file.is_file()}


# --- the zip -------------------------------------------------------------------------------------


@pytest.mark.parametrize("platform", ["github", "gitlab", "classroom50"])
@pytest.mark.parametrize("tests", [[HIDDEN], [HIDDEN, VISIBLE], [VISIBLE, HIDDEN]])
def test_zip_that_students_can_read_is_refused_if_any_test_is_hidden(platform, tests):
    with pytest.raises(IntakeError, match="hidden = false"):
        package_for(platform, *tests)


@pytest.mark.parametrize("platform", ["github", "gitlab", "classroom50"])
def test_zip_that_students_can_read_may_have_visible_tests(platform):
    assert packed_tests(package_for(platform, VISIBLE)) == [("open.conf", 3, False, "MAX_NNB: 6\n")]


@pytest.mark.parametrize("platform", ["gradescope", "prairielearn"])
def test_zip_that_only_staff_can_read_may_have_hidden_tests(platform):
    assert packed_tests(package_for(platform, HIDDEN, VISIBLE)) == [
        ("secret.conf", 5, True, "MAX_NNB: 4\n"),
        ("open.conf", 3, False, "MAX_NNB: 6\n"),
    ]


@pytest.mark.parametrize(("platform", "folder", "scripts"), [
    ("gradescope", "", {"run_autograder"}),
    ("github", ".autograder/", {".github/workflows/classroom.yml"}),
    ("gitlab", ".autograder/", {".gitlab-ci.yml"}),
    ("classroom50", "", {"autograder.py"}),
    ("prairielearn", "", {"Dockerfile", "run_autograder"}),
])  # fmt: skip
def test_zip_has_the_common_files_and_the_scripts_of_its_platform(platform, folder, scripts):
    common = ("ringscope.zip", "requirements.txt", "setup.sh", "grade.sh")
    assert set(package_for(platform).namelist()) == scripts | {folder + name for name in common}


def test_only_the_scripts_in_the_zip_are_executable():
    members = package_for("gradescope").infolist()
    executable = {member.filename for member in members if member.external_attr >> 16 & 0o111}
    assert executable == {"run_autograder", "setup.sh", "grade.sh"}


def test_grading_script_gets_the_quoted_options_and_the_packed_files(tmp_path):
    source = tmp_path / "source"
    source.write_bytes(b"int n;")
    files = {"Member.h": DiskFile(source)}
    package = package_for(
        "gradescope", HIDDEN, options=["--student", "A B"], skeleton={"mp2": files, None: files},
        staff_mp1=files,
    )  # fmt: skip
    for folder in ("skeleton/mp2", "skeleton/any", "staff-mp1"):
        assert package.read(f"{folder}/Member.h") == b"int n;"
    assert (
        '--student \'A B\' --skeleton "$here/skeleton" --staff-mp1 "$here/staff-mp1" '
        '--tests "$here/tests.toml"'
    ) in package.read("grade.sh").decode()


def test_ringscope_in_the_zip_has_the_course_scenarios_and_no_compiled_files():
    library = ZipFile(BytesIO(package_for("gradescope").read("ringscope.zip")))
    assert set(library.namelist()) == {"ringscope/__init__.py"} | SCENARIO_PATHS


# A scenario that hangs runs twice, for three times the CPU limit. MP1 has 3 scenarios; MP2 has 4.
@pytest.mark.parametrize(("platform_seconds", "kinds", "wanted", "allowed"), [
    (0, ["mp2"], 30, 30),
    (480, ["mp2"], 30, 20),
    (480, ["mp2"], 5, 5),
    (480, ["mp1", "mp2"], 30, 11),
    (10, ["mp2"], 30, 1),
])  # fmt: skip
def test_time_per_run_lets_a_hanging_program_end_within_the_platform_limit(
    platform_seconds, kinds, wanted, allowed
):
    platform = PLATFORMS["prairielearn"]._replace(seconds=platform_seconds)
    options = BatchOptions.of(None, 1, None, None, seconds=wanted)
    assert platform.time_per_run(options, kinds) == allowed


# --- the sandbox ---------------------------------------------------------------------------------


def test_copy_of_ringscope_has_the_course_scenarios_but_no_solutions_or_dashboard(tmp_path):
    copy = tmp_path / "copy"
    node_python.copy_ringscope(copy, "*.pyc")
    code = {"ringscope/__init__.py", "ringscope/support/kernel/_built_gossip.so"}
    assert files_in(copy) == code | SCENARIO_PATHS
    for name in SCENARIOS:
        assert (copy / "ringscope/testcases" / name).read_bytes() == (TESTCASES / name).read_bytes()


@pytest.mark.posix("the sandbox")
@pytest.mark.parametrize(("user", "shared_home"), [(0, "/shared/python"), (1000, "/shared/home")])
def test_sandbox_gets_the_packages_of_a_node_and_root_also_copies_a_private_python(
    user, shared_home, tmp_path, monkeypatch
):
    home = tmp_path / "home"
    home.mkdir(mode=0o700)
    program = f"bin/python3.{sys.version_info.minor}"
    for name in (
        program, "site/numpy/__init__.py", "site/numpy/tests/big.py", "site/numpy.libs/blas.so",
        "site/mmh3.py", "site/numba.py",
    ):  # fmt: skip
        (home / name).parent.mkdir(parents=True, exist_ok=True)
        (home / name).touch()
    origins = {"numpy": "numpy/__init__.py", "mmh3": "mmh3.py", "numba": "numba.py"}
    specs = {name: spec_from_file_location(name, home / "site" / origins[name]) for name in origins}
    sandboxes = SimpleNamespace(share=lambda folder: Path("/shared", folder.name))
    target = tmp_path / "target"
    with monkeypatch.context() as patch:
        patch.setattr(node_python, "find_spec", specs.get)
        patch.setattr(sys, "base_prefix", str(home))
        patch.setattr(os, "geteuid", lambda: user)
        command = node_python.install_python(target, sandboxes)
    packages = files_in(target / "packages")
    others = {path for path in packages if not path.startswith("ringscope/")}
    assert others == {"numpy/__init__.py", "numpy.libs/blas.so", "mmh3.py"}
    assert packages >= SCENARIO_PATHS
    assert (target / "python" / program).exists() == (user == 0)
    assert {"PYTHONPATH=/shared/packages", f"{shared_home}/{program}"} <= set(command)

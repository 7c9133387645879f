"""Build the zip file that sets up automatic grading on a platform such as Gradescope.

`autograder_zip` builds the file, and `PLATFORMS` lists the supported platforms. The scripts are
made from the templates in this folder. The zip includes this release of Ringscope, so that grades
do not change during a term.
"""

import shlex
import tempfile
import zipfile
from collections.abc import Iterable, Mapping, Sequence
from importlib.metadata import version
from io import BytesIO
from pathlib import Path, PurePosixPath
from posixpath import join
from typing import NamedTuple

import msgspec

from ringscope.checking.course.official import Assignment
from ringscope.grading.submissions.programs.batch import MAX_STOPPED
from ringscope.grading.submissions.programs.batch_options import WALL_FACTOR, BatchOptions
from ringscope.grading.submissions.programs.node_python import copy_ringscope
from ringscope.grading.submissions.programs.own_tests import OwnTests
from ringscope.grading.submissions.programs.run_grade import program_tests
from ringscope.grading.submissions.programs.submission import Files, Skeleton
from ringscope.grading.submissions.programs.workspace import files_to_copy
from ringscope.support.intake.files import IntakeError

#: The third-party packages that `grade-program` needs.
REQUIREMENTS = (
    "charset-normalizer", "click", "cloudpickle", "filelock", "jinja2", "loky", "mmh3", "msgspec",
    "numpy", "rich",
)  # fmt: skip
#: The archive comment that identifies a zip as generated, so that Ringscope may overwrite it.
_ZIP_COMMENT = b"ringscope autograder"


class Platform(NamedTuple):
    """A service that grades submissions automatically, such as Gradescope or GitHub Actions.

    Attributes:
        scripts: The platform's own scripts, as a mapping from the path in the zip to the template.
        next_step: A sentence that explains to staff how to install the zip.
        folder: The folder in the zip for the files that are common to all platforms.
        is_public: Whether students can read all files of the zip.
        seconds: The time limit for all runs of one submission, or 0 if the course can choose it.
    """

    scripts: Mapping[str, str]
    next_step: str
    folder: str = ""
    is_public: bool = False
    seconds: int = 0

    def time_per_run(self, options: BatchOptions, kinds: Iterable[Assignment]) -> float:
        """Return the CPU time limit for one run, in seconds.

        This is the limit in `options`. It is lowered, though not below one second, if a program
        that always hangs would otherwise exceed the platform's time limit.
        """
        tests = sum(
            len(program_tests(kind, is_node=True, edition=options.edition, own=options.tests))
            for kind in kinds
        )
        fitting = self.seconds // (max(tests, 1) * MAX_STOPPED * WALL_FACTOR)
        return min(options.limits.cpu, max(fitting, 1)) if self.seconds else options.limits.cpu


PLATFORMS = {
    "gradescope": Platform(
        {"run_autograder": "gradescope.sh"},
        "Upload it to a programming assignment, under Configure Autograder.",
    ),
    "github": Platform(
        {".github/workflows/classroom.yml": "github.yml"},
        "Unpack it in the template repository; GitHub Actions then grades each push.",
        ".autograder",
        is_public=True,
    ),
    "classroom50": Platform(
        {"autograder.py": "classroom50.txt"},
        "Unpack it in the folder CLASSROOM/autograders/ASSIGNMENT of your classroom50 repository.",
        is_public=True,
    ),
    "gitlab": Platform(
        {".gitlab-ci.yml": "gitlab.yml"},
        "Unpack it in the project that students fork.",
        ".autograder",
        is_public=True,
    ),
    "prairielearn": Platform(
        {"Dockerfile": "prairielearn.docker", "run_autograder": "prairielearn.sh"},
        "Unpack it, build its Dockerfile, and enter the image's name in externalGradingOptions.",
        seconds=480,  # The platform allows 600 seconds, including the build.
    ),
}


def autograder_zip(
    platform: Platform,
    options: Sequence[str],
    skeleton: Skeleton,
    tests: OwnTests,
    staff_mp1: Files | None = None,
) -> bytes:
    """Return the contents of a zip file that makes `platform` grade with Ringscope.

    Args:
        options: The command-line options for `grade-program`.
        skeleton: The assignment's original files.
        tests: The custom tests of the course.
        staff_mp1: The staff's membership protocol, on which students' stores may be graded.

    Raises:
        IntakeError: Students could read a hidden test on this platform, or the files are too large.
    """
    if platform.is_public and any(test.hidden for test in tests.test):
        raise IntakeError(
            "on this platform, students can read all files in the package; write hidden = false "
            "at the top of your tests.toml (in a folder of tests, add this file), or grade the "
            "hidden tests with grade-program after the deadline"
        )
    # The zip is assembled in memory, because Windows forbids some file names and confuses names
    # that differ only in case.
    arguments = shlex.join(options)
    common = {"ringscope.zip": _zip(_library())}
    # The versions are only upper bounds, because the platform may have no wheels for the
    # versions that are installed here.
    bounds = (f"{name}<={version(name)}\n" for name in REQUIREMENTS)
    common["requirements.txt"] = "".join(bounds).encode()
    for kind, files in skeleton.items():
        common |= _contents(files, f"skeleton/{kind or 'any'}")
    if skeleton:
        arguments += ' --skeleton "$here/skeleton"'
    if staff_mp1:
        common |= _contents(staff_mp1, "staff-mp1")
        arguments += ' --staff-mp1 "$here/staff-mp1"'
    if tests.test:
        common["tests.toml"] = _toml(tests)
        arguments += ' --tests "$here/tests.toml"'
    common |= {name: _script(name, arguments) for name in ("setup.sh", "grade.sh")}
    package = {join(platform.folder, path): content for path, content in common.items()}
    return _zip(
        package | {path: _script(name, arguments) for path, name in platform.scripts.items()}
    )


def _library() -> dict[str, bytes]:
    with tempfile.TemporaryDirectory() as folder:
        copy_ringscope(Path(folder), "__pycache__", "_built_*")
        files = filter(Path.is_file, Path(folder).rglob("*"))
        return {file.relative_to(folder).as_posix(): file.read_bytes() for file in files}


def _contents(files: Files, folder: str) -> dict[str, bytes]:
    contents = {}
    for path, file in files_to_copy(files).items():
        with file.open() as stream:
            contents[f"{folder}/{path}"] = stream.read()
    return contents


def _script(template: str, arguments: str) -> bytes:
    return (
        Path(__file__).with_name(template).read_text("utf-8").replace("OPTIONS", arguments).encode()
    )


def _toml(tests: OwnTests) -> bytes:
    """Return the tests as a TOML file that includes the text of their scenarios.

    The values are encoded as JSON, which is also valid TOML for these types.
    """
    # The trial is made when the package is built. Students must not see its warnings.
    lines = [b"official = " + msgspec.json.encode(tests.official), b"trial = false"]
    for test in tests.test:
        fields = [field for field in msgspec.structs.asdict(test).items() if field[1] is not None]
        lines += [b"[[test]]", *(f"{k} = ".encode() + msgspec.json.encode(v) for k, v in fields)]
    return b"\n".join(lines)


def _zip(files: Mapping[str, bytes]) -> bytes:
    with zipfile.ZipFile(packed := BytesIO(), "w") as archive:
        archive.comment = _ZIP_COMMENT
        for path in sorted(files, key=PurePosixPath):
            member = zipfile.ZipInfo(path)
            content = files[path]
            member.create_system = 3  # 3 means Unix, which is needed to store permissions.
            member.external_attr = (0o100755 if content.startswith(b"#!") else 0o100644) << 16
            archive.writestr(member, content, zipfile.ZIP_DEFLATED)
    return packed.getvalue()

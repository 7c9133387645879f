"""The files that make a platform grade with Ringscope; the scripts are templates in this folder.

They bring this release of Ringscope with them, so grades do not change during a term.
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

from ringscope.course.official import Assignment
from ringscope.grader.programs.batch import MAX_STOPPED, WALL_FACTOR, BatchOptions
from ringscope.grader.programs.node_python import copy_ringscope
from ringscope.grader.programs.own_tests import OwnTests
from ringscope.grader.programs.run_grade import program_tests
from ringscope.grader.programs.submissions import Files, Skeleton
from ringscope.grader.programs.workspace import files_to_copy
from ringscope.intake import IntakeError

#: All that `grade-program` imports.
REQUIREMENTS = ("click", "cloudpickle", "jinja2", "loky", "mmh3", "msgspec", "numpy", "rich")
#: Marks a zip as one that Ringscope may replace.
_ZIP_COMMENT = b"ringscope autograder"


class Platform(NamedTuple):
    """A place where courses grade.

    scripts: its own templates, by the path that they get.
    folder: of the files that all platforms have.
    is_public: students can read all of it.
    seconds: the longest that all runs of a submission may take there; 0: the course chooses.
    """

    scripts: Mapping[str, str]
    next_step: str
    folder: str = ""
    is_public: bool = False
    seconds: int = 0

    def time_per_run(self, options: BatchOptions, kinds: Iterable[Assignment]) -> float:
        """Return the limit with which a program that always hangs still gets its grade."""
        tests = sum(
            len(program_tests(kind, True, options.edition, options.tests)) for kind in kinds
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
        "Unpack it in CLASSROOM/autograders/ASSIGNMENT of your repository classroom50.",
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
        "Unpack it, build its Dockerfile, and name the image in externalGradingOptions.",
        seconds=480,  # of 600, which include the build
    ),
}


def autograder_zip(
    platform: Platform,
    options: Sequence[str],
    skeleton: Skeleton,
    tests: OwnTests,
    staff_mp1: Files | None = None,
) -> bytes:
    """Return the package.  `options`: for `grade-program`.  Raises `IntakeError`."""
    if platform.is_public and any(test.hidden for test in tests.test):
        raise IntakeError(
            "students can read all files of the package there; give each test hidden = false, or "
            "grade the hidden ones with grade-program after the deadline"
        )
    # Not on the disk, where Windows forbids some names and confuses those that differ in case.
    words, common = shlex.join(options), {"ringscope.zip": _zip(_library())}
    # Not pinned exactly: the platform's Python may be too old for the release that is here.
    bounds = (f"{name}<={version(name)}\n" for name in REQUIREMENTS)
    common["requirements.txt"] = "".join(bounds).encode()
    for kind, files in skeleton.items():
        common |= _contents(files, f"skeleton/{kind or 'any'}")
    if skeleton:
        words += ' --skeleton "$here/skeleton"'
    if staff_mp1:
        common |= _contents(staff_mp1, "staff-mp1")
        words += ' --staff-mp1 "$here/staff-mp1"'
    if tests.test:
        common["tests.toml"] = _toml(tests)
        words += ' --tests "$here/tests.toml"'
    common |= {name: _script(name, words) for name in ("setup.sh", "grade.sh")}
    package = {join(platform.folder, path): content for path, content in common.items()}
    return _zip(package | {path: _script(one, words) for path, one in platform.scripts.items()})


def _library() -> dict[str, bytes]:
    with tempfile.TemporaryDirectory() as folder:
        copy_ringscope(Path(folder), "__pycache__", "_built_*")
        files = filter(Path.is_file, Path(folder).rglob("*"))
        return {one.relative_to(folder).as_posix(): one.read_bytes() for one in files}


def _contents(files: Files, folder: str) -> dict[str, bytes]:
    contents = {}
    for path, file in files_to_copy(files).items():
        with file.open() as stream:
            contents[f"{folder}/{path}"] = stream.read()
    return contents


def _script(template: str, words: str) -> bytes:
    return Path(__file__).with_name(template).read_text("utf-8").replace("OPTIONS", words).encode()


def _toml(tests: OwnTests) -> bytes:
    """Return the file of these tests, with their scenarios in it.  JSON's values are TOML's."""
    lines = [b"official = " + msgspec.json.encode(tests.official)]
    for test in tests.test:
        fields = [one for one in msgspec.structs.asdict(test).items() if one[1] is not None]
        lines += [b"[[test]]", *(f"{k} = ".encode() + msgspec.json.encode(v) for k, v in fields)]
    return b"\n".join(lines)


def _zip(files: Mapping[str, bytes]) -> bytes:
    with zipfile.ZipFile(packed := BytesIO(), "w") as archive:
        archive.comment = _ZIP_COMMENT
        for path in sorted(files, key=PurePosixPath):
            member, content = zipfile.ZipInfo(path), files[path]
            member.create_system = 3  # Unix, for the permissions
            member.external_attr = (0o100755 if content.startswith(b"#!") else 0o100644) << 16
            archive.writestr(member, content, zipfile.ZIP_DEFLATED)
    return packed.getvalue()

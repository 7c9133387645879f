"""Submissions whose files are in memory and whose results are given, so that no program runs."""

from io import BytesIO
from pathlib import Path

from msgspec.structs import replace

from ringscope.checking.course.report import Check, Section
from ringscope.grading.submissions.programs.file_account import FileAccount, StarterCode
from ringscope.grading.submissions.programs.program import Build, ProgramRun
from ringscope.grading.submissions.programs.program_grade import (
    ProgramResults,
    summarize_submission,
)
from ringscope.grading.submissions.programs.submission import StudentFolder, Submission
from ringscope.support.intake.trees import Student

BUILT = Build(True, "", (), 1.5)
NOT_BUILT = Build(False, "make failed", (), 0.5)

STARTER = {
    "Makefile": "Application:\n\tsh build.sh\n",
    "build.sh": "echo building\n",
    "Log.h": "class Log {};\n",
    "MP1Node.cpp": "bool MP1Node::recvCallBack() {}\nvoid MP1Node::nodeLoopOps() {}\n",
    "MP1Node.h": "class MP1Node {};\n",
    "MP2Node.cpp": "void MP2Node::clientCreate() {}\nbool MP2Node::createKeyValue() {}\n",
    "MP2Node.h": "class MP2Node {};\n",
}
MP1 = {
    "MP1Node.cpp": "void MP1Node::nodeLoopOps() { gossip(); }\n",
    "MP1Node.h": "class MP1Node { void gossip(); };\n",
}
MP2 = {
    "MP2Node.cpp": "void MP2Node::clientCreate() { send(); }\n",
    "MP2Node.h": "class MP2Node { void send(); };\n",
}
STORE = MP1 | MP2
MAKEFILE = {"Makefile": "Application:\n\tg++ MP1Node.cpp MP2Node.cpp\n"}
NODE = "import ringscope as rs\n\nclass Store(rs.Node):\n    pass\n"


class TextFile:
    """A submitted file. A test may give it a `size` that is larger than its text."""

    def __init__(self, text, size=None):
        self._content = text.encode()
        self.size = size or len(self._content)

    def open(self):
        return BytesIO(self._content)


def files_of(texts):
    return {path: TextFile(text) if isinstance(text, str) else text for path, text in texts.items()}


def under(folder, texts):
    return {f"{folder}/{name}": text for name, text in texts.items()}


def without(texts, *names):
    return {name: text for name, text in texts.items() if name not in names}


def submission_of(files=None, name="ann", **fields):
    submission = Submission(name, Path("folder"), Student("Ann", "1", "Canvas"), files or {})
    return submission._replace(**fields)


def check_of(points, full_marks=10, name="read.1"):
    return Check(name, "Reads", points, full_marks, points >= full_marks, f"{points} were seen")


def run_of(points, name="read.1", **fields):
    """Return a run with a single check, which is worth 10 points."""
    section = Section.of([check_of(points, name=name)])
    run = ProgramRun("exit code 0", False, 1.0, section, "", (), ended_well=True)
    return run._replace(**fields)


_UNBUILT_GRADE = summarize_submission(
    submission_of(), ProgramResults("mp2", NOT_BUILT, max=90), 1, "median", {}
)


def grade_of(**fields):
    """Return the grade of a store that was built and earned 30 of 90 points, except in `fields`."""
    points = 30 if fields.get("built", True) else 0
    grade = replace(_UNBUILT_GRADE, built=True, reason="", points=points)
    return replace(grade, **fields)


def account_of(texts, *, graded="", others=None, starter=STARTER, home=None, **fields):
    """Return the account of a student's folder, which has the files `texts`.

    Args:
        graded: The subfolder with the graded program, or the file of a Python node.
        others: The assignment of each other subfolder that is graded.
        starter: The files of the skeleton, or None for a course without a skeleton.
        home: Fields of the `StudentFolder`.
        fields: Fields of the grade.
    """
    folder = StudentFolder(files_of(texts), **(home or {}))
    grade = grade_of(**fields)
    work = _program_in(folder, graded, grade.kind)
    programs = [_program_in(folder, name, kind) for name, kind in (others or {}).items()]
    return FileAccount(grade, work, programs, _read_starter_code(starter))


_USUAL_STARTER_CODE = StarterCode({"mp2": files_of(STARTER)})


def _read_starter_code(texts):
    if texts is STARTER:  # Reading it again for each example would be slow.
        return _USUAL_STARTER_CODE
    return StarterCode({"mp2": files_of(texts)} if texts else {})


def _program_in(home, name, kind):
    if name.endswith(".py"):
        return submission_of({name: home.files[name]}, name, kind=kind, home=home, is_node=True)
    prefix = f"{name}/" if name else ""
    paths = [path for path in home.files if path.startswith(prefix)]
    files = {path.removeprefix(prefix): home.files[path] for path in paths}
    return submission_of(files, name, kind=kind, home=home)

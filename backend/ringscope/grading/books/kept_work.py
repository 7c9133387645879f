"""Keep a copy of each attempt's files in the grade book, so that a later command can grade it.

The files of an attempt are one zip, which is named after its content. So work that is in many
downloads is stored once. Its members are numbered, because a student's file can have any name.
`Attempt` has the names, and the facts from the download.
"""

import hashlib
import json
import zipfile
from collections.abc import Collection, Mapping, Sequence
from contextlib import suppress
from io import BytesIO
from pathlib import Path
from typing import Any

import msgspec

from ringscope.checking.course.official import Assignment
from ringscope.grading.books.platforms import folder_name
from ringscope.grading.submissions.assignment import Language
from ringscope.grading.submissions.programs.submission import StudentFolder, Submission
from ringscope.grading.submissions.programs.submission_digest import get_digest, is_source_name
from ringscope.grading.submissions.programs.workspace import MAX_FILE
from ringscope.grading.submissions.work_digest import combine_digests
from ringscope.support.intake.archives import Allowance, ZipLimits, list_members
from ringscope.support.intake.files import DiskFile, IntakeError, UserFile, is_of_the_machine
from ringscope.support.intake.trees import Student, is_executable
from ringscope.support.output import replace_file

WORK_FOLDER = "work"
#: Releases 0.14 and 0.15 had no list of hand-ins, and described an attempt in this member.
_MANIFEST = "manifest.json"
#: A larger file, such as a video or a compiled program, is kept only if it may earn points.
_MAX_SPARE_BYTES = 1 << 16
_LOST_COPY = (
    "the grade book's copy of this work is missing or damaged; pass the work again, or withdraw "
    "its hand-in"
)


class _Program(msgspec.Struct):
    """The fields of a `Submission`. `files` has the numbers of the zip's members."""

    name: str
    folder: str
    kind: Assignment | None
    is_node: bool
    notes: tuple[str, ...]
    problem: str
    doubt: str
    digest: str
    files: Mapping[str, int] = {}


class Attempt(msgspec.Struct):
    """What one student or group has in one input of a hand-in. `KeptWork.save` adds the files.

    Attributes:
        student: The student or group, before any comparison with a roster.
        kinds: The assignments of the grading that this attempt was part of, or () for all.
        details: Further facts, which only an attempt with logs has.
        archive: The name of the zip, or "" if it is not saved yet.
        files: The member number of each file in the student's folder.
        sizes: The size of each member in bytes.
    """

    student: Student
    programs: Sequence[_Program]
    unopened: Mapping[str, str]
    language: Language
    kinds: Sequence[Assignment]
    details: Any = None
    archive: str = ""
    files: Mapping[str, int] = {}
    sizes: Sequence[int] = ()

    @classmethod
    def of(
        cls, works: Sequence[Submission], kinds: Sequence[Assignment], details: object
    ) -> "Attempt":
        """Describe the submissions `works`, which are in one student's folder."""
        programs = [
            _Program(
                name=work.name,
                folder=str(work.folder),
                kind=work.kind,
                is_node=work.is_node,
                notes=work.notes,
                problem=work.problem,
                doubt=work.doubt,
                digest=get_digest(work),
            )
            for work in works
        ]
        home = works[0].home
        return cls(works[0].student, programs, home.unopened, home.language, kinds, details)

    @property
    def digest(self) -> str:
        """Identifies the content of all programs."""
        return combine_digests(program.digest for program in self.programs)

    @property
    def identity(self) -> object:
        """A key that is equal for the same work of the same student, with the same date."""
        return self.student.key, self.student.attempt, self.digest

    def may_be_for(self, kinds: Sequence[Assignment]) -> bool:
        """Return whether a grading of the assignments `kinds`, which may be unknown, needs this."""
        if not kinds or not self.kinds:
            return True
        return not set(kinds).isdisjoint(self.kinds)


class KeptWork:
    """The zips in the hidden folder `state` of a grade book."""

    def __init__(self, state: Path) -> None:
        self.folder = state / WORK_FOLDER

    def read_unlisted(self) -> tuple[list[Attempt], list[tuple[str, str]]]:
        """Return the attempts that a release up to 0.15 has kept, and those that they replaced.

        Only the student's name and the digest of a replaced attempt are known.
        """
        attempts = []
        replaced = []
        for path in sorted(self.folder.glob("*.zip")):
            # The book warns that it has lost a student if a zip is damaged.
            with suppress(OSError, KeyError, ValueError, zipfile.BadZipFile):
                with zipfile.ZipFile(path) as archive:
                    fields = json.loads(archive.read(_MANIFEST))
                attempt = msgspec.convert({**fields, "archive": path.name}, Attempt)
                for program in attempt.programs:  # This path started in the book.
                    program.folder = program.folder.removeprefix("../")
                attempts.append(attempt)
                replaced += [(attempt.student.name, digest) for digest in fields["replaced"]]
        return attempts, replaced

    def load(self, attempt: Attempt) -> list[Submission]:
        """Return the submissions of a saved `attempt`. They are in doubt if its zip is damaged."""
        members: dict[str, UserFile] = {}
        lost = ""
        try:
            allowance = Allowance(ZipLimits(), sum(attempt.sizes) + MAX_FILE)
            found, _ = list_members(DiskFile(self.folder / attempt.archive), allowance)
            members = {member.path: member for member in found}
        except IntakeError, OSError:
            lost = _LOST_COPY

        def find_files(numbers: Mapping[str, int]) -> dict[str, UserFile]:
            return {path: members[str(n)] for path, n in numbers.items() if str(n) in members}

        unopened = {attempt.archive: lost} if lost else attempt.unopened
        home = StudentFolder(find_files(attempt.files), unopened, attempt.language)
        return [
            Submission(
                name=program.name,
                folder=Path(program.folder),
                student=attempt.student,
                files=find_files(program.files),
                kind=program.kind,
                is_node=program.is_node and not lost,
                notes=program.notes,
                problem=lost or program.problem,
                doubt=lost or program.doubt,
                home=home,
                digest=program.digest,
            )
            for program in attempt.programs
        ]

    def save(self, attempt: Attempt, works: Sequence[Submission], used: Collection[str]) -> None:
        """Store the files of `works`, and record them in their `attempt`.

        `used` has the paths of the files that may earn points. Other large files are left out.
        """
        home = works[0].home
        used_files = {id(home.files[path]) for path in used if path in home.files}
        numbers: dict[int, int] = {}
        members: list[UserFile] = []

        def number_files(files: Mapping[str, UserFile]) -> dict[str, int]:
            for path, file in files.items():
                is_needed = id(file) in used_files or is_source_name(path)
                limit = MAX_FILE if is_needed else _MAX_SPARE_BYTES
                if id(file) not in numbers and file.size <= limit:
                    numbers[id(file)] = len(members)
                    members.append(file)
            return {path: numbers[id(file)] for path, file in files.items() if id(file) in numbers}

        attempt.files = number_files(home.files)
        for program, work in zip(attempt.programs, works, strict=True):
            program.files = number_files(work.files)
        attempt.sizes = [file.size for file in members]
        content = _pack(members)
        name = folder_name(attempt.student.name)[:50]
        attempt.archive = f"{name}-{hashlib.sha256(content).hexdigest()[:12]}.zip"
        replace_file(self.folder / attempt.archive, content)


def _pack(members: Sequence[UserFile]) -> bytes:
    content = BytesIO()
    with zipfile.ZipFile(content, "w") as archive:
        for number, file in enumerate(members):
            try:
                with file.open() as stream:
                    data = stream.read()
            except (IntakeError, OSError) as error:
                if is_of_the_machine(error):
                    raise
                continue
            entry = zipfile.ZipInfo(str(number))
            entry.external_attr = (0o100755 if is_executable(file) else 0o100644) << 16
            archive.writestr(entry, data, zipfile.ZIP_DEFLATED, 1)
    return content.getvalue()

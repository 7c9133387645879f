"""Keep a copy of each attempt in the grade book, so that a later command can still grade it.

An attempt is one zip, which staff may delete. Its members are numbered, because a student's file
can have any name. A manifest has the names, and the facts from the download.
"""

import hashlib
import json
import os
import zipfile
from collections.abc import Iterator, Mapping, Sequence
from io import BytesIO
from pathlib import Path
from typing import Any, NamedTuple

import msgspec

from ringscope.checking.course.official import Assignment
from ringscope.grading.books.platforms import folder_name
from ringscope.grading.submissions.assignment import Language
from ringscope.grading.submissions.programs.program_grade import ProgramGrade
from ringscope.grading.submissions.programs.submission import StudentFolder, Submission
from ringscope.grading.submissions.programs.submission_digest import is_source_name
from ringscope.grading.submissions.programs.workspace import MAX_FILE
from ringscope.grading.submissions.work_digest import combine_digests
from ringscope.support.intake.archives import Allowance, ZipLimits, list_members
from ringscope.support.intake.files import DiskFile, IntakeError, UserFile, is_of_the_machine
from ringscope.support.intake.trees import Student, is_executable
from ringscope.support.output import replace_file

WORK_FOLDER = "work"
_MANIFEST = "manifest.json"
#: A larger file, such as a video or a compiled program, is kept only if it may earn points.
_MAX_SPARE_BYTES = 1 << 16


class Attempt(NamedTuple):
    """What one student or group has handed in at one time, in one input.

    Attributes:
        works: The programs. Their files are missing until `KeptWork.load` has read them.
        kinds: The assignments of the grading that this attempt was part of.
        replaced: The digests of the student's attempts that this one has taken the place of.
        details: Further facts, which only an attempt with logs has.
        file: The zip from which the attempt comes, or None if it is in the command's inputs.
    """

    works: Sequence[Submission]
    kinds: Sequence[Assignment] = ()
    replaced: Sequence[str] = ()
    file: Path | None = None
    details: Any = None

    @property
    def student(self) -> Student:
        """The student or group, before any comparison with a roster."""
        return self.works[0].student

    @property
    def digest(self) -> str:
        """Identifies the content of all programs."""
        return combine_digests(work.digest for work in self.works)

    def may_be_for(self, kinds: Sequence[Assignment]) -> bool:
        """Return whether a grading of the assignments `kinds`, which may be unknown, needs this."""
        if not kinds or not self.kinds:
            return True
        return not set(kinds).isdisjoint(self.kinds)


class _Program(msgspec.Struct, frozen=True):
    """The fields of a `Submission`. `folder` starts in the book, and `files` has member numbers."""

    name: str
    folder: str
    files: Mapping[str, int]
    kind: Assignment | None
    is_node: bool
    notes: tuple[str, ...]
    problem: str
    doubt: str
    digest: str


class _Manifest(msgspec.Struct, frozen=True, omit_defaults=True):
    student: Student
    programs: Sequence[_Program]
    files: Mapping[str, int]
    sizes: Sequence[int]
    unopened: Mapping[str, str]
    language: Language
    kinds: Sequence[Assignment]
    replaced: Sequence[str]
    details: Any = None


class KeptWork:
    """The attempts that are stored in the hidden folder `state` of a grade book."""

    def __init__(self, state: Path) -> None:
        self.folder = state / WORK_FOLDER
        self._book = state.parent.resolve()

    def list_attempts(self) -> Iterator[Attempt]:
        """Yield the stored attempts, without their files. A damaged zip is skipped.

        The book then warns that it has lost a student, unless the command's inputs have that work.
        """
        for path in sorted(self.folder.glob("*.zip")):
            if manifest := _read_manifest(path):
                works = self._list_works(manifest, {})
                yield Attempt(works, manifest.kinds, manifest.replaced, path, manifest.details)

    def load(self, attempt: Attempt) -> Attempt:
        """Return a stored `attempt` with its files."""
        assert attempt.file is not None
        manifest = _read_manifest(attempt.file)
        assert manifest is not None
        archive = DiskFile(attempt.file)
        members, _ = list_members(archive, Allowance(ZipLimits(), sum(manifest.sizes) + MAX_FILE))
        files = {int(member.path): member for member in members if member.path != _MANIFEST}
        return attempt._replace(works=self._list_works(manifest, files))

    def _list_works(self, manifest: _Manifest, files: Mapping[int, UserFile]) -> list[Submission]:
        def find_files(numbers: Mapping[str, int]) -> dict[str, UserFile]:
            return {path: files[number] for path, number in numbers.items() if number in files}

        home = StudentFolder(find_files(manifest.files), manifest.unopened, manifest.language)
        return [
            Submission(
                name=program.name,
                folder=Path(os.path.normpath(self._book / program.folder)),
                student=manifest.student,
                files=find_files(program.files),
                kind=program.kind,
                is_node=program.is_node,
                notes=program.notes,
                problem=program.problem,
                doubt=program.doubt,
                home=home,
                digest=program.digest,
            )
            for program in manifest.programs
        ]

    def save(
        self, attempts: Sequence[Attempt], grades: Sequence[ProgramGrade], obsolete: Sequence[Path]
    ) -> None:
        """Store the `attempts` that come from the inputs, and delete the zips in `obsolete`."""
        needed: dict[str, set[str]] = {}
        for grade in grades:
            paths = (use.path for use in grade.files if use.is_used or use.is_own_work)
            needed.setdefault(grade.name, set()).update(paths)
        self.save_files(attempts, needed, obsolete)

    def save_files(
        self, attempts: Sequence[Attempt], needed: Mapping[str, set[str]], obsolete: Sequence[Path]
    ) -> None:
        """Like `save`. `needed` has the files that may earn points, by the name of their work."""
        self.folder.mkdir(0o700, exist_ok=True)
        saved = set()
        for attempt in attempts:
            if attempt.file is None:
                used = {path for work in attempt.works for path in needed.get(work.name, ())}
                saved.add(self._save_attempt(attempt, used))
        for path in set(obsolete) - saved:
            path.unlink(missing_ok=True)

    def _save_attempt(self, attempt: Attempt, used: set[str]) -> Path:
        home = attempt.works[0].home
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

        home_files = number_files(home.files)
        programs = [
            _Program(
                name=work.name,
                folder=os.path.relpath(work.folder, self._book),
                files=number_files(work.files),
                kind=work.kind,
                is_node=work.is_node,
                notes=work.notes,
                problem=work.problem,
                doubt=work.doubt,
                digest=work.digest,
            )
            for work in attempt.works
        ]
        manifest = _Manifest(
            student=attempt.student,
            programs=programs,
            files=home_files,
            sizes=[file.size for file in members],
            unopened=home.unopened,
            language=home.language,
            kinds=attempt.kinds,
            replaced=attempt.replaced,
            details=attempt.details,
        )
        # Unlike msgspec, json accepts file names that are not valid Unicode.
        text = json.dumps(msgspec.to_builtins(manifest)).encode()
        name = folder_name(attempt.student.name)[:50]
        path = self.folder / f"{name}-{hashlib.sha256(text).hexdigest()[:12]}.zip"
        if not zipfile.is_zipfile(path):
            replace_file(path, _pack(text, members))
        return path


def _pack(manifest: bytes, members: Sequence[UserFile]) -> bytes:
    content = BytesIO()
    with zipfile.ZipFile(content, "w") as archive:
        archive.writestr(_MANIFEST, manifest)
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


def _read_manifest(path: Path) -> _Manifest | None:
    try:
        with zipfile.ZipFile(path) as archive:
            return msgspec.convert(json.loads(archive.read(_MANIFEST)), _Manifest)
    except OSError, KeyError, ValueError, zipfile.BadZipFile, msgspec.ValidationError:
        return None

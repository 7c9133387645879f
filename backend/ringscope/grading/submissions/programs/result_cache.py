"""Store the results of a program's runs, so that an unchanged program need not run again."""

import hashlib
from contextlib import suppress
from pathlib import Path

import msgspec

from ringscope import __version__
from ringscope.grading.submissions.programs.batch_options import BatchOptions
from ringscope.grading.submissions.programs.program_grade import ProgramResults
from ringscope.grading.submissions.programs.submission import Files, Submission
from ringscope.grading.submissions.programs.workspace import files_to_copy
from ringscope.peers.cpp.compiler import Compiler
from ringscope.support.intake.trees import is_executable
from ringscope.support.output import replace_file

#: The decoder is created at import, because msgspec crashes if two threads decode a class for the
#: first time simultaneously.
_decode_results = msgspec.json.Decoder(list[ProgramResults]).decode


def compute_cache_key(
    submission: Submission, files: Files, options: BatchOptions, compiler: Compiler | None
) -> str:
    """Return a hash of the files, options and tools that affect the results."""
    rules = (
        __version__,
        options.runs,
        options.limits,
        options.edition,
        options.tests,
        options.seed,
    )
    tools = None
    if compiler and not submission.is_node:
        tools = (compiler, compiler.flags)
    student = (submission.student.name, submission.student.id)
    digest = hashlib.sha256(repr((rules, tools, student, submission.kind)).encode())
    # Two nodes may have the same files, so the name of the main file is hashed too.
    if submission.is_node and len(submission.files) > 1:
        digest.update(next(iter(submission.files)).encode(errors="surrogateescape"))
    for path in sorted(files_to_copy(files), key=Path):
        with files[path].open() as file:
            content = file.read()
        digest.update(repr((Path(path), len(content))).encode())
        digest.update(content)
    return digest.hexdigest()


def compute_work_key(submission: Submission, files: Files) -> str:
    """Return a key that is equal for the submissions of one batch that can share their runs."""
    main = next(iter(submission.files)) if submission.is_node else ""
    return ascii((submission.kind, main, submission.lent, hash_files(files)))


def hash_files(files: Files) -> str:
    """Return a hash of the names, permissions and contents of the `files` that a build gets."""
    digest = hashlib.sha256()
    for path, file in sorted(files_to_copy(files).items()):
        with file.open() as opened:
            content = opened.read()
        digest.update(ascii((path, is_executable(file), len(content))).encode())
        digest.update(content)
    return digest.hexdigest()


def read_results(path: Path) -> list[ProgramResults] | None:
    """Return the cached results in the file `path`, or None if it is missing or damaged."""
    try:
        return _decode_results(path.read_bytes())
    except OSError, msgspec.DecodeError:
        return None


def save_results(path: Path, results: list[ProgramResults]) -> None:
    """Cache `results` in the file `path`, unless its folder is missing or read-only."""
    with suppress(FileNotFoundError, PermissionError):
        replace_file(path, msgspec.json.encode(results))

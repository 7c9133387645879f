"""Choose the files that make up a student's work, and compute their digest.

A report, a log or a compiled file beside the sources does not make it other work.
"""

from collections.abc import Iterator

from ringscope.grading.submissions.programs.submission import Submission
from ringscope.grading.submissions.programs.workspace import MAX_FILE
from ringscope.grading.submissions.work_digest import compute_digest
from ringscope.support.intake.files import head_of
from ringscope.support.lazy import lazy_pattern

_SOURCE_NAME = lazy_pattern(
    r"(?i)(\.(c|cc|cpp|cxx|h|hh|hpp|hxx|inc|inl|ipp|tpp|py|ipynb)|makefile"
    r"|mp[12][-_ ]?node[^/]*(?<!\.o)(?<!\.d)(?<!\.gch))$"
)
_STORE_NAME = lazy_pattern(r"(?i)mp2[-_ ]?node[^/]*$")


def is_source_name(path: str) -> bool:
    """Return whether `path` is named like a source file, or like a misnamed solution."""
    return _SOURCE_NAME.search(path) is not None


def get_digest(work: Submission) -> str:
    """Return the digest of `work`. Its files are read unless `work.digest` is set."""
    return work.digest or compute_digest(_list_parts(work))


def _list_parts(work: Submission) -> Iterator[str | bytes]:
    files = work.files or work.home.files
    paths = [path for path in files if is_source_name(path)]
    if not any(not path.lower().endswith("makefile") for path in paths):
        paths = list(files)
    if work.kind == "mp1":
        # Students go on with MP2 in the same folder.
        paths = [path for path in paths if not _STORE_NAME.search(path)]
    for path in paths:
        content = head_of(files[path], min(files[path].size + 1, MAX_FILE))
        # Git changes the line endings when it checks out a file on Windows.
        yield ascii(path).encode() + content.replace(b"\r\n", b"\n")
    if work.doubt:
        # We cannot read an unopened archive, but a platform numbers each upload.
        yield work.student.attempt
        yield from work.home.unopened

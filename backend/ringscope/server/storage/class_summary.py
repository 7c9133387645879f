"""Recognise the gradings of classes, which the server must keep, and summarise them for a list.

The migration of old databases uses this module too. So it reads only a few fields, and accepts the
stored form of every release.
"""

import gzip
from collections.abc import Sequence

import msgspec

from ringscope.checking.course.official import Assignment
from ringscope.grading.students.folder_names import personal_part
from ringscope.grading.submissions.assignment import list_common_kinds


class ClassSummary(msgspec.Struct, frozen=True):
    """The fields of a `StoredClass` that are computed from its grades."""

    created: str = ""
    assignments: Sequence[Assignment] = ()
    students: int = 0
    corrections: int = 0


class _Choices(msgspec.Struct, frozen=True):
    assignments: Sequence[Assignment] = ()
    corrections: Sequence[msgspec.Raw] = ()


class _Sheet(msgspec.Struct, frozen=True):
    marks: Sequence[msgspec.Raw] = ()
    choices: _Choices = _Choices()


class _LogSet(msgspec.Struct, frozen=True):
    path: str
    kind: Assignment | None = None


class _Grading(msgspec.Struct, frozen=True):
    created: str
    sets: Sequence[_LogSet]
    sheet: _Sheet | None = None
    tables: Sequence[str] = ()


def summarize_class(content: bytes) -> ClassSummary | None:
    """Summarise a `LogGrading`, given as gzipped JSON. Return None if it is not of a class."""
    grading = msgspec.json.decode(gzip.decompress(content), type=_Grading)
    kinds: dict[str, list[Assignment]] = {}
    for log_set in grading.sets:
        kinds.setdefault(log_set.path, []).extend([log_set.kind] if log_set.kind else [])
    # Early releases stored no sheet. Only folders such as `mp1` and `mp2` are surely one student's.
    has_rivals = len(kinds) > len({log_set.kind for log_set in grading.sets})
    if not (
        grading.sheet or grading.tables or has_rivals or len(set(map(personal_part, kinds))) > 1
    ):
        return None
    sheet = grading.sheet or _Sheet()
    return ClassSummary(
        grading.created,
        sheet.choices.assignments or list_common_kinds(kinds.values()),
        len(sheet.marks if grading.sheet else kinds),
        len(sheet.choices.corrections),
    )

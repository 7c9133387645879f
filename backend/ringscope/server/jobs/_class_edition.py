"""Choose the edition for uploaded programs, so that a class keeps its edition during a term."""

import gzip
from collections.abc import Sequence
from typing import NamedTuple

import msgspec
from msgspec.structs import replace

from ringscope.course.editions import EDITIONS, NEWEST_EDITION, EditionName
from ringscope.grader.assignment import AssignmentSettings
from ringscope.grader.programs._submission import FoundClass
from ringscope.grader.reports.earlier_grading import EarlierGrading
from ringscope.grader.reports.mark_sheet import MarkSheet
from ringscope.grader.reports.nearby_books import preview_class


class _StoredGrading(msgspec.Struct, frozen=True):
    """The fields of a stored `LogGrading` that show its students and its edition."""

    sheet: MarkSheet | None = None
    rules: str | None = None


class _EarlierEdition(NamedTuple):
    name: EditionName
    lacked_skeleton: bool


def with_edition(
    settings: AssignmentSettings, found: FoundClass, classes: Sequence[bytes]
) -> AssignmentSettings:
    """Return `settings` with the edition by which the programs in `found` are graded.

    The first of these counts: the edition that is already in `settings`, that of the last upload of
    this class and assignment, that of the skeleton's script, and the default. `classes` has the
    stored content of the uploader's classes, newest first.
    """
    earlier = None
    if classes:
        earlier = _find_earlier_edition(preview_class(found, settings.kinds), classes)
    if earlier is None:
        return replace(
            settings, edition=settings.edition or settings.script_edition or NEWEST_EDITION
        )
    edition = earlier.name
    # Staff who forgot the skeleton got the default without choosing it.
    if earlier.lacked_skeleton and edition == NEWEST_EDITION:
        edition = settings.script_edition or edition
    edition = settings.edition or edition
    changed = ["edition"] if edition != earlier.name else []
    return replace(settings, edition=edition, changed=changed)


def _find_earlier_edition(preview: MarkSheet, classes: Sequence[bytes]) -> _EarlierEdition | None:
    for content in classes:
        stored = msgspec.json.decode(gzip.decompress(content), type=_StoredGrading)
        sheet = stored.sheet
        if sheet is None or set(sheet.assignments).isdisjoint(preview.assignments):
            continue
        edition = _find_stored_edition(stored.rules, sheet.settings)
        if edition and EarlierGrading.of(sheet).is_same_class(preview):
            lacked_skeleton = sheet.settings is not None and not sheet.settings.skeleton
            return _EarlierEdition(edition, lacked_skeleton)
    return None


def _find_stored_edition(
    rules: str | None, settings: AssignmentSettings | None
) -> EditionName | None:
    """Return the edition of a class of programs, or None for a class of logs."""
    if not rules:
        return None
    if settings and settings.edition:
        return settings.edition
    # Up to release 0.13, only this sentence and the much larger book have the edition.
    for name in EDITIONS:
        if f"edition {name}." in rules or f"edition {name};" in rules:
            return name
    return None

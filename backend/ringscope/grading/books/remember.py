"""Compute the memory that a grading passes on to the next one."""

from collections import Counter

from ringscope.grading.books.mark_sheet import MarkSheet
from ringscope.grading.books.memory import GradingMemory, SeenWork, name_work
from ringscope.grading.books.platform_tables import remember_tables
from ringscope.grading.submissions.work_digest import NO_WORK


def remember(sheet: MarkSheet) -> GradingMemory:
    """Return the memory of `sheet`, with the work, corrections and tables of `sheet` added."""
    return sheet.memory.merge(_remember_work(sheet)).merge(remember_tables(sheet))


def _remember_work(sheet: MarkSheet) -> GradingMemory:
    uses = Counter(name for mark in sheet.everybody for name in mark.names)
    seen: dict[str, dict[str, SeenWork]] = {}
    for kind in sheet.maxima:
        work_name = name_work(sheet.work_form, kind)
        students = seen.setdefault(work_name, {})
        for mark in sheet.everybody:
            # An overridden row counts again if staff delete the later one, so we record all rows.
            rows = sheet.decisions.rows.get((mark.who, kind), ())
            result = mark.identify_result(kind)
            before = sheet.memory.get_seen(work_name, mark.names)
            # Another section's book may know the work of a student who is only on our roster.
            if result == NO_WORK and not rows and before.digest in ("", NO_WORK):
                continue
            after = before.update(result, *rows, stamp=sheet._stamp)
            # A name that several students share, such as their group's, identifies nobody.
            students.update((name, after) for name in mark.names if uses[name] == 1)
    return GradingMemory(seen)

"""Keep each private link of a class working, whatever happens to its rows of grades.

A link is the id of a result page. Rows come and go: a student submits for the first time, gets a
new name, or changes groups, and staff undo a correction. So the class records the owners of each
link that it has ever shown. A link without a row of its own shows the current rows of its owners.
"""

from collections import defaultdict
from collections.abc import Mapping, Sequence

from msgspec.structs import replace

from ringscope.grading.students.roll_call import label_of
from ringscope.server.wire.submissions import LogGrading, LogSetGrade
from ringscope.support.intake.trees import Member
from ringscope.support.phrasing import join_words

#: The people whose grades a result page shows, by the id of the page.
Links = Mapping[str, Sequence[Member]]
_GRADES_DIFFER_MESSAGE = (
    "the members of this group have different grades; ask the course staff for the link to your "
    "own grade"
)
_NO_GRADE_MESSAGE = "this class has no submission and no grade for you at present"


def list_links(grading: LogGrading) -> Links:
    """Return the recorded links of a class, and those of its rows. Release 0.14 recorded none."""
    owners = _list_owners_by_path(grading)
    current: dict[str, dict[Member, None]] = defaultdict(dict)
    for shown in grading.sets:
        # The members of a group keep the group's link while they have different grades.
        for row in shown, shown.uncorrected:
            if row and row.page and row.page != grading.id and row.path in owners:
                current[row.page].update(dict.fromkeys(owners[row.path]))
    return {**_read_links(grading), **{page: list(people) for page, people in current.items()}}


def list_pages(grading: LogGrading) -> dict[str, list[LogSetGrade]]:
    """Return the grades to show on the result page of each student or group."""
    pages: dict[str, list[LogSetGrade]] = {}
    for shown in grading.sets:
        if shown.page and shown.page != grading.id:
            pages.setdefault(shown.page, []).append(shown)
    # If a group's members have different grades, its page shows none of them, so that members
    # cannot see each other's corrections.
    for shown in grading.sets:
        group = shown.uncorrected
        if group and group.page and group.page != shown.page:
            hidden = replace(group, official=None, strict=None, error=_GRADES_DIFFER_MESSAGE)
            pages.setdefault(group.page, [hidden])

    owners = _list_owners_by_path(grading)
    rows: dict[Member, list[LogSetGrade]] = defaultdict(list)
    for shown in grading.sets:
        for who in owners.get(shown.path, ()):
            rows[who].append(shown)
    for page, people in _read_links(grading).items():
        if page not in pages:
            pages[page] = [replace(row, page=page) for row in _select_shared(people, rows)]
    return pages


def _select_shared(
    people: Sequence[Member], rows: Mapping[Member, Sequence[LogSetGrade]]
) -> list[LogSetGrade]:
    """Return the rows that all of `people` may see, or else one row that says why there is none."""
    first, *others = (rows.get(who, ()) for who in people)
    if shared := [row for row in first if all(row in other for other in others)]:
        return shared
    reason = _GRADES_DIFFER_MESSAGE if any((first, *others)) else _NO_GRADE_MESSAGE
    return [LogSetGrade(join_words(map(label_of, people)), None, None, None, (), reason, ())]


def _read_links(grading: LogGrading) -> Links:
    return {page: [Member(*who) for who in people] for page, people in grading.links.items()}


def _list_owners_by_path(grading: LogGrading) -> Mapping[str, Sequence[Member]]:
    if grading.sheet is None:
        return {}
    return grading.sheet._list_owners_by_path(has_programs=bool(grading.rules))

"""Convert the arguments of release 0.11 for functions and classes that now take others.

See `aliases.accept_old_call`. This module is imported together with those functions, so it must
not import their modules at the top.
"""

from typing import Any

Arguments = tuple[Any, ...] | None


def convert_claims(cls: type, invariants: Any, eventualities: Any, flawed: Any) -> Arguments:
    """Add the form of each liveness condition. Release 0.11 had only plain `eventually`."""
    return cls, invariants, eventualities, flawed, ["eventually"] * len(eventualities), []


def convert_jobs(
    self: object, noun: Any, runtime: Any, max_silence: float = float("inf")
) -> Arguments:
    """Leave out `noun`, which was part of an error message that no longer exists."""
    return (self, runtime, max_silence) if isinstance(noun, str) else None


def convert_standings(self: object, checks: Any, files: Any) -> Arguments:
    """Add the service that confirms the grades of C++, using the workers of `checks`."""
    from ringscope.server.jobs.confirmations import Confirmations

    return self, checks, Confirmations(checks._workers, checks._runtime, files), files


def convert_student_row(cls: type, label: str, grades: Any) -> Arguments:
    """Add the final grades and the graded sets, which follow from `grades`."""
    from msgspec.structs import replace

    from ringscope.course.editions import EDITION_OF_LOGS
    from ringscope.grader.reports.grade_book import GradeBook

    # The edition and the runs only describe a book. Each grade has its own points and maximum.
    book = GradeBook(EDITION_OF_LOGS, 1, "best", list(grades.values()))
    finals = book.rows[0].finals if grades else {}
    sets = [replace(graded, path=label) for row in book.rows[:1] for graded in row.sets]
    return cls, label, finals, grades, sets

"""Tell the membership code (MP1) from the store (MP2), so that one is not blamed for the other."""

from posixpath import basename

from ringscope.checking.course.report import Cause
from ringscope.grading.advice.steps.placement import FIX_MP1_FIRST


def is_in_mp1(location: str) -> bool:
    """Return whether the `file:line` in `location` belongs to the membership code."""
    return basename(location).startswith("MP1Node.")


def is_in_store(location: str) -> bool:
    """Return whether the `file:line` in `location` belongs to the store."""
    return basename(location).startswith("MP2Node.")


def is_about_mp1(cause: Cause) -> bool:
    """Return whether the first thing that `cause` has seen to go wrong is in the membership."""
    return FIX_MP1_FIRST in cause.finding or is_in_mp1(cause.place or cause.shows_at)

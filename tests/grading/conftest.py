"""The same perfect logs that the course's rubrics are tested with."""

from tests.checking.conftest import Grade, Lines, checks, grade, perfect, scenarios

__all__ = ["Grade", "Lines", "checks", "grade", "perfect", "scenarios"]

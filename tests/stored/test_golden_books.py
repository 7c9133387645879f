"""No grade changes by accident. `golden_books.py` says how to renew the records."""

import pytest
from tests.grading.submissions.programs.conftest import NEEDS_MAKE
from tests.stored.golden_books import BOOKS, RECORDS, describe_book


def with_marks(name):
    if name == "term":
        return pytest.param(name, marks=[pytest.mark.slow, NEEDS_MAKE])
    if name in ("logs-0", "logs-1"):
        return name
    return pytest.param(name, marks=pytest.mark.slow)


@pytest.mark.parametrize("name", [with_marks(name) for name in BOOKS])
def test_grade_book_equals_its_record(name):
    recorded = (RECORDS / f"{name}.txt").read_text("utf-8").splitlines()
    assert describe_book(name) == recorded

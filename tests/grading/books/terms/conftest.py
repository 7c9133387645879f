import pytest
from tests.grading.books.terms.course import set_up


@pytest.fixture
def in_course(tmp_path, monkeypatch):
    set_up(tmp_path)
    monkeypatch.chdir(tmp_path)

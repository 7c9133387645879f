"""Grade books are begun in the current folder, so each test gets its own."""

import pytest


@pytest.fixture
def in_course(tmp_path, monkeypatch):
    (tmp_path / "course").mkdir()
    monkeypatch.chdir(tmp_path / "course")

"""These tests use the C++ solutions and fixtures of the tests of C++ peers."""

import pytest
from tests.peers.cpp.conftest import compiler, faulty, forget_runaways

from ringscope.grading.submissions.official_runs import confirm

__all__ = ["compiler", "faulty", "forget_runaways"]


@pytest.fixture(autouse=True)
def shorten_lists_of_seeds(monkeypatch: pytest.MonkeyPatch) -> None:
    """Save most official runs. The three numbers differ, so a test can tell which one applies."""
    monkeypatch.setattr(confirm, "MIN_RUNS", 2)
    monkeypatch.setattr(confirm, "THOROUGH_RUNS", 3)
    monkeypatch.setattr(confirm, "MIN_RUNS_IF_DOUBTED", 4)

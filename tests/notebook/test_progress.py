"""Long sweeps, gradings and searches show a line of progress, and erase it when they end."""

import sys
from itertools import count
from types import SimpleNamespace

import pytest

import ringscope as rs
from ringscope.notebook import progress

SMALL = "MAX_NNB: 3\nTICKS: 120\n"
ERASED = {"text/plain": ""}
each_call = pytest.mark.parametrize(
    "call",
    [
        pytest.param(lambda: rs.sweep(SMALL, "traffic", seeds="1-3"), id="sweep"),
        pytest.param(lambda: rs.grade(SMALL, seeds="1-3"), id="grade"),
        pytest.param(
            lambda: [*rs.hunt(SMALL, faults=["none"], operations=2, schedules=9)],
            id="hunt",
            marks=pytest.mark.slow,
        ),
    ],
)


@pytest.fixture
def shown(monkeypatch):
    """Imitate a notebook's kernel, and return the list of all that it is told to display."""
    bundles = []

    def display(bundle, **options):
        bundles.append(bundle)
        return SimpleNamespace(update=display)

    shell = SimpleNamespace(kernel=None)
    monkeypatch.setitem(sys.modules, "ipykernel", SimpleNamespace())
    monkeypatch.setitem(sys.modules, "IPython", SimpleNamespace(get_ipython=lambda: shell))
    monkeypatch.setitem(sys.modules, "IPython.display", SimpleNamespace(display=display))
    return bundles


@each_call
def test_long_call_shows_progress_and_erases_it(call, shown, monkeypatch):
    monkeypatch.setattr(progress, "monotonic", count().__next__)
    call()
    first, second, last = shown
    assert first["text/plain"] != second["text/plain"]
    assert last == ERASED


@each_call
def test_short_call_shows_no_progress(call, shown, monkeypatch):
    monkeypatch.setattr(progress, "monotonic", lambda: 0)
    call()
    assert shown == []


@each_call
def test_script_without_a_terminal_shows_no_progress(call, capsys, monkeypatch):
    monkeypatch.setattr(progress, "monotonic", count().__next__)
    call()
    assert capsys.readouterr() == ("", "")


@each_call
def test_interrupt_erases_the_progress_and_shows_no_traceback(call, shown, monkeypatch):
    def clock():
        yield from (0, 1)
        raise KeyboardInterrupt

    monkeypatch.setattr(progress, "monotonic", clock().__next__)
    monkeypatch.delenv("RINGSCOPE_TRACEBACK", raising=False)
    with pytest.raises(KeyboardInterrupt) as caught:
        call()
    assert shown[1:] == [ERASED]
    assert len(caught.value._render_traceback_()) <= 4


@pytest.mark.parametrize(
    ("shell", "is_notebook"),
    [(None, False), (SimpleNamespace(), False), (SimpleNamespace(kernel=object()), True)],
    ids=["script", "terminal", "kernel"],
)
def test_importing_ipykernel_does_not_make_a_process_a_notebook(shell, is_notebook, monkeypatch):
    monkeypatch.setitem(sys.modules, "ipykernel", SimpleNamespace())
    monkeypatch.setitem(sys.modules, "IPython", SimpleNamespace(get_ipython=lambda: shell))
    assert progress.is_in_notebook() == is_notebook

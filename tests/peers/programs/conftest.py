"""Fixtures that write small programs, run them, and reset the virtual system."""

from textwrap import dedent, indent
from types import SimpleNamespace

import pytest

import ringscope as rs
from ringscope.events import NodeFailed, NodePrinted, NodeSaid
from ringscope.peers.programs import code
from ringscope.peers.programs.trial import Pace

#: What every small program begins with; lines in the tests count from the next one, which is 2.
IMPORTS = "import asyncio, json, os, queue, random, select, socket, sys, threading, time\n"


@pytest.fixture(autouse=True)
def own_cache(tmp_path_factory, monkeypatch):
    """No pace of an earlier session may stand in for a trial."""
    folder = tmp_path_factory.getbasetemp() / "cache"
    monkeypatch.setattr("ringscope.peers.programs.code._pace_folders", lambda: [folder])


@pytest.fixture
def write(tmp_path):
    def write(program, settings="", peers=1, **files):
        (tmp_path / "app").mkdir(exist_ok=True)
        (tmp_path / "app" / "main.py").write_text(IMPORTS + dedent(program).lstrip("\n"))
        for name, text in files.items():
            (tmp_path / "app" / f"{name}.py").write_text(dedent(text))
        lines = 'folder, command = "app", "main.py {n}"\nkeeps_members = False\n' + dedent(settings)
        text = f"import ringscope as rs\nclass Mine(rs.Program):\n{indent(lines, '    ')}\n"
        (tmp_path / "mine.py").write_text(f'{text}SCENARIO = "MAX_NNB: {peers}\\nTICKS: 150"\n')
        return tmp_path / "mine.py"

    return write


@pytest.fixture
def run_program():
    def run_program(file, timeline="", **settings):
        cluster = rs.Cluster(rs.load(file, timeline, **settings))
        cluster.hosting.reports_prints = True
        events = [event for _ in range(cluster.ticks) for event in cluster.step()]
        return SimpleNamespace(
            events=events,
            printed=[event.text for event in events if type(event) is NodePrinted],
            observed={
                (event.observed, event.place): event for event in events if type(event) is NodeSaid
            },
            errors=[event for event in events if type(event) is NodeFailed],
        )

    return run_program


@pytest.fixture
def guest(monkeypatch):
    """Make this process peer 1 of three, without patching its standard library."""
    from tests.peers.programs import virtual  # Windows cannot import it.

    virtual.start(monkeypatch)
    yield
    virtual.stop()


@pytest.fixture
def with_pace(monkeypatch):
    """Replace the trial run by a given result. The returned list gets the trial's arguments."""

    def with_pace(tick_ms=100, **measured):
        trials = []

        def measure(*arguments):
            trials.append(arguments)
            return Pace(tick_ms, **measured)

        monkeypatch.setattr(code, "measure", measure)
        monkeypatch.setattr(code, "_PACES", {})
        monkeypatch.setattr(code, "_pace_folders", list)
        return trials

    return with_pace

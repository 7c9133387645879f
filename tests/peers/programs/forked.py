"""Run a small program in a real peer process, without a trial run or a simulation.

All programs share one template process, and get their files as if from an earlier incarnation. So
starting a peer takes only a fork.
"""

from textwrap import dedent, indent
from types import SimpleNamespace

from ringscope.peers.programs.incarnation import Incarnation, StartParameters
from ringscope.peers.programs.settings import settings_of
from ringscope.peers.python.loading.sources import NodeSources

#: The first line of each program, so the lines of a test count from 2.
IMPORTS = (
    "import _thread, asyncio, atexit, concurrent.futures, contextlib, datetime, os, platform, "
    "queue, random, select, signal, socket, socketserver, sys, threading, time, uuid\n"
)
MODULES = {"app/main.py": IMPORTS + "import helper", "app/helper.py": "from colorsys import *"}
UDP = "socket.socket(type=socket.SOCK_DGRAM)"


def version_with(members=""):
    lines = indent("command = 'main.py'\n" + dedent(members).lstrip("\n"), "    ")
    source = f"import ringscope as rs\nclass Mine(rs.Program):\n{lines}"
    files = NodeSources(
        "mine.py",
        {"mine.py": source, **MODULES},
        data={"app/data.txt": b"original"},
        folders={"app": "app"},
        listed=["app/empty/", "app/large.bin"],
    )
    settings = settings_of("mine.py", {"folder": "app", "command": "main.py"})
    return SimpleNamespace(
        reference="forked@0", settings=settings, files=files, class_name="Mine", operations=()
    )


class ForkedPeer:
    """A peer in a group of five. `log` has its records so far, as (tick, record) pairs."""

    def __init__(self, program, members="", files=(), kind=Incarnation, **parameters):
        disk = {"main.py": IMPORTS + dedent(program).lstrip("\n"), **dict(files)}
        disk = {path: None if text is None else text.encode() for path, text in disk.items()}
        birth = StartParameters(1, 5, 1, 0, 100, "", disk)._replace(**parameters)
        self.incarnation = kind(version_with(members), birth)
        self.tick = self.wake = birth.tick
        self.steps = []
        self.log = []

    def turn(self, packets=(), requests=(), skew=0):
        self.wake, self.steps = self.incarnation.turn(self.tick, skew, [*packets], [*requests])
        self.log += ((self.tick, record) for *_, records in self.steps for record in records)
        self.tick += 1
        return self

    def run(self, until=200):
        """Give the peer a turn in each tick before `until` in which it asks for one."""
        while self.wake is not None and self.wake < until:
            self.tick = self.wake
            self.turn()
        self.tick = until
        return self

    def records(self, tag):
        return [(tick, *record[1:]) for tick, record in self.log if record[0] == tag]

    @property
    def printed(self):
        return "".join(text for _, text in self.records("printed")).splitlines()

    @property
    def notes(self):
        return [(kind, location) for _, kind, location, _ in self.records("observed")]

"""The commands that clients can call over REST and Socket.IO.

A command is a function with the decorator `@rest` or `@event`. Importing this package registers all
commands in `ROUTES` and `EVENTS`. Start reading with `table`, which explains how to add a command,
and then with `runs`.
"""

from ringscope.server.commands import (
    classes,
    classroom,
    cpp,
    experiments,
    grading,
    hunting,
    index,
    nodes,
    past,
    programs,
    runs,
    scenarios,
)
from ringscope.server.commands.table import EVENTS, ROUTES, Command, Route, execute

__all__ = [
    "EVENTS",
    "ROUTES",
    "Command",
    "Route",
    "classes",
    "classroom",
    "cpp",
    "execute",
    "experiments",
    "grading",
    "hunting",
    "index",
    "nodes",
    "past",
    "programs",
    "runs",
    "scenarios",
]  # fmt: skip

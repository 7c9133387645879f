"""All commands of a server, over REST and Socket.IO; `table` explains how to add one."""

from ringscope.server.commands import (
    classroom,
    cpp,
    experiments,
    grading,
    hunting,
    index,
    inspect,
    nodes,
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
    "classroom",
    "cpp",
    "execute",
    "experiments",
    "grading",
    "hunting",
    "index",
    "inspect",
    "nodes",
    "programs",
    "runs",
    "scenarios",
]  # fmt: skip

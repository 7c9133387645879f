"""The commands that clients can call over REST and Socket.IO.

A command is a function with the decorator `@rest` or `@event`. Importing this package registers all
commands in `table.ROUTES` and `table.EVENTS`. Start reading with `table`, which explains how to add
a command, and then with `runs`.
"""

from ringscope.server.commands import (  # noqa: F401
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

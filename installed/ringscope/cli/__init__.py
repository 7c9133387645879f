"""The `ringscope` command: `group` lists the commands, each other module has one or two.

Exit codes: 0 passed, 1 points were lost or a guarantee was violated, 2 invalid input, 130
interrupted.
"""

from ringscope.cli.group import main

__all__ = ["main"]

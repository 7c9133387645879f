"""The `ringscope` command line, built with Click.

Start with `group`, which lists the commands and imports their modules on demand. Each command
module defines one or two commands, and `scenarios` has the options that they share.

The exit code is 0 for a pass, 1 if points were lost or a guarantee was violated, 2 for invalid
input, and 130 after Ctrl-C.
"""

from ringscope.support.parallel.start import import_and_freeze

import_and_freeze("ringscope.cli.group")

from ringscope.cli.group import main  # noqa: E402

__all__ = ["main"]

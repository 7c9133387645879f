"""Find a Chromium for the browser tests and print its path; install one if there is none.

Exit code 1, and a sentence on what to do, when there is none.
"""

import os
import shutil
import subprocess
import sys
from pathlib import Path

from ringscope.benchmarks.browser import find_chromium

HELP = (
    "The browser tests need a Chromium and found none. Install Chromium, Chrome or Edge, or run "
    f"`{Path(sys.executable).name} -m playwright install --with-deps chromium`, or set "
    "RINGSCOPE_CHROMIUM to the path of one."
)


def install() -> None:
    """Install a Chromium: from the system's packages where that is allowed, else Playwright's own.

    What the installers say goes to stderr.
    """
    if shutil.which("apt-get") and os.geteuid() == 0:
        _call("apt-get", "update", "-qq")
        for package in ("chromium-headless-shell", "chromium"):
            if find_chromium() is None:
                _call("apt-get", "install", "-qq", "-y", "--no-install-recommends", package)
    if find_chromium() is None:
        _call(sys.executable, "-m", "playwright", "install", "chromium")


def _call(*command: str) -> None:
    quiet = os.environ | {"DEBIAN_FRONTEND": "noninteractive"}
    subprocess.run(command, stdout=sys.stderr, env=quiet, check=False)


def main() -> int:
    """Print the path; return the exit code."""
    path = find_chromium()
    if path is None and "RINGSCOPE_CHROMIUM" not in os.environ:
        install()
        path = find_chromium()
    print(path or HELP, file=sys.stdout if path else sys.stderr)
    return 0 if path else 1


if __name__ == "__main__":
    sys.exit(main())

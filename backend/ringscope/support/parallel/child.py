"""Run a module in a child process, with the package folders of its parent on the import path.

    python -P child.py FOLDER ... -m MODULE ARGUMENT ...

This file is run as a script, because Ringscope may only be importable after it has set the path.
Unlike `PYTHONPATH`, this keeps the standard library first, and other programs do not inherit it.
"""

import runpy
import sys


def _add_missing(folders: list[str]) -> None:
    """Add the `folders` that `sys.path` lacks, in their order relative to those that it has."""
    index = len(sys.path)
    for folder in reversed(folders):
        if folder in sys.path:
            index = sys.path.index(folder)
        else:
            sys.path.insert(index, folder)


def _main() -> None:
    option = sys.argv.index("-m")
    _add_missing(sys.argv[1:option])
    del sys.argv[: option + 1]
    runpy.run_module(sys.argv[0], run_name="__main__", alter_sys=True)


if __name__ == "__main__":
    _main()

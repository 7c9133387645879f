"""Find out which files a Python interpreter needs, so that it can run in the sandbox."""

import os
import subprocess
from contextlib import suppress
from functools import lru_cache
from pathlib import Path
from typing import NamedTuple
from urllib.parse import unquote, urlsplit

import msgspec

from ringscope.support.parallel.start import package_folders
from ringscope.support.system.isolation import Isolation, has_bubblewrap
from ringscope.support.system.visible import parts_of_installation

#: On macOS, a forked process must not ask the system for proxies.
_VARIABLES = {"PYTHONUTF8": "1", "no_proxy": "*", "TZ": "UTC", "USER": "peer"}
_QUESTION = """
import sys
sys.path[:] = filter(None, sys.path)
import json, os
print(json.dumps([sys.executable, dict(os.environ), sys.prefix, sys.base_prefix, sys.path]))
"""
#: The system's files that the standard library reads.
_TABLES = ("/etc/services", "/etc/protocols", "/etc/mime.types")


class Interpreter(NamedTuple):
    """How to start a Python interpreter in the sandbox, with the environment `variables`."""

    program: str
    variables: dict[str, str]
    isolation: Isolation


@lru_cache
def find_interpreter(python: str) -> Interpreter:
    """Return how to start the program `python`. Raises `OSError` if it cannot be started.

    `python` may be a script, such as that of pyenv, which needs more of the user's files. So it is
    run once outside the sandbox, without the user's program, to find the real interpreter.
    """
    paths = list(map(Path, (*package_folders(), *_TABLES)))
    if not has_bubblewrap():
        os.stat(python)  # Otherwise only `unshare` would notice that it is missing.
        return Interpreter(python, _VARIABLES, Isolation(paths))
    printed = subprocess.run(
        [python, "-c", _QUESTION], stdin=subprocess.DEVNULL, capture_output=True, cwd="/",
        env=_VARIABLES, check=False,
    ).stdout  # fmt: skip
    try:
        answer = msgspec.json.decode(printed.strip().rpartition(b"\n")[2])
        program, variables, prefix, base_prefix, import_path = answer
    except ValueError:
        raise OSError(0, "it does not answer like Python") from None
    paths += parts_of_installation(Path(program))
    paths += (Path(prefix, "pyvenv.cfg"), Path(base_prefix, "lib"))
    for folder in map(Path, import_path):
        paths += (folder, *_editable_packages(folder))
    return Interpreter(program, variables, Isolation(paths))


def _editable_packages(site: Path) -> list[Path]:
    """Return the folders that `pip install -e` has installed into the folder `site`."""
    folders = []
    for record in site.glob("*.dist-info/direct_url.json"):
        with suppress(OSError, ValueError, KeyError):
            origin = msgspec.json.decode(record.read_bytes())
            # The other kind of editable package adds its own folder to the import path.
            name = record.parent.name.partition("-")[0]
            if origin["dir_info"]["editable"] and any(site.glob(f"__editable___{name}_*.py")):
                folders.append(Path(unquote(urlsplit(origin["url"]).path)))
    return folders

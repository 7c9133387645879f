"""Build the package from the working tree, and install it as a user without a checkout would."""

import os
import shutil
import subprocess
from pathlib import Path

from uv import find_uv_bin

ROOT = Path(__file__).parent.parent


def in_shell(folder: Path, *words: object, path: Path | None = None) -> str:
    """Run a command that must succeed, with another PATH if need be; return what it printed."""
    command = [str(word) for word in words]
    environment = os.environ | ({"PATH": str(path)} if path else {})
    done = subprocess.run(command, cwd=folder, env=environment, capture_output=True, text=True)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def copy_sources(folder: Path) -> Path:
    """Copy the sources to `folder`, with the page and the manual that are built already.

    A wheel that is built from it has machine code, which `make setup` has left in the user's cache.
    """
    for name in ("backend", "testcases", "build/manual"):
        shutil.copytree(ROOT / name, folder / name, ignore=lambda *_: ["__pycache__"])
    for name in ("pyproject.toml", "hatch_build.py", "README.md", "LICENSE", ".gitignore"):
        shutil.copy(ROOT / name, folder)
    return folder


def install(package: Path, python: str, environment: Path, *, is_pinned: bool) -> None:
    """Install `package` into a new virtual environment."""
    uv = find_uv_bin()
    pins = ["--constraint", ROOT / "requirements.txt"] if is_pinned else []
    in_shell(environment.parent, uv, "venv", "--python", python, environment)
    in_shell(environment.parent, uv, "pip", "install", "--python", environment, *pins, package)

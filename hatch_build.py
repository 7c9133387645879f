"""Adds to a package what lies outside its sources: the page, the scenarios and machine code.

A wheel gets machine code, and the tag of this Python and platform, if there is a C++ compiler and
RINGSCOPE_PURE is not set.  Else it is for every platform, and compiles at its first run.
RINGSCOPE_SKIP_PAGE leaves the page as it is. make.py sets it, and builds the page itself.
"""

import os
import re
import shutil
import subprocess
import sys
import sysconfig
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from hatchling.builders.hooks.plugin.interface import BuildHookInterface

#: Those of the project's dependencies that `ringscope.precompile` imports.
_FOR_KERNELS = ("cloudpickle", "mmh3", "msgspec", "numba", "numpy", "setuptools")


class PackageHook(BuildHookInterface[Any]):
    """Completes sdists, wheels and editable installs."""

    def dependencies(self) -> list[str]:
        """Return the packages that bring Node if it is missing, and those that compile kernels."""
        needed = []
        if self._builds_page and not self._npm("check-node", stderr=subprocess.DEVNULL):
            pins = (self._frontend / "node-requirements.txt").read_text(encoding="utf-8")
            needed += re.findall(r"^\S+==\S+", pins, re.MULTILINE)
        if self._compiles:
            needed += [
                name for name in self.metadata.core.dependencies if name.startswith(_FOR_KERNELS)
            ]
        return needed

    def initialize(self, version: str, build_data: dict[str, Any]) -> None:
        """Build the page; add the scenarios and the machine code to a wheel."""
        failure = self._build_page() if self._builds_page else None
        if version == "editable":
            if failure:  # Everything else works, and the server explains how to build the page.
                self.app.display_warning(failure)
            return
        if failure:
            self.app.abort(failure)
        if self.target_name == "wheel":
            build_data["force_include"]["testcases"] = "ringscope/testcases"
        if self._compiles and (file := self._build_kernels()):
            build_data["force_include"][str(file)] = f"ringscope/kernel/{file.name}"
            build_data.update(pure_python=False, infer_tag=True)

    @property
    def _compiles(self) -> bool:
        """Whether machine code is wanted, and worth a try."""
        commands = [
            os.environ.get(name) or sysconfig.get_config_var(name) for name in ("CC", "CXX")
        ]
        has_compilers = all(command and shutil.which(command.split()[0]) for command in commands)
        return self.target_name == "wheel" and has_compilers and not os.getenv("RINGSCOPE_PURE")

    def _build_kernels(self) -> Path | None:
        """Return the extension module; without it, the first run compiles."""
        self._scratch = TemporaryDirectory()
        command = [sys.executable, "-B", "-m", "ringscope.precompile", self._scratch.name]
        if subprocess.call(command, cwd=Path(self.root, "backend")):
            self.app.display_warning("The package has no machine code; its first run will compile.")
            return None
        return next(Path(self._scratch.name).iterdir())

    def finalize(self, version: str, build_data: dict[str, Any], artifact_path: str) -> None:
        """Delete the machine code, which the wheel has now."""
        if hasattr(self, "_scratch"):
            self._scratch.cleanup()

    @property
    def _frontend(self) -> Path:
        """The sources of the page, which an sdist does not have: it contains the built page."""
        return Path(self.root, "frontend")

    @property
    def _builds_page(self) -> bool:
        return self._frontend.is_dir() and not os.getenv("RINGSCOPE_SKIP_PAGE")

    def _build_page(self) -> str | None:
        """Build the page. Return why that failed, or None."""
        if not self._npm("check-node"):
            return "Building the page needs npm and Node 20.19 or newer on the PATH."
        if not self._npm("build"):
            return (
                "npm failed to build the page (see above); it needs a connection to its registry."
            )
        return None

    def _npm(self, script: str, **options: Any) -> bool:
        """Run a script of the page's `package.json`; return whether it succeeded."""
        npm = shutil.which("npm")
        if npm is None:
            return False
        return not subprocess.call([npm, "run", "--silent", script], cwd=self._frontend, **options)

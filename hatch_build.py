"""Adds to a package what lies outside its sources: page, manual, scenarios and machine code.

A wheel gets machine code, and the tag of this Python and platform, if there is a C++ compiler and
RINGSCOPE_PURE is not set.  Else it is for every platform, and compiles at its first run.
RINGSCOPE_SKIP_PAGE leaves the page and the manual as they are.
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
_FOR_KERNELS = ("cloudpickle", "filelock", "mmh3", "msgspec", "numba", "numpy", "setuptools")
#: The packages that decide how the manual looks. The versions of MkDocs's other dependencies are
#: left to the installer, because Hatchling needs some of them too.
_FOR_MANUAL = ("markdown", "mkdocs", "pygments", "pymdown")
_MANUAL = "build/manual"
_USE_A_WHEEL = (
    "Or build a wheel on another machine, with `RINGSCOPE_PURE=1 pip wheel --no-deps SOURCE`. "
    "Installing that wheel needs no npm."
)


class PackageHook(BuildHookInterface[Any]):
    """Completes sdists, wheels and editable installs."""

    def dependencies(self) -> list[str]:
        """Return the packages for the manual and the kernels, and Node if it is missing."""
        needed = []
        if self._builds_manual:
            pins = self._read_pins("docs/tools/requirements.txt")
            needed += [pin for pin in pins if pin.startswith(_FOR_MANUAL)]
        if self._builds_page and not self._npm("check-node", stderr=subprocess.DEVNULL):
            needed += self._read_pins("frontend/node-requirements.txt")
        if self._compiles:
            needed += [
                name for name in self.metadata.core.dependencies if name.startswith(_FOR_KERNELS)
            ]
        return needed

    def initialize(self, version: str, build_data: dict[str, Any]) -> None:
        """Build the page and the manual, and add the files that the package needs."""
        failures = [self._build_page(), self._build_manual()]
        failure = "\n".join(filter(None, failures))
        if version == "editable":
            if failure:  # Everything else works, and the server explains how to build the rest.
                self.app.display_warning(failure)
            return
        if failure:
            self.app.abort(failure)
        if Path(self.root, _MANUAL).is_dir():
            in_package = "ringscope/manual" if self.target_name == "wheel" else _MANUAL
            build_data["force_include"][_MANUAL] = in_package
        if self.target_name == "wheel":
            build_data["force_include"]["testcases"] = "ringscope/testcases"
        if self._compiles and (file := self._build_kernels()):
            build_data["force_include"][str(file)] = f"ringscope/support/kernel/{file.name}"
            build_data.update(pure_python=False, infer_tag=True)

    def _read_pins(self, path: str) -> list[str]:
        """Return the requirements in a file of pins, with their markers but without hashes."""
        text = Path(self.root, path).read_text(encoding="utf-8")
        return re.findall(r"^(\S+==.+) \\$", text, re.MULTILINE)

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
        return next(Path(self._scratch.name).glob("_built_*"))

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

    @property
    def _builds_manual(self) -> bool:
        """Whether the manual has to be built. An sdist contains the built manual."""
        return Path(self.root, "mkdocs.yml").is_file() and not os.getenv("RINGSCOPE_SKIP_PAGE")

    def _build_manual(self) -> str | None:
        """Build the manual if that is needed. Return why it failed, or None."""
        command = [sys.executable, "-B", "docs/tools/build.py"]
        if self._builds_manual and subprocess.call(command, cwd=self.root):
            return (
                "MkDocs failed to build the manual (see above). If you build without isolation, "
                "first run `pip install -r docs/tools/requirements.txt`."
            )
        return None

    def _build_page(self) -> str | None:
        """Build the page if that is needed. Return why it failed, or None."""
        if not self._builds_page:
            return None
        if not self._npm("check-node"):
            return (
                "Building the page needs npm and Node 24 or newer on the PATH. Install them "
                "from https://nodejs.org. " + _USE_A_WHEEL
            )
        if not self._npm("build"):
            return (
                "npm failed to build the page (see above); it needs a connection to its registry. "
                "Behind a proxy, set HTTPS_PROXY; for a mirror, set NPM_CONFIG_REGISTRY. "
                + _USE_A_WHEEL
            )
        return None

    def _npm(self, script: str, **options: Any) -> bool:
        """Run a script of the page's `package.json`; return whether it succeeded."""
        npm = shutil.which("npm")
        if npm is None:
            return False
        return not subprocess.call([npm, "run", "--silent", script], cwd=self._frontend, **options)

"""Set up Python for the sandbox, with Ringscope and only the packages needed to run a node.

The grader's own Python is often in a home folder, which programs must not see and may be unable to
read.
"""

import os
import shutil
import stat
import sys
import sysconfig
from importlib.util import find_spec
from pathlib import Path

import ringscope
from ringscope.grading.submissions.programs.sandbox import Sandboxes
from ringscope.support.testcases import COURSE_SCENARIOS, shipped

#: The packages that are copied. Numba is omitted, because every sandbox would have to compile the
#: kernels again. Kernels that were built ahead of time are part of Ringscope's package.
_PACKAGES = (
    "charset_normalizer", "cloudpickle", "filelock", "mmh3", "msgspec", "numpy",
    "typing_extensions",
)  # fmt: skip
_UNUSED = shutil.ignore_patterns(
    "site-packages", "test", "tests", "config-*", "idlelib", "ensurepip", "*.opt-?.pyc", "*.a"
)


def copy_ringscope(folder: Path, *without: str) -> None:
    """Copy the `ringscope` package into `folder`, omitting files that match the patterns `without`.

    The dashboard is omitted too. So are the examples and the manual, which contain solutions.
    """
    target = folder / "ringscope"
    left_out = shutil.ignore_patterns("static", "manual", "testcases", "kernels", *without)
    shutil.copytree(Path(ringscope.__file__).parent, target, ignore=left_out)
    (target / "testcases").mkdir()
    for name in COURSE_SCENARIOS:
        shutil.copy(shipped()[name], target / "testcases")


def install_python(folder: Path, sandboxes: Sandboxes) -> list[str]:
    """Copy what a node needs into the new `folder`, and make it readable in `sandboxes`.

    Returns the command that runs `node_main` in a sandbox.
    """
    packages = folder / "packages"
    copy_ringscope(packages)
    for spec in filter(None, map(find_spec, _PACKAGES)):
        origin = Path(str(spec.origin))
        path = origin.parent if spec.submodule_search_locations else origin
        for part in (path, *path.parent.glob(f"{spec.name}.libs")):
            _copy(part, packages / part.name)
    home = Path(sys.base_prefix).resolve()
    program = Path("bin", f"python{sysconfig.get_python_version()}")
    is_private = not all(above.stat().st_mode & stat.S_IXOTH for above in (home, *home.parents))
    if is_private and os.geteuid() == 0:
        for part in (home / program, *home.glob(f"lib*/{program.name}"), *home.glob("lib/*.so*")):
            _copy(part, folder / "python" / part.relative_to(home))
        home = folder / "python"
    home = sandboxes.share(home)
    packages = sandboxes.share(packages)
    return [
        "/usr/bin/env", f"PYTHONPATH={packages}", f"LD_LIBRARY_PATH={home}/lib",
        "OPENBLAS_NUM_THREADS=1",
        str(home / program), "-S", "-P", "-m", "ringscope.grading.submissions.programs.node_main",
    ]  # fmt: skip


def _copy(source: Path, target: Path) -> None:
    target.parent.mkdir(parents=True, exist_ok=True)
    if source.is_dir():
        shutil.copytree(source, target, ignore=_UNUSED, ignore_dangling_symlinks=True)
    elif source.exists():
        shutil.copy2(source, target)

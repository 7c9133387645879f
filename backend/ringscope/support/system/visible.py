"""Decide what a command can see under bubblewrap: compilers and libraries, but no secrets."""

import os
import shutil
import stat
import sys
from collections.abc import Iterable, Iterator, Mapping
from pathlib import Path

_SYSTEM = ("bin", "sbin", "lib", "lib32", "lib64", "libx32", "usr", "nix", "gnu")
#: The parts of /etc that compilers and interpreters need. The rest may hold a server's settings.
_NEEDED_IN_ETC = (
    "alternatives", "ld.so.*", "ld-musl*", "localtime", "passwd", "group", "os-release", "static",
    "clang*", "gcc*", "java*", "jvm*", "crypto-policies", "mono", "perl",
)  # fmt: skip
#: System folders that are always hidden, because people keep their own files in them.
_ALWAYS_HIDDEN = ("/usr/etc", "/usr/local/etc", "/usr/src", "/usr/local/src")
_TOOLS = ("make", "g++", "gcc", "clang++")


class Visible:
    """Computes the bubblewrap options that mount the system read-only and hide `secrets`.

    The current and home folders are secrets too. A folder that contains the compiler is not hidden.
    """

    def __init__(self, secrets: Iterable[Path] = ()) -> None:
        tools = [Path(found).resolve().parent for found in map(shutil.which, _TOOLS) if found]
        self._secrets = _list_hideable(secrets, tools)
        self._within: dict[Path, list[Path]] = {}  # The outermost secrets below each folder.
        for secret in sorted(self._secrets):
            for above in secret.parents:
                self._within.setdefault(above, []).append(secret)
                if above in self._secrets:
                    break
        self._links: list[str] = []
        shown = [path for pattern in _NEEDED_IN_ETC for path in sorted(Path("/etc").glob(pattern))]
        for name in _SYSTEM:
            path = Path("/", name)
            if path.is_symlink():
                self._links += ["--symlink", os.readlink(path), str(path)]
            else:
                shown.append(path)
        shown += (path for path in _installed_in_opt(tools) if not self._is_secret(path.resolve()))
        self._mounts = {path: path.resolve() for path in shown if _is_reachable(path.resolve())}

    def options(self, shared: Mapping[Path, Path]) -> list[str]:
        """Return the command-line options for bubblewrap.

        `shared` has further folders to mount read-only. It maps each mount point to the real
        folder.
        """
        options = list(self._links)
        mounts = self._mounts | {target: folder.resolve() for target, folder in shared.items()}
        for target, source in mounts.items():
            options += ["--ro-bind", str(source), str(target)]
        for target, source in mounts.items():
            for secret in filter(_is_reachable, self._within.get(source, ())):
                cover = str(target / secret.relative_to(source))
                if secret.is_dir():
                    options += ["--tmpfs", cover, "--remount-ro", cover]
                else:
                    options += ["--ro-bind", os.devnull, cover]
        return options

    def _is_secret(self, path: Path) -> bool:
        return not self._secrets.isdisjoint((path, *path.parents))


def _list_hideable(secrets: Iterable[Path], tools: Iterable[Path]) -> set[Path]:
    """Return the real paths of `secrets` and of the folders that are always secret.

    A folder that contains the compiler or libraries cannot be hidden. Secrets inside it can.
    """
    named = [*secrets, *map(Path, _ALWAYS_HIDDEN), Path(), Path(os.path.expanduser("~"))]
    needed = [*tools, Path("/usr/lib"), Path("/usr/include"), Path("/usr/local/bin")]
    hideable = {path.resolve() for path in named}
    for path in needed:
        hideable -= {path, *path.parents}
    return hideable


def _installed_in_opt(tools: Iterable[Path]) -> Iterator[Path]:
    """Yield the software folders under /opt that commands in the sandbox may need.

    These contain one of the folders in `tools`, or a folder on PATH. The PATH entry of the grader's
    own Python environment is ignored.
    """
    on_path = (Path(folder) for folder in os.environ.get("PATH", "").split(os.pathsep))
    others = (folder for folder in on_path if folder.parent != Path(sys.prefix))
    found = (path.parent if len(path.parts) > 3 else path for path in (*tools, *others))
    return iter(sorted({path for path in found if Path("/opt") in path.parents}))


def _is_reachable(path: Path) -> bool:
    """Return whether `path` exists and can be reached by the user who runs the programs.

    Bubblewrap runs as the same user, so it cannot mount any other path.
    """
    try:
        path.stat()
        return os.geteuid() != 0 or all(up.stat().st_mode & stat.S_IXOTH for up in path.parents)
    except OSError:
        return False

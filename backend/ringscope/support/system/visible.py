"""Decide what a command can see under bubblewrap: compilers and libraries, but no secrets."""

import os
import shutil
import stat
import sys
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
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
#: The folders beside `bin` that a tool may need. Homebrew has `Cellar` and `opt`, and conda keeps
#: its C library in one such as `x86_64-conda-linux-gnu`. Others, like `share`, may hold secrets.
_PARTS = ("bin", "lib", "lib32", "lib64", "libexec", "include", "Cellar", "opt", "*-linux-*")
#: Linux follows at most this many links in one path.
_MAX_LINKS = 40


class Visible:
    """Computes the bubblewrap options that mount the system read-only and hide `secrets`.

    The current and home folders are secrets too. A folder that contains the compiler is not hidden.

    Args:
        tools: Further files and folders to show, even inside a secret folder. One that contains the
            home folder is not shown. Neither is a secret, unless `is_for_this_user`.
        is_for_this_user: Whether commands run as the current user, even if that is root.
    """

    def __init__(
        self,
        secrets: Iterable[Path] = (),
        tools: Iterable[Path] = (),
        *,
        is_for_this_user: bool = False,
    ) -> None:
        self._is_reachable = os.path.exists if is_for_this_user else _is_reachable
        usual = [Path(found).resolve().parent for found in map(shutil.which, _TOOLS) if found]
        self._secrets = _list_hideable(secrets, usual)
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
        shown += (path for path in _installed_in_opt(usual) if not self._is_secret(path.resolve()))
        self._mounts = {
            path: path.resolve() for path in shown if self._is_reachable(path.resolve())
        }
        self._tools: dict[Path, Path] = {}
        home = Path(os.path.expanduser("~")).resolve()
        for path in sorted({Path(os.path.abspath(tool)) for tool in tools}):
            source = path.resolve()
            is_secret = source in self._secrets and not is_for_this_user
            is_private = is_secret or home.is_relative_to(source)
            if self._is_reachable(source) and not is_private and not self._is_shown(path):
                self._tools[path] = source

    def options(self, shared: Mapping[Path, Path], binds: Sequence[str] = ()) -> list[str]:
        """Return the command-line options for bubblewrap.

        Args:
            shared: Further folders to mount read-only. It maps each mount point to the real folder.
            binds: Further options, whose mount points may be inside a hidden folder.
        """
        options = list(self._links)
        covers = []
        system = self._mounts | {target: folder.resolve() for target, folder in shared.items()}
        for mounts in system, self._tools:
            for target, source in mounts.items():
                options += ["--ro-bind", str(source), str(target)]
            for target, source in mounts.items():
                for secret in filter(self._is_reachable, self._within.get(source, ())):
                    cover = str(target / secret.relative_to(source))
                    if secret.is_dir():
                        options += ["--tmpfs", cover]
                        covers += ["--remount-ro", cover]
                    else:
                        options += ["--ro-bind", os.devnull, cover]
        return [*options, *binds, *covers]

    def has_tools_in(self, folder: Path) -> bool:
        """Return whether `options` mounts one of the further tools below `folder`."""
        return any(path.is_relative_to(folder) for path in self._tools)

    def _is_shown(self, path: Path) -> bool:
        """Return whether `path` is inside a mounted folder, and not inside a secret in that."""
        for above in (path, *path.parents):
            if above in self._mounts or above in self._tools:
                return True
            if above in self._secrets:
                return False
        return path.parts[1] in _SYSTEM  # Such a folder is a link.

    def _is_secret(self, path: Path) -> bool:
        return not self._secrets.isdisjoint((path, *path.parents))


def _list_hideable(secrets: Iterable[Path], tools: Iterable[Path]) -> set[Path]:
    """Return the real paths of `secrets` and of the folders that are always secret.

    A folder that contains the compiler or libraries cannot be hidden. Secrets inside it can.
    """
    named = [*secrets, *map(Path, _ALWAYS_HIDDEN), Path(os.path.expanduser("~"))]
    with suppress(FileNotFoundError):  # The current folder has been deleted.
        named.append(Path.cwd())
    needed = [*tools, Path("/usr/lib"), Path("/usr/include"), Path("/usr/local/bin")]
    hideable = {path.resolve() for path in named}
    for path in needed:
        hideable -= {path, *path.parents}
    return hideable


def parts_of_installation(program: Path) -> Iterator[Path]:
    """Yield `program`, and the folders with the programs, libraries and headers installed with it.

    If `program` is a link, each installation through which it leads is included.
    """
    steps = [program.absolute()]
    while steps[-1].is_symlink() and len(steps) < _MAX_LINKS:
        steps.append(Path(os.path.normpath(steps[-1].parent / steps[-1].readlink())))
    for path in *steps, program.resolve():
        yield path
        if path.parent.name == "bin" and len(path.parts) > 3:  # /bin belongs to the system.
            for pattern in _PARTS:
                yield from path.parents[1].glob(pattern)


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
        return not is_root() or all(up.stat().st_mode & stat.S_IXOTH for up in path.parents)
    except OSError:
        return False


def is_root() -> bool:
    """Return whether this process runs as root."""
    return sys.platform != "win32" and os.geteuid() == 0

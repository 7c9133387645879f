"""Speed up builds by compiling identical source files and the standard headers only once.

One student must not influence another's program through the cache. So each object file is compiled
in its own sandbox, which gets just the sources in its cache key and runs just the compiler.
"""

import hashlib
import re
import shutil
from collections import defaultdict
from collections.abc import Callable, Iterable, Sequence
from contextlib import suppress
from functools import partial
from pathlib import Path
from threading import Lock
from typing import NamedTuple

from ringscope.grading.submissions.programs.janitor import remove
from ringscope.grading.submissions.programs.sandbox import Runner, SandboxLimits, new_sandbox
from ringscope.peers.cpp import cache
from ringscope.support.lazy import lazy_pattern

#: The compiler flags that are safe to cache, because they name no file and start no program.
_FLAGS = r"(?: -(?:g\d?|w|W[a-z][a-z-]+|std=[a-z+0-9]+|O[0-3s]?))*"
_COMPILE = lazy_pattern(rf"g\+\+ -c (\w+)\.cpp({_FLAGS})")
_LINK = lazy_pattern(rf"g\+\+ -o Application(?: \w+\.o)+{_FLAGS}")
_INCLUDE = lazy_pattern(rb'#[ \t]*include[ \t]*"([^"\n]+)"')
#: The size in bytes above which a source file is not cached, but compiled by make.
_MAX_SOURCE = 1 << 20

#: The course's header that includes the standard headers. Parsing it takes most of the compile
#: time.
_HEADER = "stdincludes.h"
#: The number of precompiled headers that are kept. Each takes about 40 MB.
_MAX_HEADERS = 8
_BLANK = rb"(?>(?:\s|//[^\n]*|/\*.*?\*/)*)"
_GUARD = rb"#ifndef[ \t]+(?P<guard>\w+_H_*)\s+#define[ \t]+(?P=guard)\b"
_GUARDED = lazy_pattern(_BLANK + _GUARD, re.DOTALL)
_FIRST_INCLUDE = lazy_pattern(
    rb'%b(?:%b%b)?#include[ \t]*"(?P<name>[\w.]+)"' % (_BLANK, _GUARD, _BLANK), re.DOTALL
)

type Sources = dict[str, bytes]


class _Unit(NamedTuple):
    stem: str
    flags: str
    sources: Sources

    @property
    def command(self) -> str:
        return f"g++ -c {self.stem}.cpp {self.flags}"


class ObjectCache:
    """A thread-safe cache of compiled object files, keyed by the compiler command and the sources.

    Debugging information is omitted, because it slows down the linker and does not affect the code.

    Args:
        folder: The folder for the cache, which must not exist yet.
        toolchain: A value that identifies the compiler and any extra flags. If given, objects and
            precompiled headers are also kept in the user's permanent build cache. Pass it only for
            the user's own code.
        map_units: A replacement for `map`, to compile the files of one program in parallel.
    """

    def __init__(
        self,
        folder: Path,
        toolchain: Sequence[object] = (),
        map_units: Callable[..., Iterable[Path]] = map,
    ) -> None:
        self._folder = folder
        self._toolchain = toolchain
        self._map = map_units
        self._locks: dict[str, Lock] = defaultdict(Lock)
        folder.mkdir()
        folder.chmod(0o711)

    def supply(self, sandbox: Path, run: Runner, limits: SandboxLimits) -> str:
        """Put object files into the sandbox's `work` folder, so that make only has to link them.

        Objects that are not cached yet are compiled. Nothing happens unless the Makefile has only
        plain compile and link commands. Returns the compiler's warnings for the objects.
        """
        work = sandbox / "work"
        printed = sandbox.with_suffix(".txt")
        run(["/usr/bin/env", "make", "-n"], sandbox, limits, printed)
        lines = printed.read_text("utf-8", "replace").splitlines()
        commands = [" ".join(line.split()) for line in lines]
        if not all(_COMPILE.fullmatch(line) or _LINK.fullmatch(line) for line in commands):
            return ""

        matches = filter(None, map(_COMPILE.fullmatch, commands))
        found = (_Unit(m[1], f"{m[2]} -g0", _sources(work, f"{m[1]}.cpp")) for m in matches)
        units = [unit for unit in found if unit.sources]
        warnings = ""
        compile_unit = partial(self._object, run=run, limits=limits)
        for unit, kept in zip(units, self._map(compile_unit, units), strict=True):
            if not (compiled := kept.read_bytes()):  # Make will report the error.
                break
            with suppress(FileExistsError), open(work / f"{unit.stem}.o", "xb") as file:
                file.write(compiled)
            warnings += kept.with_suffix(".txt").read_text("utf-8", "replace")
        return warnings

    def _object(self, unit: _Unit, run: Runner, limits: SandboxLimits) -> Path:
        """Return the path of the object file for the source `unit`, compiling it if not cached.

        The file is empty if compilation failed.
        """
        (stem, flags, sources) = unit
        command = unit.command
        kept = self._path(command, sources, ".o")
        with self._locks[kept.name]:
            if not (kept.exists() or self._restore(kept)):
                work = _sandbox_with(kept.with_suffix(""), sources)
                if _begins_with_header(f"{stem}.cpp", sources):
                    self._link_precompiled_header(work, flags, sources[_HEADER], run, limits)
                    command += f" -include {_HEADER}"
                _compile(command, work / f"{stem}.o", kept, run, limits)
                self._store(kept)
        return kept

    def _restore(self, kept: Path) -> bool:
        """Copy an object file or a header from the user's permanent build cache to `kept`.

        Returns whether it was found there.
        """
        if not self._toolchain:
            return False
        with suppress(OSError):
            stored = cache.entry(self._toolchain, kept.name) / kept.name
            if (warnings := cache.read_note(stored)) is not None:
                kept.with_suffix(".txt").write_text(warnings, "utf-8")
                shutil.copyfile(stored, kept)
                kept.chmod(0o444)
                return True
        return False

    def _store(self, kept: Path) -> None:
        if not (self._toolchain and kept.stat().st_size):
            return
        with suppress(OSError):
            stored = cache.entry(self._toolchain, kept.name) / kept.name
            shutil.copyfile(kept, draft := cache.draft_of(stored))
            cache.keep(draft, stored, kept.with_suffix(".txt").read_text("utf-8", "replace"))

    def _link_precompiled_header(
        self, work: Path, flags: str, text: bytes, run: Runner, limits: SandboxLimits
    ) -> None:
        """Put a precompiled `stdincludes.h`, whose source is `text`, into the folder `work`.

        It is compiled first if it is not cached. If that fails, the original header is used.
        """
        command = f"g++ -c -x c++-header {_HEADER} {flags}"
        name = f"{_HEADER}.gch"
        kept = self._path(command, {_HEADER: text}, ".gch")
        with self._locks[kept.name], suppress(OSError):
            if not (kept.exists() or self._restore(kept)):
                # Creating a hard link updates a file's ctime, so the most recently used ones stay.
                headers = sorted(self._folder.glob("*.gch"), key=lambda path: -path.stat().st_ctime)
                for old in headers[_MAX_HEADERS - 1 :]:
                    old.unlink()
                header_work = _sandbox_with(kept.with_suffix(""), {_HEADER: text})
                _compile(command, header_work / name, kept, run, limits)
                self._store(kept)
            if kept.stat().st_size:
                (work / name).hardlink_to(kept)

    def _path(self, command: str, sources: Sources, suffix: str) -> Path:
        key = hashlib.sha256(repr((command, sorted(sources.items()))).encode()).hexdigest()
        return self._folder / f"{key}{suffix}"


def _sandbox_with(sandbox: Path, sources: Sources) -> Path:
    work = new_sandbox(sandbox)
    for name, content in sources.items():
        (work / name).write_bytes(content)
    return work


def _compile(command: str, made: Path, kept: Path, run: Runner, limits: SandboxLimits) -> None:
    """Run `command`, copy the file `made` that it creates to `kept`, and delete the sandbox.

    If the command fails, `kept` is empty. The command's output is saved next to `kept` as a `.txt`.
    """
    sandbox = made.parents[1]
    try:
        if run(command.split(), sandbox, limits, sandbox.with_suffix(".txt")).code:
            kept.touch()
        else:
            # The copy is owned by the grader, so that no student's program can change it.
            shutil.copyfile(made, kept)
        kept.chmod(0o444)
    finally:
        remove(sandbox)


def _begins_with_header(name: str, sources: Sources) -> bool:
    """Return whether the file `name` includes `stdincludes.h` first, directly or indirectly.

    If so, a precompiled version of that header can be used without changing the program.
    """
    for _ in sources:
        if name == _HEADER:
            return bool(_GUARDED.match(sources[name])) and not _INCLUDE.search(sources[name])
        if not (first := _FIRST_INCLUDE.match(sources[name])):
            break
        name = first["name"].decode()
    return False


def _sources(work: Path, first: str) -> Sources:
    """Return the contents of the file `first` and of all files that it includes with quotes.

    The result is empty if any of them is missing, too large, a symlink, or has an unusual name.
    """
    found: Sources = {}
    waiting = [first]
    while waiting:
        name = waiting.pop()
        if name in found:
            continue
        path = work / name
        if not re.fullmatch(r"\w{1,99}\.\w{1,3}", name):
            return {}
        if path.is_symlink() or not path.is_file() or path.stat().st_size > _MAX_SOURCE:
            return {}
        found[name] = path.read_bytes()
        waiting += (included.decode(errors="replace") for included in _INCLUDE.findall(found[name]))
    return found

"""Compiles each file of the course's framework once for all students who have the same one.

No student can influence another one's program: an object is compiled in a sandbox of its own, which
has only the files that its key is made of, and in which only the compiler runs.
"""

import hashlib
import re
from collections import defaultdict
from contextlib import suppress
from pathlib import Path
from threading import Lock

from ringscope.grader.programs.sandbox import Runner, SandboxLimits, new_sandbox, remove
from ringscope.grader.programs.submissions import SUBMITTED_FILES

#: Flags that name no file and start no other program.
_FLAGS = r"(?: -(?:g\d?|w|W[a-z][a-z-]+|std=[a-z+0-9]+|O[0-3s]?))*"
_COMPILE = re.compile(rf"g\+\+ -c (\w+)\.cpp{_FLAGS}")
_LINK = re.compile(rf"g\+\+ -o Application(?: \w+\.o)+{_FLAGS}")
_INCLUDE = re.compile(rb'#[ \t]*include[ \t]*"([^"\n]+)"')
#: A larger source, in bytes, is none of the framework.
_MAX_SOURCE = 1 << 20


class ObjectCache:
    """Compiled files in `folder`, by their command and sources.  Thread-safe.

    flags: added to each command.  Debugging information changes no code, and slows the linker.
    """

    def __init__(self, folder: Path, flags: str = "-g0") -> None:
        self._folder, self._flags = folder, flags
        self._locks: dict[str, Lock] = defaultdict(Lock)
        folder.mkdir()
        folder.chmod(0o711)

    def supply(self, sandbox: Path, run: Runner, limits: SandboxLimits) -> None:
        """Put objects into `work` of a sandbox, if its Makefile only compiles and links."""
        work, printed = sandbox / "work", sandbox.with_suffix(".txt")
        run(["/usr/bin/env", "make", "-n"], sandbox, limits, printed)
        lines = printed.read_text("utf-8", "replace").splitlines()
        commands = [" ".join(line.split()) for line in lines]
        if not all(_COMPILE.fullmatch(one) or _LINK.fullmatch(one) for one in commands):
            return
        for command in filter(None, map(_COMPILE.fullmatch, commands)):
            sources, name = _sources(work, f"{command[1]}.cpp"), f"{command[1]}.o"
            if not sources:
                continue
            compiled = self._compiled(f"{command[0]} {self._flags}", sources, name, run, limits)
            if not compiled:  # make will show the error
                return
            with suppress(OSError), open(work / name, "xb") as file:
                file.write(compiled)

    def _compiled(
        self, command: str, sources: dict[str, bytes], name: str, run: Runner, limits: SandboxLimits
    ) -> bytes:
        """Return the object `name`; no bytes if the command fails."""
        key = hashlib.sha256(repr((command, sorted(sources.items()))).encode()).hexdigest()
        sandbox, kept = self._folder / key, self._folder / f"{key}.o"
        with self._locks[key]:
            if not kept.exists():
                work = new_sandbox(sandbox)
                for source, content in sources.items():
                    (work / source).write_bytes(content)
                result = run(command.split(), sandbox, limits, sandbox.with_suffix(".txt"))
                kept.write_bytes(b"" if result.code else (work / name).read_bytes())
                remove(sandbox)
        return kept.read_bytes()


def _sources(work: Path, first: str) -> dict[str, bytes]:
    """Return a source and those that it includes; none if one is the student's own, or unusual."""
    found: dict[str, bytes] = {}
    waiting = [first]
    while waiting:
        name = waiting.pop()
        if name in found:
            continue
        path = work / name
        if name in SUBMITTED_FILES or not re.fullmatch(r"\w{1,99}\.\w{1,3}", name):
            return {}
        if path.is_symlink() or not path.is_file() or path.stat().st_size > _MAX_SOURCE:
            return {}
        found[name] = path.read_bytes()
        waiting += (one.decode(errors="replace") for one in _INCLUDE.findall(found[name]))
    return found

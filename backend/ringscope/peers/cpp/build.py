"""Compile a student's C++ solution and link it with Ringscope's driver.

The build happens outside the student's folder, and results are cached so that only changed files
are compiled again. A *unit* is a source file that is compiled on its own.
"""

import os
import re
import shutil
from collections.abc import Sequence
from contextlib import suppress
from functools import partial
from pathlib import Path
from posixpath import basename, dirname, join
from typing import NamedTuple

import msgspec

from ringscope.actions.line_parser import ScenarioError
from ringscope.peers.cpp import cache
from ringscope.peers.cpp.compiler import Compiler, find_compiler
from ringscope.peers.cpp.compiler_errors import Diagnostic, build_error
from ringscope.peers.cpp.compiler_warnings import find_warnings
from ringscope.peers.cpp.folder import included
from ringscope.peers.cpp.jobs import CompilerError, Job, run_jobs
from ringscope.peers.cpp.makefile import COURSE_STANDARD, make_flags
from ringscope.peers.cpp.sandbox import check_compiler_in_sandbox
from ringscope.peers.python.loading.sources import NodeSources
from ringscope.support.scratch import ScratchFolder, spare_root
from ringscope.support.system import TOOLCHAIN

DRIVER = Path(__file__).with_name("driver")
_DRIVER_FILES = ("driver.cpp", "seam.h", "system.h")
_GLUE_FILES = ("glue.cpp", "seam.h")
#: The minimum debug information that is needed to find source lines and callers.
_LINE_INFO_FLAGS = ("-gdwarf-4", "-g1", "-fno-omit-frame-pointer")
#: Matches the error about a precompiled header that is older than the system's headers.
_STALE_HEADER = re.compile(r"error: .*(precompiled header|PCH file|AST file)")
#: Matches the signs that a compiler error may involve something that `prelude.h` declares. clang
#: does not name a precompiled header, so any conflict between two names counts too.
_NAMES_PRELUDE = re.compile(r"prelude\.h|ringscope_|\bq_elt\b|ambiguous|redefinition|conflict")


class Built(NamedTuple):
    """The result of building a C++ solution.

    Attributes:
        compiler: The compiler's name and version.
        flags: The compiler flags from the Makefile, for each compiled source file.
        warnings: Warnings about code that may work here but fail on another machine.
        slips: Warnings about likely typing mistakes, such as `=` instead of `==`.
    """

    program: Path
    compiler: str
    flags: dict[str, list[str]]
    warnings: list[Diagnostic]
    slips: list[Diagnostic]


def build(name: str, sources: NodeSources, home: Path | None = None) -> Built:
    """Build the solution called `name`. If the cache cannot be used, try again without it.

    Args:
        home: If given, make a debug build whose source paths point into this folder.

    Raises:
        BuildError: If the solution does not compile or link.
        ScenarioError: If the machine is at fault, such as a missing compiler or a full disk.
    """
    compiler = find_compiler()
    try:
        with suppress(OSError):
            root = cache.cache_root()
            return _Build(compiler, sources, root, precompiles=home is None, home=home).result()
        return _Build(compiler, sources, spare_root(), precompiles=False, home=home).result()
    except CompilerError as error:
        check_compiler_in_sandbox(compiler)
        failure = build_error(name, str(error), sources)
        failure._may_be_prelude = bool(_NAMES_PRELUDE.search(str(error)))
        raise failure from None
    except OSError as error:
        raise ScenarioError(
            f"this machine cannot build {name} now: {error.strerror or error}; try again, free "
            f"some disk space, or set {cache.CACHE_VARIABLE} and TMPDIR to other folders"
        ) from error


class _Build:
    """One attempt to build a solution, using `root` as the cache folder.

    If `precompiles` is set, the standard headers are precompiled, which takes up to 60 MB.
    """

    def __init__(
        self,
        compiler: Compiler,
        sources: NodeSources,
        root: Path,
        precompiles: bool,
        home: Path | None,
    ) -> None:
        self._compiler = compiler
        self._sources = sources
        self._precompiles = precompiles
        self._driver_texts = {
            file.name: file.read_text("utf-8") for file in sorted(DRIVER.glob("*.[ch]*"))
        }
        self._entry = partial(cache.entry, compiler, compiler.flags, root=root)
        self._home = home
        self._debugging = list[str]()
        self._headers: dict[Path, Job] = {}

    def result(self) -> Built:
        """Build the program unless it is cached. May raise `CompilerError` or `OSError`."""
        program = self._entry(self._driver_texts, self._sources.text, self._home) / "peers"
        if (note := cache.read_note(program)) is None:
            with ScratchFolder() as folder:
                self._sources.write(folder)
                note = self._make(program, folder)
            cache.trim()
        if not os.access(program, os.X_OK):
            raise OSError(f"running programs is not allowed in {program.parents[1]}")
        flags, printed = msgspec.json.decode(note)
        warnings, slips = find_warnings(printed, self._sources.modules)
        return Built(program, self._compiler.name, flags, warnings, slips)

    def _make(self, program: Path, folder: Path) -> str:
        """Build `program` in `folder`, and return the flags and the compiler's output as JSON.

        If the build fails and the Makefile names no C++ standard, try again with C++11. Code for
        the course may use features that were later removed, such as `throw(int)`.
        """
        flags = make_flags(self._sources, folder)
        try:
            return self._link(program, folder, flags)
        except CompilerError:
            if (older := make_flags(self._sources, folder, COURSE_STANDARD)) != flags:
                with suppress(CompilerError):
                    return self._link(program, folder, older)
            raise

    def _link(self, program: Path, folder: Path, flags: dict[str, list[str]]) -> str:
        """Compile each source file with its `flags`, and link the objects into `program`.

        Returns the flags and the compiler's output as JSON, which is also cached with the program.
        """
        texts = self._sources.modules
        command = self._compiler.command
        if self._home:
            self._debugging = list(variable_flags(self._compiler))
            self._debugging += (
                f"-fdebug-prefix-map={path}={self._home}" for path in {folder, folder.resolve()}
            )
        objects = [
            self._unit(unit, [unit], flags[unit])
            for unit in sorted(flags, key=lambda unit: -len(texts[unit]))
        ]
        objects.append(self._glue_job(flags))
        driver = self._driver_job()
        run_jobs([*self._headers.values(), driver], folder)
        printed = self._compile(objects, folder)
        object_files = [job.made for job in (driver, *objects)]
        linked = folder / "linked"
        run_jobs(
            [Job(linked, [*command, *object_files, "-pthread", *TOOLCHAIN.link_flags])],
            folder,
        )
        # Extract the debug information, because the cache may delete the object files later.
        if TOOLCHAIN.has_dwarf_file:
            run_jobs([Job(program.with_suffix(".dwarf"), ["dsymutil", "--flat", linked])], folder)
        note = msgspec.json.encode([flags, printed]).decode()
        cache.keep(Path(shutil.copy(linked, cache.draft_of(program))), program, note)
        return note

    def _glue_job(self, flags: dict[str, list[str]]) -> Job:
        """Return the job for `glue.cpp`, which connects the student's classes to the driver."""
        texts = self._sources.modules
        store = join(dirname(self._sources.main), "MP2Node.cpp")
        headers = [path for path in texts if basename(path) in ("MP1Node.h", "MP2Node.h")]
        student_flags = flags.get(store) or next(iter(flags.values()), [])
        has_store = store in texts
        has_mp1 = self._sources.main != store
        macros = f"-DRINGSCOPE_STORE={has_store:d}", f"-DRINGSCOPE_MP1={has_mp1:d}"
        return self._unit(
            DRIVER / "glue.cpp", headers, student_flags, "-fno-access-control", *macros
        )

    def _driver_job(self) -> Job:
        texts = [self._driver_texts[name] for name in _DRIVER_FILES]
        made = self._entry(texts, bool(self._home)) / "driver.o"
        flags = [*_LINE_INFO_FLAGS, *self._debugging, *self._compiler.flags, "-O1", "-std=c++11"]
        return Job(made, [*self._compiler.command, *flags, "-c", DRIVER / "driver.cpp"])

    def _compile(self, jobs: Sequence[Job], folder: Path) -> str:
        """Run `jobs`, and return their output. Renew the precompiled headers if they are stale."""
        try:
            return run_jobs(jobs, folder)
        except CompilerError as error:
            if not (self._headers and _STALE_HEADER.search(str(error))):
                raise
            for header in self._headers.values():
                header.made.unlink(missing_ok=True)
            run_jobs(list(self._headers.values()), folder)
            return run_jobs(jobs, folder)

    def _unit(self, unit: str | Path, roots: Sequence[str], flags: list[str], *more: str) -> Job:
        """Return the job that compiles the source file `unit`, with `more` as extra flags.

        `roots` names the student's files on which the result depends. The cached result is reused
        until one of them, or a file that it includes, changes.
        """
        texts = self._sources.modules
        tolerance = self._compiler.flags
        command = [*self._compiler.command, *_LINE_INFO_FLAGS, *flags]
        prelude = self._prelude(command)
        inputs = {
            path: texts[path] for root in roots for path in included(root, texts, texts.__getitem__)
        }
        if unit not in texts:
            inputs |= {name: self._driver_texts[name] for name in _GLUE_FILES}
        entry = self._entry(prelude, basename(unit), more, sorted(inputs.items()), self._home)
        made = entry / "unit.o"
        includes = include_flags(self._sources)
        command += self._debugging
        return Job(made, [*command, *more, *includes, "-include", prelude, *tolerance, "-c", unit])

    def _prelude(self, command: Sequence[str]) -> Path:
        """Write `prelude.h`, which is included before each source file, and return its path.

        If precompiling is enabled, also add a job to `_headers` that precompiles it with `command`.
        """
        text = self._driver_texts["prelude.h"]
        prelude = self._entry(command, text) / "prelude.h"
        if cache.read_note(prelude) is None:
            draft = cache.draft_of(prelude)
            draft.write_text(text, "utf-8")
            # Use a fixed time, because clang rejects a header that seems to have changed.
            os.utime(draft, (1e9, 1e9))
            cache.keep(draft, prelude)
        if self._precompiles:
            # Without `-c`, a clang that adds its own linker flags (as conda's does) tries to link.
            compiling = [*command, *self._compiler.flags, "-c", "-x", "c++-header", str(prelude)]
            self._headers[prelude] = Job(prelude.with_suffix(".h.gch"), compiling)
        return prelude


def variable_flags(compiler: Compiler) -> list[str]:
    """Return the flags that add types and variables to the debug information.

    They do not change the generated code.
    """
    flags = ["-gdwarf-4", "-g2"]
    if "clang" in compiler.name:
        flags.append("-fstandalone-debug")
    return flags


def include_flags(sources: NodeSources) -> list[str]:
    """Return an `-I` flag for each folder of the solution, starting with that of the main file."""
    folders = dirname(sources.main), *sorted(map(dirname, sources.modules))
    return [f"-I{folder or '.'}" for folder in dict.fromkeys(folders)]

"""All uses of the private or deprecated parts of numba and LLVM, which a release may remove.

Each public function here is one trick. It imports its private names itself, so that a missing name
costs only this trick. The function then tells the user once, and returns a value with which the
caller can continue more slowly. Only `write_extension` raises, and `ahead` handles that.

Keep a trick only if it saves a tenth of a wait that users have. The gains below are CPU times with
numba 0.68. `tests/support/test_new_numba.py` removes each private name in turn. The text of this
file is part of every kernel's digest, so any edit recompiles all kernels.
"""

import warnings
from collections.abc import Callable, Iterable, Iterator
from contextlib import AbstractContextManager, contextmanager, nullcontext
from functools import cache
from pathlib import Path
from pickle import UnpicklingError
from shutil import rmtree
from typing import Any

import numba
import numpy as np

from ringscope.support.kernel.notices import print_once_per_installation

Function = Callable[..., Any]


def write_extension(
    file: Path, processor: str, exports: Iterable[tuple[str, str, Function]]
) -> None:
    """Compile `exports`, given as (name, signature, function), into the extension module `file`.

    This needs a C and a C++ compiler, Python's headers, and the deprecated `numba.pycc`. The type
    of the exception depends on which of them is missing. The machine code does not check the types
    of arrays, so its callers must.

    Gain: commands need not import numba. `ringscope grade` takes 0.6 s instead of 1.2 s.
    """
    with warnings.catch_warnings(action="ignore"):
        from numba import pycc

        module: Any = pycc.CC(file.name.partition(".")[0], __name__)
        module.output_dir = str(file.parent)
        module.output_file = file.name
        module.target_cpu = processor
        for name, signature, function in exports:
            module.export(name, f"({signature},)")(function)
        module.compile()


@cache
def options_without_wrappers() -> dict[str, bool]:
    """Return the options of `njit` for a function that only compiled code calls, or no options.

    By default, numba also generates code through which Python and C can call each function.

    Gain: `ringscope compile` takes 32 s instead of 65 s.
    """
    options = {"no_cpython_wrapper": True, "no_cfunc_wrapper": True}
    try:
        # An unknown option is only rejected when a function is compiled.
        numba.njit(**options)(lambda: 0).compile(())
    except Exception as error:
        _report_loss("compiling takes twice as long", error)
        return {}
    return options


@cache
def find_borrow_operation() -> Function | None:
    """Return an operation for compiled code that gives a view without reference counting, or None.

    It implements `arrays.borrowed`.

    Gain: with 10 % message loss, 200 all-to-all peers take 1.3 s instead of 4.3 s, and 1,000
    gossiping peers take 2.9 s instead of 3.6 s.
    """
    try:
        from numba.extending import intrinsic

        def emit(context: Any, builder: Any, signature: Any, arguments: Any) -> Any:
            view = context.make_array(signature.return_type)(context, builder, arguments[0])
            # `meminfo` points to the reference count. If it is null, numba counts nothing.
            view.meminfo = view.meminfo.type(None)
            return view._getvalue()

        @intrinsic
        def borrow(_typing_context: Any, array_type: Any) -> Any:
            # In numba's notation, a signature is result_type(argument_type).
            return array_type(array_type), emit

        # numba calls `emit` only when it compiles a function that uses the operation.
        numba.njit(lambda array: borrow(array)[0])(np.zeros(1))
    except Exception as error:
        _report_loss("runs with many peers take longer", error)
        return None
    operation: Function = borrow
    return operation


def find_cached_in(folder: Path, function: Function, **options: bool) -> Any | None:
    """Wrap `function` with `njit` and a disk cache in exactly this `folder`, or return None.

    numba's own cache chooses its folder, refuses one that is read-only, and fails on a full disk.

    Gain: a read-only cache stays usable. `ringscope grade` takes 1.2 s with a filled cache, and
    20 s if it has to compile.
    """
    try:
        jitted = numba.njit(**options)(function)
        jitted._cache = _define_cache(folder)(function)
        # If numba ignored our classes, it might load outdated code from another folder.
        if jitted.stats.cache_path != str(folder):
            raise LookupError("the chosen cache folder is ignored")
    except Exception as error:
        _report_loss("a read-only installation may compile again for each command", error)
        return None
    return jitted


def _define_cache(folder: Path) -> Any:
    """Return a subclass of numba's cache that uses `folder`, and whose errors stop no run."""
    from numba.core.caching import CompileResultCacheImpl, FunctionCache, UserProvidedCacheLocator

    class Locator(UserProvidedCacheLocator):
        @classmethod
        def from_function(cls, *arguments: Any) -> "Locator":
            return cls(*arguments)  # The base class would demand a writable folder.

        def get_cache_path(self) -> str:
            return str(folder)

        def get_source_stamp(self) -> None:
            return None  # The folder's name already identifies the code.

    class Files(CompileResultCacheImpl):
        _locator_classes = (Locator,)

        def get_filename_base(self, *_: Any) -> str:
            return "code"  # Windows limits paths to 260 characters.

    class Cache(FunctionCache):
        _impl_class = Files

        def load_overload(self, *arguments: Any) -> Any:
            with _surviving_cache_errors(folder):
                return super().load_overload(*arguments)
            return None

        def save_overload(self, *arguments: Any) -> None:
            with _surviving_cache_errors(folder):
                super().save_overload(*arguments)

    return Cache


@contextmanager
def _surviving_cache_errors(folder: Path) -> Iterator[None]:
    try:
        yield
    except OSError:
        pass  # The disk may be full, or the folder may belong to another user.
    except EOFError, UnpicklingError:
        rmtree(folder, ignore_errors=True)  # A file is damaged, and numba would never replace it.
    except Exception as error:
        _report_loss("each command compiles the simulation again", error)


def watch_compiler(on_function: Callable[[str], object]) -> AbstractContextManager[object]:
    """Return a context in which `on_function` gets the name of each function that is compiled.

    The name is that of `digest.name_of`. It is passed once for each step of the compiler.

    Gain: no time, but nothing else tells a first compilation from a load out of numba's cache.
    Without this, users would wait for half a minute without a message or a counter.
    """
    consequence = "the progress of compiling is not shown"
    try:
        from numba.core.event import Listener, install_listener

        class Watcher(Listener):
            def on_start(self, event: Any) -> None:
                try:
                    name = f"{event.data['module']}.{event.data['qualname']}"
                except (AttributeError, LookupError, TypeError) as error:
                    _report_loss(consequence, error)
                else:
                    on_function(name)

            def on_end(self, event: Any) -> None:
                pass

        watcher = Watcher()
        # An unknown kind of event is only rejected when the context is entered.
        with install_listener("numba:run_pass", watcher):
            pass
    except Exception as error:
        _report_loss(consequence, error)
        return nullcontext()
    context: AbstractContextManager[object] = install_listener("numba:run_pass", watcher)
    return context


def _report_loss(consequence: str, error: Exception) -> None:
    print_once_per_installation(
        f"numba {numba.__version__} has changed in a way that Ringscope does not know, so "
        f"{consequence}. The results are the same.",
        error,
    )

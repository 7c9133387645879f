"""Kernels: what is compiled is always what the sources say now."""

import os
import shutil
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path

import cloudpickle
import numpy as np
import pytest

from ringscope.emulnet.delivery import FIELDS, compile_effects, delay_messages
from ringscope.emulnet.effect import Effect
from ringscope.support.kernel import COMPILED, Kernel, extension
from ringscope.support.kernel.digest import digest_of
from ringscope.support.randomness import _fill, draw_below, draw_many

CALLER = """
from ringscope.support.kernel import kernel
from called import STEP, twice

@kernel
def result(x):
    return twice(x) + STEP
"""
CALLED = """
from ringscope.support.kernel import kernel

STEP = {step}

@kernel
def twice(x):
    return {times} * x
"""
TOLD = "import sys; sys.stderr = sys.stdout\n"
AT_A_TERMINAL = TOLD + "sys.stdout.isatty = lambda: True\n"
NO_NUMBA = "import sys; sys.modules['numba'] = None\n"
CALLS = """
from ringscope.inner.caller import result
from ringscope.support.kernel.ahead import *
calls = [KernelCall(result, "i8")]
"""
#: Permissions would not stop root.
READ_ONLY = (
    "import os; os.access = lambda *_, **__: False; os.makedirs = lambda *_, **__: open('/')\n"
)
NO_HOME = "import os, pwd; os.environ.pop('HOME', 0); pwd.getpwuid = {}.__getitem__\n"

pytestmark = pytest.mark.skipif(not COMPILED, reason="nothing is compiled")
Result = Callable[..., str]


@pytest.fixture
def copy(tmp_path: Path) -> Path:
    """A package like ours with two kernels."""
    package = Path(__file__).parents[2] / "backend" / "ringscope"
    copy = tmp_path / "ringscope"
    (copy / "inner").mkdir(parents=True)
    (copy / "__init__.py").touch()
    for part in "support/kernel", "support/system":
        shutil.copytree(package / part, copy / part, ignore=shutil.ignore_patterns("_built*"))
    (copy / "inner" / "caller.py").write_text(
        CALLER.replace("from called", "from ringscope.inner.called")
    )
    return copy


@pytest.fixture
def result(copy: Path, monkeypatch: pytest.MonkeyPatch) -> Result:
    """What the kernels return with these constants, in a process of their own."""
    monkeypatch.setenv("HOME", str(copy.parent / "home"))
    for variable in "NUMBA_CACHE_DIR", "XDG_CACHE_HOME":
        monkeypatch.delenv(variable, raising=False)

    def result(before: str = "", **constants: int) -> str:
        (copy / "inner" / "called.py").write_text(CALLED.format(**constants))
        program = f"{before}\nfrom ringscope.inner.caller import result; print(result(10))"
        done = subprocess.run(
            [sys.executable, "-c", program],
            env=os.environ | {"PYTHONPATH": str(copy.parent), "PYTHONDONTWRITEBYTECODE": "1"},
            capture_output=True,
            text=True,
        )
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout.strip()

    return result


@pytest.mark.slow
@pytest.mark.release
def test_kernels_compile_with_a_notice_once_and_again_after_an_edit(copy, result) -> None:
    notice = "Compiling the simulation, for the first run only. This may take a minute."
    shown = [line for line in result(AT_A_TERMINAL, step=1, times=2).splitlines() if line.strip()]
    assert shown == [notice, "kernel 1 of 2", "kernel 2 of 2", "21"]
    # Even a read-only package without a home folder uses the compiled kernels.
    assert result(AT_A_TERMINAL + READ_ONLY + NO_HOME, step=1, times=2) == "21"
    assert result(TOLD, step=1, times=3).splitlines() == [notice, "31"]
    assert len(list((copy / "__pycache__" / "kernels").iterdir())) == 1, "old code is deleted"


@pytest.mark.slow
@pytest.mark.release
@pytest.mark.parametrize(
    "trouble",
    [
        pytest.param(
            "import resource; resource.setrlimit(resource.RLIMIT_FSIZE, (0, 0))",
            marks=pytest.mark.posix("a limit on the size of files"),
        ),
        "import os; os.makedirs = lambda *_, **__: open('/')",
    ],
    ids=["a full disk", "a folder of somebody else"],
)
def test_kernel_is_compiled_even_if_caching_fails(result: Result, trouble: str) -> None:
    assert result(trouble, step=1, times=2) == "21"


@pytest.mark.slow
@pytest.mark.release
def test_damaged_cache_is_replaced(result: Result, copy: Path) -> None:
    result(step=1, times=2)
    [index] = copy.rglob("*.nbi")
    index.write_bytes(b"")
    notice, value = result(TOLD, step=1, times=2).splitlines()
    assert (notice.split()[0], value) == ("Compiling", "21")
    assert result(TOLD, step=1, times=2) == "21"


@pytest.mark.slow
@pytest.mark.release
def test_kernel_is_compiled_even_if_numbas_cache_has_another_interface(result: Result) -> None:
    changed = (
        "from numba.core.caching import FunctionCache; FunctionCache.save_overload = lambda: None\n"
        "from ringscope.inner.caller import result; result(1)\n"
        "print(list(result._by_types.values()) == [result.jitted])"
    )
    assert result(changed, step=1, times=2).split() == ["True", "21"]


@pytest.mark.slow
def test_users_numba_function_can_call_a_kernel(result: Result) -> None:
    users = "from ringscope.inner.called import twice; import numba\n"
    users += "print(numba.njit(lambda number: twice(number))(4))"
    assert result(users, step=1, times=2).split() == ["8", "21"]


@pytest.mark.slow
@pytest.mark.release
def test_numba_cache_dir_chooses_the_cache_folder(
    result: Result, copy: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("NUMBA_CACHE_DIR", str(tmp_path / "chosen"))
    result(step=1, times=2)
    assert [*(tmp_path / "chosen").rglob("*.nbc")]
    assert not [*copy.rglob("*.nbc")]
    longest = max(len(str(path.relative_to(tmp_path))) for path in tmp_path.rglob("*.nbc"))
    assert longest < 80, "Windows limits the whole path to 260 characters"


# --- Ahead of time --------------------------------------------------------------------------------


@pytest.mark.slow
@pytest.mark.release
@pytest.mark.skipif(extension.installed() is None, reason="no extension can be built here")
def test_the_extension_needs_no_numba_is_built_once_and_is_never_stale(
    result: Result, copy: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    build = CALLS + "build_extension(calls); raise SystemExit"
    result(build, step=1, times=2)
    (copy / "support/kernel" / extension.FILE.name).unlink()
    monkeypatch.setenv("CC", "false")
    assert result(TOLD + build, step=1, times=2) == "", "it is taken from the user's cache"
    show = "from ringscope.inner.caller import result; result(1); print(*result._by_types.values())"
    code, value = result(NO_NUMBA + show, step=1, times=2).splitlines()
    assert (code.startswith("<built-in method kernel_"), value) == (True, "21")
    assert result(step=1, times=3) == "31"


@pytest.mark.slow
@pytest.mark.release
def test_without_a_c_compiler_numbas_cache_is_filled_instead(
    result: Result, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("CC", "false")
    program = "try: build_extension(calls)\nexcept CannotBuildError as why: print(why)\n"
    output = result(CALLS + program + "fill_cache(calls); raise SystemExit", step=1, times=2)
    assert output in ("there is no C++ compiler", "Python's C headers are not installed")
    assert result(TOLD, step=1, times=2) == "21"


@pytest.mark.slow
def test_without_pycc_the_jit_compiles_the_kernels_and_later_processes_reuse_them(result) -> None:
    no_pycc = "import sys; sys.modules['numba.pycc'] = None\n" + CALLS
    program = "print(is_compiled(calls)); compile_missing(calls, print); print(is_compiled(calls))"
    before, warning, after, value = result(no_pycc + program, step=1, times=2).splitlines()
    assert (before, after, value) == ("False", "True", "21")
    assert "numba.pycc" in warning or "C headers" in warning
    hits = "result(1); print(len(result.jitted.stats.cache_hits))"
    assert result(TOLD + no_pycc + hits, step=1, times=2).split() == ["1", "21"]


@pytest.mark.slow
@pytest.mark.skipif(extension.installed() is None, reason="no extension can be built here")
@pytest.mark.posix("replacing a library that is in use")
@pytest.mark.release
def test_a_process_with_an_outdated_extension_switches_to_the_new_one(result, copy) -> None:
    build = CALLS + "build_extension(calls)"
    result(build + "; raise SystemExit", step=1, times=2)
    (abandoned := copy / "support/kernel/.building-killed").mkdir()
    program = f"""
import subprocess
Kernel.is_deferred = True
print(result(10), is_compiled(calls))
subprocess.run([sys.executable, "-c", {build!r}], check=True)
extension.reload()
Kernel.is_deferred = False
print(result(10), is_compiled(calls), "numba" in sys.modules)
"""
    lines = result(CALLS + program, step=1, times=3).splitlines()
    assert lines == ["31 False", "31 True False", "31"]
    assert not abandoned.exists()


EVERY_FAULT = """
import ringscope as rs
from ringscope.support.kernel import extension
from ringscope.precompile import usual_calls
from ringscope.support.testcases import shipped

usual, find = {call.symbol for call in usual_calls()}, extension.find

def checked(digest, signature):
    assert extension.symbol(digest, signature) in usual, (digest.kernels, signature)
    return find(digest, signature)

extension.find = checked
for name in shipped():
    if rs.load(name).peers <= 20 and name not in ("create", "delete", "update"):
        run = rs.run(name)
        run.at(run.scenario.ticks // 2)
        if len(run.operations):
            run.why(int(run.operations.transaction.iloc[-1]))
for membership in ("GOSSIP", "ALL_TO_ALL"):
    rs.run(f"MAX_NNB: 4\\nTICKS: 40\\nMEMBERSHIP: {membership}\\nAT 9 DROP 0.1")
from ringscope import hunt
[*hunt(None, schedules=32, findings=0)]
"""


@pytest.mark.slow
@pytest.mark.release
def test_setup_compiles_the_kernels_of_every_fault() -> None:
    done = subprocess.run([sys.executable, "-c", EVERY_FAULT], capture_output=True, text=True)
    assert done.returncode == 0, f"add this call to precompile.py: {done.stderr}"


@pytest.mark.slow
def test_kernel_works_on_arrays_of_another_type_or_layout() -> None:
    expected = draw_many(7, 0, 4).tolist()
    for block in np.zeros(8, np.int64)[::2], np.zeros(4, np.uint32), np.zeros(4, np.float64):
        _fill(block, 7, 0)
        assert block.tolist() == expected


@pytest.mark.parametrize(
    "other",
    [
        np.zeros(4, np.int32), np.zeros(4, np.uint64), np.zeros(4, ">i8"), np.zeros((2, 2), int),
        np.zeros(8, np.int64)[::2], np.frombuffer(bytes(32), np.int64), np.ma.zeros(4, np.int64),
        np.frombuffer(bytearray(33), np.int64, offset=1), [0], 1, None,
    ],
)  # fmt: skip
def test_prebuilt_code_never_gets_an_argument_of_another_type(other, monkeypatch) -> None:
    """It does not check its arguments, and would write to memory that is not theirs."""
    prebuilt = {"i8[::1]": lambda _: "prebuilt"}
    monkeypatch.setattr(extension, "find", lambda _, signature: prebuilt.get(signature))
    monkeypatch.setattr("ringscope.support.kernel.load_numba", lambda: False)
    way = Kernel(lambda _: "plain")
    arguments = np.zeros(4, np.int64), other, np.zeros(9, np.int64)
    assert [way(argument) for argument in arguments] == ["prebuilt", "plain", "prebuilt"]


def test_named_and_omitted_arguments_reach_prebuilt_code_in_order(monkeypatch) -> None:
    monkeypatch.setattr(extension, "find", lambda *_: lambda *arguments: arguments)
    three = Kernel(lambda first, second, third=3: None)
    assert [three(1, 2), three(second=2, first=1), three(1, 2, third=4)] == [
        (1, 2, 3), (1, 2, 3), (1, 2, 4),
    ]  # fmt: skip


def test_deferred_kernel_runs_as_plain_python_only_until_its_code_is_there(monkeypatch) -> None:
    monkeypatch.setattr(extension, "find", lambda *_: lambda _: "prebuilt")
    way = Kernel(lambda _: "plain")
    ways = []
    for is_deferred in True, False, True:
        monkeypatch.setattr(Kernel, "is_deferred", is_deferred)
        ways.append(way(1))
    assert ways == ["plain", "prebuilt", "prebuilt"]


def test_failed_allocation_in_a_kernel_raises_memory_error() -> None:
    rules = compile_effects([(1, Effect(copies=2**50))], np.arange(2))
    held = np.zeros((FIELDS, 0), np.int64)
    with pytest.raises(MemoryError):
        delay_messages(np.ones(1, np.int64), 0, 0, rules.rows, rules.ends, held)


def test_a_kernel_can_be_sent_to_another_process() -> None:
    copy = cloudpickle.loads(cloudpickle.dumps(draw_below))
    assert copy(100, 1, 2, 3, 4) == draw_below(100, 1, 2, 3, 4)


SOURCE = """
from enum import IntEnum
from types import ModuleType
from typing import NamedTuple
import numpy as np

class Pair(NamedTuple):
    left: int
    right: int

class Size(IntEnum):
    SMALL = 4

other = ModuleType("other")
other.READ, other.UNREAD = 1, 1
STEP, UNUSED, TABLE = 2, 2, np.array([7])

def called(x, more=8):
    '''Words.'''
    return 3 * x + more + Size.SMALL

def outer(x):
    return sum([called(x) + STEP for _ in np.zeros(1)]) + other.READ + Pair(x, 0).left + TABLE[0]
"""


@pytest.mark.parametrize(
    ("old", "new", "counts"),
    [
        ("3 * x", "3 + x", True),
        ("3 * x", "3.0 * x", True),
        ("= 2, 2", "= 5, 2", True),
        ("= 1, 1", "= 5, 1", True),
        ("[7]", "[8]", True),
        ("SMALL = 4", "SMALL = 5", True),
        ("more=8", "more=9", True),
        ("np.zeros", "np.ones", True),
        ("left: int\n    right: int", "right: int\n    left: int", True),
        ("= 2, 2", "= 2, 5", False),
        ("= 1, 1", "= 1, 5", False),
        ("Words.", "Other words.", False),
        ("def called", "# A comment.\ndef called", False),
    ],
)
def test_kernel_digest_changes_only_with_code_and_values_used_by_the_kernel(
    old: str, new: str, counts: bool
) -> None:
    def digest(source: str) -> str:
        names = {"__name__": "example"}
        exec(source, names)
        return digest_of(names["outer"]).text

    assert old in SOURCE
    assert (digest(SOURCE) != digest(SOURCE.replace(old, new))) == counts

"""Kernels: what is compiled is always what the sources say now."""

import os
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path

import pytest

from ringscope.kernel import COMPILED

CALLER = """
from ringscope.kernel import kernel
from called import STEP, twice

@kernel
def result(x):
    return twice(x) + STEP
"""
CALLED = """
from ringscope.kernel import kernel

STEP = {step}

@kernel
def twice(x):
    return {times} * x
"""
AT_A_TERMINAL = "import sys; sys.stderr = sys.stdout; sys.stdout.isatty = lambda: True\n"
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
    package = Path(__file__).parents[1] / "backend" / "ringscope"
    copy = tmp_path / "ringscope"
    (copy / "inner").mkdir(parents=True)
    for name in ("__init__.py", "kernel.py"):
        (copy / name).write_text((package / name).read_text())
    (copy / "inner" / "caller.py").write_text(
        CALLER.replace("from called", "from ringscope.inner.called")
    )
    return copy


@pytest.fixture
def result(copy: Path) -> Result:
    """What the kernels return with these constants, in a process of their own."""

    def result(before: str = "", **constants: int) -> str:
        (copy / "inner" / "called.py").write_text(CALLED.format(**constants))
        program = f"{before}\nfrom ringscope.inner.caller import result; print(result(10))"
        return subprocess.run(
            [sys.executable, "-c", program],
            env=os.environ | {"PYTHONPATH": str(copy.parent), "PYTHONDONTWRITEBYTECODE": "1"},
            capture_output=True,
            text=True,
            check=True,
        ).stdout.strip()

    return result


def test_an_edited_kernel_or_constant_replaces_the_compiled_one_in_its_callers(
    copy: Path, result: Result
) -> None:
    assert result(step=1, times=2) == "21"
    assert result(step=1, times=3) == "31"
    assert result(step=5, times=3) == "35"
    assert len(list((copy / "__pycache__" / "kernels").iterdir())) == 2, "old code is deleted"


@pytest.mark.parametrize(
    "trouble",
    [
        "import resource; resource.setrlimit(resource.RLIMIT_FSIZE, (0, 0))",
        "import os; os.makedirs = lambda *_, **__: open('/')",
    ],
    ids=["a full disk", "a folder of somebody else"],
)
def test_what_cannot_be_kept_is_compiled_all_the_same(result: Result, trouble: str) -> None:
    assert result(trouble, step=1, times=2) == "21"


def test_who_waits_at_a_terminal_for_the_first_run_is_told_why(result: Result) -> None:
    assert result(AT_A_TERMINAL, step=1, times=2).startswith("Compiling")
    assert result(AT_A_TERMINAL, step=1, times=2) == "21"
    assert result(step=2, times=2) == "22", "a program reads no more than it asked for"


def test_a_read_only_package_without_a_home_uses_what_was_compiled(result: Result) -> None:
    result(step=1, times=2)
    assert result(AT_A_TERMINAL + READ_ONLY + NO_HOME, step=1, times=2) == "21"


def test_numbas_setting_chooses_the_folder(
    result: Result, copy: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("NUMBA_CACHE_DIR", str(tmp_path / "chosen"))
    result(step=1, times=2)
    assert [*(tmp_path / "chosen").rglob("*.nbc")]
    assert not [*copy.rglob("*.nbc")]

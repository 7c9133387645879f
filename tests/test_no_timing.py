"""No test may depend on the speed of the machine.

A test that sleeps, reads a clock or has a timeout of its own fails when the machine is busy.  Wait
for a condition with `tests.waiting`, inject a clock, or use work that cannot end by itself.
Code in strings is not checked, since it is the input of a test.
"""

import ast
import re
from collections.abc import Iterator
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[1]
SLEEP, CLOCK, TIMEOUT = "sleep", "clock", "timeout"
TIME_FUNCTIONS = {
    "sleep": SLEEP,
    **dict.fromkeys(("monotonic", "perf_counter", "process_time", "thread_time"), CLOCK),
}
#: For a file or folder below tests/ and a kind of use, why no result depends on the speed.
EXCEPTIONS = {
    ("waiting.py", SLEEP): "It pauses between two checks of a condition.",
    ("waiting.py", CLOCK): "It is the shared guard against hanging.",
    ("browser/test_messages.py", CLOCK): "It limits requests per second; slowness only helps.",
    ("stored/store_site.py", TIMEOUT): "It is a guard of minutes in a recording script.",
    ("fuzz/parsers.py", CLOCK): "It measures the machine in order to scale its limit.",
    (
        "grading/submissions/logs/test_grade.py",
        SLEEP,
    ): "It shows that waiting does not count as processor time.",
    ("peers/programs/", SLEEP): "These are users' programs, which run in simulated time.",
    ("peers/programs/", CLOCK): "These are users' programs, which run in simulated time.",
    ("peers/programs/", TIMEOUT): "These are users' programs, which run in simulated time.",
}


def find_uses_of_time(source: str) -> Iterator[tuple[int, str]]:
    """Yield the line and the kind of each sleep, clock and literal timeout in Python code."""
    nodes = list(ast.walk(ast.parse(source)))
    # The tests of the server have a fixture named `time`, which is a virtual clock.
    time_modules = {
        alias.asname or alias.name
        for node in nodes
        if isinstance(node, ast.Import)
        for alias in node.names
        if alias.name in ("time", "asyncio", "eventlet")
    }
    for node in nodes:
        match node:
            case ast.ImportFrom(module="time" | "asyncio" | "eventlet", names=names):
                for alias in names:
                    if alias.name in TIME_FUNCTIONS:
                        yield node.lineno, TIME_FUNCTIONS[alias.name]
            case ast.Attribute(attr="wait_for_timeout"):
                yield node.lineno, SLEEP
            case ast.Attribute(value=ast.Name(id=module), attr=name):
                if module in time_modules and name in TIME_FUNCTIONS:
                    yield node.lineno, TIME_FUNCTIONS[name]
            case ast.keyword(arg="timeout", value=ast.Constant(value=int() | float())):
                yield node.lineno, TIMEOUT


def test_python_tests_use_real_time_only_for_a_listed_reason() -> None:
    unexplained, used = [], set()
    for path in sorted((ROOT / "tests").rglob("*.py")):
        file = path.relative_to(ROOT / "tests").as_posix()
        source = path.read_text(encoding="utf-8", errors="replace")
        # Parsing all files would take seconds.
        if not re.search(r"\btimeout ?= ?\d|wait_for_timeout|" + "|".join(TIME_FUNCTIONS), source):
            continue
        for line, kind in find_uses_of_time(source):
            reasons = {key for key in EXCEPTIONS if file.startswith(key[0]) and kind == key[1]}
            used |= reasons
            if not reasons:
                unexplained.append(f"tests/{file}:{line}: {kind}")
    assert unexplained == [], "Use tests/waiting.py, or add a reason to EXCEPTIONS."
    assert EXCEPTIONS.keys() - used == set(), "Delete the exceptions that are no longer needed."


def test_frontend_tests_use_timers_only_with_a_fake_clock() -> None:
    for path in (ROOT / "frontend/tests").glob("*.ts"):
        source = path.read_text(encoding="utf-8")
        if re.search(r"setTimeout|setInterval|Date\.now|performance\.now|vi\.waitFor", source):
            assert "vi.useFakeTimers()" in source, f"{path.name} uses real time."


@pytest.mark.parametrize(
    ("source", "kinds"),
    [
        ("import time; time.sleep(1)", [SLEEP]),
        ("from time import sleep, monotonic", [SLEEP, CLOCK]),
        ("page.wait_for_timeout(100)", [SLEEP]),
        ("queue.get(timeout=0.2)", [TIMEOUT]),
        ("queue.get(timeout=PATIENCE)", []),
        ("def test(time): time.sleep(60)", []),
    ],
)
def test_uses_of_real_time_are_recognized(source: str, kinds: list[str]) -> None:
    assert [kind for _, kind in find_uses_of_time(source)] == kinds

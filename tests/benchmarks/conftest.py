"""A clock that goes as it is told, and programs that behave as the course's might."""

from collections.abc import Callable, Iterator
from pathlib import Path
from unittest.mock import patch

import pytest

from ringscope.benchmarks.measure import Bench, Measurement, Scale

#: As little as can be measured.
TINY = Scale(
    repeats=2, turns=2, versus=(10,), inserts=300, groups=(4, 8), huge=0, whole_run=10,
    profiled=(4,), ticks=30, operations=(6, 12), campaign=2, seeds=1, schedules=2, drawn=(4,),
    viewers=2, phones=3, seconds=0.3, page_peers=4, triad=8_000, waits=2, sound_schedules=1,
    faults=(0, 1),
)  # fmt: skip

#: Shell that logs ``$inserts`` successful creates, as the course's program does.
LOGS = r"""
{ echo 131; i=0; while [ $i -lt "$inserts" ]; do i=$((i+1))
echo " 1.0.0.0:0 [101] coordinator: create success at time 101, transID=$i, key=k, value=v"
done; } > dbg.log
: > stats.log; : > msgcount.log
"""

Program = Callable[..., Path]


class FakeClock:
    """Goes on by ``step`` seconds whenever it is read."""

    def __init__(self, step: float = 0.0) -> None:
        self.now = 0.0
        self.step = step

    def __call__(self) -> float:
        self.now += self.step
        return self.now


def by_name(bench: Bench) -> dict[str, Measurement]:
    return {figure.name: figure for figure in bench.figures}


@pytest.fixture(autouse=True, scope="module")
def keep_heap_frozen() -> Iterator[None]:
    """Keep the benchmarks from thawing pytest's heap, which would slow down all later tests."""
    with patch("ringscope.benchmarks.measure.gc"):
        yield


@pytest.fixture
def program(tmp_path: Path) -> Program:
    """Write an executable shell script."""

    def write(body: str, name: str = "Application") -> Path:
        path = tmp_path / "program" / name
        path.parent.mkdir(exist_ok=True)
        path.write_text(f"#!/bin/sh\n{body}\n")
        path.chmod(0o755)
        return path

    return write


@pytest.fixture
def bench(tmp_path: Path) -> Bench:
    (tmp_path / "scratch").mkdir()
    return Bench(TINY, tmp_path / "scratch", clock=FakeClock())

"""Whole commands take turns with another installation, and with the reference."""

from pathlib import Path

import pytest
from tests.benchmarks.conftest import LOGS, FakeClock, Program, by_name

from ringscope.benchmarks import waits
from ringscope.benchmarks.measure import Bench
from ringscope.benchmarks.reference import Reference
from ringscope.benchmarks.waits import Installation, Wait
from ringscope.simulation.scenario import parse_scenario


@pytest.fixture(autouse=True)
def _few(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(waits, "WARM_UP", Wait("", "--version"))
    monkeypatch.setattr(waits, "BYTECODE", Wait("", "--version"))
    monkeypatch.setattr(waits, "WAITS", {"help": Wait("help", "--help")})


def test_installations_alternate_and_a_ratio_above_1_means_the_other_is_slower(
    bench: Bench, monkeypatch: pytest.MonkeyPatch
) -> None:
    order = []

    def seconds(side: Installation, wait: Wait) -> float:
        order.append(side.name == "other")
        return 3.0 if side.name == "other" else 2.0

    monkeypatch.setattr(Installation, "seconds", seconds)
    bench.other = Path("other")
    waits.waits(bench)
    medians = {name: figure.median for name, figure in by_name(bench).items()}
    assert medians == {"wait.help": 2.0, "other.wait.help": 3.0, "against.help": 1.5}
    assert order[4:] == [False, True, True, False]


@pytest.mark.parametrize(
    ("ending", "why"),
    [("exit 2", "exit code 2: old"), ("echo 'Traceback (most recent call' >&2", "Traceback")],
)
def test_a_command_that_fails_gets_no_time(
    bench: Bench, program: Program, ending: str, why: str
) -> None:
    bench.other = program(f"[ $1 = --version ] && exit; echo old >&2; {ending}", "ringscope")
    waits.waits(bench)
    [missing] = bench.missing
    assert (bench.figures, missing.name) == ([], "wait.help")
    assert why in missing.why


@pytest.mark.release
def test_the_reference_is_compared_with_a_whole_command(bench: Bench, program: Program) -> None:
    bench.reference, bench.clock = Reference(program("inserts=100" + LOGS)), FakeClock(1.0)
    waits.waits(bench)
    assert by_name(bench).keys() == {"wait.help", "command.10", "ratio.command.10"}
    assert by_name(bench)["wait.help"].low > 0
    assert (bench.scratch / "waits/runs/create/dbg.log").is_file()


def test_the_busy_scenario_has_a_thousand_operations() -> None:
    assert len(parse_scenario(waits.busy(), "busy").timeline) == 1_000 + 4


def test_higher_rate_counts_as_faster(bench: Bench) -> None:
    bench.add_sides("page.ring", "frame/s", [[30.0], [20.0]], "")
    assert by_name(bench)["against.page.ring"].median == 1.5

"""Every benchmark at a tiny size: it answers, and says what it could not measure."""

from dataclasses import dataclass, replace
from pathlib import Path

import msgspec
import pytest
from tests.benchmarks.conftest import LOGS, TINY, FakeClock, Program, by_name

from ringscope.benchmarks import suite, whole_runs
from ringscope.benchmarks.measure import FULL, Bench, BenchmarkResults, figure, number
from ringscope.benchmarks.reference import Reference, ReferenceFailedError
from ringscope.benchmarks.suite import BENCHMARKS, LEFT_OUT, NO_REFERENCE, run_suite

#: Those that need neither a server nor a browser; the waits have tests of their own.
ALONE = BENCHMARKS.keys() - {
    "viewers", "lecture", "abuse", "injection", "rewind", "page", "waits", "solutions", "bugs",
    "mutants",
}  # fmt: skip


@pytest.fixture(scope="module")
def results() -> BenchmarkResults:
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(whole_runs, "COLD", {"help.cold": ("--help", "help")})
        return run_suite(ALONE, TINY)


@pytest.mark.release
def test_every_benchmark_has_its_figures(results: BenchmarkResults) -> None:
    figures = {measured.name: measured for measured in results.figures}
    assert figures.keys() >= {
        "scenario.10", "scenario.10.default", "campaign", "membership.8.default",
        "membership.8.fanout1", "memory.bandwidth", "membership.8.bound", "store.12", "store.lost",
        "store.linear", "grade.seed", "grade.logs", "search", "search.messages", "search.cores",
        "frames.4", "help.cold", "cpu.4", "stage.4.others", "node.store", "node.search",
        "sound.raft", "alarms",
    }  # fmt: skip
    assert len(figures) == len(results.figures)
    for measured in results.figures:
        assert measured.low <= measured.median <= measured.high, measured
        assert measured.median > 0 or measured.name in ("store.lost", "alarms"), measured
    shares = [measured.median for name, measured in figures.items() if name.startswith("stage.4.")]
    assert sum(shares) == pytest.approx(100, abs=0.1)
    assert "full marks for 1 of 1 seeds" in figures["grade.seed"].note


@pytest.mark.release
def test_missing_figures_are_reported_with_a_reason(results: BenchmarkResults) -> None:
    assert results.ratios == {}
    missing = {skipped.name: skipped.why for skipped in results.missing}
    assert missing == {
        "viewers, lecture, abuse, injection, rewind, page, waits, solutions": LEFT_OUT,
        "ratios": NO_REFERENCE,
        "membership.growth": "needs at least two group sizes of 100 peers or more",
    }


@pytest.mark.release
def test_results_round_trip_through_json(results: BenchmarkResults) -> None:
    assert msgspec.json.decode(msgspec.json.encode(results), type=BenchmarkResults) == results
    assert results.quick
    assert not run_suite((), FULL).quick


def test_benchmarks_run_in_a_fixed_order_and_continue_after_a_failure(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    def broken(_: Bench) -> None:
        raise ValueError("of its own\nsecond line")

    table = {"one": (broken, "first"), "two": (lambda bench: bench.add("x", "s", [1]), "second")}
    monkeypatch.setattr(suite, "BENCHMARKS", table)
    titles: list[str] = []
    results = run_suite(["two", "one"], TINY, announce=titles.append)
    assert titles == ["first", "second"]
    assert [(skipped.name, skipped.why) for skipped in results.missing] == [
        ("one", "ValueError: of its own")
    ]
    assert [measured.name for measured in results.figures] == ["x"]


# --- Figures --------------------------------------------------------------------------------------


def test_a_figure_is_the_median_with_the_extremes_and_its_target() -> None:
    result = figure("grade.seed", "s", [3.0, 1.0, 2.0, 10.0], "seconds")
    assert (result.median, result.low, result.high, result.repeats) == (2.5, 1.0, 10.0, 4)
    assert (result.target, result.met, result.note) == (None, None, "seconds")
    assert figure("x", "s", [0.0123456789]).median == 0.01235
    good = figure("ratio.scenario.100", "times", [30.0])
    assert (good.target, good.met) == ("at least 30", True)
    assert figure("ratio.scenario.100", "times", [29.9]).met is False
    slow = figure("help.cold", "s", [0.21])
    assert (slow.target, slow.met) == ("at most 0.2", False)


@pytest.mark.parametrize(
    ("value", "text"),
    [(0.01234567, "0.01235"), (12.345, "12.35"), (999.96, "1000"), (123456.7, "123,457"), (0, "0")],
)
def test_numbers_are_formatted_readably(value: float, text: str) -> None:
    assert number(value) == text


# --- Against the reference, with a clock and a reference that take as long as we say --------------


@dataclass(frozen=True, slots=True)
class Scripted(Reference):
    """Takes ``base`` seconds and ``each`` for each create; fails from 165 peers on."""

    base: float = 1.0
    each: float = 0.0
    done: int | None = None

    def run(self, peers: int, folder: Path, clock: object) -> float:
        if peers >= 165:
            raise ReferenceFailedError(
                f"the reference was killed by SIGABRT when run with {peers} peers"
            )
        seconds = self.base + self.each * self.inserts
        assert isinstance(clock, FakeClock)
        clock.now += seconds
        return seconds

    def created(self, folder: Path) -> int:
        return self.inserts if self.done is None else self.done


@pytest.fixture
def seeds(bench: Bench, monkeypatch: pytest.MonkeyPatch) -> list[int]:
    """Our own runs take half a second and one for a thousand creates; the value: their seeds."""
    simulated: list[int] = []

    def write_run(scenario: whole_runs.Scenario, seed: int, folder: Path, **_: object) -> None:
        assert isinstance(bench.clock, FakeClock)
        bench.clock.now += 0.5 + scenario.keys / 1000
        simulated.append(seed)

    monkeypatch.setattr(whole_runs, "write_run", write_run)
    return simulated


@pytest.mark.slow
def test_ratio_above_1_means_that_ringscope_is_faster(bench: Bench, seeds: list[int]) -> None:
    bench.reference = Scripted(Path("app"), base=2.4)
    bench.scale = replace(TINY, versus=(10, 200))
    whole_runs.scenario(bench)
    figures = by_name(bench)
    assert figures["scenario.10"].median == 0.6
    assert figures["reference.scenario.10"].median == 2.4
    assert figures["ratio.scenario.10"].median == 4.0
    compared = seeds[: 1 + 3 * TINY.turns]
    assert len(set(compared)) == len(compared), "no run can live on what another left"
    [missing] = bench.missing
    assert (missing.name, figures["scenario.200"].median) == ("ratio.scenario.200", 0.6)
    assert missing.why == "the reference was killed by SIGABRT when run with 200 peers"


@pytest.mark.usefixtures("seeds")
@pytest.mark.parametrize(
    ("done", "ratio", "note"), [(300, 2.0, "all 300 succeeded"), (200, 4.0, "100 of 300 were lost")]
)
@pytest.mark.slow
def test_store_ratio_counts_only_successful_creates_after_the_first_hundred(
    bench: Bench, done: int, ratio: float, note: str
) -> None:
    bench.reference = Scripted(Path("app"), base=30.0, each=0.002)
    bench.reference_9000 = Scripted(Path("app"), inserts=300, base=30.0, each=0.002, done=done)
    whole_runs.store(bench)
    figures = by_name(bench)
    assert figures["store.300.rate"].median == pytest.approx(1000)
    assert figures["ratio.store.300"].median == pytest.approx(ratio)
    assert note in figures["ratio.store.300"].note


@pytest.mark.slow
@pytest.mark.usefixtures("seeds")
def test_noise_larger_than_the_difference_gives_no_ratio(bench: Bench) -> None:
    bench.reference = bench.reference_9000 = Scripted(Path("app"), inserts=300)
    whole_runs.store(bench)
    assert [skipped.name for skipped in bench.missing] == ["ratio.store.300"]


def test_campaign_is_compared_sequentially_and_in_parallel(
    bench: Bench, monkeypatch: pytest.MonkeyPatch
) -> None:
    def command(*_: str) -> None:
        assert isinstance(bench.clock, FakeClock)
        bench.clock.now += 1

    monkeypatch.setattr(whole_runs, "_run_command", command)
    bench.reference = Scripted(Path("app"), base=2.0)
    whole_runs.campaign(bench)
    figures = by_name(bench)
    assert (figures["campaign"].median, figures["ratio.campaign"].median) == (2.0, 4.0)
    assert "ratio.campaign.parallel" in figures


@pytest.mark.release
def test_a_real_process_gives_ratios_or_a_reason(program: Program) -> None:
    few = Reference(program("inserts=100" + LOGS))
    many = Reference(program("inserts=300; sleep 0.1" + LOGS, "many"), inserts=300)
    assert run_suite(["scenario", "store"], TINY, few, many).ratios.keys() >= {"scenario.10"}
    failing = Reference(program("exit 1", "failing"))
    results = run_suite(["scenario", "store", "campaign"], TINY, failing)
    missing = [skipped.name for skipped in results.missing[1:]]
    assert missing == ["ratio.scenario.10", "ratio.store.300", "campaign"]


# --- Runs and operations --------------------------------------------------------------------------


def test_the_comparison_is_made_at_the_references_fanout() -> None:
    scenario = whole_runs.create(10)
    assert (scenario.peers, scenario.fanout, scenario.crud_test, scenario.ticks) == (
        10,
        1,
        "CREATE",
        700,
    )


def test_a_key_is_created_then_read_then_updated() -> None:
    scenario = whole_runs.operations_of(6)
    steps = [(action.tick, action.kind, action.key) for action in scenario.timeline]  # type: ignore[attr-defined]
    assert steps == [
        (50, "create", "key0"), (50, "create", "key1"), (60, "read", "key0"), (60, "read", "key1"),
        (70, "update", "key0"), (70, "update", "key1"),
    ]  # fmt: skip
    assert scenario.ticks == 100


@pytest.mark.slow
def test_lost_operations_are_reported(bench: Bench, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(whole_runs, "_time_operations", lambda bench, scenario: (5, 1.0))
    bench.scale = replace(TINY, operations=(6,))
    whole_runs.operations(bench)
    figures = by_name(bench)
    assert figures["store.6"].note == "only 5 succeeded"
    assert (figures["store.lost"].median, figures["store.lost"].met) == (2, False)


@pytest.mark.parametrize("measure", [whole_runs.grading, whole_runs.logs])
def test_without_the_courses_scenarios_nothing_is_graded(
    measure: object, bench: Bench, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(whole_runs, "shipped", dict)
    assert callable(measure)
    measure(bench)
    assert (bench.figures, len(bench.missing)) == ([], 1)


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        ("'--enable-optimizations' '--with-lto=full'", "3.11.7 with PGO and LTO"),
        ("'--enable-optimizations'", "3.11.7 with PGO"),
        ("'--prefix=/usr'", "3.11.7"),
        (None, "3.11.7"),
    ],
)
def test_the_interpreters_build_is_named(
    monkeypatch: pytest.MonkeyPatch, arguments: str | None, message: str
) -> None:
    monkeypatch.setattr("platform.python_version", lambda: "3.11.7")
    monkeypatch.setattr("sysconfig.get_config_var", {"CONFIG_ARGS": arguments}.get)
    assert suite.interpreter() == message

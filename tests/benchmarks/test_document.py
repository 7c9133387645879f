"""Results in a document: tables between marks, plots beside it."""

from pathlib import Path

import msgspec
import pytest

from ringscope.benchmarks import document
from ringscope.benchmarks.document import (
    HEADLINES,
    PLOTS,
    Headline,
    growth,
    memory,
    ratios,
    rewritten,
)
from ringscope.benchmarks.measure import BenchmarkResults, Machine, Missing, figure

MACHINE = Machine(2, 25.3, "a processor", "Linux", "3.11.7", "2.4.6", compiled=True)
FIGURES = [
    figure("ratio.scenario.10", "times", [3.0, 2.5, 4.0]),
    figure("ratio.scenario.100", "times", [20.0], "one turn"),
    figure("membership.10.default", "ms", [0.01]),
    figure("membership.100.default", "ms", [0.04, 0.05]),
    figure("membership.1000.default", "ms", [1.0]),
    figure("membership.1000.fanout1", "ms", [0.5]),
    figure("membership.1000.memory", "GB", [0.008]),
    figure("membership.10000.memory", "GB", [0.8]),
]
RESULTS = BenchmarkResults(
    {"scenario.10": 3.0}, FIGURES, MACHINE, [Missing("page", "no browser")], False, "0.1.0"
)
NOTHING = BenchmarkResults({}, [], MACHINE, [], True, "0.1.0")

TEXT = """Before.
<!-- figures -->
old
<!-- end -->
Between.
<!-- machine -->
<!-- end -->
After.
"""


def test_text_between_the_markers_is_replaced(monkeypatch: pytest.MonkeyPatch) -> None:
    headlines = {
        "ten": Headline(reference="ratio.scenario.10", ratio="ratio.scenario.10"),
        "memory": Headline("membership.10000.memory"),
        "ring": Headline(command="page.ring"),
    }
    monkeypatch.setattr(document, "HEADLINES", headlines)
    assert rewritten(TEXT, RESULTS) == (
        "Before.\n<!-- figures -->\n"
        "| work | warm | whole command | C++ process |\n"
        "|---|---|---|---|\n"
        "| ten |  |  | 3 (2.5\N{EN DASH}4) |\n"
        "| memory | 0.8 GB |  |  |\n"
        "| ring |  | not measured |  |\n"
        "| `ratio.scenario.100` | 20 |  |  |\n"  # a missed target
        "<!-- end -->\nBetween.\n<!-- machine -->\n"
        "Measured with Ringscope 0.1.0 on 2 cores (a processor, Linux), 25.3 GB of memory, "
        "Python 3.11.7, numpy 2.4.6, compiled kernels; a full run.\n"
        "<!-- end -->\nAfter.\n"
    )


def test_the_manual_shows_every_headline() -> None:
    manual = (Path(__file__).parents[2] / "docs/performance.md").read_text(encoding="utf-8")
    assert [words for words in HEADLINES if f"| {words} |" not in manual] == []


def test_rewriting_the_document_twice_changes_nothing() -> None:
    once = rewritten(TEXT, RESULTS)
    assert rewritten(once, RESULTS) == once


def test_quick_run_is_labelled_as_unreliable() -> None:
    text = rewritten(TEXT, NOTHING)
    assert "a quick run, so the results are unreliable." in text
    own = [name for row in HEADLINES.values() for name in (row.warm, row.command) if name]
    assert text.count("not measured") == len(own)


def test_ratios_to_cpp_are_updated_only_if_measured() -> None:
    once = rewritten("<!-- versus -->\nold\n<!-- end -->\n", RESULTS)
    assert "Ringscope 0.1.0" in once
    assert "| run of 100 peers | 20 |" in once
    assert rewritten(once, NOTHING) == once


def test_growth_plot_shows_both_fanouts_and_a_quadratic_curve() -> None:
    plot = growth(RESULTS)
    square, default, single = plot.data
    assert (default.x, default.y) == ((10, 100, 1_000), (0.01, 0.045, 1.0))
    assert default.error_y.array[1] == pytest.approx(0.005)
    assert single.x == (1_000,)
    assert (square.x, square.y) == ((100, 1_000), pytest.approx((0.01, 1.0)))


def test_ratios_are_plotted_by_name() -> None:
    [measured] = ratios(RESULTS).data
    assert measured.y == ("ratio.scenario.10", "ratio.scenario.100")
    assert measured.x == (3.0, 20.0)


def test_memory_is_plotted_against_group_size() -> None:
    [points] = memory(RESULTS).data
    assert (points.x, points.y) == ((1_000, 10_000), (0.008, 0.8))


def test_no_plot_is_drawn_without_enough_data() -> None:
    assert [plot(NOTHING) for plot in PLOTS.values()] == [None] * len(PLOTS)


def test_one_call_updates_the_tables_and_plots_of_a_document(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    drawn: list[Path] = []
    monkeypatch.setattr(document, "draw", lambda results, folder: drawn.append(folder))
    (tmp_path / "results.json").write_bytes(msgspec.json.encode(RESULTS))
    (tmp_path / "performance.md").write_text(TEXT, encoding="utf-8")
    document.main(str(tmp_path / "results.json"), str(tmp_path / "performance.md"))
    assert "| memory of 10,000 peers | 0.8 GB |" in (tmp_path / "performance.md").read_text(
        encoding="utf-8"
    )
    assert drawn == [tmp_path]

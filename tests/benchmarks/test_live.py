"""The live path, with a real server and a real browser, only as long as it takes to see it work."""

import sys
from collections.abc import Iterator
from concurrent.futures import Executor, ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pytest
from tests.benchmarks.conftest import TINY, by_name
from tests.benchmarks.test_document import RESULTS

from ringscope.benchmarks import browser
from ringscope.benchmarks.browser import TICKS_PER_SECOND, CannotMeasureError
from ringscope.benchmarks.document import PLOTS, draw
from ringscope.benchmarks.measure import Bench
from ringscope.benchmarks.suite import LEFT_OUT, run_suite


@pytest.fixture
def apart() -> Iterator[Executor]:
    """A thread of its own: in that of the tests, a browser of the page's tests may be open."""
    with ThreadPoolExecutor(1) as thread:
        yield thread


def test_viewers_benchmark_measures_latency_and_tick_rate() -> None:
    results = run_suite(["viewers"], TINY)
    assert [skipped.why for skipped in results.missing] == [LEFT_OUT]
    figures = {figure.name: figure.median for figure in results.figures}
    assert 0 < figures["viewers.p50"] <= figures["viewers.p95"]
    assert 0 < figures["viewers.rate"] <= TICKS_PER_SECOND * 1.5


@pytest.mark.release
def test_every_phone_of_a_lecture_is_counted(apart: Executor) -> None:
    results = apart.submit(run_suite, ["lecture"], TINY).result()
    assert [skipped.why for skipped in results.missing] == [LEFT_OUT]
    figures = {figure.name: figure.median for figure in results.figures}
    assert figures.pop("lecture.lost") == 0
    assert min(figures.values()) > 0


def test_percentiles_are_over_all_viewers_and_ticks(bench: Bench) -> None:
    browser.report(bench, [0.001 * tick for tick in range(1, 101)] * 2)
    figures = by_name(bench)
    assert (figures["viewers.p50"].median, figures["viewers.p95"].median) == (50.0, 95.0)
    assert figures["viewers.rate"].median == pytest.approx(200 / 2 / 0.3, rel=0.01)
    browser.report(bench, [])
    assert [skipped.why for skipped in bench.missing] == ["no frame arrived"]


@pytest.mark.release
def test_rewind_benchmark_measures_seeking_and_the_saved_run() -> None:
    results = run_suite(["rewind"], TINY)
    figures = {figure.name: figure for figure in results.figures}
    assert figures.keys() == {"rewind.4", "rewind.4.saved"}
    assert 0 < figures["rewind.4"].low <= figures["rewind.4"].median
    assert figures["rewind.4.saved"].median > 100, "the page itself takes more than that"


@pytest.mark.release
def test_page_benchmark_measures_the_ring_and_the_matrix(apart: Executor) -> None:
    results = apart.submit(run_suite, ["page"], TINY).result()
    assert [skipped.why for skipped in results.missing] == [LEFT_OUT]
    figures = {figure.name: figure.median for figure in results.figures}
    assert figures.keys() == {"page.ring", "page.ring.ticks", "page.matrix", "page.matrix.ticks"}
    assert all(value > 0 for value in figures.values())


def test_missing_dependency_of_a_benchmark_is_named(
    bench: Bench, monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    monkeypatch.setitem(sys.modules, "websocket", None)
    with pytest.raises(CannotMeasureError, match=r"Socket\.IO client is not installed"):
        browser.Viewer("http://127.0.0.1:1")
    monkeypatch.setitem(sys.modules, "playwright.sync_api", None)
    with pytest.raises(CannotMeasureError, match="Playwright is not installed"), browser.browsing():
        pass
    monkeypatch.setattr(browser, "STATIC_DIR", tmp_path)
    with pytest.raises(CannotMeasureError, match="has not been built"):
        browser.page(bench)


@pytest.mark.release
def test_the_browser_draws_plots(tmp_path: Path, apart: Executor) -> None:
    files = apart.submit(draw, RESULTS, tmp_path).result()
    assert [file.name for file in files] == [f"{name}.svg" for name in PLOTS]
    for file in files:
        assert file.read_text(encoding="utf-8").startswith("<svg")


@contextmanager
def no_browser() -> Any:
    raise CannotMeasureError("none")
    yield


def test_plots_are_saved_as_html_without_a_browser(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("ringscope.benchmarks.document.browsing", no_browser)
    files = draw(RESULTS, tmp_path / "plots")
    assert [file.name for file in files] == [f"{name}.html" for name in PLOTS]
    assert "Time per tick in a stable group" in files[0].read_text(encoding="utf-8")

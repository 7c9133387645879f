"""``ringscope bench``: what it prints and what it refuses."""

import json
from dataclasses import replace
from functools import partial
from pathlib import Path

import pytest
from tests.benchmarks.conftest import LOGS, TINY, keep_heap_frozen  # noqa: F401  (a fixture)
from tests.cli.conftest import Invoke

from ringscope.benchmarks import document, suite
from ringscope.benchmarks.measure import (
    DOCUMENTED,
    FULL,
    Bench,
    BenchmarkResults,
    Machine,
    Missing,
    Scale,
    figure,
)
from ringscope.cli import bench


@pytest.fixture
def invoke(invoke: Invoke, monkeypatch: pytest.MonkeyPatch) -> Invoke:
    """Call the command where a quick run is tiny."""
    monkeypatch.setattr(bench, "QUICK", TINY)
    return partial(invoke, "bench")


@pytest.fixture
def application(tmp_path: Path) -> Path:
    """A program that behaves like the course's."""
    path = tmp_path / "Application"
    path.write_text("#!/bin/sh\ninserts=100" + LOGS)
    path.chmod(0o755)
    return path


def test_json_is_one_object_with_ratios_and_figures(invoke: Invoke, application: Path) -> None:
    result = invoke("--quick", "--only", "scenario", "--reference", str(application), "--json")
    assert (result.exit_code, result.stderr) == (0, "")
    [line] = result.stdout.splitlines()
    value = json.loads(line)
    assert value.keys() == {"ratios", "figures", "machine", "missing", "quick", "ringscope"}
    assert value["ratios"].keys() == {"scenario.10"}
    assert [skipped["why"] for skipped in value["missing"]] == [suite.LEFT_OUT]
    ratio = next(
        measured for measured in value["figures"] if measured["name"] == "ratio.scenario.10"
    )
    assert ratio["median"] == value["ratios"]["scenario.10"]
    assert ratio["target"] == "at least 4"
    assert ratio["repeats"] == 6
    for measured in value["figures"]:
        assert measured.keys() == {
            "name", "unit", "median", "low", "high", "repeats", "note", "target", "met",
        }  # fmt: skip


@pytest.mark.slow
def test_the_table_shows_figures_targets_and_what_is_missing(invoke: Invoke) -> None:
    result = invoke("--quick", "--only", "operations", "--only", "store")
    assert result.exit_code == 0
    assert "store.lost" in result.stdout
    assert "at most 0" in result.stdout
    assert "Not measured: ratios: no --reference was given" in result.stdout


@pytest.mark.slow
def test_plots_option_chooses_the_output_folder(
    invoke: Invoke, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(document, "draw", lambda results, folder: [folder / "growth.svg"])
    result = invoke("--quick", "--only", "operations", "--json", "--plots", "plots")
    assert json.loads(result.stdout)["figures"]
    assert "plots/growth.svg" in result.stderr


@pytest.mark.parametrize(
    ("arguments", "complaint"),
    [
        (["--reference", "nowhere"], "nowhere does not exist; pass the path of the Application"),
        (["--reference", "."], "is a folder; pass the program in it, Application"),
        (["--reference-9000", "nowhere"], "nowhere does not exist"),
        (["--only", "nothing"], "there is no benchmark nothing; choose from scenario, store"),
        (["--against", "nowhere"], "cannot run nowhere; pass the path of the other installation's"),
        (["--document", __file__.replace("test_bench", "conftest")], "has no <!-- figures -->"),
        (["--repeat", "0"], "0 is not in the range"),
        (["--turns", "many"], "must be a whole number, found 'many'"),
    ],
)
def test_bad_input_exits_with_2_and_an_error_message(
    arguments: list[str], complaint: str, invoke: Invoke
) -> None:
    result = invoke(*arguments)
    assert result.exit_code == 2
    assert complaint in " ".join(result.output.split())
    assert "Traceback" not in result.output


def test_a_program_that_is_not_the_reference_is_refused(invoke: Invoke, application: Path) -> None:
    application.write_text("#!/bin/sh\nexit 9\n")
    result = invoke("--reference", str(application))
    assert result.exit_code == 2
    assert result.output == "Error: the reference ended with exit code 9 when run with 10 peers\n"


def test_reference_9000_is_refused_if_built_with_fewer_creates(
    invoke: Invoke, application: Path
) -> None:
    arguments = ["--reference", str(application), "--reference-9000", str(application)]
    result = invoke(*arguments)
    assert result.exit_code == 2
    complaint = "logged only 100 creates, so it was not built with NUMBER_OF_INSERTS set to 9000"
    assert complaint in result.output


def test_options_choose_the_benchmark_scale(
    invoke: Invoke, monkeypatch: pytest.MonkeyPatch
) -> None:
    scales = []

    def remember(names: object, scale: Scale, *_: object) -> BenchmarkResults:
        scales.append(scale)
        return run_suite((), TINY)

    run_suite = suite.run_suite
    monkeypatch.setattr(suite, "run_suite", remember)
    for arguments in (), ("--quick",), ("--repeat", "3", "--turns", "9"):
        invoke(*arguments)
    assert scales == [FULL, TINY, replace(FULL, repeats=3, turns=9, waits=9)]


def test_document_and_against_options_select_their_benchmarks(
    invoke: Invoke, application: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    asked, nothing = [], suite.run_suite((), TINY)

    def remember(names: object, scale: Scale, *more: object) -> BenchmarkResults:
        *_, other, _solutions = more
        asked.append((names, scale, other))
        return nothing

    monkeypatch.setattr(suite, "run_suite", remember)
    monkeypatch.setattr(document, "draw", lambda *_: [])
    (page := tmp_path / "page.md").write_text("<!-- figures -->\n<!-- end -->")
    assert invoke("--document", str(page)).exit_code == 0
    assert "| run of 10 peers | not measured |" in page.read_text()
    assert invoke("--against", str(application)).exit_code == 0
    compared = "waits", "rewind", "page"
    assert asked == [(document.NEEDED, DOCUMENTED, None), (compared, FULL, application)]
    assert set(document.NEEDED) <= suite.BENCHMARKS.keys()


def test_missed_target_is_reported_but_exits_with_0(
    invoke: Invoke, monkeypatch: pytest.MonkeyPatch
) -> None:
    machine = Machine(2, 8.0, "a processor", "Linux", "3.11.7", "2.4.6", compiled=False)
    figures = [
        figure("help.cold", "s", [0.3, 0.4], "[help]"),
        figure("ratio.campaign", "times", [3]),
    ]
    results = BenchmarkResults(
        {}, figures, machine, [Missing("page", "no [browser]")], False, "0.1.0"
    )
    monkeypatch.setattr(suite, "run_suite", lambda *_: results)
    result = invoke()
    assert result.exit_code == 0
    assert "Speed-up compared with the reference program" in result.stdout
    assert "0.35 s" in result.stdout
    assert "[help]" in result.stdout
    assert "kernels not compiled" in result.stdout
    assert "Not measured: page: no [browser]" in result.stdout


def test_help_names_every_benchmark(invoke: Invoke) -> None:
    words = " ".join(invoke("--help").stdout.split())
    assert f"Benchmarks: {', '.join(suite.BENCHMARKS)}." in words


def test_an_interrupt_leaves_no_scratch_files(
    invoke: Invoke, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "scratch").mkdir()
    monkeypatch.setattr("tempfile.tempdir", str(tmp_path / "scratch"))

    def interrupted(benchmark: Bench) -> None:
        benchmark.folder("begun")
        raise KeyboardInterrupt

    monkeypatch.setitem(suite.BENCHMARKS, "scenario", (interrupted, ""))
    assert invoke("--quick").exit_code != 0
    assert list((tmp_path / "scratch").iterdir()) == []

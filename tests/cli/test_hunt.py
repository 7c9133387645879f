"""``ringscope hunt``: what it says, what it leaves, and its exit codes."""

import json
import signal
from pathlib import Path

import pytest
from tests.cli.conftest import Invoke

import ringscope as rs
from ringscope.analysis.why.violation import WhyProperty
from ringscope.cli.group import FAILED, PASSED
from ringscope.simulation.inputs import RunInputs

ALL_HOLDERS = ("hunt", "--jobs", "1", "--schedules", "16", "--faults", "stranded")


@pytest.mark.slow
def test_finding_is_printed_and_saved_as_a_scenario_file(invoke: Invoke) -> None:
    result = invoke(*ALL_HOLDERS, "--promise", "durability", "--json")
    assert result.exit_code == FAILED
    found = json.loads(result.stdout)
    assert found["broken"]["property"] == "durability"
    assert Path(found["file"]).read_text() == found["conf"]
    assert found["link"].startswith("http://127.0.0.1:5000/play#")
    assert "16 schedules" not in result.stdout  # that is for people
    assert invoke("run", found["file"], "--properties").exit_code == FAILED


@pytest.mark.slow
def test_finding_prints_its_headline_and_scenario_and_saves_the_steps_to_the_file(
    invoke: Invoke,
) -> None:
    shown = invoke(*ALL_HOLDERS, "--promise", "durability").stdout.partition("Written to")[0]
    [file] = Path("findings").iterdir()
    found, conf = rs.run(file), file.read_text()
    headline = WhyProperty("durability").answer(RunInputs.of(found.scenario).rerun()).headline
    assert " ".join(shown.replace("# ", "").split()).startswith(headline)
    assert len(shown.split()) <= 150
    assert conf[conf.index("MAX_NNB") :] in shown
    assert ("# Tick " in conf, "# Tick " in shown) == (True, False)


@pytest.mark.slow
def test_ctrl_c_during_shrinking_saves_the_finding(
    invoke: Invoke, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(
        "ringscope.analysis.search.shrink._leave_out", lambda _: signal.raise_signal(signal.SIGINT)
    )
    result = invoke(*ALL_HOLDERS, "--promise", "durability", "--json")
    assert result.exit_code == 130
    assert "stopped shrinking this scenario early" in json.loads(result.stdout)["conf"]
    assert invoke("run", json.loads(result.stdout)["file"], "--properties").exit_code == FAILED


@pytest.mark.slow
def test_hunt_without_a_finding_reports_how_much_was_searched(invoke: Invoke) -> None:
    result = invoke(*ALL_HOLDERS)
    assert result.exit_code == PASSED
    assert result.stdout.startswith("16 schedules in ")
    assert "abstract states" in result.stdout
    assert result.stdout.endswith("This is not a proof: other schedules may violate one.\n")
    assert not Path("findings").exists()


@pytest.mark.slow
@pytest.mark.release
def test_hunt_uses_the_given_rules(invoke: Invoke) -> None:
    words = "--faults", "stranded", "--schedules", "16", "--jobs", "1", "--json"
    assert "RULES: 6\n" in json.loads(invoke("hunt", "--rules", "6", *words).stdout)["conf"]


def test_every_option_tries_a_crash_of_each_peer_at_each_tick(invoke: Invoke, small: Path) -> None:
    result = invoke("hunt", str(small), "--every", "FAIL", "--ticks", "50-51", "--jobs", "1")
    assert result.exit_code == PASSED
    assert result.stdout.startswith("8 schedules in ")


@pytest.mark.parametrize(
    ("words", "message"),
    [
        (["--faults", "storm"], "no fault class 'storm'"),
        (["--every", "STORM"], "unknown verb 'STORM'"),
        (["--every", "FAIL", "--faults", "loss"], "either --faults or --every"),
        (["--every", "FAIL", "--ticks", "9-1"], "did you mean 1-9?"),
        (["--every", "FAIL", "--ticks", "500-600"], "ends at tick 199"),
        (["--ticks", "1-9"], "add for example --every FAIL"),
        (["--promise", "luck"], "no property 'luck'; the properties are replicas"),
        (["--rules", "5"], "RULES must be a whole number from 6"),
        (["nowhere.conf"], "does not exist"),
    ],
)
def test_bad_input_exits_with_2_and_an_error_message(
    invoke: Invoke, words: list[str], message: str
) -> None:
    result = invoke("hunt", *words)
    assert result.exit_code == 2
    assert message in result.stderr

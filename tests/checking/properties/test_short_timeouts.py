"""If a delay leaves an operation no time for its rounds, the timeout that it needs is named."""

from types import SimpleNamespace

import pytest
from click.testing import CliRunner

import ringscope as rs
from ringscope.analysis.why.facts.counterfactuals import WithMoreTime
from ringscope.analysis.why.operation import WhyOperation
from ringscope.checking.properties import judge_run
from ringscope.cli import main
from ringscope.events import OperationEnded
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario import parse_scenario

WRITES = "30 CREATE tea hot; 60 UPDATE tea cold; 90 READ tea"
#: Each kind, allowed and refused, far enough apart for the longest delay.
EVERY_KIND = "; ".join(
    f"{100 + 100 * index} {operation}"
    for index, operation in enumerate(
        ["CREATE k a", "READ k", "UPDATE k b", "CREATE k c", "DELETE k", "READ k", "UPDATE k d"]
    )
)


def conf(lines: str, settings: str = "TICKS: 150") -> str:
    return f"MAX_NNB: 5\n{settings}\n" + "".join(f"AT {line}\n" for line in lines.split("; "))


def progress(text: str):
    return next(
        verdict
        for verdict in judge_run(parse_scenario(text, "delay"))
        if verdict.name == "progress"
    )


def more_time(text: str) -> list[WithMoreTime]:
    facts = WhyOperation(1).answer(RunInputs.of(rs.load(text)).rerun()).facts
    return [fact for fact in facts if isinstance(fact, WithMoreTime)]


def timeouts(text: str, **values: object) -> int:
    ends = []
    RunInputs.of(rs.load(text, **values)).run(
        [SimpleNamespace(handlers={OperationEnded: ends.append})]
    )
    return [end.outcome for end in ends].count("timeout")


@pytest.mark.parametrize("delay", [2, 3, 5, 8])
def test_suggested_timeout_is_minimal_under_a_constant_delay(delay):
    text = conf(f"25 DELAY {delay}; 30 CREATE tea hot")
    needed = progress(text).needed_timeout
    assert [fact.longer for fact in more_time(text)] == [needed]
    assert [timeouts(text, operation_timeout=needed - less) for less in (0, 1)] == [0, 1]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("delays", "before"),
    [
        ("DELAY 2", ""),
        ("DELAY 7", "; 5 FAIL 5; 10 RESTART 5"),
        ("DELAY 1-6", "; 5 SKEW 2 BY -50"),
        ("DELAY 1; 55 DELAY 1", ""),
        ("DELAY 4 FROM 1,2,3,4 TO ALL", "; 5 FAIL 5; 10 RESTART 5"),
        ("DELAY MESSAGES write BY 9", "; 5 SKEW 2 BY -50"),
        ("SLOW 1 EVERY 7; 55 SLOW 2 EVERY 7; 55 SLOW 4 EVERY 8", ""),
        ("DELAY 2-3; 55 SLOW 3 EVERY 4", "; 5 FAIL 5; 10 RESTART 5"),
    ],
)
def test_no_operation_times_out_with_the_suggested_timeout(delays, before):
    text = conf(f"55 {delays}{before}; {EVERY_KIND}", "TICKS: 790")
    assert timeouts(text) > 0
    assert timeouts(text, operation_timeout=progress(text).needed_timeout) == 0


def test_suggested_timeout_for_an_uncontended_read_is_a_round_at_the_current_delay():
    steps = "30 CREATE tea hot; 50 DELAY 5 UNTIL 80; 60 READ tea; 80 DELAY 12 UNTIL 99"
    assert progress(conf(steps)).needed_timeout == 12


def test_longer_timeout_is_suggested_even_on_a_fault_free_network():
    assert progress(conf(WRITES, "TICKS: 150\nOPERATION_TIMEOUT: 3")).needed_timeout == 4


def test_timeout_advice_also_suggests_spacing_out_competing_writes():
    assert (
        "between writes to the same key"
        in progress(conf(f"25 DELAY 3; 32 DELETE tea; {WRITES}")).text
    )
    assert "between writes to the same key" not in progress(conf(f"25 DELAY 3; {WRITES}")).text


@pytest.mark.parametrize(
    "faults",
    [
        "25 CUT BETWEEN 1 AND OTHERS",
        "25 DELAY 2; 25 CUT BETWEEN 1 AND OTHERS",
        "25 DELAY 4; 41 CUT BETWEEN 1 AND OTHERS",  # after the timeout, and before the answer
        "25 DELAY 2; 29 FAIL 2; 29 FAIL 3; 29 FAIL 4; 29 FAIL 5",
        "25 DELAY 4; 41 FAIL 1",
        "25 DELAY 2; 25 DROP MESSAGES write",
        "25 DELAY 4; 25 DROP MESSAGES write",  # which has met no message in the time that it had
    ],
)
def test_no_timeout_is_suggested_if_more_time_would_not_help(faults):
    text = conf(f"{faults}; 30 CREATE tea hot VIA 1")
    assert timeouts(text) == 1
    assert (progress(text).needed_timeout, more_time(text)) == (None, [])


@pytest.mark.slow
def test_timeout_for_a_custom_node_is_suggested_only_by_rerunning():
    text = conf("25 DELAY 6; 30 CREATE tea hot", "TICKS: 150\nNODE: store")
    [fact] = more_time(text)
    assert progress(text).needed_timeout is None
    assert (timeouts(text), timeouts(text, operation_timeout=fact.longer)) == (1, 0)


@pytest.mark.parametrize("options", [[], ["--properties", "--json"]])
def test_run_command_reports_the_suggested_timeout_once(options, tmp_path):
    (path := tmp_path / "delay.conf").write_text(conf(f"25 DELAY 2; {WRITES}"))
    result = CliRunner().invoke(main, ["run", str(path), "--out", str(tmp_path), *options])
    assert ('"needed_timeout": 12' in result.stdout) == bool(options)
    assert result.stderr.count("Set OPERATION_TIMEOUT: 12.") == (not options)

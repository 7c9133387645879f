"""Logs for ShiViz: format and clocks."""

import json
import re
from typing import NamedTuple

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from tests.checking.history.runs import run_of, scenarios

from ringscope.analysis.exports.shiviz import MAX_PEERS, shiviz_log
from ringscope.analysis.exports.traces import ExportTooLargeError

SMALL = "MAX_NNB: 4\nTICKS: 24\nSTARTS_PER_TICK: 4\nAT 8 CREATE k v\nAT 10 FAIL 2\n"


class Line(NamedTuple):
    host: str
    clock: dict[str, int]
    event: str


def parsed(text: str) -> list[Line]:
    """Parse a log as ShiViz does: by the expression in its first line, completely."""
    expression, delimiter, body = text.split("\n", 2)
    assert delimiter == "", "there is only one execution"
    in_python = re.compile(expression.replace("(?<", "(?P<"))
    lines = []
    for line in body.splitlines():
        found = in_python.fullmatch(line)
        assert found is not None, line
        lines.append(Line(found["host"], json.loads(found["clock"]), found["event"]))
    return lines


def log_of(text: str, seed: int | None = None, span: range = range(1000)) -> list[Line]:
    rerun = run_of(text, seed)
    span = range(span.start, min(span.stop, rerun.until))
    return parsed(b"".join(shiviz_log(rerun, span)).decode())


def test_every_line_parses_and_increments_the_clock_of_its_host() -> None:
    lines = log_of(SMALL)
    counted: dict[str, int] = {}
    for line in lines:
        counted[line.host] = counted.get(line.host, 0) + 1
        assert line.clock[line.host] == counted[line.host], "its own entry counts its lines from 1"
        assert all(count >= 1 for count in line.clock.values())
    assert set(counted) == {"peer1", "peer2", "peer3", "peer4"}
    events = " ".join(line.event for line in lines)
    for word in ("starts", "sends gossip", "receives gossip", "crashes", "begins operation 1"):
        assert word in events


@pytest.mark.slow
@settings(max_examples=5)
@given(text=scenarios, seed=st.integers(0, 99), first=st.integers(0, 60))
def test_happened_before_by_clocks_is_reachability_over_messages(
    text: str, seed: int, first: int
) -> None:
    lines = log_of(text, seed, range(first, first + 8))
    reached: list[int] = []  # by line, the lines that lead to it and itself, as bits
    last: dict[str, int] = {}
    sent: dict[str, int] = {}
    for number, line in enumerate(lines):
        before = last.get(line.host)
        leads = 1 << number | (reached[before] if before is not None else 0)
        if found := re.search(r"receives [a-z-]+ (\S+) from", line.event):
            leads |= reached[sent[found[1].split("+")[0]]]
        if found := re.search(r"sends [a-z-]+ (\S+) to", line.event):
            sent[found[1]] = number
        reached.append(leads)
        last[line.host] = number
    for number, line in enumerate(lines):
        for other, earlier in enumerate(lines[:number]):
            by_clock = earlier.clock[earlier.host] <= line.clock.get(earlier.host, 0)
            assert by_clock == bool(reached[number] >> other & 1), (earlier, line)
            nowhere_greater = all(
                count <= line.clock.get(host, 0) for host, count in earlier.clock.items()
            )
            assert nowhere_greater == by_clock


def test_a_large_cluster_is_rejected() -> None:
    rerun = run_of(f"MAX_NNB: {MAX_PEERS + 1}\nTICKS: 40\n")
    with pytest.raises(ExportTooLargeError, match=f"at most {MAX_PEERS} peers"):
        next(shiviz_log(rerun, range(10)))

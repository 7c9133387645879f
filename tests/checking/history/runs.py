"""Small runs, and strategies for random scenarios."""

from collections.abc import Callable, Iterator

from hypothesis import strategies as st

from ringscope.events import AnyEvent
from ringscope.peers.membership.registry import PROTOCOLS
from ringscope.simulation.faults.fault import LastingFault
from ringscope.simulation.faults.registry import parse_line
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.rerun import Rerun
from ringscope.simulation.scenario import ScenarioError, parse_scenario

HEAD = "MAX_NNB: 6\nTICKS: 110\nSTARTS_PER_TICK: 6\nFANOUT: 2\n"
#: Peer 1 misses an update, and peer 2, which comes back, copies from it: a read gets `old`.
STALE_READ = """MAX_NNB: 4
TICKS: 40
RULES: 6
SEED: 425
AT 16 LEAVE 2
AT 16 CREATE coffee old VIA 3
AT 22 CUT FROM 3 TO 1 UNTIL 25
AT 22 UPDATE coffee new VIA 3
AT 22 JOIN 2
AT 27 READ coffee VIA 3
"""

_PEER = st.integers(1, 6)
FAULTS = (
    "FAIL {p}", "FAIL RANDOM", "RESTART {p}", "RESTART {p} KEEP", "LEAVE {p}", "HEAL", "RESUME {p}",
    "PAUSE {p} UNTIL {u}", "SLOW {p} EVERY 4 UNTIL {u}", "DROP 0.4 UNTIL {u}",
    "DROP 0.8 FROM {p} TO {q} UNTIL {u}", "CUT FROM {p} TO OTHERS UNTIL {u}",
    "CUT BETWEEN {p} AND {q} UNTIL {u}", "PARTITION 1-3 | 4-6 UNTIL {u}",
    "PARTITION 1,2 | 3,4 | 5,6 UNTIL {u}", "PARTITION RING UNTIL {u}",
    "DELAY 1-6 UNTIL {u}", "DELAY 12 FROM {p} TO OTHERS UNTIL {u}",
    "DUPLICATE 0.5 UNTIL {u}", "REORDER 0.5 UNTIL {u}", "CLOG FROM {p} TO OTHERS UNTIL {u}",
    "FLAP {p} DOWN 12 UP 8 UNTIL {u}", "CHURN EVERY 20 UNTIL {u}", "SKEW {p} BY 30 UNTIL {u}",
)  # fmt: skip
_LINES = (*FAULTS, "CREATE k{q} v", "READ k{q}", "UPDATE k{q} w", "DELETE k{q}")


def run_of(text: str, seed: int | None = None, until: int | None = None) -> Rerun:
    """Return the run of a scenario, up to its end or to tick `until`."""
    return RunInputs.of(parse_scenario(text, "test"), seed).rerun(until)


def root_text(line: str) -> str:
    """Return the root step about the lasting fault in `line`."""
    fault = parse_line(line)
    assert isinstance(fault, LastingFault)
    return f"Starting at tick {fault.tick}, {fault.format_sentence(fault.says)} ({fault})."


def events_of(rerun: Rerun) -> Iterator[AnyEvent]:
    """Yield all events of a run, with those about single messages."""
    for tick in rerun.ticks(traced=range(rerun.until)):
        yield from tick.events


@st.composite
def _line(draw: Callable[[st.SearchStrategy[int]], int]) -> tuple[int, str]:
    tick, first = draw(st.integers(15, 70)), draw(_PEER)
    second = first % 6 + 1
    until = tick + draw(st.integers(3, 40))
    fault = _LINES[draw(st.integers(0, len(_LINES) - 1))]
    return tick, fault.format(p=first, q=second, u=until)


def _scenario(protocol: str, lines: list[tuple[int, str]]) -> str:
    return with_valid_lines(f"{HEAD}MEMBERSHIP: {protocol}\nAT 12 CREATE k1 v\n", lines)


def with_valid_lines(text: str, lines: list[tuple[int, str]]) -> str:
    """Return the scenario `text` with those lines that do not contradict earlier ones."""
    for tick, line in sorted(lines):
        try:
            parse_scenario(f"{text}AT {tick} {line}\n", "test")
        except ScenarioError:
            continue
        text += f"AT {tick} {line}\n"
    return text


#: Scenarios with any faults and operations.
scenarios = st.builds(
    _scenario,
    st.sampled_from(sorted(PROTOCOLS.keys() - {"NODE"})),
    st.lists(_line(), min_size=1, max_size=7),
)

"""A run with injected actions, saved as a .conf, is the same run without a server.

Only the events `ActionApplied` differ: they tell whether an action was injected, and client
operations have one only if they were.
"""

from contextlib import suppress
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

import msgspec
import pytest
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st
from tests.server.conftest import RecordingListener, VirtualTime, session_of, stored

from ringscope.analysis.exports.run_folder import write_run
from ringscope.checking.course.debug_log import DebugLog
from ringscope.checking.course.official import grade_run
from ringscope.events import ActionApplied, ActionRejected, AnyEvent
from ringscope.server.limits import ServerLimits
from ringscope.server.problems import ProblemError
from ringscope.server.runs.exports import write_log
from ringscope.server.runs.session import Session
from ringscope.simulation.checkpoints import state_hash
from ringscope.simulation.scenario import Scenario, parse_scenario
from ringscope.simulation.scenario.run_id import run_id
from shortcuts import run

peers = st.integers(1, 12)
until = st.sampled_from(["", " UNTIL 90", " UNTIL 200"])
links = st.sampled_from(
    ["", " FROM 1 TO 2,3", " BETWEEN 1-3 AND OTHERS", " FROM ALL TO 4", " FROM OTHERS TO 5"]
)
key = st.sampled_from(["a", "b", '"two words"', '"#"', '"via"'])


def line(*parts: str | st.SearchStrategy[Any]) -> st.SearchStrategy[str]:
    values = [part if isinstance(part, st.SearchStrategy) else st.just(part) for part in parts]
    return st.tuples(*values).map(lambda words: "".join(map(str, words)))


lines = st.one_of(
    line("FAIL ", peers),
    line("LEAVE ", peers),
    line("JOIN ", peers),
    line("RESTART ", peers, st.sampled_from(["", " KEEP"])),
    line("FAIL ", st.sampled_from(["RANDOM", "HALF", "REPLICAS 2 a", "BYSTANDER b"])),
    line("PAUSE ", peers, until),
    line("RESUME ", peers),
    line("SLOW ", peers, " EVERY 3", until),
    line("DROP 0.3", links, until),
    line("CUT FROM 1 TO OTHERS", until),
    line("PARTITION ", st.sampled_from(["1-4 | 5,6", "HALVES", "BRIDGE", "RING"]), until),
    line("DELAY 1-4", links, until),
    line("DUPLICATE 0.4", links, until),
    line("REORDER 0.4", links, until),
    line("CLOG BETWEEN 1,2 AND 3-6", until),
    line("FLAP ", peers, " DOWN 4 UP 9", until),
    line("CHURN EVERY 15", until),
    st.just("HEAL"),
    line("CREATE ", key, " one"),
    line("UPDATE ", key, ' "the other"', st.sampled_from(["", " VIA 2", " VIA 11"])),
    line("READ ", key),
    line("DELETE ", key, st.sampled_from(["", " VIA 3"])),
)
scenarios = st.builds(
    lambda keys, timeline: "\n".join([*keys, *timeline]),
    st.sampled_from(
        [
            ["MAX_NNB: 8", "TICKS: 160"],
            ["# remark\r", "MAX_NNB:9TICKS:150 SEED: 77"],
            ["\ufeffMAX_NNB: 6", "SINGLE_FAILURE: 1", "CRUD_TEST: UPDATE", "KEYS: 4", "TICKS: 180"],
            ["MAX_NNB: 10", "DROP_MSG: 1", "MSG_DROP_PROB: 0.2", "TICKS: 300", "CRUD_TEST: READ"],
        ]
    ),
    st.lists(
        st.builds("AT {} {}".format, st.integers(40, 140), st.sampled_from(
            ["FAIL 2", "RESTART 2", "READ a VIA 3", "JOIN 11", "DROP 0.1 UNTIL 145", "HEAL"]
        )),
        max_size=3,
    ),
)  # fmt: skip
clicks = st.lists(st.tuples(st.integers(0, 25), lines), max_size=14)


def simulate(session: Session, clicked: list[tuple[int, str]]) -> None:
    """Step, read the past now and then, and inject actions; rejected ones have no effect."""
    for ticks, click in clicked:
        if ticks and session.state == "paused":
            session.step(ticks)
        if session.tick > 5 and ticks % 3 == 0:
            session.snapshot(session.tick // 2)
        with suppress(ProblemError):
            session.act(click, ServerLimits())


OPERATIONS = {"CREATE", "READ", "UPDATE", "DELETE"}


class Recorder:
    """Records the log and the applied and rejected actions of a run."""

    def __init__(self, scenario: Scenario) -> None:
        self.log = DebugLog(store=scenario.crud_test is not None)  # lines, which are graded
        self.events: list[AnyEvent] = []

    def on_event(self, event: AnyEvent) -> None:
        self.log.on_event(event)
        if isinstance(event, ActionRejected) or (
            isinstance(event, ActionApplied) and str(event.action).split()[2] not in OPERATIONS
        ):
            self.events.append(event)


def record(session: Session) -> Recorder:
    recorder = Recorder(session.inputs.scenario)
    for _, _, events in session.inputs.rerun(session.tick).ticks():
        for event in events:
            recorder.on_event(event)
    return recorder


def log_without_server(scenario: Scenario) -> bytes:
    """The dbg.log that `ringscope run` writes."""
    with TemporaryDirectory() as folder:
        write_run(scenario, scenario.seed, Path(folder) / "run", recorded=False)
        return (Path(folder) / "run" / "dbg.log").read_bytes()


def not_injected(event: AnyEvent) -> AnyEvent:
    """The event as if the action had been in the file."""
    if isinstance(event, ActionApplied):
        return msgspec.structs.replace(event, injected=False)
    return event


@pytest.mark.slow
@settings(max_examples=15, suppress_health_check=[HealthCheck.too_slow, HealthCheck.data_too_large])
@given(scenarios, st.integers(0, 2**53 - 1), clicks, st.none() | st.floats(0, 1), clicks)
def test_a_saved_conf_gives_the_same_run_as_injected_actions(
    text: str,
    seed: int,
    clicked: list[tuple[int, str]],
    branch_at: float | None,
    more: list[tuple[int, str]],
) -> None:
    try:
        parse_scenario(text, "clicked")
    except ValueError:
        return
    time = VirtualTime()
    session = session_of(stored(text, name="clicked", seed=seed), time.runtime, RecordingListener())
    simulate(session, clicked)
    if branch_at is not None:
        tick = int(session.tick * branch_at)
        kept = session.inputs.truncated(tick).lines
        parent, run_of_parent = stored(text, name="clicked", seed=seed, actions=kept), session
        session = session_of(parent, time.runtime, RecordingListener())
        session.restore(tick)
        assert session.state_hash() == run_of_parent.state_hash(tick)
        simulate(session, more)
    if session.state == "paused":
        session.step(10_000)
    assert session.state == "finished"

    info = session.info()
    saved = parse_scenario(info.conf, "clicked")
    assert run_id(saved, saved.seed) == info.run_id
    recorder = Recorder(saved)
    cluster = run(saved, observers=[recorder], trace=False)
    clicked_run = record(session)
    log = session.run_query(write_log(session.inputs, session.tick))
    assert log_without_server(saved) == b"".join(log)
    assert state_hash(cluster) == session.state_hash()
    assert list(map(not_injected, clicked_run.events)) == list(map(not_injected, recorder.events))
    if saved.crud_test is not None or saved.single_failure is not None:
        sections, clicked_sections = (
            grade_run(saved, recording.log.lines) for recording in (recorder, clicked_run)
        )
        assert sections == clicked_sections
        grade = session.grade()
        assert (grade.mp1.total, grade.mp2.total) == tuple(section.total for section in sections)

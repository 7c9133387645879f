"""Repeat a C++ run with probes in the code, to record which statements and conditions ran."""

import re
from collections import Counter, defaultdict
from collections.abc import Iterator, Sequence
from contextlib import closing, suppress
from posixpath import basename
from typing import NamedTuple, cast

from ringscope.checking.course.debug_log import DebugLog
from ringscope.events import NodeFailed
from ringscope.grading.advice.live_run import LiveRun
from ringscope.peers.cpp.build import build
from ringscope.peers.cpp.code import CppCode
from ringscope.peers.cpp.process import Launch
from ringscope.peers.cpp.statements import Statement
from ringscope.peers.cpp.tracing import Instrumented, Probe, TraceEvent, create_trace
from ringscope.simulation.hosts.cpp_host import CppHost
from ringscope.simulation.observed_run import deferred_gc
from ringscope.simulation.scenario import ScenarioError
from ringscope.support.scratch import ScratchFolder


class Evaluation(NamedTuple):
    """One evaluation of a part of a C++ condition, such as `a < b` in `a < b && c`.

    Attributes:
        position: The index of this evaluation in the trace.
        operands: The values of the numeric and enum operands, by source text. Literals are omitted.
    """

    position: int
    test: Probe
    outcome: bool
    operands: dict[str, float]
    tick: int = 0


class Trace:
    """The C++ statements and conditions that one peer executed in a range of ticks.

    Attributes:
        order: The statements that ran, as (position in the trace, statement) pairs.
        counts: How often each statement ran.
        evaluations: For each `if` or loop, the evaluations of the parts of its condition.
    """

    def __init__(self, code: Instrumented, events: Sequence[TraceEvent]) -> None:
        self.code = code
        self.order: list[tuple[int, Statement]] = []
        self.evaluations: dict[Statement, list[Evaluation]] = defaultdict(list)
        operands: dict[Statement, dict[str, float]] = defaultdict(dict)
        for index, (probe, value, tick, _) in enumerate(events):
            if probe.kind == "statement":
                self.order.append((index, probe.statement))
            elif probe.kind == "value":
                operands[probe.statement][probe.text] = value
            else:
                compared = operands.pop(probe.statement, {})
                evaluation = Evaluation(index, probe, bool(value), compared, tick)
                self.evaluations[probe.statement].append(evaluation)
        self.counts = Counter(statement for _, statement in self.order)

    def earlier_steps(self, step: int) -> Iterator[int]:
        """Yield the indexes in `order` of what the same call ran before `step`, latest first."""
        body = self.order[step][1].body
        for index in range(step - 1, -1, -1):
            if (statement := self.order[index][1]).body is body:
                yield index
            if statement is body:
                return

    def find_call(self, step: int) -> int | None:
        """Return the index in `order` of the call of the function that runs at `step`, or None."""
        entry = min(self.earlier_steps(step), default=step)
        names = re.compile(rf"\b{re.escape(self.order[step][1].function)}\s*\(").search
        return next((at for at in range(entry - 1, -1, -1) if names(self.order[at][1].code)), None)


class CallGraph:
    """The calls between the functions in a student's C++. Overloads count as one function."""

    def __init__(self, statements: Sequence[Statement]) -> None:
        functions = {statement.function for statement in statements}
        self.callers: dict[str, list[Statement]] = defaultdict(list)
        self._callees: dict[str, set[str]] = defaultdict(set)
        for statement in statements:
            # Any mention counts, since a function may be called through a pointer.
            for name in functions.intersection(re.findall(r"\w+", statement.code)):
                self.callers[name].append(statement)
                self._callees[statement.function].add(name)

    def leading_to(self, function: str) -> set[str]:
        """Return the direct and indirect callers of `function`. It may be in the result itself."""
        return {name for name in list(self._callees) if function in self.reachable_from(name)}

    def reachable_from(self, function: str) -> set[str]:
        """Return `function` and all functions that it calls directly or indirectly."""
        found = {function}
        waiting = [function]
        while waiting:
            new = self._callees[waiting.pop()] - found
            found |= new
            waiting += new
        return found


def instrument(live: LiveRun, file: str) -> Instrumented:
    """Return a copy of the student's C++ that records which statements and conditions run.

    `file` is the file under suspicion. The other layer (`MP1Node` or `MP2Node`) is not traced.
    """
    code = cast(CppCode, live.code)
    sources = code.sources
    assert sources is not None
    other = "MP1Node." if basename(file).startswith("MP2Node.") else "MP2Node."
    paths = (path for path in sources.modules if code.lines.own(path, 1))
    is_code = re.compile(r"\.(?:c|cc|cpp|cxx|h|hh|hpp)$").search
    return Instrumented(sources, [p for p in paths if is_code(p) and other not in basename(p)])


def record_trace(
    live: LiveRun,
    code: Instrumented,
    peer: int,
    ticks: range,
    *,
    only_messages: bool = False,
    key: str = "",
) -> Trace | None:
    """Build the instrumented `code`, repeat the run with it, and return what `peer` did in `ticks`.

    With `only_messages`, the peer is traced only while it handles a message. With `key`, the
    handling of messages about other keys is left out.

    Returns None if the build or run fails, nothing is recorded, or the log differs from the first
    run's. The log can differ if the program has a memory error, as tracing moves its variables.
    """
    solution = cast(CppCode, live.code)
    had_run_away = solution.has_run_away
    with suppress(ScenarioError, OSError), ScratchFolder() as folder:
        program = build(solution.name, code.sources).program
        create_trace(path := folder / "trace", peer, ticks, only_messages=only_messages)
        try:
            logged = list(_logged_lines(live, Launch(program=program, trace=path), ticks.stop))
        finally:
            # Probes slow the code down, which must not count against the original.
            solution.has_run_away = had_run_away
        if logged == [line.text for line in live.log.lines if line.tick < ticks.stop]:
            events = code.read_trace(path)
            if events and key:
                events = _without_other_keys(events, live, peer, key)
            return Trace(code, events) if events else None
    return None


def _without_other_keys(
    events: list[TraceEvent], live: LiveRun, peer: int, key: str
) -> list[TraceEvent]:
    traced = dict.fromkeys((event.tick, event.message) for event in events if event.message >= 0)
    ticks = {tick for tick, _ in traced}
    handled = [turn.handled for turn in live.turns[peer] if turn.handled and turn.tick in ticks]
    if len(handled) != len(traced):
        return events
    wanted = {operation.transaction for operation in live.operations if operation.key == key}
    others = {
        part
        for part, message in zip(traced, handled, strict=True)
        if message.transaction and message.transaction not in wanted
    }
    return [event for event in events if (event.tick, event.message) not in others]


def _logged_lines(live: LiveRun, launch: Launch, end_tick: int) -> Iterator[str]:
    log = DebugLog(store=live.inputs.scenario.crud_test is not None)
    with deferred_gc(), closing(live.inputs.cluster()) as cluster:
        assert isinstance(cluster.hosting, CppHost)
        cluster.hosting.launch = launch
        while cluster.tick < end_tick and not cluster.finished:
            for event in cluster.step():
                if isinstance(event, NodeFailed):
                    raise ScenarioError(event.text)
                log.on_event(event)
    return (line.text for line in log.lines if line.tick < end_tick)

"""Detect C++ solutions whose behaviour depends on memory addresses or uninitialised memory.

Such a solution is usually repeatable in Ringscope, which tries to keep its addresses constant.
Under the course's driver it is not, so the official grade may differ. To detect this, we repeat the
beginning of a run with different addresses and scrambled memory, and compare what the peers do. If
valgrind is installed, we use it to find the line that is to blame.

If points are lost, `grading/submissions/official_runs/memory_advice.py` uses such runs to find out
whether a memory error is the reason.
"""

import re
import shutil
from collections.abc import Callable, Container, Iterable, Iterator, Mapping
from contextlib import closing, suppress
from itertools import pairwise, zip_longest
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import NamedTuple

from ringscope.events import NodeFailed
from ringscope.peers.cpp import wire
from ringscope.peers.cpp.cache import recall, remember
from ringscope.peers.cpp.code import CppCode
from ringscope.peers.cpp.location import CodeLocation
from ringscope.peers.cpp.messages import CppMessage, named_parts
from ringscope.peers.cpp.process import Launch
from ringscope.peers.cpp.reply import CppCall
from ringscope.peers.python.values import shorten
from ringscope.simulation.hosts.cpp_host import CppHost
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.observed_run import deferred_gc
from ringscope.simulation.scenario import Scenario, ScenarioError
from ringscope.support.phrasing import blank_unprintable

#: The number of peer turns to check. It is small because the check runs for every build.
CHECKED_TURNS = 2_000
#: The check ends early once a solution has produced this many records.
_MAX_RECORDS = 50_000
#: The number of scrambled runs. One is not enough: a variable that holds part of an old address is
#: negative in only about half of them.
_SCRAMBLED_RUNS = 3
_PLAIN = Launch()
_SCRAMBLED = Launch(is_scrambled=True)
_USES_UNSET_VALUE = "uses a value that was never set"
#: Maps the start of a valgrind report to a description of what the reported line does.
_ERRORS = {
    "Conditional jump": _USES_UNSET_VALUE,
    "Use of uninitialised": _USES_UNSET_VALUE,
    "Invalid read": "reads memory that was freed or does not belong to it",
    "Invalid write": "writes to memory that was freed or does not belong to it",
}
_FRAME = re.compile(r"(\w+)(?:\[abi:\w+\])?\(.*\(([^():]+):(\d+)\)$", re.MULTILINE)
_UNSET_REPLICA = re.compile(r"to_string\(.*replica")
#: Valgrind is about 50 times slower, so this command prefix limits it to ten seconds of CPU time.
_WITH_CPU_LIMIT = "/bin/sh", "-c", 'ulimit -t 10; exec "$@"', "sh"


#: The kinds of records that can affect a grade. Printed output and custom log lines cannot.
_VISIBLE = frozenset({wire.SENT, wire.MEMBER, wire.RESULT, wire.CRASHED})

#: A record of one of those kinds, as (tick, peer, record). The record's last value is its stack.
type _PeerRecord = tuple[int, int, wire.Record]


class _RunawayError(Exception):
    """A run was stopped because the solution exceeded a resource limit."""


class _Effect(NamedTuple):
    """An observable action of a peer, such as sending a message or logging a result.

    Attributes:
        does: A description of the action, such as "sends peer 3 20 bytes".
        stack: The C++ call stack at the time of the action.
        fields: The named fields of the message or log line, if there are any.
    """

    tick: int
    peer: int
    does: str
    stack: bytes = b""
    fields: Mapping[str, str] = {}


class _ValgrindError(NamedTuple):
    """A memory error that valgrind has found in the student's code.

    Attributes:
        tick: The tick in which the error first happens.
        does: What the line does wrong, such as "uses a value that was never set".
    """

    location: CodeLocation
    tick: int
    does: str


def examine_memory(scenario: Scenario) -> str | None:
    """Return a warning if a C++ solution depends on addresses or uninitialised memory, else None.

    Only the start of the run is checked, and a solution that exceeds a resource limit is skipped.
    The result is cached. Raises `ScenarioError` if the solution cannot be built.
    """
    if _code(scenario).has_run_away:  # Each run could take seconds.
        return None
    inputs = _code(scenario).program(), scenario.text, shutil.which("valgrind")
    known = recall(*inputs)
    if known is None:
        try:
            known = _compare(scenario)
        except _RunawayError:
            # Where a runaway solution is stopped may depend on the machine, so its runs cannot be
            # compared. Its author also has a more urgent problem.
            known = ""
        remember(known, *inputs)
    return known or None


def _compare(scenario: Scenario) -> str:
    code = _code(scenario)
    plain = _collect_records(scenario, _PLAIN)
    for _ in range(_SCRAMBLED_RUNS):
        difference = _difference(code, plain, _collect_records(scenario, _SCRAMBLED))
        if difference:
            break
    else:
        return ""
    # Where addresses cannot be made constant, as in a container, even unscrambled runs differ.
    if always := _difference(code, plain, _collect_records(scenario, _PLAIN)):
        problem = (
            "behaves differently when the same run is repeated on this machine, so a rewound run "
            "may differ"
        )
        return _explain(scenario, problem, *always)
    return _explain(scenario, "may give different results with the course's driver", *difference)


def _find_first_difference(scenario: Scenario, junk_bytes: Iterable[int], until: int) -> int | None:
    """Return the tick before `until` in which scrambled memory changes what the peers do, if any.

    There is one scrambled run for each of the `junk_bytes`. Raises `_RunawayError` if a run
    exceeds a resource limit.
    """
    plain = _collect_records(scenario, _PLAIN, until)
    for junk in junk_bytes:
        scrambled = _collect_records(scenario, Launch(is_scrambled=True, junk=junk), until)
        if difference := _difference(_code(scenario), plain, scrambled):
            return difference[0].tick
    return None


def _code(scenario: Scenario) -> CppCode:
    assert isinstance(scenario.code, CppCode)
    return scenario.code


def _collect_records(
    scenario: Scenario,
    launch: Launch,
    until: int | None = None,
    before_tick: Callable[[], object] = lambda: None,
) -> list[_PeerRecord]:
    """Run a C++ solution, and return its sent messages, logged results and other graded actions.

    The run stops at the first crash, or before tick `until`. Without `until`, a short default
    length is used. `launch` says how to start the process, for example with scrambled memory.
    """
    records: list[_PeerRecord] = []
    crashes: list[int] = []  # Indexes into the list of records.

    def watch(call: CppCall) -> None:
        for record in call.records:
            if record[0] == wire.CRASHED:
                crashes.append(len(records))
            if record[0] in _VISIBLE:
                records.append((call.tick, call.peer, record))

    until = until or min(scenario.ticks, max(CHECKED_TURNS // scenario.peers, 20))
    with deferred_gc(), closing(RunInputs.of(scenario).cluster()) as cluster:
        host = cluster.hosting
        assert isinstance(host, CppHost)
        host.launch = launch
        host.watched = range(until)
        host.watcher = watch
        while cluster.tick < until and not crashes and len(records) < _MAX_RECORDS:
            before_tick()
            if any(isinstance(event, NodeFailed) and event.limit for event in cluster.step()):
                raise _RunawayError
    return records[: crashes[0] + 1] if crashes else records


def _effect(code: CppCode, record: _PeerRecord) -> _Effect:
    """Convert a recorded action of a peer into a form that can be compared between two runs.

    A binary message may contain addresses and padding, so only its size is kept.
    """
    tick, peer, (kind, *values) = record
    if kind == wire.SENT:
        target, channel, payload, stack = values
        text, fields = _read_message(CppMessage(code, channel, payload, b"", 0))
        content = f"“{text}”" if text else f"{len(payload)} bytes"
        return _Effect(tick, peer, f"sends peer {target} {content}", stack, fields)
    if kind == wire.MEMBER:
        member_address, has_joined = values[1:3]
        change = "joined" if has_joined else "was removed"
        return _Effect(tick, peer, f"logs that peer {member_address[0]} {change}", values[-1])
    if kind == wire.RESULT:
        operation, is_success, _, transaction, key, value = values[1:7]
        fields = {
            "transID": str(transaction),
            "key": wire.text_of(key),
            "value": wire.text_of(value),
        }
        does = f"logs {wire.KINDS[operation]} {'success' if is_success else 'fail'}, "
        does += ", ".join(f"{name}={text}" for name, text in fields.items())
        return _Effect(tick, peer, does, values[-1], fields)
    is_endless = not values[0]  # Then the stacks are samples, which differ between runs.
    return _Effect(tick, peer, "crashes", b"" if is_endless else values[1][0])


def _read_message(message: CppMessage) -> tuple[str, dict[str, str]]:
    """Return the text of `message` to compare, and its named fields. Both may be empty."""
    text = message.fields().get("text", "")
    fields = named_parts(text) if text else {}
    if fields:
        # The course's `Message` class leaves this field uninitialised. If its value matters, later
        # effects will differ.
        fields.pop("replica", None)
        text = "::".join(fields.values())
    return text, fields


def _difference(
    code: CppCode, first: list[_PeerRecord], second: list[_PeerRecord]
) -> tuple[_Effect, _Effect] | None:
    """Return the first difference between two runs, such as a different message, or None.

    The pair says what a peer did in one run, and what it did in the other. If it did nothing there
    in that tick, the second description is "does not".
    """
    for left, right in zip_longest(first, second):
        has_both = left and right
        # Formatting equal records would take as long as the run itself. So we first compare the
        # ticks and peers, and the records without their stacks.
        if has_both and left[:2] == right[:2] and left[2][:-1] == right[2][:-1]:
            continue
        effects = _effect(code, left or right), _effect(code, right or left)
        earlier, other = sorted(effects, key=lambda effect: effect.tick)
        is_same_turn = (earlier.tick, earlier.peer) == (other.tick, other.peer)
        if has_both and is_same_turn and earlier.does == other.does:
            continue
        if is_same_turn and earlier != other:
            return earlier, other
        return earlier, earlier._replace(does="does not")
    return None


def _explain(scenario: Scenario, problem: str, earlier: _Effect, other: _Effect) -> str:
    code = _code(scenario)
    locations = code.lines.of(earlier.stack or other.stack)
    where = "".join(f" ({location})" for location in locations[:1])
    first, second = (blank_unprintable(shorten(effect.does)) for effect in (earlier, other))
    names = [
        name for name, value in earlier.fields.items() if other.fields.get(name, value) != value
    ]
    field = f" The field {names[0]} differs." if len(names) == 1 else ""
    cause = _diagnose_with_valgrind(
        scenario, earlier.tick + 1, {location.function for location in locations}
    )
    return (
        f"{code.name} {problem}: at tick {earlier.tick} peer {earlier.peer} {first} "
        f"in one run, and {second} in another{where}.{field} {cause}"
    )


def _diagnose_with_valgrind(scenario: Scenario, until: int, functions: Container[str]) -> str:
    """Return a sentence that suggests why two runs of a C++ solution differ.

    The ticks before `until` are run under valgrind. The sentence names the first line with a memory
    error in one of `functions`. Without such a line, or without valgrind, it is a general hint.
    """
    unknown = (
        "The code probably reads uninitialised or freed memory, or depends on a memory address"
    )
    if not _has_valgrind():
        return f"{unknown}. If you install valgrind, Ringscope may be able to show the line."
    for location, _, does in _run_valgrind(scenario, _SCRAMBLED, until):
        if location.function in functions:
            quote = _code(scenario).lines.quote(location)
            return f"{location}: {quote} {does}, according to valgrind."
    return f"{unknown}."


def _has_valgrind() -> bool:
    return shutil.which("valgrind") is not None


def _run_valgrind(scenario: Scenario, launch: Launch, until: int) -> list[_ValgrindError]:
    """Run the ticks before `until` under valgrind, and return its errors in the order of time.

    The list is empty if valgrind is not installed.
    """
    valgrind = shutil.which("valgrind")
    if valgrind is None:
        return []
    printed = b""
    tick_offsets: list[int] = []
    with suppress(OSError), TemporaryDirectory(prefix="ringscope-") as folder:
        log = Path(folder, "log")
        log.touch()
        tool = (
            *_WITH_CPU_LIMIT,
            valgrind,
            "-q",
            "--vgdb=no",
            "--num-callers=30",
            f"--log-file={log}",
        )
        with suppress(ScenarioError, _RunawayError):  # Valgrind has used up its time limit.
            # Valgrind knows no ticks, but the size of its log shows when it wrote each report.
            _collect_records(
                scenario,
                launch._replace(tool=tool, tool_log=log),
                until,
                lambda: tick_offsets.append(log.stat().st_size),
            )
        printed = log.read_bytes()
    return list(_read_errors(_code(scenario), _split_reports(printed, tick_offsets)))


def _split_reports(printed: bytes, tick_offsets: list[int]) -> Iterator[tuple[int, str]]:
    """Yield each report in valgrind's log with its tick. `tick_offsets` has each tick's start."""
    for tick, (start, end) in enumerate(pairwise([*tick_offsets, len(printed)])):
        text = re.sub(r"(?m)^==\d+== ?", "", printed[start:end].decode(errors="replace"))
        for report in text.split("\n\n"):
            yield tick, report


def _read_errors(code: CppCode, reports: Iterable[tuple[int, str]]) -> Iterator[_ValgrindError]:
    """Yield the errors of the student's code among valgrind's `reports`, which have their ticks."""
    lines = code.lines
    has_unset_replica = False
    for tick, report in reports:
        error = next((_ERRORS[prefix] for prefix in _ERRORS if report.startswith(prefix)), None)
        frames = _FRAME.findall(report.partition(" Address 0x")[0])
        location = _find_own_frame(code, frames)
        is_by_driver = "ringscope_taking" in report
        is_harmless = any(
            _UNSET_REPLICA.search(lines.text(file, int(at))) for _, file, at in frames
        )
        # The digits of the uninitialised `replica` end up in a string, and valgrind reports each
        # copy of that string as another error inside the library. So from then on, we accept only
        # errors that occur directly in the student's code.
        has_unset_replica |= is_harmless
        innermost = _FRAME.findall("".join(report.strip().splitlines()[1:2]))
        is_direct = any(lines.own(file, int(line)) for _, file, line in innermost)
        is_certain = not (is_harmless or is_by_driver) and (is_direct or not has_unset_replica)
        if error and location and is_certain:
            yield _ValgrindError(location, tick, error)


def _find_own_frame(code: CppCode, frames: Iterable[tuple[str, str, str]]) -> CodeLocation | None:
    """Return the location of the first frame that is in the student's code."""
    for function, file, line in frames:
        if location := code.lines.own(file, int(line)):
            return location._replace(function=function)
    return None

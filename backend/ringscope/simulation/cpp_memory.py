"""Finds out whether what a student's C++ does depends on addresses or on uninitialised memory.

Its runs repeat, since its process always gets the same addresses.  Under the course's driver they
would not.  So the beginning of a run is played again with other addresses and scrambled memory.
"""

import re
import shutil
from collections.abc import Container, Mapping
from contextlib import closing, suppress
from itertools import zip_longest
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import NamedTuple, TypeAlias

from ringscope.events import NodeFailed
from ringscope.nodes.cpp import wire
from ringscope.nodes.cpp.cache import recall, remember
from ringscope.nodes.cpp.code import CppCode
from ringscope.nodes.cpp.messages import CppMessage, named_parts
from ringscope.nodes.cpp.process import Launch
from ringscope.nodes.values import shorten
from ringscope.phrasing import blank_unprintable
from ringscope.scenario import Scenario, ScenarioError
from ringscope.simulation.hosts.cpp_host import CppCall, CppHost
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.play import deferred_gc

#: Turns of peers after which the check ends: it runs for every build.
CHECKED_TURNS = 2_000
#: It ends sooner for a solution that does so much.
_MAX_DEEDS = 50_000
#: Scrambled plays; a variable that holds the rest of an address is negative in every second one.
_PLAYS = 3
_PLAIN, _SCRAMBLED = Launch(), Launch(is_scrambled=True)
#: By the beginning of a report of valgrind, what its line does.
_ERRORS = {
    "Conditional jump": "uses a value that was never set",
    "Use of uninitialised": "uses a value that was never set",
    "Invalid read": "reads memory that is freed or not its own",
    "Invalid write": "writes memory that is freed or not its own",
}
_FRAME = re.compile(r"(\w+)(?:\[abi:\w+\])?\(.*\(([^():]+):(\d+)\)$", re.MULTILINE)
_UNSET_REPLICA = re.compile(r"to_string\(.*replica")
#: Valgrind is some 50 times slower, and gets ten seconds of the processor.
_LIMITED = "/bin/sh", "-c", 'ulimit -t 10; exec "$@"', "sh"


#: The records that can change a grade, which prints and own lines in the log cannot.
_VISIBLE = frozenset({wire.SENT, wire.MEMBER, wire.RESULT, wire.CRASHED})

#: Such a record with its tick and its peer; the last value of the record is its stack.
_Deed: TypeAlias = tuple[int, int, wire.Record]


class _RunawayError(Exception):
    """A play was stopped at a limit."""


class _Effect(NamedTuple):
    """Something that a peer visibly `does`, and the `stack` at which it does it.

    fields: of its message or its line in the log, if they have names.
    """

    tick: int
    peer: int
    does: str
    stack: bytes = b""
    fields: Mapping[str, str] = {}


def examine_memory(scenario: Scenario) -> str | None:
    """Return a warning if the beginning of a run changes with memory; the cache keeps the result.

    Raises `ScenarioError` if the solution cannot be built.
    """
    if _code(scenario).has_run_away:  # each play could take seconds
        return None
    inputs = _code(scenario).program(), scenario.text, shutil.which("valgrind")
    if (known := recall(*inputs)) is None:
        remember(known := _examine(scenario), *inputs)
    return known or None


def _examine(scenario: Scenario) -> str:
    with suppress(_RunawayError):  # the machine may decide where, and its author has other cares
        return _compare(scenario)
    return ""


def _compare(scenario: Scenario) -> str:
    code, plain = _code(scenario), _deeds(scenario, _PLAIN)
    differences = (_difference(code, plain, _deeds(scenario, _SCRAMBLED)) for _ in range(_PLAYS))
    if (difference := next(filter(None, differences), None)) is None:
        return ""
    # Where addresses cannot be fixed, as in a container, plain runs differ, too.
    if always := _difference(code, plain, _deeds(scenario, _PLAIN)):
        what = "does not play the same run twice here, so a rewound run may differ"
        return _explain(scenario, what, *always)
    return _explain(scenario, "may give other results under the course's driver", *difference)


def _code(scenario: Scenario) -> CppCode:
    assert isinstance(scenario.code, CppCode)
    return scenario.code


def _deeds(scenario: Scenario, launch: Launch, until: int | None = None) -> list[_Deed]:
    """Return what the peers do in the ticks before `until`, up to their first crash."""
    deeds: list[_Deed] = []
    crashes: list[int] = []  # their places in `deeds`

    def watch(call: CppCall) -> None:
        for record in call.records:
            if record[0] == wire.CRASHED:
                crashes.append(len(deeds))
            if record[0] in _VISIBLE:
                deeds.append((call.tick, call.peer, record))

    until = until or min(scenario.ticks, max(CHECKED_TURNS // scenario.peers, 20))
    with deferred_gc(), closing(RunInputs.of(scenario).cluster()) as cluster:
        host = cluster.hosting
        assert isinstance(host, CppHost)
        host.launch, host.watched, host.watcher = launch, range(until), watch
        while cluster.tick < until and not crashes and len(deeds) < _MAX_DEEDS:
            if any(isinstance(one, NodeFailed) and one.limit for one in cluster.step()):
                raise _RunawayError
    return deeds[: crashes[0] + 1] if crashes else deeds


def _effect(code: CppCode, deed: _Deed) -> _Effect:
    """Return what counts of a deed.  Binary messages may have addresses and padding, so only their
    sizes count.
    """
    tick, peer, (kind, *values) = deed
    fields: dict[str, str] = {}
    if kind == wire.SENT:
        message = CppMessage(code, values[1], values[2], b"", 0)
        text = message.fields().get("text", "")
        if text and (fields := named_parts(text)):
            # The course's own `Message` leaves it unset.  If it matters, later effects differ.
            fields.pop("replica", None)
            text = "::".join(fields.values())
        does = f"sends peer {values[0]} " + (f"“{text}”" if text else f"{len(values[2])} bytes")
    elif kind == wire.MEMBER:
        does = f"logs that {values[1][0]} {'joined' if values[2] else 'is removed'}"
    elif kind == wire.RESULT:
        key, value = map(wire.text_of, values[5:7])
        fields = {"transID": str(values[4]), "key": key, "value": value}
        does = f"logs {wire.KINDS[values[1]]} {'success' if values[2] else 'fail'}, "
        does += ", ".join(f"{name}={one}" for name, one in fields.items())
    else:
        does, values = "crashes", [values[1][0] if values[0] else b""]
    return _Effect(tick, peer, does, values[-1], fields)


def _difference(
    code: CppCode, first: list[_Deed], second: list[_Deed]
) -> tuple[_Effect, _Effect] | None:
    """Return the first effect that differs, the earlier one first."""
    for a, b in zip_longest(first, second):
        if a and b and a[:2] == b[:2] and a[2][:-1] == b[2][:-1]:
            continue  # wording equal records would take as long as playing them
        one, other = _effect(code, a or b), _effect(code, b or a)
        if not (a and b) or one[:3] != other[:3]:
            one, other = sorted((one, other), key=lambda effect: effect.tick)
            is_alike = one != other and one[:2] == other[:2]
            return one, other if is_alike else one._replace(does="does not")
    return None


def _explain(scenario: Scenario, what: str, one: _Effect, other: _Effect) -> str:
    code = _code(scenario)
    places = code.lines.of(one.stack or other.stack)
    where = "".join(f" ({place})" for place in places[:1])
    first, second = (blank_unprintable(shorten(effect.does)) for effect in (one, other))
    names = [name for name, value in one.fields.items() if other.fields.get(name, value) != value]
    field = f" The field {names[0]} differs." if len(names) == 1 else ""
    cause = _ask_valgrind(scenario, one.tick + 1, {place.function for place in places})
    return (
        f"{code.name} {what}: at tick {one.tick} peer {one.peer} {first} in one run, and {second} "
        f"in another{where}.{field} {cause}"
    )


def _ask_valgrind(scenario: Scenario, until: int, functions: Container[str]) -> str:
    """Return the first line of these `functions` with an error of memory before tick `until`."""
    unknown = "It probably reads memory that was never set or is freed, or depends on an address"
    if (valgrind := shutil.which("valgrind")) is None:
        return f"{unknown}; with valgrind installed, the line may be named here."
    lines, printed = _code(scenario).lines, ""
    with suppress(OSError), TemporaryDirectory(prefix="ringscope-") as folder:
        log = Path(folder, "log")
        tool = *_LIMITED, valgrind, "-q", "--vgdb=no", "--num-callers=30", f"--log-file={log}"
        with suppress(ScenarioError, _RunawayError):  # its time is over
            _deeds(scenario, Launch(True, tool), until)
        printed = log.read_text("utf-8", "replace")
    has_unset_replica = False
    for report in re.sub(r"(?m)^==\d+== ?", "", printed).split("\n\n"):
        error = next((_ERRORS[one] for one in _ERRORS if report.startswith(one)), None)
        frames = _FRAME.findall(report.partition(" Address 0x")[0])
        own = ((name, at) for name, file, line in frames if (at := lines.own(file, int(line))))
        function, place = next(own, ("", None))
        is_related = function in functions and "ringscope_taking" not in report  # the driver reads
        is_harmless = any(_UNSET_REPLICA.search(lines.text(one, int(at))) for _, one, at in frames)
        # The digits of the unset `replica` travel on in a string, and each copy of that string is
        # another error inside the library.  From then on only the student's own conditions count.
        has_unset_replica |= is_harmless
        innermost = _FRAME.findall("".join(report.strip().splitlines()[1:2]))
        is_direct = any(lines.own(file, int(line)) for _, file, line in innermost)
        is_certain = not is_harmless and (is_direct or not has_unset_replica)
        if error and place and is_related and is_certain:
            return f"{place}: {lines.quote(place)} {error}, says valgrind."
    return f"{unknown}."

"""Tell a program that crashes or never ends from one that only exceeds a limit of our sandbox.

The course's script has no limits on time, output or memory. So an official run that the sandbox
has stopped is a failure only if there is evidence that it would never have ended:

- A live run without limits shows a call that does not return in 5 s, or that uses up 2 GB.
- Or the official run has used up its time, although the live run needs only a small part of it.

A crash counts as in the course, unless the limit on memory has caused it. Such a run is no pass
either, because the rest of the run might have lost points.
"""

import math
from collections import defaultdict
from collections.abc import Mapping
from contextlib import closing
from time import monotonic
from typing import NamedTuple, cast

from ringscope.checking.result.campaign import find_refusal
from ringscope.events import NodeFailed, NodePrinted
from ringscope.grading.submissions.official_runs.result import SandboxLimit
from ringscope.grading.submissions.official_runs.runs import OfficialRuns, SeededRun, has_passed
from ringscope.grading.submissions.programs.seeded_program import SeededProgram
from ringscope.simulation.hosts.cpp_host import CppHost
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.observed_run import deferred_gc
from ringscope.simulation.scenario import Scenario

#: How long a live run without limits may look for an endless loop, in seconds.
_SEARCH_SECONDS = 15.0
#: Printing is much slower in an official run than in a live run. So if a live run prints more
#: characters than this, its speed says little about that of an official run.
_MAX_PRINTED = 4_000_000


class LimitedRun(NamedTuple):
    """An official run that has no result, because it has reached a `limit` of the sandbox."""

    scenario: str
    limit: SandboxLimit


class LimitFindings(NamedTuple):
    """What `remove_limited_runs` has found.

    Attributes:
        limited: The first run that was removed, or None if all runs count.
        endless: The scenario and the live error that show an endless loop, or None.
    """

    limited: LimitedRun | None = None
    endless: tuple[Scenario, NodeFailed] | None = None


class _LiveRun(NamedTuple):
    """What live runs show about a scenario whose official run has reached a limit.

    Attributes:
        endless: The error of a call that never ends, or None if there is no evidence for one.
        is_quick: Whether an official run should need only a small part of its time limit.
    """

    endless: NodeFailed | None = None
    is_quick: bool = False


def remove_limited_runs(
    official: OfficialRuns, scenarios: Mapping[str, Scenario], program: SeededProgram, seed: int
) -> LimitFindings:
    """Remove the runs from `official` that only a limit of the sandbox has ended.

    `seed` is that of the live runs.
    """
    findings = LimitFindings()
    for limit, failures in _group_by_limit(official, program):
        scenario = scenarios[failures[0].scenario]
        live = _examine_live_run(scenario, seed)
        # MP1 may have earned its points before an endless loop uses up the memory. We cannot tell
        # whether the course's script would then finish, so this is neither a failure nor a pass.
        if live.endless and not has_passed(failures[0].run.section):
            findings = findings._replace(endless=findings.endless or (scenario, live.endless))
            continue
        # Code with the real clock may sleep in an official run, but never in a live run.
        if limit == "time" and live.is_quick and not program.has_real_time:
            continue
        for name, failed_seed, _ in failures:
            del official.runs[name][failed_seed]
        findings = findings._replace(limited=findings.limited or LimitedRun(scenario.name, limit))
    return findings


def _group_by_limit(
    official: OfficialRuns, program: SeededProgram
) -> list[tuple[SandboxLimit, list[SeededRun]]]:
    """Return the runs that have reached a limit, in groups that have one likely cause."""
    stopped: dict[tuple[SandboxLimit, str], list[SeededRun]] = defaultdict(list)
    # One crash that loses points is enough for the verdict, so all of them form one group. MP1 can
    # also earn full points despite a crash, and each such scenario needs its own evidence.
    aborted: dict[str | None, list[SeededRun]] = defaultdict(list)
    for seeded in official:
        name, _, run = seeded
        if run.stopped:
            limit: SandboxLimit = "output" if run.ended == "stopped: output" else "time"
            stopped[limit, name].append(seeded)
        elif not run.ended_well:
            aborted[name if has_passed(run.section) else None].append(seeded)
    groups = [(limit, runs) for (limit, _), runs in stopped.items()]
    for runs in aborted.values():
        # The run that has ended first has the most to hide.
        earliest = min(runs, key=lambda ended: ended.run.last_tick)
        if program.lacks_memory(earliest.scenario, earliest.seed):
            groups.append(("memory", runs))
    return groups


def _examine_live_run(scenario: Scenario, seed: int) -> _LiveRun:
    """Run `scenario` until its first error. If a limit causes it, try again without the limits."""
    if find_refusal(scenario):
        return _LiveRun()
    inputs = RunInputs.of(scenario, seed)
    first, printed = _run_until_error(inputs, has_limits=True)
    if first is None or not (first.limit or first.is_endless):
        return _LiveRun(is_quick=printed <= _MAX_PRINTED)
    second, _ = _run_until_error(inputs, has_limits=False)
    if second is None:
        return _LiveRun()
    if second.is_endless:
        return _LiveRun(second)
    # An endless loop that allocates crashes sooner or later, however much memory it gets.
    is_same_call = (first.tick, first.peer) == (second.tick, second.peer)
    is_unbounded = is_same_call and (first.is_endless or first.limit == "memory")
    return _LiveRun(first if is_unbounded else None)


def _run_until_error(inputs: RunInputs, *, has_limits: bool) -> tuple[NodeFailed | None, int]:
    """Return the first error of a live run, if any, and how many characters it has printed."""
    deadline = math.inf if has_limits else monotonic() + _SEARCH_SECONDS
    error = None
    printed = 0
    with deferred_gc(), closing(inputs.cluster()) as cluster:
        host = cast(CppHost, cluster.hosting)
        host.reports_prints = has_limits
        if not has_limits:
            host._remove_limits()
        while not (cluster.finished or error) and monotonic() < deadline:
            for event in cluster.step():
                if isinstance(event, NodeFailed):
                    error = error or event
                elif isinstance(event, NodePrinted):
                    printed += len(event.text) + 1
    return error, printed

"""Load the scenarios named in a command, and warn early about memory and speed."""

import os
import sys
from collections.abc import Sequence
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING

import click

from ringscope.cli.group import BadInput
from ringscope.parallel.start import ENGINE, import_and_freeze
from ringscope.testcases import assignments_in, find_conf

if TYPE_CHECKING:
    from ringscope.nodes.loading.code import NodeCode
    from ringscope.scenario import Scenario

#: Groups of more peers are announced with the memory they take.
LARGE = 2_000
#: A log of a membership scenario that is kept to be graded, per pair of peers: both of them join,
#: a quarter is removed, and each line takes some 370 bytes, its text and its part in the rules.
GRADED_LOG_BYTES = 450


def given_node() -> str | None:
    """Return the value of `--node`."""
    context = click.get_current_context(silent=True)
    return context.meta.get("node") if context else None


def given_membership() -> str | None:
    """Return the value of `--membership`."""
    context = click.get_current_context(silent=True)
    return context.meta.get("membership") if context else None


def load(confs: Sequence[str], examined: bool = True) -> "list[Scenario]":
    """Load and validate all of them before anything runs; raises `ScenarioError`.

    examined: whether to tell, after the command's result, what a look at the code has found.
    """
    import_and_freeze(ENGINE)
    from ringscope.intake.decoding import NotedText
    from ringscope.scenario.recorded import load_run
    from ringscope.scenario.with_node import with_membership

    context = click.get_current_context(silent=True)
    scenarios = [load_run(find_conf(conf), given_node()) for conf in confs]
    if membership := given_membership():
        scenarios = [with_membership(one, membership) for one in scenarios]
    for named in filter(None, (*confs, given_node())):
        if len(both := assignments_in(Path(named))) > 1:
            click.echo(f"This is {both[1]}; for MP1, name {both[0]}.", err=True)
    for scenario in scenarios:
        for sentence in NotedText(scenario.text, scenario.notes).sentences(scenario.name):
            click.echo(sentence, err=True)
        if scenario.code is not None:
            from ringscope.kernel.folders import cache_folders
            from ringscope.simulation.determinism import check_determinism

            notes = (folder / "deterministic" for folder in cache_folders(shared=True))
            check_determinism(scenario, next(notes, None))
    for code, scenario in {one.code: one for one in reversed(scenarios) if one.code}.items():
        if how := code.describe_build():
            click.echo(how, err=True)
            if context and examined:
                from concurrent.futures import ThreadPoolExecutor

                # The compiler reviews the code on another core, while the command plays it.
                context.with_resource(ThreadPoolExecutor(1)).submit(code.obstacles)
                context.call_on_close(partial(_remark_on, code, scenario))
    return scenarios


def each_assignment(confs: Sequence[str]) -> list[str]:
    """Return `confs` with the folders of MP1 and MP2 in place of a repository that has both.

    With `--membership`, which takes the place of MP1, only that of MP2.
    """
    each = ((conf, assignments_in(find_conf(conf))) for conf in confs)
    first = 1 if given_membership() else 0
    return [str(one) for conf, found in each for one in (found[first:] if found[1:] else [conf])]


def _remark_on(code: "NodeCode", scenario: "Scenario") -> None:
    """Print what takes seconds to find out, unless the command has broken off."""
    from ringscope.scenario import ScenarioError
    from ringscope.simulation.determinism import find_luck

    if not isinstance(sys.exception(), click.exceptions.Exit | None):
        return
    for remark in (*code.warnings(), *code.obstacles()):
        click.secho(remark, fg="yellow", err=True)
    with suppress(ScenarioError):  # the machine cannot play it once more
        if finding := find_luck(scenario):
            click.secho(finding, fg="yellow", err=True)


def announce(scenarios: "Sequence[Scenario]", at_once: int = 1, graded: bool = False) -> None:
    """Print what a large cluster needs, and a notice if kernels are not compiled.

    at_once: processes that each run one; graded: the log is kept in memory.  Raises `BadInput` if
    the memory of this machine is too small.
    """
    from ringscope.kernel import uncompiled_notice

    if notice := uncompiled_notice():
        click.echo(notice, err=True)
    largest = max(scenarios, key=lambda scenario: scenario.peers)
    if largest.peers <= LARGE:
        return
    needed, there = memory_of(largest, graded) * at_once, physical_memory()
    use = "the member lists and the log" if graded else "the member lists"
    if at_once > 1:
        use += f", in {at_once} processes together"
    need = f"about {needed / 1e9:.1f} GB of memory for {use}"
    machine = "" if there is None else f"this machine has {there / 1e9:.1f} GB"
    if there is not None and needed > there:
        fewer = " or --jobs" if at_once > 1 and graded else ""
        raise BadInput(
            f"{largest.name}: {largest.peers:,} peers need {need}, and {machine}; "
            f"lower MAX_NNB{fewer}"
        )
    click.echo(f"{largest.peers:,} peers: {'; '.join(filter(None, (need, machine)))}", err=True)


def memory_of(scenario: "Scenario", graded: bool) -> int:
    """Return the approximate number of bytes that a run of `scenario` takes."""
    from ringscope.simulation.member_lists import memory_needed

    log = GRADED_LOG_BYTES * scenario.peers**2 if graded else 0
    return memory_needed(scenario.peers, scenario.ticks) + log


def physical_memory() -> int | None:
    """Return the memory of this machine in bytes; None if unknown."""
    try:
        return os.sysconf("SC_PAGE_SIZE") * os.sysconf("SC_PHYS_PAGES")
    except (AttributeError, OSError, ValueError):
        return None

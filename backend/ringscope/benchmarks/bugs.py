"""Measure how fast the failure search finds bugs, and whether it reports any in correct nodes.

The bugs come from the modules `planted` and `mutants`. The search runs in one process with its
default options. We measure the CPU time until it finds the first run that violates a guarantee.
"""

import ast
import time
from collections.abc import Iterator, Mapping, Sequence
from contextlib import closing
from itertools import islice
from random import Random
from typing import NamedTuple

from ringscope.analysis.search.guarantees import first_violation
from ringscope.analysis.search.schedules import RandomSchedules
from ringscope.analysis.search.search import search
from ringscope.analysis.search.survey import survey
from ringscope.benchmarks.measure import Bench
from ringscope.benchmarks.planted import BUGS, SOUND, planted_scenario, planted_source
from ringscope.peers.python.loading.code import from_source
from ringscope.simulation.scenario import Scenario
from ringscope.simulation.scenario.with_node import scenario_of

#: The maximum number of seeds with which each bug is searched for.
SEEDS = 5
#: The operators that can replace each comparison operator.
_FLIPS: Mapping[type[ast.cmpop], Sequence[str]] = {
    ast.Lt: ("<=", ">"), ast.LtE: ("<", ">="), ast.Gt: (">=", "<"), ast.GtE: (">", "<="),
    ast.Eq: ("!=", ">=", "<="), ast.NotEq: ("==",), ast.In: ("not in",), ast.NotIn: ("in",),
}  # fmt: skip
#: Name prefixes of the methods that check or display a protocol. They are not mutated.
_UNMUTATED_PREFIXES = "invariant", "eventually", "always_eventually", "_look_"


def bugs(bench: Bench) -> None:
    """Measure how long the failure search takes to find known bugs that we insert into nodes.

    This also reports the percentage of the bugs that it finds within the time limit.
    """
    scale = bench.scale
    seeds = range(1, min(SEEDS, bench.scale.repeats) + 1)
    names = list(BUGS)[: scale.bugs]
    found = dict.fromkeys(seeds, 0)
    for name in names:
        scenario = planted_scenario(name)
        times = {seed: seconds_to_find(scenario, seed, scale.bug_seconds) for seed in seeds}
        for seed, seconds in times.items():
            if seconds is not None:
                found[seed] += 1
        missed = sum(seconds is None for seconds in times.values())
        gave_up = (
            f"{missed} of {len(seeds)} searches found nothing; the time limit is counted as their "
            "time"
        )
        note = gave_up if missed else ""
        values = [scale.bug_seconds if seconds is None else seconds for seconds in times.values()]
        bench.add(f"bug.{name}", "s", values, note)
    note = f"found out of {len(names)} bugs, within {scale.bug_seconds:g} s each"
    bench.add("bugs.found", "%", [100 * count / len(names) for count in found.values()], note)


def mutants(bench: Bench) -> None:
    """Measure the percentage of randomly mutated nodes in which the failure search finds a bug."""
    scale = bench.scale
    seed = Random().randrange(1_000_000) if scale.mutant_seed is None else scale.mutant_seed
    survivors = [
        f"{name}.py:{mutant.line} ({mutant.kind})"
        for name, mutant, scenario in islice(fresh_mutants(seed), scale.mutants)
        if seconds_to_find(scenario, 1, scale.mutant_seconds) is None
    ]
    note = (
        f"found out of {scale.mutants} mutants from --seed {seed}, within "
        f"{scale.mutant_seconds:g} s each"
    )
    if survivors:
        note += f"; harmless or missed: {', '.join(survivors)}"
    bench.add("mutants.convicted", "%", [100 - 100 * len(survivors) / scale.mutants], note)


def fresh_mutants(seed: int) -> Iterator[tuple[str, Mutant, Scenario]]:
    """Yield (node name, mutant, scenario) for mutants of the correct nodes, shuffled by `seed`.

    A mutant is a copy of a node's code with one small mistake, and the scenario runs it. Mutants
    that fail in the very first run of their scenario are skipped, as too easy to detect.
    """
    candidates = [(name, mutant) for name in SOUND for mutant in mutants_of(planted_source(name))]
    for name, mutant in Random(seed).sample(candidates, len(candidates)):
        scenario = scenario_of(from_source(name, mutant.source))
        if first_violation(scenario, scenario.seed) is None:
            yield name, mutant, scenario


def alarms(bench: Bench) -> None:
    """Run the failure search on correct nodes, and count the violations, which are false alarms."""
    count = bench.scale.sound_schedules
    total = 0
    for name in SOUND:
        began = time.process_time()
        *_, progress = search(RandomSchedules(planted_scenario(name)), 0, count)
        rate = count / (time.process_time() - began)
        numbers = sorted(number for violating in progress.broken.values() for number in violating)
        total += len(numbers)
        note = f"false alarms in the schedules {numbers[:10]}" if numbers else "no false alarm"
        bench.add(f"sound.{name}", "schedule/s", [rate], note)
    bench.add(
        "alarms",
        "schedules",
        [total],
        f"false alarms in {count:,} schedules for each of {len(SOUND)} correct nodes",
    )


def seconds_to_find(scenario: Scenario, seed: int, limit: float) -> float | None:
    """Return the CPU seconds until the search finds a violation, or None after `limit` seconds."""
    plan = RandomSchedules(scenario, seed)
    survey.cache_clear()
    began = time.process_time()
    with closing(search(plan, findings=0)) as searching:
        for progress in searching:
            seconds = time.process_time() - began
            if seconds > limit:
                break
            if progress.broken:
                return seconds
    return None


# Generate mutants of a node, which are copies of its code with one small mistake each. Mutants are
# generated mechanically, so the failure search cannot have been tuned to find them. Some mutants
# are harmless.


class Mutant(NamedTuple):
    """A copy of a node's code with one small deliberate mistake.

    `source` is the changed code, `kind` is the kind of mistake, such as "off by one", and `line` is
    its line number. The unchanged lines keep their numbers.
    """

    kind: str
    line: int
    source: str


def mutants_of(source: str) -> Iterator[Mutant]:
    """Yield copies of `source` that each have one small mistake in a method of a `Node` class.

    Methods that only check or draw the protocol, such as invariants, are left unchanged.
    """
    lines = [line.encode() for line in source.splitlines(keepends=True)]  # AST columns count bytes.
    for method in _methods(ast.parse(source)):
        for node in ast.walk(method):
            for kind, old, new in _edits(node, method):
                yield Mutant(kind, old.lineno, _replace_node(lines, old, new))


def _replace_node(lines: Sequence[bytes], old: ast.expr | ast.stmt, new: str) -> str:
    """Return the source with the text `new` in place of `old`. Later lines keep their numbers."""
    first = old.lineno - 1
    last = (old.end_lineno or old.lineno) - 1
    edited = lines[first][: old.col_offset] + new.encode() + lines[last][old.end_col_offset :]
    padding = b"\n" * (last - first)
    return b"".join([*lines[:first], edited, padding, *lines[last + 1 :]]).decode()


def _methods(module: ast.Module) -> Iterator[ast.FunctionDef]:
    for cls in module.body:
        if isinstance(cls, ast.ClassDef) and any("Node" in ast.unparse(base) for base in cls.bases):
            for method in cls.body:
                if isinstance(method, ast.FunctionDef):
                    if not method.name.startswith(_UNMUTATED_PREFIXES):
                        yield method


def _edits(
    node: ast.AST, method: ast.FunctionDef
) -> Iterator[tuple[str, ast.expr | ast.stmt, str]]:
    """Yield each possible mutation of an AST node as (kind, node to replace, new source text)."""
    show = ast.unparse
    is_start = method.name == "start"
    match node:
        case ast.Compare(left=left, ops=[operator], comparators=[right]):
            for replacement in _FLIPS.get(type(operator), ()):
                yield "flipped comparison", node, f"({show(left)}) {replacement} ({show(right)})"
        case ast.BoolOp(op=connective, values=values):
            for dropped in values:
                rest = ast.BoolOp(connective, [value for value in values if value is not dropped])
                yield "dropped guard", node, f"({show(rest)})"
        case ast.If(test=test, body=body):
            is_early_return = len(body) == 1 and isinstance(body[0], ast.Return)
            yield "dropped guard", test, "False" if is_early_return else "True"
        case ast.BinOp(op=ast.Add() | ast.Sub() | ast.FloorDiv(), right=ast.Constant(value=int())):
            for sign in "+-":
                yield "off by one", node, f"({show(node)} {sign} 1)"
        case ast.Assign() | ast.AugAssign() | ast.Expr() if not is_start:
            if show(node).startswith("self.") and not show(node).startswith("self.say"):
                yield "dropped statement", node, "pass"
        case ast.Call(args=[key, _]) if is_start and show(node.func) == "self.disk.setdefault":
            yield "not on the disk", node, f"(self.disk.pop({show(key)}, None), {show(node)})[1]"
        case _:
            pass

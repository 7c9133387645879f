"""Does a folder of C++ that loses points live lose them with its own `Application`, too?

If it does not, the difference is named as far as there is evidence.
"""

import os
import re
from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import partial
from io import BytesIO
from itertools import islice
from pathlib import Path
from posixpath import basename
from typing import NamedTuple

from ringscope.course.campaign import grade_seed
from ringscope.course.official import grade_run
from ringscope.course.report import Report, Section, wilson_interval
from ringscope.grader.causes.summary import scenario_of_check
from ringscope.grader.logs.log_file import read_log_file
from ringscope.grader.programs.run_grade import ProgramTest
from ringscope.intake import IntakeError, open_tree
from ringscope.nodes.cpp.code import CppCode
from ringscope.nodes.cpp.hand_in import SUBMITTED_FILES, changes_of_the_run
from ringscope.nodes.cpp.jobs import CompilerError
from ringscope.nodes.cpp.own_program import MAX_SECONDS, build_program, read_program, run_program
from ringscope.nodes.cpp.text import without_comments
from ringscope.nodes.loading.sources import NodeSources
from ringscope.phrasing import join_words, pluralize, verb
from ringscope.scenario import Scenario, ScenarioError
from ringscope.simulation.determinism import find_luck
from ringscope.simulation.run_name import RunName
from ringscope.testcases import Named, shipped

#: The runs of a scenario with each driver, as far as they fit into `_SECONDS` of processor time.
RUNS, _SECONDS = 8, 0.7
#: The most changes of the framework that are named.
_NAMED = 4
_RESULT_OF_SEND = re.compile(r"(?:[=(!<&|]|\breturn\b)\s*[\w>.-]+\bENsend\b")
_NOT_COMPARED = "It is not compared with its own Application"


class _TooLongError(Exception):
    """A run of the own program was stopped at a limit."""


class _Samples(NamedTuple):
    """The points of one scenario, out of `max`, in several runs with each driver."""

    scenario: Scenario
    max: int
    live: Sequence[float]
    own: Sequence[float]

    @property
    def is_beyond_chance(self) -> bool:
        """Whether the own program earns more too regularly for the seeds to explain it."""
        is_always = min(self.own) > max(self.live)
        return is_always or any(
            _rate(self.own, least)[0] > _rate(self.live, least)[1] for least in self.own
        )

    @property
    def is_chance(self) -> bool:
        """Whether the points vary with both drivers, and about alike."""
        return all(len({*one}) > 1 for one in (self.live, self.own)) and not self.is_beyond_chance

    def __str__(self) -> str:
        live, own = (self._describe(one) for one in (self.live, self.own))
        return f"In {self.scenario.name} it earns {live} here, and {own} with its own Application."

    def _describe(self, points: Sequence[float]) -> str:
        runs = pluralize(len(points), "run")
        if min(points) == max(points):
            return f"{points[0]}/{self.max} ({runs})"
        return (
            f"{min(points)} to {max(points)}/{self.max} ({points.count(self.max)} of {runs} full)"
        )


def _rate(sample: Sequence[float], least: float) -> tuple[float, float]:
    """Return the 95 % interval of the share of runs with at `least` these points."""
    return wilson_interval(sum(points >= least for points in sample), len(sample))


def compare_with_own(runs: Sequence[RunName], reports: Sequence[Report]) -> Iterator[str]:
    """Yield lines about the `runs` of one solution that have lost points in `reports`.

    There are none unless these are the course's own scenarios, and its folder has the framework.
    """
    lost = [one for one in runs if _is_of_course(one) and _has_lost(one.scenario, reports)]
    if not (lost and isinstance(code := lost[0].scenario.code, CppCode) and code.sources):
        return
    if code.has_run_away:  # its own program would take seconds, too
        return
    folder = lost[0].files[-1].path
    try:
        sources = read_program(folder)
        if sources and code.sources.modules.items() <= sources.modules.items():  # not saved anew
            program = build_program(sources, code.built().flags)
            yield from _compare([one.scenario for one in lost], reports, folder, sources, program)
    except CompilerError:
        yield f"{_NOT_COMPARED}, which does not build here."
    except _TooLongError:
        yield f"{_NOT_COMPARED}, which takes over {MAX_SECONDS} seconds or fills its log."
    except (IntakeError, OSError, ScenarioError) as error:
        yield f"{_NOT_COMPARED}: {getattr(error, 'strerror', None) or error}."


def _compare(
    scenarios: Sequence[Scenario],
    reports: Sequence[Report],
    folder: Path,
    sources: NodeSources,
    program: Path,
) -> Iterator[str]:
    differing, of_confs = list[_Samples](), list[str]()
    for scenario in scenarios:
        sections = [_section(scenario, one) for one in reports]
        live = sorted(one.total for one in sections)
        own = _sample(partial(_own_points, program, scenario, scenario.text.encode()))
        if max(own) <= live[0]:
            of_confs += _changed_conf(folder, program, scenario, live[0])
            continue
        further = (one for one in range(1, RUNS + 1) if all(one != it.seed for it in reports))
        seeds = [*islice(further, max(0, RUNS - len(live)))]
        live += _sample(partial(_live_points, scenario), seeds)
        differing.append(_Samples(scenario, sections[0].max, live, own))
    yield from of_confs
    yield from map(str, differing)
    if differing:
        yield from (f"  {reason}" for reason in _reasons(differing, sources))
    elif not of_confs:
        names = join_words(one.name for one in scenarios)
        yield f"With its own Application it earns no more in {names}."


def _reasons(differing: Sequence[_Samples], sources: NodeSources) -> Iterator[str]:
    if lucky := [one.scenario.name for one in differing if one.is_chance]:
        yield f"Chance has a part in {join_words(lucky)}, so the course may take the points, too."
    if not (others := [one for one in differing if not one.is_chance]):
        return
    evidence = []
    if changes := [f"{name} ({file}:{line})" for file, line, name in changes_of_the_run(sources)]:
        evidence.append(
            f"A possible reason: {join_words(changes, _NAMED)} {verb(len(changes), 'is', 'are')} "
            "not as in the editions of the course that Ringscope knows. The course grades with "
            "its own files."
        )
    if any(one.scenario.drop_messages for one in others):
        evidence += islice(_results_of_sends(sources), 1)
    if luck := find_luck(others[0].scenario):
        evidence.append(f"A possible reason is an error of memory. {luck}")
    if open_ones := [one.scenario.name for one in others if not one.is_beyond_chance]:
        evidence.append(f"In {join_words(open_ones)} it may be chance; try --seeds 1-50.")
    yield from evidence or ["The reason is not known."]


def _results_of_sends(sources: NodeSources) -> Iterator[str]:
    """Yield a sentence for each use; Ringscope decides the fate of a message after the turn."""
    for file, text in sorted(sources.modules.items()):
        code = without_comments(text) if basename(file) in SUBMITTED_FILES else ""
        for found in _RESULT_OF_SEND.finditer(code):
            line = code.count("\n", 0, found.end()) + 1
            yield (
                f"A possible reason: {file}:{line} uses the result of ENsend, which is 0 for a "
                "lost message in the course, and not here."
            )


def _changed_conf(folder: Path, program: Path, scenario: Scenario, live: float) -> Iterator[str]:
    """Yield a sentence if the folder's file of this scenario always earns more than `live`."""
    usual = ["", *("".join(line.split()) for line in scenario.text.splitlines())]
    for name, file in open_tree(folder).files.items():
        if not f"/{name}".endswith(f"/testcases/{scenario.name}.conf"):
            continue
        with file.open() as opened:
            conf = opened.read()
        lines = enumerate(conf.decode(errors="replace").splitlines(), 1)
        changed = (one for one in lines if "".join(one[1].split()) not in usual)
        for number, line in islice(changed, 1):
            if (own := min(_sample(partial(_own_points, program, scenario, conf)))) > live:
                yield (
                    f"In {scenario.name} it earns {own} points with its own Application, but only "
                    f"by its own scenario: {name}:{number} has `{line.strip()}`, unlike the "
                    "course's."
                )


def _is_of_course(run: RunName) -> bool:
    """Return whether it is one of the course's scenarios as it is, with a folder as its node."""
    if run.membership or not (isinstance(run.node, Named) and isinstance(run.source, Named)):
        return False
    return run.source.path == shipped().get(run.scenario.name)


def _section(scenario: Scenario, report: Report) -> Section:
    checks = *report.mp1.checks, *report.mp2.checks
    return Section.of([one for one in checks if scenario_of_check(one) == scenario.name])


def _has_lost(scenario: Scenario, reports: Sequence[Report]) -> bool:
    return any((one := _section(scenario, report)).total < one.max for report in reports)


def _sample(
    points: Callable[[int], float], seeds: Iterable[int] = range(1, RUNS + 1)
) -> list[float]:
    """Return the points with the first seed, and with the others while `_SECONDS` last."""
    found, end = [], sum(os.times()[:4]) + _SECONDS
    for seed in seeds:
        found.append(points(seed))
        if sum(os.times()[:4]) > end:
            break
    return found


def _live_points(scenario: Scenario, seed: int) -> float:
    return _section(scenario, grade_seed([scenario], seed)).total


def _own_points(program: Path, scenario: Scenario, conf: bytes, seed: int) -> float:
    if (run := run_program(program, conf, seed)) is None:
        raise _TooLongError
    if ProgramTest(scenario).punishes_crash and (run.has_crashed or not run.log):
        return 0
    return sum(one.total for one in grade_run(scenario, read_log_file(BytesIO(run.log)).lines))

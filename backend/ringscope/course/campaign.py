"""Grades several scenarios that run with the same seed."""

from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import closing, suppress
from functools import partial
from typing import NamedTuple

from msgspec.structs import replace

from ringscope.course.official import combine, grade_run
from ringscope.course.report import Check, Report, Section
from ringscope.exports.debug_log import DebugLog
from ringscope.history.node_errors import NodeErrors
from ringscope.history.properties import PropertySummary, judge_run
from ringscope.history.properties.evidence import lacking_evidence
from ringscope.scenario import Scenario, ScenarioError
from ringscope.scenario.with_node import course_scenarios, scenario_of
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.play import EventDispatcher, deferred_gc


class _Judged(NamedTuple):
    """Collects the fields `properties` and `unchecked` of a `Report`."""

    checks: list[Check]
    unchecked: list[str]

    def add(self, scenario: Scenario, properties: Sequence[PropertySummary]) -> None:
        lacking = [] if has_test(scenario) else lacking_evidence(scenario, properties)
        for one in properties:
            passed = None if one.standing == "open" else one.kept
            title = f"{one.name.capitalize()} in {scenario.name}"
            where = f"{scenario.name}.{one.name}"
            reason = one.text_with_count
            self.checks.append(Check(where, title, 0, 0, passed, reason, tick=one.violated_at))
            if one.is_unchecked and one not in lacking:
                self.unchecked.append(where)


_Graded = tuple[tuple[Section, Section], _Judged]


def grade_seed(
    scenarios: Sequence[Scenario],
    seed: int,
    each: Callable[..., Iterable[_Graded]] = map,
    yield_now: Callable[[], object] = lambda: None,
) -> Report:
    """Run all scenarios with `seed`; return their grades by the official rules as one report.

    A scenario with no test of the course, or with more than that test, has checks of its
    properties, without points.  So has a solution that its own `make` cannot build.
    each: maps the runs of the course's tests; yield_now: is called between their ticks.
    """
    tested = [scenario for scenario in scenarios if has_test(scenario)]
    results = [*each(partial(_run_and_grade, seed=seed, yield_now=yield_now), tested)]
    judged = _Judged([*_failed_builds(tested)], [])
    grades = [grade for grade, _ in results]
    for _, own in results:
        judged.checks.extend(own.checks)
        judged.unchecked.extend(own.unchecked)
    ids = [check.id for grade in grades for section in grade for check in section.checks]
    if len({*ids}) < len(ids):
        pairs = zip(grades, tested, strict=True)
        grades = [
            (_with_scenario_name(mp1, one), _with_scenario_name(mp2, one))
            for (mp1, mp2), one in pairs
        ]
    for scenario in scenarios:
        if not has_test(scenario):
            judged.add(scenario, judge_run(scenario, seed))
    return replace(combine(seed, grades), properties=judged.checks, unchecked=judged.unchecked)


def _failed_builds(tested: Sequence[Scenario]) -> Iterator[Check]:
    """Yield a failed check for each solution that plays here, and gets no points in the course."""
    for name, offered in {one.capabilities.name: one.capabilities for one in tested}.items():
        if error := offered.make_error():
            reason = f"`make` fails, so the course gives no points. {error}"
            yield Check(f"{name}.make", f"Build of {name}", 0, 0, False, reason)


def scenarios_to_grade(given: Sequence[Scenario]) -> list[Scenario]:
    """Return `given`, with the course's scenarios in place of a node's own one, if any fit it."""
    return [one for scenario in given for one in _in_place_of(scenario)]


def _in_place_of(scenario: Scenario) -> list[Scenario]:
    code = scenario.code
    if code and not has_test(scenario) and scenario.name == code.name:
        with suppress(ScenarioError):  # it implements no assignment, so its properties are judged
            if scenario.timeline == scenario_of(code).timeline:
                return course_scenarios(code, scenario.membership)
    return [scenario]


def has_test(scenario: Scenario) -> bool:
    """Return whether the course's rules can grade a scenario."""
    return scenario.single_failure is not None or scenario.crud_test is not None


def _goes_beyond_test(scenario: Scenario) -> bool:
    """Return whether more happens in `scenario` than the course's rules look at."""
    return bool(scenario.timeline) or (scenario.single_failure is None and scenario.drop_messages)


def _run_and_grade(scenario: Scenario, seed: int, yield_now: Callable[[], object]) -> _Graded:
    """Return the grade of a run, and what its points do not tell."""
    judged = _Judged([], [])
    with deferred_gc():
        log = DebugLog(store=scenario.crud_test is not None)
        if _goes_beyond_test(scenario):
            judged.add(scenario, judge_run(scenario, seed, observers=[log]))
            return grade_run(scenario, log.lines), judged
        observers = EventDispatcher([log, errors := NodeErrors()])
        with closing(RunInputs.of(scenario, seed).cluster()) as cluster:
            while not (cluster.finished or log.has_ended):
                observers.dispatch(cluster.advance(cluster.ticks))
                yield_now()
        if errors.events:
            where, title = f"{scenario.name}.code", f"Code in {scenario.name}"
            tick = errors.events[0].tick
            judged.checks.append(Check(where, title, 0, 0, False, errors.text, tick=tick))
        return grade_run(scenario, log.lines), judged


def _with_scenario_name(section: Section, scenario: Scenario) -> Section:
    """Return `section` with titles that tell its checks from the same ones of other scenarios."""
    return Section.of(
        [replace(check, title=f"{check.title} in {scenario.name}") for check in section.checks]
    )

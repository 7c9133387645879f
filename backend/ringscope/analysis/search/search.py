"""The main loop of the failure search: run many schedules, and shrink those with a violation.

`search` yields progress reports, and `Findings` turns these into the iterator of `rs.hunt`.
`_Search` runs the schedules in batches, optionally in worker processes. It hands each violating run
to `examination`, which turns the run into a finding. A student's store is first searched within the
course's assignment; see `assignment`.
"""

import logging
import os
import sys
from collections import Counter
from collections.abc import Callable, Collection, Generator, Iterator
from concurrent.futures import Executor
from contextlib import closing, contextmanager, nullcontext, redirect_stdout, suppress
from dataclasses import dataclass, field
from functools import partial
from itertools import count
from math import inf
from typing import Any

import msgspec
from msgspec.structs import replace

from ringscope.actions.param_types import MAX_TICKS
from ringscope.analysis.search.arguments import (
    Names,
    as_whole,
    check_seconds,
    check_whole,
    read_non_negative,
)
from ringscope.analysis.search.assignment import ASSIGNMENT, ROUND_SCHEDULES, is_course_store
from ringscope.analysis.search.attempts import Violated, attempt, find_violation
from ringscope.analysis.search.coverage import Coverage, Reached, coverage_of, initial_coverage
from ringscope.analysis.search.finding import Finding
from ringscope.analysis.search.guarantees import read_promise, shows_activity, violation_kind
from ringscope.analysis.search.node_schedules import SWARM
from ringscope.analysis.search.profiles import profile_of
from ringscope.analysis.search.results import check_run, find_bug
from ringscope.analysis.search.schedules import (
    DEFAULT_CLASSES,
    RandomSchedules,
    Schedule,
    SchedulePlan,
    check_assumptions,
)
from ringscope.analysis.search.search_job import RunContext, SearchJob, call
from ringscope.analysis.search.survey import (
    bare_scenario,
    declared_sizes,
    failing_sizes,
    has_only_demo_lines,
)
from ringscope.analysis.search.swarm import Swarm
from ringscope.checking.course.subject import describe_subjects, subject_of
from ringscope.checking.properties.fault_free import recovery_ticks
from ringscope.simulation.determinism import check_after_run, find_nondeterminism, needs_recheck
from ringscope.simulation.observed_run import deferred_gc
from ringscope.simulation.scenario import Scenario, ScenarioError, parse_scenario
from ringscope.support.parallel.map import map_parallel
from ringscope.support.phrasing import pluralize, pre_html, verb
from ringscope.support.time_limit import OutOfTimeError, now, until

#: The number of schedules in a batch, and the number of batches that are submitted in advance. Both
#: are small, because shrinking has to wait for the queued batches.
BATCH = 8
AHEAD = 4 * (os.cpu_count() or 1)
#: The maximum number of violations that are shrunk for each pair of fault class and property.
MAX_ALIKE = 3


class SearchProgress(msgspec.Struct):
    """The current state of a failure search, which `search` updates in place.

    Attributes:
        schedules: The number of generated scenarios tried, by their kind of faults, such as "loss".
        broken: The numbers of the scenarios with a violation, by (kind of faults, property).
        findings: The reports on the different violations, in the order in which they were found.
        seconds: The time spent so far, not counting shrinking.
        coverage: What the runs have exercised so far.
        shrinking: Whether the search is simplifying (*shrinking*) a scenario with a violation.
        lines: The number of actions left after the latest shrinking step, or 0 before the first.
        variants: The number of simpler scenarios tried up to that step, for the same violation.
        smallest: A function that returns a report on the smallest scenario so far. It is None
            unless `shrinking` is true.
    """

    schedules: Counter[str] = msgspec.field(default_factory=Counter)
    broken: dict[tuple[str, str], list[int]] = msgspec.field(default_factory=dict)
    findings: list[Finding] = msgspec.field(default_factory=list)
    seconds: float = 0.0
    shrinking: bool = False
    lines: int = 0
    variants: int = 0
    coverage: Coverage = Coverage()
    smallest: Callable[[], Finding] | None = None

    def list_findings(self, *, has_ended: bool = True) -> list[Finding]:
        """Return the findings, those within the assignment first.

        Unless the search `has_ended`, those that a later one could still precede are left out.
        """
        within = [finding for finding in self.findings if finding.is_within_assignment]
        if self.schedules[ASSIGNMENT] and not has_ended:
            return within
        return [*within, *(finding for finding in self.findings if finding not in within)]

    def describe_assignment(self) -> str:
        """Say what was found within the assignment, or return "" if that is not known or not asked.

        The text belongs between the findings within the assignment and the others.
        """
        tried = self.schedules[ASSIGNMENT]
        within = sum(finding.is_within_assignment for finding in self.findings)
        is_unexamined = not within and any(faults == ASSIGNMENT for faults, _ in self.broken)
        if not tried or is_unexamined:
            return ""
        sentences = []
        if not within:
            schedules = pluralize(tried, "schedule")
            sentences.append(f"No bug was found within the assignment, in {schedules}.")
        if others := len(self.findings) - within:
            following = verb(others, "finding goes", "findings go")
            sentences.append(f"The following {following} beyond the assignment.")
        return " ".join(sentences)


class Findings(Generator[Finding]):
    """An iterator over the bugs that a search finds. Iterating over it drives the search."""

    def __init__(self, searching: Generator[SearchProgress], plan: SchedulePlan) -> None:
        self._searching = searching
        self._progress = SearchProgress()
        self._yielded = 0
        self._has_ended = False
        scenario = getattr(plan, "scenario", None) or plan.schedule(0).scenario
        self._tested = describe_subjects([subject_of(scenario)])
        self._progress.coverage = initial_coverage(scenario)
        self._has_warned = False

    def __repr__(self) -> str:
        """Describe what the search has found so far, without continuing it."""
        tried = self._progress.schedules.total()
        found = self._progress.list_findings()
        if not tried:
            return "This search has not tried a schedule yet. To run it, use list() or a for loop."
        violating = sum(map(len, self._progress.broken.values()))
        headline = (
            f"{pluralize(len(found), 'finding')}: {violating:,} of "
            f"{pluralize(tried, 'schedule')} violated a guarantee."
        )
        lacking = "" if violating else self.coverage.lacking_text
        reports = list(map(repr, found))
        within = sum(finding.is_within_assignment for finding in found)
        reports.insert(within, self._progress.describe_assignment())
        return "\n".join(filter(None, [headline, self._tested, lacking, *reports]))

    def _repr_html_(self) -> str:
        return pre_html(repr(self))

    @property
    def coverage(self) -> Coverage:
        """A report on the code, states and properties that the search has exercised so far."""
        return self._progress.coverage

    def send(self, value: None) -> Finding:
        """Continue the search and return the next finding, or raise `StopIteration` at the end."""
        while self._yielded >= len(self._list_ready()):
            try:
                self._progress = next(self._searching)
            except StopIteration:
                if not self._has_ended:  # The findings beyond the assignment are still to come.
                    self._has_ended = True
                    continue
                if self.coverage.lacking and not (self._progress.broken or self._has_warned):
                    self._has_warned = True
                    logging.getLogger("ringscope").warning(self.coverage.lacking_text)
                raise
            except KeyboardInterrupt as stop:
                # A caller that runs `list(hunt())` would otherwise lose the findings so far.
                for finding in self._progress.findings:
                    stop.add_note(f"Found before Ctrl-C:\n{finding.conf}")
                raise
        self._yielded += 1
        return self._list_ready()[self._yielded - 1]

    def _list_ready(self) -> list[Finding]:
        return self._progress.list_findings(has_ended=self._has_ended)

    def throw(self, *error: Any) -> Finding:
        """Raise an exception inside the search to end it. `close` calls this method."""
        self._yielded = len(self._progress.findings)
        self._searching.throw(*error)
        return next(self)


def search(
    plan: SchedulePlan,
    findings: int = 1,
    schedules: int | None = 2000,
    seconds: float | None = None,
    first: int = 0,
    promise: Names = (),
    executor: Executor | None = None,
    within: RunContext = nullcontext,
) -> Generator[SearchProgress]:
    """Run a failure search, and yield its progress after each batch and each shrinking step.

    The arguments are those of `rs.hunt`. With `findings=0`, violations are counted but not shrunk.
    If time runs out during shrinking, the smallest run so far becomes the finding. The same happens
    on Ctrl-C, before `KeyboardInterrupt` is raised.
    """
    max_findings = as_whole(inf if findings is None else findings)
    check_whole("findings", max_findings, 0)
    first = read_non_negative("first", first, plan.count - 1 if plan.count else None)
    if schedules is not None:
        check_whole("schedules", schedules, 1)
    deadline = _deadline_after(seconds)
    check_assumptions(plan)
    with _silently(within):
        sample = _sample(plan, first)
    promise = read_promise(promise, sample)
    ends = [first + schedules if schedules is not None else None, plan.count]
    end = min((end for end in ends if end is not None), default=None)
    if profile_of(sample).is_unknown_code:
        within = partial(_silently, within)
    job = SearchJob(plan, sample, promise, within, first, end)
    within_assignment = _find_part_within_assignment(job, max_findings)
    return _Search(job, max_findings, executor).run(deadline - now(), within_assignment)


def _find_part_within_assignment(job: SearchJob, max_findings: int) -> SearchJob | None:
    """Return the part of `job` that stays within the assignment, or None if it has none.

    That part is added before the other schedules, unless the user has chosen what to try.
    """
    plan = job.plan
    if type(plan) is not RandomSchedules:
        return None
    if plan.is_within_assignment:
        return job
    scenario = plan.scenario
    has_own_actions = scenario.timeline and not has_only_demo_lines(scenario)
    is_chosen = plan.faults != DEFAULT_CLASSES or job.first or job.promise or has_own_actions
    if is_chosen or not max_findings or not is_course_store(scenario):
        return None
    end = ROUND_SCHEDULES if job.end is None else min(job.end, ROUND_SCHEDULES)
    return job._replace(plan=replace(plan, faults=[ASSIGNMENT]), end=end)


@contextmanager
def preparing(seconds: float | None) -> Iterator[Callable[[], float | None]]:
    """Time the preparation of a search, so that it counts towards the limit of `seconds`.

    The context yields a function that returns the remaining seconds, or None if there is no limit.
    """
    deadline = _deadline_after(seconds)
    yield lambda: None if seconds is None else max(0.0, deadline - now())


def _deadline_after(seconds: float | None) -> float:
    if seconds is None:
        return inf
    check_seconds(seconds)
    return now() + max(0.0, float(seconds))


def _sample(plan: SchedulePlan, first: int) -> Scenario:
    """Return a typical test scenario of `plan`, normally the one with the number `first`.

    For slow peers we use `plan.scenario`, since some faults are generated by simulating the run.
    """
    if isinstance(plan, RandomSchedules) and profile_of(plan.scenario).run_cost > 1:
        return plan.scenario
    return plan.schedule(first).scenario


# --- the main loop --------------------------------------------------------------------------------


@dataclass
class _Batch:
    """The results of running consecutive schedules, starting with number `first`.

    Attributes:
        faults: For each completed run, the kind of faults that it had, such as "loss".
        broken: The runs that violated a guarantee.
        reached: The coverage of the runs.
        error: The error that ended the batch early, if any. It also ends the search.
        has_pass: Whether a run within the assignment has passed.
    """

    first: int
    faults: list[str] = field(default_factory=list)
    broken: list[Violated] = field(default_factory=list)
    reached: Reached = field(default_factory=Reached)
    error: ScenarioError | None = None
    has_pass: bool = False

    @property
    def completed(self) -> range:
        """The numbers of the completed schedules. After the deadline, there may be none."""
        return range(self.first, self.first + len(self.faults))


class _Search:
    """A failure search that stops at `max_findings` different bugs, or else at the end of `job`.

    If `max_findings` is 0, violations are only counted.
    """

    def __init__(self, job: SearchJob, max_findings: int, executor: Executor | None) -> None:
        self._job = job
        self._max_findings = max_findings
        self._executor = executor
        self._progress = SearchProgress()
        self._reached = Reached()
        self._reported_kinds: set[object] = set()
        self._shrinking_seconds = 0.0

    def run(self, seconds: float, within_assignment: SearchJob | None) -> Generator[SearchProgress]:
        """Yield the progress of the search, which has `seconds` from the start of the iteration.

        The schedules of `within_assignment` are tried first. It may be the whole job.
        """
        begun = now()
        parts = [self._job]
        if within_assignment is not None and within_assignment is not self._job:
            parts.insert(0, within_assignment)
        self._job = self._job._replace(deadline=begun + seconds)
        progress = self._progress
        progress.coverage = initial_coverage(self._job.sample)
        profile = profile_of(self._job.sample)
        if profile.is_unknown_code and (difference := find_nondeterminism(self._job.sample)):
            raise ScenarioError(difference)
        for part in parts:
            is_within = part is within_assignment
            job = part._replace(deadline=self._job.deadline)
            run_batch = partial(_run_within_assignment if is_within else _run_batch, job)
            # Batches that started before the deadline are still awaited, as they may have
            # violations.
            batches = map_parallel(run_batch, _batches(job), self._executor, max_ahead=AHEAD)
            with closing(batches):
                for batch in batches:
                    if is_within:
                        self._record_within_assignment(batch)
                    else:
                        self._record_coverage(batch)
                    worth_shrinking = self._record_violations(batch)
                    progress.seconds = now() - begun - self._shrinking_seconds
                    yield from self._add_findings(worth_shrinking)
                    if batch.completed:
                        yield progress
                    if batch.error:
                        raise batch.error
                    if 0 < self._max_findings <= len(progress.findings):
                        return
        if not progress.schedules:
            raise ScenarioError(
                "no schedule was tried, so nothing has passed; the search plan needs at least one "
                "schedule"
            )
        if not progress.broken:
            profile.require_checkable()

    def _record_within_assignment(self, batch: _Batch) -> None:
        """Count the schedules of `batch`. They add no coverage, but a pass is evidence."""
        progress = self._progress
        progress.schedules.update(batch.faults)
        if batch.has_pass or batch.broken:
            progress.coverage = Coverage()

    def _record_coverage(self, batch: _Batch) -> None:
        """Count the schedules of `batch`, and add what they exercised to the coverage.

        If the peers have seemed idle so far, the schedules are repeated to look more closely.
        """
        job = self._job
        progress = self._progress
        checks = self._reached.checks
        if not (checks.has_activity or batch.reached.checks.has_activity):
            checks.has_activity = call(self._executor, _has_activity, job, batch.completed)
        if not batch.completed:
            return
        # The deadline can cut a batch short, so we renumber the states to close the gap.
        earlier = progress.schedules.total() - progress.schedules[ASSIGNMENT]
        gap = batch.first - job.first - earlier
        states = batch.reached.states
        states.update({state: number - gap for state, number in states.items()})
        progress.schedules.update(batch.faults)
        self._reached.add(batch.reached)
        numbers = range(job.first, job.first + earlier + len(batch.faults))
        progress.coverage = coverage_of(job.sample, self._reached, numbers, job.promise)

    def _record_violations(self, batch: _Batch) -> list[Violated]:
        """Count the violations of `batch`, and return those that are worth shrinking.

        A violation is skipped if several earlier ones had the same property and kind of faults.
        """
        worth_shrinking = []
        for violated in batch.broken:
            group = (violated.faults, violated.broken.property)
            alike = self._progress.broken.setdefault(group, [])
            alike.append(violated.number)
            # The swarm makes up most schedules, so it gets the allowance of three classes.
            allowance = 3 * MAX_ALIKE if violated.faults == SWARM else MAX_ALIKE
            if len(alike) <= allowance:
                worth_shrinking.append(violated)
        return worth_shrinking

    def _add_findings(self, violations: list[Violated]) -> Generator[SearchProgress]:
        """Examine `violations` until there are enough findings. Duplicates are dropped."""
        for violated in violations:
            if not self._needs_more_findings():
                return
            finding = yield from self._examine(violated)
            kind = _kind_of(finding)
            if kind not in self._reported_kinds:
                self._reported_kinds.add(kind)
                self._progress.findings.append(finding)

    def _examine(self, violated: Violated) -> Generator[SearchProgress, None, Finding]:
        """Yield the progress while `violated` is shrunk, and then return a report on it.

        On Ctrl-C, a report on the smallest run so far is added to the progress and yielded before
        the exception is raised again.
        """
        # Most searches find nothing, so they need not import the code for shrinking.
        from ringscope.analysis.search.examination import EXAMINATION_ERRORS, Examination

        begun = now()
        progress = self._progress
        progress.shrinking = True
        examination = Examination(self._job, violated, self._executor)
        try:
            try:
                for state in examination.shrink():
                    progress.lines = len(state.actions)
                    progress.variants = state.runs
                    progress.smallest = examination.cut_short
                    yield progress
                finding = examination.explain()
            except EXAMINATION_ERRORS as error:
                # This can run the scenario once more, so Ctrl-C can come here too.
                finding = examination.report_despite(error)
        except KeyboardInterrupt:
            progress.findings.append(examination.cut_short())
            yield progress
            raise
        progress.shrinking = False
        progress.smallest = None
        self._shrinking_seconds += now() - begun
        return finding

    def _needs_more_findings(self) -> bool:
        found = len(self._progress.findings)
        # After the deadline, we shrink only if the search would otherwise have no finding.
        may_shrink = now() < self._job.deadline or found == 0
        return may_shrink and found < self._max_findings


def _batches(job: SearchJob) -> Iterator[range]:
    """Yield ranges of schedule numbers, until the end or the deadline of `job` is reached.

    The first range is yielded even after the deadline.
    """
    end = job.end
    size = max(1, BATCH // profile_of(job.sample).run_cost)
    starts = count(job.first, size) if end is None else range(job.first, end, size)
    for start in starts:
        is_in_time = start == job.first or now() < job.deadline
        if not is_in_time:
            return
        stop = start + size if end is None else min(start + size, end)
        yield range(start, stop)


def _kind_of(finding: Finding) -> object:
    """Return a key that is equal for findings that are duplicates of each other."""
    if not finding.is_repeatable:
        return violation_kind(finding.broken)
    verbs = [action.verb() for action in parse_scenario(finding.conf, "finding").timeline]
    return violation_kind(finding.broken), *verbs


# --- tasks for worker processes -------------------------------------------------------------------


def _run_batch(job: SearchJob, numbers: range) -> _Batch:
    """Run the schedules with these `numbers`, stopping early at the deadline or on an error."""
    plan = job.plan
    batch = _Batch(first=numbers[0])
    reached = batch.reached
    with profile_of(job.sample).probing(), job.within(), suppress(OutOfTimeError):
        for number in numbers:
            try:
                instead = _try_sizes(job, reached) if number == 0 else None
                # The first schedule is always finished, so that no search ends without a result.
                with until(inf if number == job.first else job.deadline), deferred_gc():
                    drawn, violated = attempt(plan, number, job.promise, reached, instead)
                if needs_recheck(drawn.scenario):
                    if isinstance(drawn, Swarm):
                        check_after_run(drawn.as_scenario, number)
                    else:
                        check_after_run(drawn.scenario, drawn.seed)
            except ScenarioError as error:
                batch.error = error
                break
            batch.faults.append(SWARM if isinstance(drawn, Swarm) else drawn.faults)
            if violated:
                batch.broken.append(violated)
            if isinstance(drawn, Swarm) and isinstance(plan, RandomSchedules):
                reached.failing_sizes.update(failing_sizes(plan.scenario))
    return batch


def _run_within_assignment(job: SearchJob, numbers: range) -> _Batch:
    """Like `_run_batch`, but a run counts as a violation if its result is a bug."""
    batch = _Batch(first=numbers[0])
    with job.within(), suppress(OutOfTimeError):
        for number in numbers:
            try:
                with until(inf if number == job.first else job.deadline):
                    scenario, seed, _ = job.plan.schedule(number)
                    verdict, properties = check_run(scenario, seed)
            except ScenarioError as error:
                batch.error = error
                break
            batch.faults.append(ASSIGNMENT)
            batch.has_pass |= verdict.has_passed
            if bug := find_bug(scenario, verdict, properties):
                batch.broken.append(Violated(number, ASSIGNMENT, bug, scenario, seed))
    return batch


def _try_sizes(job: SearchJob, reached: Reached) -> Schedule | None:
    """Return a schedule that fails without faults at a declared group size, or None."""
    with suppress(OutOfTimeError), until(job.deadline):
        return find_failing_size(job.plan, job.promise, reached.tried_sizes)
    return None


def _has_activity(job: SearchJob, numbers: range) -> bool:
    """Repeat the schedules in which the peers seemed idle, until one shows that they are not."""
    with suppress(OutOfTimeError), job.extra_runs():
        for number in numbers:
            schedule = job.plan.schedule(number)
            if shows_activity(schedule.scenario, schedule.seed):
                return True
    return False


@contextmanager
def _silently(within: RunContext) -> Iterator[None]:
    """Enter `within()` and discard stdout, so that the nodes' prints do not bury the findings."""
    # If stdout is None, another thread is in this block. Redirecting again could leave it None
    # permanently.
    is_first = sys.stdout is not None
    with within(), redirect_stdout(None) if is_first else nullcontext():
        yield


# Run each group size that a node declares once without faults, before the random search. Random
# schedules prefer small groups, so they may take hundreds of runs to reach a declared size in which
# the node does not work at all.


def find_failing_size(
    plan: SchedulePlan, promise: Collection[str], tried: set[int]
) -> Schedule | None:
    """Return a schedule without faults that violates a guarantee at a declared size, or None.

    Each size that was run is added to `tried`. Nothing is run if the user has written the actions
    of the scenario, because these are meant for one size.
    """
    if type(plan) is not RandomSchedules or not has_only_demo_lines(plan.scenario):
        return None
    for size in declared_sizes(plan.scenario):
        schedule = _fault_free_schedule(plan, size)
        violation = find_violation(schedule.scenario, schedule.seed, promise, is_lean=True)
        tried.add(size)
        if violation:
            return schedule
    return None


def _fault_free_schedule(plan: RandomSchedules, size: int) -> Schedule:
    bare = bare_scenario(plan.scenario, size, plan.scenario.ticks)
    schedule = replace(plan, scenario=bare, faults=("none",)).schedule(0)
    # Liveness is due only some time after the last operation.
    last = max([bare.start_tick(size), *(action.tick for action in schedule.scenario.timeline)])
    due = last + bare.operation_timeout + recovery_ticks(bare) + 2
    ticks = min(max(bare.ticks, due), MAX_TICKS)
    return schedule._replace(scenario=schedule.scenario.with_(ticks=ticks))

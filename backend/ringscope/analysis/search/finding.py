"""The result of a failure search: a small scenario that states the violation and its cause."""

from collections.abc import Sequence
from contextlib import suppress
from functools import partial
from textwrap import wrap

import msgspec

from ringscope.actions.operations import ClientOperation
from ringscope.analysis.search.assignment import ASSIGNMENT, covers, is_course_store
from ringscope.analysis.search.attempts import Violated
from ringscope.analysis.search.profiles import profile_of
from ringscope.analysis.search.required_faults import Need, describe_needs
from ringscope.analysis.search.results import AUDIT, POINTS, check_run, is_bug
from ringscope.analysis.why.scenario_comments import ViolationNotes
from ringscope.checking.audit.blame import ALWAYS_COUNTED
from ringscope.checking.audit.violation import Violation
from ringscope.checking.result.run_verdict import RunVerdict
from ringscope.simulation.scenario import Scenario, ScenarioError, parse_scenario
from ringscope.simulation.scenario.conf_syntax import with_value
from ringscope.simulation.scenario.run_id import run_id
from ringscope.support.phrasing import pre_html

#: The width at which the comments at the top of a finding are wrapped.
_WIDTH = 98
CUT_SHORT = (
    "Ringscope stopped shrinking this scenario early, so some of these lines may not be needed."
)


class Finding(msgspec.Struct, frozen=True):
    """A violation found by the failure search, a small scenario that has it, and its result.

    Attributes:
        broken: The violation.
        conf: The text of the scenario, with an explanation in comments.
        run: The run id.
        key: The key that the clients use, or "" unless they use exactly one.
        schedule: The number of the generated scenario in which the bug first appeared.
        faults: The kind of faults that this scenario was generated with, such as "crash".
        actions: The lines of the timeline.
        needs: The faults that the bug seems to need, as names of assumptions such as "loss".
        advice: What further runs have shown, such as the faults that the violation needs. If the
            scenario is not fully simplified, the reason is given instead.
        summary: A shorter form of `conf`. It names the cause without the steps that led to it.
        is_repeatable: False if the violation did not occur again when the run was repeated.
        verdict: The result of the run of `conf`, as every other interface gives it. It is null if
            the run could not be repeated.
        is_within_assignment: Whether that result is a bug of a store for the course, in a run that
            has only such faults and clients as the course's tests.
    """

    broken: Violation
    conf: str
    run: str
    key: str
    schedule: int
    faults: str
    actions: Sequence[str] = ()
    needs: Sequence[str] = ()
    advice: Sequence[str] = ()
    summary: str = ""
    is_repeatable: bool = True
    verdict: RunVerdict | None = None
    is_within_assignment: bool = False

    def __repr__(self) -> str:
        """Return the scenario, with the violation in the opening comment, and then its result."""
        scenario = self.summary or self.conf
        if self.verdict is None:
            return scenario
        return f"{scenario.rstrip()}\n\n{self.verdict.answers[0].text}\n"

    def _repr_html_(self) -> str:
        return pre_html(repr(self))


def name_finding(broken: Violation, schedule: int) -> str:
    """Return the name under which a finding is saved, such as "consistency-14"."""
    return f"{broken.property}-{schedule}"


def as_saved(run: Violated) -> Scenario:
    """Return the scenario of `run` as its finding has it, apart from the opening comment."""
    return parse_scenario(_write_conf(run), name_finding(run.broken, run.number))


def _write_conf(run: Violated) -> str:
    lines = run.scenario.text.splitlines()
    settings = "".join(f"{line}\n" for line in lines if not line.startswith("AT "))
    timeline = "".join(f"{line}\n" for line in lines if line.startswith("AT "))
    settings = with_value(settings, "SEED", str(run.seed))
    settings = with_value(settings, "RULES", str(run.scenario.rules))
    return f"{settings}\n{timeline}"


def make_finding(run: Violated, needs: Sequence[Need] = (), caveat: str = "") -> Finding:
    """Build the report on the violation in `run`. This repeats the run, to get its result.

    Args:
        needs: The kinds of faults that the violation needs, from `tried_needs`.
        caveat: Why the run is not fully simplified. If given, it replaces the explanation of the
            violation, which would take further runs to work out.
    """
    schedule, faults, broken, scenario, seed = run
    profile = profile_of(scenario)
    advice = [caveat] if caveat else list(profile.advise(seed, broken))
    advice += describe_needs(scenario, needs)
    violation = broken.text
    if broken.property not in (*ALWAYS_COUNTED, AUDIT, POINTS):
        violated = f"{broken.property.capitalize()} is violated at tick {broken.tick}."
        violation = f"{violated} {broken.text}"
    notes = ViolationNotes() if caveat else profile.explain(seed, broken)
    wrapped = partial(wrap, width=_WIDTH, break_on_hyphens=profile.breaks_on_hyphens)

    def with_head(*paragraphs: str) -> str:
        head = "".join(f"# {line}\n" for text in paragraphs for line in wrapped(text))
        return f"{head}{_write_conf(run)}"

    # The result is no comment of the file, because it changes when the code is fixed.
    replay = scenario.capabilities.words.replay
    conf = with_head(violation, *notes.steps, *notes.assessment, *advice, replay)
    summary = with_head(*dict.fromkeys([notes.headline, violation]), *notes.assessment, *advice)
    keys = {action.key for action in scenario.timeline if isinstance(action, ClientOperation)}
    key = keys.pop() if len(keys) == 1 else ""
    actions = list(map(str, scenario.timeline))
    names = [need.name for need in needs if not need.is_refuted]
    verdict = None
    with suppress(ScenarioError):  # For example, a program behaved differently from its recording.
        verdict, _ = check_run(as_saved(run), seed)
    shows_bug = verdict is not None and is_bug(scenario, verdict)
    is_within = shows_bug and is_course_store(scenario) and covers(scenario)
    return Finding(
        broken, conf, run_id(scenario, seed), key, schedule, faults, actions, names, advice,
        summary, verdict=verdict, is_within_assignment=is_within or faults == ASSIGNMENT,
    )  # fmt: skip

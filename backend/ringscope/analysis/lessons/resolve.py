"""Resolve a lesson: run its scenario, and fill in everything that depends on the run.

The run determines the tick of each step, the right choice of each question, and the values of
placeholders such as `{tick}` in the texts. This keeps a lesson from describing something that does
not happen. The module also lists and caches the lessons in the lessons folder.
"""

import re
from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from functools import lru_cache
from pathlib import Path

import msgspec

from ringscope.analysis.lessons import old_rules
from ringscope.analysis.lessons.conditions import (
    ConditionTimes,
    LessonError,
    TickWindow,
    missing_subjects,
)
from ringscope.analysis.lessons.forms import (
    Carrier,
    Choice,
    Highlight,
    Lesson,
    LessonInfo,
    LessonStep,
    QuizQuestion,
    StepSource,
    button_labels,
)
from ringscope.analysis.lessons.highlights import StepFacts, find_ineffective_highlights
from ringscope.analysis.lessons.lesson_file import ParsedLesson, ParsedStep, read_lesson
from ringscope.analysis.why.nodes import has_handlers
from ringscope.analysis.why.nodes.handler_calls import HandlerTracker, changed_members
from ringscope.analysis.why.operation_trace import OperationTrace, trace_operations
from ringscope.checking.expectations.facts import is_true
from ringscope.checking.expectations.state import ConditionState
from ringscope.checking.properties import properties_of
from ringscope.events import AnyEvent, CopyStored, MembersJoined, OperationStarted, TickEnded
from ringscope.peers.store.buggy_stores import BUGGY_STORES, BuggyStore
from ringscope.simulation.faults.registry import parse_action
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.rerun import Rerun
from ringscope.simulation.scenario import Scenario, ScenarioError
from ringscope.simulation.scenario.conditions import Condition
from ringscope.simulation.scenario.conf_syntax import with_value
from ringscope.support.phrasing import join_words
from ringscope.support.testcases import TESTCASES_DIR
from ringscope.support.yielding import in_slices, yield_hook

# --- placeholders: {tick}, {crash}, {since crash}, {replicas of coffee} ---------------------------

_PLACEHOLDER = re.compile(r"\{([^{}]*)\}")
_REPLICAS_PREFIX = "replicas of "
_LITERAL_TICK = re.compile(r"\bticks? (\d+)")


class TextValues(msgspec.Struct, frozen=True):
    """The values for placeholders such as `{tick}` in the texts of one lesson step.

    Attributes:
        tick: How many ticks have run at this step. Ticks count from 0, so `{tick}` shows one less.
        named: The same count for each step so far that has a `name`, by that name.
        replica_sets: The replicas of each key that occurs in a placeholder.
    """

    tick: int
    named: Mapping[str, int]
    replica_sets: Mapping[str, Sequence[int]]


def placeholder_keys(step: StepSource) -> Iterator[str]:
    """Yield the key of each `{replicas of KEY}` placeholder in the step's texts."""
    for text in _texts(step):
        for name in _PLACEHOLDER.findall(text):
            if name.startswith(_REPLICAS_PREFIX):
                yield name.removeprefix(_REPLICAS_PREFIX)


def fill_placeholders(text: str, values: TextValues) -> str:
    """Replace placeholders such as `{tick}` in `text`. Raises `LessonError` for unknown names."""

    def value_of(placeholder: re.Match[str]) -> str:
        name = placeholder[1]
        if name == "tick":
            return str(values.tick - 1)
        if name.startswith(_REPLICAS_PREFIX):
            return join_words(values.replica_sets[name.removeprefix(_REPLICAS_PREFIX)]) or "no peer"
        step = name.removeprefix("since ")
        if step not in values.named:
            steps = "".join(f", {{{name}}}, {{since {name}}}" for name in values.named)
            raise LessonError(
                f"the placeholder {{{name}}} is unknown; use {{tick}}, {{replicas of KEY}}{steps}, "
                f'or add name = "{step}" to this step or to an earlier step'
            )
        if name.startswith("since "):
            return str(values.tick - values.named[step])
        return str(values.named[step] - 1)

    return _PLACEHOLDER.sub(value_of, text)


def _fill_known_placeholders(text: str, values: TextValues, warnings: list[str]) -> str:
    """Like `fill_placeholders`, but keep an unknown placeholder and add a line to `warnings`."""

    def value_of(placeholder: re.Match[str]) -> str:
        try:
            return fill_placeholders(placeholder[0], values)
        except LessonError as error:
            warnings.append(f"The braces are shown as written, because {error}.")
            return placeholder[0]

    return _PLACEHOLDER.sub(value_of, text)


def check_ticks(step: StepSource, scenario: Scenario) -> None:
    """Raise `LessonError` if a step's text hard-codes a tick that could change with the run.

    "tick N" is allowed only if the scenario contains `AT N` or `UNTIL N`. For any other tick,
    authors must use a placeholder.
    """
    written = set(re.findall(r"\b(?:AT|UNTIL)\s+(\d+)", scenario.text))
    for text in _texts(step):
        for tick in _LITERAL_TICK.findall(text):
            if tick not in written:
                raise LessonError(
                    f"the text mentions 'tick {tick}', but the scenario has no AT or UNTIL with "
                    "this tick; replace the number with a placeholder that is filled in from the "
                    f"run: {{tick}}, or a step's name between {{ and }}"
                )


def _texts(step: StepSource) -> Iterator[str]:
    yield step.text
    if step.question:
        yield step.question.ask
        for choice in step.question.choices:
            yield choice.text
            yield choice.because


# --- the run --------------------------------------------------------------------------------------


def _conditions_of(step: ParsedStep) -> Iterator[Condition]:
    if step.wait is not None:
        yield step.wait
    for prediction in step.predictions:
        yield from prediction.conditions


class ConditionTracker:
    """Observes a lesson's run, and records when each of the lesson's conditions is true.

    A time is a number of completed ticks.

    Attributes:
        times: Maps each condition's text to the times at which it is true.
        replica_sets: For each key in a placeholder, a list of its replica sets, indexed by time.
    """

    def __init__(self, lesson: ParsedLesson, state: type[ConditionState] = ConditionState) -> None:
        self.state = state(lesson.scenario)
        self.replica_sets: dict[str, list[tuple[int, ...]]] = defaultdict(list)
        self._conditions = {
            condition.text: condition for step in lesson.steps for condition in _conditions_of(step)
        }
        self.times: dict[str, list[int]] = {text: [] for text in self._conditions}
        self._keys = sorted({key for step in lesson.steps for key in placeholder_keys(step.source)})
        self._stored: dict[str, list[CopyStored]] = defaultdict(list)
        self._started: list[OperationStarted] = []
        self._scenario = lesson.scenario
        self._test_conditions()

    def on_event(self, event: AnyEvent) -> None:
        """Record the next event of the run, and test all conditions if it ends a tick."""
        self.state.on_event(event)
        if isinstance(event, TickEnded):
            self._test_conditions()
        elif isinstance(event, CopyStored):
            self._stored[event.key].append(event)
        elif isinstance(event, OperationStarted):
            self._started.append(event)

    def _facts(self, ticks: int) -> StepFacts:
        """Return the views, properties, keys and operations that exist after `ticks` ticks."""
        scenario = self._scenario
        capabilities = self._scenario.capabilities
        properties = {kind.name for kind in properties_of(scenario)} | {"assumptions", "faults"}
        optional = {
            "history": "consistency" in properties,
            "attributes": capabilities.shows_variables,
            "members": capabilities.has_member_lists,
        }
        views = {"ring", "messages", "counts", *(name for name in optional if optional[name])}
        started = [event for event in self._started if event.tick < ticks]
        return StepFacts(views, properties, {event.key for event in started}, len(started))

    def _missing(self, *conditions: Condition) -> list[str]:
        """Return the peers, operations and keys of `conditions` that the finished run lacks."""
        peers = RunInputs.of(self._scenario).peers
        return sorted({name for c in conditions for name in missing_subjects(c, self.state, peers)})

    def values(self, key: str, ticks: int) -> list[tuple[int, str]]:
        """Return (peer, value) pairs for the copies of `key` after `ticks` ticks.

        Each pair has the last value that the peer stored. Peers that last stored a deletion are
        left out.
        """
        last = {copy.peer: copy.value for copy in self._stored[key] if copy.tick < ticks}
        return [(peer, value) for peer, value in last.items() if value is not None]

    def _test_conditions(self) -> None:
        for text, condition in self._conditions.items():
            if is_true(condition, self.state):
                self.times[text].append(self.state.tick)
        for key in self._keys:
            self.replica_sets[key].append(self.state.copies.replica_set(key))


class NeverTrueError(LessonError):
    """The run never reaches the condition that a step waits for."""


def resolve_lesson(lesson: ParsedLesson) -> Lesson:
    """Run the lesson's scenario, and determine the ticks, right answers and texts of its steps.

    Raises `LessonError` if the run does not do what the lesson expects. An old lesson is first
    tried again with the property checks of earlier releases, and with the other versions of its
    example node that its author may have had.
    """
    try:
        return _resolve_with_any_checks(lesson)
    except LessonError:
        scenario = lesson.scenario
        versions = lesson.scenario._versions
        references = versions.since(scenario.rules) if versions else []
        for reference in reversed(references):
            if reference != scenario.node:
                with suppress(LessonError, ScenarioError):
                    other = scenario.with_(node=reference)
                    return _resolve_with_any_checks(msgspec.structs.replace(lesson, scenario=other))
        raise


def _resolve_with_any_checks(lesson: ParsedLesson) -> Lesson:
    today = ConditionTracker(lesson)
    try:
        return _resolve(lesson, today, today)
    except LessonError:
        for state in old_rules.earlier_states(lesson):
            with suppress(LessonError):
                return _resolve(lesson, ConditionTracker(lesson, state), today)
        raise


def _resolve(lesson: ParsedLesson, tracker: ConditionTracker, today: ConditionTracker) -> Lesson:
    """Run the lesson's scenario while `tracker` observes it, and build the lesson's steps.

    Normally `today` is the same object. If `tracker` uses an earlier release's property checks,
    `today` must hold the current results. Steps then get a note where the two differ.
    """
    run = RunInputs.of(lesson.scenario)
    cluster = run.run([tracker], counted="store", yield_now=yield_hook.get(None))
    try:
        ticks = list(_step_ticks(lesson.steps, tracker, cluster.ticks))
        steps = list(_resolve_steps(lesson, tracker, ticks, cluster.ticks))
        _check_highlights(lesson.steps, tracker.state.keys, cluster.size)
        _check_suggestions(lesson.steps, ticks, cluster.size, lesson.scenario)
    except LessonError as error:
        raise error.at(f"{lesson.name}.toml") from None
    pairs = zip(lesson.steps, steps, strict=True)
    steps = [_with_todays_verdicts(lesson, parsed, step, tracker, today) for parsed, step in pairs]
    source = lesson.source
    conf = with_value(lesson.scenario.text, "RULES", str(lesson.scenario.rules))
    return Lesson(
        lesson.name, source.title, source.summary.strip(), source.minutes, conf, steps, source.form
    )


def _with_todays_verdicts(
    lesson: ParsedLesson,
    parsed: ParsedStep,
    step: LessonStep,
    tracker: ConditionTracker,
    today: ConditionTracker,
) -> LessonStep:
    """Return `step`, with a warning added if the current release checks a property differently.

    `tracker` has observed the run with the checks used for `step`, and `today` with current ones.
    """
    changes = today.state.properties.changes
    names = list(old_rules.outdated_violations(lesson, step, changes))
    predicted = [c.text for prediction in parsed.predictions for c in prediction.conditions]
    differs = any(tracker.times[text] != today.times[text] for text in predicted)
    if differs or (parsed.wait and step.tick not in today.times[parsed.wait.text]):
        names += old_rules.properties_tested_by(parsed)
    if not names:
        return step
    note = old_rules.describe_verdicts(names, changes, step.tick)
    return msgspec.structs.replace(step, text=f"{step.text}\n\n{note}")


def _step_ticks(steps: Sequence[ParsedStep], tracker: ConditionTracker, end: int) -> Iterator[int]:
    """Yield the time (in completed ticks) at which each step's condition is first true.

    Each search goes from the previous step's time to `end`. A step without a condition gets the
    previous step's time. Raises `LessonError` if a condition is never true.
    """
    reached = 0
    for step in steps:
        if step.wait is None:
            yield reached
            continue
        found = TickWindow(reached - 1, end).first_of(tracker.times[step.wait.text])
        if found is None:
            missing = "".join(f" and no {name}" for name in tracker._missing(step.wait))
            raise NeverTrueError(
                f"{step.wait.text!r} is never true at tick {reached} or later (the run has {end} "
                f"ticks{missing}); wait for another condition, or change the scenario",
                step.location,
            )
        reached = found
        yield found


def _resolve_steps(
    lesson: ParsedLesson, tracker: ConditionTracker, ticks: Sequence[int], end: int
) -> Iterator[LessonStep]:
    rerun = RunInputs.of(lesson.scenario).rerun(end, yield_hook.get())
    named: dict[str, int] = {}
    for step, tick, following in zip(lesson.steps, ticks, [*ticks[1:], None], strict=True):
        source = step.source
        if source.name:
            named[source.name] = tick
        replica_sets = {key: by_tick[tick] for key, by_tick in tracker.replica_sets.items()}
        values = TextValues(tick, dict(named), replica_sets)
        try:
            check_ticks(source, lesson.scenario)
            text = fill_placeholders(source.text.strip(), values)
            question = _resolve_question(
                step, tracker.times, TickWindow(tick, end), values, following
            )
            traces = [_trace(rerun, int(h.what)) for h in step.highlights if h.kind == "operation"]
        except LessonError as error:
            raise error.at(step.location) from None
        since = max(0, tick - source.span) if source.span else None
        hunt = None
        if source.hunt:
            hunt = lesson.scenario.with_(store=source.hunt, rules=lesson.scenario.rules).text
        key = next((h.what for h in step.highlights if h.kind == "key"), "")
        facts = tracker._facts(tick)
        warnings = list(find_ineffective_highlights(step.highlights, lesson.source.form, facts))
        # These mistakes are not errors, because stored lessons may have them and must still open.
        warnings += (
            f"There is no {name} in this run. Correct the condition that names it."
            for name in tracker._missing(*_conditions_of(step))
        )
        if source.hunt and question:
            ask = _fill_known_placeholders(question.ask, values, warnings)
            question = msgspec.structs.replace(question, ask=ask)
        yield LessonStep(
            tick, text, step.highlights, question, source.chapter, since, traces, hunt,
            source.wrong, source.suggest, tracker.values(key, tick), button_labels(source.suggest),
            _find_carrier(rerun, step.highlights, tick - 1), warnings,
        )  # fmt: skip


def _find_carrier(rerun: Rerun, highlights: Sequence[Highlight], tick: int) -> Carrier | None:
    """Return the message that made a peer add a member to its list in `tick`, or None.

    `highlights` name the two, as in "observer 2" (the list's owner) and "peer 5" (the member).
    """
    observer = next((int(h.what) for h in highlights if h.kind == "observer"), None)
    peers = {int(h.what) for h in highlights if h.kind == "peer"}
    if observer is None or not peers or tick < 0 or not has_handlers(rerun.scenario):
        return None
    handlers = HandlerTracker(range(tick + 1)[-2:], detailed={observer})
    handlers.run(rerun, tick + 1)
    for call in handlers.calls(tick, tick):
        added = peers.intersection(changed_members(call, MembersJoined))
        if call.peer == observer and call.handled and added:
            source, _, message = call.handled
            return Carrier(message.kind, source, observer, min(added))
    return None


def _trace(rerun: Rerun, operation: int) -> OperationTrace:
    operations = rerun.cache.operations
    if not operations:
        # The first call runs the scenario once to fill the cache.
        for _ in rerun.ticks():
            pass
    if operation not in operations:
        raise LessonError(f"there is no operation {operation} in this run")
    return trace_operations(rerun, [operations[operation]])[operation]


def _resolve_question(
    step: ParsedStep,
    times: ConditionTimes,
    window: TickWindow,
    values: TextValues,
    following: int | None,
) -> QuizQuestion | None:
    """Return the step's question with the right choice marked, or None if it has no question.

    A choice is right if the event that it predicts happens within `window`. Raises `LessonError`
    unless exactly one is right, or if there is nothing left to predict. `following` is the next
    step's tick. If the answer shows in that tick, the result's `decided` is None.
    """
    source = step.source.question
    if source is None:
        return None
    if source.rules:
        stores = {store.rule: store for store in BUGGY_STORES.values()}
        missing = BUGGY_STORES[step.source.hunt].rule
        return QuizQuestion(
            source.ask, [_rule_choice(stores[rule], missing) for rule in source.rules]
        )
    right = [number for number, p in enumerate(step.predictions) if p.comes_true(times, window)]
    if len(right) != 1:
        found = " and ".join(repr(source.choices[number].text) for number in right) or "none"
        raise LessonError(
            "exactly one choice must become true between this step and the end of the run (ticks "
            f"{window.first} to {window.last}). Choices that become true: {found}. Conditions: "
            f"{_describe_times(step, times, window)}"
        )
    chosen = step.predictions[right[0]]
    if chosen.text == chosen.conditions[0].text and window.first in times[chosen.text]:
        raise LessonError(
            f"{chosen.text!r} is already true at this step (tick {window.first}), so there is "
            "nothing to predict; ask the question in an earlier step, or ask about something else"
        )
    came_true = window.first_of(times[chosen.conditions[0].text])
    after = msgspec.structs.replace(values, tick=window.last if came_true is None else came_true)
    choices = [
        Choice(
            fill_placeholders(choice.text, values),
            number in right,
            fill_placeholders(choice.because.strip(), after),
        )
        for number, choice in enumerate(source.choices)
    ]
    ask = fill_placeholders(source.ask.strip(), values)
    return QuizQuestion(ask, choices, None if after.tick == following else after.tick)


def _rule_choice(store: BuggyStore, missing: str) -> Choice:
    """Return one answer to the question "Which protocol rule is missing?".

    The answer names the rule that `store` lacks. It is right if that rule's name is `missing`.
    """
    if store.rule == missing:
        return Choice(store.rule_text, right=True, because=f"{store.bug} {store.other_systems}")
    because = (
        "This store follows that rule. Without the rule, you would see a different problem: "
        f"{store.bug}"
    )
    return Choice(store.rule_text, right=False, because=because)


def _describe_times(step: ParsedStep, times: ConditionTimes, window: TickWindow) -> str:
    """Describe when each condition of the step's choices comes true, for an error message."""
    conditions = {c.text for prediction in step.predictions for c in prediction.conditions}
    clauses = []
    for text in sorted(conditions):
        tick = window.first_of(times[text])
        if tick is None:
            clauses.append(f"{text!r} never becomes true")
        else:
            clauses.append(f"{text!r} becomes true after {tick - window.first} ticks")
    return ", ".join(clauses)


def _check_highlights(steps: Sequence[ParsedStep], keys: set[str], peers: int) -> None:
    for step in steps:
        for highlight in step.highlights:
            kind = highlight.kind
            name = highlight.what
            if kind == "key" and name not in keys:
                raise LessonError(f"there is no key {name!r} in this run", step.location)
            if kind in ("peer", "observer") and not 1 <= int(name) <= peers:
                raise LessonError(f"there is no peer {name} in this run", step.location)


def _check_suggestions(
    steps: Sequence[ParsedStep], ticks: Sequence[int], peers: int, scenario: Scenario
) -> None:
    for step, tick in zip(steps, ticks, strict=True):
        for line in step.source.suggest:
            try:
                parse_action(line, tick, peers, workload=scenario.workload)
            except ScenarioError as error:
                raise LessonError(
                    f"the suggested action {line!r} is not valid: {error}", step.location
                ) from None


# --- the lessons that come with Ringscope ---------------------------------------------------------


#: The order in which lessons are listed. Each lesson builds on the previous ones.
ORDER = (
    "joining", "gossip", "crash", "t-fail", "quorum", "quorum-lost", "two-rounds", "stabilisation",
    "partition", "detective", "paper-gossip", "paper-chord", "paper-cassandra",
)  # fmt: skip
_FOLDER = TESTCASES_DIR / "lessons"


def lesson_files() -> dict[str, Path]:
    """Return the path of each lesson by name, in display order. Users' lessons come last."""
    files = {path.stem: path for path in sorted(_FOLDER.glob("*.toml"))}
    return {
        name: files[name] for name in sorted(files, key=lambda name: (*ORDER, name).index(name))
    }


def get_lesson(name: str) -> Lesson:
    """Return the resolved lesson called `name`. It is cached until its file changes.

    Raises `KeyError` if there is no such lesson, and `LessonError` if it has a mistake.
    """
    path = lesson_files()[name]
    return _resolved(path, path.stat().st_mtime_ns)


def lesson_infos() -> list[LessonInfo]:
    """Return an entry for each lesson. If one cannot be parsed, its summary shows the error."""
    return [_info(name, path) for name, path in in_slices(lesson_files().items())]


def clear_lesson_caches() -> None:
    """Clear the lesson caches. Call this when a node that lessons may use has changed."""
    _parsed.cache_clear()
    _resolved.cache_clear()


def _info(name: str, path: Path) -> LessonInfo:
    try:
        lesson = _parsed(path, path.stat().st_mtime_ns)
    except LessonError as error:
        return LessonInfo(name, name, f"This lesson cannot be opened. {error}", 0, 0)
    source = lesson.source
    return LessonInfo(name, source.title, source.summary.strip(), source.minutes, len(lesson.steps))


# The unused `modified` argument is part of the cache key, so that authors see their changes without
# a restart.


@lru_cache(maxsize=100)
def _parsed(path: Path, modified: int) -> ParsedLesson:
    return read_lesson(path)


@lru_cache(maxsize=100)
def _resolved(path: Path, modified: int) -> Lesson:
    return resolve_lesson(_parsed(path, modified))

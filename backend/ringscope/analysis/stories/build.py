"""Build the story of a run: a lesson with one captioned step (scene) for each important event.

1. `StoryFacts` collects facts from the run's events.
2. `StoryContext` chooses one key for the story to follow.
3. `group_scenes`, `node_scenes`, `ClientScenes` and `wrong_scenes` propose scenes.
4. The scenes are sorted by time, and the least important are dropped if there are too many.
5. `ringscope.analysis.why` adds the causes of failures.

Captions are derived from what happened in the run, and not from the name of the scenario.
"""

import re
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from itertools import accumulate
from typing import TYPE_CHECKING

from ringscope.analysis.lessons.forms import (
    Choice,
    ChoiceSource,
    Highlight,
    Lesson,
    LessonSource,
    LessonStep,
    QuestionSource,
    QuizQuestion,
    StepSource,
    button_labels,
    format_source,
)
from ringscope.analysis.stories.client_scenes import ClientScenes, TraceOperation, describe_request
from ringscope.analysis.stories.condition_scenes import (
    find_violations,
    violation_causes,
    with_counterexamples,
)
from ringscope.analysis.stories.facts import GroupChange, StoryFacts
from ringscope.analysis.stories.grade_scene import checks_of, log_to_grade, with_grade
from ringscope.analysis.stories.group_scenes import closing_scene, group_scenes, opening_scene
from ringscope.analysis.stories.node_scenes import node_scenes
from ringscope.analysis.stories.scene import MINOR, NORMAL, OMITTED, Scene, StoryContext
from ringscope.analysis.stories.suggestion import with_suggestion
from ringscope.analysis.stories.workload_scenes import WorkloadScenes, describe_mistakes
from ringscope.analysis.stories.wrong_scenes import (
    find_mistakes,
    find_wrong_answers,
    with_wrong_scenes,
)
from ringscope.analysis.why.operation import outcome_causes
from ringscope.analysis.why.operation_trace import (
    OperationTrace,
    trace_logged_operation,
    trace_operations,
)
from ringscope.analysis.why.outcome import OutcomeCauses
from ringscope.checking.course.report import Check
from ringscope.checking.history.incidents import Incident
from ringscope.checking.history.operations import OperationView
from ringscope.checking.properties import PropertyMonitor, properties_of
from ringscope.checking.properties.answers import AnswerTracker
from ringscope.checking.properties.store import Consistency
from ringscope.events import AnyEvent, CopyDropped, CopyStored, TickEnded
from ringscope.peers.ring import Placement
from ringscope.simulation.rerun import ComputedTick, Rerun
from ringscope.simulation.scenario import Scenario
from ringscope.support.phrasing import OUTCOME_WORDS, join_words, name_peers, quote_names, verb

if TYPE_CHECKING:
    from ringscope.analysis.why.violation import ExplainedViolation

#: For each weight, lowest first: scenes of that weight are dropped while the story has more than
#: this many scenes.
_MAX_SCENES = {MINOR: 12, NORMAL: 16}
#: In larger runs, stories neither check properties nor explain outcomes, because both are slow.
_MAX_EXPLAINED_PEERS = 250
#: If at most this many operations could get a scene, all of them are traced at once.
_MAX_TRACED_AT_ONCE = 100
#: The past participle for each kind of peer change, as in "peer 3 has come back".
_PARTICIPLES = {"crashed": "crashed", "left": "left", "joined": "joined", "returned": "come back"}


def build_story(
    rerun: Rerun,
    ticks: Iterable[ComputedTick] | None = None,
    monitor: PropertyMonitor | None = None,
) -> Iterator[Lesson]:
    """Run a scenario, and yield a narrated replay of it, in increasingly complete versions.

    1. The opening caption alone, if the run gets that far.
    2. Captions for all important events.
    3. The same with the reasons for failures, if there are any and the run has at most 250 peers.

    Args:
        ticks: All ticks of the run, if the caller computes them anyway. The caller must also record
            them in `rerun.cache`.
        monitor: A monitor that already checks the properties of these `ticks`.
    """
    scenario = rerun.scenario
    is_explained = scenario.peers <= _MAX_EXPLAINED_PEERS
    property_source = (monitor or scenario) if is_explained else None
    run = StoryFacts(scenario.placement, property_source, scenario)
    tracer = _Tracer(rerun)

    def lesson(scenes: Sequence[Scene]) -> Lesson:
        return _to_lesson(scenario.name, scenario.text, scenes, tracer.trace)

    log = log_to_grade(scenario)
    answers = AnswerTracker(scenario) if scenario.workload else None
    if ticks is None:
        ticks = rerun.ticks()
    opening = None
    for tick in ticks:
        for event in tick.events:
            run.on_event(event)
            if log is not None:
                log.on_event(event)
            if answers is not None:
                answers.on_event(event)
        if opening is None:
            opening = opening_scene(run)
            if opening:
                yield lesson([opening])

    wrong = _describe_wrong_answers(scenario, run, answers)
    t_fail = 0 if scenario.membership == "NODE" else scenario.t_fail
    candidates = _narratable_operations(StoryContext(run, t_fail, wrong))
    violations = find_violations(rerun, run)

    def make_scenes() -> list[Scene]:
        # A context remembers which topics were mentioned, so each attempt needs a new one.
        story = StoryContext(run, t_fail, wrong)
        return with_suggestion(
            story, _make_scenes(story, opening, tracer.trace, violations=violations)
        )

    scenes = tracer.make_traced_scenes(make_scenes, candidates)
    scenes = with_grade(scenes, checks_of(scenario, log, run.tick), "run")
    yield lesson(scenes)
    if is_explained and (violations or any(map(_ends_badly, scenes))):
        yield lesson(_with_reasons(rerun, scenes, violations))


class _Tracer:
    """Finds the messages and answers (the *trace*) of the operations that a story shows."""

    def __init__(self, rerun: Rerun) -> None:
        self._rerun = rerun
        self._traces: dict[int, OperationTrace] = {}  # Keyed by transaction number.

    def trace(self, operation: OperationView) -> OperationTrace:
        """Return the operation's trace. It lacks the messages if it has not been traced yet."""
        return self._traces.get(operation.transaction) or trace_logged_operation(operation)

    def make_traced_scenes(
        self, make_scenes: Callable[[], list[Scene]], candidates: Sequence[OperationView]
    ) -> list[Scene]:
        """Return the result of `make_scenes`, once the operations in these scenes are traced.

        Tracing thousands of operations is slow. So we build the scenes without traces first, and
        trace only the operations that got a scene. The traces may give other operations a scene, so
        we repeat this. The last attempt traces all `candidates`, which could get a scene.
        """
        if len(candidates) <= _MAX_TRACED_AT_ONCE:
            wanted = candidates
        else:
            wanted = self._untraced(make_scenes())
        for attempt in range(3):
            cache = self._rerun.cache
            operations = (cache.operations[operation.transaction] for operation in wanted)
            self._traces |= trace_operations(self._rerun, operations)
            scenes = make_scenes()
            untraced = self._untraced(scenes)
            if not untraced:
                break
            wanted = untraced if attempt == 0 else candidates
        return scenes

    def _untraced(self, scenes: Sequence[Scene]) -> list[OperationView]:
        return [
            operation
            for scene in scenes
            for operation in scene.operations
            if operation.transaction not in self._traces
        ]


def _describe_wrong_answers(
    scenario: Scenario, run: StoryFacts, answers: AnswerTracker | None
) -> dict[int, str]:
    """Return a description of each wrong answer, by transaction number.

    `answers` has observed the run if the scenario has a workload, and is None otherwise.
    """
    properties = properties_of(scenario)
    if answers is not None and any(kind.name == "consistency" for kind in properties):
        return describe_mistakes(answers, run.operations)
    if Consistency in properties:
        return find_wrong_answers(run.operations)
    return {}


def _narratable_operations(story: StoryContext) -> list[OperationView]:
    return [
        operation
        for operation in story.operations
        if story.is_followed(operation) or operation.transaction in story.wrong
    ]


def _with_reasons(
    rerun: Rerun, scenes: Sequence[Scene], violations: Mapping[str, "ExplainedViolation"]
) -> list[Scene]:
    """Return `scenes` with the causes of violations and of bad outcomes added to their notes."""
    explained = list(scenes)
    for index, roots in violation_causes(scenes, violations).items():
        notes = [scenes[index].note, *_describe_root_causes(roots)]
        explained[index] = scenes[index]._replace(note=" ".join(notes).strip())
    transactions = [scene.operations[0].transaction for scene in scenes if _ends_badly(scene)]
    causes = outcome_causes(rerun, transactions) if transactions else {}
    return [_with_reason(scene, causes) for scene in explained]


def build_log_story(
    events: Iterable[AnyEvent], replicas: int, name: str, checks: Sequence[Check] = ()
) -> Lesson:
    """Return a lesson with a caption for each important event in an uploaded log.

    A log does not show messages, suspicions or causes, so the lesson has none of them. `checks` is
    the log's grade, which the last scene reports.
    """
    run = StoryFacts(Placement(replicas))
    first = None
    for event in events:
        if isinstance(event, CopyStored | CopyDropped):
            continue  # A log shows only some of the copies, so counts of copies would be wrong.
        run.on_event(event)
        if first is None and isinstance(event, TickEnded):
            first = opening_scene(run)
    story = StoryContext(run, t_fail=0, wrong=find_mistakes(run.operations))
    scenes = _make_scenes(story, first, trace_logged_operation, "The request fails.", checks)
    return _to_lesson(name, "", with_grade(scenes, checks, "log"), trace_logged_operation)


def _make_scenes(
    story: StoryContext,
    first: Scene | None,
    trace: TraceOperation,
    failure: str = "The request is refused.",
    checks: Sequence[Check] = (),
    violations: Mapping[str, "ExplainedViolation"] | None = None,
) -> list[Scene]:
    builder = WorkloadScenes if story.run.offered.workload else ClientScenes
    clients = builder(story, trace, failure)
    scenes = [
        *group_scenes(story),
        *node_scenes(story),
        *with_wrong_scenes(story, clients.scenes(), checks),
    ]
    scenes = with_counterexamples(scenes, violations or {})
    scenes.sort(key=lambda scene: scene.order)
    scenes.append(closing_scene(story))
    if first is not None:
        scenes.insert(0, first)
    return [_with_values(story, scene) for scene in _select_scenes(scenes)]


def _with_values(story: StoryContext, scene: Scene) -> Scene:
    """Return `scene` with the copies of the story's key, if it highlights that key."""
    if ("key", story.key) not in scene.highlights:
        return scene
    return scene._replace(values=tuple(story.values(scene.tick).items()))


def _select_scenes(found: Sequence[Scene]) -> list[Scene]:
    """Choose the most important of the `found` scenes, so that the story stays short.

    If the scene of a crash, leave or join is dropped, the next remaining scene mentions the change.
    Times and chapter titles are adjusted to fit the remaining scenes.
    """
    kept = _drop_least_important(found)
    left_out = [scene.change for scene in found if scene.change and scene not in kept]
    kept = _cut_short(kept)
    kept = _mention_changes(kept, left_out)
    return list(_start_after_previous(_mark_continued_chapters(kept)))


def _drop_least_important(scenes: Sequence[Scene]) -> list[Scene]:
    """Drop scenes until `_MAX_SCENES` is met. Among scenes of equal weight, the latest go first."""
    kept = [scene for scene in scenes if scene.weight != OMITTED]
    for weight, limit in _MAX_SCENES.items():
        counted = sum(not scene.is_narration for scene in kept)
        excess = max(0, counted - limit)
        latest_first = [i for i in reversed(range(len(kept))) if kept[i].weight == weight]
        dropped = set(latest_first[:excess])
        kept = [scene for i, scene in enumerate(kept) if i not in dropped]
    return kept


def _mention_changes(scenes: Sequence[Scene], changes: Iterable[GroupChange]) -> list[Scene]:
    """Return `scenes`, with each of `changes` mentioned in the first scene that ends after it."""
    changes_by_index: dict[int, list[GroupChange]] = {}
    for change in changes:
        index = next(i for i, scene in enumerate(scenes) if scene.tick > change.tick)
        changes_by_index.setdefault(index, []).append(change)
    result = list(scenes)
    for index, skipped in changes_by_index.items():
        scene = scenes[index]
        notes = [scene.note, _describe_skipped_changes(skipped)]
        # The note of the last scene sums up the run, so there the mention goes before it.
        if scene is scenes[-1]:
            notes.reverse()
        result[index] = scene._replace(note=" ".join(filter(None, notes)))
    return result


def _start_after_previous(scenes: Iterable[Scene]) -> Iterator[Scene]:
    """Yield the scenes, so that those without operations do not replay the scene before them."""
    previous_end = 0
    for scene in scenes:
        if scene.operations:
            yield scene
        else:
            yield scene._replace(since=min(scene.tick, max(scene.since, previous_end)))
        previous_end = scene.tick


def _cut_short(scenes: Sequence[Scene]) -> list[Scene]:
    """Shorten scenes so that their end ticks never decrease: 5, 9, 7 becomes 5, 7, 7.

    A shortened scene loses the second part of its caption (`note`), which describes the old end.
    """
    ends = list(accumulate((scene.tick for scene in reversed(scenes)), min))
    ends.reverse()
    return [
        scene if scene.tick == end else scene._replace(tick=end, note="")
        for scene, end in zip(scenes, ends, strict=True)
    ]


def _mark_continued_chapters(scenes: Iterable[Scene]) -> Iterator[Scene]:
    """Yield the scenes, adding the title "X, continued" where they return to a chapter X."""
    chapter = ""
    for scene in scenes:
        if scene.part_of not in ("", chapter):
            chapter = scene.part_of
            yield scene._replace(chapter=f"{chapter}, continued")
        else:
            chapter = scene.chapter or chapter
            yield scene


def _describe_skipped_changes(changes: Iterable[GroupChange]) -> str:
    """Return a sentence such as `In the meantime peer 3 has crashed and come back.`"""
    done: dict[int, list[str]] = {}  # Keyed by peer.
    for change in changes:
        for peer in change.peers:
            done.setdefault(peer, []).append(_PARTICIPLES[change.what])
    peers: dict[str, list[int]] = {}  # Keyed by what the peers have done.
    for peer, verbs in done.items():
        peers.setdefault(" and ".join(verbs[-2:]), []).append(peer)
    clauses = [f"{name_peers(group)} {verb(len(group))} {verbs}" for verbs, group in peers.items()]
    return f"In the meantime {join_words(clauses)}."


def _ends_badly(scene: Scene) -> bool:
    if not scene.reveals_outcome or len(scene.operations) != 1:
        return False
    return scene.operations[0].outcome != "success" or scene.is_wrong


def _with_reason(scene: Scene, causes: Mapping[int, OutcomeCauses]) -> Scene:
    """Return `scene` with an explanation added if its operation failed or got a wrong answer.

    `causes` maps the number of an operation to the causes of its outcome.
    """
    if not _ends_badly(scene):
        return scene
    found = causes.get(scene.operations[0].transaction)
    if not found:
        return scene
    notes = [scene.note, *_describe_causes(found, scene.is_wrong)]
    return scene._replace(note=" ".join(notes).strip())


def _describe_root_causes(roots: Iterable[Incident]) -> Iterator[str]:
    fault_clauses = []
    peers_by_verb: dict[str, list[int]] = {}
    for cause in roots:
        if fault := cause.fault:
            fault_clauses.append(fault.format_sentence(fault.says))
        elif cause.peer is not None:
            did = {"leaving": "left", "returned": "came back"}.get(cause.kind, cause.kind)
            peers_by_verb.setdefault(did, []).append(cause.peer)
    verbs_by_peers: dict[str, list[str]] = {}  # Keyed by a phrase that names the peers.
    for did, peers in peers_by_verb.items():
        verbs_by_peers.setdefault(name_peers(sorted(set(peers))), []).append(did)
    peer_clauses = [f"{who} {join_words(verbs)}" for who, verbs in verbs_by_peers.items()]
    clauses = peer_clauses + fault_clauses
    if clauses:
        # Semicolons keep the clauses apart if a clause contains "and" itself.
        has_lists = len(clauses) > 1 and any(len(verbs) > 1 for verbs in verbs_by_peers.values())
        reason = "; ".join(clauses) if has_lists else join_words(clauses)
        yield f"The reason: {reason}."


def _describe_causes(outcome: OutcomeCauses, is_wrong: bool) -> Iterator[str]:
    yield from _describe_root_causes(outcome.faults)
    if outcome.over is not None:
        yield (
            f"That cause had ended by tick {outcome.over}, so the peers had enough time to recover."
        )
    yield from outcome.decided
    if outcome.faults and is_wrong:
        yield "Without that cause, the answer would have been right."
    elif outcome.otherwise is not None and outcome.otherwise.outcome == "success":
        yield "Without that cause, the request would have succeeded."


def _to_lesson(name: str, conf: str, scenes: Sequence[Scene], trace: TraceOperation) -> Lesson:
    steps = []
    for scene, following in zip(scenes, [*scenes[1:], None], strict=True):
        highlights = [Highlight(kind, str(what)) for kind, what in scene.highlights]  # type: ignore[arg-type]
        highlights += [
            Highlight("operation", str(operation.transaction)) for operation in scene.operations
        ]
        steps.append(
            LessonStep(
                scene.tick,
                "\n\n".join(filter(None, [scene.title, scene.note])),
                highlights,
                _question(scene, following) if conf else None,
                scene.chapter,
                min(scene.since, scene.tick),
                [trace(operation) for operation in scene.operations],
                wrong=scene.is_wrong,
                suggest=scene.suggest,
                values=scene.values,
                offers=button_labels(scene.suggest),
            )
        )
    return Lesson(name, name, "", max(1, len(steps) // 4), conf, steps, "story")


def story_to_toml(lesson: Lesson) -> str:
    """Return a story as the text of a lesson file, so that a teacher can edit it."""
    steps = []
    for step, following in zip(lesson.steps, [*lesson.steps[1:], None], strict=True):
        question = None
        if step.question and following:
            [operation] = [
                highlight.what
                for highlight in following.highlights
                if highlight.kind == "operation"
            ]
            choices = [
                ChoiceSource(choice.text, f"operation {operation} {end}", choice.because)
                for choice, end in zip(step.question.choices, _OUTCOME_VERBS.values(), strict=True)
            ]
            question = QuestionSource(step.question.ask, choices)
        highlights = [f"{highlight.kind} {highlight.what}" for highlight in step.highlights]
        span = 0 if step.since is None else step.tick - step.since
        # A lesson file would read braces as placeholders, and rejects hard-coded tick numbers.
        text = re.sub(r" at tick \d+", "", step.text).translate({ord("{"): "(", ord("}"): ")"})
        wait = f"tick {step.tick}"
        steps.append(
            StepSource(
                text,
                wait,
                "",
                step.chapter,
                span,
                highlights,
                question,
                "",
                step.wrong,
                step.suggest,
            )
        )
    summary = "This story was made from a run. You can change any part of it."
    return format_source(
        LessonSource(lesson.title, summary, lesson.minutes, lesson.conf, steps, form="story")
    )


#: The verb for each outcome in a lesson condition, as in "operation 3 times out".
_OUTCOME_VERBS = {end: OUTCOME_WORDS[end].present for end in ("success", "failure", "timeout")}


def _question(scene: Scene, following: Scene | None) -> QuizQuestion | None:
    """Return a quiz question for `scene` that asks how a client operation will end, or None.

    There is a question only if all of these are true:

    - The `following` scene reveals the outcome of exactly one operation, and begins no new chapter.
    - That operation has not ended yet in `scene`.
    - It ends with a correct result, a refusal or a timeout, which are the three choices.
    """
    if following is None or not following.reveals_outcome or len(following.operations) != 1:
        return None
    if following.chapter or following.is_wrong:
        return None
    [operation] = following.operations
    if scene.tick > (operation.ended or 0) or operation.outcome == "lost":
        return None
    ask = "What answer will the client get?"
    if operation not in scene.operations:
        when = "Next" if operation.started >= scene.tick else "Meanwhile"
        ask = f"{when}, a client {describe_request(operation)}. {ask}"
    if operation.writes:
        success = "The operation succeeded"
    elif operation.request:
        success = "A result"
    else:
        success = f"The value of {quote_names(operation.key)}"
    answers = [success, "The operation failed", "No answer in time"]
    choices = [
        Choice(text, end == operation.outcome, following.title)
        for text, end in zip(answers, _OUTCOME_VERBS, strict=True)
    ]
    return QuizQuestion(ask, choices)

"""Write captions about wrong answers, violated properties and failed grading checks in a run."""

from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Sequence

from msgspec.structs import replace

from ringscope.actions.operations import OPERATIONS
from ringscope.analysis.stories.client_scenes import describe_request
from ringscope.analysis.stories.scene import MAJOR, Scene, StoryContext, outcome_scene
from ringscope.checking.course.report import Check
from ringscope.checking.history.operations import OperationView
from ringscope.checking.properties import PropertyChange
from ringscope.checking.properties.single_copy import Call
from ringscope.checking.properties.wrong_answers import check_answers
from ringscope.support.phrasing import capitalize, count, escape_undecoded, pluralize, quote_names

#: The first this many wrong answers get a scene, as do all that cost points. The closing scene
#: counts all wrong answers.
_MAX_WRONG_SCENES = 3


def find_wrong_answers(operations: Iterable[OperationView]) -> dict[int, str]:
    """Return a description of each answer that contradicts other answers, by transaction number."""
    calls: dict[str, list[Call]] = defaultdict(list)
    for op in operations:
        request = op.transaction, op.coordinator, op.kind, op.value
        calls[op.key].append(Call(*request, op.started, op.ended, op.outcome, op.operands))
    return {
        transaction: f"{_describe_answer(wrong.call)} {wrong.describe('`')}"
        for key_calls in calls.values()
        for transaction, wrong in check_answers(key_calls).wrong.items()
    }


def _describe_answer(call: Call) -> str:
    if call.returns:
        return f"It gets {quote_names(call.value)}."
    if call.outcome == "success":
        return "The client is told that the request succeeded."
    return f"The client is told that the key {OPERATIONS[call.kind].refusal}."


def find_mistakes(operations: Sequence[OperationView]) -> dict[int, str]:
    """Return a description of each wrong answer in a log, by transaction number.

    An answer is wrong if it contradicts other answers, or if it does not match the number of
    replicas that said yes.
    """
    # In a log, a timeout looks like a failure, so treat failures as timeouts. Skip keys that are
    # created more than once, because the course lets a create overwrite a key.
    created = Counter(op.key for op in operations if not OPERATIONS[op.kind].needs_key)
    found = find_wrong_answers(
        replace(op, outcome="timeout") if op.outcome == "failure" else op
        for op in operations
        if created[op.key] <= 1
    )
    for operation in operations:
        if mistake := _describe_miscounted_quorum(operation):
            found[operation.transaction] = mistake
    return found


def _describe_miscounted_quorum(operation: OperationView) -> str:
    """Describe how the outcome contradicts the number of replicas that said yes, or return ""."""
    last_tick = operation.ended or 0
    # A reply takes a tick to arrive, so a reply in the last tick cannot have prevented a failure.
    # It does count for a success, because a program may handle its own reply at once.
    if operation.outcome == "failure":
        last_tick -= 1
    agreeing = {
        answer.peer for answer in operation.answers if answer.ok and answer.tick <= last_tick
    }
    has_quorum = len(agreeing) >= operation.quorum
    replicas = count(len(agreeing), "replica")
    clause = f"{replicas} reported success, but the client was told that the request"
    if operation.outcome == "failure" and has_quorum:
        return f"{capitalize(clause)} failed."
    if operation.outcome == "success" and operation.answers and not has_quorum:
        return f"Only {clause} succeeded." if agreeing else f"{capitalize(clause)} succeeded."
    return ""


def with_wrong_scenes(
    story: StoryContext, scenes: Iterable[Scene], checks: Sequence[Check]
) -> Iterator[Scene]:
    """Yield the captioned steps `scenes` of client operations, plus steps on what went wrong.

    - The step of a wrong answer is dropped. The first three, and any that cost points, are
      explained.
    - A failed grading check gets its own step, unless it is about a wrong answer.
    - If no answer is wrong, a violated property may get a step.
    """
    for scene in scenes:
        if len(scene.operations) != 1 or scene.operations[0].transaction not in story.wrong:
            yield scene
    wrong = [operation for operation in story.operations if operation.transaction in story.wrong]
    if not wrong:
        yield from _violation_scenes(story)
    costs: dict[OperationView, list[Check]] = {
        operation: [] for operation in wrong[:_MAX_WRONG_SCENES]
    }
    for check in checks:
        if check.passed is not False:
            continue
        if operation := next((op for op in wrong if _is_about(check, op)), None):
            costs.setdefault(operation, []).append(check)
        else:
            yield _failed_check_scene(check, story.run.tick)
    for operation, failed_checks in costs.items():
        yield _wrong_answer_scene(operation, story.wrong[operation.transaction], failed_checks)


def _wrong_answer_scene(
    operation: OperationView, mistake: str, failed_checks: Sequence[Check]
) -> Scene:
    note = ""
    if failed_checks:
        note = f"{_describe_cost(failed_checks)} {escape_undecoded(failed_checks[0].reason)}"
    title = f"A client {describe_request(operation)}. {mistake}"
    scene = outcome_scene(operation, title, note, MAJOR, (("key", operation.key),))
    return scene._replace(is_wrong=True)


def _violation_scenes(story: StoryContext) -> Iterator[Scene]:
    """Yield a scene about the first property that stays violated until the end, if there is one.

    The properties `accuracy`, `code` and `invariant` are skipped, as they have their own scenes.
    """
    monitor = story.run.properties
    if not monitor:
        return
    lasting: dict[str, PropertyChange] = {}
    for change in monitor.changes:
        # False removals, exceptions and invariant violations have their own scenes.
        if change.standing == "violated" and change.name not in ("accuracy", "code", "invariant"):
            lasting.setdefault(change.name, change)
        else:
            lasting.pop(change.name, None)
    if not lasting:
        return
    first = next(iter(lasting.values()))
    key = f" for {quote_names(first.key)}" if first.key else ""
    title = f"Something has gone wrong. The property {first.name} is violated{key}."
    note = f"The property says: {monitor.rule_of(first.name)}"
    if first.name == "eventually":
        title = f"Something has gone wrong. {first.text}"
    elif story.run.offered.needs_fault_free_period:
        note += f" {first.text}"
    time = min(first.tick, story.run.tick - 1)
    shown = (("key", first.key),) if first.key else ()
    yield Scene(time, time, title, note, MAJOR, "", shown, is_wrong=True, violates=first.name)


def _is_about(check: Check, operation: OperationView) -> bool:
    """Return whether the check's evidence includes the log line that started the operation."""
    words = {operation.kind.upper(), "OPERATION", operation.key}
    lines = (line.text for line in check.evidence if line.tick == operation.started)
    return check.id.startswith(operation.kind) and any(words <= set(text.split()) for text in lines)


def _failed_check_scene(check: Check, end: int) -> Scene:
    """Return a scene that reports a failed grading check. It is placed before time `end`."""
    failed_at = end if check.tick is None else check.tick + 1
    time = max(0, min(end - 1, failed_at))
    title = f"The log fails the check “{check.title}”. {_describe_cost([check])}"
    why = check.explanation
    note = why.causes[0] if why and why.specific else check.reason
    return Scene(time, time, title, escape_undecoded(note), MAJOR, is_wrong=True)


def _describe_cost(checks: Iterable[Check]) -> str:
    return f"This costs {pluralize(sum(check.max - check.points for check in checks), 'point')}."

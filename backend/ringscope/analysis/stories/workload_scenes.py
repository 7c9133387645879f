"""Write the captions that narrate a run's custom client requests (its workload) and answers."""

from collections.abc import Iterable, Iterator

from ringscope.analysis.stories.client_scenes import ClientScenes, describe_request
from ringscope.analysis.stories.scene import MINOR, NORMAL, Scene, outcome_scene
from ringscope.checking.history.operations import OperationView
from ringscope.checking.properties.answers import AnswerTracker
from ringscope.support.phrasing import capitalize, quote_names
from ringscope.workloads.answers import shown_answer

#: At most this many unanswered requests get a scene. The closing scene counts all of them.
_MAX_UNANSWERED = 4


class WorkloadScenes(ClientScenes):
    """Builds the scenes that show a workload's requests and their answers.

    A scene that repeats an earlier result is marked as less important.
    """

    def scenes(self) -> Iterator[Scene]:
        """Yield the scenes in the order of the operations."""
        story = self._story
        unanswered = 0
        seen: set[tuple[str, str | None, str | None]] = set()
        for operation in filter(story.is_followed, story.operations):
            if operation.outcome in ("success", "failure"):
                result = operation.kind, operation.outcome, operation.value
                title = f"A client {describe_request(operation)}. {_describe_answer(operation)}"
                weight = MINOR if result in seen else NORMAL
                seen.add(result)
                yield outcome_scene(operation, title, "", weight, story.highlights())
            elif operation.outcome and unanswered < _MAX_UNANSWERED:
                unanswered += 1
                yield from self._unsuccessful(operation, is_repeated=False)


def describe_mistakes(
    answers: AnswerTracker, operations: Iterable[OperationView]
) -> dict[int, str]:
    """Return a description of each answer that the workload forbids, by transaction number."""
    found = {}
    for operation in operations:
        if mistake := answers.objects[operation.key].mistakes.get(operation.transaction):
            reason = capitalize(mistake.reason)
            found[operation.transaction] = f"{_describe_answer(operation)} That is wrong. {reason}"
    return found


def _describe_answer(operation: OperationView) -> str:
    if operation.outcome == "failure":
        return "The request is refused."
    if operation.value is None:
        return "The client is told that the request succeeded."
    return f"It gets {quote_names(shown_answer(operation.value))}."

"""Stages, which are groups of detectors that run together.

A detector is a function that yields the causes of one particular problem for a check that lost
points. There is one kind of stage for each kind of input: the whole log, a live run, or a single
request.
"""

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import NamedTuple

from ringscope.grading.advice.live_run import LiveRun
from ringscope.grading.advice.lost_check import LossCause, LostCheck
from ringscope.grading.dbg_log.course_log import LoggedRequest

type LogDetector = Callable[[LostCheck], Iterator[LossCause]]
type LiveDetector = Callable[[LostCheck, LiveRun], Iterator[LossCause]]
#: A detector for a single request. The string describes the request, for use in messages.
type RequestDetector = Callable[[LostCheck, LoggedRequest, str], Iterator[LossCause]]


class Found(NamedTuple):
    """A cause, together with the id of the detector that found it."""

    detector: str
    cause: LossCause


def id_of(detector: Callable[..., Iterator[LossCause]]) -> str:
    """Return a detector's id, which is its function name with hyphens for underscores.

    Stored grades contain these ids, so a detector function must never be renamed.
    """
    return detector.__name__.replace("_", "-")


@dataclass(frozen=True)
class Stage[D: (LogDetector, LiveDetector, RequestDetector)]:
    """A group of detectors (functions that diagnose lost points) that run in order on a check.

    Attributes:
        applies: Returns whether the stage should run for a check.
        detectors: Maps each detector to the checks that it explains, such as "join". An empty
            sequence means all checks.
        settles: Whether to stop diagnosing as soon as this stage finds a cause. Further causes
            would only be consequences or guesses.
        besides: One more stage to run after `settles` has stopped the diagnosis.
    """

    applies: Callable[[LostCheck], bool]
    detectors: Mapping[D, Sequence[str]]
    settles: bool = False
    besides: "LogStage | None" = None

    def causes(self, lost: LostCheck, live: LiveRun | None) -> Iterator[Found]:
        """Lazily yield diagnoses of the failed check `lost`. `live` is its run, if recorded."""
        raise NotImplementedError

    def _select_detectors(self, lost: LostCheck, of_any_part: bool = False) -> list[D]:
        if not self.applies(lost):
            return []
        return [
            detector
            for detector, parts in self.detectors.items()
            if of_any_part or not parts or lost.part in parts
        ]


class LogStage(Stage[LogDetector]):
    """A group of functions that search the whole log for the causes of lost points."""

    def causes(self, lost: LostCheck, live: LiveRun | None) -> Iterator[Found]:
        """Yield the causes that the detectors find in the log. `live` is not used."""
        for detector in self._select_detectors(lost):
            yield from (Found(id_of(detector), cause) for cause in detector(lost))


class LiveStage(Stage[LiveDetector]):
    """A group of functions that search a recorded run of the code for the causes of lost points."""

    def causes(self, lost: LostCheck, live: LiveRun | None) -> Iterator[Found]:
        """Yield the causes that the detectors find in the recorded run `live`.

        Nothing is yielded without such a run, or if the user added faults to it.
        """
        if live is not None and live.is_plain:
            for detector in self._select_detectors(lost):
                yield from (Found(id_of(detector), cause) for cause in detector(lost, live))


@dataclass(frozen=True, kw_only=True)
class RequestStage(Stage[RequestDetector]):
    """A group of functions that search single client requests for the causes of lost points.

    `requests` selects the requests to examine. For a check of the course's official grader, all the
    functions run. For other checks, only those listed for that check do.
    """

    requests: Callable[[LostCheck], list[tuple[LoggedRequest, str]]]

    def causes(self, lost: LostCheck, live: LiveRun | None) -> Iterator[Found]:
        """Yield the causes that the detectors find in single requests, at most one per detector.

        If a detector matches several requests, their causes are merged. Later detectors skip those
        requests, since they would only find consequences.
        """
        detectors = self._select_detectors(lost, of_any_part=lost.is_official)
        left = self.requests(lost) if detectors else []
        for detector in detectors:
            found = [
                (request, cause)
                for request, name in left
                for cause in detector(lost, request, name)
            ]
            if found:
                explained = {id(request) for request, _ in found}
                left = [(request, name) for request, name in left if id(request) not in explained]
                yield Found(id_of(detector), _merge([cause for _, cause in found]))


def _merge(causes: Sequence[LossCause]) -> LossCause:
    first, *others = causes
    finding = first.finding
    if others:
        noun = "operation" if len(others) == 1 else "operations"
        finding += f" The same problem affects {len(others)} more {noun}."
    return LossCause(
        first.defect,
        finding,
        list(dict.fromkeys(reason for cause in causes for reason in cause.reasons)),
        [line for cause in causes for line in cause.lines],
        sorted({peer for cause in causes for peer in cause.peers}),
        dict.fromkeys(key for cause in causes for key in cause.keys),
        first.key_lines,
        kind=first.kind,
    )

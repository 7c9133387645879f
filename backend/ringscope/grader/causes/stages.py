"""The three kinds of detectors, and how a stage of each kind is asked.

A detector is a function that yields the causes of one sort which it finds for a lost check.
"""

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Generic, NamedTuple, TypeVar

from ringscope.grader.causes.live_run import LiveRun
from ringscope.grader.causes.lost_check import LossCause, LostCheck
from ringscope.grader.logs.course_log import LoggedRequest

LogDetector = Callable[[LostCheck], Iterator[LossCause]]
LiveDetector = Callable[[LostCheck, LiveRun], Iterator[LossCause]]
#: Finds what is wrong with one request; the text is the name of the request in sentences.
RequestDetector = Callable[[LostCheck, LoggedRequest, str], Iterator[LossCause]]
D = TypeVar("D", LogDetector, LiveDetector, RequestDetector)


class Found(NamedTuple):
    """A cause, and the id of its detector."""

    detector: str
    cause: LossCause


def id_of(detector: Callable[..., Iterator[LossCause]]) -> str:
    """Return the id of a detector.  Grades contain it, so its function keeps its name."""
    return detector.__name__.replace("_", "-")


@dataclass(frozen=True)
class Stage(Generic[D]):
    """Detectors that are asked one after the other, if the stage `applies` to a lost check.

    detectors: each with the parts of checks that it explains; none: it explains all.
    settles: its first cause is the only one, since later ones would be consequences or guesses.
    besides: is asked even then.
    """

    applies: Callable[[LostCheck], bool]
    detectors: Mapping[D, Sequence[str]]
    settles: bool = False
    besides: "LogStage | None" = None

    def causes(self, lost: LostCheck, live: LiveRun | None) -> Iterator[Found]:
        """Yield the causes that its detectors find; each is asked only when its turn comes."""
        raise NotImplementedError

    def _asked(self, lost: LostCheck, of_any_part: bool = False) -> list[D]:
        return [
            detector
            for detector, parts in (self.detectors.items() if self.applies(lost) else ())
            if of_any_part or not parts or lost.part in parts
        ]


class LogStage(Stage[LogDetector]):
    """Its detectors look at the whole log."""

    def causes(self, lost: LostCheck, live: LiveRun | None) -> Iterator[Found]:
        """Yield the causes in the log."""
        for detector in self._asked(lost):
            yield from (Found(id_of(detector), cause) for cause in detector(lost))


class LiveStage(Stage[LiveDetector]):
    """Its detectors look at the run that wrote the log."""

    def causes(self, lost: LostCheck, live: LiveRun | None) -> Iterator[Found]:
        """Yield the causes in the run; none if there is only a log, or a user has disturbed it."""
        if live is not None and live.is_plain:
            for detector in self._asked(lost):
                yield from (Found(id_of(detector), cause) for cause in detector(lost, live))


@dataclass(frozen=True, kw_only=True)
class RequestStage(Stage[RequestDetector]):
    """Its detectors look at single `requests`.  Each of them explains all official checks."""

    requests: Callable[[LostCheck], list[tuple[LoggedRequest, str]]]

    def causes(self, lost: LostCheck, live: LiveRun | None) -> Iterator[Found]:
        """Yield at most one cause for each detector, worded for the first of its requests.

        A request in which one finds something is not passed on, as others would find consequences.
        """
        detectors = self._asked(lost, of_any_part=lost.is_official)
        left = self.requests(lost) if detectors else []
        for detector in detectors:
            found = [(one, cause) for one, name in left for cause in detector(lost, one, name)]
            if found:
                explained = {id(one) for one, _ in found}
                left = [(one, name) for one, name in left if id(one) not in explained]
                yield Found(id_of(detector), _merge([cause for _, cause in found]))


def _merge(causes: Sequence[LossCause]) -> LossCause:
    first, *others = causes
    finding = first.finding
    if others:
        what = "operation" if len(others) == 1 else "operations"
        finding += f" The same goes for {len(others)} more {what}."
    return LossCause(
        first.defect,
        finding,
        list(dict.fromkeys(reason for cause in causes for reason in cause.reasons)),
        [line for cause in causes for line in cause.lines],
        sorted({peer for cause in causes for peer in cause.peers}),
        dict.fromkeys(key for cause in causes for key in cause.keys),
        first.telling,
        kind=first.kind,
    )

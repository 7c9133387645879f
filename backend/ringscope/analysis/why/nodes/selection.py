"""Record which handler calls a story shows, and which of them are essential.

The rules in `story` and `story_rules` add calls to a `Selection`, and never remove one. Then
`story_steps` describes the finished selection.
"""

from collections import defaultdict
from collections.abc import Iterable
from typing import NamedTuple

from msgspec.structs import replace

from ringscope.analysis.why.nodes.code_lines import CodeLine
from ringscope.analysis.why.nodes.data_flow import DataFlow
from ringscope.analysis.why.nodes.handler_calls import HandlerCall, SentMessage
from ringscope.analysis.why.nodes.handler_steps import call_fact
from ringscope.analysis.why.nodes.suspects import Ranking
from ringscope.analysis.why.nodes.writes import Write

#: How many calls at the top of the ranking count as suspects.
SUSPECTS = 3
#: A story with fewer steps about calls than this is still quick to read.
_SHORT_STEPS = 8


class Selection:
    """The handler calls that have been selected for a story so far.

    A call that is *kept* is essential. A call that is only *added* is a detail, which a short
    explanation may leave out.

    Attributes:
        steps: For each step, the call that was selected, and the calls that the step describes.
            These are that call and the calls of other peers that did the same in the same tick.
        essential: The kept calls, in the order of keeping. Each has those of its writes that the
            violation is about, if any.
    """

    def __init__(self, flow: DataFlow, ranking: Ranking) -> None:
        self.flow = flow
        self.ranking = ranking
        self.steps: dict[HandlerCall, list[HandlerCall]] = {}
        self.essential: dict[HandlerCall, list[Write]] = {}
        self._by_tick: dict[int, list[HandlerCall]] = defaultdict(list)
        for call in flow.calls:
            self._by_tick[call.tick].append(call)

    # --- what has been selected -------------------------------------------------------------------

    @property
    def calls(self) -> list[HandlerCall]:
        """The calls that the steps describe."""
        return [call for alike in self.steps.values() for call in alike]

    @property
    def spare_steps(self) -> int:
        """The number of steps until the story is no longer short. It may be negative."""
        return _SHORT_STEPS - len(self.steps)

    @property
    def is_short(self) -> bool:
        """Whether the story has fewer steps than a short story may have."""
        return self.spare_steps > 0

    def has_essential(self, calls: Iterable[HandlerCall]) -> bool:
        """Return whether any of `calls` is essential."""
        return any(call in self.essential for call in calls)

    def has_new_path(self, call: HandlerCall) -> bool:
        """Return whether `call` ran other lines than each essential call."""
        return _path(call) not in map(_path, self.essential)

    def with_shown_sender(self, messages: Iterable[SentMessage]) -> list[SentMessage]:
        """Return the `messages` of essential calls, or of any shown call if none is essential."""
        senders = self.essential or set(self.calls)
        return [message for message in messages if message.sender in senders]

    def find_best(self, calls: Iterable[HandlerCall]) -> HandlerCall | None:
        """Return the most suspicious of `calls` that has no step of its own yet."""
        return next(self.ranking.best_of(calls), None)

    # --- selecting more ---------------------------------------------------------------------------

    def add(self, call: HandlerCall) -> None:
        """Add a step for `call`, unless a step already describes it."""
        if not any(call in alike for alike in self.steps.values()):
            self.steps[call] = self._alike(call)
            self.ranking.mark_as_shown(call)

    def keep(self, *calls: HandlerCall | None) -> None:
        """Add `calls` and make them essential. None is skipped."""
        for call in filter(None, calls):
            self.essential.setdefault(call, [])
            self.add(call)

    def keep_write(self, write: Write) -> None:
        """Keep the call that made `write`, which the violation is about."""
        self.keep(write.call)
        self.essential[write.call].append(write)

    def keep_best_new(self, calls: Iterable[HandlerCall]) -> None:
        """Keep the most suspicious of those `calls` that ran other lines than each kept call."""
        paths = set(map(_path, self.essential))
        self.keep(self.find_best(call for call in calls if _path(call) not in paths))

    def _alike(self, call: HandlerCall) -> list[HandlerCall]:
        """Return `call` and the calls of other peers that did the same in the same tick."""
        fact = replace(call_fact(call), peers=())
        by_peer = {}
        for other in self._by_tick[call.tick]:
            has_same_timers = other.timers == call.timers and other.cancelled == call.cancelled
            is_similar = other.name == call.name and has_same_timers
            if is_similar and replace(call_fact(other), peers=()) == fact:
                by_peer[other.peer] = other
        by_peer[call.peer] = call
        return list(by_peer.values())


class _CodePath(NamedTuple):
    """The code that a call ran. A second call with the same path shows the reader little."""

    handler: str
    is_restart: bool
    lines: frozenset[CodeLine]


def _path(call: HandlerCall) -> _CodePath:
    return _CodePath(call.name, call.is_restart, frozenset(call.lines))

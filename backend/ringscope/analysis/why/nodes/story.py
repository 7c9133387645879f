"""Select the handler calls of a run that explain a violation: its *story*.

The violation is a wrong answer, a false invariant or a stuck peer. The *essential* calls are found
by following its values back (see the module `data_flow`). The full story adds the calls that look
most suspicious (see `suspects`). This code knows nothing about the protocol, so a suspicious call
is only a hint about where to look.

The story shows these calls:

- For an invariant: The last write of each value that makes it false, the call that sent the message
  or set the timer, and the calls that copied the value. Also a call that skipped this write,
  although the same step on another peer made it. For a sum, the last message that its handler
  ignored.
- For a wrong answer: The calls that the wrong value came through, and those that stored, confirmed,
  ignored or removed the right value.
- For an exception: The failed call, its sender, and the last writes of the values in the failed
  line.
- For a liveness condition, or no answer: The last progress, and the calls after which no message or
  timer followed. For a condition, also the call at which the last message of a stuck peer stopped.

If a handler only stores a message, and `tick` or a timer acts on it later, *Why?* still follows the
message to its sender. It adds calls that a root cause affected, such as a restart, or a late
message and one that overtook it. It also adds a few other calls that the violation depends on, and
the writes of a variable between two that it shows. It shows all these steps, even if they need
more than the usual 150 words.

`Story` collects the calls in a `Selection`. The rules that look for causes are in `story_rules`,
and `story_steps` describes the selected calls.
"""

from collections.abc import Collection, Container, Iterable, Iterator, Mapping, Sequence
from itertools import islice

from ringscope.analysis.why.causes import CauseTracker
from ringscope.analysis.why.explanation import ExplanationStep
from ringscope.analysis.why.nodes.data_flow import DataFlow, find_sender, is_first_start
from ringscope.analysis.why.nodes.handler_calls import HandlerCall, HandlerTracker, SentMessage
from ringscope.analysis.why.nodes.selection import SUSPECTS, Selection
from ringscope.analysis.why.nodes.story_rules import (
    calls_affected_by,
    keep_causes_of_stuck_run,
    keep_causes_of_wrong_value,
    keep_skipped_writes,
    messages_blocked_by,
    only_forwards,
)
from ringscope.analysis.why.nodes.story_steps import Timeline
from ringscope.analysis.why.nodes.suspects import Ranking
from ringscope.analysis.why.nodes.writes import Write
from ringscope.checking.history.incidents import Incident
from ringscope.checking.history.message_tracker import TracedMessage
from ringscope.events import OperationStarted
from ringscope.simulation.rerun import Rerun

#: Details fill a story up to this many steps about calls.
STEPS = 12
#: A story looks back `_PEER_TICKS` ticks divided by the number of peers, but at least `_MIN_TICKS`.
_PEER_TICKS = 4_000
_MIN_TICKS = 40
#: With more peers than this, only the peers that show the violation are recorded in detail.
_ALL_DETAILED = 30


def story_ticks(rerun: Rerun, last: int) -> range:
    """Return the range of ticks to record for an explanation that ends in tick `last`."""
    return range(max(0, last - max(_MIN_TICKS, _PEER_TICKS // rerun.scenario.peers)), last + 1)


def record_story(rerun: Rerun, ticks: Collection[int], peers: Collection[int]) -> HandlerTracker:
    """Compute the run again, and record the handler calls in `ticks` with their lines.

    In a large group, variables and lines are recorded in detail only for `peers`.
    """
    size = rerun.scenario.peers
    detailed = range(2 * _ALL_DETAILED) if size <= _ALL_DETAILED else peers
    handlers = HandlerTracker(ticks, detailed, with_lines=True)
    handlers.run(rerun, max(ticks) + 1)
    return handlers


class Story:
    """Selects the few handler calls to show in the explanation of a violation.

    Add the essential calls with the `keep` methods. Then `steps` adds the most suspicious other
    calls as details, up to a total of `STEPS`.

    Args:
        flow: The data flow of all candidate calls.
        symptoms: The calls in which the violation becomes visible, the most important first.
        written: Values that should have been kept, as text. A call that removes one is suspicious.
        is_stuck: Whether something failed to happen. Then calls that sent nothing rank higher.
        aside: Calls that are unrelated to the violation, and so are not ranked.
    """

    def __init__(
        self,
        operations: Mapping[int, OperationStarted],
        flow: DataFlow,
        symptoms: Sequence[HandlerCall],
        written: Collection[str] = (),
        is_stuck: bool = False,
        aside: Container[HandlerCall] = (),
    ) -> None:
        self._selection = Selection(flow, Ranking(flow, symptoms, written, is_stuck, aside))
        self._operations = operations
        self._symptoms = symptoms
        self._is_stuck = is_stuck
        # All messages that a root cause stopped, whether the story shows their senders or not.
        self._blocked: list[SentMessage] = []

    @property
    def is_short(self) -> bool:
        """Whether there is space for calls that only may have contributed to the violation."""
        return self._selection.is_short

    @property
    def missed(self) -> list[TracedMessage]:
        """The messages from the essential calls that a fault stopped, as found by `show_causes`."""
        return [message.traced for message in self._selection.with_shown_sender(self._blocked)]

    # --- essential calls --------------------------------------------------------------------------

    def keep(self, calls: Iterable[HandlerCall | None]) -> None:
        """Select `calls` as essential, however long the explanation becomes."""
        for call in calls:
            self._selection.keep(call)

    def keep_new(self, calls: Iterable[HandlerCall | None]) -> None:
        """Keep those of `calls` that ran other lines than each call kept so far."""
        for call in calls:
            if call and self._selection.has_new_path(call):
                self.keep([call])

    def keep_writes(self, writes: Iterable[Write]) -> None:
        """Keep the calls that made `writes`, and their triggers. Initial values are skipped."""
        flow = self._selection.flow
        for write in writes:
            if is_first_start(write.call):
                continue
            self._selection.keep_write(write)
            self.keep([find_sender(write.call)])
            if not self._is_stuck:
                self.keep_new([flow.find_trigger(write.call)])
                receipt = flow.receipt(write.call)
                if receipt in self._selection.essential:
                    self.keep([find_sender(receipt)])
            elif write.call in self._symptoms[:1]:
                # The values that did arrive are not the problem, so only the main symptom counts.
                self.keep_new([flow.find_trigger(write.call)])

    def keep_trail(self, calls: Sequence[HandlerCall]) -> None:
        """Keep the last of `calls`, where a value began, and the others that ran new lines."""
        for call in calls:
            is_new = call is calls[-1] or self._selection.has_new_path(call)
            if is_new and not only_forwards(call):
                self.keep([call])

    def show_causes(self, roots: Collection[Incident], causes: CauseTracker, until: int) -> None:
        """Keep the calls that show why the calls kept so far could go wrong.

        Some were triggered or delayed by a fault in `roots`. One sent a message that, because of
        such a fault, had not arrived by tick `until`. Others wrote values that kept calls read.
        """
        calls = self._selection.flow.calls
        affected = list(calls_affected_by(calls, roots, causes))
        self._blocked = messages_blocked_by(calls, roots, causes, until)
        if self._is_stuck:
            keep_causes_of_stuck_run(self._selection, affected, self._blocked, self._symptoms)
        else:
            keep_causes_of_wrong_value(self._selection, affected, self._blocked)

    # --- details ----------------------------------------------------------------------------------

    def show(self, calls: Iterable[HandlerCall | None], most: int = STEPS) -> None:
        """Select the first `most` of `calls` for the explanation, skipping any that it already has.

        Nothing more is added once the explanation is full, at `STEPS` entries.
        """
        end = min(STEPS, len(self._selection.steps) + most)
        for call in calls:
            if len(self._selection.steps) >= end:
                break
            if call:
                self._selection.add(call)

    # --- the finished story -----------------------------------------------------------------------

    def steps(self) -> list[ExplanationStep]:
        """Finish the selection, and return its handler calls as a timeline.

        Finishing adds the writes between two kept writes, and fills the story up with suspicious
        calls. So call this method last, and read `calls` and `missed` after it.
        """
        keep_skipped_writes(self._selection)
        suspects = self._suspects()
        self._fill_up(suspects)
        # In a stuck run, the reader needs to see which calls set no timer.
        timeline = Timeline(
            self._selection, suspects, self._operations, shows_all_timers=self._is_stuck
        )
        return timeline.steps()

    def _suspects(self) -> list[HandlerCall]:
        """Return the calls that may be marked as suspicious, the most suspicious first."""
        # A duplicate or a restart that led to the violation deserves a look, whatever its rank.
        affected = [
            call for call in self._selection.essential if call.is_repeated or call.is_restart
        ]
        ranked = dict.fromkeys([*self._selection.ranking.first(SUSPECTS), *affected[:1]])
        return [call for call in ranked if call.is_handler]

    def _fill_up(self, suspects: Sequence[HandlerCall]) -> None:
        """Select details until the story is full, beginning with `suspects`."""
        ranking = self._selection.ranking
        free_steps = STEPS - len(self._selection.steps)
        self.show(suspects)
        if free_steps > SUSPECTS:
            self.show(map(ranking.writer_of_loss, suspects), most=1)
        self.show(call for call in ranking.not_yet_shown() if call.is_handler or call.changes)


def calls_leading_to(call: HandlerCall, most: int) -> Iterator[HandlerCall]:
    """Yield up to `most` calls of the message chain that led to `call`, the nearest first."""
    return islice(call.chain(0), 1, most + 1)

"""Collect the messages about a key in a range of ticks, for many explanations in one rerun.

After a partition, hundreds of reads may each have missed a write. A rerun for each of them would
take time in proportion to the square of the operations.
"""

from collections import defaultdict
from collections.abc import Collection, Iterable
from copy import copy
from typing import NamedTuple

from ringscope.analysis.why.alternatives import Alternatives
from ringscope.checking.history.message_tracker import MessageTracker, TracedMessage
from ringscope.events import MessagesSent
from ringscope.peers.store.messages import StoreMessage
from ringscope.simulation.rerun import Rerun

#: Messages with their contents, in the order in which they were sent.
type Messages = list[tuple[TracedMessage, StoreMessage]]


class Window(NamedTuple):
    """The messages about `key` that are sent from tick `first` until just before tick `stop`."""

    first: int
    stop: int
    key: str


class KeyMessages:
    """Traces windows on demand. The reruns count against the work budget of `alternatives`.

    Attributes:
        expected: The windows that may be asked for. Those that overlap share one rerun.
    """

    def __init__(self, rerun: Rerun, alternatives: Alternatives) -> None:
        self.expected: set[Window] = set()
        self._rerun = rerun
        self._alternatives = alternatives
        self._traced: dict[Window, Messages] = {}

    def list_messages(self, window: Window) -> Messages:
        """Return the messages of `window`, each with what is known about it at the window's end.

        Raises `WorkLimitError` if that needs a rerun, and the work budget is used up.
        """
        if window not in self._traced:
            self._alternatives.require_work_left()
            untraced = {window, *self.expected} - self._traced.keys()
            self._trace(_list_connected(untraced, window))
        return self._traced[window]

    def _trace(self, windows: Collection[Window]) -> None:
        keys = {window.key for window in windows}
        by_stop: dict[int, list[Window]] = defaultdict(list)
        for window in windows:
            by_stop[window.stop].append(window)
            self._traced[window] = []

        def select(event: MessagesSent) -> list[int]:
            return [number for number, named in enumerate(event.keys) if not keys.isdisjoint(named)]

        tracker = MessageTracker(select)
        by_key: dict[str, Messages] = defaultdict(list)
        ticks = range(min(window.first for window in windows), max(by_stop))
        for tick in self._rerun.ticks(ticks.stop, traced=ticks, since=ticks.start):
            self._alternatives.count_work(tick)
            for message in tracker.on_tick(tick).sent:
                _, _, content = tick.cluster.network.store_sent[message.original]
                for key in keys.intersection(message.keys):
                    by_key[key].append((message, content))
            for window in by_stop[tick.number + 1]:
                # The tracker goes on to change the messages that have not arrived yet.
                self._traced[window] = [
                    (copy(message), content)
                    for message, content in by_key[window.key]
                    if message.tick >= window.first
                ]


def _list_connected(windows: Iterable[Window], wanted: Window) -> list[Window]:
    """Return `wanted`, and the `windows` that are linked to it by a chain of overlaps."""
    group: list[Window] = []
    stop = 0
    for window in sorted(windows):
        if window.first > stop:
            if wanted in group:
                break
            group = []
        group.append(window)
        stop = max(stop, window.stop)
    return group

"""Derive what happened in a run from its events.

Most modules define a `Tracker`, which maintains one view of the run, such as the member lists, the
copies of keys or the client operations.

Start with `run_history`, whose `HistoryBuilder` combines the trackers into the dashboard's
`History`. `measures` computes numbers about a run.
"""

from collections.abc import Callable
from typing import Any

from ringscope.events import AnyEvent


class Tracker:
    """Base class of observers whose `handlers` table has a function for each type of event."""

    handlers: dict[type[Any], Callable[[Any], None]]

    def on_event(self, event: AnyEvent) -> None:
        """Pass `event` to the handler of its type, if there is one."""
        if handler := self.handlers.get(type(event)):
            handler(event)

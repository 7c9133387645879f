"""Writes that a user's code has acknowledged before any peer had them in its store."""

from ringscope.events import AnyEvent, CopyStored, OperationEnded, OperationStarted


class UnstoredWrites:
    """Finds the `first` such write.  It may be lost, or be safe in a log: no copy tells which.

    A write needs no copy of its own if the key has its value already, or if another write is stored
    meanwhile, which may have won.
    """

    def __init__(self) -> None:
        self.first: OperationEnded | None = None
        self._pending: dict[int, OperationStarted] = {}  # writes, by transaction
        self._last: dict[str, CopyStored] = {}  # by key

    def on_event(self, event: AnyEvent) -> None:
        """Record `event`."""
        match event:
            case OperationStarted(writes=True):
                self._pending[event.transaction] = event
            case CopyStored(cause="write"):
                self._last[event.key] = event
            case OperationEnded() if write := self._pending.pop(event.transaction, None):
                if event.outcome == "success" and not self._is_stored(write):
                    self.first = self.first or event
            case _:
                pass

    def _is_stored(self, write: OperationStarted) -> bool:
        last = self._last.get(write.key)
        return last is not None and (last.tick >= write.tick or last.value == write.value)

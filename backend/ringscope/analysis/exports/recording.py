"""Write events.jsonl, which has one event per line and starts with `RunStarted`."""

from typing import BinaryIO

import msgspec

from ringscope.events import FOR_OBSERVERS, AnyEvent, FaultStruck, to_json_value

_OMITTED = frozenset({FaultStruck, *FOR_OBSERVERS})


class EventRecorder:
    """Writes each event to `file` as a line of JSON."""

    def __init__(self, file: BinaryIO) -> None:
        self._file = file
        self._encoder = msgspec.json.Encoder(enc_hook=to_json_value)

    def on_event(self, event: AnyEvent) -> None:
        """Write `event` as a line of JSON. A few internal kinds of events are skipped."""
        if type(event) not in _OMITTED:
            self._file.write(self._encoder.encode(event) + b"\n")

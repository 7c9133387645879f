"""Write events.jsonl, which has one event per line and starts with `RunStarted`."""

from typing import BinaryIO

import msgspec

from ringscope.events import FOR_OBSERVERS, AnyEvent, FaultStruck, to_json_value
from ringscope.support.private_code import hide_code_in_json

_OMITTED = frozenset({FaultStruck, *FOR_OBSERVERS})


class EventRecorder:
    """Writes each event to `file` as a line of JSON.

    With `hides_code`, the lines have no source lines and no local paths.
    """

    def __init__(self, file: BinaryIO, *, hides_code: bool = False) -> None:
        self._hides_code = hides_code
        self._file = file
        self._encoder = msgspec.json.Encoder(enc_hook=to_json_value)

    def on_event(self, event: AnyEvent) -> None:
        """Write `event` as a line of JSON. A few internal kinds of events are skipped."""
        if type(event) in _OMITTED:
            return
        line = self._encoder.encode(event)
        if self._hides_code:
            line = hide_code_in_json(line)
        self._file.write(line + b"\n")

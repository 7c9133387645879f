"""Write and read events.jsonl, which has one event per line and starts with `RunStarted`."""

from codecs import BOM_UTF16_LE
from collections.abc import Iterator
from os import PathLike
from typing import BinaryIO

import msgspec

from ringscope.actions.action import Action
from ringscope.actions.line_parser import LineParser, ScenarioError
from ringscope.actions.operations import OPERATIONS
from ringscope.actions.request import Request
from ringscope.events import FOR_OBSERVERS, AnyEvent, FaultStruck, RunStarted, to_json_value
from ringscope.faults.registry import ANY_PEER, VERBS, parse_line, split_tick
from ringscope.faults.spelling import SHARED_VERBS

_OMITTED = frozenset({FaultStruck, *FOR_OBSERVERS})


class RecordingError(ValueError):
    """Raised if a recording cannot be read. The message names the file and usually the line."""


class EventRecorder:
    """Writes each event to `file` as a line of JSON."""

    def __init__(self, file: BinaryIO) -> None:
        self._file = file
        self._encoder = msgspec.json.Encoder(enc_hook=to_json_value)

    def on_event(self, event: AnyEvent) -> None:
        """Write `event` as a line of JSON. A few internal kinds of events are skipped."""
        if type(event) not in _OMITTED:
            self._file.write(self._encoder.encode(event) + b"\n")


def read_recording(path: str | PathLike[str]) -> Iterator[AnyEvent]:
    """Yield the events of an events.jsonl file in order.

    Raises `RecordingError` if the file does not begin with `RunStarted`, contains a line that is
    not an event, or ends in the middle of a line.
    """
    decoder = msgspec.json.Decoder(AnyEvent, dec_hook=_decode_action)
    number = 0
    with open(path, "rb") as file:
        for number, line in enumerate(file, start=1):
            location = f"{path}, line {number}"
            if line.startswith(BOM_UTF16_LE):
                raise RecordingError(
                    f"{path} is encoded as UTF-16, as happens when you redirect output with > in "
                    "PowerShell; export the recording again with --out"
                )
            if not line.endswith(b"\n"):
                raise RecordingError(f"{location}: the recording is cut off here; record it again")
            try:
                event: AnyEvent = decoder.decode(line)
            except (msgspec.DecodeError, UnicodeDecodeError) as error:
                raise RecordingError(f"{location}: this line is not an event ({error})") from None
            if (number == 1) is not isinstance(event, RunStarted):
                raise RecordingError(
                    f"{location}: RunStarted must be the first event of a recording and must not "
                    f"appear again, found {type(event).__name__}"
                )
            yield event
    if number == 0:
        raise RecordingError(
            f"{path}: the file is empty; a recording must begin with a RunStarted event"
        )


def _decode_action(_: type, line: str) -> Action:
    try:
        return parse_line(line)
    # The line may be a workload's operation, and the workload's code may not be available.
    except ScenarioError:
        tick, [verb, *words] = split_tick(line)
        if verb.text in VERBS.keys() - SHARED_VERBS and verb.text.lower() not in OPERATIONS:
            raise
        return Request.parse(LineParser(verb.text, str, words, tick, ANY_PEER, None))

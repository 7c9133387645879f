"""events.jsonl holds every event of a run and can be read back."""

import io

import msgspec
import numpy as np

from ringscope.analysis.exports.recording import EventRecorder
from ringscope.events import AnyEvent, CopyStored, MembersJoined, OperationStarted, RunStarted

START = RunStarted(0, "my", "MAX_NNB: 3\n", 1, 3, 700, "1")
EVENTS: list[AnyEvent] = [
    START,
    MembersJoined(3, [1, 2], [2, 1]),
    OperationStarted(100, 1, "create", 'é"\n', "value", 2, [1, 2, 3], 2),
    CopyStored(101, 1, "key", None, (100, 2, 1), "write"),
]


def record(events: list[AnyEvent]) -> bytes:
    file = io.BytesIO()
    recorder = EventRecorder(file)
    for event in events:
        recorder.on_event(event)
    return file.getvalue()


def test_a_recording_is_one_json_object_per_line() -> None:
    lines = record(EVENTS).splitlines()
    assert len(lines) == len(EVENTS)
    assert lines[0].startswith(b'{"event":"RunStarted","tick":0,"name":"my"')


def test_reading_a_recording_returns_its_events() -> None:
    decoder = msgspec.json.Decoder(AnyEvent)
    assert decoder.decode_lines(record(EVENTS)) == EVENTS


def test_arrays_are_recorded_as_lists() -> None:
    column = np.array([1, 2], dtype=np.int32)
    assert record([MembersJoined(3, column, column)]) == record([MembersJoined(3, [1, 2], [1, 2])])

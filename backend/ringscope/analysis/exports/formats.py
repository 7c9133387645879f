"""The table of formats in which a run can be exported."""

from collections.abc import Callable, Iterator
from io import BytesIO
from typing import NamedTuple

from ringscope.analysis.exports.perfetto import trace_json
from ringscope.analysis.exports.recording import EventRecorder
from ringscope.analysis.exports.shiviz import shiviz_log
from ringscope.analysis.exports.tables import MESSAGES, OPERATIONS, SERIES
from ringscope.simulation.rerun import Rerun
from ringscope.support.private_code import hide_code_in_file, hide_code_in_json


class ExportFormat(NamedTuple):
    """A file format in which a run can be exported.

    Attributes:
        file: The default file name.
        produce: Takes a run and a range of ticks, and yields the file's content in chunks. If the
            export would be too large, it raises `ExportTooLargeError` before the first chunk.
    """

    file: str
    media_type: str
    produce: Callable[[Rerun, range], Iterator[bytes]]

    def write(self, rerun: Rerun, span: range, *, with_code: bool = False) -> Iterator[bytes]:
        """Yield the export in chunks. Only `with_code` keeps source lines and local paths."""
        chunks = self.produce(rerun, span)
        # The tables have only keys and values, and no messages.
        if with_code or rerun.scenario.code is None or self.media_type == "text/csv":
            return chunks
        if self.media_type == "application/json":
            return map(_hide_in_trace, chunks)
        return (hide_code_in_file(lines, self.media_type) for lines in chunks)


def _hide_in_trace(chunk: bytes) -> bytes:
    """A trace is one JSON value, which may be huge. But each event is on a line of its own."""
    lines = chunk.split(b",\n")
    return b",\n".join(hide_code_in_json(line) if line.endswith(b"}") else line for line in lines)


def export_events(rerun: Rerun, span: range) -> Iterator[bytes]:
    """Yield the events of the ticks in `span` as lines of JSON, as in the recording events.jsonl.

    `ringscope manual exports` describes the format.
    """
    file = BytesIO()
    recorder = EventRecorder(file)
    for tick in rerun.ticks(span.stop, traced=span):
        for event in tick.events:
            if tick.number in span:
                recorder.on_event(event)
        yield file.getvalue()
        file.seek(0)
        file.truncate()


FORMATS: dict[str, ExportFormat] = {
    "jsonl": ExportFormat("events.jsonl", "application/x-ndjson", export_events),
    "messages-csv": ExportFormat("messages.csv", "text/csv", MESSAGES.csv),
    "operations-csv": ExportFormat("operations.csv", "text/csv", OPERATIONS.csv),
    "series-csv": ExportFormat("series.csv", "text/csv", SERIES.csv),
    "shiviz": ExportFormat("shiviz.log", "text/plain", shiviz_log),
    "trace": ExportFormat("trace.json", "application/json", trace_json),
}

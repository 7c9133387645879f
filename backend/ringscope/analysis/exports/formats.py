"""The table of formats in which a run can be exported."""

from collections.abc import Callable, Iterator
from io import BytesIO
from typing import NamedTuple

from ringscope.analysis.exports.perfetto import trace_json
from ringscope.analysis.exports.recording import EventRecorder
from ringscope.analysis.exports.shiviz import shiviz_log
from ringscope.analysis.exports.tables import MESSAGES, OPERATIONS, SERIES
from ringscope.simulation.rerun import Rerun


class ExportFormat(NamedTuple):
    """A file format in which a run can be exported.

    Attributes:
        file: The default file name.
        write: Takes a run and a range of ticks, and yields the file's content in chunks. If the
            export would be too large, it raises `ExportTooLargeError` before the first chunk.
    """

    file: str
    media_type: str
    write: Callable[[Rerun, range], Iterator[bytes]]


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

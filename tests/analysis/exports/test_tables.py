"""Tables: each message and operation once, and no cell that a spreadsheet takes for a formula."""

import csv
from collections import Counter
from io import BytesIO, StringIO

from hypothesis import given, settings
from hypothesis import strategies as st
from tests.checking.history.runs import events_of, run_of, scenarios

from ringscope.analysis.exports.formats import FORMATS
from ringscope.analysis.exports.recording import EventRecorder
from ringscope.checking.history.message_tracker import MessageQuery
from ringscope.events import OperationStarted, TickEnded
from ringscope.simulation.rerun import Rerun

TEXT = (
    "MAX_NNB: 5\nTICKS: 50\nSTARTS_PER_TICK: 5\nAT 20 CREATE =1+1 @x\nAT 24 FAIL 2\nAT 26 READ k\n"
)


def table(name: str, rerun: Rerun, span: range | None = None) -> list[dict[str, str]]:
    written = b"".join(FORMATS[name].write(rerun, span or range(rerun.until))).decode()
    return list(csv.DictReader(StringIO(written)))


@settings(max_examples=5)
@given(text=scenarios, seed=st.integers(0, 99), first=st.integers(0, 80))
def test_each_message_of_the_ticks_is_listed_once(text: str, seed: int, first: int) -> None:
    rerun = run_of(text, seed)
    rows = table("messages-csv", rerun, range(first, first + 10))
    query = MessageQuery(first, first + 10, limit=50_000)
    found = query.answer(rerun)
    arrivals = dict(zip(found.ids, found.arrivals, strict=True))
    assert Counter(row["id"] for row in rows) == Counter(found.ids)
    for row in rows:
        arrival = int(row["arrival"]) if row["arrival"] else None
        assert arrival == arrivals[row["id"]], row
        assert (row["fate"] in ("received", "unheard")) == (arrival is not None), row


def test_the_keys_of_a_message_are_a_csv_line_in_their_cell() -> None:
    text = 'MAX_NNB: 4\nTICKS: 60\nSTARTS_PER_TICK: 4\nAT 20 CREATE "a, b" v\nAT 20 CREATE c w\n'
    rows = table("messages-csv", run_of(text + "AT 25 FAIL 2\n"))
    found = [next(csv.reader([row["keys"]]), []) for row in rows if row["layer"] == "store"]
    assert ["a, b"] in found
    assert {key for keys in found for key in keys} == {"a, b", "c"}


def test_messages_to_a_peer_that_is_down_are_unheard() -> None:
    rows = table("messages-csv", run_of(TEXT))
    assert {row["target"] for row in rows if row["fate"] == "unheard"} == {"2"}


def test_operations_have_their_outcome_and_the_answers_of_replicas() -> None:
    rerun = run_of(TEXT)
    create, read = table("operations-csv", rerun)
    assert (create["started"], create["ended"], create["outcome"]) == ("20", "24", "success")
    assert len(create["yes"].split()) == 3
    assert read["outcome"] == "failure"
    started = [event for event in events_of(rerun) if isinstance(event, OperationStarted)]
    assert len(started) == 2


def test_no_key_or_value_is_taken_for_a_formula() -> None:
    create = table("operations-csv", run_of(TEXT))[0]
    assert (create["key"], create["value"]) == ("'=1+1", "'@x")


def test_series_contain_the_counts_of_the_events() -> None:
    rerun = run_of(TEXT)
    sent = {event.tick: event.sent for event in events_of(rerun) if isinstance(event, TickEnded)}
    rows = table("series-csv", rerun, range(10, 30))
    assert {int(row["tick"]): int(row["sent"]) for row in rows} == {
        tick: sent[tick] for tick in range(10, 30)
    }


def test_exported_events_equal_the_recording_of_a_run() -> None:
    rerun, file = run_of(TEXT), BytesIO()
    recorder = EventRecorder(file)
    for event in events_of(rerun):
        recorder.on_event(event)
    assert b"".join(FORMATS["jsonl"].write(rerun, range(rerun.until))) == file.getvalue()


def test_every_export_is_the_same_each_time() -> None:
    rerun = run_of(TEXT)
    for export in FORMATS.values():
        first, other = (b"".join(export.write(rerun, range(15, 35))) for _ in range(2))
        assert first == other != b""

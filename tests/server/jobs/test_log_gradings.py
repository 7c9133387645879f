"""Uploaded logs: graded in real worker processes, and replayed as runs."""

import gzip
import io
import re
import urllib.request
import zipfile
from concurrent.futures import ThreadPoolExecutor
from functools import lru_cache
from pathlib import Path
from typing import Any

import msgspec
import pytest
import socketio
from flask.testing import FlaskClient
from tests.server.conftest import PATIENCE, application, serving
from werkzeug.datastructures import FileStorage
from werkzeug.test import TestResponse, encode_multipart

from ringscope.analysis.runs.engine import RunGrade
from ringscope.analysis.runs.info import RunInfo
from ringscope.checking.course.debug_log import DebugLog
from ringscope.server.limits import ServerLimits
from ringscope.server.web.factory import Config
from ringscope.server.wire.submissions import LogGrading, LogLines, LogSetGrade
from ringscope.simulation.scenario import load_scenario
from ringscope.simulation.snapshot import Snapshot
from ringscope.support.system.signals import time_limit
from shortcuts import run

TESTCASES = Path(__file__).parents[3] / "testcases"
BOMB = b"\0" * 3_000_000


@lru_cache(maxsize=7)
def correct_log(name: str) -> bytes:
    scenario = load_scenario(TESTCASES / f"{name}.conf")
    log = DebugLog(store=scenario.crud_test is not None)
    run(scenario, observers=[log], trace=False)
    return log.text().encode()


def multipart(*files: tuple[str, bytes], **fields: str) -> tuple[bytes, str]:
    """The body of an upload, and its type."""
    sent = [FileStorage(io.BytesIO(content), filename=name) for name, content in files]
    boundary, body = encode_multipart({"log": sent, **fields})
    return body, f"multipart/form-data; boundary={boundary}"


def upload(client: FlaskClient, *files: tuple[str, bytes], **fields: str) -> TestResponse:
    body, kind = multipart(*files, **fields)
    return client.post("/api/grade-log", data=body, content_type=kind)


def graded(client: FlaskClient, *files: tuple[str, bytes], **fields: str) -> LogGrading:
    answer = upload(client, *files, **fields)
    assert answer.status_code == 200, answer.text
    return msgspec.convert(answer.json, LogGrading)


def only(grading: LogGrading) -> LogSetGrade:
    [log_set] = grading.sets
    return log_set


def zipped(*files: tuple[str, bytes]) -> bytes:
    packed = io.BytesIO()
    with zipfile.ZipFile(packed, "w", zipfile.ZIP_DEFLATED) as archive:
        for name, content in files:
            archive.writestr(name, content)
    return packed.getvalue()


@pytest.fixture(scope="module")
def read_log(shared_client: FlaskClient) -> LogGrading:
    """The grading of the read.log that Ringscope writes."""
    return graded(shared_client, ("read.log", correct_log("read")))


def replay_of(grading: LogGrading) -> str:
    replay = only(grading).logs[0].replay
    assert replay
    return replay


# --- grading --------------------------------------------------------------------------------------


@pytest.mark.slow
def test_a_submission_is_graded_by_both_rubrics(shared_client: FlaskClient) -> None:
    names = ("create", "delete", "read", "update")
    log_set = only(graded(shared_client, *((f"{name}.log", correct_log(name)) for name in names)))
    assert log_set.kind == "mp2"
    assert log_set.error is None
    assert log_set.official
    assert log_set.strict
    assert (log_set.official.total, log_set.official.max) == (90, 90)
    assert log_set.strict.total == log_set.strict.max
    assert [log.test for log in log_set.logs] == [*names]
    assert all(log.replay and log.lines > 500 and not log.unread for log in log_set.logs)


def test_a_lost_point_is_explained_with_its_lines(shared_client: FlaskClient) -> None:
    log = correct_log("read").replace(b"coordinator: read success", b"coordinator: raed success")
    log_set = only(graded(shared_client, ("read.log", log), rubric="official"))
    assert log_set.strict is None
    assert log_set.official
    [lost, *_] = [check for check in log_set.official.checks if not check.passed]
    assert lost.explanation
    assert lost.explanation.causes
    assert log_set.logs[0].unread > 0


@pytest.mark.slow
def test_a_log_without_a_known_name_is_graded_as_the_likeliest_scenario(
    shared_client: FlaskClient,
) -> None:
    for name in ("delete", "multifailure"):
        log_set = only(graded(shared_client, ("dbg.log", correct_log(name))))
        assert [log.test for log in log_set.logs] == [name]
        assert f"graded as {name}" in log_set.notes[0]


def test_a_given_scenario_overrides_the_guess(shared_client: FlaskClient) -> None:
    conf = "msgdropsinglefailure"
    log_set = only(graded(shared_client, ("dbg.log", correct_log("singlefailure")), conf=conf))
    assert [log.test for log in log_set.logs] == [conf]
    assert not log_set.notes


def test_a_missing_log_has_no_replay(shared_client: FlaskClient) -> None:
    log_set = only(
        graded(shared_client, ("a/create.log", correct_log("create")), ("a/read.log", b""))
    )
    found = {log.test: (log.replay is not None, log.why) for log in log_set.logs}
    assert found["create"] == (True, "")
    assert found["delete"] == (False, "there is no such log")
    assert found["read"] == (False, "the log has no line about a peer")


def test_a_zip_may_contain_many_submissions(shared_client: FlaskClient) -> None:
    packed = zipped(
        ("class/ann/create.log", correct_log("create")),
        ("class/bob/dbg.log", correct_log("create")),
        ("class/bob/src/notes.txt", b"hello"),
        ("class/eve/notes.txt", b"hello"),
    )
    grading = graded(shared_client, ("class.zip", packed))
    assert [log_set.path for log_set in grading.sets] == ["class/ann", "class/bob", "class/eve"]
    assert grading.sets[2].error
    assert not grading.sets[2].logs


def test_a_folder_may_be_uploaded_as_single_files(shared_client: FlaskClient) -> None:
    grading = graded(
        shared_client,
        ("class/ann/create.log", correct_log("create")),
        ("class/bob/create.log", correct_log("create")),
    )
    assert [log_set.path for log_set in grading.sets] == ["class/ann", "class/bob"]


def test_a_grading_can_be_read_again_until_it_is_deleted(shared_client: FlaskClient) -> None:
    answer = upload(shared_client, ("create.log", correct_log("create")))
    location = answer.headers["Location"]
    again = shared_client.get(location, headers={"Accept-Encoding": "gzip"})
    assert msgspec.json.decode(gzip.decompress(again.data)) == answer.json
    replay = replay_of(msgspec.convert(answer.json, LogGrading))
    assert shared_client.delete(location).status_code == 204
    for deleted in (location, f"/api/runs/{replay}", f"/api/logs/{replay}/lines?to=3"):
        assert shared_client.get(deleted).status_code == 404
    assert shared_client.delete(location).status_code == 404


# --- replays --------------------------------------------------------------------------------------


def test_a_replay_is_a_finished_run_that_is_not_listed(
    shared_client: FlaskClient, read_log: LogGrading
) -> None:
    replay = replay_of(read_log)
    info = msgspec.convert(shared_client.get(f"/api/runs/{replay}").json, RunInfo)
    assert (info.id, info.origin, info.grading) == (replay, "log", read_log.id)
    assert (info.state, info.peers, info.tick) == ("finished", 10, info.ticks)
    assert shared_client.get("/api/runs").json == []


def test_a_replay_has_a_snapshot_of_every_tick(
    shared_client: FlaskClient, read_log: LogGrading
) -> None:
    location = f"/api/runs/{replay_of(read_log)}"
    early = msgspec.convert(shared_client.get(f"{location}/snapshot?tick=0").json, Snapshot)
    assert {peer.state for peer in early.peers} == {"waiting"}
    late = msgspec.convert(shared_client.get(f"{location}/snapshot").json, Snapshot)
    assert "failed" in {peer.state for peer in late.peers}
    assert late.unknown
    rejected = shared_client.get(f"{location}/snapshot?tick=9999")
    assert rejected.status_code == 422
    operations = shared_client.get(f"{location}/history").json["operations"]
    assert len(operations) == 106
    assert shared_client.get(f"{location}/plots/members").status_code == 200


def test_a_replay_shows_the_grade_of_its_log(
    shared_client: FlaskClient, read_log: LogGrading
) -> None:
    grade = shared_client.get(f"/api/runs/{replay_of(read_log)}/grade?tick=5").json
    shown = msgspec.convert(grade, RunGrade)
    assert shown.final
    expected = {
        check.id: check.expected_failures for check in shown.mp2.checks if check.expected_failures
    }
    assert expected == {"read.3.1": [103], "read.5": [106]}
    checks = [msgspec.structs.replace(check, expected_failures=[]) for check in shown.mp2.checks]
    assert checks == only(read_log).official.checks
    assert shown.note


def test_the_log_of_a_replay_equals_the_uploaded_file(
    shared_client: FlaskClient, read_log: LogGrading
) -> None:
    answer = shared_client.get(f"/api/runs/{replay_of(read_log)}/dbg.log")
    assert answer.data == correct_log("read")


@pytest.mark.parametrize(
    ("method", "path", "body"),
    [
        ("post", "/pause", None),
        ("post", "/resume", None),
        ("post", "/step", None),
        ("post", "/speed", {"speed": 5}),
        ("post", "/actions", {"line": "FAIL 3"}),
        ("delete", "", None),
        ("get", "/events", None),
        ("get", "/events.jsonl", None),
    ],
)
def test_a_replay_cannot_be_changed(
    shared_client: FlaskClient, read_log: LogGrading, method: str, path: str, body: object
) -> None:
    ask = getattr(shared_client, method)
    answer = ask(f"/api/runs/{replay_of(read_log)}{path}", json=body)
    assert answer.status_code == 409
    assert "you can view it but not change it" in answer.json["detail"]


def test_an_unknown_replay_is_not_found(shared_client: FlaskClient) -> None:
    assert shared_client.get("/api/runs/log-nothing-1").status_code == 404
    assert shared_client.post("/api/runs/log-nothing-1/pause").status_code == 404


# --- lines ----------------------------------------------------------------------------------------


def test_log_lines_are_numbered_as_in_the_uploaded_file(
    shared_client: FlaskClient, read_log: LogGrading
) -> None:
    log = correct_log("read").decode().split("\n")
    location = f"/api/logs/{replay_of(read_log)}/lines"
    shown = msgspec.convert(shared_client.get(f"{location}?from=10&to=14").json, LogLines)
    assert (shown.first, shown.total, shown.lines) == (10, len(log), log[9:14])
    end = msgspec.convert(
        shared_client.get(f"{location}?from={len(log)}&to={len(log) + 99}").json, LogLines
    )
    assert end.lines == log[-1:]


@pytest.mark.parametrize("query", ["from=5&to=4", "from=0&to=4", "to=501", "from=1", "to=x"])
def test_only_a_limited_number_of_lines_can_be_read_at_once(
    shared_client: FlaskClient, read_log: LogGrading, query: str
) -> None:
    answer = shared_client.get(f"/api/logs/{replay_of(read_log)}/lines?{query}")
    assert answer.status_code in (400, 422)


@pytest.mark.slow
def test_lines_in_all_chunks_of_a_long_log_can_be_read(shared_client: FlaskClient) -> None:
    chatter = b"".join(b" 1.0.0.0:0 [%d] chatter %07d\n" % (n // 900, n) for n in range(90_000))
    grading = graded(shared_client, ("create.log", correct_log("create") + b"\n" + chatter))
    before = correct_log("create").count(b"\n") + 1
    for number in (0, 8_000, 44_444, 89_990):
        first = before + number + 1
        location = f"/api/logs/{replay_of(grading)}/lines?from={first}&to={first + 300}"
        shown = msgspec.convert(shared_client.get(location).json, LogLines)
        assert shown.lines[0].endswith(f"chatter {number:07d}")
        assert len(shown.lines) == min(301, 90_000 - number)


# --- bad input ------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    "content",
    [
        b"",
        b"\0" * 1000,
        b"\xff\xfe" + "no log".encode("utf-16-le"),
        b"x" * 2_000_000,
        b"\x89png\r\n\x1a\n" + bytes(range(256)),
        b"1.0.0.0:0 [999999999] Node 255.255.255.255:0 joined at time 999999999\n",
        b" 1.0.0.0:0 [5] Node 2.0.0.0:0 joined at time 5\r\n" * 50,
        b" 1.0.0.0:0 [9] READ OPERATION KEY: \xff\x9d VALUE: \x00 at time: 9\n",
    ],
)
@pytest.mark.slow
def test_strange_logs_are_graded_without_an_error(
    shared_client: FlaskClient, content: bytes
) -> None:
    log_set = only(graded(shared_client, ("read.log", content)))
    assert log_set.official
    assert log_set.official.total == 0
    for log in log_set.logs:
        if log.replay:
            assert shared_client.get(f"/api/runs/{log.replay}/snapshot").status_code == 200
            assert shared_client.get(f"/api/runs/{log.replay}/history").status_code == 200


def test_an_upload_without_a_usable_log_is_explained(shared_client: FlaskClient) -> None:
    log_set = only(graded(shared_client, ("dbg.log", b"hello\n")))
    assert log_set.error
    assert "scenario is not known" in log_set.error


@pytest.mark.parametrize(
    "name", ["../read.log", "/etc/read.log", "a/../../read.log", "C:/x/read.log"]
)
@pytest.mark.slow
def test_a_file_name_that_leaves_the_folder_is_rejected(
    shared_client: FlaskClient, name: str
) -> None:
    assert upload(shared_client, (name, correct_log("read"))).status_code == 422


@pytest.mark.parametrize(
    "packed",
    [
        zipped(("../read.log", b"x")),
        zipped(("/read.log", b"x")),
        zipped(*((f"{n}/read.log", BOMB) for n in range(30))),
        zipped(("read.log", b"x"))[:-8],
        b"PK\x03\x04 and nothing else",
    ],
    ids=["dots", "root", "bomb", "cut", "fake"],
)
@pytest.mark.slow
def test_a_harmful_zip_is_rejected(shared_client: FlaskClient, packed: bytes) -> None:
    answer = upload(shared_client, ("class.zip", packed))
    assert answer.status_code == 422
    assert "class.zip cannot be opened" in answer.json["detail"]


@pytest.mark.parametrize(
    ("files", "fields", "status"),
    [
        ([], {"rubric": "both"}, 400),
        ([("read.log", b"x"), ("read.log", b"y")], {}, 422),
        ([("read.log", b"x")], {"rubric": "kind"}, 400),
        ([("read.log", b"x")], {"colour": "red"}, 400),
        ([("read.log", b"x")], {"conf": "nothing-like-that"}, 404),
        ([("", b"x")], {}, 422),
    ],
)
def test_an_invalid_request_is_explained(
    shared_client: FlaskClient, files: list[tuple[str, bytes]], fields: dict[str, str], status: int
) -> None:
    answer = upload(shared_client, *files, **fields)
    assert answer.status_code == status
    assert answer.json["detail"]


@pytest.mark.parametrize(
    ("fields", "reason"),
    [
        ({"file": (io.BytesIO(b"x"), "read.log")}, "send each file in a field named `log`"),
        ({"conf": (io.BytesIO(b"x"), "read.conf")}, "field `conf` contains a file instead of text"),
        ({"conf": ["read", "create"]}, "`conf` is given 2 times"),
    ],
)
def test_unknown_fields_and_media_types_are_rejected(
    shared_client: FlaskClient, fields: dict[str, Any], reason: str
) -> None:
    log = io.BytesIO(b"x"), "read.log"
    wrong = shared_client.post("/api/grade-log", data={"log": log} | fields)
    assert (wrong.status_code, reason in wrong.json["detail"].lower()) == (400, True), wrong.text
    assert shared_client.post("/api/grade-log", json={"log": "x"}).status_code == 415


# --- limits ---------------------------------------------------------------------------------------


def limited(folder: Path, **limits: Any) -> Config:
    return Config(folder, limits=ServerLimits(**limits))


@pytest.mark.slow
def test_an_upload_beyond_the_limits_is_rejected_or_stored_in_part(tmp_path: Path) -> None:
    sets = ("a/read.log", correct_log("read")), ("b/read.log", correct_log("read"))
    with application(limited(tmp_path / "sets", log_sets=1)) as client:
        assert upload(client, *sets).status_code == 422
    with application(limited(tmp_path / "bytes", log_upload=1000)) as client:
        answer = upload(client, *sets)
        assert answer.status_code == 413
        assert "1000 bytes" in answer.json["detail"]
    with application(limited(tmp_path / "jobs", log_jobs=0, log_wait=0.0)) as client:
        assert upload(client, *sets).status_code == 429
    with application(limited(tmp_path / "lines", log_bytes=1000)) as client:
        [log] = [log for log in graded(client, *sets).sets[0].logs if log.test == "read"]
        assert log.replay
        assert log.why
        assert client.get(f"/api/runs/{log.replay}/dbg.log").status_code == 404
    assert not any((tmp_path / "sets/ringscope.uploads").iterdir()), "nothing is left behind"


@pytest.mark.slow
def test_a_grading_that_takes_too_long_ends_with_a_reason(tmp_path: Path) -> None:
    with application(limited(tmp_path, log_seconds=0.0)) as client:
        log_set = only(graded(client, ("read.log", correct_log("read"))))
        assert log_set.error
        assert "not graded" in log_set.error


def log_with_an_endless_expression() -> bytes:
    log = correct_log("create")
    key = re.search(rb"KEY: (\S+) ", log)
    assert key
    log = log.replace(b"KEY: " + key[1] + b" ", rb"KEY: \(a*\)*\(a*\)*b ", 1)
    log += b"\n 1.0.0.0:0 [600] server: create success at time 600, transID=1, key=" + b"a" * 99
    return log


@pytest.mark.slow
@pytest.mark.usefixtures("all_processes")
def test_a_worker_process_stops_grading_a_hostile_regular_expression(tmp_path: Path) -> None:
    with application(limited(tmp_path, log_patience=3.0)) as client:
        bad = only(graded(client, ("create.log", log_with_an_endless_expression())))
        assert bad.error == "grading the logs took longer than 3 seconds"
        assert bad.logs[0].replay


@pytest.mark.slow
def test_slow_regular_expression_in_one_submission_does_not_affect_the_others(
    client: FlaskClient, monkeypatch: pytest.MonkeyPatch
) -> None:
    hostile, correct = log_with_an_endless_expression(), correct_log("create")
    graded(client, ("create.log", correct))  # The limit must not interrupt a first import.
    # Only the first set gets a short limit, which a correct log would have to race against.
    seconds = iter([0.3, PATIENCE])
    monkeypatch.setattr(
        "ringscope.grading.submissions.logs.grade.time_limit", lambda _: time_limit(next(seconds))
    )
    bad, good = graded(client, ("bad/create.log", hostile), ("good/create.log", correct)).sets
    assert "took longer than" in str(bad.error)
    assert good.official
    assert good.official.checks[0].passed


@pytest.mark.slow
def test_concurrent_uploads_wait_for_each_other(tmp_path: Path) -> None:
    with application(limited(tmp_path, log_jobs=1, log_wait=PATIENCE)) as client:
        app = client.application

        def grade_once(_: int) -> str:
            return graded(app.test_client(), ("create.log", correct_log("create"))).id

        with ThreadPoolExecutor(4) as pool:
            found = list(pool.map(grade_once, range(4)))
        assert len(set(found)) == 4
        assert all(client.get(f"/api/grade-log/{grading}").status_code == 200 for grading in found)


@pytest.mark.slow
def test_the_oldest_gradings_are_deleted_to_make_room(tmp_path: Path) -> None:
    with application(limited(tmp_path, log_gradings=2, replays=1)) as client:
        log = correct_log("create")
        three = [graded(client, ("create.log", log), rubric="official") for _ in range(3)]
        found = [client.get(f"/api/grade-log/{grading.id}").status_code for grading in three]
        assert found == [404, 200, 200]
        shown = [client.get(f"/api/runs/{replay_of(grading)}").status_code for grading in three]
        assert shown == [404, 200, 200]


@pytest.mark.slow
def test_gradings_and_replays_survive_a_restart(tmp_path: Path) -> None:
    with application(Config(tmp_path)) as client:
        grading = graded(client, ("read.log", correct_log("read")))
        before = client.get(f"/api/runs/{replay_of(grading)}/snapshot?tick=200").json
    with application(Config(tmp_path)) as client:
        again = msgspec.convert(client.get(f"/api/grade-log/{grading.id}").json, LogGrading)
        assert again == grading
        assert client.get(f"/api/runs/{replay_of(grading)}/snapshot?tick=200").json == before


@pytest.mark.slow
def test_uploads_need_the_token(tmp_path: Path) -> None:
    with application(Config(tmp_path, token="secret")) as client:
        assert upload(client, ("read.log", b"x")).status_code == 401


@pytest.mark.slow
def test_a_running_server_grades_and_replays(tmp_path: Path) -> None:
    with serving(tmp_path / "instance") as server:
        body, kind = multipart(("read.log", correct_log("read")))
        request = urllib.request.Request(
            f"{server.url}/api/grade-log", body, {"Content-Type": kind}
        )
        with urllib.request.urlopen(request) as answer:
            grading = msgspec.json.decode(answer.read(), type=LogGrading)
        with socketio.SimpleClient(request_timeout=PATIENCE) as client:
            client.connect(server.url, wait_timeout=PATIENCE)
            frame = client.call("watch", {"run": replay_of(grading)})
            assert frame["complete"]
            assert frame["state"] == "finished"
            assert len(frame["history"]["operations"]) == 106
            past = client.call("seek", {"run": replay_of(grading), "tick": 120})
            assert past["snapshot"]["tick"] == 120
            for question, more in (("control", {"command": "resume"}), ("act", {"line": "FAIL 3"})):
                problem = client.call(question, {"run": replay_of(grading), **more})
                assert problem["status"] == 409

"""Socket.IO with real clients against a real server process."""

import json
import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import partial
from pathlib import Path
from queue import Queue
from typing import Any

import engineio
import msgspec
import pytest
import requests
import socketio
from engineio.packet import MESSAGE, Packet
from engineio.socket import Socket
from flask_socketio import SocketIOTestClient
from tests.server.conftest import PATIENCE, SMALL, Server, application, serving
from websocket import WebSocket, create_connection

from ringscope.server.runs.pacer import MAX_PACE
from ringscope.server.runs.session import Session
from ringscope.server.services import Services
from ringscope.server.storage.stored_run import new_run
from ringscope.server.web.factory import Config
from ringscope.server.web.socket_api import (
    FastPacket,
    Json,
    make_socketio,
    tune_websockets,
    unread_packets,
)
from ringscope.server.wire.common import Done
from ringscope.server.wire.runs import SERVER_EVENTS, Frame
from ringscope.simulation.inputs import RunInputs


class OrderedConnection(engineio.Client):
    """Handles messages in the order of their arrival, as a browser does.

    The library's client starts a thread for each message, so a message can overtake an earlier one.
    """

    def _trigger_event(self, event: str, *arguments: Any, **options: Any) -> Any:
        return super()._trigger_event(event, *arguments, **options | {"run_async": False})


class OrderedClient(socketio.Client):
    def _engineio_client_class(self) -> type[engineio.Client]:
        return OrderedConnection


class Viewer:
    """A page: sends commands, and collects the messages of the server."""

    def __init__(self, url: str, token: str | None = None) -> None:
        self.client = OrderedClient(reconnection=False, request_timeout=PATIENCE)
        self.received: dict[str, Queue[Any]] = {name: Queue() for name in SERVER_EVENTS}
        for name, queue in self.received.items():
            self.client.on(name, queue.put)
        auth = {"token": token} if token else None
        self.client.connect(url, transports=["websocket"], auth=auth, wait_timeout=PATIENCE)

    def send(self, event: str, **payload: Any) -> Any:
        return self.client.call(event, payload, timeout=PATIENCE)

    def receive(self, event: str) -> Any:
        return self.received[event].get(timeout=PATIENCE)


@contextmanager
def viewing(url: str, token: str | None = None) -> Iterator[Viewer]:
    viewer = Viewer(url, token)
    try:
        yield viewer
    finally:
        viewer.client.disconnect()


@pytest.fixture
def viewer(server: Server) -> Iterator[Viewer]:
    with viewing(server.url) as viewer:
        yield viewer


def start(server: Server, **body: Any) -> str:
    payload = {"text": SMALL, "paused": True} | body
    answer = requests.post(f"{server.url}/api/runs", json=payload, timeout=PATIENCE)
    run: str = answer.json()["id"]
    return run


# --- watching ------------------------------------------------------------------------------------


def test_a_viewer_follows_a_run_to_its_end(server: Server, viewer: Viewer) -> None:
    run = start(server, text="MAX_NNB: 10\nCRUD_TEST: CREATE\nTICKS: 120\n", speed=0)
    frame = msgspec.convert(viewer.send("watch", run=run), Frame)
    assert (frame.complete, frame.state, frame.snapshot.tick) == (True, "paused", 0)
    assert viewer.send("control", run=run, command="resume")["state"] == "running"
    number, ticks = frame.number, 0
    while frame.state != "finished":
        frame = msgspec.convert(viewer.receive("frame"), Frame)
        number += 1
        assert (frame.number, frame.complete) == (number, False)
        assert frame.history is not None
        assert frame.history.series.start == ticks
        ticks += len(frame.history.series.sent)
    assert ticks == frame.snapshot.tick == 120
    assert [viewer.receive("run")["state"], viewer.receive("run")["state"]] == [
        "running",
        "finished",
    ]
    grades = [viewer.receive("grade")]
    while not grades[-1]["final"]:
        grades.append(viewer.receive("grade"))
    assert grades[-1]["mp2"]["total"] == 3


def test_a_viewer_keeps_the_order_of_messages_if_later_threads_run_first(
    viewer: Viewer, monkeypatch: pytest.MonkeyPatch
) -> None:
    connection = viewer.client.eio
    threads: list[Callable[[], object]] = []
    monkeypatch.setattr(
        connection, "start_background_task", lambda *call: threads.append(partial(*call))
    )
    for state in "running", "finished":
        connection._receive_packet(Packet(MESSAGE, "2" + json.dumps(["run", state])))
    for run_thread in reversed(threads):
        run_thread()
    assert [viewer.receive("run"), viewer.receive("run")] == ["running", "finished"]


def test_two_viewers_see_the_same_state(server: Server, viewer: Viewer) -> None:
    run = start(server)
    viewer.send("watch", run=run)
    viewer.send("control", run=run, command="step", value=10)
    with viewing(server.url) as other:
        late = other.send("watch", run=run)
        viewer.send("act", run=run, line="FAIL 3")
        viewer.send("control", run=run, command="step", value=30)
        seen = other.receive("frame")
        frames = [viewer.receive("frame")]
        while frames[-1]["number"] < seen["number"]:
            frames.append(viewer.receive("frame"))
        assert frames[-1] == seen
        assert seen["number"] == late["number"] + 1
        again = [page.send("watch", run=run) for page in (viewer, other)]
        assert again[0] == again[1]
        assert again[0]["snapshot"]["peers"][2]["state"] == "failed"


def test_seeking_shows_the_past_and_does_not_change_the_run(server: Server, viewer: Viewer) -> None:
    run = start(server)
    viewer.send("control", run=run, command="step", value=20)
    then = viewer.send("watch", run=run)["snapshot"]
    viewer.send("control", run=run, command="step", value=20)
    past = viewer.send("seek", run=run, tick=20)
    assert (past["snapshot"], past["history"], past["complete"]) == (then, None, True)
    assert viewer.send("control", run=run, command="pause")["tick"] == 40


def test_a_client_that_stops_watching_gets_no_more_frames(server: Server, viewer: Viewer) -> None:
    run, other = start(server), start(server)
    viewer.send("watch", run=run)
    viewer.send("watch", run=other)
    assert viewer.send("unwatch", run=run) == {}
    for each in (run, other):
        viewer.send("control", run=each, command="step", value=5)
    received = {viewer.receive("frame")["run"]}
    # A frame of the first run would have been sent before the frame of this later step.
    viewer.send("control", run=other, command="step", value=5)
    while (frame := viewer.receive("frame"))["snapshot"]["tick"] < 10:
        received.add(frame["run"])
    assert received == {other}


def test_viewers_of_a_deleted_run_are_informed(server: Server, viewer: Viewer) -> None:
    run = start(server)
    viewer.send("watch", run=run)
    requests.delete(f"{server.url}/api/runs/{run}", timeout=PATIENCE)
    gone = viewer.receive("gone")
    assert (gone["status"], "may have been deleted" in gone["detail"]) == (404, True)


# --- errors --------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("event", "payload", "status"),
    [
        ("watch", {"run": "unknown"}, 404),
        ("watch", {}, 400),
        ("watch", {"run": 3}, 400),
        ("watch", {"run": "x", "more": 1}, 400),
        ("watch", [], 400),
        ("watch", None, 400),
        ("watch", "run", 400),
        ("seek", {"run": "{run}", "tick": 1}, 422),
        ("seek", {"run": "{run}", "tick": -1}, 422),
        ("seek", {"run": "{run}", "tick": 0.5}, 400),
        ("control", {"run": "{run}", "command": "explode"}, 400),
        ("control", {"run": "{run}", "command": "speed"}, 422),
        ("control", {"run": "{run}", "command": "speed", "value": -1}, 422),
        ("control", {"run": "{run}", "command": "step", "value": 0.5}, 422),
        ("control", {"run": "{run}", "command": "step", "value": 0}, 422),
        ("control", {"run": "{run}", "command": "step", "value": 1e300}, 422),
        ("act", {"run": "{run}", "line": "FAIL 99"}, 422),
        ("act", {"run": "{run}", "line": None}, 400),
        ("act", {"run": "unknown", "line": "FAIL 1"}, 404),
    ],
)
def test_an_invalid_command_is_answered_with_a_problem(
    server: Server, viewer: Viewer, event: str, payload: Any, status: int
) -> None:
    if isinstance(payload, dict) and payload.get("run") == "{run}":
        payload = payload | {"run": start(server)}
    answer = viewer.client.call(event, payload, timeout=PATIENCE)
    assert answer["status"] == status
    assert answer["detail"]


@pytest.mark.parametrize("given", [(), ({"run": "x"}, {"run": "y"})])
def test_socket_event_without_exactly_one_argument_is_rejected(
    viewer: Viewer, given: tuple[Any, ...]
) -> None:
    assert viewer.client.call("watch", given, timeout=PATIENCE)["status"] == 400


@pytest.mark.parametrize(
    "packet",
    ["42", "42{", "42[", '42["watch"', "42[]", "42[1]", "4999", "49", '451-["x"]', "x", ""],
)
def test_an_invalid_packet_does_not_affect_other_clients(
    server: Server, viewer: Viewer, packet: str
) -> None:
    socket = open_socket(server)
    socket.send(packet)
    socket.close()
    assert viewer.send("watch", run="unknown")["status"] == 404


def open_socket(server: Server, **options: Any) -> WebSocket:
    """Open a WebSocket with Engine.IO, without python-socketio."""
    url = server.url.replace("http", "ws") + "/socket.io/?EIO=4&transport=websocket"
    socket = create_connection(url, timeout=PATIENCE, **options)
    assert socket.recv().startswith("0")
    socket.send("40")
    assert socket.recv().startswith("40")
    return socket


def test_socket_connection_from_another_origin_is_rejected(server: Server) -> None:
    with pytest.raises(Exception, match="403"):
        open_socket(server, origin="http://evil.example")
    open_socket(server, origin=server.url).close()


def test_sockets_are_not_compressed(server: Server) -> None:
    socket = open_socket(
        server, header=["Sec-WebSocket-Extensions: permessage-deflate; client_max_window_bits"]
    )
    assert "sec-websocket-extensions" not in (socket.headers or {})
    socket.close()


@pytest.mark.slow
def test_without_the_token_a_client_can_only_watch(tmp_path: Path) -> None:
    (tmp_path / "token").write_text("secret\n")
    with serving(tmp_path / "instance", "--token-file", str(tmp_path / "token")) as server:
        trusted = {"Authorization": "Bearer secret"}
        body = {"text": SMALL, "paused": True}
        url = f"{server.url}/api/runs"
        assert requests.post(url, json=body, timeout=PATIENCE).status_code == 401
        run = requests.post(url, json=body, headers=trusted, timeout=PATIENCE).json()["id"]
        with viewing(server.url) as stranger, viewing(server.url, "secret") as friend:
            assert stranger.send("watch", run=run)["snapshot"]["tick"] == 0
            assert stranger.send("act", run=run, line="FAIL 1")["status"] == 401
            assert stranger.send("control", run=run, command="step")["status"] == 401
            assert friend.send("control", run=run, command="step")["tick"] == 1
            assert stranger.receive("frame")["snapshot"]["tick"] == 1


# --- load and accidents --------------------------------------------------------------------------


@pytest.mark.slow
def test_a_viewer_that_does_not_read_does_not_affect_others(server: Server, viewer: Viewer) -> None:
    run = start(server, text="MAX_NNB: 100\nTICKS: 10000\nKEYS: 1\n", speed=50)
    slow = open_socket(server)
    slow.send('421["watch",' + json.dumps({"run": run}) + "]")
    viewer.send("watch", run=run)
    viewer.send("control", run=run, command="resume")
    frames = [viewer.receive("frame") for _ in range(40)]
    assert [frame["complete"] for frame in frames] == [False] * 40, "no frame was missed"
    assert viewer.send("control", run=run, command="pause")["state"] == "paused"
    slow.close()


@pytest.mark.slow
def test_after_kill_9_all_runs_are_restored(tmp_path: Path) -> None:
    with serving(tmp_path / "instance") as server, viewing(server.url) as viewer:
        run = start(server)
        viewer.send("watch", run=run)
        viewer.send("control", run=run, command="step", value=20)
        viewer.send("act", run=run, line="FAIL 3")
        viewer.send("control", run=run, command="step", value=15)
        before = viewer.send("watch", run=run)
        viewer.send("unwatch", run=run)
        going = start(server, text="MAX_NNB: 4\nTICKS: 10000\n", speed=5, tick=100)
        viewer.send("watch", run=going)
        viewer.send("control", run=going, command="resume")
        # The run is too slow to end by itself, and needs two seconds or more for these ticks.
        while viewer.receive("frame")["snapshot"]["tick"] < 100 + 2 * 5 * MAX_PACE:
            pass
        server.process.kill()
        server.process.wait(PATIENCE)
    with serving(tmp_path / "instance") as server, viewing(server.url) as viewer:
        listed = requests.get(f"{server.url}/api/runs", timeout=PATIENCE).json()
        runs = {each["id"]: each for each in listed}
        assert (runs[run]["tick"], runs[run]["state"]) == (35, "paused")
        assert runs[run]["actions"] == ["AT 20 FAIL 3"]
        assert runs[going]["tick"] > 100, "about one second is lost"
        assert runs[going]["state"] == "paused"
        after = viewer.send("watch", run=run)
        assert after["snapshot"] == before["snapshot"]
        assert after["history"] == before["history"]
        assert viewer.send("control", run=run, command="step")["tick"] == 36


def test_unread_packets_are_counted() -> None:
    socketio = make_socketio("threading")
    socketio.init_app(None)
    server = socketio.server
    server.eio.sockets["connection"] = Socket(server.eio, "connection")
    client = server.manager.connect("connection", "/")
    assert unread_packets(socketio, client) == 0
    for _ in range(3):
        socketio.emit("frame", Done(), to=client)
    assert unread_packets(socketio, client) == 3
    del server.eio.sockets["connection"]
    assert unread_packets(socketio, client) == 0, "it has gone"


def test_payloads_may_be_msgspec_values_or_encoded_json() -> None:
    packet = FastPacket(2, data=["frame", msgspec.Raw(b'{"tick":3}'), Done(), b"\x00\xff"])
    make_socketio("threading").init_app(None)  # sets the packet's json
    assert packet.encode() == '2["frame",{"tick":3},{},"AP8="]'


def test_websockets_are_not_compressed_and_log_no_disconnections() -> None:
    received: list[dict[str, Any]] = []

    def app(environ: dict[str, Any], start_response: object) -> list[bytes]:
        received.append(environ)
        return []

    offer = {"HTTP_SEC_WEBSOCKET_EXTENSIONS": "permessage-deflate", "wsgi.errors": sys.stderr}
    for path in ("/socket.io/", "/api/runs"):
        tune_websockets(app)(offer | {"PATH_INFO": path}, lambda *_: None)
    assert all("HTTP_SEC_WEBSOCKET_EXTENSIONS" not in environ for environ in received)
    assert [environ["wsgi.errors"] is sys.stderr for environ in received] == [False, True]
    received[0]["wsgi.errors"].write("gone")


def test_invalid_json_is_a_value_error() -> None:
    with pytest.raises(ValueError, match="truncated"):
        Json.loads("{")


@pytest.mark.parametrize("event", ["watch", "seek"])
def test_a_client_that_does_not_read_gets_no_more_frames(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, event: str
) -> None:
    with application(Config(tmp_path)) as client:
        services: Services = client.application.extensions["ringscope"]
        run = services.runs.start(new_run(RunInputs("small", SMALL, 1)), paused=True).id
        page = client.application.extensions["socketio"].test_client(client.application)
        payload = {"run": run} | ({"tick": 0} if event == "seek" else {})
        unread = 4
        monkeypatch.setattr("ringscope.server.web.socket_api.unread_packets", lambda *_: unread)
        assert page.emit(event, payload, callback=True)["status"] == 429
        unread = 3
        assert page.emit(event, payload, callback=True)["snapshot"]["tick"] == 0


def test_a_client_that_disconnects_while_a_run_is_restored_does_not_watch_it(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    with application(Config(tmp_path)) as client:
        services: Services = client.application.extensions["ringscope"]
        run = services.runs.start(new_run(RunInputs("small", SMALL, 1)), paused=True).id
        page: SocketIOTestClient = client.application.extensions["socketio"].test_client(
            client.application
        )
        find = services.runs.find

        def find_slowly(run: str) -> Session:
            if page.is_connected():
                page.disconnect()
            return find(run)

        monkeypatch.setattr(services.runs, "find", find_slowly)
        page.emit("watch", {"run": run})
        assert not services.broadcast.has_viewers(run)


@pytest.mark.slow
def test_a_client_that_polls_gets_an_answer_to_each_command_of_a_batch(server: Server) -> None:
    address = f"{server.url}/socket.io/?EIO=4&transport=polling"
    with requests.Session() as browser:
        address += "&sid=" + json.loads(browser.get(address).text[1:])["sid"]
        browser.post(address, "40")
        browser.get(address)
        commands = [f'42{number}["unwatch",{{"run":"r"}}]' for number in range(100)]
        browser.post(address, "\x1e".join(commands))
        answers: list[str] = []
        while len(answers) < len(commands):
            packets = browser.get(address, timeout=PATIENCE).text.split("\x1e")
            answers += [packet for packet in packets if packet.startswith("43")]
        browser.post(address, "1")
    assert [answer for answer in answers if "status" in answer] == []

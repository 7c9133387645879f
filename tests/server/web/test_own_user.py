"""A server without a token belongs to the user who has started it."""

import os
import socket

import pytest
from tests.server.conftest import application
from tests.server.test_access import GUEST
from tests.server.web.test_every_route import LOGS, form

from ringscope.server.commands.table import ROUTES
from ringscope.server.web import app
from ringscope.server.web.auth import IS_OWN_USER, AuthMiddleware, Rights, parse_site
from ringscope.server.web.factory import Config
from ringscope.server.web.own_token import load_own_token
from ringscope.support.system import local_user

OTHER_USER = {IS_OWN_USER: lambda: False}
STAFF = Rights(is_trusted=True, is_staff=True)
TRUSTED = Rights(is_trusted=True, is_staff=False)
VISITOR = Rights(is_trusted=False, is_staff=False)
HUB = parse_site("https://hub.example/proxy/5000")
FORWARDED = {"HTTP_X_FORWARDED_FOR": "10.0.0.7"}


@pytest.mark.parametrize(
    ("options", "environ", "token", "rights"),
    [
        ({}, {}, None, STAFF),
        ({}, {}, "of another server", STAFF),
        ({}, FORWARDED, None, TRUSTED),
        ({}, OTHER_USER, None, VISITOR),
        ({}, OTHER_USER, "wrong", VISITOR),
        ({}, OTHER_USER | FORWARDED, None, VISITOR),
        ({}, OTHER_USER, "own", STAFF),
        ({"public": HUB}, {}, None, TRUSTED),
        ({"public": HUB}, OTHER_USER, "own", STAFF),
        ({"public": HUB, "has_own_proxy": True}, FORWARDED, None, STAFF),
        ({"public": HUB, "has_own_proxy": True}, OTHER_USER | FORWARDED, None, VISITOR),
        ({"token": "set"}, {}, None, VISITOR),
    ],
)
def test_rights_depend_on_the_user_and_the_token(options, environ, token, rights):
    assert AuthMiddleware(own_token="own", **options).find_rights(environ, token) == rights


@pytest.mark.slow
def test_another_user_can_neither_find_nor_change_a_class(tmp_path):
    with application(Config(tmp_path)) as client:
        grading = client.post("/api/grade-log", data={"log": form(LOGS)}).json["id"]
        assert len(client.get("/api/classes").json["classes"]) == 1
        client.environ_base.update(OTHER_USER)
        for route in ROUTES:
            path = route.path.replace("<grading>", grading)
            if route.method != "GET":
                assert client.open(path, method=route.method, headers=GUEST).status_code == 401
            elif not route.in_path:
                assert grading not in client.get(path, headers=GUEST).text
        assert client.get("/api/classes").status_code == 401
        assert client.get(f"/api/grade-log/{grading}").status_code == 200, "the address is secret"
        token = {"Authorization": f"Bearer {load_own_token(tmp_path)}"}
        assert len(client.get("/api/classes", headers=token).json["classes"]) == 1


@pytest.mark.slow
def test_another_user_can_only_watch_over_a_socket(client, monkeypatch):
    run = client.post("/api/runs", json={"scenario": "read", "paused": True}).json["id"]
    find_rights = AuthMiddleware.find_rights
    monkeypatch.setattr(
        AuthMiddleware, "find_rights", lambda auth, _, token: find_rights(auth, OTHER_USER, token)
    )
    server = client.application
    page = server.extensions["socketio"].test_client(server, auth={"guest": "g" * 20})
    assert page.emit("undo", {"run": run}, callback=True)["status"] == 401
    assert "status" not in page.emit("watch", {"run": run}, callback=True)
    page.disconnect()


@pytest.mark.posix("modes of files")
def test_the_token_lasts_as_long_as_only_its_user_can_read_it(tmp_path):
    token = load_own_token(tmp_path)
    assert (tmp_path / "ringscope.token").stat().st_mode & 0o777 == 0o600
    assert load_own_token(tmp_path) == token
    (tmp_path / "ringscope.token").chmod(0o644)
    assert load_own_token(tmp_path) != token


@pytest.mark.parametrize(("is_recognized", "ending"), [(True, ""), (False, "#token=own")])
def test_the_printed_address_has_the_token_if_the_browser_needs_it(
    monkeypatch, is_recognized, ending
):
    monkeypatch.setattr(app, "is_browser_recognized", lambda: is_recognized)
    assert app._login_fragment(AuthMiddleware(own_token="own")) == ending


@pytest.mark.slow
@pytest.mark.parametrize("is_own", [local_user.is_own_connection, local_user._is_in_own_process])
def test_a_connection_is_ours_only_while_we_hold_its_socket(is_own):
    with socket.create_server(("127.0.0.1", 0)) as listener:
        server = listener.getsockname()
        with socket.create_connection(server) as client:
            ends = client.getsockname(), server
            assert is_own(*ends)
        assert not is_own(*ends)
        assert not is_own(server, ends[0]), "a socket that only listens is no client"


@pytest.mark.posix("user ids")
def test_the_connection_of_another_user_is_not_ours(monkeypatch):
    with socket.create_server(("127.0.0.1", 0)) as listener:
        server = listener.getsockname()
        with socket.create_connection(server) as client:
            monkeypatch.setattr(os, "geteuid", lambda: os.getuid() + 1)
            monkeypatch.setattr(local_user, "_is_in_own_process", lambda *_: False)
            assert not local_user.is_own_connection(client.getsockname(), server)

import socket

import pytest
from tests.server.conftest import VirtualTime

from ringscope.server.web.auth import (
    AuthMiddleware,
    Site,
    address_of,
    is_loopback,
    machine_names,
    parse_site,
)


def request(method: str = "GET", path: str = "/api/runs", **headers: str) -> dict[str, str]:
    environ = {
        "REQUEST_METHOD": method,
        "PATH_INFO": path,
        "HTTP_HOST": "127.0.0.1:5000",
        "wsgi.url_scheme": "http",
    }
    return environ | {f"HTTP_{name.upper()}": value for name, value in headers.items()}


def status(auth: AuthMiddleware, environ: dict[str, str]) -> int | None:
    rejected = auth.reject_reason(environ)
    return rejected[0] if rejected else None


@pytest.mark.parametrize(
    ("host", "expected"),
    [
        ("127.0.0.1", True),
        ("127.8.8.8", True),
        ("::1", True),
        ("[::1]", True),
        ("localhost", True),
        ("0.0.0.0", False),
        ("192.168.1.5", False),
        ("::", False),
        ("example.org", False),
        ("", False),
    ],
)
def test_loopback_addresses_are_recognized(host: str, expected: bool) -> None:
    assert is_loopback(host) is expected


@pytest.mark.parametrize(
    ("host", "known"),
    [
        ("127.0.0.1:5000", True),
        ("localhost", True),
        ("LOCALHOST:80", True),
        ("[::1]:5000", True),
        ("10.1.2.3:5000", True),
        ("evil.example", False),
        ("localhost.evil.example", False),
        ("127.0.0.1.evil.example", False),
        ("", False),
        ("[", False),
    ],
)
def test_unknown_host_names_are_rejected(host: str, known: bool) -> None:
    assert status(AuthMiddleware(), request(host=host)) == (None if known else 421)


def test_the_names_of_this_machine_are_accepted_if_other_machines_can_reach_it() -> None:
    assert AuthMiddleware("0.0.0.0", "t").is_allowed_host(f"{socket.gethostname()}:5000")
    assert AuthMiddleware("ring.example", "t").is_allowed_host("ring.example:5000")


@pytest.mark.parametrize(
    ("headers", "foreign"),
    [
        ({}, False),
        ({"origin": "http://127.0.0.1:5000"}, False),
        ({"origin": "http://127.0.0.1:5001"}, True),
        ({"origin": "https://127.0.0.1:5000"}, True),
        ({"origin": "http://evil.example"}, True),
        ({"origin": "null"}, True),
        ({"origin": ""}, True),
        ({"sec_fetch_site": "same-origin"}, False),
        ({"sec_fetch_site": "none"}, False),
        ({"sec_fetch_site": "cross-site"}, True),
        ({"sec_fetch_site": "same-site"}, True),
    ],
)
def test_other_sites_can_neither_change_anything_nor_open_a_socket(
    headers: dict[str, str], foreign: bool
) -> None:
    expected = 403 if foreign else None
    for method in ("POST", "DELETE", "PUT", "PATCH"):
        assert status(AuthMiddleware(), request(method, **headers)) == expected
    assert status(AuthMiddleware(), request("GET", "/socket.io/", **headers)) == expected
    assert status(AuthMiddleware(), request("GET", **headers)) is None, "reading is allowed"


@pytest.mark.parametrize(
    ("authorization", "expected"),
    [
        (None, 401),
        ("", 401),
        ("Bearer", 401),
        ("Bearer wrong", 401),
        ("Bearer sécret", 401),
        ("Basic secret", 401),
        ("Bearer secret", None),
        ("bearer secret", None),
    ],
)
def test_changes_need_the_token(authorization: str | None, expected: int | None) -> None:
    headers = {} if authorization is None else {"authorization": authorization}
    assert status(AuthMiddleware(token="secret"), request("POST", **headers)) == expected
    assert status(AuthMiddleware(token="secret"), request("GET", **headers)) is None


@pytest.mark.parametrize(("coding", "expected"), [("chunked", None), ("gzip, chunked", 400)])
def test_unknown_transfer_encodings_are_rejected(coding: str, expected: int | None) -> None:
    assert status(AuthMiddleware(), request("POST", transfer_encoding=coding)) == expected


# --- guessed tokens ----------------------------------------------------------------------------


def test_token_checks_are_delayed_for_an_address_that_sent_a_wrong_token(
    time: VirtualTime, caplog: pytest.LogCaptureFixture
) -> None:
    auth = AuthMiddleware(token="secret", now=time.now, sleep=time.sleep)
    assert not auth.is_authorized("guess", "10.0.0.1")
    assert time.sleeps == []
    assert auth.is_authorized("secret", "10.0.0.2"), "others do not wait"
    assert time.sleeps == []
    assert not auth.is_authorized("another", "10.0.0.1")
    assert auth.is_authorized("secret", "10.0.0.1")
    assert time.sleeps == [1.0, 1.0], "the delay does not tell whether a token is right"
    time.sleep(60)
    assert auth.is_authorized("secret", "10.0.0.1")
    assert time.sleeps == [1.0, 1.0, 60]
    assert [record.getMessage() for record in caplog.records] == ["10.0.0.1 sent a wrong token"] * 2


def test_a_client_behind_a_local_proxy_has_its_own_address() -> None:
    forwarded = {"HTTP_X_FORWARDED_FOR": "1.1.1.1, 10.0.0.7"}
    assert address_of({"REMOTE_ADDR": "127.0.0.1"} | forwarded) == "10.0.0.7"
    assert address_of({"REMOTE_ADDR": "10.0.0.9"} | forwarded) == "10.0.0.9", (
        "only a local proxy is trusted"
    )


# --- behind a proxy ------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("url", "site"),
    [
        ("https://Host.example/Ring/", Site("https://host.example", "/Ring")),
        ("https://host:443", Site("https://host")),
        (
            "http://[::1]:8080/user/a@b/proxy/5000",
            Site("http://[::1]:8080", "/user/a@b/proxy/5000"),
        ),
    ],
)
def test_a_url_is_split_into_origin_and_path(url: str, site: Site) -> None:
    assert parse_site(url) == site


@pytest.mark.parametrize("url", ["host", "ftp://host", "https://", "https://h/?x", "https://h/'>"])
def test_an_invalid_url_is_an_error(url: str) -> None:
    with pytest.raises(ValueError, match="is not a valid address; use the form"):
        parse_site(url)


@pytest.mark.parametrize("host", ["127.0.0.1:5000", "host.example"])
def test_the_public_origin_is_accepted_behind_a_proxy(host: str) -> None:
    auth = AuthMiddleware(public=parse_site("https://host.example/ring"))
    assert status(auth, request("POST", host=host, origin="https://host.example")) is None
    assert status(auth, request("POST", host=host, origin="https://evil.example")) == 403
    assert status(auth, request("POST", host="evil.example")) == 421


@pytest.mark.parametrize(
    ("asked", "path"), [("/ann@x/runs/a", "/runs/a"), ("/runs/a", "/runs/a"), ("/ann@x", "/")]
)
def test_public_path_prefix_works_whether_or_not_the_proxy_strips_it(asked: str, path: str) -> None:
    seen: list[dict[str, str]] = []
    app = AuthMiddleware(public=parse_site("https://host/ann%40x")).wrap(
        lambda environ, _: seen.append(environ) or []
    )
    app(request(path=asked, host="host"), lambda *_: None)
    assert [(environ["SCRIPT_NAME"], environ["PATH_INFO"]) for environ in seen] == [
        ("/ann%40x", path)
    ]


def test_the_name_of_the_machine_is_looked_up_once(monkeypatch: pytest.MonkeyPatch) -> None:
    machine_names.cache_clear()
    monkeypatch.setattr(socket, "getfqdn", ["ring.example"].pop)
    auth = AuthMiddleware("0.0.0.0", "secret")
    assert [status(auth, request(host="ring.example")) for _ in range(2)] == [None, None]
    machine_names.cache_clear()

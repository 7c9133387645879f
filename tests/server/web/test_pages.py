import gzip
from collections.abc import Iterator
from pathlib import Path

import pytest
from flask.testing import FlaskClient
from tests.server.conftest import application

from ringscope.server.web.factory import Config

INDEX = "<!doctype html><title>Ringscope</title>"


@pytest.fixture
def built(tmp_path: Path) -> Iterator[FlaskClient]:
    static = tmp_path / "static"
    (static / "assets").mkdir(parents=True)
    (static / "index.html").write_text(INDEX)
    (static / "assets" / "app-1a2b.js").write_text("ring()")
    (static / "favicon.svg").write_text("<svg/>")
    with application(Config(tmp_path / "instance", static=static)) as client:
        yield client


@pytest.mark.slow
@pytest.mark.parametrize(
    "path", ["/", "/runs", "/runs/", "/runs/abc", "/runs/abc?tick=4", "/grade", "/grade/job"]
)
def test_every_address_of_the_page_returns_the_page(built: FlaskClient, path: str) -> None:
    with built.get(path) as answer:
        assert (answer.status_code, answer.text) == (200, INDEX)
        assert answer.headers["Cache-Control"] == "no-cache"


def test_an_unknown_address_returns_the_page_with_status_404(built: FlaskClient) -> None:
    with built.get("/nowhere", headers={"Accept": "text/html,image/webp,*/*;q=0.8"}) as answer:
        assert (answer.status_code, answer.text) == (404, INDEX)
    with built.get("/nowhere", headers={"Accept": "application/json"}) as answer:
        assert (answer.status_code, answer.mimetype) == (404, "application/problem+json")


def test_built_files_can_be_cached_forever(built: FlaskClient) -> None:
    with built.get("/assets/app-1a2b.js") as answer:
        assert answer.text == "ring()"
        assert "immutable" in answer.headers["Cache-Control"]
    with built.get("/assets/app-1a2b.js", headers={"Accept-Encoding": "gzip"}) as answer:
        assert (answer.content_encoding, gzip.decompress(answer.data)) == ("gzip", b"ring()")
    with built.get("/favicon.svg") as answer:
        assert answer.mimetype == "image/svg+xml"


@pytest.mark.slow
@pytest.mark.parametrize(
    "path", ["/assets/none.js", "/assets/../index.htm", "/none.txt", "/assets/%2e%2e/%2e%2e/x"]
)
def test_files_outside_the_built_frontend_return_404(built: FlaskClient, path: str) -> None:
    with built.get(path) as answer:
        assert answer.status_code == 404
        assert answer.content_type == "application/problem+json"


@pytest.mark.slow
@pytest.mark.parametrize("path", ["/", "/runs/abc"])
def test_missing_frontend_build_returns_503_with_a_setup_hint(
    client: FlaskClient, path: str
) -> None:
    answer = client.get(path)
    assert answer.status_code == 503
    assert "make setup" in answer.text


@pytest.mark.slow
def test_plotly_comes_from_the_python_package(client: FlaskClient) -> None:
    plain = client.get("/vendor/plotly.min.js", buffered=True)
    gzipped = client.get("/vendor/plotly.min.js", headers={"Accept-Encoding": "gzip"})
    assert plain.mimetype == "text/javascript"
    assert plain.data.lstrip()[:3] == b"/**"
    assert gzip.decompress(gzipped.data) == plain.data
    again = client.get(
        "/vendor/plotly.min.js",
        headers={"Accept-Encoding": "gzip", "If-None-Match": gzipped.headers["ETag"]},
        buffered=True,
    )
    assert (again.status_code, again.data) == (304, b"")


@pytest.mark.parametrize("path", ["/api/scenarios", "/vendor/plotly.min.js"])
@pytest.mark.parametrize(("accepted", "used"), [("gzip;q=0", None), ("br, GZIP;q=0.5", "gzip")])
def test_gzip_is_used_only_for_clients_that_accept_it(
    shared_client: FlaskClient, path: str, accepted: str, used: str | None
) -> None:
    with shared_client.get(path, headers={"Accept-Encoding": accepted}) as answer:
        assert answer.content_encoding == used

"""Behind a proxy the page works, or page and terminal name the option that makes it work."""

import re
from pathlib import Path

import pytest
from tests.server.conftest import application
from tests.server.web.test_auth import request, status

from ringscope.server.web.auth import AuthMiddleware, address_of, parse_site
from ringscope.server.web.factory import Config
from ringscope.server.web.proxies import hosted_address, trust_proxies

URL = "https://hub.example/proxy/5000"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("method", "headers"),
    [
        ("GET", {"Host": "hub.example", "X-Forwarded-Proto": "https"}),
        ("GET", {"Host": "hub.example", "X-Forwarded-Proto": "https", "Accept": "text/html"}),
        ("POST", {"Origin": "https://hub.example"}),
    ],
)
def test_rejected_proxy_request_suggests_public_url_and_logs_the_hint_once(
    client, caplog, method, headers
):
    for _ in range(2):
        sent = headers | {"X-Forwarded-Prefix": "/proxy/5000"}
        answer = client.open("/api/grade", method=method, headers=sent)
        assert answer.status_code in (403, 421)
        assert f"--public-url {URL}" in answer.text
        assert (answer.mimetype == "text/html") == ("Accept" in headers)
    assert caplog.text.count(f"--public-url {URL}") == 1


@pytest.mark.parametrize(
    "headers",
    [
        {"Origin": "https://other.example", "Sec-Fetch-Site": "cross-site"},
        {"Origin": "https://other.example/<b>"},
    ],
)
def test_rejection_of_another_site_does_not_suggest_allowing_the_site(client, caplog, headers):
    answer = client.post("/api/grade", headers=headers)
    assert answer.status_code == 403
    assert "other.example" not in answer.text + caplog.text


@pytest.mark.slow
def test_a_public_url_with_the_wrong_path_is_corrected(tmp_path):
    with application(Config(tmp_path, public=parse_site("https://hub.example"))) as client:
        answer = client.post("/api", headers={"Ringscope-Address": URL})
    assert answer.headers["Ringscope-Public-Url"] == URL


@pytest.mark.parametrize(
    ("origin", "site", "expected"),
    [
        ("http://localhost:5000", "same-origin", None),
        ("http://localhost:5000", "cross-site", 403),
        ("http://localhost:5001", "same-origin", 403),
    ],
)
def test_local_origin_set_by_a_proxy_is_accepted_only_for_same_origin_requests(
    origin, site, expected
):
    sent = request("POST", host="hub.example", origin=origin, sec_fetch_site=site)
    auth = AuthMiddleware(public=parse_site("https://hub.example"))
    assert status(auth, sent | {"SERVER_PORT": "5000"}) == expected


@pytest.mark.parametrize(
    ("sender", "client"), [("172.17.0.1", "10.0.0.7"), ("10.9.9.9", "10.9.9.9")]
)
def test_x_forwarded_for_is_used_only_from_a_trusted_proxy(sender, client):
    app = trust_proxies(lambda environ, _: address_of(environ), ["172.16.0.0/12"])
    assert app({"REMOTE_ADDR": sender, "HTTP_X_FORWARDED_FOR": "1.1.1.1, 10.0.0.7"}, None) == client


@pytest.mark.parametrize(
    ("variables", "address"),
    [
        ({}, None),
        ({"VSCODE_PROXY_URI": "https://hub.example/proxy/{{port}}/"}, URL),
        ({"CODESPACE_NAME": "mine"}, "https://mine-5000.app.github.dev"),
        ({"JUPYTERHUB_SERVICE_PREFIX": "/user/ann/"}, "https://YOUR-HUB/user/ann/proxy/5000"),
    ],
)
def test_hosted_address_is_derived_from_environment_variables(monkeypatch, variables, address):
    monkeypatch.setattr("os.environ", variables)
    assert hosted_address(5000) == address


@pytest.mark.slow
def test_docs_and_messages_never_suggest_installing_ringscope_from_pypi():
    """The name is not ours there."""
    root = Path(__file__).parents[3]
    files = [root / "README.md", *root.glob("docs/**/*.md"), *root.glob("backend/**/*.py")]
    advice = re.compile(r"(pip install|pipx install|uvx|uv add) +['\"]?ringscope|ringscope\[")
    assert [file.name for file in files if advice.search(file.read_text("utf-8"))] == []

"""The server offers the manual as soon as it is built, also behind a proxy's prefix."""

import pytest
from flask import Flask

from ringscope.server.web import manual_pages
from ringscope.server.web.pages import pages


@pytest.fixture
def get(tmp_path, monkeypatch):
    monkeypatch.setattr(manual_pages, "MANUAL_DIR", tmp_path / "manual")
    app = Flask(__name__)
    app.register_blueprint(pages())
    return lambda path: app.test_client().get(path, buffered=True)


@pytest.fixture
def build(tmp_path):
    def write(*names):
        for name in "index.html", *names:
            file = tmp_path / "manual" / name
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_text(name)

    return write


def test_manual_is_unavailable_until_it_is_built(get, build):
    assert get("/manual/").status_code == 503
    build("docs/index.html")
    assert get("/manual/").text == "index.html"
    assert get("/manual/docs/").text == "docs/index.html"


@pytest.mark.parametrize("name", ["testcases/read.conf", "testcases/nodes/raft.py", "LICENSE"])
def test_linked_sources_are_shown_as_text(get, build, name):
    build(name)
    assert get(f"/manual/{name}").content_type == "text/plain; charset=utf-8"


def test_links_of_the_server_itself_are_relative(get, build):
    build()
    assert get("/manual").location == "manual/"
    missing = get("/manual/docs/how-to/gone.html")
    assert missing.status_code == 404
    assert 'href="../../docs/index.html"' in missing.text


def test_files_outside_the_manual_are_not_served(get, build, tmp_path):
    build()
    (tmp_path / "token").write_text("secret")
    assert get("/manual/../token").status_code == 404

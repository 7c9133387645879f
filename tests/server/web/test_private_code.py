"""Visitors and exports get no source line and no local path, unless the owner asks."""

import re
import shutil
import zlib
from base64 import b64decode

import pytest
from click.testing import CliRunner
from tests.grading.submissions.programs.conftest import NEEDS_MAKE
from tests.peers.cpp.conftest import SOLUTION
from tests.server.conftest import application
from tests.server.test_access import GUEST, STAFF
from tests.waiting import wait_until

import ringscope as rs
from ringscope.cli.group import main
from ringscope.cli.why_export import EXPORT_FORMATS
from ringscope.server.commands.table import ROUTES
from ringscope.server.web.factory import Config

pytestmark = [pytest.mark.slow, NEEDS_MAKE]

LINE = "LINE_MARKER"
FOLDER = "folder marker"
PYTHON = f"""from ringscope import Node


class Crashing(Node):
    def tick(self):
        assert self.now < 20, "too late"  # {LINE}
"""
CRASH = f"\n  if (par->getcurrtime() == 20) assert(!&{LINE});  // `{LINE}`\n"
QUERIES = {
    "why": ["incident=20", "incident=0", "violated=completeness", "listed=2&by=1"],
    "variables": ["peer=1&after=5"],
    "standing": ["", "node=cpp"],
}


def conf(node):
    return f"MAX_NNB: 3\nTICKS: 30\nNODE: {node}\n"


def text_of(content):
    """Return a file's text. Of a saved page, return the data that is packed into it."""
    if packed := re.search(rb'<script id="run" type="text/plain">([^<]*)', content):
        content = zlib.decompress(b64decode(packed[1]))
    return content.decode()


@pytest.fixture(scope="module")
def folder(tmp_path_factory):
    folder = tmp_path_factory.mktemp("private") / FOLDER
    shutil.copytree(SOLUTION, folder / "cpp")
    source = folder / "cpp/MP1Node.cpp"
    head = "void MP1Node::nodeLoop() {"
    assert head in source.read_text()
    source.write_text(source.read_text().replace(head, f"int {LINE};\n{head}{CRASH}"))
    (folder / "python.py").write_text(PYTHON)
    (folder / "typo.py").write_text(PYTHON.replace("assert", "assert )"))
    return folder


@pytest.fixture(scope="module")
def site(folder):
    files = tuple(folder / name for name in ("cpp", "python.py", "typo.py", "missing.conf"))
    with application(Config(folder / "instance", token="secret", files=files)) as client:
        yield client


@pytest.fixture(scope="module")
def runs(site):
    bodies = {node: {"text": conf(node), "tick": 30, "paused": True} for node in ("cpp", "python")}
    started = {node: site.post("/api/runs", json=bodies[node], headers=STAFF) for node in bodies}
    assert [answer.text for answer in started.values() if answer.status_code != 201] == []
    return {node: answer.json["id"] for node, answer in started.items()}


def list_addresses(**values):
    """Return an address for each GET route whose path needs only these `values`."""
    addresses = []
    for route in ROUTES:
        if route.method == "GET" and route.in_path <= values.keys():
            path = re.sub(r"<(\w+)>", lambda found: values[found[1]], route.path)
            queries = QUERIES.get(path.rpartition("/")[2], [""])
            addresses += [f"{path}?{query}" for query in queries]
    return addresses


@pytest.mark.parametrize("node", ["cpp", "python", "typo"])
def test_no_route_shows_code_or_paths_to_a_visitor(site, runs, folder, node):
    def is_graded():
        standing = site.get(f"/api/nodes/{node}/standing", headers=STAFF).json
        return (standing.get("confirmation") or {}).get("state") != "pending"

    wait_until(is_graded, "the grade")
    run = runs.get(node, "none")
    job = site.post("/api/grade?wait=60", json={"text": conf(node)}, headers=STAFF).json
    addresses = list_addresses(run=run, other=run, node=node, name=node, job=job.get("job", "none"))
    answers = {address: text_of(site.get(address, headers=GUEST).data) for address in addresses}
    for private in LINE, FOLDER, str(folder.parent.parent):
        assert [address for address, text in answers.items() if private in text] == []


def test_a_visitor_gets_the_file_and_the_line_and_staff_get_the_code(site, runs):
    address = f"/api/runs/{runs['cpp']}/grade"
    assert re.search(r"MP1Node.cpp:\d+: `…` fails the assertion `…`", site.get(address).text)
    assert LINE in site.get(address, headers=STAFF).text


@pytest.mark.parametrize(("auth", "has_code"), [(None, False), ({"token": "secret"}, True)])
def test_a_socket_gets_code_only_with_the_token(site, runs, auth, has_code):
    app = site.application
    page = app.extensions["socketio"].test_client(app, auth=auth)
    assert (LINE in str(page.emit("watch", {"run": runs["cpp"]}, callback=True))) == has_code
    app.extensions["ringscope"].broadcast.send_frame(runs["cpp"])
    assert (LINE in str(page.get_received())) == has_code
    page.disconnect()


@pytest.mark.parametrize("file", ["run.html", "events.jsonl"])
def test_a_download_has_code_only_if_staff_ask_for_it(site, runs, file):
    address = f"/api/runs/{runs['cpp']}/{file}"
    assert LINE not in text_of(site.get(address, headers=STAFF).data)
    assert LINE in text_of(site.get(f"{address}?with_code=true", headers=STAFF).data)
    assert site.get(f"{address}?with_code=true", headers=GUEST).status_code == 401


@pytest.fixture
def scenario(folder):
    (folder / "short.conf").write_text("MAX_NNB: 3\nTICKS: 30\n")
    return folder / "short.conf"


@pytest.mark.parametrize("form", EXPORT_FORMATS)
def test_an_export_has_code_only_with_the_option(folder, scenario, form):
    command = ["export", str(scenario), "--node", str(folder / "cpp"), "--format", form]
    exported = text_of(CliRunner().invoke(main, command).stdout_bytes)
    assert exported or form == "test"
    assert LINE not in exported
    assert FOLDER not in exported
    if form in ("html", "jsonl"):
        assert LINE in text_of(CliRunner().invoke(main, [*command, "--with-code"]).stdout_bytes)


def test_a_run_of_the_library_is_saved_without_code(folder, scenario, tmp_path):
    run = rs.run(scenario, node=folder / "cpp")
    run.save(tmp_path / "logs")
    assert LINE not in (tmp_path / "logs/events.jsonl").read_text("utf-8")
    for file in tmp_path / "run.html", tmp_path / "run.jsonl":
        run.save(file)
        assert LINE not in text_of(file.read_bytes())
        run.save(file, with_code=True)
        assert LINE in text_of(file.read_bytes())


@pytest.mark.posix("modes of files")
def test_only_the_owner_can_read_the_copies_of_served_code(site, folder):
    assert (folder / "instance/ringscope.nodes").stat().st_mode & 0o777 == 0o700

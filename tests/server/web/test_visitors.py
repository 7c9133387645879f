"""On a shared server, no command lets a visitor without the token start a node or a Makefile.

The requests come from the table of commands, so a new command is tried by itself. A visitor may
look at a run that staff have started, although the server computes parts of it again for that.
"""

import shutil
import subprocess
from itertools import product

import pytest
from tests.grading.submissions.programs.conftest import NEEDS_MAKE
from tests.peers.cpp.conftest import SOLUTION
from tests.server.conftest import FewProcesses, application
from tests.server.test_access import GUEST, STAFF, lesson
from tests.server.web.test_every_route import Made, form, valid_requests

from ringscope.server.commands.table import EVENTS, ROUTES
from ringscope.server.limits import ServerLimits
from ringscope.server.web.auth import parse_site
from ringscope.server.web.factory import Config
from ringscope.simulation.cluster import Cluster
from ringscope.support.testcases import TESTCASES_DIR

pytestmark = [pytest.mark.slow, NEEDS_MAKE]

#: The workers of these kinds run code that the spies in this process would not see.
CODE_WORKERS = {"checks", "standings", "confirmations", "programs", "hunts"}
STAFF_SEED = 77
VISITORS = {}, GUEST, {"Authorization": "Bearer wrong"}


def conf(node, seed=1):
    return f"MAX_NNB: 3\nTICKS: 160\nSEED: {seed}\nNODE: {node}\n"


class MadeWithOneRun(Made):
    """Starts no new run for each request, because `requests_about` replaces its id anyway."""

    def new_run(self):
        return self.run


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    folder = tmp_path_factory.mktemp("visitors")
    files = TESTCASES_DIR / "nodes/gossip.py", shutil.copytree(SOLUTION, folder / "mine")
    config = Config(
        folder / "instance", token="secret", public=parse_site("https://course.example"),
        limits=ServerLimits(grades_programs=True, program_isolation=False, hunts=9), files=files,
    )  # fmt: skip
    with application(config) as visitor:
        staff = visitor.application.test_client()
        staff.environ_base["HTTP_AUTHORIZATION"] = STAFF["Authorization"]
        made = MadeWithOneRun(staff)
        runs = {
            node: made.post("/runs", text=conf(node, STAFF_SEED), tick=150, paused=True)["id"]
            for node in ("gossip", "mine")
        }
        yield visitor, made, runs


def spy(patch):
    """Return a list that records each start of a node, a Makefile or a worker for them."""
    started = []

    def watch(owner, name, describe):
        real = getattr(owner, name)

        def call(self, first, *more, **named):
            started.extend(filter(None, [describe(first)]))
            return real(self, first, *more, **named)

        patch.setattr(owner, name, call)

    watch(Cluster, "__init__", lambda scenario: scenario.seed != STAFF_SEED and scenario.node)
    watch(subprocess.Popen, "__init__", lambda words: [w for w in words if str(w).endswith("make")])
    watch(FewProcesses, "start", lambda kind: CODE_WORKERS & {kind})
    return started


def requests_about(node, run, route, request):
    """Yield the path, query and body of a valid request, in each way that it can name `node`."""
    path = route.path.replace("<", "{").replace(">", "}")
    path = path.format_map(request.path_parameters | {"run": run, "other": run, "node": node})
    fields = route.command.arguments.__struct_fields__
    text = lesson(conf(node).replace("SEED: 1\n", "")) if "lesson" in path else conf(node)
    ways = [{"text": text}, {"scenario": node}, {"scenario": "singlefailure", "node": node}]
    ways += [{"file": text}, {"scenarios": [node]}]
    if "conf" in fields:
        yield path, request.query, {"data": request.body["data"] | {"conf": node}}
    elif "json" in request.body and (ways := [way for way in ways if {*way} <= {*fields}]):
        body = {name: value for name, value in request.body["json"].items() if name != "text"}
        yield from ((path, request.query, {"json": body | way}) for way in ways)
    elif request.media == "text/plain":
        yield path, request.query, request.body | {"data": text}
    elif "file" in request.body.get("data", ()) and "program" not in path:
        yield path, request.query, {"data": request.body["data"] | {"file": form({"a.conf": text})}}
    else:
        yield path, request.query, request.body


@pytest.mark.parametrize("route", ROUTES, ids=lambda route: f"{route.method} {route.path}")
def test_no_route_starts_a_node_for_a_visitor(site, route):
    visitor, made, runs = site
    documented = route.path.replace("<", "{").replace(">", "}")
    for node, headers in product(runs, [{}, GUEST]):
        for request in valid_requests(made, route.method, documented, is_refused=True):
            for path, query, body in requests_about(node, runs[node], route, request):
                with pytest.MonkeyPatch.context() as patch:
                    started = spy(patch)
                    answer = visitor.open(
                        path, method=route.method, query_string=query, headers=headers,
                        buffered=True, **body,
                    )  # fmt: skip
                assert started == [], (path, query, body)
                assert answer.status_code not in (400, 405, 500), answer.text


@pytest.mark.parametrize("event", EVENTS)
def test_no_socket_event_starts_or_advances_a_node_for_a_visitor(site, event, monkeypatch):
    visitor, _, runs = site
    app, started = visitor.application, spy(monkeypatch)
    socket = app.extensions["socketio"].test_client(app, auth={"guest": "g" * 16})
    for run in runs.values():
        values = {"run": run, "tick": 9, "line": "FAIL 2", "command": "step", "value": 1}
        payload = {name: values[name] for name in EVENTS[event].arguments.__struct_fields__}
        answer = socket.emit(event, payload, callback=True)
        assert answer.get("status") == (None if EVENTS[event].open_to == "anyone" else 401)
        assert (started, visitor.get(f"/api/runs/{run}").json["tick"]) == ([], 150)
    socket.disconnect()


@pytest.mark.parametrize("check", ["standing", "determinism", "review"])
def test_a_visitor_gets_the_result_of_a_check_once_staff_have_run_it(tmp_path, monkeypatch, check):
    with application(Config(tmp_path, token="secret")) as client:
        run = client.post("/api/runs", json={"text": conf("gossip"), "paused": True}, headers=STAFF)
        subject = "/api/nodes/gossip" if check == "standing" else run.headers["Location"]
        path, started = f"{subject}/{check}", spy(monkeypatch)
        assert (client.get(path).status_code, started) == (401, [])
        result = client.get(path, headers=STAFF)
        assert (result.status_code, bool(started)) == (200, True)
        started.clear()
        assert ([client.get(path, headers=who).json for who in VISITORS], started) == (
            3 * [result.json],
            [],
        )

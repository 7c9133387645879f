"""A node in Python gets the same advice as C++, in its own words, in the shell and by REST."""

import re
from pathlib import Path

import pytest
from click.testing import CliRunner
from tests.server.conftest import application

from ringscope.cli import main
from ringscope.grading.submissions.current_grade import current_grade_of
from ringscope.server.runtime import ClientDisconnectedError
from ringscope.server.web.factory import Config
from ringscope.simulation.scenario.with_node import node_code
from ringscope.support.testcases import NODES_DIR

pytestmark = pytest.mark.slow
DETECTOR = (NODES_DIR / "skeletons/detector.py").read_text("utf-8")
SENDS = re.sub(r"# Begin here.*", 'self.send(self.peers, "alive")', DETECTOR)
HEARS = SENDS + "        self.members[sender] = self.now\n"


def advice(tmp_path: Path, text: str):
    (file := tmp_path / "mine.py").write_text(text, "utf-8")
    cause = current_grade_of(node_code(file)).next
    location = cause.place or cause.shows_at
    line = text.splitlines()[int(location.partition(":")[2]) - 1] if location else ""
    return cause, line.strip()


@pytest.mark.release
def test_advice_leads_step_by_step_from_the_detector_skeleton(tmp_path):
    steps = [advice(tmp_path, text) for text in (DETECTOR, SENDS, HEARS)]
    assert [(cause.link, cause.kind, line) for cause, line in steps] == [
        ("sent", "start", "def tick(self):"),
        ("stored", "", "def on_alive(self, sender):"),
        ("removed", "", "def tick(self):"),
    ]
    assert [(c.place, c.function) for c, _ in steps] == [("", "tick"), ("", "on_alive"), ("", "")]
    assert not any(re.search("logNode|nodeLoop|JOINRE", cause.text) for cause, _ in steps)


def test_advice_names_the_line_of_an_exception_and_prints_nothing(tmp_path, capsys):
    mistake = "        print('heard')\n        self.members[sender] += 1\n"
    cause, line = advice(tmp_path, SENDS + mistake)
    assert capsys.readouterr() == ("", "")
    assert (cause.kind, line) == ("crash", "self.members[sender] += 1")


def test_advice_for_a_store_without_stabilisation_names_members_changed(tmp_path):
    store = (NODES_DIR / "store.py").read_text("utf-8").partition("    # --- stabilisation")[0]
    assert "has no method members_changed" in advice(tmp_path, store)[0].finding


def test_advice_for_a_store_without_delete_names_the_missing_method(tmp_path):
    store = (NODES_DIR / "store.py").read_text("utf-8").replace("def delete(", "def remove(")
    cause, _ = advice(tmp_path, store)
    assert cause.id == "missing-handler"
    assert "def delete(self, client, key)" in cause.reasons[0]


@pytest.mark.parametrize(("old", "new", "link", "line"), [
    ("self.store[key] = value", "pass", "stored", "def on_request"),
    pytest.param(
        "self.store.setdefault(key, value)", "pass", "stored", "def members_changed",
        marks=pytest.mark.release,
    ),
    ('self.send(sender, "answer"', 'self.send(self.id, "answer"', "answered", "self.send(self.id"),
])  # fmt: skip
def test_advice_names_the_step_and_line_at_which_a_store_operation_fails(
    tmp_path, old, new, link, line
):
    cause, text = advice(tmp_path, (NODES_DIR / "store.py").read_text("utf-8").replace(old, new))
    assert (cause.link, text[: len(line)]) == (link, line)


def test_grade_command_begins_with_the_advice(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("mine.py").write_text(DETECTOR, "utf-8")
    output = CliRunner().invoke(main, ["grade", "mine.py"]).stdout
    assert any(line.startswith("First step") for line in output.splitlines()[:2])
    assert "singlefailure 0/30" in " ".join(output.split())


@pytest.mark.release
def test_why_command_gives_the_same_advice_as_the_current_grade(tmp_path):
    cause, _ = advice(tmp_path, SENDS)
    words = ["why", "singlefailure", "--node", str(tmp_path / "mine.py"), "--check", "single.join"]
    assert cause.finding in " ".join(CliRunner().invoke(main, words).stdout.split())


def test_server_updates_the_current_grade_on_each_save(tmp_path):
    (file := tmp_path / "mine.py").write_text(DETECTOR, "utf-8")
    with application(Config(tmp_path / "instance", files=(file,))) as client:
        server, reported = client.application.extensions["ringscope"], []
        assert client.get("/api/nodes/mine/standing").json["next"]["kind"] == "start"
        file.write_text(HEARS, "utf-8")
        server.files.refresh()
        answer = client.get("/api/nodes/mine/standing").json
        assert sum(scenario["points"] for scenario in answer["scenarios"]) == 35
        for _ in range(2):
            server.current_grades.report(reported.append)
        assert [answer["next"]["title"] in text for text in reported] == [True]
        assert client.get("/api/nodes/raft/standing").status_code == 404


@pytest.mark.release
def test_saving_a_file_again_cancels_the_grading_in_progress(tmp_path, monkeypatch):
    (file := tmp_path / "mine.py").write_text(DETECTOR, "utf-8")
    with application(Config(tmp_path / "instance", files=(file,))) as client:
        server, wishes = client.application.extensions["ringscope"], []

        def meets_a_save(task, topic, wanted):
            wishes.append(wanted())
            file.write_text(HEARS, "utf-8")
            server.files.refresh()
            wishes.append(wanted())
            raise ClientDisconnectedError

        with monkeypatch.context() as patch:
            patch.setattr(server.workers, "results", meets_a_save)
            old = client.get("/api/nodes/mine/standing")
        assert wishes == [True, False]
        assert (old.status_code, old.json["type"].rpartition(":")[2]) == (409, "outdated")
        assert client.get("/api/nodes/mine/standing").status_code == 200


def test_grading_timeout_is_reported_and_not_retried(tmp_path, monkeypatch):
    (file := tmp_path / "mine.py").write_text(DETECTOR, "utf-8")
    with application(Config(tmp_path / "instance", files=(file,))) as client:
        server, tries, reported = client.application.extensions["ringscope"], [], []

        def takes_too_long(task, topic, wanted):
            tries.append(task)
            raise ClientDisconnectedError

        monkeypatch.setattr(server.workers, "results", takes_too_long)
        assert client.get("/api/nodes/mine/standing").status_code == 422
        server.current_grades.report(reported.append)
        assert len(tries) == 1
        assert "mine.py could not be graded. The check of the node did not finish" in reported[0]

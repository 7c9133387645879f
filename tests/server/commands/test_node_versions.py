"""Lessons and links open with the version of the node that their author had."""

import pytest
from tests.server.conftest import application

import ringscope as rs
from ringscope.server.web.factory import Config
from ringscope.simulation.inputs import RunInputs

pytestmark = pytest.mark.slow

#: The second read returns "green" with the first version, and "black" with the second.
OF_0_11, OF_0_12 = "cassandra@b3a702ce4e5d", "cassandra@f7012d4801b2"
SCENARIO = """MAX_NNB: 3
TICKS: 80
SEED: 3
NODE: cassandra
HINTS: false
AT 5 WRITE tea green ALL VIA 1
AT 15 PARTITION 2,3 | 1 UNTIL 30
AT 20 WRITE tea black ONE VIA 2
AT 40 READ tea ONE VIA 1
AT 60 READ tea ONE VIA 1
"""


def lesson(rules: str, wait: str) -> str:
    return (
        f'title = "Mine"\nsummary = "Reads."\nminutes = 2\nscenario = """\n{SCENARIO}{rules}"""\n'
        f'[[steps]]\nwait = "{wait}"\ntext = "Look."\n'
    )


@pytest.mark.parametrize("value", ["green", "black"])
def test_lesson_of_either_release_opens(client, value):
    answer = client.post(
        "/api/lessons", json={"text": lesson("RULES: 10", f"operation 4 returns {value}")}
    )
    assert answer.status_code == 200
    assert (OF_0_11 in answer.json["conf"]) == (value == "green")


def test_lesson_without_rules_has_todays_example(client):
    text = lesson("", "tick 5").replace("HINTS: false", "")
    assert (
        rs.load("cassandra").node in client.post("/api/lessons", json={"text": text}).json["conf"]
    )


def test_shared_lesson_keeps_its_node_its_text_and_its_address(client):
    text = lesson("RULES: 10", "tick 5")
    code = client.post("/api/shared-lessons", json={"text": text}).json["code"]
    assert client.post("/api/shared-lessons", json={"text": text}).json["code"] == code
    assert client.post("/api/lessons/edit", json={"name": code}).json["text"] == text
    lessons = client.application.extensions["ringscope"].storage.lessons
    assert lessons.find_node(code) == OF_0_11
    lessons.save("lesson", text, 10, OF_0_12)
    assert OF_0_12 in client.get(f"/api/lessons/{code}").json["conf"]


@pytest.mark.parametrize("node", [OF_0_11, OF_0_12])
def test_run_id_of_a_link_chooses_the_version(client, node):
    text = f"{SCENARIO}RULES: 10\n"
    run_id = RunInputs.of(rs.Scenario(text.replace("cassandra", node))).run_id
    answer = client.post("/api/runs", json={"text": text, "run_id": run_id, "paused": True})
    assert answer.json["run_id"] == run_id


@pytest.mark.parametrize(
    "request_body",
    [{"scenario": "cassandra"}, {"text": SCENARIO}, {"text": "MAX_NNB: 3\n", "node": "cassandra"}],
)
def test_rules_of_a_search_choose_the_version(client, request_body):
    answer = client.post("/api/hunts", json=request_body | {"rules": 10, "seconds": 0.01})
    client.delete(answer.headers["Location"])
    assert answer.json["node"] == OF_0_11


def test_shared_lesson_survives_an_edit_of_its_node_that_breaks_its_steps(tmp_path):
    source = "import ringscope as rs\nclass Echo(rs.Node):\n"
    source += "    def read(self, client, key): self.reply(client, 'green')\n"
    (file := tmp_path / "echo.py").write_text(source)
    scenario = "MAX_NNB: 2\nTICKS: 20\nSEED: 1\nNODE: echo\nAT 5 READ tea\n"
    text = lesson("", "operation 1 returns green").replace(SCENARIO, scenario)
    config = Config(tmp_path / "instance", files=(file,))
    with application(config) as client:
        code = client.post("/api/shared-lessons", json={"text": text}).json["code"]
        before = client.get(f"/api/lessons/{code}").json
    file.write_text(source.replace("green", "black"))
    with application(config) as client:
        assert client.get(f"/api/lessons/{code}").json == before

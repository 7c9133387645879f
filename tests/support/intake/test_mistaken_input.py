"""Input that is not what it was taken for gets one sentence, and none is ignored without a word."""

import json

import pytest
from tests.server.conftest import application

from ringscope.peers.python.loading.code import from_source
from ringscope.server.web.factory import Config
from ringscope.simulation.scenario import ScenarioError, parse_scenario
from ringscope.simulation.scenario.recorded import load_run

NODE = 'import ringscope as rs\nSCENARIO = """\nMAX_NNB: 4\n"""\nclass D(rs.Node):\n    pass\n'
NOTEBOOK = json.dumps({"cells": [{"cell_type": "code", "source": NODE.split("\n")}]}, indent=1)


@pytest.mark.parametrize(("text", "what"), [(NODE, "Python code"), (NOTEBOOK, "a Jupyter")])
def test_code_is_not_read_as_a_scenario(text, what):
    with pytest.raises(ScenarioError, match=rf"\Anode.txt: is {what}.*not a scenario.*\Z"):
        parse_scenario(text, "node", "node.txt")


@pytest.mark.parametrize("line", ["READ coffee @1", "DELETE coffee peer1", "UPDATE coffee @1"])
def test_a_value_that_looks_like_a_peer_gets_a_note(line):
    scenario = parse_scenario(f"MAX_NNB: 5\nAT 20 CREATE coffee black\nAT 60 {line}", "at")
    assert "write VIA 1" in "".join(scenario.notes)


def test_node_may_name_its_scenario_variable_in_lower_case():
    assert "MAX_NNB: 4" in from_source("small", NODE.replace("SCENARIO", "scenario")).scenario
    assert from_source("other", NODE.replace("SCENARIO", "scenario = 'a'\n_")).scenario is None


@pytest.mark.slow
def test_server_uses_the_given_run_name_and_refuses_an_unknown_message_kind(tmp_path):
    with application(Config(tmp_path)) as client:
        asked = {"scenario": "read", "name": "mine", "paused": True, "tick": 5}
        run = client.post("/api/runs", json=asked).json
        answer = client.get(f"/api/runs/{run['id']}/messages?kind=gosip")
        assert client.get(f"/api/runs/{run['id']}/messages?kind=Gossip").status_code == 200
    assert (run["name"], answer.status_code) == ("mine", 422)
    assert "did you mean gossip?" in answer.text


@pytest.mark.parametrize(
    ("name", "text"),
    [
        ("tests.toml", 'official = false\n[[test]]\nconf = "a.conf"\npoints = 5\n'),
        ("tests.txt", '[[test]]\nconf = "a"\npoints = 5\ntext = """\nMAX_NNB: 5\n"""\n'),
        ("other.toml", "a = 1\nb = 2\n"),
    ],
)
def test_a_toml_file_is_refused_in_one_line_that_names_the_option_for_tests(tmp_path, name, text):
    (tmp_path / name).write_text(text)
    with pytest.raises(ScenarioError, match=r"\A.*not a scenario.* --tests.*\Z"):
        load_run(tmp_path / name)

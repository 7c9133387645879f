"""An argument that is a `Literal` expects its words, on lines and in the search."""

import dataclasses

import pytest
from tests.server.conftest import application

import ringscope as rs
from ringscope.peers.python.loading.code import from_source
from ringscope.server.web.factory import Config
from ringscope.workloads.draws import Draws

#: It answers with what its handler has got.
LAMP = """
from typing import Literal
import ringscope as rs

Color = Literal["RED", "GREEN"]

class Lights(rs.Workload):
    def paint(self, color: Color, coats: Literal[1, 2] = 1): ...
    def read(self, where: Literal["here", "far-away"] | None = None): ...
    def judge(self, operation):
        if operation.answer != [*operation.arguments]:
            return "The judge has got something else."

class Lamp(rs.Node):
    workload = Lights
    def paint(self, client, color, coats):
        self.reply(client, [color, coats])
    def read(self, client, where):
        self.reply(client, [where])
"""


def answer(line: str, source: str = LAMP, **values: object) -> str | None:
    scenario = f"MAX_NNB: 2\nTICKS: 9\nNODE: {from_source('lamp', source).reference}\n"
    settings = "".join(f"{name}: {value}\n" for name, value in values.items())
    run = rs.run(f"{scenario}{settings}AT 5 {line}")
    assert "violated" not in {*run.properties.standing}
    return run.history.operations[0].value


@pytest.mark.parametrize("head", ["", "from __future__ import annotations"])
@pytest.mark.parametrize(
    ("line", "given"),
    [
        ("paint Green 2", '["GREEN", 2]'),
        ("paint red via 2", '["RED", 1]'),
        ("READ FAR-AWAY", '["far-away"]'),
        ("read", "[null]"),
    ],
)
def test_node_and_model_get_the_word_of_the_literal_or_the_default(
    head: str, line: str, given: str
) -> None:
    assert answer(line, head + LAMP) == given


@pytest.mark.parametrize(("rules", "status"), [(9, 200), (10, 422)])
def test_server_refuses_an_invalid_choice_unless_the_run_has_old_rules(tmp_path, rules, status):
    body = {"text": f"NODE: cassandra\nMAX_NNB: 5\nRULES: {rules}\n", "tick": 20, "paused": True}
    with application(Config(tmp_path)) as client:
        run = client.post("/api/runs", json=body).json["id"]
        response = client.post(f"/api/runs/{run}/actions", json={"line": "read tea two"})
    assert response.status_code == status, response.text
    assert ("READ needs ONE, QUORUM or ALL as its level" in response.text) == (status == 422)


def test_missing_choice_argument_is_refused() -> None:
    with pytest.raises(rs.ScenarioError, match="PAINT needs RED or GREEN as its color, found noth"):
        answer("paint")


def test_run_of_release_0_10_accepts_any_word_as_a_choice() -> None:
    assert answer("paint red 7", RULES=9) == '["red", 7]'


@pytest.mark.parametrize("hint", ['Literal["dark red"]', "Literal[True]", 'Literal["1"]', '"Lost"'])
def test_type_hint_that_a_scenario_line_cannot_express_accepts_any_word(hint: str) -> None:
    assert answer("paint blue", LAMP.replace("color: Color", f"color: {hint}")) == '["blue", 1]'


def test_search_draws_every_choice_and_omits_the_choice_in_final_reads() -> None:
    workload = from_source("lamp", LAMP).workload
    draws = Draws(workload, 1)
    assert {draws.draw(0, None).text for _ in range(60)} == {
        "PAINT RED 1", "PAINT RED 2", "PAINT GREEN 1", "PAINT GREEN 2",
        "READ here", "READ far-away",
    }  # fmt: skip
    assert workload.final_read(0, "x", None).text == "READ"


@pytest.mark.parametrize(("drawn", "line"), [("BLUE", "PAINT BLUE"), ("red", "PAINT RED")])
def test_drawn_choice_is_normalised_like_a_scenario_line(drawn: str, line: str) -> None:
    draw = f"    def draw(self, random, number): return 'paint', {drawn!r}\n    def judge"
    workload = from_source("lamp", LAMP.replace("    def judge", draw)).workload
    assert Draws(workload, 1).draw(0, None).text == line


def test_an_optional_choice_is_not_taken_for_the_value_of_a_write() -> None:
    source = """
from typing import Literal
import ringscope as rs

class Levels(rs.workloads.LinKv):
    def write(self, value, level: Literal["ONE"] = "ONE") -> None: ...

class Local(rs.Node):
    workload = Levels
    def write(self, client, key, value, level):
        self.store[key] = self.now, value
        self.reply(client)
    def read(self, client, key):
        self.reply(client, self.store[key][1])
"""
    lines = "AT 3 WRITE x old ONE VIA 1\nAT 5 WRITE x new ONE VIA 2\nAT 7 READ x VIA 1"
    scenario = f"MAX_NNB: 2\nTICKS: 9\nNODE: {from_source('local', source).reference}\n{lines}"
    assert [*rs.sweep(scenario, rs.measures.staleness, seeds=[1]).stale] == [1]


def test_an_operation_with_its_history_is_still_a_plain_dataclass() -> None:
    operation = rs.workloads.Operation(1, "read", (), "read", 1, 0)
    operation.history = [operation]
    assert dataclasses.asdict(operation)["kind"] == "read"

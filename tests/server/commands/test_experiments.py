"""Experiments are sweeps."""

import json
from collections.abc import Iterator
from functools import partialmethod
from typing import Any

import pytest
from flask.testing import FlaskClient

from ringscope.checking.history.measures import (
    COMPARED,
    availability,
    messages,
    recovery,
    staleness,
)
from ringscope.notebook.sweep import sweep_rows
from ringscope.server.jobs.experiments import ExperimentProgress
from ringscope.server.jobs.worker_pool import WorkerPool
from ringscope.server.problems import invalid

CRASH = "MAX_NNB: 6\nTICKS: 70\nAT 20 CREATE tea green\nAT 30 FAIL 3\n"


@pytest.fixture(autouse=True)
def in_this_process(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(WorkerPool, "results", partialmethod(WorkerPool.results, small=True))


def lines(client: FlaskClient, vary: dict[str, list[str]], seeds: int = 2) -> list[Any]:
    answer = client.post("/api/experiments", json={"text": CRASH, "vary": vary, "seeds": seeds})
    return [*map(json.loads, answer.text.splitlines())]


@pytest.mark.slow
def test_experiment_returns_the_same_rows_as_a_sweep_seed_by_seed(
    shared_client: FlaskClient,
) -> None:
    vary = {"FANOUT": ["1", "2"], "T_FAIL": ["3", "8"]}
    runs = [run for line in lines(shared_client, vary) for run in line["runs"]]
    values = {name.lower(): some for name, some in vary.items()}
    _, rows = sweep_rows(CRASH, (*COMPARED, staleness, availability, recovery), [1, 2], values)
    found = [[*map(run["values"].get, vary), run["seed"], *run["numbers"].values()] for run in runs]
    assert found == sorted(rows, key=lambda row: row[2])


def test_experiment_warns_of_an_ineffective_setting_before_any_run(
    shared_client: FlaskClient,
) -> None:
    first, *others = lines(shared_client, {"MSG_DROP_PROB": ["0", "0.1"], "FANOUT": ["1", "2"]}, 1)
    assert first["notes"] == ["unnamed sets MSG_DROP_PROB, which has no effect without DROP_MSG: 1"]
    assert (first["runs"], [line for line in others if line["notes"]]) == ([], [])


@pytest.mark.parametrize(
    ("vary", "seeds", "message"),
    [
        ({"FANOUT": ["1", "many"]}, 1, "With FANOUT many: FANOUT must be"),
        ({"FANOUT": ["1\nNODE: raft"]}, 1, "FANOUT must be"),
        ({"T_FAIL": ["5", "15"], "T_CLEANUP": ["10"]}, 1, "With T_CLEANUP 10 and T_FAIL 15"),
        ({"NODE": ["raft"]}, 1, "cannot be varied"),
        ({"TICKS": ["20000"]}, 1, "at most 10000"),
        ({"FANOUT": ["1", "2"]}, 2501, "5,002 runs"),
    ],
)
def test_invalid_experiment_is_rejected_before_any_run(
    shared_client: FlaskClient, vary: dict[str, list[str]], seeds: int, message: str
) -> None:
    [problem] = lines(shared_client, vary, seeds)
    assert problem["status"] == 422
    assert message in problem["detail"]


def test_experiment_that_ends_early_reports_the_reason(
    shared_client: FlaskClient, monkeypatch: pytest.MonkeyPatch
) -> None:
    def dying(*_: object, **__: object) -> Iterator[ExperimentProgress]:
        yield ExperimentProgress([])
        raise invalid("memory was short")

    monkeypatch.setattr(WorkerPool, "results", dying)
    assert [line["error"] for line in lines(shared_client, {})] == [None, "Memory was short."]


NAMED = CRASH + "AT $start DROP $loss\n"


@pytest.mark.slow
@pytest.mark.parametrize("node", [None, "gossip"])
def test_experiment_varies_a_name_and_a_run_repeats_a_row(
    shared_client: FlaskClient, node: str | None
) -> None:
    body = {"text": NAMED, "node": node, "numbers": {"start": 10}}
    vary = {"$loss": ["0", "50%"]}
    answer = shared_client.post("/api/experiments", json=body | {"vary": vary, "seeds": 1})
    runs = [run for line in answer.text.splitlines() for run in json.loads(line)["runs"]]
    by_hand = [CRASH + f"AT 10 DROP {loss}\n" for loss in ("0", "0.5")]
    for run, text in zip(runs, by_hand, strict=True):
        _, [[_, sent, *_]] = sweep_rows(text, [messages], [1], {"node": node})
        assert run["numbers"]["messages"] == sent

    body["numbers"] = {"start": 10} | runs[1]["values"]
    started = shared_client.post("/api/runs", json=body | {"paused": True}).json
    assert started["conf"].startswith(by_hand[1])


@pytest.mark.parametrize(
    ("vary", "numbers", "message"),
    [
        ({"loss": ["0"]}, {}, "line 5: the name $start has no value"),
        ({"loss": ["0", "1.5"]}, {"start": 1}, "line 5: DROP needs"),
        ({"loss": ["0", "0\nNODE: raft"]}, {"start": 1}, "$loss must be one number"),
        ({"loss": ["0"], "lose": ["1"]}, {"start": 1}, "choose from $loss, $start"),
        ({"loss": ["0"]}, {"start": 1, "stop": 2}, "no name 'stop'"),
        ({"loss": ["0"]}, {"start": 1, "$LOSS": 1}, "given twice"),
    ],
)
def test_experiment_refuses_a_missing_or_wrong_value_for_a_name(
    shared_client: FlaskClient, vary: dict[str, list[str]], numbers: dict[str, int], message: str
) -> None:
    body = {"text": NAMED, "vary": vary, "numbers": numbers}
    answer = shared_client.post("/api/experiments", json=body)
    assert answer.status_code == 422
    assert message in answer.json["detail"]


def test_experiment_measures_the_availability_from_a_tick_on(shared_client: FlaskClient) -> None:
    body = {"text": f"{CRASH}AT 40 DROP 1\nAT 45 READ tea\n", "vary": {}, "seeds": 1}
    for since, share in (0, 0.5), (21, 0):
        answer = shared_client.post("/api/experiments", json=body | {"since": since})
        [run] = [run for line in answer.text.splitlines() for run in json.loads(line)["runs"]]
        assert run["numbers"]["availability"] == share


@pytest.mark.slow
def test_values_to_vary_may_be_json_numbers(shared_client: FlaskClient) -> None:
    as_texts = lines(shared_client, {"FANOUT": ["1", "2"]}, seeds=1)
    as_numbers = lines(shared_client, {"FANOUT": [1, 2]}, seeds=1)
    runs = [[run for line in answer for run in line["runs"]] for answer in (as_texts, as_numbers)]
    assert (len(runs[0]), runs[0]) == (2, runs[1])

"""`GET /api/runs/<run>/test.conf`: a run as a test."""

import pytest
from flask.testing import FlaskClient


@pytest.mark.slow
def test_a_paused_run_is_saved_with_the_actions_before_a_tick(client: FlaskClient) -> None:
    text = "MAX_NNB: 10\nTICKS: 200\nAT 60 CREATE tea black\nAT 90 READ tea\n"
    run = client.post("/api/runs", json={"text": text, "paused": True}).get_json()
    address = f"/api/runs/{run['id']}/test.conf"
    whole = client.get(address)
    assert whole.content_type == "text/plain; charset=utf-8"
    assert whole.text.endswith("AT 90 READ tea EXPECT value black\n")
    assert client.get(f"{address}?to=61").text.endswith("AT 60 CREATE tea black EXPECT success\n")
    refused = client.get(f"{address}?to=60")
    assert refused.status_code == 422
    assert "no operation and no fault before tick 60" in refused.get_json()["detail"]

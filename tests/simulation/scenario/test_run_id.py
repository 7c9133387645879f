"""The run id: one for the same run, however it was made and written."""

import pytest

from ringscope.actions.operations import Create
from ringscope.simulation.faults.network import Heal
from ringscope.simulation.faults.peers import Fail
from ringscope.simulation.scenario import Scenario, parse_scenario
from ringscope.simulation.scenario.rules import NEWEST_RULES
from ringscope.simulation.scenario.run_id import run_id

TEXT = "MAX_NNB: 10\nCRUD_TEST: READ\nAT 50 FAIL 3\nAT 20 CREATE k v\n"


def scenario(text: str = TEXT, name: str = "mine") -> Scenario:
    return parse_scenario(text, name)


@pytest.mark.parametrize(
    "text",
    [
        "\ufeff" + TEXT.replace("\n", "\r\n"),
        "# a remark\nCRUD_TEST: READ # another\n\nMAX_NNB:10\nAT 20 create k v\nat 50 fail 3\n",
        TEXT + "TICKS: 700\nREPLICAS: 3\n",
        TEXT + "SEED: 7\n",
        TEXT.replace(" v", ' "v"'),
    ],
)
def test_run_id_ignores_formatting_comments_and_explicit_defaults(text: str) -> None:
    assert run_id(scenario(text, "other"), 1) == run_id(scenario(), 1)


@pytest.mark.parametrize(
    "text",
    [
        TEXT.replace("10", "11"),
        TEXT.replace("READ", "UPDATE"),
        TEXT.replace("AT 50", "AT 51"),
        TEXT.replace("k v", "k w"),
        TEXT + "FANOUT: 4\n",
        TEXT + "TICKS: 600\n",
        TEXT + "AT 20 CREATE m v\n",
    ],
)
def test_run_id_depends_on_settings_and_timeline(text: str) -> None:
    assert run_id(scenario(text), 1) != run_id(scenario(), 1)


def test_run_id_depends_on_the_seed() -> None:
    assert run_id(scenario(), 1) != run_id(scenario(), 2)


def test_run_id_is_the_same_for_injected_and_written_actions() -> None:
    clicked = run_id(scenario(), 1, [Fail(20, 5), Heal(60)])
    assert clicked == run_id(scenario(TEXT + "AT 60 HEAL\nAT 20 FAIL 5\n"), 1)
    assert clicked != run_id(scenario(), 1)


def test_run_id_depends_on_the_order_of_actions_within_a_tick() -> None:
    """The operations of a tick get their transactions in that order."""
    first, second = Create(30, "a", "1"), Create(30, "b", "2")
    assert run_id(scenario(), 1, [first, second]) != run_id(scenario(), 1, [second, first])


def test_run_id_depends_on_the_rules_and_not_on_the_version(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    before = run_id(scenario(), 1)
    assert run_id(parse_scenario(TEXT, "test", rules=6), 1) != before
    monkeypatch.setattr("ringscope.__version__", "9.9.9")
    assert run_id(scenario(), 1) == before
    assert run_id(scenario(f"{TEXT}RULES: {NEWEST_RULES}\n"), 1) == before


def test_run_id_is_sixteen_hexadecimal_digits() -> None:
    """Sixteen digits, from a hash that no process salts."""
    identity = run_id(scenario(), 1)
    assert len(identity) == 16
    assert int(identity, 16) >= 0

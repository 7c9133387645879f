"""A run as one `.conf`: scenario, seed, and what was done by hand."""

import pytest

from ringscope.actions.operations import Update
from ringscope.simulation.faults.peers import Fail
from ringscope.simulation.scenario import parse_scenario
from ringscope.simulation.scenario.run_id import run_id, run_to_conf

ODD = [
    "MAX_NNB: 10",
    "MAX_NNB: 10\n",
    "MAX_NNB: 10\r\nSEED: 3\r\nCRUD_TEST: READ\r\n",
    "\ufeffMAX_NNB: 10\rCRUD_TEST: READ",
    "MAX_NNB: 10SEED: 5CRUD_TEST: READ",
    "SEED:\n\n 5 MAX_NNB:10",
    "# SEED: 4 is in a remark\nMAX_NNB: 10 # SEED: 6\nSEED: 5 # no",
    "MAX_NNB: 10\nCRUD_TEST: READ\nnotes of the course, and nothing else",
    "MAX_NNB: 10\nCRUD_TEST: READ notes",
    'MAX_NNB: 10\nAT 50 CREATE key "SEED: 9"\nAT 3 FAIL 1',
    "MAX_NNB: 10\n# at the end",
    "MAX_NNB: 10\n# by hand\nAT 30 FAIL 2\n",
]


@pytest.mark.parametrize("text", ODD)
def test_run_to_conf_preserves_the_run_id_for_unusually_formatted_text(text: str) -> None:
    actions = [Update(40, "a # b", 'say "SEED: 1"', 4), Fail(50, 4)]
    before = parse_scenario(text, "odd")
    after = parse_scenario(
        run_to_conf(text, 77, before.rules, [str(action) for action in actions]), "odd"
    )
    assert after.seed == 77
    assert run_id(after, after.seed) == run_id(before, 77, actions)


@pytest.mark.parametrize("text", ODD)
def test_run_to_conf_is_idempotent(text: str) -> None:
    once = run_to_conf(text, 77, 6, ["AT 50 FAIL 4"])
    assert run_to_conf(once, 77, 6) == once


def test_run_to_conf_keeps_a_text_with_matching_seed_and_rules_unchanged() -> None:
    text = "# mine\nSEED: 9\nMAX_NNB: 10\nRULES: 6\n"
    assert run_to_conf(text, 9, 6) == text


def test_run_to_conf_sets_seed_and_rules_and_appends_injected_lines_in_order() -> None:
    text = "SEED: 9  # lucky\nMAX_NNB: 10\nAT 60 HEAL"
    assert run_to_conf(text, 10, 6, ["AT 50 FAIL 4", "AT 50 FAIL 3"]) == (
        "SEED: 10  # lucky\nMAX_NNB: 10\nAT 60 HEAL\nRULES: 6\n"
        "# by hand\nAT 50 FAIL 4\nAT 50 FAIL 3\n"
    )


def test_run_to_conf_appends_new_injected_lines_to_the_existing_section() -> None:
    saved = run_to_conf("MAX_NNB: 10\n", 1, 6, ["AT 50 FAIL 4"])
    assert run_to_conf(saved, 1, 6, ["AT 60 FAIL 5"]) == saved + "AT 60 FAIL 5\n"

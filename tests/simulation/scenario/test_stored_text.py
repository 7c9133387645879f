"""A text that a release before 0.8 stored keeps its meaning in today's more lenient parser."""

import pytest

from ringscope.simulation.scenario import load_scenario
from ringscope.simulation.scenario.rules import engine_name, rules_of
from ringscope.simulation.scenario.stored_text import as_saved, as_stored, stored_line

CURLY = "MAX_NNB: 3\nAT 5 READ “tea”\n"


@pytest.mark.parametrize(
    ("text", "stored"),
    [
        ("MAX_NNB:3 \n\n# note\n", "MAX_NNB:3 \n\n# note\n"),
        ("MAX_NNB: 3\nCRUD_TEST: READ\nSEED=7\n", "MAX_NNB: 3\nCRUD_TEST: READ\n# SEED=7\n"),
        (f"# note\n\n{CURLY}", '# note\nMAX_NNB: 3\nAT 5 READ "“tea”"\n'),
        ("max_nnb = 3\n", "max_nnb = 3\n"),
    ],
    ids=["plain", "ignored setting", "curly quotes", "never valid"],
)
def test_only_text_that_would_be_read_differently_is_rewritten(text, stored):
    assert as_stored(text) == stored


@pytest.mark.parametrize(
    ("line", "stored"),
    [
        ("at 5  read tea # why", "at 5  read tea # why"),
        ("AT 5 READ tea, # why", 'AT 5 READ "tea," # why'),
    ],
)
def test_a_stored_line_gets_quotes_only_where_needed_and_keeps_its_comment(line, stored):
    assert stored_line(line) == stored


@pytest.mark.parametrize(
    ("text", "is_converted"),
    [
        (CURLY + "SEED: 1\nRULES: 6\n", True),
        (CURLY + "SEED: 1\nRULES: 7\n# by hand\nAT 6 FAIL 1\n", True),
        (CURLY + "SEED: 1\nRULES: 8\n", False),
        (CURLY + "RULES: 7\n", False),
        (CURLY + "RULES: 7\nSEED: 1\n", False),
        ("MAX_NNB: 3\nSEED: 1\nRULES: 7\n", False),
    ],
)
def test_a_file_is_converted_with_a_note_only_if_an_old_release_saved_it(text, is_converted):
    saved = as_saved(text)
    assert (saved.text != text, bool(saved.notes)) == (is_converted, is_converted)


def test_an_old_file_keeps_the_curly_quotes_of_its_key(tmp_path):
    path = tmp_path / "old.conf"
    path.write_bytes(f"{CURLY}SEED: 1\nRULES: 7\n".replace("\n", "\r\n").encode())
    scenario = load_scenario(path)
    assert (scenario.timeline[0].key, "\r" in scenario.text) == ("“tea”", False)


@pytest.mark.parametrize(("rules", "name"), [(6, "0.6.0"), (7, "rules 7"), (99, "rules 99")])
def test_the_name_of_the_rules_can_be_read_back(rules, name):
    assert (engine_name(rules), rules_of(name), rules_of("0.5.1")) == (name, rules, 6)

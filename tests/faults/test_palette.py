"""The fault palette: every entry can be inflicted, ended, and is explained."""

import pytest

from ringscope.faults.palette import FaultForm, palette, timeline_words
from ringscope.faults.registry import all_faults, parse_action
from ringscope.scenario import load_scenario, shipped

FAULTS = palette()
every_fault = pytest.mark.parametrize("fault", FAULTS, ids=lambda fault: fault.name)


@every_fault
def test_its_line_is_composed_from_its_words_and_fields(fault: FaultForm) -> None:
    line = fault.line()
    assert str(parse_action(line, 100, peers=10)) == f"AT 100 {line}"


@every_fault
def test_optional_fields_may_be_left_empty(fault: FaultForm) -> None:
    line = fault.line({field.name: field.example for field in fault.fields if not field.optional})
    assert str(parse_action(line, 100, peers=10)) == f"AT 100 {line}"
    assert all(line.count(word) <= 1 for word in ("FROM", "TO", "UNTIL", "KEEP"))


@every_fault
def test_what_ends_it_is_a_line_about_the_same_peer(fault: FaultForm) -> None:
    if fault.ends:
        examples = {field.name: field.example for field in fault.fields}
        parse_action(fault.ends.format(**examples), 100, peers=11)


@every_fault
def test_it_is_explained_in_a_paragraph_that_fits_the_form(fault: FaultForm) -> None:
    assert 0 < len(fault.paragraph) < 500
    assert " Watch " not in fault.summary
    assert f"{fault.paragraph} Watch ".startswith(f"{fault.summary} Watch ")  # that is optional


@pytest.mark.parametrize("fault", [one for one in FAULTS if one.demo], ids=lambda one: one.name)
def test_its_demo_shows_it(fault: FaultForm) -> None:
    verb = fault.words.split()[0]
    scenario = load_scenario(shipped()[fault.demo])
    course = scenario.single_failure is not None or scenario.crud_test in ("READ", "UPDATE")
    shown = {str(action).split()[2] for action in scenario.timeline}
    assert verb in shown or (course and verb == "FAIL")


def test_names_and_titles_are_unique_and_every_verb_of_a_fault_is_there() -> None:
    assert (
        len({fault.name for fault in FAULTS})
        == len({fault.title for fault in FAULTS})
        == len(FAULTS)
    )
    assert {fault.words for fault in FAULTS} == {fault.verb() for fault in all_faults()}


def test_the_hint_for_the_keyword_every_fits_its_example() -> None:
    [hint] = [word for word in timeline_words() if word.word == "EVERY"]
    assert hint.example.startswith("SLOW")
    assert "turns of a slow peer" in hint.meaning

"""The fault palette: every entry can be inflicted, ended, and is explained."""

import pytest

from ringscope.simulation.faults.palette import FaultForm, palette, timeline_words
from ringscope.simulation.faults.registry import all_faults, parse_action
from ringscope.simulation.scenario import load_scenario, shipped
from shortcuts import fill_form

FAULTS = palette()
every_fault = pytest.mark.parametrize("fault", FAULTS, ids=lambda fault: fault.name)


@every_fault
def test_line_composed_from_a_fault_form_parses(fault: FaultForm) -> None:
    line = fill_form(fault)
    assert str(parse_action(line, 100, peers=10)) == f"AT 100 {line}"


@every_fault
def test_optional_fields_may_be_left_empty(fault: FaultForm) -> None:
    line = fill_form(
        fault, {field.name: field.example for field in fault.fields if not field.optional}
    )
    assert str(parse_action(line, 100, peers=10)) == f"AT 100 {line}"
    assert all(line.count(word) <= 1 for word in ("FROM", "TO", "UNTIL", "KEEP"))


@every_fault
def test_line_that_ends_a_fault_parses(fault: FaultForm) -> None:
    if fault.ends:
        examples = {field.name: field.example for field in fault.fields}
        parse_action(fault.ends.format(**examples), 100, peers=11)


@every_fault
def test_fault_has_an_explanation_that_fits_the_form(fault: FaultForm) -> None:
    assert 0 < len(fault.paragraph) < 500
    assert " Watch " not in fault.summary
    assert f"{fault.paragraph} Watch ".startswith(f"{fault.summary} Watch ")  # that is optional


@pytest.mark.parametrize(
    "fault", [fault for fault in FAULTS if fault.demo], ids=lambda fault: fault.name
)
def test_demo_of_a_fault_contains_the_fault(fault: FaultForm) -> None:
    verb = fault.words.split()[0]
    scenario = load_scenario(shipped()[fault.demo])
    course = scenario.single_failure is not None or scenario.crud_test in ("READ", "UPDATE")
    shown = {str(action).split()[2] for action in scenario.timeline}
    assert verb in shown or (course and verb == "FAIL")


def test_palette_has_unique_names_and_titles_and_covers_every_fault_verb() -> None:
    assert (
        len({fault.name for fault in FAULTS})
        == len({fault.title for fault in FAULTS})
        == len(FAULTS)
    )
    assert {fault.words for fault in FAULTS} == {fault.verb() for fault in all_faults()}


def test_the_hint_for_the_keyword_every_fits_its_example() -> None:
    [hint] = [word for word in timeline_words() if word.word == "EVERY"]
    assert hint.example.startswith("SLOW")
    assert "a slow peer's turns" in hint.meaning

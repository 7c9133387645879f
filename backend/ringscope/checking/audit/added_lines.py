"""Tell the faults that a user has added to a scenario's text from the scenario's own faults."""

from functools import cache

from ringscope.actions.action import Action
from ringscope.simulation.faults.fault import Fault
from ringscope.simulation.scenario import Scenario
from ringscope.simulation.scenario.run_id import INJECTED_COMMENT
from ringscope.support.testcases import shipped


def list_added_faults(scenario: Scenario, *, is_course_test: bool) -> set[Action]:
    """Return the faults among the `AT` lines that a user has added.

    These are the clicks in a saved run, the lines of the argument `timeline=`, and the lines that
    extend a course test or a shipped scenario.
    """
    numbered = zip(scenario.timeline, scenario.lines, strict=True)
    faults = [(action, number) for action, number in numbered if isinstance(action, Fault)]
    if not faults:
        return set()
    lines = scenario.text.split("\n")
    shipped_lines = _find_shipped_lines(scenario.name, lines)
    is_extension = is_course_test or bool(shipped_lines)
    last_written = lines.index(INJECTED_COMMENT) if INJECTED_COMMENT in lines else len(lines)
    added: set[Action] = set()
    for fault, number in faults:
        is_new_line = is_extension and _words(lines[number - 1]) not in shipped_lines
        if is_new_line or number > last_written or fault in scenario._appended:
            added.add(fault)
    return added


def _find_shipped_lines(name: str, lines: list[str]) -> set[str]:
    """Return the `AT` lines of the shipped scenario that `lines` are a copy of, or an empty set."""
    for shipped_name, text in _read_shipped().items():
        # An upload can have any name, but it keeps the opening comment.
        if shipped_name == name or (text[0].startswith("#") and text[0] in lines):
            actions = {_words(line) for line in text if line.startswith("AT ")}
            if not actions.isdisjoint(map(_words, lines)):
                return actions
    return set()


@cache
def _read_shipped() -> dict[str, list[str]]:
    return {name: path.read_text("utf-8").split("\n") for name, path in shipped().items()}


def _words(line: str) -> str:
    return " ".join(line.partition("#")[0].split())

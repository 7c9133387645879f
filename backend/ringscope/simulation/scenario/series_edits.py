"""Change the `EVERY` and `LOAD` lines of a run that has begun, without changing its past.

An injected action belongs to one tick, so a series cannot be injected. It becomes a line of the
scenario instead, and the run continues as a branch of the new text.
"""

from collections.abc import Mapping, Sequence

from ringscope.actions.action import Action
from ringscope.actions.line_parser import ScenarioError
from ringscope.simulation.faults.registry import split_typed
from ringscope.simulation.faults.spelling import split_expectation
from ringscope.simulation.scenario.conf_syntax import (
    ErrorCollector,
    normalize_text,
    parse_entries,
    with_final_newline,
)
from ringscope.simulation.scenario.framework_limits import check_scenario
from ringscope.simulation.scenario.scenario import Scenario, parse_scenario
from ringscope.simulation.scenario.series import Load, Repetition, Series, SeriesLine, find_series


class NeedsBranchError(ScenarioError):
    """A line that was to be injected is a series that lasts, so it needs `add_series`."""


def parse_as_crashes(line: str, tick: int, peers: int, scenario: Scenario) -> list[Action] | None:
    """Return the actions of a typed line such as `FAIL RANDOM 2`, or None if it is no series.

    Raises `NeedsBranchError` for any other valid series, and `ScenarioError` for an invalid one.
    """
    series = _find_typed(line, tick, peers, scenario)
    if isinstance(series, Load | Repetition):
        raise NeedsBranchError(
            "a line with EVERY or LOAD changes the scenario, so it needs a branch"
        )
    return series.actions if series else None


def _find_typed(line: str, tick: int, peers: int, scenario: Scenario) -> Series | None:
    if split_expectation(line)[1]:  # The caller reports that it cannot be added.
        return None
    return find_series(split_typed(line, tick), tick, peers, scenario.ticks, scenario.workload)


def list_loads(scenario: Scenario) -> list[SeriesLine]:
    """Return the `LOAD` lines of `scenario`, in order of time."""
    return [entry for entry in scenario.series if isinstance(entry.series, Load)]


def fix_ends(scenario: Scenario) -> str:
    """Return the text of `scenario` with `UNTIL` on each series, so that `TICKS` can be raised.

    A series without `UNTIL` stops shortly before the end. In a longer run it would go on, and so
    the last ticks of the two runs would differ.
    """
    expectations = {found.line: found.text for found in scenario.expectations}
    replacements = {}
    for entry in scenario.series:
        if (fixed := entry.with_fixed_end()) != entry.series:
            expected = expectations.get(entry.line, "").removeprefix(str(entry.series))
            replacements[entry.line] = f"{fixed}{expected}"
    return _replace_lines(scenario.text, replacements)


def add_series(
    scenario: Scenario, lines: Sequence[str], tick: int, peers: int
) -> tuple[Scenario, list[str]]:
    """Add the series among the typed `lines` to `scenario`, so that they begin at `tick`.

    A load replaces all loads that begin at `tick` or later. `peers` is the highest peer number.

    Returns:
        The new scenario, and the other lines, which can be injected.

    Raises:
        ScenarioError: If a series is invalid, or the peers cannot run it.
    """
    added: list[Series] = []
    others = []
    for line in lines:
        series = _find_typed(line, tick, peers, scenario)
        if isinstance(series, Load | Repetition):
            added.append(series)
        else:
            others.append(line)
    if not added:
        return scenario, others
    text = scenario.text
    if any(isinstance(series, Load) for series in added):
        later = [entry.line for entry in list_loads(scenario) if entry.series.tick >= tick]
        text = _replace_lines(text, dict.fromkeys(later, ""))
    text = with_final_newline(text) + "".join(f"{series}\n" for series in added)
    try:
        extended = parse_scenario(text, scenario.name, rules=scenario.rules)
        check_scenario(extended, known=scenario)
    except ScenarioError as error:  # The user has not seen the number of the new line.
        raise ScenarioError(error.reason) from None
    return extended, others


def _replace_lines(text: str, replacements: Mapping[int, str]) -> str:
    """Return the valid `.conf` text with other `AT` lines at these line numbers."""
    text = normalize_text(text)
    parts: list[str] = []
    end = 0
    for entry in parse_entries(text, ErrorCollector("")):
        if entry.key is None and entry.line in replacements:
            parts += text[end : entry.start], replacements[entry.line]
            end = entry.end
    return "".join(parts) + text[end:]

"""Run a test on correct stores, to find the expectations that do not hold for all of them."""

from collections.abc import Callable
from contextlib import suppress
from typing import NamedTuple

from ringscope.actions.line_parser import ScenarioError
from ringscope.checking.result.campaign import grade_seed
from ringscope.checking.result.verdict import verdict_of
from ringscope.simulation.scenario import Scenario, parse_scenario
from ringscope.simulation.scenario.with_node import node_code, parse_with_node
from ringscope.support.testcases import NODES_DIR

#: The first one is the default seed, with which the test is usually run.
SEEDS = (425, 1, 2)


class TrialResult(NamedTuple):
    """The result of running a test on correct stores, each with all `SEEDS`.

    Attributes:
        stores: The names of the stores, in words.
        failed_lines: The numbers of the lines whose expectations did not hold in some run.
        has_passed: Whether all runs have passed.
    """

    stores: list[str]
    failed_lines: set[int]
    has_passed: bool


def try_test(text: str, yield_now: Callable[[], object]) -> TrialResult:
    """Run the test `text` on the built-in store and on the example store."""
    stores = {"the built-in store": parse_scenario(text, "test")}
    with suppress(ScenarioError):  # A public server runs only the nodes that it offers.
        stores["the example store"] = _with_example(text)
    failed_lines = set()
    has_passed = True
    for scenario in stores.values():
        for seed in SEEDS:
            yield_now()
            report = grade_seed([scenario], seed)
            has_passed = has_passed and verdict_of([report]) == "passed"
            for check in report.properties:
                if check.expectation and not check.passed:
                    failed_lines.add(check.expectation.line)
    return TrialResult(list(stores), failed_lines, has_passed)


def _with_example(text: str) -> Scenario:
    # The name `store` may mean a user's own file, so the example is loaded by its path.
    code = node_code(NODES_DIR / "store.py")
    # A NODE line at the end keeps the numbers of the other lines.
    return parse_with_node(f"{text}NODE: {code.reference}\n", "test", "test.conf", code)

"""Warns of C++ that depends on uninitialised memory, without holding up its first picture."""

import sys
import warnings
from contextlib import suppress
from typing import Any

from ringscope.scenario import Scenario, ScenarioError
from ringscope.simulation.determinism import find_luck


def warn_of_memory(scenario: Scenario) -> None:
    """Examine a scenario that has been played; in a notebook, once its cell has shown a result."""

    def warn() -> None:
        with suppress(ScenarioError):  # the machine cannot play it once more
            if finding := find_luck(scenario):
                warnings.warn(finding, stacklevel=1)

    def after_cell(_result: object) -> None:
        shell.events.unregister("post_run_cell", after_cell)
        warn()

    shell: Any = sys.modules["IPython"].get_ipython() if "IPython" in sys.modules else None
    if shell and scenario.capabilities.is_remote:
        shell.events.register("post_run_cell", after_cell)
    else:
        warn()

"""The public function `run`, which runs a scenario. Internal code uses `RunInputs.run`."""

from collections.abc import Iterable

from ringscope.actions.action import Action
from ringscope.events import Layer
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.observed_run import EventObserver
from ringscope.simulation.scenario import Scenario


def run(
    scenario: Scenario,
    seed: int | None = None,
    observers: Iterable[EventObserver] = (),
    actions: Iterable[Action] = (),
    trace: bool = True,
    counted: Layer | None = None,
    until: int | None = None,
) -> Cluster:
    """Run `scenario`, pass its events to `observers`, and return the final cluster.

    Args:
        seed: The random seed, or None to use the scenario's seed.
        actions: Actions to inject in addition to the scenario's timeline.
        trace: Whether to emit events for individual messages.
        counted: A network layer whose messages are counted even without `trace`.
        until: The tick to stop before, or None to compute the whole run.
    """
    return RunInputs.of(scenario, seed, actions).run(observers, until, trace=trace, counted=counted)

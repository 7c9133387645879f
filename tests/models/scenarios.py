"""Scenarios from values."""

from ringscope.simulation.scenario import Scenario


def scenario_of(peers: int, **values: object) -> Scenario:
    """Return a scenario with `peers` peers and these settings."""
    return Scenario(f"MAX_NNB: {peers}\n", "x").with_(**values)  # type: ignore[arg-type]

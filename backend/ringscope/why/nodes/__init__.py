"""What only users' code has to explain: the calls of its handlers, and its claims."""

from ringscope.scenario import Scenario


def has_handlers(scenario: Scenario) -> bool:
    """Return whether the peers run users' code, whose calls a `HandlerTracker` can record."""
    return scenario.code is not None

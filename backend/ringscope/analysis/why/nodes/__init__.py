"""Explain runs whose peers execute a user's code: a Python node, C++ or an ordinary program.

The protocol is unknown here, so explanations consist of recorded handler calls. Start with
`handler_calls`, whose `HandlerTracker` records them. `data_flow` links the calls through their
values, `omissions` finds those that failed to act, `suspects` ranks them, and `story` selects the
ones to show. `counterexample` finds the values that make an invariant false.
"""

from ringscope.simulation.scenario import Scenario


def has_handlers(scenario: Scenario) -> bool:
    """Return whether the peers run users' code, whose calls a `HandlerTracker` can record."""
    return scenario.code is not None

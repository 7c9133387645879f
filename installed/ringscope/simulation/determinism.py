"""Finds out whether a user's node plays the same run twice; rewinding and searching rely on it."""

from collections.abc import Iterator
from contextlib import redirect_stdout
from itertools import zip_longest

from ringscope.events import NodeChanged, TickEnded
from ringscope.nodes.values import NodeMessage, describe, shorten
from ringscope.scenario import Scenario, ScenarioError
from ringscope.simulation.cluster import Cluster

#: Turns of peers after which the check ends: it runs before every first play.
CHECKED_TURNS = 3_000
ADVICE = (
    "use only self.random and self.now, keep no state in global variables, and sort sets of texts"
)
_checked: set[str] = set()


def check_determinism(scenario: Scenario) -> None:
    """Raise `ScenarioError` if a node does not play its first scenario the same twice."""
    if scenario.node is not None and scenario.node not in _checked:
        if difference := find_nondeterminism(scenario):
            raise ScenarioError(difference)
        _checked.add(scenario.node)


def find_nondeterminism(scenario: Scenario) -> str | None:
    """Play the beginning of a run twice; return a sentence on the first difference, else None.

    One process cannot show a dependence on the order of a set of texts; `ringscope verify` does.
    """
    if scenario.code is None:
        return None
    first = list(_steps(scenario))  # completely, so that the second run meets what it left behind
    for one, other in zip_longest(first, _steps(scenario), fillvalue=(0, "nothing")):
        if _content(one) != _content(other) and _text(one[1]) != _text(other[1]):
            return (
                f"{scenario.code.name} does not play the same run twice: at tick {one[0]} one run "
                f"has {shorten(_text(one[1]))}, the other {shorten(_text(other[1]))}; {ADVICE}"
            )
    return None


def _steps(scenario: Scenario) -> Iterator[tuple[int, object]]:
    """Yield the events and the messages of a run with their ticks."""
    cluster = Cluster(scenario, trace=False)
    for tick in range(min(scenario.ticks, max(CHECKED_TURNS // scenario.peers, 20))):
        with redirect_stdout(None):  # what a node prints belongs to the real run
            *events, end = cluster.step()
        for step in (*events, *cluster.network.store_sent, end):
            yield tick, step


def _content(step: tuple[int, object]) -> object:
    """Return what is quick to compare; equal messages may still be packed differently."""
    match step[1]:
        case (source, target, NodeMessage() as message):
            return source, target, message.kind, message.body
        case event:
            return repr(event)


def _text(step: object) -> str:
    match step:
        case (source, target, NodeMessage() as message):
            return (
                f"peer {source} sending peer {target} {message.kind} {describe(message.fields())}"
            )
        case NodeChanged():
            values = ", ".join(f"{name} = {value!r}" for name, value in step.attributes.items())
            return f"{values} at peer {step.peer}"
        case TickEnded():
            return "nothing more"
        case _:
            return str(step)

"""Make simpler copies of actions, which `shrink` then tries in a run.

Shrinking must also work for kinds of actions that are added later. So the functions here recognise
an action by its fields, such as `until` or `key`, and not by its class.
"""

from collections.abc import Iterable, Iterator, Sequence
from itertools import combinations

from ringscope.actions.action import Action
from ringscope.actions.param_types import LinkSet
from ringscope.analysis.search.values import GenerationContext, smaller_values
from ringscope.simulation.scenario import Scenario

# --- fields that only some actions have -----------------------------------------------------------


def can_have_end(action: Action) -> bool:
    """Return whether this kind of action accepts `UNTIL`."""
    return hasattr(action, "until")


def find_end(action: Action) -> int | None:
    """Return the tick after `UNTIL`, or None if the action has no end."""
    return getattr(action, "until", None)


def find_key(action: Action) -> str | None:
    """Return the key of a client operation or of a fault such as `FAIL REPLICAS`, or else None."""
    return getattr(action, "key", None)


def find_value(action: Action) -> str | None:
    """Return the value that a client sends, or None if the action has no value."""
    return getattr(action, "value", None)


def find_coordinator(action: Action) -> int | None:
    """Return the peer after `VIA`, or None if the action names no coordinator."""
    return getattr(action, "via", None)


def find_links(action: Action) -> LinkSet | None:
    """Return the links that a network fault is limited to, or None if the action names no links."""
    return getattr(action, "links", None)


def has_chance(action: Action) -> bool:
    """Return whether this kind of action selects each message with some probability."""
    return hasattr(action, "chance")


# --- time -----------------------------------------------------------------------------------------


def cut_off(actions: Iterable[Action], ticks: int) -> list[Action]:
    """Return the actions that begin in a run of `ticks` ticks, without any ends after that run."""
    remaining = []
    for action in actions:
        if action.tick < ticks:
            end = find_end(action)
            outlasts_run = end is not None and end > ticks
            remaining.append(action.replace(until=None) if outlasts_run else action)
    return remaining


def move_earlier(action: Action, after: int, ticks: int) -> Action:
    """Move the start and the end of `action` earlier by `ticks`, if they are later than `after`.

    A fault still lasts at least one tick.
    """
    if action.tick > after:
        action = action.at(action.tick - ticks)
    end = find_end(action)
    if end is not None and end > after:
        action = action.replace(until=max(end - ticks, action.tick + 1))
    return action


def merged_timelines(actions: Sequence[Action]) -> Iterator[list[Action]]:
    """Yield a timeline for each pair of faults that can be written as one longer fault.

    The two faults may differ only in their ticks, and there must be no gap between them.
    """
    lasting = [index for index, action in enumerate(actions) if can_have_end(action)]
    for first, second in combinations(lasting, 2):
        earlier = actions[first]
        later = actions[second]
        earlier_end = find_end(earlier)
        later_end = find_end(later)
        is_adjacent = earlier_end is None or later.tick <= earlier_end
        if is_adjacent and later.replace(tick=earlier.tick, until=earlier_end) == earlier:
            timeline = list(actions)
            if earlier_end is None or later_end is None:
                timeline[first] = earlier.replace(until=None)
            else:
                timeline[first] = earlier.replace(until=max(earlier_end, later_end))
            del timeline[second]
            yield timeline


# --- strength -------------------------------------------------------------------------------------


def weaker_variants(action: Action, scenario: Scenario) -> Iterator[Action]:
    """Yield copies of `action` in which one parameter has less effect, such as a lower chance."""
    context = GenerationContext(action.tick, scenario.ticks, scenario.peers)
    for parameter in action.parameters():
        value = getattr(action, parameter.name)
        if value is not None or parameter.is_optional:
            for smaller in smaller_values(parameter.kind, value, context):
                yield action.replace(**{parameter.name: smaller})


def without_peer(action: Action, peer: int) -> Action:
    """Return `action` with `peer` taken out of its sources and targets, if others remain."""
    links = find_links(action)
    if links is None:
        return action

    def remove_from(side: tuple[int, ...] | None) -> tuple[int, ...] | None:
        if not side:
            return side
        others = tuple(other for other in side if other != peer)
        return others or side

    sources = remove_from(links.sources)
    targets = remove_from(links.targets)
    return action.replace(links=links._replace(sources=sources, targets=targets))


# --- keys -----------------------------------------------------------------------------------------


def list_keys(actions: Iterable[Action]) -> list[str]:
    """Return each key that `actions` name, in the order of first use."""
    keys = dict.fromkeys(map(find_key, actions))
    return [key for key in keys if key is not None]


def rename_key(actions: Iterable[Action], old: str, new: str) -> list[Action]:
    """Return `actions` with the key `old` replaced by `new` everywhere."""
    return [action.replace(key=new) if find_key(action) == old else action for action in actions]

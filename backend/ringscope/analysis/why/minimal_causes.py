"""Find the root causes of an effect by running the scenario again without some of its actions.

The caller supplies `happens_without(actions)`, which does such a rerun and returns whether the
effect still happens. Reruns are slow, so the search leaves out groups of actions at once and then
shrinks the group (delta debugging).
"""

from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from functools import cache
from typing import NamedTuple

from ringscope.actions.action import Action
from ringscope.checking.history.incidents import Incident
from ringscope.emulnet.effect import FaultImpact
from ringscope.simulation.faults.fault import Fault

type Actions = frozenset[Action]

#: Checks that need reruns for every single action are done only for up to this many actions.
_FEW = 6
#: This many actions are left out one at a time. The remaining actions are left out in groups.
_ONE_BY_ONE = 24


class Causes(NamedTuple):
    """The causes of an effect, such as a timeout, found by rerunning without some actions.

    Attributes:
        roots: The faults, crashes and starts without which the effect does not happen.
        doubtful: Actions whose removal also prevents the effect, but perhaps only by coincidence.
    """

    roots: list[Incident]
    doubtful: list[Action]


def all_causes(
    happens_without: Callable[[Actions], bool],
    near: Sequence[Incident],
    active: Sequence[Incident],
    every: Sequence[Incident],
    is_coincidence: Callable[[Actions, Sequence[Incident]], bool] = lambda *_: False,
    endings: Iterable[Action] = (),
) -> Causes:
    """Search thoroughly for the faults, crashes and starts that cause an effect, such as a timeout.

    The search begins with the likely causes, and then tries leaving out the other actions. This
    finds hidden causes, such as a network cut that keeps keys from moving after a crash.

    Args:
        happens_without: Reruns without some actions, and returns whether the effect happens.
        near: The likely causes, which visibly contributed to the effect.
        active: The candidates that were active during the effect. The search also leaves them out
            all at once, in case several of them would each cause the effect.
        every: All candidates up to the time of the effect.
        is_coincidence: Gets further actions and the causes found first. If it returns True, these
            actions may matter only by coincidence, and do not become root causes.
        endings: Actions that end a fault, such as `HEAL`. They are at most reported as doubtful.
    """
    happens = cache(lambda missing: not missing or happens_without(missing))
    first = minimal_causes(happens, near, every)
    found = frozenset(actions_of(first))
    others = [
        action for action in actions_of([*near, *active, *every[::-1]]) if action not in found
    ]
    more = [frozenset([action]) for action in _needed(happens, others)]
    lasting = actions_of(active)
    if found.union(*more).isdisjoint(lasting):
        together = _fewest(happens, lasting)
        if together:
            more.append(together)  # Each of these actions alone is enough to cause the effect.
    doubtful = list(_needed(happens, list(endings)))
    for group in more:
        if not is_coincidence(group, first) and not happens(found | group):
            found |= group
        elif len(group) == 1:
            doubtful += group
    added = found - set(actions_of(first))
    roots = [
        cause
        for cause in dict.fromkeys([*every, *first])
        if cause in first or cause.action in added
    ]
    return Causes(roots, sorted(doubtful, key=lambda action: action.tick))


def _needed(happens: Callable[[Actions], bool], actions: list[Action]) -> Iterator[Action]:
    """Yield each action whose removal alone prevents the effect.

    `happens` takes the actions to leave out, and returns whether the effect still happens.
    """
    groups = [*([action] for action in actions[:_ONE_BY_ONE]), actions[_ONE_BY_ONE:]]
    for group in groups:
        if happens(frozenset(group)):
            continue
        if len(group) == 1:
            yield group[0]
        else:
            half = len(group) // 2
            groups += [group[:half], group[half:]]  # This loop tries them later.


def minimal_causes(
    happens_without: Callable[[Actions], bool],
    near: Iterable[Incident],
    others: Iterable[Incident] = (),
) -> list[Incident]:
    """Return a small set of incidents without which an effect does not happen.

    Leaving out all of them together prevents the effect. The list is empty if no such set is found.

    Args:
        happens_without: Reruns without some actions, and returns whether the effect happens.
        near: The likely causes, which visibly contributed to the effect. They are tried first.
        others: Further incidents, which are tried if leaving out `near` is not enough.
    """
    near = [cause for cause in near if cause.action is not None]
    actions = actions_of(near)
    everything = list(dict.fromkeys([*others, *near]))
    found = minimal_actions(happens_without, actions, actions_of(everything))
    return [
        cause
        for cause in everything
        if cause.action in found and (cause in near or cause.action not in actions)
    ]


def minimal_actions(
    happens_without: Callable[[Actions], bool], near: list[Action], every: list[Action]
) -> Actions:
    """Return a small set of actions whose removal prevents a problem, or an empty set.

    `happens_without` reruns without some actions, and returns whether the problem still happens.
    The likely causes, `near`, are tried first. `every` has all candidates, including these.
    """
    happens = cache(lambda missing: not missing or happens_without(missing))
    found = _fewest(happens, near) or _fewest(happens, every)
    if found and len(near) <= _FEW:
        return _with_substitutes(happens, found, near, every)
    return found


def all_have_impact(actions: Iterable[Action], *impacts: FaultImpact) -> bool:
    """Return whether every action is a `Fault` whose category, `Fault.does`, is in `impacts`."""
    return all(isinstance(action, Fault) and action.does in impacts for action in actions)


def takes_all(happens_without: Callable[[Actions], bool], causes: Collection[Action]) -> bool:
    """Return whether leaving out any single cause is enough to prevent the effect.

    Always returns False for fewer than two causes, or for more than `_FEW`.
    """
    if not 1 < len(causes) <= _FEW:
        return False
    return not any(happens_without(frozenset([action])) for action in causes)


def actions_of(causes: Iterable[Incident]) -> list[Action]:
    """Return the actions that caused these incidents, in order and without duplicates."""
    return list(dict.fromkeys(cause.action for cause in causes if cause.action is not None))


def _with_substitutes(
    happens: Callable[[Actions], bool], found: Actions, near: list[Action], every: list[Action]
) -> Actions:
    """Return the causes `found`, plus the actions in `near` that could replace one of them.

    If a timeout needs two crashes, the search finds only one, and this adds the other. `happens`
    returns whether the problem remains without some actions. `every` only sets the order of tries.
    """
    rests = [found - {action} for action in every if action in found]

    def is_substitute(action: Action) -> bool:
        return any(not happens(rest | {action}) for rest in rests)

    more = found.union(filter(is_substitute, near))
    return found if happens(more) else more


def _fewest(happens: Callable[[Actions], bool], actions: list[Action]) -> Actions:
    """Return a minimal subset of `actions` whose removal prevents the effect, or an empty set.

    `happens` takes the actions to leave out, and returns whether the effect still happens.
    """
    return frozenset(fewest(lambda subset: not happens(frozenset(subset)), actions))


def fewest[Item](are_enough: Callable[[list[Item]], bool], items: list[Item]) -> list[Item]:
    """Shrink `items` to a minimal sublist for which `are_enough` is still true.

    This is delta debugging: it tries to drop ever smaller chunks. Earlier items are dropped first.
    Returns an empty list if even all items together are not enough.
    """
    if not are_enough(items):
        return []
    size = max(1, len(items) // 2)
    while True:
        start = 0
        before = len(items)
        while start < len(items):
            rest = items[:start] + items[start + size :]
            if are_enough(rest):
                items = rest
            else:
                start += size
        if size > 1:
            size //= 2
        # An item may have been needed only because of one that has been dropped since. So single
        # items are tried until none can be dropped.
        elif len(items) == before:
            break
    return items

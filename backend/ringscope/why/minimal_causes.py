"""Which causes matter: found by running the scenario again without some of them."""

from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from functools import cache
from typing import NamedTuple, TypeAlias, TypeVar

from ringscope.actions.action import Action
from ringscope.emulnet.effect import FaultImpact
from ringscope.faults.fault import Fault
from ringscope.history.incidents import Incident

Actions: TypeAlias = frozenset[Action]

#: Up to this many actions are tried in the place of a cause that was found.
_FEW = 6
#: Up to this many further actions are left out one by one, and others in groups.
_ONE_BY_ONE = 24

_Item = TypeVar("_Item")


class Causes(NamedTuple):
    """The `roots` of an effect, and `doubtful` actions: without any one of these it does not
    happen either, but maybe only because chance falls otherwise.
    """

    roots: list[Incident]
    doubtful: list[Action]


def all_causes(
    happens_without: Callable[[Actions], bool],
    near: Sequence[Incident],
    in_force: Sequence[Incident],
    every: Sequence[Incident],
    is_luck: Callable[[Actions, Sequence[Incident]], bool] = lambda *_: False,
    endings: Iterable[Action] = (),
) -> Causes:
    """Return the `minimal_causes`, and every other one that the effect needs.

    A trace shows only the last link of a chain: a crash that made a hand-over necessary, but not
    the cut that blocks it.  So each action is left out alone, and those `in_force` also together.

    is_luck: gets actions that prevent the effect, and the causes so far.
    endings: actions such as `HEAL`, which begin no incident, and so can only be doubtful.
    """
    happens = cache(lambda missing: not missing or happens_without(missing))
    first = minimal_causes(happens, near, every)
    found = Actions(actions_of(first))
    others = [one for one in actions_of([*near, *in_force, *every[::-1]]) if one not in found]
    more = [Actions([one]) for one in _needed(happens, others)]
    lasting = actions_of(in_force)
    if found.union(*more).isdisjoint(lasting) and (together := _fewest(happens, lasting)):
        more.append(together)  # each of them is enough for the effect
    doubtful = [*_needed(happens, [*endings])]
    for some in more:
        if not is_luck(some, first) and not happens(found | some):
            found |= some
        elif len(some) == 1:
            doubtful += some
    added = found - {*actions_of(first)}
    roots = [one for one in dict.fromkeys([*every, *first]) if one in first or one.action in added]
    return Causes(roots, sorted(doubtful, key=lambda one: one.tick))


def _needed(happens: Callable[[Actions], bool], actions: list[Action]) -> Iterator[Action]:
    """Yield the actions of which each prevents the effect when it alone is missing."""
    groups = [*([one] for one in actions[:_ONE_BY_ONE]), actions[_ONE_BY_ONE:]]
    for group in groups:
        if happens(Actions(group)):
            continue
        if len(group) == 1:
            yield group[0]
        else:
            groups += group[: len(group) // 2], group[len(group) // 2 :]


def minimal_causes(
    happens_without: Callable[[Actions], bool],
    near: Iterable[Incident],
    others: Iterable[Incident] = (),
) -> list[Incident]:
    """Return the causes without which an effect does not happen; empty if it always happens.

    It does not happen without all of them, and each makes the difference: alone, or when some of
    the others are missing, too.

    happens_without: runs the scenario without some actions, and returns whether the effect happens.
    near: causes that the trace of the effect shows.  If it happens without them all, there is
    another cause, which is searched for among `others` too.
    """

    @cache
    def happens(missing: Actions) -> bool:
        return not missing or happens_without(missing)

    near = [cause for cause in near if cause.action is not None]
    actions = actions_of(near)
    everything = list(dict.fromkeys([*others, *near]))
    found = _fewest(happens, actions) or _fewest(happens, actions_of(everything))
    if found and len(actions) <= _FEW:
        found = _with_substitutes(happens, found, actions, actions_of(everything))
    return [
        cause
        for cause in everything
        if cause.action in found and (cause in near or cause.action not in actions)
    ]


def minimal_actions(happens_without: Callable[[Actions], bool], actions: list[Action]) -> Actions:
    """Return, like `minimal_causes`, those of `actions` without which an effect does not happen."""
    happens = cache(lambda missing: not missing or happens_without(missing))
    found = _fewest(happens, actions)
    if found and len(actions) <= _FEW:
        return _with_substitutes(happens, found, actions, actions)
    return found


def all_do(actions: Iterable[Action], *impacts: FaultImpact) -> bool:
    """Return whether each action is a fault with one of these impacts."""
    return all(isinstance(one, Fault) and one.does in impacts for one in actions)


def takes_all(happens_without: Callable[[Actions], bool], causes: Collection[Action]) -> bool:
    """Return whether there are a few `causes`, and the effect needs every single one."""
    return 1 < len(causes) <= _FEW and not any(happens_without(Actions([one])) for one in causes)


def actions_of(causes: Iterable[Incident]) -> list[Action]:
    """Return the actions behind `causes`, each once."""
    return list(dict.fromkeys(cause.action for cause in causes if cause.action is not None))


def _with_substitutes(
    happens: Callable[[Actions], bool], found: Actions, near: list[Action], every: list[Action]
) -> Actions:
    """Return `found` and the `near` actions that can take the place of one of them.

    Of two crashes that break a quorum, neither is more of a cause than the other.
    """
    rests = [found - {action} for action in every if action in found]
    more = found.union(one for one in near if not all(happens(rest | {one}) for rest in rests))
    return found if happens(more) else more


def _fewest(happens: Callable[[Actions], bool], actions: list[Action]) -> Actions:
    """Return as few actions as prevent the effect when missing; empty if all do not."""
    return Actions(fewest(lambda some: not happens(Actions(some)), actions))


def fewest(are_enough: Callable[[list[_Item]], bool], items: list[_Item]) -> list[_Item]:
    """Return as few items as are enough, late ones rather than early ones.

    Empty if all together are not enough.  Tries to keep ever smaller parts (delta debugging).
    """
    if not are_enough(items):
        return []
    size = max(1, len(items) // 2)
    while size:
        start, before = 0, len(items)
        while start < len(items):
            rest = items[:start] + items[start + size :]
            if are_enough(rest):
                items = rest
            else:
                start += size
        # An item may have been needed only because of one that has been dropped since.
        size = size // 2 or int(len(items) < before)
    return items

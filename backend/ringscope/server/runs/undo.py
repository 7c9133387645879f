"""Take some actions out of a run and keep all others, for the dashboard's *Undo*."""

from collections import Counter
from collections.abc import Collection, Sequence

from msgspec.structs import replace

from ringscope.actions.action import Action
from ringscope.server.problems import invalid
from ringscope.simulation.faults.fault import LastingFault, SpeedFault
from ringscope.simulation.faults.network import Heal, HealOnly
from ringscope.simulation.faults.peers import Fail, Restart, Resume
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario import ScenarioError, parse_scenario

#: Each line that depends on a removed line is found by parsing the text once more.
_MAX_DEPENDENT_LINES = 20


def remove_actions(inputs: RunInputs, lines: Collection[str], tick: int) -> RunInputs:
    """Return the inputs of a run that lacks the `AT` lines `lines`, but has all other actions.

    Later actions that only make sense with them are removed too, such as the restart of a crashed
    peer. Raises `ProblemError` unless all `lines` are actions of the run from `tick` on.
    """
    # Below, an action is identified by its index in this list, because two actions can be equal.
    actions = [*inputs.scenario.timeline, *inputs.actions]
    first_injected = len(inputs.scenario.timeline)
    unwanted = _get_indexes(actions, lines, tick)
    unwanted |= _list_endings(actions, unwanted, first_injected)
    kept_count = len(actions) - len(unwanted)
    are_last_injected = min(unwanted) == kept_count >= first_injected
    if are_last_injected and all(
        action.tick <= tick for action in actions[first_injected:kept_count]
    ):
        return replace(inputs, lines=inputs.lines[: kept_count - first_injected])
    # A run has no injected actions in its future, so the remaining ones become lines of its text.
    whole = replace(inputs, text=inputs.conf, lines=())
    removed_lines = [str(actions[index]) for index in unwanted]
    indexes = _get_indexes(whole.scenario.timeline, removed_lines, tick)
    return _remove_lines(whole, {whole.scenario.lines[index] for index in indexes})


def _get_indexes(actions: Sequence[Action], lines: Collection[str], tick: int) -> set[int]:
    """Return the index of one action for each of `lines`. Among equal actions, it is the last."""
    missing = Counter(lines)
    indexes = set()
    for index, action in reversed(list(enumerate(actions))):
        if action.tick >= tick and missing[str(action)]:
            missing[str(action)] -= 1
            indexes.add(index)
    found = {str(actions[index]) for index in indexes}
    for line in lines:
        if line not in found:
            raise invalid(f"the run has no action '{line}' at tick {tick} or later")
    return indexes


def _list_endings(actions: Sequence[Action], unwanted: set[int], first_injected: int) -> set[int]:
    """Return the indexes of the actions that only end `unwanted` faults, but are valid alone."""
    endings = set()
    crashed: set[int] = set()
    lasting: dict[int, LastingFault] = {}
    for index, action in sorted(enumerate(actions), key=lambda entry: entry[1].tick):
        if isinstance(action, LastingFault):
            lasting[index] = action
        elif isinstance(action, Fail) and index in unwanted:
            crashed.add(action.peer)
        elif isinstance(action, Restart) and action.peer in crashed:
            crashed.remove(action.peer)
            endings.add(index)
        elif index not in unwanted:
            ended = {began for began, fault in lasting.items() if _ends(action, fault)}
            if ended and ended <= unwanted and index >= first_injected:
                endings.add(index)
            for began in ended:
                del lasting[began]
    return endings


def _ends(action: Action, fault: LastingFault) -> bool:
    if fault.end_tick is not None and fault.end_tick < action.tick:
        return False
    if isinstance(action, Resume):
        return isinstance(fault, SpeedFault) and fault.peer == action.peer
    if isinstance(action, HealOnly):
        return isinstance(fault, action.heals)
    return isinstance(action, Heal)


def _remove_lines(inputs: RunInputs, numbers: set[int]) -> RunInputs:
    kept = dict(enumerate(inputs.text.split("\n"), start=1))
    for number in numbers:
        del kept[number]
    for _ in range(_MAX_DEPENDENT_LINES + 1):
        text = "\n".join(kept.values())
        try:
            parse_scenario(text, inputs.name, rules=inputs.rules)
        except ScenarioError as error:
            if error.line is None:
                raise invalid(str(error)) from None
            del kept[list(kept)[error.line - 1]]
        else:
            return replace(inputs, text=text)
    raise invalid(
        f"more than {_MAX_DEPENDENT_LINES} later lines depend on this fault; "
        "remove them in the scenario's text"
    )

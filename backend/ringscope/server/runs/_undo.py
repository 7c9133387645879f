"""Take some actions out of a run and keep all others, for the *Undo* beside a fault's answer."""

from collections.abc import Collection
from operator import attrgetter

from msgspec.structs import replace

from ringscope.faults.fault import Fault
from ringscope.faults.peers import Fail, Restart
from ringscope.scenario import ScenarioError, parse_scenario
from ringscope.server.problems import invalid
from ringscope.simulation.inputs import RunInputs

#: Each line that depends on a removed line is found by parsing the text once more.
_MAX_DEPENDENT_LINES = 20


def remove_actions(inputs: RunInputs, lines: Collection[str], tick: int) -> RunInputs:
    """Return the inputs of a run that lacks the `AT` lines `lines`, but has all other actions.

    Later actions that only make sense with them are removed too, such as the restart of a crashed
    peer. Raises `ProblemError` unless all `lines` are actions of the run from `tick` on.
    """
    written = {str(action) for action in inputs.scenario.timeline if action.tick >= tick}
    injected = {str(action) for action in inputs.actions if action.tick >= tick}
    for line in lines:
        if line not in written and line not in injected:
            raise invalid(f"the run has no action '{line}' at tick {tick} or later")
    unwanted = {*lines, *_list_endings(inputs, lines, tick)}
    if injected <= unwanted and written.isdisjoint(unwanted):
        return inputs.truncated(tick)
    # A run has no injected actions in its future, so the remaining ones become lines of its text.
    whole = replace(inputs, text=inputs.conf, lines=())
    numbered = zip(whole.scenario.timeline, whole.scenario.lines, strict=True)
    return _remove_lines(whole, {number for action, number in numbered if str(action) in unwanted})


def _list_endings(inputs: RunInputs, lines: Collection[str], tick: int) -> list[str]:
    """Return the lines that only end the faults in `lines`, but are valid without them."""
    actions = sorted([*inputs.scenario.timeline, *inputs.actions], key=attrgetter("tick"))
    endings = []
    crashed: set[int] = set()
    has_other_fault = False
    for action in actions:
        if action.tick < tick or not isinstance(action, Fault):
            continue
        if str(action) in lines:
            if isinstance(action, Fail):
                crashed.add(action.peer)
        elif isinstance(action, Restart) and action.peer in crashed:
            crashed.remove(action.peer)
            endings.append(str(action))
        elif action.does != "ends":
            has_other_fault = True
        elif action in inputs.actions and not has_other_fault:
            endings.append(str(action))
    return endings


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

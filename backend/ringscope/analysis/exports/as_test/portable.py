"""Choose the actions of a run that belong in a test, in a form that every store accepts.

C++ is the strictest store: see `simulation/scenario/framework_limits`.
"""

import re
from collections.abc import Sequence

from ringscope.actions.action import Action
from ringscope.actions.operations import ClientOperation
from ringscope.analysis.exports.as_test.seen import SeenAction
from ringscope.analysis.exports.as_test.steps import Step
from ringscope.simulation.faults.fault import LastingFault
from ringscope.simulation.faults.messages import MessageFault
from ringscope.simulation.faults.network import Drop, Heal, HealOnly
from ringscope.simulation.faults.peers import Forget, Resume
from ringscope.simulation.faults.steps import StepCrash
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario.course_driver import INVALID_KEY
from ringscope.simulation.scenario.framework_limits import find_text_limit

#: A key or a value that C++ cannot handle is shortened to this many characters.
_MAX_CHARACTERS = 200


def choose_steps(inputs: RunInputs, seen_actions: Sequence[SeenAction]) -> list[Step]:
    """Return a step for each action that matters, with the ticks of the saved run.

    Of the 100 keys of a course's test, only the most used one stays. A lasting fault gets the
    `UNTIL` at which it really ended, so that lines such as `HEAL` are not needed.
    """
    users_actions = [*inputs.scenario.timeline, *inputs.actions]
    keys = {INVALID_KEY, inputs.tested_key}
    keys.update(action.key for action in users_actions if hasattr(action, "key"))
    steps = []
    for seen in seen_actions:
        step = Step(seen.action, seen, is_early=bool(seen.unnoticed))
        match seen.action:
            case Heal() | HealOnly() | Resume() | Drop(probability=0):
                continue
            case ClientOperation(key=key) if key not in keys:
                continue
            case MessageFault() | StepCrash():
                step.leave_out("each store has its own messages")
            case Forget():
                step.leave_out("only the built-in store waits for crashed peers")
            case LastingFault():
                if seen.end == seen.action.tick:
                    continue
                step.action = seen.action.replace(until=seen.end)
        steps.append(step)
    return steps


def simplify_texts(steps: Sequence[Step]) -> dict[str, str]:
    """Replace the keys and values that C++ cannot handle, and return the new text of each.

    Different texts stay different.
    """
    texts = [text for step in steps for text in _texts_of(step.action).values()]
    taken = set(texts)
    renamed: dict[str, str] = {}
    for text in dict.fromkeys(texts):
        if find_text_limit(text, text) is None:
            continue
        simple = re.sub("[:%]", "_", text[:_MAX_CHARACTERS]) or "empty"
        while simple in taken:
            simple += "_"
        taken.add(simple)
        renamed[text] = simple
    for step in steps:
        fields = _texts_of(step.action)
        new_fields = {name: renamed.get(text, text) for name, text in fields.items()}
        step.action = step.action.replace(**new_fields)
    return renamed


def _texts_of(action: Action) -> dict[str, str]:
    fields = vars(action)
    return {name: fields[name] for name in ("key", "value") if fields.get(name) is not None}

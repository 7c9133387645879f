"""Build a `.conf` file that repeats a run without the actions that an explanation blames."""

from collections.abc import Collection

from msgspec.structs import replace

from ringscope.faults.network import Drop
from ringscope.scenario import ScenarioError, parse_scenario
from ringscope.scenario.conf_syntax import with_timeline, with_value
from ringscope.scenario.course_driver import course_timeline
from ringscope.simulation.inputs import RunInputs
from ringscope.why.explanation import Explanation

#: The most actions of the course's test that are written out as `AT` lines.
_MAX_SPELLED = 1_000


def with_other_run(explanation: Explanation, inputs: RunInputs) -> Explanation:
    """Return `explanation` with `other_run` set to the `.conf` text without the root causes."""
    return replace(explanation, other_run=conf_without(inputs, explanation.without))


def conf_without(inputs: RunInputs, lines: Collection[str]) -> str:
    """Return the text of a `.conf` file for the run `inputs` without the given scenario lines.

    Lines that depend on an omitted line, such as the restart after an omitted crash, are left out
    too. If the course's test generates one of `lines`, the file spells out that test's other
    actions as `AT` lines.

    Returns an empty string if `lines` is empty, or if no `.conf` file can express the run.
    """
    scenario, text = inputs.scenario, inputs.conf
    actions = [*scenario.timeline, *inputs.actions]
    if not {*lines} <= {*map(str, actions)}:
        test = course_timeline(scenario, inputs.seed)
        # The course's driver calls the student's program to choose the replicas to crash. An `AT`
        # line cannot express that.
        if len(test) > _MAX_SPELLED or (scenario.crud_test and scenario.capabilities.is_remote):
            return ""
        keeps_loss = not any(isinstance(action, Drop) and str(action) in lines for action in test)
        loss_settings = () if keeps_loss else ("DROP_MSG", "MSG_DROP_PROB")
        actions[:0] = [action for action in test if not isinstance(action, Drop)]
        for key in ("CRUD_TEST", "KEYS", "SINGLE_FAILURE", *loss_settings):
            text = with_value(text, key, None)
        text = with_value(text, "TICKS", str(scenario.ticks))
    if not lines:
        return ""
    in_order = map(str, sorted(actions, key=lambda action: action.tick))
    kept = [line for line in in_order if line not in lines]
    while True:
        conf = with_timeline(text, kept)
        try:
            parse_scenario(conf, inputs.name)
        except ScenarioError as error:
            index = (error.line or 0) - 1 - (conf.count("\n") - len(kept))
            if index < 0:
                return ""
            del kept[index]
        else:
            return conf

"""Build a `.conf` file that repeats a run without the actions that an explanation blames."""

from collections.abc import Collection, Iterable

from msgspec.structs import replace

from ringscope.analysis.why.explanation import Explanation
from ringscope.simulation.faults.network import Drop
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario import ScenarioError, parse_scenario
from ringscope.simulation.scenario.conf_syntax import with_timeline, with_value
from ringscope.simulation.scenario.course_driver import course_timeline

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
    scenario = inputs.scenario
    text = inputs.conf
    actions = [*scenario.timeline, *inputs.actions]
    if not set(lines) <= set(map(str, actions)):
        test = course_timeline(scenario, inputs.seed)
        # The course's driver calls the student's program to choose the replicas to crash. An `AT`
        # line cannot express that.
        if len(test) > _MAX_SPELLED or (scenario.crud_test and scenario.capabilities.is_remote):
            return ""
        actions[:0] = [action for action in test if not isinstance(action, Drop)]
        omits_loss = any(isinstance(action, Drop) and str(action) in lines for action in test)
        text = _without_test(text, scenario.ticks, omits_loss=omits_loss)
    if not lines:
        return ""
    in_order = map(str, sorted(actions, key=lambda action: action.tick))
    return _valid_conf(text, [line for line in in_order if line not in lines], inputs.name)


def _without_test(conf: str, ticks: int, *, omits_loss: bool) -> str:
    """Remove the settings of the course's test from a `.conf` text, but keep the run's length."""
    keys = ["CRUD_TEST", "KEYS", "SINGLE_FAILURE"]
    if omits_loss:
        keys += ["DROP_MSG", "MSG_DROP_PROB"]
    for key in keys:
        conf = with_value(conf, key, None)
    return with_value(conf, "TICKS", str(ticks))


def _valid_conf(settings: str, timeline: Iterable[str], name: str) -> str:
    """Return a `.conf` text with those lines of `timeline` that the parser accepts.

    Returns an empty string if the parser rejects the settings.
    """
    kept = list(timeline)
    while True:
        conf = with_timeline(settings, kept)
        try:
            parse_scenario(conf, name)
        except ScenarioError as error:
            # The timeline is at the end of the text.
            first_line = conf.count("\n") - len(kept) + 1
            index = (error.line or 0) - first_line
            if index < 0:
                return ""
            del kept[index]
        else:
            return conf

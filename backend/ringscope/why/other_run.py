"""The run without the root causes of an explanation, as a scenario that anybody can open."""

from collections.abc import Collection

from msgspec.structs import replace

from ringscope.faults.network import Drop
from ringscope.scenario import ScenarioError, parse_scenario
from ringscope.scenario.conf_syntax import with_timeline, with_value
from ringscope.scenario.course_driver import course_timeline
from ringscope.simulation.inputs import RunInputs
from ringscope.why.explanation import Explanation

#: A test with more lines than this is not spelled out.
_MAX_SPELLED = 1_000


def with_other_run(explanation: Explanation, inputs: RunInputs) -> Explanation:
    """Return an explanation of the run `inputs` with its `other_run`."""
    return replace(explanation, other_run=conf_without(inputs, explanation.without))


def conf_without(inputs: RunInputs, lines: Collection[str]) -> str:
    """Return the run without these lines as one `.conf`; empty if no `.conf` can say that.

    To leave out a line of the course's test, the rest of that test is spelled out.  A line that
    needed a missing one, as a restart needs its crash, has no effect in that run, and a scenario
    would refuse it; so it is left out, too.
    """
    scenario, text = inputs.scenario, inputs.conf
    actions = [*scenario.timeline, *inputs.actions]
    if not {*lines} <= {*map(str, actions)}:
        test = course_timeline(scenario, inputs.seed)
        # The course's driver asks the peers' own program which replicas to crash; no line does.
        if len(test) > _MAX_SPELLED or (scenario.crud_test and scenario.capabilities.is_remote):
            return ""
        keeps_loss = not any(isinstance(one, Drop) and str(one) in lines for one in test)
        of_loss = () if keeps_loss else ("DROP_MSG", "MSG_DROP_PROB")
        actions[:0] = [one for one in test if not isinstance(one, Drop)]
        for key in ("CRUD_TEST", "KEYS", "SINGLE_FAILURE", *of_loss):
            text = with_value(text, key, None)
        text = with_value(text, "TICKS", str(scenario.ticks))
    if not lines:
        return ""
    in_order = map(str, sorted(actions, key=lambda one: one.tick))
    kept = [line for line in in_order if line not in lines]
    while True:
        conf = with_timeline(text, kept)
        try:
            parse_scenario(conf, inputs.name)
        except ScenarioError as error:
            at = (error.line or 0) - 1 - (conf.count("\n") - len(kept))
            if at < 0:
                return ""
            del kept[at]
        else:
            return conf

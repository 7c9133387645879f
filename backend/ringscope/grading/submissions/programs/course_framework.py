"""Decide which of the staff's tests the course's C++ framework can run.

The framework reads five settings, in one format. Every other test of C++ needs Ringscope's driver.
"""

from ringscope.checking.course.official import course_test
from ringscope.simulation.scenario import Scenario, parse_scenario
from ringscope.simulation.scenario.settings import ScenarioSettings


def find_framework_text(scenario: Scenario) -> str | None:
    """Return the text of `scenario` in the exact format that the course's C++ framework reads.

    Returns None if the scenario uses features that the framework does not have.
    """
    if scenario.timeline or scenario.expectations or course_test(scenario) is None:
        return None
    text = f"MAX_NNB: {scenario.peers}\n"
    if scenario.single_failure is not None:
        text += f"SINGLE_FAILURE: {scenario.single_failure:d}\n"
        text += (
            f"DROP_MSG: {scenario.drop_messages:d}\nMSG_DROP_PROB: {scenario.drop_probability}\n"
        )
    if scenario.crud_test is not None:
        text += f"CRUD_TEST: {scenario.crud_test}\n"
    read = parse_scenario(text, scenario.name)
    settings = ScenarioSettings.__dataclass_fields__.keys() - {"points"}
    is_same = all(getattr(read, name) == getattr(scenario, name) for name in settings)
    return text if is_same else None

"""Find an operation in a run that the course's C++ framework cannot handle.

New input with such an operation is refused (see `framework_limits`). But a saved run may have one,
and only a run shows whether a key was really deleted before it is created again.
"""

from ringscope.actions.operations import OPERATIONS, ClientOperation
from ringscope.checking.audit.record import RunRecord, count_before
from ringscope.events import OperationStarted
from ringscope.simulation.scenario import framework_limits
from ringscope.simulation.scenario.framework_limits import FrameworkLimit


def describe_unsupported(record: RunRecord, tick: int) -> str | None:
    """Name such an operation before `tick` and its limit, or return None if there is none."""
    scenario = record.scenario
    if not framework_limits.has_framework(scenario):
        return None
    # Only runs of C++ need this module, which imports much of the code for nodes.
    from ringscope.peers.cpp.results import KeyPresence

    # The cluster rejects an early operation, so it has no start.
    for action in [*scenario.timeline, *record.injected]:
        is_due = isinstance(action, ClientOperation) and action.tick < tick
        if is_due and (limit := framework_limits.find_start_limit(scenario, action.tick)):
            return _describe(str(action), limit)

    presence = KeyPresence()
    for event in record.operations[: count_before(record.operations, tick)]:
        if not isinstance(event, OperationStarted):
            presence.end(event)
            continue
        presence.start(event)
        operation = OPERATIONS[event.kind].of(event.tick, event.key, (), event.value, None)
        limit = framework_limits.find_text_limit(operation.key, operation.result)
        if event.kind == "create" and presence.existed_during(event) is not False:
            limit = limit or framework_limits.EXISTING_KEY
        if limit:
            return _describe(str(operation), limit)
    return None


def _describe(line: str, limit: FrameworkLimit) -> str:
    return f"C++ cannot run {framework_limits.show_operation(line)}: {limit.fact}."

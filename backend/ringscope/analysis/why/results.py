"""Format the results of operations for explanations."""

from ringscope.events import OperationStarted, Outcome
from ringscope.workloads.answers import shown_answer


def shown_result(started: OperationStarted, outcome: Outcome | None, value: str | None) -> str:
    """Return the value that a client received, formatted for display. Empty if there is none."""
    if outcome != "success" or value is None:
        return ""
    if started.request:
        return shown_answer(value)
    return "" if started.writes else f"'{value}'"

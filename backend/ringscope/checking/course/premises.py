"""What each of the course's checks assumes about a run, and which added actions change that.

The checks count log lines for one fixed script. After a second crash, for example, they fail even
for a perfect protocol. This table gives both the warning before a fault and the reason after it.
"""

from collections.abc import Sequence
from functools import cache
from typing import Literal

import msgspec

from ringscope.actions.action import Action
from ringscope.actions.operations import OPERATIONS
from ringscope.checking.course.timetable import CheckPlan, plan_checks
from ringscope.simulation.faults.fault import Fault, NetworkFault, SpeedFault
from ringscope.simulation.faults.peers import Join, Leave, Restart, Skew
from ringscope.simulation.faults.registry import all_faults
from ringscope.simulation.scenario import Scenario
from ringscope.simulation.scenario.course_driver import course_timeline, list_counted_operations
from ringscope.support.phrasing import pluralize

ActionKind = Literal["crash", "leave", "join", "restart", "pause", "network", "clock", "operation"]
_KINDS: dict[type[Fault], ActionKind] = {
    NetworkFault: "network",
    SpeedFault: "pause",
    Leave: "leave",
    Join: "join",
    Restart: "restart",
    Skew: "clock",
}
#: These faults can make a live peer look crashed.
SILENCING_KINDS: tuple[ActionKind, ...] = "pause", "network", "clock"
#: The keys of a larger test are not sent to the page, which then warns about any key.
_MAX_LISTED_KEYS = 1_000


class Premise(msgspec.Struct, frozen=True):
    """An assumption of some of the course's checks, which a fault or an operation can make untrue.

    Attributes:
        text: The assumption, such as "expects exactly one crash".
        verbs: The first words of the lines that can make it untrue, such as `FAIL` or `READ`.
        checks: The ids of the checks.
        is_certain: Whether every such fault makes it untrue. Otherwise that depends on the peers
            and messages that the fault affects.
        outlasts_test: Whether a fault matters even after the check has passed.
        keys: For operations, the keys on which they matter. If it is empty, any key may matter.
    """

    text: str
    verbs: Sequence[str]
    checks: Sequence[str]
    is_certain: bool
    outlasts_test: bool
    keys: Sequence[str] = ()


def find_kind(action: type[Action]) -> ActionKind | None:
    """Return the kind of an action, or None for an action that only ends a fault."""
    if not issubclass(action, Fault):
        return "operation"
    for base, kind in _KINDS.items():
        if issubclass(action, base):
            return kind
    return "crash" if action.does == "crashes" else None


def premises_of(plan: CheckPlan, scenario: Scenario) -> dict[ActionKind, str]:
    """Return what a check assumes, by the kind of action that can make the assumption untrue."""
    network = "no extra network fault" if scenario.drop_messages else "a reliable network"
    expected: dict[ActionKind, str] = {
        "leave": "that no peer leaves",
        "join": f"exactly {pluralize(scenario.peers, 'peer')}",
        "restart": "that no peer restarts",
        "pause": "no paused or slow peer",
        "network": network,
        "clock": "correct clocks",
    }
    if plan.subject == "join":
        expected["crash"] = "no crash while peers join"
    elif plan.is_membership:
        crashes = scenario.peers // 2 if plan.id.startswith("multi.") else 1
        expected["crash"] = "exactly one crash" if crashes == 1 else f"exactly {crashes:,} crashes"
        if not plan.id.startswith("multi."):
            del expected["join"]  # One more peer that removes the crashed peer does no harm.
    else:
        expected["crash"] = "no extra crash" if plan.subject in ("read", "update") else "no crash"
        expected["operation"] = "no extra operation"
    return {kind: f"expects {text}" for kind, text in expected.items()}


def is_certain(plan: CheckPlan, kind: ActionKind) -> bool:
    """Return whether every action of this kind changes the lines that the check counts."""
    if plan.subject == "join":
        return kind == "join"
    if plan.subject == "accuracy":
        return kind in ("leave", "crash")
    return kind == "crash" and plan.id in ("single.completeness", "drop.completeness")


def list_premises(scenario: Scenario) -> list[Premise]:
    """Return the assumptions of the scenario's checks that a fault can make untrue."""
    checks: dict[tuple[ActionKind, str, bool, bool], list[str]] = {}
    for plan in plan_checks(scenario):
        for kind, text in premises_of(plan, scenario).items():
            can_silence = plan.subject == "accuracy" and kind in SILENCING_KINDS
            certain = is_certain(plan, kind)
            checks.setdefault((kind, text, certain, certain or can_silence), []).append(plan.id)
    return [
        Premise(text, verbs, ids, certain, outlasts_test)
        for (kind, text, certain, outlasts_test), ids in checks.items()
        if (verbs := _verbs(kind))
    ]


def list_operation_premises(scenario: Scenario, seed: int) -> list[Premise]:
    """Return the assumptions of the scenario's checks that an added operation can make untrue."""
    plans = [plan for plan in plan_checks(scenario) if not plan.is_membership]
    if not plans:
        return []
    kind = plans[0].subject
    checks = [plan.id for plan in plans]
    text = premises_of(plans[0], scenario)["operation"]
    counted = None
    if scenario.keys <= _MAX_LISTED_KEYS:
        counted = list_counted_operations(scenario, course_timeline(scenario, seed))
    keys = sorted(key for other, key in counted or () if other == kind)
    # The lines of the tested kind are counted until the end of the run. Other writes only matter
    # if they change a key before its test.
    premises = [
        Premise(text, [kind.upper()], checks, is_certain=False, outlasts_test=True, keys=keys)
    ]
    if keys:
        writes = [name.upper() for name, cls in OPERATIONS.items() if cls.writes and name != kind]
        premises.append(
            Premise(text, writes, checks, is_certain=False, outlasts_test=False, keys=keys)
        )
    return premises


@cache
def _verbs(kind: ActionKind) -> list[str]:
    return sorted({fault.verb().split()[0] for fault in all_faults() if find_kind(fault) == kind})

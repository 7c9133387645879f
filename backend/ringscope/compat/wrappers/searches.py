"""The functions with which release 0.12 decided whether a search had checked enough."""

from collections.abc import Collection, Iterable, Sequence

from ringscope.history.properties.evidence import Requests, find_unproven
from ringscope.hunting.checks import PropertyCheck
from ringscope.hunting.profiles.profile import SearchProfile
from ringscope.hunting.schedules import quiet_scenario


def find_lacking(checks: Sequence[PropertyCheck], required: Iterable[str]) -> list[str]:
    """Apply today's rule to `checks`, as far as that is possible without the scenario."""
    names = [check.name for check in checks]
    proven = {check.name for check in checks if check.checked}
    unproven = find_unproven(quiet_scenario(), names, proven, Requests.NONE, list(required))
    return [name for name in unproven if name in names]


def listed_properties(self: SearchProfile) -> Collection[str]:
    """Return the properties that the node's author has listed."""
    return self.offered.listed_properties

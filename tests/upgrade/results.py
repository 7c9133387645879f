"""What the upgrade test compares: the results of each step, but never their wording."""

import json
import re
from typing import Any

#: For each step of an example, its results by name, such as {"exit code": 0}.
Results = dict[str, dict[str, Any]]

#: A later release may write more files, and print more totals.
_MAY_GROW = ("files", "points")
_POINTS = re.compile(r"\bTotal\b\D{1,60}?(\d+)/(\d+)|\b(\d+) of (\d+) points")
#: The verdict on both assignments, as in "90 + 58 of 90 + 90 points".
_POINTS_OF_BOTH = re.compile(r"\b(\d+) \+ (\d+) of (\d+) \+ (\d+) points")


def find_points(output: str) -> list[str]:
    """Return the different totals that a command has printed, each like "58/90"."""
    totals = {"/".join(filter(None, numbers)) for numbers in _POINTS.findall(output)}
    for mp1, mp2, mp1_max, mp2_max in _POINTS_OF_BOTH.findall(output):
        totals |= {f"{mp1}/{mp1_max}", f"{mp2}/{mp2_max}"}
    return sorted(totals)


def list_differences(then: Results, now: Results) -> list[str]:
    """Return a line for each recorded result that is different now, or missing."""
    lines = []
    for step, recorded in then.items():
        for name, old in recorded.items():
            new = now.get(step, {}).get(name)
            if name in _MAY_GROW:
                if missing := [item for item in old if item not in (new or ())]:
                    lines.append(f"{step} -> {name}: lacks {', '.join(missing)}")
            elif new != old:
                lines.append(f"{step} -> {name}: was {_show(old)}, is {_show(new)}")
    return lines


def _show(value: Any) -> str:
    return value if isinstance(value, str) else json.dumps(value, ensure_ascii=False)

"""Catch bugs of the zoo: ``cd tests && python -m zoo.hunt NAME ...``; without a name, all."""

import sys
from functools import partial
from pathlib import Path

from ringscope import hunt
from ringscope.analysis.search.schedules import RandomSchedules
from ringscope.simulation.scenario import parse_scenario
from zoo.bugs import BUGS
from zoo.planting import planted

#: In a small group every peer that comes or goes changes the replicas of most keys.
GROUP = "MAX_NNB: 4\nTICKS: 200\n"
CAUGHT = Path(__file__).parent / "caught"


def catch(name: str) -> None:
    """Leave the smallest scenario that shows a bug in a file, and say how long it took."""
    bug = BUGS[name]
    plan = RandomSchedules(parse_scenario(GROUP + bug.around, name), faults=bug.faults)
    within = partial(planted, *bug.changes)
    for found in hunt(plan, promise=bug.promise, within=within):
        tried = f"{found.schedule + 1} schedule{'s' if found.schedule else ''}"
        comment = f"# {bug.what}\n# Caught within {tried}.\n#\n"
        # Bugs are planted in today's code, so the scenario follows the newest rules.
        conf = found.conf.replace(f"RULES: {plan.scenario.rules}\n", "")
        (CAUGHT / f"{name}.conf").write_text(comment + conf, encoding="utf-8")
        print(f"{name}: {found.broken.property}, within {tried}", flush=True)
        return
    print(f"{name}: not caught", flush=True)


if __name__ == "__main__":
    for name in sys.argv[1:] or BUGS:
        catch(name)

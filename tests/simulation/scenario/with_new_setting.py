"""Run as a script, this adds the setting `NAP_LENGTH` and prints `observe` for each argument.

It edits the source of `settings.py` during the import, as a maintainer would edit the file. A mock
would miss the tables and patterns that other modules derive from the settings when they load.
"""

import json
import sys
from importlib.machinery import SourceFileLoader

NEW_FIELD = '    nap_length: int = setting(3, _whole(2, 9), "3", "Ticks of a nap.")\n'
NODE = """import ringscope as rs

class Napper(rs.Node):
    {}

    def tick(self):
        self.seen = [getattr(self, name) for name in dir(type(self)) if name.startswith("NAP")]
"""


def observe(conf: str, constants: str) -> dict[str, object]:
    """Return all that identifies the run of `conf`, by the store or by a node with `constants`."""
    from ringscope.peers.python.loading.code import from_source
    from ringscope.simulation.checkpoints import state_hash
    from ringscope.simulation.inputs import RunInputs
    from ringscope.simulation.scenario import Scenario, ScenarioError
    from ringscope.simulation.scenario.run_id import run_link
    from ringscope.simulation.scenario.with_node import parse_with_node

    try:
        code = constants and from_source("napper", NODE.format(constants))
        scenario = parse_with_node(conf, "nap", "nap", code) if code else Scenario(conf)
    except ScenarioError as error:
        return {"error": str(error)}
    run = RunInputs.of(scenario)
    return {
        "id": run.run_id,
        "conf": run.conf,
        "link": run_link(run.name, run.conf, 0, run.run_id),
        "state": state_hash(run.run(until=12)),
        "notes": list(scenario.notes),
        "constants": scenario.changed_constants,
        "built-in value": getattr(scenario, "nap_length", 3),
    }


def add_setting() -> None:
    get_unedited_code = SourceFileLoader.get_code

    def get_code(loader, name):
        if name != "ringscope.simulation.scenario.settings":
            return get_unedited_code(loader, name)
        source = loader.get_source(name).replace("    keys: int", NEW_FIELD + "    keys: int")
        return compile(source, loader.path, "exec")

    SourceFileLoader.get_code = get_code


if __name__ == "__main__":
    add_setting()
    print(json.dumps([observe(*json.loads(case)) for case in sys.argv[1:]]))

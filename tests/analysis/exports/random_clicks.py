"""Random sessions of clicks on the page, for tests of *Save as test*."""

from random import Random

from ringscope.actions.line_parser import ScenarioError
from ringscope.simulation.faults.registry import parse_line
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario import Scenario, parse_scenario
from ringscope.simulation.scenario.framework_limits import check_added

KEYS = ("tea", "tea", "tea", "milk", "my key")
GAPS = (0, 1, 2, 4, 7, 12, 18, 22, 30, 45, 70, 130)
RARE_FAULTS = (
    "DROP 0.1", "DROP 0.3", "PARTITION HALVES", "PARTITION 1-3 | 4,5", "DELAY 2", "DELAY 1-4",
    "DUPLICATE 0.3", "REORDER 0.3", "PAUSE {peer}", "SLOW {peer} EVERY 4", "SKEW {peer} BY -20",
    "CUT FROM {peer} TO OTHERS", "FLAP {peer} DOWN 12 UP 8", "CHURN EVERY 25", "LEAVE {peer}",
    "JOIN {new}", "FAIL RANDOM", "FAIL HALF", "DROP MESSAGE reply", "HEAL", "HEAL", "HEAL",
)  # fmt: skip


def click_at_random(scenario: Scenario, seed: int) -> tuple[RunInputs, int]:
    """Return a run of `scenario` with 3 to 12 clicks, and the tick at which it is saved."""
    random = Random(seed)
    inputs = RunInputs.of(scenario, seed)
    tick = max(random.choice((10, 30, 60, 120)), scenario.first_client_tick)
    key = inputs.tested_key or "tea"
    crashed: list[int] = []
    for number in range(random.randint(3, 12)):
        line = "CREATE tea black" if number == 0 else _draw_line(random, inputs, key, crashed)
        try:
            action = parse_line(f"AT {tick} {line}", inputs.peers)
            check_added(scenario, seed, inputs.actions, [action])
            parse_scenario(inputs.with_action(action).conf, "clicked")
        except ScenarioError:  # The page refuses such a click, too.
            continue
        inputs = inputs.with_action(action)
        tick += random.choice(GAPS)
    return inputs, min(tick + 1, inputs.ticks)


def _draw_line(random: Random, inputs: RunInputs, tested_key: str, crashed: list[int]) -> str:
    key = f'"{random.choice((*KEYS, tested_key, tested_key))}"'
    peer = random.randint(1, inputs.scenario.peers)
    via = random.choice(("", "", f" VIA {peer}"))
    value = random.choice(("green", "white", '"with milk"'))
    lines = {
        f"READ {key}{via}": 30,
        f"UPDATE {key} {value}{via}": 12,
        f"CREATE {key} {value}{via}": 8,
        f"DELETE {key}{via}": 5,
        f"FAIL {peer}": 14,
        f"FAIL REPLICAS {random.randint(1, 2)} {key}": 12,
        f"RESTART {crashed[-1] if crashed else peer}{random.choice(('', ' KEEP'))}": 6,
        random.choice(RARE_FAULTS).format(peer=peer, new=inputs.peers + 1): 13,
    }
    [line] = random.choices(list(lines), list(lines.values()))
    if line == f"FAIL {peer}":
        crashed.append(peer)
    return line

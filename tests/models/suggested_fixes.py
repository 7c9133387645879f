"""Random stories of crashes and restarts: the store answers, or each cure that it offers works.

`cd tests && python -m models.suggested_fixes 2000` tries as many.
"""

import sys
from random import Random
from types import SimpleNamespace

from ringscope.checking.properties import new_monitor
from ringscope.events import OperationEnded
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario import parse_scenario

#: Ticks after which all that an action has started is over.
FAULT_FREE_TICKS = 120


def simulate(peers, lines, ticks):
    """Return the ends of the operations, and the last verdict on progress as the page gets it."""
    text = f"MAX_NNB: {peers}\nTICKS: {ticks}\n" + "".join(f"AT {line}\n" for line in lines)
    scenario, ends = parse_scenario(text, "cures"), []
    monitor, needed = new_monitor(scenario)
    RunInputs.of(scenario).run([*needed, SimpleNamespace(handlers={OperationEnded: ends.append})])
    ends.sort(key=lambda end: end.transaction)
    return ends, [change for change in monitor.changes if change.name == "progress"][-1]


def ask(peers, lines, tick, running):
    """Read through each running peer at `tick`; return whether all answer, and the cures."""
    reads = [f"{tick} READ tea VIA {peer}" for peer in sorted(running)]
    ends, verdict = simulate(peers, [*lines, *reads], tick + 15)
    outcomes = [end.outcome for end in ends[1:]]
    return 0 < len(outcomes) == len(running) and "timeout" not in outcomes, verdict.cures


def random_story(seed):
    """Return the size of the group, the lines, the tick of the last, and the peers that run."""
    dice = Random(seed)
    peers = highest = dice.randint(2, 7)
    up, down, forgotten = set(range(1, peers + 1)), set(), set()
    lines, tick = ["20 CREATE tea hot"], 30
    for _ in range(dice.randint(1, 6)):
        tick += dice.choice((1, 5, 15, 40, 60))
        moves = ["FAIL", "OUTAGE", "JOIN"] * bool(up) + ["KEEP", "KEEP", "WIPE"] * bool(down)
        move = dice.choice(moves + ["FORGET"] * bool(up and down - forgotten))
        able = sorted({"FAIL": up, "FORGET": down - forgotten}.get(move, down))
        some = set(dice.sample(able, dice.randint(min(1, len(able)), len(able))))
        if move == "JOIN":
            highest += 1
            line, some, up = "JOIN {}", {highest}, up | {highest}
        elif move == "FORGET":
            line, forgotten = "FORGET {}", forgotten | some
        elif move in ("FAIL", "OUTAGE"):
            some = some if move == "FAIL" else up
            line, up, down = "FAIL {}", up - some, down | some
        else:
            line = "RESTART {} KEEP" if move == "KEEP" else "RESTART {}"
            up, down, forgotten = up | some, down - some, forgotten - some
        lines += [f"{tick} {line.format(peer)}" for peer in sorted(some)]
    return peers, lines, tick, up


def find_faults(seed):
    """Return None if the store answers after this story, else what is wrong with its cures."""
    peers, lines, tick, running = random_story(seed)
    is_answered, suggested_fixes = ask(peers, lines, tick + FAULT_FREE_TICKS, running)
    if is_answered:
        return ["a cure without a wait"] if suggested_fixes else None
    faults, tick = [] if suggested_fixes else ["no cure"], tick + FAULT_FREE_TICKS + 15
    for fix in suggested_fixes:
        back = {int(line.split()[1]) for line in fix.lines if line.startswith("RESTART")}
        clicked = [*lines, *(f"{tick} {line}" for line in fix.lines)]
        if ask(peers, clicked, tick + FAULT_FREE_TICKS, running | back) != (True, ()):
            faults.append(fix.title)
    return faults


if __name__ == "__main__":
    wrong = {seed: faults for seed in range(int(sys.argv[1])) if (faults := find_faults(seed))}
    sys.exit(f"By seed: {wrong}" if wrong else 0)

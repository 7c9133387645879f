"""A store that stays silent says for whom it waits, and each cure that it offers ends the wait."""

from random import Random

import pytest

from ringscope.history.properties import new_monitor
from ringscope.simulation.inputs import RunInputs
from simulation.test_changes import results, scenario

#: Ticks after which all that an action has started is over.
CALM = 120


def progress(played):
    """Return the last verdict on progress, as the page gets it."""
    monitor, needed = new_monitor(played)
    RunInputs.of(played).play(needed)
    return [one for one in monitor.changes if one.name == "progress"][-1]


def play(peers, lines, tick, running):
    """Return the run in which a client reads through each running peer at `tick`."""
    reads = [f"{tick} READ tea VIA {peer}" for peer in sorted(running)]
    return scenario(peers, *lines, *reads, ticks=tick + 15)


def is_answered(played, running):
    answers = results(played)[1:]
    return 0 < len(answers) == len(running) and "timeout" not in answers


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
    silent = play(peers, lines, tick + CALM, running)
    cures = progress(silent).cures
    if is_answered(silent, running):
        return ["a cure without a wait"] if cures else None
    faults, tick = [] if cures else ["no cure"], tick + CALM + 15
    for cure in cures:
        back = {int(line.split()[1]) for line in cure.lines if line.startswith("RESTART")}
        clicked = [*lines, *(f"{tick} {line}" for line in cure.lines)]
        cured = play(peers, clicked, tick + CALM, running | back)
        if not is_answered(cured, running | back) or progress(cured).cures:
            faults.append(cure.title)
    return faults


@pytest.mark.slow
@pytest.mark.parametrize(
    "seeds", [range(150), pytest.param(range(150, 2000), marks=pytest.mark.release)]
)
def test_whatever_people_click_together_is_answered_or_cured_by_each_offered_click(seeds):
    found = {seed: faults for seed in seeds if (faults := find_faults(seed)) is not None}
    assert {seed: faults for seed, faults in found.items() if faults} == {}
    assert len(seeds) / 4 < len(found) < len(seeds) * 3 / 4  # both sides are tested


OUTAGE = "; ".join(f"40 FAIL {peer}" for peer in range(1, 6))
THREE_BACK = f"{OUTAGE}; 45 RESTART 1 KEEP; 45 RESTART 2 KEEP; 45 RESTART 3 KEEP"


@pytest.mark.parametrize(
    ("peers", "timeline", "awaited", "titles"),
    [
        (5, THREE_BACK, (4, 5), ["Restart peers 4 and 5", "Go on without peers 4 and 5"]),
        (
            5,
            f"{THREE_BACK}; 50 DROP 0.01",
            (4, 5),
            ["Restart peers 4 and 5", "Go on without peers 4 and 5"],
        ),
        (
            5,
            f"{THREE_BACK}; 90 PARTITION 1-3 | 4,5",
            (4, 5),
            ["Heal the network and restart peers 4 and 5"],
        ),
        (2, "40 FAIL 2", (2,), ["Restart peer 2", "Go on without peer 2"]),
        (2, "40 FAIL 1; 40 FAIL 2", (1, 2), ["Restart peers 1 and 2"]),
        (3, "40 PAUSE 2; 40 PAUSE 3", (2, 3), ["Resume peers 2 and 3"]),
        (3, "40 PAUSE 2; 40 FAIL 3", (2, 3), ["Resume peer 2 and restart peer 3"]),
        (
            3,
            "40 FAIL 3; 50 CUT BETWEEN 2 AND OTHERS",
            (2, 3),
            ["Heal the network and restart peer 3"],
        ),
        (2, "40 PARTITION 1 | 2", (2,), ["Heal the network"]),
        (5, "40 CUT FROM 3 TO 2,5; 40 CUT FROM 1 TO 2; 50 FAIL 4", (2,), ["Heal the network"]),
        (3, "40 PAUSE 3", (), []),
        (3, "40 PARTITION 1,2 | 3", (), []),
        (2, "40 PAUSE 2 UNTIL 160", (), []),
        (5, "40 FAIL 2; 40 FAIL 3", (), []),
    ],
)
def test_the_cures_come_before_any_timeout_and_remove_all_that_is_in_the_way(
    peers, timeline, awaited, titles
):
    lines = ["20 CREATE k a", *timeline.split("; ")]
    verdict = progress(scenario(peers, *lines, ticks=160))
    assert (tuple(verdict.peers), [one.title for one in verdict.cures]) == (awaited, titles)
    for cure in verdict.cures:
        assert cure.line == cure.lines[0]
        clicked = [*lines, *(f"160 {line}" for line in cure.lines)]
        cured = scenario(peers, *clicked, "260 READ k VIA 1", ticks=280)
        assert (results(cured), progress(cured).cures) == (["a", "a"], ())

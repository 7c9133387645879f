"""A store that stays silent says for whom it waits, and each cure that it offers ends the wait."""

import pytest

from models.suggested_fixes import find_faults, simulate


@pytest.mark.slow
@pytest.mark.parametrize(
    "seeds", [range(40), pytest.param(range(40, 240), marks=pytest.mark.release)]
)
def test_random_scenario_is_either_answered_or_unblocked_by_each_suggested_fix(seeds):
    found = {seed: faults for seed in seeds if (faults := find_faults(seed)) is not None}
    assert {seed: faults for seed, faults in found.items() if faults} == {}
    assert len(seeds) / 4 < len(found) < len(seeds) * 3 / 4  # both sides are tested


OUTAGE = "; ".join(f"40 FAIL {peer}" for peer in range(1, 6))
THREE_BACK = f"{OUTAGE}; 45 RESTART 1 KEEP; 45 RESTART 2 KEEP; 45 RESTART 3 KEEP"


@pytest.mark.parametrize(
    ("peers", "timeline", "awaited", "titles"),
    [
        (5, THREE_BACK, (4, 5), ["Restart peers 4 and 5", "Continue without peers 4 and 5"]),
        (
            5,
            f"{THREE_BACK}; 50 DROP 0.01",
            (4, 5),
            ["Restart peers 4 and 5", "Continue without peers 4 and 5"],
        ),
        (
            5,
            f"{THREE_BACK}; 90 PARTITION 1-3 | 4,5",
            (4, 5),
            ["Heal the network and restart peers 4 and 5"],
        ),
        (2, "40 FAIL 2", (2,), ["Restart peer 2", "Continue without peer 2"]),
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
def test_fixes_are_suggested_before_any_timeout_and_each_unblocks_the_store(
    peers, timeline, awaited, titles
):
    lines = ["20 CREATE k a", *timeline.split("; ")]
    _, verdict = simulate(peers, lines, 160)
    assert (tuple(verdict.peers), [fix.title for fix in verdict.cures]) == (awaited, titles)
    for fix in verdict.cures:
        assert fix.line == fix.lines[0]
        clicked = [*lines, *(f"160 {line}" for line in fix.lines)]
        ends, fixed = simulate(peers, [*clicked, "260 READ k VIA 1"], 280)
        assert [(end.outcome, end.value) for end in ends] == [("success", "a")] * 2
        assert fixed.cures == ()

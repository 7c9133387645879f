"""Lines of a timeline that cannot all be meant, and such as look odd and can."""

import pytest

from ringscope.simulation.scenario import ScenarioError, parse_scenario

TEN = "MAX_NNB: 10\n"


@pytest.mark.parametrize(
    ("lines", "sentence"),
    [
        (
            "AT 90 FAIL 3\nAT 100 PAUSE 3",
            "line 3: peer 3 failed at tick 90 (line 2) and is still down",
        ),
        (
            "AT 90 LEAVE 3\nAT 91 LEAVE 3",
            "line 3: peer 3 began to leave at tick 90 (line 2), so it cannot leave again",
        ),
        (
            "AT 90 LEAVE 3\nAT 91 READ a VIA 3",
            "line 3: peer 3 began to leave at tick 90 (line 2), so it cannot coordinate",
        ),
        (
            "AT 90 LEAVE 3\nAT 91 FAIL 3\nAT 92 PAUSE 3",
            "line 4: peer 3 failed or left by tick 91 (line 3) and is still down at tick 92",
        ),
        ("AT 90 LEAVE 3\nAT 91 RESUME 3", "line 3: peer 3 is neither paused nor slow"),
        (
            "AT 90 LEAVE 3\nAT 91 FORGET 3",
            "line 3: peer 3 has not failed by tick 91, so it cannot be forgotten; remove this line",
        ),
        ("AT 1 PAUSE 9", "line 2: peer 9 only starts at tick 2; choose that tick or a later one"),
        ("AT 90 PAUSE 11\nAT 100 JOIN 11", "line 2: PAUSE needs a peer from 1 to 10, found '11'"),
        ("AT 90 CUT FROM 1 TO 11", "line 2: CUT needs peers from 1 to 10, ALL or OTHERS after TO"),
        (
            "AT 90 PAUSE 3\nAT 100 PAUSE 3",
            "line 3: the PAUSE (line 2) lasts to the end of the run, so PAUSE cannot begin at "
            "tick 100; end the earlier fault with UNTIL 100, or add AT 100 RESUME 3 before this "
            "line",
        ),
        (
            "AT 90 SLOW 3 EVERY 2 UNTIL 101\nAT 100 PAUSE 3",
            "line 3: the SLOW (line 2) lasts until tick 101, so PAUSE cannot begin at tick 100",
        ),
        (
            "AT 100 RESUME 3",
            "line 2: peer 3 is neither paused nor slow at tick 100, so it cannot resume; add AT "
            "<tick> PAUSE 3 before this line",
        ),
        ("AT 90 PAUSE 3 UNTIL 100\nAT 100 RESUME 3", "line 3: peer 3 is neither paused nor slow"),
        ("AT 90 PAUSE 3\nAT 95 HEAL\nAT 100 RESUME 3", "line 4: peer 3 is neither paused nor"),
        (
            "AT 90 PAUSE 3\nAT 95 FAIL 3\nAT 100 RESUME 3",
            "line 4: peer 3 failed at tick 95 (line 3)",
        ),
        (
            "AT 90 PAUSE 3\nAT 95 FAIL 3\nAT 97 RESTART 3\nAT 100 RESUME 3",
            "line 5: peer 3 is neither paused nor slow",
        ),
        ("AT 100 RESTART 3 KEEP", "line 2: peer 3 has not failed by tick 100, so it cannot"),
        (
            "AT 90 LEAVE 3\nAT 100 RESTART 3 KEEP",
            "line 3: peer 3 cannot restart, because it began to leave at tick 90 (line 2) and did",
        ),
        (
            "AT 90 DROP 0.1 UNTIL 150\nAT 100 DROP 0.2",
            "line 3: the DROP (line 2) lasts until tick 150, so DROP cannot begin at tick 100; "
            "end the earlier fault with UNTIL 100, or add AT 100 HEAL before this line",
        ),
        (
            "AT 90 PARTITION 1-3 UNTIL 150\nAT 100 PARTITION HALVES",
            "line 3: the PARTITION (line 2) lasts until tick 150, so PARTITION HALVES cannot",
        ),
        (
            "AT 90 CHURN EVERY 9 UNTIL 150\nAT 100 CHURN EVERY 5",
            "line 3: the CHURN (line 2) lasts until tick 150, so CHURN cannot begin at tick 100",
        ),
        (
            "AT 90 FLAP 3 DOWN 5 UP 5 UNTIL 150\nAT 100 FLAP 3 DOWN 9 UP 9",
            "line 3: the FLAP (line 2) lasts until tick 150, so FLAP cannot begin at tick 100",
        ),
    ],
)
def test_contradictions_are_refused_with_their_line(lines: str, sentence: str) -> None:
    with pytest.raises(ScenarioError) as caught:
        parse_scenario(TEN + lines, "my")
    assert str(caught.value).startswith(f"my.conf, {sentence}")


@pytest.mark.parametrize(
    "lines",
    [
        "AT 90 PAUSE 3\nAT 100 RESUME 3\nAT 110 SLOW 3 EVERY 5\nAT 120 RESUME 3",
        "AT 90 PAUSE 3 UNTIL 100\nAT 100 PAUSE 3",
        "AT 90 PAUSE 3\nAT 95 HEAL\nAT 100 PAUSE 3",
        "AT 90 PAUSE 3\nAT 95 FAIL 3\nAT 97 RESTART 3 KEEP\nAT 100 PAUSE 3",
        "AT 90 PAUSE 3\nAT 90 PAUSE 4",
        "AT 90 CHURN EVERY 20 UNTIL 150\nAT 160 RESTART 3",
        "AT 90 CHURN EVERY 20\nAT 160 CHURN EVERY 30",
        "AT 90 FAIL RANDOM\nAT 160 RESTART 3 KEEP",
        "AT 90 FLAP 3 DOWN 5 UP 5 UNTIL 150\nAT 100 FLAP 4 DOWN 9 UP 9",
        "AT 90 DROP 0.1 UNTIL 150\nAT 95 HEAL\nAT 100 DROP 0.2",
        "AT 90 DROP 0.1 UNTIL 150\nAT 100 DROP 0.2 FROM 1 TO 2\nAT 100 DROP 0.2 FROM 1 TO ALL",
        "AT 90 CUT FROM 1 TO 2 UNTIL 150\nAT 100 CUT FROM 1 TO OTHERS",
        "AT 90 DELAY 1-3 UNTIL 150\nAT 100 DELAY 2 UNTIL 200",
        "AT 90 JOIN 11\nAT 100 CUT FROM 11 TO OTHERS\nAT 110 PAUSE 11",
    ],
)
def test_compatible_fault_lines_are_accepted(lines: str) -> None:
    assert len(parse_scenario(TEN + lines, "my").timeline) == lines.count("AT ")

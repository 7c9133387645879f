"""No short story of faults makes the store answer wrongly, or keep silent against its promise."""

import pytest

from models.enumeration import LONG, PAUSES, broken, main, stories, with_all_names


@pytest.mark.slow
@pytest.mark.parametrize(
    "words",
    [
        "--moves 1",
        "--moves 2 --every 47",
        pytest.param("--moves 2", marks=pytest.mark.release),
        pytest.param(f"--moves 3 --pauses 1 {LONG} --every 59", marks=pytest.mark.release),
    ],
)
def test_the_newest_rules_keep_their_guarantees_in_enumerated_fault_sequences(words):
    assert main(words.split()) == 0


@pytest.mark.slow
def test_enumerating_two_faults_finds_the_consistency_bug_of_rules_8():
    absences = {
        story.absence
        for number, story in enumerate(with_all_names(stories(4, 2, PAUSES)))
        if story.needs_all_names and story.ticks_of("reboot") == [31] * 3
        if "consistency" in broken(story, story.scenario(number, rules=8))
    }
    assert absences >= {"paused", "mute"}

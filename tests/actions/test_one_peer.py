"""A fault of one peer tells users how to apply it to several peers."""

import pytest

from ringscope.simulation.scenario import ScenarioError, parse_scenario


@pytest.mark.parametrize("line", ["FAIL 1-7", "FAIL 1,2", "PAUSE 1-3 UNTIL 50", "LEAVE all"])
def test_several_peers_are_refused_with_the_advice_to_write_several_lines(line):
    with pytest.raises(ScenarioError, match="one line for each peer"):
        parse_scenario(f"MAX_NNB: 8\nAT 40 {line}\n", "mine")

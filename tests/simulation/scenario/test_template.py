"""A name such as `$loss` stands for any number, and the filled text is an ordinary scenario."""

from fractions import Fraction
from pathlib import Path

import numpy as np
import pytest

import ringscope as rs
from ringscope.simulation.scenario import ScenarioError
from ringscope.simulation.scenario.scenario import find_errors

TEN = "MAX_NNB: 10\n"
LOSS = TEN + "AT 100 DROP $loss\n"


@pytest.mark.parametrize(
    "lines",
    [
        "AT $n FAIL $n",
        "AT 2 DELAY 1-$n FROM $n TO 1,$N UNTIL ${n}",
        "AT 20 PARTITION 1-$n | 9,10",
        "AT 20 CREATE tea black VIA $n\nAT 30 FAIL REPLICAS $n tea",
        "AT 20 EXPECT peer $n is up WITHIN $n",
        "EXPECT every key has at least $n copies",
        "AT 20 READ tea EVERY $n UNTIL 90",
        "AT 20 LOAD $n PER TICK KEYS $n UNTIL 30",
        "AT 20 FAIL RANDOM $n",
        "FANOUT: $n",
        "t_fail = $n;",
        "t=$n: fail peer $n",
        pytest.param("NODE: gossip\nFANOUT: $n", marks=pytest.mark.slow),
    ],
)
def test_any_number_can_be_a_name(lines: str) -> None:
    by_hand = lines.replace("${n}", "3").replace("$n", "3").replace("$N", "3")
    assert rs.load(TEN + lines, n=3).text == rs.load(TEN + by_hand).text
    [error] = find_errors(TEN + lines, "my")
    assert str(error).startswith(f"my.conf, line {error.line}: the name $n has no value")
    assert "$n" in (TEN + lines).split("\n")[error.line - 1]


@pytest.mark.parametrize(
    ("value", "word"),
    [
        ("10%", "0.1"),
        ("1e-3", "0.001"),
        (1e-300, "1e-300"),
        (np.float32(0.1), "0.1"),
        (np.float64(1), "1"),
        (np.int64(0), "0"),
        (Fraction(1, 4), "0.25"),
    ],
)
def test_a_value_is_a_number_in_any_usual_form(value: object, word: str) -> None:
    assert rs.load(LOSS, loss=value).text == f"{TEN}AT 100 DROP {word}\n"


@pytest.mark.parametrize(
    "value", ["0.1 UNTIL 200", "0\nNODE: raft", "", None, float("nan"), "inf", [0.1], 10**400]
)
def test_a_value_that_is_not_one_number_is_refused(value: object) -> None:
    with pytest.raises(ScenarioError, match=r"\$loss must be one number"):
        rs.load(LOSS, loss=value)


def test_an_invalid_number_is_reported_with_its_name_and_line() -> None:
    with pytest.raises(ScenarioError, match=r"scenario.conf, line 2: DROP .*\$loss = 1.5"):
        rs.load(LOSS, loss=1.5)
    with pytest.raises(ScenarioError, match=r"timeline, line 1: FAIL .*\$peer = 11"):
        rs.load(TEN, "AT 50 FAIL $peer", peer=11)
    with pytest.raises(ScenarioError, match="must not be negative"):
        rs.load(TEN + "AT 50 DELAY 1-$most", most=-3)


def test_keys_values_and_comments_with_a_dollar_stay_text() -> None:
    lines = (
        'AT 50 CREATE price $5 # $t\nAT 51 CREATE $key $peers\n// $t\nAT 52 UPDATE $key "$t"\n'
        "AT 53 READ $key EXPECT value $seed\nAT 54 EXPECT key $key has 3 copies\n"
    )
    for first_line, numbers in ("AT 40 FAIL 1\n", {}), ("AT $t FAIL 1\n", {"t": 40}):
        scenario = rs.load(TEN + first_line + lines, peers=12, seed=7, **numbers)
        assert (scenario.peers, scenario.seed) == (12, 7)
        assert lines.replace("//", "# //") in scenario.text
    assert [error.line for error in find_errors(TEN + "AT $t FAIL 1\n" + lines, "my")] == [2]


def test_a_value_for_a_key_or_value_fills_it() -> None:
    assert rs.load(TEN + "AT 50 CREATE price $price", price=5).timeline[0].value == "5"


def test_a_name_hides_the_setting_with_its_keyword() -> None:
    scenario = rs.load(TEN + "AT 50 FAIL $peers", peers=3)
    assert (scenario.peers, str(scenario.timeline[0])) == (10, "AT 50 FAIL 3")
    assert rs.load("MAX_NNB: $Peers\n", PEERS=4).peers == 4


@pytest.mark.parametrize(
    ("lines", "values", "message"),
    [
        ("AT 50 FAIL $node", {}, r"line 2: \$node cannot be a name"),
        ("AT 50 FAIL $seed", {"seed": 3}, r"line 2: \$seed cannot be a name"),
        ("SEED: $s", {}, "line 2: SEED cannot be"),
        ("SEED: $s", {"s": 1}, "line 2: SEED cannot be"),
        ("FANOUT: $f", {"f": 1, "fanout": 2}, r"sets FANOUT to \$f"),
        ("AT 50 FAIL $p", {"p": 1, "P": 2}, r"\$p has two values"),
        ("AT 50 FAIL $p", {"q": 1}, r"line 2: the name \$p has no value\n.*no name: q.\n.*p=…"),
        ("AT 50 FAIL $p # $q", {"p": 1, "q": 1}, r"no setting q;.* names .* are \$p$"),
    ],
)
def test_no_value_is_ignored(lines: str, values: dict[str, int], message: str) -> None:
    with pytest.raises((ScenarioError, TypeError), match=message):
        rs.load(TEN + lines, **values)


def test_a_timeline_has_names_too() -> None:
    filled = rs.load(LOSS, "AT $t DROP $loss", loss=0.5, t=200)
    assert filled.text == f"{TEN}AT 100 DROP 0.5\nAT 200 DROP 0.5\n"
    with pytest.raises(ScenarioError, match=r"^timeline, line 1: the name \$t has no value"):
        rs.load(TEN, "AT $t FAIL 3")


@pytest.mark.slow
def test_names_fill_the_constants_and_the_scenario_of_a_node(tmp_path: Path) -> None:
    node = tmp_path / "idle.py"
    node.write_text(
        'from ringscope import Node\nSCENARIO = "MAX_NNB: $size"\n'
        "class Idle(Node):\n    PERIOD = 2\n    def tick(self): pass\n"
    )
    assert rs.load(node, size=4).peers == 4
    assert rs.load(TEN + "PERIOD: $p\n", node=node, p=7).value_of("PERIOD") == 7
    with pytest.raises(ScenarioError, match=r"line 2: the name \$p has no value"):
        rs.load(TEN + "PERIOD: $p\n", node=node)


@pytest.mark.slow
def test_a_sweep_varies_names_and_a_row_repeats_its_run(tmp_path: Path) -> None:
    text = "MAX_NNB: 5\nTICKS: 40\nAT $t DROP $loss\n"
    arguments = {"seeds": [1], "t": 10, "loss": [0, "50%"], "resume": tmp_path / "done"}
    rows = rs.sweep(text, "messages", **arguments)
    assert (list(rows.columns[:2]), list(rows.loss)) == (["loss", "seed"], [0, 0.5])
    assert rows.equals(rs.sweep(text, "messages", **arguments))
    by_hand = "MAX_NNB: 5\nTICKS: 40\nAT 10 DROP 0.5\n"
    assert rows.messages[1] == rs.sweep(by_hand, "messages", seeds=[1]).messages[0]
    assert rs.run(text, t=10, **rows.iloc[1][["loss", "seed"]]).id == rs.run(by_hand, seed=1).id
    with pytest.raises(ScenarioError, match="both have the column messages"):
        rs.sweep(TEN, "messages", timeline="AT 5 FAIL $messages", messages=[1], seeds=[1], ticks=9)

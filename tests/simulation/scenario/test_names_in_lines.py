"""Where a `$name` needs a number, may take one, or is only text."""

import pytest

from ringscope.simulation.scenario import ScenarioError
from ringscope.simulation.scenario.template import (
    UnfilledError,
    mention_numbers,
    read_template,
    read_value,
)


@pytest.mark.parametrize(
    ("line", "needed", "optional"),
    [
        ("AT $a CREATE $b $c VIA $d", "ad", "bc"),
        ("AT 5 FAIL REPLICAS $a $b", "a", "b"),
        ("AT 5 LOAD $a KEYS $b", "ab", ""),
        ("AT 5 push $a $b EVERY $c UNTIL $d", "cd", "ab"),
        ("AT 5 READ $a EXPECT value $b", "", "ab"),
        ("AT 5 push k EXPECT operation $a returns $b", "a", "b"),
        ("EXPECT $a peers have $b $c and key $d has $e copies", "ae", "bcd"),
        ("AT 5 READ '$a' # $b", "", ""),
        ('AT 5 READ "$a"', "", ""),
        ("AT 5 READ $a'", "", "a"),
        ("SEED: '$a'", "a", ""),
        ('AT $a READ "open', "a", ""),
        ("PERIOD = $A # $b", "a", ""),
        ("AT 5 READ $seed", "", ""),
        ("AT 5 READ 908070600000000", "", ""),
    ],
)
def test_a_name_needs_a_number_except_as_a_key_a_value_or_a_comment(line, needed, optional):
    template = read_template(f"MAX_NNB: 3\n{line}\n")
    assert (list(template.names), template.fillable) == (list(needed), {*needed, *optional})


def test_filling_replaces_only_the_given_names_and_never_the_seed():
    template = read_template("SEED: $a\nAT $a DELAY ${a}-$b UNTIL $c\nAT 5 SKEW 1 BY $d\n")
    filled = "SEED: $a\nAT 2 DELAY 2-0 UNTIL $c\nAT 5 SKEW 1 BY -1\n"
    assert template.fill({"a": 2, "b": 0, "d": -1}) == filled
    with pytest.raises(ScenarioError, match="ends a range in line 2"):
        template.fill({"b": -1})


@pytest.mark.parametrize(("line", "field"), [("MAX_NNB: $a", "peers"), ("PERIOD = $a", "period")])
def test_a_setting_that_is_a_name_cannot_be_overridden(line, field):
    template = read_template(f"AT $b HEAL\n{line}\n")
    template.check_not_replaced(["ticks"])
    with pytest.raises(ScenarioError, match="line 2 sets"):
        template.check_not_replaced([field])


@pytest.mark.parametrize(
    ("text", "lines", "are_unfilled"),
    [
        ("AT 1 READ $k\nAT $a HEAL\nAT $a DROP $b", [2, 3], True),
        ("AT $a HEAL\nSEED: $b\nAT $port HEAL\nAT $port HEAL", [2, 3], False),
    ],
)
def test_each_name_gets_one_error_and_an_impossible_name_hides_the_others(
    text, lines, are_unfilled
):
    errors = read_template(text).list_errors("my.conf")
    assert [error.line for error in errors] == lines
    assert [getattr(error, "names", None) for error in errors] == [
        ["a", "b"] if are_unfilled else None
    ] * 2


@pytest.mark.parametrize(
    ("value", "kind"), [(2**63 - 1, int), (2**63, float), (2.0, int), (2.5, float)]
)
def test_a_whole_number_becomes_an_int_up_to_the_largest_seed(value, kind):
    assert type(read_value("a", value)) is kind


@pytest.mark.parametrize(
    ("kind", "numbers", "message"),
    [
        (ScenarioError, {"a": 1}, "no (with $a = 1)"),
        (ScenarioError, {}, "no"),
        (UnfilledError, {"a": 1}, "no"),
    ],
)
def test_an_error_mentions_the_numbers_that_may_have_caused_it(kind, numbers, message):
    mention_numbers(error := kind("no"), numbers)
    assert str(error) == message

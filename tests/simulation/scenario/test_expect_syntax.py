"""How a `.conf` states its expectations, and which ones are refused when the file is read."""

import pytest

from ringscope.checking.properties import NODE_LIVENESS, NODE_PROPERTIES, PROPERTIES
from ringscope.simulation.faults.registry import parse_action
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario import ScenarioError, parse_scenario
from ringscope.simulation.scenario.conditions import PROPERTY_NAMES
from ringscope.simulation.scenario.framework_limits import check_scenario

HEAD = "MAX_NNB: 10\nTICKS: 300\nAT 100 CREATE tea black\n"


def parse(lines):
    return parse_scenario(f"{HEAD}{lines}\n", "test")


def meaning(line):
    [found] = parse(line).expectations
    facts = found.condition.facts if found.condition else ()
    return found.timing, found.first, found.last, facts, found.answers, found.operation


@pytest.mark.parametrize(
    ("line", "timing", "first", "last"),
    [
        ("AT 121 READ tea EXPECT no success", "answer", 121, 299),
        ("AT 121 EXPECT members 10", "at", 121, 121),
        ("AT 121 EXPECT key tea has 3 copies WITHIN 40", "within", 121, 161),
        ("AT 60 EXPECT all list each other UNTIL 120", "until", 60, 119),
        ("AT 60 EXPECT all list each other UNTIL 300", "until", 60, 299),
        ("AT 120 FAIL 3 EXPECT peer 3 removed by all WITHIN 30", "within", 120, 150),
        ("EXPECT at most 900 store messages", "end", 299, 299),
    ],
)
def test_an_expectation_has_its_line_and_its_ticks(line, timing, first, last):
    [found] = parse(f"{line}  # a comment").expectations
    assert (found.line, found.text) == (4, line)
    assert (found.timing, found.first, found.last) == (timing, first, last)


@pytest.mark.parametrize(
    ("typed", "plain"),
    [
        ("at 120 read tea expect value black", "AT 120 READ tea EXPECT value black"),
        ("AT 120 READ tea, EXPECT: Success;", "AT 120 READ tea EXPECT success"),
        (
            "AT 120 READ tea via peer 3 EXPECT failure // why",
            "AT 120 READ tea VIA 3 EXPECT failure",
        ),
        ("AT 120 READ tea EXPECT value “dark roast”", 'AT 120 READ tea EXPECT value "dark roast"'),
        ("AT\t120\tEXPECT\tmembers\u00a010", "AT 120 EXPECT members 10"),
        ("at tick 9 expect members 10 within 40 ticks.", "AT 9 EXPECT members 10 WITHIN 40"),
        ("- Expect property Accuracy holds.", "EXPECT property accuracy holds"),
        ("EXPECT: at most 1,000 messages", "EXPECT at most 1000 messages"),
    ],
)
def test_a_loosely_typed_expectation_means_the_same(typed, plain):
    assert meaning(typed) == meaning(plain)


def test_answers_are_joined_by_or_and_keep_the_case_of_a_value():
    [found] = parse("AT 120 READ tea EXPECT value or OR value Black or no success").expectations
    assert found.answers == (("value", "or"), ("value", "Black"), ("no success", ""))


@pytest.mark.parametrize(
    ("line", "key", "value", "expectations"),
    [
        ("AT 120 CREATE EXPECT success", "EXPECT", "success", 0),
        ("AT 120 CREATE milk expect VIA 3", "milk", "expect", 0),
        ("AT 120 CREATE expect expect EXPECT success", "expect", "expect", 1),
        ('AT 120 CREATE milk "a EXPECT b" # EXPECT nothing', "milk", "a EXPECT b", 0),
    ],
)
def test_a_key_or_a_value_can_be_the_word_expect(line, key, value, expectations):
    scenario = parse(line)
    assert (scenario.timeline[-1].key, scenario.timeline[-1].value) == (key, value)
    assert len(scenario.expectations) == expectations


@pytest.mark.parametrize(
    ("line", "message"),
    [
        ("AT 140 READ tea -> purple", "to check the answer, write EXPECT value"),
        ("AT 140 READ tea = purple", "to check the answer, write EXPECT value"),
        ("AT 140 UPDATE tea green -> ok", "write EXPECT instead"),
        ("AT 140 READ tea EXPECT black", "as in EXPECT value black"),
        ("AT 140 READ tea EXPECT sucess", "did you mean success?"),
        ("AT 140 READ tea EXPECT value dark roast", "put quotes around a value"),
        ("AT 140 READ tea EXPECT success or", "EXPECT needs an answer"),
        ("AT 140 READ tea EXPECT", "write EXPECT value"),
        ("AT 140 READ tea EXPECT success VIA 3", "put VIA and its peer before EXPECT"),
        ("AT 140 READ tea EXPECT success WITHIN 5", "set OPERATION_TIMEOUT"),
        ("AT 140 READ tea EXPECT key tea has 3 copies", "a condition needs a line of its own"),
        ("AT 140 DELETE tea EXPECT value black", "DELETE returns no value"),
        ("AT 140 CREATE milk EXPECT success", "CREATE needs"),
        ("AT 140 EXPECT success", "only an operation has an answer"),
        ("AT 140 EXPECT", "EXPECT needs a condition"),
        ("EXPECT accuracy", "write property accuracy holds"),
        ("EXPECT property acuracy holds", "did you mean accuracy?"),
        ("EXPECT members 10 WITHIN 5", "WITHIN needs a tick to start from"),
        ("BY 160 EXPECT members 10", "is not an expectation; write it as in"),
        ("AT 140 EXPECT key tee has 0 copies", "no operation uses the key 'tee'"),
        ("AT 140 EXPECT not peer 11 is up", "there is no peer 11"),
        ("AT 140 EXPECT not operation 2 fails", "there is no operation 2"),
        ("AT 300 EXPECT members 10", "needs tick 300, but the run has ticks 0 to 299"),
        ("AT 260 EXPECT members 10 WITHIN 40", "needs tick 300"),
        ("AT 260 EXPECT members 10 UNTIL 301", "needs tick 300"),
        ("AT 260 EXPECT members 10 UNTIL 260", "UNTIL needs a tick after 260"),
        ("AT 60 EXPECT members 10 WITHIN 5 UNTIL 99", "WITHIN needs one whole number"),
    ],
)
def test_an_expectation_that_cannot_be_evaluated_is_refused_at_its_line(line, message):
    with pytest.raises(ScenarioError) as refused:
        check_scenario(parse(line))
    assert str(refused.value).startswith("test.conf, line 4: ")
    assert message in str(refused.value)


def test_an_expectation_after_the_courses_settings_is_not_taken_for_a_comment():
    scenario = parse_scenario("MAX_NNB: 10\nCRUD_TEST: READ\nexpect members 6\n", "test")
    assert len(scenario.expectations) == 1


def test_an_action_that_is_typed_during_a_run_takes_no_expectation():
    with pytest.raises(ScenarioError, match="write it in the scenario"):
        parse_action("READ tea EXPECT value black", tick=120)


def test_too_many_expectations_are_refused():
    with pytest.raises(ScenarioError, match="at most 2,000 expectations"):
        parse("EXPECT members 10\n" * 2001)


def test_points_without_an_expectation_get_a_note():
    assert parse("POINTS: 5").notes == ("sets POINTS, which has no effect without EXPECT",)


def test_expectations_and_points_leave_the_run_id_unchanged():
    test = parse("POINTS: 5\nAT 120 READ tea EXPECT success\nEXPECT members 10")
    assert RunInputs.of(test).run_id == RunInputs.of(parse("AT 120 READ tea")).run_id
    assert RunInputs.of(test.without_expectations()).run_id == RunInputs.of(test).run_id
    assert "EXPECT" not in test.without_expectations().text


def test_a_condition_can_name_every_property():
    known = {kind.name for kind in PROPERTIES + NODE_PROPERTIES + NODE_LIVENESS}
    assert set(PROPERTY_NAMES) == known

"""A loosely typed action means the same as its exact spelling, and a wrong one gets advice."""

import pytest

from ringscope.simulation.faults.registry import VERBS, parse_action, parse_line
from ringscope.simulation.faults.spelling import FileStyle, respell_action, split_expectation
from ringscope.simulation.scenario import ScenarioError
from simulation.tiny_runs import new_node, tiny


@pytest.mark.parametrize(
    ("typed", "exact"),
    [
        ("fail peer 3;", "FAIL 3"),
        ("FAIL:3", "FAIL 3"),
        ("FAIL3", "FAIL 3"),
        ("kill node 3.", "KILL 3"),
        ("at 10: fail 3 // why", "FAIL 3"),
        ("FAIL 3#why", "FAIL 3"),
        ("drop 30 percent, until tick 20", "DROP 0.3 UNTIL 20"),
        ("slow 2 every=3 ticks", "SLOW 2 EVERY 3"),
        ("fail replicas 2 tea,", "FAIL REPLICAS 2 tea"),
        ("CREATE,tea,dark roast,,", 'CREATE tea "dark roast"'),
        ("CREATE;tea;1,5", "CREATE tea 1,5"),
        ("create tea = black via: 2", "CREATE tea black VIA 2"),
        ("create tea = via 2", "CREATE tea = VIA 2"),
        ("create tea =", "CREATE tea ="),
        ("create tea, black, via 2", "CREATE tea black VIA 2"),
        ("create tea black,", "CREATE tea black,"),
        ("create “green tea” « hot »", 'CREATE "green tea" hot'),
        ('create "te\u200ba" "tea,"', 'CREATE tea "tea,"'),
        ("create \u200b\u200btea black", "CREATE tea black"),
        ("read tea // a comment", "READ tea"),
        ("read tea via=2", "READ tea VIA 2"),
    ],
)
def test_a_typed_action_means_its_exact_spelling(typed, exact):
    assert parse_action(typed, 10) == parse_line(f"AT 10 {exact}")


@pytest.mark.parametrize(
    ("typed", "respelled"),
    [
        ("add_one: “a b”, c; via peer 2", 'add_one "a b" c via 2'),
        ("read_all x,", "read_all x"),
        ("kill job, 3", "kill job 3"),
        ("push x // why", "push x # why"),
        ("FAIL.3", "FAIL.3"),
        ("3 FAIL", "3 FAIL"),
        ("FAIL  3  # as typed", "FAIL  3  # as typed"),
    ],
)
def test_arguments_of_an_unknown_verb_are_respelled_like_keys(typed, respelled):
    assert respell_action(typed, VERBS) == respelled


@pytest.mark.parametrize(
    ("lines", "word", "key"),
    [
        ([], "tea,", "tea"),
        ([], ",", ","),
        ([], "tea.", "tea."),
        (["AT 1 CREATE tea v"], "tea.", "tea"),
        (["AT 1 CREATE tea, v"], "tea,", "tea"),
        (["AT 1 CREATE tea, v", "AT 2 READ tea,"], "tea,", "tea,"),
        (["AT 1 CREATE tea, v", "AT 2 UPDATE tea, w"], "tea,", "tea"),
        (["AT 1 CREATE tea, v", "# AT 2 READ tea,"], "tea,", "tea"),
        (["AT 1 CREATE tea, v", "AT 2 CREATE tea v"], "tea,", "tea,"),
    ],
)
def test_punctuation_belongs_to_a_key_only_if_other_lines_show_it(lines, word, key):
    assert FileStyle.of(lines).key(word) == key


@pytest.mark.parametrize(
    ("lines", "line_end"),
    [
        (["MAX_NNB: 3;", "AT 1 FAIL 3,"], ",;"),
        (["AT 1 CREATE k v;"], ""),
        (["AT 1 FAIL 3 # why;"], ""),
        (["AT 1 CREATE k; v", "AT 2 READ k;"], ""),
    ],
)
def test_a_habit_of_ending_lines_is_not_inferred_from_keys_values_or_comments(lines, line_end):
    assert FileStyle.of(lines).line_end == line_end


@pytest.mark.parametrize(
    ("action", "expectation"),
    [
        ("READ k ", "expect: success"),
        ("READ expect", ""),
        ("READ expect VIA 2", ""),
        ("READ k # EXPECT success", ""),
        ("READ k // EXPECT success", ""),
    ],
)
def test_expect_is_a_keyword_only_before_an_answer_and_outside_comments(action, expectation):
    assert split_expectation(action + expectation) == (action, expectation)


@pytest.mark.parametrize(
    ("line", "advice"),
    [
        ("FAIL 3", "expected AT <tick>"),
        ("AT", "found nothing"),
        ("AT 5", "the action is missing"),
        ("AT 5 CRASH 3", "did you mean FAIL"),
        ("AT 5 XYZZY", "the verbs are FAIL, KILL"),
        ("AT 5 load", "must be a line of the scenario"),
        ('AT 5 "FAIL" 3', "unknown verb"),
    ],
)
def test_a_line_without_a_known_verb_gets_advice(line, advice):
    with pytest.raises(ScenarioError, match=advice):
        parse_line(line)


def test_an_unclosed_curly_quote_is_refused():
    with pytest.raises(ScenarioError, match="is not closed"):
        parse_action("create “green tea black", 10)


@pytest.mark.parametrize(
    ("line", "advice"),
    [
        ("WRITTE 1 2", "did you mean WRITE"),
        ("CRASH 1", "did you mean FAIL"),
        ("INSERT 1 2", "the operations of the workload"),
        ("DELETE 1", "unknown verb"),
    ],
)
def test_a_workload_suggests_its_own_operations_and_faults_but_not_the_stores(line, advice):
    code = new_node("workload = 'lin-kv'\ndef read(self, client, key):\n    self.reply(client, 1)")
    with pytest.raises(ScenarioError, match=advice):
        tiny(f"AT 5 {line}", code=code)

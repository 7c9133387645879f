"""A word that does not do what it seems to gets one note through every door, and no other."""

import pytest
from click.testing import CliRunner

import ringscope as rs
from ringscope.analysis.why.other_run import conf_without
from ringscope.cli import main
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario import ScenarioError, load_scenario, parse_scenario, shipped
from ringscope.simulation.scenario.course_driver import course_timeline
from ringscope.simulation.scenario.recorded import load_run
from ringscope.simulation.scenario.with_node import parse_with_node
from ringscope.support.testcases import COURSE_SCENARIOS, NODES_DIR

TEA = "MAX_NNB: 5\nTICKS: 60\nAT 30 CREATE tea hot\n"


def notes(lines: str, node: str = "") -> tuple[str, ...]:
    head = f"MAX_NNB: 5\nNODE: {node}\n" if node else TEA
    return parse_scenario(head + lines.replace("; ", "\n"), "mine").notes


# --- lines ----------------------------------------------------------------------------------------


@pytest.mark.parametrize("verb", ["READ", "DELETE"])
@pytest.mark.parametrize(
    "extra", ["-> purple", "= purple", "purple", "value7", "ALL VIA 2", '""', "is not purple"]
)
def test_text_after_the_key_of_a_read_or_delete_is_refused_in_new_input(verb, extra):
    line = f"AT 40 {verb} tea {extra}"
    for arguments in (TEA + line,), (TEA, line), (f"{TEA}RULES: 13\n", line):
        if "RULES" in arguments[0] and extra == "value7":
            continue  # A saved run may have the values of the course's test.
        with pytest.raises(ScenarioError, match=f"{verb} takes no value"):
            rs.load(*arguments)


def test_a_saved_run_with_a_value_in_a_read_still_loads_and_can_get_more_lines():
    saved = rs.load(f"{TEA}AT 40 READ tea purple\nRULES: 13\n")
    [note] = saved.notes
    assert note.startswith("line 4: the value 'purple' in this READ line is only written")
    assert len(rs.load(saved, "AT 50 FAIL 2").timeline) == 3


def test_a_consistency_level_is_refused_after_a_value_but_accepted_as_a_value():
    with pytest.raises(ScenarioError, match="unexpected extra text, starting at 'ALL'"):
        notes("AT 40 UPDATE tea cold ALL")
    assert notes("AT 40 UPDATE tea ALL") == ()


def test_spelling_notes_do_not_hide_the_note_on_an_ignored_word():
    assert "only written" in notes("AT 40 READ tea, ALL; " + "AT 41 UPDATE tea = a; " * 30)[-1]


@pytest.mark.parametrize(("node", "is_noted"), [("gossip", True), ("raft", False), ("", False)])
def test_restart_keep_gets_a_note_if_the_peers_have_no_disk(node, is_noted):
    twice = "AT 40 FAIL 2; AT 41 RESTART 2 KEEP; AT 42 FAIL 2; AT 43 RESTART 2 KEEP"
    assert ["KEEP has no effect" in note for note in notes(twice, node)] == [True] * is_noted


def test_failing_more_replicas_than_a_key_has_gets_a_note():
    assert [len(notes(f"AT 40 FAIL REPLICAS {count} tea")) for count in (3, 4)] == [0, 1]


def test_an_operation_without_a_handler_gets_a_single_note():
    run = rs.run("MAX_NNB: 5\nTICKS: 40\nAT 20 READ a\nAT 30 READ b", node="gossip")
    assert run.scenario.notes == (
        "line 3: gossip has no read handler, so READ lines have no effect",
    )
    assert "never began" not in repr(run)


# --- settings; `test_unread_settings` shows that these notes are true -----------------------------


@pytest.mark.parametrize(
    ("lines", "node", "message"),
    [
        ("T_FAIL: 5; RULES: 9", "gossip", "defines its own T_FAIL"),
        ("T_CLEANUP: 50; RULES: 9", "gossip", "time limits for the properties"),
        ("T_CLEANUP: 15", "swim", "time limits for the properties"),
        ("READ_QUORUM: 3", "store", "store.py:25 defines its own QUORUM"),
        ("FANOUT: 2; MEMBERSHIP: ALL_TO_ALL", "", "only affects gossip"),
        ("MSG_DROP_PROB: 0.1", "", "no effect without DROP_MSG: 1"),
        ("DROP_MSG: 0; MSG_DROP_PROB: 0.3", "", "no effect without DROP_MSG: 1"),
        ("KEYS: 5", "", "no effect without CRUD_TEST"),
        ("ALLOW: loss", "", "no assumptions, so ALLOW has no effect"),
        ("REPLICAS: 5; READ_QUORUM: 3", "raft", "sets REPLICAS, which raft never reads"),
    ],
)
def test_an_unread_setting_gets_a_note(lines, node, message):
    [note] = notes(lines, node)
    assert message in note


class Careful(rs.Node):
    assumes = rs.Assumptions(loss=False)

    def start(self):
        self.members = {self.id}


@pytest.mark.parametrize(
    ("values", "message"),
    [
        ({"allow": "loss"}, []),
        ({"allow": "all"}, []),
        ({"allow": "loss,skew"}, ["sets ALLOW, but Careful declares no assumption about skew"]),
        ({"fanout": 3, "t_fail": 10, "replicas": 3, "read_quorum": 2, "keys": 100}, []),
        ({"t_cleanup": 60}, []),  # the manual's way to give it more time
    ],
)
def test_default_values_and_settings_affecting_the_verdict_get_no_note(values, message):
    assert [*rs.load("MAX_NNB: 5\n", node=Careful, **values).notes] == message


# --- texts of Ringscope and of the course ---------------------------------------------------------


@pytest.mark.slow
def test_no_shipped_scenario_or_node_has_an_ignored_word():
    paths = [
        *shipped().values(),
        *(path for path in NODES_DIR.rglob("*.py") if "@" not in path.name),
    ]
    for scenario in map(load_run, paths):
        assert parse_scenario(RunInputs.of(scenario).conf, "exported").idle_words == (), (
            scenario.name
        )


@pytest.mark.parametrize("node", ["gossip", "store"])
@pytest.mark.parametrize("name", COURSE_SCENARIOS)
def test_the_files_of_the_course_get_no_note_with_any_node(name, node):
    code = rs.load(node).code
    assert parse_with_node(shipped()[name].read_text(), name, name, code).notes == ()


@pytest.mark.parametrize(
    ("name", "line"), [("read", "AT 285 FAIL BYSTANDER"), ("msgdropsinglefailure", "AT 51 DROP")]
)
def test_a_course_test_expanded_into_timeline_lines_has_no_ignored_word(name, line):
    scenario = load_scenario(shipped()[name]).with_(keys=5)
    lines = [text for text in map(str, course_timeline(scenario, 425)) if text.startswith(line)]
    conf = conf_without(RunInputs.of(scenario), lines)
    assert parse_scenario(conf, name).idle_words == ()


# --- doors; those of the server are in its tests --------------------------------------------------


@pytest.mark.slow
@pytest.mark.parametrize(
    "command",
    [
        "run",
        "grade",
        "why --removed 3 --by 1",
        "hunt --schedules 1 --jobs 1",
        "sweep --measure detection --seeds 1-1 --vary FANOUT=1,2",
    ],
)
def test_each_command_prints_a_note_once(command, tmp_path, monkeypatch, caplog):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "mine.conf").write_text("MAX_NNB: 4\nTICKS: 120\nFANOUT: 1\nAT 20 FAIL 3\n")
    verb, *options = command.split()
    result = CliRunner().invoke(main, [verb, "mine.conf", "--node", "swim", *options])
    assert (result.stderr + caplog.text).count("mine sets FANOUT, which swim never reads") == 1


def test_load_logs_notes_only_for_newly_given_settings_and_lines(caplog):
    scenario = rs.load(TEA, "AT 40 FAIL REPLICAS 4 tea", keys=5)
    setting, line = caplog.messages
    assert "sets KEYS, which" in setting
    assert "a key has only 3 replicas" in line
    caplog.clear()
    rs.load(scenario, seed=2)
    assert caplog.messages == []


def test_a_sweep_warns_about_an_unread_varied_setting_before_any_run(caplog):
    class Stopping(rs.Measure):
        def on_event(self, event):
            raise InterruptedError

    with pytest.raises(InterruptedError):
        rs.sweep(
            "MAX_NNB: 3\nTICKS: 5\n",
            Stopping,
            node=Careful,
            t_cleanup=[20, 30],
            peers=[2, 3],
            seeds=[1],
        )
    [note] = caplog.messages
    assert "sets T_CLEANUP, which Careful never reads" in note

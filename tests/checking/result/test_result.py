"""A run has one result: passed, failed or undecided. Its cause says why."""

import pytest
from click.testing import CliRunner
from tests.checking.audit.stores import Mirror, store_variant
from tests.peers.cpp.conftest import SOLUTION, compiler, edited  # noqa: F401

import ringscope as rs
from ringscope.cli import main
from shortcuts import check_seed

#: The key is on peers 4, 5 and 2.
TEA = "MAX_NNB: 6\nTICKS: 300\nAT 40 CREATE tea green\n"
SPLIT_READ = (
    "AT 100 PARTITION 1,3,4 UNTIL 180\nAT 140 UPDATE tea black VIA 5\nAT 160 READ tea VIA 4"
)
#: These peers are not replicas of the key, so their crashes explain nothing.
BYSTANDERS = "AT 100 FAIL 1\nAT 100 FAIL 3"
LOST_KEY = "AT 100 FAIL REPLICAS 3 tea"
FIRST_WORDS = {"passed": "Passed", "failed": "Failed", "undecided": "Not decided"}


def verdict_on(scenario, timeline="", **settings):
    scenario = rs.load(scenario, timeline, **settings)
    verdict = check_seed(scenario, scenario.seed).verdict
    assert verdict.answers[0].text.startswith(FIRST_WORDS[verdict.outcome])
    assert verdict.summary.startswith(FIRST_WORDS[verdict.outcome])
    assert bool(verdict) == verdict.has_passed == (verdict.outcome == "passed")
    assert (verdict.check is None) == (verdict.outcome == "passed")
    return verdict


def result_of(scenario, timeline="", **settings):
    verdict = verdict_on(scenario, timeline, **settings)
    return verdict.outcome, verdict.cause


# --- correct stores -------------------------------------------------------------------------------


@pytest.mark.parametrize("variant", ["built-in", "correct", "own-table"])
@pytest.mark.parametrize(
    ("timeline", "outcome", "cause"),
    [
        ("AT 100 READ tea", "passed", "no-fault"),
        ("AT 100 FAIL 4", "passed", "survived"),
        ("AT 100 PAUSE 4 UNTIL 160", "passed", "survived"),
        ("AT 100 FAIL REPLICAS 2 tea\nAT 102 READ tea", "passed", "excused"),
        (LOST_KEY, "failed", "data"),
        (SPLIT_READ, "failed", "wrong-answer"),
        ("AT 100 PARTITION 4\nAT 105 READ tea VIA 4", "undecided", "too-early"),
        ("AT 285 FAIL REPLICAS 2 tea\nAT 286 READ tea", "undecided", "too-early"),
    ],
)
def test_the_result_of_a_correct_store(tmp_path, variant, timeline, outcome, cause):
    node = {} if variant == "built-in" else {"node": store_variant(tmp_path, variant)}
    verdict = verdict_on(TEA, timeline, **node)
    assert (verdict.outcome, verdict.cause) == (outcome, cause)
    assert not any(harm.is_bug for harm in verdict.tolerance.ending.harms)


def test_a_split_is_named_before_an_earlier_loss_as_the_reason_for_no_result():
    verdict = verdict_on(TEA, "AT 90 DROP 0.1\nAT 100 PARTITION 1,3")
    first, second, *_ = verdict.tolerance.ending.doubts
    assert (first.kind, second.kind) == ("active-fault", "active-fault")
    assert "split" in first.text


def test_the_verdict_names_the_guarantees_that_do_not_apply():
    assert verdict_on(TEA, "AT 100 FAIL 4").inapplicable == ()
    assert verdict_on(TEA, "AT 100 PAUSE 4 UNTIL 160").inapplicable == ("accuracy",)
    # The split explains the wrong answer, but that answer fails the run, so its guarantee applies.
    verdict = verdict_on(TEA, SPLIT_READ)
    assert "consistency" in verdict.tolerance.exempt
    assert "consistency" not in verdict.inapplicable
    assert "accuracy" in verdict.inapplicable


def test_a_repair_that_overtakes_a_delete_is_no_bug_in_a_store_without_versions(tmp_path):
    # The peers remove peer 1 and send their copies around tick 122.
    node = store_variant(tmp_path, "correct")
    verdict = verdict_on(TEA, "AT 100 FAIL 1\nAT 121 DELETE tea", node=node)
    assert (verdict.outcome, verdict.cause) == ("failed", "data")
    assert verdict.tolerance.keys.returned == 1


def test_an_update_of_a_copy_that_has_missed_its_delete_is_no_bug_without_versions():
    text = "MAX_NNB: 4\nTICKS: 60\nAT 16 CREATE tea old VIA 4\nAT 45 UPDATE tea new VIA 4"
    faults = "AT 20 CUT FROM 2 TO 3 UNTIL 21\nAT 20 DELETE tea VIA 2\nAT 20 FAIL 1"
    assert result_of(text, faults, node="store") == ("failed", "data")


@pytest.mark.slow
@pytest.mark.posix("C++")
def test_copies_that_differ_after_racing_updates_are_no_bug_without_versions():
    updates = [f"AT 80 UPDATE k v{index} VIA {peer}" for index, peer in enumerate([4, 1, 2], 1)]
    text = "MAX_NNB: 5\nTICKS: 220\nAT 60 CREATE k v0\n" + "\n".join(updates)
    verdicts = [verdict_on(text, node=SOLUTION, seed=seed) for seed in range(8)]
    assert "racing-clients" in {verdict.tolerance.limit for verdict in verdicts}
    assert "bug" not in {verdict.cause for verdict in verdicts}


@pytest.mark.slow
@pytest.mark.release
def test_the_search_finds_no_bug_in_the_example_store():
    findings = rs.hunt(rs.load("store"), schedules=150, findings=2)
    assert {finding.verdict.cause for finding in findings} <= {"data", "wrong-answer", "guarantee"}


def test_a_key_without_a_quorum_at_the_end_fails_the_run():
    text = "MAX_NNB: 3\nTICKS: 300\nAT 40 CREATE tea green\nAT 100 FAIL 2\nAT 100 FAIL 3"
    assert result_of(text) == ("failed", "unreadable")


def test_a_fault_that_never_struck_proves_nothing():
    verdict = verdict_on(TEA, "AT 100 DROP MESSAGE reply")
    assert (verdict.outcome, verdict.cause) == ("undecided", "no-evidence")
    assert verdict.tolerance.ending.doubts[0].kind == "no-effect"


@pytest.mark.slow
def test_a_pause_in_the_courses_read_test_passes():
    assert result_of("read", "AT 350 PAUSE 6 UNTIL 380")[0] == "passed"


def test_a_guarantee_that_the_node_asks_for_counts_even_if_the_faults_explain_it(tmp_path):
    path = store_variant(tmp_path, "correct")
    pause = "AT 100 PAUSE 4 UNTIL 160"
    assert result_of(TEA, pause, node=path) == ("passed", "survived")

    asking = '    properties = ["accuracy"]\n    QUORUM = 2'
    path.write_text(path.read_text("utf-8").replace("    QUORUM = 2", asking), "utf-8")
    verdict = verdict_on(TEA, pause, node=path)
    assert (verdict.outcome, verdict.cause) == ("failed", "guarantee")
    assert verdict.check.guarantee == "accuracy"


# --- wrong stores ---------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("variant", "timeline", "outcome", "cause"),
    [
        ("needs-all-peers", "AT 100 FAIL 2", "failed", "bug"),
        ("raises-in-repair", "AT 100 FAIL 2", "failed", "code"),
        ("repairs-first-value", f"AT 60 UPDATE tea black\n{BYSTANDERS}", "failed", "bug"),
        # The faults explain the timeout, but that must not hide the wrong copy.
        (
            "repairs-in-capitals",
            "AT 60 PAUSE 4 UNTIL 72\nAT 60 PAUSE 5 UNTIL 72\nAT 60 READ tea VIA 1\nAT 100 FAIL 2",
            "undecided",
            "no-evidence",
        ),
    ],
)  # fmt: skip
def test_the_result_of_a_wrong_store(tmp_path, variant, timeline, outcome, cause):
    assert result_of(TEA, timeline, node=store_variant(tmp_path, variant)) == (outcome, cause)


@pytest.mark.parametrize("variant", ["no-repair", "own-table-no-repair"])
@pytest.mark.parametrize(("gap", "cause"), [(2, "data"), (100, "bug")])
def test_crashes_explain_a_lost_key_only_if_they_left_no_time_for_repair(
    tmp_path, variant, gap, cause
):
    crashes = "\n".join(f"AT {100 + n * gap} FAIL {peer}" for n, peer in enumerate([4, 5, 2]))
    node = store_variant(tmp_path, variant)
    assert result_of(TEA, crashes, ticks=450, node=node) == ("failed", cause)


@pytest.mark.slow
def test_lost_points_fail_the_run_if_the_fault_has_nothing_to_do_with_them(tmp_path):
    node = store_variant(tmp_path, "confirms-early")
    verdict = verdict_on("update", "AT 120 PAUSE 3 UNTIL 122", node=node)
    assert verdict.outcome == "failed"
    assert verdict.check.id.startswith("update.")


@pytest.mark.parametrize("promised", [None, ["convergence"], ["consistency"]])
def test_a_value_that_nobody_wrote_fails_whatever_the_node_promises(promised):
    class Truncating(Mirror):
        properties = promised

        def update(self, client, key, value):
            self.create(client, key, value)

        def tick(self):
            if self.now == 120:
                self.data = {key: value[:-1] for key, value in self.data.items()}

    assert result_of(TEA, "AT 100 FAIL 2", node=Truncating) == ("failed", "bug")


def test_a_store_that_damages_every_value_does_not_count_as_computing_them():
    class Quoting(Mirror):
        properties = ("convergence",)

        def create(self, client, key, value):
            super().create(client, key, repr(value))

    assert result_of(TEA, "AT 100 FAIL 2", node=Quoting) == ("failed", "bug")


def test_a_node_that_computes_its_values_may_return_a_value_that_nobody_wrote():
    class Appending(rs.Node):
        def update(self, client, key, value):
            self.send(self.peers, "append", key=key, value=value)
            self.reply(client)

        def on_append(self, sender, key, value):
            self.store[key] = self.store.get(key, "") + f"+{value}"

        def read(self, client, key):
            self.reply(client, self.store.get(key, ""))

    text = "MAX_NNB: 5\nTICKS: 200\nAT 10 UPDATE list milk VIA 1\nAT 30 FAIL 1"
    assert result_of(text, node=Appending) == ("passed", "survived")


# --- the words ------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("timeline", "built_in"),
    [
        (LOST_KEY, "The built-in store fails the same scenario, too."),
        ("AT 100 FAIL 1\nAT 121 DELETE tea", "The built-in store passes the same scenario."),
    ],
)
def test_harm_beyond_the_limits_is_compared_with_the_built_in_store(tmp_path, timeline, built_in):
    advice = verdict_on(TEA, timeline, node=store_variant(tmp_path, "correct")).answers[0].advice
    assert "beyond the limits" in advice
    assert built_in in advice
    assert ("passes" in built_in) == verdict_on(TEA, timeline).has_passed


def test_the_built_in_store_is_not_compared_with_itself():
    assert "built-in" not in verdict_on(TEA, LOST_KEY).answers[0].advice


def test_a_store_with_constants_of_its_own_is_compared_with_the_built_in_store(tmp_path):
    verdict = verdict_on(f"QUORUM: 3\n{TEA}{LOST_KEY}", node=store_variant(tmp_path, "correct"))
    assert "The built-in store fails" in verdict.summary


# --- the course's unchanged tests -----------------------------------------------------------------


@pytest.mark.slow
def test_every_seed_of_a_grading_is_audited(tmp_path):
    scenario = rs.load("read", node=store_variant(tmp_path, "repairs-eight-keys"))
    outcomes = [rs.run(scenario, seed=seed).verdict.outcome for seed in (1, 2)]
    table = rs.grade(scenario, seeds=[1, 2])
    assert outcomes == ["failed"] * 2
    assert repr(table).startswith("Failed with 2 of 2 seeds")


FORGETFUL = '''
from ringscope import Node

SCENARIO = """
MAX_NNB: 10
TICKS: 250
{}
"""


class Detector(Node):
    def start(self):
        self.members = {{self.id: self.now}}
        self.banned = set()

    def tick(self):
        self.send(self.peers, "heartbeat")
        self.banned |= {{peer for peer, heard in self.members.items() if heard < self.now - 20}}
        self.members = {{p: heard for p, heard in self.members.items() if p not in self.banned}}

    def on_heartbeat(self, sender):
        if sender not in self.banned:
            self.members[sender] = self.now
'''


@pytest.mark.slow
@pytest.mark.parametrize(
    ("lines", "exit_code", "headline"),
    [
        ("AT 50 FAIL 4", 0, "Passed (90 of 90 points)"),
        ("AT 50 FAIL 4\nAT 120 RESTART 4", 1, "Failed, although the tests give 90 of 90 points"),
    ],
)
def test_grading_a_node_also_runs_its_own_scenario(tmp_path, lines, exit_code, headline):
    (path := tmp_path / "detector.py").write_text(FORGETFUL.format(lines))
    shell = CliRunner().invoke(main, ["grade", str(path)])
    assert (shell.exit_code, headline in shell.stdout) == (exit_code, True)
    assert repr(rs.grade(path)).startswith(headline)


# --- C++ ------------------------------------------------------------------------------------------


@pytest.mark.slow
@pytest.mark.posix("C++")
@pytest.mark.parametrize(("first_tick", "is_bug"), [(100, False), (0, True)])
def test_a_crash_that_needs_a_restart_is_beyond_the_assignment(tmp_path, first_tick, is_bug):
    crash = f"if (ring.empty() && par->getcurrtime() >= {first_tick}) abort();"
    header = "void MP2Node::updateRing() {"
    folder = edited(tmp_path / "mine", old=header, new=f"{header} {crash}")
    verdict = verdict_on("MAX_NNB: 6\nTICKS: 300\nAT 100 FAIL 4\nAT 150 RESTART 4", node=folder)
    assert (verdict.outcome, verdict.cause) == ("failed", "code")
    assert ("This is a bug" in verdict.summary) == is_bug
    assert ("peer 4 had restarted" in verdict.summary) != is_bug


@pytest.mark.slow
@pytest.mark.posix("C++")
def test_member_lists_that_stay_divided_fail_the_run_but_are_no_bug():
    verdict = verdict_on("create", "AT 200 PARTITION HALVES UNTIL 260", node=SOLUTION, keys=10)
    assert verdict.outcome == "failed"
    assert "lists" in [harm.kind for harm in verdict.tolerance.ending.harms]
    assert verdict.fault_tolerance == "beyond_limits"


@pytest.mark.slow
@pytest.mark.posix("C++")
@pytest.mark.parametrize(
    ("repair", "result"),
    [("stabilizationProtocol();", ("passed", "survived")), ("", ("failed", "bug"))],
)
def test_slow_crashes_excuse_nothing_in_cpp_with_a_table_of_its_own(tmp_path, repair, result):
    folder = edited(tmp_path / "own", old="  stabilizationProtocol();", new=f"  {repair}")
    edited(folder, old="pair : ht->hashTable", new="pair : table")
    edited(folder, old="auto &table = ht->hashTable;", new="")
    edited(
        folder,
        "MP2Node.h",
        "vector<Node> ring;",
        "vector<Node> ring;\n  map<string, string> table;",
    )
    creates = "\n".join(f"AT {60 + n} CREATE key{n} value{n}" for n in range(20))
    crashes = "\n".join(f"AT {150 * n} FAIL {n + 1}" for n in (1, 2, 3, 4))
    assert result_of(f"MAX_NNB: 8\nTICKS: 750\n{creates}\n{crashes}", node=folder) == result

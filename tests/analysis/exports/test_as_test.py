"""*Save as test*: a run becomes a `.conf` that correct stores pass, and that faulty stores fail."""

import re
import shutil
from pathlib import Path

import pytest
from click.testing import CliRunner
from tests.analysis.exports.random_clicks import click_at_random
from tests.peers.cpp.conftest import SOLUTION

import ringscope as rs
from ringscope.analysis.exports.as_test import writer
from ringscope.analysis.exports.as_test.steps import Step
from ringscope.analysis.exports.as_test.writer import NoTestError, write_test
from ringscope.checking.result.campaign import grade_seed
from ringscope.checking.result.verdict import verdict_of
from ringscope.cli.group import main
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario import Scenario, parse_scenario
from ringscope.simulation.scenario.framework_limits import check_scenario
from ringscope.simulation.scenario.with_node import node_code, parse_with_node
from ringscope.support.testcases import NODES_DIR, TESTCASES_DIR, shipped

pytestmark = pytest.mark.slow

GROUP = "MAX_NNB: 10\nTICKS: 400\n"
EXAMPLE = NODES_DIR / "store.py"
CREATE = "AT 100 CREATE tea black"
CREATED = f"{CREATE} EXPECT success"


def scenario_on(store: Path | None, text: str) -> Scenario:
    if store is None:
        return parse_scenario(text, "clicked")
    return parse_with_node(text, "clicked", "clicked.conf", node_code(store))


def save(*clicks: str, text: str = GROUP, store: Path | None = None, until: int = 400) -> str:
    scenario = scenario_on(store, text)
    return write_test(RunInputs("clicked", scenario.text, scenario.seed, clicks), until)


def actions_of(test: str) -> list[str]:
    """Return the lines with an operation or a fault."""
    return re.findall(r"(?m)^AT \d+ (?!EXPECT).*", test)


def comments_of(test: str) -> str:
    return " ".join(re.findall(r"(?m)^# (.*)", test))


def grade(test: str, store: Path | None, seed: int = 7) -> str:
    scenario = scenario_on(store, test)
    check_scenario(scenario)
    return verdict_of([grade_seed([scenario], seed)])


@pytest.fixture(scope="module")
def replicas() -> list[int]:
    """The replicas of `tea` in the built-in store, as its create reports them."""
    cluster = RunInputs("clicked", GROUP, 425, (CREATE,)).run(until=101)
    return list(cluster.replicas("tea"))


@pytest.fixture(scope="module")
def quorum_of_one(tmp_path_factory: pytest.TempPathFactory) -> Path:
    file = tmp_path_factory.mktemp("store") / "hasty.py"
    file.write_text(EXAMPLE.read_text("utf-8").replace("QUORUM = 2", "QUORUM = 1"), "utf-8")
    return file


def test_two_crashed_replicas_and_a_read_give_the_test_of_the_manual(
    replicas: list[int], quorum_of_one: Path
) -> None:
    first, second, _ = replicas
    crashes = f"AT 125 FAIL {first}", f"AT 131 FAIL {second}"
    test = save(CREATE, *crashes, "AT 138 READ tea", "AT 170 READ tea")
    manual = (TESTCASES_DIR.parent / "docs/reference/exports.md").read_text("utf-8")
    assert f"```text\n{test[test.index('MAX_NNB') :]}```" in manual
    assert grade(test, quorum_of_one) == "failed"


def test_a_read_between_two_crashes_keeps_both_answers(replicas: list[int]) -> None:
    first, second, _ = replicas
    clicks = f"AT 120 FAIL {first}", "AT 122 READ tea", f"AT 128 FAIL {second}", "AT 129 READ tea"
    lines = [line.split(" ", 2)[2] for line in actions_of(save(CREATE, *clicks))]
    assert lines[1:] == [
        "FAIL REPLICAS 1 tea",
        "READ tea EXPECT value black",
        "FAIL REPLICAS 2 tea",
        "READ tea EXPECT no success",
    ]


def test_a_read_that_succeeded_by_waiting_for_the_repair_comes_after_the_repair() -> None:
    test = save(CREATE, "AT 120 FAIL REPLICAS 2 tea", "AT 139 READ tea")
    assert actions_of(test)[-1] == "AT 170 READ tea EXPECT value black"


def test_other_peers_are_bystanders_and_coordinators_are_not_named(replicas: list[int]) -> None:
    other = max(set(range(1, 11)).difference(replicas))
    test = save(CREATE, f"AT 120 FAIL {other}", f"AT 200 READ tea VIA {replicas[0]}")
    assert actions_of(test)[1:] == [
        "AT 120 FAIL BYSTANDER tea",
        "AT 200 READ tea EXPECT value black",
    ]


def test_a_peer_that_restarts_keeps_its_number() -> None:
    test = save(CREATE, "AT 120 FAIL 7", "AT 190 RESTART 7", "AT 260 READ tea")
    assert actions_of(test)[1:] == [
        "AT 120 FAIL 7",
        "AT 190 RESTART 7",
        "AT 260 READ tea EXPECT value black",
    ]
    assert "AT 120 EXPECT peer 7 removed by all WITHIN 50\n" in test


def test_a_lost_quorum_is_tested_even_if_a_replica_restarts(replicas: list[int]) -> None:
    first, second, _ = replicas
    crashes = f"AT 120 FAIL {first}", f"AT 120 FAIL {second}"
    test = save(CREATE, *crashes, "AT 121 READ tea", f"AT 200 RESTART {first}")
    assert actions_of(test)[1:] == [
        "AT 120 FAIL REPLICAS 2 tea",
        "AT 121 READ tea EXPECT no success",
    ]
    assert f"RESTART {first} is left out" in comments_of(test)


def test_a_wrong_answer_is_not_expected_and_the_right_one_is_a_comment(quorum_of_one: Path) -> None:
    test = save(CREATE, "AT 120 FAIL REPLICAS 2 tea", "AT 121 READ tea", store=quorum_of_one)
    assert actions_of(test)[-1] == "AT 121 READ tea"
    assert "EXPECT no success is left out, because the saved run got value black" in comments_of(
        test
    )
    assert "NODE" not in test


def test_a_repair_that_the_saved_run_lacks_is_not_expected() -> None:
    test = save(CREATE, "AT 120 FAIL REPLICAS 1 tea", text=f"{GROUP}T_CLEANUP: 90\n")
    assert re.findall(r"(?m)^AT.*EXPECT.*", test) == [CREATED]
    assert "T_CLEANUP:" not in test
    assert "Each store uses its own T_CLEANUP" in comments_of(test)


def test_nothing_is_expected_during_or_after_a_partition() -> None:
    clicks = "AT 120 PARTITION HALVES", "AT 130 READ tea VIA 2", "AT 160 HEAL", "AT 240 READ tea"
    assert actions_of(save(CREATE, *clicks)) == [
        CREATED,
        "AT 120 PARTITION HALVES UNTIL 160",
        "AT 130 READ tea VIA 2",
        "AT 240 READ tea",
    ]


def test_a_write_is_left_out_while_messages_are_duplicated() -> None:
    test = save(CREATE, "AT 110 DUPLICATE 1 UNTIL 130", "AT 120 DELETE tea", "AT 200 READ tea")
    assert actions_of(test) == [CREATED, "AT 110 DUPLICATE 1 UNTIL 130", "AT 200 READ tea"]


def test_another_key_has_no_expectation_while_two_peers_are_down() -> None:
    crash = "AT 120 FAIL REPLICAS 2 tea"
    test = save(CREATE, "AT 100 CREATE milk 1", crash, "AT 120 READ tea", "AT 120 READ milk")
    assert actions_of(test)[-2:] == ["AT 120 READ tea EXPECT no success", "AT 120 READ milk"]


def test_a_write_without_a_quorum_may_or_may_not_take_effect() -> None:
    test = save(CREATE, "AT 120 FAIL REPLICAS 2 tea", "AT 121 UPDATE tea or", "AT 200 READ tea")
    assert actions_of(test)[-1] == 'AT 200 READ tea EXPECT value black or value "or"'


def test_what_cpp_cannot_run_is_moved_respelled_or_left_out() -> None:
    test = save('AT 20 CREATE a:b ""', "AT 30 CREATE a:b 2", "AT 40 READ a:b")
    assert actions_of(test) == [
        "AT 60 CREATE a_b empty EXPECT success",
        "AT 80 READ a_b EXPECT value empty",
    ]


def test_a_course_test_shrinks_to_its_tested_key_and_the_ticks_so_far() -> None:
    test = save(text=shipped()["read"].read_text("utf-8"), until=230)
    verbs = [line.split()[2] for line in actions_of(test)]
    assert verbs == ["CREATE", "READ", "FAIL", "READ", "FAIL", "READ"]
    assert actions_of(test)[-1].endswith("EXPECT no success")
    assert "CRUD_TEST" not in test


def test_a_run_without_keys_tests_membership() -> None:
    test = save("AT 100 FAIL 4", store=NODES_DIR / "gossip.py")
    assert test.endswith("AT 100 FAIL 4\nAT 100 EXPECT peer 4 removed by all WITHIN 50\n")


def test_an_expectation_that_a_correct_store_misses_in_a_trial_becomes_a_comment(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    def promise_too_much(steps: list[Step], peers: int) -> None:
        steps[0].answers = ("success",)
        steps[-1].answers = ("value black",)  # Only the saved run's READ_QUORUM gives this answer.

    monkeypatch.setattr(writer, "add_promises", promise_too_much)
    clicks = CREATE, "AT 120 FAIL REPLICAS 2 tea", "AT 121 READ tea"
    test = save(*clicks, text=f"{GROUP}READ_QUORUM: 1\n")
    assert actions_of(test)[-1] == "AT 121 READ tea"
    assert "did not meet it in a trial run" in comments_of(test)


@pytest.mark.parametrize(
    ("text", "message"),
    [
        (GROUP, "no operation and no fault before tick 400; create a key"),
        (f"{GROUP}AT 60 DROP 0.4\n{CREATE}\n", "nothing in this run can be expected.*DROP"),
        (f"MAX_NNB: 51\n{CREATE}\n", "51 peers is too large"),
        (GROUP + "AT 90 READ tea\n" * 200 + CREATE, "201 actions.*ticks before 100"),
        ("MAX_NNB: 5\nNODE: counter\n", "counter has its own protocol"),
    ],
    ids=["empty", "luck", "peers", "actions", "workload"],
)
def test_a_run_that_gives_no_test_is_refused_with_the_reason(text: str, message: str) -> None:
    with pytest.raises(NoTestError, match=message):
        save(text=text)


def test_the_shell_and_the_library_write_the_same_test(tmp_path: Path) -> None:
    conf = tmp_path / "tea.conf"
    conf.write_text(f"{GROUP}POINTS: 25\n{CREATE}\n", "utf-8")
    rs.run(conf).save_as_test(tmp_path / "test.conf")
    exported = CliRunner().invoke(main, ["export", str(conf), "--format", "test"])
    assert exported.stdout == (tmp_path / "test.conf").read_text("utf-8")
    assert exported.stdout.endswith(f"POINTS: 25\n\n{CREATED}\n")
    with pytest.raises(FileExistsError):
        rs.run(conf).save_as_test(conf)
    refused = CliRunner().invoke(main, ["export", str(conf), "--format", "test", "--to", "100"])
    assert refused.exit_code == 2
    assert "no operation and no fault before tick 100" in refused.stderr


@pytest.mark.posix("C++")
@pytest.mark.skipif(not shutil.which("g++"), reason="needs a C++ compiler")
@pytest.mark.parametrize("seed", [101, 102])
def test_random_clicks_give_a_test_that_holds_for_other_seeds_and_for_cpp(seed: int) -> None:
    text = shipped()["read"].read_text("utf-8") if seed % 2 else "MAX_NNB: 10\nTICKS: 900\n"
    stores = [None, EXAMPLE, SOLUTION]
    test = write_test(*click_at_random(scenario_on(stores[seed % 3], text), seed))
    assert "trial run" not in comments_of(test)
    assert [grade(test, store, seed + 1000) for store in stores] == ["passed"] * 3, test


def test_loss_of_zero_is_no_fault() -> None:
    test = save(CREATE, "AT 110 DROP 0 UNTIL 120", "AT 150 READ tea")
    assert [line.split(maxsplit=2)[2] for line in actions_of(test)] == [
        "CREATE tea black EXPECT success", "READ tea EXPECT value black",
    ]  # fmt: skip

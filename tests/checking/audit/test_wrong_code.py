"""Wrong code is broken under a fault that exposes it, and the same code without the bug is not."""

import pytest
from tests.checking.audit.conftest import report_on, verdict_on
from tests.checking.audit.stores import edited_node, store_variant
from tests.peers.cpp.conftest import SOLUTION, compiler, edited  # noqa: F401

from ringscope.simulation.scenario import load_scenario
from zoo.bugs import BUGS
from zoo.hunt import CAUGHT
from zoo.planting import planted

pytestmark = pytest.mark.slow
needs_cpp = pytest.mark.posix("C++ and programs with sockets")

REMOVAL = "self.silent_for(self.T_CLEANUP)"
SPLIT = "AT 200 PARTITION HALVES UNTIL 240"


@pytest.mark.parametrize("name", BUGS)
def test_each_wrong_store_is_broken(name):
    scenario = load_scenario(CAUGHT / f"{name}.conf")
    with planted(*BUGS[name].changes):
        report = report_on(scenario)
    assert (report.result, report.guarantee) == ("broken", BUGS[name].seen_by)


@pytest.mark.parametrize("name", BUGS)
def test_the_correct_store_is_not_broken_by_the_scenario_that_exposes_a_wrong_one(name):
    scenario = load_scenario(CAUGHT / f"{name}.conf")
    assert report_on(scenario.with_(store=None)).result != "broken"


@pytest.mark.parametrize(
    ("old", "new", "timeline", "guarantee"),
    [
        (REMOVAL, f"{REMOVAL} if len(self.members) == 10 else ()", "AT 200 FAIL 9", "completeness"),
        (REMOVAL, f"{REMOVAL} - {{1}}", "AT 200 FAIL 1", "completeness"),
        ('self.send(peer, "join")', "pass", SPLIT, "completeness"),
        ("T_CLEANUP = 20", "T_CLEANUP = 2", SPLIT, "accuracy"),
    ],
    ids=["removes once", "trusts the introducer", "never takes back", "hasty"],
)
def test_wrong_python_detector_is_broken(tmp_path, old, new, timeline, guarantee):
    node = edited_node(tmp_path, "gossip", old, new)
    report = report_on("singlefailure", timeline, node=node, ticks=320)
    assert (report.result, report.guarantee) == ("broken", guarantee)
    assert report_on("singlefailure", timeline, node="gossip", ticks=320).result == "survived"


@needs_cpp
def test_wrong_cpp_detector_is_broken(tmp_path):
    wrong = edited(tmp_path / "wrong", "MP1Node.cpp", "> TREMOVE", "> TREMOVE && list[i].id != 1")
    assert report_on("singlefailure", node=wrong).result == "survived"
    report = report_on("singlefailure", "AT 200 FAIL 1", node=wrong)
    assert (report.result, report.guarantee) == ("broken", "completeness")
    # A crash of the introducer just after the last join is no exemption either.
    assert report_on("singlefailure", "AT 4 FAIL 1", node=wrong).result == "broken"


@needs_cpp
@pytest.mark.parametrize(
    ("name", "timeline", "result", "limit"),
    [
        ("singlefailure", "AT 200 FAIL 1", "survived", ""),
        ("update", "", "survived", ""),  # It writes the same value several times.
        ("create", "AT 200 JOIN 11", "survived", ""),  # The old replicas keep spare copies.
        ("multifailure", SPLIT, "beyond_limits", "removed-for-good"),
        # Nobody answers the join requests.
        ("singlefailure", "AT 1 FAIL 1", "beyond_limits", "no-introducer"),
        ("singlefailure", "AT 3 FAIL 1", "beyond_limits", "no-introducer"),
        ("singlefailure", "AT 150 FAIL 1\nAT 200 JOIN 11", "beyond_limits", "no-introducer"),
        # The restarted introducer starts a group of its own.
        ("create", "AT 150 FAIL 1\nAT 250 RESTART 1 KEEP", "beyond_limits", "no-introducer"),
    ],
)
def test_correct_cpp_is_held_only_to_the_assignment(name, timeline, result, limit):
    report = report_on(name, timeline, node=SOLUTION)
    assert (report.result, report.limit) == (result, limit)


@needs_cpp
@pytest.mark.parametrize(
    ("targets", "result"), [("ring", "survived"), ("vector<Node>()", "broken")]
)
def test_cpp_may_keep_spare_copies_but_must_restore_missing_ones(tmp_path, targets, result):
    node = edited(tmp_path / "other", old="findNodes(pair.first)", new=targets)
    assert report_on("create", "AT 150 FAIL 3", node=node, keys=10).result == result


@needs_cpp
def test_cpp_that_keeps_its_keys_elsewhere_has_not_survived_their_loss(tmp_path):
    node = edited(tmp_path / "own", "MP2Node.h", "*ht = new", "*own = new HashTable, *ht = new")
    source = node / "MP2Node.cpp"
    source.write_text(source.read_text().replace("ht->", "own->"))
    report = report_on("create", "AT 150 FAIL REPLICAS 3 banut", node=node)
    seen = report_on("create", "AT 150 FAIL REPLICAS 3 banut", node=SOLUTION)
    assert (report.result, report.keys.unanswered) == ("beyond_limits", seen.keys.lost)
    assert report_on("create", "AT 150 FAIL 3", node=node).result == "survived"
    # The crashes of the test are no reason to lose a key.
    source.write_text(source.read_text().replace("findNodes(pair.first)", "vector<Node>()"))
    report = report_on("read", node=node)
    assert (report.result, report.keys.unanswered > 0) == ("broken", True)


@needs_cpp
def test_a_removal_is_a_bug_unless_a_fault_has_already_divided_the_group(tmp_path):
    hasty = "> (par->getcurrtime() == 400 && list.size() < 10 ? 1 : TREMOVE)"
    node = edited(tmp_path / "hasty", "MP1Node.cpp", "> TREMOVE", hasty)
    assert report_on("create", "AT 200 FAIL 3", node=node, keys=5).result == "broken"
    report = report_on("create", SPLIT, node=node, keys=5)
    assert (report.result, report.limit) == ("beyond_limits", "removed-for-good")


@needs_cpp
def test_a_restart_does_not_excuse_a_removal_that_the_run_has_without_it(tmp_path):
    hasty = "> TREMOVE || (list[i].id == 3 && member->addr.id() == 2 && par->getcurrtime() == 230)"
    node = edited(tmp_path / "hasty", "MP1Node.cpp", "> TREMOVE", hasty)
    for peer in 3, 4:
        report = report_on(
            "create", f"AT 200 FAIL {peer}\nAT 201 RESTART {peer}", node=node, keys=1
        )
        [answer] = report.faults
        assert (answer.result, answer.guarantee, answer.tick) == ("broken", "accuracy", 230)


@pytest.mark.parametrize("node", ["store", pytest.param(SOLUTION, marks=needs_cpp, id="C++")])
def test_a_lost_key_is_harm_even_if_no_client_reads_it(node):
    report = report_on("create", "AT 150 FAIL REPLICAS 3 banut", node=node)
    assert (report.result, report.limit) == ("beyond_limits", "lost-holders")


@pytest.mark.parametrize("settings", [{}, {"node": "store"}], ids=["built-in", "Python"])
def test_no_store_of_the_course_is_blamed_for_an_answer_during_a_long_split(settings):
    timeline = "AT 120 PARTITION 5,8,10 | 1-4,6,7,9 UNTIL 250\nAT 220 READ banut VIA 1"
    report = report_on("create", timeline, **settings)
    assert (report.result, report.guarantee) == ("beyond_limits", "consistency")


STALE_READ = (
    "MAX_NNB: 6\nTICKS: 240\nAT 60 CREATE tea green\nAT 80 UPDATE tea black\nAT 200 READ tea\n"
)


@pytest.mark.parametrize(
    ("fault", "is_added"), [("AT 50 DELAY 1 UNTIL 120", False), ("AT 70 DROP 0.05 UNTIL 90", True)]
)
def test_a_fault_does_not_explain_harm_that_the_run_has_without_it(tmp_path, fault, is_added):
    text, timeline = (STALE_READ, fault) if is_added else (STALE_READ + fault, "")
    verdict = verdict_on(text, timeline, node=store_variant(tmp_path, "ignores-updates"))
    assert (verdict.cause, verdict.fault_tolerance) == ("bug", "broken")
    assert "consistency" not in verdict.inapplicable
    assert [answer.result for answer in verdict.tolerance.faults] == ["broken"] * is_added
    assert verdict_on(text, timeline, node=store_variant(tmp_path, "correct")).has_passed


@needs_cpp
@pytest.mark.usefixtures("compiler")
@pytest.mark.parametrize(
    ("timeout", "reads", "outcome"),
    [(21, "", "passed"), (21, "AT 140 READ tea", "undecided"), (900, "AT 140 READ tea", "failed")],
)
def test_cpp_that_refuses_only_at_its_own_timeout_has_no_bug(tmp_path, timeout, reads, outcome):
    folder = edited(tmp_path / "slow", old="TIMEOUT = 10", new=f"TIMEOUT = {timeout}")
    edited(
        folder, old="if (!pending.count(id)) return;", new="if (!ok || !pending.count(id)) return;"
    )
    text = "MAX_NNB: 5\nTICKS: 220\nAT 100 CREATE tea old\nAT 105 READ tea\nAT 120 DELETE tea\n"
    assert verdict_on(text + reads, node=folder).outcome == outcome

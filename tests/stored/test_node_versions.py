"""The rules choose the version of a node, and what was stored with another version keeps it."""

import sys
from dataclasses import make_dataclass
from hashlib import sha256

import pytest
from tests.stored.releases import RELEASES
from tests.upgrade.examples import read_testcases

import ringscope as rs
from ringscope.peers.python.loading import frozen_class
from ringscope.peers.python.loading.old_rules import EARLIER_EXAMPLES
from ringscope.simulation.scenario.rules import NEWEST_RULES
from ringscope.support.testcases import LEGACY_NODES_DIR, NODES_DIR

SMALL = "MAX_NNB: 3\nTICKS: 20\n"
GOSSIP_OF_0_11 = "gossip@44313308d313"


def reference_of(name: str, text: str) -> str:
    return f"{name}@{sha256(text.encode()).hexdigest()[:12]}"


GOSSIP_OF_TODAY = reference_of("gossip", (NODES_DIR / "gossip.py").read_text("utf-8"))


def test_every_earlier_version_of_an_example_has_its_rules():
    listed = {f"{name}@{digest}" for name, old in EARLIER_EXAMPLES.items() for _, digest in old}
    assert listed == {path.stem for path in LEGACY_NODES_DIR.glob("*.py")}, (
        "list each file of testcases/nodes/legacy in EARLIER_EXAMPLES (nodes/loading/old_rules.py)"
    )


@pytest.mark.slow
@pytest.mark.parametrize("release", RELEASES[1:], ids=lambda release: release.name)
def test_rules_choose_the_examples_of_the_release_that_introduced_them(release):
    first = next(other for other in RELEASES if other.rules == release.rules)
    examples = {
        path.stem: reference_of(path.stem, text)
        for path, text in read_testcases(release).items()
        if path.match("nodes/*.py") and "@" not in path.name
    }
    assert examples
    for name, reference in examples.items():
        # The newest rules always mean today's file, so only the digest has to work with them.
        word = name if release is first and release.rules < NEWEST_RULES else reference
        assert rs.Scenario(f"{SMALL}NODE: {word}\nRULES: {release.rules}").node == reference


@pytest.mark.slow
def test_rules_choose_the_version_however_an_example_is_named():
    scenarios = [
        rs.load("gossip", rules=10),
        rs.load("gossip").with_(seed=2).with_(rules=10),
        rs.load("singlefailure", node="gossip", rules=10),
        rs.load(f"{SMALL}RULES: 10", node="gossip"),
        rs.load(f"{SMALL}node = gossip\nrules = 10"),
        rs.load(f"{SMALL}NODE: gossip", rules=10),
        rs.load(rs.load(SMALL, rules=10), node="gossip"),
    ]
    assert [scenario.node for scenario in scenarios] == [GOSSIP_OF_0_11] * len(scenarios)
    assert {scenario.with_(rules=None).node for scenario in scenarios} == {GOSSIP_OF_TODAY}


@pytest.mark.slow
def test_a_digest_or_a_file_is_run_as_it_is_under_old_rules():
    stored = f"{SMALL}NODE: {GOSSIP_OF_TODAY}\nRULES: 10"
    assert rs.load(stored).node == rs.load(stored, node="gossip").node == GOSSIP_OF_TODAY
    assert rs.load(SMALL, node=NODES_DIR / "gossip.py", rules=10).node == GOSSIP_OF_TODAY


def test_a_scenario_that_needs_a_later_version_gets_it():
    text = f"{SMALL}NODE: counter\nRULES: 7\n"
    assert rs.Scenario(text).node == "counter@1189b09cc965"
    assert rs.Scenario(f"{text}AT 5 ADD 1").node == "counter@330599759be4"
    with pytest.raises(rs.ScenarioError):
        rs.Scenario(f"{text}FANOTU = 2")


class Careful(rs.Node):
    """It has no methods, so its digest is the same in every version of Python."""

    assumes = rs.Assumptions(loss=False, peers=(2, 5))
    look_at_start = rs.Look()


CAREFUL_IN_0_11, CAREFUL_IN_0_12 = "Careful@fabd562237bc", "Careful@1c17a4d03fd3"


def test_a_class_has_the_digest_that_the_release_of_its_rules_gave_it():
    assert rs.load(SMALL, node=Careful, rules=10).node == CAREFUL_IN_0_11
    assert rs.load(SMALL, node=Careful, rules=11).node == CAREFUL_IN_0_12


@pytest.mark.parametrize("reference", [CAREFUL_IN_0_11, CAREFUL_IN_0_12])
def test_a_stored_run_of_a_class_keeps_its_digest(reference):
    assert rs.load(f"{SMALL}NODE: {reference}\nRULES: 10", node=Careful).node == reference


def test_a_new_assumption_changes_a_digest_only_if_it_is_used(monkeypatch):
    later = make_dataclass(
        "Assumptions", [("lies", int, None)], bases=(rs.Assumptions,), frozen=True
    )
    monkeypatch.setattr(frozen_class, "Assumptions", later)
    today, unused, used = (
        frozen_class.freeze(type("Mine", (rs.Node,), {"assumes": assumes}))[1]
        for assumes in (rs.Assumptions(), later(), later(lies=1))
    )
    assert today == unused != used


@pytest.mark.skipif(sys.version_info[:2] != (3, 15), reason="the digest depends on the bytecode")
def test_a_class_with_a_shipped_workload_keeps_its_released_digest():
    class Ids(rs.Node):
        workload = rs.workloads.UniqueIds

    fingerprint = frozen_class.freeze(Ids)[1]
    # Release 0.14.0 gives this digest in Python 3.15.
    assert reference_of("Ids", fingerprint) == "Ids@342094aab785", (
        "the methods of rs.Workload, with their docstrings, are part of users' run ids"
    )


def test_error_for_an_edited_node_names_the_line_for_its_current_version(tmp_path, monkeypatch):
    monkeypatch.setenv("RINGSCOPE_NODES", str(tmp_path))
    (tmp_path / "edited.py").write_text("import ringscope as rs\nclass Edited(rs.Node): pass\n")
    with pytest.raises(rs.ScenarioError, match="`NODE: edited`"):
        rs.Scenario(f"{SMALL}NODE: edited@0123456789ab")

"""A grading passes only by evidence, but needs none for what its scenario is not about."""

from xml.etree import ElementTree

import pytest

import ringscope as rs
from ringscope.checking.result.campaign import grade_seed
from ringscope.checking.result.junit import grading_as_junit
from ringscope.checking.result.text import summary_of
from ringscope.checking.result.verdict import verdict_of


class KeepsNothing(rs.Node):
    workload = "broadcast"

    def broadcast(self, client, message):
        self.reply(client)

    def read(self, client):
        self.reply(client, [])


def test_run_without_keys_passes_without_a_word_on_keys():
    report = grade_seed([rs.load("MAX_NNB: 4\nTICKS: 90\nAT 30 FAIL 2\n")], 1)
    assert verdict_of([report]) == "passed"
    assert any(name.endswith(".durability") for name in report.unchecked)
    assert "durability" not in summary_of([report])


@pytest.mark.parametrize(
    ("timeline", "verdict"),
    [
        ("", "undecided"),
        ("AT 20 BROADCAST 7\nAT 21 READ\n", "failed"),  # Only the audit sees the loss.
        ("AT 20 BROADCAST 7\nAT 150 READ\n", "failed"),
    ],
)
def test_a_node_whose_answers_were_never_checked_does_not_pass(timeline, verdict):
    scenario = rs.load(f"MAX_NNB: 3\nTICKS: 160\n{timeline}", node=KeepsNothing)
    assert verdict_of([grade_seed([scenario], 1)]) == verdict


@pytest.mark.parametrize(
    ("node", "timeline", "skipped", "failures"),
    [
        (None, "", {"replicas", "durability", "consistency", "progress"}, 0),
        (
            None,
            "AT 30 SKEW 2 BY 5",
            {"replicas", "durability", "consistency", "progress", "faults", "survival"},
            1,
        ),
        (KeepsNothing, "AT 20 BROADCAST 7\nAT 21 READ", {"code", "consistency", "progress"}, 1),
    ],
)
def test_junit_skips_unchecked_properties_and_fails_an_undecided_run(
    node, timeline, skipped, failures
):
    scenario = rs.load(f"MAX_NNB: 3\nTICKS: 40\n{timeline}\n", **({"node": node} if node else {}))
    root = ElementTree.fromstring(grading_as_junit([grade_seed([scenario], 1)]))
    cases = root.findall(".//testcase[skipped]")
    assert {case.get("name").rpartition(".")[2] for case in cases} == skipped
    assert all(case.find("skipped").get("message") for case in cases)
    assert int(root.get("failures")) == failures

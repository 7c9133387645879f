"""Why, the story and the exports of users' nodes."""

import re

import pytest

import ringscope as rs
from ringscope.analysis.exports.formats import FORMATS
from ringscope.analysis.runs.info import run_info
from ringscope.analysis.runs.saved_page import save_run
from ringscope.analysis.stories.build import build_story
from ringscope.analysis.why.detection import WhyDetection
from ringscope.analysis.why.message import WhyMessage
from ringscope.analysis.why.nodes.handler_calls import HandlerTracker
from ringscope.analysis.why.operation import WhyOperation
from ringscope.simulation.inputs import RunInputs
from ringscope.support.testcases import NODES_DIR


class Backup(rs.Node):
    """A write goes to all peers, and peer 2 confirms it; a read asks nobody."""

    SCENARIO = "MAX_NNB: 3\nTICKS: 60\nAT 10 CREATE tea old VIA 1"

    def start(self):
        self.writes = 0

    def create(self, client, key, value):
        self.send(self.peers, "write", client=client, key=key, value=value)

    update = create

    def on_write(self, sender, client, key, value):
        if (value, self.id) == ("poison", 2):
            raise ValueError("cannot stand it")
        self.store[key], self.writes = value, self.writes + 1
        if self.id == 2:
            self.send(sender, "written", client=client)

    def on_written(self, sender, client):
        self.reply(client)

    def read(self, client, key):
        self.reply(client, self.store.get(key))

    @staticmethod
    def invariant(nodes):
        """No peer has milk."""
        return all("milk" not in node.store for node in nodes)


class Batching(Backup):
    """Its writes travel in messages that belong to no operation."""

    def create(self, client, key, value):
        self.disk[client] = key, value

    def tick(self):
        for client in [*self.disk]:
            Backup.create(self, client, *self.disk.pop(client))


STALE = "AT 20 CUT FROM 1 TO 3\nAT 20 UPDATE tea new VIA 1\nAT 30 READ tea VIA 3"


def simulated(node, timeline="", **values):
    scenario = rs.load(node, timeline, **values)
    return RunInputs.of(scenario).rerun()


def roots(why):
    return re.findall(r"\((AT .*?)\)", " ".join(s.text for s in why.steps if s.part == "root"))


def story(run):
    return "\n".join(step.text for step in [*build_story(run)][-1].steps)


def test_handler_tracking_does_not_change_the_events():
    run = simulated(Backup, "AT 5 DUPLICATE 0.5\nAT 20 UPDATE tea poison")
    watched = HandlerTracker(range(60), detailed=[2]).ticks(run)
    assert [repr(t.events) for t in watched] == [
        repr(t.events) for t in run.ticks(traced=range(60))
    ]


@pytest.mark.parametrize("node", [Backup, Batching])
def test_success_names_the_answering_peer_and_the_handlers_that_led_to_it(node):
    why = WhyOperation(1).answer(simulated(node))
    assert "Peer 1 answered at tick 12, when it handled written(client=1) from peer 2" in why.answer
    assert "stored 'old' for key tea and sent written(client=1) to peer 1" in why.in_full()


@pytest.mark.parametrize("node", [Backup, Batching])
def test_only_the_fault_that_changed_the_outcome_is_a_root_cause(node):
    why = WhyOperation(1).answer(simulated(node, "AT 5 FAIL 3\nAT 5 CUT FROM 2 TO 1"))
    assert roots(why) == ["AT 5 CUT FROM 2 TO 1"]
    assert "from peer 2 to peer 1 (written) was cut off" in why.in_full()
    assert why.answer.endswith(
        "Without AT 5 CUT FROM 2 TO 1, the operation would have succeeded at tick 12."
    )


@pytest.mark.parametrize("via", [1, 2])
def test_an_exception_is_named_and_no_fault_is_blamed(via):
    why = WhyOperation(2).answer(
        simulated(Backup, f"AT 5 FAIL 3\nAT 20 UPDATE tea poison VIA {via}")
    )
    assert why.in_full().count("Peer 2 crashed at tick 21 in on_write") == 1
    assert "ValueError: cannot stand it" in why.in_full()
    assert roots(why) == []


def test_a_wrong_answer_shows_the_write_that_was_missed():
    why = WhyOperation(3).answer(simulated(Backup, STALE))
    assert "wrong answer" in why.question
    assert "1 message of operation 2 from peer 1 to peer 3 (write) was cut off" in why.in_full()
    assert "stored 'new' for key tea" in why.in_full()
    assert "Peer 3 answered “read tea” with 'old' at tick 30" in why.answer
    assert roots(why) == ["AT 20 CUT FROM 1 TO 3"]


def test_no_answer_is_wrong_if_the_node_does_not_promise_consistency():
    class Eventual(Backup):
        properties = ()

    run = simulated(Eventual, STALE)
    assert "wrong" not in repr(WhyOperation(3).answer(run)) + story(run)


def test_message_explanation_shows_only_the_changes_of_its_own_handler():
    answer = WhyMessage("10s4").answer(simulated(Backup, "AT 10 CREATE rum dark VIA 3")).answer
    assert "Peer 3 sent peer 2 write(client=2, key='rum', value='dark')" in answer
    assert answer.endswith(
        "writes from 1 to 2, stored 'dark' for key rum and sent written(client=2) to peer 3."
    )


@pytest.mark.parametrize(("fault", "verdict"), [("FAIL 3", "correct"), ("PAUSE 3", "wrong")])
def test_a_removal_names_its_handler_and_its_cause(fault, verdict):
    run = simulated(f"MAX_NNB: 4\nTICKS: 60\nNODE: gossip\nAT 15 CUT FROM 4 TO 2\nAT 20 {fault}")
    why = WhyDetection("remove", 1, 3).answer(run)
    assert roots(why) == [f"AT 20 {fault}"]
    assert f"when it ran tick. The removal was {verdict}" in why.answer


@pytest.mark.slow
def test_raft_story_mentions_leaders_and_terms_but_no_store_concepts():
    silent = str(NODES_DIR / "legacy/raft@97b464ce2191.py")  # a version that says nothing itself
    text = story(simulated(silent, "AT 210 PARTITION 1-3 | 4,5 UNTIL 295"))
    assert re.search(r"now has `role = leader`.\s+.*`term = 2`", text)
    assert "had `role = leader`" in text
    assert "has no answer" in text
    assert not re.search(r"replica|quorum|heartbeat|\bring|list|suspect|need", text)


def test_story_mentions_a_numeric_attribute_only_if_its_value_is_stable():
    class Busy(rs.Node):
        def tick(self):
            self.target, self.boss = self.now % 3, 1 if self.now < 20 else 2

    text = story(simulated(Busy, peers=4))
    assert "Peers 1, 2, 3 and 4 now have `boss = 2`." in text
    assert not re.search("now ha(s|ve) `target", text)


def test_exceptions_and_violated_invariants_appear_in_the_story_and_the_exports():
    run = simulated(Backup, "AT 20 CREATE milk cold\nAT 30 UPDATE tea poison VIA 1")
    files = {
        name: b"".join(export.write(run, range(60))).decode() for name, export in FORMATS.items()
    }
    for text in (story(run), files["trace"], files["jsonl"]):
        assert "No peer has milk" in text
        assert "ValueError: cannot stand it" in text
    assert "has writes = 2" in files["shiviz"]


@pytest.mark.slow
def test_a_saved_run_is_not_computed_again_for_each_operation():
    reads = "".join(f"AT {tick} READ tea VIA 3\n" for tick in range(35, 55))
    scenario = rs.load(Backup, reads + STALE)
    inputs, ticks = RunInputs("backup", scenario.text, 1, rules=scenario.rules), []
    saved = save_run(inputs, run_info(inputs, "id", 60, "finished"), lambda: ticks.append(1))
    assert len(saved.why) == 24
    assert len(ticks) < 12 * 60 + 150  # The audit of the keys takes about 110 steps.

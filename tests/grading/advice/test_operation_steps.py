"""The diagnosis of a store follows an operation, and names the first step that fails."""

import pytest
from tests.checking.audit.stores import edited_node

import ringscope as rs
from ringscope.checking.course.report import Check
from ringscope.grading.advice import defects
from ringscope.grading.advice.live_run import LiveRun
from ringscope.grading.advice.lost_check import LostCheck
from ringscope.grading.advice.steps.operation import find_broken_steps, operation
from ringscope.simulation.inputs import RunInputs

#: The course's create test, with few peers and keys. All keys are created at tick 100.
CREATE_TEST = "MAX_NNB: 4\nCRUD_TEST: CREATE\nKEYS: 7\nTICKS: 115\n"
#: The read test, up to the result of its first read, which starts at tick 150.
READ_TEST = "MAX_NNB: 4\nCRUD_TEST: READ\nKEYS: 7\nTICKS: 165\n"
#: Parts of the example `store`.
ASK = 'self.send(self.replicas(key), "request"'
ANSWER = 'self.send(sender, "answer", client=client, ok=ok, value=value)'
QUORUM = "QUORUM = 2"


def record(folder, old, new, test=CREATE_TEST):
    """Run the example `store` with one edit, and return the arguments for a diagnosis."""
    scenario = rs.load(test, node=edited_node(folder, "store", old, new))
    run = LiveRun(RunInputs.of(scenario))
    check = Check(f"{run.log.test}.1", "Step 1", 0, 3, False, "A stub reports this.")
    return LostCheck.of(run.log, check, run.names), run


@pytest.mark.parametrize(("old", "new", "defect"), [
    pytest.param('self.ask(client, "create", key, value)', "self.answers[client] = {}",
                 defects.FIRST_REQUEST, id="no request at all"),
    pytest.param(ASK, ASK.replace("(key)", "(key)[:2]"), defects.WRONG_TARGETS, id="two replicas"),
    pytest.param("self.store[key] = value", "pass", defects.NOT_KEPT, id="nothing stored"),
    pytest.param(ANSWER, "if self.id == sender: " + ANSWER, defects.NO_REPLIES, id="no reply"),
    pytest.param(ANSWER, ANSWER.replace("sender", "self.id"),
                 defects.REPLIES_ASTRAY, id="reply to itself"),
    pytest.param(QUORUM, "QUORUM = 4", defects.QUORUM_IGNORED, id="quorum too large"),
    pytest.param("self.reply(client, value)", "self.refuse(client)",
                 defects.QUORUM_IGNORED, id="success refused"),
])  # fmt: skip
def test_store_with_one_mistake_gets_the_diagnosis_for_that_step(tmp_path, old, new, defect):
    [cause] = operation(*record(tmp_path, old, new))
    assert cause.defect == defect


def test_correct_store_gets_no_diagnosis(tmp_path):
    assert list(operation(*record(tmp_path, QUORUM, QUORUM))) == []


def test_only_the_first_five_failed_operations_are_followed_and_each_names_its_key(tmp_path):
    lost, run = record(tmp_path, QUORUM, "QUORUM = 4")
    keys = [started.key for started in run.operations]
    assert len(keys) == 7
    assert [cause.keys[0] for _, cause in find_broken_steps(lost, run)] == keys[:5]


def test_missing_reply_is_not_blamed_if_the_coordinator_still_logs_the_correct_result(tmp_path):
    # The silent replica is not the coordinator, whose own reply is never required.
    only_two_answer = f"if self.id != max(set(self.replicas(key)) - {{sender}}): {ANSWER}"
    lost, run = record(tmp_path, ANSWER, only_two_answer, READ_TEST)
    [(read, _)] = lost.requests
    answers = [sent for sent in run.store_messages if (sent.tick, sent.kind) == (151, "answer")]
    assert (len(answers), len(read.successes)) == (2, 1)
    assert list(operation(lost, run)) == []

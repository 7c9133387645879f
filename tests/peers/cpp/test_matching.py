"""Which operation a coordinator's line belongs to, whatever ids a solution logs, and whenever."""

import pytest
from tests.peers.cpp.conftest import edited

import ringscope as rs
from ringscope.events import (
    OperationAnsweredLate,
    OperationEnded,
    OperationStarted,
    ReplicaAnswered,
)
from ringscope.peers.cpp.results import LoggedClients

KINDS = ("create", "read", "update", "delete")
#: The id that a solution logs for the operation whose messages have the id `number`.
LOGGED_IDS = {
    "same": lambda number: number,
    "constant": lambda number: 0,
    "constant that an operation has": lambda number: 1,
    "encoded": lambda number: number * 10 + 1003,
    "counted from 0": lambda number: number - 1,
    "counted from 2": lambda number: number + 1,
}
each_kind = pytest.mark.parametrize("kind", KINDS)
each_id = pytest.mark.parametrize("logged_id", LOGGED_IDS.values(), ids=LOGGED_IDS)


class Coordinator:
    """Peer 1 with a timeout of 10 ticks. It has created the key k, in operation 1."""

    def __init__(self, logged_id=LOGGED_IDS["same"]) -> None:
        self.events = []
        self.clients = LoggedClients(10, self.events.append, lambda key: True)
        self.logged_id = logged_id
        self.number = 0
        self.log(2, self.start(0, "create"), "create", ok=True)

    def start(self, tick: int, kind: str, replicas: tuple[int, ...] = (2, 3)) -> int:
        self.clients.expire(tick - 1)
        self.number += 1
        self.clients.start(OperationStarted(tick, self.number, kind, "k", "v", 1, (2, 3), 2), "v")
        self.clients.record_student_id(self.number, self.number)
        for peer in replicas:
            answer = ReplicaAnswered(tick, self.number, kind, "k", "v", peer, True)
            self.clients.on_replica(answer, self.logged_id(self.number))
        return self.number

    def log(self, tick, number, kind, *, ok, handling=0, key="k", value="v", peer=1) -> None:
        self.clients.expire(tick - 1)
        answer = ReplicaAnswered(tick, handling, kind, key, value, peer, ok)
        self.clients.on_coordinator(answer, self.logged_id(number), f"line at {tick}")

    def end_of(self, number: int) -> OperationEnded:
        self.clients.expire(1000)
        [end] = self._events_of(OperationEnded, number)
        return end

    def late_ticks(self, number: int) -> list[int]:
        return [event.tick for event in self._events_of(OperationAnsweredLate, number)]

    def _events_of(self, kind: type, number: int) -> list:
        return [each for each in self.events if type(each) is kind and each.transaction == number]


@each_kind
@each_id
@pytest.mark.parametrize("is_in_loop", [True, False])
def test_each_operation_gets_its_line_with_any_ids(kind, logged_id, is_in_loop) -> None:
    peer = Coordinator(logged_id)
    peer.log(12, peer.start(10, "read"), "read", ok=True)
    for tick in (20, 24, 60):
        number = peer.start(tick, kind)
        peer.log(tick + 2, number, kind, ok=True, handling=number if is_in_loop else 0)
    ends = [peer.end_of(number) for number in (1, 3, 4, 5)]
    assert [(end.tick, end.outcome) for end in ends] == [(t, "success") for t in (2, 22, 26, 62)]


@each_kind
@each_id
def test_late_fail_goes_to_the_old_operation_and_not_to_the_handled_one(kind, logged_id) -> None:
    peer = Coordinator(logged_id)
    peer.log(12, peer.start(10, "read"), "read", ok=True)
    old = peer.start(20, kind, replicas=(2,))
    new = peer.start(200, kind)
    peer.log(202, old, kind, ok=False, handling=new)
    peer.log(202, new, kind, ok=True, handling=new)
    assert (peer.end_of(old).outcome, peer.end_of(old).logged) == ("timeout", "")
    assert peer.late_ticks(old) == [202]
    assert (peer.end_of(new).outcome, peer.end_of(new).tick) == ("success", 202)


@each_kind
@each_id
def test_success_is_not_given_to_an_old_operation_that_never_got_a_line(kind, logged_id) -> None:
    peer = Coordinator(logged_id)
    peer.log(12, peer.start(10, "read"), "read", ok=True)
    old = peer.start(20, kind, replicas=())
    new = peer.start(200, kind)
    peer.log(202, new, kind, ok=True)
    assert (peer.late_ticks(old), peer.end_of(new).outcome) == ([], "success")


@each_kind
@pytest.mark.parametrize("ok", [True, False])
def test_repeated_line_with_an_old_id_does_not_answer_a_silent_operation(kind, ok) -> None:
    peer = Coordinator()
    old = peer.start(20, kind)
    peer.log(22, old, kind, ok=True)
    new = peer.start(50, kind)
    peer.log(52, old, kind, ok=ok)
    assert (peer.end_of(new).outcome, peer.end_of(new).logged) == ("timeout", "")


@each_kind
def test_fail_that_fits_two_operations_leaves_neither_unanswered(kind) -> None:
    peer = Coordinator(LOGGED_IDS["constant"])
    peer.start(20, kind, replicas=())
    new = peer.start(200, kind, replicas=())
    peer.log(202, new, kind, ok=False)
    assert (peer.end_of(new).logged, peer.end_of(new).line) == ("unclear", "line at 202")


@each_id
@pytest.mark.parametrize("mistake", [{"key": ""}, {"kind": "delete"}, {"peer": 2}])
def test_line_with_a_wrong_field_is_named_and_is_no_silence(logged_id, mistake) -> None:
    peer = Coordinator(logged_id)
    number = peer.start(20, "update")
    peer.log(22, number, **{"kind": "update", **mistake}, ok=True)
    assert (peer.end_of(number).logged, peer.end_of(number).line) == ("unclear", "line at 22")


def test_line_of_a_repair_answers_no_operation() -> None:
    peer = Coordinator()
    silent = peer.start(20, "create", replicas=())
    peer.clients.on_replica(ReplicaAnswered(51, 0, "create", "k", "v", 2, True), 77)
    read = peer.start(51, "read")
    peer.log(52, 77, "create", ok=True)
    assert (peer.late_ticks(silent), peer.end_of(read).logged) == ([], "")


def test_restarted_peer_does_not_answer_operations_from_before_its_crash() -> None:
    peer = Coordinator(LOGGED_IDS["constant"])
    old = peer.start(20, "read", replicas=())
    peer.clients.expire(40)
    peer.clients.abort(40, 1)
    new = peer.start(200, "read", replicas=())
    peer.log(202, new, "read", ok=False)
    assert (peer.late_ticks(old), peer.end_of(new).logged) == ([], "fail")


@each_kind
def test_success_with_an_empty_value_stays_a_success(kind) -> None:
    peer = Coordinator()
    number = peer.start(20, kind)
    peer.log(22, number, kind, ok=True, value="")
    assert peer.end_of(number).outcome == "success"


@pytest.mark.parametrize(
    ("is_deleted", "ok", "expected"),
    [
        (False, True, ("success", "v", "")),
        (False, False, ("timeout", "", "fail")),
        (True, False, ("failure", "", "")),
    ],
)
def test_late_answer_has_its_tick_and_outcome(is_deleted, ok, expected) -> None:
    peer = Coordinator()
    if is_deleted:
        peer.log(12, peer.start(10, "delete"), "delete", ok=True)
    read = peer.start(285, "read", replicas=())
    peer.log(296, read, "read", ok=ok)
    assert peer.events[-1] == OperationAnsweredLate(296, read, *expected)


def test_crash_of_another_peer_leaves_an_operation_open_for_a_late_line() -> None:
    peer = Coordinator()
    read = peer.start(20, "read", replicas=())
    peer.clients.expire(40)
    peer.clients.abort(40, 2)
    peer.log(42, read, "read", ok=True)
    assert peer.late_ticks(read) == [42]


@pytest.mark.parametrize("ok", [True, False])
def test_lines_in_another_order_are_matched_by_their_ids(ok) -> None:
    peer = Coordinator()
    first = peer.start(20, "read")
    second = peer.start(20, "read")
    peer.log(22, second, "read", ok=ok)
    peer.log(23, first, "read", ok=ok)
    assert (peer.end_of(first).tick, peer.end_of(second).tick) == (23, 22)


def test_success_without_a_usable_id_belongs_to_the_handled_operation_once() -> None:
    peer = Coordinator(LOGGED_IDS["constant"])
    first = peer.start(20, "read")
    second = peer.start(20, "read")
    peer.log(22, second, "read", ok=True, handling=second)
    peer.log(23, second, "read", ok=True, handling=second)
    assert (peer.end_of(first).outcome, peer.end_of(second).tick) == ("timeout", 22)


def test_success_without_another_clue_belongs_to_the_operation_with_a_quorum() -> None:
    peer = Coordinator(LOGGED_IDS["constant"])
    first = peer.start(20, "read", replicas=(2,))
    second = peer.start(20, "read")
    peer.log(22, second, "read", ok=True)
    assert (peer.end_of(first).outcome, peer.end_of(second).outcome) == ("timeout", "success")


def test_repeated_line_with_an_unsent_id_casts_no_doubt_on_another_kind() -> None:
    peer = Coordinator(LOGGED_IDS["encoded"])
    read = peer.start(20, "read")
    silent = peer.start(20, "update")
    for tick in (22, 23):
        peer.log(tick, read, "read", ok=True)
    assert peer.end_of(silent).logged == ""


@pytest.mark.parametrize(("kind", "key"), [("read", "a"), ("read", "z"), ("create", "k")])
def test_replica_that_logs_another_kind_or_key_has_not_answered(kind, key) -> None:
    peer = Coordinator()
    read = peer.start(20, "read", replicas=())
    peer.clients.on_replica(ReplicaAnswered(21, read, kind, key, "v", 2, True), read)
    assert type(peer.events[-1]) is OperationStarted


# --- whole runs -----------------------------------------------------------------------------------

RESULT = "report(true, ok, id, open.type, open.key, value);"
SWEEP = "report(true, false, it->first,"
OPERATIONS = """MAX_NNB: 10
TICKS: 300
AT 100 CREATE a one VIA 2
AT 120 READ a VIA 2
AT 120 READ a VIA 2
AT 140 UPDATE a two VIA 2
AT 160 DELETE a VIA 2
AT 180 READ a VIA 2
"""


@pytest.mark.slow
def test_store_that_logs_other_ids_after_its_loop_passes(tmp_path) -> None:
    folder = edited(
        tmp_path / "mine", old=f"{RESULT}\n  pending.erase(id);", new="open.value = value;"
    )
    edited(folder, old="g_transID = 0;", new="g_transID = 0, lines = 0;")
    edited(
        folder,
        old="if (par->getcurrtime() -",
        new="if (max(it->second.yes, it->second.no) < 2 && par->getcurrtime() -",
    )
    edited(folder, old=SWEEP, new="report(true, it->second.yes > 1, lines++,")
    run = rs.run(OPERATIONS, node=folder)
    assert list(run.operations["outcome"]) == ["success"] * 5 + ["failure"]
    assert run.verdict.outcome == "passed"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("fault", "is_late"),
    [("AT 110 FAIL 3", False), pytest.param("", True, marks=pytest.mark.release)],
)
def test_result_quotes_a_line_that_cannot_be_matched(tmp_path, fault, is_late) -> None:
    folder = edited(tmp_path / "mine", old="TIMEOUT = 10", new=f"TIMEOUT = {15 if is_late else 3}")
    edited(folder, old=f"{RESULT}\n  pending.erase(id);", new="")
    edited(
        folder,
        old=f"{SWEEP} it->second.type, ",
        new='report(true, true, it->first, it->second.type, "x" + ',
    )
    verdict = rs.run(OPERATIONS + fault, node=folder).verdict
    assert (verdict.outcome, "key=xa" in str(verdict)) == ("undecided", True), verdict

"""What a logged *fail* means: a right answer, a claim, a timeout, or something that is unclear."""

import pytest
from tests.peers.cpp.conftest import edited, scenario_of

from ringscope.checking.properties import judge_run
from ringscope.events import OperationEnded, OperationStarted, ReplicaAnswered
from ringscope.peers.cpp.results import LoggedClients


class Log:
    """Clients of one key at coordinator 1; `held`: whether a table has it, None: none is seen."""

    def __init__(self, held: bool | None) -> None:
        self.events, self.number = [], 0
        self.clients = LoggedClients(30, self.events.append, lambda key: held)
        self.clients.sees_copies = held is not None

    def start(self, kind: str) -> int:
        self.number += 1
        started = OperationStarted(0, self.number, kind, "k", None, 1, (2, 3, 4), 2)
        self.clients.start(started, "v")
        self.clients.record_student_id(self.number, self.number)
        return self.number

    def end(self, number: int, ok: bool, replicas: tuple[bool, ...] = (), key: str = "k"):
        kind = self.clients.recent[number].started.kind
        for peer, agrees in enumerate(replicas, 2):
            self.clients.on_replica(
                ReplicaAnswered(1, number, kind, "k", "v", peer, agrees), number
            )
        answer = ReplicaAnswered(2, number, kind, key, "v", 1, ok)
        self.clients.on_coordinator(answer, number, "the line")

    def result(self, number: int) -> tuple[str, str]:
        self.clients.expire(30)
        ends = (event for event in self.events if isinstance(event, OperationEnded))
        return next((ended.outcome, ended.logged) for ended in ends if ended.transaction == number)


RIGHT, WRONG, UNCLEAR = ("failure", ""), ("timeout", "fail"), ("timeout", "unclear")
REFUSED = False, False


@pytest.mark.parametrize(
    ("before", "held", "replicas", "result"),
    [
        ("", None, (), RIGHT),
        ("create+ delete+", None, REFUSED, RIGHT),
        ("create+ delete+", True, (), RIGHT),  # one replica has missed the delete
        ("create+ delete- delete+", None, (), RIGHT),
        ("delete- delete-", None, (), RIGHT),
        ("create+ delete+ create+", None, (), WRONG),
        ("create+", None, REFUSED, WRONG),
        ("create+", True, REFUSED, WRONG),  # the replicas may be new ones
        ("create+", False, REFUSED, ("failure", "")),  # a claim, which consistency refutes
        ("create+", False, (False,), WRONG),
        ("create+", False, (False, True), WRONG),
        ("create-", None, REFUSED, UNCLEAR),
        ("create+ delete-", None, REFUSED, UNCLEAR),
        ("create+ delete?", True, (), UNCLEAR),
        ("create+ delete? create+", None, (), UNCLEAR),
    ],
)
def test_logged_fail_is_classified_by_the_earlier_results_of_clients(
    before, held, replicas, result
) -> None:
    """An earlier operation has succeeded (+), has failed (-), or is still under way (?)."""
    log = Log(held)
    for word in before.split():
        number = log.start(word[:-1])
        if word[-1] != "?":
            log.end(number, word[-1] == "+")
    log.end(read := log.start("read"), False, replicas)
    assert log.result(read) == result


@pytest.mark.parametrize(("meanwhile", "result"), [("update", RIGHT), ("create", UNCLEAR)])
def test_a_create_during_a_read_leaves_its_fail_unclear(meanwhile, result) -> None:
    read = (log := Log(None)).start("read")
    log.start(meanwhile)
    log.end(read, False)
    assert log.result(read) == result


@pytest.mark.parametrize(("exists", "result"), [(False, WRONG), (True, UNCLEAR)])
def test_a_create_may_only_fail_if_its_key_exists(exists, result) -> None:
    log = Log(exists)
    if exists:
        log.end(log.start("create"), True)
    log.end(create := log.start("create"), False)
    assert log.result(create) == result


@pytest.mark.parametrize(("is_logged", "result"), [(True, UNCLEAR), (False, ("timeout", ""))])
def test_a_result_with_another_key_is_unclear_and_silence_is_a_timeout(is_logged, result) -> None:
    read = (log := Log(None)).start("read")
    if is_logged:
        log.end(read, False, key="")
    assert log.result(read) == result


def test_a_create_that_a_quorum_refuses_leaves_its_key_absent() -> None:
    log = Log(False)
    log.end(log.start("create"), False, REFUSED)
    log.end(read := log.start("read"), False)
    assert log.result(read) == RIGHT


@pytest.mark.parametrize("last", ["create", "delete"])
def test_a_create_and_a_delete_that_overlap_leave_the_key_uncertain(last) -> None:
    log = Log(None)
    numbers = {kind: log.start(kind) for kind in ("create", "delete")}
    for kind in sorted(numbers, key=lambda kind: kind == last):
        log.end(numbers[kind], True)
    log.end(read := log.start("read"), False)
    assert log.result(read) == UNCLEAR


@pytest.mark.slow
def test_progress_is_violated_only_by_a_fail_that_is_known_to_be_wrong(tmp_path) -> None:
    """The store has its table under another name, loses one key, and logs another wrongly."""
    folder = edited(tmp_path / "own", old="auto &table = ht->hashTable;", new="auto &table = own;")
    edited(folder, "MP2Node.h", "vector<Node> ring;", "vector<Node> ring; map<string, string> own;")
    edited(folder, old="table.count(key);", new='(table.count(key) && key != "lost");')
    edited(folder, old="Fail(me, c, id, key);", new='Fail(me, c, id, key == "odd" ? "" : key);')

    def statuses(key: str, between: str = "") -> list[str]:
        timeline = f"AT 100 CREATE {key} old\n{between}\nAT 115 READ {key}"
        verdicts = {prop.name: prop for prop in judge_run(scenario_of(folder, timeline, 160), 1)}
        return [verdicts[name].standing for name in ("consistency", "progress")]

    assert statuses("coffee", "AT 105 DELETE coffee") == ["holds", "holds"]
    assert statuses("odd", "AT 105 DELETE odd")[1] == "open"
    assert statuses("lost")[1] == "violated"

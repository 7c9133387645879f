"""Each example node keeps its promises, and a planted bug breaks each promise."""

from collections.abc import Callable, Iterator
from random import Random

import pytest

import ringscope as rs
from ringscope.events import NodeChanged, PeerFailed
from ringscope.peers.python.loading.code import from_source
from ringscope.peers.python.loading.files import find_node, load_node
from ringscope.simulation.scenario.with_node import scenario_of
from ringscope.support.testcases import NODES_DIR, shipped_nodes

#: Asserts something of the node with this name or reference.
Promise = Callable[[str], None]
PROMISES: list[tuple[str, Promise]] = []
BUGS: list[object] = []


def promise(example: str, **bugs: tuple[str, str]) -> Callable[[Promise], Promise]:
    """Register a promise of an example, and bugs that break it: a text and its replacement."""

    def register(check: Promise) -> Promise:
        PROMISES.append((example, check))
        BUGS.extend(pytest.param(example, check, *bugs[bug], id=f"{example}-{bug}") for bug in bugs)
        return check

    return register


def simulate(node: str, *actions: str, **values: object) -> rs.Run:
    timeline = "".join(f"AT {action}\n" for action in actions)
    return rs.run(f"MAX_NNB: 5\nTICKS: 200\nNODE: {node}\n", timeline, **values)


def own_run(node: str) -> rs.Run:
    return rs.run(scenario_of(find_node(node)))


def violated(run: rs.Run) -> set[str]:
    names = {change.name for change in run.history.properties if change.standing == "violated"}
    if "code" in names:  # no assertion: a planted bug that only raises would prove nothing
        pytest.fail("a handler has raised an exception")
    return names


def answers(run: rs.Run) -> list[str | None]:
    """Return the value of each successful operation, and the outcome of the others."""
    assert not violated(run)
    operations = run.history.operations
    return [op.value if op.outcome == "success" else op.outcome for op in operations]


def points(node: str, seed: int, *scenarios: str) -> int:
    runs = (rs.run(name, node=node, seed=seed) for name in scenarios)
    return sum(run.grade.points.sum() for run in runs)


def storm(seed: int, *operations: str) -> Iterator[str]:
    """Yield actions for three peers: until tick 300, operations among all kinds of faults."""
    random = Random(seed)
    yield from (f"1 {fault} UNTIL 300" for fault in ("DROP 0.1", "DUPLICATE 0.3", "REORDER 0.3"))
    for tick in range(20, 280, 30):
        peer, end = random.randint(1, 3), tick + random.randint(1, 29)
        yield from random.choice(
            [
                [f"{tick} FAIL {peer}", f"{end} RESTART {peer} KEEP"],
                [f"{tick} PARTITION {peer} UNTIL {tick + 29}"],
                [f"{tick} DELAY 1-12 UNTIL {end}"],
            ]
        )
    for tick in range(20, 300, 4):
        yield f"{tick} {random.choice(operations).format(tick)}"


# --- failure detectors ---


@promise("gossip", removes_nobody=("del self.members[peer]", "pass"))
def earns_full_marks_for_mp1(node: str) -> None:
    for seed in (1, 2):
        assert points(node, seed, "singlefailure", "multifailure", "msgdropsinglefailure") == 90


@promise("gossip", asks_once=("elif self.id != self.INTRODUCER:", "elif self.now < 3:"))
@promise("swim", asks_once=("if self.members == {self.id} and", "if self.now < 3 and"))
def repeats_a_lost_join_request(node: str) -> None:
    run = simulate(
        node, "0 CUT FROM OTHERS TO 1 UNTIL 20", "0 CUT FROM 2-10 TO 2-10", peers=10, ticks=28
    )
    assert {*run.members.query("member == 1").observer} == {*range(1, 11)}


@promise("gossip", seeks_nobody=('self.send(peer, "join")', "pass"))
@promise("swim", seeks_nobody=('self.tell(peer, "join")', "pass"))
def reunites_after_a_partition_and_a_restart_of_the_introducer(node: str) -> None:
    assert not violated(simulate(node, "30 FAIL 1", "150 RESTART 1", ticks=300, t_cleanup=100))
    run = simulate(node, "100 PARTITION HALVES UNTIL 220", ticks=370, t_cleanup=100)
    assert violated(run) == {"accuracy"}


@promise("gossip", counts_from_0=("heartbeats = {self.id: self.now}", "heartbeats = {self.id: 0}"))
def lists_a_restarted_peer_within_ten_ticks(node: str) -> None:
    changes = own_run(node).members.query("member == 1 and observer != 1 and 50 < tick < 130")
    assert [*changes.change] == ["suspected"] * 9 + ["removed"] * 9 + ["joined"] * 9


@promise(
    "swim",
    no_indirect_pings=("K = 3", "K = 0"),
    no_refutation=("incarnation + 1, ALIVE", "0, ALIVE"),
    no_suspicion=("[0], SUSPECT)", "[0], DEAD)"),
)
def tells_a_cut_link_and_a_pause_from_a_crash(node: str) -> None:
    run = own_run(node)
    changes = run.members.query("tick > 40").value_counts(["member", "change"]).to_dict()
    assert not violated(run)
    assert changes == {
        (5, "suspected"): 9, (5, "trusted"): 9, (8, "suspected"): 9, (8, "removed"): 9,
    }  # fmt: skip


@promise("swim", ignores_acks=("self.target = None\n", "pass\n"))
def sends_two_messages_a_period_whatever_the_size(node: str) -> None:
    for peers in (4, 16):
        assert simulate(node, peers=peers, ticks=120).series.sent[-6:].sum() == 2 * peers


# --- the store ---


@promise("store", no_stabilisation=("def members_changed", "def unused"))
def earns_full_marks_for_mp2(node: str) -> None:
    for seed in (1, 2):
        assert points(node, seed, "create", "delete", "read", "update") == 90


@promise("store", counts_duplicates=("[client][sender]", "[client][self.random.random()]"))
def needs_two_replicas_for_a_read(node: str) -> None:
    run = own_run(node).branch(140, "DUPLICATE 1")
    assert answers(run) == ["black", "white", "white", "timeout", "white"]


@pytest.mark.slow
def test_the_example_store_resurrects_a_deleted_key_after_a_partition() -> None:
    actions = "20 CREATE tea old", "30 PARTITION 3 UNTIL 80", "35 DELETE tea VIA 1", "150 READ tea"
    assert violated(simulate("store", *actions, peers=3)) == {"consistency"}


# --- Raft and two-phase commit ---


@promise("raft", asks_once=("self.after(3 * self.HEARTBEAT, self.submit, *command)", "pass"))
def serves_all_clients_though_its_leader_crashes(node: str) -> None:
    run, events = own_run(node), []
    cluster = rs.Cluster(run.scenario)
    while not cluster.finished:
        events += cluster.step()
    changes = [event for event in events if isinstance(event, NodeChanged)]
    first, second = (event for event in changes if event.attributes.get("role") == "leader")
    [crash] = (event for event in events if isinstance(event, PeerFailed))
    assert first.peer == crash.peer
    assert first.tick < crash.tick < second.tick
    assert answers(run) == ["black", "black", "white", "white"]
    assert [runner.copies["coffee"].value for runner in cluster.nodes] == ["white"] * 5


@promise("raft", forgets_its_vote=('self.disk["voted_for"] = sender', "pass"))
def elects_one_leader_in_a_term(node: str) -> None:
    for seed in range(20):
        assert not violated(simulate(node, ticks=30, seed=seed))


@promise(
    "raft",
    applies_duplicates=(" and is_new:", ":"),
    elects_an_old_log=(" and last >= self.last_entry()", ""),
    commits_alone=("reverse=True)[len(self.peers) // 2]", "reverse=True)[0]"),
    shortens_its_log=("if self.log[index : match + 1] != entries:", "if True:"),
    reads_locally=('self.submit(client, "read"', 'self.apply(client, "read"'),
)
@promise(
    "two-phase-commit",
    commits_by_majority=("== len(self.peers)", "> len(self.peers) // 2"),
    gives_up=('self.send(coordinator, "inquiry"', 'self.send(self.id, "inquiry"'),
    forgets_locks=('self.disk.setdefault("locks", {})', 'self.disk["locks"] = {}'),
)
def is_linearizable_in_a_storm_and_recovers(node: str) -> None:
    for seed in range(10):
        actions = storm(seed, "CREATE k v{}", "UPDATE k v{}", "READ k", "READ k", "DELETE k")
        after = "400 CREATE k calm", "420 UPDATE k last", "440 READ k"
        run = simulate(node, *actions, *after, peers=3, ticks=460, operation_timeout=40, seed=seed)
        assert answers(run)[-1] == "last"


@promise("two-phase-commit", ignores_locks=("if key in self.locks:", "if False:"))
def blocks_until_its_coordinator_is_back(node: str) -> None:
    assert answers(own_run(node)) == ["black", "lost", "timeout", "black", "sweet", "sweet"]


# --- Paxos and ABD ---


@promise("paxos", ignores_accepted_values=("if earlier := [", "if earlier := [] and ["))
def proposes_the_value_that_may_be_chosen(node: str) -> None:
    assert answers(own_run(node)) == ["lost", "failure", "coffee"]


@promise("paxos", forgets=('self.disk.setdefault("accepted", {})', 'self.disk["accepted"] = {}'))
def keeps_its_choice_when_all_peers_restart(node: str) -> None:
    restarts = [line for n in range(1, 6) for line in (f"40 FAIL {n}", f"50 RESTART {n} KEEP")]
    run = simulate(node, "20 CREATE k first", *restarts, "70 CREATE k second", "90 READ k")
    assert answers(run) == ["first", "failure", "first"]


@promise("paxos", breaks_its_promise=("if ballot < self.promised.get(key, NO_BALLOT):", "if 0:"))
def chooses_one_value_for_each_key_in_a_storm(node: str) -> None:
    for seed in range(4):
        faults = [action for action in storm(seed, "READ k") if "READ" not in action]
        rivals = [f"{t + n} CREATE k{t} v{n}" for t in range(20, 290, 12) for n in (0, 1, 9)]
        after = "400 CREATE last calm", "430 READ last"
        run = simulate(
            node, *faults, *rivals, *after, peers=3, ticks=470, operation_timeout=40, seed=seed
        )
        assert answers(run)[-1] == "calm"


@promise("abd", no_write_back=("copy=call.copy)", "copy=call.copy if call.value else NOTHING)"))
def never_undoes_what_a_read_has_returned(node: str) -> None:
    assert answers(own_run(node)) == [None, "lost", '"coffee"', '"coffee"']


@promise(
    "abd",
    keeps_a_late_copy=("if copy[0] > self.disk.get(key, NOTHING)[0]:", "if True:"),
    waits_for_one=("> len(self.peers) // 2\n", "> 0\n"),
)
def is_an_atomic_register_in_a_storm(node: str) -> None:
    for seed in range(3):
        actions = storm(seed, "WRITE k {}", "READ k")
        run = simulate(node, *actions, "400 WRITE k 1", "420 READ k", peers=3, ticks=440, seed=seed)
        assert answers(run)[-1] == "1"


# --- the counter ---


@promise("counter", one_slot_for_all=("slot=(self.id, self.now)", "slot=0"))
def counts_on_both_sides_of_a_partition(node: str) -> None:
    assert answers(own_run(node))[4:] == ["3", "8", "10", "10"]


@promise("counter", overwrites=("max(count, self.count(slot))", "count"))
def counts_each_update_once_in_a_storm(node: str) -> None:
    reads = [f"340 READ VIA {peer}" for peer in (1, 2, 3)]
    for seed in range(3):
        run = simulate(node, *storm(seed, "ADD 1"), *reads, peers=3, ticks=350, seed=seed)
        assert answers(run) == [None] * 70 + ["70"] * 3


@promise("counter", reuses_its_slot=("slot=(self.id, self.now)", "slot=self.id"))
def counts_on_after_losing_its_disk(node: str) -> None:
    restart = "40 FAIL 1", "45 CUT FROM OTHERS TO 1 UNTIL 60", "50 RESTART 1"
    run = simulate(node, "10 ADD 1 VIA 1", *restart, "55 ADD 1 VIA 1", "100 READ")
    assert answers(run) == [None, None, "2"]


# --- Chord ---


@promise(
    "chord",
    keeps_its_keys=("            self.hand_over()\n", ""),
    one_successor=("peers[1 : self.SUCCESSORS]", "[]"),
    keeps_a_dead_predecessor=("self.after(2 * self.PERIOD, self.forget_predecessor)", "pass"),
    ignores_newcomers=('self.send(predecessor, "notify")', "pass"),
)
def finds_a_key_after_a_join_and_a_crash(node: str) -> None:
    run = own_run(node)
    assert answers(run)[3:] == ['"apple"'] * 3
    assert [op.path[-1].target for op in run.history.operations[3:]] == [5, 16, 16]
    assert {*run.properties.standing} == {"holds"}


# --- all of them ---


@pytest.mark.slow
@pytest.mark.parametrize(("example", "check"), PROMISES)
def test_an_example_node_passes_its_behaviour_checks(example: str, check: Promise) -> None:
    check(example)


@pytest.mark.slow
@pytest.mark.release
@pytest.mark.parametrize(("example", "check", "right", "wrong"), BUGS)
def test_a_planted_bug_makes_an_example_node_fail_its_behaviour_check(
    example: str, check: Promise, right: str, wrong: str
) -> None:
    source = (NODES_DIR / f"{example}.py").read_text("utf-8")
    assert source.count(right) == 1
    with pytest.raises(AssertionError):
        check(from_source(example, source.replace(right, wrong)).reference)


@pytest.mark.parametrize("peers", [1, 2])
@pytest.mark.parametrize("example", ["raft", "two-phase-commit"])
def test_raft_and_two_phase_commit_work_with_fewer_than_three_peers(
    example: str, peers: int
) -> None:
    run = simulate(example, "60 CREATE tea green", "80 READ tea", peers=peers)
    assert answers(run) == ["green", "green"]


@pytest.mark.slow
@pytest.mark.parametrize("example", shipped_nodes())
def test_an_example_can_be_drawn_at_every_tick(example: str) -> None:
    cluster = rs.Cluster(scenario_of(find_node(example)), trace=False)
    while not cluster.finished:
        cluster.step()
        looks = cluster.snapshot(ages=False).looks
        assert looks
        assert [look.error for look in looks if look.error] == []


@pytest.mark.slow
@pytest.mark.parametrize(
    "old",
    [
        "counter@330599759be4",
        "gossip@2e06d1b960da",
        "gossip@44313308d313",
        "paxos@61cee18101b3",
        "raft@97b464ce2191",
        "swim@bfcdc6a2b703",
        "swim@d4ca0301845e",
        "two-phase-commit@3e42a182178a",
    ],
)
def test_an_example_sends_the_same_messages_as_its_earlier_version(old: str) -> None:
    before, now = own_run(old), own_run(old.partition("@")[0])
    assert now.messages.equals(before.messages)


def test_links_to_every_published_version_still_work() -> None:
    published = {
        "abd@d6cd6d287971",
        "cassandra@f7012d4801b2",
        "cassandra@b3a702ce4e5d",
        "chord@2fee366fdd40",
        "chord@3666cbb55dd1",
        "counter@1189b09cc965",
        "counter@330599759be4",
        "counter@b158ad1aa31f",
        "gossip@0f80286090af",
        "gossip@2e06d1b960da",
        "gossip@3b5bf2762f88",
        "gossip@44313308d313",
        "paxos@61cee18101b3",
        "paxos@a7b4ed2f16c1",
        "raft@97b464ce2191",
        "raft@e4da763aa0d5",
        "store@52e5d11648d7",
        "store@f8e9d5b6e2e9",
        "swim@bfcdc6a2b703",
        "swim@d4ca0301845e",
        "swim@19f93108440e",
        "two-phase-commit@24c58ec33cc3",
        "two-phase-commit@3e42a182178a",
    }
    files = *NODES_DIR.glob("*.py"), *NODES_DIR.glob("legacy/*.py")
    assert {load_node(path).reference for path in files} == published, (
        "links name an example by its digest: keep the former file as "
        "testcases/nodes/legacy/NAME@DIGEST.py, and add the new digest here"
    )
    for path in NODES_DIR.glob("legacy/*.py"):
        assert load_node(path).reference == path.stem

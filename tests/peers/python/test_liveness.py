"""Liveness of users' nodes: when faults have been over for long enough, good things happen."""

import pytest
from click.testing import CliRunner
from tests.checking.history.verdicts import Chatty, chatty

import ringscope as rs
from ringscope import hunt
from ringscope.analysis.search.schedules import RandomSchedules
from ringscope.cli import main
from ringscope.peers.python.loading.code import from_source
from ringscope.peers.python.loading.files import find_node
from ringscope.simulation.scenario.with_node import scenario_of
from ringscope.support.testcases import NODES_DIR


def verdict(name, node, *lines, ticks=200, peers=3):
    text = f"MAX_NNB: {peers}\nTICKS: {ticks}\n" + "".join(f"AT {line}\n" for line in lines)
    [found] = [result for result in rs.judge_run(rs.load(text, node=node)) if result.name == name]
    return found


# --- progress ---


class Mute(Chatty):
    """It answers about any key but `mute`."""

    def create(self, client, key, value):
        self.read(client, key)

    update = create

    def read(self, client, key):
        if key != "mute":
            self.reply(client)


class Tolerant(Mute):
    tolerates = "minority"


class Slow(Mute):
    recovers_within = 120


@pytest.mark.parametrize(
    ("node", "lines", "status", "message"),
    [
        (Mute, ["100 READ mute"], "violated", "No client had ever received an answer."),
        (Mute, ["100 READ mute", "105 READ k"], "violated", "No operation on this key had been"),
        (Mute, ["100 CREATE k v"], "holds", ""),
        (Mute, ["100 READ k"], "open", "Every answer so far was a refusal"),
        (Mute, [], "open", "No client has received an answer yet"),
        (Mute, ["49 READ mute"], "open", "begin at tick 50 or later must get an answer"),
        (
            Mute,
            ["50 READ mute"],
            "violated",
            "when it began, the faults and the running peers had not changed for 50 ticks",
        ),
        (Mute, ["100 READ k", "195 READ mute"], "open", "is still waiting"),
        (Mute, ["20 READ k", "30 PAUSE 1 UNTIL 40"], "open", "an answer since tick 40"),
        (Mute, ["10 DROP 0.1", "100 READ mute"], "open", "while AT 10 DROP 0.1 is active"),
        (Mute, ["10 DROP 0.1 UNTIL 50", "100 READ mute"], "violated", ""),
        (Mute, ["10 DELAY 30 UNTIL 50", "100 READ mute"], "open", "at tick 130 or later"),
        (Mute, ["100 READ mute", "105 DROP 1 UNTIL 107"], "open", ""),
        (Mute, ["100 READ mute", "150 FAIL 1"], "violated", ""),
        (
            Mute,
            ["10 FAIL 1", "100 READ mute"],
            "open",
            "unless the node's class sets tolerates = 1",
        ),
        (Mute, ["10 FAIL 1", "20 RESTART 1", "100 READ mute"], "violated", ""),
        (Tolerant, ["10 FAIL 1", "100 READ mute"], "violated", ""),
        (Tolerant, ["10 FAIL 1", "10 FAIL 2", "100 READ mute"], "open", "1 and 2 are down."),
        (Slow, ["100 READ mute"], "open", "at tick 120 or later"),
        (Mute, ["100 CREATE mute a", "101 CREATE mute b"], "open", ""),
        (Mute, [f"{tick} UPDATE mute a" for tick in range(100, 160, 5)], "violated", ""),
    ],
)
def test_an_answer_is_due_only_after_a_fault_free_period(node, lines, status, message):
    found = verdict("progress", node, *lines)
    assert (found.standing, message in found.text) == (status, True), found.text


class Deaf(Mute):
    def read(self, client, key):
        if self.id != 2:
            self.reply(client)


class ReadOnly(Mute):
    def create(self, client, key, value):
        if self.now < 50:
            self.reply(client)

    update = create


@pytest.mark.parametrize(
    ("node", "via", "message"), [(Deaf, 2, "operation through peer 2"), (ReadOnly, 3, "No write")]
)
def test_answers_to_others_do_not_hide_a_starved_peer_or_starved_writers(node, via, message):
    reads = ["20 CREATE k a VIA 3", *(f"{tick} READ k VIA 3" for tick in range(62, 190, 5))]
    creates = [f"{tick} CREATE k a VIA {via}" for tick in (60, 80, 100)]
    assert verdict("progress", node, *reads, *creates).kept  # one kind may have to wait
    found = verdict("progress", node, *reads, *creates, f"120 UPDATE k b VIA {via}")
    assert (found.violated_at, found.kept, message in found.text) == (130, False, True)


def test_progress_recovers_with_an_answer():
    found = verdict(
        "progress", Deaf, "20 CREATE k v VIA 1", "60 CREATE k v VIA 2", "100 UPDATE k w VIA 1"
    )
    assert (found.violated_at, found.standing) == (70, "holds")


@pytest.mark.release
def test_raft_without_a_leader_violates_progress_without_a_declared_condition(
    tmp_path, monkeypatch
):
    monkeypatch.chdir(tmp_path)
    raft = (NODES_DIR / "raft.py").read_text("utf-8")
    assert raft.count("last >= self.last_entry()") == 1
    (tmp_path / "mine.py").write_text(raft.replace("last >= self", "last > self"), "utf-8")
    assert "violates progress" in repr(rs.run("mine.py"))
    done = CliRunner().invoke(main, "run mine.py")
    assert "Progress is violated" in done.output
    assert CliRunner().invoke(main, "run mine.py --properties").exit_code == 1
    [found] = rs.hunt("mine.py", schedules=4)
    assert found.broken.property == "progress"
    assert len(rs.load(found.conf).timeline) == 1


@pytest.mark.slow
@pytest.mark.parametrize("example", sorted(path.stem for path in NODES_DIR.glob("*.py")))
def test_no_example_node_violates_a_liveness_property(example):
    changes = rs.run(str(NODES_DIR / f"{example}.py")).history.properties
    liveness = [
        change for change in changes if change.name in ("progress", "convergence", "eventually")
    ]
    assert [change for change in liveness if change.standing == "violated"] == []


@pytest.mark.slow
def test_hunt_does_not_mistake_a_slow_peer_for_a_starved_key():
    class Behind(rs.Node):
        SCENARIO = "MAX_NNB: 3\nTICKS: 100"

        def read(self, client, key):
            self.after(15 if self.id == 1 else 1, self.reply, client)

    plan = RandomSchedules(rs.load(chatty(Behind)), faults=["swarm"])
    assert [*hunt(plan, schedules=40)] == []


def test_a_short_run_leaves_progress_open():
    assert repr(rs.run("MAX_NNB: 3\nTICKS: 40\nAT 20 READ mute", node=Mute)).endswith(
        "leaves progress open, does not check consistency"
    )


# --- convergence ---


class Spreading(rs.Node):
    """It tells the others of a write only once."""

    def update(self, client, key, value):
        self.send(self.peers, "copy", key=key, value=value)
        self.reply(client)

    def on_copy(self, sender, key, value):
        self.store[key] = value

    def read(self, client, key):
        self.reply(client, self.store.get(key))


class Tally(Spreading):
    def on_copy(self, sender, key, value):
        self.store.setdefault(key, {})[sender] = 1


CUT_OFF = "20 PARTITION 3 UNTIL 40", "30 UPDATE k b VIA 1"


@pytest.mark.parametrize(
    ("lines", "status", "message"),
    [
        (["10 UPDATE k a"], "holds", ""),
        ([], "open", "No peer has had a key"),
        (["10 UPDATE k a", *CUT_OFF], "violated", "peers 1 and 2 have 'b' and peer 3 has 'a'"),
        (CUT_OFF, "open", "no client has asked those peers"),
        ([*CUT_OFF, "50 READ k VIA 3"], "violated", "peer 3 has no value"),
        ([*CUT_OFF, "190 READ k VIA 3"], "violated", "had to recover by tick 89"),
        (["10 UPDATE k a", "20 FAIL 3", "30 RESTART 3"], "violated", "had to recover by tick 79"),
        (["10 UPDATE k a", "20 FAIL 3", "170 RESTART 3"], "open", "have until tick 219"),
        (["10 UPDATE k a", "20 PARTITION 3", "30 UPDATE k b VIA 1"], "open", "is active"),
        (["10 UPDATE k a", *CUT_OFF, "150 UPDATE k c"], "holds", ""),
    ],
)
def test_convergence_requires_copies_to_become_equal(lines, status, message):
    found = verdict("convergence", Spreading, *lines)
    assert (found.standing, message in found.text) == (status, True), found.text


def test_workload_reads_do_not_extend_the_convergence_deadline():
    class Cell(rs.Workload):
        has_keys, reads = True, "peek"

        def update(self, value) -> None: ...

        def peek(self) -> None: ...

    class Peeking(Spreading):
        workload, properties, peek = Cell, ["convergence"], Spreading.read

    peeks = (f"{tick} PEEK k" for tick in range(50, 200, 20))
    assert verdict("convergence", Peeking, "10 UPDATE k a", *CUT_OFF, *peeks).standing == "violated"


def test_convergence_ignores_the_order_of_a_dict():
    lines = "5 DELAY 5 FROM 1 TO 3 UNTIL 20", "10 UPDATE k a VIA 1", "11 UPDATE k b VIA 2"
    assert verdict("convergence", Tally, *lines).standing == "holds"


def test_a_counter_that_stops_gossiping_does_not_converge():
    source = find_node("counter@1189b09cc965").source
    for text, kept in (source, True), (source.replace("self.after(2, self.gossip)", ""), False):
        found = rs.judge_run(scenario_of(from_source("mine", text)).with_(ticks=200))
        assert [result.kept for result in found if result.name == "convergence"] == [kept]


# --- eventually ---


class Leaderless(rs.Node):
    """Peer 1 leads from tick 30 on, but not after a restart."""

    def tick(self):
        self.leads = getattr(self, "leads", False) or (self.id, self.now) == (1, 30)

    def read(self, client, key):
        self.reply(client)

    @staticmethod
    def eventually_a_leader(nodes):
        """A peer leads."""
        return next((node for node in nodes if node.leads), None)


REBOOT = "40 FAIL 1", "50 RESTART 1"


@pytest.mark.parametrize(
    ("lines", "ticks", "status", "message"),
    [
        ([], 200, "holds", "A peer leads."),
        ([], 20, "open", "“A peer leads” has been false since tick 0. The peers have until"),
        (REBOOT, 100, "open", "have until tick 99"),
        (REBOOT, 101, "violated", "false since tick 40. The peers had to recover by tick 99."),
        ([*REBOOT, "90 READ k"], 130, "open", "have until tick 139"),
        ([*REBOOT, "120 READ k", "125 FAIL 2"], 130, "violated", "had to recover by tick 99"),
        (["40 FAIL 1"], 200, "open", "while peer 1 is down"),
    ],
)
def test_an_eventually_condition_must_become_true_by_its_deadline(lines, ticks, status, message):
    found = verdict("eventually", Leaderless, *lines, ticks=ticks)
    assert (found.standing, message in found.text) == (status, True), found.text


def test_an_exception_in_a_liveness_condition_counts_as_false_and_is_shown():
    class Typo(rs.Node):
        @staticmethod
        def eventually(nodes):
            return nodes[0].leeds

    found = verdict("eventually", Typo)
    assert (found.kept, "AttributeError" in found.text) == (False, True)


def test_instance_methods_named_eventually_or_tolerates_are_not_declarations():
    class Older(rs.Node):
        def eventually_retry(self):
            pass

        def tolerates(self):
            pass

    assert [
        result.name for result in rs.judge_run(rs.load("MAX_NNB: 3\nTICKS: 5", node=Older))
    ] == ["code"]


@pytest.mark.parametrize("line", ["tolerates = 'half'", "tolerates = -1", "recovers_within = 0.5"])
def test_an_invalid_tolerates_or_recovers_within_gets_a_note(line):
    code = from_source("mine", f"import ringscope\nclass Mine(ringscope.Node):\n  {line}")
    [note] = scenario_of(code).notes
    name = line.split()[0]
    assert note.startswith(f"mine: the liveness check ignores {name}, because its value is not a")


# --- paused peers ---


class Turns(rs.Node):
    """Peer 1 holds a lock until tick 20, by its timer, and peer 2 from then on."""

    def start(self):
        self.holds = self.id == 1
        self.after(20, setattr, self, "holds", self.id == 2)

    @staticmethod
    def invariant(nodes):
        """At most one peer holds the lock."""
        return sum(node.holds for node in nodes) <= 1


class Early(Turns):
    def start(self):
        self.holds = self.id == 1
        self.after(20 if self.id == 1 else 15, setattr, self, "holds", self.id == 2)


class Watchful(Turns):
    @staticmethod
    def invariant(nodes, paused):
        """No paused peer thinks that it holds a lock which another one has."""
        return not (paused == {1} and nodes[0].holds and nodes[1].holds)


@pytest.mark.parametrize("fault", ["10 PAUSE 1 UNTIL 30", "10 SLOW 1 EVERY 7"])
@pytest.mark.parametrize(("node", "tick"), [(Turns, None), (Early, 15), (Watchful, 20)])
def test_a_peer_with_an_overdue_timer_counts_only_in_invariants_taking_paused(node, fault, tick):
    assert verdict("invariant", node, fault, ticks=40).violated_at == tick

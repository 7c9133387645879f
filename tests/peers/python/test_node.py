"""What a node can rely on, and what Ringscope reports of it without being told."""

import pickle
import random
import subprocess
import sys
from textwrap import dedent, indent

import pytest

import ringscope as rs
from ringscope import events
from ringscope.peers.python.loading.code import from_source
from ringscope.simulation.checkpoints import state_hash
from ringscope.simulation.determinism import find_nondeterminism
from ringscope.simulation.scenario.with_node import parse_with_node
from shortcuts import run


def scenario(body, *lines, peers=3, ticks=30):
    """The `body` of the class begins in line 3 of `mine.py`."""
    source = "import ringscope, random, time\nclass Mine(ringscope.Node):\n"
    code = from_source("mine", source + indent(dedent(body).strip(), "    "))
    text = f"MAX_NNB: {peers}\nTICKS: {ticks}\n" + "".join(f"AT {line}\n" for line in lines)
    return parse_with_node(text, "mine", "mine.conf", code)


class SimulatedRun(list):
    on_event = list.append

    def __init__(self, *arguments, **settings):
        self.cluster = run(scenario(*arguments, **settings), observers=[self])
        self.nodes = [runner.node for runner in self.cluster.nodes]

    def of(self, kind, *fields):
        return [
            tuple(getattr(event, name) for name in fields) for event in self if type(event) is kind
        ]


def test_a_message_arrives_in_the_next_tick_as_a_copy_for_each_receiver():
    simulated = SimulatedRun("""
        def start(self):
            if self.id == 1:
                self.send({3, 2}, "note", items=(items := [1]))
                items.append("later")
        def on_note(self, sender, items):
            items.append(self.id)
            self.got = self.now, sender, items
    """)
    assert [node.got for node in simulated.nodes[1:]] == [(1, 1, [1, 2]), (1, 1, [1, 3])]


TIMERS = """
    rung = []
    def start(self):
        for ticks, name in (2, "a"), (5, "a"), (3, "b"), (4, "c"):
            self.after(ticks, self.ring, name)
        self.cancel(self.ring, "c")
    def ring(self, name):
        self.rung.append((self.now, name))
"""


def test_timers_replace_each_other_wait_for_a_paused_peer_and_ignore_its_clock():
    nodes = SimulatedRun(TIMERS, "1 PAUSE 2 UNTIL 9", "1 SKEW 3 BY 100").nodes
    assert [node.rung for node in nodes] == [
        [(3, "b"), (5, "a")], [(9, "b"), (9, "a")], [(103, "b"), (105, "a")],
    ]  # fmt: skip


def test_a_timer_can_cancel_or_replace_another_timer_of_the_same_tick():
    simulated = SimulatedRun("""
        rung = []
        def start(self):
            for name in "abc":
                self.after(2, self.ring, name)
        def ring(self, name):
            self.rung.append((self.now, name))
            if name == "a":
                self.cancel(self.ring, "b")
                self.after(3, self.ring, "c")
    """)
    assert simulated.nodes[0].rung == [(2, "a"), (5, "c")]


def test_only_the_disk_survives_a_crash_and_only_with_keep():
    body = "disk = {'starts': 0}\ndef start(self): self.disk['starts'] += 1"
    simulated = SimulatedRun(body, "5 FAIL 1", "5 FAIL 2", "9 RESTART 1 KEEP", "9 RESTART 2")
    assert [node.disk["starts"] for node in simulated.nodes] == [2, 1, 1]


def test_a_node_sees_joining_peers_and_can_send_while_leaving():
    body = """
        def leave(self): self.send(self.peers, "bye")
        def on_bye(self, sender): self.gone = sender
    """
    simulated = SimulatedRun(body, "5 JOIN 4", "9 LEAVE 2")
    assert (simulated.nodes[0].peers, simulated.nodes[3].gone) == ([1, 2, 3, 4], 2)
    assert simulated.of(events.PeerLeft, "tick", "peer") == [(9, 2)]


def test_changes_of_attributes_are_events():
    changes = SimulatedRun(TIMERS, peers=1).of(events.NodeChanged, "tick", "attributes")
    assert changes == [(0, {"len(rung)": 0}), (3, {"len(rung)": 1}), (5, {"len(rung)": 2})]


# --- members ---


def test_built_in_gossip_maintains_members_for_a_node_without_its_own_list():
    simulated = SimulatedRun("def members_changed(self): self.last = self.members", "5 FAIL 2")
    assert simulated.nodes[0].last == [1, 3]


def holders(node):
    return node.replicas("tea")


def test_indirect_reads_of_members_and_a_members_property_are_detected():
    class Indirect(rs.Node):
        def on_plan(self, sender, plan):
            plan.members = plan.replicas = holders(self)

    assert rs.load(Indirect).membership == "GOSSIP"
    derived = SimulatedRun("@property\ndef members(self): return self.peers")
    assert derived.cluster.snapshot().peers[0].known_by == 2


def test_changes_of_members_and_suspects_are_membership_events():
    simulated = SimulatedRun("""
        def tick(self):
            self.members = {1, 2} if self.id == 1 and 12 <= self.now < 20 else {self.id}
            self.suspects = {2} if self.now == 15 else set()
    """)
    changes = [
        event for event in simulated if isinstance(event, events.MembershipEvent) and event.tick
    ]
    kinds = (
        events.MembersJoined,
        events.MembersSuspected,
        events.MembersTrusted,
        events.MembersRemoved,
    )
    assert changes == [
        kind(tick, [1], [2]) for kind, tick in zip(kinds, (12, 15, 16, 20), strict=True)
    ]


def test_an_early_removal_of_a_live_member_violates_accuracy():
    hasty = scenario("def tick(self): self.members = self.peers[: 3 if self.now < 5 else 2]")
    assert {verdict.name: verdict.violated_at for verdict in rs.judge_run(hasty)}["accuracy"] == 5
    [row] = rs.sweep(hasty, rs.measures.false_alarms, rs.measures.traffic, seeds=[1]).itertuples()
    assert (row.false_removals, row.store_bytes) == (2, None)


# --- clients ---


@pytest.mark.parametrize(
    "write",
    [
        "self.store[key] = value",
        "self.store[key] = (self.now, value)",
        "self.store[key] = {'version': 1, 'value': value}",
        "self.store.update({key: value})",
        "self.store.setdefault(key, value)",
        "self.store = {**self.store, key: value}",
    ],
)
def test_a_write_is_traced_to_its_operation_through_messages_and_timers(write):
    body = f"""
        def create(self, client, key, value): self.send(2, "put", all=(client, key, value))
        def on_put(self, sender, all): self.after(2, self.put, *all)
        def put(self, client, key, value):
            {write}
            self.reply(client)
            self.refuse(client)
    """
    simulated = SimulatedRun(body, "5 CREATE tea green VIA 1")
    assert simulated.of(events.CopyStored, "tick", "peer", "value", "cause") == [
        (8, 2, "green", "write")
    ]
    assert simulated.of(events.ReplicaAnswered, "transaction", "peer", "ok") == [(1, 2, True)]
    assert simulated.of(events.OperationEnded, "tick", "outcome") == [(8, "success")]


def test_a_store_kept_on_disk_survives_a_restart():
    body = """
        def start(self): self.store = self.disk.setdefault("keys", {})
        def create(self, client, key, value): self.store[key] = value
        def read(self, client, key): self.reply(client, self.store.get(key))
    """
    lines = "2 READ tea", "3 CREATE tea green", "5 FAIL 1", "7 RESTART 1 KEEP", "9 READ tea"
    ended = SimulatedRun(body, *lines, peers=1).of(events.OperationEnded, "outcome", "value")
    assert ended == [("failure", None), ("lost", "green"), ("success", "green")]


def test_an_unanswered_operation_times_out_and_an_unhandled_operation_is_rejected():
    simulated = SimulatedRun("def read(self, client, key): pass", "5 READ tea", "6 DELETE tea")
    assert simulated.of(events.OperationEnded, "tick", "outcome") == [(15, "timeout")]
    assert simulated.of(events.ActionRejected, "reason") == [
        ("The node mine has no handler for the operation delete.",)
    ]


# --- errors ---


def test_an_exception_crashes_its_peer_and_is_reported_with_line_and_message():
    simulated = SimulatedRun("""
        def start(self): self.id == 1 and self.send(2, "ask", key="tea")
        def on_ask(self, sender, key):
            return self.store[key]
    """)
    [(text,)] = simulated.of(events.NodeFailed, "text")
    assert text == (
        "mine.py:5: KeyError: 'tea'. Peer 2 crashed in on_ask at tick 1, while it handled "
        "ask(key='tea') from peer 1."
    )
    assert simulated.cluster.live_members() == [1, 3]


def test_an_error_found_after_a_handler_is_reported_for_that_handler_and_its_operation():
    body = "def read(self, client, key): self.disk = None"
    simulated = SimulatedRun(body, "5 READ tea", peers=1)
    assert simulated.of(events.NodeFailed, "line", "handler", "handled") == [
        (3, "read", "operation 1, a read of tea")
    ]


@pytest.mark.parametrize(("count", "crashes"), [(20, []), (21, [(5, 1)])])
def test_a_peer_crashes_if_it_sends_too_many_messages_in_a_tick(count, crashes, monkeypatch):
    monkeypatch.setattr("ringscope.peers.python.runner.MAX_MESSAGES", 20)
    body = f"""
        def start(self): self.after(5, self.flood)
        def flood(self):
            for _ in range({count}): self.send(1, "ping")
        def on_ping(self, sender): pass
    """
    assert SimulatedRun(body, peers=1).of(events.NodeFailed, "tick", "peer") == crashes


def test_a_peer_crashed_by_an_exception_can_be_restarted():
    assert SimulatedRun("def start(self): 1 / self.now", "5 RESTART 2").cluster.live_members() == [
        2
    ]


@pytest.mark.parametrize(
    ("line", "message"),
    [
        pytest.param("while self.now < 5: pass", "this loop has not ended", marks=pytest.mark.slow),
        pytest.param(
            "for one in (items := [1]): items.append(one)",
            "this loop has not ended",
            marks=pytest.mark.slow,
        ),
        pytest.param(
            "while True: self.send([1] * 999, 'ping')",
            "more than 50,000 messages",
            marks=pytest.mark.slow,
        ),
        ("self.send(1, 'ping', all=(n for n in ()))", "cannot be copied"),
        ("self.send(None, 'ping')", "cannot send 'ping' to None; the peers are numbered 1 to 1"),
        ("self.send(1, 'ping', term=1)", "unexpected keyword argument 'term'"),
        ("self.reply('tea')", "'tea' is not a client"),
        ("self.members = {'one'}", "self.members contains 'one'"),
        ("self.members[self.id] = 0", "manage the list yourself"),
        ("{}[object()]", "KeyError: <object object>"),
        pytest.param("self.start()", "RecursionError", marks=pytest.mark.slow),
    ],
)
def test_a_common_mistake_in_a_handler_gets_a_specific_error_message(line, message):
    simulated = SimulatedRun(
        f"def start(self):\n    {line}\ndef on_ping(self, sender): pass", peers=1
    )
    [(file, error)] = simulated.of(events.NodeFailed, "file", "error")
    assert file == "mine.py"
    assert message in error


@pytest.mark.parametrize(
    ("body", "message"),
    [
        ("def start(self) pass", "mine.py:3: SyntaxError"),
        ("x = unknown", "mine.py:3: NameError"),
        ("async def start(self): pass", "mine.py:3: the handler start must return immediately"),
        (
            "def on_tick(self): pass",
            "mine.py:3: on_tick has the name of a message handler.*did you mean tick",
        ),
        ("def store(self): pass", "rename the method store"),
        ("properties = ['speed']", "there is no property 'speed'"),
    ],
)
def test_code_that_cannot_run_is_refused(body, message):
    with pytest.raises(rs.ScenarioError, match=message):
        rs.judge_run(scenario(body))


@pytest.mark.parametrize("check", ["return", "assert"])
def test_an_invariant_is_a_property(check):
    body = f'''
        @staticmethod
        def invariant(nodes):
            """All three run."""
            {check} len(nodes) == 3
    '''
    assert [(verdict.name, verdict.kept) for verdict in rs.judge_run(scenario(body))] == [
        ("code", True), ("invariant", True),
    ]  # fmt: skip
    _, invariant = rs.judge_run(scenario(body, "7 FAIL 2"))
    assert invariant.violated_at == 7
    assert invariant.text.startswith("“All three run”")


# --- the same run every time ---


def test_randomness_from_an_unwatched_source_is_detected():
    source = "__import__('tempfile').mktemp()[-8:]"
    body = f"def tick(self): self.now == 4 and self.send(2, 'n', n={source})\n"
    found = find_nondeterminism(scenario(body + "def on_n(self, sender, n): pass"))
    assert "at tick 4, one run shows peer 1 sending peer 2 n {'n': " in found


def test_self_random_follows_the_seed_and_tracing_changes_nothing():
    chancy = scenario("def tick(self): self.n = len(self.members) / self.random.randrange(40)")
    assert find_nondeterminism(chancy) is None
    hashes = [state_hash(run(chancy, seed, trace=on)) for seed in (1, 2) for on in (True, False)]
    assert hashes[0] == hashes[1] != hashes[2] == hashes[3]


# --- classes of a notebook ---

STEP = 1


class Looping(rs.Node):
    def tick(self):
        while STEP == 0 and self.id == 1:
            pass


@pytest.mark.release
def test_an_endless_loop_in_a_notebook_class_is_stopped(monkeypatch):
    monkeypatch.setitem(globals(), "STEP", 0)
    assert "this loop has not ended" in repr(rs.run(Looping))


def test_a_class_using_global_randomness_is_refused():
    class Dice(rs.Node):
        def start(self):
            self.face = random.random()

    with pytest.raises(rs.ScenarioError, match=r"Dice:\d+: this line uses randomness"):
        rs.run(Dice)


@pytest.mark.slow
def test_code_travels_with_its_scenario_to_another_process():
    class Echo(rs.Node):
        def read(self, client, key):
            self.reply(client, key * STEP)

    class Derived(scenario("def start(self): pass").code.cls):
        pass

    runs = [rs.run(Echo), rs.run(Derived), rs.Run(scenario(TIMERS))]
    command = [sys.executable, "-c", "import pickle, sys; print(pickle.load(sys.stdin.buffer))"]
    assert subprocess.check_output(command, input=pickle.dumps(runs)).decode() == f"{runs}\n"

"""One turn of a user's node, without a network or a cluster around it."""

import pytest

from ringscope import events
from ringscope.peers.python import runner as runner_module
from ringscope.peers.python.clients import NodeClients
from ringscope.peers.python.inspection.feature_use import FeatureUse
from ringscope.peers.python.interruption import copy_at_crash
from ringscope.peers.python.look_view import CellView, LookView, RowView, TimerView
from ringscope.peers.python.looking import look_views
from ringscope.peers.python.runaway import Allowance, Failures
from ringscope.peers.python.runner import NodeRunner
from ringscope.peers.python.values import NodeMessage, pack
from ringscope.peers.ring import Ring
from ringscope.peers.store.coordinator import NEVER
from ringscope.peers.store.messages import QueryRequest

RING = Ring([1, 2, 3], 2)


class Host:
    """A `NodeEnvironment` that runs peer 1 of 3, and records what it does."""

    seed = 1
    peers = range(1, 4)
    is_watched = True
    reports_replies = True
    called = None
    allowance = None

    def __init__(self, code, uses=()):
        self.code = code
        self.node_class = code.cls
        self.features = FeatureUse.of(uses)
        self.events = []
        self.sent = []
        self.errors = []
        self.interruptions = []
        self.crash_points = {}
        self.emit = self.events.append
        self.post = self.sent.append
        self.clients = NodeClients(10, self.emit, waiting={"read"})
        self.failures = Failures(has_limits=True)
        self.runner = NodeRunner(self, 1)
        self.node = self.runner.node

    def clock(self, peer):
        return self.now + 100

    def ring_of(self, members):
        return Ring(members, 2)

    def take_members(self, now, peer, node):
        self.members = now, peer, set(node.members)

    def on_interruption(self, peer, where, remains):
        self.interruptions.append((where, remains))

    def on_error(self, error, is_endless=False):
        self.errors.append(error)

    def turn(self, now, *kinds, ring=RING, transaction=0):
        self.now = now
        inbox = [(2, 1, NodeMessage(kind, (), transaction, pack(kind, {}))) for kind in kinds]
        return self.runner.turn(now, inbox, ring)

    def request(self, now, kind, value=None):
        request = QueryRequest(kind, self.clients.count + 1, "k", value, (0, 0, 0), ())
        return self.runner.start_operation(now, request, value, RING, 2)

    def of(self, kind):
        return [event for event in self.events if type(event) is kind]


@pytest.fixture
def started(load):
    """Return a function that makes a `Host` whose node has had its first turn in tick 0."""

    def started(body, uses=()):
        host = Host(load(body), uses)
        host.turn(0)
        return host

    return started


def test_handlers_run_in_the_order_start_messages_clients_timers_tick(load):
    host = Host(
        load("""
        calls = []
        def __init__(self): self.calls.append("init")
        def start(self): self.after(1, self.calls.append, "timer")
        def members_changed(self): self.calls.append([*self.members])
        def on_ping(self, sender): self.calls.append(sender)
        def update(self, *arguments): self.calls.append(arguments)
        def leave(self): self.calls.append("leave")
        def tick(self): self.calls.append(self.now)
        """)
    )
    assert host.turn(0) == 1
    assert host.request(1, "update", "v") == 1
    host.runner.leave(1, 9)
    host.turn(1, "ping", ring=Ring([3, 1], 2))
    host.turn(2, ring=Ring([1, 3], 2))
    assert host.node.calls == ["init", 100, [1, 3], 2, (1, "k", "v"), "leave", "timer", 101, 102]
    assert host.runner.is_overdue(2)
    assert host.code.cls.calls == []


def test_peer_needs_its_next_turn_when_its_earliest_timer_is_due(started):
    host = started("""
        def start(self):
            for ticks in 7, 3, 5.0:
                self.after(ticks, self.ring, [ticks])
        def ring(self, name): self.cancel(self.ring, [5.0])
    """)
    assert [host.runner.is_overdue(now) for now in (2, 3)] == [False, True]
    assert [host.turn(now) for now in (2, 3, 7)] == [3, 7, NEVER]


def test_timers_with_equal_arguments_of_different_types_do_not_replace_each_other(started):
    host = started("""
        rung = []
        def start(self):
            for ticks, name in (3, 1), (2, True), (4, 1.0), (1, 1.0):
                self.after(ticks, self.ring, name)
        def ring(self, name): self.rung.append(repr(name))
    """)
    host.turn(9)
    assert host.node.rung == ["1.0", "True", "1"]


@pytest.mark.parametrize(
    ("line", "error"),
    [
        ("self.after(0, self.start)", "ValueError: after() needs a whole number"),
        ("self.after(1.5, self.start)", "ValueError: after() needs a whole number"),
        ("self.after(1, None)", "TypeError: after() needs a method"),
        ("self.send(0, 'ping')", "cannot send 'ping' to 0; the peers are numbered 1 to 3"),
        ("self.send([1, 4], 'ping')", "cannot send 'ping' to 4"),
        ("self.send(2, 'pign')", "did you mean 'ping'?"),
        ("self.send(2, 'vote')", "add on_vote("),
        ("self.send(2, 'ping', node=self)", "it contains a node"),
        ("self.reply(0)", "0 is not a client"),
        ("self.reply(2)", "2 is not a client"),
        ("self.refuse(True)", "True is not a client"),
        ("self.members.append(4)", "Ringscope manages self.members"),
        ("self.members = {1}", "write keeps_members = True"),
        ("self.disk = []", "self.disk must be a dict"),
        ("self.store = []", "self.store must be a plain dict"),
        ("raise SystemExit", "SystemExit"),
    ],
)
def test_misuse_of_the_node_interface_crashes_the_peer_and_names_the_line(started, line, error):
    host = started(f"def on_ping(self, sender): {line}\ndef start(self): pass")
    host.request(1, "read")
    host.turn(1, "ping")
    [failed] = host.errors
    assert (failed.tick, failed.file, failed.line, failed.handler) == (1, "mine.py", 3, "on_ping")
    assert error in failed.error
    assert not host.runner.is_running
    assert host.runner.disk == {}


@pytest.mark.parametrize(
    ("line", "is_mistake", "doubts"),
    [
        ("self.cancel(self.ring, 1)", False, 0),
        ("self.cancel(self.ring, [1])", False, 0),
        ("self.cancel(None)", False, 1),
        ("self.cancel(self.ring)", False, 1),
        ("self.after(5, self.ring, x := []); x.append(1); self.cancel(self.ring, x)", True, 0),
        ("return self.steps()", False, 1),
        ("self.kept = self.steps(); return self.kept", False, 0),
        ("self.after(1, self.steps)", True, 0),
        ("self.after(1, lambda: self.steps())", True, 0),
        ("self.after(1, self.empty)", False, 1),
    ],
)
def test_call_without_effect_is_a_mistake_only_if_work_is_surely_lost(
    started, line, is_mistake, doubts
):
    host = started(f"""
        def start(self): {line}
        def ring(self, name): pass
        def steps(self): yield self.id
        async def empty(self): pass
    """)
    host.turn(1)
    assert (bool(host.code.mistake), len(host.code._doubts), host.errors) == (
        is_mistake,
        doubts,
        [],
    )


def test_messages_carry_their_key_and_belong_to_their_operation_until_its_timeout(started):
    host = started("""
        def read(self, client, key): self.on_ping(0)
        def on_ping(self, sender):
            self.send((3, 2), "ping", key="k")
            self.after(2, self.retry)
        def retry(self): self.send(2, "ping", key=5)
    """)
    host.request(1, "read")
    host.turn(1)
    host.turn(3)
    host.clients.expire(11)
    host.turn(11, "ping", transaction=1)
    assert [(by, to, message.keys, message.transaction) for by, to, message in host.sent] == [
        (1, 3, ("k",), 1), (1, 2, ("k",), 1), (1, 2, (), 1), (1, 3, ("k",), 0), (1, 2, ("k",), 0),
    ]  # fmt: skip


@pytest.mark.parametrize(
    ("uses", "replicas", "quorum"), [([], (), 0), (["replicas"], RING.replicas("k"), 2)]
)
def test_operation_has_replicas_and_a_quorum_only_at_a_node_that_uses_the_ring(
    started, uses, replicas, quorum
):
    host = started("def create(self, client, key, value): pass", uses)
    host.request(4, "create", "v")
    assert host.events == [events.OperationStarted(4, 1, "create", "k", "v", 1, replicas, quorum)]


@pytest.mark.parametrize(
    ("kind", "answer", "outcome", "value"),
    [
        ("read", "self.reply(client, 5); self.refuse(client)", "success", "5"),
        ("read", "self.reply(client, '')", "success", ""),
        ("read", "self.reply(client)", "failure", None),
        ("delete", "self.reply(client)", "success", None),
        ("delete", "self.refuse(client)", "failure", None),
    ],
)
def test_first_answer_ends_an_operation_and_a_read_needs_a_value(
    started, kind, answer, outcome, value
):
    host = started(f"def {kind}(self, client, key): {answer}")
    host.request(1, kind)
    host.turn(1)
    assert host.events[1:] == [events.OperationEnded(1, 1, kind, "k", value, 1, outcome, 0, 0)]


def test_write_before_a_reply_counts_for_that_operation(started):
    host = started("""
        def create(self, client, key, value):
            self.disk["data"] = self.data = self.store = {key: value}
            self.after(1, self.finish, client)
        def finish(self, client):
            self.data["other"] = "w"
            self.reply(client)
    """)
    host.request(1, "create", "v")
    host.turn(1)
    host.turn(2)
    assert host.node.store is host.node.data is host.node.disk["data"]
    assert [*host.runner.copies] == ["k", "other"]
    order = [type(event) for event in host.events if type(event) is not events.NodeChanged]
    assert order[-2:] == [events.CopyStored, events.OperationEnded]
    assert host.of(events.OperationEnded)[0].accepted == 1


def test_answer_after_the_timeout_of_a_waiting_operation_is_reported_as_late(started):
    host = started("def read(self, client, key): self.after(20, self.reply, client, 5)")
    host.request(1, "read")
    host.turn(1)
    host.clients.expire(11)
    host.turn(21)
    assert host.events[2:] == [events.OperationAnsweredLate(21, 1, "success", "5")]


def test_peer_is_busy_until_its_clients_are_answered_or_lost(started):
    host = started("def read(self, client, key): pass\ndef leave(self): pass")
    assert host.runner.is_idle
    host.request(1, "read")
    host.turn(1)
    assert not host.runner.is_idle
    host.runner.abort_pending(2)
    assert (host.events[-1].tick, host.events[-1].outcome, host.runner.is_idle) == (2, "lost", True)
    host.runner.leave(2, 9)
    assert not host.runner.is_idle


def test_reads_of_an_invariant_are_not_reported_for_the_next_handler(started):
    host = started("def read(self, client, key): pass")
    host.node.store.get("k")
    host.runner.forget_reads()
    host.request(1, "read")
    host.turn(1)
    assert host.of(events.ReplicaAnswered) == []


def test_node_with_its_own_members_finds_replicas_among_them_and_itself(started):
    host = started(
        "def start(self): self.members[7] = 0; self.found = self.replicas('k')", ["members="]
    )
    assert sorted(host.node.found) == [1, 7]
    assert host.members == (0, 1, {7})


def test_node_without_a_ring_is_its_only_member(load):
    host = Host(load("pass"))
    host.turn(0, ring=None)
    assert (host.node.members, host.node.peers, host.node.replicas("k")) == ([1], [1, 2, 3], [1])


@pytest.mark.parametrize("is_watched", [True, False])
def test_sentences_and_attributes_are_reported_only_in_a_watched_run(load, is_watched):
    host = Host(load("def start(self): self.term = 1; self.say(' '); self.say(' I\\n win ')"))
    host.is_watched = is_watched
    host.turn(2)
    reported = [events.NodeSaid(2, 1, "I win"), events.NodeChanged(2, 1, {"term": 1})]
    assert host.events == (reported if is_watched else [])


def test_handlers_that_were_called_are_recorded(load):
    host = Host(load("def start(self): pass\ndef on_a(self, s): pass\ndef on_b(self, s): pass"))
    host.called = set()
    host.turn(0, "a")
    assert host.called == {host.code.cls.start, host.code.cls.on_a}


@pytest.mark.parametrize(
    "change",
    [
        "self.term = 1",
        "self.disk['term'] = 1",
        "self.store['k'] = 'v'",
        "self.random.random()",
        "self.after(5, self.on_change, 0)",
    ],
)
@pytest.mark.parametrize("held", ["0", "lambda: 0"])
def test_any_change_of_state_changes_the_hash_and_the_fingerprint(started, change, held):
    host = started(f"def start(self): self.held = {held}\ndef on_change(self, sender): {change}")
    runner = host.runner
    before = runner.state_for_hash(), runner.fingerprint()
    host.turn(1)
    assert (runner.state_for_hash(), runner.fingerprint()) == before
    host.turn(2, "change")
    assert runner.state_for_hash() != before[0]
    assert runner.fingerprint() != before[1]


def test_restarted_peer_draws_other_random_numbers(load):
    code = load("def start(self): self.drawn = self.random.random()")
    hosts = [Host(code) for _ in range(3)]
    for host, now in zip(hosts, (0, 0, 5), strict=True):
        host.turn(now)
    assert hosts[0].node.drawn == hosts[1].node.drawn != hosts[2].node.drawn


FLOOD = """
    def on_ping(self, sender):
        for _ in range(self.count):
            self.send([2, 3], "ping")
        self.has_finished = True
"""


@pytest.mark.parametrize(("count", "is_stopped"), [(504, False), (505, True)])
def test_run_stops_at_1000_messages_over_the_allowance(started, count, is_stopped):
    host = started(FLOOD)
    host.allowance = Allowance("messages", 1)
    host.allowance.remaining = 10
    host.node.count = count
    host.turn(1, "ping")
    assert len(host.sent) == (0 if is_stopped else 2 * count)
    assert hasattr(host.node, "has_finished") != is_stopped
    assert host.allowance.remaining == 10 - 2 * count
    if is_stopped:
        assert (host.failures.stop.line, host.failures.stop.handler) == (5, "on_ping")
        assert 'handled 1 incoming "ping"' in host.failures.stop.error
        assert host.turn(2, "ping") == NEVER
        assert len(host.errors) == 1


def test_messages_of_a_peer_that_sent_too_many_are_dropped_but_counted(started, monkeypatch):
    monkeypatch.setattr(runner_module, "MAX_MESSAGES", 4)
    host = started(FLOOD)
    host.allowance = Allowance("messages", 1)
    host.node.count = 9
    host.turn(1, "ping")
    assert (host.sent, host.allowance.remaining, len(host.errors)) == ([], 100_000 - 6, 1)


@pytest.mark.parametrize(
    ("reached", "later", "unsent", "missed"),
    [
        ([], "pass", "b", [3]),
        ([3], "pass", "", []),
        ([], "self.send([1, 2], 'b'); self.send(1, 'a')", "b", [1, 3]),
        ([3], "self.send([], 'b'); self.send(2, 'a'); self.send(1, 'b')", "a", [2]),
        ([3], "self.send(2, 'b')", "", []),
    ],
)
def test_crash_at_a_send_reports_who_got_the_message_and_who_missed_it(
    started, reached, later, unsent, missed
):
    host = started(f"""
        def on_a(self, sender): self.send(1, "b")
        def on_b(self, sender):
            self.disk.update(same=1, changed=1, gone=1)
            self.send(1, "a")
            self.send(2, "b")
            self.store["k"] = "v"
            self.send(3, "b")
            self.disk.update(changed=2, new=self.replicas("k"))
            del self.disk["gone"]
            {later}
        def tick(self): self.last = self.now
    """)
    host.crash_points = {1: lambda peer, kind, targets: reached if targets == [3] else None}
    host.turn(1, "a", "b")
    [(where, remains)] = host.interruptions
    assert where == events.Interruption(
        "on_b", "mine.py:9", "b", [2, *reached], unsent, missed, ["changed", "gone", "new"]
    )
    assert [to for _, to, _ in host.sent] == [1, 1, 2, *reached]
    assert (remains.last, [*host.runner.copies], host.errors) == (100, ["k"], [])
    assert host.runner.disk == {"same": 1, "changed": 1, "gone": 1}
    assert not host.runner.is_running


def test_copy_at_a_crash_shares_only_what_cannot_be_copied(started):
    node = started("""
        def start(self):
            self.log = self.alias = [1]
            self.jobs = {"steps": (n for n in []), "log": self.log, "owner": self}
    """).node
    copy = copy_at_crash(node)
    node.log.append(2)
    assert copy.log == [1]
    assert copy.log is copy.alias is copy.jobs["log"]
    assert copy.jobs["steps"] is node.jobs["steps"]
    assert copy.jobs["owner"] is copy


def view_of(host, now=0, peers=3):
    return look_views([host.runner] * peers, now)[0]


@pytest.mark.parametrize(
    ("longest", "arc"), [(4, None), (5, TimerView("ring(5)", 5, 2))], ids=["short", "long"]
)
def test_longest_timer_of_five_ticks_or_more_is_drawn_as_an_arc(started, longest, arc):
    host = started(f"""
        def start(self):
            self.after({longest}, self.ring, {longest})
            self.after(2, self.ring)
        def ring(self, name=0): pass
    """)
    timers = [TimerView("ring", 2, 0), TimerView(f"ring({longest})", longest, longest - 3)]
    assert view_of(host, now=3) == LookView(arc=arc, timers=timers)


def test_first_eight_timers_and_first_four_lists_are_drawn(started):
    host = started("""
        def start(self):
            self.term = 1
            for ticks in range(12, 2, -1):
                self.after(ticks, print, ticks)
                setattr(self, f"log{ticks}", [ticks])
    """)
    view = view_of(host)
    assert [timer.ticks for timer in view.timers] == [*range(3, 11)]
    assert view.arc.ticks == 10
    assert view.lists == [RowView(f"log{n}", [CellView(0, str(n))]) for n in (12, 11, 10, 9)]


def test_large_groups_get_less_detail_and_then_none(started):
    host = started("def _look_(self): return rs.Look('a', 'red', arrow=2, pointers=[3])")
    assert view_of(host, peers=16).arrows == [2]
    assert view_of(host, peers=17) == LookView(["a"], "red", pointers={3: ""})
    assert len(look_views([host.runner] * 200, 0)) == 200
    assert look_views([host.runner] * 201, 0) == []
    assert look_views([started("pass").runner], 0) == []


@pytest.mark.parametrize(
    ("arguments", "field", "drawn"),
    [
        ("None", "label", []),
        ("self.now", "label", ["104"]),
        (r"'a\n \nb\nc\nd'", "label", ["a", "b", "c"]),
        ("'x' * 25", "label", ["x" * 23 + "…"]),
        ("color=8", "color", "teal"),
        ("arrow=[3, 1, 3]", "arrows", [1, 3]),
        ("pointers={'next': 2, 'last': None, 'finger': 2}", "pointers", {2: "next"}),
        ("title='Log'", "row", RowView("Log", [])),
        ("", "row", None),
        ("cells=range(30)", "row", RowView("", [CellView(n + 1, str(n)) for n in range(6, 30)])),
        ("cells={n: 0 for n in range(30)}", "row",
         RowView("", [CellView(str(n), "0") for n in range(24)])),
        ("cells=[(1, 'x'), ('a', 2), ()]", "row", RowView("", [
            CellView(1, "1", "teal", hint="(1, 'x')"), CellView(2, "a", hint="('a', 2)"),
            CellView(3, "()"),
        ])),
        ("cells=[rs.Cell('x' * 13, 'red', hollow=True, hint=0), rs.Cell(1)]", "row",
         RowView("", [CellView(1, "x" * 11 + "…", "red", True, "0"), CellView(2, "1")])),
    ],
)  # fmt: skip
def test_each_argument_of_a_look_is_drawn_within_its_limits(started, arguments, field, drawn):
    host = started(f"def _look_(self): return rs.Look({arguments})")
    host.turn(1)
    view = view_of(host, now=4)
    assert (view.error, getattr(view, field)) == ("", drawn)


@pytest.mark.parametrize(
    "arguments", ["arrow=0", "arrow=4", "pointers=2", "pointers=''", "cells='ab'", "cells={1}"]
)
def test_invalid_look_is_drawn_as_an_error(started, arguments):
    view = view_of(started(f"def _look_(self): return rs.Look({arguments})"))
    assert view.error.startswith("mine.py:3: ")


def test_look_works_on_copies_of_nested_containers(started):
    host = started("""
        def _look_(self):
            self.disk["votes"][0].append(1)
            return rs.Look(self.votes[0])
    """)
    host.node.votes = host.node.disk["votes"] = [[]]
    assert view_of(host).label == ["[1]"]
    assert host.node.votes == [[]]


def test_crash_point_of_another_peer_interrupts_nothing(started):
    host = started("def on_ping(self, sender): self.send(2, 'ping')")
    host.crash_points = {2: lambda peer, kind, targets: []}
    host.turn(1, "ping")
    assert (len(host.sent), host.interruptions, host.errors) == (1, [], [])


def test_exception_before_a_crash_point_is_an_ordinary_error(started):
    host = started("def on_ping(self, sender): self.send(1 / 0, 'ping')")
    host.crash_points = {1: lambda peer, kind, targets: []}
    host.turn(1, "ping")
    assert [failed.error for failed in host.errors] == ["ZeroDivisionError: division by zero"]
    assert host.interruptions == []

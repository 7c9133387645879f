"""Each reply is recorded as on its way, arrived, lost or late.

The expected values come from a second run that traces all messages, and from *Why?*.
"""

from collections import defaultdict
from random import Random

import pytest
from tests.checking.history.runs import run_of

import ringscope as rs
from ringscope.analysis.runs.engine import RunEngine
from ringscope.analysis.why.facts.store import RoundTally
from ringscope.analysis.why.operation import WhyOperation
from ringscope.analysis.why.store.rounds import RoundTracker
from ringscope.checking.history.message_tracker import MessageTracker
from ringscope.notebook.ring_svg import ring
from ringscope.peers.python.loading.code import from_source
from ringscope.simulation.inputs import RunInputs

#: The replicas of "tea" are peers 4, 5 and 2.
HEAD = "MAX_NNB: 6\nTICKS: 100\nSTARTS_PER_TICK: 6\nAT 30 CREATE tea hot VIA 1\n"
FAULTS = [
    "DROP 0.4", "DROP MESSAGES {reply}", "CUT BETWEEN {via} AND 4,5", "CUT FROM 4,5 TO {via}",
    "PARTITION 1-3 | 4-6", "DELAY 1-7", "DUPLICATE 0.7", "CLOG FROM 4,5 TO {via} UNTIL 78",
    "PAUSE 4 UNTIL 75", "PAUSE {via} UNTIL 75", "SLOW {via} EVERY 3", "FAIL {via}", "FAIL 5",
    "LEAVE 4",
]  # fmt: skip
NETWORK_FAULTS = FAULTS[:8]
REQUESTS = ["READ tea", "UPDATE tea cold", "DELETE tea", "CREATE tea cold", "CREATE milk cold"]

NODE = """
from ringscope import Node

class Store(Node):
    def create(self, client, key, value):
        self.acks = []
        self.send(self.replicas(key), "ask", client=client, key=key)

    def on_ask(self, sender, client, key):
        self.send(sender, "ack", client=client, key=key)

    def on_ack(self, sender, client, key):
        self.acks.append(sender)
        if len(self.acks) == 2:
            NEXT

    def on_put(self, sender, client):
        self.send(sender, "done", client=client)

    def on_done(self, sender, client):
        self.reply(client)
"""


def simulated(text):
    (engine := RunEngine(RunInputs("replies", text, 1), "")).finish()
    return engine


def states_at(operation, tick):
    for tally in reversed(operation.tallies):
        if tally.tick <= tick:
            return dict(zip(tally.replicas or operation.replicas, tally.states, strict=True))
    return dict.fromkeys(operation.replicas, "unsent")


def arrived_at(operation, tick):
    return {peer for peer, state in states_at(operation, tick).items() if state == "arrived"}


@pytest.mark.parametrize(
    ("fault", "expected"),
    [
        ("CUT FROM 4,5 TO 1", ["lost", "lost", "lost", "lost"]),
        ("CLOG FROM 4,5 TO 1 UNTIL 75", ["underway", "underway", "underway", "late"]),
        ("PAUSE 4 UNTIL 75", ["unsent", "unsent", "unsent", "late"]),
        ("FAIL 1", ["underway", "lost", "lost", "lost"]),
        ("DUPLICATE 1", ["underway", "arrived", "arrived", "arrived"]),
    ],
)
def test_state_of_a_reply_follows_the_fault(fault, expected):
    engine = simulated(f"{HEAD}AT 60 READ tea VIA 1\nAT 61 {fault}")
    read = engine.history().operations[1]
    assert [states_at(read, tick)[4] for tick in (61, 62, 70, 80)] == expected
    svg = ring(engine.cluster.snapshot(), "", read).svg
    assert f'data-reply="4" data-delivery="{expected[-1]}"' in svg


def random_scenario(fault, seed):
    """Return a scenario in which competing operations meet one or two faults."""
    random = Random(f"{fault} {seed}")
    via = random.choice([1, 2])
    lines = [f"AT 60 {REQUESTS[seed % len(REQUESTS)]} VIA {via}"]
    lines += [f"AT {random.randint(56, 68)} {request}" for request in random.sample(REQUESTS, 3)]
    for line in [fault, *random.sample(NETWORK_FAULTS, seed % 2)]:
        tick = random.choice([42, 59, 60, 61, 62, 63])
        lines.append(f"AT {tick} {line.format(via=via, reply='reply')}")
    return HEAD + "\n".join(lines)


def check_against_rounds(text):
    rerun = run_of(text)
    (engine := RunEngine(RunInputs.of(rerun.scenario), "")).finish()
    operations, trackers = engine.history().operations, {}
    for tick in rerun.ticks(traced=range(30, 100)):
        for event in tick.events:
            if isinstance(event, rs.events.OperationStarted):
                trackers[event.transaction] = RoundTracker(event)
        for operation in operations[: len(trackers)]:
            tracker = trackers[operation.transaction]
            if operation.started == operation.ended:
                continue
            # A coordinator crashes before it receives the messages of that tick.
            if tick.number <= (operation.ended or 100) - (operation.outcome == "lost"):
                tracker.on_tick(tick)
            counted = {*tracker.rounds[-1].counted_replies()}
            assert arrived_at(operation, tick.number) == counted, (text, tick.number, operation)


@pytest.mark.slow
@pytest.mark.parametrize("fault", FAULTS)
def test_arrived_replies_are_those_that_why_counts_at_every_tick(fault):
    for seed in range(3):
        check_against_rounds(random_scenario(fault, seed))


@pytest.mark.slow
def test_timed_out_creates_of_the_course_test_show_the_number_in_why():
    rerun = run_of("MAX_NNB: 10\nCRUD_TEST: CREATE\nTICKS: 120\nAT 91 DROP 0.3")
    (engine := RunEngine(RunInputs.of(rerun.scenario), "")).finish()
    failed = [view for view in engine.history().operations if view.outcome == "timeout"]
    compared = [
        (arrived_at(view, view.ended), {*fact.replied})
        for view in failed[:4]
        for fact in WhyOperation(view.transaction).answer(rerun).facts
        if isinstance(fact, RoundTally)
    ]
    assert compared
    assert all(drawn == reported for drawn, reported in compared)


def check_against_messages(rerun, kind):
    """Check the last operation, in which each replica sends at most one reply, of this `kind`."""
    (engine := RunEngine(RunInputs.of(rerun.scenario), "")).finish()
    operation, tracker = engine.history().operations[-1], MessageTracker()
    arrivals, senders = defaultdict(list), set()

    def sources(messages):
        wanted = kind, operation.transaction
        return {sent.source for sent in messages if (sent.kind, sent.transaction) == wanted}

    for tick in rerun.ticks(traced=range(60, 100), since=60):
        messages = tracker.on_tick(tick)
        senders |= sources(messages.sent)
        for peer in sources(messages.received):
            arrivals[peer].append(tick.number)
        expected = dict.fromkeys(operation.replicas, "unsent") | dict.fromkeys(senders, "lost")
        expected |= dict.fromkeys(sources(tracker.in_flight.values()), "underway")
        for peer, ticks in arrivals.items():
            expected[peer] = "arrived" if ticks[0] <= operation.ended else "late"
        assert states_at(operation, tick.number) == expected, (tick.number, operation)


@pytest.mark.slow
@pytest.mark.parametrize("fault", FAULTS)
def test_replies_of_a_python_node_agree_with_the_traced_messages(fault):
    node = from_source("mine", NODE.replace("NEXT", "self.reply(client)")).reference
    for via, tick in (1, 61), (2, 62):
        lines = f"AT 60 CREATE tea cold VIA {via}\nAT {tick} {fault.format(via=via, reply='ack')}"
        check_against_messages(run_of(f"NODE: {node}\n{HEAD}{lines}"), "ack")


@pytest.mark.parametrize("via", [1, 2])
@pytest.mark.parametrize(
    ("fault", "state"),
    [("DROP MESSAGES done", "lost"), ("DROP MESSAGES put", "unsent"), ("DUPLICATE 1", "arrived")],
)
def test_second_round_of_a_python_node_replaces_the_first(via, fault, state):
    source = NODE.replace("NEXT", 'self.send(self.replicas(key), "put", client=client)')
    node = from_source("mine", source).reference
    engine = simulated(f"NODE: {node}\n{HEAD}AT 60 CREATE tea cold VIA {via}\nAT 61 {fault}")
    states = states_at(engine.history().operations[1], 99)
    assert [states[4], states[5]] == [state, state]


class OneKind(rs.Node):
    """Requests and replies have the same kind, as in C++ with its own format of messages."""

    def create(self, client, key, value):
        self.send(self.replicas(key), "note", client=client, key=key, value=value)

    def on_note(self, sender, client, key, value):
        if value is not None:
            self.store[key] = value
            self.send(sender, "note", client=client, key=key, value=None)
        elif sender != self.id:
            self.reply(client)


def test_a_coordinators_reply_to_itself_counts_even_if_it_looks_like_its_request():
    run = rs.run("MAX_NNB: 3\nTICKS: 40\nAT 20 CREATE tea green VIA 2", node=OneKind)
    [create] = run.history.operations
    assert create.tallies[-1].states == ("arrived",) * 3

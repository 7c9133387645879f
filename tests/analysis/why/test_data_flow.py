"""The short explanation shows the calls that produced the values of a violation."""

from dataclasses import dataclass, field

import pytest

import ringscope as rs
from ringscope.analysis.why.explanation import SCREEN_WORDS, Explanation, ExplanationStep
from ringscope.analysis.why.facts.code import HandlerRan
from ringscope.analysis.why.scenario_comments import explain_violation
from ringscope.analysis.why.violation import WhyProperty
from ringscope.simulation.inputs import RunInputs


def inputs_of(node, *lines):
    text = "MAX_NNB: 3\nTICKS: 50\n" + "".join(f"AT {line}\n" for line in lines)
    return RunInputs.of(rs.run(text, node=node).scenario)


def printed_calls(node, name, *lines):
    """Return the printed steps by (tick, peer, handler)."""
    explanation = WhyProperty(name).answer(inputs_of(node, *lines).rerun())
    assert all(step.line in explanation.in_full() for step in explanation.steps)
    return {
        (step.tick, peer, step.fact.trigger.handler): step
        for step in explanation.steps
        if isinstance(step.fact, HandlerRan) and step.line in repr(explanation)
        for peer in step.peers
    }


@dataclass(slots=True)
class Book:
    outcomes: dict = field(default_factory=dict)


class Decider(rs.Node):
    """Decides three transactions in each tick, and later decides one of them differently."""

    def start(self):
        self.book = Book()

    def tick(self):
        if self.id == 1:
            if self.now == 9:
                self.send(3, "decide", txn=(2, "b"), outcome="abort")
            for part in "abc":
                self.send(2 + self.now % 2, "decide", txn=(self.now, part), outcome="commit")

    def on_decide(self, sender, txn, outcome):
        self.book.outcomes[txn] = outcome

    @staticmethod
    def invariant(nodes):
        seen = {item for node in nodes for item in node.book.outcomes.items()}
        return len(seen) == len(dict(seen))


@pytest.mark.slow
def test_invariant_over_many_entries_shows_only_the_writes_of_the_violating_entry():
    calls = printed_calls(Decider, "invariant")
    assert [*calls] == [(2, 1, "tick"), (3, 2, "on_decide"), (9, 1, "tick"), (10, 3, "on_decide")]
    entries = {change.entry for step in calls.values() for change in step.fact.changes}
    assert entries == {".outcomes[(2, 'b')]"}


def test_finding_omits_the_details():
    steps = explain_violation(inputs_of(Decider), "invariant").steps
    assert sum("handled decide" in step for step in steps) == 2


class Rumours(rs.Node):
    """Passes a table around the ring. Peer 1 once writes a wrong entry, after many right ones."""

    def start(self):
        self.table = {}

    def tick(self):
        self.table |= {(self.id, self.now, n): f"v{self.id}.{self.now}.{n}" for n in range(9)}
        self.send(self.id % 3 + 1, "table", table=self.table)

    def on_table(self, sender, table):
        self.table |= table

    @staticmethod
    def invariant(nodes):
        return all("v1.1.8" not in node.table.values() for node in nodes if node.id == 3)


@pytest.mark.slow
def test_copied_entry_is_followed_to_its_origin_and_is_listed_before_other_changes():
    calls = printed_calls(Rumours, "invariant")
    assert (1, 1, "tick") in calls
    assert calls[3, 3, "on_table"].fact.changes[0].entry == "[(1, 1, 8)]"


class Cache(rs.Node):
    """Fills its cache from a reply that an invalidation has overtaken."""

    workload = "lin-kv"

    def start(self):
        self.cache, self.rows, self.writing = {}, {}, {}

    def read(self, client, key):
        if key in self.cache:
            self.reply(client, self.cache[key])
        else:
            self.send(1, "get", number=client, key=key)

    def on_get(self, sender, number, key):
        self.send(sender, "row", number=number, key=key, value=self.rows[key])

    def on_row(self, sender, number, key, value):
        self.cache[key] = value
        self.reply(number, value)

    def write(self, client, key, value):
        self.rows[key], self.writing[client] = value, (key, {2, 3})
        self.send([2, 3], "forget", number=client, key=key)
        self.after(4, self.idle)

    def idle(self):
        pass

    def on_forget(self, sender, number, key):
        self.cache.pop(key, None)
        self.send(1, "forgot", number=number)

    def on_forgot(self, sender, number):
        self.writing[number][1].remove(sender)
        if not self.writing[number][1]:
            self.reply(number)


@pytest.mark.slow
def test_stale_value_is_followed_to_its_client_although_it_equals_an_operation_number():
    lines = "2 WRITE x 2 VIA 1", "10 READ x VIA 2", "12 WRITE x 7 VIA 1", "30 READ x VIA 2"
    calls = printed_calls(Cache, "consistency", *lines, "10 DELAY MESSAGE row BY 4")
    assert {(2, 1, "write"), (11, 1, "on_get"), (13, 2, "on_forget"), (16, 2, "on_row")} <= {*calls}
    assert "idle" not in [handler for _, _, handler in calls]
    assert not any(step.suspect for step in calls.values())


class Checkpoints(rs.Node):
    """Empties its log, although a write came after the snapshot."""

    workload = "lin-kv"

    def start(self):
        self.data = self.disk.get("snapshot", {}) | dict(self.disk.setdefault("log", []))
        if (self.id, self.now) == (1, 0):
            self.after(10, self.save, dict(self.data))

    def save(self, snapshot):
        self.disk.update(snapshot=snapshot, log=[])

    def write(self, client, key, value):
        self.disk["log"].append((key, value))
        self.data[key] = value
        self.reply(client)

    def read(self, client, key):
        self.reply(client, self.data.get(key))


def test_value_lost_in_a_restart_is_followed_to_the_call_that_removed_it_from_the_disk():
    lines = "5 WRITE x 4 VIA 1", "20 FAIL 1", "22 RESTART 1 KEEP", "30 READ x VIA 1"
    calls = printed_calls(Checkpoints, "consistency", *lines)
    assert [*calls] == [(5, 1, "write"), (10, 1, "save"), (22, 1, "start"), (30, 1, "read")]


class Collector(rs.Node):
    """Frees one object in each tick, and later uses one of them."""

    def start(self):
        self.objects = {f"o{number}": "data" for number in range(50)}

    def tick(self):
        if self.id == 1:
            self.send(2, "free", name=f"o{self.now}")
        if (self.id, self.now) == (3, 20):
            self.send(2, "use", name="o4")

    def on_free(self, sender, name):
        del self.objects[name]

    def on_use(self, sender, name):
        assert name in self.objects


def test_failed_assert_shows_the_last_write_of_the_entry_that_it_read():
    calls = printed_calls(Collector, "code")
    assert [*calls] == [(4, 1, "tick"), (5, 2, "on_free"), (20, 3, "tick"), (21, 2, "on_use")]


class Ignorer(rs.Node):
    """Peer 3 ignores a new setting."""

    def start(self):
        self.setting = "old"

    def tick(self):
        if (self.id, self.now) == (1, 5):
            self.send(self.peers, "set", setting="new")

    def on_set(self, sender, setting):
        if self.id != 3:
            self.setting = setting

    @staticmethod
    def invariant(nodes):
        return len({node.setting for node in nodes}) == 1


def test_call_without_effect_is_shown_if_it_ignored_the_write():
    assert (6, 3, "on_set") in printed_calls(Ignorer, "invariant")


class Outbox(rs.Node):
    """Stops repeating a message as soon as any peer has acknowledged it."""

    recovers_within = 30

    def start(self):
        self.got = set()
        for number in range(1, 5) if self.id == 1 else ():
            self.after(5 * number, self.push, number)

    def push(self, number):
        self.send(self.peers, "item", number=number)
        self.after(4, self.push, number)

    def on_item(self, sender, number):
        self.got.add(number)
        self.send(sender, "ack", number=number)

    def on_ack(self, sender, number):
        self.cancel(self.push, number)

    @staticmethod
    def eventually_always(nodes):
        return all(len(node.got) == 4 for node in nodes)


@pytest.mark.slow
def test_stuck_run_shows_the_call_that_ended_the_recovery_from_a_lost_message():
    calls = printed_calls(Outbox, "eventually", "5 CUT FROM 1 TO 2 UNTIL 6")
    assert (5, 1, "push") in calls
    assert calls[7, 1, "on_ack"].fact.cancelled == ("push",)


class Mailroom(rs.Node):
    """Stores a parcel, and passes it on in `tick`. Peer 2 breaks its seal."""

    def start(self):
        self.inbox, self.complained = [True] * (self.id == 1), False

    def on_parcel(self, sender, sealed):
        if self.id == 2:
            sealed = False
        self.inbox.append(sealed)

    def tick(self):
        if self.inbox and self.now == 5 * self.id:
            if self.id == 3:
                self.complained = not self.inbox.pop()
            else:
                self.send(self.id + 1, "parcel", sealed=self.inbox.pop())

    @staticmethod
    def invariant(nodes):
        return not any(node.complained for node in nodes)


def test_stored_message_is_followed_to_its_sender_and_to_the_write_that_the_sender_read():
    calls = printed_calls(Mailroom, "invariant")
    assert {(6, 2, "on_parcel"), (10, 2, "tick"), (11, 3, "on_parcel"), (15, 3, "tick")} <= {*calls}


class Guests(rs.Node):
    """Forgets a ban that arrives before the invitation."""

    def start(self):
        self.guests = {}

    def tick(self):
        if self.id == 1 and self.now in (3, 5):
            self.send([2, 3], "invite" if self.now == 3 else "ban", name="eve")

    def on_invite(self, sender, name):
        self.guests.setdefault(name, self.now)

    def on_ban(self, sender, name):
        if name in self.guests:
            self.guests[name] = 0

    @staticmethod
    def invariant(nodes):
        return all(node.guests.get("eve", 0) < 6 for node in nodes)


def test_call_that_skipped_a_write_is_shown_with_the_sender_of_the_message_that_it_overtook():
    calls = printed_calls(Guests, "invariant", "3 DELAY 5 FROM 1 TO 2 UNTIL 4")
    assert {(3, 1, "tick"), (6, 2, "on_ban"), (9, 2, "on_invite")} <= {*calls}


class Auction(rs.Node):
    """Peer 2 picks a winner in round 2. Peer 3 misses that bid, and picks another in round 9."""

    def start(self):
        self.rounds, self.winner = {"lot": 0}, None

    def tick(self):
        for peer, lucky in ((2, 2), (3, 9)) if self.id == 1 else ():
            self.send(peer, "bid", number=self.now, is_high=self.now == lucky)

    def on_bid(self, sender, number, is_high):
        self.rounds["lot"] = number
        if is_high:
            self.winner = number

    @staticmethod
    def invariant(nodes):
        return len({node.winner for node in nodes} - {None}) < 2


def test_disagreement_shows_how_the_other_peer_ended_the_round_of_the_first_decision():
    assert (3, 3, "on_bid") in printed_calls(Auction, "invariant")


class Counter(rs.Node):
    """Peer 1 serves only the first customer in its queue."""

    recovers_within = 30

    def start(self):
        self.queue, self.served = [], self.id == 1

    def tick(self):
        if self.now == self.id > 1:
            self.send(1, "order")
        if (self.id, self.now) == (1, 9):
            self.send(self.queue.pop(0), "meal")

    def on_order(self, sender):
        self.queue.append(sender)

    def on_meal(self, sender):
        self.served = True

    @staticmethod
    def eventually_always(nodes):
        return all(node.served for node in nodes)


def test_stuck_request_is_followed_to_the_last_call_that_used_its_queue():
    assert {(4, 1, "on_order"), (9, 1, "tick")} <= {*printed_calls(Counter, "eventually")}


class Till(rs.Node):
    """Peer 2 adds up payments, but ignores the one that comes during a pause."""

    def start(self):
        self.total = self.opens = 0

    def tick(self):
        if self.id == 1:
            self.send(2, "pay", amount=10)
        if self.id == 3 and self.now in (3, 7):
            self.send(2, "pause", until=6 if self.now == 3 else 0)

    def on_pause(self, sender, until):
        self.opens = until

    def on_pay(self, sender, amount):
        if self.now >= self.opens:
            self.total += amount

    @staticmethod
    def invariant(nodes):
        return all(node.total < 100 for node in nodes)


def test_sum_shows_an_ignored_message_and_the_write_that_made_the_handler_ignore_it():
    calls = printed_calls(Till, "invariant")
    assert {(3, 3, "tick"), (4, 2, "on_pause"), (5, 2, "on_pay")} <= {*calls}


class Stamps(rs.Node):
    """Collects five stamps. Two of the requests pass a handler that writes nothing."""

    def start(self):
        self.stamps = set()
        if self.id == 1:
            self.send(2, "ask")

    def on_ask(self, sender):
        self.send(1, "stamp")

    def on_stamp(self, sender):
        self.stamps.add(self.now)
        self.send(2, {1: "check", 2: "sign"}.get(len(self.stamps), "ask"))

    def on_check(self, sender):
        self.send(3, "ask")

    def on_sign(self, sender):
        self.send(3, "ask")

    @staticmethod
    def invariant(nodes):
        return not any({2, 5, 8, 10, 12} <= node.stamps for node in nodes)


def test_long_story_shows_the_call_between_two_shown_messages():
    assert {(3, 2, "on_check"), (6, 2, "on_sign")} <= {*printed_calls(Stamps, "invariant")}


def test_word_limit_hides_no_essential_step_root_cause_or_effect():
    long = "word " * SCREEN_WORDS
    steps = [
        ExplanationStep(1, (), "root", long),
        ExplanationStep(2, (), "cause", long, importance="essential"),
        ExplanationStep(3, (), "cause", long),
        ExplanationStep(4, (), "effect", long),
    ]
    printed = repr(Explanation("Why?", "Because.", steps))
    assert [step.tick for step in steps if step.line in printed] == [1, 2, 4]


class AlternatingBit(rs.Node):
    """Peer 1 takes any acknowledgement for that of its current item."""

    def start(self):
        self.bit, self.next, self.got = 0, 0, []
        if self.id == 1:
            self.after(1, self.transmit)

    def transmit(self):
        self.send(2, "data", bit=self.bit, item=self.next)
        self.after(5, self.transmit)

    def on_data(self, sender, bit, item):
        if bit == self.bit:
            self.got.append(item)
            self.bit = 1 - self.bit
        self.send(sender, "ack", bit=bit)

    def on_ack(self, sender, bit):
        self.bit, self.next = 1 - self.bit, self.next + 1

    @staticmethod
    def invariant(nodes):
        return all(node.got == list(range(len(node.got))) for node in nodes)


def test_the_write_between_two_shown_writes_of_a_variable_is_shown():
    calls = printed_calls(AlternatingBit, "invariant", "6 CLOG FROM 2 TO 1 UNTIL 12")
    assert [tick for tick, _, handler in calls if handler == "on_ack"] == [12, 13, 18]

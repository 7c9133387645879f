"""A wrong answer, a false invariant and a stuck peer are followed to where they began."""

from collections import Counter
from pathlib import Path

import pytest
from tests.analysis.why.observed import SimulatedRun
from tests.analysis.why.random_questions import false_facts

import ringscope as rs
from ringscope import hunt
from ringscope.analysis.search.schedules import RandomSchedules
from ringscope.analysis.why.facts.code import HandlerRan, PeerWaits, Sending, StateChange, Trigger
from ringscope.analysis.why.facts.messages import MessagesMissed
from ringscope.analysis.why.nodes.state import differences
from ringscope.analysis.why.nodes.story import STEPS
from ringscope.analysis.why.operation import WhyOperation
from ringscope.analysis.why.scenario_comments import explain_violation
from ringscope.analysis.why.violation import WhyProperty
from ringscope.peers.python.loading.code import from_source
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario.with_node import parse_with_node

#: Viewstamped Replication, in which a backup takes the log of any `start_view` of its own view.
VIEWSTAMPED = (Path(__file__).with_name("cases") / "viewstamped.py").read_text("utf-8")
DUPLICATE = "AT 5 DUPLICATE MESSAGE start_view AFTER 30 FROM 2 TO 3"
LATE_COPY = f"""MAX_NNB: 3
TICKS: 150
AT 5 PARTITION 1 UNTIL 50
{DUPLICATE}
AT 35 WRITE x 1 VIA 2
AT 40 CUT FROM 2 TO OTHERS
AT 110 READ x VIA 3
"""


def calls(explanation):
    return [step for step in explanation.steps if isinstance(step.fact, HandlerRan)]


def inputs_of(node, *lines):
    text = "MAX_NNB: 3\nTICKS: 120\n" + "".join(f"AT {line}\n" for line in lines)
    return RunInputs.of(rs.run(text, node=node).scenario)


@pytest.mark.slow
@pytest.mark.parametrize("query", [WhyProperty("consistency"), WhyOperation(2)])
def test_late_duplicate_message_that_wipes_a_log_is_marked_as_suspicious(query):
    run = RunInputs.of(parse_with_node(LATE_COPY, "", "", from_source("vr", VIEWSTAMPED)))
    explanation = query.answer(run.rerun())
    [wipe] = (step for step in calls(explanation) if step.fact.trigger.is_copy)
    assert (wipe.tick, wipe.fact.trigger.sent, wipe.fact.changes[0].how) == (55, 24, "cut")
    handler, _, line = wipe.suspect.partition(", vr.py:")
    assert (handler, "log=log" in VIEWSTAMPED.splitlines()[int(line) - 1]) == (
        "on_start_view → enter",
        True,
    )
    before = [step.fact for step in calls(explanation) if step.tick < wipe.tick]
    assert any(fact.answers for fact in before)
    assert any(change.new == wipe.fact.changes[0].old for fact in before for change in fact.changes)
    assert wipe.fact.unusual.reasons == ("copy",)
    assert DUPLICATE in explanation.without
    assert len(calls(explanation)) <= STEPS
    assert [step for step in explanation.steps if step.suspect] == [wipe]


class Turnstile(rs.Node):
    """Enters in the tick of its start, and remembers nothing."""

    def start(self):
        self.state, self.entered = "released", []

    def tick(self):
        if self.id == 1 or (self.id == 2 and self.now > 25 and not self.entered):
            self.state = "held"
        self.entered = [*self.entered[:1]] or [self.now]

    @staticmethod
    def invariant(nodes):
        """At most one peer is inside."""
        return sum(node.state == "held" for node in nodes) <= 1


@pytest.mark.slow
def test_restart_step_shows_the_lost_state_but_not_later_changes_in_the_tick():
    run = inputs_of(Turnstile, "20 FAIL 2", "29 RESTART 2")
    explanation = WhyProperty("invariant").answer(run.rerun())
    start, tick = (
        step.fact for step in calls(explanation) if (step.tick, step.peers) == (29, (2,))
    )
    assert start.trigger.is_restart
    assert start.changes == (StateChange("cut", "entered", old="0"),)
    assert StateChange("changed", "state", "", "'released'", "'held'") in tick.changes
    assert not [*false_facts(explanation, SimulatedRun(run), Counter())]


def test_finding_of_a_violated_invariant_includes_the_values_and_steps():
    run = inputs_of(Turnstile, "20 FAIL 2", "29 RESTART 2")
    steps = explain_violation(run, "invariant").steps
    assert "> Tick 29: Peers 1 and 2 have state = 'held'." in steps
    assert any("Peer 2 ran start after the restart: lost 0 from entered" in line for line in steps)


class Asking(rs.Node):
    """Asks peer 1 once, which replies only until its first restart."""

    def start(self):
        self.is_new = self.now == 0

    def read(self, client, key):
        self.send(1, "ask", client=client)

    def on_ask(self, sender, client):
        if self.is_new:
            self.refuse(client)


def test_stuck_peer_is_shown_with_the_awaited_peers_and_no_pending_timer():
    run = inputs_of(Asking, "5 FAIL 1", "6 RESTART 1", "90 READ k VIA 2")
    explanation = WhyProperty("progress").answer(run.rerun())
    [waits] = (step.fact for step in explanation.steps if isinstance(step.fact, PeerWaits))
    assert (waits.peers, waits.awaited, waits.name, waits.timers) == ((2,), [1], "ask", [])
    [ignored] = (step for step in calls(explanation) if step.fact.trigger.handler == "on_ask")
    assert ignored.fact.kept == (("is_new", "False"),)
    assert not [*false_facts(explanation, SimulatedRun(run), Counter())]


@pytest.mark.parametrize(
    ("old", "new", "clause"),
    [
        ([1], [1, 2, 3], "appended 2, 3 to x"),
        ([1, 2, 3], [1], "removed 2, 3 from x"),
        ([1, 2, 3], [2, 3], "removed 1 from x"),
        ([1, 2, 3], [1, 5, 3], "replaced 2 with 5 in x"),
        (frozenset({1}), frozenset({1, 2}), "added 2 to x"),
        ({"a": {"b": 1}}, {"a": {"b": 2}}, "changed x['a']['b'] from 1 to 2"),
        ({"a": 1}, {}, "deleted x['a'] (it was 1)"),
    ],
)
def test_state_change_text_omits_the_unchanged_parts(old, new, clause):
    fact = HandlerRan(0, (1,), Trigger("tick"), (*differences({"x": old}, {"x": new}),))
    assert fact.text == f"Peer 1 ran tick: {clause} and sent nothing."


class Archive(rs.Node):
    """Peer 1 compacts its log and tells peer 2, once; a restart loads the store from the disk."""

    def start(self):
        self.log, self.offset, self.told = ["a", "b", "c"], 0, False
        self.store.update(self.disk.setdefault("saved", {"k": "v"}))

    def tick(self):
        if (self.id, self.now) == (1, 10):
            self.log, self.offset = self.log[2:], 2
        if (self.id, self.now) == (1, 12):
            self.send(2, "news")
        if self.now == 30:
            self.is_late = not self.told

    def on_news(self, sender):
        self.told = True

    @staticmethod
    def invariant(nodes):
        """Peer 2 is told in time."""
        return not any(getattr(node, "is_late", False) for node in nodes if node.id == 2)


@pytest.mark.slow
def test_explanation_shows_the_missed_message_and_flags_no_compaction_or_reload():
    run = inputs_of(Archive, "11 FAIL 2", "14 RESTART 2 KEEP")
    explanation = WhyProperty("invariant").answer(run.rerun())
    by_tick = {step.tick: step.fact for step in calls(explanation)}
    assert [change.name for change in by_tick[10].changes] == ["log", "offset"]
    assert by_tick[10].unusual is None
    assert (by_tick[14].trigger.is_restart, by_tick[14].changes) == (True, ())
    [missed] = (step.fact for step in explanation.steps if isinstance(step.fact, MessagesMissed))
    assert (missed.names, by_tick[12].sendings[0].name) == (("news",), "news")
    assert not [*false_facts(explanation, SimulatedRun(run), Counter())]


class Mirror(rs.Node):
    """Peer 1 confirms a write at once, and sends it to the others in the next tick."""

    def create(self, client, key, value):
        self.store[key] = value
        self.reply(client)

    def tick(self):
        if self.now == 11:
            for key, value in self.store.items():
                self.send(2, "copy", key=key, value=value)

    def on_copy(self, sender, key, value):
        self.store[key] = value

    def read(self, client, key):
        self.reply(client, self.store[key]) if key in self.store else self.refuse(client)


@pytest.mark.parametrize("query", [WhyProperty("consistency"), WhyOperation(2)])
def test_background_message_lost_by_a_root_cause_is_a_step(query):
    run = inputs_of(Mirror, "10 CREATE k v VIA 1", "11 CUT FROM 1 TO 2 UNTIL 12", "20 READ k VIA 2")
    steps = query.answer(run.rerun()).steps
    assert [step.fact.names for step in steps if isinstance(step.fact, MessagesMissed)] == [
        ("copy",)
    ]


class Saver(rs.Node):
    """Its disk shares containers with its attributes and its store, but only at times."""

    def start(self):
        self.disk.update(history=["a"], data={})
        self.log = self.disk["log"] = []

    def tick(self):
        if self.now == 5:
            self.draft = self.disk["history"] = ["b"]
            self.disk["data"] = self.store
            self.log.append(1)
        if self.now == 6:
            self.draft, self.log = ["c"], [1, 2]

    @staticmethod
    def invariant(nodes):
        """Logs are short."""
        return all(len(node.log) < 2 for node in nodes)


def test_aliasing_a_disk_entry_with_an_attribute_reports_no_spurious_changes():
    run = inputs_of(Saver)
    explanation = WhyProperty("invariant").answer(run.rerun())
    assert {
        step.tick: {c.name: c.how for c in step.fact.changes} for step in calls(explanation)
    } == {
        0: {"disk['history']": "set", "disk['data']": "set", "log": "set"},
        5: {"disk['history']": "replaced", "draft": "set", "log": "appended"},
        6: {"draft": "replaced", "log": "appended"},
    }
    assert not [*false_facts(explanation, SimulatedRun(run), Counter())]


class Acceptor(rs.Node):
    """Takes a vote of any epoch, while a timer idles."""

    def start(self):
        self.epoch, self.role, self.leader, self.votes = 2, "backup", 1, {0: (2, "new")}
        self.idle()

    def idle(self):
        self.after(2, self.idle)

    def tick(self):
        if (self.id, self.now) == (1, 30):
            self.send(2, "vote", epoch=1)

    def on_vote(self, sender, epoch):
        if self.role != "leader":
            self.votes[0] = epoch, "old"

    @staticmethod
    def invariant(nodes):
        """The vote stays."""
        return all(node.votes[0][1] == "new" for node in nodes)


def test_stale_vote_that_overwrites_a_newer_vote_is_shown_with_the_unchecked_epoch():
    run = inputs_of(Acceptor)
    explanation = WhyProperty("invariant").answer(run.rerun())
    vote = calls(explanation)[-1].fact
    assert vote.kept == (("epoch", "2"), ("role", "'backup'"))
    assert (vote.unusual.reasons, vote.unusual.place) == (("stale", "lowers"), "votes[0]")
    assert [step.fact.trigger.handler for step in calls(explanation)].count("idle") == 1
    assert not [*false_facts(explanation, SimulatedRun(run), Counter())]


class Deaf(rs.Node):
    """Ignores the replies that it waits for; alone it would not even get one."""

    def create(self, client, key, value):
        self.send([peer for peer in self.peers if peer != self.id], "ask")

    def on_ask(self, sender):
        self.send(sender, "yes")

    def on_yes(self, sender):
        pass


@pytest.mark.slow
def test_shrinking_a_never_answered_finding_keeps_the_peers_that_show_the_cause():
    found = next(hunt(RandomSchedules(inputs_of(Deaf).scenario)))
    assert found.broken.kind == "never-answered"
    assert "MAX_NNB: 3\n" in found.conf
    assert "handled yes" in found.conf


LOG = "[(1, 'tea'), (2, 'milk')]"


def sentence(got, *sent, changes=()):
    trigger = Trigger("on_a", 2, "a", name="a", fields=(("log", got),))
    sendings = tuple(Sending("b", "b", (3,), (field,)) for field in sent)
    return HandlerRan(0, (1,), trigger, changes, sendings).text


def test_long_value_is_printed_once_and_then_referred_to():
    text = sentence(LOG, ("log", LOG), ("news", LOG), changes=(StateChange("set", "x", new=LOG),))
    assert text.count(LOG) == 1
    assert "set x to the same log" in text
    assert "b(log=the same) to peer 3 and b(news=the same log) to peer 3" in text


@pytest.mark.parametrize(
    "text",
    [
        sentence(LOG, ("log", "[]"), ("log", LOG)),
        sentence("[1, 2]", ("log", "[1, 2]")),
        sentence(f"{LOG[:-2]}…", ("log", f"{LOG[:-2]}…")),
        sentence(f"[{'1, ' * 39}1]", ("log", f"[{'1, ' * 39}1]")),
        sentence(LOG, ("note", repr(f"log={LOG}"))),
        sentence(LOG, changes=(StateChange("stored", "store", "k", new=LOG),)),
    ],
    ids=["another between", "short", "cut", "cut in its message", "inside a text", "quoted"],
)
def test_a_value_is_repeated_where_a_reference_would_mislead(text):
    assert "the same" not in text

"""Durability is violated when an acknowledged write is gone for good, and only then."""

from collections import Counter

import pytest
from tests.checking.history.verdicts import status, verdicts

import ringscope as rs
from models.disks import compare, story
from ringscope.checking.properties import new_monitor
from ringscope.simulation.scenario import parse_scenario
from ringscope.simulation.scenario.rules import NEWEST_RULES
from shortcuts import run

OUTAGE = "30 CREATE k v; 50 FAIL 1; 50 FAIL 2; 50 FAIL 3"
WIPED = f"{OUTAGE}; 55 RESTART 1; 55 RESTART 2; 55 RESTART 3"
KEPT = f"{OUTAGE}; 55 RESTART 1 KEEP; 55 RESTART 2 KEEP; 55 RESTART 3 KEEP"
ALL_RULES = [f"RULES: {rules}\n" for rules in range(6, NEWEST_RULES + 1)]


def durability(*arguments, **options):
    return verdicts(*arguments, **options)["durability"]


# --- disks ----------------------------------------------------------------------------------------


@pytest.mark.parametrize("rules", ALL_RULES)
def test_a_write_is_lost_with_the_last_disk(rules):
    kept, wiped = (durability(timeline, ticks=60, head=rules) for timeline in (KEPT, WIPED))
    assert (kept.standing, kept.violated_at) == ("holds", None)
    assert (wiped.standing, wiped.violated_at, wiped.key) == ("violated", 55, "k")
    assert "acknowledged at tick 34, but it is lost. No peer has had it since tick 55" in wiped.text


def test_durability_is_open_while_only_crashed_peers_have_a_write_and_suggests_a_fix():
    text = "MAX_NNB: 3\nTICKS: 90\n" + "".join(f"AT {line}\n" for line in OUTAGE.split("; "))
    scenario = parse_scenario(f"{text}AT 55 RESTART 1\n", "outage")
    monitor, observers = new_monitor(scenario, only="durability")
    run(scenario, observers=observers)
    last = monitor.changes[-1]
    assert (last.standing, last.kind, last.peers) == ("open", "missing-write", (2, 3))
    assert [fix.line for fix in last.cures] == ["RESTART 2 KEEP"]
    assert "crashed peers 2 and 3" in last.text
    assert status("durability", f"{OUTAGE}; 55 RESTART 1; 60 RESTART 2 KEEP") == "holds"


@pytest.mark.parametrize(
    ("then", "expected"),
    [
        ("60 FORGET 3", "not yet decided"),
        ("60 FORGET 3; 70 RESTART 3 KEEP", "holds"),
        ("60 FORGET 3; 70 RESTART 3", "violated"),
    ],
)
def test_a_forgotten_peer_still_has_its_disk(then, expected):
    assert status("durability", f"{OUTAGE}; 55 RESTART 1; 55 RESTART 2; {then}") == expected


def test_a_peer_that_has_left_has_no_disk():
    assert status("durability", "30 CREATE k v; 50 LEAVE 1", peers=1) == "violated"
    assert status("durability", "30 CREATE k v; 50 FAIL 1", peers=1) == "not yet decided"


@pytest.mark.parametrize(("last", "expected"), [("DELETE k", "holds"), ("UPDATE k w", "violated")])
def test_a_key_without_any_copy_is_lost_unless_it_was_deleted(last, expected):
    assert status("durability", WIPED.replace(";", f"; 40 {last};", 1), ticks=70) == expected


@pytest.mark.parametrize(("keep", "expected"), [("", "holds"), ("KEEP", "violated")])
def test_a_delete_is_lost_when_the_old_value_is_back(keep, expected):
    timeline = f"30 CREATE k v; 36 FAIL 2; 36 DELETE k VIA 1; 80 RESTART 2 {keep}"
    assert status("durability", timeline, head="STORE: CASE-4\n") == expected


def test_writing_the_same_value_again_does_not_undo_a_loss():
    assert status("durability", f"{WIPED}; 120 CREATE k v") == "violated"


# --- which write may follow which -----------------------------------------------------------------


@pytest.mark.parametrize("rules", ALL_RULES)
@pytest.mark.parametrize(("fast", "expected"), [(123, "violated"), (136, "holds"), (150, "holds")])
def test_write_may_not_be_replaced_by_an_earlier_write_with_a_higher_version(rules, fast, expected):
    split = "30 CREATE k v; 40 SKEW 1 BY 50; 50 PARTITION 1,2 | 3,4 UNTIL 160"
    timeline = f"{split}; {fast} UPDATE k fast VIA 1; 140 UPDATE k right VIA 3"
    assert status("durability", timeline, peers=4, ticks=220, head=rules) == expected


@pytest.mark.parametrize(("lost", "expected"), [("", "violated"), ("133 FAIL 1", "holds")])
def test_a_write_without_an_answer_may_take_effect_at_any_time(lost, expected):
    split = "30 CREATE k v; 40 SKEW 1 BY 50; 50 PARTITION 1,2 | 3,4 UNTIL 160"
    timeline = f"{split}; 130 UPDATE k fast VIA 1; {lost}; 140 UPDATE k right VIA 3"
    assert status("durability", timeline, peers=4, ticks=220) == expected


# --- messages -------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("fault", "meanwhile", "in_the_end"),
    [
        ("CLOG FROM 1 TO OTHERS UNTIL 70", "not yet decided", "holds"),
        ("DELAY MESSAGES write BY 40 UNTIL 34", "not yet decided", "holds"),
        ("CUT FROM 1 TO OTHERS UNTIL 70", "violated", "violated"),
    ],
)
def test_write_held_only_in_messages_in_flight_is_not_yet_lost(fault, meanwhile, in_the_end):
    timeline = f"30 CREATE k v VIA 1; 32 {fault}; 34 FAIL 1; 35 RESTART 1"
    head = "STORE: CASE-6\nT_FAIL: 100\nT_CLEANUP: 200\n"  # it confirms a write when it sends it
    assert status("durability", timeline, ticks=70, head=head) == meanwhile
    last = durability(timeline, head=head)
    assert (last.status, last.violated_at is None) == (in_the_end, in_the_end == "holds")


# --- users' nodes ---------------------------------------------------------------------------------


class Volatile(rs.Node):
    properties = ("durability",)

    def create(self, client, key, value):
        self.store[key] = value
        self.reply(client)


class Saving(Volatile):
    """Reads its disk only long after its start."""

    def start(self):
        self.after(120, self.load)

    def load(self):
        self.store.update(self.disk)

    def create(self, client, key, value):
        self.disk[key] = value
        super().create(client, key, value)


class Follower(Volatile):
    """The others apply a write only long after the first peer has acknowledged it."""

    lag = 20

    def create(self, client, key, value):
        super().create(client, key, value)
        self.send(self.peers, "append", key=key, value=value)

    def on_append(self, sender, key, value):
        self.after(self.lag, self.apply, key, value)

    def apply(self, key, value):
        self.store[key] = value


@pytest.mark.parametrize(
    ("node", "then", "expected"),
    [
        (Volatile, "", "violated"),
        (Volatile, "40 RESTART 1 KEEP", "violated"),
        (Follower, "", "holds"),
        (Saving, "", "not yet decided"),
        (Saving, "40 RESTART 1 KEEP", "holds"),
        (Saving, "40 RESTART 1 KEEP; 42 FAIL 1", "not yet decided"),
        (Saving, "35 FAIL 2; 35 FAIL 3; 40 RESTART 1; 40 RESTART 2", "not yet decided"),
        (Saving, "35 FAIL 2; 35 FAIL 3; 40 RESTART 1; 40 RESTART 2; 40 RESTART 3", "violated"),
    ],
)
def test_node_has_time_to_recover_a_write_from_its_disk_or_log(node, then, expected):
    last = durability(f"30 CREATE k v VIA 1; 35 FAIL 1; {then}", node)
    assert (last.status, last.violated_at is None) == (expected, expected != "violated")


@pytest.mark.parametrize(("within", "violated_at"), [(None, 91), (100, None)])
def test_late_recovery_violates_durability_only_until_the_write_is_back(within, violated_at):
    node = type("Late", (Follower,), {"lag": 80, "recovers_within": within})
    last = durability("30 CREATE k v VIA 1; 35 FAIL 1; 40 RESTART 1", node)
    assert (last.standing, last.violated_at) == ("holds", violated_at)


def test_nodes_without_disks_lose_a_write_as_soon_as_all_are_down():
    assert durability(OUTAGE, Volatile).violated_at == 51


# --- against the real disks -----------------------------------------------------------------------


@pytest.mark.slow
def test_the_verdict_of_every_tick_agrees_with_the_disks_and_memories_of_the_peers():
    counts = Counter()
    for seed in range(120):
        seen, disagreement = compare(story(seed))
        assert not disagreement, f"seed {seed}"
        counts.update(seen)
    assert min(counts[verdict] for verdict in ("holds", "open", "in doubt", "violated")) >= 10

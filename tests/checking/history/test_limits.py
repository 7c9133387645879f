"""Each rule that excuses, waits or forgives, just inside its limit and just outside."""

from math import inf

import pytest
from tests.checking.history.verdicts import Chatty, Flood, Forgetful, chatty, status, verdicts

import ringscope as rs

# --- reads that may be behind ---------------------------------------------------------------------


@pytest.mark.parametrize(
    ("inside", "outside"),
    [
        ("20 BROADCAST 1; 69 READ", "20 BROADCAST 1; 70 READ"),
        (
            "20 BROADCAST 1; 30 DROP 0.5 UNTIL 60; 109 READ",
            "20 BROADCAST 1; 30 DROP 0.5 UNTIL 60; 110 READ",
        ),
        (
            "20 BROADCAST 1; 30 DELAY 9 UNTIL 60; 118 READ",
            "20 BROADCAST 1; 30 DELAY 9 UNTIL 60; 119 READ",
        ),
        ("20 BROADCAST 1; 30 DROP 0.5; 190 READ", "20 BROADCAST 1; 30 DUPLICATE 0.5; 190 READ"),
        (
            "20 BROADCAST 1 VIA 1; 30 FAIL 2; 40 RESTART 2; 89 READ",
            "20 BROADCAST 1 VIA 1; 30 FAIL 2; 40 RESTART 2; 90 READ",
        ),
        (  # only the peer that has confirmed it may take a write with it
            "20 BROADCAST 1 VIA 2; 30 FAIL 2; 40 RESTART 2; 190 READ",
            "30 FAIL 2; 40 RESTART 2; 41 BROADCAST 1 VIA 2; 190 READ",
        ),
    ],
)
def test_stale_read_violates_consistency_only_after_the_convergence_deadline(inside, outside):
    assert status("consistency", inside, chatty(Forgetful)) == "not checked"
    assert status("consistency", outside, chatty(Forgetful)) == "violated"


@pytest.mark.parametrize(
    ("tolerates", "down", "expected"),
    [
        (0, "", "violated"),
        (0, "8 FAIL 2", "not checked"),
        (1, "8 FAIL 2", "violated"),
        (1, "8 FAIL 2; 8 FAIL 3", "not checked"),
        ("minority", "8 FAIL 2; 8 FAIL 3", "violated"),
        ("minority", "8 FAIL 2; 8 FAIL 3; 8 FAIL 4", "not checked"),
    ],
)
def test_stale_read_is_a_violation_only_if_the_crashes_are_within_tolerance(
    tolerates, down, expected
):
    node = type("Peer", (Forgetful,), {"tolerates": tolerates})
    timeline = f"{down}; 10 BROADCAST 1 VIA 1; 70 READ VIA 1"
    assert status("consistency", timeline, node, peers=5) == expected


def test_refused_read_is_a_violation_only_after_a_fault_free_recovery_period():
    class Refuses(Chatty, Flood):
        def read(self, client):
            self.refuse(client)

    assert status("consistency", "10 DROP 0.5 UNTIL 20; 69 READ", Refuses) == "not checked"
    assert status("consistency", "10 DROP 0.5 UNTIL 20; 70 READ", Refuses) == "violated"


def counter_that_reads(number):
    class Counter(rs.Node):
        workload, properties = "g-counter", ["consistency"]

        def add(self, client, delta):
            if delta == 20:
                self.reply(client)

        def read(self, client):
            self.reply(client, number)

    return Counter


@pytest.mark.parametrize("number", [6, 19, 20, 22, 26, 27])
def test_an_addition_without_an_answer_counts_whole_or_not_at_all(number):
    found = status(
        "consistency", "10 ADD 20 VIA 1; 20 ADD 6; 150 READ VIA 2", counter_that_reads(number)
    )
    assert found == ("holds" if number in (20, 26) else "violated")


@pytest.mark.parametrize(
    ("number", "expected"),
    [
        (0, "not checked"),
        (6, "not checked"),
        (7, "violated"),
        (6.5, "violated"),
        (-inf, "violated"),
    ],
)
def test_counter_read_before_the_deadline_must_still_be_a_sum_of_additions(number, expected):
    timeline = "10 ADD 20 VIA 1; 20 ADD 6; 30 READ"
    assert status("consistency", timeline, counter_that_reads(number)) == expected


def test_addition_masked_by_a_count_from_before_a_restart_violates_consistency():
    class OldSlot(rs.Node):
        workload = "g-counter"

        def start(self):
            self.counts = {}

        def add(self, client, delta):
            self.counts[self.id] = self.counts.get(self.id, 0) + delta
            self.reply(client)

        def read(self, client):
            self.reply(client, sum(self.counts.values()))

        def tick(self):
            if self.now % 10 == 0:
                self.send(self.peers, "counts", counts=self.counts)

        def on_counts(self, sender, counts):
            for slot, count in counts.items():
                self.counts[slot] = max(count, self.counts.get(slot, 0))

    timeline = "5 ADD 20 VIA 1; 22 FAIL 1; 23 RESTART 1; {} ADD 6 VIA 1; 150 READ VIA 2"
    assert status("consistency", timeline.format(25), OldSlot) == "violated"
    assert status("consistency", timeline.format(35), OldSlot) == "holds"


def test_read_of_a_non_additive_number_only_has_to_lie_between_the_bounds():
    class Highest(rs.workloads.Convergent):
        value = 0

        def add(self, delta: int) -> None:
            self.value = max(self.value, delta)

        def read(self):
            return self.value

    node = type("Peer", (counter_that_reads(25),), {"workload": Highest})
    assert status("consistency", "10 ADD 20 VIA 1; 20 ADD 25; 150 READ VIA 2", node) == "holds"
    assert status("consistency", "10 ADD 20 VIA 1; 148 ADD 25; 150 READ VIA 2", node) == "holds"


@pytest.mark.parametrize(("times", "expected"), [(2, "holds"), (3, "violated")])
def test_read_may_list_a_message_at_most_as_often_as_it_was_broadcast(times, expected):
    class Repeats(Flood):
        def read(self, client):
            self.reply(client, [7] * times)

    assert (
        status("consistency", "10 BROADCAST 7 VIA 1; 20 BROADCAST 7; 90 READ VIA 2", Repeats)
        == expected
    )


@pytest.mark.parametrize(("delta", "kind"), [(0, ""), (-2, "workload-error")])
def test_convergent_model_that_shrinks_is_a_workload_error(delta, kind):
    class UpDown(rs.workloads.Convergent):
        value = 0

        def add(self, delta: int) -> None:
            self.value += delta

        def read(self):
            return self.value

    class One(rs.Node):
        workload, total = UpDown, 0

        def add(self, client, delta):
            self.total += delta
            self.reply(client)

        def read(self, client):
            self.reply(client, self.total)

    found = verdicts(f"10 ADD 5; 20 READ; 30 ADD {delta}; 150 READ", One, peers=1)
    assert found["consistency"].kind == kind


# --- liveness of users' nodes ---------------------------------------------------------------------


class Silent(Chatty):
    workload = "lin-kv"

    def read(self, client, key):
        if key == "served":
            self.refuse(client)

    def write(self, client, key, value):
        pass


@pytest.mark.parametrize(
    ("inside", "outside"),
    [
        ("10 DROP 0.5 UNTIL 20; 69 READ k", "10 DROP 0.5 UNTIL 20; 70 READ k"),
        ("10 FAIL 2; 90 READ k", "10 FAIL 2; 20 RESTART 2; 90 READ k"),
        # Writers may abort each other, but not for a whole recovery time.
        (
            "60 WRITE k 1; 60 WRITE k 2; 109 WRITE k 3; 109 WRITE k 4",
            "60 WRITE k 1; 60 WRITE k 2; 110 WRITE k 3; 110 WRITE k 4",
        ),
    ],
)
def test_node_timeout_violates_progress_only_after_a_fault_free_recovery_period(inside, outside):
    assert status("progress", inside, Silent) == "not yet decided"
    assert status("progress", outside, Silent) == "violated"


class WithoutCas(rs.Node):
    workload = "lin-kv"

    def read(self, client, key):
        self.reply(client, 1)

    def write(self, client, key, value):
        self.reply(client)

    def cas(self, client, key, old, new):
        if new == 1:
            self.reply(client)


@pytest.mark.parametrize(
    ("early", "late", "workload", "expected"),
    [
        ("30 CAS k 1 2", 0, "lin-kv", "holds"),
        ("", 2, "lin-kv", "not yet decided"),
        ("", 3, "lin-kv", "violated"),
        ("30 CAS k 1 1", 3, "lin-kv", "holds"),
        ("", 3, type("MayBlock", (rs.workloads.LinKv,), {}), "not yet decided"),
    ],
)
def test_operation_kind_that_is_never_answered_violates_progress(early, late, workload, expected):
    tries = "; ".join(f"{60 + 30 * n} CAS k 1 2; {75 + 30 * n} READ k" for n in range(late))
    node = type("Peer", (WithoutCas,), {"workload": workload})
    timeline = f"20 WRITE k 1; {early}; {tries}; 180 READ k"
    assert status("progress", timeline, node, peers=1) == expected


@pytest.mark.parametrize(("true_at", "violated_at"), [(70, None), (71, 70)])
def test_liveness_deadline_counts_from_the_last_operation(true_at, violated_at):
    class Late(Flood):
        def tick(self):
            self.is_done = self.now >= true_at

        @staticmethod
        def eventually(nodes):
            return all(node.is_done for node in nodes)

    assert verdicts("20 READ", Late)["eventually"].violated_at == violated_at


@pytest.mark.parametrize(("ticks", "expected"), [(70, "not yet decided"), (71, "violated")])
def test_differing_copies_violate_convergence_only_after_the_deadline(ticks, expected):
    class Apart(rs.Node):
        def create(self, client, key, value):
            self.store[key] = value
            self.reply(client)

    timeline = "10 CREATE k a VIA 1; 20 CREATE k b VIA 2"
    assert status("convergence", timeline, Apart, ticks=ticks) == expected


@pytest.mark.parametrize(("lease", "expected"), [(20, "holds"), (21, "violated")])
def test_invariant_skips_a_paused_peer_only_after_a_missed_timer(lease, expected):
    class Lease(rs.Node):
        def start(self):
            self.leads = self.id == 1
            self.after((lease if self.leads else 20) - self.now, self.flip)

        def flip(self):
            self.leads = not self.leads

        @staticmethod
        def invariant(nodes):
            return sum(node.leads for node in nodes) <= 1

    assert status("invariant", "10 PAUSE 1 UNTIL 40", Lease, peers=2, ticks=50) == expected


# --- member lists and the store -------------------------------------------------------------------


@pytest.mark.parametrize(("removed_at", "expected"), [(50, "holds"), (51, "violated")])
def test_a_peer_may_be_removed_for_t_cleanup_ticks_after_its_restart(removed_at, expected):
    class Lists(rs.Node):
        def start(self):
            self.members = set(self.peers)

        def tick(self):
            if (self.id, self.now) == (1, removed_at):
                self.members.discard(2)

    head = "T_CLEANUP: 20\n"
    assert status("accuracy", "25 FAIL 2; 30 RESTART 2", Lists, ticks=60, head=head) == expected


@pytest.mark.slow
def test_stale_member_lists_violate_completeness_only_after_the_deadline():
    class Stale(Chatty):
        def start(self):
            self.members = set(self.peers)

    tick = verdicts("25 FAIL 2", Stale)["completeness"].violated_at
    assert verdicts("26 FAIL 2", Stale)["completeness"].violated_at == tick + 1
    assert status("completeness", "25 FAIL 2", Stale, ticks=tick) == "not yet decided"
    # Loss makes the time longer only while it lasts.
    assert verdicts("25 FAIL 2; 25 DROP 0.2", Stale)["completeness"].violated_at > tick
    assert verdicts("10 DROP 0.2 UNTIL 25; 25 FAIL 2", Stale)["completeness"].violated_at == tick


@pytest.fixture
def deaf_store(monkeypatch):
    """A store whose coordinators hear no reply about the key `deaf`."""
    from ringscope.peers.store.coordinator import Coordinator

    on_reply = Coordinator.on_reply

    def unless_deaf(self, source, reply, now):
        pending = self.pending.get(reply.transaction)
        is_deaf = pending and pending.request.key == "deaf" and pending.request.value != "served"
        return None if is_deaf else on_reply(self, source, reply, now)

    monkeypatch.setattr(Coordinator, "on_reply", unless_deaf)


@pytest.mark.parametrize(
    ("inside", "outside"),
    [
        ("90 CUT FROM 1 TO OTHERS UNTIL 101", "90 CUT FROM 1 TO OTHERS UNTIL 100"),
        ("99 CUT FROM 1 TO OTHERS UNTIL 108", "99 CUT FROM 1 TO 2 UNTIL 108"),
        ("96 CREATE deaf served VIA 2", "95 CREATE deaf served VIA 2"),
        ("100 CREATE deaf served VIA 2", "100 CREATE other served VIA 2"),
        ("55 FAIL 3; 56 RESTART 3", "40 FAIL 3; 41 RESTART 3"),
        ("20 FAIL 2; 20 FAIL 3", "20 FAIL 2"),
    ],
)
@pytest.mark.usefixtures("deaf_store")
def test_store_timeout_violates_progress_unless_a_fault_or_conflict_explains_the_delay(
    inside, outside
):
    def progress(lines):
        return status("progress", f"15 CREATE k v; {lines}; 100 READ deaf VIA 1", ticks=115)

    assert progress(inside) != "violated"
    assert progress(outside) == "violated"


@pytest.mark.parametrize(("timeout", "expected"), [(3, "not checked"), (4, "violated")])
@pytest.mark.usefixtures("deaf_store")
def test_timeout_too_short_for_the_protocol_rounds_leaves_progress_unchecked(timeout, expected):
    head = f"OPERATION_TIMEOUT: {timeout}\n"
    assert status("progress", "120 READ deaf VIA 1", ticks=130, head=head) == expected

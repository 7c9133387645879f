"""What has become true has to stay true: liveness conditions, member lists and copies."""

import pytest
from click.testing import CliRunner

import ringscope as rs
from ringscope.analysis.why.violation import WhyProperty
from ringscope.cli import main
from ringscope.peers.python.loading.code import from_source
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario.with_node import scenario_of


def verdict_of(name, node, *lines, ticks=200, rules=11, peers=3):
    settings = f"MAX_NNB: {peers}\nTICKS: {ticks}\nSTARTS_PER_TICK: {peers}\nRULES: {rules}\n"
    scenario = rs.load(settings + "".join(f"AT {line}\n" for line in lines), node=node)
    [verdict] = [verdict for verdict in rs.judge_run(scenario) if verdict.name == name]
    return verdict


# --- the forms of a liveness condition ---

LAMP = '''
import ringscope as rs

SCENARIO = "MAX_NNB: 3\\nTICKS: 200\\nSTARTS_PER_TICK: 3"

class Lamp(rs.Node):
    {declared}

    def tick(self):
        self.send(self.peers, "hello")
        self.is_on = {is_on}

    def on_hello(self, sender):
        pass

    @staticmethod
    def {form}(nodes):
        """All lamps are on."""
        return all(node.is_on for node in nodes)
'''
FLICKERS, LATE, GOES_OUT = "self.now % 30 != 10", "self.now >= 60", "self.now < 100"


def lamp_source(form, is_on, declared="pass"):
    return LAMP.format(form=form, is_on=is_on, declared=declared)


def lamp(form, is_on, declared="pass"):
    return from_source("lamp", lamp_source(form, is_on, declared))


@pytest.mark.parametrize(
    ("form", "is_on", "status", "violated_at"),
    [
        ("eventually_always", "self.now >= 49", "holds", None),
        ("eventually_always", "self.now != 49", "holds", None),
        ("eventually_always", "self.now != 50", "violated", 50),
        ("eventually_always_lit", FLICKERS, "violated", 70),
        ("eventually_always", LATE, "violated", 50),
        ("always_eventually", FLICKERS, "holds", None),
        ("always_eventually_lit", "self.now % 30 == 10", "holds", None),
        ("always_eventually", "self.now % 60 == 10", "violated", 61),
        ("always_eventually", GOES_OUT, "violated", 150),
        ("eventually", FLICKERS, "holds", None),
        ("eventually", LATE, "holds", 50),
        ("eventually", GOES_OUT, "violated", 150),
    ],
)
def test_form_of_a_condition_decides_whether_a_relapse_is_a_violation(
    form, is_on, status, violated_at
):
    verdict = verdict_of("eventually", lamp(form, is_on))
    assert (verdict.standing, verdict.violated_at) == (status, violated_at)


@pytest.mark.parametrize(
    "lines",
    [
        ["95 PAUSE 1 UNTIL 97"],
        ["95 FAIL 1", "96 RESTART 1"],
        ["5 DUPLICATE MESSAGES hello AFTER 40 UNTIL 20"],
    ],
)
def test_fault_extends_the_deadline_of_an_eventually_always_condition(lines):
    assert verdict_of("eventually", lamp("eventually_always", "self.now != 100"), *lines).passed


@pytest.mark.parametrize(("rules", "status"), [(10, "holds"), (11, "violated")])
def test_missed_recovers_within_stays_a_violation_from_rules_11(rules, status):
    node = lamp("eventually", LATE, "recovers_within = 20")
    assert verdict_of("eventually", node, rules=rules).standing == status


@pytest.mark.parametrize(("is_on", "warns"), [(FLICKERS, True), ("self.now != 30", False)])
def test_run_warns_about_a_plain_condition_that_relapses(tmp_path, monkeypatch, is_on, warns):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "lamp.py").write_text(lamp_source("eventually", is_on))
    result = CliRunner().invoke(main, "run lamp.py")
    warning = (
        "Warning: “All lamps are on” became false again at tick 70, although there has been no "
        "fault"
    )
    assert (result.exit_code, warning in result.stderr) == (0, warns)


def test_eventually_always_called_by_other_code_is_not_checked_and_gets_a_note():
    source = lamp_source("eventually_always", "self.eventually_always([])")
    code = from_source("lamp", source)
    assert (code.eventualities, code.flawed_conditions) == ([], {})
    assert "does not check the condition eventually_always, because other code" in code.notes[0]


def why_eventually(form, is_on):
    scenario = scenario_of(lamp(form, is_on))
    return WhyProperty("eventually").answer(RunInputs.of(scenario).rerun())


def test_why_marks_the_peers_for_which_a_condition_is_false():
    text = str(why_eventually("eventually_always", "self.id == 1"))
    assert "Peers 2 and 3 have is_on = False" in text
    assert "Peer 1" not in text


def test_why_reports_a_relapsed_condition_as_not_staying_true():
    assert "did not stay true" in why_eventually("eventually_always", FLICKERS).headline


# --- member lists ---


class Detector(rs.Node):
    TIMEOUT = 20

    def start(self):
        self.members = {self.id: self.now}

    def tick(self):
        self.send(self.peers, "beat")
        self.members = {p: t for p, t in self.members.items() if self.now - t < self.TIMEOUT}

    def on_beat(self, sender):
        self.members[sender] = self.now


class Ghost(Detector):
    def tick(self):
        if self.now == 160:
            self.members[3] = self.now
        super().tick()


class Patient(Detector):
    def tick(self):
        self.send(self.peers, "beat")
        self.members = {p: t for p, t in self.members.items() if self.now - t < 90 + self.id}


class NeverRemoves(Detector):
    TIMEOUT = 1000


@pytest.mark.parametrize(("rules", "violated_at"), [(10, None), (11, 160)])
def test_crashed_peer_that_is_listed_again_violates_completeness_from_rules_11(rules, violated_at):
    verdict = verdict_of("completeness", Ghost, "50 FAIL 3", rules=rules)
    assert (verdict.violated_at, verdict.kept) == (violated_at, violated_at is None)


@pytest.mark.parametrize("name", ["completeness", "agreement"])
def test_detector_that_is_only_slow_has_no_relapse(name):
    assert verdict_of(name, Patient, "50 FAIL 3").passed


@pytest.mark.parametrize(
    ("node", "lines", "status"),
    [
        (Detector, ["10 PARTITION 1 | 2,3"], "open"),
        (Detector, ["10 PAUSE 3"], "open"),
        (NeverRemoves, ["0 DROP 0.05", "20 FAIL 3"], "violated"),
        (NeverRemoves, ["0 DELAY 1-2", "20 FAIL 3"], "violated"),
    ],
)
def test_completeness_is_due_under_loss_and_delay_but_not_partition_or_pause(node, lines, status):
    assert verdict_of("completeness", node, *lines).standing == status


# --- copies ---


class Spreads(rs.Node):
    properties = ("convergence", "durability")

    def start(self):
        self.data = self.store

    def update(self, client, key, value):
        self.send(self.peers, "copy", key=key, value=value)
        self.data[key] = value
        self.reply(client)

    def read(self, client, key):
        self.reply(client, self.data.get(key))

    def on_copy(self, sender, key, value):
        self.data[key] = value


class Swings(Spreads):
    def tick(self):
        if self.id == 2 and self.now in (150, 151):
            self.store["tea"] = "old" if self.now == 150 else "new"


class Ages(Spreads):
    def tick(self):
        if self.now == 150 + self.id:
            self.store["tea"] = "stale"


WRITES = "10 UPDATE tea old VIA 1", "20 UPDATE tea new VIA 1"
READS = [f"150 READ tea VIA {peer}" for peer in (1, 2, 3)]


@pytest.mark.parametrize(
    ("node", "rules", "status"),
    [(Swings, 11, "violated"), (Swings, 10, "holds"), (Ages, 11, "holds")],
)
def test_copies_may_change_to_a_new_value_but_not_back_to_an_old_value(node, rules, status):
    assert verdict_of("convergence", node, *WRITES, rules=rules).standing == status


class Expires(Spreads):
    def on_copy(self, sender, key, value):
        self.store[key] = value
        self.after(60 + self.id, self.store_expired, key)

    def store_expired(self, key):
        del self.store[key]


def test_copies_may_expire_after_each_write():
    writes = "10 UPDATE tea old VIA 1", "100 UPDATE tea new VIA 1"
    assert verdict_of("convergence", Expires, *writes).violated_at is None


class Numbers(rs.Node):
    """Stores `(version, number)`, in which Ringscope does not recognise the client's value.

    It sends its copies from `tick`, so they belong to no operation either.
    """

    workload = "lin-kv"
    properties = ("replicas",)

    def start(self):
        self.unsent = []

    def write(self, client, key, value):
        self.unsent.append((key, (self.now, value)))
        self.reply(client)

    def read(self, client, key):
        self.reply(client, self.store[key][1])

    def tick(self):
        while self.unsent:
            key, entry = self.unsent.pop()
            self.send(self.replicas(key), "copy", key=key, entry=entry)

    def on_copy(self, sender, key, entry):
        self.store[key] = entry


class StaleAtPeer1(Numbers):
    def on_copy(self, sender, key, entry):
        if self.id != 1 or key not in self.store:
            self.store[key] = entry


NUMBER_WRITES = "30 WRITE tea 1 VIA 1", "40 WRITE tea 2 VIA 1"


def test_replicas_with_equal_entries_have_the_same_version():
    assert verdict_of("replicas", Numbers, *NUMBER_WRITES).standing == "holds"


def test_replica_with_an_older_entry_is_stale():
    verdict = verdict_of("replicas", StaleAtPeer1, *NUMBER_WRITES)
    assert verdict.standing == "violated"
    assert "only peers 2 and 3 have its newest version" in verdict.text


def test_why_names_all_peers_with_the_newest_entry():
    lines = "".join(f"AT {line}\n" for line in NUMBER_WRITES)
    scenario = rs.load(f"MAX_NNB: 3\nTICKS: 200\nSTARTS_PER_TICK: 3\n{lines}", node=StaleAtPeer1)
    why = WhyProperty("replicas").answer(RunInputs.of(scenario).rerun())
    assert "Peers 2 and 3 have '(40, 2)', the newest copy of key tea. Peer 1 does not" in str(why)


class Private(Spreads):
    def start(self):
        self.data = {}


@pytest.mark.parametrize("node", [Spreads, Private])
@pytest.mark.parametrize(
    ("name", "faults", "status"),
    [
        ("convergence", [], "holds"),
        ("convergence", ["15 CUT FROM 1 TO 2 UNTIL 25"], "violated"),
        ("durability", ["15 CUT FROM 1 TO 2 UNTIL 25"], "holds"),
        ("durability", ["15 CUT FROM 1 TO 2,3 UNTIL 25", "30 FAIL 1", "31 RESTART 1"], "violated"),
    ],
)
def test_verdict_is_the_same_with_and_without_store(node, name, faults, status):
    assert verdict_of(name, node, *WRITES, *faults, *READS).standing == status


def test_durability_outside_the_store_is_unchecked_until_every_peer_is_read():
    faults = "15 CUT FROM 1 TO 2,3 UNTIL 25", "30 FAIL 1", "31 RESTART 1"
    assert verdict_of("durability", Private, *WRITES, *faults, *READS[:2]).is_unchecked

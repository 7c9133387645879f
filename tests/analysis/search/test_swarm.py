"""Swarm schedules react to their run, and are ordinary scenarios afterwards."""

import pickle
from concurrent.futures import Executor, Future

import pytest

import ringscope as rs
from ringscope import hunt
from ringscope.analysis.search.guarantees import first_violation, run_unwatched
from ringscope.analysis.search.parts import End, Phase, Start, Tactic, Target, Trigger, Weather
from ringscope.analysis.search.schedules import RandomSchedules
from ringscope.analysis.search.search import search
from ringscope.analysis.search.survey import survey
from ringscope.benchmarks.planted import planted_scenario
from ringscope.events import ActionApplied, FaultBegan, FaultEnded, FaultStruck, RunStarted
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.observed_run import EventDispatcher
from ringscope.simulation.scenario import parse_scenario


class Events(list):
    def on_event(self, event):
        # Only the lines of faults that were ended early differ, and those of replays come later.
        is_fault = isinstance(event, FaultBegan | FaultEnded | FaultStruck)
        is_replay = is_fault and event.fault.verb() == "DUPLICATE MESSAGE"
        if not (is_replay or isinstance(event, RunStarted | ActionApplied)):
            self.append((event.tick, event.fault.verb()) if is_fault else repr(event))


class Elsewhere(Executor):
    """Tasks and results are copied, as between processes."""

    def submit(self, work, /, *arguments):
        work, arguments = pickle.loads(pickle.dumps((work, arguments)))
        (future := Future()).set_result(pickle.loads(pickle.dumps(work(*arguments))))
        return future


class Monarchy(rs.Node):
    """Peer 2 sends to all, whatever happens; it needs peer 4."""

    SCENARIO = "MAX_NNB: 5\nTICKS: 60\nAT 30 FAIL 5"

    def start(self):
        self.role = "king" if self.id == 2 else "subject"
        if self.id > 9:
            self.role = "stranger"

    def tick(self):
        if self.role == "king" and self.now % 5 == 0:
            self.send([1, 4], "decree")

    def on_decree(self, sender):
        pass

    def on_petition(self, sender):
        pass


@pytest.mark.slow
@pytest.mark.parametrize("node", ["raft", "abd", "cassandra", None])
def test_scenario_text_of_a_swarm_schedule_reproduces_the_same_run(node):
    if node == "cassandra":  # it assumes a bound on skew, so its clocks jump again and again
        base = rs.load(node)
    else:
        base = planted_scenario(node) if node else parse_scenario("MAX_NNB: 4\nTICKS: 200", "store")
    plan = RandomSchedules(base, faults=["swarm"], operations=12)
    for number in range(5):
        swarm, live, again = plan.draw(number), Events(), Events()
        swarm.run(
            Cluster(swarm.scenario, seed=number, trace=False, is_lean=True), EventDispatcher([live])
        )
        assert plan.schedule(number).scenario == swarm.as_scenario
        assert sum(" VIA " in line for line in swarm.as_scenario.text.splitlines()) <= 12
        cluster = RunInputs.of(parse_scenario(swarm.as_scenario.text, base.name), number).cluster()
        run_unwatched(cluster, EventDispatcher([again]))
        assert sorted(map(str, live)) == sorted(map(str, again))


def test_survey_finds_prominent_roles_and_workable_group_sizes():
    sizes, triggers = survey(rs.load(Monarchy))
    assert {*sizes} == {4, 5}
    assert triggers.prominent == [Trigger("role", "role = king")]


@pytest.mark.slow
@pytest.mark.parametrize(("node", "servers"), [("backup", [0]), ("vr", []), ("abd", [])])
def test_survey_identifies_a_server_only_if_no_other_peer_takes_over_its_job(node, servers):
    assert survey(planted_scenario(node)).triggers.servers == servers


def faults_of(phase, scenario, monkeypatch, **features):
    """Return the faults, other than weather, of some schedules that repeat `phase`."""
    tactic = Tactic(40, [phase], own_group=100, **features)
    monkeypatch.setattr("ringscope.analysis.search.swarm.draw_tactic", lambda *_: tactic)
    plan = RandomSchedules(scenario, faults=["swarm"], operations=0)
    timelines = [plan.schedule(number).scenario.timeline for number in range(1, 5)]
    return [fault for timeline in timelines for fault in timeline if fault.tick >= 10]


def test_shun_fault_cuts_a_peer_off_from_the_server_only(monkeypatch):
    phase = Phase(Start(patience=10), Target("any"), "shun")
    cuts = faults_of(phase, planted_scenario("backup"), monkeypatch, spares_servers=True)
    assert {(cut.verb(), cut.links.targets, cut.links.both) for cut in cuts} == {
        ("CUT", (1,), True)
    }
    assert {cut.links.sources for cut in cuts} == {(2,), (3,), (4,)}


def test_strand_fault_cuts_a_peer_off_from_all_but_the_server(monkeypatch):
    phase = Phase(Start(patience=10), Target("any"), "strand")
    cuts = faults_of(phase, planted_scenario("backup"), monkeypatch, spares_servers=True)
    assert {frozenset(cut.peers) for cut in cuts} == {frozenset({2, 3, 4})}


def test_bridge_fault_leaves_a_single_peer_connected_to_both_sides(monkeypatch):
    cuts = faults_of(
        Phase(Start(patience=10), Target("any"), "bridge"), rs.load(Monarchy), monkeypatch
    )
    assert {len({*cut.peers}) for cut in cuts} == {4}


def test_jammed_messages_are_dropped_for_as_long_as_the_fault_of_the_phase(monkeypatch):
    phase = Phase(Start(patience=10), Target("any"), "isolate", End(90, "next"), jam="decree")
    faults = faults_of(phase, rs.load(Monarchy), monkeypatch)
    cuts, jams = (
        [(fault.tick, fault.until) for fault in faults if fault.verb() == verb]
        for verb in ("CUT", "DROP MESSAGES")
    )
    assert cuts == jams == [(11, 21), (21, 31), (31, 41)] * 4


class Diarist(rs.Node):
    SCENARIO = "MAX_NNB: 3\nTICKS: 60"

    def tick(self):
        if self.now in (11, 14, 17):
            self.disk.setdefault("pages", []).append(self.now)


@pytest.mark.parametrize(
    ("start", "possible"),
    [
        (Start([Trigger("step")]), {12}),
        (Start([Trigger("step")], steps=2), {12, 15}),
        (Start([Trigger("settled")], silence=13), {31}),
    ],
)
def test_phase_starts_after_a_step_or_after_a_period_without_steps(start, possible, monkeypatch):
    cuts = faults_of(Phase(start, Target("any"), "isolate"), rs.load(Diarist), monkeypatch, most=1)
    assert {cut.tick for cut in cuts} == possible


@pytest.mark.slow
@pytest.mark.parametrize(("node", "kinds"), [("reconf", ["toggle"]), ("vr", []), ("dynamo", [])])
def test_survey_treats_an_operation_that_names_peers_as_a_reconfiguration(node, kinds):
    assert survey(planted_scenario(node)).triggers.regrouping == kinds


def test_lag_fault_delays_messages_without_dropping_any(monkeypatch):
    phase = Phase(Start(patience=10), Target("any"), "lag")
    delays = faults_of(phase, planted_scenario("paxos"), monkeypatch)
    assert {delay.verb() for delay in delays} == {"DELAY"}
    assert all(10 <= delay.ticks[0] == delay.ticks[1] <= 45 for delay in delays)


@pytest.mark.parametrize(("skew", "jumps"), [(None, set()), (0, set()), (7, {-7, 7})])
def test_clocks_jump_with_a_fault_by_the_bound_that_a_node_assumes(skew, jumps, monkeypatch):
    class Clocks(rs.Node):
        SCENARIO = "MAX_NNB: 3\nTICKS: 60"
        assumes = rs.Assumptions(skew=skew)

        def tick(self):
            self.seen = self.now

    faults = faults_of(
        Phase(Start(patience=10), Target("any"), "isolate"), rs.load(Clocks), monkeypatch
    )
    assert {fault.by for fault in faults if fault.verb() == "SKEW"} == jumps


def test_swarm_keeps_the_lines_and_group_size_of_a_users_scenario():
    base = rs.load("MAX_NNB: 5\nTICKS: 60\nAT 20 PAUSE 1 UNTIL 30", node=Monarchy)
    for number in range(4):
        made = RandomSchedules(base).schedule(number).scenario
        assert made.peers == 5
        assert {*base.timeline} <= {*made.timeline}


@pytest.mark.slow
def test_search_without_a_finding_reports_reached_handlers_roles_and_messages(tmp_path):
    found = rs.hunt(Monarchy, schedules=8)
    assert [*found] == []
    *sorts, states, left_out = found.coverage.lines
    assert left_out.startswith("With 3 peers, a property was violated even without faults")
    assert sorts == [
        "Handlers reached: on_decree, start and tick. Never reached: on_petition.",
        "Roles reached: role = king and role = subject.",
        "Messages reached: decree. Never reached: petition.",
    ]
    assert states.startswith(f"The search reached {found.coverage.states} abstract states, ")


def test_coverage_reports_unreached_roles_and_whether_new_states_still_appear(tmp_path):
    (path := tmp_path / "late.py").write_text(
        'from ringscope import Node\nSCENARIO = "MAX_NNB: 1\\nTICKS: 9"\nclass Late(Node):\n'
        '  def tick(self):\n    self.age, self.role = 1, "old" if self.now > 99 else "young"\n'
    )
    *_, tried = search(RandomSchedules(rs.load(path), faults=["none"]), schedules=8)
    assert (tried.coverage.roles.reached, tried.coverage.roles.never) == (
        ["role = young"],
        ["role = old"],
    )
    assert (
        tried.coverage.lines[-1]
        == "The search reached 1 abstract state, and found no new state in the last 2 schedules."
    )
    *_, tried = search(RandomSchedules(rs.load(path), faults=["none"]), schedules=1)
    assert tried.coverage.lines[-1].endswith("A longer search would reach more.")


@pytest.mark.slow
def test_finding_for_a_node_that_halts_after_a_fault_suggests_dropping_progress():
    class Mortal(rs.Node):
        SCENARIO = "MAX_NNB: 1\nTICKS: 60"

        def start(self):
            self.disk["starts"] = self.disk.get("starts", 0) + 1

        def create(self, client, key, value):
            pass

        def read(self, client, key):
            if self.disk["starts"] == 1:
                self.refuse(client)

    lines = "MAX_NNB: 1\nTICKS: 120\nAT 5 READ x\nAT 9 FAIL 1\nAT 9 RESTART 1 KEEP\nAT 70 READ x"
    [found] = rs.hunt(lines, node=Mortal, faults=["none"], operations=0, schedules=1)
    assert "write properties = ['consistency'] in its class" in found.conf


@pytest.mark.release
def test_finding_is_the_same_with_pickled_tasks_and_shrinks_step_by_step():
    plan, lines = RandomSchedules(planted_scenario("lease-from-grant")), []
    for tried in search(plan, executor=Elsewhere()):
        lines += [tried.lines] * tried.shrinking
    [finding] = tried.findings
    assert [*hunt(plan)] == [finding]
    assert len(lines) > 5
    assert lines[-1] == finding.conf.count("\nAT ") <= 4
    scenario = parse_scenario(finding.conf, "finding")
    assert first_violation(scenario, scenario.seed) == finding.broken


@pytest.mark.slow
def test_duplication_ends_before_flooding_peers_that_forward_messages(monkeypatch):
    class Relay(rs.Node):
        SCENARIO = "MAX_NNB: 3\nTICKS: 100"

        def start(self):
            self.count = 0
            self.on_token(0)

        def on_token(self, sender):
            self.count += 1
            self.send(self.id % len(self.peers) + 1, "token")

        @staticmethod
        def invariant(nodes):
            """There is no flood."""
            return all(node.count < 100_000 for node in nodes)

    tactic = Tactic(70, [Phase(Start(), Target(), "heal")], Weather(twice=100))
    monkeypatch.setattr("ringscope.analysis.search.swarm.draw_tactic", lambda *_: tactic)
    plan = RandomSchedules(rs.load(Relay), faults=["swarm"])
    scenario, seed, _ = plan.schedule(1)
    assert "DUPLICATE MESSAGES" in scenario.text
    assert first_violation(scenario, seed) is None


@pytest.mark.parametrize(("skew", "is_found"), [(None, True), (0, False)])
def test_restart_may_reset_the_clock_unless_the_node_assumes_no_skew(skew, is_found, monkeypatch):
    class Stamped(rs.Node):
        SCENARIO = "MAX_NNB: 3\nTICKS: 60"
        uses_disk, assumes = True, rs.Assumptions(skew=skew)

        def start(self):
            self.disk.setdefault("lives", []).append(self.now)

        @staticmethod
        def invariant(nodes):
            """No later life begins at time 0."""
            return all(0 not in node.disk["lives"][1:] for node in nodes)

    phase = Phase(Start(patience=9), Target("any"), "reboot")
    tactic = Tactic(30, [phase], Weather(resets_clocks=True))
    monkeypatch.setattr("ringscope.analysis.search.swarm.draw_tactic", lambda *_: tactic)
    schedule = RandomSchedules(rs.load(Stamped), faults=["swarm"]).schedule(1)
    assert bool(first_violation(*schedule[:2])) == is_found

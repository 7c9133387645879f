"""An invariant whose values never changed says so, and leaves the run undecided."""

import io
from collections import deque
from dataclasses import dataclass

import pytest
from click.testing import CliRunner
from tests.checking.history.verdicts import Chatty, verdicts

import ringscope as rs
from ringscope.analysis.exports.recording import EventRecorder
from ringscope.checking.result.campaign import grade_seed
from ringscope.checking.result.verdict import verdict_of
from ringscope.cli import main
from ringscope.simulation.inputs import RunInputs


@dataclass
class Counts:
    still: int = 0
    moving: int = 0


class Peer(Chatty):
    """What is called `still` never changes; all else does from tick 20 on."""

    default = 0
    queue = deque()  # noqa: RUF012

    def start(self):
        self.still = self.moving = self.blinking = self.late = 0
        self.disk.setdefault("still", 0)
        self.counts, self.rows = Counts(), [[0]]

    def on_ping(self, sender):
        self.blinking = int(self.now == 30)
        if self.now >= 20:
            self.moving = self.default = self.disk["moving"] = self.counts.moving = 1
            self.rows[0][0], self.late = 1, int(self.id == 3)
            self.queue.append(1)

    @property
    def calm(self):
        return self.still

    def busy(self):
        return self.moving


def with_conditions(**conditions):
    return type(
        "Claiming", (Peer,), {name: staticmethod(check) for name, check in conditions.items()}
    )


def of_each(read):
    return with_conditions(invariant=lambda nodes: all(read(node) != 7 for node in nodes))


@pytest.mark.parametrize(
    ("read", "status"),
    [
        (lambda node: node.still, "never at stake"),
        (lambda node: node.still and node.moving, "never at stake"),
        (lambda node: node.calm, "never at stake"),
        (lambda node: node.disk["still"], "never at stake"),
        (lambda node: node.disk.get("absent"), "never at stake"),
        (lambda node: node.counts.still, "never at stake"),
        (lambda node: node.id < 3 and node.late, "never at stake"),
        (lambda node: node.still > node.now, "never at stake"),
        (lambda node: len(node.peers), "never at stake"),
        (lambda node: node.moving, "holds"),
        (lambda node: node.blinking, "holds"),
        (lambda node: node.default, "holds"),
        (lambda node: node.busy(), "holds"),
        (lambda node: node.late, "holds"),
        (lambda node: node.rows, "holds"),
        (lambda node: bool(node.queue), "holds"),
        (lambda node: "moving" in node.disk, "holds"),
        (lambda node: len(node.disk), "holds"),
        (lambda node: node.counts, "holds"),
        (lambda node: vars(node)["moving"], "holds"),
        (lambda node: node.now > 40 and node.moving, "holds"),
    ],
)
def test_invariant_is_exercised_only_if_a_value_that_it_reads_changes(read, status):
    assert verdicts("", of_each(read), ticks=45)["invariant"].status == status


def test_starts_and_crashes_do_not_exercise_an_invariant():
    found = verdicts(
        "10 FAIL 2; 15 RESTART 2; 30 JOIN 4", of_each(lambda node: node.still), ticks=45
    )
    assert (found["invariant"].status, found["invariant"].checked) == ("never at stake", 0)


@pytest.mark.parametrize(("tick", "status"), [(10, "never at stake"), (30, "holds")])
def test_value_first_read_from_a_crashed_peer_is_compared_with_its_initial_value(tick, status):
    node = with_conditions(
        invariant=lambda nodes, crashed: all(peer.moving < 2 for peer in crashed)
    )
    assert verdicts(f"{tick} FAIL 2", node, ticks=45)["invariant"].status == status


def test_exercised_invariant_does_not_hide_an_unexercised_invariant():
    node = with_conditions(
        invariant_a=lambda nodes: nodes[0].moving < 2, invariant_b=lambda nodes: not nodes[0].still
    )
    run = rs.run("MAX_NNB: 3\nTICKS: 45", node=node)
    assert run.verdict.outcome == "undecided"
    assert run.verdict.check.reason.startswith("“invariant_b” was never exercised")
    assert "never exercises “invariant_b”" in repr(run)
    found = verdicts("", node, ticks=45)["invariant"]
    assert (found.standing, found.unchanged) == ("open", ("invariant_b",))


ALLOWED = [0, 1]
still = {}  # It has the name of an attribute, and the invariant never uses it.


def test_constant_global_container_does_not_exercise_an_invariant():
    node = with_conditions(invariant=lambda nodes: all(node.still in ALLOWED for node in nodes))
    assert verdicts("", node, ticks=45)["invariant"].status == "never at stake"


def test_invariant_that_keeps_a_history_counts_as_exercised():
    def invariant(nodes, history=[]):  # noqa: B006
        history.append(nodes[0].still)
        return not any(history)

    assert (
        verdicts("", with_conditions(invariant=invariant), ticks=45)["invariant"].status == "holds"
    )


def test_an_invariant_may_keep_its_history_in_a_keyword_only_default():
    def invariant(nodes, *, history=[]):  # noqa: B006
        history.append(nodes[0].still)
        return not any(history)

    assert (
        verdicts("", with_conditions(invariant=invariant), ticks=45)["invariant"].status == "holds"
    )


def test_an_invariant_may_close_over_a_variable_that_has_no_value_yet():
    node = with_conditions(invariant=lambda nodes: nodes[0].moving < 2 or later)
    assert verdicts("", node, ticks=45)["invariant"].status == "holds"
    later = False


def test_tracking_invariant_reads_adds_no_output_and_no_recorded_event(capsys):
    run = rs.run("MAX_NNB: 1\nTICKS: 5", node=of_each(lambda node: print("asked") or node.still))
    capsys.readouterr()
    RunInputs.of(run.scenario).run([EventRecorder(file := io.BytesIO())])
    assert capsys.readouterr().out.count("asked") == 5
    assert b"Unchanged" not in file.getvalue()
    assert "InvariantsUnchanged" not in {*run.events["event"]}


NEVER = '''import ringscope as rs

SCENARIO = "MAX_NNB: 3\\nTICKS: 30"

class Once(rs.Node):
    assumes = rs.Assumptions(duplication={duplication})

    def start(self):
        self.seen, self.saw_duplicate = set(), False

    def tick(self):
        self.send(1, "note", token=self.random.random())

    def on_note(self, sender, token):
        self.saw_duplicate |= token in self.seen
        self.seen.add(token)

    @staticmethod
    def invariant(nodes):
        """No note arrives twice."""
        return not any(node.saw_duplicate for node in nodes)
'''


@pytest.mark.slow
@pytest.mark.parametrize("command", ["run --properties", "run --properties --seeds 1-2", "grade"])
def test_unexercised_invariant_passes_only_with_the_mark(tmp_path, monkeypatch, command):
    monkeypatch.chdir(tmp_path)
    source = NEVER.format(duplication=False)
    (tmp_path / "once.py").write_text(source)
    done = CliRunner().invoke(main, f"{command} once.py")
    assert (done.exit_code, "invariant_never_happens" in done.output) == (1, True), done.output
    (tmp_path / "marked.py").write_text(source.replace("invariant", "invariant_never_happens"))
    done = CliRunner().invoke(main, f"{command} marked.py")
    assert (done.exit_code, "never exercised" in done.output) == (0, False), done.output


@pytest.mark.slow
def test_hunt_reports_an_unexercised_invariant(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "once.py").write_text(NEVER.format(duplication=False))
    done = CliRunner().invoke(main, "hunt --schedules 8 --jobs 1 once.py")
    assert (done.exit_code, "never exercised" in done.output) == (0, True), done.output


def test_a_marked_invariant_is_still_checked():
    node = with_conditions(invariant_never_happens_move=lambda nodes: not nodes[0].moving)
    assert rs.run("MAX_NNB: 3\nTICKS: 45", node=node).verdict.outcome == "failed"


class Detector(rs.Node):
    """It earns all points of MP1. Its role changes only if the run is longer than the course's."""

    def start(self):
        self.role = "follower"
        self.members = {self.id: self.now}

    def tick(self):
        self.send(self.peers, "ping")
        self.members = {p: t for p, t in self.members.items() if t > self.now - 20}
        if self.id == 1 and self.now == 710:
            self.role = "leader"

    def on_ping(self, sender):
        self.members[sender] = self.now

    @staticmethod
    def invariant(nodes):
        """There is at most one leader."""
        assert sum(node.role == "leader" for node in nodes) <= 1


@pytest.mark.slow
@pytest.mark.parametrize(
    ("scenario", "timeline"),
    [
        ("singlefailure", "AT 300 PAUSE 2 UNTIL 303"),
        ("MAX_NNB: 3\nTICKS: 200", "AT 50 FAIL 2"),
    ],
)
def test_neither_points_nor_survived_faults_are_evidence_for_an_invariant(scenario, timeline):
    run = rs.run(scenario, timeline, node=Detector)
    assert run.verdict.outcome == "undecided"
    assert "“There is at most one leader” was never exercised" in repr(run.verdict)
    assert verdict_of([grade_seed([run.scenario], 1)]) == "undecided"


@pytest.mark.slow
def test_another_run_can_exercise_an_invariant_for_a_test_of_the_course():
    scenarios = [
        rs.load(name, node=Detector) for name in ("singlefailure", "MAX_NNB: 3\nTICKS: 720")
    ]
    assert verdict_of([grade_seed(scenarios, 1)]) == "passed"


@pytest.mark.slow
def test_hunt_reports_only_invariants_that_no_schedule_exercised():
    node = with_conditions(
        invariant_a=lambda nodes: nodes[0].moving < 2, invariant_b=lambda nodes: not nodes[0].still
    )
    search = rs.hunt(node, schedules=3)
    assert ([*search], search.coverage.unchanged) == ([], ["invariant_b"])

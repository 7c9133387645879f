"""A property holds only if the run has put it to the test, and its verdict says how often."""

import pytest
from click.testing import CliRunner
from tests.checking.history.verdicts import Flood, Forgetful, status, verdicts

import ringscope as rs
from ringscope.analysis.search.schedules import RandomSchedules
from ringscope.analysis.search.search import search
from ringscope.analysis.stories.build import build_story
from ringscope.checking.properties import (
    NODE_LIVENESS,
    NODE_PROPERTIES,
    PROPERTIES,
    summarize_properties,
)
from ringscope.cli import main
from ringscope.simulation.inputs import RunInputs
from ringscope.workloads.shipped import WORKLOADS

#: For each shipped workload, operations that put it to the test.
ASKED = {
    "store": "20 CREATE k v; 40 UPDATE k w; 150 READ k",
    "lin-kv": "20 WRITE k 1; 40 CAS k 1 2; 150 READ k",
    "g-counter": "20 ADD 2; 40 ADD 5; 150 READ",
    "g-set": "20 ADD 2; 40 ADD 5; 150 READ",
    "broadcast": "20 BROADCAST 2; 40 BROADCAST 5; 150 READ",
    "unique-ids": "20 GENERATE; 40 GENERATE",
}
ALL = sorted({prop.name for prop in PROPERTIES + NODE_LIVENESS})


def node_that(answers, workload, **members):
    """Return a node that handles each operation with `answers(node, client)`."""

    def handle(self, client, *arguments):
        answers(self, client)

    kinds = {line.split()[1].lower() for line in ASKED[workload].split(";")}
    return type(
        "Peer", (rs.Node,), {"workload": workload, **dict.fromkeys(kinds, handle), **members}
    )


def true(nodes):
    return len(nodes) > 0


def test_evidence_tests_cover_every_shipped_workload():
    assert {*ASKED} == {*WORKLOADS}


def idle(workload):
    def start(self):
        self.members = {}

    conditions = dict.fromkeys(("invariant", "eventually"), staticmethod(true))
    return node_that(lambda *_: None, workload, properties=ALL, start=start, **conditions)


def talking_nonsense(answer, workload):
    """Return a node with nonsense in its answers, copies, lists and claims."""

    def answers(self, client):
        return self.refuse(client) if answer == "refusal" else self.reply(client, answer)

    def start(self):
        self.members = {}

    def tick(self):
        self.store["k"] = f"junk {self.id}"
        self.members = {self.id % 3 + 1: 0} if self.now < 60 else {}

    conditions = dict.fromkeys(("invariant", "eventually"), staticmethod(lambda nodes: "nonsense"))
    return node_that(answers, workload, properties=ALL, start=start, tick=tick, **conditions)


NONSENSE = ["refusal", None, "nonsense", 0, 3, [], [9], {"a": 1}, True]


@pytest.mark.slow
@pytest.mark.parametrize("workload", ASKED)
@pytest.mark.parametrize("answer", ["silence", *NONSENSE], ids=str)
def test_no_property_holds_for_a_node_that_does_nothing_or_answers_nonsense(workload, answer):
    node = idle(workload) if answer == "silence" else talking_nonsense(answer, workload)
    found = verdicts(ASKED[workload], node, ticks=170)
    every = {prop.name for prop in PROPERTIES + NODE_PROPERTIES + NODE_LIVENESS}
    assert {*found} == every - {"detection"}  # which only a program can state
    assert [name for name, verdict in found.items() if verdict.standing == "holds"] == []
    assert (found["consistency"].standing == "violated") == (answer != "silence")
    assert found["code"].kept  # and nonsense is blamed only where it is wrong
    assert found["progress"].kept or answer == "silence"


def test_empty_read_before_the_convergence_deadline_leaves_consistency_unchecked():
    found = verdicts("20 BROADCAST 1 VIA 1; 30 READ VIA 2", Forgetful)
    assert all(verdict.is_unchecked for verdict in found.values())
    found = verdicts("20 BROADCAST 1 VIA 1; 20 READ VIA 2; 30 READ VIA 2", Flood)
    assert [name for name, verdict in found.items() if verdict.is_unchecked] == ["consistency"]


@pytest.mark.parametrize("workload", ["store", "lin-kv"])
@pytest.mark.parametrize(
    "reads", ["30 READ k VIA 1; 40 READ k VIA 2", "30 READ k VIA 2; 40 READ k VIA 1"]
)
def test_a_store_that_gives_up_consistency_still_makes_progress(workload, reads):
    def write(self, client, key, value):
        self.store[key] = value
        self.reply(client)

    def read(self, client, key):
        self.reply(client, self.store.get(key))

    verb = "create" if workload == "store" else "write"
    node = type("Local", (rs.Node,), {"workload": workload, verb: write, "read": read})
    found = verdicts(f"20 {verb.upper()} k 1 VIA 1; {reads}", node, ticks=50)
    assert {name: verdict.standing for name, verdict in found.items()} == {
        "code": "holds", "consistency": "violated", "progress": "holds",
    }  # fmt: skip


@pytest.mark.parametrize(
    ("peers", "reader", "expected"), [(3, 1, "not checked"), (3, 2, "holds"), (1, 1, "holds")]
)
def test_read_checks_consistency_only_through_another_peer_unless_there_is_none(
    peers, reader, expected
):
    timeline = f"20 BROADCAST 1 VIA 1; 90 READ VIA {reader}"
    assert status("consistency", timeline, Flood, peers=peers, ticks=95) == expected


def test_workload_judge_that_can_never_fail_leaves_consistency_unchecked():
    class Idle(rs.Workload):
        def take(self): ...

        def judge(self, operation):
            self.is_wrong = operation.answer < 0

    class Strict(Idle):
        def judge(self, operation):
            return "It is negative." if operation.answer < 0 else None

    for workload, expected in (Idle, "not checked"), (Strict, "holds"):
        members = {"workload": workload, "take": lambda self, client: self.reply(client, 1)}
        assert status("consistency", "20 TAKE", type("Peer", (rs.Node,), members)) == expected


def test_run_without_clients_checks_only_the_membership_properties():
    found = verdicts("", ticks=40)
    assert {name for name, verdict in found.items() if verdict.is_unchecked} == {
        "replicas", "durability", "consistency", "progress",
    }  # fmt: skip
    assert {verdict.checked for verdict in found.values()} == {0, 3}


def test_text_of_a_holding_verdict_includes_the_number_of_checks():
    lines = (
        "20 CREATE a v; 20 CREATE b v; 30 UPDATE a w; 40 READ a; 40 READ b; 40 READ b; 45 READ c"
    )
    found = verdicts(lines, peers=5, ticks=60)
    assert {name: verdict.checked for name, verdict in found.items()} == {
        "replicas": 2, "durability": 3, "consistency": 4, "progress": 7,
        "completeness": 5, "accuracy": 5, "agreement": 5,
    }  # fmt: skip
    assert all(f" {verdict.checked} " in verdict.text for verdict in found.values())
    of_node = verdicts("20 BROADCAST 1 VIA 1; 90 READ VIA 2; 95 READ VIA 3", Flood)
    assert {name: verdict.checked for name, verdict in of_node.items()} == {
        "code": 200, "consistency": 2, "progress": 3,
    }  # fmt: skip
    assert all(f" {verdict.checked} " in verdict.text for verdict in of_node.values())


def test_violated_and_open_verdicts_have_a_number_of_checks():
    writes = "20 CREATE a v; 20 CREATE b v; 30 READ a"
    lost = f"{writes}; 35 FAIL 1; 35 FAIL 2; 35 FAIL 3; 36 RESTART 1; 36 RESTART 2; 36 RESTART 3"
    found = verdicts(f"{lost}; 70 READ a; 80 READ b", ticks=90)
    wrong = {name: verdict.checked for name, verdict in found.items() if not verdict.kept}
    assert wrong == {"durability": 2, "consistency": 2}
    assert found["durability"].text_with_count.endswith(" 2 writes were checked.")
    found = verdicts(f"{writes}; 35 FAIL 1; 35 FAIL 2; 40 READ a", peers=6, ticks=45)
    recovering = {
        name: verdict.checked for name, verdict in found.items() if verdict.standing == "open"
    }
    assert (recovering["replicas"], recovering["completeness"]) == (2, 4)


@pytest.mark.parametrize("workload", ASKED)
def test_every_checked_verdict_has_a_positive_number_of_checks(workload):
    found = verdicts(ASKED[workload], talking_nonsense(3, workload), ticks=170)
    assert all(verdict.checked > 0 or verdict.is_unchecked for verdict in found.values())


def test_history_counts_checks_as_they_happen_and_agrees_with_judge_run():
    run = rs.run("MAX_NNB: 3\nTICKS: 60\nAT 20 CREATE k v\nAT 30 READ k\nAT 40 READ k\n")
    counts = [change.checked for change in run.history.properties if change.name == "consistency"]
    assert counts == [0, 1, 2]
    assert summarize_properties(run.history.properties) == rs.judge_run(run.scenario)


@pytest.mark.parametrize(
    ("workload", "timeline"),
    [
        ("store", "20 CREATE a v; 30 CREATE b v"),
        ("lin-kv", "20 WRITE k 1; 30 WRITE k 2"),
        ("g-set", "20 ADD 1"),
        ("unique-ids", "20 GENERATE"),
    ],
)
def test_acknowledgements_alone_leave_consistency_unchecked(workload, timeline):
    node = node_that(lambda self, client: self.reply(client, 1), workload)
    assert status("consistency", timeline, node) == "not checked"


@pytest.mark.parametrize(
    ("end", "expected"),
    [
        ("30 DELETE k", "holds"),
        ("30 FAIL 1; 30 FAIL 2; 30 FAIL 3", "not checked"),
        ("30 FAIL 1; 30 FAIL 2; 30 FAIL 3; 35 RESTART 2 KEEP", "not checked"),
    ],
)
def test_replicas_property_counts_a_deleted_key_but_not_a_key_whose_holders_crashed(end, expected):
    assert status("replicas", f"20 CREATE k v; {end}", ticks=60) == expected


def test_refused_read_before_the_convergence_deadline_leaves_all_unchecked():
    node = node_that(lambda self, client: self.reply(client), "g-counter")
    assert all(
        verdict.is_unchecked for verdict in verdicts("20 ADD 1; 30 READ", node, ticks=40).values()
    )


@pytest.mark.parametrize(("ticks", "expected"), [(20, "not checked"), (21, "holds")])
def test_member_lists_set_only_at_start_are_unchecked_until_a_message_arrives(ticks, expected):
    class Late(rs.Node):
        def start(self):
            self.members = set(self.peers)

        def tick(self):
            if self.now == 20:
                self.send(self.peers, "ping")

        def on_ping(self, sender):
            pass

    assert [verdict.status for verdict in verdicts("", Late, ticks=ticks).values()] == [
        expected
    ] * 4


@pytest.mark.parametrize(
    ("then", "expected"),
    [
        ("21 UPDATE k w", "not checked"),
        ("21 UPDATE other v", "not checked"),
        ("21 UPDATE k v", "holds"),
        ("20 UPDATE k w VIA 2", "holds"),
        ("21 UPDATE k w; 25 FAIL 1", "violated"),
    ],
)
def test_durability_does_not_overlook_a_write_that_was_never_stored(then, expected):
    class Careless(rs.Node):
        properties = ("durability",)

        def create(self, client, key, value):
            self.store[key] = value
            self.reply(client)

        def update(self, client, key, value):
            self.reply(client)

    assert status("durability", f"20 CREATE k v VIA 1; {then}", Careless, ticks=90) == expected


@pytest.mark.parametrize(("at_replicas", "expected"), [(False, "not checked"), (True, "holds")])
def test_convergence_is_checked_only_on_copies_at_the_replicas(at_replicas, expected):
    class Placing(rs.Node):
        def create(self, client, key, value):
            to = [peer for peer in self.peers if (peer in self.replicas(key)) == at_replicas]
            self.send(to, "put", key=key)

        def on_put(self, sender, key):
            self.store[key] = "v" if at_replicas else self.id

    assert status("convergence", "30 CREATE k v", Placing, peers=6, ticks=40) == expected


def test_run_with_a_single_peer_leaves_all_properties_unchecked():
    found = verdicts("", peers=1, ticks=30)
    assert all(verdict.is_unchecked for verdict in found.values())


# --- outputs --------------------------------------------------------------------------------------


def test_shell_and_notebook_report_unchecked_properties(tmp_path):
    conf = tmp_path / "quiet.conf"
    conf.write_text("MAX_NNB: 3\nTICKS: 30\nAT 20 DROP MESSAGE read\n")

    def output(*options):
        return CliRunner().invoke(main, ["run", str(conf), "--out", str(tmp_path), *options]).output

    assert "never took effect" in output()
    assert output("--properties").count("not checked") == 5
    seeds = CliRunner().invoke(
        main, ["run", str(conf), "--properties", "--seeds", "1-2", "--jobs", "1"]
    )
    assert seeds.output.count("not checked") == 5
    run = rs.run("MAX_NNB: 3\nTICKS: 60\nAT 20 BROADCAST 1\nAT 30 READ\n", node=Forgetful)
    assert "does not check code, consistency, progress" in repr(run)
    assert "AT 20 DROP MESSAGE read never took effect" in repr(rs.run(conf))
    grade = CliRunner().invoke(main, ["grade", str(conf)])
    assert "never took effect" in grade.output.splitlines()[0]


@pytest.mark.parametrize("seeds", [[], ["--seeds", "1-2", "--jobs", "1"]])
@pytest.mark.parametrize(
    ("lines", "code"),
    [
        ("MAX_NNB: 3", 0),
        ("MAX_NNB: 1", 1),
        ("MAX_NNB: 3\nAT 20 CREATE k v", 0),
        ("MAX_NNB: 3\nAT 20 CREATE k v\nAT 30 READ other", 1),
        ("MAX_NNB: 3\nAT 20 CREATE k v\nAT 30 READ k", 0),
    ],
)
def test_run_that_checks_too_little_exits_with_failure(tmp_path, lines, code, seeds):
    (conf := tmp_path / "mine.conf").write_text(f"TICKS: 40\n{lines}\n")
    options = ["--properties", "--out", str(tmp_path), *seeds]
    run = CliRunner().invoke(main, ["run", str(conf), *options])
    assert (run.exit_code, "\nNot decided" in run.stdout) == (code, bool(code))
    assert CliRunner().invoke(main, ["grade", str(conf)]).exit_code == code


def test_story_ends_by_naming_unchecked_properties():
    def end(read):
        text = f"MAX_NNB: 3\nTICKS: 90\nAT 20 BROADCAST 1 VIA 1\nAT {read} READ VIA 2\n"
        story = [*build_story(RunInputs.of(rs.load(text, node=Flood)).rerun())][-1]
        return story.steps[-1].text

    assert "consistency was not checked" in end(30)
    assert "not checked" not in end(80)


@pytest.mark.slow
def test_search_reports_properties_that_no_schedule_checked():
    class Unread(rs.Node):
        workload = "broadcast"

        def broadcast(self, client, message):
            self.reply(client)

    *_, last = search(RandomSchedules(rs.load("MAX_NNB: 3", node=Unread)), schedules=3)
    assert last.coverage.unchecked == ["consistency"]

"""What did not happen: a peer that never joins or stays listed, and a key that is not repaired."""

import pytest
from click.testing import CliRunner
from tests.checking.history.runs import run_of

import ringscope as rs
from ringscope.analysis.why.facts.clients import NoCopySent
from ringscope.analysis.why.facts.code import TrailEnded
from ringscope.analysis.why.facts.membership import ListChanged
from ringscope.analysis.why.incident import WhyIncident
from ringscope.analysis.why.key_copies import WhyKey
from ringscope.analysis.why.listing import WhyListed
from ringscope.analysis.why.other_run import conf_without
from ringscope.analysis.why.violation import WhyProperty
from ringscope.cli import main
from ringscope.simulation.checkpoints import state_hash
from ringscope.simulation.faults.fault import Fault
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.rerun import QueryError
from ringscope.simulation.scenario.course_driver import course_timeline

HEAD = "MAX_NNB: 4\nTICKS: 120\n"


def simulated(node, timeline=""):
    return RunInputs.of(rs.run(HEAD + timeline, node=node).scenario).rerun()


def facts(explanation, kind):
    return [step.fact for step in explanation.steps if isinstance(step.fact, kind)]


class Unwelcoming(rs.Node):
    def start(self):
        self.members = {self.id}
        if self.id != 1:
            self.send(1, "join")

    def on_join(self, sender):
        self.members.add(sender)


def test_failed_join_is_explained_by_the_handler_that_sent_no_reply():
    state, end = WhyListed(2, 1).answer(simulated(Unwelcoming)).facts
    assert (state.is_listed, state.since) == (False, None)
    assert isinstance(end, TrailEnded)
    assert (end.peers, end.trigger.handler, end.sent_nothing) == ((1,), "on_join", True)


class Credulous(rs.Node):
    """Removes a silent peer, but takes it back on hearsay."""

    def start(self):
        self.members = dict.fromkeys(self.peers, 0)

    def tick(self):
        self.members = {p: t for p, t in self.members.items() if self.now - t < 9 + 2 * self.id}
        self.members[self.id] = self.now
        self.send(self.peers, "gossip", known=[*self.members])

    def on_gossip(self, sender, known):
        self.members[sender] = self.now
        for peer in known:
            self.members.setdefault(peer, self.now)


@pytest.mark.slow
def test_a_crashed_peer_that_stays_listed_shows_the_line_that_undid_its_removal():
    explanation = WhyProperty("completeness").answer(simulated(Credulous, "AT 20 FAIL 4"))
    assert explanation.facts[0].undid < explanation.facts[0].since
    removed, added = facts(explanation, ListChanged)[-2:]
    assert (removed.is_added, added.is_added, added.again) == (False, True, True)
    assert (removed.place.split(",")[0], added.place.split(",")[0]) == ("tick", "on_gossip")


def test_cut_that_blocks_a_join_request_is_the_root_cause():
    explanation = WhyListed(1, 3).answer(run_of(f"{HEAD}AT 0 CUT FROM 3 TO OTHERS"))
    assert explanation.without == ("AT 0 CUT FROM 3 TO OTHERS",)
    assert any(step.part == "missing" and step.fact.fate == "cut off" for step in explanation.steps)


class Careless(rs.Node):
    def create(self, client, key, value):
        self.send(self.replicas(key), "put", key=key, value=value)
        self.reply(client)

    def on_put(self, sender, key, value):
        self.store[key] = value


def test_a_key_that_is_not_repaired_shows_the_crash_and_that_nothing_was_sent():
    explanation = WhyKey("tea").answer(
        simulated(Careless, "AT 20 CREATE tea hot\nAT 30 FAIL REPLICAS 1 tea")
    )
    [now], [silence] = explanation.facts, facts(explanation, NoCopySent)
    assert (len(now.peers), len(now.lacking), silence.since) == (2, 1, 30)
    assert [step.tick for step in explanation.steps][:2] == [21, 30]


def test_repaired_key_is_reported_as_missing_on_no_replica():
    explanation = WhyKey("tea").answer(
        run_of(f"{HEAD}AT 20 CREATE tea hot\nAT 30 FAIL REPLICAS 1 tea")
    )
    assert (explanation.facts[0].lacking, facts(explanation, NoCopySent)) == ([], [])


@pytest.mark.parametrize(
    ("query", "complaint"),
    [
        (WhyKey("tea"), "no peer stored the key 'tea'"),
        (WhyListed(1, 1), "two different peers"),
        (WhyListed(3, 1), "peer 3 is not running"),
        (WhyListed(1, 9), "peer 9 has not started"),
        (WhyListed(1, 2, before=0), "peer 1 is not running"),
    ],
)
def test_question_about_an_invalid_key_or_peer_raises_query_error(query, complaint):
    with pytest.raises(QueryError, match=complaint):
        query.answer(run_of(f"{HEAD}AT 30 FAIL 3"))


def test_why_incident_lists_only_the_operations_that_the_incident_changed():
    lines = "AT 20 CREATE tea hot VIA 1\nAT 30 PARTITION 1 UNTIL 50\nAT 31 READ tea VIA 1\n"
    rerun = run_of(f"{HEAD}AT 25 FAIL 2\n{lines}")
    assert [WhyIncident(tick).answer(rerun).facts[1].others for tick in (25, 30)] == [[], [2]]


def test_conf_without_a_crash_also_omits_the_restart():
    inputs = RunInputs(
        "", f"{HEAD}AT 30 FAIL 3\nAT 40 RESTART 3\nAT 50 FAIL 2", 1, ("AT 60 FAIL 4",)
    )
    conf = conf_without(inputs, ["AT 30 FAIL 3"])
    assert [*map(str, rs.load(conf).timeline)] == ["AT 50 FAIL 2", "AT 60 FAIL 4"]
    assert conf_without(inputs, []) == ""


@pytest.mark.parametrize(
    ("test", "index"),
    [
        ("SINGLE_FAILURE: 1\nDROP_MSG: 1\nMSG_DROP_PROB: 0.2", 0),
        ("SINGLE_FAILURE: 0\nDROP_MSG: 1\nMSG_DROP_PROB: 0.2", 1),
        ("CRUD_TEST: READ\nKEYS: 3", 1),
        ("CRUD_TEST: UPDATE\nKEYS: 3\nSINGLE_FAILURE: 1\nNODE: store", 0),
    ],
)
def test_conf_without_a_course_fault_reproduces_the_rerun_without_the_fault(test, index):
    inputs = RunInputs("", f"MAX_NNB: 8\nTICKS: 240\n{test}\n", 3, ("AT 120 FAIL RANDOM",))
    fault = [action for action in course_timeline(inputs.scenario, 3) if isinstance(action, Fault)][
        index
    ]
    other = RunInputs.of(rs.load(conf_without(inputs, [str(fault)])))
    assert state_hash(other.run()) == state_hash(inputs.run(without=[fault]))
    assert state_hash(other.run()) != state_hash(inputs.run())


@pytest.mark.parametrize(
    ("question", "asked"),
    [
        ("--listed 10 --by 1", "Why d"),
        ("--incident 100", "What caused the change at tick 100?"),
        ("--check single.accuracy", "Why d"),
    ],
)
def test_why_command_accepts_listed_incident_and_check(question, asked):
    done = CliRunner().invoke(main, f"why singlefailure {question}")
    assert (done.exit_code, asked in done.output) == (0, True)


def test_run_why_accepts_key_listed_and_check():
    run = rs.run(f"{HEAD}AT 20 CREATE tea hot")
    assert (run.why(key="tea").key, run.why(listed=2, by=1).facts[0].is_listed) == ("tea", True)
    with pytest.raises(QueryError, match="it has no checks"):
        run.why(check="read.1")

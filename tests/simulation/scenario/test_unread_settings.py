"""Every kind of peer with every setting: a note is given if and only if it is true."""

import shutil
from functools import cache

import msgspec
import pytest
from tests.peers.cpp.conftest import SOLUTION, each_host

import ringscope as rs
from ringscope.checking.properties import judge_run
from ringscope.events import OperationStarted
from ringscope.simulation.scenario import Scenario, ScenarioError
from ringscope.simulation.scenario.settings import SETTINGS
from ringscope.support.testcases import TESTCASES_DIR

pytestmark = pytest.mark.slow

#: For each setting, a value other than the default.
VALUES = {
    "MSG_DROP_PROB": 0.4, "STARTS_PER_TICK": 1, "ALLOW": "loss", "FANOUT": 1, "T_FAIL": 2,
    "T_CLEANUP": 400, "REPLICAS": 4, "VIRTUAL_NODES": 8, "READ_QUORUM": 3, "WRITE_QUORUM": 3,
    "KEYS": 3, "OPERATION_TIMEOUT": 2,
}  # fmt: skip
#: These say which run it is, and never get a note.
OF_THE_RUN = {
    "MAX_NNB", "TICKS", "SEED", "RULES", "NODE", "MEMBERSHIP", "STORE", "CRUD_TEST", "POINTS",
    "SINGLE_FAILURE", "DROP_MSG",
}  # fmt: skip
HEAD = "MAX_NNB: 6\nTICKS: 160\n"
SCENARIOS = [
    HEAD + "AT 60 CREATE a b\nAT 61 CREATE c d\nAT 70 DROP 0.3 UNTIL 100\nAT 75 UPDATE a e\n"
    "AT 80 READ a\nAT 88 DELAY 1 UNTIL 95\nAT 90 READ c\nAT 120 LEAVE 5\nAT 150 FAIL 2\n",
    HEAD + "CRUD_TEST: CREATE\nKEYS: 4\nDROP_MSG: 1\nMSG_DROP_PROB: 0.1\n",
    HEAD + "AT 60 FAIL REPLICAS 2 a\nAT 70 FAIL BYSTANDER c\n",
]
PROGRAM = """import ringscope as rs

class Heartbeat(rs.Program):
    folder, command = "heartbeat", "member.py"
    hosts = [f"vm{n:02}.example.org" for n in range(1, 7)]
"""


class InSet(rs.Node):
    def start(self):
        self.members = {self.id}

    def tick(self):
        self.send(self.peers, "beat")

    def on_beat(self, sender):
        self.members.add(sender)


class WithTicks(InSet):
    def start(self):
        self.members = {self.id: self.now}

    def on_beat(self, sender):
        self.members[sender] = self.now


class WithoutLists(rs.Node):
    def start(self):
        self.send(self.peers, "hello")

    def on_hello(self, sender):
        self.greeted = sender


HOSTS = {
    "store": {},
    "store, all to all": {"membership": "all_to_all"},
    "own suspects": {"node": "gossip"},
    "own set": {"node": InSet},
    "own ticks": {"node": WithTicks},
    "no lists": {"node": WithoutLists},
    "no lists, on gossip": {"node": WithoutLists, "membership": "gossip"},
    "clients, no ring": {"node": "raft"},
    "ring": {"node": "store"},
    "C++ MP1": {"node": "mp1/"},
    "C++ MP2": {"node": "mp2/"},
    "C++ on gossip": {"node": "mp2/", "membership": "gossip"},
    "program": {"node": "programs/heartbeat.py"},
}


@pytest.fixture(scope="module")
def folder(tmp_path_factory):
    made = tmp_path_factory.mktemp("peers")
    shutil.copytree(TESTCASES_DIR / "programs", made / "programs")
    (made / "programs" / "heartbeat.py").write_text(PROGRAM)
    shutil.copytree(SOLUTION, made / "mp2")
    shutil.copytree(SOLUTION, made / "mp1", ignore=shutil.ignore_patterns("MP2*", "Makefile"))
    return made


class Recorder(list):
    def on_event(self, event):
        # The quorum that is recorded for a user's operation is only the one that the page expects.
        is_start = isinstance(event, OperationStarted)
        self.append(repr(msgspec.structs.replace(event, quorum=0) if is_start else event))


@cache
def simulated(scenario: Scenario):
    """Return the events after the first one, which has the text; and the verdicts."""
    verdicts = judge_run(scenario, observers=[events := Recorder()])
    return events[1:], verdicts


@pytest.mark.parametrize("host", each_host(HOSTS))
def test_a_setting_noted_as_unread_changes_no_event_and_any_other_has_an_effect(
    host, folder, monkeypatch
):
    if "C++" in host and not any(map(shutil.which, ("g++", "clang++"))):
        pytest.skip("needs a C++ compiler")
    monkeypatch.chdir(folder)
    texts = [text for text in SCENARIOS if host != "program" or "CRUD_TEST" not in text]
    scenarios = [rs.load(text, **HOSTS[host]) for text in texts]
    for name, value in VALUES.items():
        try:
            pairs = [(base, base.with_(**{SETTINGS[name].field: value})) for base in scenarios]
        except ScenarioError:  # a refusal names it, too
            continue
        unnoted = []
        for usual, other in pairs:
            if other.note_settings([name]):
                assert simulated(usual)[0] == simulated(other)[0], (name, usual.text)
            else:
                unnoted.append((usual, other))
        assert not unnoted or any(simulated(a) != simulated(b) for a, b in unnoted), name
    simulated.cache_clear()

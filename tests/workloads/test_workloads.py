"""A node with a workload: its lines, its verdicts, and all that speaks of its operations."""

# ruff: noqa: E501  (a case of a table reads best on one line)

import json
import pickle
from pathlib import Path

import pytest
from hypothesis import example, given
from hypothesis import strategies as st

import ringscope as rs
from ringscope.analysis.exports.recording import EventRecorder
from ringscope.analysis.runs.engine import RunEngine
from ringscope.analysis.stories.build import build_story
from ringscope.analysis.why.operation import WhyOperation
from ringscope.peers.python.loading.code import from_source
from ringscope.peers.python.loading.files import find_node
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario.with_node import parse_with_node, scenario_of
from ringscope.workloads.draws import Draws
from shortcuts import parse_injected

ABD = Path(__file__).with_name("abd.py").read_text("utf-8")
#: Every peer has a lock of its own.
LOCK = '''
class Mutex(rs.Workload):
    """One owner at a time."""
    holder = None
    def acquire(self, owner):
        if self.holder is not None:
            self.refuse()
        self.holder = owner
    def release(self, owner):
        if self.holder != owner:
            self.refuse()
        self.holder = None
    def draw(self, random, number):
        return random.choice(["acquire", "release"]), random.choice(["ann", "bob"])

class Lock(rs.Node):
    workload = Mutex
    holder = None
    def acquire(self, client, owner):
        self.swap(client, None, owner)
    def release(self, client, owner):
        self.swap(client, owner, None)
    def swap(self, client, old, new):
        if self.holder != old:
            return self.refuse(client)
        self.holder = new
        self.reply(client)
'''
#: It tells the others once.
SET = """
class Set(rs.Node):
    workload, tolerates = "g-set", 1
    known = set()
    def add(self, client, element):
        self.known.add(element)
        self.send(self.peers, "tell", element=element)
        self.reply(client)
    def on_tell(self, sender, element):
        self.known.add(element)
    def read(self, client):
        self.reply(client, self.known)
"""
BROADCAST = SET.replace("g-set", "broadcast").replace("def add", "def broadcast")
COUNTER = (
    SET.replace("g-set", "g-counter")
    .replace("self.known.add(element)\n        self.send", "self.send")
    .replace("self.known.add(element)", "self.known += element")
    .replace("set()", "0")
)
#: It begins with an element, and has reads of several sorts.
TAGS = """
class Tags(rs.workloads.Convergent):
    tags, reads = {0}, ("read", "size", "above")
    def add(self, element):
        self.tags.add(element)
    def read(self):
        return self.tags
    def size(self):
        return len(self.tags)
    def above(self, least):
        return {one for one in self.tags if one > least}
""" + SET.replace('"g-set"', "Tags").replace("set()", "{0}") + """
    def size(self, client):
        self.reply(client, len(self.known))
    def above(self, client, least):
        self.reply(client, {one for one in self.known if one > least})
"""  # fmt: skip
IDS = """
class Ids(rs.Node):
    workload = "unique-ids"
    def generate(self, client):
        self.reply(client, (self.id, self.now))
"""
LOCAL_REGISTER = """
class Local(rs.Node):
    workload = "lin-kv"
    def write(self, client, key, value):
        self.store[key] = value
        self.reply(client, "whatever")
    def read(self, client, key):
        self.reply(client, self.store.get(key))
    def cas(self, client, key, old, new):
        self.write(client, key, new) if self.store.get(key) == old else self.refuse(client)
"""


def code(source):
    return from_source("mine", "import ringscope as rs\n" + source)


def scenario(source, *lines):
    text = "MAX_NNB: 3\nTICKS: 150\n" + "".join(f"AT {line}\n" for line in lines)
    return parse_with_node(text, "test", "test.conf", code(source))


def verdict(source, *lines):
    [consistency] = [
        result for result in rs.judge_run(scenario(source, *lines)) if result.name == "consistency"
    ]
    return consistency


def story(scenario):
    return " ".join(step.text for step in [*build_story(RunInputs.of(scenario).rerun())][-1].steps)


CUT = "10 CUT FROM 1 TO 2 UNTIL 12"

# fmt: off
RIGHT = [
    (LOCK, "10 ACQUIRE ann VIA 1", "20 ACQUIRE bob VIA 1", "30 release ann via 1", "40 ACQUIRE bob"),
    (LOCAL_REGISTER, "5 READ x", "10 WRITE x 1 VIA 1", "20 CAS x 2 3 VIA 1", "21 CAS x 1 two VIA 1", "30 READ x VIA 1", "40 READ y"),
    (LOCAL_REGISTER, "10 WRITE x 1 VIA 1", "10 READ x VIA 2"),
    (SET, "10 ADD 7 VIA 1", "10 ADD tea VIA 3", "100 READ VIA 2"),
    (COUNTER, "10 ADD 2 VIA 1", "10 ADD 3 VIA 2", "10 READ VIA 3", "100 READ"),
    (TAGS, "10 ADD 7", "20 READ", "21 SIZE", "100 SIZE", "101 READ"),
    (IDS, "10 GENERATE VIA 1", "10 GENERATE VIA 2", "11 GENERATE VIA 1"),
]
NOT_DUE = [
    (SET, CUT, "10 ADD 7 VIA 1", "61 READ VIA 2"),  # not calm for long enough
    (SET, "10 CUT FROM 1 TO 2", "10 ADD 7 VIA 1", "100 READ VIA 2"),
    (SET, CUT, "10 ADD 7 VIA 1", "20 FAIL 1", "100 READ VIA 2"),  # no peer that said so is left
    (SET, CUT, "10 ADD 7 VIA 1", "20 FAIL 1", "30 RESTART 1", "100 READ VIA 2"),
    (SET.replace("known = ", "recovers_within = 99\n    known = "), CUT, "10 ADD 7 VIA 1", "100 READ VIA 2"),
    (TAGS, "10 ADD 7", "20 ABOVE 1", "100 ABOVE 8"),
]
WRONG = [
    ("Peer 2 confirmed “acquire bob” at tick 20. But peer 1 confirmed “acquire ann” at tick 10, and after that the model expects the operation to be refused.",
     LOCK, "10 ACQUIRE ann VIA 1", "20 ACQUIRE bob VIA 2"),
    ("Peer 2 refused “release ann” at tick 20. But peer 1 confirmed “acquire ann” at tick 10, and after that the model expects the operation to succeed.",
     LOCK, "10 ACQUIRE ann VIA 1", "20 RELEASE ann VIA 2"),
    ("Peer 1 answered “read x” with 1 at tick 30. But peer 2 confirmed “write x 2” at tick 20, and after that and “write x 3” the model expects the answer 3.",
     LOCAL_REGISTER, "10 WRITE x 1 VIA 1", "20 WRITE x 2 VIA 2", "25 WRITE x 3 VIA 3", "30 READ x VIA 1"),
    ("No earlier operation had changed the state, so the model expects the operation to be refused.",
     LOCAL_REGISTER.replace("get(key))", "get(key, 0))"), "10 READ x"),
    ("The answer lacks 7, though peer 1 confirmed “add 7” at tick 10, and no fault has interfered since tick 12.",
     SET, CUT, "10 ADD 7 VIA 1", "62 READ VIA 2"),
    ("The answer lacks 7, though peer 3 answered “read” with [7] at tick 15",
     SET, CUT, "10 ADD 7 VIA 1", "15 READ VIA 3", "20 FAIL 1", "100 READ VIA 2"),
    ("The answer lacks 7, though peer 1 confirmed “broadcast 7”", BROADCAST, CUT, "10 BROADCAST 7 VIA 1", "100 READ VIA 2"),
    ("The answer lacks 0, and no fault has interfered", TAGS.replace("known = {0}", "known = set()"), "100 READ"),
    ("The answer lacks 7, though peer 3 answered “above 1” with [7] at tick 16",
     TAGS, CUT, "10 ADD 7 VIA 1", "15 SIZE VIA 3", "16 ABOVE 1 VIA 3", "20 FAIL 1", "100 ABOVE 1 VIA 2"),
    ("No client had sent 0.", SET.replace("set()", "{0}"), "10 READ"),
    ("The answer has to be a set or a list.", SET.replace("client, self.known", "client, 1"), "10 READ"),
    ("No fault has affected this operation", SET.replace("self.reply(client)", "self.refuse(client)"), "60 ADD 1"),
    ("The operations confirmed by tick 50 add up to 2", COUNTER, CUT, "10 ADD 2 VIA 1", "100 READ VIA 2"),
    ("Everything that clients had sent adds up to only 2.", COUNTER, "5 DUPLICATE 1", "10 ADD 2 VIA 1", "20 READ VIA 2"),
    ("Peer 1 had given out the same id at tick 10.", IDS, "10 GENERATE VIA 1", "10 GENERATE VIA 1"),
    ("mine.py:9: the workload Mutex failed in “acquire ann”: NameError",
     LOCK.replace("self.holder = owner", "self.holder = who"), "10 ACQUIRE ann"),
    ("Mutex.acquire changes the model", LOCK.replace("holder = None", "holder, reads = None, ['acquire']", 1), "10 ACQUIRE ann"),
]
REFUSED = [
    ("unknown verb 'CREATE'; the operations of the workload Mutex are ACQUIRE owner and RELEASE owner", LOCK, "10 CREATE a b"),
    ("unknown verb 'AQUIRE'; did you mean ACQUIRE?", LOCK, "10 AQUIRE ann"),
    ("unknown verb 'CRASH'; did you mean FAIL?", LOCK, "10 CRASH 1"),
    ("ACQUIRE needs its owner before VIA, found 'VIA'; write ACQUIRE owner", LOCK, "10 ACQUIRE VIA 1"),
    ("ACQUIRE has unexpected extra text, starting at 'bob'", LOCK, "10 ACQUIRE ann bob"),
    ("needs a peer from 1 to 3 after VIA", LOCK, "10 ACQUIRE ann VIA 4"),
    ("ADD needs a whole number (0 or more) as its delta, found '-1'", COUNTER, "10 ADD -1"),
    ("there is no workload 'counter'; did you mean 'g-counter'?", COUNTER.replace("g-counter", "counter")),
    ("g-counter can only grow", COUNTER.replace("g-counter", "pn-counter")),
    ("there is no workload 'Mutex'; use one of store, lin-kv", LOCK.replace("= Mutex", "= 'Mutex'")),
    ("write workload = Mutex, without parentheses", LOCK.replace("= Mutex", "= Mutex()")),
    ("write class Mutex(rs.Workload)", LOCK.replace("(rs.Workload)", "")),
    ("write def read(self, client)", SET.replace("read(self, client", "read(self, client, key")),
    ("has no handler for any operation of its workload lin-kv", IDS.replace("unique-ids", "lin-kv")),
    ("Mutex.join: JOIN is already the name of a fault; rename", LOCK.replace("def acquire", "def join")),
    ("Mutex.send: this name already has a meaning in node classes", LOCK.replace("def acquire", "def send")),
    ("each key has its own model; remove the parameter `key`", LOCK.replace("holder = None", "has_keys = True", 1).replace("(self, owner)", "(self, key)")),
]
# fmt: on


@pytest.mark.parametrize("case", RIGHT)
def test_consistency_holds_for_correct_answers(case):
    assert verdict(*case).standing == "holds"
    assert all(result.kept for result in rs.judge_run(scenario(*case)) if result.name == "code")


@pytest.mark.parametrize("case", NOT_DUE)
def test_reads_that_may_still_be_stale_leave_consistency_unchecked(case):
    assert verdict(*case).is_unchecked


@pytest.mark.parametrize("case", WRONG, ids=lambda case: case[0][:40])
def test_wrong_answer_violates_consistency_with_an_explanation(case):
    found = verdict(*case[1:])
    assert found.standing == "violated"
    assert case[0] in found.text


@pytest.mark.parametrize("case", REFUSED, ids=lambda case: case[0][:40])
def test_mistake_in_a_workload_or_its_lines_is_refused_with_a_suggested_fix(case):
    with pytest.raises(rs.ScenarioError) as raised:
        scenario(*case[1:])
    assert case[0] in str(raised.value)


@pytest.mark.parametrize(
    ("drawn", "message"),
    [
        ("'acquire'", r"returned 'acquire'; return \('acquire', owner\) or \('release', owner\)"),
        ("'acquire', 1.5", "returned 1.5, which acquire cannot take as its owner"),
        ("1 / 0", r"mine.py:15: the workload Mutex failed in draw: ZeroDivisionError"),
    ],
)
def test_invalid_result_or_exception_of_draw_is_reported(drawn, message):
    source = LOCK.replace("return random.choice", f"return {drawn} #")
    with pytest.raises(rs.ScenarioError, match=message):
        Draws(code(source).workload, 1).draw(10, None)


@pytest.mark.parametrize(
    "typed",
    ["CAS “ké” 'a b' 2 VIA 2", "CAS ké, „a b“, 2, via peer 2;", "CAS: ke\u0301\u200b `a b` 2 VIA=2 // so", "CAS,ké,a b,2,VIA,2"],
)  # fmt: skip
def test_workload_lines_tolerate_common_typing_variations(typed):
    plain = scenario(LOCAL_REGISTER, '10 CAS ké "a b" 2 VIA 2')
    assert scenario(LOCAL_REGISTER, f"10 {typed}").timeline == plain.timeline
    assert parse_injected(typed, 10, plain, []) == plain.timeline[0]


@pytest.mark.slow
@given(
    st.lists(st.text("aVvIi1 \"'“”#/=,;:.\\\u0301", min_size=1, max_size=5), min_size=3, max_size=3)
)
@example(["k", "via=2", "//"])
def test_generated_request_line_parses_back_to_the_same_request(words):  # fmt: skip
    asked = code(LOCAL_REGISTER).workload.request(10, "cas", words[0], words[1:], 2)
    read = scenario(LOCAL_REGISTER, f"10 {asked.text}")
    assert (read.timeline, read.notes) == ((asked,), ())


def test_only_the_store_refuses_a_second_word_in_a_delete():
    keyed = TAGS.replace("above", "delete").replace("least)", "least, unused)")
    assert scenario(keyed, "10 DELETE 1 2").notes == ()
    with pytest.raises(rs.ScenarioError, match="put a key that contains spaces in quotes"):
        rs.load("MAX_NNB: 3\nAT 10 DELETE green tea")


@pytest.mark.parametrize("value", ["tea", "7"])
def test_a_read_of_the_newest_value_is_not_stale(value):
    setup = scenario(LOCAL_REGISTER, f"10 WRITE x {value} VIA 1", "20 READ x VIA 1", "30 READ x VIA 2")  # fmt: skip
    RunInputs.of(setup).run([measure := rs.measures.staleness(setup)])
    assert measure.result() == {"reads": 2, "stale": 1}


def test_workload_lines_survive_formatting_pickling_and_recording(tmp_path):
    setup = scenario(LOCAL_REGISTER, '10 cas "my key" "via" -3 via 2', "11 READ x")
    assert [*map(str, setup.timeline)] == ['AT 10 CAS "my key" "via" -3 VIA 2', "AT 11 READ x"]
    assert setup.notes == scenario(SET, "10 READ VIA 1").notes == ()
    assert setup.with_(timeline=setup.timeline).timeline == setup.timeline
    inputs = RunInputs.of(setup).with_action(parse_injected('write x "a b"', 20, setup))
    assert pickle.loads(pickle.dumps(inputs)).actions == inputs.actions
    assert RunInputs(inputs.name, inputs.text, inputs.seed, inputs.lines).run_id == inputs.run_id
    with (tmp_path / "events").open("wb") as file:
        inputs.run([EventRecorder(file)])
    events = map(json.loads, (tmp_path / "events").read_bytes().splitlines())
    applied = [event["line"] for event in events if event["event"] == "ActionApplied"]
    assert applied == ['AT 20 WRITE x "a b"']


def test_history_why_and_story_use_the_operation_names_of_the_workload():
    setup = scenario(BROADCAST, CUT, "10 BROADCAST 7 VIA 1", "100 READ VIA 2")
    why = WhyOperation(2).answer(RunInputs.of(setup).rerun())
    assert why.question == "Why did operation 2 (read through peer 2) get a wrong answer?"
    assert "Without AT 10 CUT FROM 1 TO 2 UNTIL 12, the operation would have got [7]" in why.answer
    assert "A client sends `read` to peer 2. It gets `[]`. That is wrong." in story(setup)
    engine = RunEngine(RunInputs.of(setup), "run")
    while not engine.cluster.finished:
        engine.advance(setup.ticks)
    [before], [after] = (engine.keys(tick).keys for tick in (100, 101))
    assert (before.standing, before.checked, before.operations) == ("open", 0, 1)
    assert (after.standing, after.misplaced, after.wrong) == ("violated", [1, 2], [2])
    run = rs.run(setup)
    assert [*run.operations.value] == ["7", "[]"]
    assert "A client sends “broadcast 7” to peer 1." in [mark.text for mark in run.history.marks]


def test_the_story_of_the_counter_is_about_counting():
    reported = story(scenario_of(find_node("counter")))
    assert "A client sends `add 1` to peer 1." in reported
    assert "It gets `10`." in reported


@pytest.mark.parametrize("source", [LOCK, SET, COUNTER, IDS, LOCAL_REGISTER])
def test_without_a_scenario_a_node_gets_operations_of_its_workload(source):
    run = rs.run(scenario_of(code(source)))
    assert len(run.history.operations) == 8
    assert run.properties.standing[0] == "holds"


@pytest.mark.slow
def test_a_shipped_scenario_gets_the_operations_of_the_workload():
    kinds = [line.kind for line in rs.load("partition").timeline if hasattr(line, "via")]
    run = rs.run("partition", node="counter")
    assert [operation.kind for operation in run.history.operations] == [
        "read" if kind == "read" else "add" for kind in kinds
    ]


def test_notebook_nodes_that_differ_only_in_their_model_are_checked_separately():
    def node(step):
        class Tickets(rs.Workload):
            last = 0

            def take(self):
                self.last += step
                return self.last

        class Machine(rs.Node):
            workload = Tickets

            def take(self, client):
                self.reply(client, client)

        return Machine

    runs = (rs.run("MAX_NNB: 2\nTICKS: 20\nAT 9 TAKE", node=node(step)) for step in (1, 2))
    statuses = [run.properties.set_index("name").standing["consistency"] for run in runs]
    assert statuses == ["holds", "violated"]


@pytest.mark.parametrize(
    "member", ["workload = 3", "def workload(self): pass", "workload = 'store'"]
)
def test_a_node_that_declares_no_other_workload_is_a_store(member):
    source = (
        f"class Old(rs.Node):\n    {member}\n    def read(self, client, key): self.refuse(client)"
    )
    assert rs.run(scenario(source, "10 READ k")).history.operations[0].request == ""


@pytest.mark.slow
def test_finding_shrinks_to_the_required_operations():
    [finding] = rs.hunt(scenario(LOCK), schedules=20)
    small = rs.load(finding.conf)
    assert (small.peers, small.timeline[0].kind) == (2, "acquire")
    assert len(small.timeline) == 2


#: The register as it was written for the store's operations, with a model that fits them.
ABD_AS_A_STORE = (
    ABD.replace("WRITE x a", "CREATE x a")
    .replace('workload = "lin-kv"', "workload = Puts")
    .replace("    def read(", "    create = update = write\n\n    def read(")
    .replace(
        "class Register",
        "class Puts(rs.workloads.Store):\n"
        "    def create(self, value: str) -> None:\n"
        "        self.value = value\n\n"
        "    update = create\n\n\n"
        "class Register",
    )
)


@pytest.mark.slow
@pytest.mark.release
@pytest.mark.parametrize("source", [ABD, ABD_AS_A_STORE], ids=["lin-kv", "puts"])
def test_hunt_finds_nothing_in_the_abd_register(source):
    assert [*rs.hunt(scenario_of(from_source("abd", source)), schedules=48)] == []


@pytest.mark.parametrize(
    ("name", "node", "lines", "reason"),
    [
        ("Queue", "def dequeue(self, client): self.reply(client, 1)", ["9 DEQUEUE"], "to be refused"),
        ("Tickets", "def take(self, client): self.reply(client, 1)", ["9 TAKE VIA 1", "9 TAKE VIA 2", "10 TAKE VIA 1"], "tick 10. It had given out 1 before."),
    ],
)  # fmt: skip
def test_example_workloads_in_the_reference_manual_detect_wrong_answers(name, node, lines, reason):
    page = (Path(__file__).parents[2] / "docs/reference/workloads.md").read_text("utf-8")
    model = page[page.index(f"class {name}(") :].partition("```")[0]
    source = f"{model}\nclass Mine(rs.Node):\n    workload = {name}\n    {node}\n"
    assert reason in verdict(source, *lines).text


class Jobs(rs.Workload):
    def kill(self, name): ...


class Killer(rs.Node):
    workload = Jobs

    def kill(self, client, name):
        self.reply(client)


class OnlyKilled(Killer):
    assumes = rs.Assumptions(power_cuts=False)


def test_operation_named_kill_shadows_the_kill_fault(tmp_path):
    text = "MAX_NNB: 3\nTICKS: 20\nAT 5 KILL node1 VIA 1\nAT 9 KILL 3\n"
    cluster = Cluster(rs.run(text, node=Killer).scenario)
    with (tmp_path / "events.jsonl").open("wb") as file:
        recorder = EventRecorder(file)
        for event in (event for _ in range(20) for event in cluster.step()):
            recorder.on_event(event)
    events = map(json.loads, (tmp_path / "events.jsonl").read_bytes().splitlines())
    asked = [event["request"] for event in events if event["event"] == "OperationStarted"]
    assert asked == ["kill node1", "kill 3"]
    assert cluster.live_members() == [1, 2, 3]
    with pytest.raises(
        ValueError, match="KILL is already the name of a fault; rename the operation"
    ):
        rs.run(text, node=OnlyKilled)

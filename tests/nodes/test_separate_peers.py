"""Shared state, the real clock and global randomness are named with their line."""

import logging
import random
import re
import time
from pathlib import Path
from textwrap import indent

import pytest
from click.testing import CliRunner

import ringscope as rs
from ringscope.cli import main
from ringscope.course.campaign import grade_seed
from ringscope.nodes.loading.code import from_source
from ringscope.nodes.loading.files import load_node
from ringscope.runs.engine import RunEngine
from ringscope.scenario.with_node import course_scenarios, parse_with_node, scenario_of
from ringscope.simulation import determinism
from ringscope.simulation.checkpoints import state_hash
from ringscope.simulation.determinism import find_nondeterminism
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.run import run
from ringscope.teaching.lessons.exercise import exercises
from ringscope.teaching.lessons.step_check import check_step

GLOBAL_DICT = """import ringscope as rs

last_heard = {}


class Detector(rs.Node):
    def start(self):
        self.members = {self.id}

    def tick(self):
        last_heard[self.id] = self.now
        self.members = {p for p, t in last_heard.items() if 0 <= self.now - t < 5}
"""
WALL_CLOCK = """import time

import ringscope as rs


class Detector(rs.Node):
    def start(self):
        self.members = {self.id: time.time()}

    def tick(self):
        self.send(self.peers, "heartbeat")
        self.members = {p: t for p, t in self.members.items() if time.time() - t < 20}

    def on_heartbeat(self, sender):
        self.members[sender] = time.time()
"""
SHARES = "mine.py:11: this line changes last_heard (from mine.py:3), which all peers share"
CLOCK = "mine.py:8: time.time() reads the real clock (also in lines 12 and 15)"
HELPER = (
    "TABLE = {}\nclass Box: pass\ndef note(peer, now):\n    TABLE[peer] = now\n    return TABLE"
)


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("helper.py").write_text(HELPER)


def node(head, body, ticks=12):
    """Return the scenario and the lines of a node whose class has this `body`."""
    lines = [
        "import ringscope as rs", *head.splitlines(), "class Mine(rs.Node):",
        *indent(body, "    ").splitlines(), f"SCENARIO = 'MAX_NNB: 3\\nTICKS: {ticks}'",
    ]  # fmt: skip
    Path("mine.py").write_text("\n".join(lines))
    return scenario_of(load_node(Path("mine.py"))), lines


def ticking(*statements):
    return "def tick(self):\n" + "".join(f"    {statement}\n" for statement in statements)


def table(expression):
    return ticking(f"t = {expression}", "t[self.id] = self.now  # here", "self.n = len(t)")


def counter(name, *before):
    return ticking(*before, f"{name} += 1  # here", f"self.n = {name}")


CLOSURE = "def make():\n    seen = {}\n    return lambda: seen\nget = make()"
COUNTER = "def make():\n    n = 0\n    def step():\n        nonlocal n\n        n += 1  # here\n"
#: By way of sharing: the head of the file, the body of the class, and the name that is reported.
SHARED = {
    "global": ("T = {}", table("T"), "T (from mine.py:2)"),
    "nested": ("C = {'a': ([], {})}", table("C['a'][1]"), "C (from"),
    "rebound": ("N = 0", counter("N", "global N"), "N (from mine.py:2)"),
    "new global": ("", table("globals().setdefault('T', {})").replace("  # here", "")
                   .replace("{})", "{})  # here"), "T,"),
    "class": ("", "T = {}\n" + table("Mine.T"), "Mine.T (from mine.py:3)"),
    "class number": ("", "n = 0\n" + counter("type(self).n").replace("self.n", "self.m"), "Mine.n"),
    "object": ("class B:\n    def __init__(self): self.t = {}", "b = B()\n" + table("self.b.t"),
               "Mine.b.t"),
    "slots": ("class B: __slots__ = ['n']\nb = B(); b.n = 0", counter("b.n"), "b.n (from"),
    "other class": ("class B: t = {}", table("B().t"), "B.t"),
    "enum": ("import enum\nclass E(enum.Enum): T = {}", table("E.T.value"), "E."),
    "closure": (CLOSURE, table("get()"), "seen (from mine.py:3)"),
    "nonlocal": (COUNTER + "        return n\n    return step\nstep = make()",
                 ticking("self.n = step()"), "n (from"),
    "default": ("def get(t={}): return t", table("get()"), "the default of t in get (from"),
    "keyword": ("def get(*, t={}): return t", table("get()"), "the default of t in get"),
    "function": ("def f(): pass\nf.t = {}", table("f.t"), "f.t"),
    "helper": ("import helper", table("helper.TABLE"), "TABLE (from helper.py:1)"),
    "late helper": ("", table("__import__('helper').TABLE"), "TABLE (from helper.py:1)"),
    "cached dict": ("from functools import cache\n@cache\ndef get(): return {}",
                    ticking("t = get()  # here", "t[self.id] = 1", "self.n = len(t)"), "get (from"),
    "count": ("import itertools\nIDS = itertools.count()", ticking("self.n = next(IDS)  # here"),
              "IDS"),
    "generator": ("IDS = (n for n in range(999))", ticking("self.n = next(IDS)  # here"), "IDS"),
    "random": ("import random\nR = random.Random(1)", ticking("self.n = R.random()  # here"), "R "),
    "array": ("import numpy\nA = numpy.zeros(1)", counter("A[0]"), "A (from"),
    "library": ("import math\nmath.heard_ = {}", table("math.heard_"), "math.heard_"),
    "peers": ("ALL = {}", ticking("ALL[self.id] = self  # here", "self.n = len(ALL)"), "ALL"),
    "mailbox": ("BOX = []", ticking("self.id == 1 and BOX.append(1)  # here",
                                    "self.n = self.id == 3 and BOX.pop()"), "BOX"),
    "beside a log": ("LOG, T = [], {}", table("LOG.append(1) or T"), "T (from"),
}  # fmt: skip


@pytest.mark.parametrize("way", SHARED)
def test_shared_state_is_reported_with_the_line_of_the_change(way):
    head, body, name = SHARED[way]
    scenario, lines = node(head, body)
    [line] = [number for number, text in enumerate(lines, 1) if text.endswith("# here")]
    assert find_nondeterminism(scenario).startswith(f"mine.py:{line}: this line changes {name}")
    assert not [state for state in scenario.code.shared.changed() if state.can_be_written]


@pytest.mark.parametrize(
    ("head", "expression", "said"),
    [
        ("import time", "time.monotonic() > 0", "time.monotonic() reads the real clock"),
        ("from time import perf_counter as p", "p() > 0", "time.perf_counter() reads"),
        ("from datetime import datetime", "datetime.now().year", "datetime.now() reads"),
        ("import datetime", "datetime.date.today().year", "date.today() reads"),
        ("", "__import__('time').time() > 0", "time.time() reads"),
        ("import random", "random.choice([1, 1])", "this line uses randomness"),
        ("import random", "random.seed(1) or random.random()", "this line uses randomness"),
        ("from random import Random", "Random() is None", "this line uses randomness"),
        ("import uuid", "uuid.uuid4() is None", "this line uses randomness"),
        ("import secrets", "secrets.token_hex() is None", "this line uses randomness"),
        ("import numpy as np", "np.random.rand()", "this line changes the generator of numpy"),
    ],
)
def test_the_clock_and_global_randomness_are_named_with_their_line(head, expression, said):
    scenario, _ = node(head or "pass", ticking(f"self.n = {expression}"))
    assert find_nondeterminism(scenario).startswith(f"mine.py:5: {said}")


@pytest.mark.parametrize(
    "head", ["import random; N = random.random()", "N = __import__('time').time()"]
)
def test_a_constant_that_differs_in_each_process_is_named(head):
    assert find_nondeterminism(node(head, ticking("self.n = N"))[0]).startswith("mine.py:2: ")


@pytest.mark.parametrize(
    ("definition", "call"),
    [
        ("def log(self, t): self.n = t > 0", "self.log(time.time())"),
        ("def info(self, *ts): self.n = min(ts) > 0", "t = time.time(); self.info(t)"),
        ("def start(self): self.log = [].append", "self.log(time.time())"),
    ],
)
def test_the_clock_in_a_call_that_is_only_named_like_output_gets_a_warning(
    definition, call, caplog
):
    scenario, _ = node("import time", ticking(call) + definition)
    assert find_nondeterminism(scenario) is None
    [warning] = caplog.messages
    assert warning.startswith("mine.py:5: time.time()")


def test_a_method_called_log_that_makes_two_runs_differ_is_refused_with_the_line_of_the_call():
    body = ticking("self.log(random.random())") + "def log(self, n): self.n = n"
    assert "mine.py:5: " in find_nondeterminism(node("import random", body)[0])


HARMLESS = {
    "own method that prints": (
        "import time",
        ticking("self.log(time.time())") + "def log(self, t): self.n = 1; s = f'{t}'; print(s)",
    ),
    "logger beside a method of the same name": (
        "import logging, time\nlogger = logging.getLogger('mine')",
        ticking("logger.info(time.time())") + "def info(self, n): self.n = n",
    ),
    "constants": ("C = {'a': [1]}", "L = [1]\n" + ticking("self.c = C", "self.n = Mine.L[0]")),
    "own copy": ("", "seen = []\n" + ticking("self.seen.append(1)")),
    "logging": (
        "import logging\nlog = logging.getLogger('mine')",
        ticking("self.log = logging.getLogger(f'p{self.id}')", "log.warning('%s', self.now)"),
    ),
    "regex": ("import re", ticking("self.n = re.sub(f'{self.now}', '', 'a1')")),
    "lru_cache": (
        "from functools import lru_cache\n@lru_cache\ndef f(n): return [n]",
        ticking("self.n = f(self.now)[0]"),
    ),
    "cached method": (
        "from functools import cache",
        "@cache\ndef own(self): return []\n" + ticking("self.n = self.own()", "self.n += [1]"),
    ),
    "memo": ("M = {}", ticking("self.n = M.setdefault(self.now, 2 * self.now)")),
    "trace": ("T = []\nN = 0", ticking("global N", "N += 1", "T.append(self.id)")),
    "flags": (
        "import enum\nF = enum.Flag('F', 'A B')",
        ticking("self.n = vars(self).setdefault('_f', F.A | F.B) is F.A | F.B"),
    ),
    "printed time": (
        "import sys, time\nSTART = time.time()",
        ticking("t = time.time()", "self.n = 1", "print(t - START, file=sys.stderr)"),
    ),
    "seeded": (
        "import copy, random\nrandom.seed(1)\nN = random.random()",
        ticking("self.n = N + random.Random(self.id).random() + copy.copy(self.random).random()"),
    ),
    "dataclass": (
        "from dataclasses import *\n@dataclass\nclass M: a: list = field(default_factory=list)",
        ticking("self.send(1, 'm', m=M())") + "def on_m(self, sender, m): m.a.append(1)",
    ),
}


@pytest.mark.parametrize("what", HARMLESS)
def test_shared_state_not_affecting_any_peer_is_accepted(what, capsys, caplog):
    scenario, _ = node(*HARMLESS[what])
    assert find_nondeterminism(scenario) is None
    assert (*capsys.readouterr(), caplog.text) == ("", "", "")
    assert rs.run(scenario).properties.kept[0]
    assert logging.root.manager.disable == logging.NOTSET


#: Values in a class: how one is made, how a peer adds its number, and how it is read.
OWN = {
    "deque": ("deque()", "self.v.append(self.id)", "[*self.v]"),
    "defaultdict": ("defaultdict(int)", "self.v[self.id] += 1", "[*self.v]"),
    "bytearray": ("bytearray()", "self.v.append(self.id)", "[*self.v]"),
    "array": ("numpy.zeros(1, int)", "self.v[0] += self.id", "self.v.tolist()"),
    "in tuples": ("(1, ([],))", "self.v[1][0].append(self.id)", "self.v[1][0]"),
    "dataclass": ("Sum()", "self.v.n += self.id", "[self.v.n]"),
}
TYPES = "import numpy, dataclasses\nfrom collections import *\n"
TYPES += "@dataclasses.dataclass\nclass Sum: n: int = 0\nclass Box: n = 0"


@pytest.mark.parametrize("kind", OWN)
def test_each_peer_of_each_run_has_its_own_copy_of_a_value_in_the_class(kind, capsys, caplog):
    made, change, read = OWN[kind]
    scenario, _ = node(TYPES, f"v = {made}\ndef start(self): {change}; print({read})")
    for _ in range(2):
        assert rs.run(scenario).properties.kept[0]
        assert capsys.readouterr().out.split() == ["[1]", "[2]", "[3]"]
    assert caplog.text == ""


def test_per_peer_copies_of_class_values_do_not_change_the_state_hash():
    body = ticking("self.n = self.now")
    plain, with_table = (node(TYPES, head + body)[0] for head in ("", "T = deque([1]), []\n"))
    assert state_hash(run(with_table)) == state_hash(run(plain))


def test_class_values_stay_shared_under_rules_7(capsys):
    scenario, _ = node(TYPES, "v = deque()\ndef start(self): self.v.append(0); print(len(self.v))")
    run(scenario.with_(rules=7))
    assert capsys.readouterr().out.split() == ["1", "2", "3"]


def test_an_object_that_is_compared_by_identity_is_not_copied(caplog):
    scenario, _ = node(TYPES, "ROLE = Box()\n" + ticking("assert self.ROLE is Mine.ROLE"))
    assert rs.run(scenario).properties.kept[0]
    assert caplog.text == ""


@pytest.mark.parametrize(("made", "change"), [("Box()", "self.v.n += 1"), ("0", "Mine.v += 1")])
def test_a_change_to_a_shared_class_value_gets_a_single_warning(made, change, caplog):
    scenario, _ = node(TYPES, f"v = {made}\n" + ticking(change))
    assert rs.run(scenario).properties.kept[0]
    [warning] = caplog.messages
    assert re.match(
        r"mine: Mine\.v(\.n)? changes during a run, but all peers and runs share this attribute",
        warning,
    )


@pytest.mark.parametrize("kind", OWN)
def test_each_workload_model_has_its_own_copy_of_a_class_value(kind):
    made, change, read = OWN[kind]
    model = f"class W(rs.Workload):\n id, v = 1, {made}\n def add(self): {change}; return {read}"
    body = "workload = W\ndef add(self, client): self.reply(client, [1])"
    scenario, _ = node(f"{TYPES}\n{model}", body)
    for _ in range(2):
        assert rs.run(scenario, "AT 5 ADD VIA 1").properties.kept.all()


def test_a_value_shared_by_workload_models_gets_a_warning(caplog):
    model = "class W(rs.Workload):\n v = Box()\n def add(self) -> None: self.v.n += 1"
    scenario, _ = node(f"{TYPES}\n{model}", "workload = W\ndef add(self, c): self.reply(c)")
    assert rs.run(scenario, "AT 5 ADD VIA 1").properties.kept.all()
    assert "W.v.n changes" in caplog.text


def test_a_logger_set_up_by_a_handler_writes_each_line_only_once(capsys):
    scenario, _ = node(
        "import logging\nlog, READY = logging.getLogger('once'), []",
        ticking(
            "READY or READY.append(log.addHandler(logging.StreamHandler()))",
            "self.now == 3 and log.warning('peer %s', self.id)",
        ),
    )
    assert rs.run(scenario).history
    assert sorted(capsys.readouterr().err.splitlines()) == ["peer 1", "peer 2", "peer 3"]
    logging.getLogger("once").handlers.clear()


def test_a_random_constant_in_a_helper_module_is_reported():
    Path("helper.py").write_text("import random\nLIMIT = random.randint(5, 9)")
    scenario, _ = node("from helper import LIMIT", ticking("self.n = LIMIT"))
    assert find_nondeterminism(scenario).startswith("helper.py:2: this line uses randomness")


def test_a_helper_module_changing_its_own_global_is_reported():
    scenario, _ = node("from helper import note", ticking("self.n = len(note(self.id, 0))"))
    assert find_nondeterminism(scenario).startswith("helper.py:4: this line changes TABLE")


def test_a_notebook_class_is_checked_for_shared_state_and_the_real_clock():
    seen = {}

    class Closure(rs.Node):
        def tick(self):
            self.count = len(seen)
            seen[self.id] = True

    class Clock(rs.Node):
        def start(self):
            self.is_late = time.time() < 0 or random.random() < 0

    with pytest.raises(rs.ScenarioError, match=r"Closure:\d+: this line changes seen"):
        rs.run(Closure)
    with pytest.raises(rs.ScenarioError, match=r"Clock:\d+: time.time\(\) reads the real clock"):
        rs.run(Clock)
    assert seen == {}


@pytest.mark.slow
@pytest.mark.parametrize("command", ["run", "grade", "verify", "hunt", "run read --node"])
@pytest.mark.parametrize(("source", "said"), [(GLOBAL_DICT, SHARES), (WALL_CLOCK, CLOCK)], ids="ab")
def test_each_command_reports_shared_state_and_the_real_clock(command, source, said):
    Path("mine.py").write_text(source + "SCENARIO = 'MAX_NNB: 3\\nTICKS: 30'")
    done = CliRunner().invoke(main, f"{command} mine.py")
    assert (done.exit_code, said in " ".join(done.output.split())) == (
        1 + (command != "verify"),
        True,
    )


@pytest.mark.slow
def test_a_nondeterministic_node_earns_no_points_and_fails_an_exercise_step():
    scenario, *_ = course_scenarios(from_source("mine", GLOBAL_DICT + "# live"))
    engine = RunEngine(RunInputs.of(scenario), "live")
    engine.finish()
    for section in engine.grade(scenario.ticks, False).mp1, grade_seed([scenario], 2).mp1:
        assert (section.total, section.max, SHARES in section.checks[0].reason) == (0, 30, True)
    step = next(exercise for exercise in exercises().values() if exercise.node == "detector").steps[
        0
    ]
    result = check_step(step, from_source("mine", WALL_CLOCK + "# step"))
    assert (result.passed, CLOCK in result.reason) == (False, True)


@pytest.mark.parametrize("statement", ["T[self.id] = 1; self.n = len(T)", "self.n = time() > 0"])
def test_late_nondeterminism_is_found_after_the_run(statement, monkeypatch):
    monkeypatch.setattr(determinism, "CHECKED_TURNS", 60)
    head = "from time import time\nT = {}" if "time" in statement else "pass\nT = {}"
    scenario, _ = node(head, ticking(f"if self.now > 50: {statement}"), ticks=60)
    run = rs.run(scenario)
    with pytest.raises(rs.ScenarioError, match=r"mine\.py:6: "):
        _ = run.history


def test_shared_state_only_warns_under_rules_7(caplog):
    text = "RULES: 7\nMAX_NNB: 3\nTICKS: 30\nAT 10 FAIL 2"
    run = rs.run(parse_with_node(text, "old", "old.conf", from_source("mine", GLOBAL_DICT + "#")))
    assert run.properties.kept.all()
    assert caplog.text.count(SHARES) == 1


@pytest.mark.slow
def test_hunt_finds_shared_state_used_only_after_a_fault():
    body = "def on_beat(self, sender): self.heard = self.now\n" + ticking(
        "self.send(self.id % 3 + 1, 'beat')",
        "if self.now > vars(self).setdefault('heard', self.now) + 3: T.append(1); self.n = len(T)",
    )
    scenario, _ = node("T = []", body, ticks=60)
    assert find_nondeterminism(scenario) is None
    with pytest.raises(rs.ScenarioError, match=r"mine\.py:7: this line changes T"):
        next(rs.hunt(scenario, schedules=50))

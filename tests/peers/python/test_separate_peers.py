"""Shared state, the real clock and global randomness are named with their line.

Each case shows the source of its node. The comment `# here` marks the line that must be reported.
"""

import logging
import random
import re
import sys
import time
from pathlib import Path
from textwrap import dedent
from typing import NamedTuple

import pytest
from click.testing import CliRunner

import ringscope as rs
from ringscope.analysis.lessons.exercise import exercises
from ringscope.analysis.lessons.step_check import check_step
from ringscope.analysis.runs.engine import RunEngine
from ringscope.checking.result.campaign import grade_seed
from ringscope.cli import main
from ringscope.peers.python.loading.code import from_source
from ringscope.peers.python.loading.files import load_node
from ringscope.simulation import determinism
from ringscope.simulation.checkpoints import state_hash
from ringscope.simulation.determinism import find_nondeterminism
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario.with_node import course_scenarios, parse_with_node, scenario_of
from shortcuts import run

NEEDS_FROZENDICT = pytest.mark.skipif(sys.version_info < (3, 15), reason="new in Python 3.15")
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
GLOBAL_DICT_REPORT = (
    "mine.py:11: this line changes last_heard (from mine.py:3), which all peers share"
)
WALL_CLOCK_REPORT = "mine.py:8: time.time() reads the real clock (also in lines 12 and 15)"
#: Every node can import this module as `helper`.
HELPER = """TABLE = {}
class Box: pass
def note(peer, now):
    TABLE[peer] = now
    return TABLE
"""


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("helper.py").write_text(HELPER)


def load(source, ticks=12):
    """Write `source` to `mine.py`, and return a scenario in which three peers run its node.

    The empty first line of `source` becomes `import ringscope as rs`, so the code starts in line 2.
    """
    scenario = f"SCENARIO = 'MAX_NNB: 3\\nTICKS: {ticks}'"
    Path("mine.py").write_text(f"import ringscope as rs{dedent(source)}{scenario}")
    return scenario_of(load_node(Path("mine.py")))


def marked_location():
    """Return the line of the loaded node that ends with `# here`, in the form `mine.py:5`."""
    lines = Path("mine.py").read_text().splitlines()
    [number] = [number for number, line in enumerate(lines, 1) if line.endswith("# here")]
    return f"mine.py:{number}"


# --- state that the peers share -------------------------------------------------------------------


class Sharing(NamedTuple):
    """A node whose peers share state, and the start of the name under which it is reported."""

    reported_name: str
    source: str


SHARED = {
    "global": Sharing(
        "T (from mine.py:2)",
        """
        T = {}

        class Mine(rs.Node):
            def tick(self):
                t = T
                t[self.id] = self.now  # here
                self.n = len(t)
        """,
    ),
    "nested": Sharing(
        "C (from",
        """
        C = {"a": ([], {})}

        class Mine(rs.Node):
            def tick(self):
                t = C["a"][1]
                t[self.id] = self.now  # here
                self.n = len(t)
        """,
    ),
    "rebound": Sharing(
        "N (from mine.py:2)",
        """
        N = 0

        class Mine(rs.Node):
            def tick(self):
                global N
                N += 1  # here
                self.n = N
        """,
    ),
    "new global": Sharing(
        "T,",
        """
        class Mine(rs.Node):
            def tick(self):
                t = globals().setdefault("T", {})  # here
                t[self.id] = self.now
                self.n = len(t)
        """,
    ),
    "class": Sharing(
        "Mine.T (from mine.py:3)",
        """
        class Mine(rs.Node):
            T = {}

            def tick(self):
                t = Mine.T
                t[self.id] = self.now  # here
                self.n = len(t)
        """,
    ),
    "class number": Sharing(
        "Mine.n",
        """
        class Mine(rs.Node):
            n = 0

            def tick(self):
                type(self).n += 1  # here
                self.m = type(self).n
        """,
    ),
    "object": Sharing(
        "Mine.b.t",
        """
        class B:
            def __init__(self):
                self.t = {}

        class Mine(rs.Node):
            b = B()

            def tick(self):
                t = self.b.t
                t[self.id] = self.now  # here
                self.n = len(t)
        """,
    ),
    "slots": Sharing(
        "b.n (from",
        """
        class B:
            __slots__ = ["n"]

        b = B()
        b.n = 0

        class Mine(rs.Node):
            def tick(self):
                b.n += 1  # here
                self.n = b.n
        """,
    ),
    "other class": Sharing(
        "B.t",
        """
        class B:
            t = {}

        class Mine(rs.Node):
            def tick(self):
                t = B().t
                t[self.id] = self.now  # here
                self.n = len(t)
        """,
    ),
    "enum": Sharing(
        "E.",
        """
        import enum

        class E(enum.Enum):
            T = {}

        class Mine(rs.Node):
            def tick(self):
                t = E.T.value
                t[self.id] = self.now  # here
                self.n = len(t)
        """,
    ),
    "closure": Sharing(
        "seen (from mine.py:3)",
        """
        def make():
            seen = {}
            return lambda: seen

        get = make()

        class Mine(rs.Node):
            def tick(self):
                t = get()
                t[self.id] = self.now  # here
                self.n = len(t)
        """,
    ),
    "nonlocal": Sharing(
        "n (from",
        """
        def make():
            n = 0

            def step():
                nonlocal n
                n += 1  # here
                return n

            return step

        step = make()

        class Mine(rs.Node):
            def tick(self):
                self.n = step()
        """,
    ),
    "default": Sharing(
        "the default of t in get (from",
        """
        def get(t={}):
            return t

        class Mine(rs.Node):
            def tick(self):
                t = get()
                t[self.id] = self.now  # here
                self.n = len(t)
        """,
    ),
    "keyword": Sharing(
        "the default of t in get",
        """
        def get(*, t={}):
            return t

        class Mine(rs.Node):
            def tick(self):
                t = get()
                t[self.id] = self.now  # here
                self.n = len(t)
        """,
    ),
    "function": Sharing(
        "f.t",
        """
        def f():
            pass

        f.t = {}

        class Mine(rs.Node):
            def tick(self):
                t = f.t
                t[self.id] = self.now  # here
                self.n = len(t)
        """,
    ),
    "helper": Sharing(
        "TABLE (from helper.py:1)",
        """
        import helper

        class Mine(rs.Node):
            def tick(self):
                t = helper.TABLE
                t[self.id] = self.now  # here
                self.n = len(t)
        """,
    ),
    "late helper": Sharing(
        "TABLE (from helper.py:1)",
        """
        class Mine(rs.Node):
            def tick(self):
                t = __import__("helper").TABLE
                t[self.id] = self.now  # here
                self.n = len(t)
        """,
    ),
    "cached dict": Sharing(
        "get (from",
        """
        from functools import cache

        @cache
        def get():
            return {}

        class Mine(rs.Node):
            def tick(self):
                t = get()  # here
                t[self.id] = 1
                self.n = len(t)
        """,
    ),
    "count": Sharing(
        "IDS",
        """
        import itertools

        IDS = itertools.count()

        class Mine(rs.Node):
            def tick(self):
                self.n = next(IDS)  # here
        """,
    ),
    "generator": Sharing(
        "IDS",
        """
        IDS = (n for n in range(999))

        class Mine(rs.Node):
            def tick(self):
                self.n = next(IDS)  # here
        """,
    ),
    "random": Sharing(
        "R ",
        """
        import random

        R = random.Random(1)

        class Mine(rs.Node):
            def tick(self):
                self.n = R.random()  # here
        """,
    ),
    "array": Sharing(
        "A (from",
        """
        import numpy

        A = numpy.zeros(1)

        class Mine(rs.Node):
            def tick(self):
                A[0] += 1  # here
                self.n = A[0]
        """,
    ),
    "library": Sharing(
        "math.heard_",
        """
        import math

        math.heard_ = {}

        class Mine(rs.Node):
            def tick(self):
                t = math.heard_
                t[self.id] = self.now  # here
                self.n = len(t)
        """,
    ),
    "peers": Sharing(
        "ALL",
        """
        ALL = {}

        class Mine(rs.Node):
            def tick(self):
                ALL[self.id] = self  # here
                self.n = len(ALL)
        """,
    ),
    "mailbox": Sharing(
        "BOX",
        """
        BOX = []

        class Mine(rs.Node):
            def tick(self):
                if self.id == 1:
                    BOX.append(1)  # here
                self.n = self.id == 3 and BOX.pop()
        """,
    ),
    "beside a log": Sharing(
        "T (from",
        """
        LOG = []
        T = {}

        class Mine(rs.Node):
            def tick(self):
                LOG.append(1)
                t = T
                t[self.id] = self.now  # here
                self.n = len(t)
        """,
    ),
}


@pytest.mark.parametrize("way", SHARED)
def test_shared_state_is_reported_with_the_line_of_the_change(way):
    case = SHARED[way]
    scenario = load(case.source)
    report = find_nondeterminism(scenario)
    assert report.startswith(f"{marked_location()}: this line changes {case.reported_name}")
    assert not [state for state in scenario.code.shared.changed() if state.can_be_written]


@pytest.mark.parametrize(
    ("container", "access"),
    [
        pytest.param("frozendict(a={})", "B['a']", marks=NEEDS_FROZENDICT),
        pytest.param("types.MappingProxyType(frozendict(a={}))", "B['a']", marks=NEEDS_FROZENDICT),
        ("types.MappingProxyType({'a': {}})", "B['a']"),
        ("collections.namedtuple('N', 'a')({})", "B.a"),
        ("frozenset({functools.partial(lambda a: a, {})})", "[*B][0]()"),
        ("dataclasses.make_dataclass('D', 'a', frozen=True, slots=True)({})", "B.a"),
        ("{'a': {}}.values()", "[*B][0]"),
        ("slice({})", "B.stop"),
        ("KeyError({})", "B.args[0]"),
        ("t'{dict()}'", "B.values[0]"),
        ("contextvars.ContextVar('a', default={})", "B.get()"),
        ("operator.methodcaller('get', 1, {})", "B({})"),
        ("numpy.array([{}])", "B[0]"),
    ],
)
def test_shared_state_inside_an_immutable_object_is_reported(container, access):
    scenario = load(f"""
        import collections, contextvars, dataclasses, functools, numpy, operator, types
        B = {container}

        class Mine(rs.Node):
            def tick(self):
                t = {access}
                t[self.id] = self.now  # here
                self.n = len(t)
        """)
    assert find_nondeterminism(scenario).startswith(f"{marked_location()}: this line changes B")


def test_a_helper_module_changing_its_own_global_is_reported():
    scenario = load("""
        from helper import note

        class Mine(rs.Node):
            def tick(self):
                self.n = len(note(self.id, 0))
    """)
    assert find_nondeterminism(scenario).startswith("helper.py:4: this line changes TABLE")


# --- the real clock and global randomness ---------------------------------------------------------


@pytest.mark.parametrize(
    ("imports", "expression", "report"),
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
def test_the_clock_and_global_randomness_are_named_with_their_line(imports, expression, report):
    scenario = load(f"""
        {imports}

        class Mine(rs.Node):
            def tick(self):
                self.n = {expression}  # here
    """)
    assert find_nondeterminism(scenario).startswith(f"{marked_location()}: {report}")


@pytest.mark.parametrize(
    "definition", ["import random; N = random.random()", "N = __import__('time').time()"]
)
def test_a_constant_that_differs_in_each_process_is_named(definition):
    scenario = load(f"""
        {definition}  # here

        class Mine(rs.Node):
            def tick(self):
                self.n = N
    """)
    assert find_nondeterminism(scenario).startswith(f"{marked_location()}: ")


def test_a_random_constant_in_a_helper_module_is_reported():
    Path("helper.py").write_text("import random\nLIMIT = random.randint(5, 9)")
    scenario = load("""
        from helper import LIMIT

        class Mine(rs.Node):
            def tick(self):
                self.n = LIMIT
    """)
    assert find_nondeterminism(scenario).startswith("helper.py:2: this line uses randomness")


NAMED_LIKE_OUTPUT = {
    "method called log": """
        import time

        class Mine(rs.Node):
            def tick(self):
                self.log(time.time())  # here

            def log(self, t):
                self.n = t > 0
    """,
    "method called info": """
        import time

        class Mine(rs.Node):
            def tick(self):
                t = time.time(); self.info(t)  # here

            def info(self, *ts):
                self.n = min(ts) > 0
    """,
    "attribute called log": """
        import time

        class Mine(rs.Node):
            def tick(self):
                self.log(time.time())  # here

            def start(self):
                self.log = [].append
    """,
}


@pytest.mark.parametrize("what", NAMED_LIKE_OUTPUT)
def test_the_clock_in_a_call_that_is_only_named_like_output_gets_a_warning(what, caplog):
    scenario = load(NAMED_LIKE_OUTPUT[what])
    assert find_nondeterminism(scenario) is None
    [warning] = caplog.messages
    assert warning.startswith(f"{marked_location()}: time.time()")


def test_a_method_called_log_that_makes_two_runs_differ_is_refused_with_the_line_of_the_call():
    scenario = load("""
        import random

        class Mine(rs.Node):
            def tick(self):
                self.log(random.random())  # here

            def log(self, n):
                self.n = n
    """)
    assert f"{marked_location()}: " in find_nondeterminism(scenario)


# --- code that affects no peer --------------------------------------------------------------------

HARMLESS = {
    "own method that prints": """
        import time

        class Mine(rs.Node):
            def tick(self):
                self.log(time.time())

            def log(self, t):
                self.n = 1
                s = f"{t}"
                print(s)
    """,
    "logger beside a method of the same name": """
        import logging, time

        logger = logging.getLogger("mine")

        class Mine(rs.Node):
            def tick(self):
                logger.info(time.time())

            def info(self, n):
                self.n = n
    """,
    "constants": """
        C = {"a": [1]}

        class Mine(rs.Node):
            L = [1]

            def tick(self):
                self.c = C
                self.n = Mine.L[0]
    """,
    "own copy": """
        class Mine(rs.Node):
            seen = []

            def tick(self):
                self.seen.append(1)
    """,
    "logging": """
        import logging

        log = logging.getLogger("mine")

        class Mine(rs.Node):
            def tick(self):
                self.log = logging.getLogger(f"p{self.id}")
                log.warning("%s", self.now)
    """,
    "regex": """
        import re

        class Mine(rs.Node):
            def tick(self):
                self.n = re.sub(f"{self.now}", "", "a1")
    """,
    "lru_cache": """
        from functools import lru_cache

        @lru_cache
        def f(n):
            return [n]

        class Mine(rs.Node):
            def tick(self):
                self.n = f(self.now)[0]
    """,
    "cached method": """
        from functools import cache

        class Mine(rs.Node):
            @cache
            def own(self):
                return []

            def tick(self):
                self.n = self.own()
                self.n += [1]
    """,
    "memo": """
        M = {}

        class Mine(rs.Node):
            def tick(self):
                self.n = M.setdefault(self.now, 2 * self.now)
    """,
    "trace": """
        T = []
        N = 0

        class Mine(rs.Node):
            def tick(self):
                global N
                N += 1
                T.append(self.id)
    """,
    "flags": """
        import enum

        F = enum.Flag("F", "A B")

        class Mine(rs.Node):
            def tick(self):
                self.n = vars(self).setdefault("_f", F.A | F.B) is F.A | F.B
    """,
    "printed time": """
        import sys, time

        START = time.time()

        class Mine(rs.Node):
            def tick(self):
                t = time.time()
                self.n = 1
                print(t - START, file=sys.stderr)
    """,
    "seeded": """
        import copy, random

        random.seed(1)
        N = random.random()

        class Mine(rs.Node):
            def tick(self):
                self.n = N + random.Random(self.id).random() + copy.copy(self.random).random()
    """,
    "dataclass": """
        from dataclasses import *

        @dataclass
        class M:
            a: list = field(default_factory=list)

        class Mine(rs.Node):
            def tick(self):
                self.send(1, "m", m=M())

            def on_m(self, sender, m):
                m.a.append(1)
    """,
}


@pytest.mark.parametrize("what", HARMLESS)
def test_shared_state_not_affecting_any_peer_is_accepted(what, capsys, caplog):
    scenario = load(HARMLESS[what])
    assert find_nondeterminism(scenario) is None
    assert capsys.readouterr() == ("", "")
    assert caplog.text == ""
    assert rs.run(scenario).properties.kept[0]
    assert logging.root.manager.disable == logging.NOTSET


def test_a_logger_set_up_by_a_handler_writes_each_line_only_once(capsys):
    scenario = load("""
        import logging

        log = logging.getLogger("once")
        READY = []

        class Mine(rs.Node):
            def tick(self):
                if not READY:
                    READY.append(log.addHandler(logging.StreamHandler()))
                if self.now == 3:
                    log.warning("peer %s", self.id)
    """)
    assert rs.run(scenario).history
    assert sorted(capsys.readouterr().err.splitlines()) == ["peer 1", "peer 2", "peer 3"]
    logging.getLogger("once").handlers.clear()


# --- values in the body of a class ----------------------------------------------------------------


class ClassValue(NamedTuple):
    """Code that creates the class attribute `v`, adds `self.id` to it, and reads it as a list."""

    create: str
    add_id: str
    read: str


CLASS_VALUES = {
    "deque": ClassValue("deque()", "self.v.append(self.id)", "list(self.v)"),
    "defaultdict": ClassValue("defaultdict(int)", "self.v[self.id] += 1", "list(self.v)"),
    "bytearray": ClassValue("bytearray()", "self.v.append(self.id)", "list(self.v)"),
    "array": ClassValue("numpy.zeros(1, int)", "self.v[0] += self.id", "self.v.tolist()"),
    "in tuples": ClassValue("(1, ([],))", "self.v[1][0].append(self.id)", "self.v[1][0]"),
    "dataclass": ClassValue("Sum()", "self.v.n += self.id", "[self.v.n]"),
}


@pytest.mark.parametrize("kind", CLASS_VALUES)
def test_each_peer_of_each_run_has_its_own_copy_of_a_value_in_the_class(kind, capsys, caplog):
    value = CLASS_VALUES[kind]
    scenario = load(f"""
        import dataclasses, numpy
        from collections import defaultdict, deque

        @dataclasses.dataclass
        class Sum:
            n: int = 0

        class Mine(rs.Node):
            v = {value.create}

            def start(self):
                {value.add_id}
                print({value.read})
    """)
    for _ in range(2):
        assert rs.run(scenario).properties.kept[0]
        assert capsys.readouterr().out.split() == ["[1]", "[2]", "[3]"]
    assert caplog.text == ""


def test_per_peer_copies_of_class_values_do_not_change_the_state_hash():
    plain = load("""
        class Mine(rs.Node):
            def tick(self):
                self.n = self.now
    """)
    with_table = load("""
        from collections import deque

        class Mine(rs.Node):
            T = deque([1]), []

            def tick(self):
                self.n = self.now
    """)
    assert state_hash(run(with_table)) == state_hash(run(plain))


def test_class_values_stay_shared_under_rules_7(capsys):
    scenario = load("""
        from collections import deque

        class Mine(rs.Node):
            v = deque()

            def start(self):
                self.v.append(0)
                print(len(self.v))
    """)
    run(scenario.with_(rules=7))
    assert capsys.readouterr().out.split() == ["1", "2", "3"]


def test_an_object_that_is_compared_by_identity_is_not_copied(caplog):
    scenario = load("""
        class Box:
            n = 0

        class Mine(rs.Node):
            ROLE = Box()

            def tick(self):
                assert self.ROLE is Mine.ROLE
    """)
    assert rs.run(scenario).properties.kept[0]
    assert caplog.text == ""


@pytest.mark.parametrize(("value", "change"), [("Box()", "self.v.n += 1"), ("0", "Mine.v += 1")])
def test_a_change_to_a_shared_class_value_gets_a_single_warning(value, change, caplog):
    scenario = load(f"""
        class Box:
            n = 0

        class Mine(rs.Node):
            v = {value}

            def tick(self):
                {change}
    """)
    assert rs.run(scenario).properties.kept[0]
    [warning] = caplog.messages
    assert re.match(
        r"mine: Mine\.v(\.n)? changes during a run, but all peers and runs share this attribute",
        warning,
    )


@pytest.mark.parametrize("kind", CLASS_VALUES)
def test_each_workload_model_has_its_own_copy_of_a_class_value(kind):
    value = CLASS_VALUES[kind]
    scenario = load(f"""
        import dataclasses, numpy
        from collections import defaultdict, deque

        @dataclasses.dataclass
        class Sum:
            n: int = 0

        class W(rs.Workload):
            id = 1
            v = {value.create}

            def add(self):
                {value.add_id}
                return {value.read}

        class Mine(rs.Node):
            workload = W

            def add(self, client):
                self.reply(client, [1])
    """)
    for _ in range(2):
        assert rs.run(scenario, "AT 5 ADD VIA 1").properties.kept.all()


def test_a_value_shared_by_workload_models_gets_a_warning(caplog):
    scenario = load("""
        class Box:
            n = 0

        class W(rs.Workload):
            v = Box()

            def add(self) -> None:
                self.v.n += 1

        class Mine(rs.Node):
            workload = W

            def add(self, client):
                self.reply(client)
    """)
    assert rs.run(scenario, "AT 5 ADD VIA 1").properties.kept.all()
    assert "W.v.n changes" in caplog.text


# --- where and when a node is checked -------------------------------------------------------------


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
@pytest.mark.parametrize(
    ("command", "exit_code"),
    [("run", 2), ("grade", 2), ("verify", 1), ("hunt", 2), ("run read --node", 2)],
)
@pytest.mark.parametrize(
    ("source", "report"),
    [(GLOBAL_DICT, GLOBAL_DICT_REPORT), (WALL_CLOCK, WALL_CLOCK_REPORT)],
    ids=["global dict", "wall clock"],
)
def test_each_command_reports_shared_state_and_the_real_clock(command, exit_code, source, report):
    Path("mine.py").write_text(source + "SCENARIO = 'MAX_NNB: 3\\nTICKS: 30'")
    done = CliRunner().invoke(main, f"{command} mine.py")
    assert done.exit_code == exit_code
    assert report in " ".join(done.output.split())


def fresh_code(source, test):
    """Load `source` with a comment that names `test`, since equal sources share their state."""
    return from_source("mine", f"{source}# {test}")


@pytest.mark.slow
def test_a_nondeterministic_node_earns_no_points_and_fails_an_exercise_step():
    scenario, *_ = course_scenarios(fresh_code(GLOBAL_DICT, "live"))
    engine = RunEngine(RunInputs.of(scenario), "live")
    engine.finish()
    for section in engine.grade(scenario.ticks, False).mp1, grade_seed([scenario], 2).mp1:
        assert (section.total, section.max) == (0, 30)
        assert GLOBAL_DICT_REPORT in section.checks[0].reason

    exercise = next(exercise for exercise in exercises().values() if exercise.node == "detector")
    result = check_step(exercise.steps[0], fresh_code(WALL_CLOCK, "step"))
    assert result.passed is False
    assert WALL_CLOCK_REPORT in result.reason


LATE = {
    "shared state": """
        T = {}

        class Mine(rs.Node):
            def tick(self):
                if self.now > 50:
                    T[self.id] = 1  # here
                    self.n = len(T)
    """,
    "clock": """
        from time import time

        class Mine(rs.Node):
            def tick(self):
                if self.now > 50:
                    self.n = time() > 0  # here
    """,
}


@pytest.mark.parametrize("what", LATE)
def test_late_nondeterminism_is_found_after_the_run(what, monkeypatch):
    # The check before the run then ends after 20 ticks of the three peers.
    monkeypatch.setattr(determinism, "CHECKED_TURNS", 60)
    late_run = rs.run(load(LATE[what], ticks=60))
    with pytest.raises(rs.ScenarioError, match=re.escape(f"{marked_location()}: ")):
        _ = late_run.history


def test_shared_state_only_warns_under_rules_7(caplog):
    text = "RULES: 7\nMAX_NNB: 3\nTICKS: 30\nAT 10 FAIL 2"
    scenario = parse_with_node(text, "old", "old.conf", fresh_code(GLOBAL_DICT, "rules 7"))
    assert rs.run(scenario).properties.kept.all()
    assert caplog.text.count(GLOBAL_DICT_REPORT) == 1


@pytest.mark.slow
def test_hunt_finds_shared_state_used_only_after_a_fault():
    source = """
        T = []

        class Mine(rs.Node):
            def on_beat(self, sender):
                self.heard = self.now

            def tick(self):
                self.send(self.id % 3 + 1, "beat")
                if self.now > vars(self).setdefault("heard", self.now) + 3:
                    T.append(1)  # here
                    self.n = len(T)
    """
    scenario = load(source, ticks=60)
    assert find_nondeterminism(scenario) is None
    with pytest.raises(
        rs.ScenarioError, match=re.escape(f"{marked_location()}: this line changes T")
    ):
        next(rs.hunt(scenario, schedules=50))

"""Draw the runs of the generated test: a store, a scenario, and the faults that a user clicks."""

import shutil
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from random import Random

import pytest
from tests.checking.audit.stores import store_variant
from tests.peers.cpp.conftest import SOLUTION, edited

import ringscope as rs
from ringscope.simulation.faults.palette import palette
from ringscope.simulation.scenario import Scenario
from ringscope.support.testcases import NODES_DIR, TESTCASES_DIR
from shortcuts import fill_form, parse_injected

MEMBERSHIP_TESTS = ["singlefailure", "multifailure", "msgdropsinglefailure"]
STORE_TESTS = ["create", "delete", "read", "update"]
KEYS = ["tea", "jam", "oat", "rye", "fig", "nut", "egg", "ham", "pea", "yam"]
FORMS = {form.name: form for form in palette()}
#: Users click these faults far more often than the others.
USUAL_FORMS = ["crash"] * 5 + ["crash-of-replicas", "leave", "pause", "split-in-halves", "loss"]


@dataclass(frozen=True)
class Store:
    """Code for the peers.

    Attributes:
        write: Writes the code into a folder, and returns its path. None is the built-in store.
        bugs: The values of `STORE` to draw from.
        hides_copies: Whether the copies are outside `store`, which costs the course's points.
    """

    name: str
    is_correct: bool
    write: Callable[[Path], Path | None] = lambda folder: None
    bugs: tuple[str, ...] = ()
    has_keys: bool = True
    hides_copies: bool = False

    @property
    def is_cpp(self):
        return "C++" in self.name


def python_store(variant):
    return lambda folder: store_variant(folder, variant)


def edited_example(name, old, new):
    def write(folder):
        text = (NODES_DIR / f"{name}.py").read_text("utf-8")
        assert old in text
        (path := folder / "mine.py").write_text(text.replace(old, new), "utf-8")
        return path

    return write


def cpp_store(old, new, file="MP2Node.cpp"):
    return lambda folder: edited(folder / "mine", file, old, new)


STORES = [
    Store("built-in", True),
    Store("built-in with a bug", False, bugs=("CASE-3", "CASE-5", "CASE-5", "CASE-9")),
    Store("Python", True, python_store("correct")),
    Store("Python with its own table", True, python_store("own-table"), hides_copies=True),
    Store("Python without repair", False, python_store("no-repair")),
    Store("Python that repairs old values", False, python_store("repairs-first-value")),
    Store("Python that raises", False, python_store("raises-in-repair")),
    Store("Python with quorum 1", False, edited_example("store", "QUORUM = 2", "QUORUM = 1")),
    Store(
        "Python with a slow detector",
        False,
        edited_example("gossip", "T_CLEANUP = 20", "T_CLEANUP = 400"),
        has_keys=False,
    ),
    Store("C++", True, lambda folder: shutil.copytree(SOLUTION, folder / "mine")),
    Store("C++ without repair", False, cpp_store("  stabilizationProtocol();", "")),
    Store(
        "C++ that repairs some keys",
        False,
        cpp_store("ht->hashTable)\n", "ht->hashTable) if (pair.first[0] % 2)\n"),
    ),
    Store("C++ with quorum 1", False, cpp_store("open.no) < 2", "open.no) < 1")),
    Store(
        "C++ with a slow detector", False, cpp_store("TREMOVE = 20", "TREMOVE = 120", "MP1Node.cpp")
    ),
]
BY_NAME = {store.name: store for store in STORES}


def as_parameters(stores):
    """Return `stores` as the parameters of a test, with what they need."""
    return [
        pytest.param(store, id=store.name, marks=[pytest.mark.posix("C++")] if store.is_cpp else [])
        for store in stores
    ]


@dataclass(frozen=True)
class Case:
    """One run. `text` is the scenario, and `code` is the path of the store's code, if any."""

    store: Store
    code: Path | None
    seed: int
    text: str
    scenario: Scenario
    clicks: tuple

    @property
    def conf(self):
        """The scenario with the clicks as lines of its own."""
        return self.text + "".join(f"{click}\n" for click in self.clicks)

    def __str__(self):
        return f"{self.store.name}, seed {self.seed}:\n{self.conf}"


def draw_case(store, code, seed):
    """Return the case with this seed. `code` is what `store.write` has returned."""
    random = Random(f"{store.name} {seed}")
    if store.has_keys:
        draw = random.choice([draw_own] * 5 + [draw_store_test] * 3 + [draw_test, draw_keyless])
    else:
        draw = random.choice([draw_test, draw_keyless])
    while True:
        text = f"{draw(random)}SEED: {seed}\n"
        if store.bugs:
            text += f"STORE: {random.choice(store.bugs)}\n"
        with suppress(rs.ScenarioError):  # For example, C++ needs three peers for its keys.
            scenario = load(text, code)
            return Case(store, code, seed, text, scenario, draw_clicks(scenario, random))


def write_case(store, code, text, lines):
    """Return a case with the clicks in `lines`, such as "AT 60 FAIL 2"."""
    scenario = load(text, code)
    clicks = []
    for line in lines:
        _, tick, action = line.split(" ", 2)
        clicks.append(parse_injected(action, int(tick), scenario, clicks))
    return Case(store, code, scenario.seed, text, scenario, tuple(clicks))


def load(text, code):
    return rs.load(text, node=code) if code else rs.load(text)


def read_test(name):
    return (TESTCASES_DIR / f"{name}.conf").read_text("utf-8").rstrip() + "\n"


def draw_test(random):
    return read_test(random.choice(MEMBERSHIP_TESTS))


def draw_store_test(random):
    # Fewer keys than the course's 100 make a run much faster.
    return read_test(random.choice(STORE_TESTS)) + random.choice(["", *["KEYS: 12\n"] * 3])


def draw_keyless(random):
    return f"MAX_NNB: {random.choice([2, 3, 5, 8])}\nTICKS: {random.choice([200, 400])}\n"


def draw_own(random):
    """Return a scenario with a few keys, whose operations do not overlap."""
    ticks = random.choice([300, 450, 450])
    keys = KEYS[: random.choice([1, 3, 10, 10])]
    lines = [f"MAX_NNB: {random.choice([2, 3, 4, 5, 6, 6, 8, 8])}", f"TICKS: {ticks}"]
    lines += [f"AT {60 + number} CREATE {key} first" for number, key in enumerate(keys)]
    for tick in sorted(random.sample(range(85, ticks - 100, 15), random.choice([0, 4, 8]))):
        key = random.choice(keys)
        operations = [f"READ {key}", f"UPDATE {key} at{tick}"] * 3 + [f"DELETE {key}"]
        lines.append(f"AT {tick} {random.choice(operations)}")
    return "\n".join(lines) + "\n"


def draw_clicks(scenario, random):
    """Return up to four faults. Most of them leave the peers enough time to recover."""
    last = scenario.ticks - random.choice([150] * 5 + [5])
    clicks = []
    for tick in sorted(
        random.sample(range(30, last), random.choice([0, 1, 1, 1, 2, 2, 3, 3, 4, 4]))
    ):
        # The page refuses some lines too, such as the restart of a running peer.
        for _ in range(5):
            with suppress(rs.ScenarioError):
                line = draw_line(scenario, clicks, tick, random)
                clicks.append(parse_injected(line, tick, scenario, clicks))
                break
    return tuple(clicks)


def draw_line(scenario, clicks, tick, random):
    """Fill in one of the page's forms for faults."""
    names = random.choice([USUAL_FORMS, USUAL_FORMS, list(FORMS)])
    peer = random.randint(1, scenario.peers)
    crashed = [click.peer for click in clicks if click.verb() in ("FAIL", "KILL")]
    if crashed and random.random() < 0.25:
        names = ["restart-memory-kept", "restart-memory-lost"]
        peer = random.choice(crashed)
    form = FORMS[random.choice(names)]
    kinds = sorted(scenario.message_kinds or ["gossip"])
    entries = {field.name: field.example for field in form.fields} | {
        "peer": str(scenario.peers + 1 if form.name == "join" else peer),
        "sources": str(peer),
        "groups": f"1 | {random.randint(2, max(2, scenario.peers))}",
        "count": str(random.randint(1, 3)),
        "key": KEYS[0],
        "message": random.choice(kinds),
        "to": "",
        "until": random.choice([str(tick + ticks) for ticks in (8, 8, 30, 30, 60, 60)] + [""]),
    }
    return fill_form(form, entries)

"""Click random faults on correct and wrong stores. All interfaces must give the same result.

The interfaces are the page, REST, JUnit, the shell, its exit code and the notebook. The result must
also agree with `simple_judge`. For a longer check, set `RINGSCOPE_FAULT_RUNS` to the number of runs
for each store.
"""

import json
import os
import re
import shutil
from collections import Counter
from contextlib import closing, suppress
from random import Random
from xml.etree import ElementTree

import pytest
from click.testing import CliRunner
from tests.browser.conftest import Tabs, ask
from tests.browser.diagnostics import serving
from tests.browser.workbench import read_result_word
from tests.checking.audit.simple_checker import Clients
from tests.checking.audit.stores import store_variant
from tests.peers.cpp.conftest import SOLUTION, compiler, edited  # noqa: F401

import ringscope as rs
from ringscope.cli import main
from shortcuts import parse_injected

pytestmark = pytest.mark.slow

RUNS = int(os.environ.get("RINGSCOPE_FAULT_RUNS", "6"))
WORDS = {"passed": "Passed", "failed": "Failed", "undecided": "Not decided"}
TICKS = 560
needs_cpp = pytest.mark.posix("C++")


def draw_scenario(random, seed):
    """Return a scenario whose operations do not overlap."""
    keys = ["tea", "jam", "oat", "rye", "fig", "nut", "egg", "ham", "pea", "yam"]
    lines = [f"MAX_NNB: {random.choice([6, 8])}", f"TICKS: {TICKS}", f"SEED: {seed}"]
    lines += [f"AT {50 + number} CREATE {key} first" for number, key in enumerate(keys)]
    for tick in sorted(random.sample(range(75, 400, 15), 10)):
        key = random.choice(keys)
        operations = [f"READ {key}", f"UPDATE {key} at{tick}"] * 2 + [f"DELETE {key}"]
        lines.append(f"AT {tick} {random.choice(operations)}")
    return "\n".join(lines) + "\n"


def draw_clicks(scenario, random):
    clicks = []
    for tick in sorted(random.sample(range(80, 380), random.randint(1, 3))):
        peer = random.randint(1, scenario.peers)
        until = f"UNTIL {tick + random.choice([8, 30, 60])}"
        lines = [f"FAIL {peer}"] * 5 + ["FAIL REPLICAS 3 tea", f"PAUSE {peer} {until}"]
        lines += [f"PARTITION HALVES {until}", f"DROP 0.3 {until}"]
        with suppress(rs.ScenarioError):  # The page refuses to crash a peer twice, too.
            clicks.append(parse_injected(random.choice(lines), tick, scenario, clicks))
    return clicks


def find_word(text):
    return re.match(r"Passed|Failed|Not decided", text)[0]


class Interfaces:
    """Plays runs of one store in each interface. Without `code`, it is the built-in store."""

    def __init__(self, address, page, folder, code):
        self.address, self.page, self.folder, self.code = address, page, folder, code
        self.node = {"node": code.stem} if code else {}

    def request(self, path, body=None):
        return ask(f"{self.address}/api{path}", body)

    def click(self, text, clicks):
        """Play a run on the server to its end, and return its id."""
        body = {"text": text, "name": "clicked", "paused": True, "speed": 0, **self.node}
        run = json.loads(self.request("/runs", body))["id"]
        tick = 0
        for click in clicks:
            self.request(f"/runs/{run}/step", {"ticks": click.tick - tick})
            self.request(f"/runs/{run}/actions", {"line": str(click)})
            tick = click.tick
        self.request(f"/runs/{run}/step", {"ticks": TICKS - tick})
        return run

    def collect_words(self, text, clicks):
        """Return the verdict of REST, and the word that each interface gives."""
        run = self.click(text, clicks)
        verdict = json.loads(self.request(f"/runs/{run}/grade"))["verdict"]
        words = {"page": read_result_word(self.page, run), "REST": WORDS[verdict["outcome"]]}

        conf = text + "".join(f"{click}\n" for click in clicks)
        body = {"text": conf, "name": "clicked", **self.node}
        report = ElementTree.fromstring(self.request("/grade/junit.xml?wait=60", body))
        words["JUnit"] = WORDS[report.get("verdict")]
        passes = {"JUnit": report.find(".//failure") is None}

        (path := self.folder / "clicked.conf").write_text(conf)
        options = ["--node", str(self.code)] if self.code else []
        shell = CliRunner().invoke(main, ["grade", str(path), *options])
        words["shell"] = find_word(shell.stdout)
        passes["exit code"] = {0: True, 1: False}[shell.exit_code]

        scenario = rs.load(path, node=self.code) if self.code else rs.load(path)
        in_notebook = rs.run(scenario).verdict
        table = rs.grade(scenario)
        words["notebook"] = WORDS[in_notebook.outcome]
        words["rs.grade"] = find_word(repr(table))
        passes["assert verdict"] = bool(in_notebook)
        passes["has_passed"] = table.has_passed
        passes["passed.all()"] = bool(table.passed.all())

        assert passes == dict.fromkeys(passes, verdict["outcome"] == "passed"), conf
        return verdict, words


def write_cpp(folder, *, repairs):
    if repairs:
        return shutil.copytree(SOLUTION, folder / "mine")
    return edited(folder / "mine", old="  stabilizationProtocol();")


STORES = [
    pytest.param(lambda folder: None, "", True, id="built-in"),
    pytest.param(lambda folder: None, "STORE: CASE-5\n", False, id="wrong built-in"),
    pytest.param(lambda folder: store_variant(folder, "correct"), "", True, id="Python"),
    pytest.param(lambda folder: store_variant(folder, "own-table"), "", True, id="own table"),
    pytest.param(
        lambda folder: store_variant(folder, "repairs-first-value"), "", False, id="wrong Python"
    ),
    pytest.param(
        lambda folder: write_cpp(folder, repairs=True), "", True, id="C++", marks=needs_cpp
    ),
    pytest.param(
        lambda folder: write_cpp(folder, repairs=False), "", False, id="wrong C++", marks=needs_cpp
    ),
]


@pytest.mark.parametrize(("write_code", "settings", "is_correct"), STORES)
def test_all_interfaces_and_a_simple_judge_agree(
    browser, tmp_path, write_code, settings, is_correct
):
    code = write_code(tmp_path)
    causes = Counter()
    with (
        serving(tmp_path / "instance", *([str(code)] if code else [])) as address,
        closing(Tabs(browser, address)) as tabs,
    ):
        interfaces = Interfaces(address, tabs.open(), tmp_path, code)
        for seed in range(RUNS):
            random = Random(seed)
            text = settings + draw_scenario(random, seed)
            scenario = rs.load(text, node=code) if code else rs.load(text)
            clicks = draw_clicks(scenario, random)
            verdict, words = interfaces.collect_words(text, clicks)
            outcome = verdict["outcome"]
            story = f"seed {seed}, {list(map(str, clicks))}: {verdict['summary']}"
            assert words == dict.fromkeys(words, WORDS[outcome]), story

            clients = Clients(scenario, clicks, TICKS)
            if clients.damaged_keys() or clients.wrong_answers():
                assert outcome == "failed", story
            elif is_correct and not clients.has_wrong_lists():
                assert outcome != "failed", story
            causes[verdict["cause"]] += 1
        assert tabs.take_errors() == []

    assert ("bug" in causes) != is_correct, causes
    assert not is_correct or causes.keys() & {"survived", "excused"}, causes

"""The search says which lines of a node it never reached, and which conditions never changed."""

import json
import linecache
from concurrent.futures import ProcessPoolExecutor, ThreadPoolExecutor
from multiprocessing import get_context

import pytest
from click.testing import CliRunner

import ringscope as rs
from ringscope.cli import main
from ringscope.peers.python.branches.gaps import CodeCoverage, Gap

ECHO = """import ringscope as rs

def is_late(node, sent):
    return True if node.now - sent > 1 else False

class Base(rs.Node):
    def on_ping(self, sender, sent):
        if is_late(self, sent):
            self.late = sender
        if sender > 99 or sent < 0:
            self.lost = sender
            self.say("impossible")

class Echo(Base):
    SCENARIO = "MAX_NNB: 3\\nTICKS: 40"

    def tick(self):
        if self.now % 8 == 0 and self.id > 0:
            self.send(self.peers, "ping", sent=self.now)

    def on_ping(self, sender, sent):
        super().on_ping(sender, sent)
"""
GAPS = [
    ("always-false", 10, 10, "Base.on_ping", "sender > 99"),
    ("always-false", 10, 10, "Base.on_ping", "sent < 0"),
    ("never-reached", 11, 12, "Base.on_ping", "self.lost = sender"),
    ("always-true", 18, 18, "Echo.tick", "self.id > 0"),
]


def expected(file):
    return CodeCoverage(9, 7, 6, 3, tuple(Gap(kind, file, *rest) for kind, *rest in GAPS))


def searched(node, executor=None):
    found = rs.hunt(node=node, faults=["delay"], schedules=24, executor=executor)
    assert not [*found]
    return found.coverage


def in_a_cell(source, is_kept=True):
    """Return the class `Echo` as a notebook would define it; no other process has the text."""
    name, names = f"<cell {len(source)}>", {"__name__": "__main__"}
    if is_kept:
        linecache.cache[name] = len(source), None, source.splitlines(keepends=True), name
    exec(compile(source, name, "exec"), names)
    return names["Echo"]


@pytest.fixture
def echo(tmp_path):
    (tmp_path / "echo.py").write_text(ECHO)
    return tmp_path / "echo.py"


def hunt(file, *options):
    words = "--faults", "delay", "--schedules", "8", "--jobs", "1", "--out", str(file.parent)
    return CliRunner().invoke(main, ["hunt", str(file), *words, *options])


@pytest.mark.slow
def test_hunt_prints_each_coverage_gap_on_a_separate_line(echo):
    assert hunt(echo).stdout.splitlines()[-7:-2] == [
        "Lines reached: 7 of 9. Conditions that were both true and false: 3 of 6.",
        "  echo.py:11-12 in on_ping, never reached: self.lost = sender",
        "  echo.py:10 in on_ping, always false: sender > 99",
        "  echo.py:10 in on_ping, always false: sent < 0",
        "  echo.py:18 in tick, always true: self.id > 0",
    ]


@pytest.mark.slow
def test_long_list_of_coverage_gaps_is_truncated_without_the_coverage_option(echo):
    echo.write_text(ECHO + "".join(f"\n    def unused{n}(self):\n        pass\n" for n in range(9)))
    assert "\n  and 7 more; use --coverage to see the full list\n" in hunt(echo).stdout
    assert hunt(echo, "--coverage").stdout.count("\n  echo.py:") == 13


@pytest.mark.slow
def test_json_output_has_coverage_only_on_request_and_after_the_findings(echo):
    assert hunt(echo, "--json").stdout == ""
    echo.write_text(ECHO.replace("self.late = sender", "raise ValueError"))
    finding, last = map(json.loads, hunt(echo, "--json", "--coverage").stdout.splitlines())
    assert (finding["broken"]["place"], [*last]) == ("echo.py:9", ["coverage"])
    assert last["coverage"]["code"]["gaps"][2] == {
        "kind": "never-reached", "file": "echo.py", "line": 11, "last_line": 12,
        "function": "Base.on_ping", "text": "self.lost = sender",
    }  # fmt: skip


@pytest.mark.slow
def test_a_helper_in_another_file_is_covered(echo):
    head, helper, rest = ECHO.split("\n\n", 2)
    echo.with_name("clock.py").write_text(helper.replace("> 1", "> 999"))
    echo.write_text(f"{head}\nfrom clock import is_late\n{rest}")
    assert "clock.py:2 in is_late, always false" in searched(echo).describe()


@pytest.mark.slow
def test_code_coverage_is_the_same_in_threads_and_in_other_processes(echo):
    with ThreadPoolExecutor(3) as threads, ProcessPoolExecutor(1, get_context("spawn")) as other:
        for node, file in (echo, "echo.py"), (in_a_cell(ECHO), "Echo"):
            for executor in None, threads, other:
                assert searched(node, executor).code == expected(file)


@pytest.mark.release
def test_code_coverage_is_the_same_on_dask():
    distributed = pytest.importorskip("distributed")
    options = {"host": "127.0.0.1", "dashboard_address": None, "threads_per_worker": 2}
    with distributed.Client(n_workers=1, **options) as client:
        assert searched(in_a_cell(ECHO), client.get_executor()).code == expected("Echo")


@pytest.mark.slow
def test_no_coverage_is_reported_for_code_without_source_text():
    coverage = searched(in_a_cell(ECHO.replace("99", "999"), is_kept=False))
    assert coverage.code == CodeCoverage()
    assert "Lines" not in str(coverage)

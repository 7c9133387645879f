"""A node is refused if its runs differ or its peers share state, but not for a harmless cache."""

import pytest

from ringscope.simulation import determinism
from ringscope.simulation.determinism import (
    check_after_run,
    check_determinism,
    complaint_after,
    find_nondeterminism,
    first_complaint,
    needs_recheck,
)
from ringscope.simulation.examination import Examination
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario import ScenarioError
from simulation.scripted_cpp import UnbuiltCode
from simulation.tiny_runs import new_node, tiny

PURE = "def tick(self):\n    self.seen = self.now"
SHARING = "def tick(self):\n    LOG.append(1)\n    self.seen = len(LOG)"
CACHING = "def tick(self):\n    self.seen = CACHE.setdefault(self.now, self.now * 2)"


def scenario(body, above="", *lines, ticks=6):
    return tiny(*lines, peers=2, ticks=ticks, code=new_node(body, above))


@pytest.fixture
def examinations(monkeypatch):
    """Return a list that gets the argument `twice` of each examination."""
    calls = []
    complaint = Examination.complaint

    def record(self, twice):
        calls.append(twice)
        return complaint(self, twice)

    monkeypatch.setattr(Examination, "complaint", record)
    return calls


@pytest.mark.parametrize("is_cpp", [False, True])
def test_neither_the_built_in_store_nor_cpp_is_examined(examinations, is_cpp):
    store = tiny(code=UnbuiltCode("MP1", "MP2") if is_cpp else None)
    complaints = first_complaint(store), complaint_after(store), find_nondeterminism(store)
    assert (complaints, needs_recheck(store), examinations) == ((None, None, None), False, [])


def test_a_pure_node_is_examined_once_and_not_again_after_its_runs(examinations):
    pure = scenario(PURE)
    check_determinism(pure)
    check_determinism(pure)
    RunInputs.of(pure).run()
    assert not needs_recheck(pure)
    assert complaint_after(pure.with_(ticks=7)) is None
    assert examinations == [True]


def test_a_cache_is_harmless_and_causes_no_second_examination(caplog):
    caching = scenario(CACHING, "CACHE = {}\n")
    assert first_complaint(caching) is None
    RunInputs.of(caching).run()
    assert (needs_recheck(caching), caplog.messages) == (False, [])


def test_shared_state_is_refused_with_the_object_and_the_line_that_changes_it():
    with pytest.raises(ScenarioError, match=r"tiny\.py:5\b.*LOG"):
        check_determinism(scenario(SHARING, "LOG = []\n"))


def test_of_two_changed_objects_the_one_that_the_peers_depend_on_is_blamed():
    body = """
        def tick(self):
            CACHE[self.now] = 1
            if self.now > 2:
                LOG.append(1)
                self.seen = len(LOG)
    """
    complaint = first_complaint(scenario(body, "CACHE = {}\nLOG = []\n"))
    assert ("LOG" in complaint, "CACHE" in complaint) == (True, False)


def test_shared_state_is_found_even_if_each_run_resets_it():
    body = "def start(self):\n    LOG.clear()\n" + SHARING
    assert "LOG" in find_nondeterminism(scenario(body, "LOG = []\n"))


def test_a_shared_counter_is_refused_although_it_cannot_be_reset():
    body = "def tick(self):\n    self.seen = next(IDS)"
    assert "IDS" in first_complaint(scenario(body, "import itertools\nIDS = itertools.count()\n"))


@pytest.mark.parametrize(("rules", "is_refused"), [(7, False), (8, True)])
def test_shared_state_is_only_a_warning_before_rules_8(caplog, rules, is_refused):
    sharing = scenario(SHARING, "LOG = []\n", f"RULES: {rules}")
    if is_refused:
        with pytest.raises(ScenarioError):
            check_determinism(sharing)
    else:
        check_determinism(sharing)
    assert any("LOG" in message for message in caplog.messages) != is_refused


def test_the_real_clock_is_refused():
    body = "def tick(self):\n    self.seen = time.time()"
    assert "time.time" in first_complaint(scenario(body, "import time\n"))


@pytest.mark.parametrize(
    ("statement", "first", "second"),
    [
        ("self.seen = hidden()", "seen = 0 at peer 1", "seen = 1 at peer 1"),
        ("self.send(2, 'ping', number=hidden())", "peer 1 sending peer 2 ping", "peer 1 sending"),
        ("hidden() or self.send(2, 'ping', number=1)", "peer 1 sending peer 2", "nothing more"),
    ],
)
def test_a_run_that_cannot_be_repeated_is_refused_with_its_first_difference(
    monkeypatch, statement, first, second
):
    body = f"""
        def tick(self):
            if (self.id, self.now) == (1, 3):
                {statement}
        def on_ping(self, sender, number):
            pass
    """
    numbers = [9] * 9  # An examination cannot see this state of a built-in function.
    monkeypatch.setattr("builtins.hidden", numbers.pop, raising=False)
    unrepeatable = scenario(body)
    numbers[:] = 1, 0
    complaint = first_complaint(unrepeatable)
    assert f"at tick 3, one run shows {first}" in complaint
    assert f"the other run shows {second}" in complaint


def sharing_from(tick):
    body = f"""
        def tick(self):
            if self.now >= {tick}:
                LOG.append(1)
                self.seen = len(LOG)
    """
    return scenario(body, "LOG = []\n", ticks=30)


@pytest.mark.parametrize(
    ("turns", "tick", "is_found"), [(50, 24, True), (50, 25, False), (2, 19, True), (2, 20, False)]
)
def test_an_examination_covers_its_turns_but_at_least_20_ticks(turns, tick, is_found):
    assert bool(find_nondeterminism(sharing_from(tick), turns)) == is_found


def test_state_that_is_shared_only_late_is_refused_after_the_run(monkeypatch, examinations):
    monkeypatch.setattr(determinism, "CHECKED_TURNS", 40)
    late = sharing_from(25)
    check_determinism(late)
    assert not needs_recheck(late)
    RunInputs.of(late).run()
    with pytest.raises(ScenarioError, match="LOG"):
        check_after_run(late, late.seed)
    assert first_complaint(late) == complaint_after(late) is not None
    assert (needs_recheck(late), examinations) == (False, [True, False])


def test_a_node_that_can_reach_the_clock_is_examined_once_more_after_a_long_run(monkeypatch):
    monkeypatch.setattr(determinism, "CHECKED_TURNS", 40)
    body = "def tick(self):\n    if self.now < 0:\n        self.seen = time.time()"
    long = scenario(body, "import time\n", ticks=21)
    check_determinism(long)
    assert needs_recheck(long)
    check_after_run(long, long.seed)
    assert not needs_recheck(long)


# --- conditions that change a node, and other mistakes --------------------------------------------


def with_changing_invariant(tick_body):
    body = f"""
        def start(self):
            self.checks = 0
        def tick(self):
            {tick_body}
        def on_ping(self, sender):
            pass
        @staticmethod
        def invariant(nodes):
            nodes[-1].checks += 1
            return len(nodes) < 3
    """
    return scenario(body)


def test_an_invariant_that_changes_a_node_without_effect_gets_one_warning(caplog):
    harmless = with_changing_invariant("pass")
    assert find_nondeterminism(harmless) is find_nondeterminism(harmless) is None
    [warning] = caplog.messages
    assert warning.startswith("tiny.py:9: invariant changes the node of peer 2")


def test_an_invariant_that_changes_what_the_peers_send_is_refused():
    harmful = with_changing_invariant("self.checks and self.send(1, 'ping')")
    assert "makes the peers behave differently" in first_complaint(harmful)


@pytest.mark.parametrize(("lines", "is_refused"), [([], True), (["RULES: 13"], False)])
def test_a_recorded_mistake_refuses_new_input_but_only_warns_in_a_stored_run(
    caplog, lines, is_refused
):
    mistaken = scenario(PURE, "", *lines)
    mistaken.code.mistake = "a mistake"
    expected = "a mistake" if is_refused else None
    assert first_complaint(mistaken) == complaint_after(mistaken) == expected
    assert needs_recheck(mistaken) == is_refused
    assert caplog.messages == ([] if is_refused else ["a mistake"])


# --- remembering a pass for later processes -------------------------------------------------------


@pytest.mark.parametrize(
    ("body", "above", "is_remembered"),
    [
        (PURE, "", True),
        (PURE, "import collections.abc\nfrom math import inf\n", True),
        (PURE, "import os.path\n", False),
        (PURE, "def unused():\n    from os import environ\n", False),
        (SHARING, "LOG = []\n", False),
    ],
)
def test_only_a_pass_of_code_with_pure_imports_is_remembered(tmp_path, body, above, is_remembered):
    first_complaint(scenario(body, above), tmp_path / "passed")
    assert any(tmp_path.glob("passed/*")) == is_remembered


def test_a_pass_with_a_warning_is_not_remembered(tmp_path):
    assert first_complaint(with_changing_invariant("pass"), tmp_path) is None
    assert not any(tmp_path.iterdir())


def test_a_remembered_pass_spares_the_examination_of_the_same_scenario_only(tmp_path, examinations):
    caching = scenario(CACHING, "CACHE = {}\n")
    counts = []
    for checked in caching, caching, caching.with_(ticks=7):
        determinism._known.pop(caching.code, None)  # A new process knows nothing.
        check_determinism(checked, tmp_path)
        RunInputs.of(checked).run()
        complaint_after(checked)
        counts.append(len(examinations))
    assert counts == [1, 1, 2]


def test_a_clock_that_only_a_log_method_gets_is_a_warning_if_the_runs_are_equal(caplog):
    body = (
        "def tick(self):\n    self.log(time.time())\ndef log(self, text):\n    self.ok = text > 0"
    )
    assert first_complaint(scenario(body, "import time\n")) is None
    assert ["reads the real clock" in message for message in caplog.messages] == [True]

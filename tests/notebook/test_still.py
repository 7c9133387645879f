"""The still that a saved notebook shows: its tick, its answer and its damaged keys."""

from types import SimpleNamespace

import msgspec
import pytest

import ringscope as rs
from ringscope.checking.audit.report import MisreadKey, ToleranceReport
from ringscope.checking.history.damage import DamageChange
from ringscope.notebook.damaged_keys import Damage, DamagedKey, find_damage
from ringscope.notebook.still import draw_still
from ringscope.simulation.cluster import Cluster
from ringscope.support.summary import Summary

#: In tick 10, no running peer has `tea`, which is one of three keys.
TEA_UNHELD = DamageChange(10, "unheld", ["tea"], [], [0.25], count=1, total=3)


def history_of(*operations):
    return SimpleNamespace(damage=[TEA_UNHELD], operations=operations)


def audit_of(*misread, total=3):
    return SimpleNamespace(keys=SimpleNamespace(total=total), misread=misread)


def still_after(ticks, verdict=None, tolerance=None):
    snapshot = Cluster(rs.Scenario("MAX_NNB: 3\n")).snapshot()
    snapshot = msgspec.structs.replace(snapshot, tick=ticks)
    return draw_still("mine", snapshot, history_of(), verdict, tolerance)


@pytest.mark.parametrize(("ticks", "when"), [(0, "before tick 0"), (10, "at tick 9")])
def test_a_still_names_the_last_tick_that_has_run(ticks, when):
    still = still_after(ticks)
    assert still["text/plain"] == f'No result yet\nThis is the run "mine" {when}.'
    assert "No result yet" in still["text/html"]
    assert f'<img alt="mine {when}"' in still["text/html"]


def test_a_still_shows_the_answer_on_faults_and_the_damage():
    report = ToleranceReport("broken", "Broken", "a key is lost.")
    assert still_after(11, tolerance=report)["text/plain"].splitlines() == [
        "Faults: Broken",
        "A key is lost.",
        "1 of 3 keys is on no running peer.",
        'This is the run "mine" at tick 10.',
    ]


def test_the_still_of_a_finished_run_shows_its_verdict():
    verdict = SimpleNamespace(_summarize=lambda: Summary("Passed"))
    report = ToleranceReport("survived", "Survived", "")
    assert still_after(5, verdict, report)["text/plain"].splitlines() == [
        "Passed",
        'This is the run "mine" at tick 4, its last tick.',
    ]


def test_damage_is_shown_once_its_tick_has_run():
    assert find_damage(history_of(), 10) == Damage({}, 0)
    assert find_damage(history_of(), 11) == Damage({"tea": DamagedKey("unheld", 0.25)}, 3)


def test_before_the_first_audit_only_the_copies_count():
    report = ToleranceReport("unchecked", "Recovering", "")
    assert find_damage(history_of(), 11, report) == find_damage(history_of(), 11)


@pytest.mark.parametrize(("audited", "total"), [(2, 3), (5, 5)])
def test_an_audit_adds_the_damage_that_the_copies_hide(audited, total):
    misread = MisreadKey("tea", "lost", 0.25, 20), MisreadKey("milk", "wrong", 0.5, 20)
    damage = find_damage(history_of(), 30, audit_of(*misread, total=audited))
    assert damage.keys == {"tea": DamagedKey("unheld", 0.25), "milk": DamagedKey("wrong", 0.5)}
    assert damage.total == total


@pytest.mark.parametrize(
    ("writes", "outcome", "ended", "is_damaged"),
    [
        (True, "success", 21, False),
        (True, "success", 29, False),
        (True, "success", 20, True),
        (True, "success", 30, True),
        (True, "timeout", 25, True),
        (False, "success", 25, True),
    ],
)
def test_only_a_confirmed_write_after_the_audit_repairs_a_key(writes, outcome, ended, is_damaged):
    operation = SimpleNamespace(key="milk", writes=writes, outcome=outcome, ended=ended)
    earlier = SimpleNamespace(key="milk", writes=True, outcome="success", ended=5)
    audit = audit_of(MisreadKey("milk", "wrong", 0.5, tick=20))
    assert ("milk" in find_damage(history_of(operation, earlier), 30, audit).keys) is is_damaged


def test_damage_is_counted_by_kind():
    kinds = {"a": "lost", "b": "lost", "c": "wrong", "d": "returned"}
    keys = {key: DamagedKey(kind, None) for key, kind in kinds.items()}
    assert Damage(keys, 9).describe() == [
        "2 of 9 keys are lost",
        "1 of 9 keys has a wrong value",
        "1 of 9 keys is back after a delete",
    ]
    assert keys["a"].describe("a") == "a is lost"

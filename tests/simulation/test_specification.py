"""The store does what docs/explanation/protocol.md says, and each check of that can fail."""

import re
from pathlib import Path
from unittest.mock import Mock

import pytest
from tests.simulation.test_changes import load, results

from models import reference_checker, refusals
from models.invariants import INVARIANTS
from ringscope.analysis.search.guarantees import first_violation
from ringscope.analysis.search.schedules import DEFAULT_CLASSES, RandomSchedules, quiet_scenario
from ringscope.checking.properties import judge_run
from ringscope.peers.store.hand_over import HandOver
from ringscope.peers.store.messages import QueryRequest, make_repair_version
from ringscope.peers.store.node import KeyValueNode
from ringscope.peers.store.replica import Replica
from ringscope.simulation.checkpoints import state_hash
from ringscope.simulation.scenario import parse_scenario
from ringscope.simulation.scenario.rules import NEWEST_RULES
from shortcuts import run
from zoo.planting import Change, planted

PAGE = (Path(__file__).parents[2] / "docs/explanation/protocol.md").read_text("utf-8")

# --- invariants ---

#: By invariant: a bug that violates it, and the faults that bring it out.
BUGS = {
    "one-value": (
        Change(QueryRequest.of.__func__, "value, version,", "value, (version[TIME], 0, 0),"),
        "loss",
    ),
    "no-step-back": (
        Change(Replica.store, "held.version >= copy.version", "held.version == copy.version"),
        "delay",
    ),
    "promise-kept": (Change(Replica.store, "self.contested.add(key)", "pass"), "loss"),
    "refusal-is-a-read": (
        Change(Replica.on_request, "elif will_write:", "else:"),
        "none",
    ),
    "repair-keeps-rank": (
        Change(make_repair_version, "return above[TIME],", "return now,"),
        "mixed",
    ),
    "one-replica-set": (
        Change(HandOver.set_ring, "self.pending = owned - served", "self.pending = NOWHERE"),
        "growth",
    ),
    "write-in-every-quorum": (
        Change(KeyValueNode._inherit, "self._adopt(now, reply.copies)", "pass"),
        "growth",
    ),
}


def test_the_protocol_page_lists_exactly_the_checked_invariants():
    section = PAGE[PAGE.index("## Invariants") : PAGE.index("## Limits")]
    assert {*re.findall(r"^\| `([a-z-]+)` \|", section, re.MULTILINE)} == {*INVARIANTS} == {*BUGS}


@pytest.mark.slow
@pytest.mark.parametrize("name", BUGS)
def test_a_planted_bug_violates_the_invariant(name):
    change, faults = BUGS[name]
    plan = RandomSchedules(quiet_scenario(), faults=[faults])
    schedules = (plan.schedule(number)[:2] for number in range(60))
    with planted(change):
        found = (
            drawn
            for drawn in schedules
            if name in reference_checker.check_with_invariants(*drawn).broken()
        )
        schedule = next(found, None)
    assert schedule is not None
    assert reference_checker.check_with_invariants(*schedule).broken() == set()


@pytest.mark.slow
@pytest.mark.parametrize(
    "schedules", [["40"], pytest.param(["150", "--seed", "2"], marks=pytest.mark.release)]
)
@pytest.mark.parametrize("faults", [[], ["--faults", ",".join(DEFAULT_CLASSES)]])
def test_the_invariants_hold_in_every_tick_of_random_schedules(faults, schedules):
    assert reference_checker.main([*schedules, "--rules", str(NEWEST_RULES), *faults]) == 0


# --- refusals and reads ---

#: By scenario: what its last read returns, and its final state as release 0.11 computed it.
BROKE_RULES_10 = {
    "refused-create": ("new", "5020eb229292eb39"),
    "timed-out-delete": ("new", "8a9657eaf5d70a80"),
    "refused-before-delete": ("failure", "957c8072b6a9eb35"),
    "repair-from-fast-clock": ("third", "de36166e52bdc424"),
}


@pytest.mark.parametrize("name", BROKE_RULES_10)
def test_the_only_confirmed_write_survives_a_partition(name):
    assert results(load(name))[-1] == BROKE_RULES_10[name][0]
    assert {verdict.name for verdict in judge_run(load(name)) if not verdict.kept} == {"accuracy"}


@pytest.mark.parametrize("name", BROKE_RULES_10)
def test_rules_10_lose_the_confirmed_write_as_in_release_0_11(name):
    read, final_state = BROKE_RULES_10[name]
    assert results(load(name, rules=10))[-1] != read
    assert state_hash(run(load(name, rules=10), trace=False)) == final_state


@pytest.mark.slow
@pytest.mark.parametrize(
    "cases", [["80"], pytest.param(["320", "--first", "80"], marks=pytest.mark.release)]
)
def test_removing_refusals_and_reads_changes_no_final_value(cases):
    assert refusals.main([*cases, "--rules", str(NEWEST_RULES)]) == 0


@pytest.mark.slow
def test_the_model_finds_refusals_that_change_the_final_value_under_rules_10():
    counts = [refusals.check(refusals.draw_case(number), 10) for number in range(20)]
    assert any(found["changed"] or found["lost"] for found in counts)


# --- limits ---

EXAMPLES = [
    # Peer 4 misses the first create, so it gives a promise to the second, whose clock is ahead.
    """
    MAX_NNB: 8
    TICKS: 200
    AT 15 SKEW 1 BY 60
    AT 20 CREATE tea old VIA 7
    AT 22 CUT FROM 7 TO 4 UNTIL 26
    AT 26 CREATE tea refused VIA 1
    AT 50 PARTITION 7,8 UNTIL 130
    AT 52 UPDATE tea new VIA 7
    AT 190 READ tea VIA 7
    """,
    # Peers 2 and 3 continue without the paused peer 1, and then leave.
    """
    MAX_NNB: 3
    TICKS: 200
    AT 20 CREATE tea old
    AT 30 PAUSE 1 UNTIL 120
    AT 31 FAIL 2
    AT 31 FAIL 3
    AT 32 RESTART 2 KEEP
    AT 32 RESTART 3 KEEP
    AT 72 UPDATE tea new VIA 3
    AT 92 LEAVE 2
    AT 92 LEAVE 3
    AT 190 READ tea VIA 1
    """,
    # Peer 2 has the only copy, and leaves before it learns that peer 1 has returned.
    """
    MAX_NNB: 2
    TICKS: 200
    AT 16 LEAVE 1
    AT 18 CREATE tea old VIA 2
    AT 30 JOIN 1
    AT 30 CUT BETWEEN 2 AND 1 UNTIL 50
    AT 48 LEAVE 2
    AT 190 READ tea VIA 1
    """,
]
LIMITS = [("old", "split"), ("old", "all-leaving"), ("failure", "all-leaving")]


@pytest.mark.parametrize(("text", "limit"), [*zip(EXAMPLES, LIMITS, strict=True)], ids=range(3))
def test_a_documented_limit_example_loses_a_write_and_is_exempt(text, limit):
    (read, exemption), scenario, exempted = limit, parse_scenario(text, "limit"), []
    assert results(scenario)[-1] == read
    reached = Mock(add_exempt=exempted.extend)
    assert first_violation(scenario, scenario.seed, reached=reached) is None
    assert {violation.excuse_name for violation in exempted if violation.key} == {exemption}
    assert reference_checker.check_with_invariants(scenario).broken() == set()


@pytest.mark.parametrize(("skew", "read"), [(0, "new"), (200, "old")])
def test_a_wrong_clock_can_outrank_the_only_write_behind_a_partition(skew, read):
    text = f"""MAX_NNB: 8
        TICKS: 250
        {f"AT 15 SKEW 7 BY {skew}" if skew else ""}
        AT 20 CREATE tea old VIA 7
        AT 50 PARTITION 4,7,8 UNTIL 150
        AT 110 CREATE tea new VIA 1
        AT 240 READ tea VIA 1"""
    assert results(parse_scenario(text, "limit")) == ["old", "new", read]


@pytest.mark.parametrize("verb", ["SKEW", "CUT", "refused"])
def test_the_contested_copy_wins_only_with_skew_cut_and_refused_write_together(verb):
    lines = [line for line in EXAMPLES[0].splitlines() if verb not in line]
    assert results(parse_scenario("\n".join(lines), "limit"))[-1] == "new"

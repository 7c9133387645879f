"""Each excuse of the failure search, from just inside and from just outside."""

from functools import cache
from types import SimpleNamespace

import pytest
from tests.checking.history.verdicts import Chatty

import ringscope as rs
from ringscope.analysis.search.guarantees import first_violation
from ringscope.analysis.search.schedules import RandomSchedules, quiet_scenario
from ringscope.analysis.search.search import search
from ringscope.checking.audit.exemptions.evidence import Evidence
from ringscope.checking.audit.exemptions.table import EXEMPTIONS, with_exemption
from ringscope.checking.audit.violation import Violation
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario import parse_scenario

#: Under rules 8 the read returns 'old': peer 1 is paused while all others reboot.
STALE = (
    "MAX_NNB: 4; AT 30 CREATE coffee old; AT 45 PAUSE 1 UNTIL 93; AT 46 FAIL 2; AT 46 FAIL 3; "
    "AT 46 FAIL 4; AT 47 RESTART 2 KEEP; AT 47 RESTART 3 KEEP; AT 47 RESTART 4 KEEP; "
    "AT 80 CUT BETWEEN 2 AND 3 UNTIL 105; AT 80 UPDATE coffee new VIA 3; AT 94 READ coffee VIA 1"
)


def scenario_of(lines):
    return parse_scenario("TICKS: 250\n" + lines.replace("; ", "\n"), "made up", rules=8)


def violation(lines, *promised):
    scenario = scenario_of(lines)
    return first_violation(scenario, scenario.seed, promised)


def test_violation_has_fields_for_kind_key_and_exemption():
    wrong = violation(STALE)
    assert (wrong.kind, wrong.key, wrong.excuse_name) == ("wrong-answer", "coffee", "")


def test_later_split_does_not_exempt_an_earlier_wrong_answer():
    assert violation(f"{STALE}; AT 120 PARTITION 1,2").tick < 120


def test_loss_of_another_key_does_not_exempt_a_wrong_answer():
    assert violation(f"{STALE}; AT 30 CREATE tea green").key == "coffee"


def test_exempt_wrong_answer_does_not_hide_a_wrong_answer_for_another_key():
    lost = f"{STALE}; AT 30 CREATE tea green; AT 70 READ tea VIA 2"
    lost += "; AT 36 FAIL 2; AT 36 FAIL 3; AT 36 FAIL 4; AT 37 RESTART 2; AT 37 RESTART 3"
    lost += "; AT 37 RESTART 4"
    first = violation(lost, "consistency")
    assert (first.key, first.excuse_name) == ("tea", "lost-replicas")
    assert violation(lost).key == "coffee"


@pytest.mark.slow
def test_exempt_removal_does_not_hide_a_later_fault_free_removal():
    class Hasty(Chatty):
        def tick(self):
            super().tick()
            self.members = {self.id} if self.now in (30, 250) else set(self.peers)

    text = "MAX_NNB: 3\nTICKS: {}\nAT 20 DROP 0.5 UNTIL 31"
    assert first_violation(rs.load(text.format(240), node=Hasty), 1) is None
    assert first_violation(rs.load(text.format(260), node=Hasty), 1).tick == 250


@pytest.mark.slow
@pytest.mark.parametrize(("dropped", "blamed"), [({3}, None), ({2, 3}, (1, 2))])
def test_exempt_removal_does_not_hide_the_removal_of_another_peer(dropped, blamed):
    class Hasty(rs.Node):
        def tick(self):
            is_hasty = (self.id, self.now) == (1, 30)
            self.members = set(self.peers) - (dropped if is_hasty else set())

    found = first_violation(rs.load("MAX_NNB: 3\nAT 20 PAUSE 3 UNTIL 35", node=Hasty), 1)
    assert (found and found.peers) == blamed


@pytest.mark.slow
@pytest.mark.parametrize(("informant", "is_exempt"), [(1, True), (4, False)])
def test_removal_that_follows_an_exempt_removal_by_another_peer_is_exempt(informant, is_exempt):
    class Credulous(Chatty):
        def tick(self):
            super().tick()
            has_heard = (self.id, self.now) in ((informant, 30), (2, 31))
            self.members = set(self.peers) - ({3} if has_heard else set())

    scenario = rs.load("MAX_NNB: 4\nAT 20 CUT FROM 3 TO 1 UNTIL 35", node=Credulous)
    assert (first_violation(scenario, 1) is None) == is_exempt


@pytest.mark.slow
def test_search_reports_the_number_of_exempt_runs_and_the_reasons():
    plan = RandomSchedules(quiet_scenario(), faults=["fail half", "none"], operations=10)
    *_, tried = search(plan, schedules=8)
    coverage = tried.coverage
    assert 0 < coverage.excused <= 4
    assert coverage.excuses == {"lost-replicas": coverage.excused}
    assert EXEMPTIONS["lost-replicas"].reason in str(coverage)


# Among four peers, tea is on 2, 3 and 4, and coffee on 1, 2 and 4.
# Among six, tea is on 2, 4 and 5, and coffee on 1, 4 and 6.
FOUR = "MAX_NNB: 4; AT 20 CREATE tea a; AT 20 CREATE coffee a"
SIX = FOUR.replace("4", "6")
SPLIT = f"{SIX}; AT 30 CUT FROM 6 TO OTHERS UNTIL 100"
SPLIT_WRITE = f"{SPLIT}; AT 80 UPDATE coffee b VIA 1; AT 200 UPDATE coffee c VIA 1"
DOWN = f"{FOUR}; AT 40 FAIL 2; AT 40 FAIL 3; AT 40 FAIL 4"
BACK = f"{DOWN}; AT 45 RESTART 2 KEEP; AT 45 RESTART 3 KEEP; AT 45 RESTART 4 KEEP"
OUTAGE = f"{DOWN}; AT 41 FAIL 1"
REWRITTEN = f"{DOWN}; AT 45 RESTART 2; AT 45 RESTART 3; AT 45 RESTART 4; AT 150 CREATE tea b"
ERASED = f"{FOUR}; AT 30 FAIL 2; AT 31 RESTART 2; AT 35 FAIL 3; AT 40 RESTART 3"
LEAVING = "MAX_NNB: 2; AT 20 CREATE tea a; AT 40 LEAVE 1"
#: Peer 1 is back when the last holder leaves, but a long cut keeps that from the holder.
UNNOTICED = "MAX_NNB: 2; AT 16 LEAVE 1; AT 18 CREATE tea a; AT 30 JOIN 1; AT 48 LEAVE 2"
UNNOTICED += "; AT 30 CUT BETWEEN 2 AND 1"
CUT, PAUSE = f"{SIX}; AT 30 CUT BETWEEN 1 AND 6", f"{SIX}; AT 30 PAUSE 6"
LOSS = f"{FOUR}; AT 50 DROP 0.1 UNTIL 60; AT 55 UPDATE tea b; AT 70 UPDATE coffee b"
ONE_BACK = "MAX_NNB: 2; AT 30 FAIL 1; AT 30 FAIL 2; AT 40 RESTART 1"


def about(name, key=None, tick=249):
    return Violation(name, tick, "", key=key)


def wrong(key, tick):
    return about("consistency", key, tick)


def unlisted(*peers):
    return Violation("completeness", 249, "", kind="unlisted", peers=peers)


def removed(observer, member, tick):
    return Violation("accuracy", tick, "", kind="removed-alive", peers=(observer, member))


GAP = f"{FOUR}; READ_QUORUM: 1; AT 40 CUT FROM 1 TO 4 UNTIL 50; AT 40 UPDATE tea b VIA 1"
RACED = f"{GAP}; AT 45 READ tea; AT 45 READ coffee; AT 200 UPDATE tea c"
BRIEF = f"{SIX}; AT 30 CUT BETWEEN 1 AND 6 UNTIL 40"
RETURNED = f"{SIX}; AT 40 FAIL 5; AT 45 RESTART 5"
#: Peer 5 is back, but removed by all, since none hears it.
UNHEARD = f"{RETURNED}; AT 50 CUT FROM 5 TO OTHERS"

#: The refused create leaves a contested copy at peer 5, which settles it while the group is split.
CONTESTED = "RULES: 10; AT 24 CREATE milk new VIA 1"
DELETED = "MAX_NNB: 5; SEED: 425; AT 17 CREATE milk old VIA 1; AT 25 DELETE milk VIA 1"
DELETED += "; AT 25 PARTITION MAJORITY UNTIL 71"

#: Peers 1 to 3 have honey.  Peers 4 and 5 remove them at tick 56, soon after their restarts.
HONEY = "MAX_NNB: 5; SEED: 425; AT 24 CREATE honey old VIA 4"
PARTED = f"{HONEY}; AT 35 PARTITION 4,5 UNTIL 150"
ROLLING = f"{PARTED}; AT 40 FAIL 1; AT 43 RESTART 1; AT 43 FAIL 3; AT 47 RESTART 3"
ROLLING += "; AT 51 FAIL 2; AT 55 RESTART 2"
#: Others remove peer 1 at tick 56, just before they hear of its restart.
LATE = f"{SIX}; SEED: 425; AT 35 FAIL 1; AT 54 RESTART 1"
#: No peer is left that has removed another one, but the two sides still serve apart.
RENEWED = f"{PARTED}; AT 70 FAIL 4; AT 72 RESTART 4 KEEP; AT 90 FAIL 5; AT 92 RESTART 5 KEEP"

#: The split brings a deleted key back, so the last delete succeeds.
REVIVED = "MAX_NNB: 5; SEED: 425; AT 17 CREATE coffee old VIA 1; AT 20 PARTITION MAJORITY UNTIL 40"
REVIVED += "; AT 20 DELETE coffee VIA 1; AT 39 DELETE coffee VIA 4; AT 39 READ coffee VIA 1"
REVIVED += "; AT 55 DELETE coffee VIA 1"

#: Peers 2 and 3 restart out of the reach of peer 1, and go on.
APART = (
    "RULES: 10; MAX_NNB: 3; AT 20 CREATE tea hot; AT 40 FAIL 2; AT 40 FAIL 3; "
    "AT 40 CUT BETWEEN 2,3 AND OTHERS UNTIL 170; AT 70 RESTART 2 KEEP; AT 70 RESTART 3 KEEP; "
    "AT 120 UPDATE tea cold VIA 2"
)
GROWN = f"{APART}; AT 130 JOIN 4"
#: Peer 3 comes over to peer 1.
CROSSED = APART.replace("170", "130") + "; AT 130 CUT BETWEEN 2 AND OTHERS; AT 130 FAIL 3"
#: The holders of a tombstone crash, and the survivor repairs its old copy with an empty disk.
REPAIRED = (
    "RULES: 10; MAX_NNB: 3; AT 12 CREATE tea old VIA 2; AT 12 FAIL 3; AT 14 RESTART 3; "
    "AT 14 FAIL 1; AT 14 DELETE tea VIA 2; AT 15 RESTART 1; AT 15 UPDATE tea new VIA 2; "
    "AT 21 FAIL 1; AT 23 FAIL 2; AT 23 RESTART 2"
)
#: An excuse, a run and a violation that it covers, then a similar pair that it does not cover.
TWO_WRITES = f"{SIX}; AT 50 CREATE tea green; AT 60 UPDATE tea a; AT 60 UPDATE tea b"
BORDERS = [
    ("split", SPLIT, wrong("coffee", 90), SPLIT, wrong("tea", 90)),
    ("split", SPLIT, wrong("coffee", 99), SPLIT, wrong("coffee", 150)),
    ("split", SPLIT, wrong("coffee", 60), SPLIT, wrong("coffee", 40)),
    ("split", SPLIT_WRITE, wrong("coffee", 199), SPLIT_WRITE, wrong("coffee", 210)),
    ("split", f"{SPLIT}; AT 80 READ coffee", wrong("coffee", 199),
     f"{SPLIT}; AT 80 READ tea", wrong("coffee", 199)),
    ("split", f"{DELETED}; {CONTESTED}", wrong("milk", 95), DELETED, wrong("milk", 95)),
    ("split", f"{DELETED}; {CONTESTED}", wrong("milk", 95),
     f"{DELETED}; {CONTESTED}".replace(": 10", ": 11"), wrong("milk", 95)),
    ("split", ROLLING, wrong("honey", 57), ROLLING, wrong("honey", 55)),
    ("split", f"{LATE}; AT 36 CUT BETWEEN 1 AND 5", wrong("coffee", 56),
     LATE, wrong("coffee", 56)),
    ("split", f"{REVIVED}; AT 57 CREATE coffee new VIA 1", wrong("coffee", 70),
     f"{REVIVED}; AT 60 CREATE coffee new VIA 1", wrong("coffee", 70)),
    ("split", RENEWED, wrong("honey", 140), RENEWED, wrong("honey", 190)),
    ("lost-replicas", DOWN, wrong("tea", 90), DOWN, wrong("coffee", 90)),
    ("lost-replicas", BACK, wrong("tea", 44), BACK, wrong("tea", 55)),
    ("lost-replicas", DOWN, wrong("tea", 42), OUTAGE, wrong("tea", 42)),
    ("lost-replicas", OUTAGE, about("durability", "tea", 40), OUTAGE, wrong("tea", 50)),
    ("lost-replicas", REPAIRED, wrong("tea", 90),
     f"{REPAIRED}; AT 60 UPDATE tea b", wrong("tea", 90)),
    ("second-quorum", GROWN, wrong("tea", 150), APART, wrong("tea", 150)),
    ("second-quorum", GROWN, wrong("tea", 135), GROWN, wrong("tea", 129)),
    ("second-quorum", GROWN, wrong("tea", 160), GROWN, wrong("tea", 240)),
    ("second-quorum", GROWN, wrong("tea", 150), GROWN, wrong("coffee", 150)),
    ("second-quorum", GROWN, wrong("tea", 150), GROWN.replace(": 10", ": 9"), wrong("tea", 150)),
    ("second-quorum", f"{CROSSED}; AT 131 RESTART 3", wrong("tea", 170),
     f"{CROSSED}; AT 131 RESTART 3 KEEP", wrong("tea", 170)),
    ("all-leaving", f"{LEAVING}; AT 40 LEAVE 2", wrong("tea", 99), LEAVING, wrong("tea", 99)),
    ("all-leaving", f"{UNNOTICED} UNTIL 50", wrong("tea", 99),
     f"{UNNOTICED} UNTIL 32", wrong("tea", 99)),
    ("quorum-gap", RACED, wrong("tea", 47), RACED.replace("UM: 1", "UM: 2"), wrong("tea", 47)),
    ("quorum-gap", RACED, wrong("tea", 47), RACED, wrong("coffee", 47)),
    ("quorum-gap", RACED, wrong("tea", 45), RACED, wrong("tea", 44)),
    ("quorum-gap", RACED, wrong("tea", 204), RACED, wrong("tea", 205)),
    ("quorum-gap", RACED, wrong("tea", 190), f"{GAP}; AT 180 READ tea", wrong("tea", 190)),
    ("lost-holders", DOWN, wrong("tea", 90), DOWN, wrong("coffee", 90)),
    ("lost-holders", REWRITTEN, wrong("tea", 149), REWRITTEN, wrong("tea", 170)),
    ("lost-holders", OUTAGE, wrong("coffee", 90), OUTAGE, wrong("milk", 90)),
    ("lost-newest", ERASED, wrong("tea", 40), ERASED, wrong("tea", 39)),
    ("lost-newest", ERASED, wrong("tea", 50), f"{ERASED} KEEP", wrong("tea", 50)),
    ("active-fault", CUT, unlisted(1, 6), f"{CUT} UNTIL 200", unlisted(1, 6)),
    ("active-fault", CUT, unlisted(2, 6), CUT, unlisted(2, 3)),
    ("active-fault", CUT, about("replicas", "coffee"), CUT, about("replicas", "tea")),
    ("active-fault", PAUSE, unlisted(1, 6), PAUSE, unlisted(1, 5)),
    ("active-fault", f"{SIX}; AT 30 DROP 0.1", unlisted(1, 6),
     f"{SIX}; AT 30 DUPLICATE 0.1", unlisted(1, 6)),
    ("active-fault", CUT, unlisted(1, 6), f"{SIX}; AT 30 DROP MESSAGE delete", unlisted(1, 6)),
    ("no-member", ONE_BACK, unlisted(1, 2), f"{ONE_BACK}; AT 40 RESTART 2", unlisted(1, 2)),
    ("silence", LOSS, removed(1, 2, 50), LOSS, removed(1, 2, 49)),
    ("silence", BRIEF, removed(1, 6, 114), BRIEF, removed(1, 6, 115)),
    ("silence", BRIEF, removed(6, 1, 50), BRIEF, removed(2, 6, 50)),
    ("silence", f"{BRIEF}; AT 30 CUT FROM 6 TO 3", removed(2, 6, 50), SPLIT, removed(2, 3, 50)),
    ("silence", PAUSE, removed(6, 1, 90), PAUSE, removed(1, 2, 90)),
    ("silence", f"{SIX}; AT 30 SKEW 2 BY 9; AT 40 READ tea VIA 2", removed(1, 2, 90),
     f"{SIX}; AT 30 SKEW 3 BY 9; AT 40 READ tea VIA 3", removed(1, 2, 90)),
    ("not-promised", f"{SIX}; T_FAIL: 9", removed(1, 2, 90), SIX, removed(1, 2, 90)),
    ("not-promised", BRIEF, removed(2, 3, 114), BRIEF, removed(2, 3, 115)),
    ("not-promised", RETURNED, removed(2, 3, 114), RETURNED, removed(2, 3, 115)),
    ("not-promised", BACK, removed(1, 2, 70), BACK, removed(2, 1, 70)),
    ("missed-write", LOSS, about("replicas", "tea"), LOSS, about("replicas", "coffee")),
    ("racing-clients", TWO_WRITES, wrong("tea", 90), TWO_WRITES, wrong("coffee", 90)),
    ("racing-clients", TWO_WRITES, wrong("tea", 90),
     TWO_WRITES.replace("60 UPDATE tea b", "70 UPDATE tea b"), wrong("tea", 90)),
    ("racing-clients", TWO_WRITES, wrong("tea", 90),
     f"{TWO_WRITES}; AT 80 UPDATE tea c", wrong("tea", 90)),
    ("replicas-disagree", LOSS, about("progress", "tea"), LOSS, about("progress", "coffee")),
    ("replicas-disagree", LOSS, about("progress", "tea", 55), LOSS, about("progress", "tea", 54)),
    ("missed-write", LOSS, about("replicas", "tea"),
     LOSS.replace("DROP 0.1", "DROP MESSAGES delete"), about("replicas", "tea")),
    ("removed-for-good", f"{SIX}; AT 30 PARTITION 6", unlisted(1, 6), SPLIT, unlisted(1, 6)),
    ("left-or-returned", RETURNED, about("progress", "tea", 45),
     RETURNED, about("progress", "tea", 44)),
    ("left-or-returned", RETURNED, about("progress", "tea", 46),
     RETURNED, about("progress", "coffee", 46)),
    ("left-or-returned", RETURNED, about("progress", "tea", 46),
     RETURNED, about("progress", "tea", 60)),
    ("left-or-returned", UNHEARD, about("replicas", "tea"), RETURNED, about("replicas", "tea")),
    ("left-or-returned", UNHEARD, unlisted(1, 5), UNHEARD, unlisted(1, 2)),
    ("left-or-returned", UNHEARD, unlisted(1, 5), f"{UNHEARD} UNTIL 100", unlisted(1, 5)),
]  # fmt: skip


@cache
def evidence(lines):
    scenario, events = scenario_of(lines), []
    RunInputs.of(scenario).run([SimpleNamespace(on_event=events.append)])
    return Evidence(scenario, events)


@pytest.mark.parametrize(("name", "inside", "covered", "outside", "uncovered"), BORDERS)
def test_exemption_covers_its_case_but_not_a_similar_case(
    name, inside, covered, outside, uncovered
):
    assert with_exemption(covered, evidence(inside), [name]).excuse_name == name
    assert with_exemption(uncovered, evidence(outside), [name]).excuse_name == ""


def test_every_exemption_has_a_boundary_test():
    assert {name for name, *_ in BORDERS} == {*EXEMPTIONS}


def test_survivor_class_finds_the_rules_8_stale_read_and_keeps_schedule_numbers():
    under_8 = quiet_scenario().with_(rules=8)
    scenario, seed, _ = RandomSchedules(under_8, faults=["survivor"]).schedule(6)
    assert first_violation(scenario, seed).kind == "wrong-answer"
    assert RandomSchedules(under_8).schedule(25).faults == "none"

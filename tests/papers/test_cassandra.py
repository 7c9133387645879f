"""The example `cassandra` shows what levels, hints and read repair give, and what they do not."""

# ruff: noqa: E501  (a case of a table reads best on one line)

from functools import cache
from itertools import combinations, cycle
from math import comb

import pytest

import ringscope as rs
from ringscope.analysis.search.schedules import RandomSchedules
from ringscope.analysis.search.search import search
from ringscope.peers.python.loading.code import from_source
from ringscope.support.testcases import NODES_DIR

#: A text of the example, and a mistake in its place.
MISTAKES = {
    "a quorum of half": ('"QUORUM": n // 2 + 1', '"QUORUM": n // 2'),
    "the first answer wins": ("max(call.answers.values())", "[*call.answers.values()][0]"),
    "the last arrival wins": ("copy > self.store.get(key, NOTHING):\n            self.st", "True:\n            self.st"),
    "hints are sent once": ("        if self.hints:\n", "        if False:\n"),
    "hints are in memory": ('self.disk.setdefault("hints", {})', "{}"),
    "an ack ends any hint": ("self.hints.get((sender, key)) == copy", "(sender, key) in self.hints"),
    "repairs go astray": ('self.send(stale, "put"', 'self.send([*call.answers], "put"'),
    "no read waits for its repair": ("copy=call.copy)\n        else:\n            self.finish", "copy=call.copy)\n        self.finish"),
    "the ring follows the members": ("uses_members = False", "uses_members = True"),
    "clocks may be two ticks wrong": ("skew=1", "skew=2"),
}  # fmt: skip
#: Those of tea among five peers.
REPLICAS = (4, 5, 2)


@cache
def node(mistake: str = "") -> str:
    if not mistake:
        return "cassandra"
    source, (right, wrong) = (NODES_DIR / "cassandra.py").read_text("utf-8"), MISTAKES[mistake]
    assert source.count(right) == 1
    return from_source("cassandra", source.replace(right, wrong)).reference


def scenario(*lines: str, mistake: str = "", **settings: object) -> rs.Scenario:
    given = {"NODE": node(mistake), "MAX_NNB": 5, "TICKS": 160} | settings
    head = "".join(f"{name}: {value}\n" for name, value in given.items())
    return rs.load(head + "".join(f"AT {line}\n" for line in lines))


def answers(scenario: rs.Scenario) -> list[str | None]:
    """Return the value of each successful operation, and the outcome of the others."""
    operations = rs.run(scenario).history.operations
    return [op.value if op.outcome == "success" else op.outcome for op in operations]


def violated(scenario: rs.Scenario) -> set[str]:
    return {verdict.name for verdict in rs.judge_run(scenario) if verdict.standing == "violated"}


# --- levels ---


@pytest.mark.parametrize(("down", "answered"), [(0, 3), (1, 2), (2, 1), (3, 0)])
def test_each_consistency_level_needs_its_number_of_live_replicas(down: int, answered: int) -> None:
    writes = (f"20 WRITE tea green {level} VIA 1" for level in ("ONE", "QUORUM", "ALL"))
    setup = scenario(*[f"5 FAIL {peer}" for peer in REPLICAS[:down]], *writes)
    assert answers(setup) == [None] * answered + ["timeout"] * (3 - answered)


@pytest.mark.slow
def test_a_crashed_peer_stays_a_replica_of_its_keys() -> None:
    lines = "20 FAIL 2", "140 WRITE tea green ALL VIA 1"
    assert answers(scenario(*lines)) == ["timeout"]
    assert answers(scenario(*lines, mistake="the ring follows the members")) == [None]
    cluster = rs.Cluster(scenario(*lines))
    while not cluster.finished:
        cluster.step()
    assert [key.replicas for key in cluster.snapshot().keys] == [REPLICAS]
    assert cluster.replicas("tea") == [4, 5]


def test_under_older_rules_a_ring_always_has_member_lists() -> None:
    assert (scenario().membership, scenario(RULES=9).membership) == ("NODE", "GOSSIP")


def stale_share(write: str, read: str, mistake: str = "") -> float:
    """Return the share of 150 reads that miss a write which only W replicas have got."""
    lines, w = ["0 DELAY 0-2"], ["ONE", "QUORUM", "ALL"].index(write) + 1
    for tick, missed in zip(range(0, 2100, 14), cycle(combinations(REPLICAS, 3 - w))):
        lines += [f"{tick} CUT FROM 1 TO {peer} UNTIL {tick + 1}" for peer in missed]
        lines += [f"{tick} WRITE tea {tick} {write} VIA 1", f"{tick + 7} READ tea {read} VIA 1"]
    setup = scenario(*lines, mistake=mistake, TICKS=2100, HINTS=0, READ_REPAIR=0)
    [row] = rs.sweep(setup, rs.measures.staleness, seeds=[1]).itertuples()
    assert row.reads == 150
    return row.stale / row.reads


#: Three standard errors of 150 reads; the formula's values are a third apart.
TOLERANCE = 0.12


@pytest.mark.slow
@pytest.mark.parametrize(("w", "write"), [(1, "ONE"), (2, "QUORUM")])
@pytest.mark.parametrize(("r", "read"), [(1, "ONE"), (2, "QUORUM")])
def test_the_share_of_stale_reads_matches_the_quorum_formula(
    w: int, write: str, r: int, read: str
) -> None:
    formula = comb(3 - w, r) / comb(3, r)
    assert stale_share(write, read) == pytest.approx(formula, abs=TOLERANCE if formula else 0)


@pytest.mark.slow
def test_a_planted_read_bug_exceeds_the_staleness_of_the_quorum_formula() -> None:
    assert stale_share("ONE", "QUORUM", "the first answer wins") > 1 / 3 + TOLERANCE


@pytest.mark.slow
def test_the_later_timestamp_wins_regardless_of_arrival_order() -> None:
    lines = "10 DELAY 4 FROM 1 TO ALL UNTIL 11", "10 WRITE tea old VIA 1", "11 WRITE tea new VIA 3"
    assert answers(scenario(*lines, "40 READ tea"))[-1] == '"new"'
    assert answers(scenario(*lines, "40 READ tea", mistake="the last arrival wins"))[-1] == '"old"'


# --- healing ---

MISSED = "5 WRITE tea old ALL VIA 1", "15 FAIL 2", "20 WRITE tea new VIA 1", "55 RESTART 2 KEEP"


def is_healed(*lines: str, **settings: object) -> bool:
    """Return whether peer 2, which answers first, has in the end what it had missed."""
    return answers(scenario(*MISSED, *lines, "150 READ tea ONE VIA 3", **settings))[-1] == '"new"'


@pytest.mark.slow
def test_with_neither_hints_nor_read_repair_a_replica_stays_stale() -> None:
    assert not is_healed("80 READ tea ALL", HINTS=0, READ_REPAIR=0)
    assert violated(scenario(*MISSED, HINTS=0)) == {"convergence"}


@pytest.mark.slow
def test_a_hint_heals_a_replica_on_its_return() -> None:
    assert is_healed(READ_REPAIR=0)
    assert not is_healed(READ_REPAIR=0, mistake="hints are sent once")


@pytest.mark.slow
def test_a_hint_outlives_a_crash_of_its_coordinator() -> None:
    restart = "30 FAIL 1", "70 RESTART 1 KEEP"
    assert is_healed(*restart)
    assert not is_healed(*restart, mistake="hints are in memory")


@pytest.mark.slow
def test_read_repair_heals_a_replica_on_a_read_at_any_level() -> None:
    for level in "ONE", "QUORUM", "ALL":
        assert is_healed(f"80 READ tea {level}", HINTS=0)
        assert not is_healed(f"80 READ tea {level}", HINTS=0, READ_REPAIR=0)
    assert not is_healed("80 READ tea ALL", HINTS=0, mistake="repairs go astray")


def test_a_read_at_level_one_is_stale_once_and_does_not_wait_for_its_repair() -> None:
    setup = scenario(*MISSED, "60 READ tea ONE VIA 3", "80 READ tea ONE VIA 3", HINTS=0)
    assert answers(setup)[2:] == ['"old"', '"new"']
    assert [op.ended for op in rs.run(setup).history.operations[2:]] == [62, 82]


@pytest.mark.slow
def test_a_hint_is_drawn_until_delivered() -> None:
    cluster, ticks = rs.Cluster(scenario(*MISSED)), []
    while not cluster.finished:
        cluster.step()
        if any("1 hint" in (look.label or ()) for look in cluster.snapshot().looks):
            ticks.append(cluster.tick - 1)
    assert ticks == [*range(22, 62)]


# --- the judge ---


@pytest.mark.parametrize(("level", "is_wrong"), [("ONE", False), ("", True)])
def test_a_stale_read_violates_consistency_unless_the_client_chose_a_weak_level(
    level: str, is_wrong: bool
) -> None:
    setup = scenario(*MISSED, f"56 READ tea {level} VIA 3", LEVEL="ONE")
    assert answers(setup)[-1] == '"old"'
    assert violated(setup) == ({"consistency"} if is_wrong else set())


def test_an_old_value_may_return_by_a_write_that_timed_out() -> None:
    setup = scenario(*MISSED, "30 WRITE tea old ALL VIA 1", "45 READ tea VIA 3")
    assert answers(setup)[2:] == ["timeout", '"old"']
    assert not violated(setup)


# --- the search ---


def finding(source: rs.Scenario | str, schedules: int = 200, **options: object):
    """Return the first finding, its operations, and *Why?* about it."""
    found = next(iter(rs.hunt(source, schedules=schedules, **options)))
    run = rs.run(found.conf)
    assert found.is_repeatable
    assert found.broken.property == "consistency"
    return found, run.history.operations, str(run.why(violated="consistency").in_full())


@pytest.mark.slow
@pytest.mark.release
def test_the_search_shows_a_stale_read_at_level_one() -> None:
    assert not violated(rs.load("stale-read"))
    found, (write, read), why = finding("stale-read")
    assert write.outcome == "success"
    assert write.ended < read.started
    assert f"had confirmed “{write.request}” at tick {write.ended}" in found.broken.text
    assert "after a confirmed write" in why
    assert "level='ONE', needed=1" in why
    assert "(put) was cut off" in why
    assert "consistency" not in violated(rs.load(found.conf.replace("LEVEL: ONE", "")))


@pytest.mark.slow
@pytest.mark.release
def test_the_search_shows_quorum_reads_that_go_back_without_read_repair() -> None:
    assert not violated(rs.load("no-read-repair"))
    found, operations, why = finding("no-read-repair", seed=5)
    first, second = (op for op in operations if op.kind == "read")
    [write] = (op for op in operations if op.kind == "write")
    assert write.outcome != "success" or write.ended >= second.started
    assert f"had returned {first.value} for “{first.request}”" in found.broken.text
    assert f"answered operation {first.transaction} ({first.request}) with {first.value}" in why
    assert "after a confirmed write" not in why
    assert "consistency" not in violated(rs.load(found.conf.replace("READ_REPAIR: 0", "")))


@pytest.mark.release
def test_the_search_shows_a_confirmed_write_that_is_lost_to_a_wrong_clock() -> None:
    found, (old, new, read), why = finding("cassandra", allow="skew")
    assert old.ended < new.started < new.ended < read.started
    assert (new.outcome, read.value) == ("success", f'"{old.operands[0]}"')
    assert [*found.needs] == ["skew"]
    assert "The scenario set a wrong clock" in why


@pytest.mark.release
def test_allowing_two_ticks_of_clock_skew_breaks_consistency() -> None:
    found, _, _ = finding(scenario(mistake="clocks may be two ticks wrong"))
    assert "SKEW" in found.conf


#: By mistake, the first schedule of the default search that shows it.
SHOWN_BY = {
    "a quorum of half": 3, "the first answer wins": 1, "the last arrival wins": 0,
    "hints are sent once": 36, "hints are in memory": 72, "an ack ends any hint": 36,
    "no read waits for its repair": 732,
}  # fmt: skip


@pytest.mark.slow
@pytest.mark.release
@pytest.mark.parametrize("mistake", SHOWN_BY)
def test_the_search_finds_a_planted_mistake(mistake: str) -> None:
    plan = RandomSchedules(scenario(mistake=mistake))
    tries = search(plan, findings=0, first=SHOWN_BY[mistake])
    assert "code" not in {name for _, name in next(trial.broken for trial in tries if trial.broken)}


@pytest.mark.release
def test_the_search_finds_nothing_within_the_assumptions_of_cassandra() -> None:
    """It goes as far as it has to for every mistake; `ringscope hunt cassandra` goes on."""
    assert not [*rs.hunt("cassandra", schedules=max(SHOWN_BY.values()) + 1)]

"""Causes in joins and removals."""

import re

import pytest

from .conftest import Explain, Lines, causes, failed, member_line, survivors, without


def test_log_without_its_first_lines_is_diagnosed(
    perfect: dict[str, Lines], explain: Explain
) -> None:
    lines = [line for line in perfect["singlefailure"] if re.search(r"\[(3|[1-9]\d+)\]", line)]
    text = causes(explain("singlefailure", lines)["strict.single.join"])
    assert (
        "The log begins at tick 3 (dbg.log, line 1). The APP lines from the start of the run"
        in text
    )


def test_wrong_number_of_peers_is_diagnosed(perfect: dict[str, Lines], explain: Explain) -> None:
    lines = [line for line in perfect["singlefailure"] if "10.0.0.0:0" not in line]
    text = causes(explain("singlefailure", lines)["single.join"])
    assert text.startswith(
        "The log comes from a run with 9 peers, but the course's grader expects 10"
    )


def test_log_without_joins_is_diagnosed(perfect: dict[str, Lines], explain: Explain) -> None:
    checks = explain("singlefailure", without(perfect["singlefailure"], "joined"))
    for name in "single.join", "strict.single.join":
        assert causes(checks[name]).startswith("No peer ever logged that another peer joined")


def test_peer_that_never_adds_members_is_diagnosed(
    perfect: dict[str, Lines], explain: Explain
) -> None:
    lines = without(perfect["singlefailure"], "joined", " 4.0.0.0:0 [")
    check = explain("singlefailure", lines)["single.join"]
    assert check.explanation is not None
    assert check.explanation.peers == (4,)
    text = causes(check)
    assert text.startswith(
        "Peer 4 never logged that another peer joined, although other peers added it. "
        "The other peers do add members to their lists, because at least one of them "
        "logged a removal"
    )
    deaf = explain("singlefailure", without(lines, "removed", " 4.0.0.0:0 ["))["single.join"]
    assert "uncertain. Possible causes include: the JOINREP and the gossip are not sent" in causes(
        deaf
    )
    lines = without(lines, "Node 4.0.0.0:0 joined")
    text = causes(explain("singlefailure", lines)["single.join"])
    assert (
        "Peer 4 never logged that another peer joined, and no other peer added it. The cause is "
        "uncertain. Possible causes include: the JOINREQ" in text
    )


def test_joins_logged_only_by_the_introducer_are_diagnosed(
    perfect: dict[str, Lines], explain: Explain
) -> None:
    lines = [
        line
        for line in perfect["singlefailure"]
        if "joined" not in line or line.startswith(" 1.0.0.0:0")
    ]
    text = causes(explain("singlefailure", lines)["strict.single.join"])
    assert text.startswith("Only the introducer, peer 1, logged that other peers joined")


def test_missing_joins_are_listed_by_pair_of_peers(
    perfect: dict[str, Lines], explain: Explain
) -> None:
    lines = without(perfect["singlefailure"], " 4.0.0.0:0 [", "Node 7.0.0.0:0 joined")
    lines = without(lines, " 5.0.0.0:0 [", "Node 7.0.0.0:0 joined")
    text = causes(explain("singlefailure", lines)["single.join"])
    assert text.startswith(
        "Some joins were never logged: peer 4 did not log the join of peer 7 and peer 5 did not "
        "log the join of peer 7. None of these peers logged the join of "
        "peer 7."
    )


def test_join_of_an_unknown_address_is_diagnosed(
    perfect: dict[str, Lines], explain: Explain
) -> None:
    lines = [*perfect["singlefailure"], member_line(3, 50, 0, "joined")]
    text = causes(explain("singlefailure", lines)["single.join"])
    assert "Peer 3 added an address that does not belong to any peer" in text
    assert f"(dbg.log, line {len(lines)})" in text


def test_debug_output_counted_as_a_removal_is_diagnosed(
    perfect: dict[str, Lines], explain: Explain
) -> None:
    lines = [*perfect["singlefailure"], " 3.0.0.0:0 [300] stale entry removed"]
    lines = [*without(lines, " 3.0.0.0:0 [", "Node 5.0.0.0:0 joined"), " 3.0.0.0:0 [20] 5 joined"]
    checks = explain("singlefailure", lines)
    assert "strict.single.accuracy" not in checks
    text = causes(checks["single.accuracy"])
    assert (
        "1 line contains the word 'removed' but does not report a real removal, "
        "for example 'stale entry removed'" in text
    )
    assert checks["single.accuracy"].tick == 300


def test_log_without_a_failure_is_diagnosed(perfect: dict[str, Lines], explain: Explain) -> None:
    checks = explain("singlefailure", without(perfect["singlefailure"], "Node failed"))
    assert causes(checks["single.completeness"]).startswith("No peer failed in this run")


def test_two_failures_in_a_single_failure_scenario_are_diagnosed(
    perfect: dict[str, Lines], explain: Explain
) -> None:
    lines = perfect["singlefailure"]
    lines = [*lines, f" {survivors(lines)[0]}.0.0.0:0 [400] Node failed at time=400"]
    text = causes(explain("singlefailure", lines)["single.completeness"])
    assert "2 peers failed" in text


def test_log_without_removals_is_diagnosed(perfect: dict[str, Lines], explain: Explain) -> None:
    checks = explain("multifailure", without(perfect["multifailure"], "removed"))
    for name in "multi.completeness", "multi.accuracy", "strict.multi.completeness":
        assert "No peer logged a removal in the" in causes(checks[name])


def test_survivor_that_never_removes_the_failed_peer_is_diagnosed(
    perfect: dict[str, Lines], explain: Explain
) -> None:
    lines = perfect["singlefailure"]
    [victim], unaware = failed(lines), survivors(lines)[3]
    lines = without(lines, f" {unaware}.0.0.0:0 [", "removed")
    checks = explain("singlefailure", lines)
    text = causes(checks["single.completeness"])
    assert f"Peer {unaware} never removed peer {victim}, which failed at tick 100" in text
    assert f"8 other peers removed peer {victim}" in text
    assert f"Peer {unaware} logged no removal in the whole run" in text
    lines = without(lines, f" {unaware}.0.0.0:0 [", f"Node {victim}.0.0.0:0 joined")
    text = causes(explain("singlefailure", lines)["strict.single.completeness"])
    assert f"Peer {unaware} had never logged that peer {victim} joined" in text


def test_removal_before_the_failure_is_diagnosed(
    perfect: dict[str, Lines], explain: Explain
) -> None:
    lines = perfect["singlefailure"]
    [victim], early = failed(lines), survivors(lines)[0]
    at = next(i for i, line in enumerate(lines) if "Node failed" in line)
    lines = [*lines[:at], member_line(early, 60, victim, "removed"), *lines[at:]]
    text = causes(explain("singlefailure", lines)["strict.single.accuracy"])
    assert f"Peer {early} removed peer {victim} at tick 60 (dbg.log, line {at + 1}). This" in text


@pytest.mark.parametrize(
    ("pairs", "words"),
    [
        (
            [(0, 1)],
            "uncertain. Possible causes include: new heartbeats do not arrive often enough",
        ),
        ([(0, k) for k in range(1, 9)], "made all these removals"),
        ([(k, 0) for k in range(1, 9)], "The removed member is always peer"),
        ([(i, k) for i in range(9) for k in range(9) if i != k], "Most peers remove each other"),
    ],
)
def test_false_removals_are_diagnosed_with_their_pattern(
    pairs: list[tuple[int, int]], words: str, perfect: dict[str, Lines], explain: Explain
) -> None:
    lines = perfect["singlefailure"]
    peers = survivors(lines)
    false = [member_line(peers[i], 150, peers[k], "removed") for i, k in pairs]
    checks = explain("singlefailure", [*lines, *false])
    for name in "single.accuracy", "strict.single.accuracy":
        text = causes(checks[name])
        assert words in text
        first = min(pairs, key=lambda pair: pairs.index(pair))
        assert f"eer {peers[first[0]]} removed peer {peers[first[1]]} at tick 150" in text
        assert f"although peer {peers[first[1]]} never failed" in text
        assert checks[name].tick == 150


def test_failed_peer_that_is_added_again_is_diagnosed(
    perfect: dict[str, Lines], explain: Explain
) -> None:
    lines = perfect["singlefailure"]
    [victim], peer = failed(lines), survivors(lines)[0]
    back = [member_line(peer, 150, victim, "joined"), member_line(peer, 170, victim, "removed")]
    text = causes(explain("singlefailure", [*lines, *back])["strict.single.once"])
    assert f"Peer {peer} removed the failed peer {victim} at tick" in text
    assert "added it again at tick 150" in text
    assert "other peers still gossip the failed peer's entry" in text
    assert f"Peer {peer} removed peer {victim} more than once" in text


def test_late_removal_is_diagnosed_with_its_delay(
    perfect: dict[str, Lines], explain: Explain
) -> None:
    lines = perfect["singlefailure"]
    [victim], peer = failed(lines), survivors(lines)[0]
    lines = [
        *without(lines, f" {peer}.0.0.0:0 [", "removed"),
        member_line(peer, 600, victim, "removed"),
    ]
    text = causes(explain("singlefailure", lines)["strict.single.latency"])
    assert (
        f"Peer {peer} did not remove peer {victim} until 500 ticks after peer {victim} failed"
        in text
    )


def test_a_missing_removal_costs_points_for_all_failed_peers(
    perfect: dict[str, Lines], explain: Explain
) -> None:
    lines = perfect["multifailure"]
    victim = failed(lines)[0]
    gone = next(line for line in lines if f"Node {victim}.0.0.0:0 removed" in line)
    text = causes(explain("multifailure", without(lines, gone))["multi.accuracy"])
    assert "it counts the removals of all the other failed peers, and expects exactly 20" in text
    assert f"peer {victim} was removed by 4 peers" in text


def test_failed_peer_that_keeps_logging_is_diagnosed(
    perfect: dict[str, Lines], explain: Explain
) -> None:
    lines = perfect["singlefailure"]
    [victim] = failed(lines)
    lines = [*lines, member_line(victim, 130, survivors(lines)[0], "joined")]
    text = causes(explain("singlefailure", lines)["strict.single.silence"])
    assert f"Peer {victim} logged 'Node {survivors(lines)[0]}.0.0.0:0 joined at time 130'" in text

"""Causes in the answers to single requests."""

import re

import pytest
from tests.checking.conftest import RESULT_TICKS

from .conftest import (
    STEP_TESTS,
    Explain,
    Lines,
    causes,
    changed,
    key_of,
    outsiders,
    peers_logging,
    without,
)


@pytest.mark.parametrize("name", STEP_TESTS)
def test_success_before_two_replicas_answered_is_diagnosed(
    name: str, perfect: dict[str, Lines], explain: Explain
) -> None:
    lines, end = perfect[name], 150 + RESULT_TICKS[name]
    replica = peers_logging(lines, end - 1, "server")[0]
    rushed = changed(lines, f"[{end}]", "[150]", "coordinator")
    coordinator = peers_logging(lines, end, "coordinator")[0]
    text = causes(explain(name, rushed)[f"strict.{name}.coordinator"])
    assert f"The coordinator, peer {coordinator}, logged success for step 1" in text
    assert "until 2 replicas have succeeded, but by that tick no peer had logged success" in text
    lone = [
        line
        for line in lines
        if not (f"[{end - 1}]" in line and "server" in line and not line.startswith(f" {replica}."))
    ]
    checks = explain(name, lone)
    assert f"only peer {replica} had logged success" in causes(checks[f"strict.{name}.coordinator"])
    check = checks[f"{name}.1"]  # which lacks the replicas' lines, whenever the coordinator logs
    assert re.search("never logged an answer to .*these peers are alive", causes(check))
    assert check.explanation is not None
    assert (check.tick, check.explanation.keys) == (150, (key_of(name, lines),))
    assert check.explanation.expected.startswith(f"3 or 4 {name} success lines")
    assert check.explanation.seen == f"2 at ticks {end - 1} to {end}"


@pytest.mark.parametrize("name", STEP_TESTS)
def test_coordinator_that_logs_no_result_is_diagnosed(
    name: str, perfect: dict[str, Lines], explain: Explain
) -> None:
    lines = without(perfect[name], "coordinator", f"{name} ")
    checks = explain(name, lines)
    assert "logged no result in time" in causes(checks[f"{name}.2"])
    assert "the coordinator does not log success as soon as a quorum" in causes(checks[f"{name}.2"])
    text = causes(checks[f"{name}.3.1"])
    assert "Two of the three replicas had just failed" in text
    assert "needs a timeout" in text
    assert causes(checks[f"strict.{name}.must-fail"]) == text


@pytest.mark.parametrize("name", STEP_TESTS)
def test_success_in_the_step_that_must_fail_is_diagnosed(
    name: str, perfect: dict[str, Lines], explain: Explain
) -> None:
    lines = changed(perfect[name], f"{name} fail", f"{name} success", "[235]")
    checks = explain(name, lines)
    for check in f"{name}.3.1", f"strict.{name}.must-fail":
        assert "But two of the three replicas had just failed" in causes(checks[check])
        assert checks[check].tick == 225


@pytest.mark.parametrize("name", STEP_TESTS)
def test_fail_logged_too_late_for_the_grader_is_diagnosed(
    name: str, perfect: dict[str, Lines], explain: Explain
) -> None:
    checks = explain(name, changed(perfect[name], "[235]", "[275]", "coordinator"))
    assert list(checks) == [f"{name}.3.1"]
    text = causes(checks[f"{name}.3.1"])
    assert "was logged at tick 275" in text
    assert (
        "counts only ticks 225 to 274. The cause is uncertain. Possible causes include: "
        "the timeout is too long" in text
    )


def test_slow_answer_loses_only_the_check_of_the_next_step(
    perfect: dict[str, Lines], explain: Explain
) -> None:
    checks = explain("read", changed(perfect["read"], "[277]", "[285]", "coordinator"))
    assert list(checks) == ["read.4"]  # with four lines of its own, one more is too many


def test_extra_fail_of_a_replica_in_the_step_that_must_fail_is_diagnosed(
    perfect: dict[str, Lines], explain: Explain
) -> None:
    lines = perfect["read"]
    other = outsiders("read", lines)[0]
    where = next(i for i, line in enumerate(lines) if "[226]" in line)
    pattern = "[226] server: read fail at time 226, transID=1"
    fail = f" {other}.0.0.0:0 {pattern}, key={key_of('read', lines)}"
    checks = explain("read", [*lines[:where], fail, *lines[where:]])
    assert list(checks) == ["read.3.1"]
    assert f"Peer {other} logged a failure for step 3.1" in causes(checks["read.3.1"])
    assert "exactly one failure line" in causes(checks["read.3.1"])


def test_repair_too_fast_for_the_grader_is_diagnosed(
    perfect: dict[str, Lines], explain: Explain
) -> None:
    lines = perfect["read"]
    where = next(i for i, line in enumerate(lines) if "[176]" in line)
    third = re.sub(r"^ \d+", f" {outsiders('read', lines)[0]}", lines[where])
    checks = explain("read", [*lines[:where], third, *lines[where:]])
    assert list(checks) == ["read.2"]
    assert re.search(r"Peers \d+, \d+ and \d+ answered step 2", causes(checks["read.2"]))


def test_value_with_appended_store_metadata_is_diagnosed(
    perfect: dict[str, Lines], explain: Explain
) -> None:
    lines = [f"{line}:101:0" if "read success" in line else line for line in perfect["read"]]
    checks = explain("read", lines)
    assert list(checks) == ["strict.read.value"]
    text = causes(checks["strict.read.value"])
    assert "your store adds extra data to the value (timestamp, role); remove this data" in text
    assert "The same problem affects 3 more operations" in text


def test_missing_and_stale_values_are_diagnosed(
    perfect: dict[str, Lines], explain: Explain
) -> None:
    lines = [re.sub(r"value=.*", "value=", x) if "[152]" in x else x for x in perfect["read"]]
    text = causes(explain("read", lines)["strict.read.value"])
    assert "logged the value ''" in text
    assert "the value in the reply for a read" in text
    old = perfect["update"]
    first = next(line for line in old if f"KEY: {key_of('update', old)} " in line).split()[7]
    lines = changed(old, "value=newValue", f"value={first}", f"[{150 + RESULT_TICKS['update']}]")
    text = causes(explain("update", lines)["strict.update.value"])
    assert f"logged the value '{first}', but the correct value is 'newValue'" in text
    assert "from before the update" in text


@pytest.mark.parametrize("name", STEP_TESTS)
def test_replicas_without_the_key_are_diagnosed(
    name: str, perfect: dict[str, Lines], explain: Explain
) -> None:
    lines, end = perfect[name], 275 + RESULT_TICKS[name]
    for peer in peers_logging(lines, end - 1, "server")[:2]:
        at = f"[{end - 1}]", f" {peer}.0.0.0:0"
        lines = changed(lines, f"{name} success", f"{name} fail", *at)
    lines = changed(lines, f"{name} success", f"{name} fail", f"[{end}]", "coordinator")
    checks = explain(name, lines)
    text = causes(checks[f"{name}.3.2"])
    assert "got the request as replicas, but do not have the key for step 3.2" in text
    assert causes(checks[f"strict.{name}.repair"]) == text


def test_ring_that_still_contains_a_failed_peer_is_diagnosed(
    perfect: dict[str, Lines], explain: Explain
) -> None:
    lines = perfect["read"]
    [holder] = set(peers_logging(lines, 225, "Node failed")) & set(
        peers_logging(lines, 151, "server")
    )
    unaware = peers_logging(lines, 275, "READ")[0]
    lines = without(lines, f" {unaware}.0.0.0:0 [", f"Node {holder}.0.0.0:0 removed")
    lines = without(lines, "[276]")
    text = causes(explain("read", lines)["read.3.2"])
    assert f"peer {unaware}, had not logged the removal of peer {holder}" in text


def test_rings_that_differ_after_a_false_removal_are_diagnosed(
    perfect: dict[str, Lines], explain: Explain
) -> None:
    lines = perfect["read"]
    replica, other = peers_logging(lines, 276, "server")[:2]
    where = next(i for i, line in enumerate(lines) if "[275]" in line)
    false = f" {replica}.0.0.0:0 [250] Node {other}.0.0.0:0 removed at time 250"
    lines = without([*lines[:where], false, *lines[where:]], "[276]", f" {other}.0.0.0:0")
    text = causes(explain("read", lines)["strict.read.repair"])
    assert f"peer {replica} had removed peer {other}, which had not failed" in text


def test_server_lines_with_the_coordinators_address_are_diagnosed(
    perfect: dict[str, Lines], explain: Explain
) -> None:
    pattern = re.compile(r"^ \S+(.*server: create success.*transID=(\d+),)")
    coordinators = {
        x.split("transID=")[1].split(",")[0]: x.split()[0]
        for x in perfect["create"]
        if "coordinator: create" in x
    }
    lines = [pattern.sub(lambda m: f" {coordinators[m[2]]}{m[1]}", x) for x in perfect["create"]]
    checks = explain("create", lines)
    assert list(checks) == ["strict.create.replicas", "strict.create.coordinator"]
    for check in checks.values():
        assert "have the address of the coordinator" in causes(check)
        assert "The same problem affects 99 more operations" in causes(check)
        assert check.explanation is not None
        assert check.explanation.more > 200


def test_wrong_or_missing_answers_for_the_invalid_key_are_diagnosed(
    perfect: dict[str, Lines], explain: Explain
) -> None:
    accepting = changed(perfect["read"], "read fail", "read success", "invalidKey", "coordinator")
    checks = explain("read", accepting)
    assert "counted as positive ones" in causes(checks["strict.read.invalid"])
    assert "that key does not exist" in causes(checks["strict.read.invalid"])
    careless = changed(perfect["delete"], "delete fail", "delete success", "invalidKey", "server")
    text = causes(explain("delete", careless)["strict.delete.invalid.replicas"])
    assert "although that key was never created" in text
    silent = without(perfect["delete"], "server: delete fail")
    text = causes(explain("delete", silent)["delete.2"])
    assert "No replica logged a failure for the delete of invalidKey" in text


def test_replica_that_does_not_answer_is_diagnosed(
    perfect: dict[str, Lines], explain: Explain
) -> None:
    lines = perfect["delete"]
    first = next(line for line in lines if "server: delete success" in line)
    peer, key = int(first.split(".")[0]), first.split("key=")[1]
    checks = explain("delete", without(lines, first))
    for name in "delete.1", "strict.delete.replicas":
        assert (
            f"Peer {peer} never logged an answer to the delete of {key} at tick 150, although "
            "this peer is alive and had stored the key" in causes(checks[name])
        )


def test_repeated_answers_are_diagnosed(perfect: dict[str, Lines], explain: Explain) -> None:
    lines = perfect["read"]
    double = next(line for line in lines if "[152] coordinator" in line)
    text = causes(explain("read", [*lines, double])["strict.read.coordinator"])
    assert "logged 2 answers to step 1" in text
    assert "as coordinator" in text


def test_operation_without_any_answer_is_diagnosed(
    perfect: dict[str, Lines], explain: Explain
) -> None:
    lines = without(without(perfect["read"], "[151]"), "[152]")
    text = causes(explain("read", lines)["read.1"])
    assert "No replica logged an answer to step 1" in text
    assert re.search(r"The coordinator, peer \d+, did not log an answer either", text)


def test_fail_despite_a_successful_quorum_is_diagnosed(
    perfect: dict[str, Lines], explain: Explain
) -> None:
    lines = changed(perfect["read"], "read success", "read fail", "[152]", "coordinator")
    lines = without(lines, "[151]", f" {peers_logging(lines, 151, 'server')[0]}.0.0.0:0")
    checks = explain("read", lines)
    for name in "read.1", "strict.read.coordinator":
        assert "logged a failure for step 1" in causes(checks[name])
        assert "or are sent or counted as negative" in causes(checks[name])


def test_wrong_peer_logging_as_coordinator_is_diagnosed(
    perfect: dict[str, Lines], explain: Explain
) -> None:
    [right] = peers_logging(perfect["read"], 152, "coordinator")
    other = next(peer for peer in outsiders("read", perfect["read"]) if peer != right)
    lines = changed(perfect["read"], f" {right}.0.0.0:0", f" {other}.0.0.0:0", "[152]")
    text = causes(explain("read", lines)["strict.read.coordinator"])
    assert f"to peer {right}, so that peer is the coordinator" in text
    assert f"But the coordinator's result was logged by peer {other}" in text


def test_answer_from_a_failed_replica_is_diagnosed(
    perfect: dict[str, Lines], explain: Explain
) -> None:
    lines = perfect["read"]
    [dead] = peers_logging(lines, 175, "Node failed")
    alive = peers_logging(lines, 276, "server")[0]
    lines = changed(lines, f" {alive}.0.0.0:0", f" {dead}.0.0.0:0", "[276]")
    text = causes(explain("read", lines)["strict.read.repair"])
    assert f"Peer {dead} answered step 3.2" in text
    assert "after it had failed: 'server: read success" in text


def test_replica_that_loses_a_stored_copy_is_diagnosed(
    perfect: dict[str, Lines], explain: Explain
) -> None:
    lines = perfect["read"]
    keeper = peers_logging(lines, 226, "server")[0]
    lines = changed(lines, "read success", "read fail", "[276]", f" {keeper}.0.0.0:0")
    text = causes(explain("read", lines)["strict.read.repair"])
    assert f"Peer {keeper} had stored the key earlier." in text


def test_read_from_a_peer_that_is_not_a_replica_is_diagnosed(
    perfect: dict[str, Lines], explain: Explain
) -> None:
    lines = perfect["read"]
    holder, other = peers_logging(lines, 151, "server")[0], outsiders("read", lines)[0]
    moved = changed(lines, f" {holder}.0.0.0:0", f" {other}.0.0.0:0", "[151]")
    text = causes(explain("read", moved)["strict.read.replicas"])
    assert f"Peer {other} answered step 1" in text
    moved = changed(moved, "read success", "read fail", "[151]", f" {other}.0.0.0:0")
    text = causes(explain("read", moved)["strict.read.replicas"])
    assert "clientRead and clientCreate choose the replicas differently" in text


def test_create_answered_by_four_replicas_is_diagnosed(
    perfect: dict[str, Lines], explain: Explain
) -> None:
    lines = perfect["create"]
    create = next(line for line in lines if "server: create success" in line)
    key = create.split("key=")[1].split(",")[0]
    stored = {x.split()[0] for x in lines if f"key={key}," in x and "server" in x}
    other = next(peer for i in range(1, 11) if (peer := f"{i}.0.0.0:0") not in stored)
    text = causes(explain("create", [*lines, f" {other} {create.split(' ', 2)[2]}"])["create.1"])
    assert re.search(
        rf"4 different replicas \(.*?\) answered the create of {key} at tick 100", text
    )
    assert "a key has only 3" in text

"""Defects that mark a whole log: each lost check names the defect, and none of its consequences."""

import re
from collections.abc import Callable

import pytest

from .conftest import (
    Explain,
    Lines,
    causes,
    changed,
    failed,
    key_of,
    member_line,
    peers_logging,
    survivors,
    without,
)

Edit = Callable[[Lines], Lines]
PEERS = range(1, 11)


def replace(pattern: str, new: str) -> Edit:
    return lambda lines: [re.sub(pattern, new, line) for line in lines]


def drop(pattern: str) -> Edit:
    return lambda lines: [line for line in lines if not re.search(pattern, line)]


def expire(age: int, observers: range = PEERS) -> Edit:
    """Return an edit after which members are removed only `age` ticks after their joins."""

    def edit(lines: Lines) -> Lines:
        joins = re.findall(r" (\d+)\S+ \[(\d+)\] Node (\d+)\S+ joined", "\n".join(lines))
        return without(lines, "removed") + [
            member_line(int(peer), int(tick) + age, int(member), "removed")
            for peer, tick, member in joins
            if peer != member and int(peer) in observers
        ]

    return edit


def join_only_earlier_peers(lines: Lines) -> Lines:
    pairs = [(peer, other) for peer in PEERS for other in PEERS if other < peer or peer == 1]
    return without(lines, "joined") + [
        member_line(peer, 3, other, "joined") for peer, other in pairs
    ]


def remove_in_every_tick(lines: Lines) -> Lines:
    again = [(peer, tick) for tick in (200, 201) for peer in survivors(lines)]
    return lines + [member_line(peer, tick, failed(lines)[0], "removed") for peer, tick in again]


def ask_only_oneself(lines: Lines) -> Lines:
    edited, coordinator = [], ""
    for line in changed(lines, "read success", "read fail"):
        coordinator = line.split()[0] if re.search("READ.*VALUE", line) else coordinator
        edited.append(re.sub(r"\S+(?=.*server: read)", coordinator, line, count=1))
    return without(edited, "invalidKey", "read fail")


def ask_two(lines: Lines) -> Lines:
    last = {line.split("key=")[1]: line for line in lines if "server:" in line}
    return [line for line in lines if line not in last.values()]


def skip_oneself(lines: Lines) -> Lines:
    own = {(x.split()[0], f"key={x.split()[5]},") for x in lines if "CREATE OP" in x}
    return [x for x in lines if "server:" not in x or (x.split()[0], x.split()[-2]) not in own]


def share_transactions(lines: Lines) -> Lines:
    last = {line.split()[0]: line for line in lines if "coordinator:" in line}
    return replace(r"transID=\d+", "transID=0")([*without(lines, "coordinator:"), *last.values()])


MEMBERSHIP = {
    "recvCallBack does not handle the JOINREQ": drop("joined|removed"),
    "logNodeAdd and logNodeRemove are not called": drop("joined|removed"),
    "the bytes of the address are in reverse order": replace(
        r"Node (\d+)\.0\.0\.0", r"Node 0.0.0.\1"
    ),
    "logNodeRemove are swapped": replace(r"(\S+)( \S+ Node )(\S+)( removed)", r"\3\2\1\4"),
    "gets the same address twice": replace(r"(\S+)( \S+ Node )\S+( removed)", r"\1\2\1\3"),
    "logNodeAdd when it handles a JOINREQ": drop(r"^ 1\..*joined"),
    "instead of writing the line yourself": replace(r"\.0\.0\.0(:0 removed)", r"\1"),
    "entries are never updated": expire(21),
    "remove live members all at once": lambda lines: replace(r"\b7\d\b", "90")(expire(70)(lines)),
    "the timeout is too short": expire(5),
    "no heartbeats reach the peer": expire(5),
    "does not set inGroup": expire(21, range(1, 2)),
    "member lists are not gossiped after the join": join_only_earlier_peers,
    "the entry is not erased": remove_in_every_tick,
}
STORE = {
    "MP1Node.cpp is not a working": ("create", drop("joined|server:|coordinator:")),
    "checkMessages does not handle and log the request": ("create", drop("server:|coordinator:")),
    "must pass true for isCoordinator": ("delete", replace("coordinator:", "server:")),
    "must pass false for isCoordinator": ("delete", replace("server:", "coordinator:")),
    "every replica must also call logDeleteSuccess": ("delete", drop("server:")),
    "log only the read operations that fail": ("read", drop("server: read success")),
    "logUpdateSuccess is called instead": ("read", replace("r: read success", "r: update success")),
    "a reply does not contain the key": ("create", replace(r"(coordinator.*key=)\w+", r"\1")),
    "sent as raw bytes": ("delete", replace(r"delete success(.*key=)\w+", r"delete fail\1?")),
    "seems to send the request only to itself": ("read", ask_only_oneself),
    "the same peer in the list that findNodes": ("create", replace(r"^ \d+(.*server)", r" 3\1")),
    "must go to all peers that findNodes returns": ("create", ask_two),
    "must also answer and log as a server": ("create", skip_oneself),
    "does not keep the key": ("delete", replace("delete success", "delete fail")),
    "its own transaction number": ("create", share_transactions),
    "stops waiting too early": (
        "create",
        replace(r"\[\d+\] coordinator: create success", "[101] coordinator: create fail"),
    ),
    "with the original Application.cpp": ("read", replace("Node failed", "STEP: Node failed")),
}
DEFECTS = {**{words: ("multifailure", edit) for words, edit in MEMBERSHIP.items()}, **STORE}


@pytest.mark.parametrize("words", DEFECTS)
def test_defect_of_a_whole_log_is_the_only_cause_reported(
    words: str, perfect: dict[str, Lines], explain: Explain
) -> None:
    test, edit = DEFECTS[words]
    lost = [check.explanation for check in explain(test, edit(perfect[test])).values()]
    reported = [cause for loss in lost if loss and loss.specific for cause in loss.causes]
    assert reported
    assert [cause for cause in reported if words not in cause] == []


def test_wrong_roles_are_not_blamed_for_official_points(
    perfect: dict[str, Lines], explain: Explain
) -> None:
    lines = changed(without(perfect["read"], "[235]"), "coordinator:", "server:")
    assert "needs a timeout" in causes(explain("read", lines)["read.3.1"])


def test_ring_that_keeps_removed_members_is_diagnosed(
    perfect: dict[str, Lines], explain: Explain
) -> None:
    lines = drop(r"\[27[67]\]")(perfect["read"])
    assert "keep removed members in the ring" in causes(explain("read", lines)["read.3.2"])


def test_ring_that_adds_a_failed_peer_again_is_diagnosed(
    perfect: dict[str, Lines], explain: Explain
) -> None:
    lines = drop(r"\[27[67]\]")(perfect["read"])
    back = member_line(peers_logging(lines, 275, "READ")[0], 270, failed(lines)[0], "joined")
    assert "brings removed peers back" in causes(explain("read", [*lines, back])["read.3.2"])


def test_fail_logged_in_every_tick_is_not_diagnosed_as_late(
    perfect: dict[str, Lines], explain: Explain
) -> None:
    [fail] = (line for line in perfect["read"] if "[235] coordinator" in line)
    lines = perfect["read"] + [fail.replace("235", str(tick)) for tick in range(236, 284)]
    assert causes(explain("read", lines)["read.3.1"]).endswith("and ignore later replies.")


def test_waiting_for_all_three_replicas_is_diagnosed(
    perfect: dict[str, Lines], explain: Explain
) -> None:
    lines = without(perfect["read"], "[177]")
    assert "only if all replicas succeed" in causes(explain("read", lines)["read.2"])


def test_replica_with_a_queue_backlog_is_diagnosed(
    perfect: dict[str, Lines], explain: Explain
) -> None:
    reply = next(line for line in perfect["read"] if "[276] server" in line)
    lines = [*without(perfect["read"], reply), reply.replace("276", "300")]
    assert "the whole queue in every tick" in causes(explain("read", lines)["read.4"])


def test_store_log_without_debug_lines_loses_no_checks(
    perfect: dict[str, Lines], explain: Explain
) -> None:
    assert explain("create", drop("Starting|Trying|@@time")(perfect["create"])) == {}


def test_timeout_scan_that_skips_an_entry_is_diagnosed(
    perfect: dict[str, Lines], explain: Explain
) -> None:
    lines = perfect["multifailure"]
    lines = without(lines, f"Node {failed(lines)[0]}.0.0.0:0 removed")
    assert "skips an entry" in causes(explain("multifailure", lines)["multi.accuracy"])


def test_value_garbled_by_replicas_is_diagnosed(
    perfect: dict[str, Lines], explain: Explain
) -> None:
    lines = changed(perfect["read"], "value=value", "value=", "read success")
    assert "stored or looked up incorrectly" in causes(explain("read", lines)["read.1"])


def test_removal_of_the_wrong_entry_is_diagnosed(
    perfect: dict[str, Lines], explain: Explain
) -> None:
    lines = perfect["multifailure"]
    wrong, right = (f"Node {peers(lines)[0]}.0.0.0:0 removed" for peers in (survivors, failed))
    own = f" {survivors(lines)[0]}.0.0.0:0 ["
    lines = changed(without(lines, own, right), right, wrong)
    assert "another entry's address" in causes(explain("multifailure", lines)["multi.accuracy"])


def test_timeout_that_logs_success_is_diagnosed(
    perfect: dict[str, Lines], explain: Explain
) -> None:
    late = replace(r"\[\d+\] coordinator: delete fail", "[170] coordinator: delete success")
    text = causes(explain("delete", late(perfect["delete"]))["delete.2"])
    assert "logs success when the operation times out" in text


def test_coordinator_querying_only_itself_is_diagnosed_even_if_it_has_the_first_key(
    perfect: dict[str, Lines], explain: Explain
) -> None:
    lines = changed(ask_only_oneself(perfect["read"]), "read fail", "read success", "[151]")
    [first], key = peers_logging(lines, 150, "READ"), key_of("read", lines)
    lines = replace(rf"^ \d+(.*server: create.*key={key})", rf" {first}\1")(lines)
    assert "send the request only to itself" in causes(explain("read", lines)["read.3.2"])


def test_a_missing_key_is_not_blamed_for_a_wrong_fail(
    perfect: dict[str, Lines], explain: Explain
) -> None:
    lines = replace(r"(coordinator: read) success(.*key=).*", r"\1 fail\2")(perfect["read"])
    assert "counted as negative" in causes(explain("read", lines)["read.2"])


def test_wrong_log_function_is_diagnosed_even_if_the_key_is_empty(
    perfect: dict[str, Lines], explain: Explain
) -> None:
    change = replace(r"coordinator: create(.*key=).*", r"coordinator: read\1, value=")
    lost = explain("create", change(perfect["create"]))["create.1"]
    assert "logReadSuccess is called instead of logCreateSuccess" in causes(lost)


def test_member_that_rejoins_rules_out_missing_heartbeats_as_a_cause(
    perfect: dict[str, Lines], explain: Explain
) -> None:
    lines = perfect["singlefailure"]
    peer, member, *_ = survivors(lines)
    flap = [member_line(peer, 11, member, "removed"), member_line(peer, 12, member, "joined")]
    text = causes(explain("singlefailure", lines + flap)["single.accuracy"])
    assert "the timeout is too short" in text
    assert "no heartbeats reach" not in text


def test_early_removals_do_not_hide_entries_that_are_never_erased(
    perfect: dict[str, Lines], explain: Explain
) -> None:
    lines = remove_in_every_tick(perfect["multifailure"])
    peer, member, *_ = survivors(lines)
    lines.append(member_line(peer, 11, member, "removed"))
    text = causes(explain("multifailure", lines)["multi.accuracy"])
    assert "the timeout is too short" in text
    assert "the entry is not erased" in text


def test_replies_with_the_key_in_place_of_the_value_are_diagnosed(
    perfect: dict[str, Lines], explain: Explain
) -> None:
    edit = replace(r"(coordinator: read) \w+(.*key=)(\w+).*", r"\1 success\2, value=\3")
    lost = explain("read", edit(perfect["read"]))
    assert "a reply does not contain the key" in causes(lost["read.2"])
    for step in "read.2", "read.3.1":
        assert "send the key instead of the value" in causes(lost[step])


@pytest.mark.parametrize(
    ("step", "right", "wrong", "words"),
    [
        ("update.2", "success", "fail", "It must log success"),
        ("update.3.1", "fail", "success", "It must log a failure"),
        ("delete.2", "fail", "success", "It must log a failure"),
    ],
)
def test_wrong_outcome_without_a_key_is_not_diagnosed_as_a_missing_result(
    step: str, right: str, wrong: str, words: str, perfect: dict[str, Lines], explain: Explain
) -> None:
    test = step.partition(".")[0]
    edit = replace(rf"(coordinator: {test}) {right}(.*key=)\w+", rf"\1 {wrong}\2")
    lines = without(
        edit(perfect[test]),
        "coordinator: update fail",
        f"key={key_of('update', perfect['update'])}",
    )
    text = causes(explain(test, lines)[step])
    assert words in text
    assert "logged no result" not in text
    assert "never logged" not in text

"""Each detector has one id and an input that triggers it, and is silent about a sound solution."""

import inspect
import pkgutil
import re
from collections.abc import Iterator
from importlib import import_module
from pathlib import Path

import pytest

import ringscope.grading.advice
from ringscope.checking.course.official import read_log
from ringscope.grading.advice import defects, explain, wording
from ringscope.grading.advice.detectors.registry import STAGES
from ringscope.grading.advice.detectors.stages import id_of
from ringscope.grading.advice.lost_check import LossCause, LostCheck
from ringscope.grading.dbg_log.course_log import CourseLog
from ringscope.grading.dbg_log.strict import grade_strict
from ringscope.grading.submissions.logs.official_grade import grade_official
from ringscope.simulation.scenario import COURSE_SCENARIOS

from .conftest import (
    Lines,
    changed,
    copy_line,
    failed,
    found_in_any_check,
    key_of,
    member_line,
    outsiders,
    peers_logging,
    survivors,
)
from .test_defects import DEFECTS, Edit, drop, replace

DETECTORS = {detector for stage in STAGES for detector in stage.detectors}
COPIES = Path(__file__).parent / "logs/copies/create.log"
SINGLE, MULTI = "singlefailure", "multifailure"


def both(first: Edit, second: Edit) -> Edit:
    return lambda lines: second(first(lines))


def add(line: str) -> Edit:
    return lambda lines: [*lines, line]


def about_the_failed(tick: int, what: str) -> Edit:
    return lambda lines: [*lines, member_line(survivors(lines)[0], tick, failed(lines)[0], what)]


def remove_a_survivor(lines: Lines) -> Lines:
    return [*lines, member_line(survivors(lines)[0], 150, survivors(lines)[1], "removed")]


def first(pattern: str, *new: Edit) -> Edit:
    """Return an edit that puts its `new` versions in the place of the first line with a pattern."""

    def edit(lines: Lines) -> Lines:
        at = next(i for i, line in enumerate(lines) if re.search(pattern, line))
        return [*lines[:at], *(change([lines[at]])[0] for change in new), *lines[at + 1 :]]

    return edit


def by_outsider(pattern: str, *new: Edit, keeps: bool = False) -> Edit:
    """Return an edit after which a peer that is no replica logs the first line with a pattern."""

    def edit(lines: Lines) -> Lines:
        moved = replace(r"^ \d+", f" {outsiders('read', lines)[0]}")
        return first(pattern, *[list] * keeps, *[both(moved, change) for change in new or [list]])(
            lines
        )

    return edit


def creates_by_the_coordinator(lines: Lines) -> Lines:
    """The replicas log the create of the key that is read with the address of its coordinator."""
    key = key_of("read", lines)
    coordinator = next(line for line in lines if f"KEY: {key}" in line).split()[0]
    return replace(rf"^ \S+(.*server: create.*key={key},)", rf" {coordinator}\1")(lines)


def copy_to_a_holder(test: str) -> Edit:
    """Return an edit after which a replica of the test's key logs its create again at tick 200."""

    def edit(lines: Lines) -> Lines:
        key = key_of(test, lines)
        creates = (line for line in lines if "server: create" in line and f"key={key}," in line)
        alive = next(line for line in creates if int(line.split(".")[0]) in survivors(lines))
        copy = copy_line(int(alive.split(".")[0]), key, alive.partition("value=")[2])
        return first(r"\[225\]", lambda _: [copy], list)(lines)

    return edit


def one_replica_twice(lines: Lines) -> Lines:
    first_line, other, _ = (
        line for line in lines if "server: create" in line and "transID=1," in line
    )
    return changed(lines, other, first_line)


def reply_with_another_key(lines: Lines) -> Lines:
    keys = [line.partition("key=")[2] for line in lines if "server: delete success" in line]
    other = next(key for key in keys if key != keys[0])
    return first("server: delete success", replace(keys[0], other))(lines)


def remove_a_replica(lines: Lines) -> Lines:
    peer, other = peers_logging(lines, 276, "server")[:2]
    return [*drop(rf"^ {other}\..*\[276\]")(lines), member_line(peer, 250, other, "removed")]


def reply_after_failure(lines: Lines) -> Lines:
    return first(r"\[276\]", replace(r"^ \d+", f" {failed(lines)[0]}"))(lines)


def replies_by_the_coordinator(lines: Lines) -> Lines:
    return replace(r"^ \d+(.*\[276\])", rf" {peers_logging(lines, 275, 'READ')[0]}\1")(lines)


def reply_in_the_next_step(lines: Lines) -> Lines:
    reply = next(line for line in lines if "[276] server" in line)
    return [*first(r"\[276\] server")(lines), reply.replace("276", "300")]


def add_the_failed_before_its_removal(lines: Lines) -> Lines:
    joined = about_the_failed(105, "joined")(lines)[-1]
    return first("Node failed", list, lambda _: [joined])(lines)


FAILS, SUCCEEDS = replace("success", "fail"), replace(" fail", " success")
#: By the id of a detector: a scenario, and an edit of its sound log that triggers the detector.
#: Grades contain these ids, so none may be renamed.
IN_LOGS: dict[str, tuple[str, Edit]] = {
    "changed-driver": DEFECTS["with the original Application.cpp"],
    "nothing-logged": (SINGLE, drop("")),
    "aborted": (SINGLE, lambda x: [*x[:60], " 1.0.0.0:0 [9] Unable to join self to group."]),
    "stopped": (SINGLE, lambda lines: lines[:60]),
    "not-utf8": ("read", replace(r"(\[276\] server.*)", "\\1\udc9d")),
    "no-group": DEFECTS["recvCallBack does not handle the JOINREQ"],
    "short-addresses": DEFECTS["instead of writing the line yourself"],
    "unknown-members": DEFECTS["the bytes of the address are in reverse order"],
    "swapped-addresses": DEFECTS["logNodeRemove are swapped"],
    "self-removals": DEFECTS["gets the same address twice"],
    "never-in-group": DEFECTS["does not set inGroup"],
    "only-first-members": DEFECTS["member lists are not gossiped after the join"],
    "short-timeout": DEFECTS["the timeout is too short"],
    "never-renewed": DEFECTS["entries are never updated"],
    "never-erased": DEFECTS["the entry is not erased"],
    "other-number-of-peers": (SINGLE, drop(r"10\.0\.0\.0")),
    "lost-beginning": (SINGLE, drop(r"\[[012]\]")),
    "no-joins": (SINGLE, drop("joined")),
    "unnamed-observers": (SINGLE, replace(r"^ 4\S+(.*joined)", r"\1")),
    "peers-without-members": DEFECTS["logNodeAdd when it handles a JOINREQ"],
    "missing-pairs": (SINGLE, drop(r"^ 4\..*Node 7\S+ joined")),
    "late-joins": (SINGLE, replace(r"^( 4\S+) \S+( Node 7\S+ joined)", r"\1 [101]\2")),
    "debug-joins": (SINGLE, both(drop(r"^ 4\..*Node [67]\S+ joined"),
                                 add(" 4.0.0.0:0 [20] more have joined"))),
    "no-failure": (SINGLE, drop("Node failed")),
    "many-failures": (SINGLE, first("Node failed", list, replace(r"^ \d+", " 1"))),
    "no-removals": (MULTI, drop("removed")),
    "late-removals": (SINGLE, first("removed", replace(r"\[\d+\]", "[600]"))),
    "added-again": (SINGLE, about_the_failed(150, "joined")),
    "early-removals": (SINGLE, about_the_failed(60, "removed")),
    "false-removals": (SINGLE, remove_a_survivor),
    "debug-removals": (SINGLE, add(" 3.0.0.0:0 [300] stale entry removed")),
    "removed-twice": (SINGLE, about_the_failed(170, "removed")),
    "added-twice": (SINGLE, add_the_failed_before_its_removal),
    "uneven-removals": (MULTI, first("removed")),
    "lines-after-failure": (SINGLE, lambda x: [*x, member_line(failed(x)[0], 130, 1, "joined")]),
    "unnoticed": (SINGLE, first("removed")),
    "too-few-operations": ("read", drop(r"\[28\d\]")),
    "too-many-operations": ("read", first(r"\[150\] READ", replace("150", "140"), list)),
    "sorted-as-text": ("read", replace(r"\[150\] READ", "[90] READ")),
    "misread-times": ("read", lambda lines: changed(lines, key_of("read", lines), "a150b")),
    "no-answers": DEFECTS["checkMessages does not handle and log the request"],
    "other-kind": DEFECTS["logUpdateSuccess is called instead"],
    "keyless-fail": ("read", replace(r"(coordinator: read) success(.*key=).*", r"\1 fail\2")),
    "other-key": DEFECTS["sent as raw bytes"],
    "wrong-role": DEFECTS["must pass true for isCoordinator"],
    "silent-replicas": DEFECTS["every replica must also call logDeleteSuccess"],
    "asks-itself": DEFECTS["seems to send the request only to itself"],
    "asks-one-replica": DEFECTS["the same peer in the list that findNodes"],
    "asks-replica-twice": ("create", one_replica_twice),
    "asks-too-few": DEFECTS["must go to all peers that findNodes returns"],
    "mixed-up-keys": ("delete", reply_with_another_key),
    "asks-other-peers": ("read", by_outsider(r"\[151\] server", FAILS)),
    "stores-nothing": DEFECTS["does not keep the key"],
    "shared-transactions": DEFECTS["its own transaction number"],
    "no-operations": ("delete", drop("(?i)delete")),
    "never-created": ("read", drop("create success")),
    "redundant-copies": ("read", copy_to_a_holder("read")),
    "stale-copies": ("update", copy_to_a_holder("update")),
    "misaddressed-creates": ("read", creates_by_the_coordinator),
    "copies-as-answers": ("create", lambda _: COPIES.read_text("utf-8").splitlines()),
    "repeated-answers": ("read", first(r"\[152\] coordinator", list, list)),
    "slow-replica": ("read", reply_in_the_next_step),
    "success-without-quorum": ("read", first(r"\[235\]", SUCCEEDS)),
    "quorum-survives": ("read", both(by_outsider(r"\[226\] server", keeps=True),
                                     first(r"\[235\]", SUCCEEDS))),
    "wrong-result-of-other-key": ("delete", replace(r"(tor: delete) fail(.*key=)\w+",
                                                    r"\1 success\2")),
    "no-timeout": ("read", drop(r"\[235\]")),
    "different-rings": ("read", remove_a_replica),
    "stale-ring": ("read", drop(r"\[27[67]\]")),
    "unanswered": ("read", drop(r"\[15[12]\]")),
    "wrong-address": ("read", replies_by_the_coordinator),
    "replies-after-failure": ("read", reply_after_failure),
    "success-for-nothing": ("delete", replace("server: delete fail", "server: delete success")),
    "success-of-invalid": ("delete", replace("tor: delete fail", "tor: delete success")),
    "wrong-value": ("read", replace(r"(read success.*value=)value", r"\1")),
    "late-answer": ("read", replace(r"\[177\]", "[225]")),
    "earlier-answer": ("read", replace(r"\[277\]", "[285]")),
    "honest-fails": ("read", by_outsider(r"\[226\] server", FAILS, keeps=True)),
    "early-repair": ("read", by_outsider(r"\[176\] server", keeps=True)),
    "lacking-replicas": ("read", first(r"\[276\] server", FAILS)),
    "success-too-soon": ("read", replace(r"\[152\]", "[150]")),
    "wrong-failure": DEFECTS["stops waiting too early"],
    "wrong-coordinator": ("read", by_outsider(r"\[152\] coordinator")),
    "other-replicas": ("read", by_outsider(r"\[151\] server")),
    "silent-coordinator": ("read", drop(r"\[177\]")),
    "missing-replicas": ("delete", first("server: delete success")),
    "few-refusals": ("delete", drop("server: delete fail")),
    "debug-lines": ("create", add(" 1.0.0.0:0 [600] DEBUG: Create Success rate 100 percent")),
    "results-without-request": ("create", add(copy_line(3, "abc", "v"))),
}  # fmt: skip
#: The tests of these need a live run, and so are slow: `test_standing`, and those in `cpp`.
LIVE = {"heartbeat", "operation"}
#: What only the course's C++ has.
CPP_NAMES = re.compile(
    r"\b([a-z]+[A-Z]\w+|MP[12]Node|JOINRE[QP]|READREPLY|EmulNet|Message|logger|does not run)\b"
)


def test_each_detector_has_a_unique_id_and_a_test_input() -> None:
    assert sorted(map(id_of, DETECTORS)) == sorted({*IN_LOGS, *LIVE})


def test_no_detector_is_missing_in_the_registry() -> None:
    package = ringscope.grading.advice
    modules = pkgutil.walk_packages(package.__path__, f"{package.__name__}.")
    written = {
        function
        for module in modules
        for _, function in inspect.getmembers(import_module(module.name), inspect.isfunction)
        if function.__annotations__.get("return") == Iterator[LossCause]
    }
    assert {function.__name__ for function in written - DETECTORS} == {"misread_lines"}


def test_each_defect_has_a_unique_id_and_title() -> None:
    known = [defect for defect in vars(defects).values() if isinstance(defect, defects.Defect)]
    assert (
        len({defect.id for defect in known})
        == len({defect.title for defect in known})
        == len(known)
    )


@pytest.mark.parametrize("detector", IN_LOGS)
def test_detector_fires_on_its_input_and_marks_reasons_that_are_specific_to_cpp(
    detector, perfect, scenarios
) -> None:
    name, edit = IN_LOGS[detector]
    log = CourseLog(name, read_log("\n".join(edit(perfect[name]))))
    checks = [*grade_official(log, scenarios[name]).checks, *grade_strict(log).checks]
    lost = [LostCheck.of(log, check, wording.PYTHON_NAMES) for check in checks if not check.passed]
    found = [loss for check in lost for loss in explain._find_causes(check, None)]
    assert detector in {loss.detector for loss in found}
    reasons = {reason for loss in found for reason in loss.cause.reasons}
    assert {reason for reason in reasons if CPP_NAMES.search(reason)} == {
        reason for reason in reasons if isinstance(reason, wording.OfCpp)
    }


@pytest.mark.parametrize("name", COURSE_SCENARIOS)
def test_no_detector_fires_on_a_correct_log(name, perfect, scenarios) -> None:
    log = CourseLog(name, read_log("\n".join(perfect[name])))
    assert found_in_any_check(log, scenarios[name]) == set()

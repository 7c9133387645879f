"""Causes in the log of a store test as a whole."""

import re

import pytest

from .conftest import (
    STEP_TESTS,
    Explain,
    Lines,
    causes,
    copy_line,
    key_of,
    outsiders,
    peers_logging,
    without,
)


@pytest.mark.parametrize("name", STEP_TESTS)
def test_store_program_that_stops_before_all_operations_is_diagnosed(
    name: str, perfect: dict[str, Lines], explain: Explain
) -> None:
    at = next(i for i, line in enumerate(perfect[name]) if "[225]" in line)
    checks = explain(name, perfect[name][:at])
    for check in "2", "3.1", "5":
        text = causes(checks[f"{name}.{check}"])
        assert "Your program stopped at tick" in text
        assert f"before the {name} operation at tick 225" in text
    text = causes(checks[f"{name}.2"])
    assert "Only 2 of the six" in text
    assert "The grader needs all six" in text


def test_log_of_the_wrong_scenario_is_diagnosed(
    perfect: dict[str, Lines], explain: Explain
) -> None:
    text = causes(explain("read", perfect["update"])["read.1"])
    assert text == "The log has no read operations; it has only create and update operations."


def test_results_without_a_client_operation_are_diagnosed(
    perfect: dict[str, Lines], explain: Explain
) -> None:
    copy = " 3.0.0.0:0 [400] server: create success at time 400, transID=-1, key=abc, value=v"
    for check in explain("create", [*perfect["create"], copy]).values():
        assert (
            "1 line about create operations does not belong to any operation "
            "that a client requested" in causes(check)
        )
        assert check.tick == 400


def test_redundant_copies_are_diagnosed(perfect: dict[str, Lines], explain: Explain) -> None:
    lines, key = perfect["read"], key_of("read", perfect["read"])
    holder = peers_logging(lines, 226, "server")[0]
    where = next(i for i, line in enumerate(lines) if "[225]" in line)
    copy = (
        f" {holder}.0.0.0:0 [200] server: create success at time 200, transID=9, key={key}, value=v"
    )
    text = causes(
        explain("read", [*lines[:where], copy, *lines[where:]])["strict.read.stabilisation"]
    )
    assert "Copies logged after the failures: 1. Of these, 1 was not needed" in text
    assert f"Peer {holder} logged the first unnecessary copy at tick 200" in text


def test_stabilisation_that_copies_a_stale_value_is_diagnosed(
    perfect: dict[str, Lines], explain: Explain
) -> None:
    lines, key = perfect["update"], key_of("update", perfect["update"])
    old = next(x for x in lines if f"KEY: {key} " in x).split()[7]
    where = next(i for i, line in enumerate(lines) if "[225]" in line)
    peer = outsiders("update", lines)[0]
    copy = copy_line(peer, key, old)
    checks = explain("update", [*lines[:where], copy, *lines[where:]])
    text = causes(checks["strict.update.stored"])
    assert f"Peer {peer} stored or read '{old}' for key {key} after the key" in text
    assert "This first happened at tick 200" in text
    assert "stabilisation copies its old value" in text


def test_key_that_was_never_stored_is_diagnosed(
    perfect: dict[str, Lines], explain: Explain
) -> None:
    lines = without(perfect["read"], "create success")
    text = causes(explain("read", lines)["strict.read.replicas"])
    assert f"No replica ever logged that it stored key {key_of('read', lines)}" in text


@pytest.mark.slow
def test_key_that_the_grader_mistakes_for_a_tick_is_diagnosed(
    perfect: dict[str, Lines], explain: Explain
) -> None:
    lines = perfect["read"]
    checks = explain("read", [x.replace(key_of("read", lines), "a150b") for x in lines])
    assert "strict.read.value" not in checks
    text = causes(checks["read.1"])
    assert "searches the log for the operation's tick, 150. But these digits" in text
    assert "run the test again" in text


def test_ticks_that_the_grader_sorts_as_text_are_diagnosed(
    perfect: dict[str, Lines], explain: Explain
) -> None:
    def earlier(match: re.Match[str]) -> str:
        return f"{match[1]}{max(0, int(match[2]) - 60)}"

    lines = [
        x if "@@" in x else re.sub(r"(\[|time:? |time=)(\d+)", earlier, x) for x in perfect["read"]
    ]
    text = causes(explain("read", lines)["read.2"])
    assert "The grader sorts the ticks of the operations as text" in text
    assert (
        "90, 115, 165, 215, 225 and 225 in the wrong order: 115, 165, 215, 225, 225 and 90" in text
    )


def test_debug_output_counted_as_a_create_is_diagnosed(
    perfect: dict[str, Lines], explain: Explain
) -> None:
    note = " 1.0.0.0:0 [600] DEBUG: Create Success rate 100 percent"
    checks = explain("create", [*perfect["create"], note])
    assert list(checks) == ["create.1"]
    text = causes(checks["create.1"])
    assert "1 line contains the words 'create success' but does not report a real record" in text


def test_too_many_operations_are_diagnosed(perfect: dict[str, Lines], explain: Explain) -> None:
    lines = perfect["read"]
    more = next(line for line in lines if "[150] READ" in line).replace("150", "140")
    where = next(i for i, line in enumerate(lines) if "[150]" in line)
    text = causes(explain("read", [*lines[:where], more, *lines[where:]])["read.1"])
    assert "counts 7 lines as read operations, but expects six" in text


def test_creates_logged_with_the_coordinators_address_are_diagnosed(
    perfect: dict[str, Lines], explain: Explain
) -> None:
    key = key_of("read", perfect["read"])
    coordinator = next(x for x in perfect["read"] if f"KEY: {key}" in x).split()[0]
    pattern = re.compile(rf"^ \S+(.*server: create success.*key={key},)")
    lines = [pattern.sub(rf" {coordinator}\1", x) for x in perfect["read"]]
    text = causes(explain("read", lines)["strict.read.replicas"])
    assert text.startswith(f"The log does not show which peers stored {key}. All 'server' lines")

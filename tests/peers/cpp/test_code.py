"""The facts about a solution that come from its text, or from questions to its program."""

from pathlib import Path
from types import SimpleNamespace
from unittest.mock import Mock

import pytest
from tests.peers.cpp.conftest import sources_of

from ringscope.peers.cpp import code, wire
from ringscope.peers.cpp.code import CppCode, SolutionPositions
from ringscope.peers.ranges import FULL_CIRCLE
from ringscope.simulation.scenario import ScenarioError

MP1 = {"MP1Node.cpp": "enum MsgTypes { A, B, DUMMYLASTMSGTYPE }; f(B, DUMMYLASTMSGTYPE); // A"}
MP2 = {"MP2Node.cpp": "enum MessageType { CREATE, READ }; g(READ);"}
EIGHTH = FULL_CIRCLE // 8


@pytest.fixture
def ask(monkeypatch):
    """A program whose hash is the number in a text, on a ring of size 8. It crashes at others."""

    def answer(program, calls):
        texts = [wire.text_of(arguments[0]) for *_, arguments in calls]
        return [[int(text), 8] for text in texts if text.isdecimal()]

    built = SimpleNamespace(program=Path(__file__), flags={**MP1, **MP2})
    monkeypatch.setattr(code, "build", lambda *_: built)
    monkeypatch.setattr(code, "ask", Mock(side_effect=answer))
    monkeypatch.setattr("ringscope.peers.python.loading.code.LOADED", {})
    return code.ask


def solution(files):
    return CppCode("mine@0", sources_of(files))


@pytest.mark.parametrize(
    ("files", "has_mp1", "has_store", "kinds"),
    [
        (MP1, True, False, (["B", "MP1"], [])),
        (MP2, False, True, (["MP1"], ["READ", "MP2"])),
        (MP1 | MP2, True, True, (["B", "MP1"], ["READ", "MP2"])),
    ],
)
def test_the_files_decide_the_operations_and_the_used_kinds(ask, files, has_mp1, has_store, kinds):
    mine = solution(files)
    assert (mine.has_mp1, mine.kinds) == (has_mp1, kinds)
    assert bool(mine.operations) == ("CREATE" in mine.scenario) == has_store
    features = mine.features
    assert (features.uses_ring, features.uses_disk) == (has_store, False)
    assert (features.keeps_members, features.uses_members) == (True, True)
    mine.prepare(["1"])
    assert ask.called == has_store


@pytest.mark.parametrize(
    ("text", "logs_members"),
    [("log->logNodeAdd(); l.logNodeRemove();", True), ("l.logNodeAdd(); // .logNodeRemove", False)],
)
def test_the_log_defines_the_members_only_if_it_has_joins_and_removals(ask, text, logs_members):
    assert solution({"MP1Node.cpp": text}).logs_members == logs_members


def test_each_network_has_the_layouts_of_its_own_file(ask, monkeypatch):
    monkeypatch.setattr(code, "message_layouts", lambda _, unit, flags, kinds: [unit, *kinds])
    mine = solution(MP1 | MP2)
    assert mine.layouts(wire.MP1) == ["MP1Node.cpp", "B"]
    assert mine.layouts(wire.MP2) == ["MP2Node.cpp", "READ"]


def test_a_built_in_membership_is_refused_only_if_the_program_says_so(ask):
    ask.side_effect = [[[1]], [], [[0]]]
    solution(MP2).check_takes_members()
    solution(MP2).check_takes_members()
    with pytest.raises(ScenarioError, match="memberList"):
        solution(MP2).check_takes_members()
    ask.assert_called_with(Path(__file__), [(wire.CAN_TAKE_MEMBERS, 1, 0, ())], wire.WITHOUT_MP1)


def test_positions_of_peers_are_scaled_to_the_full_ring_and_computed_in_batches(ask):
    positions = solution(MP2).positions
    of_peer, _ = positions
    assert [of_peer(peer, 1) for peer in (11, 1, 255)] == [(n * EIGHTH,) for n in (3, 1, 7)]
    assert ask.call_count == 1
    assert (of_peer(258, 1), ask.call_count) == ((2 * EIGHTH,), 2)
    assert ask.call_args.args[1][0] == (wire.PLACE_PEER, 1, 0, [b"256\0"])


def test_each_key_is_asked_for_once_and_gets_position_0_after_a_crash(ask):
    positions = SolutionPositions(Path)
    assert positions.of_key("2") == 2 * EIGHTH
    positions.prepare(["2", "3", "3", "crash"])
    assert ask.call_args.args[1] == [(wire.PLACE_KEY, 1, 0, [key]) for key in (b"3\0", b"crash\0")]
    assert (positions.of_key("3"), positions.of_key("crash"), ask.call_count) == (3 * EIGHTH, 0, 2)


@pytest.mark.parametrize(("known", "asked"), [(8, 1), (9, 2)])
def test_too_many_keys_are_forgotten(ask, monkeypatch, known, asked):
    monkeypatch.setattr(code, "CACHED_KEYS", 1)
    positions = SolutionPositions(Path)
    positions.prepare(list(map(str, range(known))))
    positions.prepare(["1", "20"])
    assert len(ask.call_args.args[1]) == asked
    positions.of_key("2")
    assert ask.call_count == 1 + asked

"""The records in a reply of the C++ driver are matched with their calls and messages."""

import pytest

from ringscope.peers.cpp import wire
from ringscope.peers.cpp.messages import CppMessage
from ringscope.peers.cpp.reply import find_answer, only_crashes, payloads_of, split_reply

pytestmark = pytest.mark.posix("C++")

NO_MESSAGE = -1
PRINTED = [wire.PRINTED, b"hello"]
CRASHED = [wire.CRASHED, b"aborts", []]


def envelope_to_peer_2(payload, transaction):
    return 1, 2, CppMessage(None, wire.MP2, payload, b"", transaction)


def test_a_report_has_the_message_that_was_sent_to_the_driver_at_its_place():
    inbox = [envelope_to_peer_2(b"a", transaction=7), envelope_to_peer_2(b"b", transaction=8)]
    assert payloads_of(inbox) == [b"b", b"a"]
    calls = [(wire.CHECK_MESSAGES, 2, 60, ())]
    records = [[wire.CALL, 0, 0], PRINTED, CRASHED, [wire.CALL, 0, 1]]
    first, second = split_reply(0, records, calls, {2: inbox}, operations={})
    assert (first.handled, first.transaction, first.records) == (inbox[1], 8, [PRINTED, CRASHED])
    assert (second.handled, second.transaction, second.records) == (inbox[0], 7, [])


def test_a_call_without_a_message_belongs_only_to_the_operation_that_it_starts():
    calls = [(wire.CHECK_MESSAGES, 2, 60, ()), (wire.CLIENT_READ, 3, 60, ())]
    records = [[wire.CALL, 0, NO_MESSAGE], [wire.CALL, 1, NO_MESSAGE]]
    loop, read = split_reply(0, records, calls, {}, operations={1: 9})
    assert (loop.step, loop.peer, loop.transaction) == (wire.CHECK_MESSAGES, 2, 0)
    assert (read.step, read.peer, read.transaction) == (wire.CLIENT_READ, 3, 9)


def test_a_crash_stays_with_its_call_when_other_records_are_dropped():
    call = [wire.CALL, 0, NO_MESSAGE]
    assert only_crashes([call, PRINTED, CRASHED]) == [call, CRASHED]


def test_the_answer_is_found_among_other_records():
    assert find_answer([PRINTED, [wire.ANSWER, [1, 2, 3]]]) == [1, 2, 3]
    assert find_answer([PRINTED, CRASHED]) is None

"""Which copies count as lost with their peer, and which new copies count as their repair."""

import pytest
from tests.checking.audit.made_up import events_of, operation, stored, timeout, written

from ringscope.checking.audit.copies import RepairCounter
from ringscope.events import CopyDropped

CRASH = "AT 20 FAIL 2"


def repaired(tick, *peers, cause="stabilisation"):
    return stored(tick, "green", peers, cause=cause)


@pytest.mark.parametrize(
    ("parts", "losses", "restored", "short"),
    [
        ([], set(), {}, 0),
        (["AT 20 FAIL 1"], set(), {}, 0),
        ([CRASH], {20}, {}, 1),
        (["AT 20 LEAVE 2"], {22}, {}, 1),
        ([repaired(15, 5), CRASH], set(), {}, 0),
        ([[CopyDropped(20, 2, "tea")], repaired(30, 5)], set(), {}, 0),
        ([stored(20, None, [2])], set(), {}, 1),
        ([CRASH, repaired(30, 5)], {20}, {20: 1}, 0),
        ([CRASH, repaired(30, 3)], {20}, {}, 1),
        ([CRASH, repaired(30, 5, 1)], {20}, {20: 1}, 0),
        ([CRASH, "AT 25 FAIL 3", repaired(30, 5)], {20, 25}, {20: 1}, 1),
        ([CRASH, "AT 25 FAIL 3", repaired(30, 5, 1)], {20, 25}, {20: 1, 25: 1}, 0),
        ([CRASH, "AT 30 RESTART 2 KEEP", repaired(30, 2)], {20}, {}, 0),
        ([CRASH, "AT 30 RESTART 2 KEEP", repaired(31, 2)], {20}, {20: 1}, 0),
        ([CRASH, "AT 30 RESTART 2", repaired(30, 2)], {20}, {20: 1}, 0),
        ([CRASH, written(30, peers=[5], kind="update")], {20}, {}, 0),
        ([CRASH, operation(29, "update"), repaired(30, 5)], {20}, {20: 1}, 0),
        ([CRASH, operation(18, "update"), repaired(30, 5, cause="write")], {20}, {}, 0),
        ([CRASH, operation(17, "update"), repaired(30, 5, cause="write")], {20}, {20: 1}, 0),
        ([CRASH, operation(29, "read"), repaired(30, 5, cause="write")], {20}, {20: 1}, 0),
        ([CRASH, timeout(25, "delete"), repaired(30, 5)], {20}, {}, 0),
        ([CRASH, timeout(25, "delete")], {20}, {}, 0),
        ([timeout(20, "create", key="jam")], set(), {}, 0),
        ([operation(20, "create", key="jam")], set(), {}, 1),
    ],
)
def test_lost_copy_is_restored_only_by_the_store_itself(parts, losses, restored, short):
    counter = RepairCounter(3)
    assert not counter.has_copies
    for event in events_of(written(10), *parts):
        counter.on_event(event)
    assert counter.has_copies
    assert (counter.loss_ticks, counter.restored) == (losses, restored)
    assert counter.count_short_keys() == short

"""What counts as an outage, and for which missing peers the store may wait after one."""

import pytest
from tests.checking.properties.scripts import events_of, new_context, store, update_context

from ringscope.checking.properties.outages import Outages
from ringscope.events import OperationEnded, OperationStarted, TickEnded

HANDOVER_TICKS = 45


def outages_after(script, peers=4, rules=10, is_formed=True):
    """An operation that ends shows that the store works. One in tick 5 begins the founding."""
    scenario = store(peers, ticks=160, settings=f"RULES: {rules}")
    context = new_context(scenario)
    outages = Outages(context, lambda since, tick, peers: since + HANDOVER_TICKS <= tick)
    for event in events_of(script, scenario, is_formed=is_formed):
        update_context(context, event)
        outages.on_event(event)
        if isinstance(event, OperationStarted) and event.tick == 5:
            outages.on_founding(event.tick)
        elif isinstance(event, OperationEnded):
            outages.on_recovery()
        elif isinstance(event, TickEnded):
            outages.follow_founding(event.tick)
    return outages


@pytest.mark.parametrize(
    ("script", "peers", "has_happened"),
    [
        ("10 crash 1,2,3", 4, False),
        ("10 crash 1,2,3,4", 4, True),
        ("10 crash 1,2,3,4; 20 restart 1,2,3,4; 90-92 read k", 4, False),
        # A peer that has just started does not know the group yet.
        ("10 start 5; 54 crash 1,2,3,4", 4, True),
        ("10 start 5; 55 crash 1,2,3,4", 4, False),
        # Fewer peers than a quorum may not know what a new peer has done.
        ("10 start 2; 54 crash 2", 1, True),
        ("10 start 2; 55 crash 2", 1, False),
        ("10 start 3; 20 crash 3", 2, False),
        ("10 start 2,3; 20 crash 3", 1, True),
        # In a young group, the three crashed peers may have been its only founders.
        ("5- read k; 49 crash 1,2,3", 4, True),
        ("5- read k; 50 crash 1,2,3", 4, False),
        ("5- read k; 49 crash 1,2", 4, False),
        ("5-7 read k; 49 crash 1,2,3", 4, False),
    ],
)
def test_outage_has_happened_if_no_remaining_peer_is_sure_to_know_the_group(
    script, peers, has_happened
):
    outages = outages_after(script, peers)
    assert outages.has_happened == has_happened
    assert outages.has_doubts or not has_happened


FORGOTTEN = "10 crash 4; 11 do FORGET 4"
SERVED = "70-72 read k"
ALL_RETURN = "150 crash 1,2,3; 155 restart 1,2,3"
ONE_MISSING = "150 crash 1,2,3; 155 restart 1,2"


@pytest.mark.parametrize(
    ("script", "options", "may_wait"),
    [
        (f"{FORGOTTEN}; {ONE_MISSING}", {}, True),
        (f"{FORGOTTEN}; {ALL_RETURN}", {}, False),
        (f"{FORGOTTEN}; {SERVED}; {ONE_MISSING}", {}, False),
        (f"{FORGOTTEN}; 20 crash 3; {SERVED}; 80 restart 3; {ONE_MISSING}", {}, True),
        # A peer that stops during its hand-over may have the only copy of a forgotten peer's key.
        (f"{FORGOTTEN}; {SERVED}; 100 start 5; 144 crash 5; {ALL_RETURN}", {}, True),
        (f"{FORGOTTEN}; {SERVED}; 100 start 5; 145 crash 5; {ALL_RETURN}", {}, False),
        (f"{FORGOTTEN}; {SERVED}; 100 start 5; 144 crash 5; {ALL_RETURN}", {"rules": 8}, False),
        (f"100 start 4; 144 crash 4; {ALL_RETURN}", {"peers": 3}, False),
        # A peer that returns after leaving has no record of what it did.
        (f"10 left 3; {SERVED}; 80 start 3; 150 crash 1,2,3; 155 restart 1,3", {"peers": 3}, True),
        (f"10 left 3; {SERVED}; 80 start 4; 150 crash 1,2,4; 155 restart 1,4", {"peers": 3}, False),
        # A group that was smaller than a quorum has too few copies.
        ("10 start 2; 150 crash 1,2; 155 restart 1", {"peers": 1}, True),
        (f"10 start 3; {ONE_MISSING}", {"peers": 2}, False),
        # Under rules 9, a peer without a disk is admitted only by a quorum of witnesses.
        ("10 crash 3,4; 11 start 3; 55 crash 2", {"rules": 9}, True),
        ("10 crash 3,4; 11 start 3; 56 crash 2", {"rules": 9}, False),
        ("10 crash 3,4; 11 start 3; 30-32 read k; 55 crash 2", {"rules": 9}, False),
        ("10 crash 2,3,4; 11 start 2,3; 100 crash 3", {"rules": 9}, True),
    ],
)
def test_store_may_wait_if_the_missing_peers_can_have_the_only_copy(script, options, may_wait):
    assert outages_after(script, **options).may_wait == may_wait


@pytest.mark.parametrize(
    ("script", "started"),
    [
        ("0 start 1,2,3,4; 9 list 1 2,3; 12 list 2,3 1", 12),
        ("0 start 1,2,3,4; 9 list 2,3 1; 12 list 1 2,3", 12),
        ("0 boot 1; 0 start 2,3,4; 9 list 2,3,4 2,3,4", 9),
        ("0 start 1,2,3,4; 9 list 1,2 1,2; 12 crash 3,4", 12),
        ("0 start 1,2,3,4; 9 list 1,2 1,2", 25),  # T_CLEANUP is 20.
    ],
)
def test_store_starts_when_three_founders_list_each_other_or_after_t_cleanup(script, started):
    outages = outages_after(f"{script}; 5- read k", is_formed=False)
    assert [outages.awaited_founders(tick) for tick in (started - 1, started)] == [True, False]


@pytest.mark.parametrize(("crashed", "has_happened"), [("1", False), ("1,2", True)])
def test_crash_of_all_founders_is_an_outage_even_if_they_are_few(crashed, has_happened):
    script = f"0 start 1,2,3,4; 0 list 1,2 1,2; 5- read k; 30 crash {crashed}"
    assert outages_after(script, is_formed=False).has_happened == has_happened


@pytest.mark.parametrize(
    ("script", "has_doubts"),
    [
        ("10 crash 4; 20 restart 4", False),
        ("10 crash 4; 20 start 4", True),
        ("10 left 4", True),
        (f"10 crash 4; 20 start 4; {SERVED}", False),
    ],
)
def test_lost_disk_or_departure_stays_on_record_until_the_store_works(script, has_doubts):
    outages = outages_after(script)
    assert outages.has_doubts == has_doubts
    assert not outages.awaited_founders(0)

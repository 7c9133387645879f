"""When the store may wait for peers that are down: each limit from just inside and just outside."""

import pytest
from tests.checking.history.verdicts import verdicts

from ringscope.peers.store.coordinator import Coordinator


def down(tick, *peers):
    return "; ".join(f"{tick} FAIL {peer}" for peer in peers)


def back(tick, *peers, disk="KEEP"):
    return "; ".join(f"{tick} RESTART {peer} {disk}" for peer in peers)


OUTAGE = down(150, 1, 2, 3, 4, 5)
#: Peer 4 is missing, which alone is no quorum.
ONE_MISSING = f"{down(150, 1, 2, 3, 4)}; {back(155, 1, 2, 3)}"
ALONE = down(100, 2, 3, 4, 5)


def newcomer(tick):
    """Return lines in which all peers but one that joined at `tick` crash, and three come back."""
    return f"{tick} JOIN 6; {OUTAGE}; {back(155, 1, 2, 3)}"


#: The lines of a run of five peers in which the store may wait, and of one in which it may not.
LIMITS = {
    "the missing are a quorum": (
        f"{OUTAGE}; {back(155, 1, 2, 3)}",
        f"{OUTAGE}; {back(155, 1, 2, 3, 4)}",
    ),
    "a lost disk counts as missing": (
        f"{OUTAGE}; {back(155, 1, 2, 3)}; 155 RESTART 4",
        f"{OUTAGE}; {back(155, 1, 2, 3, 4)}",
    ),
    "some peer is missing": (
        f"{OUTAGE}; {back(155, 1, 2, 3, 4, disk='')}",
        f"{OUTAGE}; {back(155, 1, 2, 3, 4, 5, disk='')}",
    ),
    "the missing are not forgotten": (
        f"{OUTAGE}; {back(155, 1, 2, 3)}; 160 FORGET 4",
        f"{OUTAGE}; {back(155, 1, 2, 3)}; 160 FORGET 4; 160 FORGET 5",
    ),
    "no peer has stayed": (
        f"{OUTAGE}; {back(155, 1, 2, 3)}",
        f"{down(150, 2, 3, 4, 5)}; {back(155, 2, 3)}",
    ),
    "the peer that stayed may not have been admitted": (newcomer(106), newcomer(105)),
    "a peer that left may have had one of two copies": (
        f"140 LEAVE 5; {ONE_MISSING}",
        f"30 LEAVE 5; 120 READ k VIA 1; {ONE_MISSING}",
    ),
    "a lost disk counts until its peer has served": (
        f"30 FAIL 2; 35 RESTART 2; {OUTAGE}; {back(155, 1, 2, 3, 4)}",
        f"30 FAIL 2; 35 RESTART 2; 120 READ k VIA 1; {OUTAGE}; {back(155, 1, 2, 3, 4)}",
    ),
    "the store has not served since the outage": (
        f"{down(30, 1, 2, 3, 4, 5)}; {back(35, 1, 2, 3, 4, 5)}; {down(150, 4, 5)}",
        f"{down(30, 1, 2, 3, 4, 5)}; {back(35, 1, 2, 3, 4, 5)}; 120 READ k; {down(150, 4, 5)}",
    ),
}  # fmt: skip


@pytest.fixture(autouse=True)
def deaf_from_tick_290(monkeypatch):
    """Let the last read time out in any case, so that only the circumstances differ."""
    on_reply = Coordinator.on_reply

    def until_then(self, source, reply, now):
        return None if now >= 290 else on_reply(self, source, reply, now)

    monkeypatch.setattr(Coordinator, "on_reply", until_then)


def is_forgiven(lines, head=""):
    timeline = f"20 CREATE k v; {lines}; 290 READ k VIA 1"
    return verdicts(timeline, peers=5, ticks=305, head=head)["progress"].violated_at is None


@pytest.mark.parametrize("limit", LIMITS)
def test_timeout_after_an_outage_is_exempt_only_while_the_store_must_wait(limit):
    inside, outside = LIMITS[limit]
    assert is_forgiven(inside)
    assert not is_forgiven(outside)


@pytest.mark.parametrize("line", ["JOIN 6", "RESTART 2"])
def test_waiting_for_a_witness_is_exempt_only_under_rules_9(line):
    lines = f"{ALONE}; 150 {line}"
    assert [is_forgiven(lines, f"RULES: {rules}\n") for rules in (8, 9, 10)] == [False, True, False]
    assert not is_forgiven(f"{lines}; {back(150, 3)}", "RULES: 9\n")

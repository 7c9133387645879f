"""A trial run measures a program's timing and picks its member list. The peers are scripted."""

from itertools import cycle
from types import SimpleNamespace

import pytest

from ringscope import ScenarioError
from ringscope.peers.programs import trial
from ringscope.peers.programs.incarnation import KILL
from ringscope.peers.programs.settings import settings_of
from ringscope.peers.programs.trial import Pace

EVERYONE = [1, 2, 3]
LIMIT = "observed", "limit", "main.py:7", "A peer cannot fly."


class ScriptedPeer:
    """Sends a heartbeat in each tick, and reports the records that `script(self)` returns.

    Attributes:
        heard: The tick of the last heartbeat from each peer.
        closed: The peers that have closed their connection, because they were killed.
        clients: The (number, operation, tick) of each request so far.
    """

    def __init__(self, birth, script, packet):
        self.id, self.tick_ms, self.size = birth.peer, birth.tick_ms, birth.size
        self.script, self.packet = script, packet
        self.heard, self.closed, self.clients = {}, set(), []
        self.is_killed = self.is_repeated = self.is_closed = False

    def turn(self, tick, skew, packets, requests):
        if self.is_killed:
            return None, []
        self.tick = tick
        self.is_killed = KILL in requests
        self.clients += ((client, name, tick) for client, name, _ in requests)
        self.heard |= {peer: tick for peer, packet in packets if packet[0] != "fin"}
        self.closed |= {peer for peer, packet in packets if packet[0] == "fin"}
        packet = ("fin", 1, 1, b"", (1,)) if self.is_killed else self.packet
        sent = [("sent", peer, packet, "") for peer in range(1, self.size + 1) if packet]
        return tick + 1, [("time", 0, [], sent + self.script(self))]

    def alive(self, timeout=20):
        return [peer for peer, tick in self.heard.items() if self.tick - tick < timeout]

    def repeat(self, machine):
        self.is_repeated = True

    def close(self):
        self.is_closed = True


@pytest.fixture
def peers():
    return []


@pytest.fixture
def measure(monkeypatch, peers):
    def measure(
        script, *, old_script=None, packet=("udp", 1, 1, b"beat", ()), size=3, watched="*",
        kills=False, operations=(), **settings,
    ):  # fmt: skip
        def start(birth, script):
            peers.append(ScriptedPeer(birth, script, packet))
            return peers[-1]

        monkeypatch.setattr(trial, "Incarnation", lambda _, birth: start(birth, script))
        old = old_script or script
        monkeypatch.setattr(trial, "Incarnation9", lambda _, birth: start(birth, old))
        monkeypatch.setattr(trial, "Machine", lambda *_: SimpleNamespace(close=list))
        version = SimpleNamespace(
            reference="mine@0",
            files=SimpleNamespace(main="course/mine.py"),
            operations=operations,
            settings=settings_of("mine.py", {"command": "main.py", "tick_ms": 100, **settings}),
        )
        calls = [(name, []) for name in operations]
        return trial.measure(version, size, watched, lambda: cycle(calls), kills)

    return measure


def listing(**variables):
    """Return a script that reports each variable, given as a function of the peer."""
    named = {name.replace("_local", " (local)"): read for name, read in variables.items()}
    return lambda peer: [("lists", {name: (read(peer), []) for name, read in named.items()})]


def detects(peer):
    return peer.alive()


def grows(peer):
    return peer.heard


def constant(peer):
    return EVERYONE


def incomplete(peer):
    return [1]


def drops_all_at(tick):
    return lambda peer: [] if peer.tick == tick else peer.alive()


@pytest.mark.parametrize("kills", [False, True])
def test_a_trial_measures_the_time_to_form_the_group_and_to_drop_the_middle_peer(
    measure, peers, kills
):
    script = listing(members=lambda peer: peer.alive(10 + peer.id) if peer.tick >= 30 else [])
    pace = measure(script, size=5, kills=kills)
    # The last heartbeat takes one tick, and then the slowest peer waits for 15.
    assert (pace.settled, pace.detected, pace.member_list, pace.is_steady) == (
        30,
        16,
        "members",
        True,
    )
    assert (pace.kinds[0], pace.has_connections, pace.needs_kill) == ("beat", kills, False)
    assert [peer.id for peer in peers if peer.is_killed] == [3] * kills
    assert peers[2].tick == 70 + kills  # The crash follows four seconds without a change.
    assert [peer.id for peer in peers if peer.is_repeated] == [1, 5]
    assert all(peer.is_closed for peer in peers)


@pytest.mark.parametrize(
    ("variables", "chosen"),
    [
        ({"peers": constant}, ""),
        ({"peers": incomplete}, ""),
        ({"peers": lambda peer: [1] if peer.tick else []}, ""),
        ({"peers": grows}, "peers"),
        ({"members": incomplete}, "members"),
        ({"peers": grows, "members": constant}, "members"),
        ({"members": constant, "peers": detects}, "peers"),
        ({"peers": detects, "members": detects}, "members"),
        ({"members": detects, "view": detects}, "view"),
        ({"old_members": incomplete, "members": grows}, "members"),
        ({"members_local": detects}, "members (local)"),
        ({"members_local": detects, "peers": detects}, "peers"),
        ({"members_local": detects, "members": constant}, "members"),
        ({"members_local": drops_all_at(5)}, ""),
        ({"peers": drops_all_at(5), "nodes": detects}, "nodes"),
        ({"peers": drops_all_at(30), "nodes": grows}, "nodes"),
    ],
)
def test_the_member_list_is_the_variable_that_behaves_and_is_named_most_like_one(
    measure, variables, chosen
):
    assert measure(listing(**variables)).member_list == chosen


def test_a_variable_that_the_user_names_is_the_member_list_whatever_it_does(measure):
    assert measure(listing(x=constant), member_list="x").member_list == "x"
    assert measure(listing(x_local=drops_all_at(5)), member_list="x").member_list == "x (local)"


@pytest.mark.parametrize(("tick", "is_steady"), [(22, True), (23, False)])
def test_a_list_may_lose_members_until_a_second_after_the_last_start(measure, tick, is_steady):
    pace = measure(listing(members=drops_all_at(tick)))
    assert (pace.is_steady, pace.detected) == (is_steady, 21)


@pytest.mark.parametrize(("tick", "settled"), [(311, 311), (312, None)])
def test_a_group_has_thirty_seconds_after_the_last_start_to_form(measure, tick, settled):
    script = listing(peers=constant, members=lambda peer: peer.alive() * (peer.tick >= tick))
    assert measure(script).settled == settled


@pytest.mark.parametrize(
    ("name", "timeout", "detected"),
    [("members", 599, 600), ("members", 600, None), ("peers", 299, 300), ("peers", 300, None)],
)
def test_a_clearly_named_list_gets_longer_to_drop_a_peer(measure, name, timeout, detected):
    assert measure(listing(**{name: lambda peer: peer.alive(timeout)})).detected == detected


@pytest.mark.parametrize(
    ("header", "size", "kills", "needs_kill"),
    [
        ((1,), 3, False, True),
        ((), 3, False, False),
        ((1,), 2, False, False),
        ((1,), 3, True, False),
    ],
)
def test_a_detector_with_connections_may_notice_only_a_killed_peer(
    measure, header, size, kills, needs_kill
):
    script = listing(members=lambda peer: peer.heard.keys() - peer.closed)
    pace = measure(script, packet=("udp", 1, 1, b"", header), size=size, kills=kills)
    assert (pace.needs_kill, bool(pace.detected)) == (needs_kill, kills)


@pytest.mark.parametrize(
    ("given", "works_at", "tick_ms", "trials"),
    [(None, (10, 100), 100, 1), (None, (10,), 10, 2), (None, (), 100, 2), (50, (10,), 50, 1)],
)
def test_short_ticks_are_used_only_if_they_make_the_program_work(
    measure, peers, given, works_at, tick_ms, trials
):
    def members(peer):
        return peer.alive() if peer.tick_ms in works_at or peer.tick % 9 else []

    pace = measure(listing(members=members), tick_ms=given)
    assert (pace.tick_ms, len(peers)) == (tick_ms, 3 * trials)


def test_a_program_without_lists_or_clients_gets_one_short_trial(measure, peers):
    assert measure(lambda _: [], watched="", tick_ms=None) == Pace(100, kinds=["beat"])
    assert [peer.tick for peer in peers] == [51] * 3  # That is four seconds after the last start.


def answering(wait, mistake=None, more=()):
    """Return a script that answers each client after `wait(peer, operation, tick)` ticks."""

    def script(peer):
        records = list(more)
        for client, name, tick in peer.clients:
            if (ticks := wait(peer.id, name, tick)) is None and mistake:
                records.append(("unknown", client, mistake, "NameError"))
            elif peer.tick - tick == ticks:
                records.append(("answer", client, True, None))
        return records

    return script


@pytest.mark.parametrize(
    ("wait", "settled", "answered"),
    [
        (lambda peer, _, tick: peer, 3, 3),
        (lambda peer, _, tick: 9 if tick == 0 else 2, 9, 2),
        (lambda peer, _, tick: {0: 10, 10: 5}.get(tick, 2), 10, 5),
        (lambda peer, _, tick: 7 if tick == 0 else None, 7, 7),
        (lambda peer, _, tick: None if tick < 100 else 1, 101, 1),
        (lambda peer, _, tick: None if peer == 2 else 1, None, 1),
    ],
)
def test_a_store_has_started_once_each_peer_has_answered(measure, wait, settled, answered):
    pace = measure(answering(wait), operations=["read"], watched="")
    assert (pace.settled, pace.answered) == (settled, answered)


def test_each_peer_gets_a_client_per_second_until_every_operation_was_answered(measure, peers):
    def wait(peer, name, tick):
        return 1 if name == "read" or tick >= 70 else None

    died = "error", "main.py:3", "main", "KeyError", True
    assert measure(answering(wait, more=[died]), operations=["read", "write"]).error == ""
    assert [tick for *_, tick in peers[0].clients] == list(range(0, 80, 10))


def test_an_operation_that_always_raises_in_the_class_is_refused_unless_a_thread_died(measure):
    def run(mistake, *more, since=999):
        script = answering(lambda *asked: 1 if asked[2] >= since else None, mistake, more)
        return measure(script, operations=["read"], size=1).error

    with pytest.raises(ScenarioError, match=r"^mine.py:5: NameError; no read operation"):
        run("mine.py:5")
    assert (run("main.py:5"), run("mine.py:5", since=10)) == ("", "")
    died = [("error", f"main.py:{line}", "main", "KeyError", True) for line in (3, 4)]
    assert run("mine.py:5", *died) == "main.py:3: KeyError"


def test_a_program_that_ends_silently_on_most_peers_is_refused_with_its_output(measure):
    def ending(*ids):
        output = [("printed", "Usage:\n"), ("printed", "PORT"), LIMIT, ("ended",)]
        return lambda peer: output if peer.id in ids else []

    with pytest.raises(ScenarioError, match=r"Peer 2 has printed: Usage: PORT \(main.py:7: A"):
        measure(ending(2, 3), packet=None)
    assert measure(ending(2, 3), packet=None, size=4).kinds == []
    assert measure(ending(1, 2, 3)).kinds == ["beat"]


def test_a_view_must_succeed_once(measure):
    def script(succeeds_at):
        return lambda peer: [("view", {}) if peer.tick == succeeds_at else ("no view", "Typo")]

    assert measure(script(100), watched="").refusal == ""
    with pytest.raises(ScenarioError, match=r"^Typo; the method view"):
        measure(script(None))


@pytest.mark.parametrize(
    ("members", "options", "is_harmful"),
    [
        (None, {}, False),
        (None, {"packet": None}, True),
        (None, {"packet": None, "size": 1}, False),
        (None, {"watched": "members"}, True),
        (None, {"operations": ["read"]}, True),
        (detects, {}, False),
        (incomplete, {}, True),
    ],
)
def test_a_limit_is_harmful_if_the_program_then_is_silent_or_never_starts(
    measure, members, options, is_harmful
):
    def script(peer):
        notes = [("observed", "cut", "", "Cut."), LIMIT, (*LIMIT[:3], "Later.")] * (peer.tick == 0)
        return notes + (listing(members=members)(peer) if members else [])

    assert measure(script, **options).refusal == "main.py:7: a peer cannot fly" * is_harmful


def test_a_program_that_only_the_old_rules_run_gets_their_pace_with_the_refusal(measure):
    def refuse(peer):
        raise ScenarioError("no wings")

    pace = measure(refuse, old_script=listing(members=detects))
    assert (pace.detected, pace.refusal) == (21, "no wings")


def test_a_sleeping_peer_gets_a_turn_only_when_it_wakes_or_a_packet_arrives(measure, monkeypatch):
    turns = []

    def turn(peer, tick, skew, packets, requests):
        turns.append((tick, peer.id))
        sent = [("sent", 2, peer.packet, "")] if (tick, peer.id) == (7, 1) else []
        return 7 if (tick, peer.id) == (0, 1) else None, [("time", 0, [], sent)]

    monkeypatch.setattr(ScriptedPeer, "turn", turn)
    measure(None, watched="")
    assert turns == [(0, 1), (0, 2), (0, 3), (7, 1), (8, 2)]

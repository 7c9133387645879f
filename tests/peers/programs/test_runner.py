"""The records of a peer's process become messages, events and member lists. Peers are scripted."""

import pytest

from ringscope import events
from ringscope.peers.programs.incarnation import KILL
from ringscope.simulation.hosts.program_host import ProgramHost

PING = "udp", 7, 8, b"ping", ()


@pytest.fixture
def run_script(write, with_pace, run_program, monkeypatch):
    """Run two peers. `script` has the records of peer 1 by tick. The result also has its turns."""

    def run_script(script, timeline="", settings="", **pace):
        turns, births = {}, []

        class Scripted:
            digest = b""

            def __init__(self, _, birth):
                self.peer = birth.peer
                births.append(birth)

            def turn(self, tick, skew, packets, requests):
                if packets or requests or self.peer == 1:
                    turns[self.peer, tick] = skew, packets, requests
                if self.peer == 2:
                    return None, []
                wake = min((later for later in script if later > tick), default=None)
                return wake, [("time", 0, [], script.get(tick, []))]

            def disk(self):
                return {"file": b"kept"}

            def close(self):
                pass

        with_pace(**pace)
        monkeypatch.setattr(ProgramHost, "make_incarnation", Scripted)
        result = run_program(write(f"# {pace}", settings, peers=2), timeline, ticks=60)
        result.turns, result.births = turns, births
        result.of = lambda kind: [event for event in result.events if type(event) is kind]
        return result

    return run_script


def test_a_packet_reaches_a_peer_of_the_group_and_a_peer_sleeps_until_it_wakes(run_script):
    run = run_script({5: [("sent", 2, PING, ""), ("sent", 3, PING, "")]}, "AT 3 SKEW 2 BY 7")
    assert run.turns[2, 6] == (7, [(1, PING)], [])
    assert [tick for peer, tick in run.turns if peer == 1] == [0, 5]
    assert run.of(events.BytesSent) == [events.BytesSent(5, 4)]


def test_output_is_reported_in_whole_lines(run_script):
    script = {1: [("printed", "a\nb")], 2: [("printed", "c\n"), ("unknown", 7, "m.py:1", "Oops")]}
    first, second, third = run_script(script).printed
    assert (first, second, third.endswith("m.py:1: Oops")) == ("a", "bc", True)


def test_notes_and_errors_have_their_locations(run_script):
    records = [("observed", "cut", "m.py:3", "Cut."), ("observed", "nobody", "", "Nobody.")]
    records += [("error", "m.py:4", "work", "Oops", True), ("error", "", "main", "Storm", False)]
    run = run_script({1: records})
    assert [event.text for event in run.observed.values()] == ["m.py:3: Cut.", "Nobody."]
    assert [(e.file, e.line, e.handler, e.error, e.peer_goes_on) for e in run.errors] == [
        ("m.py", 4, "work", "Oops", True),
        ("mine", 0, "main", "Storm", False),
    ]


def test_an_error_in_a_thread_does_not_crash_the_peer(run_script):
    run = run_script({1: [("error", "m.py:4", "work", "Oops", True)]})
    assert (len(run.errors), run.of(events.PeerFailed)) == (1, [])


def test_a_view_replaces_the_last_one_and_cannot_overwrite_the_id(run_script):
    script = {1: [("view", {"beat": 1, "id": 9})], 2: [("view", {"term": 2})]}
    invariant = """
        @staticmethod
        def invariant(nodes):
            return all(node.id == 1 and not {"beat", "term"} <= set(vars(node)) for node in nodes)
    """
    run = run_script(script, settings=invariant)
    changed = [event.attributes for event in run.of(events.NodeChanged) if event.tick]
    assert (changed[0]["beat"], changed[1]["term"]) == (1, 2)
    assert run.of(events.InvariantViolated) == []


@pytest.mark.parametrize(("name", "watched"), [("members", "members"), ("view", "")])
def test_only_the_chosen_variable_gives_members_and_suspects(run_script, name, watched):
    lists = [{name: ([2, 9], []), "other": ([], [])}, {name: ([2], [2])}, {"other": ([2], [])}]
    script = {tick: [("lists", found)] for tick, found in enumerate(lists, 1)}
    run = run_script(script, member_list=name, detected=1, settled=1)
    kinds = events.MembersJoined, events.MembersSuspected, events.MembersRemoved
    assert [[event.tick for event in run.of(kind) if event.tick] for kind in kinds] == [
        [1],
        [2],
        [3],
    ]
    assert run.births[0].member_list == watched


def test_an_operation_is_passed_to_the_program_and_ends_with_its_answer(run_script):
    script = {3: [("answer", 1, True, "v")], 6: [("answer", 2, False, None)]}
    store = "workload = 'lin-kv'\ndef read(self, key): pass"
    run = run_script(script, "AT 2 READ x VIA 1\nAT 5 READ y VIA 1", store, settled=1)
    assert run.turns[1, 2][2] == [(1, "read", ["x"])]
    ended = [(event.tick, event.outcome) for event in run.of(events.OperationEnded)]
    assert ended == [(3, "success"), (6, "failure")]


@pytest.mark.parametrize(
    ("settings", "script", "left"),
    [("", {}, 10), ("leaves = 'bye'", {}, 40), ("def leave(self): pass", {15: [("ended",)]}, 15)],
)
def test_a_program_with_a_goodbye_has_three_seconds_to_leave(run_script, settings, script, left):
    run = run_script(script, "AT 10 LEAVE 1", settings)
    assert run.turns[1, 10][2] == [(0, "leave", [])]
    assert ([event.tick for event in run.of(events.PeerLeft)], run.observed) == ([left], {})


def test_a_program_that_ends_by_itself_is_down(run_script):
    run = run_script({5: [("ended",)]})
    assert ([event.peer for event in run.of(events.PeerFailed)], [*run.observed]) == (
        [1],
        [("ended", "")],
    )


def test_the_machine_of_a_killed_program_still_sends(run_script):
    run = run_script({20: [("sent", 2, PING, "")]}, "AT 10 KILL 1")
    assert [requests for *_, requests in run.turns.values() if requests] == [[KILL]]
    assert run.turns[2, 21][1] == [(1, PING)]


@pytest.mark.parametrize(("keep", "disk"), [("KEEP", {"file": b"kept"}), ("", {})])
def test_files_survive_a_restart_only_with_keep(run_script, keep, disk):
    birth = run_script({}, f"AT 10 FAIL 1\nAT 20 RESTART 1 {keep}").births[-1]
    assert (birth.peer, birth.size, birth.tick, birth.tick_ms, birth.disk) == (1, 2, 20, 100, disk)

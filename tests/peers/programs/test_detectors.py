"""A failure detector passes only when it was judged, within its stated bounds and its model."""

import pytest
from click.testing import CliRunner

import ringscope as rs
from ringscope import hunt
from ringscope.analysis.search.schedules import RandomSchedules
from ringscope.cli import main

pytestmark = pytest.mark.slow

#: Peer 1 drops a peer after the first number of silent seconds, and the others after the second.
BEATING = """
    members, silence = {}, float(sys.argv[2 + (sys.argv[1] != "1")])
    sock = socket.socket(type=socket.SOCK_DGRAM)
    sock.bind(("", 80))
    def listen():
        while True:
            host = sock.recv(9).decode()
            members[host] = time.time()
    threading.Thread(target=listen).start()
    while True:
        for host in {"vm1", "vm2", "vm3"} - {socket.gethostname()}:
            sock.sendto(socket.gethostname().encode(), (host, 80))
        for host in [host for host in members if time.time() - members[host] > silence]:
            del members[host]
        time.sleep(0.5)
"""
#: It drops a peer when their connection ends; with `bug` that end raises an exception.
LINKED = """
    members, links, server = set(), [], socket.create_server(("", 80))
    def watch(host):
        time.sleep(2)
        link = socket.create_connection((host, 80))
        while (data := link.recv(9)) or "bug" in sys.argv:
            members.add(json.loads(data))
        members.remove(host)
    for host in sorted({"vm1", "vm2", "vm3"} - {socket.gethostname()}):
        threading.Thread(target=watch, args=[host]).start()
    while True:
        links.append(server.accept()[0])
        links[-1].sendall(json.dumps(socket.gethostname()).encode())
"""
ONLY_KILLS = "assumes = rs.Assumptions(power_cuts=False, loss=False, delay=0, restarts=False)"


@pytest.fixture
def detector(tmp_path):
    def detector(program, arguments="", line=""):
        (tmp_path / "app").mkdir(exist_ok=True)
        head = "import json, socket, sys, threading, time\nif True:"
        (tmp_path / "app" / "main.py").write_text(head + program)
        (tmp_path / "mine.py").write_text(
            'import ringscope as rs\nclass Mine(rs.Program):\n    hosts = ["vm1", "vm2", "vm3"]\n'
            f'    folder, command = "app", "main.py {{n}} {arguments}"\n    {line}\n'
        )
        return tmp_path / "mine.py"

    return detector


def check_properties(file, timeline="", **settings):
    scenario = rs.load(file, timeline, **settings)
    return {verdict.name: verdict for verdict in rs.judge_run(scenario, scenario.seed)}


# --- no pass without a judgement ------------------------------------------------------------------


@pytest.mark.parametrize(
    ("program", "advice"),
    [(BEATING, 'member_list = "members"'), (BEATING.replace("members", "x"), "set member_list to")],
    ids=["keeps the dead", "no list is found"],
)
def test_an_unchecked_detector_passes_neither_run_nor_hunt(detector, tmp_path, program, advice):
    file = detector(program, "999 999")
    verdict = rs.run(file).verdict
    assert verdict.outcome == "undecided"
    with pytest.raises(rs.ScenarioError) as searched:
        [*rs.hunt(file, schedules=1)]
    result = CliRunner().invoke(
        main, ["run", str(file), "--properties", "--out", str(tmp_path / "o")]
    )
    assert result.exit_code == 1
    for text in verdict.summary, str(searched.value):
        assert advice in text
        assert "keeps_members = False" in text


@pytest.mark.parametrize("value", [False, None])
def test_a_program_can_opt_out_of_detector_checks_with_keeps_members(detector, value):
    file = detector(BEATING, "999 999", f"keeps_members = {value}")
    assert ([*check_properties(file)], [*rs.hunt(file, schedules=1)]) == (["code"], [])
    assert rs.run(file).verdict.outcome == "undecided"  # Nothing is left to check.


def test_a_program_that_checks_itself_only_with_assert_passes(detector):
    file = detector(f"\n    assert sys.argv{BEATING}", "999 999", "keeps_members = False")
    assert rs.run(file).verdict.outcome == "passed"


# --- bounds ---------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("bounds", "missed", "at_tick"),
    [("3, 7", "", None), ("7", "", None), ("1, 7", "first removal is 1 s", 10),
     ("3, 5", "all lists is 5 s", 50)],
)  # fmt: skip
def test_a_missed_bound_fails_the_run_although_the_lists_recover(detector, bounds, missed, at_tick):
    run = rs.run(file := detector(BEATING, "2 6", f"detects_within = {bounds}"))
    [crash], found = run.scenario.timeline, check_properties(file)
    assert run.verdict.outcome == ("failed" if missed else "passed")
    assert found["completeness"].standing == "holds"
    assert found["detection"].violated_at == (at_tick and crash.tick + at_tick)
    assert missed in found["detection"].text


def test_detects_within_enables_checks_of_a_guessed_member_list(detector):
    file = detector(BEATING, "999 999", "detects_within = 5, 10")
    assert check_properties(file)["detection"].standing == "violated"
    assert "lists it, although it is down" in repr(rs.run(file).why(violated="detection"))


def test_detection_has_no_verdict_if_the_run_ends_early_or_the_peer_restarts(detector):
    file = detector(BEATING, "2 6", "detects_within = 3, 7")
    tick = rs.load(file).timeline[0].tick
    assert check_properties(file, ticks=tick + 40)["detection"].status == "not yet decided"
    back = check_properties(file, f"AT {tick + 5} RESTART 3", allow="restarts")
    assert back["detection"].status == "not checked"


def test_an_invalid_detects_within_is_refused(detector):
    with pytest.raises(rs.ScenarioError, match="write for example detects_within = 5, 10"):
        _ = rs.run(detector(BEATING, "2 2", "detects_within = 10, 5")).history


# --- kills and power cuts -------------------------------------------------------------------------


def test_hunt_finds_a_bug_by_killing_a_peer(detector):
    [finding] = hunt(
        RandomSchedules(rs.load(detector(LINKED, "bug")), faults="crash"), schedules=16
    )
    [line] = rs.Scenario(finding.conf).timeline
    assert (finding.broken.property, line.verb()) == ("code", "KILL")
    assert "was killed, so the code of peer" in finding.summary


def test_why_shows_the_tcp_fin_of_a_leaving_peer(detector):
    run = rs.run(detector(LINKED, "bug"), "AT 50 LEAVE 2")
    assert "tcp-fin" in repr(run.why(violated="code"))


def test_a_violation_caused_by_a_power_cut_mentions_the_power_cut(detector):
    scenario = rs.load(file := detector(LINKED))
    assert "power_cuts=False" in scenario.notes[0]
    assert "FAIL 3 simulates a power cut" in check_properties(file)["completeness"].text
    [finding] = hunt(RandomSchedules(scenario), schedules=1)
    assert "power_cuts" in finding.needs


def test_a_connection_based_detector_passes_when_assuming_no_power_cuts(detector):
    file = detector(LINKED, line=ONLY_KILLS)
    assert rs.run(file).verdict.outcome == "passed"
    assert [*rs.hunt(file, faults="crash,mixed,swarm", schedules=6)] == []
    assert "no machine loses power" in check_properties(file, "AT 100 FAIL 2")["assumptions"].text


def test_verdicts_of_a_udp_detector_do_not_mention_power_cuts(detector):
    assert "power" not in repr(check_properties(detector(BEATING, "2 6", "detects_within = 1, 7")))


# --- sweeps ---------------------------------------------------------------------------------------


def test_a_sweep_measures_detection_time_bandwidth_and_false_removals(detector, caplog):
    measures = "detection", "false_alarms", "traffic"
    [row] = rs.sweep(file := detector(BEATING, "2 6"), *measures, seeds=[1]).itertuples()
    assert 1.5 < row.first_seconds < 2.7 < 5.5 < row.all_seconds < 6.7
    assert row.bytes_per_second == pytest.approx(2 * 2 * len("vm1"), rel=0.05)
    assert row.false_removals == 0
    assert caplog.messages == ["suspected cannot be measured: no peer has suspected a crashed peer"]
    lossy = rs.sweep(file, "false_alarms", seeds=[1], timeline="AT 30 DROP 0.8")
    assert lossy.false_removals[0] > 0


def test_a_sweep_warns_about_unmeasurable_columns(detector, caplog):
    file = detector(BEATING, "2 6", "keeps_members = False")
    rs.sweep(file, "false_alarms", "traffic", seeds=[1], rules=9)
    assert [message.partition(" cannot be measured")[0] for message in caplog.messages] == [
        "false_suspicions and false_removals",
        "membership_bytes and store_bytes",
    ]

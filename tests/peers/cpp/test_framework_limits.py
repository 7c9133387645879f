"""Operations that the course's framework cannot handle are refused, and are never called a bug."""

from pathlib import Path

import pytest
from tests.cli.conftest import Invoke
from tests.cli.conftest import invoke as invoke
from tests.peers.cpp.conftest import SOLUTION, edited, scenario_of
from tests.server.conftest import application

import ringscope as rs
from ringscope.analysis.search.profiles import profile_of
from ringscope.analysis.search.schedules import CLASSES, RandomSchedules
from ringscope.server.web.factory import Config
from ringscope.simulation.scenario import ScenarioError
from ringscope.simulation.scenario.framework_limits import list_errors

HEAD = "MAX_NNB: 10\nTICKS: 200\n"
#: Timelines whose last line exceeds a limit, with a word of the message.
REFUSED = [
    ("AT 100 CREATE user::1 ann", "colons"),
    ('AT 100 CREATE "user:" ann', "colons"),
    ("AT 100 CREATE a 12:30", "colons"),
    ('AT 100 CREATE a one\nAT 110 UPDATE a ":two"', "colons"),
    ("AT 100 READ a::b", "colons"),
    ("AT 100 DELETE a::b", "colons"),
    ("AT 100 CREATE a 100%s", "printf"),
    ('AT 100 CREATE a ""', "empty value"),
    ('AT 100 CREATE a one\nAT 110 UPDATE a ""', "empty value"),
    (f"AT 100 CREATE a {'x' * 3900}", "has 3,901"),
    (f"AT 100 CREATE {'k' * 2000} {'é' * 1000}", "has 4,000"),
    (f"AT 100 READ {'k' * 3990}", "has 3,990"),
    ("AT 100 CREATE a one\nAT 120 CREATE a two", "already exist"),
    ("AT 52 CREATE a one", "until tick 53"),
    ("AT 0 READ a", "until tick 53"),
]
each_refused = pytest.mark.parametrize(
    ("timeline", "word"), REFUSED, ids=[timeline[-30:] for timeline, _ in REFUSED]
)


@each_refused
def test_file_is_refused_with_its_line(invoke: Invoke, timeline: str, word: str) -> None:
    Path("mine.conf").write_text(f"{HEAD}{timeline}\n", "utf-8")
    result = invoke("grade", "mine.conf", "--node", str(SOLUTION))
    assert result.exit_code == 2
    assert f"mine.conf, line {3 + timeline.count('\n')}: C++ cannot run" in result.stderr
    assert word in result.stderr


@each_refused
def test_other_peers_still_accept_the_line(timeline: str, word: str) -> None:
    rs.load(HEAD + timeline)
    rs.load(HEAD + timeline, node=SOLUTION.with_name("blank"))  # It has no store.


@pytest.mark.slow
@pytest.mark.parametrize(
    ("timeline", "word"),
    [
        ("AT 100 CREATE user::1 ann", "colons"),
        ("AT 100 CREATE a 100%s", "printf"),
        ('AT 100 CREATE a ""', "empty value"),
        pytest.param(f"AT 100 CREATE a {'x' * 3900}", "has 3,901", id="too long"),
        ("AT 100 CREATE a one\nAT 120 CREATE a two", "already exist"),
        ("AT 52 CREATE a one", "until tick 53"),
    ],
)
def test_saved_run_names_the_limit_and_accuses_nobody(timeline: str, word: str) -> None:
    run = rs.run(f"{HEAD}RULES: 13\n{timeline}\nAT 130 FAIL 3", node=SOLUTION)
    assert (run.verdict.outcome, word in str(run.verdict)) == ("undecided", True)
    assert "bug" not in str(run.verdict)
    assert "TICKS" not in str(run.verdict)


@pytest.mark.slow
@pytest.mark.parametrize("head", [HEAD, "MAX_NNB: 10\nCRUD_TEST: READ\n"])
def test_crash_after_such_an_operation_is_no_bug(tmp_path: Path, head: str) -> None:
    check = "assert(value.find(':') == string::npos); auto &table"
    folder = edited(tmp_path / "mine", old="auto &table", new=check)
    verdict = rs.run(f"{head}RULES: 13\nAT 120 CREATE a 12:30", node=folder).verdict
    assert (verdict.outcome, "colons" in str(verdict)) == ("undecided", True)


@pytest.mark.slow
def test_create_after_a_delete_that_did_not_succeed_names_the_limit() -> None:
    timeline = """AT 60 CREATE a one
        AT 70 DROP 1 UNTIL 73
        AT 70 DELETE a
        AT 100 CREATE a two"""
    verdict = rs.run(HEAD, timeline, node=SOLUTION).verdict
    assert (verdict.outcome, "AT 100 CREATE a two" in str(verdict)) == ("undecided", True)


@pytest.mark.slow
def test_operations_just_within_the_limits_pass() -> None:
    timeline = f"""AT 53 CREATE a {"x" * 3899}
        AT 60 READ a
        AT 70 DELETE a
        AT 80 CREATE a "één, twee"
        AT 90 READ a"""
    assert rs.run(HEAD, timeline, node=SOLUTION).verdict.outcome == "passed"


def test_library_refuses_added_lines_and_settings() -> None:
    with pytest.raises(ScenarioError, match=r"^timeline, line 2: .* tick 53"):
        rs.load(HEAD, "AT 60 READ a\nAT 50 READ a", node=SOLUTION)
    with pytest.raises(ScenarioError, match="already exist"):
        rs.run(SOLUTION).branch(150, "CREATE coffee red")
    # Four peers start in a tick, so the last of 40 starts at tick 9, and the store 51 ticks later.
    with pytest.raises(ScenarioError, match="until tick 60"):
        rs.sweep(f"{HEAD}AT 55 READ a", rs.measures.outcomes, node=SOLUTION, peers=[10, 40])


@pytest.mark.slow
def test_key_of_the_courses_test_cannot_be_created_again() -> None:
    key = rs.run("create", node=SOLUTION).operations["key"].iloc[0]
    for tick in (90, 110):
        with pytest.raises(ScenarioError, match=r"^timeline, line 1: .*already exist"):
            rs.load("create", f"AT {tick} CREATE {key} other", node=SOLUTION)


def test_shipped_scenario_creates_its_keys_when_the_store_starts() -> None:
    assert rs.load("crash").timeline[0].tick == 50
    assert rs.load("crash", node=SOLUTION).timeline[0].tick == 53


@pytest.mark.slow
def test_server_refuses_new_input_and_opens_a_saved_run(tmp_path: Path) -> None:
    text = f"{HEAD}AT 100 CREATE a 12:30\nNODE: mine\n"
    with application(Config(tmp_path / "instance", files=(edited(tmp_path / "mine"),))) as client:
        for path in ("/api/runs", "/api/grade"):
            refused = client.post(path, json={"text": text})
            assert (refused.status_code, "line 3" in refused.json["detail"]) == (422, True)
        library = client.application.extensions["ringscope"].library
        assert [error.line for error in library.validate(text, "mine").problems] == [3]

        saved = {"text": f"{text}RULES: 13\n", "paused": True, "tick": 60}
        actions = f"/api/runs/{client.post('/api/runs', json=saved).json['id']}/actions"
        for line, is_accepted in [
            ("CREATE b x:y", False),
            ("CREATE b one", True),
            ("CREATE b two", False),
            ("FAIL 3", True),
        ]:
            assert (client.post(actions, json={"line": line}).status_code < 300) == is_accepted


@pytest.mark.slow
def test_search_stays_within_the_limits() -> None:
    scenario = scenario_of(SOLUTION, ticks=250, peers=10)
    profile = profile_of(scenario)
    for faults in {*CLASSES, *profile.own_classes()} - {*profile.unfit_classes}:
        schedules = RandomSchedules(scenario, 1, [faults])
        for number in range(6):
            assert list_errors(schedules.schedule(number).scenario) == [], faults


def test_shrinking_keeps_the_delete_between_two_creates() -> None:
    lines = ["AT 60 CREATE a one", "AT 65 DELETE a", "AT 70 CREATE a two"]
    profile = profile_of(scenario_of(SOLUTION, "\n".join(lines)))
    assert profile.may_shrink_to(scenario_of(SOLUTION, "\n".join(lines[:2])))
    assert not profile.may_shrink_to(scenario_of(SOLUTION, "\n".join(lines[::2])))

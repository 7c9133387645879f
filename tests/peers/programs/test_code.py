"""The defaults, deadlines and notes of a program follow from its class and its measured pace."""

import pytest

import ringscope as rs
from ringscope.peers.programs import code
from ringscope.peers.python.loading.code import LOADED

STORE = "workload = 'lin-kv'\ndef read(self, key): pass\n"
DETECTOR = {"member_list": "members", "settled": 20, "detected": 40}


@pytest.fixture
def load(tmp_path, with_pace):
    """Return the `ProgramCode` of a class, whose `trial` has the arguments of its trial run."""

    def load(members="", scenario=None, **pace):
        trials = with_pace(**pace)
        (tmp_path / "main.py").touch()
        lines = "".join(f"    {line}\n" for line in ["command = 'main.py'", *members.splitlines()])
        ending = f"SCENARIO = {scenario!r}" if scenario else ""
        source = f"import ringscope as rs\nclass Mine(rs.Program):\n{lines}{ending}\n# {pace}"
        (tmp_path / "mine.py").write_text(source)
        program = rs.load(tmp_path / "mine.py").code
        [program.trial] = trials
        return program

    before = set(LOADED)
    yield load
    for reference in set(LOADED) - before:
        del LOADED[reference]


@pytest.mark.parametrize(
    ("members", "scenario", "size", "watched", "kills"),
    [
        ("", None, 10, "*", False),
        ("", "MAX_NNB: 4", 4, "*", False),
        ("ports = range(1, 7)\nkeeps_members = False", None, 6, "", False),
        (STORE + "ports = range(1, 50)", None, 10, "", False),
        (STORE, None, 3, "", False),
        (STORE + "keeps_members = True", None, 3, "*", False),
        ("def view(self): pass", None, 10, "", False),
        ("def view(self): pass\ndetects_within = 5", None, 10, "*", False),
        (
            "member_list = 'x'\nassumes = rs.Assumptions(power_cuts=False, peers=5)",
            None,
            5,
            "x",
            True,
        ),
    ],
)
def test_the_class_decides_the_size_the_list_and_the_crash_of_the_trial(
    load, members, scenario, size, watched, kills
):
    _, *trial, _, is_killed = load(members, scenario, **DETECTOR).trial
    assert (*trial, is_killed) == (size, watched, kills)


def test_the_trial_calls_an_operation_with_its_key_and_arguments(load):
    calls = load("workload = 'lin-kv'\ndef cas(self, key, old, new): pass", settled=1).trial[3]
    name, arguments = next(calls())
    assert (name, len(arguments)) == ("cas", 3)


@pytest.mark.parametrize(
    ("members", "pace", "settle", "cleanup", "ticks", "timeout", "recovery"),
    [
        # The last of ten peers starts after 2.6 s, and gets one more second.
        ("", DETECTOR, 40, 120, 260, 20, 160),
        ("", DETECTOR | {"settled": 101, "detected": 5}, 160, 160, 420, 20, 320),
        ("", DETECTOR | {"detected": 5}, 40, 50, 190, 20, 90),
        ("", DETECTOR | {"tick_ms": 10}, 360, 500, 960, 20, 860),
        ("", DETECTOR | {"tick_ms": 1000, "settled": 1, "detected": 1}, 10, 20, 130, 20, 30),
        ("", DETECTOR | {"detected": None}, 40, 600, 740, 20, 640),
        ("detects_within = 5, 30", DETECTOR, 40, 300, 440, 20, 340),
        ("detects_within = 7", DETECTOR | {"detected": None}, 40, 70, 210, 20, 110),
        ("keeps_members = False", {}, 80, 150, 330, 20, 230),
        (STORE, {"settled": 2, "answered": 11}, 10, 150, 510, 40, 300),
        (STORE, {"settled": 100, "answered": 2}, 150, 150, 650, 20, 450),
        (STORE, {"settled": 2, "tick_ms": 10}, 100, 1500, 600, 20, 1000),
    ],
)
def test_a_deadline_is_three_times_the_measured_time_rounded_up_to_ten_ticks(
    load, members, pace, settle, cleanup, ticks, timeout, recovery
):
    program = load(members, **pace)
    assert (program.settle_ticks, program.recovery.ticks) == (settle, recovery)
    assert dict(program.defaults) == {
        "TICKS": ticks, "STARTS_PER_TICK": 50, "T_CLEANUP": cleanup, "OPERATION_TIMEOUT": timeout,
    }  # fmt: skip


def test_seconds_are_rounded_up_to_ticks(load):
    assert load("detects_within = 0.51, 3", **DETECTOR).detects_within == (6, 30)


UNDETECTED = DETECTOR | {"detected": None}


@pytest.mark.parametrize(
    ("members", "pace", "is_checked", "note"),
    [
        ("", DETECTOR, True, ""),
        ("", {}, False, "no member list was found"),
        ("", UNDETECTED, False, "did not drop a crashed peer"),
        ("", {"member_list": "members"}, False, "never contained all peers"),
        ("", UNDETECTED | {"member_list": "view"}, True, "a crashed peer stayed"),
        ("", UNDETECTED | {"needs_kill": True}, True, "power_cuts=False"),
        ("", DETECTOR | {"tick_ms": 10}, True, "a tick is set to 10 ms"),
        ("tick_ms = 10", DETECTOR | {"tick_ms": 10}, True, ""),
        ("member_list = 'members'", UNDETECTED, True, "a crashed peer stayed"),
        ("member_list = 'members'", {"member_list": "members"}, True, ""),
        ("detects_within = 5", UNDETECTED, True, ""),
        ("keeps_members = False", {}, False, ""),
        ("properties = []", {}, False, ""),
        (
            "def invariant(nodes): return not nodes\ninvariant = staticmethod(invariant)",
            {},
            False,
            "",
        ),
        (STORE, {"settled": 1}, False, ""),
        (STORE, UNDETECTED, False, "did not drop a crashed peer"),
        (STORE, {}, False, "never answers clients"),
        (STORE, {"settled": 1, "error": "main.py:2"}, False, "died at main.py:2"),
    ],
)
def test_a_list_is_checked_if_it_is_certain_and_a_note_says_what_is_missing(
    load, members, pace, is_checked, note
):
    program = load(members, **pace)
    assert program.checks_lists == is_checked
    assert [note in text for text in program.notes] == [True] * bool(note)


@pytest.mark.parametrize(
    ("members", "pace", "message"),
    [
        ("", {"refusal": "no wings"}, "no wings"),
        ("member_list = 'x'", {"refusal": "no wings"}, "no wings"),
        ("member_list = 'x'", {}, "no variable called x"),
        ("detects_within = 5", {}, "detects_within needs a member list"),
        ("detects_within = 0", DETECTOR, "detects_within has an invalid value"),
        ("def read(self, key): pass", {}, "which workload"),
        ("workload = 'lin-kv'\ndef read(self): pass", {}, r"write def read\(self, key\)"),
    ],
)
def test_a_class_that_cannot_work_is_refused(load, members, pace, message):
    with pytest.raises(rs.ScenarioError, match=message):
        load(members, **pace)


@pytest.mark.parametrize(
    ("members", "loss", "restarts"),
    [
        ("", False, False),
        (STORE, True, False),
        (STORE + "uses_disk = True", True, True),
        ("assumes = rs.Assumptions()", True, True),
    ],
)
def test_a_detector_assumes_a_reliable_network_and_only_a_disk_allows_restarts(
    load, members, loss, restarts
):
    assumed = load(members, **DETECTOR).assumptions
    assert (assumed.loss, assumed.restarts) == (loss, restarts)


@pytest.mark.parametrize(
    ("members", "timeline"),
    [
        ("", [(40, "FAIL")]),
        ("ports = 1, 2", []),
        ("assumes = rs.Assumptions(crashes=0)", []),
        ("assumes = rs.Assumptions(power_cuts=False)", [(40, "KILL")]),
        (
            STORE,
            [(30, "READ"), (50, "READ"), (70, "READ"), (90, "FAIL")]
            + [(tick, "READ") for tick in range(430, 480, 10)],
        ),
    ],
)
def test_the_default_scenario_crashes_a_peer_after_the_start(load, members, timeline):
    lines = [line.split() for line in load(members, **DETECTOR).scenario.splitlines()[2:]]
    assert [(int(tick), verb) for _, tick, verb, *_ in lines] == timeline


def test_the_description_of_a_program_has_its_measured_times(load):
    assert load(**DETECTOR).describe_build() == (
        "mine: a tick is 100 ms. Its member list is in the variable members. It forms its group "
        "in 2 s. It notices a crash in 4 s."
    )
    assert load(STORE, member_list="view", settled=5).describe_build() == (
        "mine: a tick is 100 ms. It answers clients after 0.5 s."
    )


def test_a_pace_is_cached_in_a_file_for_each_version(load, with_pace, monkeypatch, tmp_path):
    program = load(**DETECTOR)
    for settled, reference, expected in (1, "a", 1), (2, "a", 1), (3, "b", 3):
        with_pace(settled=settled)
        monkeypatch.setattr(code, "_pace_folders", lambda: [tmp_path / "cache" / "paces"])
        monkeypatch.setattr(program, "reference", reference)
        assert program._measured("*").settled == expected


def test_the_name_of_the_class_and_its_own_scenario_are_kept(load):
    program = load(scenario="MAX_NNB: 4", **DETECTOR)
    assert (program.class_name, program.scenario) == ("Mine", "MAX_NNB: 4")

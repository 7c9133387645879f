"""A scenario as people type it is the run of the clean one, or is refused with the cause."""

import re
from itertools import product
from pathlib import Path

import pytest

from ringscope.simulation.faults.registry import parse_action
from ringscope.simulation.scenario import (
    ScenarioError,
    load_scenario,
    parse_scenario,
    shipped,
    spelling,
)
from ringscope.simulation.scenario.conf_syntax import ErrorCollector
from ringscope.simulation.scenario.run_id import run_id
from ringscope.simulation.scenario.settings import SETTINGS

TYPED = Path(__file__).parent / "typed"
TEN = "MAX_NNB: 10\n"
COURSE = f"{TEN}CRUD_TEST: READ\n"

#: By plain line: other spellings, separated by ` ¦ `.
LINES = {
    "SEED: 7": 'SEED=7 ¦ seed = 7; ¦ SEED,7,, ¦ SEED;7 ¦ SEED 7 ¦ Seed\t7 ¦ SEED：７ ¦ "SEED: 7" ¦ '
    '"seed": "7", ¦ - SEED: 7 ¦ SEED: 7 // lucky ¦ SEED: 7#lucky ¦ SEED: 7 (lucky) ¦ SEED: 7. ¦ '
    "export SEED=7 ¦ --seed 7 ¦ \u200bSEED: 7 ¦ SEED: “7” ¦ SEED:,7 ¦ **SEED**: 7 ¦ SEED := 7 ¦ "
    "* **SEED:** 7 ¦ | SEED | 7 | ¦ SEED - 7 ¦ SEED: 7,00",
    "TICKS: 1000": "TICKS: 1,000 ¦ TICKS: 1 000 ¦ ticks=1_000 ¦ TICKS: 1e3 ¦ TICKS: 1000 ticks ¦ "
    "TICKS: 1,000.00",
    "DROP_MSG: 1 MSG_DROP_PROB: 0.1": "DROP MSG: yes, msg-drop-prob: 10 % ¦ "
    "dropMsg=TRUE;MSG_DROP_PROB=0,1",
    "STORE: CASE-3": "STORE=CASE-3 ¦ store: case 3 ¦ STORE: CASE-3. ¦ ＳＴＯＲＥ：CASE-3",
    "MSG_DROP_PROB: 0.01": "MSG_DROP_PROB: 1  % ¦ MSG_DROP_PROB:,01 ¦ MSG_DROP_PROB:,0.01",
    "AT 9 READ k VIA 3": "AT 9 READ k via=3 ¦ AT 9 READ k, VIA: 3",
    "MEMBERSHIP: ALL_TO_ALL": "membership: all-to-all ¦ MEMBERSHIP: All to all",
    "AT 120 FAIL 3": "AT120 FAIL 3 ¦ @120 FAIL 3 ¦ 120 FAIL 3 ¦ 120: fail 3 ¦ TICK 120 FAIL 3 ¦ "
    "At tick 120, fail peer 3. ¦ AT 120: FAIL node 3; ¦ t=120 FAIL 3 ¦ FAIL 3 at tick 120 ¦ "
    "“AT 120 FAIL 3” ¦ AT,120,FAIL,3, ¦ 1. AT 120 FAIL 3 ¦ AT 120 FAIL 3 // why ¦ [120] FAIL 3 ¦ "
    "\u200eAT 120 FAIL 3 ¦ 120 → FAIL 3 ¦ | 120 | FAIL 3 |",
    "AT 9 PARTITION 1-5 | 6,7 UNTIL 50": "AT 9 PARTITION 1–5 | 6, 7, until tick 50 ¦ "
    "AT 9 PARTITION {1..5} | {6,7} UNTIL 50 ¦ AT 9 partition peers 1 to 5|6,7 until 50",
    "AT 9 DELAY 1-4": "AT 9 DELAY 1 - 4 ticks ¦ AT 9 DELAY 1 to 4",
    "AT 9 DROP 0.3": "AT 9 DROP 30 % ¦ AT 9 DROP 0,3",
    "AT 9 SKEW 3 BY -20": "AT 9 SKEW 3 BY −20 ticks",
    "AT 9 CREATE café noir VIA 3": "AT 9 CREATE 'café' „noir“ via peer 3 ¦ "
    "AT 9 CREATE café: noir VIA 3 ¦ AT 9 CREATE café, noir, VIA 3 ¦ AT;9;CREATE;café;noir;VIA;3 ¦ "
    'AT 9 CREATE cafe\u0301 = noir VIA 3; ¦ AT 9 CREATE "cafe\u0301", `noir` VIA 3',
    'AT 9 READ "Ann\'s key"': "AT 9 READ “Ann's key” ¦ AT 9 READ 'Ann's key' // hers",
    "AT 9 FAIL REPLICAS 2 k": "AT 9 FAIL REPLICAS 2 ‘k’",
    "AT 9 CREATE k v\nAT 20 READ k": "AT 9 CREATE k v;\nAT 20 READ k; ¦ "
    "AT 9 CREATE k v\nAT 20 READ k.",
    'AT 9 CREATE "a:" "b,"\nAT 20 READ "a:"': "AT 9 CREATE a: b,\nAT 20 READ a:",
    "": "// SEED: 7 ¦ ; AT 9 FAIL 3 ¦ /*\nSEED: 7\n*/ ¦ ,,, ¦ ----- ¦ [timeline]",
}


def run_of(text: str) -> str:
    scenario = parse_scenario(text, "my")
    assert parse_scenario(scenario.text, "again").text == scenario.text
    return run_id(scenario, scenario.seed)


@pytest.mark.parametrize("plain", LINES)
def test_a_line_means_the_same_in_each_spelling_and_position(plain: str) -> None:
    for typed in LINES[plain].split(" ¦ "):
        assert run_of(COURSE + typed) == run_of(COURSE + plain), typed
        assert run_of(f"{typed}\r\n{TEN}") == run_of(TEN + plain), typed


@pytest.mark.parametrize(
    ("name", "clean"),
    [
        ("course-file-plus-lines", f"{COURSE}SEED: 7\nAT 120 FAIL 3"),
        ("cp1252", f"{TEN}TICKS: 200\nAT 60 CREATE café noir\nAT 100 READ café"),
        ("smart-quotes", f"{TEN}TICKS: 150\nAT 60 CREATE coffee black\nAT 100 READ coffee"),
        ("thousands", "MAX_NNB: 1000\nTICKS: 100"),
        *((name, COURSE) for name in ("nodes", "equals", "title")),
    ],
)
def test_hand_typed_files_give_the_same_run_as_their_clean_form(name: str, clean: str) -> None:
    assert run_of(load_scenario(TYPED / f"{name}.conf").text) == run_of(clean)


@pytest.mark.parametrize(
    "text",
    [
        f"```\n$ cat read.conf\n{COURSE}```",
        f"READ TEST\n=========\nAuthor: me\n{COURSE}",
        "     1\tMAX_NNB: 10\n     2\tCRUD_TEST: READ\n",
        '{"max_nnb": 10, "crud_test": "read"}',
        "ann@lab:~$ cat read.conf\nMAX_NNB: 10\nCRUD_TEST: READann@lab:~$ ",
        "ann@Mac mp2 % cat read.conf\nMAX_NNB: 10\nCRUD_TEST: READ%\nann@Mac mp2 % ",
        "# mine\vMAX_NNB: 10\vCRUD_TEST: READ",
        "MAX\\_NNB: 10\nCRUD\\_TEST: READ",
        "key,value\nMAX_NNB,10\nCRUD_TEST,READ",
    ],
)
def test_prompts_titles_and_markup_around_a_scenario_are_ignored(text: str) -> None:
    assert run_of(text) == run_of(COURSE)


@pytest.mark.parametrize(
    "free_text", ["node 3 fails", "rules: be kind", "at tick 100 one node fails", "read the manual"]
)
def test_free_text_below_a_course_file_is_ignored_with_a_note(free_text: str) -> None:
    scenario = parse_scenario(COURSE + free_text, "my")
    assert scenario.text == COURSE + free_text
    assert scenario.notes == (f"line 3: {free_text!r} is treated as a comment",)


@pytest.mark.parametrize(("shown", "meant"), [("0.1%", 0.1), ("10%", 0.1)])
def test_the_end_mark_of_zsh_is_no_percentage(shown: str, meant: float) -> None:
    copy = f"ann@Mac mp1 % cat my.conf\n{TEN}MSG_DROP_PROB: {shown}\nann@Mac mp1 % "
    assert parse_scenario(copy, "my").drop_probability == meant


@pytest.mark.parametrize("key", ["Tea", "tea?", "<tea>", "key=tea"])
def test_a_key_resembling_a_created_key_gets_a_note(key: str) -> None:
    scenario = parse_scenario(f"{TEN}AT 60 CREATE tea hot\nAT 70 READ {key}\nAT 80 READ x", "my")
    assert scenario.notes == (
        f"line 3: the key {key!r} is never created, but the similar key 'tea' is created",
    )


def test_the_fast_path_for_plain_operations_changes_no_result(monkeypatch) -> None:
    words = ["k", "7", "_", "via", "VIA", "Viaduct", "at", "AT", "tick", "peer", "READ", "TICKS"]
    lines = [
        " ".join(filter(None, ["AT 50", *parts]))
        for parts in product(["CREATE", "READ"], words, ["", *words], ["", "VIA 2"])
    ]

    def respelled():
        complaints = ErrorCollector("plain.conf", keep=True)
        return spelling.respell("\n".join(["MAX_NNB: 3", *lines]), complaints), complaints.notes

    assert sum(bool(spelling._PLAIN_OPERATION.fullmatch(line)) for line in lines) > 150
    quickly = respelled()
    monkeypatch.setattr(spelling, "_PLAIN_OPERATION", re.compile("(?!)"))
    assert quickly == respelled()


def test_shipped_scenarios_are_not_respelled() -> None:
    for path in shipped().values():
        scenario = load_scenario(path)
        without_digest = re.sub(r"(?m)^(NODE: \w+)@\w+$", r"\1", scenario.text)
        assert (without_digest, scenario.notes) == (path.read_text("utf-8"), ())


@pytest.mark.parametrize(
    ("text", "words"),
    [
        ((TYPED / "put.conf").read_text(), "did you mean CREATE or UPDATE?"),
        (f"{COURSE}FAIL 3", "has no tick"),
        (f"{COURSE}crash 3", "has no tick"),
        (f"{COURSE}120 crash 3", "did you mean FAIL?"),
        (f"{COURSE}100 read operations", "could be an operation or a comment"),
        (f"{COURSE}then try SEED=7", "SEED appears in the middle of other text"),
        (f"sede = 7\n{TEN}", "did you mean SEED?"),
        (f"{TEN}AT 9 FAIL 3 peers", "unexpected extra text, starting at 'peers'"),
        (f"{TEN}AT 1.000 HEAL", "can mean 1 or 1000"),
        (f"{TEN}TICKS: 1.200", "can mean 1.2 or 1200"),
        (f"{TEN}SEED:\nAT 9 HEAL", "SEED has no value"),
        (f"{TEN}SEED: 7 ; TICKS: 300", "is a comment; if it is, begin it with #"),
        (f"{COURSE}seed=7 is lucky", "appears in the middle of other text"),
        ("NODE: 10", "did you mean MAX_NNB: 10?"),
        (f"{TEN}NODES: raft", "did you mean NODE: raft?"),
        (f"{TEN}AT 9 CREATE “my key", "is not closed"),
    ],
)
def test_ambiguous_or_mistyped_lines_are_refused_with_the_cause(text: str, words: str) -> None:
    with pytest.raises(ScenarioError) as caught:
        run_of(text)
    assert words in str(caught.value)


def respell_keeping_errors(lines: list[str]) -> tuple[list[str], list[int | None]]:
    """Return the rewritten `lines`, and the numbers of those with an error."""
    complaints = ErrorCollector("my.conf", keep=True)
    plain = spelling.respell("\n".join(lines), complaints)
    return plain.split("\n"), [error.line for error in complaints.errors]


@pytest.mark.parametrize(
    ("lines", "plain", "errors"),
    [
        (["/* a", "", "seed=7", "*/", "seed=8"], ["# /* a", "", "# seed=7", "# */", "SEED: 8"], []),
        (["/* a */", "seed=7", "/* b */"], ["# /* a */", "SEED: 7", "# /* b */"], []),
        (["/* never closed", "seed=7"], ["# /* never closed", "SEED: 7"], []),
        (["# /*", "seed=7", "/* a */"], ["# /*", "SEED: 7", "# /* a */"], []),
        (["/*", "*/ seed=7"], ["# /*", "# */ seed=7"], [2]),
        (["SEED =", "/* a", "*/", "7"], ["SEED: ", "# /* a", "# */", "7"], []),
        (["SEED =", "-"], ["SEED: ", "-"], []),
        (["SEED", ":", "-", "-"], ["SEED", ":", "-", "# -"], []),
    ],
)
def test_block_comments_and_settings_may_span_lines(lines, plain, errors) -> None:
    assert respell_keeping_errors(lines) == (plain, errors)


@pytest.mark.parametrize(
    ("line", "is_action"),
    [
        ("crash peer 3", True),
        ("crash the peer 3", False),
        ("CRASH the peer 3", True),
        ("fail peer 3", True),
        ("fail the peer 3", False),
        ("fail 3 and see what the others do next", True),
        ("fail 3 and see what the others will do next", False),
        ("FAIL 3 and see what the others will do next", True),
        ("heal", True),
        ("fail", False),
    ],
)
def test_length_capitals_and_numbers_tell_an_action_from_prose(line: str, is_action: bool) -> None:
    [_, plain], _ = respell_keeping_errors(["MAX_NNB: 10", f"120 {line}"])
    assert plain.startswith("AT 120 ") == is_action


def test_all_errors_are_reported_together_without_follow_up_errors() -> None:
    with pytest.raises(ScenarioError) as caught:
        run_of("MAX_NBB: 10\nTICKS: many\nAT 900 FAIL 3\nAT 5 GET k\nHEAL")
    locations = [line.partition(":")[0] for line in str(caught.value).splitlines()]
    assert locations == [f"my.conf, line {line}" for line in (1, 2, 4, 5)]


def test_an_injected_action_may_name_its_own_tick_only() -> None:
    assert parse_action("AT 120 fail peer 3", 120) == parse_action("FAIL 3", 120)
    with pytest.raises(ScenarioError, match="takes effect at tick 50, not 120"):
        parse_action("AT 120 FAIL 3", 50)


@pytest.mark.parametrize("name", SETTINGS)
def test_the_fast_path_for_plain_settings_changes_no_result(name, monkeypatch):
    def read(text):
        complaints = ErrorCollector("x", keep=True)
        return spelling.respell(text, complaints), [*map(str, complaints.errors)], complaints.notes

    values = "7", "0.25 ", "007", "AND", "SEED", "AT"
    texts = [f"A title\n{name}: {value}\n{name.lower()} 3\nNODES: x\n" for value in values]
    at_once = [*map(read, texts)]
    monkeypatch.setattr(spelling._Speller, "_takes_as_plain", lambda *_: False)
    assert [*map(read, texts)] == at_once

"""Timeline lines: `str` of an action and its parser are inverse to each other."""

import re
from pathlib import Path
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from ringscope.actions.action import Action
from ringscope.actions.operations import Create, Delete, Read
from ringscope.actions.param_types import LinkSet
from ringscope.simulation.faults.network import Cut, Delay, Drop, Partition, PartitionMajority
from ringscope.simulation.faults.peers import Fail, FailRandom, Restart, Slow
from ringscope.simulation.faults.registry import VERBS, parse_action, parse_line, usage
from ringscope.simulation.scenario import ScenarioError

PEERS = 12
peers = st.integers(1, PEERS)
#: Anything that can be printed on one line.
texts = st.text(st.characters(exclude_categories=("Cc", "Cs", "Zl", "Zp")), max_size=20)
tricky = st.sampled_from(
    [
        "VIA",
        "via",
        "UNTIL",
        "#",
        "a#b",
        '"',
        "\\",
        '\\"',
        "a b",
        " ",
        "|",
        "é",
        "e\u0301",
        "“a”",
        "'a",
        "b'",
        "a:",
        "a;",
        "=",
        "//",
        "\u200b",
    ]
)


@st.composite
def groups(draw: st.DrawFn) -> tuple[tuple[int, ...], ...]:
    groups: list[list[int]] = [[]]
    for member in draw(st.lists(peers, min_size=1, unique=True)):
        if groups[-1] and draw(st.booleans()):
            groups.append([])
        groups[-1].append(member)
    return tuple(map(tuple, groups))


@st.composite
def links(draw: st.DrawFn) -> LinkSet:
    """Two sides between which there is at least one link."""
    some = st.lists(peers, min_size=1, max_size=PEERS - 1, unique=True).map(tuple)
    here, both = draw(some), draw(st.booleans())
    there = draw(some.filter(lambda side: len(side) > 1 or side != here))
    return draw(
        st.sampled_from(
            [
                LinkSet(here, there, both),
                LinkSet(here, None, both, "targets"),
                LinkSet(None, there, both, "sources"),
                LinkSet(here, None, both),
                LinkSet(None, there, both),
                LinkSet(None, None, both),
            ]
        )
    )


#: Values by the example of their kind.
VALUES: dict[str, st.SearchStrategy[Any]] = {
    "3": peers,
    "11": st.integers(1, PEERS + 1),
    "0.3": st.floats(0, 1).map(abs),
    "4": st.integers(2, 500),
    "2": peers,
    "1-4": st.tuples(st.integers(0, 500), st.integers(1, 500)).map(lambda two: (two[0], sum(two))),
    "12": st.tuples(st.integers(0, 500), st.integers(1, 500)).map(lambda two: (two[0], sum(two))),
    "reply": texts.filter(bool) | tricky,
    "key": texts.filter(bool) | tricky,
    "value": texts | tricky,
    "-20": st.integers(1, 500) | st.integers(-500, -1),
    "": st.booleans(),
    "1,2": st.sets(peers, min_size=1).map(lambda some: tuple(sorted(some))),
    "1-3 | 4,5": groups(),
    "FROM 3 TO OTHERS": links(),
}


@st.composite
def some_action(draw: st.DrawFn) -> Action:
    """Any action that there is, whatever is said about it."""
    kind, tick = draw(st.sampled_from(list(VERBS.values()))), draw(st.integers(0, 10**6))
    values = VALUES | {"200": st.integers(tick + 1, tick + 1000)}
    reported = {}
    for field in kind.parameters():
        value = values[field.kind.example]
        reported[field.name] = draw(st.just(field.default) | value if field.is_optional else value)
    return kind(tick, **reported)


actions = some_action()


@pytest.mark.slow
@given(actions)
def test_every_action_round_trips_through_its_text_form(action: Action) -> None:
    assert parse_line(str(action), PEERS) == action


@pytest.mark.slow
@given(actions)
def test_action_is_parsed_with_the_tick_given_as_an_argument(action: Action) -> None:
    line = str(action).removeprefix(f"AT {action.tick} ")
    assert parse_action(line, action.tick, PEERS) == action


@pytest.mark.parametrize(
    ("line", "action"),
    [
        ("at 5 fail 3", Fail(5, 3)),
        ("  AT  05   FAIL   +3   # a remark", Fail(5, 3)),
        ("AT 5 fail random", FailRandom(5)),
        ("AT 5 Partition 1, 2 ,3|4,5 until 9", Partition(5, ((1, 2, 3), (4, 5)), 9)),
        ("AT 5 DROP .5", Drop(5, 0.5)),
        ("AT 5 DROP 1e-3 UNTIL 6", Drop(5, 0.001, until=6)),
        ("AT 5 READ key via 2", Read(5, "key", via=2)),
        ('AT 5 READ key "VIA" VIA 2', Read(5, "key", "VIA", 2)),
        ("AT 5 CREATE a#b c", Create(5, "a#b", "c")),
        ('AT 5 CREATE key ""', Create(5, "key", "")),
        ("AT 5 DELETE until", Delete(5, "until")),
        ("AT 5 restart 3 keep", Restart(5, 3, keep=True)),
        ("AT 5 slow 3 every 4 until 9", Slow(5, 3, 4, 9)),
        ("AT 5 partition majority", PartitionMajority(5)),
        ("AT 5 PARTITION 1-3|4,5", Partition(5, ((1, 2, 3), (4, 5)))),
        (
            "AT 5 cut from 1 , 4 - 6 to others",
            Cut(5, LinkSet((1, 4, 5, 6), None, False, "targets")),
        ),
        ("AT 5 CUT BETWEEN 1 AND all", Cut(5, LinkSet((1,), None, both=True))),
        ("AT 5 CUT BETWEEN 1-3 AND 2,3", Cut(5, LinkSet((1, 2, 3), (2, 3), both=True))),
        ("AT 5 DELAY 4-4", Delay(5, (4, 4))),
        ("AT 5 DELAY 0-4 FROM ALL TO 2 UNTIL 9", Delay(5, (0, 4), LinkSet(None, (2,)), 9)),
        ("AT 5 DROP 1 FROM 1 TO 2 UNTIL 9", Drop(5, 1.0, LinkSet((1,), (2,)), 9)),
    ],
)
def test_alternative_spellings_of_a_line_are_accepted(line: str, action: Action) -> None:
    assert parse_line(line, PEERS) == action


@pytest.mark.parametrize(
    "line", ["", "FAIL 3", "AT", "AT 5", "AT -5 FAIL 3", 'AT 5 "FAIL" 3', "AT 5 READ VIA 3"]
)
def test_broken_lines_are_refused(line: str) -> None:
    with pytest.raises(ScenarioError):
        parse_line(line, PEERS)


@pytest.mark.parametrize(
    ("line", "sentence"),
    [
        (
            "RESTART 3 KEPT",
            "RESTART has unexpected extra text, starting at 'KEPT'; write RESTART 3 or RESTART 3 "
            "KEEP",
        ),
        ("PAUSE", "PAUSE needs a peer from 1 to 12, found nothing; write PAUSE 3 or PAUSE 3 UNTIL"),
        ("PAUSE 13", "PAUSE needs a peer from 1 to 12, found '13'"),
        (
            "PAUSE 3 UNTIL 100",
            "PAUSE needs an UNTIL tick that is later than its first tick (100), found '100'",
        ),
        (
            "RESUME 3 UNTIL 200",
            "RESUME has unexpected extra text, starting at 'UNTIL'; write RESUME 3",
        ),
        ("SLOW 3 4", "SLOW needs EVERY and a number of ticks, found '4'; write SLOW 3 EVERY 4 or"),
        ("SLOW 3 EVERY 1", "SLOW needs a number of ticks from 2 to 100000 after EVERY, found '1'"),
        ("FLAP 3 DOWN 12", "FLAP needs UP and a number of ticks, found nothing; write FLAP 3 DOWN"),
        (
            "FLAP 3 DOWN 0 UP 8",
            "FLAP needs a number of ticks from 1 to 100000 after DOWN, found '0'",
        ),
        ("CHURN 25", "CHURN needs EVERY and a number of ticks, found '25'; write CHURN EVERY 25"),
        ("DROP 110%", "DROP needs a probability from 0 to 1, found '110%'; write DROP 0.3"),
        (
            "DROP 0.1 1 TO 2",
            "DROP has unexpected extra text, starting at '1'; write DROP 0.3, DROP 0.3 BETWEEN 3",
        ),
        ("CUT", "CUT needs links such as FROM 1 TO 2, found nothing; write CUT FROM 3 TO OTHERS,"),
        ("CUT 1 TO 2", "CUT needs FROM peers TO peers or BETWEEN peers AND peers, found '1'"),
        (
            "CUT FROM 1",
            "CUT needs TO and the peers on the other side, found nothing; write CUT FROM",
        ),
        ("CUT FROM TO 2", "CUT needs peers from 1 to 12, ALL or OTHERS after FROM, found nothing"),
        ("CUT FROM 1 TO", "CUT needs peers from 1 to 12, ALL or OTHERS after TO, found nothing"),
        ("CUT FROM 1 TO 13", "CUT needs peers from 1 to 12, ALL or OTHERS after TO, found '13'"),
        ("CUT FROM 1 TO 5-3", "ALL or OTHERS after TO, found '5-3'"),
        ("CUT FROM 1 TO 2,ALL", "ALL or OTHERS after TO, found 'ALL'"),
        ("CUT FROM 1 AND 2", "ALL or OTHERS after FROM, found '1 AND 2'"),
        ("CUT BETWEEN 1 TO 2", "CUT needs AND and the peers on the other side"),
        ("CUT FROM 1,1 TO 2", "CUT lists peer 1 twice; list each peer only once"),
        ("CUT FROM 1-4,3 TO 2", "CUT lists peer 3 twice; list each peer only once"),
        ("CUT FROM 3 TO 3", "CUT has peer 3 on both sides, but a peer has no link to itself; use"),
        ("CUT FROM OTHERS TO OTHERS", "CUT has OTHERS on both sides; specify peers on one side"),
        ("CUT FROM OTHERS TO ALL", "CUT has all peers on one side, so OTHERS is empty"),
        ("CUT FROM 1-12 TO OTHERS", "so OTHERS is empty; write ALL on both sides, or list"),
        (
            "CUT FROM 1 TO 2 UNTIL soon",
            "CUT needs an UNTIL tick that is later than its first tick (100), found 'soon'",
        ),
        (
            "CLOG UNTIL 200",
            "CLOG needs FROM peers TO peers or BETWEEN peers AND peers, found 'UNTIL'",
        ),
        (
            "PARTITION HALVES 1-3",
            "PARTITION HALVES has unexpected extra text, starting at '1-3'; write PARTITION",
        ),
        ("PARTITION THIRDS", "PARTITION needs groups of peers from 1 to 12, found 'THIRDS'; write"),
        ("PARTITION 1-3 | 3", "PARTITION lists peer 3 twice; list each peer only once"),
        (
            "DELAY",
            "DELAY needs a number of ticks from 1 to 100000, or a range such as 1-4, found "
            "nothing; write DELAY",
        ),
        (
            "DELAY 0",
            "DELAY needs a number of ticks from 1 to 100000, or a range such as 1-4, found '0'",
        ),
        (
            "DELAY 4-1",
            "DELAY needs a number of ticks from 1 to 100000, or a range such as 1-4, found '4-1'",
        ),
        ("DELAY 1-2-3", "a range such as 1-4, found '1-2-3'"),
        ("DELAY 100001", "a range such as 1-4, found '100001'"),
        (
            "DUPLICATE 2",
            "DUPLICATE needs a probability from 0 to 1, found '2'; did you mean 0.02?",
        ),
        ("REORDER", "REORDER needs a probability from 0 to 1, found nothing; write REORDER 0.3"),
        ("HEAL 3", "HEAL has unexpected extra text, starting at '3'; write HEAL"),
        ("PUASE 3", "unknown verb 'PUASE'; did you mean PAUSE?"),
        ("crash 3", "unknown verb 'crash'; did you mean FAIL?"),
    ],
)
def test_invalid_line_gets_a_one_sentence_error_with_a_valid_example(
    line: str, sentence: str
) -> None:
    with pytest.raises(ScenarioError) as caught:
        parse_action(line, 100, PEERS)
    assert sentence in str(caught.value)


@pytest.mark.parametrize(
    ("line", "example"),
    [
        ("create city New York", '"New York"'),
        ("update city New York City via 3", '"New York City"'),
        ("FAIL REPLICAS 2 my key", '"my key"'),
        ("create city " + "long " * 50, '"two words"'),
        ('create city "New York" 3', None),
        ("create city Rome VIA 3 4", None),
        ("FAIL 3 4", None),
    ],
)
def test_extra_words_after_a_key_or_value_get_advice_on_quotes(
    line: str, example: str | None
) -> None:
    with pytest.raises(ScenarioError) as caught:
        parse_action(line, 100, PEERS)
    assert re.findall(r'quotes .* (".*")', str(caught.value)) == ([example] if example else [])


def test_huge_partition_line_with_repeated_peers_is_refused() -> None:
    with pytest.raises(ScenarioError, match="lists peer 1 twice"):
        parse_action("PARTITION " + "1-30000|" * 10_000 + "1", 100, peers=30_000)


def test_others_in_a_cut_may_be_peers_that_join_later() -> None:
    line = "CUT FROM 1-11 TO OTHERS"
    assert parse_action(line, 100, 12) == parse_action(line, 100, 13)


@pytest.mark.parametrize(
    "line", [line for verb in VERBS for line in re.split(r", (?=[A-Z]+ )| or ", usage(verb))]
)
def test_every_line_suggested_by_an_error_message_parses(line: str) -> None:
    assert str(parse_action(line, 100, PEERS)) == f"AT 100 {line}"


def test_ticks_are_limited_only_where_the_length_of_the_run_is_known() -> None:
    assert parse_action("FAIL 3", 10**6, PEERS) == Fail(10**6, 3)
    with pytest.raises(ScenarioError, match="ticks 0 to 699"):
        parse_action("FAIL 3", 700, PEERS, ticks=700)


def test_every_action_line_in_the_manual_parses() -> None:
    docs = Path(__file__).parents[2] / "docs/reference"
    manual = "".join((docs / name).read_text("utf-8") for name in ("scenarios.md", "faults.md"))
    manual = re.sub("## Spellings.*?\n## ", "", manual, flags=re.DOTALL)  # these are not plain
    manual = re.sub("</?code>", "`", manual).replace("&#124;", "|")
    verbs = "|".join({verb.split()[0] for verb in VERBS})
    lines = re.findall(rf"`(?:AT 1\d\d )?((?:{verbs}) [^`:$]+)`", manual)
    assert len(lines) > 30
    lines.remove("FAIL RANDOM 3")  # It stands for several actions; see `test_series.py`.
    for line in lines:
        assert str(parse_action(line, 100, peers=10)) == f"AT 100 {line}"

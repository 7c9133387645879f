"""New input is refused if the course's C++ framework cannot handle its operations."""

import pytest

from ringscope.simulation.faults.registry import parse_line
from ringscope.simulation.scenario import ScenarioError, load_scenario, parse_scenario
from ringscope.simulation.scenario.course_driver import course_timeline
from ringscope.simulation.scenario.framework_limits import (
    check_added,
    check_scenario,
    check_unless_saved,
    find_text_limit,
    fit_shipped,
    has_framework,
    list_errors,
)
from simulation.scripted_cpp import UnbuiltCode
from simulation.tiny_runs import tiny


@pytest.fixture(scope="module")
def store():
    return UnbuiltCode("MP1", "MP2")


def test_only_a_cpp_store_has_the_framework(store):
    codes = store, UnbuiltCode("MP1"), None
    assert [has_framework(tiny(code=code)) for code in codes] == [True, False, False]


@pytest.mark.parametrize(
    ("key", "value", "fact"),
    [
        ("k", None, None),
        ("k", "", "empty value"),
        ("a:b", None, "colons"),
        ("k", "5%", "printf"),
        ("k", "v" * 3899, None),
        ("é", "v" * 3899, "has 3,901"),
    ],
    ids=range(6),
)
def test_texts_must_fit_the_courses_classes(key, value, fact):
    limit = find_text_limit(key, value)
    assert fact in limit.fact if fact else limit is None


@pytest.mark.parametrize(
    ("lines", "refused"),
    [
        (["AT 50 READ k", "AT 51 READ k"], [3]),
        (["AT 60 CREATE k 5%"], [3]),
        (["AT 70 CREATE k w", "AT 60 CREATE k v", "AT 60 CREATE other v"], [3]),
        (["AT 60 CREATE k v", "AT 61 DELETE k", "AT 62 CREATE k w"], []),
        (["AT 60 CREATE k v", "AT 61 UPDATE k w", "AT 62 CREATE k w"], [5]),
        (["AT 50 CREATE k v", "AT 60 CREATE k v"], [3]),
        (["AT 10 FAIL 1", "AT 40 READ k EVERY 2"], [4]),
    ],
)
def test_each_line_that_the_framework_cannot_handle_gets_one_error(store, lines, refused):
    assert [error.line for error in list_errors(tiny(*lines, ticks=90, code=store))] == refused
    assert list_errors(tiny(*lines, ticks=90)) == []


@pytest.mark.parametrize("tick", [90, 110])
def test_the_users_create_is_blamed_for_a_key_that_the_course_test_creates(store, tick):
    test = tiny("CRUD_TEST: CREATE", "KEYS: 1", ticks=120, code=store)
    [create] = course_timeline(test, test.seed)
    [error] = list_errors(test.with_(timeline=[create.at(tick)]))
    assert "the key may already exist" in error.reason


def test_a_saved_or_accepted_line_is_not_refused_again(store):
    early = tiny("AT 10 READ k", code=store)
    with pytest.raises(ScenarioError):
        check_unless_saved(early)
    check_unless_saved(early.with_(rules=13))
    check_scenario(tiny("AT 5 FAIL 1", "AT 10 READ k", code=store), known=early)
    with pytest.raises(ScenarioError, match="AT 11 READ k"):
        check_scenario(tiny("AT 10 READ k", "AT 11 READ k", code=store), known=early)


@pytest.mark.parametrize(
    ("written", "done", "added", "is_refused"),
    [
        (["AT 60 CREATE k v"], [], "AT 70 CREATE k w", True),
        (["AT 80 CREATE k v"], [], "AT 70 CREATE k w", True),
        ([], ["AT 60 CREATE k v"], "AT 70 CREATE k w", True),
        (["AT 60 CREATE k v"], ["AT 65 DELETE k"], "AT 70 CREATE k w", False),
        (["AT 60 CREATE k v", "AT 61 CREATE k v"], [], "AT 70 READ k", False),
        ([], [], "AT 50 READ k", True),
        ([], [], "AT 70 READ k value1", True),
        ([], [], "AT 10 FAIL 1", False),
    ],
)
def test_an_added_action_is_refused_only_for_an_error_that_it_causes(
    store, written, done, added, is_refused
):
    arguments = (
        tiny(*written, ticks=90, code=store),
        1,
        [*map(parse_line, done)],
        [parse_line(added)],
    )
    if is_refused:
        with pytest.raises(ScenarioError):
            check_added(*arguments)
    else:
        check_added(*arguments)


@pytest.mark.parametrize(
    ("early_line", "is_moved"), [("AT 45 CREATE b v", True), ("AT 45 FAIL 1", False)]
)
def test_only_early_creates_of_a_shipped_scenario_move_to_the_start_of_the_store(
    monkeypatch, tmp_path, store, early_line, is_moved
):
    text = f"MAX_NNB: 3\nAT 40 CREATE a v\n{early_line}\nAT 51 READ a\n"
    (path := tmp_path / "demo.conf").write_text(text, encoding="utf-8", newline="")
    monkeypatch.setattr(
        "ringscope.simulation.scenario.framework_limits.shipped", lambda: {"demo": path}
    )
    demo = load_scenario(path).with_(node=store.reference)
    ticks = [action.tick for action in fit_shipped(demo).timeline]
    assert ticks == ([51, 51, 51] if is_moved else [40, 45, 51])
    edited = parse_scenario(demo.text + "AT 60 READ a\n", "demo")
    for other in load_scenario(path), demo.with_(name="mine"), demo.with_(rules=13), edited:
        assert fit_shipped(other) is other

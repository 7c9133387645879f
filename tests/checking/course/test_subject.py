"""A result names the code that ran, and the settings that are not the course's."""

from types import SimpleNamespace

import pytest

from ringscope.checking.course.subject import (
    Subject,
    describe_subjects,
    describe_tested,
    is_changed_test,
    is_correct_store,
    list_changed_settings,
    subject_of,
    subject_of_code,
)
from ringscope.simulation.scenario import parse_scenario

READ = "MAX_NNB: 10\nCRUD_TEST: READ\n"
SINGLE = "MAX_NNB: 10\nSINGLE_FAILURE: 1\n"
LOSSY = f"{SINGLE}DROP_MSG: 1\n"


@pytest.mark.parametrize(
    ("test", "text", "changed"),
    [
        ("read", READ, ()),
        ("read", f"{READ}SEED: 7\nAT 50 FAIL 2", ()),
        ("read", f"{READ}TICKS: 701", ()),
        ("read", f"{READ}TICKS: 699", ("TICKS",)),
        ("read", f"{READ}REPLICAS: 5", ("REPLICAS",)),
        ("read", "MAX_NNB: 10", ("CRUD_TEST",)),
        ("singlefailure", SINGLE, ()),
        ("singlefailure", SINGLE.replace("10", "20"), ("MAX_NNB",)),
        ("multifailure", SINGLE, ("SINGLE_FAILURE",)),
        ("singlefailure", f"{SINGLE}CRUD_TEST: READ", ("CRUD_TEST",)),
        ("singlefailure", f"{SINGLE}TICKS: 701", ("TICKS",)),
        ("singlefailure", f"{SINGLE}MSG_DROP_PROB: 0.5", ()),
        ("msgdropsinglefailure", f"{LOSSY}MSG_DROP_PROB: 0.5", ("MSG_DROP_PROB",)),
    ],
)
def test_only_settings_that_can_change_the_points_count_as_changed(test, text, changed):
    scenario = parse_scenario(text, test)
    assert list_changed_settings(scenario, test) == changed
    assert is_changed_test(scenario) == bool(changed)
    assert not is_changed_test(parse_scenario(text, "mine"))


def solution(path=None, *, keeps_members=True):
    features = SimpleNamespace(keeps_members=keeps_members)
    return SimpleNamespace(
        language="C++", name="mp2", reference="mp2@1f", _solution_path=path, features=features
    )


def test_solution_is_named_after_its_folder_or_its_zip(tmp_path):
    (tmp_path / "mine.zip").touch()
    paths = None, tmp_path / "mine", tmp_path / "mine.zip"
    subjects = [subject_of_code(solution(path)) for path in paths]
    assert [subject.name for subject in subjects] == ["mp2/", "mine/", "mine.zip"]
    assert {(subject.kind, subject.reference) for subject in subjects} == {("user", "mp2@1f")}


@pytest.mark.parametrize(
    ("single_failure", "keeps_members", "membership", "expected"),
    [
        (False, False, "GOSSIP", "GOSSIP"),
        (None, True, "GOSSIP", "GOSSIP"),
        (None, False, "GOSSIP", None),
        (True, True, "NODE", None),
    ],
)
def test_built_in_membership_is_named_if_it_did_the_codes_share(
    single_failure, keeps_members, membership, expected
):
    code = solution(keeps_members=keeps_members)
    scenario = SimpleNamespace(code=code, single_failure=single_failure, membership=membership)
    subject = subject_of(scenario)
    assert (subject.membership, "built-in" in subject.text) == (expected, bool(expected))


def test_only_the_built_in_store_without_a_bug_is_known_to_be_correct():
    correct = subject_of(parse_scenario(READ, "read"))
    planted = subject_of(SimpleNamespace(code=None, store="FORGETFUL"))
    assert (correct.kind, correct.reference, "bug" in correct.text) == ("built-in", None, False)
    assert planted.text.endswith("bug FORGETFUL")
    named_alike = Subject("user", correct.name, "a@1f", "")
    assert [is_correct_store(s) for s in (correct, planted, named_alike)] == [True, False, False]


def test_description_names_each_code_and_each_unusual_scenario_once():
    text = describe_tested([parse_scenario(READ, "read"), parse_scenario(READ, "update")])
    assert [text.count(word) for word in ("built-in store", "read", "update")] == [1, 0, 1]
    text = describe_subjects([], changed=["read", "update"], uploaded=["read"])
    assert [text.count(word) for word in ("Tested", "upload", "read", "update")] == [0, 1, 1, 1]
    assert describe_subjects([]) == ""

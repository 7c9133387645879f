"""Which tests a program gets, and the points of one run; see "Add tests of your own"."""

from io import BytesIO

import msgspec
import pytest
from msgspec.structs import replace
from tests.grading.submissions.programs.conftest import GOLDEN
from tests.grading.submissions.programs.submission_examples import check_of

from ringscope.checking.course.report import Cause, LogEvidence, LostPoints, Section
from ringscope.grading.advice import defects
from ringscope.grading.submissions.programs import own_test_fields
from ringscope.grading.submissions.programs.expectation_results import (
    ExpectationResult,
    ExpectationResults,
)
from ringscope.grading.submissions.programs.own_test_files import read_own_tests
from ringscope.grading.submissions.programs.own_tests import OwnTest, OwnTests
from ringscope.grading.submissions.programs.run_grade import ProgramTest, program_tests
from ringscope.simulation.scenario import COURSE_SCENARIOS, parse_scenario
from ringscope.support.intake.files import IntakeError

OF_MP1 = "MAX_NNB: 10\nSINGLE_FAILURE: 1\nDROP_MSG: 0\nMSG_DROP_PROB: 0.1\n"
OF_MP2 = "MAX_NNB: 10\nCRUD_TEST: CREATE\n"
WITHOUT_RUBRIC = "MAX_NNB: 4\nTICKS: 70\nAT 20 CREATE a b\nAT 35 READ a\n"
EXPECTING = WITHOUT_RUBRIC.replace("a b", "a b EXPECT success").replace(
    "READ a", "READ a EXPECT value b"
)
PROGRESS = 'properties = ["progress"]\n'
TEST = OwnTest("big.conf", 7)


def program_test(text, own=None, edition="2023"):
    return ProgramTest(parse_scenario(text, "big"), edition, own)


def grade_results(*results, own=TEST):
    written = msgspec.json.encode(ExpectationResults(results, "passed"))
    [check] = program_test(EXPECTING, own).grade(BytesIO(written)).checks
    return check


def list_expecting_lines(test):
    return [line for line in test.text.splitlines() if "EXPECT" in line]


@pytest.fixture
def read(tmp_path):
    def read(text, fields="", conf="big.conf", copies=1):
        table = f'[[test]]\nconf = "{conf}"\npoints = 7\ntext = """\n{text}"""\n{fields}\n'
        (tmp_path / "tests.toml").write_text(table * copies)
        [test] = read_own_tests(tmp_path / "tests.toml").test
        return test

    return read


@pytest.mark.parametrize(("earned", "points", "has_passed"), [
    (0, 0, False), (5, 3, False), (9, 6, False), (10, 7, True),
])  # fmt: skip
def test_rubrics_points_are_scaled_and_rounded_down(earned, points, has_passed):
    check = TEST.check(Section.of([check_of(earned)]))
    assert (check.points, check.max, check.passed) == (points, 7, has_passed)


@pytest.mark.parametrize(("test", "name"), [
    (TEST, "hidden.big"), (OwnTest("more/a b.c-d.conf", 7, hidden=False), "own.a_b_c-d"),
])  # fmt: skip
def test_custom_test_is_hidden_by_default_and_named_after_its_scenario(test, name):
    assert test.check(Section.of([check_of(10)])).id == name


def test_failed_test_has_every_reason_once_and_the_evidence_of_its_first_loss():
    causes = [Cause("Lost reply", "No reply came.")]
    why = LostPoints("rule", "expected", "seen", causes=["cause"], specific=True, defects=causes)
    evidence = [LogEvidence(1, 20, "line")]
    first = replace(check_of(4), evidence=evidence, tick=20, explanation=why)
    check = TEST.check(Section.of([check_of(10), first, check_of(2), check_of(4)]))
    assert (check.reason, check.evidence, check.tick) == ("4 were seen 2 were seen", evidence, 20)
    shown = check.explanation
    assert (shown.causes, shown.specific, shown.defects) == (["cause"], True, causes)
    assert (shown.expected, shown.seen) == ("40 of 40", f"20. {check.reason}")


def test_failed_expectation_is_explained_with_its_line_and_tick_and_what_was_seen():
    check = grade_results(
        ExpectationResult(3, True, "success", "success", 22),
        ExpectationResult(4, False, "value b", "value c", 37),
    )
    shown = check.explanation
    assert (check.points, check.max, check.tick) == (0, 7, 37)
    assert "full points or 0" in shown.rule
    assert shown.rule.endswith("line 4 is: AT 35 READ a EXPECT value b")
    assert (shown.expected, shown.seen) == ("value b", "At tick 37: value c")


@pytest.mark.parametrize(("points", "is_all_or_nothing"), [(1, True), (2, False)])
def test_test_with_a_rubric_offers_partial_points_only_if_it_has_several(points, is_all_or_nothing):
    check = OwnTest("big.conf", points).check(Section.of([check_of(5)]))
    assert (check.points == 0) == is_all_or_nothing
    assert ("full points or 0" in check.explanation.rule) == is_all_or_nothing


@pytest.mark.parametrize(("passed", "is_explained"), [(False, True), (None, False)])
def test_failed_check_without_a_known_cause_is_still_explained(passed, is_explained):
    check = TEST.check(Section.of([replace(check_of(4), passed=passed)]))
    assert (check.explanation is not None) == is_explained


@pytest.mark.parametrize(("nodes", "language"), [([False], "auto"), ([False, True], "any")])
def test_one_test_for_nodes_allows_python(nodes, language):
    assert OwnTests(tuple(replace(TEST, nodes=flag) for flag in nodes)).language == language


@pytest.mark.parametrize(("text", "fields", "assignment"), [
    (OF_MP1, "", "mp1"), (OF_MP2, "", "mp2"), (OF_MP1, 'assignment = "mp2"', "mp2"),
])  # fmt: skip
def test_scenario_with_single_failure_belongs_to_mp1_by_default(read, text, fields, assignment):
    test = read(text, fields)
    assert (test.assignment, test.text, test.properties) == (assignment, text, None)


@pytest.mark.parametrize("is_for_nodes", [False, True])
def test_scenario_is_rewritten_only_for_the_cpp_framework(read, is_for_nodes):
    test = read("CRUD_TEST: CREATE\nMAX_NNB: 10\n", f"nodes = {str(is_for_nodes).lower()}")
    assert (test.text == OF_MP2) != is_for_nodes


@pytest.mark.parametrize("text", [
    OF_MP2 + "AT 20 CREATE a b\n", OF_MP2 + "TICKS: 900\n", EXPECTING,
])  # fmt: skip
def test_scenario_beyond_the_cpp_framework_runs_on_ringscopes_driver(read, text):
    assert program_test(text, read(text)).needs_simulation
    assert not program_test(OF_MP2, read(OF_MP2)).needs_simulation


@pytest.mark.parametrize("field", ['succeed = "all"', "tolerates = 1", "recovers_within = 9"])
def test_scenario_with_a_rubric_takes_no_requirements(read, field):
    with pytest.raises(IntakeError, match="graded by a rubric"):
        read(OF_MP2, field)


@pytest.mark.parametrize(("fields", "operations", "properties"), [
    ("succeed = [35, 20]", ["20 CREATE a b", "35 READ a"], ["consistency"]),
    ('succeed = "all"\nproperties = []', ["20 CREATE a b", "35 READ a"], []),
    (PROGRESS + "succeed = [35]", ["35 READ a"], ["progress"]),
    ('assignment = "mp1"', [], ["completeness", "accuracy", "agreement"]),
])  # fmt: skip
def test_fields_of_a_test_become_its_expectations(read, fields, operations, properties):
    assert list_expecting_lines(read(WITHOUT_RUBRIC, fields)) == [
        *(f"AT {operation} EXPECT success" for operation in operations),
        *(f"EXPECT property {name} holds" for name in (*properties, "code")),
    ]


@pytest.mark.parametrize(("fields", "recovery"), [
    ('tolerates = "Minority"', ("minority", None)), ("tolerates = 1\nrecovers_within = 9", (1, 9)),
])  # fmt: skip
def test_test_decides_when_the_peers_must_recover(read, fields, recovery):
    assert read(EXPECTING + "EXPECT property progress holds\n", fields).recovery[:2] == recovery


def test_listed_scenario_with_expectations_requires_only_these(read):
    test = read(EXPECTING + "POINTS: 20\n")
    assert (test.points, len(list_expecting_lines(test))) == (7, 2)


@pytest.mark.parametrize(("field", "complaint"), [
    (PROGRESS, "has expectations"), ("succeed = []", "has expectations"),
    ("recovers_within = 40", "applies only to"),
])  # fmt: skip
def test_field_that_expectations_would_override_is_refused(read, field, complaint):
    with pytest.raises(IntakeError, match=complaint):
        read(EXPECTING, field)


@pytest.mark.parametrize("field", ["recovers_within = 40", "tolerates = 1"])
@pytest.mark.parametrize("properties", ["", 'properties = ["replicas"]'])
def test_field_that_affects_no_required_property_is_refused(read, field, properties):
    with pytest.raises(IntakeError, match=f"`{field.split()[0]}` applies only to"):
        read(WITHOUT_RUBRIC, f"nodes = true\n{properties}\n{field}")


@pytest.mark.parametrize(("lines", "name"), [
    ("AT 20 CREATE a b\nAT 40 FAIL REPLICAS 2 a\nAT 41 READ a\n", "consistency"),
    ("AT 20 CREATE a b\n", "consistency"),
    ("AT 20 READ a\n", "durability"),
])  # fmt: skip
def test_property_that_the_scenario_cannot_check_for_correct_code_is_refused(read, lines, name):
    with pytest.raises(IntakeError, match=f"requires {name}, but its scenario does not check"):
        read(f"MAX_NNB: 5\nTICKS: 70\n{lines}", f'nodes = true\nproperties = ["{name}"]')


def test_operation_must_succeed_by_default_if_the_built_in_store_succeeds_with_five_seeds(
    read, monkeypatch
):
    seeds = []

    def check_expectations(scenario, seed):
        seeds.append(seed)
        return ExpectationResults([ExpectationResult(4, seed != 3, "success", "")], "failed")

    monkeypatch.setattr(own_test_fields, "check_expectations", check_expectations)
    text = read(WITHOUT_RUBRIC).text
    assert ("CREATE a b EXPECT success" in text, "READ a EXPECT" in text) == (True, False)
    assert seeds == [1, 2, 3, 4, 5]


def test_store_test_must_require_an_operation_or_list_its_properties(read):
    hopeless = "MAX_NNB: 4\nTICKS: 70\nAT 20 UPDATE a b\n"
    assert "EXPECT success" not in read(hopeless, PROGRESS).text
    with pytest.raises(IntakeError, match="does nothing would pass"):
        read(hopeless)


@pytest.mark.parametrize("options", [{"copies": 0}, {"copies": 2}, {"conf": "read.conf"}])
def test_file_needs_a_test_and_a_new_name_for_each_scenario(read, options):
    with pytest.raises(IntakeError, match=r"tests\.toml: .*needs (at least one|a different name)"):
        read(OF_MP2, **options)


@pytest.mark.parametrize(("text", "fields", "complaint"), [
    ("", "", r"^big\.conf: "),
    ("MAX_NNB: many\n", "", "MAX_NNB"),
    (WITHOUT_RUBRIC + "AT 40 READ a -> c\n", "nodes = true", "READ takes no value"),
    (OF_MP2, "recovers_within = 0", r"^tests\.toml: test 1: `recovers_within` must be"),
    (OF_MP2, "zzz = 1", "the fields are conf, points"),
    (OF_MP2, "succeed = " + "9" * 5000, "too many digits"),
], ids=["no scenario", "scenario", "read", "value", "field", "number"])  # fmt: skip
def test_mistake_in_a_test_or_its_scenario_is_named(read, text, fields, complaint):
    with pytest.raises(IntakeError, match=complaint):
        read(text, fields)


@pytest.mark.parametrize(("kind", "is_node", "has_official", "names"), [
    ("mp2", False, True, ["create", "delete", "read", "update", "store"]),
    ("mp2", False, False, ["store"]),
    ("mp2", True, False, ["store", "node"]),
    ("mp1", True, False, ["detector"]),
    (None, True, True, []),
])  # fmt: skip
def test_program_gets_the_tests_of_its_assignment_and_language(kind, is_node, has_official, names):
    custom = (
        OwnTest("detector.conf", 7, assignment="mp1", text=OF_MP1),
        OwnTest("store.conf", 7, assignment="mp2", text=OF_MP2),
        OwnTest("node.conf", 7, assignment="mp2", text=OF_MP2, nodes=True),
    )
    tests = program_tests(kind, is_node, "2015", OwnTests(custom, has_official))
    assert [test.scenario.name for test in tests] == names
    assert all(test.edition == "2015" for test in tests)
    custom_names = [name for name in names if name not in COURSE_SCENARIOS]
    assert [test.own.name for test in tests if test.own] == custom_names


@pytest.mark.parametrize(("text", "own", "edition", "is_punished"), [
    (OF_MP2, None, "2023", True),
    (OF_MP2, None, "2015", False),
    (OF_MP1, None, "2023", False),
    (OF_MP1, TEST, "2015", True),
])  # fmt: skip
def test_crash_costs_all_points_in_a_custom_test_and_in_mp2_of_2023(
    text, own, edition, is_punished
):
    assert program_test(text, own, edition).punishes_crash == is_punished


@pytest.mark.parametrize(("verdicts", "points"), [
    ({3: True, 4: True}, 7), ({3: True, 4: False}, 0), ({3: True, 4: None}, 0), ({3: True}, 0),
    ({1: True, 2: True}, 0), ({}, 0),
])  # fmt: skip
def test_points_need_a_passed_check_for_every_expectation(verdicts, points):
    check = grade_results(*(ExpectationResult(*item, "", "") for item in verdicts.items()))
    assert (check.points, check.max, check.passed) == (points, 7, points == 7)
    assert (check.explanation is None) == (points == 7)


def test_runs_of_a_test_with_expectations_begin_with_its_own_seed():
    test = program_test(EXPECTING + "SEED: 70\n", TEST)
    assert [test.get_seed(number) for number in (1, 2)] == [70, 71]


def test_unreadable_report_of_a_node_gives_no_points():
    [check] = program_test(EXPECTING, TEST).grade(BytesIO(b"{")).checks
    assert (check.id, check.points, check.max) == ("hidden.big", 0, 7)
    assert check.explanation.expected == defects.A_READABLE_LOG.words


def test_run_that_cannot_be_graded_loses_even_the_points_of_an_empty_log():
    test = program_test(OF_MP2)
    assert test.grade(BytesIO()).total == 3
    section = test.without_points(defects.A_READABLE_LOG, "no log", ["Write a log."])
    assert (section.total, section.max) == (0, 3)
    assert section.checks[0].explanation.causes == ["Write a log."]


@pytest.mark.parametrize(("rubric", "points"), [("official", 7), ("strict", 0)])
def test_empty_log_of_create_passes_only_the_official_rubric(rubric, points):
    section = program_test(OF_MP2, replace(TEST, rubric=rubric)).grade(BytesIO())
    assert (section.total, section.max) == (points, 7)


@pytest.mark.parametrize(("peers", "has_passed"), [(10, True), (12, False)])
def test_log_is_graded_for_the_number_of_peers_of_the_custom_test(peers, has_passed):
    test = program_test(OF_MP1.replace("10", str(peers)), TEST)
    [check] = test.grade(BytesIO((GOLDEN / "singlefailure.log").read_bytes())).checks
    assert check.passed == has_passed

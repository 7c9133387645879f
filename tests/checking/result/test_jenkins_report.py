"""A report for Jenkins's xUnit plugin has no attribute `verdict`, and is green only for a pass."""

from io import BytesIO, StringIO
from xml.etree import ElementTree

import pytest
from click.testing import CliRunner
from tests.grading.books.examples import ANN, program_of
from tests.server.conftest import application

from ringscope.checking.course.report import Check
from ringscope.checking.result.junit import Suite, junit
from ringscope.cli import main
from ringscope.grading.books.grade_book import BOOK_FORMATS, GradeBook
from ringscope.server.web.factory import Config

#: The attributes that the plugin's schema, `junit-10.xsd`, allows in the elements that we write.
ALLOWED_ATTRIBUTES = {
    "testsuites": {"name", "tests", "failures", "errors"},
    "testsuite": {"name", "tests", "failures", "errors"},
    "properties": set(),
    "property": {"name", "value"},
    "testcase": {"name", "classname"},
    "failure": {"message"},
    "error": {"message"},
    "skipped": {"message"},
    "system-out": set(),
}


def count_problems(report):
    """Check the attributes of `report`, and return how many test cases make a build fail."""
    root = ElementTree.fromstring(report)
    for element in root.iter():
        assert element.attrib.keys() <= ALLOWED_ATTRIBUTES[element.tag]
    problems = len(root.findall(".//failure") + root.findall(".//error"))
    assert int(root.get("failures")) + int(root.get("errors")) == problems
    return problems


def suite_with(passed):
    return Suite("mine", [Check("read", "", 0, 0, passed, "a reason")])


@pytest.mark.parametrize(
    ("suites", "verdict", "problems"),
    [
        ([suite_with(True)], "", 0),
        ([suite_with(False)], "", 1),
        ([suite_with(None)], "", 1),
        ([suite_with(True)], "failed", 1),
        ([Suite("mine", [], error="not graded")], "", 1),
        ([Suite("mine", [])], "", 1),
        ([], "", 1),
    ],
)
def test_jenkins_report_has_a_failure_unless_the_verdict_is_passed(suites, verdict, problems):
    assert count_problems(junit("ringscope", suites, verdict, for_jenkins=True)) == problems


def test_grade_log_writes_a_jenkins_report_and_may_replace_it(tmp_path):
    log = tmp_path / "create.log"
    log.write_text("131\n")
    report = tmp_path / "report.xml"
    for form in "junit", "jenkins":
        CliRunner().invoke(main, ["grade-log", str(log), "--format", form, "--out", str(report)])
    assert count_problems(report.read_bytes()) > 0


def test_grade_book_has_a_jenkins_report():
    report = StringIO()
    BOOK_FORMATS["jenkins"](GradeBook("2015", 5, "median", [program_of(ANN, 60)]), report)
    assert count_problems(report.getvalue()) == 1


@pytest.mark.slow
def test_rest_has_jenkins_reports_of_scenarios_and_of_logs(tmp_path):
    fault_free = "MAX_NNB: 3\nTICKS: 40\n"
    with application(Config(tmp_path)) as client:
        passed = client.post("/api/grade/jenkins.xml", json={"text": fault_free})
        assert count_problems(passed.data) == 0

        undecided = client.post("/api/grade", json={"text": fault_free + "AT 39 FAIL 2\n"}).json
        assert undecided["verdict"] == "undecided"
        assert count_problems(client.get(f"/api/grade/{undecided['job']}/jenkins.xml").data) == 1

        log = BytesIO(b"131\n"), "create.log"
        assert count_problems(client.post("/api/grade-log/jenkins.xml", data={"log": log}).data) > 0

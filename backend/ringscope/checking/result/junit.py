"""Grades as JUnit XML, which CI systems display: one suite per grade, one test case per check.

Lost points and violated properties are failures.  A grade that could not be computed is an error.

The root element has the attribute `verdict`. Jenkins's xUnit plugin rejects a report with an
attribute that its schema `junit-10.xsd` lacks, so a report `for_jenkins` omits the attribute.
"""

import re
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from typing import TYPE_CHECKING, NamedTuple
from xml.etree import ElementTree

from ringscope.checking.course.report import Check, Report, check_details
from ringscope.checking.course.subject import Subject
from ringscope.checking.result.text import describe_result
from ringscope.checking.result.verdict import GradingVerdict, all_checks, verdict_of
from ringscope.support.phrasing import escape_unprintable
from ringscope.support.private_code import hide_code_in_file

if TYPE_CHECKING:
    from ringscope.checking.result.suite import SuiteCell, SuiteTable


class Suite(NamedTuple):
    """The data for one JUnit test suite, which represents one grade.

    `error` is the reason why the grade could not be computed, or None if it was computed.
    `properties` has (name, value) pairs for programs.
    """

    name: str
    checks: Sequence[Check]
    notes: Sequence[str] = ()
    error: str | None = None
    properties: Sequence[tuple[str, str]] = ()


def grading_as_junit(reports: Sequence[Report], *, for_jenkins: bool = False) -> str:
    """Return a JUnit XML document with one test suite per report, named after its seed.

    If the verdict is undecided, a failing test case is added, so that CI does not show a success.
    """
    verdict = verdict_of(reports)
    result = " ".join(describe_result(reports).text.split())
    suites = [
        Suite(
            f"seed {report.seed}",
            all_checks(report),
            notes=describe_result([report]).text.split("\n"),
            properties=list(_list_properties(report)),
        )
        for report in reports
    ]
    if verdict == "undecided":  # CI systems treat skipped cases as a success.
        suites.append(_failing_suite(result))
    return _without_code(junit("ringscope", suites, verdict, result, for_jenkins=for_jenkins))


def suite_as_junit(table: "SuiteTable", *, for_jenkins: bool = False) -> str:
    """Return a JUnit XML document with one test suite per store, and one test case per test."""
    suites = []
    for store in table.stores:
        cells = [cell for cell in table.cells if cell.store == store.name]
        properties = [
            *_describe_subject(store.subject),
            ("points", str(store.points)),
            ("max_points", str(store.max)),
        ]
        notes = [f"{cell.test}: {cell.points} of {cell.max} points" for cell in cells]
        suites.append(Suite(store.name, list(map(_as_case, cells)), notes, None, properties))
    document = junit("ringscope", suites, table.verdict, table.summary, for_jenkins=for_jenkins)
    return _without_code(document)


def _without_code(document: str) -> str:
    """CI systems show a report to more people than may read the code."""
    return hide_code_in_file(document.encode(), "application/xml").decode()


def _as_case(cell: "SuiteCell") -> Check:
    # CI systems treat a skipped case as a success, so a test that is not decided fails.
    has_passed = cell.outcome == "passed"
    return Check(cell.test, cell.test, cell.points, cell.max, has_passed, cell.summary)


def _failing_suite(reason: str) -> Suite:
    return Suite("verdict", [Check("verdict", "", 0, 0, False, reason)])


def _describe_subject(subject: Subject) -> Iterator[tuple[str, str]]:
    yield "subject", subject.text
    yield "subject.kind", subject.kind
    if subject.reference:
        yield "subject.reference", subject.reference


def _list_properties(report: Report) -> Iterator[tuple[str, str]]:
    for subject in report.subjects:
        yield from _describe_subject(subject)
    for name in report.changed_scenarios:
        yield "changed_scenario", name
    for name in report.replaced_scenarios:
        yield "replaced_scenario", name


def junit(
    name: str,
    suites: Iterable[Suite],
    verdict: str = "",
    heading: str = "",
    *,
    for_jenkins: bool = False,
) -> str:
    """Return a JUnit XML document for `suites`, with `name` and `verdict` on its root element.

    An empty `verdict` is computed from the suites. `heading` becomes a comment at the top, because
    strict readers reject unknown elements.
    """
    suites = list(suites)
    verdict = verdict or _verdict_of_suites(suites)
    if for_jenkins and verdict != "passed" and not _has_failure(suites):
        # Without the attribute `verdict`, only a failing test case shows that this is no pass.
        suites.append(_failing_suite(f"The result is {verdict}, although no check has failed."))
    root = ElementTree.Element("testsuites", name=name)
    root.extend(map(_element, suites))
    for count in ("tests", "failures", "errors"):
        root.set(count, str(sum(int(suite.get(count, 0)) for suite in root)))
    if not for_jenkins:
        root.set("verdict", verdict)
    if heading:  # A comment must not contain two hyphens in a row.
        comment = re.sub("-(?=-)", "- ", escape_unprintable(heading))
        root.insert(0, ElementTree.Comment(f" {comment} "))
    ElementTree.indent(root)
    text = ElementTree.tostring(root, encoding="unicode")
    return f'<?xml version="1.0" encoding="UTF-8"?>\n{text}\n'


def _has_failure(suites: Sequence[Suite]) -> bool:
    return any(suite.error or any(map(_has_failed, suite.checks)) for suite in suites)


def _verdict_of_suites(suites: Sequence[Suite]) -> GradingVerdict:
    if _has_failure(suites):
        return "failed"
    checks = [check for suite in suites for check in suite.checks]
    is_each_suite_checked = bool(suites) and all(suite.checks for suite in suites)
    if is_each_suite_checked and all(check.passed for check in checks):
        return "passed"
    return "undecided"


def _element(suite: Suite) -> ElementTree.Element:
    name = escape_unprintable(suite.name)
    element = ElementTree.Element("testsuite", name=name)
    failures = sum(map(_has_failed, suite.checks))
    counts = {
        "tests": len(suite.checks) or 1,
        "failures": failures,
        "errors": int(bool(suite.error)),
    }
    for count, number in counts.items():
        element.set(count, str(number))
    if suite.properties:
        properties = ElementTree.SubElement(element, "properties")
        for key, value in suite.properties:
            ElementTree.SubElement(
                properties, "property", name=key, value=escape_unprintable(value)
            )
    if suite.error:
        case = ElementTree.SubElement(element, "testcase", classname=name, name="grading")
        ElementTree.SubElement(case, "error", message=escape_unprintable(suite.error))
    for check, case_name in zip(suite.checks, _case_names(suite.checks), strict=True):
        case = ElementTree.SubElement(element, "testcase", classname=name, name=case_name)
        if _has_failed(check):
            points = f"{check.points}/{check.max}: " if check.max else ""
            message = escape_unprintable(points + check.reason)
            failure = ElementTree.SubElement(case, "failure", message=message)
            failure.text = "\n".join(map(escape_unprintable, check_details(check)))
        elif check.passed is None or not check.applies:
            ElementTree.SubElement(case, "skipped", message=escape_unprintable(check.reason))
    if suite.notes:
        notes = ElementTree.SubElement(element, "system-out")
        notes.text = "\n".join(map(escape_unprintable, suite.notes))
    return element


def _case_names(checks: Sequence[Check]) -> Iterator[str]:
    """Yield a unique name for each check, because GitLab ignores test cases with repeated names."""
    counts = Counter(check.id for check in checks)
    seen = Counter[str]()
    for check in checks:
        seen[check.id] += 1
        ending = f" #{seen[check.id]}: {check.title}" if counts[check.id] > 1 else ""
        yield escape_unprintable(check.id + ending)


def _has_failed(check: Check) -> bool:
    return check.applies and (check.points < check.max or check.passed is False)

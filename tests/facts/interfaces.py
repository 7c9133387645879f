"""Play one case in each interface that needs no browser, and return what it shows."""

import json
import re
from typing import NamedTuple
from xml.etree import ElementTree

from click.testing import CliRunner
from tests.waiting import PATIENCE

import ringscope as rs
from ringscope.cli import main

WORDS = {"passed": "Passed", "failed": "Failed", "undecided": "Not decided"}
NOTE_ON_SINGLE_RUN = "This is one run with Ringscope's driver, and not the grade of the folder."


class Shown(NamedTuple):
    """What an interface shows. A field is None if the interface does not have it.

    Attributes:
        word: Passed, Failed or Not decided.
        total: The points and their maximum.
        text: The result with all its lines.
        is_success: What a script gets, such as whether the exit code is 0.
    """

    word: str | None = None
    total: tuple[int, int] | None = None
    text: str | None = None
    is_success: bool | None = None


def find_word(text):
    return re.match(r"Passed|Failed|Not decided|", text)[0]


def in_one_line(text):
    return " ".join(text.split())


def total_of(report):
    """Return the points and the maximum of a report or a run's grade in JSON."""
    return tuple(report["mp1"][name] + report["mp2"][name] for name in ("total", "max"))


def click(request, case):
    """Play `case` on the server as a user does, and return the id of the finished run.

    `request(path, body)` returns the body of the response. Without `body`, it is a GET request.
    """
    body = {"text": case.text, "name": "clicked", "paused": True, "speed": 0, **_node(case)}
    run = json.loads(request("/runs", body))["id"]
    tick = 0
    for action in case.clicks:
        request(f"/runs/{run}/step", {"ticks": action.tick - tick})
        request(f"/runs/{run}/actions", {"line": str(action)})
        tick = action.tick
    request(f"/runs/{run}/step", {"ticks": case.scenario.ticks - tick})
    return run


def _node(case):
    return {"node": case.code.stem} if case.code else {}


def show_run_grade(grade):
    verdict = grade["verdict"]
    return Shown(WORDS[verdict["outcome"]], total_of(grade), verdict["summary"])


def grade_with_rest(request, case):
    """Return what `POST /api/grade` and its JUnit report show."""
    body = {"text": case.conf, "name": "clicked", "wait": PATIENCE, **_node(case)}
    grading = json.loads(request("/grade", body))
    [report] = grading["reports"]
    junit = ElementTree.fromstring(request(f"/grade/{grading['job']}/junit.xml", None))
    return {
        "POST /api/grade": Shown(WORDS[grading["verdict"]], total_of(report), grading["summary"]),
        "JUnit": Shown(
            WORDS[junit.get("verdict")],
            text=in_one_line(junit.findtext("*/system-out")),
            is_success=junit.find(".//failure") is None,
        ),
    }


def grade_in_shell(*words):
    shell = CliRunner().invoke(main, ["grade", *map(str, words)], catch_exceptions=False)
    assert shell.exit_code in (0, 1), shell.output
    # The result is above the table of the runs, or below it if they are unchanged tests.
    result = re.search(r"^(?:Passed|Failed|Not decided).*(?:\n.+)*", shell.stdout, re.MULTILINE)[0]
    rows = re.findall(r"^\S+ +(\d+)/(\d+) ", shell.stdout, re.MULTILINE)
    total = tuple(sum(int(row[column]) for row in rows) for column in (0, 1))
    return Shown(find_word(result), total, in_one_line(result), shell.exit_code == 0)


def grade_in_notebook(scenario):
    """Return what `rs.run` and `rs.grade` show."""
    run = rs.run(scenario)
    verdict = run.verdict
    table = rs.grade(scenario)
    # Only a single run needs this note. A grading names the runs that it has made.
    summary = verdict.summary.removesuffix(f" {NOTE_ON_SINGLE_RUN}")
    return {
        "rs.run": Shown(WORDS[verdict.outcome], _sum(run.grade), summary, bool(verdict)),
        "repr of the verdict": Shown(find_word(repr(verdict))),
        "rs.grade": Shown(find_word(repr(table)), _sum(table), is_success=table.has_passed),
        "its column passed": Shown(is_success=bool(table.passed.all())),
    }


def _sum(table):
    return int(table["points"].sum()), int(table["max"].sum())


def grade_file(request, case, folder):
    """Return what each interface shows for a file that has the clicks of `case` as lines."""
    (path := folder / "clicked.conf").write_text(case.conf, "utf-8")
    options = ["--node", case.code] if case.code else []
    scenario = rs.load(path, node=case.code) if case.code else rs.load(path)
    return {
        **grade_with_rest(request, case),
        "the shell": grade_in_shell(path, *options),
        **grade_in_notebook(scenario),
    }


def list_differences(shown, fields=Shown._fields):
    """Yield a message for each of `fields` in which the interfaces of `shown` do not agree."""
    for field in fields:
        values = {name: getattr(entry, field) for name, entry in shown.items()}
        if field == "is_success":
            values |= {f"{name} (word)": s.word == "Passed" for name, s in shown.items() if s.word}
        values = {name: value for name, value in values.items() if value is not None}
        if len(set(values.values())) > 1:
            lines = "".join(f"\n    {name}: {value}" for name, value in values.items())
            yield f"Two results ({field}):{lines}"

"""Made-up checks, endings and reports. Nothing is simulated.

Unless a test says otherwise, they belong to the run "run" of the scenario "mine".
"""

from ringscope.checking.audit.ending import Ending, FinalDoubt, FinalHarm
from ringscope.checking.audit.report import ToleranceReport
from ringscope.checking.course.report import (
    Check,
    ExpectationFacts,
    LostPoints,
    Report,
    RunFacts,
    Section,
)
from ringscope.checking.course.subject import Subject

MINE = Subject("user", "mine.py", "mine@1", "your file mine.py")
OTHER = Subject("user", "other.py", "other@2", "your file other.py")
BUILT_IN = Subject("built-in", "SOUND", None, "the built-in store")
CRASH = "the crash of peer 2"
EXPLANATION = LostPoints("RULE", "EXPECTED", "SEEN")


def check(kind, passed=False, *, name=None, scenario="mine", owner="run", **fields):
    """Return a check without points."""
    name = name or kind
    return Check(
        f"{scenario}.{name}", name, 0, 0, passed, "REASON.", kind=kind, owner=owner, **fields
    )


def guarantee(name, passed=True, **fields):
    kind = "code" if name == "code" else "guarantee"
    return check(kind, passed, name=name, guarantee=name, **fields)


def expectation(passed, line=5, **fields):
    details = ExpectationFacts(line, "success")
    return check("expectation", passed, name=f"line-{line}", expectation=details, **fields)


def graded(passed, points=None, *, name="read.1", **fields):
    """Return a check of the course with a maximum of ten points."""
    if points is None:
        points = 10 if passed else 0
    return Check(name, "Reads", points, 10, passed, "REASON.", **fields)


def harm(kind, **fields):
    return FinalHarm(kind, f"HARM-{kind}.", **fields)


def bug(kind, **fields):
    return harm(kind, is_bug=True, **fields)


def doubt(kind):
    return FinalDoubt(kind, f"DOUBT-{kind}.")


def facts(
    *problems,
    faults=CRASH,
    exempt=(),
    run="run",
    scenario="mine",
    subject=MINE,
    answer=(),
    **fields,
):
    """Return the facts of a run that has ended with `problems`, which are harms and doubts.

    `answer` has further fields of the `ToleranceReport`.
    """
    harms = tuple(problem for problem in problems if isinstance(problem, FinalHarm))
    doubts = tuple(problem for problem in problems if isinstance(problem, FinalDoubt))
    ending = Ending(faults, harms, doubts, "all intact.")
    tolerance = ToleranceReport(
        "survived", "HEADLINE", "evidence.", tick=70, exempt=exempt, ending=ending, **dict(answer)
    )
    fields.setdefault("is_course_test", False)
    fields.setdefault("has_points", fields["is_course_test"])
    return RunFacts(run, scenario, subject, tolerance=tolerance, **fields)


def report(*parts, seed=1, mp1=(), **fields):
    """Return a report with `parts`, which are checks and facts. Checks with points go to MP2."""
    checks = [part for part in parts if isinstance(part, Check)]
    return Report(
        seed,
        Section.of(mp1),
        Section.of([found for found in checks if found.max]),
        [found for found in checks if not found.max],
        facts=[part for part in parts if isinstance(part, RunFacts)],
        **fields,
    )

"""What the outcome and the points of a finished run must be, whatever the words."""

from tests.facts.points import count_points

#: With these causes, the result says that the code has a bug.
ACCUSATIONS = ("bug", "code")


def list_checks(grade):
    return [*grade["mp1"]["checks"], *grade["mp2"]["checks"]]


def is_unchanged_test(run):
    scenario = run.scenario
    is_test = scenario.crud_test is not None or scenario.single_failure is not None
    return is_test and not (run.clicks or scenario.timeline)


def list_wrong_outcomes(case, grade, run):
    """Yield a message for each rule that the outcome or the points in `grade` break."""
    verdict = grade["verdict"]
    outcome = verdict["outcome"]
    if verdict["cause"] == "unconfirmed":  # A limit has stopped C++, so nothing was audited.
        if outcome != "undecided":
            yield f"A stopped run is {outcome}."
        return
    ending = verdict["tolerance"]["ending"]
    has_bug = verdict["cause"] in ACCUSATIONS or any(harm["is_bug"] for harm in ending["harms"])
    if has_bug and case.store.is_correct:
        yield f"A correct store is accused: {verdict['summary']}"
    if has_bug and outcome != "failed":
        yield f"A run with a bug has not failed: {verdict['summary']}"
    has_survived = bool(ending["faults"]) and not (ending["harms"] or ending["doubts"])
    if (verdict["fault_tolerance"] == "survived") != has_survived:
        yield f"The faults are {verdict['fault_tolerance']}, but the result rests on {ending}."
    if outcome == "passed" and not is_unchanged_test(run):
        if run.final.damaged:
            yield f"A run has passed with the damaged keys {sorted(run.final.damaged)}."
        if run.wrong_answers:
            yield f"A run has passed with the wrong answer {run.wrong_answers[0]}."
    earns_points = case.store.is_correct and not case.store.hides_copies
    if outcome != "passed" and is_unchanged_test(run) and earns_points:
        yield f"A correct store has not passed a test of the course: {verdict['summary']}"
    if verdict["cause"] == "points" and earns_points:
        yield f"A correct store has failed a check that applies: {verdict['summary']}"
    yield from _list_wrong_points(grade, run)


def _list_wrong_points(grade, run):
    for section in grade["mp1"], grade["mp2"]:
        checks = section["checks"]
        sums = sum(check["points"] for check in checks), sum(check["max"] for check in checks)
        if sums != (section["total"], section["max"]):
            yield f"The checks add up to {sums}, not to {section['total']} of {section['max']}."
    shown = {check["id"]: (check["points"], check["max"]) for check in list_checks(grade)}
    expected = count_points(run)
    if shown != expected:
        yield f"The points are {shown}, but the course's rules give {expected}."

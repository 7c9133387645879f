"""Play generated cases, and collect each false statement and each run with two results."""

import json
import os
import traceback
from collections import Counter
from contextlib import contextmanager
from math import ceil

import msgspec
from tests.facts import audit, guarantees, result  # noqa: F401  (They register their checks.)
from tests.facts.cases import draw_case
from tests.facts.interfaces import click, grade_file, list_differences, show_run_grade
from tests.facts.outcome import is_unchanged_test, list_wrong_outcomes
from tests.facts.sentences import MET, list_false_statements
from tests.facts.truth import Truth

from ringscope.checking.result.run_verdict import RunChecker
from ringscope.simulation.inputs import RunInputs


def read_seeds(store, default_runs):
    """Return the seeds for `store`. Environment variables may ask for other ones."""
    first = int(os.environ.get("RINGSCOPE_FIRST_SEED", "0"))
    runs = int(os.environ.get("RINGSCOPE_FAULT_RUNS", default_runs))
    # A run with the store's own membership protocol takes about three times as long.
    is_slow = store.is_cpp or not store.has_keys
    return range(first, first + (ceil(runs / 3) if is_slow else runs))


def list_texts(verdict):
    """Return the result of a verdict in JSON, and its details, with a line for each part."""
    texts = []
    for line in verdict["answers"]:
        title = f"{line['label']}: {line['headline']}" if line["label"] else line["headline"]
        texts.append("\n".join([f"{title}. {line['detail']}", line["advice"], *line["parts"]]))
    return texts


def grade_in_process(case):
    """Return the parts of REST's grade of `case` that `list_problems` needs, without a server."""
    checker = RunChecker(RunInputs.of(case.scenario, actions=case.clicks))
    verdict = checker.verdict(checker.run())
    mp1, mp2 = checker.points(checker.results())
    return json.loads(msgspec.json.encode({"verdict": verdict, "mp1": mp1, "mp2": mp2}))


def list_problems(case, grade, run):
    """Yield what is false in `grade`, the grade of a finished run as REST gives it."""
    yield from list_wrong_outcomes(case, grade, run)
    told = {"case": case, "grade": grade}
    for text in list_texts(grade["verdict"]):
        scopes = [{}]
        if text.startswith("Faults: "):  # It has the worst harm of the run, or of an episode.
            episodes = grade["verdict"]["tolerance"]["faults"]
            scopes += [audit.describe_episode(answer, run) for answer in episodes]
        attempts = []
        for scope in scopes:
            attempts.append(list_false_statements(text, run, told | scope))
            if not attempts[-1]:
                break
        yield from min(attempts, key=len)


def is_graded_by_course(run):
    """Return whether the course would grade a store with this run."""
    scenario = run.scenario
    is_store_test = scenario.crud_test is not None and scenario.single_failure is None
    return is_store_test and scenario.keys == 100 and is_unchanged_test(run)


def list_differences_without_driver(shown):
    """Compare the interfaces for a test of the course, and C++ that lacks the course's driver.

    A single run is judged by itself. A grading needs official runs for a pass.
    """
    single = {name: shown[name] for name in ("rs.run", "repr of the verdict")}
    gradings = {name: entry for name, entry in shown.items() if name not in single}
    yield from list_differences(shown, ("total",))
    for group in single, gradings:
        yield from list_differences(group, ("word", "is_success"))
    expected = "Failed" if shown["rs.run"].word == "Failed" else "Not decided"
    if shown["the shell"].word != expected:
        yield f"The grading is {shown['the shell'].word}, and not {expected}."


class Trial:
    """The runs of one store on one server.

    Args:
        code: The path of the store's code, or None for the built-in store.
        request: Sends a request to the server's API, as `interfaces.click` describes.

    Attributes:
        problems: For each case with problems, a text with all of them and the case's `.conf`.
        counts: The numbers of runs, and of the runs with each cause.
    """

    def __init__(self, store, code, folder, request):
        self.store = store
        self.code = code
        self.folder = folder
        self.request = request
        self.problems = []
        self.counts = Counter()
        self._met_before = MET.copy()

    @property
    def met(self):
        """How often this trial has checked each kind of sentence or clause."""
        return MET - self._met_before

    def summarize(self):
        """Return the numbers for the report at the end of the tests."""
        return {"counts": self.counts, "met": self.met, "problems": len(self.problems)}

    @contextmanager
    def collecting(self, subject):
        """Yield a list for the problems of `subject`. An exception is one more problem."""
        found = []
        try:
            yield found
        except Exception:
            found.append(traceback.format_exc(limit=-4))
        if found:
            self.problems.append("\n  ".join([str(subject), *dict.fromkeys(found)]))

    def play(self, seed, check_page=None):
        """Play one case. `check_page(run_id, case, grade, run)` yields the page's problems."""
        case = draw_case(self.store, self.code, seed)
        self.counts["runs"] += 1
        with self.collecting(case) as found:
            run_id = click(self.request, case)
            grade = json.loads(self.request(f"/runs/{run_id}/grade", None))
            self.counts[grade["verdict"]["cause"]] += 1
            run = Truth(case.scenario, case.clicks)
            found += list_problems(case, grade, run)

            # A fault in a file is not "your" fault, so its words differ from those for a click.
            of_file = grade_file(self.request, case, self.folder)
            if self.store.is_cpp and is_graded_by_course(run):
                found += list_differences_without_driver(of_file)
            else:
                found += list_differences(of_file)
            of_clicks = {"the clicked run": show_run_grade(grade), "the file": of_file["rs.run"]}
            found += list_differences(of_clicks, ("word", "total"))
            told = {"case": case, "grade": grade, "is_file": True}
            found += list_false_statements(of_file["rs.run"].text, run, told)

            if check_page:
                self.counts["runs on the page"] += 1
                found += check_page(run_id, case, grade, run)

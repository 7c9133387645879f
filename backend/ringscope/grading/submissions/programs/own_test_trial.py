"""Find mistakes in the staff's tests before any student is graded.

A test that correct code fails, or that no submission can run, would cost everybody its points.
"""

import re
from collections.abc import Collection, Iterator, Sequence
from io import BytesIO

from ringscope.checking.course.official import TESTS, Assignment
from ringscope.checking.course.report import Check
from ringscope.grading.submissions.programs.batch_options import BatchOptions
from ringscope.grading.submissions.programs.live_driver import new_code
from ringscope.grading.submissions.programs.node_main import run_test
from ringscope.grading.submissions.programs.own_tests import OwnTest
from ringscope.grading.submissions.programs.run_grade import ProgramTest, program_tests
from ringscope.grading.submissions.programs.submission import SOLUTION, Submission
from ringscope.grading.submissions.programs.workspace import source_text
from ringscope.peers.python.loading.sources import NodeSources
from ringscope.simulation.run_name import ConfText, RunName
from ringscope.simulation.scenario import ScenarioError
from ringscope.simulation.scenario.framework_limits import check_scenario
from ringscope.simulation.scenario.with_node import parse_with_node
from ringscope.support.intake.files import IntakeError
from ringscope.support.phrasing import blank_unprintable, join_words

#: The built-in store gets as many runs of a test as a student, but no more than this.
_MAX_TRIAL_RUNS = 5
_MAX_NAMES = 10
#: A node that has none of these words cannot be a store.
_OPERATION = re.compile(r"(?<![\w.])(create|read|update|delete)\s*[(=]")


def check_tests_apply(submissions: Sequence[Submission], options: BatchOptions) -> None:
    """Raise `IntakeError` if the staff's tests apply to no submission, or C++ cannot run one."""
    programs = _list_programs(submissions)
    cpp_kinds = {options.kind or work.kind for work in programs if not work.is_node}
    for kind in TESTS:
        if kind in cpp_kinds:
            _check_cpp_can_run(kind, options)
    tests = options.tests
    if not (programs and tests.test) or len(_list_unused(programs, options)) < len(tests.test):
        return
    # A TOML file may list tests for the other assignment, as long as the course's tests count.
    if tests.official and not tests.is_suite:
        return
    kinds = {kind for work in programs for kind in _list_kinds(work, options)}
    if any(test.applies_to(kind, is_node=True) for test in tests.test for kind in kinds):
        raise IntakeError(
            "the submissions are C++, but their tests in the file passed to --tests have nodes "
            "= true, which is only for Python; remove that field, or write official = true"
        )
    # An autograder must give a result to a student who has submitted the wrong assignment.
    if tests.is_suite or not programs[0].home.is_named:
        raise _refuse_other_assignment(kinds)


def check_tests_fit(
    options: BatchOptions, kinds: Sequence[Assignment], *, accepts_cpp: bool
) -> None:
    """Like `check_tests_apply`, for an autograder that accepts the assignments `kinds`."""
    tests = options.tests
    is_used = any(test.applies_to(kind, is_node=True) for test in tests.test for kind in kinds)
    if not is_used and (tests.is_suite or not tests.official):
        raise _refuse_other_assignment(kinds)
    if accepts_cpp:
        for kind in kinds:
            _check_cpp_can_run(kind, options)


def _refuse_other_assignment(kinds: Collection[Assignment]) -> IntakeError:
    return IntakeError(
        "the tests apply to no submission, because none of them is for "
        f"{join_words(map(str.upper, kinds))}. A test with client operations is for MP2. Pass "
        "other tests, or check the assignment"
    )


def _check_cpp_can_run(kind: Assignment, options: BatchOptions) -> None:
    """Raise `IntakeError` for a test that no C++ solution of the assignment `kind` can run."""
    for test in program_tests(kind, is_node=False, edition=options.edition, own=options.tests):
        if not test.needs_simulation:
            continue
        # The limits are those of the course's framework, so empty files can stand for a solution.
        files = dict.fromkeys([SOLUTION["mp1"], SOLUTION[kind]], "")
        code = new_code(NodeSources(SOLUTION["mp1"], files))
        name = test.scenario.name
        try:
            check_scenario(parse_with_node(test.scenario.text, name, f"{name}.conf", code))
        except ScenarioError as error:
            raise IntakeError(
                f"{error}. Every C++ solution would fail this test. If it is only for Python, "
                "pass --language python, or list it in a tests.toml with nodes = true"
            ) from None


def list_test_warnings(options: BatchOptions, submissions: Sequence[Submission] = ()) -> list[str]:
    """Return a warning for the tests that are not used, and one for each that correct code fails.

    This runs the tests on the built-in store. The warnings quote hidden tests, so only staff may
    see them. `submissions` is empty if they are not known yet.
    """
    tests = options.tests
    if not tests.trial:
        return []
    warnings = []
    if tests.unlisted:
        names = join_words(tests.unlisted, _MAX_NAMES)
        warnings.append(
            f"Warning: no [[test]] table lists these files, so they give no points: {names}."
        )
    programs = _list_programs(submissions)
    unused = _list_unused(programs, options) if programs else []
    if unused:
        names = join_words(map(_describe_audience, unused), _MAX_NAMES)
        warnings.append(f"Warning: these tests apply to no submission: {names}.")
    for test in tests.test:
        if test not in unused:
            warnings += _try_on_built_in_store(test, options)
    return list(map(blank_unprintable, warnings))


def _try_on_built_in_store(own: OwnTest, options: BatchOptions) -> Iterator[str]:
    try:
        scenario = RunName(ConfText(own.name, own.text), is_built_in=True).scenario
    except ScenarioError as error:
        yield f"Warning: the built-in store cannot run the test {own.name}: {error.reason}."
        return
    test = ProgramTest(scenario, options.edition, own)
    runs = min(options.runs, _MAX_TRIAL_RUNS)
    failed: list[Check] = []
    for number in range(1, runs + 1):
        written, _ = run_test(scenario, test.get_seed(number, options.seed))
        failed += (check for check in test.grade(BytesIO(written)).checks if not check.passed)
    if failed:
        how_often = f" in {len(failed)} of {runs} runs" if len(failed) < runs else ""
        yield (
            f"Warning: the built-in store fails the test {own.name}{how_often}. "
            f"{failed[0].reason} Check that a correct solution can pass this test."
        )


def _list_programs(submissions: Sequence[Submission]) -> list[Submission]:
    return [work for work in submissions if not work.problem and (work.kind or work.is_node)]


def _list_unused(programs: Sequence[Submission], options: BatchOptions) -> list[OwnTest]:
    """Return the staff's tests that apply to none of `programs`."""
    if not options.tests.test:
        return []
    audience = {(kind, work.is_node) for work in programs for kind in _list_kinds(work, options)}
    return [
        test
        for test in options.tests.test
        if not any(test.applies_to(kind, is_node=is_node) for kind, is_node in audience)
    ]


def _list_kinds(work: Submission, options: BatchOptions) -> list[Assignment]:
    """Return the assignments that `work` may solve. Only loading a node would show them exactly."""
    if kind := options.kind or work.kind:
        return [kind]
    sources = (file for path, file in work.files.items() if path.endswith(".py"))
    try:
        may_be_store = any(_OPERATION.search(source_text(file)) for file in sources)
    except IntakeError, OSError:  # The student's grade will report this file.
        may_be_store = True
    return ["mp1", "mp2"] if may_be_store else ["mp1"]


def _describe_audience(test: OwnTest) -> str:
    words = [test.assignment.upper()] if test.assignment else []
    if test.nodes:
        words.append("Python")
    return f"{test.name} (for {' in '.join(words)})"

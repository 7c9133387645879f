"""Commands that grade scenarios over many seeds, and commands that grade uploaded logs."""

from collections.abc import Mapping, Sequence
from textwrap import shorten
from typing import Annotated, Any, Literal, get_args

from msgspec import UNSET, Meta, UnsetType

from ringscope.checking.course.editions import EDITION_OF_LOGS, EditionName
from ringscope.checking.course.official import TESTS, Assignment
from ringscope.checking.result.campaign import (
    is_solution,
    list_scenarios_to_grade,
    runs_to_grade,
    scenarios_to_grade,
)
from ringscope.checking.result.junit import grading_as_junit, suite_as_junit
from ringscope.grading.books.corrections import Correction
from ringscope.grading.books.mark_sheet import StaffChoices
from ringscope.grading.books.proposal import Proposal
from ringscope.grading.submissions.assignment import CountedAttempt
from ringscope.grading.submissions.logs.grade import Rubric
from ringscope.server.commands.forms import add_note
from ringscope.server.commands.runs import Seed
from ringscope.server.commands.scenario_choice import (
    ConfName,
    ConfText,
    Membership,
    check_empty_node,
    choose_scenario,
    is_built_in,
    served_run,
)
from ringscope.server.commands.table import rest
from ringscope.server.commands.uploads import CONFS, LOGS, SUBMISSIONS, Conf
from ringscope.server.jobs.gradings import SuiteRequest
from ringscope.server.jobs.reports import BOOK_REPORTS, SMALL_REPORT_BYTES, BookFormat, logs_report
from ringscope.server.jobs.staff_choices import ClassFacts
from ringscope.server.problems import as_invalid, bad_request, conflict, invalid
from ringscope.server.services import Services
from ringscope.server.storage.log_storage import GzippedGrading
from ringscope.server.wire.gradings import Grading
from ringscope.server.wire.submissions import LogGrading, LogLines
from ringscope.simulation.scenario import COURSE_SCENARIOS, Scenario, ScenarioError
from ringscope.support.phrasing import pluralize
from ringscope.support.testcases import SUITE_DIR, list_tests

LineNumber = Annotated[int, Meta(ge=1, le=2**53)]
#: The longest time that a request may wait for a grading, in seconds.
MAX_WAIT = 3600.0
Seeds = Annotated[str, Meta(max_length=64, description="range of seeds, for example 1-200")] | None
Wait = (
    Annotated[
        float, Meta(ge=0, le=MAX_WAIT, description="seconds to wait for the grading to finish")
    ]
    | None
)
Scenarios = (
    Annotated[
        Sequence[Conf | str],
        Meta(
            description=(
                "scenarios to grade; give each as an object with a name and a text, or as the "
                "name of a stored scenario"
            )
        ),
    ]
    | UnsetType
)
StoredNames = (
    Annotated[
        Sequence[str] | str,
        Meta(description="names of stored scenarios; suite stands for the shipped suite"),
    ]
    | UnsetType
)
_NodeName = Annotated[str, Meta(max_length=64)]
NodeNames = (
    Annotated[
        Sequence[_NodeName] | _NodeName,
        Meta(description="nodes to grade: those that the server has loaded, or built-in"),
    ]
    | None
)
GradingId = Annotated[str, Meta(description="id of the grading")]
Column = Annotated[
    str,
    Meta(
        max_length=300, description="column of the Canvas grade book, written as TITLE or mp2=TITLE"
    ),
]
#: A warning may name many students, and proxies refuse large headers.
_MAX_NOTE_LENGTH = 400
Exported = Annotated[
    Literal["mp1", "mp2", "both"],
    Meta(description="assignment to grade, and to export in the table for a learning platform"),
]
Attempt = Annotated[
    CountedAttempt,
    Meta(description="which attempt counts if a student submitted several times; default: last"),
]
ClassId = Annotated[
    str,
    Meta(
        min_length=1,
        description=(
            "id of the class to continue; it keeps its work, its corrections, and the files and "
            "options that this request leaves out"
        ),
    ),
]
_Rubric = Annotated[Rubric, Meta(description="default: both, but official for a report")]
_EditionOfLogs = Annotated[
    EditionName,
    Meta(description=f"edition of the course's grading scripts; default: {EDITION_OF_LOGS}"),
]
_UploadCount = Annotated[
    int, Meta(ge=0, description="the value of `uploads` in the choices that you have read")
]
_ReplacesGrades = Annotated[
    bool, Meta(description="let the platform's table replace the grades in `kept` of `exports`")
]
_HandInNumber = Annotated[int, Meta(ge=1, le=2**31, description="number of the hand-in")]
ConfOfLogs = (
    Annotated[
        str,
        Meta(description="scenario to assume for logs whose file names do not identify one"),
    ]
    | None
)
_JunitFormat = Literal["junit", "jenkins"]
_JUNIT_REPORTS = {form: BOOK_REPORTS[form] for form in get_args(_JunitFormat)}


# --- scenarios -----------------------------------------------------------------------------------


@rest("POST /api/grade", status=202, location="/api/grade/{0.job}", upload=CONFS)
def grade_scenarios(
    server: Services,
    scenarios: Scenarios = UNSET,
    seed: Seed | None = None,
    seeds: Seeds = None,
    wait: Wait = None,
    scenario: StoredNames = UNSET,
    text: ConfText = None,
    name: ConfName = None,
    node: NodeNames = None,
    membership: Membership = None,
) -> Grading:
    """Grade one or more scenarios, and get the verdict.

    Send a .conf as `file`, or the name of a stored scenario as `scenario`. The JSON body `{}`, or
    no body, grades the course's seven scenarios. In the response, `verdict` is `passed`, `failed`
    or `undecided`, and `summary` gives the cause.

    To grade a suite, repeat `file` or send a zip of the folder, and repeat `node`. If a scenario
    has expectations or there are several nodes, `table` has the result of each test for each store.

    If the grading takes longer than `wait` seconds, the status is 202 and `verdict` is null. Then
    poll `GET /api/grade/{job}`.
    """
    if seed is not None and seeds is not None:
        raise invalid("pass either the parameter `seed` or the parameter `seeds`, not both")
    if seed is not None:
        seeds = str(seed)
    given = _list_given_scenarios(scenario, scenarios, text, name)
    nodes = _list_nodes(server, node, given)
    if not (given or nodes or membership) and (scenario, scenarios) != (UNSET, UNSET):
        raise invalid(
            "the list of scenarios is empty; specify at least one scenario, or omit the list to "
            "grade the course's scenarios"
        )
    given = _with_shipped_suite(server, given)
    server.gradings.check_count(len(given), len(nodes))
    if nodes:
        columns = [_list_files_to_grade(server, given, store, membership) for store in nodes]
    else:
        columns = [_list_files_to_grade(server, given, None, membership)]
    request = SuiteRequest(nodes, _texts_by_name(server, given))
    replaced = _list_replaced_by_uploads(server, given)
    grading = server.gradings.start(columns, seeds, replaced, request)
    seconds = server.gradings.default_wait(grading) if wait is None else wait
    return server.gradings.wait(grading.job, seconds, server.caller.is_connected)


def _list_given_scenarios(
    scenario: StoredNames, scenarios: Scenarios, text: str | None, name: str | None
) -> list[Conf | str]:
    """Join the three ways in which a request can give scenarios."""
    given: list[Conf | str] = []
    if isinstance(scenario, str):
        given.append(scenario)
    elif scenario:
        given += scenario
    if scenarios:
        given += scenarios
    if text is not None:
        given.append(Conf("unnamed" if name is None else name, text))
    elif name is not None:
        raise invalid(
            "the parameter `name` only gives a name to a single text or file; to choose a stored "
            "scenario, use the parameter `scenario`"
        )
    return given


def _list_nodes(server: Services, node: NodeNames, given: Sequence[Conf | str]) -> list[str]:
    """Return the different nodes of a request. Raises `ProblemError` for an empty name or list."""
    if node is None:
        return []
    nodes = [node] if isinstance(node, str) else list(dict.fromkeys(node))
    if not any(nodes):
        check_empty_node(server, "", given)
        return []
    if not all(nodes):
        raise bad_request("node: one of the names is empty; give it a value, or leave it out")
    return nodes


def _with_shipped_suite(server: Services, given: Sequence[Conf | str]) -> list[Conf | str]:
    """Replace the name `suite` by the shipped tests, unless a scenario has that name."""
    expanded: list[Conf | str] = []
    for choice in given:
        if choice == SUITE_DIR.name and server.library.find_exactly(SUITE_DIR.name) is None:
            expanded += [Conf(path.stem, path.read_text("utf-8")) for path in list_tests(SUITE_DIR)]
        else:
            expanded.append(choice)
    return expanded


def _texts_by_name(server: Services, given: Sequence[Conf | str]) -> dict[str, str]:
    texts = {}
    for choice in given:
        if isinstance(choice, Conf):
            conf = choice
        else:
            conf = choose_scenario(server, choice, None, None, must_be_current=False)
        texts[conf.name] = conf.text
    return texts


def _list_replaced_by_uploads(server: Services, given: Sequence[Conf | str]) -> list[str]:
    replaced = []
    for choice in given:
        if isinstance(choice, str):
            name = server.library.find(choice.removesuffix(".conf")).name
            if server.library.is_hidden_by_upload(name):
                replaced.append(name)
    return replaced


def _list_files_to_grade(
    server: Services, given: Sequence[Conf | str], node: str | None, membership: str | None
) -> list[tuple[str, str]]:
    """Return the (name, text) pairs to grade. A served node among `given` runs the others, too."""
    if not given:
        return _list_course_tests(server, node, membership)
    if len(given) > 1 and not node:
        scenarios = [_load(server, choice, None, membership) for choice in given]
        if any(map(is_solution, scenarios)):
            with as_invalid(ScenarioError, "invalid-scenario"):
                scenarios = list_scenarios_to_grade(scenarios)
            return [(scenario.name, scenario.text) for scenario in scenarios]
    files = []
    yield_now = server.runtime.time_slice()
    for choice in given:
        files += _to_grade(server, choice, node, membership)
        yield_now()
    return files


def _load(
    server: Services, given: Conf | str, node: str | None, membership: str | None
) -> Scenario:
    if isinstance(given, Conf):
        conf = choose_scenario(server, None, given.text, given.name, node, membership)
    else:
        conf = choose_scenario(server, given, None, None, node, membership)
    return server.library.check(conf.text, conf.name)


def _to_grade(
    server: Services, given: Conf | str, node: str | None, membership: str | None
) -> list[tuple[str, str]]:
    """Return the (name, text) pairs to grade for `given`, a scenario or a stored scenario's name.

    If `given` names a node, the result is the course's scenarios run with that node. `node` and
    `membership` override those settings in the scenario.
    """
    if isinstance(given, Conf):
        conf = choose_scenario(server, None, given.text, given.name, node, membership)
        return [(conf.name, conf.text)]
    if node:
        scenario = _load(server, given, None, None)
        if scenarios_to_grade([scenario]) != [scenario]:  # `given` stands for the course's tests.
            return _list_course_tests(server, node, membership)
    scenarios = scenarios_to_grade([_load(server, given, node, membership)])
    return [(scenario.name, scenario.text) for scenario in scenarios]


def _list_course_tests(
    server: Services, node: str | None, membership: str | None
) -> list[tuple[str, str]]:
    """Return the (name, text) pairs that grade `node`, or the built-in store if that is None."""
    if node is None or is_built_in(server, node):
        tests = [Conf(name, server.library.shipped_text(name)) for name in COURSE_SCENARIOS]
        return _list_files_to_grade(server, tests, None, membership)
    with as_invalid(ScenarioError, "invalid-scenario"):
        runs = runs_to_grade(served_run(server, node, membership))
        return [(run.scenario.name, run.scenario.text) for run in runs]


@rest("POST /api/grade", forms=_JUNIT_REPORTS, upload=CONFS)
def grade_for_ci(
    server: Services,
    scenarios: Scenarios = UNSET,
    seed: Seed | None = None,
    seeds: Seeds = None,
    wait: Wait = MAX_WAIT,
    scenario: StoredNames = UNSET,
    text: ConfText = None,
    name: ConfName = None,
    node: NodeNames = None,
    membership: Membership = None,
    form: _JunitFormat = "junit",
) -> str:
    """Grade scenarios for CI: wait for the results, and return them as JUnit XML.

    In `junit.xml`, the attribute `verdict` of `<testsuites>` has the result. `jenkins.xml` omits
    the attribute, because Jenkins's xUnit plugin rejects it. Fails with 409 if the grading has not
    finished after `wait` seconds.
    """
    named = scenario, text, name, node, membership
    return _junit(grade_scenarios(server, scenarios, seed, seeds, wait, *named), form)


@rest("GET /api/grade/<job>", forms=_JUNIT_REPORTS)
def read_grading_for_ci(server: Services, job: GradingId, form: _JunitFormat = "junit") -> str:
    """Get the results of a finished grading as JUnit XML."""
    return _junit(server.gradings.find(job), form)


def _junit(grading: Grading, form: _JunitFormat) -> str:
    if grading.state != "done":
        reason = grading.error or f"it has done {grading.done} of {grading.total} runs"
        raise conflict(f"grading {grading.job} is {grading.state}: {reason}", "not-done")
    for_jenkins = form == "jenkins"
    if grading.table is not None:
        return suite_as_junit(grading.table, for_jenkins=for_jenkins)
    return grading_as_junit(grading.reports, for_jenkins=for_jenkins)


@rest("GET /api/grade/<job>")
def read_grading(server: Services, job: GradingId) -> Grading:
    """Get the progress and results of a grading.

    `job` is in the response of `POST /api/grade`. `verdict` is null until `state` is `done`.
    """
    return server.gradings.find(job)


@rest("DELETE /api/grade/<job>")
def cancel_grading(server: Services, job: GradingId) -> None:
    """Cancel a grading."""
    server.gradings.cancel(job)


# --- logs ----------------------------------------------------------------------------------------


@rest("POST /api/grade-proposal", upload=SUBMISSIONS, open_to="guests")
def propose_grading(server: Services, file: Mapping[str, Any]) -> Proposal:
    """Propose the settings for grading uploaded programs or logs. Nothing is run or stored."""
    return server.log_gradings.propose(file, server.caller)


@rest("POST /api/grade-log", location="/api/grade-log/{0.id}", upload=LOGS, open_to="guests")
def grade_logs(
    server: Services,
    log: Sequence[Any],
    conf: ConfOfLogs = None,
    rubric: _Rubric | None = None,
    edition: _EditionOfLogs | None = None,
    roster: Sequence[Any] = (),
    corrections: Sequence[Any] = (),
    kind: Exported | None = None,
    column: Column | None = None,
    attempt: Attempt | None = None,
    class_: ClassId | None = None,
) -> Annotated[GzippedGrading, LogGrading]:
    """Grade uploaded log files, such as a dbg.log, or zip archives of log files.

    The scenario of a log is detected from its name or its content. If that fails, pass `conf`.
    """
    tables = {"roster": roster, "corrections": corrections}
    kinds = [assignment for assignment in TESTS if kind in (assignment, "both")]
    choices = StaffChoices(kinds, [column] if column else [])
    return server.log_gradings.grade(
        log, conf or None, rubric, edition, tables, choices, attempt, server.caller, class_
    )


@rest("POST /api/grade-log", forms=BOOK_REPORTS, upload=LOGS)
def report_logs(
    server: Services,
    form: BookFormat,
    log: Sequence[Any],
    conf: ConfOfLogs = None,
    rubric: _Rubric | None = None,
    edition: _EditionOfLogs | None = None,
    roster: Sequence[Any] = (),
    corrections: Sequence[Any] = (),
    kind: Exported | None = None,
    column: Column | None = None,
    attempt: Attempt | None = None,
    class_: ClassId | None = None,
) -> str:
    """Grade uploaded logs, and return a report in the format that the path names."""
    if rubric is None and class_ is None:
        rubric = "official"
    graded = grade_logs(
        server, log, conf, rubric, edition, roster, corrections, kind, column, attempt, class_
    )
    return read_log_report(server, graded.id, form)


@rest("POST /api/grade-log/<grading>/choices", open_to="owner")
def choose_for_class(
    server: Services,
    grading: GradingId,
    assignments: Annotated[Sequence[Assignment], Meta(max_length=2)] = (),
    columns: Annotated[Sequence[Column], Meta(max_length=2)] = (),
    corrections: Sequence[Correction] = (),
    previous: StaffChoices | None = None,
    uploads: _UploadCount | None = None,
    replaces_grades: _ReplacesGrades = False,
) -> Annotated[GzippedGrading, LogGrading]:
    """Change how the grades of a class are exported or corrected, and return the updated grades.

    Give the assignments to export, their columns in Canvas, and the manual corrections. They
    replace all earlier choices. Pass the choices that you have read as `previous`, so that the
    request fails with 409 if somebody has changed them or has continued the class since.
    """
    columns = [column for column in columns if column]
    choices = StaffChoices(assignments, columns, corrections, replaces_grades=replaces_grades)
    return server.log_gradings.choose(grading, choices, previous, uploads)


@rest("POST /api/grade-log/<grading>/withdraw", open_to="owner")
def withdraw_hand_in(
    server: Services, grading: GradingId, hand_in: _HandInNumber
) -> Annotated[GzippedGrading, LogGrading]:
    """Take back a hand-in of a class of logs or programs, and return the grades without its work.

    The class lists its hand-ins in `sheet.hand_ins`. The roster, the options and the corrections
    that came with the hand-in stay.
    """
    if server.storage.logs.book(grading):
        server.program_gradings.withdraw(grading, hand_in, server.caller)
        return server.log_gradings.find(grading)
    return server.log_gradings.grade(
        (), None, None, None, {}, StaffChoices(), None, server.caller, grading, hand_in
    )


def add_class_notes(stored: bytes, form: BookFormat) -> None:
    """Put what staff must know about the `stored` class into headers, because a table has no place.

    These are its warnings, its last hand-in, the effect of the table `form` and its first problem.
    """
    facts = ClassFacts.read(stored)
    if facts.sheet is None:
        return
    notes = [*facts.warnings, *facts.sheet.describe_last_hand_in()]
    for table in facts.exports:
        if table.form != form:
            continue
        notes += table.notes
        if names := [name for names in table.left_out.values() for name in names]:
            students = pluralize(len(names), "student")
            notes.append(f"The table has no grade for {students}: {'; '.join(names)}.")
    # Proxies limit the size of all headers, so the other problems are only counted.
    if facts.problems:
        count = pluralize(len(facts.problems), "problem")
        first = facts.problems[0]
        notes.append(f"The class has {count}, so grades may be missing. The first is: {first}")
    for note in notes:
        add_note(shorten(note, _MAX_NOTE_LENGTH))


@rest("GET /api/grade-log/<grading>", forms=BOOK_REPORTS)
def read_log_report(server: Services, grading: GradingId, form: BookFormat) -> str:
    """Get the grades of uploaded logs as a report, in the format that the path names."""
    stored = server.log_gradings.find(grading).content
    add_class_notes(stored, form)
    report = logs_report(stored, form)
    return "".join(server.workers.results(report, small=len(stored) < SMALL_REPORT_BYTES))


@rest("GET /api/grade-log/<grading>")
def read_log_grading(server: Services, grading: GradingId) -> Annotated[GzippedGrading, LogGrading]:
    """Get the stored grades of uploaded logs."""
    return server.log_gradings.find(grading)


@rest("DELETE /api/grade-log/<grading>", open_to="owner")
def delete_log_grading(server: Services, grading: GradingId) -> None:
    """Delete a grading together with its uploaded logs."""
    server.log_gradings.delete(grading)


@rest("GET /api/logs/<log>/lines")
def read_lines(
    server: Services,
    log: Annotated[str, Meta(description="id of the log's replay")],
    to: LineNumber,
    from_: LineNumber = 1,
) -> LogLines:
    """Read lines `from` to `to` of a log, counted from 1."""
    return server.log_gradings.lines(log, from_, to)

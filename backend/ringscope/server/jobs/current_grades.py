"""Grade each saved version of a served node once, and report the result.

A `Standing` is the node's current grade: its points, and the next thing to fix.
"""

from collections.abc import Callable, Iterator, Sequence
from http import HTTPStatus

from ringscope.checking.result.campaign import grade_seed
from ringscope.grading.submissions.current_grade import (
    Standing,
    current_grade_of,
    is_for_the_course,
    points_of,
)
from ringscope.peers.python.loading.code import NodeCode
from ringscope.peers.python.loading.files import find_node
from ringscope.server.jobs.confirmations import Confirmations
from ringscope.server.jobs.node_checks import NodeChecks, OutdatedError
from ringscope.server.jobs.task import TaskContext, task
from ringscope.server.problems import ProblemError, as_invalid, not_found
from ringscope.server.storage.served_files import ServedFiles
from ringscope.simulation.scenario import ScenarioError, parse_scenario
from ringscope.support.phrasing import escape_unprintable


@task("standings")
def grade_node(context: TaskContext, node: str, membership: str | None) -> Iterator[Standing]:
    """Grade a node with the course's scenarios, and yield its points and the next thing to fix.

    `node` is the node's reference, in the form `name@digest`.
    """
    with as_invalid(ScenarioError):
        yield current_grade_of(find_node(node), membership, has_own_scenario=True)


@task("gradings")
def grade_store(context: TaskContext, scenarios: Sequence[tuple[str, str]]) -> Iterator[Standing]:
    """Grade `scenarios`, which are (name, text) pairs, and yield their points without advice."""
    with as_invalid(ScenarioError):
        parsed = [parse_scenario(text, name) for name, text in scenarios]
        yield points_of(parsed, grade_seed(parsed, parsed[0].seed))


class CurrentGrades:
    """Grades the code files given to `ringscope serve`, for the dashboard and the terminal.

    Each saved version of a file is graded once, and concurrent callers share the result.
    """

    def __init__(
        self, checks: NodeChecks, confirmations: Confirmations, files: ServedFiles
    ) -> None:
        self._checks = checks
        self._confirmations = confirmations
        self._files = files
        # For each file, the version of the node that was last reported.
        self._reported_versions: dict[str, str] = {}
        # For each file, a reported grade that the course's driver has not confirmed yet.
        self._provisional: dict[str, Standing] = {}
        # By reference, the grades of C++ whose live runs have exceeded the server's time limit.
        self._timed_out: dict[str, Standing] = {}

    def of_scenarios(self, scenarios: Sequence[tuple[str, str]], *, trusted: bool) -> Standing:
        """Return the grade of the built-in store in `scenarios`, which are (name, text) pairs."""
        return self._checks.result(grade_store(scenarios), None, trusted=trusted)

    def of(self, node: str, *, trusted: bool = True, has_any_purpose: bool = False) -> Standing:
        """Return the current grade of a node, which is named as in the `NODE` setting.

        The grade of C++ code can change between calls, until the course's own test program has
        confirmed it. Raises `ProblemError` if the node is unknown, solves no assignment, or cannot
        be graded. A caller that is not `trusted` gets only a grade that is already known.
        `has_any_purpose` also grades a node that is not written for the course.
        """
        try:
            code = find_node(node)
            membership = self._files.name_of(code).membership
        except ScenarioError as error:
            raise not_found(str(error), "unknown-scenario") from None
        if not (has_any_purpose or is_for_the_course(code)):
            raise not_found(
                f"{code.name} is not a solution to one of the course's assignments",
                "unknown-scenario",
            )
        live = self._grade_live(code, membership, trusted=trusted)
        if not live.confirmation:
            return live
        return self._confirmations.follow(code, live, trusted=trusted)

    def _grade_live(self, code: NodeCode, membership: str | None, *, trusted: bool) -> Standing:
        """Return the grade from live runs. C++ that is too slow for them gets no points yet."""
        if code.reference not in self._timed_out:
            try:
                task = grade_node(code.reference, membership)
                return self._checks.result(task, code, trusted=trusted)
            except ProblemError as error:
                is_timeout = error.problem.type.endswith(":too-large")
                if not (is_timeout and code.language == "C++" and membership is None):
                    raise
                reason = error.problem.detail
                self._timed_out[code.reference] = Standing.without_runs(code, reason)
        return self._timed_out[code.reference]

    def report(self, output: Callable[[str], object]) -> None:
        """Call `output` with the grade of each node whose code has changed since the last call.

        A C++ grade is provisional at first, so a later call reports its final result. Nodes that
        were only found in a folder, and not named on the command line, are skipped.
        """
        for file in self._files.named():
            is_new = self._reported_versions.get(file.name) != file.node
            if not file.node or file.error or not (is_new or file.name in self._provisional):
                continue
            self._reported_versions[file.name] = file.node
            earlier = self._provisional.pop(file.name, None)
            try:
                lines = self._describe(file.name, self.of(file.node), None if is_new else earlier)
            except OutdatedError:
                # The user may revert to this version, and it must be reported then.
                del self._reported_versions[file.name]
                continue
            except ProblemError as error:
                # The node is not a solution to an assignment.
                if error.problem.status == HTTPStatus.NOT_FOUND:
                    continue
                lines = [f"{file.source} could not be graded. {error.problem.detail}"]
            if lines:
                output("\n".join(["", *map(escape_unprintable, lines)]))

    def _describe(self, file: str, current_grade: Standing, earlier: Standing | None) -> list[str]:
        """Return the lines that report `current_grade`, the grade of the code in `file`.

        A C++ grade is provisional until the course's own test program has run, and is remembered
        until then. `earlier` is such a grade that was already printed, and is not repeated.
        """
        confirmation = current_grade.confirmation
        if confirmation and confirmation.state == "pending":
            self._provisional[file] = earlier or current_grade
            return [] if earlier else list(current_grade.lines())
        if not (confirmation and current_grade.result):
            return list(current_grade.lines())
        advice = list(current_grade.advice())
        if earlier and advice == list(earlier.advice()):
            advice = []
        return [*advice, *confirmation.notes, *current_grade.result.line.text.splitlines()]

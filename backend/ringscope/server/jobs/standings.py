"""The points of served code and what to mend next, computed once for each version."""

from collections.abc import Callable, Iterator
from http import HTTPStatus

from msgspec.structs import replace

from ringscope.grader import Standing, is_for_the_course, standing_of
from ringscope.nodes.loading.files import find_node
from ringscope.phrasing import escape_unprintable
from ringscope.scenario import ScenarioError
from ringscope.server.jobs.confirmations import Confirmations
from ringscope.server.jobs.node_checks import NodeChecks, OutdatedError
from ringscope.server.jobs.task import TaskContext, task
from ringscope.server.problems import ProblemError, invalid, not_found
from ringscope.server.storage.served_files import ServedFiles


@task("standings")
def grade_node(context: TaskContext, node: str, membership: str | None) -> Iterator[Standing]:
    """Yield the standing of the `node`, named with its digest."""
    try:
        yield standing_of(find_node(node), membership)
    except ScenarioError as error:
        raise invalid(str(error)) from None


class Standings:
    """Answers the page and the terminal; whoever asks second waits for the same result."""

    def __init__(
        self, checks: NodeChecks, confirmations: Confirmations, files: ServedFiles
    ) -> None:
        self._checks, self._confirmations, self._files = checks, confirmations, files
        self._told: dict[str, str] = {}  # by file, the last version
        self._provisional: dict[str, Standing] = {}  # by file, what awaits its confirmation

    def of(self, node: str) -> Standing:
        """Return the standing of a node, named as in `NODE`; raises `ProblemError`.

        The standing of C++ changes from call to call while its confirmation is pending.
        """
        try:
            code = find_node(node)
            membership = self._files.name_of(code).membership
        except ScenarioError as error:
            raise not_found(str(error), "unknown-scenario") from None
        if not is_for_the_course(code):
            raise not_found(f"{code.name} is no solution to an assignment", "unknown-scenario")
        live = self._checks.result(grade_node(code.reference, membership), code)
        return self._confirmations.follow(code, membership, live) if live.confirmation else live

    def tell(self, say: Callable[[str], object]) -> None:
        """Say the standing of each named node that was saved or confirmed since the last call."""
        for file in self._files.named():
            is_new = self._told.get(file.name) != file.node
            if not file.node or file.error or not (is_new or file.name in self._provisional):
                continue
            self._told[file.name] = file.node
            earlier = self._provisional.pop(file.name, None)
            try:
                lines = self._describe(file.name, self.of(file.node), None if is_new else earlier)
            except OutdatedError:
                del self._told[file.name]  # the save may be taken back
                continue
            except ProblemError as error:
                if error.problem.status == HTTPStatus.NOT_FOUND:  # it solves no assignment
                    continue
                lines = [f"{file.source} could not be graded. {error.problem.detail}"]
            if lines:
                say("\n".join(["", *map(escape_unprintable, lines)]))

    def _describe(self, file: str, standing: Standing, earlier: Standing | None) -> list[str]:
        """Return the lines that add something to the `earlier` standing, if that was told."""
        confirmation = standing.confirmation
        if confirmation and confirmation.state == "pending":
            self._provisional[file] = earlier or standing
            return [] if earlier else [*standing.lines()]
        is_known = earlier and earlier == replace(standing, confirmation=earlier.confirmation)
        lines = [] if is_known else [*standing.lines()]
        if confirmation and confirmation.summary:
            verdict = {"passed": "Passed. ", "failed": "Failed. "}.get(confirmation.state, "")
            lines += *confirmation.notes, verdict + confirmation.summary
        return lines

"""The points of served code and what to mend next, computed once for each version."""

from collections.abc import Callable, Iterator
from http import HTTPStatus

from ringscope.grader import Standing, is_for_the_course, standing_of
from ringscope.nodes.loading.files import find_node
from ringscope.phrasing import escape_unprintable
from ringscope.scenario import ScenarioError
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

    def __init__(self, checks: NodeChecks, files: ServedFiles) -> None:
        self._checks, self._files = checks, files
        self._told: dict[str, str] = {}  # by file, the last version

    def of(self, node: str) -> Standing:
        """Return the standing of a node, named as in `NODE`; raises `ProblemError`."""
        try:
            code = find_node(node)
            membership = self._files.name_of(code).membership
        except ScenarioError as error:
            raise not_found(str(error), "unknown-scenario") from None
        if not is_for_the_course(code):
            raise not_found(f"{code.name} is no solution to an assignment", "unknown-scenario")
        return self._checks.result(grade_node(code.reference, membership), code)

    def tell(self, say: Callable[[str], object]) -> None:
        """Say the standing of each named node that has been saved since the last call."""
        for file in self._files.named():
            if file.node and not file.error and self._told.get(file.name) != file.node:
                self._told[file.name] = file.node
                try:
                    lines = [*self.of(file.node).lines()]
                except OutdatedError:
                    del self._told[file.name]  # the save may be taken back
                    continue
                except ProblemError as error:
                    if error.problem.status == HTTPStatus.NOT_FOUND:  # it solves no assignment
                        continue
                    lines = [f"{file.source} could not be graded. {error.problem.detail}"]
                say("\n".join(["", *map(escape_unprintable, lines)]))

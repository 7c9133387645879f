"""Print the advice on a student's code: first with the provisional points, and then with the grade.

Confirming C++ takes much longer than the live runs, and often leaves the advice as it is. So the
student can start to read it early.
"""

import os
import sys
from collections.abc import Sequence
from dataclasses import replace
from typing import TYPE_CHECKING

import click
import msgspec

from ringscope.cli.scenarios import mark_as_reported, print_code_warnings
from ringscope.support.phrasing import escape_unprintable

if TYPE_CHECKING:
    from ringscope.grading.submissions.current_grade import Standing
    from ringscope.simulation.run_name import RunName


class AdvicePrinter:
    """Prints the advice on the code of `runs`, without showing a reader the same line twice."""

    def __init__(self, runs: "Sequence[RunName]") -> None:
        self._runs = runs
        # The grades whose advice has been printed as provisional, by the reference of their code.
        self._provisional: dict[str, Standing] = {}

    def print_provisional(self, current_grade: "Standing") -> None:
        """Print the advice from the live runs to stderr, where the progress goes too."""
        if current_grade.next and current_grade._reference not in self._provisional:
            self._provisional[current_grade._reference] = current_grade
            _print_paragraph(self._list_lines(current_grade), err=True)

    def print_final(self, current_grade: "Standing | None", run: "RunName") -> None:
        """Print what to fix in the code of `run`, whose final grade is `current_grade`.

        Compiler warnings come first, because they name exact lines.
        """
        mark_as_reported(current_grade)
        print_code_warnings(run.scenario)
        if current_grade is None:
            return
        lines = self._list_lines(current_grade)
        earlier = self._provisional.get(current_grade._reference)
        # Output that is saved apart from the progress must be complete.
        if earlier and _has_one_output():
            lines = self._list_updates(earlier, current_grade)
        if current_grade.confirmation:
            lines += current_grade.confirmation.notes
        _print_paragraph(lines, err=False)

    def _list_updates(self, earlier: "Standing", final: "Standing") -> list[str]:
        """Return the lines of the `final` advice for a reader who has seen the `earlier` one."""
        before = earlier.next
        after = final.next
        # Advice that has become a warning has been read already.
        warnings = [warning for warning in final.warnings if warning != before]
        final = msgspec.structs.replace(final, warnings=warnings)
        if before is None or after is None:
            return self._list_lines(final)
        if after.heading != before.heading or not after.finding.startswith(before.finding):
            opening = "After the runs with the course's driver, this is the advice:"
            return [opening, *self._list_lines(final)]
        printed = self._list_lines(earlier)
        unchanged = msgspec.structs.replace(final, next=before)
        lines = [line for line in self._list_lines(unchanged) if line not in printed]
        if addition := after.finding.removeprefix(before.finding).strip():
            lines.append(addition)
        return lines

    def _list_lines(self, current_grade: "Standing") -> list[str]:
        lines = list(current_grade.advice())
        for run in self._runs:
            code = run.scenario.code
            is_of_code = code is not None and code.reference == current_grade._reference
            if is_of_code and run.scenario.name == current_grade.scenario:
                command = replace(run, seed=current_grade.seed).command("run")
                return [*lines, f"  See the run: {command}"]
        return lines


def _has_one_output() -> bool:
    """Return whether stdout and stderr lead to the same terminal or file."""
    try:
        return os.path.sameopenfile(sys.stdout.fileno(), sys.stderr.fileno())
    except AttributeError, OSError, ValueError:
        return False


def _print_paragraph(lines: Sequence[str], *, err: bool) -> None:
    if lines:
        click.echo("".join(f"{escape_unprintable(line)}\n" for line in lines), err=err)

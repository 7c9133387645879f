"""Read the sanitizer's reports on a program that loses points, but does not crash.

The sanitizer pads every buffer, and does not reuse freed memory for a long time. So most memory
errors do no damage in its runs, and the points of such a run show whether they matter.
"""

import re
from collections.abc import Iterator, Mapping, Sequence
from io import BytesIO
from pathlib import Path
from typing import NamedTuple

from ringscope.checking.course.report import Section
from ringscope.grading.submissions.programs.crash import (
    DAMAGING,
    REPORT,
    FaultyLine,
    Harm,
    SanitizedRun,
    faulty_lines,
    find_iterator_after_erase,
    find_tick,
    fits_in_padding,
    innermost,
    stack_after,
)
from ringscope.grading.submissions.programs.run_grade import ProgramTest

COPY_HOOKS = Path(__file__).with_name("copy_hooks.cpp")
#: With the first three options, the sanitizer also keeps local variables after their function has
#: returned. The last one fills new memory with zeros, which many correct solutions rely on.
SILENT_ERROR_OPTIONS = (
    ":detect_stack_use_after_return=1:min_uar_stack_size_log=24:max_uar_stack_size_log=24"
    ":malloc_fill_byte=0"
)
READS_PAST_TEXT = "reads past the end of a text, because the text has no terminating zero"
_USES_DEAD_LOCAL = "uses a local variable that no longer exists"
#: Maps a pattern for the start of a report to a description. Other reads past a buffer are left
#: out: most solutions have one, and never use the bytes that they have read.
_ERRORS = {
    **DAMAGING,
    r"\S+-buffer-overflow[^\n]*\nREAD[^\n]*\n@[^\n]*strlen\n": READS_PAST_TEXT,
    "stack-use-after-": _USES_DEAD_LOCAL,
}
_ACCESSED_VARIABLE = re.compile(r"'(\w+)' \(line (\d{1,9})\) <== Memory access")


class CheckedRun(NamedTuple):
    """A graded run with the sanitizer.

    Attributes:
        errors: The memory errors of the student's code that can do damage, in the order of time.
    """

    section: Section
    errors: Sequence[FaultyLine]


def read_run(run: SanitizedRun, code: Mapping[str, bytes], test: ProgramTest) -> CheckedRun:
    """Grade a `run` of `test`, and find its errors in `code`, which has the student's files."""
    lines = {name: text.splitlines() for name, text in code.items()}
    errors = [
        error._replace(tick=find_tick(report, run.log))
        for report in REPORT.split(run.output)[1:]
        for error in _read_report(report, lines)
    ]
    return CheckedRun(test.grade(BytesIO(run.log)), errors)


def _read_report(report: str, code: Mapping[str, Sequence[bytes]]) -> Iterator[FaultyLine]:
    if line := find_iterator_after_erase(report, code):
        yield line._replace(harm=Harm.AFTER_ERASE)
        return
    for line in faulty_lines([report], _ERRORS, code):
        if line.error.endswith(_USES_DEAD_LOCAL):
            yield _with_declaration(line, report, code)
        elif line.error.endswith(READS_PAST_TEXT) or not fits_in_padding(report):
            yield line


def _with_declaration(
    line: FaultyLine, report: str, code: Mapping[str, Sequence[bytes]]
) -> FaultyLine:
    """Add to `line` which variable it uses after the end of its scope, if `report` names it."""
    owner = innermost(stack_after("in frame", report), code)
    variable = _ACCESSED_VARIABLE.search(report)
    if owner is None or variable is None:
        return line
    location = f"{owner.file}:{variable[2]}"
    return line._replace(error=f"{line.error}: `{variable[1]}` at {location}", freed_at=location)

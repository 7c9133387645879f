"""Grades the logs and programs of students.

`cli` and `server` import only from this module, and no other package imports the grader.
Logs: `find_log_sets` or `uploaded_log_sets`, then `grade_log_set`, or `logged_run` and `Replay`.
Programs: `find_submissions`, then `Batch`.
"""

from ringscope.grader.grade import (
    KIND_TITLES,
    RUBRICS,
    GradedLogSet,
    Rubric,
    grade_log_set,
    summarize_class,
)
from ringscope.grader.log_sets import LogSet, find_log_sets, scenario_assignment, uploaded_log_sets
from ringscope.grader.log_sources import CannotGradeError, LogFile
from ringscope.grader.logged_run import LoggedRun, logged_run
from ringscope.grader.programs.batch import Batch, BatchOptions
from ringscope.grader.programs.program_grade import CheckRate, ProgramGrade, ScenarioRates, Spread
from ringscope.grader.programs.submissions import find_submissions
from ringscope.grader.replay import Replay
from ringscope.intake import ZipLimits

__all__ = [
    "KIND_TITLES",
    "RUBRICS",
    "Batch",
    "BatchOptions",
    "CannotGradeError",
    "CheckRate",
    "GradedLogSet",
    "LogFile",
    "LogSet",
    "LoggedRun",
    "ProgramGrade",
    "Replay",
    "Rubric",
    "ScenarioRates",
    "Spread",
    "ZipLimits",
    "find_log_sets",
    "find_submissions",
    "grade_log_set",
    "logged_run",
    "scenario_assignment",
    "summarize_class",
    "uploaded_log_sets",
]

"""Grade students' logs and programs, and advise them on what to fix next.

Other packages use the grader only through this module. Begin with the function for your task:

- To grade logs, call `find_log_class` or `uploaded_log_class`, and then `grade_log_set`.
- To show a log in the dashboard, call `logged_run` and pass the result to `Replay`.
- To grade programs, call `find_class`, run a `Batch`, and write the grades with `GradeBook`.
  `GradingPlan` adds what an existing grade book has stored.
- To compute the final grades of logs or programs, use `MarkSheet`.
- To get the current grade of a student's own code, call `current_grade_of`. For C++,
  `confirm_current_grade` then confirms that grade with the course's own driver.
"""

from typing import TYPE_CHECKING

from ringscope.intake import IntakeError, UserFile, ZipLimits
from ringscope.lazy import lazy_names

if TYPE_CHECKING:
    from ringscope.grader._autograder_package import make_autograder
    from ringscope.grader._command_options import CommandOptions, OptionConflictError
    from ringscope.grader._grading_plan import GradingPlan, list_exposed_secrets
    from ringscope.grader._log_books import LogBooks, describe_unbound
    from ringscope.grader._uploaded_work import UploadedWork
    from ringscope.grader.assignment import (
        AssignmentSettings,
        CountedAttempt,
        Language,
        list_common_kinds,
    )
    from ringscope.grader.autograder import PLATFORMS, autograder_zip
    from ringscope.grader.causes.summary import ToMend, list_defects_to_fix
    from ringscope.grader.confirming.grading import (
        confirm_current_grade,
        decide_grading,
        folders_of,
    )
    from ringscope.grader.confirming.result import Confirmation
    from ringscope.grader.file_use import FileUse
    from ringscope.grader.inventory import Inventory
    from ringscope.grader.logs.evidence import LogSet, scenario_assignment
    from ringscope.grader.logs.grade import (
        KIND_TITLES,
        RUBRICS,
        GradedLogSet,
        Rubric,
        grade_log_set,
        summarize_class,
    )
    from ringscope.grader.logs.log_sets import (
        LogClass,
        find_log_class,
        uploaded_log_class,
    )
    from ringscope.grader.logs.logged_run import LoggedRun, logged_run
    from ringscope.grader.logs.replay import Replay
    from ringscope.grader.maximum import compute_maxima
    from ringscope.grader.parallel_grading import grade_at_once
    from ringscope.grader.programs._batch_options import BatchOptions
    from ringscope.grader.programs._script_edition import find_script_edition
    from ringscope.grader.programs._submission import FoundClass, Submission
    from ringscope.grader.programs.batch import Batch, log_path
    from ringscope.grader.programs.janitor import Janitor, remove
    from ringscope.grader.programs.machine_failures import GraderError
    from ringscope.grader.programs.own_tests import OwnTests, read_own_tests
    from ringscope.grader.programs.program_grade import (
        CheckRate,
        CountedRun,
        ProgramGrade,
        ScenarioRates,
        Spread,
    )
    from ringscope.grader.programs.staff_mp1 import name_with_staff_mp1, read_staff_mp1
    from ringscope.grader.programs.submissions import (
        class_in,
        find_class,
        read_skeleton,
    )
    from ringscope.grader.programs.visible import is_readable_by_programs
    from ringscope.grader.proposal import Proposal, propose_settings
    from ringscope.grader.reports._book_choice import UnclearBookError
    from ringscope.grader.reports._memory import GradingMemory
    from ringscope.grader.reports._platform_columns import IMPORTERS
    from ringscope.grader.reports._remember import remember
    from ringscope.grader.reports._stored_columns import find_stored_title, is_other_column
    from ringscope.grader.reports.book_folder import BookFolder
    from ringscope.grader.reports.corrections import Correction, read_corrections
    from ringscope.grader.reports.earlier_grading import (
        ChangedGrade,
        EarlierGrading,
        describe_changed_grades,
        describe_improved_grades,
    )
    from ringscope.grader.reports.formats import (
        for_excel,
        kind_title,
        outcome,
        rubrics_of,
        write_csv,
        write_html,
        write_json,
        write_junit,
        write_markdown,
    )
    from ringscope.grader.reports.grade_book import BOOK_FORMATS, GradeBook
    from ringscope.grader.reports.logs_in_book import counting_logs
    from ringscope.grader.reports.mark_sheet import MarkSheet, StaffChoices
    from ringscope.grader.reports.nearby_books import (
        NearbyBooks,
        check_same_assignment,
        preview_class,
    )
    from ringscope.grader.reports.person_mark import CountedWork
    from ringscope.grader.reports.platform_tables import (
        PlatformTable,
        check_columns,
        check_importable,
        platform_tables,
        write_platform_table,
    )
    from ringscope.grader.reports.platforms import (
        GRADESCOPE_FILE,
        write_gradescope,
        write_gradescope_folders,
    )
    from ringscope.grader.reports.stored_book import StoredBook
    from ringscope.grader.standing import (
        Standing,
        causes_of_check,
        current_grade_in,
        current_grade_of,
        is_for_the_course,
    )

__all__ = [
    "BOOK_FORMATS",
    "GRADESCOPE_FILE",
    "IMPORTERS",
    "KIND_TITLES",
    "PLATFORMS",
    "RUBRICS",
    "AssignmentSettings",
    "Batch",
    "BatchOptions",
    "BookFolder",
    "ChangedGrade",
    "CheckRate",
    "CommandOptions",
    "Confirmation",
    "Correction",
    "CountedAttempt",
    "CountedRun",
    "CountedWork",
    "EarlierGrading",
    "FileUse",
    "FoundClass",
    "GradeBook",
    "GradedLogSet",
    "GraderError",
    "GradingMemory",
    "GradingPlan",
    "IntakeError",
    "Inventory",
    "Janitor",
    "Language",
    "LogBooks",
    "LogClass",
    "LogSet",
    "LoggedRun",
    "MarkSheet",
    "NearbyBooks",
    "OptionConflictError",
    "OwnTests",
    "PlatformTable",
    "ProgramGrade",
    "Proposal",
    "Replay",
    "Rubric",
    "ScenarioRates",
    "Spread",
    "StaffChoices",
    "Standing",
    "StoredBook",
    "Submission",
    "ToMend",
    "UnclearBookError",
    "UploadedWork",
    "UserFile",
    "ZipLimits",
    "autograder_zip",
    "causes_of_check",
    "check_columns",
    "check_importable",
    "check_same_assignment",
    "class_in",
    "compute_maxima",
    "confirm_current_grade",
    "counting_logs",
    "current_grade_in",
    "current_grade_of",
    "decide_grading",
    "describe_changed_grades",
    "describe_improved_grades",
    "describe_unbound",
    "find_class",
    "find_log_class",
    "find_script_edition",
    "find_stored_title",
    "folders_of",
    "for_excel",
    "grade_at_once",
    "grade_log_set",
    "is_for_the_course",
    "is_other_column",
    "is_readable_by_programs",
    "kind_title",
    "list_common_kinds",
    "list_defects_to_fix",
    "list_exposed_secrets",
    "log_path",
    "logged_run",
    "make_autograder",
    "name_with_staff_mp1",
    "outcome",
    "platform_tables",
    "preview_class",
    "propose_settings",
    "read_corrections",
    "read_own_tests",
    "read_skeleton",
    "read_staff_mp1",
    "remember",
    "remove",
    "rubrics_of",
    "scenario_assignment",
    "summarize_class",
    "uploaded_log_class",
    "write_csv",
    "write_gradescope",
    "write_gradescope_folders",
    "write_html",
    "write_json",
    "write_junit",
    "write_markdown",
    "write_platform_table",
]


#: The submodules that are imported, in this order, until one has the requested name. `standing` is
#: first because every run of a student's code needs it. Only staff need the later ones.
_MODULES = (
    "standing", "parallel_grading", "confirming.grading", "proposal",
    "causes.summary", "logs.grade", "logs.log_sets", "logs.logged_run",
    "logs.replay", "maximum", "inventory", "programs.batch", "programs.janitor",
    "programs.machine_failures", "assignment", "file_use",
    "programs.own_tests", "programs.program_grade", "programs.sandbox", "programs.submissions",
    "programs.staff_mp1", "programs.visible", "reports.book_folder", "reports.corrections",
    "reports.formats", "reports.grade_book", "reports.logs_in_book", "reports.mark_sheet",
    "reports.person_mark", "reports.platform_tables", "reports.platforms",
    "reports.earlier_grading",
    "reports.nearby_books", "reports.stored_book", "programs._script_edition", "_uploaded_work",
    "reports._stored_columns", "_log_books", "autograder",
    "_command_options", "_autograder_package", "_grading_plan",
)  # fmt: skip

if not TYPE_CHECKING:
    __getattr__ = lazy_names(__name__, __all__, _MODULES)

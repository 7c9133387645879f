"""Decide what `grade-program` grades, from its options and from the class's grade book.

A book stores the options and the work of earlier commands, but only the submissions show which book
is theirs. So `GradingPlan` takes these steps:

1. Find the submissions with the options that the user typed.
2. Choose the book, or check that the named book is for this assignment.
3. Add the book's options, and find the submissions again if these options change them. Stop if
   only staff can know whether they are for this book.
4. Add the work that the book has kept, but the download lacks.
5. Collect the corrections, and check that none of another book's are lost.
"""

import dataclasses
from collections.abc import Collection, Iterator, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any

from msgspec.structs import replace

from ringscope.checking.course.official import Assignment
from ringscope.grading.books.book_choice import Download, UnclearBookError
from ringscope.grading.books.book_comparison import BookComparison, join_options
from ringscope.grading.books.command_options import CommandOptions, list_assignments
from ringscope.grading.books.corrections import Correction, read_corrections
from ringscope.grading.books.grade_book import GradeBook
from ringscope.grading.books.kept_work import KeptWork
from ringscope.grading.books.log_books import describe_omitted
from ringscope.grading.books.mark_sheet import MarkSheet, StaffChoices
from ringscope.grading.books.nearby_books import (
    NearbyBooks,
    check_same_assignment,
    complete_row,
    preview_class,
    save_table_receipt,
)
from ringscope.grading.books.newest_work import NewestWork, find_newest_work
from ringscope.grading.books.platform_tables import check_columns
from ringscope.grading.books.stamped_table import is_sent_table, list_new_rows, stamp_table
from ringscope.grading.books.stored_book import StoredBook
from ringscope.grading.books.stored_columns import complete_columns, list_columns_to_store
from ringscope.grading.submissions.assignment import AssignmentSettings
from ringscope.grading.submissions.programs.batch_options import BatchOptions
from ringscope.grading.submissions.programs.discovery import (
    NoProgramError,
    find_class,
    read_skeleton,
)
from ringscope.grading.submissions.programs.program_grade import ProgramGrade
from ringscope.grading.submissions.programs.script_edition import find_script_edition
from ringscope.grading.submissions.programs.staff_mp1 import name_with_staff_mp1
from ringscope.grading.submissions.programs.submission import FoundClass
from ringscope.support.intake.files import IntakeError
from ringscope.support.phrasing import join_words
from ringscope.support.system.visible import is_readable_by_programs
from ringscope.support.testcases import COURSE_SCENARIOS

_MAX_NAMES = 5


class GradingPlan:
    """What one command grades, with which settings and corrections, and for which grade book.

    Args:
        given: The names of the options that the user typed. The book supplies the others.

    Attributes:
        command: The command's options, completed with those that the book has stored.
        options: The settings for building and running that follow from `command`.
        book: The class's grade book, which may not exist yet. None if there is just one student.
        found: The submissions in the folders, and those that only the book has kept.
        students: The number of students in the folders.

    Raises:
        IntakeError: The files or options are invalid, or they contradict a stored book.
        UnclearBookError: The command may continue a book, or begin another hand-in.
        OptionConflictError: The options contradict each other.
    """

    def __init__(
        self, folders: Sequence[Path], command: CommandOptions, given: Collection[str]
    ) -> None:
        self._folders = folders
        self._given = set(given)
        self._nearby = NearbyBooks(folders)
        self._read_with: object = None
        self.book: StoredBook | None = StoredBook(command.book) if command.book else None
        self.found = FoundClass([])

        self._read_first(command)
        kinds = list_assignments(command.kind, command.skeleton)
        self._choose_book(kinds)
        self._sent_table: Path | None = None
        self._sent_rows: Sequence[Correction] = ()
        if self.book and command.corrections and is_sent_table(command.corrections, self.book):
            self._sent_table = command.corrections
            self._given.discard("corrections")
            command = dataclasses.replace(command, corrections=None)
        self._add_stored_options(command, kinds)

        self._submitted = preview_class(self.found, []).assignments
        self.students = self.found.students
        self._work = NewestWork(self.found, [], [])
        if self.book:
            self._check_download_is_intact(self.book)
            self._check_download_is_for_book(self.book)
            self._check_hand_in(self.book)
            self._add_kept_work(self.book)

        self.choices = self._collect_choices()
        choices = replace(self._preview.choices, corrections=self.choices.corrections)
        names = self._nearby._recall_names(self.book, self._preview, self.command.corrections)
        self._check_books(replace(self._preview, choices=choices, memory=names))

    @property
    def is_class(self) -> bool:
        """Whether staff are grading a class, and not one student's folder."""
        found = self.found
        has_course = found.roster or found.inventory.platforms
        return found.students > 1 or bool(has_course and not self.command.student)

    # --- Making the plan --------------------------------------------------------------------------

    def _read_first(self, command: CommandOptions) -> None:
        try:
            self._read(command)
        except NoProgramError as error:
            # Students who submit only their node files are not found without a skeleton.
            skeleton = None if command.skeleton else self._find_stored_skeleton()
            if skeleton is None:
                raise NoProgramError(f"{error}{self._suggest_books(command)}") from None
            self._read(dataclasses.replace(command, skeleton=skeleton, staff_mp1=None))

    def _suggest_books(self, command: CommandOptions) -> str:
        """Return the end of an error, with the nearby books whose skeleton may be missing here."""
        if command.skeleton or command.book:
            return ""
        choices = []
        for book in self._nearby._books:
            with suppress(IntakeError):  # The invalid options of another book do not matter here.
                if book.options.get("skeleton"):
                    choices.append(f'--book "{book.folder}"')
        if not choices:
            return ""
        return f"; to continue a grade book with its skeleton, pass {' or '.join(choices)}"

    def _find_stored_skeleton(self) -> Path | None:
        """Return the skeleton of a book that may be meant. Raises `IntakeError` if it has moved."""
        books = [self.book] if self.book else self._nearby.named
        books = [book for book in books if book.options.get("skeleton")]
        if not books:
            return None
        book = max(books, key=lambda book: book.options["skeleton"].exists())
        skeleton: Path = book.get_missing_options(book.options.keys() - {"skeleton"})["skeleton"]
        return skeleton

    def _read(self, command: CommandOptions, *, has_edition: bool = True) -> None:
        """Apply `command`, and read the folders unless they were read with the same options."""
        skeleton = command.skeleton
        script_edition = find_script_edition(read_skeleton(skeleton))
        if script_edition and not has_edition:
            command = dataclasses.replace(command, edition=script_edition)
        self.command = command
        self.options = command.make_batch_options()
        language = self.options.tests.language if command.language == "auto" else command.language
        self.settings = AssignmentSettings(
            "programs",
            list_assignments(command.kind, skeleton),
            skeleton=skeleton.resolve().name if skeleton else "",
            tests=command.tests.resolve().name if command.tests else "",
            attempt=command.attempt,
            language=language,
            logs=command.logs,
            edition=command.edition,
            script_edition=script_edition,
            count=command.count,
            has_staff_mp1=command.staff_mp1 is not None,
        )
        arguments = (skeleton, command.student, language, command.roster)
        if arguments != self._read_with:
            self._unmatched = find_class(self._folders, *arguments)
            self.found = self._unmatched.with_roster(self._unmatched.roster)
            self._read_with = arguments

    def _choose_book(self, kinds: Sequence[Assignment]) -> None:
        preview = preview_class(self.found, kinds)
        if self.book:
            check_same_assignment(self.book, preview)
        elif self.is_class:
            download = Download(self._folders, self._unmatched, preview, self.command.columns)
            books = self._nearby.list_fitting(preview)
            if len(books) > 1:
                self.book = max(books, key=download.rate)
            else:
                self.book = self._nearby.choose(preview)

    def _check_hand_in(self, book: StoredBook) -> None:
        """Raise `UnclearBookError` unless it is clear that the download belongs to `book`."""
        sheet = self._preview
        download = Download(self._folders, self._unmatched, sheet, self.command.columns)
        others = []
        for other in self._nearby.list_others(book, sheet):
            if other.kinds.isdisjoint(sheet.assignments):
                continue
            if download.is_for_other_column(other, book.memory.columns):
                self._nearby._ignore(other)
            else:
                others.append(other)
        if not self.command.book:
            self._ask_if_unclear(download, book, download.select_likely(others))
        for other in others:
            if download.is_all_new(other):
                self._nearby._ignore(other)

    def _ask_if_unclear(
        self, download: Download, book: StoredBook, others: Sequence[StoredBook]
    ) -> None:
        """`book` is named after the download. The `others` are for the same assignment."""
        folders = [other.folder for other in others]
        if not book.kinds:
            for other in others:
                if reason := download.find_reason_to_continue(other, self.command.corrections):
                    raise UnclearBookError(reason, folders, book.folder)
            return
        named = [other for other in self._nearby.list_fitting(self._preview) if other is not book]
        if reason := download.find_reason_for_new_book(book) or download.find_tie(book, named):
            new_book = self._nearby.find_new_folder(self._preview)
            folders = [book.folder, *folders, *(other.folder for other in named)]
            raise UnclearBookError(reason, list(dict.fromkeys(folders)), new_book)

    def _add_stored_options(self, command: CommandOptions, kinds: Sequence[Assignment]) -> None:
        stored = self._list_stored_options(kinds)
        decided = {*self._given, *stored}
        self._reused = command.list_differences(stored)
        self._has_fixed_runs = "runs" in decided
        self._read(dataclasses.replace(command, **stored), has_edition="edition" in decided)
        self._preview = preview_class(self.found, self.settings.kinds)

    def _list_stored_options(self, kinds: Sequence[Assignment]) -> dict[str, Any]:
        """Return the book's options that are not given. `kinds` are the chosen assignments."""
        if self.book is None:
            return {}
        skipped = {*self._given, "columns"}
        # In a book of both assignments, the skeleton can choose the other one.
        if kinds and self.book.options.get("kind") not in (*kinds, "both"):
            skipped.add("kind")
        if list(kinds or self.book.grading.maxima) == ["mp1"]:
            skipped.add("staff_mp1")
        return self.book.get_missing_options(skipped)

    def _check_download_is_intact(self, book: StoredBook) -> None:
        """Raise `IntakeError` if students are missing, and a download cannot be opened."""
        if not book.grading.count_left_out(self._preview):
            return
        for work in self.found.submissions:
            if work.folder in self._folders and work.folder.name in work.home.unopened:
                raise IntakeError(
                    f"{work.problem.rstrip('.')}. The grade book {book.folder} stays unchanged. "
                    "Download the submissions again."
                )

    def _check_download_is_for_book(self, book: StoredBook) -> None:
        """Raise `IntakeError` if the download is for the next assignment."""
        if self.command.regrade:
            return
        expected = {*book.submitted, *self._preview.assignments}
        if book.submitted and self._submitted and expected.isdisjoint(self._submitted):
            found = self._submitted[0].upper()
            graded = self._preview.assignments[0].upper()
            raise IntakeError(
                f"these submissions look like {found}, but the options would grade them as "
                f"{graded}, for the grade book {book.folder}. To grade {found}, change --skeleton "
                f"or --kind. To grade their {graded} in place of the earlier work, pass --regrade."
            )

    def _add_kept_work(self, book: StoredBook) -> None:
        self._work = find_newest_work(
            self._unmatched,
            self._folders,
            KeptWork(book.results),
            self._preview.assignments,
            self.command.attempt,
        )
        self.found = self._work.found
        if self._work.kept:
            self._preview = preview_class(self.found, self.settings.kinds)

    def _collect_choices(self) -> StaffChoices:
        columns = self.command.columns
        if self.book:
            columns = complete_columns(self.book, columns, self._preview)
        corrections = self._nearby.collect_corrections(
            self.book,
            self.command.corrections,
            self._preview,
            is_given="corrections" in self._given,
        )
        if self.book and self._sent_table:
            self._sent_rows = list_new_rows(self._sent_table, self.book, corrections)
            corrections = [
                *corrections,
                *(complete_row(row, self.book) for row in self._sent_rows),
            ]
        choices = StaffChoices(self.settings.kinds, columns, corrections)
        check_columns(choices, self.found.roster)
        return choices

    def _check_books(self, sheet: MarkSheet) -> str:
        """Raise `IntakeError` if `sheet` is not for the book, or leaves out another's corrections.

        If staff have chosen the book, omitted corrections are only returned as a warning.
        """
        if self.book:
            check_same_assignment(self.book, sheet)
        omitted = self._nearby.find_omitted(self.book, sheet) if self.is_class else None
        if omitted and self.book and not self.command.book:
            other, _ = omitted
            if not self.book.kinds and other.kinds.intersection(sheet.assignments):
                raise UnclearBookError(describe_omitted(*omitted), [other.folder], self.book.folder)
            advice = f'pass --book "{other.folder}", or pass their table with --corrections'
            if other.kinds.isdisjoint(sheet.assignments):
                advice = f"move them to {self.book.corrections}, or pass them with --corrections"
            raise IntakeError(
                f"{describe_omitted(*omitted)} To keep them, {advice}. To grade without them, "
                f'pass --book "{self.book.folder}".'
            )
        return f"Warning: {describe_omitted(*omitted)}" if omitted else ""

    # --- Before the runs --------------------------------------------------------------------------

    @property
    def heading(self) -> list[str]:
        """The lines that state the assignment before the first grade."""
        kinds = self._preview.assignments
        maxima = {kind: self.options.maxima[kind] for kind in kinds}
        settings = replace(self.settings, kinds=kinds, maxima=maxima)
        return [settings.describe(), *settings.warnings] if self.is_class else []

    @property
    def is_notable(self) -> bool:
        """Whether staff must get an account of the class's files, even with the format JSON."""
        found = self.found
        return bool(found.roster or self.choices.corrections or found.inventory.is_notable)

    @property
    def is_each_grade_final(self) -> bool:
        """Whether no correction or second submission can change a grade once it is known."""
        people = [who.key for work in self.found.submissions for who in work.student.people]
        return not self.choices.corrections and len(set(people)) == len(people)

    def prepare_batch(self, out: Path | None, *, writes_book: bool) -> BatchOptions:
        """Return `options` with the book's cache of runs, and with all files to hide.

        `out` is the file that the grades are written to, if any.
        """
        options = self.options
        book = self.book
        # An export reuses the book's runs, so that both have the same points.
        if book and (writes_book or (book.results.is_dir() and not self.command.regrade)):
            all_runs = self.found.students == 1 or self._has_fixed_runs
            options = options._replace(results=book.results, all_runs=all_runs)
        book_folder = book.folder if book else None
        staff_files = [
            self.command.roster,
            self.command.corrections,
            self._sent_table,
            book_folder,
            out,
        ]
        secrets = (*options.secrets, *self._folders, *filter(None, staff_files))
        return options._replace(secrets=secrets)

    def list_kept_logs(self, folder: Path) -> list[Path]:
        """Return the path of each log that `--keep` may write into `folder`."""
        scenarios = [*COURSE_SCENARIOS, *(test.name for test in self.options.tests.test)]
        names = [submission.name for submission in self.found.submissions]
        if self.options.staff_mp1:
            names += [name_with_staff_mp1(name) for name in names]
        return [folder / name / f"{scenario}.log" for name in names for scenario in scenarios]

    # --- After the runs ---------------------------------------------------------------------------

    def make_book(self, grades: Sequence[ProgramGrade], options: BatchOptions) -> GradeBook:
        """Return the book of `grades`, with the memory of earlier gradings and notes on them.

        Like `check_result`, this can raise `IntakeError`.
        """
        book = GradeBook.of(grades, self.found.submissions, options, self.settings)
        book = book.of_class(self.found, self.choices)
        routine = []
        if self.is_class:
            memory = self._nearby.recall(self.book, book.sheet, self.command.corrections)
            book = replace(book, memory=memory)
            routine = self._compare(book.sheet).describe_improvements()
        routine += self.list_notes()
        return replace(book, notes=self.check_result(book.sheet), routine=routine)

    def _compare(self, sheet: MarkSheet) -> BookComparison:
        others = self._nearby.list_others(self.book, sheet) if self.is_class else []
        return BookComparison(self.book, others, sheet)

    def check_result(self, sheet: MarkSheet) -> list[str]:
        """Return warnings about what the books have, but the graded class `sheet` has not.

        This can still raise `IntakeError`, because only a run shows the assignment of a node.
        """
        notes = []
        if warning := self._check_books(sheet):
            notes.append(warning)
        notes += self._describe_kept_work()
        notes += self._describe_old_roster()
        comparison = self._compare(sheet)
        notes += comparison.list_warnings(self.command, self._given)
        if self.is_class:
            has_table = "corrections" in self._given
            notes += self._nearby.list_warnings(self.book, sheet, has_table=has_table)
            notes += comparison.describe_changes()
        if self.book and (copied := self._nearby.list_copied(self.book, sheet)):
            notes.append(
                f"Warning: the corrections for {join_words(row.student for row in copied)} in "
                f"{self.book.corrections} are the same as for the other assignment. If you copied "
                "them by mistake, delete them. If not, write mp1 or mp2 in the column `assignment`."
            )
        return notes

    def _describe_kept_work(self) -> Iterator[str]:
        if self.book and (names := self._work.kept_names):
            yield (
                f"The book has kept work by {join_words(names, _MAX_NAMES)} that is missing or "
                "older in these files. To grade without it, delete the student's zip in "
                f"{KeptWork(self.book.results).folder}."
            )

    def _describe_old_roster(self) -> Iterator[str]:
        roster = self.found.roster
        path = self.command.roster
        if not (self.book and roster and path):
            return
        if roster.maxima and self.book.has_roster(path):
            yield (
                "The roster is the same as in the last grading. If somebody has changed grades in "
                f"{roster.platform} since it was exported, an import undoes that. In that case, "
                "export the roster again, and pass it with --roster."
            )

    def list_notes(self) -> Iterator[str]:
        """Yield sentences about what the command takes from stored books, or does not take."""
        if self.book and self._reused:
            yield f"Using {join_options(self._reused)} from {self.book.assignment}."
        yield from self._describe_skipped_rows()
        is_chosen_automatically = self.book and not self.command.book
        for other in self._nearby.named:
            if is_chosen_automatically and other.kinds and other is not self.book:
                yield (
                    f"{other.folder} is the grade book of another assignment or class, and stays "
                    "unchanged."
                )

    def _describe_skipped_rows(self) -> Iterator[str]:
        if not (self.book and self._sent_table):
            return
        present = {(row.student, row.points) for row in self.choices.corrections}
        sent = [(row.student, row.points) for row in read_corrections(self._sent_table)]
        if skipped := [row for row in sent if row not in present]:
            rows = join_words(f"{student} ({points})" for student, points in skipped)
            yield (
                f"The rows for {rows} in {self._sent_table} are not added, because they were "
                f"changed or deleted in {self.book.corrections}. To restore them, copy them there."
            )

    def save(self, sheet: MarkSheet, grades: Sequence[ProgramGrade] = ()) -> None:
        """Store the assignment, the graded class `sheet` and its work in the book.

        `grades` show which files the book must keep, in addition to the sources.
        """
        assert self.book is not None
        if self.is_class:
            KeptWork(self.book.results).save(self._work.attempts, grades, self._work.obsolete)
        command = dataclasses.replace(self.command, columns=list_columns_to_store(self.book, sheet))
        if not stamp_table(self.book.corrections, sheet, self._sent_rows) and self._sent_rows:
            command = dataclasses.replace(command, corrections=self._sent_table)
        self.book.save_assignment(sheet, dataclasses.asdict(command), self._given)
        self.book.save_record(sheet, self._preview.assignments, self._submitted)
        if self.is_class:
            self._nearby.save_location(self.book)
            save_table_receipt(self.command.corrections, sheet)

    def save_receipt(self, sheet: MarkSheet, *, is_export: bool = False) -> None:
        """Remember the corrections and the exported grades of a command that writes no book."""
        if not self.is_class:
            return
        has_book = self.book is not None and self.book.results.is_dir()
        if self.book and has_book:
            with suppress(OSError):  # The book may be read-only.
                self.book.save_memory(sheet)
        save_table_receipt(self.command.corrections, sheet)
        has_table = "corrections" in self._given
        if has_table or (is_export and sheet.roster and not has_book):
            self._nearby.save_receipt(sheet, has_table=has_table)


def list_exposed_secrets(options: BatchOptions) -> list[Path]:
    """Return the staff's files, such as hidden tests, that programs could read without isolation.

    The result is empty if the course has no hidden tests.
    """
    if not any(test.hidden for test in options.tests.test):
        return []
    return [path for path in options.secrets if is_readable_by_programs(path)]

"""Decide what `grade-program` grades, from its options and from the class's grade book.

`GradingPlan` takes these steps:

1. Choose the book, unless the command names it. See `book_choice`.
2. Add the book's options to those that the user typed, and find the submissions.
3. Add them to the book as a hand-in, and take the work of all hand-ins as the class.
4. Collect the corrections.
"""

import dataclasses
from collections.abc import Collection, Iterator, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any

from msgspec.structs import replace

from ringscope.checking.course.official import Assignment
from ringscope.grading.books.book_choice import (
    UnclearBookError,
    check_same_assignment,
    find_new_folder,
    is_for_other_assignment,
    list_named_books,
    preview_class,
)
from ringscope.grading.books.command_options import CommandOptions, list_assignments
from ringscope.grading.books.correction_sources import CorrectionSources
from ringscope.grading.books.corrections import Correction, read_corrections
from ringscope.grading.books.grade_book import GradeBook
from ringscope.grading.books.hand_in_store import HandInStore
from ringscope.grading.books.mark_sheet import MarkSheet, StaffChoices
from ringscope.grading.books.platform_tables import check_columns
from ringscope.grading.books.stamped_table import is_sent_table, list_new_rows, stamp_table
from ringscope.grading.books.stored_book import OPTION_NAMES, StoredBook
from ringscope.grading.books.stored_columns import (
    check_same_column,
    complete_columns,
    list_columns_to_store,
)
from ringscope.grading.students.earlier_rosters import with_earlier
from ringscope.grading.students.roster import EarlierEntry, read_roster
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
from ringscope.support.testcases import COURSE_SCENARIOS


class GradingPlan:
    """What one command grades, with which settings and corrections, and for which grade book.

    Args:
        folders: The inputs. There are none if the command only uses its book.
        given: The names of the options that the user typed. The book supplies the others.

    Attributes:
        command: The command's options, completed with those that the book has stored.
        options: The settings for building and running that follow from `command`.
        book: The class's grade book, which may not exist yet. None if there is just one student.
        found: The submissions to grade: those in the folders, and those of earlier hand-ins.

    Raises:
        IntakeError: The files or options are invalid, or they contradict a stored book.
        UnclearBookError: The command names no book, and has new work for one that exists.
        OptionConflictError: The options contradict each other.
    """

    def __init__(
        self, folders: Sequence[Path], command: CommandOptions, given: Collection[str]
    ) -> None:
        self._folders = folders
        self._given = set(given)
        self._read_with: object = None
        self._unmatched = FoundClass([])
        self._store: HandInStore | None = None
        self.book = StoredBook(command.book) if command.book else self._choose_book(command)

        self._sent_table: Path | None = None
        self._sent_rows: Sequence[Correction] = ()
        if self.book and command.corrections and is_sent_table(command.corrections, self.book):
            self._sent_table = command.corrections
            self._given.discard("corrections")
            command = dataclasses.replace(command, corrections=None)
        self._read_for_book(command, self.book)

        self._submitted = preview_class(self.found, []).assignments
        if self.book:
            self._check_download_is_intact(self.book)
            self._check_download_is_for_book(self.book)
            self._add_hand_in(self.book)
        self._corrections = CorrectionSources(self.book, self.command.corrections)
        self.choices = self._collect_choices()

    @property
    def is_class(self) -> bool:
        """Whether staff are grading a class, and not one student's folder."""
        found = self.found
        has_course = found.roster or found.inventory.platforms
        is_named_class = bool(has_course and not self.command.student)
        return found.students > 1 or is_named_class or self._store is not None

    # --- Making the plan --------------------------------------------------------------------------

    def _choose_book(self, command: CommandOptions) -> StoredBook | None:
        """Return the book that has all of this work, or else a new one if this is a class."""
        named = list_named_books(self._folders)
        repeated = [book for book in named if self._is_repetition(command, book)]
        if len(repeated) == 1:
            return repeated[0]
        try:
            self._read_for_book(command, None)
        except NoProgramError:
            # Students who submit only their node files are not found without a book's skeleton.
            if command.skeleton or not named:
                raise
            kinds: Sequence[Assignment] = ()
        else:
            if not self.is_class:
                return None
            kinds = self._preview.assignments
        new_folder = find_new_folder(self._folders[0], kinds)
        rivals = repeated or [book for book in named if not is_for_other_assignment(book, kinds)]
        if rivals:
            raise UnclearBookError([book.folder for book in rivals], new_folder)
        return StoredBook(new_folder)

    def _is_repetition(self, command: CommandOptions, book: StoredBook) -> bool:
        try:
            self._read_for_book(command, book)
            return not HandInStore(book.results).has_new_work(self._unmatched)
        except IntakeError:  # If this book is meant, the command with --book reports the error.
            return False

    def _read_for_book(self, command: CommandOptions, book: StoredBook | None) -> None:
        """Complete `command` with the options of `book`, and find the submissions."""
        kinds = list_assignments(command.kind, command.skeleton)
        stored = {}
        if book:
            check_same_assignment(book, kinds)
            stored = self._list_stored_options(book, kinds)
        decided = {*self._given, *stored}
        self._reused = command.list_differences(stored)
        self._has_fixed_runs = "runs" in decided
        command = dataclasses.replace(command, **stored)
        self._read(command, book.roster_entries if book else (), has_edition="edition" in decided)
        self._preview = preview_class(self.found, self.settings.kinds)
        if book:
            check_same_assignment(book, self._preview.assignments)

    def _read(
        self, command: CommandOptions, earlier: Sequence[EarlierEntry], *, has_edition: bool
    ) -> None:
        """Apply `command`, and read the folders unless they were read with the same options.

        `earlier` has the entries of the book's earlier rosters.
        """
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
        arguments = (skeleton, command.student, language, command.roster, tuple(earlier))
        if arguments != self._read_with:
            if self._folders:
                self._unmatched = find_class(self._folders, *arguments)
            elif command.roster:
                roster = with_earlier(read_roster(command.roster), earlier)
                self._unmatched = FoundClass([], roster=roster)
            self.found = self._unmatched.with_roster(self._unmatched.roster)
            self._read_with = arguments

    def _list_stored_options(self, book: StoredBook, kinds: Sequence[Assignment]) -> dict[str, Any]:
        """Return the book's options that are not given. `kinds` are the chosen assignments."""
        skipped = {*self._given, "columns"}
        # In a book of both assignments, the skeleton can choose the other one.
        if kinds and book.options.get("kind") not in (*kinds, "both"):
            skipped.add("kind")
        if list(kinds or book.grading.maxima) == ["mp1"]:
            skipped.add("staff_mp1")
        return book.get_missing_options(skipped)

    def _check_download_is_intact(self, book: StoredBook) -> None:
        """Raise `IntakeError` if students are missing, and a download cannot be opened."""
        if not book.grading.list_left_out(self._preview):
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

    def _add_hand_in(self, book: StoredBook) -> None:
        """Make the work of all hand-ins the class. One student's own book keeps no hand-ins."""
        store = HandInStore(book.results)
        if self._folders and not (store.hand_ins or self.is_class or self.command.withdraw):
            return
        if not (self._folders or store.hand_ins):
            raise IntakeError(f"{book.folder} has no hand-ins; pass the submissions as DIR")
        kinds = self._preview.assignments
        if self._folders:
            store.add(self._unmatched, [path.resolve().name for path in self._folders], kinds)
        for number in self.command.withdraw:
            store.withdraw(number)
        roster = self._unmatched.roster
        self.found = store.collect(roster, self.settings.kinds).with_roster(roster)
        if not self.found.submissions:
            raise IntakeError(f"{book.folder} has no work for this assignment; pass it as DIR")
        self._preview = preview_class(self.found, self.settings.kinds)
        self._store = store

    def _collect_choices(self) -> StaffChoices:
        columns = self.command.columns
        if self.book:
            columns = complete_columns(self.book, columns, self._preview)
        is_table_given = "corrections" in self._given
        corrections = self._corrections.read_rows(self._preview, is_table_given=is_table_given)
        if self.book and self._sent_table:
            self._sent_rows = list_new_rows(self._sent_table, self.book, corrections)
            corrections += map(self.book.complete_row, self._sent_rows)
        choices = StaffChoices(
            self.settings.kinds, columns, corrections, replaces_grades=self.command.replace_grades
        )
        check_columns(choices, self.found.roster)
        if self.book and self._store and self._store.added:
            check_same_column(
                choices, self._preview.assignments, self.found.roster, self.book.memory
            )
        return choices

    # --- Before the runs --------------------------------------------------------------------------

    @property
    def heading(self) -> list[str]:
        """The lines that state the assignment before the first grade."""
        kinds = self._preview.assignments
        maxima = {kind: self.options.maxima[kind] for kind in kinds}
        settings = replace(self.settings, kinds=kinds, maxima=maxima)
        return [settings.describe()] if self.is_class else []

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

        This can still raise `IntakeError`, because only a run shows the assignment of a node.
        """
        hand_ins = self._store.hand_ins if self._store else []
        book = GradeBook.of(grades, self.found.submissions, options, self.settings, hand_ins)
        book = book.of_class(self.found, self.choices)
        if self.book:
            check_same_assignment(self.book, book.sheet.assignments)
        if self.is_class:
            book = replace(book, memory=self._corrections.recall(book.sheet))
        notes = list(self._list_notes(book.sheet))
        return replace(book, notes=notes, routine=list(self._list_routine()))

    def _list_notes(self, sheet: MarkSheet) -> Iterator[str]:
        yield from self._describe_old_roster()
        if not (self.book and self._store):
            return
        for number in self.command.withdraw:
            yield self._store.hand_ins[number - 1].describe()
        baseline = self.book.find_baseline(sheet, self._store.added)
        yield from baseline.grading.describe_changes(sheet, baseline.added)
        if deleted := baseline.grading.list_deleted(sheet):
            yield (
                "Warning: an earlier grading had corrections that are no longer in the table. They "
                f"were for {join_words(f'{row.student} ({row.points})' for row in deleted)}. "
                f"To keep them, enter them again in {self.book.corrections}."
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

    def _list_routine(self) -> Iterator[str]:
        if self.book and self._reused:
            options = (f"--{OPTION_NAMES.get(n, n).replace('_', '-')}" for n in self._reused)
            yield f"Using {join_words(options)} from {self.book.assignment}."
        yield from self._describe_skipped_rows()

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

    def save(self, sheet: MarkSheet, grades: Sequence[ProgramGrade]) -> None:
        """Store the assignment, the graded class `sheet` and its work in the book.

        `grades` show which files the book must keep, in addition to the sources.
        """
        assert self.book is not None
        if self._store:
            self._store.save_programs(grades)
        command = dataclasses.replace(self.command, columns=list_columns_to_store(self.book, sheet))
        if not stamp_table(self.book.corrections, sheet, self._sent_rows) and self._sent_rows:
            command = dataclasses.replace(command, corrections=self._sent_table)
        self.book.save_assignment(sheet, dataclasses.asdict(command), self._given)
        submitted = self._submitted or sorted(self.book.submitted)
        baseline = self.book.find_baseline(sheet, self._store.added) if self._store else None
        self.book.save_record(sheet, self._preview.assignments, submitted, baseline)
        if self.is_class:
            self._corrections.save_receipt(sheet)

    def save_memory(self, sheet: MarkSheet) -> None:
        """Remember the corrections and the exported grades of a command that writes no book."""
        if not self.is_class:
            return
        if self.book and not self.book.is_new:
            with suppress(OSError):  # The book may be read-only.
                self.book.save_memory(sheet)
        self._corrections.save_receipt(sheet)

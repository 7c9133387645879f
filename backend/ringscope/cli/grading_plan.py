"""Combine the options of `grade-program` with the assignment that its grade book has stored."""

from collections.abc import Collection, Iterator, Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any

from msgspec.structs import replace

from ringscope.cli._book_comparison import BookComparison, join_options
from ringscope.cli.group import BadInput
from ringscope.cli.staff_options import describe_omitted
from ringscope.course.official import Assignment
from ringscope.grader import (
    AssignmentSettings,
    BatchOptions,
    FoundClass,
    GradeBook,
    IntakeError,
    KeptWork,
    MarkSheet,
    NearbyBooks,
    NewestWork,
    OwnTests,
    ProgramGrade,
    StaffChoices,
    StoredBook,
    check_columns,
    check_same_assignment,
    complete_columns,
    find_newest_work,
    find_script_edition,
    find_unmatched_class,
    list_columns_to_store,
    preview_class,
    read_own_tests,
    read_skeleton,
    read_staff_mp1,
)
from ringscope.phrasing import join_words

_MAX_NAMES = 5


def make_batch_options(rules: Mapping[str, Any]) -> BatchOptions:
    """Convert the values of the command-line options to `BatchOptions`."""
    kind, skeleton, tests = rules["kind"], rules["skeleton"], rules["tests"]
    if read_staff_mp1(rules["staff_mp1"]) and list_assignments(kind, skeleton) == ["mp1"]:
        raise BadInput(
            "--staff-mp1 is only used to grade MP2, but only MP1 is being graded; leave out this "
            "option"
        )
    limits = {name: rules[name] for name in ("seconds", "memory", "output", "processes")}
    kind = None if kind in ("auto", "both") else kind
    options = BatchOptions.of(kind, rules["runs"], skeleton, rules.get("keep"), **limits)
    course_tests = read_own_tests(tests) if tests else OwnTests()
    secrets = [tests, *(tests.parent / test.conf for test in course_tests.test)] if tests else []
    return options._replace(
        counted=rules["count"],
        edition=rules["edition"],
        tests=course_tests,
        secrets=tuple(secrets),
        staff_mp1=rules["staff_mp1"],
    )


def list_assignments(kind: Any, skeleton: Path | None) -> list[Assignment]:
    """Return the assignments to grade, such as `["mp1"]`, given the option `--kind`.

    For "auto", they are those in `skeleton`, the course's starter code. Without it, this is [].
    """
    if kind == "auto":
        return [assignment for assignment in read_skeleton(skeleton) if assignment]
    if kind == "both" and [*read_skeleton(skeleton)] in (["mp1"], ["mp2"]):
        raise BadInput("--kind both needs a --skeleton with a folder for each assignment")
    return ["mp1", "mp2"] if kind == "both" else [kind]


class GradingPlan:
    """What one command grades, with which settings and corrections, and for which grade book.

    Args:
        rules: The values of the command's options.
        given: The names of the options that the user typed. The book supplies the others.

    Attributes:
        book: The class's grade book, which may not exist yet. None if there is just one student.
        found: The submissions in the folders, and those that only the book has kept.
        students: The number of students in the folders.

    Raises:
        IntakeError: The files or options are invalid, or they contradict a stored book.
    """

    def __init__(
        self, folders: Sequence[Path], rules: Mapping[str, Any], given: Collection[str]
    ) -> None:
        self._folders, self._given, self._nearby = folders, {*given}, NearbyBooks(folders)
        self.book = StoredBook(rules["book"]) if rules["book"] else None
        self._read_with: object = None
        self.found = FoundClass([])
        self._read_first(rules)
        kinds = list_assignments(rules["kind"], rules["skeleton"])
        self._preview = preview_class(self.found, kinds)
        if self.book:
            check_same_assignment(self.book, self._preview)
        elif self.is_class:
            self.book = self._nearby.choose(self._preview)
        stored = self._list_stored_options(kinds)
        self._reused = [name for name, value in stored.items() if value != rules[name]]
        self.has_fixed_runs = "runs" in given or "runs" in stored
        self._read({**rules, **stored}, has_edition="edition" in given or "edition" in stored)
        self._preview = preview_class(self.found, self.settings.kinds)
        self._submitted = preview_class(self.found, []).assignments
        self.students = self.found.students
        self._work = NewestWork(self.found, [], [])
        columns = rules["columns"]
        if self.book:
            self._check_download(self.book)
            self._add_kept_work(self.book)
            columns = complete_columns(self.book, columns, self._preview)
        table = self.rules["corrections"]
        corrections = self._nearby.collect_corrections(
            self.book, table, self._preview, is_given="corrections" in given
        )
        self.choices = StaffChoices(self.settings.kinds, columns, corrections)
        check_columns(self.choices, self.found.roster)
        choices = replace(self._preview.choices, corrections=corrections)
        self._check_books(replace(self._preview, choices=choices))

    def _list_stored_options(self, kinds: Sequence[Assignment]) -> dict[str, Any]:
        """Return the book's options that are not given. `kinds` are the chosen assignments."""
        if self.book is None:
            return {}
        skipped = {*self._given, "columns"}
        # In a book of both assignments, the skeleton can choose the other one.
        if kinds and self.book.options.get("kind") not in (*kinds, "both"):
            skipped.add("kind")
        if [*(kinds or self.book.grading.maxima)] == ["mp1"]:
            skipped.add("staff_mp1")
        return self.book.get_missing_options(skipped)

    def _add_kept_work(self, book: StoredBook) -> None:
        self._work = find_newest_work(
            self._unmatched,
            self._folders,
            KeptWork(book.results),
            self._preview.assignments,
            self.rules["attempt"],
        )
        self.found = self._work.found
        if self._work.kept:
            self._preview = preview_class(self.found, self.settings.kinds)

    @property
    def is_class(self) -> bool:
        """Whether staff are grading a class, and not one student's folder."""
        found = self.found
        has_course = found.roster or found.inventory.platforms
        return found.students > 1 or bool(has_course and not self.rules["student"])

    def _read_first(self, rules: Mapping[str, Any]) -> None:
        try:
            self._read(rules)
        except IntakeError:
            # Students who submit only their node files are not found without a skeleton.
            books = [self.book] if self.book else self._nearby.named
            skeleton = next(filter(None, (book.options.get("skeleton") for book in books)), None)
            if rules["skeleton"] or not (skeleton and skeleton.exists()):
                raise
            self._read({**rules, "skeleton": skeleton, "staff_mp1": None})

    def _read(self, rules: Mapping[str, Any], *, has_edition: bool = True) -> None:
        """Apply `rules`, and read the folders unless they were read with the same options."""
        skeleton, tests, language = rules["skeleton"], rules["tests"], rules["language"]
        script_edition = find_script_edition(read_skeleton(skeleton))
        if script_edition and not has_edition:
            rules = {**rules, "edition": script_edition}
        self.rules = rules
        self.options = make_batch_options(rules)
        language = self.options.tests.language if language == "auto" else language
        self.settings = AssignmentSettings(
            "programs",
            list_assignments(rules["kind"], skeleton),
            skeleton=skeleton.resolve().name if skeleton else "",
            tests=tests.name if tests else "",
            attempt=rules["attempt"],
            language=language,
            logs=rules["logs"],
            edition=rules["edition"],
            script_edition=script_edition,
            count=rules["count"],
            has_staff_mp1=rules["staff_mp1"] is not None,
        )
        arguments = skeleton, rules["student"], language, rules["roster"]
        if arguments != self._read_with:
            self._unmatched = find_unmatched_class(self._folders, *arguments)
            self.found = self._unmatched.with_roster(self._unmatched.roster)
            self._read_with = arguments

    def _check_download(self, book: StoredBook) -> None:
        """Raise `IntakeError` if the download is damaged, or is for the next assignment."""
        for work in self.found.submissions if book.grading.count_left_out(self._preview) else ():
            if work.folder in self._folders and work.folder.name in work.home.unopened:
                raise IntakeError(
                    f"{work.problem.rstrip('.')}. The grade book {book.folder} stays unchanged. "
                    "Download the submissions again."
                )
        if self.rules["regrade"]:
            return
        expected = {*book.submitted, *self._preview.assignments}
        if book.submitted and self._submitted and expected.isdisjoint(self._submitted):
            found, graded = self._submitted[0].upper(), self._preview.assignments[0].upper()
            raise IntakeError(
                f"these submissions look like {found}, but the options would grade them as "
                f"{graded}, for the grade book {book.folder}. To grade {found}, change --skeleton "
                f"or --kind. To grade their {graded} in place of the earlier work, pass --regrade."
            )

    def _check_books(self, sheet: MarkSheet) -> str:
        """Raise `IntakeError` if `sheet` is not for the book, or leaves out another's corrections.

        If staff have chosen the book, omitted corrections are only returned as a warning.
        """
        if self.book:
            check_same_assignment(self.book, sheet)
        omitted = self._nearby.find_omitted(self.book, sheet) if self.is_class else None
        if omitted and self.book and not self.rules["book"]:
            other, _ = omitted
            advice = f'pass --book "{other.folder}", or pass their table with --corrections'
            if other.kinds.isdisjoint(sheet.assignments):
                advice = f"move them to {self.book.corrections}, or pass them with --corrections"
            raise IntakeError(
                f"{describe_omitted(*omitted)} To keep them, {advice}. To grade without them, "
                f'pass --book "{self.book.folder}".'
            )
        return f"Warning: {describe_omitted(*omitted)}" if omitted else ""

    @property
    def heading(self) -> list[str]:
        """The lines that state the assignment before the first grade."""
        kinds = self._preview.assignments
        maxima = {kind: self.options.maxima[kind] for kind in kinds}
        settings = replace(self.settings, kinds=kinds, maxima=maxima)
        return [settings.describe(), *settings.warnings] if self.is_class else []

    def complete(self, book: GradeBook) -> GradeBook:
        """Return the graded `book` with the memory of earlier gradings, and with notes on them.

        Like `check_result`, this can raise `IntakeError`.
        """
        routine = []
        if self.is_class:
            book = replace(book, memory=self._nearby.recall(self.book, book.sheet))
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
        notes = [*filter(None, [self._check_books(sheet)]), *self._describe_kept_work()]
        notes += self._describe_old_roster()
        comparison = self._compare(sheet)
        notes += comparison.list_warnings(self.rules, self._given)
        if self.is_class:
            notes += self._nearby.list_warnings(self.book, sheet)
            notes += comparison.describe_changes()
        if self.book and (copied := self._nearby.list_copied(self.book, sheet)):
            notes.append(
                f"Warning: the corrections for {join_words(row.student for row in copied)} in "
                f"{self.book.corrections} are the same as for the other assignment. If you copied "
                "them by mistake, delete them. If not, write mp1 or mp2 in the column `assignment`."
            )
        return notes

    def _describe_kept_work(self) -> Iterator[str]:
        if self.book and (kept := self._work.kept):
            names = dict.fromkeys(attempt.student.name for attempt in kept)
            yield (
                f"The book has kept work by {join_words(names, _MAX_NAMES)} that is missing or "
                "older in these files. To grade without it, delete the student's zip in "
                f"{KeptWork(self.book.results).folder}."
            )

    def _describe_old_roster(self) -> Iterator[str]:
        roster = self.found.roster
        if self.book and roster and roster.maxima and self.book.has_roster(self.rules["roster"]):
            yield (
                "The roster is the same as in the last grading. If somebody has changed grades in "
                f"{roster.platform} since it was exported, an import undoes that. In that case, "
                "export the roster again, and pass it with --roster."
            )

    def list_notes(self) -> Iterator[str]:
        """Yield sentences about what the command takes from stored books, or does not take."""
        if self.book and self._reused:
            yield f"Using {join_options(self._reused)} from {self.book.assignment}."
        for other in self._nearby.named:
            if self.book and not self.rules["book"] and other.kinds and other is not self.book:
                yield (
                    f"{other.folder} is the grade book of another assignment or class, and stays "
                    "unchanged."
                )

    def save(self, sheet: MarkSheet, grades: Sequence[ProgramGrade] = ()) -> None:
        """Store the assignment, the graded class `sheet` and its work in the book.

        `grades` show which files the book must keep, in addition to the sources.
        """
        assert self.book is not None
        if self.is_class:
            KeptWork(self.book.results).save(self._work.attempts, grades, self._work.obsolete)
        options = {**self.rules, "columns": list_columns_to_store(self.book, sheet)}
        self.book.save_assignment(sheet, options, self._given)
        self.book.save_record(sheet, self._preview.assignments, self._submitted)
        if self.is_class:
            self._nearby.save_location(self.book)

    def save_receipt(self, sheet: MarkSheet, *, is_export: bool = False) -> None:
        """Remember the corrections and the exported grades of a command that writes no book."""
        if not self.is_class:
            return
        has_book = self.book is not None and self.book.results.is_dir()
        if self.book and has_book:
            with suppress(OSError):  # The book may be read-only.
                self.book.save_memory(sheet)
        has_table = "corrections" in self._given
        if has_table or (is_export and sheet.roster and not has_book):
            self._nearby.save_receipt(sheet, has_table=has_table)

"""Combine the options of `grade-program` with the assignment that its grade book has stored."""

from collections.abc import Collection, Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any

from msgspec.structs import replace

from ringscope.cli.group import BadInput
from ringscope.cli.staff_options import describe_omitted
from ringscope.course.official import Assignment
from ringscope.grader import (
    AssignmentSettings,
    BatchOptions,
    IntakeError,
    MarkSheet,
    NearbyBooks,
    OwnTests,
    StaffChoices,
    StoredBook,
    check_columns,
    check_same_assignment,
    describe_changed_grades,
    find_class,
    preview_class,
    read_own_tests,
    read_skeleton,
    read_staff_mp1,
)
from ringscope.phrasing import join_words, pluralize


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


def _join_options(names: Sequence[str]) -> str:
    return join_words(f"--{name.replace('_', '-')}" for name in names)


class GradingPlan:
    """What one command grades, with which settings and corrections, and for which grade book.

    Args:
        rules: The values of the command's options.
        given: The names of the options that the user typed. The book supplies the others.

    Attributes:
        book: The class's grade book, which may not exist yet. None if there is just one student.

    Raises:
        IntakeError: The files or options are invalid, or they contradict a stored book.
    """

    def __init__(
        self, folders: Sequence[Path], rules: Mapping[str, Any], given: Collection[str]
    ) -> None:
        self._folders, self._given, self._nearby = folders, {*given}, NearbyBooks(folders)
        self.book = StoredBook(rules["book"]) if rules["book"] else None
        self._read_first(rules)
        kinds = list_assignments(rules["kind"], rules["skeleton"])
        self._preview = preview_class(self.found, kinds)
        if self.book:
            check_same_assignment(self.book, self._preview)
        elif self.is_class:
            self.book = self._nearby.choose(self._preview)
        stored = self.book.get_missing_options(given) if self.book else {}
        if kinds:  # In a book of both assignments, the skeleton can choose the other one.
            stored = {n: v for n, v in stored.items() if n != "kind" or v in (*kinds, "both")}
        self._reused = [name for name, value in stored.items() if value != rules[name]]
        if self.rules != {**rules, **stored}:
            self._read({**rules, **stored})
            self._preview = preview_class(self.found, self.settings.kinds)
        self._submitted = preview_class(self.found, []).assignments
        if self.book:
            self._check_download(self.book)
        table = self.rules["corrections"]
        corrections = self._nearby.collect_corrections(
            self.book, table, self._preview, is_given="corrections" in given
        )
        self.choices = StaffChoices(self.settings.kinds, rules["columns"], corrections)
        check_columns(self.choices, self.found.roster)
        choices = replace(self._preview.choices, corrections=corrections)
        self._check_books(replace(self._preview, choices=choices))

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

    def _read(self, rules: Mapping[str, Any]) -> None:
        self.rules, self.options = rules, make_batch_options(rules)
        skeleton, tests, language = rules["skeleton"], rules["tests"], rules["language"]
        language = self.options.tests.language if language == "auto" else language
        self.settings = AssignmentSettings(
            "programs",
            list_assignments(rules["kind"], skeleton),
            skeleton=skeleton.resolve().name if skeleton else "",
            tests=tests.name if tests else "",
            attempt=rules["attempt"],
            language=language,
            logs=rules["logs"],
        )
        self.found = find_class(
            self._folders, skeleton, rules["student"], language, rules["roster"]
        )

    def _check_download(self, book: StoredBook) -> None:
        """Raise `IntakeError` if the download is damaged, or is for the next assignment."""
        for work in self.found.submissions if book.grading.count_left_out(self._preview) else ():
            if work.folder in self._folders and work.folder.name in work.home.unopened:
                raise IntakeError(
                    f"{work.problem.rstrip('.')}. The grade book {book.folder} stays unchanged, "
                    "because it would lose students. Download the submissions again."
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

    def list_notes(self) -> Iterator[str]:
        """Yield sentences about what the command takes from stored books, or does not take."""
        if self.book and self._reused:
            names = _join_options(self._reused)
            yield (
                f"Using {names} from {self.book.assignment}. To grade without an option, delete "
                "its line there."
            )
        for other in self._nearby.named:
            if self.book and not self.rules["book"] and other.kinds and other is not self.book:
                yield (
                    f"{other.folder} is the grade book of another assignment or class, and stays "
                    f"unchanged. The book for these submissions is {self.book.folder}."
                )

    def check_result(self, sheet: MarkSheet) -> list[str]:
        """Return warnings about what the books have, but the graded class `sheet` has not.

        This can still raise `IntakeError`, because only a run shows the assignment of a node.
        """
        warnings = [*filter(None, [self._check_books(sheet)])]
        warnings += self._nearby.list_warnings(self.book, sheet) if self.is_class else ()
        for kind, before in self.book.grading.maxima.items() if self.book else ():
            if sheet.maxima.get(kind, before) != before:
                warnings.append(
                    f"Warning: the maximum of {kind.upper()} has changed from {before} to "
                    f"{sheet.maxima[kind]}. If that is a mistake, check --tests and --edition."
                )
        others = self._nearby.list_others(self.book, sheet) if self.is_class else []
        for other in filter(None, (self.book, *others)):
            stored = {} if other.kinds.isdisjoint(sheet.assignments) else other.options
            names = stored.keys() - {"kind", "corrections"}
            if lacking := sorted(n for n in names - self._given if stored[n] != self.rules[n]):
                warnings.append(
                    f"Warning: this command leaves out {_join_options(lacking)}, with which "
                    f"{other.folder} was graded. The points may differ. To get the same points, "
                    "repeat the command with the same options."
                )
        # A new book is compared with the other books of its assignment.
        for other in [self.book] if self.book and self.book.kinds else others:
            if self.is_class and (changes := other.grading.list_changed_grades(sheet)):
                warnings.append(describe_changed_grades(changes, f"the grading in {other.folder}"))
        if self.book and (copied := self._nearby.list_copied(self.book, sheet)):
            warnings.append(
                f"Warning: the corrections for {join_words(row.student for row in copied)} in "
                f"{self.book.corrections} are the same as for the other assignment. If you copied "
                "them by mistake, delete them. If not, write mp1 or mp2 in the column `assignment`."
            )
        if self.book and (removed := self.book.grading.list_omitted(sheet)):
            warnings.append(
                "Warning: the last grading had corrections that are no longer in the table. They "
                f"were for {join_words(f'{row.student} ({row.points})' for row in removed)}. "
                "To keep them, enter them again, or pass their table with --corrections."
            )
        if self.book and (absent := self.book.grading.count_left_out(sheet)):
            warnings.append(
                f"Warning: this command leaves out {pluralize(absent, 'student')} of the last "
                "grading. To grade everybody, pass all downloads."
            )
        return warnings

    def save(self, sheet: MarkSheet) -> None:
        """Store the assignment and the graded class `sheet` in the book."""
        assert self.book is not None
        self.book.save_record(sheet, self._preview.assignments, self._submitted)
        self.book.save_assignment(sheet, self.rules)
        if self.is_class:
            self._nearby.save_location(self.book)

    def save_receipt(self, sheet: MarkSheet) -> None:
        """Remember the corrections that were passed to a command that writes no book."""
        if self.is_class and "corrections" in self._given:
            self._nearby.save_receipt(sheet)

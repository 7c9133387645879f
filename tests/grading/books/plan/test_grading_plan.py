"""What `grade-program` grades, and for which book: "Grade through a term" in the manual."""

import shutil
from pathlib import Path

import pytest
from msgspec.structs import replace
from tests.grading.books.examples import program_of, roster_of, sheet_of, work_of
from tests.grading.books.plan.examples import (
    ANN,
    BOB,
    BOTH,
    CY,
    MP1,
    MP2,
    command_of,
    save_book,
    with_corrections,
    write,
    write_program,
    write_staff_mp1,
    write_table,
    write_tests,
)

from ringscope.grading.books.book_choice import UnclearBookError
from ringscope.grading.books.corrections import Correction
from ringscope.grading.books.grading_plan import GradingPlan
from ringscope.grading.books.stored_book import StoredBook
from ringscope.grading.students.roster import read_roster
from ringscope.grading.submissions.programs.submission import FoundClass, StudentFolder, Submission
from ringscope.support.intake.files import DiskFile, IntakeError
from ringscope.support.intake.trees import Student

pytestmark = pytest.mark.usefixtures("in_course")

BOOK = Path("class-grades")
CANVAS_ROSTER = "Student,ID,Section,Store (3)\nPoints Possible,,,90\nann,1,A,\nbob,2,A,\n"
#: This script does not look at the program's exit status, so it means the edition 2015.
SCRIPT = "./Application\ngrep 'create success|delete success|read success|update success' dbg.log"


def write_class(kind="mp2", names=("ann", "bob"), folder="class"):
    for name in names:
        write_program(f"{folder}/{name}", kind)


@pytest.fixture
def give_class(monkeypatch):
    """Return a function like `write_class`. It is faster, because no submission is read."""

    def give(kind="mp2", names=("ann", "bob")):
        files = {f"{kind.upper()}Node.cpp": DiskFile(write("source"))}
        works = [
            Submission(
                name,
                Path("class", name),
                Student(name, "", ""),
                files,
                kind,
                home=StudentFolder(files),
                digest=name,
            )
            for name in names
        ]

        def find_class(folders, skeleton, student, language, roster, earlier):
            return FoundClass(works, roster=read_roster(roster) if roster else None)

        monkeypatch.setattr("ringscope.grading.books.grading_plan.find_class", find_class)

    return give


def plan_of(*folders, **typed):
    """Return the plan of a command with the `typed` options. The default input is `class`."""
    return GradingPlan([Path(name) for name in folders or ["class"]], command_of(**typed), typed)


def save(plan, sheet):
    # A command creates this folder before the runs.
    plan.book.results.mkdir(parents=True, exist_ok=True)
    plan.save(sheet, [])


def list_notes(plan):
    """Return the plan's own notes, if Ann and Bob earn 60 points."""
    grades = [program_of(student, 60, name=student.name) for student in (ANN, BOB)]
    book = plan.make_book(grades, plan.options)
    return [*book.notes, *book.routine]


def names_in(plan):
    return [work.student.name for work in plan.found.submissions]


# --- One student or a class -----------------------------------------------------------------------


def test_one_student_is_no_class_and_has_no_book(give_class):
    give_class(names=["ann"])
    plan = plan_of()
    assert (plan.is_class, plan.found.students, plan.book) == (False, 1, None)
    assert (plan.heading, plan.is_notable) == ([], False)
    assert plan.prepare_batch(None, writes_book=True).results is None


def test_two_students_are_a_class_whose_book_is_named_after_the_input():
    write_class()
    plan = plan_of()
    assert (plan.is_class, plan.found.students, plan.book.folder) == (True, 2, BOOK)
    assert not plan.is_notable
    assert plan.is_each_grade_final
    assert list_notes(plan) == []
    [assignment] = plan.heading
    assert "MP2 (90 points)" in assignment


def test_one_student_with_a_roster_is_a_class_unless_the_command_names_the_student():
    write_class(names=["ann"])
    roster = write("roster.txt", "ann\n")
    plan = plan_of(roster=roster)
    assert plan.is_class
    assert plan.is_notable
    assert not plan_of(roster=roster, student="ann").is_class


def test_download_of_a_platform_with_one_student_is_a_class():
    write("class/ann_101_5001_MP2Node.cpp")
    write("class/ann_101_5001_Makefile")
    plan = plan_of()
    assert (plan.found.students, plan.is_class, plan.is_notable) == (1, True, True)


def test_grade_is_not_final_if_the_student_has_a_second_submission():
    write_program("class/ann/mp1", "mp1")
    write_program("class/ann/mp2")
    assert not plan_of(student="ann").is_each_grade_final


# --- Options --------------------------------------------------------------------------------------


def test_settings_state_the_options_of_the_command(give_class):
    give_class()
    skeleton = write_program("starter")
    plan = plan_of(
        skeleton=skeleton, tests=write_tests(), staff_mp1=write_staff_mp1(), attempt="best",
        language="cpp", logs=False, count="worst",
    )  # fmt: skip
    settings = plan.settings
    assert (settings.work, settings.kinds, settings.language) == ("programs", ["mp2"], "cpp")
    assert (settings.skeleton, settings.tests) == ("starter", "tests.toml")
    assert (settings.attempt, settings.count, settings.logs) == ("best", "worst", False)
    assert (settings.edition, settings.has_staff_mp1) == ("2023", True)
    [heading] = plan.heading
    assert "MP2 (100 points)" in heading
    logs = plan.list_kept_logs(Path("logs"))
    assert len(logs) == 2 * 2 * 8  # Two students, with and without the staff's MP1.
    assert Path("logs/ann/twenty.log") in logs
    assert Path("logs/bob/staff-mp1/read.log") in logs


def test_settings_name_no_files_by_default(give_class):
    give_class(names=["ann"])
    plan = plan_of("class/ann")
    settings = plan.settings
    assert (settings.skeleton, settings.tests, settings.has_staff_mp1) == ("", "", False)
    assert (settings.kinds, settings.language) == ([], "auto")
    assert len(plan.list_kept_logs(Path("logs"))) == 7


def test_own_test_for_nodes_allows_nodes_unless_staff_choose_the_language(give_class):
    give_class(names=["ann"])
    tests = write_tests("nodes = true")
    assert plan_of(tests=tests).settings.language == "any"
    assert plan_of(tests=tests, language="cpp").settings.language == "cpp"


def test_book_supplies_only_the_options_that_staff_leave_out(give_class):
    give_class()
    save_book(BOOK, MP2, count="best", attempt="best", edition="2023")
    plan = plan_of(book=BOOK, attempt="last")
    assert (plan.command.count, plan.options.counted) == ("best", "best")
    assert plan.command.attempt == "last"
    [note] = list_notes(plan)
    assert note.startswith("Using --count from")


def test_edition_is_the_typed_one_or_else_the_books_or_else_that_of_the_script(give_class):
    give_class()
    skeleton = write_program("starter")
    write("starter/Grader.sh", SCRIPT)
    assert plan_of(skeleton=skeleton).options.edition == "2015"
    settings = plan_of(skeleton=skeleton, edition="2023").settings
    assert (settings.edition, settings.script_edition) == ("2023", "2015")
    save_book(BOOK, MP2, edition="2023")
    assert plan_of(book=BOOK, skeleton=skeleton).options.edition == "2023"


def test_skeleton_of_the_book_finds_students_who_submit_only_their_node_files():
    write("class/ann/MP2Node.cpp")
    write("class/bob/MP2Node.cpp")
    save(plan_of(skeleton=write_program("starter")), MP2)
    assert names_in(plan_of()) == ["ann", "bob"]
    write("class/cy/MP2Node.cpp")
    with pytest.raises(UnclearBookError):
        plan_of()
    assert names_in(plan_of(book=BOOK)) == ["ann", "bob", "cy"]


def test_moved_skeleton_is_named_if_the_students_cannot_be_found_without_it():
    write("class/ann/MP2Node.cpp")
    save_book(BOOK, MP2, skeleton=Path("lost"))
    with pytest.raises(IntakeError, match=r"lost does not exist any more.*--skeleton"):
        plan_of(book=BOOK)
    assert names_in(plan_of(book=BOOK, skeleton=write_program("moved"))) == ["ann"]


def test_roster_of_the_book_is_applied_to_the_submissions(give_class):
    give_class()
    save_book(BOOK, MP2, roster=write("roster.txt", "ann\nbob\ncy\n"))
    assert plan_of(book=BOOK).found.inventory.missing == ["cy"]


@pytest.mark.parametrize(("stored", "skeleton", "kind"), [
    ("mp1", None, "mp1"), ("mp1", "mp2", "auto"), ("mp2", "mp2", "mp2"),
])  # fmt: skip
def test_skeleton_may_choose_the_other_assignment_of_a_book_of_both(
    give_class, stored, skeleton, kind
):
    give_class()
    save_book(BOOK, BOTH, kind=stored)
    typed = {"skeleton": write_program("starter", skeleton)} if skeleton else {}
    assert plan_of(book=BOOK, **typed).command.kind == kind


def test_book_of_both_assignments_keeps_its_kind_with_a_skeleton_of_both(give_class):
    give_class()
    write_program("starter/mp1", "mp1")
    write_program("starter/mp2")
    save_book(BOOK, BOTH, kind="both")
    assert plan_of(book=BOOK, skeleton=Path("starter")).command.kind == "both"


@pytest.mark.parametrize(("last", "typed", "is_used"), [
    (MP2, {}, True), (MP1, {}, False), (BOTH, {"kind": "mp1"}, False),
])  # fmt: skip
def test_book_supplies_the_staffs_mp1_unless_only_mp1_is_graded(give_class, last, typed, is_used):
    give_class(last.assignments[0], names=["ann"])
    save_book(BOOK, last, staff_mp1=write_staff_mp1())
    assert plan_of(book=BOOK, **typed).settings.has_staff_mp1 == is_used


def test_book_supplies_the_column_and_stores_it_with_its_assignment(give_class):
    give_class()
    roster = write("roster.csv", CANVAS_ROSTER)
    save_book(BOOK, MP2, columns=("Store",))
    plan = plan_of(book=BOOK, roster=roster)
    assert plan.choices.columns == ["mp2=Store"]
    save(plan, replace(MP2, choices=plan.choices))
    assert StoredBook(BOOK).options["columns"] == ("mp2=Store",)
    with pytest.raises(IntakeError, match="Quiz"):
        plan_of(book=BOOK, roster=roster, columns=["Quiz"])


# --- The choice of the book -----------------------------------------------------------------------


def test_next_assignment_and_another_name_of_the_download_begin_a_new_book(give_class):
    give_class()
    save_book(BOOK, MP1)
    assert plan_of().book.folder == Path("class-mp2-grades")
    save(plan_of(), MP2)
    assert plan_of("class (1)").book.folder == Path("class (1)-grades")


@pytest.mark.parametrize("names", [["ann", "bob"], ["ann"]])
def test_book_that_has_all_work_of_the_command_is_continued(give_class, names):
    give_class()
    save(plan_of(), MP2)
    give_class(names=names)
    plan = plan_of()
    assert (plan.book.folder, names_in(plan)) == (BOOK, ["ann", "bob"])


def test_second_hand_in_in_the_same_folder_stops_until_staff_choose_the_book():
    write_class(names=["ann", "bob", "cy"])
    save(plan_of(), MP2)
    shutil.rmtree("class/cy")
    for name in "ann", "bob":
        write(f"class/{name}/MP2Node.cpp", f"// The final version of {name}\n")
    with pytest.raises(UnclearBookError) as raised:
        plan_of()
    assert (raised.value.books, raised.value.new_book) == ([BOOK], Path("class-mp2-grades"))
    assert names_in(plan_of(book=raised.value.new_book)) == ["ann", "bob"]
    assert set(names_in(plan_of(book=BOOK))) == {"ann", "bob", "cy"}


def test_command_stops_if_two_books_have_its_work(give_class):
    give_class()
    books = [BOOK, Path("class-mp2-grades")]
    for book in books:
        save(plan_of(book=book), MP2)
    with pytest.raises(UnclearBookError) as raised:
        plan_of()
    assert raised.value.books == books


def test_command_stops_if_it_names_the_book_of_another_assignment(give_class):
    give_class()
    save_book(BOOK, MP1)
    with pytest.raises(IntakeError, match="is the grade book of MP1"):
        plan_of(book=BOOK)


def test_command_stops_if_only_the_runs_show_another_assignment(give_class):
    give_class()
    save_book(BOOK, MP2)
    plan = plan_of(book=BOOK)
    with pytest.raises(IntakeError, match="is the grade book of MP2"):
        plan.make_book([program_of(ANN, 60, "mp1", name="ann")], plan.options)


def test_download_of_the_next_assignment_replaces_the_earlier_work_only_with_regrade(give_class):
    give_class()
    save_book(BOOK, MP1, kind="mp1").save_record(MP1, submitted=["mp1"])
    with pytest.raises(IntakeError, match=r"look like MP2, but .* as MP1"):
        plan_of(book=BOOK)
    assert plan_of(book=BOOK, regrade=True).book.folder == BOOK


@pytest.mark.parametrize(("before", "kind"), [([], "mp1"), (["mp2"], "mp1"), (["mp1"], "mp2")])
def test_download_is_accepted_if_it_looks_like_the_earlier_or_the_graded_work(
    give_class, before, kind
):
    give_class()
    StoredBook(BOOK).save_record(BOTH, submitted=before)
    assert names_in(plan_of(book=BOOK, kind=kind)) == ["ann", "bob"]


def test_download_is_accepted_if_its_files_show_no_assignment():
    write("class/ann/Makefile")
    write("class/bob/Makefile")
    StoredBook(BOOK).save_record(MP1, submitted=["mp1"])
    assert names_in(plan_of(book=BOOK, kind="mp1")) == ["ann", "bob"]


def test_broken_download_stops_the_command_only_if_students_are_missing():
    write("class.zip", "PK\3\4 cut off")
    save_book(BOOK, MP2)
    with pytest.raises(IntakeError, match="Download the submissions again"):
        plan_of("class.zip", book=BOOK)
    write_class()
    assert {"ann", "bob"} < set(names_in(plan_of("class", "class.zip", book=BOOK)))


def test_broken_archive_of_one_student_is_no_broken_download():
    write_class(names=["ann"])
    write("class/cy.zip", "PK\3\4 cut off")
    save_book(BOOK, MP2)
    assert names_in(plan_of("class", book=BOOK)) == ["ann", "cy"]


# --- Corrections ----------------------------------------------------------------------------------


def test_typed_table_overrides_the_book_but_a_stored_table_does_not(give_class):
    give_class()
    table = write_table("ann,,20,seen")
    save_book(BOOK, MP2, "ann,,10,seen", corrections=table)
    assert [row.points for row in plan_of(book=BOOK).choices.corrections] == [20, 10]
    plan = plan_of(book=BOOK, corrections=table)
    assert [row.points for row in plan.choices.corrections] == [10, 20]
    assert plan.is_notable
    assert not plan.is_each_grade_final


# --- The batch ------------------------------------------------------------------------------------


def test_export_reuses_the_runs_of_an_existing_book_unless_it_regrades(give_class):
    give_class()
    plan = plan_of()
    regrading = plan_of(regrade=True)
    results = plan.book.results
    assert plan.prepare_batch(None, writes_book=True).results == results
    assert plan.prepare_batch(None, writes_book=False).results is None
    results.mkdir(parents=True)
    assert plan.prepare_batch(None, writes_book=False).results == results
    assert regrading.prepare_batch(None, writes_book=False).results is None
    assert regrading.prepare_batch(None, writes_book=True).results == results


def test_runs_are_skipped_only_for_a_class_without_a_chosen_number_of_runs(give_class):
    give_class()
    assert not plan_of().prepare_batch(None, writes_book=True).all_runs
    give_class(names=["ann"])
    assert plan_of(book=BOOK).prepare_batch(None, writes_book=True).all_runs
    give_class()
    save_book(BOOK, MP2, runs=3)
    assert plan_of(book=BOOK).prepare_batch(None, writes_book=True).all_runs


def test_inputs_and_all_files_of_the_staff_are_hidden_from_programs(give_class):
    give_class()
    tests = write_tests()
    roster = write("roster.txt", "ann\nbob\n")
    table = write_table()
    out = Path("out.csv")
    plan = plan_of(tests=tests, roster=roster, corrections=table)
    secrets = plan.prepare_batch(out, writes_book=False).secrets
    scenario = Path("secret/twenty.conf")
    assert set(secrets) == {tests, scenario, Path("class"), roster, table, BOOK, out}


# --- After the runs -------------------------------------------------------------------------------


def test_book_records_the_options_and_the_assignment(give_class):
    give_class()
    folder = Path("../elsewhere/grades")
    save(plan_of(book=folder, kind="mp1", runs=3), MP1)
    book = StoredBook(folder)
    assert (book.kinds, book.submitted) == ({"mp1"}, {"mp2"})
    assert (book.options["kind"], book.options["runs"]) == ("mp1", 3)
    assert "memory" not in book.options


def test_book_of_one_student_keeps_no_work(give_class):
    give_class(names=["ann"])
    folder = Path("../elsewhere/grades")
    save(plan_of(book=folder), sheet_of(work_of(ANN, 60)))
    assert list(folder.rglob("*.zip")) == []


def test_class_is_the_work_of_all_hand_ins_until_one_is_withdrawn():
    write_class()
    save(plan_of(), MP2)
    write("late/cy/Makefile")
    plan = plan_of("late/cy", book=BOOK)
    assert (names_in(plan), plan.is_class) == (["cy", "ann", "bob"], True)
    assert "MP2 (90 points)" in plan.heading[0]
    save(plan, MP2)
    assert names_in(GradingPlan([], command_of(book=BOOK), [])) == ["cy", "ann", "bob"]
    assert names_in(GradingPlan([], command_of(book=BOOK, withdraw=[2]), [])) == ["ann", "bob"]


def test_command_without_work_needs_a_book_with_hand_ins():
    save_book(BOOK, MP2)
    with pytest.raises(IntakeError, match="has no hand-ins; pass the submissions"):
        GradingPlan([], command_of(book=BOOK), [])


@pytest.mark.parametrize(("before", "now", "count"), [
    (CANVAS_ROSTER, CANVAS_ROSTER, 1),
    (CANVAS_ROSTER, CANVAS_ROSTER.replace("A", "B"), 0),
    ("ann\nbob\n", "ann\nbob\n", 0),
], ids=["same export", "new export", "list of names"])  # fmt: skip
def test_staff_are_told_if_a_roster_with_grades_was_not_exported_again(
    give_class, before, now, count
):
    give_class()
    save_book(BOOK, MP2, roster=write("roster.csv", before))
    notes = list_notes(plan_of(book=BOOK, roster=write("roster.csv", now)))
    assert [note[:22] for note in notes] == ["The roster is the same"] * count


def test_new_book_has_the_memory_and_the_notes_of_the_last_grading(give_class):
    give_class()
    last = sheet_of(work_of(ANN, 70), work_of(BOB, 60, work="bob"), work_of(CY, 60))
    save_book(BOOK, with_corrections(last, Correction("bob", 80, "seen")), count="best")
    plan = plan_of(book=BOOK)
    changed, left_out, deleted, reused = list_notes(plan)
    assert "ann from 70 to 60" in changed
    assert "no work now: cy." in left_out
    assert "They were for bob (80)" in deleted
    assert reused.startswith("Using --count")
    assert plan.make_book([], plan.options).memory.seen == plan.book.memory.seen != {}


@pytest.mark.parametrize(("names", "has_table", "has_receipt"), [
    (["ann", "bob"], True, True), (["ann", "bob"], False, False), (["ann"], True, False),
])  # fmt: skip
def test_class_without_a_book_leaves_only_a_receipt_beside_its_table(
    give_class, names, has_table, has_receipt
):
    give_class(names=names)
    plan = plan_of(corrections=write_table()) if has_table else plan_of()
    plan.save_memory(MP2)
    assert Path(".ringscope-grading").exists() == has_receipt
    assert not BOOK.exists()


def test_export_is_remembered_in_the_book_if_there_is_one(give_class):
    give_class()
    before = save_book(BOOK, MP2)
    sheet = sheet_of(work_of(ANN, 50, work="new"), work_of(BOB, 60), roster=roster_of(ANN, BOB))
    plan_of(book=BOOK).save_memory(sheet)
    after = StoredBook(BOOK)
    assert after.grading == before.grading
    assert after.memory != before.memory
    assert not Path(".ringscope-grading").exists()

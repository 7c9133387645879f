"""Which rows of a roster are students, and what their cells mean."""

import pytest

from ringscope.grading.students.roster import Enrolled, MoodleWords, read_roster
from ringscope.support.intake.files import IntakeError

WORKSHEET = "Identifier,Full name,Status,Grade,Maximum Grade,A,B,C,Last modified (grade)"


@pytest.fixture(scope="module")
def read(tmp_path_factory):
    path = tmp_path_factory.mktemp("roster") / "roster.csv"

    def read(*lines):
        path.write_text("\n".join(lines), encoding="utf-8")
        return read_roster(path)

    return read


def names_of(roster):
    return [student.name for student in roster.students]


def test_row_gives_the_name_ids_group_and_section(read):
    roster = read(
        "Email,First,Last,ID,Team,Section,Note,Contact,Grade", ",Ann,Lee,#7,T,S,x,a@b.example,5"
    )
    assert roster.students == [Enrolled("Ann Lee", "7", ["7", "a@b.example"], "T", "S")]
    assert (roster.platform, roster.maxima) == ("", {})


def test_name_falls_back_to_the_last_name_the_id_and_any_alias(read):
    roster = read("Name,Last,GitHub,ID", "Ann,Lee,a,1", ",Ray,b,2", ",,c,3.0", ",,d")
    assert names_of(roster) == ["Ann", "Ray", "3", "d"]


@pytest.mark.parametrize("heading", ["Name", "Surname", "GitHub"])
def test_any_column_of_names_or_ids_is_a_heading(read, heading):
    assert names_of(read(heading, "ann")) == ["ann"]


def test_staff_totals_and_repeated_headings_are_not_students(read):
    roster = read("Name,Role", "Ann,Student", "Bob,TA", "Name,Role", "Total,", ",x", "Cy,Tall")
    assert names_of(roster) == ["Ann", "Cy"]


@pytest.mark.parametrize(
    ("lines", "message"),
    [(["Name,ID"], "no students"), ([""], "no students"), (["a,b,c", "d"], "no column heading")],
)
def test_unusable_roster_is_an_error_with_the_files_name(read, lines, message):
    with pytest.raises(IntakeError, match=rf"^roster\.csv: .*{message}"):
        read(*lines)


def test_only_namesakes_without_an_id_get_an_alias_as_their_id(read):
    rows = ["Ann,,a2,a1", "Ann,,a3", "Ann,x7,a4", "Ann", "Bob,,b1", "Bob,8,b2"]
    roster = read("Name,ID,GitHub,Mail", *rows)
    assert [student.id for student in roster.students] == ["a1", "a3", "x7", "", "", "8"]
    assert [student.id for student in read("Ann <a@b.example>, Ann").students] == [
        "a@b.example",
        "",
    ]


def test_canvas_has_grades_and_full_marks_for_each_assignment(read):
    headings = "Student,ID,Section,MP1 (11),MP2 \uff0812\uff09,Final Score"
    roster = read(headings, "Points Possible,,,90,80,170", "Ann,1,S,5")
    assert roster.platform == "Canvas"
    assert roster.maxima == {"MP1 (11)": "90", "MP2 (12)": "80"}
    assert [student.grades for student in roster.students] == [{"MP1 (11)": "5", "MP2 (12)": ""}]
    assert read(headings, "Ann,1").maxima == {"MP1 (11)": "", "MP2 (12)": ""}
    assert read("Student,ID,MP1 (11)", "Ann,1,5").maxima == {}


def test_row_of_full_marks_is_found_by_its_first_cell_or_its_name(read):
    for row in ("Points Possible,,,90", ",Points Possible,,90"):
        roster = read("Section,Student,ID,MP1 (11)", row, "S,Ann,1")
        assert (names_of(roster), roster.maxima) == (["Ann"], {"MP1 (11)": "90"})


def test_moodle_row_has_a_numeric_id_a_grade_and_the_time_of_the_grade(read):
    roster = read(WORKSHEET, "Teilnehmer/in7,Ann,,5,90,,,,Monday", "8,Bob,,,90", "Sum,All,,,1")
    assert [student.id for student in roster.students] == ["7", "8"]
    assert (roster.students[0].grades, roster.students[0].modified) == ({"Grade": "5"}, "Monday")
    assert (roster.platform, roster.maxima) == ("Moodle", {"Grade": "90"})
    assert roster.words == MoodleWords(participant="Teilnehmer/in")


def test_moodle_worksheet_needs_no_column_of_grades(read):
    roster = read("Identifier,Name,Last modified (grade)", "Participant 7,Ann,No")
    assert roster.students == [Enrolled("Ann", "7", ["Participant 7"], modified="No")]
    assert roster.words == MoodleWords(name="Name")


def test_moodle_marks_locked_grades_and_late_submissions(read):
    cases = [
        (",,90,No,,", True, False),
        (",,90,,Nein,", True, False),
        (",,No,Yes,Not marked,No", False, False),
        ("Submitted 2 days late,,90", False, True),
        ("Submitted,,90,2 days late", False, False),
    ]
    for cells, is_locked, is_late in cases:
        [student] = read(WORKSHEET, f"Participant 7,Ann,{cells}").students
        assert (student.is_locked, student.is_late) == (is_locked, is_late)


def test_worksheet_in_another_language_is_recognised_by_its_layout(read):
    cases = [
        ("Tid (karakter)", ["D 1,Ann,,90.00", "D 2,Bob,,90.00", "x,y,,1"], True),
        ("Tid (karakter)", ["D 1,Ann,,90.00", "x,y,,90.00"], False),
        ("Tid (karakter)", ["D 1,Ann,,90.00", "D 2,Bob,,80.00"], False),
        ("Tid (karakter)", ["D 1,Ann,,90"], True),
        ("Tid (karakter)", ['D 1,Ann,,"Bad\nGood"'], True),
        ("Tid (karakter)", ["D 1,Ann,,Good"], False),
        ("Tid (annet)", ["D 1,Ann,,90.00"], True),
        ("Tid (annet)", ["D 1,Ann,,90"], False),
        ("Tid (12)", ["D 1,Ann,,90.00"], False),
    ]
    for last_title, rows, is_worksheet in cases:
        roster = read(f"ID,Navn,Karakter,Maks,{last_title}", *rows)
        assert (roster.platform == "Moodle") == is_worksheet
        if is_worksheet:
            assert roster.words == MoodleWords("ID", "Navn", "Karakter", last_title, "D ")


def test_time_of_the_grade_is_the_last_heading_in_parentheses(read):
    headings = "ID,Navn,Epost (jobb),Karakter,Maks,Tid (svar),Tid (karakter)"
    roster = read(headings, "D 1,Ann,,5,90,Monday,Friday")
    assert (roster.maxima, roster.students[0].modified) == ({"Karakter": "90"}, "Friday")


def test_list_of_recipients_has_names_with_addresses(read):
    roster = read("Fall 2024", 'To: "Ann Lee" <a@b.example>, <c@b.example>; Dee', "---")
    assert roster.students == [
        Enrolled("Ann Lee", aliases=["Ann Lee", "a@b.example"]),
        Enrolled("c@b.example", aliases=["c@b.example"]),
        Enrolled("Dee", aliases=["Dee"]),
    ]
    assert names_of(read("Ann <a@b.example>")) == ["Ann"]


def test_list_of_names_has_no_titles_and_prefers_names_to_addresses(read):
    roster = read("CS 425 roster", "Lee,Ann", "Bob,b@b.example", "mp1@b.example")
    assert names_of(roster) == ["Lee, Ann", "Bob", "mp1@b.example"]
    assert roster.students[1].aliases == ["Bob", "b@b.example"]


def test_cells_beyond_the_headings_are_ignored(read):
    assert read("Name,ID", "Ann,1,a@b.example").students == [Enrolled("Ann", "1", ["1"])]
    assert names_of(read(WORKSHEET, "Participant 7,Ann,,,90,,,,,extra")) == ["Ann"]


def test_known_headings_of_a_worksheet_overrule_its_layout(read):
    roster = read(
        "Identifier,Email,Full name,Grade,Maximum Grade,Last modified (grade)",
        "Participant 7,a@b.example,Ann,,90.00",
    )
    assert names_of(roster) == ["Ann"]


CANVAS = "Student,ID,SIS Login ID,Section,MP2 (501)"


@pytest.mark.parametrize(
    "lines",
    [
        [CANVAS, '"Lee, Ann",101,ann,A,', "Bob,102,bob,A,", "Ann Lee,101,ANN,B,"],
        [WORKSHEET, "Participant 1,Ann", "Participant 2,Bob", "Participant 1,Ann"],
        ["Name,NetID", "Ann,al1", "Bob,bb2", "ann,AL1"],
        ["Name,ID,Email", "Ann,1,a@b.example", "Bob,2,", "Ann,,A@B.example"],
        ["Name,ID,Email", "Ann,1,", "Bob,2,", "Ann,,a@b.example", "Ann,1,a@b.example"],
        ["Name,GitHub", "Ann,al1", "Bob,bb2", "Ann,AL1"],
        ["ann@b.example", "bob@b.example", "Ann@b.example"],
        ["Ann <a@b.example>, Bob <b@b.example>, Ann <A@b.example>"],
    ],
)
def test_rows_with_one_id_or_address_are_one_student(read, lines):
    ann, bob = names_of(read(*lines))
    assert "ann" in ann.lower()
    assert "bob" in bob.lower()


@pytest.mark.parametrize(
    "lines",
    [
        ["Ann Lee", "Ann Lee"],
        ["Lee, Ann", "Lee, Ann"],
        ["Name,ID", "Ann,1", "Ann,2"],
        ["Name,ID", "Ann,N/A", "Bob,N/A"],
        ["Name,ID,Tutor", "Ann,1,t@b.example", "Ann,2,t@b.example", "Bob,3,t@b.example"],
    ],
)
def test_a_shared_name_tutor_or_placeholder_joins_no_rows(read, lines):
    headings = int(lines[0].startswith("Name"))
    assert len(read(*lines).students) == len(lines) - headings


def test_repeated_student_keeps_the_grade_and_the_logins_of_all_rows(read):
    [ann] = read(CANVAS, "Ann,101,ann,A,", "Ann,101,al,B,80", "Ann,101,ann,C,80.00").students
    assert (ann.grades, ann.aliases) == ({"MP2 (501)": "80"}, ["101", "ann", "al"])


@pytest.mark.parametrize(
    ("lines", "difference"),
    [
        ([CANVAS, "Ann,1,ann,A,80", "", "Ann,1,ann,B,90"], 'grades .* MP2 .* ."80" and "90".'),
        (["Name,ID,Team", "Ann,1,x", "", "Ann,1,y"], "groups"),
        (["Name,ID,Email", "Ann,1,a@b.example", "", "Ann,2,a@b.example"], "ids"),
        (["Name,ID", "Ann,1", "", "Bob,1"], "names"),
    ],
)
def test_contradicting_rows_are_one_error_with_both_lines(read, lines, difference):
    with pytest.raises(IntakeError, match=f"lines 2 and 4 .* {difference}.*; delete one"):
        read(*lines)

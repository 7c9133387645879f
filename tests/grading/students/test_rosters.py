"""A roster gives the same students however it was exported or typed, and they are found again."""

import pytest
from tests.support.intake.forms import written

from ringscope.grading.students.folders import by_student
from ringscope.grading.students.roll_call import call_roll
from ringscope.grading.students.roster import read_roster
from ringscope.support.intake.trees import Student, open_tree


@pytest.fixture
def roster(tmp_path):
    return lambda text: read_roster(written(tmp_path, {"roster.csv": text}) / "roster.csv")


def roll(roster, *folders, platform=""):
    called = call_roll(roster, [Student(name, "", platform) for name in folders])
    return (
        [student.people[0].name for student in called.known.values()],
        called.missing,
        called.unknown,
    )


@pytest.mark.parametrize("text", [
    "Ann One <aone@uni.example>\nBob Two <btwo@uni.example>\n",
    "Ann One <aone@uni.example>, Bob Two <btwo@uni.example>",
    'To: "Ann One" <aone@uni.example>; "Bob Two" <btwo@uni.example>;',
    "Ann One (aone@uni.example)\nBob Two (btwo@uni.example)\n",
    "Students of CS 425:\nAnn One <aone@uni.example>\nBob Two <btwo@uni.example>\n",
    "Ann One,aone@uni.example\nBob Two,btwo@uni.example\n",
    "CS 425, Fall 2026\n\nAnn One,aone@uni.example\nBob Two,btwo@uni.example\n",
    "Distributed Systems\nName,NetID,Section\nAnn One,aone,A\nBob Two,btwo,A\n",
    "Distributed Systems, section A;;\n;;\nName;NetID;Section\nAnn One;aone;A\nBob Two;btwo;A\n",
    "Course,Distributed Systems\nTerm,1\n\nName,NetID\nAnn One,aone\nBob Two,btwo\nTotal,2\n",
    "sep=;\nName;NetID\nAnn One;aone\nName;NetID\nBob Two;btwo\n",
    "| Name | NetID |\n|---|---|\n| Ann One | aone |\n| Bob Two | btwo |\n",
    "Vorname;Nachname;E-Mail-Adresse\nAnn;One;aone@uni.example\nBob;Two;btwo@uni.example\n",
    "OrgDefinedId,Username,Last Name,First Name,End-of-Line Indicator\n"
    "#1,#aone,One,Ann,#\n#2,#btwo,Two,Bob,#\n",
])  # fmt: skip
def test_every_roster_format_yields_the_same_two_students(roster, text):
    both = ["Ann One", "Bob Two"], [], []
    assert roll(roster(text), "aone", "Two_Bob") == both


@pytest.mark.parametrize(("headings", "participant", "full"), [
    ("Identifier,Full name,Email address,Grade,Maximum Grade,Last modified (grade)",
     "Participant ", "90.00"),
    ("ID,Vollständiger Name,E-Mail-Adresse,Bewertung,Bestwertung,Zuletzt geändert (Bewertung)",
     "Teilnehmer/in", '"90,00"'),
    ("Identifiant,Nom complet,Adresse de courriel,Note,Note maximale,Dernière modification (note)",
     "Participant", "90"),
    ("识别码,全名,电子邮件地址,成绩,最高成绩,最后修改\uff08成绩\uff09", "参与者", "90.00"),
])  # fmt: skip
def test_moodles_worksheet_is_read_in_any_language(roster, headings, participant, full):
    found = roster(f"{headings}\n{participant}11,Ann One,a@x.edu,70,{full},-\n")
    [ann], titles = found.students, headings.split(",")
    assert (found.platform, ann.id, ann.name, ann.grades) == (
        "Moodle", "11", "Ann One", {titles[3]: "70"},
    )  # fmt: skip
    assert (found.words.participant, found.words.modified) == (participant, titles[5])


def test_student_name_that_looks_like_a_heading_is_not_taken_for_a_header_row(roster):
    assert [student.name for student in roster("Ann\nSid\nCy\n").students] == ["Ann", "Sid", "Cy"]


def test_canvas_roster_is_recognised_with_rearranged_columns(roster):
    found = roster("MP2 (5),Section,ID,Student\n90,,,Points Possible\nEX,A,101.0,Ann\n")
    [ann] = found.students
    assert (found.platform, found.maxima) == ("Canvas", {"MP2 (5)": "90"})
    assert (ann.id, ann.grades) == ("101", {"MP2 (5)": "EX"})


def test_table_with_alphanumeric_ids_is_not_taken_for_a_moodle_worksheet(roster):
    assert roster("ID,Name,Year,Credits,Mail (private)\ns11,Ann,2,4,a@x.edu\n").platform == ""


CLASSROOM = (
    "identifier,github_username,github_id,name\nAnn One,ann,1,\nBob Two,bob-2,2,\nCy,cy,3,\n"
)


@pytest.mark.parametrize("pattern", ["kv-store-{}", "machine-problem-2-{}", "{}_final", "mp2-{}"])
def test_assignment_name_is_stripped_from_folder_names_to_find_logins(roster, pattern):
    folders = map(pattern.format, ["ann", "bob-2"])
    assert roll(roster(CLASSROOM), *folders) == (["Ann One", "Bob Two"], ["Cy"], [])


def test_the_end_of_a_single_name_is_not_taken_for_a_login(roster):
    assert roll(roster(CLASSROOM), "mary-ann", "cy")[2] == ["mary-ann"]
    assert roll(roster(CLASSROOM), "kv-mary-ann", "kv-cy", "kv-bob-2")[2] == ["kv-mary-ann"]


@pytest.mark.parametrize(("early", "late"), [
    ("Sep 30, 2026 1159 PM", "Oct 1, 2026 1205 AM"),
    ("Oct 1, 2026 1205 AM", "Oct 1, 2026 905 AM"),
    ("9 October, 2026 23_59", "10 October, 2026 08_00"),
    ("2026-10-09 2359", "2026-10-10 0800"),
])  # fmt: skip
@pytest.mark.parametrize("sign", ["/", " - "], ids=["folders", "files"])
def test_brightspace_attempts_belong_to_a_single_student_and_the_last_counts(
    tmp_path, roster, early, late, sign
):
    files = {
        f"101-77 - Ann One - {early}{sign}read.log": "early",
        f"101-77 - Ann One - {late}{sign}read.log": "late one",
        f"102-77 - btwo - Bob Two - {early}{sign}read.log": "bob",
        "index.html": "",
    }
    tree = by_student(open_tree(written(tmp_path / "class", files)))
    assert [file.size for file in tree.files.values()] == [len("late one"), len("bob")]
    called = call_roll(roster("Name,ID\nAnn One,102\nBob Two,101\n"), tree.students.values())
    assert (called.missing, called.unknown, [*tree.downloads.values()]) == ([], [], ["Brightspace"])


def test_brightspace_keeps_all_attempts_if_a_month_name_is_in_another_language(tmp_path):
    files = {
        "101-77 - Ann One - 30 Sep 2026 2359/read.log": "early",
        "101-77 - Ann One - 1 Okt 2026 0800/read.log": "late one",
        "index.html": "",
    }
    tree = by_student(open_tree(written(tmp_path / "class", files)))
    assert sorted(file.size for file in tree.files.values()) == [len("early"), len("late one")]

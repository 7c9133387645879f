"""The rows of a class are its students, and every other file is named."""

import random
from pathlib import Path

import pytest
from tests.support.intake.forms import written, zipped

from ringscope.grading.submissions.programs.workspace import files_to_build
from ringscope.support.intake.files import IntakeError
from shortcuts import find_matched_class

PROGRAM = {"Makefile": "", "MP1Node.cpp": "", "MP1Node.h": ""}
NODE = "import ringscope as rs\nclass D(rs.Node):\n    pass\n"
NAMES = [
    "Ann Lee", "Ann Lee", "Bob O'Neil", "Zoë Müller", "张伟", "3 Musketeers", "team_1", "Cy Late",
    "Jean-Luc van der Berg", "Dee St. John", "Иван Петров", "Eve Young", "007",
]  # fmt: skip
STRAYS = [
    "Screenshot_20261105_142233_Chrome.jpg", "dbg_2026_1105_read.log", "run_425_1001_notes.txt",
    "IMG_1234_5678_edit.png", "report.pdf", "README.md", "Thumbs.db", "20241015_notes.txt",
    "mp1_ann_attempt_2025-03-01-10-00-00.txt", "Bob_7_assignsubmission_file_old.txt",
]  # fmt: skip
FOLDERS = ["", "", "mp1/", "mp1_20241015_2359_final/", "cs_425_2024_mp1/", "MP1 (2)/code/"]
PLATFORMS = ["Canvas", "anonymous", "Moodle", "flat Moodle", "Blackboard", "Gradescope", "folders"]


def work_of(chance, may_be_loose):
    """Return the files of a student, and whether there is a program among them."""
    files = dict.fromkeys(chance.sample(STRAYS, chance.randrange(4)), "")
    if chance.random() < 0.2:
        return files | {"essay.pdf": ""}, False
    folder = chance.choice(FOLDERS)
    files |= {folder + name: "" for name in PROGRAM}
    if folder and chance.random() < 0.3:
        files |= {f"backup/{name}": "" for name in PROGRAM}
    if (folder and not may_be_loose) or chance.random() < 0.3:
        return {chance.choice(["mp1.zip", "425_mp1.zip", "final-2.zip"]): zipped(files)}, True
    return files, True


def packed(chance, platform):
    """Return the files of a download, and by each student's id whether there is a program."""
    files, students, index = {}, {}, "---\n"
    numbers = iter(chance.sample(range(9_000_000, 9_999_999), 200))
    names = chance.sample(NAMES, chance.randint(2, 8))
    for position, name in enumerate(names):
        known_as = str(chance.choice([1, 40, 2000, 48_000, 7_000_000]) + position)
        own, has_program = work_of(chance, platform in ("Moodle", "Gradescope", "folders"))
        if position == 0:
            own, has_program = PROGRAM, True
        word = "".join(sign for sign in name.lower() if sign.isalnum() or sign == "_")
        late = chance.choice(["", "", "LATE_"])
        if platform in ("Canvas", "anonymous"):
            if platform == "anonymous":
                known_as = f"anon_{chance.choice(['aB3x', 'Qk7P', '1234'])}{position}"
            first = f"{word}_" * (platform == "Canvas") + late + known_as
            own = {f"{first}_{next(numbers)}_{file}": text for file, text in own.items()}
            if not has_program and chance.random() < 0.5:
                own = {f"{first}_{chance.choice(['link', 'text'])}.html": ""}
        elif "Moodle" in platform:
            first = f"{name.replace('_', ' ')}_{known_as}_assignsubmission"
            slash = "_" if "flat" in platform else chance.choice(["/", "_/"])
            own = {f"{first}_file{slash}{file}": text for file, text in own.items()}
            if chance.random() < 0.3:
                own[f"{first}_onlinetext{slash}onlinetext.html"] = ""
        elif platform == "Blackboard":
            known_as = f"{position}{word}"
            first = f"MP 1_{known_as}_attempt_2025-03-0{position + 1}-10-00-00"
            own = {f"{first}_{file}": text for file, text in own.items()} | {f"{first}.txt": ""}
        elif platform == "Gradescope":
            folder, quoted = f"submission_{next(numbers)}", name.replace("'", "''")
            index += f"{folder}:\n  :submitters:\n  - :name: '{quoted}'\n    :sid: '{known_as}'\n"
            own = {f"export/{folder}/{file}": text for file, text in own.items()}
            own["export/submission_metadata.yml"] = index
        else:
            known_as = chance.choice(["{}{}", "{}_20241015_235{}_mp1", "cs_425_1_{}{}"])
            known_as = known_as.format(word, position)
            if chance.random() < 0.3:
                own = {f"{known_as}.zip": zipped(own)}
            else:
                own = {f"{known_as}/{file}": text for file, text in own.items()}
        files |= own
        students[known_as] = has_program
    return files, students


@pytest.mark.slow
@pytest.mark.parametrize("platform", PLATFORMS)
@pytest.mark.parametrize(
    "seeds", [range(12), pytest.param(range(12, 80), marks=pytest.mark.release)], ids=["12", "80"]
)
def test_platform_download_yields_exactly_the_students_who_submitted(tmp_path, platform, seeds):
    for seed in seeds:
        chance = random.Random(seed)
        files, students = packed(chance, platform)
        beside = ["grades.csv", "notes.txt", "Screenshot_20261105_142233_Canvas.png", "Makefile"]
        strays = chance.sample(beside, chance.randrange(3))
        files |= dict.fromkeys(strays, "")
        around = chance.choice(["", "", "MP1 submissions/"])
        files = {around + name: content for name, content in files.items()}
        path = written(tmp_path / str(seed), {"class.zip": zipped(files)}) / "class.zip"
        if chance.random() < 0.3:
            path = written(tmp_path / str(seed) / "class", files)

        found = find_matched_class([path], None)

        rows = {}
        for submission in found.submissions:
            who = submission.student.id or submission.student.name
            rows[who] = rows.get(who, False) or "MP1Node.cpp" in submission.files
        assert rows == students, (seed, [*files])
        assert [*found.inventory.unassigned] == sorted(around + name for name in strays), seed
        expected = {"anonymous": ["Canvas"], "flat Moodle": ["Moodle"], "folders": []}
        assert [*found.inventory.platforms] == expected.get(platform, [platform]), seed


def found_in(folder, paths, **options):
    """Return the class of `paths`: files, and folders that get a program."""
    files = {}
    for path in paths.split():
        files |= {path + name: "" for name in PROGRAM} if path.endswith("/") else {path: NODE}
    return find_matched_class(
        [written(folder / "class", files)], options.pop("skeleton", None), **options
    )


@pytest.mark.parametrize(("paths", "students", "unassigned"), [
    ("ann/mp1_20241015_2359_final/ bob/mp1_20241015_1810_final/ cy/mp1/", "ann bob cy", ""),
    ("ann/mp1_101_555_final/ bob/mp1_101_556_final/", "ann bob", ""),
    ("ann/ bob/ bob/Screenshot_20241015_120301_Terminal.png bob/logs/a.log", "ann bob", ""),
    ("mp1_425_1_ann/ mp1_425_2_bob/", "mp1_425_1_ann mp1_425_2_bob", ""),
    ("ann_425_1_mp1/ bob_425_2_mp1/", "ann_425_1_mp1 bob_425_2_mp1", ""),
    ("ann/ bob/essay.pdf", "ann bob", ""),
    ("ann/ bob_MP1Node.cpp cy.pdf README.md", "ann", "bob_MP1Node.cpp cy.pdf"),
    ("mp1/ README.md plan.pdf notes/a.txt", "class", ""),
    ("mp1/ mp1_old/", "class", ""),
    ("ann/ bob/ MP1Node.cpp Makefile", "ann bob", "MP1Node.cpp Makefile"),
    ("./ old/ backup/", "class", ""),
    ("ann/kv/ ann/kv_backup/ bob/", "ann bob", ""),
    ("ann/ bob/ screenshots/a.png testcases/a.conf", "ann bob", "screenshots/ testcases/"),
    ("ann/ late/bob/ late/cy/essay.pdf", "ann late/bob late/cy", ""),
    ("ann_101_555_mp1/ bob_102_556_mp1/ cy_103_557_a/ dan/ src/", "ann bob cy dan", "src/"),
    ("Lee_Ann_101_90001_a/ Bob_LATE_102_90002_a/", "Bob Lee_Ann", ""),
    ("a/ann_101_555_mp1/ a/bob_102_556_mp1/ late/cy_103_557_mp1/", "ann bob cy", ""),
])  # fmt: skip
def test_plain_folders_are_split_into_students_and_unassigned_files(
    tmp_path, paths, students, unassigned
):
    found = found_in(tmp_path, paths)
    assert [
        *dict.fromkeys(submission.student.name for submission in found.submissions)
    ] == students.split()
    assert [*found.inventory.unassigned] == unassigned.split()


@pytest.fixture
def skeleton(tmp_path):
    return written(tmp_path / "skeleton", PROGRAM)


def test_canvas_links_groups_and_late_marks_are_recognised(tmp_path, skeleton):
    paths = "adamsann_48_9910021_MP1Node.cpp 3musketeers_LATE_48215_9910031_MP1Node-1.cpp"
    found = found_in(tmp_path, f"{paths} clarkcy_48213_link.html", skeleton=skeleton)
    assert [(*submission.student[:4], *submission.files) for submission in found.submissions] == [
        ("3musketeers", "48215", "Canvas", True, "MP1Node.cpp"),
        ("adamsann", "48", "Canvas", False, "MP1Node.cpp"),
        ("clarkcy", "48213", "Canvas", False, "link.html"),
    ]


def test_moodle_comment_is_not_a_second_submission(tmp_path):
    first = "Ann_101_assignsubmission"
    [ann] = found_in(tmp_path, f"{first}_file/mp1/ {first}_onlinetext/onlinetext.html").submissions
    assert "Makefile" in ann.files


def test_error_for_a_missing_source_file_lists_the_files_found(tmp_path):
    _, bob = found_in(tmp_path, "ann/ bob/report.pdf bob/MP1Node(1).cpp").submissions
    with pytest.raises(IntakeError, match=r"Makefile; found: MP1Node\(1\).cpp and report.pdf$"):
        files_to_build(bob.files, bob.kind, {})
    with pytest.raises(IntakeError, match=r"MP1Node.cpp was not submitted; found: MP1Node\(1\)"):
        files_to_build(bob.files, "mp1", {"mp1": {}})


def test_submission_in_a_language_that_the_course_does_not_accept_is_refused(tmp_path, skeleton):
    def problems(**options):
        found = found_in(tmp_path, "ann/ bob/store.py", **options)
        return [submission.problem.partition(";")[0] for submission in found.submissions]

    assert problems() == problems(skeleton=skeleton, language="any") == ["", ""]
    assert problems(skeleton=skeleton) == ["", "the course accepts only C++ programs"]
    assert problems(language="python") == ["the course accepts only Python nodes", ""]


def test_stray_file_among_the_student_paths_is_unassigned(tmp_path):
    found_in(tmp_path, "ann/ bob/essay.pdf notes.txt")
    found = find_matched_class(sorted(Path(tmp_path, "class").iterdir()), None)
    assert [submission.student.name for submission in found.submissions] == ["ann", "bob"]
    assert found.inventory.unassigned == ["notes.txt"]


# --- rosters --------------------------------------------------------------------------------------

CANVAS = """Student,ID,SIS User ID,SIS Login ID,Section,MP 1 (77),Current Score
,,,,,Manual Posting,
    Points Possible,,,,,90.00,(read only)
"Lee, Ann",101,650001,alee,A,,
"Müller, Zoë",102,650002,zm@example.edu,A,,
"Baker, Bob",103,650003,bb,B,,
"Student, Test",999,,abcdef,A,,
"""
MOODLE = """Identifier,"Full name",Status,Group,Grade,"Maximum Grade","Last modified (grade)"
"Participant 7","Ann Lee",Submitted,Otters,,90.00,-
"Participant 8","Zoë Müller",Submitted,Otters,,90.00,"Monday, 3 March 2025, 10:00 AM"
"Participant 9","Bob Baker",,,,90.00,-
"""


@pytest.mark.parametrize(("roster", "paths", "members", "missing", "unknown"), [
    (CANVAS, "leeann_101_555_a/ dan_104_556_a/", "104 101", 2, []),  # he has left
    (CANVAS, "al_105_555_a/ dan_104_556_a/", "105 104", 3, ["al (105)", "dan (104)"]),
    (CANVAS, "alee/ zm/ Bob_Baker/", "103 101 102", 0, []),
    (CANVAS.replace('",', '";').replace(",", ";"), "mp1-alee/ mullerzoe/", "101 102", 1, []),
    (MOODLE, "Otters_9_assignsubmission_file/", "7 8", 1, []),
    (MOODLE, "Seals_9_assignsubmission_file/", "9", 3, ["Seals (9)"]),
    (MOODLE, "BobBaker_9_assignsubmission_file/", "9", 2, []),
    ("name\tid\tgroup\nAnn\t1\tg1\nBob\t2\tg1\nCy\t3\t\n", "g1/ cy/", "3 1 2", 0, []),
    ("Ann Lee\nAnn Lee\nbob\n", "annlee/ bob/", "", 2, ["annlee"]),
], ids=range(9))  # fmt: skip
@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16", "cp1252"])
def test_roster_reveals_missing_and_unknown_students(
    tmp_path, roster, paths, members, missing, unknown, encoding
):
    file = written(tmp_path / "class", {"roster.csv": roster.encode(encoding)}) / "roster.csv"
    found = found_in(tmp_path, paths, roster=file)
    ids = [member.id for submission in found.submissions for member in submission.student.people]
    assert [*filter(None, ids)] == members.split()
    assert (len(found.inventory.missing), found.inventory.unknown) == (missing, unknown)
    assert not found.inventory.unassigned


@pytest.mark.parametrize(("text", "complaint"), [
    ("", "lists no students"), ("a,b,c\n1,2,3", "no column heading"), ("%PDF-1", "it is a PDF"),
])  # fmt: skip
def test_file_that_is_not_a_roster_is_refused(tmp_path, text, complaint):
    with pytest.raises(IntakeError, match=f"roster.csv: .*{complaint}"):
        found_in(tmp_path, "ann/", roster=written(tmp_path, {"roster.csv": text}) / "roster.csv")

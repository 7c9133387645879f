"""Which student on a roster a submitter is."""

from ringscope.grading.students.roll_call import RosterIndex, call_roll, label_of
from ringscope.grading.students.roster import Enrolled, Roster
from ringscope.support.intake.trees import Member, Student

ANN = Enrolled("Ann Lee", "1", ["al", "ann@a.example"], group="Team 1")
BOB = Enrolled("Bob Ray", "2", ["br2"], group="Team 1")
CY = Enrolled("Cy Öz", "3", ["cy@a.example"])
STUDENTS = [ANN, BOB, CY]


def find(name, student_id="", platform="", *, students=STUDENTS, roster_platform=""):
    index = RosterIndex(Roster(students, roster_platform))
    return index.find_indexes(Member(name, student_id, platform))


def folder(name):
    return Student(name, "", "")


def test_folder_is_matched_by_name_login_address_or_group():
    cases = [
        ("late/LEE, ann", [0]),
        ("oz_cy", [2]),
        ("ann", [0]),
        ("A.L.", [0]),
        ("br2", [1]),
        ("br (2)", []),
        ("br-2", []),
        ("MP1-al", [0]),
        ("al_mp2", [0]),
        ("kv-al", []),
        ("team1", [0, 1]),
        ("mp2_team-1", [0, 1]),
        ("br2@b.example", [1]),
        ("al@A.example", [0]),
        ("al@b.example", []),
        ("", []),
    ]
    for name, indexes in cases:
        assert find(name) == indexes


def test_ambiguous_name_matches_nobody_but_an_exact_login_wins():
    students = [Enrolled("Ann Lee", aliases=["a.l"]), Enrolled("Lee Ann", aliases=["al"])]
    assert find("ann lee", students=students) == []
    assert find("A.L", students=students) == [0]


def test_name_of_both_a_group_and_another_person_is_ambiguous_without_a_platform():
    students = [Enrolled("Ann", group="Bob"), Enrolled("Bob"), Enrolled("Cy", group="Cy")]
    assert find("bob", students=students) == []
    assert find("bob", "7", "Canvas", students=students) == [0]
    assert find("cy", students=students) == [2]


def test_name_that_fits_two_groups_matches_nobody():
    students = [Enrolled("Ann", group="Team 1"), Enrolled("Bob", group="Team1")]
    assert find("team1", students=students) == []


def test_only_the_id_counts_on_the_rosters_platform():
    assert find("Ann Lee", "2", "Canvas", roster_platform="Canvas") == [1]
    assert find("Ann Lee", "9", "Canvas", roster_platform="Canvas") == []


def test_moodle_needs_the_name_too_unless_grading_is_anonymous():
    options = {"students": [ANN, Enrolled("Participant 2", "2")], "roster_platform": "Moodle"}
    assert find("Lee Ann", "1", "Moodle", **options) == [0]
    assert find("Bob Ray", "1", "Moodle", **options) == []
    assert find("Participant", "2", "Moodle", **options) == [1]
    assert find("Participant", "1", "Moodle", **options) == []
    assert find("Bob Ray", "2", "Moodle", **options) == []


def test_id_from_elsewhere_is_a_login_unless_it_is_internal():
    cases = [("Blackboard", 1), ("Moodle", 0), ("Brightspace", 0), ("", 1)]
    for platform, index in cases:
        assert find("Ann Lee", "BR2", platform) == [index]


def test_only_brightspace_adds_the_login_to_the_name():
    assert find("Annie - al", "7", "Brightspace") == [0]
    assert find("Annie - al", "7", "Moodle") == []
    assert find("br2 - al", "7", "Brightspace") == []
    assert find("Ann - Lee", "7", "Brightspace") == [0]


def test_address_decides_only_between_namesakes_or_if_the_name_is_unknown():
    students = [Enrolled("Ann", aliases=["a1"]), Enrolled("Ann", aliases=["a2"]), BOB]
    for name, login, indexes in [
        ("Ann", "a2", [1]),
        ("Ann", "br2", []),
        ("Dee", "a1", [0]),
        ("Bob Ray", "a1", [2]),
    ]:
        assert find(name, f"{login}@a.example", "Gradescope", students=students) == indexes
    assert RosterIndex(Roster(students)).find_by_email("a1") == []


def test_affix_is_ignored_if_two_students_or_most_folders_have_it():
    cases = [
        (["kv-al", "x/kv_br2", "a", "b", "c"], "kv-cy", [2]),
        (["al-kv", "br2-kv"], "cy_kv", [2]),
        (["kv-team1"], "kv-cy", [2]),
        (["kv-al", "dee"], "kv-al", []),
        (["kv-al", "kv-dee", "eve"], "kv-al", [0]),
        (["kv-dee", "kv-eve"], "kv-al", []),
        (["cy-al", "cy-br2"], "cy-al", []),
        (["kv-al", "kv-br2", "x-cy"], "x-cy", []),
    ]
    for folders, name, indexes in cases:
        index = RosterIndex(Roster(STUDENTS))
        index.detect_common_affix(folders)
        assert index.find_indexes(Member(name, "", "")) == indexes


def test_folders_that_already_match_are_no_evidence_of_an_affix():
    index = RosterIndex(Roster([*STUDENTS, Enrolled("Van Al"), Enrolled("Van Ann")]))
    for folders in (["van-al", "van-ann"], ["van-al", "van-cy"]):
        index.detect_common_affix(folders)
        assert index.find_indexes(Member("van-cy", "", "")) == []


def test_start_or_end_of_a_name_mentions_a_student_unless_it_is_a_number():
    index = RosterIndex(Roster([*STUDENTS, Enrolled("Dee", aliases=["4"]), Enrolled("Dee")]))
    assert index.list_mentioned_in("al-kv-cy") == [0, 2]
    assert index.is_mentioned_in("kv-dee")
    assert index.list_mentioned_in("kv-dee") == []
    assert not index.is_mentioned_in("kv-4")
    assert index.list_mentioned_in("kv-4") == []


def test_roll_call_lists_missing_and_unknown_students():
    call = call_roll(Roster(STUDENTS), map(folder, ["kv-al", "kv-br2", "dee"]))
    assert (call.missing, call.unknown, call.left) == (["Cy Öz (3)"], ["dee"], [])
    assert call.known[folder("kv-al")].members == (Member("Ann Lee", "1", ""),)


def test_unknown_canvas_id_has_left_unless_most_submitters_are_unknown():
    cases = [
        ("Canvas", [Student("Dee", "8", "Canvas")], True),
        ("Canvas", [Student("Dee", "8", "Canvas"), Student("Eve", "9", "Canvas")], False),
        ("Canvas", [Student("Dee", "x8", "Canvas")], False),
        ("Canvas", [Student("Dee", "8", "Moodle")], False),
        ("", [Student("Dee", "8", "Canvas")], False),
    ]
    for roster_platform, strangers, has_left in cases:
        call = call_roll(Roster(STUDENTS, roster_platform), [folder("al"), *strangers])
        assert (bool(call.left), bool(call.unknown)) == (has_left, not has_left)
        assert call.known[strangers[0]].members == (Member("Dee", strangers[0].id, ""),)


def test_submitter_keeps_an_id_only_if_the_roster_has_no_platform():
    ann = Student("ann", "al", "Blackboard")
    team = Student("Team 1", "7", "Blackboard")
    known = call_roll(Roster(STUDENTS), [ann, team]).known
    assert known[ann].members == (Member("ann", "al", "Blackboard"),)
    assert [member.id for member in known[team].members] == ["1", "2"]
    known = call_roll(Roster(STUDENTS, "Canvas"), [ann]).known
    assert known[ann].members == (Member("Ann Lee", "1", "Canvas"),)


def test_namesake_with_another_id_on_the_same_platform_is_another_person():
    ann = Student("Ann Lee", "al", "Blackboard")
    namesake = Student("Ann Lee", "xy", "Blackboard")
    roster = Roster(STUDENTS)
    assert call_roll(roster, [ann, namesake]).unknown == ["Ann Lee (xy)"]
    assert call_roll(roster, [namesake]).unknown == []
    assert call_roll(roster, [ann, namesake._replace(platform="Gradescope")]).unknown == []
    assert call_roll(roster, [ann, namesake._replace(id="")]).unknown == []


def test_addresses_at_two_domains_do_not_share_a_login():
    addresses = ["br2@a.example", "br2@b.example"]
    assert call_roll(Roster(STUDENTS), map(folder, addresses)).unknown == addresses
    first = folder(addresses[0])
    assert call_roll(Roster(STUDENTS), [first, first._replace(attempt="2")]).unknown == []


def test_group_is_late_if_the_platform_or_any_members_row_says_so():
    roster = Roster([ANN, Enrolled("Bob", group="Team 1", is_late=True), CY])
    students = [folder("team1"), folder("al"), Student("cy", "", "", is_late=True)]
    known = call_roll(roster, students).known
    assert [student.is_late for student in known.values()] == [True, False, True]


def test_label_has_the_id_only_if_it_adds_something():
    labels = [label_of(Enrolled("ann", student_id)) for student_id in ("", "ann", "1")]
    assert labels == ["ann", "ann", "ann (1)"]


def test_namesakes_match_nobody_even_if_addresses_are_not_used():
    index = RosterIndex(Roster([Enrolled("Ann"), Enrolled("Ann")]))
    assert index.find_indexes(Member("Ann", "", ""), by_email=False) == []


def test_name_of_a_group_or_a_login_may_start_with_the_assignment():
    assert find("mp1-al", students=[Enrolled("Ann", aliases=["mp1-al"])]) == [0]
    assert find("mp1-red", students=[Enrolled("Ann", group="MP1 red")]) == [0]


def test_id_on_the_rosters_platform_is_not_a_login():
    index = RosterIndex(Roster(STUDENTS, "Canvas"))
    assert index.by_id(Member("", "2", "Canvas")) == [1]
    assert index.by_id(Member("", "al", "Canvas")) == []

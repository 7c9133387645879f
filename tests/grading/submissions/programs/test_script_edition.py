"""The edition of the course is recognised by what the skeleton's grading scripts do."""

import zipfile

import pytest

from ringscope.grading.submissions.programs.discovery import read_skeleton
from ringscope.grading.submissions.programs.script_edition import find_script_edition

IGNORES_CRASH = """#!/bin/bash
make; if [ $? -ne 0 ]; then exit; fi
for test in create delete read update; do
    ./Application testcases/$test.conf > /dev/null
    grep -c -e "create success" -e "delete success" -e "read success" -e "update success" dbg.log
done
"""
CRASH_CHECK = "if [ $? -gt 128 ]; then continue; fi"
FALSE_REMOVALS = "wrong=$(grep removed dbg.log | sort -u | grep -v $peer | wc -l)"


def after_run(line):
    return IGNORES_CRASH.replace("/dev/null\n", f"/dev/null\n{line}\n")


def mp1_script(failure='"Node failed at time"', drop_points=15, drop_check="", is_first=False):
    unique = "uniq" if is_first else "sort -u"
    checks = f"""
        joins=$(grep joined dbg.log | {unique} | wc -l)
        peer=$(grep {failure} dbg.log | {unique})
        removals=$(grep removed dbg.log | {unique} | grep $peer | wc -l)
    """
    if not is_first:
        checks += "others=$(grep joined dbg.log | grep -v $logger | wc -l)\n"
    cap = "[ $seen -gt 5 ] && break" if drop_points == 15 else ""
    return f"""
        ./Application singlefailure.conf {checks} {FALSE_REMOVALS}
        ./Application multifailure.conf {checks} {cap}
        ./Application msgdropsinglefailure.conf {checks} total=$((total + {drop_points}))
        {drop_check}
    """


PUNISHES_CRASH = after_run(CRASH_CHECK)
WITH_ACCURACY = mp1_script(drop_check=FALSE_REMOVALS)


@pytest.fixture
def find(tmp_path):
    """Return the edition of a zipped skeleton, given the scripts of each assignment by name."""

    def find(**scripts_by_kind):
        with zipfile.ZipFile(tmp_path / "skeleton.zip", "w") as archive:
            for kind, scripts in scripts_by_kind.items():
                files = {"Makefile": "all:\n", f"{kind.upper()}Node.cpp": "// TODO", **scripts}
                for name, content in files.items():
                    archive.writestr(f"{kind}/{name}", content)
        return find_script_edition(read_skeleton(tmp_path / "skeleton.zip"))

    return find


@pytest.mark.parametrize(
    ("script", "edition"),
    [
        (IGNORES_CRASH, "2015"),
        (PUNISHES_CRASH, "2023"),
        (after_run("code=$?\nif (( code >= 129 )); then continue; fi"), "2023"),
        (after_run(f"# {CRASH_CHECK}"), "2015"),
        (after_run(f"true # don't do this: {CRASH_CHECK}"), "2015"),
        (after_run(f": <<'END'\n{CRASH_CHECK}\nEND"), "2015"),
        (after_run('echo "### status $?"'), "2015"),
        (after_run(f'echo " # "; {CRASH_CHECK}'), "2023"),
        # These scripts react to a crash by rules that no edition has.
        (after_run("if [ $? -ne 0 ]; then continue; fi"), None),
        (after_run("[ -f dbg.log ] || continue"), None),
        (IGNORES_CRASH.replace("/dev/null", "/dev/null || continue"), None),
        (f"set -eu\n{IGNORES_CRASH}", None),
        (f"source helpers.sh\n{IGNORES_CRASH}", None),
        # These scripts do not grade the whole assignment.
        (IGNORES_CRASH.replace('-e "update success"', ""), None),
        ("./Application testcases/read.conf\ncp dbg.log dbg.2.log", None),
    ],
)
def test_mp2_script_is_recognised_by_how_it_treats_a_crash(find, script, edition):
    assert find(mp2={"KVStoreGrader.sh": script}) == edition


@pytest.mark.parametrize(
    ("script", "edition"),
    [
        (mp1_script(), "2023"),
        (mp1_script(drop_check=f"#{FALSE_REMOVALS}"), "2023"),
        (WITH_ACCURACY, "2015-accuracy"),
        (mp1_script("failed", 10), "2014"),
        (mp1_script("failed", 10, FALSE_REMOVALS, is_first=True), "2014-first"),
        (mp1_script(drop_points=20), None),
        (WITH_ACCURACY.replace("multifailure", "other"), None),
    ],
)
def test_mp1_script_is_recognised_by_its_checks(find, script, edition):
    assert find(mp1={"Grader.sh": script}) == edition


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
@pytest.mark.parametrize("name", ["grade", "tools/Check.bash", "Grader.sh.txt"])
def test_name_encoding_and_white_space_of_a_script_do_not_matter(find, name, encoding):
    def edit(script):
        return script.replace(" ", " \t").replace("\n", " \r\n").encode(encoding)

    assert find(mp2={name: edit(IGNORES_CRASH)}) == "2015"
    assert find(mp2={name: edit(PUNISHES_CRASH)}) == "2023"
    assert find(mp1={name: edit(WITH_ACCURACY)}) == "2015-accuracy"


def test_edition_must_fit_the_scripts_of_both_assignments(find):
    assert find(mp1={"a.sh": mp1_script()}, mp2={"b.sh": IGNORES_CRASH}) == "2015"
    assert find(mp1={"a.sh": WITH_ACCURACY}, mp2={"b.sh": IGNORES_CRASH}) == "2015-accuracy"
    assert find(mp1={"a.sh": WITH_ACCURACY}, mp2={"b.sh": PUNISHES_CRASH}) is None


def test_script_of_the_other_assignment_is_ignored(find):
    assert find(mp2={"a.sh": WITH_ACCURACY, "b.sh": PUNISHES_CRASH}) == "2023"
    assert find(mp1={"b.sh": IGNORES_CRASH}) is None


def test_there_is_no_edition_without_clear_evidence(find):
    assert find_script_edition(read_skeleton(None)) is None
    assert find(mp2={}) is None
    assert find(mp2={"README.md": IGNORES_CRASH}) is None
    assert find(mp2={"old.sh": IGNORES_CRASH, "new.sh": PUNISHES_CRASH}) is None

"""The staff's MP1 is tried with a real compiler before any store is graded on it."""

import shutil
from pathlib import Path

import pytest
from tests.cli.conftest import invoke as invoke
from tests.grading.submissions.programs.conftest import NEEDS_MAKE
from tests.peers.cpp.conftest import SOLUTION
from tests.support.intake.forms import written

pytestmark = pytest.mark.slow

STORE = {
    "MP2Node.h": '#pragma once\n#include "Framework.h"\n'
    "struct MP2Node { Member *memberNode; Params *par; void updateRing(); };\n",
    "MP2Node.cpp": '#include <stdio.h>\n#include "MP2Node.h"\n'
    "// void MP2Node::updateRing() {\nvoid MP2Node::updateRing() {\n}\n",
}


@NEEDS_MAKE
@pytest.mark.parametrize("has_own_table", [False, True])
@pytest.mark.release
def test_an_mp1_that_leaves_the_member_list_empty_is_refused(invoke, has_own_table):
    for folder in SOLUTION, SOLUTION.with_name("own"):
        shutil.copytree(folder, "skeleton", dirs_exist_ok=True)
    driver = Path("skeleton/Application.cpp").read_text()
    tick = "    run_membership_tick();"
    call = f"{tick} for (Member *member : members) MP2Node{{member, &params}}.updateRing();"
    driver = driver.replace("#define HAS_STORE", "").replace(tick, call)
    written(Path("skeleton"), STORE | {"Application.cpp": driver})
    written(Path("ann"), STORE)
    mp1 = {name: (SOLUTION / name).read_text() for name in ("MP1Node.cpp", "MP1Node.h")}
    if has_own_table:
        code = mp1["MP1Node.cpp"].replace("member->memberList", "tables[this]")
        table = '#include "MP1Node.h"\nstatic map<void *, vector<MemberListEntry>> tables;'
        mp1["MP1Node.cpp"] = code.replace('#include "MP1Node.h"', table)
    written(Path("staff"), mp1)
    options = "--skeleton", "skeleton", "--staff-mp1", "staff", "--runs", "1", "--format", "csv"
    result = invoke("grade-program", "ann", *options)
    assert ("--staff-mp1 does not keep its members" in result.stderr) == has_own_table
    assert (result.exit_code, bool(result.stdout)) == ((2, False) if has_own_table else (1, True))

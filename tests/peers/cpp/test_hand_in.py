"""Edits of files that are not submitted are undone, and the verdict is about what remains.

Our own small framework takes the place of the course's template.
"""

import json
import shutil
from pathlib import Path

import pytest
from tests.cli.conftest import Invoke
from tests.cli.conftest import invoke as invoke
from tests.grading.advice.cpp import mutants
from tests.grading.advice.cpp.mutation_operators import is_submitted
from tests.grading.advice.cpp.test_mutants import get_mutation
from tests.grading.submissions.official_runs.test_confirmation import few_seeds as few_seeds
from tests.grading.submissions.official_runs.test_confirmation import grade, mp1_with_framework
from tests.peers.cpp.conftest import edited
from tests.server.conftest import application
from tests.waiting import wait_until

import ringscope as rs
from ringscope.server.web.factory import Config

pytestmark = pytest.mark.slow

IN_NODE = "MP1Node.cpp", "const int TREMOVE"
IN_HEADER = "stdincludes.h", "using namespace"
ADDS_SET, USES_SET = (*IN_HEADER, "#include <set>\n"), (*IN_NODE, "set<int> seen;\n")
REWRITES_DRIVER = "Application.cpp", "TOTAL_RUNNING_TIME;", "200 + "


@pytest.fixture
def mine(tmp_path: Path, publish, few_seeds) -> Path:
    folder = mp1_with_framework(tmp_path / "mine")
    (folder / "Framework.h").rename(folder / "stdincludes.h")
    files = [*folder.glob("*.cpp"), *folder.glob("*.h")]
    for file in files:
        file.write_text(file.read_text().replace("Framework.h", "stdincludes.h"))
    publish(ours={file.name: file.read_text() for file in files if not is_submitted(file.name)})
    return folder


def insert(folder: Path, *insertions: tuple[str, str, str]) -> None:
    for file, before, text in insertions:
        (folder / file).touch()
        edited(folder, file, before, text + before)


@pytest.mark.parametrize(
    "insertions",
    [
        [("Mine.h", "", "int mine;"), (*IN_NODE, '#include "Mine.h"\n')],
        [("Makefile", "\n\nApp", " -DMINE=1"), (*IN_NODE, "int mine = MINE;\n")],
        [
            ("Mine.cpp", "", "int help() { return 1; }"),
            ("Makefile", "Log.o", "Mine.o "),
            (*IN_NODE, "int help(), helped = help();\n"),
        ],
    ],
    ids=["header", "flag", "source"],
)
def test_code_that_needs_an_unsubmitted_change_fails(invoke: Invoke, mine, insertions) -> None:
    insert(mine, *insertions)
    code, [line] = grade(invoke, "singlefailure", "--json")
    checks = [(check["id"], check["passed"]) for check in json.loads(line)["properties"]]
    assert (code, checks) == (1, [("mine.hand-in", False)])


def test_an_include_a_print_and_a_renamed_parameter_in_the_framework_pass(invoke, mine) -> None:
    insert(mine, ADDS_SET, ("Application.cpp", "srand", 'puts("here"); '))
    driver = mine / "Application.cpp"
    driver.write_text(driver.read_text().replace("has_loss", "is_lossy"))
    code, lines = grade(invoke, "singlefailure")
    assert (code, len(lines), lines[-1].split()[0]) == (0, 2, "Passed")


def test_longer_run_of_a_changed_application_earns_no_points(invoke: Invoke, mine: Path) -> None:
    edited(mine, "MP1Node.cpp", "TREMOVE = 20", "TREMOVE = 650")
    edited(mine, "Application.cpp", "TIME 700", "TIME 900")
    code, lines = grade(invoke, "singlefailure")
    assert (code, lines[-1].endswith("fails in every run.")) == (1, True)
    assert "without your changes in Application.cpp:11" in "\n".join(lines)


@pytest.mark.parametrize(
    ("insertions", "word", "verdict", "state"),
    [
        ([ADDS_SET, USES_SET], "Failed", "failed", "failed"),
        ([REWRITES_DRIVER], "Not decided", "undecided", "unconfirmed"),
    ],
)
@pytest.mark.release
def test_all_surfaces_agree_on_an_obstacle(invoke, mine, insertions, word, verdict, state) -> None:
    insert(mine, *insertions)
    result = invoke("grade", "singlefailure", "--node", "mine")
    assert (result.exit_code, result.stdout.splitlines()[-1].startswith(word)) == (1, True)
    # The advice names the obstacle, and the result repeats it as its cause.
    assert (result.output.count("takes only"), "passed" in result.output.lower()) == (2, False)
    assert invoke("run", "mine").output.count("takes only") == (verdict == "failed")
    assert repr(rs.grade(rs.load("singlefailure", node=mine))).startswith(word)
    with application(Config(mine.with_name("instance"), files=(mine,))) as client:

        def read_state() -> str:
            return client.get("/api/nodes/mine/standing").json["confirmation"]["state"]

        client.get("/api/files")
        wait_until(lambda: read_state() != "pending", "it was confirmed")
        request = {"scenario": "singlefailure", "node": "mine"}
        job = f"/api/grade/{client.post('/api/grade', json=request).json['job']}"
        wait_until(lambda: client.get(job).json["verdict"], "it was graded")
        assert (read_state(), client.get(job).json["verdict"]) == (state, verdict)
        assert "<failure" in client.get(f"{job}/junit.xml").text


def crash_on_course_scenarios(folder: Path) -> None:
    """Make the driver divide by a setting that the course's scenarios do not have."""
    peers = 'atoi(read_setting(arguments[1], "NODES:").c_str())'
    edited(folder, "Application.cpp", "srand(time(0));", f"srand(time(0) / {peers});")
    edited(folder, "Application.cpp", "params.MAX_NNB = params.EN_GPSZ", "params.EN_GPSZ")


def test_crash_of_a_rewritten_driver_is_blamed_on_the_obstacle(invoke: Invoke, mine: Path) -> None:
    crash_on_course_scenarios(mine)
    report = json.loads(grade(invoke, "singlefailure", "--json")[1][0])
    checks = [(check["id"], check["passed"]) for check in report["properties"]]
    assert (report["verdict"], report["cause"]) == ("undecided", "unconfirmed")
    assert checks == [("mine.hand-in", None)]


def test_own_framework_with_its_own_scenario_format_is_an_obstacle(invoke, tmp_path: Path) -> None:
    folder = mp1_with_framework(tmp_path / "mine")
    crash_on_course_scenarios(folder)
    (folder / "testcases").mkdir()
    (folder / "testcases/singlefailure.conf").write_text("NODES: 10\nSINGLE_FAILURE: 1\n")
    report = json.loads(grade(invoke, "singlefailure", "--json")[1][0])
    assert (report["verdict"], report["cause"]) == ("undecided", "unconfirmed")


@pytest.mark.parametrize("is_in_driver", [False, True])
@pytest.mark.release
def test_failed_live_run_names_a_change_only_if_it_used_it(invoke, mine, is_in_driver) -> None:
    if is_in_driver:
        insert(mine, REWRITES_DRIVER)
        edited(mine, "MP1Node.cpp", "TREMOVE = 20", "TREMOVE = 1")
    else:
        edited(mine, "stdincludes.h", "return globaltime;", "return globaltime / 1000;")
    code, lines = grade(invoke, "singlefailure")
    assert (code, lines[-1].split()[0]) == (1, "Failed")
    assert ("Your folder differs" in lines[-1]) != is_in_driver


@pytest.mark.release
def test_grade_agrees_with_a_clean_template_on_mutants(invoke: Invoke, mine: Path) -> None:
    base = shutil.copytree(mine, mine.with_name("clean"))
    for operator, change, fails in (
        ("move-to-framework", "TREMOVE", True),
        ("edit-framework", "`700` -> `350`", False),
    ):
        mutant = mutants.Mutant(mine.parent, operator)
        assert mutants.create_mutant(mutant, base, get_mutation(base, operator, change))
        mutants.run_reference(mutant)
        code = invoke("grade", "singlefailure", "--node", str(mutant.folder)).exit_code
        assert (mutants.is_failed_by_reference(mutant), code) == (fails, int(fails))

"""Edits of files that are not submitted are undone, and the verdict is about what remains.

Our own small framework takes the place of the course's template.
"""

import json
import re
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
from ringscope.peers.cpp import editions
from ringscope.peers.cpp.pieces import Piece
from ringscope.peers.cpp.restoring import Restored, restore_framework
from ringscope.peers.python.loading.sources import NodeSources
from ringscope.server.web.factory import Config
from ringscope.simulation.scenario.with_node import node_code

ORIGINAL = """#define LIMIT 30
enum Kind { ASK, TELL };
class Net { private: int size; Net(): size(0) {} bool full(); };
void Net::send() {
  srand(time(NULL));
  for (int i = 0; i < LIMIT; i++) if (full()) drop("a b");
  cout << size;
  size = 4;
}
void Net::resize(long nwe, char *why) { int old = size, count; this->count = count = nwe - old; }
"""
#: This header has the constructs that editors and `clang-tidy` like to rewrite.
SPELLED = """#ifndef _EMULNET_H_
#define _EMULNET_H_
#include <stdio.h>
#define WRONG -1
typedef struct Letter { int bytes; } Letter;
class Post {
public:
  Post(int rate);
  virtual ~Post() {}
  void note(Letter *, Letter *);
  int each(Letter *first, int (*visit)(void *, int), bool again);
  int total();
};
Post::Post(int rate) { price = rate; this->rate = rate; }
void Post::copy(Post &other, string title) {
  int from, to;
  int spare;
  map<string, string>::iterator it = boxes.begin();
  Letter *letter = new Letter();
  this->price = other.price;
  for (from = 0; from < 3; from++) { sent++; }
  if (0 == strcmp(name, other.name) && (sent > from)) { to = sent; lost = to; }
  if (sent > (int)(price * 2)) mail(it, title);
  memcpy(letter + 1, (short *)bag, 2);
  delete(letter);
  return;
}
#endif
"""
IN_NODE = "MP1Node.cpp", "const int TREMOVE"
IN_HEADER = "stdincludes.h", "using namespace"
ADDS_SET, USES_SET = (*IN_HEADER, "#include <set>\n"), (*IN_NODE, "set<int> seen;\n")
REWRITES_DRIVER = "Application.cpp", "TOTAL_RUNNING_TIME;", "200 + "


@pytest.fixture
def publish(tmp_path: Path, monkeypatch):
    def publish(**texts_by_edition: dict[str, str]) -> None:
        (table := tmp_path / "editions.txt").write_text(editions.format_editions(texts_by_edition))
        monkeypatch.setattr(editions, "_TABLE", table)

    return publish


@pytest.fixture
def mine(tmp_path: Path, publish) -> Path:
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


def sources_with(text: str) -> NodeSources:
    return NodeSources("MP1Node.cpp", {"stdincludes.h": "", "EmulNet.h": text})


@pytest.mark.parametrize(
    ("old", "new", "result"),
    [
        ("\n", " // why\r\n\n", "ignored"),
        ("int i = 0; i < LIMIT; i++", "size_t i=0; i<(int)LIMIT; ++i", "ignored"),
        ('"a b"', '"a "\n"b"', "ignored"),
        ("full()) drop", "!full()) keep", "ignored"),  # This is the other edition.
        ("30", "(30 * 10)", "undone"),
        ("= 4", "= 4000", "undone"),
        ("ASK,", "FIRST, ASK,", "undone"),
        ("size; Net(): size(0)", "size, age; Net(): size(0), age(1)", "undone"),
        ("private", "public", "undone"),
        ("bool full()", "bool full() const", "undone"),
        ("time(NULL)", "42", "undone"),
        ("size = 4", "// size = 4", "undone"),
        ('drop("a b");', '{ puts(";"); if (size) return; drop("a b"); }', "undone"),
        ("nwe", "wanted", "undone"),
        ("int i = 0; i < LIMIT; i++", "int peer = 0; peer < LIMIT; peer++", "undone"),
        ("long nwe, char *why", "long why, char *nwe", "undone"),
        ("char *why", "char *why, int level = 0", "undone"),
        ("bool full()", "bool full(bool is_loud = false)", "undone"),
        ("nwe - old", "old - nwe", "undone"),  # It is harmful, and the tested file lacks it.
        ("count; this->count = count", "n; this->count = n", "undone"),
        ("count", "n", "remains"),  # This also renames a field.
        ("nwe - old", "nwe + old", "remains"),
        ("size = 4;", "", "remains"),
        ("if (full())", "if (false)", "remains"),
        ('"a b"', '"ab"', "remains"),
    ],
)
def test_edit_of_the_framework_is_ignored_undone_or_remains(publish, old, new, result) -> None:
    other = ORIGINAL.replace("full()) drop", "!full()) keep")
    publish(first=sources_with(ORIGINAL).modules, second=sources_with(other).modules)
    sources, undone, remaining = restore_framework(sources_with(ORIGINAL.replace(old, new)))
    assert (bool(undone), bool(remaining)) == (result == "undone", result == "remains")
    if undone:
        assert "".join(sources.modules["EmulNet.h"].split()) == "".join(ORIGINAL.split())


def restore_spelled(publish, edits: dict[str, str]) -> Restored:
    publish(first=sources_with(SPELLED).modules)
    text = SPELLED
    for old, new in edits.items():
        assert old in text
        text = text.replace(old, new)
    return restore_framework(sources_with(text))


def assert_is_spelled_as_published(restored: Restored) -> None:
    assert not restored.remaining
    tokens = re.compile(r"\w+|\S")
    assert tokens.findall(restored.sources.modules["EmulNet.h"]) == tokens.findall(SPELLED)


@pytest.mark.parametrize(
    "edits",
    [
        {"Letter *, Letter *": "Letter *from, Letter *to"},
        {"Letter *, Letter *": "const Letter *from, Letter *"},
        {"(void *, int)": "(void *box, int size)", "again": "twice"},
        {"Letter *first": "Letter *", "bool again": "bool"},
        {"total()": "total(void)"},
        {"int total()": "[[nodiscard]] inline int total() const noexcept"},
        {"  Post(int": "  explicit Post(int"},
        {"~Post() {}": "~Post() = default;"},
        {"this->price": "price", "other": "source"},
        {"{ price": "{ this->price", "sent++": "++this->sent"},
        {"from++": "from += 1"},
        {"{ sent++; }": "sent++;", "mail(it, title);": "{ mail(it, title); }"},
        {"delete(letter)": "delete letter", "= sent;": "= (sent);"},
        {"(sent > from)": "sent > from"},
        {"0 == strcmp(name, other.name)": "(strcmp(name, other.name) == 0)"},
        {"(short *)bag": "reinterpret_cast<short *>(bag)"},
        {"map<string, string>::iterator": "auto", "Letter *letter": "auto letter"},
        {"typedef struct Letter": "using Letter = struct Letter", "} Letter;": "};"},
        {"int from, to;": "int from; int to;"},
        {"int spare;": ""},
        {"_EMULNET_H_": "POST_HPP"},
        {"#ifndef _EMULNET_H_\n#define _EMULNET_H_": "#pragma once", "#endif": ""},
        {"stdio.h": "cstdio", "#ifndef": "\ufeff#ifndef", "\n": "\r\n"},
    ],
    ids=str,
)
def test_other_spelling_is_undone_and_cannot_change_runs(publish, edits) -> None:
    restored = restore_spelled(publish, edits)
    assert_is_spelled_as_published(restored)
    assert {edit.can_change_runs for edit in restored.undone} == {False}


@pytest.mark.parametrize(
    "edits",
    [
        {"this->rate = rate": "rate = rate"},
        {"Post::Post(int rate)": "Post::Post(int cost)"},  # The body now reads the field.
        {"to = sent; lost = to;": "to = sent; lost = from;"},
        {"lost = to; }": "} lost = to;"},
        {"mail(it, title);": "; mail(it, title);"},
        {"int from, to;": "short from, to;"},
        {"string title": "const string &title"},
        {"virtual ~": "~"},
        {"rate) { price = rate;": "rate) : price(rate) {"},
        {"int from, to;": "int to;", "for (from": "for (int from"},
        {"#define WRONG -1": "constexpr int WRONG = -1;"},
        {"letter + 1": "(char *)(letter + 1)"},  # The checksum would not show `(char *)letter + 1`.
        {"  return;": ""},
    ],
    ids=str,
)
def test_edit_that_may_change_runs_is_undone_but_not_trusted(publish, edits) -> None:
    restored = restore_spelled(publish, edits)
    assert_is_spelled_as_published(restored)
    assert any(edit.can_change_runs for edit in restored.undone)


@pytest.mark.parametrize(
    "edits",
    [
        {"(int)(price * 2)": "price * 2"},  # The checksum would not show that the cast is missing.
        {"from < 3": "from <= 3"},
        {"sent++": "sent--"},
        {" && ": " || "},
        {"other.price": "other.rate"},
        {"delete(letter);": ""},
        {"Letter *, Letter *": "Letter *from"},
    ],
    ids=str,
)
def test_rewritten_code_remains_an_obstacle(publish, edits) -> None:
    assert restore_spelled(publish, edits).remaining


def test_file_that_resembles_another_edition_by_chance_is_restored(publish) -> None:
    ours = {"stdincludes.h": "int a; int b;", "Log.h": "void f(int *); void g(int *); int kept;"}
    theirs = {"stdincludes.h": "", "Log.h": "void f(int *p); void g(int *p); long theirs;"}
    ours["stdincludes.h"] += "".join(f"int v{number};" for number in range(9))
    publish(ours=ours, theirs=theirs)
    edited_files = {**ours, "Log.h": ours["Log.h"].replace("*", "*p")}
    restored = restore_framework(NodeSources("MP1Node.cpp", edited_files))
    assert not restored.remaining
    assert "kept" in restored.sources.modules["Log.h"]


@pytest.mark.parametrize(("source", "is_kept"), [("MP2Node.cpp", True), ("MP1Node.cpp", False)])
def test_makefile_shows_that_a_folder_without_its_store_has_the_framework_of_mp2(
    publish, source, is_kept
) -> None:
    framework = {"stdincludes.h": "", "EmulNet.h": ORIGINAL, "HashTable.h": "int size;"}
    publish(ours=framework)
    files = {**framework, "Makefile": f"Application: {source}\n"}
    restored = restore_framework(NodeSources("MP1Node.cpp", files))
    assert ("HashTable.h" in restored.sources.modules) == is_kept


def test_shipped_editions_know_the_capacity_of_the_network() -> None:
    assert Piece("#define ENBUFFSIZE 30000").mark in editions.list_editions()[0]["EmulNet.h"].marks


def test_shipped_editions_know_the_misspelled_parameter() -> None:
    mark = Piece("this->heartbeat = hearbeat").mark
    assert editions.get_local_names(mark) == {2: "hearbeat"}


@pytest.mark.slow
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


@pytest.mark.slow
@pytest.mark.usefixtures("few_seeds")
def test_harmless_edits_pass(invoke: Invoke, mine: Path) -> None:
    insert(mine, ADDS_SET, ("Application.cpp", "srand", 'puts("here"); '))
    code, lines = grade(invoke, "singlefailure")
    assert (code, len(lines), lines[-1].split()[0]) == (0, 2, "Passed")


@pytest.mark.slow
@pytest.mark.usefixtures("few_seeds")
def test_solution_with_a_renamed_parameter_in_the_framework_passes(invoke, mine: Path) -> None:
    driver = mine / "Application.cpp"
    driver.write_text(driver.read_text().replace("has_loss", "is_lossy"))
    code, [line] = grade(invoke, "singlefailure", "--json")
    assert (code, json.loads(line)["verdict"]) == (0, "passed")


@pytest.mark.slow
def test_longer_run_of_a_changed_application_earns_no_points(invoke: Invoke, mine: Path) -> None:
    edited(mine, "MP1Node.cpp", "TREMOVE = 20", "TREMOVE = 650")
    edited(mine, "Application.cpp", "TIME 700", "TIME 900")
    code, lines = grade(invoke, "singlefailure")
    assert (code, lines[-1].endswith("fails in every run.")) == (1, True)
    assert "without your changes in Application.cpp:11" in "\n".join(lines)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("insertions", "word", "verdict", "state"),
    [
        ([ADDS_SET, USES_SET], "Failed", "failed", "failed"),
        ([REWRITES_DRIVER], "Not decided", "undecided", "unconfirmed"),
    ],
)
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


@pytest.mark.slow
def test_crash_of_a_rewritten_driver_is_blamed_on_the_obstacle(invoke: Invoke, mine: Path) -> None:
    crash_on_course_scenarios(mine)
    report = json.loads(grade(invoke, "singlefailure", "--json")[1][0])
    checks = [(check["id"], check["passed"]) for check in report["properties"]]
    assert (report["verdict"], report["cause"]) == ("undecided", "unconfirmed")
    assert checks == [("mine.hand-in", None)]


@pytest.mark.slow
def test_own_framework_with_its_own_scenario_format_is_an_obstacle(invoke, tmp_path: Path) -> None:
    folder = mp1_with_framework(tmp_path / "mine")
    crash_on_course_scenarios(folder)
    (folder / "testcases").mkdir()
    (folder / "testcases/singlefailure.conf").write_text("NODES: 10\nSINGLE_FAILURE: 1\n")
    report = json.loads(grade(invoke, "singlefailure", "--json")[1][0])
    assert (report["verdict"], report["cause"]) == ("undecided", "unconfirmed")


@pytest.mark.slow
@pytest.mark.parametrize("is_in_driver", [False, True])
def test_failed_live_run_names_a_change_only_if_it_used_it(invoke, mine, is_in_driver) -> None:
    if is_in_driver:
        insert(mine, REWRITES_DRIVER)
        edited(mine, "MP1Node.cpp", "TREMOVE = 20", "TREMOVE = 1")
    else:
        edited(mine, "stdincludes.h", "return globaltime;", "return globaltime / 1000;")
    code, lines = grade(invoke, "singlefailure")
    assert (code, lines[-1].split()[0]) == (1, "Failed")
    assert ("Your folder differs" in lines[-1]) != is_in_driver


@pytest.mark.slow
def test_obstacle_keeps_its_text_when_more_changed_files_are_found(invoke, mine: Path) -> None:
    edited(mine, "stdincludes.h", "return globaltime;", "return globaltime / 1;")
    insert(mine, REWRITES_DRIVER)
    output = invoke("grade", "singlefailure", "--node", "mine").output
    [obstacle] = node_code(mine).review.changes
    assert output.count("Your folder differs") == output.count(obstacle.text) > 0


@pytest.mark.slow
@pytest.mark.usefixtures("few_seeds")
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

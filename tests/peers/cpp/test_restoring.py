"""Edits of the course's framework are recognised and undone, without a compiler."""

import re

import pytest

from ringscope.peers.cpp import editions
from ringscope.peers.cpp.hand_in import is_framework_file, with_course_includes
from ringscope.peers.cpp.pieces import Piece
from ringscope.peers.cpp.restoring import Edit, Restored, restore_framework
from ringscope.peers.python.loading.sources import NodeSources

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


@pytest.mark.parametrize("order", [1, -1])
def test_each_class_is_compared_with_its_own_edition(publish, order):
    old = {"stdincludes.h": "a; b; c; d;", "Log.h": "int e;", "Log.cpp": "f; g;"}
    new = {"stdincludes.h": "", "Log.h": "long e;", "Log.cpp": "h; i;"}
    publish(**dict([("old", old), ("new", new)][::order]))
    mixed = NodeSources("MP1Node.cpp", {**new, "stdincludes.h": old["stdincludes.h"]})
    assert restore_framework(mixed) == Restored(mixed)


FRAMEWORK = {"stdincludes.h": "", "EmulNet.h": ORIGINAL}


def restore_with(publish, files):
    publish(ours=FRAMEWORK)
    return restore_framework(NodeSources("MP1Node.cpp", {"MP1Node.cpp": "", **FRAMEWORK, **files}))


@pytest.mark.parametrize(
    ("files", "undone"),
    [
        ({"Makefile": "FLAGS = -Wall -std=c++11 # -DA"}, []),
        ({"Makefile": "FLAGS = -Wall"}, [Edit("Makefile", 1, False)]),
        ({"Makefile": "all:\nFLAGS = -std=c++17"}, [Edit("Makefile", 2, False)]),
        ({"Makefile": "FLAGS = -std=c++11 -DA -lm"}, [Edit("Makefile", 1, True)]),
        ({"Mine.h": "int a;"}, [Edit("Mine.h", 1, False)]),
        ({"Mine.cpp": "int a;"}, [Edit("Mine.cpp", 1, True)]),
        ({"EmulNet.h": ORIGINAL.replace("= 4", "= 5")}, [Edit("EmulNet.h", 8, True)]),
        ({"EmulNet.h": f"{ORIGINAL}int more() {{}}"}, [Edit("EmulNet.h", 11, True)]),
        ({"EmulNet.h": ORIGINAL.replace("cout << size;", "")}, [Edit("EmulNet.h", 8, False)]),
        (
            {"EmulNet.h": "#include <set>\n" + ORIGINAL.replace("= 4", "= 5")},
            [Edit("EmulNet.h", 1, False), Edit("EmulNet.h", 9, True)],
        ),
    ],
)
def test_each_undone_edit_has_its_line_and_whether_it_can_change_runs(publish, files, undone):
    restored = restore_with(publish, files)
    assert (list(restored.undone), list(restored.remaining)) == (undone, [])


def test_restored_solution_has_the_submitted_files_the_framework_and_a_new_makefile(publish):
    files = restore_with(publish, {"Mine.cpp": "", "MP1Node.h": "int a;"}).sources.modules
    assert files.pop("Makefile").startswith("Application: MP1Node.o\n")
    assert files == {"MP1Node.cpp": "", "MP1Node.h": "int a;", **FRAMEWORK}


def test_rewritten_file_is_kept_without_its_added_includes(publish):
    text = ORIGINAL.replace("if (full())", "if (false)")
    restored = restore_with(publish, {"EmulNet.h": f"#include <set>\n{text}"})
    assert restored.remaining == [Edit("EmulNet.h", 7)]
    assert restored.sources.modules["EmulNet.h"] == f"\n{text}"


def test_solution_with_its_own_framework_is_left_alone():
    sources = NodeSources("MP1Node.cpp", {"MP1Node.cpp": "", "Log.h": "#include <set>"})
    assert restore_framework(sources) == Restored(sources)
    assert with_course_includes(sources) == sources


def test_added_includes_are_removed_only_from_the_framework():
    files = {"MP1Node.cpp": "#include <set>", "stdincludes.h": "#include <map>\n"}
    assert with_course_includes(NodeSources("MP1Node.cpp", files)).modules == files
    added = {**files, "Log.h": "#include <map>\n#include <set>"}
    texts = with_course_includes(NodeSources("MP1Node.cpp", added)).modules
    assert (texts["MP1Node.cpp"], texts["Log.h"]) == ("#include <set>", "#include <map>\n")
    assert texts["stdincludes.h"].endswith("#include <vector>\n#line 1\n#include <map>\n")


def test_the_framework_is_recognised_by_the_names_of_its_files():
    names = ["a/Log.cpp", "common.h", "Makefile", "MP1Node.h", "Logger.h"]
    assert list(filter(is_framework_file, names)) == names[:3]

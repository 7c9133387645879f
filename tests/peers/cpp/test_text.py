"""Enums, methods and loops are read from C++ text, without a compiler."""

import pytest

from ringscope.peers.cpp.text import enums, is_student_file, loop_around, methods, without_comments


@pytest.mark.parametrize(
    ("path", "is_student"),
    [("src/MP1Node.cpp", True), ("Logger.h", True), ("src/Log.cpp", False), ("Node.h", False)],
)
def test_files_named_after_a_class_of_the_framework_are_not_the_students(path, is_student):
    assert is_student_file(path) == is_student


def test_removing_comments_and_literals_keeps_the_line_numbers():
    lines = without_comments("a /* b\nc */ d // e\nf \"g\" 'h'").split("\n")
    assert [line.split() for line in lines] == [["a"], ["d"], ["f"]]


def test_methods_are_listed_with_their_first_line_and_without_spaces():
    text = "#include <a>\nint A::f() {\n if (x) { B::g(); }\n}\nint y;\nvoid h() {}\nA::~A() {}"
    assert list(methods(text)) == [
        ("A::f", 2, "intA::f(){if(x){B::g();}}"),
        ("A::~A", 7, "A::~A(){}"),
    ]


@pytest.mark.parametrize(("line", "loop"), [(1, None), (2, 2), (4, 2), (5, None), (6, 6), (7, 6)])
def test_a_loop_reaches_from_its_head_to_the_end_of_its_body(line, loop):
    text = "a();\nwhile (b) {\n c();\n}\nd();\ndo {}\nwhile (e) ;"
    assert loop_around(text, min(line, loop or line), line) == loop


@pytest.mark.parametrize(
    ("body", "values"),
    [
        ("A = 0x10, B, C = 1 << 5", {16: "A", 17: "B", 32: "C"}),
        ("A = -1, B", {-1: "A", 0: "B"}),
        ("A = 010, B = 0b11, C = 20u", {8: "A", 3: "B", 20: "C"}),
        ("A = 4, B = A, C", {4: "A", 5: "C"}),
        ("A, B = FIRST + 1, C, D = 9", {0: "A", 9: "D"}),  # Unknown values are not guessed.
    ],
)
def test_enum_values_are_read_as_a_compiler_would(body: str, values: dict[int, str]) -> None:
    assert enums([f"enum MsgTypes {{ {body} }};"]) == {"MsgTypes": values}


@pytest.mark.parametrize(
    "definition", ["#define FIRST 0\n", "const int FIRST = 0;", "enum Base { FIRST };"]
)
def test_enum_may_begin_with_a_named_number(definition: str) -> None:
    found = enums([definition, "enum MsgTypes { JOINREQ = FIRST, JOINREP };"])
    assert found["MsgTypes"] == {0: "JOINREQ", 1: "JOINREP"}


def test_enums_and_loops_are_read_from_the_text() -> None:
    text = "enum class A : char { X, /* Y, */ Z = 5, W };\ntypedef enum { P, // Q\n R } B;"
    assert enums([text]) == {"A": {0: "X", 5: "Z", 6: "W"}, "B": {0: "P", 1: "R"}}
    loops = 'while (a) {\n  for (;b;)\n    c("}");\n  do {\n    d();\n  } while (e);\n}\nf();'
    spans = (3, 3), (5, 5), (5, 6), (3, 5), (8, 8)
    assert [loop_around(loops, *span) for span in spans] == [2, 4, 4, 1, None]

"""Files of the framework are cut into pieces, whose other spellings and names are recognised."""

import pytest

from ringscope.peers.cpp import editions
from ringscope.peers.cpp.equivalence import is_equivalent
from ringscope.peers.cpp.local_names import list_declarations, locate_local_names, with_names
from ringscope.peers.cpp.pieces import Piece, split_comments, split_pieces
from ringscope.peers.cpp.respelling import guess_spellings


def test_pieces_are_cut_outside_parentheses_and_keep_their_lines():
    text = '#define A 1\n/* a;\n*/ if (f(b, ";")) g(c),\n\nh([] { if (d) e; });'
    assert split_pieces(text) == [
        ("#define A 1", 1),
        ('if (f(b, ";"))', 3),
        ("g(c)", 3),
        (",", 3),
        ("h([] { if (d) e; })", 5),
        (";", 5),
    ]


def test_code_in_comments_has_pieces_too():
    assert [piece.text for piece in split_comments('a; // b;\n/* c */ "d"')] == ["b", ";", "c"]


def test_numbers_are_kept_beside_the_checksum_and_can_be_put_back():
    piece = Piece('f2(10, "3", 0.5)')
    assert piece.mark == (Piece('f2(1,"3",2)').mark.checksum, ("10", "0.5"))
    assert piece.with_numbers(["7"]) == 'f2(7, "3", 0.5)'


@pytest.mark.parametrize(
    ("first", "second", "is_same"),
    [
        ('snprintf(a, 30, "b")', 'sprintf(a, "b")', True),
        ("memcmp(emsg->to.addr, myaddr->addr, 6)", "strcmp(emsg->to.addr, myaddr->addr)", True),
        ("std::f(static_cast<int>(a), nullptr)", "f(a, NULL)", True),
        ("std::f(std::g((int)a, nullptr), (long)b, nullptr)", "f(g(a, NULL), b, NULL)", True),
        ("f(reinterpret_cast<char *>(a + b))", "f((char *)(a + b))", True),
        ('f("a" "b" "c")', 'f("abc")', True),
        ('f("a b")', 'f("ab")', False),
        ('f(a, "")', "f(a, )", False),
        ("for (size_t i = 0; i < n; ++i)", "for (int i = 0; i < n; i++)", True),
        ("for (int i = 0; i < n; i++)", "for (int i = 1; i < n; i++)", False),
        ("static char a[30]", "static char a[SIZE]", True),
        ("char a[30]", "char a[40]", False),
        ('fprintf(a, "%s", b)', "fprintf(a, b)", True),
        ('log->LOG(a, "TEST 3.1: READ")', 'log->LOG(a, "READ")', True),
        ("memcmp(a, b, 6)", "strcmp(a, b)", False),
        ("fputs(a, b)", "fprintf(b, a)", True),
        ("sizeof(int) * a", "sizeof(long) * a", False),
    ],
)
def test_usual_fixes_for_new_compilers_keep_the_mark(first, second, is_same):
    assert (Piece(first).mark == Piece(second).mark) == is_same


@pytest.mark.parametrize(
    ("text", "is_output"),
    [
        ("std::cout << a", True),
        ("fprintf(stderr, a)", True),
        ("fprintf(fp, a)", False),
        ("snprintf(temp, 9, a)", True),
        ("sprintf(buffer, a)", False),
        ("#include <execinfo.h>", True),
        ("puts_all(a)", False),
        ("a = printf(b)", False),
    ],
)
def test_piece_is_output_only_if_it_prints_nothing_that_is_graded(text, is_output):
    assert Piece(text).is_output == is_output


def test_only_parameters_and_local_variables_count_as_declarations():
    text = "int g; class A { int field; void f(int p) { int a, b; return c; } int late; };"
    assert [name for names in list_declarations(split_pieces(text)) for name in names] == [*"pab"]


def test_local_names_are_located_and_replaced_by_position():
    pieces = split_pieces("void f(int size) {\n#define size 1\nthis->size = (int)size; g(); }")
    assert [names for _, names in locate_local_names(pieces)] == [{1: "size"}, {2: "size"}]
    assert with_names(Piece("a = (int)b + c", 4), {0: "to", 2: "sum"}) == ("to = (int)b + sum", 4)


@pytest.mark.parametrize(("file", "optional"), [("Log.cpp", ["int a = 0"]), ("Log.h", [])])
def test_output_and_unused_variables_of_a_source_file_are_optional(publish, file, optional):
    files = {file: "int a = 0; int b = 0; cout << b;"}
    publish(first=files, second=files)
    first, second = editions.list_editions()
    assert first == second
    assert first[file].optional == {Piece(text).mark for text in (*optional, "cout << b")}


def test_guesses_begin_with_the_piece_and_combine_the_rules_without_repeats():
    guesses = list(guess_spellings("void  add(const Node *first)"))
    assert guesses[0] == "void add(const Node *first)"
    assert len(set(guesses)) == len(guesses)
    assert {"voidadd(Node*first)", "voidadd(constNode*)", "voidadd(Node*)"} <= {
        guess.replace(" ", "") for guess in guesses
    }


def test_a_rule_is_applied_to_all_matches_and_to_each_alone():
    assert {"0+0", "0+NULL", "NULL+0"} <= set(guess_spellings("NULL+NULL"))


def test_guessing_is_limited_in_the_length_of_the_piece_and_in_number():
    assert [any(guess_spellings("." * length)) for length in (400, 401)] == [True, False]
    assert len(list(guess_spellings("f(const int a, const long b, short c, NULL)"))) == 300


@pytest.mark.parametrize(
    ("first", "second", "expected"),
    [
        ("void f() { a();; puts(b); }", "void f() { a(); }", True),
        ("void f() { while (a) ; b(); }", "void f() { while (a) b(); }", False),
        ("void f() { if (a) if (b) c(); }", "void f() { if (a) if (b) { c(); } }", True),
        ('void f() { g("const a"); }', 'void f() { g("a"); }', False),
        ("A::A(int id) : id(id) { g(id); }", "A::A(int n) : id(n) { g(n); }", True),
        ("A() : a(0) {} int f(F g) { g(); }", "A() : a(0) {} int f(F h) { h(); }", True),
        ("void f(int a) { b.a = a; }", "void f(int c) { b.c = c; }", False),
        ("void f() { { int a; g(a); } g(a); }", "void f() { { int b; g(b); } g(a); }", True),
        ("void f(int a); void g() { h(a); }", "void f(int b); void g() { h(b); }", False),
        ("void f(int a, int b) { g(a, b); }", "void f(int a, int b) { g(b, a); }", False),
        ("#ifndef A\n#define A\nint a;\n#endif", "int a;", True),
        ("#ifndef A\n#define B\nint a;\n#endif", "int a;", False),
    ],
)  # fmt: skip
def test_files_are_equivalent_only_if_they_certainly_behave_alike(first, second, expected):
    assert is_equivalent(split_pieces(first), split_pieces(second)) == expected

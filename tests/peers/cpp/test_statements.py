"""Functions are split into statements, without a compiler."""

import pytest

from ringscope.peers.cpp.statements import find_closing, mask_non_code, parse_functions


def in_function(code):
    return f"void A::run() {{{code}}}"


def statements_in(code):
    [body] = parse_functions("A.cpp", in_function(code))
    return list(body.walk())[1:]


def outline(statement):
    inner = " ".join(map(outline, statement.children))
    return f"{statement.kind}({inner})" if inner else statement.kind


@pytest.mark.parametrize(
    ("code", "expected"),
    [
        ("if (a) b(); else { return; } c();", "if(simple block(jump)) simple"),
        ("if (a) while (b) c(); else d();", "if(loop(simple) simple)"),
        ("do { break; } while (a); b();", "loop(block(jump)) simple"),
        ("switch (a) { case B::C: f(); default: ; }", "switch(block(label simple label simple))"),
        ("try {} catch (B b) {} catch (...) {} c();", "simple(block block block) simple"),
        ("auto f = [] { a(); b(); }; std::g();", "simple simple"),
        ("MACRO(a)", "simple"),
    ],
)
def test_statements_are_nested_as_in_the_source(code, expected):
    [body] = parse_functions("A.cpp", in_function(code))
    assert outline(body) == f"block({expected})"
    assert body.span == (in_function(code).index("{"), len(in_function(code)))


@pytest.mark.parametrize(
    ("head", "condition"),
    [
        ("if (a(1) > 2)", "a(1) > 2"),
        ("for (int i = 0;i < 3; i++)", "i < 3"),
        ("for (; ;)", None),
        ("for (auto a : b)", None),
        ("if (int a = 1; a)", None),
    ],
)
def test_a_control_statement_has_its_head_and_its_condition(head, condition):
    statement, _ = statements_in(f"{head} f();")
    span = statement.condition
    assert statement.code == head
    assert (span and in_function(head)[span.start : span.end]) == condition


def test_functions_are_found_in_classes_with_their_lines_and_parameters():
    text = """enum class E { X };
int table[] = {1, 2};
namespace n { class B { int get(map<int, int> all, int n = 1) const
{ return 1; } }; }
constexpr int one() { return 1; }
void B::set() {}"""
    found = [(b.function, b.location, b.parameters) for b in parse_functions("A.cpp", text)]
    assert found == [("get", "A.cpp:4", ("all", "n")), ("set", "A.cpp:6", ())]


def test_a_statement_knows_its_lines_and_its_arguments():
    _, call = statements_in("a();\nresend(0), send (f(1, 2),\n b[3]);\n")
    assert [line for line in range(1, 5) if call.covers(f"A.cpp:{line}")] == [2, 3]
    assert (call.arguments_of("send"), call.arguments_of("g")) == (["f(1, 2)", "b[3]"], [])


def test_predecessors_leave_out_other_cases_and_the_other_branch():
    statements = statements_in("a; switch (k) { case 1: b; case 2: c; if (x) d; else e; } f;")
    [inner] = [statement for statement in statements if statement.code == "e;"]
    earlier = [statement.code for statement in inner.predecessors()]
    assert earlier == ["if (x)", "c;", "case 2:", "", "switch (k)", "a;", ""]
    assert [outer.kind for outer in inner.ancestors()] == ["if", "block", "switch", "block"]
    assert inner.body is statements[0].parent


def test_masking_keeps_every_offset():
    assert mask_non_code('#if\na("}"); /*\n*/b') == "   \na(000);   \n  b"


@pytest.mark.parametrize(("code", "end"), [("f(a[1]; {})(b)", 11), ("f((a)", 5)])
def test_a_bracket_ends_after_its_partner_or_with_the_code(code, end):
    assert find_closing(code, 1) == end

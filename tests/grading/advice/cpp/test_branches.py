"""Advice names the condition or jump that kept a line from running, with its values."""

from pathlib import Path

import pytest
from tests.grading.advice.cpp.test_advice import FIXED, mp1
from tests.peers.cpp.conftest import assert_heading, edited

from ringscope.grading.submissions.current_grade import current_grade_of, with_named_branch
from ringscope.peers.cpp.statements import parse_functions
from ringscope.peers.cpp.tracing import Instrumented
from ringscope.peers.python.loading.sources import NodeSources
from ringscope.simulation.scenario.with_node import course_scenarios, node_code

AGE = "par->getcurrtime() - list[i].timestamp"
LOOP = "  for (size_t i = list.size(); i--;)\n"
END_OF_LOOP = "      list.erase(list.begin() + i);\n    }"


def advice(folder: Path):
    code = node_code(folder)
    return with_named_branch(current_grade_of(code), course_scenarios(code)).next


def before_the_timeout(line: str) -> list[tuple[str, str]]:
    return [(LOOP, f"{LOOP}  {{\n    {line}\n"), (END_OF_LOOP, END_OF_LOOP + "}")]


#: By mistake: words of the advice, words of the line that it names, and the changes.
IN_MP1 = {
    "negative age": (
        "`list[i].timestamp - par->getcurrtime()` ranging from -2", "> TREMOVE",
        (f"{AGE} >", "list[i].timestamp - par->getcurrtime() >")),
    "break in every pass": (
        "is true, with `list[i].id` = 10, so the `break`", "break;",
        *before_the_timeout("if (list[i].id > 0) break;")),
    "break before some entries": (
        "The loop around this condition ends early", "break;",
        *before_the_timeout(f"if ({AGE} > 10) break;")),
    "continue at a shorter timeout": (
        "This condition is not even tested when", "> TFAIL",
        *before_the_timeout(f"if ({AGE} > TFAIL) continue;")),
    "early return": (
        "so the `return` at", "if (heartbeat > 90)",
        (LOOP, f"  if (heartbeat > 90) return tell(list[rand() % 9].id, GOSSIP);\n{LOOP}")),
    "search that finds nothing": (
        "The variable in this condition is set in", "",
        (f"{LOOP}    if ({AGE} > TREMOVE) {{\n",
         "  auto old = find_if(list.begin(), list.end(), [](MemberListEntry) { return 0; });\n"
         "  if (old != list.end()) {\n    size_t i = old - list.begin();\n")),
    "loop that skips the failed peer": (
        "may be correct", "", *before_the_timeout("if (list[i].id == 10) continue;")),
    "heartbeat stored in a copy": (
        "changes only a copy", "for (auto entry",
        ("auto &entry : memberNode->memberList)\n    if (entry.id",
         "auto entry : memberNode->memberList)\n    if (entry.id"),
        ("entry = heard;", "entry.timestamp = heard.timestamp;")),
    "reversed timeout": (f"is true, with `{AGE}` = 0 and `TREMOVE` = 20", "< TREMOVE",
        ("> TREMOVE", "< TREMOVE")),
}  # fmt: skip
IN_MP2 = {
    "quorum of three": ("so the `return` at", "open.no) < 3", ("open.no) < 2", "open.no) < 3")),
    "quorum of one": ("is false, with", "open.no) < 1", ("open.no) < 2", "open.no) < 1")),
    "no repair after the start": (
        "`par->getcurrtime()` = 2", "< 100",
        ("  stabilizationProtocol();", "if (par->getcurrtime() < 100)\nstabilizationProtocol();")),
    "no timeout": (
        "may be missing", "",
        ("    report(true, false, it->first, it->second.type, it->second.key, it->second.value);",
         "")),
    "timeout is tested too rarely": (
        "This condition is not tested at tick 279", "",
        ("  for (auto it = pending", "  if (par->getcurrtime() == 280) for (auto it = pending")),
    "flag is never set": (
        "`bool found = false;`", "::serve",
        ("  report(false, ok,", "  bool found = false;\n  report(false, found,")),
    "reply with the type of a request": (
        "of type CREATE", "id, CREATE",
        ("send(from, id, REPLY", "if (par->getcurrtime() < 103) send(from, id, CREATE")),
    "repair is never called": (
        "sends a copy, but nothing calls it", "",
        ("  stabilizationProtocol();", "")),
}  # fmt: skip


@pytest.mark.slow
@pytest.mark.release
@pytest.mark.parametrize("mistake", IN_MP1)
def test_advice_names_the_faulty_branch_of_an_mp1(tmp_path: Path, mistake: str) -> None:
    words, line, *changes = IN_MP1[mistake]
    cause = advice(folder := mp1(tmp_path, FIXED, *changes))
    assert words in cause.finding
    assert_heading(cause, folder, "MP1Node.cpp", line)


@pytest.mark.slow
@pytest.mark.parametrize("mistake", IN_MP2)
def test_advice_names_the_faulty_branch_of_a_store(tmp_path: Path, mistake: str) -> None:
    words, line, (old, new) = IN_MP2[mistake]
    cause = advice(folder := edited(tmp_path / "mp2", old=old, new=new))
    assert words in cause.finding
    assert_heading(cause, folder, "MP2Node.cpp", line)


@pytest.mark.release
@pytest.mark.slow
def test_advice_stays_if_the_probes_do_not_compile(tmp_path: Path) -> None:
    clash = "const int TFAIL", "int ringscope_record;\nconst int TFAIL"
    cause = advice(mp1(tmp_path, FIXED, clash, ("> TREMOVE", "< -TREMOVE")))
    assert (cause.id, cause.place, cause.function) == ("not-timed-out", "", "nodeLoopOps")


def test_parser_nests_statements_like_the_compiler() -> None:
    text = """
        #define OPEN {
        enum Kind { A, B };
        struct Node : Base { int size() const { return 1; } int table[2] = {1, 2}; };
        Node::Node() : first{1}, second(2) { // if (no) {
          if (a) if (b) f("};"); else g([] { return 1; });
          switch (kind) { case Kind::A: break; default: do x++; while (x < 3); }
        }
    """
    size, constructor = parse_functions("a.cpp", text)
    assert (size.function, constructor.function) == ("size", "Node")
    assert [(len([*s.ancestors()]), s.kind, s.line) for s in constructor.walk()] == [
        (0, "block", 5),
        (1, "if", 6), (2, "if", 6), (3, "simple", 6), (3, "simple", 6),
        (1, "switch", 7), (2, "block", 7),
        (3, "label", 7), (3, "jump", 7), (3, "label", 7), (3, "loop", 7), (4, "simple", 7),
    ]  # fmt: skip


@pytest.mark.parametrize(
    ("condition", "tests", "values"),
    [
        ("a->b < c && (d || e != 3)", 3, 3),
        ("p == NULL", 1, 1),
        ("flags & mask == mask", 1, 0),
        ("static_cast<int>(a) > b", 1, 0),
        ("a && b ? c : d", 1, 0),
        ("Node *found = find()", 0, 0),
    ],
)
def test_probes_wrap_only_expressions_whose_meaning_is_preserved(
    condition: str, tests: int, values: int
) -> None:
    sources = NodeSources("a.cpp", {"a.cpp": f"void f() {{\n if ({condition}) g();\n}}"})
    text = Instrumented(sources, ["a.cpp"]).sources.modules["a.cpp"]
    assert (text.count("ringscope_test"), text.count("ringscope_value")) == (tests, values)
    assert text.partition("#line 1\n")[2].count("\n") == 2


@pytest.mark.parametrize(
    "text", ["void f() { if (", "void f() { else }", "}}) int f() { do", "f(){)}"]
)
def test_broken_code_is_parsed_without_an_error(text: str) -> None:
    assert len(parse_functions("a.cpp", text)) == 1

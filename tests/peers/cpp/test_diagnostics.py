"""The output of compilers and linkers becomes errors and warnings at the student's lines."""

import pytest
from tests.peers.cpp.conftest import SOLUTION, line_of, sources_of

from ringscope.peers.cpp.compiler_errors import Diagnostic, build_error, errors_in
from ringscope.peers.cpp.compiler_warnings import find_missing_return, find_warnings, suspects
from ringscope.peers.cpp.location import CodeLocation
from ringscope.simulation.scenario.with_node import node_code

SOURCES = sources_of(
    {
        "src/MP1Node.cpp": "ping();\n  int   twice;\n\nhelp();",
        "src/MP1Node.h": "\nvoid ping();\nextern int shared;\nvoid help();",
        "Aside.h": "void ping(); void logNodeAdd();",
        "Log.h": "\nclass Log {\nvoid logReadFail(int);\n};",
    }
)
IN_LIBRARY = "/usr/include/algo.h:9:1: error: no match\n"


def test_each_line_gets_its_first_error_with_a_quote_of_the_code():
    printed = "MP1Node.cpp:2:1: error: no `a'\nMP1Node.cpp:2:5: error: b\nMP1Node.cpp:3: error: c"
    assert errors_in(printed, SOURCES) == [
        ("src/MP1Node.cpp", 2, "error", "no 'a', in `int twice;`."),
        ("src/MP1Node.cpp", 3, "error", "c."),
    ]


@pytest.mark.parametrize(
    ("printed", "lines"),
    [
        (
            f"Log.h:1: required from here\nLog.h:2: required from here\n{IN_LIBRARY}",
            [2],
        ),
        (f"{IN_LIBRARY}MP1Node.cpp:4:1: note: requested here", [4]),
        (f"In file included from MP1Node.cpp:1:\n{IN_LIBRARY}", [1]),
        (f"MP1Node.cpp:1: error: a\nMP1Node.cpp:2: note: b\n{IN_LIBRARY}", [1]),
        (f"MP1Node.cpp:1: error: a\nMP1Node.cpp:2: required from here\n{IN_LIBRARY}", [1, 2]),
        (f"MP1Node.cpp:1: required from here\n{IN_LIBRARY * 2}MP1Node.cpp:4: note: b", [1, 4]),
        (IN_LIBRARY, []),
    ],
)
def test_an_error_in_a_library_is_shown_at_the_line_that_caused_it(printed, lines):
    assert [error.line for error in errors_in(printed, SOURCES)] == lines


@pytest.mark.parametrize(
    ("message", "advice"),
    [
        ("no set\nnote: did you forget to '#include <set>'?", "; add #include <set>"),
        ("no set\n 1 | #include <set>", None),
        ("array type 'char[6]' is not assignable", "std::array"),
        ("../secret.h: No such file or directory", "include a copy"),
        ("near.h: No such file or directory", None),
    ],
)
def test_common_errors_get_a_suggested_fix(message, advice):
    [error] = errors_in(f"MP1Node.cpp:3:1: error: {message}", SOURCES)
    assert advice in error.text if advice else ";" not in error.text


@pytest.mark.parametrize(
    ("count", "rest"), [(20, []), (21, ["… and 1 more"]), (23, ["… and 3 more"])]
)
def test_the_message_of_a_build_lists_twenty_errors(count, rest):
    printed = "".join(f"Log.h:{line}: error: bad\n" for line in range(10, 10 + count))
    error = build_error("mine", printed, SOURCES)
    assert str(error).split("\n") == [f"Log.h:{line}: bad." for line in range(10, 30)] + rest
    assert (error.name, len(error.errors)) == ("mine", count)


def undefined(symbol):
    return f"undefined reference to `{symbol}'"


@pytest.mark.parametrize(
    ("printed", "where", "words", "is_refusal"),
    [
        (undefined("MP1Node::ping[abi:cxx11](int)"), "src/MP1Node.h:2", "ping is declared", False),
        (f"MP1Node.cpp:4: {undefined('help()')}", "src/MP1Node.cpp:4", "never defined", False),
        (undefined("nowhere()"), "", "mine: nowhere is declared", False),
        (undefined("Log::flush()"), "", "uses Log::flush", True),
        (undefined("_shared"), "", "uses _shared", True),
        (undefined("logNodeAdd()"), "", "uses logNodeAdd", True),
        ("duplicate symbol '_twice' in:", "src/MP1Node.cpp:2", "twice is defined in two", False),
        ("Log.h:1: multiple definition of `twice'", "Log.h:1", "in two files", False),
        ("ld: odd", "", "mine cannot be built: ld: odd", False),
        (IN_LIBRARY, "", "mine: no match", False),
        ("glue.cpp:5: error: no recvLoop\nLog.h:2: note: here", "", "(no recvLoop)", True),
        ("Log.h:1: error: a\nglue.cpp:5: error: b", "Log.h:1", "a.", False),
        ("glue.cpp:5: error: matches 'void Log::logReadFail", "Log.h:3", "arguments for", True),
        ("glue.cpp:5: error: definition of 'logX' does not match", "Log.h:2", "lacks logX", True),
    ],
)
def test_a_failed_build_blames_a_line_or_the_driver(printed, where, words, is_refusal):
    error = build_error("mine", printed, SOURCES)
    assert "".join(f"{found.file}:{found.line}" for found in error.errors) == where
    assert words in str(error)
    assert bool(error._refusal) == is_refusal


def test_a_diagnostic_without_a_line_is_only_its_text():
    assert str(Diagnostic("Makefile", 0, "error", "Bad.")) == "Bad."


def test_warnings_about_the_students_files_are_split_into_hazards_and_typos():
    printed = """MP1Node.cpp:9:1: warning: unset [-Wuninitialized]
MP1Node.cpp:4:1: warning: no return [-Wreturn-type]
MP1Node.cpp:4:2: warning: no return [-Wreturn-type]
Log.h:1:1: warning: no return [-Wreturn-type]
MP1Node.cpp:5:1: warning: around assignment [-Wparentheses]
MP1Node.cpp:6:1: warning: around '&&' [-Wparentheses]
MP1Node.cpp:7:1: warning: unused [-Wunused-variable]
MP1Node.h:8:1: warning: falls through [-Wimplicit-fallthrough=]"""
    hazards, typos = find_warnings(printed, SOURCES.modules)
    assert [warning[:3] for warning in hazards] == [
        ("src/MP1Node.cpp", 4, "return-type"),
        ("src/MP1Node.cpp", 9, "uninitialized"),
    ]
    assert [warning[1:3] for warning in typos] == [(5, "parentheses"), (8, "implicit-fallthrough")]


METHODS = {
    "A.cpp": """int outside() {}
string A::name() {}
int A::count() {}
string A::spare() {}
void A::run() { x = name(); if (this->count()) spare(); /* y = spare() */ }
void A::idle() {}"""
}


def lacks_return(line):
    return Diagnostic("A.cpp", line, "return-type", "")


def test_a_missing_return_is_a_suspect_only_if_its_result_is_used():
    warnings = [Diagnostic("A.cpp", 6, "empty-body", ""), *map(lacks_return, (1, 2, 3, 4))]
    assert [warning.line for warning in suspects(warnings, METHODS)] == [2, 3, 6]


@pytest.mark.parametrize(
    ("warning", "stack", "expected"),
    [
        (lacks_return(2), [(5, "run")], ("A.cpp", 2, "name")),
        (lacks_return(2)._replace(kind="uninitialized"), [(5, "run")], None),
        (lacks_return(3), [(5, "run")], None),
        (lacks_return(2), [(6, "idle")], None),
        (lacks_return(2), [(2, "name"), (5, "run")], None),
    ],
)
def test_a_crash_is_blamed_on_a_finished_method_that_returned_no_object(warning, stack, expected):
    frames = [CodeLocation("A.cpp", *frame) for frame in stack]
    assert find_missing_return(METHODS, [warning], frames) == expected


def test_macos_linker_error_names_the_undefined_method() -> None:
    printed = (
        'Undefined symbols for architecture arm64:\n  "MP2Node::count(int, bool)", referenced from:'
    )
    where = f"MP2Node.h:{line_of(SOLUTION, 'void count', 'MP2Node.h')}"
    explained = str(build_error("mine", printed, node_code(SOLUTION).sources))
    assert explained.startswith(f"{where}: MP2Node::count is declared")

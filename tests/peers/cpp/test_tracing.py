"""A copy of a solution gets probes, whose events are read from a trace file."""

import re
import struct

import pytest
from tests.peers.cpp.conftest import sources_of

from ringscope.peers.cpp.tracing import Instrumented, create_trace


def in_function(code):
    return f"void A::run() {{{code}}}"


def instrument(code):
    return Instrumented(sources_of({"src/A.cpp": in_function(code)}), ["src/A.cpp"])


def probed(code):
    """Return the instrumented `code` without spaces, with `R`, `T` and `V` for its probes."""
    text = instrument(code).sources.modules["src/A.cpp"].partition("{")[2][:-1].replace(" ", "")
    text = re.sub(r"ringscope_record\(\d+,0\)", "R", text)
    text = re.sub(r"ringscope_test\(\d+,\(", "T[", text).replace(")?true:false)", "]")
    return re.sub(r"ringscope_value\(\d+,\((.*?)\)\)", r"V[\1]", text)


@pytest.mark.parametrize(
    ("code", "expected"),
    [
        ("a; b;", "R;a;R;b;"),
        ("if (a) b; else c;", "R;if(T[a]){R;b;}else{R;c;}"),
        ("switch (a) { case 1: b; }", "R;switch(a){R;case1:R;b;}"),
        ("if (a < b && c) {}", "R;if(T[V[a]<V[b]]&&T[c]){R;}"),
        ("if ( (a || b) && c) {}", "R;if((T[a]||T[b])&&T[c]){R;}"),
        ("if (p->a != NULL) {}", "R;if(T[V[p->a]!=NULL]){R;}"),
        ("if (f(a < b, c && d)) {}", "R;if(T[f(a<b,c&&d)]){R;}"),
        ("if (a && b ? c : d) {}", "R;if(T[a&&b?c:d]){R;}"),
        ("if (a < b ? c : d) {}", "R;if(T[a<b?c:d]){R;}"),
        ("if (a & b == c) {}", "R;if(T[a&b==c]){R;}"),
        ("if (a < b == c) {}", "R;if(T[a<b==c]){R;}"),
        ("if (Node *a = b) {}", "R;if(Node*a=b){R;}"),
        ("if constexpr (a) {}", "R;ifconstexpr(a){R;}"),
    ],
)
def test_probes_are_added_only_where_they_keep_the_meaning(code, expected):
    assert probed(code) == f"R;{expected}"


def test_instrumented_copy_keeps_its_lines_and_has_the_probes_next_to_the_main_file():
    copy = instrument("a;")
    assert set(copy.sources.modules) == {
        "src/A.cpp",
        "src/ringscope_probe.h",
        "src/ringscope_probe.cpp",
    }
    assert "\n#line 1\nvoid A::run" in copy.sources.modules["src/A.cpp"]
    assert [statement.kind for statement in copy.statements] == ["block", "simple"]


def write_trace(path, probes, capacity):
    header = struct.pack("iiiiiq", 0, 0, 0, 0, capacity, len(probes))
    path.write_bytes(header + b"".join(struct.pack("idii", n, 0.5, 7, 2) for n in probes))
    return path


def test_events_of_a_trace_name_their_probes(tmp_path):
    events = instrument("if (a /* why */ <\n b) {}").read_trace(
        write_trace(tmp_path / "trace", range(6), capacity=6)
    )
    assert [event.probe.text for event in events] == ["", "", "a < b", "a", "b", ""]
    assert {event[1:] for event in events} == {(0.5, 7, 2)}


@pytest.mark.parametrize(("probes", "capacity"), [([0, 1], 1), ([0, 2], 9), ([-1], 9)])
def test_a_trace_that_overflowed_or_was_overwritten_is_not_used(tmp_path, probes, capacity):
    assert instrument("a;").read_trace(write_trace(tmp_path / "trace", probes, capacity)) is None


def test_a_new_trace_is_empty_and_has_room_for_its_capacity(tmp_path):
    path = tmp_path / "trace"
    create_trace(path, 3, range(10, 20), only_messages=True)
    with path.open("rb") as file:
        *selection, capacity, _ = struct.unpack("iiiiiq", file.read(32))
    assert selection == [3, 10, 20, 1]
    assert path.stat().st_size == 32 + capacity * struct.calcsize("idii")
    assert instrument("a;").read_trace(path) == []

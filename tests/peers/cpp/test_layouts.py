"""The bytes of a message are decoded with the structs in the debug information."""

import struct
from subprocess import CompletedProcess
from unittest.mock import Mock

import pytest
from tests.peers.cpp.conftest import sources_of

from ringscope.peers.cpp import cache, layouts
from ringscope.peers.cpp.compiler import Compiler
from ringscope.peers.cpp.jobs import CompilerError
from ringscope.peers.cpp.layouts import Layout, message_layouts, read_message

CHAR = Layout("signed", "char", 1)
SHORT = Layout("signed", "short", 2)


def array(element, length):
    return Layout("array", "", length * element.size, [("", 0, element)])


@pytest.mark.parametrize(
    ("layout", "data", "shown"),
    [
        (SHORT, b"\xfe\xff", "-2"),
        (Layout("unsigned", "", 2), b"\xfe\xff", "65534"),
        (Layout("enum", "", 1, constants={1: "PING"}), b"\2", "2"),
        (Layout("float", "", 4), struct.pack("<f", 0.5), "0.5"),
        (Layout("float", "", 8), struct.pack("<d", 2.5), "2.5"),
        (Layout("float", "", 2), b"\1\2", "01 02"),
        (Layout("pointer", "", 8), bytes(8), "null"),
        (Layout("pointer", "", 8), b"\1" * 8, "a pointer"),
        (Layout("unknown", "vector", 1), b"\1", "a vector"),
        (Layout("unknown", "", 1), b"\1", "01"),
        (Layout("record", "Address", 6), struct.pack("<ih", 3, 7), "3:7"),
        (Layout("record", "Address", 2, [("a", 0, CHAR), ("b", 1, CHAR)]), b"\1\2", "{a=1, b=2}"),
        (Layout("record", "Other", 6, [("a", 0, CHAR)]), bytes(6), "{a=0}"),
        (array(SHORT, 2), b"\1\0\2\0", "[1, 2]"),
        (array(SHORT, 12), bytes(24), f"[{'0, ' * 11}0]"),
        (array(SHORT, 13), bytes(26), f"[{'0, ' * 12}…]"),
        (array(CHAR, 96), bytes(96), f"{'00 ' * 95}00"),
        (array(CHAR, 97), bytes(97), f"{'00 ' * 96}…"),
    ],
)
def test_a_field_is_shown_according_to_its_type(layout, data, shown):
    message = Layout("record", "Ping", len(data) + 1, [("field", 1, layout)])
    assert read_message(b"\x09" + data, [message], "") == {"field": shown}


@pytest.mark.parametrize(
    ("sizes", "payload", "fields"),
    [
        ({"A": 1}, b"\1\2", {"A": "1", "bytes": "02"}),
        ({"A": 3}, b"\1\2", {"bytes": "01 02"}),
        ({"A": 1, "B": 3}, b"\1\2", {"bytes": "01 02"}),
        ({"A": 1, "B": 2}, b"\1\2", {"B": "1"}),
        ({"MessageHdr": 1, "B": 1}, b"\1", {"MessageHdr": "1"}),
    ],
)
def test_a_struct_is_used_if_it_fits_or_is_the_shared_header(sizes, payload, fields):
    structs = [Layout("record", name, size, [(name, 0, CHAR)]) for name, size in sizes.items()]
    assert read_message(payload, structs, "") == fields


#: Each row has the depth, the tag and the attributes of an entry. Its offset is its index.
ENTRIES = [
    (0, "compile_unit", {}),
    (1, "enumeration_type", {"name": "Kinds", "byte_size": 4}),
    (2, "enumerator", {"name": "PING", "const_value": 0}),
    (2, "enumerator", {"name": "ACK", "const_value": 1}),
    (1, "base_type", {"name": "unsigned short", "byte_size": 2}),
    (1, "base_type", {"name": "double", "byte_size": 8}),
    (1, "base_type", {"name": "int", "byte_size": 4}),
    (1, "const_type", {"type": 6}),
    (1, "pointer_type", {"type": 6}),
    (1, "array_type", {"type": 4}),
    (2, "subrange_type", {"upper_bound": 1}),
    (2, "subrange_type", {"count": 3}),
    (1, "namespace", {"name": "std"}),
    (2, "class_type", {"name": "vector<int>", "byte_size": 24}),
    (3, "member", {"name": "kind", "type": 1, "data_member_location": 0}),
    (1, "structure_type", {"byte_size": 8}),
    (2, "member", {"name": "kind", "type": 1, "data_member_location": 0}),
    (2, "member", {"name": "id", "type": 7, "data_member_location": 4}),
    (1, "typedef", {"name": "Header", "type": 15}),
    (1, "class_type", {"name": "Ping", "byte_size": 80}),
    (2, "member", {"name": "head", "type": 18, "data_member_location": 0}),
    (2, "inheritance", {"type": 15, "data_member_location": 8}),
    (2, "member", {"name": "time", "type": 5, "data_member_location": 16}),
    (2, "member", {"name": "next", "type": 8, "data_member_location": 24}),
    (2, "member", {"name": "ports", "type": 9, "data_member_location": 32}),
    (2, "member", {"name": "list", "type": 13, "data_member_location": 48}),
    (2, "member", {"name": "bit", "type": 6, "data_member_location": 72, "bit_size": 1}),
    (2, "member", {"name": "static", "type": 6}),
    (1, "structure_type", {"name": "Entry", "byte_size": 4}),
    (2, "member", {"name": "id", "type": 6, "data_member_location": 0}),
]


def as_readelf():
    for offset, (depth, tag, attributes) in enumerate(ENTRIES):
        yield f" <{depth}><{offset:x}>: Abbrev Number: 1 (DW_TAG_{tag})"
        for name, value in attributes.items():
            yield f"    <ff>   DW_AT_{name} : {f'<{value:#x}>' if name == 'type' else value}"


def as_dwarfdump():
    for offset, (depth, tag, attributes) in enumerate(ENTRIES):
        yield f"{offset:#010x}: {'  ' * depth}DW_TAG_{tag}"
        for name, value in attributes.items():
            yield f"    DW_AT_{name}\t({f'"{value}"' if name == 'name' else f'{value:#x}'})"


@pytest.fixture(params=[as_readelf, as_dwarfdump])
def compile_unit(request, tmp_path, monkeypatch):
    """The call that would compile a file. The result has the debug information `ENTRIES`."""
    isolation = Mock()
    isolation.run.return_value = CompletedProcess([], 0, "\n".join(request.param()).encode())
    monkeypatch.setenv(cache.CACHE_VARIABLE, str(tmp_path))
    monkeypatch.setattr(layouts, "cpp_isolation", lambda: isolation)
    monkeypatch.setattr(layouts, "find_compiler", lambda: Compiler(["cc"], ""))
    monkeypatch.setattr(layouts, "run_jobs", Mock())
    return layouts.run_jobs


def structs_with(*kinds):
    return message_layouts(sources_of({"A.cpp": ""}), "A.cpp", [], kinds)


def test_structs_that_begin_with_the_kind_are_read_once_with_their_fields(compile_unit):
    kind = Layout("enum", "Kinds", 4, constants={0: "PING", 1: "ACK"})
    number = Layout("signed", "int", 4)
    header = Layout("record", "Header", 8, [("kind", 0, kind), ("id", 4, number)])
    fields = [
        ("head", 0, header),
        ("kind", 8, kind),
        ("id", 12, number),
        ("time", 16, Layout("float", "double", 8)),
        ("next", 24, Layout("pointer", "", 8)),
        ("ports", 32, array(Layout("unsigned", "unsigned short", 2), 6)),
        ("list", 48, Layout("unknown", "vector", 24)),
    ]
    for _ in range(2):
        assert structs_with("PING", "ACK") == [header, Layout("record", "Ping", 80, fields)]
    assert compile_unit.call_count == 1


def test_no_struct_is_a_message_without_all_kinds_or_after_a_compiler_error(compile_unit):
    assert structs_with() == structs_with("PING", "OTHER") == []
    compile_unit.side_effect = CompilerError
    assert structs_with("PING") == []


KIND = "kind", 0, Layout("enum", "MsgTypes", 4, constants={1: "PING"})


SHAPES = [
    Layout("record", "MessageHdr", 4, [KIND]),
    *(
        Layout("record", name, 8, [KIND, (name.lower(), 4, Layout("signed", "int", 4))])
        for name in ("Ping", "Ack")
    ),
]


@pytest.mark.parametrize(
    ("size", "sender", "shapes", "fields"),
    [
        (8, "Ack reply;", SHAPES, {"kind": "PING", "ack": "7"}),
        (8, "", SHAPES, {"kind": "PING", "bytes": "07 00 00 00"}),
        (6, "Ack reply;", SHAPES, {"kind": "PING", "bytes": "07 00"}),
        (6, "", [], {"bytes": "01 00 00 00 07 00"}),
    ],
)
def test_bytes_are_shown_where_no_structure_is_certain(size, sender, shapes, fields) -> None:
    assert read_message(bytes([1, 0, 0, 0, 7, 0, 0, 0])[:size], shapes, sender) == fields

"""Decode the fields of a binary message, using the structs in the solution's debug information.

`ENsend` receives only bytes, so the type of a message has to be guessed. A struct matches if its
first field is the enum of message kinds, and its size equals that of the message. If there is no
unique match, at most the header that all messages share is decoded.
"""

import re
import shutil
import struct
from collections.abc import Collection, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from math import prod
from pathlib import Path
from typing import Literal

import msgspec

from ringscope.peers.cpp import cache
from ringscope.peers.cpp.build import DRIVER, include_flags, variable_flags
from ringscope.peers.cpp.compiler import find_compiler, tool_environment
from ringscope.peers.cpp.folder import included
from ringscope.peers.cpp.jobs import CompilerError, Job, run_jobs
from ringscope.peers.cpp.sandbox import cpp_isolation
from ringscope.peers.python.loading.sources import NodeSources
from ringscope.support.scratch import ScratchFolder

#: These match the start of an entry, and an attribute, in the output of `readelf` or `dwarfdump`.
_ENTRY = re.compile(r" <(\d+)><(\w+)>: .*DW_TAG_(\w+)|0x(\w+): ( *)DW_TAG_(\w+)")
_ATTRIBUTE = re.compile(r"\s+(?:<\w+>\s+)?DW_AT_(\w+)\s*[:(]\s*(?:\(indirect[^)]*\): )?(.*)")
_RECORDS = ("structure_type", "class_type")
#: The maximum number of raw bytes, and of array elements, to show.
_BYTES = 96
_ELEMENTS = 12


class Layout(msgspec.Struct, frozen=True):
    """The memory layout of a C++ type of `size` bytes.

    Attributes:
        parts: `(name, offset, layout)` for each field. An array has one unnamed part, its element.
        constants: For an enum, its names by value.
    """

    kind: Literal["signed", "unsigned", "float", "pointer", "enum", "record", "array", "unknown"]
    name: str = ""
    size: int = 0
    parts: list[tuple[str, int, "Layout"]] = []
    constants: dict[int, str] = {}


@dataclass
class _Entry:
    tag: str
    is_outside_std: bool
    values: dict[str, str] = field(default_factory=dict)
    children: list["_Entry"] = field(default_factory=list)

    @property
    def name(self) -> str:
        return self.values.get("name", "").strip('")')

    def number(self, name: str, base: int = 0) -> int | None:
        found = re.match(r"<?(-?(?:0x[0-9a-f]+|\d+))", self.values.get(name, ""))
        return int(found[1], base) if found else None


#: Created on import, because msgspec crashes if two threads first decode a class at the same time.
_decode_layouts = msgspec.json.Decoder(list[Layout]).decode


def message_layouts(
    sources: NodeSources, unit: str, flags: Sequence[str], kinds: Collection[str]
) -> list[Layout]:
    """Return the layouts of the structs in the source file `unit` that may be messages.

    A struct qualifies if its first field is an enum with all the message names in `kinds`. Unless
    the result is cached, the file is compiled again with full debug information. Returns an empty
    list if that fails.
    """
    compiler = find_compiler()
    texts = sources.modules
    source_files = sorted((path, texts[path]) for path in included(unit, texts, texts.__getitem__))
    inputs = "layouts", compiler, flags, source_files, sorted(kinds)
    if known := cache.recall(*inputs):
        return _decode_layouts(known)
    words = [*flags, *variable_flags(compiler), "-fno-eliminate-unused-debug-types"]
    words += [*include_flags(sources), *compiler.flags]
    prelude = DRIVER / "prelude.h"
    command: list[str | Path] = [*compiler.command, "-include", prelude, *words, "-c", unit]
    with suppress(OSError, CompilerError), ScratchFolder() as folder:
        sources.write(folder)
        made = folder / "types.o"
        run_jobs([Job(made, command)], folder)
        if found := _layouts_in(made, kinds):
            cache.remember(msgspec.json.encode(found).decode(), *inputs)
        return found
    return []


def _layouts_in(compiled: Path, kinds: Collection[str]) -> list[Layout]:
    """Return the structs in an object file that start with an enum containing all `kinds`."""
    entries = _entries(compiled)
    names = {
        entry.number("type"): entry.name for entry in entries.values() if entry.tag == "typedef"
    }
    records = (
        at for at, entry in entries.items() if entry.tag in _RECORDS and entry.is_outside_std
    )
    found = [_layout(entries, at, names.get(at, "")) for at in records]
    return [
        struct_type
        for struct_type in found
        if kinds and set(kinds) <= set(_first(struct_type).constants.values())
    ]


def read_message(payload: bytes, layouts: Collection[Layout], sender: str) -> dict[str, str]:
    """Decode `payload` into a text for each field. Leftover bytes go under the key "bytes", in hex.

    `sender` is the source code that sent the message. If several layouts have the right size, the
    struct that this code mentions is used.
    """
    layout = _choose_layout(len(payload), layouts, sender)
    fields = {name: _value(part, payload[at:]) for name, at, part in layout.parts}
    if layout.size < len(payload):
        fields["bytes"] = _hex(payload[layout.size :])
    return fields


def _choose_layout(size: int, layouts: Collection[Layout], sender: str) -> Layout:
    fitting = [layout for layout in layouts if layout.size == size]
    if len(fitting) > 1:
        fitting = [
            layout for layout in fitting if re.search(rf"\b{re.escape(layout.name)}\b", sender)
        ]
    if len(fitting) == 1:
        return fitting[0]
    header = min(layouts, key=lambda layout: layout.size, default=Layout("unknown"))
    is_shared = header.name == "MessageHdr" or len(layouts) == 1
    return header if is_shared and header.size <= size else Layout("unknown")


def _value(layout: Layout, data: bytes) -> str:
    data = data[: layout.size]
    number = int.from_bytes(data, "little", signed=layout.kind != "unsigned")
    match layout.kind:
        case "record" if layout.name == "Address" and len(data) == 6:
            return "{}:{}".format(*struct.unpack("<ih", data))
        case "record":
            parts = (f"{name}={_value(part, data[at:])}" for name, at, part in layout.parts)
            return f"{{{', '.join(parts)}}}"
        case "array" if _element_of(layout).size > 1:
            return _array_value(_element_of(layout), data)
        case "signed" | "unsigned" | "enum":
            return layout.constants.get(number, str(number))
        case "float" if len(data) in (4, 8):
            [real] = struct.unpack("<f" if len(data) == 4 else "<d", data)
            return f"{real:g}"
        case "pointer":
            return "a pointer" if number else "null"
        case "unknown" if layout.name:
            return f"a {layout.name}"
        case _:
            return _hex(data)


def _element_of(array: Layout) -> Layout:
    _, _, element = array.parts[0]
    return element


def _array_value(element: Layout, data: bytes) -> str:
    starts = range(0, len(data), element.size)
    shown = [_value(element, data[at:]) for at in starts[:_ELEMENTS]]
    if len(starts) > _ELEMENTS:
        shown.append("…")
    return f"[{', '.join(shown)}]"


def _hex(data: bytes) -> str:
    return data[:_BYTES].hex(" ") + (" …" if len(data) > _BYTES else "")


def _first(layout: Layout) -> Layout:
    """Return the first field of a struct, descending into nested structs."""
    while layout.kind == "record" and layout.parts:
        _, _, layout = layout.parts[0]
    return layout


def _layout(entries: dict[int, _Entry], at: int | None, name: str = "") -> Layout:
    if at not in entries:
        return Layout("unknown")
    entry = entries[at]
    name = entry.name or name
    size = entry.number("byte_size") or 0
    inner = entry.number("type")
    match entry.tag:
        case "typedef" | "const_type" | "volatile_type":
            return _layout(entries, inner, name if entry.tag == "typedef" else "")
        case "base_type":
            if "float" in name or "double" in name:
                return Layout("float", name, size)
            return Layout("unsigned" if "unsigned" in name else "signed", name, size)
        case "pointer_type" | "reference_type":
            return Layout("pointer", name, 8)
        case "enumeration_type":
            constants = {child.number("const_value") or 0: child.name for child in entry.children}
            return Layout("enum", name, size, constants=constants)
        case "array_type":
            element = _layout(entries, inner)
            length = prod(map(_length, entry.children))
            return Layout("array", name, length * element.size, [("", 0, element)])
        case tag if tag in _RECORDS and entry.is_outside_std:
            return Layout("record", name, size, list(_members(entries, entry)))
        case _:  # For example a vector, whose elements are not inside the message.
            return Layout("unknown", name.partition("<")[0], size)


def _length(dimension: _Entry) -> int:
    last = dimension.number("upper_bound")
    return dimension.number("count") or (0 if last is None else last + 1)


def _members(entries: dict[int, _Entry], record: _Entry) -> Iterator[tuple[str, int, Layout]]:
    for child in record.children:
        offset = child.number("data_member_location")
        if offset is None or "bit_size" in child.values:
            continue
        part = _layout(entries, child.number("type"))
        if child.tag == "inheritance":
            yield from ((name, offset + at, inner) for name, at, inner in part.parts)
        elif child.tag == "member":
            yield child.name or "union", offset, part


def _entries(compiled: Path) -> dict[int, _Entry]:
    """Return an object file's DWARF entries by offset, or {} if no tool can read them."""
    entries: dict[int, _Entry] = {}
    parents: list[_Entry] = []
    for line in _dump(compiled).splitlines():
        if found := _ENTRY.match(line):
            if found[1]:  # The line is from `readelf`.
                level, offset, tag = found.group(1, 2, 3)
                depth = int(level)
            else:
                offset, indentation, tag = found.group(4, 5, 6)
                depth = len(indentation) // 2
            del parents[depth:]
            is_outside_std = all(parent.name != "std" for parent in parents)
            entry = entries[int(offset, 16)] = _Entry(tag, is_outside_std)
            if parents:
                parents[-1].children.append(entry)
            parents.append(entry)
        elif parents and (found := _ATTRIBUTE.match(line)):
            parents[-1].values[found[1]] = found[2].strip()
    return entries


def _dump(compiled: Path) -> str:
    command = ["readelf", "--debug-dump=info"] if shutil.which("readelf") else ["dwarfdump"]
    with suppress(OSError):
        ran = cpp_isolation().run([*command, compiled], compiled.parent, tool_environment())
        return ran.stdout.decode(errors="replace")
    return ""

"""Responses about scenarios and served files."""

from collections.abc import Sequence
from typing import Literal

import msgspec

from ringscope.simulation.scenario.node_settings import NodeSetting
from ringscope.support.intake.recognition import FileKind

#: Where a scenario comes from:
#: - `course`: one of the course's seven scenarios.
#: - `fault`: a shipped scenario that demonstrates one kind of fault.
#: - `ours`: any other scenario that ships with Ringscope.
#: - `node`: a shipped example node.
#: - `served`: a file that was passed to `ringscope serve`.
ScenarioGroup = Literal["course", "ours", "fault", "uploaded", "node", "served"]


class ScenarioInfo(msgspec.Struct, frozen=True):
    """A scenario in the server's library.

    Attributes:
        shipped: Whether it comes with Ringscope or from a served file. If so, an upload can hide it
            but not change it.
        summary: The comment at its top, or a sentence generated from its settings.
        notes: Warnings as in `CheckedConf`. They are only set in the response to an upload.
    """

    name: str
    text: str
    shipped: bool
    summary: str
    group: ScenarioGroup
    notes: Sequence[str] = ()


class ServedFile(msgspec.Struct, frozen=True):
    """A node or scenario on the server's disk, which the server reloads whenever it is saved.

    `source` and `tests` are only set for a node that was passed to the server directly, and not as
    part of a folder of nodes.

    Attributes:
        name: The name of its scenario in the library.
        node: For a node, the `NODE` value of the last version that could be loaded.
        version: Identifies the last content that could be loaded.
        error: Why the current content cannot be loaded, or null if it can.
        source: How to refer to the code in messages, such as `my-mp2/`.
        tests: The names of the course's scenarios that grade the node.
        line: The line of this file that caused `error`, if known.
        refusal: Why Ringscope cannot simulate this C++, or "". The course's driver still grades it.
    """

    file: str
    name: str
    node: str | None
    version: str
    error: str | None
    source: str = ""
    tests: Sequence[str] = ()
    line: int | None = None
    refusal: str = ""


class ServedFileList(msgspec.Struct, frozen=True):
    """The current state of all files that the server reloads when they are saved."""

    files: Sequence[ServedFile]


class RecognizedFile(msgspec.Struct, frozen=True):
    """The kind of an uploaded file, as detected from its content, and its decoded text.

    Attributes:
        name: A valid scenario or lesson name, derived from the file name.
        text: The decoded text. It is empty for logs and archives, and if there is an `error`.
        notes: What was assumed in reading the file.
        error: Why the file could not be decoded, or null.
        has_expectations: Whether it is a scenario with an expectation, or an archive of scenarios
            that has such a scenario and no code or logs.
    """

    kind: FileKind
    name: str
    text: str = ""
    notes: Sequence[str] = ()
    error: str | None = None
    has_expectations: bool = False


class ConfProblem(msgspec.Struct, frozen=True):
    """An error in a `.conf`. `line` counts from 1, and is null if the whole file is affected."""

    line: int | None
    message: str


class CheckedConf(msgspec.Struct, frozen=True):
    """The result of checking a `.conf`: either its errors, or the run that it describes.

    Attributes:
        notes: Warnings about what was assumed in parsing, and about settings that have no effect.
            Each is the rest of a sentence that starts with the file name.
        constants: The constants of the scenario's node that a `.conf` can set.
        names: The names such as `$loss` that need a number, without `$`. Each is also a problem.
    """

    problems: Sequence[ConfProblem]
    run_id: str = ""
    peers: int = 0
    ticks: int = 0
    seed: int = 0
    notes: Sequence[str] = ()
    constants: Sequence[NodeSetting] = ()
    names: Sequence[str] = ()

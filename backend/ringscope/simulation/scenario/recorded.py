"""Load a run from a file: a `.conf`, a node's code, or a recording (`events.jsonl`).

A recording contains the scenario and seed of its run, so the run can be repeated. Injected actions
are restored too, unless the simulation rejected them. Omitting those changes only the run id.
"""

import re
from collections.abc import Iterable
from pathlib import Path
from typing import TYPE_CHECKING, NamedTuple

from ringscope.actions.line_parser import ScenarioError
from ringscope.simulation.scenario.rules import NEWEST_RULES, rules_of
from ringscope.simulation.scenario.run_id import run_to_conf
from ringscope.simulation.scenario.scenario import Scenario, find_errors, parse_scenario, read_conf
from ringscope.simulation.scenario.stored_text import as_stored
from ringscope.support.intake.decoding import read_lines
from ringscope.support.intake.files import DiskFile, head_of
from ringscope.support.intake.recognition import (
    KIND_BYTES,
    KIND_NAMES,
    FileKind,
    clean_name,
    kind_of,
)
from ringscope.support.testcases import is_node_file

if TYPE_CHECKING:
    from ringscope.peers.python.loading.code import NodeCode
    from ringscope.simulation.scenario.with_node import NodeSource

_OTHER_COMMANDS = {"log": "grade-log", "lesson": "lesson"}
_INJECTED = '"ActionApplied"'


def recorded_run(lines: Iterable[str]) -> tuple[str, str]:
    """Return the name and the `.conf` text of the run that is recorded in the JSON `lines`.

    Only the first event and the events of injected actions are used. Raises `ScenarioError` if the
    recording cannot be parsed, or needs a newer release.
    """
    import json

    events = (line for line in map(str.strip, lines) if line.startswith("{"))
    try:
        start = json.loads(next(events, ""))
        name = clean_name(re.sub(r"[/\\]", "-", start["name"]))
        rules = rules_of(start["engine"])
        actions = [json.loads(line) for line in events if _INJECTED in line]
        injected = [action["line"] for action in actions if action.get("injected")]
        conf = run_to_conf(start["scenario"], int(start["seed"]), rules, injected)
    except ScenarioError as error:
        raise ScenarioError(f"contains a scenario that was modified: {error.reason}") from None
    except (
        AttributeError,
        KeyError,
        OverflowError,
        RecursionError,
        TypeError,
        ValueError,
    ) as error:
        raise ScenarioError(
            "is not a complete recording: it must begin with RunStarted, and have one event per "
            "line; record the run again"
        ) from error
    if rules > NEWEST_RULES:
        raise ScenarioError("was recorded by a newer release of Ringscope; install that release")
    return name, as_stored(conf)


class RunText(NamedTuple):
    """The `.conf` text of a run, before it is parsed.

    Attributes:
        source: The file name to show in errors.
        kind: What the file looks like, such as "log", or None.
    """

    name: str
    text: str
    source: str
    kind: FileKind | None = None


def load_run(
    path: Path | str, node: "NodeSource | NodeCode | None" = None, *, is_by_name: bool = False
) -> Scenario:
    """Load a scenario from `path`, which may be a `.conf`, a recording or a node's code.

    If `node` is given, all peers run that code. Loading a node executes its code. Raises
    `ScenarioError` if the file cannot be read or is invalid. For `is_by_name`, see
    `parse_with_node`.
    """
    return parse_run(read_run(Path(path)), node, is_by_name=is_by_name)


def read_run(path: Path) -> RunText:
    """Read the file for `load_run`, without parsing a `.conf`."""
    is_node = is_node_file(path)
    # This does not consume the input if `path` is a pipe.
    kind = None if is_node else kind_of(head_of(DiskFile(path), KIND_BYTES))
    if is_node:
        from ringscope.simulation.scenario.with_node import node_code, scenario_of

        scenario = scenario_of(node_code(path))
        name = scenario.name
        conf = scenario.text
    elif kind == "recording":
        try:
            name, conf = recorded_run(read_lines(path))
        except ScenarioError as error:
            raise error.with_location(str(path)) from None
    else:
        name = path.stem
        conf = read_conf(path)
    source = path.name or str(path)
    if path.suffix.lower() == ".toml" and kind != "lesson" and find_errors(conf, name):
        raise ScenarioError(
            f"{source}: this is a TOML file, not a scenario; if it lists tests, use "
            f"`ringscope grade-program DIR --tests {source}`"
        )
    return RunText(name, conf, source, kind)


def parse_run(
    run: RunText, node: "NodeSource | NodeCode | None" = None, *, is_by_name: bool = False
) -> Scenario:
    """Parse the result of `read_run`. The other arguments are those of `load_run`."""
    name, conf, source, kind = run
    if node is not None:
        from ringscope.simulation.scenario.with_node import node_code, parse_with_node

        return parse_with_node(conf, name, source, node_code(node), is_by_name=is_by_name)
    try:
        return parse_scenario(conf, name, source)
    except ScenarioError:
        if kind is None or kind not in _OTHER_COMMANDS:
            raise
        advice = f"use `ringscope {_OTHER_COMMANDS[kind]}`"
        raise ScenarioError(
            f"{source}: this is {KIND_NAMES[kind]}, not a scenario; {advice}"
        ) from None

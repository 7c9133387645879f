"""Scenarios for users' nodes: a `.py` stands wherever a `.conf` may."""

import re
from os import PathLike
from textwrap import dedent
from typing import TypeAlias

from ringscope.actions.line_parser import ScenarioError
from ringscope.faults.peers import Join
from ringscope.nodes.assumptions import choose_crash
from ringscope.nodes.loading.code import NodeCode, from_class
from ringscope.nodes.loading.files import find_node, load_node
from ringscope.nodes.runaway import scale_of
from ringscope.scenario.conf_syntax import ErrorCollector, parse_entries, with_timeline, with_value
from ringscope.scenario.node_settings import _find_node_and_rules, settings_for
from ringscope.scenario.rules import NEWEST_RULES, RUN_LIMITS
from ringscope.scenario.scenario import Scenario, code_for, parse_scenario, read_conf
from ringscope.scenario.spelling import respell
from ringscope.testcases import COURSE_SCENARIOS, CPP_MAIN, Named, is_node_file, look_up, shipped
from ringscope.workloads.draws import USUAL_KEY, Draws, translated

#: A class derived from `Node`, the path of a `.py` or of a folder of C++, or a name as in `NODE`.
NodeSource: TypeAlias = type | PathLike[str] | str

_OPERATIONS = (
    "40 CREATE coffee black", "60 READ coffee", "80 UPDATE coffee white", "105 READ coffee",
    "160 READ coffee", "170 DELETE coffee",
)  # fmt: skip


def node_code(node: NodeSource | Named | NodeCode) -> NodeCode:
    """Load a node that the user of this machine names; never call it with a client's input."""
    if isinstance(node, NodeCode):
        return node
    if isinstance(node, type):
        return from_class(node)
    path, word, _ = node if isinstance(node, Named) else look_up(node)
    if is_node_file(path):
        return load_node(path)
    if word != path.name:
        raise ScenarioError(f"{word}: is no node; name a .py file, or a folder with {CPP_MAIN}")
    return find_node(word)


def scenario_of(code: NodeCode) -> Scenario:
    """Return the node's `SCENARIO`; without one, a crash and the operations that it handles."""
    text = dedent(code.scenario).strip() + "\n" if code.scenario else _default_text(code)
    return parse_with_node(text, code.name, f"SCENARIO of {code.name}", code)


def default_scenario(code: NodeCode) -> Scenario:
    """Return the scenario that the node would have without a `SCENARIO`."""
    return parse_with_node(_default_text(code), code.name, "the default scenario", code)


def course_scenarios(code: NodeCode) -> list[Scenario]:
    """Return the course's scenarios for a node: MP1 if it keeps members, MP2 if it has clients.

    Raises `ScenarioError` if neither applies.
    """
    files = shipped()
    played = [
        parse_with_node(read_conf(files[name]), name, name, code) for name in COURSE_SCENARIOS
    ]
    is_store = _is_store(code)
    is_mp1 = code.keeps_members and (played[0].capabilities.is_graded_as_both or not is_store)
    fitting = [one for one in played if (is_store if one.single_failure is None else is_mp1)]
    if not fitting:
        raise ScenarioError(
            f"the course's rules have nothing to grade in {code.name}; set self.members for MP1, "
            "or handle create, read, update and delete for MP2"
        )
    return fitting


def can_be_graded(scenario: Scenario) -> bool:
    """Return whether `course_scenarios` has any for a scenario's node, without reading them."""
    code = scenario.code
    if code is None or not scenario.capabilities.has_course_points:
        return False
    return code.keeps_members or _is_store(code)


def limit_scale(code: NodeCode, scenario: Scenario) -> int:
    """Return by how much the limits of `nodes.runaway` grow in a run of `code`; 0: it has none."""
    if not (code.has_limits and scenario.rules >= RUN_LIMITS and can_be_graded(scenario)):
        return 0
    peers = max([scenario.peers, *(one.peer for one in scenario.timeline if isinstance(one, Join))])
    return scale_of(peers, len(scenario.timeline) + scenario.keys * bool(scenario.crud_test))


def _is_store(code: NodeCode) -> bool:
    return bool(code.operations) and not code.workload


def parse_with_node(text: str, name: str, source: str, code: NodeCode) -> Scenario:
    """Return the scenario `text` with all peers running `code`, whatever node it names.

    A shipped scenario gets the operations of the node's workload in place of the store's.
    """
    if code.workload and name in shipped() and text == read_conf(shipped()[name]):
        timeline = parse_scenario(text, name, source).timeline
        text = with_timeline(text, map(str, translated(timeline, code.workload)))
    _, rules = _find_node_and_rules(text, NEWEST_RULES)
    settings = settings_for(code, rules)
    try:
        text = respell(text, complaints := ErrorCollector(source), settings)
        code = code_for(code, parse_entries(text, complaints, settings))
        text = with_value(text, "NODE", code.reference)
    except ScenarioError:
        # This raises it with the name of the file, and with all other mistakes.
        is_named = re.search(r"(?im)^\W*NODE\b", text)
        parse_scenario(text if is_named else f"{text}\nNODE: {code.reference}", name, source)
        raise
    return parse_scenario(text, name, source)


def _default_text(code: NodeCode) -> str:
    lines = [line for line in _OPERATIONS if line.split()[1].lower() in code.operations]
    key = "coffee"
    if workload := code.workload:
        key = USUAL_KEY
        draws = Draws(workload, 1)
        asked = [draws.draw(tick, None) for tick in (40, 50, 60, 70, 80, 105, 120)]
        asked.append(workload.final_read(180, key, None) or draws.draw(180, None))
        lines = [f"{one.tick} {one.text}" for one in asked]
    peers = code.assumptions.nearest_size(10)
    if victim := choose_crash(code.assumptions, peers):
        is_any_replica = code.uses_ring and not code.assumptions.reliable
        lines.append(f"100 FAIL REPLICAS 1 {key}" if is_any_replica else f"100 FAIL {victim}")
    lines.sort(key=lambda line: int(line.split()[0]))
    return f"MAX_NNB: {peers}\nTICKS: 200\n\n" + "".join(f"AT {line}\n" for line in lines)

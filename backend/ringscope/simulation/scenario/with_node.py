"""Build scenarios for a user's node, so that a `.py` file can be used wherever a `.conf` can."""

import re
from os import PathLike
from textwrap import dedent

from ringscope.actions.line_parser import ScenarioError
from ringscope.peers.python.assumptions import choose_crash
from ringscope.peers.python.loading.code import NodeCode, from_class
from ringscope.peers.python.loading.files import find_node, load_node
from ringscope.peers.python.loading.old_rules import find_versions
from ringscope.peers.python.runaway import scale_of
from ringscope.simulation.faults.peers import Join
from ringscope.simulation.scenario.conf_syntax import (
    ErrorCollector,
    parse_entries,
    with_timeline,
    with_value,
)
from ringscope.simulation.scenario.node_loading import code_for
from ringscope.simulation.scenario.node_settings import find_node_and_rules, settings_for
from ringscope.simulation.scenario.rules import NEWEST_RULES, RUN_LIMITS
from ringscope.simulation.scenario.scenario import Scenario, parse_scenario, read_conf
from ringscope.simulation.scenario.spelling import respell
from ringscope.support.testcases import (
    COURSE_SCENARIOS,
    CPP_MAIN,
    Named,
    is_node_file,
    look_up,
    shipped,
)
from ringscope.workloads.draws import USUAL_KEY, Draws, translated

#: A class derived from `Node`, the path of a `.py` or of a folder of C++, or a name as in `NODE`.
type NodeSource = type | PathLike[str] | str

_OPERATIONS = (
    "40 CREATE coffee black", "60 READ coffee", "80 UPDATE coffee white", "105 READ coffee",
    "160 READ coffee", "170 DELETE coffee",
)  # fmt: skip


def node_code(node: NodeSource | Named | NodeCode) -> NodeCode:
    """Load a node from a class, a path or a name, which executes its code.

    Call this only with input from the local user, and never with input from a remote client.
    """
    if isinstance(node, NodeCode):
        return node
    if isinstance(node, type):
        return from_class(node)
    path, word, _ = node if isinstance(node, Named) else look_up(node)
    if is_node_file(path):
        return load_node(path)
    if word != path.name:
        raise ScenarioError(
            f"{word}: is not a node; specify a .py file, or a folder that contains {CPP_MAIN}"
        )
    return find_node(word)


def scenario_of(code: NodeCode) -> Scenario:
    """Return the node's own `SCENARIO`, or `default_scenario` if it has none."""
    name, text, source = text_of(code)
    return parse_with_node(text, name, source, code)


def text_of(code: NodeCode) -> tuple[str, str, str]:
    """Return the name and the text of the node's scenario, and its source for errors."""
    text = dedent(code.scenario).strip() + "\n" if code.scenario else _default_text(code)
    return code.name, text, f"SCENARIO of {code.name}"


def default_scenario(code: NodeCode) -> Scenario:
    """Return a generated scenario for a node: a few client operations, and one crash.

    The crash is left out if the node's assumptions allow none.
    """
    return parse_with_node(_default_text(code), code.name, "the default scenario", code)


def course_scenarios(code: NodeCode) -> list[Scenario]:
    """Return the course's test scenarios that apply to a node, each set up to run that node.

    The membership tests (MP1) apply if the node keeps a member list, and the store tests (MP2) if
    it handles the store's operations. A C++ solution with a store gets only the store tests. Raises
    `ScenarioError` if no test applies.
    """
    files = shipped()
    tests = [parse_with_node(read_conf(files[name]), name, name, code) for name in COURSE_SCENARIOS]
    is_store = _is_store(code)
    is_mp1 = code.features.keeps_members and (
        tests[0].capabilities.is_graded_as_both or not is_store
    )
    fitting = []
    for test in tests:
        applies = is_store if test.single_failure is None else is_mp1
        if applies:
            fitting.append(test)
    if not fitting:
        raise ScenarioError(
            f"the course's tests have nothing to grade in {code.name}; set self.members for MP1, "
            "or write handlers for the create, read, update and delete operations for MP2"
        )
    return fitting


def can_be_graded(scenario: Scenario) -> bool:
    """Return whether any course test applies to the scenario's node, without reading the tests."""
    code = scenario.code
    if code is None or not scenario.capabilities.has_course_points:
        return False
    return code.features.keeps_members or _is_store(code)


def limit_scale(code: NodeCode, scenario: Scenario) -> int:
    """Return the factor by which the limits in `peers.python.runaway` are scaled for this run.

    The factor grows with the number of peers and operations. It is 0 if the run has no limits.
    """
    is_limited = code.has_limits and scenario.rules >= RUN_LIMITS and can_be_graded(scenario)
    if not is_limited:
        return 0
    joining = [action.peer for action in scenario.timeline if isinstance(action, Join)]
    operations = len(scenario.timeline)
    if scenario.crud_test:
        operations += scenario.keys
    return scale_of(max([scenario.peers, *joining]), operations)


def _is_store(code: NodeCode) -> bool:
    return bool(code.operations) and not code.workload


def parse_with_node(
    text: str, name: str, source: str, code: NodeCode, *, is_by_name: bool = False
) -> Scenario:
    """Parse the `.conf` `text` with all peers running `code`, replacing any `NODE` in the text.

    In a scenario that ships with Ringscope, client operations are converted to the kinds that the
    node defines, if it has its own. `source` is the file name to show in errors.

    `is_by_name` says that the user gave an example's plain name, so the rules choose its version.
    """
    if code.workload and name in shipped() and text == read_conf(shipped()[name]):
        timeline = parse_scenario(text, name, source).timeline
        text = with_timeline(text, map(str, translated(timeline, code.workload)))
    named, rules = find_node_and_rules(text, NEWEST_RULES)
    settings = settings_for(code, rules)
    complaints = ErrorCollector(source)
    try:
        text = respell(text, complaints, settings)
        code = code_for(code, parse_entries(text, complaints, settings))
        text = with_value(text, "NODE", code.reference)
    except ScenarioError:
        # Parsing the whole text raises a better error, with the file name and all other errors.
        is_named = re.search(r"(?im)^\W*NODE\b", text)
        parse_scenario(text if is_named else f"{text}\nNODE: {code.reference}", name, source)
        raise
    scenario = parse_scenario(text, name, source)
    return with_version_of_rules(scenario, named, is_by_name=is_by_name)


def with_version_of_rules(scenario: Scenario, named: str | None, *, is_by_name: bool) -> Scenario:
    """Let the rules choose the version of a node that has just been put into `scenario`.

    This applies to a class, and to an example if `is_by_name`. A user's file is always run as it
    is. `named` is the former value of `NODE`. If it is this very version, the version stays, so
    that a stored run keeps its id.
    """
    code = scenario.code
    if code is None or named == code.reference:
        return scenario
    is_users_file = code.sources and not is_by_name
    if is_users_file:
        return scenario
    return scenario._with_versions(find_versions(code))


def _default_text(code: NodeCode) -> str:
    lines = [line for line in _OPERATIONS if line.split()[1].lower() in code.operations]
    key = "coffee"
    if workload := code.workload:
        key = USUAL_KEY
        draws = Draws(workload, 1)
        requests = [draws.draw(tick, None) for tick in (40, 50, 60, 70, 80, 105, 120)]
        requests.append(workload.final_read(180, key, None) or draws.draw(180, None))
        lines = [f"{action.tick} {action.text}" for action in requests]
    peers = code.assumptions.nearest_size(10)
    if victim := choose_crash(code.assumptions, peers):
        is_any_replica = code.features.uses_ring and not code.assumptions.reliable
        lines.append(f"100 FAIL REPLICAS 1 {key}" if is_any_replica else f"100 FAIL {victim}")
    lines.sort(key=lambda line: int(line.split()[0]))
    return f"MAX_NNB: {peers}\nTICKS: 200\n\n" + "".join(f"AT {line}\n" for line in lines)

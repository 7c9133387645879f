"""What a user's code supports, and which settings and scenarios fit it, follows from the code."""

from types import SimpleNamespace

import pytest

from ringscope.simulation.scenario import ScenarioError
from ringscope.simulation.scenario.course_driver import course_conf, course_timeline
from ringscope.simulation.scenario.node_capabilities import node_capabilities
from ringscope.simulation.scenario.node_settings import NodeSetting, node_settings
from ringscope.simulation.scenario.with_node import (
    can_be_graded,
    course_scenarios,
    default_scenario,
    limit_scale,
    node_code,
    parse_with_node,
    scenario_of,
)
from simulation.scripted_cpp import UnbuiltCode
from simulation.tiny_runs import conf, new_node, tiny

KEEPS_LIST = "def start(self):\n    self.members = {self.id}\n"
USES_LIST = "def tick(self):\n    self.count = len(self.members)\n"
USES_DISK = "def start(self):\n    self.disk['up'] = 1\n"
READS = "def read(self, client, key):\n    self.reply(client, 1)\n"
CREATES = "def create(self, client, key, value):\n    self.reply(client)\n"
USES_RING = "def read(self, client, key):\n    self.reply(client, self.replicas(key))\n"
WORKLOAD = "workload = 'lin-kv'\n" + READS
LAYOUT = "ring = rs.RingLayout(size=8, peer=lambda peer: peer, key=len)\n"

OF_LISTS = ["completeness", "accuracy", "agreement"]
OF_PROTOCOL = {"FANOUT", "T_FAIL", "T_CLEANUP"}
MP1_TESTS = {"singlefailure", "multifailure", "msgdropsinglefailure"}
MP2_TESTS = {"create", "read", "update", "delete"}


def offered(body, *lines):
    return tiny(*lines, code=new_node(body)).capabilities


@pytest.mark.parametrize(
    ("body", "properties"),
    [
        ("pass", []),
        (KEEPS_LIST, OF_LISTS),
        (READS, ["progress", "convergence"]),
        (READS + CREATES, ["consistency", "progress"]),
        (WORKLOAD, ["consistency", "progress"]),
        ("properties = 'accuracy'\n" + KEEPS_LIST, ["accuracy"]),
    ],
)
def test_the_properties_of_a_node_follow_from_its_handlers_unless_it_lists_them(body, properties):
    capabilities = offered(body)
    assert list(capabilities.properties) == properties
    assert list(capabilities.listed_properties) == (properties if "properties" in body else [])


@pytest.mark.parametrize(
    ("body", "lines", "membership", "has_lists"),
    [
        ("pass", [], "NODE", False),
        ("pass", ["MEMBERSHIP: ALL_TO_ALL"], "ALL_TO_ALL", True),
        (KEEPS_LIST + USES_LIST, [], "NODE", True),
        (USES_LIST, [], "GOSSIP", True),
    ],
)
def test_a_built_in_protocol_runs_only_for_a_node_that_reads_a_list_it_does_not_keep(
    body, lines, membership, has_lists
):
    scenario = tiny(*lines, code=new_node(body))
    assert (scenario.membership, scenario.capabilities.has_member_lists) == (membership, has_lists)


@pytest.mark.parametrize(
    ("body", "read"),
    [
        ("pass", set()),
        (USES_LIST, OF_PROTOCOL),
        (USES_DISK, {"KEEP"}),
        (READS, {"OPERATION_TIMEOUT"}),
        (CREATES, {"OPERATION_TIMEOUT", "KEYS"}),
        (USES_RING, {*OF_PROTOCOL, "OPERATION_TIMEOUT", "REPLICAS", "VIRTUAL_NODES"}),
        (LAYOUT + USES_RING, {*OF_PROTOCOL, "OPERATION_TIMEOUT", "REPLICAS"}),
        ("READ_QUORUM = 2\ndef start(self):\n    self.need = self.READ_QUORUM", {"READ_QUORUM"}),
    ],
)
def test_a_setting_counts_as_read_if_the_node_or_ringscope_uses_it(body, read):
    of_store = {"REPLICAS", "VIRTUAL_NODES", "READ_QUORUM", "WRITE_QUORUM", "KEYS"}
    names = {*OF_PROTOCOL, *of_store, "OPERATION_TIMEOUT", "KEEP"}
    assert names - offered(body).unread.keys() == read


@pytest.mark.parametrize(
    ("body", "lines", "values"),
    [
        (LAYOUT, [], (1, 1, 1)),
        (LAYOUT, ["REPLICAS: 2"], (2, 1, 1)),
        (LAYOUT + USES_RING, [], (3, 2, 2)),
    ],
)
def test_a_layout_without_replication_has_one_replica_by_default(body, lines, values):
    scenario = tiny(*lines, code=new_node(body))
    assert (scenario.replicas, scenario.read_quorum, scenario.write_quorum) == values
    assert scenario.placement.positions is scenario.code.positions


@pytest.mark.parametrize(("rules", "is_strict"), [(10, False), (11, True)])
def test_recovery_is_strict_from_rules_11_except_for_cpp(rules, is_strict):
    assert offered("pass", f"RULES: {rules}").recovery.is_strict == is_strict
    assert not tiny(f"RULES: {rules}", code=UnbuiltCode("MP1")).capabilities.recovery.is_strict


def test_a_python_node_can_crash_and_be_interrupted_but_not_be_copied():
    node = offered(USES_DISK + WORKLOAD)
    true = {name for name, value in node._asdict().items() if value is True}
    assert true == {
        "interprets_values", "uses_disk", "relies_on_disk", "may_crash", "needs_fault_free_period",
        "shows_variables", "has_steps", "is_graded_as_both", "has_course_points",
    }  # fmt: skip


@pytest.mark.parametrize("has_store", [True, False])
def test_cpp_is_remote_and_only_its_store_may_borrow_member_lists(has_store):
    cpp = tiny(code=UnbuiltCode(*["MP1", "MP2"][: 1 + has_store])).capabilities
    of_store = ["replicas", "consistency", "progress"] if has_store else []
    assert (cpp.kind, cpp.properties, cpp.missing_code) == ("C++", of_store + OF_LISTS, "")
    assert (cpp.may_borrow_lists, "KEEP" not in cpp.unread) == (has_store, has_store)
    assert (cpp.is_remote, cpp.writes_log, cpp.reads_clock) == (True, True, True)
    assert (cpp.interprets_values, cpp.shows_variables) == (False, False)


@pytest.mark.parametrize(
    ("facts", "rules", "properties"),
    [
        ({}, 10, ["progress", *OF_LISTS]),
        ({}, 9, ["progress", *OF_LISTS]),
        ({"checks_lists": False}, 10, ["progress"]),
        ({"checks_lists": False, "why_lists_unchecked": "why"}, 10, ["progress", "completeness"]),
        ({"pace": SimpleNamespace(settled=None, has_connections=False, tick_ms=5)}, 10, OF_LISTS),
    ],
)
def test_a_program_is_checked_only_for_what_its_trial_has_shown(facts, rules, properties):
    code = new_node(KEEPS_LIST + READS)
    pace = SimpleNamespace(settled=3, has_connections=True, tick_ms=5)
    trial = {
        "checks_lists": True,
        "why_lists_unchecked": "",
        "pace": pace,
        "detects_within": (1, 2),
    }
    vars(code).update(trial | facts, language="program", defaults=[], settle_ticks=3)
    program = node_capabilities(code, "NODE", rules)
    assert (program.kind, program.properties) == ("program", properties)
    assert program.has_message_sizes == (rules == 10)
    assert bool(program.words.power_cut) == code.pace.has_connections
    assert ("completeness" in program.flawed_conditions) == bool(code.why_lists_unchecked)
    assert ("KEEP" in program.unread, "detects_within" in program.unread["T_CLEANUP"]) == (
        False,
        True,
    )
    assert (program.has_steps, program.has_course_points, program.is_remote) == (False, False, True)
    with pytest.raises(ScenarioError, match="has its own timing"):
        tiny("SINGLE_FAILURE: 1", code=code)
    assert not can_be_graded(tiny(code=code))


@pytest.mark.parametrize(
    ("make_code", "line", "reason"),
    [
        (lambda: new_node(KEEPS_LIST), "MEMBERSHIP: GOSSIP", "MEMBERSHIP cannot be used"),
        (lambda: new_node("pass"), "STORE: CASE-1", "remove the STORE line"),
        (lambda: UnbuiltCode("MP1", "MP2"), "REPLICAS: 4", "fixed ring"),
        (
            lambda: UnbuiltCode("MP1"),
            "TREMOVE: 4",
            "MP1Node.cpp:1 defines its own TREMOVE, but .* C",
        ),
        (lambda: new_node("pass", "PERIOD = 3\n"), "PERIOD: 4", "tiny.py:2 .* in a Node class"),
        (lambda: new_node("PERIOD = 3"), "RULES: 9\nPERIOD: 4", "with RULES: 10"),
        (lambda: new_node("PERIOD = 3"), "PERIOD: 0.5", "PERIOD .*whole number"),
        (lambda: None, "MEMBERSHIP: NODE", "needs a node"),
    ],
)
def test_a_setting_that_does_not_fit_the_code_is_refused(make_code, line, reason):
    with pytest.raises(ScenarioError, match=reason):
        tiny(line, code=make_code())


def test_at_most_1000_peers_can_run_a_node():
    code = new_node("pass")
    assert tiny(peers=1000, code=code).peers == 1000
    with pytest.raises(ScenarioError, match="at most 1000 peers"):
        tiny(peers=1001, code=code)


# --- constants ------------------------------------------------------------------------------------

CONSTANTS = """
    PERIOD = 3  # Ticks between two pings.
    SHARE = 0.5
    IS_LOUD = False
    MODE = "push"
    T_FAIL = 4
    T_CLEANUP = 8
    TICKS = 5
    def start(self):
        self.seen = self.PERIOD, self.SHARE, self.IS_LOUD, self.MODE == "pull", self.T_FAIL
        self.more = self.T_CLEANUP, self.TICKS
"""


def test_a_constant_is_read_like_its_default_and_described_for_a_form():
    scenario = tiny("RULES: 10", "SHARE: 2", "IS_LOUD: yes", "MODE: PULL", code=new_node(CONSTANTS))
    assert scenario.changed_constants == {"SHARE": 2, "IS_LOUD": True, "MODE": "pull"}
    assert [scenario.value_of(name) for name in ("PERIOD", "TICKS", "OTHER")] == [3, 40, None]
    period, _, is_loud, *_ = node_settings(
        scenario.capabilities.constants.values(), scenario.value_of
    )
    assert period == NodeSetting("PERIOD", "number", "3", "3", "Ticks between two pings.", ())
    assert (is_loud.kind, is_loud.value, is_loud.default) == ("flag", "1", "0")


@pytest.mark.parametrize(
    ("lines", "changed", "t_fail"),
    [
        ([], {}, 10),
        (["T_FAIL: 8"], {"T_FAIL": 8}, 8),
        (["T_FAIL: 6", "T_CLEANUP: 6"], {"T_FAIL": 6, "T_CLEANUP": 6}, 6),
        (["T_FAIL: 6", "MEMBERSHIP: GOSSIP"], {}, 6),
    ],
)
def test_a_timeout_sets_the_nodes_constant_unless_a_built_in_protocol_runs(lines, changed, t_fail):
    scenario = tiny(*lines, code=new_node(CONSTANTS))
    assert (scenario.changed_constants, scenario.t_fail) == (changed, t_fail)


# --- assumptions ----------------------------------------------------------------------------------

ASSUMING = "assumes = rs.Assumptions(loss=False, duplication=False)"


@pytest.mark.parametrize(
    ("body", "lines", "starts"),
    [(ASSUMING, [], 9), (ASSUMING, ["STARTS_PER_TICK: 2"], 2), ("pass", [], 4)],
)
def test_all_peers_of_a_node_with_assumptions_start_together_by_default(body, lines, starts):
    assert tiny(*lines, peers=9, code=new_node(body)).starts_per_tick == starts


def test_allow_removes_an_assumption_also_from_those_that_are_supposed():
    scenario = tiny("ALLOW: loss", code=new_node(ASSUMING))
    assert list(scenario.assumptions.declared) == ["duplication"]
    supposed = scenario.supposing(type(scenario.assumptions)(loss=False, skew=0))
    assert list(supposed.with_(ticks=9).assumptions.declared) == ["skew"]


# --- scenarios for a node -------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("make_code", "tests"),
    [
        (lambda: new_node(KEEPS_LIST), MP1_TESTS),
        (lambda: new_node(READS), MP2_TESTS),
        (lambda: new_node(KEEPS_LIST + READS), MP1_TESTS | MP2_TESTS),
        (lambda: UnbuiltCode("MP1"), MP1_TESTS),
        (lambda: UnbuiltCode("MP1", "MP2"), MP2_TESTS),
    ],
)
def test_the_course_tests_of_a_solution_follow_from_its_parts(make_code, tests):
    code = make_code()
    assert {test.name for test in course_scenarios(code)} == tests
    assert can_be_graded(tiny(code=code))


@pytest.mark.parametrize("body", ["pass", WORKLOAD])
def test_a_node_without_a_list_or_a_store_has_no_course_tests_and_no_limits(body):
    scenario = tiny("CRUD_TEST: CREATE", code=new_node(body))
    assert (can_be_graded(scenario), limit_scale(scenario.code, scenario)) == (False, 0)
    assert course_timeline(scenario, 1) == []
    with pytest.raises(ScenarioError, match="nothing to grade"):
        course_scenarios(scenario.code)


@pytest.mark.parametrize(
    ("lines", "peers", "scale"),
    [
        (["RULES: 9"], 10, 0),
        (["RULES: 10"], 10, 1),
        (["AT 5 JOIN 11"], 10, 2),
        (["KEYS: 1000"], 10, 1),
        (["KEYS: 1000", "CRUD_TEST: CREATE"], 10, 10),
    ],
)
def test_the_limits_grow_with_the_peers_and_the_operations(lines, peers, scale):
    code = new_node(READS)
    assert limit_scale(code, tiny(*lines, peers=peers, code=code)) == scale


@pytest.mark.parametrize(
    ("lines", "parts", "text"),
    [
        (["CRUD_TEST: READ"], ["MP1", "MP2"], "CRUD_TEST: READ"),
        ([], ["MP1", "MP2"], "CRUD_TEST: CREATE"),
        ([], ["MP1"], "SINGLE_FAILURE: 1 DROP_MSG: 0 MSG_DROP_PROB: 0.0 CRUD_TEST: CREATE"),
        (
            ["SINGLE_FAILURE: 0", "DROP_MSG: 1", "MSG_DROP_PROB: 0.1"],
            ["MP1"],
            "SINGLE_FAILURE: 0 DROP_MSG: 1 MSG_DROP_PROB: 0.1 CRUD_TEST: CREATE",
        ),
    ],
)
def test_cpp_reads_its_settings_in_the_format_of_its_assignment(lines, parts, text):
    assert course_conf(tiny(*lines, code=UnbuiltCode(*parts))).split() == [
        "MAX_NNB:",
        "3",
        *text.split(),
    ]


@pytest.mark.parametrize(
    ("body", "verbs"),
    [
        ("pass", ["FAIL"]),
        ("assumes = rs.Assumptions(crashes=0)", []),
        (USES_RING, ["READ", "FAIL REPLICAS", "READ", "READ"]),
        ("assumes = rs.Assumptions(reliable=[1])\n" + USES_RING, ["READ", "FAIL", "READ", "READ"]),
    ],
)
def test_the_default_scenario_has_the_nodes_operations_and_an_allowed_crash(body, verbs):
    code = new_node(body)
    scenario = scenario_of(code)
    assert scenario == default_scenario(code)
    assert ([action.verb() for action in scenario.timeline], scenario.peers) == (verbs, 10)
    assert list(scenario.lines) == sorted(scenario.lines)


def test_the_default_scenario_of_a_workload_has_eight_requests_and_a_crash():
    ticks = [action.tick for action in default_scenario(new_node(WORKLOAD)).timeline]
    assert ticks == [40, 50, 60, 70, 80, 100, 105, 120, 180]


def test_a_node_replaces_the_node_of_a_text():
    code = new_node("pass")
    assert parse_with_node(conf("node = raft"), "tiny", "tiny.conf", code).code is code


@pytest.mark.parametrize("node_line", ["", "NODE: raft"])
def test_all_errors_of_a_text_for_a_node_are_reported_together(node_line):
    with pytest.raises(ScenarioError) as refusal:
        parse_with_node(conf("FAIL 1", "FAIL 2", node_line), "tiny", "a.conf", new_node("pass"))
    assert [line[:14] for line in str(refusal.value).splitlines()] == [
        "a.conf, line 3",
        "a.conf, line 4",
    ]


def test_a_path_that_is_no_node_is_refused(tmp_path):
    with pytest.raises(ScenarioError, match="is not a node"):
        node_code(tmp_path / "notes.txt")

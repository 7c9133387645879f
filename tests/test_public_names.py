"""The names that the manual shows keep working. All other names are internal.

The lists are written out, so that a rename in the code fails here. Add a name when the manual
begins to show it. Generated tables of the manual cover the commands, faults and socket events.
"""

import inspect
from importlib import import_module
from pathlib import Path

import click
import msgspec
import pytest
from tests.peers.programs.conftest import own_cache as own_cache
from tests.peers.programs.conftest import run_program as run_program
from tests.peers.programs.conftest import write as write

import ringscope as rs
from ringscope.cli import main
from ringscope.server.web.factory import Config, create_app

TOP_LEVEL = """Assumptions Cell Cluster Look Measure Node Program RingLayout Run Scenario
    ScenarioError Workload events grade hunt judge_run load measures parse_action plots ring run
    serve sweep workloads"""
WORKLOADS = "Broadcast Convergent GCounter GSet LinKv Operation Store UniqueIds Workload"

#: For each expression, the attributes of its value. `find_value` defines the variables.
MEMBERS = {
    "rs.events": "Hop ReplyState ReplyTally",
    "rs.events.Hop": "source target tick",
    "rs.events.ReplyTally": "is_write quorum replicas states tick",
    "rs.measures": """availability balance detection false_alarms hops messages outcomes recovery
        staleness traffic""",
    "rs.plots": "TEMPLATE copies members traffic",
    "rs.ring": "key_position peer_positions",
    "rs.Measure": "needs_messages on_event result",
    "rs.Measure(run.scenario)": "scenario",
    "rs.Node": "after cancel disk id members now peers random refuse replicas reply say send store",
    "rs.Workload": "draw has_keys judge reads refuse start",
    "rs.workloads.Operation": """answer arguments ended history kind number outcome peer request
        started text""",
    "rs.Program": """command detects_within environment folder hosts ips leaves libraries
        member_list ports python tick_ms types""",
    "rs.load('gossip')": "code peers ticks",
    "rs.load('gossip').code": "cls",
    "rs.ScenarioError('wrong')": "line",
    "rs.Cluster(run.scenario)": "finished inject nodes size step tick",
    "run": """at attributes branch compare events grade members messages operations plot properties
        save series verdict why""",
    "run.at(1)": "keys ring",
    "run.verdict": "answers cause fault_tolerance has_passed outcome subject tolerance",
    "rs.grade(run.scenario)": "has_passed passed",
    "rs.hunt()": "coverage",
    "rs.hunt().coverage": "checks lacking",
    "Dashboard": "finish inject pause resume run step tick url",
}

#: What the methods of a `Program` can use on `self`. These exist only inside a peer.
INSIDE_PROGRAM = "find host host_of id ip ip_of main peers port port_of refuse type"

#: For each function or class, the arguments that can be passed by keyword.
ARGUMENTS = {
    "rs.run": "scenario timeline",
    "rs.load": "scenario timeline",
    "rs.serve": "height hub paused port public_url scenario timeline",
    "rs.grade": "executor seeds",
    "rs.sweep": "executor resume scenario seeds",
    "rs.hunt": """allow executor faults findings first node operations promise rules schedules
        seconds seed""",
    "rs.judge_run": "scenario seed",
    "rs.parse_action": "line peers tick",
    "rs.Cluster": "scenario seed",
    "rs.Run.why": "before by check key listed removed suspect violated",
    "rs.Assumptions": """crashes delay duplication loss partial_steps peers power_cuts reliable
        reordering restarts skew""",
    "rs.Look": "arrow cells color label pointers timer title",
    "rs.Cell": "color hint hollow text",
    "rs.RingLayout": "key peer size",
}

#: The fields of each event, besides `tick`.
EVENTS = {
    "ActionApplied": "injected line",
    "ActionRejected": "line reason",
    "BytesSent": "count",
    "CopyDropped": "key peer",
    "CopyStored": "cause key peer value version",
    "EventuallyChanged": "error is_true number",
    "FaultBegan": "line live",
    "FaultEnded": "line",
    "FaultStruck": "line",
    "InvariantViolated": "error invariant",
    "InvariantsUnchanged": "numbers",
    "MembersJoined": "members observers",
    "MembersRemoved": "members observers",
    "MembersSuspected": "members observers",
    "MembersTrusted": "members observers",
    "MessagesCounted": "layer received sent",
    "MessagesHeld": "layer numbers ticks",
    "MessagesReleased": "layer numbers ticks",
    "MessagesSent": "arrivals copies fates keys kinds layer sources targets transactions",
    "NodeChanged": "attributes peer",
    "NodeFailed": "callers error file handled handler is_endless limit line peer peer_goes_on",
    "NodePrinted": "peer text",
    "NodeSaid": "observed peer place text",
    "OperationAnsweredLate": "logged outcome transaction value",
    "OperationEnded": """accepted answered coordinator key kind line logged outcome transaction
        value""",
    "OperationForwarded": "source target transaction",
    "OperationStarted": """coordinator is_uncounted key kind operands quorum reads replicas request
        transaction value""",
    "PeerFailed": "group_failure peer within",
    "PeerLeaving": "peer",
    "PeerLeft": "peer",
    "PeerLogged": "address peer text",
    "PeerStarted": "keeps_store peer starts_group",
    "ReplicaAnswered": "key kind ok peer transaction value",
    "RunStarted": "engine name peers peers_log scenario seed ticks",
    "TickEnded": "lost received sent",
    "WaitChanged": "awaited peer reason wiped",
}

#: For each command, the options that the manual shows.
OPTIONS = {
    "autograder": """count edition kind language memory out output processes runs skeleton staff-mp1
        tests time""",
    "bench": "against document json only reference repeat seed",
    "debug": "at debugger membership message node out peer seed tick",
    "export": "format from membership node out seed to with-code",
    "grade": "dask jobs json membership node seed seeds table",
    "grade-log": "attempt column conf corrections edition format jobs kind out roster rubric",
    "grade-program": """attempt book column corrections count edition format jobs keep kind language
        logs memory no-logs out output processes regrade roster rubric runs skeleton staff-mp1
        student tests time""",
    "hunt": """allow count every faults first jobs json membership node operations out promise rules
        schedules seconds seed""",
    "new": "example",
    "run": "jobs json membership node out properties seed seeds",
    "serve": """demo embed-from grade-programs guest-programs host instance log-format membership
        no-guests nodes port public-url token-file trusted-proxy""",
    "sweep": "dask jobs measure membership node out seeds since vary",
    "verify": "membership node seed",
    "why": "by failed full incident json membership message node operation removed seed violated",
}


def find_value(expression: str) -> object:
    """Evaluate a key of the tables. `Dashboard` is the class of the result of `rs.serve`."""
    dashboard = inspect.signature(rs.serve, eval_str=True).return_annotation
    run = rs.run("MAX_NNB: 3\nTICKS: 30\nAT 20 CREATE tea green")
    return eval(expression, {"rs": rs, "run": run, "Dashboard": dashboard})


def test_star_import_gives_exactly_the_public_names():
    names = {}
    exec("from ringscope import *", names)
    assert names.keys() - {"__builtins__"} == set(TOP_LEVEL.split())
    assert set(dir(rs)) == {*TOP_LEVEL.split(), "__version__"}
    assert names["run"] is rs.run


@pytest.mark.parametrize("name", WORKLOADS.split())
def test_workload_can_be_imported_from_its_module(name):
    assert getattr(import_module("ringscope.workloads"), name) is getattr(rs.workloads, name)


@pytest.mark.slow  # It imports pandas.
@pytest.mark.parametrize("expression", MEMBERS)
def test_documented_members_exist(expression):
    value = find_value(expression)
    # `Program` and some records only declare their attributes, without a value.
    declared = inspect.get_annotations(value) if isinstance(value, type) else {}
    assert set(MEMBERS[expression].split()) - {*dir(value), *declared} == set()


@pytest.mark.slow
@pytest.mark.posix("a program with sockets")
def test_documented_members_exist_inside_a_program(write, run_program):
    prepare = "def prepare(self): print(*dir(self), sep='\\n')"
    printed = run_program(write("input()", prepare)).printed
    assert set(INSIDE_PROGRAM.split()) - set(printed) == set()


@pytest.mark.parametrize("expression", ARGUMENTS)
def test_documented_arguments_exist(expression):
    parameters = inspect.signature(find_value(expression)).parameters
    assert set(ARGUMENTS[expression].split()) - parameters.keys() == set()


@pytest.mark.parametrize("name", EVENTS)
def test_event_has_its_fields(name):
    fields = msgspec.structs.fields(getattr(import_module("ringscope.events"), name))
    assert {"tick", *EVENTS[name].split()} - {field.encode_name for field in fields} == set()


@pytest.mark.parametrize("name", OPTIONS)
def test_documented_options_exist(name):
    command = main.get_command(click.Context(main), name)
    flags = {flag for option in command.params for flag in (*option.opts, *option.secondary_opts)}
    assert {f"--{option}" for option in OPTIONS[name].split()} - flags == set()


@pytest.mark.slow
def test_routes_keep_their_addresses_and_their_names_in_generated_clients(tmp_path):
    """A generated client has a module for each tag, and a function for each operation id."""
    app = create_app(Config(tmp_path))
    paths = app.test_client().get("/openapi/openapi.json").json["paths"]
    app.extensions["ringscope"].close()
    routes = {
        f"{method.upper()} {path} {operation['tags'][0]}.{operation['operationId']}"
        for path, methods in paths.items()
        for method, operation in methods.items()
    }
    listed = (Path(__file__).parent / "golden/routes.txt").read_text("utf-8").splitlines()
    assert sorted(set(listed) - routes) == [], "Users' programs call these routes."
    assert sorted(routes - set(listed)) == [], "Add these lines to tests/golden/routes.txt."

"""Programs written for earlier releases keep working: what their manuals imported and showed."""

from concurrent.futures import ThreadPoolExecutor

import pytest

import ringscope as rs

ONE = ThreadPoolExecutor(1)

#: Everything that the manual of release 0.6 imported, as it stood there.
IMPORTS = """
from ringscope.cli import main
from ringscope.cli.group import COMMANDS, main
from ringscope.cli.scenarios import load
from ringscope.emulnet.effects import CUT, Effect
from ringscope.events import FaultBegan, OperationEnded, PeerFailed
from ringscope.faults.fault import NetworkFault, Peers
from ringscope.faults.network import Cut
from ringscope.faults.peers import Pause
from ringscope.faults.registry import parse_action, parse_line, register
from ringscope.history.measures import Measure
from ringscope.history.plots import GREY, TEMPLATE
from ringscope.history.properties import PROPERTIES, Property, Verdict, judge_run
from ringscope.hunting import Broken, Every, Finding, Plan, Random, Schedule, Tried, hunt, nothing
from ringscope.hunting.search import hunt
from ringscope.kernel import kernel
from ringscope.notebook.live import serve
from ringscope.notebook.run import Moment, Run, load, run
from ringscope.notebook.sweep import grade, sweep
from ringscope.protocol.membership.lists import MEMBER, REGULAR, STATE, Kind, Membership
from ringscope.protocol.membership.lists import beat, brings_news, join_or_leave, merge
from ringscope.protocol.membership.lists import opened, send
from ringscope.protocol.membership.registry import PROTOCOLS
from ringscope.protocol.ring import key_position, peer_positions
from ringscope.scenario import load_scenario, parse_scenario, shipped
from ringscope.server.commands.runs import RunId
from ringscope.server.commands.table import event, rest
from ringscope.server.services import Services
from ringscope.server.wire import RunInfo
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.run import run
from ringscope.timeline.kinds import Kind, LinkSet, Peer, Until
"""
#: What manual, reference and CONTRIBUTING of release 0.8 added.
IMPORTS += """
from ringscope import Node
from ringscope.actions.param_types import LinkSet, Peer, Until
from ringscope.emulnet.effect import CUT, Effect
from ringscope.history.properties.property import Property, Verdict
from ringscope.nodes.node import Node
from ringscope.notebook.dashboard import serve
from ringscope.notebook.hunt import hunt
from ringscope.notebook.run import RunSnapshot
from ringscope.protocol.membership.lists import MembershipProtocol, MessageKind, advance_heartbeat
from ringscope.protocol.membership.lists import handle_membership, unpack_message
import ringscope.benchmarks.document, ringscope.benchmarks.site, ringscope.grader
"""


def test_the_imports_of_the_manuals_work() -> None:
    exec(IMPORTS, {})


def test_measure_may_define_the_old_see_method() -> None:
    class crashes(rs.Measure):  # noqa: N801
        count = 0

        def see(self, event):  # type: ignore[no-untyped-def]
            self.count += type(event).__name__ == "PeerFailed"

        def result(self):  # type: ignore[no-untyped-def]
            return {"crashes": self.count}

    found = rs.sweep("singlefailure", crashes, seeds=range(2), executor=ONE)
    assert list(found["crashes"]) == [1, 1]


def test_measure_may_inherit_the_old_see_method_from_a_mixin() -> None:
    class Counting:
        def see(self, event):
            self.count += 1

    class mixed(Counting, rs.Measure):  # noqa: N801
        count = 0

        def result(self):
            return {"count": self.count}

    assert rs.sweep("singlefailure", mixed, seeds=range(1), executor=ONE)["count"][0] > 0


def test_measure_subclass_may_call_the_old_see_method_of_its_base() -> None:
    class again(rs.measures.outcomes):  # type: ignore[misc]  # noqa: N801
        def see(self, event):  # type: ignore[no-untyped-def]
            super().see(event)

    here = rs.sweep("read", again, seeds=range(1), executor=ONE)
    there = rs.sweep("read", rs.measures.outcomes, seeds=range(1), executor=ONE)
    assert here.equals(there)


def test_observer_may_define_the_old_see_method() -> None:
    from ringscope.scenario import load_scenario
    from ringscope.simulation.run import run

    class Seen:
        def __init__(self) -> None:
            self.events: list[object] = []

        def see(self, event: object) -> None:
            self.events.append(event)

    seen = Seen()
    run(load_scenario("testcases/read.conf"), observers=[seen])
    assert seen.events


def test_property_may_define_the_old_see_method_and_read_its_evidence() -> None:
    from ringscope.events import OperationEnded
    from ringscope.history import properties
    from ringscope.history.properties import Property, Verdict
    from ringscope.scenario import load_scenario

    class Responsiveness(Property):
        """Every operation gets an answer in time."""

        late = 0

        def see(self, event):  # type: ignore[no-untyped-def]
            assert self.evidence.scenario.peers == 10
            if isinstance(event, OperationEnded) and event.outcome == "timeout":
                self.late = self.late or event.transaction

        def judge(self, now):  # type: ignore[no-untyped-def]
            return Verdict("violated" if self.late else "holds", f"{self.late}")

    before = properties.PROPERTIES
    try:
        properties.PROPERTIES = (*before, Responsiveness)
        found = properties.judge_run(load_scenario("testcases/read.conf"), seed=7)
    finally:
        properties.PROPERTIES = before
    assert [prop.standing for prop in found if prop.name == "responsiveness"] == ["violated"]


@pytest.mark.slow
def test_scenario_placement_still_equals_a_pair() -> None:
    assert rs.load("read").placement == rs.load("raft").placement == (3, 1)

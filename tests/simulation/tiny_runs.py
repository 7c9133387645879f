"""Build scenarios, nodes and runs that are small enough for the quick tests."""

from itertools import count
from textwrap import dedent, indent

from ringscope.peers.python.loading.code import from_source
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.scenario import parse_scenario

_node_numbers = count()


def conf(*lines, peers=3, ticks=40):
    """Return a `.conf` whose `lines` begin at line 3."""
    return "".join(f"{line}\n" for line in (f"MAX_NNB: {peers}", f"TICKS: {ticks}", *lines))


def tiny(*lines, peers=3, ticks=40, code=None):
    """Parse a scenario whose `lines` begin at line 3. All peers run `code`, if it is given."""
    node = [f"NODE: {code.reference}"] if code else []
    return parse_scenario(conf(*lines, *node, peers=peers, ticks=ticks), "tiny")


def new_node(body, above=""):
    """Load a node class with this `body`, whose first line is line 3 unless there is code `above`.

    Each call returns new code, so that nothing is cached about it.
    """
    source = (
        f"import ringscope as rs  # {next(_node_numbers)}\n{dedent(above)}class Tiny(rs.Node):\n"
        + indent(dedent(body).strip(), "    ")
    )
    return from_source("tiny", source + "\n")


def advance(cluster, until=None):
    """Compute the ticks before `until`, or all ticks, one by one. Return their events."""
    events = []
    while cluster.tick < (cluster.ticks if until is None else until):
        events += cluster.step()
    return events


def cluster_at(scenario, tick, **options):
    cluster = Cluster(scenario, **options)
    advance(cluster, tick)
    return cluster


def events_of(scenario, kind, **options):
    return only(kind, advance(Cluster(scenario, **options)))


def only(kind, events):
    return [event for event in events if isinstance(event, kind)]

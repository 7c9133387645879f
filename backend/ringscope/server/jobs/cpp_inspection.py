"""Tasks that inspect a student's C++: the variables of a peer, and problems with the build."""

import dataclasses
from collections.abc import Iterator, Sequence

import msgspec

from ringscope.peers.cpp.variables import PeerVariables
from ringscope.peers.python.loading.files import find_node
from ringscope.server.jobs.task import TaskContext, task
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.rerun import Rerun


class Variables(msgspec.Struct, frozen=True):
    """The C++ variables of one peer after `after` ticks.

    `variables` is null if the peer is not running at that time, or if it does not run C++.
    """

    peer: int
    after: int
    variables: PeerVariables | None


@task("looks")
def read_peer_variables(
    context: TaskContext, inputs: RunInputs, peer: int, after: int
) -> Iterator[Variables]:
    """Yield the C++ variables of `peer` after `after` ticks.

    Reading variables changes the program's heap. So this task computes its own copy of the run,
    which other queries do not use.
    """

    def new_rerun() -> Rerun:
        rerun = inputs.rerun()

        def new_cluster() -> Cluster:
            (cluster := rerun.new_cluster()).hosting.ends_with_run = False
            return cluster

        return dataclasses.replace(rerun, new_cluster=new_cluster)

    rerun = context.cached(("variables", inputs), new_rerun)
    with dataclasses.replace(rerun, yield_now=context.yield_now).cluster_at(after) as cluster:
        variables = cluster.hosting.variables(after - 1, peer)
    yield Variables(peer, after, variables)


class Remarks(msgspec.Struct, frozen=True):
    """Compiler results that a student should read before submitting a solution.

    Attributes:
        built: A sentence on how the code is compiled, or an empty string if it is not compiled.
        blocking: Problems that could cost points in the course, such as an error from `make`.
        warnings: The compiler's warnings.
    """

    built: str
    blocking: Sequence[str]
    warnings: Sequence[str]


# This task runs in the process that grades the node, which needs the same review.
@task("standings")
def review_node(context: TaskContext, node: str) -> Iterator[Remarks]:
    """Yield the build problems and warnings of a node, given by its reference `name@digest`."""
    code = find_node(node)
    yield Remarks(code.describe_build(), code.obstacles(), code.warnings())

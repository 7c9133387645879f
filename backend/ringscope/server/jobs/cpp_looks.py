"""Tasks that look into a student's C++."""

import dataclasses
from collections.abc import Iterator, Sequence

import msgspec

from ringscope.nodes.cpp.variables import PeerVariables
from ringscope.nodes.loading.files import find_node
from ringscope.server.jobs.task import TaskContext, task
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.rerun import Rerun


class Variables(msgspec.Struct, frozen=True):
    """The `variables` of a `peer` after some ticks; null if it does not run then, or no C++."""

    peer: int
    after: int
    variables: PeerVariables | None


@task("looks")
def look_into(
    context: TaskContext, inputs: RunInputs, peer: int, after: int
) -> Iterator[Variables]:
    """Return the variables of a peer, from a rerun of its own: a look changes the heap."""

    def own_rerun() -> Rerun:
        rerun = inputs.rerun()

        def new_cluster() -> Cluster:
            (cluster := rerun.new_cluster()).hosting.ends_with_run = False
            return cluster

        return dataclasses.replace(rerun, new_cluster=new_cluster)

    rerun = context.cached(("variables", inputs), own_rerun)
    with dataclasses.replace(rerun, yield_now=context.yield_now).cluster_at(after) as cluster:
        found = cluster.hosting.variables(after - 1, peer)
    yield Variables(peer, after, found)


class Remarks(msgspec.Struct, frozen=True):
    """How a node is `built`, if it is, and what its author should know before handing it in.

    `blocking`: why it would not build by `make`, or when handed in. `warnings`: the compiler's.
    """

    built: str
    blocking: Sequence[str]
    warnings: Sequence[str]


@task("standings")  # that process needs the same review
def review_node(context: TaskContext, node: str) -> Iterator[Remarks]:
    """Return the remarks on the `node`, named with its digest."""
    code = find_node(node)
    yield Remarks(code.describe_build(), code.obstacles(), code.warnings())

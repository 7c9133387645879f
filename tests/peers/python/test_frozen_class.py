"""A node class from a notebook is copied for its runs, and its code is part of the run id."""

from hashlib import sha256
from inspect import getdoc, isfunction

import pytest

import ringscope as rs
from ringscope.workloads.shipped import WORKLOADS


@pytest.mark.slow
def test_a_property_of_a_node_keeps_its_deleter():
    class Forgetful(rs.Node):
        @property
        def leader(self):
            return self.known

        @leader.deleter
        def leader(self):
            self.known = None

        def start(self):
            self.known = 1
            del self.leader

        @staticmethod
        def invariant(nodes):
            return all(node.leader is None for node in nodes)

    run = rs.run("MAX_NNB: 1\nTICKS: 3", node=Forgetful)
    assert {*run.events["event"]} == {"PeerStarted"}


def test_workload_docstrings_in_run_ids_are_unchanged_since_release_0_11():
    docstrings = [
        getdoc(member) or ""
        for workload in (rs.Workload, *WORKLOADS.values())
        for member in vars(workload).values()
        if isfunction(member)
    ]
    assert sha256("".join(docstrings).encode()).hexdigest()[:12] == "226e73d057c2"

"""A node class from a notebook is copied for its runs, and its code is part of the run id."""

from hashlib import sha256
from inspect import getdoc, isfunction

import ringscope as rs
from ringscope.workloads.shipped import WORKLOADS


def test_workload_docstrings_in_run_ids_are_unchanged_since_release_0_11():
    docstrings = [
        getdoc(member) or ""
        for workload in (rs.Workload, *WORKLOADS.values())
        for member in vars(workload).values()
        if isfunction(member)
    ]
    assert sha256("".join(docstrings).encode()).hexdigest()[:12] == "226e73d057c2"

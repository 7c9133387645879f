"""Members that release 0.11 had under another name can still be read and called."""

import ringscope as rs


def test_host_of_a_cluster_keeps_the_old_names_of_its_members():
    host = rs.Cluster(rs.load("raft")).hosting
    assert host.doomed is host.deferred_crashes
    assert host.answering == host.exited_peers
    # These two are overridden, so the old names must not lead to the base class.
    assert host.replicas_by == host.find_replicas
    assert host.record_stakes == host.record_exercised

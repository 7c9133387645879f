"""Shortcuts to the answer on a run's fault tolerance."""

import ringscope as rs
from shortcuts import check_seed

COURSE = [
    "singlefailure", "multifailure", "msgdropsinglefailure", "create", "delete", "read", "update",
]  # fmt: skip


def verdict_on(scenario, timeline="", **settings):
    scenario = rs.load(scenario, timeline, **settings)
    return check_seed(scenario, scenario.seed).verdict


def report_on(scenario, timeline="", **settings):
    verdict = verdict_on(scenario, timeline, **settings)
    assert verdict.fault_tolerance == verdict.tolerance.result
    return verdict.tolerance

"""The server remembers the result of a node's check, but a timeout only for a while."""

from types import SimpleNamespace

import pytest

from ringscope.server.jobs.node_checks import NodeChecks
from ringscope.server.limits import ServerLimits
from ringscope.server.problems import ProblemError
from ringscope.server.runtime import ClientDisconnectedError


def test_node_check_that_timed_out_on_a_busy_machine_is_tried_again_later():
    machine, limits = SimpleNamespace(time=0.0, is_busy=True), ServerLimits()

    def results(*_, **__):
        if machine.is_busy:
            raise ClientDisconnectedError
        return ["sound"]

    checks = NodeChecks(
        SimpleNamespace(results=results, compilation=SimpleNamespace(wait=lambda: None)),
        limits,
        SimpleNamespace(now=lambda: machine.time),
        SimpleNamespace(find_code=lambda name: None),
    )
    check, code = SimpleNamespace(kind="checks"), SimpleNamespace(name="mine")
    for is_busy in (True, False):  # The second request gets the remembered answer.
        machine.is_busy = is_busy
        with pytest.raises(ProblemError, match="did not finish"):
            checks.result(check, code)
    machine.time += limits.check_seconds
    assert checks.result(check, code) == "sound"

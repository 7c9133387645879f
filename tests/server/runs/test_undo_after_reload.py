"""An action that waits for the next tick still waits after its run is loaded again."""

import pytest
from tests.server.conftest import seen, session_of, stored

from ringscope.server.limits import ServerLimits
from ringscope.server.problems import ProblemError


@pytest.fixture
def original(time, listener):
    session = session_of(stored(), time.runtime, listener)
    session.step(9)
    session.act("FAIL 2", ServerLimits())
    session.step()
    session.act(["FAIL 3", "FAIL 4"], ServerLimits())
    return session


@pytest.fixture
def reloaded(original, time, listener):
    session = session_of(original.stored, time.runtime, listener)
    session.restore(original.tick)
    return session


def test_an_action_that_is_undone_after_a_reload_never_takes_effect(reloaded, listener):
    reloaded.undo()
    reloaded.step()
    assert [line for _, line in listener.lines] == ["AT 9 FAIL 2", "AT 10 FAIL 3"]
    assert [peer.state for peer in seen(reloaded).peers] == ["member", "failed", "failed", "member"]


def test_an_action_that_took_effect_before_a_reload_cannot_be_undone(reloaded):
    reloaded.undo()
    reloaded.undo()
    with pytest.raises(ProblemError):
        reloaded.undo()
    assert reloaded.info().actions == ["AT 9 FAIL 2"]


def test_waiting_actions_keep_their_tick_after_a_reload(original, reloaded):
    for _ in range(3):
        assert reloaded.state_hash() == original.state_hash()
        original.step()
        reloaded.step()

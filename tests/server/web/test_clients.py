"""Limits per client: requests, commands and connections."""

from collections.abc import Iterable

import pytest
from tests.server.conftest import VirtualTime

from ringscope.server.limits import ServerLimits
from ringscope.server.problems import ProblemError
from ringscope.server.web.auth import Environ, StartResponse
from ringscope.server.web.clients import ConnectionLimiter, RateLimiter


def test_a_client_with_too_many_requests_waits_and_others_do_not(time: VirtualTime) -> None:
    answered: list[tuple[str, float]] = []

    def app(environ: Environ, start_response: StartResponse) -> Iterable[bytes]:
        answered.append((environ["REMOTE_ADDR"], time.seconds))
        return []

    clients = RateLimiter(ServerLimits(rate=10, burst=2), time.runtime)
    throttled = clients.throttle(app)
    for address in ("a", "a", "a", "a", "b"):
        throttled({"REMOTE_ADDR": address}, lambda *_: None)
    assert answered == [
        ("a", 0.0), ("a", 0.0), ("a", pytest.approx(0.1)), ("a", pytest.approx(0.2)),
        ("b", pytest.approx(0.2)),
    ]  # fmt: skip
    time.seconds += 100
    clients.cleanup()
    assert not clients._due
    assert not clients._turns


@pytest.mark.parametrize(
    "body", [{"CONTENT_LENGTH": "99999999"}, {"HTTP_TRANSFER_ENCODING": "chunked"}]
)
def test_a_long_body_counts_as_a_hundred_requests(time: VirtualTime, body: Environ) -> None:
    throttled = RateLimiter(ServerLimits(rate=10, burst=1), time.runtime).throttle(lambda *_: [])
    for _ in range(2):
        throttled({"REMOTE_ADDR": "a"} | body, lambda *_: None)
    assert time.seconds == pytest.approx(10.1)


def test_commands_are_rejected_while_too_many_are_unanswered(time: VirtualTime) -> None:
    clients = RateLimiter(ServerLimits(waiting=1), time.runtime)
    rejected = pytest.raises(
        ProblemError, match="1 of your commands are still waiting for a response"
    )
    with (
        clients.pending_command("a"),
        clients.pending_command("b"),
        rejected,
        clients.pending_command("a"),
    ):
        pass
    with clients.pending_command("a"):
        pass
    assert not clients._waiting


def test_longest_idle_connection_of_the_address_with_most_connections_is_closed() -> None:
    closed: list[str] = []
    connections: ConnectionLimiter[str] = ConnectionLimiter(4, closed.append)
    for name in ("other", "busy", "first", "second"):
        connections.opened(name, "other" if name == "other" else "greedy")
    connections.mark_busy("busy")
    connections.mark_busy("first")
    connections.mark_idle("first")
    connections.opened("new", "new")
    connections.opened("newer", "new")
    assert closed == ["second", "first"]
    connections.closed("newer")
    connections.opened("newest", "new")
    assert len(closed) == 2, "there was room"
